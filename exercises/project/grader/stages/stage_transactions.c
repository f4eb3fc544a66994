/* stage_transactions.c - stage 6. Transactions that can conflict run in separate workers and may
 * wait or abort, so that locking and optimistic designs both pass. */
#include <stdio.h>

#include "moments.h"
#include "serializable_film.h"
#include "transaction.h"

enum { KEYS = 8, TRANSACTIONS_MAX = 300, WORKERS = 5 };

static const char *keys[KEYS];

/* The names cover the alphabet and vary with the seed, so that they fall into several groups. */
static struct client *set_up(void) {
    for (unsigned i = 0; i < KEYS; i++)
        keys[i] = mem_printf("%c%u", (char)('a' + i * 25 / (KEYS - 1)), cluster_random(10, 99));
    return transaction_first_client();
}

static void write_all(struct client *client, const char *value) {
    transaction_write(client, keys, KEYS, value);
}

static void begin_commit(void) {
    static const char *const script[][2] = {
        {"COMMIT", "ERROR"},  {"BEGIN", "OK"},      {"BEGIN", "ERROR"},        {"GET a", "VALUE 1"},
        {"PUT z 2", "OK"},    {"GET z", "VALUE 2"}, {"DEL a", "OK"},           {"GET a", "NONE"},
        {"COMMIT", "OK"},     {"GET a", "NONE"},    {"GET z", "VALUE 2"},      {"BEGIN", "OK"},
        {"PUT z 3", "OK"},    {"ROLLBACK", "OK"},   {"BEGIN READ ONLY", "OK"}, {"PUT z 4", "ERROR"},
        {"GET z", "VALUE 2"}, {"COMMIT", "OK"},     {"BEGIN", "OK"},           {"PUT m 5", "OK"}};
    struct client *client = set_up();
    write_all(client, "0");
    client_expect_retrying(client, client_once(client, "PUT a 1"), "OK");
    for (size_t i = 0; i < ARRAY_LEN(script); i++) {
        client_expect(client, script[i][0], script[i][1]);
        /* A design may release its locks after it has replied. */
        client_sleep(500);
    }
    client_expect(client, "PUT m", "ERROR");
    client_expect(client, "GET m", "VALUE 5");
    const char *sum = client_ask(client, "ADD m 1");
    if (!reply_matches(sum, "ERROR")) client_check(client, "ADD m 1", sum, "VALUE 6");
    trace_event("note", client->node, "", "client 1 disconnects without COMMIT");
    client_reconnect(client, 1);
    client_expect_retrying(client, "GET m", "NONE");
}

/* The first key is deleted before the snapshot and written after it. The others go after it. */
static void read_across_deletions(struct client *reader, struct client *writer) {
    client_sleep(1000);
    transaction_write(writer, keys, 1, NULL);
    trace_event("note", writer->node, reader->topic,
                mem_printf("client 2 has deleted %s and committed", keys[0]));
    client_sleep(1000);
    client_expect(reader, "BEGIN READ ONLY", "OK");
    client_expect(reader, mem_printf("GET %s", keys[1]), "VALUE new");
    transaction_write(writer, keys, 1, "newer");
    transaction_write(writer, keys + 1, KEYS - 1, NULL);
    trace_event("note", writer->node, reader->topic,
                mem_printf("client 2 has written %s again, and deleted all other keys", keys[0]));
    client_sleep(1000);
    for (unsigned i = 0; i < KEYS; i++)
        client_expect(reader, mem_printf("GET %s", keys[i]), i == 0 ? "NONE" : "VALUE new");
    client_expect(reader, "COMMIT", "OK");
}

static void snapshot_reads(void) {
    struct client *reader = set_up(), *writer = client_new(reader->node % cluster_size() + 1);
    writer->topic = "writer";
    write_all(writer, "old");
    client_sleep(1000);
    reader->topic = "reader";
    client_expect(reader, "BEGIN READ ONLY", "OK");
    client_expect(reader, mem_printf("GET %s", keys[0]), "VALUE old");
    write_all(writer, "new");
    trace_event("note", writer->node, reader->topic,
                "client 2 has set all keys to \"new\" and committed");
    client_sleep(1000);
    for (unsigned i = KEYS; i-- > 0;)
        client_expect(reader, mem_printf("GET %s", keys[i]), "VALUE old");
    client_expect(reader, "COMMIT", "OK");
    read_across_deletions(reader, writer);
}

