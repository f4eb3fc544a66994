/* store.h - one range's state machine: the leader evaluates commands, Raft carries their effect.
 *
 * A *command* is a small procedure over the range's data. Layers above register theirs; the store
 * knows none of them. The life of one that writes:
 *
 *   declare   which spans it will read and write
 *   latch     those spans (latch.h): nothing it looks at changes before its effect is applied
 *   date      it: a ticket (ticket.h), above those of all whose writes it can see
 *   evaluate  against the engine: a reply and a write batch
 *   propose   the batch (store.proto) through the replicator
 *   apply     on every node: append the batch; nothing is computed again. An entry that changes
 *             more than data has an *effect*, which each node's store hands to its owner
 *             (store_owner)
 *   answer    release the latches, then the locks that it gave up, then call back
 *
 * One that only reads takes no latch. It has a ticket or draws one, has the replicator prove that
 * it is up to date (by a lease or a read barrier), waits for writes in its spans that may be
 * stamped below its ticket (latch_watch.h), and evaluates. A command that locks rows (lock_table.h)
 * is evaluated, waits in the queues of the locks that it lacks, and begins anew with a later
 * ticket.
 *
 * (Evaluate, then replicate: CockroachDB, RFC "Proposer-evaluated KV", 2016; its spanlatch.)
 *
 * Invariants
 *  1. A write's ticket is drawn under its latches, so it is above those of all writes before it to
 *     the same keys. A read at a ticket sees every write at or below it, and no other.
 *  2. Two commands whose latches conflict are never between evaluation and apply at once.
 *  3. A command is answered exactly once.
 *  4. Commands are evaluated only between on_leader(true) and on_leader(false); an entry
 *     evaluated in another term than the one it is logged in has no effect.
 *  5. The one exception to 2 is a batch that `is_foregone`, which the leader may apply early. Then
 *     it is in the log before any batch that is evaluated afterwards, other early ones aside.
 *
 * Everything on the loop, nothing suspends; `evaluate` alone may run on a thread of the read
 * lane. */
#ifndef CAIRN_STORE_H
#define CAIRN_STORE_H

#include "arena.h"
#include "buf.h"
#include "command_ids.h"
#include "engine.h"
#include "env.h"
#include "hlc.h"
#include "lock_table.h"
#include "metrics.h"
#include "piggyback.h"
#include "replicator.h"
#include "request.h"
#include "slice.h"
#include "span.h"
#include "status.h"
#include "ticket.h"
#include "write_batch.h"

struct store;
struct evaluation;
struct operation;
struct latch;

/* ---- commands ------------------------------------------------------------------------------- */

enum command_kind {
    COMMAND_READ,  /* never writes: may be evaluated on the read lane, on a snapshot */
    COMMAND_WRITE, /* evaluated on the loop, under latches */
    COMMAND_LOCK   /* takes or releases row locks, writes nothing: on the loop, no latches */
};

/* Registered once, at start. Static or outliving the store. */
struct command {
    uint32_t id; /* from command_ids.h */
    enum command_kind kind;
    const char *name;
    void *context; /* passed through; on a lane, evaluate must not change it */

    /* Decodes `payload` into the arena (evaluation->decoded, for `evaluate`) and names the spans
     * to latch (WRITE) or to wait for (others) by declaration_add. Sets evaluation->needs_barrier
     * when it must see every write acknowledged before it, and needs_ticket or `ticket`. INVALID
     * with a message when the payload is one that no sound node sends: the store logs it, a few
     * times a second at most. */
    enum status (*declare)(struct evaluation *evaluation, struct error *error);

    /* Reads by evaluation->reader, fills in `reply` and, WRITE only, `batch`. May be called
     * several times for one request, each time with empty outputs; it must be a function of its
     * inputs alone. An empty batch: the reply is given at once, nothing is proposed. Anything but
     * OK: no effect, and the status is the answer; WOULD_BLOCK from the engine is passed on and
     * makes the store try again on a lane. */
    enum status (*evaluate)(struct evaluation *evaluation, struct error *error);
};

/* How a command reads the engine: by the no-wait form on the loop, on a snapshot on a lane. */
struct store_reader {
    struct engine *engine;
    struct engine_snapshot *snapshot; /* NULL on the loop: the newest state */
    bool no_wait;
    struct kept_iterator *kept; /* the store's; NULL: none is kept */
};

/* An iterator of the reader's state that looks up single keys: engine_iterator_seek only, with
 * ENGINE_SAME_PREFIX. It is given back before the evaluation ends; NULL is fine. */
