/* sql_planner_access.c - through which index a table is read.
 *
 * Each index is tried as if there were no other: what the conditions leave of it, whether its
 * entries have all that is wanted, whether it gives the order that the query asks for. The cheapest
 * one stays (Selinger et al. 1979: access path selection, with "interesting orders" of the whole
 * block alone).
 *
 * Invariants
 *  1. The bounds let through every row that the conditions do; what they do not express exactly
 *     stays a filter.
 *  2. An index is read only if it has an entry for every row that the query could return.
 *  3. Rows are left unread only if the entries have every column that is needed.
 *  4. Of the indexes that may be read, the one with the lowest estimated cost is.
 *     prefer_expiry_index makes the one exception. */
#include "sql_planner_internal.h"
#include "sql_selectivity_internal.h"
#include "sql_spans.h"

/* ---- what an index is over ------------------------------------------------------------------- */

static bool set_relation(void *relation, struct sql_expr *node) {
    if (node->kind == SQL_EXPR_COLUMN) node->column.relation = *(uint32_t *)relation;
    return true;
}

/* An expression over the table's columns, said of one relation. */
static struct sql_expr *of_relation(struct planner *planner, const struct sql_expr *expr,
                                    uint32_t relation) {
    struct sql_expr *copy = sql_expr_copy(planner->arena, expr);
    (void)sql_expr_walk(copy, set_relation, &relation);
    return copy;
}

static struct sql_expr *column_of(struct planner *planner, uint32_t relation, uint32_t column) {
    const struct sql_table_column *of =
        &planner->select->relations[relation].table->columns[column];
    struct sql_expr *expr = ARENA_NEW(planner->arena, struct sql_expr);
    *expr = (struct sql_expr){
        .kind = SQL_EXPR_COLUMN, .type = of->type.type, .typmod = of->type.typmod};
    expr->column.relation = relation;
    expr->column.index = column;
    expr->column.name = of->name;
    return expr;
}

static const struct sql_expr **indexed_exprs(struct planner *planner, uint32_t relation,
                                             const struct sql_index *index) {
    const struct sql_expr **exprs =
        ARENA_ARRAY(planner->arena, const struct sql_expr *, index->column_count);
    for (uint32_t i = 0; i < index->column_count; i++) {
        const struct sql_index_column *column = &index->columns[i];
        exprs[i] = column->bound != NULL
                       ? sql_expr_strip_widening(of_relation(planner, column->bound, relation))
                       : column_of(planner, relation, column->column);
    }
    return exprs;
}

/* ---- partial indexes ------------------------------------------------------------------------- */

/* Is `wanted` true of every row of which `known` is? `x > 7` implies `x > 5`. */
static bool implies(const struct sql_expr *known, const struct sql_expr *wanted) {
    return sql_expr_implies(known, wanted);
}

/* Do the conditions let through only rows that the index has? Those that say exactly what
 * `predicate` does need no test any more: they are taken. */
static bool has_all_rows(struct planner *planner, struct access *access,
                         const struct sql_expr *predicate) {
    if (predicate->kind == SQL_EXPR_AND) {
        for (uint32_t i = 0; i < predicate->arg_count; i++) {
            if (!has_all_rows(planner, access, predicate->args[i])) return false;
        }
        return true;
    }
    for (uint32_t i = 0; i < planner->conjunct_count; i++) {
        const struct conjunct *conjunct = &planner->conjuncts[i];
        if (conjunct->used || !implies(conjunct->expr, predicate)) continue;
        access->taken[i] = sql_expr_equal(conjunct->expr, predicate);
        return true;
    }
    return false;
}

/* ---- index only ------------------------------------------------------------------------------ */

bool planner_index_has(const struct sql_table *table, const struct sql_index *index,
                       uint32_t column) {
    for (uint32_t i = 0; i < index->column_count; i++) {
        if (index->columns[i].expression == NULL && index->columns[i].column == column) return true;
    }
    for (uint32_t i = 0; i < index->included_count; i++) {
        if (index->included[i] == column) return true;
    }
    for (uint32_t i = 0; i < table->key_count; i++) {
        if (table->key[i] == column) return true;
    }
    return false;
}

