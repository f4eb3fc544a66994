/* table_keys.c - decodes the stored pairs of a table with its descriptor. */
#include "table_keys.h"

#include <stdio.h>

#include "cli_key.h"
#include "shell.h"
#include "sql_catalog_store.h"
#include "sql_entry.h"
#include "sql_shards.h"

enum { PAIRS_MAX = 1000 };

struct listing {
    const struct sql_table *table;
    struct row_decoder decoder;
    struct sql_batch row;
    size_t count;
};

const char *table_keys_format(struct slice key) {
    struct buf text = BUF_INIT;
    cli_key_print(key, &text);
    const char *copy = arena_string(&shell.arena, buf_slice(&text));
    buf_deinit(&text);
    return copy;
}

static bool print_row(struct listing *listing, struct slice key, struct slice value) {
    struct error error;
    struct buf text = BUF_INIT;
    if (row_decode(&listing->decoder, key, value, &listing->row, 0, &shell.arena, &error) !=
        STATUS_OK)
        return false;
    for (uint32_t i = 0; i < listing->row.column_count; i++) {
        struct sql_datum datum = sql_column_get(&listing->row.columns[i], 0);
        buf_printf(&text, "%s%s: ", i > 0 ? ", " : "", listing->table->columns[i].name);
        if (datum.is_null)
            buf_append_string(&text, "NULL");
        else
            sql_datum_print(&datum, NULL, &text);
    }
    printf("row (%s)\n", shell_printable(buf_slice(&text)));
    buf_deinit(&text);
    return true;
}

static bool print_entry(const struct sql_table *table, const struct sql_index *index,
                        struct slice key, struct slice value) {
    struct slice primary_key, fields;
    struct buf row_key = BUF_INIT;
    if (!row_entry_read(key, value, &primary_key, &fields)) return false;
    row_key_prefix(&row_key, sql_table_storage(table), SQL_PRIMARY_INDEX_ID);
    buf_append_slice(&row_key, primary_key);
    sql_shard_key(table, &row_key);
    printf("entry of %s for row %s\n", index->name, table_keys_format(buf_slice(&row_key)));
    buf_deinit(&row_key);
    return true;
}

/* False if the pair cannot be decoded, for example because its index has been dropped. */
static bool print_meaning(struct listing *listing, struct slice key, struct slice value) {
    const struct sql_table *table = listing->table;
    uint64_t table_id;
    uint32_t index_id;
    if (!row_key_read_prefix(key, &table_id, &index_id)) return false;
    if (index_id == SQL_PRIMARY_INDEX_ID || index_id >= ROW_FIRST_SHARD_ID)
        return print_row(listing, key, value);
    for (uint32_t i = 1; i < table->index_count; i++)
        if (table->indexes[i].id == index_id)
            return print_entry(table, &table->indexes[i], key, value);
    return false;
}

static bool print_pair(void *arg, struct slice key, struct slice value) {
    struct listing *listing = arg;
    if (++listing->count > PAIRS_MAX) {
        printf("... (more than %d)\n", PAIRS_MAX);
        return false;
    }
    printf("%s: ", table_keys_format(key));
    if (!print_meaning(listing, key, value)) puts(shell_printable(value));
    return true;
}

enum status table_keys_print(const struct sql_table *table, bool decoded, struct error *error) {
    uint8_t first[sizeof(uint64_t)], next[sizeof(uint64_t)];
    store_u64be(first, sql_table_storage(table));
    store_u64be(next, sql_table_storage(table) + 1);
    struct slice start = slice_of(first, sizeof(first)), end = slice_of(next, sizeof(next));
    if (!decoded || !sql_has_rows(&table->object)) return shell_print_scan(start, end, error);

    struct listing listing = {.table = table};
    uint32_t count = table->column_count;
    uint32_t *columns = ARENA_ARRAY(&shell.arena, uint32_t, count);
    enum sql_type *types = ARENA_ARRAY(&shell.arena, enum sql_type, count);
    for (uint32_t i = 0; i < count; i++) {
        columns[i] = i;
        types[i] = table->columns[i].type.type;
    }
    sql_entry_decoder_init(&listing.decoder, &shell.arena, table, table->indexes, columns, count);
    sql_batch_init(&listing.row, &shell.arena, types, count, 1);
    return shell.top.keys->scan(NULL, start, end, print_pair, &listing, error);
}

enum status table_keys_find_table(struct txn *txn, const char *schema, const char *name,
                                  struct arena *arena, struct sql_table *table,
                                  struct sql_error *error) {
    struct sql_catalog_view view;
    struct sql_catalog_name found;
    sql_catalog_view_init(&view, NULL);
    sql_catalog_view_begin(&view, txn);
    TRY(sql_catalog_read_name(&view, schema, name, &found, error));
    return sql_catalog_read_uncached(txn, found.table_id, arena, table, error);
}
