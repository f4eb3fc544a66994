/* sql_planner_internal.h - what the files of the planner share; nobody else includes it. */
#ifndef CAIRN_SQL_PLANNER_INTERNAL_H
#define CAIRN_SQL_PLANNER_INTERNAL_H

#include "sql_plan_properties.h"
#include "sql_planner.h"

enum { PLANNER_RELATIONS_MAX = 64 }; /* of one block: sets of relations are words */

typedef uint64_t relation_set;

/* Where the columns of a plan's output come from: (relation, index) of the bound block. */
struct layout_column {
    uint32_t relation, index;
};

/* A plan on the way, with what expressions over it need to know. */
struct planned {
    struct sql_plan *plan;
    struct layout_column *layout; /* plan->column_count of them */
    relation_set relations;
    struct bound_outer *outer; /* values of other relations that it is still to be asked with */
    uint32_t outer_count;
    bool sorted;                      /* the rows come in the order that the block wants */
    struct page *page;                /* or NULL */
    const struct join_recipe *recipe; /* or NULL */
    uint32_t sorted_keys;             /* of a chosen page: its key_count */
    const struct planned *one_scan;   /* what the arms of an OR have replaced; or NULL */
};

/* How a join was made, so that it can be planned again with lookups. */
struct join_recipe {
    const struct sql_plan *plan;   /* the result; void once another node is put on top */
    const struct planner *planner; /* with the join's conditions still unused */
    const struct planned *inputs;
    uint32_t count;
    enum sql_join_kind kind; /* INNER, or LEFT with two inputs */
};

/* An EXISTS or IN whose query is planned, but not joined yet. */
struct semi_join {
    const struct planner *planner; /* of the join's conditions */
    struct planned query;
    bool negated, tests_any;
    bool keyed;     /* a row matches at most one distinct row of the query */
    bool movable;   /* it has no side effects, so it may be tested after other joins */
    uint32_t input; /* the one that it filters */
};

/* The inputs of an inner join, each with its own filter. */
struct join_inputs {
    struct planned *items;
    uint32_t count;
    struct semi_join *semi_joins;
    uint32_t semi_join_count;
};

/* A second plan for a join: it gives the first rows soon, in the order that the block wants. */
struct page {
    struct planned joined;
    struct sql_plan *driver;           /* the scan whose rows look up all others */
    const struct sql_plan *instead_of; /* the whole join: the page has the same rows as this plan */
    uint32_t doubts;                   /* filters that may let far fewer rows pass than estimated */
    uint32_t key_count;                /* the driver is sorted by so many of the block's keys */
    double driver_rows;                /* before its filter */
    bool regroups;                     /* a lookup may compute the same group again and again */
    bool may_fall_back;                /* it can be abandoned for the whole join */
};

struct page_estimate {
    bool wins;
    int64_t first_rows; /* for the driver's first request; 0: its filter is pushed down instead */
    double cost;
    struct sql_plan_fallback fallback; /* without a budget it is never abandoned */
};

/* A condition of the block. */
struct conjunct {
    struct sql_expr *expr;
    relation_set relations; /* that it speaks of */
    bool asks;              /* a query that will be joined instead */
    bool used;              /* expressed by bounds, a join or a filter already */
    uint32_t size;          /* nodes of the expression */
    uint32_t equivalence;   /* the class of equal columns that it belongs to; 0: none */
};

/* What all planners of one statement share. */
struct planning {
    uint32_t switches_off;
    const struct sql_clock *clock; /* for estimates; may be NULL */
    uint64_t work;                 /* counted by planner_step */
    bool checks_collations;        /* with sql_plan_check_collations */
};

struct planner {
    struct arena *arena;
    struct sql_error *error;
    struct planning *planning;
    const struct bound_select *select;
    struct conjunct *conjuncts; /* of what is being joined: see planner_below */
    uint32_t conjunct_count;
    bool never;               /* a conjunct is false whatever the rows: there are none */
    relation_set loose;       /* what is read of these need not be true any more at the commit */
    uint32_t *relation_total; /* numbers used, those of unnested queries too */
    bool skips_nulls;         /* rows whose first output is NULL may be left out */
    bool any_first_rows;      /* the scan feeds a LIMIT without ORDER BY */
    bool wants_order;         /* an index with the block's order wins at any cost */
    bool writes;              /* the rows of relation 0 will be written */
    bool *needed[PLANNER_RELATIONS_MAX]; /* per relation and column: does anything above use it? */
};

