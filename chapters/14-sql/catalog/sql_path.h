/* sql_path.h - the search path: in which schemas a name without one is sought, and made.
 *
 * Each schema before the right one costs a statement a look at the catalog, unless it is prepared.
 * So the default path skips "$user" unless sql_access_find_user_schema has found that schema. */
#ifndef CAIRN_SQL_PATH_H
#define CAIRN_SQL_PATH_H

#include <stdbool.h>
#include <stddef.h>

#include "sql_error.h"

struct sql_session;

enum { SQL_PATH_MAX = 16 };
#define SQL_PATH_DEFAULT "\"$user\", public"

/* Embedded in a session. */
struct sql_path {
    char *text; /* the setting, cut into names */
    const char *names[SQL_PATH_MAX + 2];
    unsigned version;   /* counts its changes: after one a name may mean another table */
    char temporary[48]; /* the schema of the session's temporary tables; "": it has had none */
    struct sql_session *next_temporary; /* sessions of the node that have one */
};

/* The setting has this value now: "$user", public. */
void sql_path_changed(struct sql_session *session, const char *value);
/* The path may name schemas that do not exist. Suspends. */
enum status sql_path_has_schema(struct sql_session *session, const char *name, bool *exists,
                                struct sql_error *error) MUST_CHECK;
/* Gives the session a schema of its own, which stands first in its path unless that names
 * pg_temp. */
void sql_path_make_temporary(struct sql_session *session);
/* Leaves that schema to the sweeper, as the end of the session does. This cannot be undone. */
void sql_path_discard_temporary(struct sql_session *session);
/* Is it that of a session which has ended, here or before this node has started? */
bool sql_path_is_abandoned(struct sql_session *const *sessions, unsigned node, const char *schema);
/* The node that its name tells of, if it is a temporary one; else 0. */
unsigned sql_path_temporary_node(const char *schema);
void sql_path_deinit(struct sql_session *session);

#endif
