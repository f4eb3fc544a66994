/* sql_binder_signature.c - fits the signature of a stored function or procedure to one call.
 *
 * A call carries its own copy of the definition. That copy gets the actual types of polymorphic
 * parameters and the present columns of a result table, so the interpreter looks up neither. */
#include "sql_aggregate.h"
#include "sql_binder_internal.h"
#include "sql_lexer.h"

RoutineArgument *sql_routine_parameter(const RoutineDescriptor *routine, size_t position) {
    if (routine->n_outputs == 0) return position < routine->n_args ? routine->args[position] : NULL;
    for (size_t i = 0; i < routine->n_args; i++)
        if (routine->args[i]->position == position) return routine->args[i];
    for (size_t i = 0; i < routine->n_outputs; i++)
        if (routine->outputs[i]->position == position) return routine->outputs[i];
    return NULL;
}

bool sql_routine_returns_rows(const RoutineDescriptor *routine) {
    return routine->returns_set || routine->procedure || routine->result_oid == SQL_RECORD_OID;
}

/* ---- polymorphic types ----------------------------------------------------------------------- */

/* All polymorphic parameters of a call stand for one element type. False if `actual` cannot. */
static bool infer_element(enum sql_type declared, enum sql_type actual, enum sql_type *element) {
    if (!sql_type_is_pseudo(declared) || actual == SQL_UNKNOWN) return true;
    if (declared == (sql_type_is_array(actual) ? SQL_ANYNONARRAY : SQL_ANYARRAY)) return false;
    if (declared == SQL_ANYENUM && !sql_type_is_enum(actual)) return false;
    if (declared == SQL_ANYARRAY) actual = sql_type_element(actual);
    if (*element == SQL_UNKNOWN) *element = actual;
    return *element == actual;
}

static enum status resolve_type(struct binder *binder, enum sql_type element, uint32_t *oid) {
    enum sql_type declared = sql_routine_type(*oid);
    if (!sql_type_is_pseudo(declared)) return STATUS_OK;
    if (element == SQL_UNKNOWN)
        return sql_error_set(binder->error, SQLSTATE_DATATYPE_MISMATCH,
                             "could not determine polymorphic type because input has type unknown");
    if (declared != SQL_ANYARRAY) {
        *oid = sql_type_oid(element);
        return STATUS_OK;
    }
    *oid = sql_type_is_array(element) ? 0 : sql_type_oid(SQL_ARRAY(element));
    if (*oid != 0) return STATUS_OK;
    return sql_error_set(binder->error, SQLSTATE_UNDEFINED_OBJECT,
                         "could not find array type for data type %s",
                         sql_build_type_name(binder->build, element));
}

/* Replaces the list with a copy, because the original belongs to the catalog. */
static enum status resolve_types(struct binder *binder, enum sql_type element,
                                 RoutineArgument ***list, size_t count) {
    RoutineArgument **copies = ARENA_ARRAY(binder->arena, RoutineArgument *, count + 1);
    for (size_t i = 0; i < count; i++) {
        copies[i] = arena_dup(binder->arena, (*list)[i], sizeof(RoutineArgument));
        TRY(resolve_type(binder, element, &copies[i]->type_oid));
    }
    *list = copies;
    return STATUS_OK;
}

/* ---- arguments ------------------------------------------------------------------------------- */

/* The parameter that takes argument number `i`, or NULL. CALL has arguments for outputs too. */
static const RoutineArgument *parameter_for(const RoutineDescriptor *routine, size_t i) {
    if (routine->procedure) return sql_routine_parameter(routine, i);
    return i < routine->n_args ? routine->args[i] : NULL;
}

