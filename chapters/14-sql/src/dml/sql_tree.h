/* sql_tree.h - builds the syntax trees of internal statements (sql_inner.h).
 *
 * Unlike printed SQL, a tree needs no quoting and cannot be parsed as something else. Results live
 * in the arena and borrow the arguments. */
#ifndef CAIRN_SQL_TREE_H
#define CAIRN_SQL_TREE_H

#include "arena.h"
#include "sql_catalog.h"

enum { TREE_TABLES_MAX = 2 };

/* A node with `count` arguments. The array is copied. */
struct ast_expr *tree_node(struct arena *arena, enum ast_expr_kind kind,
                           struct ast_expr *const *args, size_t count);
struct ast_expr *tree_column(struct arena *arena, const char *name);
struct ast_expr *tree_cast(struct arena *arena, struct ast_expr *value, struct ast_type type);
/* The conjunction of at least one condition. */
struct ast_expr *tree_and(struct arena *arena, struct ast_expr *const *conditions, size_t count);
/* Stands for sql_inner.tables[number]. It is never looked up in the catalog. */
struct ast_relation tree_table(unsigned number);
/* The reverse; -1 for any other name. */
int tree_table_number(const char *name);
/* SELECT FROM that table AS alias. The alias may be NULL. */
struct ast_select *tree_select(struct arena *arena, unsigned table, const char *alias);

#endif
