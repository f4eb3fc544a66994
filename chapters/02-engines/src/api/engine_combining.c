/* engine_combining.c - an engine in front of another, that turns many small batches into few large
 * ones.
 *
 * A node writes a handful of keys at the end of each turn. By then the network and the disk have
 * had the processor's caches, and each key walks down a cold skip list. Many of those keys are
 * written again a moment later, an applied index in every turn. So small batches wait here
 * (pending_writes.h), and go down together: in the order of their keys, and only the last write of
 * each.
 *
 * They go down as one batch, and before any later write, so the engine below still holds a prefix
 * of the order of writes (engine.h, invariant 2). Readers see them on top of it. */
#include "engine_combining.h"

#include "engine_impl.h"
#include "mem.h"
#include "pending_writes.h"

/* An engine that is BUSY usually has room again after a flush; one that is simply full never
 * has. */
enum { FLUSHES_FOR_ROOM_MAX = 8 };

struct engine_combining {
    struct engine base;
    struct engine *below;
    size_t capacity;
    struct pending_writes *pending;
    bool refused;                  /* the last attempt to hand them down has failed */
    struct engine_flush_op *asked; /* flushes that have not reported, the oldest first */
    struct engine_flush_op flush;  /* of the engine below: under way while there are any */
    unsigned flushes_for_room;     /* that the oldest has needed so far */
};

struct engine_snapshot {
    struct engine_snapshot *below;
    struct pending_writes *owner;
    struct pending_view view;
    uint16_t order[];
};

static struct engine_combining *combining_of(struct engine *base) {
    return CONTAINER_OF(base, struct engine_combining, base);
}

static struct engine *below(struct engine *base) { return combining_of(base)->below; }

/* ---- writing -------------------------------------------------------------------------------- */

/* If the engine below refuses them, the writes stay pending. */
static enum status hand_down(struct engine_combining *engine, struct error *error) {
    struct pending_view view = pending_writes_view(engine->pending);
    if (view.count == 0) return STATUS_OK;
    struct write_batch batch;
    write_batch_init(&batch);
    for (size_t i = 0; i < view.count; i++) {
        const struct write_op *write = pending_view_at(view, i);
        if (write->kind == WRITE_PUT)
            write_batch_put(&batch, write->key, write->value);
        else
            write_batch_delete(&batch, write->key);
    }
    enum status status = engine_write(engine->below, &batch, error);
    write_batch_deinit(&batch);
    engine->refused = status != STATUS_OK;
    if (engine->refused) return status;
    pending_writes_close(engine->pending);
    engine->pending = pending_writes_new(engine->capacity);
    return STATUS_OK;
}

/* A batch that finds no room goes down behind the others. It would gain little by waiting. Nothing
 * joins writes that were refused: it is the writer who has to pause, or to stop the node. */
static enum status combining_write(struct engine *base, const struct write_batch *batch,
                                   struct error *error) {
    if (base->is_ingesting) return error_set(error, STATUS_BUSY, "a table is being ingested");
    struct engine_combining *engine = combining_of(base);
    if (!engine->refused && pending_writes_add(engine->pending, batch)) return STATUS_OK;
    TRY(hand_down(engine, error));
    return engine_write(engine->below, batch, error);
}

enum status engine_combining_probe(struct engine *base, struct error *error) {
    struct write_batch empty;
    write_batch_init(&empty);
    return base->is_ingesting ? STATUS_BUSY : below(base)->ops->write(below(base), &empty, error);
}

static bool combining_prepare_ingest(struct engine *base) {
    struct error ignored; /* the next write reports it */
    if (!below(base)->ops->ingest || hand_down(combining_of(base), &ignored) != STATUS_OK)
        return false;
    bool is_ready = below(base)->ops->prepare_ingest(below(base));
    base->ingest_report = below(base)->ingest_report;
    return is_ready;
}

static bool combining_is_compacting(struct engine *base) {
    return below(base)->ops->is_compacting && below(base)->ops->is_compacting(below(base));
}

static enum status combining_ingest(struct engine *base, struct slice run, size_t *bytes,
                                    struct error *error) {
    enum status status = below(base)->ops->ingest(below(base), run, bytes, error);
    base->ingest_report = below(base)->ingest_report;
    return status;
}

/* ---- flushing ------------------------------------------------------------------------------- */

/* For the calls that may wait. */
static enum status hand_down_waiting(struct engine_combining *engine, struct error *error) {
    enum status status = hand_down(engine, error);
    for (int i = 0; i < FLUSHES_FOR_ROOM_MAX && status == STATUS_BUSY; i++) {
        TRY(engine_flush(engine->below, error));
        status = hand_down(engine, error);
    }
    return status;
}

static enum status combining_flush(struct engine *base, struct error *error) {
    TRY(hand_down_waiting(combining_of(base), error));
    return engine_flush(below(base), error);
}

static enum status combining_sync(struct engine *base, struct error *error) {
    TRY(hand_down_waiting(combining_of(base), error));
    return engine_sync(below(base), error);
}

static enum status combining_checkpoint(struct engine *base, const char *dir, struct error *error) {
    TRY(hand_down_waiting(combining_of(base), error));
    return engine_checkpoint(below(base), dir, error);
}

/* Also if the pending writes are refused: a flush is what makes room for them. */
static void start_oldest_flush(struct engine_combining *engine) {
    struct engine_flush_op *op = engine->asked;
    op->status = hand_down(engine, &op->error);
    engine_flush_start(engine->below, &engine->flush);
}

