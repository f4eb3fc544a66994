/* txn_fence.c - the gateway's side of fences (mvcc_fence.h): what a transaction knows of the keys
 * that it works with, and how it finds out that this is no longer true.
 *
 * Each command asks about the fences of its keys, unless it is known already that they hold at the
 * moment of reading: so only the first look at a table does. The commit asks about all that was
 * read or written. */
#include "codec.h"
#include "mem.h"
#include "mvcc_commands.h"
#include "rpc.h"
#include "txn_bulk.h"
#include "txn_internal.h"
#include "txn_snapshot.h"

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

/* ---- raising -------------------------------------------------------------------------------- */

/* The newest entry for the prefix, which is also the one that spares fewest; or NULL. */
static const struct txn_raised_fence *find_raised(const struct txn *txn, struct slice prefix) {
    const struct txn_raised_fence *raised = txn->raised;
    while (raised != NULL && !slice_equal(raised->prefix, prefix))
        raised = raised->older;
    return raised;
}

static bool spares_fewer(hlc_timestamp spares_since, const struct txn_raised_fence *other) {
    return other->spares_since != 0 && (spares_since == 0 || spares_since > other->spares_since);
}

void txn_raise_sparing_fence(struct txn *txn, struct slice prefix, hlc_timestamp spares_since) {
    const struct txn_raised_fence *earlier = find_raised(txn, prefix);
    if (earlier != NULL && !spares_fewer(spares_since, earlier)) return;
    struct txn_raised_fence *raised = ARENA_NEW(&txn->arena, struct txn_raised_fence);
    *raised = (struct txn_raised_fence){.prefix = arena_dup_slice(&txn->arena, prefix),
                                        .spares_since = spares_since,
                                        .number = ++txn->writes.number,
                                        .older = txn->raised};
    txn->raised = raised;
}

void txn_raise_fence(struct txn *txn, struct slice prefix) {
    txn_raise_sparing_fence(txn, prefix, 0);
}

bool txn_fence_fails_writers(const struct txn *txn, struct slice prefix) {
    const struct txn_raised_fence *raised = find_raised(txn, prefix);
    return raised != NULL && raised->spares_since == 0;
}

void txn_fences_undo(struct txn *txn, txn_savepoint_id savepoint) {
    while (txn->raised != NULL && txn->raised->number > savepoint)
        txn->raised = txn->raised->older;
    for (struct txn_fence *fence = txn->fences; fence != NULL; fence = fence->next)
        if (fence->mixed_at > savepoint) fence->mixed_at = 0;
}

void txn_split_raised_fences(const struct txn *txn, struct txn_parts *parts) {
    for (const struct txn_raised_fence *raised = txn->raised; raised; raised = raised->older) {
        if (find_raised(txn, raised->prefix) == raised)
            txn_parts_add_raised(parts, raised->prefix, raised->spares_since);
    }
}

/* ---- asking --------------------------------------------------------------------------------- */

enum status txn_peek(struct txn *txn, struct slice key, struct buf *value, struct error *error) {
    txn->peeks = true;
    enum status status = txn_get(txn, key, 0, value, error);
    txn->peeks = false;
    return status;
}

/* Before the first read the moment is not known yet: then all are asked about. */
static bool is_known(const struct txn *txn, const struct txn_fence *fence) {
    return txn->read_timestamp != 0 && fence->since >= txn->read_timestamp &&
           (fence->kept_since == 0 || fence->kept_until >= txn->read_timestamp);
}

/* Only work under a descriptor that was current during the transaction may be spared. A lone blind
 * write must be refused, or its node would never hear of the change. */
static bool may_pass(const struct txn *txn, const struct txn_fence *fence) {
    hlc_timestamp first = txn->history.first_snapshot;
    if (first == 0) first = txn->read_timestamp;
    return txn->isolation == TXN_READ_COMMITTED && txn->lock_log.enabled && fence->mixed_at == 0 &&
           first != 0 && fence->since >= first;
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
    fence->lease.asked_ns = 0;
    if (fence->kept_since != 0 && fence->kept_since < fence->since) {
        message->since = fence->kept_since;
        message->passes_until = fence->since;
    }
    return message;
}

