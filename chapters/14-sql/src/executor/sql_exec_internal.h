/* sql_exec_internal.h - what the operators share. Nobody else includes it. */
#ifndef CAIRN_SQL_EXEC_INTERNAL_H
#define CAIRN_SQL_EXEC_INTERNAL_H

#include "sql_exec.h"
#include "sql_row_store.h"

struct sql_node;

/* What an operator does. `next`: *out NULL at the end, else at least one selected row. */
struct sql_node_ops {
    enum status (*init)(struct sql_node *node, struct sql_error *error);
    enum status (*next)(struct sql_node *node, struct sql_batch **out, struct sql_error *error);
    void (*rescan)(struct sql_node *node); /* forget progress; inputs are rescanned before */
    void (*end)(struct sql_node *node);    /* NULL: memory is all there is */
};

/* Hands out an operator's batches one row at a time. */
struct sql_row_stepper {
    struct sql_batch *whole; /* NULL: there is none at hand */
    uint32_t next;           /* in its selection */
    uint16_t row;            /* the selection of `one` */
    struct sql_batch one;
};

/* The state of one plan node. */
struct sql_node {
    const struct sql_plan *plan;
    const struct sql_node_ops *ops;
    struct sql_exec *exec;
    struct sql_node *left, *right;
    struct sql_batch batch; /* what next gave out */
    uint32_t capacity;      /* rows that the batch has room for, if its columns are its own */
    uint16_t *rows;         /* a selection of SQL_BATCH_ROWS, made when first needed */
    uint64_t input_max;     /* rows of its input that a LIMIT above it can still use; 0: all */
    struct arena memory;    /* what grows with the data */
    struct arena scratch;   /* results of expressions; reset for each batch */
    struct sql_eval_context context; /* its arena is `scratch` */
    void *state;                     /* the operator's own, in exec's arena */
    struct sql_node *next_node;      /* of the execution */
    struct sql_measure *measure;     /* NULL: the execution has no profile */
    bool started;                    /* the measure has counted this loop */
    struct sql_row_stepper *stepper; /* NULL unless the execution is row by row */
    double *row_budget;              /* sql_exec_pause fails once it is spent; NULL: none */
    const struct sql_node *consumer; /* that pulls its rows; NULL: it is the root of a query */
    uint64_t root_demand;            /* of a root: rows after which its caller may stop; 0: none */
};

struct sql_exec {
    struct arena arena; /* states */
    const struct sql_row_source *source;
    struct sql_eval_context eval;       /* what each node's context is made of */
    struct sql_subqueries subqueries;   /* asked by expressions */
    uint32_t outer_count;               /* of subqueries.values */
    struct sql_known_answers **answers; /* by number of the query; NULL: not asked yet */
    uint32_t answers_count;
    struct sql_shared_state *shared; /* a list of queries that several read */
    struct sql_rehearsal *rehearsal; /* sql_exec_prefetch.h; NULL until it is needed */
    struct sql_prefetch_cache *prefetched; /* likewise */
    struct sql_node *root;
    struct sql_node *nodes; /* all, for memory and closing */
    struct budget *memory;
    struct sql_profile *profile;
    struct sql_spill spill;
    uint64_t work_bytes;
    bool row_by_row;
};

/* The most rows that an operator may evaluate an expression for at a time. */
static inline uint32_t sql_exec_batch_rows(const struct sql_node *node) {
    return node->exec->row_by_row ? 1 : SQL_BATCH_ROWS;
}

/* One table of operations per operator. */
extern const struct sql_node_ops sql_exec_result, sql_exec_values, sql_exec_scan, sql_exec_filter,
    sql_exec_project, sql_exec_lock, sql_exec_aggregate, sql_exec_sort, sql_exec_limit,
    sql_exec_window, sql_exec_join, sql_exec_append, sql_exec_apply, sql_exec_shared,
    sql_exec_functions, sql_exec_set, sql_exec_receive;

/* The state of a plan, and those of its inputs. */
enum status sql_exec_make_node(struct sql_exec *exec, const struct sql_plan *plan,
                               struct sql_node **out, struct sql_error *error) MUST_CHECK;
/* Calls the operator's `next`, and measures it. */
enum status sql_exec_next_of(struct sql_node *node, struct sql_batch **out,
                             struct sql_error *error) MUST_CHECK;
/* From the beginning, inputs first. NULL is fine. */
void sql_exec_rescan_node(struct sql_node *node);

extern const struct sql_node_ops sql_exec_gather, sql_exec_expand, sql_exec_alternative,
    sql_exec_fallback, sql_exec_broadcast, sql_exec_choice, sql_exec_prefix;

/* sql_exec_adaptive.c: the first operator of this kind among those that drive `node`; or NULL. */
struct sql_node *sql_exec_find_driver(struct sql_node *node, enum sql_plan_kind kind);
/* Until its next rescan, a CHOICE runs the whole query. */
void sql_exec_choose_whole(struct sql_node *choice);
/* Tells a PREFIX how many rows the sort still lacks. At 0 it ends. */
void sql_exec_prefix_want(struct sql_node *prefix, uint64_t rows);
/* A new operator that yields the rows of this join, but hashes its left input. */
enum status sql_exec_swap_join(const struct sql_node *join, struct sql_node **out,
                               struct sql_error *error) MUST_CHECK;
/* sql_exec_shared.c: does `node` now read only cached rows? *rows: how many, in all of its runs. */
bool sql_exec_reads_cache(const struct sql_node *node, uint64_t *rows);

