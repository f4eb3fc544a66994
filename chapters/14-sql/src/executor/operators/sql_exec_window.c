/* sql_exec_window.c - functions OVER (...): keeps whole partitions, finds peers, and for
 * each row its frame.
 *
 * An aggregate goes on from the row before as long as its frame only grows at the end; a long
 * frame that slides is read from a segment tree; any other is folded anew. */
#include "sql_range_bound.h"
#include "sql_segment_tree.h"

enum { LONG_FRAME_ROWS = 64 };

struct span {
    uint32_t first, end;
};

/* One function, with what an aggregate has folded. */
struct call {
    const struct sql_expr *expr;
    const struct sql_window *over;
    uint32_t start_arg, end_arg; /* which args the ends of the frame are; 0: none */
    struct arena memory;         /* of the aggregate's state */
    void *state;
    struct span folded;
    struct sql_datum result; /* of the frame that is folded */
    bool has_result;
    bool may_use_tree;
    struct sql_segment_tree *tree; /* of the rows that are kept; NULL until it is needed */
};

struct window_state {
    struct sql_row_store store;
    enum sql_type *types;
    const struct sql_column **columns;
    uint32_t *partitions; /* the first row of each, and how many rows there are */
    uint32_t *peers;      /* of each group of peers likewise */
    uint32_t partition_count, peer_count;
    uint32_t partition, group, first_group; /* of the row at hand; the partition's first */
    uint32_t chunk;                         /* to be given out */
    bool loaded;
    struct sql_batch *input; /* has rows that are not kept yet; or NULL */
    uint32_t taken;          /* of its rows */
    struct call *calls;
    void *states[SQL_BATCH_ROWS];
    uint16_t rows[SQL_BATCH_ROWS]; /* 0, 1, 2...; a filter writes to `narrowed` */
    uint16_t narrowed[SQL_BATCH_ROWS];
};

static enum status window_init(struct sql_node *node, struct sql_error *error) {
    (void)error;
    struct arena *arena = &node->exec->arena;
    const struct sql_plan_window *plan = &node->plan->window;
    struct window_state *state = ARENA_NEW(arena, struct window_state);
    uint32_t input_count = node->plan->left->column_count;
    state->types = sql_exec_types(node->exec, node->plan->left);
    state->columns = ARENA_ARRAY(arena, const struct sql_column *, input_count + 1);
    state->calls = ARENA_ARRAY(arena, struct call, plan->call_count);
    for (uint32_t i = 0; i < plan->call_count; i++) {
        struct call *call = &state->calls[i];
        call->expr = plan->calls[i];
        call->over = call->expr->window.over;
        arena_init_from(&call->memory, node->exec->memory);
        uint32_t next =
            call->expr->window.arg_count + call->over->partition_count + call->over->order_count;
        const struct sql_frame *frame = &call->over->frame;
        if (frame->start == SQL_BOUND_BEFORE || frame->start == SQL_BOUND_AFTER)
            call->start_arg = next++;
        if (frame->end == SQL_BOUND_BEFORE || frame->end == SQL_BOUND_AFTER) call->end_arg = next;
        bool slides = frame->start != SQL_BOUND_FIRST || frame->exclusion != SQL_EXCLUDE_NOTHING;
        call->may_use_tree =
            slides && !call->expr->window.function && sql_segment_tree_supports(call->expr);
    }
    for (uint32_t i = 0; i < SQL_BATCH_ROWS; i++)
        state->rows[i] = (uint16_t)i;
    node->batch.columns = ARENA_ARRAY(arena, struct sql_column, node->plan->column_count);
    node->batch.column_count = node->plan->column_count;
    node->state = state;
    return STATUS_OK;
}

/* ---- rows, partitions, peers ----------------------------------------------------------------- */

/* The value of a call's arg for a row. */
static struct sql_datum value_of(const struct window_state *state, const struct sql_expr *call,
                                 uint32_t arg, uint32_t row) {
    const struct sql_column *column =
        sql_row_store_column(&state->store, row, call->args[arg]->column.index);
    return sql_column_get(column, row % SQL_BATCH_ROWS);
}

