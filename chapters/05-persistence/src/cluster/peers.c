/* peers.c - Raft's transport over rpc.h. */
#include "peers.h"

#include <inttypes.h>
#include <string.h>

#include "group_map.h"
#include "mem.h"
#include "raft_message.pb-c.h"
#include "replica_sleep.h"

#define CHUNK_TIMEOUT_NS (30 * NS_PER_S)
enum { PEERS_MAX = 4096 }; /* of further ones no address is taken */

enum peer_state {
    PEER_UNPLACED, /* Raft has named it, and nobody has said where it is */
    PEER_PLACED,
    PEER_DISMISSED
};

struct peer {
    struct peers *peers;
    uint64_t node_id;
    enum peer_state state;
    struct rpc_client *client, *data_client;
};

struct peers {
    struct rpc_context *rpc;
    struct replica_set *set;
    uint64_t self;
    struct group_map by_id;
    struct peer **all;
    size_t count, capacity;
    uint64_t *placed; /* ids, ascending */
    size_t placed_count, placed_capacity;
};

/* Whatever broke the control connection may have left the data connection dead without its knowing,
 * so each new control connection gets a new one. */
static void connect_data(struct peer *peer) {
    char host[MEMBER_ADDRESS_MAX];
    uint16_t port;
    if (address_parse(rpc_client_address(peer->client), host, &port, NULL) == STATUS_OK)
        rpc_client_reconnect(peer->data_client, host, port);
}

/* The data connection may outlive the other one and deliver its last replies. Once both are lost,
 * only the control connection is dialled. */
static void stop_dialling_data(struct peer *peer) {
    if (!rpc_client_connected(peer->client) && !rpc_client_connected(peer->data_client))
        rpc_client_move(peer->data_client, NULL, 0);
}

static void on_data_state(void *arg, struct rpc_client *client, const struct rpc_identity *identity,
                          const struct error *reason) {
    struct peer *peer = arg;
    if (identity != NULL) return;
    log_debug(env_log(peer->peers->rpc->env), "peers",
              "data connection ended peer=%" PRIu64 " at %s: %s", peer->node_id,
              rpc_client_address(client), reason->message);
    stop_dialling_data(peer);
}

static void on_state(void *arg, struct rpc_client *client, const struct rpc_identity *identity,
                     const struct error *reason) {
    struct peer *peer = arg;
    if (identity != NULL) {
        log_info(env_log(peer->peers->rpc->env), "peers",
                 "connected to node %" PRIu64 " peer=%" PRIu64 " address=%s", peer->node_id,
                 peer->node_id, rpc_client_address(client));
        connect_data(peer);
    } else {
        log_warn(env_log(peer->peers->rpc->env), "peers",
                 "lost the connection to node %" PRIu64 " peer=%" PRIu64
                 " address=%s reason=\"%s\"",
                 peer->node_id, peer->node_id, rpc_client_address(client), reason->message);
        stop_dialling_data(peer);
    }
    if (peer->peers->set != NULL)
        replica_set_peer_connected(peer->peers->set, peer->node_id, identity != NULL);
}

static struct peer *add_peer(struct peers *peers, uint64_t node_id, const char *host,
                             uint16_t port) {
    struct peer *peer = MEM_NEW(struct peer);
    struct rpc_client_options options = rpc_client_options_default();
    options.node_id = node_id;
    options.on_state = on_state;
    options.on_state_arg = peer;
    *peer = (struct peer){.peers = peers,
                          .node_id = node_id,
                          .client = rpc_client_new(peers->rpc, host, port, &options)};
    options.traffic = TRAFFIC_DATA;
    options.on_state = on_data_state;
    peer->data_client = rpc_client_new(peers->rpc, NULL, 0, &options);
    MEM_GROW(peers->all, peers->count, peers->capacity);
    peers->all[peers->count++] = peer;
    group_map_add(&peers->by_id, node_id, peer);
    return peer;
}

static struct peer *find_or_add_peer(struct peers *peers, uint64_t node_id) {
    struct peer *peer = group_map_find(&peers->by_id, node_id);
    return peer ? peer : add_peer(peers, node_id, NULL, 0);
}