/* sql_exec_broadcast.c: reads the input of a BROADCAST that has not begun, and subtracts its rows
 * from the `room` of a program. *out is NULL if they do not fit. The node still yields all rows. */
struct sql_broadcast_room {
    size_t rows, bytes;
};
enum status sql_exec_broadcast_collect(struct sql_node *node, struct sql_broadcast_room *room,
                                       const struct sql_plan_broadcast **out,
                                       struct sql_error *error) MUST_CHECK;

/* sql_exec_demand.c: how many more rows of the node will be consumed before anybody can stop; at
 * least 1. */
constexpr uint64_t SQL_ALL_ROWS = UINT64_MAX;
uint64_t sql_exec_demand(const struct sql_node *node);
/* A guess instead, for which each operator yields one row for each that it consumes. */
uint64_t sql_exec_likely_demand(const struct sql_node *node);
/* sql_exec_row.c: the same for the input of a running LIMIT, of which `demand` rows are wanted. */
uint64_t sql_exec_limit_demand(const struct sql_node *limit, uint64_t demand);

/* sql_exec_subquery.c */
enum status sql_exec_ask(struct sql_subqueries *subqueries, const struct sql_expr *expr,
                         const struct sql_datum *args, struct arena *arena, struct sql_datum *out,
                         struct sql_error *error) MUST_CHECK;
void sql_exec_end_subqueries(struct sql_exec *exec);
void sql_exec_end_shared(struct sql_exec *exec);
/* What expressions of kind OUTER find under that number. Borrowed. */
void sql_exec_set_outer(struct sql_exec *exec, uint32_t slot, const struct sql_datum *value);

/* For joins of one left row with many right ones (sql_exec_join.c): the left columns become
 * constants, the right ones are used as they are; nothing is copied. */
void sql_exec_init_pairs(struct sql_node *node, const enum sql_type *types);
void sql_exec_pair(struct sql_node *node, const struct sql_batch *left, uint32_t left_row,
                   const struct sql_batch *right);

/* Begins anew a side of a join whose scan has a lookup, for the rows of the other side that are
 * selected. They must live until it begins again. */
enum status sql_exec_look_up(struct sql_node *side, struct sql_batch *const *batches,
                             uint32_t count, struct sql_error *error) MUST_CHECK;
/* Gives a scan that has not begun an open cursor of the execution's source, to read and close. NULL
 * takes it back. */
void sql_exec_scan_from(struct sql_node *scan, void *cursor);
/* The scan is part of the left input of a FALLBACK, and pays for its reads. */
void sql_exec_scan_charge(struct sql_node *scan, struct sql_node *fallback);
/* Adds `spent` to what that input has cost. Fails if it may not go on to spend `next`. */
enum status sql_exec_fallback_charge(struct sql_node *fallback, double spent, double next,
                                     struct sql_error *error) MUST_CHECK;
/* For the pages that a scan reads. `columns` are indexes into its table's. */
struct row_decoder;
void sql_exec_scan_decoder(struct row_decoder *decoder, struct arena *arena,
                           const struct sql_plan_scan *scan, const uint32_t *columns,
                           uint32_t count);
/* Counts rows of work; every so often others run, and it may turn out that the statement is no
 * longer wanted. */
enum status sql_exec_pause(struct sql_node *node, uint32_t rows,
                           struct sql_error *error) MUST_CHECK;
/* 53200 when the operators hold more than they may. */
static inline enum status sql_exec_check_memory(const struct sql_node *node,
                                                struct sql_error *error) {
    return sql_budget_check(node->exec->memory, 0, error);
}
/* Should the node spill rather than put more into this arena? */
bool sql_exec_is_full(const struct sql_node *node, const struct arena *held);
/* A new tape, which the node has to free. */
struct sql_tape *sql_exec_tape(struct sql_node *node, const enum sql_type *types, uint32_t count);
/* The input's next batch; resets the node's scratch arena first, so what it made for the batch
 * before is gone. */
enum status sql_exec_pull(struct sql_node *node, struct sql_node *input, struct sql_batch **out,
                          struct sql_error *error) MUST_CHECK;
/* Narrows the node's batch to the rows that meet a condition. NULL: all do. */
enum status sql_exec_narrow(struct sql_node *node, struct sql_expr_state *condition,
                            struct sql_error *error) MUST_CHECK;
/* Gives the node's batch columns of its own with room for so many rows. */
void sql_exec_make_room(struct sql_node *node, const enum sql_type *types, uint32_t rows);
/* node->rows, made if need be. */
uint16_t *sql_exec_rows(struct sql_node *node);
/* Types of a plan's output, in exec's arena. */
enum sql_type *sql_exec_types(struct sql_exec *exec, const struct sql_plan *plan);
/* Expression states, in exec's arena. */
struct sql_expr_state **sql_exec_exprs(struct sql_exec *exec, struct sql_expr *const *exprs,
                                       uint32_t count);
/* A BIGINT runtime constant, or `otherwise` if it is NULL in either sense. `what`: "LIMIT", for the
 * error when it is negative. */
enum status sql_exec_count(struct sql_node *node, const struct sql_expr *expr, const char *what,
                           uint64_t otherwise, uint64_t *out, struct sql_error *error) MUST_CHECK;
/* limit + offset; UINT64_MAX if there is no limit. */
enum status sql_exec_rows_wanted(struct sql_node *node, const struct sql_expr *limit,
                                 const struct sql_expr *offset, uint64_t *out,
                                 struct sql_error *error) MUST_CHECK;

#endif
