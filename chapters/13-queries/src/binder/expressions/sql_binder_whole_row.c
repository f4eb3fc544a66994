/* sql_binder_whole_row.c - row_to_json(t), json_agg(t) and their kin.
 *
 * There are no composite types. Programs use whole rows to make JSON of them, so in these functions
 * a row is bound as the object that it would become: "ROW"(present, 'a', t.a, 'b', t.b).
 * In count it is bound as a key, which is equal for equal rows. */
#include "mem.h"
#include "sql_binder_internal.h"

static const struct json_function {
    const char *name;
    const char *for_rows; /* what is called instead; NULL: the same */
    bool pairs;           /* every other argument is a key, which cannot be a row */
} json_functions[] = {
    {"row_to_json", "to_json", false}, {"to_json", NULL, false},
    {"to_jsonb", NULL, false},         {"array_to_json", NULL, false},
    {"json_agg", "JSON_AGG", false},   {"jsonb_agg", NULL, false},
    {"json_build_array", NULL, false}, {"jsonb_build_array", NULL, false},
    {"json_build_object", NULL, true}, {"jsonb_build_object", NULL, true},
    {"json_object_agg", NULL, true},   {"jsonb_object_agg", NULL, true},
};

/* A column that tells a missing row from a row of NULLs: a table's key, or else a new one. */
static uint32_t presence_column(struct binder *binder, struct bound_relation *relation) {
    if (relation->kind == BOUND_TABLE) return relation->table->key[0];
    if (relation->marked) return relation->column_count - 1;
    struct bound_column *columns =
        ARENA_ARRAY(binder->arena, struct bound_column, relation->column_count + 1);
    memcpy(columns, relation->columns, relation->column_count * sizeof(*columns));
    columns[relation->column_count] =
        (struct bound_column){.name = "*", .type = SQL_TYPED(SQL_BOOL)};
    relation->columns = columns;
    relation->marked = true;
    return relation->column_count++;
}

enum status bind_variadic_call(struct binder *binder, const char *name, struct sql_expr **args,
                               size_t count, int position, struct sql_expr **out) {
    TRY(sql_build_function(binder->build, slice_of_string(name), args, 1,
                           (struct sql_call_options){0}, position, out, binder->error));
    (*out)->args = args;
    (*out)->arg_count = (uint32_t)count;
    TRY(sql_build_json_names(binder->build, *out, binder->error));
    return sql_arena_check(binder->arena, binder->error);
}

/* A stored text lists the columns of each `*`, but the row of a join has no `*` to write out. It
 * would show the columns that its tables get later. */
static enum status check_stored_row(struct binder *binder, const struct bound_relation *relation,
                                    int position) {
    const struct sql_expansions *expansions = binder->build->expansions;
    if (!expansions || !expansions->is_stored || !relation->subquery ||
        !relation->subquery->is_join)
        return STATUS_OK;
    (void)sql_error_set_at(binder->error, position, SQLSTATE_FEATURE_NOT_SUPPORTED,
                           "the whole row of a join is not supported in a stored definition");
    sql_error_hint(binder->error, "List the columns, or write (SELECT * FROM a JOIN b ...) AS %s.",
                   relation->name);
    return STATUS_UNSUPPORTED;
}

enum status bind_row_as_json(struct binder *binder, const struct ast_expr *star, uint32_t number,
                             struct sql_expr **out) {
    int position = star->position;
    struct scope_column *columns, present = {.relation = number};
    size_t count;
    TRY(scope_star(binder, star, &columns, &count));
    TRY(check_stored_row(binder, &binder->block->select->relations[number], position));
    const struct sql_table *table = binder->block->select->relations[number].table;
    present.index = presence_column(binder, &binder->block->select->relations[number]);
    struct sql_expr **args = ARENA_ARRAY(binder->arena, struct sql_expr *, 1 + 2 * count);
    args[0] = scope_column_expr(binder, &present, position);
    for (size_t i = 0; i < count; i++) {
        /* The row has the table's type, whose fields no column alias renames. */
        const char *field = table ? table->columns[columns[i].index].name : columns[i].name;
        struct sql_datum name = sql_datum_text(SQL_TEXT, slice_of_string(field));
        args[1 + 2 * i] = sql_build_const(binder->build, name, position);
        args[2 + 2 * i] = scope_column_expr(binder, &columns[i], position);
    }
    return bind_variadic_call(binder, "ROW", args, 1 + 2 * count, position, out);
}

/* NULL: it takes no rows. array_agg does if its result becomes JSON at once. DISTINCT would have to
 * compare them. */
static const struct json_function *find_json_function(const struct binder *binder,
                                                      const struct ast_expr *call) {
    static const struct json_function array_agg = {"array_agg", NULL, false};
    if (call->distinct) return NULL;
    if (call == binder->json_arg && strcmp(call->name, array_agg.name) == 0) return &array_agg;
    for (size_t i = 0; i < ARRAY_LEN(json_functions); i++) {
        if (strcmp(call->name, json_functions[i].name) == 0) return &json_functions[i];
    }
    return NULL;
}

