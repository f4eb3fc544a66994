/* challenge_group_commit.c - one node, 32 writers, and as few syncs as possible. */
#include "load.h"

enum { WRITERS = 32, PAUSE_US = 4000, LIMIT_MS = 250, LONE_LIMIT_US = 4000, SYNC_MS = 2 };
enum { BURST_CLIENTS = 100, VALUE_BYTES_MAX = 2000 };

static bool is_disk_slow;

static struct load busy_node(void) {
    costs_charge(
        (struct costs){.message_min_us = 100, .message_max_us = 200, .sync_us = 1000 * SYNC_MS});
    return (struct load){load_fastest_node(), WRITERS, .pause_us = PAUSE_US, .limit_ms = LIMIT_MS};
}

static void restart_and_audit(void) {
    load_hold(true);
    cluster_crash(1);
    if (is_disk_slow) cluster_slow_disk(1, 0);
    is_disk_slow = false;
    client_sleep(5);
    cluster_start(1);
    load_audit();
    load_hold(false);
}

static void shared_syncs(void) {
    struct cost cost = load_measure("write, 32 clients", busy_node(), 4000);
    restart_and_audit();
    challenge_score((double)cost.syncs / (double)cost.requests);
}

/* It follows a busy time, whose delays must not last. */
static void lone_writer(void) {
    struct load load = busy_node();
    load_start(load);
    load_await(500);
    workers_stop();
    load.writers = 1;
    load_require_prompt("write, 1 client", load, LONE_LIMIT_US);
}

static void few_writers(void) {
    struct load load = busy_node();
    load_require_near_plain(load, SYNC_MS);
    load.writers = 2;
    load.readers = WRITERS;
    load_require_near_plain(load, SYNC_MS);
}

/* Every client sends its write before any reply is read, and none retries. */
static void write_at_once(struct client **clients, const char **values, unsigned count) {
    const char *requests[BURST_CLIENTS];
    for (unsigned i = 0; i < count; i++) {
        clients[i]->topic = mem_printf("burst%u", i);
        requests[i] = mem_printf("PUT burst%u %s", i, values[i]);
        client_send_request(clients[i], requests[i]);
    }
    for (unsigned i = 0; i < count; i++) {
        const char *reply = client_receive(clients[i], requests[i]);
        if (reply_is_unknown(reply))
            grader_fail_on_key(FAILURE_NO_PROGRESS, clients[i]->topic,
                               "A write in a burst was not served, although nothing had failed. %u "
                               "clients wrote at once. Client %u sent %s and got %s.",
                               count, clients[i]->id, grader_quote(requests[i]),
                               grader_quote(reply));
        client_check(clients[i], requests[i], reply, "OK");
    }
}

static void cut_after_burst(unsigned count, unsigned value_bytes) {
    struct client *clients[BURST_CLIENTS];
    const char *values[BURST_CLIENTS];
    for (unsigned i = 0; i < count; i++) {
        clients[i] = client_when_ready();
        values[i] = grader_unique_value(value_bytes);
    }
    write_at_once(clients, values, count);
    cluster_crash(1);
    cluster_start(1);
    for (unsigned i = 0; i < count; i++)
        client_expect_retrying(clients[i], mem_printf("GET burst%u", i),
                               mem_printf("VALUE %s", values[i]));
}

static void write_burst(void) {
    static const unsigned counts[] = {BURST_CLIENTS, 66, 34, 18, 10, 6, 4, 3, 2};
    busy_node();
    for (unsigned bytes = VALUE_BYTES_MAX / 100; bytes <= VALUE_BYTES_MAX; bytes *= 10)
        for (size_t i = 0; i < ARRAY_LEN(counts); i++)
            if (cluster_round()) cut_after_burst(counts[i], bytes);
}

