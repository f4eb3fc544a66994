/* test_rest_wrappers.c - nodes that are wired with the REST interface of release 0.4 still
 * serve. */
#include "env_sim.h"
#include "harness.h"
#include "http_pages.h"
#include "rest_server.h"

enum { PORT = 80, WITH_PAGES = 1, WITH_FALLBACK = 2, WITH_DELEGATION = 4 };

#define GET(path) "GET " path " HTTP/1.1\r\nHost: a\r\n\r\n"

static unsigned write_health(void *arg, struct buf *body) {
    (void)arg;
    buf_append_string(body, "healthy");
    return 200;
}

static void on_input(void *received, struct stream *socket) {
    buf_append_slice(received, stream_input(socket));
    stream_consume(socket, stream_input(socket).len);
}

static void on_close(void *received, struct stream *socket, enum status reason) {
    (void)received, (void)socket, (void)reason;
}

/* Sends the requests on one connection, whose input must contain `first` and then `second`. */
static void expect_answers(unsigned wiring, const char *requests, const char *first,
                           const char *second) {
    static const struct stream_handler handler = {.on_input = on_input, .on_close = on_close};
    static const struct grpc_service service;
    struct sim *sim = sim_new(&(struct sim_options){.seed = 1});
    struct env *env = sim_env(sim, sim_add(sim, NULL, NULL));
    struct metrics *metrics = metrics_new();
    struct port_options listen = port_options_default();
    struct port *port;
    listen.host = "";
    listen.port = PORT;
    assert_ok(port_listen(env, &listen, &port, NULL), NULL);

    struct http_server *http = http_server_new(env);
    struct http_pages pages;
    http_pages_init(&pages, http, &(struct http_pages_options){.metrics = metrics});
    http_pages_add(&pages, &(struct http_page){"/health", "text/plain", write_health, NULL, NULL});
    struct port_protocol pages_protocol = http_server_protocol(http);
    struct rest_server_options options = {.env = env, .metrics = metrics, .service = &service};
    if (wiring & WITH_FALLBACK) options.fallback = pages_protocol;
    struct rest_server *rest = rest_server_new(&options);
    struct port_protocol protocol = rest_server_protocol(rest);
    port_add(port, &protocol);
    if (wiring & WITH_PAGES) port_add(port, &pages_protocol);
    if (wiring & WITH_DELEGATION) http_server_delegate(http, &protocol);

    struct buf received = BUF_INIT;
    struct env *client = sim_env(sim, sim_add(sim, NULL, NULL));
    stream_write(env_dial(client, sim_address(sim, 1), PORT, NS_PER_S, &handler, &received),
                 slice_of_string(requests));
    sim_run(sim, NS_PER_S);
    buf_append_byte(&received, 0);
    const char *at = strstr((char *)received.data, first);
    if (at == NULL || strstr(at, second) == NULL) fail_msg("received:\n%s", received.data);

    rest_server_free(rest);
    http_server_free(http);
    port_free(port);
    sim_run(sim, 10 * NS_PER_S);
    sim_free(sim);
    metrics_free(metrics);
    buf_deinit(&received);
}

TEST("", 0, a_rest_server_alone_has_no_other_paths) {
    expect_answers(0, GET("/version") GET("/health"), "etcdserver", "HTTP/1.1 404 ");
}

TEST("", 0, other_paths_go_to_the_fallback) {
    expect_answers(WITH_FALLBACK, GET("/version") GET("/health"), "etcdserver", "healthy");
}

TEST("", 0, the_pages_delegate_rest_paths_with_or_without_a_fallback) {
    unsigned wiring = WITH_PAGES | WITH_DELEGATION;
    expect_answers(wiring, GET("/health") GET("/version"), "healthy", "etcdserver");
    expect_answers(wiring | WITH_FALLBACK, GET("/health") GET("/version"), "healthy", "etcdserver");
}
