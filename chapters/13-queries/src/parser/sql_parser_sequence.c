/* sql_parser_sequence.c - CREATE and ALTER SEQUENCE, and the options that identity columns share
 * with them. */
#include "mem.h"
#include "sql_datum.h"
#include "sql_parser_internal.h"

/* As written, with a sign; the whole range of bigint. */
static int64_t signed_integer(struct parser *parser) {
    const char *sign = parser_accept_operator(parser, "-") ? "-" : "";
    if (sign[0] == '\0') (void)parser_accept_operator(parser, "+");
    const struct sql_token *token = parser_peek(parser, 0);
    if (token->kind != TOKEN_INTEGER && token->kind != TOKEN_NUMERIC) parser_syntax_error(parser);
    if (parser_failed(parser)) return 0;
    struct sql_datum value = {0};
    struct sql_error error = {0};
    const char *text = arena_printf(parser->arena, "%s%.*s", sign, (int)token->value.len,
                                    (const char *)token->value.data);
    if (sql_datum_parse(parser->arena, NULL, SQL_TYPED(SQL_INT8), slice_of_string(text), &value,
                        &error) != STATUS_OK) {
        parser_error(parser, 0, error.sqlstate, "%s", error.message);
    }
    parser_advance(parser);
    return value.integer;
}

struct number_option {
    enum sql_keyword keyword, filler; /* INCREMENT BY, START WITH */
    struct ast_sequence_number *number;
};

static void number_option(struct parser *parser, const struct number_option *option, bool none,
                          int position) {
    struct ast_sequence_number *number = option->number;
    if (number->written) {
        parser_error(parser, position, SQLSTATE_SYNTAX_ERROR, "conflicting or redundant options");
    }
    parser_advance(parser);
    *number = (struct ast_sequence_number){.written = true, .none = none, .value = !none};
    if (none || option->keyword == KW_CYCLE) return;
    bool filled = option->filler != KW_NO_KEYWORD && parser_accept(parser, option->filler);
    enum sql_token_kind kind = parser_peek(parser, 0)->kind;
    number->none =
        option->keyword == KW_RESTART && !filled && kind != TOKEN_INTEGER && kind != TOKEN_OPERATOR;
    if (!number->none) number->value = signed_integer(parser);
}

const char *parser_column_of(struct parser *parser, struct ast_relation *table) {
    const char *names[3] = {NULL, NULL, NULL}; /* [schema.]table.column, the last one last */
    table->position = parser_position(parser);
    for (size_t i = 0; i == 0 || (i < 3 && parser_accept_self(parser, '.')); i++) {
        names[0] = names[1];
        names[1] = names[2];
        names[2] = i == 0 ? parser_name(parser) : parser_label(parser);
    }
    table->schema = names[0];
    table->name = names[1];
    return names[2];
}

bool parser_sequence_option(struct parser *parser, struct ast_sequence_options *options) {
    const struct number_option numbers[] = {
        {KW_INCREMENT, KW_BY, &options->increment},
        {KW_MINVALUE, KW_NO_KEYWORD, &options->minimum},
        {KW_MAXVALUE, KW_NO_KEYWORD, &options->maximum},
        {KW_START, KW_WITH, &options->start},
        {KW_RESTART, KW_WITH, &options->restart},
        {KW_CACHE, KW_NO_KEYWORD, &options->cache},
        {KW_CYCLE, KW_NO_KEYWORD, &options->cycle},
    };
    int position = parser_position(parser);
    bool none = parser_accept(parser, KW_NO);
    for (size_t i = 0; i < ARRAY_LEN(numbers); i++) {
        if (!parser_at(parser, numbers[i].keyword)) continue;
        number_option(parser, &numbers[i], none, position);
        return !parser_failed(parser);
    }
    if (none) parser_syntax_error(parser);
    if (parser_accept(parser, KW_AS)) {
        options->type = parser_type(parser);
    } else if (parser_accept(parser, KW_OWNED)) {
        parser_expect(parser, KW_BY);
        options->owned_written = true;
        if (!parser_accept(parser, KW_NONE))
            options->owner_column = parser_column_of(parser, &options->owner);
    } else {
        return false;
    }
    return !parser_failed(parser);
}

void parser_sequence(struct parser *parser, struct ast_statement *statement,
                     struct ast_relation relation, bool if_exists) {
    statement->sequence = ARENA_NEW(parser->arena, struct ast_sequence);
    *statement->sequence = (struct ast_sequence){.relation = relation, .if_exists = if_exists};
    bool needs_option = statement->kind == AST_ALTER_SEQUENCE;
    while (parser_sequence_option(parser, &statement->sequence->options))
        needs_option = false;
    if (needs_option) parser_syntax_error(parser);
}
