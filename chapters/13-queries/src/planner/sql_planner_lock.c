/* sql_planner_lock.c - a query whose rows are locked: FOR UPDATE.
 *
 * The stack, from below: joins and filters, SORT, LOCK for each table, LIMIT, PROJECT. Rows are
 * locked when it is known that they are wanted, not before; and as a row may have changed until
 * then, what is computed from it is computed above. */
#include "sql_planner_internal.h"
#include "sql_row_version.h"

/* The same over the columns of one table's rows, where they are in the input. */
static void find_columns(struct planner *planner, const struct planned *input, uint32_t relation,
                         struct sql_plan_lock *lock) {
    const struct sql_table *table = lock->table;
    uint32_t *columns = ARENA_ARRAY(planner->arena, uint32_t, table->column_count);
    uint32_t *places = ARENA_ARRAY(planner->arena, uint32_t, table->column_count);
    uint32_t *key = ARENA_ARRAY(planner->arena, uint32_t, table->key_count);
    for (uint32_t i = 0; i < input->plan->column_count; i++) {
        const struct layout_column *column = &input->layout[i];
        if (column->relation != relation) continue;
        for (uint32_t k = 0; k < table->key_count; k++)
            if (table->key[k] == column->index) key[k] = i;
        columns[lock->column_count] = column->index;
        places[lock->column_count++] = i;
    }
    lock->columns = columns;
    lock->places = places;
    lock->key = key;
}

/* ORDER BY is how clients avoid deadlocks. But rows that are locked together are locked range by
 * range, and with hash shards that is no order at all. */
static bool must_lock_one_by_one(const struct bound_select *select,
                                 const struct bound_lock *bound) {
    return select->order_count > 0 && bound->wait == AST_LOCK_WAIT &&
           sql_table_shards(select->relations[bound->relation].table) > 0;
}

static struct sql_plan *lock_node(struct planner *planner, const struct planned *input,
                                  struct sql_plan *below, const struct bound_lock *bound,
                                  struct sql_expr *filter) {
    struct sql_plan *plan = planner_node(planner, SQL_PLAN_LOCK, below, NULL);
    plan->lock = (struct sql_plan_lock){.table = planner->select->relations[bound->relation].table,
                                        .clause = bound,
                                        .wait = bound->wait,
                                        .one_by_one = must_lock_one_by_one(planner->select, bound),
                                        .filter = filter};
    find_columns(planner, input, bound->relation, &plan->lock);
    plan->columns = below->columns;
    plan->column_count = below->column_count;
    planner_estimate(plan);
    return plan;
}

/* Does the outer join keep the rows of a locked table? */
static bool keeps_locked(const struct bound_select *select, const struct bound_join *join) {
    relation_set kept = planner_from_relations(&join->left);
    for (uint32_t i = 0; i < select->lock_count; i++)
        if (kept & (relation_set)1 << select->locks[i].relation) return true;
    return false;
}

/* The relations that a locked row may no longer join with once it has changed. */
static relation_set may_become_null(const struct bound_select *select,
                                    const struct bound_from *from) {
    relation_set relations = 0;
    for (uint32_t i = 0; i < from->join_count; i++) {
        const struct bound_join *join = from->joins[i];
        if (keeps_locked(select, join))
            relations |=
                planner_from_relations(&join->right) | may_become_null(select, &join->left);
    }
    return relations;
}

/* A key stays, because the statement is restarted if it changes (sql_moves.h). */
static bool stays_as_read(void *block, struct sql_expr *node) {
    const struct bound_select *select = block;
    if (node->kind == SQL_EXPR_COLUMN && select->lock_count > 0 &&
        (may_become_null(select, &select->from) & (relation_set)1 << node->column.relation))
        return false;
    for (uint32_t i = 0; node->kind == SQL_EXPR_COLUMN && i < select->lock_count; i++) {
        if (select->locks[i].relation != node->column.relation) continue;
        const struct sql_table *table = select->relations[node->column.relation].table;
        for (uint32_t k = 0; k < table->key_count; k++)
            if (table->key[k] == node->column.index) return true;
        return false;
    }
    return true;
}

