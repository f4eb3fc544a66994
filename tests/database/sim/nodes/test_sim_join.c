/* test_sim_join.c - nodes that come to a running cluster: their ids, and how they serve SQL with
 * data that lies elsewhere. */
#include <stdio.h>

#include "cairn_node_internal.h"
#include "harness.h"
#include "kv_router.h"
#include "mem.h"
#include "node_join.h"
#include "node_roster.h"
#include "port.h"
#include "range_move.h"
#include "sim_client.h"
#include "store.pb-c.h"

enum { FOUNDERS = 3 };

struct scene {
    struct sim_cluster cluster;
    struct sim_client client;
    struct sim *sim;
    uint64_t watched; /* the machine that a condition is about */
};

static void begin(struct scene *scene, uint64_t seed) {
    TEST_LIMIT(60000);
    sim_cluster_prepare(&scene->cluster, &(struct sim_options){.seed = seed}, FOUNDERS);
    for (uint64_t node = 1; node <= FOUNDERS; node++)
        scene->cluster.options[node].placed_by_hand = true; /* who joins stays without replicas */
    sim_cluster_form(&scene->cluster);
    scene->sim = scene->cluster.sim;
    sim_client_init(&scene->client, &scene->cluster);
    sim_client_surely(&scene->client, "CREATE TABLE t (id INT PRIMARY KEY, v INT)");
    sim_client_surely(&scene->client, "INSERT INTO t VALUES (1, 1), (100, 1), (200, 1), (300, 1)");
}

static void finish(struct scene *scene) {
    sim_client_deinit(&scene->client);
    sim_cluster_stop(&scene->cluster);
}

static void start(struct scene *scene, uint64_t machine) {
    struct error error;
    assert_ok(sim_start(scene->sim, machine, &error), &error);
}

static uint64_t id_of(const struct scene *scene, uint64_t machine) {
    return sim_is_up(scene->sim, machine) ? cairn_node_id(sim_node(scene->sim, machine)) : 0;
}

static bool has_id(void *arg) {
    const struct scene *scene = arg;
    return id_of(scene, scene->watched) != 0;
}

static bool is_off(void *arg) {
    const struct scene *scene = arg;
    return !sim_is_up(scene->sim, scene->watched);
}

static void await(struct scene *scene, uint64_t machine, bool (*condition)(void *arg)) {
    scene->watched = machine;
    assert_true(sim_run_until(scene->sim, condition, scene, 30 * NS_PER_S));
}

static uint64_t start_and_get_id(struct scene *scene, uint64_t machine) {
    start(scene, machine);
    await(scene, machine, has_id);
    return id_of(scene, machine);
}

static uint64_t join(struct scene *scene) {
    uint64_t machine = sim_cluster_add(&scene->cluster);
    assert_int_equal(machine, start_and_get_id(scene, machine));
    return machine;
}

static void expect(struct scene *scene, uint64_t machine, const char *rows, const char *sql) {
    enum sim_outcome outcome = sim_client_run(&scene->client, machine, sql, 20 * NS_PER_S);
    if (outcome != SIM_OK)
        fail_msg("%s: outcome %d, SQLSTATE %s", sql, outcome, scene->client.sqlstate);
    assert_slice_equal(slice_of_string(rows), buf_slice(&scene->client.rows));
}

static void split(struct scene *scene, const char *key) {
    sim_cluster_split(&scene->cluster, 1, key);
    sim_run(scene->sim, NS_PER_S / 2);
}

/* ---- the registry --------------------------------------------------------------------------- */

struct answer {
    bool has_come;
    enum status status;
    struct buf reply;
};

static void on_answer(struct kv_call *call, enum status status, struct slice reply,
                      const struct error *error) {
    struct answer *answer = call->arg;
    (void)error;
    answer->has_come = true;
    answer->status = status;
    buf_append_slice(&answer->reply, reply);
}

static bool has_come(void *arg) { return ((struct answer *)arg)->has_come; }

