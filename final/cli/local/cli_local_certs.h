/* cli_local_certs.h - DIR/certs, which makes a local cluster secure. */
#ifndef CAIRN_CLI_LOCAL_CERTS_H
#define CAIRN_CLI_LOCAL_CERTS_H

#include "cli_records.h"

/* Writes the path of DIR/certs to `path`, which has room for CERTIFICATE_PATH_MAX bytes. Returns
 * whether DIR/certs exists, even as a dangling link. */
bool cli_local_certs_find(const struct cli_dir *dir, char *path);
/* Makes DIR/certs a link to `certs`. If `certs` is NULL, makes it a directory and creates the
 * certificates that are missing. Returns false after a message on standard error. */
bool cli_local_certs_prepare(const struct cli_dir *dir, const char *certs);
/* Prints a psql command that connects to the cluster as the administrator. */
void cli_local_certs_print_psql(const struct cli_dir *dir, const char *certs);

#endif
