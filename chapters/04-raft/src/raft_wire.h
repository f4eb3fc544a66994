/* raft_wire.h - Raft messages as bytes (raft_message.proto). Pure. */
#ifndef CAIRN_RAFT_WIRE_H
#define CAIRN_RAFT_WIRE_H

#include "arena.h"
#include "buf.h"
#include "frame.h"
#include "raft.h"

enum { RAFT_WIRE_MEMORY_BYTES = 2 * FRAME_PAYLOAD_LIMIT_DEFAULT };

/* payloads: one for each entry of an APPEND (message->entry_count), with the entries' terms and
 * types in `entries`; NULL for other messages. The replica ids and the configurations travel as
 * `message` has them. Appends to `out`. */
void raft_wire_encode(uint64_t group, const struct raft_message *message,
                      const struct raft_entry *entries, const struct slice *payloads,
                      struct buf *out);

/* A decoded message. It lives in the arena; the payloads are borrowed from the bytes. */
struct raft_wire_message {
    uint64_t group;
    struct raft_message message;  /* message.entries and message.changes are set */
    const struct slice *payloads; /* message.entry_count */
};

/* INVALID: malformed, or a type that this version does not know. TOO_LARGE: it would take more than
 * the arena's budget; RAFT_WIRE_MEMORY_BYTES is enough for any message that a frame can hold and a
 * member would send. */
enum status raft_wire_decode(struct slice bytes, struct arena *arena,
                             struct raft_wire_message *out) MUST_CHECK;

#endif
