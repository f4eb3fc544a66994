/* sql_ddl_global.c - what the statements on databases, roles and privileges share. */
#include "sql_ddl_global.h"

#include <strings.h>

enum status ddl_keep_role(struct ddl *ddl, uint32_t role) {
    enum status status = sql_globals_keep_role(ddl->catalog->txn, role, ddl->error);
    return status == STATUS_NOT_FOUND ? sql_error_from_status(ddl->error, STATUS_CONFLICT) : status;
}

enum status ddl_find_new_owner(struct ddl *ddl, const char *name, uint32_t *out) {
    const RoleDescriptor *role;
    TRY(sql_role_find_user(ddl->context, name, &role, ddl->error));
    *out = role->oid;
    if (role->oid == SQL_ROLE_ADMINISTRATOR &&
        sql_role_find(ddl->context, name, &(const RoleDescriptor *){NULL},
                      &(struct sql_error){0}) != STATUS_OK)
        ddl_notice(ddl, "00000", "role \"%s\" does not exist; the owner is \"%s\"", name,
                   role->name);
    if (!sql_role_is_member(ddl->context, ddl->context->identity.role, role->oid))
        return ddl_deny(ddl, "must be member of role \"%s\"", name);
    return ddl_keep_role(ddl, role->oid);
}

enum status ddl_check_connection_limit(struct ddl *ddl, const char *value) {
    if (strcmp(value, "-1") == 0) return STATUS_OK;
    return sql_error_set(ddl->error, SQLSTATE_FEATURE_NOT_SUPPORTED,
                         "a CONNECTION LIMIT other than -1 is not supported");
}

/* Tries the value on a scratch context. */
static enum status check_setting(struct ddl *ddl, const struct ast_variable *variable) {
    const struct sql_upcalls *upcalls = ddl->context->upcalls;
    if (sql_settings_is_role(variable->name))
        return sql_roles_check_setting(ddl->context, variable->name, variable->value, ddl->error);
    struct sql_context *scratch = upcalls->node.open(ddl->context->server);
    enum status status =
        upcalls->settings.set(scratch, variable->name, variable->value, ddl->error);
    return upcalls->node.close(scratch, status, ddl->error);
}

static SettingDescriptor *new_setting(struct ddl *ddl, const struct ast_variable *variable,
                                      uint32_t database_oid) {
    struct arena *arena = ddl->arena;
    SettingDescriptor *setting = ARENA_NEW(arena, SettingDescriptor);
    setting_descriptor__init(setting);
    setting->name = arena_strdup(arena, ddl->context->upcalls->settings.title(variable->name));
    setting->value = arena_strdup(arena, variable->value);
    setting->database_oid = database_oid;
    return setting;
}

enum status ddl_change_settings(struct ddl *ddl, uint32_t database_oid,
                                SettingDescriptor ***settings, size_t *count) {
    const struct ast_variable *variable = ddl->statement->global->variable;
    SettingDescriptor **kept = ARENA_ARRAY(ddl->arena, SettingDescriptor *, *count + 1);
    size_t kept_count = 0;
    TRY(sql_settings_check_privilege(ddl->context, variable->name, ddl->error));
    if (variable->value) TRY(check_setting(ddl, variable));
    for (size_t i = 0; i < *count; i++) {
        SettingDescriptor *old = (*settings)[i];
        bool named =
            strcmp(variable->name, "all") == 0 || strcasecmp(variable->name, old->name) == 0;
        if (!named || old->database_oid != database_oid)
            kept[kept_count++] = old;
        else
            TRY(sql_settings_check_privilege(ddl->context, old->name, ddl->error));
    }
    if (variable->value) kept[kept_count++] = new_setting(ddl, variable, database_oid);
    *settings = kept;
    *count = kept_count;
    return STATUS_OK;
}
