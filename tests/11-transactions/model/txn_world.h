/* txn_world.h - a state of the model: bytes only, since equal states must be equal memory.
 *
 * There are two keys, a and b. Each lies in a range of its own, or both lie in one until that is
 * split. What is known of a transaction at a key (its *seat*) stays with the key. */
#ifndef CAIRN_TXN_WORLD_H
#define CAIRN_TXN_WORLD_H

#include "txn_model.h"

/* All before COMMITTING still read; all behind it have an answer. */
enum phase { IDLE, READING, MOVING, POINT_READING, COMMITTING, COMMITTED, ABORTED, UNKNOWN };
/* The commit or PREPARE to a range, and its answer. */
enum letter { UNSENT, ON_ITS_WAY, ARRIVED, ACCEPTED };
enum latch { FREE, QUEUED, GRANTED, PROPOSED, HELD /* prepared */, STRAY /* see new_leader */ };
enum record { NO_RECORD, PREPARED, REFUSED, DECIDED_COMMIT, DECIDED_ABORT, GONE };

/* At its gateway. */
struct txn {
    /* its program */
    uint8_t reads, locks, checks, searches, filters, writes, deletes, matches, point, pieces;
    uint8_t phase;
    uint8_t snapshot;        /* the ticket at which it reads; 0: not drawn */
    uint8_t target;          /* MOVING: the one to which it moves up; 0: not drawn */
    uint8_t unread;          /* keys still to be read */
    uint8_t unconfirmed;     /* MOVING: keys that may have changed meanwhile */
    uint8_t saw[MODEL_KEYS]; /* whose version: 0 the first one, t + 1 that of transaction t */
    uint8_t joint;           /* both its keys are one range's part, and a stands for them */
    uint8_t letter[MODEL_KEYS];
    uint8_t after; /* transactions whose clients had been told COMMITTED when it began */
};

/* What the leader of a key's range knows of a transaction. */
struct seat {
    uint8_t latch;
    uint8_t waits_for;    /* QUEUED: transactions ahead of it */
    uint8_t known_ticket; /* the largest that the leader had received when it granted the latch */
    uint8_t ticket;       /* drawn for the write here; 0: none */
    uint8_t record;
    uint8_t version; /* the ticket of what it wrote here; 0: nothing that can be seen */
};

struct place {
    struct seat seat[MODEL_TXNS];
};

struct world {
    struct txn txn[MODEL_TXNS];
    struct place place[MODEL_KEYS];
    /* A leader that was deposed and still answers from what it had; proof 0: there is none. It can
     * have proved that it led up to that ticket. */
    struct place deposed[MODEL_KEYS];
    uint8_t proof[MODEL_KEYS];
    uint8_t repeats[MODEL_KEYS]; /* transactions whose PREPARE may come once more */
    uint8_t refused[MODEL_KEYS]; /* transactions whose ids are below the floor there */
    uint8_t unseen[MODEL_KEYS];  /* transactions of whose latches the leader does not know */
    /* Sets of transactions that were applied early and are not decided yet: see apply_early. */
    uint8_t deciding[MODEL_KEYS];           /* their DECIDE is in the log of this leader */
    uint8_t shown[MODEL_KEYS];              /* some node has their versions, maybe not this one */
    uint8_t behind[MODEL_KEYS][MODEL_TXNS]; /* their DECIDE is ahead of that one's proposal */
    uint8_t matching;                       /* keys whose initial version matches */
    uint8_t joined;                         /* both keys lie in one range */
    uint8_t elections, floors;              /* that may still happen */
    uint8_t without;                        /* enum model_rule */
    /* 0 during the search. In a story, timestamps are neither renumbered nor reused. */
    uint8_t next_timestamp;
};

/* ---- sets of keys and of transactions -------------------------------------------------------- */

static inline uint8_t bit(int number) { return (uint8_t)(1 << number); }
static inline bool has(uint8_t set, int number) { return set >> number & 1; }

static inline uint8_t keys_of(const struct txn *txn) { return txn->reads | txn->writes; }
/* Those of the part that is named by the key; 0: there is none. */
uint8_t part_at(const struct txn *txn, int key);
bool is_multi_range(const struct txn *txn);
/* One of them writes what the other one touches there. */
bool conflict(const struct txn *a, const struct txn *b, int key);

/* ---- looking --------------------------------------------------------------------------------- */

/* The newest version there up to that ticket: 0, or whose it is + 1. */
uint8_t newest_version(const struct place *place, uint8_t up_to);
/* Whether that version is not a deletion. */
bool is_live(const struct world *world, uint8_t version, int key);
/* Whether a search would return that version. */
bool is_match(const struct world *world, uint8_t version, int key);
/* Whether the validation of a filtered read of the key fails, as of that ticket. */
bool filter_conflicts(const struct world *world, int t, int key, uint8_t up_to);
/* The transaction relies on the key's existence, and not on its value. */
bool needs_existence(const struct world *world, int t, int key);
uint8_t world_last_ticket(const struct world *world);
/* The largest one that its parts have drawn. */
uint8_t commit_ticket(const struct world *world, int t);
/* Nothing is under way any more. */
bool world_is_over(const void *world);
/* What a range answers to a PROBE, without leaving a trace. */
enum record record_at(const struct world *world, int t, int key);
/* It is prepared at one of its keys, and not decided there. */
bool is_prepared(const struct world *world, int t);

/* txn_history.c: NULL, or why no order of the transactions explains what their clients saw. */
const char *world_verdict(const void *world);

/* ---- changing -------------------------------------------------------------------------------- */

/* The same world with what no longer matters set to 0, and tickets numbered 1, 2, 3: only their
 * order counts. */
void world_simplify(struct world *world);
/* Turns a state of a story into the state of the search. */
void world_normalize(void *world);

#endif
