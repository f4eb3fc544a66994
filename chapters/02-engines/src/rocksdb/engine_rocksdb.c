/* engine_rocksdb.c - RocksDB through its C API: the engine for the real machine. What lives here:
 * the translation of engine.h into RocksDB's calls, and its tuning. What must not: env's files and
 * lanes for RocksDB's own work; it does its I/O by itself, on threads of its own. Nor the room on
 * the disk (engine_rocksdb_room.c).
 *
 * Tuned for several nodes on one machine of few cores: two background jobs, 32 MiB of memtable.
 * Without a log of its own every write bypasses RocksDB's log, and there is one column family, so
 * that the flushed files are a prefix of the order of writes. */
#include "engine_rocksdb.h"

#include <assert.h>
#include <stdio.h>

#include "mem.h"
#include "rocksdb_log_internal.h"

enum {
    TINY_BUFFER_BYTES = 1024 * 1024,
    WRITE_BUFFER_DEFAULT = 32 * 1024 * 1024,
    CACHE_DEFAULT = 64 * 1024 * 1024,
    SHARD_BYTES_MIN = 32 * 1024 * 1024, /* of the cache */
    SHARD_BITS_MAX = 6,
    WRITE_BUFFERS = 3,
    BACKGROUND_JOBS = 2,
    BLOOM_BITS_PER_KEY = 10, /* about 1 percent of false positives */
    BLOCK_BYTES = 16 * 1024,
    WRITEBACK_BYTES = 1024 * 1024,
    INFO_LOG_BYTES = 1024 * 1024,
    INFO_LOG_FILES = 2,
    MANIFEST_PREALLOCATION_BYTES = 64 * 1024, /* the default, 4 MiB, is too much for a full disk */
    INFO_LOG_LEVEL_WARN = 2,
    INFO_LOG_LEVEL_HEADER = 5
};

#define MEMTABLE_FILTER_SHARE 0.02 /* of the write buffer: some 10 bits for each of its keys */

struct engine_snapshot {
    const rocksdb_snapshot_t *handle;
};

static const char *text_of(struct slice slice) {
    return slice.len > 0 ? (const char *)slice.data : "";
}

/* ---- errors --------------------------------------------------------------------------------- */

static bool contains(const char *text, const char *part) { return strstr(text, part) != NULL; }

/* The C API reports errors as text; these are the words of rocksdb/util/status.cc. */
static enum status status_of(const char *message) {
    if (contains(message, "Corruption")) return STATUS_CORRUPT;
    if (contains(message, "No space left")) return STATUS_NO_SPACE;
    if (contains(message, "While lock file") || contains(message, "lock hold by"))
        return STATUS_IN_USE;
    if (contains(message, "Result incomplete")) return STATUS_WOULD_BLOCK;
    if (contains(message, "Deadline exceeded")) return STATUS_WOULD_BLOCK; /* see read_options */
    return STATUS_IO;
}

/* Takes and frees RocksDB's message; NULL is success. */
static enum status take_error(char *message, struct error *error) {
    if (message == NULL) return STATUS_OK;
    enum status status = status_of(message);
    if (status != STATUS_WOULD_BLOCK) error_set(error, status, "rocksdb: %s", message);
    rocksdb_free(message);
    return status;
}

/* ---- writing -------------------------------------------------------------------------------- */

static enum status db_write(struct engine *base, const struct write_batch *batch,
                            struct error *error) {
    struct engine_rocksdb *engine = rocksdb_of(base);
    rocksdb_writebatch_t *writes = rocksdb_writebatch_create();
    struct slice rest = write_batch_encoded(batch);
    struct write_op op;
    while (write_batch_next(&rest, &op)) {
        const char *key = text_of(op.key), *value = text_of(op.value);
        if (op.kind == WRITE_PUT)
            rocksdb_writebatch_put(writes, key, op.key.len, value, op.value.len);
        else if (op.kind == WRITE_DELETE)
            rocksdb_writebatch_delete(writes, key, op.key.len);
        else
            rocksdb_writebatch_delete_range(writes, key, op.key.len, value, op.value.len);
    }
    char *message = NULL;
    rocksdb_write(engine->db, engine->write_options, writes, &message);
    rocksdb_writebatch_destroy(writes);
    enum status status = take_error(message, error);
    /* no_slowdown: a write that would have to wait for flush or compaction is refused instead. */
    if (status == STATUS_WOULD_BLOCK)
        return error_set(error, STATUS_BUSY, "rocksdb is behind with flushing and compacting");
    return status;
}

