/* restore_filter.h - decides which keys of a backup are restored, and in which phase.
 *
 * Omitted are the state of the old cluster's sessions (temporary tables, advisory locks, GC holds
 * other than feeds) and the data that no descriptor refers to (dropped tables and indexes,
 * uncommitted loads). The catalog sorts first, so a row's table is known when the row is read. All
 * phases share one filter: the first finds the temporary sequences, and the second removes their
 * defaults. Pure. */
#ifndef CAIRN_RESTORE_FILTER_H
#define CAIRN_RESTORE_FILTER_H

#include "arena.h"
#include "buf.h"
#include "hlc.h"
#include "sql_catalog_keys.h"

/* Zero-filled is empty. Its memory is proportional to the number of tables and indexes. */
struct restore_filter {
    struct live_object *live, *temporary;
    struct arena arena, scratch;
    hlc_timestamp backup_at, now; /* for RESTORE_FINISH; `now` is the new cluster's */
};

/* Sets *out to the phase in which the row is restored, or to RESTORE_NEVER. Call it for every row,
 * in key order. It may rewrite the value. CORRUPT: a catalog row cannot be interpreted. */
enum status restore_filter_classify(struct restore_filter *filter, struct slice key,
                                    struct buf *value, enum restore_phase *out,
                                    struct error *error) MUST_CHECK;
void restore_filter_deinit(struct restore_filter *filter);

#endif
