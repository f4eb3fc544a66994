/* sql_expr.h - bound expressions: names are resolved, every node has a type, casts are explicit.
 *
 * The tree is read-only once built, plain data in the statement's arena, and may be shared by many
 * executions (a prepared statement). Executions have a *state* each that mirrors it and owns the
 * scratch columns.
 *
 * Evaluation works on a batch at a time and has SQL's semantics row by row: AND, OR, CASE,
 * COALESCE and IN evaluate a part only for the rows that still need it, by narrowing the
 * selection, so that `CASE WHEN x <> 0 THEN 1 / x END` never divides by zero. Three-valued logic
 * throughout. Long work is done at the pace of the arena for results (budget.h): where that may
 * suspend the coroutine, so may an evaluation. */
#ifndef CAIRN_SQL_EXPR_H
#define CAIRN_SQL_EXPR_H

#include "sql_collation.h"
#include "sql_corrections.h"
#include "sql_function.h"
#include "sql_object.h"

struct sql_aggregate;
struct sql_subquery; /* sql_plan.h: a query within an expression */

enum sql_expr_kind {
    SQL_EXPR_CONST,
    SQL_EXPR_COLUMN,
    SQL_EXPR_PARAM,
    SQL_EXPR_CALL,
    SQL_EXPR_CAST, /* args[0]; then the node's typmod is applied */
    SQL_EXPR_AND,  /* two or more args */
    SQL_EXPR_OR,   /* two or more args */
    SQL_EXPR_NOT,
    SQL_EXPR_IS_NULL,  /* `negated`: IS NOT NULL */
    SQL_EXPR_IS_TRUE,  /* IS [NOT] TRUE */
    SQL_EXPR_IS_FALSE, /* IS [NOT] FALSE; IS [NOT] UNKNOWN is IS_NULL */
    SQL_EXPR_DISTINCT, /* IS [NOT] DISTINCT FROM; call.function is the "=" operator */
    SQL_EXPR_CASE,     /* args: when, then, when, then, ..., else (always there) */
    SQL_EXPR_COALESCE,
    SQL_EXPR_NULLIF, /* args: result, left, right; call.function is "=" */
    SQL_EXPR_GREATEST,
    SQL_EXPR_LEAST,
    /* args[0] IN (args[1..]), all of one type; `negated`: NOT IN. What = ANY (array) asks, too:
     * then args[1] is the array, a fixed one, and quantified.test is there. */
    SQL_EXPR_IN,
    SQL_EXPR_QUANTIFIED, /* args[0] op ANY (args[1]), an array; `negated`: ALL */
    SQL_EXPR_OUTER,      /* in a query within an expression: a value that it was asked with */
    SQL_EXPR_SUBQUERY,   /* the answer of a query that is asked with the values of args */
    /* OVER (...): args are its own, then what the rows are partitioned by, what they are ordered
     * by, the ends of the frame that are not rows but values, and the filter. Only before
     * planning. */
    SQL_EXPR_WINDOW,
    SQL_EXPR_AGGREGATE /* only before planning: the planner replaces it by a COLUMN */
};

struct sql_expr {
    enum sql_expr_kind kind;
    enum sql_type type;
    int32_t typmod;
    int position; /* 1-based character in the statement; 0: none */
    bool negated;
    bool styled;   /* bound under another DateStyle or IntervalStyle than indexes use */
    bool bytewise; /* it orders its arguments, and the binder chose byte order (sql_collated.h) */
    bool collated; /* COLLATE was written after it, and overrides the collations of columns */
    enum sql_collation collation; /* bound: that one, or of a column or another query */
    uint32_t domain; /* bound: the OID of the domain that its values belong to; 0: none */
    uint32_t arg_count;
    struct sql_expr **args;
    const struct sql_enum *enumeration; /* of a constant or cast whose type involves one */
    const struct sql_datum *expected;   /* only for estimates (sql_expected_values.h); or NULL */
    union {
        struct sql_datum constant;
        struct {
            uint32_t index;    /* in the input batch (planned), or in the relation (bound) */
            uint32_t relation; /* bound: which FROM item; the planner's alone */
            const char *name;  /* for EXPLAIN and errors; may be NULL */
        } column;
        struct {
            bool has_operand; /* CASE x WHEN ...: each condition compares a copy of x */
            bool has_pair;    /* CASE WHEN x = y THEN ... ELSE x < y END, with copies of x and y */
        };
        uint32_t param; /* 0 is $1 */
        uint32_t outer; /* index in sql_subqueries.values */
        struct sql_subquery *subquery;
        struct {
            const struct sql_function *function;
            /* Written as an operator, for EXPLAIN. */
            bool is_operator;
            bool overrides_collation; /* it is <, but was written ~<~ and must be printed so */
            /* AT TIME ZONE 'MSK' in a session. Indexes and ranges have no tz database and would use
             * today's offset, so this call is not folded, matched or pushed down. */
            bool zone_history;
            enum sql_answers answers;
            /* The rules for letters, from the collation of the arguments; of a stored function,
             * the database's locale. It is bound to the call so that folding, indexes and ranges,
             * which have no session, all agree. */
            struct sql_locale locale;
            const struct sql_enum *domain; /* it checks args[0] for this domain (sql_domain.h) */
        } call;
        struct {
            const struct sql_cast *cast; /* NULL: only the modifier is applied */
            enum sql_cast_context context;
        } cast;
        struct {
            struct sql_expr *test; /* column 0 op column 1, of args[0] and an element */
        } quantified;
        struct {
            const struct sql_aggregate *aggregate;
            bool distinct;
            bool star;            /* count(*) */
            bool keys_apart;      /* its ORDER BY does not contribute to its collation */
            uint32_t order_count; /* ORDER BY: so many args follow the aggregate's own */
            const struct sql_window_order *order;
            struct sql_expr *filter; /* FILTER (WHERE ...), or NULL */
        } aggregate;
        struct {
            const struct sql_function *function;   /* or... */
            const struct sql_aggregate *aggregate; /* ...this */
            uint32_t arg_count;
            bool has_filter;
            bool keys_apart; /* as of an aggregate */
            const struct sql_window *over;
        } window;
    };
};

