/* test_membership.c - nodes join and leave, and two ranges merge, on simulated nodes. */
#include "ranges_world.h"

#include <stdio.h>

#include "harness.h"
#include "mem.h"
#include "node_registry.h"
#include "property.h"
#include "range_commands.h"
#include "ranges_internal.h"
#include "rpc.h"

static struct node_row replied; /* to the last command, if that was a row */

static void keep_reply(struct kv_call *call, enum status status, struct slice reply,
                       const struct error *error) {
    struct client *client = call->arg;
    (void)error;
    client->busy = false;
    client->status = status;
    if (status == STATUS_OK && call->command != RANGE_MERGE_STEP)
        assert_status(STATUS_OK, node_row_decode(reply, &replied, NULL));
}

/* From a node to the range of `key`. Frees the payload. */
static enum status send_command(struct world *world, int key, uint32_t command,
                                struct buf *payload) {
    struct client *client = &world->clients[0];
    ask(client, 1, key, false, 2 * NS_PER_S);
    buf_swap(&client->payload, payload);
    buf_deinit(payload);
    client->call.command = command;
    client->call.payload = buf_slice(&client->payload);
    client->call.request.principal = PRINCIPAL_NODE;
    client->call.done = keep_reply;
    assert_true(sim_run_until(world->sim, is_done, client, 3 * NS_PER_S));
    return client->status;
}

static void expect_status(enum status expected, enum status actual, const char *rule) {
    if (actual != expected)
        fail_msg("%s: expected %s, got %s", rule, status_name(expected), status_name(actual));
}

/* ---- the registry ---------------------------------------------------------------------------- */

/* Nodes 1, 2 and 3 are registered. */
static struct world *open_registry(void) {
    struct world *world = MEM_NEW(struct world);
    world_open(world, 1, 1);
    return world;
}

static enum status send_row(struct world *world, uint32_t command, struct node_row row) {
    struct buf payload = BUF_INIT;
    if (row.address[0] == '\0') snprintf(row.address, sizeof row.address, "10.0.0.9:9001");
    node_row_encode(&row, &payload);
    return send_command(world, 0, command, &payload);
}

static void expect_id(struct world *world, struct node_row request, int id, const char *rule) {
    expect_status(STATUS_OK, send_row(world, NODE_REGISTER, request), rule);
    if (replied.node_id != (uint64_t)id)
        fail_msg("%s: expected the ID %d, got %d", rule, id, (int)replied.node_id);
}

static void expect_state(enum node_standing state, const char *rule) {
    if (replied.standing != state)
        fail_msg("%s: expected %s, got %s", rule, node_standing_name(state),
                 node_standing_name(replied.standing));
}

static enum status set_state(struct world *world, uint64_t node, enum node_standing state) {
    return send_row(world, NODE_SET_STANDING,
                    (struct node_row){.node_id = node, .standing = state});
}

TEST("merging.1", 1, a_new_data_directory_gets_a_new_id_even_at_a_known_address) {
    struct world *world = open_registry();
    const char *rule = "A new data directory is a new node, whatever its address";
    expect_id(world, (struct node_row){.instance_id = 104}, 4, rule);
    expect_id(world, (struct node_row){.instance_id = 105, .standing = NODE_LEAVING}, 5, rule);
    expect_state(NODE_ACTIVE, "A new node is active, whatever its request says");
    world_close(world);
}

TEST("merging.1", 1, a_requested_id_is_granted_only_if_it_is_unused) {
    struct world *world = open_registry();
    expect_id(world, (struct node_row){.instance_id = 104, .node_id = 3}, 4,
              "A new data directory must not get the ID of another one by asking for it");
    expect_id(world, (struct node_row){.instance_id = 105, .node_id = 9}, 9,
              "A request for an unused ID is granted");
    world_close(world);
}

TEST("merging.1", 2, a_data_directory_that_asks_again_gets_the_same_id) {
    struct world *world = open_registry();
    const char *rule = "A data directory that asks again keeps its ID";
    expect_id(world, (struct node_row){.instance_id = 104}, 4, "A new node gets the next ID");
    expect_id(world, (struct node_row){.instance_id = 104}, 4, rule);
    expect_id(world, (struct node_row){.instance_id = 104, .address = "10.0.0.7:9001"}, 4, rule);
    expect_status(
        STATUS_INVALID,
        send_row(world, NODE_REGISTER, (struct node_row){.instance_id = 104, .gateway = true}),
        "A storage node cannot return as a gateway");
    world_close(world);
}

