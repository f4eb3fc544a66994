/* cli_node.c - `cairn node list`, `drain N`, `remove N`, `resume N`, and `cairn cluster wait`. */
#include <inttypes.h>
#include <limits.h>
#include <stdio.h>

#include "address.h"
#include "cairn_node.h"
#include "cli_ask.h"
#include "cli_node.h"
#include "cli_process.h"
#include "cli_progress.h"
#include "cli_target.h"
#include "env_uv.h"
#include "mem.h"
#include "node_service.h"

#define ANSWER_TIMEOUT_NS (10 * NS_PER_S)
#define POLL_INTERVAL_NS (500 * NS_PER_MS)
#define SPARE_LIMIT_NS (5 * NS_PER_S) /* for an election or a catch-up that is under way */

void begin_talk(struct talk *talk, const struct cli_options *options) {
    *talk = (struct talk){.options = options, .metrics = metrics_new()};
    log_init_null(&talk->log);
    rpc_context_init(&talk->rpc, env_uv_new(&talk->log), talk->metrics);
    arena_init(&talk->arena, 0);
}

int end_talk(struct talk *talk, enum status status) {
    fflush(stdout);
    if (status != STATUS_OK) fprintf(stderr, "cairn: %s\n", talk->error.message);
    arena_deinit(&talk->arena);
    metrics_free(talk->metrics);
    env_uv_free(talk->rpc.env);
    return status == STATUS_OK ? 0 : 1;
}

/* Any node can answer, so the first that is up and has a majority behind it does. */
enum status ask_any(struct talk *talk, uint32_t method, struct slice payload, struct slice *reply) {
    const struct cli_options *options = talk->options;
    arena_reset(&talk->arena);
    struct cli_endpoints nodes;
    cli_endpoints_candidates(options, &nodes);
    for (size_t k = 0; k < nodes.count; k++) {
        const struct cli_endpoint *node = &nodes.items[k];
        struct cli_ask ask;
        struct error error;
        if (cli_target_check(options, node->port, k == 0 ? &talk->error : NULL) != STATUS_OK)
            continue;
        cli_tell_node(&talk->rpc, node->host, node->port, method, payload, ANSWER_TIMEOUT_NS, &ask);
        enum status status = error.status = cli_ask_await(&ask, &error);
        *reply = arena_dup_slice(&talk->arena, buf_slice(&ask.reply));
        if (rpc_client_connected(ask.client)) {
            talk->rpc.self.cluster_id = rpc_client_peer(ask.client)->cluster_id;
            cli_target_remember(talk->rpc.self.cluster_id);
        }
        cli_asks_deinit(&ask, 1);
        if (k == 0 || status != STATUS_UNAVAILABLE) talk->error = error;
        if (status == STATUS_OK || status == STATUS_INVALID || status == STATUS_NOT_FOUND) break;
    }
    return talk->error.status;
}

enum status fetch_nodes(struct talk *talk, const Cairn__NodeSummaries **out) {
    struct slice reply = SLICE_EMPTY;
    TRY(ask_any(talk, METHOD_NODE_LIST, SLICE_EMPTY, &reply));
    *out =
        (Cairn__NodeSummaries *)rpc_unpack(&cairn__node_summaries__descriptor, reply, &talk->arena);
    return *out ? STATUS_OK : error_set(&talk->error, STATUS_INVALID, "malformed list of nodes");
}

static const char *plural(uint64_t count) { return count == 1 ? "" : "s"; }

/* ---- list ----------------------------------------------------------------------------------- */

