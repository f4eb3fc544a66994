/* sql_binder_system.c - the system columns ctid, xmin and xmax, as far as they have a meaning here.
 *
 * ctid is computed from a row's table, key and version. xmin exists only in the catalogs, where it
 * is computed from the row's values. xmax exists only in the RETURNING list of an INSERT, where it
 * tells an updated row from an inserted one. */
#include "sql_binder_internal.h"
#include "sql_row_version.h"

/* Appends the version to the relation's columns when it is first used. */
static struct sql_expr *bind_version(struct binder *binder, uint32_t number, int position) {
    struct bound_relation *relation = &binder->block->select->relations[number];
    if (!sql_table_has_version(relation->table)) {
        relation->table = sql_table_with_version(binder->arena, relation->table);
        const struct sql_table_column *version = &relation->table->columns[relation->column_count];
        struct bound_column *columns =
            ARENA_ARRAY(binder->arena, struct bound_column, relation->column_count + 1);
        memcpy(columns, relation->columns, relation->column_count * sizeof(*columns));
        columns[relation->column_count++] =
            (struct bound_column){.name = version->name, .type = version->type};
        relation->columns = columns;
    }
    struct scope_column version = {.relation = number, .index = relation->column_count - 1};
    return scope_column_expr(binder, &version, position);
}

/* An enum value contains its label, which may be renamed. */
static enum status strip_label(struct binder *binder, struct sql_expr **value) {
    if (!sql_type_is_enum((*value)->type)) return STATUS_OK;
    struct sql_expr *labelled = *value;
    return sql_build_function(binder->build, SLICE_LITERAL("ENUM_SORT_KEY"), &labelled, 1,
                              (struct sql_call_options){0}, labelled->position, value,
                              binder->error);
}

enum status bind_ctid(struct binder *binder, uint32_t number, int position, struct sql_expr **out) {
    const struct block *block = binder->block;
    const struct bound_relation *relation = &block->select->relations[number];
    const struct sql_table *table = relation->table;
    if (block->no_queries || !sql_has_rows(&table->object) ||
        table->object.id >= SQL_SYSTEM_TABLES ||
        (block->inserts && number > 0)) /* "excluded" is not stored */
        return sql_error_set_at(binder->error, position, SQLSTATE_FEATURE_NOT_SUPPORTED,
                                "system column \"ctid\" is not supported here");
    struct sql_expr **args = ARENA_ARRAY(binder->arena, struct sql_expr *, table->key_count + 2);
    uint32_t count = 1;
    args[0] = sql_build_const(binder->build, sql_datum_int(SQL_INT8, (int64_t)table->object.id),
                              position);
    for (uint32_t k = 0; k < table->key_count; k++) {
        struct scope_column key = {.relation = number, .index = table->key[k]};
        args[count] = scope_column_expr(binder, &key, position);
        if (binder->build->row_versions) TRY(strip_label(binder, &args[count]));
        count++;
    }
    if (binder->build->row_versions) args[count++] = bind_version(binder, number, position);
    return sql_build_function(binder->build, SLICE_LITERAL("pg_row_ctid"), args, count,
                              (struct sql_call_options){0}, position, out, binder->error);
}

enum status bind_xmin(struct binder *binder, uint32_t number, int position, struct sql_expr **out) {
    uint32_t count = binder->block->select->relations[number].column_count;
    struct sql_expr **args = ARENA_ARRAY(binder->arena, struct sql_expr *, count);
    for (uint32_t i = 0; i < count; i++) { /* backwards, so that the key comes first */
        struct scope_column column = {.relation = number, .index = count - 1 - i};
        args[i] = scope_column_expr(binder, &column, position);
    }
    return sql_build_function(binder->build, SLICE_LITERAL("ROW_XMIN"), args, count,
                              (struct sql_call_options){0}, position, out, binder->error);
}

/* It follows the table's columns and the version (sql_plan_write.returning). */
enum status bind_xmax(struct binder *binder, const struct ast_expr *name, struct sql_expr **out) {
    const struct block *block = binder->block;
    if (strcmp(name->name, "xmax") != 0 || !block->inserts || block->clause == NULL ||
        strcmp(block->clause, "RETURNING") != 0)
        return STATUS_NOT_FOUND;
    const struct bound_relation *relation = &block->select->relations[0];
    if (name->table != NULL && strcmp(name->table, relation->name) != 0) return STATUS_NOT_FOUND;
    bind_require(binder, &relation->table->object, SQL_PRIVILEGE_SELECT);
    uint32_t index = relation->column_count + (sql_table_has_version(relation->table) ? 0 : 1);
    *out = sql_build_column(binder->build, 0, index, SQL_TYPED(SQL_XID), "xmax", name->position);
    return STATUS_OK;
}
