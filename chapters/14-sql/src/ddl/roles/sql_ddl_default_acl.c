/* sql_ddl_default_acl.c - ALTER DEFAULT PRIVILEGES, and the privileges of new objects.
 *
 * A database's descriptor has one entry for each creator, kind of object and schema. An entry for
 * all schemas replaces the built-in privileges, and an entry for one schema adds to them. */
#include "sql_catalog_codec.h"
#include "sql_catalog_store.h"
#include "sql_ddl_grant.h"

enum { ALL_SCHEMAS = 0, PUBLIC_SCHEMA_OID = 2200 };
/* Every role may add entries, and must leave room in the descriptor for the database's owner. */
enum { DEFAULT_GRANTS_MAX = 1000 };

struct defaults {
    uint32_t schema_oid;
    enum ast_grant_target target;
    struct sql_acl acl; /* its owner is the creator */
};

/* Has no entries if it has been dropped, or if the session never connected. */
static const DatabaseDescriptor *current_database(const struct ddl *ddl) {
    static const DatabaseDescriptor none = DATABASE_DESCRIPTOR__INIT;
    const struct sql_globals *globals = ddl->context->identity.globals;
    const DatabaseDescriptor *database =
        globals ? sql_database_by_id(globals, ddl->catalog->database_id) : NULL;
    return database ? database : &none;
}

/* Another node may have just changed the entries. */
static enum status refresh(struct ddl *ddl) {
    struct sql_context *context = ddl->context;
    if (!context->identity.globals) return STATUS_OK;
    return sql_globals_refresh(context, 0, ddl->error);
}

static uint32_t oid_of_schema(const struct sql_object *schema) {
    return schema ? sql_table_oid(schema->id) : PUBLIC_SCHEMA_OID;
}

/* ---- entries --------------------------------------------------------------------------------- */

static bool matches(const DefaultAclDescriptor *entry, const struct defaults *defaults) {
    return entry->schema_oid == defaults->schema_oid && entry->target == defaults->target &&
           entry->acl->owner == defaults->acl.owner;
}

/* Without an entry, the list is empty and not explicit. */
static struct defaults read_defaults(struct ddl *ddl, uint32_t creator, uint32_t schema_oid,
                                     enum ast_grant_target target) {
    const DatabaseDescriptor *database = current_database(ddl);
    struct defaults defaults = {schema_oid, target, {.owner = creator}};
    for (size_t i = 0; i < database->n_default_acls; i++) {
        if (matches(database->default_acls[i], &defaults))
            defaults.acl = sql_acl_unpack(database->default_acls[i]->acl, ddl->arena);
    }
    return defaults;
}

static bool has_effect(const struct defaults *defaults) {
    const struct sql_acl *acl = &defaults->acl;
    if (defaults->schema_oid != ALL_SCHEMAS) return acl->grant_count > 0;
    bool for_public = defaults->target == AST_ON_FUNCTIONS; /* besides the owner */
    for (const struct sql_grant *at = acl->grants; at < acl->grants + acl->grant_count; at++) {
        if (at->grantee != acl->owner && !(for_public && at->grantee == SQL_ROLE_PUBLIC))
            return true;
        if (at->privileges != sql_privileges_on(defaults->target) || at->grantable) return true;
    }
    return acl->grant_count != 1U + for_public;
}

static void add_entry(struct ddl *ddl, DatabaseDescriptor *database,
                      const struct defaults *defaults) {
    if (!has_effect(defaults)) return;
    DefaultAclDescriptor *entry = ARENA_NEW(ddl->arena, DefaultAclDescriptor);
    default_acl_descriptor__init(entry);
    entry->schema_oid = defaults->schema_oid;
    entry->target = defaults->target;
    entry->acl = sql_acl_pack(&defaults->acl, ddl->arena);
    database->default_acls[database->n_default_acls++] = entry;
}

/* The copy has room for the old entries and one more. */
static DatabaseDescriptor copy_without_entries(struct ddl *ddl, const DatabaseDescriptor *old) {
    DatabaseDescriptor copy = *old;
    copy.default_acls = ARENA_ARRAY(ddl->arena, DefaultAclDescriptor *, old->n_default_acls + 1);
    copy.n_default_acls = 0;
    return copy;
}

static enum status save_database(struct ddl *ddl, const DatabaseDescriptor *database) {
    size_t grants = 0;
    if (!sql_database_by_id(ddl->context->identity.globals, ddl->catalog->database_id))
        return sql_error_from_status(ddl->error, STATUS_CONFLICT);
    for (size_t i = 0; i < database->n_default_acls; i++)
        grants += database->default_acls[i]->acl->n_grants;
    if (grants > DEFAULT_GRANTS_MAX)
        return sql_error_set(ddl->error, SQLSTATE_PROGRAM_LIMIT_EXCEEDED,
                             "a database can have at most %d default grants", DEFAULT_GRANTS_MAX);
    TRY(sql_globals_put_database(ddl->catalog->txn, database, ddl->error));
    return sql_globals_begin_change(ddl->context, ddl->error);
}

/* ---- ALTER DEFAULT PRIVILEGES ---------------------------------------------------------------- */

static enum status change_entry(struct ddl *ddl, struct sql_grant grant, uint32_t schema_oid) {
    enum ast_grant_target target = ddl->statement->grant->target;
    struct defaults defaults = read_defaults(ddl, grant.grantor, schema_oid, target);
    if (schema_oid == ALL_SCHEMAS) sql_acl_make_explicit(&defaults.acl, target, ddl->arena);
    defaults.acl.is_explicit = true;
    TRY(ddl_change_grantees(ddl, grant, &defaults.acl));