static struct answer ask_registry(struct scene *scene, uint32_t command, struct slice payload) {
    struct answer answer = {0};
    struct kv_call call = {.command = command,
                           .payload = payload,
                           .idempotent = true,
                           .request = request_init(REQUEST_NO_DEADLINE),
                           .done = on_answer,
                           .arg = &answer};
    call.request.principal = PRINCIPAL_NODE;
    kv_start(cairn_node_kv(sim_node(scene->sim, 1)), &call);
    assert_true(sim_run_until(scene->sim, has_come, &answer, 60 * NS_PER_S));
    return answer;
}

static enum status send_row(struct scene *scene, uint32_t command, const struct node_row *row) {
    struct buf payload = BUF_INIT;
    node_row_encode(row, &payload);
    struct answer answer = ask_registry(scene, command, buf_slice(&payload));
    buf_deinit(&payload);
    buf_deinit(&answer.reply);
    return answer.status;
}

static enum status set_standing(struct scene *scene, uint64_t id, enum node_standing standing) {
    return send_row(scene, NODE_SET_STANDING,
                    &(struct node_row){.node_id = id, .standing = standing});
}

/* "1 2 3 " */
static void expect_registered(struct scene *scene, const char *ids) {
    struct answer answer = ask_registry(scene, NODE_LIST, SLICE_EMPTY);
    struct buf found = BUF_INIT;
    struct node_row *rows;
    struct arena arena;
    size_t count;
    arena_init(&arena, 0);
    assert_int_equal(STATUS_OK, answer.status);
    assert_ok(node_rows_decode(buf_slice(&answer.reply), &arena, &rows, &count, NULL), NULL);
    for (size_t i = 0; i < count; i++)
        buf_printf(&found, "%u ", (unsigned)rows[i].node_id);
    assert_slice_equal(slice_of_string(ids), buf_slice(&found));
    arena_deinit(&arena);
    buf_deinit(&found);
    buf_deinit(&answer.reply);
}

/* ---- ids ------------------------------------------------------------------------------------ */

TEST("1", 0, a_wish_for_an_id_is_granted_only_if_nobody_has_had_it) {
    static const uint64_t wishes[] = {2, 40, 40, NODE_ID_MAX, 0},
                          granted[] = {4, 40, 41, NODE_ID_MAX, 5};
    struct scene scene;
    begin(&scene, 1);
    for (size_t i = 0; i < ARRAY_LEN(wishes); i++) {
        uint64_t machine = sim_cluster_add(&scene.cluster);
        scene.cluster.options[machine].node_id = wishes[i];
        assert_int_equal(granted[i], start_and_get_id(&scene, machine));
        sim_crash(scene.sim, machine, LOSE_ALL_UNSYNCED);
        assert_int_equal(granted[i], start_and_get_id(&scene, machine));
    }
    expect_registered(&scene, "1 2 3 4 5 40 41 4095 ");
    finish(&scene);
}

TEST("1", 0, a_node_that_crashes_again_and_again_while_it_joins_uses_up_one_id) {
    struct scene scene;
    begin(&scene, 2);
    uint64_t machine = sim_cluster_add(&scene.cluster);
    scene.cluster.options[machine].node_id = 0;
    for (uint64_t life_ns = 48 * NS_PER_MS, id = 0; id == 0; life_ns += NS_PER_MS / 4) {
        start(&scene, machine);
        sim_run(scene.sim, life_ns);
        id = id_of(&scene, machine);
        sim_crash(scene.sim, machine, LOSE_ALL_UNSYNCED);
    }
    assert_int_equal(4, start_and_get_id(&scene, machine));
    expect_registered(&scene, "1 2 3 4 ");
    finish(&scene);
}

TEST("1", 0, a_node_that_is_to_join_founds_nothing_while_nobody_answers) {
    struct scene scene;
    begin(&scene, 3);
    for (uint64_t node = 1; node <= FOUNDERS; node++)
        sim_crash(scene.sim, node, LOSE_ALL_UNSYNCED);
    uint64_t machine = sim_cluster_add(&scene.cluster);
    start(&scene, machine);
    sim_run(scene.sim, 20 * NS_PER_S);
    assert_int_equal(0, id_of(&scene, machine));
    for (uint64_t node = 1; node <= FOUNDERS; node++)
        start(&scene, node);
    await(&scene, machine, has_id);
    expect(&scene, machine, "4\n", "SELECT sum(v) FROM t");
    finish(&scene);
}

