/* cli_security.h - the certificates and the password of a command. Failures are reported on
 * standard error. */
#ifndef CAIRN_CLI_SECURITY_H
#define CAIRN_CLI_SECURITY_H

#include "certificate.h"
#include "cli_target.h"
#include "credentials.h"
#include "sql_client.h"
#include "tls_stream.h"

/* Sets *out to the directory of certificates that the command uses, or to NULL for plaintext.
 * `given` is --certs, or NULL. */
bool cli_find_certs(const struct cli_target *target, enum cli_scope scope, const char *given,
                    const char **out);

struct cli_credentials {
    const char *certs; /* NULL: plaintext */
    struct sql_client_login login;
    struct tls_files files;
    /* The rest is private. */
    struct certificate_paths paths;
    struct tls_endpoint endpoint;
    char typed_password[CREDENTIALS_PASSWORD_MAX + 1];
};

/* Loads the credentials and makes them the default of the process. May ask for a password. `certs`
 * and `user` may be NULL. The struct must not move, and needs cli_credentials_deinit even after a
 * failure. */
bool cli_credentials_init(struct cli_credentials *credentials, const char *certs, const char *user);
void cli_credentials_deinit(struct cli_credentials *credentials);

#endif