TEST("merging.1", 2, a_full_cluster_refuses_only_new_nodes) {
    struct world *world = open_registry();
    for (int id = NODES + 1; id <= NODES_AT_ONCE_MAX; id++)
        expect_id(world, (struct node_row){.instance_id = 100 + (uint64_t)id}, id,
                  "A new node gets the next ID");
    expect_status(STATUS_TOO_LARGE,
                  send_row(world, NODE_REGISTER, (struct node_row){.instance_id = 9999}),
                  "A full cluster has no room for a new node");
    expect_id(world, (struct node_row){.instance_id = 104}, 4,
              "A known node needs no room, and may register in a full cluster");
    world_close(world);
}

TEST("merging.2", 3, a_node_may_drain_leave_and_return) {
    static const enum node_standing states[] = {NODE_DRAINING, NODE_ACTIVE,   NODE_LEAVING,
                                                NODE_LEAVING,  NODE_DRAINING, NODE_LEAVING,
                                                NODE_ACTIVE};
    struct world *world = open_registry();
    const char *rule = "Active, draining and leaving follow each other freely";
    for (size_t i = 0; i < ARRAY_LEN(states); i++) {
        expect_status(STATUS_OK, set_state(world, 3, states[i]), rule);
        expect_state(states[i], rule);
    }
    world_close(world);
}

TEST("merging.2", 3, only_a_leaving_node_is_removed) {
    struct world *world = open_registry();
    const char *rule = "A node that is not leaving must not be removed";
    expect_status(STATUS_INVALID, set_state(world, 3, NODE_REMOVED), rule);
    expect_status(STATUS_OK, set_state(world, 3, NODE_DRAINING), "A node may be drained");
    expect_status(STATUS_INVALID, set_state(world, 3, NODE_REMOVED), rule);
    world_close(world);
}

static void remove_node(struct world *world, uint64_t node) {
    expect_status(STATUS_OK, set_state(world, node, NODE_LEAVING), "A node may leave");
    expect_status(STATUS_OK, set_state(world, node, NODE_REMOVED), "A leaving node may be removed");
    expect_state(NODE_REMOVED, "A leaving node may be removed");
}

TEST("merging.2", 3, a_removed_node_stays_removed) {
    struct world *world = open_registry();
    remove_node(world, 3);
    for (enum node_standing state = NODE_ACTIVE; state < NODE_REMOVED; state++)
        expect_status(STATUS_INVALID, set_state(world, 3, state), "A removal is final");
    expect_status(STATUS_OK, set_state(world, 3, NODE_REMOVED), "A removal may be repeated");
    world_close(world);
}

TEST("merging.2", 2, registering_again_does_not_undo_a_removal) {
    struct world *world = open_registry();
    expect_id(world, (struct node_row){.instance_id = 104}, 4, "A new node gets the next ID");
    remove_node(world, 4);
    expect_id(world, (struct node_row){.instance_id = 104}, 4, "A removed node keeps its ID");
    expect_state(NODE_REMOVED, "A data directory that asks again keeps its state");
    expect_id(world, (struct node_row){.instance_id = 105, .node_id = 4}, 5,
              "The ID of a removed node is not used again");
    world_close(world);
}

TEST("merging.2", 0, a_gateway_that_leaves_is_removed_at_once) {
    struct world *world = open_registry();
    expect_id(world, (struct node_row){.instance_id = 104, .gateway = true}, 4, "A gateway joins");
    expect_status(STATUS_INVALID, set_state(world, 4, NODE_REMOVED),
                  "A gateway that was not told to leave must not be removed");
    for (int attempt = 0; attempt < 2; attempt++) {
        expect_status(STATUS_OK, set_state(world, 4, NODE_LEAVING),
                      "A gateway may be told to leave, and the request may be repeated");
        expect_state(NODE_REMOVED, "A gateway has no replicas to wait for");
    }
    world_close(world);
}

/* A row whose node_id is 0 is not registered. */
static void check_registration(struct world *world, struct node_row *rows, size_t count,
                               struct node_row *row) {
    struct node_row request = {.instance_id = row->instance_id, .node_id = draw_below(10)};
    request.standing = (enum node_standing)draw_below(NODE_REMOVED + 1);
    request.gateway = draw_chance(25) ? !row->gateway : row->gateway;
    note("assign_id {instance_id %llu, node_id %d, %s, gateway %d}",
         (unsigned long long)request.instance_id, (int)request.node_id,
         node_standing_name(request.standing), request.gateway);
    bool is_refused = row->node_id != 0 && request.gateway != row->gateway;
    expect_status(is_refused ? STATUS_INVALID : STATUS_OK, send_row(world, NODE_REGISTER, request),
                  "A known node is refused only if it has changed its role");
    if (is_refused) return;
    if (row->node_id == 0) {
        bool is_free = request.node_id > NODES;
        for (size_t i = 0; i < count; i++) {
            is_free &= rows[i].node_id != request.node_id;
            assert_holds(1, replied.node_id > NODES && replied.node_id != rows[i].node_id,
                         "a new data directory gets the ID %d, which another one has",
                         (int)replied.node_id);
        }
        row->node_id = is_free ? request.node_id : replied.node_id;
        row->gateway = request.gateway;
    }
    assert_model(2, row->node_id, replied.node_id);
    assert_model(2, row->gateway, replied.gateway);
    expect_state(row->standing, "A new node is active, and a known one keeps its state");
}

