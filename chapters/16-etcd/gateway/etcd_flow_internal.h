/* etcd_flow_internal.h - the private functions of the gateway's flow control. */
#ifndef CAIRN_ETCD_FLOW_INTERNAL_H
#define CAIRN_ETCD_FLOW_INTERNAL_H

#include "etcd_watch.h"

/* etcd_backlog.c: an admitted write is being sent to the leader. */
void etcd_backlog_send(const struct etcd_backlog *backlog, struct etcd_backlog_entry *write,
                       uint64_t now_ns);

/* etcd_watch_flow.c */
/* Whether the stream may send so much now, within the node's budget or its connection's allowance.
 * In the second case the allowance is charged. */
bool etcd_flow_claim(struct etcd_watch_stream *stream, size_t size_bytes) MUST_CHECK;
/* The stream, which has no slot, gets none until so much room is set aside for it. It is then
 * woken. etcd_flow_release_slot ends the wait, or returns the room. */
void etcd_flow_await_room(struct etcd_watch_stream *stream, size_t size_bytes);
/* The callback of the timer `retry`. */
void etcd_flow_retry(void *arg);
/* The stream has no watchers left, and is about to be freed. */
void etcd_flow_leave(struct etcd_watch_stream *stream);

#endif
