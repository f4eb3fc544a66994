/* sql_ddl_owner.c - OWNER TO, REASSIGN OWNED and DROP OWNED. */
#include "sql_access.h"
#include "sql_catalog_codec.h"
#include "sql_catalog_store.h"
#include "sql_ddl_grant.h"

static enum status give_to(struct ddl *ddl, struct ddl_object object, uint32_t owner) {
    sql_acl_set_owner(&object.acl, owner, ddl->arena);
    return ddl_save_object(ddl, &object);
}

/* Those that the table's defaults name. */
static enum status read_default_objects(struct ddl *ddl, const struct sql_table *table,
                                        struct sql_catalog_objects *out) {
    for (uint32_t i = 0; i < table->column_count; i++) {
        const char *rest = table->columns[i].default_text;
        for (uint64_t id;
             table->columns[i].sequence_id && (id = sql_default_next_relation(&rest)) != 0;)
            TRY(sql_catalog_read_some(ddl->catalog, (struct sql_catalog_ids){&id, 1}, ddl->arena,
                                      out, ddl->error));
    }
    return STATUS_OK;
}

/* A restore changes the owner of each new table, and must not search the catalog for each. OWNED BY
 * raises the version, so a table at version 1 owns no sequence that its defaults do not name. */
static enum status give_column_sequences(struct ddl *ddl, const struct sql_table *table,
                                         uint32_t owner) {
    struct sql_catalog_objects objects = {0};
    struct sql_catalog_ids ids = {&(uint64_t){table->object.id}, 1};
    TRY(table->object.version == 1 ? read_default_objects(ddl, table, &objects)
                                   : ddl_search_dependents(ddl, ids, &objects));
    for (size_t i = 0; i < objects.count; i++) {
        const struct sql_table *sequence = sql_object_relation(objects.items[i]);
        if (!sequence || sequence->owner_id != table->object.id) continue;
        TRY(sql_catalog_view_read_id(ddl->catalog, sequence->object.id, &sequence, ddl->error));
        TRY(give_to(ddl, ddl_object_of(&sequence->object), owner));
    }
    return STATUS_OK;
}

/* The change must not achieve what dropping and creating the object could not. */
static enum status check_could_create(struct ddl *ddl, const struct sql_object *object,
                                      uint32_t owner) {
    if (sql_role_has(ddl->context, SQL_SUPERUSER)) return STATUS_OK;
    if (!object || object->kind == AST_SCHEMA)
        return sql_access_check_database(ddl->context, SQL_PRIVILEGE_CREATE, ddl->error);
    return sql_access_check_schema(ddl->context,
                                   sql_roles_in_session(ddl->context, owner, true, ddl->arena),
                                   object->schema, SQL_PRIVILEGE_CREATE, ddl->error);
}

enum status ddl_change_owner(struct ddl *ddl, const struct sql_object *object, const char *name) {
    struct sql_context *context = ddl->context;
    uint32_t owner;
    TRY(sql_globals_refresh(context, 0, ddl->error));
    TRY(ddl_find_new_owner(ddl, name, &owner));
    if (object && owner == sql_acl_owner(&object->acl)) return STATUS_OK;
    TRY(check_could_create(ddl, object, owner));
    TRY(sql_globals_begin_change(context, ddl->error));
    if (!object) {
        struct ddl_object schema;
        TRY(ddl_find_schema(ddl, "public", &schema));
        return give_to(ddl, schema, owner);
    }
    TRY(give_to(ddl, ddl_object_of(object), owner));
    if (!sql_has_row_type(object)) return STATUS_OK;
    return give_column_sequences(ddl, sql_object_table(object), owner);
}

/* ---- REASSIGN OWNED and DROP OWNED ----------------------------------------------------------- */

struct owned {
    struct ddl *ddl;
    struct sql_role_set roles;
    uint32_t new_owner;
};

static enum status reassign(const struct owned *owned, struct ddl_object object) {
    struct ddl *ddl = owned->ddl;
    if (!sql_roles_list(&owned->roles, object.acl.owner)) return STATUS_OK;
    if (object.target != AST_ON_DATABASE)
        TRY(check_could_create(ddl, object.descriptor, owned->new_owner));
    else if (!sql_role_has(ddl->context, SQL_CREATEDB))
        return ddl_deny(ddl, "permission denied to change owner of database");
    return give_to(ddl, object, owned->new_owner);
}

