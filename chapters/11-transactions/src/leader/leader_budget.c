/* leader_budget.c - what a node's leaders spend on large transactions: memory, and the loop's
 * time. */
#include "leader_budget.h"

#include <inttypes.h>
#include <string.h>

#include "leader_internal.h"
#include "loop_monitor.h"
#include "threshold.h"
#include "txn.h"
#include "txn_round.h"

/* Bulk loads exceed the default limit a little, and small parts are rounded up. */
enum { LARGE_BYTES = TXN_MAX_BUFFERED_BYTES + TXN_MAX_BUFFERED_BYTES / 4 };
enum { DECISIONS_MAX = TXN_PIECES_AT_ONCE + 1, SMALL_PART_BYTES = 16 * 1024 };
enum { LOOKUPS_PER_TURN = 2048 };              /* about 5 ms */
#define PREPARE_INTERVAL_MAX_NS (5 * NS_PER_S) /* between two parts of one transaction */

/* Gateways recognize the refusal by this text, so it must not change. */
#define LEADER_BUDGET_FULL "a leader has no memory left for large transactions"

/* NULL if no budget applies to the part. */
static struct leader_budget *budget_of(const struct evaluation *evaluation,
                                       const Cairn__TxnCommit *part) {
    const struct leader_commands *commands = evaluation->command->context;
    if (!commands->budget || evaluation->rehearsal) return NULL;
    const struct env *env = commands->mvcc->fences.env;
    if (part->size_bytes <= threshold_value(env, THRESHOLD_LARGE_COMMIT_BYTES, LARGE_BYTES))
        return NULL;
    threshold_note(env, THRESHOLD_LARGE_COMMIT_BYTES);
    return commands->budget;
}

static bool is_oldest(struct leader_budget *budget, uint64_t rank, uint64_t now_ns) {
    if (rank > budget->oldest_rank && now_ns < budget->oldest_until_ns) return false;
    budget->oldest_rank = rank;
    budget->oldest_until_ns = now_ns + PREPARE_INTERVAL_MAX_NS;
    return true;
}

enum status leader_admit_prepare(const struct evaluation *evaluation, const Cairn__TxnCommit *part,
                                 struct error *error) {
    struct leader_budget *budget = budget_of(evaluation, part);
    if (!budget || budget->limit_bytes == 0) return STATUS_OK;
    uint64_t kept_bytes =
        is_oldest(budget, part->rank, evaluation_now_ns(evaluation)) ? 0 : budget->limit_bytes / 8;
    if (budget->usage.size_bytes + kept_bytes < budget->limit_bytes) return STATUS_OK;
    return error_set(error, STATUS_TOO_LARGE, LEADER_BUDGET_FULL "; its limit is %" PRIu64 " bytes",
                     budget->limit_bytes);
}

bool leader_budget_refused(const struct error *received) {
    return received->status == STATUS_TOO_LARGE && strstr(received->message, LEADER_BUDGET_FULL);
}

enum status leader_admit_decide(struct evaluation *evaluation, const Cairn__TxnDecide *decide,
                                struct error *error) {
    struct txn_id part_id =
        leader_part_id(leader_txn_id(decide->commit_id), rpc_slice(decide->participant));
    const void *memo;
    if (!evaluation_finds_held(evaluation, part_id, &memo) || !memo) return STATUS_OK;
    const struct leader_prepared *prepared = memo;
    const struct leader_budget *budget = budget_of(evaluation, prepared->part);
    if (!budget) return STATUS_OK;
    if (budget->usage.decisions >= DECISIONS_MAX)
        return error_set(error, STATUS_BUSY, "other parts of large transactions are being written");
    evaluation_count_decision(evaluation);
    return STATUS_OK;
}

bool leader_may_restore(const struct leader_commands *commands, size_t size_bytes) {
    return !commands->budget || size_bytes <= SMALL_PART_BYTES ||
           env_now_ns(commands->mvcc->fences.env) >= commands->budget->restore_after_ns;
}

void leader_note_restored(const struct leader_commands *commands, uint64_t start_ns) {
    uint64_t now_ns = env_now_ns(commands->mvcc->fences.env);
    uint64_t after_ns = now_ns + (now_ns - start_ns) / 4;
    if (commands->budget && after_ns > commands->budget->restore_after_ns)
        commands->budget->restore_after_ns = after_ns;
}

bool leader_may_look_up(struct evaluation *evaluation, size_t count) {
    if (!evaluation->reader.no_wait) return true;
    const struct leader_commands *commands = evaluation->command->context;
    const struct env *env = commands->mvcc->fences.env;
    struct leader_budget *budget = commands->budget;
    if (budget && budget->turn != loop_turn(env)) {
        budget->turn = loop_turn(env);
        budget->lookups = 0;
    }
    uint64_t total = count + (budget ? budget->lookups : 0);
    if (total <= threshold_value(env, THRESHOLD_LOOKUPS_PER_TURN, LOOKUPS_PER_TURN)) return true;
    threshold_note(env, THRESHOLD_LOOKUPS_PER_TURN);
    evaluation->is_long = true;
    return false;
}

void leader_note_lookups(const struct evaluation *evaluation, size_t count) {
    const struct leader_commands *commands = evaluation->command->context;
    if (evaluation->reader.no_wait && commands->budget) commands->budget->lookups += count;
}
