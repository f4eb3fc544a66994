/* raft_stage.h - a cluster of cores on which one thing happens at a time.
 *
 * A history is a list of acts: a timeout passes, a message arrives, a node loses power. Nothing
 * else moves the cluster, so that a history can be repeated, cut shorter and told. The network
 * keeps every message that was ever sent: one that no act delivers is lost, one that two acts
 * deliver was repeated, and it may arrive as late as it likes. A disk writes at once, unless an act
 * is lazy.
 *
 * After each step of a core the promises below are checked, across all nodes. */
#ifndef CAIRN_RAFT_STAGE_H
#define CAIRN_RAFT_STAGE_H

#include "raft.h"

enum { STAGE_FIRST_VOTERS = 3 };
enum { STAGE_NODES_MAX = 5, STAGE_ACTS_MAX = 160, STAGE_ENTRIES_MAX = 64, STAGE_TERMS_MAX = 192 };

/* A name, the invariant of raft.h (0: none), and the promise as a sentence. */
#define PROMISE_LIST(X)                                                                            \
    X(ONE_VOTE, 1, "One vote: a node votes for at most one candidate in a term.")                  \
    X(ELECTION_SAFETY, 1, "Election safety: at most one leader in a term.")                        \
    X(APPEND_ONLY, 2,                                                                              \
      "Leader append-only: a leader never overwrites or deletes entries of its log.")              \
    X(LOG_MATCHING, 3,                                                                             \
      "Log matching: logs that share an entry's index and term are identical up to that entry.")   \
    X(COMPLETENESS, 4,                                                                             \
      "Leader completeness: a committed entry is in the log of every later leader.")               \
    X(MACHINE_SAFETY, 5,                                                                           \
      "State machine safety: no two nodes apply different entries at an index.")                   \
    X(OWN_DISK, 0, "Durability: every entry that a node considers durable is on its disk.")        \
    X(NEVER_BACK, 6, "The term and the commit index never decrease.")                              \
    X(FRESH_READS, 0, "A read sees everything that was committed before it began.")                \
    X(OWN_ASSERTION, 0, "The code's own assertions hold.")

enum promise {
    PROMISE_KEPT, /* all of them */
#define PROMISE_ENUM(name, invariant, sentence) PROMISE_##name,
    PROMISE_LIST(PROMISE_ENUM)
#undef PROMISE_ENUM
        PROMISE_COUNT
};

enum act_kind {
    ACT_TIMEOUT, /* the node's next deadline passes: it stands, or sends heartbeats */
    ACT_DELIVER,
    ACT_PROPOSE,
    ACT_READ,
    ACT_SYNC, /* the disk ends the oldest write that a lazy act began */
    ACT_CRASH,
    ACT_START,
    ACT_COMPACT, /* the log's beginning goes, as far as it is applied */
    ACT_CHANGE,  /* a leader is asked for other voters */
    ACT_KIND_COUNT
};

struct act {
    enum act_kind kind;
    uint64_t node;
    bool lazy; /* what the node writes now waits for ACT_SYNC */
    /* DELIVER: the newest message of this type from that node, or one so many further back. */
    uint64_t from;
    enum raft_message_type type;
    size_t back;
    unsigned voters; /* CHANGE: bits 1 << node. Other voters are to go, other learners to stay */
};

struct history {
    size_t nodes;
    bool plain;         /* without pre-vote, check-quorum and stickiness */
    bool small_appends; /* one entry a message */
    bool members;       /* they may change; at first STAGE_FIRST_VOTERS vote, and the rest learn */
    struct act acts[STAGE_ACTS_MAX];
    size_t count;
};

struct verdict {
    enum promise broken;
    size_t act; /* the history's act that broke it */
    char sentence[200];
};

struct stage;

/* The history's nodes start; its acts are played by the caller. */
struct stage *stage_new(const struct history *history);
void stage_free(struct stage *stage);
/* False if it cannot happen now: the node is off, there is no such message. Nothing changes
 * then. */
bool stage_act(struct stage *stage, const struct act *act);
/* Valid as long as the stage. */
const struct verdict *stage_verdict(const struct stage *stage);

/* Every message ever sent, the oldest is 0; NULL beyond the newest. */
const struct raft_message *stage_message(const struct stage *stage, size_t number, bool *arrived);
struct act stage_delivery(const struct stage *stage, size_t number);
/* Of a node that runs; role RAFT_FOLLOWER in term 0 otherwise. */
struct raft_status stage_status(const struct stage *stage, uint64_t node);
/* A power failure would cost it something. */
bool stage_is_writing(const struct stage *stage, uint64_t node);

/* Plays the whole history, up to the act that breaks a promise. */
struct verdict stage_play(const struct history *history);

/* ---- telling it ----------------------------------------------------------------------------- */

/* Plays it and writes a line for each act as soon as it has happened, so that a core that ends the
 * process leaves all lines before: a sentence, or what exercises/tool/films/film.py draws. */
enum film_format { FILM_TEXT, FILM_JSON };
void stage_film(const struct history *history, enum film_format format, int file);

#endif
