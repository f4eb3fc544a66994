/* gin_write.c - entries into transactions: for changed rows, and for those of a new index.
 *
 * No entry is read before it is written, and no two rows share one. So writers of different rows do
 * not conflict, however many terms they have in common. */
#include "gin.h"
#include "gin_diff.h"
#include "gin_search.h"
#include "gin_terms.h"
#include "mem.h"
#include "sql_load.h"
#include "sql_walk.h"
#include "txn_buffer.h"

enum { OVERHEAD_BYTES = 128 /* of a buffered write */, SLICE_BYTES_MAX = 16 << 20 };

/* `value` NULL: deletes the key. The transaction's buffer is the session's memory. */
static enum status write_key(struct sql_context *context, struct txn *txn, struct slice key,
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

/* ---- a changed row --------------------------------------------------------------------------- */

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
    return sql_expr_uses_column(index->inverted_predicate, column);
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
        TRY(write_key(writer->context, writer->txn, removed.items[i], NULL, error));
    for (uint32_t i = 0; i < added.count; i++)
        TRY(change->moves
                ? put_at_flush(writer, added.items[i], after.value, error)
                : write_key(writer->context, writer->txn, added.items[i], &after.value, error));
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

/* ---- the rows of a new index ----------------------------------------------------------------- */

struct build {
    struct sql_context *context;
    const struct sql_table *table;
    const struct sql_index *index;
    struct sql_load *load; /* NULL: a slice of a job */
    struct arena arena;
};

static enum status build_row(struct build *build, const struct sql_batch *rows, uint32_t at,
                             struct sql_error *error) {
    struct sql_context *context = build->context;
    struct sql_load *load = build->load;
    struct sql_entry_list list;
    arena_reset(&build->arena);
    struct sql_datum *row = ARENA_ARRAY(&build->arena, struct sql_datum, rows->column_count);
    for (uint32_t c = 0; c < rows->column_count; c++)
        row[c] = sql_column_get(&rows->columns[c], at);
    const struct sql_table *table = load ? load->writer->table : build->table; /* a load moves it */
    TRY(gin_entries(&build->arena, table, build->index, row, &list, error));
    for (uint32_t i = 0; i < list.count; i++)
        TRY(write_key(context, load ? load->writer->txn : context->txn, list.keys[i], &list.value,
                      error));
    return load ? sql_load_step(load, error) : STATUS_OK;
}

static enum status build_rows(void *arg, const struct sql_batch *rows, struct sql_error *error) {
    struct build *build = arg;
    enum status status = STATUS_OK;
    if (build->load) sql_statement_go_on(build->context);
    arena_init_from(&build->arena, &build->context->memory);
    for (uint32_t i = 0; i < rows->row_count && status == STATUS_OK; i++) {
        bool full =
            !build->load && i > 0 && txn_buffer_bytes(build->context->txn) > SLICE_BYTES_MAX;
        status = full ? sql_error_from_status(error, STATUS_TOO_LARGE)
                      : build_row(build, rows, i, error);
    }
    arena_deinit(&build->arena);
    return status;
}

static enum status backfill(struct sql_context *context, const struct sql_table *table,
                            const struct sql_index *index, const struct sql_batch *rows,
                            struct sql_error *error) {
    struct build build = {.context = context, .table = table, .index = index};
    return build_rows(&build, rows, error);
}

static enum status load_all(struct sql_load *load, const struct sql_index *index,
                            struct sql_error *error) {
    struct sql_context *context = load->writer->context;
    struct build build = {.context = context, .index = index, .load = load};
    struct sql_walk walk = {.table = load->writer->table};
    enum status status = sql_walk_rows(&walk, context->txn, TXN_KEEP, 0, &context->memory,
                                       build_rows, &build, error);
    sql_walk_deinit(&walk);
    return status;
}

const struct sql_inverted_ops gin_ops = {.entries = gin_entries,
                                         .write = write_row,
                                         .backfill = backfill,
                                         .load = load_all,
                                         .search_open = gin_search_open,
                                         .search_next = gin_search_next,
                                         .search_close = gin_search_close};
