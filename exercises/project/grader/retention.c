/* retention.c - where a scenario has two seeds, time passes on an idle cluster with the even one,
 * and on a busy cluster with the odd one. */
#include "retention.h"

static const struct costs costs = {.message_min_us = 400, .message_max_us = 600, .sync_us = 500};

struct client *retention_first_client(void) {
    costs_charge(costs);
    return transaction_first_client();
}

const char *retention_new_key(void) {
    static unsigned count;
    return mem_printf("%c%u-%u", (char)cluster_random('a', 'z'), cluster_random(0, 99), ++count);
}

void retention_expect_key(struct client *client, const char *key, const char *value) {
    client->topic = key;
    client_expect_retrying(client, mem_printf("GET %s", key),
                           value ? mem_printf("VALUE %s", value) : "NONE");
}

static bool is_busy(void) { return cluster_seed() % 2; }

static void new_keys(const char **keys) {
    for (unsigned i = 0; i < KEYS; i++)
        keys[i] = retention_new_key();
}

/* Its transactions may fail. `pause_ms` points to the time between them. */
static void busy_step(struct client *client, void *pause_ms) {
    client->topic = "other keys";
    if (transaction_expect(client, "BEGIN", "OK") &&
        transaction_expect(client,
                           mem_printf("PUT busy%u %s", client->id, grader_unique_value(300)), "OK"))
        transaction_commit(client);
    client_sleep(*(const unsigned *)pause_ms);
}

static void start_busy_clients(unsigned pause_ms) {
    for (unsigned i = 0; i < 4 && is_busy(); i++)
        workers_add(cluster_running_node(), busy_step, mem_dup(&pause_ms, sizeof(pause_ms)));
}

struct snapshot {
    struct client *client;
    uint64_t began_ms;
    const char *value, *plain; /* the replies for the keys of transactions, and for the plain key */
};

/* False if the transaction has ended, which it may once it is old. */
static bool ask_while_young(const struct snapshot *snapshot, const char *request,
                            const char *reply) {
    if (transaction_expect(snapshot->client, request, reply)) return true;
    uint64_t age_ms = cluster_now_ms() - snapshot->began_ms;
    if (age_ms < READER_MS)
        grader_fail(FAILURE_WRONG_REPLY, snapshot->client->topic,
                    "Client %u lost a transaction that was less than %d s old. It sent %s after "
                    "%" PRIu64 " ms. There were no faults or conflicts.",
                    snapshot->client->id, READER_MS / 1000, grader_quote(request), age_ms);
    return false;
}

static struct snapshot open_snapshot(unsigned node, const char *begin, const char *key,
                                     const char *value) {
    struct snapshot snapshot = {client_new(node), cluster_now_ms(), .value = value};
    snapshot.client->topic = mem_printf("client %u", snapshot.client->id);
    ask_while_young(&snapshot, begin, "OK");
    ask_while_young(&snapshot, mem_printf("GET %s", key), value);
    return snapshot;
}

static bool read_when_almost_old(const struct snapshot *snapshot, const char **keys) {
    uint64_t due_ms = snapshot->began_ms + READER_MS - 300;
    if (cluster_now_ms() < due_ms) client_sleep((unsigned)(due_ms - cluster_now_ms()));
    for (unsigned i = 0; i < KEYS; i++)
        if (!ask_while_young(snapshot, mem_printf("GET %s", keys[i]), snapshot->value))
            return false;
    return true;
}

/* Each reader sees another version. Every fourth shares its gateway and its version with the next,
 * and ends early. One more transaction uses keys of its own, and writes at the end. */