/* As ORDER BY has it; NULLs are alike. */
static int compare(const struct sql_datum *a, const struct sql_datum *b,
                   const struct sql_window_order *order) {
    if (a->is_null || b->is_null) {
        int nulls = a->is_null - b->is_null;
        return order->nulls_first ? -nulls : nulls;
    }
    int values = sql_datum_compare(a, b);
    return order->descending ? -values : values;
}

/* Is kept row `kept` like a row of a batch in `count` args of the call, from `first` on? */
static bool alike(const struct window_state *state, uint32_t first, uint32_t count, uint32_t kept,
                  const struct sql_batch *batch, uint32_t row) {
    for (uint32_t i = first; i < first + count; i++) {
        uint32_t index = state->calls[0].expr->args[i]->column.index;
        const struct sql_column *column = &batch->columns[index];
        if (!sql_row_store_equals(&state->store, kept, index, &column, 1, row)) return false;
    }
    return true;
}

static void note_start(struct sql_node *node, uint32_t **starts, uint32_t *count) {
    ARENA_GROW(&node->memory, *starts, *count);
    (*starts)[(*count)++] = ((struct window_state *)node->state)->store.row_count;
}

/* Keeps a row, and notes if it begins a partition or a group of peers. False: it is left for the
 * next load, because it begins a partition and a batch of rows is there. */
static bool keep_row(struct sql_node *node, const struct sql_batch *input, uint32_t row) {
    struct window_state *state = node->state;
    const struct sql_window *over = state->calls[0].over;
    uint32_t first = state->calls[0].expr->window.arg_count, count = state->store.row_count;
    bool same = count > 0 && alike(state, first, over->partition_count, count - 1, input, row);
    if (!same && count >= SQL_BATCH_ROWS) return false;
    if (!same) note_start(node, &state->partitions, &state->partition_count);
    if (!same ||
        !alike(state, first + over->partition_count, over->order_count, count - 1, input, row))
        note_start(node, &state->peers, &state->peer_count);
    for (uint32_t c = 0; c < input->column_count; c++)
        state->columns[c] = &input->columns[c];
    (void)sql_row_store_append(&state->store, state->columns, input->column_count, row);
    return true;
}

/* The next partitions take the place of those that were given out. */
static enum status load(struct sql_node *node, struct sql_error *error) {
    struct window_state *state = node->state;
    arena_reset(&node->memory);
    sql_row_store_init(&state->store, &node->memory, state->types, node->plan->left->column_count);
    for (uint32_t i = 0; i < node->plan->window.call_count; i++) {
        state->calls[i].state = NULL;
        state->calls[i].tree = NULL;
    }
    state->partition_count = state->peer_count = 0;
    state->partition = state->group = state->first_group = state->chunk = 0;
    for (;; state->taken++) {
        if (!state->input || state->taken == sql_batch_rows(state->input)) {
            TRY(sql_exec_check_memory(node, error));
            TRY(sql_exec_pull(node, node->left, &state->input, error));
            state->taken = 0;
        }
        if (!state->input ||
            !keep_row(node, state->input, sql_selected(state->input->selection, state->taken)))
            break;
    }
    uint32_t partition_count = state->partition_count, peer_count = state->peer_count;
    note_start(node, &state->partitions, &partition_count); /* of what follows: not counted */
    note_start(node, &state->peers, &peer_count);
    state->loaded = true;
    return sql_exec_check_memory(node, error);
}

/* ---- frames ---------------------------------------------------------------------------------- */

static enum status bad_offset(bool start, bool null, struct sql_error *error) {
    return sql_error_set(error, null ? SQLSTATE_NULL_VALUE_NOT_ALLOWED : "22013",
                         "frame %s offset must not be %s", start ? "starting" : "ending",
                         null ? "null" : "negative");
}