static enum status db_write_noting_garbage(struct engine *base, const struct write_batch *batch,
                                           struct error *error) {
    assert(!base->is_ingesting);
    TRY(db_write(base, batch, error));
    engine_rocksdb_note_garbage(rocksdb_of(base), batch);
    return STATUS_OK;
}

static void set_level0_limits(struct engine_rocksdb *engine, int slowdown, int stop) {
    char slowdown_text[16], stop_text[16];
    snprintf(slowdown_text, sizeof(slowdown_text), "%d", slowdown);
    snprintf(stop_text, sizeof(stop_text), "%d", stop);
    const char *names[] = {"level0_slowdown_writes_trigger", "level0_stop_writes_trigger"};
    const char *values[] = {slowdown_text, stop_text};
    char *message = NULL;
    rocksdb_set_options(engine->db, 2, names, values, &message);
    rocksdb_free(message); /* they take effect even if the OPTIONS file cannot be written */
}

/* RocksDB delays a flush that would bring level 0 to its limit until a compaction has run. After a
 * full disk none may run before engine_rocksdb_make_room, so the flush would wait forever. The C
 * API lacks allow_write_stall; we lift the limits for the duration instead. Any thread. */
static enum status flush_now(struct engine_rocksdb *engine, bool in_background,
                             struct error *error) {
    enum { UNLIMITED = 1 << 20 };
    bool crowded = engine_rocksdb_level0_is_crowded(engine);
    if (crowded && in_background) TRY(engine_rocksdb_admit_flush(engine, error));
    if (crowded) set_level0_limits(engine, UNLIMITED, UNLIMITED);
    engine_rocksdb_adapt_sizes(engine); /* to what was ingested, before a compaction can start */
    char *message = NULL;
    rocksdb_flush(engine->db, engine->flush_options, &message);
    if (message == NULL && in_background) engine_rocksdb_make_room(engine);
    if (crowded) set_level0_limits(engine, LEVEL0_SLOWDOWN, LEVEL0_STOP);
    if (message == NULL) engine_rocksdb_adapt_sizes(engine);
    return take_error(message, error);
}

static enum status db_flush(struct engine *base, struct error *error) {
    struct engine_rocksdb *engine = rocksdb_of(base);
    if (engine->flushes > 0) return error_set(error, STATUS_BUSY, "a flush is under way");
    return flush_now(engine, false, error);
}

static enum status db_sync(struct engine *base, struct error *error) {
    struct engine_rocksdb *engine = rocksdb_of(base);
    if (!engine->own_log) return db_flush(base, error);
    char *message = NULL;
    rocksdb_flush_wal(engine->db, 1, &message);
    return take_error(message, error);
}

static void run_flush(void *arg) {
    struct engine_flush_op *op = arg;
    op->status = flush_now(rocksdb_of(op->engine), true, &op->error);
}

static void free_closed(struct engine_rocksdb *engine);

static void flush_done(void *arg) {
    struct engine_flush_op *op = arg;
    struct engine_rocksdb *engine = rocksdb_of(op->engine);
    engine->flushes--;
    if (!engine->closed)
        op->done(op->arg, op->status, &op->error);
    else if (engine->flushes == 0)
        free_closed(engine);
    mem_free(op);
}

/* The thread works on a copy: the caller's may go when the engine is closed. */
static void db_flush_start(struct engine *base, struct engine_flush_op *asked) {
    struct engine_rocksdb *engine = rocksdb_of(base);
    struct engine_flush_op *op = mem_dup(asked, sizeof(*asked));
    engine->flushes++;
    engine_rocksdb_plan_room(engine);
    op->work = (struct env_work){.run = run_flush, .done = flush_done, .arg = op};
    env_work_submit(engine->env, LANE_BACKGROUND, &op->work);
}

