/* txn_model.h - the transaction protocol as a game that a computer can play to the end.
 *
 * The world is tiny: two keys, a and b, in two ranges or in one that is split; two or three
 * transactions; a few elections. But in it everything may happen in any order: messages are late,
 * answers are lost, a PREPARE comes twice, a leader is deposed and does not know it. A state
 * (txn_world.h) says who holds what; txn_steps.h lists the steps that may follow; txn_history.c
 * says at the end whether the clients saw a strictly serializable database.
 *
 * Each rule of the protocol has a switch. Without it some short story goes wrong, and search.h
 * finds it: that is why the rule is there. Read such a story before you read the code.
 *
 * Left out: merges, fences, and waiting for row locks. No lock excludes anyone here, so the rules
 * hold whatever the lock modes are and whenever a lock is released. */
#ifndef CAIRN_TXN_MODEL_H
#define CAIRN_TXN_MODEL_H

#include "search.h"

enum { MODEL_TXNS = 3, MODEL_KEYS = 2 };

/* The number of the rule, what holds as long as it is kept, and what happens otherwise. */
#define MODEL_RULE_LIST(X)                                                                         \
    X(TICKET_AFTER_LATCHES, 1, "a write gets its timestamp after its latches",                     \
      "a reader sees half of a commit")                                                            \
    X(LATCHED_UNTIL_APPLIED, 1, "latches are held until the write is applied",                     \
      "an update is lost")                                                                         \
    X(PROPOSED_IN_ONE_TERM, 1, "a write is proposed in the term that granted its latches",         \
      "an update is lost")                                                                         \
    X(EARLY_ONLY_IF_COMMITTED, 1, "prepared writes are applied early only once all have prepared", \
      "a reader sees an aborted write")                                                            \
    X(READS_WAIT, 2, "a snapshot read waits for a write that may still commit below it",           \
      "a reader sees half of a commit")                                                            \
    X(RESTORED_MAY_BE_OLD, 2, "a restored latch may belong to a write below any read",             \
      "a reader sees half of a commit")                                                            \
    X(POINT_READS_WAIT, 2, "a point read waits for writes in flight",                              \
      "a later read sees an older version")                                                        \
    X(READS_NEED_PROOF, 3, "leadership is confirmed after the snapshot is taken",                  \
      "a reader sees half of a commit")                                                            \
    X(POINT_READS_NEED_PROOF, 3, "leadership is confirmed after a point read arrives",             \
      "an acknowledged commit is not seen")                                                        \
    X(LATCHES_COME_BACK, 3, "a new leader first takes the latches of prepared transactions",       \
      "a reader sees half of a commit")                                                            \
    X(READS_ARE_VALIDATED, 4, "what was read is still the newest when the writer commits",         \
      "an update is lost")                                                                         \
    X(EXISTENCE_IS_VALIDATED, 4, "a key that was only checked for existence still exists",         \
      "a child row loses its parent")                                                              \
    X(PREDICATES_ARE_VALIDATED, 4, "no row that was written since a search matches it",            \
      "a parent is deleted although it has a new child")                                           \
    X(PREDICATES_ARE_LATCHED, 4, "the span of a predicate is latched like any other read",         \
      "a parent is deleted although it has a new child")                                           \
    X(PREDICATES_COME_BACK, 4, "a new leader restores the latches of predicates, too",             \
      "a parent is deleted although it has a new child")                                           \
    X(FILTERS_TEST_NEW_ROWS, 4, "no row that has changed since a filtered scan passes the filter", \
      "two writers each miss what the other one did")                                              \
    X(FILTERS_TEST_OLD_ROWS, 4, "no row that passed the filter of a scan has changed since",       \
      "an update is lost")                                                                         \
    X(READ_RANGES_STAY_LATCHED, 4, "ranges that were only read keep their latches as well",        \
      "two writers each miss what the other one did")                                              \
    X(ONE_TICKET, 4, "all ranges use the largest timestamp", "a reader sees half of a commit")     \
    X(REFUSALS_RECORDED, 5, "a rejection is recorded before the reply is sent",                    \
      "a duplicate commits a rejected transaction")                                                \
    X(PROBES_RECORDED, 5, "a probe that finds nothing records a rejection",                        \
      "a transaction reported as aborted commits later")                                           \
    X(PROBES_WAIT, 5, "a probe waits for a PREPARE of the same transaction",                       \
      "an acknowledged commit is lost")                                                            \
    X(ONLY_REFUSALS_ABORT, 5, "a prepared transaction aborts only by a recorded rejection",        \
      "half of an acknowledged commit is lost")                                                    \
    X(RECORDS_FOLLOW, 5, "a record stays with its key when the range is split",                    \
      "a client gets ABORTED, but its row exists")                                                 \
    X(SPLITS_WAIT, 5, "a range is split when no latch is in the way",                              \
      "a reader sees half of a commit")                                                            \
    X(ASKS_BEFORE_AGAIN, 5, "after a lost reply, a gateway probes before it resends",              \
      "a client gets ABORTED, but its row exists")                                                 \
    X(ONE_RANGE_RECORDED, 6, "a commit in one range leaves a record, too",                         \
      "a client gets ABORTED, but its row exists")                                                 \
    X(RECORDS_STAY, 6, "records stay until their ids are below the floor everywhere",              \
      "a client gets ABORTED, but its row exists")                                                 \
    X(UNDECIDED_ASK, 6, "records stay until all participants have decided",                        \
      "a prepared transaction can never be decided")                                               \
    X(FLOOR_REFUSES, 6, "below the floor nothing is committed or prepared",                        \
      "a client gets ABORTED, but its row exists")                                                 \
    X(GONE_IS_NO_REFUSAL, 6, "where records are gone the outcome is unknown, not aborted",         \
      "a client gets ABORTED, but its row exists")                                                 \
    X(WAIT_FOR_YOUNGER, 7, "a PREPARE waits for younger transactions only",                        \
      "two transactions wait for each other")                                                      \
    X(MOVES_ARE_CHECKED, 8, "a snapshot moves up if nothing that was read has changed",            \
      "a writer has seen half of another one's commit")                                            \
    X(FILTERS_MOVE_AS_OF, 8, "filters are then tested as of the new snapshot, and not as of now",  \
      "a reader sees half of a commit")                                                            \
    X(MOVES_TO_THE_READ, 8, "it moves only to the timestamp of the locking read",                  \
      "an update is lost")

