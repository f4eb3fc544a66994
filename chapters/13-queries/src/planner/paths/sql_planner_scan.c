/* sql_planner_scan.c - which part of an index the conditions let through.
 *
 * Its columns are taken in order: as long as a conjunct says that the column equals one of some
 * values, the values go into bounds.equal; the first column without such a conjunct may still have
 * a lower and an upper bound; there it ends (Selinger et al. 1979: matching index predicates).
 * A conjunct that became a bound is done with, all others stay filters. */
#include "sql_planner_internal.h"
#include "sql_spans.h"

/* What one conjunct says about an indexed column. */
struct key_term {
    const char *op;         /* "=", "<", "<=", ">", ">="; "=" for IN and OR too */
    struct sql_expr **args; /* the values */
    uint32_t count;
    bool is_null;
};

/* Can a value of this expression be found in the column's key order? Casts of the column were
 * looked through, so that types may differ: integers of any size compare alike, and so do texts. */
static bool is_key_value(const struct sql_expr *value, enum sql_type column) {
    enum sql_type type = value->type;
    if (!sql_expr_is_runtime_constant(value)) return false;
    if (type == column) return true;
    if (sql_type_is_array(type)) type = sql_type_element(type); /* = ANY: one of its elements */
    if (type == column) return true;
    if (sql_type_is_integer(type) && sql_type_is_integer(column)) return true;
    if (type == SQL_INET && column == SQL_CIDR) return true;
    if (sql_type_is_bits(type) && sql_type_is_bits(column)) return true;
    return sql_type_is_string(type) && sql_type_is_string(column);
}

static const char *mirrored(const char *op) {
    if (strcmp(op, "<") == 0) return ">";
    if (strcmp(op, "<=") == 0) return ">=";
    if (strcmp(op, ">") == 0) return "<";
    if (strcmp(op, ">=") == 0) return "<=";
    return op;
}

static bool is_comparison(const char *op) {
    return strcmp(op, "=") == 0 || strcmp(op, "<") == 0 || strcmp(op, "<=") == 0 ||
           strcmp(op, ">") == 0 || strcmp(op, ">=") == 0;
}

struct comparison planner_comparison(const struct sql_expr *expr) {
    const char *op = sql_expr_operator(expr);
    if (!op || !is_comparison(op)) return (struct comparison){.op = ""};
    if (sql_expr_is_runtime_constant(expr->args[1]))
        return (struct comparison){op, sql_expr_strip_widening(expr->args[0]), expr->args[1]};
    if (!sql_expr_is_runtime_constant(expr->args[0])) return (struct comparison){.op = ""};
    return (struct comparison){mirrored(op), sql_expr_strip_widening(expr->args[1]), expr->args[0]};
}

static bool match_comparison(struct planner *planner, const struct sql_expr *expr,
                             const struct sql_expr *indexed, struct key_term *out) {
    struct comparison test = planner_comparison(expr);
    (void)planner_step(planner, 4);
    if (test.op[0] == 0 || !sql_expr_equal(test.side, indexed)) return false;
    if (!is_key_value(test.value, indexed->type)) return false;
    *out = (struct key_term){.op = test.op, .count = 1};
    out->args = ARENA_ARRAY(planner->arena, struct sql_expr *, 1);
    out->args[0] = test.value;
    return true;
}

static bool match_in(const struct sql_expr *expr, const struct sql_expr *indexed,
                     struct key_term *out) {
    bool any = expr->kind == SQL_EXPR_QUANTIFIED && sql_expr_is_membership(expr);
    if ((expr->kind != SQL_EXPR_IN && !any) || expr->negated) return false;
    if (!sql_expr_equal(sql_expr_strip_widening(expr->args[0]), indexed)) return false;
    for (uint32_t i = 1; i < expr->arg_count; i++) {
        if (!is_key_value(expr->args[i], indexed->type)) return false;
    }
    *out = (struct key_term){.op = "=", .args = expr->args + 1, .count = expr->arg_count - 1};
    return true;
}

/* a = 1 OR a = 2 OR a IN (3, 4) */
static bool match_or(struct planner *planner, const struct sql_expr *expr,
                     const struct sql_expr *indexed, struct key_term *out) {
    if (expr->kind != SQL_EXPR_OR) return false;
    struct key_term *parts = ARENA_ARRAY(planner->arena, struct key_term, expr->arg_count);
    uint32_t total = 0;
    for (uint32_t i = 0; i < expr->arg_count; i++) {
        const struct sql_expr *arm = expr->args[i];
        if (!match_comparison(planner, arm, indexed, &parts[i]) &&
            !match_in(arm, indexed, &parts[i])) {
            return false;
        }
        if (strcmp(parts[i].op, "=") != 0) return false;
        total += parts[i].count;
    }
    *out = (struct key_term){.op = "="};
    out->args = ARENA_ARRAY(planner->arena, struct sql_expr *, total);
    for (uint32_t i = 0; i < expr->arg_count; i++) {
        for (uint32_t j = 0; j < parts[i].count; j++)
            out->args[out->count++] = parts[i].args[j];
    }
    return true;
}

