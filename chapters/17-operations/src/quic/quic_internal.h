/* quic_internal.h - what the files of the QUIC transport share.
 *
 * OpenSSL does nothing by itself here. Whenever a socket has input, a timer of OpenSSL is due, or a
 * stream has output, the socket's owner (quic.c or quic_dialer.c) runs one step:
 *
 *     quic_connection_send       copies the streams' output into OpenSSL
 *     quic_socket_tick           lets OpenSSL receive, retransmit and send
 *     quic_connection_receive    finishes the handshake, accepts streams, and delivers their input
 *
 * The owners of streams are called inside a step, and may write, close and dial there. Such calls
 * only ask for another step, so a connection's list of streams does not change under a loop. */
#ifndef CAIRN_QUIC_INTERNAL_H
#define CAIRN_QUIC_INTERNAL_H

#include "env_impl.h"
#include "log_limit.h"
#include "quic.h"
#include "tls_internal.h"

#define QUIC_PROTOCOL "\005cairn" /* for ALPN, which QUIC requires */

enum {
    QUIC_STREAMS_MAX = 64, /* of a connection; further ones wait */
    /* A restarted peer ignores the packets of its old connections, so this is how long it may take
     * to reach it again. It also limits a handshake. */
    QUIC_IDLE_TIMEOUT_MS = 3000
};

/* A UDP socket and the OpenSSL object that uses it: the listener, or one dialed connection. */
struct quic_socket {
    struct quic *quic;
    struct datagram_socket *udp;
    SSL *ssl;
    struct env_task step;
    struct env_timer timer;
    int budget;       /* of datagrams that may still be read in this turn */
    bool unavailable; /* see datagram_receive */
    /* Of the last datagram. It is the sender of a connection that the last tick has created. */
    struct datagram_address source;
};

struct quic_connection {
    struct quic_socket *socket;
    SSL *ssl;
    struct place place; /* if accepted: among the handshakes or the connections */
    struct places streams;
    struct stream_security security;
    struct env_timer handshake_timeout;
    bool established;
    const char *end_reason; /* static; once it is set, the next step frees the connection */
    enum status end_status; /* for its streams */
    char address[64];
};

struct quic_stream {
    struct stream base; /* base.lower is set if it has fallen back to TCP */
    struct stream_security security;
    struct quic_connection *connection; /* NULL unless it runs over QUIC */
    SSL *ssl;
    struct place place; /* in a list of its connection or of its peer */
    struct buf sending; /* its last base.in_flight bytes are not in OpenSSL yet */
    bool sent_end, received_end;
    struct env_timer timer; /* of the fallback while dialing, and of the close */
    struct env_task free_task;
    struct env_cleanup cleanup;

    /* Of a dial. */
    struct quic_peer *peer;
    uint64_t deadline_ns;
    enum traffic_class traffic;
};

struct quic {
    struct env *env;
    struct tls_endpoint *tls;
    SSL_CTX *client_context, *server_context; /* without certificates */
    BIO_METHOD *bio_method;

    struct quic_socket listener;
    struct places handshakes, connections; /* accepted */

    struct env_dialer dialer;
    struct places peers;

    struct log_limit log_limit;
    struct counter *datagrams_sent, *datagrams_received, *handshake_failures, *handshakes_pending;
};

/* quic_socket.c */
BIO_METHOD *quic_bio_method_new(void);
/* Takes ownership of `ssl` on success. options.on_ready and options.arg are the function that runs
 * one step, and its argument. */
enum status quic_socket_open(struct quic_socket *socket, struct quic *quic, SSL *ssl,
                             struct datagram_options options, struct error *error) MUST_CHECK;
void quic_socket_close(struct quic_socket *socket);
/* Asks for a step in this turn. */
void quic_socket_wake(struct quic_socket *socket);
void quic_socket_tick(struct quic_socket *socket);
/* Sends what is ready, without receiving. */
void quic_socket_flush(struct quic_socket *socket);

/* quic_connection.c */
/* Applies the endpoint's current certificates to `ssl`. `host` is NULL at the server. */
void quic_use_certificates(const struct quic *quic, SSL *ssl, const char *host);
/* Takes over a reference to `ssl`. */
struct quic_connection *quic_connection_new(struct quic_socket *socket, SSL *ssl, const char *host,
                                            uint16_t port);
/* Sets end_reason, unless it is set. */
void quic_connection_end(struct quic_connection *connection, enum status status,
                         const char *reason);
void quic_connection_send(struct quic_connection *connection);
void quic_connection_receive(struct quic_connection *connection);
/* Ends the connection's streams and tells the peer. */
void quic_connection_free(struct quic_connection *connection);

/* quic_stream.c */
struct quic_stream *quic_stream_new(struct env *env);
/* Runs the stream over `ssl`, and takes ownership of `ssl`. The caller then calls stream_opened. */
void quic_stream_attach(struct quic_stream *stream, struct quic_connection *connection, SSL *ssl);
/* These two may release the stream. */
void quic_stream_send(struct quic_stream *stream);
void quic_stream_receive(struct quic_stream *stream);
/* Detaches the stream from its list and its transport. If the owner has not closed the stream, it
 * ends with this status. */
void quic_stream_release(struct quic_stream *stream, enum status status);

/* quic_fallback.c */
/* For a stream that is dialing or runs over TCP. */
extern const struct stream_ops quic_fallback_ops;
void quic_fallback_dial(struct quic_stream *stream, struct env_dialer *tls, const char *host,
                        uint16_t port);
/* Closes the TCP connection, if there is one. */
void quic_fallback_close(struct quic_stream *stream);

/* quic_dialer.c */
void quic_dialer_start(struct quic *quic);
void quic_dialer_stop(struct quic *quic);

#endif
