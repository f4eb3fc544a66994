/* pg_faults.c - stage 9: what a client is told about its transaction must be true.
 *
 * Transaction n inserts the rows n and -n, so the table shows at the end what became of it. Like a
 * script that is fed to psql, a client sends all its statements, whatever the earlier ones got. */
#include "moments.h"
#include "pg_client.h"

enum { ATTEMPTS_MAX = 400, WORKERS = 4, MESSAGES_MAX = 16 };

#define COLUMNS "id int8, n int8"
#define INCREMENT "UPDATE entries SET n = n + 1 WHERE id = 0"

enum fate { NOT_COMMITTED, COMMITTED, IN_DOUBT };

static struct attempt {
    enum fate fate;
    const char *told; /* the outcome of its last query */
    bool increments;  /* it also adds 1 to row 0 */
} attempts[ATTEMPTS_MAX + 1];
static unsigned attempt_count, aborts, unexplained;
static unsigned increments[IN_DOUBT + 1]; /* of row 0 outside transactions, by fate */

static struct pg_client *create_entries(void) {
    struct pg_client *pg = pg_client_new(transaction_first_client());
    pg_expect(pg, "CREATE TABLE entries (id INT PRIMARY KEY, n INT)", "CREATE TABLE");
    client_sleep(500);
    pg_expect(pg, "INSERT INTO entries VALUES (0, 0)", "INSERT 0 1");
    client_sleep(500);
    return pg;
}

static unsigned new_attempt(struct pg_client *pg) {
    attempts[++attempt_count].told = "no chance to commit";
    pg->client->topic = mem_printf("entry %u", attempt_count);
    return attempt_count;
}

/* A valid statement can only succeed, be aborted or be in doubt. */
static enum fate judge(struct pg_client *pg, const char *sql, struct pg_reply reply,
                       const char *tag) {
    unexplained += pg_reply_is(reply, "error 40003");
    if (pg_reply_is_unknown(reply)) return IN_DOUBT;
    if (pg_reply_is(reply, tag)) return COMMITTED;
    if (pg_reply_is(reply, "error"))
        grader_fail(FAILURE_WRONG_REPLY, pg->client->topic,
                    "Client %u sent the valid statement %s to node %u and got %s %s. A conflict or "
                    "a fault must get 40001 or 40003.",
                    pg->client->id, grader_quote(sql), pg->client->node, reply.outcome,
                    grader_quote(reply.message));
    if (!pg_reply_is(reply, "error 40001")) pg_check(pg, sql, reply, tag);
    aborts++;
    return NOT_COMMITTED;
}

/* False if the client has disconnected, which ends the transaction. */
static bool begin(struct pg_client *pg) {
    struct pg_reply reply = pg_ask(pg, "BEGIN");
    if (reply.outcome) pg_check(pg, "BEGIN", reply, "BEGIN");
    return reply.outcome != NULL;
}

/* Likewise. */
static bool run_inside(struct pg_client *pg, const char *sql, const char *tag) {
    bool has_failed = pg->status == 'E';
    struct pg_reply reply = pg_ask(pg, sql);
    if (!has_failed) return judge(pg, sql, reply, tag) != IN_DOUBT;
    if (reply.outcome) pg_check(pg, sql, reply, "error 25P02");
    return reply.outcome != NULL;
}

static bool insert_inside(struct pg_client *pg, int id) {
    return run_inside(pg, mem_printf("INSERT INTO entries VALUES (%d, 0)", id), "INSERT 0 1");
}

static const char *insert_both(unsigned number) {
    return mem_printf("INSERT INTO entries VALUES (%u, 0), (-%u, 0)", number, number);
}

/* Reads the answer to the query that would commit the attempt. */
static void conclude(struct pg_client *pg, unsigned number, const char *sql, const char *tag) {
    bool has_failed = pg->status == 'E';
    struct pg_reply reply = pg_receive(pg, sql);
    if (reply.outcome && has_failed) pg_check(pg, sql, reply, "ROLLBACK");
    attempts[number].fate = has_failed ? NOT_COMMITTED : judge(pg, sql, reply, tag);
    attempts[number].told = grader_quote(reply.outcome);
}