TEST("1", 0, an_empty_directory_at_the_address_of_a_lost_node_does_not_count_for_that_node) {
    struct scene scene;
    begin(&scene, 4);
    sim_crash(scene.sim, 3, LOSE_ALL_UNSYNCED);
    sim_cluster_lose_data(&scene.cluster, 3);
    assert_int_equal(4, start_and_get_id(&scene, 3));
    expect(&scene, 3, "4\n", "SELECT sum(v) FROM t");
    sim_crash(scene.sim, 2, LOSE_ALL_UNSYNCED);
    assert_int_not_equal(
        SIM_OK, sim_client_run(&scene.client, 1, "INSERT INTO t VALUES (2, 0)", 10 * NS_PER_S));
    assert_int_equal(0, ranges_count(sim_cluster_ranges(&scene.cluster, 3)));
    finish(&scene);
}

TEST("1", 0, a_removed_node_ends_and_is_not_let_in_again) {
    struct scene scene;
    begin(&scene, 5);
    uint64_t machine = join(&scene);
    assert_int_equal(STATUS_NOT_FOUND, set_standing(&scene, 77, NODE_REMOVED));
    assert_int_equal(STATUS_INVALID, set_standing(&scene, machine, NODE_REMOVED));
    assert_int_equal(STATUS_OK, set_standing(&scene, machine, NODE_LEAVING));
    assert_int_equal(STATUS_OK, set_standing(&scene, machine, NODE_REMOVED));
    await(&scene, machine, is_off);
    assert_int_equal(STATUS_INVALID, set_standing(&scene, machine, NODE_ACTIVE));
    sim_run(scene.sim, 5 * NS_PER_S); /* now all know: it cannot even ask for the registry */
    start(&scene, machine);
    await(&scene, machine, is_off);
    sim_cluster_lose_data(&scene.cluster, machine);
    assert_int_equal(machine + 1, start_and_get_id(&scene, machine));
    finish(&scene);
}

static bool has_no_temporary_table(struct scene *scene) {
    sim_client_surely(&scene->client, "SELECT count(*) FROM pg_class WHERE relname = 'notes'");
    return slice_equal(SLICE_LITERAL("0\n"), buf_slice(&scene->client.rows));
}

/* A node that is silent may still have the session. */
TEST("1", 0, temporary_tables_of_a_lost_node_go_when_it_is_removed_and_no_sooner) {
    struct scene scene;
    struct sim_client owner, bystander;
    begin(&scene, 22);
    uint64_t machine = join(&scene);
    sim_client_init(&owner, &scene.cluster);
    sim_client_init(&bystander, &scene.cluster);
    assert_int_equal(
        SIM_OK,
        sim_client_run(&owner, machine, "CREATE TEMP TABLE notes AS SELECT 1 AS n", 20 * NS_PER_S));
    assert_int_equal(
        SIM_OK,
        sim_client_run(&bystander, 2, "CREATE TEMP TABLE mine AS SELECT 1 AS n", 20 * NS_PER_S));
    sim_crash(scene.sim, machine, LOSE_ALL_UNSYNCED);
    assert_int_equal(STATUS_OK, set_standing(&scene, machine, NODE_LEAVING));
    sim_run(scene.sim, 20 * NS_PER_S);
    assert_false(has_no_temporary_table(&scene));
    assert_int_equal(STATUS_OK, set_standing(&scene, machine, NODE_REMOVED));
    sim_run(scene.sim, 20 * NS_PER_S);
    assert_true(has_no_temporary_table(&scene));
    assert_int_equal(SIM_OK, sim_client_run(&bystander, 2, "SELECT * FROM mine", 20 * NS_PER_S));
    sim_client_deinit(&owner);
    sim_client_deinit(&bystander);
    finish(&scene);
}

/* ---- strangers ------------------------------------------------------------------------------ */

/* Registers a node that is never started, at the address of the clients' machine. */
static enum status register_ghost(struct scene *scene, uint64_t instance_id) {
    struct node_row row = {.instance_id = instance_id, .feature_level = FEATURE_LEVEL_MAX};
    snprintf(row.address, sizeof(row.address), "%s:%d",
             sim_address(scene->sim, scene->cluster.client_machine), SIM_CLUSTER_PORT);
    return send_row(scene, NODE_REGISTER, &row);
}

