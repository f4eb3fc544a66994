/* stage_moving.c - stage 8: groups join and leave. OWNER is checked against the outages that make a
 * key unavailable, so that any placement passes, but only an honest one. */
#include "membership.h"
#include "moments.h"
#include "sql_client.h"

static void check_outage(unsigned group) {
    cluster_crash_group(group);
    probe_keys();
    for (const struct known_key *key = known_keys; key < known_keys + KNOWN_KEYS; key++)
        if (key->served == (key->owner == group))
            grader_fail_on_key(
                key->served ? FAILURE_WRONG_REPLY : FAILURE_NO_PROGRESS, key->name,
                "Clients %s key %s while group %u was down, although OWNER named group %u.",
                key->served ? "could read" : "could not read", key->name, group, key->owner);
    cluster_start_all();
}

static void owners(void) {
    static const char *const invalid[] = {"OWNER", "OWNER ", "OWNER a b"};
    struct client *client = membership_set_up();
    client->topic = "";
    for (size_t i = 0; i < ARRAY_LEN(invalid); i++)
        client_expect_retrying(client, invalid[i], "ERROR");
    const char *longest = mem_printf("OWNER %s", grader_unique_value(PROJECT_KEY_MAX));
    const char *reply = client_retry(client, longest);
    if (strncmp(reply, "GROUP ", 6) != 0) client_check(client, longest, reply, "GROUP <number>");
    client_expect_retrying(client, mem_printf("%sx", longest), "ERROR");
    check_outage(2);
    check_outage(3);
}

/* Every key is owned by the first group at one point, and each of the others leaves twice. */
static const struct change {
    unsigned group;
    bool joins;
} changes[] = {{2, false}, {2, false}, {3, false}, {3, true}, {3, true}, {2, true},
               {1, true},  {3, false}, {2, false}, {2, true}, {3, true}};

static void leave_join(void) {
    static const char *const invalid[] = {"LEAVE 1", "LEAVE 4",   "JOIN 0", "JOIN 4",
                                          "JOIN",    "LEAVE 2 3", "JOIN x"};
    struct client *client = membership_set_up();
    for (size_t i = 0; i < ARRAY_LEN(changes); i++) {
        membership_set_and_check(client, changes[i].group, changes[i].joins);
        verify_keys(client);
        change_keys(client);
    }
    client->topic = "";
    for (size_t i = 0; i < ARRAY_LEN(invalid); i++)
        client_expect_retrying(client, invalid[i], "ERROR");
    check_outage(2 + (unsigned)(cluster_seed() % 2));
}

/* Each client has used two keys, so its records may meet in one group, in either order. */
static void moved_retries(void) {
    enum { CLIENTS = 26 };
    const char *older[CLIENTS], *newer[CLIENTS];
    struct client *client = membership_set_up();
    for (unsigned round = 1; round <= ARRAY_LEN(changes); round++) {
        const char *sum = mem_printf("VALUE %u", round);
        for (unsigned i = 0; i < CLIENTS; i++) {
            client->topic = mem_printf("user%u", i);
            older[i] = mem_printf("ONCE user%u %u ADD %cx 1", i, 2 * round, 'a' + i);
            newer[i] = mem_printf("ONCE user%u %u ADD %cy 1", i, 2 * round + 1, 'z' - i);
            client_expect_retrying(client, older[i], sum);
            client_expect_retrying(client, newer[i], sum);
        }
        membership_set(client, changes[round - 1].group, changes[round - 1].joins);
        for (unsigned i = 0; i < CLIENTS; i++) {
            client->topic = mem_printf("user%u", i);
            client_expect_retrying(client, newer[i], sum);
            client_ask(client, older[i]);
            client_expect_retrying(client, mem_printf("GET %cx", 'a' + i), sum);
        }
    }
}

static void moved_limits(void) {
    /* The last three become 2 if they are cut to 8, 32 or 64 bits. */
    static const char *const invalid[] = {"LEAVE 0", "JOIN -1", "LEAVE 258", "LEAVE 4294967298",
                                          "LEAVE 18446744073709551618"};
    struct client *client = membership_set_up();
    client->topic = "";
    for (size_t i = 0; i < ARRAY_LEN(invalid); i++)
        client_expect_retrying(client, invalid[i], "ERROR");
    limits_store(client);
    membership_set(client, 2, false);
    membership_set(client, 3, false);
    membership_set(client, 2, true);
    limits_verify(client);
}

static void moves_under_load(void) {
    struct client *client = membership_set_up();
    workload_start();
    for (unsigned round = 0; round < 12; round++) {
        membership_toggle(client);
        client_sleep(cluster_random(0, 500));
    }
    workload_finish();
    verify_keys(client);
}

