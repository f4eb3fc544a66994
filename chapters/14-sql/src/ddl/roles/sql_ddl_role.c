/* sql_ddl_role.c - CREATE, ALTER and DROP ROLE, and membership.
 *
 * The rules are those of PostgreSQL 15: CREATEROLE manages every role that is not a superuser. */
#include <stdlib.h>

#include "mem.h"
#include "sql_catalog_codec.h"
#include "sql_catalog_store.h"
#include "sql_database.h"
#include "sql_ddl_grant.h"
#include "sql_format.h"
#include "sql_login.h"
#include "txn_locks.h"

enum { PASSWORD_MAX_BYTES = 1024, DEPENDENTS_SHOWN_MAX = 20 };
/* Only a superuser gives these, or changes a role that has one. */
enum { RESTRICTED = SQL_SUPERUSER | SQL_REPLICATION | SQL_BYPASSRLS };

static const struct sql_globals *globals_of(const struct ddl *ddl) {
    return ddl->context->identity.globals;
}

/* Stores a role and takes a new snapshot, which invalidates pointers into the old one. */
static enum status save_role(struct ddl *ddl, const RoleDescriptor *role) {
    TRY(sql_globals_put_role(ddl->catalog->txn, role, ddl->error));
    return sql_globals_begin_change(ddl->context, ddl->error);
}

/* ---- membership ------------------------------------------------------------------------------ */

/* Removes a membership from a copy of a role, and leaves room for another. Returns it, or NULL. */
static const MembershipDescriptor *remove_membership(RoleDescriptor *member, uint32_t role,
                                                     struct arena *arena) {
    MembershipDescriptor **kept =
        ARENA_ARRAY(arena, MembershipDescriptor *, member->n_member_of + 1);
    const MembershipDescriptor *removed = NULL;
    size_t count = 0;
    for (size_t i = 0; i < member->n_member_of; i++) {
        if (member->member_of[i]->role == role)
            removed = member->member_of[i];
        else
            kept[count++] = member->member_of[i];
    }
    member->member_of = kept;
    member->n_member_of = count;
    return removed;
}

/* Membership in a role that leads to a superuser is as good as being one. */
static enum status check_administers(struct ddl *ddl, const RoleDescriptor *role) {
    const struct sql_context *context = ddl->context;
    if (sql_role_has(context, SQL_SUPERUSER)) return STATUS_OK;
    const struct sql_role_set *reached =
        sql_roles_in_session(context, role->oid, false, ddl->arena);
    for (size_t i = 0; i < reached->count; i++) {
        if (sql_role_by_oid(globals_of(ddl), reached->oids[i])->attributes & SQL_SUPERUSER)
            return ddl_deny(ddl, "must be superuser to alter superusers");
    }
    const struct sql_role_set *own =
        sql_roles_in_session(context, context->identity.role, false, ddl->arena);
    if (sql_role_has(context, SQL_CREATEROLE) ||
        sql_roles_administer(globals_of(ddl), own, role->oid))
        return STATUS_OK;
    return ddl_deny(ddl, "must have admin option on role \"%s\"", role->name);
}

static enum status check_new_member(struct ddl *ddl, const RoleDescriptor *role,
                                    const RoleDescriptor *member) {
    if (role->oid == SQL_ROLE_DATABASE_OWNER || member->oid == SQL_ROLE_DATABASE_OWNER)
        return sql_error_set(ddl->error, "0LP01",
                             "role \"pg_database_owner\" cannot have explicit memberships");
    if (!sql_roles_list(sql_roles_of(globals_of(ddl), role->oid, false, NULL, ddl->arena),
                        member->oid))
        return STATUS_OK;
    return sql_error_set(ddl->error, "0LP01", "role \"%s\" is a member of role \"%s\"", role->name,
                         member->name);
}

