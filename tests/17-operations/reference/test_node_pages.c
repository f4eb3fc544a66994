/* test_node_pages.c - what a node says of itself, made of statuses written by hand
 * (node_pages.h). */
#include "harness.h"
#include "mem.h"
#include "node_pages.h"

/* Node 1, which leads groups 1 and 2 and follows in group 3. */
struct situation {
    NodeStatus status;
    GroupStatus groups[3], *group_pointers[3];
    FollowerStatus followers[4], *follower_pointers[4];
    struct arena arena;
};

static void follow(struct situation *s, size_t at, uint64_t node_id, uint64_t match_index) {
    follower_status__init(&s->followers[at]);
    s->followers[at].node_id = node_id;
    s->followers[at].match_index = match_index;
    s->followers[at].active = true;
    s->follower_pointers[at] = &s->followers[at];
}

static void situation_init(struct situation *s) {
    arena_init(&s->arena, 0);
    node_status__init(&s->status);
    s->status.node_id = 1;
    s->status.cluster_id = 77;
    s->status.groups = s->group_pointers;
    s->status.n_groups = 3;
    for (size_t i = 0; i < 3; i++) {
        group_status__init(&s->groups[i]);
        s->groups[i].group = i + 1;
        s->groups[i].leader = i < 2 ? 1 : 3;
        s->groups[i].last_index = 100;
        s->groups[i].commit_index = 90;
        s->groups[i].applied_index = 88;
        s->groups[i].followers = &s->follower_pointers[2 * i];
        s->groups[i].n_followers = i < 2 ? 2 : 0;
        s->group_pointers[i] = &s->groups[i];
    }
    follow(s, 0, 2, 100);
    follow(s, 1, 3, 99);
    follow(s, 2, 3, 60);
    follow(s, 3, 2, 98);
}

static void assert_trouble(struct situation *s, const char *expected) {
    const char *trouble = node_trouble(&s->status, &s->arena);
    assert_string_equal(expected, trouble ? trouble : "none");
}

TEST("3", 0, a_node_without_replicas_is_healthy_while_the_first_range_answers_it) {
    struct situation s;
    situation_init(&s);
    s.status.n_groups = 0;
    s.status.first_range = NODE_STATUS__REACH__REACHED;
    assert_trouble(&s, "none");
    s.status.first_range = NODE_STATUS__REACH__UNREACHED;
    assert_trouble(&s, "the nodes that hold the system range do not answer");
    arena_deinit(&s.arena);
}

TEST("3", 0, the_probe_decides_whatever_the_other_groups_do) {
    struct situation s;
    situation_init(&s);
    s.groups[1].leader = 0;
    s.status.first_range = NODE_STATUS__REACH__REACHED;
    assert_trouble(&s, "none");
    s.status.clock_is_stuck = true;
    assert_trouble(&s, "no timestamp is issued: the timestamp oracle cannot commit");
    arena_deinit(&s.arena);
}

TEST("3", 0, a_node_without_a_probe_is_healthy_while_every_group_has_a_leader) {
    struct situation s;
    situation_init(&s);
    assert_trouble(&s, "none");
    s.groups[1].leader = 0;
    assert_trouble(&s, "no leader is known for group 2");
    arena_deinit(&s.arena);
}

TEST("3", 0, a_node_that_starts_or_stops_says_so) {
    struct situation s;
    situation_init(&s);
    s.status.n_groups = 0;
    assert_trouble(&s, "the node is opening its data");
    s.status.cluster_id = 0;
    assert_trouble(&s, "the cluster is not formed: its nodes wait for each other");
    s.status.stopping = true;
    assert_trouble(&s, "the node is shutting down");
    arena_deinit(&s.arena);
}

static void assert_gauges(struct situation *s, const char *const *lines, size_t count) {
    struct buf out = BUF_INIT;
    node_gauges(&s->status, &s->arena, &out);
    buf_append_byte(&out, 0);
    for (size_t i = 0; i < count; i++)
        if (!strstr((char *)out.data, lines[i])) fail_msg("%s is not in\n%s", lines[i], out.data);
    buf_deinit(&out);
}

TEST("3", 0, a_follower_is_as_far_behind_as_in_its_worst_group) {
    struct situation s;
    situation_init(&s);
    s.followers[2].active = false;
    static const char *const lines[] = {"cairn_raft_follower_lag_entries{node=\"2\"} 2\n"
                                        "cairn_raft_follower_lag_entries{node=\"3\"} 40\n",
                                        "cairn_raft_follower_silent{node=\"2\"} 0\n"
                                        "cairn_raft_follower_silent{node=\"3\"} 1\n"};
    assert_gauges(&s, lines, ARRAY_LEN(lines));
    arena_deinit(&s.arena);
}

TEST("3", 0, groups_are_counted_by_who_leads_them) {
    struct situation s;
    situation_init(&s);
    static const char *const before[] = {
        "cairn_healthy 1\n", "cairn_raft_groups 3\n", "cairn_raft_groups_led 2\n",
        "cairn_raft_groups_leaderless 0\n", "cairn_raft_unapplied_entries 6\n"};
    assert_gauges(&s, before, ARRAY_LEN(before));
    s.groups[2].leader = 0;
    static const char *const after[] = {"cairn_healthy 0\n", "cairn_raft_groups_leaderless 1\n"};
    assert_gauges(&s, after, ARRAY_LEN(after));
    arena_deinit(&s.arena);
}
