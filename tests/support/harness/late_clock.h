/* late_clock.h - a ticket clock that answers late, as that of a cluster does.
 *
 * The tickets are given out when they are asked for, but travel for a while: other tickets may
 * arrive before them. What is asked for meanwhile goes with the next message. A test answers by
 * hand, or lets a timer do it after a random time. */
#ifndef CAIRN_LATE_CLOCK_H
#define CAIRN_LATE_CLOCK_H

#include <assert.h>

#include "mem.h"
#include "prng.h"
#include "ticket.h"

struct late_clock {
    struct ticket_clock clock;
    struct ticket_wait *asked, *next; /* by the message that is under way; by the next one */
    hlc_timestamp last;               /* that was given out */
    hlc_timestamp block;              /* the tickets of `asked` lie above */
    unsigned draws;

    struct env *env; /* NULL: late_clock_answer, by hand */
    struct env_timer arrival;
    uint64_t delay_max_ns;
    struct prng prng;
};

/* A message has room for so many tickets. They differ in what an hlc_timestamp says of the time. */
#define LATE_CLOCK_BLOCK (UINT64_C(1) << 32)
#define LATE_CLOCK_STEP (UINT64_C(1) << 16)

static inline void late_clock_push(struct ticket_wait **list, struct ticket_wait *wait) {
    wait->next = *list;
    if (wait->next != NULL) wait->next->at = &wait->next;
    *list = wait;
    wait->at = list;
}

static inline void late_clock_send(struct late_clock *late) {
    while (late->next != NULL) {
        struct ticket_wait *wait = late->next;
        ticket_leave(wait);
        late_clock_push(&late->asked, wait);
    }
    if (late->asked == NULL) return;
    if (late->last < late->clock.known) late->last = late->clock.known;
    late->block = late->last;
    late->last += LATE_CLOCK_BLOCK;
    if (late->env != NULL)
        env_timer_start(late->env, &late->arrival,
                        env_now_ns(late->env) + prng_below(&late->prng, late->delay_max_ns));
}

/* `status`: of all that were asked for by the message under way. */
static inline void late_clock_answer(struct late_clock *late, enum status status) {
    while (late->asked != NULL) {
        struct ticket_wait *wait = late->asked;
        ticket_leave(wait);
        late->block += LATE_CLOCK_STEP;
        if (status == STATUS_OK) ticket_heard(&late->clock, late->block);
        wait->done(wait, status, status == STATUS_OK ? late->block : 0);
    }
    late_clock_send(late);
}

static inline void late_clock_arrived(void *arg) { late_clock_answer(arg, STATUS_OK); }

static inline enum status late_clock_draw(struct ticket_clock *clock, struct ticket_wait *wait,
                                          hlc_timestamp *out) {
    struct late_clock *late = CONTAINER_OF(clock, struct late_clock, clock);
    (void)out;
    late->draws++;
    bool under_way = late->asked != NULL;
    late_clock_push(&late->next, wait);
    if (!under_way) late_clock_send(late);
    return STATUS_WOULD_BLOCK;
}

/* env NULL: by hand. */
static inline void late_clock_init(struct late_clock *late, struct env *env,
                                   uint64_t delay_max_ns) {
    static const struct ticket_clock_ops ops = {.draw = late_clock_draw};
    *late = (struct late_clock){
        .clock.ops = &ops, .last = LATE_CLOCK_BLOCK, .env = env, .delay_max_ns = delay_max_ns};
    env_timer_init(&late->arrival, late_clock_arrived, late);
    prng_seed(&late->prng, 1);
}

static inline void late_clock_stop(struct late_clock *late) {
    if (late->env != NULL) env_timer_stop(&late->arrival);
}

#endif
