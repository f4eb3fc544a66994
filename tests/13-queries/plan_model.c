/* plan_model.c - scans, filters, projections and joins as plain loops. */
#include "plan_model.h"

#include "property.h"

enum { WIDTH_MAX = 8 };

struct row {
    struct sql_datum cells[WIDTH_MAX];
    uint32_t width;
};

struct rows {
    struct row *items;
    size_t count;
};

enum status model_plan_unchecked(struct sql_fixture *fixture, const struct bound_statement *bound,
                                 struct sql_plan **out) {
    enum status status = sql_plan_statement(&fixture->arena, bound, out, &fixture->error);
    bool refused = status != STATUS_OK && strncmp(fixture->error.message, "invalid plan", 12) == 0;
    return refused ? STATUS_OK : status;
}

struct sql_plan *model_plan(struct sql_fixture *fixture, const char *query) {
    struct bound_statement *bound = NULL;
    struct sql_plan *plan = NULL;
    note("%s", query);
    if (sql_fixture_bind(fixture, query, &bound) != STATUS_OK ||
        model_plan_unchecked(fixture, bound, &plan) != STATUS_OK)
        fail_msg("it is refused: %s", fixture->error.message);
    return plan;
}

void model_note_plan(struct arena *arena, const struct sql_plan *plan) {
    struct slice *lines;
    size_t count;
    sql_explain(arena, plan, (struct sql_explain_options){0}, &lines, &count);
    for (size_t i = 0; i < count; i++)
        note("    %.*s", (int)lines[i].len, (const char *)lines[i].data);
}

const char *model_row_text(struct arena *arena, const int *row, size_t width) {
    const char *text = "";
    for (size_t c = 0; c < width; c++)
        text = row[c] == MODEL_NULL ? arena_printf(arena, "%s, null", text)
                                    : arena_printf(arena, "%s, %d", text, row[c]);
    return arena_printf(arena, "(%s)", width > 0 ? text + 2 : text);
}

static bool is_not_outer(void *arg, struct sql_expr *node) {
    (void)arg;
    return node->kind != SQL_EXPR_OUTER && node->kind != SQL_EXPR_SUBQUERY;
}

static struct sql_datum value_of(struct arena *arena, const struct sql_expr *expr,
                                 const struct row *row) {
    struct sql_column columns[WIDTH_MAX];
    struct sql_batch batch = {.columns = columns, .column_count = row->width};
    struct sql_datum value;
    struct sql_error error;
    assert_holds(0, sql_expr_walk((struct sql_expr *)expr, is_not_outer, NULL),
                 "the plan still has a subquery, or refers to an outer query");
    for (uint32_t c = 0; c < row->width; c++)
        sql_column_init_constant(&columns[c], arena, &row->cells[c]);
    sql_batch_set_rows(&batch, 1);
    struct sql_eval_context context = {.arena = arena, .row = &batch};
    assert_status(STATUS_OK, sql_expr_eval_datum(expr, &context, &value, &error));
    return value;
}

static bool passes(struct arena *arena, const struct sql_expr *condition, const struct row *row) {
    struct sql_datum value = condition ? value_of(arena, condition, row) : sql_datum_bool(true);
    return !value.is_null && value.boolean;
}

static void add(struct arena *arena, struct rows *rows, struct row row) {
    ARENA_GROW(arena, rows->items, rows->count);
    rows->items[rows->count++] = row;
}

static bool is_within(struct arena *arena, const struct sql_plan_scan *scan, const int *cells) {
    const struct sql_scan_bounds *bounds = &scan->bounds;
    const struct row none = {0};
    for (uint32_t i = 0; i < bounds->equal_count; i++) {
        const struct sql_key_values *equal = &bounds->equal[i];
        int cell = cells[scan->index->columns[i].column];
        bool found = equal->is_null && cell == MODEL_NULL;
        for (uint32_t k = 0; k < equal->count && !equal->is_null; k++)
            found |= value_of(arena, equal->values[k], &none).integer == cell;
        if (!found) return false;
    }
    if (!bounds->low && !bounds->high && !bounds->not_null) return true;
    int cell = cells[scan->index->columns[bounds->equal_count].column];
    return cell != MODEL_NULL &&
           (!bounds->low ||
            cell + bounds->low_inclusive > value_of(arena, bounds->low, &none).integer) &&
           (!bounds->high ||
            cell - bounds->high_inclusive < value_of(arena, bounds->high, &none).integer);
}

static struct sql_datum datum_of(int cell) {
    return cell == MODEL_NULL ? sql_datum_null(SQL_INT4) : sql_datum_int(SQL_INT4, cell);
}

static struct rows run_scan(struct arena *arena, const struct sql_plan *plan,
                            const struct model_table *table) {
    const struct sql_plan_scan *scan = &plan->scan;
    struct rows rows = {0};
    while (strcmp(table->name, scan->table->object.name) != 0)
        table++;
    for (size_t i = 0; i < table->count; i++) {
        struct row stored = {.width = MODEL_COLUMNS}, row = {.width = plan->column_count};
        if (!is_within(arena, scan, table->rows[i])) continue;
        for (uint32_t c = 0; c < MODEL_COLUMNS; c++)
            stored.cells[c] = datum_of(table->rows[i][c]);
        for (uint32_t c = 0; c < row.width; c++)
            row.cells[c] = stored.cells[scan->columns[c]];
        if (passes(arena, scan->index->bound_predicate, &stored) &&
            passes(arena, scan->filter, &row))
            add(arena, &rows, row);
    }
    return rows;
}

