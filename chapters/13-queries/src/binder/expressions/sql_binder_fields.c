/* sql_binder_fields.c - takes rows apart into their fields, because no value can hold a row.
 *
 *   (t).a       t.a
 *   t::text     RECORD_TEXT(present, t.a, t.b)
 *   (f(x)).b    FIELD(1, f(x))
 *   f(x)::text  RECORD_TEXT(true, f(x))
 *
 * A function that returns a row runs as a set-returning one, and the planner passes all its columns
 * to the call around it. Without SETOF, both go into a subquery, which may stand in any clause.
 *
 * A row in the final select list is sent as its text. Nothing else may take that text for a row. */
#include <assert.h>

#include "codec.h"
#include "sql_binder_internal.h"
#include "sql_registry.h"

static enum status refuse(struct binder *binder, int position, const char *what) {
    return sql_error_set_at(binder->error, position, SQLSTATE_FEATURE_NOT_SUPPORTED,
                            "%s is not supported", what);
}

static void add_field(struct binder *binder, struct row_fields *row, const char *name,
                      struct sql_expr *value) {
    ARENA_GROW(binder->arena, row->names, row->count);
    ARENA_GROW(binder->arena, row->values, row->count);
    row->names[row->count] = name ? name : arena_printf(binder->arena, "f%u", row->count + 1);
    row->values[row->count++] = value;
}

/* ---- relations, records and constructors ----------------------------------------------------- */

/* The relation may belong to an outer query. `expands`: a stored text gets the columns in place of
 * the star. */
static enum status add_columns(struct binder *binder, const struct ast_expr *star, bool expands,
                               struct row_fields *row) {
    struct block *block = binder->block;
    struct scope_column *columns;
    size_t count;
    enum status status = scope_star(binder, star, &columns, &count);
    if (status == STATUS_OK && expands) note_star(binder, star, columns, count);
    for (size_t i = 0; status == STATUS_OK && i < count; i++)
        add_field(binder, row, columns[i].name,
                  scope_column_expr(binder, &columns[i], star->position));
    if (status == STATUS_OK || !block->around) return status;
    sql_error_clear(binder->error);
    binder->block = block->around;
    status = add_columns(binder, star, expands, row);
    binder->block = block;
    for (uint32_t i = 0; i < row->count; i++)
        row->values[i] = bind_outer(binder, block, row->values[i]);
    return status;
}

static enum status bind_named_row(struct binder *binder, const struct ast_expr *name, bool expands,
                                  struct row_fields *row) {
    if (!bind_may_name_row(binder, name)) return STATUS_NOT_FOUND;
    const struct ast_expr *record = bind_variable_fields(binder, name);
    /* The rules of a table must not depend on its name, nor on columns that are added later. */
    if (!record && binder->block->no_queries) return STATUS_NOT_FOUND;
    struct sql_expr *object;
    TRY(bind_record_as_json(binder, name, &object));
    *row = (struct row_fields){.present = object->kind == SQL_EXPR_CALL ? object->args[0] : object};
    for (size_t i = 0; record && i < record->args.count; i++)
        add_field(binder, row, record->args.items[i]->name, object->args[2 + 2 * i]);
    if (record) return STATUS_OK;
    if (name->kind == AST_STAR) return add_columns(binder, name, expands, row);
    struct ast_expr star = {.kind = AST_STAR, .position = name->position, .table = name->name};
    return add_columns(binder, &star, false, row);
}

enum status bind_row_fields(struct binder *binder, const struct ast_expr *row, bool flattens,
                            struct row_fields *out) {
    if (row->kind != AST_ROW) return bind_named_row(binder, row, false, out);
    *out = (struct row_fields){.present = sql_build_const(binder->build, sql_datum_bool(true), 0)};
    for (size_t i = 0; i < row->args.count; i++) {
        const struct ast_expr *item = row->args.items[i];
        struct row_fields inner = {0};
        enum status status = item->kind == AST_STAR ? bind_named_row(binder, item, true, &inner)
                             : flattens             ? bind_row_fields(binder, item, true, &inner)
                                                    : STATUS_NOT_FOUND;
        if (status == STATUS_NOT_FOUND) {
            add_field(binder, out, NULL, NULL);
            status = bind_expr(binder, item, &out->values[out->count - 1]);
        }
        TRY(status);
        if (inner.present && item->kind != AST_STAR) { /* NULL differs from a row of NULLs */
            add_field(binder, out, NULL, NULL);
            TRY(sql_build_test(binder->build, SQL_EXPR_IS_NULL, false, false, inner.present,
                               item->position, &out->values[out->count - 1], binder->error));
        }
        for (uint32_t f = 0; f < inner.count; f++)
            add_field(binder, out, NULL, inner.values[f]);
        TRY(sql_arena_check(binder->arena, binder->error));
    }
    return STATUS_OK;
}

