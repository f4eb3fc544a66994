/* scram_exchange.c - parses and writes SCRAM's messages, and collects them into the transcript. */
#include "scram_exchange.h"

#include <stdio.h>

#include "base64.h"
#include "scan.h"

/* ---- fields --------------------------------------------------------------------------------- */

static bool take_prefix(struct slice *rest, const char *prefix) {
    if (!slice_has_prefix(*rest, slice_of_string(prefix))) return false;
    *rest = slice_from(*rest, strlen(prefix));
    return true;
}

/* Takes `prefix`, and then everything before `delimiter` or the end. */
static bool take_field(struct slice *rest, const char *prefix, char delimiter, struct slice *out) {
    if (!take_prefix(rest, prefix)) return false;
    const uint8_t *end = memchr(rest->data, delimiter, rest->len);
    *out = slice_of(rest->data, end != NULL ? (size_t)(end - rest->data) : rest->len);
    *rest = slice_from(*rest, out->len);
    return true;
}

/* Returns the number of bytes, or 0 if the text is malformed or too long. */
static size_t decode(struct slice text, uint8_t *out, size_t capacity) {
    struct buf bytes = BUF_INIT;
    size_t len = base64_decode(text, &bytes) && bytes.len <= capacity ? bytes.len : 0;
    if (len > 0) memcpy(out, bytes.data, len);
    buf_deinit(&bytes);
    return len;
}

static bool parse_key(struct slice text, struct scram_key *out) {
    return decode(text, out->bytes, SCRAM_KEY_BYTES) == SCRAM_KEY_BYTES;
}

static bool parse_salt(struct slice salt, struct slice iterations, struct scram_salt *out) {
    *out = (struct scram_salt){0};
    for (size_t i = 0; i < iterations.len; i++) {
        if (!is_digit(iterations.data[i])) return false;
        out->iterations = out->iterations * 10 + (uint32_t)(iterations.data[i] - '0');
        if (out->iterations > SCRAM_ITERATIONS_MAX) return false;
    }
    out->len = decode(salt, out->bytes, SCRAM_SALT_MAX);
    return out->len > 0 && out->iterations > 0;
}

static bool is_nonce(struct slice text) {
    for (size_t i = 0; i < text.len; i++)
        if (text.data[i] <= ' ' || text.data[i] > '~') return false;
    return text.len > 0;
}

static void put_field(struct buf *out, const char *prefix, struct slice value) {
    buf_append_string(out, prefix);
    buf_append_slice(out, value);
}

static void put_encoded(struct buf *out, const char *prefix, struct slice value) {
    buf_append_string(out, prefix);
    base64_encode(value, out);
}

static const char *header_of(enum scram_binding binding) {
    if (binding == SCRAM_BINDING_USED) return "p=tls-server-end-point,,";
    return binding == SCRAM_BINDING_NOT_OFFERED ? "y,," : "n,,";
}

/* ---- verifiers ------------------------------------------------------------------------------ */

void scram_verifier_format(const struct scram_verifier *verifier,
                           char out[SCRAM_VERIFIER_TEXT_MAX]) {
    struct buf text = BUF_INIT;
    buf_printf(&text, SCRAM_MECHANISM "$%u", verifier->salt.iterations);
    put_encoded(&text, ":", slice_of(verifier->salt.bytes, verifier->salt.len));
    put_encoded(&text, "$", scram_slice(&verifier->stored_key));
    put_encoded(&text, ":", scram_slice(&verifier->server_key));
    (void)snprintf(out, SCRAM_VERIFIER_TEXT_MAX, "%s", (const char *)text.data);
    buf_deinit(&text);
}

bool scram_verifier_parse(const char *text, struct scram_verifier *out) {
    struct slice rest = slice_of_string(text), iterations, salt, stored_key;
    return take_field(&rest, SCRAM_MECHANISM "$", ':', &iterations) &&
           take_field(&rest, ":", '$', &salt) && take_field(&rest, "$", ':', &stored_key) &&
           take_prefix(&rest, ":") && parse_salt(salt, iterations, &out->salt) &&
           parse_key(stored_key, &out->stored_key) && parse_key(rest, &out->server_key);
}

/* ---- messages, in their order --------------------------------------------------------------- */

void scram_exchange_deinit(struct scram_exchange *exchange) {
    buf_deinit(&exchange->nonce);
    buf_deinit(&exchange->transcript);
}

