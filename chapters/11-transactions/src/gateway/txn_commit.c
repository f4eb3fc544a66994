/* txn_commit.c - the gateway's side of commit.
 *
 * All in one range: one command, which surely happened or surely did not, or else leaves a record
 * to be asked for. In several ranges, or too large for one command: txn_prepare.c. A commit that
 * could not be asked about in time has an unknown outcome: SQLSTATE 40003. */

#include "co.h"
#include "commit_run.h"
#include "feature_level.h"
#include "leader_claims.h"
#include "leader_commands.h"
#include "retry.h"
#include "rpc.h"
#include "run_queue.h"
#include "threshold.h"
#include "txn_bulk.h"
#include "txn_internal.h"
#include "txn_read_pieces.h"

#define RETRY_PAUSE_MIN_NS (20 * NS_PER_MS)
#define RETRY_PAUSE_MAX_NS (500 * NS_PER_MS)
/* How long an unknown outcome is asked for when the request has no deadline. */
#define RETRY_WITHOUT_DEADLINE_NS (30 * NS_PER_S)
/* How often a transaction is committed anew before its client is told to begin it anew. */
enum { ATTEMPTS_MAX = 20 };
enum { WRITES_PER_TURN = 4096 }; /* more are work for milliseconds */
enum { RUN_WRITES_MIN = 32 };

/* ---- what is sent --------------------------------------------------------------------------- */

void txn_let_others_run(void) {
    if (co_self() != NULL && co_yield() != STATUS_OK) co_cancel(co_self());
}

/* One entry of 20 MB would hold the loop of every replica for longer than an election timeout. So a
 * large transaction is cut into pieces as if there were borders between them, and each piece is a
 * participant. */
static void cut_into_pieces(struct txn *txn, struct txn_parts *parts) {
    struct write_iterator it = write_set_seek(&txn->writes, SLICE_EMPTY, false, UINT64_MAX);
    for (uint64_t piece_bytes = 0; write_iterator_valid(&it); write_iterator_next(&it, false)) {
        struct slice key = write_iterator_key(&it);
        size_t cost_bytes = write_set_cost_bytes(key.len, write_iterator_version(&it)->value_len);
        if (piece_bytes > 0 && piece_bytes + cost_bytes > txn->manager->options.piece_bytes) {
            threshold_note(txn->manager->options.env, THRESHOLD_COMMIT_PIECE_BYTES);
            txn_parts_add_border(parts, key);
            txn_let_others_run();
            piece_bytes = 0;
        }
        piece_bytes += cost_bytes;
    }
}

/* Others get their turn between so many writes. Meanwhile nobody touches this transaction. */
static void add_writes(struct txn *txn, struct txn_parts *parts) {
    struct write_iterator it = write_set_seek(&txn->writes, SLICE_EMPTY, false, UINT64_MAX);
    for (size_t count = 1; write_iterator_valid(&it); write_iterator_next(&it, false), count++) {
        txn_parts_add_write(parts, &it);
        if (count % WRITES_PER_TURN == 0) txn_let_others_run();
    }
}

void txn_split(struct txn *txn, struct txn_parts *parts) {
    txn_parts_init(parts, txn->manager->options.kv, &txn->writes, &txn->call_arena);
    struct txn_read_list reads = txn_list_reads(txn, &txn->reads, parts->arena);
    size_t write_bytes = txn->is_one_run ? txn_run_bytes(txn) : txn->writes.bytes;
    if (write_bytes + txn_reads_as_bytes(txn, reads.cost) > txn_window_bytes(txn)) {
        cut_into_pieces(txn, parts);
        txn_cut_reads(txn, &reads, parts);
    }
    txn_add_reads(txn, &reads, parts);
    txn_split_predicates(&txn->lock_log, parts);
    txn_split_claims(txn, SLICE_EMPTY, parts);
    if (co_should_yield()) txn_let_others_run();
    add_writes(txn, parts);
    txn_split_raised_fences(txn, parts);
    txn_split_fences(txn, parts, HLC_MAX);
}

