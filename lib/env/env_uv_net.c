/* env_uv_net.c - how connections come to be: listening and dialling over TCP.
 *
 * A dial tries the addresses of its host in order. If one is slow to answer, it tries the next as
 * well, and the first connection wins (RFC 8305, section 5).
 * What happens on a connection afterwards is in env_uv_stream.c. */
#include <assert.h>
#include <fcntl.h>
#include <netinet/tcp.h>
#include <stdio.h>
#include <utlist.h>
#ifdef __linux__
#include <linux/filter.h>
#endif

#include "env_uv.h"
#include "env_uv_impl.h"
#include "mem.h"

enum { LISTEN_BACKLOG = 1024, ACCEPTED_PER_TURN = 64 };
/* An idle connection survives an outage of four minutes; a dead peer is noticed after five. */
enum { KEEPALIVE_IDLE_S = 60, KEEPALIVE_INTERVAL_S = 10, KEEPALIVE_PROBES = 25 };
#define ATTEMPT_DELAY_MAX_NS (250 * NS_PER_MS)

static void set_options(uv_tcp_t *tcp) {
    /* We write once a turn ourselves: delaying small segments would only add latency. */
    uv_tcp_nodelay(tcp, 1);
    uv_tcp_keepalive(tcp, 1, KEEPALIVE_IDLE_S);
    uv_os_fd_t descriptor;
    if (uv_fileno((uv_handle_t *)tcp, &descriptor) != 0) return;
    int interval_s = KEEPALIVE_INTERVAL_S, probes = KEEPALIVE_PROBES;
    (void)setsockopt(descriptor, IPPROTO_TCP, TCP_KEEPINTVL, &interval_s, sizeof(interval_s));
    (void)setsockopt(descriptor, IPPROTO_TCP, TCP_KEEPCNT, &probes, sizeof(probes));
}

bool machine_parse_address(const char *host, uint16_t port, struct sockaddr_storage *out) {
    memset(out, 0, sizeof(*out));
    return uv_ip4_addr(host, port, (struct sockaddr_in *)out) == 0 ||
           uv_ip6_addr(host, port, (struct sockaddr_in6 *)out) == 0;
}

static uint16_t address_port(const struct sockaddr_storage *address) {
    if (address->ss_family == AF_INET6) {
        return ntohs(((const struct sockaddr_in6 *)address)->sin6_port);
    }
    return ntohs(((const struct sockaddr_in *)address)->sin_port);
}

/* ---- listen --------------------------------------------------------------------------------- */

static void set_accepted_peer(struct uv_stream *stream) {
    struct sockaddr_storage address;
    int len = sizeof(address);
    char host[48] = "unknown";
    memset(&address, 0, sizeof(address));
    if (uv_tcp_getpeername(&stream->tcp, (struct sockaddr *)&address, &len) == 0) {
        if (address.ss_family == AF_INET6)
            uv_ip6_name((const struct sockaddr_in6 *)&address, host, sizeof(host));
        else
            uv_ip4_name((const struct sockaddr_in *)&address, host, sizeof(host));
    }
    stream_set_peer(&stream->base, host, address_port(&address));
}

/* Once a second: whoever causes it may do so very often. */
static void complain(struct uv_listener *listener, const char *why) {
    uint64_t now_ns = uv_hrtime();
    if (now_ns < listener->silent_until_ns) return;
    listener->silent_until_ns = now_ns + NS_PER_S;
    log_warn(&listener->machine->log, "env", "cannot accept connections port=%u error=%s",
             (unsigned)listener->port, why);
}

/* The system hands out the lowest free descriptor. So refusing connections that get a high one
 * keeps the last quarter for files and outgoing connections, whoever holds the others. */
static bool has_reserved_descriptor(const struct uv_stream *stream) {
    uv_os_fd_t descriptor;
    return uv_fileno((const uv_handle_t *)&stream->tcp, &descriptor) == 0 &&
           (size_t)descriptor >= stream->machine->descriptor_limit / 4 * 3;
}

