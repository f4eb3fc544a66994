/* sql_exec_lock.c - LOCK: rows of a table that are about to be given out are locked first.
 *
 * Whoever had one locked before may have changed it: its latest version takes the place of the one
 * that was found, if it still meets the conditions. As in PostgreSQL, it is tested with the rows
 * that it was joined with, and no other partners are looked for. */
#include "sql_entry.h"
#include "sql_exec_internal.h"
#include "sql_shards.h"

struct lock_state {
    struct row_decoder decoder;
    enum sql_type *types;    /* of the table's columns that the input has */
    struct sql_batch latest; /* those columns of the rows that were locked last */
    struct sql_expr_state *filter;
    struct sql_expr_state **on; /* of each rejoin */
    struct sql_batch *input;    /* NULL: used up */
    uint32_t input_at;          /* rows of its selection that were dealt with */
};

static enum status lock_init(struct sql_node *node, struct sql_error *error) {
    (void)error;
    const struct sql_plan_lock *lock = &node->plan->lock;
    struct arena *arena = &node->exec->arena;
    struct lock_state *state = ARENA_NEW(arena, struct lock_state);
    state->types = ARENA_ARRAY(arena, enum sql_type, lock->column_count);
    for (uint32_t c = 0; c < lock->column_count; c++)
        state->types[c] = lock->table->columns[lock->columns[c]].type.type;
    sql_entry_decoder_init(&state->decoder, arena, lock->table, &lock->table->indexes[0],
                           lock->columns, lock->column_count);
    if (lock->filter != NULL) state->filter = sql_expr_state_new(arena, lock->filter);
    state->on = ARENA_ARRAY(arena, struct sql_expr_state *, lock->rejoin_count + 1);
    for (uint32_t j = 0; j < lock->rejoin_count; j++)
        state->on[j] = sql_expr_state_new(arena, lock->rejoins[j].on);
    node->batch.column_count = node->plan->column_count;
    node->batch.columns = ARENA_ARRAY(arena, struct sql_column, node->plan->column_count + 1);
    node->state = state;
    return STATUS_OK;
}

static struct slice key_of(const struct sql_node *node, uint32_t row, struct arena *arena) {
    const struct sql_plan_lock *lock = &node->plan->lock;
    const struct sql_batch *input = ((struct lock_state *)node->state)->input;
    struct buf key = BUF_INIT;
    row_key_prefix(&key, sql_table_storage(lock->table), SQL_PRIMARY_INDEX_ID);
    for (uint32_t k = 0; k < lock->table->key_count; k++) {
        struct sql_datum value = sql_column_get(&input->columns[lock->key[k]], row);
        row_key_put(&key, &value);
    }
    sql_shard_key(lock->table, &key);
    struct slice copy = arena_dup_slice(arena, buf_slice(&key));
    buf_deinit(&key);
    return copy;
}

/* The row number in the input's batch, and in the result, of the i-th row that was just locked. */
static uint16_t input_row(const struct sql_node *node, uint32_t i) {
    const struct lock_state *state = node->state;
    return (uint16_t)sql_selected(state->input->selection, state->input_at + i);
}

/* Replaces a column, which belongs to the input, by a copy of the rows that were just locked. */
static void copy_column(struct sql_node *node, uint32_t place, uint32_t count) {
    struct sql_column *column = &node->batch.columns[place], old = *column;
    sql_column_init(column, &node->scratch, old.type, node->batch.row_count);
    for (uint32_t i = 0; i < count; i++)
        sql_column_copy(column, input_row(node, i), &old, input_row(node, i), NULL);
}

/* The result starts with the input's values. */
static void begin_result(struct sql_node *node, uint32_t count) {
    struct lock_state *state = node->state;
    const struct sql_plan_lock *lock = &node->plan->lock;
    const struct sql_batch *input = state->input;
    sql_batch_init(&state->latest, &node->scratch, state->types, lock->column_count,
                   input->row_count);
    for (uint32_t c = 0; c < input->column_count; c++)
        node->batch.columns[c] = input->columns[c];
    node->batch.row_count = input->row_count;
    for (uint32_t j = 0; j < lock->rejoin_count; j++)
        for (uint32_t c = 0; c < lock->rejoins[j].nullable_count; c++)
            copy_column(node, lock->rejoins[j].nullable[c], count);
}

/* Decodes a stored row into the result, in place of what the input had for its table. */
static enum status use_version(struct sql_node *node, uint16_t row, struct slice key,
                               struct slice value, struct sql_error *error) {
    struct lock_state *state = node->state;
    const struct sql_plan_lock *lock = &node->plan->lock;
    struct error lower = {.status = STATUS_OK};
    enum status status =
        row_decode(&state->decoder, key, value, &state->latest, row, &node->scratch, &lower);
    for (uint32_t c = 0; c < lock->column_count; c++)
        node->batch.columns[lock->places[c]] = state->latest.columns[c];
    return status == STATUS_OK ? status : sql_error_from(error, &lower);
}

