/* test_env_sim_model.c - random events against a list that is searched for the earliest. */
#include <inttypes.h>
#include <stdio.h>

#include "env_sim_impl.h"
#include "mem.h"
#include "property.h"
#include "sim_fixture.h"

enum { EVENTS = 20 };

struct facts {
    uint64_t seed, id, boot;
    const char *name;
};

static uint64_t first_number(struct sim_machine *machine, struct facts facts) {
    struct prng prng;
    char name[32]; /* the name's address must not matter */
    snprintf(name, sizeof(name), "%s", facts.name);
    machine->sim->options.seed = facts.seed;
    machine->id = facts.id;
    machine->boot = facts.boot;
    note("machine_seed with seed %" PRIu64 ", id %" PRIu64 ", boot %" PRIu64 " and name \"%s\"",
         facts.seed, facts.id, facts.boot, name);
    env_random(machine->env, name, &prng);
    machine->id = machine->boot = 1;
    return prng_u64(&prng);
}

PROPERTY_TEST("seeds", 1, seeds_are_equal_only_if_all_four_inputs_are, 300) {
    static const char *const names[] = {"raft", "rafts", "fart", "replica-timer-1",
                                        "replica-timer-2"};
    struct sim *sim = new_sim(1);
    struct sim_machine *machine = sim->machines[sim_add(sim, NULL, NULL)];
    struct facts a = {.seed = draw_u64(1, 4), .name = draw_from(names)};
    a.id = draw_u64(1, 4);
    a.boot = draw_u64(1, 4);
    const struct facts others[] = {
        a,
        {a.id, a.seed, a.boot, a.name},
        {a.boot, a.id, a.seed, a.name},
        {a.seed, a.boot, a.id, a.name},
        {a.seed + 1, a.id + 1, a.boot, a.name},
        {a.seed, a.id, a.boot + 1, a.name},
        {a.seed + (UINT64_C(1) << draw_below(64)), a.id, a.boot, a.name},
        {a.seed, a.id, a.boot, draw_from(names)},
    };
    struct facts b = draw_from(others);
    uint64_t first = first_number(machine, a);
    sim->now_ns += NS_PER_S;
    bool seeds_are_equal = first == first_number(machine, b);
    assert_model(1, a.seed == b.seed && a.id == b.id && a.boot == b.boot && a.name == b.name,
                 seeds_are_equal);
    sim_free(sim);
}

/* ---- the queue ------------------------------------------------------------------------------ */

struct planned {
    struct sim_event event;
    uint64_t delivered_ns, events_traced;
    int deliveries, drops, rank; /* rank: among all deliveries */
};

static int delivery_count;

static void deliver(void *arg) {
    struct planned *planned = arg;
    planned->delivered_ns = sim_now_ns(planned->event.machine->sim);
    planned->events_traced = sim_event_count(planned->event.machine->sim);
    planned->deliveries++;
    planned->rank = ++delivery_count;
}

static void drop(void *arg) { ((struct planned *)arg)->drops++; }

static void plan(struct planned *planned, struct sim_event event) {
    static const char *const kinds[] = {[SIM_TURN] = "SIM_TURN",
                                        [SIM_SEGMENT] = "SIM_SEGMENT",
                                        [SIM_WORK_RUN] = "SIM_WORK_RUN",
                                        [SIM_WORK_DONE] = "SIM_WORK_DONE"};
    note("schedule {at_ns %" PRIu64 ", %s, machine %" PRIu64 ", boot %" PRIu64 ", detail %" PRIu64
         "}",
         event.at_ns, kinds[event.kind], event.machine->id, event.boot, event.detail);
    event.deliver = deliver;
    event.drop = drop;
    event.arg = planned;
    *planned = (struct planned){.event = event};
    sim_schedule(event.machine->sim, event);
}

/* Three idle machines in their second boot. */
static struct sim *new_machines(void) {
    struct sim *sim = new_sim(1);
    for (int i = 0; i < 3; i++)
        sim->machines[sim_add(sim, NULL, NULL)]->boot = 2;
    return sim;
}

static bool is_due(const struct sim_event *event) {
    return event->machine->up && (event->boot == 0 || event->boot == event->machine->boot);
}

static void check_event(const struct planned *all, size_t i, uint64_t now_ns) {
    const struct planned *planned = &all[i];
    const struct sim_event *event = &planned->event;
    bool has_come = event->at_ns <= now_ns, runs = has_come && is_due(event);
    bool may_wait = event->kind != SIM_WORK_RUN && now_ns - event->at_ns < NS_PER_MS;
    assert_holds(3, planned->drops == (has_come && !runs), "event %zu was dropped %d times", i + 1,
                 planned->drops);
    assert_holds(2, planned->deliveries == runs || (may_wait && planned->deliveries == 0),
                 "by %" PRIu64 " ns, event %zu was delivered %d times", now_ns, i + 1,
                 planned->deliveries);
    if (planned->deliveries == 0) return;
    assert_holds(2, event->kind != SIM_WORK_RUN || planned->delivered_ns == event->at_ns,
                 "event %zu was delivered with the clock at %" PRIu64, i + 1,
                 planned->delivered_ns);
    assert_holds(1, planned->events_traced >= (uint64_t)planned->rank,
                 "event %zu took effect before it was traced and counted", i + 1);
    for (size_t j = 0; j < i; j++) {
        bool both_work = event->kind == SIM_WORK_RUN && all[j].event.kind == SIM_WORK_RUN;
        bool share_inbox = event->kind != SIM_WORK_RUN && all[j].event.kind != SIM_WORK_RUN &&
                           event->machine == all[j].event.machine;
        if (all[j].deliveries > 0 && (both_work || share_inbox))
            assert_holds(2, (all[j].rank < planned->rank) == (all[j].event.at_ns <= event->at_ns),
                         "events %zu and %zu were delivered in the wrong order", j + 1, i + 1);
    }
}

