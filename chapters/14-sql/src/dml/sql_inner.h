/* sql_inner.h - statements that a statement needs: run within it, in its transaction and its
 * budget, unseen by the client.
 *
 * What ALTER TABLE does to rows, and what a foreign key asks of the other table, is said most
 * plainly in SQL; and it gets a plan that knows the indexes. What such a statement reads must still
 * be true at the commit, whatever the isolation level.
 *
 * Stored code and other sessions can give a name to another object at any time. So such a statement
 * is bound to descriptors that its caller has just fetched by ID, and from which it has taken the
 * columns. */
#ifndef CAIRN_SQL_INNER_H
#define CAIRN_SQL_INNER_H

#include "sql_owner_path.h"
#include "sql_tree.h"

struct bound_statement;

struct sql_inner {
    /* One of these two. A bound statement is not planned yet, and its caller pins its tables. */
    struct bound_statement *bound;
    const struct ast_statement *statement;
    const struct sql_table *tables[TREE_TABLES_MAX]; /* see tree_table; the caller pins them */
    const struct sql_datum *values;                  /* of $1... */
    uint32_t value_count;
    struct arena *arena;
    bool sees_write_only;   /* columns (sql_catalog.h) */
    bool checks_privileges; /* it contains SQL of the client's */
    uint32_t role; /* its current_user, whose privileges functions have; 0: the session's */
    /* The session has not chosen to run the code of `role`, which must not mislead it later: the
     * code can create no temporary object, and the settings that it changes are restored. */
    bool restricted;
    /* The caller can validate its WHERE clause as a predicate (txn_predicate.h). This stays true,
     * and the reads are not validated, if the plan reads more rows than match. */
    bool by_predicate;
    bool unvalidated; /* whatever the plan, only the rows that it locks are validated */

    uint64_t rows;           /* written; of a query: found, up to the end of a page */
    struct sql_datum *first; /* the first row that a query found, in `arena`; NULL: none */
};

enum status sql_inner_run(struct sql_context *context, struct sql_inner *inner,
                          struct sql_error *error) MUST_CHECK;

/* Gives a statement that runs within another an empty frame, and keeps the other's in *outer. The
 * pop hands the foreign keys that are still unsettled to that one. Neither suspends. */
void sql_frame_push(struct sql_context *context, struct sql_statement_frame *outer);
void sql_frame_pop(struct sql_context *context, const struct sql_statement_frame *outer);
/* Call it before a function writes, locks or changes the schema. A statement with loose reads is
 * serialized at its snapshot, which is wrong for such effects, and they may need to move that
 * snapshot. So the statements around this one record the tables that they read after all, and
 * unpin it. At READ COMMITTED the function has its own snapshot, and this does nothing. */
void sql_frame_end_loose_reads(struct sql_context *context);

/* Makes `role` the current user, to evaluate what that role has stored. After success,
 * sql_inner_return must follow within the statement. May suspend. */
enum status sql_inner_become(struct sql_context *context, uint32_t role,
                             struct sql_identity *caller, struct sql_error *error) MUST_CHECK;
void sql_inner_return(struct sql_context *context, const struct sql_identity *caller);
/* Calls `run` with `role` and `restricted` as in struct sql_inner. The role owns a table in
 * `schema`. If the current role lacks its privileges, names follow sql_owner_path.h. */
enum status sql_inner_call(struct sql_context *context, uint32_t role, bool restricted,
                           const char *schema, sql_owner_code *run, void *arg,
                           struct sql_error *error) MUST_CHECK;

#endif
