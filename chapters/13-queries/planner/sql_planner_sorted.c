/* sql_planner_sorted.c - the order of a query in FROM.
 *
 *   SELECT id FROM (SELECT * FROM post ORDER BY id DESC) newest WHERE NOT EXISTS (...) LIMIT 3
 *
 * SQL promises no order here, but everybody expects the three newest. A join may lose the order, so
 * the block takes over the ORDER BY. It is sorted again only if its plan does not promise that
 * order anyway. */
#include "sql_planner_internal.h"

static bool has_one_row_per_input(const struct bound_select *select) {
    for (uint32_t i = 0; i < select->output_count; i++)
        if (planner_has_rows(select->outputs[i].expr)) return false;
    return !select->grouped && !select->distinct && !select->windowed;
}

static bool may_have_join(const struct bound_select *select) {
    for (uint32_t i = 0; i < select->from.conjunct_count; i++)
        if (!planner_may_copy(select->from.conjuncts[i])) return true;
    return select->relation_count > 1;
}

/* The first sorted relation that is neither LATERAL nor padded by an outer join; or -1. */
static int sorted_relation(const struct bound_select *select, const struct bound_from *from) {
    for (uint32_t i = 0; i < from->relation_count; i++) {
        const struct bound_relation *relation = &select->relations[from->relations[i]];
        const struct bound_select *query = planner_own_query(relation);
        if (query && query->order_count > 0 && query->outer_count == 0 && !relation->marked)
            return (int)from->relations[i];
    }
    int found = -1;
    for (uint32_t i = 0; i < from->join_count && found < 0; i++)
        if (!from->joins[i]->full) found = sorted_relation(select, &from->joins[i]->left);
    return found;
}

/* Makes columns of the outputs that are only sorted by. */
static void expose_sort_keys(struct arena *arena, struct bound_relation *relation) {
    struct bound_select *query = arena_dup(arena, planner_own_query(relation), sizeof(*query));
    struct bound_column *columns = ARENA_ARRAY(arena, struct bound_column, query->output_count);
    for (uint32_t i = 0; i < query->output_count; i++)
        columns[i] = i < query->visible_count ? relation->columns[i] : query->outputs[i].column;
    relation->kind = BOUND_SUBQUERY;
    relation->subquery = query;
    relation->columns = columns;
    relation->column_count = query->visible_count = query->output_count;
}

void planner_inherit_order(struct arena *arena, struct bound_select *select) {
    if (!select->limit || select->order_count > 0 || select->tests_exists || select->fickle ||
        select->lock_count > 0 || !has_one_row_per_input(select) || !may_have_join(select))
        return;
    int sorted = sorted_relation(select, &select->from);
    if (sorted < 0) return;
    select->relations =
        arena_dup(arena, select->relations, select->relation_count * sizeof(*select->relations));
    struct bound_relation *relation = &select->relations[sorted];
    expose_sort_keys(arena, relation);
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