struct engine_iterator *store_lookup_begin(const struct store_reader *reader);
void store_lookup_end(const struct store_reader *reader, struct engine_iterator *it);

/* What a command's functions get. */
struct evaluation {
    const struct command *command;
    struct slice payload; /* for `declare` alone */
    void *decoded;        /* declare's, in the arena */
    struct arena *arena;  /* dies with the request */
    /* declare: this command must see every write acknowledged before it began. A WRITE command's
     * evaluate sets it when its batch is empty and its answer tells what is there. */
    bool needs_barrier;
    /* declare: draw a new ticket for this command. */
    bool needs_ticket;
    /* declare, of a read: the snapshot's ticket, drawn earlier; else 0. evaluate: the command's
     * own, 0 if it has none: the newest state counts. */
    hlc_timestamp ticket;

    /* declare, WRITE: the longest wait for latches, after which it is BUSY, for those that
     * everybody else would have to wait behind; 0: no such limit. */
    uint64_t latch_patience_ns;
    /* declare, WRITE: it writes no versions of keys. So no read has to wait for it. */
    bool stamps_nothing;
    /* declare, READ: its result depends only on the versions at or below `ticket`. Any replica
     * whose closed timestamp has reached that ticket evaluates it at once. */
    bool is_historical;
    /* evaluate: this node does not lead, so nothing that a leader caches may be used. */
    bool on_follower;
    /* declare: it is evaluated in a frozen store, too. */
    bool despite_freeze;
    /* declare, or evaluate with WOULD_BLOCK: it takes many milliseconds, so its lane is
     * LANE_SCAN. */
    bool is_long;

    /* evaluate, WRITE: the batch makes room on the disk, sooner or later. So it is taken, too, when
     * others end with NO_SPACE. */
    bool makes_room;
    /* evaluate, WRITE, after evaluation_let_go: any leader would write these same versions, and no
     * client waits for the answer. So the store may write them, and release the transaction's
     * latches and row locks, at once; the rest of the batch follows through the log. */
    bool is_foregone;
    /* evaluate, WRITE, or NULL: called when the batch was refused and surely never takes effect
     * (NO_SPACE, BUSY), so that a command can take back what it has noted of it. */
    void (*refused)(struct evaluation *evaluation);

    /* evaluate, READ, on the loop before it says WOULD_BLOCK, or NULL: called on the loop again
     * when the lane is done, however it has ended, to take back what was `lent` to it. */
    void (*back_from_lane)(struct evaluation *evaluation);
    void *lent;
    /* Likewise: submits `work` to a lane in the store's place, now or when other work is done. */
    void (*submit)(struct evaluation *evaluation, struct env_work *work);

    struct store_reader reader;
    hlc_timestamp applied_timestamp; /* the largest ticket of any write applied here */
    uint64_t term;                   /* of this leadership */
    bool rehearsal; /* on a lane to warm the cache: outputs and locks are discarded; change no
                       context */

    /* WRITE: what a rehearsal has found out about the latched spans, in the arena. It stays true
     * while they are latched, so the loop need not look again. */
    const void *rehearsed;
    bool crowded; /* see evaluation_set_rank */

    struct buf *reply;
    struct write_batch *batch;   /* NULL for READ and LOCK */
    struct operation *operation; /* the store's */
    struct arena scratch;        /* for copies of values; freed whenever `evaluate` returns */
};

/* The principal of a request that comes from a node of the cluster, and not from a client. */
#define PRINCIPAL_NODE "cairnd"
bool evaluation_is_for_node(const struct evaluation *evaluation);
/* For a long evaluation on a lane: whether its request has been cancelled. */
bool evaluation_is_cancelled(const struct evaluation *evaluation);
struct store *evaluation_store(const struct evaluation *evaluation);
const struct request *evaluation_request(const struct evaluation *evaluation);

/* declare: latches a span. The slices must live in the arena. */
void declaration_add(struct evaluation *evaluation, struct span span, enum span_access access);

/* evaluate: a write that is not applied yet touches the span. */
bool evaluation_write_under_way(const struct evaluation *evaluation, const struct span *span);
/* evaluate, WRITE: writes versions with this ticket, if not with its own. */
void evaluation_stamps(struct evaluation *evaluation, hlc_timestamp ticket);
hlc_timestamp evaluation_stamp(const struct evaluation *evaluation);

/* declare, WRITE: this transaction will keep its latches (evaluation_hold), and may have to wait
 * for others elsewhere. So here it waits for younger ones only, through the whole queue; `rank`
 * tells ages, the smaller the older. When it would have to wait for an older one it is `crowded`:
 * then it is evaluated with the first `own` of its latches alone, to refuse it and to remember
 * that. */