static void accept_connection(struct uv_listener *listener) {
    struct uv_stream *stream = uv_stream_new(listener->machine);
    listener->accepted_in_turn++;
    if (uv_accept((uv_stream_t *)&listener->tcp, (uv_stream_t *)&stream->tcp) != 0) {
        uv_stream_release(stream);
        return;
    }
    if (has_reserved_descriptor(stream)) {
        complain(listener, uv_err_name(UV_EMFILE));
        uv_stream_release(stream);
        return;
    }
    set_options(&stream->tcp);
    set_accepted_peer(stream);
    listener->on_accept(listener->arg, &stream->base);
    if (!stream_is_closed(&stream->base)) stream_opened(&stream->base, false);
}

/* One that is not accepted here is kept by libuv, which then stops listening until it is. */
static void on_connection(uv_stream_t *handle, int result) {
    struct uv_listener *listener = handle->data;
    if (result != 0) {
        complain(listener, uv_err_name(result));
    } else if (listener->accepted_in_turn < ACCEPTED_PER_TURN) {
        accept_connection(listener);
    } else {
        listener->one_waits = true;
    }
}

/* What a client sends with its connection is read before many others have come after it; and a
 * crowd at the door does not hold up those who are in. */
void machine_accept_waiting(struct uv_machine *machine) {
    struct uv_listener *next;
    for (struct uv_listener *listener = machine->listeners; listener != NULL; listener = next) {
        next = listener->next;
        listener->accepted_in_turn = 0;
        if (!listener->one_waits) continue;
        listener->one_waits = false;
        accept_connection(listener);
    }
}

static enum status listen_error(struct error *error, const char *host, uint16_t port, int result) {
    if (result == UV_EADDRINUSE) {
        return error_set(error, STATUS_IN_USE, "port %u is in use by another process",
                         (unsigned)port);
    }
    return error_set(error, STATUS_IO, "cannot listen on %s:%u: %s", host, (unsigned)port,
                     uv_strerror(result));
}

/* Addresses of names are looked up at once: nothing runs yet when a node starts to listen. */
int machine_listen_address(struct uv_machine *machine, const char *host, uint16_t port,
                           struct sockaddr_storage *out) {
    if (machine_parse_address(host, port, out)) return 0;
    uv_getaddrinfo_t request;
    struct addrinfo hints = {.ai_socktype = SOCK_STREAM, .ai_flags = AI_PASSIVE};
    char service[8];
    snprintf(service, sizeof(service), "%u", (unsigned)port);
    int result = uv_getaddrinfo(&machine->loop, &request, NULL, host, service, &hints);
    if (result != 0) return result;
    memset(out, 0, sizeof(*out));
    memcpy(out, request.addrinfo->ai_addr, request.addrinfo->ai_addrlen);
    uv_freeaddrinfo(request.addrinfo);
    return 0;
}

static int bind_and_listen(struct uv_listener *listener, const char *host, uint16_t port) {
    struct sockaddr_storage address;
    int result = machine_listen_address(listener->machine, host, port, &address);
    if (result != 0) return result;
    /* libuv sets SO_REUSEADDR, so that a restart need not wait; a socket that is listening on the
     * port still refuses us, at the latest in uv_listen. */
    result = uv_tcp_bind(&listener->tcp, (const struct sockaddr *)&address, 0);
    if (result == 0)
        result = uv_listen((uv_stream_t *)&listener->tcp, LISTEN_BACKLOG, on_connection);
    if (result != 0) return result;
    int len = sizeof(address);
    result = uv_tcp_getsockname(&listener->tcp, (struct sockaddr *)&address, &len);
    if (result == 0) listener->port = address_port(&address);
    return result;
}

static void on_listener_closed(uv_handle_t *handle) { mem_free(handle->data); }

