/* sql_access.h - privilege checks, made at every execution. A refusal is 42501.
 *
 * A query is checked against the descriptors that it was planned with. REVOKE raises the table's
 * fence, so a plan with the old grants fails at its first range, on any node.
 *
 * No fence protects a schema, a sequence function, a feed or a historical read. For these a session
 * reads the current descriptors and caches the result. Every change of a grant or an owner replaces
 * the version of the globals, which empties that cache within SQL_GLOBALS_MAX_AGE_NS.
 *
 * Statements that the system runs for itself, such as foreign-key checks, are not checked.
 * Functions that return a status may suspend. */
#ifndef CAIRN_SQL_ACCESS_H
#define CAIRN_SQL_ACCESS_H

#include "sql_prepare.h"
#include "sql_roles.h"

/* Before a bound statement runs. A kind of statement that has no rule is for superusers only. */
enum status sql_access_check_statement(struct sql_session *session,
                                       const struct sql_prepared *prepared,
                                       struct sql_error *error) MUST_CHECK;
/* `runs` false: the query is only being defined, so USAGE on its schemas is enough. */
enum status sql_access_check_query(struct sql_session *session, const struct bound_statement *bound,
                                   bool runs, struct sql_error *error) MUST_CHECK;
/* SELECT on a table and USAGE on its schema, by their current grants. */
enum status sql_access_check_read(struct sql_session *session, uint64_t table_id, const char *name,
                                  struct sql_error *error) MUST_CHECK;
/* Any of the privileges. INSERT stands for the right to fill the identity column that it serves. */
enum status sql_access_check_sequence(struct sql_session *session, uint64_t id, const char *name,
                                      uint32_t privileges, struct sql_error *error) MUST_CHECK;

/* Is it for superusers only? */
bool sql_access_is_secret(const struct sql_table *system_table);
/* Before a client's statement is bound: puts "$user" in the default search path if the current role
 * may use a schema of its own name. Cached like the grants. */
enum status sql_access_find_user_schema(struct sql_session *session,
                                        struct sql_error *error) MUST_CHECK;

/* The following are for DDL, and use the session's transaction. */

/* Any of the privileges. */
enum status sql_access_check_table(struct sql_session *session, const struct sql_table *table,
                                   uint32_t privileges, struct sql_error *error) MUST_CHECK;
enum status sql_access_check_schema(struct sql_session *session, const struct sql_role_set *roles,
                                    const char *schema, uint32_t privilege,
                                    struct sql_error *error) MUST_CHECK;
enum status sql_access_check_database(struct sql_session *session, uint32_t privilege,
                                      struct sql_error *error) MUST_CHECK;
/* That of a system schema, or of one that does not exist, gives USAGE to PUBLIC. */
enum status sql_access_schema_acl(struct sql_session *session, const char *schema,
                                  struct arena *arena, struct sql_acl *out,
                                  struct sql_error *error) MUST_CHECK;

/* May the session see what this role does, such as statement texts and jobs? */
bool sql_access_may_observe(struct sql_session *session, uint32_t role);
/* May it cancel or terminate this role's sessions? */
enum status sql_access_check_signal(struct sql_session *session, uint32_t role,
                                    struct sql_error *error) MUST_CHECK;

#endif
