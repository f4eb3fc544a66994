/* sql_system_privileges.c - the privilege inquiry functions, acldefault and table_privileges. */
#include "mem.h"
#include "sql_access.h"
#include "sql_catalog_codec.h"
#include "sql_catalog_store.h"
#include "sql_database.h"
#include "sql_system_globals.h"

struct inquiry {
    struct sql_context *context;
    struct arena *arena;
    struct sql_error *error;
};

/* Catalog queries ask about the current role for each row, so they use the session's set. */
static const struct sql_role_set *roles_of(const struct inquiry *inquiry, uint32_t role,
                                           bool inherited) {
    if (inherited && role == inquiry->context->identity.role)
        return sql_roles_current(inquiry->context);
    return sql_roles_in_session(inquiry->context, role, inherited, inquiry->arena);
}

/* NULL is the current role. */
static enum status role_of(const struct inquiry *inquiry, const struct sql_datum *named,
                           uint32_t *out) {
    const RoleDescriptor *role;
    if (named->is_null || named->type == SQL_OID) {
        *out = named->is_null ? inquiry->context->identity.role : (uint32_t)named->integer;
        return STATUS_OK;
    }
    *out = SQL_ROLE_PUBLIC;
    if (slice_equal(named->text, SLICE_LITERAL("public"))) return STATUS_OK;
    TRY(sql_role_find_user(inquiry->context, arena_string(inquiry->arena, named->text), &role,
                           inquiry->error));
    *out = role->oid;
    return STATUS_OK;
}

enum status system_find_database(struct sql_context *context, const struct sql_datum *named,
                                 struct arena *arena, const DatabaseDescriptor **out,
                                 struct sql_error *error) {
    TRY(system_read_globals(context, error));
    const struct sql_globals *globals = context->identity.globals;
    if (named->type == SQL_OID) {
        *out = sql_database_by_id(globals, sql_table_id((uint32_t)named->integer));
        if (*out && sql_database_oid((*out)->id) != named->integer) *out = NULL;
        return STATUS_OK;
    }
    return sql_database_find(context, arena_string(arena, named->text), out, error);
}

/* NOT_FOUND if nothing has this OID. */
static enum status find_acl(const struct inquiry *inquiry, const struct sql_datum *object,
                            struct sql_acl *acl, enum ast_grant_target *target) {
    static const struct sql_grant readable = {SQL_ROLE_PUBLIC, SQL_ROLE_ADMINISTRATOR,
                                              SQL_PRIVILEGE_SELECT, 0};
    if (!sql_type_is_object(object->type)) {
        const DatabaseDescriptor *database;
        TRY(system_find_database(inquiry->context, object, inquiry->arena, &database,
                                 inquiry->error));
        if (!database) return STATUS_NOT_FOUND;
        *acl = sql_acl_unpack(database->acl, inquiry->arena);
        *target = AST_ON_DATABASE;
        return STATUS_OK;
    }
    struct sql_system *system;
    uint32_t oid = (uint32_t)object->integer;
    TRY(system_about(inquiry->context, oid, &system, inquiry->error));
    if (object->type == SQL_REGNAMESPACE) {
        const char *schema = system_schema_name(system, oid);
        *target = AST_ON_SCHEMA;
        return schema ? sql_access_schema_acl(inquiry->context, schema, inquiry->arena, acl,
                                              inquiry->error)
                      : STATUS_NOT_FOUND;
    }
    for (size_t i = 0; i < system->function_count; i++) {
        *target = AST_ON_FUNCTIONS;
        *acl = system->functions[i]->object.acl;
        if (sql_table_oid(system->functions[i]->object.id) == oid) return STATUS_OK;
    }
    const struct system_relation *relation = system_find_relation(system, oid);
    if (!relation) return STATUS_NOT_FOUND;
    *target = sql_acl_target(&relation->table->object);
    *acl = relation->table->object.acl;
    if (sql_system_is(&relation->table->object) && !sql_access_is_secret(&relation->table->object))
        *acl = (struct sql_acl){.is_explicit = true, .grants = &readable, .grant_count = 1};
    return STATUS_OK;
}

