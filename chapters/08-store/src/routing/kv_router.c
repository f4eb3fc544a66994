/* kv_router.c - choosing a range and a node for a command, and what its answer means for the next
 * attempt.
 *
 * An attempt is either local or one RPC. Between attempts there is a pause, which doubles, except
 * after the first answer that names a leader not yet asked. */
#include "kv_router.h"

#include <assert.h>

#include "kv_search.h"
#include "mem.h"
#include "retry.h"
#include "store.pb-c.h"
#include "trace.h"

#define PAUSE_MIN_NS (5 * NS_PER_MS)
#define PAUSE_MAX_NS (100 * NS_PER_MS)
#define DEFAULT_TIMEOUT_NS (30 * NS_PER_S)
#define WATCH_INTERVAL_NS (100 * NS_PER_MS)
/* An attempt that takes longer raises the question whether its target still leads. */
#define SLOW_ATTEMPT_NS (200 * NS_PER_MS)
/* How long a former leader that is alive may take to answer. */
#define DEPOSED_TIMEOUT_NS (2 * NS_PER_S)
/* A follower read that takes longer is sent to the leader instead. */
#define FOLLOWER_TIMEOUT_NS NS_PER_S
/* So many pauses are longer than most elections. Then this node's replica may be the one that is
 * out of date: it is no member any more, and nobody tells it anything. */
enum { PAUSES_UNTIL_DOUBT = 16 };

struct kv_router {
    struct kv kv;
    struct kv_router_options options;
    struct kv_route only; /* without options.ranges: the one range */
    uint64_t only_leader;
    size_t next_member; /* with whom the next call begins to ask around */
    uint64_t silent;    /* the node that last failed to answer, until it is heard again; 0: none */
    struct prng prng;
    struct routed *first;        /* calls under way */
    struct routed *next_watched; /* during `watch` */
    struct env_timer watch;      /* runs while there are any */
    struct kv_searches searches;
    struct buf scratch;
    struct counter *local, *remote, *retries;
};

enum attempt_state {
    ATTEMPT_PAUSING,  /* before the next one */
    ATTEMPT_IN_STORE, /* this node's own */
    ATTEMPT_REMOTE,   /* `pending` is the call */
    ATTEMPT_ORPHANED  /* in the store, but the router is gone: freed when the store answers */
};

/* One call under way. */
struct routed {
    struct kv_router *router;
    struct kv_call *call;
    struct routed *next, *prev;
    struct request request;
    struct trace_span *span; /* NULL: not traced */
    enum attempt_state state;
    struct rpc_pending *pending;
    uint64_t range, target; /* of the attempt */
    uint64_t sent_ns;       /* likewise */
    uint64_t raft_leader;   /* whom Raft named then */
    uint64_t deposed_ns;    /* when we learned that the target has a successor; 0: it has none */
    uint64_t hint;          /* whom the next attempt is to ask; 0: whoever seems best */
    size_t next_member;
    unsigned pauses;
    bool followed;   /* a hint, without a pause */
    bool at_nearest; /* the attempt went to the nearest replica, whether or not it leads */
    struct env_timer timer;
    struct cancel_waiter cancel;
    struct error error; /* of the last attempt */
};

static void attempt(struct routed *routed);

static bool is_member(const struct kv_route *route, uint64_t node_id) {
    for (size_t i = 0; i < route->member_count; i++)
        if (route->members[i] == node_id) return true;
    return false;
}

/* A replica that the range has left behind is of no use, though it may not have heard of it. */
static struct kv_route find_route(const struct kv_router *router, struct slice key, bool before) {
    struct kv_ranges *ranges = router->options.ranges;
    struct kv_route route = router->only;
    if (ranges == NULL) return route;
    ranges->ops->find(ranges, key, before, &route);
    if (!is_member(&route, router->options.node_id)) route.store = NULL;
    return route;
}

/* ---- ending --------------------------------------------------------------------------------- */

