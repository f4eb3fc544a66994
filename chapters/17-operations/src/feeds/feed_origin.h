/* feed_origin.h - recognizes a position from before a restore or a recovery.
 *
 * Such a position belongs to another history: its consumer may have seen changes that this cluster
 * has lost. Both events leave a version under the catalog keys `table 0 | 31`. A restore writes its
 * record there. A recovery deletes a key that never exists, so only a reader of changes sees it.
 * The versions can be garbage collected, but then older positions are refused anyway.
 *
 * On the session's coroutine; may suspend. */
#ifndef CAIRN_FEED_ORIGIN_H
#define CAIRN_FEED_ORIGIN_H

#include "feed_cursor.h"
#include "sql_catalog_keys.h"
#include "sql_context.h"

#define FEED_ORIGIN_START SQL_CATALOG_PREFIX(KEY_RESTORE)
#define FEED_RECOVERY_KEY SQL_CATALOG_KEY(KEY_RESTORE, 1)
#define FEED_ORIGIN_END SQL_CATALOG_PREFIX(KEY_RESTORE + 1)

/* If the cursor predates a restore or a recovery, replaces it with an initial scan, at `until` or
 * else now. Fails with 72000 (snapshot too old) if `until` predates that event too, or if the
 * cursor's versions have been garbage collected. */
enum status feed_origin_check(struct sql_context *context, struct feed_cursor *cursor,
                              hlc_timestamp until, struct arena *arena,
                              struct sql_error *error) MUST_CHECK;

#endif
