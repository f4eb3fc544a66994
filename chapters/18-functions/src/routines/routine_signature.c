/* routine_signature.c - binds and checks the parameters and the result that a statement declares,
 * and finds a routine by its signature. */
#include "routine_overload.h"
#include "routine_statements.h"
#include "sql_datetime.h"
#include "sql_domain.h"

/* ---- types ----------------------------------------------------------------------------------- */

static enum status column_type(struct ddl *ddl, const struct ast_type *type, struct sql_typed *out,
                               uint32_t *domain) {
    const struct sql_table *table;
    if (!type->schema)
        return sql_error_set(ddl->error, SQLSTATE_SYNTAX_ERROR,
                             "improper %%TYPE reference (too few dotted names): %s", type->name);
    TRY(ddl_find_relation(ddl, &(struct ast_relation){.name = type->schema}, &table));
    const struct sql_table_column *column;
    TRY(ddl_find_column(ddl, table, type->name, &column));
    *out = column->type;
    *domain = column->domain;
    return STATUS_OK;
}

static bool is_named(const struct ast_argument *argument, const char *name) {
    return !argument->of_column && !argument->type->array &&
           strcmp(argument->type->name, name) == 0;
}

/* A relation's row type is SQL_RECORD_OID and its ID. It is refused if `table_id` is NULL. */
static enum status type_of(struct ddl *ddl, const struct ast_argument *argument, uint32_t *oid,
                           uint32_t *domain, uint64_t *table_id) {
    const struct ast_type *type = argument->type;
    const struct sql_object *object;
    struct sql_typed found = {0};
    for (enum sql_type any = SQL_ANYELEMENT; any <= SQL_ANYARRAY; any++) {
        *oid = sql_type_oid(any);
        if (is_named(argument, sql_type_info(any)->name)) return STATUS_OK;
    }
    if (sql_is_among(slice_of_string(type->name),
                     " any anyrange anymultirange anycompatible anycompatiblearray "
                     "anycompatiblenonarray anycompatiblerange anycompatiblemultirange cstring "
                     "internal refcursor event_trigger trigger unknown "))
        return ROUTINE_REFUSE(ddl, "type %s is not supported in a function's signature",
                              type->name);
    enum status status = argument->of_column ? column_type(ddl, type, &found, domain)
                                             : sql_bind_declared_type(ddl_build(ddl), type, &found,
                                                                      domain, ddl->error);
    *oid = status == STATUS_OK ? sql_type_oid(found.type) : SQL_RECORD_OID;
    if (status != STATUS_INVALID ||
        !sql_is_among(slice_of_string(ddl->error->sqlstate), " 42704 3F000 "))
        return status;
    if (sql_system_has_table(ddl->context, type->schema, type->name))
        return ROUTINE_REFUSE(ddl, "the row type of a system catalog is not supported");
    struct sql_error why = {0};
    enum status row = sql_catalog_view_read(ddl->catalog, type->schema, type->name, &object, &why);
    row = sql_catalog_skip_wrong_kind(row, &why, ddl->error);
    if (row != STATUS_OK) return row == STATUS_NOT_FOUND ? status : row;
    if (!sql_has_row_type(object)) return status;
    if (!table_id || type->array)
        return ROUTINE_REFUSE(ddl, "a table's row is not supported as a parameter or in an array");
    sql_error_clear(ddl->error);
    *table_id = object->id;
    if (ddl->context->identity.role == SQL_ROLE_ADMINISTRATOR) return STATUS_OK;
    return sql_access_check_schema(ddl->context, sql_roles_current(ddl->context), object->schema,
                                   SQL_PRIVILEGE_USAGE, ddl->error);
}

static bool is_polymorphic(uint32_t oid) { return sql_type_is_pseudo(sql_routine_type(oid)); }

static bool has_polymorphic(RoutineArgument *const *list, size_t count) {
    for (size_t i = 0; i < count; i++)
        if (is_polymorphic(list[i]->type_oid)) return true;
    return false;
}

/* ---- parameters ------------------------------------------------------------------------------ */

static bool is_input(const RoutineArgument *parameter) {
    return parameter->mode == SQL_MODE_IN || parameter->mode == SQL_MODE_INOUT;
}

