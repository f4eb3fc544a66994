/* leader_floor.c - how long records are kept.
 *
 * Commits whose ids began below the *floor* are refused, because whether they happened can soon no
 * longer be told. Their records go when no range has to ask for them any more: each says by
 * TXN_HORIZON how far it is. When this is done is up to leader_collector.c. */
#include "codec.h"
#include "leader_internal.h"

/* Raising the floor waits for all commits under way, and all later ones wait for it. One of the
 * first may wait for a transaction that nobody can decide at the moment. */
#define RAISE_PATIENCE_NS (200 * NS_PER_MS)

static struct slice floor_key(const struct evaluation *evaluation) {
    const struct leader_commands *commands = evaluation->command->context;
    uint8_t key[STORE_LOCAL_KEY_BYTES];
    return arena_dup_slice(evaluation->arena,
                           store_local_key(store_range(commands->mvcc->store), 'f', key));
}

void leader_declare_floor(struct evaluation *evaluation, enum span_access access) {
    declaration_add(evaluation, span_point(STORE_SPACE_LOCAL, floor_key(evaluation)), access);
}

static unsigned read_flags(const struct evaluation *evaluation) {
    return evaluation->reader.no_wait ? ENGINE_NO_WAIT : 0;
}

static enum status read_floor(struct evaluation *evaluation, struct leader_floor *out,
                              struct error *error) {
    struct buf value = BUF_INIT;
    enum status status = engine_get(evaluation->reader.engine, evaluation->reader.snapshot,
                                    floor_key(evaluation), read_flags(evaluation), &value, error);
    struct reader reader = reader_of(buf_slice(&value));
    *out = (struct leader_floor){0};
    if (status == STATUS_OK) {
        out->refused = get_u64le(&reader);
        out->forgotten = get_u64le(&reader);
        if (!reader_done(&reader))
            status = error_set(error, STATUS_CORRUPT, "the floor of commit records is malformed");
    }
    buf_deinit(&value);
    return status == STATUS_NOT_FOUND ? STATUS_OK : status;
}

enum status leader_floor(struct evaluation *evaluation, struct leader_floor *floor,
                         struct error *error) {
    struct leader_commands *commands = evaluation->command->context;
    bool on_loop = evaluation->reader.snapshot == NULL;
    if (!on_loop || commands->floor_term != evaluation->term) {
        TRY(read_floor(evaluation, floor, error));
        if (!on_loop) return STATUS_OK;
        commands->floor = *floor;
        commands->floor_term = evaluation->term;
    }
    *floor = commands->floor;
    return STATUS_OK;
}

/* ---- raising it ----------------------------------------------------------------------------- */

/* Every commit holds a read latch on the floor: while it is raised, none is between look-up and
 * apply. */
enum status leader_collect_declare(struct evaluation *evaluation, struct error *error) {
    TRY(leader_decode(evaluation, &cairn__txn_collect__descriptor, error));
    Cairn__TxnCollect *collect = evaluation->decoded;
    const struct leader_commands *commands = evaluation->command->context;
    if (collect->at_most && collect->floor > commands->floor_allowed)
        collect->floor = commands->floor_allowed;
    if (collect->floor > commands->floor_allowed || collect->forget > collect->floor)
        return error_set(error, STATUS_INVALID, "a floor above commits that may be under way");
    evaluation->needs_ticket = true;
    evaluation->latch_patience_ns = RAISE_PATIENCE_NS;
    leader_declare_floor(evaluation, SPAN_WRITE);
    if (collect->forget <= commands->horizon) return STATUS_OK;
    return error_set(error, STATUS_INVALID, "other ranges may still ask for these records");
}

/* The floor was not raised. (If the proposal fails otherwise, so does this leadership.) */
static void read_floor_again(struct evaluation *evaluation) {
    struct leader_commands *commands = evaluation->command->context;
    commands->floor_term = 0;
}