/* A side that is NULL is padded. */
static struct row pair_of(const struct sql_plan *plan, const struct row *left,
                          const struct row *right) {
    uint32_t left_width = plan->left->column_count;
    struct row pair = {.width = left_width + plan->right->column_count};
    for (uint32_t c = 0; c < pair.width; c++) {
        const struct row *side = c < left_width ? left : right;
        pair.cells[c] =
            side ? side->cells[c < left_width ? c : c - left_width] : sql_datum_null(SQL_INT4);
    }
    return pair;
}

static bool meet(struct arena *arena, const struct sql_plan *plan, const struct row *left,
                 const struct row *right) {
    const struct sql_plan_join *join = &plan->join;
    for (uint32_t k = 0; k < join->key_count; k++) {
        struct sql_datum a = value_of(arena, join->left_keys[k], left);
        struct sql_datum b = value_of(arena, join->right_keys[k], right);
        if (a.is_null || b.is_null ? !join->nulls_meet_all : sql_datum_compare(&a, &b) != 0)
            return false;
    }
    struct row pair = pair_of(plan, left, right);
    return passes(arena, join->condition, &pair);
}

static struct rows run_join(struct arena *arena, const struct sql_plan *plan, struct rows left,
                            struct rows right) {
    enum sql_join_kind kind = plan->join.kind;
    bool left_met[MODEL_ROWS] = {0}, right_met[MODEL_ROWS] = {0};
    struct rows rows = {0};
    for (size_t l = 0; l < left.count; l++) {
        for (size_t r = 0; r < right.count; r++) {
            if (!meet(arena, plan, &left.items[l], &right.items[r])) continue;
            left_met[l] = right_met[r] = true;
            if (kind <= SQL_JOIN_FULL)
                add(arena, &rows, pair_of(plan, &left.items[l], &right.items[r]));
        }
    }
    for (size_t l = 0; l < left.count; l++) {
        if (kind == (left_met[l] ? SQL_JOIN_SEMI : SQL_JOIN_ANTI)) add(arena, &rows, left.items[l]);
        if (!left_met[l] && (kind == SQL_JOIN_LEFT || kind == SQL_JOIN_FULL))
            add(arena, &rows, pair_of(plan, &left.items[l], NULL));
    }
    for (size_t r = 0; r < right.count; r++) {
        if (kind == (right_met[r] ? SQL_JOIN_RIGHT_SEMI : SQL_JOIN_RIGHT_ANTI))
            add(arena, &rows, right.items[r]);
        if (!right_met[r] && (kind == SQL_JOIN_RIGHT || kind == SQL_JOIN_FULL))
            add(arena, &rows, pair_of(plan, NULL, &right.items[r]));
    }
    return rows;
}

static bool is_same(const struct row *a, const struct row *b) {
    for (uint32_t c = 0; c < a->width; c++) {
        const struct sql_datum *x = &a->cells[c], *y = &b->cells[c];
        if (x->is_null != y->is_null || (!x->is_null && sql_datum_compare(x, y) != 0)) return false;
    }
    return true;
}

static struct rows run_distinct(struct arena *arena, struct rows input) {
    struct rows rows = {0};
    for (size_t i = 0; i < input.count; i++) {
        size_t first = 0;
        while (!is_same(&input.items[first], &input.items[i]))
            first++;
        if (first == i) add(arena, &rows, input.items[i]);
    }
    return rows;
}

static struct rows run_plan(struct arena *arena, const struct sql_plan *plan,
                            const struct model_table *tables) {
    struct rows rows = {0};
    if (plan->kind == SQL_PLAN_SCAN) return run_scan(arena, plan, tables);
    if (plan->kind == SQL_PLAN_VALUES && plan->values.row_count == 0) return rows;
    if (plan->kind == SQL_PLAN_DISTINCT)
        return run_distinct(arena, run_plan(arena, plan->left, tables));
    bool joins = plan->kind == SQL_PLAN_HASH_JOIN || plan->kind == SQL_PLAN_NESTED_LOOP;
    assert_holds(0, joins || plan->kind == SQL_PLAN_FILTER || plan->kind == SQL_PLAN_PROJECT,
                 "the plan has an operator that this query does not need");
    struct rows input = run_plan(arena, plan->left, tables);
    if (joins) return run_join(arena, plan, input, run_plan(arena, plan->right, tables));
    for (size_t i = 0; i < input.count; i++) {
        struct row row = input.items[i];
        row.width = plan->column_count;
        for (uint32_t c = 0; c < row.width && plan->kind == SQL_PLAN_PROJECT; c++)
            row.cells[c] = value_of(arena, plan->project.exprs[c], &input.items[i]);
        if (plan->kind == SQL_PLAN_PROJECT || passes(arena, plan->filter, &row))
            add(arena, &rows, row);
    }
    return rows;
}

void model_expect_rows(struct arena *arena, const struct sql_plan *plan,
                       const struct model_table *tables, const struct model_table *expected) {
    struct rows rows = run_plan(arena, plan, tables);
    bool returned[MODEL_ROWS] = {0};
    size_t width = plan->column_count;
    for (size_t i = 0; i < rows.count; i++) {
        int cells[MODEL_COLUMNS];
        size_t at = 0;
        for (size_t c = 0; c < width; c++) {
            const struct sql_datum *cell = &rows.items[i].cells[c];
            cells[c] = cell->is_null ? MODEL_NULL : (int)cell->integer;
        }
        while (at < expected->count &&
               (returned[at] || memcmp(cells, expected->rows[at], width * sizeof(int)) != 0))
            at++;
        assert_holds(0, at < expected->count, "this plan returns a row too many: %s",
                     model_row_text(arena, cells, width));
        returned[at] = true;
    }
    for (size_t at = 0; at < expected->count; at++)
        assert_holds(0, returned[at], "this plan loses the row %s",
                     model_row_text(arena, expected->rows[at], width));
}
