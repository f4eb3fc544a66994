/* feed_reader.c - for each interval and table: either its changes, or a reset and all its rows. */
#include "feed_reader.h"

#include "feed_json.h"
#include "mvcc_changes.h"
#include "mvcc_timestamp.h"
#include "rpc.h"
#include "sql_history.h"
#include "sql_retention.h"
#include "sql_shards.h"
#include "txn_changes_ahead.h"

enum { STEPS_PER_MESSAGE = 2000 }; /* budget.h */

/* Its arrays are in the order of the feed's tables. */
struct interval {
    struct arena arena;
    struct sql_table *tables; /* at its end */
    struct sql_table *before; /* at its start; NULL if they are known to be the same */
    struct txn_changes_ahead rows;
};

/* One table in one interval. */
struct table_pass {
    struct feed_reader *reader;
    struct interval *interval;
    size_t index;
    struct span rows;
    struct arena arena, page, scratch;
    struct feed_encoder encoder;
    struct buf message;
};

static enum status translate(enum status status, const struct error *cause,
                             struct sql_error *error) {
    return status == STATUS_OK ? status : sql_error_from(error, cause);
}

static struct txn *begin_at(struct sql_context *context, hlc_timestamp timestamp) {
    struct txn *txn = txn_begin_at(context->server->options.txns, &context->request, timestamp);
    sql_retention_keep(context->server, txn);
    return txn;
}

/* Time spent waiting for the client does not count against the deadline of the next read. */
static struct txn *with_new_deadline(const struct feed_reader *reader, struct txn *txn) {
    sql_statement_go_on(reader->context);
    txn_set_request(txn, &reader->context->request);
    return txn;
}

static bool is_full(const struct feed_reader *reader) {
    return reader->messages >= reader->max_messages || reader->size_bytes >= reader->max_bytes;
}

static enum status emit(struct table_pass *pass, struct sql_error *error) {
    struct feed_reader *reader = pass->reader;
    reader->messages++;
    reader->size_bytes += pass->message.len;
    TRY(reader->emit(reader->context, &pass->message, error));
    buf_clear(&pass->message);
    arena_reset(&pass->scratch);
    (void)pace_step(&reader->context->pace, STEPS_PER_MESSAGE);
    return sql_pace_check(&reader->context->pace, error);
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
    (void)with_new_deadline(reader, reader->head);
    enum status status = txn_changes_ahead_next(&pass->interval->rows, pass->index, changes,
                                                &pass->page, &page, &cause);
    TRY(translate(status, &cause, error));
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
        .resume_after = cursor->resume_after, .end = pass->rows.end, .after = cursor->after};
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
                               .end = pass->rows.end,
                               .flags = TXN_LOOSE,
                               .page_rows = MVCC_MAX_PAGE_ROWS};
    struct txn_cursor *scan = txn_scan_open(pass->reader->head, &options);
    enum status status = emit_scan(pass, scan, done, error);
    txn_scan_close(scan);
    return status;
}

static enum status run_pass(struct table_pass *pass, bool *done, struct sql_error *error) {
    struct feed_reader *reader = pass->reader;
    struct feed_cursor *cursor = &reader->cursor;
    const struct sql_table *table = &pass->interval->tables[pass->index];
    const struct sql_table *before = pass->interval->before;
    bool reset = cursor->after == 0 || (before && feed_needs_reset(&before[pass->index], table));
    feed_encoder_init(&pass->encoder, &pass->arena, reader->feed->tables[pass->index].label, table);
    if (cursor->key.len == 0 && reset) {
        feed_encode_reset(&pass->encoder, cursor->upto, &pass->scratch, &pass->message);
        TRY(emit(pass, error));
    }
    if (cursor->key.len == 0) buf_append_slice(&cursor->key, pass->rows.start);
    if (!span_contains(&pass->rows, buf_slice(&cursor->key)))
        return sql_error_set(error, SQLSTATE_INVALID_PARAMETER_VALUE,
                             "the cursor belongs to another feed");
    return reset ? emit_snapshot(pass, done, error) : emit_changes(pass, done, error);
}

static enum status emit_table(struct feed_reader *reader, struct interval *interval, size_t index,
                              bool *done, struct sql_error *error) {
    struct table_pass pass = {.reader = reader,
                              .interval = interval,
                              .index = index,
                              .rows = interval->rows.spans[index]};
    arena_init_from(&pass.arena, reader->memory);
    arena_init_from(&pass.page, reader->memory);
    arena_init_from(&pass.scratch, reader->memory);
    enum status status = run_pass(&pass, done, error);
    arena_deinit(&pass.arena);
    arena_deinit(&pass.page);
    arena_deinit(&pass.scratch);
    buf_deinit(&pass.message);
    return status;
}

/* ---- one interval ---------------------------------------------------------------------------- */