static void check_change(struct world *world, struct node_row *row, enum node_standing wanted) {
    enum node_standing next = wanted == NODE_LEAVING && row->gateway ? NODE_REMOVED : wanted;
    bool is_allowed = row->standing == NODE_REMOVED
                          ? next == NODE_REMOVED
                          : wanted != NODE_REMOVED || row->standing == NODE_LEAVING;
    note("change_state of %s %d, from %s to %s", row->gateway ? "gateway" : "node",
         (int)row->node_id, node_standing_name(row->standing), node_standing_name(wanted));
    enum status status = set_state(world, row->node_id, wanted);
    assert_model(3, is_allowed, status == STATUS_OK);
    if (!is_allowed) assert_status(STATUS_INVALID, status);
    if (is_allowed) expect_state(row->standing = next, "The state afterwards");
}

PROPERTY_TEST("merging.2", 2, the_registry_agrees_with_a_table_of_data_directories, 10) {
    struct node_row rows[] = {{.instance_id = 104},
                              {.instance_id = (UINT64_C(1) << 32) + 104},
                              {.instance_id = UINT64_MAX, .gateway = true},
                              {.instance_id = 5, .gateway = true}};
    struct world *world = open_registry();
    for (size_t i = 0; draw_more(i, 80); i++) {
        struct node_row *row = &draw_from(rows);
        if (row->node_id != 0 && draw_chance(60))
            check_change(world, row, (enum node_standing)draw_below(NODE_REMOVED + 1));
        else
            check_registration(world, rows, ARRAY_LEN(rows), row);
    }
    world_close(world);
}

/* ---- the steps of a merge, without a coordinator --------------------------------------------- */

enum { LEFT = RANGE_ID_FIRST, RIGHT = RANGE_ID_NEXT, BOUNDARY = 30 };

static struct world *open_two_ranges(uint64_t seed) {
    struct world *world = open_five(seed, 1);
    assert_status(STATUS_OK, split_and_wait(world, 1, BOUNDARY));
    write_all_keys(world);
    return world;
}

/* Otherwise the left range's leader would abort what it takes for an abandoned merge. */
static struct world *open_without_coordinators(void) {
    struct world *world = open_two_ranges(2);
    for (uint64_t node = 1; node <= NODES; node++)
        ranges_node_ranges(node_of(world, node))->merger = NULL;
    return world;
}

static uint64_t epoch_of(const struct world *world, uint64_t range) {
    return descriptor_of(world, range)->epoch;
}

static enum status send_step(struct world *world, uint64_t range, enum merge_step step,
                             uint64_t epoch) {
    Cairn__RangeMergeStep message = CAIRN__RANGE_MERGE_STEP__INIT;
    struct buf payload = BUF_INIT;
    message.step = step;
    message.key = rpc_bytes(descriptor_of(world, range)->start);
    message.epoch = epoch;
    message.right = RIGHT;
    rpc_pack(&payload, &message.base);
    return send_command(world, range == LEFT ? 0 : BOUNDARY, RANGE_MERGE_STEP, &payload);
}

static void take_step(struct world *world, uint64_t range, enum merge_step step) {
    expect_status(STATUS_OK, send_step(world, range, step, epoch_of(world, range)),
                  "A step for the range's epoch and phase is taken");
    sim_run(world->sim, 100 * NS_PER_MS);
}

TEST("merging.3", 4, a_delayed_freeze_does_not_freeze_a_range_again) {
    struct world *world = open_without_coordinators();
    uint64_t epoch = epoch_of(world, RIGHT);
    take_step(world, RIGHT, MERGE_FREEZE);
    take_step(world, RIGHT, MERGE_THAW);
    expect_status(STATUS_CONFLICT, send_step(world, RIGHT, MERGE_FREEZE, epoch),
                  "A freeze from an aborted merge names an old epoch, and must be rejected");
    world_close(world);
}