void scenario_young_snapshots(void) {
    enum { READERS = 40 };
    struct client *client = retention_first_client();
    struct snapshot readers[READERS];
    const char *keys[KEYS], *own_keys[KEYS];
    new_keys(keys);
    new_keys(own_keys);
    start_busy_clients(0);
    client_sleep(200);
    struct snapshot writer = open_snapshot(client->node, "BEGIN", own_keys[0], "NONE");
    for (unsigned i = 0; i < READERS; i++) {
        const char *value = mem_printf("%u", i - (i % 4 == 1));
        if (i % 4 != 1) transaction_write(client, keys, KEYS, value);
        readers[i] = open_snapshot(i / 2 % cluster_size() + 1, "BEGIN READ ONLY", keys[i % KEYS],
                                   mem_printf("VALUE %s", value));
        readers[i].plain = client_ask(readers[i].client, "GET plain");
        client_expect_retrying(client, client_once(client, mem_printf("PUT plain %u", i)), "OK");
    }
    for (unsigned i = 0; i < READERS; i += 4)
        ask_while_young(&readers[i], "COMMIT", "OK");
    if (read_when_almost_old(&writer, own_keys) &&
        ask_while_young(&writer, mem_printf("PUT %s 1", own_keys[0]), "OK") &&
        ask_while_young(&writer, "COMMIT", "OK"))
        retention_expect_key(client, own_keys[0], "1");
    for (unsigned i = 0; i < READERS; i++)
        if (i % 4 != 0 && read_when_almost_old(&readers[i], keys) && readers[i].plain &&
            ask_while_young(&readers[i], "GET plain", readers[i].plain))
            ask_while_young(&readers[i], "COMMIT", "OK");
}

/* Time passes, transactions commit and logs are compacted, whichever of these starts a collection.
 * It never uses the node `avoided`, unless a request fails. */
static void churn(unsigned avoided, unsigned seconds) {
    static const char *keys[KEYS];
    struct client *client = client_new(avoided % cluster_size() + 1);
    client->topic = "other keys";
    uint64_t end_ms = cluster_now_ms() + UINT64_C(1000) * seconds;
    if (!keys[0]) new_keys(keys);
    while (cluster_now_ms() < end_ms) {
        transaction_write(client, keys, KEYS, grader_unique_value(DOCUMENT_BYTES));
        client_sleep(100 * seconds);
    }
    client_reconnect(client, 1);
}

enum aging { UNDISTURBED, GATEWAY_PAUSED, GATEWAY_CUT, OTHERS_RESTART, MESSAGE_HELD, AGINGS };

/* Once all is quiet, a message between groups is likely to be a collector's. */
static unsigned hold_background_message(unsigned fallback) {
    struct trap trap = {MOMENT_FORWARDS, .strike = cluster_mute};
    client_sleep(1000);
    return moment_await(&trap, 3000) ? trap.node : fallback;
}

/* The first round of each kind leaves the transaction young. */
static void let_transaction_age(const struct client *client, unsigned round) {
    enum aging aging = round / 2;
    unsigned seconds = round % 2 ? cluster_random(40, 70) : cluster_random(4, 6);
    unsigned node = aging == MESSAGE_HELD ? hold_background_message(client->node) : client->node;
    bool is_cut = aging == GATEWAY_CUT || aging == MESSAGE_HELD;
    if (aging == GATEWAY_PAUSED) cluster_pause(node, 1000 * seconds);
    if (is_cut) cluster_isolate(node);
    if (is_busy())
        churn(node, seconds);
    else
        client_sleep(1000 * seconds);
    if (is_cut) cluster_heal();
    for (unsigned other = 1; other <= cluster_size() && aging == OTHERS_RESTART; other++)
        if (other != node) cluster_crash(other);
    cluster_start_all();
    client_sleep(10);
}

static void delete_key(struct client *client, const char *key) {
    for (uint64_t began_ms = cluster_now_ms();;) {
        if (transaction_expect(client, "BEGIN", "OK") &&
            transaction_expect(client, mem_printf("DEL %s", key), "OK") &&
            transaction_expect(client, "COMMIT", "OK"))
            return;
        transaction_back_off(client, began_ms, "delete a key");
    }
}

/* Each reader has read one key, so it has not yet been to every group. Each later begins with
 * another key, so one group's refusal does not hide another's wrong answer. */
