/* sql_exec_subquery.c - queries within expressions: asked with values, answered by plans that are
 * kept.
 *
 * A query has its states made when it is asked for the first time; later it is only rescanned.
 * Answers are remembered by what was asked: one that is asked without values runs once. */
#include "mem.h"
#include "row_codec.h"
#include "sql_array.h"
#include "sql_exec_prefetch.h"

enum { ANSWERS_MAX = 10000 }; /* remembered at a time */

struct sql_known_answers {
    const struct sql_expr *expr;
    struct sql_node *root;
    enum sql_type *types;       /* of the values asked with, then of the answer */
    struct sql_row_store store; /* in `memory`, as the index is */
    struct sql_row_index index;
    struct arena memory;
    struct sql_batch asked; /* one row */
    const struct sql_column **columns;
    struct sql_questions questions; /* valid while the query runs */
    struct sql_prefetch *prefetch;  /* or NULL */
    struct sql_datum **rows; /* of SET (a, b) = (query), by question; NULL: it has found none */
};

static void forget(struct sql_known_answers *answers) {
    arena_reset(&answers->memory);
    sql_row_store_init(&answers->store, &answers->memory, answers->types,
                       answers->expr->arg_count + 1);
    sql_row_index_init(&answers->index, &answers->memory);
}

static enum status start(struct sql_exec *exec, const struct sql_expr *expr,
                         struct sql_known_answers **out, struct sql_error *error) {
    uint32_t count = expr->arg_count;
    struct sql_known_answers *answers = ARENA_NEW(&exec->arena, struct sql_known_answers);
    *out = answers;
    answers->expr = expr;
    answers->types = ARENA_ARRAY(&exec->arena, enum sql_type, count + 1);
    answers->columns = ARENA_ARRAY(&exec->arena, const struct sql_column *, count + 1);
    for (uint32_t i = 0; i < count; i++)
        answers->types[i] = expr->args[i]->type;
    answers->types[count] = expr->type;
    sql_batch_init(&answers->asked, &exec->arena, answers->types, count + 1, 1);
    for (uint32_t i = 0; i <= count; i++)
        answers->columns[i] = &answers->asked.columns[i];
    arena_init_from(&answers->memory, exec->memory);
    forget(answers);
    TRY(sql_exec_make_node(exec, expr->subquery->plan, &answers->root, error));
    if (expr->subquery->kind == SQL_SUBQUERY_EXISTS) answers->root->root_demand = 1;
    if (expr->subquery->cacheable)
        answers->prefetch =
            sql_prefetch_new(exec, expr->subquery->plan, expr->subquery->slots, count);
    return STATUS_OK;
}

/* The states of a query, by its number. */
static enum status find(struct sql_exec *exec, const struct sql_expr *expr,
                        struct sql_known_answers **out, struct sql_error *error) {
    uint32_t number = expr->subquery->number;
    while (exec->answers_count <= number) {
        ARENA_GROW(&exec->arena, exec->answers, exec->answers_count);
        exec->answers[exec->answers_count++] = NULL;
    }
    *out = exec->answers[number];
    if (*out != NULL) return STATUS_OK;
    TRY(start(exec, expr, out, error));
    exec->answers[number] = *out;
    return STATUS_OK;
}

/* ---- running --------------------------------------------------------------------------------- */

static bool yields_row(const struct sql_known_answers *answers) {
    return answers->expr->subquery->kind == SQL_SUBQUERY_VALUE &&
           answers->root->plan->column_count > 1;
}

/* The other columns are asked the same questions next. `batch` is NULL if there is no row. */
static void keep_row(struct sql_known_answers *answers, const struct sql_batch *batch) {
    const struct sql_questions *questions = &answers->questions;
    if (questions->current == 0) {
        forget(answers);
        answers->rows = ARENA_ARRAY(&answers->memory, struct sql_datum *, questions->rows.count);
    }
    if (batch == NULL) return;
    struct sql_datum *row = ARENA_ARRAY(&answers->memory, struct sql_datum, batch->column_count);
    for (uint32_t c = 1; c < batch->column_count; c++) {
        row[c] = sql_column_get(&batch->columns[c], sql_selected(batch->selection, 0));
        row[c] = sql_datum_dup(&answers->memory, &row[c]);
    }
    answers->rows[questions->current] = row;
}

