/* solo_ranges.h - a node of one that holds as many ranges as one likes, for this chapter's prompt.
 *
 * Each is a Raft group of one voter, and is split as in a cluster. Loop only. */
#ifndef CAIRN_SOLO_RANGES_H
#define CAIRN_SOLO_RANGES_H

#include "data_range.h"
#include "kv.h"

struct solo_ranges_options {
    const char *data;   /* its directory; at most NODE_DATA_PATH_MAX bytes */
    const char *engine; /* a kind of engine_open */
    /* Through which a range finishes what was prepared in it; `all` leads to every range. It
     * outlives the ranges. */
    struct kv *(*kv_of)(void *arg, uint64_t range, struct kv *all);
    void *arg;
};

struct solo_ranges {
    struct env *env;
    struct solo_ranges_options options;
    struct metrics *metrics;
    struct ticket_clock *tickets;
    struct dir_lock *lock;
    struct log_store *log;
    struct engine *engine;
    struct replica_set *replicas;
    struct data_range_parts parts;
    struct ranges *ranges;
    struct kv *kv; /* to all of them */
};

/* Whatever the status, it is to be closed. As engine_open and ranges_open. */
enum status solo_ranges_open(struct solo_ranges *node, struct env *env,
                             const struct solo_ranges_options *options,
                             struct error *error) MUST_CHECK;
/* On a coroutine: suspends until every range has a leader, which takes a moment after a start. As
 * kv_await. */
enum status solo_ranges_await(struct solo_ranges *node, struct error *error) MUST_CHECK;
/* Two steps, as a store's end (store.h): after the first, all who use the kv end. */
void solo_ranges_stop(struct solo_ranges *node);
void solo_ranges_close(struct solo_ranges *node);

#endif
