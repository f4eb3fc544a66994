/* kv_ask.h - one idempotent command, sent from a task. */
#ifndef CAIRN_KV_ASK_H
#define CAIRN_KV_ASK_H

#include "kv.h"

/* Returns a request in the name of this node, which expires after `timeout_ns`. */
struct request kv_node_request(struct env *env, uint64_t timeout_ns);

/* kv_await for a command that may be repeated. `key` is copied, because a descriptor that lends it
 * may be replaced during the wait. `reply` and `error` may be NULL. */
enum status kv_ask(struct kv *kv, uint32_t command, struct slice key, struct slice payload,
                   struct request request, struct buf *reply, struct error *error) MUST_CHECK;

#endif
