/* peers.h - unreliable messages between trusted nodes, on one connection per direction. */
#ifndef PAXOS_PEERS_H
#define PAXOS_PEERS_H

#include "project.h"

enum { PEERS_MESSAGE_MAX = 1024 * 1024 };

/* The owner sets the first four fields and zeroes the rest. */
struct peers {
    struct env *env;
    const struct node_config *config;
    void (*receive)(void *arg, struct slice message);
    void *arg;
    struct stream *outgoing[PROJECT_NODES_MAX + 1];
};

enum status peers_listen(struct peers *peers, struct error *error) MUST_CHECK;
/* Copies the message, or drops it if the connection is congested. */
void peers_send(struct peers *peers, unsigned to, struct slice message);

#endif