/* Entries with a NULL are neighbours like those with any other value. */
static bool match_null(struct planner *planner, const struct sql_expr *expr,
                       const struct sql_expr *indexed, struct key_term *out) {
    struct sql_build build = {.arena = planner->arena};
    if (expr->kind != SQL_EXPR_IS_NULL || expr->negated) return false;
    if (!sql_expr_equal(sql_expr_strip_widening(expr->args[0]), indexed)) return false;
    *out = (struct key_term){.op = "=", .count = 1, .is_null = true};
    out->args = ARENA_ARRAY(planner->arena, struct sql_expr *, 1);
    out->args[0] = sql_build_const(&build, sql_datum_null(indexed->type), 0);
    return true;
}

/* A boolean by itself, or under NOT, IS TRUE or IS FALSE, is an equality. */
static bool match_boolean(struct planner *planner, const struct sql_expr *expr,
                          const struct sql_expr *indexed, struct key_term *out) {
    struct sql_build build = {.arena = planner->arena};
    bool is_false = expr->kind == SQL_EXPR_NOT || expr->kind == SQL_EXPR_IS_FALSE;
    if (indexed->type != SQL_BOOL || expr->negated) return false;
    if (is_false || expr->kind == SQL_EXPR_IS_TRUE) expr = expr->args[0];
    if (!sql_expr_equal(expr, indexed)) return false;
    *out = (struct key_term){.op = "=", .count = 1};
    out->args = ARENA_ARRAY(planner->arena, struct sql_expr *, 1);
    out->args[0] = sql_build_const(&build, sql_datum_bool(!is_false), 0);
    return true;
}

static bool match(struct planner *planner, const struct sql_expr *expr,
                  const struct sql_expr *indexed, struct key_term *out) {
    return match_comparison(planner, expr, indexed, out) || match_in(expr, indexed, out) ||
           match_or(planner, expr, indexed, out) || match_null(planner, expr, indexed, out) ||
           match_boolean(planner, expr, indexed, out);
}

bool planner_is_available(const struct planner *planner, const struct access *access, uint32_t i) {
    const struct conjunct *conjunct = &planner->conjuncts[i];
    return !conjunct->used && !access->taken[i] &&
           conjunct->relations == (relation_set)1 << access->relation;
}

/* An equality for one column, by its number; the shortest list if there are several. UINT32_MAX:
 * there is none. */
static uint32_t find_equality(struct planner *planner, const struct access *access,
                              const struct sql_expr *indexed, struct key_term *out) {
    uint32_t best = UINT32_MAX;
    if (access->index->method == SQL_HASH) indexed = sql_expr_strip_widening(indexed->args[0]);
    for (uint32_t i = 0; i < planner->conjunct_count; i++) {
        struct key_term term;
        if (!planner_is_available(planner, access, i)) continue;
        if (!match(planner, planner->conjuncts[i].expr, indexed, &term)) continue;
        if (strcmp(term.op, "=") != 0 || (best != UINT32_MAX && term.count >= out->count)) continue;
        best = i;
        *out = term;
    }
    return best;
}

/* Makes `column op value` a bound, if that side has none yet; further ones stay filters. `op` is
 * "<", "<=", ">" or ">=". True if the bounds now express it. */
static bool take_bound(struct sql_scan_bounds *bounds, const char *op, struct sql_expr *value) {
    bool low = op[0] == '>';
    bool inclusive = op[1] == '=';
    if ((low ? bounds->low : bounds->high) != NULL) return false;
    if (low) {
        bounds->low = value;
        bounds->low_inclusive = inclusive;
    } else {
        bounds->high = value;
        bounds->high_inclusive = inclusive;
    }
    return true;
}

/* An end that only follows from a condition, for a side that has none. */
static void take_implied(struct planner *planner, struct access *access,
                         const struct sql_expr *expr, bool low) {
    const struct sql_expr *indexed = access->indexed[access->bounds.equal_count];
    struct sql_expr *end = planner_implied_end(planner, expr, indexed, low);
    if (end && is_key_value(end, indexed->type))
        (void)take_bound(&access->bounds, low ? ">=" : "<=", end);
}

