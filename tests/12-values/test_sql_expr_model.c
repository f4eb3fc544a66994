/* test_sql_expr_model.c - generated expressions over generated batches, against an evaluation row
 * by row. p and q are boolean columns, and x and y are integers. */
#include "mem.h"
#include "property.h"
#include "sql_batch_demo.h"

enum { COLUMNS = 4, ROWS_MAX = 5, NULL_VALUE = 1000, DIVIDES_BY_ZERO = 1001 };

static const char *const names[COLUMNS] = {"p", "q", "x", "y"};
static const enum sql_type types[COLUMNS] = {SQL_BOOL, SQL_BOOL, SQL_INT4, SQL_INT4};

/* The functions that a test may call. */
enum reach { FILTER, STRICT_CALLS, AND_OR };

enum kind { COLUMN, CONSTANT, NOT, IS_NULL, DIVIDE, GREATER, AND, OR };

struct node {
    enum kind kind;
    int value; /* of a constant, or the number of a column */
    const struct node *left, *right;
    const char *sql, *postfix;
};

static const char *text_of(struct arena *arena, enum sql_type type, int value) {
    if (value == NULL_VALUE) return "null";
    return type == SQL_BOOL ? (value ? "true" : "false") : arena_printf(arena, "%d", value);
}

static struct node *draw_node(struct arena *arena, enum sql_type type, enum reach reach,
                              int depth) {
    static const enum kind kinds[] = {COLUMN, CONSTANT, NOT, IS_NULL, GREATER, GREATER,
                                      AND,    OR,       AND, OR,      AND,     OR};
    static const size_t kind_counts[] = {4, 6, ARRAY_LEN(kinds)};
    static const char *const words[] = {[DIVIDE] = "/", ">", "and", "or"};
    struct node *node = ARENA_NEW(arena, struct node);
    node->kind = type == SQL_BOOL && depth > 0  ? kinds[draw_below(kind_counts[reach])]
                 : depth > 0 && draw_chance(40) ? DIVIDE
                 : draw_chance(20)              ? CONSTANT
                                                : COLUMN;
    if (node->kind <= CONSTANT) {
        node->value = (int)draw_below(2) + (node->kind == COLUMN && type != SQL_BOOL ? 2 : 0);
        node->sql = node->postfix =
            node->kind == COLUMN ? names[node->value] : text_of(arena, type, node->value);
        return node;
    }
    enum sql_type operands = node->kind == DIVIDE || node->kind == GREATER ? SQL_INT4 : SQL_BOOL;
    const struct node *left = node->left = draw_node(arena, operands, reach, depth - 1);
    if (node->kind <= IS_NULL) {
        node->sql = node->kind == NOT ? arena_printf(arena, "(not %s)", left->sql)
                                      : arena_printf(arena, "(%s is null)", left->sql);
        node->postfix =
            arena_printf(arena, "%s %s", left->postfix, node->kind == NOT ? "not" : "isnull");
        return node;
    }
    const struct node *right = node->right = draw_node(arena, operands, reach, depth - 1);
    node->sql = arena_printf(arena, "(%s %s %s)", left->sql, words[node->kind], right->sql);
    node->postfix =
        arena_printf(arena, "%s %s %s", left->postfix, right->postfix, words[node->kind]);
    return node;
}

static int value_of(const struct node *node, const int *row) {
    if (node->kind <= CONSTANT) return node->kind == COLUMN ? row[node->value] : node->value;
    int left = value_of(node->left, row);
    bool connects = node->kind == AND || node->kind == OR;
    if (left == DIVIDES_BY_ZERO || (connects && left == (node->kind == OR))) return left;
    if (node->kind == IS_NULL) return left == NULL_VALUE;
    if (node->kind == NOT) return left == NULL_VALUE ? left : !left;
    int right = value_of(node->right, row);
    if (right == DIVIDES_BY_ZERO || (connects && right == (node->kind == OR))) return right;
    if (left == NULL_VALUE || right == NULL_VALUE) return NULL_VALUE;
    if (node->kind == DIVIDE) return right == 0 ? DIVIDES_BY_ZERO : left / right;
    return connects ? right : left > right;
}

struct sample {
    struct sql_batch batch;
    int cells[ROWS_MAX][COLUMNS];
    uint16_t selected[SQL_BATCH_ROWS];
};

static void fill_column(struct sample *sample, uint32_t number) {
    struct sql_column *column = &sample->batch.columns[number];
    bool constant = draw_chance(10), nullable = draw_bool();
    column->constant = column->may_be_null = false;
    for (uint32_t row = 0; row < sample->batch.row_count; row++) {
        int *cell = &sample->cells[row][number];
        *cell = constant && row > 0 ? sample->cells[0][number]
                                    : (int)draw_below(types[number] == SQL_BOOL ? 2 : 4);
        struct sql_datum value =
            types[number] == SQL_BOOL ? sql_datum_bool(*cell != 0) : sql_datum_int(SQL_INT4, *cell);
        /* The array of a constant has one entry, so the others are misleading. */
        if (constant && row > 0 && types[number] == SQL_BOOL) value.boolean = !value.boolean;
        sql_column_set(column, row, &value);
        if ((constant && row > 0) || !nullable || !draw_chance(40)) continue;
        sql_column_set_null(column, row);
        *cell = NULL_VALUE;
    }
    column->constant = constant;
}

