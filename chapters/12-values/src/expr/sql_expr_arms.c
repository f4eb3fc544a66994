/* sql_expr_arms.c - a long OR or CASE whose arms compare the same columns with constants.
 *
 *   (a, b) IN ((1, 2), (3, 4), ...)         CASE WHEN id = 1 THEN ... WHEN id = 2 THEN ... END
 *
 * ORMs write one arm for each row that they load or update, so testing every arm for every row
 * takes quadratic time. Here the leading equalities of the arms are sorted once, and a row skips
 * the arms before the first one with its key. Those are false for it, whatever else they contain.
 * From that arm on, the row is evaluated as in any OR or CASE. An OR whose arms have nothing but
 * their keys evaluates no arm, which also saves a batch of memory for each equality. */
#include <stdlib.h>

#include "pace_sort.h"
#include "sql_expr_internal.h"

enum {
    KEY_WIDTH_MAX = 8,
    UNINDEXED_ROWS_MAX = 16, /* for so few, sorting the arms costs more than it saves */
    STEPS_A_SEARCH = 200
};

struct arm {
    const struct sql_datum *key;
    uint32_t width;
    uint32_t number;
};

/* A row, and the first arm that may be true for it. */
struct start {
    uint32_t arm;
    uint16_t row;
};

struct sql_arm_index {
    struct arm *arms; /* by key, and then by number */
    uint32_t count;
    uint32_t width;
    bool is_exact; /* of an OR whose arms have nothing but their keys */
    struct sql_expr_state *operands[KEY_WIDTH_MAX];
    struct start starts[SQL_BATCH_ROWS]; /* of one batch, by arm and then by row */
    bool decided[SQL_BATCH_ROWS];
};

/* ---- the index ------------------------------------------------------------------------------- */

/* A CASE has a result behind each condition. */
static uint32_t stride_of(const struct sql_expr *expr) {
    return expr->kind == SQL_EXPR_CASE ? 2 : 1;
}

static struct sql_expr_state *condition_of(const struct sql_expr_state *state, uint32_t arm) {
    return state->args[(size_t)arm * stride_of(state->expr)];
}

static bool is_value(const struct sql_expr_state *state) {
    enum sql_expr_kind kind = sql_expr_strip_widening(state->expr)->kind;
    return kind == SQL_EXPR_CONST || kind == SQL_EXPR_PARAM;
}

struct equality {
    struct sql_expr_state *operand, *value; /* NULL: it is not `column = value` */
};

static uint32_t conjunct_count(const struct sql_expr_state *condition) {
    return condition->expr->kind == SQL_EXPR_AND ? condition->expr->arg_count : 1;
}

static struct equality conjunct_of(struct sql_expr_state *condition, uint32_t place) {
    bool is_and = condition->expr->kind == SQL_EXPR_AND;
    if (place >= conjunct_count(condition)) return (struct equality){0};
    const struct sql_expr_state *test = is_and ? condition->args[place] : condition;
    const char *op = sql_expr_operator(test->expr);
    if (!op || strcmp(op, "=") != 0) return (struct equality){0};
    bool is_reversed = is_value(test->args[0]);
    struct equality found = {test->args[is_reversed], test->args[!is_reversed]};
    enum sql_type left = found.operand->expr->type, right = found.value->expr->type;
    bool is_key = sql_expr_strip_widening(found.operand->expr)->kind == SQL_EXPR_COLUMN &&
                  is_value(found.value) &&
                  (left == right || (sql_type_is_integer(left) && sql_type_is_integer(right)));
    return is_key ? found : (struct equality){0};
}

/* The operand that all arms compare with a value in this conjunct; or NULL. */
static struct sql_expr_state *common_operand(const struct sql_expr_state *state, uint32_t count,
                                             uint32_t place) {
    struct sql_expr_state *first = conjunct_of(condition_of(state, 0), place).operand;
    for (uint32_t arm = 1; first && arm < count; arm++) {
        const struct sql_expr_state *other = conjunct_of(condition_of(state, arm), place).operand;
        if (!other || !sql_expr_equal(first->expr, other->expr)) return NULL;
    }
    return first;
}

static int compare_keys(const struct arm *a, const struct arm *b) {
    int order = 0;
    for (uint32_t i = 0; i < a->width && order == 0; i++)
        order = sql_datum_compare(&a->key[i], &b->key[i]);
    return order;
}

static int compare_arms(const void *left, const void *right) {
    const struct arm *a = left, *b = right;
    int order = compare_keys(a, b);
    return order != 0 ? order : (a->number > b->number) - (a->number < b->number);
}

