/* ranges.h - the ranges that this node holds replicas of: brought up, found, and ended.
 *
 * A range is a Raft group (replica.h), a store on it (store.h), and a descriptor that says which
 * keys are in it. What commands its store has is not known here: the owner's `range_machine` makes
 * it.
 *
 * Where a descriptor is. The first entry of every range's log writes it into the range's own state,
 * and so does every split, so that each replica has it and snapshots carry it: that copy is the
 * truth. The log store has one, too, as the purpose of the group. A node that starts needs it to
 * know what the group's data is while there is none.
 *
 * Ranges come while the node runs: by a split, on all its replicas at the same entry, or by a
 * snapshot, to a node that was away at that time or that they are moved to (range_move.h). They go
 * when their replica here is no member any more, or their left neighbour has absorbed them
 * (range_merge.h).
 *
 * On the loop; nothing suspends. */
#ifndef CAIRN_RANGES_H
#define CAIRN_RANGES_H

#include "range_directory.h"
#include "range_keys.h"
#include "range_routes.h"
#include "replica.h"
#include "store.h"

struct clock_group;
struct ranges;
struct local_range;
struct tasks;

/* Ids of Raft groups. Those between are for groups that hold no range, such as the clock's. */
enum { RANGE_ID_FIRST = 1, RANGE_ID_CLOCK = 2, RANGE_ID_NEXT = 16 };

/* Makes the state machine of a range, with whatever else belongs to it. */
struct range_machine {
    /* A store with its commands, not attached. The keys in `range` are valid as long as the store
     * has no others (store_set_span). */
    void *(*open)(void *arg, const struct range_descriptor *range);
    struct store *(*store)(void *machine);
    /* It has taken over its neighbour's keys and own state. Not OK: the node must stop. NULL: it
     * keeps nothing of either in memory. */
    enum status (*widened)(void *machine, struct error *error);
    /* The store is closed: what calls it by itself ends now. NULL: there is nothing of the kind. */
    void (*stop)(void *machine);
    /* The replicator is gone: frees the store, too. */
    void (*free)(void *machine);
};

/* ---- birth ---------------------------------------------------------------------------------- */

/* When a cluster is formed, every node calls this with the same arguments: `borders`, in ascending
 * order, cut the key space into one range more, and every one of `nodes` holds all of them. No-op
 * if they exist, whatever the borders. INVALID: the borders are not in order; NO_SPACE. */
enum status ranges_create(struct log_store *log, const struct slice *borders, size_t border_count,
                          const uint64_t *nodes, size_t node_count, struct error *error) MUST_CHECK;

/* Offline: makes a range of data and range-local keys that were copied from another cluster.
 * Creates its group, and adds to `batch` what the engine must have flushed before the node starts.
 * `next_id` is above the IDs of all ranges. */
void ranges_adopt(struct log_store *log, const struct range_descriptor *range, uint64_t next_id,
                  struct write_batch *batch);

/* ---- life ----------------------------------------------------------------------------------- */

struct ranges_options {
    struct env *env;
    struct log_store *log;
    struct engine *engine;
    struct replica_set *replicas;
    const struct range_layout *layout;
    const struct range_machine *machine;
    void *machine_arg;
    /* Another one is open, because one was split or a snapshot came; not called by ranges_open. May
     * be NULL. */
    void (*on_born)(void *arg, const struct local_range *range);
    /* One is about to go: its local_range must be forgotten. May be NULL. */
    void (*on_gone)(void *arg, const struct local_range *range);
    void *watcher; /* the argument of both */
    /* Is told what the replica_set says about RANGE_ID_CLOCK. NULL: that group never moves. */
    struct clock_group *clock;
    /* The node's group (task.h), for what splits, merges and publishes. NULL: there is none. */
    struct tasks *tasks;
};

/* Opens a replica of every range that the log store knows. CORRUPT, IO: as replica_open, or a
 * descriptor cannot be read. There may be none. UNSUPPORTED: the data was written before there were
 * ranges. On an error, too, *out is to be closed and freed. */
enum status ranges_open(const struct ranges_options *options, struct ranges **out,
                        struct error *error) MUST_CHECK;
/* The second step of a store's end (store.h), for all. The tasks and the callers end after
 * it, and the replica_set; then comes ranges_free. NULL is fine for both. */
void ranges_close(struct ranges *ranges);
void ranges_free(struct ranges *ranges);

/* For the node's router and its server; as long as `ranges`. */
struct kv_ranges *ranges_routes(struct ranges *ranges);

/* ---- looking -------------------------------------------------------------------------------- */

/* A range of this node; valid until on_gone, which does not come inside a call of this header. */
struct local_range {
    uint64_t id;
    const struct range_descriptor *descriptor; /* valid until the loop's next event */
    void *machine;                             /* the range_machine's */
    struct store *store;
    struct replica *replica;
};

size_t ranges_count(const struct ranges *ranges);
/* A replica that has gone, and is no longer counted, still has keys in the engine. */
bool ranges_are_erasing(const struct ranges *ranges);
/* Ascending by id. */
const struct local_range *ranges_at(const struct ranges *ranges, size_t i);
/* NULL: this node has no replica of it. */
const struct local_range *ranges_find(const struct ranges *ranges, uint64_t id);
const struct local_range *ranges_find_key(const struct ranges *ranges, struct slice key);
/* Of the ranges that this node leads; it takes no walk over them. */
struct ranges_load {
    uint64_t leaders, commands_per_s;
};
struct ranges_load ranges_load(const struct ranges *ranges);
/* How often a range was looked at because it had changed (range_agenda.c). */
uint64_t ranges_visits(const struct ranges *ranges);
/* Of a range, or of the clock's group. NULL: this node has none. */
struct replica *ranges_find_replica(const struct ranges *ranges, uint64_t group);

#endif
