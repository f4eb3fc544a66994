/* store_internal.h - what the sources store*.c share. For no one else. */
#ifndef CAIRN_STORE_INTERNAL_H
#define CAIRN_STORE_INTERNAL_H

#include "latch_watch.h"
#include "log_limit.h"
#include "store.h"
#include "store_marks.h"
#include "store_quiesce.h"

/* Where a command is in its life. Who may go from where to where, and by which function, is the
 * table in store_wait.c. */
#define OPERATION_STATE_LIST(X)                                                                    \
    X(NEW)        /* being set up */                                                               \
    X(LATCHING)   /* a write: waits for latches */                                                 \
    X(LATCHED)    /* has them */                                                                   \
    X(DATING)     /* waits for its ticket */                                                       \
    X(DATED)      /* has it */                                                                     \
    X(SETTLING)   /* waits until no later ticket can be smaller */                                 \
    X(SETTLED)    /* none can */                                                                   \
    X(PROVING)    /* a read: waits for the proof that this node leads */                           \
    X(PROVEN)     /* there it is */                                                                \
    X(WATCHING)   /* a read: waits for writes that may be stamped below its ticket */              \
    X(WATCHED)    /* they are applied */                                                           \
    X(EVALUATING) /* on the loop */                                                                \
    X(LANE)       /* being evaluated on the read lane */                                           \
    X(LOCKING)    /* waits in the queue of a row lock */                                           \
    X(LOCKED)     /* has it */                                                                     \
    X(CONFIRMING) /* a write with nothing to propose: its answer waits for the proof */            \
    X(CONFIRMED)  /* there it is */                                                                \
    X(FAILED)     /* what it waited for will not come: `outcome` says why */                       \
    X(DEFERRED)   /* applied early: waits for the next proposal of the node */                     \
    X(PROPOSED)   /* its effect is with the replicator */                                          \
    X(REJECTED)   /* its entry had no effect; the replicator's answer follows */                   \
    X(DONE)

enum operation_state {
#define OPERATION_STATE_ENUM(name) OPERATION_##name,
    OPERATION_STATE_LIST(OPERATION_STATE_ENUM)
#undef OPERATION_STATE_ENUM
        OPERATION_STATE_COUNT
};

struct txn_effect {
    struct txn_id txn;
    bool release; /* else: touch */
    struct txn_effect *next;
};

/* Of a transaction that is prepared and not decided. */
struct held_latches {
    struct txn_id txn;
    bool is_inherited; /* from an earlier leadership, by store_hold */
    uint64_t since_ns;
    uint64_t touched_ns; /* see store_held_touch */
    struct latch_guard guard;
    struct latch_guard borders; /* see held_latches_keep_borders */
    struct latch *latches;      /* the array in which the guard's lie */
    struct arena arena;         /* of their keys */
    const void *memo;           /* see evaluation_hold */
    struct arena memo_arena;    /* see store_held_set_memo */
    uint64_t size_bytes;        /* as counted in the store's `usage` */
    struct held_latches *next, *prev;
};

struct wanted_lock {
    struct lock_request request;
    struct slice key; /* in the arena */
    struct wanted_lock *next;
};

/* Both NULL unless the request is traced. */
struct operation_trace {
    struct trace_span *command, *state;
};

/* One request under way. Pooled. */
struct operation {
    struct store *store;
    struct evaluation evaluation;
    enum operation_state state;
    uint64_t term;       /* of the leadership it began in */
    uint64_t spans_seen; /* store.spans when its keys were last compared with the range's */
    uint64_t started_ns;

    struct arena arena;
    size_t payload_bytes;
    struct buf reply;
    struct write_batch batch;
    struct request request;
    struct operation_trace trace;
    store_callback callback;
    void *arg;

    struct latch_guard guard; /* of a read: its spans, for `watch` */
    size_t latch_capacity;
    struct latch_watch watch;
    struct ticket_wait ticket_wait;
    hlc_timestamp drawn; /* the last ticket */

    size_t own_latches;            /* see evaluation_set_rank */
    struct txn_id holder, decided; /* by the last evaluation: whose latches stay, whose go; 0 */
    struct slice effect;           /* by the last evaluation, in the arena */
    size_t released;               /* latches that do not stay */
    const void *memo;              /* for those that do */
    size_t *counted_in;            /* see evaluation_count_decision; or NULL */

    struct wanted_lock *wanted, **wanted_end; /* by the last evaluation */
    struct txn_effect *effects;               /* of the last evaluation */
    struct lock_wait lock_wait;
    bool wants_later_ticket; /* the last evaluation has called evaluation_redate */
    unsigned redatings;      /* how many have */
    bool is_lock_delayed;    /* it has asked for a lock that store_quiesce.h holds back */

    bool is_closed_read;       /* store_closed.c: it does not depend on a leadership */
    bool is_early;             /* store_early.c has applied its batch */
    unsigned lane_runs;        /* how often the engine said WOULD_BLOCK */
    hlc_timestamp stamp;       /* of the versions that it writes; 0: none */
    uint64_t sequence;         /* of its proposal */
    enum status outcome;       /* LANE, CONFIRMING: of the evaluation; FAILED: of the wait */
    _Atomic bool is_cancelled; /* LANE: the loop sets it, and the lane reads it */
    bool is_postponed;         /* LANE: not evaluated, because too many replies were waiting */