/* ---- reading -------------------------------------------------------------------------------- */

static rocksdb_readoptions_t *read_options(const struct engine_snapshot *snapshot, int tier) {
    rocksdb_readoptions_t *options = engine_rocksdb_read_options_new();
    /* Else a seek may end where nothing shares the prefix of the key sought, whatever comes
     * after. */
    rocksdb_readoptions_set_total_order_seek(options, 1);
    if (snapshot != NULL) rocksdb_readoptions_set_snapshot(options, snapshot->handle);
    /* A deadline in 1970 also keeps RocksDB off the disk, and lets the guard see each miss. */
    if (tier == TIER_BLOCK_CACHE && engine_rocksdb_needs_guard())
        rocksdb_readoptions_set_deadline(options, 1);
    else
        rocksdb_readoptions_set_read_tier(options, tier);
    return options;
}

/* ENGINE_SAME_PREFIX: memtables and tables whose filters deny the prefix are not searched. */
static void stay_in_prefix(rocksdb_readoptions_t *options) {
    rocksdb_readoptions_set_total_order_seek(options, 0);
    rocksdb_readoptions_set_prefix_same_as_start(options, 1);
}

static enum status get_from(struct engine_rocksdb *engine, const struct engine_snapshot *snapshot,
                            int tier, struct slice key, struct buf *out, struct error *error) {
    char *message = NULL;
    rocksdb_readoptions_t *options =
        snapshot != NULL ? read_options(snapshot, tier) : engine->newest[tier];
    rocksdb_pinnableslice_t *pinned =
        rocksdb_get_pinned(engine->db, options, text_of(key), key.len, &message);
    if (snapshot != NULL) rocksdb_readoptions_destroy(options);
    if (message != NULL) return take_error(message, error);
    if (pinned == NULL) return STATUS_NOT_FOUND;
    size_t len;
    const char *value = rocksdb_pinnableslice_value(pinned, &len);
    buf_clear(out);
    buf_append(out, value, len);
    rocksdb_pinnableslice_destroy(pinned);
    return STATUS_OK;
}

static enum status db_get(struct engine *base, const struct engine_snapshot *snapshot,
                          struct slice key, unsigned flags, struct buf *out, struct error *error) {
    int tier = (flags & ENGINE_NO_WAIT) != 0 ? TIER_BLOCK_CACHE : TIER_ALL;
    return get_from(rocksdb_of(base), snapshot, tier, key, out, error);
}

static enum status db_persisted_get(struct engine *base, struct slice key, struct buf *out,
                                    struct error *error) {
    struct engine_rocksdb *engine = rocksdb_of(base);
    if (engine->own_log)
        return error_set(error, STATUS_UNSUPPORTED, "not supported by an engine with its own log");
    return get_from(engine, NULL, TIER_PERSISTED, key, out, error);
}

static struct engine_snapshot *db_snapshot_new(struct engine *base) {
    struct engine_snapshot *snapshot = MEM_NEW(struct engine_snapshot);
    snapshot->handle = rocksdb_create_snapshot(rocksdb_of(base)->db);
    return snapshot;
}

static void db_snapshot_release(struct engine *base, struct engine_snapshot *snapshot) {
    rocksdb_release_snapshot(rocksdb_of(base)->db, snapshot->handle);
    mem_free(snapshot);
}

/* ---- iterators ------------------------------------------------------------------------------ */

static rocksdb_iterator_t *handle_of(const struct engine_iterator *base) {
    return ((const struct rocksdb_iterator *)(const void *)base)->handle;
}

static void it_seek_first(struct engine_iterator *base) {
    rocksdb_iter_seek_to_first(handle_of(base));
}

static void it_seek_last(struct engine_iterator *base) {
    rocksdb_iter_seek_to_last(handle_of(base));
}

static void it_seek(struct engine_iterator *base, struct slice key) {
    rocksdb_iter_seek(handle_of(base), text_of(key), key.len);
}

static void it_seek_for_prev(struct engine_iterator *base, struct slice key) {
    rocksdb_iter_seek_for_prev(handle_of(base), text_of(key), key.len);
}

