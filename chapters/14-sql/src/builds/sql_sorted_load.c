/* sql_sorted_load.c - all rows into the sorter, and its entries into the load. */
#include "sql_sorted_load.h"

#include "sql_entry_sort.h"
#include "sql_retention.h"
#include "sql_row_rules.h"
#include "sql_walk.h"

struct sorted_load {
    struct sql_load *load;
    uint32_t index;
    struct sql_entry_sort sort;
};

static enum status add_rows(void *arg, const struct sql_batch *rows, struct sql_error *error) {
    struct sorted_load *build = arg;
    struct sql_context *context = build->load->writer->context;
    sql_statement_go_on(context);
    sql_load_sample(build->load, rows);
    /* Only portions move the snapshot forward, and the first one comes after the sort. */
    if (build->load->rows >= SQL_BULK_ROWS_MIN) sql_retention_keep(context->server, context->txn);
    return sql_entry_sort_add(&build->sort, build->index, rows, error);
}

static enum status sort_entries(struct sorted_load *build, struct budget *memory,
                                const struct sql_pair **first, struct sql_error *error) {
    const struct sql_row_writer *writer = build->load->writer;
    struct sql_walk walk = {.table = writer->table};
    enum status status =
        sql_walk_rows(&walk, writer->context->txn, TXN_KEEP, 0, memory, add_rows, build, error);
    sql_walk_deinit(&walk);
    TRY(status);
    return sql_entry_sort_next(&build->sort, sql_table_storage(writer->table), first, error);
}

/* Any step may relocate the table, so each key is made for the storage of the moment. */
static enum status write_entries(struct sorted_load *build, const struct sql_pair *entry,
                                 struct sql_error *error) {
    struct sql_load *load = build->load;
    bool unique = load->writer->table->indexes[build->index].unique;
    while (entry != NULL) {
        TRY(sql_load_put_entry(load, entry->key, entry->value, unique, error));
        TRY(sql_load_step(load, error));
        uint64_t storage_id = sql_table_storage(load->writer->table);
        TRY(sql_entry_sort_next(&build->sort, storage_id, &entry, error));
    }
    return STATUS_OK;
}

enum status sql_sorted_load(struct sql_load *load, uint32_t index, struct budget *memory,
                            bool *done, struct sql_error *error) {
    const struct sql_context *context = load->writer->context;
    struct sorted_load build = {.load = load, .index = index};
    const struct sql_pair *first = NULL;
    *done = false;
    sql_entry_sort_init(&build.sort, context, load->writer->table, memory);
    enum status status = sort_entries(&build, memory, &first, error);
    *done = !sql_entry_sort_lacks_room(status, error);
    if (status == STATUS_OK) status = write_entries(&build, first, error);
    sql_entry_sort_deinit(&build.sort);
    if (*done) return status;
    *error = (struct sql_error){0};
    sql_load_forget_sample(load);
    return STATUS_OK;
}

struct unsorted_load {
    struct sql_load load;
    uint32_t index;
    struct sql_row_entries entries;
};

static enum status write_rows(void *arg, const struct sql_batch *rows, struct sql_error *error) {
    struct unsorted_load *build = arg;
    struct sql_row_entries *entries = &build->entries;
    sql_statement_go_on(build->load.writer->context);
    sql_load_sample(&build->load, rows);
    for (uint32_t r = 0; r < rows->row_count; r++) {
        entries->maker.table = build->load.writer->table; /* a step may have relocated it */
        TRY(sql_row_entries_make(entries, build->index, rows, r, error));
        for (uint32_t i = 0; i < entries->list.count; i++)
            TRY(sql_load_put_entry(&build->load, entries->list.keys[i], entries->list.value,
                                   entries->unique, error));
        TRY(sql_load_step(&build->load, error));
    }
    return STATUS_OK;
}

enum status sql_index_fill(struct sql_context *context, const struct sql_table *table,
                           struct budget *memory, struct sql_error *error) {
    struct sql_walk walk = {.table = table};
    struct unsorted_load build = {.index = table->index_count - 1};
    struct sql_row_writer writer;
    struct arena arena;
    bool sorted;
    arena_init_from(&arena, memory);
    sql_row_entries_init(&build.entries, &arena, context->server, table);
    sql_row_writer_init(&writer, &arena, context, table, true);
    sql_load_begin_index(&build.load, &writer, table->indexes[build.index].id);
    enum status status = sql_sorted_load(&build.load, build.index, memory, &sorted, error);
    if (status == STATUS_OK && !sorted)
        status = sql_walk_rows(&walk, context->txn, TXN_KEEP, 0, memory, write_rows, &build, error);
    status = sql_load_end(&build.load, status, error);
    sql_row_writer_deinit(&writer);
    sql_row_entries_deinit(&build.entries);
    arena_deinit(&arena);
    sql_walk_deinit(&walk);
    return alter_say_of_old(error, status);
}
