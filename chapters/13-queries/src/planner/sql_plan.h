/* sql_plan.h - the physical plan: a read-only tree of operators that the executor mirrors by
 * states.
 *
 * Plain data in the arena that the planner was given; it may be executed many times (a prepared
 * statement), each time with other parameters. It borrows table descriptors from the catalog.
 *
 *  1. A node's output is a batch of `column_count` columns of the types in `columns`. An expression
 *     of a node refers (SQL_EXPR_COLUMN, column.index) to the columns of the node's input; of a
 *     join, to the left input's columns followed by the right input's. A scan's expressions refer
 *     to the scan's own output.
 *  2. No expression holds an aggregate; an AGGREGATE node computes them, the nodes above it refer
 *     to its columns.
 *  3. What a scan's `bounds` say is guaranteed by whoever reads the spans; the conditions that the
 *     bounds express exactly are in no filter any more (a join tests again what it looked up by).
 *  4. A scan gives rows in the order of its index; sorting by a prefix of that costs nothing, so a
 *     SORT stands only where the order is not there yet. A node that relies on the order of its
 *     input has an input that promises one.
 *  5. Every outer value that a plan reads is supplied by an APPLY above it, or by the expression
 *     that asks it. Rows that are cached across outer rows depend on none.
 *  6. Both inputs of a FALLBACK, an ALTERNATIVE or a CHOICE have the same columns, and the left one
 *     is not volatile.
 *  7. Whatever orders strings, their arrays or jsonb is marked `bytewise`. Under a linguistic
 *     collation it orders values of the type SQL_COLLATED instead (sql_collated.h).
 *
 * The tree's expressions have had their constants folded. sql_plan_properties.h derives what a plan
 * depends on and promises, and checks these invariants. */
#ifndef CAIRN_SQL_PLAN_H
#define CAIRN_SQL_PLAN_H

#include "sql_aggregate.h"
#include "sql_ast.h"
#include "sql_catalog.h"
#include "sql_expr.h"

enum { SQL_PLAN_DEPTH_MAX = 400 }; /* whoever walks a plan may recurse */

enum sql_plan_kind {
    SQL_PLAN_RESULT,      /* one row of no columns: SELECT without FROM */
    SQL_PLAN_VALUES,      /* rows of expressions */
    SQL_PLAN_RECEIVE,     /* rows that the client sends: COPY FROM */
    SQL_PLAN_SCAN,        /* rows of a table, in the order of one of its indexes */
    SQL_PLAN_FILTER,      /* the rows of `left` for which a condition is true */
    SQL_PLAN_PROJECT,     /* expressions over the rows of `left` */
    SQL_PLAN_AGGREGATE,   /* one row per group of `left` */
    SQL_PLAN_WINDOW,      /* the rows of `left`, sorted for it, with functions OVER them */
    SQL_PLAN_DISTINCT,    /* the rows of `left`, or the first that are alike in some columns */
    SQL_PLAN_SORT,        /* stable */
    SQL_PLAN_LIMIT,       /* some rows of `left` */
    SQL_PLAN_LOCK,        /* the rows of `left` once those of a table are locked: FOR UPDATE */
    SQL_PLAN_HASH_JOIN,   /* rows with equal keys; `right` is the side to build from */
    SQL_PLAN_NESTED_LOOP, /* rows that meet a condition; `right` is read once and kept */
    SQL_PLAN_APPLY,       /* `right` is asked anew for each row of `left`: LATERAL, lookups */
    SQL_PLAN_ROWS,        /* for each row of `left` the rows that functions return, side by side */
    SQL_PLAN_SHARED,      /* the rows of a query that others read too: WITH */
    SQL_PLAN_APPEND,      /* the rows of `left`, then those of `right` */
    SQL_PLAN_INTERSECT,   /* the rows of `left` that `right` has too; NULLs are alike */
    SQL_PLAN_EXCEPT,      /* the rows of `left` that `right` has not */
    SQL_PLAN_GATHER,      /* the rows that `left` has at each range of its one table */
    SQL_PLAN_INSERT,      /* writes the rows of `left` */
    SQL_PLAN_UPDATE,      /* `left` has the rows of a SCAN, perhaps filtered and joined */
    SQL_PLAN_DELETE,      /* the same */
    SQL_PLAN_EXPAND,      /* the rows of `left`, once for each grouping set */
    SQL_PLAN_ALTERNATIVE, /* the rows of `left`, or the same from a SHARED node below `right` */
    SQL_PLAN_FALLBACK,    /* the rows of `left`; if it exceeds a budget, those of `right` */
    SQL_PLAN_BROADCAST,   /* the rows of `left`, which the GATHER above sends to every range */
    SQL_PLAN_CHOICE,      /* `left` looks up some keys of a query; `right` is the whole query */
    SQL_PLAN_PREFIX       /* the sorted rows of `left`, until the top-n sort above has enough */
};

