/* sql_parser_clauses.c - the clauses of a SELECT, by recursive descent: a function for each rule.
 *
 * A function starts at the first token of its rule and stops just after the last one. In the rules,
 * [x] is optional, {x} repeats zero or more times, and | separates alternatives. */
#include "sql_parser_internal.h"

/* target = "*" | expression [alias]
 * The expression `table.*` is a star too, and takes no alias. */
struct ast_target parser_target(struct parser *parser) {
    struct ast_target target = {.position = parser_position(parser)};
    if (parser_accept_operator(parser, "*")) {
        target.value = parser_node(parser, AST_STAR, target.position);
        return target;
    }
    target.value = parser_expr(parser);
    if (parser_failed(parser)) return target;
    if (target.value->kind != AST_STAR) parser_alias(parser, &target);
    return target;
}

/* targets = target {"," target}
 * Fills the array *targets and its *count, which start as NULL and 0. */
void parser_targets(struct parser *parser, struct ast_target **targets, size_t *count) {
    do {
        *targets = parser_grow(parser, *targets, *count, sizeof(struct ast_target));
        (*targets)[*count] = parser_target(parser);
        *count += 1;
    } while (parser_accept_self(parser, ','));
}

/* from = from_item {"," from_item}
 * Fills the array of pointers *items and its *count, which start as NULL and 0. */
void parser_from(struct parser *parser, struct ast_from ***items, size_t *count) {
    do {
        *items = parser_grow(parser, *items, *count, sizeof(struct ast_from *));
        (*items)[*count] = parser_from_item(parser);
        *count += 1;
    } while (parser_accept_self(parser, ','));
}

/* parser_accept for the keyword that starts a clause. It first parses a rarer clause that may stand
 * there, whether or not the keyword follows: INTO before FROM, and AS OF before WHERE. */
static bool accept_clause(struct parser *parser, struct ast_select *select,
                          enum sql_keyword keyword) {
    if (keyword == KW_FROM && parser_at(parser, KW_INTO)) parser_into(parser, select);
    if (keyword == KW_WHERE) select->has_as_of = parser_accept_as_of(parser);
    return parser_accept(parser, keyword);
}

/* select_clauses = [targets] [into] [FROM from] [as_of]
 *                  [WHERE expression] [GROUP BY group_keys] [HAVING expression]
 * accept_clause parses into and as_of. The caller has consumed SELECT, and the fields for these
 * clauses are zero. */
void parser_select_clauses(struct parser *parser, struct ast_select *select) {
    if (parser_at_targets(parser)) parser_targets(parser, &select->targets, &select->target_count);
    if (accept_clause(parser, select, KW_FROM))
        parser_from(parser, &select->from, &select->from_count);
    if (accept_clause(parser, select, KW_WHERE)) select->where = parser_expr(parser);
    if (accept_clause(parser, select, KW_GROUP)) {
        parser_expect(parser, KW_BY);
        parser_group_keys(parser, select);
    }
    if (accept_clause(parser, select, KW_HAVING)) select->having = parser_expr(parser);
}
