/* cli_security.c - finds the certificates and the password of the process. */
#include "cli_security.h"

#include <errno.h>
#include <openssl/evp.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "certificate.h"
#include "cli_endpoints.h"
#include "cli_process.h"
#include "credentials.h"
#include "mem.h"
#include "sql_client.h"
#include "sql_client_scram.h"
#include "tls_stream.h"
#include "user_path.h"

static struct {
    char local_dir[CERTIFICATE_PATH_MAX];
    bool creates_local_dir;
    struct certificate_paths paths;
    struct tls_files files;
    struct tls_endpoint endpoint;
    struct sql_client_login login;
    char typed_password[CREDENTIALS_PASSWORD_MAX + 1];
} process;

static const char *variable(const char *name) {
    const char *value = getenv(name);
    return value != NULL && value[0] != '\0' ? value : NULL;
}

static bool needs_no_credentials(const struct cli_command *command) {
    return command->target == CLI_LOCAL_FILES || command->target == CLI_NO_CLUSTER;
}

bool cli_command_connects(const struct cli_command *command) {
    return command->target == CLI_NODE || command->target == CLI_ANY_OF_NODES;
}

/* Whether --host is a list that names a running node of the local cluster. */
static bool lists_local_node(const struct cli_options *options) {
    struct cli_endpoints nodes = {0};
    if (cli_is_host_list(options->host)) cli_endpoints_candidates(options, &nodes);
    for (const struct cli_endpoint *node = nodes.items; node < nodes.items + nodes.count; node++)
        if ((strcmp(node->host, "127.0.0.1") == 0 || strcmp(node->host, "localhost") == 0) &&
            node->port >= options->first_port &&
            cli_process_runs(options, node->port - options->first_port + 1U))
            return true;
    return false;
}

/* A local cluster is secure if DIR/certs exists, even as a dangling link. */
static const char *choose_dir(const struct cli_command *command,
                              const struct cli_options *options) {
    struct stat info;
    const char *local = lstat(process.local_dir, &info) == 0 ? process.local_dir : NULL;
    if (needs_no_credentials(command)) return NULL;
    if (command->target == CLI_LOCAL_NODES) return local;
    if (options->certs != NULL) return options->certs;
    if (command->target == CLI_CERTIFICATES)
        return variable("CAIRN_CERTS") != NULL ? variable("CAIRN_CERTS") : local;
    if (local != NULL && options->targets_local_cluster) return local;
    if (variable("CAIRN_CERTS") != NULL) return variable("CAIRN_CERTS");
    return lists_local_node(options) ? local : NULL;
}

/* A password is never a flag, where other users of the machine could read it. */
static bool find_password(void) {
    process.login.password = variable("CAIRN_PASSWORD");
    if (process.login.password != NULL) return true;
    if (!isatty(STDIN_FILENO))
        fprintf(stderr, "cairn: %s does not exist, and CAIRN_PASSWORD is not set\n",
                process.paths.certificate);
    else if (EVP_read_pw_string(process.typed_password, CREDENTIALS_PASSWORD_MAX, "Password: ", 0))
        fputs("cairn: no password was entered\n", stderr);
    else
        process.login.password = process.typed_password;
    return process.login.password != NULL;
}

static bool load_credentials(const char *dir) {
    struct tls_context *context;
    struct error error;
    if (process.login.user == NULL) process.login.user = TLS_NAME_ADMINISTRATOR;
    process.files = certificate_files(dir, CERTIFICATE_CLIENT, process.login.user, &process.paths);
    if (access(process.files.certificate, F_OK) != 0)
        process.files.certificate = process.files.key = NULL;
    if (tls_context_load(&process.files, &context, &error) != STATUS_OK) {
        fprintf(stderr, "cairn: %s\n", error.message);
        return false;
    }
    tls_endpoint_init(&process.endpoint, context);
    env_set_default_dialer(&process.endpoint.dialer);
    return process.files.certificate != NULL || find_password();
}

bool cli_security_open(const struct cli_command *command, struct cli_options *options) {
    bool asks_for_tls = options->secure || options->certs != NULL;
    (void)snprintf(process.local_dir, sizeof(process.local_dir), "%s/certs", options->dir);
    if (command->run == cli_cluster_start && asks_for_tls) {
        struct stat info;
        process.creates_local_dir = lstat(process.local_dir, &info) != 0 && errno == ENOENT;
        if (!cli_cert_prepare_cluster(options, process.local_dir)) return false;
    }
    struct error error;
    const char *dir = options->certs = choose_dir(command, options);
    if (dir != NULL && user_path_expand(dir, &options->certs, &error) != STATUS_OK) {
        fprintf(stderr, "cairn: CAIRN_CERTS: %s\n", error.message);
        return false;
    }
    if (command->target == CLI_CERTIFICATES || needs_no_credentials(command)) return true;
    if (asks_for_tls && options->certs == NULL) {
        fprintf(stderr, "cairn: there is no secure cluster in %s; see cairn cluster start --help\n",
                options->dir);
        return false;
    }
    process.login = (struct sql_client_login){
        .user = options->user, .respond = sql_client_scram_respond, .end = sql_client_scram_end};
    sql_client_set_login(&process.login);
    return options->certs == NULL || load_credentials(options->certs);
}

void cli_security_undo(const struct cli_options *options) {
    if (process.creates_local_dir && !cli_process_any_runs(options))
        (void)cli_remove_dir(process.local_dir);
}

void cli_security_close(void) {
    env_set_default_dialer(NULL);
    tls_context_free(process.endpoint.context);
}

bool cli_security_apply(struct cairn *client) {
    const struct tls_files *files = &process.files;
    const struct sql_client_login *login = &process.login;
    if (files->ca == NULL) return true;
    enum cairn_status status = cairn_use_tls(client, files->ca, files->certificate, files->key);
    if (status == CAIRN_OK && login->password != NULL)
        status = cairn_use_password(client, login->user, login->password);
    if (status != CAIRN_OK) fprintf(stderr, "cairn: %s\n", cairn_error(client));
    return status == CAIRN_OK;
}