/* The first row of the partition that is not before `value`, or (`behind`) the first one after. */
static uint32_t search(const struct window_state *state, const struct call *call,
                       const struct sql_datum *value, bool behind) {
    uint32_t low = state->partitions[state->partition],
             high = state->partitions[state->partition + 1];
    uint32_t key = call->expr->window.arg_count + call->over->partition_count;
    while (low < high) {
        uint32_t middle = low + (high - low) / 2;
        struct sql_datum other = value_of(state, call->expr, key, middle);
        int order = compare(&other, value, &call->over->order[0]);
        if (order < 0 || (behind && order == 0))
            low = middle + 1;
        else
            high = middle;
    }
    return low;
}

static enum status find_range_end(struct sql_node *node, const struct call *call, uint32_t row,
                                  const struct sql_datum *offset, bool start, uint32_t *out,
                                  struct sql_error *error) {
    const struct window_state *state = node->state;
    const struct sql_window *over = call->over;
    bool following = (start ? over->frame.start : over->frame.end) == SQL_BOUND_AFTER;
    struct sql_datum key =
        value_of(state, call->expr, call->expr->window.arg_count + over->partition_count, row);
    struct sql_range_bound bound;
    bool descending = over->order[0].descending;
    TRY(sql_range_bound(&node->scratch, node->context.clock, &key, offset, following == descending,
                        start != descending, &bound, error));
    *out = search(state, call, &bound.value, bound.beyond ? following : !start);
    return STATUS_OK;
}

/* One end of a frame: its first row, or the first one behind it. */
static enum status find_end(struct sql_node *node, const struct call *call, uint32_t row,
                            bool start, uint32_t *out, struct sql_error *error) {
    const struct window_state *state = node->state;
    const struct sql_frame *frame = &call->over->frame;
    enum sql_frame_bound bound = start ? frame->start : frame->end;
    int64_t first = state->partitions[state->partition],
            end = state->partitions[state->partition + 1];
    int64_t behind = start ? 0 : 1, at;
    if (bound == SQL_BOUND_FIRST || bound == SQL_BOUND_LAST) {
        *out = (uint32_t)(bound == SQL_BOUND_FIRST ? first : end);
        return STATUS_OK;
    }
    if (bound == SQL_BOUND_CURRENT) {
        *out = frame->mode == SQL_FRAME_ROWS ? row + (uint32_t)behind
                                             : state->peers[state->group + (uint32_t)behind];
        return STATUS_OK;
    }
    struct sql_datum offset =
        value_of(state, call->expr, start ? call->start_arg : call->end_arg, row);
    if (frame->mode == SQL_FRAME_RANGE && !offset.is_null)
        return find_range_end(node, call, row, &offset, start, out, error);
    if (offset.is_null || offset.integer < 0) return bad_offset(start, offset.is_null, error);
    int64_t distance = offset.integer < end ? offset.integer : end; /* no further than that */
    if (bound == SQL_BOUND_BEFORE) distance = -distance;
    if (frame->mode == SQL_FRAME_ROWS) {
        at = row + distance + behind;
    } else {
        at = state->group + distance + behind;
        at = at < state->first_group ? first : at >= state->peer_count ? end : state->peers[at];
    }
    *out = (uint32_t)(at < first ? first : at > end ? end : at);
    return STATUS_OK;
}

static void add_piece(struct sql_window_row *at, int64_t first, int64_t end) {
    if (first >= end) return;
    at->frame[at->piece_count].first = first;
    at->frame[at->piece_count++].end = end;
}

/* All numbers count from the partition's first row. */
static enum status place(struct sql_node *node, const struct call *call, uint32_t row,
                         struct sql_window_row *out, struct sql_error *error) {
    const struct window_state *state = node->state;
    uint32_t base = state->partitions[state->partition], first, end;
    TRY(find_end(node, call, row, true, &first, error));
    TRY(find_end(node, call, row, false, &end, error));
    *out = (struct sql_window_row){.row = row - base,
                                   .row_count = state->partitions[state->partition + 1] - base,
                                   .peers = state->peers[state->group] - base,
                                   .peers_end = state->peers[state->group + 1] - base,
                                   .group = state->group - state->first_group};
    enum sql_frame_exclusion exclusion = call->over->frame.exclusion;
    int64_t from = first - base, to = (int64_t)end - base;
    bool current = exclusion == SQL_EXCLUDE_CURRENT;
    int64_t hole = current ? out->row : out->peers,
            hole_end = current ? out->row + 1 : out->peers_end;
    if (exclusion == SQL_EXCLUDE_NOTHING) hole = hole_end = to;
    add_piece(out, from, to < hole ? to : hole);
    if (exclusion == SQL_EXCLUDE_TIES && out->row >= from && out->row < to)
        add_piece(out, out->row, out->row + 1);
    add_piece(out, from > hole_end ? from : hole_end, to);
    return STATUS_OK;
}