static void it_next(struct engine_iterator *base) { rocksdb_iter_next(handle_of(base)); }

static void it_prev(struct engine_iterator *base) { rocksdb_iter_prev(handle_of(base)); }

static bool it_valid(const struct engine_iterator *base) {
    return rocksdb_iter_valid(handle_of(base)) != 0;
}

static struct slice it_key(const struct engine_iterator *base) {
    size_t len;
    const char *key = rocksdb_iter_key(handle_of(base), &len);
    return slice_of(key, len);
}

static struct slice it_value(const struct engine_iterator *base) {
    size_t len;
    const char *value = rocksdb_iter_value(handle_of(base), &len);
    return slice_of(value, len);
}

enum status engine_rocksdb_iterator_status(const rocksdb_iterator_t *handle, struct error *error) {
    char *message = NULL;
    rocksdb_iter_get_error(handle, &message);
    return take_error(message, error);
}

static enum status it_status(const struct engine_iterator *base, struct error *error) {
    return engine_rocksdb_iterator_status(handle_of(base), error);
}

static void it_free(struct engine_iterator *base) {
    struct rocksdb_iterator *it = CONTAINER_OF(base, struct rocksdb_iterator, base);
    rocksdb_iter_destroy(it->handle);
    rocksdb_readoptions_destroy(it->options);
    engine_iterator_deinit(base);
    mem_free(it);
}

static const struct engine_iterator_ops iterator_ops = {
    .free = it_free,
    .seek_first = it_seek_first,
    .seek_last = it_seek_last,
    .seek = it_seek,
    .seek_for_prev = it_seek_for_prev,
    .next = it_next,
    .prev = it_prev,
    .valid = it_valid,
    .key = it_key,
    .value = it_value,
    .status = it_status,
};

static struct engine_iterator *db_iterator_new(struct engine *base,
                                               const struct engine_iterator_options *options) {
    struct rocksdb_iterator *it = MEM_NEW(struct rocksdb_iterator);
    engine_iterator_init(&it->base, &iterator_ops, options);
    bool no_wait = (options->flags & ENGINE_NO_WAIT) != 0;
    it->options = read_options(options->snapshot, no_wait ? TIER_BLOCK_CACHE : TIER_ALL);
    if ((options->flags & ENGINE_SAME_PREFIX) != 0) stay_in_prefix(it->options);
    struct slice lower = buf_slice(&it->base.lower), upper = buf_slice(&it->base.upper);
    /* RocksDB keeps the pointers: the bounds live in the iterator. */
    if (lower.len > 0)
        rocksdb_readoptions_set_iterate_lower_bound(it->options, text_of(lower), lower.len);
    if (upper.len > 0)
        rocksdb_readoptions_set_iterate_upper_bound(it->options, text_of(upper), upper.len);
    it->handle = rocksdb_create_iterator(rocksdb_of(base)->db, it->options);
    return &it->base;
}

static struct engine_iterator *
db_iterator_new_guarded(struct engine *base, const struct engine_iterator_options *options) {
    struct engine_iterator *it = db_iterator_new(base, options);
    if (engine_rocksdb_needs_guard())
        engine_rocksdb_guard(rocksdb_of(base), it, (options->flags & ENGINE_NO_WAIT) != 0);
    return it;
}

/* ---- upkeep --------------------------------------------------------------------------------- */

static enum status db_checkpoint(struct engine *base, const char *dir, struct error *error) {
    struct engine_rocksdb *engine = rocksdb_of(base);
    char *message = NULL;
    if (env_file_exists(engine->env, dir))
        return error_set(error, STATUS_EXISTS, "%s exists already", dir);
    rocksdb_checkpoint_t *checkpoint = rocksdb_checkpoint_object_create(engine->db, &message);
    TRY(take_error(message, error));
    /* 0: the memtable is flushed first, whatever its size. */
    rocksdb_checkpoint_create(checkpoint, dir, 0, &message);
    rocksdb_checkpoint_object_destroy(checkpoint);
    return take_error(message, error);
}

