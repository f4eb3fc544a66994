/* sql_ddl_database.c - CREATE, ALTER and DROP DATABASE. */
#include "feature_level.h"
#include "sql_access.h"
#include "sql_catalog_codec.h"
#include "sql_catalog_store.h"
#include "sql_collator.h"
#include "sql_database.h"
#include "sql_datetime.h"
#include "sql_ddl_global.h"
#include "txn_reserve_internal.h"

#define DISCONNECT_WAIT_NS (2 * NS_PER_S)
#define DISCONNECT_POLL_S 0.05

/* ---- options --------------------------------------------------------------------------------- */

static bool is_one_of(const char *word, const char *list) {
    return sql_is_among(slice_of_string(word), list);
}

static enum status require_value(struct ddl *ddl, const struct ast_global_option *option,
                                 const char *accepted, const char *hint) {
    if (is_one_of(option->value, accepted)) return STATUS_OK;
    (void)sql_error_set_at(ddl->error, option->position, SQLSTATE_FEATURE_NOT_SUPPORTED,
                           "%s \"%s\" is not supported", option->name, option->value);
    sql_error_hint(ddl->error, "%s", hint);
    return STATUS_UNSUPPORTED;
}

static enum status set_owner(struct ddl *ddl, const char *name, DatabaseDescriptor *database) {
    struct sql_acl acl = sql_acl_unpack(database->acl, ddl->arena);
    uint32_t owner;
    TRY(ddl_find_new_owner(ddl, name, &owner));
    sql_acl_set_owner(&acl, owner, ddl->arena);
    database->acl = sql_acl_pack(&acl, ddl->arena);
    return STATUS_OK;
}

static enum status apply_alterable(struct ddl *ddl, const struct ast_global_option *option,
                                   DatabaseDescriptor *database) {
    if (strcmp(option->name, "connection_limit") == 0)
        return ddl_check_connection_limit(ddl, option->value);
    if (strcmp(option->name, "is_template") == 0)
        return require_value(ddl, option, " false off 0 ", "Databases cannot be copied.");
    if (strcmp(option->name, "allow_connections") != 0)
        return sql_error_set_at(ddl->error, option->position, SQLSTATE_SYNTAX_ERROR,
                                "option \"%s\" not recognized", option->name);
    database->refuses_connections = is_one_of(option->value, " false off 0 ");
    if (database->refuses_connections || is_one_of(option->value, " true on 1 ")) return STATUS_OK;
    return sql_error_set(ddl->error, SQLSTATE_SYNTAX_ERROR, "%s requires a Boolean value",
                         option->name);
}

static enum status apply_option(struct ddl *ddl, const struct ast_global_option *option,
                                DatabaseDescriptor *database) {
    const char *name = option->name;
    if (strcmp(name, "owner") == 0) return set_owner(ddl, option->value, database);
    if (strcmp(name, "template") == 0)
        return require_value(ddl, option, " template0 template1 ",
                             "A new database is always empty. Copy one with pg_dump.");
    if (strcmp(name, "encoding") == 0)
        return require_value(ddl, option, " utf8 utf-8 unicode 6 ",
                             "Databases store UTF8. Set client_encoding instead.");
    if (strcmp(name, "tablespace") == 0)
        return require_value(ddl, option, " pg_default ", "There are no tablespaces.");
    if (strcmp(name, "locale_provider") == 0)
        return require_value(ddl, option, " libc builtin icu ", "Omit the provider.");
    if (strcmp(name, "icu_rules") == 0)
        return require_value(ddl, option, " ", "Only the order of an ICU locale is available.");
    if (is_one_of(name, " locale lc_collate lc_ctype icu_locale builtin_locale "
                        "collation_version strategy "))
        return STATUS_OK;
    return apply_alterable(ddl, option, database);
}

static const char *option_value(const struct ast_global *statement, const char *name,
                                const char *otherwise) {
    for (size_t i = 0; i < statement->option_count; i++) {
        const struct ast_global_option *option = &statement->options[i];
        if (option->value && strcmp(option->name, name) == 0) return option->value;
    }
    return otherwise;
}

