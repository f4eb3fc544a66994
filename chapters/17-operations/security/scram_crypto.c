/* scram_crypto.c - the primitives of scram.h. */
#include <openssl/hmac.h>
#include <utf8proc.h>

#include "scram.h"
#include "tls_internal.h"

struct scram_key scram_hash(struct slice data) {
    struct scram_key out;
    openssl_require(SHA256(data.data, data.len, out.bytes) != NULL);
    return out;
}

struct scram_key scram_hmac(struct scram_key key, struct slice data) {
    struct scram_key out;
    openssl_require(HMAC(EVP_sha256(), key.bytes, SCRAM_KEY_BYTES, data.data, data.len, out.bytes,
                         NULL) != NULL);
    return out;
}

struct scram_key scram_xor(struct scram_key a, struct scram_key b) {
    for (size_t i = 0; i < SCRAM_KEY_BYTES; i++)
        a.bytes[i] ^= b.bytes[i];
    return a;
}

bool scram_equal(struct scram_key a, struct scram_key b) {
    return CRYPTO_memcmp(a.bytes, b.bytes, SCRAM_KEY_BYTES) == 0;
}

/* Approximates SASLprep's tables, which date from Unicode 3.2 and so exclude emoji. */
static utf8proc_int32_t map_character(utf8proc_int32_t code, void *prohibited) {
    utf8proc_category_t category = utf8proc_category(code);
    if (category == UTF8PROC_CATEGORY_CC || category == UTF8PROC_CATEGORY_CN ||
        category == UTF8PROC_CATEGORY_CO || (code >= 0x1F000 && code <= 0x1FFFF))
        *(bool *)prohibited = true;
    return category == UTF8PROC_CATEGORY_ZS || code == 0x200B ? ' ' : code;
}

/* As in PostgreSQL, a password that cannot be normalized is used as it is. */
struct scram_key scram_pbkdf2(struct slice password, struct scram_salt salt) {
    uint8_t *normalized = NULL;
    bool prohibited = false;
    utf8proc_ssize_t len =
        utf8proc_map_custom(password.data, (utf8proc_ssize_t)password.len, &normalized,
                            UTF8PROC_STABLE | UTF8PROC_COMPOSE | UTF8PROC_COMPAT | UTF8PROC_IGNORE,
                            map_character, &prohibited);
    if (len > 0 && !prohibited) password = slice_of(normalized, (size_t)len);
    struct scram_key out;
    openssl_require(PKCS5_PBKDF2_HMAC((const char *)password.data, (int)password.len, salt.bytes,
                                      (int)salt.len, (int)salt.iterations, EVP_sha256(),
                                      SCRAM_KEY_BYTES, out.bytes));
    free(normalized);
    return out;
}
