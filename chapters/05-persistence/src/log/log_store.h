/* log_store.h - the Raft logs of all groups of a node, in one write-ahead log.
 *
 * One WAL means one sync for everything that a turn produced, however many groups it touched. The
 * WAL is the truth about which groups exist here, what they promised (term, vote) and what their
 * logs hold; the engine, which has no log of its own, is brought up from it.
 *
 * Invariants
 *  1. Every segment opens with the node state and the state of every group, so that older segments
 *     may go.
 *  2. An entry record replaces everything of its group from its index on.
 *  3. A segment goes only when every group's log start lies beyond it (log_store_compact).
 *  4. What the callback of log_store_on_synced has announced survives a crash.
 *  5. A node holds one replica of a group at a time, and each has a higher id than the one before.
 *
 * On the loop; nothing suspends. Entry reads may touch the disk. */
#ifndef CAIRN_LOG_STORE_H
#define CAIRN_LOG_STORE_H

#include "env.h"
#include "feature_level.h"
#include "metrics.h"
#include "node_state.h"
#include "raft.h"
#include "raft_configuration.h"
#include "slice.h"
#include "status.h"

struct log_store;

/* The type byte of a WAL record. Numbers are on disk: never reused. */
enum log_record {
    LOG_RECORD_NODE = 1,
    LOG_RECORD_GROUP = 2,
    LOG_RECORD_HARD_STATE = 3,
    LOG_RECORD_ENTRY = 4,
    LOG_RECORD_FORMAT = 5
};

/* Numbers are on disk. */
enum group_standing {
    GROUP_LIVE = 0,
    GROUP_ERASING = 1, /* a tombstone; the engine's files may still hold the replica's data */
    GROUP_ERASED = 2   /* a tombstone; they do not, and a later replica may come */
};

struct group_state {
    uint64_t group;
    uint64_t replica; /* the id of this node's replica */
    enum group_standing standing;
    struct raft_hard_state hard_state;
    uint64_t log_start_index, log_start_term;
    /* The members at the log's start; entries may change them. Of a tombstone: the last that it
     * knew to be committed. */
    struct raft_configuration configuration;
    /* It came later than the group, and has nothing yet. Only a snapshot can fill it: the first
     * entries were written for other members, and perhaps for other keys. */
    bool awaits_snapshot;
    /* A snapshot to be installed (again) if the engine is older; 0: none. */
    uint64_t snapshot_index, snapshot_term;
    /* What the group is for, in the words of who made it. Copied when the group is created. */
    struct slice purpose;
    /* The entry of another group that it grew out of, which is committed therefore; 0: it did not
     * grow out of any. */
    uint64_t parent, parent_index;
    struct slice erasure; /* GROUP_ERASING: the write batch that deletes the data */
};

/* The state of a group that begins empty, with these nodes as its voters. Each of them gives the
 * same list, and itself as `self`: nodes[i] holds replica i + 1. */
struct group_state group_state_at_birth(uint64_t group, uint64_t self, const uint64_t *nodes,
                                        size_t count);
/* The same with all members of the node's cluster. */
struct group_state group_state_of_members(uint64_t group, const struct node_state *node);

/* The payload of a CONFIGURATION entry, as this store takes and gives it, begins with the members;
 * the entry's size_bytes counts only what follows them. */
void log_change_encode(const struct raft_configuration *members, struct slice rest,
                       struct buf *out);
/* `rest` is borrowed from `payload`. CORRUPT: malformed. */
enum status log_change_decode(struct slice payload, struct raft_configuration *members,
                              struct slice *rest) MUST_CHECK;

/* Opens the WAL in `dir` and replays it. CORRUPT (file and offset in the message), IN_USE never
 * (the caller holds the directory's lock), IO, NO_SPACE; UNSUPPORTED: a newer format, or one that
 * needs a migration. segment_bytes 0: the WAL's default. */
enum status log_store_open(struct env *env, const char *dir, uint64_t segment_bytes,
                           struct metrics *metrics, struct log_store **out,
                           struct error *error) MUST_CHECK;
/* What is not synced is lost, as in a crash. */
void log_store_close(struct log_store *store);

/* As recovered or last written; node_id 0: a new directory. */
const struct node_state *log_store_node(const struct log_store *store);
/* Replaces the node state. Durable when log_store_synced is above the position returned. */
uint64_t log_store_set_node(struct log_store *store, const struct node_state *node);

/* The feature level of the node state. The gate follows it and is valid as long as the store. */
const struct feature_gate *log_store_features(const struct log_store *store);
/* Raises that level, and the format with it. Does nothing if it is that high already. */
void log_store_activate_level(struct log_store *store, uint32_t level);
/* Appends a format record, unless the format is that high already. Once the record is durable, no
 * binary of a lower level opens this log. */
