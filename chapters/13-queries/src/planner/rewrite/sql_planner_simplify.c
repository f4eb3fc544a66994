/* sql_planner_simplify.c - removes the sort keys and outer joins that cannot affect a block's rows.
 *
 *   SELECT t.a FROM t LEFT JOIN u ON u.id = t.u ORDER BY CASE WHEN false THEN u.x END, t.id
 *   SELECT t.a FROM t ORDER BY t.id
 *
 * Generated queries and views are full of both. A LEFT JOIN yields each left row exactly once if at
 * most one right row can match it, so it is needless if nothing reads its columns (PostgreSQL's
 * analyzejoins.c). The statement still checks the table's privileges and the version of its
 * descriptor, because those come from the binder. */
#include "sql_planner_internal.h"

/* ---- sort keys ------------------------------------------------------------------------------- */

/* Above a grouping, the result must still be made of grouping keys. */
static struct sql_expr *fold_key(struct arena *arena, const struct bound_select *select,
                                 struct sql_expr *key) {
    if (key->kind == SQL_EXPR_COLUMN) return key;
    struct sql_expr *folded = sql_expr_fold(arena, sql_expr_copy(arena, key));
    bool is_valid = !select->grouped || folded->kind == SQL_EXPR_CONST ||
                    planner_group_key(select, arena_pace(arena), folded) >= 0;
    return is_valid ? folded : key;
}

/* A grouping set may turn even a constant into NULL, and DISTINCT ON refers to the first keys. */
void planner_fold_order(struct arena *arena, struct bound_select *select) {
    if (select->order_count == 0 || select->sets || select->distinct_on_count > 0) return;
    struct sql_sort_key *order = ARENA_ARRAY(arena, struct sql_sort_key, select->order_count);
    uint32_t count = 0;
    select->outputs =
        arena_dup(arena, select->outputs, select->output_count * sizeof(*select->outputs));
    for (uint32_t i = 0; i < select->order_count; i++) {
        struct sql_expr **key = &select->outputs[select->order[i].column].expr;
        *key = fold_key(arena, select, *key);
        if ((*key)->kind != SQL_EXPR_CONST) order[count++] = select->order[i];
    }
    if (count == 0) order[count++] = select->order[0]; /* WITH TIES needs one */
    select->order = order;
    select->order_count = count;
}

/* ---- at most one match ----------------------------------------------------------------------- */

/* Is `side` this column, compared as its own type compares it? As a char(n), one value equals both
 * of the varchars 'a' and 'a '. */
static bool is_column(const struct sql_expr *side, uint32_t relation, uint32_t index) {
    const struct sql_expr *column = sql_expr_strip_widening(side);
    return column->kind == SQL_EXPR_COLUMN && column->column.relation == relation &&
           column->column.index == index &&
           (side->type == column->type || side->type == SQL_TEXT ||
            sql_type_is_integer(side->type));
}

/* Does the condition allow only one value in this column, for a given left row? */
static bool fixes_column(const struct sql_expr *condition, uint32_t relation, uint32_t index) {
    for (uint32_t i = 0; condition->kind == SQL_EXPR_AND && i < condition->arg_count; i++)
        if (fixes_column(condition->args[i], relation, index)) return true;
    for (uint32_t i = 0; planner_is_hashable(condition) && i < 2; i++)
        if (is_column(condition->args[i], relation, index) &&
            (planner_relations(condition->args[1 - i]) >> relation & 1) == 0)
            return true;
    return false;
}

static bool is_fixed(const struct bound_join *join, uint32_t index) {
    uint32_t relation = join->right.relations[0];
    for (uint32_t i = 0; i < join->on_count; i++)
        if (fixes_column(join->on[i], relation, index)) return true;
    for (uint32_t i = 0; i < join->right.conjunct_count; i++)
        if (fixes_column(join->right.conjuncts[i], relation, index)) return true;
    return false;
}

/* An index that is partial, or still being built, says nothing about some of the rows. */
static bool fixes_unique_index(const struct bound_join *join, const struct sql_table *table) {
    for (uint32_t i = 0; i < table->index_count && table->object.id < SQL_SYSTEM_TABLES; i++) {
        const struct sql_index *index = &table->indexes[i];
        bool fixed = index->unique && index->state == SQL_PUBLIC && !index->predicate;
        for (uint32_t c = 0; c < index->column_count && fixed; c++)
            fixed = !index->columns[c].expression && is_fixed(join, index->columns[c].column);
        if (fixed) return true;
    }
    return false;
}

static bool fixes_output(const struct bound_join *join, const struct bound_select *query,
                         const struct sql_expr *value) {
    for (uint32_t i = 0; i < query->visible_count; i++)
        if (sql_expr_equal(query->outputs[i].expr, value) && is_fixed(join, i)) return true;
    return false;
}