static enum status check_ctype(struct ddl *ddl, const char *ctype) {
    if (!sql_locale_has_dotted_i(ctype)) return STATUS_OK;
    (void)sql_error_set(ddl->error, SQLSTATE_FEATURE_NOT_SUPPORTED,
                        "the case rules of locale \"%s\" are not supported", ctype);
    sql_error_hint(ddl->error, "Omit LC_CTYPE. upper('i') is then 'I', and lower('I') is 'i'.");
    return STATUS_UNSUPPORTED;
}

static enum status set_collation(struct ddl *ddl, const char *locale, bool is_icu,
                                 DatabaseDescriptor *database) {
    struct error lower;
    database->collation = sql_collation_by_locale(locale, is_icu);
    if (database->collation == SQL_COLLATION_NONE) {
        (void)sql_error_set(ddl->error, SQLSTATE_FEATURE_NOT_SUPPORTED,
                            "sorting by %slocale \"%s\" is not supported", is_icu ? "ICU " : "",
                            locale);
        sql_error_hint(ddl->error, "Name only a language and a region, as in %s.",
                       is_icu ? "en-US" : "en_US.UTF-8");
        return STATUS_UNSUPPORTED;
    }
    if (feature_require(ddl->context->server->options.features, FEATURE_LEVEL_10,
                        "a linguistic locale", &lower) != STATUS_OK)
        return sql_error_from(ddl->error, &lower);
    if (is_icu) TRY(check_ctype(ddl, locale));
    return sql_collator_load((enum sql_collation)database->collation, ddl->error);
}

/* An LC_CTYPE with the usual case rules is mapped to the nearest. A sort order is not, because
 * comparisons would then select other rows than the application expects. */
static enum status apply_locale(struct ddl *ddl, DatabaseDescriptor *database) {
    const struct ast_global *statement = ddl->statement->global;
    const char *locale = option_value(statement, "locale", "C.UTF-8");
    const char *provider = option_value(statement, "locale_provider", "libc");
    bool is_builtin = is_one_of(provider, " builtin ");
    const char *icu_locale =
        option_value(statement, "icu_locale", is_one_of(provider, " icu ") ? locale : NULL);
    const char *collation =
        option_value(statement, is_builtin ? "builtin_locale" : "lc_collate", locale);
    const char *ctype = option_value(statement, "lc_ctype", locale);
    database->unicode = !is_one_of(ctype, " c posix ");
    TRY(check_ctype(ddl, ctype));
    if (icu_locale && is_one_of(provider, " icu "))
        return set_collation(ddl, icu_locale, true, database);
    if (icu_locale)
        return sql_error_set(ddl->error, "42P17",
                             "ICU locale cannot be specified unless locale provider is ICU");
    if (is_one_of(collation, " c posix c.utf-8 c.utf8 pg_unicode_fast ")) return STATUS_OK;
    if (!is_builtin) return set_collation(ddl, collation, false, database);
    return sql_error_set(ddl->error, SQLSTATE_WRONG_OBJECT_TYPE,
                         "invalid locale name \"%s\" for builtin provider", collation);
}

/* ---- CREATE and ALTER ------------------------------------------------------------------------ */

static enum status check_name_is_free(struct ddl *ddl, const char *name) {
    const DatabaseDescriptor *other = sql_database_by_name(ddl->context->identity.globals, name);
    if (!other) return STATUS_OK;
    (void)sql_error_set(ddl->error, "42P04", "database \"%s\" already exists", name);
    if (other->id == 0 && !sql_database_is_built_in(name)) {
        sql_error_hint(ddl->error,
                       "Clients have written to database \"" SQL_DEFAULT_DATABASE
                       "\" under this name. DROP DATABASE frees the name and deletes no data.");
    }
    return STATUS_INVALID;
}

static enum status create_database(struct ddl *ddl, const struct ast_global *statement) {
    DatabaseDescriptor database = DATABASE_DESCRIPTOR__INIT;
    if (!sql_role_has(ddl->context, SQL_CREATEDB))
        return ddl_deny(ddl, "permission denied to create database");
    TRY(check_name_is_free(ddl, statement->name));
    const struct sql_globals *globals = ddl->context->identity.globals;
    size_t uncounted = sql_database_by_id(globals, SQL_POSTGRES_DATABASE_ID) ? 1 : 0;
    if (globals->database_count - uncounted >= SQL_DATABASES_MAX)
        return sql_error_set(ddl->error, SQLSTATE_PROGRAM_LIMIT_EXCEEDED,
                             "a cluster can have at most %d databases", SQL_DATABASES_MAX);
    database.name = arena_strdup(ddl->arena, statement->name);
    TRY(set_owner(ddl, "current_user", &database));
    for (size_t i = 0; i < statement->option_count; i++) {
        if (statement->options[i].value) TRY(apply_option(ddl, &statement->options[i], &database));
    }
    TRY(apply_locale(ddl, &database));
    TRY(sql_catalog_new_id(ddl->catalog, &database.id, ddl->error));
    return sql_globals_put_database(ddl->catalog->txn, &database, ddl->error);
}

