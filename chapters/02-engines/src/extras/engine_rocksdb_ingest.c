/* engine_rocksdb_ingest.c - ingestion for RocksDB, and merging of the small tables that it adds.
 *
 * A run that overlaps no other key can go straight to the lowest level. RocksDB has no reason to
 * compact it there, but each table takes a file descriptor. So we merge adjacent small tables while
 * there are many, and stop ingesting while there are too many. Merging a table costs as much as
 * writing it, so both limits grow with the descriptors that the process may open.
 *
 * On a level below 0, a new table must not lie within the bounds of another, or of a compaction's
 * output. The entries of a new index do, between the rows of their table and those of the next. In
 * a store with few levels, we then let them start an empty level above the others. */
#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <unistd.h>

#include "engine_ingest.h"
#include "engine_rocksdb.h"
#include "env_uv.h"

enum {
    SMALL_TABLE_BYTES = 4 * 1024 * 1024,
    DESCRIPTORS_PER_SMALL_TABLE = 8,
    SMALL_TABLES_MAX = 4096, /* each makes an ingestion and a start a little slower */
    DESCRIPTORS_MIN = 4096,  /* with a lower limit, the connections need them all */
    REFUSALS_MAX = 3,        /* each wastes a table; a range deletion would refuse them all */
    LOWER_LEVELS_MAX = 3,    /* as a store of 640 MiB has; more would waste space as it grows */
    MERGE_TABLES_MIN = 8,
    MERGE_BYTES = SMALL_TABLE_BYTES * 3 / 2, /* the result is one table, and not a small one */
    MERGE_AMPLIFICATION_MAX = 4, /* a merge also rewrites what other levels have in its span */
    BOTTOMMOST_FORCE_OPTIMIZED = 3
};

/* Merging begins at half as many. */
static size_t small_tables_max(void) {
    size_t descriptors = env_uv_descriptor_limit();
    if (descriptors < DESCRIPTORS_MIN) descriptors = DESCRIPTORS_MIN;
    size_t share = descriptors / DESCRIPTORS_PER_SMALL_TABLE;
    return share < SMALL_TABLES_MAX ? share : SMALL_TABLES_MAX;
}

/* ---- ingesting ------------------------------------------------------------------------------- */

static bool decline(struct engine *base, enum ingest_fallback reason) {
    base->ingest_report.fallback = reason;
    return false;
}

bool engine_rocksdb_prepare_ingest(struct engine *base) {
    struct engine_rocksdb *engine = rocksdb_of(base);
    const struct ingestion_state *state = &engine->ingestion;
    if (env_uv_descriptor_limit() < DESCRIPTORS_MIN || state->small_tables >= small_tables_max())
        return decline(base, INGEST_FILE_LIMIT);
    if (engine_writable(base) != STATUS_OK) return decline(base, INGEST_UNAVAILABLE);
    if (state->awaits_flush || engine_rocksdb_level0_is_crowded(engine))
        return decline(base, INGEST_LEVEL0);
    if (state->refusals >= REFUSALS_MAX) return decline(base, INGEST_OVERLAP);
    return true;
}

/* Shortens the run to its keys below `limit`, or to nothing if that part is too small. */
static void cut_run(struct slice *run, struct slice limit) {
    struct slice rest = *run;
    struct write_op op;
    size_t keys = 0;
    for (; write_batch_next(&rest, &op) && slice_compare(op.key, limit) < 0; keys++)
        run->len = (size_t)(rest.data - run->data);
    if (keys < ENGINE_INGEST_KEYS_MIN || run->len < ENGINE_INGEST_BYTES_MIN) run->len = 0;
}

/* Through `ops`, because engine.h forbids a read on a worker without a snapshot. RocksDB itself
 * allows it, and nothing is written during an ingestion. */
static struct engine_iterator *open_span(struct engine *base, struct slice run) {
    struct engine_iterator_options options = {0};
    struct write_op op;
    while (write_batch_next(&run, &op)) {
        if (options.lower.len == 0) options.lower = op.key;
        options.upper = op.key;
    }
    return base->ops->iterator_new(base, &options);
}

