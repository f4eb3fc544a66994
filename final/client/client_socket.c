/* client_socket.c - all system calls of libcairn: a grpc_client on a non-blocking socket.
 *
 * It does not use env_uv, which starts threads and changes the signals and limits of the process.
 * A library must leave those to its host. */
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <netdb.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <stdio.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "client_internal.h"

enum { CHUNK_BYTES = 32 * 1024 };

uint64_t client_now_ns(void) {
    struct timespec now;
    clock_gettime(CLOCK_MONOTONIC, &now);
    return (uint64_t)now.tv_sec * NS_PER_S + (uint64_t)now.tv_nsec;
}

uint64_t client_deadline_ns(uint64_t duration_ns, uint64_t limit_ns) {
    uint64_t deadline_ns = client_now_ns() + duration_ns;
    return deadline_ns < limit_ns ? deadline_ns : limit_ns;
}

/* Polls at least once. */
static bool await_events(int fd, short events, uint64_t deadline_ns) {
    struct pollfd wanted = {.fd = fd, .events = events};
    for (;;) {
        uint64_t now_ns = client_now_ns();
        uint64_t wait_ms = now_ns < deadline_ns ? (deadline_ns - now_ns) / NS_PER_MS + 1 : 0;
        if (poll(&wanted, 1, wait_ms < INT_MAX ? (int)wait_ms : INT_MAX) > 0) return true;
        if (wait_ms == 0) return false;
    }
}

void client_sleep_until(uint64_t deadline_ns) { (void)await_events(-1, 0, deadline_ns); }

static ino_t inode_of(int fd) {
    struct stat info;
    return fstat(fd, &info) == 0 ? info.st_ino : 0;
}

void client_socket_close(struct client_socket *link) {
    if (link->grpc == NULL) return;
    if (inode_of(link->fd) == link->inode) close(link->fd);
    grpc_client_free(link->grpc);
    buf_deinit(&link->unsent);
    tls_session_free(link->tls);
    link->tls = NULL;
    link->grpc = NULL;
}

/* After a fork, the connection stays the parent's: the processes would take each other's
 * replies. */
static void drop_if_inherited(struct client_socket *link) {
    if (link->owner != getpid()) client_socket_close(link);
}

static void queue_bytes(void *unsent, struct slice bytes) { buf_append_slice(unsent, bytes); }

static void fill_output(struct client_socket *link) {
    if (link->tls != NULL && !tls_session_established(link->tls)) return;
    struct buf plaintext = BUF_INIT, *out = link->tls != NULL ? &plaintext : &link->unsent;
    struct slice bytes;
    while (link->unsent.len + plaintext.len < CHUNK_BYTES &&
           (bytes = grpc_client_output(link->grpc)).len > 0)
        buf_append_slice(out, bytes);
    if (link->tls != NULL && tls_session_write(link->tls, buf_slice(&plaintext)) != STATUS_OK)
        shutdown(link->fd, SHUT_RDWR);
    buf_deinit(&plaintext);
}

/* False if the connection is over. */
static bool process_input(struct client_socket *link, struct slice input) {
    if (link->tls == NULL) return grpc_client_receive(link->grpc, input);
    uint8_t plaintext[TLS_RECORD_BYTES];
    for (;;) {
        size_t len;
        enum status status =
            tls_session_read(link->tls, &input, plaintext, sizeof(plaintext), &len);
        if (status != STATUS_OK) return status == STATUS_WOULD_BLOCK;
        if (!grpc_client_receive(link->grpc, slice_of(plaintext, len))) return false;
    }
}

/* An error is left for receive_input to find, after whatever the server has still sent. */
static void send_output(struct client_socket *link) {
    for (;;) {
        fill_output(link);
        if (link->unsent.len == 0) return;
        ssize_t len = send(link->fd, link->unsent.data, link->unsent.len, MSG_NOSIGNAL);
        if (len < 0) return;
        buf_consume(&link->unsent, (size_t)len);
    }
}

/* False if there was nothing to receive, or the connection has been closed. */
static bool receive_input(struct client_socket *link) {
    uint8_t bytes[CHUNK_BYTES];
    ssize_t len = recv(link->fd, bytes, sizeof(bytes), 0);
    if (len < 0 && (errno == EAGAIN || errno == EINTR)) return false;
    link->heard_ns = client_now_ns();
    if (len <= 0 || !process_input(link, slice_of(bytes, (size_t)len))) client_socket_close(link);
    return link->grpc != NULL;
}

bool client_socket_step(struct client_socket *link, uint64_t deadline_ns) {
    drop_if_inherited(link);
    if (link->grpc == NULL) return false;
    send_output(link);
    if (await_events(link->fd, link->unsent.len > 0 ? POLLIN | POLLOUT : POLLIN, deadline_ns))
        (void)receive_input(link);
    return link->grpc != NULL && client_now_ns() < deadline_ns;
}

