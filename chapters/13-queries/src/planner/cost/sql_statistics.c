/* sql_statistics.c - a sample, sorted, is most of what a planner wants to know. */
#include "sql_statistics.h"

#include <stdlib.h>

#include "row_codec.h"
#include "sql_examples.h"

enum {
    SAMPLE_ROWS = 3000,
    SAMPLE_VALUES = 300000,
    SPREAD = 100,
    VALUE_BYTES_MAX = 64,
    LONG_BYTES = 1024
};

void sql_statistics_put(struct buf *out, const struct sql_datum *value) {
    size_t start = out->len;
    struct sql_datum cut = *value;
    /* The key of a long array or document takes long to make; any bytes of it will do here. */
    if (sql_type_storage(cut.type) == SQL_STORE_BYTES && sql_datum_steps(value) > LONG_BYTES)
        cut = sql_datum_text(SQL_BYTEA, slice_of(value->text.data, VALUE_BYTES_MAX));
    row_key_put(out, &cut);
    if (out->len - start > VALUE_BYTES_MAX) out->len = start + VALUE_BYTES_MAX;
}

/* ---- collecting ------------------------------------------------------------------------------ */

void sql_sample_init(struct sql_sample *sample, struct arena *arena, uint32_t column_count,
                     uint64_t seed) {
    *sample = (struct sql_sample){.arena = arena, .column_count = column_count};
    uint32_t fitting = SAMPLE_VALUES / column_count;
    sample->capacity = fitting < SAMPLE_ROWS ? fitting : SAMPLE_ROWS;
    sample->values = ARENA_ARRAY(arena, struct slice, (size_t)sample->capacity * column_count);
    prng_seed(&sample->prng, seed);
}

static void keep(struct sql_sample *sample, uint64_t place, const struct sql_batch *rows,
                 uint32_t row) {
    struct slice *values = sample->values + place * sample->column_count;
    struct buf bytes = BUF_INIT;
    for (uint32_t c = 0; c < sample->column_count; c++) {
        struct sql_datum value = sql_column_get(&rows->columns[c], row);
        buf_clear(&bytes);
        if (!value.is_null) sql_statistics_put(&bytes, &value);
        values[c] = arena_dup_slice(sample->arena, buf_slice(&bytes));
    }
    buf_deinit(&bytes);
    sql_examples_keep(sample, place, rows, row);
}

void sql_sample_add(struct sql_sample *sample, const struct sql_batch *rows) {
    for (uint32_t i = 0; i < sql_batch_rows(rows); i++) {
        uint64_t place = sample->rows++;
        if (place >= sample->capacity) place = prng_below(&sample->prng, sample->rows);
        if (place < sample->capacity) keep(sample, place, rows, sql_selected(rows->selection, i));
    }
}

static int compare_slices(const void *a, const void *b) {
    return slice_compare(*(const struct slice *)a, *(const struct slice *)b);
}

/* Those that differ in the whole table, given how many do in the sample, and how many stand there
 * once: Haas and Stokes (1998), their Duj1, as PostgreSQL has it. */
static double estimate_distinct(const struct slice *sorted, uint32_t count, double total) {
    double different = 0;
    double once = 0;
    for (uint32_t i = 0; i < count;) {
        uint32_t next = i + 1;
        while (next < count && slice_equal(sorted[next], sorted[i]))
            next++;
        different++;
        once += next == i + 1;
        i = next;
    }
    double estimate = count * different / (count - once + once * count / total);
    return estimate > total ? total : estimate < 1 ? 1 : estimate;
}

struct sql_column_statistics *sql_sample_column(struct sql_sample *sample, uint32_t column) {
    struct sql_column_statistics *out = ARENA_NEW(sample->arena, struct sql_column_statistics);
    uint32_t kept = sample->rows < sample->capacity ? (uint32_t)sample->rows : sample->capacity;
    struct slice *sorted = ARENA_ARRAY(sample->arena, struct slice, kept + 1);
    uint32_t count = 0;
    for (uint32_t i = 0; i < kept; i++) {
        struct slice value = sample->values[(size_t)i * sample->column_count + column];
        if (value.len > 0) sorted[count++] = value;
    }
    out->nulls = kept == 0 ? 0 : 1 - (double)count / kept;
    if (count == 0) return out;
    qsort(sorted, count, sizeof(*sorted), compare_slices);
    out->distinct = estimate_distinct(sorted, count, (double)sample->rows * (1 - out->nulls));
    out->spread_count = count < SPREAD ? count : SPREAD;
    struct slice *spread = ARENA_ARRAY(sample->arena, struct slice, out->spread_count);
    for (uint32_t i = 0; i < out->spread_count; i++)
        spread[i] = sorted[(size_t)(2 * i + 1) * count / (2 * out->spread_count)];
    out->spread = spread;
    out->examples = sql_examples_of(sample, column);
    return out;
}

/* ---- conditions ------------------------------------------------------------------------------ */

/* The rows whose values are common. */
static double common_fraction(const struct sql_column_statistics *column) {
    const struct slice *spread = column->spread;
    uint32_t repeated = 0;
    for (uint32_t i = 0; i < column->spread_count; i++) {
        repeated += (i > 0 && slice_equal(spread[i], spread[i - 1])) ||
                    (i + 1 < column->spread_count && slice_equal(spread[i], spread[i + 1]));
    }
    return (double)repeated / column->spread_count;
}

/* How many of the spread are below the value, and how many are it. */
static void place(const struct sql_column_statistics *column, const struct sql_datum *value,
                  uint32_t *below, uint32_t *equal) {
    struct buf bytes = BUF_INIT;
    sql_statistics_put(&bytes, value);
    *below = *equal = 0;
    for (uint32_t i = 0; i < column->spread_count; i++) {
        int order = slice_compare(column->spread[i], buf_slice(&bytes));
        *below += order < 0;
        *equal += order == 0;
    }
    buf_deinit(&bytes);
}

double sql_statistics_equal(const struct sql_column_statistics *column,
                            const struct sql_datum *value) {
    uint32_t below;
    uint32_t equal = 0;
    double share = 1;
    if (column->spread_count == 0) return 0;
    if (value != NULL) {
        place(column, value, &below, &equal);
        share = equal > 1 ? (double)equal / column->spread_count : 1 - common_fraction(column);
    }
    if (equal <= 1) share /= column->distinct;
    return share * (1 - column->nulls);
}

double sql_statistics_below(const struct sql_column_statistics *column,
                            const struct sql_datum *value) {
    uint32_t below;
    uint32_t equal;
    if (column->spread_count == 0) return 0;
    place(column, value, &below, &equal);
    return (below + equal / 2.0) / column->spread_count * (1 - column->nulls);
}
