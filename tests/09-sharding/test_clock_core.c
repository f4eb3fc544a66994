/* The rules of clock_core.h, one event after the other, without a network. */
#include "clock_core.h"
#include "harness.h"

#define MS UINT64_C(1000000)
#define NOON (UINT64_C(1700000000) * 1000 * MS)

enum { SELF = 1, OTHER = 2 };

/* A core whose time the test moves. `lease_ms`: how long the lease still lasts. */
struct desk {
    struct clock_core core;
    struct clock_update update;
    uint64_t now_ns;
    int64_t wall_offset_ns;
    uint64_t lease_ms;
};

static struct clock_event event_of(const struct desk *desk, enum clock_event_type type) {
    return (struct clock_event){.type = type,
                                .now_ns = desk->now_ns,
                                .wall_ns = NOON + desk->now_ns + (uint64_t)desk->wall_offset_ns,
                                .lease_end_ns = desk->now_ns + desk->lease_ms * MS};
}

static void step(struct desk *desk, struct clock_event event) {
    clock_step(&desk->core, &event, &desk->update);
    if (desk->core.leads && desk->core.last > desk->core.bound)
        fail_msg("`last` is above the committed bound: the next leader would issue the same "
                 "timestamps again");
    for (size_t i = 0; i < desk->core.asker_count; i++)
        if (desk->core.askers[i].proof == PROOF_UNDER_WAY && !desk->core.proving)
            fail_msg(
                "a request waits for a leadership check, but `proving` says that none is running");
    clock_check_invariants(&desk->core);
}

static void tell(struct desk *desk, enum clock_event_type type) {
    step(desk, event_of(desk, type));
}

/* What became of the last demand for a bound or a proof. */
static void tell_end(struct desk *desk, enum clock_event_type type, bool ok) {
    struct clock_event event = event_of(desk, type);
    event.ok = ok;
    step(desk, event);
}

static void tell_bound(struct desk *desk, hlc_timestamp bound) {
    struct clock_event event = event_of(desk, CLOCK_EVENT_BOUND);
    event.bound = bound;
    step(desk, event);
}

static void ask(struct desk *desk, uint64_t node, uint32_t count) {
    struct clock_event event = event_of(desk, CLOCK_EVENT_ASKED);
    event.node = node;
    event.count = count;
    step(desk, event);
}

/* The bound that the core has just asked for becomes committed. */
static void commit_bound(struct desk *desk) {
    hlc_timestamp bound = desk->update.bound;
    if (bound == 0) fail_msg("the core proposes no new bound");
    tell_bound(desk, bound);
    tell_end(desk, CLOCK_EVENT_RAISED, true);
}

/* Leads, has room, and a lease of 100 ms. */
static struct desk leader(void) {
    struct desk desk = {.now_ns = 1000 * MS, .lease_ms = 100};
    tell(&desk, CLOCK_EVENT_LEADS);
    commit_bound(&desk);
    return desk;
}

/* As if it had led for a while. */
static struct desk leader_with(hlc_timestamp last, hlc_timestamp bound) {
    return (struct desk){.core = {.leads = true, .last = last, .bound = bound}, .lease_ms = 100};
}

static hlc_timestamp draw(struct desk *desk) {
    struct clock_event event = event_of(desk, CLOCK_EVENT_ASKED);
    return clock_draw(&desk->core, &event);
}

/* 0: it was sent away. */
static hlc_timestamp only_answer(const struct desk *desk, uint64_t node) {
    for (size_t i = 0; i < desk->update.answer_count; i++)
        if (desk->update.answers[i].node != node)
            fail_msg("node %d was served by a leadership check that started before its request: "
                     "meanwhile another leader may have issued later timestamps",
                     (int)desk->update.answers[i].node);
    if (desk->update.answer_count != 1)
        fail_msg("node %d is still waiting for a response", (int)node);
    return desk->update.answers[0].first;
}

