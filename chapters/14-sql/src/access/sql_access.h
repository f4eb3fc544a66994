/* sql_access.h - privilege checks, made at every execution. A refusal is 42501.
 *
 * A query is checked against the descriptors that it was planned with. REVOKE raises the table's
 * fence (the schema version check of mvcc_fence.h), so a plan with the old grants fails at its
 * first range, on any node.
 *
 * A snapshot may be older than a GRANT or REVOKE. Then the statement is checked twice, against the
 * privileges at the snapshot and against the current ones, and the current ones must allow it. If
 * only they do, the definitions and storage that the statement uses must be unchanged since the
 * snapshot, or it fails with 40001: the owner may have removed a secret before the GRANT.
 *
 * No fence protects a schema, a sequence function, a call in a table's expression, a feed or a
 * historical read. These use sql_rights.h, whose caches a loss of rights expires on every node
 * (sql_revocation.h).
 *
 * USAGE on a schema is needed where a client's text names an object in it, and never where a stored
 * definition is bound again.
 *
 * Statements that the system runs for itself, such as foreign-key checks, are not checked. The
 * functions that a foreign key's action calls have the privileges of the referencing table's owner.
 * Functions that return a status may suspend. */
#ifndef CAIRN_SQL_ACCESS_H
#define CAIRN_SQL_ACCESS_H

#include "sql_roles.h"
#include "sql_routine.pb-c.h"

/* What a statement's privilege rule is given. */
struct sql_rule_check {
    struct sql_context *context;
    const struct ast_statement *statement;
    const struct bound_statement *bound; /* NULL if its kind is not bound */
    struct sql_error *error;
    /* Set by sql_access_check_statement: */
    struct arena arena;
};

/* The rules of the statement table. Superusers are subject to sql_rule_query only. */
typedef enum status sql_rule(struct sql_rule_check *check);
sql_rule sql_rule_anyone; /* the statement needs no privilege, or makes its own checks */
sql_rule sql_rule_query, sql_rule_create_schema, sql_rule_create_index, sql_rule_sequence,
    sql_rule_alter_table, sql_rule_alter_type, sql_rule_annotation, sql_rule_drop,
    sql_rule_drop_index, sql_rule_reindex, sql_rule_refresh, sql_rule_feed;

/* Applies `rule` to a bound statement before it runs. If `rule` is NULL, only superusers may run
 * the statement. DDL is checked against the current roles; other statements are checked against the
 * cached roles first. */
enum status sql_access_check_statement(struct sql_rule_check check, sql_rule *rule,
                                       bool is_ddl) MUST_CHECK;
/* Checks the privileges that a query needs. If `runs` is false the query is only being defined, so
 * USAGE on its schemas is enough. */
enum status sql_access_check_query(struct sql_context *context, const struct bound_statement *bound,
                                   bool runs, struct sql_error *error) MUST_CHECK;
/* Requires SELECT on a table and USAGE on its schema, by their current grants. */
enum status sql_access_check_read(struct sql_context *context, uint64_t table_id, const char *name,
                                  struct sql_error *error) MUST_CHECK;
/* Before a read of the past, besides the check of the current grants: requires that the role had
 * SELECT then, or EXECUTE on a function. Those who now own the object or have pg_read_all_data are
 * exempt. CONFLICT if that time has been garbage collected. */
enum status sql_access_check_past(struct sql_context *context, enum ast_relation_kind kind,
                                  uint64_t id, const char *name, hlc_timestamp timestamp,
                                  struct sql_error *error) MUST_CHECK;
/* False if the check of the current grants also holds for all times from this one on. */
bool sql_access_may_differ_at(struct sql_context *context, hlc_timestamp timestamp);
/* Requires at least one of `privileges` on a sequence. INSERT stands for the right to fill the
 * identity column that the sequence serves. */
enum status sql_access_check_sequence(struct sql_context *context, uint64_t id, const char *name,
                                      uint32_t privileges, struct sql_error *error) MUST_CHECK;
