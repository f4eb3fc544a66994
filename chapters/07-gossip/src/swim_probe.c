/* swim_probe.c - pings and suspicion: how a node finds out that another has stopped (SWIM 3.1, 4.2
 * and 4.3).
 *
 *     ping --- no answer ---> ping again, and through helpers --- no answer ---> suspect ---> dead
 *          a fifth of a period                         as long as phi allows         a timeout */
#include "swim_internal.h"

enum {
    HELPERS = 3,
    TRIES_PER_PERIOD = 5,
    PHI_TO_SUSPECT = 4,
    /* Long enough for every node to have stopped saying that it lives. */
    PERIODS_UNTIL_BURIAL = 3600
};

/* ---- suspicion ------------------------------------------------------------------------------ */

/* The suspicion has to reach the node, and its objection has to reach us. */
static uint64_t time_to_object_ns(const struct swim *swim) {
    return (2 + swim_spread_periods(swim)) * swim->period_ns;
}

void swim_suspect(struct swim *swim, struct swim_member *member, uint64_t silent_since_ns) {
    member->entry.health = NODE_SUSPECT;
    member->entry.silent_since_ns = silent_since_ns;
    member->retry_ns = SWIM_NEVER;
    member->due_ns = swim->now_ns + time_to_object_ns(swim);
}

void swim_acquit(struct swim_member *member) {
    member->entry.health = NODE_ALIVE;
    member->entry.silent_since_ns = 0;
    member->retry_ns = member->due_ns = SWIM_NEVER;
}

/* Invariant 3. A node that was not listening cannot know that others were silent. */
void swim_excuse_silence(struct swim *swim, uint64_t lost_ns) {
    for (size_t i = 0; i < swim->directory.count; i++) {
        struct swim_member *member = swim_member_at(swim, i);
        if (member && member->due_ns != SWIM_NEVER) member->due_ns += lost_ns;
    }
}

static void give_up_probe(struct swim *swim, struct swim_member *member) {
    swim_tell(swim, SWIM_SUSPECTS, member->entry.record.id, swim_ms_since(swim, member->probed_ns));
    swim_suspect(swim, member, member->probed_ns);
    swim_spread(swim, member);
    swim_report(swim, member, NODE_SUSPECTED);
}

static void declare_dead(struct swim *swim, struct swim_member *member) {
    swim_tell(swim, SWIM_DECLARES_DEAD, member->entry.record.id,
              swim_ms_since(swim, member->entry.silent_since_ns));
    member->entry.health = NODE_DEAD;
    member->due_ns =
        member->seeded ? SWIM_NEVER : swim->now_ns + PERIODS_UNTIL_BURIAL * swim->period_ns;
    swim_report(swim, member, NODE_DIED);
}

/* ---- the prober ----------------------------------------------------------------------------- */

static bool is_dead(const struct swim *swim, const struct swim_member *member) {
    (void)swim;
    return member->entry.health == NODE_DEAD;
}

static bool is_probed(const struct swim_member *member) { return member->retry_ns != SWIM_NEVER; }

static bool awaits_its_turn(const struct swim *swim, const struct swim_member *member) {
    return !is_dead(swim, member) && !is_probed(member) && member->round < swim->round;
}

static bool can_help(const struct swim *swim, const struct swim_member *member) {
    (void)swim;
    return member->entry.health == NODE_ALIVE && !is_probed(member);
}

static struct swim_probe probe_of(const struct swim *swim, const struct swim_member *member) {
    return (struct swim_probe){swim->self.record.id, member->entry.record.id, member->probed_ns};
}

/* A link of a large cluster is rarely tried, and the trouble may be on our side: so what all links
 * have shown counts, too. */
static uint64_t patience_ns(const struct swim *swim, const struct swim_member *member) {
    bool is_worse = member->link.mean_ns > swim->all_links.mean_ns;
    uint64_t wait_ns =
        phi_accrual_patience_ns(is_worse ? &member->link : &swim->all_links, PHI_TO_SUSPECT);
    return wait_ns > swim->period_ns ? wait_ns : swim->period_ns;
}

