/* sql_plan_properties.c - derives the properties of a plan. */
#include "sql_plan_properties.h"

#include "sql_array.h"

enum { STEPS_A_NODE = 20 };

/* ---- expressions ----------------------------------------------------------------------------- */

struct visit {
    sql_plan_visitor *visit;
    void *arg;
};

static void one(struct visit v, struct sql_expr *expr, const struct sql_plan *input) {
    if (expr) v.visit(v.arg, expr, input);
}

static void list(struct visit v, struct sql_expr *const *exprs, uint32_t count,
                 const struct sql_plan *input) {
    for (uint32_t i = 0; i < count; i++)
        one(v, exprs[i], input);
}

static void visit_scan(struct visit v, const struct sql_plan *plan) {
    const struct sql_plan_scan *scan = &plan->scan;
    const struct sql_scan_bounds *bounds = &scan->bounds;
    for (uint32_t i = 0; i < bounds->equal_count; i++)
        list(v, bounds->equal[i].values, bounds->equal[i].count, scan->lookup);
    for (uint32_t i = 0; i < bounds->search_count; i++)
        one(v, bounds->search[i].operand, scan->lookup);
    for (; bounds; bounds = bounds->or_range) {
        struct sql_expr *ends[] = {bounds->low, bounds->high, bounds->low_next, bounds->high_next};
        list(v, ends, 4, scan->lookup);
    }
    list(v, (struct sql_expr *[]){scan->filter, scan->recheck}, 2, plan);
    list(v, (struct sql_expr *[]){scan->limit, scan->offset}, 2, NULL);
}

static void visit_join(struct visit v, const struct sql_plan *plan) {
    const struct sql_plan_join *join = &plan->join;
    list(v, join->left_keys, join->key_count, plan->left);
    list(v, join->right_keys, join->key_count, plan->right);
    list(v, join->asked, join->asked_count, plan->left);
    one(v, join->condition, plan);
}

static void visit_lock(struct visit v, const struct sql_plan *plan) {
    for (uint32_t i = 0; i < plan->lock.rejoin_count; i++)
        one(v, plan->lock.rejoins[i].on, plan->left);
    one(v, plan->lock.filter, plan->left);
}

static void visit_write(struct visit v, const struct sql_plan *plan) {
    const struct sql_plan_write *write = &plan->write;
    for (uint32_t i = 0; i < write->assignment_count; i++)
        one(v, write->assignments[i].value, write->conflict ? plan : plan->left);
    if (write->conflict) one(v, write->conflict->where, plan);
    if (write->late_lock) visit_lock(v, write->late_lock);
    list(v, write->returning, plan->column_count, plan);
}

/* There is no default, so the compiler points here when an operator is added. */
void sql_plan_visit_exprs(const struct sql_plan *plan, sql_plan_visitor *visit, void *arg) {
    struct visit v = {visit, arg};
    switch (plan->kind) {
    case SQL_PLAN_VALUES:
        for (size_t i = 0; i < plan->values.row_count; i++)
            list(v, plan->values.rows[i], plan->column_count, NULL);
        break;
    case SQL_PLAN_SCAN:
        visit_scan(v, plan);
        break;
    case SQL_PLAN_FILTER:
        one(v, plan->filter, plan->left);
        break;
    case SQL_PLAN_PROJECT:
        list(v, plan->project.exprs, plan->column_count, plan->left);
        break;
    case SQL_PLAN_AGGREGATE:
        list(v, plan->aggregate.groups, plan->aggregate.group_count, plan->left);
        list(v, plan->aggregate.aggregates, plan->aggregate.aggregate_count, plan->left);
        break;
    case SQL_PLAN_EXPAND:
        list(v, plan->expand.calls, plan->expand.call_count, plan->left);
        break;
    case SQL_PLAN_WINDOW:
        list(v, plan->window.calls, plan->window.call_count, plan->left);
        break;
    case SQL_PLAN_DISTINCT:
        list(v, plan->distinct.keys, plan->distinct.key_count, plan->left);
        break;
    case SQL_PLAN_SORT:
        list(v, (struct sql_expr *[]){plan->sort.limit, plan->sort.offset}, 2, NULL);
        break;
    case SQL_PLAN_LIMIT:
        list(v, (struct sql_expr *[]){plan->limit.limit, plan->limit.offset}, 2, NULL);
        break;
    case SQL_PLAN_LOCK:
        visit_lock(v, plan);
        break;
    case SQL_PLAN_HASH_JOIN:
    case SQL_PLAN_NESTED_LOOP:
    case SQL_PLAN_APPLY:
        visit_join(v, plan);
        break;
    case SQL_PLAN_ROWS:
        list(v, plan->functions.calls, plan->functions.count, plan->left);
        break;
    case SQL_PLAN_SHARED:
        list(v, plan->shared.keys.columns, plan->shared.keys.count, plan);
        list(v, plan->shared.keys.values, plan->shared.keys.count, NULL);
        break;
    case SQL_PLAN_INSERT:
    case SQL_PLAN_UPDATE:
    case SQL_PLAN_DELETE:
        visit_write(v, plan);
        break;
    case SQL_PLAN_RESULT:
    case SQL_PLAN_RECEIVE:
    case SQL_PLAN_APPEND:
    case SQL_PLAN_INTERSECT:
    case SQL_PLAN_EXCEPT:
    case SQL_PLAN_GATHER:
    case SQL_PLAN_BROADCAST:
    case SQL_PLAN_ALTERNATIVE:
    case SQL_PLAN_CHOICE:
    case SQL_PLAN_PREFIX:
    case SQL_PLAN_FALLBACK:
        break;
    }
}

