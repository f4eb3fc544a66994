/* mvcc_changes.c - evaluates MVCC_CHANGES.
 *
 * The engine is ordered by key, not by time, so in general the whole span must be scanned. A reader
 * that keeps up avoids this: the ring of recent writes names the keys that may have changed. Values
 * always come from the engine, because the ring also holds writes that never committed. */
#include "mvcc_changes.h"

#include <stdlib.h>

#include "codec.h"
#include "mvcc_commands.h"
#include "mvcc_internal.h"
#include "recent_writes.h"
#include "rpc.h"

enum {
    PAGE_KEYS_MAX = 64 * 1024, /* visited, whether changed or not */
    STEPS_BEFORE_SEEK = 4
};

struct changes_request {
    const Cairn__KvChanges *message;
    struct span span;
    struct slice *candidates; /* NULL: scan the span */
    size_t candidate_count;
};

struct page {
    const Cairn__KvChanges *request;
    struct arena *arena;
    struct engine_iterator *it;
    struct buf key, prefix, target; /* the current key, its engine prefix, and a seek target */
    Cairn__KvChangesReply reply;
    size_t limit, size_bytes, keys;
    bool corrupt;
};

/* The timestamp under the iterator; 0 if it has left the current key. */
static hlc_timestamp current_version(struct page *page) {
    struct slice prefix;
    hlc_timestamp timestamp = 0;
    if (!engine_iterator_valid(page->it)) return 0;
    if (!mvcc_split(engine_iterator_key(page->it), &prefix, &timestamp) || timestamp == 0 ||
        engine_iterator_value(page->it).len == 0) {
        page->corrupt = true;
        return 0;
    }
    return slice_equal(prefix, buf_slice(&page->prefix)) ? timestamp : 0;
}

static struct slice version_key(struct page *page, hlc_timestamp timestamp) {
    buf_clear(&page->target);
    buf_append_slice(&page->target, buf_slice(&page->prefix));
    put_ordered_u64_desc(&page->target, timestamp);
    return buf_slice(&page->target);
}

static void skip_versions_above(struct page *page, hlc_timestamp timestamp) {
    for (int steps = 0; current_version(page) > timestamp; steps++) {
        if (steps < STEPS_BEFORE_SEEK)
            (void)engine_iterator_next(page->it);
        else
            (void)engine_iterator_seek(page->it, version_key(page, timestamp));
    }
}

static Cairn__KvChange *copy_change(struct page *page) {
    struct slice stored = engine_iterator_value(page->it);
    Cairn__KvChange *change = ARENA_NEW(page->arena, Cairn__KvChange);
    cairn__kv_change__init(change);
    change->key = rpc_bytes(arena_dup_slice(page->arena, buf_slice(&page->key)));
    change->timestamp = current_version(page);
    change->deleted = stored.data[0] == MVCC_TOMBSTONE;
    change->value = rpc_bytes(arena_dup_slice(page->arena, slice_from(stored, 1)));
    return change;
}

static void end_page(struct page *page, hlc_timestamp resume_after) {
    page->reply.more = true;
    page->reply.resume_key = rpc_bytes(arena_dup_slice(page->arena, buf_slice(&page->key)));
    page->reply.resume_after = resume_after;
}

static void add_change(struct page *page, Cairn__KvChange *change) {
    Cairn__KvChangesReply *reply = &page->reply;
    reply->changes =
        arena_grow(page->arena, reply->changes, reply->n_changes, sizeof(Cairn__KvChange *));
    reply->changes[reply->n_changes++] = change;
    page->size_bytes += change->key.len + change->value.len;
    size_t max_bytes = page->request->max_bytes;
    if (max_bytes == 0 || max_bytes > MVCC_MAX_PAGE_BYTES) max_bytes = MVCC_MAX_PAGE_BYTES;
    if (reply->n_changes == page->limit || page->size_bytes >= max_bytes)
        end_page(page, change->timestamp);
}

/* The iterator is on the key's newest version in the interval. Usually it is the only one;
 * otherwise the versions are read backward, which is oldest first. */
static enum status add_versions(struct page *page, hlc_timestamp after, struct error *error) {
    Cairn__KvChange *newest = copy_change(page);
    if (page->request->snapshot) {
        if (!newest->deleted) add_change(page, newest);
        return STATUS_OK;
    }
    (void)engine_iterator_next(page->it);
    if (current_version(page) > after) {
        (void)engine_iterator_seek_for_prev(page->it, version_key(page, after + 1));
        while (!page->reply.more && current_version(page) > after &&
               current_version(page) < newest->timestamp) {
            add_change(page, copy_change(page));
            (void)engine_iterator_prev(page->it);
        }
        TRY(engine_iterator_status(page->it, error));
        (void)engine_iterator_seek(page->it, version_key(page, 0));
    }
    if (!page->reply.more) add_change(page, newest);
    return STATUS_OK;
}

/* Reads page->key. Without `seek`, the iterator is on its newest version. */
static enum status read_key(struct page *page, bool seek, struct error *error) {
    const Cairn__KvChanges *request = page->request;
    hlc_timestamp after = request->after;
    if (request->resume_after > after &&
        slice_equal(buf_slice(&page->key), rpc_slice(request->start)))
        after = request->resume_after;
    buf_clear(&page->prefix);
    mvcc_encode_prefix(&page->prefix, buf_slice(&page->key));
    if (seek) (void)engine_iterator_seek(page->it, version_key(page, request->upto));
    skip_versions_above(page, request->upto);
    if (current_version(page) > after) TRY(add_versions(page, after, error));
    if (!page->reply.more && ++page->keys == PAGE_KEYS_MAX) end_page(page, request->upto);
    return engine_iterator_status(page->it, error);
}

