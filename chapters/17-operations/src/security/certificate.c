/* certificate.c - builds, signs and writes certificates (RFC 5280). */
#include "certificate.h"

#include <arpa/inet.h>
#include <errno.h>
#include <openssl/rand.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "mem.h"
#include "scan.h"
#include "tls_internal.h"

enum { HOUR_S = 3600, YEAR_S = 365 * 24 * HOUR_S, HOST_MAX = 253 };

struct key_pair {
    X509 *certificate;
    EVP_PKEY *key;
    STACK_OF(X509) * others; /* the file's further certificates, such as the CAs above this one */
};

struct tls_files certificate_files(const char *dir, enum certificate_kind kind, const char *user,
                                   struct certificate_paths *paths) {
    static const char *const stems[] = {"ca", "node", "client."};
    if (kind != CERTIFICATE_CLIENT) user = "";
    (void)snprintf(paths->ca, CERTIFICATE_PATH_MAX, "%s/ca.crt", dir);
    (void)snprintf(paths->certificate, CERTIFICATE_PATH_MAX, "%s/%s%s.crt", dir, stems[kind], user);
    (void)snprintf(paths->key, CERTIFICATE_PATH_MAX, "%s/%s%s.key", dir, stems[kind], user);
    return (struct tls_files){paths->ca, paths->certificate, paths->key};
}

/* ---- files ---------------------------------------------------------------------------------- */

static enum status read_pem(const char *path, bool is_key, struct key_pair *out,
                            struct error *error) {
    BIO *file = BIO_new_file(path, "r");
    bool found =
        file != NULL && (is_key ? PEM_read_bio_PrivateKey(file, &out->key, NULL, NULL) != NULL
                                : PEM_read_bio_X509(file, &out->certificate, NULL, NULL) != NULL);
    for (X509 *next; found && !is_key && (next = PEM_read_bio_X509(file, NULL, NULL, NULL));) {
        if (out->others == NULL) out->others = sk_X509_new_null();
        openssl_require(sk_X509_push(out->others, next) > 0);
    }
    if (found) ERR_clear_error();
    BIO_free(file);
    if (found) return STATUS_OK;
    if (is_key) return tls_refuse_key(path, error);
    return error_set(error, STATUS_INVALID, "cannot load %s: %s", path, openssl_reason());
}

/* A file that is replaced keeps its owner and mode, so that the node can still read a key that root
 * has renewed. Only root must succeed in changing the owner. */
static bool set_permissions(int fd, const char *path, bool is_key) {
    struct stat old;
    if (stat(path, &old) != 0) return fchmod(fd, is_key ? 0600 : 0644) == 0;
    if (fchown(fd, old.st_uid, old.st_gid) == 0)
        return fchmod(fd, old.st_mode & (is_key ? 0660 : 0666)) == 0;
    return geteuid() != 0 && fchmod(fd, is_key ? 0600 : 0644) == 0;
}

/* Replaces the file atomically. */
static enum status write_pem(const char *path, bool is_key, const struct key_pair *pair,
                             struct error *error) {
    char *temporary = mem_printf("%s.XXXXXX", path);
    int fd = mkstemp(temporary);
    BIO *file = fd >= 0 ? BIO_new_fd(fd, BIO_CLOSE) : NULL;
    bool written = file != NULL &&
                   (is_key ? PEM_write_bio_PrivateKey(file, pair->key, NULL, NULL, 0, NULL, NULL)
                           : PEM_write_bio_X509(file, pair->certificate));
    for (int i = 0; written && i < sk_X509_num(pair->others); i++)
        written = PEM_write_bio_X509(file, sk_X509_value(pair->others, i));
    written = written && set_permissions(fd, path, is_key) && fsync(fd) == 0 &&
              rename(temporary, path) == 0;
    if (!written) error_set(error, STATUS_IO, "cannot write %s: %s", path, strerror(errno));
    if (!written && fd >= 0) unlink(temporary);
    BIO_free(file);
    mem_free(temporary);
    return written ? STATUS_OK : STATUS_IO;
}

