/* sql_exec_join.c - joins: by hash of equal keys, and by trying all pairs.
 *
 * Both keep the rows of the right input in memory and pass over the left one once. An outer join
 * notes which rows were met: those of a left batch that were not come out behind its pairs, those
 * of the right side when the left one has ended.
 *
 * If the right rows of a hash join do not fit, both sides go to partitions, which are joined one
 * pair at a time. Only the right rows of a single key have to fit. */
#include "sql_partitions.h"

enum join_phase {
    JOIN_BUILD,       /* the right rows are kept */
    JOIN_PULL,        /* the next left rows are fetched; then it ends, or: */
    JOIN_PAIRS,       /* they meet right rows */
    JOIN_LEFT_ALONE,  /* those that met none come out, or those that met one */
    JOIN_RIGHT_ALONE, /* at the end, those of the right side */
    JOIN_DONE
};

/* Which rows of a side come out by themselves. */
enum side_rows { NO_ROWS, UNMET_ROWS, MET_ROWS, ALL_ROWS };

struct join_output {
    bool pairs;
    enum side_rows left, right;
};

static const struct join_output outputs[] = {
    [SQL_JOIN_INNER] = {true, NO_ROWS, NO_ROWS},
    [SQL_JOIN_LEFT] = {true, UNMET_ROWS, NO_ROWS},
    [SQL_JOIN_RIGHT] = {true, NO_ROWS, UNMET_ROWS},
    [SQL_JOIN_FULL] = {true, UNMET_ROWS, UNMET_ROWS},
    [SQL_JOIN_SEMI] = {false, MET_ROWS, NO_ROWS},
    [SQL_JOIN_ANTI] = {false, UNMET_ROWS, NO_ROWS},
    [SQL_JOIN_RIGHT_SEMI] = {false, NO_ROWS, MET_ROWS},
    [SQL_JOIN_RIGHT_ANTI] = {false, NO_ROWS, UNMET_ROWS},
};

struct join_state {
    enum join_phase phase;
    struct sql_row_store store; /* the right rows; of a hash join followed by their keys */
    struct sql_row_index index; /* of a hash join */
    struct sql_partitions parts;
    bool divisible;     /* the kept rows have more than one hash */
    uint64_t null_rows; /* seen so far: they have a NULL key */
    struct sql_expr_state *condition;
    const struct sql_column **keys; /* of the left rows at hand */
    struct sql_batch *left;         /* the left rows at hand; NULL: get more */
    uint32_t left_next;             /* in its selection */
    uint32_t match;                 /* hash: the right row to pair next */
    uint16_t chunk_row;             /* row by row: the row of `chunk` to pair next */
    uint32_t chunk;                 /* nested loop: the right chunk to pair next */
    enum sql_type *types;           /* of the output */
    bool lookup;                    /* the left rows are looked up */
    bool right_ended;               /* else more batches of it follow */
    bool spilled;                   /* in some run, so the kept rows may be only a part */
    bool reusable;                  /* the kept rows serve the next run too */
    uint64_t asked_rows;            /* right rows of the lookups so far */
    struct sql_node *choice;        /* if a query is looked up; or NULL */
    uint32_t distinct_keys;         /* of the kept rows; counted only for a choice */
    struct sql_node *swapped;       /* runs in place of this join; or NULL */

    /* all but inner joins */
    struct join_output output;
    bool keeps_left, keeps_right;
    uint16_t *pair_left;    /* of each row of the batch: its place in the left selection */
    uint32_t *pair_right;   /* and the number of its right row */
    uint8_t *left_met;      /* by place in the left selection */
    uint8_t *right_met;     /* by number */
    uint32_t right_next;    /* the next that may have to come out alone */
    struct sql_batch alone; /* rows that met none */
    uint32_t alone_capacity;
    struct {
        bool row, null;
    } seen[2];                 /* by side, where NULLs meet all: any row, one whose key is NULL */
    struct sql_batch partners; /* in order: the left row that each right one has met */
};

