/* mvcc_collect.c - the command that deletes old versions, a slice of the keys at a time.
 *
 * The versions of a key lie newest first, so that one look finds the newest that a read at the
 * threshold sees; all behind it goes. Few neighbours are deleted one by one. Many go as a range,
 * whatever their number: a row that was updated a million times costs a few steps, and where a
 * million rows were deleted, a scan leaps over them. */
#include "mvcc_collect.h"

#include "codec.h"
#include "mvcc_commands.h"
#include "mvcc_internal.h"
#include "rpc.h"

enum {
    SLICE_MOVES = 4096, /* of the engine's iterator: a millisecond or two */
    MAX_STEPS = 4,      /* over versions of one key, before seeking */
    MAX_SINGLES = 16    /* deleted one by one: a range costs every later reader a little */
};
enum { BYTES_PER_MOVE = 1024 };

/* ---- the threshold -------------------------------------------------------------------------- */

enum status mvcc_threshold_read(const struct evaluation *evaluation,
                                struct mvcc_threshold *threshold, hlc_timestamp *out,
                                struct error *error) {
    bool cacheable = evaluation->reader.snapshot == NULL && !evaluation->on_follower;
    if (cacheable && threshold->term == evaluation->term) {
        *out = threshold->value;
        return STATUS_OK;
    }
    uint8_t key[STORE_LOCAL_KEY_BYTES];
    struct buf value = BUF_INIT;
    enum status status = engine_get(evaluation->reader.engine, evaluation->reader.snapshot,
                                    store_local_key(threshold->range, 'v', key),
                                    evaluation->reader.no_wait ? ENGINE_NO_WAIT : 0, &value, error);
    *out = status == STATUS_OK && value.len == 8 ? load_u64le(value.data) : 0;
    if (status == STATUS_OK && value.len != 8)
        status = error_set(error, STATUS_CORRUPT, "the threshold of old versions is malformed");
    if (status == STATUS_NOT_FOUND) status = STATUS_OK;
    buf_deinit(&value);
    if (status == STATUS_OK && cacheable) {
        threshold->value = *out;
        threshold->term = evaluation->term;
    }
    return status;
}

/* With the deletions that it allows. Whatever becomes of the proposal: from now on this leader
 * reads nothing below. */
static void raise_threshold(struct evaluation *evaluation, struct mvcc_threshold *threshold,
                            hlc_timestamp value) {
    uint8_t key[STORE_LOCAL_KEY_BYTES], stored[8];
    store_u64le(stored, value);
    write_batch_put(evaluation->batch, store_local_key(threshold->range, 'v', key),
                    slice_of(stored, 8));
    if (!evaluation->rehearsal) threshold->value = value;
}

/* ---- neighbours that go --------------------------------------------------------------------- */

struct walk {
    struct evaluation *evaluation;
    struct engine_iterator *it;
    hlc_timestamp threshold;
    size_t moves;
    uint64_t keys;     /* from which something goes */
    struct buf prefix; /* of the current key's versions */
    struct buf seek;
    bool corrupt;

    /* Versions with nothing between them that stays, to the end of the key `last`. */
    struct slice doomed[MAX_SINGLES]; /* the first of them */
    size_t doomed_count;
    struct buf last;
};

/* Deletes walk->doomed, where the versions of a key stand newest first. A large batch is applied in
 * portions, with reads in between: a deletion's mark must outlast what it hides. */
static void delete_one_by_one(struct walk *walk) {
    for (size_t i = walk->doomed_count; i > 0; i--)
        write_batch_delete(walk->evaluation->batch, walk->doomed[i - 1]);
}

static void delete_doomed(struct walk *walk) {
    if (walk->doomed_count > MAX_SINGLES) {
        put_ordered_u64_desc(&walk->last, 0); /* no version is that old */
        write_batch_delete_range(walk->evaluation->batch, walk->doomed[0], buf_slice(&walk->last));
    } else if (walk->doomed_count > 0) {
        delete_one_by_one(walk);
    }
    walk->doomed_count = 0;
}

static struct slice user_key(const struct walk *walk, struct slice prefix) {
    struct buf key = BUF_INIT;
    struct reader reader = reader_of(slice_from(prefix, 1));
    get_ordered_bytes(&reader, &key);
    struct slice copy = arena_dup_slice(walk->evaluation->arena, buf_slice(&key));
    buf_deinit(&key);
    return copy;
}

/* A range over several keys would also delete what is proposed in between and not applied yet: the
 * engine does not show it, but its latches do. True if there is no such write from the key
 * walk->last up to and including the key walk->prefix. */
