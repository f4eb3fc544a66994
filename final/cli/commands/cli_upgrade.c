/* cli_upgrade.c - `cairn cluster level` and `cairn cluster upgrade`, the coordinator of the
 * protocol in level_service.h. */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "cli_ask.h"
#include "cli_defaults.h"
#include "cli_progress.h"
#include "cli_target.h"
#include "env_uv.h"
#include "level_service.h"
#include "mem.h"
#include "node_service.h"

#define CALL_TIMEOUT_NS (10 * NS_PER_S)
#define POLL_INTERVAL_NS (50 * NS_PER_MS)

struct upgrade_node {
    uint64_t id;
    const char *address;
    Cairn__LevelStatus levels;
};

struct upgrade {
    const struct cli_options *options;
    struct rpc_context rpc;
    struct arena arena;
    struct upgrade_node *nodes; /* registered and not removed */
    size_t node_count;
    bool has_quorum;
    struct error error;
};

struct node_reply {
    struct slice payload;     /* in the arena */
    struct rpc_identity peer; /* zero if no connection was made */
};

/* ---- calls ---------------------------------------------------------------------------------- */

/* `request` may be NULL. */
static enum status call_port(struct upgrade *upgrade, const char *host, uint16_t port,
                             uint32_t method, const ProtobufCMessage *request,
                             struct node_reply *reply) {
    struct buf payload = BUF_INIT;
    struct cli_ask ask;
    if (request) rpc_pack(&payload, request);
    cli_tell_node(&upgrade->rpc, host, port, method, buf_slice(&payload), CALL_TIMEOUT_NS, &ask);
    enum status status = cli_ask_await(&ask, &upgrade->error);
    *reply =
        (struct node_reply){.payload = arena_dup_slice(&upgrade->arena, buf_slice(&ask.reply))};
    if (rpc_client_connected(ask.client)) reply->peer = *rpc_client_peer(ask.client);
    cli_asks_deinit(&ask, 1);
    buf_deinit(&payload);
    return status;
}

static enum status call_node(struct upgrade *upgrade, const struct upgrade_node *node,
                             uint32_t method, const ProtobufCMessage *request,
                             struct node_reply *reply) {
    char host[MEMBER_ADDRESS_MAX];
    uint16_t port;
    TRY(address_parse(node->address, host, &port, &upgrade->error));
    return call_port(upgrade, host, port, method, request, reply);
}

/* Asks only the node that the flags name: a neighbouring port may belong to another cluster, and an
 * upgrade cannot be undone. From then on the handshake refuses nodes of other clusters. */
static enum status fetch_members(struct upgrade *upgrade) {
    struct cli_endpoint named;
    struct node_reply reply;
    TRY(cli_target_choose(upgrade->options, &named, &upgrade->error));
    enum status status = call_port(upgrade, named.host, named.port, METHOD_NODE_LIST, NULL, &reply);
    if (status == STATUS_UNSUPPORTED)
        return error_set(&upgrade->error, status, "the node is not in a cluster yet");
    TRY(status);
    const Cairn__NodeSummaries *all = (Cairn__NodeSummaries *)rpc_unpack(
        &cairn__node_summaries__descriptor, reply.payload, &upgrade->arena);
    if (!all) return error_set(&upgrade->error, STATUS_INVALID, "malformed list of nodes");
    upgrade->rpc.self.cluster_id = reply.peer.cluster_id;
    upgrade->nodes = ARENA_ARRAY(&upgrade->arena, struct upgrade_node, all->n_nodes);
    for (size_t i = 0; i < all->n_nodes; i++)
        if (all->nodes[i]->standing != NODE_REMOVED)
            upgrade->nodes[upgrade->node_count++] = (struct upgrade_node){
                .id = all->nodes[i]->node_id, .address = all->nodes[i]->address};
    upgrade->has_quorum = !all->may_be_old && upgrade->node_count > 0;
    return STATUS_OK;
}

