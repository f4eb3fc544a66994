/* sql_entry_merge.c - compares a sorted batch with what writers did to its keys, and commits the
 * entries that are still needed. */
#include "sql_entry_merge.h"

#include "feature_level.h"
#include "mvcc_commands.h"
#include "rpc.h"
#include "sql_catalog_store.h"
#include "sql_row_entries.h"
#include "sql_row_rules.h"
#include "sql_row_writer.h"
#include "sql_shards.h"
#include "txn_buffer.h"
#include "txn_bulk.h"
#include "txn_history.h"
#include "txn_locks.h"
#include "txn_rows.h"

enum { REREAD_ROWS = 256, STEPS_AN_ENTRY = 400 };

enum key_state {
    KEY_UNTOUCHED, /* the entry can be written as it is */
    KEY_SETTLED,   /* there is nothing to write */
    KEY_VACATED,   /* of a unique index: it is free, but was written after the snapshot */
    KEY_TAKEN      /* of a unique index: another row has it */
};

struct merge {
    const struct sql_entry_batch *batch;
    struct txn *txn;
    struct arena arena;
    struct arena page;
    struct slice start, end; /* the span of the batch */
    enum key_state *states;  /* by entry */
    bool guards_keys;        /* the commit validates single keys, and not the span */
    bool keeps_newer;        /* it validates neither, but drops the entries of changed keys */
    struct sql_row_entries reread;
};

enum status sql_entry_duplicate_error(const struct sql_table *table, struct sql_pair entry,
                                      struct sql_error *error) {
    return alter_say_of_old(error,
                            sql_duplicate_key_error(NULL, table, entry.key, entry.value, error));
}

static bool is_unique(const struct merge *merge) {
    return merge->batch->table->indexes[merge->batch->index].unique;
}

/* The primary key of the entry's row, without its prefix. */
static struct slice row_key_of(struct slice key, struct slice value) {
    struct slice row_key, fields;
    return row_entry_read(key, value, &row_key, &fields) ? row_key : SLICE_EMPTY;
}

/* ---- the descriptor -------------------------------------------------------------------------- */

static bool has_index(const struct sql_table *table, const struct sql_entry_batch *batch) {
    if (sql_table_storage(table) != sql_table_storage(batch->table)) return false;
    for (uint32_t i = 0; i < table->index_count; i++)
        if (table->indexes[i].id == batch->table->indexes[batch->index].id) return true;
    return false;
}

/* Gives the transaction a read timestamp at which the index exists. The table's fence protects the
 * commit, which therefore does not involve the catalog's range. */
static enum status read_as_of(struct merge *merge, hlc_timestamp moment, struct sql_error *error) {
    struct error lower;
    if (txn_catch_up(merge->txn, moment, &lower) != STATUS_OK) return sql_error_from(error, &lower);
    txn_expect_fence(merge->txn, slice_of(merge->start.data, sizeof(uint64_t)), moment);
    return STATUS_OK;
}

static enum status check_index(struct merge *merge, struct sql_error *error) {
    const struct sql_table *old = merge->batch->table;
    struct txn *reader = txn_begin_beside(merge->txn);
    struct sql_table table;
    enum status status =
        sql_catalog_read_uncached(reader, old->object.id, &merge->page, &table, error);
    hlc_timestamp now = txn_read_timestamp(reader);
    txn_free(reader);
    if (status == STATUS_NOT_FOUND || (status == STATUS_OK && !has_index(&table, merge->batch)))
        return sql_error_from_status(error, STATUS_OUTDATED);
    TRY(status);
    return read_as_of(merge, now, error);
}

/* ---- what writers did ------------------------------------------------------------------------ */

/* Advances *at to the first entry that is not below the key. True if that entry has the key. */
static bool seek_entry(const struct sql_entry_batch *batch, struct slice key, size_t *at) {
    while (*at < batch->count && slice_compare(batch->entries[*at].key, key) < 0)
        (*at)++;
    return *at < batch->count && slice_equal(batch->entries[*at].key, key);
}

static enum status mark_changed(struct merge *merge, struct txn *history,
                                struct txn_changes *cursor, struct error *error) {
    for (size_t at = 0; !cursor->done;) {
        const Cairn__KvChangesReply *page;
        arena_reset(&merge->page);
        TRY(txn_changes_next(history, cursor, &merge->page, &page, error));
        merge->guards_keys |= page->n_changes > 0;
        for (size_t i = 0; i < page->n_changes; i++) {
            if (seek_entry(merge->batch, rpc_slice(page->changes[i]->key), &at))
                merge->states[at] = is_unique(merge) ? KEY_VACATED : KEY_SETTLED;
        }
    }
    return STATUS_OK;
}

