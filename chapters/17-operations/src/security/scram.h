/* scram.h - the keys and proofs of SCRAM-SHA-256 (RFC 5802, 3; RFC 7677). Pure; any thread.
 *
 *     SaltedPassword  = PBKDF2(password, salt, iterations)
 *     ClientKey       = HMAC(SaltedPassword, "Client Key")
 *     StoredKey       = SHA-256(ClientKey)
 *     ServerKey       = HMAC(SaltedPassword, "Server Key")
 *     ClientProof     = ClientKey XOR HMAC(StoredKey, transcript)
 *     ServerSignature = HMAC(ServerKey, transcript)
 *
 * Invariants
 *  1. What the server stores is not enough to log in.
 *  2. A proof is valid for one transcript only.
 *  3. The server proves that it has the user's verifier.
 *  4. A login is bound to the server's certificate whenever both sides support that. */
#ifndef CAIRN_SCRAM_H
#define CAIRN_SCRAM_H

#include "buf.h"

enum { SCRAM_KEY_BYTES = 32, SCRAM_SALT_MAX = 64 };

struct scram_key {
    uint8_t bytes[SCRAM_KEY_BYTES];
};

struct scram_salt {
    uint8_t bytes[SCRAM_SALT_MAX];
    size_t len;
    uint32_t iterations;
};

/* What the server stores in place of a password. */
struct scram_verifier {
    struct scram_salt salt;
    struct scram_key stored_key, server_key;
};

/* What a client says about channel binding. */
enum scram_binding {
    SCRAM_BINDING_UNSUPPORTED = 'n', /* it cannot bind */
    SCRAM_BINDING_NOT_OFFERED = 'y', /* it could, but saw no offer from the server */
    SCRAM_BINDING_USED = 'p'
};

/* Fills in the whole verifier and returns the client key. Takes milliseconds, by design. */
struct scram_key scram_derive(struct slice password, struct scram_salt salt,
                              struct scram_verifier *verifier);
/* The client's proof for this transcript. */
struct scram_key scram_prove(struct scram_key client_key, struct slice transcript);
/* Whether the proof was made for this transcript with the client key that belongs to `verifier`. */
bool scram_verify(const struct scram_verifier *verifier, struct slice transcript,
                  struct scram_key proof);
/* The server's signature for this transcript. */
struct scram_key scram_sign(const struct scram_verifier *verifier, struct slice transcript);
/* Whether the server may continue. `ours` is the hash of its certificate, and empty if it did not
 * offer channel binding. `theirs` is the hash that the client sent, and empty if it sent none. */
bool scram_binding_acceptable(enum scram_binding binding, struct slice ours, struct slice theirs);

/* ---- primitives, by OpenSSL (scram_crypto.c) ------------------------------------------------ */

struct scram_key scram_hash(struct slice data);
struct scram_key scram_hmac(struct scram_key key, struct slice data);
/* Normalizes the password first, as PostgreSQL's clients do (SASLprep, RFC 4013). */
struct scram_key scram_pbkdf2(struct slice password, struct scram_salt salt);
struct scram_key scram_xor(struct scram_key a, struct scram_key b);
/* Takes the same time wherever the keys differ. */
bool scram_equal(struct scram_key a, struct scram_key b);

static inline struct slice scram_slice(const struct scram_key *key) {
    return slice_of(key->bytes, SCRAM_KEY_BYTES);
}

#endif
