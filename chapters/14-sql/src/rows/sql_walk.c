/* sql_walk.c - pages of a table's rows, decoded. */
#include "sql_walk.h"

#include "co.h"
#include "sql_entry.h"
#include "sql_row_version.h"
#include "sql_shards.h"
#include "txn_locks.h"

struct page_reader {
    struct row_decoder decoder;
    enum sql_type *types;
    struct arena arena; /* of the walk */
    struct arena page;
};

static void reader_init(struct page_reader *reader, const struct sql_table *table,
                        struct budget *memory) {
    arena_init_from(&reader->arena, memory);
    arena_init_from(&reader->page, memory);
    table = sql_table_with_version(&reader->arena, table);
    uint32_t *columns = ARENA_ARRAY(&reader->arena, uint32_t, table->column_count);
    reader->types = ARENA_ARRAY(&reader->arena, enum sql_type, table->column_count);
    for (uint32_t c = 0; c < table->column_count; c++) {
        columns[c] = c;
        reader->types[c] = table->columns[c].type.type;
    }
    sql_entry_decoder_init(&reader->decoder, &reader->arena, table, &table->indexes[0], columns,
                           table->column_count);
}

static void reader_deinit(struct page_reader *reader) {
    arena_deinit(&reader->page);
    arena_deinit(&reader->arena);
}

static enum status decode(struct page_reader *reader, const struct sql_table *table,
                          const struct txn_row *rows, size_t count, struct sql_batch *batch,
                          struct sql_error *error) {
    arena_reset(&reader->page);
    sql_batch_init(batch, &reader->page, reader->types, table->column_count + 1, (uint32_t)count);
    for (uint32_t i = 0; i < count; i++) {
        struct error lower;
        enum status status = row_decode(&reader->decoder, rows[i].key, rows[i].value, batch, i,
                                        &reader->page, &lower);
        if (status != STATUS_OK) return sql_error_from(error, &lower);
    }
    batch->column_count--; /* see sql_walk_versions */
    sql_batch_set_rows(batch, (uint32_t)count);
    return sql_arena_check(&reader->page, error);
}

enum status sql_walk_decode(const struct sql_table *table, const struct txn_row *rows, size_t count,
                            struct budget *memory, sql_visit_rows visit, void *arg,
                            struct sql_error *error) {
    struct page_reader reader;
    struct sql_batch batch;
    reader_init(&reader, table, memory);
    enum status status = decode(&reader, table, rows, count, &batch, error);
    if (status == STATUS_OK) status = visit(arg, &batch, error);
    reader_deinit(&reader);
    return status;
}

static enum status walk_pages(struct sql_walk *walk, struct txn_cursor *cursor,
                              struct page_reader *reader, sql_visit_rows visit, void *arg,
                              struct buf *next, uint64_t *visited, struct sql_error *error) {
    for (;;) {
        const struct txn_row *rows;
        size_t count = 0;
        struct error lower = {.status = STATUS_OK};
        struct sql_batch batch;
        enum status status = txn_scan_next(cursor, &rows, &count, &lower);
        if (status != STATUS_OK) return sql_error_from(error, &lower);
        if (count == 0) return STATUS_OK;
        buf_clear(next);
        buf_append_slice(next, rows[count - 1].key);
        buf_append_byte(next, 0); /* the first key behind it */
        *visited += count;
        if (walk->select != NULL) TRY(walk->select(walk->select_arg, &rows, &count, error));
        if (count == 0) continue;
        TRY(decode(reader, walk->table, rows, count, &batch, error));
        TRY(visit(arg, &batch, error));
        if (co_self() != NULL && co_yield() != STATUS_OK)
            return sql_error_from_status(error, STATUS_CANCELLED);
    }
}

/* The id that follows the table's in the keys where the walk is. */
static uint32_t current_shard(const struct sql_walk *walk) {
    uint64_t storage;
    uint32_t id;
    if (row_key_read_prefix(buf_slice(&walk->next), &storage, &id)) return id;
    return walk->table->hash_shards > 0 ? ROW_FIRST_SHARD_ID : SQL_PRIMARY_INDEX_ID;
}

