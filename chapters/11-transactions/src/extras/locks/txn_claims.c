/* txn_claims.c - see the header. */
#include "txn_claims.h"

#include <utlist.h>

#include "key_hull.h"
#include "leader_commands.h"
#include "mem.h"
#include "mvcc_commands.h"
#include "rpc.h"
#include "txn_internal.h"

struct txn_claim {
    struct key_hull keys;
    struct buf range_start, range_end; /* as they were known at the first request */
    uint64_t number;                   /* of that request */
    uint64_t receipt;                  /* as its reply named it; 0 below feature level 10 */
    struct txn_claim *next;            /* an older one */
};

void txn_manager_set_features(struct txn_manager *manager, const struct feature_gate *features) {
    manager->features = features;
}

/* ---- recording ------------------------------------------------------------------------------- */

static bool locks_rows(const struct txn *txn, unsigned flags) {
    return txn->lock_log.enabled && (flags & TXN_MODE_MASK) && txn_mode_of(flags) != LOCK_CHECK;
}

static bool is_in_group(const struct txn_claim *claim, struct slice key) {
    return slice_equal(key_group(buf_slice(&claim->keys.start)), key_group(key));
}

/* A claim grows only within one range and one receipt, or no leader would have a receipt for all of
 * it. The bounds alone do not tell: a split and a merge restore them, and the gateway may have
 * heard of neither. */
static struct txn_claim *claim_for(struct txn *txn, uint64_t receipt, struct slice key) {
    struct kv_range range = kv_locate(txn->manager->options.kv, key, false);
    for (struct txn_claim *claim = txn->claims; claim; claim = claim->next)
        if (claim->receipt == receipt && slice_equal(buf_slice(&claim->range_start), range.start) &&
            slice_equal(buf_slice(&claim->range_end), range.end) && is_in_group(claim, key))
            return claim;
    struct txn_claim *claim = MEM_NEW(struct txn_claim);
    buf_append_slice(&claim->range_start, range.start);
    buf_append_slice(&claim->range_end, range.end);
    claim->number = txn->lock_log.requests;
    claim->receipt = receipt;
    LL_PREPEND(txn->claims, claim);
    return claim;
}

/* LOCK_KEY_WRITE is for keys that are written, whose locks are never released early. */
static bool is_firm(unsigned flags) {
    return !(flags & TXN_TENTATIVE) && txn_mode_of(flags) != LOCK_KEY_WRITE;
}

static void add_firm(struct txn *txn, struct span span) {
    txn_firm_rows_add(&txn->lock_log.firm, txn->lock_log.requests, span);
}

/* `claim`: of the reply's previous key, or NULL. */
static struct txn_claim *claim_key(struct txn *txn, uint64_t receipt, struct txn_claim *claim,
                                   struct slice key) {
    if (!claim || !is_in_group(claim, key)) claim = claim_for(txn, receipt, key);
    key_hull_add(&claim->keys, key);
    return claim;
}

void txn_claim_keys(struct txn *txn, unsigned flags, const ProtobufCBinaryData *keys,
                    const Cairn__KvGetReply *reply) {
    if (!locks_rows(txn, flags)) return;
    struct txn_claim *claim = NULL;
    for (size_t i = 0; i < reply->n_values; i++) {
        if (!reply->values[i]->found) continue;
        claim = claim_key(txn, reply->receipt, claim, rpc_slice(keys[i]));
        if (is_firm(flags)) add_firm(txn, span_point(0, rpc_slice(keys[i])));
    }
}

void txn_claim_page(struct txn *txn, unsigned flags, const Cairn__KvScanReply *page) {
    if (!locks_rows(txn, flags)) return;
    struct txn_claim *claim = NULL;
    for (size_t i = 0; i < page->n_rows; i++)
        claim = claim_key(txn, page->receipt, claim, rpc_slice(page->rows[i]->key));
    if (!is_firm(flags) || page->n_rows == 0) return;
    struct slice first = rpc_slice(page->rows[0]->key);
    struct slice last = rpc_slice(page->rows[page->n_rows - 1]->key);
    bool is_reverse = slice_compare(last, first) < 0;
    struct slice end = mvcc_resume_key(&txn->call_arena, false, is_reverse ? first : last);
    add_firm(txn, span_range(0, is_reverse ? last : first, end));
}

void txn_withdraw_claims(struct txn *txn, uint64_t requests) {
    while (txn->claims && txn->claims->number > requests) {
        struct txn_claim *claim = txn->claims;
        LL_DELETE(txn->claims, claim);
        key_hull_deinit(&claim->keys);
        buf_deinit(&claim->range_start);
        buf_deinit(&claim->range_end);
        mem_free(claim);
    }
}

/* ---- committing ------------------------------------------------------------------------------ */

void txn_split_claims(const struct txn *txn, struct slice from, struct txn_parts *parts) {
    if (!feature_enabled(txn->manager->features, FEATURE_LEVEL_9)) return;
    for (const struct txn_claim *claim = txn->claims; claim; claim = claim->next) {
        struct slice start = buf_slice(&claim->keys.start), end = buf_slice(&claim->keys.end);
        if (slice_compare(end, from) <= 0) continue;
        Cairn__TxnSpan span = CAIRN__TXN_SPAN__INIT;
        span.start = rpc_bytes(slice_compare(start, from) < 0 ? from : start);
        span.end = rpc_bytes(end);
        txn_parts_add_claim(parts, &span, claim->number);
    }
}

static enum status release_part(struct txn *txn, const struct txn_part *part, struct error *error) {
    Cairn__TxnId id;
    Cairn__TxnRelease release = CAIRN__TXN_RELEASE__INIT;
    ProtobufCMessage *reply;
    txn_fill_id(&id, txn->id);
    release.id = &id;
    release.claims = part->claims;
    release.n_claims = part->n_claims;
    release.fences = part->fences;
    release.n_fences = part->n_fences;
    return txn_call(txn, TXN_RELEASE, part->first, &release.base, &cairn__txn_release__descriptor,
                    &txn->call_arena, &reply, error);
}

/* In the order of keys, and *from follows: a range that has released cannot be asked again. */
static enum status release_from(struct txn *txn, struct slice *from, struct error *error) {
    struct txn_parts parts;
    txn_parts_init(&parts, txn->manager->options.kv, &txn->writes, &txn->call_arena);
    txn_split_claims(txn, *from, &parts);
    txn_split_fences(txn, &parts, HLC_MAX); /* a rewritten table has its rows under other keys */
    for (size_t i = 0; i < parts.count; i++) {
        const struct txn_part *part = &parts.parts[parts.by_start[i]];
        TRY(release_part(txn, part, error));
        *from = part->end;
    }
    txn_forget_released(txn, &parts);
    return STATUS_OK;
}

enum status txn_commit_claims(struct txn *txn, struct error *error) {
    if (!txn->claims) return STATUS_OK;
    arena_reset(&txn->call_arena);
    struct slice from = SLICE_EMPTY;
    unsigned times = 0;
    enum status status;
    while ((status = release_from(txn, &from, error)) == STATUS_WRONG_RANGE)
        TRY(txn_follow_borders(txn, &times, error));
    return status;
}
