/* log_members.c - how the log store names a group's members: at its birth, and in the entries that
 * change them. Pure.
 *
 * Only the members at the log's start are kept as state. Those of a later moment lie in their
 * entry, so that whatever replaces the entry takes them back, too. */
#include <assert.h>

#include "codec.h"
#include "log_store.h"

struct group_state group_state_at_birth(uint64_t group, uint64_t self, const uint64_t *nodes,
                                        size_t count) {
    struct group_state state = {.group = group,
                                .configuration = raft_configuration_of(nodes, count)};
    const struct raft_member *own = raft_configuration_find(&state.configuration, self);
    assert(own);
    state.replica = own->replica;
    return state;
}

struct group_state group_state_of_members(uint64_t group, const struct node_state *node) {
    uint64_t nodes[RAFT_MAX_VOTERS];
    assert(node->member_count <= RAFT_MAX_VOTERS);
    for (size_t i = 0; i < node->member_count; i++)
        nodes[i] = node->members[i].node_id;
    return group_state_at_birth(group, node->node_id, nodes, node->member_count);
}

void log_change_encode(const struct raft_configuration *members, struct slice rest,
                       struct buf *out) {
    struct buf encoded = BUF_INIT;
    raft_configuration_encode(members, &encoded);
    put_bytes(out, buf_slice(&encoded));
    buf_append_slice(out, rest);
    buf_deinit(&encoded);
}

enum status log_change_decode(struct slice payload, struct raft_configuration *members,
                              struct slice *rest) {
    struct reader reader = reader_of(payload);
    struct slice encoded = get_bytes(&reader);
    if (encoded.len == 0 || raft_configuration_decode(encoded, members) != STATUS_OK)
        return STATUS_CORRUPT;
    size_t head_bytes = (size_t)(encoded.data - payload.data) + encoded.len;
    *rest = slice_of(payload.data + head_bytes, payload.len - head_bytes);
    return STATUS_OK;
}
