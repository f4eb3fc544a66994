/* sql_planner_derive.c - conditions that follow from others: by equal columns, or from an OR.
 *
 * From t.a = u.x and t.a < 5 follows u.x < 5, which may bound the scan of u (SQL:1999 calls such
 * columns equivalent). Conjuncts that are at hand together are those of inner joins, so that an
 * equality holds for every row that remains. What is derived is redundant: a filter at worst, never
 * wrong. */
#include "sql_expected_values.h"
#include "sql_planner_internal.h"

enum { DERIVED_MAX = 64 }; /* conditions; the rest of what would follow is left unsaid */

void planner_add_conjunct(struct planner *planner, struct sql_expr *expr) {
    ARENA_GROW(planner->arena, planner->conjuncts, planner->conjunct_count);
    uint32_t size = (uint32_t)planner_size(expr);
    planner->conjuncts[planner->conjunct_count++] =
        (struct conjunct){.expr = expr, .relations = planner_relations(expr), .size = size};
    (void)planner_step(planner, size);
}

static bool is_known(const struct planner *planner, const struct sql_expr *expr) {
    for (uint32_t i = 0; i < planner->conjunct_count; i++) {
        if (planner_same(planner, planner->conjuncts[i].expr, expr)) return true;
    }
    return false;
}

static bool is_part_of(const struct planner *planner, const struct sql_expr *part,
                       const struct sql_expr *whole) {
    for (uint32_t i = 0; whole->kind == SQL_EXPR_AND && i < whole->arg_count; i++)
        if (is_part_of(planner, part, whole->args[i])) return true;
    return planner_same(planner, part, whole);
}

/* From (a = b AND p) OR (a = b AND q) follows a = b, which may be a key or a bound. `part` is of
 * the first arm. */
static void add_common(struct planner *planner, const struct sql_expr *either,
                       struct sql_expr *part) {
    for (uint32_t i = 0; part->kind == SQL_EXPR_AND && i < part->arg_count && i < DERIVED_MAX; i++)
        add_common(planner, either, part->args[i]);
    if (!planner_step(planner, 1) || !planner_is_hashable(part) || sql_expr_is_volatile(part))
        return;
    for (uint32_t i = 1; i < either->arg_count; i++)
        if (!is_part_of(planner, part, either->args[i])) return;
    if (!is_known(planner, part)) planner_add_conjunct(planner, part);
}

/* Folding may turn one conjunct into several (or none). */
static void add_parts(struct planner *planner, struct sql_expr *expr) {
    bool constant = expr->kind == SQL_EXPR_CONST;
    bool truth = constant && !expr->constant.is_null && expr->constant.boolean;
    for (uint32_t i = 0; expr->kind == SQL_EXPR_AND && i < expr->arg_count; i++)
        add_parts(planner, expr->args[i]);
    if (expr->kind == SQL_EXPR_AND || truth) return;
    if (constant) planner->never = true;
    if (expr->kind == SQL_EXPR_OR && planner_may(planner, SQL_SWITCH_DERIVED_CONDITIONS))
        add_common(planner, expr, expr->args[0]);
    planner_add_conjunct(planner, expr);
}

void planner_add_folded(struct planner *planner, struct sql_expr *expr) {
    expr = sql_expr_fold(planner->arena, expr);
    sql_predict_values(planner->arena, planner->planning->clock, expr);
    add_parts(planner, expr);
}

/* a = b between columns of one type, of two relations. */
static bool is_equivalence(const struct conjunct *conjunct) {
    const struct sql_expr *expr = conjunct->expr;
    const char *op = sql_expr_operator(expr);
    if (op == NULL || strcmp(op, "=") != 0) return false;
    const struct sql_expr *a = expr->args[0];
    const struct sql_expr *b = expr->args[1];
    return a->kind == SQL_EXPR_COLUMN && b->kind == SQL_EXPR_COLUMN && a->type == b->type &&
           a->column.relation != b->column.relation;
}

