/* plain_replica.h - one member of one Raft group, with its state in a write-ahead log.
 *
 * This is the simplest durable replica. It blocks during a sync, never shortens its log, and has
 * fixed members. The finished database uses replica.h instead.
 *
 * Invariants
 *  1. Nothing is acknowledged, to another node or to the core, before it is synced.
 *  2. A restarted node has the term, the vote and the log that it last saved.
 *  3. An entry record replaces the entry at its index and all later entries.
 *  4. After each start, entries are applied once, in order, and only when they are committed.
 *
 * Called on the event loop. */
#ifndef CAIRN_PLAIN_REPLICA_H
#define CAIRN_PLAIN_REPLICA_H

#include "raft.h"
#include "raft_host.h"
#include "wal.h"

enum plain_record_type { RECORD_HARD_STATE = 1, RECORD_ENTRY = 2 };

struct plain_record {
    enum plain_record_type type;
    /* RECORD_HARD_STATE: */
    struct raft_hard_state hard_state; /* term and vote */
    /* RECORD_ENTRY: */
    uint64_t index;          /* at least 1 */
    struct raft_entry entry; /* term, type and payload size */
    struct slice payload;
};

/* What replay has found so far. It is not updated once the core exists. */
struct recovered_state {
    struct raft_hard_state hard_state;
    struct raft_entry *entries; /* entries[0] has index 1 */
    size_t count, capacity;
};

/* Before it is opened, every field but `host` is zero. */
struct plain_replica {
    struct raft_host *host;
    struct wal *wal;
    struct raft *raft; /* the core */
    uint64_t applied;  /* the index of the last applied entry */
    struct recovered_state recovered;
};

/* Makes the update's hard state and entries durable. Fails if the WAL does. */
enum status plain_replica_save(struct plain_replica *replica, const struct raft_update *update,
                               struct error *error) MUST_CHECK;

/* A wal_replay callback; `arg` is the replica. CORRUPT: the record is malformed or leaves a gap. */
enum status plain_replica_replay(void *arg, uint64_t position, uint8_t type, struct slice bytes,
                                 struct error *error) MUST_CHECK;

/* Opens the WAL in `dir`, and creates the core from `options` and the recovered state. Fails if
 * wal_open or raft_new does. The caller closes the replica, even after a failure. */
enum status plain_replica_open(struct plain_replica *replica, struct env *env, const char *dir,
                               struct raft_options options, struct error *error) MUST_CHECK;

/* Carries out one update. Fails if it cannot be saved; the node must then stop. */
enum status plain_replica_turn(struct plain_replica *replica, const struct raft_update *update,
                               struct error *error) MUST_CHECK;

/* Provided by plain_replica_support.c: */

extern const struct wal_options plain_wal_options;

/* Encodes a record and appends it, without a sync. Fails if wal_append does. */
enum status plain_record_append(struct wal *wal, const struct plain_record *record,
                                struct error *error) MUST_CHECK;

/* The payload points into `bytes`. CORRUPT: the type is unknown or the bytes are malformed. */
enum status plain_record_decode(uint8_t type, struct slice bytes, struct plain_record *record,
                                struct error *error) MUST_CHECK;

/* Returns an entry of the core's log. The index must exist. */
struct raft_entry plain_replica_entry(const struct plain_replica *replica, uint64_t index);

/* Frees the WAL, the core and the recovered entries. The replica can then be opened again. */
void plain_replica_close(struct plain_replica *replica);

#endif
