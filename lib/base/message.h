/* message.h - protobuf messages whose bytes come from outside: a network, or a disk.
 *
 * A field of two bytes can take a hundred in memory, so a message is unpacked within a budget.
 * Nothing else unpacks messages (make lint). */
#ifndef CAIRN_MESSAGE_H
#define CAIRN_MESSAGE_H

#include <protobuf-c/protobuf-c.h>

#include "arena.h"
#include "slice.h"

/* The message, in `arena`; NULL if the bytes are malformed, or if it would take more than is left
 * of the arena's budget or more than `max_bytes` (`over_budget` is then set).
 *     Foo *foo = (Foo *)message_unpack(&foo__descriptor, payload, &arena, max_bytes); */
ProtobufCMessage *message_unpack(const ProtobufCMessageDescriptor *descriptor, struct slice bytes,
                                 struct arena *arena, size_t max_bytes);

#endif
