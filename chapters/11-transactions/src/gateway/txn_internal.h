/* txn_internal.h - what the gateway-side sources of this chapter share. For no one else. */
#ifndef CAIRN_TXN_INTERNAL_H
#define CAIRN_TXN_INTERNAL_H

#include "kv.pb-c.h"
#include "lock_table.h"
#include "prng.h"
#include "read_set.h"
#include "txn.h"
#include "txn.pb-c.h"
#include "txn_round.h"
#include "txn_split.h"
#include "write_set.h"

/* From extras/, which no lesson teaches. */
#include "txn_candidates.h"
#include "txn_claims.h"
#include "txn_deadlock.h"
#include "txn_fence_internal.h"
#include "txn_filter.h"
#include "txn_history.h"
#include "txn_late_read.h"
#include "txn_lock_log.h"
#include "txn_locks_internal.h"
#include "txn_predicate.h"
#include "txn_snapshot.h"

struct txn_patience;

struct txn_manager {
    struct txn_manager_options options;
    /* txn_keep_asking. The tests of the coordinator replace it, because it needs a later lesson. */
    enum txn_fate (*keep_asking)(struct txn *txn, struct txn_id commit_id,
                                 const struct slice *participants, size_t count,
                                 struct txn_patience *patience, hlc_timestamp *timestamp);
    struct prng prng;
    /* without a limit: it keeps the arenas' blocks for the next transaction */
    struct budget blocks;
    struct budget replies; /* those that wait for their coroutine, and the pages of cursors */
    struct txn *first;     /* all transactions */
    size_t count;
    struct env_timer heartbeat, deadlock_search;
    uint64_t lock_timed_out_ns, locks_congested_until_ns; /* txn_deadlock.c */
    struct notice *notices;                               /* under way */
    struct retired_buffer *retired;                       /* txn_buffer_free */
    size_t ahead_bytes;                                   /* of all cursors (txn_ahead.h) */
    struct counter *begun, *refreshed, *dead, *retried, *unknown, *deadlocks;
    struct counter *committed, *conflicts, *duplicates;
    const struct feature_gate *features; /* txn_claims.h */
};

/* A range in which the transaction has row locks, or may have, as it was then. It may have been
 * split since. */
struct txn_locked {
    struct slice start, end; /* end empty: no bound; in the transaction's arena */
    struct txn_locked *next;
};

struct txn {
    struct txn_manager *manager;
    struct txn *next, *prev;
    struct txn_id id;
    struct request request;
    bool finished;      /* committed or rolled back */
    bool busy;          /* a call that suspends is under way */
    struct error death; /* status OK while it is alive */
    struct txn_locked *locked;
    struct txn_lock_log lock_log;
    struct co *waiter;             /* for its futures (txn_future.h); NULL: nobody waits */
    void (*on_sending)(void *arg); /* txn_buffer_on_sending; may be NULL */
    void *on_sending_arg;
    struct txn_wait *wait;        /* NULL: it waits for no lock */
    struct env_timer *lock_alarm; /* NULL: none */
    uint64_t lock_limit_ns;

    enum txn_isolation isolation;
    hlc_timestamp read_timestamp, commit_timestamp;
    bool is_pinned;                    /* txn_snapshot.h */
    struct read_set reads;             /* what must not change until the commit */
    struct read_set seen;              /* what must not either if the snapshot is to move */
    hlc_timestamp unchanged_timestamp; /* up to which they have not; 0: nothing was read */
    struct write_set writes;
    uint32_t batch_prefix_bytes;     /* txn_use_batches */
    bool writes_all_tombstones;      /* txn_write_all_tombstones */
    bool is_one_run;                 /* txn_send_as_one_run */
    bool keeps_newer;                /* txn_keep_newer_versions */
    struct txn_fence *fences;        /* that are to hold */
    struct txn_raised_fence *raised; /* by the commit; the newest first */
    struct txn_fence_index fence_index;
    struct txn_owned *owned;
    bool is_outdated, peeks; /* peeks: inside txn_peek */
    size_t cursors;
    struct txn_history history;

