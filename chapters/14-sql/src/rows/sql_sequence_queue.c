/* sql_sequence_queue.c - the list of a node's nextval calls, in order of arrival. */
#include "sql_sequence_queue.h"

#include <utlist.h>

#include "mem.h"

/* A longer wait is for a lock, as behind ALTER SEQUENCE, and belongs in the lock table. */
#define WAIT_MAX_NS NS_PER_S

static bool is_waiting(const struct sql_sequence_waiter *waiter) {
    return waiter->state == SEQUENCE_WAITING || waiter->state == SEQUENCE_RESERVED;
}

static void stop_waiting(void *arg) {
    struct sql_sequence_waiter *waiter = arg;
    if (!is_waiting(waiter)) return;
    waiter->state = SEQUENCE_ALONE;
    co_wake(waiter->co);
}

static void on_cancel(struct cancel_waiter *cancel) {
    stop_waiting(CONTAINER_OF(cancel, struct sql_sequence_waiter, cancel));
}

enum status sql_sequence_queue_wait(struct sql_sequence_waiter *waiter, struct env *env,
                                    const struct request *request) {
    const struct sql_sequence_waiter *first = *waiter->queue;
    while (first && !(first->id == waiter->id && first->state == SEQUENCE_FIRST))
        first = first->next;
    waiter->state = first ? SEQUENCE_WAITING : SEQUENCE_FIRST;
    DL_APPEND(*waiter->queue, waiter);
    if (!first) return STATUS_OK;

    struct env_timer timer;
    uint64_t limit_ns = env_deadline_ns(env, WAIT_MAX_NS);
    waiter->co = co_self();
    waiter->cancel = (struct cancel_waiter){.on_cancel = on_cancel};
    env_timer_init(&timer, stop_waiting, waiter);
    env_timer_start(env, &timer, limit_ns < request->deadline_ns ? limit_ns : request->deadline_ns);
    cancel_token_wait(request->cancel, &waiter->cancel);
    enum status status = STATUS_OK;
    while (status == STATUS_OK && is_waiting(waiter))
        status = co_await();
    cancel_token_unwait(request->cancel, &waiter->cancel);
    env_timer_stop(&timer);
    return status;
}

/* With CACHE, each session takes a block of its own instead. */
void sql_sequence_queue_reserve(struct sql_sequence_waiter *first, struct sql_sequence *sequence) {
    if (first->state != SEQUENCE_FIRST) return;
    for (struct sql_sequence_waiter *other = first->next; other; other = other->next) {
        if (other->id != first->id || !is_waiting(other)) continue;
        struct sql_sequence after = *sequence;
        bool has_values = sequence->cache == 1;
        for (uint32_t i = 0; i < other->count && has_values; i++)
            has_values = sql_sequence_step(&after, &other->values[i]);
        if (has_values) *sequence = after;
        other->state = has_values ? SEQUENCE_RESERVED : SEQUENCE_WAITING;
    }
}

static void hand_over(const struct sql_sequence_waiter *first, bool committed) {
    bool has_successor = false;
    for (struct sql_sequence_waiter *other = first->next; other; other = other->next) {
        if (other->id != first->id || !is_waiting(other)) continue;
        if (committed && other->state == SEQUENCE_RESERVED) {
            other->state = SEQUENCE_SERVED;
        } else {
            other->state = has_successor ? SEQUENCE_WAITING : SEQUENCE_FIRST;
            has_successor = true;
        }
        if (!is_waiting(other)) co_wake(other->co);
    }
}

void sql_sequence_queue_leave(struct sql_sequence_waiter *waiter, bool committed) {
    if (waiter->state == SEQUENCE_FIRST) hand_over(waiter, committed);
    DL_DELETE(*waiter->queue, waiter);
}