static void routed_unlink(struct routed *routed) {
    struct kv_router *router = routed->router;
    if (router->next_watched == routed) router->next_watched = routed->next;
    env_timer_stop(&routed->timer);
    cancel_token_unwait(routed->request.cancel, &routed->cancel);
    if (routed->prev != NULL)
        routed->prev->next = routed->next;
    else
        router->first = routed->next;
    if (routed->next != NULL) routed->next->prev = routed->prev;
}

static void end_span(const struct routed *routed, enum status status) {
    if (routed->span == NULL) return;
    trace_set_number(routed->span, "cairn.range", routed->range);
    trace_set_number(routed->span, "cairn.target_node", routed->target);
    trace_set_number(routed->span, "cairn.retry_pauses", routed->pauses);
    trace_end(routed->span, status);
}

static void finish(struct routed *routed, enum status status, struct slice reply) {
    struct kv_call *call = routed->call;
    routed_unlink(routed);
    end_span(routed, status);
    call->done(call, status, reply, &routed->error);
    mem_free(routed);
}

static void finish_error(struct routed *routed) {
    finish(routed, routed->error.status, SLICE_EMPTY);
}

/* ---- again ---------------------------------------------------------------------------------- */

static void on_timer(void *arg) { attempt(arg); }

static void on_cancel(struct cancel_waiter *waiter) {
    struct routed *routed = CONTAINER_OF(waiter, struct routed, cancel);
    if (routed->state != ATTEMPT_PAUSING) return; /* the attempt is told itself */
    error_set(&routed->error, STATUS_CANCELLED, "%s", status_text(STATUS_CANCELLED));
    finish_error(routed);
}

static void pause_then_retry(struct routed *routed) {
    struct kv_router *router = routed->router;
    uint64_t now_ns = env_now_ns(router->options.env);
    uint64_t pause_ns =
        backoff_pause_ns(&router->prng, PAUSE_MIN_NS, PAUSE_MAX_NS, routed->pauses++);
    if (now_ns + pause_ns >= routed->request.deadline_ns) {
        char cause[ERROR_MESSAGE_MAX];
        memcpy(cause, routed->error.message, sizeof cause);
        error_set(&routed->error, STATUS_DEADLINE, "no leader answered in time: %.200s", cause);
        finish_error(routed);
        return;
    }
    routed->state = ATTEMPT_PAUSING;
    env_timer_start(router->options.env, &routed->timer, now_ns + pause_ns);
}

/* At once if there is a hint to follow, but only once, since hints may lead round in circles. */
static void try_again(struct routed *routed, bool hint) {
    counter_add(routed->router->retries, 1);
    if (routed->at_nearest) {
        attempt(routed);
        return;
    }
    if (hint && !routed->followed) {
        routed->followed = true;
        attempt(routed);
    } else {
        pause_then_retry(routed);
    }
}

/* Whom the answer named, 0 if nobody. */
static void note_leader(const struct routed *routed, uint64_t leader) {
    struct kv_route route = find_route(routed->router, routed->call->key, false);
    if (route.range.id == routed->range && (leader != 0 || *route.leader == routed->target))
        *route.leader = leader;
}

/* The attempt had no effect. `leader` as above. */
static void retry(struct routed *routed, uint64_t leader) {
    if (leader == routed->target) leader = 0;
    routed->hint = leader;
    note_leader(routed, leader);
    try_again(routed, leader != 0);
}

/* ---- answers -------------------------------------------------------------------------------- */

static void failed(struct routed *routed, uint64_t leader) {
    enum status status = routed->error.status;
    bool in_time = status != STATUS_DEADLINE; /* an attempt has all the time that the call has */
    if (in_time && retry_is_safe(status, routed->call->idempotent))
        retry(routed, leader);
    else
        finish_error(routed);
}

/* A range that has been split off is led where its other half is, at first. */
static void guess_leader(const struct routed *routed) {
    struct kv_route route = find_route(routed->router, routed->call->key, false);
    if (route.range.id != routed->range && *route.leader == 0) *route.leader = routed->target;
}

