/* sql_build.h - makes bound expressions: resolves, inserts casts, settles unknown types.
 *
 * What the binder calls for each node of the syntax tree. Arguments are bound expressions; a
 * literal in quotes and NULL come as constants of type UNKNOWN, `$1` as a PARAM of the type settled
 * so far. Every function reports PostgreSQL's error with the position where PostgreSQL has it. */
#ifndef CAIRN_SQL_BUILD_H
#define CAIRN_SQL_BUILD_H

#include "sql_aggregate.h"
#include "sql_expansion.h"
#include "sql_expr.h"
#include "sql_routine.pb-c.h"

struct sql_build {
    struct arena *arena;           /* of the statement */
    const struct sql_clock *clock; /* for literals; may be NULL */
    enum sql_type *param_types;    /* UNKNOWN until something settles it; grows in `arena` */
    uint32_t param_count;
    uint32_t *param_domains;      /* OIDs, of parameters that were declared with one; may be NULL */
    struct sql_expr **param_uses; /* some were made before their parameter had a type */
    size_t param_use_count;
    uint32_t *kept_params; /* see sql_build_keep_params; may have duplicates */
    size_t kept_param_count;
    bool params_fixed;                 /* true: a number above param_count is an error */
    const struct sql_objects *objects; /* for literals: 'stone'::regclass. NULL: none are known */
    const struct sql_enum *enums;      /* known without `objects` */
    uint32_t enum_count;
    RoutineDescriptor **routines; /* likewise */
    uint32_t routine_count;
    struct sql_variables *variables;   /* sql_routine.h; NULL: not in a function */
    struct sql_expansions *expansions; /* where the binder notes them; NULL: nobody asks */
    bool sees_write_only;     /* columns: the text is a rule of the table, or enforces one */
    struct sql_locale locale; /* of the database */
    bool below_level_10;  /* so linguistic collations and other new names are refused */
    bool names_linguistic;    /* a column or a COLLATE with such a collation has been bound */
    enum sql_answers answers;
    bool row_versions;      /* ctid includes the row's version: from feature level 10 */
    bool stored_text;       /* of a view or default: its dates do not follow DateStyle */
    bool as_written;        /* the result is only printed, so nothing is folded */
    bool for_client;        /* the result's rows go to a client, and not into a table */
    bool has_moment;        /* a literal's value depends on the time, the time zone or DateStyle */
    bool may_overload;      /* a stored function could take the place of a built-in one in a call */
    uint32_t only_for_role; /* another role might call other functions; 0: none would */
    bool needs_usage;       /* a regclass literal was checked against the role's rights */
    bool reads_settings;    /* which indexes may serve it depends on sql_changed_settings */
    bool has_uncut_param; /* one is compared with a name or "char", where a literal would be cut */
};

/* Does the text come from a descriptor, so that an earlier release may have accepted it? */
bool sql_build_reads_stored_text(const struct sql_build *build);
/* Notes it in build->expansions, unless that is NULL. */
void sql_build_mention(struct sql_build *build, struct sql_mention mention);

/* ---- leaves --------------------------------------------------------------------------------- */

struct sql_expr *sql_build_const(struct sql_build *build, struct sql_datum value, int position);
struct sql_expr *sql_build_null(struct sql_build *build, int position); /* type UNKNOWN */
/* 'abc': UNKNOWN until the context decides. `text` is borrowed. */
struct sql_expr *sql_build_string(struct sql_build *build, struct slice text, int position);
/* 12, 1.5, 1e3: INT4, INT8 or NUMERIC, as PostgreSQL's make_const. */
enum status sql_build_number(struct sql_build *build, struct slice text, int position,
                             struct sql_expr **out, struct sql_error *error) MUST_CHECK;
struct sql_expr *sql_build_column(struct sql_build *build, uint32_t relation, uint32_t index,
                                  struct sql_typed type, const char *name, int position);
/* number counts from 1. 42P02 "there is no parameter $1" if params are fixed and it is above. */
enum status sql_build_param(struct sql_build *build, uint32_t number, int position,
                            struct sql_expr **out, struct sql_error *error) MUST_CHECK;
/* Records a node that was made by copying, if it is a parameter. Equal expressions remain equal
 * only if all uses of a parameter get its value. */
void sql_build_note_param(struct sql_build *build, struct sql_expr *node);
/* sql_expr_copy, for a copy that becomes part of the statement: it records the parameters. */
struct sql_expr *sql_build_copy(struct sql_build *build, const struct sql_expr *expr);
/* Makes sql_build_substitute_params leave the parameters of `expr` alone, wherever they occur.
 * `expr` may be NULL. */
