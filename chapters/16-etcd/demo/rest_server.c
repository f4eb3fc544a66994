/* rest_server.c - a REST server is the REST service on an HTTP server of its own, or on a shared
 * one. */
#include "rest_server.h"

#include <assert.h>

#include "mem.h"
#include "rest_request.h"

struct rest_server {
    struct rest_options options;
    struct http_server *own;    /* NULL if there is a fallback */
    struct http_server *shared; /* or NULL */
};

static void share(struct rest_server *server, struct http_server *http) {
    if (server->shared == http) return;
    assert(server->shared == NULL);
    server->shared = http;
    rest_service_add(http, &server->options);
}

struct rest_server *rest_server_new(const struct rest_server_options *options) {
    struct rest_server *server = MEM_NEW(struct rest_server);
    server->options = (struct rest_options){.metrics = options->metrics,
                                            .service = options->service,
                                            .max_connections = options->max_connections,
                                            .max_buffered_bytes = options->max_buffered_bytes};
    if (options->fallback.accept != NULL) {
        assert(options->fallback.accept == http_server_protocol(NULL).accept);
        share(server, options->fallback.arg);
    } else {
        server->own = http_server_new(options->env);
        rest_service_add(server->own, &server->options);
    }
    return server;
}

void rest_server_free(struct rest_server *server) {
    if (server == NULL) return;
    http_server_free(server->own);
    http_server_disconnect(server->shared);
    mem_free(server);
}

/* A port shows only the first bytes, so a line that is cut off is judged by what it has. */
static enum port_match recognize(struct slice first) {
    struct http_request request = {0};
    enum status status = http_request_read_line(&request, first, PORT_MAX_FIRST_BYTES, NULL);
    bool is_rest = rest_has_path(request.path);
    http_request_reset(&request);
    if (status == STATUS_WOULD_BLOCK) return PORT_NEED_MORE;
    return is_rest ? PORT_YES : PORT_NO;
}

static void on_accept(void *arg, struct stream *socket) {
    struct rest_server *server = arg;
    struct port_protocol http = http_server_protocol(server->own ? server->own : server->shared);
    http.accept(http.arg, socket);
}

struct port_protocol rest_server_protocol(struct rest_server *server) {
    return (struct port_protocol){"rest", recognize, on_accept, server};
}

void http_server_delegate(struct http_server *http, const struct port_protocol *protocol) {
    assert(protocol->accept == on_accept);
    share(protocol->arg, http);
}
