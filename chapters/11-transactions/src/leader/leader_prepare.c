/* leader_prepare.c - a range's part in a transaction over several: PREPARE, DECIDE, PROBE.
 *
 * Two-phase commit (Gray, "Notes on Data Base Operating Systems", 1978) without a
 * coordinator that must survive: the outcome depends on the ranges' records alone. When all have
 * prepared it, the transaction is committed, at the largest of their tickets; when one has refused
 * it, it is aborted. So whoever finds a prepared transaction can ask the others and finish it. */
#include "latch_list.h"
#include "leader_internal.h"
#include "mem.h"
#include "store_takeover.h"

enum { UNDECIDED_PAGE = 64, PARTICIPANTS_MAX = 64 * 1024, PREPARE_BYTES_MAX = 30 * 1024 * 1024 };
enum { RESTORED_PER_TURN = 4096 }; /* latches, or KiB of records, by a new leader */

static void answer(struct evaluation *evaluation, const Cairn__TxnCommitReply *reply) {
    rpc_pack(evaluation->reply, &reply->base);
}

/* The ids of parts are hashes, so two may collide. */
static bool is_of(const struct leader_prepared *prepared, struct slice participant) {
    return prepared->part != NULL &&
           slice_equal(rpc_slice(prepared->part->participant), participant);
}

enum status leader_find(struct evaluation *evaluation, struct txn_id commit_id,
                        struct slice participant, struct leader_prepared *prepared, bool *known,
                        Cairn__TxnCommitReply *reply, struct error *error) {
    TRY(leader_prepared_read(evaluation, leader_part_id(commit_id, participant), prepared, error));
    if (!is_of(prepared, participant))
        return leader_look_up(evaluation, commit_id, participant, known, reply, error);
    *known = true;
    reply->outcome = CAIRN__TXN_OUTCOME__TXN_PREPARED;
    reply->commit_timestamp = prepared->head->ticket;
    return STATUS_OK;
}

/* ---- PREPARE -------------------------------------------------------------------------------- */

/* It is kept in one value of the engine, with a second copy of the names. */
static enum status check_size(const struct evaluation *evaluation, const Cairn__TxnCommit *part,
                              struct error *error) {
    if (part->n_participants > PARTICIPANTS_MAX)
        return error_set(error, STATUS_TOO_LARGE, "a transaction may touch at most %d ranges",
                         PARTICIPANTS_MAX);
    if (evaluation->payload.len <= PREPARE_BYTES_MAX) return STATUS_OK;
    return error_set(error, STATUS_TOO_LARGE, "a PREPARE of %zu bytes; the limit is %d",
                     evaluation->payload.len, PREPARE_BYTES_MAX);
}

/* Who asks only its parent waits for it. Names fall towards the root, so nobody waits in a
 * circle. */
static bool parent_comes_first(const Cairn__TxnCommit *part) {
    return slice_compare(rpc_slice(part->participants[0]), rpc_slice(part->participant)) < 0;
}

/* The resolver must be able to probe every participant, and sends its decision only to them.
 * Otherwise the latches would stay for good, and no range could collect records again. */
static enum status check_decidable(const Cairn__TxnCommit *part, struct error *error) {
    if (part->names_parent && !parent_comes_first(part))
        return error_set(error, STATUS_INVALID, "a PREPARE whose parent does not come before it");
    bool is_listed = false;
    for (size_t i = 0; i < part->n_participants; i++) {
        struct slice name = rpc_slice(part->participants[i]);
        TRY(leader_check_participant(name, error));
        if (slice_equal(name, rpc_slice(part->participant))) is_listed = true;
    }
    bool has_id =
        txn_id_is_set(leader_txn_id(part->commit_id)) && txn_id_is_set(leader_id_of_part(part));
    if (is_listed && has_id) return STATUS_OK;
    return error_set(error, STATUS_INVALID, "a PREPARE without an id, or that omits its own range");
}

enum status leader_prepare_declare(struct evaluation *evaluation, struct error *error) {
    TRY(leader_decode(evaluation, &cairn__txn_commit__descriptor, error));
    const Cairn__TxnCommit *part = evaluation->decoded;
    if (part->n_participants < 2 || part->rank == 0)
        return error_set(error, STATUS_INVALID, "a PREPARE without participants or rank");
    TRY(check_size(evaluation, part, error));
    TRY(leader_declare_part(evaluation, part, error));
    evaluation_set_rank(evaluation, part->rank, LEADER_OWN_LATCHES);
    return check_decidable(part, error);
}