static bool nothing_under_way(const struct walk *walk) {
    const struct evaluation *evaluation = walk->evaluation;
    if (evaluation->rehearsal) return true;
    struct slice from = user_key(walk, buf_slice(&walk->last));
    struct slice to = user_key(walk, buf_slice(&walk->prefix));
    struct span between = span_range(STORE_SPACE_DATA, from, to);
    struct span next = span_point(STORE_SPACE_DATA, to);
    return !evaluation_write_under_way(evaluation, &between) &&
           !evaluation_write_under_way(evaluation, &next);
}

static void doom(struct walk *walk) {
    if (walk->doomed_count < MAX_SINGLES)
        walk->doomed[walk->doomed_count] =
            arena_dup_slice(walk->evaluation->arena, engine_iterator_key(walk->it));
    walk->doomed_count++;
}

/* ---- walking -------------------------------------------------------------------------------- */

/* The version under the iterator, if it is one of the current key. */
static bool current(struct walk *walk, hlc_timestamp *version, bool *deletion) {
    struct slice prefix;
    if (!engine_iterator_valid(walk->it)) return false;
    struct slice stored = engine_iterator_value(walk->it);
    if (!mvcc_split(engine_iterator_key(walk->it), &prefix, version) || stored.len == 0) {
        walk->corrupt = true;
        return false;
    }
    *deletion = stored.data[0] == MVCC_TOMBSTONE;
    return slice_equal(prefix, buf_slice(&walk->prefix));
}

/* Passing a wide version costs as much as passing many narrow ones. */
static void count_move(struct walk *walk) {
    walk->moves++;
    if (engine_iterator_valid(walk->it))
        walk->moves += engine_iterator_value(walk->it).len / BYTES_PER_MOVE;
}

static void next(struct walk *walk) {
    count_move(walk);
    (void)engine_iterator_next(walk->it);
}

static void seek(struct walk *walk, hlc_timestamp timestamp) {
    buf_clear(&walk->seek);
    buf_append_slice(&walk->seek, buf_slice(&walk->prefix));
    put_ordered_u64_desc(&walk->seek, timestamp);
    count_move(walk);
    (void)engine_iterator_seek(walk->it, buf_slice(&walk->seek));
}

/* From the newest version of the current key, past those that stay. True: the iterator stands on
 * the first that goes. False: none goes, and it has left the key. *kept: at least one stays. */
static bool find_doomed(struct walk *walk, bool *kept) {
    hlc_timestamp version;
    bool deletion;
    *kept = false;
    for (int steps = 0; current(walk, &version, &deletion) && version > walk->threshold; steps++) {
        *kept = true;
        if (steps < MAX_STEPS)
            next(walk);
        else
            seek(walk, walk->threshold);
    }
    if (!current(walk, &version, &deletion)) return false;
    if (mvcc_may_go(version, deletion, false, walk->threshold)) return true;
    *kept = true;
    next(walk);
    return current(walk, &version, &deletion);
}

/* All that is left of the key, at once: what a deletion hides must not outlive it. */
static void doom_rest(struct walk *walk) {
    hlc_timestamp version;
    bool deletion;
    size_t before = walk->doomed_count;
    while (current(walk, &version, &deletion)) {
        doom(walk);
        if (walk->doomed_count - before <= MAX_SINGLES) {
            next(walk);
        } else {
            seek(walk, 0);
            break;
        }
    }
    buf_clear(&walk->last);
    buf_append_slice(&walk->last, buf_slice(&walk->prefix));
    walk->keys++;
}

static void visit_key(struct walk *walk) {
    struct slice prefix;
    hlc_timestamp newest;
    bool kept;
    if (!mvcc_split(engine_iterator_key(walk->it), &prefix, &newest)) {
        walk->corrupt = true;
        return;
    }
    buf_clear(&walk->prefix);
    buf_append_slice(&walk->prefix, prefix);
    bool any = find_doomed(walk, &kept);
    if (walk->doomed_count > 0 && (kept || !any || !nothing_under_way(walk))) delete_doomed(walk);
    if (any) doom_rest(walk);
}

static enum status walk_slice(struct walk *walk, Cairn__KvCollectReply *reply,
                              struct error *error) {
    (void)engine_iterator_seek_first(walk->it);
    while (engine_iterator_valid(walk->it) && !walk->corrupt && walk->moves < SLICE_MOVES) {
        visit_key(walk);
        reply->visited++;
    }
    if (walk->corrupt)
        return error_set(error, STATUS_CORRUPT, "the engine holds a malformed version");
    reply->more = engine_iterator_valid(walk->it);
    if (!reply->more) TRY(engine_iterator_status(walk->it, error));
    delete_doomed(walk);
    reply->keys = walk->keys;
    struct slice prefix;
    hlc_timestamp newest;
    if (reply->more && mvcc_split(engine_iterator_key(walk->it), &prefix, &newest))
        reply->resume_key = rpc_bytes(user_key(walk, prefix));
    return STATUS_OK;
}

/* ---- the command ---------------------------------------------------------------------------- */

