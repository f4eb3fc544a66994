/* peers.c - a frame is a varint length and the message. Connections are dialed on demand. */
#include "peers.h"

#include "codec.h"

static void peer_input(void *arg, struct stream *stream) {
    struct peers *peers = arg;
    for (;;) {
        struct slice input = stream_input(stream);
        struct reader reader = reader_of(input);
        struct slice message = get_bytes(&reader);
        if (!reader_ok(&reader)) return;
        peers->receive(peers->arg, message);
        stream_consume(stream, input.len - reader.len);
    }
}

static void peer_closed(void *arg, struct stream *stream, enum status reason) {
    (void)reason;
    struct peers *peers = arg;
    for (unsigned id = 1; id <= PROJECT_NODES_MAX; id++)
        if (peers->outgoing[id] == stream) peers->outgoing[id] = NULL;
}

static const struct stream_handler peer_handler = {.on_input = peer_input, .on_close = peer_closed};

static void peer_accepted(void *arg, struct stream *stream) {
    stream_set_read_limit(stream, PEERS_MESSAGE_MAX);
    stream_set_handler(stream, &peer_handler, arg);
}

enum status peers_listen(struct peers *peers, struct error *error) {
    const struct node_address *self = &peers->config->nodes[peers->config->id];
    struct listener *listener = NULL;
    return env_listen(peers->env, self->host, self->peer_port, peer_accepted, peers, &listener,
                      error);
}

void peers_send(struct peers *peers, unsigned to, struct slice message) {
    const struct node_address *address = &peers->config->nodes[to];
    if (peers->outgoing[to] == NULL)
        peers->outgoing[to] =
            env_dial(peers->env, address->host, address->peer_port, NS_PER_S, &peer_handler, peers);
    if (!stream_writable(peers->outgoing[to])) return;
    struct buf frame = BUF_INIT;
    put_bytes(&frame, message);
    stream_write(peers->outgoing[to], buf_slice(&frame));
    buf_deinit(&frame);
}