/* A PREPARE that comes again gets the answer that is on record. */
enum status leader_prepare_evaluate(struct evaluation *evaluation, struct error *error) {
    const Cairn__TxnCommit *part = evaluation->decoded;
    struct txn_id commit_id = leader_txn_id(part->commit_id);
    struct slice participant = rpc_slice(part->participant);
    Cairn__TxnCommitReply reply = CAIRN__TXN_COMMIT_REPLY__INIT;
    struct leader_prepared prepared;
    bool known;
    evaluation_touch(evaluation, leader_txn_id(part->id));
    evaluation->makes_room = leader_makes_room(part);
    TRY(leader_find(evaluation, commit_id, participant, &prepared, &known, &reply, error));
    if (known) {
        TRY(leader_repeat_vote(evaluation, part, &reply, error));
    } else {
        TRY(leader_admit_prepare(evaluation, part, error));
        bool crowded = evaluation->crowded || prepared.part != NULL;
        TRY(leader_vote(evaluation, part, crowded, &reply, error));
        if (reply.outcome == CAIRN__TXN_OUTCOME__TXN_PREPARED && !evaluation->rehearsal)
            leader_resolver_wake(evaluation->command->context);
    }
    answer(evaluation, &reply);
    return STATUS_OK;
}

/* ---- DECIDE --------------------------------------------------------------------------------- */

/* No latches: the transaction has them, and nobody else touches its record. */
enum status leader_decide_declare(struct evaluation *evaluation, struct error *error) {
    TRY(leader_decode(evaluation, &cairn__txn_decide__descriptor, error));
    const Cairn__TxnDecide *decide = evaluation->decoded;
    if (decide->commit_id == NULL) return error_set(error, STATUS_INVALID, "DECIDE without an id");
    evaluation->needs_ticket = true;
    return leader_admit_decide(evaluation, decide, error);
}

/* Nothing is prepared here: it was decided before, or never came, or lies in another range now.
 * (Who does not hold the key cannot have it prepared: a range is not split before all is
 * decided.) */
static enum status decide_nothing(const struct evaluation *evaluation, struct slice participant,
                                  struct error *error) {
    const struct leader_commands *commands = evaluation->command->context;
    if (evaluation->rehearsal) return STATUS_OK; /* borders belong to the loop */
    struct span range = store_span(commands->mvcc->store);
    if (span_contains(&range, participant)) return STATUS_OK;
    return error_set(error, STATUS_WRONG_RANGE, "DECIDE for a key of another range");
}

enum status leader_decide_evaluate(struct evaluation *evaluation, struct error *error) {
    const Cairn__TxnDecide *decide = evaluation->decoded;
    struct txn_id commit_id = leader_txn_id(decide->commit_id);
    struct slice participant = rpc_slice(decide->participant);
    hlc_timestamp timestamp = decide->commit_timestamp;
    struct txn_id part_id = leader_part_id(commit_id, participant);
    struct leader_prepared prepared;
    TRY(leader_prepared_read(evaluation, part_id, &prepared, error));
    if (!is_of(&prepared, participant)) return decide_nothing(evaluation, participant, error);
    if (timestamp != 0 && (timestamp < prepared.head->ticket || timestamp >= evaluation->ticket))
        return error_set(error, STATUS_INVALID, "DECIDE with an invalid timestamp");
    bool commits = timestamp != 0;
    leader_carry_out(evaluation, prepared.part, timestamp);
    evaluation->refused = NULL; /* it is committed: DECIDE comes again until it is taken */
    /* After an abort the gateway may try again; if it does not, it releases the locks itself. */
    if (commits) evaluation_release(evaluation, leader_txn_id(prepared.part->id));
    evaluation->makes_room = true; /* or its latches would stay until there is some */
    /* A fence is no version: whoever waits for one waits until it is applied. */
    evaluation->is_foregone = commits && prepared.part->n_raised == 0;
    return STATUS_OK;
}

/* ---- PROBE ---------------------------------------------------------------------------------- */

enum status leader_probe_declare(struct evaluation *evaluation, struct error *error) {
    TRY(leader_decode(evaluation, &cairn__txn_probe__descriptor, error));
    const Cairn__TxnProbe *probe = evaluation->decoded;
    if (probe->commit_id == NULL) return error_set(error, STATUS_INVALID, "PROBE without an id");
    TRY(leader_check_participant(rpc_slice(probe->participant), error));
    evaluation->needs_ticket = true;
    leader_declare_record(evaluation, leader_txn_id(probe->commit_id),
                          rpc_slice(probe->participant));
    return STATUS_OK;
}

/* Under the latch of the id: a PREPARE that is under way is either applied or not evaluated yet. */
enum status leader_probe_evaluate(struct evaluation *evaluation, struct error *error) {
    const Cairn__TxnProbe *probe = evaluation->decoded;
    Cairn__TxnCommitReply reply = CAIRN__TXN_COMMIT_REPLY__INIT;
    evaluation->makes_room = true; /* elsewhere: there it may be prepared, and can end now */
    TRY(leader_testify(evaluation, leader_txn_id(probe->commit_id), rpc_slice(probe->participant),
                       &reply, error));
    answer(evaluation, &reply);
    return STATUS_OK;
}

/* ---- who is undecided ----------------------------------------------------------------------- */

enum status leader_undecided_declare(struct evaluation *evaluation, struct error *error) {
    return leader_decode(evaluation, &cairn__txn_undecided__descriptor, error);
}

