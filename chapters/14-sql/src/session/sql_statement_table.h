/* sql_statement_table.h - one row for each kind of statement.
 *
 * The session layer learns from that row how to bind, authorize, run and report a statement. It
 * tests a statement's kind only for what is peculiar to that one kind. */
#ifndef CAIRN_SQL_STATEMENT_TABLE_H
#define CAIRN_SQL_STATEMENT_TABLE_H

#include "sql_access.h"
#include "sql_ddl.h"
#include "sql_session.h"

/* One execution of a statement. */
struct sql_command {
    struct sql_session *session;
    const struct sql_execution_request *request;
    const struct ast_statement *statement;
    struct arena *arena; /* freed afterwards; NULL for SQL_CONTROL and SQL_PLANNED */
    char *tag;           /* already set from the row, except for SQL_PLANNED */
    bool *suspended;     /* set if a portal has more rows */
    struct sql_error *error;
};

typedef enum status sql_run_command(struct sql_command *command);
/* Binds prepared->statement and sets prepared->columns. */
typedef enum status sql_describe(struct sql_session *session, struct sql_prepared *prepared,
                                 struct sql_error *error);

enum sql_statement_flag {
    SQL_WRITES = 1 << 0,        /* refused in a read-only transaction */
    SQL_DDL = 1 << 1,           /* changes the catalog; implies SQL_WRITES */
    SQL_GLOBAL = 1 << 2,        /* DDL on objects that belong to no database */
    SQL_NO_SNAPSHOT = 1 << 3,   /* the isolation level may still change after it */
    SQL_OWN_SNAPSHOTS = 1 << 4, /* holds back garbage collection by itself */
    SQL_NO_DATABASE = 1 << 5,   /* works while the catalog is unavailable */
    SQL_CONTROL = 1 << 6,       /* transaction control: not bound, checked or retried */
    SQL_ENDS_FAILURE = 1 << 7,  /* allowed in a failed transaction */
    SQL_PLANNED = 1 << 8,       /* runs a plan: sets its tag, and commits if that is due */
    SQL_REPLANS = 1 << 9,       /* READ COMMITTED repeats it alone after a schema change */
    SQL_EXECUTABLE = 1 << 10,   /* EXECUTE may name it */
    SQL_REBINDS = 1 << 11       /* its binding serves one execution only */
};

struct sql_statement_kind {
    const char *tag;
    unsigned flags;
    sql_rule *privilege;  /* NULL: superusers only */
    sql_run_command *run; /* NULL: `ddl` runs it */
    ddl_statement *ddl;

    /* The rest is optional. A statement with neither of these two returns no rows. */
    sql_describe *describe;
    const char *const *columns; /* names of text columns; ends with NULL */
    /* For kinds whose statements differ. If the function or its result is NULL, `tag` and `flags`
     * apply. */
    const char *(*tag_of)(const struct ast_statement *statement);
    const char *(*writes_as)(const struct ast_statement *statement); /* its name in 25006 */
};

/* Runs prepared->plan, for the kinds that are SQL_PLANNED. */
sql_run_command sql_command_plan;

/* Returns the statement's row. For a kind without one, returns a row that fails with 0A000. */
const struct sql_statement_kind *sql_statement_kind(const struct ast_statement *statement);
/* Does its kind have any of these flags? */
bool sql_statement_is(const struct ast_statement *statement, unsigned flags);
/* Returns the statement's name for error 25006 if the statement writes; otherwise NULL. */
const char *sql_statement_writes_as(const struct ast_statement *statement);
/* Applies the row's privilege rule to a statement that has been bound. Fails with 42501 if a
 * privilege is missing. May suspend. */
enum status sql_statement_authorize(struct sql_session *session,
                                    const struct sql_prepared *prepared,
                                    struct sql_error *error) MUST_CHECK;
/* Sets the tag and calls the row's function. May suspend. */
enum status sql_statement_dispatch(struct sql_session *session,
                                   const struct sql_execution_request *request, bool *suspended,
                                   char *tag, struct sql_error *error) MUST_CHECK;

#endif
