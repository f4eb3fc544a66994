/* cluster_check.h - the client side of `cairn check`: compares the replicas of every range
 * (replica_comparison.h), then every index with its table (sql_check_service.h).
 *
 * The cluster may serve, split, merge and move ranges meanwhile. Whatever cannot be compared is
 * reported as unchecked, never passed over. Runs on a coroutine, in any environment. */
#ifndef CAIRN_CLUSTER_CHECK_H
#define CAIRN_CLUSTER_CHECK_H

#include "cli_ask.h"

enum check_finding {
    CHECK_NO_MAJORITY, /* replicas differ, and it is unknown which are right */
    CHECK_REPLICAS_DIFFER,
    CHECK_REPLICA_DAMAGED,
    CHECK_INDEX_DIFFERS,
    CHECK_UNKNOWN_LABEL,
    CHECK_INDEX_SKIPPED,  /* by some queries; its entries are right */
    CHECK_INDEX_OUTDATED, /* likewise; they have the answers of release 0.11 */
    CHECK_UNCHECKED,
    CHECK_FINDING_KINDS
};

struct check_totals {
    size_t ranges, ranges_left, replicas;
    size_t indexes, indexes_left;
    uint64_t size_bytes; /* read by all replicas */
    uint64_t index_keys; /* rows and entries scanned */
    size_t findings[CHECK_FINDING_KINDS];
};

struct check_options {
    struct rpc_context *rpc;
    const struct cli_nodes *nodes; /* at least one */
    uint64_t retry_ns;             /* how long one range, or one page of an index, is retried */
    /* `text` has no final newline, and is valid during the call. */
    void (*on_finding)(void *arg, const char *text);
    /* After each range and each page. May be NULL. */
    void (*on_progress)(void *arg, const struct check_totals *totals);
    void *arg;
};

/* Suspends until the check is complete. The coroutine must not be cancelled. */
struct check_totals cluster_check(const struct check_options *options);

#endif