/* Which columns are asked for when the bounds have taken their conditions. */
static bool *needed_columns(struct planner *planner, const struct access *access) {
    bool *above = planner->needed[access->relation];
    uint32_t count = planner->select->relations[access->relation].column_count;
    planner->needed[access->relation] = arena_dup(planner->arena, above, sizeof(*above) * count);
    for (uint32_t i = 0; i < planner->conjunct_count; i++) {
        const struct conjunct *conjunct = &planner->conjuncts[i];
        bool mine = (conjunct->relations >> access->relation & 1) != 0;
        if (mine && !conjunct->used && !access->taken[i]) planner_need(planner, conjunct->expr);
    }
    bool *needed = planner->needed[access->relation];
    planner->needed[access->relation] = above;
    return needed;
}

/* Do the entries have every column that is needed? */
static bool is_covered(const struct sql_table *table, const struct access *access) {
    for (uint32_t c = 0; c < table->column_count; c++) {
        if (access->needed[c] && !planner_index_has(table, access->index, c)) return false;
    }
    return true;
}

/* ---- order ----------------------------------------------------------------------------------- */

/* Is it that of the block's result, but for filters? */
static bool order_matters(const struct bound_select *select) {
    return select->order_count > 0 && select->relation_count == 1 && !select->grouped &&
           !select->windowed && !select->distinct;
}

/* Entries are in the order of the index's columns, then of the table's key. */
struct ordering {
    const struct sql_expr *expr;
    bool fixed; /* to one value: in any order */
    bool descending, nulls_first, not_null;
};

/* `= ANY` has one array for many values. */
static bool is_one_value(const struct sql_key_values *list, const struct sql_expr *indexed) {
    return list->count == 1 &&
           sql_type_is_array(list->values[0]->type) == sql_type_is_array(indexed->type);
}

static uint32_t orderings(struct planner *planner, const struct access *access,
                          struct ordering **out) {
    const struct sql_table *table = planner->select->relations[access->relation].table;
    const struct sql_index *index = access->index;
    const struct sql_scan_bounds *bounds = &access->bounds;
    uint32_t bounded = bounds->equal_count + (bounds->low || bounds->high || bounds->not_null);
    bool rows = index == &table->indexes[0];
    uint32_t count = 0;
    *out = ARENA_ARRAY(planner->arena, struct ordering, index->column_count + table->key_count);
    for (uint32_t i = 0; i < index->column_count; i++) {
        const struct sql_index_column *column = &index->columns[i];
        (*out)[count++] =
            (struct ordering){.expr = access->indexed[i],
                              .fixed = i < access->bounds.equal_count &&
                                       is_one_value(&access->bounds.equal[i], access->indexed[i]),
                              .descending = column->descending,
                              .nulls_first = column->nulls_first,
                              .not_null = i < bounded || (column->expression == NULL &&
                                                          table->columns[column->column].not_null)};
    }
    for (uint32_t i = 0; !rows && i < table->key_count; i++) {
        (*out)[count++] = (struct ordering){
            .expr = column_of(planner, access->relation, table->key[i]), .not_null = true};
    }
    return count;
}

static bool is_fixed(const struct ordering *list, uint32_t count, const struct sql_expr *expr) {
    for (uint32_t i = 0; i < count; i++) {
        if (list[i].fixed && sql_expr_equal(list[i].expr, expr)) return true;
    }
    return false;
}