static Cairn__TxnWrite describe_write(const struct txn *txn, const struct write_iterator *it) {
    const struct write_version *version = write_iterator_version(it);
    Cairn__TxnWrite write = CAIRN__TXN_WRITE__INIT;
    write.key = rpc_bytes(write_iterator_key(it));
    write.value = rpc_bytes(write_version_value(version));
    write.deleted = version->deleted;
    write.must_be_absent = version->must_be_absent;
    write.skip = version->deleted && version->must_be_absent; /* there is nothing to delete */
    if (txn->writes_all_tombstones) write.skip = false;
    return write;
}

/* These messages take more memory than narrow rows do, so they exist for one part at a time. */
static void list_writes(const struct txn *txn, const struct txn_part *part, struct arena *arena,
                        Cairn__TxnCommit *commit) {
    commit->writes = ARENA_ARRAY(arena, Cairn__TxnWrite *, part->n_writes);
    commit->n_writes = part->n_writes;
    struct write_iterator it = part->first_write;
    for (size_t i = 0; i < part->n_writes; i++, write_iterator_next(&it, false)) {
        commit->writes[i] = ARENA_NEW(arena, Cairn__TxnWrite);
        *commit->writes[i] = describe_write(txn, &it);
    }
}

static bool sends_run(const struct txn *txn, const struct txn_part *part) {
    const struct env *env = txn->manager->options.env;
    return part->n_writes >= threshold_value(env, THRESHOLD_COMMIT_RUN_WRITES, RUN_WRITES_MIN) &&
           feature_enabled(txn->manager->features, FEATURE_LEVEL_10);
}

static void pack_run(const struct txn *txn, const struct txn_part *part, struct buf *run,
                     Cairn__TxnCommit *commit) {
    threshold_note(txn->manager->options.env, THRESHOLD_COMMIT_RUN_WRITES);
    buf_reserve(run, part->size_bytes);
    commit_run_begin(run, part->n_writes);
    struct write_iterator it = part->first_write;
    for (size_t i = 0; i < part->n_writes; i++, write_iterator_next(&it, false)) {
        Cairn__TxnWrite write = describe_write(txn, &it);
        commit_run_add(run, &write);
    }
    commit->run = rpc_bytes(buf_slice(run));
}

void txn_pack_part(struct buf *out, const struct txn *txn, const struct txn_part *part,
                   struct txn_id commit_id, Cairn__TxnCommit *commit) {
    struct arena arena;
    arena_init_from(&arena, &txn->manager->blocks);
    Cairn__TxnId id, commit_id_message;
    txn_fill_id(&id, txn->id);
    txn_fill_id(&commit_id_message, commit_id);
    commit->id = &id;
    commit->commit_id = &commit_id_message;
    commit->participant = rpc_bytes(part->first);
    commit->read_timestamp = txn->unchanged_timestamp;
    commit->reads = part->reads;
    commit->n_reads = part->n_reads;
    commit->predicates = part->predicates;
    commit->n_predicates = part->n_predicates;
    struct buf run = BUF_INIT;
    if (sends_run(txn, part))
        pack_run(txn, part, &run, commit);
    else
        list_writes(txn, part, &arena, commit);
    commit->fences = part->fences;
    commit->n_fences = part->n_fences;
    commit->raised = part->raised;
    commit->n_raised = part->n_raised;
    commit->claims = part->claims;
    commit->n_claims = part->n_claims;
    commit->batch_prefix_bytes = txn->batch_prefix_bytes;
    commit->keeps_newer = txn->keeps_newer;
    commit->yields = txn->lock_log.enabled;
    buf_clear(out);
    rpc_pack(out, &commit->base);
    buf_deinit(&run);
    arena_deinit(&arena);
}

/* ---- patience ------------------------------------------------------------------------------- */

