/* sql_access_statement.c - the privilege rules that the statement table names.
 *
 * An object that does not exist passes: the statement itself reports it. CREATE on a schema is
 * checked where the schema is chosen (ddl_choose_schema). */
#include "sql_access.h"
#include "sql_ast_walk.h"
#include "sql_catalog_store.h"
#include "sql_path.h"
#include "sql_rights.h"
#include "sql_routine.h"
#include "txn_history.h"

enum requirement {
    OWNER,
    OWNER_OR_SCHEMA_OWNER, /* to drop it */
    OWNER_WITH_CREATE      /* to add a name to its schema */
};

static enum status require_owner(struct sql_rule_check *check, const struct sql_acl *acl,
                                 const char *kind, const char *name) {
    if (sql_roles_include(sql_roles_current(check->context), sql_acl_owner(acl))) return STATUS_OK;
    return sql_error_set(check->error, SQLSTATE_INSUFFICIENT_PRIVILEGE, "must be owner of %s %s",
                         kind, name);
}

static enum status check_schema_owner(struct sql_rule_check *check, const char *name) {
    struct sql_acl acl;
    bool exists;
    TRY(sql_path_has_schema(check->context, name, &exists, check->error));
    TRY(sql_access_schema_acl(check->context, name, &check->arena, &acl, check->error));
    return exists ? require_owner(check, &acl, "schema", name) : STATUS_OK;
}

/* `written` is the kind that the statement is about. The name of an index finds its table. */
static enum status check_owner(struct sql_rule_check *check, enum ast_relation_kind written,
                               const struct ast_relation *relation, enum requirement requirement) {
    struct sql_catalog_view *catalog = &check->context->catalog;
    const struct sql_object *object;
    struct sql_catalog_name name;
    struct sql_acl schema;
    TRY(sql_arena_check(&check->arena, check->error));
    enum status status =
        sql_catalog_read_name(catalog, relation->schema, relation->name, &name, check->error);
    if (status != STATUS_OK) return status == STATUS_NOT_FOUND ? STATUS_OK : status;
    TRY(sql_catalog_read_object(catalog->txn, name.table_id, &check->arena, &object, check->error));
    enum ast_relation_kind kind = name.index_id != 0 ? AST_INDEX : object->kind;
    if (!sql_kind_is_found_as(kind, written)) return STATUS_OK;
    TRY(sql_access_check_schema(check->context, sql_roles_current(check->context), object->schema,
                                SQL_PRIVILEGE_USAGE, check->error));
    if (requirement == OWNER_OR_SCHEMA_OWNER) {
        TRY(sql_access_schema_acl(check->context, object->schema, &check->arena, &schema,
                                  check->error));
        if (sql_roles_include(sql_roles_current(check->context), sql_acl_owner(&schema)))
            return STATUS_OK;
    }
    TRY(require_owner(check, &object->acl, sql_kind(kind)->name, relation->name));
    TRY(sql_access_confirm(check->context, object, SQL_RIGHT_OF_OWNER, check->error));
    if (requirement != OWNER_WITH_CREATE) return STATUS_OK;
    return sql_access_check_schema(check->context, sql_roles_current(check->context),
                                   object->schema, SQL_PRIVILEGE_CREATE, check->error);
}

static enum status check_drop(struct sql_rule_check *check, enum ast_relation_kind kind,
                              const struct ast_relation *relations, size_t count) {
    for (size_t i = 0; i < count; i++)
        TRY(kind == AST_SCHEMA ? check_schema_owner(check, relations[i].name)
                               : check_owner(check, kind, &relations[i], OWNER_OR_SCHEMA_OWNER));
    return STATUS_OK;
}

enum status sql_rule_alter_table(struct sql_rule_check *check) {
    const struct ast_alter_table *alter = check->statement->alter_table;
    if (alter->kind == AST_SCHEMA) {
        TRY(check_schema_owner(check, alter->relation.name));
        return sql_rule_create_schema(check);
    }
    return check_owner(check, alter->kind, &alter->relation,
                       alter->actions[0].kind == AST_RENAME_TABLE && alter->actions[0].new_name
                           ? OWNER_WITH_CREATE
                           : OWNER);
}