/* Does the index give the block's order, forwards or backwards? */
static bool is_sorted(struct planner *planner, const struct access *access, bool *reverse) {
    const struct bound_select *select = planner->select;
    struct ordering *list;
    uint32_t count = orderings(planner, access, &list);
    uint32_t at = 0;
    bool directed = false;
    for (uint32_t i = 0; i < select->order_count; i++) {
        const struct sql_sort_key *sort = &select->order[i];
        const struct sql_expr *expr = sql_expr_strip_widening(select->outputs[sort->column].expr);
        if (expr->kind == SQL_EXPR_CONST || is_fixed(list, count, expr)) continue;
        while (at < count && list[at].fixed)
            at++;
        if (at == count) return true; /* one row at most for what is fixed so far */
        if (!sql_expr_equal(list[at].expr, expr)) return false;
        bool backwards = sort->descending != list[at].descending;
        bool nulls_fit = (sort->nulls_first != list[at].nulls_first) == backwards;
        if (!list[at].not_null && !nulls_fit) return false;
        if (directed && backwards != *reverse) return false;
        directed = true;
        *reverse = backwards;
        if (++at == count) return true; /* nothing is left to be ordered */
    }
    return true;
}

/* Is the column behind the equalities one whose NULLs nobody wants? Takes its IS NOT NULL. */
static bool may_skip_nulls(const struct planner *planner, struct access *access) {
    const struct sql_scan_bounds *bounds = &access->bounds;
    if (bounds->low || bounds->high || bounds->equal_count == access->index->column_count)
        return false;
    if (sql_spans_may_widen(access->index, bounds)) return false;
    const struct sql_expr *indexed = access->indexed[bounds->equal_count];
    bool stored = planner->select->relations[access->relation].table->object.id < SQL_SYSTEM_TABLES;
    bool nullable = stored && access->index->id != SQL_PRIMARY_INDEX_ID;
    for (uint32_t i = 0; nullable && i < planner->conjunct_count; i++) {
        const struct sql_expr *expr = planner->conjuncts[i].expr;
        if (expr->kind != SQL_EXPR_IS_NULL || !expr->negated ||
            !planner_is_available(planner, access, i))
            continue;
        access->taken[i] = sql_expr_equal(expr->args[0], indexed);
        if (access->taken[i]) return true;
    }
    return planner->skips_nulls &&
           sql_expr_equal(indexed, sql_expr_strip_widening(planner->select->outputs[0].expr));
}

/* ---- the choice ------------------------------------------------------------------------------ */

/* The conditions that the bounds express, to be tested on the latest version of a row. */
static struct sql_expr *recheck(struct planner *planner, const struct access *access,
                                const struct planned *scan) {
    struct sql_expr **list =
        ARENA_ARRAY(planner->arena, struct sql_expr *, planner->conjunct_count);
    uint32_t count = 0;
    for (uint32_t i = 0; i < planner->conjunct_count; i++) {
        if (access->taken[i])
            list[count++] = planner_remap(planner, planner->conjuncts[i].expr, scan);
    }
    return planner_conjunction(planner, list, count);
}

/* The conditions on this table alone that the bounds leave to a filter. */
static struct sql_expr *left_over(struct planner *planner, const struct access *access) {
    struct sql_expr **list =
        ARENA_ARRAY(planner->arena, struct sql_expr *, planner->conjunct_count);
    uint32_t count = 0;
    for (uint32_t i = 0; i < planner->conjunct_count; i++) {
        if (planner_is_available(planner, access, i)) list[count++] = planner->conjuncts[i].expr;
    }
    return planner_conjunction(planner, list, count);
}

/* One way to the rows; after try_index also its scan, but for the columns, and what it costs. */
struct candidate {
    struct access access;
    struct planned scan;
    double cost;
};

static struct candidate candidate_of(struct planner *planner, uint32_t relation,
                                     const struct sql_index *index) {
    bool *taken = ARENA_ARRAY(planner->arena, bool, planner->conjunct_count);
    return (struct candidate){.access = {.relation = relation, .index = index, .taken = taken}};
}

/* The switches leave alone the system tables, whose indexes are their only fast path. */
static bool may_use(const struct planner *planner, uint32_t relation, enum sql_switch way) {
    return planner->select->relations[relation].table->object.id >= SQL_SYSTEM_TABLES ||
           planner_may(planner, way);
}

