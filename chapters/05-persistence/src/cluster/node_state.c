/* node_state.c - struct node_state to bytes and back. */
#include "node_state.h"

#include <stdio.h>
#include <string.h>

#include "raft_log.pb-c.h"
#include "rpc.h"

enum { DECODE_MEMORY_BYTES = 64 * 1024 };

enum status node_folders_name(const char *data, struct node_folders *out, struct error *error) {
    if (strlen(data) > NODE_DATA_PATH_MAX)
        return error_set(error, STATUS_INVALID,
                         "the path of the data directory has more than %d bytes",
                         NODE_DATA_PATH_MAX);
    snprintf(out->log, sizeof(out->log), "%s/log", data);
    snprintf(out->engine, sizeof(out->engine), "%s/engine", data);
    snprintf(out->snapshots, sizeof(out->snapshots), "%s/snapshots", data);
    return STATUS_OK;
}

const struct member *node_state_member(const struct node_state *state, uint64_t node_id) {
    for (size_t i = 0; i < state->member_count; i++) {
        if (state->members[i].node_id == node_id) return &state->members[i];
    }
    return NULL;
}

struct wire_members {
    Member members[RAFT_MAX_VOTERS];
    Member *pointers[RAFT_MAX_VOTERS];
};

static Member **members_to_wire(const struct member *from, size_t count, struct wire_members *to) {
    for (size_t i = 0; i < count; i++) {
        member__init(&to->members[i]);
        to->members[i].node_id = from[i].node_id;
        to->members[i].instance_id = from[i].instance_id;
        to->members[i].address = (char *)(uintptr_t)from[i].address;
        to->pointers[i] = &to->members[i];
    }
    return to->pointers;
}

void node_state_encode(const struct node_state *state, struct buf *out) {
    struct wire_members members, contacts;
    NodeState wire = NODE_STATE__INIT;
    wire.node_id = state->node_id;
    wire.instance_id = state->instance_id;
    wire.cluster_id = state->cluster_id;
    wire.n_members = state->member_count;
    wire.members = members_to_wire(state->members, state->member_count, &members);
    wire.n_contacts = state->contact_count;
    wire.contacts = members_to_wire(state->contacts, state->contact_count, &contacts);
    wire.has_first_groups = state->has_first_groups;
    wire.gateway = state->gateway;
    wire.feature_level = state->feature_level;
    wire.timeout_extension_ms = state->timeout_extension_ms;
    rpc_pack(out, &wire.base);
}

static enum status copy_members(Member *const *from, size_t count, struct member *to) {
    if (count > RAFT_MAX_VOTERS) return STATUS_INVALID;
    for (size_t i = 0; i < count; i++) {
        size_t len = strlen(from[i]->address);
        if (len >= MEMBER_ADDRESS_MAX) return STATUS_INVALID;
        to[i].node_id = from[i]->node_id;
        to[i].instance_id = from[i]->instance_id;
        memcpy(to[i].address, from[i]->address, len + 1);
    }
    return STATUS_OK;
}

static enum status state_from_wire(const NodeState *wire, struct node_state *out) {
    *out = (struct node_state){.node_id = wire->node_id,
                               .instance_id = wire->instance_id,
                               .cluster_id = wire->cluster_id,
                               .has_first_groups = wire->has_first_groups,
                               .gateway = wire->gateway,
                               .feature_level = wire->feature_level,
                               .timeout_extension_ms = wire->timeout_extension_ms};
    TRY(copy_members(wire->members, wire->n_members, out->members));
    TRY(copy_members(wire->contacts, wire->n_contacts, out->contacts));
    out->member_count = wire->n_members;
    out->contact_count = wire->n_contacts;
    return STATUS_OK;
}

enum status node_state_decode(struct slice bytes, struct node_state *out) {
    struct arena arena;
    arena_init(&arena, DECODE_MEMORY_BYTES);
    const NodeState *wire = (const NodeState *)rpc_unpack(&node_state__descriptor, bytes, &arena);
    enum status status = wire ? state_from_wire(wire, out) : STATUS_INVALID;
    arena_deinit(&arena);
    return status;
}
