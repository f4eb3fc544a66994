/* quic_connection.c - one connection, at either end: its handshake, its streams and its end. */
#include <inttypes.h>
#include <stdio.h>

#include "mem.h"
#include "quic_internal.h"

/* The error codes with which we close a connection. */
enum { CLOSED_IN_ORDER = 0, CLOSED_BY_FAILURE = 1 };
/* A TLS alert is sent as this code plus its number (RFC 9001, 4.8). */
enum { TLS_ALERT_BASE = 0x100, TLS_ALERT_MASK = 0xff };

/* ---- certificates --------------------------------------------------------------------------- */

static int on_verified(int valid, X509_STORE_CTX *store) {
    return valid && (X509_STORE_CTX_get_error_depth(store) > 0 || tls_require_node(store));
}

/* They are set on each connection, because a listener cannot change its SSL_CTX on a reload. */
void quic_use_certificates(const struct quic *quic, SSL *ssl, const char *host) {
    SSL_CTX *current = quic->tls->context->ssl;
    STACK_OF(X509) *chain = NULL;
    SSL_CTX_get0_chain_certs(current, &chain);
    openssl_require(SSL_use_cert_and_key(ssl, SSL_CTX_get0_certificate(current),
                                         SSL_CTX_get0_privatekey(current), chain, 1) &&
                    SSL_set1_verify_cert_store(ssl, SSL_CTX_get_cert_store(current)));
    SSL_set_verify(ssl, SSL_VERIFY_PEER | SSL_VERIFY_FAIL_IF_NO_PEER_CERT, on_verified);
    tls_expect(SSL_get0_param(ssl), host, (int64_t)(env_wall_ns(quic->env) / NS_PER_S));
}

static void report_tls_failure(struct quic_connection *connection, const SSL_CONN_CLOSE_INFO *end) {
    struct quic *quic = connection->socket->quic;
    long verdict = SSL_get_verify_result(connection->ssl);
    const char *why = SSL_alert_desc_string_long((int)(end->error_code & TLS_ALERT_MASK));
    if (verdict == X509_V_ERR_APPLICATION_VERIFICATION)
        why = "a node's common name must be \"" TLS_NAME_NODE "\"";
    else if (verdict != X509_V_OK)
        why = X509_verify_cert_error_string(verdict);
    (void)snprintf(connection->security.failure, ERROR_MESSAGE_MAX, "%s: %s",
                   end->flags & SSL_CONN_CLOSE_FLAG_LOCAL ? "we rejected the peer"
                                                          : "the peer rejected us",
                   why);
    counter_add(quic->handshake_failures, 1);
    uint64_t suppressed;
    if (log_limit_allow(&quic->log_limit, env_now_ns(quic->env), &suppressed))
        log_warn(env_log(quic->env), "quic", "handshake failed peer=%s suppressed=%" PRIu64 ": %s",
                 connection->address, suppressed, connection->security.failure);
}

/* ---- life cycle ----------------------------------------------------------------------------- */

void quic_connection_end(struct quic_connection *connection, enum status status,
                         const char *reason) {
    if (connection->end_reason != NULL) return;
    connection->end_status = status;
    connection->end_reason = reason;
    quic_socket_wake(connection->socket);
}

static void on_handshake_timeout(void *connection) {
    quic_connection_end(connection, STATUS_IO, "the handshake timed out");
}

struct quic_connection *quic_connection_new(struct quic_socket *socket, SSL *ssl, const char *host,
                                            uint16_t port) {
    struct env *env = socket->quic->env;
    struct quic_connection *connection = MEM_NEW(struct quic_connection);
    connection->socket = socket;
    connection->ssl = ssl;
    (void)snprintf(connection->address, sizeof(connection->address), "%s:%u", host, (unsigned)port);
    openssl_require(SSL_set_event_handling_mode(ssl, SSL_VALUE_EVENT_HANDLING_MODE_EXPLICIT) &&
                    SSL_set_default_stream_mode(ssl, SSL_DEFAULT_STREAM_MODE_NONE));
    env_timer_init(&connection->handshake_timeout, on_handshake_timeout, connection);
    env_timer_start(env, &connection->handshake_timeout,
                    env_deadline_ns(env, QUIC_IDLE_TIMEOUT_MS * NS_PER_MS));
    return connection;
}

