/* range_descriptor.h - what a range is: which keys it holds, and where. Plain data and its
 * encoding.
 *
 * Whoever changes a range (splits it, merges it, moves a replica) writes a new descriptor with a
 * higher epoch than that of every range that held one of the keys before.
 *
 * Invariant: of two descriptors that share a key, the one with the higher epoch is the newer one.
 * Two with the same epoch share none, or are the same. */
#ifndef CAIRN_RANGE_DESCRIPTOR_H
#define CAIRN_RANGE_DESCRIPTOR_H

#include "arena.h"
#include "buf.h"
#include "raft.h"
#include "range.pb-c.h"
#include "slice.h"
#include "status.h"

/* The result of comparing a replica with the others (range_verdict.h). The numbers are stored. */
enum replica_verdict {
    VERDICT_AGREES,
    VERDICT_DISPUTED, /* replicas differ, and there is no majority */
    VERDICT_OUTVOTED  /* a majority contradicts it */
};

struct range_replica {
    uint64_t node_id;
    uint64_t replica_id; /* never used again */
    bool learner;        /* it is being filled, and does not vote yet */
    enum replica_verdict verdict;
};

/* A range's part in a merge (range_merge.h). Only one that serves is split or moved. */
enum range_phase {
    RANGE_SERVING,
    RANGE_ABSORBING, /* it serves, and may take over its right neighbour's keys */
    RANGE_RELEASING, /* it serves, and has given that up; the neighbour may not know yet */
    RANGE_FROZEN     /* it does not serve: its left neighbour may have taken over */
};

struct range_descriptor {
    uint64_t id;             /* > 0; its Raft group has the same */
    struct slice start, end; /* end exclusive; empty: no bound */
    uint64_t epoch;
    struct range_replica replicas[RAFT_MAX_VOTERS];
    size_t replica_count;
    bool pinned; /* somebody wants a border at `start`: it is not merged away unasked */
    enum range_phase phase;
    uint64_t right_id, right_epoch; /* ABSORBING, RELEASING: the neighbour, before it was frozen */
};

bool range_holds(const struct range_descriptor *range, struct slice key);
/* The keys just below `key`, however close; an empty key stands for the end of all. */
bool range_holds_before(const struct range_descriptor *range, struct slice key);
bool range_overlaps(const struct range_descriptor *a, const struct range_descriptor *b);
/* `a` holds keys beyond the end of `b`. */
bool range_reaches_further(const struct range_descriptor *a, const struct range_descriptor *b);
/* `newer` has merged `older` away. A range keeps its first key for life, and now another has it. */
bool range_replaces(const struct range_descriptor *newer, const struct range_descriptor *older);

/* NULL: the node has none. */
const struct range_replica *range_replica_on(const struct range_descriptor *range,
                                             uint64_t node_id);

/* One block, keys included: mem_free. */
struct range_descriptor *range_descriptor_copy(const struct range_descriptor *range);

/* Appends a RangeDescriptor. */
void range_descriptor_encode(const struct range_descriptor *range, struct buf *out);
/* The keys lie in the arena. INVALID: malformed, or no range can look like this. */
enum status range_descriptor_decode(struct slice bytes, struct arena *arena,
                                    struct range_descriptor *out, struct error *error) MUST_CHECK;

/* The same for a part of a larger message. */
Cairn__RangeDescriptor *range_descriptor_to_wire(const struct range_descriptor *range,
                                                 struct arena *arena);
enum status range_descriptor_from_wire(const Cairn__RangeDescriptor *wire,
                                       struct range_descriptor *out,
                                       struct error *error) MUST_CHECK;

/* A RangeDescription in the making. {0} is empty. */
enum { RANGE_PAGE_ROWS = 64, RANGE_PAGE_BYTES = 32 * 1024 };
struct range_page {
    Cairn__RangeDescriptor *rows[RANGE_PAGE_ROWS];
    size_t count, key_bytes;
};
bool range_page_is_full(const struct range_page *page);
/* Fewer than RANGE_PAGE_ROWS are in it. The keys are borrowed until it is packed. */
void range_page_add(struct range_page *page, const struct range_descriptor *range,
                    struct arena *arena);
void range_page_pack(struct range_page *page, struct buf *out);

#endif