/* Updates node->levels. With a `prepare` request the node raises its format first. */
static enum status fetch_levels(struct upgrade *upgrade, struct upgrade_node *node,
                                const ProtobufCMessage *prepare) {
    struct node_reply reply = {0};
    enum status status = call_node(
        upgrade, node, prepare ? METHOD_LEVEL_PREPARE : METHOD_LEVEL_STATUS, prepare, &reply);
    if (status == STATUS_UNSUPPORTED && !prepare && reply.peer.node_id == node->id &&
        reply.peer.feature_level == FEATURE_LEVEL_0) {
        cairn__level_status__init(&node->levels); /* that release lacks the method */
        return STATUS_OK;
    }
    if (status != STATUS_OK) return error_prefix(&upgrade->error, "node %" PRIu64, node->id);
    const Cairn__LevelStatus *levels = (Cairn__LevelStatus *)rpc_unpack(
        &cairn__level_status__descriptor, reply.payload, &upgrade->arena);
    if (!levels || levels->node_id != node->id ||
        levels->cluster_id != upgrade->rpc.self.cluster_id)
        return error_set(&upgrade->error, STATUS_INVALID,
                         "node %" PRIu64 ": another node answers at %s", node->id, node->address);
    node->levels = *levels;
    return STATUS_OK;
}

static enum status require_quorum(struct upgrade *upgrade) {
    if (upgrade->has_quorum) return STATUS_OK;
    return error_set(&upgrade->error, STATUS_UNAVAILABLE,
                     "the system range does not answer; is a majority of its nodes up?");
}

/* ---- cairn cluster level -------------------------------------------------------------------- */

static enum status show_levels(struct upgrade *upgrade) {
    static const char *const header[] = {"node", "address", "supported", "format", "active"};
    struct cli_table table;
    struct buf out = BUF_INIT;
    enum status status = STATUS_OK;
    cli_table_init(&table, ARRAY_LEN(header));
    for (size_t i = 0; i < ARRAY_LEN(header); i++) {
        cli_table_printf(&table, "%s", header[i]);
        table.right_aligned[i] = i != 1;
    }
    for (; table.rows < upgrade->node_count; table.rows++) {
        struct upgrade_node *node = &upgrade->nodes[table.rows];
        bool answered = fetch_levels(upgrade, node, NULL) == STATUS_OK;
        const uint32_t levels[] = {node->levels.supported, node->levels.format,
                                   node->levels.active};
        cli_table_printf(&table, "%" PRIu64, node->id);
        cli_table_printf(&table, "%s", node->address);
        for (size_t i = 0; i < ARRAY_LEN(levels); i++) {
            if (answered)
                cli_table_printf(&table, "%" PRIu32, levels[i]);
            else
                cli_table_printf(&table, "?");
        }
        if (!answered) status = STATUS_UNAVAILABLE;
    }
    cli_table_render(&table, false, &out);
    fwrite(out.data, 1, out.len, stdout);
    buf_deinit(&out);
    cli_table_deinit(&table);
    if (status != STATUS_OK) return error_set(&upgrade->error, status, "not every node answers");
    return require_quorum(upgrade);
}

/* ---- cairn cluster upgrade ------------------------------------------------------------------ */

/* Changes nothing, so an upgrade that cannot succeed leaves every node free to roll back. */
static enum status check_nodes(struct upgrade *upgrade, uint32_t *lowest_active) {
    TRY(require_quorum(upgrade));
    for (size_t i = 0; i < upgrade->node_count; i++) {
        struct upgrade_node *node = &upgrade->nodes[i];
        if (fetch_levels(upgrade, node, NULL) != STATUS_OK) {
            struct error cause = upgrade->error;
            return error_set(&upgrade->error, cause.status,
                             "%s; start it, or run \"cairn node remove %" PRIu64 "\"",
                             cause.message, node->id);
        }
        if (node->levels.supported < FEATURE_LEVEL_MAX)
            return error_set(&upgrade->error, STATUS_UNSUPPORTED,
                             "node %" PRIu64 " supports only feature level %" PRIu32
                             "; restart it with this release, without --max-feature-level",
                             node->id, node->levels.supported);
        if (node->levels.active < *lowest_active) *lowest_active = node->levels.active;
    }
    return STATUS_OK;
}

