/* http_server.c - HTTP/1.1 connections: their limits, and the sequence of requests on each. */
#include "http_server.h"

#include <assert.h>
#include <ctype.h>
#include <stdio.h>
#include <strings.h>
#include <time.h>

#include "env_security.h"
#include "mem.h"
#include "places.h"

enum { SERVICES_MAX = 2, METHOD_MAX = 7 };
#define STALLED_AFTER_NS NS_PER_S

enum phase {
    PHASE_IDLE,     /* between requests */
    PHASE_READING,  /* a request has begun */
    PHASE_SERVING,  /* the service has it */
    PHASE_DRAINING, /* the client has to read a response before the connection goes on or ends */
};

/* The connections of one service. */
struct pool {
    struct http_service service;
    struct places evictable, long_requests;
    struct env_task check_buffers;
};

struct http_server {
    struct env *env;
    struct pool pools[SERVICES_MAX];
    size_t pool_count;
    size_t line_bytes; /* the longest request line that any service accepts */
    bool refuses_dns_names;
    bool drains;
};

struct connection {
    struct http_server *server;
    struct pool *pool;
    struct place place;
    enum phase phase;
    bool is_paused;       /* see defer_close */
    uint64_t writable_ns; /* when a part of a streaming response last found room */
    struct env_timer timeout;
    size_t pending_bytes; /* of the socket, when the timeout was started */
    struct http_exchange exchange;
};

/* ---- responses ------------------------------------------------------------------------------ */

const char *http_reason(unsigned status) {
    static const struct {
        unsigned status;
        const char *reason;
    } reasons[] = {{200, "OK"},
                   {304, "Not Modified"},
                   {400, "Bad Request"},
                   {401, "Unauthorized"},
                   {403, "Forbidden"},
                   {404, "Not Found"},
                   {405, "Method Not Allowed"},
                   {408, "Request Timeout"},
                   {409, "Conflict"},
                   {412, "Precondition Failed"},
                   {413, "Payload Too Large"},
                   {415, "Unsupported Media Type"},
                   {429, "Too Many Requests"},
                   {431, "Request Header Fields Too Large"},
                   {500, "Internal Server Error"},
                   {501, "Not Implemented"},
                   {503, "Service Unavailable"},
                   {504, "Gateway Timeout"},
                   {505, "HTTP Version Not Supported"}};
    for (size_t i = 0; i < ARRAY_LEN(reasons); i++)
        if (reasons[i].status == status) return reasons[i].reason;
    return "";
}

static void write_head(struct http_exchange *exchange, unsigned status, const char *headers,
                       const char *framing) {
    struct buf head = BUF_INIT;
    char date[64];
    time_t seconds = (time_t)(env_wall_ns(exchange->env) / NS_PER_S);
    struct tm utc;
    (void)strftime(date, sizeof(date), "%a, %d %b %Y %H:%M:%S GMT", gmtime_r(&seconds, &utc));
    buf_printf(&head, "HTTP/1.1 %u %s\r\nDate: %s\r\n%s%s", status, http_reason(status), date,
               headers, framing);
    if (status == 401 && stream_security(exchange->socket) != NULL)
        buf_append_string(&head, "WWW-Authenticate: Basic realm=\"Cairn\", charset=\"UTF-8\"\r\n");
    if (!exchange->request.keep_alive) buf_append_string(&head, "Connection: close\r\n");
    buf_append_string(&head, "\r\n");
    stream_write(exchange->socket, buf_slice(&head));
    buf_deinit(&head);
}

void http_respond(struct http_exchange *exchange, unsigned status, const char *headers,
                  struct slice body) {
    const char *method = exchange->request.method;
    char length[48] = "";
    if (status != 304) (void)snprintf(length, sizeof(length), "Content-Length: %zu\r\n", body.len);
    write_head(exchange, status, headers, length);
    if (method == NULL || strcmp(method, "HEAD") != 0) stream_write(exchange->socket, body);
    exchange->has_responded = true;
}

/* HTTP/1.0 has no chunks: its response ends with the connection. */
void http_respond_part(struct http_exchange *exchange, const char *headers, struct slice part) {
    bool chunked = !exchange->request.is_http_1_0;
    if (stream_writable(exchange->socket))
        CONTAINER_OF(exchange, struct connection, exchange)->writable_ns =
            env_now_ns(exchange->env);
    if (!exchange->is_streaming)
        write_head(exchange, 200, headers, chunked ? "Transfer-Encoding: chunked\r\n" : "");
    exchange->is_streaming = true;
    exchange->has_responded = part.len == 0;
    char size[24];
    (void)snprintf(size, sizeof(size), "%zx\r\n", part.len);
    if (chunked) stream_write(exchange->socket, slice_of_string(size));
    stream_write(exchange->socket, part);
    if (chunked) stream_write(exchange->socket, SLICE_LITERAL("\r\n"));
    if (!stream_writable(exchange->socket)) env_post(exchange->env, &exchange->task);
}

