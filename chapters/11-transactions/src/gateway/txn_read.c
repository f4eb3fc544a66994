/* txn_read.c - point reads, the read timestamp, and moving it up behind a lock. */

#include "co.h"
#include "leader_commands.h"
#include "mvcc.h"
#include "retry.h"
#include "rpc.h"
#include "txn_future.h"
#include "txn_internal.h"
#include "txn_read_pieces.h"

#define BORDER_PAUSE_MIN_NS (2 * NS_PER_MS)
#define BORDER_PAUSE_MAX_NS (100 * NS_PER_MS)
enum { MAX_KEYS_PER_CALL = 1024, MAX_RANGES_AT_ONCE = 32 };

enum status txn_follow_borders(struct txn *txn, unsigned *times, struct error *error) {
    struct env *env = txn->manager->options.env;
    if ((*times)++ > 0) {
        uint64_t pause_ns = backoff_pause_ns(&txn->manager->prng, BORDER_PAUSE_MIN_NS,
                                             BORDER_PAUSE_MAX_NS, *times - 2);
        if (co_sleep(env, pause_ns) != STATUS_OK)
            return error_set(error, STATUS_CANCELLED, "%s", status_text(STATUS_CANCELLED));
    }
    enum status status = request_check(&txn->request, env_now_ns(env));
    return status == STATUS_OK ? status : error_set(error, status, "%s", status_text(status));
}

/* ---- the read timestamp --------------------------------------------------------------------- */

void txn_adopt_timestamp(struct txn *txn, hlc_timestamp timestamp) {
    txn_fences_held(txn, timestamp);
    if (txn->unchanged_timestamp == 0) txn->unchanged_timestamp = timestamp;
    if (txn->read_timestamp != 0) return;
    ticket_heard(txn->manager->options.tickets, timestamp);
    txn->read_timestamp = timestamp;
}

static void txn_split_reads(const struct txn *txn, struct read_set *set, struct txn_parts *parts) {
    struct txn_read_list reads = txn_list_reads(txn, set, parts->arena);
    txn_cut_reads(txn, &reads, parts);
    txn_add_reads(txn, &reads, parts);
}

static Cairn__TxnRefresh refresh_of(const struct txn *txn, const struct txn_part *part,
                                    hlc_timestamp to) {
    Cairn__TxnRefresh refresh = CAIRN__TXN_REFRESH__INIT;
    refresh.from = txn->unchanged_timestamp;
    refresh.to = to;
    refresh.reads = part->reads;
    refresh.n_reads = part->n_reads;
    refresh.predicates = part->predicates;
    refresh.n_predicates = part->n_predicates;
    refresh.fences = part->fences;
    refresh.n_fences = part->n_fences;
    return refresh;
}

static enum status refresh_part(struct txn *txn, const struct txn_part *part, hlc_timestamp to,
                                struct txn_future *future, struct error *error) {
    const ProtobufCMessageDescriptor *type = &cairn__txn_refresh_reply__descriptor;
    Cairn__TxnRefresh refresh = refresh_of(txn, part, to);
    ProtobufCMessage *message;
    TRY(txn_future_await(future, type, &txn->call_arena, &message, error));
    if (message == NULL)
        TRY(txn_call(txn, TXN_REFRESH, part->first, &refresh.base, type, &txn->call_arena, &message,
                     error));
    const Cairn__TxnRefreshReply *reply = (const Cairn__TxnRefreshReply *)message;
    if (!reply->changed) return STATUS_OK;
    txn->failed_key = arena_dup_slice(&txn->arena, rpc_slice(reply->key));
    return txn_die(txn, error, STATUS_CONFLICT,
                   "a concurrent transaction changed what this one had read");
}

/* At most MAX_RANGES_AT_ONCE parts, in parallel. */
static enum status refresh_wave(struct txn *txn, const struct txn_part *parts, size_t count,
                                hlc_timestamp to, struct error *error) {
    struct txn_future *futures[MAX_RANGES_AT_ONCE] = {NULL};
    for (size_t i = 1; i < count; i++) {
        Cairn__TxnRefresh refresh = refresh_of(txn, &parts[i], to);
        futures[i] = txn_future_send(txn, TXN_REFRESH, parts[i].first, &refresh.base);
    }
    enum status status = STATUS_OK;
    for (size_t i = 0; i < count; i++) {
        if (status == STATUS_OK) status = refresh_part(txn, &parts[i], to, futures[i], error);
        txn_future_free(futures[i]);
    }
    return status;
}

