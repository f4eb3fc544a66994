/* raft_quorum.h - who votes, and what a majority of the voters has.
 *
 * Any two majorities share a voter: elections, commitment, reads and check-quorum all rest on
 * nothing else. The rest of the core never counts voters. It talks to the `peers`, one by one, and
 * asks here what they and we amount to. So only this module knows that learners do not
 * count, and that a joint configuration needs two majorities (Thesis 4.3).
 *
 * Pure. */
#ifndef CAIRN_RAFT_QUORUM_H
#define CAIRN_RAFT_QUORUM_H

#include "raft.h"
#include "raft_progress.h"

enum raft_vote { RAFT_VOTE_MISSING, RAFT_VOTE_GRANTED, RAFT_VOTE_REFUSED };
enum raft_election { RAFT_ELECTION_OPEN, RAFT_ELECTION_WON, RAFT_ELECTION_LOST };

struct raft_quorum {
    struct progress peers[RAFT_MAX_VOTERS]; /* the other members: ask, tell and send to each */
    size_t peer_count;
    enum raft_vote votes[RAFT_MAX_VOTERS]; /* of the peers */
    /* For members that change: how we count, and whether there are old voters and new ones. */
    enum raft_suffrage own;
    bool joint;
    size_t window_capacity; /* of each peer's progress */
    uint64_t window_limit_bytes;
};

/* INVALID with a message: no voters or too many, an id that is 0 or there twice, or `self` is not
 * among them. */
enum status raft_quorum_check(const uint64_t *voters, size_t count, uint64_t self,
                              struct error *error) MUST_CHECK;
/* The peers are the voters but `self`, in their order. The window is that of each one's
 * progress. */
void raft_quorum_init(struct raft_quorum *quorum, const uint64_t *voters, size_t count,
                      uint64_t self, size_t window_capacity, uint64_t window_limit_bytes);
void raft_quorum_deinit(struct raft_quorum *quorum);

/* A new peer, which is a voter until the caller says otherwise. There must be room. */
struct progress *raft_quorum_add(struct raft_quorum *quorum, uint64_t node);
/* Forgets peers[at]; those behind it move up. */
void raft_quorum_drop(struct raft_quorum *quorum, size_t at);

/* NULL: no such peer. */
struct progress *raft_quorum_peer(struct raft_quorum *quorum, uint64_t node);

/* The largest value that a majority has reached, where ours is `own`: the commit index from match
 * indexes, the confirmed read round from echoes, the moment up to which a majority was heard
 * from. */
uint64_t raft_quorum_reached(const struct raft_quorum *quorum, uint64_t own,
                             uint64_t (*value_of)(const struct progress *peer));

/* We stand: our own vote is given, all others are missing. */
void raft_quorum_begin_election(struct raft_quorum *quorum);
/* A peer's first answer counts: a duplicate says the same. */
void raft_quorum_count_vote(struct raft_quorum *quorum, uint64_t from, bool granted);
/* LOST: a majority can no longer be had. */
enum raft_election raft_quorum_election(const struct raft_quorum *quorum);

#endif
