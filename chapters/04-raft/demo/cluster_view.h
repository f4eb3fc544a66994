/* cluster_view.h - what the prompt knows about its servers' Raft groups. Each node is asked
 * directly (raft_probe.h), so this works without a leader. The functions suspend. */
#ifndef CAIRN_CLUSTER_VIEW_H
#define CAIRN_CLUSTER_VIEW_H

#include "launcher.h"
#include "raft_probe.h"

struct group_view {
    struct raft_report newest;                 /* the report with the highest commit index */
    unsigned reporters;                        /* the set of nodes that reported a replica */
    struct raft_status nodes[SERVERS_MAX + 1]; /* their states */
};

struct cluster_view {
    struct raft_isolation isolation; /* every refresh sends it to the servers */
    unsigned answered;               /* the set of nodes that answered the last refresh */
    struct group_view *groups;       /* ordered by ID */
    size_t count, capacity;
};

extern struct cluster_view cluster_view;

/* Refreshes the view until elections and replication have finished, or the time is up. */
void cluster_settle(uint64_t timeout_ns);
/* Waits for the group's leader. Returns 0 if it has no majority, or after SHELL_TIMEOUT_S. */
unsigned cluster_await_leader(uint64_t group);
/* NULL if every group has a majority. Otherwise the cause and its remedy, in shell.arena. */
const char *cluster_missing_majority(void);

#endif