static inline bool sql_plan_writes(enum sql_plan_kind kind) {
    return kind == SQL_PLAN_INSERT || kind == SQL_PLAN_UPDATE || kind == SQL_PLAN_DELETE;
}

/* What may be different when a plan runs again within one statement. */
struct sql_outer_value {
    const struct sql_shared *last_rows; /* those of a recursive query; NULL: */
    uint32_t slot;                      /* an expression of kind OUTER */
};

struct sql_plan_dependencies {
    struct sql_outer_value *outer; /* that it reads, in bounds too, and does not supply itself */
    uint32_t outer_count;
    bool is_volatile;
};

/* Does every run yield the same rows? */
static inline bool sql_plan_is_repeatable(struct sql_plan_dependencies dependencies) {
    return dependencies.outer_count == 0 && !dependencies.is_volatile;
}

/* ---- queries within expressions ------------------------------------------------------------- */

struct bound_select;

enum sql_subquery_kind {
    SQL_SUBQUERY_VALUE,  /* the value of its one row; NULL if it has none; 21000 if it has more */
    SQL_SUBQUERY_EXISTS, /* is there a row? */
    SQL_SUBQUERY_ARRAY,  /* the values of all rows, in an array */
    SQL_SUBQUERY_ANY     /* true if any row is true, else NULL if any is NULL, else false */
};

/* What an expression of kind SUBQUERY refers to. The query is asked with the values of args: they
 * are put where its expressions of kind OUTER find them. */
struct sql_subquery {
    enum sql_subquery_kind kind;
    uint32_t number;                  /* of the statement's, from 0 */
    const uint32_t *slots;            /* by argument: which OUTER it is */
    const struct bound_select *query; /* the binder's; */
    const struct sql_plan *plan;      /* the planner makes this of it, */
    bool joined;                      /* or a part of another plan */
    bool referenced;                  /* a finished plan asks it, so it needs a plan of its own */
    bool fickle;    /* the same question may have another answer: it calls nextval, random... */
    bool cacheable; /* the executor may remember its answers, and read ahead for it */
    /* SET (a, b) = (query) has one of these for each column, all with one number. The first runs
     * the query, and the others take their values from its rows. */
    uint32_t column;
};

/* ---- scans ---------------------------------------------------------------------------------- */

/* Which part of an index is read. The first `equal_count` of its columns are each
 * equal to one of a list of values; the next one, if `low` or `high` is there, lies between them.
 * Nothing at all (all zero): the whole table.
 *
 * The values are runtime constants (no columns: literals, parameters, calls of these) of the key
 * column's type or, for integer columns, of any integer type: they are evaluated when the scan
 * begins (those of a lookup for each row that asks). The executor does not look in here: it calls
 * sql_spans_compute (sql_spans.h), which evaluates them, drops what cannot match (NULL, out of
 * range), sorts and removes doubles. */
struct sql_key_values {
    uint32_t count; /* at least 1 */
    struct sql_expr **values;
    bool is_null; /* IS NULL: the one value is a NULL that is looked for */
};

