/* kv_router.h - a kv that finds the leader, wherever it is, and the server side that other nodes
 * call.
 *
 * The range is the one that holds the call's key. Its leader is this node's own store, or whom Raft
 * names, or whom the last answer named, or the next of the other members in turn. What surely had
 * no effect (NOT_LEADER, UNAVAILABLE, BUSY, a node that serves no store yet) is tried again, with
 * pauses, until the request's deadline, or for 30 s if it has none.
 *
 * Somebody may ask the wrong range, because ranges are split and merged. That is answered with what
 * the server knows, and the call goes on to the right one. Only if no range holds all that the
 * command touches, WRONG_RANGE reaches the caller, who asks kv_locate again and makes a call for
 * each.
 *
 * A leader that falls silent is not waited for once Raft names another: the call then counts as
 * one whose outcome is unknown. One that is still heard from, as after a leadership transfer, gets
 * time to answer a call that cannot be repeated. A node without a replica of the range hears
 * nothing from Raft, and asks around instead (kv_search.h); so it does when nobody that it knows of
 * holds the range. The node that last failed to answer is avoided until `hears` reports it again.
 *
 * Invariants
 *  1. A call that is not idempotent is repeated only after answers that exclude any effect of it.
 *  2. A call that is not idempotent ends with DEADLINE only if it surely had no effect; where
 *     that is not sure, with UNKNOWN_OUTCOME.
 *
 * Loop only; nothing suspends. */
#ifndef CAIRN_KV_ROUTER_H
#define CAIRN_KV_ROUTER_H

#include "kv_ranges.h"
#include "metrics.h"
#include "rpc_client.h"
#include "rpc_server.h"
#include "store.h"

/* Numbers of the methods of the node's RPC server; never reused. */
enum { METHOD_STORE_EXECUTE = 0x0801, METHOD_STORE_WHO_LEADS = 0x0810 };

struct kv_router_options {
    struct env *env;
    struct metrics *metrics;
    uint64_t node_id; /* this node's; 0: a client's */
    /* NULL: there is one range, and the next three fields tell of it. */
    struct kv_ranges *ranges;
    struct store *store;     /* this node's; NULL: it has none */
    const uint64_t *members; /* node ids, this one may be among them; copied */
    size_t member_count;     /* at most RAFT_MAX_VOTERS */
    /* The connection to a member; NULL: there is none. */
    struct rpc_client *(*client)(void *arg, uint64_t node_id);
    /* As in leader_poll_options: whom to ask for a range that is lost. NULL: only its members. */
    uint64_t (*other_node)(void *arg, size_t turn);
    /* The connection for commands, which may be large. NULL: they take `client` too. */
    struct rpc_client *(*data_client)(void *arg, uint64_t node_id);
    /* Whether the node has given a recent sign of life. NULL: there is no telling. */
    bool (*hears)(void *arg, uint64_t node_id);
    void *client_arg; /* of these four */
    /* Chooses a member for a call marked `follower_read`; 0: the leader. It must not call the
     * router. May be NULL. */
    uint64_t (*nearest)(void *arg, const struct kv_route *route, struct slice key);
    void *nearest_arg;
};

struct kv *kv_router_new(const struct kv_router_options *options);
/* Calls under way end with CANCELLED, inside. */
void kv_router_free(struct kv *kv);
/* How many commands it has sent so far, to this node and to others. */
uint64_t kv_router_commands(const struct kv *kv);

/* Registers METHOD_STORE_EXECUTE: commands from other nodes go to `store`, whatever their range. */
void kv_server_register(struct rpc_server *server, struct store *store);
/* The same, to the store of their range; and METHOD_STORE_WHO_LEADS. */
void kv_server_register_ranges(struct rpc_server *server, struct kv_ranges *ranges);

#endif