void evaluation_set_rank(struct evaluation *evaluation, uint64_t rank, size_t own);
/* evaluate, WRITE: once the batch is applied, the latches behind the first `own` stay, in the
 * transaction's name, until it is decided. So does the arena, and with it `memo`: what the command
 * that decides would otherwise have to read back from the engine. May be NULL. */
void evaluation_hold(struct evaluation *evaluation, struct txn_id txn, size_t own,
                     const void *memo);
/* evaluate, not in a rehearsal: whether the transaction keeps latches here. *memo is valid for this
 * evaluation; NULL if they were taken back by store_hold. */
bool evaluation_finds_held(const struct evaluation *evaluation, struct txn_id txn,
                           const void **memo);
/* evaluate, WRITE: it is decided, and its latches go once the batch is applied. It waits for nobody
 * any more, so from now on a transaction of any age may wait for it. */
void evaluation_let_go(struct evaluation *evaluation, struct txn_id txn);
/* evaluate, WRITE: what the entry does beside its batch; for store_owner. Lives in the arena. */
void evaluation_set_effect(struct evaluation *evaluation, struct slice effect);
/* evaluate, WRITE: the entry also changes the group's members (replicator.h). Borrowed until the
 * command is answered. */
void evaluation_set_members(struct evaluation *evaluation,
                            const struct raft_configuration *members);

/* evaluate, LOCK: asks for the exclusive lock on a key. True: held by txn now. False: the key is
 * noted, and after this evaluation (whose reply is dropped) the store queues for it and evaluates
 * again. Locks are a courtesy that makes hot rows queue; what keeps transactions apart is
 * validation at commit. When the table is full it therefore answers true without locking. */
bool evaluation_lock(struct evaluation *evaluation, struct txn_id txn, struct slice key);
/* The same in any mode. Unless it `waits`, false means that another transaction has the lock. */
bool evaluation_request_lock(struct evaluation *evaluation, struct lock_request request,
                             struct slice key, bool waits);
/* evaluate, on the loop: the time for calls of the lock table. */
uint64_t evaluation_now_ns(const struct evaluation *evaluation);
/* evaluate, LOCK, unless it is a rehearsal: the ticket is stale. True: the reply is dropped, and
 * the store evaluates again with a later one. False: it has done so too often, and this one must
 * do. */
bool evaluation_redate(struct evaluation *evaluation);
/* evaluate, LOCK or WRITE, unless it is a rehearsal: the table itself. */
struct lock_table *evaluation_locks(const struct evaluation *evaluation);
/* The transaction is alive: its locks stay for another lock timeout. */
void evaluation_touch(struct evaluation *evaluation, struct txn_id txn);
/* The transaction is over: its locks are released once this command is answered, whatever the
 * answer; requests of its that still wait for a lock end with CANCELLED. */
void evaluation_release(struct evaluation *evaluation, struct txn_id txn);

/* ---- the store ------------------------------------------------------------------------------ */

struct store_options {
    struct env *env;
    struct engine *engine; /* the replicator's: the store writes only what is_foregone */
    struct ticket_clock *tickets;
    struct piggyback *piggyback; /* the node's; NULL: everything is proposed at once */
    /* No other store writes with tickets of this clock: it goes on from what the data holds. */
    bool has_clock_alone;
    uint64_t range; /* its id: local state lies under it; 0: 1 */
    /* The keys that it holds, borrowed. `end` empty: to the last. Others may share the engine. */
    struct slice start, end;
    struct metrics *metrics;
    uint64_t lock_timeout_ns; /* 0: 5 s since a transaction was last heard of */
    /* Being worked on; above it BUSY. Of high priority: twice as many. 0: 16,384 */
    size_t max_requests;
    size_t max_locks; /* 0: 100,000 */
    /* The node's count of replies that the loop has yet to take from the lanes; NULL: no limit. */
    _Atomic size_t *lane_reply_bytes;
};

struct store *store_new(const struct store_options *options);

/* A store ends in this order, because work that is on a lane always reports (env.h), and must find
 * whom it reports to:
 *   1. The lanes settle (env_uv_settle; a simulated machine settles by itself).
 *   2. store_close. Who still uses the store ends after it: a session rolls back, a coroutine that
 *      is resumed for the last time may go on to its next call. None of it becomes new work.
 *   3. The callers end, then the replicator: no callback of it follows.
 *   4. store_free. */

