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

/* `bytes` is the whole key in hex, marker included. */
static void expect_key(enum sql_type type, const char *text, const char *bytes, const char *rule) {
    struct sample sample = sample_of(row_key_put, type, text);
    if (strcmp(sample.shown, arena_printf(&arena, "  %s   (%s)", bytes, text)) != 0)
        fail_msg("%s. The key, with its marker, is\n%s\nand should be\n  %s", rule, sample.shown,
                 bytes);
}

/* ---- integers -------------------------------------------------------------------------------- */

TEST("keys.1", 1, an_integer_begins_with_its_most_significant_byte) {
    struct sample low = sample_of(row_key_put, SQL_INT8, "255");
    struct sample high = sample_of(row_key_put, SQL_INT8, "256");
    if (slice_compare(low.key, high.key) >= 0)
        fail_msg("the key of 255 does not come before that of 256: the most significant byte must "
                 "be first:\n%s\n%s",
                 low.shown, high.shown);
}

TEST("keys.1", 1, integers_sort_by_value_on_both_sides_of_zero) {
    expect_order(row_key_put, SQL_INT8,
                 VALUES("0", "9", "10", "255", "256", "9223372036854775807"));
    expect_key(SQL_INT8, "0", "01 80 00 00 00 00 00 00 00",
               "to sort after the negative integers, the others need the top bit of 64 set");
    expect_key(SQL_INT8, "-1", "01 7f ff ff ff ff ff ff ff",
               "a negative integer has its top bit cleared, and keeps all its other bits");
    expect_order(row_key_put, SQL_INT8, VALUES("-9223372036854775808", "-256", "-2", "-1", "0"));
}

/* ---- strings --------------------------------------------------------------------------------- */

TEST("keys.2", 3, a_text_has_an_end_that_no_longer_text_has) {
    expect_an_end(SQL_TEXT, "flint", "flint-grey");
    expect_key(SQL_TEXT, "ab", "01 61 62 00 01",
               "a string ends with the terminator 00 01, which the returned length includes");
    expect_key(SQL_TEXT, "", "01 00 01", "an empty string has a terminator too");
}

TEST("keys.2", 3, a_zero_byte_is_not_mistaken_for_the_terminator) {
    expect_key(SQL_BYTEA, "\\x610062", "01 61 00 ff 62 00 01",
               "a zero byte is written as 00 ff, and the string continues after it");
    expect_key(SQL_BYTEA, "\\x0000", "01 00 ff 00 ff 00 01",
               "every zero byte is written as 00 ff, also the first and the last");
    expect_key(SQL_BYTEA, "\\x01ff", "01 01 ff 00 01", "only a zero byte is escaped");
    expect_an_end(SQL_BYTEA, "\\x61", "\\x6100");
    expect_an_end(SQL_BYTEA, "\\x61", "\\x610001");
}

TEST("keys.2", 1, a_text_sorts_by_its_letters_and_not_by_its_length) {
    expect_order(row_key_put, SQL_TEXT, VALUES("", "a", "aa", "b", "z", "\xC3\xA9"));
    expect_order(row_key_put, SQL_BYTEA, VALUES("\\x61", "\\x6100", "\\x610000", "\\x6101"));
}

/* ---- the other types, some of which are built from these two --------------------------------- */

TEST("keys.2", 1, floats_booleans_and_intervals_sort_by_value) {
    expect_order(row_key_put, SQL_FLOAT8,
                 VALUES("-Infinity", "-2", "-1", "0", "0.5", "1e300", "NaN"));
    expect_order(row_key_put, SQL_BOOL, VALUES("false", "true"));
    expect_order(row_key_put, SQL_INTERVAL,
                 VALUES("-1 hour", "1 hour", "23 hours", "1 day", "1 month", "31 days"));
}

TEST("keys.2", 1, null_comes_after_every_value) {
    expect_order(row_key_put, SQL_INT8, VALUES("9223372036854775807", "NULL"));
    expect_order(row_key_put, SQL_BYTEA, VALUES("\\xffff", "NULL"));
}

TEST("keys.2", 2, equal_values_that_are_written_differently_have_one_key) {
    expect_same_key(SQL_FLOAT8, "0", "-0");
    expect_same_key(SQL_INTERVAL, "1 day", "24 hours");
    expect_same_key(SQL_BPCHAR, "a", "a  ");
    expect_same_key(SQL_NUMERIC, "1.5", "1.50000");
    expect_same_key(SQL_NUMERIC, "0", "0.00");
}

TEST("keys.2", 0, a_scan_reads_a_value_back_from_its_key) {
    expect_read_back(row_key_put, SQL_INT4, "-7");
    expect_read_back(row_key_put, SQL_INT4, "NULL");
    expect_read_back(row_key_put, SQL_TEXT, "slate");
    expect_read_back(row_key_put, SQL_BOOL, "true");
    expect_read_back(row_key_put, SQL_FLOAT8, "-1.5");
    expect_read_back(row_key_put, SQL_INTERVAL, "1 day -1 hour");
}