static void write_in_transaction(struct client *client, const char *const *keys, unsigned count,
                                 const char *value) {
    client->topic = "writer";
    transaction_write(client, keys, count, value);
    trace_event("note", client->node, "reader",
                mem_printf("client %u commits \"PUT %s\" for all keys", client->id, value));
}

static void toggle_step(struct client *client, void *arg) {
    (void)arg;
    membership_toggle(client);
}

/* A design that aborts reads at the old owner meets an old snapshot only if the keys return. */
static void round_trip_step(struct client *client, void *arg) {
    (void)arg;
    unsigned group = membership_toggle(client);
    membership_change(client, group, !membership_has_joined(group));
}

/* The move runs in a worker, because it may wait for the open transaction. */
static void moved_versions(void) {
    enum { KEYS = 13 };
    const char *keys[KEYS], *values[KEYS];
    struct client *reader = membership_set_up(), *writer = client_new(1);
    for (unsigned i = 0; i < KEYS; i++)
        keys[i] = mem_printf("%c%u", (char)('a' + 2 * i), cluster_random(0, 99));
    for (unsigned round = 0; round < 6; round++) {
        write_in_transaction(writer, keys, KEYS, "old");
        reader->topic = "reader";
        bool alive = transaction_expect(reader, "BEGIN READ ONLY", "OK") &&
                     transaction_expect(reader, mem_printf("GET %s", keys[0]), "VALUE old");
        write_in_transaction(writer, keys, KEYS, "new");
        workers_add(1, round % 2 ? round_trip_step : toggle_step, NULL);
        workers_finish_step();
        client_sleep(3000);
        for (unsigned i = 0; i < KEYS && alive; i++)
            alive = transaction_expect(reader, mem_printf("GET %s", keys[i]), "VALUE old");
        if (alive) transaction_commit(reader);
        workers_stop();

        /* Plain writes must come after the versions that have moved in, and not before. */
        write_in_transaction(writer, keys, KEYS, "older");
        membership_toggle(writer);
        for (unsigned i = 0; i < KEYS; i++) {
            writer->topic = keys[i];
            client_expect_retrying(writer, mem_printf("GET %s", keys[i]), "VALUE older");
            client_expect_retrying(writer, client_once(writer, mem_printf("PUT %s 1", keys[i])),
                                   "OK");
            transaction_read(writer, &keys[i], 1, values);
            client_check(writer, mem_printf("GET %s", keys[i]), mem_printf("VALUE %s", values[0]),
                         "VALUE 1");
        }
    }
}

static void crash_gateway_and_move(struct client *client) {
    cluster_crash(client->node);
    client->timeout_ms = 100;
    membership_toggle(client_new(1));
}

static void moved_locks(void) {
    client_set_default_timeout(TRANSACTION_TIMEOUT_MS);
    scenario_interrupt_commits(crash_gateway_and_move);
}

/* The condition makes an attempt harmless if it takes effect late. */
static void update_rows(struct client *client, unsigned value) {
    const char *update = mem_printf("UPDATE t SET v = %u WHERE v < %u", value, value);
    for (uint64_t began_ms = cluster_now_ms();;) {
        const char *reply = client_retry(client, update);
        if (strncmp(reply, "OK ", 3) == 0) return;
        if (!reply_matches(reply, "ABORTED")) client_check(client, update, reply, "OK <count>");
        transaction_back_off(client, began_ms, mem_printf("run %s", grader_quote(update)));
    }
}

/* The rows change between moves, so that a copy left at an earlier owner differs from them. */
static void moved_tables(void) {
    enum { ROWS = 20 };
    struct client *client = membership_set_up();
    client->topic = "SQL";
    sql_expect(client, "CREATE TABLE t (id INT PRIMARY KEY, v INT)", "OK");
    for (unsigned id = 0; id < ROWS; id++)
        sql_expect(client, mem_printf("INSERT INTO t VALUES (%u, 0)", id), "OK 1");
    for (unsigned round = 1; round <= 6; round++) {
        const char *rows = "ROWS";
        for (unsigned id = 0; id < ROWS; id++)
            rows = mem_printf("%s (%u,%u)", rows, id, round);
        update_rows(client, round);
        sql_expect(client, "SELECT * FROM t", rows);
        workers_add(1, toggle_step, NULL);
        workers_finish_step();
        while (workers_running())
            sql_expect(client, "SELECT * FROM t", rows);
        workers_stop();
        sql_expect(client, "SELECT * FROM t", rows);
    }
}

static void expect_all_served(const char *when) {
    probe_keys();
    for (const struct known_key *key = known_keys; key < known_keys + KNOWN_KEYS; key++)
        if (!key->served)
            grader_fail_on_key(FAILURE_NO_PROGRESS, key->name,
                               "Clients asked one node for key %s for 30 s %s, without success.",
                               key->name, when);
}