/* One way to the rows of a table: through one of its indexes. */
struct access {
    uint32_t relation;
    const struct sql_index *index;
    const struct sql_expr **indexed; /* what its columns are, of this relation */
    bool *taken;                     /* by conjunct: the bounds express it */
    struct sql_scan_bounds bounds;
    bool *needed; /* by column of the table: asked for by what is not taken, or above */
};

/* `side op value`, however it was written: the value is a runtime constant. */
struct comparison {
    const char *op; /* "=", "<", "<=", ">", ">="; "": the expression is something else */
    const struct sql_expr *side; /* stripped */
    struct sql_expr *value;
};

/* ---- time and switches (sql_planner_pace.c) -------------------------------------------------- */

/* Counts the work on so many nodes of expressions, and may suspend the coroutine to let others run.
 * False, from then on, if the statement was cancelled or has run out of time or memory. The plan is
 * then discarded, so the caller should skip what it can. */
bool planner_step(const struct planner *planner, size_t nodes);
/* The same before a pass over all conjuncts. */
bool planner_pass(const struct planner *planner);
/* sql_expr_equal, for a search through a list. */
bool planner_same(const struct planner *planner, const struct sql_expr *a,
                  const struct sql_expr *b);
/* Is this optional rewrite on? The costly ones go off once planning has spent its budget. */
bool planner_may(const struct planner *planner, enum sql_switch rewrite);
/* An error if planner_step would return false. */
enum status planner_check(const struct arena *arena, struct sql_error *error) MUST_CHECK;

/* ---- a block, and its nodes (sql_planner.c, _window.c, _set.c) ------------------------------- */

/* Plans a query of the statement that `around` plans. A query may be planned more than once. */
enum status planner_query(const struct planner *around, const struct bound_select *select,
                          struct sql_plan **out) MUST_CHECK;
/* A planner without conjuncts that knows which columns the block needs above its joins. */
enum status planner_init(const struct planner *around, const struct bound_select *select,
                         struct planner **out) MUST_CHECK;
/* Planning rearranges outer joins, so it works on a copy of them. */
struct bound_from planner_copy_from(struct arena *arena, struct bound_from from);
/* Notes the subqueries that a finished plan asks (sql_subquery.referenced). */
void planner_mark_subqueries(struct arena *arena, const struct sql_plan *plan);
/* The same planner with no conjuncts: each side of an outer join has its own, and so has its ON. */
struct planner *planner_below(const struct planner *planner);
/* For a plan that may be thrown away: it uses up conditions of its own. */
struct planner *planner_trial(const struct planner *planner);
/* The same for one more scan of a table, in `select`, with its own copy of `needed`. */
struct planner *planner_fork(const struct planner *planner, uint32_t relation,
                             const struct bound_select *select);
struct sql_plan *planner_node(struct planner *planner, enum sql_plan_kind kind,
                              struct sql_plan *left, struct sql_plan *right);
/* The condition as a FILTER, or as (part of) the filter of a scan. NULL: the input as it is. */
struct sql_plan *planner_filter(struct planner *planner, struct sql_plan *input,
                                struct sql_expr *condition);
struct sql_plan *planner_sort(struct planner *planner, struct sql_plan *input,
                              const struct sql_sort_key *keys, uint32_t count);
/* Pushdown changes a plan in place, so two plans that stand for each other must not share nodes. */
struct sql_plan *planner_copy_plan(struct planner *planner, const struct sql_plan *plan);
/* The rows of `input`, each once. */
struct sql_plan *planner_distinct(struct planner *planner, struct sql_plan *input);
/* The block's first `count` outputs, computed by `exprs`; the input itself if that is what it
 * has. */
struct sql_plan *planner_project(struct planner *planner, struct sql_plan *input,
                                 struct sql_expr **exprs, uint32_t count);