/* Each key holds a list of transaction numbers, such as "3,17,". See serializable.h. */
static struct history_txn transactions[TRANSACTIONS_MAX];
static struct history history = {.txns = transactions};
static uint64_t ticks;
static unsigned committed_writers;

static int parse_list(const struct client *client, const char *value, int *list) {
    int length = 0;
    for (const char *at = value; *at;) {
        char *end;
        unsigned long number = strtoul(at, &end, 10);
        if (*end != ',' || number >= history.count || length == HISTORY_LIST)
            grader_fail(FAILURE_WRONG_REPLY, client->topic,
                        "Client %u read %s, which no client wrote.", client->id,
                        grader_quote(value));
        list[length++] = (int)number;
        at = end + 1;
    }
    return length;
}

static bool visit_list(struct client *client, size_t number, unsigned key, bool appends) {
    struct history_txn *txn = &transactions[number];
    int list[HISTORY_LIST];
    if (txn->seen[key] >= 0) return true;
    const char *value = transaction_get(client, keys[key]);
    if (!value) return false;
    txn->seen[key] = parse_list(client, value, list);
    txn->last_seen[key] = *value ? list[txn->seen[key] - 1] : -1;
    txn->appended[key] = appends;
    return !appends ||
           transaction_expect(client, mem_printf("PUT %s %s%zu,", keys[key], value, number), "OK");
}

struct plan {
    unsigned lists[KEYS], count;
    unsigned appends;   /* to so many of the first lists; the others are only read */
    uint64_t commit_ms; /* COMMIT is not sent before this time */
};

static void run_plan(struct client *client, void *arg) {
    const struct plan *plan = arg;
    size_t number = history.count++;
    struct history_txn *txn = &transactions[number];
    *txn = (struct history_txn){.fate = FATE_ABORTED, .began = ++ticks};
    for (unsigned key = 0; key < HISTORY_KEYS; key++)
        txn->seen[key] = txn->last_seen[key] = -1;
    client->topic = mem_printf("T%zu", number);

    bool alive = transaction_expect(client, plan->appends ? "BEGIN" : "BEGIN READ ONLY", "OK");
    for (unsigned i = 0; i < plan->count && alive; i++)
        alive = visit_list(client, number, plan->lists[i], i < plan->appends);
    if (cluster_now_ms() < plan->commit_ms)
        client_sleep((unsigned)(plan->commit_ms - cluster_now_ms()));
    const char *outcome = alive ? transaction_commit(client) : "ABORTED";
    if (reply_matches(outcome, "OK")) txn->fate = FATE_COMMITTED;
    if (reply_is_unknown(outcome)) txn->fate = FATE_UNKNOWN;
    committed_writers += plan->appends > 0 && txn->fate == FATE_COMMITTED;
    txn->ended = ++ticks;
}

static void append_step(struct client *client, void *arg) {
    (void)arg;
    struct plan plan = {.appends = cluster_random(0, 2)};
    while (plan.count < (plan.appends ? 3 : 6))
        plan.lists[plan.count++] = cluster_random(0, KEYS - 1);
    client_sleep(cluster_random(1, 200));
    if (history.count < TRANSACTIONS_MAX) run_plan(client, &plan);
}

/* Each line of the film but the last is an edge between two transactions; see cycle.py. */
static void blame_cycle(const char *film) {
    const char *format = "{\"kind\":%*[^,],\"from\":%7[^,],\"to\":%*[^,],\"list\":%c";
    for (char from[8], list; sscanf(film, format, from, &list) == 2;
         film = strchr(film, '\n') + 1) {
        grader_blame("transactions", "T%s", from);
        if (list != '-') grader_blame("keys", "%s", keys[list - '0']);
    }
}

static void blame_accounts(void) {
    for (unsigned i = 0; i < KEYS; i++)
        grader_blame("keys", "%s", keys[i]);
}

