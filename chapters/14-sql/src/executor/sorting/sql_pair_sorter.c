/* sql_pair_sorter.c - pairs as rows of a sorter, in an execution that has no other operator. */
#include "sql_pair_sorter.h"

#include "mem.h"
#include "sql_sorter.h"

enum { KEY, VALUE, COLUMN_COUNT };

static const enum sql_type column_types[COLUMN_COUNT] = {SQL_BYTEA, SQL_BYTEA};
static const struct sql_sort_key sort_keys[] = {{.column = KEY}};

struct sql_pair_sorter {
    struct pace pace; /* of its own, because a lack of memory can stop a pace for good */
    struct budget memory;
    struct sql_exec exec;
    struct sql_node node;
    struct sql_sorter *rows;
    struct sql_batch input;   /* of one row */
    struct sql_batch *output; /* NULL: none is at hand */
    uint32_t next_row;        /* of `output` */
    struct sql_pair current;
};

static enum status ask_outer_pace(void *arg) {
    struct pace *outer = arg;
    return pace_step(outer, PACE_STEPS) ? STATUS_OK : outer->status;
}

struct sql_pair_sorter *sql_pair_sorter_new(struct budget *memory, struct sql_spill_space *spill,
                                            uint64_t work_bytes) {
    struct sql_pair_sorter *sorter = MEM_NEW(struct sql_pair_sorter);
    struct sql_exec *exec = &sorter->exec;
    sorter->pace = (struct pace){.ask = ask_outer_pace, .arg = memory->pace};
    budget_init(&sorter->memory, "sort", 0, memory);
    sorter->memory.pace = &sorter->pace;
    exec->memory = &sorter->memory;
    exec->spill = (struct sql_spill){.space = spill, .memory = exec->memory};
    exec->work_bytes = work_bytes;
    arena_init_from(&exec->arena, exec->memory);
    sorter->node.exec = exec;
    sorter->rows =
        sql_sorter_new(&sorter->node, column_types, COLUMN_COUNT, sort_keys, ARRAY_LEN(sort_keys));
    sql_batch_init(&sorter->input, &exec->arena, column_types, COLUMN_COUNT, 1);
    sql_batch_set_rows(&sorter->input, 1);
    return sorter;
}

void sql_pair_sorter_free(struct sql_pair_sorter *sorter) {
    sql_sorter_reset(sorter->rows);
    sql_spill_deinit(&sorter->exec.spill);
    arena_deinit(&sorter->exec.arena);
    budget_deinit(&sorter->memory);
    mem_free(sorter);
}

enum status sql_pair_sorter_add(struct sql_pair_sorter *sorter, struct sql_pair pair,
                                struct sql_error *error) {
    sorter->input.columns[KEY].texts[0] = pair.key;
    sorter->input.columns[VALUE].texts[0] = pair.value;
    return sql_sorter_add(sorter->rows, &sorter->input, UINT64_MAX, error);
}

enum status sql_pair_sorter_next(struct sql_pair_sorter *sorter, const struct sql_pair **out,
                                 struct sql_error *error) {
    *out = NULL;
    if (sorter->output == NULL || sorter->next_row == sorter->output->row_count) {
        sorter->next_row = 0;
        TRY(sql_sorter_next(sorter->rows, &sorter->output, error));
        if (sorter->output == NULL) return STATUS_OK;
    }
    const struct sql_column *columns = sorter->output->columns;
    uint32_t row = sorter->next_row++;
    sorter->current = (struct sql_pair){columns[KEY].texts[row], columns[VALUE].texts[row]};
    *out = &sorter->current;
    return STATUS_OK;
}
