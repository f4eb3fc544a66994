/* txn_prepare.c - a commit in several ranges, seen from the gateway.
 *
 * One round of PREPAREs in parallel. When all have said yes the transaction is committed and the
 * client is answered; DECIDE travels behind its back. So it takes one round trip more than nothing,
 * and no coordinator's log. Where answers are missing, PROBE asks for them. */
#include <stdlib.h>

#include "leader_budget.h"
#include "leader_commands.h"
#include "mem.h"
#include "rpc.h"
#include "txn_coordinator.h"
#include "txn_read_pieces.h"

enum { FAN_OUT = 8 };

/* Every attempt has an id of its own, but keeps its age: the oldest is never in anybody's way. */
static uint64_t rank_of(struct txn_id id) {
    return (id.begin & ~UINT64_C(0xffff)) | (id.random & 0xffff) | 1;
}

/* What a part counts for in the round's window. */
static uint64_t weigh(const struct txn *txn, uint64_t size_bytes) {
    uint64_t least_bytes = txn_window_bytes(txn) / TXN_PARTS_AT_ONCE;
    return size_bytes > least_bytes ? size_bytes : least_bytes;
}

/* The size that the ranges are told. Many reads earn a grace period, which heartbeats extend. But
 * their number is bounded, so they must not make a commit count as large (leader_budget.h). */
static uint64_t declared_bytes(const struct txn *txn, const struct txn_parts *parts) {
    uint64_t write_bytes = 0, read_bytes = 0;
    for (size_t i = 0; i < parts->count; i++) {
        write_bytes += weigh(txn, parts->parts[i].size_bytes);
        read_bytes += txn_reads_as_bytes(txn, parts->parts[i].read_cost);
    }
    return write_bytes + (read_bytes < txn_window_bytes(txn) ? read_bytes : txn_window_bytes(txn));
}

static int by_name(const void *a, const void *b) {
    return slice_compare(((const struct txn_part *)a)->first, ((const struct txn_part *)b)->first);
}

/* What the PREPAREs of one attempt are packed from. */
struct prepares {
    const struct txn *txn;
    const struct txn_parts *parts;
    struct txn_id commit_id;
    ProtobufCBinaryData *names;
    uint64_t size_bytes;
};

/* If each of n parts named all others, that would be n * n names. So only the first does. The
 * others form a tree below it, and name their parent, whose name is smaller, and themselves. */
static void pack_prepare(void *arg, size_t i, struct buf *payload) {
    const struct prepares *prepares = arg;
    const struct txn_parts *parts = prepares->parts;
    ProtobufCBinaryData *names = prepares->names;
    ProtobufCBinaryData pair[] = {names[i > 0 ? (i - 1) / FAN_OUT : 0], names[i]};
    Cairn__TxnCommit commit = CAIRN__TXN_COMMIT__INIT;
    commit.size_bytes = prepares->size_bytes;
    commit.rank = rank_of(prepares->txn->id);
    commit.names_parent = i > 0 && parts->count > FAN_OUT;
    commit.participants = commit.names_parent ? pair : names;
    commit.n_participants = commit.names_parent ? ARRAY_LEN(pair) : parts->count;
    txn_pack_part(payload, prepares->txn, &parts->parts[i], prepares->commit_id, &commit);
}

static struct txn_round *new_round(struct prepares *prepares) {
    const struct txn_parts *parts = prepares->parts;
    if (parts->count > FAN_OUT) qsort(parts->parts, parts->count, sizeof(*parts->parts), by_name);
    struct txn_round *round = txn_round_new(parts->count);
    round->window_bytes = txn_window_bytes(prepares->txn);
    round->pack = pack_prepare;
    round->pack_arg = prepares;
    prepares->names = ARENA_ARRAY(&round->arena, ProtobufCBinaryData, parts->count);
    for (size_t i = 0; i < parts->count; i++) {
        const struct txn_part *part = &parts->parts[i];
        round->parts[i].key = arena_dup_slice(&round->arena, part->first);
        prepares->names[i] = rpc_bytes(round->parts[i].key);
        round->parts[i].size_bytes = weigh(
            prepares->txn, part->size_bytes + txn_reads_as_bytes(prepares->txn, part->read_cost));
    }
    prepares->size_bytes = declared_bytes(prepares->txn, parts);
    return round;
}

