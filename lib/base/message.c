/* message.c - protobuf-c on an arena. What lives here: how a message is kept from taking more
 * memory than it may. What must not: any message. */
#include "message.h"

/* NULL makes protobuf-c give up on the message, which bounds what hostile bytes cost. */
static void *arena_allocate(void *arena, size_t size) { return arena_try_alloc(arena, size); }

static void arena_ignore_free(void *arena, void *memory) {
    (void)arena;
    (void)memory;
}

ProtobufCMessage *message_unpack(const ProtobufCMessageDescriptor *descriptor, struct slice bytes,
                                 struct arena *arena, size_t max_bytes) {
    ProtobufCAllocator allocator = {arena_allocate, arena_ignore_free, arena};
    size_t budget_bytes = arena->budget_bytes;
    size_t most_bytes = arena->used_bytes + max_bytes;
    if (budget_bytes == 0 || budget_bytes > most_bytes) arena->budget_bytes = most_bytes;
    ProtobufCMessage *message =
        protobuf_c_message_unpack(descriptor, &allocator, bytes.len, bytes.data);
    arena->budget_bytes = budget_bytes;
    return message;
}
