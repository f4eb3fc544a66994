/* gossip.h - a node's part in the gossip of its cluster: keeps its node directory up to date.
 *
 * The shell around swim.h: it gives the core a clock, a timer and connections, and tells listeners
 * what has changed. Nothing is stored: after a restart the owner says whom it remembers
 * (gossip_seed, gossip_add_contact, gossip_forget), and one living node among them is enough.
 *
 * Invariants
 *  1. Only nodes of our cluster are listened to: not clients, nor nodes without our cluster id.
 *  2. Listeners are called in a step of their own, never inside a function of this header.
 *  3. A change of load or capacity costs no message: it travels with those that are sent anyway.
 *
 * On the loop; nothing suspends. */
#ifndef CAIRN_GOSSIP_H
#define CAIRN_GOSSIP_H

#include "node_directory.h"
#include "rpc_client.h"
#include "rpc_server.h"
#include "swim_trace.h"

enum { METHOD_GOSSIP = 0x0701 };

struct gossip;

struct gossip_options {
    struct rpc_context *rpc;   /* its `self` has this node's id and cluster id by now */
    struct rpc_server *server; /* METHOD_GOSSIP is registered here */
    struct node_record self;   /* started_wall_ns is filled in if it is 0 */
    /* One ping a period; all other times are multiples of it. 0: a second. In a cluster of three,
     * a node that stops is suspect after about two periods and dead four periods later. */
    uint64_t period_ns;
    /* Lends the owner's connection to that node, for one call. If there is no such function, or it
     * returns NULL, or its connection leads to another address, gossip dials for itself. Answers
     * come back over the connection that carried the question. */
    struct rpc_client *(*connection)(void *arg, uint64_t node_id);
    swim_listener trace; /* optional: is told every decision of the core */
    void *arg;
};

/* Begins to gossip in a later step. */
struct gossip *gossip_new(const struct gossip_options *options);
/* Cancels its calls, so lent connections may be freed before or after. The server must not deliver
 * anything afterwards: free it first, or in the same step. NULL is fine. Not from a listener. */
void gossip_free(struct gossip *gossip);

/* Valid as long as `gossip`; its entries until the next step of the loop or the next call here. */
const struct node_directory *gossip_directory(const struct gossip *gossip);
const struct node_entry *gossip_self(const struct gossip *gossip);

/* Replaces this node's record; the id must stay. Cheap: it may be called many times a second. */
void gossip_update(struct gossip *gossip, const struct node_record *self);

/* An address at which some node of the cluster may be found; ours does no harm. It is asked until
 * somebody has answered, and now and then while no living node has it. INVALID: it is not
 * host:port. TOO_LARGE: there are SWIM_CONTACTS_MAX (16) already. */
enum status gossip_add_contact(struct gossip *gossip, const char *address,
                               struct error *error) MUST_CHECK;
/* The owner knows that this node belongs to the cluster. If it is news, the node is entered as
 * suspect, and dies unless it is heard of; what a node has said of itself is never replaced. A
 * seeded node stays in the directory until gossip_forget; others leave it after an hour of death.
 * May be repeated. Does nothing for our own id, a forgotten one, or a malformed address. */
void gossip_seed(struct gossip *gossip, uint64_t node_id, const char *address);
/* The node was removed from the cluster: its entry goes, and nothing from it or about it is
 * believed again. This does not spread: every node's owner says it. May be repeated. Does nothing
 * for our own id. */
void gossip_forget(struct gossip *gossip, uint64_t node_id);

/* Embedded in its owner. */
struct gossip_listener {
    /* `node` is a copy of the entry as the change left it, never our own. May call everything here
     * but gossip_free and gossip_unlisten. */
    void (*on_change)(void *arg, const struct node_entry *node, enum node_change change);
    void *arg;
    struct gossip_listener *next; /* gossip's */
};

/* The listener must live until gossip_unlisten or gossip_free. */
void gossip_listen(struct gossip *gossip, struct gossip_listener *listener);
void gossip_unlisten(struct gossip *gossip, struct gossip_listener *listener);

#endif
