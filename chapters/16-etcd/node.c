/* node.c - chapter 16's node: the etcd API on one machine, over gRPC and HTTP.
 *
 *     node --port=9016 --data=data/16-etcd
 *     etcdctl --endpoints=127.0.0.1:9016 put greeting hello
 *     curl http://127.0.0.1:9016/kv/greeting
 *     node --client 127.0.0.1:9016 */
#include <stdio.h>
#include <stdlib.h>

#include "env_uv.h"
#include "etcd_prompt.h"
#include "etcd_solo.h"
#include "group_process.h"
#include "grpc_server.h"
#include "line_editor.h"
#include "mem.h"
#include "mvcc.h"
#include "rest_service.h"

struct node {
    struct port_options listen;
    const char *data, *engine_kind;
    struct env *env;
    struct metrics *metrics;
    struct dir_lock *lock;
    struct engine *engine;
    struct etcd_solo *etcd;
    struct port *port;
    struct grpc_server *grpc;
    struct http_server *http;
};

#define HOST_DEFAULT "127.0.0.1"
#define PORT_DEFAULT 9016
#define DATA_DEFAULT "data/16-etcd"

static int usage(void) {
    fprintf(stderr,
            "usage: node [--host=%s] [--port=%d] [--data=%s] [--engine=KIND]\n"
            "       node --client HOST:PORT\nengines: %s\n",
            HOST_DEFAULT, PORT_DEFAULT, DATA_DEFAULT, engine_kinds());
    return 2;
}

static bool parse_flag(struct node *node, const char *flag) {
    const char *value;
    if ((value = flag_value(flag, "--host"))) {
        node->listen.host = value;
    } else if ((value = flag_value(flag, "--data"))) {
        node->data = value;
    } else if ((value = flag_value(flag, "--engine"))) {
        node->engine_kind = value;
    } else if ((value = flag_value(flag, "--port"))) {
        char *end;
        unsigned long port = strtoul(value, &end, 10);
        node->listen.port = (uint16_t)port;
        return end != value && *end == '\0' && port <= UINT16_MAX;
    }
    return value != NULL;
}

/* Without a Raft log, the engine's own log makes writes durable. */
static enum status open_store(struct node *node, struct error *error) {
    TRY(env_dir_create(node->env, node->data, error));
    TRY(env_dir_lock(node->env, node->data, &node->lock, error));
    char *dir = mem_printf("%s/engine", node->data);
    struct engine_options options = {.dir = dir, .own_log = true, .prefix = &mvcc_engine_prefix};
    enum status status = engine_open(node->env, node->engine_kind, &options, &node->engine, error);
    mem_free(dir);
    TRY(status);
    TRY(etcd_solo_open(node->env, node->engine, node->metrics, &node->etcd, error));
    solo_replicator_sync(node->etcd->replicator, true);
    return STATUS_OK;
}

static enum status open_port(struct node *node, struct error *error) {
    const struct grpc_service *service = etcd_solo_service(node->etcd);
    struct grpc_server_options grpc = {
        .env = node->env, .metrics = node->metrics, .service = service};
    struct rest_options rest = {.metrics = node->metrics, .service = service};
    TRY(port_listen(node->env, &node->listen, &node->port, error));
    node->grpc = grpc_server_new(&grpc);
    node->http = http_server_new(node->env);
    rest_service_add(node->http, &rest);
    struct port_protocol protocols[] = {grpc_server_protocol(node->grpc),
                                        http_server_protocol(node->http)};
    for (size_t i = 0; i < ARRAY_LEN(protocols); i++)
        port_add(node->port, &protocols[i]);
    return STATUS_OK;
}

static void node_close(struct node *node) {
    port_free(node->port);
    grpc_server_free(node->grpc);
    http_server_free(node->http);
    env_uv_settle(node->env);
    etcd_solo_close(node->etcd);
    engine_close(node->engine);
    if (node->lock != NULL) dir_unlock(node->lock);
    env_uv_free(node->env);
    metrics_free(node->metrics);
}

static void on_terminate(void *env) { env_stop(env); }

int main(int argc, char **argv) {
    if (argc == 3 && strcmp(argv[1], "--client") == 0)
        return etcd_prompt_run(argv[2]) ? 0 : usage();
    struct node node = {
        .listen = port_options_default(), .data = DATA_DEFAULT, .engine_kind = "rocksdb"};
    node.listen.host = HOST_DEFAULT;
    node.listen.port = PORT_DEFAULT;
    for (int i = 1; i < argc; i++)
        if (!parse_flag(&node, argv[i])) return usage();
    if (node.listen.port != 0)
        line_editor_greet_server("%s --client %s:%u", argv[0], node.listen.host, node.listen.port);
    struct log log;
    log_init_stderr(&log, LOG_INFO);
    node.env = env_uv_new(&log);
    node.metrics = metrics_new();
    struct error error;
    bool opened = open_store(&node, &error) == STATUS_OK && open_port(&node, &error) == STATUS_OK;
    if (opened) {
        env_uv_on_terminate(node.env, on_terminate, node.env);
        log_info(env_log(node.env), "node", "ready port=%u", port_number(node.port));
        env_run(node.env);
    } else {
        log_error(env_log(node.env), "node", "cannot start: %s", error.message);
    }
    node_close(&node);
    return opened ? 0 : 1;
}
