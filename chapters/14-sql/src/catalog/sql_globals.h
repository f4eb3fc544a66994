/* sql_globals.h - databases and roles: the catalog objects that belong to no database.
 *
 * They are few and change rarely, so each node caches an immutable snapshot of all of them and
 * validates it by reading the version, a unique number that every change replaces. Writers lock the
 * version, so they run one at a time. But a role that may not administer other roles must not block
 * the administrators. Its transaction takes the lock only for the commit, which fails if a database
 * or role has changed meanwhile. A transaction that holds the lock reads no rows again: it derives
 * each of its snapshots from the previous one and its own writes.
 *
 * Database 0 and the predefined roles are in every snapshot, whether or not they have a row.
 *
 * The database "postgres" is in the snapshot of an empty cluster at feature level 9, and the first
 * change stores it together with database 0. Nothing is stored earlier, so that the cluster can
 * still take a restore. In a cluster that began without it, the name means database 0 for good.
 *
 * Functions that return a status may suspend. */
#ifndef CAIRN_SQL_GLOBALS_H
#define CAIRN_SQL_GLOBALS_H

#include "sql_catalog.pb-c.h"
#include "sql_context.h"

#define SQL_DEFAULT_DATABASE "cairn"
#define SQL_POSTGRES_DATABASE "postgres"
enum { SQL_POSTGRES_DATABASE_ID = 100 }; /* reserved, so no other object has it */
/* How long a node may use its snapshot for privilege checks without validating it. */
#define SQL_GLOBALS_MAX_AGE_NS (1 * NS_PER_S)

/* The version while a backup is being restored. The other rows are incomplete, and ignored. */
#define SQL_GLOBALS_RESTORING UINT64_MAX

enum { SQL_DATABASES_MAX = 1000, SQL_ROLES_MAX = 10000 };

/* OIDs of the predefined roles; PostgreSQL's, where it has the role. */
enum {
    SQL_ROLE_PUBLIC = 0,
    SQL_ROLE_ADMINISTRATOR = 10,
    SQL_ROLE_MONITOR = 3373,
    SQL_ROLE_READ_ALL_STATS = 3375,
    SQL_ROLE_SIGNAL_BACKEND = 4200,
    SQL_ROLE_DATABASE_OWNER = 6171,
    SQL_ROLE_READ_ALL_DATA = 6181,
    SQL_ROLE_WRITE_ALL_DATA = 6182,
    SQL_ROLE_READ_ALL_KEYS = 9001,
    SQL_ROLE_WRITE_ALL_KEYS = 9002,
    SQL_ROLE_FIRST_CREATED = 16384
};

/* The bits are stored. */
enum sql_role_attribute {
    SQL_SUPERUSER = 1 << 0,
    SQL_INHERIT = 1 << 1,
    SQL_CREATEROLE = 1 << 2,
    SQL_CREATEDB = 1 << 3,
    SQL_LOGIN = 1 << 4,
    SQL_REPLICATION = 1 << 5,
    SQL_BYPASSRLS = 1 << 6,
    SQL_ALL_ATTRIBUTES = (1 << 7) - 1
};

struct sql_globals {
    unsigned references;
    struct sql_globals_memory *memory;    /* of the descriptors; later snapshots may share it */
    uint64_t version;                     /* 0: nothing is stored yet */
    hlc_timestamp seen_at;                /* when it was first read as committed; 0: not yet */
    const DatabaseDescriptor **databases; /* by id, including those that are being dropped */
    size_t database_count;
    const RoleDescriptor **roles;         /* by OID */
    const RoleDescriptor **roles_by_name; /* the same ones */
    size_t role_count;
    /* The snapshot of `next_version` is this one plus the writes after `next_since` of the
     * transaction that wrote that version. 0: no such transaction is known. */
    uint64_t next_version;
    txn_savepoint_id next_since;
    txn_savepoint_id made_at; /* if its transaction had written `version`: that one's position */
};

/* ---- reading --------------------------------------------------------------------------------- */

/* Replaces *held (which may be NULL) by a snapshot that was current at most `max_age_ns` ago.
 * Leaves it unchanged on failure. */
enum status sql_globals_get(struct sql_server *server, const struct request *request,
                            uint64_t max_age_ns, struct sql_globals **held,
                            struct sql_error *error) MUST_CHECK;