/* The last packet is sent once. If it is lost, the peer's idle timeout ends the connection. */
void quic_connection_free(struct quic_connection *connection) {
    bool in_order = connection->end_status == STATUS_CLOSED;
    SSL_SHUTDOWN_EX_ARGS args = {.quic_error_code = in_order ? CLOSED_IN_ORDER : CLOSED_BY_FAILURE};
    (void)SSL_shutdown_ex(connection->ssl,
                          SSL_SHUTDOWN_FLAG_NO_STREAM_FLUSH | SSL_SHUTDOWN_FLAG_NO_BLOCK, &args,
                          sizeof(args));
    quic_socket_flush(connection->socket);
    while (connection->streams.oldest != NULL) {
        struct quic_stream *stream =
            CONTAINER_OF(connection->streams.oldest, struct quic_stream, place);
        stream->security = connection->security;
        quic_stream_release(stream, connection->end_status);
    }
    place_leave(&connection->place);
    env_timer_stop(&connection->handshake_timeout);
    SSL_free(connection->ssl);
    mem_free(connection);
    ERR_clear_error();
}

/* ---- steps ---------------------------------------------------------------------------------- */

static void for_each_stream(struct quic_connection *connection,
                            void (*visit)(struct quic_stream *stream)) {
    for (struct place *place = connection->streams.oldest, *next; place != NULL; place = next) {
        next = place->newer;
        visit(CONTAINER_OF(place, struct quic_stream, place));
    }
}

void quic_connection_send(struct quic_connection *connection) {
    /* The first call makes a client send its first message. */
    if (!connection->established) (void)SSL_do_handshake(connection->ssl);
    for_each_stream(connection, quic_stream_send);
}

static void check_handshake(struct quic_connection *connection) {
    if (connection->established || SSL_do_handshake(connection->ssl) != 1) return;
    env_timer_stop(&connection->handshake_timeout);
    connection->established = true;
    connection->security = (struct stream_security){.kind = PEER_NODE, .name = TLS_NAME_NODE};
}

static void check_end(struct quic_connection *connection) {
    SSL_CONN_CLOSE_INFO end;
    if (connection->socket->unavailable)
        quic_connection_end(connection, STATUS_IO, "the UDP port is unreachable");
    if (SSL_get_conn_close_info(connection->ssl, &end, sizeof(end)) != 1) return;
    bool by_transport = end.flags & SSL_CONN_CLOSE_FLAG_TRANSPORT;
    if (by_transport && (end.error_code & ~(uint64_t)TLS_ALERT_MASK) == TLS_ALERT_BASE) {
        report_tls_failure(connection, &end);
        quic_connection_end(connection, STATUS_IO, "the handshake failed");
    } else if (end.flags & SSL_CONN_CLOSE_FLAG_LOCAL) {
        bool is_idle = end.error_code == OSSL_QUIC_LOCAL_ERR_IDLE_TIMEOUT;
        quic_connection_end(connection, STATUS_IO, is_idle ? "no response" : "protocol error");
    } else {
        bool in_order = !by_transport && end.error_code == CLOSED_IN_ORDER;
        quic_connection_end(connection, in_order ? STATUS_CLOSED : STATUS_IO, "closed by the peer");
    }
}

static void accept_streams(struct quic_connection *connection) {
    const struct quic *quic = connection->socket->quic;
    while (connection->streams.count < QUIC_STREAMS_MAX &&
           SSL_get_accept_stream_queue_len(connection->ssl) > 0) {
        SSL *ssl = SSL_accept_stream(connection->ssl, SSL_ACCEPT_STREAM_NO_BLOCK);
        if (ssl == NULL) return;
        struct quic_stream *stream = quic_stream_new(quic->env);
        memcpy(stream->base.peer, connection->address, sizeof(stream->base.peer));
        quic_stream_attach(stream, connection, ssl);
        stream_opened(&stream->base, false);
        port_accept(quic->tls->port, &stream->base);
    }
}

void quic_connection_receive(struct quic_connection *connection) {
    check_handshake(connection);
    check_end(connection);
    if (connection->established && connection->end_reason == NULL) accept_streams(connection);
    for_each_stream(connection, quic_stream_receive);
    ERR_clear_error(); /* tls_session.c expects an empty queue */
}
