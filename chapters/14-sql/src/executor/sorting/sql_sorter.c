/* sql_sorter.c - sorting in memory, runs on tapes, and their merge.
 *
 * A stable merge sort of row numbers, bottom-up, so that it can pause between rows. When only n
 * rows are wanted, rows are dropped each time twice as many (and a batch) have come together, so
 * that memory stays proportional to n; and from then on, whatever comes behind the last that was
 * left is not even kept. */
#include "sql_sorter.h"

#include "mem.h"
#include "sql_abbreviation.h"

/* A run that is being merged, at its next row. */
struct head {
    size_t run;
    struct sql_batch *batch;
    uint32_t row;
};

enum sorter_phase {
    SORTER_EMPTY,
    SORTER_ADDING,
    SORTER_SORTED, /* all rows are in memory */
    SORTER_MERGING /* all rows are in runs */
};

struct sql_sorter {
    struct sql_node *node;
    const enum sql_type *types;
    const struct sql_sort_key *keys;
    uint32_t column_count, key_count;
    enum sorter_phase phase;
    struct arena memory; /* of store and order; while merging, of the batch's values */
    struct sql_row_store store;
    const struct sql_column **columns; /* of the row being kept */
    uint32_t *order;                   /* row numbers, sorted */
    uint32_t left;                     /* rows that the last cut left, in order; 0: no cut yet */
    uint32_t given;                    /* rows given out */
    struct sql_tape **runs;            /* NULL where one is used up */
    size_t run_count, run_capacity;
    struct head heads[SQL_SPILL_WAYS]; /* sorted: the last one has the next row */
    uint32_t head_count;
    struct sql_batch batch; /* that was given out */
    uint32_t capacity;
};

struct sql_sorter *sql_sorter_new(struct sql_node *node, const enum sql_type *types,
                                  uint32_t column_count, const struct sql_sort_key *keys,
                                  uint32_t key_count) {
    struct sql_sorter *sorter = ARENA_NEW(&node->exec->arena, struct sql_sorter);
    *sorter = (struct sql_sorter){.node = node,
                                  .types = types,
                                  .column_count = column_count,
                                  .keys = keys,
                                  .key_count = key_count};
    sorter->columns = ARENA_ARRAY(&node->exec->arena, const struct sql_column *, column_count);
    arena_init_from(&sorter->memory, node->exec->memory);
    return sorter;
}

void sql_sorter_reset(struct sql_sorter *sorter) {
    for (size_t i = 0; i < sorter->run_count; i++)
        sql_tape_free(sorter->runs[i]);
    mem_free(sorter->runs);
    arena_deinit(&sorter->memory);
    sorter->runs = NULL;
    sorter->run_count = sorter->run_capacity = sorter->head_count = 0;
    sorter->phase = SORTER_EMPTY;
}

/* ---- order ----------------------------------------------------------------------------------- */

static int compare_by(const struct sql_sort_key *key, const struct sql_batch *a, uint32_t a_row,
                      const struct sql_batch *b, uint32_t b_row) {
    const struct sql_column *a_column = &a->columns[key->column];
    const struct sql_column *b_column = &b->columns[key->column];
    bool a_null = sql_column_is_null(a_column, a_row);
    bool b_null = sql_column_is_null(b_column, b_row);
    if (a_null || b_null) {
        int order = a_null - b_null;
        return key->nulls_first ? -order : order;
    }
    int order = sql_column_compare(a_column, a_row, b_column, b_row);
    return key->descending ? -order : order;
}

static int compare_rows(const struct sql_sorter *sorter, const struct sql_batch *a, uint32_t a_row,
                        const struct sql_batch *b, uint32_t b_row) {
    int order = 0;
    for (uint32_t k = 0; k < sorter->key_count && order == 0; k++)
        order = compare_by(&sorter->keys[k], a, a_row, b, b_row);
    return order;
}

static int compare_with_kept(const struct sql_sorter *sorter, const struct sql_batch *batch,
                             uint32_t row, uint32_t kept) {
    return compare_rows(sorter, batch, row, sql_row_store_chunk(&sorter->store, kept),
                        kept % SQL_BATCH_ROWS);
}

static int compare_kept(const struct sql_sorter *sorter, uint32_t a, uint32_t b) {
    return compare_with_kept(sorter, sql_row_store_chunk(&sorter->store, a), a % SQL_BATCH_ROWS, b);
}