enum model_rule {
    MODEL_ALL_RULES = 0, /* none is dropped */
#define MODEL_RULE_ENUM(name, number, sentence, otherwise) MODEL_##name,
    MODEL_RULE_LIST(MODEL_RULE_ENUM)
#undef MODEL_RULE_ENUM
        MODEL_RULE_COUNT
};

/* What a transaction does. Keys are bits: 1 is a, 2 is b. */
struct model_program {
    uint8_t reads, writes;
    uint8_t locks;    /* of the reads: for update */
    uint8_t checks;   /* of the reads: it learns only whether the key exists */
    uint8_t deletes;  /* of the writes */
    uint8_t searches; /* of the reads: by a predicate; it rolls back if a row matches */
    uint8_t filters;  /* of the reads: it sees the row only if it matches */
    uint8_t matches;  /* of the writes: the new version matches predicates and filters */
    bool point;       /* one read, of the newest version, without a snapshot */
    bool pieces;      /* too large for one entry: a PREPARE for each key, even within one range */
};

struct model_options {
    struct model_program programs[MODEL_TXNS]; /* the oldest first; all 0: no such transaction */
    bool joined;                               /* both keys lie in one range, until it is split */
    uint8_t matching;                          /* keys whose initial version matches */
    uint8_t elections;                         /* how often a range may change its leader */
    uint8_t floors;                            /* how often a range may raise its floor */
    bool repeats;                              /* a PREPARE may come a second time */
    enum model_rule without;
    size_t states_max;
};

enum search_end model_run(const struct model_options *options, size_t *states, struct buf *story);

#endif