static enum status find_owned(struct ddl *ddl, const char *name, DatabaseDescriptor *copy) {
    const DatabaseDescriptor *database;
    TRY(sql_database_find_to_change(ddl->context, name, &database, ddl->error));
    *copy = *database;
    if (sql_roles_include(sql_roles_current(ddl->context), sql_database_owner(database)))
        return STATUS_OK;
    return ddl_deny(ddl, "must be owner of database %s", name);
}

static enum status count_sessions(struct ddl *ddl, uint64_t id, struct arena *arena,
                                  size_t *count) {
    Cairn__SessionList list;
    TRY(ddl->context->upcalls->activity.list(ddl->context, false, true, arena, &list, ddl->error));
    for (size_t i = 0; i < list.n_sessions; i++) {
        const Cairn__SessionActivity *other = list.sessions[i];
        bool found;
        if (other->database_id != id) continue;
        if (ddl->statement->global->force) {
            TRY(sql_access_check_signal(ddl->context, other->role, ddl->error));
            TRY(ddl->context->upcalls->activity.signal(
                ddl->context, other->pid, CAIRN__SESSION_SIGNAL__TERMINATE, &found, ddl->error));
        } else {
            ++*count;
        }
    }
    return STATUS_OK;
}

/* A client that has just closed its connection may still be listed, so this waits a little. Safety
 * does not depend on it: a session on an unreachable node merely finds its tables gone. */
static enum status refuse_in_use(struct ddl *ddl, const DatabaseDescriptor *database) {
    struct env *env = ddl->context->server->options.env;
    uint64_t deadline_ns = env_deadline_ns(env, DISCONNECT_WAIT_NS);
    for (;;) {
        struct arena arena;
        size_t count = 0;
        arena_init_from(&arena, ddl->arena->budget);
        enum status status = count_sessions(ddl, database->id, &arena, &count);
        arena_deinit(&arena);
        if (status != STATUS_OK || count == 0) return status;
        if (env_now_ns(env) >= deadline_ns)
            return sql_error_set(ddl->error, "55006",
                                 "database \"%s\" is being accessed by other users",
                                 database->name);
        TRY(ddl->context->upcalls->activity.sleep(ddl->context, DISCONNECT_POLL_S, ddl->error));
    }
}

static enum status rename_database(struct ddl *ddl, const char *name,
                                   DatabaseDescriptor *database) {
    if (!sql_role_has(ddl->context, SQL_CREATEDB))
        return ddl_deny(ddl, "permission denied to rename database");
    TRY(check_name_is_free(ddl, name));
    if (database->id == SQL_POSTGRES_DATABASE_ID)
        return sql_error_set(ddl->error, SQLSTATE_FEATURE_NOT_SUPPORTED,
                             "database \"%s\" cannot be renamed", database->name);
    if (database->id == 0 || database->id == ddl->catalog->database_id)
        return sql_error_set(ddl->error, SQLSTATE_FEATURE_NOT_SUPPORTED,
                             "%s database cannot be renamed",
                             database->id == 0 ? "the default" : "current");
    TRY(refuse_in_use(ddl, database));
    TRY(sql_globals_note_dropped(ddl->catalog->txn, database->name, ddl->error));
    database->name = arena_strdup(ddl->arena, name);
    return STATUS_OK;
}