/* ---- connections and their limits ----------------------------------------------------------- */

static struct connection *connection_at(struct place *place) {
    return CONTAINER_OF(place, struct connection, place);
}

static void end_exchange(struct connection *connection) {
    struct http_exchange *exchange = &connection->exchange;
    if (exchange->state != NULL) connection->pool->service.release(exchange->state);
    http_request_reset(&exchange->request);
    exchange->state = NULL;
    exchange->held_bytes = 0;
    exchange->is_streaming = exchange->has_responded = false;
}

static void leave_pool(struct connection *connection) {
    place_leave(&connection->place);
    if (connection->pool != NULL) connection->pool->service.connections->value--;
}

/* Frees the connection and returns its socket. */
static struct stream *release(struct connection *connection) {
    struct stream *socket = connection->exchange.socket;
    end_exchange(connection);
    env_timer_stop(&connection->timeout);
    env_unpost(connection->server->env, &connection->exchange.task);
    leave_pool(connection);
    mem_free(connection);
    return socket;
}

static void close_connection(void *connection) { stream_close(release(connection)); }

static void enter_phase(struct connection *connection, enum phase phase) {
    struct pool *pool = connection->pool;
    struct env *env = connection->server->env;
    connection->phase = phase;
    if (phase == PHASE_SERVING && pool->service.has_long_requests) {
        (void)places_take(&pool->long_requests, &connection->place, SIZE_MAX);
        env_timer_stop(&connection->timeout);
        return;
    }
    (void)places_take(&pool->evictable, &connection->place, SIZE_MAX);
    uint64_t limit_ns =
        phase == PHASE_IDLE ? pool->service.idle_timeout_ns : pool->service.request_timeout_ns;
    connection->pending_bytes = stream_pending(connection->exchange.socket);
    env_timer_start(env, &connection->timeout, env_deadline_ns(env, limit_ns));
}

static void on_timeout(void *arg) {
    struct connection *connection = arg;
    bool has_read = stream_pending(connection->exchange.socket) < connection->pending_bytes;
    if (connection->phase == PHASE_DRAINING && has_read)
        enter_phase(connection, PHASE_DRAINING);
    else
        close_connection(connection);
}

/* Returns false if the pool is full of long requests. */
static bool join_pool(struct connection *connection, struct pool *pool) {
    const struct http_service *service = &pool->service;
    leave_pool(connection);
    connection->pool = pool;
    service->connections->value++;
    if (pool->long_requests.count >= service->max_connections) return false;
    if (pool->long_requests.count + pool->evictable.count >= service->max_connections)
        close_connection(connection_at(pool->evictable.oldest));
    size_t line_bytes = connection->server->line_bytes, most_bytes = service->limits.request_bytes;
    stream_set_read_limit(connection->exchange.socket,
                          most_bytes > line_bytes ? most_bytes : line_bytes);
    enter_phase(connection, PHASE_READING);
    return true;
}

static size_t buffered_bytes(const struct connection *connection) {
    return stream_pending(connection->exchange.socket) + connection->exchange.held_bytes;
}

static bool is_stalled(const struct connection *connection) {
    const struct http_exchange *exchange = &connection->exchange;
    return exchange->is_streaming && stream_pending(exchange->socket) >= STREAM_LOW_WATERMARK &&
           env_now_ns(exchange->env) - connection->writable_ns >= STALLED_AFTER_NS;
}

static void check_buffers(void *arg) {
    struct pool *pool = arg;
    struct place *lists[] = {pool->evictable.oldest, pool->long_requests.oldest};
    struct connection *largest = NULL, *stalled = NULL;
    size_t total_bytes = 0;
    for (size_t i = 0; i < ARRAY_LEN(lists); i++) {
        for (struct place *place = lists[i]; place != NULL; place = place->newer) {
            struct connection *connection = connection_at(place);
            if (largest == NULL || buffered_bytes(connection) > buffered_bytes(largest))
                largest = connection;
            if (stalled == NULL && is_stalled(connection)) stalled = connection;
            total_bytes += buffered_bytes(connection);
        }
    }
    if (largest == NULL || total_bytes <= pool->service.max_buffered_bytes) return;
    env_post(largest->server->env, &pool->check_buffers);
    stream_abort(release(stalled != NULL ? stalled : largest));
}

