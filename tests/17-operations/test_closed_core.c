/* When a timestamp is closed, and which replica is asked (closed_core.h). */
#include "closed_core.h"
#include "env.h"
#include "harness.h"
#include "mem.h"

static const struct closing_read read_at_20 = {
    {.leads = true, .term = 3, .span_changes = 5, .closed = 10}, 20};

TEST("closed-timestamps.1", 0, an_undisturbed_read_is_published) {
    if (!closing_may_publish(&read_at_20, &read_at_20.view))
        fail_msg("nothing has changed since the read at 20, but it is not published");
}

TEST("closed-timestamps.1", 1, a_read_is_not_published_after_a_failover) {
    struct replica_view deposed = read_at_20.view, elected_again = read_at_20.view;
    deposed.leads = false;
    elected_again.term = 5;
    if (closing_may_publish(&read_at_20, &deposed)) fail_msg("a deposed leader publishes");
    if (closing_may_publish(&read_at_20, &elected_again))
        fail_msg("a read of term 3 is published in term 5");
}

TEST("closed-timestamps.1", 1, a_read_is_not_published_for_another_span) {
    struct replica_view now = read_at_20.view;
    now.span_changes++;
    if (closing_may_publish(&read_at_20, &now))
        fail_msg("the read is published although the range was split or merged since");
}

TEST("closed-timestamps.1", 2, only_a_later_timestamp_is_published) {
    struct replica_view now = read_at_20.view;
    for (now.closed = 20; now.closed <= 21; now.closed++)
        if (closing_may_publish(&read_at_20, &now))
            fail_msg("20 is published although %d is closed already", (int)now.closed);
}

static void expect_action(enum closing_action expected, struct closing_schedule *schedule,
                          bool leads, unsigned now_ms) {
    static const char *const verbs[] = {"stop", "wait", "begin a round"};
    enum closing_action action = closing_next_action(schedule, leads, now_ms * NS_PER_MS);
    if (action != expected)
        fail_msg("%u ms after the demand, a %s should %s, but is told to %s", now_ms,
                 leads ? "leader" : "follower", verbs[expected], verbs[action]);
}

TEST("closed-timestamps.2", 3, rounds_are_a_second_apart_even_after_a_delay) {
    struct closing_schedule schedule = {0};
    closing_note_demand(&schedule, 0);
    expect_action(CLOSING_BEGIN, &schedule, true, 0);
    expect_action(CLOSING_WAIT, &schedule, true, 999);
    expect_action(CLOSING_BEGIN, &schedule, true, 1000);
    expect_action(CLOSING_BEGIN, &schedule, true, 7500);
    expect_action(CLOSING_WAIT, &schedule, true, 8499);
}

TEST("closed-timestamps.2", 3, closing_stops_without_leadership_or_demand) {
    struct closing_schedule schedule = {0};
    closing_note_demand(&schedule, 0);
    expect_action(CLOSING_BEGIN, &schedule, true, 59999);
    expect_action(CLOSING_STOP, &schedule, true, 60000);
    schedule = (struct closing_schedule){0};
    closing_note_demand(&schedule, 0);
    expect_action(CLOSING_STOP, &schedule, false, 0);
}

/* The gateway is node 1. Every rotation of the members is tried. */
static void expect_nearest(uint64_t expected, uint64_t a, uint64_t b, uint64_t c) {
    static const char *const names[] = {"the leader",           "the gateway itself",
                                        "a node on its host",   "a node in its zone",
                                        "a node in its region", "a node in another region",
                                        "a suspected node",     "an unknown node"};
    struct node_entry nodes[] = {
        {.record = {.id = 1, .locality = {"eu", "a", "x"}}},
        {.record = {.id = 2, .locality = {"eu", "a", "x"}}},
        {.record = {.id = 3, .locality = {"eu", "a", "y"}}},
        {.record = {.id = 4, .locality = {"eu", "b", "x"}}},
        {.record = {.id = 5, .locality = {"us", "a", "x"}}},
        {.record = {.id = 6, .locality = {"eu", "a", "x"}}, .health = NODE_SUSPECT}};
    struct node_directory directory = {0};
    const uint64_t members[] = {a, b, c, a, b};
    for (size_t i = 0; i < ARRAY_LEN(nodes); i++)
        node_directory_add(&directory, &nodes[i]);
    for (size_t first = 0; first < 3; first++) {
        uint64_t chosen = nearest_replica(&directory, &nodes[0].record, members + first, 3);
        if (chosen != expected)
            fail_msg("the read should go to %s, but goes to %s", names[expected],
                     names[chosen < 7 ? chosen : 7]);
    }
    node_directory_deinit(&directory);
}

TEST("closed-timestamps.3", 4, the_nearest_member_is_chosen) {
    expect_nearest(1, 2, 1, 3);
    expect_nearest(2, 4, 3, 2);
    expect_nearest(3, 3, 4, 5);
}

TEST("closed-timestamps.3", 4, suspected_unknown_and_remote_members_are_not_chosen) {
    expect_nearest(4, 6, 7, 4);
    expect_nearest(0, 5, 6, 7);
}
