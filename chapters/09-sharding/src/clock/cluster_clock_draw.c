/* cluster_clock_draw.c - what this node draws: at once where the clock's leader is, else gathered,
 * asked for, asked for again when the leader is gone. Must not know who may have which ticket. */
#include "clock.pb-c.h"
#include "cluster_clock_internal.h"
#include "mem.h"
#include "retry.h"

#define PAUSE_MIN_NS (5 * NS_PER_MS)
#define PAUSE_MAX_NS (50 * NS_PER_MS)
#define WATCH_INTERVAL_NS (50 * NS_PER_MS)
/* A draw may wait so long for those asked for before it, and so long again. */
#define GIVE_UP_NS (2500 * NS_PER_MS)

/* A call that takes longer raises the question whether its target still leads. */
#define SLOW_CALL_NS (100 * NS_PER_MS)

enum {
    UNPACK_MEMORY_BYTES = 1024,
    PAUSES_UNTIL_DOUBT = 8 /* that this node's replica is still told who leads */
};

/* ---- lists that anybody may leave ----------------------------------------------------------- */

static void push_wait(struct ticket_wait **list, struct ticket_wait *wait) {
    wait->next = *list;
    wait->at = list;
    if (wait->next != NULL) wait->next->at = &wait->next;
    *list = wait;
}

static struct ticket_wait *pop_wait(struct ticket_wait **list) {
    struct ticket_wait *wait = *list;
    if (wait != NULL) ticket_leave(wait);
    return wait;
}

/* ---- answers -------------------------------------------------------------------------------- */

/* `done` may draw again: that goes to `waiting`. */
static void end_draws(struct cluster_clock *clock, enum status status, hlc_timestamp first) {
    struct draws *draws = &clock->draws;
    draws->state = DRAW_IDLE;
    env_timer_stop(&draws->timer);
    for (struct ticket_wait *wait; (wait = pop_wait(&draws->asked)) != NULL;) {
        hlc_timestamp ticket = status == STATUS_OK ? first++ : 0;
        ticket_heard(&clock->tickets, ticket);
        wait->done(wait, status, ticket);
    }
    if (draws->waiting != NULL) env_post(clock->options.env, &draws->task);
}

static void pause_draws(struct cluster_clock *clock) {
    struct draws *draws = &clock->draws;
    struct env *env = clock->options.env;
    uint64_t pause_ns = backoff_pause_ns(&draws->prng, PAUSE_MIN_NS, PAUSE_MAX_NS, draws->pauses++);
    draws->state = DRAW_PAUSES;
    env_timer_start(env, &draws->timer, env_deadline_ns(env, pause_ns));
}

void draws_answered(struct cluster_clock *clock, hlc_timestamp first) {
    if (clock->draws.state != DRAW_FROM_SELF) return; /* given up */
    if (first != 0)
        end_draws(clock, STATUS_OK, first);
    else
        pause_draws(clock);
}

/* 0: malformed. */
static hlc_timestamp unpack_first(struct slice reply) {
    struct arena arena;
    arena_init(&arena, UNPACK_MEMORY_BYTES);
    const Cairn__ClockTickets *message =
        (const Cairn__ClockTickets *)rpc_unpack(&cairn__clock_tickets__descriptor, reply, &arena);
    hlc_timestamp first = message != NULL ? message->first : 0;
    arena_deinit(&arena);
    return first;
}

static void on_reply(void *arg, enum status status, struct slice reply, const struct error *error) {
    struct cluster_clock *clock = arg;
    hlc_timestamp first = status == STATUS_OK ? unpack_first(reply) : 0;
    (void)error;
    clock->draws.call = NULL;
    if (first == 0) clock->draws.claimant = 0;
    if (first != 0)
        end_draws(clock, STATUS_OK, first);
    else
        pause_draws(clock);
}

/* ---- asking --------------------------------------------------------------------------------- */

static void ask_self(struct cluster_clock *clock) {
    struct clock_event event = clock_event_now(clock, CLOCK_EVENT_ASKED);
    event.node = clock->options.node_id;
    event.count = clock->draws.count;
    clock->draws.state = DRAW_FROM_SELF;
    clock_handle(clock, &event);
}

static void ask_leader(struct cluster_clock *clock, struct rpc_client *client, uint64_t leader) {
    struct draws *draws = &clock->draws;
    struct request request = request_init(draws->give_up_ns);
    Cairn__ClockDraw message = CAIRN__CLOCK_DRAW__INIT;
    message.count = draws->count;
    draws->state = DRAW_FROM_LEADER;
    draws->leader = leader;
    draws->sent_ns = env_now_ns(clock->options.env);
    draws->call =
        rpc_call_message(client, METHOD_CLOCK_DRAW, &message.base, &request, on_reply, clock);
    counter_add(draws->messages, 1);
}

/* Who has claimed to lead, or else whom Raft names; 0: nobody. */
static uint64_t find_leader(struct cluster_clock *clock) {
    struct replicator *replicator = clock->replicator;
    struct draws *draws = &clock->draws;
    uint64_t leader = 0;
    if (replicator != NULL) (void)replicator->ops->leads(replicator, &leader);
    if (draws->poll.leader != 0) draws->claimant = draws->poll.leader;
    draws->poll.leader = 0;
    if (draws->claimant == leader) draws->claimant = 0;
    return draws->claimant != 0 ? draws->claimant : leader;
}