/* If it is the right one for the key, the command touches other ranges, too. */
static void wrong_range(struct routed *routed, bool holds_key) {
    error_set(&routed->error, STATUS_WRONG_RANGE, "range %llu does not hold all requested keys",
              (unsigned long long)routed->range);
    note_leader(routed, 0);
    guess_leader(routed);
    if (holds_key)
        finish_error(routed);
    else
        try_again(routed, true);
}

static void on_store(void *arg, const struct store_result *result) {
    struct routed *routed = arg;
    if (routed->state == ATTEMPT_ORPHANED) {
        mem_free(routed);
    } else if (result->status == STATUS_WRONG_RANGE) {
        struct kv_route route = find_route(routed->router, routed->call->key, false);
        wrong_range(routed, route.range.id == routed->range);
    } else if (result->status == STATUS_OK) {
        finish(routed, STATUS_OK, result->reply);
    } else {
        routed->error = *result->error;
        failed(routed, result->leader);
    }
}

/* Without a replica here nothing else tells the next call where to go. */
static void note_success(const struct routed *routed) {
    if (!routed->at_nearest && routed->raft_leader != routed->target)
        note_leader(routed, routed->target);
}

static void learn_from(const struct routed *routed, const Cairn__StoreExecuteReply *reply) {
    struct kv_ranges *ranges = routed->router->options.ranges;
    if (ranges != NULL) ranges->ops->learn(ranges, rpc_slice(reply->description));
}

static void on_reply(struct routed *routed, struct slice bytes) {
    struct arena arena;
    struct slice rest;
    arena_init(&arena, 0);
    const Cairn__StoreExecuteReply *reply = (Cairn__StoreExecuteReply *)rpc_unpack_head(
        &cairn__store_execute_reply__descriptor, bytes, &arena, &rest);
    if (reply == NULL) {
        error_set(&routed->error,
                  routed->call->idempotent ? STATUS_INVALID : STATUS_UNKNOWN_OUTCOME,
                  "the answer of node %llu is malformed", (unsigned long long)routed->target);
        finish_error(routed);
    } else if (reply->not_leader) {
        error_set(&routed->error, STATUS_NOT_LEADER, "node %llu does not lead the range",
                  (unsigned long long)routed->target);
        learn_from(routed, reply);
        failed(routed, reply->leader);
    } else if (reply->missing != CAIRN__STORE_EXECUTE_REPLY__MISSING__NOTHING) {
        learn_from(routed, reply);
        wrong_range(routed, reply->missing == CAIRN__STORE_EXECUTE_REPLY__MISSING__SOME_KEYS);
    } else {
        note_success(routed);
        finish(routed, STATUS_OK, rest);
    }
    arena_deinit(&arena);
}

/* A node that died may have led thousands of ranges, and each must not find that out anew. */
static void note_silence(const struct routed *routed) {
    const struct kv_router_options *options = &routed->router->options;
    if (options->hears != NULL && !options->hears(options->client_arg, routed->target))
        routed->router->silent = routed->target;
}

static void on_rpc(void *arg, enum status status, struct slice reply, const struct error *error) {
    struct routed *routed = arg;
    if (status == STATUS_OK) {
        on_reply(routed, reply);
        return;
    }
    routed->error = *error;
    note_silence(routed);
    /* A node that has just started answers calls before it serves the range. */
    if (status == STATUS_UNSUPPORTED)
        error_set(&routed->error, STATUS_UNAVAILABLE, "node %llu does not serve the range: %.180s",
                  (unsigned long long)routed->target, error->message);
    /* Invariant 2: a deadline that passed while the leader had the call says nothing. */
    if ((status == STATUS_DEADLINE || status == STATUS_CANCELLED) && !routed->call->idempotent)
        error_set(&routed->error, STATUS_UNKNOWN_OUTCOME, "no answer from node %llu: %s",
                  (unsigned long long)routed->target, status_text(status));
    failed(routed, 0);
}

/* ---- a leader that does not answer ----------------------------------------------------------- */

