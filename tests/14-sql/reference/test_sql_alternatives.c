/* test_sql_alternatives.c - when a correlated join switches to its hashed plan. */
#include <stdlib.h>

#include "harness.h"
#include "query_checks.h"

#define ANALYZE "EXPLAIN (ANALYZE, COSTS off, TIMING off) "
#define JOIN "FROM sale s JOIN shop p ON p.id = s.shop WHERE s.buyer = i"
#define BUYERS(last, more)                                                                         \
    "SELECT count(*) FROM generate_series(1, " last                                                \
    ") i WHERE i = 1 OR EXISTS (SELECT * " JOIN more ")"

/* Every third buyer has two sales. */
static void fill(struct client *client) {
    query_succeeds(client,
                   "CREATE TABLE shop (id int PRIMARY KEY); INSERT INTO shop VALUES (0), (1);"
                   "CREATE TABLE sale (id int PRIMARY KEY, buyer int, shop int);"
                   "INSERT INTO sale SELECT i, i / 2 * 3, i % 2 FROM generate_series(0, 5999) i");
    query_succeeds(client, "ANALYZE");
}

/* How often the plan's first join, which is the correlated one, has run. */
static long join_loops(struct client *client, const char *query) {
    const char *plan = strstr(run(client, query), "Alternatives");
    assert_non_null(plan);
    return strtol(strstr(strstr(plan, "->"), "loops=") + strlen("loops="), NULL, 10);
}

SQL_TEST("8", 0, a_join_under_or_does_not_scan_for_each_outer_row) {
    fill(client);
    query_returns(client, BUYERS("300", ""), "101");
    assert_in_range(join_loops(client, ANALYZE BUYERS("300", "")), 1, 9);
    query_returns(client, "SELECT sum((SELECT count(*) " JOIN ")) FROM generate_series(1, 30) i",
                  "20");
    assert_answer_has("Hash (never executed)", client, ANALYZE BUYERS("2", ""));
}

SQL_TEST("8", 0, a_correlated_join_that_does_not_fit_in_memory_is_not_hashed) {
    fill(client);
    query_succeeds(client, "SET work_mem = '64kB'");
    query_returns(client, BUYERS("15", ""), "6");
    assert_int_equal(join_loops(client, ANALYZE BUYERS("15", "")), 14);
}

#define SKEWED(last)                                                                               \
    "SELECT count(*) FROM generate_series(1, " last ") i WHERE i = 1 OR EXISTS "                   \
    "(SELECT FROM t a JOIN t b USING (g) WHERE a.k = i)"

SQL_TEST("8", 0, an_underestimated_join_is_hashed_only_once_that_pays_off) {
    query_succeeds(
        client, "CREATE TABLE t AS SELECT k, least(k, 400) AS g FROM generate_series(1, 1000) k");
    query_succeeds(client, "ANALYZE");
    assert_int_equal(join_loops(client, ANALYZE SKEWED("10")), 9);
    assert_in_range(join_loops(client, ANALYZE SKEWED("1100")), 10, 500);
    query_returns(client, SKEWED("1100"), "1000");
}

SQL_TEST("8", 0, hashing_a_join_neither_adds_an_error_nor_hides_one) {
    fill(client);
    query_returns(client, BUYERS("15", " AND 1 / (s.id - 5000) = 0"), "6");
    assert_fails("22012", client,
                 "WITH w AS (SELECT i AS a, 1 / (i - 5000) AS b FROM generate_series(1, 9000) i) "
                 "SELECT count(*) FROM generate_series(1, 30) i WHERE i = 1 OR EXISTS "
                 "(SELECT FROM w JOIN shop ON id = b WHERE a = i) UNION ALL SELECT sum(b) FROM w");
}
