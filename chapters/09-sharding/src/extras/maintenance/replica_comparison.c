/* replica_comparison.c - see the header. */
#include "replica_comparison.h"

#include <inttypes.h>

#define CALL_TIMEOUT_NS (5 * NS_PER_S)
#define POLL_INTERVAL_NS (5 * NS_PER_MS)

void comparison_deinit(struct comparison *comparison) {
    range_census_free(comparison->taking);
    buf_deinit(&comparison->key);
}

/* ---- finding the range ---------------------------------------------------------------------- */

static void on_census(void *arg, const struct census *census) {
    struct comparison *comparison = arg;
    comparison->census = census;
    task_event_set(&comparison->counted);
}

enum status comparison_take_census(struct comparison *comparison, const uint64_t *nodes,
                                   size_t count) {
    struct range_census_options options = comparison->nodes;
    options.timeout_ns = CALL_TIMEOUT_NS;
    options.done = on_census;
    options.arg = comparison;
    range_census_free(comparison->taking);
    comparison->census = NULL;
    comparison->following = 0;
    comparison->taking = range_census_take(&options, nodes, count);
    return task_event_wait(&comparison->counted, options.env, UINT64_MAX);
}

static const struct census_range *find_range(struct comparison *comparison) {
    const struct census *census = comparison->census;
    struct slice key = buf_slice(&comparison->key);
    while (comparison->following < census->range_count &&
           slice_compare(census->ranges[comparison->following]->start, key) <= 0)
        comparison->following++;
    const struct census_range *range =
        comparison->following > 0 ? census->ranges[comparison->following - 1] : NULL;
    return range && (range->end.len == 0 || slice_compare(key, range->end) < 0) ? range : NULL;
}

bool comparison_advance(struct comparison *comparison) {
    const struct census *census = comparison->census;
    buf_clear(&comparison->key);
    if (comparison->range)
        buf_append_slice(&comparison->key, comparison->range->end);
    else if (comparison->following < census->range_count)
        buf_append_slice(&comparison->key, census->ranges[comparison->following]->start);
    if (comparison->key.len == 0) comparison->following = 0;
    return comparison->key.len > 0;
}

/* Learners are left out: they are still being filled. Returns whether a quorum has answered. */
static bool list_voters(struct comparison *comparison) {
    size_t answered = 0;
    comparison->count = 0;
    for (size_t i = 0; i < comparison->range->replica_count; i++) {
        const struct census_replica *member = &comparison->range->replicas[i];
        if (member->learner) continue;
        struct compared_replica *replica = &comparison->replicas[comparison->count++];
        *replica = (struct compared_replica){.node_id = member->node_id};
        if (!census_has_answer(comparison->census, member->node_id)) {
            error_set(&replica->error, STATUS_UNAVAILABLE, "the node does not answer");
            continue;
        }
        answered++;
        if (census_find_node(comparison->census, member->node_id)->storage == STORAGE_FULL &&
            member->lag > 0)
            error_set(&replica->error, STATUS_NO_SPACE, "the replica lags, and its disk is full");
    }
    return answered > comparison->count / 2;
}

/* ---- collecting checksums ------------------------------------------------------------------- */

static enum status call_node(const struct comparison *comparison, uint32_t method,
                             struct compared_replica *replica, struct error *error) {
    const struct range_census_options *nodes = &comparison->nodes;
    if (comparison->local && replica->node_id == nodes->node_id)
        return checksum_execute(comparison->local, method, &comparison->request, &replica->reply,
                                error);
    struct rpc_client *client = nodes->client(nodes->client_arg, replica->node_id);
    if (!client) return error_set(error, STATUS_UNAVAILABLE, "the node does not answer");
    struct request request = request_init(env_deadline_ns(nodes->env, CALL_TIMEOUT_NS));
    struct buf payload = BUF_INIT, bytes = BUF_INIT;
    struct arena arena;
    arena_init(&arena, 0);
    rpc_pack(&payload, &comparison->request.base);
    enum status status = rpc_call_co(client, method, buf_slice(&payload), &request, &bytes, error);
    const void *reply = rpc_unpack(&cairn__checksum_reply__descriptor, buf_slice(&bytes), &arena);
    if (status == STATUS_OK && reply)
        replica->reply = *(const Cairn__ChecksumReply *)reply;
    else if (status == STATUS_OK)
        status = error_set(error, STATUS_INVALID, "the node's reply is malformed");
    arena_deinit(&arena);
    buf_deinit(&payload);
    buf_deinit(&bytes);
    return status;
}

