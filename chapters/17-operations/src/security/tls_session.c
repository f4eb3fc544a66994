/* tls_session.c - one TLS connection. OpenSSL does its I/O through a BIO; ours reads from the
 * caller's slice and writes to the caller's callback. */
#include <pthread.h>

#include "mem.h"
#include "tls_internal.h"

struct tls_session {
    SSL *ssl;
    struct tls_session_options options;
    char *host;
    struct slice input; /* during tls_session_read */
    bool established;
};

/* ---- the BIO -------------------------------------------------------------------------------- */

static BIO_METHOD *bio_method;

static int bio_read(BIO *bio, char *out, size_t capacity, size_t *len) {
    struct tls_session *session = BIO_get_data(bio);
    *len = session->input.len < capacity ? session->input.len : capacity;
    BIO_clear_retry_flags(bio);
    if (*len == 0) {
        BIO_set_retry_read(bio);
        return 0;
    }
    memcpy(out, session->input.data, *len);
    session->input = slice_from(session->input, *len);
    return 1;
}

static int bio_write(BIO *bio, const char *data, size_t len, size_t *written) {
    const struct tls_session *session = BIO_get_data(bio);
    session->options.send(session->options.arg, slice_of(data, len));
    *written = len;
    return 1;
}

static long bio_control(BIO *bio, int command, long number, void *pointer) {
    (void)bio, (void)number, (void)pointer;
    return command == BIO_CTRL_FLUSH;
}

static void create_bio_method(void) {
    bio_method = BIO_meth_new(BIO_get_new_index() | BIO_TYPE_SOURCE_SINK, "cairn");
    openssl_require(bio_method != NULL && BIO_meth_set_read_ex(bio_method, bio_read) &&
                    BIO_meth_set_write_ex(bio_method, bio_write) &&
                    BIO_meth_set_ctrl(bio_method, bio_control));
}

/* ---- the handshake -------------------------------------------------------------------------- */

/* Called for each certificate of the chain, the peer's own last. */
static int on_verified(int valid, X509_STORE_CTX *store) {
    const SSL *ssl = X509_STORE_CTX_get_ex_data(store, SSL_get_ex_data_X509_STORE_CTX_idx());
    const struct tls_session *session = SSL_get_app_data(ssl);
    bool must_be_node = session->host != NULL && X509_STORE_CTX_get_error_depth(store) == 0;
    if (valid && (!must_be_node || tls_require_node(store))) return 1;
    struct error error;
    (void)tls_explain(store, session->host, &error);
    (void)snprintf(session->options.security->failure, ERROR_MESSAGE_MAX, "%s", error.message);
    return 0;
}

static enum peer_kind kind_of(const char *name) {
    if (strcmp(name, TLS_NAME_NODE) == 0) return PEER_NODE;
    if (strcmp(name, TLS_NAME_ADMINISTRATOR) == 0) return PEER_ADMINISTRATOR;
    return name[0] != '\0' ? PEER_USER : PEER_ANONYMOUS;
}

/* RFC 5929, 4.1: the hash function of the certificate's signature, but at least SHA-256. */
static void compute_binding(X509 *certificate, struct stream_security *security) {
    int hash = NID_undef;
    unsigned len = 0;
    if (!X509_get_signature_info(certificate, &hash, NULL, NULL, NULL)) return;
    if (hash == NID_md5 || hash == NID_sha1) hash = NID_sha256;
    const EVP_MD *digest = EVP_get_digestbynid(hash);
    if (digest != NULL && X509_digest(certificate, digest, security->binding, &len))
        security->binding_len = len;
}

static bool advance_handshake(struct tls_session *session) {
    ERR_clear_error();
    if (SSL_do_handshake(session->ssl) != 1) return false;
    struct stream_security *security = session->options.security;
    X509 *peer = SSL_get0_peer_certificate(session->ssl);
    if (peer != NULL)
        memcpy(security->name, tls_common_name(X509_get_subject_name(peer)).text, PEER_NAME_MAX);
    security->kind = kind_of(security->name);
    compute_binding(session->host != NULL ? peer : SSL_get_certificate(session->ssl), security);
    session->established = true;
    return true;
}

