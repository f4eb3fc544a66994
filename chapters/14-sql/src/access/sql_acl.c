/* sql_acl.c - see sql_acl.h. */
#include "sql_acl.h"

#include <stdlib.h>
#include <strings.h>

#include "mem.h"
#include "sql_catalog_codec.h"

/* ---- membership ------------------------------------------------------------------------------ */

static void add_role(const struct sql_globals *globals, uint32_t oid, bool *seen,
                     struct sql_role_set *set, struct arena *arena) {
    size_t index = sql_role_index(globals, oid);
    if (index == globals->role_count || seen[index]) return;
    seen[index] = true;
    ARENA_GROW(arena, set->oids, set->count);
    set->oids[set->count++] = oid;
}

static int compare_oids(const void *left, const void *right) {
    uint32_t a = *(const uint32_t *)left, b = *(const uint32_t *)right;
    return (a > b) - (a < b);
}

/* A privilege check searches the set once for each grant. */
static void sort_if_large(struct sql_role_set *set, struct arena *arena) {
    enum { UNSORTED_MAX = 16 };
    if (set->count <= UNSORTED_MAX) return;
    uint32_t *sorted = arena_dup(arena, set->oids, set->count * sizeof(*sorted));
    qsort(sorted, set->count, sizeof(*sorted), compare_oids);
    set->sorted = sorted;
}

const struct sql_role_set *sql_roles_of(const struct sql_globals *globals, uint32_t role,
                                        bool inherited, const DatabaseDescriptor *database,
                                        struct arena *arena) {
    struct sql_role_set *set = ARENA_NEW(arena, struct sql_role_set);
    bool *seen = mem_zalloc(globals->role_count * sizeof *seen);
    add_role(globals, role, seen, set, arena);
    for (size_t i = 0; i < set->count; i++) {
        const RoleDescriptor *member = sql_role_by_oid(globals, set->oids[i]);
        if (i == 0) set->superuser = member->attributes & SQL_SUPERUSER;
        if (inherited && !(member->attributes & SQL_INHERIT)) continue;
        for (size_t m = 0; m < member->n_member_of; m++)
            add_role(globals, member->member_of[m]->role, seen, set, arena);
        if (member->oid == SQL_ROLE_MONITOR)
            add_role(globals, SQL_ROLE_READ_ALL_STATS, seen, set, arena);
        if (database && sql_database_owner(database) == member->oid)
            add_role(globals, SQL_ROLE_DATABASE_OWNER, seen, set, arena);
    }
    mem_free(seen);
    sort_if_large(set, arena);
    return set;
}

bool sql_roles_list(const struct sql_role_set *roles, uint32_t role) {
    if (roles->sorted)
        return bsearch(&role, roles->sorted, roles->count, sizeof(role), compare_oids) != NULL;
    for (size_t i = 0; i < roles->count; i++) {
        if (roles->oids[i] == role) return true;
    }
    return false;
}

bool sql_roles_include(const struct sql_role_set *roles, uint32_t role) {
    return roles->superuser || sql_roles_list(roles, role);
}

bool sql_roles_administer(const struct sql_globals *globals, const struct sql_role_set *roles,
                          uint32_t role) {
    for (size_t i = 0; i < roles->count; i++) {
        const RoleDescriptor *member = sql_role_by_oid(globals, roles->oids[i]);
        for (size_t m = 0; m < member->n_member_of; m++) {
            if (member->member_of[m]->role == role && member->member_of[m]->admin_option)
                return true;
        }
    }
    return roles->superuser;
}

/* ---- privileges ------------------------------------------------------------------------------ */

static const char *const privilege_names[] = {"INSERT",   "SELECT",     "UPDATE",  "DELETE",
                                              "TRUNCATE", "REFERENCES", "TRIGGER", "EXECUTE",
                                              "USAGE",    "CREATE",     "TEMP",    "CONNECT"};

uint32_t sql_privilege_by_name(const char *name) {
    for (size_t i = 0; i < ARRAY_LEN(privilege_names); i++) {
        if (strcasecmp(privilege_names[i], name) == 0) return 1U << i;
    }
    return strcasecmp(name, "temporary") == 0 ? SQL_PRIVILEGE_TEMPORARY : 0;
}

const char *sql_privilege_name(uint32_t privileges) {
    return privilege_names[__builtin_ctz(privileges)];
}

