/* cluster_clock.h - the clock of a cluster (ticket.h): a Raft group whose leader gives out tickets.
 *
 * On the leader's node a draw is answered at once, as long as the leader has a lease. On the others
 * the draws of a turn of the loop travel as one message, and the answer is a block of tickets. One
 * message is under way for each node; what is drawn meanwhile goes with the next. So a node asks at
 * most once in a round trip, however much it does.
 *
 * A node need not be in the group to draw. Then Raft does not tell it who leads, and it asks the
 * other nodes (leader_poll.h).
 *
 *   cluster_clock.c         the group: entries, leadership, the nodes that ask this one
 *   cluster_clock_draw.c    the draws of this node, until they are answered
 *   clock_core.h            who may get which ticket
 *
 * Invariants, after those of ticket.h
 *  3. A draw ends: with a ticket, or with UNAVAILABLE after 5 s at most.
 *  4. Only nodes of the cluster are given tickets, each a bounded number at a time. Others could
 *     drive the clock ahead of the time of day.
 *
 * Loop only; nothing suspends. */
#ifndef CAIRN_CLUSTER_CLOCK_H
#define CAIRN_CLUSTER_CLOCK_H

#include "engine.h"
#include "metrics.h"
#include "replicator.h"
#include "rpc_client.h"
#include "rpc_server.h"
#include "ticket.h"

/* Numbers of the methods of the node's RPC server; never reused. */
enum { METHOD_CLOCK_DRAW = 0x0901, METHOD_CLOCK_WHO_LEADS = 0x0920 };

struct cluster_clock;
struct tasks;

struct cluster_clock_options {
    struct env *env;
    struct engine *engine;
    struct metrics *metrics;
    uint64_t node_id;
    /* of the bound in the engine, in the group's part of it; outlives the clock */
    struct slice key;
    /* The connection to a node of the cluster; NULL: it is none, or this node itself. */
    struct rpc_client *(*client)(void *arg, uint64_t node_id);
    /* As in leader_poll_options. NULL: this node is always in the group. */
    uint64_t (*other_node)(void *arg, size_t turn);
    void *client_arg; /* of both */
};

/* Draws wait until there is a leader to ask. */
struct cluster_clock *cluster_clock_new(const struct cluster_clock_options *options);
/* Answers other nodes until `tasks` stops. Once. */
void cluster_clock_serve(struct cluster_clock *clock, struct rpc_server *server,
                         struct tasks *tasks);
/* How many requests of other nodes it has received lately. */
uint64_t cluster_clock_requests_per_s(const struct cluster_clock *clock);
/* A replica of the group is open on this node: takes up its bound. IO, CORRUPT. */
enum status cluster_clock_attach(struct cluster_clock *clock, struct replicator *replicator,
                                 struct error *error) MUST_CHECK;
/* The replica is destroyed in this step, before or after the call. Draws go on, from other nodes;
 * another replica may be attached later. */
void cluster_clock_detach(struct cluster_clock *clock);
/* After the server, the connections and the replica. Whoever still waits is forgotten: `done` does
 * not come, and ticket_leave does no harm. NULL is fine. */
void cluster_clock_free(struct cluster_clock *clock);

/* For the replica (replica_options), with the clock as its argument. */
extern const struct state_machine_ops cluster_clock_machine;

struct ticket_clock *cluster_clock_tickets(struct cluster_clock *clock);
/* How far ahead of the wall clock this node raises the bound; at least CLOCK_AHEAD_NS. */
void cluster_clock_set_ahead(struct cluster_clock *clock, uint64_t ahead_ns);
/* What the core is given as the wall clock; at first the node's own. */
void cluster_clock_set_wall(struct cluster_clock *clock, uint64_t (*wall_ns)(void *arg), void *arg);
/* The committed bound, as far as this node's replica has applied it. */
hlc_timestamp cluster_clock_bound(const struct cluster_clock *clock);
/* How many messages this node has sent to draw tickets. */
uint64_t cluster_clock_messages(const struct cluster_clock *clock);
/* Frames carry the largest ticket that the node knows (rpc.h), and believe none above the bound,
 * where there is a replica to know it. */
void cluster_clock_tell_frames(struct cluster_clock *clock, struct rpc_context *rpc);

#endif
