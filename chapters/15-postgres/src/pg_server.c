/* pg_server.c - the connections of a node: accepting, counting, cancelling, ending them. */
#include "pg_server.h"

#include "mem.h"
#include "pg_connection.h"

#define SQLSTATE_ADMIN_SHUTDOWN "57P01"

struct pg_server {
    struct env *env;
    struct co_pool *coroutines;
    struct sql_server *sql;
    size_t max_connections, reserved_connections, max_strangers;
    uint64_t startup_timeout_ns;
    struct pg_authenticator authenticator;
    struct pg_connection *connections;
    size_t connection_count;
    struct places strangers, clients; /* before and after the startup message */
    bool shutting_down;
    struct env_task shut_down;
    struct counter *accepted, *refused;
    struct counter *open; /* gauge */
};

struct pg_server *pg_server_new(const struct pg_server_options *options) {
    struct pg_server *server = MEM_NEW(struct pg_server);
    server->env = options->env;
    server->coroutines = options->coroutines;
    server->authenticator = options->authenticator;
    server->max_connections = options->max_connections ? options->max_connections : 500;
    server->reserved_connections = options->reserved_connections;
    pg_server_attach(server, options->sql);
    server->max_strangers = options->max_strangers ? options->max_strangers : 128;
    server->startup_timeout_ns =
        options->startup_timeout_ns ? options->startup_timeout_ns : 10 * NS_PER_S;
    server->accepted = metrics_counter(options->metrics, "cairn_pg_connections_total",
                                       "Connections of PostgreSQL clients accepted.");
    server->refused = metrics_counter(options->metrics, "cairn_pg_connections_refused_total",
                                      "Connections of PostgreSQL clients refused: too many.");
    server->open = metrics_gauge(options->metrics, "cairn_pg_connections",
                                 "Connections of PostgreSQL clients that are open.");
    return server;
}

void pg_server_attach(struct pg_server *server, struct sql_server *sql) {
    server->sql = sql;
    if (sql) sql_server_report_max_connections(sql, server->max_connections);
    if (sql) sql_server_report_reserved_connections(sql, server->reserved_connections);
}

/* ---- for connections ------------------------------------------------------------------------ */

struct sql_server *pg_server_sql(const struct pg_server *server) {
    return server->sql;
}

struct log *pg_server_log(const struct pg_server *server) {
    return env_log(server->env);
}

const struct pg_authenticator *pg_server_authenticator(const struct pg_server *server) {
    return &server->authenticator;
}

bool pg_server_admit(struct pg_connection *connection) {
    struct pg_server *server = connection->server;
    if (server->clients.count >= server->max_connections) {
        counter_add(server->refused, 1);
        return false;
    }
    (void)places_take(&server->clients, &connection->place, server->max_connections);
    connection->is_reserved =
        server->clients.count > server->max_connections - server->reserved_connections;
    return true;
}

bool pg_server_may_stay(struct pg_connection *connection) {
    bool is_superuser = strcmp(sql_session_show(connection->session, "is_superuser"), "on") == 0;
    if (is_superuser) sql_session_reserve_memory(connection->session);
    if (is_superuser || !connection->is_reserved) return true;
    counter_add(connection->server->refused, 1);
    return false;
}

void pg_server_interrupt(void *arg) {
    struct pg_connection *connection = arg;
    if (connection->awaiting != PG_AWAIT_NOTHING) co_wake(connection->co);
}

void pg_server_cancel(struct pg_server *server, uint32_t pid, uint32_t cancel_key) {
    if (server->sql) sql_server_cancel(server->sql, pid, cancel_key);
}

static void maybe_shut_down(struct pg_server *server) {
    if (server->shutting_down && server->connection_count == 0 && server->shut_down.callback)
        env_post(server->env, &server->shut_down);
}

void pg_server_forget(struct pg_connection *connection) {
    struct pg_server *server = connection->server;
    if (connection->prev)
        connection->prev->next = connection->next;
    else
        server->connections = connection->next;
    if (connection->next) connection->next->prev = connection->prev;
    place_leave(&connection->place);
    server->connection_count--;
    server->open->value = server->connection_count;
    if (connection->stream) stream_close(connection->stream);
    buf_deinit(&connection->message);
    buf_deinit(&connection->out);
    mem_free(connection);
    maybe_shut_down(server);
}

/* ---- accepting ------------------------------------------------------------------------------ */

