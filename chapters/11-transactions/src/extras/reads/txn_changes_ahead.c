/* txn_changes_ahead.c - a queue of requests for changes, one for each range ahead of the cursor. */
#include "txn_changes_ahead.h"

#include <utlist.h>

#include "mem.h"
#include "mvcc_changes.h"
#include "txn_ahead.h"
#include "txn_future.h"
#include "txn_internal.h"

struct ahead_request {
    size_t span;
    struct buf start, end;
    struct txn_future *future;
    struct ahead_request *prev, *next;
};

static void set_key(struct buf *key, struct slice value) {
    buf_clear(key);
    buf_append_slice(key, value);
}

static void drop_first(struct txn_changes_ahead *ahead) {
    struct ahead_request *request = ahead->requests;
    DL_DELETE(ahead->requests, request);
    ahead->request_count--;
    txn_future_free(request->future);
    buf_deinit(&request->start);
    buf_deinit(&request->end);
    mem_free(request);
}

static void send_next(struct txn_changes_ahead *ahead, const struct txn_changes *cursor) {
    struct ahead_request *request = MEM_NEW(struct ahead_request);
    request->span = ahead->next_span;
    buf_swap(&request->start, &ahead->next_key);
    struct slice start = buf_slice(&request->start), end = ahead->spans[request->span].end;
    struct slice boundary = kv_locate(ahead->txn->manager->options.kv, start, false).end;
    bool is_last = boundary.len == 0 || slice_compare(end, boundary) <= 0;
    set_key(&request->end, is_last ? end : boundary);
    if (!is_last)
        set_key(&ahead->next_key, boundary);
    else if (++ahead->next_span < ahead->span_count)
        set_key(&ahead->next_key, ahead->spans[ahead->next_span].start);

    Cairn__KvChanges message = CAIRN__KV_CHANGES__INIT;
    message.start = rpc_bytes(start);
    message.end = rpc_bytes(buf_slice(&request->end));
    message.after = cursor->after;
    message.upto = txn_read_timestamp(ahead->txn);
    message.limit = cursor->limit;
    message.max_bytes = TXN_AHEAD_BYTES / TXN_CHANGES_WINDOW_MAX;
    request->future = txn_future_send(ahead->txn, MVCC_CHANGES, start, &message.base);
    DL_APPEND(ahead->requests, request);
    ahead->request_count++;
}

/* Negative if the cursor has passed the request's start, and 0 if it is there. */
static int compare_with_cursor(const struct ahead_request *request, size_t span,
                               const struct txn_changes *cursor) {
    if (request->span != span) return request->span < span ? -1 : 1;
    int order = slice_compare(buf_slice(&request->start), buf_slice(&cursor->start));
    return order == 0 && cursor->resume_after != 0 ? -1 : order;
}

static void slide_window(struct txn_changes_ahead *ahead, size_t span,
                         const struct txn_changes *cursor) {
    while (ahead->requests != NULL && compare_with_cursor(ahead->requests, span, cursor) < 0)
        drop_first(ahead);
    if (cursor->resume_after != 0) return; /* in a range that has several pages */
    if (ahead->requests == NULL) {
        ahead->next_span = span;
        set_key(&ahead->next_key, buf_slice(&cursor->start));
    }
    while (ahead->request_count < ahead->window && ahead->next_span < ahead->span_count)
        send_next(ahead, cursor);
}

/* Leaves *out alone if the request has failed, or if its page exceeds the cursor's limit. */
static enum status take_first(struct txn_changes_ahead *ahead, struct txn_changes *cursor,
                              struct arena *arena, const Cairn__KvChangesReply **out,
                              struct error *error) {
    ProtobufCMessage *reply = NULL;
    TRY(txn_future_await(ahead->requests->future, &cairn__kv_changes_reply__descriptor, arena,
                         &reply, error));
    const Cairn__KvChangesReply *page = (const Cairn__KvChangesReply *)reply;
    if (page == NULL || (cursor->limit != 0 && page->n_changes > cursor->limit)) return STATUS_OK;
    struct slice end = buf_slice(&ahead->requests->end);
    set_key(&cursor->start, page->more ? rpc_slice(page->resume_key) : end);
    cursor->resume_after = page->resume_after;
    cursor->done = !page->more && slice_equal(end, cursor->end);
    *out = page;
    return STATUS_OK;
}

enum status txn_changes_ahead_next(struct txn_changes_ahead *ahead, size_t span,
                                   struct txn_changes *cursor, struct arena *arena,
                                   const Cairn__KvChangesReply **page, struct error *error) {
    enum status status = STATUS_OK;
    *page = NULL;
    TRY(txn_enter(ahead->txn, error));
    slide_window(ahead, span, cursor);
    if (ahead->requests != NULL && compare_with_cursor(ahead->requests, span, cursor) == 0)
        status = take_first(ahead, cursor, arena, page, error);
    TRY(txn_leave(ahead->txn, status));
    if (*page == NULL) TRY(txn_changes_next(ahead->txn, cursor, arena, page, error));
    if (!(*page)->more) ahead->window = 2 * ahead->window + 1;
    if (ahead->window > TXN_CHANGES_WINDOW_MAX) ahead->window = TXN_CHANGES_WINDOW_MAX;
    return STATUS_OK;
}

void txn_changes_ahead_deinit(struct txn_changes_ahead *ahead) {
    while (ahead->requests != NULL)
        drop_first(ahead);
    buf_deinit(&ahead->next_key);
}