/* Lanes do not look at the store's. */
struct collect_request {
    struct slice start;
    hlc_timestamp allowed; /* at the time of the request */
    struct span range;     /* at that of the last evaluation on the loop */
};

enum status mvcc_collect_declare(struct evaluation *evaluation, struct error *error) {
    const struct mvcc_store *mvcc = evaluation->command->context;
    const Cairn__KvCollect *message = (const Cairn__KvCollect *)rpc_unpack(
        &cairn__kv_collect__descriptor, evaluation->payload, evaluation->arena);
    if (message == NULL || message->start.len > MVCC_MAX_KEY_BYTES)
        return error_set(error, STATUS_INVALID, "malformed %s", evaluation->command->name);
    struct slice end = store_span(mvcc->store).end;
    if (end.len > 0 && slice_compare(rpc_slice(message->start), end) >= 0)
        return error_set(error, STATUS_INVALID, "a collection that begins beyond the range");
    struct collect_request *request = ARENA_NEW(evaluation->arena, struct collect_request);
    *request = (struct collect_request){.start = rpc_slice(message->start),
                                        .allowed = mvcc->threshold.allowed};
    evaluation->decoded = request;
    uint8_t key[STORE_LOCAL_KEY_BYTES];
    struct slice threshold = store_local_key(mvcc->threshold.range, 'v', key);
    declaration_add(evaluation,
                    span_point(STORE_SPACE_LOCAL, arena_dup_slice(evaluation->arena, threshold)),
                    SPAN_WRITE);
    return STATUS_OK;
}

static void note_range(struct evaluation *evaluation, struct collect_request *request) {
    const struct mvcc_store *mvcc = evaluation->command->context;
    struct span range = store_span(mvcc->store);
    request->range = range;
    request->range.start = arena_dup_slice(evaluation->arena, range.start);
    request->range.end = arena_dup_slice(evaluation->arena, range.end);
    /* A split may have come between the request and its latch. */
    if (range.end.len > 0 && slice_compare(request->start, range.end) > 0)
        request->start = request->range.end;
}

/* What lies beyond the range's borders has another threshold, and other latches. */
static void bound_walk(const struct collect_request *request, struct buf *lower,
                       struct buf *upper) {
    const struct span *range = &request->range;
    bool later = slice_compare(request->start, range->start) > 0;
    mvcc_encode_prefix(lower, later ? request->start : range->start);
    if (range->end.len > 0)
        mvcc_encode_prefix(upper, range->end);
    else
        buf_append_byte(upper, STORE_SPACE_DATA + 1);
}

/* The threshold goes in front of the deletions. A read on a lane takes it from its snapshot, which
 * may hold only the first portions of the batch. */
static void announce_deletions(struct evaluation *evaluation, struct mvcc_threshold *threshold,
                               hlc_timestamp value) {
    struct write_batch deletions = *evaluation->batch;
    write_batch_init(evaluation->batch);
    raise_threshold(evaluation, threshold, value);
    write_batch_append(evaluation->batch, &deletions);
    write_batch_deinit(&deletions);
}

enum status mvcc_collect_evaluate(struct evaluation *evaluation, struct error *error) {
    struct collect_request *request = evaluation->decoded;
    struct mvcc_store *mvcc = evaluation->command->context;
    struct walk walk = {.evaluation = evaluation};
    TRY(mvcc_threshold_read(evaluation, &mvcc->threshold, &walk.threshold, error));
    if (request->allowed > walk.threshold) walk.threshold = request->allowed;
    struct buf lower = BUF_INIT, upper = BUF_INIT;
    if (!evaluation->rehearsal) note_range(evaluation, request);
    bound_walk(request, &lower, &upper);
    struct engine_iterator_options options = {.lower = buf_slice(&lower),
                                              .upper = buf_slice(&upper),
                                              .snapshot = evaluation->reader.snapshot,
                                              .flags =
                                                  evaluation->reader.no_wait ? ENGINE_NO_WAIT : 0};
    walk.it = engine_iterator_new(evaluation->reader.engine, &options);
    Cairn__KvCollectReply reply = CAIRN__KV_COLLECT_REPLY__INIT;
    enum status status = walk_slice(&walk, &reply, error);
    engine_iterator_free(walk.it);
    buf_deinit(&lower);
    buf_deinit(&upper);
    buf_deinit(&walk.prefix);
    buf_deinit(&walk.seek);
    buf_deinit(&walk.last);
    if (status != STATUS_OK) return status;
    evaluation->makes_room = true;
    if (walk.keys > 0) announce_deletions(evaluation, &mvcc->threshold, walk.threshold);
    rpc_pack(evaluation->reply, &reply.base);
    return STATUS_OK;
}

void mvcc_threshold_raise(struct evaluation *evaluation, struct mvcc_threshold *threshold,
                          hlc_timestamp value) {
    raise_threshold(evaluation, threshold, value);
}