static enum status scan_span(struct page *page, struct error *error) {
    (void)engine_iterator_seek_first(page->it);
    while (engine_iterator_valid(page->it) && !page->reply.more && !page->corrupt) {
        hlc_timestamp newest = 0;
        buf_clear(&page->key);
        page->corrupt = !mvcc_decode(engine_iterator_key(page->it), &page->key, &newest);
        TRY(read_key(page, false, error));
        skip_versions_above(page, 0);
    }
    return engine_iterator_status(page->it, error);
}

static int compare_keys(const void *a, const void *b) {
    return slice_compare(*(const struct slice *)a, *(const struct slice *)b);
}

static enum status read_candidates(struct page *page, struct slice *keys, size_t count,
                                   struct error *error) {
    qsort(keys, count, sizeof(*keys), compare_keys);
    for (size_t i = 0; i < count && !page->reply.more; i++) {
        if (i > 0 && slice_equal(keys[i], keys[i - 1])) continue;
        buf_clear(&page->key);
        buf_append_slice(&page->key, keys[i]);
        TRY(read_key(page, true, error));
    }
    return STATUS_OK;
}

/* On a lane. */
static enum status read_page(struct evaluation *evaluation, struct error *error) {
    const struct changes_request *request = evaluation->decoded;
    struct page page = {.request = request->message,
                        .arena = evaluation->arena,
                        .reply = CAIRN__KV_CHANGES_REPLY__INIT,
                        .limit = request->message->limit};
    if (page.limit == 0 || page.limit > MVCC_MAX_PAGE_CHANGES) page.limit = MVCC_MAX_PAGE_CHANGES;
    struct buf lower = BUF_INIT, upper = BUF_INIT;
    mvcc_encode_prefix(&lower, request->span.start);
    if (request->span.end.len > 0)
        mvcc_encode_prefix(&upper, request->span.end);
    else
        buf_append_byte(&upper, STORE_SPACE_DATA + 1);
    struct engine_iterator_options options = {.lower = buf_slice(&lower),
                                              .upper = buf_slice(&upper),
                                              .snapshot = evaluation->reader.snapshot};
    page.it = engine_iterator_new(evaluation->reader.engine, &options);
    enum status status =
        request->candidates != NULL
            ? read_candidates(&page, request->candidates, request->candidate_count, error)
            : scan_span(&page, error);
    if (page.corrupt)
        status = error_set(error, STATUS_CORRUPT, "the engine holds a malformed version");
    if (status == STATUS_OK) rpc_pack(evaluation->reply, &page.reply.base);
    engine_iterator_free(page.it);
    buf_deinit(&lower);
    buf_deinit(&upper);
    buf_deinit(&page.key);
    buf_deinit(&page.prefix);
    buf_deinit(&page.target);
    return status;
}

enum status mvcc_changes_declare(struct evaluation *evaluation, struct error *error) {
    const Cairn__KvChanges *message = (const Cairn__KvChanges *)rpc_unpack(
        &cairn__kv_changes__descriptor, evaluation->payload, evaluation->arena);
    if (message == NULL || message->upto == 0 || message->after > message->upto ||
        (message->end.len > 0 &&
         slice_compare(rpc_slice(message->start), rpc_slice(message->end)) >= 0))
        return error_set(error, STATUS_INVALID, "malformed %s", evaluation->command->name);
    Cairn__KvScan scan = CAIRN__KV_SCAN__INIT;
    scan.start = message->start;
    scan.end = message->end;
    scan.read_timestamp = message->upto;
    TRY(mvcc_check_scan(&scan, error));
    mvcc_declare_scan(evaluation, evaluation->command->context, &scan);
    struct changes_request *request = ARENA_NEW(evaluation->arena, struct changes_request);
    request->message = message;
    request->span = span_range(STORE_SPACE_DATA, rpc_slice(scan.start), rpc_slice(scan.end));
    evaluation->decoded = request;
    return STATUS_OK;
}

enum status mvcc_changes_evaluate(struct evaluation *evaluation, struct error *error) {
    struct mvcc_store *mvcc = evaluation->command->context;
    struct changes_request *request = evaluation->decoded;
    const Cairn__KvChanges *message = request->message;
    evaluation->is_long = true;
    hlc_timestamp oldest = message->snapshot ? message->upto : message->after;
    TRY(mvcc_check_moment(evaluation, mvcc, oldest > 0 ? oldest : 1, error));
    if (evaluation->reader.snapshot != NULL) return read_page(evaluation, error);
    if (message->snapshot) return STATUS_WOULD_BLOCK;

    recent_writes_enter_term(mvcc->recent, evaluation->term, evaluation->applied_timestamp);
    if (!recent_writes_list(mvcc->recent, &request->span, message->after, message->upto,
                            evaluation->arena, &request->candidates, &request->candidate_count))
        return STATUS_WOULD_BLOCK;
    evaluation->is_long = false;
    /* An empty reply is an empty last page. */
    return request->candidate_count == 0 ? STATUS_OK : STATUS_WOULD_BLOCK;
}
