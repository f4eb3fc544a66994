/* grpc_http2.h - helpers for nghttp2 that the gRPC client and server share. Pure. */
#ifndef CAIRN_GRPC_HTTP2_H
#define CAIRN_GRPC_HTTP2_H

#include <nghttp2/nghttp2.h>
#include <stdlib.h>

#include "buf.h"

/* Flow control acts on streams. The connection's window is large and replenished at once, so that
 * a stalled stream never blocks another. */
enum { HTTP2_STREAM_WINDOW_BYTES = 1024 * 1024, HTTP2_CONNECTION_WINDOW_BYTES = 16 * 1024 * 1024 };

/* For calls that fail only when memory runs out, which aborts (mem.h). */
static inline void http2_require(int result) {
    if (result < 0) abort();
}

/* nghttp2 copies both strings when the header is submitted. */
static inline nghttp2_nv http2_header(const char *name, const char *value) {
    return (nghttp2_nv){(uint8_t *)name, (uint8_t *)value, strlen(name), strlen(value),
                        NGHTTP2_NV_FLAG_NONE};
}

static inline bool http2_ends_stream(const nghttp2_frame *frame) {
    return (frame->hd.type == NGHTTP2_DATA || frame->hd.type == NGHTTP2_HEADERS) &&
           (frame->hd.flags & NGHTTP2_FLAG_END_STREAM) != 0;
}

/* Bytes that are appended to `buf` and removed from the front in amortized constant time. An empty
 * queue holds no memory, so that idle streams are cheap. */
struct byte_queue {
    struct buf buf;
    size_t start;
};

static inline struct slice byte_queue_peek(const struct byte_queue *queue) {
    return slice_from(buf_slice(&queue->buf), queue->start);
}

static inline void byte_queue_drop(struct byte_queue *queue, size_t len) {
    queue->start += len;
    if (queue->start < queue->buf.len / 2) return;
    if (queue->start == queue->buf.len)
        buf_deinit(&queue->buf);
    else
        buf_consume(&queue->buf, queue->start);
    queue->start = 0;
}

/* Moves up to `capacity` bytes to `out` and returns how many. */
static inline size_t byte_queue_take(struct byte_queue *queue, uint8_t *out, size_t capacity) {
    struct slice bytes = byte_queue_peek(queue);
    size_t len = bytes.len < capacity ? bytes.len : capacity;
    if (len > 0) memcpy(out, bytes.data, len);
    byte_queue_drop(queue, len);
    return len;
}

#endif
