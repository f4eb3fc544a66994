/* sql_planner_sorted.c - the order of a query in FROM.
 *
 *   SELECT id FROM (SELECT * FROM post ORDER BY id DESC) newest WHERE NOT EXISTS (...) LIMIT 3
 *
 * SQL promises no order here, but everybody expects the three newest. A join may lose the order, so
 * the block takes over the ORDER BY. It is sorted again only if its plan does not promise that
 * order anyway, and that sort reads only a prefix of the query if the query drives the joins.
 *
 * Aggregates such as array_agg take over the ORDER BY too, for the rows within each group. */
#include "sql_planner_internal.h"

static bool has_one_row_per_input(const struct bound_select *select) {
    for (uint32_t i = 0; i < select->output_count; i++)
        if (planner_has_rows(select->outputs[i].expr)) return false;
    return !select->grouped && !select->distinct && !select->windowed;
}

bool planner_may_have_join(const struct bound_select *select) {
    for (uint32_t i = 0; i < select->from.conjunct_count; i++)
        if (!planner_may_copy(select->from.conjuncts[i])) return true;
    return select->relation_count > 1;
}

static bool is_sorted(const struct bound_relation *relation) {
    const struct bound_select *query = planner_own_query(relation);
    return query && query->order_count > 0 && query->outer_count == 0 && !relation->marked;
}

/* The first sorted relation that is neither LATERAL nor padded by an outer join; or -1. */
static int sorted_relation(const struct bound_select *select, const struct bound_from *from) {
    for (uint32_t i = 0; i < from->relation_count; i++)
        if (is_sorted(&select->relations[from->relations[i]])) return (int)from->relations[i];
    int found = -1;
    for (uint32_t i = 0; i < from->join_count && found < 0; i++)
        if (!from->joins[i]->full) found = sorted_relation(select, &from->joins[i]->left);
    return found;
}

/* Makes columns of the outputs that are only sorted by. */
static void expose_sort_keys(struct arena *arena, struct bound_select *select, uint32_t sorted) {
    select->relations =
        arena_dup(arena, select->relations, select->relation_count * sizeof(*select->relations));
    struct bound_relation *relation = &select->relations[sorted];
    struct bound_select *query = arena_dup(arena, planner_own_query(relation), sizeof(*query));
    struct bound_column *columns = ARENA_ARRAY(arena, struct bound_column, query->output_count);
    for (uint32_t i = 0; i < query->output_count; i++)
        columns[i] = i < query->visible_count ? relation->columns[i] : query->outputs[i].column;
    relation->kind = BOUND_SUBQUERY;
    relation->subquery = query;
    relation->columns = columns;
    relation->column_count = query->visible_count = query->output_count;
}

/* ---- aggregates ------------------------------------------------------------------------------ */

bool planner_consumes_order(const struct sql_expr *call) {
    const struct sql_aggregate *aggregate =
        call->kind == SQL_EXPR_WINDOW ? call->window.aggregate : NULL;
    if (call->kind == SQL_EXPR_AGGREGATE && call->aggregate.order_count == 0 &&
        !call->aggregate.distinct)
        aggregate = call->aggregate.aggregate;
    /* array_agg, string_agg, json_agg and their variants */
    return aggregate && (strstr(aggregate->name, "_agg") || strstr(aggregate->name, "_AGG"));
}

static bool consumes_order_of(const void *relations, const struct sql_expr *call) {
    return planner_consumes_order(call) &&
           (planner_relations(call) & *(const relation_set *)relations) != 0;
}

static bool has_consumer(const struct bound_select *select, relation_set relations) {
    for (uint32_t i = 0; i < select->output_count; i++)
        if (sql_expr_find(select->outputs[i].expr, consumes_order_of, &relations)) return true;
    return sql_expr_find(select->having, consumes_order_of, &relations) != NULL;
}

bool planner_block_consumes_order(const struct bound_select *select) {
    return has_consumer(select, ~(relation_set)0);
}

/* The sorted relations whose columns are aggregated; if there is none, one that begins FROM. */
static void find_sorted_inputs(struct arena *arena, struct bound_select *select) {
    if (select->relation_count > PLANNER_RELATIONS_MAX) return;
    relation_set inputs = 0;
    for (uint32_t i = 0; i < select->relation_count; i++)
        if (is_sorted(&select->relations[i]) && has_consumer(select, (relation_set)1 << i))
            inputs |= (relation_set)1 << i;
    if (inputs == 0 && sorted_relation(select, &select->from) == 0 &&
        planner_block_consumes_order(select))
        inputs = 1;
    for (uint32_t i = 0; i < select->relation_count; i++)
        if (inputs >> i & 1) expose_sort_keys(arena, select, i);
    select->sorted_inputs = inputs;
}

