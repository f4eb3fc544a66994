/* test_row_keys_model.c - the three invariants of a key column, for generated pairs of values. */
#include "mem.h"
#include "property.h"
#include "row_codec.h"

static struct sql_datum parse(struct arena *arena, enum sql_type type, const char *text) {
    struct sql_datum value;
    struct sql_error error;
    assert_status(STATUS_OK, sql_datum_parse(arena, NULL, SQL_TYPED(type), slice_of_string(text),
                                             &value, &error));
    return value;
}

static const char *draw_decimal(struct arena *arena) {
    static const char *const specials[] = {"0", "0.00", "NaN", "Infinity", "-Infinity"};
    static const int exponents[] = {0, 4, -4, -8, 1, 1024, -1028, 131000, -16000};
    if (draw_chance(10)) return draw_from(specials);
    const char *sign = draw_bool() ? "-" : "";
    const char *digits = arena_string(arena, draw_slice(9, "00159"));
    return arena_printf(arena, "%s1%se%d", sign, digits, draw_from(exponents));
}

static struct sql_interval draw_interval(void) {
    const int64_t day_us = INT64_C(86400000000);
    if (draw_chance(30))
        return (struct sql_interval){.us = draw_i64(INT64_MIN + 1, INT64_MAX - 1),
                                     .days = (int32_t)draw_i64(INT32_MIN, INT32_MAX),
                                     .months = (int32_t)draw_i64(INT32_MIN, INT32_MAX)};
    return (struct sql_interval){.us = draw_i64(-2, 2) * day_us / 2,
                                 .days = (int32_t)(draw_i64(-1, 1) + 30 * draw_i64(-1, 1)),
                                 .months = (int32_t)draw_i64(-1, 1)};
}

/* *text shows the value. */
static struct sql_datum draw_value(struct arena *arena, enum sql_type type, const char **text) {
    static const char *const floats[] = {"0",      "-0",    "1",   "-1.5",     "5e-324",
                                         "-1e308", "1e308", "NaN", "Infinity", "-Infinity"};
    static const char *const documents[] = {"1", "1.0", "10", "2", "[1]", "{\"a\": 1}", "\"x\""};
    struct sql_datum value = {.type = type};
    *text = NULL;
    if (type == SQL_NUMERIC) *text = draw_decimal(arena);
    if (type == SQL_FLOAT8) *text = draw_from(floats);
    if (type == SQL_JSONB) *text = draw_from(documents);
    if (*text) value = parse(arena, type, *text);
    if (type == SQL_INT8) value.integer = draw_i64(INT64_MIN, INT64_MAX);
    if (type == SQL_INT2) value.integer = draw_i64(INT16_MIN, INT16_MAX);
    if (type == SQL_BOOL) value.boolean = draw_bool();
    if (type == SQL_INTERVAL) value.interval = draw_interval();
    if (type == SQL_BYTEA) value.text = draw_slice(3, NULL);
    if (type == SQL_TEXT || type == SQL_BPCHAR) value.text = draw_slice(3, "a \t");
    if (!*text) {
        struct buf printed = BUF_INIT;
        sql_datum_print(&value, NULL, &printed);
        *text = arena_string(arena, buf_slice(&printed));
        buf_deinit(&printed);
    }
    value.is_null = draw_chance(10); /* the fields of a NULL mean nothing */
    *text =
        value.is_null ? "NULL" : arena_printf(arena, "'%s'::%s", *text, sql_type_info(type)->name);
    return value;
}

static void check_read_back(struct arena *arena, const struct sql_datum *value, struct slice key,
                            struct row_order order) {
    struct reader reader = reader_of(key);
    struct sql_datum read = row_key_get_ordered(&reader, value->type, order, arena);
    assert_holds(0,
                 reader_done(&reader) && (value->type == SQL_JSONB ||
                                          (read.is_null == value->is_null &&
                                           (read.is_null || sql_datum_compare(&read, value) == 0))),
                 "a scan cannot read the value back: the key is not laid out as the lesson says");
}

