/* sql_prefetch_steps.c - see the header. */
#include "sql_prefetch_steps.h"

#include <utlist.h>

#include "mem.h"
#include "sql_exec.h"
#include "sql_guards.h"
#include "sql_plan_properties.h"

/* A subquery may be asked in many places, so the search has a limit. */
enum { VISITED_NODES_MAX = 1000, LOOKUP_CHAIN_MAX = 4 };

/* ---- what may be evaluated ahead of its turn ------------------------------------------------- */

/* Even a stored function that is not volatile may send a notice, or read rows. */
static bool may_have_effects(const struct sql_expr *node) {
    if (node->kind == SQL_EXPR_SUBQUERY || sql_expr_checked_domain(node)) return true;
    return node->kind == SQL_EXPR_CALL &&
           (node->call.function->schema || node->call.function->volatility == SQL_VOLATILE);
}

static bool is_harmless(const struct sql_expr *expr) {
    return !sql_expr_any(expr, may_have_effects);
}

static bool guards_are_harmless(const struct sql_expr *filter) {
    if (filter->kind != SQL_EXPR_AND) return !sql_is_guard(filter) || is_harmless(filter);
    for (uint32_t i = 0; i < filter->arg_count; i++)
        if (!guards_are_harmless(filter->args[i])) return false;
    return true;
}

/* The columns in the bounds of a lookup are those of the other side. */
static bool varies(const struct sql_expr *node) {
    return node->kind == SQL_EXPR_OUTER || node->kind == SQL_EXPR_COLUMN;
}

/* The outer row must determine the prefix of the spans, and nothing else. */
static bool has_correlated_prefix(const struct sql_scan_bounds *bounds) {
    struct sql_expr *ends[] = {bounds->low, bounds->high, bounds->low_next, bounds->high_next};
    bool is_correlated = false;
    for (size_t i = 0; i < ARRAY_LEN(ends); i++)
        if (!is_harmless(ends[i]) || sql_expr_any(ends[i], varies)) return false;
    for (uint32_t i = 0; i < bounds->equal_count; i++) {
        for (uint32_t j = 0; j < bounds->equal[i].count; j++) {
            if (!is_harmless(bounds->equal[i].values[j])) return false;
            is_correlated |= sql_expr_any(bounds->equal[i].values[j], varies);
        }
    }
    return is_correlated && !bounds->or_range && bounds->search_count == 0;
}

static bool is_known_to_be_large(const struct sql_plan *plan) {
    const struct sql_plan_scan *scan = &plan->scan;
    return !scan->points && !scan->limit && !scan->lookup && scan->table->rows > 0 &&
           plan->rows > (double)SQL_PREFETCH_SPAN_ROWS;
}

static bool may_prefetch(const struct sql_plan *plan) {
    const struct sql_plan_scan *scan = &plan->scan;
    if (scan->for_write || scan->skips_locked || scan->table->object.id >= SQL_SYSTEM_TABLES ||
        scan->table->object.kind == AST_SEQUENCE || is_known_to_be_large(plan))
        return false;
    if (scan->filter && sql_scan_needs_guards(scan) && !guards_are_harmless(scan->filter))
        return false;
    return is_harmless(scan->limit) && is_harmless(scan->offset) &&
           has_correlated_prefix(&scan->bounds);
}

static void note_effects(void *has_effects, struct sql_expr *expr, const struct sql_plan *input) {
    (void)input;
    *(bool *)has_effects |= !is_harmless(expr);
}

/* Can the rehearsal compute the plan's rows from prefetched pages alone? */
static bool may_rehearse(const struct sql_plan *plan) {
    bool has_effects = false;
    if (!plan) return true;
    switch (plan->kind) {
    case SQL_PLAN_SCAN:
        if (!may_prefetch(plan)) return false;
        break;
    case SQL_PLAN_RESULT:
    case SQL_PLAN_VALUES:
    case SQL_PLAN_FILTER:
    case SQL_PLAN_PROJECT:
    case SQL_PLAN_AGGREGATE:
    case SQL_PLAN_WINDOW:
    case SQL_PLAN_DISTINCT:
    case SQL_PLAN_SORT:
    case SQL_PLAN_LIMIT:
    case SQL_PLAN_HASH_JOIN:
    case SQL_PLAN_NESTED_LOOP:
    case SQL_PLAN_APPLY:
    case SQL_PLAN_APPEND:
    case SQL_PLAN_GATHER:
    case SQL_PLAN_PREFIX:
        break;
    default:
        return false;
    }
    sql_plan_visit_exprs(plan, note_effects, &has_effects);
    return !has_effects && may_rehearse(plan->left) && may_rehearse(plan->right);
}

/* ---- following columns ----------------------------------------------------------------------- */

/* Makes a column of `plan` refer to its left input, or returns false. */
static bool move_column(void *arg, struct sql_expr *node) {
    const struct sql_plan *plan = *(const struct sql_plan **)arg;
    if (node->kind != SQL_EXPR_COLUMN) return true;
    if (plan->kind == SQL_PLAN_APPLY) return node->column.index < plan->left->column_count;
    const struct sql_expr *source = plan->project.exprs[node->column.index];
    if (source->kind != SQL_EXPR_COLUMN) return false;
    node->column.index = source->column.index;
    return true;
}

