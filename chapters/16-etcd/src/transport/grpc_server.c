/* grpc_server.c - HTTP/2 connections: moves bytes between env and nghttp2, and enforces the limits
 * of the whole server. Calls are in grpc_stream.c. */
#include "grpc_server_internal.h"
#include "mem.h"
#include "threshold.h"

/* About 200 small calls. A client that has sent more goes to the back of the run queue. */
enum { READ_SLICE_BYTES = 16 * 1024 };
/* A client is stalled if so much waits for it, and it has read nothing for so long. */
enum { STALLED_MIN_BYTES = 16 * 1024 };
#define STALLED_AFTER_NS NS_PER_S

static struct grpc_connection *connection_at(struct place *place) {
    return CONTAINER_OF(place, struct grpc_connection, place);
}

void grpc_connection_wake(struct grpc_connection *connection) { run_queue_post(&connection->task); }

static void connection_fail(struct grpc_connection *connection) {
    connection->server->buffered_bytes -= connection->buffered_bytes;
    connection->buffered_bytes = 0;
    connection->failed = true;
    grpc_connection_wake(connection);
}

static bool is_stalled(const struct grpc_connection *connection, uint64_t now_ns) {
    return !connection->failed && connection->unsent_bytes >= STALLED_MIN_BYTES &&
           now_ns - connection->progress_ns >= STALLED_AFTER_NS;
}

/* Size alone would not do: when many stalled clients have filled the buffers, each of them holds
 * less than the next large response to a client that reads. */
static struct grpc_connection *choose_victim(struct grpc_connection *grown) {
    uint64_t now_ns = env_now_ns(grown->server->options.env);
    struct grpc_connection *largest = grown;
    for (struct place *place = grown->server->connections.oldest; place != NULL;
         place = place->newer) {
        struct grpc_connection *connection = connection_at(place);
        if (is_stalled(connection, now_ns)) return connection;
        if (connection->buffered_bytes > largest->buffered_bytes) largest = connection;
    }
    return largest;
}

void grpc_connection_account(struct grpc_connection *connection, size_t old_bytes,
                             size_t new_bytes) {
    struct grpc_server *server = connection->server;
    if (connection->failed) return;
    connection->buffered_bytes += new_bytes - old_bytes;
    server->buffered_bytes += new_bytes - old_bytes;
    while (server->buffered_bytes > server->options.max_buffered_bytes) {
        struct grpc_connection *victim = choose_victim(connection);
        threshold_note(server->options.env, THRESHOLD_GRPC_BUFFERED_BYTES);
        log_warn(env_log(server->options.env), "grpc",
                 "buffer limit exceeded: closed peer=%s bytes=%zu", stream_peer(victim->socket),
                 victim->buffered_bytes);
        connection_fail(victim);
    }
}

static void connection_free(struct grpc_connection *connection) {
    struct grpc_server *server = connection->server;
    connection_fail(connection);
    grpc_streams_free(connection);
    nghttp2_session_del(connection->session);
    stream_close(connection->socket);
    env_timer_stop(&connection->keep_alive);
    run_queue_unpost(&connection->task);
    place_leave(&connection->place);
    server->open_connections->value = server->connections.count;
    mem_free(connection);
    if (server->connections.count == 0 && env_timer_started(&server->drained))
        env_timer_start(server->options.env, &server->drained, env_now_ns(server->options.env));
}

static void connection_write(struct grpc_connection *connection) {
    while (!connection->failed && stream_writable(connection->socket)) {
        const uint8_t *data;
        ssize_t len = nghttp2_session_mem_send(connection->session, &data);
        if (len < 0) connection_fail(connection);
        if (len <= 0) return;
        stream_write(connection->socket, slice_of(data, (size_t)len));
    }
}

/* Input waits while the socket is full: every frame that is read may queue another to be sent. */
static void connection_read(struct grpc_connection *connection) {
    struct slice input = stream_input(connection->socket);
    if (connection->failed || input.len == 0 || !stream_writable(connection->socket)) return;
    if (input.len > READ_SLICE_BYTES) {
        input.len = READ_SLICE_BYTES;
        grpc_connection_wake(connection);
    }
    if (nghttp2_session_mem_recv(connection->session, input.data, input.len) < 0)
        connection_fail(connection);
    stream_consume(connection->socket, input.len);
}

static void connection_run(void *arg) {
    struct grpc_connection *connection = arg;
    nghttp2_session *session = connection->session;
    connection_read(connection);
    grpc_streams_advance(connection);
    connection_write(connection);
    if (connection->failed ||
        !(nghttp2_session_want_read(session) || nghttp2_session_want_write(session)))
        connection_free(connection);
}

static void on_activity(void *arg, struct stream *socket) {
    (void)socket;
    struct grpc_connection *connection = arg;
    connection->silent_periods = 0;
    grpc_connection_wake(connection);
}

static void on_close(void *arg, struct stream *socket, enum status reason) {
    (void)socket;
    (void)reason;
    connection_free(arg);
}

static void on_keep_alive(void *arg) {
    struct grpc_connection *connection = arg;
    struct env *env = connection->server->options.env;
    if (connection->silent_periods == 1)
        http2_require(nghttp2_submit_ping(connection->session, NGHTTP2_FLAG_NONE, NULL));
    if (connection->silent_periods == 2) connection_fail(connection);
    connection->silent_periods++;
    env_timer_start(env, &connection->keep_alive,
                    env_deadline_ns(env, GRPC_KEEP_ALIVE_S * NS_PER_S));
    grpc_connection_wake(connection);
}