enum status system_has_privilege(struct sql_context *context, enum sql_question asked,
                                 const struct sql_datum *args, struct arena *arena,
                                 struct sql_datum *out, struct sql_error *error) {
    struct inquiry inquiry = {context, arena, error};
    const char *privilege = arena_string(arena, args[2].text);
    bool with_option = args[3].boolean;
    uint32_t user, role;
    TRY(system_read_globals(context, error));
    TRY(role_of(&inquiry, &args[0], &user));
    bool inherited = asked == SQL_ASK_PRIVILEGE ||
                     (!with_option && sql_privilege_by_name(privilege) == SQL_PRIVILEGE_USAGE);
    if (asked == SQL_ASK_MEMBERSHIP) {
        TRY(role_of(&inquiry, &args[1], &role));
        const struct sql_role_set *roles = roles_of(&inquiry, user, inherited);
        out->boolean = with_option ? sql_roles_administer(context->identity.globals, roles, role)
                                   : sql_roles_include(roles, role);
        return STATUS_OK;
    }
    struct sql_acl acl;
    enum ast_grant_target target;
    enum status status = find_acl(&inquiry, &args[1], &acl, &target);
    out->is_null = status == STATUS_NOT_FOUND;
    if (status != STATUS_OK) return out->is_null ? STATUS_OK : status;
    const struct sql_role_set *roles = roles_of(&inquiry, user, inherited);
    uint32_t held = (with_option ? sql_acl_grantable : sql_acl_held)(&acl, target, roles);
    out->boolean = roles->superuser || (held & sql_privilege_by_name(privilege));
    return STATUS_OK;
}

enum status system_default_acl(struct sql_context *context, const struct sql_datum *args,
                               struct arena *arena, struct sql_datum *out,
                               struct sql_error *error) {
    static const char kinds[] = "rsnd-f"; /* in the order of enum ast_grant_target */
    const char *kind =
        args[0].text.len == 1 ? memchr(kinds, args[0].text.data[0], strlen(kinds)) : NULL;
    struct sql_acl acl = {.owner = (uint32_t)args[1].integer};
    out->is_null = !kind || *kind == '-';
    if (out->is_null) return STATUS_OK;
    TRY(system_read_globals(context, error));
    sql_acl_make_explicit(&acl, (enum ast_grant_target)(kind - kinds), arena);
    return sql_datum_parse(arena, NULL, SQL_TYPED(out->type),
                           system_acl_text(context, &acl, arena).text, out, error);
}

/* ---- information_schema.table_privileges ----------------------------------------------------- */

static void add_grant(struct system_rows *rows, const struct sql_table *table,
                      const struct sql_grant *grant) {
    struct sql_context *context = rows->system->context;
    const struct sql_role_set *roles = sql_roles_current(context);
    bool is_public = grant->grantee == SQL_ROLE_PUBLIC;
    if (!is_public && !sql_roles_include(roles, grant->grantee) &&
        !sql_roles_include(roles, grant->grantor))
        return;
    uint32_t grantable =
        grant->grantee == sql_acl_owner(&table->object.acl) ? grant->privileges : grant->grantable;
    for (uint32_t privilege = 1; privilege <= SQL_PRIVILEGE_TRIGGER; privilege <<= 1) {
        if (!(grant->privileges & privilege)) continue;
        ROW(rows, text(sql_role_name(context, grant->grantor)),
            text(is_public ? "PUBLIC" : sql_role_name(context, grant->grantee)),
            text(context->database), text(table->object.schema), text(table->object.name),
            text(sql_privilege_name(privilege)), text(grantable & privilege ? "YES" : "NO"),
            text(privilege == SQL_PRIVILEGE_SELECT ? "YES" : "NO"));
    }
}

static void list_table_privileges(struct system_rows *rows) {
    struct sql_system *system = rows->system;
    rows->status = system_read_globals(system->context, rows->error);
    for (size_t i = 0; i < system->relation_count && rows->status == STATUS_OK; i++) {
        const struct sql_table *table = system->relations[i].table;
        struct sql_acl acl = table->object.acl;
        if (system->relations[i].index || sql_system_is(&table->object) ||
            table->object.kind == AST_SEQUENCE || table->object.kind == AST_MATERIALIZED_VIEW)
            continue;
        sql_acl_make_explicit(&acl, AST_ON_TABLE, &system->arena);
        for (uint32_t g = 0; g < acl.grant_count; g++)
            add_grant(rows, table, &acl.grants[g]);
    }
}

static const struct system_table tables[] = {
    {13120, "table_privileges",
     "grantor name, grantee, table_catalog, table_schema, table_name, privilege_type varchar, "
     "is_grantable, with_hierarchy",
     list_table_privileges},
};

const struct system_schema system_privileges = {"information_schema", tables, ARRAY_LEN(tables)};