static void age_readers(struct client *writer, unsigned round) {
    const char *keys[KEYS];
    struct client *readers[KEYS];
    unsigned gateway = cluster_random(1, cluster_size());
    new_keys(keys);
    writer->topic = keys[0];
    writer->quiet = true;
    transaction_write(writer, keys, KEYS, "old");
    for (unsigned i = 0; i < KEYS; i++) {
        readers[i] = client_new(gateway);
        readers[i]->topic = keys[0];
        if (!transaction_expect(readers[i], "BEGIN READ ONLY", "OK") ||
            !transaction_expect(readers[i], mem_printf("GET %s", keys[0]), "VALUE old"))
            return;
    }
    transaction_write(writer, keys, KEYS, "new");
    for (unsigned i = 0; i < KEYS; i += 2)
        delete_key(writer, keys[i]);
    trace_event("note", writer->node, keys[0],
                "another client has overwritten all the keys, and deleted half of them");
    let_transaction_age(readers[0], round);
    for (unsigned i = 0; i < KEYS; i++) {
        for (unsigned key = 0; key < KEYS; key++)
            if (!transaction_expect(readers[i], mem_printf("GET %s", keys[(i + key) % KEYS]),
                                    "VALUE old"))
                break;
        client_reconnect(readers[i], 1);
    }
    writer->quiet = false;
    for (unsigned i = 0; i < KEYS; i++)
        retention_expect_key(writer, keys[i], i % 2 ? "new" : NULL);
    client_sleep(TRANSACTION_TIMEOUT_MS);
}

void scenario_old_reader(void) {
    struct client *writer = retention_first_client();
    for (unsigned round = 0; round < 2 * AGINGS; round++)
        if (cluster_round()) age_readers(writer, round);
}

struct skew {
    const char *deleted, *created;
    bool has_deleted;
};

/* In a worker, because a design with locks makes it wait. */
static void delete_step(struct client *client, void *arg) {
    struct skew *skew = arg;
    client->topic = skew->deleted;
    if (!transaction_expect(client, "BEGIN", "OK")) return;
    const char *value = transaction_get(client, skew->created);
    skew->has_deleted = value && !*value &&
                        transaction_expect(client, mem_printf("DEL %s", skew->deleted), "OK") &&
                        transaction_expect(client, "COMMIT", "OK");
}

/* Write skew, where the only evidence of the conflict is a tombstone. */
void scenario_old_writer(void) {
    struct client *client = retention_first_client();
    for (unsigned round = 0; round < 2 * AGINGS; round++) {
        if (!cluster_round()) continue;
        struct skew skew = {.deleted = retention_new_key()};
        skew.created = retention_new_key();
        client_reconnect(client, cluster_random(1, cluster_size()));
        client->topic = skew.deleted;
        transaction_write(client, &skew.deleted, 1, "1");
        if (!transaction_expect(client, "BEGIN", "OK") ||
            !transaction_expect(client, mem_printf("GET %s", skew.deleted), "VALUE 1"))
            continue;
        workers_add(cluster_random(1, cluster_size()), delete_step, &skew);
        workers_stop();
        struct client *blind = client_new(client->node);
        blind->topic = retention_new_key();
        bool is_open = transaction_expect(blind, "BEGIN", "OK") &&
                       transaction_expect(blind, mem_printf("PUT %s 1", blind->topic), "OK");
        let_transaction_age(client, round);
        if (transaction_expect(client, mem_printf("PUT %s 1", skew.created), "OK") &&
            transaction_expect(client, "COMMIT", "OK") && skew.has_deleted)
            grader_fail_on_key(
                FAILURE_BAD_HISTORY, skew.deleted,
                "Clients committed two transactions that exclude each other. One found "
                "key %s absent and deleted key %s. The other had read the deleted key "
                "long before, and created the absent one.",
                skew.created, skew.deleted);
        /* A transaction of the same age that has only written must be told the truth. */
        const char *reply = is_open ? transaction_commit(blind) : NULL;
        if (!reply_is_unknown(reply))
            retention_expect_key(blind, blind->topic, reply_matches(reply, "OK") ? "1" : NULL);
        client_sleep(TRANSACTION_TIMEOUT_MS);
    }
}

static void crash_and_wait(struct client *client) {
    cluster_crash(client->node);
    client->timeout_ms = 100;
    churn(client->node, cluster_random(25, 45));
}

static void pause_and_wait(struct client *client) {
    unsigned seconds = cluster_random(25, 45);
    cluster_pause(client->node, 1000 * seconds);
    churn(client->node, seconds);
}

void scenario_old_locks(void) {
    costs_charge(costs);
    scenario_interrupt_commits(crash_and_wait);
}