static void commit(struct pg_client *pg, unsigned number) {
    pg_send_query(pg, "COMMIT");
    conclude(pg, number, "COMMIT", "COMMIT");
}

static bool has_row(const char *rows, int id) { return strstr(rows, mem_printf(" (%d,", id)); }

/* Returns whether the attempt has committed. */
static bool check_attempt(unsigned number, const char *rows) {
    const struct attempt *attempt = &attempts[number];
    const char *topic = mem_printf("entry %u", number);
    bool exists = has_row(rows, (int)number);
    if (exists != has_row(rows, -(int)number))
        grader_fail(FAILURE_BAD_HISTORY, topic,
                    "Clients saw only a part of a transaction. It inserted the rows %u and -%u, "
                    "and got %s. Only one of them exists.",
                    number, number, attempt->told);
    if (attempt->fate == NOT_COMMITTED && exists)
        grader_fail(FAILURE_BAD_HISTORY, topic,
                    "Clients saw the rows of a transaction that was reported as failed. It "
                    "inserted %u and -%u, and got %s. A client that retries it applies it twice.",
                    number, number, attempt->told);
    if (attempt->fate == COMMITTED && !exists)
        grader_fail(FAILURE_BAD_HISTORY, topic,
                    "Clients did not find the rows of a transaction that was reported as "
                    "committed. It inserted %u and -%u, and got %s.",
                    number, number, attempt->told);
    return exists;
}

static void check_entries(struct pg_client *pg) {
    const char *query = "SELECT * FROM entries";
    pg->client->topic = "all entries";
    pg_reconnect(pg, cluster_random(1, cluster_size()));
    struct pg_reply reply = pg_retry(pg, query);
    pg_check_rows(pg, query, reply, COLUMNS, NULL);
    unsigned least = increments[COMMITTED];
    for (unsigned number = 1; number <= attempt_count; number++)
        least += check_attempt(number, reply.rows) && attempts[number].increments;
    const char *row = strstr(reply.rows, " (0,");
    unsigned long total = row ? strtoul(row + 4, NULL, 10) : 0;
    if (!row || total < least || total > least + increments[IN_DOUBT])
        grader_fail(FAILURE_BAD_HISTORY, "row 0",
                    "Clients saw a counter that disagrees with their replies. It is %lu, after %u "
                    "increments that committed and %u that are in doubt.",
                    total, least, increments[IN_DOUBT]);
}

static void worker_step(struct client *client, void *arg) {
    (void)arg;
    client_sleep(cluster_random(1, 300));
    if (attempt_count == ATTEMPTS_MAX) return;
    struct pg_client *pg = pg_client_new(client);
    pg_reconnect(pg, cluster_random(1, cluster_size()));
    if (cluster_random(0, 2) == 0) {
        client->topic = "row 0";
        increments[judge(pg, INCREMENT, pg_ask(pg, INCREMENT), "UPDATE 1")]++;
        return;
    }
    unsigned number = new_attempt(pg);
    attempts[number].increments = true;
    if (begin(pg) && insert_inside(pg, (int)number) && run_inside(pg, INCREMENT, "UPDATE 1") &&
        insert_inside(pg, -(int)number))
        commit(pg, number);
}

void scenario_pg_conflicts(void) {
    struct pg_client *pg = create_entries();
    for (unsigned i = 0; i < WORKERS; i++)
        workers_add(1, worker_step, NULL);
    client_sleep(5000);
    workers_stop();
    check_entries(pg);
    if (aborts == 0 && unexplained > WORKERS)
        grader_fail(FAILURE_WRONG_REPLY, "",
                    "Clients got 40003 for their conflicts, and never 40001. No fault was "
                    "injected, and they cannot retry a transaction that may have committed.");
}

