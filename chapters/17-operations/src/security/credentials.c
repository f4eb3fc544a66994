/* credentials.c - parses Authorization headers, and creates and verifies tokens. */
#include "credentials.h"

#include <strings.h>

#include "base64.h"
#include "codec.h"
#include "scan.h"

static bool set_user(struct credentials *credentials, struct slice user) {
    if (user.len == 0 || user.len >= PEER_NAME_MAX || memchr(user.data, '\0', user.len) != NULL)
        return false;
    memcpy(credentials->user, user.data, user.len);
    return true;
}

bool credentials_of_password(struct slice user, struct slice password, struct credentials *out) {
    *out = (struct credentials){.kind = CREDENTIALS_PASSWORD};
    if (!set_user(out, user) || password.len > CREDENTIALS_PASSWORD_MAX) return false;
    buf_append_slice(&out->password, password);
    return true;
}

static bool parse_basic(struct slice bytes, struct credentials *out) {
    const uint8_t *colon = memchr(bytes.data, ':', bytes.len);
    if (colon == NULL) return false;
    size_t len = (size_t)(colon - bytes.data);
    return credentials_of_password(slice_of(bytes.data, len), slice_from(bytes, len + 1), out);
}

static bool parse_token(struct slice bytes, struct credentials *out) {
    if (bytes.len < SCRAM_KEY_BYTES + sizeof(uint64_t)) return false;
    memcpy(out->proof.bytes, bytes.data, SCRAM_KEY_BYTES);
    out->expires_s = load_u64be(bytes.data + SCRAM_KEY_BYTES);
    return set_user(out, slice_from(bytes, SCRAM_KEY_BYTES + sizeof(uint64_t)));
}

static bool take_scheme(struct slice *header, const char *scheme) {
    size_t len = strlen(scheme);
    if (header->len < len || strncasecmp((const char *)header->data, scheme, len) != 0)
        return false;
    *header = scan_trim(slice_from(*header, len));
    return true;
}

bool credentials_parse(struct slice authorization, struct credentials *out) {
    bool is_basic = take_scheme(&authorization, "Basic ");
    if (!is_basic) (void)take_scheme(&authorization, "Bearer ");
    *out = (struct credentials){.kind = is_basic ? CREDENTIALS_PASSWORD : CREDENTIALS_TOKEN};
    struct buf bytes = BUF_INIT;
    bool valid = base64_decode(authorization, &bytes) && bytes.len > 0 &&
                 (is_basic ? parse_basic : parse_token)(buf_slice(&bytes), out);
    buf_deinit(&bytes);
    return valid;
}

/* The prefix keeps the proof of a SQL login, whose transcript starts with "n=", from being one. */
static struct buf transcript_of(const char *user, uint64_t expires_s) {
    struct buf transcript = BUF_INIT;
    buf_append_string(&transcript, "token");
    put_u64be(&transcript, expires_s);
    buf_append_string(&transcript, user);
    return transcript;
}

void token_create(const char *user, struct scram_key client_key, uint64_t expires_s,
                  struct buf *out) {
    struct buf bytes = transcript_of(user, expires_s);
    struct scram_key proof = scram_prove(client_key, buf_slice(&bytes));
    buf_clear(&bytes);
    buf_append_slice(&bytes, scram_slice(&proof));
    put_u64be(&bytes, expires_s);
    buf_append_string(&bytes, user);
    base64_encode(buf_slice(&bytes), out);
    buf_deinit(&bytes);
}

bool token_verify(const struct credentials *token, const struct scram_verifier *verifier) {
    struct buf transcript = transcript_of(token->user, token->expires_s);
    bool valid = scram_verify(verifier, buf_slice(&transcript), token->proof);
    buf_deinit(&transcript);
    return valid;
}
