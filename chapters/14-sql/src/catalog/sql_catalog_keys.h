/* sql_catalog_keys.h - every kind of key in the catalog: table 0 | kind | the rest. */
#ifndef CAIRN_SQL_CATALOG_KEYS_H
#define CAIRN_SQL_CATALOG_KEYS_H

#include "codec.h"

/* The phase in which a restore writes a key. The order ensures that no row is restored before a row
 * that it refers to. */
enum restore_phase {
    RESTORE_DATA,
    RESTORE_CATALOG,
    RESTORE_FINISH, /* keys that start jobs and admit sessions */
    RESTORE_NEVER
};

/* The numbers are stored. Each comment gives the rest of the key, and then the value or the header
 * that describes the value. */
#define SQL_KEY_KINDS(X)                                                                           \
    X(KEY_LAST_ID, 1, RESTORE_CATALOG)       /* the last table ID given out */                     \
    X(KEY_NAME, 2, RESTORE_CATALOG)          /* schema | name: the ID of a table or index */       \
    X(KEY_DROPPED, 3, RESTORE_NEVER)         /* storage | index: keys to be deleted */             \
    X(KEY_TABLE, 4, RESTORE_CATALOG)         /* id: a descriptor (sql_catalog.proto) */            \
    X(KEY_STATISTICS, 5, RESTORE_CATALOG)    /* id: its copy with newer statistics */              \
    X(KEY_PLACEMENT, 6, RESTORE_CATALOG)     /* id: sql_placement.h */                             \
    X(KEY_DEPENDENTS, 7, RESTORE_CATALOG)    /* id | n: a marker for a new dependent object */     \
    X(KEY_LAST_STORAGE, 8, RESTORE_CATALOG)  /* the last storage ID */                             \
    X(KEY_JOB, 10, RESTORE_FINISH)           /* id: sql_job.h */                                   \
    X(KEY_ADVISORY, 11, RESTORE_NEVER)       /* class | key: an advisory or table lock */          \
    X(KEY_NEEDED_BY, 12, RESTORE_NEVER)      /* id | dependent id: sql_dependents.h */             \
    X(KEY_SCOPED_NAME, 20, RESTORE_CATALOG)  /* database | schema | name: unless database 0 */     \
    X(KEY_DATABASE, 21, RESTORE_CATALOG)     /* id: a DatabaseDescriptor */                        \
    X(KEY_ROLE, 22, RESTORE_CATALOG)         /* oid: a RoleDescriptor */                           \
    X(KEY_VERSION, 23, RESTORE_FINISH)       /* 0: the version of all databases and roles */       \
    X(KEY_DROPPED_NAME, 24, RESTORE_CATALOG) /* name: this database was dropped */                 \
    X(KEY_HOLD, 30, RESTORE_NEVER)           /* name: sql_holds.h; feeds are restored */           \
    X(KEY_RESTORE, 31, RESTORE_NEVER)        /* 0: the record of a restore */

#define SQL_KEY_KIND(name, number, phase) name = (number),
enum sql_key_kind { SQL_KEY_KINDS(SQL_KEY_KIND) };
#undef SQL_KEY_KIND

enum { SQL_CATALOG_TABLE_ID = 0 };
/* The first key that is not the catalog's: table 1. */
#define SQL_CATALOG_END SLICE_LITERAL("\0\0\0\0\0\0\0\1")
/* Its value is the last table ID given out, u64le; without it, SQL_RESERVED_ID_MAX. */
#define SQL_CATALOG_LAST_ID_KEY SQL_CATALOG_PREFIX(KEY_LAST_ID)
enum { SQL_RESERVED_ID_MAX = 100 };
/* The largest ID of a descriptor, database or role. The OIDs of a larger ID would not fit in 32
 * bits. */
enum { SQL_CATALOG_ID_MAX = (1 << 24) - 65 };
/* The key of the last ID given to replacement storage. Such IDs are at least SQL_STORAGE_ID_MIN,
 * which is above all other IDs, and below SQL_STORAGE_ID_LIMIT. */
#define SQL_CATALOG_LAST_STORAGE_KEY SQL_CATALOG_PREFIX(KEY_LAST_STORAGE)
#define SQL_STORAGE_ID_MIN (UINT64_C(1) << 24)
#define SQL_STORAGE_ID_LIMIT (UINT64_C(1) << 56)

/* Whether there is an index of dependents (sql_dependents.h). */
#define SQL_DEPENDENTS_STATE_KEY SQL_CATALOG_KEY(KEY_NEEDED_BY, 0)

enum { SQL_CATALOG_PREFIX_BYTES = 16, SQL_CATALOG_KEY_BYTES = 24 };

static inline struct slice sql_catalog_key(uint8_t out[SQL_CATALOG_KEY_BYTES], uint64_t kind,
                                           uint64_t id) {
    store_u64be(out, SQL_CATALOG_TABLE_ID);
    store_u64be(out + sizeof(uint64_t), kind);
    store_u64be(out + SQL_CATALOG_PREFIX_BYTES, id);
    return slice_of(out, SQL_CATALOG_KEY_BYTES);
}

/* These slices are valid until the end of the enclosing block. */
#define SQL_CATALOG_KEY(kind, id) sql_catalog_key((uint8_t[SQL_CATALOG_KEY_BYTES]){0}, kind, id)
#define SQL_CATALOG_PREFIX(kind) slice_of(SQL_CATALOG_KEY(kind, 0).data, SQL_CATALOG_PREFIX_BYTES)
/* Initializes the span of a struct txn_scan to all keys of a kind. */
#define SQL_CATALOG_SPAN(kind)                                                                     \
    .start = SQL_CATALOG_PREFIX(kind), .end = SQL_CATALOG_PREFIX((kind) + 1)

#endif