    const DatabaseDescriptor *old = current_database(ddl);
    DatabaseDescriptor changed = copy_without_entries(ddl, old);
    for (size_t i = 0; i < old->n_default_acls; i++) {
        if (!matches(old->default_acls[i], &defaults))
            changed.default_acls[changed.n_default_acls++] = old->default_acls[i];
    }
    add_entry(ddl, &changed, &defaults);
    return save_database(ddl, &changed);
}

static enum status change_for_creator(struct ddl *ddl, const char *name, uint32_t privileges) {
    const struct ast_grant *statement = ddl->statement->grant;
    struct sql_grant grant = {.privileges = privileges};
    TRY(ddl_find_new_owner(ddl, name, &grant.grantor));
    if (statement->object_count == 0) return change_entry(ddl, grant, ALL_SCHEMAS);
    for (size_t i = 0; i < statement->object_count; i++) {
        struct ddl_object schema;
        TRY(ddl_find_schema(ddl, statement->objects[i].name, &schema));
        TRY(change_entry(ddl, grant, oid_of_schema(schema.descriptor)));
    }
    return STATUS_OK;
}

enum status ddl_alter_default_privileges(struct ddl *ddl) {
    static const char *const kinds[] = {"relation", "sequence", "schema",
                                        [AST_ON_FUNCTIONS] = "function"};
    const struct ast_grant *statement = ddl->statement->grant;
    struct ddl_object future = {.target = statement->target, .kind = kinds[statement->target]};
    uint32_t privileges;
    TRY(ddl_requested_privileges(ddl, &future, &privileges));
    if (statement->target == AST_ON_SCHEMA && statement->object_count > 0)
        return sql_error_set(ddl->error, INVALID_GRANT,
                             "cannot use IN SCHEMA clause when using GRANT/REVOKE ON SCHEMAS");
    if (statement->creators.count == 0) return change_for_creator(ddl, "current_user", privileges);
    for (size_t i = 0; i < statement->creators.count; i++)
        TRY(change_for_creator(ddl, statement->creators.items[i], privileges));
    return STATUS_OK;
}

/* ---- new and dropped objects ----------------------------------------------------------------- */

enum status ddl_create_object(struct ddl *ddl, struct sql_object *object) {
    enum ast_grant_target target = sql_acl_target(object);
    uint32_t owner = object->acl.owner != 0 ? object->acl.owner : ddl->context->identity.role;
    TRY(refresh(ddl));
    struct sql_acl acl = read_defaults(ddl, owner, ALL_SCHEMAS, target).acl;
    if (target != AST_ON_SCHEMA && current_database(ddl)->n_default_acls > 0) {
        struct ddl_object schema;
        TRY(ddl_find_schema(ddl, object->schema, &schema));
        struct sql_acl added =
            read_defaults(ddl, owner, oid_of_schema(schema.descriptor), target).acl;
        if (added.is_explicit) sql_acl_make_explicit(&acl, target, ddl->arena);
        for (uint32_t i = 0; i < added.grant_count; i++)
            sql_acl_grant(&acl, added.grants[i], ddl->arena);
    }
    for (uint32_t i = 0; i < acl.grant_count; i++)
        TRY(ddl_keep_role(ddl, acl.grants[i].grantee));
    if (acl.is_explicit) object->acl = acl;
    object->acl.owner = owner == SQL_ROLE_ADMINISTRATOR ? 0 : owner;
    return sql_catalog_create_object(ddl->catalog, object, ddl->error);
}

enum status ddl_forget_role_defaults(struct ddl *ddl, uint32_t role) {
    const DatabaseDescriptor *old = current_database(ddl);
    DatabaseDescriptor changed = copy_without_entries(ddl, old);
    TRY(sql_arena_check(ddl->arena, ddl->error));
    for (size_t i = 0; i < old->n_default_acls; i++) {
        const DefaultAclDescriptor *entry = old->default_acls[i];
        struct defaults defaults = {entry->schema_oid, (enum ast_grant_target)entry->target,
                                    sql_acl_unpack(entry->acl, ddl->arena)};
        sql_acl_revoke_all(&defaults.acl, role, ddl->arena);
        if (defaults.acl.owner != role) add_entry(ddl, &changed, &defaults);
    }
    return save_database(ddl, &changed);
}

enum status ddl_forget_schema_grants(struct ddl *ddl, const struct sql_object *schema) {
    TRY(refresh(ddl));
    const DatabaseDescriptor *old = current_database(ddl);
    if (old->n_default_acls == 0 && (schema || !old->public_schema)) return STATUS_OK;
    TRY(sql_globals_begin_change(ddl->context, ddl->error));
    old = current_database(ddl);
    DatabaseDescriptor changed = copy_without_entries(ddl, old);
    for (size_t i = 0; i < old->n_default_acls; i++) {
        if (old->default_acls[i]->schema_oid != oid_of_schema(schema))
            changed.default_acls[changed.n_default_acls++] = old->default_acls[i];
    }
    if (!schema && old->public_schema) {
        struct sql_acl acl = {.owner = old->public_schema->owner};
        sql_acl_make_explicit(&acl, AST_ON_SCHEMA, ddl->arena);
        changed.public_schema = sql_acl_pack(&acl, ddl->arena);
    }
    return save_database(ddl, &changed);
}