/* The abbreviation of the first key decides most comparisons without a cache miss for the row. */
struct sort_entry {
    int64_t abbreviation;
    uint32_t number;
};

static int64_t abbreviate(const struct sql_sorter *sorter, uint32_t number, struct slice *pivot) {
    if (sorter->key_count == 0) return 0;
    const struct sql_sort_key *key = &sorter->keys[0];
    const struct sql_column *column = sql_row_store_column(&sorter->store, number, key->column);
    uint32_t row = number % SQL_BATCH_ROWS;
    if (sql_column_is_null(column, row)) return key->nulls_first ? INT64_MIN : INT64_MAX;
    int64_t abbreviation = sql_abbreviate(column, row, pivot);
    return key->descending ? ~abbreviation : abbreviation;
}

static int compare_entries(const struct sql_sorter *sorter, struct sort_entry a,
                           struct sort_entry b) {
    if (a.abbreviation == b.abbreviation) return compare_kept(sorter, a.number, b.number);
    return a.abbreviation < b.abbreviation ? -1 : 1;
}

enum { PAUSE_ROWS = 256 };

/* Merges from[low, middle) and from[middle, high) into `to`; equal rows keep their order. */
static enum status merge(struct sql_sorter *sorter, const struct sort_entry *from,
                         struct sort_entry *to, uint32_t low, uint32_t middle, uint32_t high,
                         struct sql_error *error) {
    uint32_t a = low;
    uint32_t b = middle;
    for (uint32_t i = low; i < high; i++) {
        bool left = a < middle && (b == high || compare_entries(sorter, from[a], from[b]) <= 0);
        to[i] = left ? from[a++] : from[b++];
        if ((i + 1 - low) % PAUSE_ROWS == 0) TRY(sql_exec_pause(sorter->node, PAUSE_ROWS, error));
    }
    return sql_exec_pause(sorter->node, (high - low) % PAUSE_ROWS, error);
}

static enum status merge_sort(struct sql_sorter *sorter, struct arena *scratch,
                              struct sql_error *error) {
    uint32_t count = sorter->store.row_count;
    struct sort_entry *from = arena_alloc(scratch, (2 * (size_t)count + 1) * sizeof(*from));
    struct sort_entry *to = from + count;
    struct slice pivot = SLICE_EMPTY;
    for (uint32_t i = 0; i < count; i++) {
        from[i] = (struct sort_entry){abbreviate(sorter, i, &pivot), i};
        TRY(sql_exec_pause(sorter->node, 1, error));
    }
    for (uint64_t width = 1; width < count; width *= 2) {
        for (uint64_t low = 0; low < count; low += 2 * width) {
            uint64_t middle = low + width < count ? low + width : count;
            uint64_t high = middle + width < count ? middle + width : count;
            TRY(merge(sorter, from, to, (uint32_t)low, (uint32_t)middle, (uint32_t)high, error));
        }
        struct sort_entry *swap = from;
        from = to;
        to = swap;
    }
    sorter->order = ARENA_ARRAY(&sorter->memory, uint32_t, (size_t)count + 1);
    for (uint32_t i = 0; i < count; i++)
        sorter->order[i] = from[i].number;
    return STATUS_OK;
}

static enum status sort_rows(struct sql_sorter *sorter, struct sql_error *error) {
    struct arena scratch;
    arena_init_from(&scratch, sorter->memory.budget);
    enum status status = merge_sort(sorter, &scratch, error);
    arena_deinit(&scratch);
    return status;
}

/* ---- keeping --------------------------------------------------------------------------------- */

static void empty_store(struct sql_sorter *sorter) {
    arena_deinit(&sorter->memory);
    sql_row_store_init(&sorter->store, &sorter->memory, sorter->types, sorter->column_count);
    sorter->left = sorter->given = 0;
}

static void keep_row(struct sql_sorter *sorter, const struct sql_batch *batch, uint32_t row) {
    for (uint32_t c = 0; c < sorter->column_count; c++)
        sorter->columns[c] = &batch->columns[c];
    (void)sql_row_store_append(&sorter->store, sorter->columns, sorter->column_count, row);
}

