/* swim_wire.h - the messages of swim.h as bytes (gossip.proto). Pure.
 *
 * Invariant
 *  1. Whatever the bytes are, unpacking takes bounded memory, and what it lets through is all that
 *     swim.h promises of a message. */
#ifndef CAIRN_SWIM_WIRE_H
#define CAIRN_SWIM_WIRE_H

#include "swim.h"

/* More than a full directory with the longest names needs. */
enum { SWIM_MESSAGE_MAX_BYTES = NODE_DIRECTORY_MAX * 512 };

/* Appends. */
void swim_message_pack(const struct swim_message *message, struct buf *out);
/* The news is in `arena`, and borrows nothing from `bytes`. TOO_LARGE: too many bytes or entries.
 * INVALID: anything else. */
enum status swim_message_unpack(struct slice bytes, struct arena *arena, struct swim_message *out,
                                struct error *error) MUST_CHECK;

#endif
