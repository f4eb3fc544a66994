/* notify_outbox.h - the NOTIFY, LISTEN and UNLISTEN commands of one transaction, kept in memory
 * until it ends. Pure.
 *
 * Invariant
 *  1. The outbox holds the commands that were not rolled back, in the order in which they ran. Of
 *     notifications with the same channel and payload, it holds only the first. */
#ifndef CAIRN_NOTIFY_OUTBOX_H
#define CAIRN_NOTIFY_OUTBOX_H

#include <uthash.h>

#include "budget.h"

enum {
    OUTBOX_BYTES_MAX = 8 * 1024 * 1024,
    NOTIFY_OVERHEAD_BYTES = 128 /* counted for each message, besides its channel and payload */
};

static inline size_t notify_size_bytes(const char *channel, const char *payload) {
    return NOTIFY_OVERHEAD_BYTES + strlen(channel) + strlen(payload);
}

enum outbox_action { OUTBOX_NOTIFY, OUTBOX_LISTEN, OUTBOX_UNLISTEN };

struct outbox_entry {
    enum outbox_action action;
    const char *channel; /* "" in UNLISTEN * */
    const char *payload; /* "" unless it is a notification */
    struct outbox_entry *prev, *next;
    UT_hash_handle hh;
    char text[];
};

/* Zero-filled is empty. */
struct outbox {
    struct outbox_entry *entries;       /* a list, oldest first */
    struct outbox_entry *notifications; /* an index of those with OUTBOX_NOTIFY */
    uint64_t count;                     /* of entries; a savepoint keeps it as its mark */
    size_t size_bytes;                  /* the sum of their notify_size_bytes */
    struct budget *memory;              /* may be NULL */
};

/* Appends a command, and copies its strings. Returns TOO_LARGE, and has no effect, if the outbox
 * would exceed OUTBOX_BYTES_MAX. */
enum status outbox_add(struct outbox *outbox, enum outbox_action action, const char *channel,
                       const char *payload) MUST_CHECK;
/* Undoes what was added since `count` was `mark`. 0 empties the outbox and frees its memory. */
void outbox_roll_back(struct outbox *outbox, uint64_t mark);

#endif
