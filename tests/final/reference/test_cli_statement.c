/* test_cli_statement.c - where `cairn sql` finds the end of a statement. */
#include "cli_statement.h"
#include "harness.h"
#include "mem.h"
#include "prng.h"

/* Returns how many of the lines of `text` ended a statement. */
static unsigned add_lines(struct cli_statement *statement, const char *text) {
    unsigned ends = 0;
    while (*text != '\0') {
        size_t len = strcspn(text, "\n");
        ends += cli_statement_add_line(statement, slice_of(text, len));
        text += len + (text[len] == '\n');
    }
    return ends;
}

TEST("2.1", 0, semicolons_in_quotes_and_comments_end_nothing) {
    static const char *const tokens[] = {
        "';\n'",          "'\\'", "E'\\';\n'", "e'''\\';\n'", "\"';\n\"", "$$';\n$$",
        "$a1$ $$;\n$a1$", "a$b$", "$1",        "date'\\'",    "-- ';\n",  "/* /* */ ';\n*/",
        "'--'",           "'/*'", "\n",        "E'\\\n'"};
    for (uint64_t seed = 1; seed <= 2000; seed++) {
        struct cli_statement statement = {0};
        struct buf text = BUF_INIT;
        struct prng prng;
        prng_seed(&prng, seed);
        for (int i = 0; i < 8; i++)
            buf_printf(&text, "%s ", tokens[prng_below(&prng, ARRAY_LEN(tokens))]);
        buf_append_byte(&text, 0);
        assert_int_equal(0, add_lines(&statement, (const char *)text.data));
        assert_int_equal(1, add_lines(&statement, "; /* ' */ -- '\r"));
        cli_statement_reset(&statement);
        buf_deinit(&text);
    }
}

TEST("2.1", 0, only_copy_from_stdin_announces_data) {
    struct cli_statement statement = {0};
    (void)add_lines(&statement, "SELECT copy FROM stdin; COPY (SELECT * FROM stdin) TO stdout;");
    assert_int_equal(0, statement.copies);
    (void)add_lines(&statement, "Copy t (a, \"from\") /* */ From\nSTDIN csv;");
    assert_int_equal(1, statement.copies);
    cli_statement_reset(&statement);
}

TEST("2.1", 0, fuzzed_lines_reach_the_server_unchanged) {
    static const uint8_t alphabet[] = "'\"$\\/*-;()eE1 \r\xff";
    for (uint64_t seed = 1; seed <= 20000; seed++) {
        struct cli_statement statement = {0};
        uint8_t text[32] = {'x'};
        struct prng prng;
        prng_seed(&prng, seed);
        for (size_t i = 1; i < sizeof text; i++)
            text[i] = alphabet[prng_below(&prng, sizeof alphabet)];
        size_t cut = 1 + prng_below(&prng, sizeof text - 1);
        text[cut] = '\n';
        (void)cli_statement_add_line(&statement, slice_of(text, cut));
        (void)cli_statement_add_line(&statement, slice_of(text + cut + 1, sizeof text - cut - 1));
        assert_slice_equal(slice_of(text, sizeof text), buf_slice(&statement.text));
        cli_statement_reset(&statement);
    }
}
