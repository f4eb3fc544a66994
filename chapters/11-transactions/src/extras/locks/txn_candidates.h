/* txn_candidates.h - validates what a query with SKIP LOCKED has read, except the rows it skipped.
 *
 * Such a query scans for candidates, and then tries to lock them. Its answer depends on the span
 * that it has scanned: a new row there might have been the one to return. But it does not depend on
 * the rows that it has tried. Other workers are about to change those that it skipped, and a row
 * that it has locked is validated by its own key.
 *
 * A read set can only grow, so these reads are collected in a set from which keys can be exempted.
 * Commits and refreshes validate that set too, and what is left of it finally joins the read set.
 *
 * Beyond its limits, the set exempts less. That can cost a needless conflict, never a missed one.
 * Nothing here suspends. */
#ifndef CAIRN_TXN_CANDIDATES_H
#define CAIRN_TXN_CANDIDATES_H

#include "read_set.h"
#include "txn.h"
#include "txn_split.h"

struct txn_candidates;

/* NULL at TXN_READ_COMMITTED, which validates no scans. */
struct txn_candidates *txn_candidates_new(struct txn *txn);
/* Adds what is not exempt to the transaction's read set. Accepts NULL, and may follow txn_free. */
void txn_candidates_free(struct txn_candidates *candidates);

/* Until the next call, reads with TXN_LOOSE go into this set, and txn_lock_free_as exempts the rows
 * that it tries. NULL ends that. */
void txn_collect_candidates(struct txn *txn, struct txn_candidates *candidates);
/* Notes that the scan has found a row through this entry of a secondary index, which is then exempt
 * whenever the row is. Call it in the order of the scan. */
void txn_candidates_add_entry(struct txn_candidates *candidates, struct slice row,
                              struct slice entry);

/* For a single scan whose rows were tried in its order, and that was closed before its end. Exempts
 * the rows of the later entries. Returns the key, in the scanned index, of the last row that was
 * tried; it is empty if that is unknown, and valid until the set changes. */
struct slice txn_candidates_stop(struct txn_candidates *candidates, bool has_entries);
/* Copies the span. */
void txn_candidates_exempt(struct txn_candidates *candidates, struct span span);

/* ---- for the gateway ------------------------------------------------------------------------- */

/* Both do nothing unless a set is collecting. */
void txn_candidates_note_read(struct txn *txn, unsigned flags, struct span span);
void txn_candidates_note_tried(struct txn *txn, const struct slice *rows, size_t count);
/* Returns `set` together with the open sets that will join it, compacted, in the arena. */
struct read_set txn_candidates_join(const struct txn *txn, const struct read_set *set,
                                    struct arena *arena);
/* Whether an open set has read a key with this prefix. */
bool txn_candidates_meet(const struct txn *txn, struct slice prefix);
/* For txn_free. */
void txn_candidates_detach(struct txn *txn);

#endif