static void add_node(struct cli_table *table, const Cairn__NodeSummary *node) {
    cli_table_printf(table, "%" PRIu64, node->node_id);
    char address[ADDRESS_DISPLAY_MAX];
    cli_table_printf(table, "%s", address_display(node->address, address));
    cli_table_printf(table, "%s", node->locality);
    if (node->storage != STORAGE_OK)
        cli_table_printf(table, "%s", storage_state_name((enum storage_state)node->storage));
    else if (node->alive)
        cli_table_printf(table, "up");
    else
        cli_table_printf(table, "silent for %" PRIu64 " s", node->silent_s);
    cli_table_printf(table, "%s", node_standing_name((enum node_standing)node->standing));
    if (node->gateway)
        cli_table_printf(table, "gateway");
    else
        cli_table_printf(table, "%" PRIu64, node->replicas);
    cli_table_printf(table, "%" PRIu64, node->leaders);
    cli_table_printf(table, "%.1f MiB", (double)node->size_bytes / (1024.0 * 1024.0));
    table->rows++;
}

static void print_table(const Cairn__NodeSummaries *all) {
    static const char *const header[] = {"node",     "address",  "locality", "health",
                                         "standing", "replicas", "leads",    "data"};
    struct cli_table table;
    struct buf out = BUF_INIT;
    cli_table_init(&table, ARRAY_LEN(header));
    for (size_t i = 0; i < ARRAY_LEN(header); i++) {
        cli_table_printf(&table, "%s", header[i]);
        table.right_aligned[i] = i == 0 || i >= 5;
    }
    for (size_t i = 0; i < all->n_nodes; i++)
        if (all->nodes[i]->standing < NODE_REMOVED) add_node(&table, all->nodes[i]);
    cli_table_render(&table, false, &out);
    printf("%.*s", (int)out.len, (const char *)out.data);
    buf_deinit(&out);
    cli_table_deinit(&table);
}

static void print_verdict(const Cairn__NodeSummaries *all) {
    printf("%" PRIu64 " range%s", all->ranges, plural(all->ranges));
    if (all->ranges_with_silent_replica > 0)
        printf(", %" PRIu64 " with a replica on an unreachable node",
               all->ranges_with_silent_replica);
    if (all->ranges_without_leader > 0)
        printf(", %" PRIu64 " without a leader", all->ranges_without_leader);
    puts(all->may_be_old ? "; the system range does not answer, so this may be out of date" : "");
}

int cli_node_list(const struct cli_options *options) {
    struct talk talk;
    const Cairn__NodeSummaries *all = NULL;
    begin_talk(&talk, options);
    enum status status = fetch_nodes(&talk, &all);
    if (status == STATUS_OK) {
        print_table(all);
        print_verdict(all);
    }
    return end_talk(&talk, status);
}

/* ---- whether a node can be spared ------------------------------------------------------------ */

static const Cairn__NodeSummary *find_node(const Cairn__NodeSummaries *all, uint64_t node_id) {
    for (size_t i = 0; i < all->n_nodes; i++)
        if (all->nodes[i]->node_id == node_id) return all->nodes[i];
    return NULL;
}

static bool holds_replicas(const Cairn__NodeSummary *node) {
    return node->replicas > 0 || node->holds_clock;
}

/* The node whose trouble makes this one indispensable; NULL: none. Release 0.4 does not tell, so
 * with its answer any node in trouble does. */
static const Cairn__NodeSummary *find_weak_node(const Cairn__NodeSummaries *all,
                                                const Cairn__NodeSummary *node) {
    for (size_t i = 0; !all->has_margins && node->alive && i < all->n_nodes; i++) {
        const Cairn__NodeSummary *other = all->nodes[i];
        bool is_weak = !other->alive || other->storage != STORAGE_OK;
        if (other != node && holds_replicas(node) && holds_replicas(other) && is_weak) return other;
    }
    return find_node(all, node->weak_node);
}

