/* test_sim_schema.c - a table is made anew again and again, while clients write to it through all
 * nodes. Nobody tells the nodes of it but the ranges of the rows.
 *
 * Each table has another default for its column v: so every row says which table it was meant for.
 * Whoever drops a table reads it first, in the same transaction. CAIRN_SEED=n replays one history
 * of each kind, CAIRN_SEEDS=n runs so many. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "harness.h"
#include "mem.h"
#include "row_codec.h"
#include "sim_client.h"
#include "sql_catalog_store.h"

enum { NODES = 3, WRITERS = 4, ROWS = 1200, IDS = 10007, TABLES = 400, BORDERS = 6 };

/* What is known of an INSERT or of a transaction that makes the table anew. */
enum fate { FATE_NEVER, FATE_MAYBE, FATE_ACKNOWLEDGED };

/* The number of a table is its column's default. The first is 0. */
struct table {
    int before;       /* which it took the place of */
    bool found[ROWS]; /* there, when that one was dropped */
    enum fate fate;
};

struct writer {
    struct sim_client client;
    int row; /* being inserted; -1: none */
    uint64_t pause_until_ns;
};

struct world {
    struct sim_cluster cluster;
    struct writer writers[WRITERS];
    enum fate rows[ROWS];
    int next_row;
    struct sim_client maker;
    int step; /* of the maker's transaction */
    uint64_t maker_node, pause_until_ns;
    struct table tables[TABLES];
    int next_table;
    bool calm; /* no faults: no client may notice anything */
    uint64_t next_fault_ns;
};

static struct prng *dice(struct world *world) { return sim_prng(world->cluster.sim); }
static uint64_t now_ns(const struct world *world) { return sim_now_ns(world->cluster.sim); }

/* In no order, so that they meet all parts of a table that is cut. */
static int id_of(int row) { return row * 7919 % IDS; }

static int row_of(int id) {
    int row = 0;
    while (row < ROWS && id_of(row) != id)
        row++;
    return row;
}

/* ---- writers -------------------------------------------------------------------------------- */

static void write_rows(struct world *world, struct writer *writer) {
    char sql[96];
    if (writer->row >= 0) {
        enum sim_outcome outcome = sim_client_look(&writer->client);
        if (outcome == SIM_RUNNING) return;
        if (world->calm && outcome != SIM_OK)
            fail_msg("a client noticed %s: %s", writer->client.sqlstate,
                     (char *)writer->client.sql.data);
        world->rows[writer->row] = outcome == SIM_OK        ? FATE_ACKNOWLEDGED
                                   : outcome == SIM_UNKNOWN ? FATE_MAYBE
                                                            : FATE_NEVER;
        writer->row = -1;
        writer->pause_until_ns = now_ns(world) + prng_below(dice(world), 100 * NS_PER_MS);
    }
    if (now_ns(world) < writer->pause_until_ns || world->next_row == ROWS) return;
    writer->row = world->next_row++;
    snprintf(sql, sizeof sql, "INSERT INTO t (id) VALUES (%d)", id_of(writer->row));
    sim_client_start(&writer->client, prng_between(dice(world), 1, NODES), sql, 5 * NS_PER_S);
}

/* ---- the maker of tables -------------------------------------------------------------------- */

static int default_of(const struct sim_client *client) {
    char text[256] = "";
    size_t len = client->rows.len < sizeof text ? client->rows.len : sizeof text - 1;
    memcpy(text, client->rows.data, len);
    const char *column = strstr(text, "\nv|");
    assert_non_null(column);
    return (int)strtol(column + strlen("\nv|integer||"), NULL, 10);
}

/* All rows of a table were meant for it. */
static void take_rows(const struct sim_client *client, int table, bool *found) {
    struct buf text = BUF_INIT;
    buf_append_slice(&text, buf_slice(&client->rows));
    buf_append_byte(&text, 0);
    for (const char *line = (const char *)text.data; *line; line = strchr(line, '\n') + 1) {
        int id = -1, meant_for = -1;
        assert_int_equal(2, sscanf(line, "%d|%d", &id, &meant_for));
        int row = row_of(id);
        assert_true(row < ROWS && !found[row]);
        found[row] = true;
        if (meant_for != table)
            fail_msg("a row that was meant for table %d lies in table %d", meant_for, table);
    }
    buf_deinit(&text);
}

