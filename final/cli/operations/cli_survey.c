/* cli_survey.c - see the header. */
#include "cli_survey.h"

#include "node_pages.h"
#include "node_warnings.h"

/* Another node may answer at the address of one that is lost. */
static void ask_members(struct cli_connection *connection, struct cli_survey *seen) {
    const struct cli_nodes *cluster = &seen->cluster;
    if (seen->asks != NULL) cli_asks_deinit(seen->asks, cluster->count);
    const NodeStatus **before = seen->status;
    struct cli_ask *asks = seen->asks = ARENA_ARRAY(&seen->arena, struct cli_ask, cluster->count);
    struct cli_endpoint node;
    struct error error;
    seen->status = ARENA_ARRAY(&seen->arena, const NodeStatus *, cluster->count);
    for (size_t i = 0; i < cluster->count; i++) {
        if (cluster->items[i].is_silent || (before != NULL && before[i] == NULL)) continue;
        if (cli_endpoint_parse(cluster->items[i].address, &node))
            cli_call_begin(connection, &node, &cli_status_request, &asks[i]);
    }
    for (size_t i = 0; i < cluster->count; i++) {
        if (asks[i].client == NULL || cli_ask_await(&asks[i], &error) != STATUS_OK) continue;
        const NodeStatus *status = (const NodeStatus *)rpc_unpack(
            &node_status__descriptor, buf_slice(&asks[i].reply), &seen->arena);
        if (status == NULL || status->node_id != cluster->items[i].id) continue;
        seen->status[i] = status;
        cluster->items[i].gateway = status->gateway; /* others learn of it some seconds late */
    }
}

static struct rpc_client *client_of(void *arg, uint64_t node_id) {
    const struct cli_survey *seen = arg;
    for (size_t i = 0; i < seen->cluster.count; i++)
        if (seen->status[i] != NULL && seen->status[i]->node_id == node_id)
            return seen->asks[i].client;
    return NULL;
}

static void on_census(void *arg, const struct census *census) {
    struct cli_survey *seen = arg;
    seen->census = census;
    env_stop(seen->env);
}

/* After ask_members, so that every node has checked its readiness. */
static struct range_census *take_census(struct cli_survey *seen) {
    const struct cli_nodes *cluster = &seen->cluster;
    uint64_t *ids = ARENA_ARRAY(&seen->arena, uint64_t, cluster->count);
    for (size_t i = 0; i < cluster->count; i++)
        ids[i] = cluster->items[i].id;
    struct range_census_options options = {.env = seen->env,
                                           .client = client_of,
                                           .client_arg = seen,
                                           .timeout_ns = CLI_ANSWER_TIMEOUT_NS,
                                           .done = on_census,
                                           .arg = seen};
    struct range_census *census = range_census_take(&options, ids, cluster->count);
    while (seen->census == NULL)
        env_run(seen->env);
    return census;
}

static void count_nodes(const struct cli_nodes *cluster, struct cli_survey *seen) {
    for (size_t i = 0; i < cluster->count; i++) {
        bool is_gateway = cluster->items[i].gateway, is_up = seen->status[i] != NULL;
        seen->gateways += is_gateway;
        seen->gateways_up += is_gateway && is_up;
        seen->storage_nodes += !is_gateway;
        seen->up += !is_gateway && is_up;
    }
}

/* The first answers wait for readiness probes, so only those of a second round are of one
 * moment. */
static enum status take(struct cli_connection *connection, unsigned rounds,
                        struct cli_survey *seen) {
    *seen = (struct cli_survey){.env = connection->env};
    arena_init(&seen->arena, 0);
    TRY(cli_find_nodes(connection, &seen->arena, &seen->cluster));
    if (seen->cluster.cluster_id == 0) return STATUS_OK;
    for (; rounds > 0; rounds--)
        ask_members(connection, seen);
    seen->groups = cli_groups_gather(seen->status, seen->cluster.count, &seen->arena);
    count_nodes(&seen->cluster, seen);
    seen->taking = take_census(seen);
    return STATUS_OK;
}

enum status cli_survey_take(struct cli_connection *connection, struct cli_survey *seen) {
    return take(connection, 2, seen);
}

void cli_survey_deinit(struct cli_survey *seen) {
    if (seen->taking != NULL) range_census_free(seen->taking);
    if (seen->asks != NULL) cli_asks_deinit(seen->asks, seen->cluster.count);
    arena_deinit(&seen->arena);
}

static bool all_voters_count(const struct census *census) {
    const struct census_range *group;
    for (size_t i = 0; (group = census_group_at(census, i)) != NULL; i++)
        if (!group->led || census_group_margin(census, group, 0).weak_voter != 0) return false;
    return !census_misses_groups(census);
}

bool cli_groups_are_healthy(struct cli_connection *connection) {
    struct cli_survey seen;
    bool healthy = take(connection, 1, &seen) == STATUS_OK && seen.census != NULL &&
                   all_voters_count(seen.census);
    /* A quiesced leader does not know that a restarted node has yet to open its replica. */
    for (size_t i = 0; i < seen.groups.count; i++)
        healthy = healthy && seen.groups.items[i].voters_up == seen.groups.items[i].voters;
    cli_survey_deinit(&seen);
    return healthy;
}

enum status cli_ask_health(struct cli_connection *connection, const struct cli_endpoint *node,
                           uint64_t *node_id) {
    struct cli_reply reply;
    TRY(cli_call(connection, node, &cli_status_request, &reply));
    const NodeStatus *status = reply.message;
    if (status == NULL)
        return error_set(&connection->error, STATUS_UNAVAILABLE, "its answer is malformed");
    NodeStatus undrained = *status; /* a drain concerns only clients */
    undrained.drain = NODE_STATUS__DRAIN__SERVING;
    const char *trouble = node_trouble(&undrained, &connection->arena);
    if (trouble != NULL) return error_set(&connection->error, STATUS_UNAVAILABLE, "%s", trouble);
    if (node_id != NULL) *node_id = status->node_id;
    return STATUS_OK;
}
