/* sql_sorter.c - a second solution of the lab: one priority queue both sorts and merges.
 *
 * The queue is a skew heap. It holds either the rows in memory or the next row of each open run.
 * Runs form a stack, and its newest runs are merged as soon as enough have the same level. */
#include "sql_sorter.h"

#include "mem.h"

enum { OUTPUT_BYTES = 64 << 10 };

struct item {
    struct item *left, *right;
    const struct sql_batch *batch;
    uint32_t row;
    uint32_t source; /* the number of the row in memory, or of the run; it breaks ties */
};

struct run {
    struct sql_tape *tape;
    unsigned level; /* how often its rows have been merged */
    struct item head;
};

struct sql_sorter {
    struct sql_node *node;
    const enum sql_type *types;
    const struct sql_sort_key *keys;
    uint32_t column_count, key_count;
    const struct sql_column **columns; /* of the row that is being copied */
    struct arena memory;               /* of the store and its items */
    struct sql_row_store store;        /* empty while runs are merged */
    struct item *queue;
    struct run *runs;
    uint32_t run_count, run_capacity;
    bool reading;
    struct arena output_memory;
    struct sql_batch output;
};

struct sql_sorter *sql_sorter_new(struct sql_node *node, const enum sql_type *types,
                                  uint32_t column_count, const struct sql_sort_key *keys,
                                  uint32_t key_count) {
    struct sql_sorter *sorter = ARENA_NEW(&node->exec->arena, struct sql_sorter);
    *sorter = (struct sql_sorter){.node = node,
                                  .types = types,
                                  .keys = keys,
                                  .column_count = column_count,
                                  .key_count = key_count};
    sorter->columns = ARENA_ARRAY(&node->exec->arena, const struct sql_column *, column_count);
    arena_init_from(&sorter->memory, node->exec->memory);
    arena_init_from(&sorter->output_memory, node->exec->memory);
    return sorter;
}

static void drop_rows(struct sql_sorter *sorter) {
    arena_deinit(&sorter->memory);
    sorter->store.row_count = 0;
    sorter->queue = NULL;
}

static void drop_runs(struct sql_sorter *sorter, uint32_t first) {
    while (sorter->run_count > first)
        sql_tape_free(sorter->runs[--sorter->run_count].tape);
}

void sql_sorter_reset(struct sql_sorter *sorter) {
    drop_rows(sorter);
    drop_runs(sorter, 0);
    arena_deinit(&sorter->output_memory);
    mem_free(sorter->runs);
    sorter->runs = NULL;
    sorter->run_capacity = 0;
    sorter->reading = false;
}

/* ---- the queue ------------------------------------------------------------------------------ */

static bool precedes(const struct sql_sorter *sorter, const struct item *a, const struct item *b) {
    for (uint32_t k = 0; k < sorter->key_count; k++) {
        const struct sql_sort_key *key = &sorter->keys[k];
        const struct sql_column *x = &a->batch->columns[key->column];
        const struct sql_column *y = &b->batch->columns[key->column];
        bool is_null = sql_column_is_null(x, a->row);
        if (is_null != sql_column_is_null(y, b->row)) return is_null == key->nulls_first;
        int order = is_null ? 0 : sql_column_compare(x, a->row, y, b->row);
        if (order != 0) return (order > 0) == key->descending;
    }
    return a->source < b->source;
}

static struct item *meld(const struct sql_sorter *sorter, struct item *a, struct item *b) {
    struct item *root, **link = &root;
    while (a && b) {
        struct item *first = precedes(sorter, a, b) ? a : b;
        b = first == a ? b : a;
        a = first->right;
        first->right = first->left;
        *link = first;
        link = &first->left;
    }
    *link = a ? a : b;
    return root;
}

static void push_row(struct sql_sorter *sorter, const struct sql_batch *batch, uint32_t row) {
    struct sql_row_store *store = &sorter->store;
    if (store->row_count == 0)
        sql_row_store_init(store, &sorter->memory, sorter->types, sorter->column_count);
    for (uint32_t c = 0; c < sorter->column_count; c++)
        sorter->columns[c] = &batch->columns[c];
    struct item *item = ARENA_NEW(&sorter->memory, struct item);
    item->source = sql_row_store_append(store, sorter->columns, sorter->column_count, row);
    item->batch = sql_row_store_chunk(store, item->source);
    item->row = item->source % SQL_BATCH_ROWS;
    sorter->queue = meld(sorter, sorter->queue, item);
}

static enum status push_next_of_run(struct sql_sorter *sorter, uint32_t run,
                                    struct sql_error *error) {
    struct item *head = &sorter->runs[run].head;
    if (!head->batch || ++head->row == head->batch->row_count) {
        struct sql_batch *batch = NULL;
        TRY(sql_tape_next(sorter->runs[run].tape, &batch, error));
        if (!batch) return STATUS_OK;
        *head = (struct item){.batch = batch, .source = run};
    }
    head->left = head->right = NULL;
    sorter->queue = meld(sorter, sorter->queue, head);
    return STATUS_OK;
}

static enum status pop(struct sql_sorter *sorter, struct sql_error *error) {
    struct item *first = sorter->queue;
    sorter->queue = meld(sorter, first->left, first->right);
    if (sorter->store.row_count == 0) TRY(push_next_of_run(sorter, first->source, error));
    return sql_exec_pause(sorter->node, 1, error);
}