static void say_step(struct world *world) {
    char sql[128];
    static const char *const statements[] = {
        "BEGIN", "SHOW COLUMNS FROM t", "SELECT id, v FROM t", "DROP TABLE t", NULL, "COMMIT"};
    if (statements[world->step] != NULL)
        snprintf(sql, sizeof sql, "%s", statements[world->step]);
    else
        snprintf(sql, sizeof sql, "CREATE TABLE t (id INT PRIMARY KEY, v INT DEFAULT %d)",
                 world->next_table);
    sim_client_start(&world->maker, world->maker_node, sql, 5 * NS_PER_S);
}

static void rest(struct world *world, enum fate fate) {
    world->tables[world->next_table++].fate = fate;
    world->step = -1;
    world->pause_until_ns = now_ns(world) + prng_below(dice(world), 200 * NS_PER_MS);
}

static void make_tables(struct world *world) {
    enum { SHOW = 1, SELECT = 2, COMMIT = 5, ROLLBACK = 6 };
    struct table *table = &world->tables[world->next_table];
    if (world->step < 0) {
        if (now_ns(world) < world->pause_until_ns || world->next_table == TABLES) return;
        world->maker_node = prng_between(dice(world), 1, NODES);
        world->step = 0;
        say_step(world);
        return;
    }
    enum sim_outcome outcome = sim_client_look(&world->maker);
    if (outcome == SIM_RUNNING) return;
    if (world->step == ROLLBACK || (outcome != SIM_OK && outcome != SIM_FAILED)) {
        rest(world, world->step == COMMIT ? FATE_MAYBE : FATE_NEVER);
    } else if (outcome == SIM_FAILED) { /* somebody wrote meanwhile */
        bool over = world->step == COMMIT;
        world->step = ROLLBACK;
        if (over)
            rest(world, FATE_NEVER);
        else
            sim_client_start(&world->maker, world->maker_node, "ROLLBACK", 5 * NS_PER_S);
    } else if (world->step == COMMIT) {
        rest(world, FATE_ACKNOWLEDGED);
    } else {
        if (world->step == SHOW) table->before = default_of(&world->maker);
        if (world->step == SELECT) take_rows(&world->maker, table->before, table->found);
        world->step++;
        say_step(world);
    }
}

/* ---- faults --------------------------------------------------------------------------------- */

static void next_fault_in(struct world *world, uint64_t most_ns) {
    world->next_fault_ns = now_ns(world) + prng_between(dice(world), 1, most_ns);
}

static void heal(struct world *world) {
    sim_heal(world->cluster.sim);
    for (uint64_t node = 1; node <= NODES; node++)
        if (!sim_is_up(world->cluster.sim, node)) sim_cluster_restart(&world->cluster, node);
}

/* Now and then a node is away for minutes: long enough for all that it missed to be forgotten. */
static void strike(struct world *world) {
    struct sim *sim = world->cluster.sim;
    uint64_t node = sim_cluster_leader(&world->cluster);
    if (node == 0 || prng_below(dice(world), 2) == 0) node = prng_between(dice(world), 1, NODES);
    uint64_t kind = prng_below(dice(world), 8);
    heal(world);
    next_fault_in(world, 2 * NS_PER_S);
    if (kind < 3) {
        sim_crash(sim, node, LOSE_SOME);
    } else if (kind < 6) {
        for (uint64_t other = 1; other <= NODES; other++)
            if (other != node) sim_cut(sim, node, other, true);
        if (kind == 5) world->next_fault_ns += 100 * NS_PER_S;
    }
}

/* ---- judging -------------------------------------------------------------------------------- */

