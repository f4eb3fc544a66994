/* sql_gather.c - what of a finished plan runs where the rows are.
 *
 * A scan, and what filters and computes above it, moves below a GATHER if less travels then:
 * because of unused columns, a filter, a top-n sort, or an aggregate. Of the latter two a part
 * stays above, for what each range answers is true of its own rows only: the n best of all are
 * among the n best of each, and a count of all is the sum of the counts. A join moves with them if
 * its right rows are few enough to be sent to every range. */
#include "sql_gather.h"

#include "mem.h"
#include "sql_guards.h"
#include "sql_program.h"
#include "sql_switches.h"

/* ---- what can run elsewhere ------------------------------------------------------------------ */

/* With a table's row and nothing else at hand: no session, no clock, no other table. What is known
 * when the execution starts travels as a value. */
static bool travels(const struct sql_expr *expr) {
    if (sql_expr_is_runtime_constant(expr)) return true;
    if (!sql_expr_node_is_immutable(expr) || expr->kind == SQL_EXPR_SUBQUERY ||
        expr->kind == SQL_EXPR_QUANTIFIED)
        return false;
    for (uint32_t i = 0; i < expr->arg_count; i++)
        if (!travels(expr->args[i])) return false;
    return expr->kind != SQL_EXPR_AGGREGATE || expr->aggregate.filter == NULL ||
           travels(expr->aggregate.filter);
}

static bool all_travel(struct sql_expr *const *exprs, uint32_t count) {
    for (uint32_t i = 0; i < count; i++)
        if (!travels(exprs[i])) return false;
    return true;
}

static bool scan_travels(const struct sql_plan_scan *scan) {
    bool rows =
        scan->index == &scan->table->indexes[0] && scan->table->object.id < SQL_SYSTEM_TABLES;
    /* results cannot be merged */
    if (scan->ordered && sql_table_shards(scan->table) > 0) return false;
    return rows && !scan->points && !scan->for_write && scan->recheck == NULL &&
           scan->lookup == NULL && scan->limit == NULL &&
           (scan->filter == NULL || travels(scan->filter));
}

/* The right input may be anything: it runs at the gateway. Its size is an estimate, so there is
 * room for twice as many rows. */
static bool join_travels(const struct sql_plan *plan) {
    enum { NESTED_LOOP_ROWS_MAX = 64 };
    const struct sql_plan_join *join = &plan->join;
    double rows_max = join->key_count > 0 ? SQL_BROADCAST_ROWS_MAX / 2 : NESTED_LOOP_ROWS_MAX;
    return sql_join_is_by_left_row(join->kind) && plan->right->rows <= rows_max &&
           join->looked_up == 0 && !join->reuses_right &&
           all_travel(join->left_keys, join->key_count) &&
           all_travel(join->right_keys, join->key_count) &&
           (join->condition == NULL || travels(join->condition));
}

/* A scan, and operators above it that treat each row for itself. */
static bool plan_travels(const struct sql_plan *plan) {
    switch (plan->kind) {
    case SQL_PLAN_SCAN:
        return scan_travels(&plan->scan);
    case SQL_PLAN_FILTER:
        return travels(plan->filter) && plan_travels(plan->left) && !sql_plan_is_gate(plan);
    case SQL_PLAN_PROJECT:
        return all_travel(plan->project.exprs, plan->column_count) && plan_travels(plan->left);
    case SQL_PLAN_HASH_JOIN:
    case SQL_PLAN_NESTED_LOOP:
        return join_travels(plan) && plan_travels(plan->left);
    default:
        return false;
    }
}

/* Are there many rows of which it leaves some out? Where the key has bounds few are read, and these
 * are here sooner than a program is there. */
static bool saves_rows(const struct sql_plan *plan) {
    bool filters = false;
    for (; plan->kind != SQL_PLAN_SCAN; plan = plan->left)
        filters = filters || plan->kind == SQL_PLAN_FILTER;
    const struct sql_scan_bounds *bounds = &plan->scan.bounds;
    return (filters || plan->scan.filter != NULL) && bounds->equal_count == 0 &&
           bounds->low == NULL && bounds->high == NULL;
}

/* Results come shard by shard, but a table that got its shards by itself must keep the order of
 * insertion. `plan` travels. */
static bool loses_order(const struct sql_plan *plan) {
    while (plan->kind != SQL_PLAN_SCAN)
        plan = plan->left;
    return plan->scan.table->spread_shards > 0;
}