static void list_as_placed(struct peers *peers, uint64_t node_id) {
    MEM_GROW(peers->placed, peers->placed_count, peers->placed_capacity);
    size_t at = peers->placed_count++;
    for (; at > 0 && peers->placed[at - 1] > node_id; at--)
        peers->placed[at] = peers->placed[at - 1];
    peers->placed[at] = node_id;
}

void peers_set_address(struct peers *peers, uint64_t node_id, const char *address) {
    char host[MEMBER_ADDRESS_MAX];
    uint16_t port;
    if (node_id == 0 || node_id == peers->self) return;
    if (address_parse(address, host, &port, NULL) != STATUS_OK) return;
    struct peer *peer = group_map_find(&peers->by_id, node_id);
    if (!peer) {
        if (peers->count >= PEERS_MAX) return;
        peer = add_peer(peers, node_id, host, port);
    } else if (peer->state == PEER_DISMISSED) {
        return;
    } else if (strcmp(rpc_client_address(peer->client), address) != 0) {
        log_info(env_log(peers->rpc->env), "peers",
                 "peer address changed peer=%" PRIu64 " address=%s", node_id, address);
        rpc_client_move(peer->client, host, port);
    }
    if (peer->state == PEER_UNPLACED) list_as_placed(peers, node_id);
    peer->state = PEER_PLACED;
}

void peers_dismiss(struct peers *peers, uint64_t node_id) {
    if (node_id == peers->self) return;
    struct peer *peer = find_or_add_peer(peers, node_id);
    if (peer->state == PEER_DISMISSED) return;
    peer->state = PEER_DISMISSED;
    rpc_client_move(peer->client, NULL, 0);
    rpc_client_move(peer->data_client, NULL, 0);
    size_t kept = 0;
    for (size_t i = 0; i < peers->placed_count; i++)
        if (peers->placed[i] != node_id) peers->placed[kept++] = peers->placed[i];
    peers->placed_count = kept;
}

struct peers *peers_new(struct rpc_context *rpc, const struct node_state *state) {
    struct peers *peers = MEM_NEW(struct peers);
    peers->rpc = rpc;
    peers->self = state->node_id;
    const struct member *nodes = state->contact_count > 0 ? state->contacts : state->members;
    size_t count = state->contact_count > 0 ? state->contact_count : state->member_count;
    for (size_t i = 0; i < count; i++)
        peers_set_address(peers, nodes[i].node_id, nodes[i].address);
    return peers;
}

void peers_free(struct peers *peers) {
    if (peers == NULL) return;
    peers->set = NULL;
    for (size_t i = 0; i < peers->count; i++) {
        struct rpc_client *data_client = peers->all[i]->data_client;
        peers->all[i]->data_client = NULL; /* the callbacks of its calls may ask for it */
        rpc_client_free(data_client);
    }
    for (size_t i = 0; i < peers->count; i++)
        rpc_client_free(peers->all[i]->client);
    for (size_t i = 0; i < peers->count; i++)
        mem_free(peers->all[i]);
    group_map_deinit(&peers->by_id);
    mem_free(peers->all);
    mem_free(peers->placed);
    mem_free(peers);
}

struct rpc_client *peers_client(struct peers *peers, uint64_t node_id) {
    const struct peer *peer = group_map_find(&peers->by_id, node_id);
    return peer && peer->state != PEER_UNPLACED ? peer->client : NULL;
}

static struct rpc_client *client_for_data(const struct peer *peer) {
    bool is_up = peer->data_client && rpc_client_connected(peer->data_client) &&
                 rpc_client_connected(peer->client);
    return is_up ? peer->data_client : peer->client;
}

struct rpc_client *peers_data_client(struct peers *peers, uint64_t node_id) {
    const struct peer *peer = group_map_find(&peers->by_id, node_id);
    return peer && peer->state != PEER_UNPLACED ? client_for_data(peer) : NULL;
}

