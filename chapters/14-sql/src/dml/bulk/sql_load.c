/* sql_load.c - portions of a bulk load, and the relocation of a table to private storage. */
#include "sql_load.h"

#include "cluster_time.h"
#include "codec.h"
#include "mem.h"
#include "sql_catalog_store.h"
#include "sql_changes.h"
#include "sql_retention.h"
#include "sql_shards.h"
#include "sql_write_limit.h"
#include "threshold.h"
#include "txn_buffer.h"
#include "txn_bulk.h"
#include "txn_locks.h"
#include "txn_snapshot.h"

enum {
    PORTION_BYTES = 2 << 20,
    /* Loads smaller than a portion join the session's buffer until that holds this much. */
    SMALL_LOADS_BYTES = 16 << 20,
    /* The memory that the next batch and a portion may need. */
    HEADROOM_BYTES = 8 << 20,
    /* After a relocation, earlier statements may have left no room for the catalog's rows. */
    CATALOG_RESERVE_BYTES = 4 << 20,
    REFRESH_PAUSE_FACTOR = 10
};
#define REFRESH_INTERVAL_MAX_NS (5 * NS_PER_S)

static struct sql_catalog_name storage_of(const struct sql_load *load) {
    return (struct sql_catalog_name){.table_id = sql_table_storage(load->writer->table)};
}

static struct slice storage_prefix(const struct sql_table *table, uint8_t out[sizeof(uint64_t)]) {
    store_u64be(out, sql_table_storage(table));
    return slice_of(out, sizeof(uint64_t));
}

static bool memory_is_short(const struct sql_context *context) {
    uint64_t quarter_bytes = context->memory.limit_bytes / 4;
    uint64_t headroom_bytes = quarter_bytes < HEADROOM_BYTES ? quarter_bytes : HEADROOM_BYTES;
    return budget_exceeded(&context->memory, headroom_bytes) != NULL;
}

static void release_memory(struct sql_load *load) {
    struct sql_context *context = load->writer->context;
    budget_release(&context->memory, context->written_bytes - load->buffered_bytes);
    context->written_bytes = load->buffered_bytes;
}

/* ---- portions -------------------------------------------------------------------------------- */

static void begin_portion(struct sql_load *load) {
    load->state = SQL_LOAD_IN_PORTIONS;
    load->portion = txn_begin_beside(load->writer->context->txn);
    sql_bulk_use_batches(load->portion);
    load->writer->txn = load->portion;
    load->writer->alone = true;
}

static enum status note(const struct sql_load *load, struct sql_error *error) {
    const struct sql_server_options *options = &load->writer->context->server->options;
    struct error lower;
    hlc_timestamp now = cluster_time_timestamp(options->tickets, options->env);
    struct sql_catalog_dropped dropped = {.what = storage_of(load),
                                          .node_id = options->node_id,
                                          .since_ms = hlc_to_wall_ns(now) / NS_PER_MS};
    enum status status = sql_catalog_put_dropped(load->portion, &dropped, &lower);
    return status == STATUS_OK ? STATUS_OK : sql_error_from(error, &lower);
}

/* The reads of a query may not be validated, and REPEATABLE READ promises one snapshot. */
static bool keeps_snapshot(const struct sql_load *load) {
    const struct sql_context *context = load->writer->context;
    return load->kind == SQL_LOAD_INSERT || load->kind == SQL_LOAD_CREATE_AS ||
           txn_snapshot_is_pinned(context->txn) ||
           txn_isolation_level(context->txn) == TXN_SNAPSHOT;
}

/* A snapshot expires after the retention period, so a long load holds it, or keeps moving it
 * forward. That validates all reads so far, and gets at most a tenth of the time. */
