/* leader_locks.c - lock modes, partial release and the list of a range's locks. */
#include "leader_internal.h"

enum { LISTED_LOCKS_MAX = 10000, LISTED_KEY_BYTES_MAX = 256 };

/* ---- modes ----------------------------------------------------------------------------------- */

enum status leader_check_lock_options(const Cairn__TxnLockOptions *options, struct error *error) {
    if (!options || (options->mode <= LOCK_KEY_WRITE && options->absent_mode <= LOCK_KEY_WRITE))
        return STATUS_OK;
    return error_set(error, STATUS_INVALID, "unknown lock mode");
}

struct lock_request leader_lock_request(const Cairn__TxnId *id,
                                        const Cairn__TxnLockOptions *options) {
    if (!options) return (struct lock_request){leader_txn_id(id), LOCK_UPDATE, 0};
    return (struct lock_request){leader_txn_id(id), (enum lock_mode)options->mode, options->number};
}

void leader_unlock_key(struct evaluation *evaluation, struct lock_request request, struct slice key,
                       const enum lock_mode *keep) {
    if (evaluation->rehearsal) return;
    struct lock_selection selection = {request.txn, request.number, request.number};
    lock_table_unlock_key(evaluation_locks(evaluation), selection, key, keep,
                          evaluation_now_ns(evaluation));
}

static bool lock_key(struct evaluation *evaluation, const Cairn__TxnLockGet *request,
                     struct slice key, bool exists) {
    struct lock_request lock = leader_lock_request(request->id, request->options);
    if (!request->options) return evaluation_request_lock(evaluation, lock, key, true);
    if (!exists) lock.mode = (enum lock_mode)request->options->absent_mode;
    if (!exists && lock.mode == LOCK_KEY_WRITE) lock.mode = LOCK_RESERVE;
    /* The key may have been inserted or deleted while an earlier evaluation waited for it. */
    leader_unlock_key(evaluation, lock, key, &lock.mode);
    bool granted = (!exists && lock.mode == LOCK_CHECK) ||
                   evaluation_request_lock(evaluation, lock, key, true);
    if (lock.mode == LOCK_CHECK) leader_unlock_key(evaluation, lock, key, NULL);
    return granted;
}

bool leader_lock_keys(struct evaluation *evaluation, const Cairn__TxnLockGet *request,
                      const Cairn__KvGetReply *found) {
    bool granted = true;
    for (size_t i = 0; i < request->get->n_keys; i++)
        granted &= lock_key(evaluation, request, rpc_slice(request->get->keys[i]),
                            found->values[i]->found);
    return granted;
}

bool leader_must_yield(struct evaluation *evaluation, const Cairn__TxnCommit *part,
                       Cairn__TxnCommitReply *reply) {
    if (!part->yields || evaluation->rehearsal) return false;
    struct lock_request check = {leader_txn_id(part->id), LOCK_CHECK, 0};
    for (size_t i = 0; i < part->n_writes; i++) {
        const Cairn__TxnWrite *write = part->writes[i];
        if (!write->must_be_absent ||
            !lock_table_conflicts(evaluation_locks(evaluation), check, rpc_slice(write->key)))
            continue;
        reply->outcome = CAIRN__TXN_OUTCOME__TXN_CROWDED;
        reply->key = write->key;
        return true;
    }
    return false;
}

/* ---- TXN_UNLOCK and TXN_LOCKS ---------------------------------------------------------------- */

/* These commands declare no spans, so they check the range's boundaries themselves. */
static enum status begin_reply(const struct evaluation *evaluation, ProtobufCBinaryData start,
                               Cairn__TxnLocksReply *reply, struct error *error) {
    const struct leader_commands *commands = evaluation->command->context;
    struct span range = store_span(commands->mvcc->store);
    cairn__txn_locks_reply__init(reply);
    reply->end = rpc_bytes(range.end);
    if (span_contains(&range, rpc_slice(start))) return STATUS_OK;
    return error_set(error, STATUS_WRONG_RANGE, "the locks belong to another range");
}

enum status leader_unlock_declare(struct evaluation *evaluation, struct error *error) {
    TRY(leader_decode(evaluation, &cairn__txn_unlock__descriptor, error));
    const Cairn__TxnUnlock *unlock = evaluation->decoded;
    return unlock->id ? STATUS_OK : error_set(error, STATUS_INVALID, "an unlock without an id");
}

enum status leader_unlock_evaluate(struct evaluation *evaluation, struct error *error) {
    const Cairn__TxnUnlock *unlock = evaluation->decoded;
    struct lock_selection selection = {leader_txn_id(unlock->id), unlock->first, unlock->last};
    struct lock_table *table = evaluation_locks(evaluation);
    uint64_t now_ns = evaluation_now_ns(evaluation);
    Cairn__TxnLocksReply reply;
    TRY(begin_reply(evaluation, unlock->start, &reply, error));
    if (unlock->n_keys == 0) lock_table_unlock(table, selection, now_ns);
    for (size_t i = 0; i < unlock->n_keys; i++)
        lock_table_unlock_key(table, selection, rpc_slice(unlock->keys[i]), NULL, now_ns);
    rpc_pack(evaluation->reply, &reply.base);
    return STATUS_OK;
}

enum status leader_locks_declare(struct evaluation *evaluation, struct error *error) {
    return leader_decode(evaluation, &cairn__txn_locks__descriptor, error);
}

static Cairn__TxnId *id_message(struct txn_id id, struct arena *arena) {
    Cairn__TxnId *message = ARENA_NEW(arena, Cairn__TxnId);
    cairn__txn_id__init(message);
    message->begin = id.begin;
    message->random = id.random;
    return message;
}

static Cairn__TxnLockInfo *lock_message(const struct lock_info *lock, struct arena *arena) {
    Cairn__TxnLockInfo *message = ARENA_NEW(arena, Cairn__TxnLockInfo);
    cairn__txn_lock_info__init(message);
    message->id = id_message(lock->txn, arena);
    if (txn_id_is_set(lock->blocker)) message->blocker = id_message(lock->blocker, arena);
    message->mode = lock->mode == LOCK_RESERVE ? LOCK_KEY_WRITE : lock->mode;
    message->key = rpc_bytes(lock->key);
    if (message->key.len > LISTED_KEY_BYTES_MAX) message->key.len = LISTED_KEY_BYTES_MAX;
    return message;
}

enum status leader_locks_evaluate(struct evaluation *evaluation, struct error *error) {
    const Cairn__TxnLocks *request = evaluation->decoded;
    const struct lock_table *table = evaluation_locks(evaluation);
    Cairn__TxnLocksReply reply;
    TRY(begin_reply(evaluation, request->start, &reply, error));
    size_t count = lock_table_waiters(table) + (request->waits_only ? 0 : lock_table_locks(table));
    if (count > LISTED_LOCKS_MAX) count = LISTED_LOCKS_MAX;
    struct lock_info *locks = ARENA_ARRAY(evaluation->arena, struct lock_info, count);
    reply.locks = ARENA_ARRAY(evaluation->arena, Cairn__TxnLockInfo *, count);
    reply.n_locks = lock_table_list(table, locks, count);
    for (size_t i = 0; i < reply.n_locks; i++)
        reply.locks[i] = lock_message(&locks[i], evaluation->arena);
    rpc_pack(evaluation->reply, &reply.base);
    return STATUS_OK;
}
