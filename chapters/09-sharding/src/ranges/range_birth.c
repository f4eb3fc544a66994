/* range_birth.c - the first ranges of a cluster: a group in the log store for each, whose log
 * begins with the range's descriptor.
 *
 * All replicas are born with the same first entry, as if a leader of term 1 had already brought it
 * to them. So there is no moment at which a range does not know what it is. Those that come later
 * are born in range_changes.c. */
#include "codec.h"
#include "mem.h"
#include "node_registry.h"
#include "ranges_internal.h"
#include "rpc.h"
#include "store.pb-c.h"

enum { BIRTH_TERM = 1 };

/* The first range may later be on nodes that know nothing of the others. */
static void put_next_id(uint64_t id, struct write_batch *batch) {
    struct buf key = BUF_INIT;
    uint8_t value[8];
    range_local_key(&key, RANGE_ID_FIRST, RANGE_NEXT_ID_NAME);
    store_u64be(value, id);
    write_batch_put(batch, buf_slice(&key), slice_of(value, sizeof(value)));
    buf_deinit(&key);
}

/* What the leader of BIRTH_TERM would have proposed (store.proto). */
static void put_first_entry(const struct range_descriptor *range, const struct node_state *node,
                            uint64_t next_id, struct buf *out) {
    Cairn__StoreEntry head = CAIRN__STORE_ENTRY__INIT;
    struct write_batch batch;
    struct buf key = BUF_INIT, value = BUF_INIT;
    head.term = BIRTH_TERM;
    range_local_key(&key, range->id, RANGE_DESCRIPTOR_NAME);
    range_descriptor_encode(range, &value);
    write_batch_init(&batch);
    write_batch_put(&batch, buf_slice(&key), buf_slice(&value));
    if (range->id == RANGE_ID_FIRST) {
        node_registry_put_founders(node->members, node->member_count, &batch);
        node_registry_put_level(node->feature_level, &batch);
        put_next_id(next_id, &batch);
    }
    rpc_pack_head(out, &head.base);
    buf_append_slice(out, write_batch_encoded(&batch));
    write_batch_deinit(&batch);
    buf_deinit(&key);
    buf_deinit(&value);
}

/* A node without a cluster has no state of its own in the log, and is the only replica. */
const struct range_replica *range_own_replica(const struct log_store *log,
                                              const struct range_descriptor *range) {
    uint64_t self = log_store_node(log)->node_id;
    return self != 0 ? range_replica_on(range, self) : &range->replicas[0];
}

/* A range that is split off inherits the replica ids, too. */
static struct raft_configuration first_members(const struct range_descriptor *range) {
    struct raft_configuration members = {.count = range->replica_count};
    for (size_t i = 0; i < range->replica_count; i++) {
        const struct range_replica *replica = &range->replicas[i];
        members.members[i] =
            (struct raft_member){replica->node_id, replica->replica_id, RAFT_VOTER};
        if (replica->replica_id >= members.next_replica)
            members.next_replica = replica->replica_id + 1;
    }
    return members;
}

void range_create_group(struct log_store *log, const struct range_descriptor *range,
                        const struct group_state *state) {
    struct group_state group = *state;
    struct buf purpose = BUF_INIT;
    range_descriptor_encode(range, &purpose);
    group.group = range->id;
    group.purpose = buf_slice(&purpose);
    group.replica = range_own_replica(log, range)->replica_id;
    group.configuration = first_members(range);
    log_store_create_group(log, &group);
    buf_deinit(&purpose);
}

static bool is_born(const struct log_store *log, uint64_t id) {
    const struct group_state *state = log_store_group(log, id);
    size_t entries;
    (void)log_store_entries(log, id, &entries);
    return state && (state->standing != GROUP_LIVE || state->awaits_snapshot ||
                     state->log_start_index + entries > 0);
}

/* A crash may have come between the group and its entry: then nobody has heard of either. */
static enum status bear(struct log_store *log, const struct range_descriptor *range,
                        uint64_t next_id, struct error *error) {
    struct buf payload = BUF_INIT;
    uint64_t position;
    if (is_born(log, range->id)) return STATUS_OK;
    if (!log_store_group(log, range->id))
        range_create_group(log, range, &(struct group_state){.hard_state.term = BIRTH_TERM});
    put_first_entry(range, log_store_node(log), next_id, &payload);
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
            return error_set(error, STATUS_INVALID, "range boundaries must be in ascending order");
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
    range.pinned = true;
    for (size_t i = border_count; i > 0; i--) {
        range.id = RANGE_ID_NEXT + i - 1;
        range.start = borders[i - 1];
        TRY(bear(log, &range, 0, error));
        range.end = range.start;
    }
    range.id = RANGE_ID_FIRST;
    range.start = SLICE_EMPTY;
    return bear(log, &range, RANGE_ID_NEXT + border_count, error);
}

/* An `end` of NULL: only the key `start`. */
static void delete_local_keys(uint64_t range, const char *start, const char *end,
                              struct write_batch *batch) {
    struct buf from = BUF_INIT, to = BUF_INIT;
    range_local_key(&from, range, start);
    if (end) {
        range_local_key(&to, range, end);
        write_batch_delete_range(batch, buf_slice(&from), buf_slice(&to));
    } else {
        write_batch_delete(batch, buf_slice(&from));
    }
    buf_deinit(&from);
    buf_deinit(&to);
}

void ranges_adopt(struct log_store *log, const struct range_descriptor *range, uint64_t next_id,
                  struct write_batch *batch) {
    struct group_state birth = {.hard_state.term = REPLICA_BIRTH_TERM,
                                .log_start_index = REPLICA_BIRTH_INDEX,
                                .log_start_term = REPLICA_BIRTH_TERM};
    struct buf key = BUF_INIT;
    bool is_first = range->id == RANGE_ID_FIRST;
    range_create_group(log, range, &birth);
    replica_put_birth(range->id, batch);
    range_local_key(&key, range->id, RANGE_DESCRIPTOR_NAME);
    write_batch_put(batch, buf_slice(&key), log_store_group(log, range->id)->purpose);
    buf_deinit(&key);
    delete_local_keys(range->id, LAST_ID_NAME, NULL, batch);
    delete_local_keys(range->id, RANGE_NEXT_ID_NAME, NULL, batch);
    /* The directory is published anew. The keys after it belong to the first range only. */
    delete_local_keys(range->id, RANGE_ROWS_START, is_first ? RANGE_ROWS_END : "\xff", batch);
    if (is_first) put_next_id(next_id, batch);
}