bool peers_hears(const struct peers *peers, uint64_t node_id) {
    const struct peer *peer = group_map_find(&peers->by_id, node_id);
    if (!peer || !rpc_client_connected(peer->client)) return false;
    uint64_t silence_ns = env_now_ns(peers->rpc->env) - rpc_client_heard_ns(peer->client);
    return silence_ns < RAFT_ELECTION_TIMEOUT_NS ||
           (peers->set != NULL && replica_set_hears(peers->set, node_id));
}

size_t peers_count(const struct peers *peers) { return peers->placed_count; }

uint64_t peers_at(const struct peers *peers, size_t i) { return peers->placed[i]; }

uint64_t peers_in_turn(const struct peers *peers, size_t turn) {
    return peers->placed_count > 0 ? peers->placed[turn % peers->placed_count] : 0;
}

/* ---- out ------------------------------------------------------------------------------------- */

static bool send(void *self, uint64_t to, struct slice message) {
    struct rpc_client *client = peers_client(self, to);
    return client != NULL && rpc_send(client, METHOD_RAFT_MESSAGE, message);
}

struct chunk_call {
    struct env *env;
    uint64_t to;
    void (*done)(void *arg, enum status status);
    void *arg;
};

static void on_chunk_reply(void *arg, enum status status, struct slice reply,
                           const struct error *error) {
    struct chunk_call call = *(struct chunk_call *)arg;
    (void)reply;
    mem_free(arg);
    /* The replica gets to know only the status, and this one has many causes. */
    if (status == STATUS_INVALID)
        log_warn(env_log(call.env), "peers", "snapshot refused peer=%" PRIu64 " reason=\"%s\"",
                 call.to, error->message);
    call.done(call.arg, status);
}

static void send_chunk(void *self, uint64_t to, struct slice chunk,
                       void (*done)(void *arg, enum status status), void *arg) {
    struct peers *peers = self;
    struct chunk_call *call = MEM_NEW(struct chunk_call);
    *call = (struct chunk_call){.env = peers->rpc->env, .to = to, .done = done, .arg = arg};
    struct request request = request_init(env_now_ns(peers->rpc->env) + CHUNK_TIMEOUT_NS);
    rpc_call(client_for_data(find_or_add_peer(peers, to)), METHOD_SNAPSHOT_CHUNK, chunk, &request,
             on_chunk_reply, call);
}

const struct raft_transport_ops peers_transport_ops = {.send = send, .send_chunk = send_chunk};

/* ---- in -------------------------------------------------------------------------------------- */

/* Answers go by our own connection. After a long absence of the sender we seldom dial it, and until
 * we do it can neither catch up nor be asked for a vote. */
void peers_receive(struct peers *peers, const struct rpc_identity *from, struct slice payload) {
    if (from->node_id == 0 || peers->set == NULL) return;
    struct rpc_client *way_back = peers_client(peers, from->node_id);
    if (way_back) rpc_client_hurry(way_back);
    replica_set_receive(peers->set, from->node_id, payload);
}

static void on_raft_message(void *arg, const struct rpc_identity *from, struct slice payload) {
    peers_receive(arg, from, payload);
}

static void on_chunk(void *arg, struct rpc_call *call, struct slice payload) {
    struct peers *peers = arg;
    SnapshotChunkReply reply = SNAPSHOT_CHUNK_REPLY__INIT;
    struct error error;
    uint64_t from = rpc_call_peer(call)->node_id;
    if (replica_set_receive_chunk(peers->set, from, payload, &reply.next_sequence, &error) ==
        STATUS_OK) {
        rpc_reply_message(call, &reply.base);
    } else {
        rpc_reply_error(call, &error);
    }
}

void peers_attach(struct peers *peers, struct replica_set *set, struct rpc_server *server) {
    peers->set = set;
    struct rpc_method message = {.id = METHOD_RAFT_MESSAGE,
                                 .name = "raft message",
                                 .on_message = on_raft_message,
                                 .arg = peers};
    struct rpc_method chunk = {
        .id = METHOD_SNAPSHOT_CHUNK, .name = "snapshot chunk", .on_call = on_chunk, .arg = peers};
    rpc_server_register(server, &message);
    rpc_server_register(server, &chunk);
}
