/* scan_snapshots.c - one transaction gives every row of two tables the next version number. So a
 * query for one version must find all rows or none, wherever they are stored. */
#include "scans.h"

enum { BOXES = 6, ITEMS = 30, HOLD_MS = 300, MESSAGES_MAX = 8 };
enum expected { ALL_ROWS, NO_ROWS, ALL_OR_NONE };

static unsigned version; /* the latest that is known to be committed */

static struct client *create_tables(void) {
    costs_charge(SCAN_COSTS);
    struct client *client = transaction_first_client();
    sql_expect(client, "CREATE TABLE boxes (id INT PRIMARY KEY, mark INT)", "OK");
    sql_expect(client, "CREATE TABLE items (id INT PRIMARY KEY, box INT, stamp INT)", "OK");
    for (unsigned id = 0; id < BOXES; id++)
        sql_expect(client, mem_printf("INSERT INTO boxes VALUES (%u, 0)", id), "OK 1");
    for (unsigned id = 0; id < ITEMS; id++)
        sql_expect(client, mem_printf("INSERT INTO items VALUES (%u, %u, 0)", id, id % BOXES),
                   "OK 1");
    return client;
}

/* Does all but COMMIT. */
static bool write_next_version(struct client *client) {
    return transaction_expect(client, "BEGIN", "OK") &&
           transaction_expect(client, mem_printf("UPDATE items SET stamp = %u", version + 1),
                              mem_printf("OK %d", ITEMS)) &&
           transaction_expect(client, mem_printf("UPDATE boxes SET mark = %u", version + 1),
                              mem_printf("OK %d", BOXES));
}

static bool try_to_advance(struct client *client) {
    if (!write_next_version(client) || !transaction_expect(client, "COMMIT", "OK")) return false;
    version++;
    return true;
}

static void advance(struct client *client, void *arg) {
    (void)arg;
    for (uint64_t began_ms = cluster_now_ms(); !try_to_advance(client);)
        transaction_back_off(client, began_ms, "update all rows");
}

struct query {
    unsigned version;
    bool joins;
    enum expected expected;
};

static const char *text_of(struct query query) {
    return mem_printf("SELECT stamp FROM %s = %u",
                      query.joins ? "boxes JOIN items ON boxes.id = box WHERE mark"
                                  : "items WHERE stamp",
                      query.version);
}

static void check_reply(const struct client *client, struct query query, const char *reply) {
    if (reply_is_unknown(reply) || reply_matches(reply, "ABORTED")) return;
    const char *all = "ROWS";
    for (unsigned i = 0; i < ITEMS; i++)
        all = mem_printf("%s (%u)", all, query.version);
    bool has_all = reply_matches(reply, all), has_none = reply_matches(reply, "ROWS");
    if ((has_all && query.expected != NO_ROWS) || (has_none && query.expected != ALL_ROWS)) return;
    grader_fail(FAILURE_BAD_HISTORY, client->topic,
                "A query saw %s. Client %u sent %s to node %u, and got %s. Each transaction gives "
                "all %d rows the same number; the last one acknowledged was %u.",
                has_all || has_none ? "the tables as of the wrong time"
                                    : "rows that belong to no single snapshot",
                client->id, grader_quote(text_of(query)), client->node, grader_quote(reply), ITEMS,
                version);
}

static void query_step(struct client *client, void *arg) {
    const struct query *query = arg;
    const char *reply = transaction_ask(client, text_of(*query));
    check_reply(client, *query, reply);
}

static void start_query(unsigned node, struct query query) {
    workers_add(node, query_step, mem_dup(&query, sizeof(query)));
    workers_finish_step();
}

/* Asks for the versions before and after the present one too, which a cache may remember. */
static void check_present_version(struct client *client) {
    for (unsigned i = version ? 0 : 2; i < 6; i++)
        query_step(client,
                   &(struct query){version + i / 2 - 1, i % 2, i / 2 == 1 ? ALL_ROWS : NO_ROWS});
}