/* Clients append rows to every shard, so each needs a bound of its own. */
static void go_to_next_shard(struct sql_walk *walk) {
    uint32_t id = current_shard(walk) + 1;
    if (walk->table->hash_shards == 0 || id - ROW_FIRST_SHARD_ID == walk->table->hash_shards)
        return;
    buf_clear(&walk->next);
    buf_clear(&walk->end);
    row_key_prefix(&walk->next, sql_table_storage(walk->table), id);
    walk->done = false;
}

enum status sql_walk_rows(struct sql_walk *walk, struct txn *txn, unsigned flags, uint64_t max_rows,
                          struct budget *memory, sql_visit_rows visit, void *arg,
                          struct sql_error *error) {
    struct buf start = BUF_INIT;
    struct buf end = BUF_INIT;
    struct buf next = BUF_INIT;
    struct page_reader reader;
    uint64_t visited = 0;
    sql_index_span(walk->table, SQL_PRIMARY_INDEX_ID, &start, &end);
    struct txn_scan scan = {.start = buf_slice(walk->next.len > 0 ? &walk->next : &start),
                            .end = buf_slice(walk->end.len > 0 ? &walk->end : &end),
                            .limit = max_rows,
                            .flags = flags};
    struct txn_cursor *cursor = txn_scan_open(txn, &scan);
    reader_init(&reader, walk->table, memory);
    enum status status = walk_pages(walk, cursor, &reader, visit, arg, &next, &visited, error);
    reader_deinit(&reader);
    txn_scan_close(cursor);
    if (status == STATUS_OK) {
        if (visited > 0) buf_swap(&walk->next, &next);
        walk->rows += visited;
        walk->done = max_rows == 0 || visited < max_rows;
        if (walk->done && walk->end.len > 0) go_to_next_shard(walk);
    }
    buf_deinit(&start);
    buf_deinit(&end);
    buf_deinit(&next);
    return status;
}

enum status sql_walk_bound(struct sql_walk *walk, struct txn *txn, struct sql_error *error) {
    struct buf end = BUF_INIT;
    struct error lower;
    const struct txn_row *last;
    size_t count = 0;
    if (walk->end.len > 0) return STATUS_OK;
    row_key_prefix(&walk->end, sql_table_storage(walk->table), current_shard(walk));
    row_key_prefix(&end, sql_table_storage(walk->table), current_shard(walk) + 1);
    struct txn_scan scan = {.start = buf_slice(&walk->end),
                            .end = buf_slice(&end),
                            .reverse = true,
                            .limit = 1,
                            .flags = TXN_LOOSE};
    struct txn_cursor *cursor = txn_scan_open(txn, &scan);
    enum status status = txn_scan_next(cursor, &last, &count, &lower);
    if (count > 0) {
        buf_clear(&walk->end);
        buf_append_slice(&walk->end, last->key);
        buf_append_byte(&walk->end, 0);
    }
    txn_scan_close(cursor);
    buf_deinit(&end);
    return status == STATUS_OK ? STATUS_OK : sql_error_from(error, &lower);
}

void sql_walk_deinit(struct sql_walk *walk) {
    buf_deinit(&walk->next);
    buf_deinit(&walk->end);
}

/* Storage that the transaction owns is written only on its behalf. */
enum status sql_watch_rows(struct txn *txn, const struct sql_table *table,
                           struct sql_error *error) {
    struct buf start = BUF_INIT, end = BUF_INIT;
    struct error lower;
    enum status status = STATUS_OK;
    sql_index_span(table, SQL_PRIMARY_INDEX_ID, &start, &end);
    if (!txn_owns(txn, buf_slice(&start), NULL))
        status = txn_watch_span(txn, buf_slice(&start), buf_slice(&end), &lower);
    buf_deinit(&start);
    buf_deinit(&end);
    return status == STATUS_OK ? status : sql_error_from(error, &lower);
}
