/* txn_lock_free.c - locking those rows that nobody else has locked: what clients take their next
 * piece of work by. */

#include <string.h>

#include "leader_commands.h"
#include "rpc.h"
#include "txn_internal.h"
#include "txn_lock_free.h"

enum { MAX_KEYS_PER_CALL = 1024 };

/* The keys from the front that lie in the range of the first. */
static size_t count_in_range(struct kv *kv, const struct slice *keys, size_t count) {
    struct kv_range range = kv_locate(kv, keys[0], false);
    size_t n = 1;
    while (n < count && n < MAX_KEYS_PER_CALL && slice_compare(keys[n], range.start) >= 0 &&
           (range.end.len == 0 || slice_compare(keys[n], range.end) < 0))
        n++;
    return n;
}

/* The first candidates of a queue were often deleted by other workers a moment ago. The leader can
 * pass them in the same request, unless one may be a row that only this transaction sees. */
static bool leader_can_count_rows(const struct txn *txn, const struct slice *keys, size_t count) {
    for (size_t i = 0; i < count; i++)
        if (write_set_find(&txn->writes, keys[i], UINT64_MAX)) return false;
    return txn->lock_log.enabled;
}

static enum status call_free(struct txn *txn, unsigned flags, ProtobufCBinaryData *keys,
                             size_t count, size_t wanted, bool rows_only,
                             Cairn__TxnLockFreeReply **out, struct error *error) {
    Cairn__TxnId id;
    Cairn__KvGet get = CAIRN__KV_GET__INIT;
    Cairn__TxnLockFree request = CAIRN__TXN_LOCK_FREE__INIT;
    ProtobufCMessage *message;
    txn_fill_id(&id, txn->id);
    get.read_timestamp = txn_moment_of(txn, rpc_slice(keys[0]));
    get.keys = keys;
    get.n_keys = count;
    get.fences = txn_fences_of_keys(txn, keys, count, &get.n_fences);
    request.id = &id;
    request.get = &get;
    request.options = txn_lock_options(txn, flags);
    request.counts_rows_only = rows_only;
    request.limit = wanted < count ? (uint32_t)wanted : (uint32_t)count;
    txn_note_locked(txn, rpc_slice(keys[0]));
    TRY(txn_call(txn, TXN_LOCK_FREE, rpc_slice(keys[0]), &request.base,
                 &cairn__txn_lock_free_reply__descriptor, &txn->call_arena, &message, error));
    *out = (Cairn__TxnLockFreeReply *)message;
    bool valid = (*out)->got != NULL && (*out)->got->n_values == (*out)->n_locked;
    for (size_t i = 0; i < (*out)->n_locked; i++)
        valid = valid && (*out)->locked[i] < count;
    return valid ? STATUS_OK : error_set(error, STATUS_INVALID, "the leader locked other keys");
}

/* *wanted: how many are still to be locked. */
static enum status lock_range(struct txn *txn, unsigned flags, const struct slice *keys,
                              size_t count, size_t *wanted, struct arena *arena,
                              struct txn_free_row *rows, struct error *error) {
    Cairn__TxnLockFreeReply *reply;
    hlc_timestamp newest = 0;
    ProtobufCBinaryData *asked = ARENA_ARRAY(&txn->call_arena, ProtobufCBinaryData, count);
    for (size_t i = 0; i < count; i++)
        asked[i] = rpc_bytes(keys[i]);
    bool rows_only = leader_can_count_rows(txn, keys, count);
    TRY(call_free(txn, flags, asked, count, *wanted, rows_only, &reply, error));
    txn_adopt_timestamp(txn, reply->got->read_timestamp);
    for (size_t i = 0; i < reply->n_locked; i++) {
        const Cairn__KvValue *value = reply->got->values[i];
        struct txn_free_row *row = &rows[reply->locked[i]];
        asked[i] = asked[reply->locked[i]];
        if (value->timestamp > newest) newest = value->timestamp;
        TRY(txn_fences_cover(txn, flags, rpc_slice(asked[i]), value->timestamp, error));
        const struct write_version *own =
            write_set_find(&txn->writes, rpc_slice(asked[i]), UINT64_MAX);
        if (value->found || !rows_only) (*wanted)--;
        row->locked = true;
        row->row.found = own == NULL ? value->found : !own->deleted;
        row->row.value = arena_dup_slice(arena, own == NULL ? rpc_slice(value->value)
                                                            : write_version_value(own));
    }
    txn_claim_keys(txn, flags, asked, reply->got);
    bool has_stopped = *wanted == 0 && reply->n_locked > 0;
    txn_candidates_note_tried(txn, keys,
                              has_stopped ? reply->locked[reply->n_locked - 1] + 1 : count);
    if (txn_moment_of(txn, keys[0]) <= txn->read_timestamp)
        TRY(txn_reconcile(txn, flags, newest, reply->got->read_timestamp, error));
    txn_keep_keys(txn, flags, asked, reply->got);
    return STATUS_OK;
}

enum status txn_lock_free_as(struct txn *txn, unsigned flags, const struct slice *keys,
                             size_t count, size_t wanted, struct arena *arena,
                             struct txn_free_row *rows, size_t *tried, struct error *error) {
    unsigned times = 0;
    *tried = 0;
    TRY(txn_enter(txn, error));
    memset(rows, 0, count * sizeof *rows);
    enum status status = STATUS_OK;
    while (status == STATUS_OK && *tried < count && wanted > 0) {
        arena_reset(&txn->call_arena);
        size_t here = count_in_range(txn->manager->options.kv, keys + *tried, count - *tried);
        status = lock_range(txn, flags, keys + *tried, here, &wanted, arena, rows + *tried, error);
        if (status == STATUS_OK) *tried += here;
        if (status == STATUS_WRONG_RANGE) status = txn_follow_borders(txn, &times, error);
    }
    while (wanted == 0 && *tried > 0 && !rows[*tried - 1].locked)
        (*tried)--; /* it was not asked for these any more */
    return txn_leave(txn, status);
}

enum status txn_lock_free(struct txn *txn, const struct slice *keys, size_t count, size_t wanted,
                          struct arena *arena, struct txn_free_row *rows, size_t *tried,
                          struct error *error) {
    return txn_lock_free_as(txn, TXN_FOR_UPDATE, keys, count, wanted, arena, rows, tried, error);
}
