/* sql_entry_merge.h - writes entries that were made from an old snapshot into an index that other
 * transactions have been maintaining since.
 *
 * The backfill (sql_backfill.h) validates the rows that it read. A sorted batch belongs to rows
 * from all over the table, so it validates the entries' keys instead. That relies on a promise of
 * sql_row_writer.c:
 *
 *   A transaction that changes or removes a row's entry in a write-only index writes a version
 *   under the entry's key, even if the entry is missing. The only exception is a unique key that
 *   holds the entry of another row.
 *
 * So an entry is still right if its key is free of other rows and has no version above the
 * snapshot. Otherwise:
 *  - In an ordinary index, only the entry's own row can have caused the version. That writer has
 *    left the key as it should be, and the entry is dropped.
 *  - In a unique index, it may have been another row with the same value. The row is read again.
 *    If it still has this key, it gets its entry or is a duplicate.
 *
 * Most batches meet no writer, so an *optimistic* attempt reads nothing and writes every entry. Its
 * commit fails unless the table's descriptor and the batch's span are unchanged since the snapshot,
 * and the keys of a unique index are free. The caller then makes an ordinary attempt.
 *
 * A key may still change after it was checked. For an ordinary index, the leader then drops that
 * entry (txn_keep_newer_versions), so that writers cannot starve the batch. For a unique index, or
 * below feature level 9, the commit fails. A batch is thus correct by itself: it may be repeated,
 * and two nodes may write the same one.
 *
 * The commit also fails if a writer has locked a unique key. Writing it would fail that writer. */
#ifndef CAIRN_SQL_ENTRY_MERGE_H
#define CAIRN_SQL_ENTRY_MERGE_H

#include "sql_context.h"
#include "sql_pair_sorter.h"

struct sql_entry_batch {
    const struct sql_table *table;  /* at the snapshot */
    uint32_t index;                 /* in table->indexes; it was write-only at the snapshot */
    hlc_timestamp snapshot;         /* at which the rows had these entries */
    const struct sql_pair *entries; /* at least one; their keys strictly ascend */
    size_t count;
    bool contended;  /* an earlier attempt failed */
    bool optimistic; /* see above; excludes `contended` */
};

/* Makes one attempt to write the batch, in a transaction of its own. Suspends. Returns OUTDATED if
 * the snapshot is no longer usable, because the index or its storage is gone or versions have been
 * garbage collected. Returns INVALID with 23505 for a duplicate in a unique index, or with 53200 if
 * memory runs out. Other statuses are those of txn_commit. Sets *locked to the position of the
 * entry whose locked key has caused a CONFLICT, and otherwise to batch->count. */
enum status sql_entry_merge(struct sql_context *context, const struct sql_entry_batch *batch,
                            size_t *locked, struct sql_error *error) MUST_CHECK;
/* The attempt without its commit, which is left to the caller and may come later. The caller owns
 * *txn, which is NULL after a failure. */
enum status sql_entry_merge_prepare(struct sql_context *context,
                                    const struct sql_entry_batch *batch, struct txn **txn,
                                    struct sql_error *error) MUST_CHECK;
/* Sets 23505 "could not create unique index" for this entry, and returns INVALID. */
enum status sql_entry_duplicate_error(const struct sql_table *table, struct sql_pair entry,
                                      struct sql_error *error);

#endif