static enum status find_changed(struct merge *merge, struct sql_context *context,
                                struct sql_error *error) {
    struct txn *history = txn_begin_at(context->server->options.txns, &context->request,
                                       txn_read_timestamp(merge->txn));
    struct txn_changes cursor = {.end = merge->end, .after = merge->batch->snapshot};
    struct error lower;
    buf_append_slice(&cursor.start, merge->start);
    enum status status = mark_changed(merge, history, &cursor, &lower);
    buf_deinit(&cursor.start);
    txn_free(history);
    if (status == STATUS_CONFLICT) return sql_error_from_status(error, STATUS_OUTDATED);
    return status == STATUS_OK ? STATUS_OK : sql_error_from(error, &lower);
}

static enum status find_present(struct merge *merge, struct sql_error *error) {
    struct txn_scan scan = {.start = merge->start, .end = merge->end, .flags = TXN_LOOSE};
    struct txn_rows rows = txn_rows_open(merge->txn, scan);
    struct error lower;
    for (size_t at = 0; txn_rows_next(&rows, &lower);) {
        if (!seek_entry(merge->batch, rows.row->key, &at)) continue;
        bool own = slice_equal(row_key_of(rows.row->key, rows.row->value),
                               row_key_of(rows.row->key, merge->batch->entries[at].value));
        merge->states[at] = own ? KEY_SETTLED : KEY_TAKEN;
    }
    return txn_rows_close(&rows) == STATUS_OK ? STATUS_OK : sql_error_from(error, &lower);
}

/* ---- writing --------------------------------------------------------------------------------- */

static enum status put(struct merge *merge, struct slice key, struct slice value,
                       struct sql_error *error) {
    struct error lower;
    if (merge->guards_keys && !merge->keeps_newer) txn_guard_key(merge->txn, key);
    enum status status = is_unique(merge) ? txn_put_absent(merge->txn, key, value, 0, &lower)
                                          : txn_put(merge->txn, key, value, &lower);
    if (status != STATUS_OK) return sql_error_from(error, &lower);
    struct pace *pace = arena_pace(&merge->arena);
    return pace_step(pace, STEPS_AN_ENTRY) ? STATUS_OK : sql_pace_check(pace, error);
}

/* Decides about entry `at` by what its row is now. If the row has another key in the index, its
 * writer has made that entry. */
static enum status settle(struct merge *merge, size_t at, struct slice row_key,
                          struct slice row_value, struct sql_error *error) {
    const struct sql_entry_batch *batch = merge->batch;
    const struct sql_entry_list *now = &merge->reread.list; /* of a unique index: at most one */
    TRY(sql_row_entries_decode(&merge->reread, batch->index, (struct txn_row){row_key, row_value},
                               &merge->page, error));
    if (now->count == 0 || !slice_equal(now->keys[0], batch->entries[at].key)) return STATUS_OK;
    struct sql_pair entry = {now->keys[0], now->value};
    if (merge->states[at] == KEY_TAKEN)
        return sql_entry_duplicate_error(batch->table, entry, error);
    return put(merge, entry.key, entry.value, error);
}

static struct slice stored_row_key(struct merge *merge, struct sql_pair entry) {
    struct buf key = BUF_INIT;
    row_key_prefix(&key, sql_table_storage(merge->batch->table), SQL_PRIMARY_INDEX_ID);
    buf_append_slice(&key, row_key_of(entry.key, entry.value));
    sql_shard_key(merge->batch->table, &key);
    struct slice copy = arena_dup_slice(&merge->page, buf_slice(&key));
    buf_deinit(&key);
    return copy;
}

/* Reads the rows of these entries again. The commit does not validate them, so a row that is
 * updated all the time cannot starve the batch. */
static enum status reread(struct merge *merge, const size_t *doubtful, size_t count,
                          struct sql_error *error) {
    struct error lower;
    arena_reset(&merge->page);
    struct slice *keys = ARENA_ARRAY(&merge->page, struct slice, count);
    struct txn_value *rows = ARENA_ARRAY(&merge->page, struct txn_value, count);
    for (size_t i = 0; i < count; i++)
        keys[i] = stored_row_key(merge, merge->batch->entries[doubtful[i]]);
    if (txn_get_many(merge->txn, keys, count, TXN_LOOSE, &merge->page, rows, &lower) != STATUS_OK)
        return sql_error_from(error, &lower);
    for (size_t i = 0; i < count; i++)
        if (rows[i].found) TRY(settle(merge, doubtful[i], keys[i], rows[i].value, error));
    return sql_arena_check(&merge->page, error);
}