static void check_history(struct client *client) {
    const char *values[KEYS];
    transaction_read(client, keys, KEYS, values);
    for (unsigned key = 0; key < KEYS; key++)
        history.lengths[key] = parse_list(client, values[key], history.lists[key]);
    if (!history_check(&history)) {
        if (committed_writers > 0) return;
        grader_fail(FAILURE_NO_PROGRESS, "",
                    "Clients ran %zu transactions, and none that wrote was committed.",
                    history.count);
    }
    struct buf story = BUF_INIT, film = BUF_INIT;
    history_tell(&history, cluster_seed(), &story, &film);
    buf_append_string(
        &story, "In the trace, transactions have these numbers, and lists a to h are the keys");
    for (unsigned key = 0; key < KEYS; key++)
        buf_printf(&story, " %s", keys[key]);
    buf_append_byte(&film, 0);
    trace_event("film", 0, "", (const char *)film.data);
    blame_cycle((const char *)film.data);
    grader_fail(
        FAILURE_BAD_HISTORY, "",
        "Clients read lists and appended to them, and their history is not serializable.\n%.*s.",
        (int)story.len, (const char *)story.data);
}

static void run_appends(bool faults) {
    struct client *client = set_up();
    for (unsigned i = 0; i < WORKERS; i++)
        workers_add(cluster_random(1, cluster_size()), append_step, NULL);
    client_sleep(2000);
    for (unsigned round = 0; round < 30 && history.count < TRANSACTIONS_MAX; round++) {
        client_sleep(cluster_random(200, 1500));
        if (faults && cluster_round()) transaction_inject_fault();
    }
    workers_stop();
    check_history(client);
}

static void serializable(void) { run_appends(false); }
static void transaction_faults(void) { run_appends(true); }

static void transaction_swarm(void) {
    struct client *client = set_up();
    for (unsigned i = 0; i < WORKERS; i++)
        workers_add(cluster_random(1, cluster_size()), append_step, NULL);
    client_sleep(1000);
    swarm_run(5, true);
    workers_stop();
    check_history(client);
}

/* Each of two transactions reads what the other writes, and they commit at the same moment. Both
 * may abort, so one that runs alone comes first. */
static void write_skew(void) {
    struct client *client = set_up();
    run_plan(client, &(struct plan){.count = 1, .appends = 1});
    for (unsigned round = 0; round < 100; round++) {
        unsigned a = cluster_random(0, KEYS - 1), b = (a + cluster_random(1, KEYS - 1)) % KEYS;
        uint64_t commit_ms = cluster_now_ms() + 300;
        struct plan plans[] = {{{a, b}, 2, 1, commit_ms}, {{b, a}, 2, 1, commit_ms}};
        for (size_t i = 0; i < ARRAY_LEN(plans); i++)
            workers_add(cluster_random(1, cluster_size()), run_plan, &plans[i]);
        workers_stop();
    }
    check_history(client);
}

/* Large values written with each transfer, so that logs are compacted in the middle of commits. */
static unsigned padding_keys;

/* Does all but COMMIT of a transaction in which one account pays 1 to each of the others. */
static void begin_transfer(struct client *client, const char **before, const char **after) {
    unsigned payer = cluster_random(0, KEYS - 1);
    for (uint64_t began_ms = cluster_now_ms();;) {
        bool alive = transaction_expect(client, "BEGIN", "OK");
        for (unsigned i = 0; i < KEYS && alive; i++) {
            after[i] = mem_printf("%ld", strtol(before[i], NULL, 10) + (i == payer ? 1 - KEYS : 1));
            alive = transaction_get(client, keys[i]) &&
                    transaction_expect(client, mem_printf("PUT %s %s", keys[i], after[i]), "OK");
        }
        for (unsigned i = 0; i < padding_keys && alive; i++) {
            const char *padding = grader_unique_value(PROJECT_VALUE_MAX);
            alive =
                transaction_expect(client, mem_printf("PUT %s-note %s", keys[i], padding), "OK");
        }
        if (alive) return;
        transaction_back_off(client, began_ms, "transfer money");
    }
}

static const char *format_balances(const char **values) {
    const char *text = "";
    for (unsigned i = 0; i < KEYS; i++)
        text = mem_printf("%s %s=%s", text, keys[i], *values[i] ? values[i] : "NONE");
    return text + 1;
}