void sql_build_keep_params(struct sql_build *build, struct sql_expr *expr);
/* Turns the parameters of a bound statement into constants, which borrow from `values`. It follows
 * binding, so that no value changes a type or the choice of a function. Some parameters may remain,
 * so the execution still needs the values. May suspend, to look up an enum type. */
enum status sql_build_substitute_params(struct sql_build *build, const struct sql_datum *values,
                                        struct sql_error *error) MUST_CHECK;

/* ---- operators and functions ---------------------------------------------------------------- */

/* left NULL: prefix operator. Also LIKE ("~~"), NOT LIKE ("!~~"), ILIKE ("~~*", "!~~*"). */
enum status sql_build_operator(struct sql_build *build, struct slice name, struct sql_expr *left,
                               struct sql_expr *right, int position, struct sql_expr **out,
                               struct sql_error *error) MUST_CHECK;
/* A function or an aggregate. `distinct`, `star` and `filter` only for aggregates (42809 else). The
 * array of args is borrowed for the call only. Also coalesce, nullif, greatest, least. */
struct sql_call_options {
    bool distinct, star;
    bool over; /* a window: of an aggregate, args may be aggregates of the groups below it */
    struct sql_expr *filter;
};
enum status sql_build_function(struct sql_build *build, struct slice name, struct sql_expr **args,
                               uint32_t arg_count, struct sql_call_options options, int position,
                               struct sql_expr **out, struct sql_error *error) MUST_CHECK;
/* If the call makes JSON, casts its arguments of types such as regclass to their names. */
enum status sql_build_json_names(struct sql_build *build, struct sql_expr *call,
                                 struct sql_error *error) MUST_CHECK;
enum status sql_build_and(struct sql_build *build, struct sql_expr **args, uint32_t count,
                          int position, struct sql_expr **out, struct sql_error *error) MUST_CHECK;
enum status sql_build_or(struct sql_build *build, struct sql_expr **args, uint32_t count,
                         int position, struct sql_expr **out, struct sql_error *error) MUST_CHECK;
enum status sql_build_not(struct sql_build *build, struct sql_expr *arg, int position,
                          struct sql_expr **out, struct sql_error *error) MUST_CHECK;
/* kind: IS_NULL, IS_TRUE, IS_FALSE. IS UNKNOWN: pass kind IS_NULL and is_unknown. */
enum status sql_build_test(struct sql_build *build, enum sql_expr_kind kind, bool negated,
                           bool is_unknown, struct sql_expr *arg, int position,
                           struct sql_expr **out, struct sql_error *error) MUST_CHECK;
enum status sql_build_distinct(struct sql_build *build, struct sql_expr *left,
                               struct sql_expr *right, bool negated, int position,
                               struct sql_expr **out, struct sql_error *error) MUST_CHECK;
/* x BETWEEN a AND b: x >= a AND x <= b. */
enum status sql_build_between(struct sql_build *build, struct sql_expr *value, struct sql_expr *low,
                              struct sql_expr *high, bool negated, int position,
                              struct sql_expr **out, struct sql_error *error) MUST_CHECK;
enum status sql_build_in(struct sql_build *build, struct sql_expr *value, struct sql_expr **items,
                         uint32_t count, bool negated, int position, struct sql_expr **out,
                         struct sql_error *error) MUST_CHECK;
/* ARRAY[...]. `type`: of the elements if a cast says so, else UNKNOWN. */
enum status sql_build_array(struct sql_build *build, struct sql_expr **args, uint32_t count,
                            enum sql_type type, int position, struct sql_expr **out,
                            struct sql_error *error) MUST_CHECK;
/* args[0][args[1]][args[2]]; for a slice two bounds a dimension. */
enum status sql_build_subscript(struct sql_build *build, struct sql_expr **args, uint32_t count,
                                bool slice, int position, struct sql_expr **out,
                                struct sql_error *error) MUST_CHECK;
/* left op ANY (array), left op ALL (array). 42809 if that is none. */
enum status sql_build_quantified(struct sql_build *build, struct slice op, struct sql_expr *left,
                                 struct sql_expr *array, bool all, int position,
                                 struct sql_expr **out, struct sql_error *error) MUST_CHECK;
/* operand NULL: searched CASE. otherwise NULL: ELSE NULL. */
enum status sql_build_case(struct sql_build *build, struct sql_expr *operand,
                           struct sql_expr **whens, struct sql_expr **thens, uint32_t count,
                           struct sql_expr *otherwise, int position, struct sql_expr **out,
                           struct sql_error *error) MUST_CHECK;

