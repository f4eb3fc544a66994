/* gin_write.c - maintains the entries of changed rows.
 *
 * No entry is read before it is written, and no two rows share one. So writers of different rows do
 * not conflict, however many terms they have in common. */
#include "gin.h"
#include "gin_diff.h"
#include "gin_search.h"
#include "gin_terms.h"
#include "mem.h"
#include "sql_row_entries.h"
#include "sql_row_writer.h"

struct change {
    struct sql_row_writer *writer;
    const struct sql_datum *old_row, *new_row;
    bool moves; /* an update of the primary key */
    struct arena arena;
};

static bool column_differs(const struct change *change, uint32_t column) {
    return !sql_datum_identical(&change->old_row[column], &change->new_row[column]);
}

static bool uses_column(const struct sql_index *index, uint32_t column) {
    for (uint32_t i = 0; i < index->column_count; i++) {
        const struct sql_index_column *own = &index->columns[i];
        if (own->bound ? sql_expr_uses_column(own->bound, column) : own->column == column)
            return true;
    }
    return sql_expr_uses_column(index->bound_predicate, column);
}

/* An update of other columns need not even parse the document. Floats are taken to have changed,
 * because an expression can tell 0 from -0. */
static bool concerns(const struct change *change, const struct sql_index *index) {
    const struct sql_table *table = change->writer->table;
    if (change->old_row == NULL || change->new_row == NULL || change->moves) return true;
    for (uint32_t c = 0; c < table->column_count; c++) {
        bool is_float = sql_type_storage(table->columns[c].type.type) == SQL_STORE_FLOAT;
        if (uses_column(index, c) && (is_float || column_differs(change, c))) return true;
    }
    return false;
}

/* The row that has this key now may move later in the statement, and then deletes it. */
static enum status put_at_flush(struct sql_row_writer *writer, struct slice key, struct slice value,
                                struct sql_error *error) {
    struct arena *arena = &writer->pending_arena;
    MEM_GROW(writer->pending, writer->pending_count, writer->pending_capacity);
    writer->pending[writer->pending_count++] = (struct pending_entry){
        .key = arena_dup_slice(arena, key), .value = arena_dup_slice(arena, value)};
    return sql_arena_check(arena, error);
}

static enum status write_index(struct change *change, const struct sql_index *index,
                               struct sql_error *error) {
    struct sql_row_writer *writer = change->writer;
    struct arena *arena = &change->arena;
    struct sql_entry_list before = {0}, after = {0};
    arena_reset(arena);
    if (change->old_row)
        TRY(gin_entries(arena, writer->table, index, change->old_row, &before, error));
    if (change->new_row)
        TRY(gin_entries(arena, writer->table, index, change->new_row, &after, error));
    struct gin_keys removed = {.items = ARENA_ARRAY(arena, struct slice, before.count + 1)};
    struct gin_keys added = {.items = ARENA_ARRAY(arena, struct slice, after.count + 1)};
    gin_diff((struct gin_keys){before.keys, before.count},
             (struct gin_keys){after.keys, after.count}, &removed, &added);
    for (uint32_t i = 0; i < removed.count; i++)
        TRY(sql_entry_write(writer->context, writer->txn, removed.items[i], NULL, error));
    for (uint32_t i = 0; i < added.count; i++)
        TRY(change->moves ? put_at_flush(writer, added.items[i], after.value, error)
                          : sql_entry_write(writer->context, writer->txn, added.items[i],
                                            &after.value, error));
    return STATUS_OK;
}

static enum status write_row(struct sql_row_writer *writer, const struct sql_datum *old_row,
                             const struct sql_datum *new_row, struct sql_error *error) {
    const struct sql_table *table = writer->table;
    struct change change = {.writer = writer, .old_row = old_row, .new_row = new_row};
    for (uint32_t k = 0; old_row && new_row && k < table->key_count; k++)
        change.moves |= sql_datum_compare(&old_row[table->key[k]], &new_row[table->key[k]]) != 0;
    arena_init_from(&change.arena, writer->pending_arena.budget);
    enum status status = STATUS_OK;
    for (uint32_t i = 1; i < table->index_count && status == STATUS_OK; i++) {
        const struct sql_index *index = &table->indexes[i];
        if (index->method == SQL_GIN && concerns(&change, index))
            status = write_index(&change, index, error);
    }
    arena_deinit(&change.arena);
    return status;
}

const struct sql_inverted_ops gin_ops = {.entries = gin_entries,
                                         .write = write_row,
                                         .search_open = gin_search_open,
                                         .search_next = gin_search_next,
                                         .search_close = gin_search_close};
