/* range_members.c - a range's members and its descriptor change in one entry of its log:
 * RANGE_SET_MEMBERS and RANGE_DESCRIBE (range_commands.h).
 *
 * Raft's configuration says who votes; the descriptor tells everybody else where the range is. If
 * they could differ, a split would give the new range other members than the old one has. So the
 * entry that carries the configuration carries the descriptor, too. A descriptor knows no joint
 * state: it names those who will be left, and nothing is built on it until they are. */
#include <inttypes.h>

#include "range_commands.h"
#include "ranges_internal.h"
#include "rpc.h"

#define PATIENCE_NS (100 * NS_PER_MS)
#define CHANGE_LIMIT_NS (5 * NS_PER_S)

/* ---- RANGE_SET_MEMBERS ---------------------------------------------------------------------- */

void range_latch_descriptor(struct evaluation *evaluation) {
    const struct held_range *range = evaluation->command->context;
    struct slice key = range_own_key(evaluation, range->seen.id, RANGE_DESCRIPTOR_NAME);
    evaluation->latch_patience_ns = PATIENCE_NS;
    evaluation->stamps_nothing = true;
    declaration_add(evaluation, span_point(STORE_SPACE_LOCAL, key), SPAN_WRITE);
}

/* The wanted members do not travel as the payload, or any client could ask for a group that never
 * has a majority again. They wait in the range, where only range_move.c puts them. */
enum status range_members_declare(struct evaluation *evaluation, struct error *error) {
    struct held_range *range = evaluation->command->context;
    if (!range->wanted) return error_set(error, STATUS_INVALID, "only a move changes the members");
    evaluation->decoded = range->wanted;
    range_latch_descriptor(evaluation);
    return STATUS_OK;
}

static void set_replicas(struct range_descriptor *range, const struct raft_configuration *members) {
    range->replica_count = members->count;
    for (size_t i = 0; i < members->count; i++) {
        const struct raft_member *member = &members->members[i];
        range->replicas[i] = (struct range_replica){.node_id = member->node,
                                                    .replica_id = member->replica,
                                                    .learner = member->suffrage == RAFT_LEARNER};
    }
}

/* It reads nothing from the engine, so it never runs on a lane. */
enum status range_members_evaluate(struct evaluation *evaluation, struct error *error) {
    const struct held_range *range = evaluation->command->context;
    const struct raft_configuration *wanted = evaluation->decoded;
    struct range_descriptor descriptor = *range->seen.descriptor;
    struct raft_configuration next;
    TRY(range_check_settled(&range->seen, error));
    TRY(raft_configuration_towards(replica_configuration(range->seen.replica), wanted, &next,
                                   error));
    next = raft_configuration_leave(&next);
    set_replicas(&descriptor, &next);
    range_inherit_verdicts(&descriptor, range->seen.descriptor);
    descriptor.epoch++;
    range_become(evaluation, &descriptor, 1);
    evaluation_set_members(evaluation, wanted);
    evaluation->makes_room = true; /* a replica must be able to leave a full disk */
    return STATUS_OK;
}

enum status range_check_settled(const struct local_range *range, struct error *error) {
    if (range->descriptor->phase != RANGE_SERVING)
        return error_set(error, STATUS_BUSY, "range %" PRIu64 " is being merged", range->id);
    if (!replica_changes_members(range->replica)) return STATUS_OK;
    return error_set(error, STATUS_BUSY, "the members of range %" PRIu64 " are changing",
                     range->id);
}

/* ---- RANGE_DESCRIBE ------------------------------------------------------------------------- */

enum status range_describe_declare(struct evaluation *evaluation, struct error *error) {
    (void)error;
    evaluation->needs_barrier = true;
    return STATUS_OK;
}

enum status range_describe_evaluate(struct evaluation *evaluation, struct error *error) {
    const struct held_range *range = evaluation->command->context;
    TRY(range_check_settled(&range->seen, error));
    range_descriptor_encode(range->seen.descriptor, evaluation->reply);
    return STATUS_OK;
}

/* ---- asking for a change -------------------------------------------------------------------- */

static void on_executed(void *arg, const struct store_result *result) {
    struct members_change *change = arg;
    change->done(change, result->status);
}

static void on_proposed(struct proposal *proposal, enum status status, uint64_t index) {
    struct members_change *change = proposal->arg;
    (void)index;
    change->done(change, status);
}

void ranges_change_members(struct ranges *ranges, uint64_t group, struct members_change *change) {
    struct held_range *range = group_map_find(&ranges->by_id, group);
    if (range) {
        struct request request =
            request_init(env_deadline_ns(ranges->options.env, CHANGE_LIMIT_NS));
        request.priority = PRIORITY_HIGH;
        range->wanted = &change->wanted;
        store_execute(range->seen.store, RANGE_SET_MEMBERS, SLICE_EMPTY, &request, on_executed,
                      change);
        range->wanted = NULL;
    } else { /* a group without a descriptor */
        struct replicator *replicator = replica_replicator(ranges_find_replica(ranges, group));
        change->proposal =
            (struct proposal){.members = &change->wanted, .done = on_proposed, .arg = change};
        replicator->ops->propose(replicator, &change->proposal);
    }
}
