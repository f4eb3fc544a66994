/* test_clock_core_model.c - random events, each checked against a model of the oracle's rules. */
#include <inttypes.h>
#include <stdio.h>

#include "clock_core.h"
#include "env.h"
#include "property.h"

enum { NODES = 4 };
#define ROOM (UINT64_C(1) << 25)
#define AWAKE_NS (5 * NS_PER_S)
#define BACKOFF_NS (10 * NS_PER_MS)
#define WALL_END_NS (UINT64_C(4102444800) * NS_PER_S)

struct oracle {
    struct clock_core core;
    struct clock_update update;
    struct clock_event event; /* the last one */
    /* The model. */
    bool leads, raising, proving;
    hlc_timestamp bound, last, proposed;
    uint64_t asked_ns, backoff_end_ns;
    struct request_model {
        uint32_t count; /* 0: none is pending */
        enum clock_proof proof;
        bool is_rejected;
    } requests[NODES];
};

static uint64_t larger(uint64_t a, uint64_t b) { return a > b ? a : b; }

static uint64_t wall_ns_of(const struct oracle *oracle) {
    return oracle->event.wall_ns < WALL_END_NS ? oracle->event.wall_ns : WALL_END_NS;
}

static void model_event(struct oracle *oracle) {
    const struct clock_event *event = &oracle->event;
    if (event->type == CLOCK_EVENT_BOUND) oracle->bound = larger(oracle->bound, event->bound);
    if (event->type == CLOCK_EVENT_FOLLOWS) oracle->leads = false;
    if (event->type == CLOCK_EVENT_PROVED) oracle->proving = false;
    if (event->type == CLOCK_EVENT_RAISED) {
        oracle->raising = false;
        if (!event->ok) oracle->backoff_end_ns = event->now_ns + BACKOFF_NS;
    }
    if (event->type == CLOCK_EVENT_ASKED) {
        oracle->requests[event->node] = (struct request_model){.count = event->count};
        oracle->asked_ns = event->now_ns;
    }
    if (event->type == CLOCK_EVENT_LEADS) {
        oracle->leads = true;
        /* The old bound itself was never issued. */
        oracle->last =
            oracle->bound - (oracle->bound > 0 && oracle->core.last == oracle->bound - 1);
        oracle->asked_ns = event->now_ns;
        oracle->backoff_end_ns = 0;
    }
}

static void check_proofs(struct oracle *oracle) {
    const struct clock_event *event = &oracle->event;
    const struct clock_update *update = &oracle->update;
    bool begins_check = false;
    for (struct request_model *each = oracle->requests; each < oracle->requests + NODES; each++) {
        bool is_checked = event->type == CLOCK_EVENT_PROVED && each->proof == PROOF_UNDER_WAY;
        each->is_rejected = !oracle->leads || (is_checked && !event->ok);
        if (each->count == 0 || each->is_rejected) continue;
        if (is_checked || event->now_ns < event->lease_end_ns) each->proof = PROOF_GIVEN;
        if (each->proof != PROOF_MISSING || oracle->proving) continue;
        each->proof = PROOF_UNDER_WAY;
        begins_check = true;
    }
    oracle->proving |= begins_check;
    assert_model(3, begins_check, update->prove);
}

static void check_answers(struct oracle *oracle) {
    hlc_timestamp wall = hlc_from_wall(wall_ns_of(oracle));
    for (size_t i = 0; i < oracle->update.answer_count; i++) {
        const struct clock_answer *answer = &oracle->update.answers[i];
        struct request_model *request = &oracle->requests[answer->node];
        assert_holds(3, request->is_rejected == (answer->first == 0),
                     "the request of node %" PRIu64 " should %sbe rejected", answer->node,
                     request->is_rejected ? "" : "not ");
        request->count = 0;
        if (answer->first == 0) continue;
        assert_holds(3, request->proof == PROOF_GIVEN,
                     "node %" PRIu64 " is served without a lease or a check that covers it",
                     answer->node);
        assert_model(1, larger(wall, oracle->last + 1), answer->first);
        oracle->last = answer->first + answer->count - 1;
        assert_holds(2, oracle->last < oracle->bound,
                     "the block ends at %" PRIu64 ", which is not below the bound %" PRIu64,
                     oracle->last, oracle->bound);
    }
    for (int node = 0; node < NODES; node++) {
        const struct request_model *request = &oracle->requests[node];
        bool fits = larger(wall, oracle->last + 1) + request->count <= oracle->bound;
        if (request->count == 0) continue;
        assert_holds(3, !request->is_rejected, "the request of node %d should be rejected", node);
        assert_holds(3, request->proof != PROOF_GIVEN || !fits,
                     "node %d is kept waiting, although its request is covered and fits", node);
    }
}