/* The rows of a batch for which a subquery is evaluated, in order. */
struct sql_questions {
    const struct sql_column *const *args;
    struct sql_selection rows;
    uint32_t current; /* position in `rows` */
};

/* Who answers queries within expressions: whoever runs plans. One per execution. */
struct sql_subqueries {
    struct sql_datum *values;       /* what those under way were asked with: for SQL_EXPR_OUTER */
    struct sql_questions questions; /* set before each `ask`, which may read ahead for later rows */
    /* Asks `expr`, a SUBQUERY, with the values of its args. Results live in `arena`. May suspend
     * the coroutine: what the args borrow from must stay. */
    enum status (*ask)(struct sql_subqueries *subqueries, const struct sql_expr *expr,
                       const struct sql_datum *args, struct arena *arena, struct sql_datum *out,
                       struct sql_error *error);
};

/* What an execution knows. Plain data, owned by the executor; one per execution. */
struct sql_eval_context {
    struct sql_subqueries *subqueries; /* NULL: the expressions have none */
    const struct sql_datum *params;    /* of the types that the binder settled */
    uint32_t param_count;
    struct arena *arena; /* results: text, digits; whoever consumes the batch resets it */
    /* what a function keeps in `arena` from row to row; NULL before the first */
    void *kept;
    struct sql_locale locale;    /* of the call that is being evaluated */
    enum sql_answers answers;    /* likewise */
    const struct sql_batch *row; /* the one that sql_expr_eval_datum sees; may be NULL */
    /* For version(), current_database(), current_schema(), current_user. NULL: empty text. */
    const char *version, *database, *schema, *user;
    const struct sql_clock *clock; /* may be NULL */
    /* Unpredictable bytes, for random() and gen_random_uuid(). NULL: all are 0. */
    void (*random)(void *random_arg, void *out, size_t len);
    void *random_arg;
    const struct sql_objects *objects;     /* NULL: nothing is known about them */
    const struct sql_sequences *sequences; /* NULL: there are none */
};

/* ---- evaluation ----------------------------------------------------------------------------- */

struct sql_expr_state;

/* State for one execution, in `arena` (which outlives it; there is nothing to free). */
struct sql_expr_state *sql_expr_state_new(struct arena *arena, const struct sql_expr *expr);

/* Computes the selected rows of `batch`. `*out` is owned by the state (or is a column of the batch)
 * and valid until the next evaluation of the same state, its text and digits until context->arena
 * is reset. Rows that are not selected are unspecified. batch may be NULL: one row, no columns. */
enum status sql_expr_eval(struct sql_expr_state *state, struct sql_eval_context *context,
                          const struct sql_batch *batch, const struct sql_column **out,
                          struct sql_error *error) MUST_CHECK;
/* Keeps the rows of batch->selection for which the expression is true: writes them to `rows`
 * (room for SQL_BATCH_ROWS) and points batch->selection there. NULL counts as false. */
enum status sql_expr_filter(struct sql_expr_state *state, struct sql_eval_context *context,
                            struct sql_batch *batch, uint16_t *rows,
                            struct sql_error *error) MUST_CHECK;
/* One value of an expression without columns but those of context->row: defaults, LIMIT, VALUES,
 * bounds of scans. */
enum status sql_expr_eval_datum(const struct sql_expr *expr, struct sql_eval_context *context,
                                struct sql_datum *out, struct sql_error *error) MUST_CHECK;

/* ---- shape ---------------------------------------------------------------------------------- */

/* Calls `visit` on the node and everything below, parents first; stops and returns false when
 * visit does. That includes an aggregate's FILTER and the arguments of a subquery, but not the
 * subquery's own expressions. A NULL expression has no nodes. */
bool sql_expr_walk(struct sql_expr *expr, bool (*visit)(void *arg, struct sql_expr *node),
                   void *arg);