static void db_compact(struct engine *base, struct slice start, struct slice end) {
    rocksdb_compactoptions_t *options = rocksdb_compactoptions_create();
    rocksdb_compactoptions_set_exclusive_manual_compaction(options, 0);
    rocksdb_compact_range_opt(rocksdb_of(base)->db, options, (const char *)start.data, start.len,
                              (const char *)end.data, end.len);
    rocksdb_compactoptions_destroy(options);
}

static uint64_t db_size_estimate(struct engine *base, struct slice start, struct slice end) {
    /* No key is longer than WRITE_KEY_MAX; a prefix of FF bytes stands above those in use. */
    static const char beyond[] = "\xff\xff\xff\xff\xff\xff\xff\xff\xff\xff\xff\xff\xff\xff\xff\xff";
    const char *starts[] = {text_of(start)};
    const char *ends[] = {end.len > 0 ? text_of(end) : beyond};
    size_t start_lens[] = {start.len}, end_lens[] = {end.len > 0 ? end.len : sizeof(beyond) - 1};
    uint64_t size = 0;
    char *message = NULL;
    rocksdb_approximate_sizes(rocksdb_of(base)->db, 1, starts, start_lens, ends, end_lens, &size,
                              &message);
    return take_error(message, NULL) == STATUS_OK ? size : 0;
}

/* ---- life ----------------------------------------------------------------------------------- */

/* As text, because the C API has no call for prepopulate_block_cache: what a flush writes stays in
 * the cache, so that reads without waiting find it. README.md explains the rest, under "Wide
 * values". */
static enum status set_table_options(struct engine_rocksdb *engine, size_t cache_bytes,
                                     struct error *error) {
    char text[512];
    char *message = NULL;
    int shard_bits = SHARD_BITS_MAX;
    while (shard_bits > 0 && cache_bytes >> shard_bits < SHARD_BYTES_MIN)
        shard_bits--;
    snprintf(text, sizeof(text),
             "block_based_table_factory={block_cache={capacity=%zu;num_shard_bits=%d};"
             "block_size=%d;block_size_deviation=99;"
             "index_type=%s;index_shortening=kNoShortening;"
             "filter_policy=bloomfilter:%d:false;prepopulate_block_cache=kFlushOnly}",
             cache_bytes, shard_bits, BLOCK_BYTES, engine_rocksdb_index_type(), BLOOM_BITS_PER_KEY);
    rocksdb_options_t *options = rocksdb_options_create();
    rocksdb_get_options_from_string(engine->options, text, options, &message);
    rocksdb_options_destroy(engine->options);
    engine->options = options;
    return take_error(message, error);
}

static char *prefix_of(void *rule, const char *key, size_t len, size_t *prefix_len) {
    *prefix_len = ((const struct engine_prefix *)rule)->length(slice_of(key, len));
    return (char *)(uintptr_t)key;
}

static unsigned char every_key_has_one(void *rule, const char *key, size_t len) {
    (void)rule, (void)key, (void)len;
    return 1;
}

static const char *prefix_name(void *rule) { return ((const struct engine_prefix *)rule)->name; }

static void rule_is_static(void *rule) { (void)rule; }

/* RocksDB 11 removed the in_range parameter. No C header has the version, so the function's type
 * selects the call. */
static rocksdb_slicetransform_t *new_prefix_extractor(void *rule) {
    typedef void free_fn(void *);
    typedef char *transform_fn(void *, const char *, size_t, size_t *);
    typedef unsigned char test_fn(void *, const char *, size_t);
    typedef const char *name_fn(void *);
    typedef rocksdb_slicetransform_t *(*old_fn)(void *, free_fn *, transform_fn *, test_fn *,
                                                test_fn *, name_fn *);
    typedef rocksdb_slicetransform_t *(*new_fn)(void *, free_fn *, transform_fn *, test_fn *,
                                                name_fn *);
    /* clang-format off */
    old_fn create_old = _Generic(&rocksdb_slicetransform_create,
                                 old_fn: rocksdb_slicetransform_create, new_fn: NULL);
    new_fn create_new = _Generic(&rocksdb_slicetransform_create,
                                 new_fn: rocksdb_slicetransform_create, old_fn: NULL);
    /* clang-format on */
    if (create_old != NULL)
        return create_old(rule, rule_is_static, prefix_of, every_key_has_one, NULL, prefix_name);
    return create_new(rule, rule_is_static, prefix_of, every_key_has_one, prefix_name);
}

