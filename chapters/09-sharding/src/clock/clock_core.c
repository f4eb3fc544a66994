/* clock_core.c - the rules of clock_core.h: proof first, then room, then a ticket. */
#include "clock_core.h"

#include <assert.h>

#define NS_PER_MS UINT64_C(1000000)
/* Raising goes on for so long after the last ticket was asked for: an idle clock writes nothing. */
#define AWAKE_NS (5000 * NS_PER_MS)
#define RAISE_PAUSE_NS (10 * NS_PER_MS)
/* The end of 2099. A wall clock that shows a later time is broken, and hybrid timestamps end in
 * 2106: the tickets until then must not be lost to it. */
#define WALL_END_NS (UINT64_C(4102444800) * 1000 * NS_PER_MS)
/* How many tickets lie below a new bound when the wall clock does not count: as many as 8 ms
 * have. */
#define ROOM (UINT64_C(1) << 25)

static_assert(ROOM / 2 > CLOCK_TICKETS_MAX, "an answer must fit below every new bound");

static uint64_t wall_of(const struct clock_event *event) {
    return event->wall_ns < WALL_END_NS ? event->wall_ns : WALL_END_NS;
}

/* ---- tickets -------------------------------------------------------------------------------- */

/* The first of `count` tickets; 0: there is no room below the bound. */
static hlc_timestamp take_tickets(struct clock_core *core, uint64_t wall_ns, uint32_t count) {
    hlc_timestamp wall = hlc_from_wall(wall_ns);
    hlc_timestamp first = wall > core->last ? wall : core->last + 1;
    if (first >= core->bound || core->bound - first < count) return 0;
    core->last = first + count - 1;
    return first;
}

static bool has_lease(const struct clock_event *event) {
    return event->now_ns < event->lease_end_ns;
}

hlc_timestamp clock_draw(struct clock_core *core, const struct clock_event *event) {
    if (!core->leads || !has_lease(event)) return 0;
    core->asked_ns = event->now_ns;
    return take_tickets(core, wall_of(event), 1);
}

/* ---- those who ask -------------------------------------------------------------------------- */

static void answer(struct clock_update *update, const struct clock_asker *asker,
                   hlc_timestamp first) {
    update->answers[update->answer_count++] =
        (struct clock_answer){.node = asker->node, .first = first, .count = asker->count};
}

static void forget_asker(struct clock_core *core, uint64_t node) {
    for (size_t i = 0; i < core->asker_count; i++) {
        if (core->askers[i].node != node) continue;
        core->askers[i] = core->askers[--core->asker_count];
        return;
    }
}

static void on_asked(struct clock_core *core, const struct clock_event *event,
                     struct clock_update *update) {
    struct clock_asker asker = {.node = event->node, .count = event->count};
    assert(event->count > 0 && event->count <= CLOCK_TICKETS_MAX);
    forget_asker(core, event->node);
    core->asked_ns = event->now_ns;
    if (core->leads && core->asker_count < CLOCK_ASKERS_MAX)
        core->askers[core->asker_count++] = asker;
    else
        answer(update, &asker, 0);
}

/* Sends away those whose proof is as `proof` says. */
static void refuse(struct clock_core *core, enum clock_proof proof, struct clock_update *update) {
    size_t kept = 0;
    for (size_t i = 0; i < core->asker_count; i++) {
        if (core->askers[i].proof == proof)
            answer(update, &core->askers[i], 0);
        else
            core->askers[kept++] = core->askers[i];
    }
    core->asker_count = kept;
}

/* The proof that was under way has ended. It counts for those who were waiting for it. */
static void on_proved(struct clock_core *core, bool ok, struct clock_update *update) {
    core->proving = false;
    if (!ok) refuse(core, PROOF_UNDER_WAY, update);
    for (size_t i = 0; i < core->asker_count; i++)
        if (core->askers[i].proof == PROOF_UNDER_WAY) core->askers[i].proof = PROOF_GIVEN;
}

/* A lease is a proof for all who have asked by now. Without one, a proof that is under way says
 * nothing about those who asked after it began: they wait for the next. */
static void seek_proof(struct clock_core *core, const struct clock_event *event,
                       struct clock_update *update) {
    bool lease = has_lease(event), busy = core->proving;
    for (size_t i = 0; i < core->asker_count; i++) {
        struct clock_asker *asker = &core->askers[i];
        if (lease) asker->proof = PROOF_GIVEN;
        if (asker->proof != PROOF_MISSING || busy) continue;
        asker->proof = PROOF_UNDER_WAY;
        core->proving = update->prove = true;
    }
}

