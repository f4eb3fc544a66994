/* routine_ddl.c - DO, and CREATE, ALTER, DROP and COMMENT ON a function, procedure or aggregate.
 *
 * A change of a function also stores the tables that hold a copy of it (sql_dependencies.h), in
 * the same transaction. */
#include "routine_call.h"
#include "routine_overload.h"
#include "routine_statements.h"
#include "sql_datetime.h"
#include "sql_path.h"
#include "sql_plugin_api.h"

enum { SETTINGS_MAX = 16 };

static const struct ast_function *tree_of(const struct ddl *ddl) {
    return ddl->statement->plugin.tree;
}

enum status routine_require_owner(struct ddl *ddl, const struct sql_object *object) {
    struct sql_context *context = ddl->context;
    if (context->identity.role == SQL_ROLE_ADMINISTRATOR) return STATUS_OK;
    const struct sql_role_set *roles = sql_roles_current(context);
    TRY(sql_access_check_schema(context, roles, object->schema, SQL_PRIVILEGE_USAGE, ddl->error));
    if (sql_roles_include(roles, sql_acl_owner(&object->acl))) return STATUS_OK;
    return ddl_deny(ddl, "must be owner of %s %s", sql_object_noun(object),
                    sql_object_name(object));
}

/* ---- definitions ----------------------------------------------------------------------------- */

static enum status change_setting(struct ddl *ddl, const struct ast_variable *setting,
                                  RoutineDescriptor *routine) {
    const char *prefix = arena_printf(ddl->arena, "%s=", setting->name);
    char **kept = ARENA_ARRAY(ddl->arena, char *, routine->n_settings + 1);
    size_t count = 0;
    for (size_t i = 0; i < routine->n_settings && strcmp(setting->name, "all") != 0; i++)
        if (strncmp(routine->settings[i], prefix, strlen(prefix)) != 0)
            kept[count++] = routine->settings[i];
    routine->settings = kept;
    routine->n_settings = count;
    if (!setting->value) return STATUS_OK;
    if (sql_settings_is_role(setting->name) || strstr(setting->name, "transaction") ||
        strchr(setting->name, '=') || count == SETTINGS_MAX)
        return ROUTINE_REFUSE(ddl, "SET %s is not supported for this function", setting->name);
    if (!strchr(setting->name, '.') && !sql_setting(ddl->context, setting->name))
        return sql_settings_unknown(setting->name, ddl->error);
    if (strcasecmp(setting->name, "session_replication_role") == 0 &&
        strcasecmp(setting->value, "origin") != 0)
        TRY(sql_settings_check_privilege(ddl->context, setting->name, ddl->error));
    kept[routine->n_settings++] = arena_printf(ddl->arena, "%s%s", prefix, setting->value);
    return STATUS_OK;
}

/* The caller checks the arguments, but the routine checks its results and assignments. */
static bool looks_up_domain(const RoutineDescriptor *routine) {
    const RoutineArgument *parameter;
    for (size_t i = 0; (parameter = sql_routine_parameter(routine, i)); i++)
        if (parameter->domain_oid && (routine->plpgsql || parameter->mode != SQL_MODE_IN))
            return true;
    return routine->result_domain_oid != 0;
}

/* A body in SQL has no variables that could take a procedure's outputs. `call` may be NULL. */
static enum status check_call(struct ddl *ddl, const RoutineDescriptor *routine,
                              const struct ast_expr *call) {
    if (!call) return STATUS_OK;
    struct sql_overloads called;
    if (routine->plpgsql || !tree_of(ddl)->body || !routine_checks_bodies(ddl)) return STATUS_OK;
    TRY(routine_overloads.list(ddl_build(ddl), call->schema, call->name, SQL_SEARCH_VALIDATED,
                               &called, ddl->error));
    bool has_outputs = called.count > 0; /* whichever overload it means */
    for (size_t i = 0; i < called.count; i++) {
        const RoutineDescriptor *overload = called.items[i].descriptor->function;
        has_outputs &= overload->procedure && overload->n_outputs > 0;
    }
    if (!has_outputs) return STATUS_OK;
    return ROUTINE_REFUSE(
        ddl, "calling procedures with output arguments is not supported in SQL functions");
}