static enum status refresh_parts(struct txn *txn, hlc_timestamp to, struct error *error) {
    struct txn_parts parts;
    txn_parts_init(&parts, txn->manager->options.kv, &txn->writes, &txn->call_arena);
    txn_split_reads(txn, txn->isolation == TXN_SNAPSHOT ? &txn->seen : &txn->reads, &parts);
    txn_split_fences(txn, &parts, to);
    for (size_t done = 0; done < parts.count;) {
        size_t count = txn_parts_at_once(txn, parts.parts + done, parts.count - done);
        if (count > MAX_RANGES_AT_ONCE) count = MAX_RANGES_AT_ONCE;
        TRY(refresh_wave(txn, parts.parts + done, count, to, error));
        done += count;
    }
    txn_fences_held(txn, to);
    if (parts.count > 0) counter_add(txn->manager->refreshed, 1);
    return STATUS_OK;
}

enum status txn_refresh(struct txn *txn, hlc_timestamp to, struct error *error) {
    if (to <= txn->unchanged_timestamp) return STATUS_OK;
    unsigned times = 0;
    enum status status;
    while ((status = refresh_parts(txn, to, error)) == STATUS_WRONG_RANGE)
        TRY(txn_follow_borders(txn, &times, error));
    if (status != STATUS_OK) return status;
    txn->unchanged_timestamp = to;
    return txn->isolation == TXN_READ_COMMITTED ? STATUS_OK : txn_snapshot_advance(txn, to, error);
}

/* ---- asking the leader ---------------------------------------------------------------------- */

static enum status call_get(struct txn *txn, struct slice key, Cairn__KvGet *get, unsigned flags,
                            Cairn__KvGetReply **reply, struct error *error) {
    const ProtobufCMessageDescriptor *type = &cairn__kv_get_reply__descriptor;
    ProtobufCMessage *message = NULL;
    get->read_timestamp = txn_moment_of(txn, key);
    if (!(flags & TXN_FOR_UPDATE)) {
        TRY(txn_call(txn, MVCC_GET, key, &get->base, type, &txn->call_arena, &message, error));
    } else {
        Cairn__TxnId id;
        txn_fill_id(&id, txn->id);
        Cairn__TxnLockGet request = CAIRN__TXN_LOCK_GET__INIT;
        request.id = &id;
        request.get = get;
        request.options = txn_lock_options(txn, flags);
        txn_note_locked(txn, key);
        enum status status = txn_call(txn, TXN_LOCK_GET, key, &request.base, type, &txn->call_arena,
                                      &message, error);
        if (status == STATUS_DEADLOCK) return txn_die(txn, error, status, "deadlock detected");
        if (status != STATUS_OK) return status;
    }
    *reply = (Cairn__KvGetReply *)message;
    return STATUS_OK;
}

/* Reads keys of one range that this transaction has not written; `future` has asked for them
 * already, or is NULL. The reply is in the call's arena. */
static enum status read_remote(struct txn *txn, ProtobufCBinaryData *keys, size_t count,
                               unsigned flags, struct txn_future *future, Cairn__KvGetReply **out,
                               struct error *error) {
    Cairn__KvGet get = CAIRN__KV_GET__INIT;
    get.keys = keys;
    get.n_keys = count;
    get.fences = txn_fences_of_keys(txn, keys, count, &get.n_fences);
    ProtobufCMessage *early;
    TRY(txn_future_await(future, &cairn__kv_get_reply__descriptor, &txn->call_arena, &early,
                         error));
    *out = (Cairn__KvGetReply *)early;
    hlc_timestamp moment = txn_moment_of(txn, rpc_slice(keys[0]));
    if (early == NULL || (*out)->read_timestamp != moment)
        TRY(call_get(txn, rpc_slice(keys[0]), &get, flags, out, error));
    Cairn__KvGetReply *reply = *out;
    if (reply->n_values != count)
        return error_set(error, STATUS_INVALID, "the leader answered for %zu of %zu keys",
                         reply->n_values, count);
    txn_claim_keys(txn, flags, keys, reply);
    txn_adopt_timestamp(txn, reply->read_timestamp);
    hlc_timestamp newest = 0;
    for (size_t i = 0; i < count; i++) {
        const Cairn__KvValue *value = reply->values[i];
        txn_candidates_note_read(txn, flags, span_point(0, rpc_slice(keys[i])));
        if (value->found && txn_ignores_version(txn, flags))
            txn_log_version(txn, flags, value->timestamp);
        else if (value->timestamp > newest)
            newest = value->timestamp;
        if (value->found && !txn_ignores_version(txn, flags))
            TRY(txn_fences_cover(txn, flags, rpc_slice(keys[i]), value->timestamp, error));
    }
    if (moment <= txn->read_timestamp) {
        hlc_timestamp valid_at = reply->read_timestamp;
        TRY(txn_validate_late_keys(txn, flags, keys, count, &valid_at, error));
        TRY(txn_reconcile(txn, flags, newest, valid_at, error));
    }
    txn_keep_keys(txn, flags, keys, reply);
    return STATUS_OK;
}

