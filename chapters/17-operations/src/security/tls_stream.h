/* tls_stream.h - TLS as a stream that wraps another, so that no protocol needs to know about it.
 *
 * The streams follow all rules of env.h, on the real machine and in simulation. A TLS error closes
 * one with status IO; stream_tls_failure has the reason. Loop only. */
#ifndef CAIRN_TLS_STREAM_H
#define CAIRN_TLS_STREAM_H

#include "port.h"
#include "tls.h"

/* Must stay valid until its streams have been closed. */
struct tls_endpoint {
    struct env_dialer dialer;    /* for env_set_dialer */
    struct tls_context *context; /* borrowed; may be replaced, which affects only new streams */
    struct port *port;           /* set by tls_endpoint_listen */
    void (*on_failure)(struct tls_endpoint *endpoint, const struct stream *stream); /* optional */
};

void tls_endpoint_init(struct tls_endpoint *endpoint, struct tls_context *context);
/* Makes the port accept TLS, either at once or after PostgreSQL's SSLRequest. The decrypted stream
 * returns to the port, whose limits cover the handshake. Call it before any port_add. Plaintext
 * connections still reach their protocols, which must refuse them. */
void tls_endpoint_listen(struct tls_endpoint *endpoint, struct port *port);
/* Calls tls_session_offer for a stream that has just been dialed. Does nothing without TLS. */
void tls_stream_offer(struct stream *stream, const char *protocol);

#endif
