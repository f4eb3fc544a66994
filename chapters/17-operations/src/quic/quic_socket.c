/* quic_socket.c - connects OpenSSL to the env: a BIO over a datagram socket, and a timer. */
#include <arpa/inet.h>

#include "mem.h"
#include "quic_internal.h"

/* A turn reads this many datagrams, or fewer if they belong to handshakes, which cost more. */
enum { TURN_BUDGET = 512, HANDSHAKE_COST = 32 };
enum { LONG_HEADER_BIT = 0x80 }; /* marks the packets of a handshake (RFC 9000, 17.2) */

/* ---- the BIO -------------------------------------------------------------------------------- */

static BIO_MSG *message_at(BIO_MSG *messages, size_t stride, size_t index) {
    return (BIO_MSG *)((char *)messages + index * stride);
}

static void convert_address(struct datagram_address address, BIO_ADDR *out) {
    openssl_require(BIO_ADDR_rawmake(out, address.is_ip6 ? AF_INET6 : AF_INET, address.ip,
                                     address.is_ip6 ? 16 : 4, htons(address.port)));
}

static bool receive_one(struct quic_socket *socket, BIO_MSG *message) {
    struct datagram_address from;
    size_t len = 0;
    while (len == 0) {
        if (socket->budget <= 0) return false;
        socket->budget--;
        enum status status =
            datagram_receive(socket->udp, message->data, message->data_len, &len, &from);
        socket->unavailable = status == STATUS_UNAVAILABLE;
        if (status != STATUS_OK) socket->budget = 0;
    }
    message->data_len = len;
    socket->source = from;
    counter_add(socket->quic->datagrams_received, 1);
    convert_address(from, message->peer);
    return true;
}

/* OpenSSL reads one batch per tick, and does not tell the address of a new connection. So a batch
 * ends after a datagram that could create one. */
static int bio_receive(BIO *bio, BIO_MSG *messages, size_t stride, size_t capacity, uint64_t flags,
                       size_t *count) {
    struct quic_socket *socket = BIO_get_data(bio);
    (void)flags;
    for (*count = 0; *count < capacity;) {
        BIO_MSG *message = message_at(messages, stride, *count);
        if (!receive_one(socket, message)) break;
        ++*count;
        if (*(const uint8_t *)message->data & LONG_HEADER_BIT) {
            socket->budget -= HANDSHAKE_COST;
            break;
        }
    }
    if (*count > 0)
        quic_socket_wake(socket); /* more may be waiting, and acknowledgments make room */
    else
        ERR_raise(ERR_LIB_BIO, BIO_R_NON_FATAL);
    return *count > 0;
}

/* Never fails: QUIC repairs a datagram that the system drops like any other loss. */
static int bio_send(BIO *bio, BIO_MSG *messages, size_t stride, size_t count, uint64_t flags,
                    size_t *sent) {
    const struct quic_socket *socket = BIO_get_data(bio);
    (void)flags;
    for (size_t i = 0; i < count; i++) {
        const BIO_MSG *message = message_at(messages, stride, i);
        struct datagram_address to = {0};
        if (message->peer == NULL || !BIO_ADDR_rawaddress(message->peer, to.ip, NULL)) continue;
        to.is_ip6 = BIO_ADDR_family(message->peer) == AF_INET6;
        to.port = ntohs(BIO_ADDR_rawport(message->peer));
        datagram_send(socket->udp, &to, slice_of(message->data, message->data_len));
    }
    counter_add(socket->quic->datagrams_sent, count);
    *sent = count;
    return 1;
}

/* Even a connected socket must tell its addresses: without one, OpenSSL drops every packet that
 * contains a NEW_TOKEN frame. */
static long bio_control(BIO *bio, int command, long number, void *pointer) {
    const struct quic_socket *socket = BIO_get_data(bio);
    (void)number;
    switch (command) {
    case BIO_CTRL_DGRAM_GET_EFFECTIVE_CAPS:
        return BIO_DGRAM_CAP_HANDLES_DST_ADDR | BIO_DGRAM_CAP_PROVIDES_SRC_ADDR;
    case BIO_CTRL_DGRAM_GET_PEER:
    case BIO_CTRL_DGRAM_DETECT_PEER_ADDR:
        convert_address(datagram_peer(socket->udp), pointer);
        return 1;
    default:
        return 0;
    }
}

BIO_METHOD *quic_bio_method_new(void) {
    BIO_METHOD *method = BIO_meth_new(BIO_TYPE_SOURCE_SINK, "cairn datagrams");
    openssl_require(method != NULL && BIO_meth_set_recvmmsg(method, bio_receive) &&
                    BIO_meth_set_sendmmsg(method, bio_send) &&
                    BIO_meth_set_ctrl(method, bio_control));
    return method;
}

/* ---- steps ---------------------------------------------------------------------------------- */

void quic_socket_wake(struct quic_socket *socket) { env_post(socket->quic->env, &socket->step); }

/* Also for the timer, because an acknowledgment that is still unread is no loss. */
static void on_ready(void *arg) {
    struct quic_socket *socket = arg;
    socket->budget = TURN_BUDGET;
    quic_socket_wake(socket);
}

void quic_socket_tick(struct quic_socket *socket) {
    struct timeval timeout;
    int is_infinite = 1;
    (void)SSL_handle_events(socket->ssl);
    if (!SSL_get_event_timeout(socket->ssl, &timeout, &is_infinite) || is_infinite) {
        env_timer_stop(&socket->timer);
        return;
    }
    /* At least a millisecond: a deadline that stays in the past must not make the loop spin. */
    uint64_t wait_ns = (uint64_t)timeout.tv_sec * NS_PER_S + (uint64_t)timeout.tv_usec * NS_PER_US;
    struct env *env = socket->quic->env;
    env_timer_start(env, &socket->timer,
                    env_deadline_ns(env, wait_ns > NS_PER_MS ? wait_ns : NS_PER_MS));
}

void quic_socket_flush(struct quic_socket *socket) {
    socket->budget = 0;
    quic_socket_tick(socket);
}

enum status quic_socket_open(struct quic_socket *socket, struct quic *quic, SSL *ssl,
                             struct datagram_options options, struct error *error) {
    *socket = (struct quic_socket){.quic = quic,
                                   .step = {.callback = options.on_ready, .arg = options.arg}};
    options.on_ready = on_ready;
    options.arg = socket;
    TRY(env_datagram_open(quic->env, &options, &socket->udp, error));
    BIO *bio = BIO_new(quic->bio_method);
    openssl_require(bio != NULL);
    BIO_set_data(bio, socket);
    BIO_set_init(bio, 1);
    SSL_set_bio(ssl, bio, bio);
    openssl_require(SSL_set_blocking_mode(ssl, 0));
    socket->ssl = ssl;
    env_timer_init(&socket->timer, on_ready, socket);
    return STATUS_OK;
}

void quic_socket_close(struct quic_socket *socket) {
    SSL_free(socket->ssl);
    datagram_close(socket->udp);
    env_timer_stop(&socket->timer);
    env_unpost(socket->quic->env, &socket->step);
}
