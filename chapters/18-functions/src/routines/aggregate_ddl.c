/* aggregate_ddl.c - checks the definition in CREATE AGGREGATE.
 *
 * An aggregate is a routine without a body, so routine_ddl.c stores, alters and drops it. */
#include "routine_call.h"
#include "routine_statements.h"
#include "sql_access.h"
#include "sql_run.h"

/* `types`: the state's, then the input's. NOT_FOUND if no function takes them without a cast. */
static enum status find_builtin(struct ddl *ddl, const struct ast_signature *signature,
                                const enum sql_type *types, RoutineDescriptor *out) {
    const struct ast_relation *name = &signature->name;
    struct sql_resolved resolved;
    if ((name->schema && strcmp(name->schema, "pg_catalog") != 0) || sql_type_is_pseudo(types[0]) ||
        sql_type_is_pseudo(types[signature->arg_count - 1]) ||
        sql_resolve_function(slice_of_string(name->name), types, (uint32_t)signature->arg_count, 0,
                             &resolved, &(struct sql_error){0}) != STATUS_OK)
        return STATUS_NOT_FOUND;
    const struct sql_function *function = resolved.function;
    if (function->variadic) return STATUS_NOT_FOUND;
    for (size_t i = 0; i < signature->arg_count; i++)
        if (resolved.arg_types[i] != types[i]) return STATUS_NOT_FOUND;
    if (function->rows || function->window || function->volatility == SQL_VOLATILE)
        return ROUTINE_REFUSE(ddl, "function %s is not supported in an aggregate", name->name);
    out->result_oid = sql_type_oid(resolved.result);
    out->strict = !function->not_strict;
    return STATUS_OK;
}

/* Built-in functions come first. A stored one must declare exactly these types. */
static enum status find_function(struct ddl *ddl, const struct ast_signature *signature,
                                 const enum sql_type *types, RoutineDescriptor *out) {
    const struct sql_stored_function *stored;
    enum status builtin = find_builtin(ddl, signature, types, out);
    if (builtin != STATUS_NOT_FOUND) return builtin;
    TRY(routine_find(ddl, signature, false, &stored));
    *out = *stored->function;
    if (out->aggregate || out->procedure)
        return sql_error_set(ddl->error, SQLSTATE_UNDEFINED_FUNCTION, "%s is %s", out->name,
                             out->procedure ? "a procedure" : "an aggregate function");
    if (sql_routine_returns_rows(out) || out->result_oid == SQL_VOID_OID)
        return sql_error_set(ddl->error, SQLSTATE_DATATYPE_MISMATCH,
                             "function %s must return a single value", out->name);
    TRY(sql_access_check_schema(ddl->context, sql_roles_current(ddl->context),
                                stored->object.schema, SQL_PRIVILEGE_USAGE, ddl->error));
    return sql_access_check_table(ddl->context, &stored->object, SQL_PRIVILEGE_EXECUTE, ddl->error);
}

/* Adds the transition function, or after it the final function, and takes its result type. */
static enum status add_function(struct ddl *ddl, const struct ast_function *tree,
                                RoutineDescriptor *routine) {
    AggregateDescriptor *aggregate = routine->aggregate;
    bool is_final = aggregate->n_functions > 0;
    struct ast_argument args[] = {tree->result, tree->functions->args[0]};
    enum sql_type types[] = {sql_routine_type(aggregate->state_oid),
                             sql_routine_type(routine->args[0]->type_oid)};
    struct ast_signature signature = {.name = is_final ? tree->final : tree->transition,
                                      .has_args = true,
                                      .args = args,
                                      .arg_count = is_final ? 1 : 2};
    RoutineDescriptor found = ROUTINE_DESCRIPTOR__INIT;
    AggregateFunction function = AGGREGATE_FUNCTION__INIT;
    TRY(find_function(ddl, &signature, types, &found));
    function.id = found.id;
    if (found.id == 0) function.builtin = routine_text(ddl, signature.name.name);
    aggregate->functions[aggregate->n_functions++] =
        arena_dup(ddl->arena, &function, sizeof function);
    routine->result_oid = found.result_oid;
    routine->result_domain_oid = found.result_domain_oid;
    if (is_final) return STATUS_OK;
    if (found.result_oid != aggregate->state_oid || found.result_domain_oid != 0)
        return sql_error_set(ddl->error, SQLSTATE_DATATYPE_MISMATCH,
                             "return type of transition function %s is not %s", signature.name.name,
                             sql_build_type_name(ddl_build(ddl), types[0]));
    if (!found.strict || aggregate->has_initial || types[0] == types[1]) return STATUS_OK;
    return ROUTINE_INVALID(ddl,
                           "must not omit initial value when transition function is strict and "
                           "transition type is not compatible with input type");
}

static enum status check_types(struct ddl *ddl, const RoutineDescriptor *routine) {
    if (routine->n_args != 1 || routine->n_outputs > 0 || routine->args[0]->default_text[0] != '\0')
        return ROUTINE_REFUSE(ddl,
                              "an aggregate must have exactly one argument, without a default");
    enum sql_type input = sql_routine_type(routine->args[0]->type_oid);
    if (input == SQL_ANYARRAY || sql_type_is_array(input))
        return ROUTINE_REFUSE(
            ddl, "an array as the argument of a user-defined aggregate is not supported");
    if (routine->result_domain_oid != 0 || routine->result_table != 0 ||
        routine->result_oid == SQL_VOID_OID)
        return ROUTINE_REFUSE(ddl, "this type is not supported as the state of an aggregate");
    return STATUS_OK;
}

enum status aggregate_define(struct ddl *ddl, const struct ast_function *tree,
                             RoutineDescriptor *routine) {
    if (!tree->result.type || !tree->transition.name)
        return ROUTINE_INVALID(ddl, "aggregate %s must be specified",
                               tree->result.type ? "sfunc" : "stype");
    TRY(routine_bind_signature(ddl, tree, routine));
    TRY(check_types(ddl, routine));
    AggregateDescriptor *aggregate = routine->aggregate =
        ARENA_NEW(ddl->arena, AggregateDescriptor);
    aggregate_descriptor__init(aggregate);
    aggregate->state_oid = routine->result_oid;
    aggregate->has_initial = tree->initial != NULL;
    aggregate->initial = routine_text(ddl, tree->initial);
    aggregate->functions = ARENA_ARRAY(ddl->arena, AggregateFunction *, 2);
    routine->parallel = routine_text(ddl, tree->parallel ? tree->parallel : "u");
    routine->volatility = SQL_IMMUTABLE; /* as in PostgreSQL, whatever its functions are */
    TRY(add_function(ddl, tree, routine));
    if (tree->final.name) TRY(add_function(ddl, tree, routine));
    if (sql_type_is_pseudo(sql_routine_type(aggregate->state_oid))) return STATUS_OK;
    struct sql_eval_context eval =
        sql_run_eval_context(ddl->context, &(struct sql_execution_request){0}, ddl->arena);
    return aggregate_initial_state(&eval, aggregate, &(struct sql_datum){0}, ddl->error);
}