static void check_bound(struct oracle *oracle) {
    const struct clock_update *update = &oracle->update;
    uint64_t now_ns = oracle->event.now_ns, wall_ns = wall_ns_of(oracle);
    if (oracle->core.asker_count == 0 && now_ns == oracle->asked_ns + AWAKE_NS && oracle->leads &&
        (update->bound != 0 || update->deadline_ns != UINT64_MAX))
        now_ns--; /* that very instant may count as in use */
    bool is_in_use =
        oracle->leads && (oracle->core.asker_count > 0 || now_ns < oracle->asked_ns + AWAKE_NS);
    bool is_low = oracle->bound < oracle->last + ROOM / 2 ||
                  oracle->bound < hlc_from_wall(wall_ns + CLOCK_AHEAD_NS / 2);
    bool raises = is_in_use && is_low && !oracle->raising && now_ns >= oracle->backoff_end_ns;
    assert_holds(4, raises == (update->bound != 0),
                 "a new bound should %sbe proposed: the oracle is %s, its window is %slow, %s "
                 "proposal is outstanding, and the backoff is %sover",
                 raises ? "" : "not ", is_in_use ? "in use" : "idle", is_low ? "" : "not ",
                 oracle->raising ? "a" : "no", now_ns >= oracle->backoff_end_ns ? "" : "not ");
    if (raises) {
        hlc_timestamp by_wall = hlc_from_wall(wall_ns + CLOCK_AHEAD_NS);
        hlc_timestamp least = larger(by_wall, oracle->last + ROOM);
        if (update->bound < least || update->bound > larger(by_wall, oracle->last + 2 * ROOM))
            assert_model(4, least, update->bound);
        oracle->proposed = update->bound;
        oracle->raising = true;
    }
    if (!is_in_use) assert_model(0, UINT64_MAX, update->deadline_ns);
    assert_holds(
        0,
        !is_in_use || oracle->raising ||
            (update->deadline_ns > now_ns && update->deadline_ns <= now_ns + CLOCK_AHEAD_NS),
        "the oracle is in use, and update->deadline_ns is %" PRIu64 ": see next_look",
        update->deadline_ns);
}

/* With the times and the lease of oracle->event. */
static void step(struct oracle *oracle, struct clock_event event) {
    static const char *const names[] = {"BOUND",  "LEADS",  "FOLLOWS", "ASKED",
                                        "PROVED", "RAISED", "TICK"};
    const struct clock_core *core = &oracle->core;
    char detail[64] = "";
    event.now_ns = oracle->event.now_ns;
    event.wall_ns = oracle->event.wall_ns;
    event.lease_end_ns = oracle->event.lease_end_ns;
    oracle->event = event;
    if (event.type == CLOCK_EVENT_BOUND) snprintf(detail, sizeof(detail), " %" PRIu64, event.bound);
    if (event.type == CLOCK_EVENT_ASKED)
        snprintf(detail, sizeof(detail), " by node %d for %u", (int)event.node, event.count);
    if (event.type == CLOCK_EVENT_PROVED || event.type == CLOCK_EVENT_RAISED)
        snprintf(detail, sizeof(detail), ", ok = %d", event.ok);
    note("%s%s; now_ns %" PRIu64 ", the wall clock as a timestamp %" PRIu64 "%s", names[event.type],
         detail, event.now_ns, hlc_from_wall(wall_ns_of(oracle)),
         event.now_ns < event.lease_end_ns ? ", with a lease" : "");
    clock_step(&oracle->core, &event, &oracle->update);
    model_event(oracle);
    check_proofs(oracle);
    check_answers(oracle);
    assert_model(0, oracle->leads, core->leads);
    assert_model(2, oracle->bound, core->bound);
    if (oracle->leads) assert_model(1, oracle->last, core->last);
    check_bound(oracle);
    assert_model(3, oracle->proving, core->proving);
    assert_model(4, oracle->raising, core->raising);
}

static hlc_timestamp at_ms(uint64_t ms) { return hlc_from_wall(ms * NS_PER_MS); }

