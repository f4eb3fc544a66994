/* txn_split.h - a transaction's reads and writes, range by range. Pure but for kv_locate. */
#ifndef CAIRN_TXN_SPLIT_H
#define CAIRN_TXN_SPLIT_H

#include "arena.h"
#include "hlc.h"
#include "kv.h"
#include "txn.pb-c.h"
#include "write_set.h"

struct txn_part {
    struct slice range_start, range_end; /* as far as known */
    struct slice start, end;             /* the same, unless this is one piece of several */
    struct slice first; /* the first key that is touched there: it names the participant */
    Cairn__TxnSpan **reads;
    size_t n_reads;
    Cairn__TxnPredicate **predicates;
    size_t n_predicates;
    struct write_iterator first_write; /* the others follow it in the write set */
    size_t n_writes;
    uint64_t size_bytes; /* of the writes, as the write set counts */
    Cairn__KvFence **fences;
    size_t n_fences;
    Cairn__TxnFence **raised;
    size_t n_raised;
    Cairn__TxnClaim **claims;
    size_t n_claims;
    uint64_t read_cost; /* of its reads, predicates and claims */
};

/* The work that a read, predicate or claim of this size causes its leader, as a number of reads of
 * short keys. An interval costs more because it needs a latch of its own (latch_list.h). */
static inline uint64_t txn_read_cost(bool is_point, size_t size_bytes) {
    return (is_point ? 1 : 3) + size_bytes / 256;
}

struct txn_parts {
    struct kv *kv;
    const struct write_set *writes; /* borrowed, and unchanged while the parts live */
    struct arena *arena;            /* of everything here */
    struct txn_part *parts;
    size_t count;
    /* the places of the parts, in the order of their keys, while keys are added */
    size_t *by_start;
    struct slice *borders; /* between pieces */
    size_t border_count;
    size_t last; /* where the last key went: the next one often follows it */
    /* Whether the lookup for a key that must be absent is added to read_cost. A plain load does not
     * count it, because its throughput depends on a full window. */
    bool counts_inserts;
};

void txn_parts_init(struct txn_parts *parts, struct kv *kv, const struct write_set *writes,
                    struct arena *arena);
/* Parts are cut at this key as if a range began there. Borrowed; in any order, but before
 * anything else is added. */
void txn_parts_add_border(struct txn_parts *parts, struct slice key);
/* A span that lies in several ranges is cut at their borders. */
void txn_parts_add_read(struct txn_parts *parts, const Cairn__TxnSpan *span);
void txn_parts_add_predicate(struct txn_parts *parts, const Cairn__TxnPredicate *predicate);
void txn_parts_add_claim(struct txn_parts *parts, const Cairn__TxnSpan *span, uint64_t number);
/* Every write of parts->writes, in ascending order. */
void txn_parts_add_write(struct txn_parts *parts, const struct write_iterator *write);
/* Whether a key with this prefix may lie in [start, end), or be `start`. */
bool txn_span_meets(struct slice start, struct slice end, bool point, struct slice prefix);
/* Into each part where one of its keys is read or written. So after all reads and writes, which
 * must have come in the order of keys, and after the fences that are raised. True: there is one. */
bool txn_parts_add_fence(struct txn_parts *parts, Cairn__KvFence *fence);
/* Into one part for each range that may hold keys with the prefix. */
void txn_parts_add_raised(struct txn_parts *parts, struct slice prefix, hlc_timestamp spares_since);

#endif