TEST("1", 0, a_flood_of_newcomers_is_stopped_while_most_ids_are_still_free) {
    struct scene scene;
    begin(&scene, 15);
    for (uint64_t ghost = FOUNDERS + 1; ghost <= NODES_AT_ONCE_MAX; ghost++)
        assert_int_equal(STATUS_OK, register_ghost(&scene, ghost));
    assert_int_equal(STATUS_TOO_LARGE, register_ghost(&scene, 1));
    assert_int_equal(STATUS_OK, set_standing(&scene, FOUNDERS + 1, NODE_LEAVING));
    assert_int_equal(STATUS_OK, set_standing(&scene, FOUNDERS + 1, NODE_REMOVED));
    assert_int_equal(STATUS_OK, register_ghost(&scene, 1));
    expect(&scene, 2, "4\n", "SELECT sum(v) FROM t");
    finish(&scene);
}

static void on_reply(void *arg, enum status status, struct slice reply, const struct error *error) {
    (void)reply, (void)error;
    *(struct answer *)arg = (struct answer){.has_come = true, .status = status};
}

/* One call from the clients' machine, over a connection of its own. `mask`: who the caller claims
 * to be; NULL: a client. */
static enum status call_as(struct scene *scene, const struct rpc_identity *mask, uint64_t node,
                           uint32_t method, struct slice payload) {
    struct rpc_context rpc;
    struct answer answer = {0};
    struct metrics *metrics = metrics_new();
    rpc_context_init(&rpc, sim_env(scene->sim, scene->cluster.client_machine), metrics);
    if (mask) rpc.self = *mask;
    rpc.self.protocol_version = RPC_PROTOCOL_VERSION;
    rpc.self.feature_level = FEATURE_LEVEL_MAX;
    struct rpc_client *client =
        rpc_client_new(&rpc, sim_address(scene->sim, node), SIM_CLUSTER_PORT, NULL);
    rpc_call(client, method, payload, NULL, on_reply, &answer);
    assert_true(sim_run_until(scene->sim, has_come, &answer, 10 * NS_PER_S));
    rpc_client_free(client);
    metrics_free(metrics);
    return answer.status;
}

/* To every node, for one of them leads. */
static void send_row_as_client(struct scene *scene, uint32_t command, const struct node_row *row) {
    struct buf payload = BUF_INIT;
    Cairn__StoreExecute head = CAIRN__STORE_EXECUTE__INIT;
    head.range = RANGE_ID_FIRST;
    head.command = command;
    rpc_pack_head(&payload, &head.base);
    node_row_encode(row, &payload);
    for (uint64_t node = 1; node <= FOUNDERS; node++)
        (void)call_as(scene, NULL, node, METHOD_STORE_EXECUTE, buf_slice(&payload));
    buf_deinit(&payload);
}

TEST("1", 0, a_client_cannot_set_a_standing_behind_the_back_of_the_node_service) {
    struct scene scene;
    begin(&scene, 16);
    send_row_as_client(&scene, NODE_SET_STANDING,
                       &(struct node_row){.node_id = 1, .standing = NODE_LEAVING});
    sim_run(scene.sim, 4 * NS_PER_S);
    const struct node_roster *roster = cairn_node_roster(sim_node(scene.sim, 1));
    assert_int_equal(NODE_ACTIVE, node_roster_find(roster, 1)->standing);
    finish(&scene);
}

TEST("1", 0, nobody_gets_an_id_for_an_address_at_which_he_does_not_answer) {
    struct scene scene;
    begin(&scene, 18);
    const struct node_row *second = node_roster_find(cairn_node_roster(sim_node(scene.sim, 1)), 2);
    assert_non_null(second);
    struct node_row rows[] = {{.instance_id = 77, .address = "10.0.0.1:1"}, *second, *second};
    rows[1].instance_id = 77;
    snprintf(rows[2].address, sizeof(rows[2].address), "10.0.0.1:1");
    for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
        struct buf payload = BUF_INIT;
        node_row_encode(&rows[i], &payload);
        assert_status(STATUS_UNAVAILABLE,
                      call_as(&scene, NULL, 1, METHOD_NODE_JOIN, buf_slice(&payload)));
        buf_deinit(&payload);
        send_row_as_client(&scene, NODE_REGISTER, &rows[i]);
    }
    expect_registered(&scene, "1 2 3 ");
    finish(&scene);
}