/* `column op operand`, for a column of an inverted index. The operand is a runtime constant. */
struct sql_search_condition {
    uint32_t column; /* of the index */
    const char *op;
    struct sql_expr *operand;
    const struct sql_expr *test; /* the whole condition, over the table's columns */
};

struct sql_scan_bounds {
    const struct sql_key_values *equal;
    uint32_t equal_count;
    struct sql_expr *low; /* NULL: from the start */
    bool low_inclusive;
    struct sql_expr *high; /* NULL: to the end */
    bool high_inclusive;
    const struct sql_scan_bounds *or_range; /* a list of further ranges, from an OR; or NULL */
    /* Where the column equals `low` or `high`, no entry is wanted whose next column is beyond
     * these: (a, b) > (5, 7) begins at b = 7 among those with a = 5. Or NULL. */
    struct sql_expr *low_next, *high_next;
    bool not_null; /* in place of `low` and `high`: any value but NULL */
    /* Of an inverted index, in place of all the above; by column. See `recheck`. */
    const struct sql_search_condition *search;
    uint32_t search_count;
};

/* How many of a scan's rows the operators above it ask for. */
enum sql_demand {
    SQL_DEMAND_SOME,   /* a LIMIT or the like may stop early */
    SQL_DEMAND_CLIENT, /* all, unless the client stops fetching */
    SQL_DEMAND_ALL
};

struct bound_relation;

struct sql_plan_scan {
    const struct sql_table *table;
    const struct sql_index *index; /* one of the table's; of the first, the entries are the rows */
    const char *name;              /* the alias in the statement, for EXPLAIN */
    const uint32_t *columns;       /* indexes into table->columns: the output, in order */
    struct sql_scan_bounds bounds;
    struct sql_expr *filter; /* over the output; or NULL */
    bool index_only;         /* the entries have all that is wanted: no row is looked up */
    bool ordered;            /* the plan relies on the order of the index */
    bool reverse;            /* against the order of the index */
    bool points;             /* every column of a unique index is in bounds.equal: gets, no scans */
    bool for_write;          /* the rows will be updated or deleted: lock them, read the latest */
    bool loose;              /* what is read need not be true any more when it is committed */
    bool skips_locked;       /* it is loose because it finds the candidates of SKIP LOCKED */
    /* With for_write: the locking clause of a query. NULL: the target of an UPDATE or DELETE. */
    const struct bound_lock *clause;
    /* The other side of a join; or NULL. The bounds are over its columns, and computed for each of
     * its rows. */
    const struct sql_plan *lookup;
    /* To plan it again: the item of FROM, and what the bounds say of it, or NULL. */
    const struct bound_relation *relation;
    struct sql_expr *bounded;
    /* What the bounds say, over the output: the latest version of a row that an entry led to may
     * not meet it any more. Nor may a row that an inverted index has found. NULL: they are the
     * same. */
    struct sql_expr *recheck;
    /* Rows that will be asked for, if known beforehand (LIMIT + OFFSET, runtime constants, either
     * may be NULL); only a hint for how much to fetch at a time. Both NULL: all. */
    struct sql_expr *limit, *offset;
    /* Below a GATHER, with only filters and projections between them: the first page is read at
     * the gateway, so that a scan that is short after all, or stops early, costs no more. */
    bool on_trial;
    bool for_join;          /* pushed down with a join; by itself it would at most be on trial */
    enum sql_demand demand; /* set by sql_gather */
    bool discouraged;       /* enable_seqscan is off: without bounds it is the last resort */
    struct pace *pace; /* while it is planned: estimates that evaluate a condition count here */
};

/* ---- the other operators -------------------------------------------------------------------- */

struct sql_plan_values {
    struct sql_expr ***rows; /* rows[i][column]: runtime constants */
    size_t row_count;
};

struct sql_plan_project {
    struct sql_expr **exprs; /* column_count of them */
};

/* Columns by which the input of a grouping is sorted, and in which the rows of a group agree. The
 * operator finishes each run of equal values before it reads on, and so keeps that order. */
struct sql_presorted {
    uint32_t *columns;
    uint32_t count; /* 0: the input is in any order */
};