static enum status check_spare(struct talk *talk, const Cairn__NodeSummaries *all,
                               uint64_t node_id) {
    const Cairn__NodeSummary *node = find_node(all, node_id);
    const Cairn__NodeSummary *weak = node != NULL ? find_weak_node(all, node) : NULL;
    if (weak == NULL || talk->options->force) return STATUS_OK;
    if (!weak->alive)
        return error_set(&talk->error, STATUS_BUSY,
                         "node %" PRIu64
                         " has replicas and is unreachable: bring it back or remove it "
                         "before another one is stopped, or use --force",
                         weak->node_id);
    return error_set(
        &talk->error, STATUS_BUSY,
        "node %" PRIu64
        " is not healthy (%s): repair it before another one is stopped, or use --force",
        weak->node_id,
        weak->storage != STORAGE_OK ? storage_state_name((enum storage_state)weak->storage)
                                    : "see cairn status");
}

enum status await_spare(struct talk *talk, uint64_t node_id) {
    struct env *env = talk->rpc.env;
    uint64_t deadline_ns = env_deadline_ns(env, SPARE_LIMIT_NS);
    for (;;) {
        const Cairn__NodeSummaries *all = NULL;
        TRY(fetch_nodes(talk, &all));
        enum status status = check_spare(talk, all, node_id);
        if (status == STATUS_OK || env_now_ns(env) >= deadline_ns) return status;
        cli_pause(env, POLL_INTERVAL_NS);
    }
}

/* Other drained nodes may be stopped at any moment. */
static bool can_be_stopped(struct talk *talk, uint64_t node_id) {
    const Cairn__NodeSummaries *all = NULL;
    const Cairn__NodeSummary *node =
        fetch_nodes(talk, &all) == STATUS_OK ? find_node(all, node_id) : NULL;
    if (node == NULL) return false;
    if (!all->has_margins) return find_weak_node(all, node) == NULL;
    int64_t spare = node->spare_without;
    for (size_t i = 0; i < all->n_nodes; i++) {
        const Cairn__NodeSummary *other = all->nodes[i];
        spare -= other != node && other->standing == NODE_DRAINING && other->alive &&
                 holds_replicas(other);
    }
    return spare >= 0;
}

/* ---- drain, remove, resume ------------------------------------------------------------------ */

enum status tell_wish(struct talk *talk, uint64_t node_id, enum node_standing standing) {
    Cairn__NodeWish wish = CAIRN__NODE_WISH__INIT;
    struct buf payload = BUF_INIT;
    struct slice reply;
    wish.node_id = node_id;
    wish.standing = standing;
    rpc_pack(&payload, &wish.base);
    enum status status = ask_any(talk, METHOD_NODE_SET_STANDING, buf_slice(&payload), &reply);
    buf_deinit(&payload);
    return status;
}

/* OK: it has come about. BUSY, and what is missing: not yet. INVALID: it never will. */
static enum status check_progress(struct talk *talk, uint64_t node_id, enum node_standing wish) {
    const Cairn__NodeSummaries *all = NULL;
    TRY(fetch_nodes(talk, &all));
    const Cairn__NodeSummary *node = find_node(all, node_id);
    if (!node || all->may_be_old)
        return error_set(&talk->error, STATUS_BUSY, "the system range does not answer");
    if (node->standing == NODE_REMOVED) return STATUS_OK;
    if (node->gateway && node->standing == wish) return STATUS_OK;
    if (node->standing != wish)
        return error_set(&talk->error, STATUS_INVALID,
                         "another command has changed the membership state of node %" PRIu64,
                         node_id);
    if (wish == NODE_DRAINING && (node->leaders > 0 || node->leads_clock))
        return error_set(&talk->error, STATUS_BUSY, "it still leads %" PRIu64 " range%s%s",
                         node->leaders, plural(node->leaders),
                         node->leads_clock ? " and the timestamp oracle" : "");
    if (all->ranges_without_leader > 0)
        return error_set(&talk->error, STATUS_BUSY, "%" PRIu64 " range%s without a leader",
                         all->ranges_without_leader,
                         all->ranges_without_leader == 1 ? " is" : "s are");
    if (wish == NODE_DRAINING) return STATUS_OK;
    return error_set(&talk->error, STATUS_BUSY, "it still holds %" PRIu64 " range%s%s",
                     node->replicas, plural(node->replicas),
                     node->holds_clock ? " and the timestamp oracle" : "");
}

