/* sql_ddl_grant.c - GRANT and REVOKE on objects. */
#include "sql_ddl_grant.h"

#include "sql_access.h"
#include "sql_catalog_codec.h"
#include "sql_catalog_store.h"
#include "sql_database.h"
#include "sql_overload.h"
#include "sql_system.h"

enum { GRANTS_MAX = 1000 };

struct ddl_object ddl_object_of(const struct sql_object *object) {
    return (struct ddl_object){
        sql_acl_target(object), sql_object_noun(object), object->name, object->acl, object, NULL};
}

struct ddl_object ddl_object_of_database(struct ddl *ddl, const DatabaseDescriptor *database) {
    return (struct ddl_object){.target = AST_ON_DATABASE,
                               .kind = "database",
                               .name = database->name,
                               .acl = sql_acl_unpack(database->acl, ddl->arena),
                               .database = database};
}

enum status ddl_find_schema(struct ddl *ddl, const char *name, struct ddl_object *out) {
    const struct sql_object *object;
    if (strcmp(name, "public") == 0) {
        const DatabaseDescriptor *database =
            sql_database_by_id(ddl->context->identity.globals, ddl->catalog->database_id);
        *out = (struct ddl_object){AST_ON_SCHEMA, "schema",
                                   name,          sql_acl_of_public_schema(database, ddl->arena),
                                   NULL,          database};
        return database ? STATUS_OK : sql_error_from_status(ddl->error, STATUS_CONFLICT);
    }
    if (sql_system_has_schema(name))
        return ddl_deny(ddl, "permission denied: \"%s\" is a system schema", name);
    enum status status = sql_catalog_view_read(ddl->catalog, "", name, &object, ddl->error);
    if (status == STATUS_OK) *out = ddl_object_of(object);
    if (status != STATUS_NOT_FOUND) return status;
    return sql_error_set(ddl->error, "3F000", "schema \"%s\" does not exist", name);
}

enum status ddl_save_object(struct ddl *ddl, const struct ddl_object *object) {
    if (object->descriptor) {
        struct sql_object *changed = sql_object_dup(ddl->arena, object->descriptor);
        changed->acl = object->acl;
        return ddl_annotate(ddl, changed);
    }
    DatabaseDescriptor changed = *object->database;
    *(object->target == AST_ON_SCHEMA ? &changed.public_schema : &changed.acl) =
        sql_acl_pack(&object->acl, ddl->arena);
    TRY(sql_globals_put_database(ddl->catalog->txn, &changed, ddl->error));
    return sql_globals_begin_change(ddl->context, ddl->error);
}

/* ---- GRANT and REVOKE ------------------------------------------------------------------------ */

enum status ddl_requested_privileges(struct ddl *ddl, const struct ddl_object *object,
                                     uint32_t *out) {
    const struct ast_grant *statement = ddl->statement->grant;
    uint32_t valid = sql_privileges_on(object->target);
    *out = statement->granted.count == 0 ? valid : 0;
    for (size_t i = 0; i < statement->granted.count; i++) {
        uint32_t privilege = sql_privilege_by_name(statement->granted.items[i]);
        /* Dumps of PostgreSQL 17 list it. Here only owners maintain a table. */
        if (statement->target == AST_ON_TABLE &&
            strcmp(statement->granted.items[i], "maintain") == 0)
            continue;
        if (privilege == 0)
            return sql_error_set(ddl->error, SQLSTATE_SYNTAX_ERROR,
                                 "unrecognized privilege type \"%s\"", statement->granted.items[i]);
        *out |= privilege;
    }
    uint32_t invalid = *out & ~valid & ~sql_privileges_on(statement->target);
    if (invalid)
        return sql_error_set(ddl->error, INVALID_GRANT, "invalid privilege type %s for %s",
                             sql_privilege_name(invalid), object->kind);
    if (*out & ~valid)
        sql_notice(
            ddl->context, SQL_WARNING, INVALID_GRANT,
            arena_printf(ddl->arena,
                         "sequence \"%s\" only supports USAGE, SELECT, and UPDATE privileges",
                         object->name));
    *out &= valid;
    return STATUS_OK;
}