PROPERTY_TEST("seeds", 2, events_run_in_order_or_are_dropped_and_a_run_ends_on_time, 200) {
    static const enum sim_event_kind kinds[] = {SIM_WORK_RUN, SIM_WORK_RUN, SIM_SEGMENT,
                                                SIM_WORK_DONE};
    static const uint64_t boots[] = {2, 0, 1};
    struct planned planned[EVENTS];
    size_t count = 0;
    struct sim *sim = new_machines();
    delivery_count = 0;
    note("machines 1 and 2 are in boot 2, and machine 3 is not up");
    sim->machines[3]->up = false;
    sim->sequence += draw_bool() ? UINT32_MAX - 3 : 0;
    for (size_t i = 0; draw_more(i, EVENTS); i++) {
        struct sim_event event = {.at_ns = sim->now_ns + draw_u64(0, UINT64_C(1) << 40)};
        event.kind = draw_from(kinds);
        event.machine = sim->machines[1 + draw_below(3)];
        event.boot = draw_from(boots);
        plan(&planned[count++], event);
        if (!draw_chance(25)) continue;
        uint64_t duration_ns = draw_u64(0, UINT64_C(1) << 40), end_ns = sim->now_ns + duration_ns;
        note("sim_run(sim, %" PRIu64 ")", duration_ns);
        sim_run(sim, duration_ns);
        assert_model(2, end_ns, sim->now_ns);
        for (size_t j = 0; j < count; j++)
            check_event(planned, j, end_ns);
    }
    note("sim_run until all events have come");
    sim_run(sim, UINT64_C(1) << 41);
    for (size_t j = 0; j < count; j++)
        check_event(planned, j, sim->now_ns);
    sim->machines[3]->up = true;
    sim_free(sim);
}

/* ---- the hash ------------------------------------------------------------------------------- */

enum change {
    NOTHING,
    TIME,
    KIND,
    MACHINE,
    BOOT,
    DETAIL,
    ORDER,
    DROPPED_EVENT,
    STALE_TURN,
    CHANGES
};

static uint64_t hash_with(enum change change, enum sim_event_kind kind, uint64_t bit,
                          struct planned planned[3]) {
    struct sim *sim = new_machines();
    struct sim_event event = {
        .at_ns = sim->now_ns + NS_PER_S, .kind = kind, .machine = sim->machines[1], .boot = 2};
    struct sim_event second = event, extra = event;
    note("a new simulator");
    second.detail = 3;
    if (change == NOTHING) sim->sequence += bit;
    if (change == TIME) event.at_ns++;
    if (change == KIND) event.kind = kind == SIM_SEGMENT ? SIM_WORK_DONE : SIM_SEGMENT;
    if (change == MACHINE) event.machine = sim->machines[2];
    if (change == BOOT) event.boot = 0;
    if (change == DETAIL) event.detail = bit;
    if (change == DROPPED_EVENT) extra.boot = 1;
    if (change == STALE_TURN) extra.kind = SIM_TURN, extra.at_ns--;
    plan(&planned[0], change == ORDER ? second : event);
    plan(&planned[1], change == ORDER ? event : second);
    if (change == DROPPED_EVENT || change == STALE_TURN) plan(&planned[2], extra);
    sim_run(sim, 2 * NS_PER_S);
    uint64_t hash = sim_trace_hash(sim);
    sim_free(sim);
    return hash;
}

EXHAUSTIVE_TEST("seeds", 1,
                the_hash_depends_on_each_field_of_the_events_that_ran_and_on_nothing_else) {
    struct planned first[3], second[3];
    enum change change = (enum change)draw_below(CHANGES);
    enum sim_event_kind kind = draw_bool() ? SIM_SEGMENT : SIM_WORK_RUN;
    uint64_t bit = draw_bool() ? UINT64_C(1) << 63 : 1;
    uint64_t hash = hash_with(CHANGES, kind, bit, first);
    bool hashes_are_equal = hash == hash_with(change, kind, bit, second);
    assert_model(1, change == NOTHING || change >= DROPPED_EVENT, hashes_are_equal);
}

/* The unit of time is a millisecond, and a message starts the iteration at 10. */
RANDOM_TEST("seeds", 3, the_events_of_the_worked_trace_end_as_the_lesson_shows) {
    static const struct {
        uint64_t at_ms, boot;
        enum sim_event_kind kind;
        int deliveries;
    } rows[] = {{10, 0, SIM_SEGMENT, 1},
                {12, 1, SIM_WORK_RUN, 0},
                {15, 0, SIM_SEGMENT, 1},
                {20, 2, SIM_TURN, 0},
                {40, 2, SIM_WORK_RUN, 1}};
    struct planned planned[ARRAY_LEN(rows)];
    struct sim *sim = new_machines();
    sim_run(sim, NS_PER_S);
    uint64_t traced = sim_event_count(sim);
    for (size_t i = 0; i < ARRAY_LEN(rows); i++)
        plan(&planned[i], (struct sim_event){.at_ns = sim->now_ns + rows[i].at_ms * NS_PER_MS,
                                             .kind = rows[i].kind,
                                             .machine = sim->machines[1],
                                             .boot = rows[i].boot});
    sim_run(sim, 40 * NS_PER_MS);
    for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
        assert_model(3, rows[i].deliveries, planned[i].deliveries);
        if (rows[i].deliveries) assert_model(2, planned[i].event.at_ns, planned[i].delivered_ns);
    }
    assert_model(1, traced + 5, sim_event_count(sim)); /* with the iterations at 10 and 15 */
    sim_free(sim);
}
