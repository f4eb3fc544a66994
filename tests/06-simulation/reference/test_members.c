/* test_members.c - durable replicas while the members of their group change. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "harness.h"
#include "mem.h"
#include "troupe.h"

enum {
    FIRST_THREE = NODE(1) | NODE(2) | NODE(3),
    WITH_4_FOR_3 = NODE(1) | NODE(2) | NODE(4),
    LAST_THREE = NODE(4) | NODE(5) | NODE(6)
};
#define SLEEP_AFTER_NS (500 * NS_PER_MS)

static struct troupe *start_three(const struct troupe *options) {
    struct troupe *troupe = troupe_start(options, 3);
    troupe_write(troupe, 5);
    troupe_settle(troupe, FIRST_THREE);
    return troupe;
}

static void let_lead(struct troupe *troupe, uint64_t node) {
    for (int tries = 0; troupe_leader(troupe) != &troupe->nodes[node]; tries++) {
        assert_true(tries < 20);
        if (troupe_leader(troupe))
            assert_status(STATUS_OK, replica_hand_over(troupe_leader(troupe)->replica, node));
        sim_run(troupe->sim, 100 * NS_PER_MS);
    }
}

/* ---- changes -------------------------------------------------------------------------------- */

TEST("4", 0, a_group_grows_from_one_to_three_to_five_and_shrinks_to_another_one) {
    struct troupe *troupe = troupe_start(&(struct troupe){.seed = 1}, 1);
    const unsigned steps[] = {FIRST_THREE, FIRST_THREE | NODE(4) | NODE(5),
                              NODE(3) | NODE(4) | NODE(5), NODE(5)};
    for (size_t i = 0; i < ARRAY_LEN(steps); i++) {
        troupe_write(troupe, 10);
        troupe_settle(troupe, steps[i]);
    }
    troupe_restart(troupe, 5, LOSE_ALL_UNSYNCED);
    troupe_write(troupe, 1);
    troupe_settle(troupe, NODE(5));
    troupe_free(troupe);
}

TEST("4", 0, a_leader_is_replaced_under_writes) {
    struct troupe *troupe = start_three(&(struct troupe){.seed = 2, .flush_log_bytes = 2048});
    let_lead(troupe, 3);
    uint64_t before = troupe->keys_acknowledged;
    troupe->keys_wanted = UINT64_MAX;
    troupe_settle(troupe, WITH_4_FOR_3);
    assert_true(troupe->keys_acknowledged > before + 3);
    troupe_free(troupe);
}

TEST("4", 0, a_learner_gets_a_snapshot_although_the_log_reaches_back_to_its_first_entry) {
    struct troupe *troupe = start_three(&(struct troupe){.seed = 3});
    troupe->learners = NODE(4);
    troupe_settle(troupe, FIRST_THREE);
    assert_int_equal(0, log_store_group(troupe_leader(troupe)->log, TROUPE_GROUP)->log_start_index);
    assert_true(log_store_group(troupe->nodes[4].log, TROUPE_GROUP)->log_start_index > 5);
    troupe_free(troupe);
}

static void note_status(struct proposal *proposal, enum status status, uint64_t index) {
    (void)index;
    *(enum status *)proposal->arg = status;
}

TEST("4", 0, a_change_is_refused_until_the_last_one_is_applied) {
    struct troupe *troupe = start_three(&(struct troupe){.seed = 4});
    struct replica *leader = troupe_leader(troupe)->replica;
    struct replicator *replicator = replica_replicator(leader);
    struct raft_configuration members = *replica_configuration(leader);
    enum status outcomes[2] = {STATUS_IO, STATUS_IO};
    struct proposal changes[2];
    troupe->wanted = 0;
    for (size_t i = 0; i < 2; i++) {
        members.members[members.count++] = (struct raft_member){4 + i, 0, RAFT_LEARNER};
        changes[i] =
            (struct proposal){.members = &members, .done = note_status, .arg = &outcomes[i]};
        replicator->ops->propose(replicator, &changes[i]);
    }
    sim_run(troupe->sim, NS_PER_S);
    assert_status(STATUS_OK, outcomes[0]);
    assert_status(STATUS_BUSY, outcomes[1]);
    assert_int_equal(4, replica_configuration(leader)->count);
    troupe_free(troupe);
}

