/* outage.c - the model of outage.h, a millisecond at a time. What must not live here: the decision
 * whether to call again (retry.c). */
#include "outage.h"

#include <stdio.h>

#include "retry.h"

enum { CLIENTS = 1000, CALL_EVERY_MS = 100, SECONDS = 6, DOWN_FROM_S = 2, DOWN_UNTIL_S = 4 };
enum { NS_A_MS = 1000 * 1000 };

struct client {
    uint64_t next_ms;  /* when it calls */
    unsigned failures; /* of the call it is at */
    struct retry_budget budget;
    struct prng prng;
};

/* When to call again after a failure: now, of course. */
static uint64_t retry_naively(struct client *client, uint64_t now_ms) {
    (void)client;
    return now_ms + 1; /* the answer took a millisecond */
}

/* The same by retry.h; 0: not at all. */
static uint64_t retry_with_care(struct client *client, uint64_t now_ms) {
    struct retry_policy policy = retry_policy_default();
    struct retry_failure failure = {.status = STATUS_UNAVAILABLE,
                                    .attempts = client->failures,
                                    .now_ns = now_ms * NS_A_MS,
                                    .deadline_ns = UINT64_MAX};
    uint64_t at_ns;
    if (!retry_decide(&policy, &client->budget, &client->prng, &failure, &at_ns)) return 0;
    return at_ns / NS_A_MS + 1;
}

static void call(struct client *client, uint64_t now_ms, bool works, bool naive) {
    uint64_t again_ms = 0;
    if (client->failures == 0) retry_budget_pay_in(&client->budget);
    if (!works) {
        client->failures++;
        again_ms = naive ? retry_naively(client, now_ms) : retry_with_care(client, now_ms);
    }
    if (again_ms == 0) client->failures = 0; /* on to the next call */
    client->next_ms = again_ms > 0 ? again_ms : now_ms + CALL_EVERY_MS;
}

void outage_print(bool naive) {
    static struct client clients[CLIENTS];
    for (unsigned i = 0; i < CLIENTS; i++) {
        clients[i].next_ms = i % CALL_EVERY_MS;
        retry_budget_init(&clients[i].budget);
        prng_seed(&clients[i].prng, i);
    }
    puts("second  service  calls that reach it");
    for (unsigned second = 0; second < SECONDS; second++) {
        bool works = second < DOWN_FROM_S || second >= DOWN_UNTIL_S;
        unsigned calls = 0;
        for (uint64_t ms = second * 1000; ms < (second + 1) * 1000; ms++)
            for (unsigned i = 0; i < CLIENTS; i++) {
                if (clients[i].next_ms != ms) continue;
                call(&clients[i], ms, works, naive);
                calls++;
            }
        printf("%6u  %-7s  %20u\n", second + 1, works ? "up" : "down", calls);
    }
}
