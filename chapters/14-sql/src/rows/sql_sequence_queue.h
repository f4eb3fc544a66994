/* sql_sequence_queue.h - group commit for nextval.
 *
 * A sequence's row stays locked until its change is replicated. With a commit for each value, all
 * inserts into a table with a serial key would share one value per round of replication. So the
 * sessions of a node queue here, and the first also takes the values of each one behind it.
 *
 * Invariant: a value is taken after its call began, and handed out only once it is committed.
 * Values therefore still ascend in real time across nodes, and none is returned twice.
 *
 * On the session's coroutine. */
#ifndef CAIRN_SQL_SEQUENCE_QUEUE_H
#define CAIRN_SQL_SEQUENCE_QUEUE_H

#include "co.h"
#include "request.h"
#include "sql_sequence.h"

/* One call of nextval for a batch of rows, on its caller's stack. */
struct sql_sequence_waiter {
    uint64_t id; /* of the sequence */
    enum {
        SEQUENCE_WAITING,
        SEQUENCE_FIRST,    /* runs the transaction */
        SEQUENCE_RESERVED, /* `values` are part of that transaction */
        SEQUENCE_SERVED,   /* `values` are committed */
        SEQUENCE_ALONE     /* stopped waiting: runs a transaction for itself only */
    } state;
    int64_t *values; /* the caller's */
    uint32_t count;
    struct sql_sequence_waiter **queue; /* the node's, for all sequences */
    struct sql_sequence_waiter *prev, *next;
    struct co *co;
    struct cancel_waiter cancel;
};

/* Joins waiter->queue for waiter->id, and waits until the state is FIRST, SERVED or ALONE. The
 * state becomes ALONE after a second, or when the request ends. Returns CANCELLED if the coroutine
 * is cancelled. Call sql_sequence_queue_leave in every case. */
enum status sql_sequence_queue_wait(struct sql_sequence_waiter *waiter, struct env *env,
                                    const struct request *request) MUST_CHECK;
/* In each attempt of the transaction: advances `sequence` by the values of each waiter behind
 * `first`. Does nothing unless that is FIRST. */
void sql_sequence_queue_reserve(struct sql_sequence_waiter *first, struct sql_sequence *sequence);
/* If the waiter was FIRST, this hands out or withdraws the reserved values, and wakes the next. */
void sql_sequence_queue_leave(struct sql_sequence_waiter *waiter, bool committed);

#endif
