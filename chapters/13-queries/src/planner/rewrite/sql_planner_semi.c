/* sql_planner_semi.c - rewrites IN and EXISTS subqueries as semi-joins and anti-joins.
 *
 *   WHERE EXISTS (SELECT ... WHERE u.x = t.a ...)     t semi-joined with u on u.x = t.a
 *   WHERE a IN (SELECT x FROM u)                       the same
 *   WHERE NOT EXISTS (...), a NOT IN (...)             anti-joined
 *
 * What speaks of both becomes the join's condition, and the query is left with the rest (Kim 1982:
 * unnesting). That is done for queries that are joins with conditions, and no more. */
#include <math.h>

#include "sql_planner_internal.h"

/* The query on its way to be a relation. */
struct unnest {
    struct planner *planner; /* of the join's conditions */
    const struct sql_expr *ask;
    uint32_t relation; /* its number */
    struct bound_select *query;
};

static const struct sql_expr *asking_part(const struct sql_expr *expr) {
    return expr->kind == SQL_EXPR_NOT ? expr->args[0] : expr;
}

static bool is_at_least_one(const struct sql_expr *limit) {
    if (limit != NULL) limit = sql_expr_strip_widening(limit);
    return limit == NULL || (limit->kind == SQL_EXPR_CONST && !limit->constant.is_null &&
                             limit->constant.integer > 0);
}

bool planner_stands_alone(const struct bound_relation *relation) {
    if (relation->kind == BOUND_SUBQUERY) return !relation->subquery->correlated;
    if (relation->kind != BOUND_WITH) return relation->kind == BOUND_TABLE;
    return !relation->last_rows && (relation->with->write || !relation->with->query->correlated);
}

bool planner_can_unnest(const struct sql_expr *expr) {
    const struct sql_expr *part = asking_part(expr);
    if (part->kind != SQL_EXPR_SUBQUERY || part->subquery->kind == SQL_SUBQUERY_VALUE) return false;
    if (part->subquery->kind == SQL_SUBQUERY_ARRAY) return false;
    const struct bound_select *query = part->subquery->query;
    /* A join would call volatile functions for other rows than EXISTS does. */
    if (part->subquery->kind == SQL_SUBQUERY_EXISTS && query->fickle) return false;
    /* NOT IN of rows: no join could hash them, for their NULLs; sql_planner_steady.c can. */
    if (part != expr && query->tests_any && query->outputs[0].expr->kind == SQL_EXPR_AND)
        return false;
    bool plain = query->relation_count > 0 && !query->grouped && query->offset == NULL &&
                 query->lock_count == 0 && query->from.join_count == 0 &&
                 is_at_least_one(query->limit);
    for (uint32_t i = 0; i < query->relation_count && plain; i++)
        plain = planner_stands_alone(&query->relations[i]);
    for (uint32_t i = 0; i < query->output_count && plain; i++) /* it may return no row */
        plain = !planner_has_rows(query->outputs[i].expr);
    for (uint32_t i = 0; i < query->from.conjunct_count && plain; i++) {
        struct sql_expr *conjunct = query->from.conjuncts[i];
        plain = !planner_has_outer(conjunct) || !planner_has_query(conjunct);
    }
    return plain;
}

/* An expression of the query as one over the block around it, where the query is a relation. */
static struct sql_expr *lift(struct unnest *unnest, const struct sql_expr *expr) {
    struct arena *arena = unnest->planner->arena;
    if (expr->kind == SQL_EXPR_OUTER) {
        uint32_t i = 0;
        while (unnest->ask->subquery->slots[i] != expr->outer)
            i++;
        return sql_expr_copy(arena, unnest->ask->args[i]);
    }
    struct sql_expr *copy = arena_dup(arena, expr, sizeof(*expr));
    if (expr->kind == SQL_EXPR_COLUMN) {
        struct bound_select *query = unnest->query;
        struct bound_output output = {.expr = sql_expr_copy(arena, expr)};
        output.column.name = expr->column.name;
        output.column.type = (struct sql_typed){expr->type, expr->typmod};
        copy->column.relation = unnest->relation;
        copy->column.index = query->output_count;
        ARENA_GROW(arena, query->outputs, query->output_count);
        query->outputs[query->output_count++] = output;
        return copy;
    }
    copy->args = ARENA_ARRAY(arena, struct sql_expr *, expr->arg_count + 1);
    for (uint32_t i = 0; i < expr->arg_count; i++)
        copy->args[i] = lift(unnest, expr->args[i]);
    return copy;
}

/* `test IS NOT FALSE`. */
static struct sql_expr *not_false(struct arena *arena, struct sql_expr *test) {
    struct sql_expr *expr = ARENA_NEW(arena, struct sql_expr);
    *expr = (struct sql_expr){
        .kind = SQL_EXPR_IS_FALSE, .type = SQL_BOOL, .typmod = -1, .negated = true, .arg_count = 1};
    expr->args = ARENA_ARRAY(arena, struct sql_expr *, 1);
    expr->args[0] = test;
    return expr;
}

/* Divides the conditions of the subquery `whole` between the join and unnest->query, which has none
 * yet. The comparison of an IN is one more; `negated`: it is NOT IN or NOT EXISTS. */
static void split_conditions(struct unnest *unnest, const struct bound_select *whole,
                             bool negated) {
    struct planner *join = unnest->planner;
    struct bound_from *inner = &unnest->query->from;
    for (uint32_t i = 0; i < whole->from.conjunct_count; i++) {
        struct sql_expr *conjunct = whole->from.conjuncts[i];
        if (planner_has_outer(conjunct))
            planner_add_folded(join, lift(unnest, conjunct));
        else
            inner->conjuncts[inner->conjunct_count++] = conjunct;
    }
    if (unnest->ask->subquery->kind != SQL_SUBQUERY_ANY) return;
    struct sql_expr *test = lift(unnest, whole->outputs[0].expr);
    planner_add_folded(join, negated ? not_false(join->arena, test) : test);
}