/* No gateway gets a request between the move and the power cut, so their caches are stale. */
static void switch_off(void) {
    unsigned first = 2 + (unsigned)(cluster_seed() % 2), second = 5 - first;
    struct client *client = membership_set_up();
    membership_set(client, first, false);
    cluster_crash_group(first);
    expect_all_served("after its old group had left and was switched off");
    change_keys(client);
    membership_set(client, first, false);
    membership_set(client, second, false);
    cluster_crash_all();
    for (unsigned node = 1; node <= GROUP_SIZE; node++)
        cluster_start(node);
    expect_all_served("after the only joined group had restarted");
    change_keys(client);
    cluster_start_all();
    verify_keys(client);
    read_owners(client);
    membership_set_and_check(client, first, true);
    verify_keys(client);
}

static void stall_move(struct client *client, unsigned group, bool joins) {
    const char *request = membership_request(group, joins);
    struct known_key before[KNOWN_KEYS];
    cluster_crash_group(group);
    client_reconnect(client, cluster_running_node());
    const char *reply = membership_ask(client, group, joins);
    if (!reply_is_unknown(reply))
        grader_fail(FAILURE_WRONG_REPLY, "",
                    "Client %u got %s for %s while that group was down; expected UNAVAILABLE or no "
                    "reply, because the move cannot be complete.",
                    client->id, grader_quote(reply), grader_quote(request));
    probe_keys();
    memcpy(before, known_keys, sizeof(before));

    cluster_crash_all();
    cluster_start_all();
    expect_all_served(mem_printf("after an interrupted %s", request));
    membership_set_and_check(client, group, joins);
    for (unsigned i = 0; i < KNOWN_KEYS; i++)
        if (!before[i].served && before[i].owner == known_keys[i].owner)
            grader_fail_on_key(FAILURE_NO_PROGRESS, before[i].name,
                               "Clients could not read key %s while %s was waiting for that group, "
                               "although the key stays in group %u.",
                               before[i].name, request, before[i].owner);
    change_keys(client);
}

static void stalled_move(void) {
    unsigned group = 2 + (unsigned)(cluster_seed() % 2);
    struct client *client = membership_set_up();
    stall_move(client, group, false);
    stall_move(client, group, true);
    verify_keys(client);
}

/* Leaves the followers of a group with what their snapshots hold. Its leader stays, because a
 * restart would discard the messages that are on their way to it. */
static void compact_and_restart_followers(struct client *client, unsigned group) {
    client->topic = "filler";
    for (unsigned i = 0; i < 300; i++) {
        const char *value = grader_unique_value(PROJECT_VALUE_MAX);
        const char *request = mem_printf("PUT %c-filler %s", (char)('a' + i % 26), value);
        client_expect_retrying(client, client_once(client, request), "OK");
    }
    unsigned leader = moments_leader(group);
    for (unsigned node = 1; node <= cluster_size(); node++) {
        if (cluster_group_of(node) != group || node == leader) continue;
        cluster_crash(node);
        cluster_start(node);
        client_sleep(500);
    }
}

/* Whether the group that gets the late messages restarts first. */
static bool with_restarts;

/* The gateway receives a change. `node` may coordinate it, but what it sends to the moving group is
 * held up. The others complete that move, and keys are written, before those messages arrive. */
static void delay_move(struct client *client, unsigned gateway, unsigned node, unsigned group,
                       bool joins) {
    struct client *abandoned = client_new(gateway);
    membership_change(client, group, !joins);
    for (unsigned other = 1; other <= cluster_size(); other++)
        if (cluster_group_of(other) == group) cluster_cut(node, other);
    abandoned->timeout_ms = 1500;
    membership_ask(abandoned, group, joins);
    cluster_isolate(node);
    membership_change(client, group, joins);
    if (!joins) membership_change(client, group, true);
    change_keys(client);
    if (with_restarts) compact_and_restart_followers(client, group);
    cluster_heal();
    client_sleep(2000);
    if (with_restarts) {
        /* Makes a node that has restarted answer. */
        cluster_crash(moments_leader(group));
        client_sleep(2000);
        cluster_start_all();
    }
    verify_keys(client);
}

/* The likely coordinator is cut off just as it hears from the joining group. What it then sends
 * arrives in a later move, which cannot finish because that group is down. */
static void delay_into_next_move(struct client *client, unsigned skips) {
    struct client *abandoned = client_new(GROUP_SIZE + 1);
    membership_change(client, GROUPS, false);
    unsigned node = moments_leader(1);
    client_send(abandoned, mem_printf("%s\n", membership_request(GROUPS, true)));
    moment_await(&(struct trap){MOMENT_FORWARDS, GROUPS, .peer = node, .skips = skips}, 1000);
    cluster_isolate(node);
    membership_change(client, GROUPS, true);
    client_sleep(2000);
    cluster_crash_group(GROUPS);
    client_reconnect(abandoned, GROUP_SIZE + 1);
    abandoned->timeout_ms = 1500;
    membership_ask(abandoned, GROUPS, false);
    cluster_heal();
    client_sleep(500);
    cluster_start_all();
    verify_keys(client);
}