/* With the sort that it needs, or only up to the LIMIT. */
static double cost_in_block(struct planner *planner, const struct access *access,
                            const struct planned *scan) {
    const struct bound_select *select = planner->select;
    if (!order_matters(select) && !planner->any_first_rows) return scan->plan->cost;
    bool sorts = !scan->sorted && !planner->any_first_rows;
    bool avoided = sorts && (planner->wants_order || !planner_may(planner, SQL_SWITCH_SORT));
    return planner_ordered_cost(scan->plan, left_over(planner, access), !sorts, select) +
           (avoided ? PLANNER_DISABLED_COST : 0);
}

static void try_index(struct planner *planner, struct candidate *candidate, bool for_write) {
    struct access *access = &candidate->access;
    const struct bound_relation *relation = &planner->select->relations[access->relation];
    struct planned out = {.relations = (relation_set)1 << access->relation};
    out.plan = planner_node(planner, SQL_PLAN_SCAN, NULL, NULL);
    struct sql_plan_scan *scan = &out.plan->scan;
    access->indexed = indexed_exprs(planner, access->relation, access->index);
    bool as_index = may_use(planner, access->relation, SQL_SWITCH_INDEXSCAN);
    if (as_index) planner_find_bounds(planner, access);
    access->bounds.not_null = as_index && may_skip_nulls(planner, access);
    (void)planner_pass(planner);
    access->needed = needed_columns(planner, access);
    scan->table = relation->table;
    scan->index = access->index;
    scan->name = relation->name;
    scan->for_write = for_write;
    scan->pace = arena_pace(planner->arena);
    scan->bounds = access->bounds;
    scan->points = access->index->unique &&
                   access->bounds.equal_count == access->index->column_count &&
                   !sql_spans_may_widen(access->index, &access->bounds);
    for (uint32_t i = 0; i < access->bounds.equal_count; i++) /* NULLs are not unique */
        scan->points &= !access->bounds.equal[i].is_null;
    scan->index_only = access->index != &relation->table->indexes[0] && !for_write &&
                       is_covered(relation->table, access) &&
                       may_use(planner, access->relation, SQL_SWITCH_INDEXONLYSCAN);
    if (as_index && order_matters(planner->select))
        out.sorted = is_sorted(planner, access, &scan->reverse);
    if (!out.sorted) scan->reverse = false;
    scan->ordered = out.sorted;
    scan->discouraged = !may_use(planner, access->relation, SQL_SWITCH_SEQSCAN);
    planner_estimate(out.plan);
    candidate->scan = out;
    candidate->cost = cost_in_block(planner, access, &out);
}

/* Puts `index` in the place of `best`, if it may be read and is cheaper. */
static void consider_index(struct planner *planner, const struct sql_index *index, bool for_write,
                           struct candidate *best) {
    uint32_t relation = best->access.relation;
    if (index->state != SQL_PUBLIC) return;
    struct candidate other = candidate_of(planner, relation, index);
    if (index->bound_predicate != NULL &&
        !has_all_rows(planner, &other.access,
                      of_relation(planner, index->bound_predicate, relation)))
        return;
    try_index(planner, &other, for_write);
    if (other.cost < best->cost) *best = other;
}

/* The same for an inverted index. */
static void consider_inverted(struct planner *planner, const struct sql_index *index,
                              struct candidate *best) {
    uint32_t relation = best->access.relation;
    if (index->method != SQL_GIN || index->state != SQL_PUBLIC) return;
    struct candidate other = candidate_of(planner, relation, index);
    other.access.needed = needed_columns(planner, &other.access); /* also by the recheck */
    if (index->bound_predicate != NULL &&
        !has_all_rows(planner, &other.access,
                      of_relation(planner, index->bound_predicate, relation)))
        return;
    other.access.indexed = indexed_exprs(planner, relation, index);
    if (!planner_find_search(planner, &other.access)) return;
    const struct sql_plan_scan *known = &best->scan.plan->scan;
    struct sql_plan *plan = planner_node(planner, SQL_PLAN_SCAN, NULL, NULL);
    plan->scan = (struct sql_plan_scan){.table = known->table,
                                        .index = index,
                                        .name = known->name,
                                        .for_write = known->for_write,
                                        .pace = known->pace,
                                        .bounds = other.access.bounds};
    planner_estimate(plan);
    other.scan = (struct planned){.plan = plan, .relations = best->scan.relations};
    other.cost =
        planner->any_first_rows ? plan->cost : cost_in_block(planner, &other.access, &other.scan);
    if (other.cost < best->cost) *best = other;
}