static void expect_ticket(const struct desk *desk, uint64_t node) {
    if (only_answer(desk, node) == 0) fail_msg("the request of node %d was rejected", (int)node);
}

static void expect_sent_away(const struct desk *desk, uint64_t node) {
    if (only_answer(desk, node) != 0)
        fail_msg("node %d got a timestamp from a core that has not confirmed its leadership",
                 (int)node);
}

static void expect_no_answer(const struct desk *desk, const char *why) {
    if (desk->update.answer_count > 0)
        fail_msg("node %d got a response, though %s", (int)desk->update.answers[0].node, why);
}

static void expect_proof_begun(const struct desk *desk) {
    if (!desk->update.prove)
        fail_msg("a request is pending and there is no lease, but no leadership check was started");
}

/* ---- tickets -------------------------------------------------------------------------------- */

TEST("timestamps.1", 0, a_ticket_shows_the_time_of_day) {
    struct desk desk = leader_with(hlc_from_wall(NOON - 50 * MS), hlc_from_wall(NOON + 100 * MS));
    if (draw(&desk) != hlc_from_wall(NOON))
        fail_msg(
            "the wall clock is 50 ms past the last timestamp, and the next does not show its time");
}

TEST("timestamps.1", 1, two_tickets_of_the_same_moment_differ) {
    struct desk desk = leader_with(0, hlc_from_wall(NOON + 100 * MS));
    hlc_timestamp first = draw(&desk), second = draw(&desk);
    if (second <= first) fail_msg("the wall clock stood still, and a timestamp was issued twice");
}

TEST("timestamps.1", 1, tickets_count_on_when_the_wall_clock_goes_back) {
    struct desk desk = leader_with(hlc_from_wall(NOON), hlc_from_wall(NOON + 100 * MS));
    desk.wall_offset_ns = -3600000 * (int64_t)MS;
    if (draw(&desk) != hlc_from_wall(NOON) + 1)
        fail_msg("the wall clock was set back an hour, and the timestamp does not follow the last");
}

TEST("timestamps.1", 2, the_last_ticket_lies_just_below_the_bound) {
    hlc_timestamp bound = hlc_from_wall(NOON + 100 * MS);
    struct desk desk = leader_with(bound - 2, bound);
    if (draw(&desk) != bound - 1) fail_msg("the timestamp just below the bound was not issued");
    if (draw(&desk) != 0) fail_msg("the bound itself was issued as a timestamp");
    desk.now_ns += 500 * MS;
    if (draw(&desk) != 0)
        fail_msg("the wall clock has passed the bound, and a timestamp above the bound was issued");
    if (desk.core.last != bound - 1) fail_msg("`last` has changed, though no timestamp was issued");
}

TEST("timestamps.3", 1, answer_is_a_block_of_tickets_above_all_before) {
    struct desk desk = leader();
    ask(&desk, OTHER, 100);
    hlc_timestamp first = only_answer(&desk, OTHER);
    ask(&desk, 3, 1);
    if (only_answer(&desk, 3) < first + 100)
        fail_msg("node 2 got a block of 100 timestamps, and node 3 got one of them again");
}

TEST("timestamps.3", 2, a_block_that_would_reach_the_bound_waits_as_a_whole) {
    hlc_timestamp bound = hlc_from_wall(NOON + 100 * MS);
    struct desk desk = leader_with(bound - 10, bound);
    ask(&desk, OTHER, 10);
    expect_no_answer(&desk, "only 9 of its 10 timestamps lie below the bound");
}

TEST("timestamps.3", 0, a_block_that_does_not_fit_consumes_nothing) {
    hlc_timestamp wall = hlc_from_wall(NOON);
    const hlc_timestamp lasts[] = {wall - 5, wall + 5};
    for (size_t i = 0; i < 2; i++) {
        struct desk desk = leader_with(lasts[i], wall + 9);
        ask(&desk, OTHER, 10);
        if (desk.core.last != lasts[i])
            fail_msg("a block of 10 did not fit below the bound, but `last` has changed: a failed "
                     "call of take_tickets must consume nothing");
    }
}

