/* sql_settings.h - the session's variables, as the sources of this chapter use them. Clients change
 * them by SET and sql_session_set. */
#ifndef CAIRN_SQL_SETTINGS_H
#define CAIRN_SQL_SETTINGS_H

#include "sql_session.h"

struct sql_setting_undo;

/* The name of a built-in setting; NULL after the last one. */
const char *sql_settings_name(size_t i);
/* The error for a name that is none of them: 0A000 if PostgreSQL has it, else 42704. */
enum status sql_settings_unknown(const char *name, struct sql_error *error) MUST_CHECK;

/* The name as PostgreSQL spells it: "TimeZone". */
const char *sql_settings_title(const char *name);
/* Has the session given it a value? */
bool sql_settings_is_set(const struct sql_session *session, const char *name);

/* What pg_settings says of a built-in setting. The values are as SHOW gives them. */
struct sql_setting_info {
    const char *type;    /* bool, integer, real or string */
    const char *unit;    /* "ms", "kB" or NULL */
    const char *context; /* who may set it */
    const char *source;  /* of its current value */
    const char *initial, *reset;
};
struct sql_setting_info sql_settings_describe(const struct sql_session *session, size_t i);

/* Appends the name and value of all that the session has set, each with a NUL behind it. */
void sql_settings_export(const struct sql_session *session, struct buf *out);
/* For the session of a job. SHOW gives all of these values, but only those that expressions depend
 * on take effect: a job has its own role, limits and isolation level. */
void sql_settings_import(struct sql_session *session, struct slice exported);

void sql_settings_reset_all(struct sql_session *session);
enum status sql_settings_reset(struct sql_session *session, const char *name,
                               struct sql_error *error) MUST_CHECK;

/* SET and RESET in a transaction: the value comes back when the transaction is rolled back, and, if
 * it is set for the transaction only (SET LOCAL), at its end in any case. Before the change;
 * unknown names are none. NULL: all of them. */
void sql_settings_remember(struct sql_session *session, const char *name, bool local);
/* To a savepoint, which remembers what session->setting_undo was. */
void sql_settings_go_back(struct sql_session *session, const struct sql_setting_undo *mark);
/* A rollback leaves a new custom setting empty, as in PostgreSQL. A retry must not find it at
 * all, and it must draw the same numbers after setseed. */
void sql_settings_begin_statement(struct sql_session *session);
void sql_settings_repeat_statement(struct sql_session *session);
/* A function returns whose SET clause had replaced the value `outer`, when session->setting_undo
 * was `mark`. Puts that value back, unless the function has run a plain SET of the same name. */
enum status sql_settings_leave_function(struct sql_session *session,
                                        const struct sql_setting_undo *mark, const char *name,
                                        const char *outer, struct sql_error *error) MUST_CHECK;
/* The transaction has ended. */
void sql_settings_end_transaction(struct sql_session *session, bool committed);
void sql_settings_deinit(struct sql_session *session);

#endif
