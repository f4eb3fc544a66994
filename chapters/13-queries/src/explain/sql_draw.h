/* sql_draw.h - what a statement is on its way to a plan, drawn for a person: tokens, the syntax
 * tree, the bound tree. (The plan is drawn by sql_explain.) A node is a line, what it is made of
 * stands below it, further in. Pure. */
#ifndef CAIRN_SQL_DRAW_H
#define CAIRN_SQL_DRAW_H

#include "buf.h"
#include "sql_binder.h"

/* Kinds and texts of the tokens. What the lexer says. */
enum status sql_draw_tokens(struct arena *arena, struct slice text, struct buf *out,
                            struct sql_error *error) MUST_CHECK;
/* As the grammar sees it: names are names, nothing has a type. */
void sql_draw_tree(const struct ast_statement *statement, struct buf *out);
/* As the binder leaves it: columns have been found, every node has its type, and casts that nobody
 * wrote are there. */
void sql_draw_bound(const struct bound_statement *statement, struct buf *out);

#endif
