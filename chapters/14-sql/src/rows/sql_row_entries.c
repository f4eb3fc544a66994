/* sql_row_entries.c - see sql_row_entries.h. */
#include "sql_row_entries.h"

enum { STEPS_PER_ROW = 200, OVERHEAD_BYTES = 128 /* of a buffered write */ };

void sql_row_entries_init(struct sql_row_entries *entries, struct arena *arena,
                          const struct sql_server *server, const struct sql_table *table) {
    uint32_t count = table->column_count;
    uint32_t *columns = ARENA_ARRAY(arena, uint32_t, count);
    enum sql_type *types = ARENA_ARRAY(arena, enum sql_type, count);
    for (uint32_t c = 0; c < count; c++) {
        columns[c] = c;
        types[c] = table->columns[c].type.type;
    }
    *entries = (struct sql_row_entries){.server = server,
                                        .row = ARENA_ARRAY(arena, struct sql_datum, count)};
    sql_entry_maker_init(&entries->maker, arena, table);
    sql_entry_decoder_init(&entries->decoder, arena, table, &table->indexes[0], columns, count);
    sql_batch_init(&entries->decoded, arena, types, count, 1);
}

void sql_row_entries_deinit(struct sql_row_entries *entries) {
    sql_entry_deinit(&entries->entry);
    sql_entry_maker_deinit(&entries->maker);
}

enum status sql_row_entries_make(struct sql_row_entries *entries, uint32_t index,
                                 const struct sql_batch *rows, uint32_t at,
                                 struct sql_error *error) {
    const struct sql_table *table = entries->maker.table;
    struct arena *scratch = &entries->maker.scratch;
    struct sql_entry *entry = &entries->entry;
    if (!pace_step(arena_pace(scratch), STEPS_PER_ROW))
        return sql_pace_check(arena_pace(scratch), error);
    for (uint32_t c = 0; c < table->column_count; c++)
        entries->row[c] = sql_column_get(&rows->columns[c], at);
    if (table->indexes[index].method == SQL_GIN) {
        const struct sql_inverted_ops *inverted;
        TRY(sql_plugins_inverted(entries->server, &inverted, error));
        arena_reset(scratch);
        entries->unique = false;
        return inverted->entries(scratch, table, &table->indexes[index], entries->row,
                                 &entries->list, error);
    }
    TRY(sql_entry_make(&entries->maker, index, entries->row, entry, error));
    entries->key = buf_slice(&entry->key);
    entries->list =
        (struct sql_entry_list){&entries->key, entry->present, buf_slice(&entry->value)};
    entries->unique = entry->unique;
    return STATUS_OK;
}

enum status sql_row_entries_decode(struct sql_row_entries *entries, uint32_t index,
                                   struct txn_row row, struct arena *arena,
                                   struct sql_error *error) {
    struct error lower;
    if (row_decode(&entries->decoder, row.key, row.value, &entries->decoded, 0, arena, &lower) !=
        STATUS_OK)
        return sql_error_from(error, &lower);
    return sql_row_entries_make(entries, index, &entries->decoded, 0, error);
}

enum status sql_entry_write(struct sql_context *context, struct txn *txn, struct slice key,
                            const struct slice *value, struct sql_error *error) {
    struct error lower;
    size_t size_bytes = key.len + (value ? value->len : 0) + OVERHEAD_BYTES;
    context->written_bytes += size_bytes;
    budget_charge(&context->memory, size_bytes);
    enum status status = value ? txn_put(txn, key, *value, &lower) : txn_delete(txn, key, &lower);
    if (status != STATUS_OK) return sql_error_from(error, &lower);
    return pace_step(&context->pace, size_bytes) ? STATUS_OK
                                                 : sql_pace_check(&context->pace, error);
}
