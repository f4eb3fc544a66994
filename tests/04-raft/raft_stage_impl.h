/* raft_stage_impl.h - the state of a stage, for the files raft_stage*.c alone. */
#ifndef CAIRN_RAFT_STAGE_IMPL_H
#define CAIRN_RAFT_STAGE_IMPL_H

#include "raft_stage.h"

/* What a node finds when it starts again. */
struct disk {
    struct raft_hard_state hard_state;
    uint64_t start, start_term; /* the last compacted entry */
    size_t count;
    struct raft_entry entries[STAGE_ENTRIES_MAX];
};

/* What the CONFIGURATION entry of that term and index holds. */
struct known_change {
    uint64_t term;
    struct raft_change change;
};

/* A write under way: the disk as it will be, and what waits for it. */
struct pending {
    struct disk after;
    uint64_t index, term; /* the last entry written; 0: none */
    bool installs;
    struct raft_message *messages;
    size_t message_count;
    struct pending *next;
};

struct letter {
    struct raft_message message;
    struct raft_entry *entries;  /* owned */
    struct raft_change *changes; /* owned */
    size_t sent_at;              /* the act */
    bool arrived;
};

struct actor {
    uint64_t id;
    bool up;
    struct raft *raft;
    struct raft_update update;
    uint64_t deadline_ns;
    struct disk disk;
    struct pending *writes; /* oldest first */
    uint64_t applied;
    uint64_t staged_index, staged_term; /* a snapshot that a leader has put here */
    struct raft_status seen;            /* before the step */
};

struct committed {
    struct raft_entry entry;
    uint64_t by_node, by_term;
};

struct asked_read {
    uint64_t node, least_index;
};

struct stage {
    struct history setting; /* its acts are not used */
    uint64_t now_ns;
    size_t act; /* the one that is being played, counted from 0 */
    struct actor actors[STAGE_NODES_MAX + 1];
    uint64_t voters[STAGE_NODES_MAX];
    struct raft_configuration first_members; /* where they may change */
    struct known_change *changes;
    size_t change_count, change_capacity;
    struct letter *letters;
    size_t letter_count, letter_capacity;
    uint64_t votes[STAGE_NODES_MAX + 1][STAGE_TERMS_MAX]; /* who voted for whom */
    uint64_t leaders[STAGE_TERMS_MAX];
    struct committed committed[STAGE_ENTRIES_MAX + 1]; /* by index */
    uint64_t committed_count;
    struct asked_read reads[STAGE_ACTS_MAX + 1]; /* by read id */
    uint64_t read_count, answered_read;
    uint64_t values; /* proposed so far */
    struct verdict verdict;
    /* Of this act, for whoever tells it. */
    struct raft_message arrived; /* from 0: none */
    bool arrived_again;
    size_t sent_at;
    struct raft_decision decisions[8];
    size_t decision_count;
};

/* Keeps the first one. */
void stage_break(struct stage *stage, enum promise promise, const char *format, ...)
    PRINTF_LIKE(3, 4);
/* After a step of the actor. */
void stage_check(struct stage *stage, struct actor *actor);
/* Before a message leaves. */
void stage_check_vote(struct stage *stage, const struct raft_message *message);
/* After a crash. */
void stage_forget_unseen_leader(struct stage *stage, const struct actor *actor);
void stage_check_applied(struct stage *stage, const struct actor *actor, uint64_t index);
void stage_check_read(struct stage *stage, const struct actor *actor,
                      const struct raft_read_ready *read);

/* raft_stage_words.c: what the act has just done, as one sentence without its full stop. `before`
 * and `wrote` are the node's status and whether its disk was busy before the act. */
struct before {
    struct raft_status status;
    bool up, busy;
    uint64_t answered_read;
    struct raft_configuration members;
    struct disk memory; /* term, vote and log as the node knew them */
};
struct before stage_before(const struct stage *stage, uint64_t node);
void stage_tell(const struct stage *stage, const struct act *act, const struct before *before,
                struct buf *out);

#endif