TEST("timestamps.3", 1, next_leader_begins_at_the_bound_of_the_last) {
    struct desk desk = {
        .now_ns = 1000 * MS, .lease_ms = 100, .wall_offset_ns = -3600000 * (int64_t)MS};
    hlc_timestamp bound = hlc_from_wall(NOON);
    tell_bound(&desk, bound);
    tell(&desk, CLOCK_EVENT_LEADS);
    if (desk.update.bound != 0) commit_bound(&desk);
    hlc_timestamp ticket = draw(&desk);
    if (ticket == 0) fail_msg("a new leader has an empty window, and has not proposed a bound");
    if (ticket < bound)
        fail_msg("a new leader whose wall clock is behind issued a timestamp below the old bound: "
                 "the last leader may have issued later ones");
}

TEST("timestamps.3", 0, a_new_leader_makes_room_before_anybody_asks) {
    struct desk desk = {.now_ns = 60000 * MS, .lease_ms = 100};
    tell(&desk, CLOCK_EVENT_LEADS);
    if (desk.update.bound == 0) fail_msg("a new leader is idle: it proposes no new bound");
}

TEST("timestamps.3", 0, a_new_leader_has_no_backoff_from_an_earlier_term) {
    struct desk desk = {.now_ns = 1000 * MS, .lease_ms = 100};
    tell(&desk, CLOCK_EVENT_LEADS);
    tell_end(&desk, CLOCK_EVENT_RAISED, false);
    tell(&desk, CLOCK_EVENT_FOLLOWS);
    tell(&desk, CLOCK_EVENT_LEADS);
    if (desk.update.bound == 0)
        fail_msg("a new leader proposes no bound, because a proposal of its earlier term failed");
}

TEST("timestamps.3", 0, broken_wall_clock_leaves_tickets_to_go_on_with) {
    struct desk desk = leader();
    desk.wall_offset_ns = INT64_MAX / 2;
    tell(&desk, CLOCK_EVENT_TICK);
    commit_bound(&desk);
    ask(&desk, OTHER, 1);
    hlc_timestamp ticket = only_answer(&desk, OTHER);
    assert_true(ticket < HLC_MAX / 100 * 99);
}

/* ---- the bound ------------------------------------------------------------------------------ */

TEST("timestamps.2", 2, a_new_bound_counts_only_when_it_is_committed) {
    hlc_timestamp bound = hlc_from_wall(NOON);
    struct desk desk = leader_with(0, bound);
    tell(&desk, CLOCK_EVENT_TICK);
    if (desk.core.bound != bound)
        fail_msg("the core has raised its own bound before the proposal was committed");
    if (desk.update.bound != hlc_from_wall(NOON + CLOCK_AHEAD_NS))
        fail_msg("the wall clock has reached the bound, but no bound 200 ms ahead was proposed");
    tell(&desk, CLOCK_EVENT_TICK);
    if (desk.update.bound != 0)
        fail_msg("a second bound was proposed while the first is outstanding");
}

TEST("timestamps.2", 4, the_bound_rises_when_the_wall_clock_is_far_behind_it) {
    hlc_timestamp bound = hlc_from_wall(NOON + 3600000 * MS);
    struct desk desk = leader_with(bound - 1, bound);
    tell(&desk, CLOCK_EVENT_TICK);
    if (desk.update.bound <= bound + CLOCK_TICKETS_MAX)
        fail_msg("the window is used up, and no higher bound was proposed: the oracle would stall "
                 "for the hour that the wall clock is behind");
}