/* Of the session's roles, the one that may grant most of what is wanted. */
static struct sql_grant choose_grantor(const struct sql_role_set *roles,
                                       const struct ddl_object *object, uint32_t wanted) {
    struct sql_grant best = {.grantor = sql_acl_owner(&object->acl)};
    if (sql_roles_include(roles, best.grantor)) best.privileges = wanted;
    for (size_t i = 0; i < roles->count; i++) {
        struct sql_role_set one = {.oids = &roles->oids[i], .count = 1};
        uint32_t options = sql_acl_grantable(&object->acl, object->target, &one) & wanted;
        if (__builtin_popcount(options) > __builtin_popcount(best.privileges))
            best = (struct sql_grant){.grantor = roles->oids[i], .privileges = options};
    }
    return best;
}

static enum status change_grantee(struct ddl *ddl, const char *name, struct sql_grant grant,
                                  struct sql_acl *acl) {
    const struct ast_grant *statement = ddl->statement->grant;
    const RoleDescriptor *grantee = NULL;
    if (strcmp(name, "public") != 0) TRY(sql_role_find(ddl->context, name, &grantee, ddl->error));
    grant.grantee = grantee ? grantee->oid : SQL_ROLE_PUBLIC;
    if (statement->option || statement->revoke) grant.grantable = grant.privileges;
    if (!statement->revoke) {
        if (!grantee && statement->option)
            return sql_error_set(ddl->error, INVALID_GRANT,
                                 "grant options can only be granted to roles");
        sql_acl_grant(acl, grant, ddl->arena);
        if (acl->grant_count <= GRANTS_MAX) return STATUS_OK;
        return sql_error_set(ddl->error, SQLSTATE_PROGRAM_LIMIT_EXCEEDED,
                             "an object can have at most %d grants", GRANTS_MAX);
    }
    if (statement->option) grant.privileges = 0;
    if (!sql_acl_revoke(acl, grant, ddl->arena) || statement->cascade) return STATUS_OK;
    (void)sql_error_set(ddl->error, SQLSTATE_DEPENDENT_OBJECTS_STILL_EXIST,
                        "dependent privileges exist");
    sql_error_hint(ddl->error, "Use CASCADE to revoke them too.");
    return STATUS_INVALID;
}

enum status ddl_change_grantees(struct ddl *ddl, struct sql_grant grant, struct sql_acl *acl) {
    const struct ast_names *grantees = &ddl->statement->grant->grantees;
    for (size_t i = 0; i < grantees->count; i++) {
        TRY(sql_arena_check(ddl->arena, ddl->error));
        TRY(change_grantee(ddl, grantees->items[i], grant, acl));
    }
    return STATUS_OK;
}

static enum status change_grants(struct ddl *ddl, struct ddl_object object) {
    const struct ast_grant *statement = ddl->statement->grant;
    const struct sql_role_set *roles = sql_roles_current(ddl->context);
    uint32_t wanted;
    if (object.target <= AST_ON_SEQUENCE)
        TRY(sql_access_check_schema(ddl->context, roles, object.descriptor->schema,
                                    SQL_PRIVILEGE_USAGE, ddl->error));
    TRY(ddl_requested_privileges(ddl, &object, &wanted));
    struct sql_grant grant = choose_grantor(roles, &object, wanted);
    if (grant.privileges == 0 && sql_acl_held(&object.acl, object.target, roles) == 0)
        return ddl_deny(ddl, "permission denied for %s %s", object.kind, object.name);
    if (grant.privileges == 0 || (grant.privileges != wanted && statement->granted.count > 0)) {
        sql_notice(ddl->context, SQL_WARNING, statement->revoke ? "01006" : "01007",
                   arena_printf(ddl->arena, "%s privileges %s for \"%s\"",
                                grant.privileges ? "not all" : "no",
                                statement->revoke ? "could be revoked" : "were granted",
                                object.name));
    }
    if (grant.privileges == 0) return STATUS_OK;
    sql_acl_make_explicit(&object.acl, object.target, ddl->arena);
    TRY(ddl_change_grantees(ddl, grant, &object.acl));
    return ddl_save_object(ddl, &object);
}

