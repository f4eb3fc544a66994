/* txn_fence_internal.h - the parts of txn_fence.c that only the gateway's sources use. */
#ifndef CAIRN_TXN_FENCE_INTERNAL_H
#define CAIRN_TXN_FENCE_INTERNAL_H

#include "kv.pb-c.h"
#include "txn.h"
#include "txn_fence_lease.h"
#include "txn_split.h"

struct txn_fence {
    struct slice prefix; /* in the transaction's arena */
    hlc_timestamp since; /* the descriptor is known to be current up to this timestamp */
    uint64_t version;    /* of the descriptor that `since` refers to */
    bool asked;          /* the command in flight checks this fence */
    bool expected;       /* the running statement relies on this fence */
    struct txn_fence *next;
    struct txn_fence *next_open;   /* in txn_fence_index */
    struct txn_fence *children[2]; /* likewise */
    /* If not 0, earlier statements used older descriptors, and this is the `since` of the oldest.
     * The fences from there to `since` must spare the transaction. */
    hlc_timestamp kept_since;
    hlc_timestamp kept_until; /* all fences are known to spare it, up to this timestamp */
    /* If not 0, a statement has written while it saw two versions, so no fence spares the
     * transaction. This is the position among the writes at which that was noticed. */
    uint64_t mixed_at;
    struct txn_fence_lease lease;
};

/* A fence that the commit raises. */
struct txn_raised_fence {
    struct slice prefix;        /* in the transaction's arena */
    hlc_timestamp spares_since; /* see txn_raise_sparing_fence */
    uint64_t number;            /* its position among the transaction's writes */
    struct txn_raised_fence *older;
};

/* Forgets the fences that were raised, and the versions that were mixed, after the savepoint. */
void txn_fences_undo(struct txn *txn, txn_savepoint_id savepoint);
/* Adds the fences that the commit raises to its parts. */
void txn_split_raised_fences(const struct txn *txn, struct txn_parts *parts);

/* Keeps the cost of a read independent of how many tables the transaction has used. */
struct txn_fence_index {
    struct txn_fence *root; /* of a digital search tree on the hash of the prefix */
    struct txn_fence *open; /* a list that includes every fence not yet checked up to `open_at` */
    hlc_timestamp open_at;
    bool reads_pass;          /* txn_let_reads_pass */
    bool locks_pass;          /* txn_let_locks_pass */
    uint64_t leases_ended_ns; /* txn_manager_end_leases */
};

/* Both return the fences that a read of these keys must check, in the call's arena, and mark them
 * as `asked`. */
Cairn__KvFence **txn_fences_of_keys(struct txn *txn, const ProtobufCBinaryData *keys,
                                    size_t key_count, size_t *count);
Cairn__KvFence **txn_fences_of_span(struct txn *txn, struct slice start, struct slice end,
                                    size_t *count);
/* Sets `expected` of every fence to `again`, which is true if an earlier statement is being
 * continued. The commit still checks the fences of all written keys. */
void txn_fences_begin_statement(struct txn *txn, bool again);
/* Adds to the commit's parts the fences that cover their keys, except those already checked up to
 * `until`. */
void txn_split_fences(struct txn *txn, struct txn_parts *parts, hlc_timestamp until);
/* Records that the fences marked as `asked` were not raised up to `until`. */
void txn_fences_held(struct txn *txn, hlc_timestamp until);
/* A locking read has found this version of the key, which the statement may replace. CONFLICT if a
 * newer descriptor than the statement's was in use by then, unless txn_let_locks_pass applies. May
 * suspend. */
enum status txn_fences_cover(struct txn *txn, unsigned flags, struct slice key,
                             hlc_timestamp version, struct error *error) MUST_CHECK;
/* Records that a fence was raised (txn_is_outdated). Sets `error` and returns CONFLICT. */
enum status txn_outdated(struct txn *txn, struct error *error);

#endif
