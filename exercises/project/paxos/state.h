/* state.h - the deterministic state machine: values, and the last reply to each client. */
#ifndef PAXOS_STATE_H
#define PAXOS_STATE_H

#include "buf.h"

/* Zero-filled is empty. */
struct state {
    struct cell *values, *clients;
};

/* Executes a request of at most PROJECT_LINE_MAX bytes and appends the reply. Neither has a
 * newline. */
void state_execute(struct state *state, struct slice line, struct buf *reply);

#endif
