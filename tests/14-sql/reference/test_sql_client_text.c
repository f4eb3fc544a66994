/* Seeded properties of encoding conversion, escape strings and password redaction. */
#include "harness.h"
#include "mem.h"
#include "prng.h"
#include "sql_activity.h"
#include "sql_encoding.h"
#include "sql_lexer.h"

enum { ROUNDS = 2000 };

static struct slice random_text(struct prng *prng, struct arena *arena, const char *const *parts,
                                size_t count) {
    const char *text = "";
    for (uint64_t left = prng_below(prng, 12); left > 0; left--)
        text = arena_printf(arena, "%s%s", text, parts[prng_below(prng, count)]);
    return slice_of_string(text);
}

TEST("6", 0, any_bytes_become_valid_utf8_or_are_refused) {
    static const char *const parts[] = {"a", "\\", "0", "\x81", "\x8e", "\xa4", "\xe0", "\xff"};
    static const char *const names[] = {"latin1", "win1255", "euc_jp", "sjis", "gb18030"};
    struct prng prng;
    struct arena arena;
    struct sql_error error;
    prng_seed(&prng, 1);
    arena_init(&arena, 0);
    for (size_t n = 0; n < ARRAY_LEN(names); n++) {
        struct sql_converter *converter;
        assert_status(STATUS_OK, sql_converter_new(sql_encoding_find(slice_of_string(names[n])),
                                                   &converter, &error));
        for (int round = 0; round < ROUNDS; round++) {
            struct slice text = random_text(&prng, &arena, parts, ARRAY_LEN(parts)), array = text;
            if (sql_convert_input(converter, &arena, SQL_TEXT, &text, &error) == STATUS_OK)
                assert_status(STATUS_OK, sql_text_check(text, &error));
            else
                assert_string_equal("22021", error.sqlstate);
            if (sql_convert_input(converter, &arena, SQL_ARRAY(SQL_TEXT), &array, &error) !=
                STATUS_OK)
                assert_string_equal("22P03", error.sqlstate);
        }
        sql_converter_free(converter);
    }
    arena_deinit(&arena);
}

TEST("6", 0, marking_escape_strings_twice_changes_nothing_more) {
    static const char *const parts[] = {"'", "'", "\\", "n", "E", " ", "\n", "$$", "\"", "--", "é"};
    struct prng prng;
    struct arena arena;
    int changed = 0;
    prng_seed(&prng, 2);
    arena_init(&arena, 0);
    for (int round = 0; round < ROUNDS; round++) {
        struct slice text = random_text(&prng, &arena, parts, ARRAY_LEN(parts));
        struct slice once = sql_mark_escape_strings(&arena, text);
        assert_true(slice_equal(once, sql_mark_escape_strings(&arena, once)));
        changed += once.len != text.len;
    }
    assert_true(changed > 0);
    arena_deinit(&arena);
}

TEST("6", 0, no_prefix_of_a_role_statement_shows_its_password) {
    static const char *const statements[] = {
        "/* é */ Create User \"a'\" VALID UNTIL 'infinity' PASSWORD/**/E'#\\'#'",
        "ALTER ROLE password PASSWORD $a$#$a$", "create group g password '#'\n'#'"};
    struct arena arena;
    arena_init(&arena, 0);
    for (size_t i = 0; i < ARRAY_LEN(statements); i++) {
        for (size_t len = 0; len <= strlen(statements[i]); len++)
            assert_null(strchr(sql_activity_redact(&arena, slice_of(statements[i], len)), '#'));
    }
    const char *table = "CREATE TABLE users (password text)";
    assert_string_equal(table, sql_activity_redact(&arena, slice_of_string(table)));
    arena_deinit(&arena);
}
