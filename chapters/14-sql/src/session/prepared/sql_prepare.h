/* sql_prepare.h - prepared statements: a text's tree, and its binding to the catalog. */
#ifndef CAIRN_SQL_PREPARE_H
#define CAIRN_SQL_PREPARE_H

#include "sql_prepared.h"
#include "sql_statement_table.h"

/* In a session's list, which is in no order. */
struct sql_prepared_entry {
    uint64_t name_hash;
    struct sql_prepared *prepared;
};

/* sql_parse for a text of the client's, who is told of names that are too long. */
enum status sql_session_parse(struct sql_session *session, struct arena *arena, struct slice text,
                              struct ast_script *out, struct sql_error *error) MUST_CHECK;
/* 42P05 if the session has one of that name, 54000 if it has too many. "": always free. */
enum status sql_prepared_check_name(struct sql_session *session, const char *name,
                                    struct sql_error *error) MUST_CHECK;
/* To the session's list, which takes over the reference. */
void sql_prepared_add(struct sql_session *session, struct sql_prepared *prepared);
/* Empties that list. A portal keeps its statement. */
void sql_prepared_close_all(struct sql_session *session);
/* Binds and plans for the session's transaction, unless that has been done for this catalog. 0A000
 * when a client was told other columns before. */
enum status sql_prepared_bind(struct sql_session *session, struct sql_prepared *prepared,
                              struct sql_error *error) MUST_CHECK;
/* Returns a reference to the statement that a new portal runs. That is `prepared`, except for FETCH
 * and EXECUTE: their portal gets a copy with the columns of the cursor or statement that has the
 * name now. The copy borrows from `arena`. Never suspends. */
struct sql_prepared *sql_prepared_for_portal(struct sql_session *session,
                                             struct sql_prepared *prepared, struct arena *arena);
/* Binds and plans a copy of `generic`, which has just been bound, with `values` as constants. The
 * caller releases *out, which borrows the values and is NULL after a failure. UNSUPPORTED if a name
 * has come to mean another object. */
enum status sql_prepared_bind_custom(struct sql_session *session, struct sql_prepared *generic,
                                     const struct sql_datum *values, struct sql_prepared **out,
                                     struct sql_error *error) MUST_CHECK;

sql_describe sql_describe_plan, sql_describe_copy, sql_describe_explain, sql_describe_index,
    sql_describe_declare, sql_describe_execute, sql_describe_fetch;
/* For a statement that is executed as this query, by sql_command_plan. */
enum status sql_describe_as(struct sql_session *session, struct sql_prepared *prepared,
                            const struct ast_statement *query, struct sql_error *error) MUST_CHECK;
/* Sets the result to text columns. The list ends with NULL; the names must outlive the binding. */
void sql_describe_texts(struct sql_prepared *prepared, const char *const *names);

#endif
