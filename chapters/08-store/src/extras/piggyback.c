/* piggyback.c - see the header. The timer runs exactly while there are riders. */
#include "piggyback.h"

#define WAIT_MAX_NS (10 * NS_PER_MS)

static void on_timer(void *piggyback) { piggyback_depart(piggyback); }

void piggyback_join(struct piggyback *piggyback, struct env *env, struct rider *rider) {
    if (!piggyback->riders) {
        env_timer_init(&piggyback->timer, on_timer, piggyback);
        env_timer_start(env, &piggyback->timer, env_deadline_ns(env, WAIT_MAX_NS));
    }
    rider->next = piggyback->riders;
    piggyback->riders = rider;
}

void piggyback_leave(struct piggyback *piggyback, const struct rider *rider) {
    struct rider **at = &piggyback->riders;
    while (*at != rider)
        at = &(*at)->next;
    *at = rider->next;
    if (!piggyback->riders) env_timer_stop(&piggyback->timer);
}

void piggyback_depart(struct piggyback *piggyback) {
    while (piggyback && piggyback->riders) {
        struct rider *rider = piggyback->riders;
        piggyback_leave(piggyback, rider);
        rider->depart(rider);
    }
}