/* ---- dependencies ---------------------------------------------------------------------------- */

/* An APPLY above the node at hand. The values that it hands over are not the plan's own needs. */
struct supplier {
    const struct supplier *above;
    const struct sql_plan_join *apply;
};

struct derivation {
    struct arena *arena;
    const struct supplier *suppliers;
    const struct sql_shared *recursion; /* whose last rows are supplied too; or NULL */
    struct sql_plan_dependencies found;
};

static void add_outer(struct derivation *derivation, struct sql_outer_value value) {
    struct sql_plan_dependencies *found = &derivation->found;
    if (value.last_rows && value.last_rows == derivation->recursion) return;
    for (const struct supplier *at = derivation->suppliers; at && !value.last_rows; at = at->above)
        for (uint32_t i = 0; i < at->apply->asked_count; i++)
            if (at->apply->slots[i] == value.slot) return;
    for (uint32_t i = 0; i < found->outer_count; i++)
        if (found->outer[i].slot == value.slot && found->outer[i].last_rows == value.last_rows)
            return;
    ARENA_GROW(derivation->arena, found->outer, found->outer_count);
    found->outer[found->outer_count++] = value;
}

/* A subquery's own plan needs no visit: its outer values are the arguments of its expression. */
static bool add_node(void *arg, struct sql_expr *node) {
    struct derivation *derivation = arg;
    pace_give_way(arena_pace(derivation->arena), STEPS_A_NODE + derivation->found.outer_count);
    if (node->kind == SQL_EXPR_OUTER)
        add_outer(derivation, (struct sql_outer_value){.slot = node->outer});
    derivation->found.is_volatile |=
        (node->kind == SQL_EXPR_SUBQUERY && node->subquery->fickle) ||
        (node->kind == SQL_EXPR_CALL && node->call.function->volatility == SQL_VOLATILE);
    return true;
}

static void add_expr(void *derivation, struct sql_expr *expr, const struct sql_plan *input) {
    (void)input;
    (void)sql_expr_walk(expr, add_node, derivation);
}

/* A query without outer values runs once, so its readers see the same rows even if it is
 * volatile. */
static void add_shared(struct derivation *derivation, const struct sql_plan_shared *reader) {
    const struct sql_plan_dependencies *own = &reader->query->dependencies;
    if (reader->last_rows) {
        add_outer(derivation, (struct sql_outer_value){.last_rows = reader->query});
        return;
    }
    for (uint32_t i = 0; i < own->outer_count; i++)
        add_outer(derivation, own->outer[i]);
    derivation->found.is_volatile |= own->is_volatile && own->outer_count > 0;
}

static void add_plan(struct derivation *derivation, const struct sql_plan *plan) {
    if (!plan) return;
    sql_plan_visit_exprs(plan, add_expr, derivation);
    if (plan->kind == SQL_PLAN_SHARED) add_shared(derivation, &plan->shared);
    add_plan(derivation, plan->left);
    struct supplier supplier = {derivation->suppliers, &plan->join};
    if (plan->kind == SQL_PLAN_APPLY) derivation->suppliers = &supplier;
    add_plan(derivation, plan->right);
    derivation->suppliers = supplier.above;
}

struct sql_plan_dependencies sql_plan_dependencies(struct arena *arena,
                                                   const struct sql_plan *plan) {
    struct derivation derivation = {.arena = arena};
    add_plan(&derivation, plan);
    return derivation.found;
}

struct sql_plan_dependencies sql_shared_dependencies(struct arena *arena,
                                                     const struct sql_shared *query) {
    struct derivation derivation = {.arena = arena, .recursion = query};
    add_plan(&derivation, query->first);
    add_plan(&derivation, query->step);
    return derivation.found;
}

/* ---- order ----------------------------------------------------------------------------------- */

/* Appends a column of the table as a key. False if the scan does not yield it. */
static bool add_scan_key(const struct sql_plan *plan, struct sql_index_column column,
                         struct sql_plan_order *order) {
    for (uint32_t i = 0; i < plan->column_count && !column.expression; i++) {
        if (plan->scan.columns[i] != column.column) continue;
        order->keys[order->key_count++] =
            (struct sql_sort_key){i, column.descending != plan->scan.reverse,
                                  column.nulls_first != plan->scan.reverse, .bytewise = true};
        return true;
    }
    return false;
}

