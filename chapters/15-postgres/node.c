/* node.c - chapter 15's node: a SQL database on one machine that psql connects to.
 *
 *     node --port=5433 --data=data/15-postgres
 *     psql -h 127.0.0.1 -p 5433
 *
 * Everything below is wired here once, for one node: the same layers that final/ wires for many. */
#include <stdio.h>
#include <stdlib.h>

#include "env_uv.h"
#include "group_process.h"
#include "kv.h"
#include "leader_commands.h"
#include "leader_draw.h"
#include "line_editor.h"
#include "mem.h"
#include "mvcc.h"
#include "pg_cluster.h"
#include "pg_server.h"
#include "replica.h"
#include "sql_digest.h"
#include "store_traffic.h"

enum { GROUP = 1, NODE_ID = 1, MAX_COROUTINES = 600, PATH_BYTES = 4096 };

struct options {
    const char *host;
    uint16_t port;
    const char *data;
    const char *engine;
};

struct node {
    struct options options;
    struct env *env;
    struct metrics *metrics;
    struct dir_lock *lock;
    struct ticket_clock *tickets;
    struct log_store *log;
    struct engine *engine;
    struct replica_set *replicas;
    struct mvcc_store mvcc;
    struct leader_commands commands;
    struct leader_draws draws;
    struct kv *kv;
    struct txn_manager *txns;
    struct co_pool *coroutines;
    struct tasks *tasks;
    struct sql_server *sql;
    struct pg_server *pg;
    struct port *port;
    struct env_timer election; /* runs until the node leads */
};

/* ---- options -------------------------------------------------------------------------------- */

static const struct options defaults = {"127.0.0.1", 5433, "data/15-postgres", "rocksdb"};

static int usage(void) {
    fprintf(stderr,
            "usage: node [--host=%s] [--port=%d] [--data=%s] [--engine=KIND]\nengines: %s\n",
            defaults.host, defaults.port, defaults.data, engine_kinds());
    return 2;
}

static bool parse_options(int argc, char **argv, struct options *out) {
    *out = defaults;
    for (int i = 1; i < argc; i++) {
        const char *value;
        if ((value = flag_value(argv[i], "--host"))) {
            out->host = value;
        } else if ((value = flag_value(argv[i], "--data"))) {
            out->data = value;
        } else if ((value = flag_value(argv[i], "--engine"))) {
            out->engine = value;
        } else if ((value = flag_value(argv[i], "--port"))) {
            char *end;
            unsigned long port = strtoul(value, &end, 10);
            if (*value == 0 || *end != 0 || port > UINT16_MAX) return false;
            out->port = (uint16_t)port;
        } else {
            return false;
        }
    }
    return strlen(out->data) < PATH_BYTES - 16;
}

/* ---- the layers, from the disk up ----------------------------------------------------------- */

/* A group of one sends to nobody. */
static bool send_nowhere(void *self, uint64_t to, struct slice message) {
    (void)self;
    (void)to;
    (void)message;
    return false;
}
static const struct raft_transport_ops nowhere = {.send = send_nowhere};

static enum status open_files(struct node *node, struct error *error) {
    char log_dir[PATH_BYTES], engine_dir[PATH_BYTES];
    (void)snprintf(log_dir, sizeof log_dir, "%.4000s/log", node->options.data);
    (void)snprintf(engine_dir, sizeof engine_dir, "%.4000s/engine", node->options.data);
    struct engine_options engine = {.dir = engine_dir, .prefix = &mvcc_engine_prefix};
    TRY(env_dir_create(node->env, node->options.data, error));
    TRY(env_dir_lock(node->env, node->options.data, &node->lock, error));
    TRY(log_store_open(node->env, log_dir, 0, node->metrics, &node->log, error));
    return engine_open(node->env, node->options.engine, &engine, &node->engine, error);
}

static void open_store(struct node *node) {
    struct store_options options = {.env = node->env,
                                    .engine = node->engine,
                                    .tickets = node->tickets,
                                    .has_clock_alone = true,
                                    .metrics = node->metrics};
    mvcc_store_init(&node->mvcc, &options, 0);
    node->mvcc.digester = &sql_digester;
    leader_commands_register(&node->commands, &node->mvcc, node->metrics);
    leader_draws_register(&node->draws, node->mvcc.store);
}

