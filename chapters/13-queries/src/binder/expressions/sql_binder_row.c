/* sql_binder_row.c - comparisons of rows, taken apart into comparisons of their values.
 *
 *   (a, b) = (c, d)     a = c AND b = d
 *   (a, b) <> (c, d)    a <> c OR b <> d
 *   (a, b) < (c, d)     a <= c AND (a < c OR (a = c AND b < d))
 *   (a, b) IN (r, s)    a IN (...) AND b IN (...) AND ((a, b) = r OR (a, b) = s)
 *
 * The first conjunct of < and those before the last of IN say nothing new, in SQL's three-valued
 * logic too; they are what a scan can be bounded by (paging by key: WHERE (a, b) > ($1, $2)).
 *
 * Volatile values must not be copied. With them, IN has only its last conjunct, and < is
 *
 *   CASE WHEN a = c THEN b < d ELSE a < c END
 *
 * in which the evaluator computes a and c once.
 *
 * Those rules are for two constructors. If either side is a whole row or a record, NULL fields are
 * equal (PostgreSQL 9.24.6). */
#include "sql_binder_internal.h"

/* Two rows of bound values. */
struct row_pair {
    struct sql_expr **left, **right;
    uint32_t count;
    int position; /* of the operator */
    bool is_volatile;
};

static bool is_row_operator(const char *op) {
    static const char *const ops[] = {"=", "<>", "<", "<=", ">", ">="};
    for (size_t i = 0; i < sizeof(ops) / sizeof(ops[0]); i++) {
        if (strcmp(op, ops[i]) == 0) return true;
    }
    return false;
}

bool is_row_comparison(const struct ast_expr *expr) {
    if (expr->kind != AST_BINARY && expr->kind != AST_IN) return false;
    if (expr->kind == AST_BINARY && !is_row_operator(expr->op)) return false;
    for (size_t i = 0; i < expr->args.count; i++) {
        if (expr->args.items[i]->kind != AST_ROW) return false;
    }
    return true;
}

static enum status check_width(struct binder *binder, size_t left, size_t right, int position) {
    if (left == right) return STATUS_OK;
    return sql_error_set_at(binder->error, position, SQLSTATE_SYNTAX_ERROR,
                            "unequal number of entries in row expressions");
}

static enum status compare(struct binder *binder, const struct row_pair *pair, uint32_t i,
                           const char *op, struct sql_expr **out) {
    return sql_build_operator(binder->build, slice_of_string(op), pair->left[i], pair->right[i],
                              pair->position, out, binder->error);
}

/* l1 op r1 AND (OR) l2 op r2 ... */
static enum status compare_each(struct binder *binder, const struct row_pair *pair, const char *op,
                                bool all, struct sql_expr **out) {
    struct sql_expr **parts = ARENA_ARRAY(binder->arena, struct sql_expr *, pair->count);
    for (uint32_t i = 0; i < pair->count; i++)
        TRY(compare(binder, pair, i, op, &parts[i]));
    if (pair->count == 1) {
        *out = parts[0];
        return STATUS_OK;
    }
    return all ? sql_build_and(binder->build, parts, pair->count, pair->position, out,
                               binder->error)
               : sql_build_or(binder->build, parts, pair->count, pair->position, out,
                              binder->error);
}

/* Lexicographic, built from the last value to the first. */
static enum status compare_order(struct binder *binder, const struct row_pair *pair, const char *op,
                                 struct sql_expr **out) {
    struct sql_build *build = binder->build;
    const char *strict = op[0] == '<' ? "<" : ">";
    const char *weak = op[0] == '<' ? "<=" : ">=";
    uint32_t last = pair->count - 1;
    TRY(compare(binder, pair, last, op, out));
    for (uint32_t i = last; i > 0; i--) {
        struct sql_expr *equal_and[2] = {NULL, *out};
        struct sql_expr *either[2];
        TRY(compare(binder, pair, i - 1, "=", &equal_and[0]));
        TRY(compare(binder, pair, i - 1, strict, &either[0]));
        if (pair->is_volatile) {
            TRY(sql_build_case(build, NULL, &equal_and[0], &equal_and[1], 1, either[0],
                               pair->position, out, binder->error));
            (*out)->has_pair = true;
            continue;
        }
        TRY(sql_build_and(build, equal_and, 2, pair->position, &either[1], binder->error));
        TRY(sql_build_or(build, either, 2, pair->position, out, binder->error));
        either[1]->has_pair = (*out)->has_pair = true;
    }
    struct sql_expr *both[2] = {NULL, *out};
    if (pair->count == 1 || pair->is_volatile) return STATUS_OK;
    TRY(compare(binder, pair, 0, weak, &both[0]));
    TRY(sql_build_and(build, both, 2, pair->position, out, binder->error));
    (*out)->has_pair = true;
    return STATUS_OK;
}