static enum status read_ca(const char *dir, struct key_pair *ca, struct error *error) {
    struct certificate_paths paths;
    (void)certificate_files(dir, CERTIFICATE_CA, NULL, &paths);
    TRY(read_pem(paths.certificate, false, ca, error));
    TRY(read_pem(paths.key, true, ca, error));
    if (X509_check_private_key(ca->certificate, ca->key)) return STATUS_OK;
    return error_set(error, STATUS_INVALID, "%s is not the key of the first certificate in ca.crt",
                     paths.key);
}

/* ---- contents ------------------------------------------------------------------------------- */

static void add_extension(X509 *certificate, X509 *issuer, int id, const char *value) {
    X509V3_CTX context = {0};
    X509V3_set_ctx(&context, issuer, certificate, NULL, NULL, 0);
    X509_EXTENSION *extension = X509V3_EXT_conf_nid(NULL, &context, id, value);
    openssl_require(extension != NULL && X509_add_ext(certificate, extension, -1));
    X509_EXTENSION_free(extension);
}

static bool is_address(const char *host) {
    struct in6_addr address;
    return inet_pton(AF_INET, host, &address) == 1 || inet_pton(AF_INET6, host, &address) == 1;
}

static bool is_host_name(const char *host) {
    if (strncmp(host, "*.", 2) == 0) host += 2;
    for (const char *at = host; *at != '\0'; at++)
        if (!is_letter(*at) && !is_digit(*at) && strchr("-._", *at) == NULL) return false;
    return host[0] != '\0' && strlen(host) <= HOST_MAX;
}

static enum status check_hosts(const char *const *hosts, struct error *error) {
    for (const char *const *host = hosts; host != NULL && *host != NULL; host++)
        if (!is_address(*host) && !is_host_name(*host))
            return error_set(error, STATUS_INVALID, "\"%s\" is not a host name or an IP address",
                             *host);
    return STATUS_OK;
}

static void add_hosts(X509 *certificate, const char *const *hosts) {
    struct buf names = BUF_INIT;
    for (const char *const *host = hosts; host != NULL && *host != NULL; host++)
        buf_printf(&names, "%s:%s,", is_address(*host) ? "IP" : "DNS", *host);
    buf_append_string(&names, "DNS:localhost,IP:127.0.0.1,IP:::1");
    buf_append_byte(&names, '\0');
    add_extension(certificate, NULL, NID_subject_alt_name, (const char *)names.data);
    buf_deinit(&names);
}

/* Each CA gets a distinct name, so that an error can tell which one signed a certificate. */
static enum status set_subject(X509 *certificate, const struct certificate_request *request,
                               struct error *error) {
    uint64_t serial;
    char ca_name[PEER_NAME_MAX];
    openssl_require(RAND_bytes((unsigned char *)&serial, sizeof(serial)) == 1 &&
                    ASN1_INTEGER_set_uint64(X509_get_serialNumber(certificate), serial));
    (void)snprintf(ca_name, sizeof(ca_name), "Cairn CA %08x", (unsigned)serial);
    const char *names[] = {ca_name, TLS_NAME_NODE, request->user}, *name = names[request->kind];
    if (request->kind == CERTIFICATE_CLIENT && strcmp(name, TLS_NAME_NODE) == 0)
        return error_set(error, STATUS_INVALID, "the name \"%s\" is reserved for nodes", name);
    X509_NAME *subject = X509_get_subject_name(certificate);
    if (X509_NAME_add_entry_by_NID(subject, NID_commonName, MBSTRING_UTF8,
                                   (const unsigned char *)name, -1, -1, 0) &&
        tls_common_name(subject).text[0] != '\0' && strchr(name, '/') == NULL)
        return STATUS_OK;
    return error_set(error, STATUS_INVALID,
                     "a user name has 1 to 63 bytes of UTF-8, and no slash or control character");
}

enum status certificate_check_request(const struct certificate_request *request,
                                      struct error *error) {
    if (request->lifetime_s > (int64_t)YEAR_S * 100)
        return error_set(error, STATUS_INVALID, "a certificate is valid for at most 100 years");
    X509 *scratch = X509_new();
    openssl_require(scratch != NULL);
    enum status status = set_subject(scratch, request, error);
    if (status == STATUS_OK) status = check_hosts(request->hosts, error);
    X509_free(scratch);
    return status;
}

