/* replica.h - Raft groups made durable: the shell around raft.h.
 *
 * A replica_set is all the groups that this node takes part in. Messages and proposals that arrive
 * in a turn of the loop only step the core. What follows from them happens once, at its end:
 *
 *   TURN_RAFT   each group that was touched forms its update, sends what may go at once (a leader's
 *               appends travel while its own disk works, Thesis 10.2.1), and appends entries and
 *               hard states to the log store
 *   TURN_WAL    one write and one sync for all groups
 *   TURN_APPLY  the committed entries of all groups go into the engine as one batch; then answers
 *
 * When a sync completes, what waited for it (votes, acknowledgements, PERSISTED) goes out.
 *
 * Invariants (with those of raft.h)
 *  1. No vote and no acknowledgement leaves before what it promises is synced.
 *  2. Where the engine has an applied index, it has the effects of all entries up to it.
 *  3. The log is compacted only below the applied index that the engine has *flushed*.
 *  4. A snapshot is staged in a synced file; one log record makes it current; installing it is
 *     repeated after a crash until the engine's flushed applied index reaches it.
 *  5. A replica is made, and told that it is removed, only on the word of a committed
 *     configuration. It never answers for another replica of the group on its node.
 *
 * On the loop; nothing suspends. */
#ifndef CAIRN_REPLICA_H
#define CAIRN_REPLICA_H

#include "engine.h"
#include "env.h"
#include "log_store.h"
#include "metrics.h"
#include "raft.h"
#include "replicator.h"

/* From extras/, which no lesson teaches. */
#include "replica_hand_over.h"

struct replica_set;
struct replica;

/* How messages leave. Implemented by peers.h; tests connect sets directly. */
struct raft_transport_ops {
    /* One way; false when it was dropped (not connected, or the peer's queue is full). */
    bool (*send)(void *self, uint64_t to, struct slice message);
    /* A piece of a snapshot; `done` comes once, in a later step. */
    void (*send_chunk)(void *self, uint64_t to, struct slice chunk,
                       void (*done)(void *arg, enum status status), void *arg);
};

struct replica_set_options {
    struct env *env;
    struct log_store *log;
    struct engine *engine;
    struct metrics *metrics;
    const char *snapshot_dir; /* staged snapshots; created if missing */
    uint64_t node_id;
    const struct raft_transport_ops *transport;
    void *transport_arg;
    uint64_t heartbeat_interval_ns, election_timeout_ns; /* 0: raft.h's */
    /* A group that nobody wanted anything of for so long sleeps: it sends nothing and has no timer.
     * One heartbeat to each other node vouches for all of them; the same for all nodes. 0: never.
     */
    uint64_t sleep_after_ns;
    raft_listener listener; /* of the cores' decisions; NULL: nobody */
    void *listener_arg;
    uint64_t flush_log_bytes; /* flush the engine and compact when the log is larger; 0: 64 MiB */
    uint64_t keep_log_bytes;  /* of log kept for a follower that lags; 0: 256 MiB */
    uint64_t proposal_quota_bytes; /* proposals under way, of all groups; above: BUSY; 0: 32 MiB */
    uint64_t snapshot_bytes_per_s; /* of all snapshots that this node sends; 0: 64 MiB */
    uint32_t writes_per_turn;      /* to the engine; the rest of a larger batch follows; 0: 1,024 */
};

struct replica_set *replica_set_new(const struct replica_set_options *options);
/* Proposals and reads under way are not answered. No chunk may be under way: free the transport
 * first. Close the engine next, before the loop goes on: a flush under way must not report. */
void replica_set_free(struct replica_set *set);

/* Keys of the engine, from `start` to below `end`. */
struct data_span {
    struct slice start, end;
};

/* Of a snapshot that a leader brings. Only its first chunk has a purpose, or other keys. */
struct snapshot_offer {
    struct slice purpose; /* of the sender's group */
    bool has_other_keys;  /* than those that belong to the group here */
};

struct replica_options {
    uint64_t group;
    /* The engine keys that belong to the group: a snapshot carries them. */
    struct slice data_start, data_end;
    /* More of them, where they do not lie in one piece. Copied; no two spans overlap. */
    const struct data_span *more_data;
    size_t more_count;
    const struct state_machine_ops *machine;
    void *machine_arg;
    /* All other groups need this one; at most one of a set. It wakes first, and as a leader it goes
     * on while the engine refuses writes. So its state machine must not read back what it
     * writes. */
    bool wakes_first;
    /* Asked at every chunk. False: not now. Other keys are replaced along with the group's own.
     * NULL: every snapshot is taken that has none. */
    bool (*takes_snapshot)(void *arg, const struct snapshot_offer *offer);
    void *takes_snapshot_arg;
};

/* Brings up a group that the log store has as GROUP_LIVE. Repeats a snapshot's
 * installation if the crash came in between. CORRUPT: log and engine do not fit together. */
enum status replica_open(struct replica_set *set, const struct replica_options *options,
                         struct replica **out, struct error *error) MUST_CHECK;
struct replicator *replica_replicator(struct replica *replica);

/* From the network; `from` is whose connection it came over. Malformed or misdirected messages, and
 * those that claim to be another node's, are counted and dropped. So is what no honest member sends
 * (raft_credible, raft_step), which the log mentions now and then. */
void replica_set_receive(struct replica_set *set, uint64_t from, struct slice message);
/* A chunk of a snapshot: OK and the next sequence number expected, or why it was refused. */
enum status replica_set_receive_chunk(struct replica_set *set, uint64_t from, struct slice chunk,
                                      uint64_t *next_sequence, struct error *error) MUST_CHECK;
