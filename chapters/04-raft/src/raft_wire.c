/* raft_wire.c - struct raft_message to bytes and back, by raft_message.proto.
 *
 * Decoding trusts nothing: counts and types are checked before the core sees them. What the fields
 * mean is raft.h's business. */
#include "raft_wire.h"

#include "codec.h"
#include "mem.h"
#include "raft_message.pb-c.h"
#include "rpc.h"

enum { ENTRIES_ON_STACK = 64 };

static void fill_entries(RaftEntry *wire, RaftEntry **pointers, const struct raft_entry *entries,
                         const struct slice *payloads, uint32_t count) {
    for (uint32_t i = 0; i < count; i++) {
        raft_entry__init(&wire[i]);
        wire[i].term = entries[i].term;
        wire[i].type = entries[i].type;
        wire[i].payload_bytes = (uint32_t)payloads[i].len;
        pointers[i] = &wire[i];
    }
}

/* Configurations are rare, so they may allocate. The arena owns what `wire` then points to. */
static void fill_changes(RaftMessage *wire, const struct raft_message *message,
                         struct arena *arena) {
    struct buf bytes = BUF_INIT;
    wire->n_changes = message->change_count;
    wire->changes = arena_alloc(arena, wire->n_changes * sizeof(*wire->changes));
    for (size_t i = 0; i < wire->n_changes; i++) {
        RaftChange *change = wire->changes[i] = arena_alloc(arena, sizeof(*change));
        raft_change__init(change);
        change->index = message->changes[i].index;
        buf_clear(&bytes);
        raft_configuration_encode(&message->changes[i].configuration, &bytes);
        change->configuration = rpc_bytes(arena_dup_slice(arena, buf_slice(&bytes)));
    }
    buf_deinit(&bytes);
}

static void pack_with_changes(RaftMessage wire, const struct raft_message *message,
                              struct buf *out) {
    struct arena arena;
    arena_init(&arena, 0);
    fill_changes(&wire, message, &arena);
    rpc_pack_head(out, &wire.base);
    arena_deinit(&arena);
}

void raft_wire_encode(uint64_t group, const struct raft_message *message,
                      const struct raft_entry *entries, const struct slice *payloads,
                      struct buf *out) {
    uint32_t count = payloads == NULL ? 0 : message->entry_count;
    RaftEntry stack_entries[ENTRIES_ON_STACK];
    RaftEntry *stack_pointers[ENTRIES_ON_STACK];
    bool on_heap = count > ENTRIES_ON_STACK;
    RaftEntry *wire_entries = on_heap ? mem_alloc(count * sizeof *wire_entries) : stack_entries;
    RaftEntry **pointers = on_heap ? mem_alloc(count * sizeof *pointers) : stack_pointers;
    fill_entries(wire_entries, pointers, entries, payloads, count);

    RaftMessage wire = RAFT_MESSAGE__INIT;
    wire.group = group;
    wire.type = message->type;
    wire.from = message->from;
    wire.to = message->to;
    wire.term = message->term;
    wire.log_index = message->log_index;
    wire.log_term = message->log_term;
    wire.commit = message->commit;
    wire.first_index = message->first_index;
    wire.n_entries = count;
    wire.entries = pointers;
    wire.reject = message->reject;
    wire.match_index = message->match_index;
    wire.hint_index = message->hint_index;
    wire.hint_term = message->hint_term;
    wire.read_round = message->read_round;
    wire.extension_ms = message->extension_ms;
    wire.transfer = message->transfer;
    wire.from_replica = message->from_replica;
    wire.to_replica = message->to_replica;
    if (count > 0 && message->change_count > 0)
        pack_with_changes(wire, message, out);
    else
        rpc_pack_head(out, &wire.base);
    for (uint32_t i = 0; i < count; i++)
        buf_append_slice(out, payloads[i]);
    if (on_heap) {
        mem_free(wire_entries);
        mem_free(pointers);
    }
}

static void copy_fields(const RaftMessage *wire, struct raft_message *message) {
    *message = (struct raft_message){
        .type = (enum raft_message_type)wire->type,
        .from = wire->from,
        .to = wire->to,
        .term = wire->term,
        .log_index = wire->log_index,
        .log_term = wire->log_term,
        .commit = wire->commit,
        .first_index = wire->first_index,
        .entry_count = (uint32_t)wire->n_entries,
        .reject = wire->reject,
        .match_index = wire->match_index,
        .hint_index = wire->hint_index,
        .hint_term = wire->hint_term,
        .read_round = wire->read_round,
        .extension_ms = wire->extension_ms,
        .transfer = wire->transfer,
        .from_replica = wire->from_replica,
        .to_replica = wire->to_replica,
    };
}

static enum status decode_changes(const RaftMessage *wire, struct arena *arena,
                                  struct raft_message *message) {
    if (wire->n_changes == 0) return STATUS_OK;
    if (wire->n_changes > wire->n_entries) return STATUS_INVALID;
    struct raft_change *changes = arena_try_alloc(arena, wire->n_changes * sizeof(*changes));
    if (!changes) return STATUS_TOO_LARGE;
    for (size_t i = 0; i < wire->n_changes; i++) {
        changes[i].index = wire->changes[i]->index;
        TRY(raft_configuration_decode(rpc_slice(wire->changes[i]->configuration),
                                      &changes[i].configuration));
    }
    message->changes = changes;
    message->change_count = (uint32_t)wire->n_changes;
    return STATUS_OK;
}

enum status raft_wire_decode(struct slice bytes, struct arena *arena,
                             struct raft_wire_message *out) {
    struct slice rest;
    const RaftMessage *wire =
        (const RaftMessage *)rpc_unpack_head(&raft_message__descriptor, bytes, arena, &rest);
    if (wire == NULL) return arena->over_budget ? STATUS_TOO_LARGE : STATUS_INVALID;
    if (wire->type >= RAFT_MESSAGE_COUNT || wire->n_entries > UINT32_MAX) return STATUS_INVALID;
    struct raft_entry *entries = arena_try_alloc(arena, wire->n_entries * sizeof(*entries));
    struct slice *payloads = arena_try_alloc(arena, wire->n_entries * sizeof(*payloads));
    if (!entries || !payloads) return STATUS_TOO_LARGE;
    struct reader reader = reader_of(rest);
    for (size_t i = 0; i < wire->n_entries; i++) {
        const RaftEntry *entry = wire->entries[i];
        if (entry->type > UINT8_MAX) return STATUS_INVALID;
        payloads[i] = get_raw(&reader, entry->payload_bytes);
        entries[i] = (struct raft_entry){
            .term = entry->term, .size_bytes = entry->payload_bytes, .type = (uint8_t)entry->type};
    }
    if (!reader_done(&reader)) return STATUS_INVALID;
    out->group = wire->group;
    copy_fields(wire, &out->message);
    out->message.entries = entries;
    out->payloads = payloads;
    return decode_changes(wire, arena, &out->message);
}