/* Filters on prefixes, beside those on whole keys: in the tables, and in each memtable. */
static void set_prefix(struct engine_rocksdb *engine, const struct engine_prefix *prefix) {
    void *rule = (void *)(uintptr_t)prefix;
    rocksdb_options_set_prefix_extractor(engine->options, new_prefix_extractor(rule));
    rocksdb_options_set_memtable_prefix_bloom_size_ratio(engine->options, MEMTABLE_FILTER_SHARE);
}

/* How much is in memory, how it is merged, how much RocksDB says in its own log. */
static void set_db_options(struct engine_rocksdb *engine, size_t buffer_bytes) {
    rocksdb_options_t *o = engine->options = rocksdb_options_create();
    engine->reserve_bytes = (uint64_t)buffer_bytes * WRITE_BUFFERS;
    rocksdb_options_set_create_if_missing(o, 1);
    rocksdb_options_set_write_buffer_size(o, buffer_bytes);
    rocksdb_options_set_max_write_buffer_number(o, WRITE_BUFFERS);
    /* A tiny buffer gives a miniature of a large store, with many tables on several levels. */
    if (buffer_bytes < TINY_BUFFER_BYTES) {
        rocksdb_options_set_target_file_size_base(o, 2 * (uint64_t)buffer_bytes);
        rocksdb_options_set_max_bytes_for_level_base(o, 8 * (uint64_t)buffer_bytes);
    }
    /* All tables stay open: before 9.1, a read that must not wait can miss a closed one. */
    rocksdb_options_set_max_open_files(o, -1);
    rocksdb_options_set_max_background_jobs(o, BACKGROUND_JOBS);
    rocksdb_options_set_compression(o, rocksdb_lz4_compression);
    rocksdb_options_set_level_compaction_dynamic_level_bytes(o, 1);
    /* Tables reach the disk piece by piece, so that a sync of the log never waits for a whole
     * one. */
    rocksdb_options_set_bytes_per_sync(o, WRITEBACK_BYTES);
    /* Otherwise whoever frees the last iterator over old tables deletes them: the loop. */
    rocksdb_options_set_avoid_unnecessary_blocking_io(o, 1);
    rocksdb_options_set_manifest_preallocation_size(o, MANIFEST_PREALLOCATION_BYTES);
    rocksdb_options_set_max_log_file_size(o, INFO_LOG_BYTES);
    rocksdb_options_set_keep_log_file_num(o, INFO_LOG_FILES);
    rocksdb_options_set_info_log_level(o, INFO_LOG_LEVEL_WARN);
    rocksdb_options_set_stats_dump_period_sec(o, 0);
    if (buffer_bytes >= TINY_BUFFER_BYTES) engine_rocksdb_shape_tables(engine, buffer_bytes);
}

/* What a write, a flush and a read of the newest state ask for. */
static void set_call_options(struct engine_rocksdb *engine) {
    engine->write_options = rocksdb_writeoptions_create();
    rocksdb_writeoptions_disable_WAL(engine->write_options, !engine->own_log);
    rocksdb_writeoptions_set_no_slowdown(engine->write_options, 1);
    engine->flush_options = rocksdb_flushoptions_create();
    rocksdb_flushoptions_set_wait(engine->flush_options, 1);
    for (int tier = 0; tier < TIER_COUNT; tier++)
        engine->newest[tier] = read_options(NULL, tier);
}

static void free_closed(struct engine_rocksdb *engine) {
    if (engine->db != NULL) rocksdb_close(engine->db);
    for (int tier = 0; tier < TIER_COUNT; tier++)
        rocksdb_readoptions_destroy(engine->newest[tier]);
    rocksdb_flushoptions_destroy(engine->flush_options);
    rocksdb_writeoptions_destroy(engine->write_options);
    rocksdb_options_destroy(engine->options);
    write_batch_deinit(&engine->garbage.large);
    write_batch_deinit(&engine->garbage.assigned);
    mem_free(engine->dir);
    mem_free(engine);
}