enum status leader_collect_evaluate(struct evaluation *evaluation, struct error *error) {
    const Cairn__TxnCollect *collect = evaluation->decoded;
    struct leader_commands *commands = evaluation->command->context;
    struct leader_floor floor;
    TRY(leader_floor(evaluation, &floor, error));
    if (collect->floor <= floor.refused && collect->forget <= floor.forgotten) return STATUS_OK;
    evaluation->makes_room = true;
    if (collect->forget > floor.forgotten) {
        leader_records_forget(evaluation, floor.forgotten, collect->forget);
        floor.forgotten = collect->forget;
    }
    if (collect->floor > floor.refused) floor.refused = collect->floor;
    uint8_t value[16];
    store_u64le(value, floor.refused);
    store_u64le(value + 8, floor.forgotten);
    write_batch_put(evaluation->batch, floor_key(evaluation), slice_of(value, sizeof value));
    if (evaluation->rehearsal) return STATUS_OK;
    commands->floor = floor;
    evaluation->refused = read_floor_again;
    return STATUS_OK;
}

/* ---- the horizon ---------------------------------------------------------------------------- */

/* Who asks may not know of the last split. So it says for which keys it wants to know, and a range
 * that does not hold them all answers WRONG_RANGE. */
enum status leader_horizon_declare(struct evaluation *evaluation, struct error *error) {
    TRY(leader_decode(evaluation, &cairn__txn_horizon__descriptor, error));
    const Cairn__TxnHorizon *request = evaluation->decoded;
    struct leader_commands *commands = evaluation->command->context;
    if (request->of_all) {
        commands->horizon_wanted = true;
        return STATUS_OK;
    }
    evaluation->needs_barrier = true;
    declaration_add(
        evaluation,
        span_range(STORE_SPACE_RECORDS, rpc_slice(request->start), rpc_slice(request->end)),
        SPAN_READ);
    return STATUS_OK;
}

static enum status oldest_undecided(struct evaluation *evaluation, hlc_timestamp *oldest,
                                    struct error *error) {
    struct span span = leader_prepared_span(evaluation->command->context, (struct txn_id){0, 0},
                                            evaluation->arena);
    struct engine_iterator_options options = {.lower = span.start,
                                              .upper = span.end,
                                              .snapshot = evaluation->reader.snapshot,
                                              .flags = read_flags(evaluation)};
    struct engine_iterator *it = engine_iterator_new(evaluation->reader.engine, &options);
    bool any = engine_iterator_seek_first(it);
    enum status status = any ? STATUS_OK : engine_iterator_status(it, error);
    *oldest = any ? load_u64be(engine_iterator_key(it).data + STORE_LOCAL_KEY_BYTES) : HLC_MAX;
    engine_iterator_free(it);
    return status;
}

/* Others forget what lies below the answer. So a floor counts only when it is applied: the next
 * leader would not know of one that is merely proposed. */
static enum status own_horizon(struct evaluation *evaluation, hlc_timestamp *horizon,
                               struct error *error) {
    struct leader_floor floor;
    TRY(read_floor(evaluation, &floor, error));
    TRY(oldest_undecided(evaluation, horizon, error));
    if (floor.refused < *horizon) *horizon = floor.refused;
    return STATUS_OK;
}

enum status leader_horizon_evaluate(struct evaluation *evaluation, struct error *error) {
    const Cairn__TxnHorizon *request = evaluation->decoded;
    const struct leader_commands *commands = evaluation->command->context;
    hlc_timestamp horizon = 0;
    if (request->of_all)
        horizon = commands->horizon; /* the loop owns it; only the other branch can go to a lane */
    else
        TRY(own_horizon(evaluation, &horizon, error));
    Cairn__TxnCommitReply reply = CAIRN__TXN_COMMIT_REPLY__INIT;
    reply.commit_timestamp = horizon;
    rpc_pack(evaluation->reply, &reply.base);
    return STATUS_OK;
}
