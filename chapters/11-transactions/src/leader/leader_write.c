/* leader_write.c - the writes of a transaction become versions, in the batch of a commit or of a
 * DECIDE. The ring of recent writes hears of them, for the validation of those who come later. */
#include "leader_internal.h"
#include "txn_reserve_internal.h"

/* A commit of more keys makes the ring forget instead of flooding it. */
enum { MAX_REMEMBERED_KEYS = 1024 };
/* What a commit that frees space may write: of any keys, and of the catalog's descriptors. */
enum { MAX_NOTES_BYTES = 4096, MAX_CATALOG_BYTES = 4 * 1024 * 1024 };

bool leader_makes_room(const Cairn__TxnCommit *commit) {
    size_t deletions = 0, bytes = 0, catalog_bytes = 0;
    bool drops_storage = false;
    for (size_t i = 0; i < commit->n_writes; i++) {
        const Cairn__TxnWrite *write = commit->writes[i];
        struct slice key = rpc_slice(write->key);
        drops_storage |= write->value.len == 0 && slice_has_prefix(key, TXN_RESERVE_PREFIX);
        if (write->deleted) {
            deletions++;
            continue;
        }
        bytes += key.len + write->value.len;
        if (slice_has_prefix(key, TXN_CATALOG_PREFIX)) catalog_bytes += key.len + write->value.len;
    }
    if (drops_storage)
        return catalog_bytes <= MAX_CATALOG_BYTES && bytes - catalog_bytes <= MAX_NOTES_BYTES;
    return (deletions > 0 || commit->n_writes == 0) && bytes <= MAX_NOTES_BYTES;
}

static void take_back(struct evaluation *evaluation) {
    const struct leader_commands *commands = evaluation->command->context;
    recent_writes_retract(commands->recent, evaluation->term, evaluation_stamp(evaluation));
}

void leader_write_all(struct evaluation *evaluation, const Cairn__TxnCommit *commit,
                      hlc_timestamp timestamp) {
    struct leader_commands *commands = evaluation->command->context;
    bool remember = !evaluation->rehearsal;
    evaluation_stamps(evaluation, timestamp);
    leader_fences_raise(evaluation, commit, timestamp);
    if (remember)
        recent_writes_enter_term(commands->recent, evaluation->term, evaluation->applied_timestamp);
    if (remember) evaluation->refused = take_back;
    if (remember && commit->n_writes > MAX_REMEMBERED_KEYS)
        recent_writes_forget(commands->recent, timestamp);
    for (size_t i = 0; i < commit->n_writes; i++) {
        const Cairn__TxnWrite *write = commit->writes[i];
        struct slice key = rpc_slice(write->key);
        if (write->skip) continue;
        if (write->deleted)
            mvcc_write_delete(evaluation->batch, key, timestamp);
        else
            mvcc_write_put(evaluation->batch, key, timestamp, rpc_slice(write->value));
        if (remember && commit->n_writes <= MAX_REMEMBERED_KEYS)
            recent_writes_add(commands->recent, key, timestamp);
    }
}