/* A local cluster must not start the node again, nor claim its port. */
static void record_removal(const struct cli_options *options, uint64_t node_id) {
    bool is_local = options->reach == CLI_REACH_DIR ||
                    (options->targets_local_cluster &&
                     cli_process_runs(options, options->port - options->first_port + 1U));
    for (unsigned node = 1; is_local && node <= CLI_NODES_MAX; node++)
        if (cli_record_read(options, node, ".id") == (long)node_id)
            (void)cli_record_write(options, node, ".removed", 1);
}

enum status await_wish(struct talk *talk, uint64_t node_id, enum node_standing wish) {
    struct env *env = talk->rpc.env;
    uint64_t deadline_ns = env_deadline_ns(env, talk->options->wait_s * NS_PER_S);
    enum status status;
    cli_progress_begin(env, "waiting for the cluster", NULL, NULL);
    while ((status = check_progress(talk, node_id, wish)) != STATUS_OK &&
           status != STATUS_INVALID && env_now_ns(env) < deadline_ns) {
        cli_progress_set("node %" PRIu64 ": %s", node_id, talk->error.message);
        cli_pause(env, POLL_INTERVAL_NS);
    }
    cli_progress_end();
    if (status == STATUS_OK && wish == NODE_LEAVING) record_removal(talk->options, node_id);
    if (status == STATUS_OK || status == STATUS_INVALID) return status;
    struct error missing = talk->error;
    return error_set(&talk->error, STATUS_DEADLINE,
                     "node %" PRIu64 " is not done after %u s: %.120s. It goes on %s; watch it "
                     "with cairn node list",
                     node_id, talk->options->wait_s, missing.message, node_standing_name(wish));
}

static bool is_silent(struct talk *talk, uint64_t node_id) {
    const Cairn__NodeSummaries *all = NULL;
    if (fetch_nodes(talk, &all) != STATUS_OK) return false;
    const Cairn__NodeSummary *node = find_node(all, node_id);
    return node != NULL && !node->alive;
}

static int change_standing(const struct cli_options *options, const char *action,
                           enum node_standing wish, const char *outcome) {
    unsigned long node_id;
    struct talk talk;
    if (!cli_parse_number(options->arguments[0], ULONG_MAX, &node_id)) {
        fprintf(stderr, "cairn: node %s takes the number of a node: see cairn node list\n", action);
        return 1;
    }
    begin_talk(&talk, options);
    enum status status = wish != NODE_ACTIVE ? await_spare(&talk, node_id) : STATUS_OK;
    if (status == STATUS_OK) status = tell_wish(&talk, node_id, wish);
    if (status == STATUS_OK && wish != NODE_ACTIVE) status = await_wish(&talk, node_id, wish);
    if (status == STATUS_OK && wish == NODE_DRAINING && !can_be_stopped(&talk, node_id))
        outcome = "leads nothing, but a quorum may need it; cairn node resume puts it back to work";
    if (status == STATUS_OK && wish == NODE_ACTIVE && is_silent(&talk, node_id))
        outcome = "is set to active, but does not answer";
    if (status == STATUS_OK) printf("node %lu %s\n", node_id, outcome);
    return end_talk(&talk, status);
}

int cli_node_drain(const struct cli_options *options) {
    return change_standing(
        options, "drain", NODE_DRAINING,
        "leads nothing and can be stopped; cairn node resume puts it back to work");
}

int cli_node_remove(const struct cli_options *options) {
    return change_standing(options, "remove", NODE_LEAVING,
                           "is removed: it stops by itself, and its data directory can be deleted");
}

int cli_node_resume(const struct cli_options *options) {
    return change_standing(options, "resume", NODE_ACTIVE, "is active");
}

/* ---- waiting for the placer ----------------------------------------------------------------- */