/* Output: the values of the groups, then the aggregates. No groups: exactly one row. */
struct sql_plan_aggregate {
    struct sql_expr **groups;
    uint32_t group_count;
    struct sql_expr **aggregates; /* SQL_EXPR_AGGREGATE: args and filter are over the input */
    uint32_t aggregate_count;
    struct sql_presorted presorted;
    /* The order within each group that array_agg and the like consume. A rewrite that replaces the
     * input must restore it. */
    const struct sql_sort_key *order;
    uint32_t order_count;
};

struct sql_grouping_sets {
    bool **members; /* by set and key */
    uint32_t count;
    uint32_t key_count; /* those that GROUP BY names; any further key is in every set */
};

static inline bool sql_grouping_set_has(const struct sql_grouping_sets *sets, uint32_t set,
                                        uint32_t key) {
    return key >= sets->key_count || sets->members[set][key];
}

/* The input begins with the keys. Output: the input with NULL for the keys that the set omits, the
 * set's number, then the calls. An empty input yields a row of NULLs for each empty set. */
struct sql_plan_expand {
    const struct sql_grouping_sets *sets;
    struct sql_expr **calls; /* of grouping(); their args are key columns */
    uint32_t call_count;
};

/* Output: the input, then a column for each call. They agree in how the rows are partitioned and
 * ordered; their args are columns of the input. */
struct sql_plan_window {
    struct sql_expr **calls; /* SQL_EXPR_WINDOW */
    uint32_t call_count;
};

struct sql_sort_key {
    uint32_t column; /* of the input */
    bool descending;
    bool nulls_first;
    bool bytewise; /* byte order was chosen for it, or any order will do */
};

struct sql_plan_distinct {
    struct sql_expr **keys; /* over the input; none: all of its columns */
    uint32_t key_count;
    bool sorted; /* rows with equal keys are neighbours, and the order must stay */
    struct sql_presorted presorted;
};

struct sql_plan_sort {
    const struct sql_sort_key *keys;
    uint32_t key_count;
    /* At most limit + offset rows will be asked for: keep no more (top-n). Runtime constants, both
     * NULL: all. */
    struct sql_expr *limit, *offset;
    struct sql_presorted presorted; /* the first keys: an incremental sort */
    bool has_prefix;                /* a PREFIX drives the joins below */
};

/* BIGINT runtime constants; NULL, or a NULL value: no limit, offset 0. Negative: 2201W, 2201X. */
struct sql_plan_limit {
    struct sql_expr *limit, *offset;
    const struct sql_sort_key *ties; /* rows come too that are like the last one in these */
    uint32_t tie_count;
};

/* Whose rows come out, with NULLs for the other side, although they met none there. */
enum sql_join_kind {
    SQL_JOIN_INNER,
    SQL_JOIN_LEFT,
    SQL_JOIN_RIGHT,
    SQL_JOIN_FULL,
    SQL_JOIN_SEMI, /* no pairs: the left rows that met one, each once */
    SQL_JOIN_ANTI, /* those that met none */
    SQL_JOIN_RIGHT_SEMI,
    SQL_JOIN_RIGHT_ANTI
};

/* The kind of the same join with its sides swapped. */
static inline enum sql_join_kind sql_join_mirrored(enum sql_join_kind kind) {
    static const enum sql_join_kind mirrored[] = {
        [SQL_JOIN_INNER] = SQL_JOIN_INNER,     [SQL_JOIN_FULL] = SQL_JOIN_FULL,
        [SQL_JOIN_LEFT] = SQL_JOIN_RIGHT,      [SQL_JOIN_RIGHT] = SQL_JOIN_LEFT,
        [SQL_JOIN_SEMI] = SQL_JOIN_RIGHT_SEMI, [SQL_JOIN_RIGHT_SEMI] = SQL_JOIN_SEMI,
        [SQL_JOIN_ANTI] = SQL_JOIN_RIGHT_ANTI, [SQL_JOIN_RIGHT_ANTI] = SQL_JOIN_ANTI,
    };
    return mirrored[kind];
}

