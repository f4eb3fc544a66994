/* sql_sequence_store.h - the row that stores a sequence, and the window that it may reserve.
 *
 * A row with a window of n values stores the last of them as its last value. The leader of its
 * range counts them out (txn_draw.h), and alone knows the true last value. Whoever reads only the
 * row, as a backup does, skips the rest of the window and repeats nothing.
 *
 * Functions that read may suspend, and fail with 42P01 if the sequence has been dropped. */
#ifndef CAIRN_SQL_SEQUENCE_STORE_H
#define CAIRN_SQL_SEQUENCE_STORE_H

#include "sql_sequence.h"
#include "txn_draw.h"

struct sql_table;

/* Describes a table that is a sequence, except for its name, ID and owner. */
void sql_sequence_describe(struct sql_table *table);
/* Appends the key and value of a row. `sequence` has the window's end as its last value. */
void sql_sequence_encode(uint64_t id, const struct sql_sequence *sequence, uint32_t window,
                         struct buf *key, struct buf *value);

/* Reads the row as it is stored. `window` may be NULL. Without flags the read is not validated,
 * because the transaction's own nextval would contradict it. */
enum status sql_sequence_read(struct txn *txn, uint64_t id, unsigned flags,
                              struct sql_sequence *out, uint32_t *window,
                              struct sql_error *error) MUST_CHECK;
/* Reads the true state. With TXN_FOR_UPDATE this closes any window, so that the state stays true
 * while the row is locked. A historical transaction gets the stored state. */
enum status sql_sequence_read_exact(struct txn *txn, uint64_t id, unsigned flags,
                                    struct sql_sequence *out, struct sql_error *error) MUST_CHECK;
/* Sets *out to the true state before the draw. If *taken, the next request.count values of that
 * state are the caller's. */
enum status sql_sequence_draw(struct txn *txn, uint64_t id, struct txn_draw_request request,
                              struct sql_sequence *out, bool *taken,
                              struct sql_error *error) MUST_CHECK;

/* Writes a row that is new or locked. A window must have been announced by a draw, and must fit
 * before the sequence's limit. Never suspends. */
enum status sql_sequence_put(struct txn *txn, uint64_t id, const struct sql_sequence *sequence,
                             uint32_t window, struct sql_error *error) MUST_CHECK;

#endif