static enum status join_init(struct sql_node *node, struct sql_error *error) {
    (void)error;
    const struct sql_plan *plan = node->plan;
    struct arena *arena = &node->exec->arena;
    struct join_state *state = ARENA_NEW(arena, struct join_state);
    node->state = state;
    sql_partitions_init(&state->parts, node, SQL_LEFT, plan->join.left_keys, plan->join.key_count,
                        false);
    sql_partitions_init(&state->parts, node, SQL_RIGHT, plan->join.right_keys, plan->join.key_count,
                        false);
    if (plan->join.condition != NULL) {
        state->condition = sql_expr_state_new(arena, plan->join.condition);
    }
    state->keys = state->parts.sides[SQL_LEFT].keys;
    state->types = sql_exec_types(node->exec, plan);
    state->match = SQL_ROW_NONE;
    state->lookup = plan->join.looked_up > 0;
    if (state->lookup) state->choice = sql_exec_find_driver(node->left, SQL_PLAN_CHOICE);
    state->output = outputs[plan->join.kind];
    if (plan->join.in_order) /* the right rows come out by themselves, with their partners */
        state->output =
            (struct join_output){.right = plan->join.kind == SQL_JOIN_RIGHT ? ALL_ROWS : MET_ROWS};
    state->keeps_left = state->output.left != NO_ROWS;
    state->keeps_right = state->output.right != NO_ROWS;
    if (state->keeps_left || state->keeps_right) {
        state->pair_left = ARENA_ARRAY(arena, uint16_t, SQL_BATCH_ROWS);
        state->pair_right = ARENA_ARRAY(arena, uint32_t, SQL_BATCH_ROWS);
        state->left_met = ARENA_ARRAY(arena, uint8_t, SQL_BATCH_ROWS);
    }
    node->batch.column_count = plan->column_count;
    return STATUS_OK;
}

/* To keep right rows: the first ones, or the next of a lookup, or those of the next pass. */
static void begin_build(struct sql_node *node) {
    struct join_state *state = node->state;
    arena_reset(&node->memory);
    state->phase = JOIN_BUILD;
    state->left = NULL;
    state->match = SQL_ROW_NONE;
}

/* With the right rows kept, the left ones can come. */
static void begin_probe(struct sql_node *node) {
    struct join_state *state = node->state;
    state->phase = state->store.row_count == 0 && !state->keeps_left ? JOIN_DONE : JOIN_PULL;
    state->left = NULL;
    state->match = SQL_ROW_NONE;
    state->right_next = 0;
}

static void join_rescan(struct sql_node *node) {
    struct join_state *state = node->state;
    sql_exec_rescan_node(state->swapped);
    if (state->reusable) {
        begin_probe(node);
        return;
    }
    sql_partitions_reset(&state->parts);
    state->right_ended = false;
    state->asked_rows = 0;
    memset(state->seen, 0, sizeof(state->seen));
    begin_build(node);
}

/* ---- the right side -------------------------------------------------------------------------- */

static bool has_null(const struct sql_column *const *columns, uint32_t count, uint32_t row) {
    for (uint32_t c = 0; c < count; c++) {
        if (sql_column_is_null(columns[c], row)) return true;
    }
    return false;
}

/* A side has been seen whole before the first row of the other one comes out alone. */
static void note_nulls(struct sql_node *node, enum sql_side side) {
    struct join_state *state = node->state;
    const struct sql_keyed_rows *rows = &state->parts.sides[side];
    for (uint32_t i = 0; node->plan->join.nulls_meet_all && i < sql_batch_rows(&rows->batch); i++) {
        state->seen[side].row = true;
        state->seen[side].null |= has_null(rows->keys, 1, sql_selected(rows->batch.selection, i));
    }
}

static bool meets_by_null(const struct join_state *state, enum sql_side other,
                          const struct sql_column *key, uint32_t row) {
    return state->seen[other].null || sql_column_is_null(key, row);
}