/* Who leads the range, as far as Raft has told this node; 0: not known, or not ready to serve. */
static uint64_t known_leader(const struct kv_router *router, const struct routed *routed) {
    struct kv_route route = find_route(router, routed->call->key, false);
    uint64_t leader = 0;
    if (route.store == NULL || route.range.id != routed->range) return 0;
    bool leads = store_leads(route.store, &leader);
    /* Elected, but not ready: calls would be sent to the others again, for ever. */
    return !leads && leader == router->options.node_id ? 0 : leader;
}

/* Who says that it leads the range; 0: nobody has, so far. */
static uint64_t claimed_leader(struct kv_router *router, const struct routed *routed) {
    if (router->options.ranges == NULL) return 0;
    return kv_search_leader(&router->searches, routed->range, routed->call->key);
}

/* Who has taken over from the target of the attempt; 0: nobody, as far as we can tell. */
static uint64_t successor(struct kv_router *router, const struct routed *routed) {
    uint64_t leader = known_leader(router, routed);
    if (leader == routed->target) return 0;
    if (leader != 0 && leader != routed->raft_leader) return leader;
    if (env_now_ns(router->options.env) - routed->sent_ns < SLOW_ATTEMPT_NS) return 0;
    leader = claimed_leader(router, routed);
    return leader != routed->target ? leader : 0;
}

/* Attempts fail, one after the other: the range may be on nodes that we do not know of. */
static void search_if_lost(struct kv_router *router, struct routed *routed) {
    if (routed->pauses == 0) return;
    bool has_replica = find_route(router, routed->call->key, false).store != NULL;
    if (has_replica && routed->pauses < PAUSES_UNTIL_DOUBT) return;
    uint64_t leader = claimed_leader(router, routed);
    if (leader != 0 && routed->state == ATTEMPT_PAUSING) routed->hint = leader;
}

static void watch_nearest(const struct kv_router *router, struct routed *routed) {
    if (env_now_ns(router->options.env) - routed->sent_ns < FOLLOWER_TIMEOUT_NS) return;
    rpc_cancel(routed->pending);
    retry(routed, 0);
}

/* A former leader that is alive will say whether the call took effect. Giving up on it would make
 * every leadership transfer fail the writes that are in transit. */
static bool awaits_former_leader(const struct kv_router *router, struct routed *routed) {
    const struct kv_router_options *options = &router->options;
    uint64_t now_ns = env_now_ns(options->env);
    if (routed->call->idempotent || options->hears == NULL) return false;
    if (routed->deposed_ns == 0) routed->deposed_ns = now_ns;
    return now_ns - routed->deposed_ns < DEPOSED_TIMEOUT_NS &&
           options->hears(options->client_arg, routed->target);
}

/* A node that hangs, or is cut off, answers nothing, not even that it no longer leads. But the
 * others elect a new leader, and we hear of it: then there is nothing to wait for from the
 * old one. */
static void watch_one(struct kv_router *router, struct routed *routed) {
    search_if_lost(router, routed);
    if (routed->state != ATTEMPT_REMOTE) return;
    if (routed->at_nearest) {
        watch_nearest(router, routed);
        return;
    }
    kv_ranges_note_wait(router->options.ranges, routed->range);
    uint64_t leader = successor(router, routed);
    if (leader == 0 || awaits_former_leader(router, routed)) return;
    rpc_cancel(routed->pending);
    note_silence(routed);
    routed->followed = false;
    error_set(&routed->error, STATUS_UNKNOWN_OUTCOME,
              "node %llu did not answer, and node %llu leads now",
              (unsigned long long)routed->target, (unsigned long long)leader);
    failed(routed, leader);
}

static void watch(void *arg) {
    struct kv_router *router = arg;
    /* Any call may end meanwhile: routed_unlink keeps the next one right. */
    for (struct routed *routed = router->first; routed != NULL; routed = router->next_watched) {
        router->next_watched = routed->next;
        watch_one(router, routed);
    }
    kv_searches_go_on(&router->searches);
    if (router->first != NULL || router->searches.first != NULL)
        env_timer_start(router->options.env, &router->watch,
                        env_now_ns(router->options.env) + WATCH_INTERVAL_NS);
}

