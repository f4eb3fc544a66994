/* sql_examples.c - examples are every STRIDE-th row of the sample, encoded as array elements. */
#include "sql_examples.h"

#include "row_codec.h"
#include "sql_datetime.h"
#include "sql_planner_internal.h"

enum { EXAMPLES_MIN = 8, EXAMPLES_MAX = 64, STRIDE = 47 };
enum { VALUE_BYTES_MAX = 4 << 10, COLUMN_BYTES_MAX = 32 << 10, TABLE_BYTES_MAX = 128 << 10 };
enum { OPERAND_BYTES_MAX = 128, OPERATORS_MAX = 4, MATCH_BYTES_MAX = 1 << 20 };

void sql_examples_enable(struct sql_sample *sample) {
    sample->examples =
        ARENA_ARRAY(sample->arena, struct slice, (size_t)EXAMPLES_MAX * sample->column_count);
}

void sql_examples_keep(struct sql_sample *sample, uint64_t place, const struct sql_batch *rows,
                       uint32_t row) {
    if (!sample->examples || place % STRIDE != 0 || place / STRIDE >= EXAMPLES_MAX) return;
    struct buf bytes = BUF_INIT;
    for (size_t c = 0; c < sample->column_count; c++) {
        struct sql_datum value = sql_column_get(&rows->columns[c], row);
        buf_clear(&bytes);
        if (!value.is_null && sql_type_storage(value.type) == SQL_STORE_BYTES &&
            value.text.len <= VALUE_BYTES_MAX)
            row_element_put(&bytes, &value);
        sample->examples[c * EXAMPLES_MAX + place / STRIDE] =
            arena_dup_slice(sample->arena, buf_slice(&bytes));
    }
    buf_deinit(&bytes);
}

struct slice sql_examples_of(struct sql_sample *sample, uint32_t column) {
    struct buf bytes = BUF_INIT;
    for (size_t i = 0; sample->examples && i < EXAMPLES_MAX; i++) {
        struct slice value = sample->examples[(size_t)column * EXAMPLES_MAX + i];
        size_t len = bytes.len + value.len;
        if (len > COLUMN_BYTES_MAX || len > TABLE_BYTES_MAX / sample->column_count) break;
        buf_append_slice(&bytes, value);
    }
    struct slice examples = arena_dup_slice(sample->arena, buf_slice(&bytes));
    buf_deinit(&bytes);
    return examples;
}

static bool is_small_constant(const struct sql_expr *expr) {
    return expr->kind == SQL_EXPR_CONST && !expr->constant.is_null &&
           sql_datum_steps(&expr->constant) <= OPERAND_BYTES_MAX;
}

const struct sql_expr *sql_examples_column(const struct sql_expr *condition) {
    static const char cheap[] = " ~~ ~~* !~~ !~~* @@ @> <@ && ? ?| ?& -> ->> #> #>> = <> ";
    for (int i = 0; i < OPERATORS_MAX && condition->kind != SQL_EXPR_COLUMN; i++) {
        const char *op = sql_expr_operator(condition);
        if (!op || !sql_is_among(slice_of_string(op), cheap)) return NULL;
        if (!sql_expr_node_is_immutable(condition)) return NULL;
        bool reversed = is_small_constant(condition->args[0]);
        if (!reversed && !is_small_constant(condition->args[1])) return NULL;
        condition = sql_expr_strip_widening(condition->args[reversed]);
    }
    return condition->kind == SQL_EXPR_COLUMN ? condition : NULL;
}

/* A pace asks after about a millisecond of work. */
static enum status stop_at_once(void *arg) {
    (void)arg;
    return STATUS_TOO_LARGE;
}

bool sql_examples_match(struct slice examples, const struct sql_expr *condition, struct pace *pace,
                        double *fraction) {
    if (pace_stopped(pace)) return false;
    struct pace own = {.ask = stop_at_once};
    struct budget budget;
    struct arena arena;
    budget_init(&budget, "estimate", MATCH_BYTES_MAX, NULL);
    budget.pace = &own;
    arena_init_from(&arena, &budget);
    struct sql_expr *test = sql_expr_copy(&arena, condition);
    struct sql_expr *column = (struct sql_expr *)sql_examples_column(test);
    column->column.index = 0;
    struct sql_batch batch;
    sql_batch_init(&batch, &arena, &column->type, 1, EXAMPLES_MAX);
    struct reader reader = reader_of(examples);
    uint32_t count = 0;
    for (; count < EXAMPLES_MAX; count++) {
        struct sql_datum value = row_element_get(&reader, column->type, &arena);
        if (value.is_null) break;
        sql_column_set(&batch.columns[0], count, &value);
    }
    sql_batch_set_rows(&batch, count);
    struct sql_eval_context context = {.arena = &arena};
    struct sql_error ignored = {0};
    uint16_t *rows = ARENA_ARRAY(&arena, uint16_t, SQL_BATCH_ROWS);
    bool known =
        count >= EXAMPLES_MIN && sql_expr_filter(sql_expr_state_new(&arena, test), &context, &batch,
                                                 rows, &ignored) == STATUS_OK;
    known &= !pace_stopped(&own) && !arena.over_budget;
    if (known) *fraction = sql_batch_rows(&batch) > 1 ? (double)sql_batch_rows(&batch) / count : 0;
    arena_deinit(&arena);
    budget_deinit(&budget);
    (void)pace_step(pace, own.steps);
    return known;
}