/* Gives a plan the columns of the block's first `count` outputs. */
void planner_outputs(struct planner *planner, const struct bound_select *select,
                     struct sql_plan *plan, uint32_t count);
/* ORDER BY before the select list, `outputs`, is computed: behind the columns of the input come the
 * values that are sorted by. `limited`: only rows that LIMIT lets through are needed. */
struct sql_plan *planner_sort_input(struct planner *planner, struct sql_plan *input,
                                    struct sql_expr *const *outputs, bool limited);
/* The block's LIMIT and OFFSET. `scan`: what feeds the rows one by one up to here, to be told how
 * many will do; or NULL. */
struct sql_plan *planner_limit(struct planner *planner, struct sql_plan *input,
                               struct sql_plan *scan);
/* May the scan be told how many rows will do? That would keep a filter from being pushed down. */
static inline bool planner_may_hint(const struct sql_plan_scan *scan) {
    return !scan->limit && (!scan->filter || scan->index != &scan->table->indexes[0]);
}
/* Computes what `exprs`, over the input, have OVER windows, and puts columns in their place. */
struct sql_plan *planner_windows(struct planner *planner, struct sql_plan *input,
                                 struct sql_expr **exprs, uint32_t count);
/* UNION and the like. */
enum status planner_set(struct planner *planner, const struct bound_set *set,
                        struct sql_plan **out) MUST_CHECK;
/* The rows of `left`, which may be NULL, then those of `right`. */
struct sql_plan *planner_append(struct planner *planner, struct sql_plan *left,
                                struct sql_plan *right);

/* ---- needless sort keys and joins (sql_planner_simplify.c) ----------------------------------- */

/* Folds the keys of ORDER BY, and drops the constant ones. At least one key remains. */
void planner_fold_order(struct arena *arena, struct bound_select *select);
/* Removes each LEFT JOIN whose columns are unused and that has at most one match for a row. */
void planner_remove_joins(const struct planner *around, struct bound_select *select);

/* ---- grouping sets (sql_planner_grouping_sets.c) --------------------------------------------- */

/* The index of the group that an expression above the grouping stands for, or -1. */
int planner_group_key(const struct bound_select *select, struct pace *pace,
                      const struct sql_expr *expr);
/* The same for argument `i` of an expression. */
int planner_argument_key(const struct bound_select *select, struct pace *pace,
                         const struct sql_expr *parent, uint32_t i);
/* Makes an AGGREGATE compute the block's grouping sets. Its `groups` need room for one more key.
 * `bound`: its aggregates, as the binder made them. */
void planner_expand_sets(struct planner *planner, struct sql_plan *plan,
                         struct sql_expr *const *bound);
/* Appends a column to a PROJECT that started empty, and returns a reference to the column. */
struct sql_expr *planner_add_output(struct planner *planner, struct sql_plan *project,
                                    struct sql_expr *expr);

/* ---- correlated joins (sql_planner_alternative.c) -------------------------------------------- */

/* Before the block is planned: may it have a second plan? */
bool planner_may_alternate(const struct planner *around, const struct bound_select *select);
/* Adds that plan to `input`, the join of all of the block's relations, if it could pay off.
 * `select` is the block as it was before it was planned. */
enum status planner_add_alternative(const struct planner *around, const struct bound_select *select,
                                    struct planned *input) MUST_CHECK;

/* ---- guards (sql_planner_guards.c) ----------------------------------------------------------- */

/* `plan` joins all inputs of the planner's conjuncts. Returns it, or a gate above it. */
struct sql_plan *planner_spread_guards(struct planner *planner, struct sql_plan *plan);

/* ---- expressions (sql_planner_expr.c) -------------------------------------------------------- */

relation_set planner_relations(const struct sql_expr *expr);
/* Marks the columns that an expression uses in planner->needed. */
void planner_need(struct planner *planner, const struct sql_expr *expr);
/* The expression over the columns of `input`: a copy, so that one bound expression may serve
 * twice. */
struct sql_expr *planner_remap(struct planner *planner, const struct sql_expr *expr,
                               const struct planned *input);