bool planner_must_retest(const struct planner *planner, struct sql_expr *expr) {
    return !sql_expr_walk(expr, stays_as_read, (void *)planner->select);
}

static bool is_not_joined(void *arg, struct sql_expr *node) {
    (void)arg;
    return node->kind != SQL_EXPR_SUBQUERY || !node->subquery->joined;
}

/* The conjunction over the input's columns. A query that became a join cannot be asked, and need
 * not be. */
static struct sql_expr *conditions(struct planner *planner, struct sql_expr *const *conjuncts,
                                   uint32_t count, const struct planned *input) {
    struct planner *parts = planner_below(planner);
    for (uint32_t i = 0; i < count; i++)
        planner_add_folded(parts, planner_remap(planner, conjuncts[i], input));
    struct sql_expr **list =
        ARENA_ARRAY(planner->arena, struct sql_expr *, parts->conjunct_count + 1);
    uint32_t kept = 0;
    for (uint32_t i = 0; i < parts->conjunct_count; i++) {
        struct sql_expr *part = parts->conjuncts[i].expr;
        if (sql_expr_walk(part, is_not_joined, NULL)) list[kept++] = part;
    }
    return planner_conjunction(planner, list, kept);
}

/* What a changed row is tested against. Collected first, because planning rearranges the joins. */
struct retest {
    struct sql_expr **conjuncts; /* true of each row as it is in the end */
    uint32_t conjunct_count;
    struct retest_join {
        struct sql_expr **on;
        uint32_t on_count;
        relation_set nullable;
    } * joins; /* innermost first */
    uint32_t join_count;
};

static void collect_retest(struct planner *planner, const struct bound_from *from,
                           struct retest *retest) {
    for (uint32_t i = 0; i < from->conjunct_count; i++) {
        planner_need(planner, from->conjuncts[i]);
        ARENA_GROW(planner->arena, retest->conjuncts, retest->conjunct_count);
        retest->conjuncts[retest->conjunct_count++] = from->conjuncts[i];
    }
    for (uint32_t i = 0; i < from->join_count; i++) {
        const struct bound_join *join = from->joins[i];
        if (!keeps_locked(planner->select, join)) continue;
        collect_retest(planner, &join->left, retest);
        for (uint32_t c = 0; c < join->on_count; c++)
            planner_need(planner, join->on[c]);
        ARENA_GROW(planner->arena, retest->joins, retest->join_count);
        retest->joins[retest->join_count++] =
            (struct retest_join){join->on, join->on_count, planner_from_relations(&join->right)};
    }
}

static struct sql_plan_rejoin plan_rejoin(struct planner *planner, const struct retest_join *join,
                                          const struct planned *input) {
    uint32_t *nullable = ARENA_ARRAY(planner->arena, uint32_t, input->plan->column_count);
    uint32_t count = 0;
    for (uint32_t i = 0; i < input->plan->column_count; i++)
        if (join->nullable & (relation_set)1 << input->layout[i].relation) nullable[count++] = i;
    return (struct sql_plan_rejoin){conditions(planner, join->on, join->on_count, input), nullable,
                                    count};
}

static void mark_columns(const struct sql_expr *expr, uint32_t relation, bool *marks) {
    if (expr->kind == SQL_EXPR_COLUMN && expr->column.relation == relation)
        marks[expr->column.index] = true;
    for (uint32_t i = 0; i < expr->arg_count; i++)
        mark_columns(expr->args[i], relation, marks);
}

