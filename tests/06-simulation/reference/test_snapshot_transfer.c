/* test_snapshot_transfer.c - snapshots on their way: chunks that are lost, slow or
 * late, and a replica that is destroyed meanwhile. */
#include "harness.h"
#include "raft_message.pb-c.h"
#include "rpc.h"
#include "troupe.h"

enum { KEYS = 12, VALUE_BYTES = 256 * 1024, CHUNKS_MAX = 64 };

/* All chunks that were sent, and what becomes of some. */
struct tap {
    uint64_t trouble_at; /* sequence number */
    enum chunk_fate trouble;
    int troubles;
    struct buf chunks[CHUNKS_MAX];
    size_t count, beginnings;
    uint64_t sequence;
};

static enum chunk_fate listen_in(struct troupe *troupe, uint64_t from, uint64_t to,
                                 struct slice bytes) {
    struct tap *tap = troupe->arg;
    struct arena arena;
    (void)from, (void)to;
    arena_init(&arena, 0);
    tap->sequence =
        ((const SnapshotChunk *)rpc_unpack(&snapshot_chunk__descriptor, bytes, &arena))->sequence;
    arena_deinit(&arena);
    if (tap->count < CHUNKS_MAX) buf_append_slice(&tap->chunks[tap->count++], bytes);
    tap->beginnings += tap->sequence == 0;
    if (tap->sequence != tap->trouble_at || tap->troubles == 0) return CHUNK_ARRIVES;
    tap->troubles--;
    return tap->trouble;
}

/* Node 1 has three megabytes, and node 2 is wanted as a learner. */
static struct troupe *start_filling(struct troupe options, struct tap *tap) {
    options.value_bytes = VALUE_BYTES;
    options.on_chunk = listen_in;
    options.arg = tap;
    struct troupe *troupe = troupe_start(&options, 1);
    troupe_write(troupe, KEYS);
    troupe->wanted = NODE(1);
    troupe->learners = NODE(2);
    return troupe;
}

static void finish(struct troupe *troupe) {
    struct tap *tap = troupe->arg;
    for (size_t i = 0; i < tap->count; i++)
        buf_deinit(&tap->chunks[i]);
    troupe_free(troupe);
}

static void assert_resumed(struct tap tap) {
    struct troupe *troupe = start_filling((struct troupe){.seed = 1}, &tap);
    troupe_settle(troupe, NODE(1));
    troupe_write(troupe, 1);
    troupe_settle(troupe, NODE(1));
    assert_int_equal(0, tap.troubles);
    assert_int_equal(1, tap.beginnings);
    finish(troupe);
}

TEST("4", 0, a_snapshot_goes_on_where_it_stopped_when_the_link_was_down_for_seconds) {
    assert_resumed((struct tap){.trouble_at = 3, .trouble = CHUNK_IS_LOST, .troubles = 15});
}

static bool has_second_replica(void *arg) {
    return ((struct troupe *)arg)->nodes[2].replica != NULL;
}

/* As when the sender has not applied a split yet, and the other keys are another group's here. */
TEST("4", 0, a_snapshot_with_keys_that_the_replica_does_not_hold_is_refused) {
    struct tap tap = {.trouble_at = 0, .trouble = ANSWER_IS_LOST, .troubles = 1};
    struct troupe *troupe = start_filling((struct troupe){.seed = 1}, &tap);
    troupe_until(troupe, has_second_replica, "node 2 has a replica");
    struct replica *replica = troupe->nodes[2].replica;
    replica_set_data(replica, &(struct data_span){REPLICA_LOCAL_KEYS_END, SLICE_LITERAL("\x02")},
                     1);
    sim_run(troupe->sim, 5 * NS_PER_S);
    assert_true(tap.beginnings > 1);
    assert_int_equal(0, replica_raft_status(replica).applied);
    replica_set_data(replica, &(struct data_span){REPLICA_LOCAL_KEYS_END, SLICE_LITERAL("\xff")},
                     1);
    troupe_settle(troupe, NODE(1));
    finish(troupe);
}

TEST("4", 0, a_snapshot_goes_on_when_an_answer_is_lost) {
    assert_resumed((struct tap){.trouble_at = 3, .trouble = ANSWER_IS_LOST, .troubles = 2});
}

TEST("4", 0, a_snapshot_is_not_sent_again_when_the_answer_to_its_last_chunk_is_lost) {
    assert_resumed((struct tap){.trouble_at = KEYS / 2, .trouble = ANSWER_IS_LOST, .troubles = 3});
}

static bool is_half_way(void *troupe) {
    return ((struct tap *)((struct troupe *)troupe)->arg)->sequence == 3;
}

TEST("4", 0, a_snapshot_begins_anew_for_a_node_that_has_restarted) {
    struct tap tap = {0};
    struct troupe *troupe = start_filling((struct troupe){.seed = 2}, &tap);
    troupe_until(troupe, is_half_way, "half of the snapshot");
    troupe_restart(troupe, 2, LOSE_SOME);
    troupe_settle(troupe, NODE(1));
    assert_int_equal(2, tap.beginnings);
    finish(troupe);
}

