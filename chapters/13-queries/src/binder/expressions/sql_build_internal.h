/* sql_build_internal.h - what the files of sql_build.h share. */
#ifndef CAIRN_SQL_BUILD_INTERNAL_H
#define CAIRN_SQL_BUILD_INTERNAL_H

#include "sql_build.h"

/* A node with room for its arguments (NULL). */
struct sql_expr *sql_build_node(struct sql_build *build, enum sql_expr_kind kind,
                                enum sql_type type, uint32_t arg_count, int position);
/* As sql_build_coerce with an implicit cast that is known to exist. */
enum status sql_build_implicit(struct sql_build *build, struct sql_expr *arg, enum sql_type type,
                               struct sql_expr **out, struct sql_error *error) MUST_CHECK;

/* The type of an argument. A parameter may have got one since the node was made. */
enum sql_type sql_build_type(const struct sql_build *build, struct sql_expr *arg);

/* 42883 for a point or an array of points. For the places where json, which cannot be compared
 * either, has always been compared by its bytes. */
enum status sql_build_refuse_points(const struct sql_expr *key, bool ordered,
                                    struct sql_error *error) MUST_CHECK;

/* Sets the locale of a built-in call, from the collation of its arguments. 42P21, 42P22. */
enum status sql_build_letter_rules(const struct sql_build *build, struct sql_expr *call,
                                   struct sql_error *error) MUST_CHECK;

/* Sets expr->enumeration if the expression's type involves an enum. */
enum status sql_build_attach_enum(struct sql_build *build, struct sql_expr *expr,
                                  struct sql_error *error) MUST_CHECK;
/* Gives `constant`, which has its enumeration, the value of a string literal. 22P02. */
enum status sql_build_enum_literal(struct sql_build *build, const struct sql_expr *literal,
                                   struct sql_expr *constant, struct sql_error *error) MUST_CHECK;
/* A call that needs the definition of its first argument's type; NOT_FOUND for any other. */
enum status sql_build_enum_call(struct sql_build *build, struct slice name, struct sql_expr **args,
                                uint32_t arg_count, int position, struct sql_expr **out,
                                struct sql_error *error) MUST_CHECK;

#endif
