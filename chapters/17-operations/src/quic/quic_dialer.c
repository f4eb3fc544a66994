/* quic_dialer.c - chooses the transport of each dial.
 *
 * A dial waits for the peer's QUIC connection. It falls back to TCP when that fails, which is
 * immediate if the peer's host reports the UDP port closed, or after FALLBACK_DELAY_NS. While a
 * peer has streams over TCP, QUIC is tried again at every review. */
#include <ctype.h>

#include "mem.h"
#include "quic_internal.h"

#define FALLBACK_DELAY_NS (500 * NS_PER_MS)
#define REVIEW_INTERVAL_NS (2 * NS_PER_S)

/* An address that streams were dialed to. It is freed at the first review that finds none. */
struct quic_peer {
    struct quic *quic;
    struct place place;
    char *host;
    uint16_t port;
    struct quic_socket socket;          /* open while there is a connection */
    struct quic_connection *connection; /* may be NULL */
    unsigned failures;                  /* each moves on to the host's next address */
    struct places waiting, over_tcp;    /* streams */
    struct env_timer review;
};

static struct quic_stream *first_of(const struct places *streams) {
    return CONTAINER_OF(streams->oldest, struct quic_stream, place);
}

static size_t count_over_quic(const struct quic_peer *peer) {
    return peer->connection != NULL ? peer->connection->streams.count : 0;
}

/* ---- changing the transport ----------------------------------------------------------------- */

static void fall_back(void *arg) {
    struct quic_stream *stream = arg;
    struct quic_peer *peer = stream->peer;
    env_timer_stop(&stream->timer);
    (void)places_take(&peer->over_tcp, &stream->place, SIZE_MAX);
    quic_fallback_dial(stream, &peer->quic->tls->dialer, peer->host, peer->port);
}

/* Their owners dial again, and then get the connection. */
static void leave_tcp(struct quic_peer *peer, enum status status) {
    while (peer->over_tcp.count > 0)
        quic_stream_release(first_of(&peer->over_tcp), status);
}

static void open_waiting_streams(struct quic_peer *peer) {
    while (peer->waiting.count > 0 && count_over_quic(peer) < QUIC_STREAMS_MAX) {
        SSL *ssl = SSL_new_stream(peer->connection->ssl, SSL_STREAM_FLAG_NO_BLOCK);
        ERR_clear_error();
        if (ssl == NULL) return; /* the peer allows no more */
        struct quic_stream *stream = first_of(&peer->waiting);
        quic_stream_attach(stream, peer->connection, ssl);
        stream_opened(&stream->base, true);
    }
}

static void disconnect(struct quic_peer *peer) {
    const struct quic_connection *connection = peer->connection;
    if (connection->established)
        log_info(env_log(peer->quic->env), "quic", "connection to %s ended: %s",
                 connection->address, connection->end_reason);
    else
        peer->failures++;
    quic_connection_free(peer->connection);
    quic_socket_close(&peer->socket);
    peer->connection = NULL;
}

static void step(void *arg) {
    struct quic_peer *peer = arg;
    struct quic_connection *connection = peer->connection;
    bool was_established = connection->established;
    quic_connection_send(connection);
    quic_socket_tick(&peer->socket);
    quic_connection_receive(connection);
    if (connection->end_reason != NULL) {
        disconnect(peer);
        while (peer->waiting.count > 0)
            fall_back(first_of(&peer->waiting));
    } else if (connection->established) {
        if (!was_established) {
            log_info(env_log(peer->quic->env), "quic", "connected to %s", connection->address);
            leave_tcp(peer, STATUS_CLOSED);
        }
        open_waiting_streams(peer);
    }
}

/* On failure there is still no connection, and dials fall back after their delay. */
static void connect_peer(struct quic_peer *peer) {
    SSL *ssl = SSL_new(peer->quic->client_context);
    openssl_require(
        ssl != NULL &&
        SSL_set_alpn_protos(ssl, (const uint8_t *)QUIC_PROTOCOL, sizeof(QUIC_PROTOCOL) - 1) == 0 &&
        SSL_set_feature_request_uint(ssl, SSL_VALUE_QUIC_IDLE_TIMEOUT, QUIC_IDLE_TIMEOUT_MS) &&
        SSL_set_incoming_stream_policy(ssl, SSL_INCOMING_STREAM_POLICY_REJECT, 0));
    quic_use_certificates(peer->quic, ssl, peer->host);
    struct datagram_options options = {.host = peer->host,
                                       .port = peer->port,
                                       .connect = true,
                                       .address_index = peer->failures,
                                       .on_ready = step,
                                       .arg = peer};
    struct error error;
    if (quic_socket_open(&peer->socket, peer->quic, ssl, options, &error) != STATUS_OK) {
        SSL_free(ssl);
        return;
    }
    openssl_require(SSL_up_ref(ssl));
    peer->connection = quic_connection_new(&peer->socket, ssl, peer->host, peer->port);
}

