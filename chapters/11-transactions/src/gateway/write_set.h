/* write_set.h - the writes of a transaction that is not committed yet, in order of key.
 *
 * Each write is a *version* with a number. Versions of a key stay as long as someone may need them:
 * a savepoint to go back to, or a cursor that sees the writes made before it was opened. With
 * neither in between, a later write replaces the earlier one.
 *
 * Invariants
 *  1. Numbers increase: along a key's versions and along the log that undoes them.
 *  2. A version numbered at or below the barrier is neither changed nor freed, except by
 *     write_set_undo_some.
 *
 * Pure; loop or coroutine. Nothing suspends. */
#ifndef CAIRN_WRITE_SET_H
#define CAIRN_WRITE_SET_H

#include "buf.h"
#include "memtable.h"
#include "prng.h"
#include "slice.h"
#include "status.h"

struct write_version {
    struct write_version *older;
    uint64_t number;
    bool deleted;
    bool must_be_absent; /* the key had no version of ours before the first one that says so */
    bool inserted;       /* see write_set_mark_inserted */
    size_t value_len;
    uint8_t value[];
};

static inline struct slice write_version_value(const struct write_version *version) {
    return slice_of(version->value, version->value_len);
}

struct write_entry;

enum { WRITE_SET_FINGERS = 4 };

/* The entries, one for each key, form a sorted list. A search begins at the last entry or at a
 * finger if it can, so a bulk write, which ascends in each index, costs no more than an append. */
struct write_set {
    struct write_entry *first, *last;
    size_t key_count;
    struct memtable *index; /* key -> entry, for a random sample of them; NULL until it has one */
    struct write_entry *fingers[WRITE_SET_FINGERS]; /* recently added entries, or NULL */
    size_t next_finger;                             /* to be replaced */
    struct write_entry **log;                       /* one for each version, in order */
    size_t log_len, log_capacity;
    uint64_t number, barrier;
    uint64_t seed;
    struct prng prng;
    size_t bytes, limit_bytes;
};

/* What the first write of a key counts towards `bytes`. */
size_t write_set_cost_bytes(size_t key_len, size_t value_len);

void write_set_init(struct write_set *set, uint64_t seed, size_t limit_bytes);
void write_set_deinit(struct write_set *set);
/* TOO_LARGE if that much more would exceed limit_bytes, with CAUSE_WRITE_LIMIT. */
enum status write_set_check_room(const struct write_set *set, size_t more_bytes,
                                 struct error *error) MUST_CHECK;
/* TOO_LARGE: over limit_bytes, nothing changed. Copies. must_be_absent is inherited by later
 * versions. */
enum status write_set_add(struct write_set *set, struct slice key, struct slice value, bool deleted,
                          bool must_be_absent, struct error *error) MUST_CHECK;
/* Right after the first write of a key: notes that no row is stored under it. Later versions
 * inherit this. */
void write_set_mark_inserted(struct write_set *set);
/* The newest version with a number <= `upto`; NULL if there is none. */
const struct write_version *write_set_find(const struct write_set *set, struct slice key,
                                           uint64_t upto);
/* The number of the last write; from now on it is protected (invariant 2). */
uint64_t write_set_mark(struct write_set *set);
/* Drops at most `count` versions above `number`, the newest first. False: none is left to drop. */
bool write_set_undo_some(struct write_set *set, uint64_t number, size_t count);
/* Frees the entry if it has no versions, and returns the next one. A write_iterator must not stand
 * on an entry without versions. */
struct write_entry *write_set_prune(struct write_set *set, struct write_entry *entry);
bool write_set_empty(const struct write_set *set);

/* ---- in order ------------------------------------------------------------------------------- */

struct write_iterator {
    const struct write_entry *at; /* NULL: at the end */
    uint64_t upto;
};

/* To the first key >= `key` (reverse: < `key`, or the last if `key` is empty) that has a version
 * <= upto. */
struct write_iterator write_set_seek(const struct write_set *set, struct slice key, bool reverse,
                                     uint64_t upto);
bool write_iterator_valid(const struct write_iterator *it);
void write_iterator_next(struct write_iterator *it, bool reverse);
struct slice write_iterator_key(const struct write_iterator *it);
const struct write_version *write_iterator_version(const struct write_iterator *it);

#endif