TEST("timestamps.2", 4, bound_is_raised_ahead_of_need_and_at_most_200_ms_ahead_of_the_wall_clock) {
    struct desk desk = leader_with(0, hlc_from_wall(NOON + CLOCK_AHEAD_NS));
    int raised = 0;
    for (int ms = 1; ms <= 1000; ms++) {
        desk.now_ns += MS;
        if (draw(&desk) == 0)
            fail_msg("after %d ms a request found the window empty: the bound was not raised in "
                     "time, or no deadline was set for the next tick",
                     ms);
        if (desk.now_ns < desk.update.deadline_ns) continue;
        tell(&desk, CLOCK_EVENT_TICK);
        raised += desk.update.bound != 0;
        if (desk.update.bound != 0) commit_bound(&desk);
        if (hlc_to_wall_ns(desk.core.bound) > NOON + desk.now_ns + CLOCK_AHEAD_NS)
            fail_msg("the bound is more than 200 ms ahead of the wall clock");
    }
    if (raised > 20) fail_msg("the bound was raised %d times in a second; ten are enough", raised);
}

TEST("timestamps.3", 0, clock_falls_asleep_when_nobody_asks) {
    struct desk desk = leader();
    desk.now_ns += 6000 * MS;
    tell(&desk, CLOCK_EVENT_TICK);
    if (desk.update.bound != 0 || desk.update.deadline_ns != UINT64_MAX)
        fail_msg("there has been no request for 6 s, but the core still proposes a bound or sets a "
                 "timer");
}

TEST("timestamps.3", 0, clock_wakes_up_when_somebody_asks) {
    struct desk desk = leader();
    desk.now_ns += 6000 * MS;
    tell(&desk, CLOCK_EVENT_TICK);
    ask(&desk, OTHER, 1);
    commit_bound(&desk);
}

TEST("timestamps.3", 2, answer_comes_with_the_bound_that_it_waited_for) {
    struct desk desk = leader();
    desk.now_ns += 250 * MS; /* past it */
    ask(&desk, OTHER, 1);
    expect_no_answer(&desk, "the wall clock has passed the bound");
    tell_bound(&desk, desk.update.bound);
    expect_ticket(&desk, OTHER);
    assert_true(only_answer(&desk, OTHER) < desk.core.bound);
}

TEST("timestamps.3", 0, bound_that_could_not_be_raised_is_tried_again_after_a_pause) {
    struct desk desk = leader();
    desk.now_ns += 250 * MS;
    ask(&desk, OTHER, 1);
    tell_end(&desk, CLOCK_EVENT_RAISED, false);
    if (desk.update.bound != 0)
        fail_msg("a proposal has failed, and was retried without a backoff");
    assert_true(desk.update.deadline_ns > desk.now_ns);
    desk.now_ns = desk.update.deadline_ns;
    tell(&desk, CLOCK_EVENT_TICK);
    commit_bound(&desk);
    assert_int_equal(0, desk.core.asker_count);
}

TEST("timestamps.3", 0, a_pending_request_keeps_the_oracle_from_going_idle) {
    struct desk desk = leader();
    desk.now_ns += 250 * MS;
    ask(&desk, OTHER, 1);
    desk.now_ns += 6000 * MS;
    tell_end(&desk, CLOCK_EVENT_RAISED, false);
    if (desk.update.deadline_ns == UINT64_MAX)
        fail_msg("a proposal failed after 6 s, and the core went idle although a request is still "
                 "pending: it would never be served");
    desk.now_ns = desk.update.deadline_ns;
    tell(&desk, CLOCK_EVENT_TICK);
    if (desk.update.bound == 0)
        fail_msg("a request has been pending for 6 s, and the failed proposal is not retried");
    tell_bound(&desk, desk.update.bound);
    expect_ticket(&desk, OTHER);
}

/* ---- proofs --------------------------------------------------------------------------------- */

/* Node 2 has just asked it. */
static struct desk leader_without_a_lease(void) {
    struct desk desk = leader();
    desk.lease_ms = 0;
    ask(&desk, OTHER, 1);
    expect_no_answer(&desk, "the lease has expired: another node may lead by now");
    expect_proof_begun(&desk);
    return desk;
}

