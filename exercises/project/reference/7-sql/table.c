/* table.c - the catalog is read in the statement's transaction, so no node has a cache to
 * invalidate. */
#include "table.h"

enum status table_create(struct txn *txn, struct arena *arena, const struct table *table,
                         const char *definition, struct error *error) {
    for (size_t i = 0; i < table->column_count; i++)
        for (size_t j = 0; j < i; j++)
            if (text_equal(table->columns[i].name, table->columns[j].name))
                return error_set(error, STATUS_EXISTS, "column %s is defined twice",
                                 table->columns[i].name);
    const char *key = arena_printf(arena, "table %s", table->name);
    if (*txn_get(txn, key))
        return error_set(error, STATUS_EXISTS, "table %s already exists", table->name);
    txn_put(txn, key, definition);
    return STATUS_OK;
}

enum status table_open(struct txn *txn, struct arena *arena, const char *name, struct table *out,
                       struct error *error) {
    const char *definition = txn_get(txn, arena_printf(arena, "table %s", name));
    if (!*definition) return error_set(error, STATUS_NOT_FOUND, "table %s does not exist", name);
    struct statement create;
    TRY(parser_parse(arena, definition, &create, error));
    *out = create.table;
    return STATUS_OK;
}

static const char *encode_value(struct arena *arena, struct value value) {
    return value.text ? value.text : arena_printf(arena, "%" PRId64, value.integer);
}

const char *table_row_key(struct arena *arena, const struct table *table,
                          struct value primary_key) {
    return arena_printf(arena, "row %s %s", table->name, encode_value(arena, primary_key));
}

const char *table_encode_row(struct arena *arena, const struct table *table,
                             const struct value *row) {
    const char *encoded = "";
    for (size_t i = 0; i < table->column_count; i++)
        encoded = arena_printf(arena, "%s%s\t", encoded, encode_value(arena, row[i]));
    return encoded;
}

static void add_row(struct arena *arena, const struct table *table, const char *encoded,
                    struct row_set *set) {
    struct value *row = ARENA_ARRAY(arena, struct value, table->column_count);
    char *rest = arena_strdup(arena, encoded);
    for (size_t i = 0; i < table->column_count; i++) {
        const char *field = text_split(&rest, "\t");
        if (table->columns[i].type == TYPE_TEXT)
            row[i].text = field;
        else
            row[i].integer = strtoll(field, NULL, 10);
    }
    ARENA_GROW(arena, set->rows, set->count);
    set->rows[set->count++] = row;
}

struct row_set table_read(struct txn *txn, struct arena *arena, const struct table *table,
                          const struct value *primary_key) {
    struct row_set set = {0};
    if (primary_key) {
        const char *encoded = txn_get(txn, table_row_key(arena, table, *primary_key));
        if (*encoded) add_row(arena, table, encoded, &set);
        return set;
    }
    struct map found = {0};
    txn_scan(txn, arena_printf(arena, "row %s ", table->name), &found);
    for (size_t i = 0; i < found.count; i++)
        add_row(arena, table, found.entries[i].value, &set);
    map_clear(&found);
    return set;
}
