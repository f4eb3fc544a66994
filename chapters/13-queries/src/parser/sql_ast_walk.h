/* sql_ast_walk.h - visiting the nodes of a parsed expression.
 *
 * Every node is visited once, before its children. That includes the parts of a CASE and a call's
 * FILTER and OVER, but not the expressions inside a subquery. A NULL expression has no nodes. */
#ifndef CAIRN_SQL_AST_WALK_H
#define CAIRN_SQL_AST_WALK_H

#include "sql_ast.h"

/* Stops at the first status other than OK, and returns it. */
enum status ast_expr_walk(const struct ast_expr *expr,
                          enum status (*visit)(void *arg, const struct ast_expr *node),
                          void *arg) MUST_CHECK;
/* Whether the test holds for some node. */
bool ast_expr_any(const struct ast_expr *expr, bool (*test)(const struct ast_expr *node));

#endif
