/* test_sql_prefetch.c - LATERAL queries take few requests, and conflict only over what they use.
 * lateral_prefetched.sql in tests/database/sql/scripts/queries compares their answers with
 * PostgreSQL's. */
#include "feature_level.h"
#include "harness.h"
#include "mem.h"
#include "query_checks.h"
#include "sql_server.h"
#include "txn_claims.h"

/* Customer c has the orders 10c to 10c + 4, and order o has the items 10o to 10o + 2. */
static void fill(struct client *client) {
    query_succeeds(
        client,
        "CREATE TABLE customer (id int PRIMARY KEY); CREATE TABLE note (id int);"
        "CREATE TABLE product (id int PRIMARY KEY, price int);"
        "CREATE TABLE orders (id int PRIMARY KEY, customer int, day int);"
        "CREATE TABLE item (id int PRIMARY KEY, orders int, product int);"
        "CREATE TABLE address (customer int, n int, PRIMARY KEY (customer, n));"
        "CREATE INDEX ON orders (customer); CREATE INDEX ON item (orders);"
        "INSERT INTO customer SELECT generate_series(1, 100);"
        "INSERT INTO address SELECT id, n FROM customer, generate_series(1, 2) n;"
        "INSERT INTO orders SELECT 10 * id + n, id, -n FROM customer, generate_series(0, 4) n;"
        "INSERT INTO item SELECT 10 * id + n, id, 10 * id + n FROM orders, generate_series(0, 2) n;"
        "INSERT INTO product SELECT id, 1 FROM item");
    query_succeeds(client, "ANALYZE");
}

static uint64_t requests(struct client *client, const char *query, const char *rows) {
    struct metrics *metrics = sql_solo_metrics(client->fixture->solo);
    const uint64_t *value = &metrics_counter(metrics, "cairn_store_commands_total", "")->value;
    query_succeeds(client, query); /* fills the catalog cache */
    uint64_t before = *value;
    query_returns(client, query, rows);
    return *value - before;
}

/* The shapes that Drizzle and Prisma generate, with sums in place of their JSON. */
#define ITEMS                                                                                      \
    " LEFT JOIN LATERAL (SELECT sum(p.price) AS total FROM item i LEFT JOIN LATERAL"               \
    " (SELECT price FROM (SELECT * FROM product WHERE id = i.product LIMIT $1) p) p ON true"       \
    " WHERE i.orders = o.id) items ON true"
#define DRIZZLE(order)                                                                             \
    " LEFT JOIN LATERAL (SELECT sum(total) AS total FROM (SELECT *, row_number() OVER (ORDER "     \
    "BY " order ") FROM orders WHERE customer = c.id ORDER BY " order " LIMIT $2) o" ITEMS         \
    ") o ON true"
#define PRISMA(order)                                                                              \
    " LEFT JOIN LATERAL (SELECT sum(total) AS total FROM (SELECT total FROM (SELECT o.*, total"    \
    " FROM (SELECT * FROM orders WHERE c.id = customer) o" ITEMS ") o ORDER BY " order             \
    " LIMIT $2) o) o ON true"
#define ADDRESSES " LEFT JOIN LATERAL (SELECT sum(n) FROM address WHERE customer = c.id) a ON true"

static void prepare_page(struct client *client, const char *joins) {
    char *script = mem_printf("DEALLOCATE ALL; PREPARE page AS SELECT sum(total) FROM"
                              " (SELECT o.total FROM customer c %s ORDER BY c.id LIMIT $3) page",
                              joins);
    query_succeeds(client, script);
    mem_free(script);
}

SQL_TEST("8", 0, a_page_of_customers_with_three_levels_takes_30_requests_at_most) {
    static const char *const joins[] = {DRIZZLE("day"), DRIZZLE("id DESC"), PRISMA("day"),
                                        PRISMA("id"), (ADDRESSES PRISMA("day"))};
    fill(client);
    for (size_t i = 0; i < ARRAY_LEN(joins); i++) {
        prepare_page(client, joins[i]);
        assert_in_range(requests(client, "EXECUTE page (1, 3, 50)", "450"), 1, 30);
        query_succeeds(client, "BEGIN; INSERT INTO orders VALUES (0, 20, 1)");
        query_succeeds(client, "DELETE FROM item WHERE id = 2020");
        assert_in_range(requests(client, "EXECUTE page (1, 9, 50)", "749"), 1, 30);
        query_succeeds(client, "ROLLBACK");
    }
}

SQL_TEST("8", 0, joins_and_subqueries_within_a_lateral_query_are_prefetched) {
    const char *query =
        "SELECT sum(total) FROM customer c, LATERAL (SELECT sum((SELECT sum(price) FROM item i"
        " JOIN product p ON p.id = i.product WHERE i.orders = o.id)) AS total"
        " FROM orders o WHERE customer = c.id) o WHERE c.id <= 50";
    fill(client);
    assert_in_range(requests(client, query, "750"), 1, 30);
}

SQL_TEST("8", 0, one_outer_row_prefetches_for_no_other) {
    const char *query = "SELECT n FROM customer c, LATERAL (SELECT count(*) AS n FROM orders"
                        " WHERE customer = c.id) o WHERE c.id % 2 = 0 LIMIT 1";
    fill(client);
    assert_int_equal(2, requests(client, query, "5"));
}

static void add_many_orders(struct client *client) {
    query_succeeds(client, "INSERT INTO orders SELECT 10000 + n, 1 + n / 200, 0"
                           " FROM generate_series(0, 3999) n");
}

