/* test_sim_migration.c - multi-statement transactions overlap with schema changes.
 *
 * In each round every writer runs one random transaction, while some node adds or drops an index, a
 * constraint or a column. Indexes, constraints and acknowledged commits are checked after every
 * round, because later writes would repair the damage. CAIRN_SEED=n replays one history and prints
 * its statements; CAIRN_SEEDS=n runs that many. */
#include <stdio.h>
#include <stdlib.h>

#include "codec.h"
#include "feature_level.h"
#include "harness.h"
#include "mem.h"
#include "sim_checker.h"
#include "sim_client.h"

enum {
    NODES = 3,
    WRITERS = 5,
    ROUNDS = 40,
    IDS = 60,
    PARENTS = 12,
    STEPS_MAX = 12,
    TEXT_MAX = 256
};
#define TIMEOUT_NS (120 * NS_PER_S)

static const struct change {
    const char *add, *drop;
    const char *violation; /* a condition that no row of c may meet once it is added */
} changes[] = {
    {"CREATE INDEX by_v ON c (v)", "DROP INDEX by_v", NULL},
    {"CREATE INDEX by_p ON c (p)", "DROP INDEX by_p", NULL},
    {"CREATE INDEX by_n ON p (n)", "DROP INDEX by_n", NULL},
    {"BEGIN; CREATE INDEX by_sum ON c ((v + p)) WHERE v > 9; COMMIT", "DROP INDEX by_sum", NULL},
    {"CREATE UNIQUE INDEX one_v ON c (v)", "DROP INDEX one_v",
     "v IN (SELECT v + 0 FROM c GROUP BY 1 HAVING count(*) > 1)"},
    {"ALTER TABLE c ADD CONSTRAINT ck CHECK (v % 5 > 0)", "ALTER TABLE c DROP CONSTRAINT ck",
     "v % 5 = 0"},
    {"ALTER TABLE c ALTER v SET NOT NULL", "ALTER TABLE c ALTER v DROP NOT NULL",
     "coalesce(v + 0, -1) = -1"},
    {"ALTER TABLE c ADD CONSTRAINT fk FOREIGN KEY (q) REFERENCES p ON DELETE SET NULL DEFERRABLE",
     "ALTER TABLE c DROP CONSTRAINT fk", "q NOT IN (SELECT id FROM p)"},
    {"ALTER TABLE c ADD g bigint GENERATED ALWAYS AS (id + p) STORED", "ALTER TABLE c DROP g",
     "to_jsonb(c) ? 'g' AND (to_jsonb(c) ->> 'g')::int IS DISTINCT FROM id + p"},
    {"ALTER TABLE c ADD r float8 NOT NULL DEFAULT random() UNIQUE", "ALTER TABLE c DROP r",
     "to_jsonb(c) -> 'r' = 'null'"},
    {"GRANT SELECT ON c, p TO PUBLIC", "REINDEX TABLE c", NULL},
    {"ANALYZE c", "TRUNCATE c", NULL},
};

/* In statements, # stands for a random id or value, and @ for a random parent. */
static const char copy[] = "COPY c (id, p, q, v) FROM STDIN";
static const char *const statements[] = {
    copy,
    "INSERT INTO c VALUES (1##, @, @, #)",
    "INSERT INTO c VALUES (1##, NULL, NULL, NULL)",
    "INSERT INTO c VALUES (#, @, @, #) ON CONFLICT (id) DO UPDATE SET v = excluded.v",
    "INSERT INTO c VALUES (#, @, @, #) ON CONFLICT DO NOTHING",
    "UPDATE c SET v = #, q = @ WHERE id = #",
    "UPDATE c SET v = v + 1 WHERE p = @",
    "DELETE FROM c WHERE v = #",
    "EXECUTE put (1##, @, #)",
    "EXECUTE move (#, @)",
    "DELETE FROM p WHERE id = @",
    "UPDATE p SET id = 1## WHERE id = @",
    "UPDATE p SET n = # WHERE id = @",
    "SELECT count(*) FROM c",
    "SELECT count(*) FROM c JOIN p ON c.p = p.id",
    "SELECT v FROM c WHERE id = # FOR UPDATE",
    "SET CONSTRAINTS ALL DEFERRED",
    "CREATE TEMP TABLE scratch (a int); DROP TABLE scratch",
    "SAVEPOINT s",
    "ROLLBACK TO s",
};
static const char *const begins[] = {"BEGIN ISOLATION LEVEL READ COMMITTED; SAVEPOINT s",
                                     "BEGIN ISOLATION LEVEL READ COMMITTED; SAVEPOINT s",
                                     "BEGIN ISOLATION LEVEL REPEATABLE READ; SAVEPOINT s",
                                     "BEGIN ISOLATION LEVEL SERIALIZABLE; SAVEPOINT s"};
