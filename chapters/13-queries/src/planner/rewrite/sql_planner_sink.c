/* sql_planner_sink.c - a query in FROM that keeps its own plan is asked for no more than is wanted.
 *
 * A condition on its columns becomes one of its WHERE, where it may bound a scan, and an output
 * that nobody uses becomes NULL (PostgreSQL's qual_is_pushdown_safe and
 * remove_unused_subquery_outputs). A query that takes rows together (groups, DISTINCT, partitions
 * of windows, UNION) must lose all rows that belong together or none. So the condition may speak
 * only of what they have in common, and may only compare that: 1.0 and 1.00 are one group, though
 * their texts differ. */
#include "sql_planner_internal.h"

/* ---- conditions ------------------------------------------------------------------------------ */

static bool only_compares(const struct sql_expr *expr);

/* Does the node give equal arguments the same result? */
static bool is_comparing(const struct sql_expr *expr) {
    enum sql_expr_kind kind = expr->kind;
    const char *op = sql_expr_operator(expr);
    return kind == SQL_EXPR_AND || kind == SQL_EXPR_OR || kind == SQL_EXPR_NOT ||
           kind == SQL_EXPR_IS_NULL || kind == SQL_EXPR_IN || (op && strstr("<= >= <>", op)) ||
           (kind == SQL_EXPR_QUANTIFIED && only_compares(expr->quantified.test));
}

/* Is it made of =, <, IN and the like, of columns and of what is known beforehand? */
static bool only_compares(const struct sql_expr *expr) {
    if (sql_expr_strip_widening(expr)->kind == SQL_EXPR_COLUMN ||
        sql_expr_is_runtime_constant(expr))
        return true;
    bool compares = is_comparing(expr);
    for (uint32_t i = 0; i < expr->arg_count && compares; i++)
        compares = only_compares(expr->args[i]);
    return compares;
}

static bool is_among(const struct sql_expr *value, struct sql_expr *const *list, uint32_t count) {
    for (uint32_t i = 0; i < count; i++)
        if (sql_expr_equal(list[i], value)) return true;
    return false;
}

static bool partitions_by(void *value, struct sql_expr *node) {
    return node->kind != SQL_EXPR_WINDOW ||
           is_among(value, node->args + node->window.arg_count, node->window.over->partition_count);
}

static bool is_in_distinct_on(const struct bound_select *query, uint32_t output) {
    for (uint32_t i = 0; i < query->distinct_on_count; i++)
        if (query->distinct_on[i] == output) return true;
    return false;
}

struct sinking {
    const struct bound_select *query;
    bool small; /* the condition */
};

/* May a condition on this column be tested before the query does more than join? */
static bool is_known_early(void *arg, struct sql_expr *node) {
    const struct sinking *sinking = arg;
    const struct bound_select *query = sinking->query;
    if (node->kind != SQL_EXPR_COLUMN) return true;
    if (node->column.index >= query->visible_count) return false; /* bound_relation.marked */
    struct sql_expr *value = query->outputs[node->column.index].expr;
    int key = planner_group_key(query, NULL, value);
    if (query->grouped && (key < 0 || !bound_always_groups_by(query, (uint32_t)key))) return false;
    if (query->distinct_on_count > 0 && !is_in_distinct_on(query, node->column.index)) return false;
    for (uint32_t i = 0; query->windowed && i < query->output_count; i++)
        if (!sql_expr_walk(query->outputs[i].expr, partitions_by, value)) return false;
    if (sql_expr_strip_widening(value)->kind == SQL_EXPR_COLUMN) return true;
    return sinking->small && planner_size(value) <= PLANNER_SMALL_NODES && planner_may_copy(value);
}