static enum status open_replica(struct node *node, struct error *error) {
    char snapshot_dir[PATH_BYTES];
    (void)snprintf(snapshot_dir, sizeof snapshot_dir, "%.4000s/snapshots", node->options.data);
    if (!log_store_group(node->log, GROUP)) {
        struct group_state group = group_state_at_birth(GROUP, NODE_ID, (uint64_t[]){NODE_ID}, 1);
        log_store_create_group(node->log, &group);
        TRY(log_store_sync_blocking(node->log, error));
    }
    struct replica_set_options set = {.env = node->env,
                                      .log = node->log,
                                      .engine = node->engine,
                                      .metrics = node->metrics,
                                      .snapshot_dir = snapshot_dir,
                                      .node_id = NODE_ID,
                                      .transport = &nowhere};
    node->replicas = replica_set_new(&set);
    struct replica_options options = {.group = GROUP,
                                      .data_start = REPLICA_LOCAL_KEYS_END,
                                      .data_end = SLICE_LITERAL("\xff"),
                                      .machine = &store_state_machine,
                                      .machine_arg = node->mvcc.store};
    struct replica *replica;
    TRY(replica_open(node->replicas, &options, &replica, error));
    return store_attach(node->mvcc.store, replica_replicator(replica), error);
}

static void open_sql(struct node *node) {
    node->kv = kv_local_new(node->mvcc.store);
    struct txn_manager_options txns = {
        .kv = node->kv, .env = node->env, .tickets = node->tickets, .metrics = node->metrics};
    node->txns = txn_manager_new(&txns);
    node->coroutines = co_pool_new(node->env, MAX_COROUTINES);
    node->tasks = tasks_new(node->env);
    struct sql_server_options sql = {.env = node->env,
                                     .engine = node->engine,
                                     .txns = node->txns,
                                     .tickets = node->tickets,
                                     .metrics = node->metrics,
                                     .applied_entries = store_applied_entries(node->metrics),
                                     .node_id = NODE_ID,
                                     .spill_dir = node->options.data,
                                     .coroutines = node->coroutines,
                                     .tasks = node->tasks};
    node->sql = sql_server_new(&sql);
}

static enum status open_port(struct node *node, struct error *error) {
    struct port_options options = port_options_default();
    options.host = node->options.host;
    options.port = node->options.port;
    TRY(port_listen(node->env, &options, &node->port, error));
    struct pg_server_options pg = {
        .env = node->env, .coroutines = node->coroutines, .metrics = node->metrics};
    node->pg = pg_server_new(&pg);
    struct port_protocol protocol = pg_server_protocol(node->pg);
    port_add(node->port, &protocol);
    return STATUS_OK;
}

/* Even a group of one has to elect its leader. Until then clients are told that it starts up. */
static void serve_once_elected(void *arg) {
    struct node *node = arg;
    if (!store_leads(node->mvcc.store, NULL)) {
        env_timer_start(node->env, &node->election, env_deadline_ns(node->env, NS_PER_MS));
        return;
    }
    pg_server_attach(node->pg, node->sql);
    log_info(env_log(node->env), "node", "ready port=%u", (unsigned)port_number(node->port));
}

static enum status node_open(struct node *node, struct error *error) {
    TRY(open_files(node, error));
    open_store(node);
    open_sql(node);
    TRY(open_port(node, error));
    TRY(open_replica(node, error));
    env_timer_init(&node->election, serve_once_elected, node);
    serve_once_elected(node);
    return STATUS_OK;
}

static void node_close(struct node *node) {
    env_uv_settle(node->env);
    store_close(node->mvcc.store); /* first: what ends below asks for nothing new */
    port_free(node->port);
    pg_server_free(node->pg);
    tasks_stop(node->tasks);
    sql_server_free(node->sql);
    tasks_free(node->tasks);
    txn_manager_free(node->txns);
    kv_local_free(node->kv);
    replica_set_free(node->replicas);
    mvcc_store_deinit(&node->mvcc);
    leader_draws_forget(&node->draws);
    ticket_local_free(node->tickets);
    engine_close(node->engine);
    log_store_close(node->log);
    co_pool_free(node->coroutines);
    if (node->lock) dir_unlock(node->lock);
}

/* ---- running -------------------------------------------------------------------------------- */

static void on_clients_gone(void *env) { env_stop(env); }

static void on_terminate(void *arg) {
    struct node *node = arg;
    env_timer_stop(&node->election);
    pg_server_shutdown(node->pg, on_clients_gone, node->env);
}

int main(int argc, char **argv) {
    if (shell_is_requested(argc, argv)) return shell_main(&postgres_layer, argc, argv);
    struct node node = {0};
    if (!parse_options(argc, argv, &node.options)) return usage();
    if (node.options.port != 0)
        line_editor_greet_server("psql -h %s -p %u", node.options.host, node.options.port);
    struct log log;
    log_init_stderr(&log, LOG_INFO);
    node.env = env_uv_new(&log);
    node.metrics = metrics_new();
    node.tickets = ticket_local_new(node.env);
    struct error error;
    bool opened = node_open(&node, &error) == STATUS_OK;
    if (opened) {
        env_uv_on_terminate(node.env, on_terminate, &node);
        env_run(node.env);
    } else {
        log_error(env_log(node.env), "node", "cannot start: %s", error.message);
    }
    node_close(&node);
    env_uv_free(node.env);
    metrics_free(node.metrics);
    return opened ? 0 : 1;
}
