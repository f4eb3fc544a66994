/* project.h - the entry point of your database. The grader calls it on simulated machines, and
 * `make project-run` calls it in real processes.
 *
 * Rules
 *  1. Time, randomness, network and disk come from `env` (lib/env/env.h) only.
 *  2. There are no writable global or static variables: simulated nodes share one process.
 *  3. A node ends only by crashing. It needs no shutdown code.
 *  4. When a file operation fails, call env_fatal. In simulation that call returns, and the node
 *     runs to the end of the turn, but nothing that it sends in that turn is delivered. */
#ifndef PROJECT_PROJECT_H
#define PROJECT_PROJECT_H

#include "env.h"

enum {
    PROJECT_NODES_MAX = 9,
    PROJECT_KEY_MAX = 64,     /* bytes of a key or a client name */
    PROJECT_VALUE_MAX = 2000, /* bytes of a value */
    PROJECT_LINE_MAX = 4096   /* bytes of a request, without its newline */
};

struct node_address {
    const char *host;
    uint16_t client_port; /* for the text protocol */
    uint16_t peer_port;   /* for your own messages; the grader never connects to it */
};

/* The same at every start of a node. Node n is in group (n - 1) / group_size. */
struct node_config {
    unsigned id;         /* of this node: 1 to node_count */
    unsigned node_count; /* 1, 3 or 9 */
    unsigned group_size; /* nodes in a replication group: 1 if node_count is 1, otherwise 3 */
    const char *dir;     /* for all files of this node; exists, and is empty at the first start */
    struct node_address nodes[PROJECT_NODES_MAX + 1]; /* by ID; element 0 is unused */
};

/* Recovers the node's state, starts listening and returns; the caller then runs the event loop.
 * `config` stays valid while the node runs. On failure, fills in `error`. */
enum status node_start(struct env *env, const struct node_config *config,
                       struct error *error) MUST_CHECK;

#endif
