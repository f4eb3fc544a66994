/* replica_comparison.h - compares the replicas of one range after the other: the client's side of
 * range_checksum.h. `cairn check` and the background check (consistency_check.h) both use it.
 *
 * It walks the key space, not a list of ranges. A leader refuses if its range has changed since the
 * census, which the caller then takes again. So splits and merges leave no key unchecked.
 *
 * On a coroutine. It stores nothing. */
#ifndef CAIRN_REPLICA_COMPARISON_H
#define CAIRN_REPLICA_COMPARISON_H

#include "range_census.h"
#include "range_checksum.h"

struct compared_replica {
    uint64_t node_id;
    struct error error; /* not OK: why it has no checksum, and no verdict */
    Cairn__ChecksumReply reply;
    enum replica_verdict verdict;
};

struct comparison {
    /* Set by the owner, who zero-fills the rest: */
    struct range_census_options nodes; /* how to reach them; without `timeout_ns` and `done` */
    struct checksum_service *local;    /* of nodes.node_id; NULL: the caller is not a node */
    struct buf key;                    /* the next one to compare */

    struct range_census *taking;
    const struct census *census; /* NULL: none has been taken */
    struct task_event counted;
    size_t following; /* the position of the next range in the census */

    /* Of the last attempt: */
    const struct census_range *range; /* NULL: no node has reported one for the key */
    Cairn__ChecksumRequest request;
    struct compared_replica replicas[RAFT_MAX_VOTERS]; /* the voters */
    size_t count;
    bool differs; /* in two comparisons in a row, with the same verdicts */
};

void comparison_deinit(struct comparison *comparison);
/* Asks those nodes for their ranges. CANCELLED: the task must return. */
enum status comparison_take_census(struct comparison *comparison, const uint64_t *nodes,
                                   size_t count) MUST_CHECK;
/* Compares the replicas of the range that holds the key. Needs a census. UNSUPPORTED: the range has
 * no quorum. After any other error, take another census and try again. */
enum status comparison_try(struct comparison *comparison, uint32_t retries,
                           struct error *error) MUST_CHECK;
/* After an attempt: moves the key to the next range. False: that was the last one, and the key is
 * the first again. */
bool comparison_advance(struct comparison *comparison);

static inline bool has_checksum(const struct compared_replica *replica) {
    return replica->error.status == STATUS_OK;
}

static inline bool is_damage(enum status status) {
    return status == STATUS_CORRUPT || status == STATUS_IO;
}

#endif
