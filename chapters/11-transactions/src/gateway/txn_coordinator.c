/* txn_coordinator.c - what a coordinator does on behalf of two_phase.c. Whatever is no yes and no
 * rejection becomes a missing vote: silence, a forgotten record, a range that was not asked, and a
 * node that stops. */
#include "txn_coordinator.h"

#include <assert.h>

#include "leader_commands.h"
#include "mem.h"

struct coordinator coordinator_of_gateway(struct txn *txn, struct txn_id commit_id,
                                          struct txn_patience *patience) {
    return (struct coordinator){.commit_id = commit_id,
                                .kv = txn->manager->options.kv,
                                .env = txn->manager->options.env,
                                .txn = txn,
                                .patience = patience};
}

void coordinator_set_prepares(struct coordinator *gateway, struct txn_round *prepares) {
    struct slice *names = ARENA_ARRAY(&gateway->txn->call_arena, struct slice, prepares->count);
    for (size_t i = 0; i < prepares->count; i++)
        names[i] = prepares->parts[i].key;
    gateway->round = gateway->prepares = prepares;
    gateway->participants = names;
    gateway->participant_count = prepares->count;
}

void coordinator_deinit(struct coordinator *coordinator) {
    txn_round_free(coordinator->prepares);
    mem_free(coordinator->votes);
}

/* ---- replies as votes ------------------------------------------------------------------------ */

static struct vote vote_of(const struct txn_round_part *part) {
    if (part->status != STATUS_OK || part->outcome == CAIRN__TXN_OUTCOME__TXN_FORGOTTEN)
        return (struct vote){VOTE_MISSING, 0};
    bool is_yes = part->outcome == CAIRN__TXN_OUTCOME__TXN_PREPARED ||
                  part->outcome == CAIRN__TXN_OUTCOME__TXN_COMMITTED;
    return is_yes ? (struct vote){VOTE_YES, part->timestamp} : (struct vote){VOTE_NO, 0};
}

const struct txn_round_part *txn_round_refusal(const struct txn_round *round) {
    for (size_t i = 0; i < round->count; i++)
        if (vote_of(&round->parts[i]).kind == VOTE_NO) return &round->parts[i];
    return NULL;
}

/* A range that has applied the commit proves that all have voted yes. NULL if there is none. */
static const struct txn_round_part *proof_of_commit(const struct txn_round *round) {
    for (size_t i = 0; i < round->count; i++) {
        const struct txn_round_part *part = &round->parts[i];
        if (vote_of(part).kind == VOTE_NO) return NULL;
        if (part->status == STATUS_OK && part->outcome == CAIRN__TXN_OUTCOME__TXN_COMMITTED)
            return part;
    }
    return NULL;
}

static bool is_forgotten(const struct txn_round *round) {
    bool any = false;
    for (size_t i = 0; i < round->count; i++) {
        if (round->parts[i].status != STATUS_OK) return false;
        any |= round->parts[i].outcome == CAIRN__TXN_OUTCOME__TXN_FORGOTTEN;
    }
    return any;
}

struct votes coordinator_read_votes(struct coordinator *coordinator, const struct txn_round *round,
                                    bool asked_all) {
    const struct txn_round_part *proof = proof_of_commit(round);
    mem_free(coordinator->votes);
    struct vote *votes = coordinator->votes = mem_alloc((round->count + 1) * sizeof(*votes));
    size_t count = round->count;
    for (size_t i = 0; i < count; i++)
        votes[i] = vote_of(proof != NULL ? proof : &round->parts[i]);
    if (!asked_all && round->parts[0].outcome == CAIRN__TXN_OUTCOME__TXN_PREPARED)
        votes[count++] = (struct vote){VOTE_MISSING, 0}; /* for all that were not asked */
    coordinator->is_forgotten = is_forgotten(round);
    return (struct votes){votes, count};
}

enum txn_fate coordinator_fate(const struct coordinator *coordinator, struct outcome outcome,
                               hlc_timestamp *timestamp) {
    *timestamp = outcome.kind == OUTCOME_COMMIT ? outcome.timestamp : 0;
    if (outcome.kind == OUTCOME_COMMIT) return TXN_FATE_COMMITTED;
    if (outcome.kind == OUTCOME_ABORT) return TXN_FATE_ABORTED;
    return coordinator->is_forgotten ? TXN_FATE_FORGOTTEN : TXN_FATE_OPEN;
}

