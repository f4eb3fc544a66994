/* challenge.c - the list of challenges, their scores, and the limits that several share. */
#include "challenge.h"

#include <utlist.h>

static struct challenge *first;

void challenge_register(struct challenge *challenge) { LL_PREPEND(first, challenge); }

const struct challenge *challenge_first(void) { return first; }

void challenge_score(double figure) { trace_format("score", 0, "%.6f", figure); }

void challenge_with_nodes_down(void (*check)(struct client *client)) {
    enum { ELECTIONS_MS = 3000 };
    for (unsigned first_down = 1; first_down <= GROUP_SIZE; first_down++) {
        if (!cluster_round()) continue;
        for (unsigned node = first_down; node <= cluster_size(); node += GROUP_SIZE)
            cluster_crash(node);
        client_sleep(ELECTIONS_MS);
        check(client_new(cluster_running_node()));
        cluster_start_all();
        client_sleep(ELECTIONS_MS);
    }
}

/* The first requests may have to find the leaders. */
void challenge_require_prompt(struct client *client, void (*request)(struct client *client),
                              unsigned limit_ms) {
    enum { REQUESTS = 12 };
    unsigned slow = 0;
    for (unsigned i = 0; i < REQUESTS; i++) {
        uint64_t began_ms = cluster_now_ms();
        request(client);
        slow += cluster_now_ms() - began_ms > limit_ms;
    }
    if (slow > REQUESTS / 2)
        grader_fail(FAILURE_TOO_SLOW, client->topic,
                    "A client waits too long while a node is down. Of its %d transactions, %u took "
                    "more than %u ms.",
                    REQUESTS, slow, limit_ms);
}