struct sql_expr **sql_prefetch_trace(struct arena *arena, const struct sql_plan *plan,
                                     struct sql_expr **exprs, uint32_t count) {
    if (plan->kind != SQL_PLAN_APPLY && plan->kind != SQL_PLAN_PROJECT) return NULL;
    struct sql_expr **moved = ARENA_ARRAY(arena, struct sql_expr *, count + 1);
    for (uint32_t i = 0; i < count; i++) {
        moved[i] = sql_expr_copy(arena, exprs[i]);
        if (!sql_expr_walk(moved[i], move_column, (void *)&plan)) return NULL;
    }
    return moved;
}

/* ---- the steps ------------------------------------------------------------------------------- */

struct search {
    struct arena *arena;
    int *nodes_left;
    struct sql_prefetch_step *steps;
    const struct sql_plan *asking; /* the input of the node whose expressions are being visited */
};

static void add_steps(struct search *search, const struct sql_plan *plan,
                      const struct sql_plan_limit *limit);

static void add_step(struct search *search, struct sql_prefetch_step step) {
    struct sql_prefetch_step *copy = arena_dup(search->arena, &step, sizeof(step));
    LL_APPEND(search->steps, copy);
}

/* What the nested query does not need, such as the result of its neighbour, is not rehearsed. */
static void add_nested(struct search *search, struct sql_prefetch_step step) {
    struct search inner = {.arena = search->arena, .nodes_left = search->nodes_left};
    for (uint32_t i = 0; i < step.slot_count; i++)
        if (!is_harmless(step.asked[i])) return;
    for (struct sql_expr **moved;
         (moved = sql_prefetch_trace(search->arena, step.plan, step.asked, step.slot_count));) {
        step.asked = moved;
        step.plan = step.plan->left;
    }
    if (!may_rehearse(step.plan)) return;
    add_steps(&inner, step.nested, NULL);
    step.steps = inner.steps;
    if (step.steps) add_step(search, step);
}

static bool add_subquery(void *arg, struct sql_expr *node) {
    struct search *search = arg;
    const struct sql_subquery *query = node->kind == SQL_EXPR_SUBQUERY ? node->subquery : NULL;
    if (query && query->plan && query->cacheable && query->column == 0 && node->arg_count > 0)
        add_nested(search, (struct sql_prefetch_step){.plan = search->asking,
                                                      .nested = query->plan,
                                                      .asked = node->args,
                                                      .slots = query->slots,
                                                      .slot_count = node->arg_count});
    return true;
}

static void add_subqueries(void *arg, struct sql_expr *expr, const struct sql_plan *input) {
    struct search *search = arg;
    if (input && input == search->asking) (void)sql_expr_walk(expr, add_subquery, search);
}

static int count_lookups(const struct sql_plan *plan) {
    if (!plan) return 0;
    return plan->kind == SQL_PLAN_SCAN ? 1 : count_lookups(plan->left) + count_lookups(plan->right);
}

/* Each run of the join reaches one more scan in a chain of lookups. */
static void add_lookup(struct search *search, const struct sql_plan *join) {
    bool is_batched = sql_plan_is_batched_lookup(join);
    int scans = count_lookups(is_batched ? join->left : join->right);
    add_steps(search, is_batched ? join->right : join->left, NULL);
    for (int i = 0; i < scans && i < LOOKUP_CHAIN_MAX && may_rehearse(join); i++)
        add_step(search, (struct sql_prefetch_step){.plan = join});
}

static const struct sql_plan_limit *limit_below(const struct sql_plan *plan,
                                                const struct sql_plan_limit *above) {
    if (plan->kind == SQL_PLAN_PROJECT || plan->kind == SQL_PLAN_APPLY) return above;
    if (plan->kind != SQL_PLAN_LIMIT) return NULL;
    return is_harmless(plan->limit.limit) && is_harmless(plan->limit.offset) ? &plan->limit : NULL;
}

static void add_steps(struct search *search, const struct sql_plan *plan,
                      const struct sql_plan_limit *limit) {
    if (!plan || plan->kind == SQL_PLAN_LOCK || --*search->nodes_left < 0) return;
    bool is_join = plan->kind == SQL_PLAN_APPLY || plan->kind == SQL_PLAN_HASH_JOIN;
    if (plan->kind == SQL_PLAN_SCAN) {
        if (!plan->scan.lookup && may_prefetch(plan))
            add_step(search, (struct sql_prefetch_step){.plan = plan});
    } else if (is_join && plan->join.looked_up > 0) {
        add_lookup(search, plan);
    } else if (plan->kind == SQL_PLAN_APPLY) {
        add_steps(search, plan->left, limit);
        add_nested(search, (struct sql_prefetch_step){.plan = plan->left,
                                                      .nested = plan->right,
                                                      .asked = plan->join.asked,
                                                      .slots = plan->join.slots,
                                                      .slot_count = plan->join.asked_count,
                                                      .limit = limit});
    } else {
        add_steps(search, plan->left, limit_below(plan, limit));
        add_steps(search, plan->right, NULL);
        search->asking = plan->left;
        sql_plan_visit_exprs(plan, add_subqueries, search);
    }
}

struct sql_prefetch_step *sql_prefetch_steps(struct arena *arena, const struct sql_plan *query) {
    struct search search = {.arena = arena, .nodes_left = &(int){VISITED_NODES_MAX}};
    add_steps(&search, query, NULL);
    return search.steps;
}
