/* sql_catalog_entry.c - when a cached descriptor may be used, and what its use teaches the node. */
#include "sql_catalog_entry.h"

#include "sql_catalog_internal.h"
#include "txn_fence.h"
#include "txn_history.h"

/* Does the entry describe the table as the view's transaction must see it, unless a range objects
 * later? */
static bool fits_transaction(const struct sql_catalog_view *view,
                             const struct sql_catalog_entry *entry) {
    hlc_timestamp snapshot = txn_read_timestamp(view->txn);
    if (txn_is_historical(view->txn)) return entry->from <= snapshot && snapshot <= entry->until;
    return !view->changed && (snapshot == 0 || snapshot >= entry->from);
}

bool catalog_entry_is_usable(const struct sql_catalog_view *view,
                             const struct sql_catalog_entry *entry) {
    hlc_timestamp snapshot = txn_read_timestamp(view->txn);
    if (entry->maybe_stale && (snapshot == 0 || snapshot > entry->until)) return false;
    return entry->state != ENTRY_PRIVATE && fits_transaction(view, entry);
}

void catalog_entry_expect(struct txn *txn, const struct sql_catalog_entry *entry) {
    uint8_t bytes[TABLE_PREFIX_BYTES];
    struct slice prefix = catalog_table_prefix(entry->object, bytes);
    txn_expect_version(txn, prefix, entry->object->version, entry->until);
}

/* Up to when the transaction knows the entry to be valid; 0 if it went on to another version. */
static hlc_timestamp confirmed_until(const struct txn *txn, const struct sql_catalog_entry *entry) {
    uint8_t bytes[TABLE_PREFIX_BYTES];
    return txn_version_since(txn, catalog_table_prefix(entry->object, bytes),
                             entry->object->version);
}

static void set_until(const struct sql_catalog_view *view, struct sql_catalog_entry *entry,
                      hlc_timestamp until) {
    entry->until = until;
    if (view->began_ns > entry->confirmed_ns) entry->confirmed_ns = view->began_ns;
}

void catalog_learn(const struct sql_catalog_view *view) {
    if (view->changed || txn_is_outdated(view->txn)) {
        catalog_evict_used(view);
        return;
    }
    for (size_t i = 0; i < view->used.count; i++) {
        struct sql_catalog_entry *entry = view->used.entries[i];
        hlc_timestamp confirmed = confirmed_until(view->txn, entry);
        if (confirmed > entry->until) set_until(view, entry, confirmed);
    }
}

/* ---- table locks ----------------------------------------------------------------------------- */

struct sql_catalog_unlocked *sql_catalog_view_unlocked(const struct sql_catalog_view *view,
                                                       const struct sql_table *table) {
    for (size_t i = view->used.count; i > 0; i--) {
        struct sql_catalog_entry *entry = view->used.entries[i - 1];
        if (entry->object == &table->object) return &entry->unlocked;
    }
    return NULL;
}

bool sql_catalog_view_reloaded(const struct sql_catalog_view *view, uint64_t id,
                               hlc_timestamp moment) {
    for (size_t i = 0; i < view->used.count; i++) {
        const struct sql_catalog_entry *entry = view->used.entries[i];
        if (entry->object->id == id && entry->from > moment) return true;
    }
    return false;
}