static enum status compare_rows(struct binder *binder, const struct row_pair *pair, const char *op,
                                struct sql_expr **out) {
    bool ordered = op[0] == '<' || op[0] == '>';
    if (pair->count == 1 || !ordered) return compare_each(binder, pair, op, true, out);
    if (strcmp(op, "<>") == 0) return compare_each(binder, pair, op, false, out);
    return compare_order(binder, pair, op, out);
}

static enum status bind_binary(struct binder *binder, const struct ast_expr *expr,
                               struct sql_expr **out) {
    struct row_fields left, right;
    uint32_t fickle_calls = binder->fickle_calls;
    TRY(bind_row_fields(binder, expr->args.items[0], false, &left));
    TRY(bind_row_fields(binder, expr->args.items[1], false, &right));
    TRY(check_width(binder, left.count, right.count, expr->position));
    if (left.count == 0)
        return sql_error_set_at(binder->error, expr->position, SQLSTATE_FEATURE_NOT_SUPPORTED,
                                "cannot compare rows of zero length");
    struct row_pair pair = {left.values, right.values, left.count, expr->position,
                            binder->fickle_calls > fickle_calls};
    return compare_rows(binder, &pair, expr->op, out);
}

enum status bind_row_operator(struct binder *binder, const char *op, struct sql_expr **left,
                              struct sql_expr **right, uint32_t count, int position,
                              struct sql_expr **out) {
    struct row_pair pair = {left, right, count, position, false};
    return compare_rows(binder, &pair, op, out);
}

/* Does `value = item` imply that the value is IN the list, whose items get a common type? */
static bool implies_list(const struct sql_expr *value, struct sql_expr **items, uint32_t count) {
    for (uint32_t i = 0; i < count; i++) {
        enum sql_type type = items[i]->type;
        if (type != value->type && (type == SQL_FLOAT4 || type == SQL_BPCHAR)) return false;
    }
    return true;
}

static enum status bind_in(struct binder *binder, const struct ast_expr *expr,
                           struct sql_expr **out) {
    const struct ast_expr *value = expr->args.items[0];
    uint32_t width = (uint32_t)value->args.count;
    uint32_t rows = (uint32_t)expr->args.count - 1;
    struct row_pair pair = {.count = width, .position = expr->position};
    struct sql_expr **equal = ARENA_ARRAY(binder->arena, struct sql_expr *, rows);
    struct sql_expr **parts = ARENA_ARRAY(binder->arena, struct sql_expr *, width + 1);
    struct sql_expr **lists = ARENA_ARRAY(binder->arena, struct sql_expr *, (size_t)width * rows);
    uint32_t fickle_calls = binder->fickle_calls;
    TRY(bind_args(binder, value, &pair.left));
    for (uint32_t i = 0; i < rows; i++) {
        const struct ast_expr *row = expr->args.items[i + 1];
        TRY(check_width(binder, width, row->args.count, expr->position));
        TRY(bind_args(binder, row, &pair.right));
        TRY(compare_each(binder, &pair, "=", true, &equal[i]));
        for (uint32_t j = 0; j < width; j++)
            lists[j * rows + i] = pair.right[j];
    }
    for (uint32_t j = 0; j < width; j++) {
        struct sql_expr **list = lists + (size_t)j * rows;
        if (binder->fickle_calls == fickle_calls && implies_list(pair.left[j], list, rows))
            TRY(sql_build_in(binder->build, pair.left[j], list, rows, false, expr->position,
                             &parts[j], binder->error));
        else
            parts[j] = sql_build_const(binder->build, sql_datum_bool(true), expr->position);
    }
    parts[width] = equal[0];
    if (rows > 1) {
        TRY(sql_build_or(binder->build, equal, rows, expr->position, &parts[width], binder->error));
    }
    TRY(sql_build_and(binder->build, parts, width + 1, expr->position, out, binder->error));
    if (!expr->negated) return STATUS_OK;
    return sql_build_not(binder->build, *out, expr->position, out, binder->error);
}

enum status bind_row_comparison(struct binder *binder, const struct ast_expr *expr,
                                struct sql_expr **out) {
    return expr->kind == AST_IN ? bind_in(binder, expr, out) : bind_binary(binder, expr, out);
}

