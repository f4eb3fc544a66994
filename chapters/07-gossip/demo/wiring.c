/* wiring.c - the database after this chapter: its three servers notice each other's failures. */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "gossip_kv.h"
#include "group_process.h"
#include "shell_client.h"

/* A failure is noticed in about six seconds. A faulty gossip may never settle. */
enum { SETTLE_TIMEOUT_S = 20 };

struct views {
    unsigned running, answered; /* sets of nodes */
    struct gossip_view of[SERVERS_MAX + 1];
};

static void ask_servers(struct views *views) {
    *views = (struct views){};
    for (unsigned node = 1; node <= shell.top.servers; node++) {
        if (!launcher_signal(node, 0)) continue;
        views->running |= 1U << node;
        struct request request = shell_request();
        struct buf reply = BUF_INIT;
        enum status status = rpc_call_co(shell_client_of(NULL, node), METHOD_GOSSIP_VIEW,
                                         SLICE_EMPTY, &request, &reply, NULL);
        if (status == STATUS_OK && reply.len == sizeof(views->of[node])) {
            memcpy(&views->of[node], reply.data, reply.len);
            views->answered |= 1U << node;
        }
        buf_deinit(&reply);
    }
}

/* Whether the view lists a running node as it lists itself, and a stopped one as dead. */
static bool is_current(const struct views *views, const struct gossip_view *view, unsigned node) {
    if (!nodes_contain(views->running, node)) return view->health[node] == NODE_DEAD;
    return view->health[node] == NODE_ALIVE &&
           view->incarnation[node] == views->of[node].incarnation[node];
}

static bool is_settled(const struct views *views) {
    for (unsigned observer = 1; observer <= shell.top.servers; observer++) {
        if (!nodes_contain(views->answered, observer)) continue;
        for (unsigned node = 1; node <= shell.top.servers; node++)
            if (!is_current(views, &views->of[observer], node)) return false;
    }
    return views->answered == views->running;
}

static void print_view(const struct views *views, unsigned observer) {
    if (!nodes_contain(views->answered, observer)) {
        printf("  node %u %s\n", observer,
               nodes_contain(views->running, observer) ? "does not answer" : "is down");
        return;
    }
    const struct gossip_view *view = &views->of[observer];
    printf("  node %u believes:", observer);
    for (unsigned node = 1; node <= shell.top.servers; node++)
        printf("%s %u %s/%" PRIu64, node > 1 ? "," : "", node, node_health_name(view->health[node]),
               view->incarnation[node]);
    putchar('\n');
}

static enum status run_members(void *, const struct slice *, struct error *) {
    uint64_t deadline_ns = env_deadline_ns(shell.env, SETTLE_TIMEOUT_S * NS_PER_S);
    struct views views;
    do
        ask_servers(&views);
    while (!is_settled(&views) && launcher_pause(deadline_ns));
    for (unsigned node = 1; node <= shell.top.servers; node++)
        print_view(&views, node);
    if (!is_settled(&views)) printf("some view is still wrong after %d s\n", SETTLE_TIMEOUT_S);
    return STATUS_OK;
}

static const struct prompt_command commands[] = {
    {"members", 1, 1, run_members,
     "members              wait until gossip has caught up, and show each node's view"},
    {}};

/* Later layers do not inherit this one: their servers run without gossip. */
const struct shell_layer gossip_layer = {
    .below = &persistence_layer,
    .title = "07: the nodes notice failures",
    .commands = commands,
    .serve = gossip_kv_serve,
};
