/* test_cli_key.c - keys as text. */
#include "cli_key.h"
#include "harness.h"
#include "prng.h"
#include "row_codec.h"
#include "sql_lexer.h"

static void put_random_column(struct prng *prng, struct buf *key) {
    static const uint8_t alphabet[] = "a'/\n\xc3\xa9\xff";
    uint8_t bytes[4];
    for (size_t i = 0; i < sizeof bytes; i++)
        bytes[i] = alphabet[prng_below(prng, sizeof alphabet - 1)];
    struct sql_datum choices[] = {{.type = SQL_TEXT, .text = slice_of(bytes, prng_below(prng, 5))},
                                  {.type = SQL_INT8},
                                  {.type = SQL_INT8, .is_null = true}};
    choices[1].integer = (int64_t)prng_u64(prng);
    row_key_put(key, &choices[prng_below(prng, 3)]);
}

TEST("2.1", 0, a_printed_key_is_valid_utf8_and_parses_to_the_same_key) {
    for (uint64_t seed = 1; seed <= 20000; seed++) {
        struct buf key = BUF_INIT, text = BUF_INIT, parsed = BUF_INIT;
        struct sql_error encoding;
        struct error error;
        struct prng prng;
        prng_seed(&prng, seed);
        row_key_prefix(&key, 104, 1);
        put_random_column(&prng, &key);
        put_random_column(&prng, &key);
        cli_key_print(buf_slice(&key), &text);
        assert_status(STATUS_OK, sql_text_check(buf_slice(&text), &encoding));
        buf_append_byte(&text, 0);
        /* NULL has two encodings, so it is printed but not parsed. */
        if (!strstr((const char *)text.data, "/NULL")) {
            assert_ok(cli_key_parse((const char *)text.data, &parsed, &error), &error);
            assert_slice_equal(buf_slice(&key), buf_slice(&parsed));
        }
        buf_deinit(&key);
        buf_deinit(&text);
        buf_deinit(&parsed);
    }
}
