/* sql_rights.h - what a role may do with an object at one moment, and a session's cache of that.
 *
 * The memberships, the object and its schema are all read at the same timestamp. An answer is kept
 * until the version of the globals changes, as it does with every grant and owner. An answer for
 * the present also expires with the catalog (sql_catalog_expiry.h).
 *
 * The caller has refreshed context->identity.globals. */
#ifndef CAIRN_SQL_RIGHTS_H
#define CAIRN_SQL_RIGHTS_H

#include "sql_roles.h"

enum sql_rights_moment {
    SQL_AT_PRESENT,
    SQL_AT_SNAPSHOT,   /* the read timestamp of the session's transaction */
    SQL_IN_TRANSACTION /* the same, with the transaction's own changes */
};

/* In place of an object's ID: the schema that has the name of the current role. */
enum { SQL_USER_SCHEMA_ID = 0 };
/* Beside enum sql_privilege: the role may do what the owner may. */
enum { SQL_RIGHT_OF_OWNER = 1 << 30 };

struct sql_rights_key {
    uint64_t id;
    uint32_t role;
    enum sql_rights_moment moment;
};

/* An object that does not exist counts as a table of the administrator, without grants. */
struct sql_object_rights {
    uint64_t version;    /* of the descriptor; 0: there is none */
    uint64_t definition; /* a hash of its storage, columns, query and functions */
    uint32_t owner;
    uint32_t held; /* INSERT on a sequence is the right to fill its identity column */
    bool uses_schema;
};

/* A cached answer is not used if its descriptor is older than `min_version`. May suspend, and may
 * refresh context->identity.globals. */
enum status sql_rights_find(struct sql_context *context, struct sql_rights_key key,
                            uint64_t min_version, struct sql_object_rights *out,
                            struct sql_error *error) MUST_CHECK;
/* Those of the current role at any time in the past. They are not cached. May suspend. */
enum status sql_rights_read_at(struct sql_context *context, uint64_t id, hlc_timestamp timestamp,
                               struct sql_object_rights *out, struct sql_error *error) MUST_CHECK;
/* Empties the cache. */
void sql_rights_forget(struct sql_context *context);

/* sql_access_schema_acl, as `txn` and `globals` see it. May suspend. */
enum status sql_rights_schema_acl(const struct sql_context *context, struct txn *txn,
                                  const struct sql_globals *globals, const char *schema,
                                  struct arena *arena, struct sql_acl *out,
                                  struct sql_error *error) MUST_CHECK;

#endif