    struct read_barrier barrier;
    struct rider rider;
    struct proposal proposal;
    struct env_work work;
    struct engine_snapshot *snapshot;
    struct env_timer deadline;
    struct cancel_waiter cancel;

    struct error error;
    struct operation *next, *prev; /* all that are under way, in order of arrival */
    struct operation *ready_next;  /* in the ready list, or in the pool */
};

/* Of an entry in the turn's batch. */
struct waiting_effect {
    struct waiting_effect *next;
    struct store_effect effect;
    uint8_t bytes[];
};

/* On the loop: sees everything that is applied. */
struct kept_iterator {
    struct engine_iterator *it; /* NULL: none at the moment */
    bool is_stale;              /* the range was written since it was made or refreshed */
    bool lent;                  /* to an evaluation */
};

struct closed_timestamp {
    hlc_timestamp applied, applying; /* in the engine; in the turn's batch */
    uint64_t reads;
    struct counter *follower_reads;
};

enum { COMMAND_BUCKETS = 64 };

struct store {
    struct store_options options;
    struct env *env;
    struct engine *engine;
    struct replicator *replicator;
    const struct command *commands[COMMAND_BUCKETS]; /* open addressing by id */
    size_t command_count;

    bool leads;
    bool closed; /* store_close */
    bool frozen; /* store_set_frozen */
    uint64_t term;
    hlc_timestamp applied_timestamp, applying_timestamp;
    hlc_timestamp bound; /* store_apply.c */
    struct closed_timestamp closed_timestamp;
    uint64_t proposal_sequence;
    size_t owed_count;   /* batches of this term that were applied early and are not in the log */
    bool suspends_early; /* see store_early.h */
    enum status owed_refusal; /* what the replicator last said to one of them */
    struct kept_iterator kept;
    const struct store_owner *owner; /* NULL: none */
    void *owner_arg;
    struct store_extension *extension; /* NULL: none */
    struct waiting_effect *effects, **effects_end;
    uint64_t spans; /* how many the range has had */

    struct latches latches;
    struct held_latches *held;
    size_t held_count;
    struct store_held_usage *usage; /* the node's; may be NULL */
    enum status (*restore)(void *arg, struct error *error);
    void *restore_arg;
    struct env_timer takeover; /* runs between two calls of `restore` */
    bool takeover_continues;
    struct lock_table *locks;
    struct env_timer upkeep; /* runs while the store is in use */
    uint64_t upkeep_ns;      /* when it was last started */
    uint64_t commands_taken; /* since then */
    uint64_t commands_per_s; /* in the interval before */
    uint64_t peak_per_s, peak_ns;
    store_observer observe; /* NULL: nobody */
    void *observe_arg;
    store_watcher watch; /* likewise */
    void *watch_arg;
    bool applying; /* store_is_applying */
    struct store_churn churn;
    struct store_marks marks;

    struct operation *first, *last;
    size_t request_count, request_bytes;
    struct operation *ready_first, **ready_end;
    struct env_task ready_task;
    struct operation *pool;
    size_t pool_count;

    struct store_quiescence quiescence;

    struct log_limit log_limit; /* of complaints about malformed commands */
    struct buf entry;           /* scratch: a packed StoreEntry */
    struct arena apply_arena;

    struct counter *commands_total, *proposals_total, *applied_total, *rejected_total;
    struct counter *latch_waits_total, *read_waits_total, *lock_waits_total, *deadlocks_total,
        *lane_total, *early_total;
    struct histogram *command_ns;
};

/* store.c: NULL if there is none. */
const struct command *store_command(struct store *store, uint32_t id);
/* store.c: a command was admitted. */
void store_note_command(struct store *store);
/* store.c: calls the extension's on_change. */
void store_notify_extension(struct store *store);

/* ---- store_operation.c ---------------------------------------------------------------------- */

/* A new one, last in the list of all that are under way. */
struct operation *operation_take(struct store *store);
/* Out of that list; then, when nothing points at it any more, its memory back. */
void operation_leave(struct operation *operation);
void operation_recycle(struct operation *operation);
void operations_free_pool(struct store *store);
void operations_check_invariants(const struct store *store);

/* ---- store_held.c --------------------------------------------------------------------------- */

/* The operation's batch is applied. */
void held_latches_keep(struct operation *operation);
void held_latches_drop_rank(struct store *store, struct txn_id txn);
/* Adds a latch that keeps splits and merges out until the transaction is decided, so that its other
 * latches can go sooner. NULL: it holds none, this was asked before, or a split waits already. */
struct held_latches *held_latches_keep_borders(struct store *store, struct txn_id txn);
void held_latches_release(struct store *store, struct txn_id txn);
void held_latches_release_all(struct store *store);

/* ---- store_execute.c ------------------------------------------------------------------------- */

