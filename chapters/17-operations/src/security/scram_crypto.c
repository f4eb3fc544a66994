/* scram_crypto.c - the primitives of scram.h. */
#include <openssl/hmac.h>

#include "saslprep.h"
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

/* As in PostgreSQL, a password that SASLprep refuses is used as it is. */
struct scram_key scram_pbkdf2(struct slice password, struct scram_salt salt) {
    struct buf prepared = BUF_INIT;
    if (saslprep(password, &prepared)) password = buf_slice(&prepared);
    struct scram_key out;
    openssl_require(PKCS5_PBKDF2_HMAC((const char *)password.data, (int)password.len, salt.bytes,
                                      (int)salt.len, (int)salt.iterations, EVP_sha256(),
                                      SCRAM_KEY_BYTES, out.bytes));
    buf_deinit(&prepared);
    return out;
}