static void check_on_every_node(struct client *client) {
    for (unsigned node = 1; node <= cluster_size(); node++) {
        client_reconnect(client, node);
        check_present_version(client);
    }
}

/* Sends the request, and holds back one of the gateway's messages to other groups. Returns the
 * node that does not get it, or 0. */
static unsigned hold_request(struct client *client, const char *request, unsigned skips) {
    struct trap trap = {MOMENT_FORWARDS, .node = client->node, .skips = skips};
    trace_event("note", client->node, client->topic,
                mem_printf("client %u sends %s to node %u", client->id, grader_quote(request),
                           client->node));
    client_send(client, mem_printf("%s\n", request));
    if (!moment_await(&trap, 100)) return 0;
    connections_stall(trap.node, trap.peer);
    return trap.peer;
}

static unsigned next_node(const struct client *client) { return client->node % cluster_size() + 1; }

/* The same query arrives again after the write, and must not share the held one's answer. */
static void hold_query(struct client *client, bool joins, unsigned skips) {
    struct query query = {version, joins, ALL_OR_NONE};
    unsigned peer = hold_request(client, text_of(query), skips);
    workers_add(next_node(client), advance, NULL);
    workers_finish_step();
    client_sleep(HOLD_MS);
    if (version > query.version)
        start_query(client->node, (struct query){query.version, joins, NO_ROWS});
    client_sleep(20);
    if (peer) connections_release(client->node, peer, true);
    check_reply(client, query, client_receive(client, text_of(query)));
    workers_stop();
}

/* A commit, or an UPDATE outside a transaction, stops halfway. Its gateway may then fail. */
static void hold_write(struct client *client, bool is_commit, unsigned skips) {
    if (is_commit && !write_next_version(client)) return;
    const char *request = is_commit ? "COMMIT"
                                    : mem_printf("UPDATE items SET stamp = %u WHERE stamp = %u",
                                                 version + 1, version);
    unsigned peer = hold_request(client, request, skips);
    client_sleep(20);
    for (unsigned i = 0; i < (is_commit ? 4 : 2); i++)
        start_query(next_node(client), (struct query){version + i % 2, i / 2, ALL_OR_NONE});
    client_sleep(HOLD_MS);
    if (cluster_seed() % 2) cluster_crash(client->node);
    if (peer) connections_release(client->node, peer, cluster_is_up(client->node));
    client_receive(client, request);
    cluster_start_all();
    workers_stop();
    client_reconnect(client, next_node(client));
    query_step(client, &(struct query){version + 1, false, ALL_OR_NONE});
    advance(client, NULL);
    client_sleep(1000);
}

/* In either order, the second UPDATE also matches the rows that the first has changed. */
static void cross_updates(struct client *client) {
    const char *half = mem_printf("OK %d", ITEMS / 2), *requests[2], *replies[2];
    struct client *clients[2];
    sql_expect(client, mem_printf("UPDATE items SET stamp = 0 WHERE id < %d", ITEMS / 2), half);
    sql_expect(client, mem_printf("UPDATE items SET stamp = 1 WHERE id >= %d", ITEMS / 2), half);
    client_sleep(500);
    for (unsigned i = 0; i < 2; i++) {
        requests[i] = mem_printf("UPDATE items SET stamp = %u WHERE stamp = %u", 1 - i, i);
        clients[i] = client_new(cluster_random(1, cluster_size()));
        client_send(clients[i], mem_printf("%s\n", requests[i]));
    }
    for (unsigned i = 0; i < 2; i++)
        replies[i] = client_receive(clients[i], requests[i]);
    if (reply_matches(replies[0], half) && reply_matches(replies[1], half))
        grader_fail(
            FAILURE_BAD_HISTORY, "",
            "Two UPDATEs each missed the rows that the other changed. Both %s and %s got %s.",
            grader_quote(requests[0]), grader_quote(requests[1]), grader_quote(half));
    client_sleep(3000);
}

