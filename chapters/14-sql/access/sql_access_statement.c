/* sql_access_statement.c - the rule for each kind of statement.
 *
 * An object that does not exist passes: the statement itself reports it. CREATE on a schema is
 * checked where the schema is chosen (ddl_choose_schema). */
#include "sql_access.h"
#include "sql_ddl.h"
#include "sql_settings.h"
#include "txn_history.h"

struct check {
    struct sql_session *session;
    const struct sql_role_set *roles;
    struct arena arena;
    struct sql_error *error;
};

enum requirement {
    OWNER,
    OWNER_OR_SCHEMA_OWNER, /* to drop it */
    OWNER_WITH_CREATE      /* to add a name to its schema */
};

/* The name of an index finds its table. table->id stays 0 if there is no such name. */
static enum status find_table(struct check *check, const struct ast_relation *relation,
                              struct sql_table *table, bool *is_index) {
    struct sql_catalog_view *catalog = &check->session->catalog;
    struct sql_catalog_name name;
    TRY(sql_arena_check(&check->arena, check->error));
    enum status status =
        sql_catalog_read_name(catalog, relation->schema, relation->name, &name, check->error);
    if (status != STATUS_OK) return status == STATUS_NOT_FOUND ? STATUS_OK : status;
    *is_index = name.index_id != 0;
    return sql_catalog_read_uncached(catalog->txn, name.table_id, &check->arena, table,
                                     check->error);
}

static enum status require_owner(struct check *check, const struct sql_acl *acl, const char *kind,
                                 const char *name) {
    if (sql_roles_include(check->roles, sql_acl_owner(acl))) return STATUS_OK;
    return sql_error_set(check->error, SQLSTATE_INSUFFICIENT_PRIVILEGE, "must be owner of %s %s",
                         kind, name);
}

static enum status check_schema_owner(struct check *check, const char *name) {
    struct sql_acl acl;
    bool exists;
    TRY(sql_path_has_schema(check->session, name, &exists, check->error));
    TRY(sql_access_schema_acl(check->session, name, &check->arena, &acl, check->error));
    return exists ? require_owner(check, &acl, "schema", name) : STATUS_OK;
}

static enum status check_owner(struct check *check, const struct ast_relation *relation,
                               enum requirement requirement) {
    struct sql_table table = {0};
    struct sql_acl schema;
    bool is_index = false;
    TRY(find_table(check, relation, &table, &is_index));
    if (table.id == 0) return STATUS_OK;
    TRY(sql_access_check_schema(check->session, check->roles, table.schema, SQL_PRIVILEGE_USAGE,
                                check->error));
    if (requirement == OWNER_OR_SCHEMA_OWNER) {
        TRY(sql_access_schema_acl(check->session, table.schema, &check->arena, &schema,
                                  check->error));
        if (sql_roles_include(check->roles, sql_acl_owner(&schema))) return STATUS_OK;
    }
    TRY(require_owner(check, &table.acl, ddl_kind_name(is_index ? AST_INDEX : table.kind),
                      relation->name));
    if (requirement != OWNER_WITH_CREATE) return STATUS_OK;
    return sql_access_check_schema(check->session, check->roles, table.schema, SQL_PRIVILEGE_CREATE,
                                   check->error);
}

static enum status check_drop(struct check *check, enum ast_relation_kind kind,
                              const struct ast_relation *relations, size_t count) {
    for (size_t i = 0; i < count; i++)
        TRY(kind == AST_SCHEMA ? check_schema_owner(check, relations[i].name)
                               : check_owner(check, &relations[i], OWNER_OR_SCHEMA_OWNER));
    return STATUS_OK;
}

static enum status check_alter_table(struct check *check, const struct ast_alter_table *alter) {
    return check_owner(check, &alter->relation,
                       alter->actions[0].kind == AST_RENAME_TABLE ? OWNER_WITH_CREATE : OWNER);
}

/* The binder has chosen the table, perhaps from the cache, so the name is not looked up again. */
static enum status check_create_index(struct check *check, const struct sql_table *table) {
    TRY(require_owner(check, &table->acl, ddl_kind_name(table->kind), table->name));
    return check_owner(check, &(struct ast_relation){.schema = table->schema, .name = table->name},
                       OWNER_WITH_CREATE);
}

static enum status check_sequence(struct check *check, const struct ast_statement *statement) {
    const struct ast_sequence *sequence = statement->sequence;
    if (statement->kind == AST_ALTER_SEQUENCE) TRY(check_owner(check, &sequence->relation, OWNER));
    return sequence->options.owner.name ? check_owner(check, &sequence->options.owner, OWNER)
                                        : STATUS_OK;
}

/* ANALYZE skips other owners' tables by itself. */
static enum status check_lock(struct check *check, const struct ast_tables *tables) {
    for (size_t i = 0; i < tables->count && strcmp(tables->command, "LOCK TABLE") == 0; i++) {
        struct sql_table table = {0};
        bool is_index;
        TRY(find_table(check, &tables->items[i], &table, &is_index));
        if (table.id != 0)
            TRY(sql_access_check_table(check->session, &table, UINT32_MAX, check->error));
    }
    return STATUS_OK;
}

