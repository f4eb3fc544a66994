/* test_sql_bytes.c - values that are held as bytes with a form of their own: arrays, JSON. What
 * comes from outside is anything; what comes out can be read again. */
#include "harness.h"
#include "mem.h"
#include "prng.h"
#include "row_codec.h"
#include "sql_json.h"
#include "sql_regex.h"
#include "sql_text.h"

enum { ROUNDS = 3000 };

static struct sql_datum parse(struct arena *arena, enum sql_type type, const char *text) {
    struct sql_datum value;
    struct sql_error error;
    assert_status(STATUS_OK, sql_datum_parse(arena, NULL, SQL_TYPED(type), slice_of_string(text),
                                             &value, &error));
    return value;
}

static struct slice print(struct arena *arena, const struct sql_datum *value) {
    struct buf text = BUF_INIT;
    sql_datum_print(value, NULL, &text);
    struct slice copy = arena_dup_slice(arena, buf_slice(&text));
    buf_deinit(&text);
    return copy;
}

static const struct {
    enum sql_type type;
    const char *text;
} samples[] = {
    {SQL_ARRAY(SQL_INT4), "{}"},
    {SQL_ARRAY(SQL_INT4), "{1,NULL,-3}"},
    {SQL_ARRAY(SQL_INT4), "[0:1][5:6]={{1,2},{3,4}}"},
    {SQL_ARRAY(SQL_TEXT), "{a,\"b \\\"c\\\\\",NULL,\"NULL\",\"\"}"},
    {SQL_ARRAY(SQL_NUMERIC), "{1.50,NaN,-0.001}"},
    {SQL_ARRAY(SQL_BOOL), "{t,f}"},
    {SQL_ARRAY(SQL_BYTEA), "{\"\\\\x00ff\"}"},
    {SQL_OIDVECTOR, "23 25"},
    {SQL_JSONB, "{\"a\": [1, 2.50, null, {\"b\": \"x\\n\\\"\"}], \"bb\": true}"},
    {SQL_JSON, " [1 , {\"a\":2}]"},
    {SQL_UUID, "a0eebc99-9c0b-4ef8-bb6d-6bb9bd380a11"},
    {SQL_FLOAT4, "1.1754944e-38"},
};

TEST("1", 0, values_survive_text_and_binary) {
    for (size_t i = 0; i < ARRAY_LEN(samples); i++) {
        struct arena arena;
        struct buf bytes = BUF_INIT;
        struct sql_datum back;
        struct sql_error error;
        arena_init(&arena, 0);
        struct sql_datum value = parse(&arena, samples[i].type, samples[i].text);
        assert_true(slice_equal(slice_of_string(samples[i].text), print(&arena, &value)));
        sql_datum_send(&value, &bytes);
        assert_status(STATUS_OK, sql_datum_recv(&arena, SQL_TYPED(samples[i].type),
                                                buf_slice(&bytes), &back, &error));
        assert_true(slice_equal(slice_of_string(samples[i].text), print(&arena, &back)));
        buf_deinit(&bytes);
        arena_deinit(&arena);
    }
}

/* Text and binary with some bytes changed: another value, or an error; and what was accepted prints
 * as something that is accepted. */
TEST("1", 0, damaged_values_are_refused_or_are_others) {
    struct prng prng;
    prng_seed(&prng, 7);
    for (int round = 0; round < ROUNDS; round++) {
        size_t i = prng_below(&prng, ARRAY_LEN(samples));
        struct sql_typed type = SQL_TYPED(samples[i].type);
        struct arena arena;
        struct buf bytes = BUF_INIT;
        struct sql_datum value, again;
        struct sql_error error;
        bool binary = prng_below(&prng, 2) == 0;
        arena_init(&arena, 0);
        value = parse(&arena, samples[i].type, samples[i].text);
        if (binary)
            sql_datum_send(&value, &bytes);
        else
            buf_append_string(&bytes, samples[i].text);
        for (uint64_t n = prng_below(&prng, 3); n > 0 && bytes.len > 0; n--)
            bytes.data[prng_below(&prng, bytes.len)] =
                (uint8_t)prng_below(&prng, binary ? 256 : 128);
        if (prng_below(&prng, 4) == 0) bytes.len = prng_below(&prng, bytes.len + 1);
        struct slice damaged = buf_slice(&bytes);
        enum status status = binary ? sql_datum_recv(&arena, type, damaged, &value, &error)
                                    : sql_datum_parse(&arena, NULL, type, damaged, &value, &error);
        if (status == STATUS_OK) {
            struct slice text = print(&arena, &value);
            assert_status(STATUS_OK, sql_datum_parse(&arena, NULL, type, text, &again, &error));
            assert_true(slice_equal(text, print(&arena, &again)));
        }
        buf_deinit(&bytes);
        arena_deinit(&arena);
    }
}

/* In ascending order, as PostgreSQL's operators have it. */
static const char *const json_in_order[] = {"[]",
                                            "null",
                                            "\"a\"",
                                            "\"a\\n\"",
                                            "\"a b\"",
                                            "-1",
                                            "1.5",
                                            "10",
                                            "false",
                                            "true",
                                            "[1]",
                                            "[[]]",
                                            "[1, 1]",
                                            "{}",
                                            "{\"b\": 1}",
                                            "{\"b\": [1]}",
                                            "{\"a\": 1, \"b\": 1}"};

