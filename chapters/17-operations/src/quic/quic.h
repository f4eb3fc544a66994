/* quic.h - an experimental transport: RPC between nodes over QUIC (RFC 9000), by OpenSSL 3.5.
 *
 * It replaces the dialer of a secure env. A node has one connection to each peer that it dials, and
 * each dial opens a stream on it, so every traffic class has a stream of its own. Accepted streams
 * go to the node's port like TCP connections. Loop only. See final/docs/quic.md.
 *
 * Invariants
 *  1. Both ends must show a node certificate. It is checked as in tls.h, against the TLS endpoint's
 *     current context.
 *  2. A dial that QUIC cannot serve uses TLS over TCP, on which every node still listens.
 *  3. A stream that is open never changes its transport. Once QUIC reaches a peer, the streams over
 *     TCP are closed, and their owners dial again.
 *  4. Handshakes, connections, streams and the datagrams that one turn reads are bounded. */
#ifndef CAIRN_QUIC_H
#define CAIRN_QUIC_H

#include "metrics.h"
#include "tls_stream.h"

struct quic;

struct quic_options {
    struct env *env;
    struct metrics *metrics;
    struct tls_endpoint *tls; /* listens already, and outlives the transport */
    const char *host;         /* to listen on, with the number of the endpoint's port */
};

/* False unless the program was built with `make QUIC=1`. */
bool quic_is_built_in(void);
/* Starts the transport. IN_USE or IO: the UDP port cannot be opened. UNSUPPORTED: QUIC is not built
 * in, or the env has no datagrams. */
enum status quic_open(const struct quic_options *options, struct quic **out,
                      struct error *error) MUST_CHECK;
/* Appends the gauge of links by peer and transport. NULL appends nothing. */
void quic_render_links(const struct quic *quic, struct buf *out);
/* Breaks the remaining streams, tells the peers, and restores the TLS dialer. NULL is fine. */
void quic_free(struct quic *quic);

#endif