/* The binder has chosen the table, perhaps from the cache, so the name is not looked up again. */
enum status sql_rule_create_index(struct sql_rule_check *check) {
    const struct sql_table *table = check->bound->create_index->table;
    TRY(require_owner(check, &table->object.acl, sql_kind(table->object.kind)->name,
                      table->object.name));
    TRY(sql_access_check_query(check->context, check->bound, false, check->error));
    return check_owner(
        check, AST_TABLE,
        &(struct ast_relation){.schema = table->object.schema, .name = table->object.name},
        OWNER_WITH_CREATE);
}

enum status sql_rule_sequence(struct sql_rule_check *check) {
    const struct ast_statement *statement = check->statement;
    const struct ast_sequence *sequence = statement->sequence;
    if (statement->kind == AST_ALTER_SEQUENCE)
        TRY(check_owner(check, AST_SEQUENCE, &sequence->relation, OWNER));
    return sequence->options.owner.name
               ? check_owner(check, AST_TABLE, &sequence->options.owner, OWNER)
               : STATUS_OK;
}

static enum status require(struct sql_rule_check *check, bool allowed, const char *who) {
    return allowed ? STATUS_OK
                   : sql_error_set(check->error, SQLSTATE_INSUFFICIENT_PRIVILEGE,
                                   "must be %s to run this statement", who);
}

/* Like a replication slot, a named feed delays garbage collection for everyone. The feed itself
 * checks SELECT on its tables. */
enum status sql_rule_feed(struct sql_rule_check *check) {
    enum ast_feed_action action = check->statement->feed->action;
    if (action == AST_FEED_READ || action == AST_FEED_COPY) return STATUS_OK;
    if (action == AST_HOLD_SHOW &&
        sql_roles_include(sql_roles_current(check->context), SQL_ROLE_MONITOR))
        return STATUS_OK;
    if (action == AST_HOLD_DROP) return require(check, false, "superuser");
    return require(check, sql_role_has(check->context, SQL_REPLICATION),
                   "superuser or replication role");
}

enum status sql_rule_anyone(struct sql_rule_check *check) {
    (void)check;
    return STATUS_OK;
}

enum status sql_rule_query(struct sql_rule_check *check) {
    return sql_access_check_query(check->context, check->bound, true, check->error);
}

enum status sql_rule_create_schema(struct sql_rule_check *check) {
    return sql_access_check_database(check->context, SQL_PRIVILEGE_CREATE, check->error);
}

enum status sql_rule_alter_type(struct sql_rule_check *check) {
    return check_owner(check, AST_TYPE, &check->statement->enumeration->name, OWNER);
}

enum status sql_rule_refresh(struct sql_rule_check *check) {
    return check_owner(check, AST_TABLE, &check->statement->refresh->relation, OWNER);
}

enum status sql_rule_annotation(struct sql_rule_check *check) {
    const struct ast_annotation *annotation = check->statement->annotation;
    if (annotation->kind == AST_SCHEMA) return check_schema_owner(check, annotation->relation.name);
    return check_owner(check, annotation->kind, &annotation->relation, OWNER);
}

enum status sql_rule_drop(struct sql_rule_check *check) {
    const struct ast_drop *drop = check->statement->drop;
    return check_drop(check, drop->kind, drop->relations, drop->relation_count);
}

enum status sql_rule_drop_index(struct sql_rule_check *check) {
    const struct ast_drop_index *drop = check->statement->drop_index;
    return check_drop(check, AST_INDEX, drop->relations, drop->relation_count);
}