    struct arena arena;      /* lives as long as the transaction */
    struct arena call_arena; /* of one call */
    struct buf payload, reply;
    struct slice failed_key;  /* in the arena */
    struct txn_claim *claims; /* txn_claims.c; the newest first */
};

/* ---- txn.c ---------------------------------------------------------------------------------- */

/* Every suspending call starts with enter (the reason, if the transaction is dead or the request
 * over) and ends with leave, which passes its status on. */
enum status txn_enter(struct txn *txn, struct error *error) MUST_CHECK;
enum status txn_leave(struct txn *txn, enum status status);
/* The transaction is dead from now on; gives up its locks. Returns `status`. */
enum status txn_die(struct txn *txn, struct error *error, enum status status, const char *reason);
/* One command to the range that holds `key`, suspending: packs, calls, unpacks. *reply is in the
 * arena. */
enum status txn_call(struct txn *txn, uint32_t command, struct slice key,
                     const ProtobufCMessage *message, const ProtobufCMessageDescriptor *reply_type,
                     struct arena *arena, ProtobufCMessage **reply, struct error *error) MUST_CHECK;
/* The ids' message for a TxnId field. */
void txn_fill_id(Cairn__TxnId *out, struct txn_id id);

/* ---- txn_manager.c -------------------------------------------------------------------------- */

/* A command that no coroutine waits for. `on_reply` (may be NULL) is called if it succeeds and the
 * manager still exists, possibly before this returns. */
typedef void (*txn_reply_callback)(struct txn_manager *manager, struct slice reply);
void txn_send_notice(struct txn_manager *manager, uint32_t command, struct slice key,
                     const ProtobufCMessage *message, txn_reply_callback on_reply);
/* The same, to every range in which the transaction may have locks. */
void txn_notify_locked(const struct txn *txn, uint32_t command, const ProtobufCMessage *message);

/* Before locks are asked for in the range that holds `key`. */
void txn_note_locked(struct txn *txn, struct slice key);
/* Tells the leaders that its locks are given up; nobody waits for the answer. */
void txn_release_locks(const struct txn *txn);
/* The same, and it forgets where they were. */
void txn_give_up_locks(struct txn *txn);
/* Suspends until the leaders have answered those messages, or until the deadline. */
void txn_await_releases(struct txn_manager *manager, struct txn_id id, uint64_t deadline_ns);

/* ---- txn_read.c ----------------------------------------------------------------------------- */

/* A range does not hold all that it was asked for: it has been split. So it is to be asked again
 * for what it holds, and the others for the rest: kv_locate knows them now, or soon. Suspends from
 * the second time on. `times` begins at 0. */
enum status txn_follow_borders(struct txn *txn, unsigned *times, struct error *error) MUST_CHECK;

/* What a read brought, as of `timestamp`: the fences that it asked about hold until then, and if it
 * is the first, that is the moment of all. */
void txn_adopt_timestamp(struct txn *txn, hlc_timestamp timestamp);
/* Asks whether what was read is unchanged until `to`; if not, the transaction dies. If so, that is
 * the moment of reading from now on (not at TXN_READ_COMMITTED). */
enum status txn_refresh(struct txn *txn, hlc_timestamp to, struct error *error) MUST_CHECK;
/* A locking read at the leader, even if the transaction has written the key. */
enum status txn_lock_key(struct txn *txn, struct slice key, unsigned flags,
                         struct error *error) MUST_CHECK;

/* ---- txn_isolation.c ------------------------------------------------------------------------ */

/* When the key is read: at the read timestamp, or later if it was adopted (txn_own.h). Such a read
 * is not reconciled. */
hlc_timestamp txn_moment_of(const struct txn *txn, struct slice key);
/* After a read as of `timestamp` that met versions up to `newest`, and before it is kept: makes
 * sure that it fits to what was kept before. May suspend; CONFLICT. */
enum status txn_reconcile(struct txn *txn, unsigned flags, hlc_timestamp newest,
                          hlc_timestamp timestamp, struct error *error) MUST_CHECK;
