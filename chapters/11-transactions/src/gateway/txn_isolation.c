/* txn_isolation.c - isolation levels: when a transaction reads, and what of it must still be true
 * when it commits.
 *
 * The read set is what must not change, and `unchanged_timestamp` is how far that has been made
 * sure of. The levels differ in what they put there, and in nothing else that a leader could see:
 *
 *                    reads at            and keeps
 *   SERIALIZABLE     one moment          every span that it looked at
 *   SNAPSHOT         one moment          rows that it locked or wrote
 *   READ_COMMITTED   one a statement     rows that it locked
 *
 * Locks alone would not do: a leader keeps them in memory, and not every writer takes them. */
#include "rpc.h"
#include "txn_internal.h"

void txn_isolate(struct txn *txn, enum txn_isolation isolation) {
    if (!txn->history.fixed) txn->isolation = isolation;
}

void txn_read_at(struct txn *txn, hlc_timestamp moment) {
    if (txn->isolation != TXN_READ_COMMITTED) return;
    txn_history_leave_snapshot(txn);
    txn->read_timestamp = moment;
    txn->is_pinned = false;
    txn->lock_log.newest = 0;
    txn_fences_begin_statement(txn, moment != 0);
}

hlc_timestamp txn_moment_of(const struct txn *txn, struct slice key) {
    if (txn->read_timestamp == 0) return 0; /* a new snapshot is later than every adoption */
    hlc_timestamp adopted = txn_adopted_at(txn, key);
    return adopted > txn->read_timestamp ? adopted : txn->read_timestamp;
}

/* Nobody else can change such a key. */
static bool is_private(const struct txn *txn, struct slice key) { return txn_owns(txn, key, NULL); }

static bool keeps_all(const struct txn *txn, unsigned flags) {
    if (flags & TXN_LOOSE) return false;
    return txn->isolation == TXN_SERIALIZABLE || (flags & TXN_KEEP) != 0;
}

/* Behind a lock the newest versions were read. If one is newer than what was kept so far, that has
 * to be as true at the new moment. */
enum status txn_reconcile(struct txn *txn, unsigned flags, hlc_timestamp newest,
                          hlc_timestamp timestamp, struct error *error) {
    if (flags & TXN_LOOSE) return STATUS_OK;
    txn_log_version(txn, flags, newest);
    TRY(txn_history_note_read(txn, flags, timestamp, error));
    if (!keeps_all(txn, flags) && (flags & TXN_FOR_UPDATE) == 0) return STATUS_OK;
    if (newest > txn->unchanged_timestamp) return txn_refresh(txn, timestamp, error);
    /* A statement's moment can lie before its locks: the commit asks for what came between. */
    if (timestamp < txn->unchanged_timestamp) txn->unchanged_timestamp = timestamp;
    return STATUS_OK;
}

void txn_keep_keys(struct txn *txn, unsigned flags, const ProtobufCBinaryData *keys,
                   const Cairn__KvGetReply *reply) {
    if (txn->peeks || (flags & TXN_LOOSE)) return;
    bool all = keeps_all(txn, flags), locked = (flags & TXN_FOR_UPDATE) != 0;
    for (size_t i = 0; i < reply->n_values; i++) {
        struct slice key = rpc_slice(keys[i]);
        if (is_private(txn, key)) continue;
        bool found = reply->values[i]->found;
        if (found && (flags & TXN_WHILE_LOCKED) && txn_log_key(txn, flags, key, found)) continue;
        if (txn->isolation == TXN_SNAPSHOT && !(found && txn_ignores_version(txn, flags)))
            read_set_add_key(&txn->seen, key);
        if (txn_log_key(txn, flags, key, found)) continue;
        if (all || (locked && found)) read_set_add_key(&txn->reads, key);
    }
}

/* A page of a scan covers [start, end), and has these rows. With `all`, the commit makes sure of
 * the whole span, so that a row that appears counts as a change. Otherwise of the rows, if they
 * were `locked`. */
static void keep_page(struct read_set *reads, bool all, bool locked, struct slice start,
                      struct slice end, const Cairn__KvScanReply *page) {
    if (all) read_set_add_range(reads, start, end);
    for (size_t i = 0; i < page->n_rows && locked && !all; i++)
        read_set_add_key(reads, rpc_slice(page->rows[i]->key));
}

void txn_keep_piece(struct txn *txn, unsigned flags, struct slice start, struct slice end,
                    const Cairn__KvScanReply *reply) {
    if ((flags & TXN_LOOSE) || is_private(txn, start)) return;
    if (txn->isolation == TXN_SNAPSHOT) read_set_add_range(&txn->seen, start, end);
    if (txn_log_page(txn, flags, span_range(0, start, end), reply)) return;
    keep_page(&txn->reads, keeps_all(txn, flags), (flags & TXN_FOR_UPDATE) != 0, start, end, reply);
}

/* First committer wins. (What a serializable transaction writes unseen contradicts nobody.) */
void txn_keep_write(struct txn *txn, struct slice key) {
    if (txn->isolation == TXN_SNAPSHOT && !is_private(txn, key)) read_set_add_key(&txn->reads, key);
}
