/* replica_links.h - tells a slow link and a cut link from a dead node.
 *
 * Raft sees only silence in all three cases. The heartbeats between nodes (replica_sleep.h) carry
 * what tells them apart, so this needs no messages of its own.
 *
 * Slow: a node's heartbeat is overdue, but the bytes of a large frame still arrive from it. The
 * receiver postpones its elections and ignores the pre-votes of others. It says so in its own
 * heartbeats, which satisfies the sender's check-quorum. A leader that receives nothing at all
 * still steps down.
 *
 * Cut: heartbeats between two nodes are missing in either direction, while a third node exchanges
 * them with both. partial_partition.h then moves the leaderships.
 *
 * Invariants
 *  1. A slow link renews no lease, confirms no read and wakes no group.
 *  2. It excuses at most 30 s without a heartbeat.
 *
 * On the loop; nothing suspends. */
#ifndef CAIRN_REPLICA_LINKS_H
#define CAIRN_REPLICA_LINKS_H

#include "arena.h"
#include "raft.h"

struct replica;
struct replica_set;
struct watched_node;

/* Records that part of a frame has arrived from that node. */
void replica_set_hear_partial_frame(struct replica_set *set, uint64_t node_id);
/* Whether the link to that node has been cut for most of a second. False if they share no group. */
bool replica_set_link_is_cut(const struct replica_set *set, uint64_t node_id);
/* Sets *out to the IDs of all nodes whose link is cut, in `arena`. Returns their number. */
size_t replica_set_list_cut_links(const struct replica_set *set, struct arena *arena,
                                  uint64_t **out);

/* ---- for the replica set --------------------------------------------------------------------- */

/* The state of the link to one peer. */
struct link_watch {
    uint64_t heard_ns;   /* when the peer's last heartbeat or echo arrived */
    bool has_partial;    /* a part of a frame has arrived since our last heartbeat */
    uint64_t slow_ns;    /* until when the link counts as slow, in either direction; 0: never */
    bool is_deaf;        /* the peer reports that our heartbeats do not arrive */
    uint64_t asks_about; /* a third node that the peer cannot reach; 0: none */
    uint64_t asked_ns;   /* when we last asked the other nodes about this peer */
    /* When a third node first and last reported reaching the peer while we could not; 0: never. */
    uint64_t first_witness_ns, last_witness_ns;
};

/* Chooses an unreachable peer, about which this round of heartbeats asks the other nodes. Returns
 * its ID, or 0 if all peers are reachable. */
uint64_t replica_links_choose_question(struct replica_set *set);
/* Adds the link's state and `question` to an outgoing heartbeat for `node`. Returns true if the
 * link is slow, so that the overdue heartbeat from `node` must not count as missed. */
bool replica_links_report(struct replica_set *set, struct watched_node *node, uint64_t question,
                          struct raft_message *heartbeat);
/* Updates the link's state from a heartbeat that `node` has sent. */
void replica_links_hear(struct replica_set *set, struct watched_node *node,
                        const struct raft_message *heartbeat);
/* The same for the entries of a group's APPEND. */
void replica_links_hear_entries(struct replica_set *set, struct watched_node *node,
                                const struct slice *payloads, size_t count);
/* Call it before a tick. Calls raft_excuse_silence for every peer whose link is slow. */
void replica_links_excuse(struct replica *replica);
/* Whether this is a pre-vote against a leader whose link is only slow. */
bool replica_links_ignores(const struct replica *replica, const struct raft_message *message);

#endif
