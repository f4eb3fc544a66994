/* cli_statement.c - finds the end of a statement. Each scan function returns the bytes it took. */
#include "cli_statement.h"

#include <strings.h>

#include "scan.h"

static bool starts_word(uint8_t c) { return is_letter(c) || c == '_' || c >= 0x80; }

static bool is_keyword(struct slice token, const char *keyword) {
    return token.len == strlen(keyword) &&
           strncasecmp((const char *)token.data, keyword, token.len) == 0;
}

static size_t word_length(struct slice rest) {
    size_t len = 1;
    while (len < rest.len &&
           (starts_word(rest.data[len]) || is_digit(rest.data[len]) || rest.data[len] == '$'))
        len++;
    return len;
}

/* Of ', " or $tag$ at the start of `rest`; 0: there is none. */
static size_t quote_length(struct slice rest) {
    if (rest.data[0] == '\'' || rest.data[0] == '"') return 1;
    if (rest.data[0] != '$') return 0;
    size_t len = 1;
    while (len < rest.len && (starts_word(rest.data[len]) || (len > 1 && is_digit(rest.data[len]))))
        len++;
    return len < rest.len && rest.data[len] == '$' ? len + 1 : 0;
}

static size_t scan_quoted(struct cli_statement *statement, struct slice rest) {
    struct slice quote = slice_of(statement->text.data + statement->quote_at, statement->quote_len);
    if (statement->backslash_escapes &&
        (rest.data[0] == '\\' || slice_has_prefix(rest, SLICE_LITERAL("''"))))
        return 2;
    if (!slice_has_prefix(rest, quote)) return 1;
    statement->quote_len = 0;
    return quote.len;
}

/* `keywords` ends with NULL. */
static bool is_any_keyword(struct slice token, const char *const *keywords) {
    while (*keywords != NULL && !is_keyword(token, *keywords))
        keywords++;
    return *keywords != NULL;
}
#define IS_KEYWORD(token, ...) is_any_keyword(token, (const char *const[]){__VA_ARGS__, NULL})

static enum cli_place note_first_token(struct cli_statement *statement, struct slice token) {
    statement->count++;
    if (IS_KEYWORD(token, "begin", "start")) {
        statement->next_block = CLI_OPENS_BLOCK;
        statement->starts_with_begin |= statement->count == 1;
    }
    if (IS_KEYWORD(token, "commit", "end", "rollback", "abort")) {
        statement->next_block = CLI_ENDS_BLOCK;
        return CLI_IN_BLOCK_END;
    }
    statement->has_setting |= IS_KEYWORD(token, "reset", "discard");
    if (is_keyword(token, "insert")) return CLI_AFTER_INSERT;
    if (is_keyword(token, "copy")) return CLI_IN_COPY;
    if (is_keyword(token, "create")) return CLI_AFTER_CREATE;
    return is_keyword(token, "set") ? CLI_AFTER_SET : CLI_IN_STATEMENT;
}

/* For a token between CREATE or SELECT's INTO and the name of the new table. */
static enum cli_place note_table_option(struct cli_statement *statement, struct slice token) {
    if (IS_KEYWORD(token, "or", "replace", "global", "local")) return statement->place;
    if (IS_KEYWORD(token, "table", "if", "not", "exists")) return CLI_BEFORE_TABLE_NAME;
    if (is_keyword(token, "pg_temp") ||
        (statement->place != CLI_BEFORE_TABLE_NAME && IS_KEYWORD(token, "temp", "temporary")))
        statement->has_setting = true;
    return CLI_IN_STATEMENT;
}

/* For a token outside parentheses. Returns the place after it. */
static enum cli_place note_outer_token(struct cli_statement *statement, struct slice token) {
    switch (statement->place) {
    case CLI_IN_COPY:
        return is_keyword(token, "from") ? CLI_AFTER_COPY_FROM : CLI_IN_COPY;
    case CLI_AFTER_COPY_FROM:
        statement->copies += is_keyword(token, "stdin");
        return CLI_IN_STATEMENT;
    case CLI_AFTER_CREATE:
        if (IS_KEYWORD(token, "function", "procedure")) return CLI_IN_ROUTINE;
        return note_table_option(statement, token);
    case CLI_AFTER_SELECT_INTO:
    case CLI_BEFORE_TABLE_NAME:
        return note_table_option(statement, token);
    case CLI_AFTER_INSERT:
        return CLI_IN_STATEMENT;
    case CLI_IN_ROUTINE:
        if (is_keyword(token, "begin") || (statement->body_depth > 0 && is_keyword(token, "case")))
            statement->body_depth++;
        if (statement->body_depth > 0 && is_keyword(token, "end")) statement->body_depth--;
        return CLI_IN_ROUTINE;
    case CLI_AFTER_SET:
        statement->has_setting |= !IS_KEYWORD(token, "local", "transaction", "constraints");
        return CLI_IN_STATEMENT;
    case CLI_IN_BLOCK_END: /* ROLLBACK TO and COMMIT AND CHAIN leave the session in a block */
        if (is_keyword(token, "to")) statement->next_block = statement->block;
        if (is_keyword(token, "chain")) statement->next_block = CLI_OPENS_BLOCK;
        return is_keyword(token, "no") ? CLI_IN_STATEMENT : CLI_IN_BLOCK_END;
    default:
        if (is_keyword(token, "insert")) return CLI_AFTER_INSERT;
        return is_keyword(token, "into") ? CLI_AFTER_SELECT_INTO : CLI_IN_STATEMENT;
    }
}

