/* sitting_script.h - what the examiner does to a cluster: a list of moves, drawn from a seed.
 *
 * Each move has dice of its own, which choose its node, its rows and its length. So any moves may
 * be left out, and the others still do what they did: that is how a failure is made short. */
#ifndef CAIRN_SCRIPT_H
#define CAIRN_SCRIPT_H

#include <stddef.h>
#include <stdint.h>

enum move_kind {
    MOVE_TRANSACTION, /* a client begins one */
    MOVE_STEP,        /* a millisecond or two pass */
    MOVE_ANSWER,      /* time passes until one transaction has ended, */
    MOVE_QUIET,       /* or all of them, */
    MOVE_WAIT,        /* or up to a second */
    MOVE_SPLIT,
    MOVE_MERGE,
    MOVE_TRANSFER, /* of a leadership */
    MOVE_JOIN,
    MOVE_REPLICA, /* to another node */
    MOVE_CRASH,
    MOVE_BLACKOUT, /* all nodes crash */
    MOVE_CUT,
    MOVE_CLOCK,    /* one jumps */
    MOVE_BAD_DISK, /* it is full, or fails a write or a sync */
    MOVE_LOST_DISK,
    MOVE_MEND, /* nodes start, links and disks work again */
    MOVE_KINDS
};

enum { SCRIPT_MOVES_MAX = 500 };
/* The seed of the one history without faults, in which an answer is measured. */
enum { SEED_CALM = 0 };

struct move {
    enum move_kind kind;
    uint64_t dice;
};

struct script {
    uint64_t seed;
    int rows;     /* that the clients fight over */
    bool inserts; /* the table begins empty, and the first append to a row inserts it */
    struct move moves[SCRIPT_MOVES_MAX];
    size_t count;
};

/* Low seeds are short, so that a coarse mistake shows in a history that is nearly a film. */
void script_draw(struct script *script, uint64_t seed);

#endif