static bool is_of_class(const struct ddl *ddl, const struct sql_object *object) {
    const RoutineDescriptor *function = sql_object_routine(object);
    return !function || ast_class_includes(ddl->statement->grant->routines, function->procedure);
}

static enum status change_all_in(struct ddl *ddl, const char *schema) {
    struct sql_catalog_objects all;
    /* Reports an unknown grantee even if the schema is empty. */
    TRY(ddl_change_grantees(ddl, (struct sql_grant){0}, &(struct sql_acl){0}));
    TRY(ddl_find_all(ddl, schema, &all));
    for (size_t i = 0; i < all.count; i++) {
        const struct sql_object *object = all.items[i];
        enum ast_grant_target target = sql_acl_target(object);
        if (target == ddl->statement->grant->target && is_of_class(ddl, object) &&
            (target != AST_ON_TABLE || sql_is_relation(object)))
            TRY(change_grants(ddl, ddl_object_of(object)));
    }
    return STATUS_OK;
}

static enum status change_named(struct ddl *ddl, const struct ast_relation *named) {
    const struct ast_grant *statement = ddl->statement->grant;
    struct ddl_object object;
    const struct sql_table *table;
    if (statement->target == AST_ON_DATABASE) {
        TRY(sql_database_find_to_change(ddl->context, named->name, &object.database, ddl->error));
        return change_grants(ddl, ddl_object_of_database(ddl, object.database));
    }
    if (statement->target == AST_ON_SCHEMA || statement->in_schemas) {
        TRY(ddl_find_schema(ddl, named->name, &object));
        return statement->in_schemas ? change_all_in(ddl, named->name) : change_grants(ddl, object);
    }
    if (statement->target == AST_ON_FUNCTIONS) {
        const struct sql_overload_ops *overloads = ddl->context->objects.overloads;
        if (!overloads)
            return sql_error_set(ddl->error, SQLSTATE_UNDEFINED_FUNCTION,
                                 "stored function %s does not exist", named->name);
        const struct sql_stored_function *function;
        TRY(overloads->find(ddl_build(ddl), named->name, statement->routines, &function,
                            ddl->error));
        return change_grants(ddl, ddl_object_of(&function->object));
    }
    if (sql_system_has_table(ddl->context, named->schema, named->name))
        return ddl_deny(ddl, "permission denied: \"%s\" is a system catalog", named->name);
    TRY(ddl_find_relation(ddl, named, &table));
    if (statement->target == AST_ON_SEQUENCE && table->object.kind != AST_SEQUENCE)
        return ddl_refuse_kind(ddl, named->name, AST_SEQUENCE);
    return change_grants(ddl, ddl_object_of(&table->object));
}

enum status ddl_grant(struct ddl *ddl) {
    const struct ast_grant *statement = ddl->statement->grant;
    const RoleDescriptor *role;
    TRY(sql_globals_begin_change(ddl->context, ddl->error));
    if (statement->target == AST_ON_ROLE) return ddl_grant_roles(ddl, statement);
    if (statement->defaults) return ddl_alter_default_privileges(ddl);
    if (statement->grantor) {
        TRY(sql_role_find(ddl->context, statement->grantor, &role, ddl->error));
        if (role->oid != ddl->context->identity.role)
            return sql_error_set(ddl->error, SQLSTATE_FEATURE_NOT_SUPPORTED,
                                 "grantor must be current user");
    }
    for (size_t i = 0; i < statement->object_count; i++)
        TRY(change_named(ddl, &statement->objects[i]));
    return STATUS_OK;
}
