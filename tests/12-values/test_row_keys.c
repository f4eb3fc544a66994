/* test_row_keys.c - the bytes of a key column sort as its values do. Values are written as text,
 * and NULL as "NULL". */
#include "row_codec.h"

#include "harness.h"
#include "mem.h"

typedef void key_writer(struct buf *out, const struct sql_datum *value);

/* What a test makes lives as long as its process. */
static struct arena arena;
static struct row_order order;

static void put_in_order(struct buf *out, const struct sql_datum *value) {
    row_key_put_ordered(out, value, order);
}

struct sample {
    const char *text;
    struct sql_datum value;
    struct slice key;
    const char *shown; /* the key in hex, and the value */
};

static struct sample sample_of(key_writer *put, enum sql_type type, const char *text) {
    static bool begun;
    if (!begun) arena_init(&arena, 0);
    begun = true;
    struct sample sample = {.text = text, .value = sql_datum_null(type), .shown = "  "};
    struct sql_error error;
    struct buf key = BUF_INIT;
    if (strcmp(text, "NULL") != 0)
        assert_status(STATUS_OK, sql_datum_parse(&arena, NULL, SQL_TYPED(type),
                                                 slice_of_string(text), &sample.value, &error));
    put(&key, &sample.value);
    sample.key = arena_dup_slice(&arena, buf_slice(&key));
    buf_deinit(&key);
    for (size_t i = 0; i < sample.key.len; i++)
        sample.shown = arena_printf(&arena, "%s%02x ", sample.shown, sample.key.data[i]);
    sample.shown = arena_printf(&arena, "%s  (%s)", sample.shown, text);
    return sample;
}

/* `texts` ends with a null pointer. Each value comes before the next. */
static void expect_order(key_writer *put, enum sql_type type, const char *const *texts) {
    for (; texts[1]; texts++) {
        struct sample a = sample_of(put, type, texts[0]), b = sample_of(put, type, texts[1]);
        if (slice_compare(a.key, b.key) >= 0)
            fail_msg("(%s) comes before (%s), but its key does not:\n%s\n%s", a.text, b.text,
                     a.shown, b.shown);
    }
}

static void expect_same_key(enum sql_type type, const char *one, const char *other) {
    struct sample a = sample_of(row_key_put, type, one), b = sample_of(row_key_put, type, other);
    if (!slice_equal(a.key, b.key))
        fail_msg(
            "(%s) equals (%s), but their keys differ, so a unique index would take both:\n%s\n%s",
            one, other, a.shown, b.shown);
}

static void expect_an_end(enum sql_type type, const char *shorter, const char *longer) {
    struct sample a = sample_of(row_key_put, type, shorter),
                  b = sample_of(row_key_put, type, longer);
    if (slice_has_prefix(b.key, a.key))
        fail_msg("the key of (%s) is the beginning of that of (%s), so the next column would be "
                 "compared with the rest of this one:\n%s\n%s",
                 shorter, longer, a.shown, b.shown);
}

static void expect_read_back(key_writer *put, enum sql_type type, const char *text) {
    struct sample sample = sample_of(put, type, text);
    struct reader reader = reader_of(sample.key);
    struct sql_datum read = row_key_get_ordered(&reader, type, order, &arena);
    if (!reader_done(&reader) || read.is_null != sample.value.is_null ||
        (!read.is_null && sql_datum_compare(&read, &sample.value) != 0))
        fail_msg("a scan cannot read (%s) back: the key is not laid out as the lesson says:\n%s",
                 text, sample.shown);
}

#define VALUES(...) ((const char *const[]){__VA_ARGS__, NULL})

/* ---- row_key_put ----------------------------------------------------------------------------- */

TEST("1.1", 1, integers_sort_by_value_on_both_sides_of_zero) {
    expect_order(row_key_put, SQL_INT8,
                 VALUES("0", "9", "10", "255", "256", "9223372036854775807"));
    expect_order(row_key_put, SQL_INT8, VALUES("-9223372036854775808", "-256", "-2", "-1", "0"));
}

TEST("1.1", 1, a_text_sorts_by_its_letters_and_not_by_its_length) {
    expect_order(row_key_put, SQL_TEXT, VALUES("", "a", "aa", "b", "z", "\xC3\xA9"));
    expect_order(row_key_put, SQL_BYTEA, VALUES("\\x61", "\\x6100", "\\x610000", "\\x6101"));
}

TEST("1.1", 3, a_text_has_an_end_that_no_longer_text_has) {
    expect_an_end(SQL_TEXT, "flint", "flint-grey");
    expect_an_end(SQL_BYTEA, "\\x61", "\\x6100");
    expect_an_end(SQL_BYTEA, "\\x61", "\\x610001");
}

TEST("1.1", 1, floats_booleans_and_intervals_sort_by_value) {
    expect_order(row_key_put, SQL_FLOAT8,
                 VALUES("-Infinity", "-2", "-1", "0", "0.5", "1e300", "NaN"));
    expect_order(row_key_put, SQL_BOOL, VALUES("false", "true"));
    expect_order(row_key_put, SQL_INTERVAL,
                 VALUES("-1 hour", "1 hour", "23 hours", "1 day", "1 month", "31 days"));
}

