/* level_service.h - a node's part in activating a feature level (feature_level.h), over RPC.
 *
 *   METHOD_LEVEL_STATUS    nothing      -> LevelStatus
 *   METHOD_LEVEL_PREPARE   LevelPrepare -> LevelStatus   raises the format of the node's log
 *   METHOD_LEVEL_COMMIT    NodeSetLevel -> nothing       NODE_SET_LEVEL of node_registry.h
 *
 * `cairn cluster upgrade` coordinates. It repeats PREPARE until every registered node reports the
 * level as its durable format, and then sends COMMIT to any node. Both steps are idempotent and a
 * prepared node serves as before, so an interrupted upgrade needs no recovery: it is run again.
 *
 * PREPARE fails with INVALID at the wrong node or for a level that the node does not support, and
 * with NO_SPACE or BUSY while its log is not writable.
 *
 * On the loop; calls that write to the registry run on tasks. */
#ifndef CAIRN_LEVEL_SERVICE_H
#define CAIRN_LEVEL_SERVICE_H

#include "level_service.pb-c.h"
#include "node_registry.pb-c.h"
#include "node_roster.h"
#include "task.h"

/* Numbers of the methods of the node's RPC server; never reused. */
enum { METHOD_LEVEL_STATUS = 0x0940, METHOD_LEVEL_PREPARE = 0x0941, METHOD_LEVEL_COMMIT = 0x0942 };

/* Embedded in its owner, which sets all fields. */
struct level_service {
    struct rpc_context *rpc;
    struct log_store *log;
    struct kv *kv;
    struct node_roster *roster;
};

void level_service_register(struct level_service *service, struct rpc_server *server,
                            struct tasks *tasks);

/* Also served here: SettingChange -> nothing, as NODE_SET_SETTING. */
enum { METHOD_SET_SETTING = 0x1720 };

#endif
