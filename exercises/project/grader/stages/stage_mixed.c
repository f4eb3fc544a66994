/* stage_mixed.c - stage 6: plain requests, which are outside any transaction, on the keys that
 * transactions use. A plain request may wait for a transaction, or make it abort. */
#include "transaction.h"

/* The first letters cover the alphabet, so that the keys fall into several groups. */
static const char *new_key(void) {
    static unsigned count;
    count++;
    return mem_printf("%c%u", (char)('a' + count * 7 % 26), 100 * count + cluster_random(0, 99));
}

static const char *write_plain(struct client *client, const char *request) {
    client->timeout_ms = TRANSACTION_TIMEOUT_MS;
    return client_retry(client, client_once(client, request));
}

static void put_plain(struct client *client, const char *key, const char *value) {
    const char *request = mem_printf("PUT %s %s", key, value);
    client_check(client, request, write_plain(client, request), "OK");
}

/* Reads the key with a plain GET, and in a transaction. "" stands for an absent key. */
static void expect_value(struct client *client, const char *key, const char *expected,
                         const char *reason) {
    const char *wanted = *expected ? mem_printf("VALUE %s", expected) : "NONE";
    const char *reply = client_retry(client, mem_printf("GET %s", key));
    if (reply_matches(reply, wanted)) {
        const char *value;
        transaction_read(client, &key, 1, &value);
        reply = *value ? mem_printf("VALUE %s", value) : "NONE";
    }
    if (!reply_matches(reply, wanted))
        grader_fail_on_key(FAILURE_BAD_HISTORY, key,
                           "Clients lost a write to key %s: client %u read %s, expected %s. %s",
                           key, client->id, grader_quote(reply), grader_quote(wanted), reason);
}

/* A transaction reads 100 and writes 200, while another client sends a plain write. */
struct race {
    const char *key, *request, *reply;
    unsigned delay_ms; /* before the plain write is sent */
};

static void plain_write_step(struct client *client, void *arg) {
    struct race *race = arg;
    client->topic = race->key;
    client_sleep(race->delay_ms);
    race->reply = write_plain(client, race->request);
}

static void start_plain_write(struct race *race) {
    workers_add(cluster_random(1, cluster_size()), plain_write_step, race);
    workers_finish_step();
}

enum race_kind { IN_READ_ONLY, IN_READ_WRITE, IN_COMMIT };

/* Returns the outcome of the transaction's write. Other keys make it span several groups. */
static const char *run_race(struct client *client, struct race *race, enum race_kind kind) {
    const char *get = mem_printf("GET %s", race->key);
    client_expect(client, kind == IN_READ_ONLY ? "BEGIN READ ONLY" : "BEGIN", "OK");
    client_expect(client, get, "VALUE 100");
    if (kind != IN_COMMIT) {
        start_plain_write(race);
        client_sleep(300);
        const char *again = transaction_ask(client, get);
        if (!again) return "ABORTED";
        if (!reply_matches(again, "VALUE 100"))
            grader_fail_on_key(
                FAILURE_BAD_HISTORY, race->key,
                "Client %u read key %s twice in one transaction, and got \"VALUE 100\" and "
                "then %s. A plain write must not change what an open transaction has read.",
                client->id, race->key, grader_quote(again));
    }
    if (kind == IN_READ_ONLY) {
        transaction_commit(client);
        return "ABORTED";
    }
    if (!transaction_expect(client, mem_printf("PUT %s 200", race->key), "OK")) return "ABORTED";
    client->topic = "other keys";
    for (unsigned i = 0; i < 3; i++)
        if (!transaction_expect(client, mem_printf("PUT %s 1", new_key()), "OK")) return "ABORTED";
    client->topic = race->key;
    if (kind == IN_COMMIT) start_plain_write(race);
    return transaction_commit(client);
}