static void draw_batch(struct arena *arena, struct sample *sample) {
    struct sql_batch *batch = &sample->batch;
    uint32_t count = 0;
    sql_batch_set_rows(batch, 1 + (uint32_t)draw_below(ROWS_MAX));
    note("a batch:");
    for (uint32_t c = 0; c < COLUMNS; c++) {
        fill_column(sample, c);
        if (batch->columns[c].constant) note("  %s is a constant column", names[c]);
    }
    for (uint32_t row = 0; row < batch->row_count; row++) {
        const int *cells = sample->cells[row];
        bool hidden = draw_chance(25);
        if (!hidden) sample->selected[count++] = (uint16_t)row;
        note("  row %u: p = %s, q = %s, x = %s, y = %s%s", row, text_of(arena, SQL_BOOL, cells[0]),
             text_of(arena, SQL_BOOL, cells[1]), text_of(arena, SQL_INT4, cells[2]),
             text_of(arena, SQL_INT4, cells[3]), hidden ? " (not selected)" : "");
    }
    if (count < batch->row_count)
        batch->selection = (struct sql_selection){sample->selected, count};
}

static int read_cell(const struct sql_column *column, uint32_t row) {
    struct sql_datum value = sql_column_get(column, row);
    return value.is_null              ? NULL_VALUE
           : column->type == SQL_BOOL ? value.boolean
                                      : (int)value.integer;
}

static void check_batch(struct sql_eval_context *context, struct sql_expr_state *state,
                        const struct node *root, struct sample *sample) {
    struct arena *arena = context->arena;
    struct sql_batch *batch = &sample->batch;
    struct sql_error error = {0};
    const struct sql_column *result = NULL;
    const char *expected = "", *kept = "";
    uint32_t row_count = batch->row_count;
    enum status status = sql_expr_eval(state, context, batch, &result, &error);
    for (uint32_t i = 0; i < batch->selection.count; i++) {
        uint32_t row = sql_selected(batch->selection, i);
        if (value_of(root, sample->cells[row]) != DIVIDES_BY_ZERO) continue;
        assert_holds(0,
                     sql_expr_filter(state, context, batch, sample->selected, &error) != STATUS_OK,
                     "row %u divides by zero, but the filter succeeds", row);
        return;
    }
    assert_holds(1, status == STATUS_OK, "it fails with \"%s\" on a row that it should skip",
                 error.message);
    for (uint32_t i = 0; i < batch->selection.count; i++) {
        uint32_t row = sql_selected(batch->selection, i);
        int value = value_of(root, sample->cells[row]);
        assert_holds(0, read_cell(result, row) == value, "row %u is %s instead of %s", row,
                     text_of(arena, SQL_BOOL, read_cell(result, row)),
                     text_of(arena, SQL_BOOL, value));
        if (value == true) expected = arena_printf(arena, "%s %u", expected, row);
    }
    uint16_t *rows = draw_bool() ? sample->selected : ARENA_ARRAY(arena, uint16_t, ROWS_MAX);
    assert_status(STATUS_OK, sql_expr_filter(state, context, batch, rows, &error));
    for (uint32_t i = 0; i < batch->selection.count; i++)
        kept = arena_printf(arena, "%s %u", kept, sql_selected(batch->selection, i));
    assert_holds(4, strcmp(expected, kept) == 0,
                 "sql_expr_filter keeps the rows [%s ] instead of [%s ]", kept, expected);
    assert_model(4, row_count, batch->row_count);
    for (uint32_t cell = 0; cell < row_count * COLUMNS; cell++)
        assert_holds(0,
                     read_cell(&batch->columns[cell % COLUMNS], cell / COLUMNS) ==
                         sample->cells[cell / COLUMNS][cell % COLUMNS],
                     "the input column %s has changed", names[cell % COLUMNS]);
}

static void check_expression(enum reach reach) {
    struct arena arena;
    struct sample sample;
    struct sql_expr *expr;
    struct sql_error error;
    arena_init(&arena, 0);
    sql_batch_init(&sample.batch, &arena, types, COLUMNS, ROWS_MAX);
    const struct node *root = draw_node(&arena, SQL_BOOL, reach, 3);
    note("the condition %s", root->sql);
    assert_status(STATUS_OK, sql_batch_demo_parse(&arena, slice_of_string(root->postfix), names,
                                                  &sample.batch, &expr, &error));
    struct sql_expr_state *state = sql_expr_state_new(&arena, expr);
    for (size_t i = 0; draw_more(i, 4); i++) {
        draw_batch(&arena, &sample);
        check_batch(&(struct sql_eval_context){.arena = &arena}, state, root, &sample);
    }
    arena_deinit(&arena);
}

PROPERTY_TEST("expressions.1", 4, a_filter_keeps_the_true_rows_of_any_batches, 200) {
    check_expression(FILTER);
}

PROPERTY_TEST("expressions.2", 2, strict_functions_agree_with_evaluation_row_by_row_on_any_batches,
              800) {
    check_expression(STRICT_CALLS);
}

PROPERTY_TEST("expressions.3", 3, any_condition_agrees_with_evaluation_row_by_row_on_any_batches,
              1200) {
    check_expression(AND_OR);
}
