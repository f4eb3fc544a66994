/* engine_rocksdb_guard.c - detects the read failures that older RocksDB iterators do not report.
 *
 * From 7.7 to 8.6, an iterator loses the status of a failed block read when it enters the next
 * table of a level or passes a deleted range (RocksDB pull requests 11782 and 11786). It omits the
 * rest of that level and reports success.
 *
 * The guard therefore does not trust the status of any move that tried to read a block. RocksDB
 * counts those attempts per thread, failed ones included, below the faulty code. After such a move:
 *
 *  - An iterator that must not wait reports WOULD_BLOCK. Misses of RocksDB's cache-only tier are
 *    not counted, so it is an ordinary iterator whose deadline has passed: see read_options.
 *  - Any other has the move repeated by a verifier, a second iterator that ignores deleted ranges.
 *    That option bypasses the faulty code, so the verifier's status is reliable.
 *
 * A failure is permanent. RocksDB remembers the failed block, and would not count it again. */
#include <errno.h>

#include "engine_rocksdb.h"

enum move { SEEK_FIRST, SEEK_LAST, SEEK, SEEK_FOR_PREV, NEXT, PREV };
enum { CHEAP_SEEK_BYTES = 32 * 1024 }; /* read from disk, compressed */

/* The C API does not report its version. This option was added in 8.8. */
static bool has_reliable_iterators(void) {
    char *message = NULL;
    rocksdb_options_t *defaults = rocksdb_options_create();
    rocksdb_options_t *parsed = rocksdb_options_create();
    rocksdb_get_options_from_string(defaults, "daily_offpeak_time_utc=01:00-02:00", parsed,
                                    &message);
    bool is_known = message == NULL;
    rocksdb_free(message);
    rocksdb_options_destroy(parsed);
    rocksdb_options_destroy(defaults);
    return is_known;
}

bool engine_rocksdb_needs_guard(void) {
    enum { UNKNOWN, RELIABLE, UNRELIABLE };
    static atomic_int library = UNKNOWN;
    if (atomic_load(&library) == UNKNOWN)
        atomic_store(&library, has_reliable_iterators() ? RELIABLE : UNRELIABLE);
    return atomic_load(&library) == UNRELIABLE;
}

/* In RocksDB 8.10.0, an iterator that tunes its readahead can return wrong keys from a table whose
 * index has first keys. With that version, new tables lack them and older ones are read untuned. */
const char *engine_rocksdb_index_type(void) {
#ifdef ROCKSDB_8_10_0
    return "kBinarySearch";
#else
    return "kBinarySearchWithFirstKey";
#endif
}

rocksdb_readoptions_t *engine_rocksdb_read_options_new(void) {
    rocksdb_readoptions_t *options = rocksdb_readoptions_create();
#ifdef ROCKSDB_8_10_0
    rocksdb_readoptions_set_auto_readahead_size(options, 0);
#endif
    return options;
}

static struct rocksdb_iterator *iterator_of(struct engine_iterator *base) {
    return CONTAINER_OF(base, struct rocksdb_iterator, base);
}

static const struct iterator_guard *guard_of(const struct engine_iterator *base) {
    return &((const struct rocksdb_iterator *)(const void *)base)->guard;
}

static struct slice current_key(const rocksdb_iterator_t *handle) {
    size_t len = 0;
    const char *key = rocksdb_iter_key(handle, &len);
    return slice_of(key, len);
}

static inline void make_move(rocksdb_iterator_t *handle, enum move move, struct slice key) {
    const char *text = key.len > 0 ? (const char *)key.data : "";
    switch (move) {
    case SEEK_FIRST:
        rocksdb_iter_seek_to_first(handle);
        break;
    case SEEK_LAST:
        rocksdb_iter_seek_to_last(handle);
        break;
    case SEEK:
        rocksdb_iter_seek(handle, text, key.len);
        break;
    case SEEK_FOR_PREV:
        rocksdb_iter_seek_for_prev(handle, text, key.len);
        break;
    case NEXT:
        rocksdb_iter_next(handle);
        break;
    case PREV:
        rocksdb_iter_prev(handle);
        break;
    }
}

static bool verifier_is_behind(const struct rocksdb_iterator *it, bool forward) {
    if (!rocksdb_iter_valid(it->guard.verifier)) return false;
    if (!rocksdb_iter_valid(it->handle)) return true;
    int order = slice_compare(current_key(it->guard.verifier), current_key(it->handle));
    return forward ? order < 0 : order > 0;
}

static uint64_t counter(const struct iterator_guard *guard, int metric) {
    return rocksdb_perfcontext_metric(guard->counters, metric);
}

/* A seek looks into every level, where it may read a block that is too large for the cache, and
 * read it again the next time. After such a seek, the verifier follows the scan by steps alone. */
static void position_verifier(struct iterator_guard *guard, enum move move, struct slice origin) {
    if (move != NEXT && move != PREV) {
        make_move(guard->verifier, move, origin);
    } else if (guard->trail_move == 0) {
        uint64_t bytes_before = counter(guard, rocksdb_block_read_byte);
        make_move(guard->verifier, move == NEXT ? SEEK : SEEK_FOR_PREV, origin);
        if (counter(guard, rocksdb_block_read_byte) - bytes_before > CHEAP_SEEK_BYTES)
            guard->trail_move = (int)move;
    }
}

