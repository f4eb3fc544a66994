/* security.c - owns a node's certificates and connects its servers to the logins. */
#include "security.h"

#include <assert.h>
#include <inttypes.h>

#include "certificate.h"
#include "grpc_guard.h"
#include "mem.h"
#include "tls_stream.h"

struct security {
    struct env *env;
    char *certs_dir, *host;
    struct tls_endpoint endpoint;
    struct log_limit log_limit;
    struct counter *tls_failures, *expiry;
    struct login_service logins;
    struct authenticator *authenticator;
    struct grpc_guard *guard;
    struct http_server *http;
};

/* ---- TLS ------------------------------------------------------------------------------------ */

static enum status load_certificates(struct security *security, struct error *error) {
    struct certificate_paths paths;
    struct tls_files files = certificate_files(security->certs_dir, CERTIFICATE_NODE, NULL, &paths);
    struct tls_context *context;
    int64_t now_s = (int64_t)(env_wall_ns(security->env) / NS_PER_S), expires_s;
    TRY(tls_context_load(&files, &context, error));
    if (tls_context_check_node(context, security->host, now_s, &expires_s, error) != STATUS_OK) {
        tls_context_free(context);
        return error_prefix(error, "%s", files.certificate);
    }
    tls_context_free(security->endpoint.context);
    security->endpoint.context = context;
    security->expiry->value = (uint64_t)expires_s;
    return STATUS_OK;
}

void security_reload(struct security *security) {
    if (security == NULL) return;
    struct error error;
    if (load_certificates(security, &error) == STATUS_OK)
        log_info(env_log(security->env), "tls", "certificates reloaded");
    else
        log_error(env_log(security->env), "tls", "keeping the old certificates: %s", error.message);
}

struct tls_endpoint *security_endpoint(struct security *security) {
    return security != NULL ? &security->endpoint : NULL;
}

static void on_tls_failure(struct tls_endpoint *endpoint, const struct stream *stream) {
    struct security *security = CONTAINER_OF(endpoint, struct security, endpoint);
    uint64_t suppressed;
    counter_add(security->tls_failures, 1);
    if (log_limit_allow(&security->log_limit, env_now_ns(security->env), &suppressed))
        log_warn(env_log(security->env), "tls",
                 "connection failed peer=%s suppressed=%" PRIu64 ": %s", stream_peer(stream),
                 suppressed, stream_tls_failure(stream));
}

/* ---- guards --------------------------------------------------------------------------------- */

static unsigned refuse_page(struct buf *body, unsigned code, const char *text) {
    buf_printf(body, "%s\n", text);
    return code;
}

static unsigned check_page(void *arg, const struct stream *stream, struct slice path,
                           struct slice authorization, bool *is_redacted, struct buf *body) {
    struct authenticator *authenticator = arg;
    enum access_right right = access_rule_find(path)->right;
    if (right == RIGHT_NONE) return 200;
    struct credentials credentials;
    struct identity identity = {0};
    enum status status = authenticator_read(authenticator, stream, authorization, &credentials);
    if (status == STATUS_OK)
        status = authenticator_check(authenticator, stream, &credentials, &identity);
    buf_deinit(&credentials.password);
    switch (status) {
    case STATUS_OK:
        *is_redacted = !(identity.rights & RIGHT_ADMINISTER);
        if (identity.rights & right) return 200;
        /* Only after a 401 does a browser offer to sign in as another user. */
        return refuse_page(body, slice_equal(path, SLICE_LITERAL("/")) ? 401 : 403,
                           right == RIGHT_MONITOR
                               ? "permission denied: this page requires membership in pg_monitor"
                               : "permission denied");
    case STATUS_WOULD_BLOCK:
        return HTTP_LATER;
    case STATUS_UNSUPPORTED: /* not 401, which would make a browser send a password in the clear */
        return refuse_page(body, 403, "this node requires TLS");
    case STATUS_NOT_FOUND:
        return refuse_page(body, 401, "a password or a client certificate is required");
    case STATUS_INVALID:
        return refuse_page(body, 401, "authentication failed");
    default:
        return refuse_page(
            body, 503,
            "cannot authenticate now; try again later. A node that cannot reach a majority "
            "can check no password. The certificate of pg_monitor still opens this page");
    }
}

void security_guard_pages(struct security *security, struct http_pages *http) {
    if (security == NULL) return;
    security->http = http->server;
    http->guard = check_page;
    http->guard_arg = security->authenticator;
}

void security_guard_sql(struct security *security, struct pg_server_options *options) {
    if (security == NULL) return;
    options->authenticator = (struct pg_authenticator){login_sql_client, &security->logins};
}

const struct grpc_service *security_guard_service(struct security *security,
                                                  const struct grpc_service *service) {
    if (security == NULL) return service;
    security->guard = grpc_guard_new(security->env, security->authenticator, service);
    return grpc_guard_service(security->guard);
}

static void on_verdict(void *arg) {
    const struct security *security = arg;
    if (security->guard != NULL) grpc_guard_resume(security->guard);
    if (security->http != NULL) http_server_resume(security->http);
}

/* ---- life cycle ----------------------------------------------------------------------------- */

enum status security_open(const struct security_options *options, struct security **out,
                          struct error *error) {
    struct security *security = MEM_NEW(struct security);
    security->env = security->logins.env = options->env;
    security->certs_dir = mem_strdup(options->certs_dir);
    security->host = mem_strdup(options->host);
    security->tls_failures = metrics_counter(options->metrics, "cairn_tls_failures_total",
                                             "Connections that ended with a TLS error.");
    security->expiry =
        metrics_gauge(options->metrics, "cairn_tls_certificate_expiry_timestamp_seconds",
                      "When the node's certificate or its CA expires.");
    security->logins.failures =
        metrics_counter(options->metrics, "cairn_login_failures_total", "Failed logins.");
    tls_endpoint_init(&security->endpoint, NULL);
    if (load_certificates(security, error) != STATUS_OK) {
        security_free(security);
        return STATUS_INVALID;
    }
    security->endpoint.on_failure = on_tls_failure;
    tls_endpoint_listen(&security->endpoint, options->port);
    env_set_dialer(options->env, &security->endpoint.dialer);
    security->authenticator = authenticator_new(&security->logins, on_verdict, security);
    *out = security;
    return STATUS_OK;
}

void security_configure_roles(const struct security *security, struct sql_server_options *options) {
    options->authenticates = security != NULL;
    options->derive_verifier = login_create_verifier;
    options->derive_verifier_arg = options->env;
}

void security_attach(struct security *security, struct sql_server *sql, uint64_t cluster_id) {
    if (security == NULL) return;
    security->logins.sql = sql;
    security->logins.secret = cluster_id;
}

void security_detach(struct security *security) {
    if (security == NULL) return;
    security->logins.sql = NULL;
    grpc_guard_free(security->guard);
    authenticator_free(security->authenticator);
    security->authenticator = NULL;
}

void security_free(struct security *security) {
    if (security == NULL) return;
    assert(security->authenticator == NULL);
    env_set_dialer(security->env, NULL);
    login_throttle_deinit(&security->logins.throttle);
    tls_context_free(security->endpoint.context);
    mem_free(security->certs_dir);
    mem_free(security->host);
    mem_free(security);
}