/* Marks the columns of a table that LATERAL items were evaluated with. */
static bool *lateral_columns(struct planner *planner, uint32_t relation) {
    const struct bound_select *select = planner->select;
    bool *marks = ARENA_ARRAY(planner->arena, bool, select->relations[relation].column_count);
    for (uint32_t i = 0; i < select->relation_count; i++) {
        const struct bound_select *subquery = select->relations[i].subquery;
        for (uint32_t j = 0; subquery != NULL && j < subquery->outer_count; j++)
            mark_columns(subquery->outer[j].value, relation, marks);
    }
    return marks;
}

/* One LOCK for each locked table, above `plan`. */
static struct sql_plan *lock_nodes(struct planner *planner, const struct planned *input,
                                   struct sql_plan *plan, const struct retest *retest) {
    struct sql_expr *filter = conditions(planner, retest->conjuncts, retest->conjunct_count, input);
    struct sql_plan_rejoin *rejoins =
        ARENA_ARRAY(planner->arena, struct sql_plan_rejoin, retest->join_count + 1);
    uint32_t count = 0;
    for (uint32_t i = 0; i < retest->join_count; i++) {
        rejoins[count] = plan_rejoin(planner, &retest->joins[i], input);
        count += rejoins[count].on != NULL;
    }
    for (uint32_t i = 0; i < planner->select->lock_count; i++) {
        plan = lock_node(planner, input, plan, &planner->select->locks[i], filter);
        plan->lock.rejoins = rejoins;
        plan->lock.rejoin_count = count;
        if (planner->select->relation_count > 1)
            plan->lock.untestable = lateral_columns(planner, plan->lock.clause->relation);
    }
    return plan;
}

/* A query that looks for rows by nothing but their keys, and wants them all, locks as it reads. */
static bool can_lock_in_scan(const struct planner *planner, const struct planned *input) {
    const struct bound_select *select = planner->select;
    const struct sql_plan *scan = input->plan;
    return select->relation_count == 1 && select->locks[0].wait == AST_LOCK_WAIT &&
           scan->kind == SQL_PLAN_SCAN && scan->scan.filter == NULL && select->limit == NULL &&
           scan->scan.index == &scan->scan.table->indexes[0] &&
           (!must_lock_one_by_one(select, &select->locks[0]) ||
            (scan->scan.points && input->sorted));
}

/* Workers that take the next job of a queue need no full batch of candidates, only some more than
 * they will lock: others may hold the first. */
static void fetch_few(struct planner *planner, struct sql_plan *plan) {
    enum { SPARE_ROWS = 32 };
    if (plan->kind != SQL_PLAN_SCAN || !planner->select->limit || planner->select->offset) return;
    if (bound_limit_has_effects(planner->select)) return;
    plan->scan.limit = planner->select->limit;
    plan->scan.offset = planner_row_count(planner, SPARE_ROWS);
}

enum status planner_locked(struct planner *planner, struct bound_from *from,
                           struct sql_plan **out) {
    const struct bound_select *select = planner->select;
    struct retest retest = {0};
    struct planned input = {0};
    collect_retest(planner, from, &retest);
    for (uint32_t i = 0; i < select->lock_count; i++) {
        const struct bound_lock *lock = &select->locks[i];
        const struct sql_table *table = select->relations[lock->relation].table;
        for (uint32_t k = 0; k < table->key_count; k++)
            planner->needed[lock->relation][table->key[k]] = true;
        if (lock->wait == AST_LOCK_SKIP) planner->loose |= (relation_set)1 << lock->relation;
    }
    TRY(planner_joins(planner, from, &input));
    struct sql_plan *plan = input.plan;
    struct sql_expr **outputs =
        ARENA_ARRAY(planner->arena, struct sql_expr *, select->output_count + 1);
    for (uint32_t i = 0; i < select->output_count; i++) {
        outputs[i] =
            sql_expr_fold(planner->arena, planner_remap(planner, select->outputs[i].expr, &input));
    }
    if (select->order_count > 0 && !input.sorted) {
        plan = planner_sort_input(planner, plan, outputs, false);
    }
    fetch_few(planner, plan);
    if (can_lock_in_scan(planner, &input)) {
        input.plan->scan.for_write = true;
        input.plan->scan.clause = &select->locks[0];
    } else {
        plan = lock_nodes(planner, &input, plan, &retest);
    }
    if (select->limit != NULL || select->offset != NULL) plan = planner_limit(planner, plan, NULL);
    *out = planner_project(planner, plan, outputs, select->visible_count);
    return STATUS_OK;
}