static bool prefers_whole_query(const struct join_state *state) {
    return state->choice && state->distinct_keys > state->choice->plan->keys_max;
}

/* Has the left side read what the kept rows ask for. */
static enum status look_up(struct sql_node *node, struct sql_error *error) {
    struct join_state *state = node->state;
    if (state->store.row_count == 0) return STATUS_OK;
    if (node->plan->join.in_order)
        sql_batch_init(&state->partners, &node->memory, state->types,
                       node->plan->left->column_count, state->store.row_count);
    state->asked_rows += state->store.row_count;
    if (!prefers_whole_query(state))
        return sql_exec_look_up(node->left, state->store.chunks, state->store.chunk_count, error);
    sql_exec_rescan_node(node->left);
    sql_exec_choose_whole(state->choice);
    return STATUS_OK;
}

static bool may_stop_early(const struct sql_node *node) {
    enum sql_demand demand = node->plan->join.demand;
    return demand == SQL_DEMAND_SOME ||
           (demand == SQL_DEMAND_CLIENT && node->exec->source->may_pause);
}

static uint32_t count_arms(const struct sql_plan *plan) {
    if (plan->kind == SQL_PLAN_APPEND) return count_arms(plan->left) + count_arms(plan->right);
    if (plan->kind == SQL_PLAN_HASH_JOIN) return count_arms(plan->right);
    return plan->left ? count_arms(plan->left) : 1;
}

/* Each arm of a UNION builds a span for each kept row, with several copies of its key. */
static bool has_room_for_more_spans(const struct sql_node *node) {
    enum { SPAN_BYTES = 1024, KEY_COPIES = 4 };
    const struct join_state *state = node->state;
    uint64_t rows = (uint64_t)state->store.row_count + SQL_BATCH_ROWS;
    uint64_t bytes = rows * SPAN_BYTES + KEY_COPIES * node->memory.used_bytes;
    return !budget_exceeded(node->exec->memory, bytes * count_arms(node->plan->left));
}

/* A selective filter leaves small batches, which are worth collecting for one request. Never more
 * rows are awaited than have asked before, so the first results are not delayed. But a query would
 * compute its groups again for each batch, so it gets as many rows as fit in memory, or
 * fast-growing batches if its first results may be enough. */
static bool has_enough_to_look_up(const struct sql_node *node) {
    enum { ENOUGH_ROWS = 256, ENOUGH_BYTES = 64 * 1024, GROWTH = 8 };
    const struct join_state *state = node->state;
    uint32_t rows = state->store.row_count;
    if (state->choice && rows > 0)
        return sql_exec_is_full(node, &node->memory) ||
               (may_stop_early(node) && rows >= GROWTH * state->asked_rows) ||
               (!prefers_whole_query(state) && !has_room_for_more_spans(node));
    return rows > 0 &&
           (node->plan->join.in_order || node->exec->row_by_row || rows >= state->asked_rows ||
            rows >= ENOUGH_ROWS || node->memory.used_bytes >= ENOUGH_BYTES);
}

/* Where the only question is whether a key is there, one right row of each key will do. */
static bool is_redundant(const struct sql_node *node, uint32_t row, uint64_t hash) {
    const struct join_state *state = node->state;
    const struct sql_keyed_rows *rows = &state->parts.sides[SQL_RIGHT];
    if (state->output.pairs || state->keeps_right || state->condition) return false;
    uint32_t number = sql_row_index_first(&state->index, hash);
    return number != SQL_ROW_NONE &&
           sql_row_store_equals(&state->store, number, node->plan->right->column_count, rows->keys,
                                rows->key_count, row);
}

/* Puts the rows at hand in the table, or after a split in partitions. NULL equals nothing: such
 * rows count only if they come out alone, and then any hash will do that spreads them. */
