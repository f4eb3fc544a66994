/* sql_system_globals.c - databases, roles, their settings, and access control lists as text. */
#include "sql_system_globals.h"

#include "mem.h"
#include "scan.h"
#include "sql_catalog_codec.h"
#include "sql_database.h"

/* ---- arrays ---------------------------------------------------------------------------------- */

static void add_element(struct buf *array, const char *element) {
    buf_append_string(array, array->len > 0 ? ",\"" : "\"");
    for (const char *c = element; *c != '\0'; c++) {
        if (*c == '"' || *c == '\\') buf_append_byte(array, '\\');
        buf_append_byte(array, (uint8_t)*c);
    }
    buf_append_byte(array, '"');
}

/* Frees the buffer. */
static struct sql_datum close_array(struct arena *arena, struct buf *array) {
    const char *literal = arena_printf(arena, "{%s}", arena_string(arena, buf_slice(array)));
    buf_deinit(array);
    return text(literal);
}

static void put_role(struct buf *out, const struct sql_context *context, uint32_t oid) {
    const char *name = sql_role_name(context, oid);
    bool quoted = false;
    if (!name) {
        if (oid != SQL_ROLE_PUBLIC) buf_printf(out, "%u", oid);
        return;
    }
    for (const char *c = name; *c != '\0'; c++)
        quoted |= !is_letter(*c) && !is_digit(*c) && *c != '_';
    if (quoted) buf_append_byte(out, '"');
    for (const char *c = name; *c != '\0'; c++) {
        if (*c == '"') buf_append_byte(out, '"');
        buf_append_byte(out, (uint8_t)*c);
    }
    if (quoted) buf_append_byte(out, '"');
}

struct sql_datum system_acl_text(const struct sql_context *context, const struct sql_acl *acl,
                                 struct arena *arena) {
    static const char letters[] = "arwdDxtXUCTc";
    struct buf array = BUF_INIT, item = BUF_INIT;
    if (!acl->is_explicit) return text(NULL);
    for (uint32_t i = 0; i < acl->grant_count; i++) {
        const struct sql_grant *grant = &acl->grants[i];
        buf_clear(&item);
        put_role(&item, context, grant->grantee);
        buf_append_byte(&item, '=');
        for (size_t bit = 0; letters[bit] != '\0'; bit++) {
            if (grant->privileges & (1U << bit)) buf_append_byte(&item, (uint8_t)letters[bit]);
            if (grant->grantable & (1U << bit)) buf_append_byte(&item, '*');
        }
        buf_append_byte(&item, '/');
        put_role(&item, context, grant->grantor);
        buf_append_byte(&item, '\0');
        add_element(&array, (const char *)item.data);
    }
    buf_deinit(&item);
    return close_array(arena, &array);
}

static struct sql_datum settings_text(struct arena *arena, SettingDescriptor *const *settings,
                                      size_t count, uint32_t database_oid) {
    struct buf array = BUF_INIT;
    for (size_t i = 0; i < count; i++) {
        if (settings[i]->database_oid == database_oid)
            add_element(&array,
                        arena_printf(arena, "%s=%s", settings[i]->name, settings[i]->value));
    }
    return array.len > 0 ? close_array(arena, &array) : text(NULL);
}

/* ---- rows ------------------------------------------------------------------------------------ */

enum status system_read_globals(struct sql_context *context, struct sql_error *error) {
    if (context->identity.validated) return STATUS_OK;
    TRY(sql_globals_refresh(context, 0, error));
    context->identity.validated = true;
    return STATUS_OK;
}

/* Empty after a failure. */
static const struct sql_globals *globals_of(struct system_rows *rows) {
    static const struct sql_globals none;
    rows->status = system_read_globals(rows->system->context, rows->error);
    return rows->status == STATUS_OK ? rows->system->context->identity.globals : &none;
}

static void list_databases(struct system_rows *rows) {
    const struct sql_globals *globals = globals_of(rows);
    const struct sql_context *context = rows->system->context;
    struct arena *arena = &rows->system->arena;
    for (size_t i = 0; i < globals->database_count; i++) {
        const DatabaseDescriptor *database = globals->databases[i];
        if (database->dropped) continue;
        struct sql_acl acl = sql_acl_unpack(database->acl, arena);
        enum sql_collation collation = (enum sql_collation)database->collation;
        struct sql_collation_name locale = sql_collation_locale(collation);
        bool is_icu = sql_collation_is_icu(collation);
        const char *plain = database->unicode ? "C.UTF-8" : "C";
        const char *collate = collation && !is_icu ? locale.text : plain;
        ROW(rows, number(sql_database_oid(database->id)),
            text(sql_database_name(context, database)), number(sql_acl_owner(&acl)),
            text(is_icu ? "i" : "c"), truth(!database->refuses_connections), text(collate),
            text(database->unicode ? collate : plain), text(is_icu ? locale.text : NULL),
            system_acl_text(context, &acl, arena));
    }
}

static struct sql_datum valid_until(const RoleDescriptor *role) {
    return role->expires ? number(role->valid_until_us) : text(NULL);
}

#define ATTRIBUTES(role)                                                                           \
    truth((role)->attributes &SQL_SUPERUSER), truth((role)->attributes &SQL_INHERIT),              \
        truth((role)->attributes &SQL_CREATEROLE), truth((role)->attributes &SQL_CREATEDB),        \
        truth((role)->attributes &SQL_LOGIN), truth((role)->attributes &SQL_REPLICATION)