/* ---- aggregates ------------------------------------------------------------------------------ */

/* Folds rows [first, end) into a state of `function`, chunk by chunk. */
static enum status fold_into(struct sql_node *node, const struct sql_expr *expr,
                             const struct sql_aggregate *function, void *into, struct arena *memory,
                             uint32_t first, uint32_t end, struct sql_error *error) {
    struct window_state *state = node->state;
    while (first < end) {
        const struct sql_batch *chunk = sql_row_store_chunk(&state->store, first);
        uint32_t at = first % SQL_BATCH_ROWS, count = SQL_BATCH_ROWS - at;
        if (count > end - first) count = end - first;
        const struct sql_column *args[2] = {NULL, NULL};
        struct sql_selection rows = {state->rows + at, count};
        for (uint32_t i = 0; i < expr->window.arg_count; i++)
            args[i] = &chunk->columns[expr->args[i]->column.index];
        if (expr->window.has_filter) {
            const struct sql_column *filter =
                &chunk->columns[expr->args[expr->arg_count - 1]->column.index];
            rows = (struct sql_selection){state->narrowed, 0};
            for (uint32_t i = at; i < at + count; i++) {
                if (!sql_column_is_null(filter, i) && filter->booleans[i])
                    state->narrowed[rows.count++] = (uint16_t)i;
            }
        }
        for (uint32_t i = 0; i < rows.count; i++)
            state->states[i] = into;
        TRY(function->update(state->states, args, rows, memory, error));
        TRY(sql_exec_pause(node, count, error));
        first += count;
    }
    return sql_exec_check_memory(node, error);
}

static enum status fold(struct sql_node *node, struct call *call, uint32_t first, uint32_t end,
                        struct sql_error *error) {
    return fold_into(node, call->expr, call->expr->window.aggregate, call->state, &call->memory,
                     first, end, error);
}

static bool is_long_frame(const struct sql_window_row *at) {
    return at->piece_count > 0 &&
           at->frame[at->piece_count - 1].end - at->frame[0].first > LONG_FRAME_ROWS;
}

static enum status aggregate_by_tree(struct sql_node *node, struct call *call,
                                     const struct sql_window_row *at, struct sql_datum *out,
                                     struct sql_error *error) {
    const struct window_state *state = node->state;
    struct sql_segment_source source = {node, call->expr, state->store.row_count, fold_into,
                                        &call->memory};
    call->state = NULL; /* the tree resets its memory */
    if (!call->tree) TRY(sql_segment_tree_build(&source, &call->tree, error));
    return sql_segment_tree_query(call->tree, state->partitions[state->partition], at, out, error);
}

static enum status aggregate(struct sql_node *node, struct call *call,
                             const struct sql_window_row *at, struct sql_datum *out,
                             struct sql_error *error) {
    struct window_state *state = node->state;
    const struct sql_aggregate *function = call->expr->window.aggregate;
    uint32_t base = state->partitions[state->partition];
    struct span frame = {base, base};
    if (at->piece_count > 0)
        frame =
            (struct span){base + (uint32_t)at->frame[0].first, base + (uint32_t)at->frame[0].end};
    bool grows = call->state != NULL && call->folded.first == frame.first &&
                 call->folded.end <= frame.end && at->piece_count <= 1;
    if (!grows && call->may_use_tree && is_long_frame(at))
        return aggregate_by_tree(node, call, at, out, error);
    if (!grows) {
        arena_reset(&call->memory);
        call->state = arena_zalloc(&call->memory, function->state_size_bytes + 1);
        call->folded = (struct span){frame.first, frame.first};
    }
    if (!grows || call->folded.end < frame.end) call->has_result = false;
    TRY(fold(node, call, call->folded.end, frame.end, error));
    call->folded.end = frame.end;
    for (uint32_t i = 1; i < at->piece_count; i++)
        TRY(fold(node, call, base + (uint32_t)at->frame[i].first, base + (uint32_t)at->frame[i].end,
                 error));
    if (!call->has_result) {
        call->result = (struct sql_datum){.type = call->expr->type};
        TRY(function->finish(call->state, node->context.clock, &node->scratch, &call->result,
                             error));
    }
    call->has_result = true;
    if (at->piece_count > 1) call->state = NULL; /* the next row's frame has other holes */
    *out = call->result;
    return STATUS_OK;
}

