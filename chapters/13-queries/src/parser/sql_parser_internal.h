/* sql_parser_internal.h - the productions that only the built-in grammar uses. */
#ifndef CAIRN_SQL_PARSER_INTERNAL_H
#define CAIRN_SQL_PARSER_INTERNAL_H

#include "sql_grammar.h"

/* ---- lists ---------------------------------------------------------------------------------- */

/* (name = value, ...) of a table; with `reset`, (name, ...). */
struct ast_table_options parser_table_options(struct parser *parser, bool reset);
/* The same for a column or an index, whose parameters are checked later. */
struct ast_parameters parser_parameters(struct parser *parser, bool reset);

/* TABLESPACE pg_default, if it stands here. Other tablespaces are refused. */
void parser_tablespace(struct parser *parser);

void parser_append(struct parser *parser, struct ast_exprs *list, struct ast_expr *expr);

/* ---- nodes ---------------------------------------------------------------------------------- */

struct ast_expr *parser_node(struct parser *parser, enum ast_expr_kind kind, int position);
/* Appends an argument; keeps the depth. */
void parser_add_arg(struct parser *parser, struct ast_expr *node, struct ast_expr *arg);
/* Accounts for a child that is not among the args; fails with 54001 when the tree gets too deep. */
void parser_account(struct parser *parser, struct ast_expr *node, const struct ast_expr *child);
struct ast_expr *parser_unary(struct parser *parser, enum ast_expr_kind kind, int position,
                              struct ast_expr *arg);
struct ast_expr *parser_binary(struct parser *parser, enum ast_expr_kind kind, int position,
                               struct ast_expr *left, struct ast_expr *right);

/* ---- the grammar ---------------------------------------------------------------------------- */

/* b_expr: no AND, OR, NOT, IS, IN, LIKE, BETWEEN outside parentheses. */
struct ast_expr *parser_restricted_expr(struct parser *parser);
/* A call, at its opening parenthesis. */
struct ast_expr *parser_call(struct parser *parser, const char *schema, const char *name,
                             int position);
/* One or more, separated by commas. */
struct ast_exprs parser_expr_list(struct parser *parser);
/* At the words EXTRACT, CURRENT_DATE and its kin: sql_parser_date.c. */
struct ast_expr *parser_extract(struct parser *parser);
struct ast_expr *parser_now(struct parser *parser, enum sql_keyword keyword);
/* After a name: do arguments follow, perhaps after a mark, as in public.f#2(x)? */
bool parser_at_call(struct parser *parser, const char *schema);
/* OVER w, OVER (...), behind a call. */
void parser_over(struct parser *parser, struct ast_expr *call);
/* Behind WINDOW. */
void parser_windows(struct parser *parser, struct ast_select *select);
/* Behind a type's name: (10), (8, 2): integers, perhaps negative where PostgreSQL takes
 * expressions. */
void parser_modifiers(struct parser *parser, struct ast_type *type, bool is_signed);
/* ARRAY[...], at the word. */
struct ast_expr *parser_array(struct parser *parser);
/* All that stands in brackets behind `value`. */
struct ast_expr *parser_subscripts(struct parser *parser, struct ast_expr *value);
/* value.x: at the point. */
struct ast_expr *parser_field(struct parser *parser, struct ast_expr *value);
/* DAY, YEAR TO MONTH, DAY TO SECOND(3), (3): behind INTERVAL, or behind INTERVAL '...'. */
void parser_interval_fields(struct parser *parser, struct ast_type *type);
/* COLLATE "C", if it stands here. Collations that do not sort by bytes are refused. */
struct ast_collate parser_collation(struct parser *parser);
/* After CREATE DOMAIN. */
void parser_create_domain(struct parser *parser, struct ast_statement *statement);
/* After CREATE TYPE, and after ALTER TYPE name. */
void parser_create_type(struct parser *parser, struct ast_statement *statement);
void parser_alter_type(struct parser *parser, struct ast_statement *statement,
                       struct ast_relation name);
/* A type that the grammar spells in words of its own (INTEGER, DOUBLE PRECISION...) starts here. */
bool parser_at_type_keyword(struct parser *parser);

/* At the opening parenthesis: a node of that kind with the query; its tree is as tall as the
 * query's. */
struct ast_expr *parser_subquery(struct parser *parser, enum ast_expr_kind kind, int position);
/* After a "(". In ((SELECT 1) UNION SELECT 2), what began as an expression goes on as a query. */
struct ast_expr *parser_expr_or_query(struct parser *parser);
bool parser_at_select(struct parser *parser, uint32_t n);
struct ast_select *parser_select(struct parser *parser);
/* INSERT, UPDATE, DELETE */
bool parser_at_write(struct parser *parser);
/* WITH ... if it is there, else NULL; and the query behind it. */
const struct ast_with *parser_with(struct parser *parser);
struct ast_select *parser_select_with(struct parser *parser, const struct ast_with *with);
/* What may follow a query that has been read: set operations, ORDER BY, LIMIT. */
struct ast_select *parser_select_after(struct parser *parser, struct ast_select *first);
/* From the select list to HAVING. */
void parser_select_clauses(struct parser *parser, struct ast_select *select);
/* INTO t, behind the select list of `select`: sql_parser_into.c. */
void parser_into(struct parser *parser, const struct ast_select *select);
/* As parser_statement, but SELECT INTO is allowed, and becomes CREATE TABLE AS. */
struct ast_statement *parser_outermost_statement(struct parser *parser);
/* Behind the word TABLE. */
struct ast_select *parser_table_command(struct parser *parser);
/* Behind the word ORDER; appends. */
void parser_order(struct parser *parser, struct ast_order **items, size_t *count);
/* ASC, DESC, NULLS FIRST, NULLS LAST. */
void parser_direction(struct parser *parser, struct ast_order *order);
/* What stands behind FROM. */
void parser_from(struct parser *parser, struct ast_from ***items, size_t *count);
/* A table, subquery or function, with its alias and any joins that follow it. */
struct ast_from *parser_from_item(struct parser *parser);
/* The list after GROUP BY. */
void parser_group_keys(struct parser *parser, struct ast_select *select);
/* [[AS] name], after a target's expression. */
void parser_alias(struct parser *parser, struct ast_target *target);
/* The select list, or the list after RETURNING. */
bool parser_at_targets(struct parser *parser);
struct ast_target parser_target(struct parser *parser);
void parser_targets(struct parser *parser, struct ast_target **targets, size_t *count);

