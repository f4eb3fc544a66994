/* sql_binder_signature.c - fits the signature of a stored function or procedure to one call.
 *
 * A call carries its own copy of the definition. That copy gets the actual types of polymorphic
 * parameters and the present columns of a result table, so the interpreter looks up neither. */
#include "mem.h"
#include "sql_binder_internal.h"
#include "sql_expect.h"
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

/* Beyond the last parameter if none has this name. */
static uint32_t place_of(const RoutineDescriptor *routine, const char *name) {
    uint32_t place = 0;
    while (parameter_for(routine, place) && strcmp(parameter_for(routine, place)->name, name) != 0)
        place++;
    return place;
}

struct sql_parameter *bind_fit(struct binder *binder, const struct ast_expr *call,
                               const RoutineDescriptor *routine, struct sql_expr *const *args) {
    struct sql_parameter *fit =
        ARENA_ARRAY(binder->arena, struct sql_parameter, call->args.count + 1);
    bool is_given[SQL_FUNCTION_ARGS_MAX] = {false};
    enum sql_type element = SQL_UNKNOWN;
    const RoutineArgument *parameter;
    for (uint32_t i = 0; i < call->args.count; i++) {
        if (call->args.items[i]->kind == AST_NAMED)
            fit[i].name = arena_strdup(binder->arena, call->args.items[i]->name);
        fit[i].place = fit[i].name ? place_of(routine, fit[i].name) : i;
        parameter = parameter_for(routine, fit[i].place);
        if (!parameter || is_given[fit[i].place]) return NULL;
        is_given[fit[i].place] = true;
        fit[i].type = sql_routine_type(parameter->type_oid);
        fit[i].domain = parameter->domain_oid;
        enum sql_type actual = sql_build_type(binder->build, args[i]);
        if (!sql_can_cast(actual, fit[i].type, SQL_CAST_IMPLICIT) ||
            !infer_element(fit[i].type, actual, &element))
            return NULL;
    }
    for (uint32_t place = 0; (parameter = parameter_for(routine, place)); place++)
        if (!is_given[place] && parameter->default_text[0] == '\0') return NULL;
    return fit;
}

enum status bind_signature(struct binder *binder, const struct ast_expr *call,
                           struct stored_function *stored, struct sql_expr **args,
                           struct sql_expr **inputs) {
    RoutineDescriptor *routine = &stored->routine;
    const struct sql_parameter *fit = bind_fit(binder, call, routine, args);
    enum sql_type element = SQL_UNKNOWN;
    SQL_EXPECT(fit != NULL, binder->error);
    stored->function.parameters = fit;
    stored->function.arg_count = (uint8_t)call->args.count;
    for (size_t i = 0; i < call->args.count; i++)
        (void)infer_element(fit[i].type, sql_build_type(binder->build, args[i]), &element);
    TRY(resolve_types(binder, element, &routine->args, routine->n_args));
    TRY(resolve_types(binder, element, &routine->outputs, routine->n_outputs));
    TRY(resolve_type(binder, element, &routine->result_oid));
    for (size_t i = 0; i < call->args.count; i++) {
        const RoutineArgument *parameter = parameter_for(routine, fit[i].place);
        struct sql_expr *value; /* that of an output is not evaluated, but $1 needs a type */
        SQL_EXPECT(parameter != NULL, binder->error);
        TRY(sql_build_implicit(binder->build, args[i], sql_routine_type(parameter->type_oid),
                               &value, binder->error));
        for (size_t input = 0; input < routine->n_args; input++)
            if (routine->args[input] == parameter) inputs[input] = value;
    }
    return STATUS_OK;
}

const RoutineDescriptor *bind_interval_signature(struct arena *arena) {
    static char names[][8] = {"years", "months", "weeks", "days", "hours", "mins", "secs"},
                zero[] = "0";
    RoutineDescriptor *routine = ARENA_NEW(arena, RoutineDescriptor);
    routine->n_args = ARRAY_LEN(names);
    routine->args = ARENA_ARRAY(arena, RoutineArgument *, routine->n_args);
    for (size_t i = 0; i < routine->n_args; i++) {
        enum sql_type type = i + 1 < routine->n_args ? SQL_INT4 : SQL_FLOAT8;
        RoutineArgument arg = {
            .name = names[i], .type_oid = sql_type_oid(type), .default_text = zero};
        routine->args[i] = arena_dup(arena, &arg, sizeof arg);
    }
    return routine;
}