/* The only place where verifiers are shown: pg_dumpall needs them. */
static void list_credentials(struct system_rows *rows) {
    const struct sql_globals *globals = globals_of(rows);
    const struct sql_context *context = rows->system->context;
    if (rows->status == STATUS_OK && !sql_role_has(context, SQL_SUPERUSER)) {
        rows->status = sql_error_set(rows->error, SQLSTATE_INSUFFICIENT_PRIVILEGE,
                                     "permission denied for table pg_authid");
        return;
    }
    for (size_t i = 0; i < globals->role_count; i++) {
        const RoleDescriptor *role = globals->roles[i];
        ROW(rows, number(role->oid), text(sql_role_name(context, role->oid)), ATTRIBUTES(role),
            truth(role->attributes & SQL_BYPASSRLS),
            text(role->verifier[0] != '\0' ? role->verifier : NULL), valid_until(role));
    }
}

static void list_roles(struct system_rows *rows) {
    const struct sql_globals *globals = globals_of(rows);
    for (size_t i = 0; i < globals->role_count; i++) {
        const RoleDescriptor *role = globals->roles[i];
        ROW(rows, text(sql_role_name(rows->system->context, role->oid)), ATTRIBUTES(role),
            valid_until(role), truth(role->attributes & SQL_BYPASSRLS),
            settings_text(&rows->system->arena, role->settings, role->n_settings, 0),
            number(role->oid));
    }
}

static void list_members(struct system_rows *rows) {
    const struct sql_globals *globals = globals_of(rows);
    for (size_t i = 0; i < globals->role_count; i++) {
        const RoleDescriptor *member = globals->roles[i];
        for (size_t m = 0; m < member->n_member_of; m++) {
            const MembershipDescriptor *of = member->member_of[m];
            ROW(rows, number(of->role), number(member->oid), number(of->grantor),
                truth(of->admin_option));
        }
    }
}

static void add_role_settings(struct system_rows *rows, const struct sql_globals *globals,
                              uint32_t database_oid) {
    for (size_t i = 0; i < globals->role_count; i++) {
        const RoleDescriptor *role = globals->roles[i];
        struct sql_datum settings =
            settings_text(&rows->system->arena, role->settings, role->n_settings, database_oid);
        if (!settings.is_null) ROW(rows, number(database_oid), number(role->oid), settings);
    }
}

static void list_settings(struct system_rows *rows) {
    const struct sql_globals *globals = globals_of(rows);
    add_role_settings(rows, globals, 0);
    for (size_t i = 0; i < globals->database_count; i++) {
        const DatabaseDescriptor *database = globals->databases[i];
        uint32_t oid = sql_database_oid(database->id);
        if (database->dropped) continue;
        if (database->n_all_role_settings > 0)
            ROW(rows, number(0), number(0),
                settings_text(&rows->system->arena, database->all_role_settings,
                              database->n_all_role_settings, 0));
        if (database->n_settings > 0)
            ROW(rows, number(oid), number(0),
                settings_text(&rows->system->arena, database->settings, database->n_settings, 0));
        add_role_settings(rows, globals, oid);
    }
}

/* The entries have no stored OID, but pg_dump needs distinct ones. */
static void list_default_acls(struct system_rows *rows) {
    enum { FIRST_OID = 14000 };
    static const char *const kinds[] = {[AST_ON_TABLE] = "r",
                                        [AST_ON_SEQUENCE] = "S",
                                        [AST_ON_SCHEMA] = "n",
                                        [AST_ON_FUNCTIONS] = "f"};
    const struct sql_context *context = rows->system->context;
    const DatabaseDescriptor *database =
        sql_database_by_id(globals_of(rows), context->catalog.database_id);
    for (uint32_t i = 0; database && i < database->n_default_acls; i++) {
        const DefaultAclDescriptor *entry = database->default_acls[i];
        struct sql_acl acl = sql_acl_unpack(entry->acl, &rows->system->arena);
        if (entry->schema_oid == 0 || system_schema_name(rows->system, entry->schema_oid))
            ROW(rows, number(FIRST_OID + i), number(acl.owner), number(entry->schema_oid),
                text(kinds[entry->target]), system_acl_text(context, &acl, &rows->system->arena));
    }
}

static const struct system_table tables[] = {
    {1262, "pg_database",
     "oid oid, datname name, datdba oid, encoding int4=6, datlocprovider char, "
     "datistemplate bool=f, datallowconn, datconnlimit int4=-1, datfrozenxid xid=0, "
     "datminmxid=0, dattablespace oid=1663, datcollate text, datctype, daticulocale, "
     "datcollversion=NULL, datacl _aclitem",
     list_databases},
    {1260, "pg_authid",
     "oid oid, rolname name, rolsuper bool, rolinherit, rolcreaterole, rolcreatedb, rolcanlogin, "
     "rolreplication, rolbypassrls, rolconnlimit int4=-1, rolpassword text, "
     "rolvaliduntil timestamptz",
     list_credentials},
    {12000, "pg_roles",
     "rolname name, rolsuper bool, rolinherit, rolcreaterole, rolcreatedb, rolcanlogin, "
     "rolreplication, rolconnlimit int4=-1, rolpassword text=********, "
     "rolvaliduntil timestamptz, rolbypassrls bool, rolconfig _text, oid oid",
     list_roles},
    {1261, "pg_auth_members", "roleid oid, member, grantor, admin_option bool", list_members},
    {2964, "pg_db_role_setting", "setdatabase oid, setrole, setconfig _text", list_settings},
    {826, "pg_default_acl",
     "oid oid, defaclrole, defaclnamespace, defaclobjtype char, defaclacl _aclitem",
     list_default_acls},
};

const struct system_schema system_globals = {"pg_catalog", tables, ARRAY_LEN(tables)};