static enum status alter_database(struct ddl *ddl, const struct ast_global *statement) {
    DatabaseDescriptor database;
    TRY(find_owned(ddl, statement->name, &database));
    if (statement->action == AST_GLOBAL_RENAME)
        TRY(rename_database(ddl, statement->target, &database));
    if (statement->action == AST_GLOBAL_SET)
        TRY(ddl_change_settings(ddl, 0, &database.settings, &database.n_settings));
    if (statement->action == AST_GLOBAL_SET_OWNER) {
        TRY(set_owner(ddl, statement->target, &database));
        if (!sql_role_has(ddl->context, SQL_CREATEDB))
            return ddl_deny(ddl, "permission denied to change owner of database");
    }
    for (size_t i = 0; i < statement->option_count; i++) {
        if (statement->options[i].value)
            TRY(apply_alterable(ddl, &statement->options[i], &database));
    }
    if (database.refuses_connections &&
        (database.id == 0 || database.id == ddl->catalog->database_id))
        return sql_error_set(ddl->error, SQLSTATE_INVALID_PARAMETER_VALUE,
                             "cannot disallow connections for %s database",
                             database.id == 0 ? "the default" : "current");
    return sql_globals_put_database(ddl->catalog->txn, &database, ddl->error);
}

/* ---- DROP ------------------------------------------------------------------------------------ */

static enum status drop_alias(struct ddl *ddl, const char *name, DatabaseDescriptor *database) {
    char **kept = ARENA_ARRAY(ddl->arena, char *, database->n_aliases);
    size_t count = 0;
    for (size_t i = 0; i < database->n_aliases; i++) {
        if (strcmp(database->aliases[i], name) != 0) kept[count++] = database->aliases[i];
    }
    database->aliases = kept;
    database->n_aliases = count;
    ddl_notice(ddl, "00000", "\"%s\" was an alias of database \"%s\"; no data was deleted", name,
               database->name);
    return sql_globals_put_database(ddl->catalog->txn, database, ddl->error);
}

static enum status drop_database(struct ddl *ddl, const struct ast_global *statement) {
    struct sql_context *context = ddl->context;
    const char *name = statement->name;
    DatabaseDescriptor database;
    if (statement->if_exists && !sql_database_by_name(context->identity.globals, name)) {
        ddl_notice_skip(ddl, "00000", "database", name, "does not exist");
        return STATUS_OK;
    }
    TRY(find_owned(ddl, name, &database));
    if (database.id == ddl->catalog->database_id &&
        (database.id != 0 || strcmp(name, context->database) == 0))
        return sql_error_set(ddl->error, "55006", "cannot drop the currently open database");
    if (sql_database_is_built_in(name))
        return sql_error_set(ddl->error, SQLSTATE_WRONG_OBJECT_TYPE,
                             "cannot drop built-in database \"%s\"", name);
    TRY(sql_globals_note_dropped(ddl->catalog->txn, name, ddl->error));
    if (database.id == 0) return drop_alias(ddl, name, &database);
    TRY(refuse_in_use(ddl, &database));
    struct error lower;
    if (txn_use_reserve(ddl->catalog->txn, &lower) != STATUS_OK)
        return sql_error_from(ddl->error, &lower);
    database.dropped = true;
    TRY(sql_globals_put_database(ddl->catalog->txn, &database, ddl->error));
    TRY(context->upcalls->transaction.commit(context, ddl->error));
    /* The database is gone. If this node fails now, any node's sweeper drops the tables. */
    struct sql_error ignored;
    if (sql_database_purge(context->server, &ignored) != STATUS_OK)
        ddl_notice(ddl, "00000", "the remaining tables will be dropped in the background");
    context->upcalls->node.wake_sweeper(context->server);
    return STATUS_OK;
}

enum status ddl_database(struct ddl *ddl) {
    const struct ast_global *statement = ddl->statement->global;
    const struct sql_context *context = ddl->context;
    bool creates = statement->action == AST_GLOBAL_CREATE,
         drops = statement->action == AST_GLOBAL_DROP;
    /* DROP commits, which must not take earlier statements of a script with it. */
    if (((creates || drops) && context->state != TRANSACTION_IDLE) ||
        (drops && context->retry.has_statement))
        return sql_error_set(ddl->error, SQLSTATE_ACTIVE_TRANSACTION,
                             "%s cannot run inside a transaction block", ddl->tag);
    TRY(sql_globals_begin_change(ddl->context, ddl->error));
    if (creates) return create_database(ddl, statement);
    return drops ? drop_database(ddl, statement) : alter_database(ddl, statement);
}
