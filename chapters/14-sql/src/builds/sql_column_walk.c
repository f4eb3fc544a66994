/* sql_column_walk.c - the program for a scan of some columns, and its results as rows. */
#include "sql_column_walk.h"

#include "row_codec.h"
#include "sql_program.h"
#include "sql_shards.h"

struct column_reader {
    struct sql_walk *walk;
    uint64_t rows_left;
    struct arena arena, page;
    struct sql_plan plan;
    struct sql_batch result; /* the plan's columns */
    struct sql_batch rows;   /* the table's columns, which borrow from those */
};

static bool index_uses(const struct sql_index *index, uint32_t column) {
    for (uint32_t i = 0; i < index->column_count; i++) {
        const struct sql_index_column *key = &index->columns[i];
        if (key->bound ? sql_expr_uses_column(key->bound, column) : key->column == column)
            return true;
    }
    for (uint32_t i = 0; i < index->included_count; i++)
        if (index->included[i] == column) return true;
    return sql_expr_uses_column(index->bound_predicate, column);
}

static void plan_scan(struct column_reader *reader, const uint32_t *indexes, uint32_t index_count) {
    const struct sql_table *table = reader->walk->table;
    struct arena *arena = &reader->arena;
    uint32_t width = table->column_count, count = 0;
    uint32_t *numbers = ARENA_ARRAY(arena, uint32_t, width);
    enum sql_type *types = ARENA_ARRAY(arena, enum sql_type, width);
    struct sql_plan_column *columns = ARENA_ARRAY(arena, struct sql_plan_column, width);
    reader->rows = (struct sql_batch){.column_count = width,
                                      .columns = ARENA_ARRAY(arena, struct sql_column, width)};
    for (uint32_t c = 0; c < width; c++) {
        struct sql_datum null = sql_datum_null(table->columns[c].type.type);
        sql_column_init_constant(&reader->rows.columns[c], arena, &null);
        bool used = index_uses(&table->indexes[0], c);
        for (uint32_t i = 0; i < index_count; i++)
            used |= index_uses(&table->indexes[indexes[i]], c);
        if (!used) continue;
        columns[count].type = table->columns[c].type;
        types[count] = null.type;
        numbers[count++] = c;
    }
    reader->plan = (struct sql_plan){.kind = SQL_PLAN_SCAN,
                                     .column_count = count,
                                     .columns = columns,
                                     .scan = {.table = table, .columns = numbers}};
    sql_batch_init(&reader->result, arena, types, count, SQL_BATCH_ROWS);
}

/* Moves the walk past these rows. Results have no keys, so that of the last row is encoded anew. */
static void advance(struct sql_walk *walk, const struct sql_batch *rows) {
    const struct sql_table *table = walk->table;
    buf_clear(&walk->next);
    row_key_prefix(&walk->next, sql_table_storage(table), SQL_PRIMARY_INDEX_ID);
    for (uint32_t k = 0; k < table->key_count; k++) {
        struct sql_datum value = sql_column_get(&rows->columns[table->key[k]], rows->row_count - 1);
        row_key_put(&walk->next, &value);
    }
    sql_shard_key(table, &walk->next);
    buf_append_byte(&walk->next, 0);
    walk->rows += rows->row_count;
}

static enum status visit_results(struct column_reader *reader, struct txn_cursor *cursor,
                                 sql_visit_rows visit, void *arg, struct sql_error *error) {
    while (reader->rows_left > 0) {
        const struct txn_row *result;
        size_t count;
        struct error lower;
        enum status status = txn_scan_next(cursor, &result, &count, &lower);
        if (status != STATUS_OK && status != STATUS_TOO_LARGE) return sql_error_from(error, &lower);
        if (count == 0 || budget_exceeded(reader->page.budget, result->value.len)) break;
        TRY(sql_result_unpack(result->value, &reader->page, &reader->result, error));
        for (uint32_t c = 0; c < reader->plan.column_count; c++)
            reader->rows.columns[reader->plan.scan.columns[c]] = reader->result.columns[c];
        uint32_t row_count = reader->result.row_count;
        if (row_count > reader->rows_left) row_count = (uint32_t)reader->rows_left;
        reader->rows_left -= row_count;
        sql_batch_set_rows(&reader->rows, row_count);
        TRY(visit(arg, &reader->rows, error));
        if (row_count > 0) advance(reader->walk, &reader->rows);
        arena_reset(&reader->page);
    }
    return STATUS_OK;
}

static void set_priority(struct sql_context *context, enum request_priority priority) {
    context->request.priority = priority;
    txn_set_request(context->txn, &context->request);
}

enum status sql_column_walk(struct sql_walk *walk, struct sql_context *context,
                            const uint32_t *indexes, uint32_t index_count, uint64_t max_rows,
                            sql_visit_rows visit, void *arg, struct sql_error *error) {
    struct column_reader reader = {.walk = walk, .rows_left = max_rows};
    struct buf program = BUF_INIT, start = BUF_INIT, end = BUF_INIT;
    enum request_priority priority = context->request.priority;
    arena_init_from(&reader.arena, &context->memory);
    arena_init_from(&reader.page, &context->memory);
    plan_scan(&reader, indexes, index_count);
    sql_index_span(walk->table, SQL_PRIMARY_INDEX_ID, &start, &end);
    enum status status = sql_program_pack(&reader.plan, NULL, &program, error);
    struct txn_scan scan = {.start = buf_slice(walk->next.len > 0 ? &walk->next : &start),
                            .end = buf_slice(&walk->end),
                            .flags = TXN_LOOSE,
                            .page_rows = 1, /* one result, of up to SQL_BATCH_ROWS rows */
                            .program = buf_slice(&program)};
    set_priority(context, PRIORITY_LOW);
    struct txn_cursor *cursor = txn_scan_open(context->txn, &scan);
    if (status == STATUS_OK) status = visit_results(&reader, cursor, visit, arg, error);
    txn_scan_close(cursor);
    set_priority(context, priority);
    buf_deinit(&program);
    buf_deinit(&start);
    buf_deinit(&end);
    arena_deinit(&reader.page);
    arena_deinit(&reader.arena);
    return status;
}