static enum status bind_parameters(struct ddl *ddl, const struct ast_signature *signature,
                                   RoutineDescriptor *routine) {
    if (signature->arg_count >= SQL_FUNCTION_ARGS_MAX)
        return sql_error_set(ddl->error, "54023", "functions cannot have more than %d arguments",
                             SQL_FUNCTION_ARGS_MAX - 1);
    routine->args = ARENA_ARRAY(ddl->arena, RoutineArgument *, signature->arg_count + 1);
    routine->outputs = ARENA_ARRAY(ddl->arena, RoutineArgument *, signature->arg_count + 1);
    for (uint32_t i = 0; i < signature->arg_count; i++) {
        RoutineArgument parameter = ROUTINE_ARGUMENT__INIT;
        TRY(type_of(ddl, &signature->args[i], &parameter.type_oid, &parameter.domain_oid, NULL));
        parameter.name = routine_text(ddl, signature->args[i].name);
        parameter.mode = signature->args[i].mode;
        parameter.position = i;
        if (parameter.mode != SQL_MODE_IN)
            routine->outputs[routine->n_outputs++] =
                arena_dup(ddl->arena, &parameter, sizeof parameter);
        parameter.default_text = routine_text(ddl, signature->args[i].default_text);
        if (is_input(&parameter))
            routine->args[routine->n_args++] = arena_dup(ddl->arena, &parameter, sizeof parameter);
        else if (signature->args[i].default_text)
            return ROUTINE_INVALID(ddl, "only input parameters can have default values");
    }
    for (size_t i = 0; i < routine->n_args && routine->n_outputs == 0; i++)
        routine->args[i]->position = 0; /* set only if there are outputs */
    return STATUS_OK;
}

/* In a body in SQL the outputs are not variables, so one may have the name of an input. */
static enum status check_name(struct ddl *ddl, const RoutineDescriptor *routine, size_t position) {
    const RoutineArgument *parameter = sql_routine_parameter(routine, position);
    for (size_t i = 0; i < position && parameter->name[0] != '\0'; i++) {
        const RoutineArgument *other = sql_routine_parameter(routine, i);
        bool clash = routine->plpgsql || (is_input(parameter) && is_input(other)) ||
                     (parameter->mode != SQL_MODE_IN && other->mode != SQL_MODE_IN);
        if (clash && strcmp(other->name, parameter->name) == 0)
            return ROUTINE_INVALID(ddl, "parameter name \"%s\" used more than once", other->name);
    }
    return STATUS_OK;
}

static enum status check_parameters(struct ddl *ddl, RoutineDescriptor *routine) {
    RoutineArgument *parameter;
    bool after_default = false;
    for (size_t i = 0; (parameter = sql_routine_parameter(routine, i)); i++) {
        TRY(check_name(ddl, routine, i));
        if (parameter->default_text[0] != '\0') {
            if (is_polymorphic(parameter->type_oid))
                return ROUTINE_REFUSE(ddl, "defaults of polymorphic parameters are not supported");
            TRY(routine_pin_default(ddl, routine, parameter));
            after_default = true;
        } else if (after_default && is_input(parameter)) {
            return ROUTINE_INVALID(
                ddl, "input parameters after one with a default value must also have defaults");
        } else if (after_default && routine->procedure) {
            return ROUTINE_INVALID(
                ddl, "procedure OUT parameters cannot appear after one with a default value");
        }
    }
    return STATUS_OK;
}

/* ---- results --------------------------------------------------------------------------------- */

/* The outputs determine the result. RETURNS may repeat it. */
static enum status bind_outputs(struct ddl *ddl, const struct ast_argument *result,
                                RoutineDescriptor *routine) {
    bool is_record = routine->n_outputs > 1 || routine->procedure;
    uint32_t written = SQL_RECORD_OID, domain = 0;
    routine->result_domain_oid = is_record ? 0 : routine->outputs[0]->domain_oid;
    routine->result_oid = is_record ? SQL_RECORD_OID : routine->outputs[0]->type_oid;
    if (!result->type) return STATUS_OK;
    if (!is_named(result, "record"))
        TRY(type_of(ddl, result, &written, &domain, &routine->result_table));
    if (sql_declared_oid(written, domain) == sql_result_oid(routine) && routine->result_table == 0)
        return STATUS_OK;
    const char *name =
        sql_build_type_name(ddl_build(ddl), sql_routine_type(sql_result_oid(routine)));
    return ROUTINE_INVALID(ddl, "function result type must be %s because of OUT parameters",
                           is_record ? "record" : name);
}

