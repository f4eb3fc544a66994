/* test_scram.c - SCRAM's keys, proofs and channel binding. The values are from RFC 7677, 3. */
#include "base64.h"
#include "harness.h"
#include "scram.h"

#define NONCES "rOprNGfwEbeRWgbNEkqO%hvYDpWUa2RaTCAfuxFIlj)hNlF$k0"
#define SALT "W22ZaJ0SNY7soEsUEjb6gQ=="
#define TRANSCRIPT                                                                                 \
    SLICE_LITERAL("n=user,r=rOprNGfwEbeRWgbNEkqO,r=" NONCES ",s=" SALT ",i=4096,c=biws,r=" NONCES)

static size_t decode(const char *text, uint8_t *out) {
    struct buf bytes = BUF_INIT;
    assert_true(base64_decode(slice_of_string(text), &bytes));
    size_t len = bytes.len;
    memcpy(out, bytes.data, len);
    buf_deinit(&bytes);
    return len;
}

static bool key_is(struct scram_key key, const char *text) {
    struct scram_key expected;
    decode(text, expected.bytes);
    return scram_equal(key, expected);
}

static struct scram_key derive(const char *password, struct scram_verifier *verifier) {
    struct scram_salt salt = {.iterations = 4096};
    salt.len = decode(SALT, salt.bytes);
    *verifier = (struct scram_verifier){0};
    return scram_derive(slice_of_string(password), salt, verifier);
}

TEST("authentication.1", 1, the_verifier_holds_the_hash_of_the_client_key) {
    struct scram_verifier verifier;
    struct scram_key client_key = derive("pencil", &verifier);
    if (scram_equal(client_key, verifier.stored_key))
        fail_msg("the verifier holds the client key itself, so whoever reads it can log in");
    if (!scram_equal(scram_hash(scram_slice(&client_key)), verifier.stored_key))
        fail_msg("the stored key is not the hash of the client key that was returned");
    if (!key_is(verifier.stored_key, "WG5d8oPm3OtcPnkdi4Uo7BkeZkBFzpcXkuLmtbsT4qY="))
        fail_msg("other clients derive a different client key from the password \"pencil\"");
}

TEST("authentication.1", 0, the_verifier_holds_the_salt_and_the_server_key) {
    struct scram_verifier verifier;
    derive("pencil", &verifier);
    if (verifier.salt.len != 16 || verifier.salt.iterations != 4096 ||
        verifier.salt.bytes[0] != 0x5b)
        fail_msg("the verifier lacks the salt, without which no client can derive its key");
    if (!key_is(verifier.server_key, "wfPLwcE6nTWhTAmQ7tl2KeoiWGPlZqQxSrmfPwDl2dU="))
        fail_msg("other clients derive a different server key from the password \"pencil\"");
}

TEST("authentication.2", 0, the_proof_is_the_one_in_the_standard) {
    struct scram_verifier verifier;
    if (!key_is(scram_prove(derive("pencil", &verifier), TRANSCRIPT),
                "dHzbZapWIk4jUhN+Ute9ytag9zjfMHgsqmmiz7AndVQ="))
        fail_msg("the proof differs from that of RFC 7677: check which key signs the transcript");
}

TEST("authentication.3", 0, only_the_right_password_logs_in) {
    struct scram_verifier verifier, other;
    struct scram_key proof = scram_prove(derive("pencil", &verifier), TRANSCRIPT);
    if (!scram_verify(&verifier, TRANSCRIPT, proof)) fail_msg("the right password was refused");
    if (scram_verify(&verifier, TRANSCRIPT, scram_prove(derive("pen", &other), TRANSCRIPT)))
        fail_msg("a wrong password was accepted");
}

TEST("authentication.3", 1, a_copy_of_the_verifier_does_not_log_in) {
    struct scram_verifier verifier;
    derive("pencil", &verifier);
    struct scram_key signature = scram_hmac(verifier.stored_key, TRANSCRIPT);
    if (scram_verify(&verifier, TRANSCRIPT, signature) ||
        scram_verify(&verifier, TRANSCRIPT, scram_xor(signature, verifier.stored_key)))
        fail_msg("a proof that was computed from the verifier alone was accepted");
}

/* So many transcripts also expose a comparison of just one byte. */
TEST("authentication.3", 2, a_recorded_proof_does_not_log_in_again) {
    struct scram_verifier verifier;
    struct scram_key proof = scram_prove(derive("pencil", &verifier), TRANSCRIPT);
    for (uint32_t nonce = 0; nonce < 4096; nonce++)
        if (scram_verify(&verifier, slice_of(&nonce, sizeof(nonce)), proof))
            fail_msg("a proof was accepted for another transcript, at attempt %u", nonce + 1);
}

TEST("authentication.4", 3, the_signature_is_the_one_in_the_standard) {
    struct scram_verifier verifier;
    struct scram_key client_key = derive("pencil", &verifier);
    struct scram_key signature = scram_sign(&verifier, TRANSCRIPT);
    if (scram_equal(scram_xor(signature, scram_prove(client_key, TRANSCRIPT)), client_key))
        fail_msg("the signature and the proof together reveal the client key");
    if (!key_is(signature, "6rriTRBi23WpRR/wtup+mMhUZUn/dB5nLTJRsjl95G4="))
        fail_msg("the server's signature differs from that of RFC 7677");
}

static void expect_binding(bool expected, enum scram_binding binding, const char *ours,
                           const char *theirs, const char *client) {
    if (scram_binding_acceptable(binding, slice_of_string(ours), slice_of_string(theirs)) !=
        expected)
        fail_msg("the server %s a client that %s", expected ? "refused" : "accepted", client);
}

TEST("authentication.5", 4, a_bound_login_needs_the_certificate_of_this_server) {
    expect_binding(true, SCRAM_BINDING_USED, "ours", "ours", "saw its certificate");
    expect_binding(false, SCRAM_BINDING_USED, "ours", "fake", "saw another certificate");
    expect_binding(false, SCRAM_BINDING_USED, "ours", "", "claims to bind but sent no hash");
    expect_binding(false, SCRAM_BINDING_USED, "", "", "claims a binding that was never offered");
}

TEST("authentication.5", 4, the_offer_to_bind_cannot_be_removed) {
    expect_binding(false, SCRAM_BINDING_NOT_OFFERED, "ours", "", "did not see its offer to bind");
    expect_binding(true, SCRAM_BINDING_NOT_OFFERED, "", "", "rightly saw no offer");
    expect_binding(true, SCRAM_BINDING_UNSUPPORTED, "ours", "", "cannot bind");
    expect_binding(true, SCRAM_BINDING_UNSUPPORTED, "", "", "cannot bind, like the server");
    expect_binding(false, SCRAM_BINDING_UNSUPPORTED, "ours", "ours", "cannot bind but sent a hash");
    expect_binding(false, SCRAM_BINDING_NOT_OFFERED, "", "fake", "saw no offer but sent a hash");
}