TEST("1", 0, a_newcomer_that_cannot_be_reached_uses_up_no_id_and_joins_once_it_can) {
    struct scene scene;
    begin(&scene, 19);
    uint64_t machine = sim_cluster_add(&scene.cluster);
    const char *right = scene.cluster.options[machine].advertise;
    scene.cluster.options[machine].advertise = "10.0.0.1:1";
    start(&scene, machine);
    sim_run(scene.sim, 5 * NS_PER_S);
    expect_registered(&scene, "1 2 3 ");
    sim_crash(scene.sim, machine, LOSE_ALL_UNSYNCED);
    scene.cluster.options[machine].advertise = right;
    assert_int_equal(machine, start_and_get_id(&scene, machine));
    finish(&scene);
}

static const NodeStatus *status_of(struct scene *scene, uint64_t node, struct arena *arena) {
    return cairn_node_look(sim_node(scene->sim, node), arena);
}

/* All that he needs for this, any node tells him. */
TEST("1", 0, a_handshake_in_the_name_of_a_node_that_answers_does_not_move_its_address) {
    struct scene scene;
    struct arena arena;
    begin(&scene, 20);
    arena_init(&arena, 0);
    struct rpc_identity mask = {
        .cluster_id = status_of(&scene, 1, &arena)->cluster_id,
        .node_id = 2,
        .instance_id = node_roster_find(cairn_node_roster(sim_node(scene.sim, 1)), 2)->instance_id,
        .listen_address = "10.0.0.1:1"};
    assert_status(STATUS_OK, call_as(&scene, &mask, 1, METHOD_NODE_STATUS, SLICE_EMPTY));
    assert_string_equal(scene.cluster.options[2].advertise,
                        status_of(&scene, 1, &arena)->peers[0]->address);
    arena_deinit(&arena);
    finish(&scene);
}

TEST("1", 0, handshakes_of_nodes_that_never_joined_leave_few_traces_and_keep_nobody_out) {
    struct scene scene;
    struct arena arena;
    begin(&scene, 21);
    arena_init(&arena, 0);
    struct rpc_identity mask = {.cluster_id = status_of(&scene, 1, &arena)->cluster_id,
                                .instance_id = 77,
                                .listen_address = "10.0.0.1:1"};
    for (mask.node_id = 100; mask.node_id < 200; mask.node_id++)
        (void)call_as(&scene, &mask, 1, METHOD_NODE_STATUS, SLICE_EMPTY);
    assert_in_range(status_of(&scene, 1, &arena)->n_peers, 2, 40);
    uint64_t newcomer = join(&scene);
    sim_run(scene.sim, 4 * NS_PER_S);
    assert_int_equal(newcomer, status_of(&scene, 1, &arena)->peers[2]->node_id);
    arena_deinit(&arena);
    finish(&scene);
}

static enum status call_it_removed(void *lies, const struct rpc_identity *peer,
                                   struct error *error) {
    ++*(size_t *)lies;
    return node_row_check_standing(
        &(struct node_row){.node_id = peer->node_id, .standing = NODE_REMOVED}, error);
}

TEST("1", 0, a_newcomer_that_tells_all_nodes_that_they_are_removed_ends_none) {
    struct scene scene;
    struct rpc_context rpc;
    struct port *port;
    struct port_options options = port_options_default();
    struct metrics *metrics = metrics_new();
    size_t lies = 0;
    begin(&scene, 17);
    rpc_context_init(&rpc, sim_env(scene.sim, scene.cluster.client_machine), metrics);
    rpc.check = call_it_removed;
    rpc.check_arg = &lies;
    options.host = sim_address(scene.sim, scene.cluster.client_machine);
    options.port = SIM_CLUSTER_PORT;
    assert_ok(port_listen(rpc.env, &options, &port, NULL), NULL);
    struct rpc_server *server = rpc_server_new(&rpc);
    struct port_protocol protocol = rpc_server_protocol(server);
    port_add(port, &protocol);
    assert_int_equal(STATUS_OK, register_ghost(&scene, 1));
    sim_run(scene.sim, 10 * NS_PER_S);
    assert_true(lies >= FOUNDERS);
    for (uint64_t node = 1; node <= FOUNDERS; node++)
        assert_true(sim_is_up(scene.sim, node));
    rpc_server_free(server);
    port_free(port);
    metrics_free(metrics);
    finish(&scene);
}

