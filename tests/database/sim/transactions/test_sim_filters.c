/* Random transactions with filtered UPDATEs and DELETEs (txn_filter.h), beside splits, merges, new
 * leaders and crashes. After each round, some serial execution that respects real time must explain
 * every answer and the table. CAIRN_SEED=n replays one history, CAIRN_SEEDS=n runs that many. */
#include <stdio.h>
#include <string.h>

#include "chaos.h"
#include "harness.h"
#include "mem.h"

enum { SEEDS = 4, ROUNDS = 120, CLIENTS = 4, STATEMENTS_MAX = 3, ROWS = 6, TEXT_BYTES = 200 };
enum { VALUES = 5, NULL_VALUE = VALUES - 1 };
#define DIVISION_BY_ZERO "22012"

/* ---- the serial execution -------------------------------------------------------------------- */

static const char *const literals[VALUES] = {"0", "1", "2", "3", "NULL"};

static const struct filter {
    const char *sql;
    const char *results; /* for each value: the row passes, does not, or raises an error */
} filters[] = {{"v = 1", "-y---"},     {"v = 2", "--y--"},
               {"v > 2", "---y-"},     {"v IS NULL", "----y"},
               {"6 / v = 2", "e--y-"}, {"v NOT IN (1, 2, 3)", "y----"},
               {"6 / v > 6", "e----"}, {"(v < 3) IS NOT TRUE", "---yy"}};

struct table {
    struct row {
        bool exists;
        int value, updates;
    } rows[ROWS];
};

struct statement {
    enum { UPDATE, DELETE, UPSERT, LOCK, SCAN } kind;
    const struct filter *filter; /* of UPDATE, DELETE and SCAN, which start at `id` */
    int id, value;
    bool is_undone; /* by ROLLBACK TO */
    char sql[TEXT_BYTES], answer[TEXT_BYTES];
};

static void print_row(char *text, int id, const struct row *row) {
    size_t len = strlen(text);
    (void)snprintf(text + len, TEXT_BYTES - len, "%d|%s|%d\n", id,
                   row->value == NULL_VALUE ? "~" : literals[row->value], row->updates);
}

/* Returns whether the client got the same answer. */
static bool execute(const struct statement *statement, struct table *table) {
    struct table next = *table;
    char answer[TEXT_BYTES] = "";
    for (int id = statement->id; id < (statement->filter ? ROWS : statement->id + 1); id++) {
        struct row *row = &next.rows[id];
        if (!row->exists && statement->kind != UPSERT) continue;
        int result = statement->filter ? statement->filter->results[row->value] : 'y';
        if (result == 'e') return strcmp(statement->answer, DIVISION_BY_ZERO) == 0;
        if (result != 'y') continue;
        if (statement->kind == UPDATE || statement->kind == UPSERT)
            *row = (struct row){true, statement->value, row->exists ? row->updates + 1 : 0};
        print_row(answer, id, row);
        row->exists = statement->kind != DELETE;
    }
    if (!statement->is_undone) *table = next;
    return strcmp(statement->answer, answer) == 0;
}

struct transaction {
    struct sim_client client;
    uint64_t node;
    struct statement statements[STATEMENTS_MAX];
    size_t count, done;
    bool in_block;
    enum { WAITING, RUNNING, COMMITTING, ROLLING_BACK, COMMITTED, ABORTED, IN_DOUBT } state;
    unsigned predecessors; /* a bit for each that had committed when it began */
};

struct world {
    struct chaos chaos;
    struct sim_client admin;
    struct table table;
    struct transaction transactions[CLIENTS];
};

static bool equals_stored(const struct world *world, const struct table *table) {
    char text[TEXT_BYTES] = "";
    for (int id = 0; id < ROWS; id++)
        if (table->rows[id].exists) print_row(text, id, &table->rows[id]);
    return slice_equal(slice_of_string(text), buf_slice(&world->admin.rows));
}

/* Tries every order of the transactions that are not `done`. On success, sets world->table. */
static bool find_order(struct world *world, unsigned done, struct table table) {
    bool is_complete = true;
    for (unsigned t = 0; t < CLIENTS; t++) {
        const struct transaction *txn = &world->transactions[t];
        if ((done >> t & 1) || txn->state == ABORTED) continue;
        if (txn->state == COMMITTED) is_complete = false;
        struct table next = table;
        bool fits = (txn->predecessors & ~done) == 0;
        for (size_t i = 0; i < txn->count; i++)
            fits &= execute(&txn->statements[i], &next) || i >= txn->done;
        if (fits && find_order(world, done | 1U << t, next)) return true;
    }
    if (!is_complete || !equals_stored(world, &table)) return false;
    world->table = table;
    return true;
}