/* As in PostgreSQL 15, every member may SET ROLE, and inherits by its own attribute. */
static enum status check_member_options(struct ddl *ddl, const struct ast_grant *grant,
                                        const RoleDescriptor *member) {
    bool inherits = member->attributes & SQL_INHERIT;
    if (grant->set == AST_MEMBER_FALSE)
        return sql_error_set(ddl->error, SQLSTATE_FEATURE_NOT_SUPPORTED,
                             "a membership WITH SET FALSE is not supported");
    if (grant->inherit != (inherits ? AST_MEMBER_FALSE : AST_MEMBER_TRUE)) return STATUS_OK;
    return sql_error_set(ddl->error, SQLSTATE_FEATURE_NOT_SUPPORTED,
                         "WITH INHERIT %s is not supported for role \"%s\", which has %s",
                         inherits ? "FALSE" : "TRUE", member->name,
                         inherits ? "INHERIT" : "NOINHERIT");
}

static enum status change_membership(struct ddl *ddl, const struct ast_grant *grant,
                                     const char *role_name, const char *member_name) {
    struct sql_context *context = ddl->context;
    const RoleDescriptor *role, *member, *grantor;
    TRY(sql_role_find(context, member_name, &member, ddl->error));
    TRY(sql_role_find(context, role_name, &role, ddl->error));
    TRY(sql_role_find_user(context, grant->grantor ? grant->grantor : "current_user", &grantor,
                           ddl->error));
    TRY(check_administers(ddl, role));
    if (grantor->oid != context->identity.role && !sql_role_has(context, SQL_SUPERUSER))
        return ddl_deny(ddl, "must be superuser to set grantor");
    if (!grant->revoke) TRY(check_new_member(ddl, role, member));
    TRY(check_member_options(ddl, grant, member));

    RoleDescriptor changed = *member;
    const MembershipDescriptor *old = remove_membership(&changed, role->oid, ddl->arena);
    if (grant->revoke && !old) {
        sql_notice(context, SQL_WARNING, "01000",
                   arena_printf(ddl->arena, "role \"%s\" is not a member of role \"%s\"",
                                member->name, role->name));
        return STATUS_OK;
    }
    if (!grant->revoke && old &&
        (old->admin_option ? grant->admin != AST_MEMBER_FALSE : !grant->option)) {
        ddl_notice(ddl, "00000", "role \"%s\" is already a member of role \"%s\"", member->name,
                   role->name);
        return STATUS_OK;
    }
    MembershipDescriptor membership = MEMBERSHIP_DESCRIPTOR__INIT;
    membership.role = role->oid;
    membership.grantor = grantor->oid;
    membership.admin_option = grant->option && !grant->revoke;
    if (!grant->revoke || grant->option) changed.member_of[changed.n_member_of++] = &membership;
    return save_role(ddl, &changed);
}

enum status ddl_grant_roles(struct ddl *ddl, const struct ast_grant *grant) {
    for (size_t r = 0; r < grant->granted.count; r++) {
        for (size_t m = 0; m < grant->grantees.count; m++) {
            TRY(sql_arena_check(ddl->arena, ddl->error));
            TRY(change_membership(ddl, grant, grant->granted.items[r], grant->grantees.items[m]));
        }
    }
    return STATUS_OK;
}

/* ---- options --------------------------------------------------------------------------------- */

static bool is_verifier(const char *text) {
    enum { KEY_BASE64_LEN = 44 };
    static const char prefix[] = "SCRAM-SHA-256$";
    static const char base64[] =
        "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/=";
    static const char ends[] = ":$:"; /* of the iterations, the salt and the two keys */
    if (strncmp(text, prefix, strlen(prefix)) != 0 || strlen(text) >= SQL_VERIFIER_MAX)
        return false;
    text += strlen(prefix);
    for (size_t field = 0; field < sizeof ends; field++) {
        size_t len = strspn(text, field == 0 ? "0123456789" : base64);
        if (len == 0 || text[len] != ends[field] || (field >= 2 && len != KEY_BASE64_LEN))
            return false;
        text += len + 1;
    }
    return true;
}

