/* scram.c - what SCRAM computes and decides. Its messages are in scram_exchange.c. */
#include "scram.h"

struct scram_key scram_derive(struct slice password, struct scram_salt salt,
                              struct scram_verifier *verifier) {
    struct scram_key salted = scram_pbkdf2(password, salt);
    struct scram_key client_key = scram_hmac(salted, SLICE_LITERAL("Client Key"));
    verifier->salt = salt;
    verifier->stored_key = scram_hash(scram_slice(&client_key));
    verifier->server_key = scram_hmac(salted, SLICE_LITERAL("Server Key"));
    return client_key;
}

struct scram_key scram_prove(struct scram_key client_key, struct slice transcript) {
    struct scram_key stored_key = scram_hash(scram_slice(&client_key));
    return scram_xor(client_key, scram_hmac(stored_key, transcript));
}

bool scram_verify(const struct scram_verifier *verifier, struct slice transcript,
                  struct scram_key proof) {
    struct scram_key client_key = scram_xor(proof, scram_hmac(verifier->stored_key, transcript));
    return scram_equal(scram_hash(scram_slice(&client_key)), verifier->stored_key);
}

struct scram_key scram_sign(const struct scram_verifier *verifier, struct slice transcript) {
    return scram_hmac(verifier->server_key, transcript);
}

bool scram_binding_acceptable(enum scram_binding binding, struct slice ours, struct slice theirs) {
    if (binding == SCRAM_BINDING_USED) return ours.len > 0 && slice_equal(ours, theirs);
    /* An offer that the client did not see was removed on the way (RFC 5802, 6). */
    if (binding == SCRAM_BINDING_NOT_OFFERED && ours.len > 0) return false;
    return theirs.len == 0;
}