static enum status require(struct check *check, bool allowed, const char *who) {
    return allowed ? STATUS_OK
                   : sql_error_set(check->error, SQLSTATE_INSUFFICIENT_PRIVILEGE,
                                   "must be %s to run this statement", who);
}

/* Like a replication slot, a named feed delays garbage collection for everyone. The feed itself
 * checks SELECT on its tables. */
static enum status check_feed(struct check *check, enum ast_feed_action action) {
    if (action == AST_FEED_READ || action == AST_FEED_COPY) return STATUS_OK;
    if (action == AST_HOLD_SHOW && sql_roles_include(check->roles, SQL_ROLE_MONITOR))
        return STATUS_OK;
    if (action == AST_HOLD_DROP) return require(check, false, "superuser");
    return require(check, sql_role_has(check->session, SQL_REPLICATION),
                   "superuser or replication role");
}

/* These need no privilege, or make their own checks. */
static bool needs_no_rule(enum ast_statement_kind kind) {
    static const enum ast_statement_kind kinds[] = {
        AST_SET,       AST_RESET,           AST_SHOW,      AST_SHOW_TABLES, AST_SHOW_COLUMNS,
        AST_SHOW_JOBS, AST_SET_CONSTRAINTS, AST_DISCARD,   AST_UNLISTEN,    AST_PREPARE,
        AST_EXECUTE,   AST_DEALLOCATE,      AST_DECLARE,   AST_FETCH,       AST_MOVE,
        AST_CLOSE,     AST_CREATE_TABLE,    AST_CREATE_AS, AST_CREATE_TYPE, AST_EXTENSION,
        AST_TRUNCATE,  AST_DATABASE,        AST_ROLE,      AST_GRANT};
    for (size_t i = 0; i < sizeof kinds / sizeof *kinds; i++) {
        if (kinds[i] == kind) return true;
    }
    return false;
}

static bool has_query(enum ast_statement_kind kind) {
    return kind == AST_SELECT || kind == AST_INSERT || kind == AST_UPDATE || kind == AST_DELETE ||
           kind == AST_COPY || kind == AST_EXPLAIN;
}

static enum status apply_rule(struct check *check, const struct sql_prepared *prepared) {
    const struct ast_statement *statement = prepared->statement;
    switch (statement->kind) {
    case AST_CREATE_INDEX:
        return check_create_index(check, prepared->bound->create_index->table);
    case AST_CREATE_SCHEMA:
        return sql_access_check_database(check->session, SQL_PRIVILEGE_CREATE, check->error);
    case AST_CREATE_SEQUENCE:
    case AST_ALTER_SEQUENCE:
        return check_sequence(check, statement);
    case AST_ALTER_TABLE:
        return check_alter_table(check, statement->alter_table);
    case AST_ALTER_TYPE:
        return check_owner(check, &statement->enumeration->name, OWNER);
    case AST_COMMENT:
    case AST_SET_OWNER:
        if (statement->annotation->kind == AST_SCHEMA)
            return check_schema_owner(check, statement->annotation->relation.name);
        return check_owner(check, &statement->annotation->relation, OWNER);
    case AST_DROP:
        return check_drop(check, statement->drop->kind, statement->drop->relations,
                          statement->drop->relation_count);
    case AST_DROP_INDEX:
        return check_drop(check, AST_INDEX, statement->drop_index->relations,
                          statement->drop_index->relation_count);
    case AST_TABLES:
        return check_lock(check, statement->tables);
    case AST_FEED:
        return check_feed(check, statement->feed->action);
    default:
        return require(check, needs_no_rule(statement->kind), "superuser");
    }
}

static enum status check_with(struct sql_session *session, const struct sql_prepared *prepared,
                              uint64_t max_age_ns, struct sql_error *error) {
    TRY(sql_globals_refresh(session, max_age_ns, error));
    if (has_query(prepared->statement->kind))
        return sql_access_check_query(session, prepared->bound, true, error);
    struct check check = {.session = session, .roles = sql_roles_current(session), .error = error};
    if (check.roles->superuser) return STATUS_OK;
    arena_init_from(&check.arena, &session->memory);
    enum status status = apply_rule(&check, prepared);
    arena_deinit(&check.arena);
    return status;
}

enum status sql_access_check_statement(struct sql_session *session,
                                       const struct sql_prepared *prepared,
                                       struct sql_error *error) {
    const struct ast_statement *statement = prepared->statement;
    if (session->statements_done == 0) session->identity.hides_rows = false;
    if (statement->kind == AST_SET && sql_settings_is_role(statement->variable->name))
        return sql_globals_refresh(session, 0, error);
    if (session->identity.role == SQL_ROLE_ADMINISTRATOR)
        return has_query(statement->kind)
                   ? sql_access_check_query(session, prepared->bound, true, error)
                   : STATUS_OK;
    if (txn_is_historical(session->txn)) sql_globals_prefetch(session->server);
    if (!sql_is_ddl(statement)) {
        enum status status = check_with(session, prepared, SQL_GLOBALS_MAX_AGE_NS, error);
        if (status != STATUS_INVALID) return status;
        sql_error_clear(error); /* the privilege may have just been granted on another node */
    }
    return check_with(session, prepared, 0, error);
}
