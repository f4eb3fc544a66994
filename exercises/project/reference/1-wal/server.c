/* server.c - splits a client's byte stream into requests. */
#include "server.h"

#include "mem.h"
#include "session.h"

struct connection {
    struct stream *stream; /* NULL once closed */
    struct co *coroutine;
    struct session *session;
};

static void on_ready(void *arg, struct stream *stream) {
    (void)stream;
    struct connection *connection = arg;
    co_wake(connection->coroutine);
}

static void on_close(void *arg, struct stream *stream, enum status reason) {
    (void)reason;
    struct connection *connection = arg;
    connection->stream = NULL;
    on_ready(connection, stream);
}

/* Waits for a complete line, and for room for its reply. False if the connection must end. */
static bool read_line(struct connection *connection, struct arena *arena, struct slice *line) {
    while (connection->stream) {
        struct slice input = stream_input(connection->stream);
        const uint8_t *newline = input.len > 0 ? memchr(input.data, '\n', input.len) : NULL;
        size_t len = newline ? (size_t)(newline - input.data) : input.len;
        if (len > PROJECT_LINE_MAX) {
            stream_write(connection->stream, SLICE_LITERAL("ERROR the request is too long\n"));
            return false;
        }
        if (newline && stream_writable(connection->stream)) {
            *line = arena_dup_slice(arena, slice_of(input.data, len));
            stream_consume(connection->stream, len + 1);
            return true;
        }
        if (co_await() != STATUS_OK) break;
    }
    return false;
}

static const char *execute_line(struct session *session, struct arena *arena, struct slice line) {
    /* The layers below use control characters as separators. */
    for (size_t i = 0; i < line.len; i++)
        if (line.data[i] < ' ') return "ERROR the request contains a control character";
    return session_execute(session, arena, arena_string(arena, line));
}

static void serve(void *arg) {
    struct connection *connection = arg;
    struct arena arena;
    struct slice line;
    arena_init(&arena, 0);
    while (read_line(connection, &arena, &line)) {
        const char *reply = execute_line(connection->session, &arena, line);
        if (!connection->stream) break;
        stream_write(connection->stream, slice_of_string(reply));
        stream_write(connection->stream, SLICE_LITERAL("\n"));
        arena_reset(&arena);
    }
    if (connection->stream) stream_close(connection->stream);
    arena_deinit(&arena);
    session_free(connection->session);
    mem_free(connection);
}

static void on_accept(void *arg, struct stream *stream) {
    static const struct stream_handler handler = {
        .on_input = on_ready, .on_drain = on_ready, .on_close = on_close};
    struct node *node = arg;
    struct connection *connection = MEM_NEW(struct connection);
    stream_set_handler(stream, &handler, connection);
    if (co_spawn(node->coroutines, serve, connection, &connection->coroutine) != STATUS_OK) {
        stream_abort(stream);
        mem_free(connection);
        return;
    }
    connection->stream = stream;
    connection->session = session_new(node);
}

enum status server_start(struct node *node, struct error *error) {
    const struct node_address *self = &node->config->nodes[node->config->id];
    struct listener *listener;
    return env_listen(node->env, self->host, self->client_port, on_accept, node, &listener, error);
}
