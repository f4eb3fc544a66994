/* tls_context.c - loads certificates, and explains why one does not verify. */
#include <time.h>

#include "mem.h"
#include "tls_internal.h"

const char *openssl_reason(void) {
    unsigned long code = ERR_peek_error();
    const char *reason =
        ERR_SYSTEM_ERROR(code) ? strerror(ERR_GET_REASON(code)) : ERR_reason_error_string(code);
    ERR_clear_error();
    return reason != NULL ? reason : "unknown error";
}

struct tls_text tls_common_name(const X509_NAME *name) {
    struct tls_text out = {""};
    int index = X509_NAME_get_index_by_NID(name, NID_commonName, -1);
    if (index < 0 || X509_NAME_get_index_by_NID(name, NID_commonName, index) >= 0) return out;
    unsigned char *text = NULL;
    int len =
        ASN1_STRING_to_UTF8(&text, X509_NAME_ENTRY_get_data(X509_NAME_get_entry(name, index)));
    bool valid = len > 0 && len < PEER_NAME_MAX;
    for (int i = 0; valid && i < len; i++)
        valid = text[i] >= ' ';
    if (valid) memcpy(out.text, text, (size_t)len);
    OPENSSL_free(text);
    return out;
}

struct tls_text tls_format_time(const ASN1_TIME *time) {
    struct tls_text out = {"an invalid date"};
    struct tm utc;
    if (ASN1_TIME_to_tm(time, &utc))
        (void)strftime(out.text, sizeof(out.text), "%Y-%m-%d %H:%M:%S UTC", &utc);
    return out;
}

void tls_expect(X509_VERIFY_PARAM *parameters, const char *host, int64_t now_s) {
    X509_VERIFY_PARAM_set_time(parameters, (time_t)now_s);
    X509_VERIFY_PARAM_set_hostflags(parameters, X509_CHECK_FLAG_NEVER_CHECK_SUBJECT);
    if (host == NULL || X509_VERIFY_PARAM_set1_ip_asc(parameters, host)) return;
    /* An empty name would turn the check off. */
    openssl_require(X509_VERIFY_PARAM_set1_host(parameters, host[0] != '\0' ? host : "?", 0));
}

bool tls_require_node(X509_STORE_CTX *store) {
    struct tls_text name = tls_common_name(X509_get_subject_name(X509_STORE_CTX_get0_cert(store)));
    if (strcmp(name.text, TLS_NAME_NODE) == 0) return true;
    X509_STORE_CTX_set_error(store, X509_V_ERR_APPLICATION_VERIFICATION);
    return false;
}

enum status tls_explain(X509_STORE_CTX *store, const char *host, struct error *error) {
    const X509 *certificate = X509_STORE_CTX_get_current_cert(store);
    if (certificate == NULL) certificate = X509_STORE_CTX_get0_cert(store);
    int code = X509_STORE_CTX_get_error(store);
    switch (code) {
    case X509_V_ERR_CERT_HAS_EXPIRED:
        error_set(error, STATUS_INVALID, "expired on %s",
                  tls_format_time(X509_get0_notAfter(certificate)).text);
        break;
    case X509_V_ERR_CERT_NOT_YET_VALID:
        error_set(error, STATUS_INVALID, "not valid before %s",
                  tls_format_time(X509_get0_notBefore(certificate)).text);
        break;
    case X509_V_ERR_HOSTNAME_MISMATCH:
    case X509_V_ERR_IP_ADDRESS_MISMATCH:
        error_set(error, STATUS_INVALID, "not valid for host \"%s\"", host);
        break;
    case X509_V_ERR_DEPTH_ZERO_SELF_SIGNED_CERT:
    case X509_V_ERR_SELF_SIGNED_CERT_IN_CHAIN:
    case X509_V_ERR_UNABLE_TO_GET_ISSUER_CERT:
    case X509_V_ERR_UNABLE_TO_GET_ISSUER_CERT_LOCALLY:
        error_set(error, STATUS_INVALID, "signed by unknown CA \"%s\"",
                  tls_common_name(X509_get_issuer_name(certificate)).text);
        break;
    case X509_V_ERR_APPLICATION_VERIFICATION:
        error_set(error, STATUS_INVALID, "a node's common name must be \"" TLS_NAME_NODE "\"");
        break;
    default:
        error_set(error, STATUS_INVALID, "%s", X509_verify_cert_error_string(code));
    }
    return error_prefix(error, "certificate \"%s\"",
                        tls_common_name(X509_get_subject_name(certificate)).text);
}

/* HTTP/2 carries only gRPC here, so browsers and curl, which offer both, must get HTTP/1.1. */
static int select_protocol(SSL *ssl, const unsigned char **out, unsigned char *out_len,
                           const unsigned char *offered, unsigned offered_len, void *arg) {
    static const unsigned char ours[] = "\010http/1.1\002h2\012postgresql";
    (void)ssl, (void)arg;
    int result = SSL_select_next_proto((unsigned char **)out, out_len, ours, sizeof(ours) - 1,
                                       offered, offered_len);
    return result == OPENSSL_NPN_NEGOTIATED ? SSL_TLSEXT_ERR_OK : SSL_TLSEXT_ERR_NOACK;
}

