/* recent_writes.h - the last writes of a leadership, in memory: "did this span change since T?"
 *
 * Validating a commit against the engine costs a seek for every key it read, and a walk for every
 * span. But a transaction is usually young, and few writes are younger: those are kept here, in a
 * ring, and for a young transaction they are all there is to look at.
 *
 * Invariants
 *  1. Every version evaluated in this term with a timestamp above `oldest` is in the ring (and
 *     perhaps some that were never committed: that can cost a needless conflict, never a missed
 *     one).
 *  2. Timestamps may come out of order (a transaction over several ranges is stamped with its
 *     largest ticket, but written later than others): each write knows the largest so far.
 *
 * Loop only, pure. All commands that write versioned keys of one store share one. */
#ifndef CAIRN_RECENT_WRITES_H
#define CAIRN_RECENT_WRITES_H

#include <stddef.h>

#include "arena.h"
#include "hlc.h"
#include "span.h"

struct recent_writes;

/* When its keys take more, the ring forgets them all. */
enum { RECENT_KEY_BYTES_MAX = 8 * 1024 * 1024 };

/* capacity: writes that are remembered at most; memory grows with them. */
struct recent_writes *recent_writes_new(size_t capacity);
void recent_writes_free(struct recent_writes *recent);

/* Before any use in an evaluation: in a new term everything is forgotten. `applied` as in
 * evaluation. */
void recent_writes_enter_term(struct recent_writes *recent, uint64_t term, hlc_timestamp applied);
void recent_writes_add(struct recent_writes *recent, struct slice key, hlc_timestamp timestamp);
/* The writes at this timestamp will never take effect. Without that, on a full disk, where no other
 * commit moves the readers past it, a refused one would stand in everybody's way for good. */
void recent_writes_retract(struct recent_writes *recent, uint64_t term, hlc_timestamp timestamp);
/* A commit with too many keys to be worth remembering: all up to `timestamp` is forgotten. */
void recent_writes_forget(struct recent_writes *recent, hlc_timestamp timestamp);
/* The range has gained keys, whose versions are not above `applied`. That is a bound, and may lie
 * above every ticket so far. No command for those keys has a ticket yet. */
void recent_writes_raise_bound(struct recent_writes *recent, hlc_timestamp applied);
/* Now and then: a ring that is much larger than what was added since the last time forgets all, and
 * gives its memory back. Most of a node's ranges have been busy once. */
void recent_writes_trim(struct recent_writes *recent);

/* A cursor over the ring, from the write that was added last. It is valid until the next add. */
struct write_history {
    const struct recent_writes *recent;
    hlc_timestamp after, upto;
    size_t visited;
    size_t span_count, comparisons; /* each write above `after` is compared with that many spans */
    bool is_incomplete;             /* `after` is too long ago, or there was too much to compare */
};
/* Unless it ends as incomplete, it has every write in (after, upto]; and perhaps older ones. */
struct write_history write_history_begin(const struct recent_writes *recent, hlc_timestamp after,
                                         hlc_timestamp upto, size_t span_count);
/* False at the end. Timestamps come in no order (invariant 2). *key borrows from the ring. */
bool write_history_next(struct write_history *history, struct slice *key, hlc_timestamp *timestamp);

enum recent_answer { RECENT_UNCHANGED, RECENT_CHANGED, RECENT_UNKNOWN };
/* Was a key in one of the spans written in (after, upto]? CHANGED: *key borrows until the next
 * add. UNKNOWN: `after` is too long ago, or there would be too much to compare: ask the engine. */
enum recent_answer recent_writes_changed(const struct recent_writes *recent,
                                         const struct span *spans, size_t count,
                                         hlc_timestamp after, hlc_timestamp upto,
                                         struct slice *key);
/* May a key of the span have been written above `after`, which is a ticket of this term? Earlier
 * terms cannot have done so. Their bound `oldest` may lie above it all the same, so that
 * recent_writes_changed would answer UNKNOWN. */
bool recent_writes_may_follow(const struct recent_writes *recent, const struct span *span,
                              hlc_timestamp after);
/* Copies the keys of the span that may have been written in (after, upto] into the arena, unsorted
 * and with duplicates. False, and no keys, if `after` is too long ago. */
bool recent_writes_list(const struct recent_writes *recent, const struct span *span,
                        hlc_timestamp after, hlc_timestamp upto, struct arena *arena,
                        struct slice **keys, size_t *count);
/* A timestamp above which the key has no version. Nearly always it has one right there; but that
 * may be under way still, or may have been refused. 0: not known. */
hlc_timestamp recent_writes_newest(const struct recent_writes *recent, struct slice key);

#endif