/* The tables that there were: the last one, and back from there. */
static void judge(struct world *world, int last, const bool *left) {
    bool was_there[TABLES] = {false};
    int found[ROWS] = {0}, count = 0;
    for (int row = 0; row < ROWS; row++)
        found[row] += left[row];
    for (int table = last; table > 0; table = world->tables[table].before, count++) {
        assert_true(world->tables[table].before < table);
        was_there[table] = true;
        for (int row = 0; row < ROWS; row++)
            found[row] += world->tables[table].found[row];
    }
    for (int table = 1; table < world->next_table; table++) {
        if (was_there[table] ? world->tables[table].fate == FATE_NEVER
                             : world->tables[table].fate == FATE_ACKNOWLEDGED)
            fail_msg("table %d: %s, its fate is %d", table, was_there[table] ? "made" : "not made",
                     world->tables[table].fate);
    }
    int acknowledged = 0;
    for (int row = 0; row < ROWS; row++) {
        if (found[row] > 1 || (found[row] == 0 && world->rows[row] == FATE_ACKNOWLEDGED) ||
            (found[row] == 1 && world->rows[row] == FATE_NEVER))
            fail_msg("row %d is in %d tables, its fate is %d", row, found[row], world->rows[row]);
        acknowledged += world->rows[row] == FATE_ACKNOWLEDGED;
    }
    const struct ranges *ranges = cairn_node_ranges(sim_node(world->cluster.sim, 1));
    printf("%d rows in %d tables, %zu ranges, %.0f s\n", acknowledged, count + 1,
           ranges_count(ranges), (double)now_ns(world) / 1e9);
    assert_true(acknowledged > ROWS / 4 && count > 5);
}

/* ---- histories ------------------------------------------------------------------------------ */

/* Some tables lie in one range, some in two; and then a range may be split at a few rows. */
static void cut_tables(struct sim_cluster *cluster, bool splits) {
    static struct buf keys[BORDERS];
    static struct slice borders[BORDERS];
    const struct sql_datum middle = sql_datum_int(SQL_INT4, IDS / 2);
    for (int i = 0; i < BORDERS; i++) {
        buf_clear(&keys[i]);
        row_key_prefix(&keys[i], (uint64_t)(102 + 4 * i), SQL_PRIMARY_INDEX_ID);
        if (i % 3 > 0) row_key_put(&keys[i], &middle);
        borders[i] = buf_slice(&keys[i]);
    }
    for (uint64_t node = 1; node <= NODES; node++) {
        cluster->options[node].borders = borders;
        cluster->options[node].border_count = BORDERS;
        cluster->options[node].retention_ns = 10 * NS_PER_S;
        if (splits) cluster->options[node].range_size_bytes = 3000;
    }
}

static struct world *begin(uint64_t seed, bool calm) {
    struct world *world = MEM_NEW(struct world);
    world->calm = calm;
    world->step = -1;
    world->next_table = 1;
    sim_cluster_prepare(&world->cluster, &(struct sim_options){.seed = seed}, NODES);
    cut_tables(&world->cluster, seed % 2 == 0);
    sim_cluster_form(&world->cluster);
    sim_client_init(&world->maker, &world->cluster);
    for (int i = 0; i < WRITERS; i++) {
        sim_client_init(&world->writers[i].client, &world->cluster);
        world->writers[i].row = -1;
    }
    sim_client_surely(&world->maker, "CREATE TABLE t (id INT PRIMARY KEY, v INT DEFAULT 0)");
    next_fault_in(world, 2 * NS_PER_S);
    return world;
}

static bool busy(const struct world *world) {
    bool writing = world->next_row < ROWS || world->step >= 0;
    for (int i = 0; i < WRITERS; i++)
        writing |= world->writers[i].row >= 0;
    return writing;
}

static void end(struct world *world) {
    bool left[ROWS] = {false};
    heal(world);
    sim_run(world->cluster.sim, 70 * NS_PER_S); /* whatever is under way ends */
    sim_client_surely(&world->maker, "SHOW COLUMNS FROM t");
    int last = default_of(&world->maker);
    sim_client_surely(&world->maker, "SELECT id, v FROM t");
    take_rows(&world->maker, last, left);
    judge(world, last, left);
    sim_client_deinit(&world->maker);
    for (int i = 0; i < WRITERS; i++)
        sim_client_deinit(&world->writers[i].client);
    sim_cluster_stop(&world->cluster);
    mem_free(world);
}