static struct sql_plan *put_below(struct arena *arena, enum sql_plan_kind kind,
                                  struct sql_plan *plan) {
    struct sql_plan *above = ARENA_NEW(arena, struct sql_plan);
    above->kind = kind;
    above->left = plan;
    above->columns = plan->columns;
    above->column_count = plan->column_count;
    above->rows = plan->rows;
    above->cost = plan->cost;
    return above;
}

static struct sql_plan *gather(struct arena *arena, struct sql_plan *plan) {
    return put_below(arena, SQL_PLAN_GATHER, plan);
}

/* `plan` is a sort of which only the first rows are wanted. Returns what takes its place. */
static struct sql_plan *gather_best(struct arena *arena, struct sql_plan *plan) {
    plan->left = gather(arena, arena_dup(arena, plan, sizeof *plan));
    return plan;
}

/* Whatever its bounds, a large scan is worth a program that drops rows or columns. Its size is
 * an estimate, so it goes on trial. `plan` travels. */
static struct sql_plan *gather_large(struct arena *arena, struct sql_plan *plan) {
    enum { LARGE_SCAN_COST = 50 }; /* about 5,000 rows */
    struct sql_plan *scan = plan;
    bool drops = false;
    for (; scan->kind != SQL_PLAN_SCAN; scan = scan->left)
        drops = drops || scan->kind == SQL_PLAN_FILTER;
    drops = drops || scan->scan.filter || scan->column_count < scan->scan.table->column_count;
    scan->scan.on_trial = drops && scan->cost > LARGE_SCAN_COST;
    return scan->scan.on_trial ? gather(arena, plan) : plan;
}

/* `scan` finds the rows of an UPDATE or DELETE. The ranges filter them only in those executions
 * that lock the rows afterwards, and test them again (sql_run.c). */
static struct sql_plan *gather_target(struct arena *arena, struct sql_plan *scan) {
    struct sql_plan_scan reading = scan->scan;
    reading.for_write = false;
    if (reading.clause || !reading.filter || !scan_travels(&reading) || loses_order(scan))
        return scan;
    scan->scan.on_trial = saves_rows(scan);
    return scan->scan.on_trial ? gather(arena, scan) : gather_large(arena, scan);
}

/* ---- aggregates ------------------------------------------------------------------------------ */

/* Can each range compute its share of all the node's groups and aggregates? */
static bool can_split(const struct sql_plan_aggregate *node) {
    struct sql_aggregate_split split;
    for (uint32_t i = 0; i < node->aggregate_count; i++) {
        const struct sql_expr *expr = node->aggregates[i];
        if (expr->aggregate.distinct || expr->aggregate.order_count > 0 ||
            !sql_aggregate_split(expr->aggregate.aggregate, &split))
            return false;
    }
    return all_travel(node->groups, node->group_count) &&
           all_travel(node->aggregates, node->aggregate_count);
}

static struct sql_expr *column_of(struct arena *arena, const struct sql_plan *plan,
                                  uint32_t index) {
    struct sql_expr *expr = ARENA_NEW(arena, struct sql_expr);
    expr->kind = SQL_EXPR_COLUMN;
    expr->type = plan->columns[index].type.type;
    expr->typmod = plan->columns[index].type.typmod;
    expr->column.index = index;
    expr->column.name = plan->columns[index].name;
    return expr;
}

/* Adds a column to `below`, whose `columns` have room for it: `function` of the arguments of the
 * aggregate `expr`, under its FILTER. Returns an expression that reads this column. */
static struct sql_expr *add_part(struct arena *arena, const struct sql_expr *expr,
                                 const struct sql_aggregate *function, struct sql_plan *below,
                                 struct sql_plan_column *columns) {
    struct sql_expr *part = arena_dup(arena, expr, sizeof *expr);
    part->aggregate.aggregate = function;
    if (function != expr->aggregate.aggregate) part->type = function->result;
    columns[below->column_count] = (struct sql_plan_column){.type = SQL_TYPED(part->type)};
    below->aggregate.aggregates[below->aggregate.aggregate_count++] = part;
    return column_of(arena, below, below->column_count++);
}

