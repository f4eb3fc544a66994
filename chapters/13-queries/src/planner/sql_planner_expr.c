/* sql_planner_expr.c - expressions on their way from (relation, column) to a place in a batch. */
#include "expect.h"
#include "pace_sort.h"
#include "sql_planner_internal.h"

static bool add_relation(void *relations, struct sql_expr *node) {
    if (node->kind == SQL_EXPR_COLUMN)
        *(relation_set *)relations |= (relation_set)1 << node->column.relation;
    return true;
}

relation_set planner_relations(const struct sql_expr *expr) {
    relation_set relations = 0;
    (void)sql_expr_walk((struct sql_expr *)expr, add_relation, &relations);
    return relations;
}

static bool need_column(void *arg, struct sql_expr *node) {
    struct planner *planner = arg;
    if (node->kind == SQL_EXPR_COLUMN)
        planner->needed[node->column.relation][node->column.index] = true;
    return true;
}

void planner_need(struct planner *planner, const struct sql_expr *expr) {
    (void)sql_expr_walk((struct sql_expr *)expr, need_column, planner);
}

struct sql_expr *planner_remap(struct planner *planner, const struct sql_expr *expr,
                               const struct planned *input) {
    struct sql_expr *copy = arena_dup(planner->arena, expr, sizeof(*expr));
    (void)planner_step(planner, 4);
    if (expr->kind == SQL_EXPR_COLUMN) {
        uint32_t i = 0;
        while (input->layout[i].relation != expr->column.relation ||
               input->layout[i].index != expr->column.index) {
            i++;
            if (!EXPECTED(i < input->plan->column_count)) break;
        }
        (void)planner_step(planner, i / 16);
        copy->column.relation = 0;
        copy->column.index = i;
        return copy;
    }
    copy->args = ARENA_ARRAY(planner->arena, struct sql_expr *, expr->arg_count + 1);
    for (uint32_t i = 0; i < expr->arg_count; i++) {
        copy->args[i] = planner_remap(planner, expr->args[i], input);
    }
    if (expr->kind == SQL_EXPR_AGGREGATE && expr->aggregate.filter != NULL) {
        copy->aggregate.filter = planner_remap(planner, expr->aggregate.filter, input);
    }
    return copy;
}

static bool unmap_column(void *layout, struct sql_expr *node) {
    if (node->kind != SQL_EXPR_COLUMN) return true;
    struct layout_column column = ((struct layout_column *)layout)[node->column.index];
    node->column.relation = column.relation;
    node->column.index = column.index;
    return true;
}

struct sql_expr *planner_unmap(struct planner *planner, const struct sql_expr *expr,
                               const struct planned *input) {
    struct sql_expr *copy = sql_expr_copy(planner->arena, expr);
    (void)sql_expr_walk(copy, unmap_column, input->layout);
    return copy;
}

struct substitution {
    struct arena *arena;
    uint32_t relation;
    const struct bound_output *outputs;
};

static struct sql_expr *output_for_column(void *arg, struct sql_expr *node) {
    const struct substitution *by = arg;
    if (node->kind != SQL_EXPR_COLUMN || node->column.relation != by->relation) return NULL;
    return sql_expr_copy(by->arena, by->outputs[node->column.index].expr);
}

struct sql_expr *planner_substitute(struct arena *arena, const struct sql_expr *expr,
                                    uint32_t relation, const struct bound_output *outputs) {
    struct substitution by = {arena, relation, outputs};
    return sql_expr_rewrite(sql_expr_copy(arena, expr), output_for_column, &by);
}

size_t planner_size(const struct sql_expr *expr) {
    size_t size = 1;
    for (uint32_t i = 0; i < expr->arg_count; i++)
        size += planner_size(expr->args[i]);
    return size;
}

struct sql_expr *planner_and(struct planner *planner, struct sql_expr **list, uint32_t count) {
    if (count == 0) return NULL;
    if (count == 1) return list[0];
    struct sql_expr *both = ARENA_NEW(planner->arena, struct sql_expr);
    *both =
        (struct sql_expr){.kind = SQL_EXPR_AND, .type = SQL_BOOL, .typmod = -1, .arg_count = count};
    both->args = arena_dup(planner->arena, list, count * sizeof(*list));
    return both;
}

struct ranked_condition {
    uint32_t cost, index;
};

static int compare_ranks(const void *a, const void *b) {
    const struct ranked_condition *x = a, *y = b;
    if (x->cost != y->cost) return x->cost < y->cost ? -1 : 1;
    return (x->index > y->index) - (x->index < y->index);
}

/* Equally cheap ones stay as written: PostgreSQL's order_qual_clauses. The order is seen when a
 * condition fails for rows that another one drops. */
struct sql_expr *planner_conjunction(struct planner *planner, struct sql_expr **list,
                                     uint32_t count) {
    struct sql_expr *both = planner_and(planner, list, count);
    if (count < 2) return both;
    struct ranked_condition *ranks = ARENA_ARRAY(planner->arena, struct ranked_condition, count);
    for (uint32_t i = 0; i < count; i++) {
        ranks[i] = (struct ranked_condition){sql_expr_cost(list[i]), i};
        (void)planner_step(planner, 1 + ranks[i].cost);
    }
    pace_sort(arena_pace(planner->arena), ranks, count, sizeof(*ranks), compare_ranks);
    for (uint32_t i = 0; i < count; i++)
        both->args[i] = list[ranks[i].index];
    return both;
}

struct sql_expr *planner_column(struct planner *planner, const struct sql_plan *plan,
                                uint32_t index) {
    const struct sql_plan_column *column = &plan->columns[index];
    struct sql_expr *expr = ARENA_NEW(planner->arena, struct sql_expr);
    *expr = (struct sql_expr){
        .kind = SQL_EXPR_COLUMN, .type = column->type.type, .typmod = column->type.typmod};
    expr->column.index = index;
    expr->column.name = column->name;
    return expr;
}

struct sql_expr *planner_row_count(struct planner *planner, int64_t count) {
    struct sql_build build = {.arena = planner->arena};
    return sql_build_const(&build, sql_datum_int(SQL_INT8, count), 0);
}

/* ---- what an expression is, and what is in it ------------------------------------------------ */

static bool is_outer(const struct sql_expr *node) { return node->kind == SQL_EXPR_OUTER; }
static bool is_query(const struct sql_expr *node) { return node->kind == SQL_EXPR_SUBQUERY; }

bool planner_has_outer(struct sql_expr *expr) { return sql_expr_any(expr, is_outer); }
bool planner_has_query(struct sql_expr *expr) { return sql_expr_any(expr, is_query); }
bool planner_has_rows(struct sql_expr *expr) { return sql_expr_any(expr, sql_expr_returns_rows); }

static bool is_volatile_query(const struct sql_expr *node) {
    return is_query(node) && node->subquery->fickle;
}

bool planner_may_repeat(struct sql_expr *expr) {
    return !sql_expr_is_volatile(expr) && !sql_expr_any(expr, is_volatile_query);
}

static bool is_correlated_query(const struct sql_expr *node) {
    return is_query(node) && node->arg_count > 0;
}

bool planner_may_copy(struct sql_expr *expr) {
    return planner_may_repeat(expr) && !planner_has_rows(expr) &&
           !sql_expr_any(expr, is_correlated_query);
}

bool planner_is_hashable(const struct sql_expr *expr) {
    const char *op = sql_expr_operator(expr);
    if (!op || strcmp(op, "=") != 0) return false;
    enum sql_type left = expr->args[0]->type, right = expr->args[1]->type;
    return left == right || (sql_type_is_integer(left) && sql_type_is_integer(right));
}