/* ---- the clients ----------------------------------------------------------------------------- */

static int pick(struct world *world, size_t count) {
    return (int)prng_below(sim_prng(world->chaos.cluster.sim), count);
}

static void generate_statement(struct world *world, bool in_block, struct statement *out) {
    static const struct statement kinds[] = {{.kind = UPDATE}, {.kind = UPDATE}, {.kind = DELETE},
                                             {.kind = UPSERT}, {.kind = UPSERT}, {.kind = LOCK},
                                             {.kind = SCAN}};
    *out = kinds[pick(world, ARRAY_LEN(kinds))];
    out->id = pick(world, ROWS);
    out->value = pick(world, VALUES);
    out->is_undone = in_block && pick(world, 4) == 0;
    if (out->kind == LOCK) {
        (void)snprintf(out->sql, TEXT_BYTES, "SELECT * FROM t WHERE id = %d FOR UPDATE", out->id);
    } else if (out->kind == SCAN) {
        static const struct filter all = {"true", "yyyyy"};
        out->filter = &all;
        out->id = 0;
        (void)snprintf(out->sql, TEXT_BYTES, "SELECT * FROM t ORDER BY id");
    } else if (out->kind == UPSERT) {
        (void)snprintf(out->sql, TEXT_BYTES,
                       "INSERT INTO t VALUES (%d, %s, 0) ON CONFLICT (id) "
                       "DO UPDATE SET v = excluded.v, n = t.n + 1 RETURNING *",
                       out->id, literals[out->value]);
    } else {
        out->filter = &filters[pick(world, ARRAY_LEN(filters))];
        if (pick(world, 3) > 0) out->id = 0;
        (void)snprintf(out->sql, TEXT_BYTES, "%s%s WHERE id >= %d AND %s RETURNING *",
                       out->kind == DELETE ? "DELETE FROM t" : "UPDATE t SET n = n + 1, v = ",
                       out->kind == DELETE ? "" : literals[out->value], out->id, out->filter->sql);
    }
}

static void send_sql(struct transaction *txn, const char *sql) {
    sim_client_start(&txn->client, txn->node, sql, 10 * NS_PER_S);
}

static void send_next(struct transaction *txn, const char *prefix) {
    const struct statement *next = txn->done < txn->count ? &txn->statements[txn->done] : NULL;
    bool may_undo = next && (next->is_undone || (next->filter && next->filter->results[0] == 'e'));
    char sql[2 * TEXT_BYTES];
    (void)snprintf(sql, sizeof sql, "%s%s%s", prefix,
                   txn->in_block && may_undo ? "SAVEPOINT s;" : "", next ? next->sql : "COMMIT");
    txn->state = next && txn->in_block ? RUNNING : COMMITTING;
    send_sql(txn, sql);
}

static void begin_transaction(struct world *world, struct transaction *txn) {
    txn->node = chaos_machine(&world->chaos);
    txn->in_block = pick(world, 4) > 0;
    txn->count = txn->in_block ? 2 + (size_t)pick(world, STATEMENTS_MAX - 1) : 1;
    txn->done = txn->predecessors = 0;
    for (size_t i = 0; i < txn->count; i++)
        generate_statement(world, txn->in_block, &txn->statements[i]);
    for (unsigned t = 0; t < CLIENTS; t++)
        if (world->transactions[t].state == COMMITTED) txn->predecessors |= 1U << t;
    send_next(txn, txn->in_block ? "BEGIN;" : "");
}

static void take_answer(struct transaction *txn) {
    enum sim_outcome outcome = sim_client_look(&txn->client);
    if (outcome == SIM_RUNNING) return;
    const char *sqlstate = outcome == SIM_FAILED ? txn->client.sqlstate : "";
    if (sqlstate[0] == 'X' || strncmp(sqlstate, "42", 2) == 0) fail_msg("SQLSTATE %s", sqlstate);
    bool has_raised = txn->state == RUNNING && strcmp(sqlstate, DIVISION_BY_ZERO) == 0;
    if (txn->state == ROLLING_BACK || outcome == SIM_REFUSED || outcome == SIM_UNKNOWN) {
        txn->state = txn->state == COMMITTING ? IN_DOUBT : ABORTED;
        return;
    }
    if (outcome == SIM_FAILED && !has_raised) {
        txn->state = ROLLING_BACK;
        send_sql(txn, "ROLLBACK");
        return;
    }
    if (txn->done < txn->count) {
        struct slice answer = has_raised ? slice_of_string(sqlstate) : buf_slice(&txn->client.rows);
        assert_true(answer.len < TEXT_BYTES);
        if (answer.len > 0) memcpy(txn->statements[txn->done].answer, answer.data, answer.len);
        txn->done++;
    }
    if (txn->state == COMMITTING)
        txn->state = COMMITTED;
    else
        send_next(txn,
                  has_raised || txn->statements[txn->done - 1].is_undone ? "ROLLBACK TO s;" : "");
}

