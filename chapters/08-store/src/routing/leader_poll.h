/* leader_poll.h - who leads a group, found out by a node that is not in it.
 *
 * A member hears of every election. Any other node has to ask: when it knows nobody who leads, and
 * when the one that it waits for is silent, since a leader that hangs does not say so. It asks in
 * rounds: those whom it takes for members, and if none of them leads, other nodes in turn. A node
 * speaks only for itself, and of two that claim to lead, the one with the later term is right.
 *
 * The result is a hint. Whoever is asked on the strength of it still proves that it leads.
 *
 * Loop only; nothing suspends. */
#ifndef CAIRN_LEADER_POLL_H
#define CAIRN_LEADER_POLL_H

#include "rpc_client.h"
#include "rpc_server.h"

enum { LEADER_POLL_QUESTIONS_MAX = 24 /* under way at once; one for a node */ };

struct leader_poll_options {
    struct env *env;
    uint32_t method; /* whose handler ends with leader_poll_reply */
    /* The connection to a node; NULL: there is none. */
    struct rpc_client *(*client)(void *arg, uint64_t node_id);
    /* Goes round all other nodes as `turn` counts up; 0: there are none. May be NULL. */
    uint64_t (*other_node)(void *arg, size_t turn);
    void *nodes_arg;
    /* What an answer tells besides. May be NULL. */
    void (*on_description)(void *arg, struct slice description);
    void *arg;
};

struct leader_question {
    struct leader_poll *poll;
    uint64_t node_id;
    struct rpc_pending *call; /* NULL: this place is free */
};

/* Embedded in its owner; must not move. */
struct leader_poll {
    uint64_t leader; /* who has claimed to lead since the last round began; 0: nobody */
    /* the poll's own: */
    struct leader_poll_options options;
    uint64_t term;       /* the latest that anybody has claimed */
    unsigned unanswered; /* rounds since then */
    size_t turn;
    struct leader_question questions[LEADER_POLL_QUESTIONS_MAX];
};

void leader_poll_init(struct leader_poll *poll, const struct leader_poll_options *options);
void leader_poll_deinit(struct leader_poll *poll);
/* Begins a round. The owner looks at `leader` before it begins the next. */
void leader_poll_ask(struct leader_poll *poll, const uint64_t *members, size_t member_count,
                     struct slice question);

/* For the node that is asked. term: of its leadership; 0: it does not lead. */
void leader_poll_reply(struct rpc_call *call, uint64_t term, struct slice description);

#endif
