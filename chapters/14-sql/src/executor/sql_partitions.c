/* sql_partitions.c - a stack of partitions. Each level of splits uses the next three bits of the
 * hash from the top; hash tables use those at the bottom. */
#include "sql_partitions.h"

enum { LEVEL_BITS = 3, LEVELS_MAX = 10 };
static_assert(1 << LEVEL_BITS == SQL_SPILL_WAYS, "the bits of a level choose a tape");

void sql_partitions_init(struct sql_partitions *parts, struct sql_node *node, enum sql_side side,
                         struct sql_expr *const *exprs, uint32_t expr_count, bool whole) {
    struct arena *arena = &node->exec->arena;
    struct sql_keyed_rows *rows = &parts->sides[side];
    parts->node = node;
    rows->input = side == SQL_LEFT ? node->left : node->right;
    uint32_t own = rows->input->plan->column_count, count = own + expr_count;
    rows->exprs = sql_exec_exprs(node->exec, exprs, expr_count);
    rows->column_count = count;
    rows->types = ARENA_ARRAY(arena, enum sql_type, count + 1);
    rows->columns = ARENA_ARRAY(arena, const struct sql_column *, count + 1);
    rows->batch.columns = ARENA_ARRAY(arena, struct sql_column, count + 1);
    rows->batch.column_count = own;
    for (uint32_t c = 0; c < count; c++) {
        rows->types[c] = c < own ? rows->input->plan->columns[c].type.type : exprs[c - own]->type;
        rows->columns[c] = &rows->batch.columns[c];
    }
    rows->key_count = whole ? count : expr_count;
    rows->keys = rows->columns + count - rows->key_count;
    rows->key_types = rows->types + count - rows->key_count;
}

static enum status pull_rows(struct sql_partitions *parts, enum sql_side side,
                             struct sql_batch **out, struct sql_error *error) {
    struct sql_node *node = parts->node;
    if (parts->current.level == 0 && parts->runs) return sql_runs_pull(parts->runs, out, error);
    if (parts->current.level == 0) return sql_exec_pull(node, parts->sides[side].input, out, error);
    *out = NULL;
    arena_reset(&node->scratch);
    if (parts->current.tapes[side]) TRY(sql_tape_next(parts->current.tapes[side], out, error));
    return sql_exec_pause(node, *out ? sql_batch_rows(*out) : 1, error);
}

enum status sql_partitions_pull(struct sql_partitions *parts, enum sql_side side,
                                struct sql_batch **out, struct sql_error *error) {
    struct sql_keyed_rows *rows = &parts->sides[side];
    TRY(pull_rows(parts, side, out, error));
    const struct sql_batch *input = *out;
    if (!input) {
        for (uint32_t i = 0; parts->split && i < SQL_SPILL_WAYS; i++)
            TRY(sql_tape_finish(parts->split[i].tapes[side], error));
        return STATUS_OK;
    }
    uint32_t given = parts->current.level == 0 ? rows->batch.column_count : rows->column_count;
    for (uint32_t c = 0; c < rows->column_count; c++) {
        const struct sql_column *column = c < given ? &input->columns[c] : NULL;
        if (!column)
            TRY(sql_expr_eval(rows->exprs[c - given], &parts->node->context, input, &column,
                              error));
        rows->batch.columns[c] = *column;
    }
    rows->batch.row_count = input->row_count;
    rows->batch.selection = input->selection;
    *out = &rows->batch;
    return STATUS_OK;
}

enum status sql_partitions_check(struct sql_partitions *parts, struct sql_error *error) {
    struct sql_node *node = parts->node;
    if (sql_exec_is_full(node, &node->memory) && !parts->split &&
        parts->current.level < LEVELS_MAX) {
        if (!parts->waiting)
            parts->waiting = ARENA_ARRAY(&node->exec->arena, struct sql_partition,
                                         (size_t)LEVELS_MAX * SQL_SPILL_WAYS);
        parts->split = parts->waiting + parts->waiting_count;
        parts->waiting_count += SQL_SPILL_WAYS;
        for (uint32_t i = 0; i < SQL_SPILL_WAYS; i++)
            parts->split[i] = (struct sql_partition){.level = parts->current.level + 1};
    }
    return sql_exec_check_memory(node, error);
}

enum status sql_partitions_put(struct sql_partitions *parts, enum sql_side side,
                               const struct sql_column *columns, uint32_t row, uint64_t hash,
                               struct sql_error *error) {
    const struct sql_keyed_rows *rows = &parts->sides[side];
    uint64_t way = (hash >> (64 - LEVEL_BITS * parts->split->level)) % SQL_SPILL_WAYS;
    struct sql_tape **tape = &parts->split[way].tapes[side];
    if (!*tape) *tape = sql_exec_tape(parts->node, rows->types, rows->column_count);
    TRY(sql_tape_put(*tape, columns, row, error));
    return sql_exec_pause(parts->node, 1, error);
}

enum status sql_partitions_defer(struct sql_partitions *parts, enum sql_side side, uint32_t row,
                                 struct sql_error *error) {
    const struct sql_keyed_rows *rows = &parts->sides[side];
    uint64_t hash = sql_row_hash(rows->keys, rows->key_count, row);
    return sql_partitions_put(parts, side, rows->batch.columns, row, hash, error);
}

enum status sql_partitions_place(struct sql_partitions *parts, enum sql_side side,
                                 struct sql_row_store *store, struct sql_row_index *index,
                                 uint32_t row, uint32_t *number, struct sql_error *error) {
    if (parts->split)
        *number = sql_row_set_find(store, index, parts->sides[side].keys, row);
    else
        (void)sql_row_set_add(store, index, parts->sides[side].keys, row, number);
    return *number == SQL_ROW_NONE ? sql_partitions_defer(parts, side, row, error) : STATUS_OK;
}

bool sql_partitions_next(struct sql_partitions *parts) {
    struct sql_tape **tapes = parts->current.tapes;
    sql_tape_free(tapes[SQL_LEFT]);
    sql_tape_free(tapes[SQL_RIGHT]);
    tapes[SQL_LEFT] = tapes[SQL_RIGHT] = NULL;
    parts->split = NULL;
    while (parts->waiting_count > 0) {
        parts->current = parts->waiting[--parts->waiting_count];
        if (tapes[SQL_LEFT] || tapes[SQL_RIGHT]) return true;
    }
    if (!parts->runs || !sql_runs_next(parts->runs)) return false;
    parts->current.level = 0;
    return true;
}

void sql_partitions_reset(struct sql_partitions *parts) {
    if (parts->runs) sql_runs_reset(parts->runs);
    while (sql_partitions_next(parts)) {
    }
    parts->current.level = 0;
}