struct txn_patience txn_patience(const struct txn *txn) {
    struct env *env = txn->manager->options.env;
    struct txn_patience patience = {.request = txn->request};
    patience.request.cancel = NULL; /* from here on cancelling could only lose the outcome */
    patience.give_up_ns = txn->request.deadline_ns != REQUEST_NO_DEADLINE
                              ? txn->request.deadline_ns
                              : env_now_ns(env) + RETRY_WITHOUT_DEADLINE_NS;
    return patience;
}

bool txn_pause(struct txn *txn, struct txn_patience *patience) {
    struct env *env = txn->manager->options.env;
    uint64_t pause_ns = backoff_pause_ns(&txn->manager->prng, RETRY_PAUSE_MIN_NS,
                                         RETRY_PAUSE_MAX_NS, patience->failures++);
    patience->request.deadline_ns = patience->give_up_ns;
    return env_now_ns(env) + pause_ns < patience->give_up_ns &&
           co_sleep(env, pause_ns) == STATUS_OK;
}

struct txn_id txn_new_commit_id(struct txn *txn) {
    return (struct txn_id){txn->manager->options.tickets->known, prng_u64(&txn->manager->prng)};
}

struct txn_round *txn_ask(struct txn *txn, struct txn_id commit_id,
                          const struct slice *participants, size_t count,
                          const struct txn_patience *patience) {
    counter_add(txn->manager->retried, 1);
    struct txn_round *round = txn_round_probe(commit_id, participants, count);
    enum status status =
        txn_round_await(round, txn->manager->options.kv, TXN_PROBE, &patience->request);
    return status == STATUS_OK ? round : NULL;
}

enum txn_fate txn_find_out(struct txn *txn, struct txn_id commit_id,
                           const struct slice *participants, size_t count,
                           struct txn_patience *patience, hlc_timestamp *timestamp) {
    patience->request.priority = PRIORITY_HIGH;
    patience->request.deadline_ns = patience->give_up_ns;
    enum txn_fate fate =
        txn->manager->keep_asking(txn, commit_id, participants, count, patience, timestamp);
    patience->request.priority = txn->request.priority;
    return fate;
}

enum status txn_unknown_outcome(struct txn *txn, struct error *error, const char *cause) {
    counter_add(txn->manager->unknown, 1);
    return error_set(error, STATUS_UNKNOWN_OUTCOME, "the outcome of the commit is not known: %s",
                     cause);
}

/* ---- what is told to the client ------------------------------------------------------------- */

enum status txn_conclude(struct txn *txn, Cairn__TxnOutcome outcome, hlc_timestamp timestamp,
                         struct slice key, struct error *error) {
    txn->failed_key = key.len > 0 ? arena_dup_slice(&txn->arena, key) : SLICE_EMPTY;
    switch (outcome) {
    case CAIRN__TXN_OUTCOME__TXN_COMMITTED:
        txn->commit_timestamp = timestamp;
        return STATUS_OK;
    case CAIRN__TXN_OUTCOME__TXN_KEY_EXISTS:
        return error_set(error, STATUS_EXISTS, "a key that was to be inserted exists already");
    case CAIRN__TXN_OUTCOME__TXN_OUTDATED:
        return txn_outdated(txn, error);
    case CAIRN__TXN_OUTCOME__TXN_LOCK_LOST:
        return error_set(error, STATUS_CONFLICT, LEADER_LOCK_LOST_TEXT);
    case CAIRN__TXN_OUTCOME__TXN_TOO_OLD:
        return error_set(error, STATUS_CONFLICT, "this node has been cut off for minutes");
    case CAIRN__TXN_OUTCOME__TXN_CROWDED:
    case CAIRN__TXN_OUTCOME__TXN_ABANDONED:
        if (key.len > 0) txn->lock_log.contended = txn->failed_key;
        return error_set(error, STATUS_CONFLICT, "conflict with concurrent transactions");
    case CAIRN__TXN_OUTCOME__TXN_FORGOTTEN:
        return txn_unknown_outcome(txn, error, "its record is gone");
    default:
        return error_set(error, STATUS_CONFLICT,
                         "a concurrent transaction changed what this one had read");
    }
}

