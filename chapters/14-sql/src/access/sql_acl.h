/* sql_acl.h - role membership and access control lists, by PostgreSQL's rules (its manual, 5.7 and
 * 22.3). Pure; results live in the arena. */
#ifndef CAIRN_SQL_ACL_H
#define CAIRN_SQL_ACL_H

#include "sql_ast_access.h"
#include "sql_globals.h"

/* A role, followed by the roles of which it is a direct or indirect member. */
struct sql_role_set {
    uint32_t *oids; /* none if the role has been dropped */
    size_t count;
    bool superuser;         /* whether oids[0] is a superuser */
    const uint32_t *sorted; /* the same OIDs in ascending order; may be NULL */
};

/* Returns `role` and the roles of which it is a member. With `inherited`, includes only those whose
 * privileges it has without SET ROLE. The owner of `database`, which may be NULL, is a member of
 * pg_database_owner. */
const struct sql_role_set *sql_roles_of(const struct sql_globals *globals, uint32_t role,
                                        bool inherited, const DatabaseDescriptor *database,
                                        struct arena *arena);
/* Is `role` in the set? Always true for the set of a superuser. */
bool sql_roles_include(const struct sql_role_set *roles, uint32_t role);
/* Is `role` in the set? A superuser gets no special treatment. */
bool sql_roles_list(const struct sql_role_set *roles, uint32_t role);
/* Does any role of the set hold `role` WITH ADMIN OPTION? */
bool sql_roles_administer(const struct sql_globals *globals, const struct sql_role_set *roles,
                          uint32_t role);

/* Returns the bit of the named privilege, ignoring case; 0 if there is no such privilege. */
uint32_t sql_privilege_by_name(const char *name);
/* Returns the name, such as "SELECT", of the lowest bit that is set. */
const char *sql_privilege_name(uint32_t privileges);
uint32_t sql_privileges_on(enum ast_grant_target target);

static inline uint32_t sql_acl_owner(const struct sql_acl *acl) {
    return acl->owner != 0 ? acl->owner : SQL_ROLE_ADMINISTRATOR;
}
uint32_t sql_database_owner(const DatabaseDescriptor *database);
enum ast_grant_target sql_acl_target(const struct sql_object *object);
/* Returns the access control list of the database's schema public. If `database` is NULL, returns
 * the list that a new database has. */
struct sql_acl sql_acl_of_public_schema(const DatabaseDescriptor *database, struct arena *arena);

/* The privileges that the roles hold together, and those that they may grant. */
uint32_t sql_acl_held(const struct sql_acl *acl, enum ast_grant_target target,
                      const struct sql_role_set *roles);
uint32_t sql_acl_grantable(const struct sql_acl *acl, enum ast_grant_target target,
                           const struct sql_role_set *roles);
/* Is the role a grantor or a grantee? */
bool sql_acl_mentions(const struct sql_acl *acl, uint32_t role);

/* Replaces the default privileges by the grants that they stand for. */
void sql_acl_make_explicit(struct sql_acl *acl, enum ast_grant_target target, struct arena *arena);
/* Both functions need a list that sql_acl_make_explicit has prepared. sql_acl_revoke also removes
 * the grants that depended on a revoked grant option, and returns whether there were any. */
void sql_acl_grant(struct sql_acl *acl, struct sql_grant grant, struct arena *arena);
bool sql_acl_revoke(struct sql_acl *acl, struct sql_grant revoked, struct arena *arena);
/* Revokes what any grantor has given to the role, and what depended on that. */
void sql_acl_revoke_all(struct sql_acl *acl, uint32_t grantee, struct arena *arena);
/* The new owner takes the old one's place in all grants. */
void sql_acl_set_owner(struct sql_acl *acl, uint32_t owner, struct arena *arena);

#endif
