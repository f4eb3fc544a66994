/* journal.h - a write-ahead log of checksummed records. Any invalid record counts as a torn
 * tail. */
#ifndef PAXOS_JOURNAL_H
#define PAXOS_JOURNAL_H

#include "env.h"

struct journal {
    struct env *env;
    struct file *file;
    uint64_t end;
};

/* Passes each complete record to `replay`, which borrows it, and removes the torn tail. */
enum status journal_open(struct journal *journal, struct env *env, const char *dir,
                         void (*replay)(void *arg, struct slice record), void *arg,
                         struct error *error) MUST_CHECK;
/* Writes and syncs a record. A failure stops the node. */
void journal_append(struct journal *journal, struct slice record);

#endif