const struct ast_exprs *bind_values_rows(struct binder *binder, const struct ast_select *values) {
    if (!binder->build->variables) return values->rows;
    struct ast_exprs *rows = ARENA_ARRAY(binder->arena, struct ast_exprs, values->row_count);
    for (size_t r = 0; r < values->row_count; r++) {
        for (size_t i = 0; i < values->rows[r].count; i++) {
            struct ast_expr *item = values->rows[r].items[i];
            bool expands = item->kind == AST_STAR && !binder->arena->over_budget;
            const struct ast_expr *record = expands ? bind_variable_fields(binder, item) : NULL;
            struct ast_exprs fields = record ? record->args : (struct ast_exprs){&item, 1};
            for (size_t f = 0; f < fields.count; f++)
                BIND_APPEND(binder, rows[r].items, rows[r].count, fields.items[f]);
        }
    }
    return rows;
}

/* ---- functions ------------------------------------------------------------------------------- */

/* As bind_expr, but if `expr` is a call, it may return a row. */
static enum status bind_row_call(struct binder *binder, const struct ast_expr *expr,
                                 struct sql_expr **out) {
    struct block *block = binder->block;
    uint32_t outer = block->row_nesting;
    block->row_nesting = binder->nesting + 1;
    enum status status = bind_expr(binder, expr, out);
    block->row_nesting = outer;
    TRY(status);
    bind_polymorphic_column(binder, *out);
    const RoutineDescriptor *routine = sql_expr_routine(*out);
    if (routine && routine->result_table != 0)
        sql_build_mention(binder->build, (struct sql_mention){SQL_MENTION_RESULT, -1,
                                                              .id = routine->result_table});
    return STATUS_OK;
}

bool bind_omit_null_row(struct binder *binder, struct sql_expr *call) {
    const RoutineDescriptor *routine = sql_expr_routine(call);
    if (!routine || routine->returns_set || !bound_returns_record(call)) return false;
    RoutineDescriptor definition = *routine;
    definition.omits_null_row = true;
    call->args[call->arg_count - 1] = bind_definition_argument(binder, &definition);
    return true;
}

/* `value` has a call that returns a row as its second argument. */
static struct sql_expr *use_call(struct binder *binder, struct sql_expr *value) {
    struct sql_expr *call = value->args[1];
    return bind_omit_null_row(binder, call) ? bind_call_as_subquery(binder, value, call) : value;
}

/* (number, fields...) */
SCALAR(select_field) {
    assert(args[0].integer + 1 < arg_count);
    *out = args[args[0].integer + 1];
    return STATUS_OK;
}

static struct sql_expr *field_of_call(struct binder *binder, const struct sql_expr *call,
                                      uint32_t number) {
    /* It is not in the registry, so no statement can call it. */
    static const struct sql_function field = {.name = "FIELD",
                                              .result = SQL_ANY,
                                              .not_strict = true,
                                              .volatility = SQL_STABLE,
                                              .scalar = select_field};
    const struct sql_function *function = call->call.function;
    struct bound_column column = {.type = SQL_TYPED(function->columns[number].type)};
    if (sql_expr_routine(call))
        column = ((const struct stored_function *)function)->columns[number];
    struct sql_expr *value =
        sql_build_node(binder->build, SQL_EXPR_CALL, column.type.type, 2, call->position);
    value->call.function = &field;
    value->typmod = column.type.typmod;
    value->args[0] = sql_build_const(binder->build, sql_datum_int(SQL_INT4, number), 0);
    value->args[1] = sql_build_copy(binder->build, call);
    value = use_call(binder, value);
    value->domain = column.domain;
    value->collation = column.collation;
    return value;
}

/* ---- field selection ------------------------------------------------------------------------- */

static bool selects(const struct ast_expr *field, const char *name) {
    return field->star || strcmp(field->name, name) == 0;
}

/* As in PostgreSQL, a function is called once for each field. A stored text cannot expand the star,
 * so it may have one only for a list of fields that never changes. */