/* The transaction did not see the plain write, so it comes first if it commits at all. */
static void check_race(struct client *client, const struct race *race, const char *outcome) {
    const char *expected = strncmp(race->request, "PUT", 3) == 0 ? "7" : "";
    const char *reply = "OK";
    if (strncmp(race->request, "ADD", 3) == 0) {
        bool committed = reply_is_unknown(outcome) ? reply_matches(race->reply, "VALUE 201")
                                                   : reply_matches(outcome, "OK");
        expected = committed ? "201" : "101";
        reply = mem_printf("VALUE %s", expected);
    }
    const char *reason =
        mem_printf("A transaction read 100 and %s, so the plain %s comes after it.",
                   reply_matches(outcome, "OK") ? "committed 200" : "did not commit a write",
                   grader_quote(race->request));
    if (reply_matches(outcome, "OK") && reply_matches(race->reply, "VALUE 101"))
        grader_fail_on_key(
            FAILURE_BAD_HISTORY, race->key,
            "Clients lost a write to key %s: a transaction and a plain ADD both read 100, and "
            "both succeeded. Once the ADD had made it 101, the COMMIT of 200 had to abort. If "
            "that COMMIT was already under way, the ADD could wait for it instead.",
            race->key);
    if (!reply_matches(race->reply, reply))
        grader_fail_on_key(FAILURE_BAD_HISTORY, race->key,
                           "Clients lost a write to key %s: %s got %s, expected %s. %s", race->key,
                           grader_quote(race->request), grader_quote(race->reply),
                           grader_quote(reply), reason);
    expect_value(client, race->key, expected, reason);
}

void scenario_mixed_writes(void) {
    enum { OPEN_ROUNDS = 6, COMMIT_ROUNDS = 36 };
    static const char *const writes[][2] = {{"PUT", " 7"}, {"ADD", " 1"}, {"DEL", ""}};
    struct client *client = transaction_first_client();
    for (unsigned round = 0; round < OPEN_ROUNDS + COMMIT_ROUNDS; round++) {
        enum race_kind kind = round < OPEN_ROUNDS ? (enum race_kind)(round % 2) : IN_COMMIT;
        const char *key = client->topic = new_key(), *const *write = writes[round % 3];
        struct race race = {key, mem_printf("%s %s%s", write[0], key, write[1]), NULL,
                            cluster_random(0, 1U << cluster_random(2, 7))};
        put_plain(client, key, "100");
        const char *outcome = run_race(client, &race, kind);
        workers_stop();
        check_race(client, &race, outcome);
        /* A design may release its locks after it has replied. */
        client_sleep(500);
    }
}

/* A transaction reads one key and writes others. A second client overwrites the first key, and then
 * reads the others in a transaction of its own. */
struct overwrite {
    const char *read_key, *written_key, *seen;
};

static void overwrite_step(struct client *client, void *arg) {
    struct overwrite *overwrite = arg;
    client->topic = overwrite->read_key;
    client_sleep(cluster_random(0, 1U << cluster_random(1, 5)));
    put_plain(client, overwrite->read_key, "7");
    transaction_read(client, &overwrite->written_key, 1, &overwrite->seen);
}

void scenario_mixed_skew(void) {
    struct client *client = transaction_first_client();
    for (unsigned round = 0; round < 100; round++) {
        struct overwrite overwrite = {.read_key = new_key()};
        client->topic = overwrite.read_key;
        client_expect(client, "BEGIN", "OK");
        client_expect(client, mem_printf("GET %s", overwrite.read_key), "NONE");
        for (unsigned i = 0; i < 4; i++) {
            overwrite.written_key = new_key();
            client_expect(client, mem_printf("PUT %s 1", overwrite.written_key), "OK");
        }
        workers_add(cluster_random(1, cluster_size()), overwrite_step, &overwrite);
        workers_finish_step();
        const char *outcome = transaction_commit(client);
        workers_stop();
        if (reply_matches(outcome, "OK") && *overwrite.seen == '\0')
            grader_fail_on_key(
                FAILURE_BAD_HISTORY, overwrite.read_key,
                "Clients saw two transactions that fit no serial order. The first found "
                "key %s absent, wrote key %s and committed. The second began after a plain "
                "write to %s, so it comes later, but found %s absent.",
                overwrite.read_key, overwrite.written_key, overwrite.read_key,
                overwrite.written_key);
        client_sleep(500);
    }
}

