/* cli_groups.h - the Raft groups of a cluster, put together from what its nodes say of themselves.
 *
 * A group whose nodes are all down is missing, for nobody tells of it. */
#ifndef CAIRN_CLI_GROUPS_H
#define CAIRN_CLI_GROUPS_H

#include "arena.h"
#include "buf.h"
#include "node_status.pb-c.h"

struct cli_group {
    uint64_t id;
    uint64_t term, commit; /* the highest that any replica knows */
    uint64_t leader;       /* the node that says it leads in this term; 0: none that is up */
    size_t voters;         /* as the replica that is furthest ahead has them */
    size_t voters_up;      /* those of them that have told of the group */
    uint64_t lag;          /* committed entries that the slowest of these has not applied */
    /* Of the voters that are up, by their storage_state: */
    size_t voters_connected; /* are not cut off from the majority */
    size_t voters_storing;   /* accept writes as followers */
    size_t voters_syncing;   /* whose disks do not hang */
    size_t voters_leading;   /* would accept writes as the leader */
};

/* What one node has of them. */
struct cli_share {
    size_t replicas, leads; /* including the clock's group */
    bool holds_clock, leads_clock;
    uint64_t lag; /* the largest, in the groups where it votes */
};

struct cli_groups {
    struct cli_group *items; /* ascending by id */
    size_t count;
    struct cli_share *shares; /* in the order of the nodes */
};

/* nodes[i] is NULL if that node has not answered. The result lies in the arena. */
struct cli_groups cli_groups_gather(const NodeStatus *const *nodes, size_t count,
                                    struct arena *arena);
/* Appends one line: how many rows the table has, and how many of them are in trouble. */
void cli_groups_print_verdict(const struct cli_groups *groups, struct buf *out);
/* A row for each group. */
void cli_groups_print_table(const struct cli_groups *groups);

#endif