/* Polls until `level`, a field of node->levels, has reached the target. */
static enum status await_level(struct upgrade *upgrade, struct upgrade_node *node,
                               const ProtobufCMessage *prepare, const uint32_t *level) {
    struct env *env = upgrade->rpc.env;
    uint64_t deadline_ns = env_deadline_ns(env, upgrade->options->wait_s * NS_PER_S);
    do {
        enum status status = fetch_levels(upgrade, node, prepare);
        if (status != STATUS_OK && status != STATUS_BUSY) return status;
        if (*level >= FEATURE_LEVEL_MAX) return STATUS_OK;
        cli_pause(env, POLL_INTERVAL_NS);
    } while (env_now_ns(env) < deadline_ns);
    return error_set(&upgrade->error, STATUS_DEADLINE,
                     "node %" PRIu64 " has not recorded the level within %u s", node->id,
                     upgrade->options->wait_s);
}

static enum status activate_level(struct upgrade *upgrade) {
    Cairn__LevelPrepare prepare = CAIRN__LEVEL_PREPARE__INIT;
    Cairn__NodeSetLevel commit = CAIRN__NODE_SET_LEVEL__INIT;
    struct node_reply reply;
    prepare.cluster_id = upgrade->rpc.self.cluster_id;
    prepare.feature_level = commit.feature_level = FEATURE_LEVEL_MAX;
    commit.prepared = ARENA_ARRAY(&upgrade->arena, uint64_t, upgrade->node_count);
    for (size_t i = 0; i < upgrade->node_count; i++) {
        struct upgrade_node *node = &upgrade->nodes[i];
        prepare.node_id = node->id;
        TRY(await_level(upgrade, node, &prepare.base, &node->levels.format));
        commit.prepared[commit.n_prepared++] = node->id;
        cli_progress_hide();
        printf("node %" PRIu64 " is prepared and can no longer be rolled back\n", node->id);
        fflush(stdout);
    }
    TRY(call_node(upgrade, &upgrade->nodes[0], METHOD_LEVEL_COMMIT, &commit.base, &reply));
    for (size_t i = 0; i < upgrade->node_count; i++)
        TRY(await_level(upgrade, &upgrade->nodes[i], NULL, &upgrade->nodes[i].levels.active));
    return STATUS_OK;
}

static enum status upgrade_cluster(struct upgrade *upgrade) {
    uint32_t active = UINT32_MAX;
    if (check_nodes(upgrade, &active) != STATUS_OK)
        return error_prefix(&upgrade->error, "nothing was changed");
    if (active >= FEATURE_LEVEL_MAX) {
        printf("the cluster is already at feature level %" PRIu32 "\n", active);
        return STATUS_OK;
    }
    cli_progress_begin(upgrade->rpc.env, "waiting for the nodes to record the level", NULL, NULL);
    enum status status = activate_level(upgrade);
    cli_progress_end();
    if (status != STATUS_OK)
        return error_prefix(&upgrade->error, "the upgrade is incomplete, run it again");
    printf("the cluster is at feature level %d\n", FEATURE_LEVEL_MAX);
    return STATUS_OK;
}

static int run_with_members(const struct cli_options *options,
                            enum status (*command)(struct upgrade *upgrade)) {
    struct upgrade upgrade = {.options = options};
    struct metrics *metrics = metrics_new();
    struct log log;
    log_init_null(&log);
    rpc_context_init(&upgrade.rpc, env_uv_new(&log), metrics);
    arena_init(&upgrade.arena, 0);
    enum status status = fetch_members(&upgrade);
    if (status == STATUS_OK) status = command(&upgrade);
    fflush(stdout);
    if (status != STATUS_OK) fprintf(stderr, "cairn: %s\n", upgrade.error.message);
    arena_deinit(&upgrade.arena);
    metrics_free(metrics);
    env_uv_free(upgrade.rpc.env);
    return status == STATUS_OK ? 0 : 1;
}

int cli_cluster_level(const struct cli_options *options) {
    return run_with_members(options, show_levels);
}

/* With a mistyped --dir, the default port would lead to some other cluster. */
static bool is_wrong_dir(const char *dir) {
    char *path = mem_printf("%s/cluster", dir);
    bool wrong = strcmp(dir, CLI_DEFAULT_DIR) != 0 && access(path, F_OK) != 0;
    mem_free(path);
    return wrong;
}

int cli_cluster_upgrade(const struct cli_options *options) {
    if (is_wrong_dir(options->dir)) {
        fprintf(stderr, "cairn: nothing was changed: %s holds no local cluster\n", options->dir);
        return 1;
    }
    return run_with_members(options, upgrade_cluster);
}