static enum status first_value(struct sql_known_answers *answers, struct arena *arena,
                               struct sql_datum *out, struct sql_error *error) {
    struct sql_node *root = answers->root;
    struct sql_batch *batch;
    TRY(sql_exec_next_of(root, &batch, error));
    if (yields_row(answers)) keep_row(answers, batch);
    out->is_null = batch == NULL;
    if (batch == NULL) return STATUS_OK;
    struct sql_datum value = sql_column_get(&batch->columns[0], sql_selected(batch->selection, 0));
    *out = sql_datum_dup(arena, &value);
    if (batch->selection.count == 1) TRY(sql_exec_next_of(root, &batch, error));
    if (batch == NULL) return STATUS_OK;
    return sql_error_set(error, SQLSTATE_CARDINALITY_VIOLATION,
                         "more than one row returned by a subquery used as an expression");
}

static enum status any_true(struct sql_node *root, struct sql_datum *out, struct sql_error *error) {
    *out = sql_datum_bool(false);
    for (;;) {
        struct sql_batch *batch;
        TRY(sql_exec_next_of(root, &batch, error));
        if (batch == NULL) return STATUS_OK;
        const struct sql_column *truth = &batch->columns[0];
        for (uint32_t i = 0; i < batch->selection.count; i++) {
            uint32_t row = sql_selected(batch->selection, i);
            if (sql_column_is_null(truth, row)) {
                out->is_null = true;
            } else if (truth->booleans[sql_column_at(truth, row)] != 0) {
                *out = sql_datum_bool(true);
                return STATUS_OK;
            }
        }
    }
}

static enum status all_values(struct sql_node *root, struct arena *arena, struct sql_datum *out,
                              struct sql_error *error) {
    struct sql_datum *values = NULL;
    uint32_t count = 0;
    for (;;) {
        struct sql_batch *batch;
        TRY(sql_exec_next_of(root, &batch, error));
        if (batch == NULL) break;
        for (uint32_t i = 0; i < batch->selection.count; i++) {
            struct sql_datum value =
                sql_column_get(&batch->columns[0], sql_selected(batch->selection, i));
            ARENA_GROW(arena, values, count);
            values[count++] = sql_datum_dup(arena, &value);
            TRY(sql_arena_check(arena, error));
        }
    }
    struct sql_array array = sql_array_of(root->plan->columns[0].type.type, values, count);
    return sql_array_close(arena, &array, out, error);
}

static enum status run(struct sql_exec *exec, struct sql_known_answers *answers,
                       struct arena *arena, struct sql_datum *out, struct sql_error *error) {
    struct sql_node *root = answers->root;
    struct sql_batch *batch;
    sql_exec_rescan_node(root);
    TRY(sql_exec_pause(root, 1, error));
    TRY(sql_budget_check(exec->memory, 0, error));
    switch (answers->expr->subquery->kind) {
    case SQL_SUBQUERY_EXISTS:
        TRY(sql_exec_next_of(root, &batch, error));
        *out = sql_datum_bool(batch != NULL);
        return STATUS_OK;
    case SQL_SUBQUERY_ANY:
        return any_true(root, out, error);
    case SQL_SUBQUERY_ARRAY:
        return all_values(root, arena, out, error);
    case SQL_SUBQUERY_VALUE:
        break;
    }
    return first_value(answers, arena, out, error);
}

/* ---- remembering ----------------------------------------------------------------------------- */

/* Values that compare equal but are not the same, as 1.0 and 1.00, may have other answers. */
static bool is_exact(const struct sql_column *const *args, uint32_t count, uint32_t row) {
    for (uint32_t i = 0; i < count; i++) {
        struct sql_datum value = sql_column_get(args[i], row);
        if (!value.is_null && !row_key_is_exact(&value)) return false;
    }
    return true;
}

