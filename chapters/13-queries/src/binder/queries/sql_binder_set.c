/* sql_binder_set.c - UNION, INTERSECT, EXCEPT: queries whose rows are taken together.
 *
 * A set operation is a relation whose columns are named by the first query; around it is a block
 * that has nothing else, for ORDER BY and LIMIT. Types are settled from left to right, two by two
 * as in PostgreSQL: NULL UNION NULL is text already when UNION 1 comes. */
#include "sql_binder_internal.h"

static const char *const set_names[] = {
    [AST_UNION] = "UNION", [AST_INTERSECT] = "INTERSECT", [AST_EXCEPT] = "EXCEPT"};

/* The output's value; of VALUES and set operations, which have none, the column. */
static struct sql_expr *value_of(struct binder *binder, const struct bound_select *query,
                                 uint32_t i) {
    const struct bound_output *output = &query->outputs[i];
    int position = output->expr != NULL ? bound_start(output->expr) : 0;
    if (output->expr != NULL && output->expr->type == SQL_UNKNOWN) return output->expr;
    return sql_build_column(binder->build, 0, i, output->column.type, output->column.name,
                            position);
}

/* The type that a column has so far, and with one query more. */
static enum status add_type(struct binder *binder, const char *name, const struct sql_expr *value,
                            struct sql_typed *common) {
    enum sql_type types[2] = {common->type, value->type};
    enum status status =
        sql_resolve_common_type(types, 2, name, &common->type, NULL, binder->error);
    if (status != STATUS_OK) sql_error_locate(binder->error, value->position);
    bool same = types[0] == types[1] && common->typmod == value->typmod;
    if (!same) common->typmod = -1;
    return status;
}

/* Binds one query more and takes its columns into account. */
static enum status add_query(struct binder *binder, const struct ast_select *select, size_t i,
                             struct bound_set *set, struct bound_column **columns) {
    const char *name = set_names[select->set];
    struct bound_select *query = NULL;
    TRY(bind_select(binder, select->operands[i], SELECT_IN_FROM | SELECT_KEEP_UNKNOWN, &query));
    uint32_t count = query->visible_count;
    set->queries[i] = query;
    set->values[i] = ARENA_ARRAY(binder->arena, struct sql_expr *, count + 1);
    if (i == 0) *columns = ARENA_ARRAY(binder->arena, struct bound_column, count + 1);
    if (count != set->queries[0]->visible_count) {
        const struct sql_expr *first = count > 0 ? query->outputs[0].expr : NULL;
        return sql_error_set_at(binder->error, first != NULL ? bound_start(first) : 0,
                                SQLSTATE_SYNTAX_ERROR,
                                "each %s query must have the same number of columns", name);
    }
    for (uint32_t c = 0; c < count; c++) {
        const struct sql_expr *value = set->values[i][c] = value_of(binder, query, c);
        struct bound_column *column = &(*columns)[c];
        if (!column->collation) column->collation = query->outputs[c].column.collation;
        if (i > 0) TRY(add_type(binder, name, value, &column->type));
        if (i > 0) continue;
        column->name = query->outputs[c].column.name;
        column->type = (struct sql_typed){value->type, value->typmod};
    }
    return STATUS_OK;
}

/* All values become what they have in common; a literal in quotes is read as that only now. */
static enum status convert(struct binder *binder, struct bound_set *set,
                           const struct bound_column *columns, uint32_t count) {
    for (uint32_t i = 0; i < set->count; i++) {
        for (uint32_t c = 0; c < count; c++) {
            struct sql_expr **value = &set->values[i][c];
            const struct sql_expr *own = *value;
            TRY(sql_build_coerce(binder->build, *value, columns[c].type, SQL_CAST_IMPLICIT, value,
                                 binder->error));
            if (!*value) {
                return sql_error_set_at(binder->error, own->position, SQLSTATE_CANNOT_COERCE,
                                        "%s could not convert type %s to %s", set_names[set->kind],
                                        sql_type_info(own->type)->format_name,
                                        sql_type_info(columns[c].type.type)->format_name);
            }
            if (set->kind != AST_UNION || !set->all)
                TRY(sql_build_refuse_points(*value, false, binder->error));
            struct bound_output *output = &set->queries[i]->outputs[c];
            if (output->expr == NULL || output->expr->type != SQL_UNKNOWN) continue;
            TRY(sql_build_output(binder->build, output->expr, &output->expr, binder->error));
            output->column.type = (struct sql_typed){output->expr->type, output->expr->typmod};
        }
    }
    return STATUS_OK;
}

static uint32_t common_domain(const struct bound_set *set, uint32_t column) {
    uint32_t domain = set->queries[0]->outputs[column].column.domain;
    for (uint32_t i = 1; i < set->count; i++)
        if (set->queries[i]->outputs[column].column.domain != domain) return 0;
    return domain;
}

static enum sql_collation common_collation(struct binder *binder, const struct bound_set *set,
                                           uint32_t column, enum sql_collation first) {
    struct sql_expr **values = ARENA_ARRAY(binder->arena, struct sql_expr *, set->count);
    for (uint32_t i = 0; i < set->count && sql_build_is_linguistic(binder->build); i++) {
        const struct bound_output *output = &set->queries[i]->outputs[column];
        values[i] = output->expr ? output->expr : value_of(binder, set->queries[i], column);
        if (!output->expr) values[i]->collation = output->column.collation;
    }
    return sql_build_common_collation(binder->build, values, set->count, first);
}

enum status bind_set(struct binder *binder, const struct ast_select *select,
                     struct bound_relation *out) {
    struct bound_set *set = ARENA_NEW(binder->arena, struct bound_set);
    set->kind = select->set;
    set->all = select->all;
    set->count = (uint32_t)select->operand_count;
    set->queries = ARENA_ARRAY(binder->arena, struct bound_select *, set->count);
    set->values = ARENA_ARRAY(binder->arena, struct sql_expr **, set->count);
    struct bound_column *columns = NULL;
    struct bound_with *recursive = binder->recursive; /* its last part may refer to it */
    binder->recursive = NULL;
    for (size_t i = 0; i < set->count; i++) {
        if (recursive != NULL && i == set->count - 1)
            TRY(bind_with_columns(binder, recursive, columns, set->queries[0]->visible_count));
        TRY(add_query(binder, select, i, set, &columns));
    }
    TRY(convert(binder, set, columns, set->queries[0]->visible_count));
    for (uint32_t c = 0; c < set->queries[0]->visible_count; c++) {
        columns[c].domain = common_domain(set, c);
        columns[c].collation = common_collation(binder, set, c, columns[c].collation);
    }
    *out = (struct bound_relation){.kind = BOUND_SET,
                                   .name = "*SELECT*",
                                   .set = set,
                                   .columns = columns,
                                   .column_count = set->queries[0]->visible_count};
    return STATUS_OK;
}