/* Walks the verifier from `origin`, where the move began, to where it ended. */
static enum status verify_move(struct rocksdb_iterator *it, enum move move, struct slice origin) {
    struct iterator_guard *guard = &it->guard;
    if (guard->verifier == NULL) {
        /* it->handle has its own copy of the options. */
        rocksdb_readoptions_set_ignore_range_deletions(it->options, 1);
        rocksdb_readoptions_set_fill_cache(it->options, 0);
        guard->verifier = rocksdb_create_iterator(guard->db, it->options);
    }
    bool forward = move == SEEK_FIRST || move == SEEK || move == NEXT;
    position_verifier(guard, move, origin);
    while (verifier_is_behind(it, forward))
        make_move(guard->verifier, forward ? NEXT : PREV, SLICE_EMPTY);
    return engine_rocksdb_iterator_status(guard->verifier, &guard->error);
}

/* The true status of a move that tried to read a block. An I/O error may be transient, in which
 * case errno is its only trace. */
static enum status check_move(struct rocksdb_iterator *it, enum move move, struct slice origin) {
    struct iterator_guard *guard = &it->guard;
    if (guard->no_wait) return STATUS_WOULD_BLOCK;
    bool had_io_error = errno == EIO;
    TRY(engine_rocksdb_iterator_status(it->handle, &guard->error));
    TRY(verify_move(it, move, origin));
    if (had_io_error)
        return error_set(&guard->error, STATUS_IO, "rocksdb: I/O error while reading a table");
    return STATUS_OK;
}

/* Counters are per thread, and an iterator may be handed from one thread to another. */
static void bind_counters(struct iterator_guard *guard) {
    static thread_local char thread_marker;
    if (guard->thread == &thread_marker) return;
    if (guard->counters != NULL) rocksdb_perfcontext_destroy(guard->counters);
    guard->counters = rocksdb_perfcontext_create();
    guard->thread = &thread_marker;
}

/* RocksDB can be built without counters. Then not even seeks are counted. */
static bool may_have_read(const struct iterator_guard *guard, uint64_t bytes_before) {
    uint64_t bytes = counter(guard, rocksdb_block_read_byte);
    if (bytes != bytes_before) return true;
    return bytes == 0 && counter(guard, rocksdb_seek_on_memtable_count) == 0 &&
           counter(guard, rocksdb_user_key_comparison_count) == 0;
}

static inline void guarded_move(struct engine_iterator *base, enum move move, struct slice key) {
    struct rocksdb_iterator *it = iterator_of(base);
    struct iterator_guard *guard = &it->guard;
    if (guard->status != STATUS_OK) return;
    bind_counters(guard);
    if (!guard->no_wait) {
        if ((int)move != guard->trail_move) guard->trail_move = 0;
        buf_clear(&guard->origin);
        buf_append_slice(&guard->origin,
                         move == NEXT || move == PREV ? current_key(it->handle) : key);
        errno = 0;
    }
    uint64_t bytes_before = counter(guard, rocksdb_block_read_byte);
    make_move(it->handle, move, key);
    if (may_have_read(guard, bytes_before))
        guard->status = check_move(it, move, buf_slice(&guard->origin));
}

static void guarded_seek_first(struct engine_iterator *base) {
    guarded_move(base, SEEK_FIRST, SLICE_EMPTY);
}

static void guarded_seek_last(struct engine_iterator *base) {
    guarded_move(base, SEEK_LAST, SLICE_EMPTY);
}

static void guarded_seek(struct engine_iterator *base, struct slice key) {
    guarded_move(base, SEEK, key);
}

static void guarded_seek_for_prev(struct engine_iterator *base, struct slice key) {
    guarded_move(base, SEEK_FOR_PREV, key);
}

static void guarded_next(struct engine_iterator *base) { guarded_move(base, NEXT, SLICE_EMPTY); }

static void guarded_prev(struct engine_iterator *base) { guarded_move(base, PREV, SLICE_EMPTY); }

static bool guarded_valid(const struct engine_iterator *base) {
    return guard_of(base)->status == STATUS_OK && guard_of(base)->plain->valid(base);
}

static struct slice guarded_key(const struct engine_iterator *base) {
    return guard_of(base)->plain->key(base);
}

static struct slice guarded_value(const struct engine_iterator *base) {
    return guard_of(base)->plain->value(base);
}

static enum status guarded_status(const struct engine_iterator *base, struct error *error) {
    const struct iterator_guard *guard = guard_of(base);
    if (guard->status == STATUS_OK) return guard->plain->status(base, error);
    if (guard->status != STATUS_WOULD_BLOCK && error != NULL) *error = guard->error;
    return guard->status;
}

static void guarded_free(struct engine_iterator *base) {
    struct iterator_guard *guard = &iterator_of(base)->guard;
    if (guard->verifier != NULL) rocksdb_iter_destroy(guard->verifier);
    if (guard->counters != NULL) rocksdb_perfcontext_destroy(guard->counters);
    buf_deinit(&guard->origin);
    guard->plain->free(base);
}

static const struct engine_iterator_ops guarded_ops = {
    .free = guarded_free,
    .seek_first = guarded_seek_first,
    .seek_last = guarded_seek_last,
    .seek = guarded_seek,
    .seek_for_prev = guarded_seek_for_prev,
    .next = guarded_next,
    .prev = guarded_prev,
    .valid = guarded_valid,
    .key = guarded_key,
    .value = guarded_value,
    .status = guarded_status,
};

void engine_rocksdb_guard(struct engine_rocksdb *engine, struct engine_iterator *base,
                          bool no_wait) {
    iterator_of(base)->guard =
        (struct iterator_guard){.plain = base->ops, .db = engine->db, .no_wait = no_wait};
    base->ops = &guarded_ops;
}
