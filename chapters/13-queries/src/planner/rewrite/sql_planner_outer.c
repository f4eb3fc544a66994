/* sql_planner_outer.c - outer joins: which of them a condition above makes inner, and what sinks
 * below the others.
 *
 * A condition that no row of NULLs meets drops just those rows that an outer join adds: the join
 * may as well be an inner one, and take part in the choice of an order (Galindo-Legaria and
 * Rosenthal 1997). The others keep their place, and push_down moves conditions below them. */
#include "sql_planner_internal.h"

/* ---- what NULLs do to an expression ---------------------------------------------------------- */

static bool any_arg_is_null(const struct sql_expr *expr, relation_set nulls);

/* NULL whenever all columns of `nulls` are? */
static bool is_null_with(const struct sql_expr *expr, relation_set nulls) {
    switch (expr->kind) {
    case SQL_EXPR_COLUMN:
        return (nulls & (relation_set)1 << expr->column.relation) != 0;
    case SQL_EXPR_CONST:
        return expr->constant.is_null;
    case SQL_EXPR_CALL:
        return !expr->call.function->not_strict && any_arg_is_null(expr, nulls);
    case SQL_EXPR_CAST:
    case SQL_EXPR_NOT:
        return is_null_with(expr->args[0], nulls);
    case SQL_EXPR_IN: /* a list has at least one item; an array may have none */
        return !expr->quantified.test && is_null_with(expr->args[0], nulls);
    default:
        return false;
    }
}

static bool any_arg_is_null(const struct sql_expr *expr, relation_set nulls) {
    for (uint32_t i = 0; i < expr->arg_count; i++) {
        if (is_null_with(expr->args[i], nulls)) return true;
    }
    return false;
}

/* False or NULL whenever all columns of `nulls` are NULL? */
static bool rejects(const struct sql_expr *expr, relation_set nulls) {
    bool conjunction = expr->kind == SQL_EXPR_AND;
    if (expr->kind == SQL_EXPR_IS_NULL) {
        return expr->negated && is_null_with(expr->args[0], nulls);
    }
    bool tests_truth = expr->kind == SQL_EXPR_IS_TRUE || expr->kind == SQL_EXPR_IS_FALSE;
    if ((tests_truth || expr->kind == SQL_EXPR_IN) && !expr->negated) {
        return is_null_with(expr->args[0], nulls);
    }
    if (!conjunction && expr->kind != SQL_EXPR_OR) return is_null_with(expr, nulls);
    for (uint32_t i = 0; i < expr->arg_count; i++) {
        if (rejects(expr->args[i], nulls) == conjunction) return conjunction;
    }
    return !conjunction;
}

static bool any_rejects(const struct planner *planner, relation_set nulls) {
    for (uint32_t i = 0; i < planner->conjunct_count; i++) {
        if (rejects(planner->conjuncts[i].expr, nulls)) return true;
    }
    return false;
}

bool planner_keeps_nulls(const struct sql_expr *expr) { return is_null_with(expr, UINT64_MAX); }

/* ---- outer joins that are inner ------------------------------------------------------------- */

relation_set planner_from_relations(const struct bound_from *from) {
    relation_set relations = 0;
    for (uint32_t i = 0; i < from->relation_count; i++)
        relations |= (relation_set)1 << from->relations[i];
    for (uint32_t i = 0; i < from->join_count; i++) {
        relations |= planner_from_relations(&from->joins[i]->left);
        relations |= planner_from_relations(&from->joins[i]->right);
    }
    return relations;
}

/* Everything that a side joins is joined by `from` now. */
static void absorb(struct planner *planner, struct bound_from *from,
                   const struct bound_from *side) {
    for (uint32_t i = 0; i < side->relation_count; i++) {
        ARENA_GROW(planner->arena, from->relations, from->relation_count);
        from->relations[from->relation_count++] = side->relations[i];
    }
    for (uint32_t i = 0; i < side->join_count; i++) {
        ARENA_GROW(planner->arena, from->joins, from->join_count);
        from->joins[from->join_count++] = side->joins[i];
    }
    for (uint32_t i = 0; i < side->conjunct_count; i++)
        planner_add_folded(planner, side->conjuncts[i]);
}

/* `left_rejected`: WHERE drops every row in which the left side is all NULL; `right_rejected`
 * likewise. True if the join is an inner one now. Otherwise it is left as a FULL or a LEFT JOIN. */
