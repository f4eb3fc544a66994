/* cli_environment.h - PGUSER and PGDATABASE, which only `cairn sql` obeys.
 *
 * The address never comes from the environment: PGHOST and PGPORT often name a PostgreSQL server
 * that the user reaches with psql. */
#ifndef CAIRN_CLI_ENVIRONMENT_H
#define CAIRN_CLI_ENVIRONMENT_H

#include "cli_target.h"

/* Sets *user and *database from their variables, unless a flag has set them (they are not NULL).
 * Returns false, after a message on standard error, if it would use a variable although PGHOST or
 * PGPORT names a server that is not part of `target`. */
bool cli_environment_apply(const struct cli_target *target, const char **user,
                           const char **database);

#endif
