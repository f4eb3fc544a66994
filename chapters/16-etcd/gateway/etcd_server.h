/* etcd_server.h - the etcd services of one node. Loop only; nothing suspends. */
#ifndef CAIRN_ETCD_SERVER_H
#define CAIRN_ETCD_SERVER_H

#include "grpc_call.h"

struct etcd_server;

/* The method table for transports. Valid as long as the server. */
const struct grpc_service *etcd_server_service(const struct etcd_server *server);

#endif