/* count(t.*), count(DISTINCT (a, b)). NOT_FOUND if the argument is not a row. */
static enum status bind_counted_row(struct binder *binder, const struct ast_expr *call,
                                    struct sql_expr **out) {
    const struct ast_expr *row = call->args.items[0];
    struct sql_expr **fields;
    uint32_t count = 1;
    if (row->kind == AST_ROW) {
        fields = ARENA_ARRAY(binder->arena, struct sql_expr *, row->args.count + 1);
        fields[0] = sql_build_const(binder->build, sql_datum_bool(true), row->position);
        for (size_t i = 0; i < row->args.count; i++)
            TRY(bind_expr(binder, row->args.items[i], &fields[count++]));
    } else {
        TRY(bind_whole_row(binder, row, out));
        if ((*out)->kind != SQL_EXPR_CALL) return STATUS_OK; /* of an outer query */
        fields = (*out)->args;
        for (uint32_t i = 2; i < (*out)->arg_count && call->distinct; i += 2)
            fields[count++] = fields[i];
    }
    return bind_variadic_call(binder, "RECORD_KEY", fields, count, row->position, out);
}

enum status bind_select_item(struct binder *binder, const struct ast_expr *value,
                             struct sql_expr **out) {
    enum status status =
        value == binder->json_target ? bind_record_as_json(binder, value, out) : STATUS_NOT_FOUND;
    if (status != STATUS_OK)
        return status == STATUS_NOT_FOUND ? bind_expr(binder, value, out) : status;
    binder->json_target = NULL;
    return STATUS_OK;
}

static enum status bind_json_argument(struct binder *binder, const struct ast_expr *arg,
                                      struct sql_expr **out, bool *is_row);

/* The fields of ROW(a, b) are named f1 and f2. */
static enum status bind_constructor(struct binder *binder, const struct ast_expr *row,
                                    struct sql_expr **out) {
    struct sql_build *build = binder->build;
    struct sql_expr **args = ARENA_ARRAY(binder->arena, struct sql_expr *, 1 + 2 * row->args.count);
    TRY(sql_stack_check(binder->error));
    args[0] = sql_build_const(build, sql_datum_bool(true), row->position);
    for (size_t i = 0; i < row->args.count; i++) {
        const struct ast_expr *field = row->args.items[i];
        const char *name = arena_printf(binder->arena, "f%zu", i + 1);
        struct sql_expr *value;
        bool is_row;
        args[1 + 2 * i] =
            sql_build_const(build, sql_datum_text(SQL_TEXT, slice_of_string(name)), 0);
        if (field->kind == AST_STAR)
            return sql_error_set_at(binder->error, field->position, SQLSTATE_FEATURE_NOT_SUPPORTED,
                                    "\"*\" in a row constructor is not supported");
        TRY(bind_json_argument(binder, field, &value, &is_row));
        TRY(sql_build_output(build, value, &args[2 + 2 * i], binder->error));
    }
    return bind_variadic_call(binder, "ROW", args, 1 + 2 * row->args.count, row->position, out);
}

/* *is_row: it is a row constructor, a whole row, or a subquery that returns a whole row:
 * (SELECT r FROM (...) r). */
static enum status bind_json_argument(struct binder *binder, const struct ast_expr *arg,
                                      struct sql_expr **out, bool *is_row) {
    *is_row = arg->kind == AST_ROW;
    if (*is_row) return bind_constructor(binder, arg, out);
    if (arg->kind != AST_SUBQUERY || arg->query->target_count != 1) {
        enum status status = bind_record_as_json(binder, arg, out);
        *is_row = status == STATUS_OK;
        return status == STATUS_NOT_FOUND ? bind_expr(binder, arg, out) : status;
    }
    const struct ast_expr *outer = binder->json_target;
    binder->json_target = arg->query->targets[0].value;
    enum status status = bind_expr(binder, arg, out);
    *is_row = binder->json_target == NULL;
    binder->json_target = outer;
    return status;
}

enum status bind_call_args(struct binder *binder, const struct ast_expr *call,
                           struct sql_expr ***out, const char **name) {
    const struct json_function *function = find_json_function(binder, call);
    *name = call->name;
    if (call->args.count == 1 && strcmp(call->name, "count") == 0) {
        *out = ARENA_ARRAY(binder->arena, struct sql_expr *, 2);
        enum status status = bind_counted_row(binder, call, *out);
        if (status != STATUS_NOT_FOUND) return status;
    }
    if (!function) return bind_args(binder, call, out);
    *out = ARENA_ARRAY(binder->arena, struct sql_expr *, call->args.count + 1);
    for (size_t i = 0; i < call->args.count; i++) {
        const struct ast_expr *arg = binder->json_arg = call->args.items[i];
        bool key = function->pairs && i % 2 == 0;
        bool is_row = false;
        TRY(key ? bind_expr(binder, arg, &(*out)[i])
                : bind_json_argument(binder, arg, &(*out)[i], &is_row));
        if (is_row && function->for_rows && call->args.count == 1) *name = function->for_rows;
    }
    return STATUS_OK;
}
