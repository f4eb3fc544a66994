/* tls_internal.h - OpenSSL helpers that contexts, sessions and certificates share. */
#ifndef CAIRN_TLS_INTERNAL_H
#define CAIRN_TLS_INTERNAL_H

#include <openssl/err.h>
#include <openssl/ssl.h>
#include <openssl/x509v3.h>
#include <stdlib.h>

#include "tls.h"

struct tls_context {
    SSL_CTX *ssl;
};

struct tls_text {
    char text[PEER_NAME_MAX];
};

/* For calls that fail only when memory runs out. */
static inline void openssl_require(bool succeeded) {
    if (!succeeded) abort();
}

/* The reason of the oldest queued error. Empties the queue. */
const char *openssl_reason(void);
/* Says why a private key could not be loaded, and returns INVALID. */
enum status tls_refuse_key(const char *path, struct error *error);
/* Empty unless there is exactly one common name, which fits and has no control character. */
struct tls_text tls_common_name(const X509_NAME *name);
struct tls_text tls_format_time(const ASN1_TIME *time);
/* Makes verification use this time and, unless it is NULL, require this host. */
void tls_expect(X509_VERIFY_PARAM *parameters, const char *host, int64_t now_s);
/* Sets an X509_V_ERR_APPLICATION_VERIFICATION error unless the leaf is a node certificate. */
bool tls_require_node(X509_STORE_CTX *store);
/* Describes the store's error, and returns INVALID. */
enum status tls_explain(X509_STORE_CTX *store, const char *host, struct error *error);

#endif