static void db_close(struct engine *base) {
    struct engine_rocksdb *engine = rocksdb_of(base);
    engine->closed = true;
    if (engine->flushes == 0) free_closed(engine);
}

/* By default RocksDB stops at a damaged record of its log, and silently drops the rest. It cannot
 * tell such a record from one that a power failure has torn, so the user may ask for that, once. */
static void set_recovery_mode(struct engine_rocksdb *engine) {
    char *request = mem_printf("%s/" ROCKSDB_TRUNCATE_FILE, engine->dir);
    if (!env_file_exists(engine->env, request) ||
        env_file_remove(engine->env, request, NULL) != STATUS_OK)
        rocksdb_options_set_wal_recovery_mode(engine->options,
                                              rocksdb_tolerate_corrupted_tail_records_recovery);
    mem_free(request);
}

static enum status db_open(struct env *env, const struct engine_options *options,
                           struct engine **out, struct error *error) {
    TRY(env_dir_create(env, options->dir, error));
    struct engine_rocksdb *engine = MEM_NEW(struct engine_rocksdb);
    engine->base.ops = &engine_rocksdb_ops;
    engine->env = env;
    engine->own_log = options->own_log;
    engine->dir = mem_strdup(options->dir);
    size_t buffer = options->write_buffer_bytes;
    set_db_options(engine, buffer > 0 ? buffer : WRITE_BUFFER_DEFAULT);
    /* Older libraries abort if they log a warning after the disk has refused one. */
    if (engine_rocksdb_needs_guard())
        rocksdb_options_set_info_log_level(engine->options, INFO_LOG_LEVEL_HEADER);
    if (engine->own_log) set_recovery_mode(engine);
    set_call_options(engine);
    size_t cache = options->cache_bytes > 0 ? options->cache_bytes : CACHE_DEFAULT;
    char *message = NULL;
    enum status status = set_table_options(engine, cache, error);
    if (status == STATUS_OK) status = engine_rocksdb_pin_format(&engine->options, error);
    if (options->prefix != NULL) set_prefix(engine, options->prefix);
    if (status == STATUS_OK) engine->db = rocksdb_open(engine->options, options->dir, &message);
    if (message != NULL && contains(message, "ompression")) {
        /* A library built without LZ4 says so here. */
        rocksdb_free(message);
        message = NULL;
        rocksdb_options_set_compression(engine->options, rocksdb_no_compression);
        engine->db = rocksdb_open(engine->options, options->dir, &message);
    }
    engine_rocksdb_recover_ingest(engine, &message);
    if (status == STATUS_OK) status = take_error(message, error);
    if (status == STATUS_CORRUPT && engine->own_log && error != NULL) {
        struct error cause = *error;
        error_set(error, status, "%s; " ROCKSDB_TRUNCATE_ADVICE, cause.message, engine->dir);
    }
    if (status != STATUS_OK) {
        engine->db = NULL;
        free_closed(engine);
        return status;
    }
    *out = &engine->base;
    return STATUS_OK;
}

const struct engine_ops engine_rocksdb_ops = {
    .kind = "rocksdb",
    .open = db_open,
    .close = db_close,
    .write = db_write_noting_garbage,
    .writable = engine_rocksdb_writable,
    .reserve_writable = engine_rocksdb_reserve_writable,
    .sync = db_sync,
    .flush_start = db_flush_start,
    .flush = db_flush,
    .wants_flush = engine_rocksdb_wants_flush,
    .get = db_get,
    .persisted_get = db_persisted_get,
    .snapshot_new = db_snapshot_new,
    .snapshot_release = db_snapshot_release,
    .iterator_new = db_iterator_new_guarded,
    .checkpoint = db_checkpoint,
    .size_estimate = db_size_estimate,
    .compact = db_compact,
    .prepare_ingest = engine_rocksdb_prepare_ingest,
    .ingest = engine_rocksdb_ingest,
    .is_compacting = engine_rocksdb_is_compacting,
};