TEST("4", 0, a_change_that_is_cut_off_the_log_is_taken_back_also_after_a_restart) {
    struct troupe *troupe = start_three(&(struct troupe){.seed = 5});
    struct troupe_node *old = troupe_leader(troupe);
    old->cut = true;
    troupe->learners = NODE(4);
    sim_run(troupe->sim, 50 * NS_PER_MS);
    troupe->learners = 0;
    troupe_restart(troupe, old->id, LOSE_ALL_UNSYNCED);
    assert_int_equal(4, replica_configuration(old->replica)->count);
    troupe_write(troupe, 3);
    old->cut = false;
    troupe_settle(troupe, FIRST_THREE);
    troupe_restart(troupe, old->id, LOSE_ALL_UNSYNCED);
    assert_int_equal(3, replica_configuration(old->replica)->count);
    assert_int_equal(0, troupe->nodes[4].births);
    troupe_free(troupe);
}

TEST("4", 0, the_members_are_remembered_when_their_entries_are_compacted_away) {
    struct troupe *troupe = start_three(&(struct troupe){.seed = 6, .flush_log_bytes = 2048});
    troupe_settle(troupe, WITH_4_FOR_3);
    struct raft_configuration members = *replica_configuration(troupe->nodes[1].replica);
    uint64_t changed_at = replica_raft_status(troupe->nodes[1].replica).last_index;
    troupe_write(troupe, 250);
    troupe_restart(troupe, 1, LOSE_ALL_UNSYNCED);
    assert_true(log_store_group(troupe->nodes[1].log, TROUPE_GROUP)->log_start_index > changed_at);
    assert_true(
        raft_configuration_equal(&members, replica_configuration(troupe->nodes[1].replica)));
    troupe_free(troupe);
}

TEST("4", 0, leadership_is_not_handed_to_a_learner) {
    struct troupe *troupe = troupe_start(&(struct troupe){.seed = 7, .learners = NODE(2)}, 1);
    struct raft_progress_view peer;
    troupe_settle(troupe, NODE(1));
    assert_int_equal(1, replica_progress(troupe->nodes[1].replica, &peer, 1));
    assert_int_equal(RAFT_LEARNER, peer.suffrage);
    sim_run(troupe->sim, 100 * NS_PER_MS);
    assert_status(STATUS_UNAVAILABLE, replica_hand_over(troupe->nodes[1].replica, 2));
    troupe_free(troupe);
}

static bool has_four_voters(void *arg) {
    const struct troupe_node *leader = troupe_leader(arg);
    if (!leader || replica_changes_members(leader->replica)) return false;
    const struct raft_member *last =
        raft_configuration_find(replica_configuration(leader->replica), 4);
    return last && last->suffrage == RAFT_VOTER;
}

TEST("4", 0, a_voter_that_has_never_heard_of_its_group_gives_the_vote_that_is_needed) {
    struct troupe *troupe = start_three(&(struct troupe){.seed = 8, .hasty = true});
    troupe->nodes[4].cut = true;
    troupe->wanted = FIRST_THREE | NODE(4);
    troupe_until(troupe, has_four_voters, "the promotion");
    sim_crash(troupe->sim, troupe_leader(troupe)->id, LOSE_NONE);
    troupe->nodes[4].cut = false;
    troupe_write(troupe, 1);
    troupe_settle(troupe, troupe->wanted);
    troupe_free(troupe);
}

static bool is_joint(void *troupe) {
    return raft_configuration_is_joint(
        replica_configuration(((struct troupe *)troupe)->nodes[1].replica));
}

TEST("4", 0, a_leader_that_has_forgotten_its_commit_index_fills_the_voter_that_it_needs) {
    struct troupe *troupe = troupe_start(&(struct troupe){.seed = 18, .hasty = true}, 1);
    troupe->nodes[2].cut = true;
    troupe->wanted = NODE(1) | NODE(2);
    troupe_until(troupe, is_joint, "the promotion");
    sim_run(troupe->sim, 20 * NS_PER_MS);
    troupe_restart(troupe, 1, LOSE_ALL_UNSYNCED);
    assert_int_equal(0, replica_raft_status(troupe->nodes[1].replica).commit);
    troupe->nodes[2].cut = false;
    troupe_write(troupe, 1);
    troupe_settle(troupe, troupe->wanted);
    troupe_free(troupe);
}

/* ---- replicas that are removed -------------------------------------------------------------- */

TEST("4", 0, a_removed_node_joins_again_as_another_replica) {
    struct troupe *troupe = start_three(&(struct troupe){.seed = 9});
    troupe_settle(troupe, NODE(1) | NODE(2));
    troupe_write(troupe, 5);
    troupe_settle(troupe, FIRST_THREE);
    assert_int_equal(4, replica_id(troupe->nodes[3].replica));
    troupe_restart(troupe, 3, LOSE_ALL_UNSYNCED);
    troupe_settle(troupe, FIRST_THREE);
    assert_int_equal(1, troupe->nodes[3].births);
    troupe_free(troupe);
}

