/* sql_holds.h - GC holds: catalog rows that keep old versions beyond the retention period.
 *
 *   table 0 | KEY_HOLD | name  ->  timestamp (u64le) | expiry (u64le) | the owner's details
 *
 * While a hold has not expired, no range raises its GC threshold above the hold's timestamp. Holds
 * are cluster-wide because a range-local one would not survive a merge. Two limits apply:
 *
 *  1. Nodes cache the holds for an eighth of the retention period. A new hold is certain to take
 *     effect only if its timestamp is younger than half of that period, or is already held.
 *  2. A node whose disk is nearly full ignores holds.
 *
 * In either case a reader fails with CONFLICT; it never sees incomplete data.
 *
 * Functions that take a transaction
 * follow the conventions of txn.h. (CockroachDB calls holds protected timestamps.) */
#ifndef CAIRN_SQL_HOLDS_H
#define CAIRN_SQL_HOLDS_H

#include <inttypes.h>

#include "sql_catalog_keys.h"
#include "txn.h"

#define SQL_FEED_HOLD_KIND "feed/"
/* A printf format, given a database's ID, for the name prefix of the holds of its change feeds. */
#define SQL_FEED_HOLD_PREFIX SQL_FEED_HOLD_KIND "%" PRIu64 "/"

struct sql_hold {
    const char *name; /* "kind/instance" */
    hlc_timestamp timestamp;
    hlc_timestamp expiry; /* by the cluster's clock: a ticket plus hlc_from_wall(duration_ns) */
    struct slice details;
};

/* Appends the hold's row, for clients that write it without a transaction. */
void sql_hold_encode(const struct sql_hold *hold, struct buf *key, struct buf *value);
/* Creates or replaces a hold. */
enum status sql_hold_put(struct txn *txn, const struct sql_hold *hold,
                         struct error *error) MUST_CHECK;
enum status sql_hold_delete(struct txn *txn, const char *name, struct error *error) MUST_CHECK;
/* Both functions also return expired holds, and allocate in `arena`. sql_hold_get returns
 * NOT_FOUND, without setting `error`, if there is no such hold. */
enum status sql_hold_get(struct txn *txn, const char *name, struct arena *arena,
                         struct sql_hold *out, struct error *error) MUST_CHECK;
enum status sql_holds_list(struct txn *txn, struct arena *arena, struct sql_hold **holds,
                           size_t *count, struct error *error) MUST_CHECK;
/* The smallest timestamp of the unexpired holds; HLC_MAX if there is none. */
enum status sql_holds_oldest(struct txn *txn, hlc_timestamp *out, struct error *error) MUST_CHECK;

#endif