enum status machine_listen(struct env *env, const char *host, uint16_t port,
                           void (*on_accept)(void *arg, struct stream *stream), void *arg,
                           struct listener **out, struct error *error) {
    struct uv_machine *machine = machine_of(env);
    if (host[0] == '\0') host = "0.0.0.0";
    struct uv_listener *listener = MEM_NEW(struct uv_listener);
    listener->base.env = env;
    listener->machine = machine;
    listener->on_accept = on_accept;
    listener->arg = arg;
    int result = uv_tcp_init(&machine->loop, &listener->tcp);
    assert(result == 0);
    listener->tcp.data = listener;
    result = bind_and_listen(listener, host, port);
    if (result != 0) {
        uv_close((uv_handle_t *)&listener->tcp, on_listener_closed);
        return listen_error(error, host, port, result);
    }
    listener->next = machine->listeners;
    if (listener->next != NULL) listener->next->prev = listener;
    machine->listeners = listener;
    *out = &listener->base;
    return STATUS_OK;
}

uint16_t machine_listener_port(const struct listener *base) {
    return ((const struct uv_listener *)base)->port;
}

void env_uv_pause_listeners(struct env *env) {
    (void)env;
#ifdef __linux__
    enum { TCP_FLAGS_OFFSET = 13, SYN_FLAG = 0x02 };
    struct sock_filter drop_syn[] = {BPF_STMT(BPF_LD | BPF_B | BPF_ABS, TCP_FLAGS_OFFSET),
                                     BPF_JUMP(BPF_JMP | BPF_JSET | BPF_K, SYN_FLAG, 0, 1),
                                     BPF_STMT(BPF_RET | BPF_K, 0),
                                     BPF_STMT(BPF_RET | BPF_K, UINT32_MAX)};
    struct sock_fprog filter = {ARRAY_LEN(drop_syn), drop_syn};
    for (struct uv_listener *at = machine_of(env)->listeners; at != NULL; at = at->next) {
        uv_os_fd_t descriptor;
        if (uv_fileno((uv_handle_t *)&at->tcp, &descriptor) == 0)
            (void)setsockopt(descriptor, SOL_SOCKET, SO_ATTACH_FILTER, &filter, sizeof(filter));
    }
#endif
}

void machine_listener_close(struct listener *base) {
    struct uv_listener *listener = (struct uv_listener *)base;
    if (listener->prev != NULL) {
        listener->prev->next = listener->next;
    } else {
        listener->machine->listeners = listener->next;
    }
    if (listener->next != NULL) listener->next->prev = listener->prev;
    uv_close((uv_handle_t *)&listener->tcp, on_listener_closed);
}

/* ---- dial ----------------------------------------------------------------------------------- */

/* The connection to one address. It is freed when its handle has closed. */
struct uv_attempt {
    struct uv_attempt *next;
    struct uv_stream *stream;
    uv_tcp_t tcp;
    uv_connect_t connect;
};

static void connect_next(void *arg);

static void on_attempt_closed(uv_handle_t *handle) { mem_free(handle->data); }

static void end_attempt(struct uv_attempt *attempt) {
    LL_DELETE(attempt->stream->attempts, attempt);
    uv_close((uv_handle_t *)&attempt->tcp, on_attempt_closed);
}

void uv_dial_stop(struct uv_stream *stream) {
    env_timer_stop(&stream->deadline);
    env_timer_stop(&stream->next_attempt);
    uv_name_wait_cancel(&stream->name_wait);
    while (stream->attempts != NULL)
        end_attempt(stream->attempts);
}

static void fail_dial(struct uv_stream *stream, enum status reason) {
    uv_dial_stop(stream);
    stream_ended(&stream->base, reason);
}

static void on_dial_timeout(void *stream) { fail_dial(stream, STATUS_DEADLINE); }

/* libuv cannot move a socket to another handle, so the stream gets a duplicate. */
static bool adopt_socket(struct uv_stream *stream, const uv_tcp_t *connected) {
    uv_os_fd_t descriptor;
    if (uv_fileno((const uv_handle_t *)connected, &descriptor) != 0) return false;
    int duplicate = fcntl(descriptor, F_DUPFD_CLOEXEC, 0);
    if (duplicate < 0) return false;
    int result = uv_tcp_open(&stream->tcp, duplicate);
    assert(result == 0);
    return result == 0;
}