/* An answer that may have passed a fence does not show that the descriptor is current. */
static void ask_to_pass(const struct txn *txn, struct txn_fence *fence, Cairn__KvFence *message) {
    if (!may_pass(txn, fence)) return;
    message->passes_until = HLC_MAX;
    fence->asked = false;
}

void txn_let_reads_pass(struct txn *txn, bool pass) { txn->fence_index.reads_pass = pass; }

static Cairn__KvFence *question_of_read(struct txn *txn, struct txn_fence *fence) {
    Cairn__KvFence *message = question(txn, fence);
    if (txn->read_timestamp == 0) fence->lease.asked_ns = env_now_ns(txn->manager->options.env);
    if (txn->fence_index.reads_pass) ask_to_pass(txn, fence, message);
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
        list[(*count)++] = question_of_read(txn, fence);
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
        list[(*count)++] = question_of_read(txn, fence);
    }
    return list;
}

void txn_split_fences(struct txn *txn, struct txn_parts *parts, hlc_timestamp until) {
    reopen_all(txn);
    for (struct txn_fence *fence = txn->fences; fence != NULL; fence = fence->next) {
        Cairn__KvFence *message = fence->since < until ? question(txn, fence) : NULL;
        fence->asked = message != NULL && txn_parts_add_fence(parts, message);
        if (fence->asked) ask_to_pass(txn, fence, message);
    }
}

void txn_fences_held(struct txn *txn, hlc_timestamp until) {
    for (struct txn_fence *fence = txn->fence_index.open; fence != NULL; fence = fence->next_open) {
        if (fence->asked && until > fence->since) fence->since = until;
        if (fence->asked && until > fence->kept_until) fence->kept_until = until;
        if (fence->asked && fence->lease.asked_ns != 0)
            fence->lease.began_ns = fence->lease.asked_ns;
        fence->asked = false;
    }
}

void txn_let_locks_pass(struct txn *txn, bool pass) { txn->fence_index.locks_pass = pass; }

enum status txn_fences_cover(struct txn *txn, unsigned flags, struct slice key,
                             hlc_timestamp version, struct error *error) {
    if (!(flags & TXN_FOR_UPDATE) || (flags & TXN_LOOSE) || txn->isolation != TXN_READ_COMMITTED ||
        version <= txn->read_timestamp)
        return STATUS_OK;
    for (struct txn_fence *fence = txn->fences; fence != NULL; fence = fence->next) {
        if (fence->since >= version || !slice_has_prefix(key, fence->prefix)) continue;
        bool passes = txn->fence_index.locks_pass && may_pass(txn, fence);
        if (passes && fence->kept_until >= version) continue;
        ProtobufCBinaryData asked = rpc_bytes(key);
        Cairn__KvFence *message = question(txn, fence);
        if (passes) message->passes_until = HLC_MAX;
        Cairn__KvGet get = CAIRN__KV_GET__INIT;
        ProtobufCMessage *reply;
        get.read_timestamp = version;
        get.keys = &asked;
        get.fences = &message;
        get.n_keys = get.n_fences = 1;
        TRY(txn_call(txn, MVCC_GET, key, &get.base, &cairn__kv_get_reply__descriptor,
                     &txn->call_arena, &reply, error));
        if (passes)
            fence->kept_until = version;
        else
            fence->since = version;
    }
    return STATUS_OK;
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
    return txn_filters_meet(txn, prefix) || txn_candidates_meet(txn, prefix) ||
           has_written(txn, prefix);
}

hlc_timestamp txn_version_since(const struct txn *txn, struct slice prefix, uint64_t version) {
    const struct txn_fence *fence = find(txn, prefix);
    return fence != NULL && fence->version == version ? fence->since : 0;
}

