/* sql_parser_copy.c - COPY: its two spellings of options become one list, as in PostgreSQL.
 *
 *   COPY t (a, b) FROM STDIN (FORMAT csv, HEADER)        the newer one
 *   COPY t (a, b) FROM STDIN CSV HEADER                  the older one
 *
 * What an option means is whoever copies' matter. */
#include "mem.h"
#include "sql_parser_internal.h"

static struct ast_copy_option *add_option(struct parser *parser, struct ast_copy *copy,
                                          const char *name, int position) {
    copy->options =
        parser_grow(parser, copy->options, copy->option_count, sizeof(struct ast_copy_option));
    struct ast_copy_option *option = &copy->options[copy->option_count++];
    *option = (struct ast_copy_option){.name = name, .position = position};
    return option;
}

static const char *string(struct parser *parser) {
    const struct sql_token *token = parser_peek(parser, 0);
    if (token->kind != TOKEN_STRING) parser_syntax_error(parser);
    const char *text = arena_string(parser->arena, token->value);
    parser_advance(parser);
    return text;
}

/* ---- (name value, ...) ----------------------------------------------------------------------- */

static void option_value(struct parser *parser, struct ast_copy_option *option) {
    const struct sql_token *token = parser_peek(parser, 0);
    if (parser_at_self(parser, ',') || parser_at_self(parser, ')')) return;
    if (parser_accept_operator(parser, "*")) {
        option->star = true;
    } else if (parser_at_self(parser, '(')) {
        option->names = parser_name_list(parser);
    } else if (token->kind == TOKEN_STRING || token->kind == TOKEN_INTEGER) {
        option->value = arena_string(parser->arena, token->value);
        parser_advance(parser);
    } else {
        option->value = parser_label(parser);
    }
}

static void option_list(struct parser *parser, struct ast_copy *copy) {
    do {
        int position = parser_position(parser);
        option_value(parser, add_option(parser, copy, parser_label(parser), position));
    } while (parser_accept_self(parser, ','));
    parser_expect_self(parser, ')');
}

/* ---- words ----------------------------------------------------------------------------------- */

/* FORCE QUOTE a, b; FORCE NOT NULL a; FORCE NULL a. */
static void force(struct parser *parser, struct ast_copy *copy, int position) {
    bool not_null = parser_accept(parser, KW_NOT);
    bool quote = !not_null && parser_accept_word(parser, "quote");
    if (!quote) parser_expect(parser, KW_NULL);
    const char *name = quote ? "force_quote" : not_null ? "force_not_null" : "force_null";
    struct ast_copy_option *option = add_option(parser, copy, name, position);
    option->star = quote && parser_accept_operator(parser, "*");
    if (!option->star) option->names = parser_names(parser);
}

static bool word_option(struct parser *parser, struct ast_copy *copy) {
    static const struct {
        const char *word, *name, *value; /* value NULL: a string follows */
    } words[] = {{"binary", "format", "binary"},   {"csv", "format", "csv"},
                 {"header", "header", "true"},     {"freeze", "freeze", "true"},
                 {"delimiter", "delimiter", NULL}, {"null", "null", NULL},
                 {"quote", "quote", NULL},         {"escape", "escape", NULL},
                 {"encoding", "encoding", NULL}};
    int position = parser_position(parser);
    if (parser_accept_word(parser, "force")) {
        force(parser, copy, position);
        return true;
    }
    for (size_t i = 0; i < ARRAY_LEN(words); i++) {
        if (!parser_accept_word(parser, words[i].word)) continue;
        struct ast_copy_option *option = add_option(parser, copy, words[i].name, position);
        if (words[i].value == NULL) (void)parser_accept(parser, KW_AS);
        option->value = words[i].value != NULL ? words[i].value : string(parser);
        return true;
    }
    return false;
}

/* ---- the statement --------------------------------------------------------------------------- */

static void source_or_target(struct parser *parser, struct ast_copy *copy) {
    int position = parser_position(parser);
    copy->from = copy->query == NULL && parser_accept(parser, KW_FROM);
    if (!copy->from) parser_expect(parser, KW_TO);
    /* PostgreSQL takes either word for either direction. */
    if (parser_accept_word(parser, "stdin") || parser_accept_word(parser, "stdout")) return;
    (void)parser_accept_word(parser, "program");
    (void)string(parser);
    if (parser_failed(parser)) return;
    parser_refuse(parser, position, "COPY from or to files and programs of the server is");
    sql_error_hint(parser->error, "You may want a client-side facility such as psql's \\copy.");
}

void parser_copy(struct parser *parser, struct ast_statement *statement) {
    struct ast_copy *copy = ARENA_NEW(parser->arena, struct ast_copy);
    statement->kind = AST_COPY;
    statement->copy = copy;
    parser_expect(parser, KW_COPY);
    if (parser_accept_self(parser, '(')) {
        bool is_query = parser_at_select(parser, 0) || parser_at_self(parser, '(') ||
                        parser_at(parser, KW_INSERT) || parser_at(parser, KW_UPDATE) ||
                        parser_at(parser, KW_DELETE);
        if (!is_query) parser_syntax_error(parser);
        copy->query = parser_statement(parser);
        parser_expect_self(parser, ')');
    } else {
        int position = parser_position(parser);
        if (parser_accept_word(parser, "binary"))
            add_option(parser, copy, "format", position)->value = "binary";
        copy->relation = parser_relation(parser);
        if (parser_at_self(parser, '(')) copy->columns = parser_name_list(parser);
    }
    source_or_target(parser, copy);
    (void)parser_accept(parser, KW_WITH);
    if (parser_accept_self(parser, '(')) {
        option_list(parser, copy);
    } else {
        while (word_option(parser, copy)) {
        }
    }
    if (copy->from && parser_accept(parser, KW_WHERE)) copy->where = parser_expr(parser);
}
