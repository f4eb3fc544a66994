/* node_roster.c - see the header. */
#include "node_roster.h"

#include <assert.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "kv_ask.h"
#include "mem.h"
#include "node_registry.pb-c.h"

#define LOOK_INTERVAL_NS (500 * NS_PER_MS)
#define FETCH_INTERVAL_NS (3 * NS_PER_S)
#define FETCH_LIMIT_NS (3 * NS_PER_S)
enum { UNLISTED_MAX = 32 }; /* nodes that may have joined since the last fetch */

struct node_roster {
    struct node_roster_options options;
    struct env *env;
    struct node_row *rows;
    size_t row_count;
    /* rows of nodes that are not removed; before the first fetch, the most that there can be */
    size_t listed;
    bool is_current;
    uint64_t progress;
    struct cluster_settings settings;
    struct task_event refresh;
    struct co *level_recorder;
    struct buf payload, level_payload;
    struct gossip_listener listener;
};

const struct node_row *node_roster_rows(const struct node_roster *roster, size_t *count) {
    *count = roster->row_count;
    return roster->rows;
}

const struct node_row *node_roster_find(const struct node_roster *roster, uint64_t node_id) {
    for (size_t i = 0; i < roster->row_count; i++)
        if (roster->rows[i].node_id == node_id) return &roster->rows[i];
    return NULL;
}

bool node_roster_is_gateway(const struct node_roster *roster, uint64_t node_id) {
    const struct node_row *row = node_roster_find(roster, node_id);
    return row && row->gateway;
}

uint64_t node_roster_progress(const struct node_roster *roster) {
    return roster->is_current ? roster->progress : 0;
}

const struct cluster_settings *node_roster_settings(const struct node_roster *roster) {
    return &roster->settings;
}

void node_roster_refresh(struct node_roster *roster) { task_event_set(&roster->refresh); }

bool node_roster_is_current(const struct node_roster *roster) { return roster->is_current; }

/* ---- who connects --------------------------------------------------------------------------- */

/* Invariant 4. Who is left out here gets its address with its row. */
static void take_address(struct node_roster *roster, uint64_t node_id, const char *address) {
    struct peers *peers = roster->options.peers;
    if (peers_client(peers, node_id) || peers_count(peers) < roster->listed + UNLISTED_MAX)
        peers_set_address(peers, node_id, address);
}

/* 0: we cannot tell. */
static uint64_t instance_of(const struct node_roster *roster, uint64_t node_id) {
    const struct node_state *state = log_store_node(roster->options.log);
    const struct member *founder = node_state_member(state, node_id);
    const struct node_row *row = node_roster_find(roster, node_id);
    if (node_id == state->node_id) return state->instance_id;
    return founder ? founder->instance_id : row ? row->instance_id : 0;
}

/* EXISTS is what a node understands that is still forming a cluster (cluster.c). */
static enum status check_peer(void *arg, const struct rpc_identity *peer, struct error *error) {
    struct node_roster *roster = arg;
    if (peer->node_id == 0) return STATUS_OK;
    const struct node_row *row = node_roster_find(roster, peer->node_id);
    uint64_t instance_id = instance_of(roster, peer->node_id);
    if (instance_id != 0 && instance_id != peer->instance_id)
        return error_set(error, STATUS_EXISTS,
                         "node %" PRIu64 " joined with another data directory; if that is lost, "
                         "start this one with --join in place of --found: it gets a new id",
                         peer->node_id);
    if (instance_id == 0 && peer->cluster_id == 0)
        return error_set(error, STATUS_EXISTS,
                         "the cluster was founded without node %" PRIu64
                         ": start it with --join in place of --found",
                         peer->node_id);
    if (row) TRY(node_row_check_standing(row, error));
    TRY(feature_check_node(log_store_node(roster->options.log)->feature_level, peer->feature_level,
                           error));
    /* If it has moved before we have noticed that its old connection is dead, gossip will tell. */
    const struct rpc_client *client = peers_client(roster->options.peers, peer->node_id);
    if (!client || !rpc_client_connected(client))
        take_address(roster, peer->node_id, peer->listen_address);
    return STATUS_OK;
}

/* Why another node does not let us in, if it is for good; else NULL. */
static const struct error *find_refusal(const struct node_roster *roster) {
    struct peers *peers = roster->options.peers;
    for (size_t i = 0; i < peers_count(peers); i++) {
        const struct error *error = rpc_client_last_error(peers_client(peers, peers_at(peers, i)));
        if (error->status == STATUS_OUTDATED) return error;
    }
    return NULL;
}

/* ---- what gossip says ----------------------------------------------------------------------- */

static void on_gossip(void *arg, const struct node_entry *node, enum node_change change) {
    struct node_roster *roster = arg;
    if (change == NODE_JOINED || change == NODE_RETURNED || change == NODE_CHANGED)
        take_address(roster, node->record.id, node->record.address);
}

