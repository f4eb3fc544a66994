/* authenticator.h - authenticates gRPC and HTTP requests, whose servers cannot suspend.
 *
 * A verdict is computed on a task, and cached. Until it is known, a check returns WOULD_BLOCK,
 * and the caller repeats it after `on_verdict`. Loop only.
 *
 * Invariants
 *  1. A verdict is used for at most a second, and grants nothing after a revocation. Then the role
 *     is looked up again.
 *  2. The verdict on a password or token holds for one connection only. A shared one would let a
 *     client test guesses against the cache, past the throttle.
 *  3. The certificates of nodes, the administrator and pg_monitor work without the catalog. */
#ifndef CAIRN_AUTHENTICATOR_H
#define CAIRN_AUTHENTICATOR_H

#include "credentials.h"
#include "login.h"

struct authenticator;

struct identity {
    unsigned rights;
    struct scram_key client_key; /* only after a password */
};

struct authenticator *authenticator_new(struct login_service *logins, void (*on_verdict)(void *arg),
                                        void *arg);
/* Ends the logins in progress. They are tasks of the SQL server, so its stop ends them too. NULL is
 * fine. */
void authenticator_free(struct authenticator *authenticator);

/* The credentials of a request: its Authorization header or, if that is empty, its certificate.
 * The caller frees out->password. UNSUPPORTED: no TLS. NOT_FOUND: there are none. INVALID: they are
 * malformed or have expired. */
enum status authenticator_read(struct authenticator *authenticator, const struct stream *stream,
                               struct slice authorization, struct credentials *out) MUST_CHECK;
/* Checks the credentials, and on OK fills in *out. WOULD_BLOCK: call again after `on_verdict`.
 * UNSUPPORTED: the stream has no TLS. INVALID: the credentials are wrong. BUSY: there are too many
 * logins or failures. UNAVAILABLE: the roles cannot be read. */
enum status authenticator_check(struct authenticator *authenticator, const struct stream *stream,
                                const struct credentials *credentials,
                                struct identity *out) MUST_CHECK;
/* A number that changes whenever earlier verdicts may have been revoked. */
uint64_t authenticator_revocations(const struct authenticator *authenticator);

#endif
