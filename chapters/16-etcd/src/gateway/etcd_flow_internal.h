/* etcd_flow_internal.h - the private functions of the gateway's flow control. */
#ifndef CAIRN_ETCD_FLOW_INTERNAL_H
#define CAIRN_ETCD_FLOW_INTERNAL_H

#include "etcd_watch.h"

/* etcd_backlog.c: an admitted write is being sent to the leader. */
void etcd_backlog_send(const struct etcd_backlog *backlog, struct etcd_backlog_entry *write,
                       uint64_t now_ns);

/* etcd_watch_flow.c */
/* Whether the stream may send `size_bytes` now, within either the node's budget or its connection's
 * allowance. In the second case the allowance is charged. */
bool etcd_flow_claim(struct etcd_watch_stream *stream, size_t size_bytes) MUST_CHECK;
/* Blocks a stream that has no slot until `size_bytes` of the budget are reserved for it, and then
 * wakes the stream. etcd_flow_release_slot ends the wait, or returns the reservation. */
void etcd_flow_await_room(struct etcd_watch_stream *stream, size_t size_bytes);
/* The callback of the timer `retry`. */
void etcd_flow_retry(void *arg);
/* Removes a stream from flow control. Call it when the stream has no watchers left, before freeing
 * it. */
void etcd_flow_leave(struct etcd_watch_stream *stream);

#endif
