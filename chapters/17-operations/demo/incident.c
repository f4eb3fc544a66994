/* incident.c - SQL over one Raft group in the simulator, and the workload of incident.h. */
#include "incident.h"

#include <stdio.h>
#include <stdlib.h>
#include <utlist.h>

#include "env_sim.h"
#include "group_node.h"
#include "kv_router.h"
#include "leader_commands.h"
#include "leader_draw.h"
#include "mem.h"
#include "peers.h"
#include "sql_digest.h"
#include "sql_session.h"
#include "store_traffic.h"

#define LOCK_HELD_NS (400 * NS_PER_MS)
enum { LOCK_EVERY = 50 /* statements */ };

struct sql_member {
    char address[MEMBER_ADDRESS_MAX];
    struct group_node_options options;
    const struct group_node_parts *parts;
    struct mvcc_store mvcc;
    struct leader_commands commands;
    struct leader_draws draws;
    struct kv *router;
    struct txn_manager *txns;
    struct tasks *tasks;
    struct sql_server *sql;
    struct tracer tracer;
};

/* A group_machine's functions take no argument of ours, so one incident runs at a time. */
static struct {
    struct sim *sim;
    struct sql_member members[INCIDENT_NODES], *gateway;
    const char *addresses[INCIDENT_NODES];
    enum incident_fault fault;
    double sample_rate;
    struct incident *out;
} world;

static void require(bool condition, const char *message) {
    if (condition) return;
    fprintf(stderr, "the simulated cluster failed: %s\n", message);
    exit(1);
}

static struct sql_member *member_of(const struct store *store) {
    struct sql_member *member = world.members;
    while (member->mvcc.store != store)
        member++;
    return member;
}

static void collect_span(struct tracer *tracer, struct trace_span *span) {
    (void)tracer;
    uint64_t duration_ns = span->end_ns - span->start_ns;
    span->end_ns = sim_now_ns(world.sim);
    span->start_ns = span->end_ns - duration_ns;
    LL_PREPEND(world.out->spans, span);
}

static void *open_store(const struct group_node_parts *parts) {
    struct sql_member *member = &world.members[parts->node_id - 1];
    struct store_options options = {.env = parts->env,
                                    .engine = parts->engine,
                                    .tickets = ticket_local_new(parts->env),
                                    .has_clock_alone = true,
                                    .metrics = parts->metrics};
    member->parts = parts;
    mvcc_store_init(&member->mvcc, &options, 0);
    member->mvcc.digester = &sql_digester;
    leader_commands_register(&member->commands, &member->mvcc, parts->metrics);
    leader_draws_register(&member->draws, member->mvcc.store);
    member->tracer.on_span = collect_span;
    tracer_install(parts->env, &member->tracer);
    return member->mvcc.store;
}

static struct rpc_client *client_of(void *peers, uint64_t id) { return peers_client(peers, id); }

static enum status serve_sql(void *store, const struct group_node_parts *parts,
                             struct replicator *replicator, struct error *error) {
    static const uint64_t ids[INCIDENT_NODES] = {1, 2, 3};
    struct sql_member *member = member_of(store);
    TRY(store_attach(store, replicator, error));
    kv_server_register(parts->server, store);
    struct kv_router_options router = {.env = parts->env,
                                       .metrics = parts->metrics,
                                       .node_id = parts->node_id,
                                       .store = store,
                                       .members = ids,
                                       .member_count = INCIDENT_NODES,
                                       .client = client_of,
                                       .client_arg = parts->peers};
    member->router = kv_router_new(&router);
    struct txn_manager_options txns = {.kv = member->router,
                                       .env = parts->env,
                                       .tickets = store_tickets(store),
                                       .metrics = parts->metrics};
    member->txns = txn_manager_new(&txns);
    member->tasks = tasks_new(parts->env);
    struct sql_server_options sql = {.env = parts->env,
                                     .txns = member->txns,
                                     .engine = parts->engine,
                                     .tickets = store_tickets(store),
                                     .metrics = parts->metrics,
                                     .applied_entries = store_applied_entries(parts->metrics),
                                     .node_id = parts->node_id,
                                     .tasks = member->tasks};
    member->sql = sql_server_new(&sql);
    return STATUS_OK;
}

static void stop_sql(void *store) {
    const struct sql_member *member = member_of(store);
    tracer_remove(member->parts->env);
    store_close(store);
    tasks_stop(member->tasks);
    sql_server_free(member->sql);
    tasks_free(member->tasks);
    txn_manager_free(member->txns);
    kv_router_free(member->router);
}

static void close_store(void *store) {
    struct ticket_clock *tickets = store_tickets(store);
    leader_draws_forget(&member_of(store)->draws);
    mvcc_store_deinit(&member_of(store)->mvcc);
    ticket_local_free(tickets);
}

static void *start_node(struct env *env, const void *options, struct error *error) {
    struct group_node *node;
    return group_node_start(env, options, &node, error) == STATUS_OK ? node : NULL;
}

static void stop_node(void *node) { group_node_stop(node); }

