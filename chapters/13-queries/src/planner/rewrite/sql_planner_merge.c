/* sql_planner_merge.c - queries in FROM that only join and filter become a part of their block.
 *
 *   SELECT v.n FROM t, (SELECT id, x + 1 AS n FROM u WHERE x > 0) v WHERE v.id = t.a
 *   SELECT u.x + 1 FROM t, u WHERE u.x > 0 AND u.id = t.a
 *
 * The query's relations and conditions take its place, its outputs that of its columns (Pirahesh et
 * al. 1992: SELECT merge). All that the planner does for tables it then does through a view. The
 * block is changed in a copy, which is dropped if a reason against it turns up on the way. */
#include "sql_planner_internal.h"

enum { MERGED_RELATIONS_MAX = PLANNER_RELATIONS_MAX / 2 }; /* unnested queries need numbers too */

struct merge {
    struct arena *arena;
    uint32_t relation;                /* the query's number: its first relation gets that */
    const uint32_t *numbers;          /* by old number: the new one */
    const struct bound_select *query; /* with the new numbers; NULL while it is given them */
    bool *seen;                       /* by output: the block uses it */
    bool fills_nulls; /* one that is used may be a value where all columns are NULL */
    bool nullable;    /* an outer join may put NULLs in the place of its rows */
    size_t copied;    /* nodes that the block grows by */
    bool refused;
};

/* ---- a block in other terms ------------------------------------------------------------------ */

static uint32_t new_number(const struct merge *merge, uint32_t relation) {
    return merge->query ? relation : merge->numbers[relation];
}

/* An output with a query in it is not doubled: one copy might become a join, and the other not. */
static bool visit_column(void *arg, struct sql_expr *node) {
    struct merge *merge = arg;
    if (node->kind != SQL_EXPR_COLUMN) return true;
    node->column.relation = new_number(merge, node->column.relation);
    if (!merge->query || node->column.relation != merge->relation) return true;
    struct sql_expr *value = merge->query->outputs[node->column.index].expr;
    bool *seen = &merge->seen[node->column.index];
    size_t size = planner_size(value);
    merge->copied += size - 1;
    merge->refused |= size > PLANNER_SMALL_NODES || merge->copied > PLANNER_COPIED_NODES ||
                      (*seen && planner_has_query(value));
    merge->fills_nulls |= !planner_keeps_nulls(value);
    *seen = true;
    return !merge->refused;
}

static struct sql_expr *rewrite(struct merge *merge, const struct sql_expr *expr) {
    struct sql_expr *copy = sql_expr_copy(merge->arena, expr);
    if (!sql_expr_walk(copy, visit_column, merge) || !merge->query) return copy;
    return planner_substitute(merge->arena, copy, merge->relation, merge->query->outputs);
}

static void rewrite_list(struct merge *merge, struct sql_expr *const *list, uint32_t count,
                         struct sql_expr ***out, uint32_t *out_count) {
    for (uint32_t i = 0; i < count; i++) {
        ARENA_GROW(merge->arena, *out, *out_count);
        (*out)[(*out_count)++] = rewrite(merge, list[i]);
    }
}

/* What the query joins comes first: its conditions may guard those of the block from errors. */
static struct bound_from rewrite_from(struct merge *merge, const struct bound_from *from,
                                      bool nullable) {
    struct bound_from out = {0};
    bool home = false;
    for (uint32_t i = 0; merge->query && i < from->relation_count; i++)
        home |= from->relations[i] == merge->relation;
    if (home) out = merge->query->from;
    merge->nullable |= home && nullable;
    for (uint32_t i = 0; i < from->relation_count; i++) {
        if (home && from->relations[i] == merge->relation) continue;
        ARENA_GROW(merge->arena, out.relations, out.relation_count);
        out.relations[out.relation_count++] = new_number(merge, from->relations[i]);
    }
    for (uint32_t i = 0; i < from->join_count; i++) {
        const struct bound_join *old = from->joins[i];
        struct bound_join *join = ARENA_NEW(merge->arena, struct bound_join);
        join->full = old->full;
        join->left = rewrite_from(merge, &old->left, nullable || old->full);
        join->right = rewrite_from(merge, &old->right, true);
        rewrite_list(merge, old->on, old->on_count, &join->on, &join->on_count);
        ARENA_GROW(merge->arena, out.joins, out.join_count);
        out.joins[out.join_count++] = join;
    }
    rewrite_list(merge, from->conjuncts, from->conjunct_count, &out.conjuncts, &out.conjunct_count);
    return out;
}

