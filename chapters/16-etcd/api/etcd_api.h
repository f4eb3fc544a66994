/* etcd_api.h - the messages, limits and errors of the etcd v3 API. Pure. */
#ifndef CAIRN_ETCD_API_H
#define CAIRN_ETCD_API_H

#include "etcd_rpc.pb-c.h"

/* Kubernetes sends watch progress requests only to this version or a later one. */
#define ETCD_API_VERSION "3.5.13"

enum { ETCD_MAX_REQUEST_BYTES = 1536 * 1024 };

#endif
