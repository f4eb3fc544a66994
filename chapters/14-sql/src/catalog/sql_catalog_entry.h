/* sql_catalog_entry.h - a descriptor in a node's memory, and the time for which it is known
 * to be valid. sql_catalog_store.c keeps the cache of these entries.
 *
 * Schema changes are not broadcast. Instead a transaction sends each range the timestamp up to
 * which its descriptors are known to be valid. The range compares that with its fence, the
 * timestamp of the table's last schema change (mvcc_fence.h). Nothing here suspends. */
#ifndef CAIRN_SQL_CATALOG_ENTRY_H
#define CAIRN_SQL_CATALOG_ENTRY_H

#include <uthash.h>

#include "sql_catalog_store.h"

enum entry_state {
    ENTRY_PRIVATE, /* only for those who have pinned it */
    ENTRY_CACHED,
    ENTRY_SUPERSEDED /* by a copy that differs in its statistics at most */
};

/* Lets a transaction reuse an entry that was never in the cache. */
struct catalog_copy {
    struct slice stored;    /* the encoded descriptor; empty for other entries */
    uint64_t generation;    /* of the view at the last validated read, */
    hlc_timestamp snapshot; /* and that read's timestamp; 0: there was none */
};

/* Lives while somebody has pinned it or the cache holds it. */
struct sql_catalog_entry {
    struct sql_object *object; /* in `arena` */
    hlc_timestamp from, until; /* the descriptor is known to be valid in [from, until] */

    UT_hash_handle by_id, by_name; /* in the cache */
    enum entry_state state;
    uint64_t statistics_hash; /* hash of the row that the statistics came from; 0: none */
    unsigned references;
    uint64_t confirmed_ns; /* `until` was issued after this time */
    bool maybe_stale;      /* read below the cache's changed_at: not used beyond `until` */
    struct sql_catalog_unlocked unlocked;
    struct catalog_copy copy;
    struct arena arena;
};

/* May the view's transaction use this entry instead of reading the catalog? */
bool catalog_entry_is_usable(const struct sql_catalog_view *view,
                             const struct sql_catalog_entry *entry);
/* Records that the transaction uses the entry. From now on the transaction fails if the entry is
 * out of date. */
void catalog_entry_expect(struct txn *txn, const struct sql_catalog_entry *entry);
/* Call when the view's transaction has ended, whether or not it committed. Updates the entries that
 * the transaction used, and the cache. */
void catalog_learn(const struct sql_catalog_view *view);

#endif
