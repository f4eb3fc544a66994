/* sql_binder_overload.c - chooses between a built-in function and a stored one of the same name.
 *
 * The better match wins, as in PostgreSQL, and a tie goes to the built-in one. A stored text names
 * the schema of each stored function that it calls, so its other calls stay built-in. */
#include "feature_level.h"
#include "sql_aggregate.h"
#include "sql_ast_walk.h"
#include "sql_binder_internal.h"
#include "sql_datetime.h"
#include "sql_overload.h"
#include "sql_parser.h"
#include "sql_parts.h"
#include "sql_registry.h"

const struct sql_overload_ops *sql_overloads;

/* Dumps qualify the functions of an extension with the schema in which it was installed. Below
 * feature level 6, the first two are built-in even if that schema has a function of their name. */
#define UUID_FUNCTIONS " gen_random_uuid uuid_generate_v4 "
#define EXTENSION_FUNCTIONS                                                                        \
    UUID_FUNCTIONS "crypt digest gen_random_bytes gen_salt set_limit show_limit show_trgm "        \
                   "similarity uuid_generate_v1 uuid_generate_v1mc "

static bool has_user_schema(const struct ast_expr *call) {
    return call->schema && strcmp(call->schema, "information_schema") != 0 &&
           strcmp(call->schema, "pg_catalog") != 0;
}

static bool is_level_6(const struct sql_build *build) {
    return build->objects && feature_enabled(build->objects->features, FEATURE_LEVEL_6);
}

static enum status find_overload(struct binder *binder, const struct ast_expr *call,
                                 const struct sql_table **out) {
    binder->build->may_overload = true;
    if (!sql_overloads || !is_level_6(binder->build)) return STATUS_NOT_FOUND;
    return sql_overloads->find(binder->build, call, out, binder->error);
}

/* ---- calls without a schema ------------------------------------------------------------------ */

/* The signature of the built-in function or aggregate that takes the arguments, if there is one. */
static bool find_built_in(struct slice name, const enum sql_type *types, uint32_t count,
                          struct sql_function *out) {
    const struct sql_aggregate *aggregate;
    struct sql_resolved call;
    struct sql_error ignored;
    if (!sql_aggregate_exists(name)) {
        if (sql_resolve_function(name, types, count, 0, &call, &ignored) != STATUS_OK) return false;
        *out = *call.function;
        return true;
    }
    if (sql_resolve_aggregate(name, types, count, false, 0, &aggregate, call.arg_types,
                              &call.result, &ignored) != STATUS_OK)
        return false;
    *out = (struct sql_function){.name = aggregate->name, .arg_count = aggregate->arg_count};
    memcpy(out->args, aggregate->args, sizeof aggregate->args);
    return true;
}

/* Then no other function matches better, and the catalog need not be asked. */
static bool is_best_match(const struct sql_function *function, const enum sql_type *types,
                          uint32_t count) {
    for (uint32_t i = 0; i < count; i++)
        if (function->args[i] != (types[i] == SQL_UNKNOWN ? SQL_TEXT : types[i])) return false;
    return true;
}

/* NOT_FOUND unless a stored function matches better than a built-in one that takes the call. */
static enum status bind_better_match(struct binder *binder, const struct ast_expr *call,
                                     struct sql_expr **args, struct sql_expr **out) {
    const struct sql_build *build = binder->build;
    if (!call->is_plain_call || call->schema || build->stored_text ||
        (build->variables && build->variables->is_stored))
        return STATUS_NOT_FOUND;
    struct slice name = slice_of_string(call->name);
    enum sql_type types[SQL_FUNCTION_DECLARED_MAX] = {0}, cast;
    uint32_t count = 0; /* of a longer list, the first arguments decide */
    for (; count < call->args.count && count < ARRAY_LEN(types); count++)
        types[count] = sql_build_type(binder->build, args[count]);
    struct sql_function both[2] = {{0}, {.name = call->name, .arg_count = (uint8_t)count}};
    bool is_function = find_built_in(name, types, count, &both[0]);
    if (is_function ? is_best_match(&both[0], types, count) : !sql_type_by_name(name, &cast))
        return STATUS_NOT_FOUND;

    const struct sql_table *stored;
    TRY(find_overload(binder, call, &stored));
    const RoutineDescriptor *routine = stored->routines[0];
    if (routine->procedure || routine->n_args < call->args.count) return STATUS_NOT_FOUND;
    for (uint32_t i = 0; i < count; i++)
        both[1].args[i] = sql_routine_type(routine->args[i]->type_oid);
    const struct sql_function_table table = {both, 2}, end = {0}, *tables[] = {&table, &end};
    struct sql_resolved best = {0};
    bool wins = is_function ? sql_resolve_among(tables, name, types, count, 0, &best,
                                                &(struct sql_error){0}) == STATUS_OK &&
                                  best.function == &both[1]
                            : both[1].args[0] == types[0]; /* otherwise date(x) is a cast */
    return wins ? bind_routine_call(binder, call, stored, args, out) : STATUS_NOT_FOUND;
}