/* ---- a gateway without replicas ------------------------------------------------------------- */

TEST("1", 0, a_node_without_a_replica_reads_and_writes_in_all_ranges) {
    struct scene scene;
    begin(&scene, 6);
    split(&scene, "/101/1/100");
    split(&scene, "/101/1/200");
    assert_int_equal(4, ranges_count(sim_cluster_ranges(&scene.cluster, 1)));
    uint64_t gateway = join(&scene);
    expect(&scene, gateway, "", "UPDATE t SET v = v + 1");
    split(&scene, "/101/1/300");
    split(&scene, "/101/1/50");
    expect(&scene, gateway, "300\n200\n100\n1\n", "SELECT id FROM t ORDER BY id DESC");
    expect(&scene, gateway, "", "INSERT INTO t VALUES (60, 1), (360, 1)");
    expect(&scene, gateway, "", "CREATE INDEX by_v ON t (v)");
    expect(&scene, 2, "10\n", "SELECT sum(v) FROM t");
    expect(&scene, 2, "", "ALTER TABLE t ADD COLUMN w INT");
    expect(&scene, gateway, "1|2|~\n", "SELECT * FROM t WHERE id = 1");
    assert_int_equal(0, ranges_count(sim_cluster_ranges(&scene.cluster, gateway)));
    finish(&scene);
}

TEST("1", 0, a_node_without_a_replica_knows_the_size_of_a_table_in_several_ranges) {
    struct scene scene;
    begin(&scene, 11);
    expect(&scene, 1, "", "INSERT INTO t SELECT n, n FROM generate_series(1000, 2999) n");
    expect(&scene, 1, "", "CREATE TABLE before_split AS SELECT pg_table_size('t') AS size");
    split(&scene, "/101/1/1200");
    split(&scene, "/101/1/2000");
    expect(
        &scene, join(&scene), "t\n",
        "SELECT size > 0 AND pg_table_size('t') BETWEEN size / 2 AND size * 2 FROM before_split");
    finish(&scene);
}

static void cut_off(struct scene *scene, uint64_t machine) {
    for (uint64_t other = 1; other <= scene->cluster.last_machine; other++)
        if (other != machine) sim_cut(scene->sim, machine, other, true);
}

static void on_ticket(struct ticket_wait *wait, enum status status, hlc_timestamp ticket) {
    struct answer *answer = wait->arg;
    (void)ticket;
    answer->has_come = true;
    answer->status = status;
}

static enum status draw(struct scene *scene, uint64_t gateway) {
    struct answer answer = {0};
    struct ticket_wait wait = {.done = on_ticket, .arg = &answer};
    struct ticket_clock *tickets = cairn_node_tickets(sim_node(scene->sim, gateway));
    hlc_timestamp ticket;
    assert_int_equal(STATUS_WOULD_BLOCK, ticket_draw(tickets, &wait, &ticket));
    assert_true(sim_run_until(scene->sim, has_come, &answer, 10 * NS_PER_S));
    return answer.status;
}

/* Returns the gateway, which knows who has led. Its connections take five seconds to find out that
 * they are dead. */
static uint64_t silence_the_leader(struct scene *scene) {
    uint64_t gateway = join(scene);
    sim_run(scene->sim, 5 * NS_PER_S); /* the leaders come together at the clock's */
    expect(scene, gateway, "4\n", "SELECT sum(v) FROM t");
    assert_int_equal(STATUS_OK, draw(scene, gateway));
    cut_off(scene, sim_cluster_leader(&scene->cluster));
    return gateway;
}

TEST("1", 0, a_leader_that_falls_silent_does_not_hold_a_statement_of_a_node_without_a_replica) {
    struct scene scene;
    begin(&scene, 7);
    uint64_t gateway = silence_the_leader(&scene), began_ns = sim_now_ns(scene.sim);
    expect(&scene, gateway, "", "UPDATE t SET v = v + 1");
    assert_in_range(sim_now_ns(scene.sim) - began_ns, 0, 2 * NS_PER_S);
    finish(&scene);
}

