/* late.c - a follower must keep what it has acknowledged, whatever old message reaches it.
 *
 * A leader soon repairs a follower that has dropped entries, so clients rarely notice. Here the
 * third node lacks a write, and the leader is cut off just when the damage is done. The follower's
 * copy is then the only one, and a GET shows whether it exists. No reports are needed. */
#include "moments.h"

enum { ROUNDS = 6, SETTLE_MS = 3000, SMALL_WRITES = 150, LARGE_WRITES_MAX = 750 };

static struct client *client;
static unsigned leader, follower, third;

static void put(const char *key, const char *value) {
    client->topic = key;
    client_expect_retrying(client, client_once(client, mem_printf("PUT %s %s", key, value)), "OK");
}

/* Waits until all three nodes agree, and gives them their roles. */
static void begin_round(void) {
    cluster_heal();
    client_sleep(SETTLE_MS);
    put("warm-up", "1");
    client_sleep(500);
    leader = moments_leader(1);
    follower = (leader + cluster_random(0, 1)) % GROUP_SIZE + 1;
    third = 1 + 2 + 3 - leader - follower;
    client_reconnect(client, leader);
}

static void expect_without_leader(const char *key, const char *value) {
    cluster_isolate_only(leader);
    client_reconnect(client, follower);
    client->topic = key;
    client_expect_retrying(client, mem_printf("GET %s", key), mem_printf("VALUE %s", value));
}

/* What the leader is sending to the follower is held back, until the follower has acknowledged a
 * newer write on a new connection. */
static void overtake(void) {
    const char *key = client->topic = mem_printf("k%u", client->sequence);
    const char *value = grader_unique_value(0);
    const char *request = client_once(client, mem_printf("PUT %s %s", key, value));
    client_sleep(cluster_random(10, 130)); /* long enough, at times, to include a heartbeat */
    connections_time_out(leader, follower);
    client_send(client, mem_printf("%s\n", request));
    moment_await(&(struct trap){MOMENT_REPLIES, .node = leader, .strike = cluster_mute}, 1000);
    connections_release(leader, follower, true);
    const char *reply = client_receive(client, request);
    if (reply_is_unknown(reply)) return;
    client_check(client, request, reply, "OK");
    expect_without_leader(key, value);
}

void scenario_late_appends(void) {
    client = client_when_ready();
    for (unsigned round = 0; round < ROUNDS; round++) {
        if (!cluster_round()) continue;
        begin_round();
        cluster_isolate(third);
        connections_stall(leader, follower);
        /* It disconnects, so that the leader's next reply is the one to `client`. */
        struct client *earlier = client_new(leader);
        client_send(earlier, mem_printf("%s\n", client_once(earlier, "PUT earlier 1")));
        client_sleep(20);
        client_reconnect(earlier, leader);
        overtake();
    }
}

/* Writes until the leader's files have shrunk. */
static void await_compaction(void) {
    uint64_t before = 0, bytes = cluster_disk_bytes(leader);
    for (unsigned i = 0; i < LARGE_WRITES_MAX && bytes >= before; i++) {
        put("filler", grader_unique_value(PROJECT_VALUE_MAX));
        before = bytes;
        bytes = cluster_disk_bytes(leader);
    }
}

/* Returns when the restarted follower has sent so many messages to the leader. */
static void restart_follower(unsigned messages, void (*strike)(unsigned node)) {
    cluster_start(follower);
    moment_await(&(struct trap){MOMENT_SENDS, .node = follower, .peer = leader,
                                .skips = messages - 1, .strike = strike},
                 1000);
}

/* The follower needs a snapshot, and gets it twice. */
static void repeat_snapshot(void) {
    cluster_crash(follower);
    await_compaction();
    restart_follower(1, NULL);
    connections_stall(leader, follower);
    cluster_isolate(third);
    overtake();
}

/* After a restart, the follower may be sent a snapshot that is older than the end of its log. The
 * leader is cut off before it has sent everything that follows. */
static void interrupt_catching_up(unsigned messages) {
    const char *value = NULL;
    await_compaction();
    cluster_crash(third);
    for (unsigned i = 0; i < SMALL_WRITES; i++)
        put("k", value = grader_unique_value(0));
    cluster_crash(follower);
    client_send(client, mem_printf("%s\n", client_once(client, "PUT missed 1")));
    client_sleep(20);
    restart_follower(messages, cluster_mute);
    cluster_isolate_only(leader);
    cluster_start(third);
    expect_without_leader("k", value);
}

void scenario_late_snapshots(void) {
    client = client_when_ready();
    for (unsigned round = 0; round < ROUNDS; round++) {
        if (!cluster_round()) continue;
        begin_round();
        if (round % 2)
            interrupt_catching_up(2 + round / 4);
        else
            repeat_snapshot();
    }
}