static enum status take_rows(struct sql_node *node, enum sql_side side, struct sql_error *error) {
    struct join_state *state = node->state;
    const struct sql_keyed_rows *rows = &state->parts.sides[side];
    note_nulls(node, side);
    for (uint32_t i = 0; i < sql_batch_rows(&rows->batch); i++) {
        uint32_t row = sql_selected(rows->batch.selection, i);
        bool null = has_null(rows->keys, rows->key_count, row);
        if (null && !(side == SQL_LEFT ? state->keeps_left : state->keeps_right)) continue;
        uint64_t hash = null ? sql_integer_hash((int64_t)state->null_rows++)
                             : sql_row_hash(rows->keys, rows->key_count, row);
        if (state->parts.split) {
            TRY(sql_partitions_put(&state->parts, side, rows->batch.columns, row, hash, error));
            continue;
        }
        if (is_redundant(node, row, hash)) continue;
        uint32_t number =
            sql_row_store_append(&state->store, rows->columns, rows->column_count, row);
        if (rows->key_count == 0) continue;
        if (state->choice && !null)
            state->distinct_keys += sql_row_index_first(&state->index, hash) == SQL_ROW_NONE;
        sql_row_index_add(&state->index, number, hash);
        state->divisible |= hash != state->index.hashes[0];
    }
    return sql_exec_check_memory(node, error);
}

static enum status spill_side(struct sql_node *node, enum sql_side side, struct sql_error *error) {
    struct join_state *state = node->state;
    for (;;) {
        struct sql_batch *input;
        TRY(sql_partitions_pull(&state->parts, side, &input, error));
        if (!input) return STATUS_OK;
        TRY(take_rows(node, side, error));
    }
}

/* The table is full: its rows and all others of this pass are left to later ones. */
static enum status spill_all(struct sql_node *node, struct sql_error *error) {
    struct join_state *state = node->state;
    for (uint32_t number = 0; number < state->store.row_count; number++) {
        TRY(sql_partitions_put(&state->parts, SQL_RIGHT,
                               sql_row_store_chunk(&state->store, number)->columns,
                               number % SQL_BATCH_ROWS, state->index.hashes[number], error));
    }
    arena_deinit(&node->memory);
    state->spilled = true;
    state->phase = JOIN_DONE;
    TRY(spill_side(node, SQL_RIGHT, error));
    return spill_side(node, SQL_LEFT, error);
}

/* The larger side was to be kept for later runs, but does not fit. No left row has been read. */
static enum status swap_sides(struct sql_node *node, struct sql_error *error) {
    arena_deinit(&node->memory);
    sql_exec_rescan_node(node->right);
    return sql_exec_swap_join(node, &((struct join_state *)node->state)->swapped, error);
}

/* Keeps the right rows, or for a lookup the next of them. */
static enum status build(struct sql_node *node, struct sql_error *error) {
    struct join_state *state = node->state;
    const struct sql_keyed_rows *right = &state->parts.sides[SQL_RIGHT];
    sql_row_store_init(&state->store, &node->memory, right->types, right->column_count);
    sql_row_index_init(&state->index, &node->memory);
    state->divisible = false;
    state->distinct_keys = 0;
    for (;;) {
        struct sql_batch *input;
        TRY(sql_partitions_pull(&state->parts, SQL_RIGHT, &input, error));
        state->right_ended = input == NULL;
        if (input == NULL) break;
        TRY(take_rows(node, SQL_RIGHT, error));
        if (state->lookup && has_enough_to_look_up(node)) break;
        if (node->plan->join.may_swap && sql_exec_is_full(node, &node->memory))
            return swap_sides(node, error);
        if (state->divisible && !state->lookup) TRY(sql_partitions_check(&state->parts, error));
        if (state->parts.split) return spill_all(node, error);
    }
    /* SQL promises no order, but tools join small catalogs and expect that of a nested loop. */
    if (state->index.count <= SQL_BATCH_ROWS) sql_row_index_reverse(&state->index);
    begin_probe(node);
    if (state->lookup) TRY(look_up(node, error));
    if (state->keeps_right)
        state->right_met = arena_zalloc(&node->memory, (size_t)state->store.row_count + 1);
    state->reusable = node->plan->join.reuses_right && !state->keeps_right && !state->spilled;
    return STATUS_OK;
}