static enum status bind_result(struct ddl *ddl, const struct ast_argument *result,
                               RoutineDescriptor *routine) {
    if (routine->n_outputs > 0) return bind_outputs(ddl, result, routine);
    routine->result_oid = SQL_VOID_OID;
    if (routine->procedure) return STATUS_OK;
    if (!result->type) return ROUTINE_INVALID(ddl, "function result type must be specified");
    if (is_named(result, "record"))
        return ROUTINE_REFUSE(ddl,
                              "a result of type record without OUT parameters is not supported");
    if (!is_named(result, "void") && !is_named(result, "trigger"))
        return type_of(ddl, result, &routine->result_oid, &routine->result_domain_oid,
                       &routine->result_table);
    if (routine->returns_set)
        return ROUTINE_REFUSE(ddl, "SETOF %s is not supported", result->type->name);
    if (is_named(result, "void")) return STATUS_OK;
    routine->result_oid = SQL_TRIGGER_OID;
    if (!routine->plpgsql) return ROUTINE_INVALID(ddl, "SQL functions cannot return type trigger");
    if (routine->n_args == 0) return STATUS_OK;
    return ROUTINE_INVALID(ddl, "trigger functions cannot have declared arguments");
}

enum status routine_bind_signature(struct ddl *ddl, const struct ast_function *tree,
                                   RoutineDescriptor *routine) {
    routine->procedure = tree->class == AST_ONLY_PROCEDURE;
    routine->returns_set = tree->returns_set;
    TRY(bind_parameters(ddl, tree->functions, routine));
    TRY(check_parameters(ddl, routine));
    TRY(bind_result(ddl, &tree->result, routine));
    bool takes_any = has_polymorphic(routine->args, routine->n_args);
    if (!takes_any && (is_polymorphic(routine->result_oid) ||
                       has_polymorphic(routine->outputs, routine->n_outputs)))
        return ROUTINE_INVALID(ddl, "cannot determine result data type");
    if (takes_any && tree->is_return)
        return ROUTINE_INVALID(
            ddl, "SQL function with unquoted function body cannot have polymorphic arguments");
    return STATUS_OK;
}

/* ---- comparing ------------------------------------------------------------------------------- */

bool routine_same_inputs(const RoutineDescriptor *a, const RoutineDescriptor *b) {
    for (size_t i = 0; i < a->n_args && i < b->n_args; i++)
        if (sql_argument_oid(a->args[i]) != sql_argument_oid(b->args[i])) return false;
    return a->n_args == b->n_args;
}

/* Views use the names of the outputs, also that of a single one. */
static bool same_result(const RoutineDescriptor *a, const RoutineDescriptor *b) {
    for (size_t i = 0; i < a->n_outputs && i < b->n_outputs; i++) {
        if (sql_argument_oid(a->outputs[i]) != sql_argument_oid(b->outputs[i]) ||
            strcmp(a->outputs[i]->name, b->outputs[i]->name) != 0)
            return false;
    }
    return a->n_outputs == b->n_outputs && sql_result_oid(a) == sql_result_oid(b) &&
           a->result_table == b->result_table && a->returns_set == b->returns_set;
}

enum status routine_check_replacement(struct ddl *ddl, const RoutineDescriptor *old,
                                      const RoutineDescriptor *routine) {
    if (old->procedure != routine->procedure || !old->aggregate != !routine->aggregate)
        return sql_error_set(ddl->error, SQLSTATE_WRONG_OBJECT_TYPE, "cannot change routine kind");
    if (!same_result(old, routine))
        return ROUTINE_INVALID(ddl, "cannot change return type of existing function");
    for (size_t i = 0; i < old->n_args; i++) {
        const RoutineArgument *was = old->args[i], *arg = routine->args[i];
        if (was->name[0] != '\0' && strcmp(was->name, arg->name) != 0)
            return ROUTINE_INVALID(ddl, "cannot change name of input parameter \"%s\"", was->name);
        if (was->default_text[0] != '\0' && arg->default_text[0] == '\0')
            return ROUTINE_INVALID(ddl, "cannot remove parameter defaults from existing function");
    }
    return STATUS_OK;
}

/* A procedure may also be named by the types of all its parameters, without modes. */
static bool matches(const struct ast_signature *signature, const RoutineDescriptor *written,
                    const RoutineDescriptor *routine) {
    if (!signature->has_args || routine_same_inputs(written, routine)) return true;
    for (size_t i = 0; i < signature->arg_count; i++) {
        const RoutineArgument *parameter = sql_routine_parameter(routine, i);
        if (signature->args[i].has_mode || !parameter ||
            sql_argument_oid(parameter) != sql_argument_oid(written->args[i]))
            return false;
    }
    return routine->procedure && !sql_routine_parameter(routine, signature->arg_count);
}

/* "f(integer, text)" */
static const char *title_of(struct ddl *ddl, const struct ast_relation *name,
                            const RoutineDescriptor *routine) {
    const char *args = "";
    for (size_t i = 0; i < routine->n_args; i++)
        args =
            arena_printf(ddl->arena, "%s%s%s", args, i > 0 ? ", " : "",
                         sql_build_type_name(ddl_build(ddl),
                                             sql_routine_type(sql_argument_oid(routine->args[i]))));
    return arena_printf(ddl->arena, "%s%s%s(%s)", name->schema ? name->schema : "",
                        name->schema ? "." : "", name->name, args);
}

