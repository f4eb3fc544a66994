/* swim_exchange.c - two nodes tell each other all that they know.
 *
 * Rumours carry only what is new, and die out. A newcomer needs the old news, and so does whoever
 * was cut off while a rumour went round. The remedy is anti-entropy (Demers and others, "Epidemic
 * Algorithms for Replicated Database Maintenance", 1987): slow and costly, but it misses nothing.
 * What arrives is judged like any other rumour. */
#include <string.h>

#include "swim_internal.h"

enum { PERIODS_BETWEEN_EXCHANGES = 20, PARTNERS_WHILE_JOINING = 3 };

size_t swim_gather_all(const struct swim *swim, struct node_entry *out) {
    size_t count = 0;
    out[count++] = swim->self;
    for (size_t i = 0; i < swim->directory.count; i++) {
        const struct swim_member *member = swim_member_at(swim, i);
        if (member && member->entry.incarnation > 0) out[count++] = member->entry;
    }
    return count;
}

static bool may_answer(const struct swim *swim, const struct swim_member *member) {
    (void)swim;
    return member->entry.health != NODE_DEAD;
}

static bool somebody_lives_at(const struct swim *swim, const char *address) {
    for (size_t i = 0; i < swim->directory.count; i++) {
        const struct node_entry *entry = swim->directory.entries[i];
        if (entry->health == NODE_ALIVE && strcmp(entry->record.address, address) == 0) return true;
    }
    return false;
}

static void schedule_exchange(struct swim *swim) {
    uint64_t mean_ns = PERIODS_BETWEEN_EXCHANGES * swim->period_ns;
    swim->next_exchange_ns = swim->now_ns + prng_between(&swim->prng, mean_ns / 2, mean_ns * 3 / 2);
}

/* Soon at first, because connections may be about to come up; then once a period. */
static void schedule_attempt_to_join(struct swim *swim) {
    swim->next_exchange_ns = swim->now_ns + swim->join_wait_ns;
    swim->join_wait_ns *= 2;
    if (swim->join_wait_ns > swim->period_ns) swim->join_wait_ns = swim->period_ns;
}

void swim_exchange_begin(struct swim *swim) {
    bool is_joining = swim->join_wait_ns > 0;
    struct swim_member *partners[PARTNERS_WHILE_JOINING];
    size_t count = swim_choose(swim, may_answer, partners, is_joining ? PARTNERS_WHILE_JOINING : 1);
    for (size_t i = 0; i < count; i++)
        swim_send(swim, partners[i], SWIM_EXCHANGE, (struct swim_probe){0});
    /* Also after joining: those whom we found may have found only each other. */
    for (size_t i = 0; i < swim->contact_count; i++) {
        if (!somebody_lives_at(swim, swim->contacts[i]))
            swim_send_to_contact(swim, swim->contacts[i]);
    }
    if (is_joining)
        schedule_attempt_to_join(swim);
    else
        schedule_exchange(swim);
}

void swim_receive_exchange_reply(struct swim *swim) {
    if (swim->join_wait_ns == 0) return;
    swim->join_wait_ns = 0;
    schedule_exchange(swim);
}