uint32_t sql_privileges_on(enum ast_grant_target target) {
    switch (target) {
    case AST_ON_SEQUENCE:
        return SQL_PRIVILEGE_SELECT | SQL_PRIVILEGE_UPDATE | SQL_PRIVILEGE_USAGE;
    case AST_ON_SCHEMA:
        return SQL_PRIVILEGE_USAGE | SQL_PRIVILEGE_CREATE;
    case AST_ON_FUNCTIONS:
        return SQL_PRIVILEGE_EXECUTE;
    case AST_ON_DATABASE:
        return SQL_PRIVILEGE_CREATE | SQL_PRIVILEGE_TEMPORARY | SQL_PRIVILEGE_CONNECT;
    default:
        return SQL_PRIVILEGE_INSERT | SQL_PRIVILEGE_SELECT | SQL_PRIVILEGE_UPDATE |
               SQL_PRIVILEGE_DELETE | SQL_PRIVILEGE_TRUNCATE | SQL_PRIVILEGE_REFERENCES |
               SQL_PRIVILEGE_TRIGGER;
    }
}

static uint32_t default_for_public(enum ast_grant_target target) {
    if (target == AST_ON_FUNCTIONS) return SQL_PRIVILEGE_EXECUTE;
    return target == AST_ON_DATABASE ? SQL_PRIVILEGE_TEMPORARY | SQL_PRIVILEGE_CONNECT : 0;
}

static uint32_t from_predefined_roles(enum ast_grant_target target,
                                      const struct sql_role_set *roles) {
    uint32_t held = 0;
    if (sql_roles_list(roles, SQL_ROLE_READ_ALL_DATA)) held |= SQL_PRIVILEGE_SELECT;
    if (sql_roles_list(roles, SQL_ROLE_WRITE_ALL_DATA))
        held |= SQL_PRIVILEGE_INSERT | SQL_PRIVILEGE_UPDATE | SQL_PRIVILEGE_DELETE;
    if (held != 0 && target == AST_ON_SCHEMA) return SQL_PRIVILEGE_USAGE;
    return held & sql_privileges_on(target);
}

/* ---- reading a list -------------------------------------------------------------------------- */

uint32_t sql_database_owner(const DatabaseDescriptor *database) {
    return database->acl && database->acl->owner != 0 ? database->acl->owner
                                                      : SQL_ROLE_ADMINISTRATOR;
}

enum ast_grant_target sql_acl_target(const struct sql_object *object) {
    return sql_kind(object->kind)->grant_target;
}

struct sql_acl sql_acl_of_public_schema(const DatabaseDescriptor *database, struct arena *arena) {
    static const struct sql_grant initial[] = {
        {SQL_ROLE_DATABASE_OWNER, SQL_ROLE_DATABASE_OWNER,
         SQL_PRIVILEGE_USAGE | SQL_PRIVILEGE_CREATE, 0},
        {SQL_ROLE_PUBLIC, SQL_ROLE_DATABASE_OWNER, SQL_PRIVILEGE_USAGE, 0}};
    if (database && database->public_schema) return sql_acl_unpack(database->public_schema, arena);
    return (struct sql_acl){SQL_ROLE_DATABASE_OWNER, true, initial, ARRAY_LEN(initial)};
}

uint32_t sql_acl_held(const struct sql_acl *acl, enum ast_grant_target target,
                      const struct sql_role_set *roles) {
    if (roles->superuser || (!acl->is_explicit && sql_roles_list(roles, sql_acl_owner(acl))))
        return sql_privileges_on(target);
    uint32_t held = acl->is_explicit ? 0 : default_for_public(target);
    for (uint32_t i = 0; i < acl->grant_count; i++) {
        const struct sql_grant *grant = &acl->grants[i];
        if (grant->grantee == SQL_ROLE_PUBLIC || sql_roles_list(roles, grant->grantee))
            held |= grant->privileges;
    }
    return held | from_predefined_roles(target, roles);
}

uint32_t sql_acl_grantable(const struct sql_acl *acl, enum ast_grant_target target,
                           const struct sql_role_set *roles) {
    uint32_t grantable = 0;
    if (sql_roles_include(roles, sql_acl_owner(acl))) return sql_privileges_on(target);
    for (uint32_t i = 0; i < acl->grant_count; i++) {
        if (sql_roles_list(roles, acl->grants[i].grantee)) grantable |= acl->grants[i].grantable;
    }
    return grantable;
}

bool sql_acl_mentions(const struct sql_acl *acl, uint32_t role) {
    for (uint32_t i = 0; i < acl->grant_count; i++) {
        if (acl->grants[i].grantee == role || acl->grants[i].grantor == role) return true;
    }
    return false;
}

/* ---- changing a list ------------------------------------------------------------------------- */

