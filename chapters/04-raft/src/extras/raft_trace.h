/* raft_trace.h - why the core decides as it does, told to people: to a student at a prompt, to a
 * timeline, to a transcript.
 *
 * The core hands each decision to the listener that its options name, and keeps nothing. Without a
 * listener a decision costs one comparison. The protocol never depends on it. Pure. */
#ifndef CAIRN_RAFT_TRACE_H
#define CAIRN_RAFT_TRACE_H

#include <stdint.h>

#include "buf.h"

/* A name, and what the node does and why. {peer}, {term}, {theirs} and {ours} are the fields of the
 * decision; times are in milliseconds. {request} is "vote request" or "pre-vote request". */
#define RAFT_DECISION_LIST(X)                                                                      \
    /* Election. */                                                                                \
    X(STANDS, "starts an election in term {term}: no heartbeat for {ours} ms")                     \
    X(LEADS, "leads in term {term}: a majority voted for it")                                      \
    X(LOSES, "loses the election in term {term}: a majority rejected it")                          \
    X(HEARS_OF_A_NEWER_TERM, "steps down: node {peer} is in term {theirs}")                        \
    X(VOTES, "votes for node {peer} in term {term}")                                               \
    X(VOTE_TERM_IS_OLD,                                                                            \
      "rejects node {peer}'s {request}: it is for term {theirs}, and term {ours} has begun")       \
    X(VOTE_IS_GIVEN, "rejects node {peer}'s {request}: in term {term} it voted for node {ours}")   \
    X(VOTE_LOG_IS_OLDER, "rejects node {peer}'s {request}: the candidate's log is older (last "    \
                         "term {theirs}, ours {ours})")                                            \
    X(VOTE_LOG_IS_SHORTER, "rejects node {peer}'s {request}: the candidate's log is shorter "      \
                           "(last entry {theirs}, ours {ours})")                                   \
    /* Replication. */                                                                             \
    X(APPEND_TERM_IS_OLD,                                                                          \
      "rejects node {peer}'s append: it is from term {theirs}, and term {ours} has begun")         \
    X(APPEND_LEAVES_A_GAP,                                                                         \
      "rejects node {peer}'s append: the previous entry is {theirs}, but our log ends at {ours}")  \
    X(APPEND_DOES_NOT_FIT, "rejects node {peer}'s append: the previous entry, {theirs}, "          \
                           "conflicts with ours of term {ours}")                                   \
    X(CUTS_LOG, "truncates entries {ours} to {theirs}: they conflict with the leader's log")       \
    /* Commitment. */                                                                              \
    X(COMMIT_TERM_IS_OLD, "does not commit entry {ours} yet, although a majority has it: its "     \
                          "term is {theirs}, not {term}")                                          \
    /* A working leader stays. */                                                                  \
    X(ASKS_FIRST, "starts a pre-vote: no heartbeat for {ours} ms")                                 \
    X(NOBODY_WOULD_VOTE, "loses the pre-vote: a majority rejected it")                             \
    X(WOULD_VOTE, "grants node {peer} a pre-vote")                                                 \
    X(VOTE_LEADER_IS_ALIVE,                                                                        \
      "rejects node {peer}'s {request}: it heard from leader {theirs} {ours} ms ago")              \
    X(VOTE_LEADS_ITSELF, "rejects node {peer}'s {request}: it is the leader and has a quorum")     \
    X(VOTE_JUST_STARTED, "rejects node {peer}'s {request}: it started only {ours} ms ago, and "    \
                         "may have heard from a leader before that")                               \
    X(STANDS_DOWN, "steps down: no reply from a majority for {ours} ms")                           \
    /* Reads and snapshots. */                                                                     \
    X(READ_WAITS, "delays a read: no entry of term {term} is committed yet")                       \
    X(NEEDS_SNAPSHOT, "requests a snapshot for node {peer}: it needs entry {theirs}, but our log " \
                      "starts at {ours}")                                                          \
    /* Transfer. */                                                                                \
    X(HANDS_OVER, "starts a leadership transfer to node {peer}, and rejects new proposals")        \
    X(IS_ASKED_TO_LEAD, "receives TIMEOUT_NOW from node {peer}")                                   \
    X(STAYS, "remains leader: the transfer to node {peer} timed out")                              \
    /* Sleep. */                                                                                   \
    X(FALLS_ASLEEP, "quiesces: the group is idle")                                                 \
    X(WAKES, "wakes up")                                                                           \
    /* Membership. */                                                                              \
    X(CHANGES_MEMBERS, "starts a membership change with entry {ours}")                             \
    X(LEAVES_JOINT,                                                                                \
      "leaves the joint configuration with entry {ours}: entry {theirs} is committed")             \
    X(INQUIRES, "asks whether it is still a member: no heartbeat for {ours} ms")                   \
    X(TELLS_OF_REMOVAL, "tells node {peer} that it was removed")                                   \
    X(HEARS_OF_ITS_REMOVAL, "is no longer a member: node {peer} has confirmed its removal")        \
    X(IS_REMOVED, "is no longer a member: its removal is committed")

enum raft_decision_type {
#define RAFT_DECISION_ENUM(name, sentence) RAFT_##name,
    RAFT_DECISION_LIST(RAFT_DECISION_ENUM)
#undef RAFT_DECISION_ENUM
        RAFT_DECISION_COUNT
};

struct raft_decision {
    enum raft_decision_type type;
    uint64_t now_ns;
    uint64_t node, term;   /* who decides, and in which term */
    uint64_t peer;         /* about whom; 0: nobody */
    uint64_t theirs, ours; /* what was compared: the sentence says what it is */
};

/* Must not call the core. The decision lasts as long as the call. */
typedef void (*raft_listener)(void *arg, const struct raft_decision *decision);

/* Appends "node 2 votes for node 1 in term 3", without a line's end. */
void raft_decision_text(const struct raft_decision *decision, struct buf *out);
/* The same, for a caller that knows whether the decision answers a pre-vote request. */
void raft_decision_format(const struct raft_decision *decision, bool pre_vote, struct buf *out);

#endif
