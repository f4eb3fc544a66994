/* recovery_copy.c - copies the chosen spans from one survivor: first what its engine holds, then
 * the writes in its logs, clipped to those spans. */
#include <stdlib.h>

#include "cli_progress.h"
#include "codec.h"
#include "data_range.h"
#include "env_uv.h"
#include "mem.h"
#include "recovery_internal.h"

#define BUSY_PAUSE_NS (100 * NS_PER_MS)
enum { BATCH_BYTES = 1024 * 1024, BUSY_RETRIES = 3000 };

/* Engine keys that are copied. Two windows are equal or disjoint: the range-local keys of a replica
 * have one for each span that it supplies. */
struct window {
    struct slice start, end;
    uint64_t old_id, new_id; /* of the range */
};

struct copy {
    const struct recovery *recovery;
    struct engine *target;
    struct arena arena;
    struct window *windows; /* by start */
    size_t count;
    struct write_batch batch;
    struct buf key, end;
    uint64_t copied_bytes;
};

/* RocksDB's own threads may still be behind after a flush. This waits on a loop of its own: running
 * the recovery's loop would let the survivors' WALs write their markers. */
static void wait_for_compaction(void) {
    struct log log;
    log_init_null(&log);
    struct env *env = env_uv_new(&log);
    cli_pause(env, BUSY_PAUSE_NS);
    env_uv_free(env);
}

enum status recovery_apply(struct engine *target, struct write_batch *batch, struct error *error) {
    if (engine_reserve_writable(target) != STATUS_OK)
        return error_set(error, STATUS_NO_SPACE, "the disk of the new directory is full");
    enum status status = engine_write(target, batch, error);
    for (int i = 0; status == STATUS_BUSY && i < BUSY_RETRIES; i++) {
        if (i > 0) wait_for_compaction();
        TRY(engine_flush(target, error));
        status = engine_write(target, batch, error);
    }
    write_batch_clear(batch);
    return status;
}

static int compare_windows(const void *a, const void *b) {
    return slice_compare(((const struct window *)a)->start, ((const struct window *)b)->start);
}

static void add_windows(struct copy *copy, const struct recovery_span *span, uint64_t new_id) {
    struct range_descriptor range = {.id = span->range_id, .start = span->start, .end = span->end};
    struct range_spans keys;
    range_spans_init(&keys, &range, &data_range_layout);
    for (size_t i = 0; i < keys.count; i++) {
        ARENA_GROW(&copy->arena, copy->windows, copy->count);
        copy->windows[copy->count++] =
            (struct window){.start = arena_dup_slice(&copy->arena, keys.spans[i].start),
                            .end = arena_dup_slice(&copy->arena, keys.spans[i].end),
                            .old_id = range.id,
                            .new_id = new_id};
    }
    range_spans_deinit(&keys);
}

/* Moves a range-local key to the new range ID. The window's end lies under the next ID. */
static struct slice translate_key(const struct window *window, struct slice key, struct buf *out) {
    if (window->start.data[0] != STORE_SPACE_LOCAL) return key;
    buf_clear(out);
    buf_append_slice(out, key);
    store_u64be(out->data + 1, window->new_id + (load_u64be(key.data + 1) - window->old_id));
    return buf_slice(out);
}

/* `op` touches the window. */
static enum status copy_write(struct copy *copy, const struct window *window,
                              const struct write_op *op, struct error *error) {
    struct slice key = slice_compare(op->key, window->start) > 0 ? op->key : window->start;
    key = translate_key(window, key, &copy->key);
    if (op->kind == WRITE_PUT) {
        write_batch_put(&copy->batch, key, op->value);
    } else if (op->kind == WRITE_DELETE) {
        write_batch_delete(&copy->batch, key);
    } else {
        struct slice end = slice_compare(op->value, window->end) < 0 ? op->value : window->end;
        write_batch_delete_range(&copy->batch, key, translate_key(window, end, &copy->end));
    }
    if (copy->batch.bytes.len < BATCH_BYTES) return STATUS_OK;
    copy->copied_bytes += copy->batch.bytes.len;
    cli_progress_set("copied %.0f MiB", (double)copy->copied_bytes / (1 << 20));
    return recovery_apply(copy->target, &copy->batch, error);
}

static enum status copy_window(struct copy *copy, const struct window *window,
                               struct engine *source, struct error *error) {
    struct engine_iterator_options bounds = {.lower = window->start, .upper = window->end};
    struct engine_iterator *it = engine_iterator_new(source, &bounds);
    enum status status = STATUS_OK;
    for (bool more = engine_iterator_seek_first(it); more && status == STATUS_OK;
         more = engine_iterator_next(it)) {
        struct write_op put = {WRITE_PUT, engine_iterator_key(it), engine_iterator_value(it)};
        status = copy_write(copy, window, &put, error);
    }
    if (status == STATUS_OK) status = engine_iterator_status(it, error);
    engine_iterator_free(it);
    return status;
}

static size_t first_window_ending_after(const struct copy *copy, struct slice key) {
    size_t low = 0, high = copy->count;
    while (low < high) {
        size_t middle = low + (high - low) / 2;
        if (slice_compare(copy->windows[middle].end, key) <= 0)
            low = middle + 1;
        else
            high = middle;
    }
    return low;
}

static bool write_reaches(const struct write_op *op, struct slice key) {
    return op->kind == WRITE_DELETE_RANGE ? slice_compare(op->value, key) > 0
                                          : slice_compare(op->key, key) >= 0;
}

static enum status copy_logged_write(void *arg, const struct write_op *op, struct error *error) {
    struct copy *copy = arg;
    size_t i = first_window_ending_after(copy, op->key);
    for (; i < copy->count && write_reaches(op, copy->windows[i].start); i++)
        TRY(copy_write(copy, &copy->windows[i], op, error));
    return STATUS_OK;
}

static enum status copy_survivor(struct copy *copy, struct survivor *survivor,
                                 struct error *error) {
    const struct recovery *recovery = copy->recovery;
    for (size_t i = 0; i < recovery->span_count; i++) {
        const struct recovery_span *span = &recovery->spans[i];
        if (span->source && span->source->survivor == survivor)
            add_windows(copy, span, recovery_range_id(i));
    }
    if (copy->count == 0) return STATUS_OK;
    qsort(copy->windows, copy->count, sizeof(*copy->windows), compare_windows);
    for (size_t i = 0; i < copy->count; i++)
        TRY(copy_window(copy, &copy->windows[i], survivor->engine, error));
    TRY(survivor_replay(survivor, copy_logged_write, copy, error));
    return recovery_apply(copy->target, &copy->batch, error);
}

enum status recovery_copy(const struct recovery *recovery, struct survivor *survivor,
                          struct engine *target, struct error *error) {
    struct copy copy = {.recovery = recovery, .target = target};
    arena_init(&copy.arena, 0);
    write_batch_init(&copy.batch);
    cli_progress_begin(recovery->env, "copying", NULL, NULL);
    enum status status = copy_survivor(&copy, survivor, error);
    cli_progress_end();
    write_batch_deinit(&copy.batch);
    buf_deinit(&copy.key);
    buf_deinit(&copy.end);
    arena_deinit(&copy.arena);
    return status;
}
