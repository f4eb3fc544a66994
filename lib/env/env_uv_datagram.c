/* env_uv_datagram.c - UDP sockets. libuv only polls them, so that the owner reads each datagram
 * directly into its own buffer. */
#include <errno.h>
#include <fcntl.h>
#include <unistd.h>

#include "env_uv_impl.h"
#include "mem.h"

/* The system may grant less: on Linux, net.core.rmem_max and wmem_max. */
enum { SOCKET_BUFFER_BYTES = 4 * 1024 * 1024 };

struct uv_datagrams {
    struct datagram_socket base;
    struct uv_machine *machine;
    struct datagram_options options; /* without the host */
    int descriptor;                  /* -1 until the address is known */
    bool unavailable;
    uv_poll_t poll;
    struct env_task announce; /* calls on_ready */
    struct uv_name_wait name_wait;
};

union socket_address {
    struct sockaddr any;
    struct sockaddr_in ip4;
    struct sockaddr_in6 ip6;
    struct sockaddr_storage storage;
};

static socklen_t length_of(const union socket_address *address) {
    return address->any.sa_family == AF_INET6 ? sizeof(address->ip6) : sizeof(address->ip4);
}

static void set_port(union socket_address *address, uint16_t port) {
    if (address->any.sa_family == AF_INET6)
        address->ip6.sin6_port = htons(port);
    else
        address->ip4.sin_port = htons(port);
}

static struct datagram_address portable(const union socket_address *address) {
    struct datagram_address out = {.is_ip6 = address->any.sa_family == AF_INET6};
    out.port = ntohs(out.is_ip6 ? address->ip6.sin6_port : address->ip4.sin_port);
    if (out.is_ip6)
        memcpy(out.ip, &address->ip6.sin6_addr, sizeof(address->ip6.sin6_addr));
    else
        memcpy(out.ip, &address->ip4.sin_addr, sizeof(address->ip4.sin_addr));
    return out;
}

/* An ICMP error is reported once, to whichever call comes next. */
static void note_error(struct uv_datagrams *udp) {
    if (!udp->options.connect || errno != ECONNREFUSED) return;
    udp->unavailable = true;
    env_post(&udp->machine->base, &udp->announce);
}

static enum status receive(struct datagram_socket *socket, void *out, size_t capacity, size_t *len,
                           struct datagram_address *from) {
    struct uv_datagrams *udp = CONTAINER_OF(socket, struct uv_datagrams, base);
    if (udp->unavailable) return STATUS_UNAVAILABLE;
    union socket_address address = {.storage = {0}};
    socklen_t address_len = sizeof(address);
    ssize_t received = recvfrom(udp->descriptor, out, capacity, 0, &address.any, &address_len);
    if (received < 0) {
        note_error(udp);
        return udp->unavailable ? STATUS_UNAVAILABLE : STATUS_WOULD_BLOCK;
    }
    *len = (size_t)received;
    *from = portable(&address);
    return STATUS_OK;
}

static void transmit(struct datagram_socket *socket, const struct datagram_address *to,
                     struct slice data) {
    struct uv_datagrams *udp = CONTAINER_OF(socket, struct uv_datagrams, base);
    if (udp->options.connect) {
        if (send(udp->descriptor, data.data, data.len, 0) < 0) note_error(udp);
        return;
    }
    union socket_address address = {.storage = {.ss_family = to->is_ip6 ? AF_INET6 : AF_INET}};
    set_port(&address, to->port);
    if (to->is_ip6)
        memcpy(&address.ip6.sin6_addr, to->ip, sizeof(address.ip6.sin6_addr));
    else
        memcpy(&address.ip4.sin_addr, to->ip, sizeof(address.ip4.sin_addr));
    (void)sendto(udp->descriptor, data.data, data.len, 0, &address.any, length_of(&address));
}

static void on_closed(uv_handle_t *poll) { mem_free(poll->data); }

static void close_socket(struct datagram_socket *socket) {
    struct uv_datagrams *udp = CONTAINER_OF(socket, struct uv_datagrams, base);
    uv_name_wait_cancel(&udp->name_wait);
    env_unpost(&udp->machine->base, &udp->announce);
    if (udp->descriptor < 0) {
        mem_free(udp);
        return;
    }
    uv_close((uv_handle_t *)&udp->poll, on_closed);
    close(udp->descriptor);
}

