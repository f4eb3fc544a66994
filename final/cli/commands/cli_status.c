/* cli_status.c - asks any node for the members, then all members at once for their status.
 *
 * A node that does not run refuses the connection and costs no time; one that is silent costs
 * CLI_ANSWER_TIMEOUT_NS, however many there are. */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "address.h"
#include "cairn_node.h"
#include "cli.h"
#include "cli_ask.h"
#include "cli_groups.h"
#include "cluster.h"
#include "env_uv.h"
#include "fault_tolerance.h"
#include "mem.h"
#include "node_pages.h"
#include "node_status.pb-c.h"
#include "node_warnings.h"

/* ---- the table ------------------------------------------------------------------------------- */

/* What the members said; those that are down said nothing. */
struct seen {
    struct env *env;
    size_t storage_nodes, up, gateways, gateways_up;
    struct arena arena;        /* of the answers and the groups */
    const NodeStatus **status; /* in the order of the nodes */
    struct cli_groups groups;
    struct cli_ask *asks; /* in the order of the nodes; the census uses their connections */
    const struct cli_nodes *cluster;
    const struct census *census;
};

/* Ends the summary with the reason, if the group cannot commit writes. */
static bool print_outage(const struct cli_group *group, size_t storage_nodes) {
    size_t quorum = group->voters / 2 + 1;
    if (group->voters_up < quorum && group->voters == storage_nodes)
        printf("%zu are needed to read and write\n", quorum);
    else if (group->voters_up < quorum)
        printf("but only %zu of the %zu that hold group %" PRIu64 "\n", group->voters_up,
               group->voters, group->id);
    else if (group->voters_syncing < quorum)
        printf("but too few have a working disk to write\n");
    else if (group->voters_storing < quorum || group->voters_leading == 0)
        printf("but too few have the disk space to write\n");
    else
        return false;
    return true;
}

/* Ends the summary with how many more nodes may fail. Returns whether every group can commit. */
static bool print_margin(const struct seen *seen) {
    for (size_t i = 0; i < seen->groups.count; i++) {
        const struct cli_group *group = &seen->groups.items[i];
        bool awaits_snapshot = group->voters == 0;
        if (!awaits_snapshot && print_outage(group, seen->storage_nodes)) return false;
    }
    size_t may_fail = census_may_fail(seen->census);
    bool misses_groups = census_misses_groups(seen->census);
    if (seen->groups.count == 0)
        printf("and none of them holds data\n");
    else if (misses_groups)
        printf("but some ranges are on none of them\n");
    else if (may_fail == 0)
        printf("no other may fail\n");
    else
        printf("%zu more may fail\n", may_fail);
    return !misses_groups;
}

static void print_stuck_replicas(const struct census *census, uint64_t node_id) {
    const struct census_range *group;
    size_t stuck = 0;
    for (size_t g = 0; (group = census_group_at(census, g)) != NULL; g++) {
        for (size_t i = 0; group->led && i < group->replica_count; i++) {
            const struct census_replica *replica = &group->replicas[i];
            stuck += replica->node_id == node_id && !replica->learner &&
                     (replica->stuck || !replica->active);
        }
    }
    if (stuck > 0)
        printf("node %" PRIu64 " does not keep up with the leader in %zu group%s\n", node_id, stuck,
               stuck == 1 ? "" : "s");
}

static void print_storage_trouble(const NodeStatus *status) {
    if (status->storage == STORAGE_LOW || status->storage == STORAGE_FULL)
        printf("node %" PRIu64 " cannot %s: only %.1f MiB of its disk are free\n", status->node_id,
               status->storage == STORAGE_FULL ? "write" : "lead",
               (double)status->disk_free_bytes / (1024.0 * 1024.0));
    if (status->damage[0] != '\0')
        printf("node %" PRIu64 " is damaged, run cairn check: %s\n", status->node_id,
               status->damage);
}

static bool is_among(const char *text, char *const *texts, size_t count) {
    while (count-- > 0)
        if (strcmp(text, texts[count]) == 0) return true;
    return false;
}

static void print_warnings(const struct cli_nodes *cluster, struct seen *seen) {
    char **printed = NULL, **warnings;
    size_t printed_count = 0;
    for (size_t i = 0; i < cluster->count; i++) {
        if (seen->status[i] == NULL) continue;
        print_storage_trouble(seen->status[i]);
        print_stuck_replicas(seen->census, cluster->items[i].id);
        size_t count = node_warnings(seen->status[i], &seen->arena, &warnings);
        for (size_t k = 0; k < count; k++) {
            if (is_among(warnings[k], printed, printed_count)) continue;
            puts(warnings[k]);
            ARENA_GROW(&seen->arena, printed, printed_count);
            printed[printed_count++] = warnings[k];
        }
    }
}