/* GOAWAY names the last stream that was accepted, so that the client can safely repeat the rest. */
static void connection_go_away(struct grpc_connection *connection, const char *reason) {
    int32_t last = nghttp2_session_get_last_proc_stream_id(connection->session);
    http2_require(nghttp2_submit_goaway(connection->session, NGHTTP2_FLAG_NONE, last,
                                        NGHTTP2_NO_ERROR, (const uint8_t *)reason, strlen(reason)));
    connection_write(connection);
    grpc_connection_wake(connection);
}

static void open_session(struct grpc_connection *connection) {
    static const nghttp2_settings_entry settings[] = {
        {NGHTTP2_SETTINGS_MAX_CONCURRENT_STREAMS, GRPC_MAX_STREAMS},
        {NGHTTP2_SETTINGS_INITIAL_WINDOW_SIZE, HTTP2_STREAM_WINDOW_BYTES},
        {NGHTTP2_SETTINGS_MAX_HEADER_LIST_SIZE, GRPC_MAX_METADATA_BYTES}};
    const struct grpc_server *server = connection->server;
    http2_require(nghttp2_session_server_new2(&connection->session, server->callbacks, connection,
                                              server->session_options));
    http2_require(nghttp2_submit_settings(connection->session, NGHTTP2_FLAG_NONE, settings,
                                          ARRAY_LEN(settings)));
    http2_require(nghttp2_session_set_local_window_size(connection->session, NGHTTP2_FLAG_NONE, 0,
                                                        HTTP2_CONNECTION_WINDOW_BYTES));
}

static void open_connection(struct grpc_server *server, struct stream *socket,
                            const char *refusal) {
    static const struct stream_handler handler = {
        .on_input = on_activity, .on_drain = on_activity, .on_close = on_close};
    struct grpc_connection *connection = MEM_NEW(struct grpc_connection);
    connection->server = server;
    connection->socket = socket;
    connection->refusal = refusal;
    connection->task = (struct run_item){
        .env = server->options.env, .callback = connection_run, .arg = connection};
    open_session(connection);
    stream_set_handler(socket, &handler, connection);
    env_timer_init(&connection->keep_alive, on_keep_alive, connection);
    on_keep_alive(connection);
    bool is_surplus = places_take(&server->connections, &connection->place,
                                  server->options.max_connections) != NULL;
    server->open_connections->value = server->connections.count;
    if (is_surplus || server->draining) {
        connection_go_away(connection, is_surplus ? "too many connections" : "shutting down");
        connection_fail(connection);
    }
}

static void on_accept(void *server, struct stream *socket) {
    open_connection(server, socket, NULL);
}

void grpc_server_refuse(struct grpc_server *server, struct stream *socket, const char *reason) {
    open_connection(server, socket, reason);
}

static enum port_match recognize(struct slice first) {
    struct slice preface = SLICE_LITERAL(NGHTTP2_CLIENT_MAGIC);
    if (slice_has_prefix(first, preface)) return PORT_YES;
    return slice_has_prefix(preface, first) ? PORT_NEED_MORE : PORT_NO;
}

struct port_protocol grpc_server_protocol(struct grpc_server *server) {
    return (struct port_protocol){"grpc", recognize, on_accept, server};
}

struct grpc_server *grpc_server_new(const struct grpc_server_options *options) {
    struct grpc_server *server = MEM_NEW(struct grpc_server);
    server->options = *options;
    if (options->max_connections == 0) server->options.max_connections = GRPC_CONNECTIONS_DEFAULT;
    if (options->max_buffered_bytes == 0)
        server->options.max_buffered_bytes = threshold_value(
            options->env, THRESHOLD_GRPC_BUFFERED_BYTES, GRPC_BUFFERED_BYTES_DEFAULT);
    http2_require(nghttp2_session_callbacks_new(&server->callbacks));
    grpc_streams_set_callbacks(server->callbacks);
    http2_require(nghttp2_option_new(&server->session_options));
    nghttp2_option_set_no_auto_window_update(server->session_options, 1);
    /* etcd's Go client puts a whole URL into :authority, which nghttp2's checks would refuse. */
    nghttp2_option_set_no_http_messaging(server->session_options, 1);
    nghttp2_option_set_no_closed_streams(server->session_options, 1);
    /* Clients end watches and keep-alives by cancelling them, and nghttp2 would close a connection
     * after 1,000 of those. A cancelled call costs no more than one that is left to finish. */
    nghttp2_option_set_stream_reset_rate_limit(server->session_options, UINT32_MAX, UINT32_MAX);
    server->calls_total =
        metrics_counter(options->metrics, "cairn_grpc_calls_total", "gRPC calls received.");
    server->failures_total = metrics_counter(options->metrics, "cairn_grpc_failures_total",
                                             "gRPC calls answered with an error.");
    server->open_connections =
        metrics_gauge(options->metrics, "cairn_grpc_connections", "Open gRPC connections.");
    return server;
}

void grpc_server_drain(struct grpc_server *server, void (*done)(void *arg), void *arg) {
    struct env *env = server->options.env;
    if (server->draining) return;
    server->draining = true;
    env_timer_init(&server->drained, done, arg);
    env_timer_start(env, &server->drained,
                    env_deadline_ns(env, server->connections.count > 0 ? NS_PER_S : 0));
    for (struct place *place = server->connections.oldest; place != NULL; place = place->newer)
        connection_go_away(connection_at(place), "shutting down");
}

void grpc_server_free(struct grpc_server *server) {
    if (server == NULL) return;
    env_timer_stop(&server->drained);
    while (server->connections.oldest != NULL)
        connection_free(connection_at(server->connections.oldest));
    nghttp2_session_callbacks_del(server->callbacks);
    nghttp2_option_del(server->session_options);
    mem_free(server);
}
