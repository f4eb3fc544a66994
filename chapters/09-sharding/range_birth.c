/* range_birth.c - the first ranges of a cluster: a group in the log store for each, whose log
 * begins with the range's descriptor.
 *
 * All replicas are born with the same first entry, as if a leader of term 1 had already brought it
 * to them. So there is no moment at which a range does not know what it is. Those that come later
 * are born in range_changes.c. */
#include "mem.h"
#include "node_registry.h"
#include "ranges_internal.h"
#include "rpc.h"
#include "store.pb-c.h"

enum { BIRTH_TERM = 1 };

/* What the leader of BIRTH_TERM would have proposed (store.proto). */
static void put_first_entry(const struct range_descriptor *range, const struct node_state *node,
                            struct buf *out) {
    Cairn__StoreEntry head = CAIRN__STORE_ENTRY__INIT;
    struct write_batch batch;
    struct buf key = BUF_INIT, value = BUF_INIT;
    head.term = BIRTH_TERM;
    range_local_key(&key, range->id, RANGE_DESCRIPTOR_NAME);
    range_descriptor_encode(range, &value);
    write_batch_init(&batch);
    write_batch_put(&batch, buf_slice(&key), buf_slice(&value));
    if (range->id == RANGE_ID_FIRST)
        node_registry_put_founders(node->members, node->member_count, &batch);
    rpc_pack_head(out, &head.base);
    buf_append_slice(out, write_batch_encoded(&batch));
    write_batch_deinit(&batch);
    buf_deinit(&key);
    buf_deinit(&value);
}

void range_create_group(struct log_store *log, const struct range_descriptor *range,
                        const struct group_state *state) {
    struct group_state group = *state;
    struct buf purpose = BUF_INIT;
    range_descriptor_encode(range, &purpose);
    group.group = range->id;
    group.purpose = buf_slice(&purpose);
    uint64_t nodes[RAFT_MAX_VOTERS] = {0};
    for (size_t i = 0; i < range->replica_count; i++)
        nodes[i] = range->replicas[i].node_id;
    /* A node without a cluster has no state of its own in the log. */
    uint64_t self = range->replica_count == 1 ? nodes[0] : log_store_node(log)->node_id;
    struct group_state born = group_state_at_birth(range->id, self, nodes, range->replica_count);
    group.replica = born.replica;
    group.configuration = born.configuration;
    log_store_create_group(log, &group);
    buf_deinit(&purpose);
}

static bool is_born(const struct log_store *log, uint64_t id) {
    const struct group_state *state = log_store_group(log, id);
    size_t entries;
    (void)log_store_entries(log, id, &entries);
    return state && state->log_start_index + entries > 0;
}

/* A crash may have come between the group and its entry: then nobody has heard of either. */
static enum status bear(struct log_store *log, const struct range_descriptor *range,
                        struct error *error) {
    struct buf payload = BUF_INIT;
    uint64_t position;
    if (is_born(log, range->id)) return STATUS_OK;
    if (!log_store_group(log, range->id))
        range_create_group(log, range, &(struct group_state){.hard_state.term = BIRTH_TERM});
    put_first_entry(range, log_store_node(log), &payload);
    struct raft_entry entry = {
        .term = BIRTH_TERM, .size_bytes = (uint32_t)payload.len, .type = RAFT_ENTRY_NORMAL};
    enum status status =
        log_store_append(log, range->id, 1, entry, buf_slice(&payload), &position, error);
    buf_deinit(&payload);
    return status;
}

static enum status check_borders(const struct slice *borders, size_t count, struct error *error) {
    for (size_t i = 0; i < count; i++) {
        if (slice_compare(i > 0 ? borders[i - 1] : SLICE_EMPTY, borders[i]) >= 0)
            return error_set(error, STATUS_INVALID, "the borders of ranges must be in order");
    }
    return STATUS_OK;
}

/* The first range comes last: when it is there, the others are, because the log keeps what was
 * written before what it keeps. */
enum status ranges_create(struct log_store *log, const struct slice *borders, size_t border_count,
                          const uint64_t *nodes, size_t node_count, struct error *error) {
    struct range_descriptor range = range_guess(nodes, node_count);
    TRY(check_borders(borders, border_count, error));
    if (is_born(log, RANGE_ID_FIRST)) return STATUS_OK;
    range.epoch = 1;
    for (size_t i = border_count; i > 0; i--) {
        range.id = RANGE_ID_NEXT + i - 1;
        range.start = borders[i - 1];
        TRY(bear(log, &range, error));
        range.end = range.start;
    }
    range.id = RANGE_ID_FIRST;
    range.start = SLICE_EMPTY;
    return bear(log, &range, error);
}