/* Two links to the new table, either of which lets open_with_staged_table repair the store. Release
 * 0.8 knows only the first. The second survives an operator who deletes temporary files. */
#define STAGED_PATH "%s/ingest.tmp"
#define KEPT_PATH "%s/ingest.keep"

static enum status remove_if_present(struct env *env, const char *path, struct error *error) {
    enum status status = env_file_remove(env, path, error);
    return status == STATUS_NOT_FOUND ? STATUS_OK : status;
}

static enum status link_table(const char *path, const char *kept, struct error *error) {
    if (link(path, kept) == 0) return STATUS_OK;
    bool is_transient = errno == EIO || errno == ENOSPC || errno == EDQUOT || errno == ENOENT;
    return error_set(error, is_transient ? STATUS_IO : STATUS_UNSUPPORTED,
                     "cannot create the hard link %s: %s", kept, strerror(errno));
}

/* These two return RocksDB's error message, or NULL. */
static char *write_table(struct engine_rocksdb *engine, struct slice run, const char *path) {
    rocksdb_envoptions_t *options = rocksdb_envoptions_create();
    rocksdb_sstfilewriter_t *writer = rocksdb_sstfilewriter_create(options, engine->options);
    struct write_op op;
    char *message = NULL;
    rocksdb_sstfilewriter_open(writer, path, &message);
    while (message == NULL && write_batch_next(&run, &op))
        rocksdb_sstfilewriter_put(writer, (const char *)op.key.data, op.key.len,
                                  (const char *)op.value.data, op.value.len, &message);
    uint64_t started_ns = env_now_ns(engine->env);
    if (message == NULL) rocksdb_sstfilewriter_finish(writer, &message); /* syncs the data */
    engine->base.ingest_report.sync_ns += env_now_ns(engine->env) - started_ns;
    rocksdb_sstfilewriter_destroy(writer);
    rocksdb_envoptions_destroy(options);
    return message;
}

static char *add_table(struct engine_rocksdb *engine, const char *path) {
    rocksdb_ingestexternalfileoptions_t *options = rocksdb_ingestexternalfileoptions_create();
    char *message = NULL;
    rocksdb_ingestexternalfileoptions_set_move_files(options, 1);
    rocksdb_ingestexternalfileoptions_set_allow_blocking_flush(options, 0);
    uint64_t started_ns = env_now_ns(engine->env);
    rocksdb_ingest_external_file(engine->db, &path, 1, options, &message);
    engine->base.ingest_report.sync_ns += env_now_ns(engine->env) - started_ns;
    rocksdb_ingestexternalfileoptions_destroy(options);
    return message;
}

static void set_base_level(struct engine_rocksdb *engine, uint64_t size_bytes, bool compacts) {
    char size[24], *message = NULL;
    (void)snprintf(size, sizeof(size), "%" PRIu64, size_bytes);
    const char *names[] = {"max_bytes_for_level_base", "disable_auto_compactions"};
    const char *values[] = {size, compacts ? "false" : "true"};
    rocksdb_set_options(engine->db, 2, names, values, &message);
    rocksdb_free(message); /* they take effect even if the OPTIONS file cannot be written */
}

/* RocksDB uses only as many levels as the store needs, given the size of the base level, but keeps
 * any level that has a table. So for one ingestion that size is a hundredth of the store, which
 * makes three levels. Meanwhile they look overfull, and must not be compacted. */
static char *add_table_to_any_level(struct engine_rocksdb *engine, const char *path) {
    enum { BASE_BYTES_MIN = 10 }; /* with less, RocksDB fails an assertion */
    uint64_t store_bytes = engine_rocksdb_property(engine, "rocksdb.live-sst-files-size");
    set_base_level(engine, store_bytes / 100 + BASE_BYTES_MIN, false);
    char *message = add_table(engine, path);
    set_base_level(engine, engine_rocksdb_base_level_bytes(engine), true);
    return message;
}