/* The inverse: a copy over the columns of the block's relations. */
struct sql_expr *planner_unmap(struct planner *planner, const struct sql_expr *expr,
                               const struct planned *input);
/* A copy in which the columns of `relation` are replaced by what a query computes for them. */
struct sql_expr *planner_substitute(struct arena *arena, const struct sql_expr *expr,
                                    uint32_t relation, const struct bound_output *outputs);
/* How many nodes it has. */
size_t planner_size(const struct sql_expr *expr);
/* NULL if there is none, the expression itself if there is one, else an AND. */
struct sql_expr *planner_and(struct planner *planner, struct sql_expr **list, uint32_t count);
/* The same with the cheap conditions first. */
struct sql_expr *planner_conjunction(struct planner *planner, struct sql_expr **list,
                                     uint32_t count);
/* A column of a plan's output. */
struct sql_expr *planner_column(struct planner *planner, const struct sql_plan *plan,
                                uint32_t index);
/* A constant for LIMIT or OFFSET. */
struct sql_expr *planner_row_count(struct planner *planner, int64_t count);
/* Is there in it a value of an outer row? A query? A call of a function that returns rows? */
bool planner_has_outer(struct sql_expr *expr);
bool planner_has_query(struct sql_expr *expr);
bool planner_has_rows(struct sql_expr *expr);
/* Two volatile calls are computed separately, even if they look alike. */
bool planner_same_call(const struct planner *planner, const struct sql_expr *a,
                       const struct sql_expr *b);
/* May it be computed more or less often without anybody noticing? NULL may. */
bool planner_may_repeat(struct sql_expr *expr);
/* May it also stand in several places of a plan? Not if it asks a query with values: that might
 * become a join in one of them, and a query is planned only once. */
bool planner_may_copy(struct sql_expr *expr);
/* Is it an equality whose sides have the same hash whenever it is true? */
bool planner_is_hashable(const struct sql_expr *expr);

/* ---- conditions (sql_planner_derive.c) ------------------------------------------------------- */

void planner_add_conjunct(struct planner *planner, struct sql_expr *expr);
/* Folds it first, which may make several conjuncts of one, or none. */
void planner_add_folded(struct planner *planner, struct sql_expr *expr);
/* Adds what follows from equalities: t.a = u.x AND t.a = 5 gives u.x = 5. Likewise the filters
 * for single tables that follow from an OR. */
void planner_derive(struct planner *planner);

/* ---- equivalence classes (sql_planner_equivalence.c) ----------------------------------------- */

/* Adds the join conditions that follow by transitivity, and numbers their classes. */
void planner_close_equalities(struct planner *planner, const struct join_inputs *inputs);
/* In a join of these relations, does an earlier equality of its class imply conjunct `i`? */
bool planner_is_implied(const struct planner *planner, uint32_t i, relation_set joined);

/* ---- one table (sql_planner_access.c, _scan.c, _ends.c, _arms.c, _extreme.c) ----------------- */

/* A scan of a table, through the cheapest of its indexes: takes the conjuncts that it can express
 * as bounds. `for_write`: its rows will be written. */
struct planned planner_scan(struct planner *planner, uint32_t relation, bool for_write);
/* Do the index's entries have this column of the table? */
bool planner_index_has(const struct sql_table *table, const struct sql_index *index,
                       uint32_t column);
struct comparison planner_comparison(const struct sql_expr *expr);
/* Is conjunct `i` still free, and does it speak of this relation alone? */
bool planner_is_available(const struct planner *planner, const struct access *access, uint32_t i);
/* What part of access->index is to be read. */
void planner_find_bounds(struct planner *planner, struct access *access);
/* The same for an inverted index (sql_planner_search.c). False: it serves no condition. */
bool planner_find_search(struct planner *planner, struct access *access);
/* A value that `side` is at least (`low`) or at most wherever `expr` is true; or NULL. */
struct sql_expr *planner_implied_end(struct planner *planner, const struct sql_expr *expr,
                                     const struct sql_expr *side, bool low);