static enum status refresh_snapshot(struct sql_load *load, struct sql_error *error) {
    struct sql_context *context = load->writer->context;
    struct env *env = context->server->options.env;
    struct error lower;
    uint64_t start_ns = env_now_ns(env);
    if (keeps_snapshot(load)) sql_retention_keep(context->server, context->txn);
    if (keeps_snapshot(load) || start_ns < load->refresh_due_ns) return STATUS_OK;
    if (txn_catch_up(context->txn, load->committed, &lower) != STATUS_OK)
        return sql_error_from(error, &lower);
    uint64_t pause_ns = REFRESH_PAUSE_FACTOR * (env_now_ns(env) - start_ns);
    uint64_t interval_ns = context->server->options.retention_ns / 8;
    if (interval_ns > REFRESH_INTERVAL_MAX_NS) interval_ns = REFRESH_INTERVAL_MAX_NS;
    load->refresh_due_ns = start_ns + interval_ns + pause_ns;
    return STATUS_OK;
}

/* Takes the outcome of a portion's commit. */
static enum status conclude(struct sql_load *load, const struct txn *portion, enum status status,
                            struct sql_error *error) {
    if (status == STATUS_OK && txn_commit_timestamp(portion) > load->committed)
        load->committed = txn_commit_timestamp(portion);
    if (status != STATUS_EXISTS) return status;
    return sql_duplicate_key_error(&load->writer->context->clock, load->writer->table,
                                   txn_failed_key(portion), txn_failed_value(portion), error);
}

static enum status await_commit(struct sql_load *load, struct sql_load_commit *sent,
                                struct sql_error *error) {
    if (sent->portion == NULL) return STATUS_OK;
    enum status status = sql_async_commit_finish(sent->commit, error);
    status = conclude(load, sent->portion, status, error);
    txn_free(sent->portion);
    sent->portion = NULL;
    sql_statement_go_on(load->writer->context);
    return status;
}

/* If the older commit has failed, so has the load. Its error is the one to report, because its rows
 * came first. */
static enum status await_older(struct sql_load *load, struct sql_error *error) {
    struct sql_error ignored = {0};
    enum status status = await_commit(load, &load->older, error);
    if (status != STATUS_OK) (void)await_commit(load, &load->previous, &ignored);
    return status;
}

static enum status await_both(struct sql_load *load, struct sql_error *error) {
    TRY(await_older(load, error));
    return await_commit(load, &load->previous, error);
}

/* With `overlap`, the commit may still be under way afterwards. That of the first portion never is:
 * load->committed tells whether the storage is in use. */
static enum status commit_portion(struct sql_load *load, bool overlap, struct sql_error *error) {
    struct sql_context *context = load->writer->context;
    struct txn *portion = load->portion;
    /* Portions whose keys interleave commit in order, so that a duplicate fails the later one. */
    bool follows = load->previous.portion && txn_buffer_follows(portion, load->previous.portion);
    bool alone = sql_async_commit_is_alone(context, &load->traffic);
    TRY(overlap && follows && alone ? await_older(load, error) : await_both(load, error));
    if (!txn_has_writes(portion)) return STATUS_OK;
    if (!load->noted && load->committed == 0) TRY(note(load, error));
    txn_set_request(portion, &context->request); /* the client may have been slow */
    load->committed_bytes += txn_buffer_bytes(portion);
    struct sql_async_commit *commit =
        overlap && load->committed != 0 ? sql_async_commit_start(context, portion) : NULL;
    if (commit != NULL) {
        load->older = load->previous;
        load->previous = (struct sql_load_commit){portion, commit};
    } else {
        TRY(await_both(load, error));
        TRY(conclude(load, portion, sql_catalog_commit_beside(portion, error), error));
        txn_free(portion);
    }
    release_memory(load);
    load->oversized |= load->committed_bytes > TXN_MAX_BUFFERED_BYTES || memory_is_short(context);
    sql_statement_go_on(context);
    begin_portion(load);
    return refresh_snapshot(load, error);
}

/* The first portion never grows, because it decides whether the load is small. */
static enum status commit_full_portion(struct sql_load *load, struct sql_error *error) {
    const struct sql_context *context = load->writer->context;
    const struct env *env = context->server->options.env;
    size_t full_bytes = threshold_value(env, THRESHOLD_LOAD_PORTION_BYTES, PORTION_BYTES);
    if (txn_buffer_bytes(load->portion) < full_bytes) return STATUS_OK;
    if (load->committed != 0 && sql_async_commit_may_grow(context, &load->traffic)) {
        txn_send_as_one_run(load->portion);
        if (txn_run_bytes(load->portion) < full_bytes) return STATUS_OK;
    }
    threshold_note(env, THRESHOLD_LOAD_PORTION_BYTES);
    return commit_portion(load, true, error);
}