static enum status check_result_variable(struct ddl *ddl, const RoutineDescriptor *routine) {
    if (sql_type_is_pseudo(sql_routine_type(routine->result_oid))) return STATUS_OK;
    return sql_error_set(ddl->error, SQLSTATE_UNDEFINED_OBJECT, "variable \"$0\" does not exist");
}

/* Applies the statement's options, and parses the body. The routine must have its ID. */
static enum status complete(struct ddl *ddl, RoutineDescriptor *routine) {
    const struct ast_function *tree = tree_of(ddl);
    struct pl_program program;
    if (routine->aggregate) return STATUS_OK;
    if (routine->procedure && (tree->volatility != AST_NOT_WRITTEN ||
                               tree->strict != AST_NOT_WRITTEN || tree->parallel || tree->has_rows))
        return ROUTINE_INVALID(ddl, "invalid attribute in procedure definition");
    if (tree->has_rows && !routine->returns_set)
        return sql_error_set(ddl->error, SQLSTATE_INVALID_PARAMETER_VALUE,
                             "ROWS is not applicable when function does not return a set");
    if (tree->volatility != AST_NOT_WRITTEN) routine->volatility = (uint32_t)tree->volatility;
    if (tree->strict != AST_NOT_WRITTEN) routine->strict = tree->strict;
    if (tree->security_definer != AST_NOT_WRITTEN)
        routine->security_definer = tree->security_definer;
    if (tree->parallel) routine->parallel = routine_text(ddl, tree->parallel);
    for (size_t i = 0; i < tree->setting_count; i++)
        TRY(change_setting(ddl, tree->settings[i], routine));
    TRY(routine_check_settings(ddl->context, routine->body, ddl->error));
    if (tree->is_return && !routine->plpgsql) TRY(routine_pin_body(ddl, routine));
    TRY(routine_parse(ddl->arena, ddl->context, routine, &program, ddl->error));
    if (program.has_result_variable) TRY(check_result_variable(ddl, routine));
    for (uint32_t i = 0; i < program.query_count; i++)
        TRY(check_call(ddl, routine, routine_call_of(program.queries[i]->statement)));
    if (!routine->plpgsql && program.result != PL_VOID && program.query_count == 0)
        return ROUTINE_INVALID(ddl, "return type mismatch in function: it has no statement");
    routine->self_contained = program.self_contained && routine->result_oid < SQL_USER_TYPES &&
                              routine->n_settings == 0 && !looks_up_domain(routine);
    return STATUS_OK;
}

static enum status check_language(const char *language, bool may_be_sql, struct sql_error *error) {
    if (strcmp(language, "plpgsql") == 0 || (may_be_sql && strcmp(language, "sql") == 0))
        return STATUS_OK;
    return sql_error_set(error, SQLSTATE_FEATURE_NOT_SUPPORTED,
                         "language \"%s\" is not supported%s", language,
                         may_be_sql ? "" : " in DO");
}

/* ---- the tables that use a function ---------------------------------------------------------- */

static bool same_defaults(const RoutineDescriptor *a, const RoutineDescriptor *b) {
    for (size_t i = 0; i < a->n_args; i++)
        if (strcmp(a->args[i]->default_text, b->args[i]->default_text) != 0) return false;
    return true;
}

/* Index entries that the old definition made could no longer be found, nor removed. */
static enum status store(struct ddl *ddl, const struct sql_stored_function *descriptor,
                         RoutineDescriptor *routine) {
    const RoutineDescriptor *old = descriptor->function;
    bool keeps_entries = strcmp(old->body, routine->body) == 0 && old->strict == routine->strict &&
                         old->plpgsql == routine->plpgsql && same_defaults(old, routine) &&
                         routine->volatility == SQL_IMMUTABLE && routine->self_contained;
    struct sql_graph graph;
    TRY(ddl_read_graph(ddl, &descriptor->object, &graph));
    struct sql_graph_node *node = sql_graph_find(&graph, descriptor->object.id);
    for (size_t i = 0; !keeps_entries && i < node->dependents.count; i++) {
        struct sql_part user = node->dependents.items[i].dependent;
        if (user.kind != SQL_PART_INDEX) continue;
        (void)ROUTINE_REFUSE(
            ddl, "changing function %s is not supported while index %s uses it", old->name,
            sql_object_table(sql_graph_find(&graph, user.id)->object)->indexes[user.place].name);
        sql_error_hint(ddl->error, "Drop the index first, and create it again afterwards.");
        return STATUS_INVALID;
    }
    struct sql_stored_function changed = {descriptor->object, routine};
    node->changed = &changed.object;
    /* What the old body has written stays valid. */
    return ddl_store_changes(ddl, &graph, false, SQL_SPARE_WRITERS);
}