static void run_history(uint64_t seed, bool calm) {
    struct world *world = begin(seed, calm);
    while (busy(world)) {
        for (int i = 0; i < WRITERS; i++)
            write_rows(world, &world->writers[i]);
        if (world->next_row < ROWS || world->step >= 0) make_tables(world);
        if (!calm && now_ns(world) >= world->next_fault_ns) strike(world);
        sim_run(world->cluster.sim, prng_between(dice(world), 20 * NS_PER_US, NS_PER_MS));
    }
    end(world);
}

static void run_seeds(uint64_t usually, bool calm) {
    const char *only = getenv("CAIRN_SEED"), *many = getenv("CAIRN_SEEDS");
    uint64_t first = only ? strtoull(only, NULL, 10) : 1;
    uint64_t last = only ? first : many ? strtoull(many, NULL, 10) : usually;
    TEST_LIMIT(600000);
    for (uint64_t seed = first; seed <= last; seed++) {
        printf("seed %llu: ", (unsigned long long)seed);
        fflush(stdout);
        run_history(seed, calm);
    }
}

TEST("1", 0, a_table_can_be_made_anew_and_whoever_writes_to_it_notices_nothing) {
    run_seeds(3, true);
}

TEST("1", 0, no_row_is_lost_or_misplaced_by_nodes_that_have_missed_how_a_table_was_made_anew) {
    run_seeds(6, false);
}

/* ---- tables at which nobody looks ----------------------------------------------------------- */

static enum sim_outcome ask(struct sim_client *client, uint64_t node, const char *sql) {
    return sim_client_run(client, node, sql, 10 * NS_PER_S);
}

/* These statements need no row of b to be done. But it must be there. */
TEST("1", 0,
     a_table_that_was_dropped_through_another_node_is_missed_though_no_row_of_it_is_needed) {
    static const char *const statements[] = {
        "SELECT * FROM a JOIN b ON a.v = b.v", "SELECT v FROM b WHERE false",
        "INSERT INTO a SELECT v FROM b WHERE false", "DELETE FROM b WHERE false",
        "EXPLAIN SELECT v FROM b"};
    struct sim_cluster cluster;
    struct sim_client client;
    sim_cluster_start(&cluster, &(struct sim_options){.seed = 3}, NODES);
    sim_client_init(&client, &cluster);
    sim_client_surely(&client, "CREATE TABLE a (v INT)");
    for (size_t i = 0; i < ARRAY_LEN(statements); i++) {
        printf("%s\n", statements[i]);
        assert_int_equal(SIM_OK, ask(&client, 1, "CREATE TABLE b (v INT)"));
        assert_int_equal(SIM_OK, ask(&client, 2, statements[i]));
        assert_int_equal(SIM_OK, ask(&client, 1, "DROP TABLE b"));
        assert_int_equal(SIM_FAILED, ask(&client, 2, statements[i]));
        assert_string_equal("42P01", client.sqlstate);
    }
    sim_client_deinit(&client);
    sim_cluster_stop(&cluster);
}

TEST("1", 0, a_name_that_another_node_has_freed_is_chosen_again) {
    struct sim_cluster cluster;
    struct sim_client client;
    sim_cluster_start(&cluster, &(struct sim_options){.seed = 3}, NODES);
    sim_client_init(&client, &cluster);
    for (int round = 0; round < 2; round++) {
        assert_int_equal(SIM_OK, ask(&client, 1, "CREATE TABLE a (id serial)"));
        assert_int_equal(SIM_OK, ask(&client, 1, "SELECT nextval('a_id_seq')"));
        assert_int_equal(SIM_OK, ask(&client, 2, "DROP TABLE a"));
    }
    sim_client_deinit(&client);
    sim_cluster_stop(&cluster);
}