/* Puts a scan for each arm of an OR in the place of `scan`, which has no filter yet, if that is
 * cheaper. */
void planner_try_arms(struct planner *planner, uint32_t relation, struct planned *scan);
/* Undoes that, so that the table can be planned again. Returns any other input as it is. */
struct planned planner_without_arms(struct planner *planner, struct planned input);
/* If the block's aggregates are all min() and max() that indexes answer, the rows that do.
 * Otherwise `out` is left as it is. */
enum status planner_extremes(struct planner *planner, struct sql_expr **calls, uint32_t count,
                             struct planned *out) MUST_CHECK;
/* If those rows may take long to find, gives a budget and plans *whole to fall back on. */
enum status planner_guard_extremes(struct planner *planner, struct sql_plan *extremes,
                                   struct planned *whole, struct page_estimate *out) MUST_CHECK;
/* If `plan` is a correlated min or max over a cached table, adds an alternative for its first run,
 * which the ranges can compute. Caching pays only if another outer row follows. */
struct sql_plan *planner_defer_cache(struct planner *planner, struct sql_plan *plan);

/* ---- joins (sql_planner_join.c, _order.c, _lookup.c) ----------------------------------------- */

/* FROM and WHERE, or one side of an outer join: everything in it joined. `from` is used up. */
enum status planner_joins(struct planner *planner, struct bound_from *from,
                          struct planned *out) MUST_CHECK;
/* Joins all inputs and their semi-joins, in the cheapest order that it finds. */
struct planned planner_order_joins(struct planner *planner, const struct join_inputs *inputs);
/* Joins two inputs on the conditions at hand. */
struct planned planner_join(struct planner *planner, struct planned a, struct planned b,
                            enum sql_join_kind kind);
/* The same without a second plan for the first rows. */
struct planned planner_join_cheapest(struct planner *planner, struct planned a, struct planned b,
                                     enum sql_join_kind kind);
/* A copy of the inputs without number `first`. */
struct planned *planner_others(struct planner *planner, const struct planned *inputs,
                               uint32_t count, uint32_t first);
/* Removes from `others` the input that is best joined next, and returns it. Uses up the
 * equalities that this join need not test. */
struct planned planner_take_next(struct planner *planner, const struct planned *joined,
                                 struct planned *others, uint32_t *count);
/* The same with the sides as they are given, and without lookups. `hashed`: on keys, if any. */
struct planned planner_pair(struct planner *planner, struct planned left, struct planned right,
                            enum sql_join_kind kind, bool hashed);
/* What a join is called whose sides have changed places. */
enum sql_join_kind planner_mirrored(enum sql_join_kind kind);
/* The join in which the rows of `outer` look up those of `inner`; without a plan if no index
 * serves. `in_order`: they keep theirs. */
struct planned planner_look_up(struct planner *planner, struct planned outer, struct planned inner,
                               enum sql_join_kind kind, bool in_order);
/* Keeps a copy of the recipe in the join that was made by it. */
void planner_note_join(struct planned *join, struct join_recipe recipe);

/* ---- outer joins (sql_planner_outer.c) ------------------------------------------------------- */

relation_set planner_from_relations(const struct bound_from *from);
/* Is it NULL whenever all of its columns are? */
bool planner_keeps_nulls(const struct sql_expr *expr);
/* Makes those outer joins of `from` inner that the conditions at hand allow. */
void planner_make_inner(struct planner *planner, struct bound_from *from);
/* Plans one that stays an outer join. */
enum status planner_outer_join(struct planner *planner, struct bound_join *join,
                               struct planned *out) MUST_CHECK;

/* ---- a table, planned again (sql_planner_again.c) -------------------------------------------- */

/* Keeps in a scan that was just planned what is needed to plan it again. */
void planner_note_scan(struct planner *planner, uint32_t relation, struct sql_plan *plan);
/* The scan at the bottom, if a condition on the plan's rows may as well be tested there. */
struct sql_plan *planner_scan_below(struct sql_plan *plan);
/* A planner for the input's table alone, as relation 0; NULL if it is not that simple. */
struct planner *planner_reopen(const struct planner *planner, const struct planned *input);
/* An expression about the input as one for that planner. */
struct sql_expr *planner_of_table(struct planner *table, const struct sql_expr *expr,
                                  const struct planned *input);