/* The statement itself checks the owner of a database. */
enum status sql_rule_reindex(struct sql_rule_check *check) {
    const struct ast_reindex *reindex = check->statement->reindex;
    if (reindex->scope == AST_REINDEX_DATABASE) return STATUS_OK;
    return reindex->scope == AST_REINDEX_SCHEMA
               ? check_schema_owner(check, reindex->relation.name)
               : check_owner(check, AST_TABLE, &reindex->relation, OWNER);
}

static enum status apply_rule(struct sql_rule_check check, sql_rule *rule, uint64_t max_age_ns) {
    TRY(sql_globals_refresh(check.context, max_age_ns, check.error));
    if (sql_role_has(check.context, SQL_SUPERUSER) && rule != sql_rule_query) return STATUS_OK;
    arena_init_from(&check.arena, &check.context->memory);
    enum status status = rule ? rule(&check) : require(&check, false, "superuser");
    arena_deinit(&check.arena);
    return status;
}

static enum status apply_with_cached_roles(struct sql_rule_check check, sql_rule *rule) {
    enum status status = apply_rule(check, rule, SQL_GLOBALS_MAX_AGE_NS);
    if (status != STATUS_INVALID) return status;
    sql_error_clear(check.error); /* it may have just been granted on another node */
    return apply_rule(check, rule, 0);
}

static enum status check_usage(struct sql_rule_check *check) {
    return sql_access_check_query(check->context, check->bound, false, check->error);
}

static bool is_call(const struct ast_expr *node) { return node->kind == AST_CALL; }

enum status sql_access_check_names(struct sql_context *context, const struct sql_table *table,
                                   const struct ast_expr *expr, struct sql_error *error) {
    if (!ast_expr_any(expr, is_call) || context->identity.role == SQL_ROLE_ADMINISTRATOR)
        return STATUS_OK;
    struct arena arena;
    struct bound_statement calls = {0};
    struct sql_rule_check check = {.context = context, .bound = &calls, .error = error};
    struct sql_build build = {.arena = &arena,
                              .clock = &context->clock,
                              .objects = &context->objects,
                              .locale = context->catalog.locale,
                              .sees_write_only = true};
    arena_init_from(&arena, &context->memory);
    enum status status = sql_bind_accesses(&build, table, expr, &calls, error);
    if (status == STATUS_OK) status = apply_with_cached_roles(check, check_usage);
    arena_deinit(&arena);
    return status;
}

/* DDL that need not be announced to other nodes (sql_revocation.h). */
static bool keeps_all_rights(const struct ast_statement *statement) {
    switch (statement->kind) {
    case AST_CREATE_TABLE:
    case AST_CREATE_INDEX:
    case AST_CREATE_SCHEMA:
    case AST_CREATE_SEQUENCE:
    case AST_CREATE_TYPE:
    case AST_CREATE_DOMAIN:
        return true;
    case AST_CREATE_AS:
        return !statement->create_as->replace;
    case AST_GRANT:
        return !statement->grant->revoke || statement->grant->defaults;
    case AST_ROLE:
    case AST_DATABASE:
        return statement->global->action == AST_GLOBAL_CREATE ||
               statement->global->action == AST_GLOBAL_SET;
    default:
        return false;
    }
}

enum status sql_access_check_statement(struct sql_rule_check check, sql_rule *rule, bool is_ddl) {
    struct sql_context *context = check.context;
    const struct ast_statement *statement = check.statement;
    if (!context->retry.has_statement) context->identity.hides_rows = false;
    if (is_ddl && !keeps_all_rights(statement)) context->identity.may_revoke = true;
    if (statement->kind == AST_SET && sql_settings_is_role(statement->variable->name))
        return sql_globals_refresh(context, 0, check.error);
    if (context->identity.role == SQL_ROLE_ADMINISTRATOR)
        return rule == sql_rule_query ? rule(&check) : STATUS_OK;
    if (txn_is_historical(context->txn)) sql_globals_prefetch(context->server);
    return is_ddl ? apply_rule(check, rule, 0) : apply_with_cached_roles(check, rule);
}
