/* sql_ddl_schema.c - CREATE SCHEMA, and where new things belong. A schema has a descriptor, too,
 * in the schema "". */
#include "sql_access.h"
#include "sql_catalog_store.h"
#include "sql_ddl_global.h"
#include "sql_path.h"
#include "sql_system.h"

static enum status find_schema(struct ddl *ddl, const char *name, bool *exists) {
    return sql_path_has_schema(ddl->context, name, exists, ddl->error);
}

static enum status make_schema(struct ddl *ddl, const char *name) {
    struct sql_schema schema = {
        .object.kind = AST_SCHEMA, .object.schema = "", .object.name = name};
    TRY(ddl_keep_role(ddl, ddl->context->identity.role));
    schema.object.acl.owner = sql_roles_stored_owner(ddl->context);
    return sql_catalog_create_object(ddl->catalog, &schema.object, ddl->error);
}

static enum status choose_schema(struct ddl *ddl, const struct ast_relation *relation,
                                 bool temporary, const char **out) {
    bool exists = false;
    if (temporary && relation->schema != NULL && strncmp(relation->schema, "pg_temp", 7) != 0) {
        return sql_error_set_at(ddl->error, relation->position, "42P16",
                                "cannot create temporary relation in non-temporary schema");
    }
    if (temporary || (relation->schema != NULL && strcmp(relation->schema, "pg_temp") == 0)) {
        TRY(sql_access_check_database(ddl->context, SQL_PRIVILEGE_TEMPORARY, ddl->error));
        sql_path_make_temporary(ddl->context);
        *out = ddl->context->path.temporary;
        TRY(find_schema(ddl, *out, &exists));
        return exists ? STATUS_OK : make_schema(ddl, *out);
    }
    *out = relation->schema;
    if (relation->schema != NULL) {
        TRY(find_schema(ddl, relation->schema, &exists));
        if (exists) return STATUS_OK;
        return sql_error_set_at(ddl->error, relation->position, "3F000",
                                "schema \"%s\" does not exist", relation->schema);
    }
    for (size_t i = 0; ddl->catalog->path[i] != NULL; i++) {
        *out = ddl->catalog->path[i];
        if (*out == ddl->context->path.temporary) continue;
        TRY(find_schema(ddl, *out, &exists));
        if (exists) return STATUS_OK;
    }
    return sql_error_set_at(ddl->error, relation->position, "3F000",
                            "no schema has been selected to create in");
}

enum status ddl_choose_schema(struct ddl *ddl, const struct ast_relation *relation, bool temporary,
                              const char **out) {
    TRY(choose_schema(ddl, relation, temporary, out));
    *out = arena_strdup(ddl->arena, *out); /* stored code may change the path */
    if (ddl->context->restrictions > 0 && sql_path_temporary_node(*out) != 0)
        return sql_error_set(ddl->error, SQLSTATE_INSUFFICIENT_PRIVILEGE,
                             "cannot create temporary table within security-restricted operation");
    TRY(sql_access_check_schema(ddl->context, sql_roles_current(ddl->context), *out,
                                SQL_PRIVILEGE_CREATE, ddl->error));
    return ddl_keep_role(ddl, ddl->context->identity.role);
}

static enum status make_owned_schema(struct ddl *ddl, const struct ast_create_schema *create) {
    struct sql_context *context = ddl->context;
    struct sql_schema schema = {
        .object.kind = AST_SCHEMA, .object.schema = "", .object.name = create->name};
    if (create->owner) {
        TRY(sql_globals_refresh(context, 0, ddl->error));
        TRY(ddl_find_new_owner(ddl, create->owner, &schema.object.acl.owner));
    }
    TRY(ddl_keep_role(ddl, context->identity.role));
    return ddl_create_object(ddl, &schema.object);
}

/* The schema public is built in, and DROP SCHEMA only empties it. So that scripts can drop and
 * create it again, creating it succeeds whenever it is empty. */
static enum status is_public_empty(struct ddl *ddl, bool *empty) {
    struct sql_catalog_objects all;
    TRY(ddl_find_all(ddl, "public", &all));
    *empty = all.count == 0;
    return STATUS_OK;
}

static enum status refuse_reserved(struct ddl *ddl, const char *name) {
    if (strncmp(name, "pg_", 3) != 0) return STATUS_OK;
    (void)sql_error_set(ddl->error, "42939", "unacceptable schema name \"%s\"", name);
    sql_error_detail(ddl->error, "The prefix \"pg_\" is reserved for system schemas.");
    return STATUS_INVALID;
}

enum status ddl_check_schema_name(struct ddl *ddl, const char *name) {
    if (strcmp(name, "public") != 0 && !sql_system_has_schema(name))
        return refuse_reserved(ddl, name);
    return sql_error_set(ddl->error, "42P06", "schema \"%s\" already exists", name);
}

enum status ddl_create_schema(struct ddl *ddl) {
    const struct ast_create_schema *create = ddl->statement->create_schema;
    bool exists;
    TRY(refuse_reserved(ddl, create->name));
    TRY(find_schema(ddl, create->name, &exists));
    if (!exists && !sql_system_has_schema(create->name)) return make_owned_schema(ddl, create);
    if (strcmp(create->name, "public") == 0) {
        bool empty;
        TRY(is_public_empty(ddl, &empty));
        if (empty) return STATUS_OK;
    }
    if (create->if_not_exists) {
        ddl_notice_skip(ddl, "42P06", "schema", create->name, "already exists");
        return STATUS_OK;
    }
    return sql_error_set(ddl->error, "42P06", "schema \"%s\" already exists", create->name);
}