/* A subquery that became a join cannot be retested: marks the target's columns that it tests. */
static void mark_untestable(struct sql_expr *expr, bool *marks) {
    if (expr->kind == SQL_EXPR_AND) {
        for (uint32_t i = 0; i < expr->arg_count; i++)
            mark_untestable(expr->args[i], marks);
    } else if (!sql_expr_walk(expr, is_not_joined, NULL)) {
        mark_columns(expr, 0, marks);
    }
}

/* Does the condition require `ctid IN (query)` of the target? `version` is the place of that
 * column. */
static bool requires_listed_ctid(const struct sql_expr *expr, uint32_t version) {
    if (expr->kind == SQL_EXPR_AND) {
        for (uint32_t i = 0; i < expr->arg_count; i++)
            if (requires_listed_ctid(expr->args[i], version)) return true;
        return false;
    }
    if (expr->kind != SQL_EXPR_SUBQUERY || expr->subquery->kind != SQL_SUBQUERY_ANY ||
        expr->arg_count != 1)
        return false;
    const struct sql_expr *ctid = expr->args[0];
    const char *op = sql_expr_operator(expr->subquery->query->outputs[0].expr);
    return op && strcmp(op, "=") == 0 && ctid->kind == SQL_EXPR_CALL && ctid->type == SQL_TID &&
           planner_relations(ctid) == 1 && sql_expr_uses_column(ctid, version);
}

/* A query lists the ctids of the statement's snapshot, so a row with a newer version is not among
 * them. Skipping that row, as PostgreSQL does, spares competing workers a restart each. */
static bool *decisive_columns(struct planner *planner, const struct sql_table *table,
                              struct sql_expr *const *conjuncts, uint32_t count) {
    uint32_t version = table->column_count - 1;
    for (uint32_t i = 0; i < count && sql_table_has_version(table); i++) {
        if (!requires_listed_ctid(conjuncts[i], version)) continue;
        bool *marks = ARENA_ARRAY(planner->arena, bool, table->column_count);
        marks[version] = true;
        return marks;
    }
    return NULL;
}

enum status planner_write_input(struct planner *planner, struct bound_from *from,
                                struct planned *input, const struct sql_plan **late_lock) {
    struct bound_lock target = {.relation = 0, .wait = AST_LOCK_WAIT};
    uint32_t count = from->conjunct_count;
    struct sql_expr **conjuncts =
        arena_dup(planner->arena, from->conjuncts, count * sizeof(struct sql_expr *));
    for (uint32_t i = 0; i < count; i++)
        planner_need(planner, conjuncts[i]);
    TRY(planner_joins(planner, from, input));
    *late_lock = NULL;
    const struct sql_plan *scan = input->plan;
    if (scan->kind == SQL_PLAN_SCAN && !scan->scan.filter && scan->scan.points) return STATUS_OK;
    bool *untestable = lateral_columns(planner, 0);
    for (uint32_t i = 0; i < count; i++)
        mark_untestable(conjuncts[i], untestable);
    struct sql_expr *filter = conditions(planner, conjuncts, count, input);
    struct sql_plan *plan = lock_node(planner, input, input->plan, &target, filter);
    plan->lock.clause = NULL;
    plan->lock.untestable = untestable;
    plan->lock.decisive = decisive_columns(planner, plan->lock.table, conjuncts, count);
    *late_lock = plan;
    return STATUS_OK;
}
