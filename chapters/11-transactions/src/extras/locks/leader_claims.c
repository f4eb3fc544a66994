/* leader_claims.c - see the header. */
#include "leader_claims.h"

#include "leader_internal.h"
#include "lock_span.h"
#include "store_held.h"
#include "store_quiesce.h"

static bool has_receipts(const struct lock_table *table, const Cairn__TxnId *id,
                         Cairn__TxnClaim *const *claims, size_t count) {
    for (size_t i = 0; i < count; i++)
        if (!lock_table_has_receipt(table, leader_txn_id(id), claims[i]->number,
                                    rpc_slice(claims[i]->start), rpc_slice(claims[i]->end)))
            return false;
    return true;
}

/* ---- granting -------------------------------------------------------------------------------- */

static bool claims_any(const Cairn__TxnCommit *part, const struct slice *rows, size_t count) {
    for (size_t c = 0; c < part->n_claims; c++) {
        const Cairn__TxnClaim *claim = part->claims[c];
        struct span span = span_range(0, rpc_slice(claim->start), rpc_slice(claim->end));
        for (size_t i = 0; i < count; i++)
            if (span_contains(&span, rows[i])) return true;
    }
    return false;
}

struct grant {
    const struct lock_table *table;
    const struct slice *rows;
    size_t count;
};

static bool has_lost_one(const void *memo, bool is_decided, const void *arg) {
    const Cairn__TxnCommit *part = ((const struct leader_prepared *)memo)->part;
    const struct grant *grant = arg;
    return !is_decided && claims_any(part, grant->rows, grant->count) &&
           !has_receipts(grant->table, part->id, part->claims, part->n_claims);
}

static enum status give_receipts(struct evaluation *evaluation, const Cairn__TxnId *id,
                                 const Cairn__TxnLockOptions *options, const struct slice *rows,
                                 size_t count, uint64_t *receipt, struct error *error) {
    struct lock_request request = leader_lock_request(id, options);
    if (!options || count == 0 || evaluation->rehearsal || request.number == 0 ||
        request.mode == LOCK_CHECK)
        return STATUS_OK;
    struct lock_table *table = evaluation_locks(evaluation);
    const struct store *store = evaluation_store(evaluation);
    struct grant grant = {table, rows, count};
    /* A filtered scan may have locked none of its rows, but a receipt delays a transfer too. */
    if (store_delays_lock(store, request))
        return error_set(error, STATUS_NOT_LEADER, "the range is about to change its leader");
    if (store_held_any(store, has_lost_one, &grant))
        return error_set(error, STATUS_NOT_LEADER, "a prepared transaction claims the row");
    uint64_t now_ns = evaluation_now_ns(evaluation);
    for (size_t i = 0; i < count; i++) {
        uint64_t number =
            lock_table_give_receipt(table, request, rows[i], store_span(store).end, now_ns);
        if (options->wants_receipt && number > *receipt) *receipt = number;
    }
    return STATUS_OK;
}

enum status leader_give_key_receipts(struct evaluation *evaluation, const Cairn__TxnId *id,
                                     const Cairn__TxnLockOptions *options, const Cairn__KvGet *get,
                                     Cairn__KvGetReply *reply, struct error *error) {
    struct slice *rows = ARENA_ARRAY(evaluation->arena, struct slice, get->n_keys);
    size_t count = 0;
    for (size_t i = 0; i < get->n_keys; i++)
        if (reply->values[i]->found) rows[count++] = rpc_slice(get->keys[i]);
    return give_receipts(evaluation, id, options, rows, count, &reply->receipt, error);
}

enum status leader_give_page_receipts(struct evaluation *evaluation, const Cairn__TxnId *id,
                                      const Cairn__TxnLockOptions *options,
                                      Cairn__KvScanReply *page, struct error *error) {
    struct slice *rows = ARENA_ARRAY(evaluation->arena, struct slice, page->n_rows);
    for (size_t i = 0; i < page->n_rows; i++)
        rows[i] = rpc_slice(page->rows[i]->key);
    return give_receipts(evaluation, id, options, rows, page->n_rows, &page->receipt, error);
}

/* ---- skipping -------------------------------------------------------------------------------- */

static bool belongs_to(const void *memo, bool is_decided, const void *holder) {
    (void)is_decided;
    const Cairn__TxnCommit *part = ((const struct leader_prepared *)memo)->part;
    return txn_id_equal(leader_txn_id(part->id), *(const struct txn_id *)holder);
}

enum status leader_check_skip(struct evaluation *evaluation, struct lock_request request,
                              struct slice key, struct error *error) {
    const struct store *store = evaluation_store(evaluation);
    if (evaluation->rehearsal || store_status(store).undecided == 0) return STATUS_OK;
    struct txn_id holder =
        lock_table_conflicting_holder(evaluation_locks(evaluation), request, key);
    if (!store_held_any(store, belongs_to, &holder)) return STATUS_OK;
    return error_set(error, STATUS_NOT_LEADER, "the row's holder is committing");
}

/* ---- checking -------------------------------------------------------------------------------- */

/* Claims take no latches: they would make a commit wait for the writers of rows in between. */
enum status leader_check_claims(struct evaluation *evaluation, const Cairn__TxnId *id,
                                Cairn__TxnClaim *const *claims, size_t count, bool *held,
                                struct error *error) {
    *held = true;
    if (count == 0 || evaluation->rehearsal) return STATUS_OK;
    struct span range = store_span(evaluation_store(evaluation));
    for (size_t i = 0; i < count; i++)
        if (!span_contains(&range, rpc_slice(claims[i]->start)) ||
            (range.end.len > 0 && slice_compare(rpc_slice(claims[i]->end), range.end) > 0))
            return error_set(error, STATUS_WRONG_RANGE, "the locks belong to another range");
    *held = has_receipts(evaluation_locks(evaluation), id, claims, count);
    return STATUS_OK;
}
