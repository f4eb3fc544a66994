/* feed_reader.c - for each interval and table: either its changes, or a reset and all its rows. */
#include "feed_reader.h"

#include "feed_json.h"
#include "mvcc_changes.h"
#include "mvcc_timestamp.h"
#include "rpc.h"
#include "sql_history.h"
#include "sql_retention.h"
#include "sql_shards.h"
#include "txn_history.h"

enum { STEPS_PER_MESSAGE = 2000 }; /* budget.h */

/* One table in one interval. */
struct table_pass {
    struct feed_reader *reader;
    struct arena arena, page, scratch;
    struct sql_table table;
    struct feed_encoder encoder;
    struct buf start, end, message;
};

static enum status translate(enum status status, const struct error *cause,
                             struct sql_error *error) {
    return status == STATUS_OK ? status : sql_error_from(error, cause);
}

static struct txn *begin_at(struct sql_session *session, hlc_timestamp timestamp) {
    struct txn *txn = txn_begin_at(session->server->options.txns, &session->request, timestamp);
    sql_retention_keep(session->server, txn);
    return txn;
}

/* Time spent waiting for the client does not count against the deadline of the next read. */
static struct txn *with_new_deadline(const struct feed_reader *reader, struct txn *txn) {
    sql_statement_go_on(reader->session);
    txn_set_request(txn, &reader->session->request);
    return txn;
}

static bool is_full(const struct feed_reader *reader) {
    return reader->messages >= reader->max_messages || reader->size_bytes >= reader->max_bytes;
}

static enum status emit(struct table_pass *pass, struct sql_error *error) {
    struct feed_reader *reader = pass->reader;
    reader->messages++;
    reader->size_bytes += pass->message.len;
    TRY(reader->emit(reader->session, &pass->message, error));
    buf_clear(&pass->message);
    arena_reset(&pass->scratch);
    (void)pace_step(&reader->session->pace, STEPS_PER_MESSAGE);
    return sql_pace_check(&reader->session->pace, error);
}

/* ---- one table ------------------------------------------------------------------------------- */

static enum status emit_change_page(struct table_pass *pass, struct txn_changes *changes,
                                    struct sql_error *error) {
    struct feed_reader *reader = pass->reader;
    const Cairn__KvChangesReply *page = NULL;
    struct error cause;
    uint64_t room = reader->max_messages - reader->messages;
    changes->limit = room < MVCC_MAX_PAGE_CHANGES ? (uint32_t)room : 0;
    arena_reset(&pass->page);
    struct txn *txn = with_new_deadline(reader, reader->head);
    TRY(translate(txn_changes_next(txn, changes, &pass->page, &page, &cause), &cause, error));
    for (size_t i = 0; i < page->n_changes; i++) {
        const Cairn__KvChange *change = page->changes[i];
        struct slice value = rpc_slice(change->value);
        TRY(feed_encode_change(&pass->encoder, rpc_slice(change->key),
                               change->deleted ? NULL : &value, change->timestamp, &pass->scratch,
                               &pass->message, error));
        TRY(emit(pass, error));
    }
    return STATUS_OK;
}

static enum status emit_changes(struct table_pass *pass, bool *done, struct sql_error *error) {
    struct feed_cursor *cursor = &pass->reader->cursor;
    struct txn_changes changes = {
        .resume_after = cursor->resume_after, .end = buf_slice(&pass->end), .after = cursor->after};
    enum status status = STATUS_OK;
    buf_swap(&changes.start, &cursor->key);
    while (status == STATUS_OK && !changes.done && !is_full(pass->reader))
        status = emit_change_page(pass, &changes, error);
    buf_swap(&changes.start, &cursor->key);
    cursor->resume_after = changes.resume_after;
    *done = changes.done;
    return status;
}