static void begin_to_gossip(struct node_roster *roster) {
    struct peers *peers = roster->options.peers;
    for (size_t i = 0; i < peers_count(peers); i++) {
        const struct rpc_client *client = peers_client(peers, peers_at(peers, i));
        gossip_seed(roster->options.gossip, peers_at(peers, i), rpc_client_address(client));
    }
    roster->listener = (struct gossip_listener){.on_change = on_gossip, .arg = roster};
    gossip_listen(roster->options.gossip, &roster->listener);
}

/* ---- addresses for the next start ----------------------------------------------------------- */

static void add_contact(struct peers *peers, uint64_t node_id, struct node_state *state) {
    if (state->contact_count == RAFT_MAX_VOTERS) return;
    struct member *contact = &state->contacts[state->contact_count++];
    *contact = (struct member){.node_id = node_id};
    snprintf(contact->address, sizeof(contact->address), "%s",
             rpc_client_address(peers_client(peers, node_id)));
}

/* Where there is no room for all, each node keeps the next living ones after its own id: so the
 * contacts of all nodes together form a ring, and nobody is forgotten by everybody. */
static void choose_contacts(struct peers *peers, struct node_state *state) {
    size_t count = peers_count(peers), first = 0;
    while (first < count && peers_at(peers, first) < state->node_id)
        first++;
    state->contact_count = 0;
    for (size_t i = 0; i < 2 * count; i++) {
        uint64_t node_id = peers_at(peers, (first + i) % count);
        bool is_preferred =
            count <= RAFT_MAX_VOTERS || rpc_client_connected(peers_client(peers, node_id));
        if (is_preferred == (i < count)) add_contact(peers, node_id, state);
    }
}

static bool same_contacts(const struct node_state *a, const struct node_state *b) {
    for (size_t i = 0; i < a->contact_count && i < b->contact_count; i++) {
        if (a->contacts[i].node_id != b->contacts[i].node_id ||
            strcmp(a->contacts[i].address, b->contacts[i].address) != 0)
            return false;
    }
    return a->contact_count == b->contact_count;
}

static void keep_contacts(void *arg) {
    const struct node_roster *roster = arg;
    struct log_store *log = roster->options.log;
    struct node_state state = *log_store_node(log);
    choose_contacts(roster->options.peers, &state);
    if (!same_contacts(&state, log_store_node(log)) && log_store_writable(log) == STATUS_OK)
        log_store_set_node(log, &state);
}

/* ---- the registry --------------------------------------------------------------------------- */

/* A deposed leader may answer with rows that are older than ours. */
static bool is_older(const struct node_roster *roster, const struct node_row *rows, size_t count) {
    for (size_t i = 0; i < roster->row_count && count == roster->row_count; i++)
        if (roster->rows[i].standing == NODE_REMOVED && rows[i].standing != NODE_REMOVED)
            return true;
    return count < roster->row_count;
}

static void follow_row(struct node_roster *roster, const struct node_row *row) {
    struct peers *peers = roster->options.peers;
    if (row->standing == NODE_REMOVED) {
        peers_dismiss(peers, row->node_id);
        gossip_forget(roster->options.gossip, row->node_id);
        return;
    }
    roster->listed++;
    if (!peers_client(peers, row->node_id)) peers_set_address(peers, row->node_id, row->address);
    gossip_seed(roster->options.gossip, row->node_id, row->address);
}

/* Both lists ascend, and the new one has every row of the old one. */
static void tell_of_removals(const struct node_roster *roster, const struct node_row *rows,
                             size_t count) {
    for (size_t i = 0, known = 0; i < count; i++) {
        bool is_known = known < roster->row_count && roster->rows[known].node_id == rows[i].node_id;
        bool was_removed = is_known && roster->rows[known].standing == NODE_REMOVED;
        known += is_known;
        if (rows[i].standing == NODE_REMOVED && !was_removed)
            roster->options.on_removed(roster->options.arg, rows[i].node_id);
    }
}

/* If the log is not writable now, the next fetch brings the level again. */
static void follow_level(struct node_roster *roster, uint32_t level) {
    struct log_store *log = roster->options.log;
    struct error error;
    if (level <= log_store_node(log)->feature_level) return;
    if (feature_check_node(level, roster->options.rpc->self.feature_level, &error) != STATUS_OK) {
        env_fatal(roster->env, "%s", error.message);
    } else if (log_store_writable(log) == STATUS_OK) {
        log_store_activate_level(log, level);
        log_info(env_log(roster->env), "cluster", "feature level %" PRIu32 " is active", level);
    }
}

static void follow_settings(struct node_roster *roster, struct cluster_settings settings) {
    if (settings.version > roster->settings.version) roster->settings = settings;
    if (roster->options.on_settings)
        roster->options.on_settings(roster->options.arg, &roster->settings);
}

static enum status ask_registry(const struct node_roster *roster, uint32_t command,
                                const struct buf *payload, struct buf *reply) {
    struct request request = request_init(env_deadline_ns(roster->env, FETCH_LIMIT_NS));
    return kv_ask(roster->options.kv, command, SLICE_EMPTY, buf_slice(payload), request, reply,
                  NULL);
}