/* The load has failed. A duplicate in a portion that is still committing came earlier in the
 * input. */
static enum status await_after_failure(struct sql_load *load, enum status status,
                                       struct sql_error *error) {
    struct sql_error earlier = {0};
    if (await_both(load, &earlier) != STATUS_INVALID || status != STATUS_INVALID) return status;
    *error = earlier;
    return status;
}

/* Many small tables, restored in one transaction, must not add up to its limit. */
static bool joins_buffer(const struct sql_load *load) {
    const struct sql_context *context = load->writer->context;
    if (load->noted || load->committed != 0) return false;
    if (load->kind == SQL_LOAD_INSERT) return true;
    return txn_buffer_bytes(context->txn) < SMALL_LOADS_BYTES &&
           context->written_bytes < context->memory.limit_bytes / 4;
}

/* NOT_FOUND: the load was taken for abandoned, and its rows may be gone. */
static enum status remove_note(const struct sql_load *load, struct error *error) {
    struct txn *txn = load->writer->context->txn;
    struct sql_catalog_dropped dropped;
    struct arena arena;
    arena_init(&arena, 0);
    enum status status = sql_catalog_get_dropped(txn, storage_of(load), &arena, &dropped, error);
    arena_deinit(&arena);
    TRY(status);
    if (dropped.since_ms == 0) return STATUS_NOT_FOUND;
    return sql_catalog_forget_dropped(txn, storage_of(load), error);
}

static enum status see_portions(const struct sql_load *load, struct error *error) {
    struct txn *txn = load->writer->context->txn;
    uint8_t prefix[sizeof(uint64_t)];
    if (txn_isolation_level(txn) != TXN_SNAPSHOT && !txn_snapshot_is_pinned(txn))
        return txn_catch_up(txn, load->committed, error);
    txn_adopt(txn, storage_prefix(load->writer->table, prefix), load->committed, false);
    if (!load->noted) sql_catalog_adopt_dropped(txn, storage_of(load), load->committed);
    return STATUS_OK;
}

/* The session's transaction sees what was committed for it, and needs it. */
static enum status take_over(struct sql_load *load, struct sql_error *error) {
    struct txn *txn = load->writer->context->txn;
    struct error lower;
    if (joins_buffer(load)) {
        enum status status = txn_take_writes(txn, load->portion, &lower);
        return status == STATUS_OK ? STATUS_OK : sql_error_from(error, &lower);
    }
    TRY(commit_portion(load, false, error));
    if (load->committed == 0) return STATUS_OK;
    enum status status = see_portions(load, &lower);
    if (status == STATUS_OK && !load->noted) status = remove_note(load, &lower);
    if (status == STATUS_NOT_FOUND) return sql_error_from_status(error, STATUS_CONFLICT);
    return status == STATUS_OK ? STATUS_OK : sql_error_from(error, &lower);
}

/* ---- relocation ------------------------------------------------------------------------------ */

static struct txn_cursor *open_index(struct txn *txn, const struct sql_table *table,
                                     uint32_t index_id, struct txn_scan scan) {
    struct buf start = BUF_INIT;
    struct buf end = BUF_INIT;
    sql_index_span(table, index_id, &start, &end);
    scan.start = buf_slice(&start);
    scan.end = buf_slice(&end);
    struct txn_cursor *cursor = txn_scan_open(txn, &scan);
    buf_deinit(&start);
    buf_deinit(&end);
    return cursor;
}

/* If the caller `relies` on an empty table, the commit validates that. */
static enum status was_empty(const struct sql_load *load, txn_savepoint_id before, bool relies,
                             bool *empty, struct sql_error *error) {
    struct buf start = BUF_INIT;
    struct buf end = BUF_INIT;
    struct error lower;
    sql_index_span(load->writer->table, SQL_PRIMARY_INDEX_ID, &start, &end);
    struct txn_scan scan = {.start = buf_slice(&start),
                            .end = buf_slice(&end),
                            .flags = TXN_LOOSE,
                            .savepoint = &before};
    struct txn *txn = load->writer->context->txn;
    enum status status = (relies ? txn_require_empty : txn_scan_is_empty)(txn, scan, empty, &lower);
    buf_deinit(&start);
    buf_deinit(&end);
    return status == STATUS_OK ? STATUS_OK : sql_error_from(error, &lower);
}