TEST("1", 0, keys_of_json_sort_as_the_values_do) {
    struct arena arena;
    arena_init(&arena, 0);
    for (size_t i = 0; i < ARRAY_LEN(json_in_order); i++) {
        for (size_t j = 0; j < ARRAY_LEN(json_in_order); j++) {
            struct sql_datum a = parse(&arena, SQL_JSONB, json_in_order[i]);
            struct sql_datum b = parse(&arena, SQL_JSONB, json_in_order[j]);
            struct buf keys[2] = {BUF_INIT, BUF_INIT};
            row_key_put(&keys[0], &a);
            row_key_put(&keys[1], &b);
            int order = slice_compare(buf_slice(&keys[0]), buf_slice(&keys[1]));
            assert_int_equal((i > j) - (i < j), (order > 0) - (order < 0));
            order = sql_datum_compare(&a, &b);
            assert_int_equal((i > j) - (i < j), (order > 0) - (order < 0));
            buf_deinit(&keys[0]);
            buf_deinit(&keys[1]);
        }
    }
    arena_deinit(&arena);
}

/* ---- work that has no end -------------------------------------------------------------------- */

static enum status stop_soon(void *arg) {
    int *left = arg;
    return --*left > 0 ? STATUS_OK : STATUS_CANCELLED;
}

TEST("1", 4, no_pattern_goes_on_when_it_is_stopped) {
    static const char *const patterns[] = {"(a+)+(a+)+[bc]$", "(a{1,250}b?){2,}[cd]",
                                           "(a*)*(a|aa)+x?[bd]"};
    for (size_t i = 0; i < ARRAY_LEN(patterns); i++) {
        int left = 3;
        struct pace pace = {.ask = stop_soon, .arg = &left};
        struct budget budget;
        struct arena arena;
        struct sql_regex *regex;
        struct sql_error error;
        const struct sql_span *match;
        budget_init(&budget, "statement", 64 << 20, NULL);
        budget.pace = &pace;
        arena_init_from(&arena, &budget);
        uint8_t *text = arena_alloc(&arena, 100000);
        memset(text, 'a', 100000);
        assert_status(STATUS_OK, sql_regex_compile(&arena, slice_of_string(patterns[i]),
                                                   SLICE_EMPTY, &regex, &error));
        assert_status(STATUS_CANCELLED,
                      sql_regex_find(regex, slice_of(text, 100000), 0, &match, &error));
        assert_string_equal("57014", error.sqlstate);
        arena_deinit(&arena);
        budget_deinit(&budget);
    }
}

/* The search for the preferred groups runs out of steps. Stored indexes may hold these answers. */
TEST("1", 0, very_ambiguous_groups_capture_what_they_did_in_release_0_3) {
    static const struct {
        const char *pattern, *text;
        size_t group, start, end;
    } cases[] = {{"([^a]|(([ab]?[ab]|b{0,2}a{0,2}?.?|[^a]*a)|(a+)[ab]{1,3}?)+?.{2,}?|)", "accabaaa",
                  2, 0, 1},
                 {"(?:c?[ab]{0,2}?)b?([^a]{0,2}?[ab]*)"
                  "(?:(a*(b)){0,2}((bc{2}?)[ab]+?|([ab]a{2,})[^a]?)|.{0,2}|b?[^a])+",
                  "abbabaabcb", 1, 0, 1},
                 {"((a(a[ab]a)*)+(c|.c?|b)((?:b)|ca?\?b*?)|"
                  "(?:(ca|[^a]*?a?)*(?:[^a]{0,2}|.)*?[^a]|(?:.*)*b)b{1,3}).?\?[^a]b",
                  "cbcbbbbbc", 6, 0, 0}};
    for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
        struct arena arena;
        struct sql_regex *regex;
        struct sql_error error;
        const struct sql_span *match;
        arena_init(&arena, 0);
        struct sql_regex_rules stored = {.answers = SQL_ANSWERS_0_12};
        assert_status(STATUS_OK, sql_regex_compile_with(&arena, slice_of_string(cases[i].pattern),
                                                        SLICE_EMPTY, stored, &regex, &error));
        assert_status(STATUS_OK,
                      sql_regex_find(regex, slice_of_string(cases[i].text), 0, &match, &error));
        assert_non_null(match);
        assert_int_equal(cases[i].start, match[cases[i].group].start);
        assert_int_equal(cases[i].end, match[cases[i].group].end);
        arena_deinit(&arena);
    }
}

static enum status cancel(void *arg) {
    (void)arg;
    return STATUS_CANCELLED;
}

TEST("1", 0, a_cancel_between_two_hexadecimal_digits_is_no_mistake_in_them) {
    struct pace pace = {.ask = cancel, .steps = PACE_STEPS - 2};
    struct budget memory = {.pace = &pace};
    struct arena arena;
    struct slice bytes;
    struct sql_error error;
    arena_init_from(&arena, &memory);
    assert_status(STATUS_CANCELLED, sql_read_hex(&arena, slice_of_string("00ff"), &bytes, &error));
    arena_deinit(&arena);
    budget_deinit(&memory);
}