static void late_messages(void) {
    struct client *client = membership_set_up();
    for (unsigned round = 0; round < 12; round++) {
        unsigned node = round % GROUP_SIZE + 1;
        delay_move(client, node, node, cluster_random(2, GROUPS), round % 2);
    }
    /* An isolated gateway may deliver its LEAVE late too. That repeats the move, which can hide the
     * damage, so these rounds use a gateway that stays connected. */
    for (unsigned node = 1; node <= GROUP_SIZE; node++)
        delay_move(client, GROUP_SIZE + 1, node, GROUPS, false);
    for (unsigned skips = 0; skips < 4; skips++)
        delay_into_next_move(client, skips);
}

static void late_restarts(void) {
    struct client *client = membership_set_up();
    with_restarts = true;
    for (unsigned round = 0; round < 4; round++)
        if (cluster_round())
            delay_move(client, GROUP_SIZE + 1, moments_leader(1), GROUPS, round % 2);
}

/* Moves are likely to be coordinated by the first group, so it is struck most often. */
static void inject_fault(void) {
    unsigned node = cluster_random(1, cluster_random(0, 2) ? GROUP_SIZE : cluster_size());
    unsigned kind = cluster_random(0, 7);
    if (kind == 0)
        cluster_crash_all();
    else if (kind == 1)
        cluster_crash_after(node, cluster_random(0, 10));
    else
        cluster_isolate(node);
    client_sleep(cluster_random(200, kind <= 1 ? 1000 : 5000));
    if (kind == 1) cluster_crash(node);
    cluster_heal();
    cluster_start_all();
    client_sleep(cluster_random(0, 1000));
}

static void finish_in_first_group(struct client *client) {
    for (unsigned group = 2; group <= GROUPS; group++)
        membership_set(client, group, false);
    for (unsigned group = 2; group <= GROUPS; group++)
        cluster_crash_group(group);
    verify_keys(client);
}

static void move_faults(void) {
    struct client *client = membership_set_up();
    workload_start();
    workers_add(1, membership_step, NULL);
    for (unsigned round = 0; round < 16; round++)
        if (cluster_round()) inject_fault();
    workload_finish();
    finish_in_first_group(client);
}

static void move_transactions(void) {
    struct client *client = membership_set_up();
    counters_start(client);
    workers_add(1, membership_step, NULL);
    client_sleep(5000);
    for (unsigned round = 0; round < 8; round++)
        if (cluster_round()) inject_fault();
    counters_finish(client);
}

/* Odd seeds run plain requests, and even ones transactions. */
static void move_swarm(void) {
    struct client *client = membership_set_up();
    bool is_plain = cluster_seed() % 2;
    if (is_plain)
        workload_start();
    else
        counters_start(client);
    plain_adds_start(3);
    workers_add(1, membership_step, NULL);
    swarm_run(6, true);
    if (is_plain)
        workload_finish();
    else
        counters_finish(client);
    plain_adds_check();
    finish_in_first_group(client);
}

const struct scenario moving_scenarios[] = {
    {"owners", 9, 1, owners, "OWNER names the group that a key depends on"},
    {"leave-join", 9, 2, leave_join, "LEAVE and JOIN move the keys that they must, and no others"},
    {"moved-retries", 9, 1, moved_retries, "a retry is recognized after its key has moved"},
    {"moves-under-load", 9, 2, moves_under_load, "keys stay linearizable while they move"},
    {"moved-versions", 9, 1, moved_versions, "snapshots and the order of writes survive a move"},
    {"moved-locks", 9, 1, moved_locks, "an interrupted transfer is atomic when its keys move"},
    {"moved-tables", 9, 1, moved_tables, "a scan finds every row once while rows move"},
    {"switch-off", 9, 2, switch_off, "a group that has left is no longer needed"},
    {"stalled-move", 9, 2, stalled_move, "a move that cannot finish blocks only its own keys"},
    {"late-messages", 9, 2, late_messages, "a message of an earlier move changes nothing"},
    {"late-restarts", 9, 2, late_restarts,
     "a node that has restarted still refuses such a message"},
    {"move-faults", 9, 4, move_faults, "moves lose nothing through partitions and restarts"},
    {"move-transactions", 9, 2, move_transactions,
     "transactions stay serializable through moves and faults"},
    {"move-swarm", 9, 10, move_swarm, "moves lose nothing when faults strike at the worst moment"},
    {"moved-limits", 9, 1, moved_limits, "data at the protocol's limits survives a move"},
    {0}};
