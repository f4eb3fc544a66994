/* sql_references_validate.c - checks a foreign key against all rows of a table. */
#include "sql_inner.h"
#include "sql_references_internal.h"
#include "sql_tree.h"

const struct sql_table_column *sql_references_column(const struct sql_table *table, uint32_t id) {
    for (uint32_t place = 0; place < table->column_count; place++)
        if (table->columns[place].id == id) return &table->columns[place];
    return NULL;
}

static struct ast_expr *column_of(struct arena *arena, const char *alias, const char *name) {
    struct ast_expr *column = tree_column(arena, name);
    column->table = alias;
    return column;
}

/* p.key = c.key */
static struct ast_expr *equality(struct arena *arena, const struct sql_table_column *child,
                                 const struct sql_table_column *parent) {
    struct ast_expr *sides[] = {column_of(arena, "p", parent->name),
                                column_of(arena, "c", child->name)};
    const char *cast = sql_reference_cast(child->type.type, parent->type.type);
    if (cast) sides[1] = tree_cast(arena, sides[1], (struct ast_type){.name = cast});
    struct ast_expr *equal = tree_node(arena, AST_BINARY, sides, 2);
    equal->op = "=";
    return equal;
}

/* SELECT c.key FROM child c
 * WHERE c.key IS NOT NULL AND NOT EXISTS (SELECT FROM parent p WHERE p.key = c.key) LIMIT 1 */
static struct ast_select *orphan_query(struct arena *arena, const struct sql_table *child,
                                       const struct sql_table *parent,
                                       const struct sql_foreign_key *key) {
    size_t count = key->column_count;
    struct ast_select *orphans = tree_select(arena, CHILD, "c");
    struct ast_expr **conditions = ARENA_ARRAY(arena, struct ast_expr *, count + 1);
    struct ast_expr **equalities = ARENA_ARRAY(arena, struct ast_expr *, count);
    orphans->targets = ARENA_ARRAY(arena, struct ast_target, count);
    orphans->target_count = count;
    for (size_t i = 0; i < count; i++) {
        const struct sql_table_column *column = sql_references_column(child, key->column_ids[i]);
        orphans->targets[i].value = column_of(arena, "c", column->name);
        conditions[i] = tree_node(arena, AST_IS_NULL, &orphans->targets[i].value, 1);
        conditions[i]->negated = true;
        equalities[i] =
            equality(arena, column, sql_references_column(parent, key->parent_column_ids[i]));
    }
    struct ast_expr *exists = tree_node(arena, AST_EXISTS, NULL, 0);
    exists->query = tree_select(arena, PARENT, "p");
    exists->query->where = tree_and(arena, equalities, count);
    conditions[count] = tree_node(arena, AST_NOT, &exists, 1);
    orphans->where = tree_and(arena, conditions, count + 1);
    orphans->limit = tree_node(arena, AST_INTEGER, NULL, 0);
    orphans->limit->integer = 1;
    return orphans;
}

enum status sql_references_validate(struct sql_context *context, const struct sql_table *child,
                                    const struct sql_table *parent,
                                    const struct sql_foreign_key *key, struct budget *memory,
                                    struct sql_error *error) {
    struct arena arena;
    arena_init_from(&arena, memory);
    struct ast_statement query = {.kind = AST_SELECT,
                                  .select = orphan_query(&arena, child, parent, key)};
    struct sql_inner inner = {
        .arena = &arena, .statement = &query, .tables = {child, parent}, .sees_write_only = true};
    enum status status = sql_inner_run(context, &inner, error);
    if (status == STATUS_OK && inner.first != NULL)
        status =
            sql_references_refuse(&context->clock, child, parent, key, false, inner.first, error);
    arena_deinit(&arena);
    return status;
}

bool sql_references_same_key(const struct sql_foreign_key *a, const struct sql_foreign_key *b) {
    size_t size = a->column_count * sizeof(*a->column_ids);
    return a->parent_id == b->parent_id && a->column_count == b->column_count &&
           memcmp(a->column_ids, b->column_ids, size) == 0 &&
           memcmp(a->parent_column_ids, b->parent_column_ids, size) == 0;
}
