/* txn_round.h - one command to each range that takes part in a transaction, all at once; and what
 * the answers mean. Only a large transaction is sent a few parts at a time, so that no leader gets
 * more work in one turn than it can do between two heartbeats.
 *
 * On the loop. A round lives until all have answered, however its owner fares: whoever cannot wait
 * leaves it to itself. */
#ifndef CAIRN_TXN_ROUND_H
#define CAIRN_TXN_ROUND_H

#include "arena.h"
#include "buf.h"
#include "env.h"
#include "kv.h"
#include "lock_table.h"
#include "txn.pb-c.h"

struct txn_round;

/* One range's part. Filled in before the start: key (anywhere in the range), payload and size. */
struct txn_round_part {
    struct slice key; /* in the round's arena */
    struct buf payload;
    uint64_t size_bytes; /* of its writes, and what its reads count for */
    enum status status;  /* OK: the answer counts */
    struct error error;
    Cairn__TxnOutcome outcome;
    hlc_timestamp timestamp;
    struct slice failed_key; /* in the round's arena */
    /* the round's: */
    struct kv_call call;
    struct txn_round *round;
};

struct txn_round_heartbeat {
    struct env *env; /* NULL: the round sends no heartbeats */
    struct env_timer timer;
    struct txn_id commit_id;
    uint64_t renewal_ns; /* after each answer, unsent parts get this much time again; 0: none */
};

struct txn_round {
    struct txn_round_part *parts;
    size_t count, sent, left;
    uint64_t window_bytes; /* so much may be under way, and always one part */
    uint64_t sent_bytes;   /* of the parts that have not answered */
    uint64_t deadline_ns;  /* for the parts that are sent from now on */
    bool sending;          /* answers that come meanwhile leave the rest to that call */
    bool cut_short;        /* a PREPARE failed, so others were never sent: it cannot commit */
    struct kv *kv;
    struct arena arena;
    void (*done)(void *arg); /* all have answered; NULL: the round frees itself */
    void *arg;
    /* Unless it is NULL, fills in a part's payload just before that is sent, so that a large
     * transaction is never in memory twice. It is not called after txn_round_await has returned. */
    void (*pack)(void *arg, size_t index, struct buf *payload);
    void *pack_arg;
    struct txn_round_heartbeat heartbeat;
};

/* A large transaction is cut into pieces of this size (txn_split.h); so many travel at once. */
enum { TXN_PIECE_BYTES = 1024 * 1024, TXN_PIECES_AT_ONCE = 3 };
/* Even a part without writes is a proposal, and thousands at once would hold the loop. */
enum { TXN_PARTS_AT_ONCE = 512 };

/* How much longer than a small one's the rounds of a transaction of this size may take. */
uint64_t txn_round_grace_ns(uint64_t size_bytes);

struct txn_round *txn_round_new(size_t count);
void txn_round_free(struct txn_round *round);
/* Before the start. On a slow link, a large transaction can outlast any grace period. So while its
 * round is under way, it sends heartbeats that keep the ranges from resolving it. */
void txn_round_keep_alive(struct txn_round *round, struct env *env, struct txn_id commit_id);
/* `done` comes in this call or later. Answers are TxnCommitReply, or of no interest. */
void txn_round_start(struct txn_round *round, struct kv *kv, uint32_t command,
                     const struct request *request, void (*done)(void *arg), void *arg);
/* The same for a coroutine. Not OK: it was cancelled, and the round is gone. Parts that were
 * still to be packed are then never sent. */
enum status txn_round_await(struct txn_round *round, struct kv *kv, uint32_t command,
                            const struct request *request) MUST_CHECK;

enum txn_fate {
    TXN_FATE_OPEN,      /* some have not answered: ask again */
    TXN_FATE_COMMITTED, /* all have prepared it, or decided so: at the largest ticket */
    TXN_FATE_ABORTED,   /* one has refused it */
    TXN_FATE_FORGOTTEN  /* it was so long ago that nobody can tell */
};

/* Tells all parts of a round (each named by its first key) how the transaction ended (timestamp 0:
 * aborted); nobody waits for it. A range that does not hear it will ask. DECIDE and PROBE are of
 * high priority: others wait for the latches that they free. */
void txn_round_decide(const struct txn_round *round, struct kv *kv, struct env *env,
                      struct txn_id commit_id, hlc_timestamp timestamp);
/* For a range that has probed: the fate, and txn_round_decide if it is COMMITTED or ABORTED. */
enum txn_fate txn_round_resolve(const struct txn_round *round, bool asked_all, struct kv *kv,
                                struct env *env, struct txn_id commit_id);
/* PROBE for each of the participants, who are named by their first keys. */
struct txn_round *txn_round_probe(struct txn_id commit_id, const struct slice *participants,
                                  size_t count);

#endif