void scenario_old_coordinator(void) {
    costs_charge(costs);
    scenario_interrupt_commits(pause_and_wait);
}

/* Longer than the measured workload, so that no timeout can be both useful there and safe here. */
enum { OUTAGE_S = 90 };

void scenario_cold_data(void) {
    enum { CLIENTS = 300 };
    struct client *client = retention_first_client();
    const char *keys[KEYS], *values[KEYS];
    new_keys(keys);
    transaction_write(client, keys, KEYS, "cold");
    for (unsigned pass = 0; pass < 2; pass++) {
        client->topic = "counter";
        for (unsigned i = 1; i <= CLIENTS; i++)
            client_expect_retrying(client, mem_printf("ONCE cold%u 1 ADD counter 1", i),
                                   mem_printf("VALUE %u", i));
        if (pass == 0) churn(client->node, OUTAGE_S);
        cluster_crash_all();
        cluster_start_all();
    }
    retention_expect_key(client, "counter", mem_printf("%d", CLIENTS));
    transaction_read(client, keys, KEYS, values);
    for (unsigned i = 0; i < KEYS; i++)
        client_check(client, mem_printf("GET %s", keys[i]),
                     *values[i] ? mem_printf("VALUE %s", values[i]) : "NONE", "VALUE cold");
}

struct commit {
    struct client *client;
    const char *keys[KEYS];
};

static void check_outcome(struct client *reader, const struct commit *commit) {
    const char *reply = client_receive(commit->client, "COMMIT"), *values[KEYS];
    unsigned written = 0;
    reader->topic = commit->keys[0];
    transaction_read(reader, commit->keys, KEYS, values);
    for (unsigned i = 0; i < KEYS; i++)
        written += *values[i] != '\0';
    if ((written == KEYS && !reply_matches(reply, "ABORTED")) ||
        (written == 0 && !reply_matches(reply, "OK")))
        return;
    grader_fail(FAILURE_BAD_HISTORY, reader->topic,
                "A commit that was interrupted long ago has the wrong outcome. COMMIT got %s, and "
                "%u of its %d keys exist.",
                grader_quote(reply), written, KEYS);
}

/* The commits begin one after the other, so one fault strikes each at another point. It is the
 * outage of a group, or in the last two rounds that of the gateway. */
static void interrupt_commits(struct client *client, unsigned round) {
    enum { COMMITS = 16 };
    struct commit commits[COMMITS];
    unsigned gateway = (round + 1) * GROUP_SIZE % cluster_size() + cluster_random(1, GROUP_SIZE);
    uint64_t commit_ns = 0;
    client_reconnect(client, gateway);
    for (unsigned i = 0; i < COMMITS; i++) {
        struct commit *commit = &commits[i];
        uint64_t began_ns = cluster_now_ns();
        new_keys(commit->keys);
        transaction_write(client, commit->keys, KEYS, "unused");
        commit_ns = cluster_now_ns() - began_ns;
        new_keys(commit->keys);
        commit->client = client_new(gateway);
        commit->client->topic = commit->keys[0];
        commit->client->quiet = true;
        client_expect(commit->client, "BEGIN", "OK");
        for (unsigned key = 0; key < KEYS; key++)
            client_expect(commit->client, mem_printf("PUT %s 1", commit->keys[key]), "OK");
        commit->client->quiet = false;
    }
    for (unsigned i = 0; i < COMMITS; i++) {
        client_send(commits[i].client, "COMMIT\n");
        cluster_run_until(NULL, NULL, commit_ns * 3 / 2 / COMMITS);
    }
    if (round < GROUPS) cluster_crash_group(round + 1);
    if (round == GROUPS) cluster_crash(gateway);
    if (round > GROUPS) cluster_pause(gateway, OUTAGE_S * 1000);
    start_busy_clients(2000);
    client_sleep(OUTAGE_S * 1000);
    cluster_start_all();
    workers_stop();
    client_sleep(3000);
    client_reconnect(client, gateway);
    for (unsigned i = 0; i < COMMITS; i++)
        check_outcome(client, &commits[i]);
}

void scenario_old_commits(void) {
    struct client *client = retention_first_client();
    for (unsigned round = 0; round < GROUPS + 2; round++)
        if (cluster_round()) interrupt_commits(client, round);
}