static enum status put_entries(struct merge *merge, struct sql_error *error) {
    const struct sql_entry_batch *batch = merge->batch;
    size_t *doubtful = ARENA_ARRAY(&merge->arena, size_t, REREAD_ROWS);
    size_t count = 0;
    for (size_t i = 0; i < batch->count; i++) {
        if (merge->states[i] == KEY_UNTOUCHED)
            TRY(put(merge, batch->entries[i].key, batch->entries[i].value, error));
        else if (merge->states[i] != KEY_SETTLED)
            doubtful[count++] = i;
        if (count < REREAD_ROWS) continue;
        TRY(reread(merge, doubtful, count, error));
        count = 0;
    }
    return count > 0 ? reread(merge, doubtful, count, error) : STATUS_OK;
}

/* One span is much cheaper to validate than its keys, but any writer in it would fail the
 * commit. */
static void guard_batch(struct merge *merge) {
    if (merge->keeps_newer)
        txn_keep_newer_versions(merge->txn);
    else if (!merge->guards_keys)
        txn_guard_span(merge->txn, merge->start, merge->end);
}

/* A read would wait until the range has applied the previous batch. So this attempt leaves all
 * checks to the commit, as if it had read the descriptor and the span at the snapshot. */
static enum status assume_untouched(struct merge *merge, struct sql_error *error) {
    TRY(read_as_of(merge, merge->batch->snapshot, error));
    guard_batch(merge);
    return put_entries(merge, error);
}

static enum status merge_batch(struct merge *merge, struct sql_context *context,
                               struct sql_error *error) {
    if (merge->batch->optimistic) return assume_untouched(merge, error);
    TRY(check_index(merge, error));
    TRY(find_changed(merge, context, error));
    if (is_unique(merge)) TRY(find_present(merge, error));
    guard_batch(merge);
    return put_entries(merge, error);
}

enum status sql_entry_merge_prepare(struct sql_context *context,
                                    const struct sql_entry_batch *batch, struct txn **txn,
                                    struct sql_error *error) {
    struct merge merge = {.batch = batch, .guards_keys = batch->contended};
    merge.txn = txn_begin(context->server->options.txns, &context->request);
    merge.keeps_newer =
        !is_unique(&merge) && feature_enabled(context->server->options.features, FEATURE_LEVEL_9);
    txn_use_batches(merge.txn, ROW_KEY_PREFIX_BYTES);
    if (feature_enabled(context->server->options.features, FEATURE_LEVEL_10))
        txn_send_as_one_run(merge.txn);
    txn_enable_lock_modes(merge.txn);
    txn_decline_commit_wait(merge.txn);
    arena_init_from(&merge.arena, &context->memory);
    arena_init_from(&merge.page, &context->memory);
    merge.start = batch->entries[0].key;
    merge.end = mvcc_resume_key(&merge.arena, false, batch->entries[batch->count - 1].key);
    merge.states = ARENA_ARRAY(&merge.arena, enum key_state, batch->count);
    sql_row_entries_init(&merge.reread, &merge.arena, context->server, batch->table);
    enum status status = merge_batch(&merge, context, error);
    sql_row_entries_deinit(&merge.reread);
    arena_deinit(&merge.page);
    arena_deinit(&merge.arena);
    if (status == STATUS_OK)
        status = sql_budget_check(&context->memory, txn_buffer_bytes(merge.txn), error);
    if (status != STATUS_OK) txn_free(merge.txn);
    *txn = status == STATUS_OK ? merge.txn : NULL;
    return status;
}

enum status sql_entry_merge(struct sql_context *context, const struct sql_entry_batch *batch,
                            size_t *locked, struct sql_error *error) {
    struct txn *txn;
    struct error lower;
    *locked = batch->count;
    TRY(sql_entry_merge_prepare(context, batch, &txn, error));
    size_t buffered_bytes = txn_buffer_bytes(txn);
    budget_charge(&context->memory, buffered_bytes);
    enum status status = txn_commit(txn, &lower);
    budget_release(&context->memory, buffered_bytes);
    size_t at = 0;
    if (status == STATUS_CONFLICT && seek_entry(batch, txn_contended_key(txn), &at)) *locked = at;
    txn_free(txn);
    return status == STATUS_OK ? STATUS_OK : sql_error_from(error, &lower);
}