void scram_client_first(struct scram_exchange *exchange, struct buf *out) {
    exchange->binding =
        exchange->certificate_hash.len > 0 ? SCRAM_BINDING_USED : SCRAM_BINDING_UNSUPPORTED;
    base64_encode(slice_of(exchange->random, sizeof(exchange->random)), &exchange->nonce);
    put_field(&exchange->transcript, "n=,r=", buf_slice(&exchange->nonce));
    put_field(out, header_of(exchange->binding), buf_slice(&exchange->transcript));
}

bool scram_server_first(struct scram_exchange *exchange, struct slice mechanism,
                        struct slice message, struct buf *out) {
    exchange->binding = (enum scram_binding)scan_peek(message);
    bool binds = exchange->binding == SCRAM_BINDING_USED;
    if (!slice_equal(mechanism, slice_of_string(binds ? SCRAM_MECHANISM_PLUS : SCRAM_MECHANISM)) ||
        !take_prefix(&message, header_of(exchange->binding)))
        return false;
    struct slice rest = message, user, nonce;
    if (!take_field(&rest, "n=", ',', &user) || !take_field(&rest, ",r=", ',', &nonce) ||
        rest.len > 0 || !is_nonce(nonce))
        return false;
    buf_append_slice(&exchange->nonce, nonce);
    base64_encode(slice_of(exchange->random, sizeof(exchange->random)), &exchange->nonce);

    const struct scram_salt *salt = &exchange->verifier.salt;
    size_t start = out->len;
    put_field(out, "r=", buf_slice(&exchange->nonce));
    put_encoded(out, ",s=", slice_of(salt->bytes, salt->len));
    buf_printf(out, ",i=%u", salt->iterations);
    buf_append_slice(&exchange->transcript, message);
    put_field(&exchange->transcript, ",", slice_from(buf_slice(out), start));
    return true;
}

bool scram_client_final(struct scram_exchange *exchange, struct slice password,
                        struct slice message, struct buf *out) {
    struct slice rest = message, nonce, salt_text;
    struct scram_salt salt;
    if (!take_field(&rest, "r=", ',', &nonce) || !take_field(&rest, ",s=", ',', &salt_text) ||
        !take_prefix(&rest, ",i=") || !parse_salt(salt_text, rest, &salt) ||
        !slice_has_prefix(nonce, buf_slice(&exchange->nonce)))
        return false;
    struct buf binding = BUF_INIT;
    put_field(&binding, header_of(exchange->binding), exchange->certificate_hash);
    size_t start = out->len;
    put_encoded(out, "c=", buf_slice(&binding));
    put_field(out, ",r=", nonce);
    buf_deinit(&binding);

    put_field(&exchange->transcript, ",", message);
    put_field(&exchange->transcript, ",", slice_from(buf_slice(out), start));
    struct scram_key client_key = scram_derive(password, salt, &exchange->verifier);
    struct scram_key proof = scram_prove(client_key, buf_slice(&exchange->transcript));
    put_encoded(out, ",p=", scram_slice(&proof));
    return true;
}

/* The client repeats its first header here, where the proof covers it. */
static bool check_binding(const struct scram_exchange *exchange, struct slice text) {
    uint8_t bytes[128] = {0};
    struct slice hash = slice_of(bytes, decode(text, bytes, sizeof(bytes)));
    return take_prefix(&hash, header_of(exchange->binding)) &&
           scram_binding_acceptable(exchange->binding, exchange->certificate_hash, hash);
}

bool scram_server_final(struct scram_exchange *exchange, struct slice message, struct buf *out) {
    struct slice rest = message, binding, nonce;
    struct scram_key proof;
    if (!take_field(&rest, "c=", ',', &binding) || !take_field(&rest, ",r=", ',', &nonce) ||
        !check_binding(exchange, binding) || !slice_equal(nonce, buf_slice(&exchange->nonce)))
        return false;
    put_field(&exchange->transcript, ",", slice_of(message.data, message.len - rest.len));
    struct slice transcript = buf_slice(&exchange->transcript);
    if (!take_prefix(&rest, ",p=") || !parse_key(rest, &proof) ||
        !scram_verify(&exchange->verifier, transcript, proof))
        return false;
    struct scram_key signature = scram_sign(&exchange->verifier, transcript);
    put_encoded(out, "v=", scram_slice(&signature));
    return true;
}

bool scram_client_finish(const struct scram_exchange *exchange, struct slice message) {
    struct scram_key signature;
    return take_prefix(&message, "v=") && parse_key(message, &signature) &&
           scram_equal(signature,
                       scram_sign(&exchange->verifier, buf_slice(&exchange->transcript)));
}
