/* proto_json.h - converts between protobuf messages and JSON by walking protobuf-c's descriptors.
 *
 * The mapping is proto3's, as etcd's gateway configures it: 64-bit integers are decimal strings,
 * bytes are base64, enums are names, and default values are omitted. Input may also use numbers,
 * URL-safe or unpadded base64 and lowerCamelCase names; unknown names are ignored. Only the field
 * types of the etcd API are supported: int64, uint64, bool, enum, string, bytes and message.
 * Pure. */
#ifndef CAIRN_PROTO_JSON_H
#define CAIRN_PROTO_JSON_H

#include <jansson.h>
#include <protobuf-c/protobuf-c.h>

#include "buf.h"

enum { PROTO_JSON_MAX_DEPTH = 100, PROTO_JSON_MAX_VALUES = 65536 };

/* Appends one gRPC frame (grpc_wire.h) for each JSON object in `text`, and counts them. INVALID or
 * TOO_LARGE: the content of `frames` is unspecified. */
enum status proto_json_parse(const ProtobufCMessageDescriptor *descriptor, struct slice text,
                             struct buf *frames, size_t *count, struct error *error) MUST_CHECK;

/* Returns a new reference. */
json_t *proto_json_from_message(const ProtobufCMessage *message);
/* Appends the value on one line and releases the reference. */
void proto_json_print(json_t *value, struct buf *out);

#endif
