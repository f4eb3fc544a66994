/* sql_entry_decoder.c - describes the entries of an index to the row decoder, for scans. */
#include "sql_entry.h"

void sql_entry_decoder_init(struct row_decoder *decoder, struct arena *arena,
                            const struct sql_table *table, const struct sql_index *index,
                            const uint32_t *columns, uint32_t count) {
    struct row_key_column *key =
        ARENA_ARRAY(arena, struct row_key_column, index->column_count + table->key_count);
    uint32_t *ids = ARENA_ARRAY(arena, uint32_t, count + 1);
    enum sql_type *types = ARENA_ARRAY(arena, enum sql_type, count + 1);
    uint32_t key_count = 0;
    for (uint32_t i = 0; i < index->column_count; i++) {
        const struct sql_index_column *column = &index->columns[i];
        key[key_count++] = (struct row_key_column){
            .column_id = column->expression == NULL ? table->columns[column->column].id : 0,
            .type = column->type.type,
            .order = {column->descending, column->nulls_first}};
    }
    for (uint32_t i = 0; index->id != SQL_PRIMARY_INDEX_ID && i < table->key_count; i++) {
        const struct sql_table_column *column = &table->columns[table->key[i]];
        key[key_count++] =
            (struct row_key_column){.column_id = column->id, .type = column->type.type};
    }
    for (uint32_t i = 0; i < count; i++) {
        ids[i] = table->columns[columns[i]].id;
        types[i] = table->columns[columns[i]].type.type;
    }
    row_decoder_init(decoder, arena, sql_table_storage(table), key, key_count, ids, types, count);
    for (uint32_t i = 0; i < decoder->value_count && index->id == SQL_PRIMARY_INDEX_ID; i++)
        decoder->values[i].missing = table->columns[columns[decoder->values[i].output]].missing;
}