/* Which argument of a comparison with runtime constants is the column: its index, or -1. */
static int compared_column(const struct sql_expr *expr) {
    bool in = expr->kind == SQL_EXPR_IN && !expr->negated;
    const char *op = in ? "=" : sql_expr_operator(expr);
    if (op == NULL || strpbrk(op, "=<>") == NULL || strlen(op) > 2 || strcmp(op, "<>") == 0) {
        return -1;
    }
    int column = -1;
    for (uint32_t i = 0; i < expr->arg_count; i++) {
        if (expr->args[i]->kind == SQL_EXPR_COLUMN && column < 0) {
            column = (int)i;
        } else if (!sql_expr_is_runtime_constant(expr->args[i])) {
            return -1;
        }
    }
    return in && column != 0 ? -1 : column;
}

/* The condition about `from`, said of `to`. */
static void derive(struct planner *planner, const struct sql_expr *condition, int column,
                   struct sql_expr *from, struct sql_expr *to) {
    if (!sql_expr_equal(condition->args[column], from)) return;
    if (!planner_step(planner, condition->arg_count)) return;
    struct sql_expr *derived = arena_dup(planner->arena, condition, sizeof(*condition));
    derived->args =
        arena_dup(planner->arena, condition->args, sizeof(*derived->args) * condition->arg_count);
    derived->args[column] = to;
    if (!is_known(planner, derived)) planner_add_conjunct(planner, derived);
}

/* A comparison of a column with constants, which cannot fail for any row. */
static bool is_safe_test(const struct sql_expr *expr) {
    bool unary = expr->kind == SQL_EXPR_IN || expr->kind == SQL_EXPR_IS_NULL;
    const struct sql_expr *side = unary ? expr->args[0] : planner_comparison(expr).side;
    if (!side || sql_expr_strip_widening(side)->kind != SQL_EXPR_COLUMN) return false;
    uint32_t constants = 0;
    for (uint32_t i = 0; i < expr->arg_count; i++) {
        enum sql_expr_kind kind = sql_expr_strip_widening(expr->args[i])->kind;
        constants += kind == SQL_EXPR_CONST || kind == SQL_EXPR_PARAM;
    }
    return constants + 1 == expr->arg_count;
}

/* The constant that a conjunct equates with this column, in the same type; or NULL. */
static struct sql_expr *known_value(const struct planner *planner, const struct sql_expr *column) {
    if (!planner_step(planner, planner->conjunct_count)) return NULL;
    for (uint32_t i = 0; i < planner->conjunct_count; i++) {
        const struct sql_expr *expr = planner->conjuncts[i].expr;
        if (!planner_is_hashable(expr) || !is_safe_test(expr)) continue;
        struct comparison test = planner_comparison(expr);
        enum sql_type type = test.value->type;
        if (sql_expr_equal(test.side, sql_expr_strip_widening(column)) &&
            (type == column->type ||
             (sql_type_is_integer(type) && sql_type_is_integer(column->type))))
            return test.value;
    }
    return NULL;
}

/* `a op b` as a filter for one relation, if the other side has a known value; or NULL. A collated
 * side is no column, so it never has one. */
static struct sql_expr *compare_with_known(struct planner *planner, const char *op, bool bytewise,
                                           struct sql_expr *a, struct sql_expr *b,
                                           relation_set relation) {
    struct sql_build build = {.arena = planner->arena};
    struct sql_error ignored = {0};
    struct sql_expr *test = NULL, **other = planner_relations(a) == relation ? &b : &a;
    *other = known_value(planner, *other);
    if (!*other ||
        sql_build_operator(&build, slice_of_string(op), a, b, 0, &test, &ignored) != STATUS_OK)
        return NULL;
    test->bytewise = bytewise;
    return planner_relations(test) == relation && is_safe_test(test) ? test : NULL;
}