static void serve(struct clock_core *core, const struct clock_event *event,
                  struct clock_update *update) {
    size_t kept = 0;
    for (size_t i = 0; i < core->asker_count; i++) {
        const struct clock_asker *asker = &core->askers[i];
        hlc_timestamp first =
            asker->proof == PROOF_GIVEN ? take_tickets(core, wall_of(event), asker->count) : 0;
        if (first != 0)
            answer(update, asker, first);
        else
            core->askers[kept++] = *asker;
    }
    core->asker_count = kept;
}

/* ---- the bound ------------------------------------------------------------------------------ */

static bool is_low(const struct clock_core *core, uint64_t wall_ns) {
    return core->bound < core->last + ROOM / 2 ||
           core->bound < hlc_from_wall(wall_ns + CLOCK_AHEAD_NS / 2);
}

/* When the bound will be low, or when we may try again. */
static uint64_t next_look(const struct clock_core *core, const struct clock_event *event) {
    if (core->raising) return UINT64_MAX;
    if (is_low(core, wall_of(event))) return core->raise_again_ns;
    uint64_t ahead_ns = hlc_to_wall_ns(core->bound) - wall_of(event);
    uint64_t high_ns = ahead_ns > CLOCK_AHEAD_NS ? CLOCK_AHEAD_NS : ahead_ns;
    return event->now_ns + high_ns - CLOCK_AHEAD_NS / 2 + NS_PER_MS;
}

/* The bound to propose: CLOCK_AHEAD_NS past the wall clock, but at least ROOM above `last`. */
static hlc_timestamp next_bound(const struct clock_core *core, uint64_t wall_ns) {
    hlc_timestamp by_wall = hlc_from_wall(wall_ns + CLOCK_AHEAD_NS);
    hlc_timestamp by_count = core->last + ROOM;
    return by_wall > by_count ? by_wall : by_count;
}

/* Asks for a new bound if the old one is low, and says when to look again. */
static void raise_bound(struct clock_core *core, const struct clock_event *event,
                        struct clock_update *update) {
    bool awake = core->asker_count > 0 || event->now_ns < core->asked_ns + AWAKE_NS;
    if (!awake) return;
    if (!core->raising && event->now_ns >= core->raise_again_ns && is_low(core, wall_of(event))) {
        update->bound = next_bound(core, wall_of(event));
        core->raising = true;
    }
    update->deadline_ns = next_look(core, event);
}

/* ---- all events ----------------------------------------------------------------------------- */

/* The bounds of all earlier leaders are applied. Their tickets are not known. */
static void begin_to_lead(struct clock_core *core, uint64_t now_ns) {
    core->leads = true;
    core->last = core->bound; /* whatever was given out lies below */
    core->asked_ns = now_ns;  /* who asked the old leader is about to ask us */
    core->raise_again_ns = 0;
}

void clock_step(struct clock_core *core, const struct clock_event *event,
                struct clock_update *update) {
    update->bound = 0;
    update->prove = false;
    update->answer_count = 0;
    update->deadline_ns = UINT64_MAX;
    switch (event->type) {
    case CLOCK_EVENT_BOUND:
        if (event->bound > core->bound) core->bound = event->bound;
        break;
    case CLOCK_EVENT_LEADS:
        begin_to_lead(core, event->now_ns);
        break;
    case CLOCK_EVENT_FOLLOWS:
        core->leads = false;
        for (size_t i = 0; i < core->asker_count; i++)
            answer(update, &core->askers[i], 0);
        core->asker_count = 0;
        break;
    case CLOCK_EVENT_ASKED:
        on_asked(core, event, update);
        break;
    case CLOCK_EVENT_PROVED:
        on_proved(core, event->ok, update);
        break;
    case CLOCK_EVENT_RAISED:
        core->raising = false;
        if (!event->ok) core->raise_again_ns = event->now_ns + RAISE_PAUSE_NS;
        break;
    case CLOCK_EVENT_TICK:
        break;
    }
    if (!core->leads) return;
    if (core->asker_count > 0) {
        seek_proof(core, event, update);
        serve(core, event, update);
    }
    struct clock_event ahead = *event;
    ahead.wall_ns = wall_of(event) + core->extra_ahead_ns;
    raise_bound(core, &ahead, update);
}

void clock_check_invariants(const struct clock_core *core) {
    assert(!core->leads || core->last <= core->bound); /* equal: nothing is given out yet */
    assert(core->leads || core->asker_count == 0);
    for (size_t i = 0; i < core->asker_count; i++)
        assert(core->askers[i].proof != PROOF_UNDER_WAY || core->proving);
}