/* The one exit; the operation is gone afterwards. The plain form words the error itself. */
void operation_answer(struct operation *operation, enum status status);
void operation_answer_plain(struct operation *operation, enum status status);
/* Releases, or keeps alive, the row locks that its evaluation has named; once. */
void operation_carry_out_effects(struct operation *operation);
/* The leadership in which it began still lasts. */
bool operation_is_current(const struct operation *operation);
/* Both false: it may not be evaluated here any more, and was answered. */
bool operation_may_go_on(struct operation *operation);
bool operation_is_still_here(struct operation *operation);
/* The range holds other keys now: whoever waits for what has left it is told. */
void operations_leave(struct store *store);
/* For store_free: answers all that are under way. */
void operations_answer_all(struct store *store);

/* ---- store_wait.c ---------------------------------------------------------------------------- */

/* As operation_take, and ready to wait for anything. */
struct operation *operation_new(struct store *store);
/* Asserts that the table of transitions allows it. */
void operation_enter(struct operation *operation, enum operation_state state);
/* While it is armed, its deadline and its cancel token can end a wait. */
void operation_arm(struct operation *operation);
void operation_arm_impatient(struct operation *operation, uint64_t patience_ns);
void operation_disarm(struct operation *operation);
/* It leaves every queue; or it is answered `status` later in this turn; or both, if it waits. */
void operation_stop_each_wait(struct operation *operation);
void operation_fail_wait(struct operation *operation, enum status status);
void operation_stop_waiting(struct operation *operation, enum status status);
/* Leadership was lost: whoever waits is told, unless the replicator tells it. */
void operations_abandon(struct store *store);
/* The task that runs what is ready. */
void operations_run_ready(void *arg);

/* ---- store_run.c ----------------------------------------------------------------------------- */

/* The stations up to an evaluation, in their order. Each passes the operation on, or leaves it
 * waiting, or answers it: the caller must not touch it again. */
void operation_date(struct operation *operation);
void operation_take_ticket(struct operation *operation);
void operation_settle(struct operation *operation);
void operation_approach(struct operation *operation);
void operation_prove(struct operation *operation);
void operation_watch(struct operation *operation);
void operation_evaluate(struct operation *operation);
/* The detours from there. */
void operation_go_to_lane(struct operation *operation);
void operation_take_locks(struct operation *operation);
void operation_wait_for_lock(struct operation *operation);

/* ---- store_propose.c ------------------------------------------------------------------------- */

/* It was evaluated, with this outcome. */
void operation_conclude(struct operation *operation, enum status status);
/* Proposes its batch, now or soon; it is answered when the batch is applied, or lost. */
void operation_replicate(struct operation *operation);
/* Answers `status` once this node has proven that it still leads, or else with the failure. */
void operation_confirm(struct operation *operation, enum status status);
void operation_propose(struct operation *operation);
/* The entry of a proposed operation was applied without effect. */
void operation_reject(struct operation *operation);
/* The replicator's answer. */
void operation_on_proposed(struct proposal *proposal, enum status status, uint64_t index);

/* ---- store_early.c -------------------------------------------------------------------------- */

/* Of a command that `is_foregone`: writes its versions and releases the transaction's latches and
 * row locks. False: it has done none of this, and the batch takes the usual way. */
bool operation_apply_early(struct operation *operation);
/* True: the command was applied early, and its entry goes out with a later proposal. False: the
 * caller proposes it; all deferred entries have been proposed before it. */
bool operation_defer_if_foregone(struct operation *operation);
/* True: the log refused the entry of a command that was applied early. It is proposed again. */
bool operation_defer_if_owed(struct operation *operation);

/* ---- store_closed.c ------------------------------------------------------------------------- */

enum status store_load_closed(struct store *store, struct error *error) MUST_CHECK;
/* For each applied write outside STORE_SPACE_DATA. */
void store_note_closed(struct store *store, const struct write_op *op);
/* False if a follower need not even decode the command. */
bool store_may_serve_closed(struct store *store, uint32_t command_id);
/* Whether this replica can evaluate a historical read by itself. Marks the operation if so. */
bool operation_admit_closed(struct operation *operation);
/* Evaluates such a read. */
void operation_read_closed(struct operation *operation);

/* ---- store_trace.c -------------------------------------------------------------------------- */

/* For a traced request: it was admitted, has entered a state, was proposed, is answered. */
void operation_trace_begin(struct operation *operation);
void operation_trace_state(struct operation *operation);
void operation_trace_proposal(struct operation *operation);
void operation_trace_end(struct operation *operation, enum status status);

/* ---- store_lookup.c ------------------------------------------------------------------------- */

/* The range's keys have been written, or some of them. */
void store_note_engine_changed(struct store *store);
/* Nobody has asked for long, or everything may have changed. */
void store_drop_iterator(struct store *store);

/* ---- store_apply.c -------------------------------------------------------------------------- */

struct slice store_pack_entry(struct store *store, const struct operation *operation);
void store_drop_effects(struct store *store);
/* Tells the watcher that any key may be different now. */
void store_note_upheaval(const struct store *store);
enum status store_load_bound(struct store *store, struct error *error) MUST_CHECK;

#endif
