/* sql_function.h - functions, operators and casts, and how PostgreSQL chooses among them.
 *
 * One registry of rows (sql_functions_*.c). An operator is a function with an operator's name; a
 * function has a scalar form (one row at a time) or a vector form (a whole column), and the
 * evaluator deals with NULLs for the strict ones.
 *
 * Resolution follows PostgreSQL 15, ch. 10, "Type Conversion": exact match, then candidates
 * reachable by implicit casts, unknown literals taken as the other side's type, most exact
 * matches, preferred types, category of unknown literals. Errors and wording are PostgreSQL's.
 * Callers that build expressions use sql_build.h, which resolves and inserts the casts. */
#ifndef CAIRN_SQL_FUNCTION_H
#define CAIRN_SQL_FUNCTION_H

#include "sql_batch.h"
#include "sql_enum.h"
#include "sql_window.h"

struct sql_eval_context;

enum { SQL_FUNCTION_ARGS_MAX = 100, SQL_FUNCTION_DECLARED_MAX = 7 };

enum sql_volatility {
    SQL_IMMUTABLE, /* may be folded to a constant */
    SQL_STABLE,    /* the same within a statement: current_user, now() */
    SQL_VOLATILE
};

/* Computes one row. Strict functions never see a NULL argument. `out->type` is set by the caller,
 * out->is_null is false on entry. Results live in context->arena. */
typedef enum status (*sql_scalar_function)(struct sql_eval_context *context,
                                           const struct sql_datum *args, uint32_t arg_count,
                                           struct sql_datum *out, struct sql_error *error);
/* Computes the selected rows of `out`, whose NULL bytes are set already; none of the selected rows
 * has a NULL argument. Only for strict functions. */
typedef enum status (*sql_vector_function)(struct sql_eval_context *context,
                                           const struct sql_column *const *args,
                                           struct sql_selection rows, struct sql_column *out,
                                           struct sql_error *error);

/* A function that returns rows, on its way through them. */
struct sql_rows {
    const struct sql_datum *args;
    uint32_t arg_count;
    uint64_t given;      /* rows so far */
    void *state;         /* the function's own; NULL at first */
    struct arena *arena; /* for `state`: lives until the last row */
};
/* The next row; *more false: there is none. Several columns (sql_function.columns) are several
 * datums. Results live in context->arena. */
typedef enum status (*sql_rows_function)(struct sql_eval_context *context, struct sql_rows *rows,
                                         struct sql_datum *out, bool *more,
                                         struct sql_error *error);

struct sql_rows_column {
    const char *name;
    enum sql_type type;
};

/* The parameter that one written argument of a call is passed to. */
struct sql_parameter {
    enum sql_type type;
    uint32_t domain;  /* its OID, if `type` is a domain's base type; otherwise 0 */
    uint32_t place;   /* among the function's parameters, from 0 */
    const char *name; /* NULL unless the call names it */
};

struct sql_function {
    const char *name; /* "lower", "+", "~~" */
    enum sql_type result;
    uint8_t arg_count;                             /* declared; */
    enum sql_type args[SQL_FUNCTION_DECLARED_MAX]; /* SQL_ANY, SQL_ANYNONARRAY among them */
    bool variadic;                                 /* the last argument repeats */
    bool not_strict;                               /* computes on NULL arguments too */
    enum sql_volatility volatility;
    sql_scalar_function scalar;
    sql_vector_function vector;
    sql_rows_function rows;
    sql_window_function window;            /* one of the four */
    const struct sql_rows_column *columns; /* of its rows; NULL: one, of type `result` */
    uint32_t column_count;
    /* Not NULL: a user has stored it, and a call's last argument is its definition. Such a call is
     * neither folded nor sent to another node. "": its name is printed without a schema. */
    const char *schema;
    /* These are set only in a copy that belongs to one call. */
    const struct sql_parameter *parameters; /* not NULL: arg_count of them, in place of `args` */
    bool is_hidden; /* by a stored function, so it is printed with pg_catalog */
};