/* `condition` is over the query's columns, as those of `relation`. False if it must stay above. */
static bool sink_into_query(struct arena *arena, struct bound_select *query,
                            struct sql_expr *condition, uint32_t relation) {
    struct sinking sinking = {query, planner_size(condition) <= PLANNER_SMALL_NODES};
    bool together = query->grouped || query->windowed || query->distinct;
    if (query->rows || query->limit || query->offset || query->lock_count > 0) return false;
    if (together && !only_compares(condition)) return false;
    if (!sql_expr_walk(condition, is_known_early, &sinking)) return false;
    struct bound_from *from = &query->from;
    ARENA_GROW(arena, from->conjuncts, from->conjunct_count);
    from->conjuncts[from->conjunct_count++] =
        planner_substitute(arena, condition, relation, query->outputs);
    query->correlated |= planner_has_outer(condition); /* so it may be worth caching a part */
    return true;
}

/* Into each query that takes it. False if one does not: then it is tested above as well. */
static bool sink_into_set(struct arena *arena, struct bound_set *set, struct sql_expr *condition,
                          uint32_t relation) {
    bool appends = set->kind == AST_UNION && set->all, all = true;
    if (set->kind == AST_EXCEPT || (!appends && !only_compares(condition))) return false;
    if (planner_size(condition) * set->count > PLANNER_COPIED_NODES) return false;
    uint32_t width = set->queries[0]->visible_count;
    struct bound_output *values = ARENA_ARRAY(arena, struct bound_output, width);
    for (uint32_t i = 0; i < set->count; i++) {
        for (uint32_t c = 0; c < width; c++)
            values[c].expr = set->values[i][c];
        struct sql_expr *own = planner_substitute(arena, condition, relation, values);
        all &= sink_into_query(arena, set->queries[i], own, 0);
    }
    return all;
}

/* ---- HAVING ---------------------------------------------------------------------------------- */

static bool equal_means_identical(enum sql_type type) {
    return sql_type_is_integer(type) || type == SQL_TEXT || type == SQL_VARCHAR ||
           type == SQL_BOOL || type == SQL_DATE || type == SQL_TIMESTAMP ||
           type == SQL_TIMESTAMPTZ || type == SQL_UUID;
}

/* Has it one value for all rows of a group? `key`: the group that it stands for, or -1.
 * `compared`: there are only comparisons above it. */
static bool is_of_keys(const struct bound_select *select, struct pace *pace,
                       const struct sql_expr *expr, int key, bool compared) {
    if (key >= 0)
        return bound_always_groups_by(select, (uint32_t)key) &&
               (compared || equal_means_identical(expr->type));
    compared &= is_comparing(expr) || sql_expr_strip_widening(expr) != expr;
    bool is = expr->kind != SQL_EXPR_AGGREGATE && expr->kind != SQL_EXPR_COLUMN;
    for (uint32_t i = 0; i < expr->arg_count && is; i++)
        is = is_of_keys(select, pace, expr->args[i], planner_argument_key(select, pace, expr, i),
                        compared);
    return is;
}

/* Returns what stays in HAVING, or NULL. A condition on no key stays: it also drops the group that
 * an empty input may have. */
static struct sql_expr *sink_having(struct planner *planner, struct bound_select *select,
                                    struct sql_expr *condition) {
    struct pace *pace = arena_pace(planner->arena);
    int key = planner_group_key(select, pace, condition);
    if (condition->kind == SQL_EXPR_AND && key < 0 && !condition->has_pair) {
        struct sql_expr **kept =
            ARENA_ARRAY(planner->arena, struct sql_expr *, condition->arg_count);
        uint32_t count = 0;
        for (uint32_t i = 0; i < condition->arg_count; i++)
            if ((kept[count] = sink_having(planner, select, condition->args[i]))) count++;
        return planner_and(planner, kept, count);
    }
    /* With grouping sets, PostgreSQL lets the earlier conditions guard one that may fail. */
    if (select->sets && !only_compares(condition)) return condition;
    if (!planner_relations(condition) || !planner_may_copy(condition) ||
        !is_of_keys(select, pace, condition, key, true))
        return condition;
    ARENA_GROW(planner->arena, select->from.conjuncts, select->from.conjunct_count);
    select->from.conjuncts[select->from.conjunct_count++] =
        sql_expr_copy(planner->arena, condition);
    return NULL;
}

