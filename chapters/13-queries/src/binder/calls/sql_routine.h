/* sql_routine.h - what the binder knows of stored functions, which 18-functions defines and runs.
 *
 * A function has a descriptor of kind AST_FUNCTION. It is named "f()", and its overloads as
 * sql_overload.h describes. A table holds copies of the functions that its triggers and expressions
 * use, because descriptors are decoded without the catalog. */
#ifndef CAIRN_SQL_ROUTINE_H
#define CAIRN_SQL_ROUTINE_H

#include "sql_binder.h"
#include "sql_stored_function.h"

enum { SQL_RECORD_OID = 2249, SQL_VOID_OID = 2278, SQL_TRIGGER_OID = 2279 };

/* The numbers are stored. */
enum sql_parameter_mode { SQL_MODE_IN, SQL_MODE_OUT, SQL_MODE_INOUT, SQL_MODE_TABLE };

/* The bits are stored. They are those of pg_trigger.tgtype. */
enum sql_row_event {
    SQL_ON_INSERT = 1 << 2,
    SQL_ON_DELETE = 1 << 3,
    SQL_ON_UPDATE = 1 << 4,
    SQL_ON_TRUNCATE = 1 << 5
};

/* Runs a stored function. A call has one more argument than the function: a constant with the
 * packed RoutineDescriptor. This is set for the whole process, because index expressions are
 * evaluated without a session or a server. NULL: calls fail with 0A000. */
extern sql_scalar_function sql_routine_interpreter;
/* Like sql_routine_interpreter, for functions for which sql_routine_returns_rows is true. */
extern sql_rows_function sql_routine_rows_interpreter;

/* Determines how a statement must be executed (enum sql_effects) if it calls `routine`, a
 * self-contained function: one that runs no query and calls only built-in functions. For a trigger,
 * pass `table` and `trigger`; a NULL `routine` then means its WHEN condition. May suspend.
 * sql_routine_prover is set together with sql_routine_interpreter. */
typedef enum sql_effects sql_prove_effects(const struct sql_objects *objects,
                                           const RoutineDescriptor *routine,
                                           const struct sql_table *table,
                                           const TriggerDescriptor *trigger);
extern sql_prove_effects *sql_routine_prover;

/* Might a self-contained function answer otherwise under the `clock` and `answers` of `build`
 * than in a new index? True if in doubt. It is set together with sql_routine_interpreter. */
extern bool (*sql_routine_varies)(const struct sql_build *build, const RoutineDescriptor *routine);
/* Might it order values by a linguistic collation, given the locale of `build`? Likewise. */
extern bool (*sql_routine_collates)(const struct sql_build *build,
                                    const RoutineDescriptor *routine);

/* Returns the parameter at `position`, counting inputs and outputs in the order of their
 * declaration. Returns NULL after the last. */
RoutineArgument *sql_routine_parameter(const RoutineDescriptor *routine, size_t position);
/* False if a call yields exactly one scalar. A procedure returns one row of outputs, or no row. */
bool sql_routine_returns_rows(const RoutineDescriptor *routine);
/* Does the trigger's UPDATE OF list or WHEN condition name the column? */
bool sql_trigger_uses_column(const TriggerDescriptor *trigger, uint32_t column_id);
/* The function that the node calls; NULL unless it is a call of a stored one. */
const RoutineDescriptor *sql_expr_routine(const struct sql_expr *node);

/* Is the node a call of a stored function that is declared IMMUTABLE? */
bool sql_expr_calls_immutable_routine(const struct sql_expr *node);
/* Checks that a call of a stored IMMUTABLE function may appear in an index. Fails with 0A000 unless
 * the function is self-contained. */
enum status sql_routine_check_indexable(const struct sql_expr *call,
                                        struct sql_error *error) MUST_CHECK;

/* What a name means that is both a variable and a column. */
enum sql_name_conflict { SQL_NAME_IS_AMBIGUOUS, SQL_NAME_IS_COLUMN, SQL_NAME_IS_VARIABLE };

/* The variables of the function whose statement is being bound. */
struct sql_variables {
    enum sql_name_conflict conflict;
    /* Binds `name`, an AST_COLUMN or an AST_PARAM, to a variable. The field "" of a record is NULL
     * if the record is NULL. Returns NOT_FOUND, without setting `error`, if there is no such
     * variable. */
    enum status (*bind)(struct sql_variables *variables, struct sql_build *build,
                        const struct ast_expr *name, struct sql_expr **out,
                        struct sql_error *error);
    /* Lists the field names of the variable `name`. False unless it is a record with fields. */
    bool (*fields)(struct sql_variables *variables, const char *name, struct ast_names *out);
    bool is_stored; /* the body's names were bound when the function was created */
    const RoutineDescriptor *routine; /* or NULL */
};

/* Returns the name of the result column for an item of a select list. */
const char *sql_output_name(const struct ast_target *target);
/* Binds an expression that has no columns, aggregates or subqueries. */
enum status sql_bind_expression(struct sql_build *build, const struct ast_expr *expr,
                                struct sql_expr **out, struct sql_error *error) MUST_CHECK;

/* Binds an expression over the columns of `table` (may be NULL), only to list the stored functions
 * that it calls in out->accesses. */
struct bound_statement;
enum status sql_bind_accesses(struct sql_build *build, const struct sql_table *table,
                              const struct ast_expr *expr, struct bound_statement *out,
                              struct sql_error *error) MUST_CHECK;

struct sql_text; /* sql_parts.h */
/* Parses a rule for use in a new statement. Its calls of built-in functions get the schema
 * pg_catalog, in *text too, so that no stored function takes their place. */
enum status sql_parse_rule(struct arena *arena, const char **text, struct ast_expr **out,
                           struct sql_error *error) MUST_CHECK;
/* Binds a text only to fill in build->expansions. May suspend. */
enum status sql_bind_stored(struct sql_build *build, const struct sql_catalog *catalog,
                            const struct sql_object *object, const struct sql_text *text,
                            struct sql_error *error) MUST_CHECK;

#endif