/* DELETE ... WHERE expires < now() seems to match every row once the statistics are older than the
 * rows, although earlier runs have left only a few. If it does match all, the index adds little to
 * the cost of writing them. So it is preferred to a scan of the table. */
static void prefer_expiry_index(struct planner *planner, struct candidate *best) {
    const struct sql_table *table = best->scan.plan->scan.table;
    if (best->access.index != &table->indexes[0] || planner->select->relation_count > 1 ||
        planner->conjunct_count != 1 || best->access.taken[0])
        return;
    for (uint32_t i = 1; i < table->index_count; i++) {
        const struct sql_index *index = &table->indexes[i];
        if (index->method == SQL_GIN || index->state != SQL_PUBLIC || index->bound_predicate)
            continue;
        struct candidate other = candidate_of(planner, best->access.relation, index);
        try_index(planner, &other, true);
        if (!other.access.taken[0] || !selectivity_ends_beyond_histogram(&other.scan.plan->scan))
            continue;
        *best = other;
        return;
    }
}

/* The needed columns in the table's order. */
static void scan_columns(struct planner *planner, uint32_t relation, struct planned *out) {
    const struct bound_relation *bound = &planner->select->relations[relation];
    uint32_t *indexes = ARENA_ARRAY(planner->arena, uint32_t, bound->column_count + 1);
    struct sql_plan_column *columns =
        ARENA_ARRAY(planner->arena, struct sql_plan_column, bound->column_count + 1);
    out->layout = ARENA_ARRAY(planner->arena, struct layout_column, bound->column_count + 1);
    uint32_t count = 0;
    for (uint32_t i = 0; i < bound->column_count; i++) {
        if (!planner->needed[relation][i]) continue;
        columns[count] = (struct sql_plan_column){
            .type = bound->columns[i].type, .name = bound->columns[i].name, .origin = bound->name};
        out->layout[count] = (struct layout_column){relation, i};
        indexes[count++] = i;
    }
    out->plan->columns = columns;
    out->plan->column_count = count;
    out->plan->scan.columns = indexes;
}

struct planned planner_scan(struct planner *planner, uint32_t relation, bool for_write) {
    const struct sql_table *table = planner->select->relations[relation].table;
    struct candidate best = candidate_of(planner, relation, &table->indexes[0]);
    try_index(planner, &best, for_write);
    uint32_t usable = may_use(planner, relation, SQL_SWITCH_INDEXSCAN) ? table->index_count : 1;
    for (uint32_t i = 1; i < usable && planner_pass(planner); i++)
        if (table->indexes[i].method != SQL_GIN)
            consider_index(planner, &table->indexes[i], for_write, &best);
    for (uint32_t i = 1; i < table->index_count && planner_may(planner, SQL_SWITCH_BITMAPSCAN); i++)
        consider_inverted(planner, &table->indexes[i], &best);
    if (for_write && usable > 1) prefer_expiry_index(planner, &best);
    struct planned out = best.scan;
    (void)planner_step(planner, (size_t)table->column_count * table->index_count);
    planner->needed[relation] = best.access.needed;
    scan_columns(planner, relation, &out);
    out.plan->scan.skips_locked = (planner->loose >> relation & 1) != 0;
    /* A sequence changes outside of transactions, even by the reader's own nextval. */
    out.plan->scan.loose = out.plan->scan.skips_locked || table->object.kind == AST_SEQUENCE;
    if ((for_write && best.access.index != &table->indexes[0]) || best.access.bounds.search != NULL)
        out.plan->scan.recheck = recheck(planner, &best.access, &out);
    for (uint32_t i = 0; i < planner->conjunct_count; i++)
        planner->conjuncts[i].used |= best.access.taken[i];
    return out;
}
