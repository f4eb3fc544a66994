/* test_text_search.c - seeded properties of the tokenizer, and of the parsers of vectors and
 * queries. tests/database/sql/scripts/values/text_search.sql has PostgreSQL's answers. */
#include <stdio.h>
#include <stdlib.h>

#include "fuzz_search.h"
#include "harness.h"
#include "matcher.h"
#include "mem.h"
#include "prng.h"

static unsigned long start(struct prng *prng) {
    const char *seed = getenv("CAIRN_SEED"), *rounds = getenv("CAIRN_FUZZ");
    printf("CAIRN_SEED=%s\n", seed ? seed : "1");
    prng_seed(prng, seed ? strtoull(seed, NULL, 10) : 1);
    return rounds ? strtoul(rounds, NULL, 10) : 3000;
}

#define PICK(prng, array) (array)[prng_below((prng), ARRAY_LEN(array))]

TEST("", 0, any_text_is_tokenized_searched_and_highlighted) {
    static const char *const pieces[] = {
        "cats", "the", "or", "É", "é", "\xcc\x81", "x",   "com", "12", "e",  " ",       " ",
        " ",    ".",   "-",  "_", "/", "@",        ":",   "://", "~",  "\"", "'",       "\\",
        "&",    ";",   "<",  ">", "!", "|",        "<->", "(",   ")",  "%",  "<style>", "<!--"};
    struct prng prng;
    for (unsigned long round = start(&prng); round > 0; round--) {
        struct buf text = BUF_INIT;
        for (uint64_t n = 1 + prng_below(&prng, 20); n > 0; n--)
            buf_append_string(&text, PICK(&prng, pieces));
        fuzz_search_text(buf_slice(&text));
        buf_deinit(&text);
    }
}

/* Over the lexemes a to d. Returns whether the vector "a b" satisfies it. */
static bool write_query(struct prng *prng, unsigned depth, struct buf *out) {
    uint64_t kind = depth == 0 ? 0 : prng_below(prng, 4);
    if (kind == 0) {
        uint8_t letter = (uint8_t)('a' + prng_below(prng, 4));
        buf_append_byte(out, letter);
        return letter <= 'b';
    }
    buf_append_string(out, kind == 1 ? "!(" : "(");
    bool left = write_query(prng, depth - 1, out), right = false;
    if (kind > 1) {
        buf_append_string(out, kind == 2 ? "&" : " | ");
        right = write_query(prng, depth - 1, out);
    }
    buf_append_byte(out, ')');
    return kind == 1 ? !left : kind == 2 ? left && right : left || right;
}

static struct sql_datum parse(struct arena *arena, enum sql_type type, struct slice text) {
    struct sql_datum value;
    struct sql_error error = {0};
    if (sql_datum_parse(arena, NULL, SQL_TYPED(type), text, &value, &error) != STATUS_OK)
        fail_msg("%s", error.message);
    return value;
}

TEST("", 0, a_query_means_the_same_after_it_is_printed) {
    struct prng prng;
    for (unsigned long round = start(&prng); round > 0; round--) {
        struct arena arena = {0};
        struct buf text = BUF_INIT, printed = BUF_INIT;
        bool expected = write_query(&prng, 5, &text);
        struct slice vector = parse(&arena, SQL_TSVECTOR, SLICE_LITERAL("a b")).text;
        struct sql_datum query = parse(&arena, SQL_TSQUERY, buf_slice(&text));
        assert_int_equal(expected, text_matches(&arena, vector, query.text));
        sql_datum_print(&query, NULL, &printed);
        query = parse(&arena, SQL_TSQUERY, buf_slice(&printed));
        assert_int_equal(expected, text_matches(&arena, vector, query.text));
        buf_deinit(&text);
        buf_deinit(&printed);
        arena_deinit(&arena);
    }
}

TEST("", 0, damaged_values_are_refused_or_survive_both_formats) {
    static const struct {
        enum sql_type type;
        const char *text;
    } samples[] = {{SQL_TSVECTOR, "'it''s':1A,20 b\\:c é:3 a"},
                   {SQL_TSQUERY, "!(a:*B | 'b c') <2> d & e <-> f"},
                   {SQL_REGCONFIG, "pg_catalog.\"english\""}};
    static const char bytes[] = "\0\1\2\3\4\xff'\\:,1A* &|!()<>";
    unsigned long accepted = 0;
    struct prng prng;
    unsigned long rounds = start(&prng);
    for (unsigned long round = 0; round < rounds; round++) {
        struct arena arena = {0};
        struct buf input = BUF_INIT;
        size_t i = prng_below(&prng, ARRAY_LEN(samples));
        struct sql_datum value = parse(&arena, samples[i].type, slice_of_string(samples[i].text));
        if (round % 2 == 0)
            sql_datum_send(&value, &input);
        else
            buf_append_string(&input, samples[i].text);
        input.data[prng_below(&prng, input.len)] = (uint8_t)PICK(&prng, bytes);
        accepted += fuzz_search_value(value.type, buf_slice(&input));
        buf_deinit(&input);
        arena_deinit(&arena);
    }
    assert_true(accepted > rounds / 10 && accepted < rounds);
}