/* A peer's connection came or went: stop or resume streaming appends to it. */
void replica_set_peer_connected(struct replica_set *set, uint64_t node_id, bool connected);

/* A follower begins to apply no entry above `index`; 0 lifts the limit. It still stores and
 * acknowledges entries, so commits do not wait. A leader ignores the limit. */
void replica_limit_apply(struct replica *replica, uint64_t index);
/* True unless entries or a snapshot beyond the applied index are on their way into the engine. */
bool replica_apply_is_idle(const struct replica *replica);

/* ---- groups that come while the node runs (replica_birth.c) ---------------------------------- */

/* The entry that stands for what a new group has from its parent: its log begins behind it. */
enum { REPLICA_BIRTH_INDEX = 1, REPLICA_BIRTH_TERM = 1 };
/* Into the batch that brings its data: the engine has the new group's birth entry. */
void replica_put_birth(uint64_t group, struct write_batch *batch);
/* Once, after replica_open, to a group that was born here just now. leads: it leads the first term
 * without an election; one member in all may, and only once. */
void replica_begin(struct replica *replica, bool leads);
/* Another group has grown out of the entry at `index`. So it is committed: it will be applied here,
 * whether or not there is a leader. And until the engine has flushed it no snapshot takes the log's
 * place: the other group's data would not survive a crash. */
void replica_note_offspring(struct replica *replica, uint64_t index);
/* The keys that belong to the group from now on; copied. Snapshots under way begin anew. */
void replica_set_data(struct replica *replica, const struct data_span *spans, size_t count);

/* Whether no crash can take back what the entries up to `index` have written, and no snapshot is
 * about to replace it. If only a flush of the engine is lacking, one is begun: ask again later. */
bool replica_has_flushed(struct replica *replica, uint64_t index);

/* A member brings a snapshot of a group that is not here, or needs its vote. The owner passes
 * `state` to log_store_create_group as it is, and calls replica_open. `state` is borrowed for the
 * call; its purpose is the sender's, and may be empty. OK: the group is open now. BUSY: not now,
 * try again; NOT_FOUND: it has no place here. */
typedef enum status (*replica_stranger)(void *arg, const struct group_state *state,
                                        struct error *error);
/* Without it such groups are ignored. */
void replica_set_on_stranger(struct replica_set *set, replica_stranger on_stranger, void *arg);

/* ---- members that come and go (replica_members.c) -------------------------------------------- */

/* A proposal with `members` names the nodes that are wanted, each as RAFT_VOTER or RAFT_LEARNER.
 * Its replica ids are ignored: who is a member keeps its id, and new members get next_replica and
 * those after it, in the order of the list. It becomes one entry, whose payload, if there is one,
 * the state machine applies like any other. Where voters change, that entry is joint, and the
 * leader follows it with one that leaves; `done` does not wait for that one.
 *
 * A node joins as a learner, and gets its replica with a snapshot once that entry is applied. A
 * later change may let it vote. INVALID: a node that is no member is wanted as a voter, a voter as
 * a learner, or the list makes no sense. BUSY: replica_changes_members. */

/* The newest in the log, which may not be committed. Valid until the replica's next step. */
const struct raft_configuration *replica_configuration(const struct replica *replica);
/* As of the last entry applied, or the last snapshot. Valid likewise. */
const struct raft_configuration *replica_applied_configuration(const struct replica *replica);
/* True while a change is not applied yet, or joint. */
bool replica_changes_members(const struct replica *replica);
uint64_t replica_id(const struct replica *replica);

/* Told in a step of its own, once for each open replica of which it is certain that it is no member
 * any more: it has applied that, a member has said so, or a leader has addressed a later replica
 * here. The owner then calls replica_destroy, at once or later. After a restart it is told again,
 * as soon as there is proof again. */
void replica_set_on_removed(struct replica_set *set, void (*on_removed)(void *arg, uint64_t group),
                            void *arg);

/* ---- groups that go (replica_destroy.c) ------------------------------------------------------ */

/* Removes the group from this node for good: its log, its data and its staged snapshots. It gets no
 * more messages, and the caller must not use it again; what is under way is still answered. `done`
 * comes once, in a later step, unless the set is freed first. From then on the state machine is not
 * called, and another group may take the keys. After a crash the group is whole or gone. A
 * tombstone stays in the log store, so that no message brings it back; only a replica with a higher
 * id can take its place. By `done` the engine has flushed everything that the group has applied. */
void replica_destroy(struct replica *replica, void (*done)(void *arg), void *arg);
/* An entry has brought the data of a new group (replica_put_birth) of which this node is no member
 * any more. It is deleted soon. Until the engine has flushed that, no stranger is admitted: the
 * entry must not be applied again when the keys belong to someone else. */
void replica_set_erase_unborn(struct replica_set *set, uint64_t group,
                              const struct data_span *spans, size_t count);

/* ---- looking --------------------------------------------------------------------------------- */

struct raft_status replica_raft_status(const struct replica *replica);
/* Learners too, marked as such. A follower of a group that sleeps is active as long as its node is
 * heard of. */
size_t replica_progress(const struct replica *replica, struct raft_progress_view *out,
                        size_t capacity);
const struct raft *replica_raft(const struct replica *replica);
/* False before its first snapshot, while one is being installed, and in quarantine. */
bool replica_is_readable(const struct replica *replica);

/* Local keys of the engine: the applied index of each group. Data keys must lie above. */
#define REPLICA_LOCAL_KEYS_END SLICE_LITERAL("\x01")

#endif
