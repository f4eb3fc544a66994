/* raft_probe.h - the RPC behind the prompt's `status`, `isolate` and `heal`.
 *
 * The request is a raft_isolation. The reply is an array of raft_report, one for each of the node's
 * Raft groups. The prompt and its servers are the same program, so the structs need no encoding.
 * A set of nodes has bit N for node N. */
#ifndef CAIRN_RAFT_PROBE_H
#define CAIRN_RAFT_PROBE_H

#include "raft.h"

enum { METHOD_RAFT_PROBE = 0x0404, FIRST_GROUP = 1 };

struct raft_isolation {
    unsigned nodes;       /* the set of nodes that are isolated in every group */
    unsigned group_nodes; /* those that are isolated only in `group` */
    uint64_t group;
};

struct raft_report {
    uint64_t group;
    unsigned voters, learners; /* sets of nodes */
    struct raft_status status;
};

/* Appends the group's report to the reply. */
void raft_probe_report(uint64_t group, const struct raft *raft, struct buf *reply);
/* Whether the sender must drop this encoded Raft message. */
bool raft_probe_drops(const struct raft_isolation *isolation, struct slice message);
/* A raft_listener that writes each decision to the log of `env`. */
void raft_log_decision(void *env, const struct raft_decision *decision);

#endif
