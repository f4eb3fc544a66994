/* paxos.h - a replicated log without a leader: one instance of Paxos per slot (Lamport, "Paxos Made
 * Simple", 2001). A value is a concatenation of batches of requests. The log is never compacted. */
#ifndef PAXOS_PAXOS_H
#define PAXOS_PAXOS_H

#include "project.h"

enum { PAXOS_BATCH_MAX = 256 * 1024 };

struct paxos;

struct paxos_owner {
    /* Appends up to PAXOS_BATCH_MAX bytes of local requests that have not been applied. */
    void (*collect)(void *arg, struct buf *batch);
    /* Borrows each chosen value, in order; also called during recovery. */
    void (*apply)(void *arg, struct slice value);
    void *arg;
};

/* Recovers the log and listens for peers. */
enum status paxos_start(struct env *env, const struct node_config *config, struct paxos_owner owner,
                        struct paxos **out, struct error *error) MUST_CHECK;
/* Schedules proposals, which continue until `collect` yields nothing. */
void paxos_wake(struct paxos *paxos);

#endif
