/* challenge_fast_commit.c - the latency of transactions that only write, and faults that strike
 * between the messages of a commit and its reply. */
#include "challenge.h"
#include "transaction.h"

enum { KEYS = 4, ATTEMPTS_MAX = 1000, ROUNDS = 30, ANSWER_MAX_MS = 500 };
enum { MEAN_MAX_MS = 200, READ_MEAN_MAX_MS = 200, BUSY_CLIENTS = 4 };

/* Clients are close to their gateways, so that the figure is the cluster's own time. */
static struct client *set_up(void) {
    costs_charge((struct costs){.message_min_us = 10, .message_max_us = 20, .sync_us = 1000});
    for (unsigned a = 1; a <= cluster_size(); a++)
        for (unsigned b = 1; b < a; b++)
            sim_set_delay(cluster_sim(), a, b, 4980 * NS_PER_US);
    return transaction_first_client();
}

/* Keys that are always written together. Attempt n writes the number n to all of them. */
struct batch {
    const char *keys[KEYS];
    const char *replies[ATTEMPTS_MAX]; /* to COMMIT, by attempt; NULL while there is none */
    unsigned attempts, acknowledged;   /* the latest attempt, and the latest that got OK */
    bool is_shared;                    /* by concurrent writers, whose attempts have no order */
};

static struct batch *new_batch(void) {
    static unsigned count;
    struct batch *batch = MEM_NEW(struct batch);
    for (unsigned i = 0; i < KEYS; i++)
        batch->keys[i] =
            mem_printf("%c%u-%u", (char)cluster_random('a', 'z'), cluster_random(0, 99), ++count);
    return batch;
}

/* Does all but COMMIT. Returns the attempt's number, or 0 if the transaction has ended. */
static unsigned begin_attempt(struct client *client, struct batch *batch, bool reads_first) {
    unsigned attempt = ++batch->attempts;
    client->topic = batch->keys[0];
    client->quiet = true;
    bool alive = transaction_expect(client, "BEGIN", "OK");
    if (alive && reads_first) alive = transaction_get(client, batch->keys[0]) != NULL;
    for (unsigned i = 0; i < KEYS && alive; i++)
        alive = transaction_expect(client, mem_printf("PUT %s %u", batch->keys[i], attempt), "OK");
    client->quiet = false;
    if (!alive) return 0;
    trace_event("note", client->node, client->topic,
                mem_printf("client %u sends \"COMMIT\" to node %u, having written %u to %d keys",
                           client->id, client->node, attempt, KEYS));
    return attempt;
}

static bool end_attempt(struct batch *batch, unsigned attempt, const char *reply) {
    batch->replies[attempt] = reply_is_unknown(reply) ? "UNAVAILABLE" : reply;
    if (reply_matches(reply, "OK")) batch->acknowledged = attempt;
    return reply_matches(reply, "OK");
}

static bool try_write(struct client *client, struct batch *batch) {
    unsigned attempt = begin_attempt(client, batch, false);
    return attempt && end_attempt(batch, attempt, transaction_commit(client));
}

/* An attempt with an unknown outcome may take effect at any later time. */
static void check_values(const struct client *client, const struct batch *batch,
                         unsigned acknowledged, const char **values) {
    const char *seen = "", *error = NULL;
    unsigned long attempt = strtoul(values[0], NULL, 10);
    const char *reply = attempt <= batch->attempts ? batch->replies[attempt] : "ABORTED";
    if (reply_matches(reply, "ABORTED")) error = "saw a transaction that was reported as aborted";
    if (attempt < acknowledged &&
        (attempt == 0 || (reply_matches(reply, "OK") && !batch->is_shared)))
        error = "missed a transaction that had been acknowledged before its BEGIN";
    for (unsigned i = 0; i < KEYS; i++) {
        seen = mem_printf("%s %s=%s", seen, batch->keys[i], *values[i] ? values[i] : "NONE");
        if (strcmp(values[i], values[0]) != 0) error = "saw only a part of a transaction";
    }
    if (error)
        grader_fail_on_key(FAILURE_BAD_HISTORY, batch->keys[0],
                           "Client %u %s. It read%s in one transaction.", client->id, error, seen);
}

static void read_batch(struct client *client, const struct batch *batch) {
    const char *values[KEYS];
    unsigned acknowledged = batch->acknowledged;
    client->topic = batch->keys[0];
    transaction_read(client, batch->keys, KEYS, values);
    check_values(client, batch, acknowledged, values);
}

static unsigned other_node(unsigned node) {
    return (node + cluster_random(0, cluster_size() - 2)) % cluster_size() + 1;
}