static enum status emit_scan(struct table_pass *pass, struct txn_cursor *scan, bool *done,
                             struct sql_error *error) {
    struct feed_reader *reader = pass->reader;
    while (!*done) {
        const struct txn_row *rows = NULL;
        size_t count = 0;
        struct error cause;
        (void)with_new_deadline(reader, reader->head);
        TRY(translate(txn_scan_next(scan, &rows, &count, &cause), &cause, error));
        *done = count == 0;
        for (size_t i = 0; i < count; i++) {
            if (is_full(reader)) {
                buf_clear(&reader->cursor.key);
                buf_append_slice(&reader->cursor.key, rows[i].key);
                return STATUS_OK;
            }
            TRY(feed_encode_change(&pass->encoder, rows[i].key, &rows[i].value, reader->cursor.upto,
                                   &pass->scratch, &pass->message, error));
            TRY(emit(pass, error));
        }
    }
    return STATUS_OK;
}

static enum status emit_snapshot(struct table_pass *pass, bool *done, struct sql_error *error) {
    struct txn_scan options = {.start = buf_slice(&pass->reader->cursor.key),
                               .end = buf_slice(&pass->end),
                               .flags = TXN_LOOSE,
                               .page_rows = MVCC_MAX_PAGE_ROWS};
    struct txn_cursor *scan = txn_scan_open(pass->reader->head, &options);
    enum status status = emit_scan(pass, scan, done, error);
    txn_scan_close(scan);
    return status;
}

static enum status read_descriptor(struct table_pass *pass, struct txn *txn,
                                   const struct feed_table *table, struct sql_table *out,
                                   struct sql_error *error) {
    enum status status = sql_catalog_read_uncached(with_new_deadline(pass->reader, txn), table->id,
                                                   &pass->arena, out, error);
    if (status != STATUS_NOT_FOUND) return status;
    (void)sql_error_set(error, SQLSTATE_UNDEFINED_TABLE, "table %s does not exist at %s",
                        table->label, mvcc_timestamp_format(txn_read_timestamp(txn)).text);
    sql_error_detail(error, "It was dropped, or it was created after the feed's cursor.");
    return STATUS_INVALID;
}

static enum status run_pass(struct table_pass *pass, const struct feed_table *table, bool *done,
                            struct sql_error *error) {
    struct feed_reader *reader = pass->reader;
    struct feed_cursor *cursor = &reader->cursor;
    TRY(read_descriptor(pass, reader->head, table, &pass->table, error));
    bool reset = cursor->after == 0;
    /* Only an interval of one timestamp can contain a schema change. */
    if (!reset && cursor->upto == cursor->after + 1) {
        struct sql_table before = {0};
        TRY(read_descriptor(pass, reader->base, table, &before, error));
        reset = feed_needs_reset(&before, &pass->table);
    }
    feed_encoder_init(&pass->encoder, &pass->arena, table->label, &pass->table);
    sql_index_span(&pass->table, SQL_PRIMARY_INDEX_ID, &pass->start, &pass->end);
    if (cursor->key.len == 0 && reset) {
        feed_encode_reset(&pass->encoder, cursor->upto, &pass->scratch, &pass->message);
        TRY(emit(pass, error));
    }
    if (cursor->key.len == 0) buf_append_slice(&cursor->key, buf_slice(&pass->start));
    struct span rows = span_range(STORE_SPACE_DATA, buf_slice(&pass->start), buf_slice(&pass->end));
    if (!span_contains(&rows, buf_slice(&cursor->key)))
        return sql_error_set(error, SQLSTATE_INVALID_PARAMETER_VALUE,
                             "the cursor belongs to another feed");
    return reset ? emit_snapshot(pass, done, error) : emit_changes(pass, done, error);
}

static enum status emit_table(struct feed_reader *reader, const struct feed_table *table,
                              bool *done, struct sql_error *error) {
    struct table_pass pass = {.reader = reader};
    arena_init_from(&pass.arena, reader->memory);
    arena_init_from(&pass.page, reader->memory);
    arena_init_from(&pass.scratch, reader->memory);
    enum status status = run_pass(&pass, table, done, error);
    arena_deinit(&pass.arena);
    arena_deinit(&pass.page);
    arena_deinit(&pass.scratch);
    buf_deinit(&pass.start);
    buf_deinit(&pass.end);
    buf_deinit(&pass.message);
    return status;
}

