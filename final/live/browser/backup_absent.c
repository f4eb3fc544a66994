/* backup_absent.c - replaces backup_service.c in the browser build, which has no backups. */
#include "backup_service.h"

struct backup_service *backup_service_new(struct sql_server *sql, struct rpc_server *server) {
    (void)sql, (void)server;
    return NULL;
}

void backup_service_free(struct backup_service *service) { (void)service; }