/* A failure that another attempt would not cure becomes the replica's result. */
static enum status ask_replica(const struct comparison *comparison,
                               struct compared_replica *replica, uint32_t method,
                               struct error *error) {
    if (!has_checksum(replica)) return STATUS_OK;
    enum status status = call_node(comparison, method, replica, error);
    if (is_damage(status) || status == STATUS_DEADLINE || status == STATUS_UNSUPPORTED)
        replica->error = *error;
    else if (status != STATUS_OK)
        return error_prefix(error, "node %" PRIu64, replica->node_id);
    return STATUS_OK;
}

static enum status choose_index(struct comparison *comparison, struct error *error) {
    for (size_t i = 0; i < comparison->count; i++) {
        struct compared_replica *leader = &comparison->replicas[i];
        if (leader->node_id != comparison->range->leader) continue;
        TRY(ask_replica(comparison, leader, METHOD_CHECKSUM, error));
        comparison->request.index = leader->reply.index;
        if (has_checksum(leader)) return STATUS_OK;
        *error = leader->error;
        return error_prefix(error, "its leader, node %" PRIu64, leader->node_id);
    }
    return error_set(error, STATUS_NOT_LEADER, "it has no leader");
}

/* The three steps of range_checksum.h. */
static enum status collect_checksums(struct comparison *comparison, struct error *error) {
    comparison->request.index = 0;
    for (size_t i = 0; i < comparison->count; i++)
        TRY(ask_replica(comparison, &comparison->replicas[i], METHOD_CHECKSUM_PAUSE, error));
    TRY(choose_index(comparison, error));
    do {
        size_t waiting = 0;
        for (size_t i = 0; i < comparison->count; i++) {
            struct compared_replica *replica = &comparison->replicas[i];
            if (!replica->reply.done) TRY(ask_replica(comparison, replica, METHOD_CHECKSUM, error));
            waiting += has_checksum(replica) && !replica->reply.done;
        }
        if (waiting == 0) return STATUS_OK;
    } while (task_sleep(comparison->nodes.env, POLL_INTERVAL_NS));
    return error_set(error, STATUS_CANCELLED, "the node is stopping");
}

/* ---- the verdicts --------------------------------------------------------------------------- */

static size_t count_equal(const struct comparison *comparison, uint64_t checksum) {
    size_t count = 0;
    for (size_t i = 0; i < comparison->count; i++)
        count += has_checksum(&comparison->replicas[i]) &&
                 comparison->replicas[i].reply.checksum == checksum;
    return count;
}

/* Sets the verdicts and `differs`. Returns whether a verdict has changed. */
static bool judge(struct comparison *comparison) {
    size_t equal[RAFT_MAX_VOTERS], most = 0, compared = 0, quorum = comparison->count / 2 + 1;
    bool has_changed = false;
    for (size_t i = 0; i < comparison->count; i++) {
        equal[i] = count_equal(comparison, comparison->replicas[i].reply.checksum);
        compared += has_checksum(&comparison->replicas[i]);
        if (equal[i] > most) most = equal[i];
    }
    comparison->differs = most < compared;
    for (size_t i = 0; i < comparison->count; i++) {
        enum replica_verdict verdict = most >= quorum ? VERDICT_OUTVOTED : VERDICT_DISPUTED;
        if (equal[i] >= quorum) verdict = VERDICT_AGREES;
        has_changed = has_changed || verdict != comparison->replicas[i].verdict;
        comparison->replicas[i].verdict = verdict;
    }
    return has_changed;
}

enum status comparison_try(struct comparison *comparison, uint32_t retries, struct error *error) {
    Cairn__ChecksumRequest *request = &comparison->request;
    comparison->range = find_range(comparison);
    if (!comparison->range)
        return error_set(error, STATUS_UNAVAILABLE, "no node that answers holds them");
    if (!list_voters(comparison)) return error_set(error, STATUS_UNSUPPORTED, "it has no quorum");
    uint64_t client = request->client;
    if (client == 0) env_random_bytes(comparison->nodes.env, &client, sizeof(client));
    cairn__checksum_request__init(request);
    request->client = client;
    request->range = comparison->range->id;
    request->epoch = comparison->range->epoch;
    request->retries = retries;
    TRY(collect_checksums(comparison, error));
    judge(comparison);
    if (!comparison->differs) return STATUS_OK;
    /* After a crash, an engine may briefly hold part of an entry beyond its applied index. A real
     * difference is still there the second time. */
    TRY(collect_checksums(comparison, error));
    if (judge(comparison) && comparison->differs)
        return error_set(error, STATUS_BUSY, "two comparisons gave different results");
    return STATUS_OK;
}
