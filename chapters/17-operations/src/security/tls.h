/* tls.h - TLS 1.3 (RFC 8446) by OpenSSL, without sockets: bytes in, bytes out.
 *
 * tls_stream.h runs a session on an env's stream, and libcairn runs one on its own socket.
 *
 * Invariants
 *  1. A certificate counts only if it chains to the context's CA and is valid at the handshake.
 *  2. A client accepts only a node certificate that lists the host it dialed.
 *  3. A server accepts a client without a certificate, as PEER_ANONYMOUS, but not a bad one.
 *  4. Sessions are never resumed, so every connection is verified against the current CA. */
#ifndef CAIRN_TLS_H
#define CAIRN_TLS_H

#include "env_security.h"

/* Common names that have a meaning without a role in the catalog. */
#define TLS_NAME_NODE "node"
#define TLS_NAME_ADMINISTRATOR "cairn"
#define TLS_NAME_MONITOR "pg_monitor"

enum { TLS_RECORD_BYTES = 16 * 1024 }; /* the most plaintext in one record */

struct tls_context;
struct tls_session;

/* Paths of PEM files. `ca` may hold several certificates. A client may leave the others NULL. */
struct tls_files {
    const char *ca, *certificate, *key;
};

/* Reads the files. INVALID: one is missing or unusable, and the message names it. */
enum status tls_context_load(const struct tls_files *files, struct tls_context **out,
                             struct error *error) MUST_CHECK;
/* The context's sessions stay valid. Accepts NULL. */
void tls_context_free(struct tls_context *context);
/* INVALID, with the reason, unless peers with the same CA would accept the context's certificate as
 * that of a node at `host`, in both directions. *expires_s is the earliest expiry in its chain.
 * Times are in seconds since 1970. */
enum status tls_context_check_node(const struct tls_context *context, const char *host,
                                   int64_t now_s, int64_t *expires_s,
                                   struct error *error) MUST_CHECK;

struct tls_session_options {
    const char *host; /* a client: the name or address that it dialed; a server: NULL */
    int64_t now_s;
    struct stream_security *security; /* filled in by the session, and must outlive it */
    void (*send)(void *arg, struct slice ciphertext); /* called inside the functions below */
    void *arg;
};

/* A client sends its first message in its first tls_session_read. */
struct tls_session *tls_session_new(const struct tls_context *context,
                                    const struct tls_session_options *options);
/* Of a client, before its first message: names its protocol by ALPN, such as "h2". */
void tls_session_offer(struct tls_session *session, const char *protocol);
/* NULL is fine. */
void tls_session_free(struct tls_session *session);
bool tls_session_established(const struct tls_session *session);
/* Advances the handshake, then decrypts up to `capacity` bytes. Removes what it has used from the
 * front of *ciphertext. OK: *len > 0; call it again. WOULD_BLOCK: all input is used. CLOSED: the
 * peer has ended the session. INVALID: see security->failure; the session can only be freed. */
enum status tls_session_read(struct tls_session *session, struct slice *ciphertext, uint8_t *out,
                             size_t capacity, size_t *len) MUST_CHECK;
/* Encrypts and sends everything. The session must be established. INVALID as above. */
enum status tls_session_write(struct tls_session *session, struct slice plaintext) MUST_CHECK;
/* Tells the peer that nothing follows. */
void tls_session_shutdown(struct tls_session *session);

#endif
