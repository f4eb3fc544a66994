/* sql_locked_rows.c - locking the free rows of a page, and returning to the others. */
#include "sql_locked_rows.h"

#include "feature_level.h"
#include "row_codec.h"
#include "rpc.h"
#include "sql_catalog_store.h"
#include "sql_sorted_build.h"
#include "txn_locks.h"

/* Every slice rewrites the list. It can exceed this size by the keys of one slice. */
enum { SKIPPED_BYTES_MAX = 64 * 1024 };

/* A job that can sort leaves rows alone, and yields to the locks on unique keys instead. Changing a
 * column of a unique index waits for FOR KEY SHARE (sql_row_writer.c), so it needs the strongest
 * mode from the start. */
unsigned sql_locked_rows_flags(const struct sql_job_slice *slice, const struct sql_job_kind *kind) {
    const struct sql_table *table = slice->table;
    bool fills = false, has_unique = false;
    if (kind != slice->context->upcalls->jobs.alter_table ||
        sql_sorted_build_is_possible(slice, kind))
        return 0;
    for (uint32_t c = 0; c < table->column_count; c++) {
        const struct sql_table_column *column = &table->columns[c];
        fills |= column->state == SQL_WRITE_ONLY && column->missing == NULL &&
                 sql_column_has_default(column);
    }
    for (uint32_t i = 0; i < table->index_count; i++)
        has_unique |= sql_index_is_new_unique(&table->indexes[i]);
    if (fills && has_unique) return txn_lock_flags(LOCK_KEY_WRITE);
    return fills || has_unique ? txn_lock_flags(LOCK_NO_KEY_UPDATE) : 0;
}

static void add_skipped(struct sql_locked_rows *locked, const struct slice *keys, size_t count) {
    JobDescriptor *job = locked->job;
    struct arena *arena = locked->slice->arena;
    if (count == 0) return;
    ProtobufCBinaryData *list = ARENA_ARRAY(arena, ProtobufCBinaryData, job->n_skipped + count);
    for (size_t i = 0; i < job->n_skipped; i++)
        list[i] = job->skipped[i];
    for (size_t i = 0; i < count; i++)
        list[job->n_skipped++] = rpc_bytes(arena_dup_slice(arena, keys[i]));
    job->skipped = list;
}

/* Sets *rows and *count to the rows that it has locked, and lists the other keys as skipped. */
static enum status lock_free_rows(struct sql_locked_rows *locked, const struct slice *keys,
                                  size_t key_count, const struct txn_row **rows, size_t *count,
                                  struct sql_error *error) {
    struct arena *arena = locked->slice->arena;
    struct txn_free_row *results = ARENA_ARRAY(arena, struct txn_free_row, key_count + 1);
    struct txn_row *free_rows = ARENA_ARRAY(arena, struct txn_row, key_count + 1);
    struct slice *skipped = ARENA_ARRAY(arena, struct slice, key_count + 1);
    size_t tried, skipped_count = 0;
    struct error lower;
    *rows = free_rows;
    *count = 0;
    if (txn_lock_free_as(locked->slice->context->txn, locked->flags, keys, key_count, key_count,
                         arena, results, &tried, &lower) != STATUS_OK)
        return sql_error_from(error, &lower);
    for (size_t i = 0; i < key_count; i++) {
        if (!results[i].locked)
            skipped[skipped_count++] = keys[i];
        else if (results[i].row.found)
            free_rows[(*count)++] = (struct txn_row){keys[i], results[i].row.value};
    }
    add_skipped(locked, skipped, skipped_count);
    return STATUS_OK;
}

enum status sql_locked_rows_select(void *arg, const struct txn_row **rows, size_t *count,
                                   struct sql_error *error) {
    struct sql_locked_rows *locked = arg;
    const struct sql_job_slice *slice = locked->slice;
    struct slice *keys = ARENA_ARRAY(slice->arena, struct slice, *count);
    for (size_t i = 0; i < *count; i++)
        keys[i] = (*rows)[i].key;
    TRY(lock_free_rows(locked, keys, *count, rows, count, error));
    bool may_skip = feature_enabled(slice->context->server->options.features, FEATURE_LEVEL_9);
    if (locked->job->n_skipped == 0 || may_skip) return STATUS_OK;
    return sql_error_from_status(error, STATUS_CONFLICT);
}

bool sql_locked_rows_are_due(const JobDescriptor *job) {
    size_t bytes = 0;
    for (size_t i = 0; i < job->n_skipped; i++)
        bytes += job->skipped[i].len;
    return job->n_skipped > 0 && (job->pass > 0 || bytes >= SKIPPED_BYTES_MAX);
}

/* Takes up to `max_rows` keys off the list, and returns those of the table's present storage. */
static struct slice *take_skipped(struct sql_locked_rows *locked, uint64_t max_rows,
                                  size_t *count) {
    JobDescriptor *job = locked->job;
    struct slice *keys = ARENA_ARRAY(locked->slice->arena, struct slice, job->n_skipped);
    *count = 0;
    for (uint64_t taken = 0; taken < max_rows && job->n_skipped > 0; taken++) {
        struct slice key = rpc_slice(*job->skipped++);
        uint64_t storage_id;
        uint32_t index_id;
        job->n_skipped--;
        if (row_key_read_prefix(key, &storage_id, &index_id) &&
            storage_id == sql_table_storage(locked->slice->table)) /* not truncated since */
            keys[(*count)++] = key;
    }
    return keys;
}

/* Waits for the lock of the first key, and removes the keys of deleted rows. A row that is inserted
 * under such a key later already conforms. */
static enum status await_first(struct sql_locked_rows *locked, struct slice *keys, size_t *count,
                               struct error *error) {
    struct txn *txn = locked->slice->context->txn;
    struct arena *arena = locked->slice->arena;
    struct txn_value *rows = ARENA_ARRAY(arena, struct txn_value, *count);
    size_t kept = 0;
    TRY(txn_get_many(txn, keys, 1, locked->flags, arena, rows, error));
    TRY(txn_get_many(txn, keys + 1, *count - 1, TXN_LOOSE, arena, rows + 1, error));
    for (size_t i = 0; i < *count; i++)
        if (rows[i].found) keys[kept++] = keys[i];
    *count = kept;
    return STATUS_OK;
}

enum status sql_locked_rows_revisit(struct sql_locked_rows *locked, uint64_t max_rows,
                                    sql_visit_rows visit, void *arg, struct sql_error *error) {
    const struct sql_job_slice *slice = locked->slice;
    const struct txn_row *rows;
    struct error lower;
    size_t count;
    struct slice *keys =
        take_skipped(locked, max_rows < SQL_BATCH_ROWS ? max_rows : SQL_BATCH_ROWS, &count);
    if (count == 0) return STATUS_OK;
    if (await_first(locked, keys, &count, &lower) != STATUS_OK)
        return sql_error_from(error, &lower);
    sql_statement_go_on(slice->context); /* the wait may have been long */
    TRY(lock_free_rows(locked, keys, count, &rows, &count, error));
    if (count == 0) return STATUS_OK;
    return sql_walk_decode(slice->table, rows, count, &slice->context->memory, visit, arg, error);
}