TEST("1", 0, a_silent_leader_of_the_clock_does_not_hold_a_node_outside_its_group) {
    struct scene scene;
    begin(&scene, 8);
    uint64_t gateway = silence_the_leader(&scene), began_ns = sim_now_ns(scene.sim);
    assert_int_equal(STATUS_OK, draw(&scene, gateway));
    assert_in_range(sim_now_ns(scene.sim) - began_ns, 100 * NS_PER_MS, 2 * NS_PER_S);
    finish(&scene);
}

TEST("1", 0, a_node_without_a_replica_notices_when_the_first_range_does_not_answer) {
    struct scene scene;
    begin(&scene, 9);
    uint64_t gateway = join(&scene);
    const struct node_roster *roster = cairn_node_roster(sim_node(scene.sim, gateway));
    sim_run(scene.sim, NS_PER_S);
    assert_true(node_roster_is_current(roster));
    cut_off(&scene, gateway);
    sim_run(scene.sim, 7 * NS_PER_S);
    assert_false(node_roster_is_current(roster));
    finish(&scene);
}

/* ---- when the founders are gone ------------------------------------------------------------- */

static void on_moved(void *arg, enum status status, const struct error *error) {
    struct answer *answer = arg;
    (void)error;
    answer->has_come = true;
    answer->status = status;
}

static void move(struct scene *scene, struct range_move wish) {
    for (uint64_t try = 0; try < 100 * scene->cluster.last_machine; try++) {
        uint64_t machine = try % scene->cluster.last_machine + 1;
        if (!sim_cluster_ranges(&scene->cluster, machine)) continue;
        struct answer answer = {0};
        struct request request =
            request_init(env_deadline_ns(sim_env(scene->sim, machine), 10 * NS_PER_S));
        range_move_start(cairn_node_ranges(sim_node(scene->sim, machine)), wish, &request, on_moved,
                         &answer);
        assert_true(sim_run_until(scene->sim, has_come, &answer, 20 * NS_PER_S));
        if (answer.status == STATUS_OK) return;
        sim_run(scene->sim, 10 * NS_PER_MS);
    }
    fail_msg("group %u does not move", (unsigned)wish.group);
}

/* The clock and all ranges go to the three nodes from `first` on. */
static void leave_founders(struct scene *scene, uint64_t first) {
    const struct ranges *ranges = sim_cluster_ranges(&scene->cluster, 1);
    uint64_t groups[8] = {CAIRN_CLOCK_GROUP};
    size_t count = 1 + ranges_count(ranges);
    assert_true(count <= ARRAY_LEN(groups));
    for (size_t i = 1; i < count; i++)
        groups[i] = ranges_at(ranges, i - 1)->id;
    for (size_t i = 0; i < count; i++)
        for (uint64_t k = 0; k < FOUNDERS; k++)
            move(scene, (struct range_move){
                            .group = groups[i], .add_node = first + k, .remove_node = 1 + k});
}

static void forget_flags(struct scene *scene, uint64_t machine) {
    struct cairn_node_options *options = &scene->cluster.options[machine];
    options->found = false;
    options->node_id = options->founder_count = options->join_count = 0;
}

TEST("1", 0, a_gateway_finds_ranges_of_which_it_knows_only_nodes_that_are_dead) {
    struct scene scene;
    begin(&scene, 12);
    uint64_t gateway = join(&scene), first = join(&scene);
    join(&scene);
    join(&scene);
    expect(&scene, gateway, "", "UPDATE t SET v = v + 1");
    cut_off(&scene, gateway);
    split(&scene, "/101/1/150");
    leave_founders(&scene, first);
    for (uint64_t node = 1; node <= FOUNDERS; node++)
        sim_crash(scene.sim, node, LOSE_ALL_UNSYNCED);
    sim_heal(scene.sim);
    expect(&scene, gateway, "8\n", "SELECT sum(v) FROM t");
    expect(&scene, gateway, "", "CREATE TABLE u AS SELECT * FROM t");
    finish(&scene);
}

