/* env_security.h - what the lower layers need to know about TLS, which a later chapter adds.
 *
 * An env is secure if it has a dialer. Its connections to nodes then use TLS, and its servers must
 * not trust a peer beyond what stream_security reports. Loop only. */
#ifndef CAIRN_ENV_SECURITY_H
#define CAIRN_ENV_SECURITY_H

#include "env.h"

enum { PEER_NAME_MAX = 64, CHANNEL_BINDING_MAX = 64 };

/* What the peer's certificate proves, in increasing order of trust. */
enum peer_kind { PEER_ANONYMOUS, PEER_USER, PEER_ADMINISTRATOR, PEER_NODE };

/* Zero-filled until the handshake ends, which is before the first input. */
struct stream_security {
    enum peer_kind kind;
    char name[PEER_NAME_MAX];             /* the certificate's common name */
    uint8_t binding[CHANNEL_BINDING_MAX]; /* hash of the server's certificate (RFC 5929, 4) */
    size_t binding_len;                   /* 0: the certificate defines no such hash */
    char failure[ERROR_MESSAGE_MAX];      /* why TLS failed, or "" */
};

/* NULL for a plaintext stream. Valid while the stream is. */
const struct stream_security *stream_security(const struct stream *stream);
/* For on_close: why TLS failed, or NULL if it did not. */
const char *stream_tls_failure(const struct stream *stream);

/* What a stream to a node carries. Streams of different classes must not delay each other, and
 * there is no order between them. Over TCP each is a connection of its own. */
enum traffic_class {
    TRAFFIC_CONTROL, /* Raft messages, timestamps, gossip, and whatever names no class */
    TRAFFIC_DATA,    /* KV calls and snapshot chunks */
    TRAFFIC_CLASS_COUNT
};

struct env_dialer {
    /* As env_dial. The stream opens once the peer has proved that it is a node at `host`. */
    struct stream *(*dial)(struct env_dialer *dialer, struct env *env, const char *host,
                           uint16_t port, enum traffic_class traffic, uint64_t timeout_ns,
                           const struct stream_handler *handler, void *arg);
};

/* The dialer is borrowed; NULL removes it. */
void env_set_dialer(struct env *env, struct env_dialer *dialer);
/* For a client program: the dialer of every env that has none. Call it before starting threads. */
void env_set_default_dialer(struct env_dialer *dialer);
bool env_is_secure(const struct env *env);
/* As env_dial, but through the dialer if there is one. Use it for every connection to a node. */
struct stream *env_dial_node(struct env *env, const char *host, uint16_t port, uint64_t timeout_ns,
                             const struct stream_handler *handler, void *arg);
/* The same for any class of traffic; env_dial_node dials TRAFFIC_CONTROL. */
struct stream *env_dial_class(struct env *env, const char *host, uint16_t port,
                              enum traffic_class traffic, uint64_t timeout_ns,
                              const struct stream_handler *handler, void *arg);

#endif
