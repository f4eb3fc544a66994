/* txn.c - a transaction's life on its gateway: begin, buffered writes, savepoints, end.
 *
 * Reads are in txn_read.c and txn_scan.c, commit is in txn_commit.c. */
#include "txn.h"

#include <assert.h>

#include "co.h"
#include "leader_commands.h"
#include "mem.h"
#include "rpc.h"
#include "txn_internal.h"

void txn_fill_id(Cairn__TxnId *out, struct txn_id id) {
    cairn__txn_id__init(out);
    out->begin = id.begin;
    out->random = id.random;
}

/* ---- begin and end -------------------------------------------------------------------------- */

struct txn *txn_begin(struct txn_manager *manager, const struct request *request) {
    struct txn *txn = MEM_NEW(struct txn);
    txn->manager = manager;
    txn->id.begin = manager->options.tickets->known;
    txn->id.random = prng_u64(&manager->prng);
    txn->request = *request;
    arena_init_from(&txn->arena, &manager->blocks);
    arena_init_from(&txn->call_arena, &manager->blocks);
    read_set_init(&txn->reads);
    read_set_init(&txn->seen);
    write_set_init(&txn->writes, prng_u64(&manager->prng), TXN_MAX_BUFFERED_BYTES);
    txn->next = manager->first;
    if (manager->first != NULL) manager->first->prev = txn;
    manager->first = txn;
    manager->count++;
    counter_add(manager->begun, 1);
    return txn;
}

void txn_set_request(struct txn *txn, const struct request *request) { txn->request = *request; }

void txn_rollback(struct txn *txn) {
    assert(!txn->busy);
    txn_give_up_locks(txn);
    if (txn->finished) return;
    txn->finished = true;
    static const struct error over = {.status = STATUS_INVALID,
                                      .message = "the transaction is over"};
    if (txn->death.status == STATUS_OK) txn->death = over;
}

void txn_free(struct txn *txn) {
    if (txn == NULL) return;
    assert(txn->cursors == 0);
    txn_rollback(txn);
    if (txn->prev != NULL)
        txn->prev->next = txn->next;
    else
        txn->manager->first = txn->next;
    if (txn->next != NULL) txn->next->prev = txn->prev;
    txn->manager->count--;
    read_set_deinit(&txn->reads);
    read_set_deinit(&txn->seen);
    txn_firm_rows_deinit(&txn->lock_log.firm);
    txn_log_truncate(&txn->lock_log, 0);
    txn_withdraw_exclusions(&txn->lock_log, 0);
    txn_withdraw_claims(txn, 0);
    txn_candidates_detach(txn);
    mem_free(txn->lock_log.entries);
    txn_buffer_free(txn);
    arena_deinit(&txn->arena);
    arena_deinit(&txn->call_arena);
    buf_deinit(&txn->payload);
    buf_deinit(&txn->reply);
    mem_free(txn);
}

/* ---- for the calls that suspend ------------------------------------------------------------- */

static enum status check_alive(const struct txn *txn, struct error *error) {
    if (txn->death.status == STATUS_OK) return STATUS_OK;
    if (error != NULL) *error = txn->death;
    return txn->death.status;
}

enum status txn_enter(struct txn *txn, struct error *error) {
    assert(!txn->busy);
    TRY(check_alive(txn, error));
    enum status status = request_check(&txn->request, env_now_ns(txn->manager->options.env));
    if (status != STATUS_OK) return error_set(error, status, "%s", status_text(status));
    txn->busy = true;
    return STATUS_OK;
}

enum status txn_leave(struct txn *txn, enum status status) {
    txn->busy = false;
    return status;
}

static bool may_resume(const struct txn *txn) {
    return txn->is_outdated && !txn->finished && txn->isolation == TXN_READ_COMMITTED &&
           txn->lock_log.enabled;
}

bool txn_resume_outdated(struct txn *txn) {
    if (!may_resume(txn)) return false;
    txn->is_outdated = false;
    txn->death.status = STATUS_OK;
    for (struct txn_fence *fence = txn->fences; fence != NULL; fence = fence->next)
        fence->asked = false;
    return true;
}

enum status txn_die(struct txn *txn, struct error *error, enum status status, const char *reason) {
    error_set(&txn->death, status, "%s", reason);
    if (txn->is_outdated && status == STATUS_CONFLICT) txn->death.cause = CAUSE_SCHEMA_CHANGED;
    if (error != NULL) *error = txn->death;
    counter_add(txn->manager->dead, 1);
    if (!may_resume(txn)) txn_give_up_locks(txn);
    return status;
}

static enum status refuse_historical(struct error *error) {
    return error_set(error, STATUS_UNSUPPORTED,
                     "a historical transaction cannot write or lock rows");
}