static void require_prompt(const struct client *client, uint64_t began_ns, const char *goal) {
    if (cluster_now_ns() - began_ns > ANSWER_MAX_MS * NS_PER_MS)
        grader_fail(FAILURE_TOO_SLOW, client->topic,
                    "Client %u needed more than %d ms to %s. There were no faults, and no other "
                    "transaction was using the keys.",
                    client->id, ANSWER_MAX_MS, goal);
}

static uint64_t reading_ms; /* the sum over the measured transactions */

/* Reading the keys back at once stops a design from leaving its work to later readers. */
static void measured_step(struct client *client, void *arg) {
    (void)arg;
    struct batch *batch = new_batch();
    client_sleep(cluster_random(0, 200));
    uint64_t began_ns = cluster_now_ns();
    for (bool is_done = false; !is_done;) {
        is_done = try_write(client, batch);
        require_prompt(client, began_ns, "commit a transaction");
    }
    meter_request(began_ns);
    client_reconnect(client, other_node(client->node));
    began_ns = cluster_now_ns();
    read_batch(client, batch);
    require_prompt(client, began_ns, "read what it had just committed");
    reading_ms += (cluster_now_ns() - began_ns) / NS_PER_MS;
}

static void commit_latency(void) {
    struct client *client = set_up();
    /* Every node learns where the leaders are. */
    for (unsigned i = 0; i < 4 * cluster_size(); i++) {
        client_reconnect(client, i % cluster_size() + 1);
        transaction_write(client, new_batch()->keys, KEYS, "0");
    }
    meter_start("write 4 keys, and read them back");
    for (unsigned i = 0; i < 4; i++)
        workers_add(cluster_random(1, cluster_size()), measured_step, NULL);
    client_sleep(20000);
    workers_stop();
    struct cost cost = meter_stop();
    if (reading_ms > cost.requests * READ_MEAN_MAX_MS)
        grader_fail(FAILURE_TOO_SLOW, TOPIC_NONE,
                    "Readers wait much longer than with the plain reference. Reading back took "
                    "%" PRIu64 " ms on average, and the limit is %d ms.",
                    reading_ms / cost.requests, READ_MEAN_MAX_MS);
    challenge_score((double)cost.latency_mean_ns / NS_PER_MS);
}

static void write_new_keys(struct client *client) {
    transaction_write(client, new_batch()->keys, KEYS, "0");
}

static void require_prompt_commits(struct client *client) {
    challenge_require_prompt(client, write_new_keys, MEAN_MAX_MS);
}

static void degraded_commits(void) {
    set_up();
    challenge_with_nodes_down(require_prompt_commits);
}

/* One commit, with the links between its gateway and one group cut in one direction. */
struct round {
    struct client *client;
    struct batch *batch;
    unsigned attempt, gateway;
    unsigned reader_pause_ms;
};

static void send_commit(const struct round *round, unsigned group, bool cuts_requests) {
    for (unsigned node = 1; node <= cluster_size(); node++) {
        if (cluster_group_of(node) != group || node == round->gateway) continue;
        if (cuts_requests)
            cluster_cut_one_way(round->gateway, node);
        else
            cluster_cut_one_way(node, round->gateway);
    }
    client_send(round->client, "COMMIT\n");
}

static void receive_outcome(const struct round *round) {
    const char *reply = client_receive(round->client, "COMMIT");
    if (!reply_is_unknown(reply) && !reply_matches(reply, "ABORTED"))
        client_check(round->client, "COMMIT", reply, "OK");
    end_attempt(round->batch, round->attempt, reply);
}

/* Its commits are under way when the fault strikes. */
static void busy_step(struct client *client, void *arg) {
    (void)arg;
    struct batch *batch = new_batch();
    client_sleep(cluster_random(0, 20));
    try_write(client, batch);
    try_write(client, batch);
    read_batch(client, batch);
}

static void run_rounds(void (*commit)(struct round *round)) {
    struct client *client = set_up();
    for (unsigned i = 0; i < ROUNDS; i++) {
        if (!cluster_round()) continue;
        struct round round = {client, new_batch(), .gateway = cluster_random(1, cluster_size())};
        /* The gateway learns where the leaders are, so that the commit takes its usual path. */
        client_reconnect(client, round.gateway);
        client->topic = "other keys";
        transaction_write(client, new_batch()->keys, KEYS, "0");
        client_sleep(200);
        round.gateway = client->node;
        round.attempt = begin_attempt(client, round.batch, i % 3 == 0);
        if (!round.attempt) continue;
        for (unsigned busy = 0; busy < BUSY_CLIENTS && i % 4 == 3; busy++)
            workers_add(other_node(round.gateway), busy_step, NULL);
        workers_finish_step();
        client_sleep(30);
        commit(&round);
        client_reconnect(client, other_node(round.gateway));
        read_batch(client, round.batch);
        cluster_heal();
        cluster_start_all();
        workers_stop();
        client_sleep(2000);
        read_batch(client, round.batch);
    }
}