/* The history of a transfer shows one line for all these reads. */
static void read_accounts(struct client *client, const char *topic, const char **values) {
    client->topic = topic;
    client->quiet = true;
    transaction_read(client, keys, KEYS, values);
    trace_field("reads", "yes");
    trace_event("note", client->node, topic,
                mem_printf("client %u, node %u: \"GET\" of each account in one transaction -> %s",
                           client->id, client->node, format_balances(values)));
}

/* Whether plain requests are the first to meet what an interrupted COMMIT has left behind. */
static bool plain_reads_first;

/* An interrupted transfer may still commit between two of these reads, but it cannot vanish. */
static void check_plain_reads(struct client *client, const char *reply, const char **after) {
    bool committed = reply_matches(reply, "OK");
    for (unsigned i = 0; i < KEYS; i++) {
        const char *request = mem_printf("GET %s", keys[i]);
        const char *value = client_retry(client, request);
        if (reply_matches(value, mem_printf("VALUE %s", after[i]))) {
            committed = true;
        } else if (committed) {
            blame_accounts();
            grader_fail(FAILURE_BAD_HISTORY, client->topic,
                        "Clients saw only a part of a transfer. Client %u sent %s and got %s, "
                        "although an earlier reply had shown that the transfer is committed.\n"
                        "The transfer wrote: %s",
                        client->id, grader_quote(request), grader_quote(value),
                        format_balances(after));
        } else {
            client_check(client, request, value, "VALUE 100");
        }
    }
}

static void crash_gateway(struct client *client) {
    cluster_crash(client->node);
    client->timeout_ms = 100;
}

static void restart_cluster(struct client *client) {
    crash_gateway(client);
    cluster_crash_all();
    cluster_start_all();
}

/* Nobody touches the accounts until the decision is only in a snapshot. */
static void compact_and_restart(struct client *client) {
    struct client *filler = client_new(client->node % cluster_size() + 1);
    crash_gateway(client);
    filler->topic = "filler";
    filler->timeout_ms = TRANSACTION_TIMEOUT_MS;
    for (unsigned i = 0; i < 120; i++) {
        const char *value = grader_unique_value(PROJECT_VALUE_MAX);
        const char *request = mem_printf("PUT %s-filler %s", keys[i % KEYS], value);
        client_expect_retrying(filler, client_once(filler, request), "OK");
    }
    trace_event("note", filler->node, client->topic,
                mem_printf("client %u has sent \"PUT\" for 240 kB to other keys", filler->id));
    cluster_crash_all();
    cluster_start_all();
}

static void read_plain_step(struct client *client, void *key) {
    client->topic = "outage";
    client->timeout_ms = TRANSACTION_TIMEOUT_MS;
    client_ask(client, mem_printf("GET %s", (const char *)key));
}

/* It begins before the outage, because BEGIN may need the group that goes down. */
static void read_in_transaction_step(struct client *client, void *key) {
    client->topic = "outage";
    client->timeout_ms = TRANSACTION_TIMEOUT_MS;
    if (reply_matches(client_ask(client, "BEGIN READ ONLY"), "OK")) {
        client_sleep(200);
        read_plain_step(client, key);
    }
    client_reconnect(client, client->node);
}

/* Clients meet the locks while one group is down, which may be the one that knows the outcome. */
static void crash_gateway_and_group(struct client *client) {
    static unsigned round;
    unsigned group = round % GROUPS + 1;
    bool in_transactions = round++ / GROUPS % 2;
    crash_gateway(client);
    for (unsigned i = 0; i < KEYS && in_transactions; i++)
        workers_add(cluster_running_node(), read_in_transaction_step, mem_strdup(keys[i]));
    if (in_transactions) client_sleep(100);
    cluster_crash_group(group);
    for (unsigned i = 0; i < KEYS; i++)
        workers_add(cluster_running_node(), read_plain_step, mem_strdup(keys[i]));
    workers_stop();
    trace_event("note", 0, client->topic, "other clients have sent \"GET\" for each account");
    cluster_start_all();
}

/* Another client meets the locks. The gateway then returns and must respect what was decided. */
static void isolate_gateway(struct client *client) {
    const char *values[KEYS];
    cluster_isolate(client->node);
    read_accounts(client_new(client->node % cluster_size() + 1), client->topic, values);
    client_sleep(cluster_random(0, 1) * 5000);
    cluster_heal();
}