void log_store_raise_format(struct log_store *store, uint32_t level);
/* The format that would survive a crash. */
uint32_t log_store_durable_format(const struct log_store *store);

/* Group ids in ascending order. */
size_t log_store_group_count(const struct log_store *store);
uint64_t log_store_group_at(const struct log_store *store, size_t i);
/* NULL: no such group here, nor its tombstone. Valid until the next call that changes the store. */
const struct group_state *log_store_group(const struct log_store *store, uint64_t group);
/* Whether log_store_create_group may be called: the group was never here, or an earlier replica is
 * GROUP_ERASED. */
bool log_store_may_create(const struct log_store *store, uint64_t group, uint64_t replica);
/* The entries after the log start; entry i has index log_start_index + 1 + i. Borrowed likewise. */
const struct raft_entry *log_store_entries(const struct log_store *store, uint64_t group,
                                           size_t *count);

/* Each appends to the batch of this turn and returns the record's position: durable once
 * log_store_synced is above it. A disk without room for these small records ends the node
 * (env_fatal): log_store_writable warned. */
uint64_t log_store_create_group(struct log_store *store, const struct group_state *state);
uint64_t log_store_set_hard_state(struct log_store *store, uint64_t group,
                                  struct raft_hard_state state);
/* Copied. */
uint64_t log_store_set_purpose(struct log_store *store, uint64_t group, struct slice purpose);
/* Drops entries and purpose, and keeps a tombstone with copies of `members` and `erasure`. */
uint64_t log_store_destroy_group(struct log_store *store, uint64_t group,
                                 const struct raft_configuration *members, struct slice erasure);
/* The engine has flushed the erasure: the tombstone gives it up, and is a few bytes from now on. */
uint64_t log_store_note_erased(struct log_store *store, uint64_t group);
/* index: at most last + 1 and above the log start. payload is copied. TOO_LARGE: over the WAL's
 * record limit; NO_SPACE: nothing was appended. */
enum status log_store_append(struct log_store *store, uint64_t group, uint64_t index,
                             struct raft_entry entry, struct slice payload, uint64_t *position,
                             struct error *error) MUST_CHECK;
/* A staged snapshot up to (index, term) becomes the state: the group's log is empty after it. */
uint64_t log_store_install_snapshot(struct log_store *store, uint64_t group, uint64_t index,
                                    uint64_t term, const struct raft_configuration *members);
/* Entries up to `index` are in the engine's files: forgets them and removes segments that nobody
 * needs. */
void log_store_compact(struct log_store *store, uint64_t group, uint64_t index, uint64_t term);

/* The last entry of the group that was written before `position` in the log, or its log start. */
uint64_t log_store_last_before(const struct log_store *store, uint64_t group, uint64_t position);

/* The payload of an entry, appended to `out`. NOT_FOUND: compacted or beyond the end. */
enum status log_store_read(struct log_store *store, uint64_t group, uint64_t index, struct buf *out,
                           struct error *error) MUST_CHECK;

/* The members that the CONFIGURATION entry at `index` brings. Fails as log_store_read. */
enum status log_store_read_change(struct log_store *store, uint64_t group, uint64_t index,
                                  struct raft_configuration *out, struct error *error) MUST_CHECK;

/* Waits until everything appended is durable: for the start of a node, before its loop runs. */
enum status log_store_sync_blocking(struct log_store *store, struct error *error) MUST_CHECK;
/* Called on the loop whenever the synced position grew: records below it are durable. */
void log_store_on_synced(struct log_store *store, void (*callback)(void *arg, uint64_t synced),
                         void *arg);
uint64_t log_store_synced(const struct log_store *store);
uint64_t log_store_end(const struct log_store *store);
/* As wal_sync_started_ns. */
uint64_t log_store_sync_started_ns(const struct log_store *store);
/* As wal_segment_start. */
uint64_t log_store_segment_start(const struct log_store *store, uint64_t position);
/* OK; NO_SPACE: the disk is full; BUSY: too much waits for the disk. Ask before taking work in. */
enum status log_store_writable(const struct log_store *store) MUST_CHECK;
/* The same for entries that reads depend on, of `size_bytes` in all. They are welcome on a full
 * disk as long as they fit into space that the log has allocated already. */
enum status log_store_reserve_writable(const struct log_store *store, size_t size_bytes) MUST_CHECK;
/* Bytes of log on disk, for deciding when to flush the engine. */
uint64_t log_store_size_bytes(const struct log_store *store);

#endif
