/* http_server.c - connections that ask for pages (http_server.h). What their bytes mean is http.c's
 * to know, what a page says its owner's.
 *
 * A connection is in one of four phases; `look_at_input` moves it to that which its input and
 * output call for, and starts the time that it has there.
 *
 *   IDLE     nothing is asked          -> ASKING by the first byte of a request
 *   ASKING   a request is incomplete   -> IDLE by its end, or WAITING, or TAKING
 *   WAITING  its page has said "later" -> any, after http_server_resume
 *   TAKING   answers wait for a reader -> IDLE, ASKING when they are on their way */
#include "http_server.h"

#include <assert.h>

#include "http.h"
#include "mem.h"
#include "places.h"

enum phase { IDLE, ASKING, WAITING, TAKING };

enum progress { GOES_ON, PUT_OFF, HAS_TO_END, DELEGATED };

struct connection {
    struct http_server *server;
    struct stream *stream;
    enum phase phase;
    struct env_timer timer; /* ends the phase, and the connection with it */
    struct env_task resume;
    struct place place; /* taken anew by each request */
};

struct http_server {
    struct env *env;
    size_t max_connections;
    uint64_t request_timeout_ns, idle_timeout_ns;
    struct http_page pages[HTTP_MAX_PAGES];
    size_t page_count;
    struct port_protocol delegate; /* zero-filled: none */
    http_guard *guard;             /* NULL: none */
    void *guard_arg;
    struct places connections;
    struct counter *requests;
    struct counter *open; /* gauge */
};

struct http_server *http_server_new(const struct http_server_options *options) {
    struct http_server *server = MEM_NEW(struct http_server);
    server->env = options->env;
    server->max_connections = options->max_connections ? options->max_connections : 64;
    server->request_timeout_ns =
        options->request_timeout_ns ? options->request_timeout_ns : 10 * NS_PER_S;
    server->idle_timeout_ns = options->idle_timeout_ns ? options->idle_timeout_ns : 120 * NS_PER_S;
    server->requests =
        metrics_counter(options->metrics, "cairn_http_requests_total", "Pages asked for.");
    server->open = metrics_gauge(options->metrics, "cairn_http_connections",
                                 "Connections open that ask for pages.");
    return server;
}

void http_server_add(struct http_server *server, const struct http_page *page) {
    assert(server->page_count < HTTP_MAX_PAGES);
    server->pages[server->page_count++] = *page;
}

void http_server_delegate(struct http_server *server, const struct port_protocol *protocol) {
    server->delegate = *protocol;
}

void http_server_set_guard(struct http_server *server, http_guard *guard, void *arg) {
    server->guard = guard;
    server->guard_arg = arg;
}

/* ---- answers -------------------------------------------------------------------------------- */

static const struct http_page *find_page(const struct http_server *server, struct slice path) {
    for (size_t i = 0; i < server->page_count; i++)
        if (slice_equal(path, slice_of_string(server->pages[i].path))) return &server->pages[i];
    return NULL;
}

static void list_pages(const struct http_server *server, struct buf *body) {
    buf_append_string(body, "there is no such page; there are:\n");
    for (size_t i = 0; i < server->page_count; i++)
        buf_printf(body, "  %s\n", server->pages[i].path);
}

static struct http_answer write_page(const struct http_server *server, const struct stream *stream,
                                     const struct http_request *request, struct buf *body) {
    if (server->guard != NULL) {
        unsigned code =
            server->guard(server->guard_arg, stream, request->path, request->authorization, body);
        if (code != 200) return (struct http_answer){.code = code, .type = "text/plain"};
    }
    const struct http_page *page = find_page(server, request->path);
    if (!page) {
        list_pages(server, body);
        return (struct http_answer){.code = 404, .type = "text/plain"};
    }
    if (request->method == HTTP_OTHER) {
        buf_append_string(body, "a page can only be read\n");
        return (struct http_answer){.code = 405, .type = "text/plain", .allow = "GET, HEAD"};
    }
    return (struct http_answer){
        .code = page->write(page->arg, body), .type = page->type, .headers = page->headers};
}

static void send_answer(struct connection *connection, struct http_answer *answer,
                        const struct buf *body, bool head_only, bool keep_alive) {
    struct buf out = BUF_INIT;
    answer->wall_ns = env_wall_ns(connection->server->env);
    answer->body = buf_slice(body);
    http_answer_write(answer, true, keep_alive, &out); /* a large body is spared a copy */
    stream_write(connection->stream, buf_slice(&out));
    if (!head_only) stream_write(connection->stream, answer->body);
    buf_deinit(&out);
}

/* ---- connections ---------------------------------------------------------------------------- */

/* Forgets the stream; what becomes of it is the caller's. */
static struct stream *forget(struct connection *connection) {
    struct http_server *server = connection->server;
    struct stream *stream = connection->stream;
    env_timer_stop(&connection->timer);
    env_unpost(server->env, &connection->resume);
    place_leave(&connection->place);
    server->open->value = server->connections.count;
    mem_free(connection);
    return stream;
}

static void take_place(struct connection *connection) {
    struct http_server *server = connection->server;
    struct place *oldest =
        places_take(&server->connections, &connection->place, server->max_connections);
    if (oldest) stream_close(forget(CONTAINER_OF(oldest, struct connection, place)));
    server->open->value = server->connections.count;
}