TEST("1.1", 1, null_comes_after_every_value) {
    expect_order(row_key_put, SQL_INT8, VALUES("9223372036854775807", "NULL"));
    expect_order(row_key_put, SQL_BYTEA, VALUES("\\xffff", "NULL"));
}

TEST("1.1", 2, equal_values_that_are_written_differently_have_one_key) {
    expect_same_key(SQL_FLOAT8, "0", "-0");
    expect_same_key(SQL_INTERVAL, "1 day", "24 hours");
    expect_same_key(SQL_BPCHAR, "a", "a  ");
}

TEST("1.1", 0, a_scan_reads_a_value_back_from_its_key) {
    expect_read_back(row_key_put, SQL_INT4, "-7");
    expect_read_back(row_key_put, SQL_INT4, "NULL");
    expect_read_back(row_key_put, SQL_TEXT, "slate");
    expect_read_back(row_key_put, SQL_BOOL, "true");
    expect_read_back(row_key_put, SQL_FLOAT8, "-1.5");
    expect_read_back(row_key_put, SQL_INTERVAL, "1 day -1 hour");
}

/* ---- row_key_put_ordered --------------------------------------------------------------------- */

TEST("1.2", 1, a_descending_column_has_the_larger_value_first) {
    order.descending = true;
    expect_order(put_in_order, SQL_INT4, VALUES("256", "1", "0", "-1"));
    expect_order(put_in_order, SQL_TEXT, VALUES("b", "aa", "a", ""));
    expect_read_back(put_in_order, SQL_TEXT, "slate");
}

TEST("1.2", 1, in_an_ascending_column_null_is_first_or_last_as_asked) {
    expect_order(put_in_order, SQL_INT4, VALUES("-1", "1", "NULL"));
    order.nulls_first = true;
    expect_order(put_in_order, SQL_INT4, VALUES("NULL", "-1", "1"));
}

TEST("1.2", 1, in_a_descending_column_null_is_first_or_last_as_asked) {
    order.descending = true;
    expect_order(put_in_order, SQL_INT4, VALUES("1", "-1", "NULL"));
    expect_read_back(put_in_order, SQL_INT4, "NULL");
    order.nulls_first = true;
    expect_order(put_in_order, SQL_INT4, VALUES("NULL", "1", "-1"));
}

TEST("1.2", 0, a_column_leaves_those_before_it_alone) {
    const char *const texts[] = {"7", "NULL"};
    order.descending = true;
    for (size_t i = 0; i < ARRAY_LEN(texts); i++) {
        struct sample alone = sample_of(put_in_order, SQL_INT4, texts[i]);
        struct buf key = BUF_INIT;
        buf_append_string(&key, "earlier");
        put_in_order(&key, &alone.value);
        if (!slice_has_prefix(buf_slice(&key), SLICE_LITERAL("earlier")))
            fail_msg("appending (%s) as a descending column has changed the columns before it",
                     texts[i]);
        assert_slice_equal(alone.key, slice_from(buf_slice(&key), strlen("earlier")));
        buf_deinit(&key);
    }
}

/* ---- decimals -------------------------------------------------------------------------------- */

TEST("1.2", 1, decimals_above_zero_sort_by_weight_and_then_by_digits) {
    expect_order(row_key_put, SQL_NUMERIC,
                 VALUES("0", "1e-9", "0.5", "1", "1.5", "2", "255", "256", "9999", "10000",
                        "Infinity", "NaN"));
}

TEST("1.2", 1, below_zero_the_larger_magnitude_comes_first) {
    expect_order(row_key_put, SQL_NUMERIC,
                 VALUES("-Infinity", "-10000", "-9999", "-2", "-1.5", "-1", "-0.5", "0"));
}

TEST("1.2", 3, a_zero_digit_is_not_the_end_of_a_decimal) {
    expect_an_end(SQL_NUMERIC, "1", "1.00000001");
    expect_an_end(SQL_NUMERIC, "-1", "-1.00000001");
}

TEST("1.2", 2, zeros_behind_the_point_change_no_key) {
    expect_same_key(SQL_NUMERIC, "1.5", "1.50000");
    expect_same_key(SQL_NUMERIC, "0", "0.00");
}

TEST("1.2", 0, the_worked_trace_of_lesson_1_holds) {
    assert_string_equal("  01 61 62 00 01   (ab)", sample_of(put_in_order, SQL_TEXT, "ab").shown);
    assert_string_equal("  01 7f ff ff ff ff ff ff fe   (-2)",
                        sample_of(put_in_order, SQL_INT4, "-2").shown);
    assert_string_equal("  01 04 80 01 00 02 09 2a 17 71 00 00   (12345.6)",
                        sample_of(put_in_order, SQL_NUMERIC, "12345.6").shown);
    order.descending = true;
    assert_string_equal("  fe 80 00 00 00 00 00 00 01   (-2)",
                        sample_of(put_in_order, SQL_INT4, "-2").shown);
}

TEST("1.2", 0, a_scan_reads_a_decimal_back_from_its_key) {
    expect_read_back(row_key_put, SQL_NUMERIC, "12345.6");
    expect_read_back(row_key_put, SQL_NUMERIC, "-0.00012");
    expect_read_back(row_key_put, SQL_NUMERIC, "0");
    expect_read_back(row_key_put, SQL_NUMERIC, "NaN");
}
