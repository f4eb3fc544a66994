/* sql_login.c - see sql_login.h. */
#include "sql_login.h"

#include <stdio.h>

#include "calendar.h"
#include "cluster_time.h"
#include "sql_acl.h"

static void describe(const struct sql_globals *globals, const RoleDescriptor *role, int64_t now_us,
                     struct sql_login *out) {
    struct arena arena;
    arena_init(&arena, 0);
    const struct sql_role_set *roles = sql_roles_of(globals, role->oid, true, NULL, &arena);
    *out = (struct sql_login){.oid = role->oid,
                              .can_login = role->attributes & SQL_LOGIN,
                              .superuser = roles->superuser,
                              .reads_keys = sql_roles_include(roles, SQL_ROLE_READ_ALL_KEYS),
                              .writes_keys = sql_roles_include(roles, SQL_ROLE_WRITE_ALL_KEYS),
                              .monitors = sql_roles_include(roles, SQL_ROLE_MONITOR)};
    if (!role->expires || now_us < role->valid_until_us)
        snprintf(out->verifier, sizeof out->verifier, "%s", role->verifier);
    arena_deinit(&arena);
}

enum status sql_login_find(struct sql_server *server, const struct request *request,
                           const char *name, struct sql_login *out, struct error *error) {
    struct sql_globals *globals = NULL;
    struct sql_error why = {0};
    *out = (struct sql_login){0};
    enum status status = sql_globals_get(server, request, SQL_GLOBALS_MAX_AGE_NS, &globals, &why);
    /* A role that was just created on another node can log in at once. */
    if (status == STATUS_OK && !sql_role_by_name(globals, name))
        status = sql_globals_get(server, request, 0, &globals, &why);
    const RoleDescriptor *role = status == STATUS_OK ? sql_role_by_name(globals, name) : NULL;
    uint64_t now_ns = cluster_time_now_ns(server->options.tickets, server->options.env);
    int64_t unix_us = (int64_t)(now_ns / NS_PER_US);
    if (role) describe(globals, role, unix_us + CALENDAR_UNIX_EPOCH * US_PER_DAY, out);
    sql_globals_release(globals);
    if (status != STATUS_OK) return error_set(error, status, "%s", why.message);
    return out->oid != 0 ? STATUS_OK
                         : error_set(error, STATUS_NOT_FOUND, "the role does not exist");
}

uint64_t sql_login_revocations(const struct sql_server *server) {
    return server->globals.revocations;
}
