/* mvcc_fence.h - has the meaning of some keys changed since somebody learnt it?
 *
 * Whoever reads and writes the rows of a table goes by a description of it (which columns, which
 * indexes) that lies elsewhere. Reading it again for every row would send everybody to the range
 * that holds the descriptions. So he keeps it, and says with each command up to when he knew it to
 * be valid; and a change of the description raises a *fence* in every range that holds some of the
 * rows: its own ticket, under the prefix that their keys have in common. OUTDATED is the answer to
 * those who have not heard of it.
 *
 * (The opposite is a lease on the description, for which each change must wait: F1, "Online,
 * Asynchronous Schema Change in F1", VLDB 2013.)
 *
 * Invariants
 *  1. A fence is a version like others: a snapshot meets those of its time, and waits for one that
 *     may still come below it.
 *  2. What no snapshot asks about any more is forgotten. The *floor* is the largest ticket among
 *     it. Who knew the description last before the floor is OUTDATED: perhaps needlessly, but
 *     never the other way round.
 *  3. A fence may *spare* commands whose descriptor was current at or after some timestamp. It
 *     still refuses them unless they ask to pass it (KvFence.passes_until). So a transaction learns
 *     of the change in its next statement, and can still commit its earlier writes.
 *
 * Fences lie under the range's id. If the engine fails to read one, the node stops. On the loop. */
#ifndef CAIRN_MVCC_FENCE_H
#define CAIRN_MVCC_FENCE_H

#include "kv.pb-c.h"
#include "span.h"
#include "store.h"

struct mvcc_store;

/* Part of a mvcc_store. */
struct mvcc_fences {
    struct env *env;
    struct memtable *known; /* prefixes that were asked about, with their newest tickets; 0: none */
    hlc_timestamp floor;
    struct buf swept; /* the engine key at which the search for old ones stands; empty: the first */
};

void mvcc_fences_init(struct mvcc_fences *fences, struct env *env);
void mvcc_fences_deinit(struct mvcc_fences *fences);
/* At the start of each leadership, and after a merge; one look into the engine, however many there
 * are. IO, CORRUPT. */
enum status mvcc_fences_load(struct mvcc_store *mvcc, struct error *error) MUST_CHECK;

/* What is latched: for reading by those who rely on a description, for writing by its change. */
struct span mvcc_fence_span(const struct mvcc_store *mvcc, struct slice prefix,
                            struct arena *arena);

/* Of one command: each may cost a look into the engine. TOO_LARGE. */
enum { MVCC_MAX_FENCES = 16 * 1024 };
enum status mvcc_check_fence_count(size_t count, struct error *error) MUST_CHECK;

/* declare, of a read: it relies on these. */
void mvcc_fences_declare(struct evaluation *evaluation, const struct mvcc_store *mvcc,
                         Cairn__KvFence *const *fences, size_t count);
/* evaluate, before anything else: OUTDATED if one was raised at or below `upto` and after its
 * `since`. TOO_LARGE: too many, or a prefix that is longer than any key. */
enum status mvcc_fences_check(const struct evaluation *evaluation, const struct mvcc_store *mvcc,
                              Cairn__KvFence *const *fences, size_t count, hlc_timestamp upto,
                              struct error *error) MUST_CHECK;
/* evaluate, of a write under the latch. The fence spares every `since` from `spares_since` on, or
 * none if that is 0. */
void mvcc_fence_raise(struct evaluation *evaluation, struct mvcc_store *mvcc, struct slice prefix,
                      hlc_timestamp timestamp, hlc_timestamp spares_since);
/* Once for a command that has raised so many: deletes old fences, with a single seek. */
void mvcc_fences_sweep(struct evaluation *evaluation, struct mvcc_store *mvcc, size_t raised);

#endif