/* A COPY needs a table that was empty before the statement; an index, before the transaction. */
static enum status may_relocate(const struct sql_load *load, bool *allowed,
                                struct sql_error *error) {
    struct txn *txn = load->writer->context->txn;
    const struct sql_table *table = load->writer->table;
    uint8_t prefix[sizeof(uint64_t)];
    *allowed = load->kind == SQL_LOAD_INDEX && txn_owns(txn, storage_prefix(table, prefix), NULL);
    if (*allowed) return STATUS_OK;
    txn_savepoint_id before = load->kind == SQL_LOAD_COPY ? load->start : 0;
    return was_empty(load, before, true, allowed, error);
}

/* Changes the descriptor as TRUNCATE does, and directs the writer to the new storage. A spread
 * table keeps its shards, because the keys that were made so far name them. */
static enum status assign_storage(struct sql_load *load, struct sql_error *error) {
    struct sql_row_writer *writer = load->writer;
    struct sql_catalog_view *catalog = &writer->context->catalog;
    struct sql_catalog_pins *outer = catalog->pins;
    struct sql_catalog_pins pins = {0};
    const struct sql_table *stored;
    catalog->pins = &pins;
    enum status status =
        sql_catalog_view_read_id(catalog, writer->table->object.id, &stored, error);
    if (status == STATUS_OK) status = sql_catalog_new_storage(catalog, stored, error);
    if (status == STATUS_OK)
        status = sql_catalog_view_read_id(catalog, stored->object.id, &stored, error);
    if (status == STATUS_OK) {
        load->relocated = MEM_NEW(struct sql_table);
        *load->relocated = *writer->table;
        load->relocated->storage_id = stored->storage_id;
        writer->table = writer->entries.table = load->relocated;
    }
    catalog->pins = outer;
    sql_catalog_pins_release(&pins);
    return status;
}

/* Keys differ between two storages only in their first bytes, and values not at all. */
static enum status copy_entries(struct sql_load *load, struct txn_cursor *cursor, struct buf *key,
                                struct sql_error *error) {
    const struct txn_row *rows;
    size_t count;
    struct error lower;
    do {
        if (txn_scan_next(cursor, &rows, &count, &lower) != STATUS_OK)
            return sql_error_from(error, &lower);
        for (size_t i = 0; i < count; i++) {
            buf_clear(key);
            buf_append_slice(key, rows[i].key);
            store_u64be(key->data, load->relocated->storage_id);
            if (txn_put(load->portion, buf_slice(key), rows[i].value, &lower) != STATUS_OK)
                return sql_error_from(error, &lower);
            TRY(commit_full_portion(load, error));
        }
    } while (count > 0);
    return STATUS_OK;
}

static enum status discard_buffered(struct sql_load *load, const struct sql_table *table,
                                    struct error *error) {
    uint8_t prefix[sizeof(uint64_t)];
    release_memory(load);
    return txn_buffer_discard(load->writer->context->txn, storage_prefix(table, prefix),
                              load->start, error);
}

static enum status relocate(struct sql_load *load, struct sql_error *error) {
    struct txn *txn = load->writer->context->txn;
    const struct sql_table *old = load->writer->table;
    struct buf key = BUF_INIT;
    struct error lower;
    load->writer->context->upcalls->lock.note_relocation(load->writer->context);
    TRY(assign_storage(load, error));
    begin_portion(load);
    load->oversized = true;
    load->limit_bytes = sql_write_limit(load->writer->context) + CATALOG_RESERVE_BYTES;
    enum status status = STATUS_OK;
    for (uint32_t i = 0; i < old->index_count && status == STATUS_OK; i++) {
        struct txn_scan scan = {.flags = TXN_KEEP};
        struct txn_cursor *cursor = open_index(txn, old, old->indexes[i].id, scan);
        status = copy_entries(load, cursor, &key, error);
        txn_scan_close(cursor);
    }
    buf_deinit(&key);
    if (discard_buffered(load, old, &lower) != STATUS_OK) return sql_error_from(error, &lower);
    TRY(status);
    return commit_portion(load, false, error);
}

