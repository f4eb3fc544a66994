/* stage_persistence.c - stage 4: restarts, log compaction and catching up from a snapshot. */
#include "grader.h"

enum { DISK_BYTES_MAX = 1024 * 1024, KEYS = 20, WRITES = 1500 };

void scenario_restarts(void) {
    workload_start();
    for (unsigned round = 0; round < 16; round++) {
        if (!cluster_round()) continue;
        unsigned node = cluster_random(1, cluster_size());
        if (cluster_random(0, 1)) cluster_isolate(cluster_random(1, cluster_size()));
        cluster_crash_after(node, cluster_random(0, 60));
        client_sleep(cluster_random(50, 1500));
        cluster_crash(node);
        if (cluster_random(0, 1)) cluster_crash_all();
        cluster_heal();
        /* Any majority must have every acknowledged write. */
        unsigned late = cluster_random(1, cluster_size());
        for (node = 1; node <= cluster_size(); node++)
            if (node != late) cluster_start(node);
        workload_await_progress();
        cluster_start(late);
        client_sleep(cluster_random(0, 1000));
    }
    workload_finish();
}

static bool is_down(void *node) { return !cluster_is_up(*(const unsigned *)node); }

/* A voter loses power just after an election. It then meets only the third node, which has missed
 * that election and asks for a vote in the same term. */
static void votes(void) {
    workload_start();
    for (unsigned round = 0; round < 12; round++) {
        if (!cluster_round()) continue;
        unsigned winner = cluster_random(1, 3), voter = winner % 3 + 1;
        cluster_crash_all();
        cluster_start(winner);
        cluster_start(voter);
        cluster_crash_after(voter, cluster_random(0, 5));
        cluster_run_until(is_down, &voter, 5 * NS_PER_S);
        cluster_crash(voter);
        cluster_isolate(winner);
        cluster_start_all();
        workload_await_progress();
        client_sleep(cluster_random(500, 1500));
        cluster_heal();
        client_sleep(1000);
    }
    workload_finish();
}

static void put(struct client *client, const char *key, const char *value) {
    client->topic = key;
    client_expect_retrying(client, client_once(client, mem_printf("PUT %s %s", key, value)), "OK");
}

static void overwrite_keys(struct client *client, const char **values) {
    for (unsigned i = 0; i < WRITES; i++) {
        /* Half of the keys are written only early on, so that only a snapshot has them. */
        unsigned key = i < KEYS ? i : i % (KEYS / 2);
        values[key] = grader_unique_value(PROJECT_VALUE_MAX);
        put(client, mem_printf("k%u", key), values[key]);
        for (unsigned node = 1; node <= cluster_size(); node++) {
            uint64_t bytes = cluster_is_up(node) ? cluster_disk_bytes(node) : 0;
            if (bytes > DISK_BYTES_MAX)
                grader_fail(
                    FAILURE_TOO_LARGE, client->topic,
                    "Clients' writes made the files of node %u grow to %" PRIu64 " bytes; "
                    "the limit is 1 MiB. There were %u writes to %d keys, which hold 40 kB.",
                    node, bytes, i + 1, KEYS);
        }
    }
}

static void verify_state(struct client *client, const char **values) {
    for (unsigned key = 0; key < KEYS; key++) {
        client->topic = mem_printf("k%u", key);
        client_expect_retrying(client, mem_printf("GET k%u", key),
                               mem_printf("VALUE %s", values[key]));
    }
    client->topic = "deleted";
    client_expect_retrying(client, "GET deleted", "NONE");
    client->topic = "n";
    client_expect_retrying(client, "ONCE early 1 ADD n 1", "VALUE 1");
    client_expect_retrying(client, "GET n", "VALUE 1");
}

static void compaction(void) {
    const char *values[KEYS];
    struct client *client = client_when_ready();
    client->topic = "n";
    client_expect_retrying(client, "ONCE early 1 ADD n 1", "VALUE 1");
    overwrite_keys(client, values);
    cluster_crash(1);
    cluster_start(1);
    verify_state(client, values);
}

static void snapshots(void) {
    const char *values[KEYS];
    unsigned behind = (unsigned)(cluster_seed() % 3) + 1, second = behind % 3 + 1,
             third = second % 3 + 1;
    struct client *client = client_when_ready();
    put(client, "deleted", "old");
    client_sleep(1000);
    if (cluster_seed() % 2)
        cluster_crash(behind);
    else
        cluster_isolate(behind);
    client_expect_retrying(client, client_once(client, "DEL deleted"), "OK");
    client->topic = "n";
    client_expect_retrying(client, "ONCE early 1 ADD n 1", "VALUE 1");
    overwrite_keys(client, values);

    /* The next write needs the node that is behind. Afterwards only that node can be elected. */
    cluster_crash(second);
    cluster_heal();
    cluster_start(behind);
    put(client, "marker", "1");
    cluster_crash(third);
    cluster_start(second);
    verify_state(client, values);

    cluster_crash_all();
    cluster_start_all();
    verify_state(client, values);
}