/* For a transaction that is open. Each account holds 100 before a transfer, and not after it. */
static void require_whole_transfer(struct client *reader) {
    const char *values[KEYS];
    unsigned unchanged = 0;
    for (unsigned i = 0; i < KEYS; i++) {
        if (!(values[i] = transaction_get(reader, keys[i]))) return;
        unchanged += strcmp(values[i], "100") == 0;
    }
    if (!transaction_expect(reader, "COMMIT", "OK") || unchanged == 0 || unchanged == KEYS) return;
    blame_accounts();
    grader_fail(FAILURE_BAD_HISTORY, reader->topic,
                "Clients saw only a part of a transfer after one of its messages had arrived "
                "late. All accounts held 100 before it, and client %u read %s in one "
                "transaction. A command that arrives twice must have the same outcome.",
                reader->id, format_balances(values));
}

static struct trap held;

static void hold_back(unsigned node) { connections_stall(node, held.peer); }

/* The gateway's next message is held back. It repeats that message, goes a little further, and is
 * cut off. The first copy arrives when a reader has begun. */
static void deliver_twice(struct client *client) {
    unsigned gateway = client->node;
    held = (struct trap){MOMENT_FORWARDS, .node = gateway, .strike = hold_back};
    if (!moment_await(&held, 100)) return;
    client_sleep(20);
    connections_time_out(gateway, held.peer);
    moment_await(&(struct trap){MOMENT_FORWARDS, .node = gateway, .peer = held.peer}, 3000);
    struct trap last = {MOMENT_FORWARDS, .node = gateway, .skips = cluster_random(1, 2),
                        .strike = cluster_mute};
    moment_await(&last, 100);
    struct client *reader = client_new(held.peer);
    reader->topic = client->topic;
    bool has_begun = transaction_expect(reader, "BEGIN READ ONLY", "OK");
    connections_release(gateway, held.peer, true);
    client_sleep(50);
    if (has_begun) require_whole_transfer(reader);
    cluster_heal();
}

/* What is wrong if a transfer got this reply and the accounts then held `seen`; NULL if nothing. */
static const char *judge_transfer(const char *reply, const char *before, const char *after,
                                  const char *seen) {
    bool applied = strcmp(seen, after) == 0, untouched = strcmp(seen, before) == 0;
    if (!applied && !untouched) return "Clients saw only a part of a transfer";
    if (reply_is_unknown(reply) || applied == reply_matches(reply, "OK")) return NULL;
    return applied ? "Clients saw a transfer that was reported as aborted"
                   : "Clients lost a transfer that was reported as committed";
}

/* The fault, if any, strikes `delay_ns` after COMMIT was sent. A crashed gateway stays down until
 * all accounts have been read and written again. Returns how many milliseconds the client
 * waited. */
static uint64_t run_transfer(struct client *client, gateway_fault *fault, uint64_t delay_ns) {
    static unsigned count;
    const char *before[KEYS], *after[KEYS], *seen[KEYS];
    const char *topic = mem_printf("transfer %u", ++count);
    for (unsigned i = 0; i < KEYS; i++)
        before[i] = "100";
    client_reconnect(client, cluster_random(1, cluster_size()));
    client->topic = topic;
    client->quiet = true;
    begin_transfer(client, before, after);
    unsigned gateway = client->node;
    uint64_t began_ms = cluster_now_ms();
    trace_event("note", gateway, topic,
                mem_printf("client %u sends \"COMMIT\" to node %u, having changed all accounts "
                           "from 100 to %s",
                           client->id, gateway, format_balances(after)));
    client->quiet = false;
    client_send(client, "COMMIT\n");
    if (fault) {
        cluster_run_until(NULL, NULL, delay_ns);
        fault(client);
    }
    const char *reply = client_receive(client, "COMMIT");
    uint64_t waited_ms = cluster_now_ms() - began_ms;

    client_reconnect(client, gateway % cluster_size() + 1);
    client->timeout_ms = TRANSACTION_TIMEOUT_MS;
    if (plain_reads_first) check_plain_reads(client, reply, after);
    read_accounts(client, topic, seen);
    const char *error = judge_transfer(reply, format_balances(before), format_balances(after),
                                       format_balances(seen));
    if (error) {
        blame_accounts();
        grader_fail(FAILURE_BAD_HISTORY, topic,
                    "%s. Client %u sent COMMIT to node %u and got %s.\nBefore the transfer:      "
                    "%s\nThe transfer wrote:       %s\nA later transaction read: %s",
                    error, client->id, gateway, grader_quote(reply), format_balances(before),
                    format_balances(after), format_balances(seen));
    }
    write_all(client, "100");
    cluster_start(gateway);
    client_sleep(1000);
    return waited_ms;
}