/* Makes unnest->query an uncorrelated query that yields the columns which the join needs. */
static void decorrelate(struct unnest *unnest, bool negated) {
    struct arena *arena = unnest->planner->arena;
    const struct bound_select *whole = unnest->ask->subquery->query;
    struct bound_select *query = unnest->query;
    query->from.conjuncts = ARENA_ARRAY(arena, struct sql_expr *, whole->from.conjunct_count + 1);
    query->from.conjunct_count = 0;
    query->outputs = NULL;
    query->output_count = 0;
    split_conditions(unnest, whole, negated);
    query->visible_count = query->output_count;
    query->order_count = 0;
    query->limit = NULL;
    query->distinct = query->windowed = false;
    query->distinct_on_count = 0;
    query->correlated = false;
}

/* Does a row around the query determine the one row of it that it can meet, if each is there but
 * once? Then an ordinary join does, which may look rows up. */
static bool is_keyed(const struct planner *planner, uint32_t relation) {
    for (uint32_t i = 0; i < planner->conjunct_count; i++) {
        const struct sql_expr *expr = planner->conjuncts[i].expr;
        const char *op = sql_expr_operator(expr);
        if (op == NULL || strcmp(op, "=") != 0) return false;
        /* One side must be known without the query: u.x = u.y + t.a is true of many rows of u. */
        bool left_is_known = !(planner_relations(expr->args[0]) >> relation & 1);
        if (!left_is_known && planner_relations(expr->args[1]) >> relation & 1) return false;
        const struct sql_expr *side = sql_expr_strip_widening(expr->args[left_is_known]);
        if (side->kind != SQL_EXPR_COLUMN || side->column.relation != relation) return false;
    }
    return true;
}

/* NOT IN was joined on "(a = b) IS NOT FALSE": that is the key of a hash join that knows about
 * NULLs (Bellamkonda et al. 2009: null-aware anti join). */
static void hash_with_nulls(struct planner *planner, const struct planned *around,
                            const struct planned *query, struct sql_plan *plan) {
    if (planner->conjunct_count != 1 || plan->kind != SQL_PLAN_NESTED_LOOP) return;
    const struct sql_expr *condition = planner->conjuncts[0].expr;
    if (condition->kind != SQL_EXPR_IS_FALSE || !planner_is_hashable(condition->args[0])) return;
    struct sql_expr **sides = condition->args[0]->args;
    struct sql_expr **keys = ARENA_ARRAY(planner->arena, struct sql_expr *, 2);
    keys[0] = planner_remap(planner, sides[0], around);
    keys[1] = planner_remap(planner, sides[1], query);
    bool swapped = plan->join.kind == SQL_JOIN_RIGHT_ANTI;
    plan->kind = SQL_PLAN_HASH_JOIN;
    plan->join = (struct sql_plan_join){.kind = plan->join.kind,
                                        .left_keys = &keys[swapped],
                                        .right_keys = &keys[!swapped],
                                        .key_count = 1,
                                        .key_values = plan->left->rows,
                                        .nulls_meet_all = true};
    planner_estimate(plan);
}

enum status planner_unnest(struct planner *around, struct sql_expr *expr, struct semi_join *out) {
    struct planner *planner = planner_below(around);
    bool negated = expr->kind == SQL_EXPR_NOT;
    struct unnest unnest = {planner, asking_part(expr), (*planner->relation_total)++, NULL};
    unnest.query = arena_dup(planner->arena, unnest.ask->subquery->query, sizeof(*unnest.query));
    unnest.ask->subquery->joined = true;
    decorrelate(&unnest, negated);
    struct planned query = {.relations = (relation_set)1 << unnest.relation};
    TRY(planner_query(planner, unnest.query, &query.plan));
    query.layout = ARENA_ARRAY(planner->arena, struct layout_column, query.plan->column_count + 1);
    for (uint32_t i = 0; i < query.plan->column_count; i++)
        query.layout[i] = (struct layout_column){unnest.relation, i};
    *out = (struct semi_join){.planner = planner,
                              .query = query,
                              .negated = negated,
                              .tests_any = unnest.query->tests_any,
                              .keyed = is_keyed(planner, unnest.relation),
                              .movable = planner_may_repeat(expr)};
    return STATUS_OK;
}

/* However few of its rows pass a filter, a scan of a system table reads every descriptor. */
static bool is_worth_looking_up(const struct sql_plan *query, struct sql_plan *input) {
    const struct sql_plan *scan = planner_scan_below(input);
    bool reads_catalog = scan && scan->scan.table->object.id >= SQL_SYSTEM_TABLES &&
                         scan->scan.bounds.equal_count == 0;
    return query->rows < (reads_catalog ? fmax(input->rows, scan->scan.table->rows) : input->rows);
}

struct planned planner_semi_join(const struct semi_join *semi, struct planned input) {
    struct planner *planner = planner_trial(semi->planner);
    struct planned query = semi->query;
    enum sql_join_kind kind = semi->negated ? SQL_JOIN_ANTI : SQL_JOIN_SEMI;
    if (!semi->negated && semi->keyed && is_worth_looking_up(query.plan, input.plan)) {
        query.plan = planner_distinct(planner, query.plan);
        kind = SQL_JOIN_INNER;
    }
    struct planned joined = planner_join(planner, input, query, kind);
    if (semi->negated && semi->tests_any && planner_may(planner, SQL_SWITCH_HASHJOIN))
        hash_with_nulls(planner, &input, &query, joined.plan);
    return joined;
}