/* ---- peers ---------------------------------------------------------------------------------- */

static void free_peer(struct quic_peer *peer) {
    if (peer->connection != NULL) {
        quic_connection_send(peer->connection);
        quic_socket_flush(&peer->socket);
        quic_connection_end(peer->connection, STATUS_CLOSED, "no longer needed");
        disconnect(peer);
    }
    leave_tcp(peer, STATUS_IO);
    while (peer->waiting.count > 0)
        quic_stream_release(first_of(&peer->waiting), STATUS_UNAVAILABLE);
    env_timer_stop(&peer->review);
    place_leave(&peer->place);
    mem_free(peer->host);
    mem_free(peer);
}

static void schedule_review(struct quic_peer *peer) {
    struct env *env = peer->quic->env;
    env_timer_start(env, &peer->review, env_deadline_ns(env, REVIEW_INTERVAL_NS));
}

static void review(void *arg) {
    struct quic_peer *peer = arg;
    if (peer->waiting.count + peer->over_tcp.count + count_over_quic(peer) == 0) {
        free_peer(peer);
        return;
    }
    if (peer->connection == NULL) connect_peer(peer);
    schedule_review(peer);
}

static struct quic_peer *find_or_add_peer(struct quic *quic, const char *host, uint16_t port) {
    for (struct place *place = quic->peers.oldest; place != NULL; place = place->newer) {
        struct quic_peer *peer = CONTAINER_OF(place, struct quic_peer, place);
        if (peer->port == port && strcmp(peer->host, host) == 0) return peer;
    }
    struct quic_peer *peer = MEM_NEW(struct quic_peer);
    *peer = (struct quic_peer){.quic = quic, .host = mem_strdup(host), .port = port};
    (void)places_take(&quic->peers, &peer->place, SIZE_MAX);
    env_timer_init(&peer->review, review, peer);
    schedule_review(peer);
    return peer;
}

static struct stream *dial(struct env_dialer *dialer, struct env *env, const char *host,
                           uint16_t port, enum traffic_class traffic, uint64_t timeout_ns,
                           const struct stream_handler *handler, void *arg) {
    struct quic_peer *peer =
        find_or_add_peer(CONTAINER_OF(dialer, struct quic, dialer), host, port);
    struct quic_stream *stream = quic_stream_new(env);
    stream_set_handler(&stream->base, handler, arg);
    stream_set_peer(&stream->base, host, port);
    stream->peer = peer;
    stream->traffic = traffic;
    stream->deadline_ns = env_deadline_ns(env, timeout_ns);
    (void)places_take(&peer->waiting, &stream->place, SIZE_MAX);

    uint64_t delay_ns = timeout_ns / 2 < FALLBACK_DELAY_NS ? timeout_ns / 2 : FALLBACK_DELAY_NS;
    if (peer->connection != NULL && peer->connection->established)
        quic_socket_wake(&peer->socket);
    else if (peer->over_tcp.count > 0)
        delay_ns = 0; /* QUIC has just failed another dial */
    else if (peer->connection == NULL)
        connect_peer(peer);
    env_timer_init(&stream->timer, fall_back, stream);
    env_timer_start(env, &stream->timer, env_deadline_ns(env, delay_ns));
    return &stream->base;
}

void quic_dialer_start(struct quic *quic) {
    quic->dialer.dial = dial;
    env_set_dialer(quic->env, &quic->dialer);
}

void quic_dialer_stop(struct quic *quic) {
    while (quic->peers.count > 0)
        free_peer(CONTAINER_OF(quic->peers.oldest, struct quic_peer, place));
    env_set_dialer(quic->env, &quic->tls->dialer);
}

/* ---- metrics -------------------------------------------------------------------------------- */

static void render_links(const struct quic_peer *peer, const char *transport,
                         const struct places *streams, struct buf *out) {
    unsigned count = 0;
    for (struct place *place = streams->oldest; place != NULL; place = place->newer)
        count += CONTAINER_OF(place, struct quic_stream, place)->base.state == STREAM_OPEN;
    buf_append_string(out, "cairn_quic_links{peer=\"");
    for (const char *c = peer->host; *c != '\0'; c++) /* another node has named the host */
        buf_append_byte(out, isalnum((uint8_t)*c) || strchr(".:-_%", *c) ? (uint8_t)*c : '?');
    buf_printf(out, ":%u\",transport=\"%s\"} %u\n", (unsigned)peer->port, transport, count);
}

void quic_render_links(const struct quic *quic, struct buf *out) {
    static const struct places none;
    if (quic == NULL) return;
    metrics_render_gauge("cairn_quic_links", "Open RPC links that this node has dialled.", out);
    for (struct place *place = quic->peers.oldest; place != NULL; place = place->newer) {
        const struct quic_peer *peer = CONTAINER_OF(place, struct quic_peer, place);
        render_links(peer, "quic", peer->connection ? &peer->connection->streams : &none, out);
        render_links(peer, "tcp", &peer->over_tcp, out);
    }
}