/* Does a row of the result differ from the input's? In any column of the table, or `only` some. */
static bool differs(const struct sql_node *node, uint16_t row, const bool *only) {
    const struct sql_plan_lock *lock = &node->plan->lock;
    const struct sql_batch *input = ((const struct lock_state *)node->state)->input;
    for (uint32_t c = 0; c < lock->column_count; c++) {
        if (only != NULL && !only[lock->columns[c]]) continue;
        struct sql_datum before = sql_column_get(&input->columns[lock->places[c]], row);
        struct sql_datum now = sql_column_get(&node->batch.columns[lock->places[c]], row);
        if (!sql_datum_identical(&before, &now)) return true;
    }
    return false;
}

static enum status evaluate(struct sql_node *node, struct sql_expr_state *condition, uint16_t row,
                            bool *holds, struct sql_error *error) {
    struct sql_batch one = node->batch;
    one.selection = (struct sql_selection){&row, 1};
    TRY(sql_expr_filter(condition, &node->context, &one, &row, error));
    *holds = one.selection.count == 1;
    return STATUS_OK;
}

/* Evaluates the statement's conditions for a row of the result. One that fails the ON of an outer
 * join stays, without its partner. */
static enum status test_conditions(struct sql_node *node, uint16_t row, bool *qualifies,
                                   struct sql_error *error) {
    const struct lock_state *state = node->state;
    const struct sql_plan_lock *lock = &node->plan->lock;
    *qualifies = lock->decisive == NULL || !differs(node, row, lock->decisive);
    if (!*qualifies) return STATUS_OK;
    if (lock->untestable != NULL && differs(node, row, lock->untestable))
        TRY(node->exec->source->restart(node->exec->source->context, error));
    for (uint32_t j = 0; j < lock->rejoin_count; j++) {
        bool matches;
        TRY(evaluate(node, state->on[j], row, &matches, error));
        for (uint32_t c = 0; c < lock->rejoins[j].nullable_count && !matches; c++)
            sql_column_set_null(&node->batch.columns[lock->rejoins[j].nullable[c]], row);
    }
    if (state->filter) TRY(evaluate(node, state->filter, row, qualifies, error));
    const struct sql_row_source *source = node->exec->source;
    bool matters = lock->wait == AST_LOCK_SKIP && (*qualifies || lock->untestable != NULL);
    return matters && source->accept_changed ? source->accept_changed(source->context, error)
                                             : STATUS_OK;
}

/* The statement has locked `count` rows that met its conditions in its snapshot, and `locked` is
 * what it has found under their `keys` now. Selects those that it may return or write. */
static enum status recheck(struct sql_node *node, const struct slice *keys,
                           const struct sql_locked_row *locked, uint32_t count,
                           struct sql_error *error) {
    uint16_t *kept = sql_exec_rows(node);
    uint32_t kept_count = 0;
    for (uint32_t i = 0; i < count; i++) {
        uint16_t row = input_row(node, i);
        bool qualifies = true;
        if (!locked[i].found) continue;
        TRY(use_version(node, row, keys[i], locked[i].value, error));
        if (differs(node, row, NULL)) TRY(test_conditions(node, row, &qualifies, error));
        if (qualifies) kept[kept_count++] = row;
    }
    node->batch.selection = (struct sql_selection){kept, kept_count};
    return STATUS_OK;
}

/* As many rows of the input as are wanted, or as there are. */
static enum status lock_some(struct sql_node *node, struct sql_error *error) {
    struct lock_state *state = node->state;
    const struct sql_row_source *source = node->exec->source;
    uint32_t count =
        node->plan->lock.one_by_one ? 1 : state->input->selection.count - state->input_at;
    uint64_t wanted = sql_exec_demand(node);
    struct slice *keys = ARENA_ARRAY(&node->scratch, struct slice, count);
    struct sql_locked_row *rows = ARENA_ARRAY(&node->scratch, struct sql_locked_row, count);
    uint32_t tried;
    for (uint32_t i = 0; i < count; i++)
        keys[i] = key_of(node, input_row(node, i), &node->scratch);
    TRY(source->lock(source->context, &node->plan->lock, keys, count, wanted, &node->scratch, rows,
                     &tried, error));
    begin_result(node, tried);
    TRY(recheck(node, keys, rows, tried, error));
    state->input_at += tried;
    if (state->input_at == state->input->selection.count) state->input = NULL;
    return STATUS_OK;
}

static enum status lock_next(struct sql_node *node, struct sql_batch **out,
                             struct sql_error *error) {
    struct lock_state *state = node->state;
    *out = NULL;
    do {
        arena_reset(&node->scratch);
        if (state->input == NULL) {
            TRY(sql_exec_pull(node, node->left, &state->input, error));
            state->input_at = 0;
        }
        if (state->input == NULL) return STATUS_OK;
        TRY(lock_some(node, error));
        TRY(sql_exec_check_memory(node, error));
    } while (node->batch.selection.count == 0);
    *out = &node->batch;
    return STATUS_OK;
}

static void lock_rescan(struct sql_node *node) {
    struct lock_state *state = node->state;
    state->input = NULL;
}

const struct sql_node_ops sql_exec_lock = {lock_init, lock_next, lock_rescan, NULL};