/* The first node of that walk for which the test holds, or NULL. */
const struct sql_expr *sql_expr_find(const struct sql_expr *expr,
                                     bool (*test)(const void *arg, const struct sql_expr *node),
                                     const void *arg);
/* Whether the test holds for some node. */
bool sql_expr_any(const struct sql_expr *expr, bool (*test)(const struct sql_expr *node));
/* Changes the tree in place, and returns its root. `replace` returns what takes a node's place, or
 * NULL to keep the node and continue with its children. */
struct sql_expr *sql_expr_rewrite(struct sql_expr *expr,
                                  struct sql_expr *(*replace)(void *arg, struct sql_expr *node),
                                  void *arg);
/* No columns and no aggregates: known before the first row is read (params may occur, and values
 * that the query was asked with). */
bool sql_expr_is_runtime_constant(const struct sql_expr *expr);
/* The same without such values: it is one value for a whole execution. */
bool sql_expr_is_fixed(const struct sql_expr *expr);
/* Of a QUANTIFIED: is it = ANY or <> ALL, over values that compare as they are? */
bool sql_expr_is_membership(const struct sql_expr *expr);
/* A call of a function that returns rows: an operator calls it, not the evaluator. */
bool sql_expr_returns_rows(const struct sql_expr *expr);
/* The domain whose constraints this node checks, or NULL. */
const struct sql_enum *sql_expr_checked_domain(const struct sql_expr *expr);
/* Does it call a function that may answer otherwise each time? */
bool sql_expr_is_volatile(const struct sql_expr *expr);
/* Does what the node itself does depend on its arguments alone? */
bool sql_expr_node_is_immutable(const struct sql_expr *expr);
/* The same for an index or a generated column, which may also use the names of objects. */
bool sql_expr_node_may_be_stored(const struct sql_expr *expr);
/* The collation that a bound expression, or its arguments, take from COLLATE, or else from a
 * column that was declared with one; otherwise NONE. CONFLICT if columns disagree, and one of their
 * collations is linguistic. */
enum sql_collation sql_expr_collation(const struct sql_expr *expr);
enum sql_collation sql_expr_input_collation(const struct sql_expr *expr);
/* The same in detail, for the first `count` of `values`. */
struct sql_derived_collation {
    enum sql_collation first, other; /* `other` disagrees with `first`, or is NONE */
    bool is_explicit;                /* they come from COLLATE, so either may be DEFAULT */
};
struct sql_derived_collation sql_derive_collation(struct sql_expr *const *values, uint32_t count);
/* What is below casts that leave value and order as they are (varchar to text, int4 to int8): the
 * planner looks through them for a key column. */
const struct sql_expr *sql_expr_strip_relabel(const struct sql_expr *expr);
/* Below casts that change nothing in the order of values: relabels, wider integers. */
const struct sql_expr *sql_expr_strip_widening(const struct sql_expr *expr);
/* "=", "<"... if it is a call of that operator, else NULL. */
const char *sql_expr_operator(const struct sql_expr *expr);
/* Is `wanted` true of every row of which `known` is? False if in doubt. */
bool sql_expr_implies(const struct sql_expr *known, const struct sql_expr *wanted);
/* Work for one row, in calls of functions: which of several conditions to try first. */
uint32_t sql_expr_cost(const struct sql_expr *expr);
/* The same tree: kinds, types, functions, constants, columns; positions do not count. */
bool sql_expr_equal(const struct sql_expr *a, const struct sql_expr *b);
/* The same for a search through a long list: it lets others run at that pace, which may be NULL. */
bool sql_expr_equal_at(struct pace *pace, const struct sql_expr *a, const struct sql_expr *b);
struct sql_expr *sql_expr_copy(struct arena *arena, const struct sql_expr *expr);
/* Turns a PARAM node into a constant that borrows from its element of `values`. */
void sql_expr_substitute_param(struct sql_expr *param, const struct sql_datum *values);

/* Replaces constant parts by their values, in place. A part that fails (1/0) is left as it is, so
 * that the error comes when, and only if, it is evaluated. AND, OR, CASE and COALESCE drop decided
 * parts. */
struct sql_expr *sql_expr_fold(struct arena *arena, struct sql_expr *expr);
/* Whether this node may convert a value to or from text according to DateStyle or IntervalStyle. */
bool sql_expr_node_follows_styles(const struct sql_expr *expr);
/* The settings of `clock`, which may be NULL, that differ from those with which indexes are
 * computed; one bit each. */
unsigned sql_changed_settings(const struct sql_clock *clock);
/* Whether one of those settings may change this node's result. A test for sql_expr_find. */
bool sql_expr_node_reads_settings(const void *clock, const struct sql_expr *expr);
/* The data error, if folding has left the whole expression as it is because of one. */
enum status sql_expr_check_folded(struct arena *arena, struct sql_expr *expr,
                                  struct sql_error *error) MUST_CHECK;
/* Does it read the column with this index, of whichever relation? `expr` may be NULL. */
bool sql_expr_uses_column(const struct sql_expr *expr, uint32_t index);

#endif