void sql_globals_release(struct sql_globals *globals); /* NULL is allowed */
/* As sql_globals_get, for context->identity.globals, which includes the changes of the session's
 * transaction. Pointers into the previous snapshot become invalid. */
enum status sql_globals_refresh(struct sql_context *context, uint64_t max_age_ns,
                                struct sql_error *error) MUST_CHECK;

/* Replaces *held (which may be NULL) by what `txn` sees. */
enum status sql_globals_read(const struct sql_server *server, struct txn *txn,
                             struct sql_globals **held, struct sql_error *error) MUST_CHECK;

/* Fails with 57P03 while the cluster is being restored from a backup. */
enum status sql_globals_check_restored(const struct sql_globals *globals,
                                       struct sql_error *error) MUST_CHECK;

/* For the next minute, validates the node's snapshot in the background before it gets too old. */
void sql_globals_prefetch(struct sql_server *server);

/* These return NULL if there is none. A dropped database is not found; an alias finds database
 * 0. */
const DatabaseDescriptor *sql_database_by_id(const struct sql_globals *globals, uint64_t id);
const DatabaseDescriptor *sql_database_by_name(const struct sql_globals *globals, const char *name);
const RoleDescriptor *sql_role_by_oid(const struct sql_globals *globals, uint32_t oid);
const RoleDescriptor *sql_role_by_name(const struct sql_globals *globals, const char *name);
/* The role's index in `roles`, or role_count. */
size_t sql_role_index(const struct sql_globals *globals, uint32_t oid);
/* Is this one of the names that every cluster has? Without a row, it means database 0. */
bool sql_database_is_built_in(const char *name);
static inline uint32_t sql_database_oid(uint64_t id) { return id == 0 ? 5 : sql_table_oid(id); }

/* Makes the commit of `txn` depend on the object's row. NOT_FOUND, with `error` unchanged, if the
 * object has been dropped. */
enum status sql_globals_keep_database(struct txn *txn, uint64_t id,
                                      struct sql_error *error) MUST_CHECK;
enum status sql_globals_keep_role(struct txn *txn, uint32_t oid,
                                  struct sql_error *error) MUST_CHECK;
/* Sets *dropped if sql_globals_note_dropped has recorded a database of this name. */
enum status sql_globals_was_dropped(struct txn *txn, const char *name, bool *dropped,
                                    struct sql_error *error) MUST_CHECK;

/* ---- changing -------------------------------------------------------------------------------- */

/* Precedes every change: locks and replaces the version, and replaces *held by what `txn` sees.
 * Changes appear in a snapshot only after the next call. */
enum status sql_globals_lock(struct sql_server *server, struct txn *txn, struct sql_globals **held,
                             struct sql_error *error) MUST_CHECK;
/* As sql_globals_lock, for the session's transaction and snapshot. If the role may not administer
 * other roles, the lock is deferred to sql_globals_before_commit. */
enum status sql_globals_begin_change(struct sql_context *context,
                                     struct sql_error *error) MUST_CHECK;
/* Takes the lock on the version, if sql_globals_begin_change has deferred it. Otherwise gives the
 * session the snapshot that the commit will make current. */
enum status sql_globals_before_commit(struct sql_context *context,
                                      struct sql_error *error) MUST_CHECK;
/* Call after a transaction that may have changed databases or roles. Makes the node's next reader
 * validate the cached snapshot. */
void sql_globals_expire(struct sql_server *server);
/* Call after any node has committed a loss of rights. Expires this node's caches of roles and
 * grants, except for readers that accept any age (UINT64_MAX). */
void sql_globals_note_revocation(struct sql_server *server);

enum status sql_globals_put_database(struct txn *txn, const DatabaseDescriptor *database,
                                     struct sql_error *error) MUST_CHECK;
enum status sql_globals_delete_database(struct txn *txn, uint64_t id,
                                        struct sql_error *error) MUST_CHECK;
enum status sql_globals_note_dropped(struct txn *txn, const char *name,
                                     struct sql_error *error) MUST_CHECK;
enum status sql_globals_put_role(struct txn *txn, const RoleDescriptor *role,
                                 struct sql_error *error) MUST_CHECK;
enum status sql_globals_delete_role(struct txn *txn, uint32_t oid,
                                    struct sql_error *error) MUST_CHECK;

#endif