static bool is_md5_hash(const char *text) {
    return strlen(text) == 35 && strncmp(text, "md5", 3) == 0 &&
           strspn(text + 3, "0123456789abcdef") == 32;
}

static enum status set_password(struct ddl *ddl, const char *password, RoleDescriptor *role) {
    const struct sql_server_options *options = &ddl->context->server->options;
    role->verifier = arena_zalloc(ddl->arena, SQL_VERIFIER_MAX);
    if (!password) return STATUS_OK;
    if (password[0] == '\0') {
        ddl_notice(ddl, "00000", "empty string is not a valid password, clearing password");
        return STATUS_OK;
    }
    if (is_verifier(password)) {
        unsigned long iterations = strtoul(strchr(password, '$') + 1, NULL, 10);
        if (iterations == 0 || iterations > SQL_VERIFIER_ITERATIONS_MAX)
            return sql_error_set(ddl->error, SQLSTATE_PROGRAM_LIMIT_EXCEEDED,
                                 "a verifier must have 1 to %d iterations",
                                 SQL_VERIFIER_ITERATIONS_MAX);
        role->verifier = arena_strdup(ddl->arena, password);
        return STATUS_OK;
    }
    if (strlen(password) > PASSWORD_MAX_BYTES)
        return sql_error_set(ddl->error, SQLSTATE_PROGRAM_LIMIT_EXCEEDED,
                             "a password can have at most %d bytes", PASSWORD_MAX_BYTES);
    if (is_md5_hash(password))
        return sql_error_set(ddl->error, SQLSTATE_FEATURE_NOT_SUPPORTED,
                             "MD5 passwords are not supported");
    if (!options->derive_verifier)
        return sql_error_set(ddl->error, SQLSTATE_FEATURE_NOT_SUPPORTED,
                             "this node accepts a password only as a SCRAM verifier");
    enum status status =
        options->derive_verifier(options->derive_verifier_arg, password, role->verifier);
    return status == STATUS_OK ? STATUS_OK : sql_error_from_status(ddl->error, status);
}

static enum status set_expiry(struct ddl *ddl, const char *text, RoleDescriptor *role) {
    struct sql_datum until;
    TRY(sql_datum_parse(ddl->arena, &ddl->context->clock, SQL_TYPED(SQL_TIMESTAMPTZ),
                        slice_of_string(text), &until, ddl->error));
    role->expires = true;
    role->valid_until_us = until.integer;
    return STATUS_OK;
}

static uint32_t apply_attributes(const struct ast_global *statement, uint32_t attributes) {
    /* In the order of enum sql_role_attribute. */
    static const char *const names[] = {"superuser", "inherit",     "createrole", "createdb",
                                        "login",     "replication", "bypassrls"};
    for (size_t i = 0; i < statement->option_count; i++) {
        const struct ast_global_option *option = &statement->options[i];
        for (size_t bit = 0; bit < ARRAY_LEN(names); bit++) {
            if (strcmp(option->name, names[bit]) != 0) continue;
            attributes &= ~(1U << bit);
            if (strcmp(option->value, "true") == 0) attributes |= 1U << bit;
        }
    }
    return attributes;
}

static enum status apply_values(struct ddl *ddl, const struct ast_global *statement,
                                RoleDescriptor *role) {
    for (size_t i = 0; i < statement->option_count; i++) {
        const char *name = statement->options[i].name, *value = statement->options[i].value;
        if (strcmp(name, "password") == 0) TRY(set_password(ddl, value, role));
        if (strcmp(name, "valid_until") == 0) TRY(set_expiry(ddl, value, role));
        if (strcmp(name, "connection_limit") == 0) TRY(ddl_check_connection_limit(ddl, value));
    }
    return STATUS_OK;
}

/* ---- CREATE and ALTER ------------------------------------------------------------------------ */

