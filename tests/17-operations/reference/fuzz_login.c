/* fuzz_login.c - a changed message never logs in, and what is parsed stays within its limits. */
#include "fuzz_login.h"

#include <assert.h>

#include "credentials.h"

bool fuzz_login_exchange(size_t index, struct slice forged, struct buf *original) {
    struct slice password = SLICE_LITERAL("pencil"), hash = SLICE_LITERAL("certificate");
    struct scram_exchange client = {.random = {1}, .certificate_hash = hash};
    struct scram_exchange server = {.random = {2}, .certificate_hash = hash};
    (void)scram_derive(password, (struct scram_salt){.len = 16, .iterations = 1}, &server.verifier);
    struct buf sent = BUF_INIT, next = BUF_INIT;
    bool valid = true;
    scram_client_first(&client, &sent);
    for (size_t i = 0; valid && i < LOGIN_MESSAGES; i++) {
        if (i == index) buf_append_slice(original, buf_slice(&sent));
        struct slice message = i == index ? forged : buf_slice(&sent);
        buf_clear(&next);
        if (i == 0)
            valid =
                scram_server_first(&server, SLICE_LITERAL(SCRAM_MECHANISM_PLUS), message, &next);
        if (i == 1) valid = scram_client_final(&client, password, message, &next);
        if (i == 2) valid = scram_server_final(&server, message, &next);
        if (i == 3) valid = scram_client_finish(&client, message);
        buf_swap(&sent, &next);
    }
    buf_deinit(&sent);
    buf_deinit(&next);
    scram_exchange_deinit(&client);
    scram_exchange_deinit(&server);
    return valid;
}

/* base64 has a second alphabet, and several ways to write its last two characters. */
static void check_exchange(size_t index, struct slice input) {
    struct buf original = BUF_INIT;
    bool accepted = fuzz_login_exchange(index, input, &original);
    for (size_t i = 0; accepted && i + 2 < original.len; i++)
        assert(i < input.len &&
               (input.data[i] == original.data[i] || strchr("+/", original.data[i])));
    buf_deinit(&original);
}

static void check_verifier(struct slice input) {
    char text[2 * SCRAM_VERIFIER_TEXT_MAX];
    struct scram_verifier verifier, again;
    if (!scram_verifier_parse(slice_print(input, text, sizeof(text)), &verifier)) return;
    scram_verifier_format(&verifier, text);
    bool parsed = scram_verifier_parse(text, &again);
    assert(parsed && scram_equal(verifier.server_key, again.server_key));
    assert(again.salt.iterations > 0 && again.salt.iterations <= SCRAM_ITERATIONS_MAX);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t len) {
    struct slice input = slice_of(data, len);
    for (size_t index = 0; index < LOGIN_MESSAGES; index++)
        check_exchange(index, input);
    check_verifier(input);
    struct credentials credentials;
    if (!credentials_parse(input, &credentials)) return 0;
    assert(credentials.user[0] != '\0' && credentials.user[PEER_NAME_MAX - 1] == '\0');
    assert(credentials.password.len <= CREDENTIALS_PASSWORD_MAX);
    buf_deinit(&credentials.password);
    return 0;
}
