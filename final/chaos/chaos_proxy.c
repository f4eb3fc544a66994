/* chaos_proxy.c - see chaos_proxy.h. */
#include "chaos_proxy.h"

#include <utlist.h>

#include "cli_defaults.h"
#include "frame.h"
#include "mem.h"
#include "message.h"
#include "rpc.pb-c.h"

struct route {
    struct chaos_proxy *proxy;
    struct listener *listener;
    unsigned node;
};

struct tunnel {
    struct chaos_proxy *proxy;
    struct stream *accepted, *dialled; /* `dialled` is NULL until the handshake has arrived */
    uint64_t from, to;
    struct tunnel *prev, *next;
};

struct chaos_proxy {
    struct env *env;
    uint16_t first_port;
    unsigned held_sender, held_receiver; /* 0: none */
    struct route routes[CLI_NODES_MAX];
    struct tunnel *tunnels;
};

static void on_ready(void *arg, struct stream *stream);
static void on_close(void *arg, struct stream *stream, enum status reason);

static const struct stream_handler handler = {
    .on_open = on_ready, .on_input = on_ready, .on_drain = on_ready, .on_close = on_close};

/* False while the handshake is incomplete. */
static bool identify_sender(struct tunnel *tunnel) {
    struct slice input = stream_input(tunnel->accepted);
    struct frame frame;
    struct error error;
    size_t size_bytes;
    if (input.len < FRAME_PREFACE_BYTES) return false;
    input = slice_of(input.data + FRAME_PREFACE_BYTES, input.len - FRAME_PREFACE_BYTES);
    if (frame_decode(input, FRAME_HANDSHAKE_LIMIT, &frame, &size_bytes, &error) != STATUS_OK)
        return false;
    struct arena arena;
    arena_init(&arena, 0);
    const RpcHandshake *handshake = (RpcHandshake *)message_unpack(
        &rpc_handshake__descriptor, frame.payload, &arena, FRAME_HANDSHAKE_LIMIT);
    tunnel->from = handshake ? handshake->node_id : 0;
    arena_deinit(&arena);
    return true;
}

static void copy_input(struct stream *from, struct stream *to) {
    struct slice input = stream_input(from);
    if (input.len == 0 || !stream_writable(to)) return;
    stream_write(to, input);
    stream_consume(from, input.len);
}

static bool is_held(const struct chaos_proxy *proxy, uint64_t sender, uint64_t receiver) {
    return (sender != 0 && sender == proxy->held_sender) ||
           (receiver != 0 && receiver == proxy->held_receiver);
}

static void forward(struct tunnel *tunnel) {
    const struct chaos_proxy *proxy = tunnel->proxy;
    if (!tunnel->dialled) {
        if (!identify_sender(tunnel)) return;
        uint16_t port = (uint16_t)(proxy->first_port + tunnel->to - 1);
        tunnel->dialled = env_dial(proxy->env, "127.0.0.1", port, NS_PER_S, &handler, tunnel);
    }
    if (!is_held(proxy, tunnel->from, tunnel->to)) copy_input(tunnel->accepted, tunnel->dialled);
    if (!is_held(proxy, tunnel->to, tunnel->from)) copy_input(tunnel->dialled, tunnel->accepted);
}

static void on_ready(void *arg, struct stream *stream) {
    (void)stream;
    forward(arg);
}

static void on_close(void *arg, struct stream *stream, enum status reason) {
    struct tunnel *tunnel = arg;
    (void)reason;
    if (tunnel->accepted != stream) stream_close(tunnel->accepted);
    if (tunnel->dialled && tunnel->dialled != stream) stream_close(tunnel->dialled);
    DL_DELETE(tunnel->proxy->tunnels, tunnel);
    mem_free(tunnel);
}

static void on_accept(void *arg, struct stream *stream) {
    const struct route *route = arg;
    struct tunnel *tunnel = MEM_NEW(struct tunnel);
    *tunnel = (struct tunnel){.proxy = route->proxy, .accepted = stream, .to = route->node};
    DL_APPEND(route->proxy->tunnels, tunnel);
    stream_set_handler(stream, &handler, tunnel);
}

struct chaos_proxy *chaos_proxy_new(struct env *env, uint16_t first_port, unsigned nodes,
                                    struct error *error) {
    struct chaos_proxy *proxy = MEM_NEW(struct chaos_proxy);
    *proxy = (struct chaos_proxy){.env = env, .first_port = first_port};
    for (unsigned i = 0; i < nodes; i++) {
        struct route *route = &proxy->routes[i];
        *route = (struct route){.proxy = proxy, .node = i + 1};
        if (env_listen(env, "127.0.0.1", (uint16_t)(first_port + nodes + i), on_accept, route,
                       &route->listener, error) != STATUS_OK) {
            chaos_proxy_free(proxy);
            return NULL;
        }
    }
    return proxy;
}

void chaos_proxy_free(struct chaos_proxy *proxy) {
    while (proxy->tunnels)
        on_close(proxy->tunnels, NULL, STATUS_CLOSED);
    for (size_t i = 0; i < CLI_NODES_MAX; i++)
        if (proxy->routes[i].listener) listener_close(proxy->routes[i].listener);
    mem_free(proxy);
}

void chaos_proxy_isolate(struct chaos_proxy *proxy, unsigned node) {
    chaos_proxy_hold(proxy, node, node);
}

void chaos_proxy_hold(struct chaos_proxy *proxy, unsigned sender, unsigned receiver) {
    proxy->held_sender = sender;
    proxy->held_receiver = receiver;
    for (struct tunnel *tunnel = proxy->tunnels; tunnel; tunnel = tunnel->next)
        forward(tunnel);
}
