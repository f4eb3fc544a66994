/* node.c - starts the components, from the bottom up. */
#include "node.h"

#include "mem.h"
#include "server.h"
#include "store.h"
#if STAGE >= 3
#include "transport.h"
#include "waiters.h"
#endif
#if STAGE >= 5
#include "router.h"
#endif

enum { COROUTINES_MAX = 1024 };

enum status node_start(struct env *env, const struct node_config *config, struct error *error) {
    struct node *node = MEM_NEW(struct node);
    node->env = env;
    node->config = config;
    node->coroutines = co_pool_new(env, COROUTINES_MAX);
#if STAGE >= 3
    node->waiters = waiters_new(env);
    TRY(transport_start(node, error));
#endif
    TRY(store_start(node, error));
#if STAGE >= 5
    router_start(node);
#endif
    return server_start(node, error);
}