/* The filler makes every group compact its log, so that the transactions are only in snapshots. */
void scenario_mixed_restarts(void) {
    enum { KEYS = 12, FILLER_WRITES = 900 };
    const char *keys[KEYS], *reason = "The later of two writes must win, across a restart too.";
    struct client *client = transaction_first_client();
    for (unsigned i = 0; i < KEYS; i++) {
        keys[i] = client->topic = new_key();
        transaction_write(client, &keys[i], 1, "first");
    }
    client->topic = "filler";
    for (unsigned i = 0; i < FILLER_WRITES; i++)
        put_plain(client, mem_printf("%s-filler", keys[i % KEYS]),
                  grader_unique_value(PROJECT_VALUE_MAX));
    cluster_crash_all();
    cluster_start_all();
    client_reconnect(client, 1);
    for (unsigned i = 0; i < KEYS; i += 2) {
        client->topic = keys[i];
        put_plain(client, keys[i], "second");
    }
    for (unsigned i = 0; i < KEYS; i++) {
        client->topic = keys[i];
        expect_value(client, keys[i], i % 2 ? "first" : "second", reason);
        transaction_write(client, &keys[i], 1, "third");
        expect_value(client, keys[i], "third", reason);
    }
}

/* A transaction adds 1000 to both counters of a pair, and a plain ADD adds 1 to one of them. A
 * value therefore shows how many of each have been applied. */
enum { PAIRS = 2, TRANSACTION_AMOUNT = 1000 };

struct counts {
    unsigned transactions, adds[2];
};

struct pair {
    const char *keys[2], *topic;
    struct counts seen; /* the most that a reply has shown */
    struct counts sent; /* the most that can have been applied */
    unsigned commits;
};

static struct pair pairs[PAIRS];

static unsigned max(unsigned a, unsigned b) { return a > b ? a : b; }

/* `before` is what replies had shown when the request was sent, or its transaction began. */
static void check_counter(struct client *client, struct pair *pair, unsigned side,
                          struct counts before, const char *value) {
    unsigned number = (unsigned)strtoul(value, NULL, 10);
    unsigned transactions = number / TRANSACTION_AMOUNT, adds = number % TRANSACTION_AMOUNT;
    bool too_low = transactions < before.transactions || adds < before.adds[side];
    if (too_low || transactions > pair->sent.transactions || adds > pair->sent.adds[side]) {
        grader_blame("keys", "%s", pair->keys[side]);
        grader_fail(FAILURE_BAD_HISTORY, pair->topic,
                    "Client %u saw the value %s of counter %s, which %s. Each transaction adds "
                    "1000 to %s, and each plain ADD adds 1 to one of them. The value shows %u "
                    "transactions and %u ADDs; expected %u to %u transactions and %u to %u ADDs.",
                    client->id, grader_quote(value), pair->keys[side],
                    too_low ? "lacks an earlier write" : "is too high", pair->topic, transactions,
                    adds, before.transactions, pair->sent.transactions, before.adds[side],
                    pair->sent.adds[side]);
    }
    pair->seen.transactions = max(pair->seen.transactions, transactions);
    pair->seen.adds[side] = max(pair->seen.adds[side], adds);
}

static void check_plain_reply(struct client *client, struct pair *pair, unsigned side,
                              struct counts before, const char *reply) {
    check_counter(client, pair, side, before, strncmp(reply, "VALUE ", 6) ? reply : reply + 6);
}