TEST("merging.3", 4, a_step_for_another_phase_is_rejected) {
    struct world *world = open_without_coordinators();
    take_step(world, LEFT, MERGE_ANNOUNCE);
    expect_status(STATUS_CONFLICT, send_step(world, LEFT, MERGE_FREEZE, epoch_of(world, LEFT)),
                  "A range that has announced a merge is in the wrong phase to be frozen");
    world_close(world);
}

TEST("merging.3", 4, a_step_for_a_later_epoch_has_to_wait) {
    struct world *world = open_without_coordinators();
    enum status status = send_step(world, RIGHT, MERGE_THAW, epoch_of(world, RIGHT) + 1);
    if (status != STATUS_DEADLINE) /* the router retries after BUSY */
        fail_msg("A replica that is behind the step's epoch cannot judge it yet, and must answer "
                 "BUSY, but the step ended with %s",
                 status_name(status));
    world_close(world);
}

/* As far as node 1 has applied. */
static Cairn__RangePromise question_now(const struct world *world) {
    Cairn__RangePromise question = CAIRN__RANGE_PROMISE__INIT;
    const struct ranges *ranges = ranges_of(world, 1);
    question.left = LEFT;
    question.left_index = replica_raft_status(ranges_find(ranges, LEFT)->replica).applied;
    question.right = RIGHT;
    question.right_index = replica_raft_status(ranges_find(ranges, RIGHT)->replica).applied;
    return question;
}

/* Asks for half a second, which is time enough to flush. */
static bool promises(struct world *world, uint64_t node, Cairn__RangePromise question) {
    for (int i = 0; i < 50; i++) {
        if (ranges_promise(ranges_node_ranges(node_of(world, node)), &question, NULL) == STATUS_OK)
            return true;
        sim_run(world->sim, 10 * NS_PER_MS);
    }
    return false;
}

TEST("merging.4", 5, a_node_promises_only_while_the_merge_is_announced_and_frozen) {
    struct world *world = open_without_coordinators();
    take_step(world, LEFT, MERGE_ANNOUNCE);
    if (promises(world, 2, question_now(world)))
        fail_msg("A node promised while the right range was not frozen, and could still change");
    take_step(world, RIGHT, MERGE_FREEZE);
    if (!promises(world, 2, question_now(world)))
        fail_msg("A node that has the announcement and the freeze never promised");
    if (promises(world, 4, question_now(world))) fail_msg("A node without replicas promised");
    take_step(world, LEFT, MERGE_RELEASE);
    if (promises(world, 2, question_now(world)))
        fail_msg("A node promised after the merge was aborted");
    world_close(world);
}

TEST("merging.4", 5, a_node_promises_only_what_it_has_flushed) {
    struct world *world = open_without_coordinators();
    take_step(world, LEFT, MERGE_ANNOUNCE);
    take_step(world, RIGHT, MERGE_FREEZE);
    Cairn__RangePromise left_ahead = question_now(world), right_ahead = left_ahead;
    left_ahead.left_index++;
    right_ahead.right_index++;
    if (promises(world, 2, right_ahead))
        fail_msg("A node promised before it had flushed the right range up to right_index");
    if (promises(world, 2, left_ahead))
        fail_msg("A node promised before it had flushed the left range up to left_index");
    world_close(world);
}

static void check_random_step(struct world *world) {
    static const struct transition {
        const char *name;
        enum merge_step step;
        uint64_t range;
        enum range_phase from, to;
    } transitions[] = {{"MERGE_ANNOUNCE", MERGE_ANNOUNCE, LEFT, RANGE_SERVING, RANGE_ABSORBING},
                       {"MERGE_RELEASE", MERGE_RELEASE, LEFT, RANGE_ABSORBING, RANGE_RELEASING},
                       {"MERGE_FORGET", MERGE_FORGET, LEFT, RANGE_RELEASING, RANGE_SERVING},
                       {"MERGE_FREEZE", MERGE_FREEZE, RIGHT, RANGE_SERVING, RANGE_FROZEN},
                       {"MERGE_FORESTALL", MERGE_FORESTALL, RIGHT, RANGE_SERVING, RANGE_SERVING},
                       {"MERGE_THAW", MERGE_THAW, RIGHT, RANGE_FROZEN, RANGE_SERVING}};
    struct transition step = draw_from(transitions);
    uint64_t epoch = epoch_of(world, step.range);
    uint64_t epochs[] = {epoch,     epoch,     epoch,
                         epoch,     epoch,     epoch - 1,
                         epoch - 1, epoch + 1, epoch + (UINT64_C(1) << 32)};
    uint64_t sent_for = draw_from(epochs);
    enum range_phase phase = descriptor_of(world, step.range)->phase;
    bool is_taken = sent_for == epoch && phase == step.from;
    if (is_taken && step.step == MERGE_ANNOUNCE &&
        descriptor_of(world, RIGHT)->phase == RANGE_FROZEN)
        return; /* the caller of check_step refuses that */
    note("%s for epoch %llu; the range has epoch %d, and is %sin the step's phase", step.name,
         (unsigned long long)sent_for, (int)epoch, phase == step.from ? "" : "not ");
    enum status status = send_step(world, step.range, step.step, sent_for);
    if (status == STATUS_DEADLINE) status = STATUS_BUSY; /* which the router has retried */
    assert_status(is_taken ? STATUS_OK : sent_for > epoch ? STATUS_BUSY : STATUS_CONFLICT, status);
    sim_run(world->sim, 20 * NS_PER_MS);
    assert_model(4, epoch + is_taken, epoch_of(world, step.range));
    assert_model(4, is_taken ? step.to : phase, descriptor_of(world, step.range)->phase);
}

