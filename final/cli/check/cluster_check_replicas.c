/* cluster_check_replicas.c - runs replica_comparison.h over all ranges, and reports the results. */
#include <assert.h>
#include <inttypes.h>

#include "cluster_check_internal.h"
#include "consistency_check.h"
#include "mem.h"
#include "replica_comparison.h"

/* The node compares the range twice, and may have to retry. */
#define BACKGROUND_CHECK_TIMEOUT_NS (300 * NS_PER_S)

struct walk {
    struct check *check;
    struct comparison comparison;
    struct arena arena; /* of one range */
    bool lacks_quorum;
};

static void take_census(struct walk *walk) {
    const struct cli_nodes *nodes = walk->check->options->nodes;
    uint64_t *ids = ARENA_ARRAY(&walk->arena, uint64_t, nodes->count);
    size_t count = 0;
    for (size_t i = 0; i < nodes->count; i++)
        if (!nodes->items[i].gateway) ids[count++] = nodes->items[i].id;
    if (comparison_take_census(&walk->comparison, ids, count) != STATUS_OK) assert(false);
}

/* Any of the range's nodes can do it, unless it runs an earlier release. */
static enum status run_background_check(struct walk *walk, struct error *error) {
    const struct comparison *comparison = &walk->comparison;
    Cairn__CheckRangeRequest request = CAIRN__CHECK_RANGE_REQUEST__INIT;
    request.key = rpc_bytes(comparison->range->start);
    struct check_call call = {.method = METHOD_CHECK_RANGE,
                              .timeout_ns = BACKGROUND_CHECK_TIMEOUT_NS,
                              .request = &request.base};
    for (size_t i = 0; i < comparison->count; i++) {
        const struct compared_replica *replica = &comparison->replicas[i];
        if (has_checksum(replica) &&
            check_call(walk->check, replica->node_id, &call, error) == STATUS_OK)
            return STATUS_OK;
    }
    return error->status;
}

/* Returns whether a majority of the voters has the same checksum. */
static bool list_checksums(const struct comparison *comparison, struct buf *lines) {
    bool has_majority = false;
    for (size_t i = 0; i < comparison->count; i++) {
        const struct compared_replica *replica = &comparison->replicas[i];
        if (!has_checksum(replica)) continue;
        has_majority = has_majority || replica->verdict == VERDICT_AGREES;
        buf_printf(lines, "\n  node %" PRIu64 ": checksum %016" PRIx64 ", %" PRIu64 " keys%s",
                   replica->node_id, replica->reply.checksum, replica->reply.keys,
                   replica->verdict == VERDICT_OUTVOTED ? " (minority)" : "");
    }
    return has_majority;
}

static void explain_missing_majority(const struct comparison *comparison, struct buf *lines) {
    buf_append_string(lines,
                      "\n  no majority agrees, so any of these replicas may be the right one");
    for (size_t i = 0; i < comparison->count; i++) {
        const struct compared_replica *replica = &comparison->replicas[i];
        if (replica->error.status == STATUS_UNAVAILABLE)
            buf_printf(lines, "\n  first start node %" PRIu64 ", whose replica can decide",
                       replica->node_id);
    }
}

static void report_difference(struct walk *walk) {
    const struct comparison *comparison = &walk->comparison;
    struct buf lines = BUF_INIT;
    struct error error = {0};
    bool has_majority = list_checksums(comparison, &lines);
    if (!has_majority) explain_missing_majority(comparison, &lines);
    if (run_background_check(walk, &error) != STATUS_OK)
        buf_printf(&lines, "\n  the background check did not run: %s", error.message);
    else
        buf_printf(&lines, "\n  the background check has run for this range; %s",
                   has_majority ? "a replica that it outvotes serves no reads"
                                : "cairn status shows its result");
    check_report(walk->check, has_majority ? CHECK_REPLICAS_DIFFER : CHECK_NO_MAJORITY,
                 "range %" PRIu64 " (from %s): replicas differ at log index %" PRIu64 "%.*s",
                 comparison->range->id, check_key_text(comparison->range->start, &walk->arena),
                 comparison->request.index, (int)lines.len, (const char *)lines.data);
    buf_deinit(&lines);
}

static void report_results(struct walk *walk) {
    const struct comparison *comparison = &walk->comparison;
    struct check *check = walk->check;
    check->totals.ranges++;
    for (size_t i = 0; i < comparison->count; i++) {
        const struct compared_replica *replica = &comparison->replicas[i];
        bool damaged = is_damage(replica->error.status);
        check->totals.replicas += has_checksum(replica);
        check->totals.size_bytes += replica->reply.size_bytes;
        if (!has_checksum(replica))
            check_report(check, damaged ? CHECK_REPLICA_DAMAGED : CHECK_UNCHECKED,
                         "range %" PRIu64 " on node %" PRIu64 ": %s: %s", comparison->range->id,
                         replica->node_id, damaged ? "damaged" : "not checked",
                         replica->error.message);
    }
    if (comparison->differs) report_difference(walk);
}

static void check_range(struct walk *walk) {
    struct comparison *comparison = &walk->comparison;
    struct check_retry retry = {0};
    struct error error;
    enum status status = comparison_try(comparison, 0, &error);
    while (status != STATUS_OK && status != STATUS_UNSUPPORTED &&
           check_may_retry(walk->check, &retry)) {
        take_census(walk);
        status = comparison_try(comparison, retry.failures, &error);
    }
    if (!comparison->range || status == STATUS_UNSUPPORTED) walk->lacks_quorum = true;
    if (!comparison->range)
        check_report(walk->check, CHECK_UNCHECKED, "keys from %s: not checked: %s",
                     check_key_text(buf_slice(&comparison->key), &walk->arena), error.message);
    else if (status == STATUS_OK)
        report_results(walk);
    else
        check_report(walk->check, CHECK_UNCHECKED, "range %" PRIu64 ": not checked: %s",
                     comparison->range->id, error.message);
}

bool check_replicas(struct check *check) {
    struct walk walk = {
        .check = check,
        .comparison.nodes = {.env = check->env, .client = check_client, .client_arg = check}};
    arena_init(&walk.arena, 0);
    take_census(&walk);
    do {
        check->totals.ranges_left = walk.comparison.census->range_count - walk.comparison.following;
        check_report_progress(check);
        check_range(&walk);
        arena_reset(&walk.arena);
    } while (comparison_advance(&walk.comparison));
    check->totals.ranges_left = 0;
    comparison_deinit(&walk.comparison);
    arena_deinit(&walk.arena);
    return !walk.lacks_quorum;
}