/* The same for the keys of a query's DISTINCT ON, DISTINCT or GROUP BY. */
static bool fixes_query_keys(const struct planner *planner, const struct bound_join *join,
                             const struct bound_select *query) {
    if (!query || query->fickle || query->sets || (!query->distinct && !query->grouped))
        return false;
    for (uint32_t i = 0; i < query->output_count; i++)
        if (planner_has_rows(query->outputs[i].expr)) return false;
    uint32_t count = query->distinct_on_count > 0 ? query->distinct_on_count
                     : query->distinct            ? query->visible_count
                                                  : query->group_count;
    for (uint32_t i = 0; i < count; i++) {
        uint32_t output = query->distinct_on_count > 0 ? query->distinct_on[i] : i;
        const struct sql_expr *key =
            query->distinct ? query->outputs[output].expr : query->groups[i];
        if (!planner_step(planner, query->visible_count) || !fixes_output(join, query, key))
            return false;
    }
    return true;
}

static bool has_one_match_at_most(const struct planner *planner, const struct bound_select *select,
                                  const struct bound_join *join) {
    const struct bound_relation *right = &select->relations[join->right.relations[0]];
    return right->kind == BOUND_TABLE ? fixes_unique_index(join, right->table)
                                      : fixes_query_keys(planner, join, planner_own_query(right));
}

/* ---- removing joins -------------------------------------------------------------------------- */

/* Folds the conditions first: `$1 IS NULL OR u.x = $1` may not need u. */
static relation_set read_by_conditions(const struct planner *planner, struct sql_expr **conditions,
                                       uint32_t count) {
    relation_set relations = 0;
    for (uint32_t i = 0; i < count; i++) {
        conditions[i] = sql_expr_fold(planner->arena, conditions[i]);
        relations |= planner_relations(conditions[i]);
    }
    return relations;
}

/* Puts the left side of join `i` in its place. That side's conditions stay the first to be tested,
 * because they may guard the others from errors. */
static void replace_by_left_side(struct arena *arena, struct bound_from *from, uint32_t i) {
    struct bound_from out = from->joins[i]->left;
    for (uint32_t r = 0; r < from->relation_count; r++) {
        ARENA_GROW(arena, out.relations, out.relation_count);
        out.relations[out.relation_count++] = from->relations[r];
    }
    for (uint32_t j = 0; j < from->join_count; j++) {
        ARENA_GROW(arena, out.joins, out.join_count);
        if (j != i) out.joins[out.join_count++] = from->joins[j];
    }
    for (uint32_t c = 0; c < from->conjunct_count; c++) {
        ARENA_GROW(arena, out.conjuncts, out.conjunct_count);
        out.conjuncts[out.conjunct_count++] = from->conjuncts[c];
    }
    *from = out;
}

/* `read`: the relations whose columns are used above `from`. */
static void remove_joins(const struct planner *planner, const struct bound_select *select,
                         struct bound_from *from, relation_set read) {
    if (from->join_count == 0) return;
    read |= read_by_conditions(planner, from->conjuncts, from->conjunct_count);
    for (uint32_t i = 0; i < from->join_count; i++) {
        struct bound_join *join = from->joins[i];
        relation_set read_below = read | read_by_conditions(planner, join->on, join->on_count);
        remove_joins(planner, select, &join->right, read_below);
        if (!join->full && join->right.relation_count == 1 && join->right.join_count == 0 &&
            (read & planner_from_relations(&join->right)) == 0 &&
            has_one_match_at_most(planner, select, join)) {
            replace_by_left_side(planner->arena, from, i);
            remove_joins(planner, select, from, read);
            return;
        }
        remove_joins(planner, select, &join->left, read_below);
    }
}

void planner_remove_joins(const struct planner *around, struct bound_select *select) {
    if (select->from.join_count == 0 || select->relation_count > PLANNER_RELATIONS_MAX ||
        !planner_may_renumber(select) || !planner_may(around, SQL_SWITCH_OUTER_JOIN_REDUCTION))
        return;
    relation_set read = planner_relations(select->having);
    for (uint32_t i = 0; i < select->output_count; i++)
        read |= planner_relations(select->outputs[i].expr);
    for (uint32_t i = 0; i < select->group_count; i++)
        read |= planner_relations(select->groups[i]);
    struct bound_from from = planner_copy_from(around->arena, select->from);
    remove_joins(around, select, &from, read);
    if (planner_from_relations(&from) == planner_from_relations(&select->from)) return;
    select->from = from;
    planner_renumber(around->arena, select);
}