static const char commit[] = "INSERT INTO commits VALUES (1); COMMIT";

struct actor {
    struct sim_client client;
    uint64_t node, wake_ns;
    const char *steps[STEPS_MAX];
    size_t step, step_count;
    bool running, owes_data;
    bool failed; /* its last statement */
};

struct world {
    struct sim_cluster cluster;
    struct actor writers[WRITERS], migrator;
    struct sim_client observer;
    bool added[ARRAY_LEN(changes)];
    unsigned commits, migrations;
};

static uint64_t below(struct world *world, uint64_t limit) {
    return prng_below(sim_prng(world->cluster.sim), limit);
}

static void expand(struct world *world, const char *pattern, char out[TEXT_MAX]) {
    size_t len = 0;
    for (const char *at = pattern; *at; at++) {
        if (*at == '#' || *at == '@')
            len += (size_t)snprintf(out + len, TEXT_MAX - len, "%d",
                                    1 + (int)below(world, *at == '#' ? IDS : PARENTS));
        else
            out[len++] = *at;
    }
    out[len] = '\0';
}

static void run_on(struct sim_client *client, uint64_t node, const char *sql) {
    if (sim_client_run(client, node, sql, TIMEOUT_NS) != SIM_OK)
        fail_msg("%s: %s", client->sqlstate, sql);
}

/* CopyData and CopyDone. */
static void finish_copy(struct sim_client *client, const char *rows) {
    struct buf out = BUF_INIT;
    buf_append_byte(&out, 'd');
    put_u32be(&out, (uint32_t)(4 + strlen(rows)));
    buf_append_string(&out, rows);
    buf_append_byte(&out, 'c');
    put_u32be(&out, 4);
    stream_write(client->stream, buf_slice(&out));
    buf_deinit(&out);
}

/* ---- actors --------------------------------------------------------------------------------- */

static void pause_actor(struct world *world, struct actor *actor) {
    uint64_t limit_ms = below(world, 3) == 0 ? 300 : 20;
    actor->wake_ns = sim_now_ns(world->cluster.sim) + below(world, limit_ms * NS_PER_MS);
}

static void plan_transaction(struct world *world, struct actor *writer) {
    writer->step = writer->step_count = 0;
    writer->steps[writer->step_count++] = begins[below(world, ARRAY_LEN(begins))];
    for (uint64_t left = 2 + below(world, 4); left > 0; left--)
        writer->steps[writer->step_count++] = statements[below(world, ARRAY_LEN(statements))];
    writer->steps[writer->step_count++] = commit;
}

static void take_outcome(struct world *world, struct actor *actor, enum sim_outcome outcome) {
    const struct sim_client *client = &actor->client;
    const char *step = actor->steps[actor->step++];
    if (getenv("CAIRN_SEED"))
        printf("%.3f client %d, node %d: %.*s %s\n", (double)sim_now_ns(world->cluster.sim) / 1e9,
               actor == &world->migrator ? 0 : 1 + (int)(actor - world->writers), (int)actor->node,
               (int)client->sql.len, (const char *)client->sql.data, client->sqlstate);
    (void)fflush(stdout);
    actor->running = false;
    actor->failed = outcome != SIM_OK;
    pause_actor(world, actor);
    if (!actor->failed) {
        world->commits += step == commit;
        return;
    }
    if (outcome != SIM_FAILED || !strstr("23502 23503 23505 23514 40001 40P01", client->sqlstate))
        fail_msg("unexpected outcome \"%s\" of %s", client->sqlstate, step);
    if (actor == &world->migrator) return;
    bool recovers = step != commit && strcmp(step, "ROLLBACK TO s") != 0;
    if (!recovers) actor->step_count = actor->step;
    actor->steps[--actor->step] = recovers ? "ROLLBACK TO s" : "ROLLBACK";
}