static enum status refuse_reserved(struct ddl *ddl, const char *name) {
    static const char *const keywords[] = {"public", "none", "current_user", "current_role",
                                           "session_user"};
    bool reserved = strncmp(name, "pg_", 3) == 0;
    for (size_t i = 0; i < ARRAY_LEN(keywords); i++)
        reserved |= strcmp(name, keywords[i]) == 0;
    return reserved ? sql_error_set(ddl->error, "42939", "role name \"%s\" is reserved", name)
                    : STATUS_OK;
}

static enum status set_name(struct ddl *ddl, const char *name, RoleDescriptor *role) {
    TRY(refuse_reserved(ddl, name));
    if (sql_role_by_name(globals_of(ddl), name))
        return sql_error_set(ddl->error, "42710", "role \"%s\" already exists", name);
    role->name = arena_strdup(ddl->arena, name);
    return STATUS_OK;
}

/* `attributes`: those that the role has or gets. */
static enum status check_manages(struct ddl *ddl, uint32_t attributes, const char *verb) {
    if ((attributes & RESTRICTED) && !sql_role_has(ddl->context, SQL_SUPERUSER))
        return ddl_deny(ddl, "must be superuser to %s %s", verb,
                        attributes & SQL_SUPERUSER ? "superusers"
                                                   : "replication or bypassrls users");
    return sql_role_has(ddl->context, SQL_CREATEROLE)
               ? STATUS_OK
               : ddl_deny(ddl, "permission denied to %s role", verb);
}

static enum status create_role(struct ddl *ddl, const struct ast_global *statement) {
    RoleDescriptor role = ROLE_DESCRIPTOR__INIT;
    const char *name = statement->name;
    uint64_t id;
    role.attributes =
        apply_attributes(statement, statement->is_user ? SQL_INHERIT | SQL_LOGIN : SQL_INHERIT);
    TRY(check_manages(ddl, role.attributes, "create"));
    TRY(set_name(ddl, name, &role));
    if (globals_of(ddl)->role_count >= SQL_ROLES_MAX)
        return sql_error_set(ddl->error, SQLSTATE_PROGRAM_LIMIT_EXCEEDED,
                             "a cluster can have at most %d roles", SQL_ROLES_MAX);
    TRY(apply_values(ddl, statement, &role));
    TRY(sql_catalog_new_id(ddl->catalog, &id, ddl->error));
    role.oid = sql_table_oid(id);
    TRY(save_role(ddl, &role));
    for (size_t i = 0; i < statement->option_count; i++) {
        const struct ast_global_option *option = &statement->options[i];
        struct ast_names created = {.items = &name, .count = 1};
        bool joins = strcmp(option->name, "in_role") == 0;
        struct ast_grant grant = {.granted = joins ? option->roles : created,
                                  .grantees = joins ? created : option->roles,
                                  .option = strcmp(option->name, "admin") == 0};
        TRY(ddl_grant_roles(ddl, &grant));
    }
    return STATUS_OK;
}

static bool is_in_use(const struct ddl *ddl, uint32_t oid) {
    const struct sql_identity *identity = &ddl->context->identity;
    return oid == identity->role || oid == identity->session_role || oid == identity->login_role;
}

/* Every role may change its own password and settings. */
static bool is_self_service(const struct ddl *ddl, const struct ast_global *statement,
                            uint32_t oid) {
    bool only_password =
        statement->option_count == 1 && strcmp(statement->options[0].name, "password") == 0;
    return oid == ddl->context->identity.role &&
           (only_password || statement->action == AST_GLOBAL_SET);
}