static bool accepts(struct binder *binder, const RoutineDescriptor *routine,
                    struct sql_expr *const *args, size_t count, enum sql_type *element) {
    for (size_t i = 0; i < count; i++) {
        const RoutineArgument *parameter = parameter_for(routine, i);
        if (!parameter) return false;
        enum sql_type declared = sql_routine_type(parameter->type_oid);
        enum sql_type actual = sql_build_type(binder->build, args[i]);
        if (!sql_can_cast(actual, declared, SQL_CAST_IMPLICIT) ||
            !infer_element(declared, actual, element))
            return false;
    }
    const RoutineArgument *omitted = parameter_for(routine, count);
    return !omitted || omitted->default_text[0] != '\0'; /* then the later ones have defaults */
}

/* "f(integer, unknown)" */
static const char *title_of(struct binder *binder, const struct ast_expr *call,
                            struct sql_expr *const *args) {
    const char *types = "";
    for (size_t i = 0; i < call->args.count && i < SQL_FUNCTION_ARGS_MAX; i++)
        types = arena_printf(binder->arena, "%s%s%s", types, i > 0 ? ", " : "",
                             sql_build_type_name(binder->build, args[i]->type));
    return arena_printf(binder->arena, "%s(%s)",
                        sql_quote_qualified(binder->arena, call->schema, call->name), types);
}

static enum status refuse_other_class(struct binder *binder, const struct ast_expr *call,
                                      struct sql_expr *const *args) {
    (void)sql_error_set_at(binder->error, call->position, SQLSTATE_WRONG_OBJECT_TYPE,
                           "%s is %sa procedure", title_of(binder, call, args),
                           call->of_procedure ? "not " : "");
    sql_error_hint(binder->error, call->of_procedure ? "To call a function, use SELECT."
                                                     : "To call a procedure, use CALL.");
    return STATUS_INVALID;
}

enum status bind_signature(struct binder *binder, const struct ast_expr *call,
                           RoutineDescriptor *routine, struct sql_expr **args, size_t *count) {
    enum sql_type element = SQL_UNKNOWN;
    if (!accepts(binder, routine, args, *count, &element)) return STATUS_NOT_FOUND;
    if (call->of_procedure != (bool)routine->procedure)
        return refuse_other_class(binder, call, args);
    TRY(resolve_types(binder, element, &routine->args, routine->n_args));
    TRY(resolve_types(binder, element, &routine->outputs, routine->n_outputs));
    TRY(resolve_type(binder, element, &routine->result_oid));
    *count = 0;
    for (size_t i = 0; i < call->args.count; i++) {
        const RoutineArgument *parameter = parameter_for(routine, i);
        if (parameter && parameter->mode == SQL_MODE_OUT) /* not evaluated, but $1 needs a type */
            TRY(sql_build_implicit(binder->build, args[i], sql_routine_type(parameter->type_oid),
                                   &args[i], binder->error));
        else
            args[(*count)++] = args[i];
    }
    return STATUS_OK;
}

enum status bind_procedure_call(struct binder *binder, const struct ast_expr *call,
                                struct sql_expr **args, struct sql_expr **out) {
    struct slice name = slice_of_string(call->name);
    enum status status = bind_routine_call(binder, call, NULL, args, out);
    if (status != STATUS_NOT_FOUND) return status;
    if (!call->schema && (sql_function_exists(name) || sql_aggregate_exists(name)))
        return refuse_other_class(binder, call, args);
    (void)sql_error_set_at(binder->error, call->position, SQLSTATE_UNDEFINED_FUNCTION,
                           "procedure %s does not exist", title_of(binder, call, args));
    sql_error_hint(binder->error, "No procedure matches the given name and argument types. You "
                                  "might need to add explicit type casts.");
    return STATUS_INVALID;
}

/* ---- results --------------------------------------------------------------------------------- */

