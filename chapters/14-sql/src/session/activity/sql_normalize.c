/* sql_normalize.c - replaces the constants among a statement's tokens. */
#include "sql_normalize.h"

#include <inttypes.h>

#include "codec.h"
#include "sql_activity.h"
#include "sql_lexer.h"

enum { HASHED_TOKENS_MAX = 2000, HASHED_BYTES_MAX = 64 * 1024 };

static bool is_named(const struct sql_token *token, const char *name) {
    return token->name != NULL && strcmp(token->name, name) == 0;
}

static bool is_constant(const struct sql_token *token) {
    return token->kind == TOKEN_STRING || token->kind == TOKEN_INTEGER ||
           token->kind == TOKEN_NUMERIC || token->kind == TOKEN_BITS;
}

/* Replaces `token` by its successor; a number includes its sign. A truncated string or comment is a
 * lexical error, which ends the text, so none of it is copied. */
static bool next_token(struct sql_lexer *lexer, struct sql_token *token) {
    struct sql_error ignored;
    bool expects_operand =
        token->kind == TOKEN_OPERATOR || token->self == '(' || token->self == ',';
    if (sql_lexer_next(lexer, token, &ignored) != STATUS_OK) return false;
    uint8_t next = lexer->at < lexer->text.len ? lexer->text.data[lexer->at] : 0;
    if (expects_operand && next >= '0' && next <= '9' && is_named(token, "-")) {
        if (sql_lexer_next(lexer, token, &ignored) != STATUS_OK) return false;
        token->source = slice_of(token->source.data - 1, token->source.len + 1);
    }
    return token->kind != TOKEN_END;
}

static uint64_t highest_parameter(struct sql_lexer lexer) {
    uint64_t highest = 0;
    for (struct sql_token token = {0}; next_token(&lexer, &token);) {
        if (token.kind == TOKEN_PARAM && (uint64_t)token.integer > highest)
            highest = (uint64_t)token.integer;
    }
    return highest;
}

/* `*number` is 0 if placeholders are not numbered. */
static void put_placeholder(struct buf *out, uint64_t *number) {
    if (*number == 0)
        buf_append_byte(out, '?');
    else
        buf_printf(out, "$%" PRIu64, (*number)++);
}

char *sql_normalize(struct arena *arena, struct slice text, bool numbered) {
    struct sql_lexer lexer;
    struct sql_token token = {0};
    struct buf out = BUF_INIT;
    bool may_configure = false, configures = false;
    sql_lexer_init(&lexer, arena, slice_of_string(sql_activity_redact(arena, text)));
    uint64_t number = numbered ? highest_parameter(lexer) + 1 : 0;
    for (size_t end = 0; next_token(&lexer, &token); end = lexer.at) {
        if (end == 0) may_configure = is_named(&token, "set") || is_named(&token, "alter");
        if (end > 0 && token.source.data != lexer.text.data + end) buf_append_byte(&out, ' ');
        if (is_constant(&token))
            put_placeholder(&out, &number);
        else
            buf_append_slice(&out, token.source);
        /* The value of a setting may be a bare word. */
        if (token.keyword == KW_TABLE) may_configure = false;
        if (may_configure && is_named(&token, "set")) configures = true;
        if (configures && (is_named(&token, "=") || is_named(&token, "to"))) {
            buf_append_byte(&out, ' ');
            put_placeholder(&out, &number);
            break;
        }
    }
    char *normalized = arena_string(arena, buf_slice(&out));
    buf_deinit(&out);
    return normalized;
}

uint64_t sql_normalize_hash(struct slice text) {
    struct arena arena;
    struct sql_lexer lexer;
    struct sql_token token = {0};
    uint64_t hash = 0;
    if (text.len > HASHED_BYTES_MAX) {
        text.len = HASHED_BYTES_MAX;
        while (text.len > 0 && (text.data[text.len] & 0xC0) == 0x80) /* inside a character */
            text.len--;
    }
    arena_init(&arena, 0);
    sql_lexer_init(&lexer, &arena, text);
    for (int i = 0; i < HASHED_TOKENS_MAX && next_token(&lexer, &token); i++) {
        if (is_constant(&token) || token.kind == TOKEN_PARAM)
            hash = checksum64(SLICE_LITERAL("$"), hash);
        else if (token.self != ';')
            hash = checksum64(token.name ? slice_of_string(token.name) : token.source, hash);
    }
    arena_deinit(&arena);
    return hash | 1;
}
