/* txn.h - transactions, as the layers above use them. They live on the gateway: the node that the
 * client chose.
 *
 * Serializable, by optimistic validation at the leader (FoundationDB, SIGMOD 2021, section 2.4)
 * with pessimistic queueing on rows that are about to be written:
 *
 *  - read_ts is a ticket (ticket.h) that is drawn with the first read. All reads see the database
 *    as of read_ts, plus this transaction's own writes.
 *  - Writes stay in a buffer here until commit. Commit is one command: the leader, under latches,
 *    refuses it (CONFLICT) if anything in a span that was read has a version newer than read_ts,
 *    and otherwise gives all writes one commit timestamp, above every other. Spans, not rows: no
 *    phantoms.
 *  - A read FOR UPDATE queues for the row's lock at the leader and then sees the newest version. If
 *    that is newer than read_ts, the transaction asks the leader whether all it read before is
 *    unchanged and moves read_ts up; if not, CONFLICT. Hot rows queue in this way instead of
 *    aborting.
 *  - The commit leaves a record under its id, so that its outcome can be asked for when the answer
 *    is lost.
 *  - Weaker isolation levels are weaker uses of the same: see txn_isolate.
 *
 * Invariants
 *  1. After CONFLICT, DEADLOCK or any error that says so below the transaction is dead: every
 *     further call but txn_rollback and txn_free returns the same status.
 *  2. A read never misses a commit that was acknowledged, anywhere, before the first read began (at
 *     TXN_READ_COMMITTED: the first one since txn_read_at).
 *  3. UNKNOWN_OUTCOME is returned by txn_commit alone.
 *
 * Everything here runs on a coroutine and may suspend it unless said otherwise. A transaction is
 * used by one coroutine at a time. `error` may be NULL. Statuses every suspending call may also
 * return: DEADLINE, CANCELLED (the transaction lives on, nothing was changed by the call),
 * UNAVAILABLE, BUSY, CORRUPT, INVALID. */
#ifndef CAIRN_TXN_H
#define CAIRN_TXN_H

#include "arena.h"
#include "buf.h"
#include "env.h"
#include "hlc.h"
#include "kv.h"
#include "metrics.h"
#include "request.h"
#include "slice.h"
#include "status.h"
#include "ticket.h"

/* From extras/, which no lesson teaches. */
#include "txn_fence.h"
#include "txn_own.h"

/* ---- the gateway's side: one per node ------------------------------------------------------- */

struct txn_manager;

struct txn_manager_options {
    struct kv *kv;
    struct env *env;
    /* Only looked at: ids of transactions begin with the largest ticket known here. */
    struct ticket_clock *tickets;
    struct metrics *metrics;
    uint64_t heartbeat_interval_ns; /* while locks are held; 0: 1 s */
    /* A commit of more than three times this size is prepared in pieces of it; 0: 1 MiB. */
    uint64_t piece_bytes;
    unsigned scan_threads; /* that each leader is assumed to have; 0: 2 */
};
struct txn_manager *txn_manager_new(const struct txn_manager_options *options);
/* Limits the memory for rows that have arrived but are not used yet, to no less than read-ahead
 * needs. Beyond it, large reads fail as in kv_await. At first there is no limit. */
void txn_manager_limit_replies(struct txn_manager *manager, uint64_t limit_bytes);
/* All transactions must be freed. */
void txn_manager_free(struct txn_manager *manager);

/* ---- a transaction -------------------------------------------------------------------------- */

struct txn;

/* Never suspends. The request (copied; its cancel token must live as long as the transaction or
 * until replaced) gives deadline and priority of the calls that follow. */
struct txn *txn_begin(struct txn_manager *manager, const struct request *request);
/* For the next statement. Never suspends. */
void txn_set_request(struct txn *txn, const struct request *request);
/* Rolls back if it is neither committed nor rolled back. Cursors must be closed. Never suspends. */
void txn_free(struct txn *txn);

/* How much of what it has read must still be true when it commits, the strictest first. At every
 * level its writes appear together or not at all, a read FOR UPDATE waits its turn and sees the
 * newest version, and txn_put_absent writes no key twice. */