/* Does each left row's share of the result depend on no other left row? */
static inline bool sql_join_is_by_left_row(enum sql_join_kind kind) {
    return kind == SQL_JOIN_INNER || kind == SQL_JOIN_LEFT || kind == SQL_JOIN_SEMI ||
           kind == SQL_JOIN_ANTI;
}

/* An outer join below a LOCK. If a changed row fails `on`, the input's columns `nullable` become
 * NULL. */
struct sql_plan_rejoin {
    struct sql_expr *on;
    const uint32_t *nullable;
    uint32_t nullable_count;
};

/* Locks the rows of one table that are in the input, and puts their latest versions in their
 * place: who had locked them before may have changed them. It locks no more rows than the operators
 * above it are certain to consume. */
struct sql_plan_lock {
    const struct sql_table *table;
    const struct bound_lock *clause; /* as in a scan */
    enum ast_lock_wait wait;
    bool one_by_one;         /* in the order of the input, wherever the rows lie */
    const uint32_t *key;     /* the input's columns of the key */
    const uint32_t *columns; /* those of the table that the input has, and... */
    const uint32_t *places;  /* ...where */
    uint32_t column_count;
    const struct sql_plan_rejoin *rejoins; /* innermost first; tested before the filter */
    uint32_t rejoin_count;
    struct sql_expr *filter; /* what must still be true; or NULL */
    const bool *untestable;  /* by table column: a change restarts the statement; or NULL */
    const bool *decisive;    /* the same, but a change disqualifies the row; or NULL */
};

struct sql_plan_join {
    enum sql_join_kind kind;
    struct sql_expr **left_keys;  /* over the left input; none for a NESTED_LOOP */
    struct sql_expr **right_keys; /* over the right input; of the same types, pairwise */
    uint32_t key_count;
    double key_values;          /* how many different ones they have: an estimate */
    struct sql_expr *condition; /* the rest, over left and right columns; or NULL */
    bool nulls_meet_all;        /* of NOT IN: a row whose one key is NULL meets every row */
    struct sql_expr **asked;    /* APPLY: values over the left input, and which OUTER each is */
    const uint32_t *slots;
    uint32_t asked_count;
    /* So many of the conditions are bounds of a lookup too: of the scan at the bottom of an APPLY's
     * right side, or of a hash join's left side, which a batch of right rows asks at a time. */
    uint32_t looked_up;
    bool in_order; /* of such a hash join: each right row meets one at most, and keeps its place */
    bool reuses_right; /* a rescan need not read the right rows again */
    bool may_swap;     /* the right side is the larger one: if it does not fit, hash the left */
    enum sql_demand demand; /* of a batched lookup */
};

/* Output: the columns of the input, those of each call, and perhaps a number from 1. A call that is
 * at its end is NULL while others are not. */
struct sql_plan_functions {
    struct sql_expr **calls; /* over the input; one that returns no rows gives one */
    uint32_t count;
    bool ordinality;
};

struct sql_plan_assignment {
    uint32_t column;        /* index into table->columns */
    struct sql_expr *value; /* of the column's type, modifier applied */
};

/* ON CONFLICT: the new row finds one of these keys taken. */
struct sql_plan_conflict {
    const uint32_t *indexes; /* into table->indexes */
    uint32_t index_count;
    bool update;            /* else the new row is left out */
    struct sql_expr *where; /* as the assignments */
    /* As which the row that is there is read: with its version, if ctid is used. */
    const struct sql_table *existing;
};

/* Writes the rows of the input: not null and the keys' uniqueness are checked by the operator. The
 * input of an INSERT has all visible columns of the table, in order, in their types with modifiers
 * applied; generated ones are still to be computed. That of UPDATE and DELETE has the row as it is:
 * column c of the table is the input's row[c]. */