/* Measures a commit of this design first, and then spreads the faults over that time and
 * beyond. */
void scenario_interrupt_commits(gateway_fault *fault) {
    enum { ROUNDS = 24 };
    struct client *client = set_up();
    write_all(client, "100");
    uint64_t window_ns = (run_transfer(client, NULL, 0) + 1) * NS_PER_MS * 3 / 2;
    for (unsigned i = 1; i <= ROUNDS; i++)
        if (cluster_round()) run_transfer(client, fault, window_ns * i / ROUNDS);
}

static void coordinator_dies(void) { scenario_interrupt_commits(crash_gateway); }
static void coordinator_cut(void) { scenario_interrupt_commits(isolate_gateway); }

static void commit_repeats(void) { scenario_interrupt_commits(deliver_twice); }

static void commit_restarts(void) {
    padding_keys = KEYS;
    scenario_interrupt_commits(restart_cluster);
}

static void commit_records(void) { scenario_interrupt_commits(compact_and_restart); }

static void outcome_unknown(void) { scenario_interrupt_commits(crash_gateway_and_group); }

static void mixed_reads(void) {
    plain_reads_first = true;
    scenario_interrupt_commits(crash_gateway);
}

const struct scenario transaction_scenarios[] = {
    {"begin-commit", 9, 1, begin_commit,
     "a transaction sees its own writes, and only COMMIT publishes them"},
    {"snapshot-reads", 9, 2, snapshot_reads,
     "a read-only transaction keeps its snapshot and blocks no writer"},
    {"serializable", 9, 6, serializable, "concurrent transactions are strictly serializable"},
    {"write-skew", 9, 2, write_skew, "two simultaneous commits cannot each miss the other's write"},
    {"coordinator-dies", 9, 4, coordinator_dies,
     "a transfer is atomic when its coordinator dies during COMMIT"},
    {"coordinator-cut", 9, 4, coordinator_cut,
     "a coordinator that is cut off during COMMIT reports no wrong outcome"},
    {"commit-repeats", 9, 3, commit_repeats,
     "a transfer is atomic when a message of its COMMIT arrives twice"},
    {"commit-restarts", 9, 4, commit_restarts,
     "a transfer is atomic when all nodes restart during COMMIT"},
    {"commit-records", 9, 1, commit_records,
     "the outcome of a transfer survives log compaction and a restart"},
    {"outcome-unknown", 9, 2, outcome_unknown,
     "nobody guesses the outcome of a transfer while a group is down"},
    {"several-locks", 9, 4, scenario_several_locks,
     "a reader sees all of an old transaction or none, while newer ones commit"},
    {"txn-faults", 9, 6, transaction_faults,
     "transactions stay serializable through partitions and restarts"},
    {"mixed-writes", 9, 2, scenario_mixed_writes,
     "a plain write comes entirely before or after a transaction"},
    {"mixed-skew", 9, 2, scenario_mixed_skew,
     "a plain write respects what a committing transaction has read"},
    {"mixed-reads", 9, 2, mixed_reads, "plain reads see all of a transaction or none of it"},
    {"mixed-restarts", 9, 1, scenario_mixed_restarts,
     "plain writes and transactions keep their order across a restart"},
    {"mixed-faults", 9, 3, scenario_mixed_faults,
     "plain and transactional increments all count, through faults too"},
    {"txn-swarm", 9, 24, transaction_swarm,
     "transactions stay serializable when faults strike at the worst moment"},
    {"mixed-swarm", 9, 16, scenario_mixed_swarm,
     "all increments count when faults strike at the worst moment"},
    {"txn-limits", 9, 1, scenario_transaction_limits,
     "transactions take keys and values at the protocol's limits"},
    {0}};