/* ---- one range ------------------------------------------------------------------------------ */

static enum status send_commit(struct txn *txn, const struct txn_part *part,
                               struct txn_id commit_id, const struct request *request,
                               Cairn__TxnCommitReply **reply, struct error *error) {
    Cairn__TxnCommit commit = CAIRN__TXN_COMMIT__INIT;
    txn_pack_part(&txn->payload, txn, part, commit_id, &commit);
    if (co_should_yield()) txn_let_others_run();
    struct kv_call call = {.command = TXN_COMMIT,
                           .key = part->first,
                           .payload = buf_slice(&txn->payload),
                           .request = *request};
    txn_buffer_note_sending(txn);
    TRY(kv_await(txn->manager->options.kv, &call, &txn->reply, error));
    *reply = (Cairn__TxnCommitReply *)rpc_unpack(&cairn__txn_commit_reply__descriptor,
                                                 buf_slice(&txn->reply), &txn->call_arena);
    if (*reply != NULL) return STATUS_OK;
    return error_set(error, STATUS_UNKNOWN_OUTCOME, "the answer to a commit is malformed");
}

/* The leader may have refused the id without looking any further: this node had not heard of the
 * others for long. Now it has. It surely did not happen, though the leader could not tell. */
static enum status take_answer(struct txn *txn, struct txn_id commit_id,
                               const Cairn__TxnCommitReply *reply, enum txn_sequel *sequel,
                               struct error *error) {
    struct ticket_clock *tickets = txn->manager->options.tickets;
    Cairn__TxnOutcome outcome = reply->outcome;
    ticket_heard(tickets, reply->commit_timestamp);
    if (outcome == CAIRN__TXN_OUTCOME__TXN_FORGOTTEN) outcome = CAIRN__TXN_OUTCOME__TXN_TOO_OLD;
    if (outcome == CAIRN__TXN_OUTCOME__TXN_TOO_OLD && commit_id.begin < tickets->known)
        *sequel = TXN_AGAIN;
    return txn_conclude(txn, outcome, reply->commit_timestamp, rpc_slice(reply->key), error);
}

/* The answer was lost. Meanwhile the range may have been split, and the same commit would count
 * twice. But its record lies where its first key is. */
static enum status ask_record(struct txn *txn, const struct txn_part *part, struct txn_id commit_id,
                              struct txn_patience *patience, enum txn_sequel *sequel,
                              struct error *error) {
    hlc_timestamp timestamp;
    enum txn_fate fate = txn_find_out(txn, commit_id, &part->first, 1, patience, &timestamp);
    if (fate == TXN_FATE_OPEN) return txn_unknown_outcome(txn, error, "its range did not answer");
    if (fate == TXN_FATE_FORGOTTEN)
        return txn_conclude(txn, CAIRN__TXN_OUTCOME__TXN_FORGOTTEN, 0, SLICE_EMPTY, error);
    bool committed = fate == TXN_FATE_COMMITTED;
    if (committed) ticket_heard(txn->manager->options.tickets, timestamp);
    if (!committed) *sequel = TXN_AGAIN;
    return txn_conclude(
        txn, committed ? CAIRN__TXN_OUTCOME__TXN_COMMITTED : CAIRN__TXN_OUTCOME__TXN_ABANDONED,
        timestamp, SLICE_EMPTY, error);
}

static enum status commit_in_one_range(struct txn *txn, const struct txn_part *part,
                                       struct txn_patience *patience, enum txn_sequel *sequel,
                                       struct error *error) {
    struct txn_id commit_id = txn_new_commit_id(txn);
    Cairn__TxnCommitReply *reply;
    enum status status = send_commit(txn, part, commit_id, &patience->request, &reply, error);
    if (status == STATUS_OK) return take_answer(txn, commit_id, reply, sequel, error);
    if (status == STATUS_UNKNOWN_OUTCOME || status == STATUS_CANCELLED)
        return ask_record(txn, part, commit_id, patience, sequel, error);
    if (status == STATUS_WRONG_RANGE) *sequel = TXN_AGAIN;
    return status; /* it surely did not happen */
}

