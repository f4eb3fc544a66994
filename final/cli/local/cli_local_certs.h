/* cli_local_certs.h - DIR/certs, which makes a local cluster secure. */
#ifndef CAIRN_CLI_LOCAL_CERTS_H
#define CAIRN_CLI_LOCAL_CERTS_H

#include "cli_records.h"

/* Writes its path, of up to CERTIFICATE_PATH_MAX bytes. Returns whether it exists, even as a
 * dangling link. */
bool cli_local_certs_find(const struct cli_dir *dir, char *path);
/* Makes it a link to `certs`, or if that is NULL, a directory with whatever certificates are still
 * missing. False after a line on stderr. */
bool cli_local_certs_prepare(const struct cli_dir *dir, const char *certs);
/* Prints a psql command that connects to the cluster as the administrator. */
void cli_local_certs_print_psql(const struct cli_dir *dir, const char *certs);

#endif