/* Plans the table with the conjuncts of `table` and the conditions of its old scan. The former may
 * become bounds; the latter become bounds or the filter, which the estimates leave out. `asked`: it
 * is looked up by many rows. May have no plan. */
struct planned planner_scan_again(struct planner *table, const struct planned *input, bool asked);
/* If the input's index or direction was chosen for its order, the cheapest way to its rows. */
struct planned planner_unordered(const struct planner *planner, struct planned input);
/* A copy of the plan with the new scan at its bottom. */
struct sql_plan *planner_replace_scan(struct planner *planner, const struct sql_plan *plan,
                                      struct sql_plan *scan);

/* ---- the first rows of a join (sql_planner_page.c) ------------------------------------------- */

/* The input's page, or one that its table drives; or NULL. */
struct page *planner_page_of(struct planner *planner, const struct planned *input);
/* With one more input; NULL if there is no page, or no index for that input. */
struct page *planner_page_join(struct planner *planner, const struct page *page,
                               struct planned inner, enum sql_join_kind kind);
/* What a page is sorted by: ORDER BY, or else the first expression of GROUP BY. */
struct sql_expr *planner_page_key(const struct bound_select *select, uint32_t i);
/* The first `count` of these keys as columns of `input`; if that is NULL, of the block's
 * outputs. */
struct sql_presorted planner_presorted(struct planner *planner, const struct planned *input,
                                       uint32_t count);
/* Puts its page in the place of the block's whole join, if that is cheaper. If the result has a
 * budget, *whole is the plan to fall back on. */
struct page_estimate planner_choose_page(struct planner *planner, struct planned *input,
                                         struct planned *whole);

/* ---- LIMIT, pushed down (sql_planner_limit.c, _union.c) -------------------------------------- */

/* Does the block have a LIMIT, one output row for each input row, and no volatile call? */
bool planner_limits_its_input(const struct bound_select *select);
/* The block's FROM, WHERE and ORDER BY as a query for the first LIMIT + OFFSET rows. It yields the
 * columns that the block needs, and is NULL if there are none. Fills in `out` but for its plan. */
struct bound_select *planner_input_query(struct planner *planner, struct planned *out);
/* Gives the block's ORDER BY and LIMIT to `query` too, if that is safe. It is the block's relation,
 * or a part of a UNION ALL whose columns are `values` (otherwise NULL). */
void planner_sink_limit(struct planner *planner, struct bound_select *query,
                        struct sql_expr *const *values);
/* FROM and WHERE of a block with windows, if its first rows are all that they need. Otherwise
 * `out` is left as it is. */
enum status planner_window_input(struct planner *planner, struct planned *out) MUST_CHECK;
/* The same for a block in which only the outputs are volatile. Those are computed above, so the
 * plan below may be abandoned for another. */
enum status planner_volatile_input(struct planner *planner, struct planned *out) MUST_CHECK;
/* The same for a join with a UNION ALL, if an arm can stop early. The plan's cost is that of the
 * first rows. */
enum status planner_join_each_arm(struct planner *planner, struct planned *out) MUST_CHECK;
/* Gives `query` a LIMIT if this condition on its columns bounds a row_number() or rank(). */
void planner_derive_limit(struct planner *planner, struct bound_select *query,
                          const struct sql_expr *condition);
/* The query of an EXISTS without what cannot matter, and with LIMIT 1 if it may gain from that. */
const struct bound_select *planner_simplify_exists(struct planner *around,
                                                   const struct bound_select *query);

/* ---- LATERAL, and functions that return rows (sql_planner_lateral.c) ------------------------- */

/* Must the input wait until more of `others` is joined? */
bool planner_waits(const struct planned *input, relation_set others, relation_set joined);
/* Is it asked with values of `by`? */
bool planner_asks(const struct planned *input, const struct planned *by);
/* Makes out->plan, a join of the two, hand over what `right` is asked with. */
void planner_apply(struct planner *planner, const struct planned *left, const struct planned *right,
                   struct planned *out);