static struct bound_select rewrite_block(struct merge *merge, const struct bound_select *select) {
    struct bound_select out = *select;
    out.from = rewrite_from(merge, &select->from, false);
    out.group_count = 0;
    rewrite_list(merge, select->groups, select->group_count, &out.groups, &out.group_count);
    if (select->having) out.having = rewrite(merge, select->having);
    out.outputs = arena_dup(merge->arena, out.outputs, sizeof(*out.outputs) * out.output_count);
    for (uint32_t i = 0; i < out.output_count; i++)
        out.outputs[i].expr = rewrite(merge, out.outputs[i].expr);
    return out;
}

void planner_renumber(struct arena *arena, struct bound_select *select) {
    relation_set kept = planner_from_relations(&select->from);
    uint32_t *numbers = ARENA_ARRAY(arena, uint32_t, select->relation_count), count = 0;
    struct bound_relation *relations =
        ARENA_ARRAY(arena, struct bound_relation, select->relation_count);
    for (uint32_t i = 0; i < select->relation_count; i++) {
        numbers[i] = count;
        if (kept >> i & 1) relations[count++] = select->relations[i];
    }
    *select = rewrite_block(&(struct merge){.arena = arena, .numbers = numbers}, select);
    select->relations = relations;
    select->relation_count = count;
}

/* ---- merging --------------------------------------------------------------------------------- */

/* Volatile calls would be made for other rows, and LATERAL waits for relations as they are. */
bool planner_may_renumber(const struct bound_select *select) {
    for (uint32_t i = 0; i < select->relation_count; i++) {
        const struct bound_relation *relation = &select->relations[i];
        if (relation->kind == BOUND_SET || relation->kind == BOUND_FUNCTION) return false;
        if (relation->kind == BOUND_SUBQUERY && relation->subquery->outer_count > 0) return false;
    }
    return select->relation_count > 0 && !select->fickle && select->lock_count == 0;
}

static bool is_plain(const struct bound_select *query) {
    bool plain = planner_may_renumber(query) && !query->grouped && !query->windowed &&
                 !query->distinct && query->order_count == 0 && !query->limit && !query->offset;
    for (uint32_t i = 0; i < query->output_count && plain; i++)
        plain = !planner_has_rows(query->outputs[i].expr);
    return plain;
}

/* Computed above an outer join, coalesce(x, 0) would not be NULL in the rows that this adds.
 * Not inlined: its blocks would lie in every frame of the recursion below. */
__attribute__((noinline)) static void merge_query(struct arena *arena, struct bound_select *select,
                                                  uint32_t relation,
                                                  const struct bound_select *query) {
    uint32_t count = select->relation_count + query->relation_count - 1;
    if (count > MERGED_RELATIONS_MAX) return;
    uint32_t *numbers = ARENA_ARRAY(arena, uint32_t, query->relation_count);
    for (uint32_t i = 0; i < query->relation_count; i++)
        numbers[i] = i == 0 ? relation : select->relation_count + i - 1;
    struct merge merge = {.arena = arena, .relation = relation, .numbers = numbers};
    struct bound_select renumbered = rewrite_block(&merge, query);
    struct bound_relation *relations = ARENA_ARRAY(arena, struct bound_relation, count);
    memcpy(relations, select->relations, sizeof(*relations) * select->relation_count);
    for (uint32_t i = 0; i < query->relation_count; i++)
        relations[new_number(&merge, i)] = query->relations[i];
    merge.query = &renumbered;
    merge.seen = ARENA_ARRAY(arena, bool, query->output_count + 1);
    struct bound_select merged = rewrite_block(&merge, select);
    if (merge.refused || (merge.nullable && merge.fills_nulls)) return;
    *select = merged;
    select->relations = relations;
    select->relation_count = count;
}

enum status planner_merge(struct arena *arena, struct bound_select *select,
                          struct sql_error *error) {
    uint32_t count = select->relation_count;
    /* Asked again and again for all rows of one query, a block had better keep these. */
    bool keeps = select->correlated && count == 1 && select->from.conjunct_count == 0;
    if (keeps || count > MERGED_RELATIONS_MAX || !planner_may_renumber(select)) return STATUS_OK;
    if (select->sets) return STATUS_OK; /* different keys could become equal expressions */
    TRY(sql_stack_check(error));
    for (uint32_t i = 0; i < count; i++) {
        const struct bound_select *own = planner_own_query(&select->relations[i]);
        if (!own || select->relations[i].marked || !is_plain(own)) continue;
        struct bound_select query = *own;
        TRY(planner_merge(arena, &query, error));
        merge_query(arena, select, i, &query);
        TRY(sql_arena_check(arena, error));
    }
    return STATUS_OK;
}
