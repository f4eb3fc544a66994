/* sql_catalog_internal.h - shared by the files that implement sql_catalog_store.h, which describes
 * the keys. None of these functions suspends. */
#ifndef CAIRN_SQL_CATALOG_INTERNAL_H
#define CAIRN_SQL_CATALOG_INTERNAL_H

#include "sql_catalog_store.h"

/* The length of the prefix that the keys of all rows of a table share. */
enum { TABLE_PREFIX_BYTES = 8 };

/* See sql_catalog_expiry.h. */
struct catalog_expiry {
    hlc_timestamp changed_at; /* no change that the node knows of is later */
    hlc_timestamp polled_at;  /* the node knows all changes up to here; 0: it has not polled yet */
    uint64_t polled_ns;
};

/* See sql_catalog_probe.h. */
enum { CATALOG_PROBES = 4096 };
struct catalog_probe {
    uint64_t hash; /* of the name's key */
    hlc_timestamp read_at;
    uint32_t slots;
};

struct sql_catalog_cache {
    struct sql_catalog_entry *ids, *names; /* two hash tables of the same entries */
    hlc_timestamp changed_at;              /* when this node last made or noticed a schema change */
    struct buf key;                        /* scratch */
    struct env *env;
    const struct feature_gate *features; /* for sql_dependents.h */
    uint64_t idle_max_ns; /* an entry that was not confirmed for so long is read again */
    struct catalog_expiry expiry;
    struct catalog_probe probes[CATALOG_PROBES];
};

/* Each appends a key, or a prefix of keys. */
void catalog_put_names_prefix(struct buf *out, uint64_t database_id);
void catalog_put_name_key(struct buf *out, uint64_t database_id, const char *schema,
                          const char *name);
/* The result borrows `out`. */
struct slice catalog_table_prefix(const struct sql_object *object, uint8_t out[TABLE_PREFIX_BYTES]);
struct sql_catalog_name catalog_decode_name(struct slice value);

/* Raises the table's fence (mvcc_fence.h), so that transactions with an older descriptor fail. Also
 * evicts the table from this node's cache when the transaction ends. */
void catalog_raise_fence(struct sql_catalog_view *view, const struct sql_object *object,
                         hlc_timestamp spares_since);
/* Evicts what is cached under the name when the transaction ends. It may be a table that another
 * node has dropped or renamed. */
void catalog_evict_name(struct sql_catalog_view *view, const char *schema, const char *name);
/* Evicts every descriptor that the view's transaction has used. */
void catalog_evict_used(const struct sql_catalog_view *view);
/* Evicts a cached descriptor that is older than `now`. */
void catalog_forget_older(struct sql_catalog_cache *cache, const struct sql_object *now);
/* Decodes a value of KEY_STATISTICS. Only the ID, columns and row count of *out may be used.
 * Returns CORRUPT if the bytes are malformed. */
enum status catalog_decode_statistics(struct slice bytes, struct arena *arena,
                                      struct sql_table *out, struct sql_error *error) MUST_CHECK;

/* Whether the table's storage has no key in the snapshot, and none that the view's transaction has
 * written. If so, the commit validates that it is still empty. Unlike the others, it suspends. */
enum status catalog_storage_is_empty(struct sql_catalog_view *view, const struct sql_table *table,
                                     bool *empty, struct sql_error *error) MUST_CHECK;

/* These three are in sql_catalog_expiry.c. Records in view->pins that a name was not found. */
void catalog_note_miss(const struct sql_catalog_view *view, const char *schema, const char *name);
/* Records that the transaction has written a name or its descriptor, and writes the marker for
 * other nodes unless the change concerns only this session. */
enum status catalog_note_change(struct sql_catalog_view *view, const char *schema, const char *name,
                                struct sql_error *error) MUST_CHECK;
/* Call when the view's transaction has ended: invalidates the lookups that its changes affect. */
void catalog_expire(struct sql_catalog_view *view);

/* Call when the search path has found `name` in `schema`. If that is an owner's path, fails with
 * 0A000 if the caller's leads to another schema. May suspend. */
enum status catalog_check_caller(const struct sql_catalog_view *view, const char *schema,
                                 const char *name, struct sql_error *error) MUST_CHECK;

/* As sql_catalog_view_catch_up, but also for a transaction whose snapshot cannot be old. */
enum status catalog_renew(struct sql_catalog_view *view, const struct sql_catalog_pins *pins,
                          bool *moved, struct sql_error *error) MUST_CHECK;

#endif
