/* env_datagram.h - UDP sockets of an env.
 *
 * A datagram may be lost, duplicated or reordered. There is no queue besides the system's socket
 * buffers, and a datagram that does not fit there is lost. Only the real machine has datagrams; the
 * simulator does not. The rules of env.h apply. Close every socket before the env is freed. */
#ifndef CAIRN_ENV_DATAGRAM_H
#define CAIRN_ENV_DATAGRAM_H

#include "env.h"

struct datagram_socket;

struct datagram_address {
    uint8_t ip[16]; /* in network byte order; IPv4 uses the first four bytes */
    bool is_ip6;
    uint16_t port;
};

struct datagram_options {
    const char *host; /* as for env_listen or env_dial */
    uint16_t port;
    /* false: listens on host:port. true: exchanges datagrams with host:port, from any free port. */
    bool connect;
    /* Which address of a host name to connect to, modulo their number. */
    unsigned address_index;
    /* Called in every turn in which datagram_receive may have something to report. For `connect`,
     * the first call says that the host has been looked up; nothing can be sent before it. */
    void (*on_ready)(void *arg);
    void *arg;
};

/* Opens a socket. IN_USE: the port is taken. IO: the system refused for another reason.
 * UNSUPPORTED: this env has no datagrams. */
enum status env_datagram_open(struct env *env, const struct datagram_options *options,
                              struct datagram_socket **out, struct error *error) MUST_CHECK;
/* No callback follows. NULL is fine. */
void datagram_close(struct datagram_socket *socket);

/* Takes one datagram, truncated to `capacity` bytes. WOULD_BLOCK: there is none. UNAVAILABLE, from
 * then on: the host of a connected socket is unknown, or reports that nobody listens there. */
enum status datagram_receive(struct datagram_socket *socket, void *out, size_t capacity,
                             size_t *len, struct datagram_address *from) MUST_CHECK;
/* The remote address of a connected socket, valid from the first on_ready on. All zero if the host
 * is unknown. */
struct datagram_address datagram_peer(const struct datagram_socket *socket);
/* Sends at once and never blocks. A connected socket ignores `to`. */
void datagram_send(struct datagram_socket *socket, const struct datagram_address *to,
                   struct slice data);

#endif
