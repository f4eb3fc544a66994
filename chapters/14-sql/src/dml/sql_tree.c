/* sql_tree.c - see sql_tree.h. */
#include "sql_tree.h"

struct ast_expr *tree_node(struct arena *arena, enum ast_expr_kind kind,
                           struct ast_expr *const *args, size_t count) {
    struct ast_expr *node = ARENA_NEW(arena, struct ast_expr);
    node->kind = kind;
    node->args = (struct ast_exprs){ARENA_ARRAY(arena, struct ast_expr *, count), count};
    node->depth = 1;
    for (size_t i = 0; i < count; i++) {
        node->args.items[i] = args[i];
        if (args[i]->depth >= node->depth) node->depth = args[i]->depth + 1;
    }
    return node;
}

struct ast_expr *tree_column(struct arena *arena, const char *name) {
    struct ast_expr *node = tree_node(arena, AST_COLUMN, NULL, 0);
    node->name = name;
    return node;
}

struct ast_expr *tree_cast(struct arena *arena, struct ast_expr *value, struct ast_type type) {
    struct ast_expr *node = tree_node(arena, AST_CAST, &value, 1);
    node->type = arena_dup(arena, &type, sizeof(type));
    return node;
}

struct ast_expr *tree_and(struct arena *arena, struct ast_expr *const *conditions, size_t count) {
    return count == 1 ? conditions[0] : tree_node(arena, AST_AND, conditions, count);
}

/* These are recognized by their addresses, so no text of a client can spell them. */
static const char table_names[TREE_TABLES_MAX][3] = {"$0", "$1"};

struct ast_relation tree_table(unsigned number) {
    return (struct ast_relation){.name = table_names[number]};
}

int tree_table_number(const char *name) {
    for (int i = 0; i < TREE_TABLES_MAX; i++)
        if (name == table_names[i]) return i;
    return -1;
}

struct ast_select *tree_select(struct arena *arena, unsigned table, const char *alias) {
    struct ast_select *select = ARENA_NEW(arena, struct ast_select);
    struct ast_from from = {
        .kind = AST_FROM_TABLE, .depth = 1, .alias = alias, .relation = tree_table(table)};
    select->from = ARENA_ARRAY(arena, struct ast_from *, 1);
    select->from[0] = arena_dup(arena, &from, sizeof(from));
    select->from_count = 1;
    return select;
}