static const char *state_of(const NodeStatus *status) {
    if (status->stopping) return "stopping";
    return status->storage == STORAGE_OK ? "up"
                                         : storage_state_name((enum storage_state)status->storage);
}

/* "3 d", "5 h", "12 min", "40 s" */
static void add_duration(struct cli_table *table, uint64_t duration_ms) {
    uint64_t seconds = duration_ms / 1000;
    if (seconds >= 48 * 3600)
        cli_table_printf(table, "%" PRIu64 " d", seconds / 86400);
    else if (seconds >= 2 * 3600)
        cli_table_printf(table, "%" PRIu64 " h", seconds / 3600);
    else if (seconds >= 120)
        cli_table_printf(table, "%" PRIu64 " min", seconds / 60);
    else
        cli_table_printf(table, "%" PRIu64 " s", seconds);
}

static const char *const header[] = {"node",     "address", "state", "uptime", "clients",
                                     "replicas", "leads",   "lag",   "log"};

static void add_blanks(struct cli_table *table, size_t count) {
    while (count-- > 0)
        cli_table_printf(table, "-");
}

static void add_row(struct cli_table *table, const struct cli_node *node, const NodeStatus *status,
                    const struct cli_share *share) {
    char address[ADDRESS_DISPLAY_MAX];
    cli_table_printf(table, "%" PRIu64, node->id);
    cli_table_printf(table, "%s", address_display(node->address, address));
    if (status == NULL || status->cluster_id == 0) {
        cli_table_printf(table, status == NULL ? "down" : "starting");
        add_blanks(table, 2);
        cli_table_printf(table, node->gateway ? "gateway" : "-");
        add_blanks(table, ARRAY_LEN(header) - 6);
        return;
    }
    cli_table_printf(table, "%s", state_of(status));
    add_duration(table, status->uptime_ms);
    cli_table_printf(table, "%" PRIu64, status->sql_clients);
    if (node->gateway)
        cli_table_printf(table, "gateway");
    else
        cli_table_printf(table, "%zu", share->replicas);
    cli_table_printf(table, "%zu", share->leads);
    cli_table_printf(table, "%" PRIu64, share->lag);
    cli_table_printf(table, "%.1f MiB", (double)status->log_bytes / (1024.0 * 1024.0));
}

static void print_table(const struct cli_nodes *cluster, const struct seen *seen) {
    struct cli_table table;
    struct buf out = BUF_INIT;
    cli_table_init(&table, ARRAY_LEN(header));
    for (size_t c = 0; c < ARRAY_LEN(header); c++) {
        cli_table_printf(&table, "%s", header[c]);
        table.right_aligned[c] = c == 0 || c >= 3;
    }
    for (size_t i = 0; i < cluster->count; i++) {
        add_row(&table, &cluster->items[i], seen->status[i], &seen->groups.shares[i]);
    }
    cli_table_render(&table, false, &out);
    printf("%.*s", (int)out.len, (const char *)out.data);
    buf_deinit(&out);
    cli_table_deinit(&table);
}

