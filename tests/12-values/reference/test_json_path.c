/* Seeded properties of the parsers of JSON paths and bit strings. */
#include "harness.h"

#include "buf.h"
#include "fuzz_text.h"
#include "mem.h"
#include "prng.h"
#include "sql_datum.h"

enum { ROUNDS = 20000 };

/* A path in two spellings. */
struct sample {
    struct prng prng;
    struct buf written, canonical;
};

#define PICK(sample, pairs) put(sample, (pairs)[prng_below(&(sample)->prng, ARRAY_LEN(pairs))])
#define PUT(sample, ...) put(sample, (const char *const[]){__VA_ARGS__})

static void put(struct sample *sample, const char *const pair[2]) {
    if (prng_below(&sample->prng, 4) == 0) buf_append_string(&sample->written, " \n");
    buf_append_string(&sample->written, pair[0]);
    buf_append_string(&sample->canonical, pair[1]);
}

static void put_predicate(struct sample *sample, int depth);

static void put_value(struct sample *sample, int depth) {
    static const char *const literals[][2] = {{"null", "null"},
                                              {"- 1.50", "-1.50"},
                                              {"1.e+2", "100"},
                                              {".5", "0.5"},
                                              {"\"\\u0041\\/\\n\"", "\"A/\\n\""}};
    static const char *const starts[][2] = {{"$", "$"}, {"$v", "$\"v\""}, {"($)", "$"}};
    static const char *const accessors[][2] = {
        {".é_1", ".\"é_1\""}, {". \"a.b\"", ".\"a.b\""}, {".last", ".\"last\""}, {".*", ".*"},
        {"[ -12 ]", "[-12]"}, {"[LAST]", "[last]"},      {"[*]", "[*]"},         {"[0]", "[0]"}};
    if (prng_below(&sample->prng, 4) == 0) {
        PICK(sample, literals);
        return;
    }
    PICK(sample, starts);
    for (uint64_t i = prng_below(&sample->prng, 3); i > 0; i--)
        PICK(sample, accessors);
    if (depth == 0 || prng_below(&sample->prng, 2) == 0) return;
    PUT(sample, "? (", "?(");
    put_predicate(sample, depth - 1);
    PUT(sample, ")", ")");
}

static void put_predicate(struct sample *sample, int depth) {
    static const char *const comparisons[][2] = {{"==", " == "}, {"<>", " != "}, {"<=", " <= "}};
    if (depth > 0 && prng_below(&sample->prng, 2) == 0) {
        PUT(sample, "((exists(", "(exists (");
        put_value(sample, depth - 1);
        PUT(sample, "))||@<1)&&!(", ") || @ < 1) && !(");
        put_predicate(sample, depth - 1);
        PUT(sample, ")", ")");
        return;
    }
    put_value(sample, depth);
    if (prng_below(&sample->prng, 4) == 0) {
        PUT(sample, " LIKE_REGEX\"^\\u0061+\"flag \"mii\"", " like_regex \"^a+\" flag \"im\"");
        return;
    }
    PICK(sample, comparisons);
    put_value(sample, depth);
}

static void next_sample(struct sample *sample) {
    static const char *const modes[][2] = {{"", ""}, {"lax ", ""}, {"Strict ", "strict "}};
    buf_clear(&sample->written);
    buf_clear(&sample->canonical);
    PICK(sample, modes);
    put_value(sample, 2);
}

TEST("5", 0, a_json_path_is_stored_in_its_canonical_spelling) {
    struct sample sample = {0};
    prng_seed(&sample.prng, 1);
    for (int i = 0; i < ROUNDS; i++) {
        struct arena arena = {0};
        struct sql_datum path;
        struct sql_error error = {0};
        next_sample(&sample);
        if (sql_datum_parse(&arena, NULL, SQL_TYPED(SQL_JSONPATH), buf_slice(&sample.written),
                            &path, &error) != STATUS_OK)
            fail_msg("%s: %s", arena_string(&arena, buf_slice(&sample.written)), error.message);
        assert_string_equal(arena_string(&arena, buf_slice(&sample.canonical)),
                            arena_string(&arena, path.text));
        arena_deinit(&arena);
    }
    buf_deinit(&sample.written);
    buf_deinit(&sample.canonical);
}

TEST("5", 0, mutated_json_paths_are_refused_or_survive_printing) {
    static const char alphabet[] = "$@.*[]()?!&|=<>\"\\-e01u ";
    struct sample sample = {0};
    int accepted = 0;
    prng_seed(&sample.prng, 2);
    for (int i = 0; i < ROUNDS; i++) {
        next_sample(&sample);
        struct buf *text = &sample.written;
        text->data[prng_below(&sample.prng, text->len)] =
            (uint8_t)alphabet[prng_below(&sample.prng, sizeof alphabet - 1)];
        if (i % 4 == 0) text->len = prng_below(&sample.prng, text->len);
        accepted += fuzz_round_trip(SQL_JSONPATH, buf_slice(text));
    }
    assert_in_range(accepted, ROUNDS / 20, ROUNDS - ROUNDS / 20);
    buf_deinit(&sample.written);
    buf_deinit(&sample.canonical);
}

TEST("5", 0, a_bit_string_is_sent_as_its_length_and_packed_bits) {
    struct prng prng;
    prng_seed(&prng, 3);
    for (int i = 0; i < ROUNDS; i++) {
        struct arena arena = {0};
        struct buf sent = BUF_INIT, expected = BUF_INIT;
        struct sql_datum bits;
        struct sql_error error = {0};
        uint32_t value = (uint32_t)prng_u64(&prng) & ~0xFU;
        struct slice text = slice_of_string(arena_printf(&arena, "x%07x", value >> 4));
        assert_int_equal(STATUS_OK,
                         sql_datum_parse(&arena, NULL, SQL_TYPED(SQL_BIT), text, &bits, &error));
        sql_datum_send(&bits, &sent);
        put_u32be(&expected, 28);
        put_u32be(&expected, value);
        assert_true(slice_equal(buf_slice(&expected), buf_slice(&sent)));
        sent.data[3] = (uint8_t)prng_below(&prng, 40);
        assert_int_equal(sent.data[3] > 24 && sent.data[3] <= 32,
                         fuzz_round_trip(SQL_VARBIT, buf_slice(&sent)));
        buf_deinit(&sent);
        buf_deinit(&expected);
        arena_deinit(&arena);
    }
}