/* The next left rows and their keys. */
static enum status pull_left(struct sql_node *node, struct sql_error *error) {
    struct join_state *state = node->state;
    TRY(sql_partitions_pull(&state->parts, SQL_LEFT, &state->left, error));
    if (state->left) note_nulls(node, SQL_LEFT);
    state->left_next = 0;
    state->chunk_row = 0;
    state->chunk = 0;
    if (state->keeps_left) memset(state->left_met, 0, SQL_BATCH_ROWS);
    return STATUS_OK;
}

/* ---- hash join ------------------------------------------------------------------------------- */

/* The first or next right row with the keys of left row `row`. */
static uint32_t find_match(const struct sql_node *node, uint32_t row, uint32_t after) {
    const struct join_state *state = node->state;
    uint32_t first_key = node->plan->right->column_count;
    uint32_t key_count = node->plan->join.key_count;
    uint32_t number;
    if (after != SQL_ROW_NONE) {
        number = sql_row_index_next(&state->index, after);
    } else {
        if (has_null(state->keys, key_count, row)) return SQL_ROW_NONE;
        number = sql_row_index_first(&state->index, sql_row_hash(state->keys, key_count, row));
    }
    while (number != SQL_ROW_NONE &&
           !sql_row_store_equals(&state->store, number, first_key, state->keys, key_count, row)) {
        number = sql_row_index_next(&state->index, number);
    }
    return number;
}

static void note_pair(struct join_state *state, uint32_t at, uint32_t left_place, uint32_t number) {
    if (state->pair_left == NULL) return;
    state->pair_left[at] = (uint16_t)left_place;
    state->pair_right[at] = number;
}

static void put_pair(struct sql_node *node, uint32_t at, uint32_t left_row, uint32_t number) {
    struct join_state *state = node->state;
    enum { STEPS_A_VALUE = 10 };
    pace_give_way(arena_pace(&node->scratch), (uint64_t)node->batch.column_count * STEPS_A_VALUE);
    note_pair(state, at, state->left_next, number);
    uint32_t left_count = node->plan->left->column_count;
    for (uint32_t c = 0; c < node->batch.column_count; c++) {
        if (c < left_count) {
            sql_column_copy(&node->batch.columns[c], at, &state->left->columns[c], left_row, NULL);
        } else {
            sql_column_copy(&node->batch.columns[c], at,
                            sql_row_store_column(&state->store, number, c - left_count),
                            number % SQL_BATCH_ROWS, NULL);
        }
    }
}

/* Pairs until the batch is full or the left rows at hand are used up: the pairs borrow from
 * these. */
static void pair_rows(struct sql_node *node) {
    struct join_state *state = node->state;
    uint32_t count = 0;
    bool few = state->left->selection.count <= 1 && state->store.row_count <= 8;
    sql_exec_make_room(node, state->types, few ? 8 : SQL_BATCH_ROWS);
    uint32_t most = node->exec->row_by_row ? 1 : node->capacity;
    while (count < most && state->left_next < state->left->selection.count) {
        uint32_t row = sql_selected(state->left->selection, state->left_next);
        state->match = find_match(node, row, state->match);
        if (state->match == SQL_ROW_NONE)
            state->left_next++;
        else
            put_pair(node, count++, row, state->match);
    }
    sql_batch_set_rows(&node->batch, count);
}

/* ---- nested loop ----------------------------------------------------------------------------- */

void sql_exec_init_pairs(struct sql_node *node, const enum sql_type *types) {
    struct arena *arena = &node->exec->arena;
    node->batch.column_count = node->plan->column_count;
    node->batch.columns = ARENA_ARRAY(arena, struct sql_column, node->batch.column_count + 1);
    for (uint32_t c = 0; c < node->plan->left->column_count; c++)
        sql_column_init(&node->batch.columns[c], arena, types[c], 1);
}