/* The node is never quiet for long. The burst before it ends any mode for a lone client. */
static void steady_stream(void) {
    enum { GAP_US = 400, CHECKED = 2 };
    struct client *clients[BURST_CLIENTS];
    const char *values[BURST_CLIENTS];
    busy_node();
    for (unsigned i = 0; i < BURST_CLIENTS; i++) {
        clients[i] = client_when_ready();
        values[i] = "1";
    }
    write_at_once(clients, values, WRITERS);
    for (unsigned i = 0; i < BURST_CLIENTS; i++) {
        client_send_request(clients[i], mem_printf("PUT burst%u 2", i));
        cluster_run_until(NULL, NULL, GAP_US * NS_PER_US);
    }
    uint64_t end_ns = cluster_now_ns();
    for (unsigned i = 0; i < CHECKED; i++) {
        const char *request = mem_printf("PUT burst%u 2", i);
        client_check(clients[i], request, client_receive(clients[i], request), "OK");
        if (cluster_now_ns() > end_ns)
            grader_fail_on_key(
                FAILURE_NO_PROGRESS, clients[i]->topic,
                "A write waited for as long as other writes kept arriving. Client %u had "
                "no reply after %u ms, in which a new write arrived every %g ms.",
                clients[i]->id, (BURST_CLIENTS - i) * GAP_US / 1000, GAP_US / 1000.0);
    }
}

/* The power fails in a disk operation, or just after a reply has left. */
static void cut_power(void) {
    is_disk_slow = cluster_random(0, 2) == 0;
    if (is_disk_slow) cluster_slow_disk(1, cluster_random(5, 40));
    client_sleep(cluster_random(0, 20));
    if (cluster_random(0, 1)) {
        cluster_crash_after(1, cluster_random(0, WRITERS) >> cluster_random(0, 1) * 3);
        client_sleep(100);
    } else {
        enum moment moment = cluster_random(0, 1) ? MOMENT_REPLIES : MOMENT_SENDS_UNSYNCED;
        moment_await(&(struct trap){moment, .skips = cluster_random(0, 3)}, 50);
    }
}

static void cut_batches(void) {
    struct load load = busy_node();
    load.limit_ms = 0;
    load.has_large_values = cluster_seed() % 3 != 0;
    if (cluster_seed() % 4 == 0) load.pause_us *= 20; /* writes arrive during a sync */
    load.readers = cluster_seed() % 2 ? 16 : 0;
    load.repeaters = cluster_seed() % 3 == 1 ? 0 : 16;
    client_set_default_timeout(LIMIT_MS);
    load_start(load);
    for (unsigned round = 0; round < 25; round++) {
        if (!cluster_round()) continue;
        load_await(cluster_random(20, 300));
        /* A program that compacts its log loses power just after the rename. */
        if (!load.has_large_values || round % 5 != 4)
            cut_power();
        else
            moment_await(&(struct trap){.moment = MOMENT_RENAMES}, 200);
        restart_and_audit();
    }
    workers_stop();
}

static void unsynced_writes(void) {
    busy_node();
    overlap_with_power_cuts();
}

static void same_keys(void) {
    busy_node();
    overlap_on_shared_keys();
}

static const struct scenario scenarios[] = {
    {"shared-syncs", 1, 3, shared_syncs, "32 clients write, and each reply comes within 250 ms"},
    {"lone-writer", 1, 1, lone_writer, "a client that writes alone waits 4 ms on average at most"},
    {"few-writers", 1, 1, few_writers, "no number of clients waits much longer than before"},
    {"write-burst", 1, 2, write_burst, "up to 100 clients write at once, and all are served"},
    {"steady-stream", 1, 2, steady_stream, "a batch ends although writes keep arriving"},
    {"same-keys", 1, 2, same_keys, "writes of one key in one batch are each applied once"},
    {"unsynced-writes", 1, 4, unsynced_writes, "no reply shows a write before it is durable"},
    {"cut-batches", 1, 6, cut_batches, "a power cut undoes nothing that any client has been told"},
    {0}};

CHALLENGE("group-commit", scenarios)
