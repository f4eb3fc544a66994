/* env_datagram.c - calls through the table of a datagram socket. */
#include "env_datagram.h"

#include "env_impl.h"

enum status env_datagram_open(struct env *env, const struct datagram_options *options,
                              struct datagram_socket **out, struct error *error) {
    if (env->ops->datagram_open == NULL)
        return error_set(error, STATUS_UNSUPPORTED, "this environment has no datagrams");
    return env->ops->datagram_open(env, options, out, error);
}

void datagram_close(struct datagram_socket *socket) {
    if (socket != NULL) socket->ops->close(socket);
}

enum status datagram_receive(struct datagram_socket *socket, void *out, size_t capacity,
                             size_t *len, struct datagram_address *from) {
    return socket->ops->receive(socket, out, capacity, len, from);
}

struct datagram_address datagram_peer(const struct datagram_socket *socket) { return socket->peer; }

void datagram_send(struct datagram_socket *socket, const struct datagram_address *to,
                   struct slice data) {
    socket->ops->send(socket, to, data);
}
