/* quic.c - opens the transport, and accepts connections on the node's UDP port.
 *
 * OpenSSL drops malformed datagrams. It answers a new client with a Retry packet, and keeps no
 * state until the client has shown that it receives at its address (RFC 9000, 8.1.2). */
#include <arpa/inet.h>
#include <openssl/quic.h>

#include "mem.h"
#include "quic_internal.h"

/* Above either limit, the oldest one is closed. */
enum { HANDSHAKES_MAX = 64, CONNECTIONS_MAX = 4096 };

static struct quic_connection *connection_at(struct place *place) {
    return CONTAINER_OF(place, struct quic_connection, place);
}

static void take_place(struct places *places, struct quic_connection *connection, size_t limit) {
    struct place *oldest = places_take(places, &connection->place, limit);
    if (oldest == NULL) return;
    quic_connection_end(connection_at(oldest), STATUS_IO, "too many connections");
    quic_connection_free(connection_at(oldest));
}

static void accept_connections(struct quic *quic) {
    struct quic_socket *listener = &quic->listener;
    while (SSL_get_accept_connection_queue_len(listener->ssl) > 0) {
        SSL *ssl = SSL_accept_connection(listener->ssl, SSL_ACCEPT_CONNECTION_NO_BLOCK);
        if (ssl == NULL) return;
        char host[INET6_ADDRSTRLEN] = "";
        inet_ntop(listener->source.is_ip6 ? AF_INET6 : AF_INET, listener->source.ip, host,
                  sizeof(host));
        take_place(&quic->handshakes,
                   quic_connection_new(listener, ssl, host, listener->source.port), HANDSHAKES_MAX);
    }
}

static void receive_all(struct quic *quic, struct places *places) {
    for (struct place *place = places->oldest, *next; place != NULL; place = next) {
        struct quic_connection *connection = connection_at(place);
        next = place->newer;
        quic_connection_receive(connection);
        if (connection->end_reason != NULL)
            quic_connection_free(connection);
        else if (connection->established && places == &quic->handshakes)
            take_place(&quic->connections, connection, CONNECTIONS_MAX);
    }
}

static void send_all(struct quic *quic) {
    for (struct place *place = quic->connections.oldest; place != NULL; place = place->newer)
        quic_connection_send(connection_at(place));
}

static void step(void *arg) {
    struct quic *quic = arg;
    send_all(quic);
    quic_socket_tick(&quic->listener);
    accept_connections(quic);
    receive_all(quic, &quic->connections);
    receive_all(quic, &quic->handshakes);
    quic->handshakes_pending->value = quic->handshakes.count;
    ERR_clear_error();
}

/* ---- opening and closing -------------------------------------------------------------------- */

/* Called before OpenSSL reads the client's first message. */
static int on_new_connection(SSL_CTX *context, SSL *ssl, void *quic) {
    (void)context;
    quic_use_certificates(quic, ssl, NULL);
    return 1;
}

static int select_protocol(SSL *ssl, const unsigned char **out, unsigned char *out_len,
                           const unsigned char *offered, unsigned offered_len, void *arg) {
    (void)ssl, (void)arg;
    int result =
        SSL_select_next_proto((unsigned char **)out, out_len, (const uint8_t *)QUIC_PROTOCOL,
                              sizeof(QUIC_PROTOCOL) - 1, offered, offered_len);
    return result == OPENSSL_NPN_NEGOTIATED ? SSL_TLSEXT_ERR_OK : SSL_TLSEXT_ERR_ALERT_FATAL;
}

/* As in tls_context.c, sessions are never resumed. */
static SSL_CTX *new_context(const SSL_METHOD *method) {
    SSL_CTX *context = SSL_CTX_new(method);
    openssl_require(context != NULL &&
                    SSL_CTX_set_domain_flags(context, SSL_DOMAIN_FLAG_SINGLE_THREAD));
    SSL_CTX_set_num_tickets(context, 0);
    SSL_CTX_set_session_cache_mode(context, SSL_SESS_CACHE_OFF);
    SSL_CTX_set_mode(context, SSL_MODE_NO_AUTO_CHAIN);
    return context;
}

static void register_metrics(struct quic *quic, struct metrics *metrics) {
    quic->datagrams_sent =
        metrics_counter(metrics, "cairn_quic_datagrams_sent_total", "UDP datagrams sent.");
    quic->datagrams_received = metrics_counter(metrics, "cairn_quic_datagrams_received_total",
                                               "UDP datagrams received, including malformed ones.");
    quic->handshake_failures = metrics_counter(metrics, "cairn_quic_handshake_failures_total",
                                               "QUIC connections that ended with a TLS error.");
    quic->handshakes_pending =
        metrics_gauge(metrics, "cairn_quic_handshakes", "Incoming QUIC handshakes in progress.");
}

bool quic_is_built_in(void) { return true; }

enum status quic_open(const struct quic_options *options, struct quic **out, struct error *error) {
    struct quic *quic = MEM_NEW(struct quic);
    *quic = (struct quic){.env = options->env,
                          .tls = options->tls,
                          .client_context = new_context(OSSL_QUIC_client_method()),
                          .server_context = new_context(OSSL_QUIC_server_method()),
                          .bio_method = quic_bio_method_new()};
    register_metrics(quic, options->metrics);
    SSL_CTX_set_alpn_select_cb(quic->server_context, select_protocol, NULL);
    SSL_CTX_set_new_pending_conn_cb(quic->server_context, on_new_connection, quic);
    SSL *listener = SSL_new_listener(quic->server_context, 0);
    openssl_require(listener != NULL);
    struct datagram_options udp = {.host = options->host,
                                   .port = port_number(options->tls->port),
                                   .on_ready = step,
                                   .arg = quic};
    enum status status = quic_socket_open(&quic->listener, quic, listener, udp, error);
    if (status != STATUS_OK) {
        SSL_free(listener);
        quic_free(quic);
        return status;
    }
    openssl_require(SSL_listen(listener));
    quic_dialer_start(quic);
    *out = quic;
    return STATUS_OK;
}

static void close_all(struct places *places) {
    while (places->count > 0) {
        struct quic_connection *connection = connection_at(places->oldest);
        quic_connection_end(connection, STATUS_CLOSED, "the node is stopping");
        quic_connection_free(connection);
    }
}

void quic_free(struct quic *quic) {
    if (quic == NULL) return;
    quic_dialer_stop(quic);
    send_all(quic);
    if (quic->connections.count > 0) quic_socket_flush(&quic->listener);
    close_all(&quic->handshakes);
    close_all(&quic->connections);
    quic_socket_close(&quic->listener);
    SSL_CTX_free(quic->client_context);
    SSL_CTX_free(quic->server_context);
    BIO_meth_free(quic->bio_method);
    mem_free(quic);
}