/* Descriptors are versioned rows too, so their changes are read like any others. */
static enum status cut_at_schema_changes(struct feed_reader *reader, struct arena *arena,
                                         struct sql_error *error) {
    const struct feed_definition *feed = reader->feed;
    struct feed_cursor *cursor = &reader->cursor;
    struct span *spans = ARENA_ARRAY(arena, struct span, feed->table_count);
    for (size_t i = 0; i < feed->table_count; i++)
        spans[i] = span_range(STORE_SPACE_DATA, feed_descriptor_key(feed->tables[i].id, arena),
                              feed_descriptor_key(feed->tables[i].id + 1, arena));
    struct txn *txn = with_new_deadline(reader, begin_at(reader->context, cursor->upto));
    struct txn_changes_ahead ahead = {.txn = txn,
                                      .spans = spans,
                                      .span_count = feed->table_count,
                                      .window = TXN_CHANGES_WINDOW_MAX};
    struct error cause;
    enum status status = STATUS_OK;
    for (size_t i = 0; i < feed->table_count && status == STATUS_OK; i++) {
        struct txn_changes changes = {.end = spans[i].end, .after = cursor->after, .limit = 1};
        const Cairn__KvChangesReply *page = NULL;
        buf_append_slice(&changes.start, spans[i].start);
        /* The descriptor is the span's first key, so the first page has its oldest change. */
        status = txn_changes_ahead_next(&ahead, i, &changes, arena, &page, &cause);
        if (status == STATUS_OK && page->n_changes > 0)
            cursor->upto =
                feed_cut_interval(cursor->after, cursor->upto, page->changes[0]->timestamp);
        buf_deinit(&changes.start);
    }
    txn_changes_ahead_deinit(&ahead);
    txn_free(txn);
    return translate(status, &cause, error);
}

static struct span span_of_rows(const struct sql_table *table, struct arena *arena) {
    struct buf start = BUF_INIT, end = BUF_INIT;
    sql_index_span(table, SQL_PRIMARY_INDEX_ID, &start, &end);
    struct span span = span_range(STORE_SPACE_DATA, arena_dup_slice(arena, buf_slice(&start)),
                                  arena_dup_slice(arena, buf_slice(&end)));
    buf_deinit(&start);
    buf_deinit(&end);
    return span;
}

static enum status open_interval(struct feed_reader *reader, struct interval *interval,
                                 struct sql_error *error) {
    const struct feed_definition *feed = reader->feed;
    const struct feed_cursor *cursor = &reader->cursor;
    struct arena *arena = &interval->arena;
    if (reader->head == NULL) reader->head = begin_at(reader->context, cursor->upto);
    TRY(feed_read_descriptors(feed, with_new_deadline(reader, reader->head), arena,
                              &interval->tables, error));
    /* Only an interval of one timestamp can contain a schema change. But a table that goes by
     * another name may have had a namesake when the interval began. */
    bool needs_before = cursor->upto == cursor->after + 1;
    struct span *spans = ARENA_ARRAY(arena, struct span, feed->table_count);
    for (size_t i = 0; i < feed->table_count; i++) {
        spans[i] = span_of_rows(&interval->tables[i], arena);
        if (feed_table_is_renamed(&feed->tables[i], &interval->tables[i])) needs_before = true;
    }
    /* A client that pages through a backlog would discard most of a full window at each call. */
    interval->rows =
        (struct txn_changes_ahead){.txn = reader->head,
                                   .spans = spans,
                                   .span_count = feed->table_count,
                                   .window = cursor->table_id == 0 ? TXN_CHANGES_WINDOW_MAX : 0};
    if (cursor->after == 0 || !needs_before) return STATUS_OK;
    return feed_read_descriptors(feed, with_new_deadline(reader, reader->base), arena,
                                 &interval->before, error);
}

static enum status advance(struct feed_reader *reader, struct interval *interval,
                           hlc_timestamp target, struct sql_error *error) {
    const struct feed_definition *feed = reader->feed;
    struct feed_cursor *cursor = &reader->cursor;
    if (reader->base == NULL && cursor->after != 0)
        reader->base = begin_at(reader->context, cursor->after);
    if (cursor->upto == 0) {
        if (target <= cursor->after) return STATUS_OK;
        cursor->upto = target;
        TRY(cut_at_schema_changes(reader, &interval->arena, error));
    }
    TRY(open_interval(reader, interval, error));
    TRY(feed_check_past_access(reader->context, feed,
                               cursor->after != 0 ? cursor->after : cursor->upto, reader->head,
                               &interval->arena, error));
    for (size_t i = 0; i < feed->table_count; i++) {
        if (feed->tables[i].id < cursor->table_id) continue;
        cursor->table_id = feed->tables[i].id;
        bool done = false;
        if (!is_full(reader)) TRY(emit_table(reader, interval, i, &done, error));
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
    struct interval interval = {0};
    arena_init_from(&interval.arena, reader->memory);
    enum status status = advance(reader, &interval, target, error);
    txn_changes_ahead_deinit(&interval.rows);
    arena_deinit(&interval.arena);
    if (status != STATUS_CONFLICT) return status;
    const struct feed_cursor *cursor = &reader->cursor;
    return feed_too_old(cursor->after != 0 ? cursor->after : cursor->upto, error);
}

enum status feed_too_old(hlc_timestamp position, struct sql_error *error) {
    enum status status = sql_history_too_old(position, error);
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
    enum status status = reader->emit(reader->context, &message, error);
    buf_deinit(&message);
    return status;
}

void feed_reader_deinit(struct feed_reader *reader) {
    txn_free(reader->base);
    txn_free(reader->head);
    buf_deinit(&reader->cursor.key);
}