enum txn_isolation {
    TXN_SERIALIZABLE, /* all of it */
    /* Snapshot isolation (Berenson et al., "A Critique of ANSI SQL Isolation Levels", 1995): the
     * rows that it has written or read FOR UPDATE. Of two that write the same row the first to
     * commit wins; the other one ends with CONFLICT. */
    TXN_SNAPSHOT,
    /* The rows that it has read FOR UPDATE. They are locked, so it meets a CONFLICT only if a
     * leader died, and its locks with it, or if a fence was raised. Each statement may read at a
     * moment of its own. */
    TXN_READ_COMMITTED
};
/* Before it has read (but for txn_peek) or written anything; TXN_SERIALIZABLE if never called.
 * Never suspends. */
void txn_isolate(struct txn *txn, enum txn_isolation isolation);
/* A statement begins: at TXN_READ_COMMITTED its reads see all that is committed by now (`moment`
 * 0), or go on at the txn_read_timestamp of an earlier statement. Otherwise it changes nothing.
 * Never suspends. */
void txn_read_at(struct txn *txn, hlc_timestamp moment);

enum txn_flags {
    TXN_FOR_UPDATE = 1 << 0, /* reads: queue for the row's lock, read the newest version */
    TXN_IMMEDIATE = 1 << 1,  /* txn_put_absent: find out now, not at commit */
    TXN_KEEP = 1 << 2,       /* reads: must still be true at commit, whatever the isolation level */
    TXN_LOOSE = 1 << 3,      /* reads, not FOR_UPDATE: need not be true any more at commit */
    TXN_WAS_MISSING = 1 << 4 /* txn_put_absent: the caller has read the key, and it was not there */
};

/* OK, NOT_FOUND, CONFLICT, DEADLOCK. `value` is overwritten. */
enum status txn_get(struct txn *txn, struct slice key, unsigned flags, struct buf *value,
                    struct error *error) MUST_CHECK;

struct txn_value {
    bool found;
    struct slice value; /* in the arena */
};
/* One round trip for every 1,024 keys, which need not be sorted or distinct; `values` has room
 * for `count`. Their ranges are asked in parallel, but FOR UPDATE one after the other. OK,
 * CONFLICT, DEADLOCK, TOO_LARGE (values over 32 MiB in one round trip). */
enum status txn_get_many(struct txn *txn, const struct slice *keys, size_t count, unsigned flags,
                         struct arena *arena, struct txn_value *values,
                         struct error *error) MUST_CHECK;

/* Writes are buffered; these never suspend. Keys may not be empty and are at most TXN_MAX_KEY_BYTES
 * long, values TXN_MAX_VALUE_BYTES: INVALID, TOO_LARGE. TOO_LARGE also when the buffer is over
 * its limit, which is TXN_MAX_BUFFERED_BYTES unless raised (txn_buffer.h). */
enum {
    TXN_MAX_KEY_BYTES = 16 * 1024,
    TXN_MAX_VALUE_BYTES = 16 * 1024 * 1024,
    TXN_MAX_BUFFERED_BYTES = 64 * 1024 * 1024
};
enum status txn_put(struct txn *txn, struct slice key, struct slice value,
                    struct error *error) MUST_CHECK;
enum status txn_delete(struct txn *txn, struct slice key, struct error *error) MUST_CHECK;
/* Puts a key that must not exist. EXISTS at once when this transaction's own buffer has it.
 * Otherwise the leader checks at commit, which then returns EXISTS and the key; with TXN_IMMEDIATE
 * it is read now (suspends; EXISTS, CONFLICT, and then the buffer is unchanged and the transaction
 * lives). TXN_WAS_MISSING is a promise: this transaction has read the key without TXN_LOOSE. A
 * serializable commit then relies on that read, and ends with CONFLICT if the key has appeared. */
enum status txn_put_absent(struct txn *txn, struct slice key, struct slice value, unsigned flags,
                           struct error *error) MUST_CHECK;

/* OK: committed, durable, seen by every later transaction. Otherwise nothing was written, and the
 * transaction is dead: CONFLICT: retry from the beginning. EXISTS: txn_failed_key has the key of a
 * txn_put_absent. UNKNOWN_OUTCOME (SQLSTATE 40003): it may have been committed, or may be yet; the
 * leader could not be asked in time. A transaction that wrote nothing needs a round trip only to
 * confirm its row locks. DEADLINE, CANCELLED and the like mean, as everywhere, that nothing was
 * written: a commit under way is not cancelled any more. */
