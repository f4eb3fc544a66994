/* test_sql_hash_model.c - generated joins and groupings against nested loops, and the choice of
 * partitions. */
#include <inttypes.h>

#include "exec_fixture.h"
#include "graded_seed.h"
#include "property.h"
#include "query_checks.h"
#include "sql_exec_internal.h"
#include "sql_partitions.h"

enum { ROWS_MAX = 6, LEVELS = 10, HASHES = 256 };

/* The first two have the same hash. The fourth has the hash under which NULL keys are stored. */
static const struct key {
    const char *sql;
    bool has_null;
} keys[] = {{"1, 1", false},   {"2, 4424916958487583457", false},
            {"0, 0", false},   {"NULL, 2340341952861733669", true},
            {"1, 0", false},   {"1, NULL", true},
            {"NULL, 1", true}, {"NULL, NULL", true}};

struct input {
    size_t keys[ROWS_MAX], count; /* the row with keys[i] has the id i */
    const char *sql;
};

static struct input draw_input(struct arena *arena) {
    struct input input = {.sql = "(VALUES "};
    do {
        input.keys[input.count] = draw_below(draw_bool() ? ARRAY_LEN(keys) : 2);
        input.sql = arena_printf(arena, "%s%s(%zu, %s)", input.sql, input.count ? ", " : "",
                                 input.count, keys[input.keys[input.count]].sql);
    } while (draw_more(++input.count, ROWS_MAX));
    input.sql =
        arena_printf(arena, "(SELECT id, a::int8, b::int8 FROM %s) v(id, a, b))", input.sql);
    return input;
}

static void expect_rows(struct client *client, const char *query, const char *rows) {
    query_returns(client, query, rows[0] ? rows + 1 : "no rows");
}

static void check_join(struct client *client, struct arena *arena) {
    struct input left = draw_input(arena), right = draw_input(arena);
    bool is_full = draw_bool(), right_met[ROWS_MAX] = {0};
    const char *rows = "";
    for (size_t l = 0; l < left.count; l++) {
        bool met = false;
        for (size_t r = 0; r < right.count; r++) {
            if (left.keys[l] != right.keys[r] || keys[left.keys[l]].has_null) continue;
            rows = arena_printf(arena, "%s %zu|%zu", rows, l, r);
            met = right_met[r] = true;
        }
        if (is_full && !met) rows = arena_printf(arena, "%s %zu|null", rows, l);
    }
    for (size_t r = 0; r < right.count; r++)
        if (is_full && !right_met[r]) rows = arena_printf(arena, "%s null|%zu", rows, r);
    expect_rows(client,
                arena_printf(arena,
                             "SELECT l.id, r.id FROM %s l\n%sJOIN %s r\nUSING (a, b) ORDER BY 1, 2",
                             left.sql, is_full ? "FULL " : "", right.sql),
                rows);
}

static void check_grouping(struct client *client, struct arena *arena) {
    struct input input = draw_input(arena);
    size_t hidden = draw_below(ROWS_MAX);
    bool counted[ARRAY_LEN(keys)] = {0};
    const char *rows = "";
    for (size_t first = 0; first < input.count; first++) {
        size_t count = 0, sum = 0;
        if (first == hidden || counted[input.keys[first]]) continue;
        counted[input.keys[first]] = true;
        for (size_t i = first; i < input.count; i++)
            if (i != hidden && input.keys[i] == input.keys[first]) count++, sum += i;
        rows = arena_printf(arena, "%s %zu|%zu|%zu", rows, first, count, sum);
    }
    expect_rows(client,
                arena_printf(arena,
                             "SELECT min(id), count(*), sum(id) FROM %s t\n"
                             "WHERE id <> %zu GROUP BY a, b ORDER BY 1",
                             input.sql, hidden),
                rows);
}

static void repeat(struct client *client, void (*check)(struct client *, struct arena *)) {
    struct arena arena;
    arena_init(&arena, 0);
    for (size_t i = 0; draw_more(i, 60); i++)
        check(client, &arena);
    arena_deinit(&arena);
}

static void check_joins(struct client *client) { repeat(client, check_join); }
static void check_groupings(struct client *client) { repeat(client, check_grouping); }

PROPERTY_TEST("hash-join.1", 1, any_join_returns_the_pairs_that_nested_loops_would, 8) {
    fixture_test(check_joins);
}

PROPERTY_TEST("hash-join.3", 2, any_grouping_puts_together_the_selected_rows_with_equal_keys, 8) {
    fixture_test(check_groupings);
}

