/* txn_last_lock.c - the row that a transaction has locked last.
 *
 * Applications lock a row with SELECT FOR UPDATE and update it in the next statement. Nobody else
 * can have changed it in between, so the second read needs no command. If the leader has lost the
 * lock, the commit finds out: it has the claim of the first read. The table's descriptor may have
 * changed, though, so a READ COMMITTED statement still checks its fence, unless the check of the
 * first read is recent enough (txn_fence_lease.h). */
#include "rpc.h"
#include "txn_internal.h"

enum { VALUE_BYTES_MAX = 8 * 1024 };

/* Does the read take a lock that excludes writers, and ask for nothing else? */
static bool is_plain_lock(const struct txn *txn, unsigned flags) {
    enum lock_mode mode = txn_mode_of(flags);
    return txn->lock_log.enabled && mode >= LOCK_NO_KEY_UPDATE && flags == txn_lock_flags(mode);
}

void txn_last_lock_note(struct txn *txn, unsigned flags, struct slice key,
                        const Cairn__KvValue *value) {
    struct txn_last_lock *last = &txn->lock_log.last;
    if (!is_plain_lock(txn, flags) || !value->found || value->value.len > VALUE_BYTES_MAX ||
        txn_owns(txn, key, NULL))
        return;
    buf_clear(&last->row);
    buf_append_slice(&last->row, key);
    buf_append_slice(&last->row, rpc_slice(value->value));
    last->key_bytes = key.len;
    last->mode = txn_mode_of(flags);
    last->version = value->timestamp;
}

bool txn_last_lock_read(struct txn *txn, unsigned flags, struct slice key, struct arena *arena,
                        struct txn_value *out) {
    const struct txn_last_lock *last = &txn->lock_log.last;
    if (last->row.len == 0 || !is_plain_lock(txn, flags & ~(unsigned)TXN_TENTATIVE) ||
        txn_mode_of(flags) > last->mode ||
        !slice_equal(key, slice_of(last->row.data, last->key_bytes)))
        return false;
    txn_log_version(txn, flags, last->version);
    out->found = true;
    out->value = arena_dup_slice(arena, slice_from(buf_slice(&last->row), last->key_bytes));
    return true;
}
