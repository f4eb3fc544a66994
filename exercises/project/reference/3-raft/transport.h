/* transport.h - one-way messages between nodes. A message may be lost or late; senders retry.
 *
 * A frame is a length (4 bytes), the sender's ID (1), a channel (1) and a payload of at most 64
 * MiB. Each node dials its own connection for sending. Peers are trusted. */
#ifndef PROJECT_TRANSPORT_H
#define PROJECT_TRANSPORT_H

#include "codec.h"
#include "node.h"

struct transport;

enum channel {
    CHANNEL_RAFT,
#if STAGE >= 5
    CHANNEL_REQUEST,
    CHANNEL_REPLY,
#endif
    CHANNEL_COUNT
};

/* The message is valid until the function returns. */
typedef void transport_receive_fn(void *arg, unsigned from, struct reader *message);

/* Sets node->transport and listens on the peer port. */
enum status transport_start(struct node *node, struct error *error) MUST_CHECK;
/* Every channel needs a receiver before the event loop runs. */
void transport_subscribe(struct transport *transport, enum channel channel,
                         transport_receive_fn *receive, void *arg);
/* Sends the message and frees its buffer. */
void transport_send(struct transport *transport, unsigned to, enum channel channel,
                    struct buf *message);

#endif