static enum status relocate_if_full(struct sql_load *load, struct sql_error *error) {
    struct sql_context *context = load->writer->context;
    struct error lower;
    bool allowed;
    if (txn_buffer_bytes(context->txn) <= TXN_MAX_BUFFERED_BYTES && !memory_is_short(context))
        return STATUS_OK;
    TRY(may_relocate(load, &allowed, error));
    if (allowed) return relocate(load, error);
    txn_buffer_set_limit(context->txn, load->limit_bytes);
    if (txn_buffer_check(context->txn, &lower) != STATUS_OK) return sql_error_from(error, &lower);
    load->state = SQL_LOAD_BUFFERED;
    return STATUS_OK;
}

/* ---- the interface --------------------------------------------------------------------------- */

/* For one index, or with id 0 for all. Portions cannot see keys in the session's buffer. */
static bool may_use_portions(const struct sql_load *load, uint32_t index_id) {
    const struct sql_context *context = load->writer->context;
    struct buf start = BUF_INIT;
    struct buf end = BUF_INIT;
    txn_savepoint_id since;
    row_key_prefix(&start, storage_of(load).table_id, index_id);
    row_key_prefix(&end, storage_of(load).table_id, index_id == 0 ? UINT32_MAX : index_id + 1);
    bool allowed = txn_owns(context->txn, buf_slice(&start), &since) &&
                   context->upcalls->transaction.latest_savepoint(context) <= since &&
                   !txn_has_written(context->txn, buf_slice(&start), buf_slice(&end));
    buf_deinit(&start);
    buf_deinit(&end);
    if (!allowed || index_id != 0) return allowed;
    return !context->upcalls->query.reads_table(context, load->writer->table);
}

static void begin_load(struct sql_load *load, struct sql_row_writer *writer,
                       enum sql_load_kind kind, uint32_t index_id, bool interleaved) {
    struct sql_context *context = writer->context;
    *load =
        (struct sql_load){.writer = writer, .kind = kind, .buffered_bytes = context->written_bytes};
    bool is_private = may_use_portions(load, index_id);
    bool noted = is_private && sql_catalog_was_noted(context->txn, storage_of(load));
    /* Only an empty table is relocated, and not under the feet of an outer statement. */
    if (interleaved && kind == SQL_LOAD_INSERT && (noted || context->frame.outer)) return;
    if (is_private && (noted || !interleaved)) {
        load->noted = noted;
        begin_portion(load);
    } else if (is_private || kind == SQL_LOAD_COPY || kind == SQL_LOAD_INDEX) {
        load->state = SQL_LOAD_RELOCATABLE;
        load->start = txn_savepoint(context->txn);
        /* The batch that fills the buffer must still fit. */
        load->limit_bytes =
            txn_buffer_set_limit(context->txn, sql_write_limit(context) + TXN_MAX_BUFFERED_BYTES);
    }
}

void sql_load_begin(struct sql_load *load, struct sql_row_writer *writer, enum sql_load_kind kind,
                    bool interleaved) {
    begin_load(load, writer, kind, 0, interleaved && !writer->context->frame.runs_inner);
}

void sql_load_begin_index(struct sql_load *load, struct sql_row_writer *writer, uint32_t index_id) {
    begin_load(load, writer, SQL_LOAD_INDEX, index_id, false);
}

enum status sql_load_check_write(const struct sql_context *context, const struct sql_table *table,
                                 struct sql_error *error) {
    for (const struct sql_statement_frame *at = context->frame.outer; at; at = at->outer) {
        if (at->runs_inner && at->load && at->load->writer->table->object.id == table->object.id &&
            storage_of(at->load).table_id != sql_table_storage(table))
            return sql_error_set(
                error, "55006",
                "a function cannot write to table \"%s\" while it is being rewritten",
                table->object.name);
    }
    return STATUS_OK;
}

