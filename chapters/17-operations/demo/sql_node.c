/* sql_node.c - a SQL server behind security.h, with metrics, traces and JSON logs. */
#include "sql_node.h"

#include <stdio.h>
#include <stdlib.h>

#include "env_uv.h"
#include "group_process.h"
#include "log_json.h"
#include "otlp_exporter.h"
#include "security.h"
#include "sql_solo.h"

struct sql_node {
    struct port_options listen;
    const char *certs_dir;
    const char *collector_url; /* NULL: tracing is off */
    struct env *env;
    struct metrics *metrics;
    struct port *port;
    struct security *security;
    struct sql_solo *solo;
    struct pg_server *pg;
    struct http_server *http;
    struct http_pages pages;
    struct otlp_exporter *exporter;
};

static bool parse_flag(struct sql_node *node, const char *flag) {
    const char *certs = flag_value(flag, "--certs"), *port = flag_value(flag, "--port");
    if (certs != NULL) node->certs_dir = certs;
    const char *url = flag_value(flag, "--otlp-endpoint");
    if (url != NULL) node->collector_url = url;
    bool json = strcmp(flag, "--log-format=json") == 0;
    if (json) log_set_formatter(log_json_format);
    if (port == NULL) return certs != NULL || url != NULL || json;
    char *end;
    unsigned long number = strtoul(port, &end, 10);
    node->listen.port = (uint16_t)number;
    return end != port && *end == '\0' && number <= UINT16_MAX;
}

static unsigned write_metrics(void *arg, struct buf *body) {
    const struct sql_node *node = arg;
    metrics_render(node->metrics, body);
    metrics_render(sql_solo_metrics(node->solo), body);
    return 200;
}

static enum status open_monitoring(struct sql_node *node, struct error *error) {
    struct http_pages_options http = {.metrics = node->metrics};
    struct http_page page = {"/metrics", "text/plain; version=0.0.4", write_metrics, .arg = node};
    node->http = http_server_new(node->env);
    http_pages_init(&node->pages, node->http, &http);
    security_guard_pages(node->security, &node->pages);
    http_pages_add(&node->pages, &page);
    struct port_protocol protocol = http_server_protocol(node->http);
    port_add(node->port, &protocol);

    struct otlp_endpoint collector;
    if (node->collector_url == NULL) return STATUS_OK;
    TRY(otlp_endpoint_parse(node->collector_url, &collector, error));
    node->exporter = otlp_exporter_new(node->env, node->metrics, &collector, 1);
    return STATUS_OK;
}

static enum status open_node(struct sql_node *node, struct error *error) {
    TRY(port_listen(node->env, &node->listen, &node->port, error));
    struct security_options security = {.env = node->env,
                                        .metrics = node->metrics,
                                        .port = node->port,
                                        .certs_dir = node->certs_dir,
                                        .host = "localhost"};
    if (node->certs_dir != NULL) TRY(security_open(&security, &node->security, error));

    struct sql_server_options sql = {.env = node->env};
    struct engine_options engine = {.dir = "data/17-sql"};
    uint64_t cluster_id;
    env_random_bytes(node->env, &cluster_id, sizeof(cluster_id));
    security_configure_roles(node->security, &sql);
    TRY(sql_solo_open_with(&sql, "mem", &engine, &node->solo, error));
    security_attach(node->security, sql_solo_server(node->solo), cluster_id);

    struct pg_server_options pg = {.env = node->env,
                                   .coroutines = sql_solo_coroutines(node->solo),
                                   .sql = sql_solo_server(node->solo),
                                   .metrics = node->metrics};
    security_guard_sql(node->security, &pg);
    node->pg = pg_server_new(&pg);
    struct port_protocol protocol = pg_server_protocol(node->pg);
    port_add(node->port, &protocol);
    return open_monitoring(node, error);
}

static void close_node(struct sql_node *node) {
    env_uv_settle(node->env);
    port_free(node->port);
    otlp_exporter_free(node->exporter);
    http_server_free(node->http);
    pg_server_free(node->pg);
    security_detach(node->security);
    sql_solo_close(node->solo);
    security_free(node->security);
    metrics_free(node->metrics);
    env_uv_free(node->env);
}

static void on_terminate(void *env) { env_stop(env); }

int sql_node_run(int argc, char **argv) {
    enum { PORT_DEFAULT = 9170 };
    struct sql_node node = {.listen = port_options_default()};
    node.listen.port = PORT_DEFAULT;
    for (int i = 2; i < argc; i++) {
        if (parse_flag(&node, argv[i])) continue;
        fprintf(stderr,
                "usage: node --sql [--port=%d] [--certs=DIR] [--otlp-endpoint=URL] "
                "[--log-format=json]\n",
                PORT_DEFAULT);
        return 2;
    }
    struct log log;
    struct error error;
    log_init_stderr(&log, LOG_INFO);
    node.env = env_uv_new(&log);
    node.metrics = metrics_new();
    bool opened = open_node(&node, &error) == STATUS_OK;
    if (opened) {
        env_uv_on_terminate(node.env, on_terminate, node.env);
        log_info(env_log(node.env), "node", "ready port=%u", port_number(node.port));
        env_run(node.env);
    } else {
        log_error(env_log(node.env), "node", "cannot start: %s", error.message);
    }
    close_node(&node);
    return opened ? 0 : 1;
}