/* ---- errors ---------------------------------------------------------------------------------- */

enum status bind_check_argument_names(struct binder *binder, const struct ast_expr *call) {
    for (size_t i = 1; i < call->args.count && i < SQL_FUNCTION_ARGS_MAX; i++) {
        const struct ast_expr *arg = call->args.items[i];
        for (size_t k = 0; k < i; k++) {
            if (call->args.items[k]->kind != AST_NAMED) continue;
            if (arg->kind != AST_NAMED)
                return sql_error_set_at(binder->error, arg->position, SQLSTATE_SYNTAX_ERROR,
                                        "positional argument cannot follow named argument");
            if (strcmp(arg->name, call->args.items[k]->name) == 0)
                return sql_error_set_at(binder->error, arg->position, SQLSTATE_SYNTAX_ERROR,
                                        "argument name \"%s\" used more than once", arg->name);
        }
    }
    return STATUS_OK;
}

/* "f(integer, b => unknown)" */
static const char *title_of(struct binder *binder, const struct ast_expr *call,
                            struct sql_expr *const *args) {
    const char *types = "";
    for (size_t i = 0; i < call->args.count && i < SQL_FUNCTION_ARGS_MAX; i++) {
        const char *type = sql_build_type_name(binder->build, args[i]->type);
        if (call->args.items[i]->kind == AST_NAMED)
            type = arena_printf(binder->arena, "%s => %s", call->args.items[i]->name, type);
        types = arena_printf(binder->arena, "%s%s%s", types, i > 0 ? ", " : "", type);
    }
    return arena_printf(binder->arena, "%s(%s)",
                        sql_quote_qualified(binder->arena, call->schema, call->name), types);
}

enum status bind_refuse_call(struct binder *binder, const struct ast_expr *call,
                             struct sql_expr *const *args, enum call_failure failure) {
    const char *noun = sql_routine_noun(call->of_procedure), *title = title_of(binder, call, args);
    const char *advice = "You might need to add explicit type casts.";
    struct sql_error *error = binder->error;
    if (failure == CALL_UNDEFINED) {
        (void)sql_error_set_at(error, call->position, SQLSTATE_UNDEFINED_FUNCTION,
                               "%s %s does not exist", noun, title);
        sql_error_hint(error, "No %s matches the given name and argument types. %s", noun, advice);
    } else if (failure == CALL_AMBIGUOUS) {
        (void)sql_error_set_at(error, call->position, SQLSTATE_AMBIGUOUS_FUNCTION,
                               "%s %s is not unique", noun, title);
        sql_error_hint(error, "Could not choose a best candidate %s. %s", noun, advice);
    } else {
        (void)sql_error_set_at(error, call->position, SQLSTATE_WRONG_OBJECT_TYPE,
                               "%s is %sa procedure", title, call->of_procedure ? "not " : "");
        sql_error_hint(error, call->of_procedure ? "To call a function, use SELECT."
                                                 : "To call a procedure, use CALL.");
    }
    return STATUS_INVALID;
}

/* ---- results --------------------------------------------------------------------------------- */

static enum status find_result_table(struct binder *binder, uint64_t id,
                                     const struct sql_table **out) {
    const struct sql_objects *objects = binder->build->objects;
    const struct sql_catalog *catalog = binder->catalog;
    const struct sql_object *found, *named;
    enum status status = objects->find_by_id(objects->context, id, &found, binder->error);
    if (status == STATUS_NOT_FOUND) /* it was dropped, and the function with it */
        return sql_error_set(binder->error, SQLSTATE_UNDEFINED_FUNCTION,
                             "the function's result type no longer exists");
    TRY(status);
    *out = sql_object_table(found);
    if (!catalog) return STATUS_OK;
    /* A schema change binds views against a substitute, which it supplies by name. */
    status = catalog->find_table(catalog->context, (*out)->object.schema, (*out)->object.name,
                                 &named, binder->error);
    if (status == STATUS_OK && named->id == id) *out = sql_object_table(named);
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
    const struct sql_table *table = NULL;
    TRY(find_result_table(binder, stored->routine.result_table, &table));
    if (expansions)
        BIND_APPEND(binder, expansions->tables, expansions->table_count, table->object.id);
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