/* Whatever the gateway has not waited for never arrives. Group 0 is none. */
static void die_after_reply(struct round *round) {
    send_commit(round, cluster_random(0, 1) * cluster_random(1, GROUPS), true);
    moment_await(&(struct trap){MOMENT_REPLIES, .node = round->gateway, .strike = cluster_mute},
                 TRANSACTION_TIMEOUT_MS);
    receive_outcome(round);
    cluster_crash(round->gateway);
}

static void read_step(struct client *client, void *batch) {
    client_sleep(cluster_random(1, 400));
    read_batch(client, batch);
}

/* Meanwhile a reader meets the locks, and can reach all groups. */
static void lose_replies(struct round *round) {
    send_commit(round, cluster_random(1, GROUPS), false);
    workers_add(other_node(round->gateway), read_step, round->batch);
    workers_finish_step();
    receive_outcome(round);
    cluster_heal();
    workers_stop();
}

static void overtake_step(struct client *client, void *arg) {
    const struct round *round = arg;
    const char *values[KEYS];
    client->topic = round->batch->keys[0];
    client_sleep(cluster_random(0, 60));
    if (!transaction_expect(client, "BEGIN READ ONLY", "OK")) return;
    for (unsigned i = 0, first = cluster_random(0, KEYS - 1); i < KEYS; i++) {
        unsigned key = (first + i) % KEYS;
        values[key] = transaction_get(client, round->batch->keys[key]);
        if (!values[key]) return;
        if (i == 0) client_sleep(round->reader_pause_ms);
    }
    if (transaction_expect(client, "COMMIT", "OK")) check_values(client, round->batch, 0, values);
}

/* A reader gets to one group before the commit does. It either meets the locks in the others, or
 * waits until they are gone. */
static void delay_requests(struct round *round) {
    unsigned delay_ms = cluster_random(100, 100U << cluster_random(1, 4));
    round->reader_pause_ms = cluster_random(0, 1) * (delay_ms + 200);
    send_commit(round, cluster_random(1, GROUPS), true);
    workers_add(other_node(round->gateway), overtake_step, round);
    workers_finish_step();
    client_sleep(delay_ms);
    cluster_heal();
    receive_outcome(round);
    workers_stop();
}

static void reply_and_die(void) { run_rounds(die_after_reply); }
static void lost_replies(void) { run_rounds(lose_replies); }
static void overtaken_commit(void) { run_rounds(delay_requests); }

/* The reader precedes the first writer, which has committed before the second begins. */
static void commit_order(void) {
    struct client *writer = set_up();
    for (unsigned i = 0; i < ROUNDS; i++) {
        const char *const *keys = new_batch()->keys;
        struct client *reader = client_new(cluster_random(1, cluster_size()));
        reader->topic = writer->topic = keys[0];
        client_expect(reader, "BEGIN READ ONLY", "OK");
        client_expect(reader, mem_printf("GET %s", keys[0]), "NONE");
        for (unsigned key = 0; key < 2; key++) {
            client_reconnect(writer, cluster_random(1, cluster_size()));
            transaction_write(writer, &keys[key], 1, "1");
        }
        const char *value = transaction_get(reader, keys[1]);
        if (value && *value)
            grader_fail_on_key(
                FAILURE_BAD_HISTORY, keys[0],
                "Client %u saw two transactions in the wrong order. It missed the write of "
                "key %s, yet saw that of key %s, which began after the first had committed.",
                reader->id, keys[0], keys[1]);
        client_reconnect(reader, 1);
    }
}

static void set_held(unsigned gateway, unsigned group, bool is_held) {
    for (unsigned node = 1; node <= cluster_size(); node++) {
        if (cluster_group_of(node) != group) continue;
        if (is_held)
            connections_stall(gateway, node);
        else
            connections_release(gateway, node, true);
    }
}

/* Several commits of one key have got everything but the group's part. A reader overtakes them all,
 * and they then finish one by one, each at a later timestamp. */
