/* cli_ask.h - questions to nodes, over RPC: one call each, several under way at once, so that
 * silent nodes cost their time together. */
#ifndef CAIRN_CLI_ASK_H
#define CAIRN_CLI_ASK_H

#include "rpc_client.h"

/* A node may take 1.5 s to find out whether it is ready. */
#define CLI_ANSWER_TIMEOUT_NS (3 * NS_PER_S)

struct cli_ask {
    struct env *env;
    struct rpc_client *client; /* NULL: nobody is asked */
    bool answered;
    enum status status;
    struct buf reply;
    struct error error;
};

/* Begins it. */
void cli_ask_node(struct rpc_context *rpc, const char *host, uint16_t port, uint32_t method,
                  struct cli_ask *ask);
/* The same, with something to say, and more time. */
void cli_tell_node(struct rpc_context *rpc, const char *host, uint16_t port, uint32_t method,
                   struct slice payload, uint64_t timeout_ns, struct cli_ask *ask);
/* Until the answer is there, or the time is up. The others go on meanwhile. UNAVAILABLE: nobody is
 * there; or what the node says. */
enum status cli_ask_await(struct cli_ask *ask, struct error *error) MUST_CHECK;
/* Ends the calls that are still under way. */
void cli_asks_deinit(struct cli_ask *asks, size_t count);

/* Whether anything accepts a TCP connection there. */
bool cli_port_accepts(struct env *env, const char *host, uint16_t port);

struct cli_node {
    uint64_t id;
    const char *address;
    bool gateway;
    bool is_silent; /* a call to it has just timed out */
};

struct cli_nodes {
    uint64_t cluster_id;    /* 0: no node that answers is in a cluster yet */
    struct cli_node *items; /* ascending by id */
    size_t count;
};

#endif
