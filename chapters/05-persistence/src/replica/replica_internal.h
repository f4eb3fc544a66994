/* replica_internal.h - what the files of the replica share. Not for other modules. */
#ifndef CAIRN_REPLICA_INTERNAL_H
#define CAIRN_REPLICA_INTERNAL_H

#include "arena.h"
#include "group_map.h"
#include "payload_cache.h"
#include "raft_wire.h"
#include "replica.h"
#include "write_batch.h"

/* From extras/, which no lesson teaches. */
#include "replica_compression.h"
#include "replica_ingest.h"
#include "replica_lag.h"
#include "replica_pace.h"
#include "replica_quarantine.h"
#include "replica_sleep.h"
#include "replica_stall.h"
#include "replica_urgent.h"

enum { STAGED_PATH_MAX = 600 };

/* Messages, and entries to be reported as PERSISTED, that wait until the log is synced up to
 * `position`. */
struct persist_ticket {
    struct persist_ticket *next;
    struct replica *replica;
    uint64_t position;
    uint64_t last_index, last_term; /* 0: no entries */
    bool install;                   /* the snapshot record is now durable: install it */
    size_t message_count;
    struct raft_message messages[];
};

/* A data_span that is owned. */
struct kept_span {
    struct buf start, end;
};

/* A snapshot on its way to one follower. */
struct snapshot_sender {
    struct replica *replica;
    struct snapshot_sender *next;
    uint64_t to, to_replica;
    uint64_t transfer; /* tells its chunks from those of another try */
    uint64_t term, index, index_term;
    struct engine_snapshot *snapshot;
    const struct kept_span *span; /* of the group's data, the one being sent */
    struct buf resume_key;        /* in it: the next chunk starts here */
    uint64_t sequence;
    bool last_sent;
    struct chunk_delivery *delivery; /* of the chunk under way; NULL: none */
    struct env_timer pause; /* the follower has no room: it is told to the core a little later */
};

/* A snapshot arriving here, or the last one that has arrived. */
struct snapshot_receiver {
    struct file *file;                  /* NULL: none under way */
    struct raft_message announcement;   /* for the core, when everything is here */
    struct raft_configuration *members; /* as of its last entry; owned */
    uint64_t transfer;
    uint64_t next_sequence; /* 0: it has nothing */
    uint64_t offset, synced_offset;
    struct staging_sync *sync; /* under way; NULL: none */
    char path[STAGED_PATH_MAX];
};

/* A staged snapshot on its way into the engine, one record a turn. */
struct snapshot_installer {
    struct file *file; /* NULL: none under way */
    uint64_t index, term;
    uint64_t offset;
};

enum replica_fate {
    REPLICA_MEMBER,
    REPLICA_REMOVED,  /* the owner is yet to be told */
    REPLICA_DISOWNED, /* it has been told */
    REPLICA_DOOMED    /* replica_destroy was called */
};

struct replica {
    struct replicator base;
    struct replica_set *set;
    struct replica *next;
    uint64_t group, id;
    enum replica_fate fate;
    bool awaits_snapshot; /* as in its group_state */
    const struct state_machine_ops *machine;
    void *machine_arg;
    bool (*takes_snapshot)(void *arg, const struct snapshot_offer *offer);
    void *takes_snapshot_arg;
    struct kept_span *data; /* its keys in the engine, in one or more spans */
    size_t data_count;

    struct raft *raft;
    struct raft_update update;
    struct env_timer timer;
    uint64_t postponed_ns; /* since when a stall has kept its tick waiting; 0: it has not */
    uint64_t urgent_until_ns;
    struct election_backoff backoff;
    struct quarantine quarantine;
    struct payload_cache cache;
    uint64_t unapplied_saved_bytes; /* by compression, in the entries that wait to be applied */

    /* Which lists of the set it is in. A group that nothing happens to is in none of them. */
    bool touched, due, written;
    struct replica *next_touched, *next_due, *next_applying, *next_written, *next_installing;
    struct replica *older_cache, *newer_cache;

    bool asleep, held_back;       /* held back: not yet its turn to have a timer, after the start */
    bool wakes_first;             /* as in its options */
    struct watched_node *watched; /* in one of its two lists; NULL: in none */
    struct replica **list, *next_listed, **listed_at;
    struct raft_configuration followed; /* the members whose nodes are watched for its sake */