void scenario_pg_swarm(void) {
    struct pg_client *pg = create_entries();
    for (unsigned i = 0; i < WORKERS; i++)
        workers_add(1, worker_step, NULL);
    swarm_run(5, true);
    workers_stop();
    check_entries(pg);
}

static unsigned node_outside(unsigned group) {
    return (group * GROUP_SIZE + cluster_random(0, 2 * GROUP_SIZE - 1)) % cluster_size() + 1;
}

/* The group is down during BEGIN or during the first INSERT, and is back for the second. */
static void lose_group(struct pg_client *pg, unsigned group, bool during_begin) {
    unsigned number = new_attempt(pg);
    pg_reconnect(pg, node_outside(group));
    if (during_begin) cluster_crash_group(group);
    bool connected = begin(pg);
    cluster_crash_group(group);
    connected = connected && insert_inside(pg, (int)number) &&
                run_inside(pg, "SELECT n FROM entries WHERE id >= 0 AND id <= 0", "SELECT 1");
    cluster_start_all();
    client_sleep(3000);
    if (connected && insert_inside(pg, -(int)number)) commit(pg, number);
}

void scenario_pg_group_down(void) {
    const char *query = "SELECT * FROM entries WHERE id >= 0 AND id <= 0";
    struct pg_client *pg = create_entries();
    for (unsigned group = 1; group <= GROUPS; group++) {
        pg->client->topic = "row 0";
        pg_reconnect(pg, node_outside(group));
        cluster_crash_group(group);
        judge(pg, query, pg_ask(pg, query), "SELECT 1");
        cluster_start_all();
        check_entries(pg);
        lose_group(pg, group, true);
        lose_group(pg, group, false);
        check_entries(pg);
    }
}

/* Sends the query that commits two new rows. False if `trap`, which may be NULL, has not sprung. */
static bool interrupt_commit(struct pg_client *pg, bool autocommit, struct trap *trap) {
    unsigned number = new_attempt(pg), gateway = pg->client->node;
    const char *sql = autocommit ? insert_both(number) : "COMMIT";
    pg_reconnect(pg, gateway);
    if (autocommit ? !pg_start(pg)
                   : !begin(pg) || !run_inside(pg, insert_both(number), "INSERT 0 2"))
        return true;
    pg_send_query(pg, sql);
    bool has_sprung = trap && moment_await(trap, 500);
    if (has_sprung && !trap->strike) cluster_crash(gateway);
    conclude(pg, number, sql, autocommit ? "INSERT 0 2" : "COMMIT");
    return has_sprung;
}

/* Strikes the gateway at each of its messages to other groups in turn. NULL cuts its power. */
static void sweep(struct pg_client *pg, bool autocommit, void (*strike)(unsigned node)) {
    unsigned gateway = (unsigned)(cluster_seed() % GROUPS) * GROUP_SIZE + cluster_random(1, 3);
    bool has_more = true;
    for (unsigned skips = 0; skips < MESSAGES_MAX; skips++) {
        if (!cluster_round() || !has_more) continue;
        /* After this, the gateway knows the leaders. */
        pg_reconnect(pg, gateway);
        interrupt_commit(pg, true, NULL);
        client_sleep(100);
        struct trap trap = {MOMENT_FORWARDS, .node = gateway, .skips = skips, .strike = strike};
        has_more = interrupt_commit(pg, autocommit, &trap);
        /* Before its messages can arrive after all. */
        if (strike == cluster_mute) check_entries(pg);
        cluster_heal();
        cluster_start_all();
        check_entries(pg);
    }
}

/* A gateway that hears nothing may have committed, and one that reaches nobody may not have. */
void scenario_pg_outcomes(void) {
    struct pg_client *pg = create_entries();
    for (unsigned autocommit = 0; autocommit < 2; autocommit++) {
        sweep(pg, autocommit, cluster_deafen);
        sweep(pg, autocommit, cluster_mute);
    }
    sweep(pg, false, NULL);
}
