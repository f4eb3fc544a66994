/* sql_backfill.c - one page of rows after the other becomes entries. */
#include "sql_backfill.h"

#include "mvcc_commands.h"
#include "sql_entry.h"
#include "sql_row_rules.h"
#include "sql_row_writer.h"
#include "txn_bulk.h"

struct backfill {
    const struct sql_table *table;
    uint32_t index;
    struct txn *txn;
    struct sql_entry_maker maker;
    struct sql_entry entry;
    struct arena arena; /* of a page: its entries */
    struct slice *keys, *values;
    bool *unique;
    uint32_t count;
    uint64_t bytes; /* that the transaction buffers */
};

/* "Key (a)=(1) already exists." is said of a row that is refused; here it is said of two. */
static enum status duplicate_error(const struct backfill *fill, struct slice key,
                                   struct sql_error *error) {
    struct slice value = SLICE_EMPTY;
    for (uint32_t i = 0; i < fill->count; i++)
        if (slice_equal(fill->keys[i], key)) value = fill->values[i];
    return alter_say_of_old(error, sql_duplicate_key_error(NULL, fill->table, key, value, error));
}

static enum status make_entries(struct backfill *fill, const struct sql_batch *rows,
                                struct sql_error *error) {
    struct sql_datum *row = ARENA_ARRAY(&fill->arena, struct sql_datum, rows->column_count);
    fill->keys = ARENA_ARRAY(&fill->arena, struct slice, rows->row_count);
    fill->values = ARENA_ARRAY(&fill->arena, struct slice, rows->row_count);
    fill->unique = ARENA_ARRAY(&fill->arena, bool, rows->row_count);
    fill->count = 0;
    for (uint32_t i = 0; i < rows->row_count; i++) {
        for (uint32_t c = 0; c < rows->column_count; c++)
            row[c] = sql_column_get(&rows->columns[c], i);
        TRY(sql_entry_make(&fill->maker, fill->index, row, &fill->entry, error));
        if (!fill->entry.present) continue;
        fill->keys[fill->count] = arena_dup_slice(&fill->arena, buf_slice(&fill->entry.key));
        fill->values[fill->count] = arena_dup_slice(&fill->arena, buf_slice(&fill->entry.value));
        fill->bytes += fill->entry.key.len + fill->entry.value.len;
        fill->unique[fill->count++] = fill->entry.unique;
    }
    return sql_arena_check(&fill->arena, error);
}

/* The scan from the smallest of the page's keys up to and including the largest. There is at least
 * one key, and they are in no particular order. */
static struct txn_scan covering_scan(struct backfill *fill) {
    struct slice first = fill->keys[0], last = fill->keys[0];
    for (uint32_t i = 1; i < fill->count; i++) {
        if (slice_compare(fill->keys[i], first) < 0) first = fill->keys[i];
        if (slice_compare(fill->keys[i], last) > 0) last = fill->keys[i];
    }
    return (struct txn_scan){
        .start = first, .end = mvcc_resume_key(&fill->arena, false, last), .flags = TXN_LOOSE};
}

/* Reads what the index holds under the page's keys. The commit need not validate these reads: it
 * checks that new keys are still absent, and a row's entry changes only with the row. */
static enum status find_existing(struct backfill *fill, struct txn_value *found,
                                 struct error *error) {
    bool empty;
    if (fill->count == 0 || !fill->table->indexes[fill->index].unique) return STATUS_OK;
    TRY(txn_scan_is_empty(fill->txn, covering_scan(fill), &empty, error));
    if (empty) return STATUS_OK;
    return txn_get_many(fill->txn, fill->keys, fill->count, TXN_LOOSE, &fill->arena, found, error);
}

/* Makes sure that the index gets entry i of the page. For a unique entry, `found` is what the index
 * held under its key before this page. 23505 if another row has that key. */
static enum status put_entry(struct backfill *fill, uint32_t i, const struct txn_value *found,
                             struct sql_error *error) {
    struct error lower;
    enum status status;
    if (fill->unique[i] && found->found) {
        return row_entry_same_row(found->value, fill->values[i])
                   ? STATUS_OK
                   : duplicate_error(fill, fill->keys[i], error);
    }
    if (fill->unique[i]) {
        status = txn_put_absent(fill->txn, fill->keys[i], fill->values[i], 0, &lower);
        if (status == STATUS_EXISTS) return duplicate_error(fill, fill->keys[i], error);
    } else {
        status = txn_put(fill->txn, fill->keys[i], fill->values[i], &lower);
    }
    return status == STATUS_OK ? STATUS_OK : sql_error_from(error, &lower);
}

static enum status fill_page(struct backfill *fill, const struct sql_batch *rows,
                             struct sql_error *error) {
    struct error lower;
    TRY(make_entries(fill, rows, error));
    struct txn_value *found = ARENA_ARRAY(&fill->arena, struct txn_value, fill->count + 1);
    if (find_existing(fill, found, &lower) != STATUS_OK) return sql_error_from(error, &lower);
    for (uint32_t i = 0; i < fill->count; i++)
        TRY(put_entry(fill, i, &found[i], error));
    return STATUS_OK;
}

enum status sql_backfill(struct sql_context *context, const struct sql_table *table, uint32_t index,
                         const struct sql_batch *rows, struct sql_error *error) {
    struct backfill fill = {.table = table, .index = index, .txn = context->txn};
    arena_init_from(&fill.arena, &context->memory);
    sql_entry_maker_init(&fill.maker, &fill.arena, table);
    enum status status = fill_page(&fill, rows, error);
    context->written_bytes += fill.bytes;
    budget_charge(&context->memory, fill.bytes);
    sql_entry_maker_deinit(&fill.maker);
    sql_entry_deinit(&fill.entry);
    arena_deinit(&fill.arena);
    return status;
}
