/* recovery.h - builds a new cluster of one node from the directories of surviving nodes.
 *
 * Without a majority nobody can tell which log entries were committed, so recovery applies them
 * all. It then takes each key from the most advanced replica that holds it, and writes the result
 * into a new data directory with a new cluster ID. Other nodes join that one in the usual way.
 *
 *   recovery_open    recovery_survivor.c  lists the replicas of each survivor
 *                    recovery_plan.c      chooses a replica for every key
 *   recovery_probe   recovery_probe.c     looks for old members that still run
 *   recovery_write   recovery_copy.c      copies the chosen data
 *                    recovery_write.c     adds the ranges, the registry and the clock
 *
 * Invariants
 *  1. The spans of a plan cover the key space without overlap.
 *  2. The data of the survivors is not changed, so a recovery can be repeated.
 *  3. The new directory can be started only when it is complete and all survivors are fenced.
 *
 * Every call waits for the disk; the loop must not run before recovery_close. */
#ifndef CAIRN_RECOVERY_H
#define CAIRN_RECOVERY_H

#include "env.h"
#include "hlc.h"

struct recovery;
struct surviving_replica;

enum recovery_verdict {
    RECOVERY_MAJORITY, /* a majority of the voters survives, and with it every committed write */
    RECOVERY_MINORITY, /* the latest writes may be missing */
    /* the replica predates a split or merge, is outvoted, or its disk went back */
    RECOVERY_OUTDATED,
    RECOVERY_LOST /* no replica survives */
};

/* Keys that come from one replica, and become one range. */
struct recovery_span {
    struct slice start, end; /* an empty end: no bound */
    enum recovery_verdict verdict;
    /* The rest is 0 for RECOVERY_LOST. */
    uint64_t range_id, node_id;
    size_t voters, surviving_voters;
    bool is_outvoted; /* the majority had contradicted the source, and no other one survives */
    hlc_timestamp last_write; /* approximate; 0: unknown */
    const struct surviving_replica *source;
};

/* Locks and reads `count` > 0 directories, whose names are borrowed, and makes the plan. IN_USE: a
 * node is running. INVALID: the directories are not those of different nodes of one cluster.
 * UNSUPPORTED: this binary cannot read their format. CORRUPT, IO or NO_SPACE: one cannot be opened
 * or read. */
enum status recovery_open(struct env *env, const char *const *dirs, size_t count,
                          struct recovery **out, struct error *error) MUST_CHECK;
/* Frees the recovery. Callbacks of background work may still run afterwards. Accepts NULL. */
void recovery_close(struct recovery *recovery);

/* In key order; valid until recovery_close. */
const struct recovery_span *recovery_spans(const struct recovery *recovery, size_t *count);
/* The engine kind of the first survivor, and so of the new directory. */
const char *recovery_engine(const struct recovery *recovery);

/* Dials every node whose address a survivor has recorded, on an event loop of its own and for a few
 * seconds. IN_USE: a node answers, and is not known to belong to another cluster. */
enum status recovery_probe(const struct recovery *recovery, struct error *error) MUST_CHECK;

/* Checks that the plan can be carried out. NOT_FOUND: a part of the catalog is lost. */
enum status recovery_check(const struct recovery *recovery, struct error *error) MUST_CHECK;
/* Writes the new directory and fences the survivors. Lost spans become empty ranges. EXISTS: `dir`
 * is not empty. NOT_FOUND: a part of the catalog is lost. CORRUPT, IO or NO_SPACE: the data cannot
 * be read or written. */
enum status recovery_write(struct recovery *recovery, const char *dir, uint64_t *node_id,
                           struct error *error) MUST_CHECK;

#endif