/* Every key from 0 to modulus - 1 occurs `times` times, except for `missing`, which is NULL. */
static void check_spilling(struct client *client) {
    int64_t modulus = draw_i64(1, 3000), times = draw_i64(1, 3);
    int64_t missing = draw_i64(0, modulus - 1), sum = modulus * (modulus - 1) / 2 - missing;
    struct arena arena;
    arena_init(&arena, 0);
    const char *rows =
        arena_printf(&arena,
                     "(SELECT nullif(n %% %" PRId64 ", %" PRId64 ") AS k, lpad('', 50) AS pad\n"
                     "FROM generate_series(1, 2 * %" PRId64 ") n WHERE n <= %" PRId64 " OFFSET 0)",
                     modulus, missing, modulus * times, modulus * times);
    note("SET work_mem = '64kB'");
    query_succeeds(client, "SET work_mem = '64kB'");
    query_returns(client,
                  arena_printf(&arena,
                               "SELECT count(*), coalesce(sum(k), 0), min(size), max(size) FROM\n"
                               "(SELECT k, count(*) AS size FROM %s t GROUP BY k, pad) g",
                               rows),
                  arena_printf(&arena, "%" PRId64 "|%" PRId64 "|%" PRId64 "|%" PRId64, modulus, sum,
                               times, times));
    query_returns(client,
                  arena_printf(&arena,
                               "SELECT count(*), coalesce(sum(k), 0) FROM %s l\n"
                               "FULL JOIN %s r USING (k, pad)",
                               rows, rows),
                  arena_printf(&arena, "%" PRId64 "|%" PRId64,
                               (modulus - 1) * times * times + 2 * times, sum * times * times));
    arena_deinit(&arena);
}

PROPERTY_TEST("hash-join.4", 3, any_join_or_grouping_has_the_same_result_if_it_spills, 5) {
    fixture_test(check_spilling);
}

/* ---- partitions, whose few rows stay in the tapes' buffers ----------------------------------- */

struct splitter {
    struct exec_fixture f;
    struct sql_spill_space space;
    struct sql_exec exec;
    struct sql_node node;
    struct sql_partitions parts;
    struct sql_partition split[SQL_SPILL_WAYS];
    struct sql_column column;
    const struct sql_column *key;
    struct sql_row_store store;
    struct sql_row_index index;
};

static void open_splitter(struct splitter *s) {
    static enum sql_type type = SQL_INT4;
    *s = (struct splitter){.node.exec = &s->exec, .parts.node = &s->node, .key = &s->column};
    exec_fixture_init(&s->f, 1, 0);
    s->exec = (struct sql_exec){.memory = &s->f.memory,
                                .spill = {.space = &s->space, .memory = &s->f.memory}};
    arena_init_from(&s->exec.arena, &s->f.memory);
    sql_column_init(&s->column, &s->f.arena, type, SQL_BATCH_ROWS);
    sql_row_store_init(&s->store, &s->f.arena, &type, 1);
    sql_row_index_init(&s->index, &s->f.arena);
    for (size_t side = 0; side < SQL_SIDES; side++)
        s->parts.sides[side] = (struct sql_keyed_rows){.column_count = 1,
                                                       .key_count = 1,
                                                       .types = &type,
                                                       .batch.columns = &s->column,
                                                       .keys = &s->key};
}

static void close_splitter(struct splitter *s) {
    sql_spill_deinit(&s->exec.spill);
    arena_deinit(&s->exec.arena);
    exec_fixture_deinit(&s->f);
}

static void begin_split(struct splitter *s, uint32_t level) {
    s->parts.split = s->split;
    s->parts.current.level = level - 1;
    for (size_t way = 0; way < SQL_SPILL_WAYS; way++)
        s->split[way] = (struct sql_partition){.level = level};
}

/* Frees the tapes, and returns a bit for each partition that had one. */
static unsigned end_split(struct splitter *s, enum sql_side side) {
    unsigned ways = 0;
    for (size_t way = 0; way < SQL_SPILL_WAYS; way++) {
        assert_holds(3, !s->split[way].tapes[SQL_SIDES - 1 - side], "the other side has a tape");
        if (s->split[way].tapes[side]) ways |= 1u << way;
        sql_tape_free(s->split[way].tapes[side]);
    }
    return ways;
}