/* ---- row_key_put_ordered --------------------------------------------------------------------- */

/* NULL and a value, in the current order. */
static void expect_null_in_its_place(void) {
    struct sample null = sample_of(put_in_order, SQL_INT4, "NULL");
    struct sample one = sample_of(put_in_order, SQL_INT4, "1");
    if ((slice_compare(null.key, one.key) < 0) != order.nulls_first)
        fail_msg("with descending = %d and nulls_first = %d, NULL is at the wrong end%s:\n%s\n%s",
                 order.descending, order.nulls_first,
                 order.descending ? ". The inversion also moves its marker to the other end" : "",
                 null.shown, one.shown);
}

TEST("keys.3", 1, a_descending_column_has_the_larger_value_first) {
    order.descending = true;
    if (sample_of(put_in_order, SQL_INT4, "1").key.data[0] != 0xfe)
        fail_msg("a descending value begins with fe: its marker is inverted too:\n%s",
                 sample_of(put_in_order, SQL_INT4, "1").shown);
    expect_order(put_in_order, SQL_INT4, VALUES("256", "1", "0", "-1"));
    expect_order(put_in_order, SQL_TEXT, VALUES("b", "aa", "a", ""));
    expect_read_back(put_in_order, SQL_TEXT, "slate");
}

TEST("keys.3", 1, in_an_ascending_column_null_is_first_or_last_as_asked) {
    expect_null_in_its_place();
    expect_order(put_in_order, SQL_INT4, VALUES("-1", "1", "NULL"));
    order.nulls_first = true;
    expect_null_in_its_place();
    expect_order(put_in_order, SQL_INT4, VALUES("NULL", "-1", "1"));
}

TEST("keys.3", 1, in_a_descending_column_null_is_first_or_last_as_asked) {
    order.descending = true;
    expect_null_in_its_place();
    expect_order(put_in_order, SQL_INT4, VALUES("1", "-1", "NULL"));
    expect_read_back(put_in_order, SQL_INT4, "NULL");
    order.nulls_first = true;
    expect_null_in_its_place();
    expect_order(put_in_order, SQL_INT4, VALUES("NULL", "1", "-1"));
}

TEST("keys.3", 0, a_column_leaves_those_before_it_alone) {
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

TEST("keys.3", 0, a_column_may_be_longer_than_the_buffer_was) {
    enum { LONG = 5000 };
    static uint8_t letters[LONG];
    struct sql_datum value = {.type = SQL_TEXT, .text = slice_of(memset(letters, 'a', LONG), LONG)};
    struct buf key = BUF_INIT;
    buf_append_string(&key, "earlier");
    row_key_put_ordered(&key, &value, (struct row_order){.descending = true});
    assert_int_equal(strlen("earlier") + 1 + LONG + 2, key.len);
    assert_int_equal((uint8_t) ~'a', key.data[key.len - 3]);
    buf_deinit(&key);
}

TEST("keys.3", 0, the_row_in_the_example_of_the_lesson_has_its_key) {
    assert_string_equal("  01 61 62 00 01   (ab)", sample_of(put_in_order, SQL_TEXT, "ab").shown);
    assert_string_equal("  01 7f ff ff ff ff ff ff fe   (-2)",
                        sample_of(put_in_order, SQL_INT4, "-2").shown);
    assert_string_equal("  fe   (NULL)", sample_of(put_in_order, SQL_INT4, "NULL").shown);
    order.descending = true;
    assert_string_equal("  fe 80 00 00 00 00 00 00 01   (-2)",
                        sample_of(put_in_order, SQL_INT4, "-2").shown);
}

TEST("keys.3", 1, a_decimal_keeps_its_provided_encoding) {
    assert_string_equal("  01 04 80 01 00 02 09 2a 17 71 00 00   (12345.6)",
                        sample_of(put_in_order, SQL_NUMERIC, "12345.6").shown);
    expect_order(put_in_order, SQL_NUMERIC,
                 VALUES("-Infinity", "-10000", "-9999", "-2", "-1.5", "-1", "-0.5", "0", "1e-9",
                        "0.5", "1", "1.5", "2", "255", "256", "9999", "10000", "Infinity", "NaN"));
    expect_an_end(SQL_NUMERIC, "1", "1.00000001");
    expect_an_end(SQL_NUMERIC, "-1", "-1.00000001");
    for (const char *const *text = VALUES("12345.6", "-0.00012", "0", "NaN"); *text; text++)
        expect_read_back(put_in_order, SQL_NUMERIC, *text);
}
