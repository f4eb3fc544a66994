/* txn_fence.c - the gateway's side of fences (mvcc_fence.h): what a transaction knows of the keys
 * that it works with, and how it finds out that this is no longer true.
 *
 * Each command asks about the fences of its keys, unless it is known already that they hold at the
 * moment of reading: so only the first look at a table does. The commit asks about all that was
 * read or written. */
#include "codec.h"
#include "mem.h"
#include "rpc.h"
#include "txn_internal.h"

static struct txn_fence *find(const struct txn *txn, struct slice prefix) {
    struct txn_fence *fence = txn->fence_index.root;
    for (uint64_t path = checksum64(prefix, 0); fence && !slice_equal(fence->prefix, prefix);
         path >>= 1)
        fence = fence->children[path & 1];
    return fence;
}

static void add_to_index(struct txn_fence_index *index, struct txn_fence *fence) {
    struct txn_fence **at = &index->root;
    for (uint64_t path = checksum64(fence->prefix, 0); *at != NULL; path >>= 1)
        at = &(*at)->children[path & 1];
    *at = fence;
    fence->next_open = index->open;
    index->open = fence;
}

void txn_expect_fence(struct txn *txn, struct slice prefix, hlc_timestamp since) {
    struct txn_fence *fence = find(txn, prefix);
    if (fence == NULL) {
        fence = ARENA_NEW(&txn->arena, struct txn_fence);
        fence->prefix = arena_dup_slice(&txn->arena, prefix);
        fence->next = txn->fences;
        txn->fences = fence;
        add_to_index(&txn->fence_index, fence);
    }
    if (since > fence->since) fence->since = since;
    fence->expected = true;
}

void txn_withdraw_fence(struct txn *txn, struct slice prefix) {
    struct txn_fence *fence = find(txn, prefix);
    if (fence != NULL) fence->expected = false;
}

void txn_fences_begin_statement(struct txn *txn, bool again) {
    for (struct txn_fence *fence = txn->fences; fence != NULL; fence = fence->next)
        fence->expected = again;
}

hlc_timestamp txn_fence_since(const struct txn *txn, struct slice prefix) {
    const struct txn_fence *fence = find(txn, prefix);
    return fence == NULL ? 0 : fence->since;
}

void txn_raise_fence(struct txn *txn, struct slice prefix) {
    for (const struct txn_fence *other = txn->raised; other; other = other->next)
        if (slice_equal(other->prefix, prefix)) return;
    struct txn_fence *raised = ARENA_NEW(&txn->arena, struct txn_fence);
    raised->prefix = arena_dup_slice(&txn->arena, prefix);
    raised->next = txn->raised;
    txn->raised = raised;
}

enum status txn_peek(struct txn *txn, struct slice key, struct buf *value, struct error *error) {
    txn->peeks = true;
    enum status status = txn_get(txn, key, 0, value, error);
    txn->peeks = false;
    return status;
}

/* ---- asking --------------------------------------------------------------------------------- */

/* Before the first read the moment is not known yet: then all are asked about. */
static bool is_known(const struct txn *txn, const struct txn_fence *fence) {
    return txn->read_timestamp != 0 && fence->since >= txn->read_timestamp;
}

static void reopen_all(struct txn *txn) {
    for (struct txn_fence *fence = txn->fences; fence != NULL; fence = fence->next)
        fence->next_open = fence->next;
    txn->fence_index.open = txn->fences;
    txn->fence_index.open_at = txn->read_timestamp;
}

/* The first of the fences that are not known to hold. */
static struct txn_fence *first_open(struct txn *txn) {
    if (txn->fence_index.open_at != txn->read_timestamp) reopen_all(txn);
    for (struct txn_fence **at = &txn->fence_index.open; *at != NULL;) {
        if (is_known(txn, *at)) {
            (*at)->asked = false;
            *at = (*at)->next_open;
        } else {
            at = &(*at)->next_open;
        }
    }
    return txn->fence_index.open;
}

static Cairn__KvFence *question(struct txn *txn, struct txn_fence *fence) {
    Cairn__KvFence *message = ARENA_NEW(&txn->call_arena, Cairn__KvFence);
    cairn__kv_fence__init(message);
    message->prefix = rpc_bytes(fence->prefix);
    message->since = fence->since;
    return message;
}

static bool any_key_meets(const ProtobufCBinaryData *keys, size_t count, struct slice prefix) {
    for (size_t i = 0; i < count; i++)
        if (txn_span_meets(rpc_slice(keys[i]), SLICE_EMPTY, true, prefix)) return true;
    return false;
}

