/* sql_parser_into.c - SELECT ... INTO t, which is CREATE TABLE t AS the query without that
 * clause. */
#include "sql_parser_internal.h"

struct parser_into {
    struct ast_create_as create;
    int select_position; /* of the SELECT that has the clause; 0: none so far */
    struct slice clause;
};

static void refuse_misplaced(struct parser *parser, int position) {
    parser_error(parser, position, SQLSTATE_SYNTAX_ERROR, "SELECT ... INTO is not allowed here");
}

void parser_into(struct parser *parser, const struct ast_select *select) {
    struct parser_into *into = parser->into;
    if (into == NULL) {
        parser_refuse(parser, parser_position(parser), "SELECT INTO within another statement is");
        return;
    }
    size_t begin = parser_begin(parser);
    parser_expect(parser, KW_INTO);
    /* TEMP and UNLOGGED may also be the table's name. */
    if (parser_at_name_ahead(parser, 1) || parser_at_ahead(parser, 1, KW_TABLE)) {
        if (!parser_accept(parser, KW_LOCAL)) (void)parser_accept(parser, KW_GLOBAL);
        into->create.temporary =
            parser_accept(parser, KW_TEMPORARY) || parser_accept(parser, KW_TEMP);
        into->create.unlogged = !into->create.temporary && parser_accept(parser, KW_UNLOGGED);
    }
    (void)parser_accept(parser, KW_TABLE);
    into->create.relation = parser_relation(parser);
    if (into->select_position != 0) refuse_misplaced(parser, into->create.relation.position);
    into->select_position = select->position;
    if (!parser_failed(parser)) into->clause = parser_text_from(parser, begin);
}

/* Each character of the clause becomes a space, so that errors keep their positions. */
static const char *without_clause(struct arena *arena, struct slice text, struct slice clause) {
    char *query = arena_alloc(arena, text.len + 1), *end = query;
    for (const uint8_t *at = text.data; at < text.data + text.len; at++) {
        if (at < clause.data || at >= clause.data + clause.len)
            *end++ = (char)*at;
        else if ((*at & 0xc0) != 0x80)
            *end++ = ' ';
    }
    *end = '\0';
    return query;
}

struct ast_statement *parser_outermost_statement(struct parser *parser) {
    struct parser_into into = {.create.query_position = parser_position(parser)};
    size_t begin = parser_begin(parser);
    bool contains_query = parser_at(parser, KW_EXPLAIN) || parser_at(parser, KW_PREPARE) ||
                          parser_at(parser, KW_COPY);
    parser->into = contains_query ? NULL : &into;
    struct ast_statement *statement = parser_statement(parser);
    parser->into = NULL;
    if (into.select_position == 0 || parser_failed(parser)) return statement;
    const struct ast_select *first = statement->kind == AST_SELECT ? statement->select : NULL;
    while (first != NULL && first->set != AST_SET_NONE)
        first = first->operands[0];
    if (first == NULL || first->position != into.select_position)
        refuse_misplaced(parser, into.create.relation.position);
    if (statement->as_of != NULL)
        parser_refuse(parser, parser->as_of.position, "AS OF SYSTEM TIME in SELECT INTO is");
    if (parser_failed(parser)) return statement;
    into.create.query = without_clause(parser->arena, parser_text_from(parser, begin), into.clause);
    statement->kind = AST_CREATE_AS;
    statement->create_as = arena_dup(parser->arena, &into.create, sizeof(into.create));
    return statement;
}