/* ---- runs ----------------------------------------------------------------------------------- */

static enum status open_runs(struct sql_sorter *sorter, uint32_t first, struct sql_error *error) {
    for (uint32_t run = first; run < sorter->run_count; run++)
        TRY(push_next_of_run(sorter, run, error));
    return STATUS_OK;
}

static enum status drain(struct sql_sorter *sorter, struct sql_tape *tape,
                         struct sql_error *error) {
    while (sorter->queue) {
        TRY(sql_tape_put(tape, sorter->queue->batch->columns, sorter->queue->row, error));
        TRY(pop(sorter, error));
    }
    return sql_tape_finish(tape, error);
}

/* Replaces the `merged` newest runs with one run; if that is 0, the rows in memory. */
static enum status write_run(struct sql_sorter *sorter, uint32_t merged, struct sql_error *error) {
    uint32_t first = sorter->run_count - merged;
    TRY(open_runs(sorter, first, error));
    struct run run = {.tape = sql_exec_tape(sorter->node, sorter->types, sorter->column_count),
                      .level = merged > 0 ? sorter->runs[first].level + 1 : 0};
    enum status status = drain(sorter, run.tape, error);
    drop_rows(sorter);
    drop_runs(sorter, first);
    MEM_GROW(sorter->runs, sorter->run_count, sorter->run_capacity);
    sorter->runs[sorter->run_count++] = run;
    return status;
}

static bool level_is_full(const struct sql_sorter *sorter) {
    uint32_t count = sorter->run_count;
    if (count < SQL_SPILL_WAYS) return false;
    return sorter->runs[count - SQL_SPILL_WAYS].level == sorter->runs[count - 1].level;
}

/* ---- input and output ----------------------------------------------------------------------- */

static enum status keep_first(struct sql_sorter *sorter, uint64_t wanted, struct sql_error *error) {
    struct arena old_memory = sorter->memory;
    struct item *old = sorter->queue;
    enum status status = STATUS_OK;
    arena_init_from(&sorter->memory, old_memory.budget);
    drop_rows(sorter);
    for (uint64_t i = 0; i < wanted && status == STATUS_OK; i++) {
        push_row(sorter, old->batch, old->row);
        old = meld(sorter, old->left, old->right);
        status = sql_exec_pause(sorter->node, 1, error);
    }
    arena_deinit(&old_memory);
    return status;
}

static enum status make_room(struct sql_sorter *sorter, uint64_t wanted, struct sql_error *error) {
    bool is_full = sql_exec_is_full(sorter->node, &sorter->memory);
    if (sorter->store.row_count / 2 > wanted) return keep_first(sorter, wanted, error);
    if (is_full) TRY(write_run(sorter, 0, error));
    while (level_is_full(sorter))
        TRY(write_run(sorter, SQL_SPILL_WAYS, error));
    return STATUS_OK;
}

enum status sql_sorter_add(struct sql_sorter *sorter, const struct sql_batch *input,
                           uint64_t wanted, struct sql_error *error) {
    for (uint32_t i = 0; i < sql_batch_rows(input); i++) {
        push_row(sorter, input, sql_selected(input->selection, i));
        TRY(make_room(sorter, wanted, error));
        TRY(sql_exec_check_memory(sorter->node, error));
        TRY(sql_exec_pause(sorter->node, 1, error));
    }
    return STATUS_OK;
}

static enum status start_reading(struct sql_sorter *sorter, struct sql_error *error) {
    sorter->reading = true;
    if (sorter->run_count > 0 && sorter->queue) TRY(write_run(sorter, 0, error));
    while (sorter->run_count > SQL_SPILL_WAYS)
        TRY(write_run(sorter, SQL_SPILL_WAYS, error));
    return open_runs(sorter, 0, error);
}

enum status sql_sorter_next(struct sql_sorter *sorter, struct sql_batch **out,
                            struct sql_error *error) {
    if (!sorter->reading) TRY(start_reading(sorter, error));
    *out = NULL;
    if (!sorter->queue) {
        sql_sorter_reset(sorter);
        return STATUS_OK;
    }
    struct arena *memory = &sorter->output_memory;
    uint32_t stored = sorter->store.row_count, count = 0;
    uint32_t capacity = stored > 0 && stored < SQL_BATCH_ROWS ? stored : SQL_BATCH_ROWS;
    arena_reset(memory);
    sql_batch_init(&sorter->output, memory, sorter->types, sorter->column_count, capacity);
    size_t limit_bytes = memory->used_bytes + OUTPUT_BYTES;
    struct arena *copies = stored > 0 ? NULL : memory; /* a tape reuses its buffer */
    for (; sorter->queue && count < capacity && memory->used_bytes < limit_bytes; count++) {
        const struct item *first = sorter->queue;
        for (uint32_t c = 0; c < sorter->column_count; c++)
            sql_column_copy(&sorter->output.columns[c], count, &first->batch->columns[c],
                            first->row, copies);
        TRY(pop(sorter, error));
    }
    sql_batch_set_rows(&sorter->output, count);
    *out = &sorter->output;
    return STATUS_OK;
}