enum status txn_commit(struct txn *txn, struct error *error) MUST_CHECK;
/* Never suspends: locks are released behind its back. */
void txn_rollback(struct txn *txn);
/* After EXISTS, and after a CONFLICT whose key is known; else empty. Valid until txn_free. */
struct slice txn_failed_key(const struct txn *txn);
struct slice txn_failed_value(const struct txn *txn); /* that it tried to put under that key */

/* ---- looking (none suspends) ---------------------------------------------------------------- */

/* The moment of its reads, or of the statement's (txn_read_at); 0 before the first one. */
hlc_timestamp txn_read_timestamp(const struct txn *txn);
/* 0 unless committed with writes. */
hlc_timestamp txn_commit_timestamp(const struct txn *txn);
bool txn_has_writes(const struct txn *txn);
/* OK while it is alive, else why it is dead. */
enum status txn_state(const struct txn *txn);

/* ---- savepoints ----------------------------------------------------------------------------- */

/* A moment in the sequence of this transaction's writes. */
typedef uint64_t txn_savepoint_id;

txn_savepoint_id txn_savepoint(struct txn *txn);
/* Undoes the writes made since. What was read stays read, locks stay held (see txn_locks.h). Later
 * savepoints are void; cursors opened since must be closed. Yields if it undoes thousands. */
void txn_rollback_to(struct txn *txn, txn_savepoint_id savepoint);

/* ---- scans ---------------------------------------------------------------------------------- */

struct txn_cursor;

struct txn_scan {
    struct slice start; /* inclusive */
    struct slice end;   /* exclusive; empty: to the end of the keyspace */
    bool reverse;       /* from end down to start */
    uint64_t limit;     /* rows in all; 0: no limit. Read ahead is cut to it */
    unsigned flags;     /* TXN_FOR_UPDATE: each row that is returned is locked. TXN_KEEP */
    uint32_t page_rows; /* 0: 256. Largest page; the first is smaller when limit is */
    /* Of its own writes the transaction sees those before this savepoint; NULL: before the call. */
    const txn_savepoint_id *savepoint;
    /* Not empty: the rows do not travel, but what this program makes of them where they are
     * (mvcc_digest.h); a page has results as values without keys. Only where the transaction has
     * written nothing that it would see, and not FOR_UPDATE. TOO_LARGE: it cannot be run there,
     * and the following pages hold the rows that are left. */
    struct slice program;
    bool to_end; /* all results will be read, so all leaders may work on them at once */
    /* The start and end of each span to skip, in ascending order (mvcc_gaps.h); copied. */
    const struct slice *gaps;
    size_t gap_count; /* half the length of `gaps` */
    /* Called whenever a range has run the program on a page, even without a result; or NULL. It may
     * extend the deadline with txn_set_request, and must not suspend. */
    void (*on_progress)(void *arg);
    void *progress_arg;
};

struct txn_row {
    struct slice key, value;
};

/* Among the keys of [start, end), as in struct txn_scan. */
bool txn_has_written(const struct txn *txn, struct slice start, struct slice end);

/* Copies start, end and program. Never suspends, reads nothing yet. The cursor sees the writes this
 * transaction made before it was opened, and none made since (so an UPDATE never meets its own new
 * rows). */
struct txn_cursor *txn_scan_open(struct txn *txn, const struct txn_scan *scan);
/* The next page, in key order (descending if reverse): *count rows, 0 at the end. They are valid
 * until the next call for this cursor. From the second page on, a scan that takes no locks reads
 * ahead, in several ranges at once (txn_ahead.h). OK, CONFLICT, DEADLOCK. */
enum status txn_scan_next(struct txn_cursor *cursor, const struct txn_row **rows, size_t *count,
                          struct error *error) MUST_CHECK;
/* Never suspends. */
void txn_scan_close(struct txn_cursor *cursor);
/* Raises the page_rows of the following requests. */
void txn_scan_grow(struct txn_cursor *cursor, uint32_t page_rows);
/* Replaces the program of the following requests; copied. Pages that were read ahead stay. */
void txn_scan_set_program(struct txn_cursor *cursor, struct slice program);
/* Gives a program to a cursor that has returned plain rows so far and meets no own write.
 * The last page becomes invalid. False, and nothing changes: the scan has ended. */
bool txn_scan_push_down(struct txn_cursor *cursor, struct slice program);

#endif