/* False once it has run all its steps. */
static bool advance(struct world *world, struct actor *actor) {
    char text[TEXT_MAX];
    if (actor->running) {
        enum sim_outcome outcome = sim_client_look(&actor->client);
        if (outcome != SIM_RUNNING) take_outcome(world, actor, outcome);
    }
    if (actor->step == actor->step_count) return false;
    if (sim_now_ns(world->cluster.sim) < actor->wake_ns) return true;
    if (!actor->running) {
        expand(world, actor->steps[actor->step], text);
        sim_client_start(&actor->client, actor->node, text, TIMEOUT_NS);
        actor->running = true;
        actor->owes_data = actor->steps[actor->step] == copy;
        pause_actor(world, actor);
    } else if (actor->owes_data) {
        expand(world, "1##\t@\t@\t#\n", text);
        finish_copy(&actor->client, text);
        actor->owes_data = false;
    }
    return true;
}

/* ---- rounds --------------------------------------------------------------------------------- */

static void expect_count(struct world *world, unsigned count, const char *table,
                         const char *condition) {
    char sql[TEXT_MAX];
    (void)snprintf(sql, sizeof sql, "SELECT count(*) FROM %s WHERE %s", table, condition);
    run_on(&world->observer, 1, sql);
    buf_append_byte(&world->observer.rows, 0);
    unsigned long found = strtoul((const char *)world->observer.rows.data, NULL, 10);
    if (found != count) fail_msg("%lu instead of %u: %s", found, count, sql);
}

static void verify(struct world *world) {
    struct checker checker;
    check_now(&checker, &world->cluster);
    assert_string_equal("", checker.findings);
    expect_count(world, world->commits, "commits", "true");
    expect_count(world, 0, "c", "p NOT IN (SELECT id FROM p)");
    for (size_t i = 0; i < ARRAY_LEN(changes); i++)
        if (world->added[i] && changes[i].violation)
            expect_count(world, 0, "c", changes[i].violation);
}

/* Replaces deleted rows, and removes those that would prevent the change. */
static void prepare_rows(struct world *world, const struct change *change) {
    char sql[TEXT_MAX];
    (void)snprintf(sql, sizeof sql,
                   "INSERT INTO p SELECT generate_series(1, %d), 0 ON CONFLICT DO NOTHING",
                   PARENTS);
    run_on(&world->observer, 1, sql);
    (void)snprintf(sql, sizeof sql,
                   "INSERT INTO c SELECT i, 1 + i %% %d, 1 + i / 6, 5 * i + 1 FROM "
                   "generate_series(1, %d) i ON CONFLICT DO NOTHING",
                   PARENTS, IDS * 2 / 3);
    run_on(&world->observer, 1, sql);
    if (!change->violation) return;
    (void)snprintf(sql, sizeof sql, "DELETE FROM c WHERE %s", change->violation);
    run_on(&world->observer, 1, sql);
}

static void run_round(struct world *world) {
    struct actor *migrator = &world->migrator;
    uint64_t chosen = below(world, ARRAY_LEN(changes));
    prepare_rows(world, &changes[chosen]);
    migrator->node = 1 + below(world, NODES);
    migrator->steps[0] = world->added[chosen] ? changes[chosen].drop : changes[chosen].add;
    migrator->step = 0;
    migrator->step_count = 1;
    pause_actor(world, migrator);
    for (size_t i = 0; i < WRITERS; i++)
        plan_transaction(world, &world->writers[i]);
    for (bool busy = true; busy; sim_run(world->cluster.sim, NS_PER_MS)) {
        busy = advance(world, migrator);
        for (size_t i = 0; i < WRITERS; i++)
            busy |= advance(world, &world->writers[i]);
    }
    if (migrator->failed) {
        run_on(&migrator->client, migrator->node, "ROLLBACK");
    } else {
        world->added[chosen] = !world->added[chosen];
        world->migrations++;
    }
    verify(world);
}

