/* Hash joins and hash aggregation, in memory and in partitions. */
#include "harness.h"
#include "mem.h"
#include "query_checks.h"
#include "sql_partitions.h"

SQL_TEST("hash-join.1", 1, a_join_returns_every_pair_with_equal_keys) {
    query_returns(
        client,
        "SELECT x, y FROM (VALUES ('a', 1), ('b', 2), ('c', 2), ('d', 4)) l(x, k)\n"
        "JOIN (VALUES ('p', 2), ('q', 3), ('r', 2), ('s', 1)) r(y, k) USING (k) ORDER BY x, y",
        "a|s b|p b|r c|p c|r");
}

SQL_TEST("hash-join.1", 1, the_matches_of_one_row_can_fill_several_batches) {
    query_returns(
        client,
        "SELECT count(*) FROM generate_series(1, 1100) a JOIN generate_series(1, 1100) b\n"
        "ON a / 2000 = b / 2000",
        "1210000");
}

SQL_TEST("hash-join.1", 2, a_null_key_joins_nothing) {
    /* An outer join stores its first NULL key under hash 0, which is also this key's own hash. */
    query_returns(
        client,
        "SELECT count(*) FROM (VALUES (NULL::int, 2340341952861733669), (1, 1)) l(a, b)\n"
        "FULL JOIN (VALUES (NULL::int, 2340341952861733669), (1, 1)) r(a, b) USING (a, b)",
        "3");
}

static uint64_t hash_of(int64_t a, int64_t b) {
    struct arena arena;
    struct sql_datum values[] = {sql_datum_int(SQL_INT8, a), sql_datum_int(SQL_INT8, b)};
    struct sql_column columns[2];
    const struct sql_column *key[] = {&columns[0], &columns[1]};
    arena_init(&arena, 0);
    for (size_t i = 0; i < 2; i++)
        sql_column_init_constant(&columns[i], &arena, &values[i]);
    uint64_t hash = sql_row_hash(key, 2, 0);
    arena_deinit(&arena);
    return hash;
}

SQL_TEST("hash-join.1", 1, different_keys_with_the_same_hash_do_not_match) {
    assert_int_equal(hash_of(1, 1), hash_of(2, 4424916958487583457));
    query_returns(client,
                  "WITH same_hash(a, b) AS (VALUES (1, 1), (2, 4424916958487583457),\n"
                  "(2, 4424916958487583457), (1, 1))\n"
                  "SELECT count(*) FROM same_hash l JOIN same_hash r USING (a, b)",
                  "8");
}

TEST("hash-join.2", 0, a_new_key_gets_the_next_group_number_and_keeps_it) {
    static const enum sql_type type = SQL_INT4;
    static const uint32_t keys[] = {7, 3, 7, 9, 3}, expected[] = {0, 1, 0, 2, 1};
    struct arena arena;
    struct sql_row_store store;
    struct sql_row_index index;
    struct sql_column column;
    const struct sql_column *columns = &column;
    struct sql_partitions parts = {.sides[SQL_RIGHT] = {.keys = &columns, .key_count = 1}};
    arena_init(&arena, 0);
    sql_row_store_init(&store, &arena, &type, 1);
    sql_row_index_init(&index, &arena);
    sql_column_init(&column, &arena, type, ARRAY_LEN(keys));
    for (uint32_t row = 0; row < ARRAY_LEN(keys); row++) {
        struct sql_datum key = sql_datum_int(type, keys[row]);
        struct sql_error error;
        uint32_t number = SQL_ROW_NONE;
        sql_column_set(&column, row, &key);
        assert_ok(sql_partitions_place(&parts, SQL_RIGHT, &store, &index, row, &number, &error),
                  NULL);
        if (number != expected[row])
            fail_msg("of the keys 7 3 7 9 3, row %u is put in group %u instead of %u", row, number,
                     expected[row]);
    }
    arena_deinit(&arena);
}

SQL_TEST("hash-join.3", 0, a_group_accumulates_its_selected_rows_across_batches) {
    query_returns(client,
                  "SELECT n % 3, count(*), min(n), max(n) FROM generate_series(1, 3000) n\n"
                  "WHERE n % 2 = 0 GROUP BY 1 ORDER BY 1",
                  "0|500|6|3000 1|500|4|2998 2|500|2|2996");
}

SQL_TEST("hash-join.3", 2, null_keys_form_one_group) {
    query_returns(client,
                  "SELECT k, count(*) FROM (VALUES (NULL), (0), (NULL)) t(k) GROUP BY k ORDER BY k",
                  "0|1 null|2");
}

SQL_TEST("hash-join.3", 0, large_keys_end_the_statement_at_its_memory_limit) {
    query_succeeds(client, "SET statement_memory = '2MB'");
    query_fails(client,
                "SELECT count(*) FROM (SELECT n, repeat('x', 100000) AS pad\n"
                "FROM generate_series(1, 1000) n OFFSET 0) t GROUP BY n, pad",
                "out of memory");
}

static const char large_join[] = "SELECT count(*), sum(a) FROM generate_series(1, 60000) a\n"
                                 "JOIN generate_series(30001, 90000) b ON a = b";
static const char many_groups[] =
    "SELECT count(*) AS groups, min(size), max(size) FROM (SELECT count(*) AS size\n"
    "FROM generate_series(1, 160000) n WHERE n % 2 = 0 GROUP BY n % 80000) t";

SQL_TEST("hash-join.4", 3, a_group_is_never_divided_between_passes) {
    query_succeeds(client, "SET work_mem = '64kB'");
    query_returns(client, many_groups, "40000|2|2");
}

SQL_TEST("hash-join.4", 3, matching_rows_meet_in_the_same_partition) {
    query_succeeds(client, "SET work_mem = '64kB'");
    query_returns(client, large_join, "30000|1350015000");
}

SQL_TEST("hash-join.4", 4, partitions_are_divided_until_their_tables_fit) {
    const char *queries[] = {large_join, many_groups};
    query_succeeds(client, "SET work_mem = '64kB'");
    for (size_t i = 0; i < ARRAY_LEN(queries); i++) {
        long used_kb = query_memory_kb(client, queries[i]);
        if (used_kb == 0 || used_kb > 200)
            fail_msg("%s\nbuilds a hash table of %ld kB with work_mem = 64kB", queries[i], used_kb);
    }
}

SQL_TEST("hash-join.4", 0, a_failed_write_to_a_partition_ends_the_statement) {
    query_succeeds(client, "SET work_mem = '64kB'");
    sql_server_spill(sql_solo_server(client->fixture->solo))->limit_bytes = 1;
    query_fails(client, large_join, "53400");
    query_fails(client, many_groups, "53400");
}