/* From now on every command is refused with CANCELLED, and none that is under way is evaluated or
 * proposed any more. NULL is fine. */
void store_close(struct store *store);
/* Requests under way are answered, inside: UNKNOWN_OUTCOME if they are proposed, else CANCELLED. An
 * assert if one of them is on a lane. NULL is fine. */
void store_free(struct store *store);

/* The table and the `self` to give to the replicator. */
extern const struct state_machine_ops store_state_machine;

/* Once, when the engine is as recovery left it, before the replicator's first callback. The
 * replicator is borrowed. IO or CORRUPT when the engine cannot be read. */
enum status store_attach(struct store *store, struct replicator *replicator,
                         struct error *error) MUST_CHECK;

/* Of an entry that does more than its batch says. */
struct store_effect {
    uint64_t index;     /* of the entry */
    struct slice bytes; /* the command's (evaluation_set_effect) */
    bool own;           /* this node has proposed it, since it was started */
};
/* Whom the store belongs to, on every node. */
struct store_owner {
    /* The entry's batch is in the engine. After a crash the same effect may come again. Commands
     * that have waited for the entry go on after this. */
    void (*on_effect)(void *arg, const struct store_effect *effect);
    /* A snapshot has taken the place of the range's data, and of all effects up to there. */
    void (*on_restored)(void *arg);
    /* Entries or a snapshot were applied, or this node has begun to lead. Must not call the
     * store. */
    void (*on_change)(void *arg);
    /* One of these two (as in store_status) may be different now. Must not call the store. */
    void (*on_load)(void *arg, bool leads, uint64_t commands_per_s);
};
/* `owner` is static. */
void store_set_owner(struct store *store, const struct store_owner *owner, void *arg);
/* The range holds these keys from now on; borrowed, as in store_options. Commands that wait or are
 * evaluated later are answered WRONG_RANGE if they touch others. */
void store_set_span(struct store *store, struct slice start, struct slice end);
/* While it is frozen, another store may take over its keys at any moment. So it evaluates nothing:
 * commands are answered BUSY. */
void store_set_frozen(struct store *store, bool frozen);
/* After a split and store_set_span: the row locks on keys beyond the range's new end move to the
 * store that has these keys now. They are dropped if it is NULL or does not lead. */
void store_pass_locks(struct store *store, struct store *heir);

/* From now on `observe` sees the spans of each command that is taken here, borrowed for the call.
 * It must not call the store. NULL: nobody does any more. */
typedef void (*store_observer)(void *arg, const struct latch *latches, size_t count);
void store_set_observer(struct store *store, store_observer observe, void *arg);

/* A command that is under way has worked as much as `commands` others. They count in the load. */
void store_add_load(struct store *store, uint64_t commands);

/* Registers a command. Two with one id: an assert. */
void store_register(struct store *store, const struct command *command);
/* What a new leadership does before its first command: takes back, by store_hold, the latches of
 * all undecided transactions. WOULD_BLOCK: store_takeover.h. Other errors stop the node. */
void store_on_lead(struct store *store, enum status (*restore)(void *arg, struct error *error),
                   void *arg);
/* `spans` are copied. above: as latch_guard's. */
void store_hold(struct store *store, struct txn_id txn, hlc_timestamp above, uint64_t rank,
                const struct latch *spans, size_t count);

struct store_result {
    enum status status;
    struct slice reply;        /* OK only; valid during the callback */
    uint64_t leader;           /* NOT_LEADER: node id of the leader as far as known, else 0 */
    const struct error *error; /* never NULL; says why when status is not OK */
    struct buf *reply_memory;  /* holds exactly `reply`, and the callback may take it; or NULL */
};
typedef void (*store_callback)(void *arg, const struct store_result *result);

/* Executes a command. `payload` is decoded and `request` copied before this returns;
 * request->cancel must live until the callback, which comes exactly once, possibly before this
 * returns. Answers, beside those of the command: NOT_LEADER, WRONG_RANGE (surely no effect), BUSY,
 * INVALID, UNSUPPORTED (unknown command), CANCELLED and DEADLINE (while waiting: no effect),
 * DEADLOCK (lock wait), UNAVAILABLE (reads; leadership was lost), UNKNOWN_OUTCOME (the proposal may
 * yet be committed). */
void store_execute(struct store *store, uint32_t command_id, struct slice payload,
                   const struct request *request, store_callback callback, void *arg);

/* A subsystem that owns a span of keys and queues its requests itself, for example to combine many
 * of them into one command. Embedded in its owner. */