enum status txn_call(struct txn *txn, uint32_t command, struct slice key,
                     const ProtobufCMessage *message, const ProtobufCMessageDescriptor *reply_type,
                     struct arena *arena, ProtobufCMessage **reply, struct error *error) {
    if (txn->history.fixed &&
        (command == TXN_LOCK_GET || command == TXN_LOCK_SCAN || command == TXN_LOCK_FREE))
        return refuse_historical(error);
    if (co_should_yield()) txn_let_others_run(); /* a range on this node answers without a wait */
    buf_clear(&txn->payload);
    rpc_pack(&txn->payload, message);
    struct error cause;
    struct kv_call call = {.command = command,
                           .key = key,
                           .payload = buf_slice(&txn->payload),
                           .idempotent = true,
                           .follower_read = txn_reads_from_followers(txn, command),
                           .memory = &txn->manager->replies,
                           .is_abandonable = command == MVCC_SCAN,
                           .request = txn->request};
    bool locks = command == TXN_LOCK_GET || command == TXN_LOCK_SCAN;
    enum status status = locks ? txn_await_locks(txn, &call, &cause)
                               : kv_await(txn->manager->options.kv, &call, &txn->reply, &cause);
    if (status == STATUS_OUTDATED) status = txn_outdated(txn, &cause);
    if (status == STATUS_CONFLICT) return txn_die(txn, error, status, cause.message);
    if (status != STATUS_OK && error != NULL) *error = cause;
    if (status != STATUS_OK) return status;
    *reply = rpc_unpack(reply_type, buf_slice(&txn->reply), arena);
    if (txn->reply.capacity > BUDGET_BLOCK_MAX_BYTES) buf_deinit(&txn->reply);
    if (*reply == NULL) return error_set(error, STATUS_INVALID, "the leader's answer is malformed");
    return STATUS_OK;
}

/* ---- writes --------------------------------------------------------------------------------- */

static enum status check_write(const struct txn *txn, struct slice key, struct slice value,
                               struct error *error) {
    TRY(check_alive(txn, error));
    if (txn->history.fixed) return refuse_historical(error);
    if (key.len == 0) return error_set(error, STATUS_INVALID, "a key may not be empty");
    if (key.len > TXN_MAX_KEY_BYTES)
        return error_set(error, STATUS_TOO_LARGE, "a key of %zu bytes; the limit is %d", key.len,
                         TXN_MAX_KEY_BYTES);
    if (value.len > TXN_MAX_VALUE_BYTES)
        return error_set(error, STATUS_TOO_LARGE, "a value of %zu bytes; the limit is %d",
                         value.len, TXN_MAX_VALUE_BYTES);
    return STATUS_OK;
}

enum status txn_put(struct txn *txn, struct slice key, struct slice value, struct error *error) {
    TRY(check_write(txn, key, value, error));
    txn_keep_write(txn, key);
    return write_set_add(&txn->writes, key, value, false, false, error);
}

enum status txn_delete(struct txn *txn, struct slice key, struct error *error) {
    TRY(check_write(txn, key, SLICE_EMPTY, error));
    txn_keep_write(txn, key);
    return write_set_add(&txn->writes, key, SLICE_EMPTY, true, false, error);
}

static enum status key_exists(struct error *error) {
    return error_set(error, STATUS_EXISTS, "the key exists already");
}

enum status txn_put_absent(struct txn *txn, struct slice key, struct slice value, unsigned flags,
                           struct error *error) {
    TRY(check_write(txn, key, value, error));
    const struct write_version *own = write_set_find(&txn->writes, key, UINT64_MAX);
    if (own != NULL && !own->deleted) return key_exists(error);
    /* A serializable commit validates that read, and need not look for the key again. Reads of
     * keys that the transaction owns are not validated. */
    bool is_among_reads =
        (flags & TXN_WAS_MISSING) && txn->isolation == TXN_SERIALIZABLE && !txn->owned;
    bool check_at_commit = own == NULL && !is_among_reads;
    if (own == NULL && (flags & TXN_IMMEDIATE)) {
        struct buf existing = BUF_INIT;
        enum status status = txn_get(txn, key, TXN_KEEP, &existing, error);
        buf_deinit(&existing);
        if (status == STATUS_OK) return key_exists(error);
        if (status != STATUS_NOT_FOUND) return status;
        check_at_commit = false; /* it is among the reads now */
    }
    TRY(write_set_add(&txn->writes, key, value, false, check_at_commit, error));
    if (own == NULL) write_set_mark_inserted(&txn->writes);
    return STATUS_OK;
}

txn_savepoint_id txn_savepoint(struct txn *txn) { return write_set_mark(&txn->writes); }

void txn_rollback_to(struct txn *txn, txn_savepoint_id savepoint) {
    txn_fences_undo(txn, savepoint);
    txn_buffer_undo(txn, savepoint);
}

/* ---- looking -------------------------------------------------------------------------------- */

struct slice txn_failed_key(const struct txn *txn) {
    return txn->failed_key;
}
struct slice txn_failed_value(const struct txn *txn) {
    const struct write_version *own = write_set_find(&txn->writes, txn->failed_key, UINT64_MAX);
    return own ? write_version_value(own) : SLICE_EMPTY;
}
hlc_timestamp txn_read_timestamp(const struct txn *txn) { return txn->read_timestamp; }
hlc_timestamp txn_commit_timestamp(const struct txn *txn) { return txn->commit_timestamp; }
bool txn_has_writes(const struct txn *txn) {
    return !write_set_empty(&txn->writes) || txn->raised != NULL;
}
enum status txn_state(const struct txn *txn) { return txn->death.status; }
