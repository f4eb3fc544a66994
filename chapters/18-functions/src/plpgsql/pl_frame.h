/* pl_frame.h - one call of a function: its variables, and the statements that it runs.
 *
 * A function runs on its caller's node, in its caller's transaction. A self-contained function,
 * which runs no query and calls only built-in functions, can also run without a session, as index
 * expressions need. Everything here may suspend. */
#ifndef CAIRN_PL_FRAME_H
#define CAIRN_PL_FRAME_H

#include "pl_program.h"
#include "routine_nested.h"

/* A program with the plans of its queries. It belongs to one session, or to one call. */
struct pl_function {
    struct pl_program program;
    struct pl_plan **plans;   /* by query; NULL: it has none, or a call is using it */
    struct budget *memory;    /* of the plans; may be NULL */
    enum sql_effects effects; /* the cached result of pl_effects */
    uint64_t effects_for;     /* its key: the hash of NEW's shape, or 1; 0: nothing is cached */
    bool may_overload;        /* sql_build.may_overload, as pl_effects found it */
};

/* The names and types of a record's fields. */
struct pl_shape {
    const struct sql_result_column *fields;
    uint32_t count;
    uint64_t hash; /* 0: the record has not been assigned */
};

/* What a variable holds. */
struct pl_value {
    bool is_record;
    bool is_typed; /* it keeps its type or its shape, and converts what is assigned to it */
    int32_t typmod;
    uint32_t domain;              /* its OID; 0: none */
    enum sql_collation collation; /* from %TYPE or a domain; NONE: that of the call's arguments */
    struct sql_datum datum;
    struct pl_shape shape;
    struct sql_datum *fields; /* NULL: the record is NULL */
};

/* The rows that a function returns. The caller owns the arena. */
struct pl_rows {
    struct arena *arena;
    size_t width;
    struct pl_row *first, *last;
};

struct pl_row {
    struct pl_row *next;
    struct sql_datum values[]; /* one for each of the routine's `columns` */
};

enum pl_flow { PL_GO_ON, PL_LEAVE, PL_REPEAT, PL_RETURNED };

struct pl_frame {
    struct pl_function *function;
    struct sql_context *context;  /* NULL: there is no session */
    struct sql_eval_context eval; /* its arena is `scratch` */
    struct arena scratch;         /* reset before each statement */
    struct arena values;          /* what has been assigned */
    size_t live_bytes;            /* of `values`, when it was last compacted */
    struct pl_value *slots;
    struct pl_value result;
    struct pl_rows *rows; /* instead of `result`, if sql_routine_returns_rows */
    uint64_t epoch;       /* the context's, when the call began */
    uint64_t row_count;
    enum pl_flow flow;
    const struct pl_statement *destination; /* of PL_LEAVE and PL_REPEAT */
    const struct pl_statement *failed;      /* the innermost one that an error came from */
    const struct sql_error *caught;         /* in a handler; otherwise NULL */
    struct sql_error *error;
};

/* ---- calls: pl_execute.c --------------------------------------------------------------------- */

/* Initializes a frame. The caller then fills in the slots of the arguments, which are borrowed. The
 * frame's memory comes from the budget of eval->arena. */
void pl_frame_init(struct pl_frame *frame, struct pl_function *function,
                   struct sql_context *context, const struct sql_eval_context *eval,
                   struct sql_error *error);
/* Runs the function and sets frame->result, which lives as long as the frame. Adds a line of
 * context to an error. */
enum status pl_run(struct pl_frame *frame) MUST_CHECK;
void pl_frame_deinit(struct pl_frame *frame);

/* ---- variables: pl_variables.c --------------------------------------------------------------- */

struct pl_shape pl_shape_of(const struct sql_result_column *fields, uint32_t count);
/* Returns the shape of the table's visible columns. */
struct pl_shape pl_shape_of_table(struct arena *arena, const struct sql_table *table);
static inline struct pl_value pl_typed_value(struct sql_datum datum) {
    return (struct pl_value){.is_typed = true, .typmod = -1, .datum = datum};
}
/* Sets *out to the index of a record's field. Fails with 55000 if the record is not assigned, and
 * with 42703 if it has no such field. */
enum status pl_find_field(struct pl_frame *frame, const struct pl_variable *record,
                          const char *name, uint32_t *out) MUST_CHECK;
/* Converts *value to `type` by an assignment cast, or else through text. The result may borrow from
 * the original value. */
enum status pl_convert(struct pl_frame *frame, struct sql_typed type,
                       struct sql_datum *value) MUST_CHECK;
/* Applies the modifier and constraints of a domain, which may be 0, to a value of its base type. */
enum status pl_check_domain(struct pl_frame *frame, uint32_t domain,
                            struct sql_datum *value) MUST_CHECK;