Cairn__KvFence **txn_fences_of_keys(struct txn *txn, const ProtobufCBinaryData *keys,
                                    size_t key_count, size_t *count) {
    Cairn__KvFence **list = NULL;
    *count = 0;
    for (struct txn_fence *fence = first_open(txn); fence != NULL; fence = fence->next_open) {
        fence->asked = any_key_meets(keys, key_count, fence->prefix);
        if (!fence->asked) continue;
        ARENA_GROW(&txn->call_arena, list, *count);
        list[(*count)++] = question(txn, fence);
    }
    return list;
}

Cairn__KvFence **txn_fences_of_span(struct txn *txn, struct slice start, struct slice end,
                                    size_t *count) {
    Cairn__KvFence **list = NULL;
    *count = 0;
    for (struct txn_fence *fence = first_open(txn); fence != NULL; fence = fence->next_open) {
        fence->asked = txn_span_meets(start, end, false, fence->prefix);
        if (!fence->asked) continue;
        ARENA_GROW(&txn->call_arena, list, *count);
        list[(*count)++] = question(txn, fence);
    }
    return list;
}

void txn_split_fences(struct txn *txn, struct txn_parts *parts, hlc_timestamp until) {
    reopen_all(txn);
    for (struct txn_fence *fence = txn->fences; fence != NULL; fence = fence->next)
        fence->asked = fence->since < until && txn_parts_add_fence(parts, question(txn, fence));
}

void txn_fences_held(struct txn *txn, hlc_timestamp until) {
    for (struct txn_fence *fence = txn->fence_index.open; fence != NULL; fence = fence->next_open) {
        if (fence->asked && until > fence->since) fence->since = until;
        fence->asked = false;
    }
}

enum status txn_outdated(struct txn *txn, struct error *error) {
    txn->is_outdated = true;
    error_set(error, STATUS_CONFLICT, "%s", status_text(STATUS_OUTDATED));
    error_set_cause(error, CAUSE_SCHEMA_CHANGED);
    return STATUS_CONFLICT;
}

bool txn_is_outdated(const struct txn *txn) { return txn->is_outdated; }

/* ---- versions of a description -------------------------------------------------------------- */

static bool has_written(const struct txn *txn, struct slice prefix) {
    struct write_iterator it = write_set_seek(&txn->writes, prefix, false, UINT64_MAX);
    return write_iterator_valid(&it) &&
           txn_span_meets(write_iterator_key(&it), SLICE_EMPTY, true, prefix);
}

static bool span_meets_prefix(const struct span *span, struct slice prefix) {
    return txn_span_meets(span->start, span->end, span->point, prefix);
}

/* Buffered writes would lack a new index's entries, and a read of a dropped index would pass
 * validation whatever was inserted since. */
static bool depends_on_version(const struct txn *txn, struct slice prefix) {
    for (size_t i = 0; i < txn->reads.count; i++)
        if (span_meets_prefix(&txn->reads.spans[i], prefix)) return true;
    for (size_t i = 0; i < txn->lock_log.count; i++) {
        const struct txn_log_entry *entry = &txn->lock_log.entries[i];
        if (entry->validation == TXN_VALIDATE_VERSION && span_meets_prefix(&entry->span, prefix))
            return true;
    }
    return txn_filters_meet(txn, prefix) || has_written(txn, prefix);
}

hlc_timestamp txn_version_since(const struct txn *txn, struct slice prefix, uint64_t version) {
    const struct txn_fence *fence = find(txn, prefix);
    return fence != NULL && fence->version == version ? fence->since : 0;
}

void txn_expect_version(struct txn *txn, struct slice prefix, uint64_t version,
                        hlc_timestamp since) {
    txn_expect_fence(txn, prefix, 0);
    struct txn_fence *fence = find(txn, prefix);
    if (version > fence->version && fence->since != 0 && depends_on_version(txn, prefix)) return;
    if (version < fence->version) reopen_all(txn);
    if (version != fence->version || since > fence->since) fence->since = since;
    fence->version = version;
}

/* ---- those that no command has asked about -------------------------------------------------- */

/* Reading a key does it, be it there or not. So the commit will ask again. */
enum status txn_check_fences(struct txn *txn, bool written, struct error *error) {
    struct buf value = BUF_INIT;
    enum status status = STATUS_OK;
    for (struct txn_fence *fence = first_open(txn); fence != NULL && status == STATUS_OK;
         fence = fence->next_open) {
        if (!fence->expected || is_known(txn, fence)) continue;
        if (!written && has_written(txn, fence->prefix)) continue;
        status = txn_get(txn, fence->prefix, 0, &value, error);
        if (status == STATUS_NOT_FOUND) status = STATUS_OK;
    }
    buf_deinit(&value);
    return status;
}