TEST("timestamps.3", 3, leader_without_a_lease_gives_out_nothing_and_begins_one_proof) {
    struct desk desk = leader_without_a_lease();
    if (draw(&desk) != 0) fail_msg("a leader without a lease issued a timestamp to its own node");
    ask(&desk, 3, 1);
    if (desk.update.prove)
        fail_msg("a second leadership check was started while the first is running");
}

TEST("timestamps.3", 3, a_lease_that_comes_back_is_a_proof_for_those_who_wait) {
    struct desk desk = leader_without_a_lease();
    desk.lease_ms = 100;
    tell(&desk, CLOCK_EVENT_TICK);
    expect_ticket(&desk, OTHER);
}

TEST("timestamps.3", 3, leader_without_a_lease_answers_when_it_has_proved_that_it_leads) {
    struct desk desk = leader_without_a_lease();
    tell_end(&desk, CLOCK_EVENT_PROVED, true);
    expect_ticket(&desk, OTHER);
}

TEST("timestamps.3", 3, proof_says_nothing_about_those_who_asked_after_it_began) {
    struct desk desk = leader_without_a_lease();
    ask(&desk, 3, 1);
    tell_end(&desk, CLOCK_EVENT_PROVED, true);
    expect_ticket(&desk, OTHER);
    expect_proof_begun(&desk);
    tell_end(&desk, CLOCK_EVENT_PROVED, true);
    expect_ticket(&desk, 3);
}

TEST("timestamps.3", 0, one_proof_serves_all_who_asked_before_it_began) {
    struct desk desk = leader_without_a_lease();
    ask(&desk, 3, 1);
    ask(&desk, 4, 1);
    tell_end(&desk, CLOCK_EVENT_PROVED, true);
    tell_end(&desk, CLOCK_EVENT_PROVED, true);
    if (desk.update.answer_count != 2)
        fail_msg(
            "two requests arrived before the second leadership check started, but it served %zu",
            desk.update.answer_count);
}

TEST("timestamps.3", 3, node_that_asks_again_needs_a_new_proof) {
    struct desk desk = leader_without_a_lease();
    ask(&desk, OTHER, 2);
    tell_end(&desk, CLOCK_EVENT_PROVED, true);
    expect_no_answer(&desk, "the leadership check started before its second request");
    tell_end(&desk, CLOCK_EVENT_PROVED, true);
    expect_ticket(&desk, OTHER);
    assert_int_equal(2, desk.update.answers[0].count);
}

TEST("timestamps.3", 3, leader_that_cannot_prove_it_sends_away_who_asked) {
    struct desk desk = leader_without_a_lease();
    tell_end(&desk, CLOCK_EVENT_PROVED, false);
    expect_sent_away(&desk, OTHER);
}

TEST("timestamps.3", 0, a_failed_check_rejects_only_the_requests_that_it_covers) {
    struct desk desk = leader_without_a_lease();
    ask(&desk, 3, 1);
    tell_end(&desk, CLOCK_EVENT_PROVED, false);
    if (desk.update.answer_count > 1)
        fail_msg("node 3 asked after a leadership check had started, but was rejected when that "
                 "check failed: it needs a check of its own");
    expect_proof_begun(&desk);
}

TEST("timestamps.3", 0, who_waits_when_leadership_is_lost_is_sent_away) {
    struct desk desk = leader_without_a_lease();
    tell(&desk, CLOCK_EVENT_FOLLOWS);
    expect_sent_away(&desk, OTHER);
    ask(&desk, SELF, 1);
    expect_sent_away(&desk, SELF);
}

TEST("timestamps.3", 0, more_nodes_than_there_are_places_for_are_sent_away) {
    struct desk desk = leader();
    desk.lease_ms = 0;
    for (uint64_t node = 1; node <= CLOCK_ASKERS_MAX; node++) {
        ask(&desk, node, 1);
        expect_no_answer(&desk, "the lease has expired");
    }
    ask(&desk, 1000, 1);
    expect_sent_away(&desk, 1000);
}