/* Why a PREPARE failed for good: what the range said, if it refused it; else why it could not. That
 * its outcome was unknown is no reason any more. */
static enum status explain(struct txn *txn, const struct txn_round_part *refusal,
                           const struct error *failure, struct error *error) {
    if (refusal != NULL) return txn_conclude(txn, refusal->outcome, 0, refusal->failed_key, error);
    if (failure->status != STATUS_OK && failure->status != STATUS_UNKNOWN_OUTCOME) {
        *error = *failure;
        if (leader_budget_refused(failure)) error->cause = CAUSE_WRITE_LIMIT;
        return failure->status;
    }
    return txn_conclude(txn, CAIRN__TXN_OUTCOME__TXN_ABANDONED, 0, SLICE_EMPTY, error);
}

static struct error first_failure(const struct txn_round *round) {
    struct error none = {.status = STATUS_OK};
    for (size_t i = 0; i < round->count; i++)
        if (round->parts[i].status != STATUS_OK) return round->parts[i].error;
    return none;
}

/* Nothing that it wants is wrong: only this attempt. ABANDONED: it took so long that another
 * participant has asked what became of it. */
static bool may_come_again(const struct txn_round_part *refusal) {
    return refusal->outcome == CAIRN__TXN_OUTCOME__TXN_CROWDED ||
           refusal->outcome == CAIRN__TXN_OUTCOME__TXN_TOO_OLD ||
           refusal->outcome == CAIRN__TXN_OUTCOME__TXN_ABANDONED;
}

/* It is aborted. An older transaction was in the way, or the id was too old; or an answer was lost;
 * or a range has another border now, and did not hold all of its part. */
static enum txn_sequel sequel_of(const struct txn_round_part *refusal, enum status failure) {
    if (refusal != NULL) return may_come_again(refusal) ? TXN_AGAIN_LATER : TXN_ENDED;
    return failure == STATUS_WRONG_RANGE || failure == STATUS_UNKNOWN_OUTCOME ? TXN_AGAIN
                                                                              : TXN_ENDED;
}

/* Says in *sequel whether an aborted attempt is retried. */
static enum status status_for_client(const struct coordinator *gateway, struct outcome outcome,
                                     enum txn_sequel *sequel, struct error *error) {
    struct txn *txn = gateway->txn;
    if (gateway->is_stopping) return txn_unknown_outcome(txn, error, "the node is stopping");
    if (outcome.kind == OUTCOME_UNKNOWN)
        return txn_unknown_outcome(txn, error, "not all ranges answered");
    if (outcome.kind == OUTCOME_COMMIT) {
        txn->commit_timestamp = outcome.timestamp;
        return STATUS_OK;
    }
    const struct txn_round_part *refusal = txn_round_refusal(gateway->round);
    struct error failure = first_failure(gateway->round);
    *sequel = sequel_of(refusal, failure.status);
    return explain(txn, refusal, &failure, error);
}

/* Coordinates one attempt to commit. The ranges get DECIDE if, and only if, the outcome is
 * known. */
enum status txn_commit_in_ranges(struct txn *txn, const struct txn_parts *parts,
                                 struct txn_patience *patience, enum txn_sequel *sequel,
                                 struct error *error) {
    struct coordinator gateway = coordinator_of_gateway(txn, txn_new_commit_id(txn), patience);
    struct prepares prepares = {.txn = txn, .parts = parts, .commit_id = gateway.commit_id};
    coordinator_set_prepares(&gateway, new_round(&prepares));
    txn_buffer_note_sending(txn);
    enum status status = status_for_client(&gateway, two_phase_coordinate(&gateway), sequel, error);
    coordinator_deinit(&gateway);
    return status;
}