static void set_phase(struct connection *connection, enum phase phase) {
    const struct http_server *server = connection->server;
    if (connection->phase == phase && env_timer_started(&connection->timer)) return;
    connection->phase = phase;
    uint64_t limit_ns = phase == IDLE ? server->idle_timeout_ns : server->request_timeout_ns;
    env_timer_start(server->env, &connection->timer, env_now_ns(server->env) + limit_ns);
}

static void refuse(struct connection *connection, const struct error *error) {
    struct buf body = BUF_INIT;
    struct http_answer answer = {.code = http_refusal(error->status), .type = "text/plain"};
    buf_printf(&body, "%s\n", error->message);
    send_answer(connection, &answer, &body, false, false);
    buf_deinit(&body);
}

static enum progress answer_request(struct connection *connection,
                                    const struct http_request *request) {
    struct buf body = BUF_INIT;
    struct http_answer answer = write_page(connection->server, connection->stream, request, &body);
    bool keep_alive = request->keep_alive && !request->has_body;
    if (answer.code != HTTP_LATER)
        send_answer(connection, &answer, &body, request->method == HTTP_HEAD, keep_alive);
    buf_deinit(&body);
    if (answer.code == HTTP_LATER) return PUT_OFF;
    counter_add(connection->server->requests, 1);
    return keep_alive ? GOES_ON : HAS_TO_END;
}

static bool is_for_delegate(const struct connection *connection) {
    const struct port_protocol *delegate = &connection->server->delegate;
    struct slice first = stream_input(connection->stream);
    if (first.len > PORT_MAX_FIRST_BYTES) first.len = PORT_MAX_FIRST_BYTES;
    return delegate->recognize && first.len > 0 && delegate->recognize(first) == PORT_YES;
}

/* A request that is put off stays in the input, and is read anew. */
static enum progress answer_all(struct connection *connection) {
    while (stream_writable(connection->stream)) {
        if (is_for_delegate(connection)) return DELEGATED;
        struct http_request request;
        struct error error;
        size_t size;
        enum status status =
            http_request_read(stream_input(connection->stream), &request, &size, &error);
        if (status == STATUS_WOULD_BLOCK) return GOES_ON;
        if (status != STATUS_OK) refuse(connection, &error);
        enum progress progress =
            status == STATUS_OK ? answer_request(connection, &request) : HAS_TO_END;
        if (progress != GOES_ON) return progress;
        stream_consume(connection->stream, size);
        env_timer_stop(&connection->timer); /* what follows has its own time */
        take_place(connection);
    }
    return GOES_ON;
}

static void look_at_input(void *arg, struct stream *stream) {
    struct connection *connection = arg;
    const struct port_protocol *delegate = &connection->server->delegate;
    enum progress progress = answer_all(connection);
    if (progress == DELEGATED)
        delegate->accept(delegate->arg, forget(connection));
    else if (progress == HAS_TO_END)
        stream_close(forget(connection));
    else if (progress == PUT_OFF)
        set_phase(connection, WAITING);
    else if (!stream_writable(stream))
        set_phase(connection, TAKING);
    else
        set_phase(connection, stream_input(stream).len > 0 ? ASKING : IDLE);
}

static void on_resume(void *arg) {
    struct connection *connection = arg;
    look_at_input(connection, connection->stream);
}

void http_server_resume(struct http_server *server) {
    for (struct place *place = server->connections.oldest; place; place = place->newer) {
        struct connection *connection = CONTAINER_OF(place, struct connection, place);
        if (connection->phase == WAITING) env_post(server->env, &connection->resume);
    }
}

static void on_close(void *arg, struct stream *stream, enum status reason) {
    (void)stream;
    (void)reason; /* a client may go whenever it likes */
    (void)forget(arg);
}

static void on_timeout(void *arg) { stream_close(forget(arg)); }

void http_server_accept(struct http_server *server, struct stream *stream) {
    static const struct stream_handler handler = {
        .on_input = look_at_input, .on_drain = look_at_input, .on_close = on_close};
    struct connection *connection = MEM_NEW(struct connection);
    connection->server = server;
    connection->stream = stream;
    env_timer_init(&connection->timer, on_timeout, connection);
    connection->resume = (struct env_task){.callback = on_resume, .arg = connection};
    stream_set_read_limit(stream, 2 * HTTP_HEAD_MAX);
    stream_set_handler(stream, &handler, connection);
    set_phase(connection, ASKING);
    take_place(connection);
}

void http_server_free(struct http_server *server) {
    if (!server) return;
    while (server->connections.oldest)
        stream_close(forget(CONTAINER_OF(server->connections.oldest, struct connection, place)));
    mem_free(server);
}

/* ---- as a protocol of a port ---------------------------------------------------------------- */

static enum port_match recognize(struct slice first) {
    bool certain;
    if (!http_recognize(first, &certain)) return PORT_NO;
    return certain ? PORT_YES : PORT_NEED_MORE;
}

static void protocol_accept(void *server, struct stream *stream) {
    http_server_accept(server, stream);
}

struct port_protocol http_server_protocol(struct http_server *server) {
    return (struct port_protocol){"http", recognize, protocol_accept, server};
}
