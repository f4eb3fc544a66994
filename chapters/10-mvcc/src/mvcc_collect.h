/* mvcc_collect.h - old versions go: which, how, and what that means for readers.
 *
 * Every range has a *threshold*, a timestamp that only rises and is replicated with the range. A
 * version may go when no read at or above the threshold sees it. Who asks for a moment below it is
 * told CONFLICT: the transaction begins anew, in the present.
 *
 *   MVCC_COLLECT   KvCollect -> KvCollectReply   the next keys of a walk over the range
 *
 * The leader looks at a bounded number of versions and proposes one batch: the threshold, and the
 * deletions that it allows. So no replica ever lacks a version that its threshold promises. What it
 * deletes lies in the past, where nobody writes: it latches the threshold alone, which a split must
 * not copy before the deletions are applied that belong to it.
 *
 * Invariants
 *  1. No read at or above the threshold changes by a collection, nor does the answer to "has it
 *     changed since T?" for a T that is not below it.
 *  2. A deletion's mark goes in the same batch as all that it hides.
 *  3. A transaction that began less than the retention ago is never told that it is too old, as
 *     long as the disk has room. When it runs short, a longer retention shrinks to a minute.
 *
 * (CockroachDB's GC queue and its threshold; PostgreSQL's vacuum, with its horizon.) */
#ifndef CAIRN_MVCC_COLLECT_H
#define CAIRN_MVCC_COLLECT_H

#include "hlc.h"
#include "slice.h"
#include "status.h"
#include "store.h"

struct commit_ages;
struct mvcc_store;

/* The rule. `hidden`: the key has a newer version that is not above the threshold either. */
static inline bool mvcc_may_go(hlc_timestamp version, bool deletion, bool hidden,
                               hlc_timestamp threshold) {
    return version <= threshold && (hidden || deletion);
}

/* What a leadership knows of its range's threshold. */
struct mvcc_threshold {
    uint64_t range;        /* under whose id the threshold is stored */
    hlc_timestamp value;   /* as of `term` */
    uint64_t term;         /* 0: not read yet */
    hlc_timestamp allowed; /* how far the collector lets it rise; no message can ask for more */
};

/* The threshold that holds for what this evaluation reads; 0: nothing was collected. WOULD_BLOCK,
 * IO, CORRUPT. */
enum status mvcc_threshold_read(const struct evaluation *evaluation,
                                struct mvcc_threshold *threshold, hlc_timestamp *out,
                                struct error *error) MUST_CHECK;

/* Adds a threshold that is not below the current one to the batch. The command holds its latch. */
void mvcc_threshold_raise(struct evaluation *evaluation, struct mvcc_threshold *threshold,
                          hlc_timestamp value);

/* For the table of commands; the context is the mvcc_store. */
enum status mvcc_collect_declare(struct evaluation *evaluation, struct error *error) MUST_CHECK;
enum status mvcc_collect_evaluate(struct evaluation *evaluation, struct error *error) MUST_CHECK;

/* ---- the collector -------------------------------------------------------------------------- */

/* Walks over the range in slices while this node leads, whenever its garbage is worth it. */
struct mvcc_collector;

#define DEFAULT_RETENTION_NS (600 * NS_PER_S)
#define SHORT_RETENTION_NS (60 * NS_PER_S) /* when the disk runs short */

struct mvcc_collector_options {
    struct env *env;
    struct mvcc_store *mvcc;
    struct engine *engine;    /* asked whether its disk runs short */
    struct commit_ages *ages; /* shared by the collectors of a node */
    struct metrics *metrics;
    uint64_t retention_ns; /* how long a snapshot can be read; 0: ten minutes */
    /* The highest threshold that GC holds allow; 0: not known now. Ignored while the disk is nearly
     * full. May be NULL. */
    hlc_timestamp (*hold_limit)(void *arg);
    void *hold_limit_arg;
    /* Shared by the collectors of a node: the earliest free time for a slice. May be NULL. */
    uint64_t *next_slice_ns;
};
struct mvcc_collector *mvcc_collector_new(const struct mvcc_collector_options *options);
/* Before the store is freed. NULL is fine. */
void mvcc_collector_free(struct mvcc_collector *collector);

#endif
