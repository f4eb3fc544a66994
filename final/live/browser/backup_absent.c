/* backup_absent.c - replaces backup_service.c in the browser build, which has no backups. */
#include "backup_service.h"

void backup_serve(struct sql_server *sql, struct rpc_server *server) { (void)sql, (void)server; }