/* Sorts what is there and drops all but the first `wanted` rows, with their memory. */
static enum status cut_to(struct sql_sorter *sorter, uint64_t wanted, struct sql_error *error) {
    TRY(sort_rows(sorter, error));
    struct arena old_memory = sorter->memory;
    struct sql_row_store old = sorter->store;
    enum status status = STATUS_OK;
    arena_init_from(&sorter->memory, old_memory.budget);
    empty_store(sorter);
    for (uint32_t i = 0; i < wanted && i < old.row_count && status == STATUS_OK; i++) {
        uint32_t number = sorter->order[i];
        keep_row(sorter, sql_row_store_chunk(&old, number), number % SQL_BATCH_ROWS);
        status = sql_exec_pause(sorter->node, 1, error);
    }
    arena_deinit(&old_memory);
    sorter->left = sorter->store.row_count;
    return status;
}

static struct sql_tape *add_run(struct sql_sorter *sorter) {
    MEM_GROW(sorter->runs, sorter->run_count, sorter->run_capacity);
    struct sql_tape *run = sql_exec_tape(sorter->node, sorter->types, sorter->column_count);
    sorter->runs[sorter->run_count++] = run;
    return run;
}

static enum status write_run(struct sql_sorter *sorter, struct sql_error *error) {
    TRY(sort_rows(sorter, error));
    struct sql_tape *run = add_run(sorter);
    for (uint32_t i = 0; i < sorter->store.row_count; i++) {
        uint32_t number = sorter->order[i];
        TRY(sql_tape_put(run, sql_row_store_chunk(&sorter->store, number)->columns,
                         number % SQL_BATCH_ROWS, error));
        TRY(sql_exec_pause(sorter->node, 1, error));
    }
    empty_store(sorter);
    return sql_tape_finish(run, error);
}

/* Sorting needs two entries for each row, which can be more than narrow rows take themselves. */
static bool is_full(const struct sql_sorter *sorter) {
    const struct sql_exec *exec = sorter->node->exec;
    uint64_t rows = sorter->store.row_count;
    if (sql_exec_is_full(sorter->node, &sorter->memory)) return true;
    return exec->spill.space && rows > SQL_BATCH_ROWS &&
           budget_exceeded(exec->memory,
                           sorter->memory.used_bytes + 2 * rows * sizeof(struct sort_entry));
}

/* Drops rows that are not wanted, or writes a run, if it is time to. */
static enum status relieve(struct sql_sorter *sorter, uint64_t wanted, struct sql_error *error) {
    bool full = is_full(sorter);
    if (wanted < UINT32_MAX && sorter->store.row_count > 2 * wanted + (full ? 0 : SQL_BATCH_ROWS)) {
        TRY(cut_to(sorter, wanted, error));
    } else if (full) {
        TRY(write_run(sorter, error));
    }
    return sql_exec_check_memory(sorter->node, error);
}

enum status sql_sorter_add(struct sql_sorter *sorter, const struct sql_batch *input,
                           uint64_t wanted, struct sql_error *error) {
    if (sorter->phase == SORTER_EMPTY) empty_store(sorter);
    sorter->phase = SORTER_ADDING;
    for (uint32_t i = 0; i < input->selection.count; i++) {
        uint32_t row = sql_selected(input->selection, i);
        /* Of equal rows the earlier ones count. */
        if (sorter->left > 0 && compare_with_kept(sorter, input, row, sorter->left - 1) >= 0)
            continue;
        keep_row(sorter, input, row);
        /* One long constant in every row makes gigabytes of a single batch. */
        if (sorter->memory.over_budget) TRY(relieve(sorter, wanted, error));
    }
    return relieve(sorter, wanted, error);
}

/* ---- merging runs ---------------------------------------------------------------------------- */

/* Moves a head to its run's next row, and to its place among the others. */
static enum status advance(struct sql_sorter *sorter, struct head head, struct sql_error *error) {
    if (!head.batch || ++head.row == head.batch->row_count) {
        TRY(sql_tape_next(sorter->runs[head.run], &head.batch, error));
        head.row = 0;
    }
    if (!head.batch) {
        sql_tape_free(sorter->runs[head.run]);
        sorter->runs[head.run] = NULL;
        return STATUS_OK;
    }
    uint32_t at = sorter->head_count++;
    for (; at > 0; at--) {
        const struct head *other = &sorter->heads[at - 1];
        int order = compare_rows(sorter, head.batch, head.row, other->batch, other->row);
        if (order < 0 || (order == 0 && head.run < other->run)) break;
        sorter->heads[at] = *other;
    }
    sorter->heads[at] = head;
    return sql_exec_pause(sorter->node, 1, error);
}

