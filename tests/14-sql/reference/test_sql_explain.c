/* test_sql_explain.c - EXPLAIN shows every part of a statement, and with ANALYZE what each did. */
#include <stdio.h>

#include "harness.h"
#include "mem.h"
#include "session_fixture.h"
#include "sql_catalog_store.h"
#include "sql_prepare.h"
#include "sql_session_internal.h"

#define COUNTED "EXPLAIN (ANALYZE, COSTS OFF, TIMING OFF, SUMMARY OFF) "

SQL_TEST("7", 0, a_subplan_shows_its_loops_and_its_rows_per_loop) {
    fill_thousands(client);
    assert_answer("QUERY PLAN\n"
                  "Index Scan using t_pkey on t a (actual rows=8 loops=1)\n"
                  "  Index Cond: (id < 10)\n"
                  "  Filter: ((SubPlan 1 with $outer0 = id) > 0)\n"
                  "  Rows Removed by Filter: 2\n"
                  "  SubPlan 1\n"
                  "    ->  Index Scan using t_pkey on t (actual rows=1 loops=10)\n"
                  "          Index Cond: (id = $outer0)\n"
                  "EXPLAIN\n",
                  client,
                  COUNTED
                  "SELECT id FROM t a WHERE id < 10 AND (SELECT v FROM t WHERE id = a.id) > 0");
}

SQL_TEST("7", 0, a_subplan_without_an_index_looks_only_at_rows_of_the_value_asked_for) {
    static const char *const tests[] = {"(SELECT count(*) FROM u WHERE x = id) = 1",
                                        "id IN (SELECT x FROM u) OR id < 0",
                                        "(id, id) NOT IN (SELECT x, x FROM u)"};
    char query[256];
    fill_thousands(client);
    run(client, "CREATE TABLE u AS SELECT id AS x FROM t");
    for (size_t i = 0; i < ARRAY_LEN(tests); i++) {
        unsigned rows, loops;
        snprintf(query, sizeof(query), COUNTED "SELECT count(*) FROM t WHERE %s", tests[i]);
        const char *line = strstr(run(client, query), "Hash (actual");
        assert_non_null(line);
        assert_int_equal(2, sscanf(line, "Hash (actual rows=%u loops=%u", &rows, &loops));
        assert_in_range(loops, 1000, 10000);
        assert_in_range(rows, 1, 3);
    }
}

SQL_TEST("7", 0, who_takes_one_job_of_a_queue_reads_a_few_and_goes_on_if_need_be) {
    fill_thousands(client);
    assert_answer_has("on t (actual rows=33 loops=1)", client,
                      COUNTED "SELECT id FROM t ORDER BY id LIMIT 1 FOR UPDATE SKIP LOCKED");
    assert_answer(
        "id\n4000\nSELECT 1\n", client,
        "SELECT id FROM t WHERE id / 4000 = 1 ORDER BY id LIMIT 1 FOR UPDATE SKIP LOCKED");
}

SQL_TEST("7", 0, what_did_not_run_here_says_why) {
    fill_thousands(client);
    assert_answer_has("on t (never executed)\n", client,
                      COUNTED "SELECT * FROM t WHERE v = 1 LIMIT 0");
    assert_answer_has("Gather from Ranges (actual rows=715 loops=1)\n"
                      "  ->  Seq Scan on t (at the ranges)\n",
                      client, COUNTED "SELECT * FROM t WHERE v = 1");
}

SQL_TEST("7", 0, a_sort_shows_time_and_memory) {
    double first_ms, last_ms, all_ms;
    unsigned kb;
    fill_thousands(client);
    const char *answer = run(client, "EXPLAIN (ANALYZE, COSTS OFF) SELECT * FROM t ORDER BY v");
    assert_int_equal(4,
                     sscanf(answer,
                            "QUERY PLAN Sort (actual time=%lf..%lf rows=5000 loops=1) Sort Key: v "
                            "Memory Usage: %ukB %*[^\n] Execution Time: %lf ms",
                            &first_ms, &last_ms, &kb, &all_ms));
    assert_true(0 < first_ms && first_ms <= last_ms && last_ms <= all_ms);
    assert_in_range(kb, 80, 300);
}

SQL_TEST("7", 0, a_recursive_query_shows_both_of_its_parts) {
    assert_answer_has(
        "  CTE n\n"
        "    ->  Result (actual rows=1 loops=1)\n"
        "    ->  Filter (actual rows=1 loops=5)\n",
        client,
        COUNTED
        "WITH RECURSIVE n(i) AS (SELECT 1 UNION SELECT i + 1 FROM n WHERE i < 5) SELECT * FROM n");
}

SQL_TEST("7", 0, only_analyze_writes_and_it_obeys_the_rules_of_writes) {
    fill_thousands(client);
    assert_answer_has("Delete on t", client, "EXPLAIN DELETE FROM t");
    assert_answer_has("Delete on t (actual rows=3 loops=1)", client,
                      COUNTED "DELETE FROM t WHERE id < 3 RETURNING id");
    assert_answer_has("  CTE d\n    ->  Delete on t (actual rows=2 loops=1)", client,
                      COUNTED "WITH d AS (DELETE FROM t WHERE id < 5) SELECT 1");
    assert_answer("count\n4995\nSELECT 1\n", client, "SELECT count(*) FROM t");
    assert_memory_equal("ERROR:  23505", run(client, COUNTED "INSERT INTO t VALUES (9, 9)"), 13);
    assert_fails("25006", client, "BEGIN READ ONLY; EXPLAIN ANALYZE DELETE FROM t");
}

/* As the analyzer does it (tests/database/sim/schema/test_sim_analyzer.c). */
static void publish_rows(struct sql_server *server, struct sql_table table, double rows) {
    struct sql_error error;
    struct request request = request_init(REQUEST_NO_DEADLINE);
    struct txn *txn = txn_begin(server->options.txns, &request);
    table.rows = rows;
    assert_status(STATUS_OK, sql_catalog_write_statistics(txn, table.object.id, &table, &error));
    assert_status(STATUS_OK, sql_catalog_refresh(server->catalog, txn, &error));
    assert_status(STATUS_OK, txn_commit(txn, NULL));
    txn_free(txn);
}

SQL_TEST("7", 0, new_statistics_replan_a_statement_while_its_portal_goes_on) {
    struct sql_error error;
    struct sql_portal *portal;
    bool suspended;
    char tag[SQL_TAG_MAX];
    fill_thousands(client);
    run(client, "BEGIN");
    struct sql_prepared *all = prepare(client, "s", "SELECT * FROM t");
    assert_status(STATUS_OK, sql_session_bind(client->session, "p", all, NULL, &portal, &error));
    assert_status(STATUS_OK, sql_portal_execute(portal, 1, false, &suspended, tag, &error));
    publish_rows(client->session->context.server, *all->plan->scan.table, 77);
    assert_answer_has("SELECT 5000", client, "EXECUTE s");
    assert_true(all->plan->rows == 77);
    assert_status(STATUS_OK, sql_portal_execute(portal, 0, false, &suspended, tag, &error));
    assert_string_equal("SELECT 4999", tag);
    sql_session_close_portal(client->session, "p");
    assert_answer_has("SELECT 5000\nCOMMIT", client, "EXECUTE s; COMMIT");
}