PROPERTY_TEST("merging.3", 4, a_step_is_taken_only_at_its_epoch_and_in_its_phase, 4) {
    struct world *world = open_without_coordinators();
    for (size_t i = 0; draw_more(i, 40); i++)
        check_random_step(world);
    world_close(world);
}

/* Each bit of `faults` breaks one condition of the promise. */
RANDOM_TEST("merging.4", 5, a_node_promises_only_if_every_condition_holds) {
    enum { NO_LEFT = 1, NO_RIGHT = 2, LEFT_AHEAD = 4, RIGHT_AHEAD = 8, COMBINATIONS = 16 };
    struct world *world = open_without_coordinators();
    take_step(world, LEFT, MERGE_ANNOUNCE);
    take_step(world, RIGHT, MERGE_FREEZE);
    for (int frozen_again = 0; frozen_again <= 1; frozen_again++) {
        for (unsigned faults = 0; faults < (frozen_again ? 1 : COMBINATIONS); faults++) {
            Cairn__RangePromise question = question_now(world);
            if (faults & NO_LEFT) question.left = 99;
            if (faults & NO_RIGHT) question.right = 99;
            question.left_index += (faults & LEFT_AHEAD) != 0;
            question.right_index += (faults & RIGHT_AHEAD) != 0;
            if (promises(world, 2, question) != (faults == 0 && !frozen_again))
                fail_msg("can_promise is wrong for a left replica that is %s and a right one that "
                         "is %s%s",
                         faults & NO_LEFT      ? "missing"
                         : faults & LEFT_AHEAD ? "behind"
                                               : "flushed",
                         faults & NO_RIGHT      ? "missing"
                         : faults & RIGHT_AHEAD ? "behind"
                                                : "flushed",
                         frozen_again ? ", but frozen for a later merge" : "");
        }
        take_step(world, RIGHT, MERGE_THAW);
        take_step(world, RIGHT, MERGE_FREEZE);
    }
    world_close(world);
}

/* ---- whole merges ---------------------------------------------------------------------------- */

TEST("merging.5", 6, a_merged_range_serves_the_keys_of_both) {
    struct world *world = open_two_ranges(1);
    expect_status(STATUS_OK, merge_and_wait(world, LEFT, RIGHT),
                  "A merge commits once every replica has promised");
    expect_holders(world, LEFT, 123);
    assert_int_equal(0, holders_of(world, RIGHT));
    check_histories(world, 1);
    world_close(world);
}

TEST("merging.5", 6, a_merge_is_aborted_if_any_replica_does_not_promise) {
    for (uint64_t away = 1; away <= NODES; away++) {
        struct world *world = open_two_ranges(9);
        uint64_t leader = away % NODES + 1;
        if (leader_of(world, LEFT) != leader) {
            const struct ranges *ranges = ranges_of(world, leader_of(world, LEFT));
            assert_status(STATUS_OK, replica_hand_over(ranges_find(ranges, LEFT)->replica, leader));
            sim_run(world->sim, NS_PER_S);
        }
        begin_merge(world, LEFT, RIGHT);
        crash(world, away);
        assert_true(sim_run_until(world->sim, is_merged, world, 20 * NS_PER_S));
        if (world->joiner.status == STATUS_OK)
            fail_msg("The merge committed without the promise of node %d, which was down. It may "
                     "lack writes of the right range, and would serve their keys after the merge",
                     (int)away);
        expect_status(STATUS_OK, ask_and_wait(&world->clients[0], leader, BOUNDARY, true),
                      "After an aborted merge the right range serves again");
        world_close(world);
    }
}