/* libuv stops polling a socket that has a pending error. */
static void on_poll(uv_poll_t *poll, int result, int events) {
    struct uv_datagrams *udp = poll->data;
    (void)events;
    if (result != 0) uv_poll_start(poll, UV_READABLE, on_poll);
    env_post(&udp->machine->base, &udp->announce);
}

/* Returns 0 or an error of libuv. */
static int start(struct uv_datagrams *udp, union socket_address *address) {
    const int bytes = SOCKET_BUFFER_BYTES;
    int descriptor = socket(address->any.sa_family, SOCK_DGRAM, 0);
    if (descriptor < 0) return uv_translate_sys_error(errno);
    (void)fcntl(descriptor, F_SETFD, FD_CLOEXEC);
    (void)setsockopt(descriptor, SOL_SOCKET, SO_RCVBUF, &bytes, sizeof(bytes));
    (void)setsockopt(descriptor, SOL_SOCKET, SO_SNDBUF, &bytes, sizeof(bytes));
    set_port(address, udp->options.port);
    int result = udp->options.connect ? connect(descriptor, &address->any, length_of(address))
                                      : bind(descriptor, &address->any, length_of(address));
    /* This also makes the socket non-blocking. */
    result = result == 0 ? uv_poll_init(&udp->machine->loop, &udp->poll, descriptor)
                         : uv_translate_sys_error(errno);
    if (result != 0) {
        close(descriptor);
        return result;
    }
    udp->descriptor = descriptor;
    udp->poll.data = udp;
    return uv_poll_start(&udp->poll, UV_READABLE, on_poll);
}

static void on_resolved(struct uv_name_wait *wait, const struct uv_addresses *addresses) {
    struct uv_datagrams *udp = CONTAINER_OF(wait, struct uv_datagrams, name_wait);
    udp->unavailable = true;
    if (addresses->count > 0) {
        union socket_address address = {
            .storage = addresses->items[udp->options.address_index % addresses->count]};
        udp->unavailable = start(udp, &address) != 0;
        udp->base.peer = portable(&address);
    }
    env_post(&udp->machine->base, &udp->announce);
}

static void start_connecting(struct uv_datagrams *udp, const char *host) {
    struct sockaddr_storage numeric;
    udp->name_wait.done = on_resolved;
    if (machine_parse_address(host, udp->options.port, &numeric))
        on_resolved(&udp->name_wait, &(struct uv_addresses){&numeric, 1});
    else if (!machine_resolve(udp->machine, host, &udp->name_wait))
        on_resolved(&udp->name_wait, &(struct uv_addresses){0});
}

static enum status start_listening(struct uv_datagrams *udp, const char *host,
                                   struct error *error) {
    union socket_address address;
    uint16_t port = udp->options.port;
    if (host[0] == '\0') host = "0.0.0.0";
    int result = machine_listen_address(udp->machine, host, port, &address.storage);
    if (result == 0) result = start(udp, &address);
    if (result == 0) return STATUS_OK;
    return error_set(error, result == UV_EADDRINUSE ? STATUS_IN_USE : STATUS_IO,
                     "cannot listen on %s:%u (UDP): %s", host, (unsigned)port, uv_strerror(result));
}

enum status machine_datagram_open(struct env *env, const struct datagram_options *options,
                                  struct datagram_socket **out, struct error *error) {
    static const struct datagram_ops ops = {receive, transmit, close_socket};
    struct uv_datagrams *udp = MEM_NEW(struct uv_datagrams);
    udp->base.ops = &ops;
    udp->machine = machine_of(env);
    udp->options = *options;
    udp->options.host = NULL;
    udp->descriptor = -1;
    udp->announce = (struct env_task){.callback = options->on_ready, .arg = options->arg};
    enum status status = STATUS_OK;
    if (options->connect)
        start_connecting(udp, options->host);
    else
        status = start_listening(udp, options->host, error);
    if (status == STATUS_OK)
        *out = &udp->base;
    else
        close_socket(&udp->base);
    return status;
}