struct store_extension {
    /* No range boundary is placed inside it, and writes of single keys to it are INVALID. */
    struct span reserved;
    /* store_execute passes admitted requests with this id to `enqueue`, under the same contract. */
    uint32_t command_id;
    void (*enqueue)(struct store_extension *self, struct slice payload,
                    const struct request *request, store_callback callback, void *arg);
    /* The leadership or the range's span has changed, or the store was closed. */
    void (*on_change)(struct store_extension *self, bool leads);
    /* Called by store_free once all commands are answered. */
    void (*free)(struct store_extension *self);
};
/* At most once, before store_attach. */
void store_extend(struct store *store, struct store_extension *extension);
/* The reserved span if it contains `key`, otherwise NULL. */
const struct span *store_reserved_span(const struct store *store, struct slice key);

/* True while commands are evaluated here. `leader` (may be NULL) as replicator_ops.leads. */
bool store_leads(struct store *store, uint64_t *leader);
hlc_timestamp store_applied_timestamp(const struct store *store);
/* This replica has every version of its span at or below it; 0: none was published. */
hlc_timestamp store_closed_timestamp(const struct store *store);
/* What to add to a timeout that was chosen for a local network (replicator.h). */
uint64_t store_slack_ns(const struct store *store);

/* From now on `watch` hears of each write to STORE_SPACE_DATA that is applied here, as leader or as
 * follower, just before it goes into the engine. After a snapshot, and when the borders move, it
 * hears of a deletion of the whole space. Of what is applied early it hears twice, the first time
 * just afterwards. It must not call the store. */
typedef void (*store_watcher)(void *arg, const struct write_op *op);
void store_set_watcher(struct store *store, store_watcher watch, void *arg);
/* The watcher has heard of writes that are not all in the engine yet. Whoever has to see them is
 * still waiting for their latches. */
bool store_is_applying(const struct store *store);

/* What was applied to STORE_SPACE_DATA since the store was made, as leader or as follower. */
struct store_churn {
    uint64_t put_bytes; /* keys and values */
    uint64_t deletions; /* of keys or of spans */
};
struct store_churn store_churn(const struct store *store);

struct store_status {
    bool leads;
    uint64_t term;
    uint64_t span_changes; /* calls of store_set_span */
    hlc_timestamp applied_timestamp;
    size_t requests, request_bytes; /* under way */
    uint64_t commands_per_s;        /* its load, over the last second or so */
    uint64_t peak_per_s;            /* the most that it has had here, halved every two minutes */
    size_t latches, locks, lock_waiters;
    uint64_t oldest_lock_ns; /* for how long one transaction has held or awaited row locks */
    size_t undecided;        /* transactions that keep latches */
    bool keeps_iterator;     /* which pins files of the engine */
};
struct store_status store_status(const struct store *store);
/* For how long the oldest of the undecided transactions has been so, as far as this leadership
 * knows; 0: there is none. */
uint64_t store_undecided_ns(const struct store *store);

/* Asserts the states of all commands under way, their latches, and invariant 2. Between turns, for
 * tests and simulations. */
void store_check_invariants(const struct store *store);

/* ---- the engine's key space ----------------------------------------------------------------- */

/* First byte of every key that is written through a store. Below it is the replicator's (applied
 * index). All but the first are spaces of user keys: which range they belong to is for its borders
 * to say. */
enum store_space {
    STORE_SPACE_LOCAL = 0x10,   /* a range's own state */
    STORE_SPACE_RECORDS = 0x20, /* and the next two: records of commits, under user keys */
    STORE_SPACE_DATA = 0x30     /* versioned user keys */
};

/* A range's own state lies together, under its id. The key for one of a kind; whoever has more of
 * it appends. Kinds: 't' bound of all tickets, 'v' threshold of old versions, 's' fences, 'f' floor
 * of commit ids, 'i' a commit id (for latches alone), 'u' undecided transactions, 'c' closed
 * timestamp.
 *
 * Both halves of a split inherit all of it. Of what a range keeps when nothing is undecided, each
 * value is a row of tickets, u64le, that may rise without harm: a merge keeps the larger ones. */
enum { STORE_LOCAL_KEY_BYTES = 10 };
struct slice store_local_key(uint64_t range, char kind, uint8_t out[STORE_LOCAL_KEY_BYTES]);
uint64_t store_range(const struct store *store);
struct span store_span(const struct store *store); /* of its data */
struct ticket_clock *store_tickets(const struct store *store);
struct engine *store_engine(const struct store *store);

#endif
