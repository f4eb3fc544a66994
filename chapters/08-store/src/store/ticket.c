/* ticket.c - what all clocks remember, and the clock of a node that is alone: its hybrid logical
 * clock. */
#include "ticket.h"

#include <string.h>

#include "mem.h"

/* Tickets tell the time, too. But a clock may jump, and these notes do not. */
hlc_timestamp ticket_known_long_ago(struct ticket_clock *clock, uint64_t now_ns) {
    if (clock->noted_ns == 0 || now_ns / NS_PER_S - clock->noted_ns / NS_PER_S >= 60) {
        memmove(clock->known_then + 1, clock->known_then,
                sizeof(clock->known_then) - sizeof(clock->known_then[0]));
        clock->known_then[0] = clock->known;
        clock->noted_ns = now_ns;
        clock->stands = clock->known_then[1] == clock->known;
    }
    return clock->known_then[TICKET_MINUTES];
}

bool ticket_is_overdue(struct ticket_clock *clock) {
    bool overdue = clock->stands && clock->known == clock->known_then[0];
    clock->stands = false;
    return overdue;
}

struct ticket_local {
    struct ticket_clock clock;
    struct env *env;
};

static enum status draw(struct ticket_clock *clock, struct ticket_wait *wait, hlc_timestamp *out) {
    struct ticket_local *local = CONTAINER_OF(clock, struct ticket_local, clock);
    (void)wait;
    struct hlc hlc = {.latest = clock->known};
    *out = hlc_now(&hlc, env_wall_ns(local->env));
    return STATUS_OK;
}

struct ticket_clock *ticket_local_new(struct env *env) {
    static const struct ticket_clock_ops ops = {.draw = draw};
    struct ticket_local *local = MEM_NEW(struct ticket_local);
    local->clock.ops = &ops;
    local->env = env;
    return &local->clock;
}

void ticket_local_free(struct ticket_clock *clock) {
    if (clock != NULL) mem_free(CONTAINER_OF(clock, struct ticket_local, clock));
}