/* Leaves state->arm_index NULL if the arms have no common key, or if a key has a NULL. */
static enum status make_index(struct sql_expr_state *state, struct sql_evaluation *evaluation) {
    uint32_t count = state->expr->arg_count / stride_of(state->expr), width = 0;
    struct sql_expr_state *operands[KEY_WIDTH_MAX] = {0};
    while (width < KEY_WIDTH_MAX && (operands[width] = common_operand(state, count, width)))
        width++;
    if (width == 0) return STATUS_OK;
    struct sql_evaluation one_row = *evaluation; /* a cast takes no room for a batch then */
    one_row.row_count = 1;
    struct arm *arms = ARENA_ARRAY(state->arena, struct arm, count);
    for (uint32_t arm = 0; arm < count; arm++) {
        struct sql_datum *key = ARENA_ARRAY(state->arena, struct sql_datum, width);
        pace_give_way(arena_pace(state->arena), STEPS_A_SEARCH);
        for (uint32_t i = 0; i < width; i++) {
            const struct sql_column *value;
            TRY(sql_evaluate(conjunct_of(condition_of(state, arm), i).value, &one_row,
                             (struct sql_selection){NULL, 1}, &value));
            struct sql_datum datum = sql_column_get(value, 0);
            if (datum.is_null) return STATUS_OK;
            datum.type = operands[i]->expr->type;
            key[i] = sql_datum_dup(state->arena, &datum);
        }
        arms[arm] = (struct arm){key, width, arm};
    }
    pace_sort(arena_pace(state->arena), arms, count, sizeof(*arms), compare_arms);
    TRY(sql_pace_check(arena_pace(state->arena), evaluation->error));
    struct sql_arm_index *index = state->arm_index = ARENA_NEW(state->arena, struct sql_arm_index);
    index->arms = arms;
    index->count = count;
    index->width = width;
    index->is_exact = state->expr->kind == SQL_EXPR_OR;
    for (uint32_t arm = 0; arm < count; arm++)
        index->is_exact &= conjunct_count(condition_of(state, arm)) == width;
    memcpy(index->operands, operands, sizeof(operands));
    return STATUS_OK;
}

/* The number of the first arm with this key, which has no NULL; or index->count. */
static uint32_t first_arm(const struct sql_arm_index *index, const struct sql_datum *key) {
    const struct arm wanted = {key, index->width, 0};
    uint32_t low = 0, high = index->count;
    while (low < high) {
        uint32_t middle = low + (high - low) / 2;
        if (compare_keys(&index->arms[middle], &wanted) < 0)
            low = middle + 1;
        else
            high = middle;
    }
    bool found = low < index->count && compare_keys(&index->arms[low], &wanted) == 0;
    return found ? index->arms[low].number : index->count;
}

/* For a key with a NULL: does some arm agree with its other values? */
static bool may_match(const struct sql_arm_index *index, const struct sql_datum *key) {
    for (const struct arm *arm = index->arms; arm < index->arms + index->count; arm++) {
        uint32_t i = 0;
        while (i < index->width &&
               (key[i].is_null || sql_datum_compare(&key[i], &arm->key[i]) == 0))
            i++;
        if (i == index->width) return true;
    }
    return false;
}

/* ---- evaluating ------------------------------------------------------------------------------ */

static int compare_starts(const void *left, const void *right) {
    const struct start *a = left, *b = right;
    return a->arm != b->arm ? (a->arm > b->arm) - (a->arm < b->arm) : a->row - b->row;
}

/* Fills the index's `starts` with the rows for which arms must be tested, and sets *count. An exact
 * index answers for all rows itself. */
static enum status find_starts(struct sql_expr_state *state, struct sql_evaluation *evaluation,
                               struct sql_selection rows, uint32_t *count) {
    struct sql_arm_index *index = state->arm_index;
    const struct sql_column *operands[KEY_WIDTH_MAX];
    for (uint32_t i = 0; i < index->width; i++)
        TRY(sql_evaluate(index->operands[i], evaluation, rows, &operands[i]));
    struct pace *pace = arena_pace(evaluation->context->arena);
    *count = 0;
    for (uint32_t i = 0; i < rows.count; i++) {
        struct sql_datum key[KEY_WIDTH_MAX];
        uint32_t row = sql_selected(rows, i);
        bool has_null = false;
        for (uint32_t k = 0; k < index->width; k++) {
            key[k] = sql_column_get(operands[k], row);
            has_null |= key[k].is_null;
        }
        /* An arm that compares with a NULL is not false, so such a row skips none. */
        uint32_t arm = has_null ? 0 : first_arm(index, key);
        if (index->is_exact) {
            state->column.booleans[row] = !has_null && arm < index->count;
            state->column.nulls[row] = has_null && may_match(index, key);
            state->column.may_be_null |= state->column.nulls[row];
        } else if (arm < index->count) {
            index->starts[(*count)++] = (struct start){arm, (uint16_t)row};
        }
        if (!pace_step(pace, has_null ? index->count : STEPS_A_SEARCH)) break;
    }
    qsort(index->starts, *count, sizeof(*index->starts), compare_starts);
    return sql_pace_check(pace, evaluation->error);
}