/* Neither the state nor the entries that the absent node lacks fit a stream's default read
 * limit. */
static void large_state(void) {
    enum { LARGE_KEYS = 200 };
    const char *values[LARGE_KEYS];
    unsigned behind = (unsigned)(cluster_seed() % 3) + 1, second = behind % 3 + 1;
    struct client *client = client_when_ready();
    cluster_crash(behind);
    for (unsigned i = 0; i < 4 * LARGE_KEYS; i++) {
        values[i % LARGE_KEYS] = grader_unique_value(PROJECT_VALUE_MAX);
        put(client, mem_printf("k%u", i % LARGE_KEYS), values[i % LARGE_KEYS]);
    }
    cluster_crash(second);
    cluster_start(behind);
    put(client, "marker", "1");
    cluster_crash(second % 3 + 1);
    cluster_start(second);
    for (unsigned i = 0; i < LARGE_KEYS; i++) {
        client->topic = mem_printf("k%u", i);
        client_expect_retrying(client, mem_printf("GET k%u", i), mem_printf("VALUE %s", values[i]));
    }
}

/* Returns a running node, as soon as its files have shrunk. */
static unsigned write_until_compaction(struct client *client, const char **values,
                                       unsigned stopped) {
    unsigned node = (stopped + cluster_random(0, 1)) % 3 + 1;
    uint64_t before = 0, bytes = cluster_disk_bytes(node);
    for (unsigned i = 0; i < WRITES / 2 && bytes >= before; i++) {
        unsigned key = cluster_random(0, KEYS - 1);
        values[key] = grader_unique_value(PROJECT_VALUE_MAX);
        put(client, mem_printf("k%u", key), values[key]);
        before = bytes;
        bytes = cluster_disk_bytes(node);
    }
    return node;
}

/* The log of a node that has just compacted may be empty. It must still win the election against a
 * node that lacks its entries. */
static void compacted_voter(void) {
    const char *values[KEYS];
    struct client *client = client_when_ready();
    client_expect_retrying(client, "ONCE early 1 ADD n 1", "VALUE 1");
    for (unsigned key = 0; key < KEYS; key++) {
        values[key] = "small";
        put(client, mem_printf("k%u", key), values[key]);
    }
    for (unsigned round = 0; round < 8; round++) {
        if (!cluster_round()) continue;
        unsigned behind = cluster_random(1, 3);
        cluster_crash(behind);
        unsigned compacted = write_until_compaction(client, values, behind);
        cluster_crash_all();
        cluster_start(behind);
        cluster_start(compacted);
        verify_state(client, values);
        cluster_start_all();
        client_sleep(1000);
    }
}

/* As in `snapshots`, the node that was behind must take over. */
static void snapshot_limits(void) {
    const char *values[KEYS];
    struct client *client = client_when_ready();
    cluster_crash(3);
    limits_store(client);
    for (unsigned i = 0; i < 2; i++)
        write_until_compaction(client, values, 3);
    cluster_crash(2);
    cluster_start(3);
    put(client, "marker", "1");
    cluster_crash_all();
    cluster_start(2);
    cluster_start(3);
    limits_verify(client);
}

/* In a group of one, no other replica can hide the loss of a file. */
static void compaction_cuts(void) { scenario_power_cuts(400); }

static void swarm(void) {
    workload_start();
    swarm_run(12, true);
    workload_finish();
}

const struct scenario persistence_scenarios[] = {
    {"restarts", 3, 12, scenario_restarts,
     "the history stays linearizable when any or all nodes restart"},
    {"votes", 3, 4, votes, "a node that restarts during an election remembers its vote"},
    {"compaction", 1, 1, compaction, "the files of a single node stay below 1 MiB"},
    {"snapshots", 3, 4, snapshots,
     "files stay below 1 MiB, and a node that is far behind catches up"},
    {"large-state", 3, 1, large_state, "a node catches up with 400 kB of data"},
    {"compacted-voter", 3, 2, compacted_voter,
     "a node that has just compacted its log elects no node that is behind"},
    {"compaction-cuts", 1, 4, compaction_cuts, "a power cut during log compaction loses nothing"},
    {"restart-swarm", 3, 64, swarm, "power cuts at the worst moment and late snapshots do no harm"},
    {"late-snapshots", 3, 2, scenario_late_snapshots,
     "an old snapshot makes no follower drop an acknowledged write"},
    {"snapshot-limits", 3, 1, snapshot_limits,
     "data at the protocol's limits survives in a snapshot"},
    {0}};