static const char *describe_failure(void) {
    int code = ERR_GET_REASON(ERR_peek_error());
    const char *reason = openssl_reason();
    switch (code) {
    case SSL_R_TLSV1_ALERT_UNKNOWN_CA:
        return "the peer rejected our certificate: unknown CA";
    case SSL_R_SSLV3_ALERT_CERTIFICATE_EXPIRED:
        return "the peer rejected our certificate: expired";
    case SSL_R_SSLV3_ALERT_BAD_CERTIFICATE:
        return "the peer rejected our certificate: check its names, start date and CA";
    case SSL_R_UNSUPPORTED_PROTOCOL:
        return "the peer does not support TLS 1.3";
    default:
        return reason;
    }
}

static enum status fail(struct tls_session *session) {
    char *failure = session->options.security->failure;
    const char *reason = describe_failure();
    if (failure[0] == '\0') (void)snprintf(failure, ERROR_MESSAGE_MAX, "%s", reason);
    return STATUS_INVALID;
}

/* ---- sessions ------------------------------------------------------------------------------- */

/* A balancer may route by this name (SNI). RFC 6066 does not allow an address. */
static void name_server(SSL *ssl, const char *host) {
    ASN1_OCTET_STRING *address = a2i_IPADDRESS(host);
    if (address == NULL && host[0] != '\0') (void)SSL_set_tlsext_host_name(ssl, host);
    ASN1_OCTET_STRING_free(address);
}

void tls_session_offer(struct tls_session *session, const char *protocol) {
    SSL *ssl = session->ssl;
    char *list = mem_printf("%c%s", (int)strlen(protocol), protocol);
    openssl_require(SSL_set_alpn_protos(ssl, (const uint8_t *)list, (unsigned)strlen(list)) == 0);
    mem_free(list);
}

struct tls_session *tls_session_new(const struct tls_context *context,
                                    const struct tls_session_options *options) {
    static pthread_once_t once = PTHREAD_ONCE_INIT;
    pthread_once(&once, create_bio_method);
    struct tls_session *session = MEM_NEW(struct tls_session);
    session->options = *options;
    *options->security = (struct stream_security){0};
    session->ssl = SSL_new(context->ssl);
    BIO *bio = BIO_new(bio_method);
    openssl_require(session->ssl != NULL && bio != NULL && SSL_set_app_data(session->ssl, session));
    BIO_set_data(bio, session);
    BIO_set_init(bio, 1);
    SSL_set_bio(session->ssl, bio, bio);
    SSL_set_verify(session->ssl, SSL_VERIFY_PEER, on_verified);
    tls_expect(SSL_get0_param(session->ssl), options->host, options->now_s);
    if (options->host != NULL) {
        session->host = mem_strdup(options->host);
        name_server(session->ssl, session->host);
        SSL_set_connect_state(session->ssl);
    } else {
        SSL_set_accept_state(session->ssl);
    }
    return session;
}

void tls_session_free(struct tls_session *session) {
    if (session == NULL) return;
    SSL_free(session->ssl);
    mem_free(session->host);
    mem_free(session);
}

bool tls_session_established(const struct tls_session *session) { return session->established; }

/* SSL_get_error is avoided because it requires clearing the error queue before every record. */
enum status tls_session_read(struct tls_session *session, struct slice *ciphertext, uint8_t *out,
                             size_t capacity, size_t *len) {
    SSL *ssl = session->ssl;
    *len = 0;
    if (session->established && ciphertext->len == 0 && SSL_pending(ssl) == 0)
        return STATUS_WOULD_BLOCK;
    session->input = *ciphertext;
    BIO_clear_retry_flags(SSL_get_rbio(ssl));
    bool has_data = (session->established || advance_handshake(session)) &&
                    SSL_read_ex(ssl, out, capacity, len) == 1;
    *ciphertext = session->input;
    session->input = SLICE_EMPTY;
    if (has_data) return STATUS_OK;
    if (BIO_should_read(SSL_get_rbio(ssl))) return STATUS_WOULD_BLOCK;
    return SSL_get_error(ssl, 0) == SSL_ERROR_ZERO_RETURN ? STATUS_CLOSED : fail(session);
}

enum status tls_session_write(struct tls_session *session, struct slice plaintext) {
    size_t written;
    if (plaintext.len == 0 || SSL_write_ex(session->ssl, plaintext.data, plaintext.len, &written))
        return STATUS_OK;
    return fail(session);
}

void tls_session_shutdown(struct tls_session *session) {
    if (session->established && SSL_shutdown(session->ssl) < 0) ERR_clear_error();
}