/* ---- attempts ------------------------------------------------------------------------------- */

static uint64_t silent_node(struct kv_router *router) {
    if (router->silent != 0 && router->options.hears(router->options.client_arg, router->silent))
        router->silent = 0;
    return router->silent;
}

static uint64_t choose_target(struct routed *routed, const struct kv_route *route) {
    uint64_t self = routed->router->options.node_id, leader = 0, hint = routed->hint;
    uint64_t silent = silent_node(routed->router), noted = *route->leader;
    routed->hint = 0;
    if (route->store != NULL && store_leads(route->store, &leader)) return self;
    routed->raft_leader = leader;
    if (hint != 0 && hint != self && hint != silent) return hint;
    /* May be this node, elected and not yet ready to serve: nobody else is worth asking. */
    if (leader != 0 && leader != silent) return leader;
    if (noted != 0 && noted != self && noted != silent) return noted;
    for (size_t i = 0; i < route->member_count; i++) {
        uint64_t member = route->members[routed->next_member++ % route->member_count];
        if (member != self && member != silent) return member;
    }
    return silent != 0 && is_member(route, silent) ? silent : self;
}

/* A follower read alternates between the nearest replica and the leader. 0: the leader's turn. */
static uint64_t choose_nearest(struct routed *routed, const struct kv_route *route) {
    const struct kv_router_options *options = &routed->router->options;
    uint64_t nearest = 0;
    if (routed->call->follower_read && options->nearest && !routed->at_nearest && routed->hint == 0)
        nearest = options->nearest(options->nearest_arg, route, routed->call->key);
    routed->at_nearest = nearest != 0;
    return nearest;
}

static void attempt_remote(struct routed *routed) {
    struct kv_router *router = routed->router;
    struct rpc_client *client =
        router->options.data_client(router->options.client_arg, routed->target);
    if (client == NULL) {
        error_set(&routed->error, STATUS_UNAVAILABLE, "no connection to node %llu",
                  (unsigned long long)routed->target);
        retry(routed, 0);
        return;
    }
    counter_add(router->remote, 1);
    Cairn__StoreExecute message = CAIRN__STORE_EXECUTE__INIT;
    message.command = routed->call->command;
    message.range = routed->range;
    message.key = rpc_bytes(routed->call->key);
    buf_clear(&router->scratch);
    rpc_pack_head(&router->scratch, &message.base);
    routed->state = ATTEMPT_REMOTE;
    routed->sent_ns = env_now_ns(router->options.env);
    routed->deposed_ns = 0;
    routed->pending = rpc_call2(client, METHOD_STORE_EXECUTE, buf_slice(&router->scratch),
                                routed->call->payload, &routed->request, on_rpc, routed);
}

static void attempt(struct routed *routed) {
    struct kv_router *router = routed->router;
    enum status status = request_check(&routed->request, env_now_ns(router->options.env));
    if (status != STATUS_OK) {
        error_set(&routed->error, status, "%s", status_text(status));
        finish_error(routed);
        return;
    }
    struct kv_route route = find_route(router, routed->call->key, false);
    routed->range = route.range.id;
    routed->target = choose_nearest(routed, &route);
    if (routed->target == 0) routed->target = choose_target(routed, &route);
    if (route.store != NULL && routed->target == router->options.node_id) {
        counter_add(router->local, 1);
        routed->state = ATTEMPT_IN_STORE;
        store_execute(route.store, routed->call->command, routed->call->payload, &routed->request,
                      on_store, routed);
    } else {
        if (!routed->at_nearest) kv_ranges_note_wait(router->options.ranges, routed->range);
        attempt_remote(routed);
    }
}

