/* sql_binder_copy.c - COPY as what it is: a query whose rows are sent, or an INSERT of rows that
 * are received. */
#include "sql_binder_internal.h"

static enum status add_column(struct binder *binder, const struct sql_table *table, uint32_t column,
                              uint32_t *columns, uint32_t *count) {
    const char *name = table->columns[column].name;
    if (table->columns[column].generation == AST_STORED) {
        (void)sql_error_set(binder->error, SQLSTATE_INVALID_COLUMN_REFERENCE,
                            "column \"%s\" is a generated column", name);
        sql_error_detail(binder->error, "Generated columns cannot be used in COPY.");
        return STATUS_INVALID;
    }
    for (uint32_t i = 0; i < *count; i++) {
        if (columns[i] != column) continue;
        return sql_error_set(binder->error, SQLSTATE_DUPLICATE_COLUMN,
                             "column \"%s\" specified more than once", name);
    }
    columns[(*count)++] = column;
    return STATUS_OK;
}

/* The columns that are copied; all but the generated ones if none is named. */
static enum status copied_columns(struct binder *binder, const struct ast_names *names,
                                  const struct sql_table *table, uint32_t **out, uint32_t *count) {
    *out = ARENA_ARRAY(binder->arena, uint32_t, table->column_count + 1);
    *count = 0;
    for (uint32_t c = 0; c < table->column_count && names->count == 0; c++) {
        const struct sql_table_column *column = &table->columns[c];
        if (!sql_column_is_visible(column) || column->generation == AST_STORED) continue;
        (*out)[(*count)++] = c;
    }
    for (size_t i = 0; i < names->count; i++) {
        uint32_t column = 0;
        TRY(bind_target_column(binder, table, names->items[i], 0, &column));
        TRY(add_column(binder, table, column, *out, count));
    }
    return STATUS_OK;
}

/* ---- TO -------------------------------------------------------------------------------------- */

static enum status bind_table_out(struct binder *binder, const struct sql_table *table,
                                  const uint32_t *columns, uint32_t count,
                                  struct bound_select **out) {
    struct block *block = binder->block;
    *out = block->select;
    TRY(scope_of_relation(binder, bound_table_relation(binder, table, NULL), NULL, &block->scope));
    for (uint32_t i = 0; i < count; i++) {
        struct scope_column column = {.index = columns[i]};
        bind_add_output(binder, scope_column_expr(binder, &column, 0),
                        table->columns[columns[i]].name);
    }
    block->select->visible_count = count;
    return STATUS_OK;
}

/* ---- FROM ------------------------------------------------------------------------------------ */

/* What the client sends, as a relation. */
static struct bound_relation received(struct binder *binder, const struct sql_table *table,
                                      const uint32_t *columns, uint32_t count) {
    struct bound_relation relation = {
        .kind = BOUND_RECEIVED, .name = table->object.name, .column_count = count};
    struct bound_column *bound = ARENA_ARRAY(binder->arena, struct bound_column, count + 1);
    for (uint32_t i = 0; i < count; i++) {
        const struct sql_table_column *column = &table->columns[columns[i]];
        bound[i] = (struct bound_column){.name = column->name, .type = column->type};
    }
    relation.columns = bound;
    return relation;
}

static enum status bind_table_in(struct binder *binder, const struct ast_copy *copy,
                                 const struct sql_table *table, const uint32_t *columns,
                                 uint32_t count) {
    struct block *block = binder->block;
    struct bound_select *select = block->select;
    TRY(scope_of_relation(binder, received(binder, table, columns, count), NULL, &block->scope));
    for (uint32_t c = 0; c < table->column_count; c++) {
        struct sql_expr *value = NULL;
        if (table->columns[c].hidden) continue;
        for (uint32_t i = 0; i < count; i++) {
            struct scope_column column = {.index = i};
            if (columns[i] != c) continue;
            value = scope_column_expr(binder, &column, 0);
            TRY(bind_domain(binder, table->columns[c].domain, &value));
        }
        if (value == NULL) TRY(bind_default(binder, &table->columns[c], &value));
        bind_add_output(binder, value, table->columns[c].name);
    }
    select->visible_count = select->output_count;
    bind_effects_of_write(binder, table, SQL_ON_INSERT);
    if (copy->where == NULL) return STATUS_OK;
    TRY(bind_condition(binder, copy->where, "WHERE", "COPY FROM WHERE conditions",
                       &select->from.conjuncts, &select->from.conjunct_count));
    if (!select->relations[0].marked) return STATUS_OK;
    /* The received columns may be only a part of the table's row. */
    return sql_error_set(binder->error, SQLSTATE_FEATURE_NOT_SUPPORTED,
                         "a whole row in the WHERE clause of COPY is not supported");
}

enum status bind_copy(struct binder *binder, const struct ast_copy *copy,
                      struct bound_statement *out) {
    const struct sql_table *table = NULL;
    struct ast_relation relation = copy->relation;
    uint32_t *columns = NULL;
    uint32_t count = 0;
    struct block block = {.select = ARENA_NEW(binder->arena, struct bound_select)};
    relation.position = 0; /* PostgreSQL does not say where */
    TRY(bind_table(binder, &relation, &table));
    if (table->object.kind != AST_TABLE) {
        (void)sql_error_set(binder->error, SQLSTATE_WRONG_OBJECT_TYPE, "cannot copy %s %s \"%s\"",
                            copy->from ? "to" : "from", sql_kind(table->object.kind)->name,
                            table->object.name);
        if (!copy->from) sql_error_hint(binder->error, "Try the COPY (SELECT ...) TO variant.");
        return STATUS_INVALID;
    }
    bind_require(binder, &table->object, copy->from ? SQL_PRIVILEGE_INSERT : SQL_PRIVILEGE_SELECT);
    TRY(copied_columns(binder, &copy->columns, table, &columns, &count));
    for (size_t i = 0; i < copy->option_count; i++) { /* FORCE_QUOTE (a, b) */
        const struct ast_names *names = &copy->options[i].names;
        uint32_t place;
        for (size_t n = 0; n < names->count; n++)
            TRY(bind_target_column(binder, table, names->items[n], 0, &place));
    }
    binder->block = &block;
    out->kind = copy->from ? AST_INSERT : AST_SELECT;
    enum status status = copy->from ? bind_table_in(binder, copy, table, columns, count)
                                    : bind_table_out(binder, table, columns, count, &out->select);
    binder->block = NULL;
    if (status != STATUS_OK || !copy->from) return status;
    out->insert = ARENA_NEW(binder->arena, struct bound_insert);
    out->insert->table = table;
    out->insert->source = block.select;
    out->insert->returning = ARENA_NEW(binder->arena, struct bound_select);
    return STATUS_OK;
}
