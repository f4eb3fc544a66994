/* sql_bulk.h - what COPY, table rewrites and index builds share: their transactions commit sorted
 * batches, and they sample the rows that pass, which spares the table an automatic ANALYZE.
 *
 * Nothing here suspends. */
#ifndef CAIRN_SQL_BULK_H
#define CAIRN_SQL_BULK_H

#include "sql_context.h"

/* Fewer rows are cheap to commit and to analyze in the ordinary way. */
enum { SQL_BULK_ROWS_MIN = 1000 };

/* The transaction's writes to each index will form one batch in each range (txn_bulk.h). */
void sql_bulk_use_batches(struct txn *txn);

/* Sampling is best effort and never fails a statement. Every function accepts a NULL sample. */
struct sql_bulk_sample;

/* NULL if automatic ANALYZE is off. */
struct sql_bulk_sample *sql_bulk_sample_new(struct sql_server *server,
                                            const struct sql_table *table);
void sql_bulk_sample_free(struct sql_bulk_sample *sample);
/* For a caller that will not pass all rows. The sample is then never saved. */
void sql_bulk_sample_abandon(struct sql_bulk_sample *sample);
/* Adds a batch to the sample; `position` is the number of table rows before the batch. After a
 * retry, rows that the sample has already seen are skipped. */
void sql_bulk_sample_add(struct sql_bulk_sample *sample, const struct sql_table *table,
                         const struct sql_batch *rows, uint64_t position);
/* Writes the statistics in the session's transaction. Call it once the sample has seen all rows.
 * Returns false if it wrote none, because the table is small or has changed, or memory is short. */
bool sql_bulk_sample_save(struct sql_bulk_sample *sample, struct sql_context *context,
                          const struct sql_table *table);

#endif