/* Gives the list a private copy of its grants, with room for one more. */
static struct sql_grant *copy_grants(struct sql_acl *acl, struct arena *arena) {
    struct sql_grant *grants = ARENA_ARRAY(arena, struct sql_grant, acl->grant_count + 1);
    for (uint32_t i = 0; i < acl->grant_count; i++)
        grants[i] = acl->grants[i];
    acl->grants = grants;
    return grants;
}

/* A list has at most one entry for a grantee and a grantor, and no empty entry. */
static void merge(struct sql_grant *grants, uint32_t *count, struct sql_grant grant) {
    for (uint32_t i = 0; i < *count; i++) {
        if (grants[i].grantee != grant.grantee || grants[i].grantor != grant.grantor) continue;
        grants[i].privileges |= grant.privileges;
        grants[i].grantable |= grant.grantable;
        return;
    }
    if (grant.privileges != 0) grants[(*count)++] = grant;
}

void sql_acl_grant(struct sql_acl *acl, struct sql_grant grant, struct arena *arena) {
    merge(copy_grants(acl, arena), &acl->grant_count, grant);
}

void sql_acl_make_explicit(struct sql_acl *acl, enum ast_grant_target target, struct arena *arena) {
    uint32_t owner = sql_acl_owner(acl);
    if (acl->is_explicit) return;
    acl->is_explicit = true;
    sql_acl_grant(acl, (struct sql_grant){SQL_ROLE_PUBLIC, owner, default_for_public(target), 0},
                  arena);
    sql_acl_grant(acl, (struct sql_grant){owner, owner, sql_privileges_on(target), 0}, arena);
}

/* For each grant, the privileges for which a chain of grant options leads from the owner to its
 * grantor. Starting at the owner means that a cycle of grants cannot sustain itself. */
static const uint32_t *find_supported(const struct sql_acl *acl, struct arena *arena) {
    uint32_t *supported = ARENA_ARRAY(arena, uint32_t, acl->grant_count + 1);
    uint32_t *passed_on = ARENA_ARRAY(arena, uint32_t, acl->grant_count + 1);
    for (bool grew = true; grew;) {
        grew = false;
        for (uint32_t i = 0; i < acl->grant_count; i++) {
            if (acl->grants[i].grantor == sql_acl_owner(acl)) supported[i] = UINT32_MAX;
            uint32_t options = supported[i] & acl->grants[i].grantable;
            if (options == passed_on[i]) continue;
            passed_on[i] = options;
            grew = true;
            for (uint32_t j = 0; j < acl->grant_count; j++) {
                if (acl->grants[j].grantor == acl->grants[i].grantee) supported[j] |= options;
            }
        }
    }
    return supported;
}

bool sql_acl_revoke(struct sql_acl *acl, struct sql_grant revoked, struct arena *arena) {
    struct sql_grant *grants = copy_grants(acl, arena);
    for (uint32_t i = 0; i < acl->grant_count; i++) {
        if (grants[i].grantee != revoked.grantee || grants[i].grantor != revoked.grantor) continue;
        grants[i].privileges &= ~revoked.privileges;
        grants[i].grantable &= ~revoked.grantable;
    }
    const uint32_t *supported = find_supported(acl, arena);
    bool cascaded = false;
    uint32_t kept = 0;
    for (uint32_t i = 0; i < acl->grant_count; i++) {
        cascaded |= (grants[i].privileges & ~supported[i]) != 0;
        grants[i].privileges &= supported[i];
        grants[i].grantable &= supported[i];
        if (grants[i].privileges != 0) grants[kept++] = grants[i];
    }
    acl->grant_count = kept;
    return cascaded;
}

void sql_acl_revoke_all(struct sql_acl *acl, uint32_t grantee, struct arena *arena) {
    struct sql_grant *grants = copy_grants(acl, arena);
    for (uint32_t i = 0; i < acl->grant_count; i++) {
        if (grants[i].grantee == grantee) grants[i].privileges = grants[i].grantable = 0;
    }
    (void)sql_acl_revoke(acl, (struct sql_grant){0}, arena);
}

void sql_acl_set_owner(struct sql_acl *acl, uint32_t owner, struct arena *arena) {
    struct sql_grant *grants = copy_grants(acl, arena);
    uint32_t kept = 0;
    for (uint32_t i = 0; i < acl->grant_count; i++) {
        if (grants[i].grantee == sql_acl_owner(acl)) grants[i].grantee = owner;
        if (grants[i].grantor == sql_acl_owner(acl)) grants[i].grantor = owner;
        merge(grants, &kept, grants[i]);
    }
    acl->grant_count = kept;
    acl->owner = owner == SQL_ROLE_ADMINISTRATOR ? 0 : owner;
}
