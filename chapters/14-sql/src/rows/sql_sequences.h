/* sql_sequences.h - sequences in the cluster, and what a session remembers of them.
 *
 * A sequence is a table of one row, which holds the last value and all options. nextval changes it
 * in a transaction of its own: it never waits for others to commit, and ROLLBACK does not undo it.
 * Each such transaction takes as many values as the statement wants for a batch of rows, or CACHE
 * of them if that is more: then the session keeps the rest. A busy sequence
 * (sql_sequence_usage.h) also reserves a window, from which the leader of its range hands out
 * values without a commit. So there are no gaps as long as nothing fails, nothing is cached and
 * that leader stays; and no value is given out twice, whatever crashes.
 *
 * One exception: what the session's own transaction has written (a sequence that it made, RESTART)
 * is seen by it alone, and it takes its values there until it ends. ROLLBACK TO does not give those
 * back, unless it undoes that definition too. */
#ifndef CAIRN_SQL_SEQUENCES_H
#define CAIRN_SQL_SEQUENCES_H

#include "sql_binder.h"
#include "sql_context.h"
#include "sql_sequence_store.h"

void sql_sequences_init(struct sql_context *context);
/* Also DISCARD SEQUENCES. */
void sql_sequences_forget(struct sql_context *context);
/* After the commit or rollback, before context->txn is freed. */
void sql_sequences_end_transaction(struct sql_context *context);
/* After txn_rollback_to: writes again what nextval and setval did since. Never suspends. */
enum status sql_sequences_go_back(struct sql_context *context, txn_savepoint_id savepoint,
                                  struct sql_error *error) MUST_CHECK;

/* A statement that is repeated finds currval and lastval as they were. What it drew is a gap. */
void sql_sequences_begin_statement(struct sql_context *context);
void sql_sequences_repeat_statement(struct sql_context *context);

/* Some statements run in steps, each for all rows, where PostgreSQL takes one row through all of
 * them. currval in a later step would return the last row's value for every row. So once a step
 * has drawn several values from a sequence, currval fails with 0A000 until the next nextval or
 * setval, or until the steps end.
 *
 * A mark is taken where a step or a statement begins, and lives in `arena`. Only what was drawn
 * since then counts, so the steps of a nested statement leave those of its caller alone. */
struct sql_sequence_mark {
    const struct sql_session_sequence *items;
    size_t count;
};
struct sql_sequence_mark sql_sequences_mark(const struct sql_context *context, struct arena *arena);
void sql_sequences_end_step(struct sql_context *context, struct sql_sequence_mark step);
void sql_sequences_end_steps(struct sql_context *context, struct sql_sequence_mark statement);

/* The state that the session's next nextval would find, whatever its snapshot. Only a historical
 * transaction reads an older one. */
enum status sql_sequence_read_latest(struct sql_context *context, uint64_t id,
                                     struct sql_sequence *out, struct sql_error *error) MUST_CHECK;
/* The same as the row of a scan, in two buffers that are empty and unallocated. */
enum status sql_sequence_row(struct sql_context *context, uint64_t id, struct buf *key,
                             struct buf *value, struct sql_error *error) MUST_CHECK;
/* With the session's transaction. */
enum status sql_sequence_write(struct sql_context *context, uint64_t id,
                               const struct sql_sequence *sequence,
                               struct sql_error *error) MUST_CHECK;
/* Likewise; it holds the row's lock from then on, also if the options are refused. With CACHE,
 * the descriptor gets a new version. */
enum status sql_sequence_alter(struct sql_context *context, uint64_t id,
                               const struct ast_sequence_options *options,
                               struct sql_error *error) MUST_CHECK;

#endif
