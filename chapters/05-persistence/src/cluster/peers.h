/* peers.h - connections to the other nodes, and what travels over them.
 *
 * Two RPC clients for each node whose address is known, kept up: one for each traffic class, so
 * that Raft never waits behind bulk data. The control connection carries Raft messages and small
 * calls (peers_client). Raft messages are one-way: a lost one is sent again by Raft's own timers.
 * They all take this one connection, because a heartbeat that overtook entries would be rejected
 * and have them sent again. The data connection carries snapshot chunks and KV calls
 * (peers_data_client). The accepting node treats both alike.
 *
 * Nodes come, go and change their address: whoever hears of it tells (peers_set_address).
 *
 * Invariant: what is sent to a node reaches that node or nobody. Another one that answers at its
 * address, as after a disk was replaced, is hung up on before anything is sent.
 *
 * On the loop. */
#ifndef CAIRN_PEERS_H
#define CAIRN_PEERS_H

#include "cluster.h"
#include "replica.h"

struct peers;

/* Connects to the contacts in `state`, or if there are none to the other founders. */
struct peers *peers_new(struct rpc_context *rpc, const struct node_state *state);
void peers_free(struct peers *peers);
/* Messages from the network go to `set`; loss of a connection is told to it. */
void peers_attach(struct peers *peers, struct replica_set *set, struct rpc_server *server);
/* Passes on a Raft message that has arrived by another method than METHOD_RAFT_MESSAGE. */
void peers_receive(struct peers *peers, const struct rpc_identity *from, struct slice payload);
/* For replica_set_options. */
extern const struct raft_transport_ops peers_transport_ops;

/* The node is at "host:port" from now on. No-op for this node itself, for an address that is
 * malformed or known already, and for a node that is dismissed. */
void peers_set_address(struct peers *peers, uint64_t node_id, const char *address);
/* The node has left for good: it is dialled no more, and calls to it fail with UNAVAILABLE. */
void peers_dismiss(struct peers *peers, uint64_t node_id);

/* NULL: nothing is known of that node yet, or it is this one. Valid as long as `peers`, wherever
 * the node goes. */
struct rpc_client *peers_client(struct peers *peers, uint64_t node_id);
/* The same for calls whose request or reply may be large. While the data connection is down this
 * is the control connection, so ask anew for each call. */
struct rpc_client *peers_data_client(struct peers *peers, uint64_t node_id);

/* Whether the node has given a sign of life within about an election timeout. One that shares no
 * group with this node gives signs only when it is called. */
bool peers_hears(const struct peers *peers, uint64_t node_id);

/* The other nodes that are not dismissed, ascending by id, whether they answer or not. */
size_t peers_count(const struct peers *peers);
uint64_t peers_at(const struct peers *peers, size_t i);
/* Goes round them as `turn` counts up; 0: there are none. */
uint64_t peers_in_turn(const struct peers *peers, size_t turn);

#endif