/* ---- giving out ------------------------------------------------------------------------------ */

static enum status compute(struct sql_node *node, struct call *call, uint32_t row,
                           struct sql_datum *out, struct sql_error *error) {
    const struct window_state *state = node->state;
    const struct sql_expr *expr = call->expr;
    struct sql_window_row at;
    struct sql_datum args[3];
    int64_t fetch = INT64_MIN;
    *out = (struct sql_datum){.type = expr->type};
    TRY(place(node, call, row, &at, error));
    if (expr->window.function == NULL) return aggregate(node, call, &at, out, error);
    for (uint32_t i = 0; i < expr->window.arg_count; i++)
        args[i] = value_of(state, expr, i, row);
    TRY(expr->window.function->window(&at, args, expr->window.arg_count, out, &fetch, error));
    if (fetch == INT64_MIN || out->is_null) return STATUS_OK;
    bool inside = fetch >= 0 && fetch < at.row_count;
    uint32_t first = state->partitions[state->partition];
    *out = inside ? value_of(state, expr, 0, first + (uint32_t)fetch) : sql_datum_null(expr->type);
    return STATUS_OK;
}

static enum status window_next(struct sql_node *node, struct sql_batch **out,
                               struct sql_error *error) {
    struct window_state *state = node->state;
    *out = NULL;
    if (!state->loaded || (state->input && state->chunk == state->store.chunk_count))
        TRY(load(node, error));
    if (state->chunk == state->store.chunk_count) return STATUS_OK;
    const struct sql_batch *chunk = state->store.chunks[state->chunk];
    uint32_t inputs = chunk->column_count, first = state->chunk++ * SQL_BATCH_ROWS;
    arena_reset(&node->scratch);
    memcpy(node->batch.columns, chunk->columns, inputs * sizeof *chunk->columns);
    for (uint32_t i = 0; i < node->plan->window.call_count; i++) {
        state->calls[i].has_result = false; /* it was in `scratch` */
        sql_column_init(&node->batch.columns[inputs + i], &node->scratch,
                        state->calls[i].expr->type, chunk->row_count);
    }
    for (uint32_t row = first; row < first + chunk->row_count; row++) {
        if (row == state->partitions[state->partition + 1]) {
            state->partition++;
            state->first_group = state->group + 1;
        }
        if (row == state->peers[state->group + 1]) state->group++;
        for (uint32_t i = 0; i < node->plan->window.call_count; i++) {
            struct sql_datum value;
            TRY(compute(node, &state->calls[i], row, &value, error));
            sql_column_set(&node->batch.columns[inputs + i], row - first, &value);
        }
        TRY(sql_exec_pause(node, 1, error));
    }
    sql_batch_set_rows(&node->batch, chunk->row_count);
    *out = &node->batch;
    return sql_exec_check_memory(node, error);
}

static void window_rescan(struct sql_node *node) {
    struct window_state *state = node->state;
    state->input = NULL;
    state->loaded = false;
}

static void window_end(struct sql_node *node) {
    const struct window_state *state = node->state;
    for (uint32_t i = 0; state != NULL && i < node->plan->window.call_count; i++)
        arena_deinit(&state->calls[i].memory);
}

const struct sql_node_ops sql_exec_window = {window_init, window_next, window_rescan, window_end};
