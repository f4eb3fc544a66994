/* replica_chunks.c - one chunk of a snapshot on its way: no sooner than the node's rate allows, and
 * again until it is answered.
 *
 * A node that fills a new one would otherwise take the whole link and the other's disk, and the
 * appends of all groups would queue behind it. And a snapshot that begins anew whenever a
 * connection breaks may never arrive. The receiver knows which chunks it has, so the sender need
 * not know whether it was the chunk or the answer that got lost.
 *
 *   WAITING --- its time has come ---------------> SENT
 *   SENT ------ no answer, or "not now" ---------> WAITING
 *   SENT ------ taken, refused, or given up on --> done */
#include "mem.h"
#include "replica_internal.h"

/* A follower that is silent for so many election timeouts makes way for others. */
enum { PATIENCE = 20 };

enum delivery_state { DELIVERY_WAITING, DELIVERY_SENT };

struct chunk_delivery {
    struct chunk_delivery *next;
    struct replica_set *set;
    enum delivery_state state;
    enum chunk_effort effort;
    uint64_t to;
    struct buf chunk;
    uint64_t give_up_ns; /* 0: the last try, if there was one, was answered */
    struct env_timer timer;
    void (*done)(void *arg, enum status status); /* NULL: cancelled */
    void *arg;
};

static void delivery_free(struct chunk_delivery *delivery) {
    struct chunk_delivery **at = &delivery->set->deliveries;
    while (*at != delivery)
        at = &(*at)->next;
    *at = delivery->next;
    env_timer_stop(&delivery->timer);
    buf_deinit(&delivery->chunk);
    mem_free(delivery);
}

/* Chunks leave one behind the other, each when those before it have had their time. */
static void wait_for_turn(struct chunk_delivery *delivery, uint64_t pause_ns) {
    struct replica_set *set = delivery->set;
    uint64_t now_ns = env_now_ns(set->env);
    uint64_t turn_ns = set->next_chunk_ns > now_ns ? set->next_chunk_ns : now_ns;
    set->next_chunk_ns =
        turn_ns + delivery->chunk.len * NS_PER_S / set->options.snapshot_bytes_per_s;
    delivery->state = DELIVERY_WAITING;
    env_timer_start(set->env, &delivery->timer, turn_ns + pause_ns);
}

static bool is_worth_another_try(struct chunk_delivery *delivery, enum status status) {
    const struct replica_set *set = delivery->set;
    uint64_t now_ns = env_now_ns(set->env);
    if (delivery->effort == CHUNK_ONCE || status == STATUS_OK || status == STATUS_INVALID ||
        status == STATUS_NOT_FOUND || status == STATUS_NOT_LEADER || status == STATUS_NO_SPACE)
        return false;
    if (status == STATUS_BUSY) {
        delivery->give_up_ns = 0;
        return true;
    }
    if (delivery->give_up_ns == 0)
        delivery->give_up_ns = now_ns + PATIENCE * set->options.election_timeout_ns;
    return now_ns < delivery->give_up_ns;
}

static void chunk_answered(void *arg, enum status status) {
    struct chunk_delivery *delivery = arg;
    void (*done)(void *arg, enum status status) = delivery->done;
    void *done_arg = delivery->arg;
    if (done && is_worth_another_try(delivery, status)) {
        wait_for_turn(delivery, delivery->set->options.heartbeat_interval_ns);
        return;
    }
    delivery_free(delivery);
    if (done) done(done_arg, status);
}

static void chunk_is_due(void *arg) {
    struct chunk_delivery *delivery = arg;
    const struct replica_set_options *options = &delivery->set->options;
    delivery->state = DELIVERY_SENT;
    options->transport->send_chunk(options->transport_arg, delivery->to,
                                   buf_slice(&delivery->chunk), chunk_answered, delivery);
}

struct chunk_delivery *replica_deliver_chunk(struct replica_set *set, uint64_t to,
                                             struct buf *chunk, enum chunk_effort effort,
                                             void (*done)(void *arg, enum status status),
                                             void *arg) {
    struct chunk_delivery *delivery = MEM_NEW(struct chunk_delivery);
    *delivery = (struct chunk_delivery){.next = set->deliveries,
                                        .set = set,
                                        .effort = effort,
                                        .to = to,
                                        .chunk = *chunk,
                                        .done = done,
                                        .arg = arg};
    *chunk = BUF_INIT;
    set->deliveries = delivery;
    env_timer_init(&delivery->timer, chunk_is_due, delivery);
    wait_for_turn(delivery, 0);
    return delivery;
}

/* The transport cannot take a chunk back: one that is sent stays until it is answered. */
void replica_cancel_chunk(struct chunk_delivery *delivery) {
    delivery->done = NULL;
    buf_deinit(&delivery->chunk);
    if (delivery->state == DELIVERY_WAITING) delivery_free(delivery);
}

void replica_set_drop_deliveries(struct replica_set *set) {
    while (set->deliveries)
        delivery_free(set->deliveries);
}