/* What resolution chose: cast each argument to arg_types[i] (implicitly), then call. */
struct sql_resolved {
    const struct sql_function *function;
    enum sql_type result;
    enum sql_type arg_types[SQL_FUNCTION_ARGS_MAX];
};

/* left is NULL for a prefix operator. 42883 "operator does not exist: text + integer" (with hint),
 * 42725 "operator is not unique: ...". */
enum status sql_resolve_operator(struct slice name, const enum sql_type *left, enum sql_type right,
                                 int position, struct sql_resolved *out,
                                 struct sql_error *error) MUST_CHECK;
/* 42883 "function f(integer, unknown) does not exist", 42725 "function ... is not unique". */
enum status sql_resolve_function(struct slice name, const enum sql_type *args, uint32_t arg_count,
                                 int position, struct sql_resolved *out,
                                 struct sql_error *error) MUST_CHECK;
/* By name and OIDs: of its arguments as declared, then of its result. NULL if there is none. */
const struct sql_function *sql_find_function(struct slice name, const uint32_t *oids,
                                             uint32_t count);
/* May it be called with arguments of these types as they are, for a result of that type? */
bool sql_function_accepts(const struct sql_function *function, const enum sql_type *args,
                          uint32_t arg_count, enum sql_type result);
/* Is there any function of this name (not an aggregate)? */
bool sql_function_exists(struct slice name);

/* The common type of UNION, CASE, VALUES, COALESCE, GREATEST, IN (chapter 10.5). All unknown:
 * TEXT. 42804 "CASE types text and integer cannot be matched"; `what` is the first word. `*which`
 * (may be NULL) says which entry the error is about. */
enum status sql_resolve_common_type(const enum sql_type *types, uint32_t count, const char *what,
                                    enum sql_type *out, uint32_t *which,
                                    struct sql_error *error) MUST_CHECK;

/* ---- casts ---------------------------------------------------------------------------------- */

enum sql_cast_context {
    SQL_CAST_IMPLICIT,   /* in any expression */
    SQL_CAST_ASSIGNMENT, /* INSERT, UPDATE */
    SQL_CAST_EXPLICIT    /* CAST(x AS t), x::t */
};

/* One row. The result obeys no modifier yet. */
typedef enum status (*sql_cast_function)(struct sql_eval_context *context,
                                         const struct sql_datum *from, struct sql_datum *out,
                                         struct sql_error *error);

struct sql_cast {
    enum sql_type from, to;
    enum sql_cast_context context; /* the least demanding one that allows it */
    sql_cast_function function;    /* NULL: the value stays as it is, only the type changes */
};

/* NULL if there is none that `context` allows. from == to has none: nothing is to be done. Casts
 * from UNKNOWN are parsing and are not here. */
const struct sql_cast *sql_find_cast(enum sql_type from, enum sql_type to,
                                     enum sql_cast_context context);
/* Does the result depend on the session's time zone, or ('now') on the time? */
bool sql_cast_needs_clock(enum sql_type from, enum sql_type to);
/* The casts that have a rule of their own, one by one; NULL after the last. */
const struct sql_cast *sql_cast_at(size_t i);
/* May `from` become `to` in this context? True for from == to, for UNKNOWN, for pseudo types. */
bool sql_can_cast(enum sql_type from, enum sql_type to, enum sql_cast_context context);
/* Converts one value, UNKNOWN included, and applies the modifier of `to`. `context` decides how a
 * text too long is treated. 42846 if there is no such cast. */
enum status sql_cast_datum(struct sql_eval_context *context, const struct sql_datum *from,
                           struct sql_typed to, enum sql_cast_context cast_context,
                           struct sql_datum *out, struct sql_error *error) MUST_CHECK;

/* Converts a string, or an array of strings, in place to an enum or its array type. 22P02. */
enum status sql_cast_to_enum(struct sql_eval_context *context, const struct sql_enum *enumeration,
                             enum sql_type to, struct sql_datum *value,
                             struct sql_error *error) MUST_CHECK;

#endif
