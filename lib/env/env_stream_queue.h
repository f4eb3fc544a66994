/* env_stream_queue.h - writes a large buffer to a stream without holding the loop.
 *
 * stream_write copies, and with TLS encrypts, all of its data in one turn: many milliseconds for
 * tens of megabytes. A buffer that is handed over is copied piece by piece, as the output drains.
 * Loop only. */
#ifndef CAIRN_ENV_STREAM_QUEUE_H
#define CAIRN_ENV_STREAM_QUEUE_H

#include "env.h"

/* As stream_write, but may take the memory of `data` and leave it empty. The caller still has to
 * deinitialize it. Later writes stay in order, and stream_pending counts all of it. */
void stream_write_buf(struct stream *stream, struct buf *data);

#endif
