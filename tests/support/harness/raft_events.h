/* raft_events.h - Raft's messages and states as events of event_log.h. A node's ID is its lane. */
#ifndef CAIRN_RAFT_EVENTS_H
#define CAIRN_RAFT_EVENTS_H

#include <inttypes.h>
#include <stdio.h>

#include "event_log.h"
#include "raft_wire.h"

/* Names the group unless it is group 1, which is the only one in most tests. */
static inline void record_raft_message(uint64_t group, const struct raft_message *message,
                                       bool lost) {
    if (!event_log_is_on()) return;
    char prefix[32] = "";
    char detail[96] = "";
    char text[EVENT_TEXT_BYTES];
    if (group != 1) snprintf(prefix, sizeof(prefix), "group %" PRIu64 ": ", group);
    if (message->reject)
        snprintf(detail, sizeof(detail), ", rejected");
    else if (message->type == RAFT_MESSAGE_APPEND_REPLY)
        snprintf(detail, sizeof(detail), ", match %" PRIu64, message->match_index);
    else if (message->type == RAFT_MESSAGE_APPEND)
        snprintf(detail, sizeof(detail), ", %" PRIu32 " after entry %" PRIu64 ", commit %" PRIu64,
                 message->entry_count, message->log_index, message->commit);
    snprintf(text, sizeof(text), "%s%s t%" PRIu64 "%s", prefix, raft_message_name(message->type),
             message->term, detail);
    event_log_message(message->from, message->to, text, lost);
}

static inline void record_encoded_message(struct slice bytes, bool lost) {
    if (!event_log_is_on()) return;
    struct arena arena;
    struct raft_wire_message wire;
    arena_init(&arena, RAFT_WIRE_MEMORY_BYTES);
    if (raft_wire_decode(bytes, &arena, &wire) == STATUS_OK)
        record_raft_message(wire.group, &wire.message, lost);
    arena_deinit(&arena);
}

enum raft_fact { FACT_ROLE, FACT_LAST, FACT_DURABLE, FACT_COMMIT, FACT_APPLIED, FACT_COMPACTED };

static inline void record_index(uint64_t node, enum raft_fact fact, const char *verb,
                                uint64_t index) {
    char text[EVENT_TEXT_BYTES];
    snprintf(text, sizeof(text), "%s up to %" PRIu64, verb, index);
    if (index > 0) event_log_fact(node, fact, text);
}

/* Records an event for each part of the status that has changed. */
static inline void record_raft_status(uint64_t node, struct raft_status status) {
    if (!event_log_is_on()) return;
    char text[EVENT_TEXT_BYTES];
    snprintf(text, sizeof(text),
             "{\"up\":true,\"role\":\"%s\",\"term\":%" PRIu64 ",\"vote\":%" PRIu64
             ",\"snapshot\":%" PRIu64 ",\"last\":%" PRIu64 ",\"commit\":%" PRIu64
             ",\"applied\":%" PRIu64 ",\"lines\":[\"durable up to %" PRIu64 "\"]}",
             raft_role_name(status.role), status.term, status.vote, status.first_index - 1,
             status.last_index, status.commit, status.applied, status.persisted);
    event_log_set_state(node, text);
    snprintf(text, sizeof(text), "is %s in t%" PRIu64, raft_role_name(status.role), status.term);
    event_log_fact(node, FACT_ROLE, text);
    record_index(node, FACT_LAST, "has entries", status.last_index);
    record_index(node, FACT_DURABLE, "is durable", status.persisted);
    record_index(node, FACT_COMMIT, "has committed", status.commit);
    record_index(node, FACT_APPLIED, "has applied", status.applied);
    record_index(node, FACT_COMPACTED, "has compacted", status.first_index - 1);
}

static inline void record_power_loss(uint64_t node) {
    event_log_set_state(node, "{\"up\":false}");
    event_log_local(node, "loses power");
}

#endif