static void router_start(struct kv *kv, struct kv_call *call) {
    struct kv_router *router = CONTAINER_OF(kv, struct kv_router, kv);
    struct routed *routed = MEM_NEW(struct routed);
    routed->router = router;
    routed->call = call;
    routed->request = call->request;
    routed->span = trace_begin_call(router->options.env, &routed->request.trace_id, "kv.call");
    routed->next_member = router->next_member++;
    if (routed->request.deadline_ns == REQUEST_NO_DEADLINE)
        routed->request.deadline_ns = env_now_ns(router->options.env) + DEFAULT_TIMEOUT_NS;
    env_timer_init(&routed->timer, on_timer, routed);
    routed->next = router->first;
    if (router->first != NULL) router->first->prev = routed;
    router->first = routed;
    if (!env_timer_started(&router->watch))
        env_timer_start(router->options.env, &router->watch,
                        env_now_ns(router->options.env) + WATCH_INTERVAL_NS);
    if (call->request.cancel != NULL && call->request.cancel->cancelled) {
        error_set(&routed->error, STATUS_CANCELLED, "%s", status_text(STATUS_CANCELLED));
        finish_error(routed);
        return;
    }
    routed->cancel.on_cancel = on_cancel;
    cancel_token_wait(routed->request.cancel, &routed->cancel);
    attempt(routed);
}

/* ---- making --------------------------------------------------------------------------------- */

static void router_locate(struct kv *kv, struct slice key, bool before, struct kv_range *out) {
    struct kv_route route = find_route(CONTAINER_OF(kv, struct kv_router, kv), key, before);
    *out = route.range;
    if (route.store) (void)store_leads(route.store, &out->leader);
    if (out->leader == 0) out->leader = *route.leader;
}

static void note_only_range(struct kv_router *router) {
    const struct kv_router_options *options = &router->options;
    struct kv_route *only = &router->only;
    assert(options->member_count <= RAFT_MAX_VOTERS);
    *only = (struct kv_route){.range.id = 1,
                              .store = options->store,
                              .member_count = options->member_count,
                              .leader = &router->only_leader};
    for (size_t i = 0; i < options->member_count; i++)
        only->members[i] = options->members[i];
}

struct kv *kv_router_new(const struct kv_router_options *options) {
    static const struct kv_ops ops = {.start = router_start, .locate = router_locate};
    struct kv_router *router = MEM_NEW(struct kv_router);
    router->kv.ops = &ops;
    router->options = *options;
    if (options->data_client == NULL) router->options.data_client = options->client;
    router->searches.options = &router->options;
    note_only_range(router);
    env_random(options->env, "kv_router", &router->prng);
    env_timer_init(&router->watch, watch, router);
    router->local = metrics_counter(options->metrics, "cairn_kv_local_calls_total",
                                    "Commands given to this node's own store.");
    router->remote = metrics_counter(options->metrics, "cairn_kv_remote_calls_total",
                                     "Commands sent to another node.");
    router->retries = metrics_counter(options->metrics, "cairn_kv_retries_total",
                                      "Commands retried after an attempt without effect.");
    return &router->kv;
}

uint64_t kv_router_commands(const struct kv *kv) {
    const struct kv_router *router = CONTAINER_OF(kv, const struct kv_router, kv);
    return router->local->value + router->remote->value;
}

void kv_router_free(struct kv *kv) {
    if (kv == NULL) return;
    struct kv_router *router = CONTAINER_OF(kv, struct kv_router, kv);
    while (router->first != NULL) {
        struct routed *routed = router->first;
        struct kv_call *call = routed->call;
        routed_unlink(routed);
        if (routed->state == ATTEMPT_REMOTE) rpc_cancel(routed->pending);
        error_set(&routed->error, STATUS_CANCELLED, "the node is stopping");
        end_span(routed, STATUS_CANCELLED);
        call->done(call, STATUS_CANCELLED, SLICE_EMPTY, &routed->error);
        if (routed->state == ATTEMPT_IN_STORE)
            routed->state = ATTEMPT_ORPHANED;
        else
            mem_free(routed);
    }
    env_timer_stop(&router->watch);
    kv_searches_deinit(&router->searches);
    buf_deinit(&router->scratch);
    mem_free(router);
}
