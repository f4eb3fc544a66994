/* replica_sleep.h - heartbeats between nodes, which let idle Raft groups sleep (be quiescent).
 *
 * A node sends one heartbeat to each peer, in place of one for every sleeping group that they
 * share. When a peer's heartbeats stop, or show that it has restarted, the groups that it led are
 * woken. */
#ifndef CAIRN_REPLICA_SLEEP_H
#define CAIRN_REPLICA_SLEEP_H

#include "env.h"
#include "raft_wire.h"
#include "replica_links.h"

struct replica;
struct replica_set;

/* Calls raft_extend_timeout for all groups, including those that are opened later. */
void replica_set_extend_timeout(struct replica_set *set, struct raft_extension extension);
/* Whether that node's heartbeats arrive. False if it shares no group with this one, or if groups
 * never sleep. */
bool replica_set_hears(const struct replica_set *set, uint64_t node_id);

/* ---- for the replica set --------------------------------------------------------------------- */

/* The peer's heartbeats arrive, have stopped, or show that it has restarted. */
enum watch_state { WATCH_VOUCHES, WATCH_SILENT, WATCH_RESTARTED };

/* A peer with which this node shares a group. */
struct watched_node {
    struct watched_node *next;
    uint64_t node_id;
    enum watch_state state;
    uint64_t life; /* a random number that the peer draws at each start; 0: unknown */
    uint64_t heard_ns;
    size_t groups;            /* the number of groups shared with the peer */
    bool echoed;              /* the peer answered our last heartbeat, but lacks those groups */
    uint64_t missed;          /* heartbeats that we have sent since the peer's last one */
    struct replica *trusting; /* followers of the peer, which sleep while its heartbeats arrive */
    struct replica *without;  /* leaders that sleep without the peer, and wake when it returns */
    struct link_watch link;
};

struct node_watch {
    uint64_t life; /* this node's random number for the current start */
    struct watched_node *nodes;
    struct watched_node nobody; /* its `trusting` lists the groups that have just been opened */
    size_t resting;             /* replicas that sleep or have just been opened */
    uint64_t slow_until_ns;     /* some link excuses silence until then (replica_links.h) */
    struct env_timer beat_timer, wake_timer;
};

void replica_watch_init(struct replica_set *set);
void replica_watch_deinit(struct replica_set *set);
/* Returns the peer's entry, or NULL if that node is not watched. */
struct watched_node *replica_watch_find(const struct replica_set *set, uint64_t node_id);
/* Reports the group's new configuration, so that its members are watched. */
void replica_watch_members(struct replica *replica, const struct raft_configuration *members);
/* Registers a newly opened replica. Replicas are woken a few at a time, and the election timer
 * starts only then. */
void replica_watch_open(struct replica *replica);
/* Unregisters a replica that is being closed. */
void replica_watch_forget(struct replica *replica);
/* Call it at the end of a group's turn. Sets the timer for the group's next tick, or stops the
 * timer if `deadline_ns` is UINT64_MAX, and records whether the group sleeps. */
void replica_set_timer(struct replica *replica, uint64_t deadline_ns);
/* Whether the replica is queued to be woken: it has just been opened, or its leader's node is
 * silent or has restarted. */
bool replica_waits_to_wake(const struct replica *replica);
void replica_wake(struct replica *replica);
/* For how long that node's heartbeats have been missing; 0 if it is not watched. */
uint64_t replica_set_silence_ns(const struct replica_set *set, uint64_t node_id);
/* For struct raft_event: when the last heartbeat arrived from the node that the sleeping replica
 * depends on. 0 if there is no such node, or it is silent or has restarted. */
uint64_t replica_vouched_ns(const struct replica *replica);
/* Call it for every incoming Raft message. Returns true if the message was a heartbeat between
 * nodes, which needs no further handling. */
bool replica_set_hear_node(struct replica_set *set, const struct raft_wire_message *wire);

#endif