/* Only the leader of the first range answers, and that may be on any host. */
static enum status ask_placer(struct talk *talk, struct slice *news) {
    const Cairn__NodeSummaries *all = NULL;
    char host[MEMBER_ADDRESS_MAX];
    uint16_t port;
    TRY(fetch_nodes(talk, &all));
    for (size_t i = 0; i < all->n_nodes; i++) {
        const Cairn__NodeSummary *node = all->nodes[i];
        struct cli_ask ask;
        if (!node->alive || address_parse(node->address, host, &port, NULL) != STATUS_OK) continue;
        cli_tell_node(&talk->rpc, host, port, METHOD_PLACER_RESTS, SLICE_EMPTY, ANSWER_TIMEOUT_NS,
                      &ask);
        enum status status = cli_ask_await(&ask, &talk->error);
        *news = arena_dup_slice(&talk->arena, buf_slice(&ask.reply));
        cli_asks_deinit(&ask, 1);
        if (status == STATUS_OK || status == STATUS_BUSY) return status;
    }
    return error_set(&talk->error, STATUS_UNAVAILABLE, "the placer is not running at the moment");
}

/* It has to say so twice in a row: a node that has only just joined may be missing in one round. */
static enum status await_rest(struct talk *talk) {
    struct env *env = talk->rpc.env;
    uint64_t deadline_ns = env_deadline_ns(env, talk->options->wait_s * NS_PER_S);
    struct slice news = SLICE_EMPTY;
    enum status status;
    int quiet_rounds = 0;
    do {
        status = ask_placer(talk, &news);
        quiet_rounds = status == STATUS_OK && news.len == 0 ? quiet_rounds + 1 : 0;
        if (quiet_rounds == 2) return STATUS_OK;
        if (status != STATUS_OK) news = slice_of_string(talk->error.message);
        if (news.len > 0) cli_progress_set("%.*s", (int)news.len, (const char *)news.data);
        cli_pause(env, POLL_INTERVAL_NS);
    } while (quiet_rounds > 0 || env_now_ns(env) < deadline_ns);
    struct error trouble = talk->error;
    if (status != STATUS_OK) news = slice_of_string(trouble.message);
    return error_set(&talk->error, STATUS_DEADLINE,
                     "rebalancing is not complete after %u s: %.*s; see cairn node list",
                     talk->options->wait_s, (int)news.len, (const char *)news.data);
}

int cli_cluster_wait(const struct cli_options *options) {
    struct talk talk;
    begin_talk(&talk, options);
    cli_progress_begin(talk.rpc.env, "waiting for rebalancing", NULL, NULL);
    enum status status = await_rest(&talk);
    cli_progress_end();
    if (status == STATUS_OK) puts("rebalancing is complete: all replicas are available");
    return end_talk(&talk, status);
}

/* ---- doing without a node for a moment ------------------------------------------------------ */

static enum status ask_id(struct talk *talk, uint16_t port, uint64_t *node_id, bool *is_gateway) {
    struct cli_ask ask;
    cli_ask_node(&talk->rpc, talk->options->host, port, METHOD_NODE_STATUS, &ask);
    enum status status = cli_ask_await(&ask, &talk->error);
    const NodeStatus *node =
        (NodeStatus *)rpc_unpack(&node_status__descriptor, buf_slice(&ask.reply), &talk->arena);
    *node_id = node ? node->node_id : 0;
    *is_gateway = node && node->gateway;
    cli_asks_deinit(&ask, 1);
    return status;
}

/* BUSY: the node cannot be spared now. Whether it has to be drained: not if it has been, and not if
 * nobody could take over. */