/* Without an `order`, the key is made by row_key_put. */
static struct slice draw_key(struct arena *arena, enum sql_type type, const struct row_order *order,
                             struct sql_datum *value) {
    struct slice earlier = slice_of("\1\2", draw_below(3));
    struct buf out = BUF_INIT;
    const char *text;
    *value = draw_value(arena, type, &text);
    buf_append_slice(&out, earlier);
    if (order) {
        note("row_key_put_ordered(%s, %s, {.descending = %d, .nulls_first = %d})", quoted(earlier),
             text, order->descending, order->nulls_first);
        row_key_put_ordered(&out, value, *order);
    } else {
        note("row_key_put(%s, %s)", quoted(earlier), text);
        row_key_put(&out, value);
    }
    assert_holds(0, slice_has_prefix(buf_slice(&out), earlier),
                 "the earlier columns have changed: `out` is %s", quoted(buf_slice(&out)));
    struct slice key = arena_dup_slice(arena, slice_from(buf_slice(&out), earlier.len));
    buf_deinit(&out);
    note("  appends %s", quoted(key));
    check_read_back(arena, value, key, order ? *order : (struct row_order){0});
    return key;
}

static void check_pair(enum sql_type type, const struct row_order *order) {
    struct arena arena;
    struct sql_datum a, b;
    arena_init(&arena, 0);
    struct slice a_key = draw_key(&arena, type, order, &a);
    struct slice b_key = draw_key(&arena, type, order, &b);
    int expected = a.is_null - b.is_null, actual = slice_compare(a_key, b_key);
    if (order && order->nulls_first) expected = -expected;
    if (!a.is_null && !b.is_null)
        expected =
            order && order->descending ? sql_datum_compare(&b, &a) : sql_datum_compare(&a, &b);
    if (expected == 0) {
        assert_holds(2, actual == 0, "the values are equal, but their keys differ");
    } else {
        assert_holds(1, expected < 0 ? actual < 0 : actual > 0,
                     "the first value comes %s the second, but its key does not",
                     expected < 0 ? "before" : "after");
        assert_holds(3, !slice_has_prefix(a_key, b_key) && !slice_has_prefix(b_key, a_key),
                     "one key is a prefix of the other");
    }
    arena_deinit(&arena);
}

static const enum sql_type types[] = {SQL_INT8, SQL_INT2,  SQL_BOOL,   SQL_FLOAT8, SQL_INTERVAL,
                                      SQL_TEXT, SQL_BYTEA, SQL_BPCHAR, SQL_JSONB};

static struct row_order draw_order(void) {
    bool descending = draw_bool();
    return (struct row_order){descending, draw_bool()};
}

static void check_like_codec(const struct sql_datum *value) {
    struct buf expected = BUF_INIT, out = BUF_INIT;
    if (value->type == SQL_INT8)
        put_ordered_i64(&expected, value->integer);
    else
        put_ordered_bytes(&expected, value->text);
    row_key_put(&out, value);
    struct slice encoded = slice_from(buf_slice(&out), 1);
    assert_holds(0, slice_equal(buf_slice(&expected), encoded), "the encoding is %s, not %s",
                 quoted(encoded), quoted(buf_slice(&expected)));
    buf_deinit(&expected);
    buf_deinit(&out);
}

PROPERTY_TEST("keys.1", 0, any_integer_has_the_bytes_that_the_decoder_expects, 500) {
    struct sql_datum value = {.type = SQL_INT8, .integer = draw_i64(INT64_MIN, INT64_MAX)};
    note("encode_integer(key, %jd)", (intmax_t)value.integer);
    check_like_codec(&value);
}

PROPERTY_TEST("keys.2", 0, any_string_has_the_bytes_that_the_decoder_expects, 500) {
    struct sql_datum value = {.type = SQL_BYTEA, .text = draw_slice(300, NULL)};
    note("encode_string(key, %s)", quoted(value.text));
    check_like_codec(&value);
}

/* A jsonb may contain decimals, and is tested with them. */
PROPERTY_TEST("keys.2", 1, the_keys_of_any_two_values_compare_as_the_values_do, 2000) {
    check_pair(types[draw_below(ARRAY_LEN(types) - 1)], NULL);
}

PROPERTY_TEST("keys.3", 1, the_keys_of_any_two_values_follow_the_order_of_their_column, 2000) {
    struct row_order order = draw_order();
    check_pair(types[draw_below(ARRAY_LEN(types) - 1)], &order);
}

PROPERTY_TEST("keys.3", 1, the_keys_of_any_two_decimals_or_documents_follow_their_order, 2000) {
    struct row_order order = draw_order();
    check_pair(draw_chance(10) ? SQL_JSONB : SQL_NUMERIC, &order);
}