/* ---- conversion ----------------------------------------------------------------------------- */

/* CAST(arg AS type), arg::type. 42846 "cannot cast type boolean to double precision". */
enum status sql_build_cast(struct sql_build *build, struct sql_expr *arg, struct sql_typed type,
                           int position, struct sql_expr **out, struct sql_error *error) MUST_CHECK;
/* Converts if `context` allows it, else *out = NULL and OK: the caller words the error. Settles
 * literals (parsed here: 22P02 at the literal's position) and parameters (42P08). */
enum status sql_build_coerce(struct sql_build *build, struct sql_expr *arg, struct sql_typed type,
                             enum sql_cast_context context, struct sql_expr **out,
                             struct sql_error *error) MUST_CHECK;
/* A value for a column: 42804 "column "a" is of type integer but expression is of type text". */
enum status sql_build_assignment(struct sql_build *build, struct sql_expr *arg,
                                 struct sql_typed type, const char *column_name,
                                 struct sql_expr **out, struct sql_error *error) MUST_CHECK;
/* Of WHERE, HAVING, ON, AND: 42804 "argument of WHERE must be type boolean, not type integer". */
enum status sql_build_boolean(struct sql_build *build, struct sql_expr *arg, const char *what,
                              struct sql_expr **out, struct sql_error *error) MUST_CHECK;
/* LIMIT, OFFSET: BIGINT by assignment rules. 42804 "argument of LIMIT must be type bigint, ...". */
enum status sql_build_bigint(struct sql_build *build, struct sql_expr *arg, const char *what,
                             struct sql_expr **out, struct sql_error *error) MUST_CHECK;
/* A select list's column that is still UNKNOWN becomes TEXT. */
enum status sql_build_output(struct sql_build *build, struct sql_expr *arg, struct sql_expr **out,
                             struct sql_error *error) MUST_CHECK;
/* Brings `count` expressions to their common type, in place (UNION, VALUES columns, join USING).
 * *typmod: the common one, or -1. 42804 "VALUES types text and integer cannot be matched". */
enum status sql_build_common(struct sql_build *build, struct sql_expr **args, uint32_t count,
                             const char *what, struct sql_typed *out,
                             struct sql_error *error) MUST_CHECK;
/* After binding: every parameter has a type, or 42P18 "could not determine data type of parameter
 * $1". Uses that accept any type, as in `$1 IS NULL OR id = $1`, get it now. */
enum status sql_build_check_params(const struct sql_build *build,
                                   struct sql_error *error) MUST_CHECK;

/* ---- collations ----------------------------------------------------------------------------- */

/* Does a linguistic collation take part in what has been bound so far? */
static inline bool sql_build_is_linguistic(const struct sql_build *build) {
    return build->names_linguistic || sql_collation_is_linguistic(build->locale.collation);
}
/* Checks a collation that a statement names: 42704 if this node lacks it, 0A000 below level 10. */
enum status sql_build_check_collation(struct sql_build *build, enum sql_collation collation,
                                      int position, struct sql_error *error) MUST_CHECK;
/* Prepares a sort key. It has the collation of `written`, which may be *key itself. If that is
 * linguistic, *key is wrapped (sql_collated.h); otherwise *bytewise is set. A conflict: 42P21. */
enum status sql_build_sort_key(struct sql_build *build, struct sql_expr *written,
                               struct sql_expr **key, bool *bytewise,
                               struct sql_error *error) MUST_CHECK;
/* The same for a node that may order its arguments: a comparison, least, greatest, min, max or
 * width_bucket, of which min and max may have a window. Others are left alone. Call it once the
 * node is complete, since *node may be replaced. 42P22 for a conflict. */
enum status sql_build_ordering(struct sql_build *build, struct sql_expr **node,
                               struct sql_error *error) MUST_CHECK;
/* The collation of a column of VALUES or UNION with these values. `first` is the first that is not
 * NONE, which is the answer unless a linguistic collation takes part. */
enum sql_collation sql_build_common_collation(const struct sql_build *build,
                                              struct sql_expr *const *values, uint32_t count,
                                              enum sql_collation first);

/* ---- enum types ----------------------------------------------------------------------------- */

/* An unknown name gives NOT_FOUND and leaves `error` alone; an unknown type gives 42704. May
 * suspend. */
enum status sql_build_find_enum(const struct sql_build *build, struct sql_enum_key key,
                                const struct sql_enum **out, struct sql_error *error) MUST_CHECK;
/* For messages: the name of any type, without its schema. May suspend. */
const char *sql_build_type_name(const struct sql_build *build, enum sql_type type);

#endif