/* ---- the statements -------------------------------------------------------------------------- */

/* Takes the lowest free slot, and returns NOT_FOUND. The reads are validated, so one of two
 * concurrent creators is retried, as is one whose list of `known` overloads is out of date. */
static enum status take_slot(struct ddl *ddl, RoutineDescriptor *routine,
                             struct sql_overloads known) {
    for (uint32_t slot = 1; slot <= SQL_SLOTS_MAX; slot++) {
        struct sql_catalog_name taken;
        const struct sql_object *other;
        routine->slot = slot == 1 ? 0 : slot;
        TRY(sql_catalog_read_name(ddl->catalog, routine->schema,
                                  sql_slot_key(ddl->arena, routine->name, slot), &taken,
                                  ddl->error));
        TRY(sql_catalog_view_read_object(ddl->catalog, taken.table_id, &other, ddl->error));
        bool is_listed = other->kind != AST_FUNCTION;
        for (size_t i = 0; i < known.count; i++)
            is_listed |= known.items[i].descriptor->object.id == other->id;
        if (!is_listed) return sql_error_from_status(ddl->error, STATUS_CONFLICT);
    }
    return sql_error_set(ddl->error, SQLSTATE_PROGRAM_LIMIT_EXCEEDED,
                         "a schema can have at most %d functions of one name", SQL_SLOTS_MAX);
}

/* Is there a call that both could take? */
static bool are_rivals(const RoutineDescriptor *a, const RoutineDescriptor *b) {
    if (a->n_args > b->n_args) return are_rivals(b, a);
    for (size_t i = 0; i < a->n_args && b->args[i]->default_text[0] == '\0'; i++) {
        enum sql_type x = sql_routine_type(a->args[i]->type_oid);
        enum sql_type y = sql_routine_type(b->args[i]->type_oid);
        if (!sql_can_cast(x, y, SQL_CAST_IMPLICIT) && !sql_can_cast(y, x, SQL_CAST_IMPLICIT))
            return false;
    }
    return a->n_args == b->n_args || b->args[a->n_args]->default_text[0] != '\0';
}

/* Where the new function's owner is trusted and the other's is not, a call prefers it even as the
 * worse match (sql_binder_overload.c). A dump sets the owners afterwards. */
static enum status warn_of_capture(struct ddl *ddl, const RoutineDescriptor *routine,
                                   struct sql_overloads others) {
    for (size_t i = 0; i < others.count && routine_checks_bodies(ddl); i++) {
        const struct sql_stored_function *other = others.items[i].descriptor;
        enum sql_trust trust;
        if (!are_rivals(routine, other->function)) continue;
        TRY(routine_overloads.trust(ddl_build(ddl), other, &trust, ddl->error));
        if (trust == SQL_TRUSTED) continue;
        sql_notice(
            ddl->context, SQL_WARNING, "01000",
            arena_printf(ddl->arena,
                         "this overload of %s can take calls from one that another role owns, even "
                         "as the worse match; give both the same owner",
                         routine->name));
        break;
    }
    return STATUS_OK;
}

/* NOT_FOUND if the signature is free. Sets the routine's schema, name and slot. */
static enum status place(struct ddl *ddl, const struct ast_relation *name,
                         RoutineDescriptor *routine, const struct sql_stored_function **existing) {
    const char *schema;
    if (name->schema && strncmp(name->schema, "pg_temp", strlen("pg_temp")) == 0)
        return ROUTINE_REFUSE(ddl, "temporary functions are not supported");
    TRY(ddl_choose_schema(ddl, name, false, &schema));
    if (sql_path_temporary_node(schema) != 0)
        return ROUTINE_REFUSE(ddl, "temporary functions are not supported");
    routine->schema = routine_text(ddl, schema);
    routine->name = routine_text(ddl, name->name);
    struct sql_overloads all;
    TRY(routine_overloads.list(ddl_build(ddl), schema, name->name, SQL_SEARCH_VALIDATED, &all,
                               ddl->error));
    for (size_t i = 0; i < all.count; i++) {
        *existing = all.items[i].descriptor;
        routine->slot = (*existing)->function->slot;
        if (routine_same_inputs((*existing)->function, routine)) return STATUS_OK;
    }
    /* A new overload can take over the calls of the others, even those that name the schema. */
    for (size_t i = 0; i < all.count; i++)
        TRY(routine_require_owner(ddl, &all.items[i].descriptor->object));
    enum status status = take_slot(ddl, routine, all);
    if (status == STATUS_NOT_FOUND && routine->id == 0) TRY(warn_of_capture(ddl, routine, all));
    return status;
}