/* A page is sorted by grouping columns, so the sort is incremental and begins with those. */
void planner_order_groups(struct planner *planner, const struct planned *input,
                          struct sql_plan *aggregate) {
    const struct bound_select *select = planner->select;
    struct sql_presorted runs = aggregate->aggregate.presorted;
    struct sql_sort_key *keys = NULL;
    uint32_t count = 0;
    for (; count < runs.count; count++) {
        ARENA_GROW(planner->arena, keys, count);
        keys[count] = select->order_count > 0 ? select->order[count]
                                              : (struct sql_sort_key){.bytewise = true};
        keys[count].column = runs.columns[count];
    }
    for (uint32_t r = 0; r < select->relation_count; r++) {
        if (!(select->sorted_inputs >> r & 1)) continue;
        const struct bound_select *query = select->relations[r].subquery;
        for (uint32_t i = 0; i < query->order_count; i++) {
            struct sql_expr column = {.kind = SQL_EXPR_COLUMN,
                                      .column = {.index = query->order[i].column, .relation = r}};
            ARENA_GROW(planner->arena, keys, count);
            keys[count] = query->order[i];
            keys[count++].column = planner_remap(planner, &column, input)->column.index;
        }
    }
    if (!select->sets) { /* an EXPAND has other columns, and no rewrite goes through it */
        aggregate->aggregate.order = keys + runs.count;
        aggregate->aggregate.order_count = count - runs.count;
    }
    struct sql_plan_order order = sql_plan_order(planner->arena, input->plan);
    bool is_unchanged = order.promised && runs.count == 0 && !planner_may_have_join(select);
    if (is_unchanged || sql_plan_order_has(order, keys, count)) return;
    aggregate->left = planner_sort(planner, input->plan, keys, count);
    aggregate->left->sort.presorted = runs;
}

/* ---- LIMIT ----------------------------------------------------------------------------------- */

void planner_inherit_order(struct arena *arena, struct bound_select *select) {
    if (select->grouped) find_sorted_inputs(arena, select);
    if (!select->limit || select->order_count > 0 || select->tests_exists || select->fickle ||
        select->lock_count > 0 || !has_one_row_per_input(select) || !planner_may_have_join(select))
        return;
    int sorted = sorted_relation(select, &select->from);
    if (sorted < 0) return;
    expose_sort_keys(arena, select, (uint32_t)sorted);
    const struct bound_relation *relation = &select->relations[sorted];
    uint32_t count = select->order_count = relation->subquery->order_count;
    select->order = arena_dup(arena, relation->subquery->order, count * sizeof(*select->order));
    struct bound_output *outputs =
        ARENA_ARRAY(arena, struct bound_output, select->output_count + count);
    for (uint32_t i = 0; i < select->output_count; i++)
        outputs[i] = select->outputs[i];
    select->outputs = outputs;
    for (struct sql_sort_key *key = select->order; key < select->order + count; key++) {
        struct bound_column column = relation->columns[key->column];
        struct sql_expr *value =
            sql_build_column(&(struct sql_build){.arena = arena}, (uint32_t)sorted, key->column,
                             column.type, column.name, 0);
        key->column = select->output_count++;
        outputs[key->column] = (struct bound_output){value, column};
    }
}

bool planner_has_order(struct planner *planner, const struct sql_plan *plan,
                       struct sql_expr *const *outputs) {
    const struct bound_select *select = planner->select;
    struct sql_plan_order order = sql_plan_order(planner->arena, plan);
    if (select->distinct || select->order_count == 0 || order.key_count == 0) return false;
    struct sql_sort_key *keys =
        arena_dup(planner->arena, select->order, select->order_count * sizeof(*keys));
    for (uint32_t i = 0; i < select->order_count; i++) {
        const struct sql_expr *value = outputs[keys[i].column];
        if (value->kind != SQL_EXPR_COLUMN) return false;
        keys[i].column = value->column.index;
    }
    return sql_plan_order_has(order, keys, select->order_count);
}

/* A copy of the plan with a PREFIX above the input that has the order; or NULL. The operators
 * between them may reorder rows, but what they make of one row must not depend on later ones. */
static struct sql_plan *with_prefix(struct planner *planner, struct sql_plan *plan,
                                    struct sql_sort_key *keys, uint32_t count) {
    struct sql_plan *copy = arena_dup(planner->arena, plan, sizeof(*plan));
    if (sql_plan_order_has(sql_plan_order(planner->arena, plan), keys, count)) {
        copy->kind = SQL_PLAN_PREFIX;
        copy->left = plan;
        copy->right = NULL;
        return copy;
    }
    enum sql_plan_kind kind = plan->kind;
    bool joins =
        kind == SQL_PLAN_HASH_JOIN || kind == SQL_PLAN_NESTED_LOOP || kind == SQL_PLAN_APPLY;
    bool by_right = sql_plan_is_batched_lookup(plan);
    bool by_left = joins ? sql_join_is_by_left_row(plan->join.kind)
                         : kind == SQL_PLAN_FILTER || kind == SQL_PLAN_PROJECT;
    if (!by_left && !by_right) return NULL;
    struct sql_plan **driver = by_right ? &copy->right : &copy->left;
    uint32_t first = by_right ? plan->left->column_count : 0;
    for (struct sql_sort_key *key = keys; key < keys + count; key++) {
        if (kind == SQL_PLAN_PROJECT) {
            if (plan->project.exprs[key->column]->kind != SQL_EXPR_COLUMN) return NULL;
            key->column = plan->project.exprs[key->column]->column.index;
        }
        if (key->column < first || key->column >= first + (*driver)->column_count) return NULL;
        key->column -= first;
    }
    *driver = with_prefix(planner, *driver, keys, count);
    return *driver ? copy : NULL;
}

/* A PREFIX keeps the joins from being pushed down, so it must be likely to end early. */
void planner_add_prefix(struct planner *planner, struct sql_plan *sort) {
    const struct bound_select *select = planner->select;
    if (select->fickle || select->lock_count > 0 || !planner_wants_few(select, sort->left) ||
        !planner_may(planner, SQL_SWITCH_FIRST_ROWS) || sorted_relation(select, &select->from) < 0)
        return;
    uint32_t count = sort->sort.key_count;
    struct sql_sort_key *keys = arena_dup(planner->arena, sort->sort.keys, count * sizeof(*keys));
    struct sql_plan *input = with_prefix(planner, sort->left, keys, count);
    sort->sort.has_prefix = input != NULL;
    if (input) sort->left = input;
}