    uint64_t applied, applied_term;     /* what the engine holds */
    uint64_t collected, collected_term; /* and the turn's batch, which may wait for the engine */
    uint64_t commit;
    uint64_t apply_limit; /* see replica_limit_apply */
    uint64_t lag_mark;    /* see replica_lag.c */
    bool leads;           /* announced to the state machine */
    uint64_t leads_term;

    struct proposal *proposals, **proposals_tail; /* by index */
    uint64_t proposal_bytes;
    struct read_barrier *barriers;       /* asked, not confirmed */
    struct read_barrier *ready_barriers; /* confirmed, wait for apply; any order */
    uint64_t next_read_id;
    uint64_t barrier_ns; /* when the last barrier was asked for */

    struct snapshot_sender *senders;
    struct snapshot_receiver receiver;
    struct snapshot_installer installer;
    uint64_t sent_index; /* of the oldest snapshot that a follower may still be waiting for */
    bool has_staged;     /* there may be files of its snapshots; true after a start */
    /* The log says that a snapshot is the state, and the engine does not hold it yet. */
    bool installing;
    uint64_t offspring_index; /* of the last entry that a group has grown out of; 0: none */
};

/* An answer that must not be given inside the call that asked. */
struct deferred_answer {
    struct deferred_answer *next;
    struct proposal *proposal; /* one of the two */
    struct read_barrier *barrier;
    enum status status;
};

struct replica_set {
    struct replica_set_options options;
    struct raft_extension extension; /* options.election_timeout_ns includes its timeout_ms */
    struct env *env;
    uint64_t started_ns;
    struct replica *replicas; /* all, for the start and the end */
    struct group_map by_group;
    struct replica *touched;        /* to be finished at the end of this turn */
    struct replica *due, **due_end; /* with entries to apply or reads to let go, oldest first */
    struct replica *applying;       /* with entries in the turn's batch */
    struct replica *written;        /* with entries that the next flush may let go */
    struct replica *flushing;       /* the same, of the flush under way */
    struct replica *installing;     /* with a snapshot on its way into the engine */
    struct replica *oldest_cache, *newest_cache; /* by the time of their last entry */
    uint64_t cached_bytes, proposal_bytes;       /* of all groups */
    struct persist_ticket *tickets, **tickets_tail;
    struct deferred_answer *answers, **answers_tail;
    struct env_task answer_task, again_task;
    struct env_turn_hook raft_hook, apply_hook;
    uint64_t reading_end_ns; /* of this turn's reads without a barrier; 0: there was none */
    struct env_timer flush_timer, retry_timer;
    struct arena arena;        /* of the message being received */
    struct buf scratch;        /* of the message being sent */
    struct write_batch *batch; /* of the turn */
    size_t written_bytes;      /* of it: they are in the engine */
    bool engine_full;          /* the last batch was refused for lack of disk */
    bool batch_pending;        /* some of it is not in yet: that comes before anything else */
    struct env_timer install_timer;
    size_t snapshots_out; /* senders, of all groups */
    uint64_t transfers;   /* senders there have been */
    struct chunk_delivery *deliveries;
    uint64_t next_chunk_ns; /* no chunk leaves earlier */

    struct engine_flush_op *flush; /* under way */
    bool flush_wanted;             /* whatever the size of the log */
    uint64_t flushed_log_end;      /* as replica_set_uncompressed_log_end counts */
    uint64_t watched_log_end; /* at the last look for garbage */

    uint64_t give_way_tries, give_way_due_ns; /* see replica_set_give_way */
    enum storage_state logged_storage;
    struct shutdown_transfers shutdown;

    struct node_watch watch;
    struct node_pace pace;
    struct urgent_quota urgent;
    struct disk_watch disk;
    struct apply_lag lag;
    struct apply_ingestion ingestion;
    struct entry_compression compression;
    struct demolition *demolitions; /* of groups that are being destroyed */
    struct write_batch unborn;      /* see replica_set_erase_unborn; not in the engine yet */
    /* Groups whose erasure is in the engine's memory; the flush under way covers the first ones. */
    uint64_t *erased;
    size_t erased_count, erased_capacity, erased_flushing;

