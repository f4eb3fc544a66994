/* range_kv.c - finds a call's range among the node's, and plays the network. */
#include "range_kv.h"

#include <stdio.h>

#include "event_log.h"
#include "mem.h"
#include "prng.h"
#include "range_routes.h"
#include "retry.h"
#include "txn.pb-c.h"

#define PAUSE_NS NS_PER_MS

struct range_kv {
    struct kv kv;
    struct node *node;
    struct range_routes routes; /* what the gateway knows of the borders */
    unsigned lost_percent;
    bool persistent;
    uint64_t delay_ns;
    struct prng prng;
    enum message_fate (*judge)(void *arg, uint32_t command, size_t range);
    void *judge_arg;
    struct sent *paused;
    size_t gateway_lane, calls;
};

/* ---- events for a film ---------------------------------------------------------------------- */

static const char *command_label(uint32_t command) {
    switch (command) {
    case TXN_COMMIT:
        return "COMMIT";
    case TXN_PREPARE:
        return "PREPARE";
    case TXN_PROBE:
        return "PROBE";
    case TXN_DECIDE:
        return "DECIDE";
    default:
        return NULL;
    }
}

/* Records a request of the commit protocol, or with `result` its reply. */
static void record_call(const struct range_kv *self, const struct kv_call *call, size_t number,
                        const char *result, bool lost) {
    const char *label = command_label(call->command);
    if (!event_log_is_on() || label == NULL) return;
    uint64_t range = node_range_of(self->node, call->key)->id;
    if (range >= self->gateway_lane) return; /* made by a split */
    char text[EVENT_TEXT_BYTES];
    if (result == NULL) {
        snprintf(text, sizeof(text), "%s (call %zu)", label, number);
        event_log_message(self->gateway_lane, range, text, lost);
    } else {
        snprintf(text, sizeof(text), "%s (call %zu)", result, number);
        event_log_message(range, self->gateway_lane, text, lost);
    }
}

static const char *result_label(uint32_t command, enum status status, struct slice bytes) {
    if (status != STATUS_OK || command == TXN_DECIDE) return status_name(status);
    Cairn__TxnCommitReply *reply = cairn__txn_commit_reply__unpack(NULL, bytes.len, bytes.data);
    if (reply == NULL) return "malformed reply";
    const ProtobufCEnumValue *outcome =
        protobuf_c_enum_descriptor_get_value(&cairn__txn_outcome__descriptor, (int)reply->outcome);
    cairn__txn_commit_reply__free_unpacked(reply, NULL);
    return outcome != NULL ? outcome->name : "unknown outcome";
}

/* ---- borders -------------------------------------------------------------------------------- */

static void tell(struct range_kv *self, const struct node_range *range) {
    struct range_descriptor descriptor = {.id = range->id,
                                          .epoch = range->epoch,
                                          .start = range->start,
                                          .end = range->end,
                                          .replicas = {{.node_id = 1, .replica_id = 1}},
                                          .replica_count = 1};
    range_directory_put(self->routes.directory, &descriptor);
}

/* Whoever is asked for the wrong keys tells who holds them, and who is next. */
static void learn(struct range_kv *self, struct slice key) {
    const struct node_range *holder = node_range_of(self->node, key);
    tell(self, holder);
    if (holder->end.len > 0) tell(self, node_range_of(self->node, holder->end));
}

static void locate(struct kv *kv, struct slice key, bool before, struct kv_range *out) {
    struct range_kv *self = CONTAINER_OF(kv, struct range_kv, kv);
    struct kv_route route;
    self->routes.ranges.ops->find(&self->routes.ranges, key, before, &route);
    *out = route.range;
}

/* The range that the gateway takes for the right one; after it was told better, if need be. */
static struct node_range *find(struct range_kv *self, struct slice key) {
    struct node_range *holder = node_range_of(self->node, key);
    struct kv_range known = kv_locate(&self->kv, key, false);
    if (known.id != holder->id) learn(self, key);
    return holder;
}

/* ---- a call under way ----------------------------------------------------------------------- */

struct sent {
    struct kv_call call; /* to the range alone */
    struct range_kv *self;
    struct kv_call *from;
    size_t number;
    uint64_t range;
    struct env_timer pause;
    struct sent *next, *prev; /* those that pause */
};

static void answer(struct sent *sent, enum status status, struct slice reply,
                   const struct error *error) {
    struct kv_call *from = sent->from;
    if (event_log_is_on() && command_label(from->command) != NULL)
        record_call(sent->self, from, sent->number, result_label(from->command, status, reply),
                    false);
    mem_free(sent);
    from->done(from, status, reply, error);
}

static void go(struct sent *sent) {
    struct node_range *range = find(sent->self, sent->from->key);
    sent->range = range->id;
    kv_start(range->kv, &sent->call);
}

static void unlink_paused(struct sent *sent) {
    if (sent->prev != NULL)
        sent->prev->next = sent->next;
    else
        sent->self->paused = sent->next;
    if (sent->next != NULL) sent->next->prev = sent->prev;
}

static void go_again(void *arg) {
    unlink_paused(arg);
    go(arg);
}

static void pause_then_go(struct sent *sent, uint64_t pause_ns) {
    struct range_kv *self = sent->self;
    sent->prev = NULL;
    sent->next = self->paused;
    if (sent->next != NULL) sent->next->prev = sent;
    self->paused = sent;
    env_timer_init(&sent->pause, go_again, sent);
    env_timer_start(self->node->env, &sent->pause, env_deadline_ns(self->node->env, pause_ns));
}