/* ---- requests ------------------------------------------------------------------------------- */

static struct pool *find_pool(struct http_server *server, struct slice path) {
    struct pool *fallback = &server->pools[0];
    for (struct pool *pool = server->pools; pool < server->pools + server->pool_count; pool++) {
        if (pool->service.has_path == NULL)
            fallback = pool;
        else if (pool->service.has_path(path))
            return pool;
    }
    return fallback;
}

static void refuse(struct connection *connection, const struct error *error) {
    connection->exchange.request.keep_alive = false;
    connection->pool->service.refuse(&connection->exchange, error);
}

static void invite_body(struct http_exchange *exchange) {
    const char *expectation = http_request_header(&exchange->request, "Expect", 0);
    if (expectation == NULL || exchange->request.is_http_1_0) return;
    if (strcasecmp(expectation, "100-continue") == 0)
        stream_write(exchange->socket, SLICE_LITERAL("HTTP/1.1 100 Continue\r\n\r\n"));
}

bool http_host_is_independent_of_dns(const char *host) {
    size_t len = strcspn(host, ":");
    return host[0] == '[' || strspn(host, "0123456789.") == len ||
           (len == strlen("localhost") && strncasecmp(host, "localhost", len) == 0);
}

static enum status check_host(const struct http_server *server, struct http_request *request,
                              struct error *error) {
    const char *host = http_request_header(request, "Host", 0);
    if (!server->refuses_dns_names || host == NULL || http_host_is_independent_of_dns(host))
        return STATUS_OK;
    request->error_status = 403;
    return error_set(
        error, STATUS_INVALID,
        "this node does not answer to that host name; use its IP address or localhost, "
        "or start it with --certs or --insecure");
}

/* An incomplete request stays in the socket's input, where STREAMS_UNREAD_LIMIT counts it. */
static void read_request(struct connection *connection) {
    struct http_exchange *exchange = &connection->exchange;
    struct http_request *request = &exchange->request;
    struct slice input = stream_input(exchange->socket);
    struct error error;
    enum status status =
        http_request_read_line(request, input, connection->server->line_bytes, &error);
    /* Until the path is known, it is empty. That leaves a new connection to the default service. */
    if (status == STATUS_WOULD_BLOCK && connection->pool != NULL) return;
    struct pool *pool = find_pool(connection->server, request->path);
    if (pool != connection->pool && !join_pool(connection, pool))
        status = error_set(&error, STATUS_BUSY, "too many connections");
    bool had_head = request->method != NULL;
    if (status == STATUS_OK)
        status = http_request_read(request, input, pool->service.limits, &error);
    if (status == STATUS_OK) status = check_host(connection->server, request, &error);
    if (status == STATUS_OK && connection->server->drains && pool->service.has_long_requests)
        status = error_set(&error, STATUS_BUSY, "this node is shutting down; use another one");
    if (status == STATUS_OK) {
        if (pool->service.has_long_requests) stream_consume(exchange->socket, request->size_bytes);
        counter_add(pool->service.requests, 1);
        enter_phase(connection, PHASE_SERVING);
    } else if (status != STATUS_WOULD_BLOCK) {
        refuse(connection, &error);
    } else if (!had_head && request->method != NULL) {
        invite_body(exchange);
    }
}

/* A client may shut down its side once it has sent its requests. The socket would then close,
 * unless it is paused with input that it has not announced. So a short request stays in the input
 * until it is answered. A long request is cancelled by the client's shutdown. */
static void defer_close(struct connection *connection) {
    struct stream *socket = connection->exchange.socket;
    bool was_paused = connection->is_paused;
    connection->is_paused = !connection->pool->service.has_long_requests &&
                            connection->phase != PHASE_READING && stream_input(socket).len > 0;
    if (was_paused || connection->is_paused) stream_resume(socket); /* announces the input again */
    if (connection->is_paused) stream_pause(socket);
}

