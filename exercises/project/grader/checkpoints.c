/* checkpoints.c - tests for steps 3.1 to 3.3, in which the nodes cannot serve clients yet. They
 * read the nodes' logs and reports, so they do not count towards the stage's grade. */
#include "replicas.h"

enum { NODES = 3, ROUNDS = 12, QUIET_MS = 3000 };

static struct buf logged[NODES + 1];

static void keep_line(unsigned node, const char *line) { buf_printf(&logged[node], "%s\n", line); }

static bool has_logged(unsigned node, const char *text) {
    return logged[node].len > 0 && memmem(logged[node].data, logged[node].len, text, strlen(text));
}

void scenario_observe(void) {
    for (unsigned i = 0; i < 2; i++) {
        client_sleep(2000);
        cluster_crash((unsigned)((cluster_seed() + i) % NODES) + 1);
    }
    client_sleep(2000);
}

void scenario_greetings(void) {
    cluster_watch_logs(keep_line);
    client_sleep(2000);
    for (unsigned node = 1; node <= NODES; node++)
        for (unsigned peer = 1; peer <= NODES; peer++)
            if (peer != node && !has_logged(node, mem_printf("hello from node %u", peer)))
                grader_fail(FAILURE_NOT_LOGGED, TOPIC_NONE,
                            "Node %u did not log \"hello from node %u\" within 2 s. Each greeting "
                            "must be sent, and passed to its receiver with the sender's ID.",
                            node, peer);
}

void scenario_election(void) {
    cluster_watch_logs(keep_line);
    scenario_observe();
    for (unsigned node = 1; node <= NODES; node++)
        if (has_logged(node, "became leader")) return;
    grader_fail(FAILURE_NOT_LOGGED, TOPIC_NONE,
                "No node logged \"became leader\". A node must ask for votes when its timer fires, "
                "its peers must grant them, and it must count them.");
}

void scenario_first_commit(void) {
    cluster_watch_logs(keep_line);
    client_sleep(QUIET_MS);
    for (unsigned node = 1; node <= NODES; node++)
        if (!has_logged(node, "committed up to"))
            grader_fail(FAILURE_NOT_LOGGED, TOPIC_NONE,
                        "Node %u did not log \"committed up to\" within 3 s. The leader must send "
                        "its entry, count the followers that accept it, and then tell them its "
                        "commit index.",
                        node);
    scenario_observe();
}

/* Waits until exactly one node other than `isolated` reports that it leads, and returns it. */
static unsigned await_one_leader(unsigned isolated) {
    for (uint64_t began_ms = cluster_now_ms();; client_sleep(20)) {
        unsigned count = 0, leader = 0;
        for (unsigned node = 1; node <= NODES; node++) {
            if (node == isolated || replicas[node].report.role != REPORT_LEADER) continue;
            count++;
            leader = node;
        }
        if (count == 1) return leader;
        if (cluster_now_ms() > began_ms + PROGRESS_TIMEOUT_MS)
            invariants_fail("3.2", 0, "a majority that can communicate has one leader",
                            "After %d s, %u of its nodes report that they lead. %s",
                            PROGRESS_TIMEOUT_MS / 1000, count,
                            count ? "A leader must step down when it sees a higher term."
                                  : "A candidate that gets no votes must time out and try again, "
                                    "and every node must call report_raft.");
    }
}

void scenario_cut_links(void) {
    await_one_leader(0);
    uint64_t term = invariants_term(1);
    client_sleep(QUIET_MS);
    invariants_expect_stable_leader(term);
    for (unsigned round = 1; round <= ROUNDS; round++) {
        if (!cluster_round()) continue;
        unsigned leader = await_one_leader(0);
        cluster_isolate(leader);
        if (round % 3 == 0) {
            cluster_split(1, NODES);
            client_sleep(cluster_random(300, 1500));
            cluster_isolate_only(leader);
        }
        await_one_leader(leader);
        client_sleep(cluster_random(0, 500));
        cluster_heal();
    }
    await_one_leader(0);
}