static void on_flushed_below(void *arg, enum status status, const struct error *error) {
    struct engine_combining *engine = arg;
    struct engine_flush_op *op = engine->asked;
    if (status != STATUS_OK) {
        op->status = status;
        op->error = *error;
    } else if (op->status == STATUS_BUSY && engine->flushes_for_room++ < FLUSHES_FOR_ROOM_MAX) {
        start_oldest_flush(engine);
        return;
    }
    engine->flushes_for_room = 0;
    engine->asked = op->next;
    if (engine->asked) start_oldest_flush(engine);
    /* `done` may free the op before it reads the error, and it may close the engine. */
    struct error reported = op->error;
    op->done(op->arg, op->status, &reported);
}

static void combining_flush_start(struct engine *base, struct engine_flush_op *op) {
    struct engine_combining *engine = combining_of(base);
    struct engine_flush_op **end = &engine->asked;
    while (*end)
        end = &(*end)->next;
    *end = op;
    if (engine->asked == op) start_oldest_flush(engine);
}

/* ---- reading -------------------------------------------------------------------------------- */

static struct engine_snapshot *combining_snapshot_new(struct engine *base) {
    struct pending_writes *pending = combining_of(base)->pending;
    struct pending_view view = pending_writes_view(pending);
    size_t order_bytes = view.count * sizeof(*view.order);
    struct engine_snapshot *snapshot = mem_alloc(sizeof(*snapshot) + order_bytes);
    snapshot->below = engine_snapshot_new(below(base));
    snapshot->owner = pending_writes_ref(pending);
    snapshot->view = view;
    snapshot->view.order = memcpy(snapshot->order, view.order, order_bytes);
    return snapshot;
}

static void combining_snapshot_release(struct engine *base, struct engine_snapshot *snapshot) {
    engine_snapshot_release(below(base), snapshot->below);
    pending_writes_unref(snapshot->owner);
    mem_free(snapshot);
}

static struct pending_view view_of(struct engine *base, const struct engine_snapshot *snapshot) {
    return snapshot ? snapshot->view : pending_writes_view(combining_of(base)->pending);
}

static enum status combining_get(struct engine *base, const struct engine_snapshot *snapshot,
                                 struct slice key, unsigned flags, struct buf *out,
                                 struct error *error) {
    const struct write_op *write = pending_view_find(view_of(base, snapshot), key);
    if (!write)
        return engine_get(below(base), snapshot ? snapshot->below : NULL, key, flags, out, error);
    if (write->kind == WRITE_DELETE) return STATUS_NOT_FOUND;
    buf_clear(out);
    buf_append_slice(out, write->value);
    return STATUS_OK;
}

static struct engine_iterator *
combining_iterator_new(struct engine *base, const struct engine_iterator_options *options) {
    const struct engine_snapshot *snapshot = options->snapshot;
    struct engine_iterator_options options_below = *options;
    options_below.snapshot = snapshot ? snapshot->below : NULL;
    struct engine_iterator *it = engine_iterator_new(below(base), &options_below);
    struct pending_view view =
        pending_view_between(view_of(base, snapshot), options->lower, options->upper);
    if (view.count == 0) return it;
    /* A snapshot outlives its iterators, and has a reference of its own. */
    struct pending_writes *owner =
        snapshot ? NULL : pending_writes_ref(combining_of(base)->pending);
    return pending_iterator_new(it, view, owner, options);
}

/* ---- what pending writes have no part in ---------------------------------------------------- */

static enum status combining_persisted_get(struct engine *base, struct slice key, struct buf *out,
                                           struct error *error) {
    return engine_persisted_get(below(base), key, out, error);
}

static enum status combining_writable(struct engine *base) { return engine_writable(below(base)); }

static enum status combining_reserve_writable(struct engine *base) {
    return engine_reserve_writable(below(base));
}

static bool combining_wants_flush(struct engine *base) { return engine_wants_flush(below(base)); }

static void combining_compact(struct engine *base, struct slice start, struct slice end) {
    engine_compact(below(base), start, end);
}

static uint64_t combining_size_estimate(struct engine *base, struct slice start, struct slice end) {
    return engine_size_estimate(below(base), start, end);
}

/* ---- life ----------------------------------------------------------------------------------- */

static void combining_close(struct engine *base) {
    struct engine_combining *engine = combining_of(base);
    engine_close(engine->below);
    pending_writes_unref(engine->pending);
    mem_free(engine);
}

static const struct engine_ops combining_ops = {
    .kind = "combining",
    .close = combining_close,
    .write = combining_write,
    .writable = combining_writable,
    .reserve_writable = combining_reserve_writable,
    .sync = combining_sync,
    .flush_start = combining_flush_start,
    .flush = combining_flush,
    .wants_flush = combining_wants_flush,
    .get = combining_get,
    .persisted_get = combining_persisted_get,
    .snapshot_new = combining_snapshot_new,
    .snapshot_release = combining_snapshot_release,
    .iterator_new = combining_iterator_new,
    .checkpoint = combining_checkpoint,
    .size_estimate = combining_size_estimate,
    .compact = combining_compact,
    .prepare_ingest = combining_prepare_ingest,
    .ingest = combining_ingest,
    .is_compacting = combining_is_compacting,
};

struct engine *engine_combining_new(struct engine *engine_below, size_t capacity) {
    struct engine_combining *engine = MEM_NEW(struct engine_combining);
    engine->base.ops = &combining_ops;
    engine->below = engine_below;
    engine->capacity = capacity > 0 ? capacity : COMBINED_WRITES_MAX;
    engine->pending = pending_writes_new(engine->capacity);
    engine->flush = (struct engine_flush_op){.done = on_flushed_below, .arg = engine};
    return &engine->base;
}