/* Most writers share node 2, and so its descriptor cache. */
static struct world *open_world(uint64_t seed) {
    struct world *world = MEM_NEW(struct world);
    sim_cluster_prepare(&world->cluster, &(struct sim_options){.seed = seed}, NODES);
    for (uint64_t node = 1; node <= NODES && seed % 2 == 0; node++)
        world->cluster.options[node].range_size_bytes = 8000;
    for (uint64_t node = 1; node <= NODES && seed % 3 == 0; node++) /* where no fence spares */
        world->cluster.options[node].max_feature_level = FEATURE_LEVEL_8;
    sim_cluster_form(&world->cluster);
    sim_client_init(&world->observer, &world->cluster);
    sim_client_init(&world->migrator.client, &world->cluster);
    sim_client_set_up(&world->observer, "CREATE TABLE commits (n int)");
    sim_client_set_up(&world->observer, "CREATE TABLE p (id int PRIMARY KEY, n int)");
    sim_client_set_up(&world->observer, "CREATE TABLE c (id int PRIMARY KEY, p int REFERENCES p ON "
                                        "DELETE CASCADE ON UPDATE CASCADE, q int, v int)");
    for (size_t i = 0; i < WRITERS; i++) {
        struct actor *writer = &world->writers[i];
        writer->node = i == WRITERS - 1 ? 3 : 2;
        sim_client_init(&writer->client, &world->cluster);
        run_on(&writer->client, writer->node,
               "PREPARE put AS INSERT INTO c (id, q, v) VALUES ($1, $2, $3); PREPARE move AS "
               "UPDATE c SET p = $2 WHERE id = $1");
    }
    return world;
}

static void close_world(struct world *world) {
    for (size_t i = 0; i < WRITERS; i++)
        sim_client_deinit(&world->writers[i].client);
    sim_client_deinit(&world->migrator.client);
    sim_client_deinit(&world->observer);
    sim_cluster_stop(&world->cluster);
    mem_free(world);
}

TEST("1", 0, indexes_and_constraints_hold_when_transactions_overlap_with_schema_changes) {
    const char *only = getenv("CAIRN_SEED"), *many = getenv("CAIRN_SEEDS");
    uint64_t first = only ? strtoull(only, NULL, 10) : 1;
    uint64_t last = many ? first + strtoull(many, NULL, 10) - 1 : only ? first : 4;
    TEST_LIMIT(600000);
    for (uint64_t seed = first; seed <= last; seed++) {
        printf("seed %llu: ", (unsigned long long)seed);
        (void)fflush(stdout);
        struct world *world = open_world(seed);
        for (int round = 0; round < ROUNDS; round++)
            run_round(world);
        printf("%u commits, %u schema changes\n", world->commits, world->migrations);
        assert_true(world->commits > ROUNDS / 2 && world->migrations > ROUNDS / 2);
        close_world(world);
    }
}

/* Transactions that end meanwhile must not extend the validity of the COPY's descriptor. */
static void create_index_during_copy(uint64_t node) {
    struct world *world = open_world(1);
    struct sim_client *loader = &world->writers[0].client, *reader = &world->writers[1].client;
    run_on(&world->observer, 1, "CREATE TABLE t (v int)");
    run_on(reader, 2, "BEGIN ISOLATION LEVEL READ COMMITTED; SELECT * FROM t");
    sim_client_start(loader, 2, "COPY t FROM STDIN", TIMEOUT_NS);
    sim_run(world->cluster.sim, NS_PER_S);
    run_on(&world->observer, node, "CREATE INDEX ON t (v)");
    run_on(reader, 2, "SELECT * FROM t; COMMIT");
    finish_copy(loader, "1\n");
    while (sim_client_look(loader) == SIM_RUNNING)
        sim_run(world->cluster.sim, NS_PER_MS);
    verify(world);
    assert_string_equal("40001", loader->sqlstate);
    close_world(world);
}

TEST("1", 0, a_running_copy_fails_if_another_node_creates_an_index) { create_index_during_copy(1); }

TEST("1", 0, a_running_copy_fails_if_its_own_node_creates_an_index) { create_index_during_copy(2); }
