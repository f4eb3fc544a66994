/* transport.c - framing, and connections that are dialed on demand. */
#include "transport.h"

#include "mem.h"

enum { HEADER_BYTES = 6, PAYLOAD_MAX = 64 * 1024 * 1024 };
#define DIAL_TIMEOUT_NS (200 * NS_PER_MS)

struct transport {
    struct node *node;
    struct stream *outgoing[PROJECT_NODES_MAX + 1];
    struct {
        transport_receive_fn *receive;
        void *arg;
    } channels[CHANNEL_COUNT];
};

static void on_close(void *arg, struct stream *stream, enum status reason) {
    (void)reason;
    struct transport *transport = arg;
    for (unsigned id = 1; id <= PROJECT_NODES_MAX; id++)
        if (transport->outgoing[id] == stream) transport->outgoing[id] = NULL;
}

static void on_input(void *arg, struct stream *stream) {
    struct transport *transport = arg;
    while (stream_input(stream).len >= HEADER_BYTES) {
        struct reader in = reader_of(stream_input(stream));
        uint32_t len = get_u32le(&in);
        unsigned from = get_u8(&in);
        unsigned channel = get_u8(&in);
        if (len > PAYLOAD_MAX || channel >= CHANNEL_COUNT || from < 1 ||
            from > transport->node->config->node_count) {
            log_warn(env_log(transport->node->env), "transport", "invalid frame from %s",
                     stream_peer(stream));
            on_close(transport, stream, STATUS_INVALID);
            stream_abort(stream);
            return;
        }
        if (in.len < len) return;
        struct reader message = reader_of(get_raw(&in, len));
        transport->channels[channel].receive(transport->channels[channel].arg, from, &message);
        stream_consume(stream, HEADER_BYTES + len);
    }
}

static const struct stream_handler handler = {.on_input = on_input, .on_close = on_close};

static void on_accept(void *arg, struct stream *stream) {
    stream_set_handler(stream, &handler, arg);
    stream_set_read_limit(stream, HEADER_BYTES + PAYLOAD_MAX);
}

enum status transport_start(struct node *node, struct error *error) {
    const struct node_address *self = &node->config->nodes[node->config->id];
    struct listener *listener;
    node->transport = MEM_NEW(struct transport);
    node->transport->node = node;
    return env_listen(node->env, self->host, self->peer_port, on_accept, node->transport, &listener,
                      error);
}

void transport_subscribe(struct transport *transport, enum channel channel,
                         transport_receive_fn *receive, void *arg) {
    transport->channels[channel].receive = receive;
    transport->channels[channel].arg = arg;
}

void transport_send(struct transport *transport, unsigned to, enum channel channel,
                    struct buf *message) {
    struct node *node = transport->node;
    const struct node_address *peer = &node->config->nodes[to];
    if (!transport->outgoing[to])
        transport->outgoing[to] =
            env_dial(node->env, peer->host, peer->peer_port, DIAL_TIMEOUT_NS, &handler, transport);
    /* Dropping messages bounds the memory that an unreachable peer costs. */
    if (stream_writable(transport->outgoing[to])) {
        uint8_t header[HEADER_BYTES] = {[4] = (uint8_t)node->config->id, [5] = (uint8_t)channel};
        store_u32le(header, (uint32_t)message->len);
        stream_write(transport->outgoing[to], slice_of(header, sizeof(header)));
        stream_write(transport->outgoing[to], buf_slice(message));
    }
    buf_deinit(message);
}
