/* group_node.h - one member of one Raft group, complete from its files to its port, but for the
 * state machine.
 *
 * What this chapter's node, that of 06-simulation and that of 08-store have in common. It runs on
 * any env: as a process of its own (group_process.h) or on a simulated machine. On the loop;
 * nothing suspends. */
#ifndef CAIRN_GROUP_NODE_H
#define CAIRN_GROUP_NODE_H

#include "engine.h"
#include "node_state.h"
#include "replica.h"
#include "rpc_server.h"

enum { GROUP_NODE_GROUP = 1 };

/* What a state machine is given to work with. */
struct group_node_parts {
    uint64_t node_id;
    const char *data; /* the node's directory */
    struct env *env;
    struct engine *engine;
    struct metrics *metrics;
    struct rpc_context *rpc;
    struct rpc_server *server;
    struct port *port; /* for other protocols than that of `server` */
    struct log_store *log;
    const struct node_state *members; /* NULL until they are known */
    /* NULL until the members are known. */
    struct peers *peers;
    struct replica_set *replicas;
    struct replica *replica; /* from `serve` on */
    const void *config;      /* the group_machine's */
};

/* The state machine and its life. */
struct group_machine {
    /* Called with what `open` returned. NULL: the machine opens all its groups itself, and `serve`
     * gets no replicator. */
    const struct state_machine_ops *ops;
    /* The files are open, the port is not served yet. `parts` lives until `close`. */
    void *(*open)(const struct group_node_parts *parts);
    /* The members are known and the engine is as recovery left it. */
    enum status (*serve)(void *machine, const struct group_node_parts *parts,
                         struct replicator *replicator, struct error *error);
    /* The node ends, and all is still there: what the machine has under way is answered now. NULL:
     * it has nothing of its own. */
    void (*stop)(void *machine);
    /* Neither the replicator nor the server calls any more. */
    void (*close)(void *machine);

    /* For a machine that opens other groups beside its own: which is its own, and what belongs to
     * it. 0: GROUP_NODE_GROUP, and the whole engine. */
    uint64_t group;
    struct data_span data;

    const void *config;                 /* passed on in the parts; may be NULL */
    const struct engine_prefix *prefix; /* for engine_options; may be NULL */
};

struct group_node_options {
    uint64_t node_id;
    const char *address;     /* host:port: where it listens, and where the others reach it */
    const char *data;        /* its directory; at most NODE_DATA_PATH_MAX bytes */
    const char *engine;      /* a kind of engine_open */
    const char *const *join; /* the addresses of all nodes of the cluster; empty: it is alone */
    size_t join_count;
    uint64_t log_segment_bytes; /* 0: the log's default */
    const struct group_machine *machine;
    raft_listener listener; /* of what the core decides, and why; NULL: nobody */
    void *listener_arg;
};

struct group_node;

/* Opens the files and the port; forms the cluster, or joins it, in later steps. `options` and what
 * it points to must outlive the node. INVALID, IN_USE, IO, CORRUPT: as the layers below say. */
enum status group_node_start(struct env *env, const struct group_node_options *options,
                             struct group_node **out, struct error *error) MUST_CHECK;
/* Work on the lanes must have ended (env_uv_free and sim_stop see to that). NULL is fine. */
void group_node_stop(struct group_node *node);

/* NULL until the cluster is formed. */
struct replica *group_node_replica(const struct group_node *node);

#endif
