/* sql_parser_do.c - the one form of DO that is supported.
 *
 * CREATE TYPE and ADD CONSTRAINT have no IF NOT EXISTS, so Sequelize and drizzle-kit write
 *
 *   DO $$ BEGIN statement; EXCEPTION WHEN duplicate_object THEN NULL; END $$
 *
 * Both statements find the duplicate before they change anything, so nothing has to be undone. */
#include "mem.h"
#include "sql_parser_internal.h"

static bool creates_one_object(const struct ast_statement *statement) {
    if (statement->kind != AST_ALTER_TABLE) return statement->kind == AST_CREATE_TYPE;
    const struct ast_alter_table *alter = statement->alter_table;
    return alter->action_count == 1 && alter->actions[0].kind == AST_ADD_CONSTRAINT;
}

/* NULL if the block has another form. */
static const struct ast_statement *guarded_statement(struct parser *body) {
    static const char *const handler[] = {"exception", "when", "duplicate_object", "then", "null"};
    parser_expect(body, KW_BEGIN);
    if (!parser_at(body, KW_CREATE) && !parser_at(body, KW_ALTER)) return NULL;
    const struct ast_statement *statement = parser_statement(body);
    parser_expect_self(body, ';');
    for (size_t i = 0; i < ARRAY_LEN(handler); i++) {
        if (!parser_accept_word(body, handler[i])) return NULL;
    }
    parser_expect_self(body, ';');
    parser_expect(body, KW_END);
    (void)parser_accept_self(body, ';');
    if (parser_peek(body, 0)->kind != TOKEN_END || parser_failed(body)) return NULL;
    return creates_one_object(statement) ? statement : NULL;
}

void parser_do(struct parser *parser, struct ast_statement *statement) {
    int position = parser_position(parser);
    const struct ast_statement *guarded = NULL;
    parser_expect(parser, KW_DO);
    if (parser_peek(parser, 0)->kind == TOKEN_STRING) {
        struct sql_error ignored = {0};
        struct parser body = {.arena = parser->arena, .error = &ignored, .depth = parser->depth};
        sql_lexer_init(&body.lexer, parser->arena, parser_peek(parser, 0)->value);
        guarded = guarded_statement(&body);
    }
    if (!guarded) {
        parser_refuse(parser, position, "DO is");
        return;
    }
    parser_advance(parser);
    *statement = *guarded;
    statement->ignores_duplicate = true;
}