/* Each counter has one client that adds to it. */
static void add_step(struct client *client, void *arg) {
    const unsigned *counter = arg, side = *counter % 2;
    struct pair *pair = &pairs[*counter / 2];
    client_sleep(cluster_random(1, 600));
    if (pair->sent.adds[side] == TRANSACTION_AMOUNT - 1) return;
    struct counts before = pair->seen;
    before.adds[side] = ++pair->sent.adds[side];
    client->topic = pair->topic;
    const char *reply = write_plain(client, mem_printf("ADD %s 1", pair->keys[side]));
    check_plain_reply(client, pair, side, before, reply);
}

static void read_pair(struct client *client, struct pair *pair) {
    client->topic = pair->topic;
    client->timeout_ms = TRANSACTION_TIMEOUT_MS;
    for (unsigned i = 0, side = cluster_random(0, 1); i < 2; i++, side = !side) {
        struct counts before = pair->seen;
        const char *reply = client_retry(client, mem_printf("GET %s", pair->keys[side]));
        check_plain_reply(client, pair, side, before, reply);
    }
}

static void read_step(struct client *client, void *arg) {
    read_pair(client, arg);
    client_sleep(cluster_random(1, 200));
}

static void transaction_step(struct client *client, void *arg) {
    struct pair *pair = arg;
    const char *values[2];
    client_sleep(cluster_random(1, 300));
    struct counts before = pair->seen;
    client->topic = "transactions";
    if (!transaction_expect(client, "BEGIN", "OK")) return;
    for (unsigned side = 0; side < 2; side++) {
        values[side] = transaction_get(client, pair->keys[side]);
        if (!values[side]) return;
        unsigned long sum = strtoul(values[side], NULL, 10) + TRANSACTION_AMOUNT;
        if (!transaction_expect(client, mem_printf("PUT %s %lu", pair->keys[side], sum), "OK"))
            return;
    }
    trace_event("note", client->node, pair->topic,
                mem_printf("client %u sends \"COMMIT\" to node %u, having read %s=%s and %s=%s and "
                           "added 1000 to both",
                           client->id, client->node, pair->keys[0], values[0], pair->keys[1],
                           values[1]));
    client->topic = pair->topic;
    pair->sent.transactions++;
    const char *outcome = transaction_commit(client);
    if (reply_matches(outcome, "ABORTED")) pair->sent.transactions--;
    if (!reply_matches(outcome, "OK")) return;
    for (unsigned side = 0; side < 2; side++)
        check_counter(client, pair, side, before, values[side]);
    pair->seen.transactions = max(pair->seen.transactions, ++pair->commits);
}

void counters_start(struct client *client) {
    static unsigned counters[2 * PAIRS];
    for (struct pair *pair = pairs; pair < pairs + PAIRS; pair++) {
        for (unsigned side = 0; side < 2; side++) {
            pair->keys[side] = new_key();
            put_plain(client, pair->keys[side], "0");
        }
        pair->topic = mem_printf("%s and %s", pair->keys[0], pair->keys[1]);
        workers_add(cluster_random(1, cluster_size()), transaction_step, pair);
        workers_add(cluster_random(1, cluster_size()), read_step, pair);
    }
    for (unsigned i = 0; i < 2 * PAIRS; i++) {
        counters[i] = i;
        workers_add(cluster_random(1, cluster_size()), add_step, &counters[i]);
    }
}

void counters_finish(struct client *client) {
    workers_stop();
    for (unsigned i = 0; i < PAIRS; i++)
        read_pair(client, &pairs[i]);
}

void scenario_mixed_faults(void) {
    struct client *client = transaction_first_client();
    counters_start(client);
    client_sleep(5000);
    for (unsigned round = 0; round < 12; round++) {
        if (!cluster_round()) continue;
        client_sleep(cluster_random(200, 1500));
        transaction_inject_fault();
    }
    counters_finish(client);
}

void scenario_mixed_swarm(void) {
    struct client *client = transaction_first_client();
    counters_start(client);
    swarm_run(8, true);
    counters_finish(client);
}
