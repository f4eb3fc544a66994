/* credentials.h - what a gRPC or HTTP request presents: a certificate, a password or a token. Pure.
 *
 * A token is the base64 of a SCRAM proof and its transcript, which is an expiry time and a user
 * name. Every node can check it against the role's verifier, so there is no signing key to share.
 * The verifier alone cannot forge a token, and a new password invalidates all earlier ones. */
#ifndef CAIRN_CREDENTIALS_H
#define CAIRN_CREDENTIALS_H

#include "env_security.h"
#include "scram.h"

enum { CREDENTIALS_PASSWORD_MAX = 1024, TOKEN_LIFETIME_S = 12 * 3600 };

enum credentials_kind { CREDENTIALS_CERTIFICATE, CREDENTIALS_PASSWORD, CREDENTIALS_TOKEN };

struct credentials {
    enum credentials_kind kind;
    char user[PEER_NAME_MAX];
    struct buf password;
    struct scram_key proof; /* of a token */
    uint64_t expires_s;     /* of a token, since 1970 */
};

/* Each fills in *out, whose password the caller frees. False if a part is malformed or too long;
 * there is nothing to free then. */
bool credentials_of_password(struct slice user, struct slice password,
                             struct credentials *out) MUST_CHECK;
/* An Authorization header: "Basic ..." (RFC 7617), "Bearer TOKEN", or only a token, as in etcd. */
bool credentials_parse(struct slice authorization, struct credentials *out) MUST_CHECK;

/* Appends the token, followed by a NUL that `out->len` does not count. */
void token_create(const char *user, struct scram_key client_key, uint64_t expires_s,
                  struct buf *out);
/* Whether the token's proof matches the role's verifier. Does not check the expiry time. */
bool token_verify(const struct credentials *token, const struct scram_verifier *verifier);

#endif
