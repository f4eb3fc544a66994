/* test_sim_idle_table.c - ranges forget old fences, which must not fail the user of a table that
 * was not changed. */
#include "harness.h"
#include "mem.h"
#include "sim_client.h"

enum { NODES = 3, SCHEMA_CHANGES = 8 };
#define RETENTION_NS (2 * NS_PER_S)

static void ask(struct sim_client *client, const char *sql) {
    if (sim_client_run(client, 1, sql, 10 * NS_PER_S) != SIM_OK)
        fail_msg("%s: %s", sql, client->sqlstate);
}

static void change_other_tables(struct sim_cluster *cluster, struct sim_client *client) {
    for (int i = 0; i < SCHEMA_CHANGES; i++) {
        sim_run(cluster->sim, RETENTION_NS);
        ask(client, "CREATE TABLE other (a int)");
        ask(client, "DROP TABLE other");
    }
}

TEST("1", 0, a_table_stays_usable_while_others_come_and_go) {
    static const char *const transactions[][3] = {
        {"BEGIN; SELECT FROM first", "INSERT INTO idle (v) VALUES (1)", "COMMIT"},
        {"BEGIN ISOLATION LEVEL REPEATABLE READ; SELECT FROM first", "EXECUTE change", "COMMIT"},
        {"BEGIN ISOLATION LEVEL READ COMMITTED", "INSERT INTO keyless VALUES (1)", "COMMIT"}};
    struct sim_cluster cluster;
    struct sim_client client;
    sim_cluster_prepare(&cluster, &(struct sim_options){.seed = 1}, NODES);
    for (uint64_t node = 1; node <= NODES; node++)
        cluster.options[node].retention_ns = RETENTION_NS;
    sim_cluster_form(&cluster);
    sim_client_init(&client, &cluster);
    ask(&client, "CREATE TABLE first (a int); CREATE TABLE keyless (a int);"
                 "CREATE TABLE idle (id serial PRIMARY KEY, v int)");
    ask(&client, "PREPARE change AS UPDATE idle SET v = v + 1; SELECT FROM keyless");
    for (size_t i = 0; i < ARRAY_LEN(transactions); i++) {
        change_other_tables(&cluster, &client);
        for (size_t s = 0; s < ARRAY_LEN(transactions[i]); s++)
            ask(&client, transactions[i][s]);
    }
    ask(&client, "SELECT v, a FROM idle, keyless");
    buf_append_byte(&client.rows, 0);
    assert_string_equal("2|1\n", (const char *)client.rows.data);
    sim_client_deinit(&client);
    sim_cluster_stop(&cluster);
}