/* *out is NULL if none matches. A routine hides those with the same inputs in later schemas. */
static enum status pick(struct ddl *ddl, const struct ast_signature *signature,
                        const RoutineDescriptor *written, struct sql_overloads all,
                        const struct sql_stored_function **out) {
    const char *noun = routine_class_noun(signature->class);
    *out = NULL;
    for (size_t i = 0; i < all.count; i++) {
        const RoutineDescriptor *routine = all.items[i].descriptor->function;
        if (!matches(signature, written, routine)) continue;
        bool is_exact = signature->has_args && routine_same_inputs(written, routine);
        if (!is_exact && !ast_class_includes(signature->class, routine->procedure)) continue;
        if (!*out) *out = all.items[i].descriptor;
        if (routine_same_inputs((*out)->function, routine)) continue;
        (void)sql_error_set(ddl->error, SQLSTATE_AMBIGUOUS_FUNCTION, "%s name \"%s\" is not unique",
                            noun, routine->name);
        sql_error_hint(ddl->error, "Specify the argument list to select the %s unambiguously.",
                       noun);
        return STATUS_INVALID;
    }
    return STATUS_OK;
}

enum status routine_find_written(struct sql_context *context, struct arena *arena,
                                 const struct ast_signature *signature,
                                 const struct sql_stored_function **out, struct sql_error *error) {
    struct ddl ddl = {
        .context = context, .catalog = &context->catalog, .arena = arena, .error = error};
    struct ast_relation name = signature->name;
    RoutineDescriptor written = ROUTINE_DESCRIPTOR__INIT;
    struct sql_overloads all;
    for (enum sql_overload_search how = SQL_SEARCH_EXPECTED; how <= SQL_SEARCH_FRESH; how++) {
        TRY(routine_overloads.list(ddl_build(&ddl), name.schema, name.name, how, &all, error));
        if (all.count == 0) continue;
        if (name.schema && !signature->has_args) all.count = 1; /* a pinned text means slot 1 */
        if (!written.args) TRY(bind_parameters(&ddl, signature, &written));
        TRY(pick(&ddl, signature, &written, all, out));
        if (*out) return STATUS_OK;
    }
    return STATUS_NOT_FOUND;
}

enum status routine_find(struct ddl *ddl, const struct ast_signature *signature, bool may_lack,
                         const struct sql_stored_function **out) {
    RoutineDescriptor written = ROUTINE_DESCRIPTOR__INIT;
    const char *noun = routine_class_noun(signature->class);
    struct sql_overloads all;
    TRY(routine_overloads.list(ddl_build(ddl), signature->name.schema, signature->name.name,
                               SQL_SEARCH_VALIDATED, &all, ddl->error));
    if (all.count == 0 && may_lack) return STATUS_NOT_FOUND;
    enum status status = bind_parameters(ddl, signature, &written);
    if (status == STATUS_INVALID && may_lack &&
        sql_is_among(slice_of_string(ddl->error->sqlstate), " 42704 3F000 ")) {
        sql_error_clear(ddl->error); /* the type is gone, and this overload with it */
        return STATUS_NOT_FOUND;
    }
    TRY(status);
    TRY(pick(ddl, signature, &written, all, out));
    if (*out && signature->class == AST_ONLY_AGGREGATE && !(*out)->function->aggregate)
        return sql_error_set(ddl->error, SQLSTATE_WRONG_OBJECT_TYPE,
                             "function %s is not an aggregate",
                             title_of(ddl, &signature->name, &written));
    if (*out && ast_class_includes(signature->class, (*out)->function->procedure)) return STATUS_OK;
    if (*out)
        return sql_error_set(ddl->error, SQLSTATE_WRONG_OBJECT_TYPE, "%s is not a %s",
                             title_of(ddl, &signature->name, &written), noun);
    if (may_lack) return STATUS_NOT_FOUND;
    TRY(sql_catalog_check_schema(ddl->catalog, signature->name.schema, ddl->error));
    if (!signature->has_args)
        return sql_error_set(ddl->error, SQLSTATE_UNDEFINED_FUNCTION,
                             "could not find a %s named \"%s\"", noun, signature->name.name);
    return sql_error_set(ddl->error, SQLSTATE_UNDEFINED_FUNCTION, "%s %s does not exist", noun,
                         title_of(ddl, &signature->name, &written));
}
