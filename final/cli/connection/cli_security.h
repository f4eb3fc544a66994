/* cli_security.h - TLS and credentials for every command of `cairn`.
 *
 * cli_security_open makes TLS the default of the process. A command that connects with rpc_client,
 * sql_client or grpc_channel needs nothing more. Failures are reported on standard error. */
#ifndef CAIRN_CLI_SECURITY_H
#define CAIRN_CLI_SECURITY_H

#include "cairn.h"
#include "cli_commands.h"

/* Whether the command talks to the nodes that --host and --port name. */
bool cli_command_connects(const struct cli_command *command);
/* Sets options->certs to the directory that the command uses, or to NULL for plaintext. */
bool cli_security_open(const struct cli_command *command, struct cli_options *options);
/* The command has failed. If it made the local cluster secure, and no node runs, reverts that. */
void cli_security_undo(const struct cli_options *options);
void cli_security_close(void);
/* Gives the same credentials to a client of libcairn. */
bool cli_security_apply(struct cairn *client);

/* cli_cert.c. Makes `dir` the certificate directory of a local cluster: a link to --certs if that
 * is given, otherwise a directory with whatever certificates are still missing. */
bool cli_cert_prepare_cluster(const struct cli_options *options, const char *dir);
/* Prints a psql command that connects to the local cluster as the administrator. */
void cli_cert_print_psql(const struct cli_options *options);

#endif
