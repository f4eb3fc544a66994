/* naive_log.h - the log that anybody would write first: a line of text for every write, and a sync
 * for every line. Lesson 1.2 measures it and breaks it; wal.h is what the store uses. */
#ifndef CAIRN_NAIVE_LOG_H
#define CAIRN_NAIVE_LOG_H

#include "env.h"
#include "slice.h"
#include "status.h"

struct naive_log {
    struct file *file; /* the owner opens and closes it */
    uint64_t end;      /* bytes written so far */
};

/* Durable when it returns OK; else IO or NO_SPACE. */
enum status naive_log_put(struct naive_log *log, struct slice key, struct slice value,
                          struct error *error) MUST_CHECK;

#endif