static enum status find_result_table(struct binder *binder, uint64_t id,
                                     const struct sql_table **out) {
    const struct sql_objects *objects = binder->build->objects;
    const struct sql_catalog *catalog = binder->catalog;
    const struct sql_table *named;
    enum status status = objects->find_by_id(objects->context, id, out, binder->error);
    if (status == STATUS_NOT_FOUND) /* it was dropped, and the function with it */
        return sql_error_set(binder->error, SQLSTATE_UNDEFINED_FUNCTION,
                             "the function's result type no longer exists");
    if (status != STATUS_OK || !catalog) return status;
    /* A schema change binds views against a substitute, which it supplies by name. */
    status =
        catalog->find_table(catalog->context, (*out)->schema, (*out)->name, &named, binder->error);
    if (status == STATUS_OK && named->id == id) *out = named;
    return status == STATUS_NOT_FOUND ? STATUS_OK : status;
}

static void add_column(struct binder *binder, struct stored_function *stored,
                       struct bound_column column) {
    RoutineArgument *packed = ARENA_NEW(binder->arena, RoutineArgument);
    routine_argument__init(packed);
    packed->type_oid = sql_type_oid(column.type.type);
    packed->typmod = column.type.typmod;
    packed->domain_oid = column.domain;
    ARENA_GROW(binder->arena, stored->columns, stored->routine.n_columns);
    stored->columns[stored->routine.n_columns] = column;
    /* NOLINTNEXTLINE(bugprone-sizeof-expression): protobuf's lists hold pointers */
    BIND_APPEND(binder, stored->routine.columns, stored->routine.n_columns, packed);
}

/* A stored text depends on the table, and its meaning on the IDs of the columns that it uses. */
static enum status add_table_columns(struct binder *binder, struct stored_function *stored) {
    struct sql_expansions *expansions = binder->build->expansions;
    const struct sql_table *table;
    TRY(find_result_table(binder, stored->routine.result_table, &table));
    if (expansions) BIND_APPEND(binder, expansions->tables, expansions->table_count, table->id);
    struct bound_relation relation = bound_table_relation(binder, table, NULL);
    for (uint32_t i = 0; i < table->column_count; i++) {
        struct bound_column column = relation.columns[i];
        if (!expansions) column.table_id = column.column_id = 0;
        if (sql_column_is_visible(&table->columns[i])) add_column(binder, stored, column);
    }
    if (stored->columns) return STATUS_OK;
    return sql_error_set(binder->error, SQLSTATE_FEATURE_NOT_SUPPORTED,
                         "functions that return rows without columns are not supported");
}

enum status bind_result_columns(struct binder *binder, struct stored_function *stored) {
    const RoutineDescriptor *routine = &stored->routine;
    struct sql_function *function = &stored->function;
    if (!sql_routine_rows_interpreter || !binder->build->objects)
        return sql_error_from_status(binder->error, STATUS_UNSUPPORTED);
    if (routine->result_table != 0) TRY(add_table_columns(binder, stored));
    for (size_t i = 0; i < routine->n_outputs; i++) {
        const RoutineArgument *output = routine->outputs[i];
        struct bound_column column = {output->name,
                                      .type = SQL_TYPED(sql_routine_type(output->type_oid)),
                                      .domain = output->domain_oid};
        if (column.name[0] == '\0') column.name = arena_printf(binder->arena, "column%zu", i + 1);
        add_column(binder, stored, column);
    }
    if (!stored->columns)
        add_column(binder, stored,
                   (struct bound_column){routine->name, .type = SQL_TYPED(function->result),
                                         .domain = routine->result_domain_oid});
    function->scalar = NULL;
    function->rows = sql_routine_rows_interpreter;
    function->not_strict |= !routine->returns_set; /* for a NULL it returns a row of NULLs */
    if (routine->result_oid != SQL_RECORD_OID) return STATUS_OK;
    struct sql_rows_column *columns =
        ARENA_ARRAY(binder->arena, struct sql_rows_column, routine->n_columns);
    for (size_t i = 0; i < routine->n_columns; i++)
        columns[i] =
            (struct sql_rows_column){stored->columns[i].name, stored->columns[i].type.type};
    function->columns = columns;
    function->column_count = (uint32_t)routine->n_columns;
    return STATUS_OK;
}