/* A flush may add a table to level 0 during an ingestion, so counting its tables is not enough. */
static bool is_on_level0(const struct engine_rocksdb *engine, struct slice run) {
    const rocksdb_livefiles_t *tables = rocksdb_livefiles(engine->db);
    struct write_op first;
    bool has_first = write_batch_next(&run, &first), found = false;
    for (int i = 0; has_first && !found && i < rocksdb_livefiles_count(tables); i++) {
        if (rocksdb_livefiles_level(tables, i) > 0) break;
        size_t len;
        const char *key = rocksdb_livefiles_smallestkey(tables, i, &len);
        found = slice_equal(slice_of(key, len), first.key);
    }
    rocksdb_livefiles_destroy(tables);
    return found;
}

/* The next tables would stay on level 0 too, and every fourth would have the level below it
 * rewritten. So they get a new level, or ingestion pauses. */
static void note_placement(struct engine_rocksdb *engine, bool on_level0) {
    struct ingestion_state *state = &engine->ingestion;
    state->wants_level =
        on_level0 && !state->wants_level && engine_rocksdb_lower_levels(engine) < LOWER_LEVELS_MAX;
    state->awaits_flush = on_level0 && !state->wants_level;
}

/* RocksDB moves a file by linking and unlinking it. So a file that a crash has left may share its
 * contents with a live table, and must be removed, never overwritten. */
static enum status ingest_file(struct engine_rocksdb *engine, struct slice run, const char *path,
                               const char *kept, size_t *bytes, struct error *error) {
    TRY(remove_if_present(engine->env, path, error));
    TRY(remove_if_present(engine->env, kept, error));
    char *message = write_table(engine, run, path);
    if (message == NULL) TRY(link_table(path, kept, error));
    unsigned long level0_before = engine_rocksdb_level0_tables(engine);
    if (message == NULL)
        message = engine->ingestion.wants_level ? add_table_to_any_level(engine, path)
                                                : add_table(engine, path);
    if (message == NULL) {
        note_placement(engine, engine_rocksdb_level0_tables(engine) > level0_before &&
                                   is_on_level0(engine, run));
        engine->ingestion.small_tables++;
        engine->ingestion.refusals = 0;
        *bytes = run.len;
        (void)unlink(kept); /* or else the next ingestion removes it */
        return STATUS_OK;
    }
    bool overlaps_memtable = strstr(message, "requires flush") != NULL;
    engine->ingestion.refusals += overlaps_memtable;
    enum status status =
        overlaps_memtable ? STATUS_OK : error_set(error, STATUS_IO, "rocksdb: %s", message);
    rocksdb_free(message);
    return status;
}

enum status engine_rocksdb_ingest(struct engine *base, struct slice run, size_t *bytes,
                                  struct error *error) {
    struct engine_rocksdb *engine = rocksdb_of(base);
    base->ingest_report = (struct ingest_report){.fallback = INGEST_OVERLAP};
    struct engine_iterator *existing = open_span(base, run);
    if (engine_iterator_seek_first(existing)) cut_run(&run, engine_iterator_key(existing));
    enum status status = engine_iterator_status(existing, error);
    engine_iterator_free(existing);
    if (status == STATUS_OK && run.len > 0) {
        char *path = mem_printf(STAGED_PATH, engine->dir);
        char *kept = mem_printf(KEPT_PATH, engine->dir);
        status = ingest_file(engine, run, path, kept, bytes, error);
        mem_free(kept);
        mem_free(path);
    }
    return status;
}

/* ---- merging --------------------------------------------------------------------------------- */

static bool is_small(const rocksdb_livefiles_t *tables, int i) {
    return rocksdb_livefiles_size(tables, i) < SMALL_TABLE_BYTES;
}

static void count_small_tables(struct engine_rocksdb *engine) {
    const rocksdb_livefiles_t *tables = rocksdb_livefiles(engine->db);
    unsigned count = 0;
    for (int i = 0; i < rocksdb_livefiles_count(tables); i++)
        count += is_small(tables, i);
    rocksdb_livefiles_destroy(tables);
    engine->ingestion.small_tables = count;
}

static bool is_enough_to_merge(const struct engine_rocksdb *engine, int count, uint64_t bytes) {
    return bytes >= engine->table_size.max_bytes ||
           (count >= MERGE_TABLES_MIN && bytes >= MERGE_BYTES);
}

/* Merges some small tables that follow each other from `first` on, if that is worth it. Returns the
 * next table to consider. The list is ordered by level, and below level 0 by key. */
