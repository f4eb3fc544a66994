/* sql_segment_tree.c - each level is a table with a row per block and a column per partial result.
 * Blocks are merged from left to right, so min and max break ties as they do row by row. */
#include "sql_segment_tree.h"

enum { FANOUT_BITS = 4, FANOUT = 1 << FANOUT_BITS, LEVELS = 7 };
static_assert(SQL_BATCH_ROWS % FANOUT == 0, "sibling blocks lie in one chunk");

struct sql_segment_tree {
    struct sql_segment_source source;
    struct sql_aggregate_split split;
    struct sql_row_store levels[LEVELS];
    struct sql_batch partial; /* one row: the output of compute_partial */
};

static uint32_t block_rows(uint32_t level) { return 1U << (FANOUT_BITS * (level + 1)); }

/* A sum of floats rounds differently in blocks, and one of intervals may overflow in a block that
 * no frame contains. */
bool sql_segment_tree_supports(const struct sql_expr *call) {
    const struct sql_aggregate *function = call->window.aggregate;
    struct sql_aggregate_split split;
    bool fragile =
        call->type == SQL_FLOAT4 || call->type == SQL_FLOAT8 || call->type == SQL_INTERVAL;
    return sql_aggregate_split(function, &split) &&
           !(fragile && strcmp(function->name, "sum") == 0);
}

static enum status compute_partial(struct sql_segment_tree *tree, uint32_t first, uint32_t end,
                                   struct sql_error *error) {
    const struct sql_segment_source *source = &tree->source;
    for (uint32_t i = 0; i < tree->split.part_count; i++) {
        const struct sql_aggregate *part = tree->split.parts[i];
        void *state = arena_zalloc(source->scratch, part->state_size_bytes);
        struct sql_datum value = {.type = tree->partial.columns[i].type};
        TRY(source->fold(source->node, source->call, part, state, source->scratch, first, end,
                         error));
        TRY(part->finish(state, source->node->context.clock, source->scratch, &value, error));
        sql_column_set(&tree->partial.columns[i], 0, &value);
    }
    return STATUS_OK;
}

static enum status build_level(struct sql_segment_tree *tree, uint32_t level,
                               struct sql_error *error) {
    const struct sql_column *columns[] = {tree->partial.columns, tree->partial.columns + 1};
    uint32_t rows = block_rows(level);
    for (uint32_t first = 0; tree->source.row_count - first >= rows; first += rows) {
        arena_reset(tree->source.scratch);
        TRY(compute_partial(tree, first, first + rows, error));
        (void)sql_row_store_append(&tree->levels[level], columns, tree->split.part_count, 0);
    }
    return sql_exec_check_memory(tree->source.node, error);
}

enum status sql_segment_tree_build(const struct sql_segment_source *source,
                                   struct sql_segment_tree **out, struct sql_error *error) {
    struct arena *arena = &source->node->memory;
    struct sql_segment_tree *tree = *out = ARENA_NEW(arena, struct sql_segment_tree);
    const struct sql_aggregate *function = source->call->window.aggregate;
    tree->source = *source;
    (void)sql_aggregate_split(function, &tree->split);
    enum sql_type types[SQL_SPLIT_PARTS] = {0};
    for (uint32_t i = 0; i < tree->split.part_count; i++)
        types[i] =
            tree->split.parts[i] == function ? source->call->type : tree->split.parts[i]->result;
    sql_batch_init(&tree->partial, arena, types, tree->split.part_count, 1);
    for (uint32_t level = 0; level < LEVELS; level++) {
        sql_row_store_init(&tree->levels[level], arena, types, tree->split.part_count);
        TRY(build_level(tree, level, error));
    }
    return STATUS_OK;
}

/* Merges up to FANOUT consecutive rows of partial results into the state. */
static enum status merge_partials(const struct sql_segment_tree *tree, void *state,
                                  const struct sql_batch *partials, uint32_t first, uint32_t count,
                                  struct sql_error *error) {
    const struct sql_column *columns[] = {partials->columns, partials->columns + 1};
    void *states[FANOUT];
    uint16_t rows[FANOUT];
    for (uint32_t i = 0; i < FANOUT; i++) {
        states[i] = state;
        rows[i] = (uint16_t)(first + i);
    }
    return tree->split.merge->update(states, columns, (struct sql_selection){rows, count},
                                     tree->source.scratch, error);
}

static bool block_fits(uint32_t level, uint32_t first, uint32_t end) {
    return level < LEVELS && first % block_rows(level) == 0 && end - first >= block_rows(level);
}

/* How many of `count` rows or blocks, from number `first` on, have the same parent. */
static uint32_t count_siblings(uint32_t first, uint32_t count) {
    uint32_t siblings = FANOUT - first % FANOUT;
    return count < siblings ? count : siblings;
}

static enum status merge_interval(struct sql_segment_tree *tree, void *state, uint32_t first,
                                  uint32_t end, struct sql_error *error) {
    while (first < end) {
        if (!block_fits(0, first, end)) {
            uint32_t rows = count_siblings(first, end - first);
            TRY(compute_partial(tree, first, first + rows, error));
            TRY(merge_partials(tree, state, &tree->partial, 0, 1, error));
            first += rows;
            continue;
        }
        uint32_t level = 0;
        while (block_fits(level + 1, first, end))
            level++;
        uint32_t block = first / block_rows(level);
        uint32_t blocks = count_siblings(block, (end - first) / block_rows(level));
        TRY(merge_partials(tree, state, sql_row_store_chunk(&tree->levels[level], block),
                           block % SQL_BATCH_ROWS, blocks, error));
        first += blocks * block_rows(level);
    }
    return STATUS_OK;
}

enum status sql_segment_tree_query(struct sql_segment_tree *tree, uint32_t base,
                                   const struct sql_window_row *at, struct sql_datum *out,
                                   struct sql_error *error) {
    struct sql_node *node = tree->source.node;
    arena_reset(tree->source.scratch);
    void *state = arena_zalloc(tree->source.scratch, tree->split.merge->state_size_bytes);
    for (uint32_t i = 0; i < at->piece_count; i++)
        TRY(merge_interval(tree, state, base + (uint32_t)at->frame[i].first,
                           base + (uint32_t)at->frame[i].end, error));
    *out = (struct sql_datum){.type = tree->source.call->type};
    return tree->split.merge->finish(state, node->context.clock, &node->scratch, out, error);
}
