/* leader_commands.h - the leader's side of transactions: commit, locking reads, refresh, records.
 *
 *   TXN_COMMIT     TxnCommit   -> TxnCommitReply   validate, then write everything at one timestamp
 *   TXN_LOCK_GET   TxnLockGet  -> KvGetReply       lock some keys, then read their newest versions
 *   TXN_LOCK_SCAN  TxnLockScan -> KvScanReply      the same for the rows of a page
 *   TXN_LOCK_FREE  TxnLockFree -> TxnLockFreeReply the same for keys that nobody has locked
 *   TXN_REFRESH    TxnRefresh  -> TxnRefreshReply  did these spans change between two moments?
 *   TXN_HEARTBEAT  TxnIds      -> TxnIds           they are alive: their locks stay
 *   TXN_RELEASE    TxnRelease  -> TxnRelease       it is over: its locks go
 *   TXN_UNLOCK     TxnUnlock   -> TxnLocksReply    release some of its locks
 *   TXN_LOCKS      TxnLocks    -> TxnLocksReply    list holders and waiters
 *   TXN_WAITS      TxnWait     -> TxnEmptyReply    a holder of locks here waits in another range
 *   TXN_CHASE      TxnChase    -> TxnChase         whom does it wait for, and where does that wait?
 *   TXN_COLLECT    TxnCollect  -> TxnEmptyReply    forget the records of old commits
 *
 * and, for transactions over several ranges (leader_prepare.c):
 *
 *   TXN_PREPARE    TxnCommit   -> TxnCommitReply   validate, and keep the latches until DECIDE
 *   TXN_DECIDE     TxnDecide   -> TxnEmptyReply    write all at the common timestamp, or nothing
 *   TXN_PROBE      TxnProbe    -> TxnCommitReply   what became of it here? If unknown, refuse it
 *   TXN_UNDECIDED  TxnUndecided -> TxnUndecidedReply   who is prepared and not decided?
 *   TXN_HORIZON    TxnHorizon  -> TxnCommitReply   nobody here will ask for ids that began before
 *
 * Invariants
 *  1. A commit takes effect at most once, however often it is sent: its record is looked up under
 *     the latch of its id, and a commit whose record may have been collected is refused.
 *  2. At its commit timestamp nothing that it read has changed since it was read.
 *  3. A PREPARE waits for younger transactions only, and a DECIDE for nobody. So ranges never wait
 *     for each other in a circle.
 *
 * Loop only. */
#ifndef CAIRN_LEADER_COMMANDS_H
#define CAIRN_LEADER_COMMANDS_H

#include "command_ids.h"
#include "kv.h"
#include "mvcc_commands.h"

/* Of commit ids, by when they began. */
struct leader_floor {
    hlc_timestamp refused;   /* below it no commit and no PREPARE is accepted any more */
    hlc_timestamp forgotten; /* below it records may be gone */
};

/* What the commands keep in memory. Embedded in its owner, who keeps it as long as the store. */
struct leader_commands {
    struct command table[17];
    struct mvcc_store *mvcc;
    struct recent_writes *recent; /* its */
    struct leader_floor floor;    /* of `floor_term` */
    uint64_t floor_term;
    /* How far the collector lets it rise; no message can ask for more. */
    hlc_timestamp floor_allowed;
    hlc_timestamp horizon; /* no range asks for ids that began below it, as far as is known here */
    bool horizon_wanted;   /* of the first range: someone has asked for it since the last tick */
    struct leader_resolver *resolver; /* NULL: nobody finishes what nobody decides */
    struct leader_budget *budget;     /* the node's (leader_budget.h); may be NULL */
    const struct feature_gate *features; /* feature_level.h; likewise */
    struct counter *recognised, *validated_in_memory, *resolved;
};

/* Adds them to a store on versions. */
void leader_commands_register(struct leader_commands *commands, struct mvcc_store *mvcc,
                              struct metrics *metrics);

/* ---- transactions that nobody decides ------------------------------------------------------- */

/* Looks for them while this node leads, and finishes them. */
struct leader_resolver;
struct leader_resolver *leader_resolver_new(struct env *env, struct leader_commands *commands,
                                            struct kv *kv);
/* Before the kv is freed. NULL is fine. */
void leader_resolver_free(struct leader_resolver *resolver);

/* ---- collection of records ------------------------------------------------------------------ */

/* While this node leads and the range has records: those older than ten minutes go once no range
 * has to ask for them. A range without records sends nothing and proposes nothing by itself. */
struct leader_collector;
struct leader_collector *leader_collector_new(struct env *env, struct leader_commands *commands,
                                              struct kv *kv);
/* Before the store is freed; one under way is answered when the store is, or earlier. */
void leader_collector_free(struct leader_collector *collector);

/* A range may hold several parts of one commit. Each is latched, prepared and decided under an id
 * of its own, which begins when the commit's does. */
struct txn_id leader_part_id(struct txn_id commit_id, struct slice participant);

#endif
