/* sql_bulk.c - sorted batches by index, and statistics from the rows of a bulk operation. */
#include "sql_bulk.h"

#include "mem.h"
#include "row_codec.h"
#include "sql_catalog_store.h"
#include "sql_examples.h"
#include "txn_buffer.h"
#include "txn_bulk.h"

enum { MEMORY_SHARE = 32 }; /* a sample may use this fraction of the node's SQL memory */

struct sql_bulk_sample {
    struct arena arena;
    struct sql_sample rows;
    uint64_t table_version;
    bool abandoned;
};

void sql_bulk_use_batches(struct txn *txn) { txn_use_batches(txn, ROW_KEY_PREFIX_BYTES); }

struct sql_bulk_sample *sql_bulk_sample_new(struct sql_server *server,
                                            const struct sql_table *table) {
    /* A hidden key is the last column. No query names it, and an INSERT's batches lack it. */
    uint32_t visible = table->column_count - table->columns[table->column_count - 1].hidden;
    if (server->changes == NULL || visible == 0) return NULL;
    struct sql_bulk_sample *sample = MEM_NEW(struct sql_bulk_sample);
    sample->table_version = table->object.version;
    arena_init_from(&sample->arena, &server->memory);
    sql_sample_init(&sample->rows, &sample->arena, visible, table->object.id);
    sql_examples_enable(&sample->rows);
    return sample;
}

void sql_bulk_sample_free(struct sql_bulk_sample *sample) {
    if (sample == NULL) return;
    arena_deinit(&sample->arena);
    mem_free(sample);
}

void sql_bulk_sample_abandon(struct sql_bulk_sample *sample) {
    if (sample == NULL) return;
    sample->abandoned = true;
    arena_reset(&sample->arena);
}

static bool is_usable(const struct sql_bulk_sample *sample, const struct sql_table *table) {
    return sample != NULL && !sample->abandoned && sample->table_version == table->object.version;
}

void sql_bulk_sample_add(struct sql_bulk_sample *sample, const struct sql_table *table,
                         const struct sql_batch *rows, uint64_t position) {
    if (!is_usable(sample, table)) return;
    if (position > sample->rows.rows ||
        sample->arena.used_bytes > sample->arena.budget->limit_bytes / MEMORY_SHARE) {
        sql_bulk_sample_abandon(sample);
        return;
    }
    uint16_t selected[SQL_BATCH_ROWS];
    struct sql_batch unseen = *rows;
    unseen.selection = (struct sql_selection){.rows = selected};
    for (uint64_t i = sample->rows.rows - position; i < sql_batch_rows(rows); i++)
        selected[unseen.selection.count++] = (uint16_t)sql_selected(rows->selection, (uint32_t)i);
    sql_sample_add(&sample->rows, &unseen);
}

bool sql_bulk_sample_save(struct sql_bulk_sample *sample, struct sql_context *context,
                          const struct sql_table *table) {
    if (!is_usable(sample, table) || sample->rows.rows < SQL_BULK_ROWS_MIN) return false;
    /* The statistics of many tables must not fill the transaction that restores them. */
    if (txn_buffer_bytes(context->txn) > TXN_MAX_BUFFERED_BYTES / 2) return false;
    struct sql_table analyzed = *table;
    struct sql_table_column *columns =
        arena_dup(&sample->arena, table->columns, table->column_count * sizeof(*columns));
    for (uint32_t c = 0; c < sample->rows.column_count; c++)
        columns[c].statistics = sql_sample_column(&sample->rows, c);
    analyzed.columns = columns;
    analyzed.rows = (double)sample->rows.rows;
    struct sql_error ignored;
    return sql_catalog_write_statistics(context->txn, table->object.id, &analyzed, &ignored) ==
           STATUS_OK;
}