static uint32_t recall(struct sql_known_answers *answers, const struct sql_column *const *args,
                       uint32_t row, uint64_t hash) {
    uint32_t count = answers->expr->arg_count;
    uint32_t number = sql_row_index_first(&answers->index, hash);
    while (number != SQL_ROW_NONE &&
           !sql_row_store_equals(&answers->store, number, 0, args, count, row)) {
        number = sql_row_index_next(&answers->index, number);
    }
    return number;
}

void sql_exec_set_outer(struct sql_exec *exec, uint32_t slot, const struct sql_datum *value) {
    while (exec->outer_count <= slot) {
        ARENA_GROW(&exec->arena, exec->subqueries.values, exec->outer_count);
        exec->outer_count++;
    }
    exec->subqueries.values[slot] = *value;
}

static bool is_answered(void *arg, uint32_t row) {
    struct sql_known_answers *answers = arg;
    const struct sql_column *const *args = answers->questions.args;
    uint32_t count = answers->expr->arg_count;
    return is_exact(args, count, row) &&
           recall(answers, args, row, sql_row_hash(args, count, row)) != SQL_ROW_NONE;
}

/* The query will be asked for every row of the batch. */
static enum status prefetch(struct sql_known_answers *answers, struct sql_error *error) {
    struct sql_outer_rows outer = {.values = answers->questions.args,
                                   .rows = answers->questions.rows,
                                   .current = answers->questions.current,
                                   .demand = SQL_ALL_ROWS,
                                   .is_answered = is_answered,
                                   .arg = answers};
    return sql_prefetch_before_run(answers->prefetch, &outer, error);
}

enum status sql_exec_ask(struct sql_subqueries *subqueries, const struct sql_expr *expr,
                         const struct sql_datum *args, struct arena *arena, struct sql_datum *out,
                         struct sql_error *error) {
    struct sql_exec *exec = CONTAINER_OF(subqueries, struct sql_exec, subqueries);
    uint32_t count = expr->arg_count;
    struct sql_known_answers *answers;
    /* At a range: a row needs a value that the gateway has deferred (sql_program.h). */
    if (!expr->subquery) return sql_error_from_status(error, STATUS_TOO_LARGE);
    TRY(find(exec, expr, &answers, error));
    if (expr->subquery->column > 0) {
        const struct sql_datum *row = answers->rows[subqueries->questions.current];
        *out =
            row ? sql_datum_dup(arena, &row[expr->subquery->column]) : sql_datum_null(expr->type);
        return STATUS_OK;
    }
    for (uint32_t i = 0; i < count; i++)
        sql_column_set(&answers->asked.columns[i], 0, &args[i]);
    uint64_t hash = sql_row_hash(answers->columns, count, 0);
    bool exact = expr->subquery->cacheable && (count == 0 || !yields_row(answers)) &&
                 is_exact(answers->columns, count, 0);
    uint32_t number = exact ? recall(answers, answers->columns, 0, hash) : SQL_ROW_NONE;
    if (number != SQL_ROW_NONE) {
        struct sql_datum known = sql_column_get(
            sql_row_store_column(&answers->store, number, count), number % SQL_BATCH_ROWS);
        *out = sql_datum_dup(arena, &known);
        return STATUS_OK;
    }
    for (uint32_t i = 0; i < count; i++)
        sql_exec_set_outer(exec, expr->subquery->slots[i], &args[i]);
    answers->questions = subqueries->questions;
    TRY(prefetch(answers, error));
    TRY(run(exec, answers, arena, out, error));
    out->type = expr->type;
    if (!exact) return STATUS_OK;
    if (answers->store.row_count == ANSWERS_MAX) forget(answers);
    sql_column_set(&answers->asked.columns[count], 0, out);
    number = sql_row_store_append(&answers->store, answers->columns, count + 1, 0);
    sql_row_index_add(&answers->index, number, hash);
    return STATUS_OK;
}

void sql_exec_end_subqueries(struct sql_exec *exec) {
    for (uint32_t i = 0; i < exec->answers_count; i++) {
        if (exec->answers[i]) arena_deinit(&exec->answers[i]->memory);
    }
}
