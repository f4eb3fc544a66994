/* test_closed_model.c - closed timestamps and follower reads, on generated inputs. */
#include <inttypes.h>

#include "closed_core.h"
#include "env.h"
#include "mem.h"
#include "property.h"

enum { NODES_MAX = 5, CALLS_MAX = 20 };

static void note_view(const char *name, struct replica_view view) {
    note("%s = {.leads = %d, .term = %" PRIu64 ", .span_changes = %" PRIu64 ", .closed = %" PRIu64
         "}",
         name, view.leads, view.term, view.span_changes, view.closed);
}

PROPERTY_TEST("closed-timestamps.1", 1, any_read_is_published_exactly_if_it_is_undisturbed_and_new,
              1500) {
    struct closing_read read = {.view = {.leads = true, .term = draw_u64(1, UINT64_MAX)}};
    read.view.span_changes = draw_u64(0, UINT64_MAX);
    hlc_timestamp latest = draw_bool() ? HLC_MAX : 4;
    read.view.closed = draw_u64(0, latest);
    read.ticket = draw_u64(0, latest);
    struct replica_view now = read.view;
    now.leads = !draw_chance(20);
    if (draw_chance(20)) now.term = draw_u64(now.term, UINT64_MAX);
    if (draw_chance(20)) now.span_changes = draw_u64(now.span_changes, UINT64_MAX);
    if (draw_bool()) now.closed = draw_u64(now.closed, latest);
    note_view("read.view", read.view);
    note("read.ticket = %" PRIu64, read.ticket);
    note_view("now", now);
    bool undisturbed =
        now.leads && now.term == read.view.term && now.span_changes == read.view.span_changes;
    assert_model(undisturbed ? 2 : 1, undisturbed && read.ticket > now.closed,
                 closing_may_publish(&read, &now));
}

/* A time from `now_ns` on, often just before, at or just after `moment_ns`. */
static uint64_t draw_time(uint64_t now_ns, uint64_t moment_ns, uint64_t step_ns) {
    if (moment_ns > now_ns && draw_bool()) return moment_ns - 1 + draw_below(3);
    return now_ns + draw_u64(0, step_ns);
}

PROPERTY_TEST("closed-timestamps.2", 3, any_polling_begins_rounds_as_often_as_allowed, 500) {
    static const char *const actions[] = {"CLOSING_STOP", "CLOSING_WAIT", "CLOSING_BEGIN"};
    struct closing_schedule schedule = {0};
    uint64_t now_ns = draw_u64(0, INT64_MAX / 2), demand_end_ns = 0, due_ns = 0;
    for (size_t i = 0; draw_more(i, CALLS_MAX); i++) {
        now_ns = draw_time(now_ns, draw_chance(20) ? demand_end_ns : due_ns, 3 * NS_PER_S);
        if (draw_chance(30)) {
            note("closing_note_demand(&schedule, %" PRIu64 ")", now_ns);
            closing_note_demand(&schedule, now_ns);
            demand_end_ns = now_ns + CLOSE_DEMAND_NS;
        }
        bool leads = !draw_chance(20);
        enum closing_action expected = now_ns >= due_ns ? CLOSING_BEGIN : CLOSING_WAIT;
        if (!leads || now_ns >= demand_end_ns) expected = CLOSING_STOP;
        note("closing_next_action(&schedule, %s, %" PRIu64 ")", leads ? "true" : "false", now_ns);
        enum closing_action action = closing_next_action(&schedule, leads, now_ns);
        assert_holds(3, action == expected, "the action is %s instead of %s", actions[action],
                     actions[expected]);
        if (action == CLOSING_BEGIN) due_ns = now_ns + CLOSE_INTERVAL_NS;
        if (action == CLOSING_WAIT) assert_model(3, due_ns, schedule.next_round_ns);
    }
}

PROPERTY_TEST("closed-timestamps.3", 4, among_any_members_a_nearest_live_one_is_chosen, 1500) {
    static const struct locality places[] = {
        {"eu", "a", "x"}, {"eu", "a", "y"}, {"eu", "b", "x"}, {"us", "a", "x"}};
    static const char *const distances[] = {"on its host", "in its zone", "in its region",
                                            "in another region"};
    static const char *const healths[] = {"alive", "suspect", "dead", "not in the directory"};
    enum { SELF = -1, UNUSABLE = 3 };
    uint64_t members[NODES_MAX], first_id = draw_u64(1, UINT64_MAX - NODES_MAX);
    struct node_record self = {.id = first_id + draw_below(NODES_MAX + 1), .locality = places[0]};
    struct node_directory directory = {0};
    struct node_entry nodes[NODES_MAX];
    int ranks[NODES_MAX], best = UNUSABLE;
    size_t count = 0;
    note("the gateway is node %" PRIu64, self.id);
    for (; draw_more(count, NODES_MAX); count++) {
        members[count] = first_id + NODES_MAX - count;
        bool is_self = members[count] == self.id;
        size_t place = is_self ? 0 : draw_below(ARRAY_LEN(places));
        size_t health = draw_bool() ? draw_below(ARRAY_LEN(healths)) : NODE_ALIVE;
        nodes[count] =
            (struct node_entry){.record = {.id = members[count], .locality = places[place]},
                                .health = (enum node_health)health};
        if (health <= NODE_DEAD) node_directory_add(&directory, &nodes[count]);
        note("member %" PRIu64 " is %s, and %s", members[count], distances[place], healths[health]);
        ranks[count] = is_self ? SELF : health == NODE_ALIVE ? (int)place : UNUSABLE;
        if (ranks[count] < best) best = ranks[count];
    }
    uint64_t chosen = nearest_replica(&directory, &self, members, count), example = 0;
    for (size_t i = 0; i < count && best != UNUSABLE; i++)
        if (ranks[i] == best && (example == 0 || members[i] == chosen)) example = members[i];
    assert_holds(4, chosen == example, "nearest_replica returns %" PRIu64 " instead of %" PRIu64,
                 chosen, example);
    node_directory_deinit(&directory);
}