static struct engine_iterator *undecided(const struct leader_commands *commands,
                                         struct engine *engine,
                                         const struct engine_snapshot *snapshot, unsigned flags,
                                         struct txn_id from, struct arena *arena) {
    struct span span = leader_prepared_span(commands, from, arena);
    struct engine_iterator_options options = {
        .lower = span.start, .upper = span.end, .snapshot = snapshot, .flags = flags};
    struct engine_iterator *it = engine_iterator_new(engine, &options);
    (void)engine_iterator_seek_first(it);
    return it;
}

enum status leader_undecided_evaluate(struct evaluation *evaluation, struct error *error) {
    const Cairn__TxnUndecided *request = evaluation->decoded;
    struct txn_id from = {0, 0};
    if (request->after != NULL)
        from = (struct txn_id){request->after->begin, request->after->random + 1};
    const struct store_reader *reader = &evaluation->reader;
    struct engine_iterator *it =
        undecided(evaluation->command->context, reader->engine, reader->snapshot,
                  reader->no_wait ? ENGINE_NO_WAIT : 0, from, evaluation->arena);
    Cairn__TxnUndecidedReply reply = CAIRN__TXN_UNDECIDED_REPLY__INIT;
    reply.entries = ARENA_ARRAY(evaluation->arena, Cairn__TxnPrepared *, UNDECIDED_PAGE);
    for (; engine_iterator_valid(it) && reply.n_entries < UNDECIDED_PAGE;
         (void)engine_iterator_next(it)) {
        struct slice part;
        Cairn__TxnPrepared *head =
            leader_prepared_head(engine_iterator_value(it), &part, evaluation->arena);
        if (head == NULL) continue; /* found when it is decided */
        reply.entries[reply.n_entries++] = head;
    }
    reply.more = engine_iterator_valid(it);
    enum status status = reply.more ? STATUS_OK : engine_iterator_status(it, error);
    engine_iterator_free(it);
    if (status == STATUS_OK) rpc_pack(evaluation->reply, &reply.base);
    return status;
}

/* ---- a new leader --------------------------------------------------------------------------- */

/* Returns the number of keys and spans that it latches. */
static size_t restore(struct leader_commands *commands, const Cairn__TxnCommit *part,
                      hlc_timestamp ticket, struct arena *arena) {
    size_t count = leader_fence_latch_count(part);
    struct latch *latches = ARENA_ARRAY(
        arena, struct latch, count + part->n_reads + part->n_writes + part->n_predicates);
    leader_fence_latches(commands, part, arena, latches);
    size_t fences = count;
    count += leader_latches_of(part, latches + count);
    for (size_t i = 0; i < part->n_predicates; i++)
        latches[count++] =
            (struct latch){.span = leader_span_of(part->predicates[i]->span), .access = SPAN_READ};
    size_t folded =
        latches_fold(commands->mvcc->fences.env, latches + fences, count - fences, arena);
    store_hold(commands->mvcc->store, leader_id_of_part(part), ticket - 1, part->rank, latches,
               fences + folded);
    return count;
}

/* In the order of the records; {0, 0} is before all. */
static struct txn_id first_to_restore(const struct store *store) {
    struct txn_id last;
    if (store_status(store).undecided == 0 || !store_takeover_continues(store, &last))
        return (struct txn_id){0, 0};
    return (struct txn_id){last.begin + (last.random == UINT64_MAX), last.random + 1};
}

enum status leader_restore_latches(void *arg, struct error *error) {
    struct leader_commands *commands = arg;
    struct arena arena;
    arena_init(&arena, 0);
    struct store *store = commands->mvcc->store;
    struct engine_iterator *it =
        undecided(commands, store_engine(store), NULL, 0, first_to_restore(store), &arena);
    enum status status = STATUS_OK;
    size_t work = 0;
    uint64_t start_ns = env_now_ns(commands->mvcc->fences.env);
    for (; engine_iterator_valid(it); (void)engine_iterator_next(it)) {
        size_t size_bytes = leader_prepared_bytes(engine_iterator_value(it));
        if (work >= RESTORED_PER_TURN || !leader_may_restore(commands, size_bytes)) {
            status = STATUS_WOULD_BLOCK;
            break;
        }
        struct arena each;
        arena_init(&each, 0);
        struct leader_prepared *prepared = ARENA_NEW(&each, struct leader_prepared);
        status = leader_prepared_unpack(engine_iterator_value(it), &each, prepared, error);
        if (status != STATUS_OK) {
            arena_deinit(&each);
            break;
        }
        work += restore(commands, prepared->part, prepared->head->ticket, &arena);
        work += size_bytes / 1024;
        store_held_set_memo(store, leader_id_of_part(prepared->part), prepared, each);
    }
    if (work > 0) leader_note_restored(commands, start_ns);
    if (status == STATUS_OK) status = engine_iterator_status(it, error);
    if (status == STATUS_OK && store_status(store).undecided > 0) leader_resolver_hurry(commands);
    engine_iterator_free(it);
    arena_deinit(&arena);
    return status;
}