/* Functions in FROM. */
struct sql_plan *planner_functions(struct planner *planner, const struct bound_relation *relation);
/* Functions that return rows in the select list: computed below, and columns in `outputs`. */
struct sql_plan *planner_output_rows(struct planner *planner, struct sql_plan *input,
                                     struct sql_expr **outputs, uint32_t output_count);

/* ---- queries in FROM (sql_planner_merge.c, _sink.c, _sorted.c, _with.c, _steady.c) ----------- */

/* Only small outputs are substituted: x + x for x, in query after query, would double each time. */
enum { PLANNER_SMALL_NODES = 100 };
enum { PLANNER_COPIED_NODES = 20000 }; /* at most, to merge one query or to sink one condition */

/* The query of a relation, if nobody else reads its rows and they need not all be made; or NULL. */
const struct bound_select *planner_own_query(const struct bound_relation *relation);
/* Makes the queries that only join and filter a part of the block. What `select` points to is left
 * as it is. */
enum status planner_merge(struct arena *arena, struct bound_select *select,
                          struct sql_error *error) MUST_CHECK;
/* May relations be added to the block, or removed from it? */
bool planner_may_renumber(const struct bound_select *select);
/* Drops the relations that the block's FROM no longer has, and renumbers the others. */
void planner_renumber(struct arena *arena, struct bound_select *select);
/* Has the block several relations, or a condition that may become a semi-join? */
bool planner_may_have_join(const struct bound_select *select);
/* Moves the conditions of HAVING that speak only of grouping keys into WHERE. */
void planner_sink_having(const struct planner *around, struct bound_select *select);
/* Gives the order of a query in FROM to the block's aggregates, or to a LIMIT without an order. */
void planner_inherit_order(struct arena *arena, struct bound_select *select);
/* Does the result of this call depend on the order of its input rows? Does any in the block? */
bool planner_consumes_order(const struct sql_expr *call);
bool planner_block_consumes_order(const struct bound_select *select);
/* Gives an AGGREGATE over `input` the inherited order, and a sort if the input has lost it. */
void planner_order_groups(struct planner *planner, const struct planned *input,
                          struct sql_plan *aggregate);
/* Lets a top-n sort end its input early, if the rows that drive its joins have its order. */
void planner_add_prefix(struct planner *planner, struct sql_plan *sort);
/* Does the plan promise the block's order? `outputs` are the block's, over the plan. */
bool planner_has_order(struct planner *planner, const struct sql_plan *plan,
                       struct sql_expr *const *outputs);
/* The relation with the conjuncts that may sink into it, which are used then, and without the
 * outputs that are not needed. */
enum status planner_narrow(struct planner *planner, uint32_t relation,
                           const struct bound_relation **out) MUST_CHECK;
/* A reference to a query that WITH names. */
enum status planner_with(struct planner *planner, const struct bound_relation *relation,
                         struct sql_plan **out) MUST_CHECK;
/* The same rows, kept for those who ask again. */
struct sql_plan *planner_share(struct planner *planner, struct sql_plan *plan);
/* Should the only input of a block be such kept rows? */
bool planner_worth_keeping(const struct planner *planner, uint32_t relation,
                           const struct planned *input);
/* Makes it so, unless it reads an outer value. The rows are found by the block's equalities. */
void planner_keep(struct planner *planner, struct planned *input);
/* Are there keys, and all of them columns? Then they cannot tell equal rows apart. */
bool planner_keys_are_columns(const struct sql_shared_keys *keys);

/* ---- queries within conditions (sql_planner_semi.c) ------------------------------------------ */

/* Has the relation the same rows, whatever outer row asks? */
bool planner_stands_alone(const struct bound_relation *relation);
/* Does the condition ask a query that may be joined instead? */
bool planner_can_unnest(const struct sql_expr *expr);
/* Plans the query of such a condition. */
enum status planner_unnest(struct planner *planner, struct sql_expr *expr,
                           struct semi_join *out) MUST_CHECK;
/* The rows of `input` for which the condition is true. Can be tried on several inputs. */
struct planned planner_semi_join(const struct semi_join *semi, struct planned input);