/* ---- calls with a schema --------------------------------------------------------------------- */

/* False if the text belongs to a view or function that does not depend on this object. */
static bool may_use(const struct binder *binder, uint64_t id) {
    const struct sql_variables *variables = binder->build->variables;
    const RoutineDescriptor *routine = binder->default_of;
    if (!binder->build->stored_text && variables && variables->is_stored)
        routine = variables->routine;
    if (!routine && !binder->view) return true;
    const uint64_t *uses = routine ? routine->uses : binder->view->uses;
    size_t count = routine ? routine->n_uses : binder->view->use_count;
    for (size_t i = 0; i < count; i++)
        if (uses[i] == id) return true;
    return false;
}

static enum status bind_in_schema(struct binder *binder, const struct ast_expr *call,
                                  struct sql_expr **args, struct sql_expr **out) {
    const struct sql_table *stored = NULL;
    binder->build->may_overload = true;
    if (binder->build->objects && sql_is_among(slice_of_string(call->name), UUID_FUNCTIONS)) {
        TRY(find_overload(binder, call, &stored));
        if (!may_use(binder, stored->id)) return STATUS_NOT_FOUND;
    }
    return bind_routine_call(binder, call, stored, args, out);
}

enum status bind_find_call(struct binder *binder, const struct ast_expr *call, const char *name,
                           struct sql_expr **args, struct sql_call_options options,
                           struct sql_expr **out) {
    if (call->of_procedure) return bind_procedure_call(binder, call, args, out);
    enum status status = has_user_schema(call) ? bind_in_schema(binder, call, args, out)
                                               : bind_better_match(binder, call, args, out);
    if (status != STATUS_NOT_FOUND) return status;
    if (has_user_schema(call)) {
        if (!sql_is_among(slice_of_string(name), EXTENSION_FUNCTIONS))
            TRY(bind_qualify(binder, call->schema, call->position, &name));
        /* In a stored text, a schema would mean a stored function. */
        if (binder->build->expansions)
            sql_expansions_add(binder->arena, binder->build->expansions,
                               (struct sql_expansion){call->position, 3, name, true});
    }
    status =
        sql_build_function(binder->build, slice_of_string(name), args, (uint32_t)call->args.count,
                           options, call->position, out, binder->error);
    /* The built-in function does not exist, is ambiguous, or is not supported. */
    const char *unusable =
        call->is_plain_call && is_level_6(binder->build) ? " 42883 42725 0A000 " : " 42883 ";
    if (status == STATUS_OK || call->schema ||
        !sql_is_among(slice_of_string(binder->error->sqlstate), unusable))
        return status;
    enum status stored = bind_routine_call(binder, call, NULL, args, out);
    return stored == STATUS_NOT_FOUND ? status : stored;
}

/* ---- the rules of a table -------------------------------------------------------------------- */

struct qualification {
    struct arena *arena;
    const struct sql_table *table;
    struct sql_expansions edits;
};

static enum status qualify_built_in(void *arg, const struct ast_expr *node) {
    struct qualification *rule = arg;
    if (!node->is_plain_call) return STATUS_OK;
    struct sql_expansion edit = {node->position, 0, "pg_catalog.", true};
    if (node->schema) {
        const struct sql_table *table = rule->table;
        if (!table || !sql_is_among(slice_of_string(node->name), UUID_FUNCTIONS) ||
            bind_find_copy(table->routines, table->routine_count, node))
            return STATUS_OK;
        edit = (struct sql_expansion){node->position, 1, "pg_catalog", true};
    }
    sql_expansions_add(rule->arena, &rule->edits, edit);
    return STATUS_OK;
}

static enum status qualify_built_ins(struct qualification *rule, const char **text,
                                     struct sql_error *error) {
    struct ast_expr *parsed;
    TRY(sql_parse_expression(rule->arena, slice_of_string(*text), &parsed, error));
    TRY(ast_expr_walk(parsed, qualify_built_in, rule));
    return sql_expand(rule->arena, slice_of_string(*text), &rule->edits, text, error);
}

enum status sql_parse_rule(struct arena *arena, const char **text, struct ast_expr **out,
                           struct sql_error *error) {
    TRY(qualify_built_ins(&(struct qualification){.arena = arena}, text, error));
    return sql_parse_expression(arena, slice_of_string(*text), out, error);
}

enum status bind_qualify_uuid_calls(struct arena *arena, const struct sql_table *table,
                                    const char **text, struct sql_error *error) {
    if (!*text || !strchr(*text, '.') || !strcasestr(*text, "uuid")) return STATUS_OK;
    return qualify_built_ins(&(struct qualification){.arena = arena, .table = table}, text, error);
}