/* ---- one interval ---------------------------------------------------------------------------- */

/* Descriptors are versioned rows too, so their changes are read like any others. */
static enum status cut_at_schema_change(struct feed_reader *reader, uint64_t table_id,
                                        struct sql_error *error) {
    struct feed_cursor *cursor = &reader->cursor;
    struct txn_changes changes = {.after = cursor->after, .limit = 1};
    struct buf end = BUF_INIT;
    struct arena arena;
    struct error cause;
    arena_init_from(&arena, reader->memory);
    sql_catalog_descriptor_key(&changes.start, table_id);
    sql_catalog_descriptor_key(&end, table_id + 1);
    changes.end = buf_slice(&end);
    struct txn *txn = with_new_deadline(reader, begin_at(reader->session, cursor->upto));
    const Cairn__KvChangesReply *page = NULL;
    /* The descriptor is the span's first key, so the first page has its oldest change. */
    enum status status = txn_changes_next(txn, &changes, &arena, &page, &cause);
    if (status == STATUS_OK && page->n_changes > 0)
        cursor->upto = feed_cut_interval(cursor->after, cursor->upto, page->changes[0]->timestamp);
    txn_free(txn);
    arena_deinit(&arena);
    buf_deinit(&changes.start);
    buf_deinit(&end);
    return translate(status, &cause, error);
}

static enum status advance(struct feed_reader *reader, hlc_timestamp target,
                           struct sql_error *error) {
    const struct feed_definition *feed = reader->feed;
    struct feed_cursor *cursor = &reader->cursor;
    if (reader->base == NULL && cursor->after != 0)
        reader->base = begin_at(reader->session, cursor->after);
    if (cursor->upto == 0) {
        if (target <= cursor->after) return STATUS_OK;
        cursor->upto = target;
        for (size_t i = 0; i < feed->table_count; i++)
            TRY(cut_at_schema_change(reader, feed->tables[i].id, error));
    }
    if (reader->head == NULL) reader->head = begin_at(reader->session, cursor->upto);
    for (size_t i = 0; i < feed->table_count; i++) {
        if (feed->tables[i].id < cursor->table_id) continue;
        cursor->table_id = feed->tables[i].id;
        bool done = false;
        if (!is_full(reader)) TRY(emit_table(reader, &feed->tables[i], &done, error));
        if (!done) return STATUS_OK;
        buf_clear(&cursor->key);
        cursor->resume_after = 0;
    }
    txn_free(reader->base);
    reader->base = reader->head;
    reader->head = NULL;
    *cursor = (struct feed_cursor){.after = cursor->upto, .key = cursor->key};
    return STATUS_OK;
}

enum status feed_reader_advance(struct feed_reader *reader, hlc_timestamp target,
                                struct sql_error *error) {
    enum status status = advance(reader, target, error);
    if (status != STATUS_CONFLICT) return status;
    const struct feed_cursor *cursor = &reader->cursor;
    status = sql_history_too_old(cursor->after != 0 ? cursor->after : cursor->upto, error);
    sql_error_hint(error, "Start a new feed with an initial scan. A named feed keeps changes until "
                          "they are acknowledged or its ttl ends.");
    return status;
}

enum status feed_reader_checkpoint(struct feed_reader *reader, struct sql_error *error) {
    struct buf message = BUF_INIT;
    if (reader->cursor.upto == 0) {
        buf_printf(&message, "{\"resolved\":\"%s",
                   mvcc_timestamp_format(reader->cursor.after).text);
    } else {
        buf_append_string(&message, "{\"continue\":\"");
        feed_cursor_format(&reader->cursor, &message);
    }
    buf_append_string(&message, "\"}");
    enum status status = reader->emit(reader->session, &message, error);
    buf_deinit(&message);
    return status;
}

void feed_reader_deinit(struct feed_reader *reader) {
    txn_free(reader->base);
    txn_free(reader->head);
    buf_deinit(&reader->cursor.key);
}