TEST("4", 0, a_node_that_was_removed_and_added_while_it_was_away_gives_up_its_old_replica) {
    struct troupe *troupe = start_three(&(struct troupe){.seed = 10, .hasty = true});
    sim_crash(troupe->sim, 3, LOSE_NONE);
    troupe_settle(troupe, NODE(1) | NODE(2));
    troupe_settle(troupe, FIRST_THREE);
    troupe_up(troupe, 3);
    troupe_settle(troupe, FIRST_THREE);
    assert_int_equal(4, replica_id(troupe->nodes[3].replica));
    troupe_free(troupe);
}

TEST("4", 0, a_removed_node_that_comes_back_unseats_nobody_and_gives_up_its_replica) {
    struct troupe *troupe = start_three(&(struct troupe){.seed = 11});
    troupe->nodes[3].cut = true;
    troupe_settle(troupe, WITH_4_FOR_3);
    sim_run(troupe->sim, 2 * NS_PER_S);
    uint64_t term = replica_raft_status(troupe_leader(troupe)->replica).term;
    troupe->nodes[3].cut = false;
    troupe_settle(troupe, WITH_4_FOR_3);
    assert_int_equal(term, replica_raft_status(troupe_leader(troupe)->replica).term);
    troupe_free(troupe);
}

TEST("4", 0, tombstones_tell_a_node_of_its_removal_when_all_whom_it_knew_have_gone) {
    struct troupe *troupe = start_three(&(struct troupe){.seed = 12});
    sim_crash(troupe->sim, 3, LOSE_NONE);
    troupe_settle(troupe, WITH_4_FOR_3);
    troupe_settle(troupe, LAST_THREE);
    sim_run(troupe->sim, 20 * NS_PER_S);
    troupe_up(troupe, 3);
    troupe_settle(troupe, LAST_THREE);
    troupe_free(troupe);
}

static bool third_sleeps(void *arg) {
    return replica_raft_status(((struct troupe *)arg)->nodes[3].replica).asleep;
}

TEST("4", 0, a_replica_that_has_slept_through_its_removal_learns_of_it) {
    struct troupe *troupe = start_three(
        &(struct troupe){.seed = 13, .neighbour = true, .sleep_after_ns = SLEEP_AFTER_NS});
    let_lead(troupe, 1);
    troupe_until(troupe, third_sleeps, "sleep");
    troupe->nodes[3].deaf = true;
    troupe_settle(troupe, NODE(1) | NODE(2));
    troupe->nodes[3].deaf = false;
    troupe_settle(troupe, NODE(1) | NODE(2));
    troupe_free(troupe);
}

TEST("4", 0, a_node_that_shares_no_group_any_more_is_sent_nothing) {
    struct troupe *troupe =
        start_three(&(struct troupe){.seed = 14, .sleep_after_ns = SLEEP_AFTER_NS});
    troupe_settle(troupe, WITH_4_FOR_3);
    sim_run(troupe->sim, 20 * NS_PER_S);
    uint64_t to_gone = troupe->nodes[3].received, to_new = troupe->nodes[4].received;
    sim_run(troupe->sim, NS_PER_S);
    assert_int_equal(to_gone, troupe->nodes[3].received);
    assert_true(troupe->nodes[4].received > to_new);
    assert_true(replica_raft_status(troupe->nodes[4].replica).asleep);
    troupe_free(troupe);
}

TEST("4", 0, a_group_that_sleeps_without_its_learner_wakes_when_that_node_starts) {
    struct troupe *troupe =
        start_three(&(struct troupe){.seed = 15, .sleep_after_ns = SLEEP_AFTER_NS});
    sim_crash(troupe->sim, 4, LOSE_NONE);
    troupe->learners = NODE(4);
    troupe_settle(troupe, FIRST_THREE);
    troupe_until(troupe, third_sleeps, "sleep");
    troupe_up(troupe, 4);
    troupe_settle(troupe, FIRST_THREE);
    troupe_free(troupe);
}

/* ---- crashes -------------------------------------------------------------------------------- */

/* A step: some node has written to its log, synced it, applied something, or lost its replica. */
struct step_counter {
    struct troupe *troupe;
    uint64_t seen, left;
};

static bool has_taken_steps(void *arg) {
    struct step_counter *counter = arg;
    uint64_t sum = 0;
    for (uint64_t id = 1; id <= 4; id++) {
        const struct troupe_node *node = &counter->troupe->nodes[id];
        sum += log_store_end(node->log) + log_store_synced(node->log) + troupe_staged_files(node);
        if (node->replica) sum += replica_raft_status(node->replica).applied;
    }
    if (sum != counter->seen) counter->left--;
    counter->seen = sum;
    return counter->left == 0 || troupe_is_settled(counter->troupe);
}