static int merge_from(struct engine_rocksdb *engine, const rocksdb_livefiles_t *tables, int first) {
    int level = rocksdb_livefiles_level(tables, first), end = first;
    uint64_t bytes = 0;
    while (end < rocksdb_livefiles_count(tables) && is_small(tables, end) &&
           rocksdb_livefiles_level(tables, end) == level &&
           !is_enough_to_merge(engine, end - first, bytes))
        bytes += rocksdb_livefiles_size(tables, end++);
    if (level == 0 || end - first < MERGE_TABLES_MIN) return first + 1;
    size_t low_len, high_len;
    const char *low = rocksdb_livefiles_smallestkey(tables, first, &low_len);
    const char *high = rocksdb_livefiles_largestkey(tables, end - 1, &high_len);
    struct engine *base = &engine->base; /* engine_size_estimate is for the loop */
    if (base->ops->size_estimate(base, slice_of(low, low_len), slice_of(high, high_len)) >
        MERGE_AMPLIFICATION_MAX * bytes)
        return end;
    rocksdb_compactoptions_t *options = rocksdb_compactoptions_create();
    rocksdb_compactoptions_set_exclusive_manual_compaction(options, 0);
    rocksdb_compactoptions_set_bottommost_level_compaction(options, BOTTOMMOST_FORCE_OPTIMIZED);
    rocksdb_compact_range_opt(engine->db, options, low, low_len, high, high_len);
    rocksdb_compactoptions_destroy(options);
    count_small_tables(engine);
    return end;
}

void engine_rocksdb_merge_small_tables(struct engine_rocksdb *engine) {
    engine->ingestion.awaits_flush = false;
    engine->ingestion.refusals = 0;
    count_small_tables(engine);
    size_t many = small_tables_max() / 2;
    if (engine->ingestion.small_tables < many) return;
    const rocksdb_livefiles_t *tables = rocksdb_livefiles(engine->db);
    for (int i = 0; i < rocksdb_livefiles_count(tables) && engine->ingestion.small_tables >= many;)
        i = merge_from(engine, tables, i);
    rocksdb_livefiles_destroy(tables);
}

/* ---- opening --------------------------------------------------------------------------------- */

/* The path of the table that RocksDB's message reports as missing, or NULL. */
static char *missing_table(const struct engine_rocksdb *engine, const char *message) {
    const char *name = strstr(message, "No such file or directory");
    if (name != NULL) name = strstr(name, engine->dir);
    if (name == NULL) return NULL;
    name += strlen(engine->dir);
    name += strspn(name, "/");
    int digits = (int)strspn(name, "0123456789");
    return digits > 0 ? mem_printf("%s/%.*s.sst", engine->dir, digits, name) : NULL;
}

/* If the sync of its manifest fails, RocksDB removes its link to the new table, although the
 * manifest may already name it. It then accepts no more writes, so our links remain. RocksDB
 * compares the table's size and unique ID with the manifest, and refuses any other file. */
static void open_with_staged_table(struct engine_rocksdb *engine, const char *table) {
    char *staged = mem_printf(STAGED_PATH, engine->dir), *message = NULL;
    if (!env_file_exists(engine->env, staged)) {
        mem_free(staged);
        staged = mem_printf(KEPT_PATH, engine->dir);
    }
    if (!env_file_exists(engine->env, table) &&
        env_file_rename(engine->env, staged, table, NULL) == STATUS_OK)
        engine->db = rocksdb_open(engine->options, engine->dir, &message);
    if (message != NULL && env_file_rename(engine->env, table, staged, NULL) != STATUS_OK)
        log_warn(env_log(engine->env), "engine", "cannot rename %s back to %s", table, staged);
    rocksdb_free(message);
    mem_free(staged);
}

void engine_rocksdb_recover_ingest(struct engine_rocksdb *engine, char **message) {
    char *table = *message != NULL ? missing_table(engine, *message) : NULL;
    if (table != NULL) open_with_staged_table(engine, table);
    mem_free(table);
    if (engine->db == NULL) return;
    rocksdb_free(*message);
    *message = NULL;
    count_small_tables(engine);
}