/* Merges the rows that start at an arm into the open ones. Both are in ascending order. */
static void open_rows(uint16_t *open, uint32_t open_count, const struct start *starts,
                      uint32_t count) {
    while (count > 0) {
        uint16_t *last = &open[open_count + count - 1];
        if (open_count > 0 && open[open_count - 1] > starts[count - 1].row)
            *last = open[--open_count];
        else
            *last = starts[--count].row;
    }
}

static enum status take_results(struct sql_expr_state *state, struct sql_evaluation *evaluation,
                                uint32_t arg, struct sql_selection rows) {
    const struct sql_column *result;
    if (rows.count == 0) return STATUS_OK;
    TRY(sql_evaluate(state->args[arg], evaluation, rows, &result));
    for (uint32_t i = 0; i < rows.count; i++) {
        uint32_t row = sql_selected(rows, i);
        sql_column_copy(&state->column, row, result, row, NULL);
    }
    return STATUS_OK;
}

/* Tests the *open_count rows in state->rows, and leaves there those that the arm does not
 * decide. */
static enum status test_arm(struct sql_expr_state *state, struct sql_evaluation *evaluation,
                            uint32_t arm, uint32_t *open_count) {
    struct sql_selection open = {state->rows, *open_count}, taken = {state->matched, 0};
    bool is_or = state->expr->kind == SQL_EXPR_OR;
    const struct sql_column *truth;
    TRY(sql_evaluate(condition_of(state, arm), evaluation, open, &truth));
    *open_count = 0;
    for (uint32_t i = 0; i < open.count; i++) {
        uint16_t row = state->rows[i];
        bool is_true = sql_column_is_true(truth, row), is_null = sql_column_is_null(truth, row);
        state->arm_index->decided[row] = is_true;
        if (is_true)
            state->matched[taken.count++] = row;
        else
            state->rows[(*open_count)++] = row;
        if (is_or && (is_true || is_null)) {
            state->column.booleans[row] = is_true;
            state->column.nulls[row] = is_null;
            state->column.may_be_null |= is_null;
        }
    }
    return is_or ? STATUS_OK : take_results(state, evaluation, 2 * arm + 1, taken);
}

static enum status test_arms(struct sql_expr_state *state, struct sql_evaluation *evaluation,
                             uint32_t start_count) {
    const struct sql_arm_index *index = state->arm_index;
    uint32_t next = 0, open_count = 0;
    for (uint32_t arm = 0; arm < index->count && (open_count > 0 || next < start_count); arm++) {
        if (open_count == 0) arm = index->starts[next].arm;
        uint32_t first = next;
        while (next < start_count && index->starts[next].arm == arm)
            next++;
        open_rows(state->rows, open_count, index->starts + first, next - first);
        open_count += next - first;
        TRY(test_arm(state, evaluation, arm, &open_count));
    }
    return STATUS_OK;
}

static enum status evaluate_indexed(struct sql_expr_state *state, struct sql_evaluation *evaluation,
                                    struct sql_selection rows, const struct sql_column **out) {
    struct sql_arm_index *index = state->arm_index;
    bool is_or = state->expr->kind == SQL_EXPR_OR;
    uint32_t start_count;
    *out = sql_evaluate_into(state, evaluation);
    for (uint32_t i = 0; i < rows.count; i++) {
        uint32_t row = sql_selected(rows, i);
        index->decided[row] = false;
        if (is_or) state->column.booleans[row] = state->column.nulls[row] = 0;
    }
    TRY(find_starts(state, evaluation, rows, &start_count));
    TRY(test_arms(state, evaluation, start_count));
    if (is_or) return STATUS_OK;
    struct sql_selection others = {state->rows, 0};
    for (uint32_t i = 0; i < rows.count; i++) {
        uint32_t row = sql_selected(rows, i);
        if (!index->decided[row]) state->rows[others.count++] = (uint16_t)row;
    }
    return take_results(state, evaluation, state->expr->arg_count - 1, others);
}

enum status sql_evaluate_many_arms(struct sql_expr_state *state, struct sql_evaluation *evaluation,
                                   struct sql_selection rows, const struct sql_column **out) {
    if (!state->ready) {
        state->rows_seen += evaluation->row_count;
        state->ready = state->rows_seen > UNINDEXED_ROWS_MAX;
        if (state->ready) TRY(make_index(state, evaluation));
    }
    if (state->arm_index) return evaluate_indexed(state, evaluation, rows, out);
    return state->expr->kind == SQL_EXPR_OR ? sql_evaluate_and_or(state, evaluation, rows, out)
                                            : sql_evaluate_case(state, evaluation, rows, out);
}