/* Requires EXECUTE, by the current grants, on one function or on all that `expr` calls. `expr` may
 * be NULL. */
enum status sql_access_check_call(struct sql_context *context, const RoutineDescriptor *routine,
                                  struct sql_error *error) MUST_CHECK;
enum status sql_access_check_calls(struct sql_context *context, const struct sql_expr *expr,
                                   struct sql_error *error) MUST_CHECK;
/* Sets *owner to the role as which a SECURITY DEFINER function runs. Fails with 40001 if the
 * function's owner has changed since. */
enum status sql_access_find_definer(struct sql_context *context, const RoutineDescriptor *routine,
                                    uint32_t *owner, struct sql_error *error) MUST_CHECK;
/* Fails unless `object` is still unchanged. Call it for a function or view that a historical read
 * would run with another role's privileges: the owner may have replaced the object because the old
 * version disclosed too much. */
enum status sql_access_check_unchanged(struct sql_context *context, const struct sql_object *object,
                                       struct sql_error *error) MUST_CHECK;

/* Fails with 0A000 for a temporary object of another session, whatever the role. Never suspends. */
enum status sql_access_check_session(const struct sql_context *context,
                                     const struct sql_object *object,
                                     struct sql_error *error) MUST_CHECK;

/* May only superusers read this system table? True for those with password verifiers. */
bool sql_access_is_secret(const struct sql_object *system_table);
/* Before a client's statement is bound: puts "$user" in the default search path if the current role
 * may use a schema of its own name. Cached like the grants. */
enum status sql_access_find_user_schema(struct sql_context *context,
                                        struct sql_error *error) MUST_CHECK;

/* The following are for DDL, and use the session's transaction. */

/* Requires USAGE on the schemas of the stored functions that a client's expression calls. The
 * caller must have just bound `expr` over the columns of `table`, and have run no code since.
 * Either may be NULL. */
enum status sql_access_check_names(struct sql_context *context, const struct sql_table *table,
                                   const struct ast_expr *expr, struct sql_error *error) MUST_CHECK;
/* If the snapshot is older than a change of privileges, checks again for at least one of
 * `privileges` on `object`, by the rule for old snapshots above. Otherwise does nothing. */
enum status sql_access_confirm(struct sql_context *context, const struct sql_object *object,
                               uint32_t privileges, struct sql_error *error) MUST_CHECK;
/* Requires at least one of `privileges` on the table. */
enum status sql_access_check_table(struct sql_context *context, const struct sql_object *object,
                                   uint32_t privileges, struct sql_error *error) MUST_CHECK;
enum status sql_access_check_schema(struct sql_context *context, const struct sql_role_set *roles,
                                    const char *schema, uint32_t privilege,
                                    struct sql_error *error) MUST_CHECK;
/* The current role needs USAGE on the object's schema, as it does to name the object. */
enum status sql_access_check_usage(struct sql_context *context, const struct sql_object *object,
                                   struct sql_error *error) MUST_CHECK;
enum status sql_access_check_database(struct sql_context *context, uint32_t privilege,
                                      struct sql_error *error) MUST_CHECK;
/* Reads a schema's access control list. For a system schema, or one that does not exist, the list
 * grants USAGE to PUBLIC. */
enum status sql_access_schema_acl(struct sql_context *context, const char *schema,
                                  struct arena *arena, struct sql_acl *out,
                                  struct sql_error *error) MUST_CHECK;

/* May the session see what this role does, such as statement texts and jobs? */
bool sql_access_may_observe(struct sql_context *context, uint32_t role);
bool sql_access_may_observe_all(struct sql_context *context);
/* Fails unless the session may cancel or terminate the sessions of `role`. */
enum status sql_access_check_signal(struct sql_context *context, uint32_t role,
                                    struct sql_error *error) MUST_CHECK;

#endif
