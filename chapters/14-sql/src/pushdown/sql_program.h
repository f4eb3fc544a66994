/* sql_program.h - a part of a plan as bytes, so that it can run where the rows are
 * (sql_program.proto).
 *
 * It has one scan, of a table's rows, and above it what sql_gather.c lets through. Whatever
 * is known when the execution starts (parameters, now()) travels as a value: who runs the program
 * knows neither session nor catalog. Pure. */
#ifndef CAIRN_SQL_PROGRAM_H
#define CAIRN_SQL_PROGRAM_H

#include "sql_plan.h"

/* For all joins of one program. Every page of the scan receives and hashes these rows again. */
enum { SQL_BROADCAST_ROWS_MAX = 20000, SQL_BROADCAST_BYTES_MAX = 512 * 1024 };

/* Evaluates what is known, by `context`, which may suspend the coroutine, and fail. */
enum status sql_program_pack(const struct sql_plan *plan, struct sql_eval_context *context,
                             struct buf *out, struct sql_error *error) MUST_CHECK;
/* The same, but a value with subqueries or stored functions is deferred if its estimated cost is
 * over `cost_max`: it is not computed, and a range whose rows need it answers TOO_LARGE. */
struct sql_program_deferral {
    double cost_max;
    double cheapest; /* result: the lowest cost of a deferred value; INFINITY if there is none */
};
enum status sql_program_pack_lazily(const struct sql_plan *plan, struct sql_eval_context *context,
                                    struct sql_program_deferral *deferral, struct buf *out,
                                    struct sql_error *error) MUST_CHECK;
/* Appends the right rows of a join to a packed program. Call it for each, the topmost first. */
void sql_program_add_broadcast(const struct sql_plan_broadcast *rows, struct buf *program);
/* The plan, in `arena`. Its scan reads all rows that it is given. NULL: malformed, too large, or
 * with functions that this node does not have. */
const struct sql_plan *sql_program_unpack(struct slice bytes, struct arena *arena) MUST_CHECK;
/* A refusal only makes a query slow, so tests would not notice it. They set this before any
 * statement runs; sql_program_check then fails with XX000 for a program that this release would
 * refuse, unless for its size. */
extern bool sql_program_checks_enabled;
enum status sql_program_check(struct slice bytes, struct sql_error *error) MUST_CHECK;

/* What a program has made of some rows. False, and nothing is appended: it is over the limit. */
bool sql_result_pack(const struct sql_batch *batch, size_t limit_bytes, struct buf *out) MUST_CHECK;
void sql_result_pack_error(const struct sql_error *error, struct buf *out);
/* Appends columns of these types to none: fills in the batch, whose columns have room for
 * SQL_BATCH_ROWS rows. Text borrows from `bytes`. Fails with the program's error; CORRUPT. */
enum status sql_result_unpack(struct slice bytes, struct arena *arena, struct sql_batch *batch,
                              struct sql_error *error) MUST_CHECK;

#endif
