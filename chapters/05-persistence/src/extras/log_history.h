/* log_history.h - the incarnations of a data directory, and whether a mark belongs to them.
 *
 * A WAL position alone cannot reveal a rollback: a restored node soon writes past the position that
 * it had lost. So every start begins an incarnation with a random nonce, much as PostgreSQL begins
 * a timeline after a restore. An incarnation ends at the position where the next one begins.
 *
 *   original   1 ---------+-- 2 (nonce a) ------ M
 *   old copy              +-- 2 (nonce b) --------------   does not contain the mark M
 *
 * Pure; plain data that may be copied. */
#ifndef CAIRN_LOG_HISTORY_H
#define CAIRN_LOG_HISTORY_H

#include "arena.h"
#include "rollback.pb-c.h"

enum { LOG_HISTORY_MAX = 64 };

/* {0} is empty. Incarnation numbers are consecutive. */
struct log_history {
    Cairn__LogMark starts[LOG_HISTORY_MAX];
    size_t count;
};

/* Begins the next incarnation at `position`. A full history forgets its oldest one. */
void log_history_begin(struct log_history *history, uint64_t nonce, uint64_t position);
/* The start of the current incarnation; NULL if the history is empty. */
const Cairn__LogMark *log_history_current(const struct log_history *history);
/* Whether a log with this history, now synced up to `end`, has passed through `mark`. A mark from a
 * forgotten incarnation can be checked only by its position. */
bool log_history_contains(const struct log_history *history, uint64_t end,
                          const Cairn__LogMark *mark);

/* A copy in the arena. */
Cairn__LogHistory *log_history_to_wire(const struct log_history *history, struct arena *arena);
/* False if `wire` is NULL, too long or not consecutive. */
bool log_history_from_wire(const Cairn__LogHistory *wire, struct log_history *out) MUST_CHECK;

/* A copy that does not point into the memory of an unpacked message. */
Cairn__LogMark log_mark_copy(const Cairn__LogMark *mark);

#endif
