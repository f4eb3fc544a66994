/* sql_parser_date.c - calls about time that have a syntax of their own. */
#include <string.h>

#include "mem.h"
#include "sql_parser_internal.h"

/* extract(year FROM x), extract('year' FROM x) */
struct ast_expr *parser_extract(struct parser *parser) {
    struct ast_expr *node = parser_node(parser, AST_CALL, parser_position(parser));
    node->name = "extract";
    parser_advance(parser);
    parser_expect_self(parser, '(');
    struct ast_expr *field = parser_node(parser, AST_STRING, parser_position(parser));
    if (parser_peek(parser, 0)->kind == TOKEN_STRING) {
        field->text = parser_peek(parser, 0)->value;
        parser_advance(parser);
    } else {
        field->text = slice_of_string(parser_label(parser));
    }
    parser_expect(parser, KW_FROM);
    parser_add_arg(parser, node, field);
    parser_add_arg(parser, node, parser_expr(parser));
    parser_expect_self(parser, ')');
    return node;
}

/* CURRENT_TIMESTAMP, LOCALTIME(3) */
struct ast_expr *parser_now(struct parser *parser, enum sql_keyword keyword) {
    struct ast_expr *node = parser_node(parser, AST_CALL, parser_position(parser));
    node->name = sql_keyword_spelling(keyword);
    parser_advance(parser);
    if (keyword == KW_CURRENT_DATE || !parser_at_self(parser, '(')) return node;
    struct ast_type *type = ARENA_NEW(parser->arena, struct ast_type);
    type->position = node->position;
    type->name = keyword == KW_CURRENT_TIMESTAMP ? "timestamptz"
                 : keyword == KW_LOCALTIMESTAMP  ? "timestamp"
                                                 : "time";
    parser_modifiers(parser, type, false);
    struct ast_expr *rounded = parser_unary(parser, AST_CAST, node->position, node);
    if (rounded != NULL) rounded->type = type;
    return rounded;
}