/* Reads no more messages; a running statement ends. */
static void end_connection(struct pg_connection *connection) {
    connection->ending = true;
    if (connection->session) sql_session_disconnect(connection->session);
    if (connection->awaiting != PG_AWAIT_NOTHING) co_wake(connection->co);
}

void pg_server_terminate(void *arg, const struct sql_error *reason) {
    struct pg_connection *connection = arg;
    connection->farewell = *reason;
    connection->muted = true;
    end_connection(connection);
}

static void on_startup_timeout(void *arg) { end_connection(arg); }

/* Invariant 6. The oldest ends in a later step; its place is free at once. */
static void take_place_among_strangers(struct pg_connection *connection) {
    struct pg_server *server = connection->server;
    struct place *oldest =
        places_take(&server->strangers, &connection->place, server->max_strangers);
    if (!oldest) return;
    place_leave(oldest);
    end_connection(CONTAINER_OF(oldest, struct pg_connection, place));
}

static void refuse(struct pg_server *server, struct stream *stream, const char *sqlstate,
                   const char *why) {
    struct sql_error error;
    struct buf out = BUF_INIT;
    (void)sql_error_set(&error, sqlstate, "%s", why);
    pg_put_error(&out, "FATAL", &error);
    stream_write(stream, buf_slice(&out));
    buf_deinit(&out);
    stream_close(stream);
    counter_add(server->refused, 1);
}

void pg_server_accept(struct pg_server *server, struct stream *stream) {
    if (server->shutting_down) {
        refuse(server, stream, "57P03", "the database system is shutting down");
        return;
    }
    struct pg_connection *connection = MEM_NEW(struct pg_connection);
    if (co_spawn(server->coroutines, pg_connection_main, connection, &connection->co) !=
        STATUS_OK) {
        refuse(server, stream, SQLSTATE_TOO_MANY_CONNECTIONS, "sorry, too many clients already");
        mem_free(connection);
        return;
    }
    connection->server = server;
    connection->stream = stream;
    connection->read_limit = STREAM_READ_LIMIT_DEFAULT;
    env_random_bytes(server->env, &connection->cancel_key, sizeof connection->cancel_key);
    connection->next = server->connections;
    if (connection->next) connection->next->prev = connection;
    server->connections = connection;
    server->connection_count++;
    server->open->value = server->connection_count;
    counter_add(server->accepted, 1);
    stream_set_handler(stream, &pg_stream_handler, connection);
    env_timer_init(&connection->startup_timer, on_startup_timeout, connection);
    env_timer_start(server->env, &connection->startup_timer,
                    env_now_ns(server->env) + server->startup_timeout_ns);
    take_place_among_strangers(connection);
}

void pg_server_free(struct pg_server *server) {
    if (!server) return;
    server->shutting_down = true;
    server->shut_down.callback = NULL;
    while (server->connections) {
        struct pg_connection *connection = server->connections;
        end_connection(connection);
        co_finish(connection->co);
    }
    env_unpost(server->env, &server->shut_down);
    mem_free(server);
}

size_t pg_server_connections(const struct pg_server *server) { return server->connection_count; }

void pg_server_wind_down(struct pg_server *server, void (*done)(void *arg), void *arg) {
    env_unpost(server->env, &server->shut_down);
    server->shutting_down = true;
    server->shut_down = (struct env_task){.callback = done, .arg = arg};
    for (struct pg_connection *c = server->connections; c; c = c->next) {
        (void)sql_error_set(&c->farewell, SQLSTATE_ADMIN_SHUTDOWN,
                            "terminating connection due to administrator command");
        if (!c->at_work) end_connection(c);
    }
    maybe_shut_down(server);
}

void pg_server_shutdown(struct pg_server *server, void (*done)(void *arg), void *arg) {
    pg_server_wind_down(server, done, arg);
    for (struct pg_connection *c = server->connections; c; c = c->next)
        if (c->at_work) end_connection(c);
}

/* ---- as a protocol of a port ---------------------------------------------------------------- */

static enum port_match recognize(struct slice first) {
    bool certain;
    if (!pg_startup_recognize(first, &certain)) return PORT_NO;
    return certain ? PORT_YES : PORT_NEED_MORE;
}

static void protocol_accept(void *server, struct stream *stream) {
    pg_server_accept(server, stream);
}

struct port_protocol pg_server_protocol(struct pg_server *server) {
    return (struct port_protocol){"postgresql", recognize, protocol_accept, server};
}
