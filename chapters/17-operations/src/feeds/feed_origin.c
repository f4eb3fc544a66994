/* feed_origin.c - looks for the last restore or recovery after a position. */
#include "feed_origin.h"

#include "feed_reader.h"
#include "mvcc_timestamp.h"
#include "sql_history.h"
#include "txn_history.h"

/* *origin stays 0 if there was none. */
static enum status find_origin(struct txn *txn, hlc_timestamp after, struct arena *arena,
                               hlc_timestamp *origin, struct error *error) {
    struct txn_changes changes = {.end = FEED_ORIGIN_END, .after = after};
    enum status status = STATUS_OK;
    buf_append_slice(&changes.start, FEED_ORIGIN_START);
    while (status == STATUS_OK && !changes.done) {
        const Cairn__KvChangesReply *page = NULL;
        status = txn_changes_next(txn, &changes, arena, &page, error);
        for (size_t i = 0; status == STATUS_OK && i < page->n_changes; i++)
            if (page->changes[i]->timestamp > *origin) *origin = page->changes[i]->timestamp;
    }
    buf_deinit(&changes.start);
    return status;
}

enum status feed_origin_check(struct sql_context *context, struct feed_cursor *cursor,
                              hlc_timestamp until, struct arena *arena, struct sql_error *error) {
    hlc_timestamp position = cursor->upto != 0 ? cursor->upto : cursor->after, now = 0, origin = 0;
    TRY(sql_history_now(context, &now, error));
    if (position >= now) return STATUS_OK;
    struct error cause;
    struct txn *txn = txn_begin_at(context->server->options.txns, &context->request, now);
    enum status status = find_origin(txn, position, arena, &origin, &cause);
    txn_free(txn);
    if (status == STATUS_CONFLICT) return feed_too_old(position, error);
    if (status != STATUS_OK) return sql_error_from(error, &cause);
    if (origin == 0) return STATUS_OK;
    if (until < origin)
        return sql_error_set(error, SQLSTATE_SNAPSHOT_TOO_OLD,
                             "a feed cannot end before the cluster's restore or recovery at %s",
                             mvcc_timestamp_format(origin).text);
    buf_clear(&cursor->key);
    *cursor = (struct feed_cursor){.upto = until < now ? until : now, .key = cursor->key};
    return STATUS_OK;
}