/* The next fetch shows whether it has worked. */
static void send_own_level(void *arg) {
    const struct node_roster *roster = arg;
    (void)ask_registry(roster, NODE_SET_LEVEL, &roster->level_payload, NULL);
}

/* A node that has raised its directory (feature_level.h) is ahead of the registry. Every node that
 * can talk to it supports that level, so none has to prepare. */
static void record_own_level(struct node_roster *roster, uint32_t recorded, struct arena *arena) {
    Cairn__NodeSetLevel request = CAIRN__NODE_SET_LEVEL__INIT;
    request.feature_level = log_store_node(roster->options.log)->feature_level;
    if (recorded >= request.feature_level || roster->level_recorder) return;
    request.prepared = ARENA_ARRAY(arena, uint64_t, roster->row_count);
    for (size_t i = 0; i < roster->row_count; i++)
        request.prepared[request.n_prepared++] = roster->rows[i].node_id;
    buf_clear(&roster->level_payload);
    rpc_pack(&roster->level_payload, &request.base);
    task_start(roster->options.tasks, send_own_level, roster, &roster->level_recorder);
}

static void take_rows(struct node_roster *roster, struct slice reply) {
    struct node_row *rows;
    size_t count;
    struct arena arena;
    arena_init(&arena, 0);
    if (node_rows_decode(reply, &arena, &rows, &count, NULL) == STATUS_OK &&
        !is_older(roster, rows, count)) {
        tell_of_removals(roster, rows, count);
        mem_free(roster->rows);
        roster->rows = mem_dup(rows, count * sizeof(*rows));
        roster->row_count = count;
        roster->listed = 0;
        for (size_t i = 0; i < count; i++)
            follow_row(roster, &rows[i]);
        uint32_t level = node_rows_level(reply, &arena);
        follow_level(roster, level);
        record_own_level(roster, level, &arena);
        follow_settings(roster, node_rows_settings(reply, &arena));
        roster->progress = node_rows_progress(reply, &arena);
    }
    arena_deinit(&arena);
}

/* Whoever listens at a registered address can refuse us. That counts only while the registry cannot
 * be asked, as is the case for a node that all others refuse. */
static void end_if_removed(const struct node_roster *roster) {
    const struct node_row *own = node_roster_find(roster, roster->options.rpc->self.node_id);
    const struct error *refusal = roster->is_current ? NULL : find_refusal(roster);
    struct error error;
    if (!refusal && own && node_row_check_standing(own, &error) != STATUS_OK) refusal = &error;
    if (refusal && roster->options.on_expelled)
        roster->options.on_expelled(roster->options.on_expelled_arg, refusal);
    else if (refusal)
        env_fatal(roster->env, "%s", refusal->message);
}

static void follow_registry(void *arg) {
    struct node_roster *roster = arg;
    struct buf reply = BUF_INIT;
    keep_contacts(roster);
    for (;;) {
        enum status status = ask_registry(roster, NODE_LIST, &roster->payload, &reply);
        if (co_cancelled(co_self())) break;
        roster->is_current = status == STATUS_OK;
        if (roster->is_current) take_rows(roster, buf_slice(&reply));
        roster->refresh.is_set = false; /* a request during a fetch causes no second one */
        if (status != STATUS_CANCELLED) end_if_removed(roster);
        uint64_t pause_ns = roster->is_current ? FETCH_INTERVAL_NS : LOOK_INTERVAL_NS;
        uint64_t deadline_ns = env_deadline_ns(roster->env, pause_ns);
        if (task_event_wait(&roster->refresh, roster->env, deadline_ns) == STATUS_CANCELLED) break;
    }
    buf_deinit(&reply);
}

/* ---- life ----------------------------------------------------------------------------------- */

struct node_roster *node_roster_new(const struct node_roster_options *options) {
    struct node_roster *roster = MEM_NEW(struct node_roster);
    Cairn__NodeList list = CAIRN__NODE_LIST__INIT;
    roster->options = *options;
    roster->env = options->rpc->env;
    roster->settings = cluster_settings_default();
    roster->listed = NODES_AT_ONCE_MAX;
    list.may_be_old = true;
    list.watched_end = rpc_bytes(options->watched_end);
    rpc_pack(&roster->payload, &list.base);
    options->rpc->check = check_peer;
    options->rpc->check_arg = roster;
    begin_to_gossip(roster);
    task_start(options->tasks, follow_registry, roster, NULL);
    task_every(options->tasks, LOOK_INTERVAL_NS, keep_contacts, roster);
    return roster;
}

void node_roster_free(struct node_roster *roster) {
    if (!roster) return;
    assert(tasks_have_stopped(roster->options.tasks));
    roster->options.rpc->check = NULL;
    gossip_unlisten(roster->options.gossip, &roster->listener);
    buf_deinit(&roster->payload);
    buf_deinit(&roster->level_payload);
    mem_free(roster->rows);
    mem_free(roster);
}
