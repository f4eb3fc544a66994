/* sql_solo.c - wiring, and nothing else: each layer is made with the one below it. */
#include "sql_solo.h"

#include "kv.h"
#include "leader_commands.h"
#include "leader_draw.h"
#include "mem.h"
#include "solo_node.h"
#include "sql_digest.h"
#include "store_traffic.h"

enum { COROUTINES_MAX = 1024 };

struct sql_solo {
    struct solo_node node;
    struct leader_commands commands;
    struct leader_draws draws;
    struct kv *kv;
    struct txn_manager *txns;
    struct co_pool *coroutines;
    struct tasks *tasks;
    struct sql_server *server;
};

static void make_server(struct sql_solo *solo, const char *dir,
                        const struct sql_server_options *given) {
    struct solo_node *node = &solo->node;
    solo->kv = kv_local_new(node->mvcc.store);
    struct txn_manager_options txns = {
        .kv = solo->kv, .env = node->env, .tickets = node->tickets, .metrics = node->metrics};
    solo->txns = txn_manager_new(&txns);
    solo->coroutines = co_pool_new(node->env, COROUTINES_MAX);
    solo->tasks = tasks_new(node->env);
    struct sql_server_options server = {.env = node->env,
                                        .txns = solo->txns,
                                        .engine = node->engine,
                                        .tickets = node->tickets,
                                        .metrics = node->metrics,
                                        .applied_entries = store_applied_entries(node->metrics),
                                        .node_id = 1,
                                        .spill_dir = dir,
                                        .authenticates = given->authenticates,
                                        .derive_verifier = given->derive_verifier,
                                        .derive_verifier_arg = given->derive_verifier_arg,
                                        .coroutines = solo->coroutines,
                                        .tasks = solo->tasks};
    memcpy(server.plugins, given->plugins, sizeof server.plugins);
    solo->server = sql_server_new(&server);
}

enum status sql_solo_open(struct env *env, const char *engine_kind,
                          const struct engine_options *engine, struct sql_solo **out,
                          struct error *error) {
    return sql_solo_open_with(&(struct sql_server_options){.env = env}, engine_kind, engine, out,
                              error);
}

enum status sql_solo_open_with(const struct sql_server_options *server, const char *engine_kind,
                               const struct engine_options *engine, struct sql_solo **out,
                               struct error *error) {
    struct sql_solo *solo = MEM_NEW(struct sql_solo);
    *out = NULL;
    enum status status = solo_node_open(&solo->node, server->env, engine_kind, engine, error);
    if (status != STATUS_OK) {
        mem_free(solo);
        return status;
    }
    solo->node.mvcc.digester = &sql_digester;
    leader_commands_register(&solo->commands, &solo->node.mvcc, solo->node.metrics);
    leader_draws_register(&solo->draws, solo->node.mvcc.store);
    make_server(solo, engine->dir, server);
    solo_node_lead(&solo->node);
    *out = solo;
    return STATUS_OK;
}

void sql_solo_close(struct sql_solo *solo) {
    if (solo == NULL) return;
    store_close(solo->node.mvcc.store);
    tasks_stop(solo->tasks);
    sql_server_free(solo->server);
    tasks_free(solo->tasks);
    co_pool_free(solo->coroutines);
    txn_manager_free(solo->txns);
    solo_node_close(&solo->node);
    leader_draws_forget(&solo->draws);
    kv_local_free(solo->kv);
    mem_free(solo);
}

struct sql_server *sql_solo_server(struct sql_solo *solo) {
    return solo->server;
}
struct co_pool *sql_solo_coroutines(struct sql_solo *solo) {
    return solo->coroutines;
}
struct metrics *sql_solo_metrics(struct sql_solo *solo) {
    return solo->node.metrics;
}

struct solo_replicator *sql_solo_replicator(struct sql_solo *solo) {
    return solo->node.solo;
}