static void queue_commits(const char *key, unsigned group) {
    enum { WRITERS = 2 * GROUP_SIZE };
    struct client *writers[WRITERS], *reader = client_new(group * GROUP_SIZE);
    const char *value;
    reader->topic = key;
    for (unsigned i = 0; i < WRITERS; i++) {
        writers[i] = client_new((group * GROUP_SIZE + i) % cluster_size() + 1);
        writers[i]->topic = key;
        transaction_write(writers[i], &key, 1, "old");
    }
    transaction_read(reader, &key, 1, &value);
    for (unsigned i = 0; i < WRITERS; i++)
        if (transaction_expect(writers[i], "BEGIN", "OK"))
            transaction_expect(writers[i], mem_printf("PUT %s %u", key, i), "OK");
    for (unsigned i = 0; i < WRITERS; i++) {
        set_held(writers[i]->node, group, true);
        client_send(writers[i], "COMMIT\n");
    }
    client_sleep(40);
    client_send(reader, mem_printf("BEGIN READ ONLY\nGET %s\n", key));
    client_sleep(60);
    for (unsigned i = 0; i < WRITERS; i++) {
        set_held(writers[i]->node, group, false);
        client_sleep(60);
    }
    bool is_known = true;
    for (unsigned i = 0; i < WRITERS; i++)
        is_known &= !reply_is_unknown(client_receive(writers[i], "COMMIT"));
    client_reconnect(reader, reader->node);
    transaction_read(reader, &key, 1, &value);
    const char *newest = client_retry(reader, mem_printf("GET %s", key));
    if (is_known && !reply_matches(newest, mem_printf("VALUE %s", value)))
        grader_fail_on_key(
            FAILURE_BAD_HISTORY, key,
            "Client %u missed a transaction that had been acknowledged before its BEGIN. It "
            "read %s=%s, but a plain GET then got %s, and nobody wrote in between.",
            reader->id, key, value, grader_quote(newest));
}

/* One of the three groups holds the key. */
static void queued_commits(void) {
    set_up();
    for (unsigned i = 0; i < 2; i++) {
        const struct batch *batch = new_batch();
        for (unsigned round = 0; round < KEYS * GROUPS; round++)
            if (cluster_round()) queue_commits(batch->keys[round / GROUPS], round % GROUPS + 1);
    }
}

static unsigned commits;

static void write_step(struct client *client, void *arg) {
    struct batch *batch = arg;
    client_sleep(cluster_random(1, 400));
    if (batch->attempts + 1 < ATTEMPTS_MAX) commits += try_write(client, batch);
}

static void crossing_commits(void) {
    enum { WRITERS = 6, SECONDS = 20, COMMITS_MIN = 60 };
    struct client *client = set_up();
    struct batch *batch = new_batch();
    batch->is_shared = true;
    for (unsigned i = 0; i < WRITERS; i++)
        workers_add(cluster_random(1, cluster_size()), write_step, batch);
    workers_add(cluster_random(1, cluster_size()), read_step, batch);
    client_sleep(SECONDS * 1000);
    workers_stop();
    read_batch(client, batch);
    if (commits < COMMITS_MIN)
        grader_fail_on_key(
            FAILURE_TOO_SLOW, batch->keys[0],
            "Clients that write the same keys hold each other up. %d of them committed %u "
            "transactions in %d s; at least %d are required. Look for a deadlock.",
            WRITERS, commits, SECONDS, COMMITS_MIN);
}

static void blind_swarm(void) {
    struct client *client = transaction_first_client();
    struct batch *batches[] = {new_batch(), new_batch(), new_batch()};
    for (size_t i = 0; i < ARRAY_LEN(batches); i++) {
        workers_add(cluster_random(1, cluster_size()), write_step, batches[i]);
        workers_add(cluster_random(1, cluster_size()), read_step, batches[i]);
    }
    swarm_run(5, true);
    workers_stop();
    for (size_t i = 0; i < ARRAY_LEN(batches); i++)
        read_batch(client, batches[i]);
}

static const struct scenario scenarios[] = {
    {"commit-latency", 9, 3, commit_latency, "a commit is prompt, and so is the next reader"},
    {"degraded-commits", 9, 1, degraded_commits, "a commit is prompt while nodes are down"},
    {"reply-and-die", 9, 2, reply_and_die, "an acknowledged commit survives its coordinator"},
    {"lost-replies", 9, 2, lost_replies, "a coordinator that hears nothing guesses no outcome"},
    {"overtaken-commit", 9, 4, overtaken_commit,
     "a commit is atomic when a reader gets to a group before it"},
    {"commit-order", 9, 1, commit_order, "commits in different groups keep their order in time"},
    {"queued-commits", 9, 1, queued_commits, "a new reader sees the last of several late commits"},
    {"crossing-commits", 9, 3, crossing_commits, "commits on the same keys make progress"},
    {"blind-swarm", 9, 6, blind_swarm,
     "transactions that only write are atomic when faults strike at the worst moment"},
    {0}};

CHALLENGE("fast-commit", scenarios)
