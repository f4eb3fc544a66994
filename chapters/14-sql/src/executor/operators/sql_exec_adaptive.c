/* sql_exec_adaptive.c - lets a join or a sort change its input when it has seen the actual rows. */
#include "sql_exec_internal.h"

struct sql_node *sql_exec_find_driver(struct sql_node *node, enum sql_plan_kind kind) {
    while (node && node->plan->kind != kind)
        node = sql_plan_is_batched_lookup(node->plan) ? node->right : node->left;
    return node;
}

/* ---- CHOICE: its state is the chosen input --------------------------------------------------- */

static void choice_rescan(struct sql_node *node) { node->state = node->left; }

void sql_exec_choose_whole(struct sql_node *choice) { choice->state = choice->right; }

static enum status choice_init(struct sql_node *node, struct sql_error *error) {
    (void)error;
    choice_rescan(node);
    return STATUS_OK;
}

static enum status choice_next(struct sql_node *node, struct sql_batch **out,
                               struct sql_error *error) {
    return sql_exec_next_of(node->state, out, error);
}

const struct sql_node_ops sql_exec_choice = {choice_init, choice_next, choice_rescan, NULL};

/* ---- PREFIX ---------------------------------------------------------------------------------- */

/* The joins above finish every row that they have received, and later rows would sort behind
 * those. A join may multiply its rows, so the batches start small and double. */
struct prefix_state {
    struct sql_batch *input; /* or NULL */
    uint32_t next;           /* in its selection */
    uint64_t given, wanted;
};

static void prefix_rescan(struct sql_node *node) {
    *(struct prefix_state *)node->state = (struct prefix_state){.wanted = SQL_BATCH_ROWS};
}

void sql_exec_prefix_want(struct sql_node *prefix, uint64_t rows) {
    ((struct prefix_state *)prefix->state)->wanted = rows;
}

static enum status prefix_init(struct sql_node *node, struct sql_error *error) {
    (void)error;
    node->state = ARENA_NEW(&node->exec->arena, struct prefix_state);
    prefix_rescan(node);
    return STATUS_OK;
}

static enum status prefix_next(struct sql_node *node, struct sql_batch **out,
                               struct sql_error *error) {
    struct prefix_state *state = node->state;
    *out = NULL;
    if (state->wanted == 0) return STATUS_OK;
    if (!state->input || state->next == sql_batch_rows(state->input)) {
        state->next = 0;
        TRY(sql_exec_pull(node, node->left, &state->input, error));
        if (!state->input) return STATUS_OK;
    }
    uint16_t *rows = sql_exec_rows(node);
    uint32_t count = 0;
    while (state->next < sql_batch_rows(state->input) &&
           (count < state->wanted || count < state->given))
        rows[count++] = (uint16_t)sql_selected(state->input->selection, state->next++);
    state->given += count;
    node->batch = *state->input;
    node->batch.selection = (struct sql_selection){rows, count};
    *out = &node->batch;
    return STATUS_OK;
}

const struct sql_node_ops sql_exec_prefix = {prefix_init, prefix_next, prefix_rescan, NULL};

/* ---- swapping the sides of a join ------------------------------------------------------------ */

static bool move_column(void *arg, struct sql_expr *node) {
    const struct sql_plan *swapped = arg;
    if (node->kind == SQL_EXPR_COLUMN)
        node->column.index =
            (node->column.index + swapped->left->column_count) % swapped->column_count;
    return true;
}

enum status sql_exec_swap_join(const struct sql_node *join, struct sql_node **out,
                               struct sql_error *error) {
    struct arena *arena = &join->exec->arena;
    const struct sql_plan *old = join->plan;
    uint32_t count = old->column_count;
    struct sql_plan *plan = arena_dup(arena, old, sizeof(*old));
    plan->left = old->right;
    plan->right = old->left;
    plan->join.kind = sql_join_mirrored(old->join.kind);
    plan->join.left_keys = old->join.right_keys;
    plan->join.right_keys = old->join.left_keys;
    plan->join.may_swap = plan->join.reuses_right = false;
    if (old->join.condition) plan->join.condition = sql_expr_copy(arena, old->join.condition);
    (void)sql_expr_walk(plan->join.condition, move_column, plan);
    struct sql_plan_column *columns = ARENA_ARRAY(arena, struct sql_plan_column, count + 1);
    struct sql_expr **exprs = ARENA_ARRAY(arena, struct sql_expr *, count + 1);
    for (uint32_t i = 0; i < count; i++) {
        struct sql_expr column = {
            .kind = SQL_EXPR_COLUMN, .type = old->columns[i].type.type, .column.index = i};
        (void)move_column(plan, &column);
        columns[column.column.index] = old->columns[i];
        exprs[i] = arena_dup(arena, &column, sizeof(column));
    }
    plan->columns = columns;
    struct sql_plan restore = {.kind = SQL_PLAN_PROJECT,
                               .left = plan,
                               .column_count = count,
                               .columns = old->columns,
                               .project.exprs = exprs};
    return sql_exec_make_node(join->exec, arena_dup(arena, &restore, sizeof(restore)), out, error);
}
