/* cli_security.c - see the header. */
#include "cli_security.h"

#include <openssl/evp.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "cli_local_certs.h"
#include "sql_client_scram.h"
#include "user_path.h"

static const char *variable(const char *name) {
    const char *value = getenv(name);
    return value != NULL && value[0] != '\0' ? value : NULL;
}

/* Whether --host is a list that names a running node of the local cluster. */
static bool lists_local_node(const struct cli_target *target) {
    for (size_t i = 0; cli_is_host_list(target->host) && i < target->candidates.count; i++) {
        const struct cli_endpoint *node = &target->candidates.items[i];
        if ((strcmp(node->host, "127.0.0.1") == 0 || strcmp(node->host, "localhost") == 0) &&
            cli_target_runs_at(target, node->port))
            return true;
    }
    return false;
}

static const char *choose_dir(const struct cli_target *target, enum cli_scope scope,
                              const char *given) {
    static char path[CERTIFICATE_PATH_MAX];
    const char *local = cli_local_certs_find(&target->dir, path) ? path : NULL;
    if (scope == CLI_LOCAL_FILES || scope == CLI_NO_CLUSTER) return NULL;
    if (scope == CLI_NEW_NODES || scope == CLI_LOCAL_NODES) return local;
    if (given != NULL) return given;
    if (scope != CLI_CERTIFICATES && local != NULL && target->is_in_dir) return local;
    if (variable("CAIRN_CERTS") != NULL) return variable("CAIRN_CERTS");
    return scope == CLI_CERTIFICATES || lists_local_node(target) ? local : NULL;
}

bool cli_find_certs(const struct cli_target *target, enum cli_scope scope, const char *given,
                    const char **out) {
    struct error error;
    const char *dir = *out = choose_dir(target, scope, given);
    if (dir == NULL || user_path_expand(dir, out, &error) == STATUS_OK) return true;
    fprintf(stderr, "cairn: CAIRN_CERTS: %s\n", error.message);
    return false;
}

/* A password is never a flag, where other users of the machine could read it. */
static bool find_password(struct cli_credentials *credentials) {
    credentials->login.password = variable("CAIRN_PASSWORD");
    if (credentials->login.password != NULL) return true;
    if (!isatty(STDIN_FILENO))
        fprintf(stderr, "cairn: %s does not exist, and CAIRN_PASSWORD is not set\n",
                credentials->paths.certificate);
    else if (EVP_read_pw_string(credentials->typed_password, CREDENTIALS_PASSWORD_MAX,
                                "Password: ", 0))
        fputs("cairn: no password was entered\n", stderr);
    else
        credentials->login.password = credentials->typed_password;
    return credentials->login.password != NULL;
}

static bool load_certificates(struct cli_credentials *credentials, const char *dir) {
    struct tls_context *context;
    struct error error;
    if (credentials->login.user == NULL) credentials->login.user = TLS_NAME_ADMINISTRATOR;
    credentials->files =
        certificate_files(dir, CERTIFICATE_CLIENT, credentials->login.user, &credentials->paths);
    if (access(credentials->files.certificate, F_OK) != 0)
        credentials->files.certificate = credentials->files.key = NULL;
    if (tls_context_load(&credentials->files, &context, &error) != STATUS_OK) {
        fprintf(stderr, "cairn: %s\n", error.message);
        return false;
    }
    tls_endpoint_init(&credentials->endpoint, context);
    env_set_default_dialer(&credentials->endpoint.dialer);
    return credentials->files.certificate != NULL || find_password(credentials);
}

bool cli_credentials_init(struct cli_credentials *credentials, const char *certs,
                          const char *user) {
    *credentials = (struct cli_credentials){.certs = certs,
                                            .login = {.user = user,
                                                      .respond = sql_client_scram_respond,
                                                      .end = sql_client_scram_end,
                                                      .offer = tls_stream_offer}};
    sql_client_set_login(&credentials->login);
    return certs == NULL || load_certificates(credentials, certs);
}

void cli_credentials_deinit(struct cli_credentials *credentials) {
    sql_client_set_login(NULL);
    env_set_default_dialer(NULL);
    tls_context_free(credentials->endpoint.context);
}