void parser_insert(struct parser *parser, struct ast_statement *statement);
/* INSERT, UPDATE or DELETE; `with`: what stood before it, or NULL. */
const struct ast_statement *parser_write(struct parser *parser, const struct ast_with *with);
void parser_update(struct parser *parser, struct ast_statement *statement);
void parser_delete(struct parser *parser, struct ast_statement *statement);
void parser_create(struct parser *parser, struct ast_statement *statement);
void parser_alter(struct parser *parser, struct ast_statement *statement);
void parser_drop(struct parser *parser, struct ast_statement *statement);
void parser_copy(struct parser *parser, struct ast_statement *statement);
/* sql_parser_history.c */
bool parser_at_as_of(struct parser *parser);
bool parser_accept_snapshot(struct parser *parser);
bool parser_accept_as_of(struct parser *parser);
/* After a statement: gives it the clause, or refuses the clause. */
void parser_attach_as_of(struct parser *parser, struct ast_statement *statement);
bool parser_at_feed(struct parser *parser);
void parser_feed(struct parser *parser, struct ast_statement *statement);
/* After `verb`, which is "CREATE", "ALTER" or "DROP". False, with nothing consumed, unless the
 * statement is about a database or a role. */
bool parser_global(struct parser *parser, struct ast_statement *statement, const char *verb);
void parser_grant(struct parser *parser, struct ast_statement *statement); /* REVOKE too */
void parser_reassign(struct parser *parser, struct ast_statement *statement);
/* After ALTER DEFAULT. */
void parser_default_privileges(struct parser *parser, struct ast_statement *statement);
/* A word, a string or a number, as text. */
const char *parser_variable_value(struct parser *parser);
/* sql_parser_named.c */
void parser_prepare(struct parser *parser, struct ast_statement *statement);
void parser_execute(struct parser *parser, struct ast_statement *statement);
void parser_deallocate(struct parser *parser, struct ast_statement *statement);
void parser_declare(struct parser *parser, struct ast_statement *statement);
void parser_fetch(struct parser *parser, struct ast_statement *statement); /* MOVE too */
void parser_close(struct parser *parser, struct ast_statement *statement);
void parser_vacuum(struct parser *parser, struct ast_statement *statement); /* ANALYZE too */
void parser_cluster(struct parser *parser, struct ast_statement *statement);
void parser_lock(struct parser *parser, struct ast_statement *statement);
/* The options of CREATE or ALTER SEQUENCE, behind the name. */
void parser_sequence(struct parser *parser, struct ast_statement *statement,
                     struct ast_relation relation, bool if_exists);
/* False if there is none here. */
bool parser_sequence_option(struct parser *parser, struct ast_sequence_options *options);
/* Behind CREATE and DROP. */
void parser_create_index(struct parser *parser, struct ast_statement *statement);
void parser_drop_index(struct parser *parser, struct ast_statement *statement);
void parser_reindex(struct parser *parser, struct ast_statement *statement);
/* DEFERRABLE, INITIALLY DEFERRED, NOT VALID and the like, behind a table constraint. */
void parser_constraint_attributes(struct parser *parser, struct ast_constraint *constraint);
/* INCLUDE (a, b), if it is there. */
struct ast_names parser_included(struct parser *parser);
/* NULLS [NOT] DISTINCT, if it is there. True with NOT. */
bool parser_nulls_not_distinct(struct parser *parser);
/* Names behind DROP, up to CASCADE or RESTRICT. */
struct ast_relation *parser_dropped(struct parser *parser, enum ast_relation_kind kind,
                                    size_t *count, bool *cascade);
/* Behind the name, of which `alter` knows all. */
bool parser_at_set_logging(struct parser *parser); /* SET LOGGED, SET UNLOGGED */
void parser_alter_table(struct parser *parser, struct ast_statement *statement,
                        struct ast_alter_table *alter);
void parser_comment(struct parser *parser, struct ast_statement *statement);
/* Behind GENERATED. */
void parser_generated(struct parser *parser, struct ast_column_def *column, int position,
                      const char *table);
/* [[schema.]table.]column; returns the column. */
const char *parser_column_of(struct parser *parser, struct ast_relation *table);
void parser_refresh(struct parser *parser, struct ast_statement *statement);
void parser_truncate(struct parser *parser, struct ast_statement *statement);
/* (a, b) before AS: no columns are declared, a query has them. */
bool parser_names_without_types(struct parser *parser, struct ast_names *out);
bool parser_at_table_constraint(struct parser *parser);
/* A column or a constraint. */
void parser_table_element(struct parser *parser, struct ast_create_table *table);
/* (columns and constraints) */
void parser_table_elements(struct parser *parser, struct ast_create_table *table);
/* Any statement, and what it is. */
struct ast_statement *parser_statement(struct parser *parser);

#endif