static enum status revoke_all(const struct owned *owned, struct ddl_object object) {
    uint32_t count = object.acl.grant_count;
    for (size_t i = 0; i < owned->roles.count; i++) {
        uint32_t role = owned->roles.oids[i];
        if (role != object.acl.owner && sql_acl_mentions(&object.acl, role))
            sql_acl_revoke_all(&object.acl, role, owned->ddl->arena);
    }
    return object.acl.grant_count < count ? ddl_save_object(owned->ddl, &object) : STATUS_OK;
}

/* All databases, and the objects of the current one. Containers come first, because a new owner
 * needs CREATE on them. */
static enum status visit_objects(const struct owned *owned,
                                 enum status (*visit)(const struct owned *, struct ddl_object)) {
    struct ddl *ddl = owned->ddl;
    const struct sql_identity *identity = &ddl->context->identity;
    struct sql_catalog_objects all;
    struct ddl_object public_schema;
    for (size_t i = 0; i < identity->globals->database_count; i++) {
        const DatabaseDescriptor *database = identity->globals->databases[i];
        if (!database->dropped) TRY(visit(owned, ddl_object_of_database(ddl, database)));
    }
    TRY(ddl_find_schema(ddl, "public", &public_schema));
    TRY(visit(owned, public_schema));
    TRY(ddl_find_all(ddl, NULL, &all));
    for (int pass = 0; pass < 2; pass++) {
        for (size_t i = 0; i < all.count; i++) {
            const struct sql_object *object = all.items[i];
            if ((object->kind == AST_SCHEMA) == (pass == 0) && !ddl_is_temporary(object))
                TRY(visit(owned, ddl_object_of(object)));
        }
    }
    return STATUS_OK;
}

static enum status drop_owned(const struct owned *owned) {
    struct ddl *ddl = owned->ddl;
    struct ddl_object schema;
    TRY(ddl_find_schema(ddl, "public", &schema));
    bool owns_public = sql_roles_list(&owned->roles, schema.acl.owner);
    if (owns_public) TRY(give_to(ddl, schema, SQL_ROLE_DATABASE_OWNER));
    TRY(ddl_drop_objects_of(ddl, &owned->roles, owns_public, ddl->statement->global->cascade));
    for (size_t i = 0; i < owned->roles.count; i++)
        TRY(ddl_forget_role_defaults(ddl, owned->roles.oids[i]));
    return visit_objects(owned, revoke_all);
}

static enum status find_own_role(struct ddl *ddl, const char *name, const char *verb,
                                 uint32_t *out) {
    const RoleDescriptor *role;
    TRY(sql_role_find(ddl->context, name, &role, ddl->error));
    *out = role->oid;
    if (sql_roles_include(sql_roles_current(ddl->context), role->oid)) return STATUS_OK;
    return ddl_deny(ddl, "permission denied to %s objects", verb);
}

enum status ddl_owned(struct ddl *ddl) {
    const struct ast_global *statement = ddl->statement->global;
    const struct ast_names *names = &statement->owners;
    bool drops = statement->action == AST_GLOBAL_DROP_OWNED;
    const char *verb = drops ? "drop" : "reassign";
    uint32_t *oids = ARENA_ARRAY(ddl->arena, uint32_t, names->count);
    struct owned owned = {.ddl = ddl, .roles = {.oids = oids}};
    TRY(sql_globals_begin_change(ddl->context, ddl->error));
    for (size_t i = 0; i < names->count; i++) {
        uint32_t oid;
        TRY(find_own_role(ddl, names->items[i], verb, &oid));
        if (oid < SQL_ROLE_FIRST_CREATED)
            return sql_error_set(ddl->error, SQLSTATE_DEPENDENT_OBJECTS_STILL_EXIST,
                                 "cannot %s objects owned by role %s because they are required by "
                                 "the database system",
                                 verb, sql_role_name(ddl->context, oid));
        if (!sql_roles_list(&owned.roles, oid)) oids[owned.roles.count++] = oid;
    }
    if (drops) return drop_owned(&owned);
    TRY(find_own_role(ddl, statement->target, verb, &owned.new_owner));
    return visit_objects(&owned, reassign);
}
