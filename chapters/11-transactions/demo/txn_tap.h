/* txn_tap.h - for a prompt: hears what is said about commits over several ranges, and prints it;
 * and lets its sender die at the worst moments.
 *
 * It stands between a sender (a gateway, or a range that asks what became of a transaction) and the
 * kv that leads to the ranges. Each line names a message, who sent it to which range, and the
 * answer. When several ranges ask about the same transaction only the first one's questions are
 * printed, and of DECIDE, which all participants get, there is one line.
 *
 * Loop only. */
#ifndef CAIRN_TXN_TAP_H
#define CAIRN_TXN_TAP_H

#include "co.h"
#include "kv.h"
#include "lock_table.h"

enum txn_tap_death {
    TXN_TAP_LIVES,
    TXN_TAP_DIES_HALFWAY,   /* one range has prepared, and no other has been asked */
    TXN_TAP_DIES_UNDECIDED, /* all have prepared, and none has been told the outcome */
    TXN_TAP_DEAD            /* what it sends does not arrive, and it hears nothing */
};

enum txn_tap_output {
    TXN_TAP_PRINT,
    TXN_TAP_KEEP_DECISION,   /* DECIDE stays in `lines`, since no client waits for it */
    TXN_TAP_KEEP_LAST_COMMIT /* all of it stays there, also for a commit in one range */
};

/* What has been printed, and what gets through; for all taps of a prompt. Begins as 0. */
struct txn_tap_story {
    struct txn_id asked, decided; /* the last ones */
    const struct txn_tap *asks;   /* about the first of these */
    bool loses_probes;            /* nobody can ask what became of a transaction */
};

/* Embedded in its owner. */
struct txn_tap {
    struct kv kv; /* for the sender */
    struct kv *to;
    struct txn_tap_story *story;
    char name[24]; /* the sender's */
    enum txn_tap_death death;
    struct co *sender; /* cancelled when it dies */
    size_t prepares;
    struct tapped *unheard; /* the calls of the dead */
    enum txn_tap_output output;
    struct buf lines; /* not printed yet; the owner frees them */
    struct txn_id last_commit;
};

void txn_tap_init(struct txn_tap *tap, const char *name, struct kv *to,
                  struct txn_tap_story *story);
/* The next commit over several ranges is its last deed. `sender` makes it, and is cancelled
 * then. */
void txn_tap_die(struct txn_tap *tap, enum txn_tap_death death, struct co *sender);
/* Another one begins in its place: the old one's calls end with CANCELLED. Also for one that lives,
 * and at the end of each tap. */
void txn_tap_revive(struct txn_tap *tap);

#endif