/* Gives the variable its type and its initial value. */
enum status pl_initialize(struct pl_frame *frame, const struct pl_variable *variable) MUST_CHECK;
/* These copy what they assign. */
enum status pl_assign(struct pl_frame *frame, const struct pl_target *target,
                      struct sql_datum value) MUST_CHECK;
enum status pl_assign_query(struct pl_frame *frame, const struct pl_target *target,
                            const struct pl_query *query) MUST_CHECK;
/* Assigns a row to the statement's targets. If `row` is NULL, assigns NULL to each. */
enum status pl_assign_row(struct pl_frame *frame, const struct pl_statement *statement,
                          struct pl_shape shape, const struct sql_datum *row) MUST_CHECK;
void pl_set_found(struct pl_frame *frame, bool found);
/* Frees the values that were overwritten, if there are many. Only between statements. */
void pl_compact(struct pl_frame *frame);

/* ---- SQL: pl_query.c. Results live in `scratch`, unless the rows name another arena.
 * ---------- */

enum status pl_evaluate(struct pl_frame *frame, const struct pl_query *query,
                        struct sql_datum *out) MUST_CHECK;
/* The same, with the OID of the value's domain, or 0. */
enum status pl_evaluate_with_domain(struct pl_frame *frame, const struct pl_query *query,
                                    struct sql_datum *out, uint32_t *domain) MUST_CHECK;
/* As pl_evaluate, but a row yields its text. */
enum status pl_evaluate_or_print(struct pl_frame *frame, const struct pl_query *query,
                                 struct sql_datum *out) MUST_CHECK;
/* Evaluates an expression where a row is expected. The result may also be a scalar, and may borrow
 * from a variable. */
enum status pl_evaluate_row(struct pl_frame *frame, const struct pl_query *query,
                            struct pl_value *out) MUST_CHECK;
enum status pl_evaluate_as(struct pl_frame *frame, const struct pl_query *query, enum sql_type type,
                           struct sql_datum *out) MUST_CHECK;
/* Evaluates a condition. NULL counts as false. */
enum status pl_test(struct pl_frame *frame, const struct pl_query *query, bool *out) MUST_CHECK;
/* If the expression is a record variable, or COALESCE of some: its value. Otherwise NULL. */
const struct pl_value *pl_record_of(const struct pl_frame *frame, const struct pl_query *query);
/* Runs the query of PERFORM, FOR, EXECUTE or a SQL statement. */
enum status pl_run_query(struct pl_frame *frame, const struct pl_statement *statement,
                         struct routine_rows *rows) MUST_CHECK;
void pl_free_plans(struct pl_function *function);
/* Binds a query with the frame's variables, without running it. */
enum status pl_bind(struct pl_frame *frame, const struct pl_query *query, struct sql_build *build,
                    struct bound_statement **out) MUST_CHECK;
/* Likewise for query->expr, without the catalog. The result is folded. */
enum status pl_bind_expression(struct pl_frame *frame, const struct pl_query *query,
                               struct sql_build *build, struct sql_expr **out) MUST_CHECK;
/* Gives the variables their types, for binding. One without a declared type becomes an unassigned
 * record, which does not bind. False after an error. */
bool pl_declare_all(struct pl_frame *frame);
/* Determines how a statement that calls the function must be executed (enum sql_effects), given the
 * types of the frame's arguments. Overwrites the other variables and the error. */
enum sql_effects pl_effects(struct pl_frame *frame);
/* routine_may_be_overloaded, for all expressions of a self-contained function. */
bool pl_may_call_overload(struct pl_frame *frame);

/* pl_variation.c: sql_routine_varies, given the types of the frame's arguments. */
bool pl_varies(struct pl_frame *frame, const struct sql_build *model);
/* Likewise sql_routine_collates. */
bool pl_collates(struct pl_frame *frame, const struct sql_build *model);

/* ---- errors: pl_raise.c ---------------------------------------------------------------------- */

typedef enum status pl_step(struct pl_frame *frame, const struct pl_statement *statement);
pl_step pl_raise, pl_assert, pl_get_diagnostics;
/* Appends a line to the error's context. */
void pl_add_context(struct sql_error *error, const char *line);
/* Adds the function and the line of frame->failed. */
void pl_locate_error(struct pl_frame *frame);

/* ---- rows and outputs: pl_results.c ---------------------------------------------------------- */

pl_step pl_return_next, pl_return_query, pl_call;
/* Converts and copies a row to frame->rows. `values` NULL: all NULLs. */
enum status pl_add_row(struct pl_frame *frame, const struct sql_datum *values) MUST_CHECK;
/* Before and after the body, if the result is PL_OUTPUTS. */
enum status pl_begin_outputs(struct pl_frame *frame) MUST_CHECK;
enum status pl_end_outputs(struct pl_frame *frame) MUST_CHECK;
/* May a body in SQL return this type for the declared one? */
bool pl_sql_may_return(enum sql_type type, enum sql_type declared);

#endif