static struct votes stop(struct coordinator *coordinator) {
    static const struct vote missing = {VOTE_MISSING, 0};
    coordinator->is_stopping = true;
    return (struct votes){&missing, 1};
}

/* ---- sending --------------------------------------------------------------------------------- */

/* The deadline of a large transaction limits the time between two answers, not the whole round. */
struct votes coordinator_send_prepare(struct coordinator *coordinator) {
    struct txn_round *round = coordinator->prepares;
    struct txn_patience *patience = coordinator->patience;
    assert(round != NULL && round->sent == 0 && "an attempt sends PREPARE once");
    uint64_t now_ns = env_now_ns(coordinator->env);
    txn_round_keep_alive(round, coordinator->env, coordinator->commit_id);
    if (patience->give_up_ns > now_ns) round->heartbeat.renewal_ns = patience->give_up_ns - now_ns;
    if (txn_round_await(round, coordinator->kv, TXN_PREPARE, &patience->request) != STATUS_OK) {
        coordinator->round = coordinator->prepares = NULL; /* it frees itself */
        return stop(coordinator);
    }
    if (round->deadline_ns != patience->request.deadline_ns)
        patience->give_up_ns = patience->request.deadline_ns = round->deadline_ns;
    return coordinator_read_votes(coordinator, round, true);
}

struct votes coordinator_send_probe(struct coordinator *coordinator) {
    assert(coordinator->txn != NULL && "a range that takes over has probed already");
    if (coordinator->is_stopping) return stop(coordinator);
    struct txn_round *round =
        txn_ask(coordinator->txn, coordinator->commit_id, coordinator->participants,
                coordinator->participant_count, coordinator->patience);
    if (round == NULL) return stop(coordinator);
    struct votes votes = coordinator_read_votes(coordinator, round, true);
    txn_round_free(round);
    return votes;
}

/* Requests carry the newest timestamp that their node knows, so this precedes DECIDE. A rejection
 * of an ID that is too old has a timestamp too, from which the retry takes a newer ID. */
static void note_timestamp(const struct coordinator *gateway, hlc_timestamp commit_timestamp) {
    struct ticket_clock *tickets = gateway->txn->manager->options.tickets;
    const struct txn_round_part *refusal = txn_round_refusal(gateway->round);
    ticket_heard(tickets, refusal != NULL ? refusal->timestamp : commit_timestamp);
}

void coordinator_send_decide(struct coordinator *coordinator, struct outcome outcome) {
    if (coordinator->is_stopping) return; /* the ranges will finish the transaction */
    assert(coordinator->round != NULL && "two_phase_keep_asking leaves DECIDE to its caller");
    hlc_timestamp timestamp = outcome.kind == OUTCOME_COMMIT ? outcome.timestamp : 0;
    if (coordinator->txn != NULL) note_timestamp(coordinator, timestamp);
    txn_round_decide(coordinator->round, coordinator->kv, coordinator->env, coordinator->commit_id,
                     timestamp);
    coordinator->decided = outcome;
}

struct outcome coordinator_recover(struct coordinator *coordinator) {
    struct outcome outcome = {OUTCOME_UNKNOWN, 0};
    if (coordinator->is_stopping || coordinator->is_forgotten) return outcome;
    assert(coordinator->prepares != NULL && "only two_phase_coordinate starts a recovery");
    if (coordinator->prepares->cut_short) return (struct outcome){OUTCOME_ABORT, 0};
    enum txn_fate fate =
        txn_find_out(coordinator->txn, coordinator->commit_id, coordinator->participants,
                     coordinator->participant_count, coordinator->patience, &outcome.timestamp);
    if (fate == TXN_FATE_COMMITTED) outcome.kind = OUTCOME_COMMIT;
    if (fate == TXN_FATE_ABORTED) outcome.kind = OUTCOME_ABORT;
    return outcome;
}

bool coordinator_pause(struct coordinator *coordinator) {
    assert(coordinator->txn != NULL && "a range that takes over does not wait");
    return !coordinator->is_stopping && !coordinator->is_forgotten &&
           txn_pause(coordinator->txn, coordinator->patience);
}