/* As kv_router.h says: who does not hold the key is not asked again, and who holds only some of the
 * keys is the caller's business. */
static void sent_done(struct kv_call *call, enum status status, struct slice reply,
                      const struct error *error) {
    struct sent *sent = call->arg;
    struct range_kv *self = sent->self;
    bool holds_key = node_range_of(self->node, sent->from->key)->id == sent->range;
    if (status == STATUS_WRONG_RANGE) learn(self, sent->from->key);
    bool again = status == STATUS_WRONG_RANGE
                     ? !holds_key
                     : self->persistent && status != STATUS_OK && status != STATUS_DEADLINE &&
                           retry_is_safe(status, call->idempotent);
    if (again && env_now_ns(self->node->env) < call->request.deadline_ns)
        pause_then_go(sent, PAUSE_NS);
    else
        answer(sent, status, reply, error);
}

static void send(struct range_kv *self, struct kv_call *call, size_t number) {
    struct sent *sent = MEM_NEW(struct sent);
    sent->self = self;
    sent->number = number;
    sent->from = call;
    sent->call = *call;
    sent->call.done = sent_done;
    sent->call.arg = sent;
    if (self->delay_ns > 0)
        pause_then_go(sent, self->delay_ns - prng_below(&self->prng, self->delay_ns / 10));
    else
        go(sent);
}

/* ---- the network ---------------------------------------------------------------------------- */

/* A copy of a call whose answer nobody hears. */
struct echo {
    struct kv_call call;
    struct buf bytes;
};

static void echo_done(struct kv_call *call, enum status status, struct slice reply,
                      const struct error *error) {
    (void)status, (void)reply, (void)error;
    struct echo *echo = call->arg;
    buf_deinit(&echo->bytes);
    mem_free(echo);
}

static void send_echo(struct kv *kv, const struct kv_call *call) {
    struct echo *echo = MEM_NEW(struct echo);
    buf_append_slice(&echo->bytes, call->payload);
    echo->call = (struct kv_call){.command = call->command,
                                  .payload = buf_slice(&echo->bytes),
                                  .request = call->request,
                                  .done = echo_done,
                                  .arg = echo};
    kv_start(kv, &echo->call);
}

/* Unless a test has its own judge. */
static enum message_fate draw_lots(void *arg, uint32_t command, size_t range) {
    struct range_kv *self = arg;
    (void)range;
    bool may_be_lost = command == TXN_PREPARE || command == TXN_DECIDE || command == TXN_PROBE;
    if (!may_be_lost || prng_below(&self->prng, 100) >= self->lost_percent) return MESSAGE_ARRIVES;
    return (enum message_fate)(1 + prng_below(&self->prng, MESSAGE_FATES - 1));
}

static void start(struct kv *kv, struct kv_call *call) {
    struct range_kv *self = CONTAINER_OF(kv, struct range_kv, kv);
    struct node_range *range = find(self, call->key);
    enum message_fate fate =
        self->judge(self->judge_arg, call->command, (size_t)(range - self->node->ranges));
    size_t number = ++self->calls;
    record_call(self, call, number, NULL, fate == MESSAGE_IS_LOST);
    if (fate == ANSWER_IS_LOST) record_call(self, call, number, "reply", true);
    if (fate == ANSWER_IS_LOST || fate == MESSAGE_COMES_TWICE) send_echo(range->kv, call);
    if (fate == MESSAGE_ARRIVES || fate == MESSAGE_COMES_TWICE) {
        send(self, call, number);
        return;
    }
    struct error error;
    call->done(call, error_set(&error, STATUS_UNAVAILABLE, "lost"), SLICE_EMPTY, &error);
}

void range_kv_judge(struct kv *kv,
                    enum message_fate (*judge)(void *arg, uint32_t command, size_t range),
                    void *arg) {
    struct range_kv *self = CONTAINER_OF(kv, struct range_kv, kv);
    self->judge = judge;
    self->judge_arg = arg;
}

/* ---- making --------------------------------------------------------------------------------- */

struct kv *range_kv_new(struct node *node, unsigned lost_percent) {
    static const struct kv_ops ops = {.start = start, .locate = locate};
    struct range_kv *self = MEM_NEW(struct range_kv);
    self->kv.ops = &ops;
    self->node = node;
    self->gateway_lane = node->range_count + 1;
    self->lost_percent = lost_percent;
    prng_seed(&self->prng, 1);
    range_kv_judge(&self->kv, draw_lots, self);
    range_routes_init(&self->routes, NULL, NULL, NULL);
    for (size_t i = 0; i < node->range_count; i++)
        if (!node->ranges[i].retired) tell(self, &node->ranges[i]);
    return &self->kv;
}

void range_kv_persist(struct kv *kv) { CONTAINER_OF(kv, struct range_kv, kv)->persistent = true; }

void range_kv_delay(struct kv *kv, uint64_t delay_ns) {
    CONTAINER_OF(kv, struct range_kv, kv)->delay_ns = delay_ns;
}

void range_kv_free(struct kv *kv) {
    struct range_kv *self = CONTAINER_OF(kv, struct range_kv, kv);
    while (self->paused != NULL) {
        struct sent *sent = self->paused;
        struct error error;
        env_timer_stop(&sent->pause);
        unlink_paused(sent);
        answer(sent, error_set(&error, STATUS_CANCELLED, "the node is stopping"), SLICE_EMPTY,
               &error);
    }
    range_routes_deinit(&self->routes);
    mem_free(self);
}
