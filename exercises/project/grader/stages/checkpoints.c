/* checkpoints.c - tests for steps 3.1 to 3.3, in which the nodes cannot serve clients yet. They
 * read the nodes' logs and reports, so they do not count towards the stage's grade. */
#include "challenge.h"
#include "replicas.h"

enum { NODES = 3, ROUNDS = 12, QUIET_MS = 3000, IDLE_MESSAGES_PER_S = 1000 };

static struct buf logged[NODES + 1];
static unsigned wins[NODES + 1];

static void keep_line(unsigned node, const char *line) { buf_printf(&logged[node], "%s\n", line); }

static void count_win(unsigned node, const char *line) {
    if (strstr(line, "became leader")) wins[node]++;
}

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
                grader_fail(
                    FAILURE_NOT_LOGGED, TOPIC_NONE,
                    "Node %u did not log \"hello from node %u\" within 2 s. Each greeting "
                    "must be sent, and passed to its receiver with the sender's ID. Several "
                    "may arrive at once.",
                    node, peer);
}

void scenario_election(void) {
    cluster_watch_logs(count_win);
    scenario_observe();
    unsigned total = 0;
    for (unsigned node = 1; node <= NODES; node++) {
        uint64_t term = replicas[node].report.term;
        if (term > 0 && wins[node] > term)
            invariants_fail("3.2", 0, "a node becomes leader at most once in a term",
                            "Node %u has logged \"became leader\" %u times by term %" PRIu64 ". "
                            "A vote that arrives after the election must change nothing.",
                            node, wins[node], term);
        total += wins[node];
    }
    if (total > 0) return;
    grader_fail(FAILURE_NOT_LOGGED, TOPIC_NONE,
                "No node logged \"became leader\". A node must ask for votes when its timer fires, "
                "its peers must grant them, and it must count them.");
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
    invariants_expect_stable_leader("3.2", term);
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

/* Waits until every node but `stopped` has logged a commit. */
static void await_commit(unsigned stopped, unsigned limit_ms, const char *advice) {
    uint64_t began_ms = cluster_now_ms();
    for (unsigned node = 1; node <= NODES; node++) {
        while (node != stopped && !has_logged(node, "committed up to")) {
            if (cluster_now_ms() >= began_ms + limit_ms)
                grader_fail(FAILURE_NOT_LOGGED, TOPIC_NONE,
                            "Node %u did not log \"committed up to\" within %u s%s. %s", node,
                            limit_ms / 1000, stopped ? " of the leader's crash" : "", advice);
            client_sleep(20);
        }
    }
}

static void expect_only_heartbeats(void) {
    uint64_t term = invariants_term(1);
    meter_start("idle");
    client_sleep(QUIET_MS);
    uint64_t messages = meter_stop().messages * 1000 / QUIET_MS;
    invariants_expect_stable_leader("3.3", term);
    if (messages > IDLE_MESSAGES_PER_S)
        grader_fail(FAILURE_TOO_LARGE, TOPIC_NONE,
                    "An idle group sends too many messages. It sent %" PRIu64 " in a second, and "
                    "the limit is %d. A reply should cause another append only if the follower "
                    "still lacks entries.",
                    messages, IDLE_MESSAGES_PER_S);
}

void scenario_first_commit(void) {
    cluster_watch_logs(keep_line);
    await_commit(0, QUIET_MS,
                 "The leader must send its entry, count the followers that accept it, and then "
                 "tell them its commit index.");
    expect_only_heartbeats();
    unsigned leader = await_one_leader(0);
    cluster_crash(leader);
    for (unsigned node = 1; node <= NODES; node++)
        buf_clear(&logged[node]);
    await_commit(leader, PROGRESS_TIMEOUT_MS,
                 "The next leader must append an entry too. With one follower, it is a majority.");
}