/* With u.x = 5, t.a = u.x implies t.a = 5, and u.x IN (t.a, t.b) implies t.a = 5 OR t.b = 5. */
static struct sql_expr *carry_constant(struct planner *planner, const struct sql_expr *expr,
                                       relation_set relation) {
    bool in = expr->kind == SQL_EXPR_IN && !expr->negated && !expr->quantified.test;
    const char *op = in ? "=" : sql_expr_operator(expr);
    if (!op || !strstr("<= >=", op) || (planner_relations(expr) & relation) == 0) return NULL;
    uint32_t count = expr->arg_count - 1;
    struct sql_expr **tests = ARENA_ARRAY(planner->arena, struct sql_expr *, count);
    for (uint32_t i = 0; i < count; i++) {
        tests[i] = compare_with_known(planner, op, expr->bytewise, expr->args[0],
                                      expr->args[i + 1], relation);
        if (!tests[i]) return NULL;
    }
    struct sql_expr *filter = planner_and(planner, tests, count);
    if (count > 1) filter->kind = SQL_EXPR_OR;
    return filter;
}

/* What a tree of ANDs and ORs implies for one relation alone; NULL: nothing. */
static struct sql_expr *implied_filter(struct planner *planner, struct sql_expr *expr,
                                       relation_set relation) {
    if (expr->kind != SQL_EXPR_AND && expr->kind != SQL_EXPR_OR) {
        if (planner_relations(expr) != relation) return carry_constant(planner, expr, relation);
        return is_safe_test(expr) ? expr : NULL;
    }
    struct sql_expr **parts = NULL;
    uint32_t count = 0;
    for (uint32_t i = 0; i < expr->arg_count; i++) {
        struct sql_expr *part = implied_filter(planner, expr->args[i], relation);
        if (!part && expr->kind == SQL_EXPR_OR) return NULL;
        if (!part) continue;
        ARENA_GROW(planner->arena, parts, count);
        parts[count++] = part;
    }
    struct sql_expr *filter = planner_and(planner, parts, count);
    if (count > 1) filter->kind = expr->kind;
    return filter;
}

/* (t.a = 1 AND u.x = 2) OR (t.a = 3 AND u.x = 4) implies t.a = 1 OR t.a = 3, and likewise for u. */
static void derive_from_or(struct planner *planner, struct conjunct either) {
    for (uint32_t i = 0; i < planner->select->relation_count; i++) {
        relation_set relation = (relation_set)1 << i;
        if ((either.relations & relation) == 0 || either.relations == relation) continue;
        if (!planner_step(planner, either.size)) return;
        struct sql_expr *filter = implied_filter(planner, either.expr, relation);
        if (filter && !is_known(planner, filter)) planner_add_conjunct(planner, filter);
    }
}

/* Goes on through what it adds, so that a chain of equalities is followed to its end. */
void planner_derive(struct planner *planner) {
    uint32_t limit = planner->conjunct_count + DERIVED_MAX;
    if (!planner_may(planner, SQL_SWITCH_DERIVED_CONDITIONS)) return;
    if (planner->select->relation_count < 2 || planner->conjunct_count > DERIVED_MAX) return;
    for (uint32_t i = 0; i < planner->conjunct_count && planner->conjunct_count < limit; i++) {
        const struct sql_expr *condition = planner->conjuncts[i].expr;
        int column = compared_column(condition);
        if (column < 0) continue;
        for (uint32_t j = 0; j < planner->conjunct_count; j++) {
            if (!is_equivalence(&planner->conjuncts[j])) continue;
            struct sql_expr **sides = planner->conjuncts[j].expr->args;
            derive(planner, condition, column, sides[0], sides[1]);
            derive(planner, condition, column, sides[1], sides[0]);
        }
    }
    /* The ORs come last, when all constants are known. */
    for (uint32_t i = 0; i < planner->conjunct_count && planner->conjunct_count < limit; i++) {
        enum sql_expr_kind kind = planner->conjuncts[i].expr->kind;
        if (kind == SQL_EXPR_OR || kind == SQL_EXPR_IN)
            derive_from_or(planner, planner->conjuncts[i]);
    }
}
