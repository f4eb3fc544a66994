/* sql_changes.c - counts of changed rows, by transaction and by node. */
#include "sql_changes.h"

#include "codec.h"
#include "hint_file.h"
#include "mem.h"

#define FILE_NAME "changed-rows"

enum { TABLES_MAX = 1024, LEAST_ROWS = 50, TABLE_SHARE = 10 };

struct sql_table_changes *sql_changes_of(struct sql_changes *changes, uint64_t table_id) {
    size_t at = 0;
    for (size_t i = 0; i < changes->count; i++) {
        if (changes->tables[i].table_id == table_id) return &changes->tables[i];
        if (changes->tables[i].rows < changes->tables[at].rows) at = i;
    }
    if (changes->count < TABLES_MAX) {
        MEM_GROW(changes->tables, changes->count, changes->capacity);
        at = changes->count++;
    }
    changes->tables[at] = (struct sql_table_changes){.table_id = table_id};
    return &changes->tables[at];
}

void sql_changes_add(struct sql_changes *changes, struct sql_table_changes more) {
    struct sql_table_changes *table = sql_changes_of(changes, more.table_id);
    table->rows -= more.analyzed_rows < table->rows ? more.analyzed_rows : table->rows;
    table->rows += more.rows;
    if (more.analyzed_rows > 0) table->due_ns = 0;
    table->enough_rows = more.enough_rows;
}

uint64_t sql_changes_rows_at_most(const struct sql_table_changes *table) {
    return table->enough_rows * TABLE_SHARE + table->rows;
}

/* The file has three varints for each table: its ID, `rows` and `enough_rows`. */
void sql_changes_load(struct sql_server *server) {
    const struct sql_server_options *options = &server->options;
    struct buf bytes = BUF_INIT;
    if (options->hint_dir) hint_file_load(options->env, options->hint_dir, FILE_NAME, &bytes);
    for (struct reader reader = reader_of(buf_slice(&bytes)); reader.len > 0 && !reader.failed;) {
        struct sql_table_changes *table = sql_changes_of(server->changes, get_varint(&reader));
        table->rows = get_varint(&reader);
        table->enough_rows = get_varint(&reader);
    }
    server->changes->saved_checksum = checksum64(buf_slice(&bytes), 0);
    buf_deinit(&bytes);
}

void sql_changes_save(struct sql_server *server) {
    const struct sql_server_options *options = &server->options;
    struct sql_changes *changes = server->changes;
    struct buf bytes = BUF_INIT;
    if (!options->hint_dir) return;
    for (size_t i = 0; i < changes->count; i++) {
        if (changes->tables[i].rows == 0) continue;
        put_varint(&bytes, changes->tables[i].table_id);
        put_varint(&bytes, changes->tables[i].rows);
        put_varint(&bytes, changes->tables[i].enough_rows);
    }
    uint64_t checksum = checksum64(buf_slice(&bytes), 0);
    if (checksum != changes->saved_checksum)
        hint_file_save(options->env, options->hint_dir, FILE_NAME, buf_slice(&bytes));
    changes->saved_checksum = checksum;
    buf_deinit(&bytes);
}

void sql_changes_note(struct sql_context *context, const struct sql_table *table, uint64_t rows) {
    uint64_t enough_rows = LEAST_ROWS + (uint64_t)table->rows / TABLE_SHARE;
    struct sql_table_changes more = {
        .table_id = table->object.id, .rows = rows, .enough_rows = enough_rows};
    if (context->server->changes) sql_changes_add(&context->changes, more);
}

void sql_changes_commit(struct sql_context *context) {
    bool any_became_due = false;
    for (size_t i = 0; i < context->changes.count; i++) {
        struct sql_table_changes more = context->changes.tables[i];
        uint64_t before = sql_changes_of(context->server->changes, more.table_id)->rows;
        any_became_due |= before < more.enough_rows && before + more.rows >= more.enough_rows;
        sql_changes_add(context->server->changes, more);
    }
    if (any_became_due) sql_changes_save(context->server);
}

void sql_changes_note_analysis(struct sql_context *context, const struct sql_table *table) {
    if (!context->server->changes) return;
    sql_changes_note(context, table, 0);
    sql_changes_of(&context->changes, table->object.id)->analyzed_rows =
        sql_changes_of(context->server->changes, table->object.id)->rows;
}

void sql_changes_note_load(struct sql_server *server, const struct sql_table *table, uint64_t rows,
                           hlc_timestamp timestamp) {
    sql_changes_of(server->changes, table->object.id)->load =
        (struct sampled_load){sql_table_storage(table), rows, timestamp};
}

hlc_timestamp sql_changes_loaded_at(struct sql_server *server, const struct sql_table *table) {
    if (!server->changes) return 0;
    struct sampled_load load = sql_changes_of(server->changes, table->object.id)->load;
    if (load.storage_id != sql_table_storage(table) || load.rows != (uint64_t)table->rows) return 0;
    for (uint32_t c = 0; c < table->column_count; c++)
        if (!table->columns[c].hidden && table->columns[c].statistics == NULL) return 0;
    return load.timestamp;
}