static enum status refuse_duplicate(struct ddl *ddl, const RoutineDescriptor *routine) {
    return sql_error_set(ddl->error, "42723",
                         "function \"%s\" already exists with same argument types", routine->name);
}

static enum status replace(struct ddl *ddl, const struct sql_stored_function *descriptor,
                           RoutineDescriptor *routine) {
    const RoutineDescriptor *old = descriptor->function;
    if (!tree_of(ddl)->replace) return refuse_duplicate(ddl, routine);
    TRY(routine_require_owner(ddl, &descriptor->object));
    TRY(routine_check_replacement(ddl, old, routine));
    routine->id = old->id;
    TRY(complete(ddl, routine));
    return store(ddl, descriptor, routine);
}

static enum status define_function(struct ddl *ddl, const struct ast_function *tree,
                                   RoutineDescriptor *routine) {
    if (!tree->language || !tree->body)
        return ROUTINE_INVALID(ddl, "no %s specified",
                               tree->language ? "function body" : "language");
    TRY(check_language(tree->language, true, ddl->error));
    routine->plpgsql = strcmp(tree->language, "plpgsql") == 0;
    routine->body = routine_text(ddl, tree->body);
    routine->parallel = routine_text(ddl, "u");
    routine->volatility = SQL_VOLATILE;
    return routine_bind_signature(ddl, tree, routine);
}

static enum status create_function(struct ddl *ddl) {
    const struct ast_function *tree = tree_of(ddl);
    RoutineDescriptor routine = ROUTINE_DESCRIPTOR__INIT;
    const struct sql_stored_function *existing;
    TRY(tree->class == AST_ONLY_AGGREGATE ? aggregate_define(ddl, tree, &routine)
                                          : define_function(ddl, tree, &routine));
    enum status status = place(ddl, &tree->functions->name, &routine, &existing);
    if (status != STATUS_NOT_FOUND)
        return status == STATUS_OK ? replace(ddl, existing, &routine) : status;
    struct sql_stored_function descriptor = {
        .object.kind = AST_FUNCTION,
        .object.schema = routine.schema,
        .object.name = sql_slot_key(ddl->arena, routine.name, routine.slot),
        .function = &routine};
    TRY(sql_catalog_new_id(ddl->catalog, &descriptor.object.id, ddl->error));
    routine.id = descriptor.object.id;
    TRY(complete(ddl, &routine));
    return ddl_create_object(ddl, &descriptor.object);
}

static enum status find_owned(struct ddl *ddl, const struct sql_stored_function **out) {
    TRY(routine_find(ddl, tree_of(ddl)->functions, false, out));
    return routine_require_owner(ddl, &(*out)->object);
}

static enum status refuse_aggregate(struct ddl *ddl, const RoutineDescriptor *routine) {
    if (!routine->aggregate) return STATUS_OK;
    return sql_error_set(ddl->error, SQLSTATE_WRONG_OBJECT_TYPE, "\"%s\" is an aggregate function",
                         routine->name);
}

static enum status alter_function(struct ddl *ddl) {
    const struct ast_function *tree = tree_of(ddl);
    const struct sql_stored_function *descriptor, *existing;
    TRY(find_owned(ddl, &descriptor));
    if (tree->owner) return ddl_change_owner(ddl, &descriptor->object, tree->owner);
    RoutineDescriptor routine = *descriptor->function;
    struct ast_relation name = tree->new_name;
    if (name.schema || name.name) {
        if (!name.schema) name.schema = routine.schema;
        if (!name.name) name.name = routine.name;
        enum status status = place(ddl, &name, &routine, &existing);
        if (status != STATUS_NOT_FOUND) TRY(status);
        if (status == STATUS_OK && existing->object.id != descriptor->object.id)
            return refuse_duplicate(ddl, &routine);
        struct sql_object *moved = sql_object_copy(ddl->arena, &descriptor->object);
        sql_object_routine(moved)->slot = routine.slot;
        return ddl_rename(ddl, moved, tree->new_name.schema, tree->new_name.name);
    }
    TRY(refuse_aggregate(ddl, &routine));
    TRY(complete(ddl, &routine));
    return store(ddl, descriptor, &routine);
}

