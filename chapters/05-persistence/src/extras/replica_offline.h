/* replica_offline.h - reads what a stopped node's replica has beyond the state in its engine.
 *
 * For offline tools. Nothing is written; every call waits for the disk. */
#ifndef CAIRN_REPLICA_OFFLINE_H
#define CAIRN_REPLICA_OFFLINE_H

#include "replica.h"

/* Arguments are borrowed for the call. A status other than OK ends the replay. */
struct replica_visitor {
    /* An encoded write batch of a staged snapshot. The first one deletes the snapshot's spans. */
    enum status (*on_snapshot)(void *arg, struct slice batch, struct error *error);
    /* An entry with a payload, expanded (replica_compression.h). It may not have been committed. */
    enum status (*on_entry)(void *arg, const struct applied_entry *entry, struct error *error);
    void *arg;
};

/* The last entry of a replica; 0, 0 if it has none. */
struct replica_end {
    uint64_t index, term;
};

/* Visits the snapshot that awaits installation, if any, and then all entries that are not applied.
 * Reads only the fields env, log, engine and snapshot_dir of `node`. The log need not know the
 * group. CORRUPT: a file is damaged, or the engine is older than the start of the log. IO: a file
 * cannot be read. */
enum status replica_replay_offline(const struct replica_set_options *node, uint64_t group,
                                   const struct replica_visitor *visitor, struct replica_end *end,
                                   struct error *error) MUST_CHECK;

#endif