void planner_sink_having(const struct planner *around, struct bound_select *select) {
    if (select->having && select->group_count > 0 &&
        planner_may(around, SQL_SWITCH_CONDITION_PUSHDOWN))
        select->having = sink_having(planner_below(around), select, select->having);
}

/* ---- outputs --------------------------------------------------------------------------------- */

static void drop_outputs(struct arena *arena, struct bound_select *query, const bool *needed) {
    struct sql_build build = {.arena = arena};
    if (query->rows || query->fickle || (query->distinct && query->distinct_on_count == 0)) return;
    query->outputs =
        arena_dup(arena, query->outputs, sizeof(*query->outputs) * query->output_count);
    for (uint32_t i = 0; i < query->visible_count; i++) {
        struct sql_expr **value = &query->outputs[i].expr;
        bool used = needed[i] || is_in_distinct_on(query, i) || planner_has_rows(*value);
        for (uint32_t k = 0; k < query->order_count; k++)
            used |= query->order[k].column == i;
        if (!used) *value = sql_build_const(&build, sql_datum_null((*value)->type), 0);
    }
}

/* ---- a relation ------------------------------------------------------------------------------ */

static struct bound_set *copy_set(struct arena *arena, const struct bound_set *old) {
    struct bound_set *set = arena_dup(arena, old, sizeof(*set));
    set->queries = ARENA_ARRAY(arena, struct bound_select *, set->count);
    for (uint32_t i = 0; i < set->count; i++)
        set->queries[i] = arena_dup(arena, old->queries[i], sizeof(*old->queries[i]));
    return set;
}

enum status planner_narrow(struct planner *planner, uint32_t relation,
                           const struct bound_relation **out) {
    struct arena *arena = planner->arena;
    const struct bound_relation *whole = &planner->select->relations[relation];
    const struct bound_select *own = planner_own_query(whole);
    struct bound_select *query = own ? arena_dup(arena, own, sizeof(*own)) : NULL;
    struct bound_set *set = whole->kind == BOUND_SET ? copy_set(arena, whole->set) : NULL;
    *out = whole;
    if (!query && !set) return STATUS_OK;
    for (uint32_t i = 0; i < planner->conjunct_count; i++) {
        struct conjunct *conjunct = &planner->conjuncts[i];
        if (conjunct->used || (conjunct->relations >> relation & 1) == 0) continue;
        if (conjunct->relations == (relation_set)1 << relation &&
            planner_may(planner, SQL_SWITCH_CONDITION_PUSHDOWN) && planner_may_copy(conjunct->expr))
            conjunct->used = query ? sink_into_query(arena, query, conjunct->expr, relation)
                                   : sink_into_set(arena, set, conjunct->expr, relation);
        if (!conjunct->used) planner_need(planner, conjunct->expr);
        TRY(sql_arena_check(arena, planner->error));
    }
    if (query) drop_outputs(arena, query, planner->needed[relation]);
    for (uint32_t i = 0; query && i < planner->conjunct_count; i++)
        if (planner->conjuncts[i].relations == (relation_set)1 << relation)
            planner_derive_limit(planner, query, planner->conjuncts[i].expr);
    if (query) planner_sink_limit(planner, query, NULL);
    for (uint32_t i = 0; set && set->kind == AST_UNION && set->all && i < set->count; i++) {
        drop_outputs(arena, set->queries[i], planner->needed[relation]);
        planner_sink_limit(planner, set->queries[i], set->values[i]);
    }
    struct bound_relation *narrow = arena_dup(arena, whole, sizeof(*whole));
    narrow->kind = query ? BOUND_SUBQUERY : BOUND_SET;
    narrow->subquery = query;
    narrow->set = set;
    *out = narrow;
    return STATUS_OK;
}