void txn_expect_version(struct txn *txn, struct slice prefix, uint64_t version,
                        hlc_timestamp since) {
    struct txn_fence *fence = find(txn, prefix);
    bool is_in_use = fence != NULL && fence->expected;
    txn_expect_fence(txn, prefix, 0);
    fence = find(txn, prefix);
    if (version != fence->version) fence->lease = (struct txn_fence_lease){0};
    if (version > fence->version && fence->since != 0 && depends_on_version(txn, prefix)) {
        if (is_in_use || !may_pass(txn, fence)) return;
        if (fence->kept_since == 0) fence->kept_since = fence->since;
        reopen_all(txn);
    }
    if (version < fence->version) {
        if (fence->mixed_at == 0 && has_written(txn, prefix))
            fence->mixed_at = ++txn->writes.number;
        reopen_all(txn);
    }
    if (version != fence->version || since > fence->since) fence->since = since;
    fence->version = version;
}

/* ---- those that no command has asked about -------------------------------------------------- */

/* Asks the range of a written key, so that inserts do not all load the table's first range. Unlike
 * txn_get, a scan asks it even for a key in the buffer. */
static enum status check_at_write(struct txn *txn, struct slice prefix, struct error *error) {
    struct write_iterator it = write_set_seek(&txn->writes, prefix, false, UINT64_MAX);
    struct txn_scan scan = {.start = write_iterator_key(&it), .flags = TXN_LOOSE};
    struct buf end = BUF_INIT;
    bool empty;
    buf_append_slice(&end, scan.start);
    buf_append_byte(&end, 0);
    scan.end = buf_slice(&end);
    enum status status = txn_scan_is_empty(txn, scan, &empty, error);
    buf_deinit(&end);
    return status;
}

/* Reading a key does it, be it there or not. So the commit will ask again. */
static enum status check_fence(struct txn *txn, const struct txn_fence *fence,
                               struct error *error) {
    if (txn->isolation == TXN_READ_COMMITTED && has_written(txn, fence->prefix))
        return check_at_write(txn, fence->prefix, error);
    struct buf value = BUF_INIT;
    enum status status = txn_get(txn, fence->prefix, 0, &value, error);
    buf_deinit(&value);
    return status == STATUS_NOT_FOUND ? STATUS_OK : status;
}

enum status txn_check_fence_now(struct txn *txn, struct slice prefix, struct error *error) {
    const struct txn_fence *fence = find(txn, prefix);
    if (fence == NULL) return STATUS_OK;
    struct txn_snapshot snapshot = txn_snapshot_push(txn);
    enum status status = check_fence(txn, fence, error);
    txn_snapshot_pop(txn, snapshot);
    return status;
}

/* The newer of two mixed versions is younger than the statement's snapshot. Its fence would refuse
 * the commit, but now the statement can still be repeated. */
static enum status check_mixed(struct txn *txn, struct error *error) {
    for (struct txn_fence *fence = txn->fences; fence != NULL; fence = fence->next) {
        if (fence->mixed_at != 0 && fence->expected)
            TRY(txn_check_fence_now(txn, fence->prefix, error));
    }
    return STATUS_OK;
}

/* Whether the statement has read nothing but the row that was locked last, which needs no command
 * (txn_last_lock.c), and may rely on an earlier check. */
static bool continues_last_lock(const struct txn *txn, const struct txn_fence *fence) {
    return txn->read_timestamp == 0 && txn->lock_log.newest != 0 &&
           slice_has_prefix(buf_slice(&txn->lock_log.last.row), fence->prefix) &&
           txn_fence_lease_holds(txn, &fence->lease);
}

enum status txn_check_fences(struct txn *txn, bool written, struct error *error) {
    for (struct txn_fence *fence = first_open(txn); fence != NULL; fence = fence->next_open) {
        if (!fence->expected || is_known(txn, fence)) continue;
        if ((written && !continues_last_lock(txn, fence)) || !has_written(txn, fence->prefix))
            TRY(check_fence(txn, fence, error));
    }
    return written && txn->isolation == TXN_READ_COMMITTED ? check_mixed(txn, error) : STATUS_OK;
}
