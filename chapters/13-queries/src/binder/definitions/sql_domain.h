/* sql_domain.h - domains: a base type with a default, NOT NULL and CHECK constraints.
 *
 *  1. A domain has a descriptor of kind AST_DOMAIN, without a key. Its one column, "value", has the
 *     base type, the default and NOT NULL, and its checks are over that column. So they are stored,
 *     printed and renamed like those of a table.
 *  2. A descriptor that uses a domain holds a copy of it among its enum types (sql_catalog_enum.h).
 *  3. Every value has the base type. Columns, variables and bound expressions name their domain
 *     beside it, by OID. The planner, the ranges and clients know nothing of domains.
 *  4. As in PostgreSQL, a value is checked when it enters a domain, and not again. So an outer join
 *     can yield NULL in a domain that is NOT NULL.
 *
 * Functions that take a `build` may suspend, and their results live in its arena. */
#ifndef CAIRN_SQL_DOMAIN_H
#define CAIRN_SQL_DOMAIN_H

#include "sql_binder.h"
#include "sql_stored_function.h"

enum { SQL_DOMAIN_CHECKS_MAX = 100 };

/* Binds a type name. For a domain, *out is the base type and *domain its OID, else 0. */
enum status sql_bind_declared_type(struct sql_build *build, const struct ast_type *type,
                                   struct sql_typed *out, uint32_t *domain,
                                   struct sql_error *error) MUST_CHECK;
/* Completes the descriptor of a new domain with its base type, default and constraints. The caller
 * has set the name. Fails with 42804 for an invalid base type, and with 0A000 if
 * the domain uses another domain. */
enum status sql_bind_domain(struct sql_build *build, const struct ast_create_table *create,
                            struct sql_domain *domain, struct sql_error *error) MUST_CHECK;
/* A parameter declared with a domain gets the base type, and is checked where it is used. */
enum status sql_bind_param_domains(struct sql_build *build, struct sql_error *error) MUST_CHECK;

/* Wraps *value, which has the base type, in a conversion to the domain. Evaluating the result
 * applies the type modifier, and fails with 23502 if it violates NOT NULL or with 23514 if it
 * violates a CHECK. Does nothing if `domain` is 0. */
enum status sql_build_domain(struct sql_build *build, uint32_t domain, struct sql_expr **value,
                             struct sql_error *error) MUST_CHECK;
/* The same for the elements of an array. The result is still an array of the base type. */
enum status sql_build_domain_array(struct sql_build *build, uint32_t domain,
                                   struct sql_expr **value, struct sql_error *error) MUST_CHECK;
/* Returns `value` as a value of its base type, without the domain that it may have. */
struct sql_expr *sql_build_base_value(struct sql_build *build, struct sql_expr *value);
/* A visitor for sql_expr_walk: applies sql_build_base_value to each argument that a stored function
 * takes as a base type. Without that cast, an overload that takes the domain might be chosen. */
bool sql_build_base_arguments(void *build, struct sql_expr *node);

#endif