static void tell_missing(struct ddl *ddl, const struct ast_signature *signature) {
    const char *args = "";
    for (size_t i = 0; i < signature->arg_count && i < SQL_FUNCTION_ARGS_MAX; i++)
        if (signature->args[i].mode != SQL_MODE_OUT)
            args = arena_printf(ddl->arena, "%s%s%s", args, args[0] ? "," : "",
                                signature->args[i].type->name);
    ddl_notice(ddl, "00000", "%s %s(%s) does not exist, skipping",
               routine_class_noun(signature->class), signature->name.name, args);
}

static enum status drop_functions(struct ddl *ddl) {
    const struct ast_function *tree = tree_of(ddl);
    struct sql_catalog_ids ids = {ARENA_ARRAY(ddl->arena, uint64_t, tree->function_count), 0};
    for (size_t i = 0; i < tree->function_count; i++) {
        const struct sql_stored_function *descriptor;
        enum status status = routine_find(ddl, &tree->functions[i], tree->if_exists, &descriptor);
        if (status == STATUS_NOT_FOUND) {
            tell_missing(ddl, &tree->functions[i]);
            continue;
        }
        TRY(status);
        TRY(routine_require_owner(ddl, &descriptor->object));
        if (tree->class == AST_ONLY_FUNCTION) TRY(refuse_aggregate(ddl, descriptor->function));
        ids.items[ids.count++] = descriptor->object.id;
    }
    return ids.count > 0 ? ddl_drop_ids(ddl, ids, tree->cascade) : STATUS_OK;
}

static enum status comment_on_function(struct ddl *ddl) {
    const struct sql_stored_function *descriptor;
    TRY(find_owned(ddl, &descriptor));
    struct sql_stored_function changed = *descriptor;
    changed.object.comment = tree_of(ddl)->comment;
    return sql_catalog_change_object(ddl->catalog, &changed.object, SQL_EXCLUDE_WRITERS,
                                     ddl->error);
}

static enum status run_block(struct sql_command *command) {
    const struct ast_function *block = command->statement->plugin.tree;
    struct sql_context *context = sql_session_context(command->session);
    if (block->language) TRY(check_language(block->language, false, command->error));
    TRY(routine_run_block(context, block->body, command->arena, command->error));
    return sql_statement_check(context, command->error);
}

static const char *tag_of(const struct ast_statement *statement) {
    const struct ast_function *tree = statement->plugin.tree;
    bool drops = statement->plugin.row == &routine_drop;
    if (tree->class == AST_ONLY_FUNCTION) return NULL;
    if (tree->class == AST_ANY_ROUTINE) return drops ? "DROP ROUTINE" : "ALTER ROUTINE";
    bool creates = statement->plugin.row == &routine_create;
    if (tree->class == AST_ONLY_AGGREGATE)
        return creates ? "CREATE AGGREGATE" : drops ? "DROP AGGREGATE" : "ALTER AGGREGATE";
    if (creates) return "CREATE PROCEDURE";
    return drops ? "DROP PROCEDURE" : "ALTER PROCEDURE";
}

const struct sql_statement_kind routine_do = {"DO", SQL_REPLANS, sql_rule_anyone, .run = run_block},
                                routine_create = {"CREATE FUNCTION", SQL_DDL, sql_rule_anyone,
                                                  .ddl = create_function, .tag_of = tag_of},
                                routine_alter = {"ALTER FUNCTION", SQL_DDL, sql_rule_anyone,
                                                 .ddl = alter_function, .tag_of = tag_of},
                                routine_drop = {"DROP FUNCTION", SQL_DDL, sql_rule_anyone,
                                                .ddl = drop_functions, .tag_of = tag_of},
                                routine_comment = {"COMMENT", SQL_DDL, sql_rule_anyone,
                                                   .ddl = comment_on_function};
