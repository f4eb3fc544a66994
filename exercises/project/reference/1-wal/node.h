/* node.h - the components of one node. All of them live until the process ends. */
#ifndef PROJECT_NODE_H
#define PROJECT_NODE_H

#include "co.h"
#include "project.h"

struct node {
    struct env *env;
    const struct node_config *config;
    struct co_pool *coroutines;
    struct store *store;
#if STAGE >= 3
    struct transport *transport;
    struct waiters *waiters;
#endif
#if STAGE >= 5
    struct router *router;
#endif
};

#endif