TEST("4", 0, all_snapshots_of_a_node_share_its_rate) {
    struct tap tap = {0};
    struct troupe *troupe =
        start_filling((struct troupe){.seed = 3, .snapshot_bytes_per_s = 4 * VALUE_BYTES}, &tap);
    uint64_t start_ns = sim_now_ns(troupe->sim);
    troupe->learners |= NODE(3);
    troupe_settle(troupe, NODE(1));
    assert_in_range((sim_now_ns(troupe->sim) - start_ns) / NS_PER_MS, 5500, 8000);
    finish(troupe);
}

TEST("4", 0, the_log_is_kept_for_a_follower_whose_snapshot_takes_long) {
    struct tap tap = {0};
    struct troupe *troupe = start_filling((struct troupe){.seed = 4,
                                                          .flush_log_bytes = 1024,
                                                          .snapshot_bytes_per_s = 4 * VALUE_BYTES},
                                          &tap);
    troupe->value_bytes = 100;
    troupe->keys_wanted = UINT64_MAX;
    troupe_settle(troupe, NODE(1));
    assert_int_equal(1, tap.beginnings);
    finish(troupe);
}

static void send_all_again(struct troupe *troupe, enum status expected) {
    const struct tap *tap = troupe->arg;
    struct error error;
    uint64_t next;
    for (size_t i = 0; i < tap->count; i++)
        assert_status(expected,
                      replica_set_receive_chunk(troupe->nodes[2].set, 1, buf_slice(&tap->chunks[i]),
                                                &next, &error));
}

TEST("4", 0, a_leader_of_an_earlier_term_is_told_so_and_not_that_its_chunks_are_malformed) {
    struct tap tap = {0};
    struct troupe *troupe = start_filling((struct troupe){.seed = 7}, &tap);
    troupe_until(troupe, is_half_way, "half of the snapshot");
    troupe->on_chunk = NULL;
    troupe_restart(troupe, 1, LOSE_NONE);
    troupe_settle(troupe, NODE(1));
    send_all_again(troupe, STATUS_NOT_LEADER);
    finish(troupe);
}

TEST("4", 0, a_node_that_has_restarted_says_that_it_lacks_the_beginning_of_the_snapshot) {
    struct tap tap = {0};
    struct error error;
    uint64_t next;
    struct troupe *troupe = start_filling((struct troupe){.seed = 8}, &tap);
    troupe_until(troupe, is_half_way, "half of the snapshot");
    troupe_restart(troupe, 2, LOSE_NONE);
    assert_status(STATUS_NOT_FOUND,
                  replica_set_receive_chunk(troupe->nodes[2].set, 1,
                                            buf_slice(&tap.chunks[tap.count - 1]), &next, &error));
    assert_non_null(strstr(error.message, "first chunk"));
    finish(troupe);
}

TEST("4", 0, an_old_snapshot_neither_brings_a_removed_replica_back_nor_fills_a_later_one) {
    struct tap tap = {0};
    struct troupe *troupe = start_filling((struct troupe){.seed = 5}, &tap);
    troupe_settle(troupe, NODE(1));
    troupe->on_chunk = NULL;
    troupe->learners = 0;
    troupe_settle(troupe, NODE(1));
    send_all_again(troupe, STATUS_NOT_FOUND);
    troupe_restart(troupe, 2, LOSE_NONE);
    send_all_again(troupe, STATUS_NOT_FOUND);
    troupe_write(troupe, 1);
    troupe->learners = NODE(2);
    troupe_settle(troupe, NODE(1));
    send_all_again(troupe, STATUS_NOT_FOUND);
    troupe_settle(troupe, NODE(1));
    assert_int_equal(2, troupe->nodes[2].births);
    finish(troupe);
}

/* ---- destroyed meanwhile -------------------------------------------------------------------- */

static void note_gone(void *gone) { *(bool *)gone = true; }
static bool is_gone(void *gone) { return *(bool *)gone; }

static void destroy_when(bool (*condition)(void *troupe)) {
    struct tap tap = {0};
    bool gone = false;
    struct troupe *troupe =
        start_filling((struct troupe){.seed = 6, .work_ns = 30 * NS_PER_MS}, &tap);
    troupe_until(troupe, condition, "the moment");
    replica_destroy(troupe->nodes[2].replica, note_gone, &gone);
    troupe->nodes[2].replica = NULL;
    assert_true(sim_run_until(troupe->sim, is_gone, &gone, NS_PER_S));
    troupe->learners = 0;
    troupe_settle(troupe, NODE(1));
    troupe_restart(troupe, 2, LOSE_ALL_UNSYNCED);
    troupe_settle(troupe, NODE(1));
    finish(troupe);
}

TEST("4", 0, a_replica_that_receives_a_snapshot_is_destroyed_without_a_trace) {
    destroy_when(is_half_way);
}

static bool is_installing(void *arg) {
    const struct group_state *state =
        log_store_group(((struct troupe *)arg)->nodes[2].log, TROUPE_GROUP);
    return state && state->snapshot_index > 0;
}

TEST("4", 0, a_replica_that_installs_a_snapshot_is_destroyed_without_a_trace) {
    destroy_when(is_installing);
}
