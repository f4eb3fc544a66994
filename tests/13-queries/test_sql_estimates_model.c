/* test_sql_estimates_model.c - the formulas of lesson 13.d, for generated samples and
 * histograms. */
#include <inttypes.h>
#include <math.h>

#include "mem.h"
#include "property.h"
#include "sql_statistics.h"

enum { VALUES = 6, ENTRIES_MAX = 12 };

static void expect_near(int invariant, const char *what, double expected, double actual) {
    assert_holds(invariant, fabs(actual - expected) <= 1e-6 * expected, "%s is %g instead of %g",
                 what, actual, expected);
}

PROPERTY_TEST("statistics.1", 2, any_sample_gives_the_estimate_of_haas_and_stokes, 300) {
    struct arena arena;
    struct sql_sample sample;
    struct sql_batch batch;
    const char *text = "";
    unsigned counts[VALUES] = {0}, n = 0;
    double d = 0, f = 0;
    arena_init(&arena, 0);
    sql_sample_init(&sample, &arena, 1, 1);
    sql_batch_init(&batch, &arena, &(enum sql_type){SQL_INT4}, 1, 1);
    sql_batch_set_rows(&batch, 1);
    do {
        size_t value = draw_below(VALUES);
        batch.columns[0].integers[0] = (int64_t)value;
        sql_sample_add(&sample, &batch);
        text = arena_printf(&arena, "%s %zu", text, value);
        counts[value]++;
    } while (draw_more(++n, ENTRIES_MAX));
    for (size_t value = 0; value < VALUES; value++) {
        d += counts[value] > 0;
        f += counts[value] == 1;
    }
    sample.capacity = n;
    sample.rows = draw_u64(n, draw_bool() ? UINT64_C(1) << 40 : 100);
    note("the sample%s, out of %" PRIu64 " rows", text, sample.rows);
    expect_near(2, "the estimate", n * d / (n - f + f * n / (double)sample.rows),
                sql_sample_column(&sample, 0)->distinct);
    arena_deinit(&arena);
}

/* `entries` are ascending. */
static struct sql_column_statistics histogram_of(struct arena *arena, const int *entries,
                                                 uint32_t count, double nulls, double distinct) {
    struct slice *spread = ARENA_ARRAY(arena, struct slice, count + 1);
    const char *text = "";
    for (uint32_t i = 0; i < count; i++) {
        struct sql_datum value = sql_datum_int(SQL_INT4, entries[i]);
        struct buf bytes = BUF_INIT;
        sql_statistics_put(&bytes, &value);
        spread[i] = arena_dup_slice(arena, buf_slice(&bytes));
        text = arena_printf(arena, "%s %d", text, entries[i]);
        buf_deinit(&bytes);
    }
    note("a column with nulls = %g, distinct = %g and the histogram [%s ]", nulls, distinct, text);
    return (struct sql_column_statistics){nulls, distinct, spread, count, SLICE_EMPTY};
}

static double below(const struct sql_column_statistics *column, int number) {
    struct sql_datum value = sql_datum_int(SQL_INT4, number);
    return sql_statistics_below(column, &value);
}

static double equal(const struct sql_column_statistics *column, int number) {
    struct sql_datum value = sql_datum_int(SQL_INT4, number);
    return sql_statistics_equal(column, &value);
}

TEST("statistics.3", 1, the_worked_trace_of_the_statistics_lesson_holds) {
    static const int entries[] = {1, 4, 7, 7, 7, 7, 12, 20, 31, 45};
    struct arena arena;
    arena_init(&arena, 0);
    struct sql_column_statistics column = histogram_of(&arena, entries, 10, 0.2, 50);
    expect_near(1, "the selectivity of x < 15", 0.56, below(&column, 15));
    expect_near(1, "the selectivity of x < 7", 0.32, below(&column, 7));
    expect_near(1, "the selectivity of x = 7", 0.32, equal(&column, 7));
    expect_near(1, "the selectivity of x = 12", 0.0096, equal(&column, 12));
    expect_near(1, "the selectivity of x = $1", 0.016, sql_statistics_equal(&column, NULL));
    arena_deinit(&arena);
}

static void check_selectivities(bool of_equalities) {
    struct arena arena;
    int entries[VALUES * 3], number = (int)draw_below(VALUES + 2) - 1;
    uint32_t count = 0;
    double lower = 0, same = 0, rare = 0;
    for (int value = 0; value < VALUES; value++) {
        size_t times = draw_bool() ? draw_below(4) : 0;
        for (size_t i = 0; i < times; i++)
            entries[count++] = value;
        if (value < number) lower += (double)times;
        if (value == number) same = (double)times;
        rare += times == 1;
    }
    double values = count > 0 ? 1 - (double)draw_below(4) / 4 : 0; /* the rows that are not NULL */
    double distinct = count > 0 ? VALUES + (double)draw_below(100) / 2 : 0;
    double entry = count > 0 ? values / count : 0;
    arena_init(&arena, 0);
    struct sql_column_statistics column =
        histogram_of(&arena, entries, count, 1 - values, distinct);
    note("v = %d", number);
    if (of_equalities) {
        expect_near(1, "the selectivity of x = v",
                    same > 1 || count == 0 ? same * entry : rare * entry / distinct,
                    equal(&column, number));
        expect_near(1, "the selectivity of x = $1", count > 0 ? values / distinct : 0,
                    sql_statistics_equal(&column, NULL));
    } else {
        expect_near(1, "the selectivity of x < v", (lower + same / 2) * entry,
                    below(&column, number));
    }
    arena_deinit(&arena);
}

PROPERTY_TEST("statistics.2", 1, any_histogram_gives_the_fraction_below_a_value, 500) {
    check_selectivities(false);
}

PROPERTY_TEST("statistics.3", 1, any_histogram_gives_the_fraction_of_common_rare_and_unknown_values,
              500) {
    check_selectivities(true);
}