/* The answers are in when the timer next brings us to find_leader. */
static void ask_who_leads(struct cluster_clock *clock, uint64_t likely) {
    if (clock->options.other_node != NULL)
        leader_poll_ask(&clock->draws.poll, &likely, likely != 0 ? 1 : 0, SLICE_EMPTY);
}

static void attempt(struct cluster_clock *clock) {
    struct env *env = clock->options.env;
    uint64_t leader = find_leader(clock);
    struct rpc_client *client =
        leader != 0 ? clock->options.client(clock->options.client_arg, leader) : NULL;
    env_timer_start(env, &clock->draws.timer, env_deadline_ns(env, WATCH_INTERVAL_NS));
    if (clock->replicator != NULL ? clock->draws.pauses >= PAUSES_UNTIL_DOUBT : client == NULL)
        ask_who_leads(clock, 0);
    if (clock->core.leads)
        ask_self(clock);
    else if (client != NULL)
        ask_leader(clock, client, leader);
    else
        pause_draws(clock);
}

/* ---- waiting -------------------------------------------------------------------------------- */

/* A leader that hangs, or is cut off, does not say so. But the others elect a new one. */
static void watch_leader(struct cluster_clock *clock) {
    struct draws *draws = &clock->draws;
    uint64_t leader = find_leader(clock);
    if (leader != 0 && leader != draws->leader) {
        rpc_cancel(draws->call);
        draws->call = NULL;
        attempt(clock);
    } else {
        bool is_slow = env_now_ns(clock->options.env) - draws->sent_ns >= SLOW_CALL_NS;
        if (is_slow && (draws->claimant != 0 || leader == 0)) ask_who_leads(clock, draws->leader);
        env_timer_start(clock->options.env, &draws->timer,
                        env_deadline_ns(clock->options.env, WATCH_INTERVAL_NS));
    }
}

static void on_timer(void *arg) {
    struct cluster_clock *clock = arg;
    struct draws *draws = &clock->draws;
    if (draws->asked == NULL || env_now_ns(clock->options.env) >= draws->give_up_ns) {
        if (draws->call != NULL) rpc_cancel(draws->call);
        draws->call = NULL;
        draws->claimant = 0;
        end_draws(clock, STATUS_UNAVAILABLE, 0);
    } else if (draws->state == DRAW_FROM_LEADER) {
        watch_leader(clock);
    } else if (draws->state == DRAW_PAUSES) {
        attempt(clock);
    } else {
        env_timer_start(clock->options.env, &draws->timer,
                        env_deadline_ns(clock->options.env, WATCH_INTERVAL_NS));
    }
}

/* ---- drawing -------------------------------------------------------------------------------- */

enum status draws_add(struct ticket_clock *tickets, struct ticket_wait *wait, hlc_timestamp *out) {
    struct cluster_clock *clock = CONTAINER_OF(tickets, struct cluster_clock, tickets);
    if (clock->core.leads) {
        struct clock_event event = clock_event_now(clock, CLOCK_EVENT_ASKED);
        *out = clock_draw(&clock->core, &event);
        if (*out != 0) return STATUS_OK;
    }
    push_wait(&clock->draws.waiting, wait);
    env_post(clock->options.env, &clock->draws.task);
    return STATUS_WOULD_BLOCK;
}

/* The end of a turn. Those who came first are answered first. */
static void ask(void *arg) {
    struct cluster_clock *clock = arg;
    struct draws *draws = &clock->draws;
    if (draws->state != DRAW_IDLE || draws->waiting == NULL) return;
    for (draws->count = 0; draws->waiting != NULL && draws->count < CLOCK_TICKETS_MAX;
         draws->count++)
        push_wait(&draws->asked, pop_wait(&draws->waiting));
    draws->give_up_ns = env_deadline_ns(clock->options.env, GIVE_UP_NS);
    draws->pauses = 0;
    attempt(clock);
}

static void next_turn(void *arg) { (void)arg; }

/* ---- its life ------------------------------------------------------------------------------- */

void draws_init(struct cluster_clock *clock) {
    struct draws *draws = &clock->draws;
    struct env *env = clock->options.env;
    draws->messages = metrics_counter(clock->options.metrics, "cairn_clock_messages_total",
                                      "Timestamp requests sent to another node.");
    struct leader_poll_options poll = {.env = env,
                                       .method = METHOD_CLOCK_WHO_LEADS,
                                       .client = clock->options.client,
                                       .other_node = clock->options.other_node,
                                       .nodes_arg = clock->options.client_arg};
    leader_poll_init(&draws->poll, &poll);
    env_random(env, "cluster_clock", &draws->prng);
    env_timer_init(&draws->timer, on_timer, clock);
    draws->task = (struct env_task){.callback = next_turn, .arg = clock};
    draws->hook = (struct env_turn_hook){.callback = ask, .arg = clock, .order = TURN_REPLY};
    env_turn_hook_add(env, &draws->hook);
}

void draws_deinit(struct cluster_clock *clock) {
    struct draws *draws = &clock->draws;
    if (draws->call != NULL) rpc_cancel(draws->call);
    leader_poll_deinit(&draws->poll);
    env_timer_stop(&draws->timer);
    env_unpost(clock->options.env, &draws->task);
    env_turn_hook_remove(clock->options.env, &draws->hook);
    while (pop_wait(&draws->waiting) != NULL || pop_wait(&draws->asked) != NULL)
        continue;
}