static int way_of(struct splitter *s, uint32_t level, enum sql_side side, uint64_t hash) {
    begin_split(s, level);
    assert_status(STATUS_OK, sql_partitions_put(&s->parts, side, &s->column, 0, hash, &s->f.error));
    unsigned ways = end_split(s, side);
    assert_holds(3, __builtin_popcount(ways) == 1, "one row has made %d tapes at level %u",
                 __builtin_popcount(ways), level);
    return __builtin_ctz(ways);
}

RANDOM_TEST("hash-join.4", 4, each_level_divides_the_partitions_of_every_earlier_one) {
    struct splitter s;
    struct prng prng;
    uint64_t pairs[LEVELS + 1][LEVELS + 1] = {0}; /* a bit for each pair of partitions */
    prng_seed(&prng, graded_seed(1));
    open_splitter(&s);
    for (size_t i = 0; i < HASHES; i++) {
        uint64_t hash = prng_u64(&prng);
        int ways[LEVELS + 1];
        for (uint32_t level = 1; level <= LEVELS; level++) {
            ways[level] = way_of(&s, level, SQL_LEFT, hash);
            assert_holds(3, i >= 8 || ways[level] == way_of(&s, level, SQL_RIGHT, hash),
                         "at level %u the two sides put one hash in different partitions", level);
            for (uint32_t earlier = 1; earlier < level; earlier++)
                pairs[level][earlier] |= UINT64_C(1) << (ways[earlier] * 8 + ways[level]);
        }
    }
    for (uint32_t level = 2; level <= LEVELS; level++)
        for (uint32_t earlier = 1; earlier < level; earlier++)
            assert_holds(4, __builtin_popcountll(pairs[level][earlier]) > 40,
                         "levels %u and %u together divide %d random hashes into only %d of 64 "
                         "parts: each must use three bits of its own",
                         earlier, level, HASHES, __builtin_popcountll(pairs[level][earlier]));
    close_splitter(&s);
}

TEST("hash-join.4", 0, deferring_a_row_counts_as_work_and_notices_a_cancellation) {
    struct splitter s;
    open_splitter(&s);
    begin_split(&s, 1);
    s.f.pace.status = STATUS_CANCELLED;
    assert_status(STATUS_CANCELLED,
                  sql_partitions_put(&s.parts, SQL_LEFT, &s.column, 0, 0, &s.f.error));
    (void)end_split(&s, SQL_LEFT);
    close_splitter(&s);
}

/* Each letter is the key of a row. The pass splits after the first batch. */
static void check_pass(struct slice first, struct slice second, enum sql_side side) {
    struct splitter s;
    char groups[2 * ROWS_MAX + 1] = "";
    bool defers = false;
    open_splitter(&s);
    note("the keys %s are placed, the pass splits, and then %s", quoted(first), quoted(second));
    for (uint32_t row = 0; row < first.len + second.len; row++) {
        char key = (char)(row < first.len ? first.data[row] : second.data[row - first.len]);
        uint32_t number = 12345;
        if (row == first.len) begin_split(&s, 1);
        if (row < first.len && !strchr(groups, key)) groups[strlen(groups)] = key;
        const char *group = strchr(groups, key);
        defers |= !group;
        s.column.integers[row] = (uint8_t)key;
        assert_status(STATUS_OK, sql_partitions_place(&s.parts, side, &s.store, &s.index, row,
                                                      &number, &s.f.error));
        assert_holds(4, number == (group ? (uint32_t)(group - groups) : SQL_ROW_NONE),
                     "row %u, with the key %c, gets the group %d instead of %d (-1: none)", row,
                     key, (int)number, group ? (int)(group - groups) : -1);
    }
    assert_model(4, strlen(groups), s.store.row_count);
    assert_holds(3, (end_split(&s, side) != 0) == defers, "%s",
                 defers ? "a row without a group was not deferred" : "a placed row was deferred");
    close_splitter(&s);
}

TEST("hash-join.4", 4, the_worked_trace_of_the_hash_join_lesson_holds) {
    check_pass(SLICE_LITERAL("aba"), SLICE_LITERAL("cbdc"), SQL_LEFT);
}

PROPERTY_TEST("hash-join.4", 4, after_any_split_only_rows_with_new_keys_are_deferred, 100) {
    struct slice first = draw_slice(ROWS_MAX, "abcd"), second = draw_slice(ROWS_MAX, "abcd");
    check_pass(first, second, draw_bool() ? SQL_RIGHT : SQL_LEFT);
}
