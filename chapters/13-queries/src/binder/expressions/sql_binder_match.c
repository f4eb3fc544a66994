/* sql_binder_match.c - see sql_binder_match.h. */
#include "sql_binder_match.h"

enum { DEPTH_MAX = 200 };

/* Two queries that are being compared. Each has its own slots for the same outer values. */
struct match {
    struct pace *pace;
    const struct match *around; /* NULL: the block of the two expressions, without `a` and `b` */
    const struct bound_select *a, *b;
    uint32_t depth;
};

static bool same_query(const struct match *around, const struct bound_select *a,
                       const struct bound_select *b);
static bool same_exprs(const struct match *match, struct sql_expr *const *a,
                       struct sql_expr *const *b, uint32_t count);

static bool same_slot(const struct match *match, uint32_t a, uint32_t b) {
    for (; match->around; match = match->around)
        for (uint32_t i = 0; i < match->a->outer_count; i++)
            if (match->a->outer[i].slot == a) return match->b->outer[i].slot == b;
    return a == b;
}

static bool same_expr(const struct match *match, const struct sql_expr *a,
                      const struct sql_expr *b) {
    if (!a || !b) return a == b;
    if (a->kind != b->kind || a->arg_count != b->arg_count || a->collation != b->collation ||
        !pace_step(match->pace, 1) || !same_exprs(match, a->args, b->args, a->arg_count))
        return false;
    /* sql_expr_equal compares what is left of the two nodes. */
    struct sql_expr left = *a, right = *b;
    left.arg_count = right.arg_count = 0;
    if (a->kind == SQL_EXPR_OUTER && same_slot(match, a->outer, b->outer)) right.outer = a->outer;
    if (a->kind == SQL_EXPR_AGGREGATE && same_expr(match, a->aggregate.filter, b->aggregate.filter))
        left.aggregate.filter = right.aggregate.filter = NULL;
    if (a->kind == SQL_EXPR_SUBQUERY && a->subquery->kind == b->subquery->kind &&
        same_query(match, a->subquery->query, b->subquery->query))
        right.subquery = a->subquery;
    return sql_expr_equal(&left, &right);
}

static bool same_exprs(const struct match *match, struct sql_expr *const *a,
                       struct sql_expr *const *b, uint32_t count) {
    for (uint32_t i = 0; i < count; i++)
        if (!same_expr(match, a[i], b[i])) return false;
    return true;
}

static bool same_numbers(const uint32_t *a, const uint32_t *b, uint32_t count) {
    return count == 0 || memcmp(a, b, count * sizeof(*a)) == 0;
}

static bool same_set(const struct match *match, const struct bound_set *a,
                     const struct bound_set *b) {
    bool same = a->kind == b->kind && a->all == b->all && a->count == b->count;
    for (uint32_t i = 0; same && i < a->count; i++)
        same = same_query(match, a->queries[i], b->queries[i]) &&
               same_exprs(match, a->values[i], b->values[i], a->queries[i]->visible_count);
    return same;
}

static bool same_relation(const struct match *match, const struct bound_relation *a,
                          const struct bound_relation *b) {
    if (a->kind != b->kind || a->column_count != b->column_count || a->last_rows != b->last_rows)
        return false;
    if (a->kind == BOUND_TABLE) return a->table->object.id == b->table->object.id;
    if (a->kind == BOUND_SUBQUERY) return same_query(match, a->subquery, b->subquery);
    if (a->kind == BOUND_SET) return same_set(match, a->set, b->set);
    if (a->kind == BOUND_FUNCTION)
        return a->call_count == b->call_count && a->ordinality == b->ordinality &&
               same_exprs(match, a->calls, b->calls, a->call_count);
    if (a->kind != BOUND_WITH || strcmp(a->with->name, b->with->name) != 0) return false;
    return a->with == b->with || a->last_rows ||
           (a->with->query && b->with->query && same_query(match, a->with->query, b->with->query));
}

static bool same_from(const struct match *match, const struct bound_from *a,
                      const struct bound_from *b) {
    bool same = a->relation_count == b->relation_count && a->join_count == b->join_count &&
                a->conjunct_count == b->conjunct_count &&
                same_numbers(a->relations, b->relations, a->relation_count) &&
                same_exprs(match, a->conjuncts, b->conjuncts, a->conjunct_count);
    for (uint32_t i = 0; same && i < a->join_count; i++) {
        const struct bound_join *x = a->joins[i], *y = b->joins[i];
        same = x->full == y->full && x->on_count == y->on_count &&
               same_exprs(match, x->on, y->on, x->on_count) &&
               same_from(match, &x->left, &y->left) && same_from(match, &x->right, &y->right);
    }
    return same;
}

static bool same_grouping_sets(const struct sql_grouping_sets *a,
                               const struct sql_grouping_sets *b) {
    if (!a || !b) return a == b;
    bool same = a->count == b->count && a->key_count == b->key_count;
    for (uint32_t i = 0; same && i < a->count; i++)
        same = memcmp(a->members[i], b->members[i], a->key_count * sizeof(bool)) == 0;
    return same;
}

/* All that can be compared without looking at an expression. */
static bool same_outline(const struct bound_select *a, const struct bound_select *b) {
    bool same = a->outer_count == b->outer_count && a->relation_count == b->relation_count &&
                a->group_count == b->group_count && a->row_count == b->row_count &&
                a->output_count == b->output_count && a->visible_count == b->visible_count &&
                a->order_count == b->order_count && a->lock_count == b->lock_count &&
                a->grouped == b->grouped && a->ties == b->ties && a->distinct == b->distinct &&
                a->distinct_on_count == b->distinct_on_count &&
                same_grouping_sets(a->sets, b->sets) &&
                same_numbers(a->distinct_on, b->distinct_on, a->distinct_on_count);
    for (uint32_t i = 0; same && i < a->order_count; i++)
        same = a->order[i].column == b->order[i].column &&
               a->order[i].descending == b->order[i].descending &&
               a->order[i].nulls_first == b->order[i].nulls_first;
    for (uint32_t i = 0; same && i < a->lock_count; i++)
        same = a->locks[i].relation == b->locks[i].relation &&
               a->locks[i].wait == b->locks[i].wait && a->locks[i].strength == b->locks[i].strength;
    return same;
}

static bool same_query(const struct match *around, const struct bound_select *a,
                       const struct bound_select *b) {
    const struct match match = {around->pace, around, a, b, around->depth + 1};
    bool same = match.depth <= DEPTH_MAX && same_outline(a, b);
    for (uint32_t i = 0; same && i < a->outer_count; i++)
        same = same_expr(around, a->outer[i].value, b->outer[i].value);
    for (uint32_t i = 0; same && i < a->relation_count; i++)
        same = same_relation(&match, &a->relations[i], &b->relations[i]);
    for (uint32_t i = 0; same && i < a->output_count; i++)
        same = same_expr(&match, a->outputs[i].expr, b->outputs[i].expr);
    for (size_t i = 0; same && i < a->row_count; i++)
        same = same_exprs(&match, a->rows[i], b->rows[i], a->visible_count);
    return same && same_from(&match, &a->from, &b->from) &&
           same_exprs(&match, a->groups, b->groups, a->group_count) &&
           same_expr(&match, a->having, b->having) && same_expr(&match, a->limit, b->limit) &&
           same_expr(&match, a->offset, b->offset);
}

bool bound_exprs_match(struct pace *pace, const struct sql_expr *a, const struct sql_expr *b) {
    return same_expr(&(struct match){.pace = pace}, a, b);
}
