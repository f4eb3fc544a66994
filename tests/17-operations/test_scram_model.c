/* test_scram_model.c - SCRAM against the formulas in scram.h, for generated logins. */
#include "mem.h"
#include "property.h"
#include "scram.h"

static void expect_key(int invariant, const char *what, struct scram_key expected,
                       struct scram_key actual) {
    assert_holds(invariant, scram_equal(expected, actual), "%s is %s instead of %s", what,
                 quoted(scram_slice(&actual)), quoted(scram_slice(&expected)));
}

PROPERTY_TEST("authentication.1", 1, any_password_and_salt_fill_in_the_whole_verifier, 100) {
    struct slice password = draw_slice(80, "pencil ");
    struct scram_salt salt = {.len = draw_u64(1, SCRAM_SALT_MAX)};
    struct scram_verifier verifier;
    salt.iterations = (uint32_t)draw_u64(1, 4);
    for (size_t i = 0; i < salt.len; i++)
        salt.bytes[i] = (uint8_t)(i * 5);
    memset(&verifier, 0xee, sizeof(verifier));
    note("scram_derive(%s, a salt of %zu bytes and %u iterations, &verifier)", quoted(password),
         salt.len, salt.iterations);
    struct scram_key salted = scram_pbkdf2(password, salt);
    struct scram_key client_key = scram_hmac(salted, SLICE_LITERAL("Client Key"));
    expect_key(0, "the result, ClientKey,", client_key, scram_derive(password, salt, &verifier));
    expect_key(1, "stored_key", scram_hash(scram_slice(&client_key)), verifier.stored_key);
    expect_key(3, "server_key", scram_hmac(salted, SLICE_LITERAL("Server Key")),
               verifier.server_key);
    assert_model(0, salt.iterations, verifier.salt.iterations);
    assert_model(0, salt.len, verifier.salt.len);
    assert_slice_equal(slice_of(salt.bytes, salt.len), slice_of(verifier.salt.bytes, salt.len));
}

struct login {
    struct scram_key client_key;
    struct scram_verifier verifier;
    struct slice transcript;
};

static struct login draw_login(void) {
    struct slice secret = draw_slice(4, NULL);
    struct login login = {.client_key = scram_hash(secret), .transcript = draw_slice(300, NULL)};
    login.verifier.stored_key = scram_hash(scram_slice(&login.client_key));
    login.verifier.server_key = scram_hmac(login.client_key, secret);
    note("client_key = scram_hash(%s); transcript = %s", quoted(secret), quoted(login.transcript));
    return login;
}

static struct scram_key proof_for(const struct login *login) {
    return scram_xor(login->client_key, scram_hmac(login->verifier.stored_key, login->transcript));
}

PROPERTY_TEST("authentication.2", 2, any_proof_is_the_masked_client_key, 100) {
    struct login login = draw_login();
    expect_key(2, "scram_prove(client_key, transcript)", proof_for(&login),
               scram_prove(login.client_key, login.transcript));
}

PROPERTY_TEST("authentication.3", 2, any_proof_is_accepted_only_if_every_bit_is_right, 400) {
    struct login login = draw_login();
    struct scram_key proof = proof_for(&login);
    assert_model(2, true, scram_verify(&login.verifier, login.transcript, proof));
    size_t byte = draw_below(SCRAM_KEY_BYTES), bit = draw_below(8);
    note("bit %zu of byte %zu of the proof is flipped", bit, byte);
    proof.bytes[byte] ^= (uint8_t)(1 << bit);
    assert_model(2, false, scram_verify(&login.verifier, login.transcript, proof));
    note("instead, the hash of the unmasked key differs from stored_key in that bit alone");
    login.verifier.stored_key.bytes[byte] ^= (uint8_t)(1 << bit);
    assert_model(1, false, scram_verify(&login.verifier, login.transcript, proof_for(&login)));
}

PROPERTY_TEST("authentication.4", 3, any_signature_is_made_with_the_server_key, 100) {
    struct login login = draw_login();
    expect_key(3, "scram_sign(&verifier, transcript)",
               scram_hmac(login.verifier.server_key, login.transcript),
               scram_sign(&login.verifier, login.transcript));
}

EXHAUSTIVE_TEST("authentication.5", 4, every_claim_about_binding_is_judged_by_both_hashes) {
    static const enum scram_binding bindings[] = {SCRAM_BINDING_UNSUPPORTED,
                                                  SCRAM_BINDING_NOT_OFFERED, SCRAM_BINDING_USED};
    static const char *const names[] = {"UNSUPPORTED", "NOT_OFFERED", "USED"};
    const struct slice hashes[] = {SLICE_EMPTY,           slice_of("a", 0),
                                   SLICE_LITERAL("a"),    SLICE_LITERAL("a\0b"),
                                   SLICE_LITERAL("a\0c"), SLICE_LITERAL("\0")};
    size_t claim = draw_below(ARRAY_LEN(bindings));
    struct slice ours = draw_from(hashes), theirs = draw_from(hashes);
    const bool acceptable[] = {theirs.len == 0, theirs.len == 0 && ours.len == 0,
                               ours.len > 0 && slice_equal(ours, theirs)};
    enum scram_binding binding = bindings[claim];
    note("binding = SCRAM_BINDING_%s, ours = %s, theirs = %s", names[claim], quoted(ours),
         quoted(theirs));
    if (ours.len > 0) ours.data = mem_dup(ours.data, ours.len); /* equal bytes, another address */
    assert_model(4, acceptable[claim], scram_binding_acceptable(binding, ours, theirs));
    if (ours.len > 0) mem_free((void *)ours.data);
}