void sql_exec_pair(struct sql_node *node, const struct sql_batch *left, uint32_t left_row,
                   const struct sql_batch *right) {
    uint32_t left_count = node->plan->left->column_count;
    for (uint32_t c = 0; c < left_count; c++) {
        struct sql_column *column = &node->batch.columns[c];
        column->constant = false;
        column->may_be_null = false;
        sql_column_copy(column, 0, &left->columns[c], left_row, NULL);
        column->constant = true;
    }
    for (uint32_t c = left_count; c < node->batch.column_count; c++)
        node->batch.columns[c] = right->columns[c - left_count];
    node->batch.row_count = right->row_count;
    node->batch.selection = right->selection;
}

/* The next chunk of right rows for the left row at hand. */
static void pair_next_chunk(struct sql_node *node) {
    struct join_state *state = node->state;
    uint32_t row = sql_selected(state->left->selection, state->left_next);
    arena_reset(&node->scratch); /* of the pairs before */
    sql_batch_set_rows(&node->batch, 0);
    if (state->store.row_count > 0) {
        if (node->batch.columns == NULL) sql_exec_init_pairs(node, state->types);
        sql_exec_pair(node, state->left, row, state->store.chunks[state->chunk]);
        for (uint32_t i = 0; state->chunk_row == 0 && i < node->batch.row_count; i++)
            note_pair(state, i, state->left_next, state->chunk * SQL_BATCH_ROWS + i);
        if (node->exec->row_by_row) {
            sql_exec_rows(node)[0] = state->chunk_row++;
            node->batch.selection = (struct sql_selection){node->rows, 1};
            if (state->chunk_row < node->batch.row_count) return;
            state->chunk_row = 0;
        }
        state->chunk++;
    }
    if (state->chunk < state->store.chunk_count) return;
    state->chunk = 0;
    state->left_next++;
}

/* ---- rows that come out alone --------------------------------------------------------------- */

/* Narrows the pairs at hand to those that meet the condition, and notes whom they joined. */
static enum status apply_condition(struct sql_node *node, struct sql_error *error) {
    struct join_state *state = node->state;
    TRY(sql_exec_narrow(node, state->condition, error));
    for (uint32_t i = 0; state->pair_left != NULL && i < node->batch.selection.count; i++) {
        uint32_t row = sql_selected(node->batch.selection, i);
        state->left_met[state->pair_left[row]] = 1;
        if (state->keeps_right) state->right_met[state->pair_right[row]] = 1;
        for (uint32_t c = 0; c < state->partners.column_count; c++)
            sql_column_copy(&state->partners.columns[c], state->pair_right[row],
                            &node->batch.columns[c], row, &node->memory);
    }
    return sql_exec_check_memory(node, error);
}

static void make_alone(struct sql_node *node, uint32_t rows) {
    struct join_state *state = node->state;
    if (state->alone_capacity < rows) {
        state->alone_capacity = rows <= 8 ? 8 : SQL_BATCH_ROWS;
        sql_batch_init(&state->alone, &node->exec->arena, state->types, node->plan->column_count,
                       state->alone_capacity);
    }
    sql_batch_set_rows(&state->alone, 0);
}

/* A row of one side: `from` are its columns, `first` is where they stand in the output. */
static void put_alone(struct sql_node *node, const struct sql_column *from, uint32_t row,
                      uint32_t first, uint32_t count) {
    struct sql_batch *alone = &((struct join_state *)node->state)->alone;
    uint32_t at = alone->row_count;
    for (uint32_t c = 0; c < alone->column_count; c++) {
        bool own = c >= first && c < first + count;
        if (own)
            sql_column_copy(&alone->columns[c], at, &from[c - first], row, NULL);
        else
            sql_column_set_null(&alone->columns[c], at);
    }
    sql_batch_set_rows(alone, at + 1);
}