    void (*on_removed)(void *arg, uint64_t group); /* NULL: nobody */
    void *on_removed_arg;
    struct env_task removal_task;
    struct farewell *farewells;
    size_t farewell_count;

    replica_stranger on_stranger; /* NULL: nobody */
    void *on_stranger_arg;

    uint64_t refusals, refusal_log_due_ns; /* see replica_set_note_refusal */

    struct counter *proposals, *applied_entries, *messages_out, *messages_in, *messages_dropped;
    struct counter *snapshots_sent, *snapshots_installed, *leader_changes;
};

/* replica.c */
void replica_free(struct replica *replica);
void replica_touch(struct replica *replica);
/* Adds the deletion of all keys that belong to the group. */
void replica_delete_data(const struct replica *replica, struct write_batch *batch);
/* After a step: puts the replica on the list for TURN_APPLY if there is anything to do for it. */
void replica_note_due(struct replica *replica);
/* Its log holds entries that a flush of the engine may make dispensable. */
void replica_note_written(struct replica *replica);
/* Gives the memory of payloads back that were not used for longest, above the node's limit. */
void replica_trim_caches(struct replica *replica);
void replica_leave_caches(struct replica *replica);
/* Steps the core and touches the replica; stores payloads of new entries (payloads may be NULL). */
enum status replica_step(struct replica *replica, struct raft_event *event,
                         const struct slice *payloads);
struct replica *replica_set_find(struct replica_set *set, uint64_t group);
void replica_set_answer(struct replica_set *set, struct proposal *proposal,
                        struct read_barrier *barrier, enum status status);
/* Counts a message that breaks the protocol. Who sends one sends many: now and then a line in the
 * log speaks for all since the last one. */
void replica_set_note_refusal(struct replica_set *set, const struct raft_message *message);
/* The payload of an entry: from the cache, else read into `scratch` (replaced). Fatal if the log
 * lost it. */
struct slice replica_payload(struct replica *replica, uint64_t index, struct buf *scratch);
/* A message without entries, in the name of a group that need not be here. */
void replica_set_send(struct replica_set *set, uint64_t group, const struct raft_message *message);

/* replica_members.c */
/* Into the cache, in the form that the log store takes. */
void replica_keep_payload(struct replica *replica, uint64_t index, struct slice payload);
/* Of that form, the state machine's part. */
struct slice replica_own_payload(const struct replica *replica, uint64_t index, struct slice kept);
/* Those of the group's log, for raft_options. The caller frees *out, whatever the status. */
enum status replica_read_changes(const struct replica *replica, struct raft_change **out,
                                 size_t *count, struct error *error) MUST_CHECK;
/* The newest that is committed for certain. Valid until the next step. */
const struct raft_configuration *replica_committed_configuration(const struct replica *replica);
/* Tells the core that the entry with that configuration is committed. */
void replica_recall_commit(struct replica *replica);
/* End of a group's turn: does what follows from its configuration. */
void replica_follow_members(struct replica *replica);
void replica_set_tell_removed(void *set);
/* A REMOVED message that is being sent: it is repeated, once a second. */
void replica_keep_farewell(struct replica *replica, const struct raft_message *message);
void replica_set_repeat_farewells(struct replica_set *set);
void replica_set_drop_farewells(struct replica_set *set);
/* A message to a replica that was here once. */
void replica_answer_for_tombstone(struct replica_set *set, const struct raft_wire_message *wire);

/* replica_turn.c */
void replica_turn_raft(void *set);
void replica_on_synced(void *set, uint64_t position);
void replica_send(struct replica *replica, const struct raft_message *message);
void replica_check_leadership(struct replica *replica);
void replica_step_down(struct replica *replica);

/* replica_birth.c */
/* Both as in a snapshot's chunk. BUSY: the replica does not take it now; INVALID. */
enum status replica_check_keys(const struct replica *replica, struct slice purpose,
                               struct slice spans, struct error *error) MUST_CHECK;
/* A message to a group that is not here. */
void replica_meet_stranger(struct replica_set *set, const struct raft_wire_message *wire);
/* True: the message comes from a member that lacks the group's data, and has been dealt with. */
bool replica_hear_empty_member(struct replica *replica, struct raft_message *message);
/* Of a replica that awaits its first snapshot: what it may hear, and what it says in place of the
 * core's message. */
