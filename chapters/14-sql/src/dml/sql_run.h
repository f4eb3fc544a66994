/* sql_run.h - a plan under way, on the session's transaction. */
#ifndef CAIRN_SQL_RUN_H
#define CAIRN_SQL_RUN_H

#include "sql_prepared.h"
#include "txn_locks.h"

struct sql_run;

/* Takes the statement's table locks, as sql_run_start does. May wait. */
enum status sql_run_lock_tables(struct sql_context *context, const struct sql_prepared *prepared,
                                struct sql_error *error) MUST_CHECK;
/* Of INSERT, UPDATE and DELETE: the part that finds the rows. What the request points to must
 * outlive it. Where WITH writes it begins with the first of these, and sees nothing of what any of
 * them writes. */
enum status sql_run_start(struct sql_context *context, const struct sql_execution_request *request,
                          struct sql_run **out, struct sql_error *error) MUST_CHECK;
/* Of EXPLAIN: the lines, kept. The caller frees *out, after an error too. */
enum status sql_run_explain(struct sql_context *context,
                            const struct sql_execution_request *request, struct sql_run **out,
                            struct sql_error *error) MUST_CHECK;
/* To another part of the same statement. */
enum status sql_run_turn_to(struct sql_run *run, const struct sql_plan *plan,
                            struct sql_error *error) MUST_CHECK;
/* Does the running write lock only the rows whose stored versions pass its filter? */
bool sql_run_locks_matches(const struct sql_run *run);
/* Hands what `query`, a write in WITH, returned to the parts that read it. */
enum status sql_run_share(struct sql_run *run, const struct sql_shared *query,
                          struct sql_run *returned, struct sql_error *error) MUST_CHECK;
/* A run of rows that were computed before: sql_run_keep appends them. It needs no transaction. */
struct sql_run *sql_run_kept(struct budget *memory, const enum sql_type *types,
                             uint32_t column_count);
/* Copies one row of as many columns. */
void sql_run_keep(struct sql_run *run, const struct sql_column *const *columns, uint32_t row);
/* The next rows, at most max_rows of them (0: as many as a batch holds); selection.count 0: none
 * are left. Valid until the next call. */
enum status sql_run_next(struct sql_run *run, uint64_t max_rows, const struct sql_batch **batch,
                         struct sql_error *error) MUST_CHECK;
/* For expressions over its rows. */
struct sql_subqueries *sql_run_subqueries(struct sql_run *run);
/* Reads the first rows, if there are any, and gives them at the next call: they are those that
 * there are now. */
enum status sql_run_look(struct sql_run *run, struct sql_error *error) MUST_CHECK;
/* Before the first sql_run_next: reads all rows and keeps them. 53200. */
enum status sql_run_keep_all(struct sql_run *run, struct sql_error *error) MUST_CHECK;
/* The same, but it stops once it has `max_rows`, or about a megabyte in several rows. It stops
 * sooner if the rows would take much of the memory that the statement has left. */
enum status sql_run_read_ahead(struct sql_run *run, uint64_t max_rows,
                               struct sql_error *error) MUST_CHECK;
/* Are all rows kept? Then it needs no transaction any more, and can go anywhere. */
bool sql_run_is_kept(const struct sql_run *run);
uint32_t sql_run_kept_rows(const struct sql_run *run);
/* To the kept row of that number, from 0: it is the next. */
void sql_run_seek(struct sql_run *run, uint32_t row);
/* Between its portions a portal is suspended, while other statements run. When it goes on it reads
 * at the moment that it has read at before. */
void sql_run_suspend(struct sql_run *run);
void sql_run_resume(struct sql_run *run);
/* The position after its last locking read; zero if there was none. */
struct txn_lock_mark sql_run_locked_until(const struct sql_run *run);
/* NULL is fine. */
void sql_run_free(struct sql_run *run);
/* What expressions of the statement may ask for. `arena`: for their results. */
struct sql_eval_context sql_run_eval_context(const struct sql_context *context,
                                             const struct sql_execution_request *request,
                                             struct arena *arena);

#endif