/* A key that must be asked for, and where its value goes. */
struct missing {
    struct slice key;
    struct txn_value *value; /* NULL: only its lock is wanted */
};

/* Those that lie in the range of the first come to the front. Returns how many. */
static size_t gather_range(struct kv *kv, struct missing *missing, size_t count) {
    if (count == 1) return 1;
    struct kv_range range = kv_locate(kv, missing[0].key, false);
    size_t in_range = 0;
    for (size_t i = 0; i < count; i++) {
        struct missing each = missing[i];
        if (slice_compare(each.key, range.start) < 0 ||
            (range.end.len > 0 && slice_compare(each.key, range.end) >= 0))
            continue;
        missing[i] = missing[in_range];
        missing[in_range++] = each;
    }
    return in_range;
}

/* The missing keys of one range. */
struct range_read {
    const struct missing *missing;
    ProtobufCBinaryData *keys;
    size_t count;
    struct txn_future *future; /* NULL: not asked for yet */
};

static struct range_read plan_read(struct txn *txn, struct missing *missing, size_t left) {
    size_t count = gather_range(txn->manager->options.kv, missing, left);
    ProtobufCBinaryData *keys = ARENA_ARRAY(&txn->call_arena, ProtobufCBinaryData, count);
    for (size_t i = 0; i < count; i++)
        keys[i] = rpc_bytes(missing[i].key);
    return (struct range_read){missing, keys, count, NULL};
}

static void send_read(struct txn *txn, struct range_read *read) {
    Cairn__KvGet get = CAIRN__KV_GET__INIT;
    get.read_timestamp = txn_moment_of(txn, read->missing[0].key);
    get.keys = read->keys;
    get.n_keys = read->count;
    get.fences = txn_fences_of_keys(txn, read->keys, read->count, &get.n_fences);
    read->future = txn_future_send(txn, MVCC_GET, read->missing[0].key, &get.base);
}

static enum status read_range(struct txn *txn, const struct range_read *read, unsigned flags,
                              struct arena *arena, struct error *error) {
    const struct missing *missing = read->missing;
    Cairn__KvGetReply *reply;
    TRY(read_remote(txn, read->keys, read->count, flags, read->future, &reply, error));
    txn_last_lock_note(txn, flags, missing[0].key, reply->values[0]);
    for (size_t i = 0; i < read->count; i++) {
        const Cairn__KvValue *value = reply->values[i];
        if (!value->found || !missing[i].value) continue;
        missing[i].value->found = true;
        missing[i].value->value = arena_dup_slice(arena, rpc_slice(value->value));
    }
    /* One call may read many ranges, so the caller's own check of its arena would come too late. */
    if (txn->call_arena.used_bytes > MVCC_MAX_REPLY_BYTES &&
        arena_check(arena, error) != STATUS_OK) {
        if (error != NULL) error->cause = CAUSE_REPLY_MEMORY;
        return STATUS_TOO_LARGE;
    }
    return STATUS_OK;
}

/* Reads the keys from *done on in as many ranges as may be asked at once, and advances *done. The
 * first read of a transaction goes alone because it fixes the timestamp. So do locking reads: two
 * that took the same locks in parallel could deadlock. */
static enum status read_wave(struct txn *txn, struct missing *missing, size_t count, size_t *done,
                             unsigned flags, struct arena *arena, struct error *error) {
    struct range_read reads[MAX_RANGES_AT_ONCE];
    bool alone = txn->read_timestamp == 0 || (flags & TXN_FOR_UPDATE);
    size_t ranges = 0, most = alone ? 1 : MAX_RANGES_AT_ONCE;
    for (size_t at = *done; at < count && ranges < most; ranges++) {
        reads[ranges] = plan_read(txn, missing + at, count - at);
        if (ranges > 0) send_read(txn, &reads[ranges]);
        at += reads[ranges].count;
    }
    enum status status = STATUS_OK;
    for (size_t i = 0; i < ranges; i++) {
        if (status == STATUS_OK) status = read_range(txn, &reads[i], flags, arena, error);
        if (status == STATUS_OK) *done += reads[i].count;
        txn_future_free(reads[i].future);
    }
    return status;
}