static void note_token(struct cli_statement *statement, struct slice token) {
    if (token.data[0] == '(') statement->parentheses++;
    if (token.data[0] == ')' && statement->parentheses > 0) statement->parentheses--;
    statement->has_setting |= is_keyword(token, "set_config");
    if (token.data[0] == ';' && statement->parentheses == 0 && statement->body_depth == 0) {
        statement->place = CLI_AFTER_SEMICOLON;
        statement->block = statement->next_block;
        statement->ends_a_block |= statement->block == CLI_ENDS_BLOCK;
    } else if (statement->place == CLI_NO_TOKEN || statement->place == CLI_AFTER_SEMICOLON) {
        statement->place = note_first_token(statement, token);
    } else if (statement->parentheses == 0) {
        statement->place = note_outer_token(statement, token);
    }
}

static size_t scan_token(struct cli_statement *statement, struct slice rest) {
    size_t prefix = rest.len > 1 && is_keyword(slice_of(rest.data, 2), "e'") ? 1 : 0;
    statement->backslash_escapes =
        prefix > 0 || (statement->escapes_in_all_strings && rest.data[0] == '\'');
    statement->quote_at = statement->text.len + prefix;
    statement->quote_len = quote_length(slice_from(rest, prefix));
    size_t len = prefix + statement->quote_len;
    if (len == 0) len = starts_word(rest.data[0]) ? word_length(rest) : 1;
    note_token(statement, slice_of(rest.data, len));
    return len;
}

static size_t scan(struct cli_statement *statement, struct slice rest) {
    if (statement->quote_len > 0) return scan_quoted(statement, rest);
    if (slice_has_prefix(rest, SLICE_LITERAL("/*"))) {
        statement->comment_depth++;
        return 2;
    }
    if (statement->comment_depth > 0 && slice_has_prefix(rest, SLICE_LITERAL("*/"))) {
        statement->comment_depth--;
        return 2;
    }
    if (statement->comment_depth > 0 || is_blank(rest.data[0])) return 1;
    if (!slice_has_prefix(rest, SLICE_LITERAL("--"))) return scan_token(statement, rest);
    size_t len = 2; /* a statement from the history has several lines */
    while (len < rest.len && rest.data[len] != '\n' && rest.data[len] != '\r')
        len++;
    return len;
}

enum stop { AT_LINE_END, AT_BACKSLASH, AT_BACKSLASH_OR_SEMICOLON };

static bool add(struct cli_statement *statement, struct slice *line, enum stop stop) {
    struct buf *text = &statement->text;
    if (text->len > 0) buf_append_byte(text, '\n');
    while (line->len > 0) {
        bool is_quoted = statement->quote_len > 0 || statement->comment_depth > 0;
        if (stop != AT_LINE_END && !is_quoted && line->data[0] == '\\') break;
        if (stop == AT_BACKSLASH_OR_SEMICOLON && statement->place == CLI_AFTER_SEMICOLON) break;
        size_t len = scan(statement, *line);
        if (len > line->len) len = line->len; /* an escape at the end of the line */
        buf_append(text, line->data, len);
        *line = slice_from(*line, len);
    }
    if (statement->comment_depth > 0) return false;
    if (statement->place == CLI_NO_TOKEN) buf_clear(text);
    return statement->place == CLI_AFTER_SEMICOLON;
}

bool cli_statement_add_line(struct cli_statement *statement, struct slice line) {
    return add(statement, &line, AT_LINE_END);
}

bool cli_statement_add_sql(struct cli_statement *statement, struct slice *line) {
    return add(statement, line, AT_BACKSLASH);
}

bool cli_statement_add_one(struct cli_statement *statement, struct slice *line) {
    return add(statement, line, AT_BACKSLASH_OR_SEMICOLON);
}

char cli_statement_prompt_mark(const struct cli_statement *statement) {
    if (statement->quote_len > 0) return (char)statement->text.data[statement->quote_at];
    if (statement->comment_depth > 0) return '*';
    if (statement->parentheses > 0) return '(';
    return statement->text.len > 0 ? '-' : '=';
}

void cli_statement_reset(struct cli_statement *statement) {
    buf_deinit(&statement->text);
    *statement = (struct cli_statement){0};
}