/* Opens the runs from `first` on, as many of those before `end` as can be merged at once. */
static enum status open_runs(struct sql_sorter *sorter, size_t first, size_t end,
                             struct sql_error *error) {
    for (size_t run = first; run < end && run < first + SQL_SPILL_WAYS; run++)
        TRY(advance(sorter, (struct head){.run = run}, error));
    return STATUS_OK;
}

/* Merges each SQL_SPILL_WAYS adjacent runs of [first, end) into a new run. */
static enum status merge_pass(struct sql_sorter *sorter, size_t first, size_t end,
                              struct sql_error *error) {
    for (; first < end; first += SQL_SPILL_WAYS) {
        struct sql_tape *merged = add_run(sorter);
        TRY(open_runs(sorter, first, end, error));
        while (sorter->head_count > 0) {
            struct head head = sorter->heads[--sorter->head_count];
            TRY(sql_tape_put(merged, head.batch->columns, head.row, error));
            TRY(advance(sorter, head, error));
        }
        TRY(sql_tape_finish(merged, error));
    }
    return STATUS_OK;
}

/* Merges neighbours into longer runs until all that are left can be open together. */
static enum status merge_runs(struct sql_sorter *sorter, size_t first, struct sql_error *error) {
    size_t end = sorter->run_count;
    if (end - first <= SQL_SPILL_WAYS) return open_runs(sorter, first, end, error);
    TRY(merge_pass(sorter, first, end, error));
    return merge_runs(sorter, end, error);
}

/* ---- giving out ------------------------------------------------------------------------------ */

static enum status end_adding(struct sql_sorter *sorter, struct sql_error *error) {
    enum { FEW_ROWS = 64 }; /* small statements should not pay for a whole batch */
    bool spilled = sorter->run_count > 0;
    uint32_t capacity = spilled || sorter->store.row_count > FEW_ROWS ? SQL_BATCH_ROWS : FEW_ROWS;
    sorter->phase = spilled ? SORTER_MERGING : SORTER_SORTED;
    TRY(spilled ? write_run(sorter, error) : sort_rows(sorter, error));
    TRY(merge_runs(sorter, 0, error));
    if (capacity > sorter->capacity) {
        sorter->capacity = capacity;
        sql_batch_init(&sorter->batch, &sorter->node->exec->arena, sorter->types,
                       sorter->column_count, capacity);
    }
    return sql_exec_check_memory(sorter->node, error);
}

static void give_row(struct sql_sorter *sorter, uint32_t at, const struct sql_batch *from,
                     uint32_t row, struct arena *copies) {
    for (uint32_t c = 0; c < sorter->column_count; c++)
        sql_column_copy(&sorter->batch.columns[c], at, &from->columns[c], row, copies);
}

enum status sql_sorter_next(struct sql_sorter *sorter, struct sql_batch **out,
                            struct sql_error *error) {
    enum { COPIED_BYTES = 64 << 10 };
    uint32_t count = 0;
    if (sorter->phase == SORTER_ADDING) TRY(end_adding(sorter, error));
    if (sorter->phase == SORTER_SORTED) {
        while (count < sorter->capacity && sorter->given < sorter->store.row_count) {
            uint32_t number = sorter->order[sorter->given++];
            give_row(sorter, count++, sql_row_store_chunk(&sorter->store, number),
                     number % SQL_BATCH_ROWS, NULL);
        }
    } else {
        arena_reset(&sorter->memory);
        while (count < sorter->capacity && sorter->head_count > 0 &&
               sorter->memory.used_bytes < COPIED_BYTES) {
            struct head head = sorter->heads[--sorter->head_count];
            give_row(sorter, count++, head.batch, head.row, &sorter->memory);
            TRY(advance(sorter, head, error));
        }
    }
    if (count == 0) sql_sorter_reset(sorter);
    sql_batch_set_rows(&sorter->batch, count);
    *out = count > 0 ? &sorter->batch : NULL;
    return sql_exec_pause(sorter->node, count, error);
}
