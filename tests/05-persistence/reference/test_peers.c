/* test_peers.c - Raft's messages as they come in from the network (peers.c). */
#include "harness.h"
#include "peers.h"
#include "port.h"
#include "raft_wire.h"
#include "replica_bench.h"

/* Node 1, which knows no address of another. */
struct node {
    struct replica_bench bench;
    struct rpc_context rpc;
    struct peers *peers;
    struct rpc_server *server;
    struct port *port;
    struct replica *replica;
};

static void on_leader(void *self, bool leads, uint64_t term) {
    (void)self, (void)leads, (void)term;
}

static const struct state_machine_ops machine_ops = {.on_leader = on_leader};

static void node_open(struct node *node) {
    struct port_options port = port_options_default();
    struct error error;
    node->peers = peers_new(&node->rpc, &(struct node_state){.node_id = 1});
    bench_open(&node->bench, (struct replica_set_options){.transport = &peers_transport_ops,
                                                          .transport_arg = node->peers});
    rpc_context_init(&node->rpc, node->bench.env, node->bench.metrics);
    node->server = rpc_server_new(&node->rpc);
    peers_attach(node->peers, node->bench.set, node->server);
    port.host = "127.0.0.1";
    port.port = 0;
    assert_ok(port_listen(node->bench.env, &port, &node->port, &error), &error);
    struct port_protocol protocol = rpc_server_protocol(node->server);
    port_add(node->port, &protocol);
    node->replica = bench_group(&node->bench, 1, 3, &machine_ops, NULL);
}

static void node_close(struct node *node) {
    port_free(node->port);
    rpc_server_free(node->server);
    bench_close(&node->bench);
    peers_free(node->peers);
}

static bool is_connected(void *client) { return rpc_client_connected(client); }
static bool is_in_term_5(void *replica) { return replica_raft_status(replica).term == 5; }

/* A node that has joined may lead before gossip has told everybody where it is. */
TEST("2", 0, a_leader_is_heard_before_its_address_is_known) {
    struct node node = {0};
    struct rpc_context leader;
    struct buf bytes = BUF_INIT;
    struct raft_message heartbeat = {
        .type = RAFT_MESSAGE_APPEND, .from = 2, .from_replica = 2, .to = 1, .term = 5};
    node_open(&node);
    rpc_context_init(&leader, node.bench.env, node.bench.metrics);
    leader.self.node_id = 2;
    struct rpc_client *client = rpc_client_new(&leader, "127.0.0.1", port_number(node.port), NULL);
    bench_until(&node.bench, is_connected, client);

    raft_wire_encode(1, &heartbeat, NULL, NULL, &bytes);
    assert_true(rpc_send(client, METHOD_RAFT_MESSAGE, buf_slice(&bytes)));
    bench_until(&node.bench, is_in_term_5, node.replica);

    buf_deinit(&bytes);
    rpc_client_free(client);
    node_close(&node);
}
