/* range_census.h - one picture of all ranges of a cluster, put together from what its nodes report.
 *
 * No node holds every range, and the directory knows nothing of leaders, sizes or lag. So whoever
 * wants the whole (the placer, the dashboard) asks each node, a page at a time (range_report.h).
 * Asking wakes no group that sleeps.
 *
 * Invariants
 *  1. Of the reports on one range the one with the highest epoch counts; of those, the one with the
 *     highest term; of those, the leader's.
 *  2. A census ends. A node that is not connected delays it not at all, one that hangs by
 *     timeout_ns.
 *  3. A turn of the loop takes in at most one page of each node, and all pages together get a
 *     bounded amount of memory.
 *
 * It is no snapshot: a range that splits meanwhile may overlap its child, or the child be missing.
 * So is a range whose nodes all keep silent.
 *
 * On the loop; nothing suspends. */
#ifndef CAIRN_RANGE_CENSUS_H
#define CAIRN_RANGE_CENSUS_H

#include "range_service.h"
#include "rpc_client.h"

struct census_replica {
    uint64_t node_id, replica_id;
    bool learner;
    enum replica_verdict verdict;
    /* What the leader knows of it, if the range is `led`; else zero. */
    bool active;   /* heard from lately; the leader itself always is */
    bool snapshot; /* waits for one */
    bool stuck;    /* lacks entries, and takes none */
    uint64_t lag;  /* entries of the leader's log that it lacks */
};

struct census_range {
    uint64_t id;
    struct slice start, end; /* end exclusive; empty: no bound */
    uint64_t epoch, term;
    uint64_t leader; /* node id; 0: not known */
    bool led;        /* the leader itself has spoken; else `leader` is hearsay and load is 0 */
    bool changing;   /* its members: `replicas` may lack one that still votes, or votes already */
    bool size_is_guess; /* range_splitter.h */
    bool pinned;        /* range_descriptor.h */
    uint64_t size_bytes, commands_per_s;
    uint64_t peak_per_s; /* the highest of all reports: an earlier leader may remember more */
    struct census_replica *replicas;
    size_t replica_count;
};

struct census_node {
    uint64_t id;
    enum status status; /* OK: it has told all; else why not (UNAVAILABLE, DEADLINE, TOO_LARGE) */
    size_t held;        /* ranges that it has reported, whether or not they still count it in */
    enum storage_state storage;
    bool not_ready;            /* its readiness probe is failing */
    const uint64_t *cut_links; /* nodes that others reach and it does not */
    size_t cut_link_count;
    const char **warnings; /* sentences for an operator */
    size_t warning_count;
    const char *state; /* as `cairn status` shows it; NULL: not reported, nor are the clients */
    uint64_t sql_clients;
};

struct census {
    struct census_range **ranges; /* in the order of their keys */
    size_t range_count;
    struct census_range *clock; /* its group has neither keys nor epoch; NULL: nobody told of it */
    struct census_node *nodes;  /* in the order in which they were given */
    size_t node_count;
};

/* NULL: that node was not asked. */
const struct census_node *census_find_node(const struct census *census, uint64_t node_id);
bool census_has_answer(const struct census *census, uint64_t node_id);

struct range_census;

struct range_census_options {
    struct env *env;
    uint64_t node_id;                  /* this node, which is asked without the network, */
    const struct range_service *local; /* through this; NULL: like any other */
    /* The connection to a node, asked for anew for each page; NULL: there is none. */
    struct rpc_client *(*client)(void *arg, uint64_t node_id);
    void *client_arg;
    uint64_t timeout_ns; /* for each page; 0: one second */
    /* Once, in a later step. The picture is valid until range_census_free, which it may call. */
    void (*done)(void *arg, const struct census *census);
    void *arg;
};

/* Begins to ask `nodes`; they and the options are copied. */
struct range_census *range_census_take(const struct range_census_options *options,
                                       const uint64_t *nodes, size_t node_count);
/* At any time, at the latest in the step in which the ranges end: if `done` has not come, it never
 * will. NULL is fine. */
void range_census_free(struct range_census *census);

#endif