static void on_connected(uv_connect_t *connect, int result) {
    struct uv_attempt *attempt = CONTAINER_OF(connect, struct uv_attempt, connect);
    if (uv_is_closing((uv_handle_t *)&attempt->tcp)) return;
    struct uv_stream *stream = attempt->stream;
    if (result != 0 || !adopt_socket(stream, &attempt->tcp)) {
        end_attempt(attempt);
        connect_next(stream);
        return;
    }
    uv_dial_stop(stream);
    set_options(&stream->tcp);
    stream_opened(&stream->base, true);
}

static const struct sockaddr *take_address(struct uv_stream *stream) {
    if (stream->addresses_tried == stream->addresses.count) return NULL;
    struct sockaddr_storage *address = &stream->addresses.items[stream->addresses_tried++];
    if (address->ss_family == AF_INET6) {
        ((struct sockaddr_in6 *)address)->sin6_port = htons(stream->port);
    } else {
        ((struct sockaddr_in *)address)->sin_port = htons(stream->port);
    }
    return (const struct sockaddr *)address;
}

static bool start_attempt(struct uv_stream *stream, const struct sockaddr *address) {
    struct uv_attempt *attempt = MEM_NEW(struct uv_attempt);
    int result = uv_tcp_init(&stream->machine->loop, &attempt->tcp);
    assert(result == 0);
    attempt->stream = stream;
    attempt->tcp.data = attempt;
    LL_PREPEND(stream->attempts, attempt);
    result = uv_tcp_connect(&attempt->connect, &attempt->tcp, address, on_connected);
    if (result != 0) end_attempt(attempt);
    return result == 0;
}

/* Every address is tried within the first half of the dial's timeout. */
static void connect_next(void *arg) {
    struct uv_stream *stream = arg;
    for (const struct sockaddr *address; (address = take_address(stream)) != NULL;) {
        if (!start_attempt(stream, address)) continue;
        uint64_t delay_ns = stream->timeout_ns / 2 / stream->addresses.count;
        if (delay_ns > ATTEMPT_DELAY_MAX_NS) delay_ns = ATTEMPT_DELAY_MAX_NS;
        env_timer_start(stream->base.env, &stream->next_attempt,
                        env_deadline_ns(stream->base.env, delay_ns));
        return;
    }
    if (stream->attempts == NULL) fail_dial(stream, STATUS_UNAVAILABLE);
}

static void on_resolved(struct uv_name_wait *wait, const struct uv_addresses *addresses) {
    struct uv_stream *stream = CONTAINER_OF(wait, struct uv_stream, name_wait);
    if (addresses->count > 0) {
        stream->addresses = (struct uv_addresses){
            mem_dup(addresses->items, addresses->count * sizeof(*addresses->items)),
            addresses->count};
    }
    connect_next(stream);
}

static void start_dial(struct uv_stream *stream, const char *host, uint16_t port) {
    struct sockaddr_storage numeric;
    stream->port = port;
    stream->name_wait.done = on_resolved;
    if (machine_parse_address(host, port, &numeric)) {
        on_resolved(&stream->name_wait, &(struct uv_addresses){&numeric, 1});
    } else if (!machine_resolve(stream->machine, host, &stream->name_wait)) {
        fail_dial(stream, STATUS_UNAVAILABLE);
    }
}

struct stream *machine_dial(struct env *env, const char *host, uint16_t port, uint64_t timeout_ns,
                            const struct stream_handler *handler, void *arg) {
    struct uv_stream *stream = uv_stream_new(machine_of(env));
    stream_set_handler(&stream->base, handler, arg);
    stream_set_peer(&stream->base, host, port);
    stream->timeout_ns = timeout_ns;
    env_timer_init(&stream->next_attempt, connect_next, stream);
    env_timer_init(&stream->deadline, on_dial_timeout, stream);
    env_timer_start(env, &stream->deadline, env_deadline_ns(env, timeout_ns));
    start_dial(stream, host, port);
    return &stream->base;
}