static enum status build(const struct certificate_request *request, const struct key_pair *ca,
                         const struct key_pair *pair, struct error *error) {
    X509 *certificate = pair->certificate, *issuer = ca->certificate;
    bool is_ca = request->kind == CERTIFICATE_CA, is_node = request->kind == CERTIFICATE_NODE;
    int64_t lifetime_s = request->lifetime_s;
    int64_t default_days = is_ca ? CERTIFICATE_CA_DEFAULT_DAYS : CERTIFICATE_DEFAULT_DAYS;
    if (lifetime_s == 0) lifetime_s = default_days * 24 * HOUR_S;
    TRY(certificate_check_request(request, error));
    TRY(set_subject(certificate, request, error));
    openssl_require(X509_set_version(certificate, X509_VERSION_3) &&
                    X509_set_issuer_name(certificate, X509_get_subject_name(issuer)) &&
                    X509_set_pubkey(certificate, pair->key) &&
                    ASN1_TIME_set(X509_getm_notBefore(certificate), request->now_s - HOUR_S) &&
                    ASN1_TIME_set(X509_getm_notAfter(certificate), request->now_s + lifetime_s));
    add_extension(certificate, issuer, NID_subject_key_identifier, "hash");
    if (is_ca) {
        add_extension(certificate, issuer, NID_basic_constraints, "critical,CA:TRUE");
        add_extension(certificate, issuer, NID_key_usage, "critical,keyCertSign,cRLSign");
    } else {
        add_extension(certificate, issuer, NID_authority_key_identifier, "keyid,issuer");
        add_extension(certificate, issuer, NID_basic_constraints, "critical,CA:FALSE");
        add_extension(certificate, issuer, NID_key_usage, "critical,digitalSignature");
        add_extension(certificate, issuer, NID_ext_key_usage,
                      is_node ? "serverAuth,clientAuth" : "clientAuth");
    }
    if (is_node) add_hosts(certificate, request->hosts);
    if (X509_sign(certificate, ca->key, EVP_sha256()) > 0) return STATUS_OK;
    return error_set(error, STATUS_INVALID, "cannot sign with ca.key: %s", openssl_reason());
}

/* A CA may be prepared before it becomes valid. */
static int accept_future_ca(int verifies, X509_STORE_CTX *context) {
    return verifies || X509_STORE_CTX_get_error(context) == X509_V_ERR_CERT_NOT_YET_VALID;
}

static enum status refuse_chain(X509_STORE_CTX *context, const char *ca_path, struct error *error) {
    if (X509_STORE_CTX_get_error(context) != X509_V_ERR_CERT_HAS_EXPIRED)
        return error_set(error, STATUS_INVALID,
                         "%s would not accept the new certificate: it must hold the signing CA, "
                         "and every CA above it up to the root",
                         ca_path);
    const X509 *ca = X509_STORE_CTX_get_current_cert(context);
    return error_set(error, STATUS_INVALID,
                     "the CA \"%s\" in %s expired on %s; create a new one in another directory",
                     tls_common_name(X509_get_subject_name(ca)).text, ca_path,
                     tls_format_time(X509_get0_notAfter(ca)).text);
}

/* A node trusts only a chain of unexpired CAs that ends at a root in its ca.crt. */
static enum status check_chain(X509 *certificate, const char *ca_path, int64_t now_s,
                               struct error *error) {
    X509_STORE *trusted = X509_STORE_new();
    X509_STORE_CTX *context = X509_STORE_CTX_new();
    openssl_require(trusted != NULL && X509_STORE_CTX_init(context, trusted, certificate, NULL));
    X509_STORE_CTX_set_time(context, 0, (time_t)now_s);
    X509_STORE_CTX_set_verify_cb(context, accept_future_ca);
    bool verifies = X509_STORE_load_file(trusted, ca_path) && X509_verify_cert(context) > 0;
    enum status status = verifies ? STATUS_OK : refuse_chain(context, ca_path, error);
    X509_STORE_CTX_free(context);
    X509_STORE_free(trusted);
    return status;
}