/* The index's columns but for those that have one value, then the table's key. */
static struct sql_plan_order scan_order(struct arena *arena, const struct sql_plan *plan) {
    const struct sql_plan_scan *scan = &plan->scan;
    struct sql_plan_order order = {.promised = scan->ordered};
    if (!scan->ordered || scan->for_write) return order; /* a locked row may have changed */
    order.keys =
        ARENA_ARRAY(arena, struct sql_sort_key, scan->index->column_count + scan->table->key_count);
    for (uint32_t i = 0; i < scan->index->column_count; i++) {
        bool fixed = i < scan->bounds.equal_count && scan->bounds.equal[i].count == 1 &&
                     !sql_type_is_array(scan->bounds.equal[i].values[0]->type);
        if (!fixed && !add_scan_key(plan, scan->index->columns[i], &order)) return order;
    }
    for (uint32_t i = 0; scan->index != scan->table->indexes && i < scan->table->key_count; i++)
        if (!add_scan_key(plan, (struct sql_index_column){.column = scan->table->key[i]}, &order))
            break;
    return order;
}

/* The first keys of the input's order that are among these outputs. */
static struct sql_plan_order project_order(struct sql_plan_order order,
                                           struct sql_expr *const *outputs, uint32_t count) {
    for (uint32_t k = 0; k < order.key_count; k++) {
        uint32_t i = 0;
        while (i < count && (outputs[i]->kind != SQL_EXPR_COLUMN ||
                             outputs[i]->column.index != order.keys[k].column))
            i++;
        order.keys[k].column = i;
        if (i == count) order.key_count = k;
    }
    return order;
}

/* A grouping keeps the order of its runs, and none within them. */
static struct sql_plan_order order_of_runs(struct arena *arena, const struct sql_plan *input,
                                           struct sql_presorted presorted) {
    if (presorted.count == 0) return (struct sql_plan_order){0};
    struct sql_plan_order order = sql_plan_order(arena, input);
    for (uint32_t k = 0; k < order.key_count; k++)
        if (k == presorted.count || order.keys[k].column != presorted.columns[k])
            order.key_count = k;
    return order;
}

/* A hash join may spill, unless it looks rows up for one batch at a time. */
static struct sql_plan_order hash_join_order(struct arena *arena, const struct sql_plan *plan) {
    const struct sql_plan_join *join = &plan->join;
    bool filters = join->kind == SQL_JOIN_RIGHT_SEMI || join->kind == SQL_JOIN_RIGHT_ANTI;
    if (join->looked_up == 0 || !(join->in_order || filters)) return (struct sql_plan_order){0};
    struct sql_plan_order order = sql_plan_order(arena, plan->right);
    for (uint32_t k = 0; k < order.key_count; k++)
        order.keys[k].column += plan->left->column_count;
    return order;
}

bool sql_plan_order_has(struct sql_plan_order order, const struct sql_sort_key *keys,
                        uint32_t count) {
    bool has = count <= order.key_count;
    for (uint32_t k = 0; has && k < count; k++)
        has = keys[k].column == order.keys[k].column &&
              keys[k].descending == order.keys[k].descending &&
              keys[k].nulls_first == order.keys[k].nulls_first;
    return has;
}

static struct sql_plan_order common_order(struct sql_plan_order a, struct sql_plan_order b) {
    a.promised &= b.promised;
    while (!sql_plan_order_has(b, a.keys, a.key_count))
        a.key_count--;
    return a;
}

struct sql_plan_order sql_plan_order(struct arena *arena, const struct sql_plan *plan) {
    switch (plan->kind) {
    case SQL_PLAN_SCAN:
        return scan_order(arena, plan);
    case SQL_PLAN_SORT:
        return (struct sql_plan_order){
            true, arena_dup(arena, plan->sort.keys, plan->sort.key_count * sizeof *plan->sort.keys),
            plan->sort.key_count};
    case SQL_PLAN_FILTER:
    case SQL_PLAN_LIMIT:
    case SQL_PLAN_WINDOW:
    case SQL_PLAN_ROWS:
    case SQL_PLAN_APPLY:
        return sql_plan_order(arena, plan->left);
    case SQL_PLAN_LOCK:
        return (struct sql_plan_order){.promised = sql_plan_order(arena, plan->left).promised};
    case SQL_PLAN_PROJECT:
        return project_order(sql_plan_order(arena, plan->left), plan->project.exprs,
                             plan->column_count);
    case SQL_PLAN_AGGREGATE:
        return project_order(order_of_runs(arena, plan->left, plan->aggregate.presorted),
                             plan->aggregate.groups, plan->aggregate.group_count);
    case SQL_PLAN_DISTINCT:
        return plan->distinct.sorted ? sql_plan_order(arena, plan->left)
                                     : order_of_runs(arena, plan->left, plan->distinct.presorted);
    case SQL_PLAN_HASH_JOIN:
        return hash_join_order(arena, plan);
    case SQL_PLAN_SHARED:
        if (plan->shared.name || plan->shared.keys.nulls_meet_all) break;
        return sql_plan_order(arena, plan->shared.query->first);
    case SQL_PLAN_FALLBACK:
        return common_order(sql_plan_order(arena, plan->left), sql_plan_order(arena, plan->right));
    default: /* an operator that is not listed promises nothing */
        break;
    }
    return (struct sql_plan_order){0};
}