/* ---- tests in which NULL is a value like any other ------------------------------------------- */

static enum status all_of(struct binder *binder, struct sql_expr **tests, uint32_t count,
                          struct sql_expr **out) {
    if (count > 1) return sql_build_and(binder->build, tests, count, 0, out, binder->error);
    *out = count == 1 ? tests[0] : sql_build_const(binder->build, sql_datum_bool(true), 0);
    return STATUS_OK;
}

static enum status test_null(struct binder *binder, bool negated, struct sql_expr **value) {
    return sql_build_test(binder->build, SQL_EXPR_IS_NULL, negated, false, *value,
                          (*value)->position, value, binder->error);
}

/* A NULL row is distinct from a row of NULLs, and makes = and <> NULL. */
static enum status compare_records(struct binder *binder, const struct ast_expr *expr,
                                   const struct row_fields *rows, struct sql_expr **out) {
    struct sql_build *build = binder->build;
    struct sql_error *error = binder->error;
    uint32_t count = rows[0].count;
    int at = expr->position;
    struct sql_expr **same = ARENA_ARRAY(binder->arena, struct sql_expr *, count + 1);
    struct sql_expr *present[] = {rows[0].present, rows[1].present}, *both;
    TRY(check_width(binder, count, rows[1].count, at));
    TRY(test_null(binder, true, &present[0]));
    TRY(test_null(binder, true, &present[1]));
    for (uint32_t i = 0; i < count; i++)
        TRY(sql_build_distinct(build, rows[0].values[i], rows[1].values[i], true, at, &same[i],
                               error));
    if (expr->kind == AST_DISTINCT_FROM) {
        TRY(sql_build_distinct(build, present[0], present[1], true, at, &same[count], error));
        TRY(all_of(binder, same, count + 1, out));
        return expr->negated ? STATUS_OK : sql_build_not(build, *out, at, out, error);
    }
    struct sql_expr *result;
    TRY(all_of(binder, present, 2, &both));
    TRY(all_of(binder, same, count, &result));
    if (strcmp(expr->op, "<>") == 0) TRY(sql_build_not(build, result, at, &result, error));
    return sql_build_case(build, NULL, &both, &result, 1, NULL, at, out, error);
}

/* A record that was never assigned has no fields to test. NOT_FOUND for any other operand. */
static enum status test_unassigned(struct binder *binder, const struct ast_expr *test,
                                   struct sql_expr **out) {
    struct sql_build *build = binder->build;
    const struct ast_expr *arg = test->args.items[0];
    const struct ast_expr present = {.kind = AST_COLUMN, .table = arg->name, .name = ""};
    bool has_columns = binder->block->scope.relation_count > 0 || binder->block->around;
    if (test->kind != AST_IS_NULL || arg->kind != AST_COLUMN || arg->table || has_columns ||
        !build->variables || build->stored_text)
        return STATUS_NOT_FOUND;
    enum status as_value =
        build->variables->bind(build->variables, build, arg, out, &(struct sql_error){0});
    if (as_value == STATUS_OK || as_value == STATUS_NOT_FOUND) return STATUS_NOT_FOUND;
    TRY(build->variables->bind(build->variables, build, &present, out, binder->error));
    return test_null(binder, test->negated, out);
}

enum status bind_row_test(struct binder *binder, const struct ast_expr *expr,
                          struct sql_expr **out) {
    bool is_equality =
        expr->kind == AST_BINARY && (strcmp(expr->op, "=") == 0 || strcmp(expr->op, "<>") == 0);
    if (!is_equality && expr->kind != AST_IS_NULL && expr->kind != AST_DISTINCT_FROM)
        return STATUS_NOT_FOUND;
    for (size_t i = 0; i < expr->args.count; i++) {
        const struct ast_expr *arg = expr->args.items[i];
        if (arg->kind != AST_ROW && !bind_may_name_row(binder, arg))
            return test_unassigned(binder, expr, out);
    }
    if (is_row_comparison(expr)) return STATUS_NOT_FOUND;
    struct row_fields rows[2] = {0};
    for (size_t i = 0; i < expr->args.count; i++)
        TRY(bind_row_fields(binder, expr->args.items[i], expr->kind == AST_DISTINCT_FROM,
                            &rows[i]));
    if (expr->kind != AST_IS_NULL) return compare_records(binder, expr, rows, out);
    for (uint32_t i = 0; i < rows[0].count; i++)
        TRY(test_null(binder, expr->negated, &rows[0].values[i]));
    return all_of(binder, rows[0].values, rows[0].count, out);
}