/* ---- the interface -------------------------------------------------------------------------- */

static bool may_begin_anew(struct txn *txn, struct txn_patience *patience, enum txn_sequel sequel,
                           int attempts) {
    if (sequel == TXN_ENDED || attempts == ATTEMPTS_MAX) return false;
    return (sequel == TXN_AGAIN && attempts == 1) || txn_pause(txn, patience);
}

static bool is_a_part(const struct txn_parts *parts, const struct txn_locked *locked) {
    for (size_t i = 0; i < parts->count; i++)
        if (slice_equal(parts->parts[i].range_start, locked->start) &&
            slice_equal(parts->parts[i].range_end, locked->end))
            return true;
    return false;
}

/* A commit releases the locks in the ranges that take part in it. There may be locks in others: on
 * rows that were not found, or of a statement that failed. */
void txn_forget_released(struct txn *txn, const struct txn_parts *parts) {
    for (struct txn_locked **at = &txn->locked; *at != NULL;) {
        if (is_a_part(parts, *at))
            *at = (*at)->next;
        else
            at = &(*at)->next;
    }
}

static void count_outcome(const struct txn_manager *manager, enum status status) {
    if (status == STATUS_OK) counter_add(manager->committed, 1);
    if (status == STATUS_CONFLICT) counter_add(manager->conflicts, 1);
    if (status == STATUS_EXISTS) counter_add(manager->duplicates, 1);
}

/* Cutting a large transaction takes seconds, which do not count against the deadline. */
static void split_attempt(struct txn *txn, struct txn_parts *parts, struct txn_patience *patience) {
    struct env *env = txn->manager->options.env;
    uint64_t start_ns = env_now_ns(env);
    txn_split(txn, parts);
    if (parts->border_count == 0 || patience->give_up_ns <= start_ns) return;
    patience->give_up_ns = env_deadline_ns(env, patience->give_up_ns - start_ns);
    patience->request.deadline_ns = patience->give_up_ns;
}

/* Every attempt has an id of its own, and is cut anew where the ranges have their borders now. */
static enum status commit_writes(struct txn *txn, struct error *error) {
    struct txn_patience patience = txn_patience(txn);
    for (int attempts = 1;; attempts++) {
        struct txn_parts parts;
        enum txn_sequel sequel = TXN_ENDED;
        arena_reset(&txn->call_arena);
        split_attempt(txn, &parts, &patience);
        enum status status =
            parts.count == 1 ? commit_in_one_range(txn, &parts.parts[0], &patience, &sequel, error)
                             : txn_commit_in_ranges(txn, &parts, &patience, &sequel, error);
        if (txn->lock_log.contended.len > 0) { /* a lock wait, not a failed attempt */
            TRY(txn_await_contended(txn, error));
            attempts--;
            continue;
        }
        if (may_begin_anew(txn, &patience, sequel, attempts)) continue;
        count_outcome(txn->manager, status);
        if (status == STATUS_OK) txn_forget_released(txn, &parts);
        if (status != STATUS_WRONG_RANGE) return status;
        return error_set(error, STATUS_UNAVAILABLE,
                         "its ranges were split repeatedly during the commit");
    }
}

enum status txn_commit(struct txn *txn, struct error *error) {
    struct error local;
    if (error == NULL) error = &local;
    enum status status = txn_enter(txn, error);
    if (status == STATUS_OK) {
        bool was_urgent = co_set_urgent(true); /* others wait for its locks and latches */
        status = txn_has_writes(txn) ? commit_writes(txn, error) : txn_commit_claims(txn, error);
        co_set_urgent(was_urgent);
        status = txn_leave(txn, status);
    }
    if (status == STATUS_OK) txn_fences_held(txn, txn->commit_timestamp);
    if (status != STATUS_OK && txn->death.status == STATUS_OK) txn->death = *error;
    txn_rollback(txn); /* the end, either way: locks that are left are given up */
    return status;
}