/* Those of the left rows at hand. */
static void left_alone(struct sql_node *node) {
    struct join_state *state = node->state;
    make_alone(node, state->left->selection.count);
    for (uint32_t i = 0; i < state->left->selection.count; i++) {
        uint32_t row = sql_selected(state->left->selection, i);
        if (state->left_met[i] != (state->output.left == MET_ROWS)) continue;
        if (state->seen[SQL_RIGHT].row && meets_by_null(state, SQL_RIGHT, state->keys[0], row))
            continue;
        put_alone(node, state->left->columns, row, 0, node->plan->left->column_count);
    }
}

/* The next ones of the right side. */
static void right_alone(struct sql_node *node) {
    struct join_state *state = node->state;
    uint32_t left_count = node->plan->left->column_count;
    make_alone(node,
               state->store.row_count < SQL_BATCH_ROWS ? state->store.row_count : SQL_BATCH_ROWS);
    while (state->right_next < state->store.row_count && state->alone.row_count < SQL_BATCH_ROWS) {
        uint32_t number = state->right_next++;
        bool met = state->right_met[number];
        if (state->output.right == (met ? UNMET_ROWS : MET_ROWS)) continue;
        const struct sql_column *columns = sql_row_store_chunk(&state->store, number)->columns;
        uint32_t row = number % SQL_BATCH_ROWS, count = node->plan->right->column_count;
        if (state->seen[SQL_LEFT].row && meets_by_null(state, SQL_LEFT, &columns[count], row))
            continue;
        put_alone(node, columns, row, left_count, count);
        for (uint32_t c = 0; met && c < state->partners.column_count; c++)
            sql_column_copy(&state->alone.columns[c], state->alone.row_count - 1,
                            &state->partners.columns[c], number, NULL);
    }
}

/* ---- all together ---------------------------------------------------------------------------- */

/* One phase, or a part of it; *out NULL: it yields no rows. */
static enum status join_step(struct sql_node *node, struct sql_batch **out,
                             struct sql_error *error) {
    struct join_state *state = node->state;
    *out = NULL;
    switch (state->phase) {
    case JOIN_BUILD:
        return build(node, error);
    case JOIN_PULL:
        TRY(pull_left(node, error));
        state->phase = state->left != NULL   ? JOIN_PAIRS
                       : !state->keeps_right ? JOIN_DONE
                                             : JOIN_RIGHT_ALONE;
        break;
    case JOIN_PAIRS:
        if (node->plan->join.key_count > 0)
            pair_rows(node);
        else
            pair_next_chunk(node);
        if (state->left_next == state->left->selection.count)
            state->phase = state->keeps_left ? JOIN_LEFT_ALONE : JOIN_PULL;
        if (state->output.pairs) *out = &node->batch;
        return apply_condition(node, error);
    case JOIN_LEFT_ALONE:
        left_alone(node);
        state->phase = JOIN_PULL;
        *out = &state->alone;
        break;
    case JOIN_RIGHT_ALONE:
        right_alone(node);
        if (state->right_next == state->store.row_count) state->phase = JOIN_DONE;
        *out = &state->alone;
        break;
    case JOIN_DONE:
        break;
    }
    return STATUS_OK;
}

static enum status join_next(struct sql_node *node, struct sql_batch **out,
                             struct sql_error *error) {
    struct join_state *state = node->state;
    *out = NULL;
    for (;;) {
        if (state->swapped) return sql_exec_next_of(state->swapped, out, error);
        if (state->phase == JOIN_DONE &&
            (state->lookup ? !state->right_ended : sql_partitions_next(&state->parts)))
            begin_build(node);
        if (state->phase == JOIN_DONE) return STATUS_OK;
        TRY(join_step(node, out, error));
        TRY(sql_exec_pause(node, (*out != NULL ? *out : &node->batch)->row_count, error));
        if (*out == NULL) continue;
        if ((*out)->selection.count > 0) return STATUS_OK;
        *out = NULL;
    }
}

static void join_end(struct sql_node *node) {
    sql_partitions_reset(&((struct join_state *)node->state)->parts);
}

const struct sql_node_ops sql_exec_join = {join_init, join_next, join_rescan, join_end};