/* False: the change was over before. */
static bool crash_in_a_change(unsigned from, unsigned to, uint64_t node, uint64_t step) {
    struct troupe *troupe = start_three(&(struct troupe){.seed = 16});
    troupe_settle(troupe, from);
    struct step_counter counter = {.troupe = troupe, .left = step};
    troupe->wanted = to;
    assert_true(sim_run_until(troupe->sim, has_taken_steps, &counter, 60 * NS_PER_S));
    troupe_restart(troupe, node, step % 2 ? LOSE_SOME : LOSE_ALL_UNSYNCED);
    troupe_write(troupe, 1);
    troupe_settle(troupe, to);
    troupe_free(troupe);
    return counter.left == 0;
}

static void crash_at_each_step(unsigned from, unsigned to, uint64_t node) {
    uint64_t step = 1;
    harness_limit(60000);
    while (crash_in_a_change(from, to, node, step))
        step++;
    assert_true(step > 20);
}

TEST("4", 0, a_change_survives_a_crash_of_each_node_at_each_step) {
    for (uint64_t node = 1; node <= 4; node++)
        crash_at_each_step(FIRST_THREE, WITH_4_FOR_3, node);
}

TEST("4", 0, an_erasure_never_strikes_the_replica_that_follows_whenever_its_node_crashes) {
    crash_at_each_step(NODE(1) | NODE(2), FIRST_THREE, 3);
}

TEST("4", 0, a_tombstone_gives_its_erasure_up_with_the_next_flush) {
    struct troupe *troupe = start_three(&(struct troupe){.seed = 17, .flush_log_bytes = 1});
    troupe_settle(troupe, NODE(1) | NODE(2));
    sim_run(troupe->sim, 3 * NS_PER_S);
    troupe_restart(troupe, 3, LOSE_ALL_UNSYNCED);
    const struct group_state *tombstone = log_store_group(troupe->nodes[3].log, TROUPE_GROUP);
    assert_int_equal(GROUP_ERASED, tombstone->standing);
    assert_int_equal(0, tombstone->erasure.len);
    troupe_settle(troupe, NODE(1) | NODE(2));
    troupe_free(troupe);
}

static void misbehave(struct troupe *troupe) {
    struct prng *prng = sim_prng(troupe->sim);
    uint64_t id = 1 + prng_below(prng, TROUPE_NODES);
    switch (prng_below(prng, 8)) {
    case 0:
    case 1:
        troupe_restart(troupe, id, (enum crash_loss)prng_below(prng, 3));
        break;
    case 2:
        troupe->nodes[id].cut = true;
        break;
    case 3:
        for (id = 1; id <= TROUPE_NODES; id++)
            troupe->nodes[id].cut = false;
        break;
    case 4:
        troupe->loss_percent = prng_below(prng, 2) ? 15 : 0;
        troupe->keys_wanted = prng_below(prng, 3) ? UINT64_MAX : 0;
        break;
    default:
        troupe->wanted = (unsigned)(1 + prng_below(prng, (1 << TROUPE_NODES) - 1)) << 1;
        troupe->hasty = prng_below(prng, 2);
    }
    sim_run(troupe->sim, prng_below(prng, 600 * NS_PER_MS));
}

static void run_seed(uint64_t seed) {
    printf("seed %" PRIu64 "\n", seed);
    fflush(stdout);
    struct troupe *troupe =
        start_three(&(struct troupe){.seed = seed,
                                     .neighbour = seed % 4 < 2,
                                     .sleep_after_ns = seed % 2 * 200 * NS_PER_MS,
                                     .flush_log_bytes = seed % 3 * 2048,
                                     .work_ns = seed % 5 * 10 * NS_PER_MS});
    troupe->keys_wanted = UINT64_MAX;
    for (int i = 0; i < 50; i++)
        misbehave(troupe);
    for (uint64_t id = 1; id <= TROUPE_NODES; id++)
        troupe->nodes[id].cut = false;
    troupe->loss_percent = 0;
    troupe_write(troupe, 1);
    troupe_settle(troupe, troupe->wanted);
    for (uint64_t id = 1; id <= TROUPE_NODES; id++)
        assert_true(sim_is_up(troupe->sim, id));
    troupe_free(troupe);
}

static uint64_t from_environment(const char *name, uint64_t otherwise) {
    return getenv(name) ? strtoull(getenv(name), NULL, 10) : otherwise;
}

/* CAIRN_SEEDS=5000 runs so many, from CAIRN_SEED on. */
TEST("4", 0, no_acknowledged_write_is_lost_among_changes_crashes_and_lost_messages) {
    uint64_t first = from_environment("CAIRN_SEED", 1), count = from_environment("CAIRN_SEEDS", 20);
    harness_limit((unsigned)(2000 * count));
    for (uint64_t seed = first; seed < first + count; seed++)
        run_seed(seed);
}
