/* swim_trace.h - why the gossip core decides as it does, told to people.
 *
 * The core hands each decision to the listener that its options name, and keeps nothing. The
 * protocol never depends on it. Pure. */
#ifndef CAIRN_SWIM_TRACE_H
#define CAIRN_SWIM_TRACE_H

#include <stdint.h>

#include "buf.h"

/* A name, and what the node does and why. {peer} and {number} are the fields of the decision. */
#define SWIM_DECISION_LIST(X)                                                                      \
    /* Pings and suspicion. */                                                                     \
    X(ASKS_FOR_HELP, "asks others to ping node {peer}: no ack for {number} ms")                    \
    X(SUSPECTS, "suspects node {peer}: no ack for {number} ms")                                    \
    X(DECLARES_DEAD, "declares node {peer} dead: no ack for {number} ms, and no refutation")       \
    X(WAS_STALLED, "was paused for {number} ms, and postpones its deadlines")                      \
    X(IS_NOT_MEANT, "ignores a message of node {peer}: it is meant for node {number}")             \
    /* Rumours and refutation. */                                                                  \
    X(HEARS_OF_SILENCE, "suspects node {peer}: gossip says that incarnation {number} is suspect")  \
    X(ACQUITS, "marks node {peer} alive: it has reached incarnation {number}")                     \
    X(REFUTES, "refutes an update about itself, and begins incarnation {number}")                  \
    X(DISBELIEVES, "ignores an update on node {peer}: incarnation {number} is too high")           \
    /* The directory. */                                                                           \
    X(HAS_NO_ROOM, "ignores node {peer}: its membership list is full")                             \
    X(MAKES_ROOM, "drops node {peer} to make room for node {number}")                              \
    X(BURIES, "drops node {peer}: it has been dead for a long time")

enum swim_decision_type {
#define SWIM_DECISION_ENUM(name, sentence) SWIM_##name,
    SWIM_DECISION_LIST(SWIM_DECISION_ENUM)
#undef SWIM_DECISION_ENUM
        SWIM_DECISION_COUNT
};

struct swim_decision {
    enum swim_decision_type type;
    uint64_t node;   /* who decides */
    uint64_t peer;   /* about whom; 0: nobody */
    uint64_t number; /* the sentence says what it is */
};

/* Must not call the core. The decision lasts as long as the call. */
typedef void (*swim_listener)(void *arg, const struct swim_decision *decision);

/* Appends "node 1 suspects node 2: no ack for 1000 ms", without a line's end. */
void swim_decision_text(const struct swim_decision *decision, struct buf *out);

#endif