static enum status refuse_file(const char *path, struct error *error) {
    return error_set(error, STATUS_INVALID, "cannot load %s: %s", path, openssl_reason());
}

enum status tls_refuse_key(const char *path, struct error *error) {
    const char *reason = openssl_reason();
    bool has_key = false, is_encrypted = false;
    char line[128];
    BIO *file = BIO_new_file(path, "r");
    while (file != NULL && BIO_gets(file, line, sizeof(line)) > 0) {
        has_key |= strstr(line, "PRIVATE KEY-----") != NULL;
        is_encrypted |= strstr(line, "ENCRYPTED") != NULL;
    }
    if (file != NULL && !has_key) reason = "it holds no private key in PEM format";
    if (has_key && is_encrypted) reason = "the key is encrypted; decrypt it with openssl pkey";
    BIO_free(file);
    ERR_clear_error();
    return error_set(error, STATUS_INVALID, "cannot load %s: %s", path, reason);
}

static enum status load_files(SSL_CTX *ssl, const struct tls_files *files, struct error *error) {
    if (!SSL_CTX_load_verify_file(ssl, files->ca)) return refuse_file(files->ca, error);
    if (files->certificate == NULL) return STATUS_OK;
    /* Without these names, a client may offer a certificate that is meant for another service. */
    SSL_CTX_set_client_CA_list(ssl, SSL_load_client_CA_file(files->ca));
    if (!SSL_CTX_use_certificate_chain_file(ssl, files->certificate))
        return refuse_file(files->certificate, error);
    if (!SSL_CTX_use_PrivateKey_file(ssl, files->key, SSL_FILETYPE_PEM))
        return tls_refuse_key(files->key, error);
    /* OpenSSL keeps a certificate and a key for each type, and has compared only such a pair. */
    if (SSL_CTX_check_private_key(ssl)) return STATUS_OK;
    ERR_clear_error();
    return error_set(
        error, STATUS_INVALID,
        "cannot load %s: the key is of another type than the certificate's, so they are not a pair",
        files->key);
}

enum status tls_context_load(const struct tls_files *files, struct tls_context **out,
                             struct error *error) {
    ERR_clear_error();
    SSL_CTX *ssl = SSL_CTX_new(TLS_method());
    openssl_require(ssl != NULL && SSL_CTX_set_min_proto_version(ssl, TLS1_3_VERSION));
    SSL_CTX_set_num_tickets(ssl, 0);
    SSL_CTX_set_session_cache_mode(ssl, SSL_SESS_CACHE_OFF);
    SSL_CTX_set_mode(ssl, SSL_MODE_NO_AUTO_CHAIN);
    SSL_CTX_set_alpn_select_cb(ssl, select_protocol, NULL);
    SSL_CTX_set_default_passwd_cb_userdata(ssl, ""); /* never prompt for a passphrase */
    if (load_files(ssl, files, error) != STATUS_OK) {
        SSL_CTX_free(ssl);
        return STATUS_INVALID;
    }
    *out = MEM_NEW(struct tls_context);
    (*out)->ssl = ssl;
    return STATUS_OK;
}

void tls_context_free(struct tls_context *context) {
    if (context != NULL) SSL_CTX_free(context->ssl);
    mem_free(context);
}

static int64_t earliest_expiry_s(const STACK_OF(X509) * chain) {
    int64_t earliest_s = INT64_MAX;
    for (int i = 0; i < sk_X509_num(chain); i++) {
        struct tm utc;
        if (ASN1_TIME_to_tm(X509_get0_notAfter(sk_X509_value(chain, i)), &utc) &&
            timegm(&utc) < earliest_s)
            earliest_s = timegm(&utc);
    }
    return earliest_s;
}

enum status tls_context_check_node(const struct tls_context *context, const char *host,
                                   int64_t now_s, int64_t *expires_s, struct error *error) {
    static const int purposes[] = {X509_PURPOSE_SSL_CLIENT, X509_PURPOSE_SSL_SERVER};
    STACK_OF(X509) *intermediates = NULL;
    SSL_CTX_get0_chain_certs(context->ssl, &intermediates);
    enum status status = STATUS_OK;
    for (size_t i = 0; i < ARRAY_LEN(purposes) && status == STATUS_OK; i++) {
        X509_STORE_CTX *store = X509_STORE_CTX_new();
        openssl_require(store != NULL &&
                        X509_STORE_CTX_init(store, SSL_CTX_get_cert_store(context->ssl),
                                            SSL_CTX_get0_certificate(context->ssl),
                                            intermediates) &&
                        X509_STORE_CTX_set_purpose(store, purposes[i]));
        tls_expect(X509_STORE_CTX_get0_param(store), host, now_s);
        if (tls_require_node(store) && X509_verify_cert(store) == 1)
            *expires_s = earliest_expiry_s(X509_STORE_CTX_get0_chain(store));
        else
            status = tls_explain(store, host, error);
        X509_STORE_CTX_free(store);
    }
    return status;
}
