/* node_state.h - who a node is, to which cluster it belongs, and where it keeps things. Plain data
 * and its encoding. */
#ifndef CAIRN_NODE_STATE_H
#define CAIRN_NODE_STATE_H

#include "buf.h"
#include "raft.h"
#include "slice.h"
#include "status.h"

enum { MEMBER_ADDRESS_MAX = 128 };

struct member {
    uint64_t node_id;
    /* random, made once for each data directory: a wiped node is not the same node */
    uint64_t instance_id;
    char address[MEMBER_ADDRESS_MAX]; /* host:port */
};

struct node_state {
    uint64_t node_id;     /* 0: it has none yet */
    uint64_t instance_id; /* 0: a new data directory */
    uint64_t cluster_id;  /* 0: not yet part of a cluster; members are then unknown */
    struct member members[RAFT_MAX_VOTERS]; /* who formed it; a node that joined is not here */
    size_t member_count;
    /* Some other nodes and where they were last seen, for the next start; without instance ids. */
    struct member contacts[RAFT_MAX_VOTERS];
    size_t contact_count;
    /* This founder has made the groups that the cluster is born with. If they are missing now, they
     * have moved away, and must not be made again. */
    bool has_first_groups;
    bool gateway;                  /* it joined as a gateway node, and never holds a replica */
    uint32_t feature_level;        /* the active one, as far as this node knows (feature_level.h) */
    uint32_t timeout_extension_ms; /* the most that it may have promised (raft_extension) */
};

/* The folders in a node's data directory. */
enum { NODE_DATA_PATH_MAX = 480 };
struct node_folders {
    char log[NODE_DATA_PATH_MAX + 16];
    char engine[NODE_DATA_PATH_MAX + 16];
    char snapshots[NODE_DATA_PATH_MAX + 16];
};
/* INVALID: the path `data` has more than NODE_DATA_PATH_MAX bytes. */
enum status node_folders_name(const char *data, struct node_folders *out,
                              struct error *error) MUST_CHECK;

/* NULL: no such member. */
const struct member *node_state_member(const struct node_state *state, uint64_t node_id);

/* As raft_log.proto's NodeState; appends. */
void node_state_encode(const struct node_state *state, struct buf *out);
/* INVALID: malformed, or over a limit. */
enum status node_state_decode(struct slice bytes, struct node_state *out) MUST_CHECK;

#endif
