/* scram_exchange.h - the four messages of SCRAM (RFC 5802, 7), and the text of a verifier. Pure.
 *
 *     client first   BINDING,,n=,r=CLIENT_NONCE
 *     server first   r=BOTH_NONCES,s=SALT,i=ITERATIONS
 *     client final   c=BINDING_AND_HASH,r=BOTH_NONCES,p=PROOF
 *     server final   v=SIGNATURE
 *
 * The user name is ignored, since PostgreSQL's startup message carries it. Extensions and
 * authorization identities are refused. Callers limit the length of messages. */
#ifndef CAIRN_SCRAM_EXCHANGE_H
#define CAIRN_SCRAM_EXCHANGE_H

#include "scram.h"

#define SCRAM_MECHANISM "SCRAM-SHA-256"
#define SCRAM_MECHANISM_PLUS "SCRAM-SHA-256-PLUS" /* with channel binding */

enum {
    SCRAM_SALT_BYTES = 16,
    SCRAM_ITERATIONS = 4096,
    SCRAM_ITERATIONS_MAX = 1000000,
    SCRAM_VERIFIER_TEXT_MAX = 256
};

/* PostgreSQL's format: SCRAM-SHA-256$ITERATIONS:SALT$STORED_KEY:SERVER_KEY. */
void scram_verifier_format(const struct scram_verifier *verifier,
                           char out[SCRAM_VERIFIER_TEXT_MAX]);
bool scram_verifier_parse(const char *text, struct scram_verifier *out) MUST_CHECK;

/* The state of either side. Its owner sets the first fields and zeroes the others. */
struct scram_exchange {
    uint8_t random[18];             /* for this side's nonce; must be unpredictable */
    struct slice certificate_hash;  /* borrowed; empty: no channel binding */
    struct scram_verifier verifier; /* the server's input; the client derives it */

    enum scram_binding binding;
    struct buf nonce, transcript;
};

void scram_exchange_deinit(struct scram_exchange *exchange);

/* Each reads the peer's last message and appends its own. False if that message is malformed or
 * does not verify; the exchange cannot continue then. */
void scram_client_first(struct scram_exchange *exchange, struct buf *out);
bool scram_server_first(struct scram_exchange *exchange, struct slice mechanism,
                        struct slice message, struct buf *out) MUST_CHECK;
bool scram_client_final(struct scram_exchange *exchange, struct slice password,
                        struct slice message, struct buf *out) MUST_CHECK;
bool scram_server_final(struct scram_exchange *exchange, struct slice message,
                        struct buf *out) MUST_CHECK;
bool scram_client_finish(const struct scram_exchange *exchange, struct slice message) MUST_CHECK;

#endif