/* The lesson's times are milliseconds here. */
RANDOM_TEST("timestamps.3", 1,
            the_events_of_the_worked_trace_have_the_updates_that_the_lesson_shows) {
    struct oracle oracle = {.event = {.now_ns = 1, .wall_ns = 450 * NS_PER_MS, .lease_end_ns = 2}};
    step(&oracle, (struct clock_event){.type = CLOCK_EVENT_BOUND, .bound = at_ms(500)});
    step(&oracle, (struct clock_event){.type = CLOCK_EVENT_LEADS});
    assert_int_equal(at_ms(650), oracle.update.bound);
    oracle.event.wall_ns = 451 * NS_PER_MS;
    step(&oracle, (struct clock_event){.type = CLOCK_EVENT_ASKED, .node = 1, .count = 3});
    assert_int_equal(0, oracle.update.answer_count);
    oracle.event.wall_ns = 452 * NS_PER_MS;
    step(&oracle, (struct clock_event){.type = CLOCK_EVENT_BOUND, .bound = at_ms(650)});
    assert_in_range(oracle.core.last, at_ms(500) + 2, at_ms(500) + 3);
    step(&oracle, (struct clock_event){.type = CLOCK_EVENT_RAISED, .ok = true});
    oracle.event = (struct clock_event){.now_ns = 2, .wall_ns = 520 * NS_PER_MS};
    step(&oracle, (struct clock_event){.type = CLOCK_EVENT_ASKED, .node = 1, .count = 1});
    assert_true(oracle.update.prove && oracle.update.bound == 0);
    oracle.event.wall_ns = 521 * NS_PER_MS;
    step(&oracle, (struct clock_event){.type = CLOCK_EVENT_PROVED, .ok = true});
    assert_int_equal(at_ms(521), oracle.core.last);
}

static void draw_times(struct oracle *oracle) {
    static const uint64_t waits_ns[] = {
        0, 0, NS_PER_MS, BACKOFF_NS - 1, BACKOFF_NS, 150 * NS_PER_MS, AWAKE_NS};
    struct clock_event *event = &oracle->event;
    uint64_t wait_ns = draw_from(waits_ns);
    event->now_ns += wait_ns;
    event->wall_ns += wait_ns;
    if (draw_chance(10))
        event->wall_ns =
            draw_bool() ? hlc_to_wall_ns(oracle->bound) : draw_u64(0, WALL_END_NS + NS_PER_S);
    event->lease_end_ns = draw_chance(40) ? event->now_ns + draw_below(2) : 0;
}

static struct clock_event draw_event(const struct oracle *oracle) {
    struct clock_event event = {.type = CLOCK_EVENT_TICK, .ok = !draw_chance(30)};
    size_t choice = draw_below(12);
    if (choice < 4) {
        event.type = CLOCK_EVENT_ASKED;
        event.node = 1 + draw_below(NODES - 1);
        event.count =
            (uint32_t)(draw_chance(20) ? draw_u64(1, CLOCK_TICKETS_MAX) : 1 + draw_below(3));
    } else if (choice < 6) {
        /* Our proposal, or a bound that leaves room for very few timestamps. */
        event.type = CLOCK_EVENT_BOUND;
        event.bound = larger(oracle->last, hlc_from_wall(wall_ns_of(oracle))) + draw_below(6);
        if (oracle->raising && draw_bool()) event.bound = oracle->proposed;
    } else if (choice < 8 && oracle->proving) {
        event.type = CLOCK_EVENT_PROVED;
    } else if (choice < 10 && oracle->raising) {
        event.type = CLOCK_EVENT_RAISED;
    } else if (choice == 10 || !oracle->leads) {
        event.type = oracle->leads ? CLOCK_EVENT_FOLLOWS : CLOCK_EVENT_LEADS;
    }
    return event;
}

PROPERTY_TEST("timestamps.3", 1, every_event_has_the_update_that_the_rules_prescribe, 500) {
    struct oracle oracle = {.event = {.now_ns = draw_u64(0, UINT64_C(1) << 50)}};
    oracle.event.wall_ns = draw_u64(0, WALL_END_NS);
    step(&oracle, (struct clock_event){.type = CLOCK_EVENT_LEADS});
    for (size_t i = 0; draw_more(i, 40); i++) {
        draw_times(&oracle);
        step(&oracle, draw_event(&oracle));
    }
}