/* The parts of one aggregate become columns of `below`; returns what folds them. */
static struct sql_expr *split_aggregate(struct arena *arena, const struct sql_expr *expr,
                                        struct sql_plan *below, struct sql_plan_column *columns) {
    struct sql_aggregate_split split;
    (void)sql_aggregate_split(expr->aggregate.aggregate, &split);
    struct sql_expr *merge = arena_dup(arena, expr, sizeof *expr);
    merge->aggregate.aggregate = split.merge;
    merge->aggregate.filter = NULL;
    merge->aggregate.star = false;
    merge->arg_count = split.part_count;
    merge->args = ARENA_ARRAY(arena, struct sql_expr *, split.part_count);
    for (uint32_t i = 0; i < split.part_count; i++)
        merge->args[i] = add_part(arena, expr, split.parts[i], below, columns);
    return merge;
}

/* The ranges group their rows, and the plan's own node groups what they answer. */
static struct sql_plan *gather_groups(struct arena *arena, struct sql_plan *plan) {
    struct sql_plan_aggregate *node = &plan->aggregate;
    uint32_t most = node->group_count + SQL_SPLIT_PARTS * node->aggregate_count;
    struct sql_plan *below = arena_dup(arena, plan, sizeof *plan);
    struct sql_plan_column *columns = ARENA_ARRAY(arena, struct sql_plan_column, most + 1);
    memcpy(columns, plan->columns, node->group_count * sizeof *columns);
    below->columns = columns;
    below->column_count = node->group_count;
    below->aggregate.aggregates = ARENA_ARRAY(arena, struct sql_expr *, most + 1);
    below->aggregate.aggregate_count = 0;
    struct sql_expr **groups = ARENA_ARRAY(arena, struct sql_expr *, node->group_count + 1);
    struct sql_expr **merges = ARENA_ARRAY(arena, struct sql_expr *, node->aggregate_count + 1);
    for (uint32_t i = 0; i < node->group_count; i++)
        groups[i] = column_of(arena, below, i);
    for (uint32_t i = 0; i < node->aggregate_count; i++)
        merges[i] = split_aggregate(arena, node->aggregates[i], below, columns);
    node->groups = groups;
    node->aggregates = merges;
    plan->left = gather(arena, below);
    return plan;
}

/* ---- joins ----------------------------------------------------------------------------------- */

static struct sql_plan *descend(struct arena *arena, struct sql_plan *plan, bool broadcasts);

/* In a plan that travels, only a join has a right input. */
static bool has_join(const struct sql_plan *plan) {
    return plan != NULL && (plan->right != NULL || has_join(plan->left));
}

/* The rows that cross the network if `plan` runs at the ranges: its result, and the right rows of
 * its joins once for each page of the scan. A top-n sort has few. */
static double rows_sent(const struct sql_plan *plan, double pages) {
    double rows = plan->kind == SQL_PLAN_SORT ? 0 : plan->rows;
    for (; plan; plan = plan->left)
        if (plan->right) rows += pages * plan->right->rows;
    return rows;
}

/* Is a GATHER above `plan` clearly better than one below its joins, and about as good as any
 * between them? Not if the first rows may be enough, because a page reads many. */
static bool broadcast_pays(const struct sql_plan *plan) {
    enum { PAGE_COST = 160 /* an average page has 16,000 rows */, MARGIN_ROWS = 100 };
    const struct sql_plan *scan = plan;
    while (scan->left)
        scan = scan->left;
    double pages = 2 + scan->cost / PAGE_COST, sent = rows_sent(plan, pages);
    for (; plan != scan; plan = plan->left) {
        double margin = has_join(plan->left) ? MARGIN_ROWS : -MARGIN_ROWS;
        if (plan->right && sent > rows_sent(plan->left, pages) + margin) return false;
    }
    return scan->scan.demand != SQL_DEMAND_SOME;
}

/* A copy of `plan` with a BROADCAST below each join. The scan keeps a GATHER of its own, in case
 * the joins have to run at the gateway after all. */
static struct sql_plan *add_broadcasts(struct arena *arena, struct sql_plan *plan) {
    struct sql_plan *top = NULL, **link = &top;
    for (; has_join(plan); plan = plan->left) {
        struct sql_plan *copy = *link = arena_dup(arena, plan, sizeof *plan);
        if (plan->right)
            copy->right = put_below(arena, SQL_PLAN_BROADCAST, descend(arena, plan->right, true));
        link = &copy->left;
    }
    struct sql_plan *scan = *link = descend(arena, arena_dup(arena, plan, sizeof *plan), true);
    while (scan->left)
        scan = scan->left;
    scan->scan.for_join = !saves_rows(plan);
    scan->scan.on_trial = false; /* the GATHER above the joins could not follow a trial */
    return top;
}