/* A row that the transaction has updated may be locked in a weaker mode than is wanted now. One
 * that it has inserted is not stored yet, so there is nothing to lock. */
static bool may_upgrade(const struct txn *txn, unsigned flags, const struct write_version *own) {
    return txn->lock_log.enabled && (flags & TXN_MODE_MASK) && txn_mode_of(flags) >= LOCK_UPDATE &&
           !own->must_be_absent && !own->inserted;
}

static enum status get_chunk(struct txn *txn, const struct slice *keys, size_t count,
                             unsigned flags, struct arena *arena, struct txn_value *values,
                             struct error *error) {
    arena_reset(&txn->call_arena);
    struct missing *missing = ARENA_ARRAY(&txn->call_arena, struct missing, count);
    size_t left = 0;
    for (size_t i = 0; i < count; i++) {
        const struct write_version *own = write_set_find(&txn->writes, keys[i], UINT64_MAX);
        values[i] = (struct txn_value){0};
        if (own && may_upgrade(txn, flags, own)) missing[left++] = (struct missing){keys[i], NULL};
        if (own == NULL) {
            if (txn_last_lock_read(txn, flags, keys[i], arena, &values[i])) continue;
            missing[left++] = (struct missing){keys[i], &values[i]};
        } else if (!own->deleted) {
            values[i].found = true;
            values[i].value = arena_dup_slice(arena, write_version_value(own));
        }
    }
    unsigned times = 0;
    for (size_t done = 0; done < left;) {
        enum status status = read_wave(txn, missing, left, &done, flags, arena, error);
        if (status == STATUS_WRONG_RANGE) status = txn_follow_borders(txn, &times, error);
        if (status != STATUS_OK) return status;
    }
    return STATUS_OK;
}

/* ---- the interface -------------------------------------------------------------------------- */

enum status txn_get_many(struct txn *txn, const struct slice *keys, size_t count, unsigned flags,
                         struct arena *arena, struct txn_value *values, struct error *error) {
    TRY(txn_enter(txn, error));
    enum status status = STATUS_OK;
    for (size_t done = 0; done < count && status == STATUS_OK; done += MAX_KEYS_PER_CALL) {
        size_t chunk = count - done < MAX_KEYS_PER_CALL ? count - done : MAX_KEYS_PER_CALL;
        status = get_chunk(txn, keys + done, chunk, flags, arena, values + done, error);
    }
    arena_reset(&txn->call_arena); /* an idle transaction keeps no copy of the values */
    return txn_leave(txn, status);
}

static enum status read_key(struct txn *txn, struct slice key, unsigned flags,
                            Cairn__KvGetReply **reply, struct error *error) {
    ProtobufCBinaryData keys[] = {rpc_bytes(key)};
    unsigned times = 0;
    enum status status;
    while ((status = read_remote(txn, keys, 1, flags, NULL, reply, error)) == STATUS_WRONG_RANGE)
        TRY(txn_follow_borders(txn, &times, error));
    return status;
}

enum status txn_lock_key(struct txn *txn, struct slice key, unsigned flags, struct error *error) {
    Cairn__KvGetReply *reply;
    return read_key(txn, key, flags, &reply, error);
}

static enum status get_one(struct txn *txn, struct slice key, unsigned flags, struct buf *value,
                           struct error *error) {
    arena_reset(&txn->call_arena);
    buf_clear(value);
    const struct write_version *own = write_set_find(&txn->writes, key, UINT64_MAX);
    if (own != NULL) {
        if (own->deleted) return STATUS_NOT_FOUND;
        buf_append_slice(value, write_version_value(own));
        return STATUS_OK;
    }
    Cairn__KvGetReply *reply;
    TRY(read_key(txn, key, flags, &reply, error));
    if (!reply->values[0]->found) return STATUS_NOT_FOUND;
    buf_append_slice(value, rpc_slice(reply->values[0]->value));
    return STATUS_OK;
}

enum status txn_get(struct txn *txn, struct slice key, unsigned flags, struct buf *value,
                    struct error *error) {
    TRY(txn_enter(txn, error));
    return txn_leave(txn, get_one(txn, key, flags, value, error));
}