/* a > 5 OR (... AND b > 7): among the entries at the end a = 5, b has an end too. */
static void take_next(struct planner *planner, struct access *access, const struct sql_expr *expr) {
    struct sql_scan_bounds *bounds = &access->bounds;
    const struct sql_index_column *columns = access->index->columns;
    uint32_t at = bounds->equal_count;
    if (expr->kind != SQL_EXPR_OR || expr->arg_count != 2) return;
    if (at + 1 == access->index->column_count ||
        columns[at].descending != columns[at + 1].descending)
        return;
    struct comparison beyond = planner_comparison(expr->args[0]);
    bool low = strcmp(beyond.op, ">") == 0;
    const struct sql_expr *end = low ? bounds->low : bounds->high;
    if (!end || (!low && strcmp(beyond.op, "<") != 0)) return;
    if (!sql_expr_equal(beyond.side, access->indexed[at]) || !sql_expr_equal(beyond.value, end))
        return;
    struct sql_expr *next =
        planner_implied_end(planner, expr->args[1], access->indexed[at + 1], low);
    if (next && is_key_value(next, access->indexed[at + 1]->type))
        *(low ? &bounds->low_next : &bounds->high_next) = next;
}

/* Does the condition set one or both ends of `range`, and say nothing else? */
static bool match_range(struct planner *planner, const struct sql_expr *expr,
                        const struct sql_expr *indexed, struct sql_scan_bounds *range) {
    if (expr->kind == SQL_EXPR_AND)
        return expr->arg_count == 2 && match_range(planner, expr->args[0], indexed, range) &&
               match_range(planner, expr->args[1], indexed, range);
    struct key_term term;
    if (!match_comparison(planner, expr, indexed, &term)) return false;
    if (term.op[0] != '=') return take_bound(range, term.op, term.args[0]);
    return take_bound(range, ">=", term.args[0]) && take_bound(range, "<=", term.args[0]);
}

/* a BETWEEN 1 AND 5 OR a = 7 OR a > 90, for bounds that have no range yet. */
static bool take_ranges(struct planner *planner, struct access *access,
                        const struct sql_expr *expr) {
    struct sql_scan_bounds *bounds = &access->bounds;
    if (expr->kind != SQL_EXPR_OR || bounds->low || bounds->high) return false;
    size_t points = 1;
    for (uint32_t i = 0; i < bounds->equal_count; i++)
        points *= bounds->equal[i].count;
    if (!planner_worth_points(points, expr->arg_count)) return false;
    const struct sql_scan_bounds *list = NULL;
    for (uint32_t i = expr->arg_count; i-- > 0;) {
        struct sql_scan_bounds range = *bounds;
        if (!match_range(planner, expr->args[i], access->indexed[bounds->equal_count], &range))
            return false;
        range.or_range = list;
        list = arena_dup(planner->arena, &range, sizeof(range));
    }
    *bounds = *list;
    return true;
}

static void find_range(struct planner *planner, struct access *access,
                       const struct sql_expr *indexed) {
    for (uint32_t i = 0; i < planner->conjunct_count; i++) {
        struct key_term term;
        if (!planner_is_available(planner, access, i)) continue;
        if (!match_comparison(planner, planner->conjuncts[i].expr, indexed, &term)) continue;
        if (term.op[0] != '=')
            access->taken[i] = take_bound(&access->bounds, term.op, term.args[0]);
    }
    for (uint32_t i = 0; i < planner->conjunct_count; i++) {
        if (!planner_is_available(planner, access, i)) continue;
        (void)planner_step(planner, (size_t)planner->conjuncts[i].size * 4);
        access->taken[i] = take_ranges(planner, access, planner->conjuncts[i].expr);
        if (access->taken[i]) return;
        take_implied(planner, access, planner->conjuncts[i].expr, true);
        take_implied(planner, access, planner->conjuncts[i].expr, false);
        take_next(planner, access, planner->conjuncts[i].expr);
    }
}

void planner_find_bounds(struct planner *planner, struct access *access) {
    uint32_t column_count = access->index->column_count;
    struct sql_key_values *equal = ARENA_ARRAY(planner->arena, struct sql_key_values, column_count);
    struct sql_scan_bounds *bounds = &access->bounds;
    size_t points = 1;
    bounds->equal = equal;
    while (bounds->equal_count < column_count) {
        const struct sql_expr *indexed = access->indexed[bounds->equal_count];
        struct key_term term = {0};
        (void)planner_pass(planner);
        uint32_t conjunct = find_equality(planner, access, indexed, &term);
        bool affordable = bounds->equal_count == 0 || planner_worth_points(points, term.count);
        if (conjunct == UINT32_MAX || !affordable) {
            find_range(planner, access, indexed);
            return;
        }
        points *= term.count;
        equal[bounds->equal_count++] = (struct sql_key_values){
            .count = term.count, .values = term.args, .is_null = term.is_null};
        if (sql_spans_may_widen(access->index, bounds)) return;
        access->taken[conjunct] = true;
    }
}