static enum status issue(const struct certificate_request *request, struct key_pair *ca,
                         const struct key_pair *pair, struct error *error) {
    bool is_ca = request->kind == CERTIFICATE_CA;
    struct certificate_paths paths;
    (void)certificate_files(request->output_dir != NULL ? request->output_dir : request->ca_dir,
                            request->kind, request->user, &paths);
    const char *existing = access(paths.key, F_OK) == 0 ? paths.key : paths.certificate;
    if ((is_ca || !request->replace) && access(existing, F_OK) == 0)
        return error_set(error, STATUS_EXISTS, "%s already exists", existing);
    if (!is_ca) TRY(read_ca(request->ca_dir, ca, error));
    TRY(build(request, is_ca ? pair : ca, pair, error));
    struct certificate_paths source;
    (void)certificate_files(request->ca_dir, CERTIFICATE_CA, NULL, &source);
    bool keeps_ca = access(paths.ca, F_OK) == 0;
    if (!is_ca)
        TRY(check_chain(pair->certificate, keeps_ca ? paths.ca : source.ca, request->now_s, error));
    TRY(write_pem(paths.key, true, pair, error));
    TRY(write_pem(paths.certificate, false, pair, error));
    return is_ca || keeps_ca ? STATUS_OK : write_pem(paths.ca, false, ca, error);
}

enum status certificate_create(const struct certificate_request *request, struct error *error) {
    struct key_pair ca = {0}, pair = {.certificate = X509_new(),
                                      .key = EVP_PKEY_Q_keygen(NULL, NULL, "EC", "P-256")};
    openssl_require(pair.certificate != NULL && pair.key != NULL);
    enum status status = issue(request, &ca, &pair, error);
    X509_free(ca.certificate);
    sk_X509_pop_free(ca.others, X509_free);
    EVP_PKEY_free(ca.key);
    X509_free(pair.certificate);
    EVP_PKEY_free(pair.key);
    ERR_clear_error();
    return status;
}

/* ---- describing ----------------------------------------------------------------------------- */

static void list_hosts(const X509 *certificate, struct buf *out) {
    GENERAL_NAMES *names = X509_get_ext_d2i(certificate, NID_subject_alt_name, NULL, NULL);
    for (int i = 0; i < sk_GENERAL_NAME_num(names); i++) {
        int type;
        const ASN1_STRING *value = GENERAL_NAME_get0_value(sk_GENERAL_NAME_value(names, i), &type);
        if (type != GEN_DNS && type != GEN_IPADD) continue;
        struct slice host =
            slice_of(ASN1_STRING_get0_data(value), (size_t)ASN1_STRING_length(value));
        char text[2 * HOST_MAX];
        if (type == GEN_IPADD && (host.len == 4 || host.len == 16))
            inet_ntop(host.len == 4 ? AF_INET : AF_INET6, host.data, text, sizeof(text));
        else
            slice_print(host, text, sizeof(text));
        buf_printf(out, "%s%s", out->len > 0 ? " " : "", text);
    }
    GENERAL_NAMES_free(names);
}

enum status certificate_describe(const char *path, struct certificate_summary *out,
                                 struct error *error) {
    struct key_pair pair = {0};
    TRY(read_pem(path, false, &pair, error));
    X509 *certificate = pair.certificate;
    memcpy(out->name, tls_common_name(X509_get_subject_name(certificate)).text, PEER_NAME_MAX);
    memcpy(out->issuer, tls_common_name(X509_get_issuer_name(certificate)).text, PEER_NAME_MAX);
    memcpy(out->expires, tls_format_time(X509_get0_notAfter(certificate)).text, PEER_NAME_MAX);
    struct tm utc;
    out->expires_s = ASN1_TIME_to_tm(X509_get0_notAfter(certificate), &utc) ? timegm(&utc) : 0;
    out->hosts = BUF_INIT;
    list_hosts(certificate, &out->hosts);
    X509_free(certificate);
    sk_X509_pop_free(pair.others, X509_free);
    return STATUS_OK;
}