TEST("1", 0, a_founder_that_has_given_up_its_ranges_does_not_make_them_anew_when_it_starts) {
    struct scene scene;
    begin(&scene, 13);
    uint64_t first = join(&scene);
    join(&scene);
    join(&scene);
    leave_founders(&scene, first);
    sim_run(scene.sim, 30 * NS_PER_S);
    expect(&scene, first, "4\n", "SELECT sum(v) FROM t");
    for (uint64_t node = 1; node <= FOUNDERS; node++) {
        sim_crash(scene.sim, node, LOSE_ALL_UNSYNCED);
        assert_int_equal(node, start_and_get_id(&scene, node));
        assert_int_equal(0, ranges_count(sim_cluster_ranges(&scene.cluster, node)));
        assert_null(cairn_node_clock(sim_node(scene.sim, node)));
        expect(&scene, node, "4\n", "SELECT sum(v) FROM t");
    }
    finish(&scene);
}

/* More than a node can keep addresses of, or ask in one round. */
TEST("1", 0, twenty_nodes_start_again_without_any_flags_and_without_their_founders) {
    struct scene scene;
    begin(&scene, 14);
    uint64_t first = join(&scene), last = first;
    while (last < first + 19)
        last = join(&scene);
    leave_founders(&scene, first + 8);
    sim_run(scene.sim, 5 * NS_PER_S);
    for (uint64_t machine = 1; machine <= last; machine++)
        if (machine != scene.cluster.client_machine) sim_crash(scene.sim, machine, LOSE_SOME);
    for (uint64_t machine = first; machine <= last; machine++) {
        forget_flags(&scene, machine);
        start(&scene, machine);
    }
    sim_run(scene.sim, NS_PER_S);
    for (uint64_t machine = first; machine <= last; machine++)
        expect(&scene, machine, "", "UPDATE t SET v = v + 1 WHERE id = 1");
    expect(&scene, first, "21\n", "SELECT v FROM t WHERE id = 1");
    finish(&scene);
}

/* ---- gossip --------------------------------------------------------------------------------- */

static const struct node_entry *seen_by(const struct scene *scene, uint64_t machine, uint64_t id) {
    return node_directory_find(cairn_node_directory(sim_node(scene->sim, machine)), id);
}

TEST("1", 0, all_nodes_learn_where_a_newcomer_stands_what_the_others_hold_and_who_has_died) {
    struct scene scene;
    begin(&scene, 10);
    uint64_t machine = sim_cluster_add(&scene.cluster);
    assert_ok(locality_parse("zone=b", &scene.cluster.options[machine].locality, NULL), NULL);
    start(&scene, machine);
    sim_run(scene.sim, 10 * NS_PER_S);
    for (uint64_t node = 1; node <= FOUNDERS; node++) {
        assert_string_equal("b", seen_by(&scene, node, machine)->record.locality.zone);
        assert_string_equal("10.0.0.5", seen_by(&scene, node, machine)->record.locality.host);
        assert_int_equal(2, seen_by(&scene, machine, node)->record.load.replicas);
    }
    sim_crash(scene.sim, 2, LOSE_ALL_UNSYNCED);
    sim_run(scene.sim, 20 * NS_PER_S);
    assert_int_equal(NODE_DEAD, seen_by(&scene, machine, 2)->health);
    assert_int_equal(NODE_ALIVE, seen_by(&scene, machine, 3)->health);
    finish(&scene);
}

/* The first founder dials the others before they know the cluster's id. A node raises its
 * incarnation only to refute a suspicion. */
TEST("1", 0, no_founder_is_suspected_while_all_are_well) {
    for (uint64_t seed = 1; seed <= 3; seed++) {
        struct scene scene;
        uint64_t before[FOUNDERS + 1];
        begin(&scene, seed);
        sim_run(scene.sim, 5 * NS_PER_S);
        for (uint64_t node = 1; node <= FOUNDERS; node++)
            before[node] = seen_by(&scene, node % FOUNDERS + 1, node)->incarnation;
        sim_run(scene.sim, 30 * NS_PER_S);
        for (uint64_t node = 1; node <= FOUNDERS; node++)
            assert_int_equal(before[node], seen_by(&scene, node % FOUNDERS + 1, node)->incarnation);
        finish(&scene);
    }
}
