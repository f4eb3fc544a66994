/* sql_entry_sort.c - index entries into a sorter and out of it. Their keys are sorted without the
 * storage ID, which is the same in all. */
#include "sql_entry_sort.h"

#include <string.h>

enum { STEPS_PER_ENTRY = 100 };
/* The entries of one term differ only at the end of their keys, so most comparisons read the keys.
 * Runs that fit the CPU's cache repay their spilling. */
enum { INVERTED_RUN_BYTES = 8 << 20 };

void sql_entry_sort_init(struct sql_entry_sort *sort, const struct sql_context *context,
                         const struct sql_table *table, struct budget *memory) {
    struct sql_spill_space *spill = context->server->spill;
    *sort = (struct sql_entry_sort){0};
    arena_init_from(&sort->arena, memory);
    sql_row_entries_init(&sort->entries, &sort->arena, context->server, table);
    uint64_t work_bytes = context->work_bytes;
    if (work_bytes == 0 && spill->dir != NULL && sql_table_has_inverted(table))
        work_bytes = INVERTED_RUN_BYTES;
    sort->sorter = sql_pair_sorter_new(memory, spill->dir != NULL ? spill : NULL, work_bytes);
}

void sql_entry_sort_deinit(struct sql_entry_sort *sort) {
    sql_pair_sorter_free(sort->sorter);
    buf_deinit(&sort->key);
    sql_row_entries_deinit(&sort->entries);
    arena_deinit(&sort->arena);
}

enum status sql_entry_sort_add(struct sql_entry_sort *sort, uint32_t index,
                               const struct sql_batch *rows, struct sql_error *error) {
    const struct sql_entry_list *list = &sort->entries.list;
    struct pace *pace = arena_pace(&sort->arena);
    for (uint32_t r = 0; r < rows->row_count; r++) {
        TRY(sql_row_entries_make(&sort->entries, index, rows, r, error));
        sort->count += list->count;
        for (uint32_t i = 0; i < list->count; i++) {
            struct sql_pair pair = {slice_from(list->keys[i], sizeof(uint64_t)), list->value};
            if (!pace_step(pace, STEPS_PER_ENTRY + pair.key.len + pair.value.len)) break;
            TRY(sql_pair_sorter_add(sort->sorter, pair, error));
        }
    }
    return sql_pace_check(pace, error);
}

enum status sql_entry_sort_next(struct sql_entry_sort *sort, uint64_t storage_id,
                                const struct sql_pair **out, struct sql_error *error) {
    TRY(sql_pair_sorter_next(sort->sorter, out, error));
    if (*out == NULL) return STATUS_OK;
    buf_clear(&sort->key);
    store_u64be(buf_extend(&sort->key, sizeof(uint64_t)), storage_id);
    buf_append_slice(&sort->key, (*out)->key);
    sort->current = (struct sql_pair){buf_slice(&sort->key), (*out)->value};
    *out = &sort->current;
    return STATUS_OK;
}

bool sql_entry_sort_lacks_room(enum status status, const struct sql_error *error) {
    return status != STATUS_OK && strncmp(error->sqlstate, "53", 2) == 0;
}