/* ---- the tree -------------------------------------------------------------------------------- */

/* Tells each scan and lookup whether it will be read to its end. */
static void mark_demand(struct sql_plan *plan, enum sql_demand demand) {
    for (; plan; plan = plan->left) {
        enum sql_plan_kind kind = plan->kind;
        if (kind == SQL_PLAN_SCAN) plan->scan.demand = demand;
        if (sql_plan_is_batched_lookup(plan)) plan->join.demand = demand;
        if (sql_plan_writes(kind) || (kind == SQL_PLAN_SORT && plan->sort.presorted.count == 0) ||
            (kind == SQL_PLAN_AGGREGATE && plan->aggregate.presorted.count == 0))
            demand = SQL_DEMAND_ALL;
        if (kind == SQL_PLAN_LIMIT || (kind == SQL_PLAN_SORT && plan->sort.has_prefix))
            demand = SQL_DEMAND_SOME;
        if (kind == SQL_PLAN_HASH_JOIN && plan->join.looked_up == 0)
            mark_demand(plan->right, SQL_DEMAND_ALL);
        else
            mark_demand(plan->right, kind == SQL_PLAN_APPLY ? SQL_DEMAND_SOME : demand);
    }
}

/* Once, however many read it. */
static void descend_shared(struct arena *arena, struct sql_shared *shared, bool broadcasts) {
    if (shared->gathered) return;
    shared->gathered = true;
    mark_demand(shared->first, SQL_DEMAND_SOME);
    mark_demand(shared->step, SQL_DEMAND_SOME);
    shared->first = descend(arena, shared->first, broadcasts);
    shared->step = descend(arena, shared->step, broadcasts);
}

/* Can the ranges compute their shares of an aggregate or a top-n sort? */
static bool has_shares(const struct sql_plan *plan) {
    if (plan->kind == SQL_PLAN_SORT) return plan->sort.limit != NULL && plan_travels(plan->left);
    return plan->kind == SQL_PLAN_AGGREGATE && plan->aggregate.presorted.count == 0 &&
           plan_travels(plan->left) && can_split(&plan->aggregate);
}

static struct sql_plan *descend(struct arena *arena, struct sql_plan *plan, bool broadcasts) {
    if (plan == NULL || plan->kind == SQL_PLAN_LOCK) return plan; /* who locks rows wants few */
    if (plan->kind == SQL_PLAN_SHARED) descend_shared(arena, plan->shared.query, broadcasts);
    if (plan->kind == SQL_PLAN_SCAN && plan->scan.for_write) return gather_target(arena, plan);
    bool joins = has_join(plan);
    if (has_shares(plan) && (!joins || (broadcasts && broadcast_pays(plan)))) {
        if (joins) plan = add_broadcasts(arena, plan);
        return plan->kind == SQL_PLAN_SORT ? gather_best(arena, plan) : gather_groups(arena, plan);
    }
    /* A select list may make more of a row than it was. */
    if (plan->kind != SQL_PLAN_PROJECT && plan_travels(plan) && !loses_order(plan)) {
        if (!joins) return saves_rows(plan) ? gather(arena, plan) : gather_large(arena, plan);
        if (broadcasts && broadcast_pays(plan)) return gather(arena, add_broadcasts(arena, plan));
    }
    /* A FALLBACK could not charge its first plan for what the ranges read. */
    if (plan->kind != SQL_PLAN_FALLBACK) plan->left = descend(arena, plan->left, broadcasts);
    plan->right = descend(arena, plan->right, broadcasts);
    return plan;
}

struct sql_plan *sql_gather(struct arena *arena, const struct bound_statement *statement,
                            struct sql_plan *plan) {
    if (!sql_switch_is_on(statement->switches_off, SQL_SWITCH_RANGE_PUSHDOWN)) return plan;
    bool broadcasts = sql_switch_is_on(statement->switches_off, SQL_SWITCH_BROADCAST_JOIN);
    for (uint32_t i = 0; i < statement->subquery_count; i++) {
        struct sql_subquery *subquery = statement->subqueries[i];
        if (subquery->joined) continue;
        struct sql_plan *copy = arena_dup(arena, subquery->plan, sizeof *copy);
        mark_demand(copy, SQL_DEMAND_SOME);
        subquery->plan = descend(arena, copy, broadcasts);
    }
    mark_demand(plan, SQL_DEMAND_CLIENT);
    return descend(arena, plan, broadcasts);
}