/* ---- locks and writes (sql_planner_lock.c, _write.c) ----------------------------------------- */

/* planner_joins for an UPDATE or DELETE, with sql_plan_write.late_lock. */
enum status planner_write_input(struct planner *planner, struct bound_from *from,
                                struct planned *input,
                                const struct sql_plan **late_lock) MUST_CHECK;
/* A block whose rows are locked. */
enum status planner_locked(struct planner *planner, struct bound_from *from,
                           struct sql_plan **out) MUST_CHECK;
/* Does the condition speak of a column that may have changed by the time its row is locked? */
bool planner_must_retest(const struct planner *planner, struct sql_expr *expr);
enum status planner_insert(struct planner *planner, const struct bound_insert *insert,
                           struct sql_plan **out) MUST_CHECK;
enum status planner_update(struct planner *around, const struct bound_update *update,
                           struct sql_plan **out) MUST_CHECK;
enum status planner_delete(struct planner *around, const struct bound_delete *delete_,
                           struct sql_plan **out) MUST_CHECK;

/* ---- costs (sql_planner_cost.c) -------------------------------------------------------------- */

#define PLANNER_DISABLED_COST 1e10 /* of a choice that a switch discourages, as in PostgreSQL */

/* Fills in plan->rows and plan->cost from those of the inputs. */
void planner_estimate(struct sql_plan *plan);
/* May a list of `count` values for the next key column multiply `points` spans? */
bool planner_worth_points(size_t points, size_t count);
/* What it costs to have the rows of a scan in the block's order, as many as its LIMIT lets
 * through. `filter`, over the table's columns, is still to be tested; or NULL. */
double planner_ordered_cost(const struct sql_plan *scan, struct sql_expr *filter, bool sorted,
                            const struct bound_select *select);
/* Does a scan in the block's order reach the LIMIT before its end? */
bool planner_stops_early(const struct sql_plan *scan, const struct bound_select *select);
/* Are the scans of its arms better than one scan that is filtered by the OR? */
bool planner_worth_arms(const struct sql_plan *arms, const struct planned *scan,
                        struct sql_expr *either, const struct bound_select *select);
/* How many different values a join's keys have with one more, a = b; `so_far` is 0 at first. */
double planner_key_values(const struct planner *planner, double so_far, const struct sql_expr *a,
                          const struct sql_plan *left, const struct sql_expr *b,
                          const struct sql_plan *right);
/* Rows that a join of the two would yield. */
double planner_join_rows(const struct sql_plan *left, const struct sql_plan *right,
                         double key_values);
/* How many ends of a lookup's range depend on the row that asks. */
unsigned planner_asked_ends(const struct sql_plan_scan *scan);
/* Of a scan with a lookup: for all rows that ask if they do so in batches, else for one. */
void planner_estimate_lookup(struct sql_plan *scan, bool batched);
/* Of a join in which `found` is about to take the place of the side that is looked up. */
void planner_estimate_lookups(struct sql_plan *join, const struct sql_plan *found);
/* Is the join with lookups to be preferred? */
bool planner_worth_lookups(const struct sql_plan *join, const struct sql_plan *other);
/* The rows of a join of a page; `inner` is the scan as it was without the lookup. */
void planner_estimate_page(struct sql_plan *join, const struct sql_plan *outer,
                           const struct sql_plan *inner, enum sql_join_kind kind);
/* Compares a page with the plan that makes all rows. */
struct page_estimate planner_weigh_page(const struct planner *planner, const struct page *page,
                                        const struct planned *whole);
/* For a plan that costs `to_end` if it never stops early, the budget after which `safe` should run
 * instead. No budget if it cannot lose much. */
struct sql_plan_fallback planner_bound_gamble(const struct sql_plan *safe, double to_end);
/* Is the block's LIMIT reached within a small part of the rows of `input`? */
bool planner_wants_few(const struct bound_select *select, const struct sql_plan *input);
/* Would looking for a better plan cost more than running this one? */
bool planner_is_cheap(const struct sql_plan *plan);

#endif
