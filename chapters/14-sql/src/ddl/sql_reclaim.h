/* sql_reclaim.h - deletes the storage of dropped tables and indexes, and of abandoned loads.
 *
 * Such storage has a note in the catalog (sql_catalog_dropped). If it has fewer than 1,000 keys, an
 * ordinary transaction deletes them and the note. Otherwise:
 *
 *  1. The note is stamped with a timestamp at which the storage was already unused.
 *  2. Nothing happens until the retention period and all GC holds have passed that timestamp, since
 *     older snapshots may still read the storage. No snapshot reads an abandoned load.
 *  3. Each range removes its part with one range deletion (mvcc_clear.h). Then the note is deleted.
 *
 * The undo of an index build spares open writers, which may still add entries or validate their
 * keys. So an index is stamped whatever its size while such writers may exist, and step 2 also
 * waits for those that began before the stamp.
 *
 * Any node may repeat any step.
 *
 * On a coroutine. */
#ifndef CAIRN_SQL_RECLAIM_H
#define CAIRN_SQL_RECLAIM_H

#include "sql_catalog_store.h"
#include "sql_server_options.h"

/* Embedded in its owner. */
struct sql_reclaim {
    const struct sql_server_options *options;
    struct counter *rows, *ranges;
    struct sql_catalog_name clearing; /* the note of step 3; zero: none */
    struct buf resume;                /* its next range begins here */
    /* Sets *began to a lower bound for the start of the cluster's open READ COMMITTED writers, or
     * to HLC_MAX if there is none. May suspend. The owner may set it; NULL: there never is one. */
    enum status (*find_oldest_writer)(void *arg, hlc_timestamp *began);
    void *arg;
};

void sql_reclaim_init(struct sql_reclaim *reclaim, const struct sql_server_options *options);
void sql_reclaim_deinit(struct sql_reclaim *reclaim);
/* Does one bounded step, and pauses if it was a large one. NOT_FOUND: there is no note. BUSY: all
 * notes have to wait. After any other failure, try again later. */
enum status sql_reclaim_step(struct sql_reclaim *reclaim) MUST_CHECK;

#endif