static enum status alter_role(struct ddl *ddl, const struct ast_global *statement) {
    const RoleDescriptor *old;
    TRY(sql_role_find(ddl->context, statement->name, &old, ddl->error));
    TRY(refuse_reserved(ddl, old->name));
    RoleDescriptor role = *old;
    bool is_administrator = role.oid == SQL_ROLE_ADMINISTRATOR;
    role.attributes = apply_attributes(statement, old->attributes);
    if (!is_self_service(ddl, statement, role.oid)) {
        TRY(check_manages(ddl, role.attributes | old->attributes, "alter"));
        TRY(check_administers(ddl, old));
    }
    if (is_administrator && role.attributes != old->attributes)
        return ddl_deny(ddl, "the attributes of role \"%s\" cannot be changed", role.name);
    if (is_administrator && strcmp(statement->name, role.name) != 0)
        ddl_notice(ddl, "00000", "\"%s\" stands for role \"%s\"", statement->name, role.name);
    TRY(apply_values(ddl, statement, &role));
    if (statement->action == AST_GLOBAL_RENAME) {
        if (is_administrator || is_in_use(ddl, role.oid))
            return sql_error_set(ddl->error, SQLSTATE_FEATURE_NOT_SUPPORTED, "%s cannot be renamed",
                                 is_administrator ? "the administrator" : "current user");
        TRY(set_name(ddl, statement->target, &role));
    } else if (statement->action == AST_GLOBAL_SET) {
        const DatabaseDescriptor *database = NULL;
        if (statement->database)
            TRY(sql_database_find_to_change(ddl->context, statement->database, &database,
                                            ddl->error));
        TRY(ddl_change_settings(ddl, database ? sql_database_oid(database->id) : 0, &role.settings,
                                &role.n_settings));
    }
    return save_role(ddl, &role);
}

/* ALTER ROLE ALL. Database 0 holds these settings, because it cannot be dropped. */
static enum status alter_all_roles(struct ddl *ddl) {
    DatabaseDescriptor holder = *globals_of(ddl)->databases[0];
    if (!sql_role_has(ddl->context, SQL_SUPERUSER))
        return ddl_deny(ddl, "must be superuser to alter settings globally");
    TRY(ddl_change_settings(ddl, 0, &holder.all_role_settings, &holder.n_all_role_settings));
    return sql_globals_put_database(ddl->catalog->txn, &holder, ddl->error);
}

/* ---- DROP ------------------------------------------------------------------------------------ */

struct dependents {
    struct ddl *ddl;
    uint32_t role;
    const char *lines;
    size_t count;
};

/* `database`: where the object is; NULL for a database. */
static void note_dependent(struct dependents *found, struct sql_acl acl, const char *kind,
                           const char *name, const DatabaseDescriptor *database) {
    bool owns = acl.owner == found->role;
    if ((!owns && !sql_acl_mentions(&acl, found->role)) || ++found->count > DEPENDENTS_SHOWN_MAX)
        return;
    if (database && database->id != found->ddl->catalog->database_id) {
        kind = "an object in database";
        name = database->name;
    }
    found->lines =
        arena_printf(found->ddl->arena, "%s%s%s %s %s", found->lines, found->count > 1 ? "\n" : "",
                     owns ? "owner of" : "privileges for", kind, name);
}

/* Validates the descriptors with IDs in [first, end), including the absent ones. */
static enum status watch_descriptors(struct ddl *ddl, uint64_t first, uint64_t end) {
    struct error lower;
    if (first == end) return STATUS_OK;
    enum status status = txn_watch_span(ddl->catalog->txn, SQL_CATALOG_KEY(KEY_TABLE, first),
                                        SQL_CATALOG_KEY(KEY_TABLE, end), &lower);
    return status == STATUS_OK ? STATUS_OK : sql_error_from(ddl->error, &lower);
}