/* ---- the campaign ---------------------------------------------------------------------------- */

static void disturb(struct world *world) {
    struct chaos *chaos = &world->chaos;
    int choice = pick(world, 40);
    char key[32];
    (void)snprintf(key, sizeof key, "/101/1/%d", pick(world, ROWS));
    if (choice == 0)
        chaos_fault(chaos);
    else if (choice < 3)
        sim_cluster_split(&chaos->cluster, chaos_machine(chaos), key);
    else if (choice < 15)
        chaos_merge(chaos);
    else
        chaos_transfer(chaos);
}

static void run_transactions(struct world *world) {
    int disturbed_step = pick(world, 40);
    for (int t = 0; t < CLIENTS; t++)
        world->transactions[t].state = WAITING;
    for (int step = 0, open = CLIENTS; open > 0 || step <= disturbed_step; step++) {
        if (step == disturbed_step) disturb(world);
        sim_run(world->chaos.cluster.sim, (uint64_t)pick(world, 4) * NS_PER_MS);
        struct transaction *txn = &world->transactions[pick(world, CLIENTS)];
        if (txn->state >= COMMITTED) continue;
        if (txn->state == WAITING)
            begin_transaction(world, txn);
        else
            take_answer(txn);
        open -= txn->state >= COMMITTED;
    }
    sim_heal(world->chaos.cluster.sim);
    chaos_restart_all(&world->chaos);
}

static void print_round(const struct world *world) {
    for (int t = 0; t < CLIENTS; t++) {
        const struct transaction *txn = &world->transactions[t];
        for (size_t i = 0; i < txn->count && txn->state != ABORTED; i++)
            printf("T%d%s: %s%s\n%s\n", t, txn->state == IN_DOUBT ? " (in doubt)" : "",
                   txn->statements[i].sql, txn->statements[i].is_undone ? " (undone)" : "",
                   txn->statements[i].answer);
    }
}

/* Returns how many transactions have committed. */
static int check_round(struct world *world) {
    int commits = 0;
    for (int t = 0; t < CLIENTS; t++) {
        commits += world->transactions[t].state == COMMITTED;
        /* It must not take effect in a later round. */
        if (world->transactions[t].state == IN_DOUBT)
            sim_run(world->chaos.cluster.sim, 20 * NS_PER_S);
    }
    sim_client_surely(&world->admin, "SELECT * FROM t ORDER BY id");
    if (!find_order(world, 0, world->table)) {
        print_round(world);
        fail_msg("no serial execution explains this round");
    }
    return commits;
}

static void run_history(uint64_t seed) {
    struct world *world = MEM_NEW(struct world);
    struct sim_cluster *cluster = &world->chaos.cluster;
    chaos_prepare(&world->chaos, seed);
    sim_cluster_form(cluster);
    sim_client_init(&world->admin, cluster);
    sim_client_set_up(&world->admin, "CREATE TABLE t (id int PRIMARY KEY, v int, n int)");
    for (int t = 0; t < CLIENTS; t++)
        sim_client_init(&world->transactions[t].client, cluster);
    int commits = 0;
    for (int round = 0; round < ROUNDS; round++) {
        run_transactions(world);
        commits += check_round(world);
    }
    printf("%d commits, %d transfers, %d merges, %d crashes\n", commits, world->chaos.transfers,
           world->chaos.merges, world->chaos.crashes);
    assert_true(commits >= ROUNDS);
    chaos_check_alive(&world->chaos);
    for (int t = 0; t < CLIENTS; t++)
        sim_client_deinit(&world->transactions[t].client);
    sim_client_deinit(&world->admin);
    sim_cluster_stop(cluster);
    mem_free(world);
}

TEST("1", 0, histories_with_filtered_writes_are_strictly_serializable) {
    TEST_LIMIT(600000);
    for_each_seed(SEEDS, run_history);
}