void sql_load_sample(struct sql_load *load, const struct sql_batch *rows) {
    const struct sql_row_writer *writer = load->writer;
    bool sees_all_rows =
        load->kind == SQL_LOAD_INDEX || (load->kind != SQL_LOAD_INSERT && !load->noted);
    if (load->rows == 0 && sees_all_rows)
        load->sample = sql_bulk_sample_new(writer->context->server, writer->table);
    sql_bulk_sample_add(load->sample, writer->table, rows, load->rows);
    load->rows += sql_batch_rows(rows);
}

void sql_load_forget_sample(struct sql_load *load) {
    sql_bulk_sample_free(load->sample);
    load->sample = NULL;
    load->rows = 0;
}

enum status sql_load_put_entry(struct sql_load *load, struct slice key, struct slice value,
                               bool unique, struct sql_error *error) {
    const struct sql_row_writer *writer = load->writer;
    struct sql_context *context = writer->context;
    struct error lower;
    size_t before_bytes = txn_buffer_bytes(writer->txn);
    enum status status = unique ? txn_put_absent(writer->txn, key, value, 0, &lower)
                                : txn_put(writer->txn, key, value, &lower);
    if (status == STATUS_EXISTS)
        return sql_duplicate_key_error(&context->clock, writer->table, key, value, error);
    if (status != STATUS_OK) return sql_error_from(error, &lower);
    size_t added_bytes = txn_buffer_bytes(writer->txn) - before_bytes;
    context->written_bytes += added_bytes;
    budget_charge(&context->memory, added_bytes);
    (void)pace_step(&context->pace, added_bytes);
    return sql_pace_check(&context->pace, error);
}

/* A COPY into a table that has rows stays an ordinary write. A batch would block the readers of the
 * rows between its own, and the sample would describe only a part of the table. */
static enum status finish_bulk(struct sql_load *load, struct sql_error *error) {
    struct sql_context *context = load->writer->context;
    bool is_private = load->state == SQL_LOAD_IN_PORTIONS || load->kind == SQL_LOAD_INDEX;
    bool is_bulk = is_private;
    if (!is_private && load->kind == SQL_LOAD_COPY)
        TRY(was_empty(load, load->start, false, &is_bulk, error));
    if (!is_bulk) return STATUS_OK;
    if (load->committed == 0) sql_bulk_use_batches(context->txn);
    /* Under snapshot isolation, the write could conflict with that of another COPY or ANALYZE. */
    if (sql_modes_current(context)->isolation == AST_REPEATABLE_READ) return STATUS_OK;
    /* Another COPY may be filling shared storage too, so there the analyzer still checks later. */
    load->analyzed = sql_bulk_sample_save(load->sample, context, load->writer->table) && is_private;
    if (!load->analyzed) return STATUS_OK;
    sql_changes_note_analysis(context, load->writer->table);
    if (load->kind != SQL_LOAD_INDEX)
        sql_changes_note_load(context->server, load->writer->table, load->rows, load->committed);
    return STATUS_OK;
}

enum status sql_load_step(struct sql_load *load, struct sql_error *error) {
    if (load->state == SQL_LOAD_RELOCATABLE) return relocate_if_full(load, error);
    return load->state == SQL_LOAD_IN_PORTIONS ? commit_full_portion(load, error) : STATUS_OK;
}

enum status sql_load_end(struct sql_load *load, enum status status, struct sql_error *error) {
    struct sql_context *context = load->writer->context;
    struct error lower;
    if (load->state == SQL_LOAD_IN_PORTIONS && status == STATUS_OK) status = take_over(load, error);
    if (status != STATUS_OK) status = await_after_failure(load, status, error);
    if (load->rows >= SQL_BULK_ROWS_MIN && status == STATUS_OK) status = finish_bulk(load, error);
    /* ROLLBACK TO alone would leave the buffer full of undone keys. */
    if (load->state == SQL_LOAD_RELOCATABLE && status != STATUS_OK &&
        context->savepoint_count > 0 &&
        discard_buffered(load, load->writer->table, &lower) != STATUS_OK)
        status = sql_error_from(error, &lower);
    if (load->limit_bytes != 0) txn_buffer_set_limit(context->txn, load->limit_bytes);
    txn_free(load->portion);
    sql_bulk_sample_free(load->sample);
    mem_free(load->relocated);
    return status;
}
