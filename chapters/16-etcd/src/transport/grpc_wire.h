/* grpc_wire.h - what gRPC adds to HTTP/2: message framing, timeouts and status texts.
 *
 * The DATA frames of a stream carry a sequence of messages, each behind a prefix:
 *
 *     compressed flag (1 byte: 0 or 1) | length (4 bytes, big-endian) | message
 *
 * Frame boundaries are unrelated to message boundaries ("gRPC over HTTP2", the protocol's
 * specification). Pure.
 *
 * Invariants
 *  1. The messages that are read do not depend on how the input was divided.
 *  2. A message is refused as soon as its prefix is complete, before its body is buffered.
 *  3. Converting a timeout never shortens it and never overflows. */
#ifndef CAIRN_GRPC_WIRE_H
#define CAIRN_GRPC_WIRE_H

#include "buf.h"

enum { GRPC_PREFIX_BYTES = 5, GRPC_TIMEOUT_DIGITS = 8, GRPC_TIMEOUT_TEXT_MAX = 24 };

/* Appends the prefix and the message, uncompressed. The message is shorter than 4 GiB. */
void grpc_frame_write(struct buf *out, struct slice message);

/* Reads the first message of `input`. On OK, *message borrows from the input, of which it has used
 * GRPC_PREFIX_BYTES + message->len bytes. WOULD_BLOCK: the prefix or the message is incomplete.
 * UNSUPPORTED: the flag is 1. INVALID: it is above 1. TOO_LARGE: the length exceeds max_bytes. */
enum status grpc_frame_read(struct slice input, size_t max_bytes, struct slice *message) MUST_CHECK;

/* Parses the header grpc-timeout: one to eight digits and a unit, which is H (hours), M (minutes),
 * S (seconds), m (milliseconds), u (microseconds) or n (nanoseconds). A timeout that does not fit
 * becomes UINT64_MAX. Returns false for any other text. */
bool grpc_timeout_parse(struct slice text, uint64_t *timeout_ns) MUST_CHECK;
/* The inverse, in the smallest unit that fits, rounded up. */
void grpc_timeout_format(uint64_t timeout_ns, char out[GRPC_TIMEOUT_TEXT_MAX]);

/* Appends `text` with %XX for '%' and for bytes outside printable ASCII, as grpc-message needs. */
void percent_encode(struct buf *out, struct slice text);
/* Appends `text` with each %XX decoded. A malformed escape is copied, and the result is false. */
bool percent_decode(struct buf *out, struct slice text);

#endif