static enum status select_fields(struct binder *binder, const struct ast_expr *field,
                                 struct row_fields *out) {
    const struct sql_expansions *expansions = binder->build->expansions;
    struct row_fields row = {0};
    bool may_change = true;
    enum status status = bind_row_fields(binder, field->args.items[0], false, &row);
    if (status == STATUS_NOT_FOUND) {
        struct sql_expr *call;
        TRY(bind_row_call(binder, field->args.items[0], &call));
        if (!bound_returns_record(call))
            return refuse(binder, field->position, "selecting a field of this value");
        may_change = sql_expr_routine(call) && sql_expr_routine(call)->result_table != 0;
        for (uint32_t i = 0; i < call->call.function->column_count; i++) {
            const char *name = call->call.function->columns[i].name;
            if (selects(field, name)) add_field(binder, out, name, field_of_call(binder, call, i));
            TRY(sql_arena_check(binder->arena, binder->error));
        }
    } else {
        TRY(status);
        for (uint32_t i = 0; i < row.count; i++)
            if (selects(field, row.names[i])) add_field(binder, out, row.names[i], row.values[i]);
    }
    if (field->star && may_change && expansions && expansions->is_stored)
        return refuse(binder, field->position, "(row).* of a table's row in a view");
    return STATUS_OK;
}

enum status bind_field(struct binder *binder, const struct ast_expr *field, struct sql_expr **out) {
    struct sql_expansions *expansions = binder->build->expansions;
    struct row_fields selected = {0};
    if (field->star) return refuse(binder, field->position, "(row).* outside a select list");
    const struct ast_expr *row = field->args.items[0];
    if (row->kind == AST_COLUMN && !binder->block->no_queries && bind_may_name_row(binder, row)) {
        struct ast_expr column = *row;
        column.table = row->name;
        column.name = field->name;
        return bind_name(binder, &column, out);
    }
    TRY(select_fields(binder, field, &selected));
    if (selected.count != 1)
        return sql_error_set_at(
            binder->error, field->position,
            selected.count ? SQLSTATE_AMBIGUOUS_COLUMN : SQLSTATE_UNDEFINED_COLUMN,
            "could not identify column \"%s\" in record data type", field->name);
    *out = selected.values[0];
    int64_t type[] = {(*out)->type, (*out)->typmod, (*out)->domain};
    if (expansions)
        expansions->meaning = checksum64(slice_of(type, sizeof type), expansions->meaning);
    return STATUS_OK;
}

enum status bind_all_fields(struct binder *binder, const struct ast_expr *star) {
    struct row_fields selected = {0};
    TRY(select_fields(binder, star, &selected));
    for (uint32_t i = 0; i < selected.count; i++)
        bind_add_output(binder, selected.values[i], selected.names[i]);
    return STATUS_OK;
}

/* ---- rows as text ---------------------------------------------------------------------------- */

static enum status print_row(struct binder *binder, struct row_fields row, int position,
                             struct sql_expr **out) {
    struct sql_expr **args = ARENA_ARRAY(binder->arena, struct sql_expr *, row.count + 1);
    args[0] = row.present;
    for (uint32_t i = 0; i < row.count; i++)
        TRY(sql_build_output(binder->build, row.values[i], &args[i + 1], binder->error));
    return bind_variadic_call(binder, "RECORD_TEXT", args, row.count + 1, position, out);
}

enum status bind_or_print(struct binder *binder, const struct ast_expr *expr, struct sql_expr **out,
                          bool *is_row) {
    struct row_fields row = {0};
    enum status status = bind_row_fields(binder, expr, false, &row);
    *is_row = status == STATUS_OK;
    if (*is_row) return print_row(binder, row, expr->position, out);
    TRY(status == STATUS_NOT_FOUND ? bind_row_call(binder, expr, out) : status);
    *is_row = bound_returns_record(*out);
    if (!*is_row) return STATUS_OK;
    row.present = sql_build_const(binder->build, sql_datum_bool(true), 0);
    add_field(binder, &row, NULL, *out);
    TRY(print_row(binder, row, expr->position, out));
    *out = use_call(binder, *out);
    binder->block->prints_set |= (*out)->kind != SQL_EXPR_SUBQUERY;
    return bind_check_padding(binder, expr->position);
}

static bool is_compared(const struct bound_select *select, uint32_t output) {
    bool compared = select->distinct && select->distinct_on_count == 0;
    for (uint32_t i = 0; i < select->distinct_on_count; i++)
        compared |= select->distinct_on[i] == output;
    for (uint32_t i = 0; i < select->order_count; i++)
        compared |= select->order[i].column == output;
    for (uint32_t i = 0; i < select->group_count; i++)
        compared |= select->groups[i] == select->outputs[output].expr;
    return compared;
}

enum status bind_check_records(struct binder *binder, const struct bound_select *select) {
    for (uint32_t i = 0; i < select->visible_count; i++) {
        if (select->outputs[i].column.is_record && is_compared(select, i))
            return refuse(binder, select->outputs[i].expr->position,
                          "a row in ORDER BY, GROUP BY or DISTINCT");
    }
    return STATUS_OK;
}