/* The commit conflicts with any GRANT or CREATE, but not with the removal of temporary objects. */
static enum status refuse_dependents(struct ddl *ddl, const RoleDescriptor *role) {
    const struct sql_globals *globals = globals_of(ddl);
    struct dependents found = {.ddl = ddl, .role = role->oid, .lines = ""};
    struct sql_catalog_objects all;
    struct sql_catalog_view unvalidated = {.txn = ddl->catalog->txn, .loose = true};
    uint64_t unwatched_id = 0;
    ddl->catalog->changed = true;
    TRY(sql_catalog_read_cluster(&unvalidated, ddl->arena, &all, ddl->error));
    for (size_t i = 0; i < globals->database_count; i++) {
        const DatabaseDescriptor *database = globals->databases[i];
        if (database->dropped) continue;
        note_dependent(&found, sql_acl_of_public_schema(database, ddl->arena), "schema", "public",
                       database);
        note_dependent(&found, sql_acl_unpack(database->acl, ddl->arena), "database",
                       database->name, NULL);
        for (size_t d = 0; d < database->n_default_acls; d++)
            note_dependent(&found, sql_acl_unpack(database->default_acls[d]->acl, ddl->arena),
                           "default privileges in database", database->name, NULL);
    }
    for (size_t i = 0; i < all.count; i++) {
        const struct sql_object *object = all.items[i];
        const DatabaseDescriptor *database = sql_database_by_id(globals, object->database_id);
        if (database && !ddl_is_temporary(object)) {
            note_dependent(&found, object->acl, sql_kind(object->kind)->name, object->name,
                           database);
            continue;
        }
        TRY(watch_descriptors(ddl, unwatched_id, object->id));
        unwatched_id = object->id + 1;
    }
    if (found.count == 0) return watch_descriptors(ddl, unwatched_id, UINT64_MAX);
    (void)sql_error_set(ddl->error, SQLSTATE_DEPENDENT_OBJECTS_STILL_EXIST,
                        "role \"%s\" cannot be dropped because some objects depend on it",
                        role->name);
    sql_error_detail(ddl->error, "%s", found.lines);
    return STATUS_INVALID;
}

static enum status drop_role(struct ddl *ddl, const char *name, bool if_exists) {
    const struct sql_globals *globals = globals_of(ddl);
    const RoleDescriptor *role;
    TRY(check_manages(ddl, 0, "drop"));
    if (if_exists && !sql_role_by_name(globals, name)) {
        ddl_notice_skip(ddl, "00000", "role", name, "does not exist");
        return STATUS_OK;
    }
    TRY(sql_role_find(ddl->context, name, &role, ddl->error));
    if (is_in_use(ddl, role->oid))
        return sql_error_set(ddl->error, "55006", "current user cannot be dropped");
    TRY(check_manages(ddl, role->attributes, "drop"));
    TRY(check_administers(ddl, role));
    if (role->oid < SQL_ROLE_FIRST_CREATED)
        return sql_error_set(ddl->error, SQLSTATE_DEPENDENT_OBJECTS_STILL_EXIST,
                             "cannot drop role %s because it is required by the database system",
                             name);
    TRY(refuse_dependents(ddl, role));
    for (size_t i = 0; i < globals->role_count; i++) {
        RoleDescriptor member = *globals->roles[i];
        if (remove_membership(&member, role->oid, ddl->arena))
            TRY(sql_globals_put_role(ddl->catalog->txn, &member, ddl->error));
    }
    TRY(sql_globals_delete_role(ddl->catalog->txn, role->oid, ddl->error));
    return sql_globals_begin_change(ddl->context, ddl->error);
}

enum status ddl_role(struct ddl *ddl) {
    const struct ast_global *statement = ddl->statement->global;
    TRY(sql_globals_begin_change(ddl->context, ddl->error));
    if (statement->action == AST_GLOBAL_CREATE) return create_role(ddl, statement);
    if (statement->action == AST_GLOBAL_SET && !statement->name) return alter_all_roles(ddl);
    if (statement->action != AST_GLOBAL_DROP) return alter_role(ddl, statement);
    for (size_t i = 0; i < statement->dropped.count; i++)
        TRY(drop_role(ddl, statement->dropped.items[i], statement->if_exists));
    return STATUS_OK;
}