static bool reduce_full_join(struct bound_join *join, bool left_rejected, bool right_rejected) {
    join->full = !left_rejected && !right_rejected;
    if (right_rejected && !left_rejected) { /* the rows of `right` are the ones to keep */
        struct bound_from left = join->left;
        join->left = join->right;
        join->right = left;
    }
    return left_rejected && right_rejected;
}

static bool is_inner(const struct planner *planner, struct bound_join *join) {
    bool right_rejected = any_rejects(planner, planner_from_relations(&join->right));
    if (!join->full) return right_rejected;
    bool left_rejected = any_rejects(planner, planner_from_relations(&join->left));
    return reduce_full_join(join, left_rejected, right_rejected);
}

void planner_make_inner(struct planner *planner, struct bound_from *from) {
    if (!planner_may(planner, SQL_SWITCH_OUTER_JOIN_REDUCTION)) return;
    for (uint32_t i = 0; i < from->join_count; i++) {
        struct bound_join *join = from->joins[i];
        if (!is_inner(planner, join)) continue;
        from->joins[i] = from->joins[--from->join_count];
        absorb(planner, from, &join->left);
        absorb(planner, from, &join->right);
        for (uint32_t c = 0; c < join->on_count; c++)
            planner_add_folded(planner, join->on[c]);
        i = UINT32_MAX; /* what came new may reject for another join: from the first one again */
    }
}

/* ---- the others ----------------------------------------------------------------------------- */

/* Hands the conditions at hand that speak of nothing but `side` down to it, those from `first`
 * on. */
static void sink(struct planner *planner, uint32_t first, struct bound_from *side) {
    relation_set relations = planner_from_relations(side);
    for (uint32_t i = first; i < planner->conjunct_count; i++) {
        struct conjunct *conjunct = &planner->conjuncts[i];
        if (conjunct->used || conjunct->relations == 0) continue;
        if ((conjunct->relations & ~relations) != 0) continue;
        ARENA_GROW(planner->arena, side->conjuncts, side->conjunct_count);
        side->conjuncts[side->conjunct_count++] = conjunct->expr;
        conjunct->used = true;
    }
}

/* What is known of the kept side, and equal by ON, holds for the rows that the other side can
 * add: t LEFT JOIN u ON u.x = t.a WHERE t.a = 5 needs to read only u.x = 5. */
static void sink_derived(struct planner *planner, struct bound_join *join) {
    uint32_t own = planner->conjunct_count;
    for (uint32_t i = 0; i < join->left.conjunct_count; i++)
        planner_add_conjunct(planner, join->left.conjuncts[i]);
    uint32_t known = planner->conjunct_count;
    planner_derive(planner);
    sink(planner, known, &join->right);
    planner->conjunct_count = own;
}

/* Moves into the two sides those conditions that can be tested there without changing the result.
 * `where` holds the conditions above the join, and `on` its own. */
static void push_down(struct planner *where, struct planner *on, struct bound_join *join) {
    if (join->full) return;
    sink(where, 0, &join->left);
    sink_derived(on, join);
    sink(on, 0, &join->right);
}

static void need_conjuncts(struct planner *planner) {
    for (uint32_t i = 0; i < planner->conjunct_count; i++) {
        if (!planner->conjuncts[i].used) planner_need(planner, planner->conjuncts[i].expr);
    }
}

enum status planner_outer_join(struct planner *above, struct bound_join *join,
                               struct planned *out) {
    struct planner *planner = planner_below(above);
    struct planned left = {0};
    struct planned right = {0};
    for (uint32_t i = 0; i < join->on_count; i++)
        planner_add_folded(planner, join->on[i]);
    if (planner_may(planner, SQL_SWITCH_CONDITION_PUSHDOWN)) push_down(above, planner, join);
    need_conjuncts(above);
    need_conjuncts(planner);
    TRY(planner_joins(planner, &join->left, &left));
    TRY(planner_joins(planner, &join->right, &right));
    *out = planner_join(planner_trial(planner), left, right,
                        join->full ? SQL_JOIN_FULL : SQL_JOIN_LEFT);
    if (join->full) return STATUS_OK;
    struct planned *sides = ARENA_ARRAY(planner->arena, struct planned, 2);
    sides[0] = left;
    sides[1] = right;
    planner_note_join(out, (struct join_recipe){out->plan, planner, sides, 2, SQL_JOIN_LEFT});
    return STATUS_OK;
}