struct sql_plan_write {
    const struct sql_table *table;
    const uint32_t *row;
    const struct sql_plan_conflict *conflict; /* of an INSERT; NULL: it is an error */
    /* Of an UPDATE, over the input; of ON CONFLICT, over the row that is there, all columns of
     * conflict->existing, followed by the one that would have been inserted. */
    const struct sql_plan_assignment *assignments;
    uint32_t assignment_count;
    bool repeats; /* the input may have a row several times: the first one counts */
    /* A LOCK node that an execution may put above the input, so that the scan need not lock rows
     * that do not match. NULL: the scan locks. */
    const struct sql_plan *late_lock;
    /* The output, column_count of them; none without RETURNING. Over the row as it was written (of
     * a DELETE: as it was), all columns of the table and its new version, followed by the columns
     * of the input; in an INSERT, by xmax instead, which is 1 if ON CONFLICT has updated the row
     * and else 0. */
    struct sql_expr **returning;
    bool returns_version; /* else the new version is not computed */
};

/* A query that is run once for all who read it. A recursive one: `step` makes rows of those found
 * last, until it finds none. */
struct sql_shared {
    struct sql_plan *first;
    struct sql_plan *step;                     /* NULL: not recursive */
    bool all;                                  /* doubles count */
    bool gathered;                             /* sql_gather.h has been here */
    struct sql_plan_dependencies dependencies; /* with outer values it is found anew for each */
};

/* A reader may leave out the rows whose `columns` are not equal to its `values`. */
struct sql_shared_keys {
    struct sql_expr **columns; /* over a row */
    struct sql_expr **values;  /* runtime constants that hash as these do, pairwise */
    uint32_t count;            /* 0: it gives all rows */
    bool nulls_meet_all;       /* it may not if there is a NULL on either side */
};

struct sql_plan_shared {
    struct sql_shared *query;
    const char *name; /* that WITH gave it; or NULL */
    bool last_rows;   /* within `step`: only the rows found last */
    struct sql_shared_keys keys;
};

/* The left input is a gamble. It may cost twice as much as the right one is known to cost, and
 * no more than `budget` plus the right one's cost for the share of the rows that it has found. */
struct sql_plan_fallback {
    double budget;
    double assured; /* what the right input costs even if the estimates are wrong */
};

/* At a range a BROADCAST has no input. These are its rows, as packed batches (sql_program.h). */
struct sql_plan_broadcast {
    struct slice *batches;
    size_t count;
};

/* ---- the tree ------------------------------------------------------------------------------- */

struct sql_plan_column {
    struct sql_typed type;
    const char *name;   /* for EXPLAIN; may be NULL */
    const char *origin; /* the FROM item it comes from; may be NULL */
};

struct sql_plan {
    enum sql_plan_kind kind;
    struct sql_plan *left, *right; /* NULL where there is none */
    uint32_t depth;                /* of the tree below, with this node: up to SQL_PLAN_DEPTH_MAX */
    uint32_t column_count;
    const struct sql_plan_column *columns;
    double rows, cost; /* estimates: sql_planner_cost.c */
    union {
        struct sql_plan_scan scan;
        struct sql_plan_values values;
        struct sql_expr *filter;
        struct sql_plan_project project;
        struct sql_plan_aggregate aggregate;
        struct sql_plan_expand expand;
        struct sql_plan_window window;
        struct sql_plan_distinct distinct;
        struct sql_plan_sort sort;
        struct sql_plan_limit limit;
        struct sql_plan_join join;
        struct sql_plan_functions functions;
        struct sql_plan_shared shared;
        struct sql_plan_lock lock;
        bool all; /* INTERSECT, EXCEPT: a row of `right` stands for one of `left`, not for all */
        double keys_max; /* CHOICE: for more keys, the whole query is cheaper */
        struct sql_plan_fallback fallback;
        struct sql_plan_broadcast broadcast;
        struct sql_plan_write write;
    };
};

/* Is it a join whose right rows look up the left ones, a batch at a time? */
static inline bool sql_plan_is_batched_lookup(const struct sql_plan *plan) {
    return plan->kind == SQL_PLAN_HASH_JOIN && plan->join.looked_up > 0;
}

#endif