/* Another node may answer at the address of one that is lost. */
static void ask_members(struct rpc_context *rpc, const struct cli_nodes *cluster,
                        struct seen *seen) {
    const NodeStatus **before = seen->status;
    struct cli_ask *asks = seen->asks = ARENA_ARRAY(&seen->arena, struct cli_ask, cluster->count);
    char host[MEMBER_ADDRESS_MAX];
    uint16_t port;
    struct error error;
    seen->status = ARENA_ARRAY(&seen->arena, const NodeStatus *, cluster->count);
    for (size_t i = 0; i < cluster->count; i++) {
        if (cluster->items[i].is_silent || (before != NULL && before[i] == NULL)) continue;
        if (address_parse(cluster->items[i].address, host, &port, &error) == STATUS_OK)
            cli_ask_node(rpc, host, port, METHOD_NODE_STATUS, &asks[i]);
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
    const struct seen *seen = arg;
    for (size_t i = 0; i < seen->cluster->count; i++)
        if (seen->status[i] != NULL && seen->status[i]->node_id == node_id)
            return seen->asks[i].client;
    return NULL;
}

static void on_census(void *arg, const struct census *census) {
    struct seen *seen = arg;
    seen->census = census;
    env_stop(seen->env);
}

/* After ask_members, so that every node has checked its readiness. */
static struct range_census *take_census(struct seen *seen) {
    const struct cli_nodes *cluster = seen->cluster;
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

static void count_nodes(const struct cli_nodes *cluster, struct seen *seen) {
    for (size_t i = 0; i < cluster->count; i++) {
        bool is_gateway = cluster->items[i].gateway, is_up = seen->status[i] != NULL;
        seen->gateways += is_gateway;
        seen->gateways_up += is_gateway && is_up;
        seen->storage_nodes += !is_gateway;
        seen->up += !is_gateway && is_up;
    }
}

enum status cli_ask_health(struct env *env, const char *host, uint16_t port, uint64_t *node_id,
                           struct error *error) {
    struct rpc_context rpc;
    struct arena arena;
    struct cli_ask ask;
    struct metrics *metrics = metrics_new();
    rpc_context_init(&rpc, env, metrics);
    arena_init(&arena, 0);
    cli_ask_node(&rpc, host, port, METHOD_NODE_STATUS, &ask);
    enum status status = cli_ask_await(&ask, error);
    if (status == STATUS_OK) {
        const NodeStatus *node =
            (const NodeStatus *)rpc_unpack(&node_status__descriptor, buf_slice(&ask.reply), &arena);
        const char *trouble = node != NULL ? node_trouble(node, &arena) : "its answer is malformed";
        if (trouble != NULL)
            status = error_set(error, STATUS_UNAVAILABLE, "%s", trouble);
        else if (node_id)
            *node_id = node->node_id;
    }
    cli_asks_deinit(&ask, 1);
    arena_deinit(&arena);
    metrics_free(metrics);
    return status;
}

static bool all_voters_count(const struct census *census) {
    const struct census_range *group;
    for (size_t i = 0; (group = census_group_at(census, i)) != NULL; i++)
        if (!group->led || census_group_margin(census, group, 0).weak_voter != 0) return false;
    return !census_misses_groups(census);
}

bool cli_groups_are_healthy(const struct cli_options *options, struct env *env) {
    struct error error;
    struct rpc_context rpc;
    struct cli_nodes cluster = {0};
    struct seen seen = {.env = env, .cluster = &cluster};
    bool healthy = false;
    struct metrics *metrics = metrics_new();
    rpc_context_init(&rpc, env, metrics);
    arena_init(&seen.arena, 0);
    if (cli_find_nodes(&rpc, options, &seen.arena, &cluster, &error) == STATUS_OK) {
        ask_members(&rpc, &cluster, &seen);
        struct range_census *census = take_census(&seen);
        healthy = all_voters_count(seen.census);
        /* A quiesced leader does not know that a restarted node has yet to open its replica. */
        seen.groups = cli_groups_gather(seen.status, cluster.count, &seen.arena);
        for (size_t i = 0; i < seen.groups.count; i++)
            healthy = healthy && seen.groups.items[i].voters_up == seen.groups.items[i].voters;
        range_census_free(census);
        cli_asks_deinit(seen.asks, cluster.count);
    }
    arena_deinit(&seen.arena);
    metrics_free(metrics);
    return healthy;
}

int cli_status(const struct cli_options *options) {
    struct log log;
    struct error error = {.message = ""};
    struct rpc_context rpc;
    struct cli_nodes cluster = {0};
    struct seen seen = {.cluster = &cluster};
    bool has_quorum = false;
    log_init_null(&log);
    arena_init(&seen.arena, 0);
    struct env *env = seen.env = env_uv_new(&log);
    struct metrics *metrics = metrics_new();
    rpc_context_init(&rpc, env, metrics);
    enum status status = cli_find_nodes(&rpc, options, &seen.arena, &cluster, &error);
    if (status != STATUS_OK) {
        fprintf(stderr, "cairn: %s\n", error.message);
    } else if (cluster.cluster_id == 0) {
        printf("the cluster is not formed yet: nodes wait for each other\n");
    } else {
        /* The first answers wait for readiness probes, so only the second are of one moment. */
        ask_members(&rpc, &cluster, &seen);
        cli_asks_deinit(seen.asks, cluster.count);
        ask_members(&rpc, &cluster, &seen);
        seen.groups = cli_groups_gather(seen.status, cluster.count, &seen.arena);
        count_nodes(&cluster, &seen);
        struct range_census *census = take_census(&seen);
        printf("cluster %016" PRIx64 ": %zu of %zu nodes up, ", cluster.cluster_id, seen.up,
               seen.storage_nodes);
        has_quorum = print_margin(&seen);
        if (seen.groups.count > 0) cli_groups_print_verdict(&seen.groups);
        if (seen.gateways > 0) printf("%zu of %zu gateways up\n", seen.gateways_up, seen.gateways);
        print_warnings(&cluster, &seen);
        print_table(&cluster, &seen);
        putchar('\n');
        if (seen.groups.count > 0) cli_groups_print_table(&seen.groups);
        range_census_free(census);
        cli_asks_deinit(seen.asks, cluster.count);
    }
    arena_deinit(&seen.arena);
    metrics_free(metrics);
    env_uv_free(env);
    return has_quorum ? 0 : 1;
}