bool replica_empty_may_hear(const struct raft_message *message);
struct raft_message replica_empty_says(const struct raft_message *message);
/* OK: a replica as in `state` is open now. */
enum status replica_admit_stranger(struct replica_set *set, const struct group_state *state,
                                   struct error *error) MUST_CHECK;
/* Whether a snapshot must not replace the log yet; then sees to it that it soon may. */
bool replica_needs_log(struct replica *replica);

/* replica_destroy.c */
/* At the start, before any group is opened. */
void replica_set_redo_erasures(struct replica_set *set);
/* A flush has succeeded. */
void replica_set_settle_erasures(struct replica_set *set);
/* Once a second: the engine may have been busy. */
void replica_set_write_unborn(struct replica_set *set);
bool replica_set_erases_unborn(const struct replica_set *set);
void replica_set_drop_demolitions(struct replica_set *set);

/* replica_apply.c */
void replica_turn_apply(void *set);
/* The applied index in the engine, or in what the engine has flushed. 0, 0: there is none yet. */
void replica_put_applied(uint64_t group, uint64_t index, uint64_t term, struct write_batch *batch);
void replica_delete_applied(uint64_t group, struct write_batch *batch);
void replica_write_applied(const struct replica *replica, uint64_t index, uint64_t term,
                           struct write_batch *batch);
enum status replica_read_applied(const struct replica *replica, bool flushed, uint64_t *index,
                                 uint64_t *term, struct error *error) MUST_CHECK;
void replica_release_barriers(struct replica *replica);
void replica_set_maybe_flush(void *set);
/* Starts a flush, unless one is under way: who waits for it looks again afterwards. */
void replica_set_ask_for_flush(struct replica_set *set);
/* Once a second. */
void replica_set_look_for_garbage(struct replica_set *set);

/* replica_snapshot.c */
void replica_snapshot_send(struct replica *replica, uint64_t to);
void replica_snapshot_abandon_sends(struct replica *replica);
/* Only those to replicas that are no members any more. */
void replica_snapshot_abandon_removed(struct replica *replica);
/* Those under way have other borders than the group's data: the core asks for new ones. */
void replica_snapshot_begin_anew(struct replica *replica);
/* Whether a snapshot up to `index` waits in its file. */
bool replica_snapshot_is_staged(const struct replica *replica, uint64_t index);
void replica_snapshot_install_start(struct replica *replica, uint64_t index, uint64_t term);
void replica_snapshot_install_step(void *set);
/* At open: blocks until the staged snapshot is in the engine. */
enum status replica_snapshot_reinstall(struct replica *replica, uint64_t index, uint64_t term,
                                       struct error *error) MUST_CHECK;
/* Reads the batches of a staged snapshot without installing them. */
enum status replica_snapshot_visit(struct replica *replica, uint64_t index,
                                   enum status (*visit)(void *arg, struct slice batch,
                                                        struct error *error),
                                   void *arg, struct error *error) MUST_CHECK;
void replica_snapshot_deinit(struct replica *replica);

/* replica_chunks.c */
enum chunk_effort { CHUNK_ONCE, CHUNK_INSIST };
/* Takes the bytes out of `chunk`. `done` comes once, in a later step, unless it is cancelled. */
struct chunk_delivery *replica_deliver_chunk(struct replica_set *set, uint64_t to,
                                             struct buf *chunk, enum chunk_effort effort,
                                             void (*done)(void *arg, enum status status),
                                             void *arg);
void replica_cancel_chunk(struct chunk_delivery *delivery);
void replica_set_drop_deliveries(struct replica_set *set);

/* replica_staging.c */
/* suffix: "part" while it is written, then "snapshot". */
void replica_staged_path(const struct replica *replica, uint64_t index, const char *suffix,
                         char out[STAGED_PATH_MAX]);
/* True: a sync of the receiver's file is short now. Else it sees to that, off the loop. */
bool replica_staging_is_settled(struct replica *replica);
/* Closes the receiver's file, if it has one. */
void replica_staging_close(struct replica *replica);
/* The same, and removes it: what cannot be completed gives its space back. */
void replica_staging_abandon(struct replica *replica);
void replica_snapshot_forget(struct replica *replica, uint64_t up_to_index);
/* At the start: removes the files of replicas that are not here. */
void replica_set_sweep_staged(struct replica_set *set);

#endif