void client_socket_probe(struct client_socket *link, uint64_t deadline_ns) {
    deadline_ns = client_deadline_ns(CLIENT_PROBE_TIMEOUT_NS, deadline_ns);
    grpc_client_ping(link->grpc);
    while (client_socket_step(link, deadline_ns) && !grpc_client_is_responsive(link->grpc)) {
    }
    if (link->grpc != NULL && !grpc_client_is_responsive(link->grpc)) client_socket_close(link);
}

/* Returns 0 or an errno value. */
static int connect_address(const struct addrinfo *address, uint64_t deadline_ns, int *out) {
    int fd = socket(address->ai_family, SOCK_STREAM, 0), on = 1, problem = ETIMEDOUT;
    socklen_t size = sizeof(problem);
    if (fd < 0) return errno;
    (void)fcntl(fd, F_SETFD, FD_CLOEXEC);
    (void)fcntl(fd, F_SETFL, O_NONBLOCK);
    (void)setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &on, sizeof(on));
    if (connect(fd, address->ai_addr, address->ai_addrlen) != 0 && errno != EINPROGRESS)
        problem = errno;
    else if (await_events(fd, POLLOUT, client_deadline_ns(CLIENT_PROBE_TIMEOUT_NS, deadline_ns)))
        (void)getsockopt(fd, SOL_SOCKET, SO_ERROR, &problem, &size);
    if (problem != 0) close(fd);
    *out = fd;
    return problem;
}

/* An address that does not answer must leave time for those after it. */
static uint64_t share_deadline(const struct addrinfo *address, uint64_t deadline_ns) {
    uint64_t now_ns = client_now_ns(), count = 0;
    for (; address != NULL; address = address->ai_next)
        count++;
    return now_ns < deadline_ns ? now_ns + (deadline_ns - now_ns) / count : deadline_ns;
}

static void start_tls(struct client_socket *link, const struct client_endpoint *endpoint) {
    struct tls_session_options options = {.host = endpoint->host,
                                          .now_s = time(NULL),
                                          .security = &link->security,
                                          .send = queue_bytes,
                                          .arg = &link->unsent};
    link->tls = tls_session_new(endpoint->credentials->tls, &options);
    tls_session_offer(link->tls, "h2");
    if (!process_input(link, SLICE_EMPTY)) shutdown(link->fd, SHUT_RDWR);
}

/* Returns NULL or the reason for the failure. */
static const char *connect_endpoint(struct client_socket *link,
                                    const struct client_endpoint *endpoint, uint64_t deadline_ns) {
    const char *refusal =
        endpoint->check_port ? endpoint->check_port(endpoint->check_arg, endpoint->port) : NULL;
    if (refusal != NULL) return refusal;
    struct addrinfo hints = {.ai_socktype = SOCK_STREAM}, *addresses;
    char port[8];
    (void)snprintf(port, sizeof(port), "%u", endpoint->port);
    int problem = getaddrinfo(endpoint->host, port, &hints, &addresses);
    if (problem != 0) return gai_strerror(problem);
    for (const struct addrinfo *address = addresses; address != NULL; address = address->ai_next) {
        problem = connect_address(address, share_deadline(address, deadline_ns), &link->fd);
        if (problem == 0) break;
    }
    freeaddrinfo(addresses);
    if (problem != 0) return strerror(problem);
    link->owner = getpid();
    link->inode = inode_of(link->fd);
    link->grpc = grpc_client_new(endpoint->address, NULL, NULL);
    bool uses_tls = endpoint->credentials->tls != NULL;
    if (uses_tls) start_tls(link, endpoint);
    client_socket_probe(link, deadline_ns);
    if (link->grpc != NULL) return NULL;
    if (link->security.failure[0] != '\0') return link->security.failure;
    return uses_tls ? "no answer to the TLS handshake" : "no answer to the gRPC handshake";
}

/* A write that is sent to a dead node has an unknown outcome, so look for signs of that first. */
struct grpc_client_call *client_socket_start(struct client_socket *link,
                                             const struct client_endpoint *endpoint,
                                             const struct grpc_call_options *options,
                                             uint64_t deadline_ns, struct grpc_result *failure) {
    drop_if_inherited(link);
    if (link->grpc != NULL && client_now_ns() - link->heard_ns > CLIENT_IDLE_NS)
        client_socket_probe(link, deadline_ns);
    while (link->grpc != NULL && receive_input(link) && client_now_ns() < deadline_ns) {
    }
    const char *problem = link->grpc == NULL ? connect_endpoint(link, endpoint, deadline_ns) : NULL;
    struct grpc_call_options authorized = *options;
    authorized.authorization = (const char *)endpoint->credentials->authorization.data;
    struct grpc_client_call *call =
        problem == NULL ? grpc_client_start(link->grpc, &authorized) : NULL;
    if (call != NULL) return call;
    client_socket_close(link);
    *failure = (struct grpc_result){.code = GRPC_UNAVAILABLE, .unprocessed = true};
    if (problem == link->security.failure) failure->code = GRPC_UNAUTHENTICATED;
    (void)snprintf(failure->text, sizeof(failure->text), "%s",
                   problem != NULL ? problem : "the connection takes no more calls");
    return NULL;
}