static void start_cluster(void) {
    static const struct node_ops ops = {start_node, stop_node, stop_node};
    static const struct group_machine machine = {.ops = &store_state_machine,
                                                 .open = open_store,
                                                 .serve = serve_sql,
                                                 .stop = stop_sql,
                                                 .close = close_store};
    struct error error;
    struct sim_options options = {.seed = 1};
    options.latency_min_ns = options.latency_max_ns = NS_PER_MS;
    options.sync_min_ns = options.sync_max_ns =
        (world.fault == INCIDENT_SLOW_DISKS ? 45 : 5) * NS_PER_MS;
    world.sim = sim_new(&options);
    for (size_t i = 0; i < INCIDENT_NODES; i++) {
        struct sql_member *member = &world.members[i];
        uint64_t id = sim_add(world.sim, &ops, &member->options);
        (void)snprintf(member->address, sizeof member->address, "%s:9171",
                       sim_address(world.sim, id));
        world.addresses[i] = member->address;
        member->options = (struct group_node_options){.node_id = id,
                                                      .address = member->address,
                                                      .data = "data",
                                                      .engine = "mem",
                                                      .join = world.addresses,
                                                      .join_count = INCIDENT_NODES,
                                                      .log_segment_bytes = 1U << 20,
                                                      .machine = &machine};
    }
    for (uint64_t id = 1; id <= INCIDENT_NODES; id++)
        require(sim_start(world.sim, id, &error) == STATUS_OK, error.message);
    sim_run(world.sim, 10 * NS_PER_S);
}

static void choose_gateway(void) {
    uint64_t leader;
    uint64_t gateway = store_leads(world.members[0].mvcc.store, &leader) ? 2 : 1;
    world.gateway = &world.members[gateway - 1];
    require(world.gateway->sql != NULL, "it has not formed");
    prng_seed(&world.gateway->tracer.prng, 1); /* the same sample, whichever node it is */
    for (uint64_t id = 1; id <= INCIDENT_NODES; id++)
        if (id != gateway && world.fault == INCIDENT_DISTANT_GATEWAY)
            sim_set_delay(world.sim, gateway, id, 10 * NS_PER_MS);
}

static enum status ignore_tag(void *arg, const char *tag) {
    (void)arg, (void)tag;
    return STATUS_OK;
}

static struct sql_session *open_session(void) {
    static const struct sql_sink_ops sink = {.tag = ignore_tag};
    return sql_session_new(world.gateway->sql, "cairn", "cairn", &sink, NULL);
}

static void run_sql(struct sql_session *session, const char *text) {
    struct sql_error error;
    require(sql_session_run(session, slice_of_string(text), &error) == STATUS_OK, error.message);
}

static void close_session(void *session) { sql_session_free(session); }

/* Another client locks the row, and disconnects when the timer fires. */
static void hold_lock(struct env_timer *timer) {
    struct env *env = world.gateway->parts->env;
    struct sql_session *session = open_session();
    run_sql(session, "BEGIN; UPDATE accounts SET balance = 0 WHERE id = 7");
    env_timer_init(timer, close_session, session);
    env_timer_start(env, timer, env_deadline_ns(env, LOCK_HELD_NS));
}

static void scrape(struct buf pages[INCIDENT_NODES]) {
    for (size_t i = 0; i < INCIDENT_NODES; i++) {
        metrics_render(world.members[i].parts->metrics, &pages[i]);
        buf_append_byte(&pages[i], 0);
    }
}

static void run_client(void *arg) {
    (void)arg;
    const char *update = "UPDATE accounts SET balance = balance + 10 WHERE id = 7";
    struct env_timer release = {0};
    struct sql_session *session = open_session();
    run_sql(session, "CREATE TABLE accounts (id int PRIMARY KEY, balance int)");
    run_sql(session, "INSERT INTO accounts VALUES (7, 0)");
    run_sql(session, update);
    scrape(world.out->before);
    world.gateway->tracer.sample_rate = world.sample_rate;
    for (unsigned n = 1; n <= INCIDENT_STATEMENTS; n++) {
        if (world.fault == INCIDENT_ROW_LOCK && n % LOCK_EVERY == 0) hold_lock(&release);
        run_sql(session, update);
        require(!env_timer_started(&release), "an UPDATE did not wait for the lock");
    }
    scrape(world.out->after);
    sql_session_free(session);
}

static bool is_finished(void *clients) { return co_pool_live(clients) == 0; }

void incident_run(enum incident_fault fault, double sample_rate, struct incident *out) {
    memset(&world, 0, sizeof world);
    *out = (struct incident){0};
    world.fault = fault;
    world.sample_rate = sample_rate;
    world.out = out;
    start_cluster();
    choose_gateway();
    struct co_pool *clients = co_pool_new(world.gateway->parts->env, 1);
    require(co_spawn(clients, run_client, NULL, NULL) == STATUS_OK &&
                sim_run_until(world.sim, is_finished, clients, 600 * NS_PER_S),
            "the client has not finished");
    co_pool_free(clients);
    sim_free(world.sim);
}

void incident_deinit(struct incident *incident) {
    for (size_t i = 0; i < INCIDENT_NODES; i++) {
        buf_deinit(&incident->before[i]);
        buf_deinit(&incident->after[i]);
    }
    struct trace_span *span, *next;
    LL_FOREACH_SAFE(incident->spans, span, next) { trace_span_free(span); }
}