static const char latest[] = "SELECT sum(o.id) FROM customer c, LATERAL (SELECT id FROM orders"
                             " WHERE customer = c.id ORDER BY id DESC LIMIT 1) o WHERE c.id <= 20";

SQL_TEST("8", 0, only_the_first_rows_of_large_spans_are_prefetched) {
    const char *all = "SELECT sum(n) FROM customer c, LATERAL (SELECT count(*) AS n FROM orders"
                      " WHERE customer = c.id) o WHERE c.id <= 20";
    fill(client);
    add_many_orders(client);
    assert_int_equal(1 + 2, requests(client, latest, "241980"));
    assert_int_equal(1 + 1 + 20, requests(client, all, "4100")); /* one attempt is wasted */
    query_succeeds(client, "ANALYZE orders; DELETE FROM orders WHERE customer > 20");
    query_succeeds(client, "ANALYZE orders");
    assert_int_equal(1 + 20, requests(client, all, "4100"));
}

SQL_TEST("8", 0, below_feature_level_10_the_leaders_skip_nothing) {
    static const struct feature_gate level_9 = {FEATURE_LEVEL_9};
    txn_manager_set_features(sql_solo_server(client->fixture->solo)->options.txns, &level_9);
    fill(client);
    assert_int_equal(1 + 2, requests(client, latest, "2180"));
    add_many_orders(client);
    assert_in_range(requests(client, latest, "241980"), 1, 1 + 20 + 2);
}

/* Does the transaction commit, if another one has made this change since the query? */
static bool commits_despite(struct client *client, const char *query, const char *change) {
    struct client other;
    client_open(&other, client->fixture);
    query_succeeds(client, "BEGIN");
    query_succeeds(client, query);
    query_succeeds(&other, change);
    client_close(&other);
    query_succeeds(client, "INSERT INTO note VALUES (1)");
    return strcmp(run(client, "COMMIT"), "COMMIT\n") == 0;
}

/* The inner join yields five rows for each customer, so the third and fourth are never used. */
SQL_TEST("8", 0, a_prefetched_row_is_a_conflict_only_if_it_was_used) {
    const char *query =
        "SELECT * FROM customer c, LATERAL (SELECT o.day, price FROM (SELECT * FROM orders WHERE"
        " customer = c.id ORDER BY id LIMIT 2) o, LATERAL (SELECT price FROM product WHERE id ="
        " 10 * o.id + 2 + c.id / 2 LIMIT 1) p UNION ALL SELECT 0, generate_series(1, 5)) o LIMIT "
        "10";
    static const struct {
        const char *change;
        bool commits;
    } cases[] = {{"UPDATE orders SET day = 7 WHERE id = 30", true},
                 {"INSERT INTO orders VALUES (1, 3, 0)", true},
                 {"INSERT INTO product VALUES (303, 1)", true},
                 {"UPDATE orders SET day = 7 WHERE id = 22", true}, /* beyond the inner limit */
                 {"INSERT INTO orders VALUES (29, 2, 0)", true},
                 {"UPDATE orders SET day = 7 WHERE id = 21", false},
                 {"UPDATE product SET price = 2 WHERE id = 112", false},
                 {"INSERT INTO product VALUES (203, 1)", false},
                 {"INSERT INTO orders VALUES (2, 2, 0)", false}};
    fill(client);
    for (size_t i = 0; i < ARRAY_LEN(cases); i++)
        if (commits_despite(client, query, cases[i].change) != cases[i].commits)
            fail_msg("%s", cases[i].change);
}

SQL_TEST("8", 0, a_phantom_in_any_shard_is_a_conflict) {
    const char *query = "SELECT * FROM customer c, LATERAL (SELECT n FROM line"
                        " WHERE customer = c.id ORDER BY n OFFSET 0) l WHERE c.id < 9";
    fill(client);
    query_succeeds(client, "CREATE TABLE line (customer int, n int, PRIMARY KEY (customer, n))"
                           " WITH (hash_shards = 4); INSERT INTO line TABLE address");
    assert_true(commits_despite(client, query, "INSERT INTO line VALUES (9, 3)"));
    for (int n = 3; n < 11; n++) {
        char *insert = mem_printf("INSERT INTO line VALUES (2, %d)", n);
        assert_false(commits_despite(client, query, insert));
        mem_free(insert);
    }
}

/* A locking read moves the snapshot past a change of a row that has only been prefetched. */
SQL_TEST("8", 0, a_row_that_was_prefetched_at_an_older_snapshot_is_read_again) {
    struct client other;
    fill(client);
    client_open(&other, client->fixture);
    query_succeeds(client, "BEGIN; DECLARE rows CURSOR FOR SELECT day FROM customer c, LATERAL"
                           " (SELECT day FROM orders WHERE customer = c.id ORDER BY id LIMIT 1) o");
    assert_answer("MOVE 5\n", client, "MOVE 5 IN rows");
    query_succeeds(&other, "UPDATE orders SET day = 7 WHERE id = 80;"
                           "UPDATE product SET price = 2 WHERE id = 100");
    client_close(&other);
    query_succeeds(client, "UPDATE product SET price = 3 WHERE id = 100");
    assert_answer("day\n0\n0\n7\n0\nFETCH 4\n", client, "FETCH 4 FROM rows");
    assert_answer("COMMIT\n", client, "COMMIT");
}