/* Who is not alive gets a single ping, which tells it so; only its objection can help it. */
static void begin_probe(struct swim *swim, struct swim_member *member) {
    member->round = swim->round;
    member->probed_ns = swim->now_ns;
    swim_send(swim, member, SWIM_PING, probe_of(swim, member));
    if (member->entry.health != NODE_ALIVE) return;
    member->retry_ns = swim->now_ns + swim->period_ns / TRIES_PER_PERIOD;
    member->due_ns = swim->now_ns + patience_ns(swim, member);
}

/* The dead may be behind a partition, or may have restarted without knowing anybody. All the others
 * together call on each of them about once a period. */
static void call_on_the_dead(struct swim *swim) {
    size_t dead = swim_count(swim, is_dead);
    struct swim_member *member;
    if (prng_below(&swim->prng, swim->directory.count - dead) < dead &&
        swim_choose(swim, is_dead, &member, 1) == 1)
        begin_probe(swim, member);
}

/* Everybody once a round, in random order: chance alone might spare a node for ever (4.3). */
void swim_probe_next(struct swim *swim) {
    struct swim_member *member;
    if (swim_count(swim, awaits_its_turn) == 0) swim->round++;
    if (swim_choose(swim, awaits_its_turn, &member, 1) == 1) begin_probe(swim, member);
    call_on_the_dead(swim);
}

/* The fault may lie with the way between us two, so others try theirs. */
static void ask_for_help(struct swim *swim, struct swim_member *member) {
    struct swim_member *helpers[HELPERS];
    size_t count = swim_choose(swim, can_help, helpers, HELPERS);
    if (count > 0)
        swim_tell(swim, SWIM_ASKS_FOR_HELP, member->entry.record.id,
                  swim_ms_since(swim, member->probed_ns));
    swim_send(swim, member, SWIM_PING, probe_of(swim, member));
    for (size_t i = 0; i < count; i++)
        swim_send(swim, helpers[i], SWIM_PING_REQUEST, probe_of(swim, member));
    member->retry_ns = swim->now_ns + swim->period_ns / TRIES_PER_PERIOD;
}

void swim_probe_tick(struct swim *swim, struct swim_member *member) {
    if (swim->now_ns < member->due_ns) {
        if (swim->now_ns >= member->retry_ns) ask_for_help(swim, member);
        return;
    }
    switch (member->entry.health) {
    case NODE_ALIVE:
        give_up_probe(swim, member);
        break;
    case NODE_SUSPECT:
        declare_dead(swim, member);
        break;
    case NODE_DEAD:
        swim_tell(swim, SWIM_BURIES, member->entry.record.id, 0);
        swim_member_drop(swim, member);
        break;
    }
}

static void end_probe(struct swim_member *member) {
    if (is_probed(member)) member->retry_ns = member->due_ns = SWIM_NEVER;
}

/* Any message is as good as an ack. */
void swim_probe_heard_from(struct swim *swim, struct swim_member *member) {
    member->heard_ns = swim->now_ns;
    end_probe(member);
}

/* The first answer to a probe says how long answers take, also when it comes too late: that is how
 * a slow link earns patience. A cap keeps one long pause from making us wait for minutes. */
static void learn_from_answer(struct swim *swim, struct swim_member *member, uint64_t began_ns) {
    if (began_ns <= member->answered_ns || began_ns > member->probed_ns) return;
    member->answered_ns = began_ns;
    uint64_t waited_ns = swim->now_ns - began_ns;
    if (waited_ns > swim->period_ns / 2) waited_ns = swim->period_ns / 2;
    phi_accrual_observe(&member->link, waited_ns);
    phi_accrual_observe(&swim->all_links, waited_ns);
}

/* ---- the helper, and the way back ----------------------------------------------------------- */

void swim_receive_ping_request(struct swim *swim, const struct swim_message *message) {
    const struct swim_member *target = swim_member_find(swim, message->probe.target);
    if (target) swim_send(swim, target, SWIM_PING, message->probe);
}

void swim_receive_ack(struct swim *swim, const struct swim_message *message) {
    struct swim_probe probe = message->probe;
    if (probe.prober != swim->self.record.id) {
        const struct swim_member *prober = swim_member_find(swim, probe.prober);
        if (prober) swim_send(swim, prober, SWIM_ACK, probe);
        return;
    }
    struct swim_member *target = swim_member_find(swim, probe.target);
    if (!target) return;
    learn_from_answer(swim, target, probe.began_ns);
    if (probe.began_ns == target->probed_ns) end_probe(target);
}
