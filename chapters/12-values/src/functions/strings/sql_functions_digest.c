/* sql_functions_digest.c - md5, the SHA-2 family and pgcrypto's digest, by OpenSSL. */
#include <openssl/evp.h>

#include "sql_datetime.h"
#include "sql_registry.h"

static enum status digest(struct sql_eval_context *context, struct slice bytes, const EVP_MD *kind,
                          struct sql_datum *out, struct sql_error *error) {
    enum { PORTION_BYTES = 1 << 16 };
    uint8_t result[EVP_MAX_MD_SIZE];
    unsigned len = 0;
    EVP_MD_CTX *state = EVP_MD_CTX_new();
    bool good = state != NULL && EVP_DigestInit_ex(state, kind, NULL) == 1;
    while (good && bytes.len > 0) {
        size_t part = bytes.len < PORTION_BYTES ? bytes.len : PORTION_BYTES;
        if (!pace_step(arena_pace(context->arena), 4 * part)) break;
        good = EVP_DigestUpdate(state, bytes.data, part) == 1;
        bytes = slice_from(bytes, part);
    }
    good = good && EVP_DigestFinal_ex(state, result, &len) == 1;
    EVP_MD_CTX_free(state);
    if (!good) return sql_error_set(error, SQLSTATE_INTERNAL_ERROR, "could not compute a digest");
    return sql_text_result(context, slice_of(result, len), out, error);
}

#define DIGEST(name, kind)                                                                         \
    SCALAR(name) { return digest(context, args[0].text, kind(), out, error); }

DIGEST(sha224, EVP_sha224)
DIGEST(sha256, EVP_sha256)
DIGEST(sha384, EVP_sha384)
DIGEST(sha512, EVP_sha512)

/* In digits, of a text or of bytes. */
SCALAR(md5) {
    struct sql_datum bytes;
    struct buf text = BUF_INIT;
    TRY(digest(context, args[0].text, EVP_md5(), &bytes, error));
    sql_put_hex(bytes.text, &text);
    return sql_text_take(context, &text, STATUS_OK, out, error);
}

/* Only the algorithms that every OpenSSL has, so that all nodes agree. */
SCALAR(named_digest) {
    static const struct {
        const char *name;
        const EVP_MD *(*kind)(void);
    } algorithms[] = {{" md5 ", EVP_md5},       {" sha1 ", EVP_sha1},     {" sha224 ", EVP_sha224},
                      {" sha256 ", EVP_sha256}, {" sha384 ", EVP_sha384}, {" sha512 ", EVP_sha512}};
    for (size_t i = 0; i < ARRAY_LEN(algorithms); i++) {
        if (sql_is_among(args[1].text, algorithms[i].name))
            return digest(context, args[0].text, algorithms[i].kind(), out, error);
    }
    return sql_error_set(error, SQLSTATE_INVALID_PARAMETER_VALUE,
                         "Cannot use \"%.*s\": No such hash algorithm", (int)args[1].text.len,
                         (const char *)args[1].text.data);
}

static const struct sql_function functions[] = {
    SCALAR_ROW("md5", SQL_TEXT, md5, SQL_TEXT),
    SCALAR_ROW("md5", SQL_TEXT, md5, SQL_BYTEA),
    SCALAR_ROW("sha224", SQL_BYTEA, sha224, SQL_BYTEA),
    SCALAR_ROW("sha256", SQL_BYTEA, sha256, SQL_BYTEA),
    SCALAR_ROW("sha384", SQL_BYTEA, sha384, SQL_BYTEA),
    SCALAR_ROW("sha512", SQL_BYTEA, sha512, SQL_BYTEA),
    TYPED_ROW("digest", SQL_BYTEA, (SQL_TEXT, SQL_TEXT), .scalar = named_digest),
    TYPED_ROW("digest", SQL_BYTEA, (SQL_BYTEA, SQL_TEXT), .scalar = named_digest),
};

const struct sql_function_table sql_functions_digest = {functions, ARRAY_LEN(functions)};