static void run_connection(void *arg) {
    struct connection *connection = arg;
    struct http_exchange *exchange = &connection->exchange;
    if (connection->phase == PHASE_IDLE && stream_input(exchange->socket).len > 0)
        enter_phase(connection, PHASE_READING);
    if (connection->phase == PHASE_READING) read_request(connection);
    struct pool *pool = connection->pool;
    if (connection->phase == PHASE_SERVING && !exchange->has_responded)
        pool->service.serve(pool->service.arg, exchange);

    bool is_full = !stream_writable(exchange->socket);
    if (is_full || exchange->held_bytes > 0) env_post(exchange->env, &pool->check_buffers);
    if (exchange->has_responded && is_full) {
        /* Also before the end: stream_close waits only for a short backlog. */
        if (connection->phase != PHASE_DRAINING) enter_phase(connection, PHASE_DRAINING);
    } else if (exchange->has_responded && exchange->request.keep_alive) {
        if (!pool->service.has_long_requests)
            stream_consume(exchange->socket, exchange->request.size_bytes);
        end_exchange(connection);
        enter_phase(connection, PHASE_IDLE);
        env_post(exchange->env, &exchange->task);
    } else if (exchange->has_responded) {
        close_connection(connection);
        return;
    }
    defer_close(connection);
}

static void on_activity(void *connection, struct stream *socket) {
    (void)socket;
    run_connection(connection);
}

static void on_close(void *connection, struct stream *socket, enum status reason) {
    (void)socket;
    (void)reason;
    (void)release(connection);
}

/* ---- the server ----------------------------------------------------------------------------- */

/* Perhaps empty lines, then a method and a space, but not the "PRI " with which HTTP/2 begins. */
static enum port_match recognize(struct slice first) {
    while (first.len > 0 && (first.data[0] == '\r' || first.data[0] == '\n'))
        first = slice_from(first, 1);
    size_t len = 0;
    while (len < first.len && len < METHOD_MAX && isupper(first.data[len]))
        len++;
    if (len == first.len) return PORT_NEED_MORE;
    bool is_method = len > 0 && first.data[len] == ' ';
    return is_method && !slice_has_prefix(first, SLICE_LITERAL("PRI ")) ? PORT_YES : PORT_NO;
}

static void on_accept(void *arg, struct stream *socket) {
    static const struct stream_handler handler = {
        .on_input = on_activity, .on_drain = on_activity, .on_close = on_close};
    struct http_server *server = arg;
    struct connection *connection = MEM_NEW(struct connection);
    connection->server = server;
    connection->phase = PHASE_READING;
    connection->exchange =
        (struct http_exchange){.env = server->env,
                               .socket = socket,
                               .task = {.callback = run_connection, .arg = connection}};
    env_timer_init(&connection->timeout, on_timeout, connection);
    stream_set_handler(socket, &handler, connection);
    run_connection(connection);
}

struct port_protocol http_server_protocol(struct http_server *server) {
    return (struct port_protocol){"http", recognize, on_accept, server};
}

struct http_server *http_server_new(struct env *env) {
    struct http_server *server = MEM_NEW(struct http_server);
    server->env = env;
    return server;
}

void http_server_refuse_dns_names(struct http_server *server) { server->refuses_dns_names = true; }

void http_server_add(struct http_server *server, const struct http_service *service) {
    assert(server->pool_count < SERVICES_MAX);
    struct pool *pool = &server->pools[server->pool_count++];
    pool->service = *service;
    if (service->limits.head_bytes > server->line_bytes)
        server->line_bytes = service->limits.head_bytes;
    pool->check_buffers = (struct env_task){.callback = check_buffers, .arg = pool};
}

void http_server_resume(struct http_server *server) {
    for (size_t i = 0; i < server->pool_count; i++)
        for (struct place *at = server->pools[i].evictable.oldest; at != NULL; at = at->newer)
            if (connection_at(at)->phase == PHASE_SERVING)
                env_post(server->env, &connection_at(at)->exchange.task);
}

void http_server_drain(struct http_server *server) { server->drains = true; }

bool http_server_is_drained(const struct http_server *server) {
    for (size_t i = 0; i < server->pool_count; i++)
        for (struct place *at = server->pools[i].long_requests.oldest; at != NULL; at = at->newer)
            if (!connection_at(at)->exchange.is_streaming) return false;
    return true;
}

void http_server_disconnect(struct http_server *server) {
    for (size_t i = 0; server != NULL && i < server->pool_count; i++) {
        struct pool *pool = &server->pools[i];
        while (pool->long_requests.count > 0)
            close_connection(connection_at(pool->long_requests.oldest));
        while (pool->evictable.count > 0)
            close_connection(connection_at(pool->evictable.oldest));
        env_unpost(server->env, &pool->check_buffers);
    }
}

void http_server_free(struct http_server *server) {
    http_server_disconnect(server);
    mem_free(server);
}