void scenario_held_scans(void) {
    struct client *client = create_tables();
    for (unsigned i = 0; i < 4 * MESSAGES_MAX; i++) {
        if (!cluster_round()) continue;
        /* The gateway learns where the leaders are. */
        client_reconnect(client, cluster_random(1, cluster_size()));
        query_step(client, &(struct query){version, true, ALL_ROWS});
        (i < 2 * MESSAGES_MAX ? hold_query : hold_write)(client, i % 2, i / 2 % MESSAGES_MAX);
    }
    for (unsigned i = 0; i < 4; i++)
        if (cluster_round()) cross_updates(client);
}

static void keep_snapshot(struct client *writer) {
    struct client *reader = client_new(next_node(writer));
    unsigned old = version;
    client_expect(reader, "BEGIN READ ONLY", "OK");
    for (unsigned i = 0; i < 3; i++) {
        struct query query = {old, i == 2, ALL_ROWS};
        check_reply(reader, query, client_ask(reader, text_of(query)));
        advance(writer, NULL);
    }
    client_expect(reader, "COMMIT", "OK");
}

/* Neither rows nor a table's definition may outlive their transaction. */
static void roll_back(struct client *client) {
    client_sleep(500);
    if (write_next_version(client)) {
        query_step(client, &(struct query){version + 1, true, ALL_ROWS});
        client_expect(client, "ROLLBACK", "OK");
    }
    check_present_version(client);
    client_expect(client, "SELECT id FROM draft", "ERROR");
    client_expect(client, "BEGIN", "OK");
    if (transaction_ask(client, "CREATE TABLE draft (id INT PRIMARY KEY, old INT)"))
        client_ask(client, "SELECT old FROM draft");
    client_ask(client, "ROLLBACK");
    client_expect(client, "SELECT old FROM draft", "ERROR");
    sql_expect(client_new(1), "CREATE TABLE draft (id INT PRIMARY KEY, fresh TEXT)", "OK");
    client_expect(client, "SELECT fresh FROM draft WHERE fresh = ''", "ROWS");
}

/* The node loses its own group, which goes on without it. Other groups can still ask it. */
static void strand_replica(struct client *client, unsigned node) {
    for (unsigned other = 1; other <= cluster_size(); other++)
        if (other != node && cluster_group_of(other) == cluster_group_of(node))
            cluster_cut(node, other);
    client_sleep(1500);
    client_reconnect(client, (node + GROUP_SIZE - 1) % cluster_size() + 1);
    bool has_advanced = false;
    for (unsigned attempt = 0; attempt < 4 && !has_advanced; attempt++)
        has_advanced = try_to_advance(client);
    for (unsigned gateway = 1; has_advanced && gateway <= cluster_size(); gateway++)
        start_query(gateway, (struct query){version, gateway % 2, ALL_ROWS});
    workers_stop();
    cluster_heal();
    client_sleep(2000);
    if (!has_advanced) advance(client, NULL);
    for (unsigned gateway = 1; gateway <= cluster_size(); gateway++)
        start_query(gateway, (struct query){version, false, ALL_ROWS});
    workers_stop();
}

static void lose_group(struct client *client, unsigned group) {
    cluster_crash_group(group);
    for (unsigned i = 0; i < 2; i++)
        start_query(group * GROUP_SIZE % cluster_size() + 1, (struct query){version, i, ALL_ROWS});
    workers_stop();
    client_reconnect(client, group * GROUP_SIZE % cluster_size() + 1);
    transaction_expect(client, mem_printf("UPDATE items SET box = box WHERE stamp = %u", version),
                       mem_printf("OK %d", ITEMS));
    cluster_start_all();
    client_sleep(3000);
}

void scenario_stale_scans(void) {
    struct client *client = create_tables();
    check_on_every_node(client);
    advance(client, NULL);
    check_on_every_node(client);
    keep_snapshot(client);
    roll_back(client);
    for (unsigned node = 1; node <= cluster_size(); node++)
        if (cluster_round()) strand_replica(client, node);
    for (unsigned group = 1; group <= GROUPS; group++)
        if (cluster_round()) lose_group(client, group);
}