static enum status check_all_up(struct talk *talk, uint64_t node_id, bool *needs_drain) {
    const Cairn__NodeSummaries *all = NULL;
    bool is_active = false, has_heir = false;
    TRY(fetch_nodes(talk, &all));
    TRY(check_spare(talk, all, node_id));
    for (size_t i = 0; i < all->n_nodes; i++) {
        const Cairn__NodeSummary *node = all->nodes[i];
        if (node->node_id == node_id)
            is_active = node->standing == NODE_ACTIVE;
        else if (holds_replicas(node) && node->alive)
            has_heir = has_heir || (node->standing == NODE_ACTIVE && node->storage == STORAGE_OK);
    }
    *needs_drain = is_active && has_heir;
    if (!all->may_be_old && all->ranges_without_leader == 0) return STATUS_OK;
    return error_set(&talk->error, STATUS_BUSY, "some range has no leader: see cairn node list");
}

static enum status await_all_up(struct talk *talk, uint64_t node_id, bool *needs_drain) {
    struct env *env = talk->rpc.env;
    uint64_t deadline_ns = env_deadline_ns(env, talk->options->wait_s * NS_PER_S);
    enum status status;
    cli_progress_begin(env, "waiting for the other nodes", NULL, NULL);
    while ((status = check_all_up(talk, node_id, needs_drain)) != STATUS_OK &&
           env_now_ns(env) < deadline_ns) {
        cli_progress_set("%s", talk->error.message);
        cli_pause(env, POLL_INTERVAL_NS);
    }
    cli_progress_end();
    return status;
}

static enum status interrupt_node(struct talk *talk, uint16_t port, bool (*interrupt)(void *arg),
                                  void *arg) {
    uint64_t node_id;
    bool is_gateway, needs_drain = false;
    TRY(ask_id(talk, port, &node_id, &is_gateway));
    if (!is_gateway) TRY(await_all_up(talk, node_id, &needs_drain));
    unsigned node = port - talk->options->port + 1U;
    if (!cli_record_write(talk->options, node, ".restarting",
                          needs_drain ? CLI_RESTART_DRAINED : CLI_RESTART_BEGUN))
        return error_set(&talk->error, STATUS_IO, "node %" PRIu64 " was not restarted", node_id);
    if (needs_drain) {
        TRY(tell_wish(talk, node_id, NODE_DRAINING));
        TRY(await_wish(talk, node_id, NODE_DRAINING));
    }
    if (!interrupt(arg))
        return error_set(&talk->error, STATUS_UNAVAILABLE,
                         "node %" PRIu64 " is not back; cairn cluster start tries again", node_id);
    if (needs_drain) TRY(tell_wish(talk, node_id, NODE_ACTIVE));
    (void)cli_record_write(talk->options, node, ".restarting", CLI_RESTART_NONE);
    return STATUS_OK;
}

/* An operator may have resumed or removed the node since. */
static enum status resume_if_drained(struct talk *talk, uint64_t node_id) {
    const Cairn__NodeSummaries *all = NULL;
    TRY(fetch_nodes(talk, &all));
    const Cairn__NodeSummary *node = find_node(all, node_id);
    bool is_drained = all->may_be_old || (node != NULL && node->standing == NODE_DRAINING);
    return is_drained ? tell_wish(talk, node_id, NODE_ACTIVE) : STATUS_OK;
}

bool cli_node_resume_interrupted(const struct cli_options *options) {
    struct talk talk;
    enum status status = STATUS_OK;
    begin_talk(&talk, options);
    for (unsigned node = 1; status == STATUS_OK && node <= options->nodes; node++) {
        if (cli_process_pid(options, node) == 0) continue;
        if (cli_record_read(options, node, ".restarting") == CLI_RESTART_DRAINED)
            status = resume_if_drained(&talk, cli_process_id(options, node));
        if (status == STATUS_OK)
            (void)cli_record_write(options, node, ".restarting", CLI_RESTART_NONE);
    }
    return end_talk(&talk, status) == 0;
}

int cli_node_interrupt(const struct cli_options *options, uint16_t port,
                       bool (*interrupt)(void *arg), void *arg) {
    struct talk talk;
    begin_talk(&talk, options);
    return end_talk(&talk, interrupt_node(&talk, port, interrupt, arg));
}