/* Of what was read with these flags, adds to the read set what must not change. */
void txn_keep_keys(struct txn *txn, unsigned flags, const ProtobufCBinaryData *keys,
                   const Cairn__KvGetReply *reply);
void txn_keep_piece(struct txn *txn, unsigned flags, struct slice start, struct slice end,
                    const Cairn__KvScanReply *reply);
void txn_keep_write(struct txn *txn, struct slice key);

/* ---- txn_commit.c --------------------------------------------------------------------------- */

/* After milliseconds of work. Suspends a coroutine; a cancel is left to its next await. */
void txn_let_others_run(void);
/* How much of its writes may be on the way at once. A transaction that has more is large. */
static inline uint64_t txn_window_bytes(const struct txn *txn) {
    return TXN_PIECES_AT_ONCE * txn->manager->options.piece_bytes;
}
/* What is to be committed, range by range, in the call's arena. Suspends if there is much. */
void txn_split(struct txn *txn, struct txn_parts *parts);
/* Fills in what every part has, and packs `commit`, in which the caller set the rest. */
void txn_pack_part(struct buf *out, const struct txn *txn, const struct txn_part *part,
                   struct txn_id commit_id, Cairn__TxnCommit *commit);

/* The ranges of these parts have released its locks. */
void txn_forget_released(struct txn *txn, const struct txn_parts *parts);

/* How long a commit goes on asking. */
struct txn_patience {
    struct request request;
    uint64_t give_up_ns;
    unsigned failures;
};
struct txn_patience txn_patience(const struct txn *txn);
/* Before the next attempt; suspends. False: no time is left for one. */
bool txn_pause(struct txn *txn, struct txn_patience *patience);
struct txn_id txn_new_commit_id(struct txn *txn);
/* Sends one PROBE to each participant, and suspends until all have answered or failed to. The
 * caller frees the round. NULL: the node is stopping. */
struct txn_round *txn_ask(struct txn *txn, struct txn_id commit_id,
                          const struct slice *participants, size_t count,
                          const struct txn_patience *patience);
/* What became of a commit whose answer is missing, by its records at the participants, who are
 * named by their first keys. Where there is none it is refused for good. OPEN: not all could be
 * asked in time. */
enum txn_fate txn_find_out(struct txn *txn, struct txn_id commit_id,
                           const struct slice *participants, size_t count,
                           struct txn_patience *patience, hlc_timestamp *timestamp);

/* What follows an attempt to commit. */
enum txn_sequel {
    TXN_ENDED,      /* its status is the client's */
    TXN_AGAIN,      /* it surely did not happen, and the next one is likely to */
    TXN_AGAIN_LATER /* the same, but others are in its way now */
};
enum status txn_unknown_outcome(struct txn *txn, struct error *error, const char *cause);
/* What an outcome means to the client. `key`: the one that exists. */
enum status txn_conclude(struct txn *txn, Cairn__TxnOutcome outcome, hlc_timestamp timestamp,
                         struct slice key, struct error *error);

/* ---- txn_buffer.c --------------------------------------------------------------------------- */

/* Undoing or freeing millions of writes at once would cause an election. So this one yields, */
void txn_buffer_undo(struct txn *txn, txn_savepoint_id savepoint);
/* and this one, which never suspends, leaves a large buffer to the manager to free in slices. */
void txn_buffer_free(struct txn *txn);
void txn_buffer_free_retired(struct txn_manager *manager);
/* The commit sends its first request before it suspends again. */
void txn_buffer_note_sending(const struct txn *txn);

/* ---- txn_fate.c ----------------------------------------------------------------------------- */

/* txn_find_out, under the request as it is. */
enum txn_fate txn_keep_asking(struct txn *txn, struct txn_id commit_id,
                              const struct slice *participants, size_t count,
                              struct txn_patience *patience, hlc_timestamp *timestamp);

/* ---- txn_prepare.c -------------------------------------------------------------------------- */

/* One attempt. */
enum status txn_commit_in_ranges(struct txn *txn, const struct txn_parts *parts,
                                 struct txn_patience *patience, enum txn_sequel *sequel,
                                 struct error *error) MUST_CHECK;

#endif
