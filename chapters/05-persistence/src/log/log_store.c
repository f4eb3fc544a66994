/* log_store.c - Raft logs of all groups in one WAL: an index in memory over records on disk.
 *
 * Per group: its state, the entries' terms and sizes, and where each entry's record lies. Replay
 * rebuilds exactly that. Payloads stay on disk. What Raft wants to persist, and when, is decided
 * above. */
#include "log_store.h"

#include <assert.h>
#include <inttypes.h>

#include "group_map.h"
#include "mem.h"
#include "raft_log.pb-c.h"
#include "rpc.h"
#include "wal.h"

enum {
    RECORD_MEMORY_BYTES = 2 * WAL_PAYLOAD_MAX,
    GROUP_RECORD_BYTES = 128, /* without its slices and its members */
    MEMBER_BYTES = 24,
    ERASED_RECORD_BYTES = 48
};

struct group_log {
    struct group_state state;
    struct raft_entry *entries; /* entries[i] has index log_start_index + 1 + i */
    uint64_t *positions;
    size_t count, capacity;
    size_t preamble_bytes; /* its share */
    /* Replay: what lies before the first entry seen is behind a log start that a later record must
     * state. */
    bool start_is_guessed;
    uint64_t stated_index, stated_term; /* replay: the log start in the group's last record */
    /* Among the groups that have entries, by the position of the first one. */
    struct group_log *older, *newer;
};

struct log_format {
    uint32_t level;
    uint32_t previous_level; /* durable while the record of `level` is not */
    uint64_t position;       /* of that record */
};

struct log_store {
    struct env *env;
    struct wal *wal;
    struct node_state node;
    struct log_format format;
    struct feature_gate features;
    struct group_log **groups; /* ascending by id */
    size_t group_count, group_capacity;
    struct group_map by_id;
    size_t preamble_bytes; /* about what the states of all groups take */
    /* of those with entries: the oldest holds up the truncation */
    struct group_log *oldest, *newest;
    struct buf scratch;
    struct arena arena; /* of the record being read */
    void (*on_synced)(void *arg, uint64_t synced);
    void *on_synced_arg;
    uint64_t truncate_to, truncate_after; /* drop below the first once the second is synced */
};

/* ---- groups in memory ------------------------------------------------------------------------ */

static struct group_log *find_group(const struct log_store *store, uint64_t group) {
    return group_map_find(&store->by_id, group);
}

static struct group_log *add_group(struct log_store *store, uint64_t group) {
    struct group_log *log = MEM_NEW(struct group_log);
    log->state.group = group;
    MEM_GROW(store->groups, store->group_count, store->group_capacity);
    size_t at = store->group_count++;
    for (; at > 0 && store->groups[at - 1]->state.group > group; at--) {
        store->groups[at] = store->groups[at - 1];
    }
    store->groups[at] = log;
    group_map_add(&store->by_id, group, log);
    return log;
}

static void keep_purpose(struct group_log *log, struct slice purpose) {
    mem_free((void *)(uintptr_t)log->state.purpose.data);
    log->state.purpose = slice_of(mem_dup(purpose.data, purpose.len), purpose.len);
}

static uint64_t last_index(const struct group_log *log) {
    return log->state.log_start_index + log->count;
}

static void leave_order(struct log_store *store, struct group_log *log) {
    if (store->oldest != log && log->older == NULL) return;
    *(log->older ? &log->older->newer : &store->oldest) = log->newer;
    *(log->newer ? &log->newer->older : &store->newest) = log->older;
    log->older = log->newer = NULL;
}

/* After every change of the first entry. That of a log which was just compacted is mostly young, so
 * its place is near the end. */
static void keep_order(struct log_store *store, struct group_log *log) {
    leave_order(store, log);
    if (log->count == 0) return;
    struct group_log *before = store->newest;
    while (before != NULL && before->positions[0] > log->positions[0])
        before = before->older;
    log->older = before;
    log->newer = before ? before->newer : store->oldest;
    *(log->older ? &log->older->newer : &store->oldest) = log;
    *(log->newer ? &log->newer->older : &store->newest) = log;
}

static void clear_entries(struct log_store *store, struct group_log *log) {
    log->count = 0;
    leave_order(store, log);
}

/* Nothing stays of what the group was here before: one replica, or a tombstone, replaces
 * another. */
static void replace_state(struct log_store *store, struct group_log *log,
                          const struct group_state *state) {
    struct group_state old = log->state;
    struct slice purpose = state->purpose, erasure = state->erasure;
    log->state = *state;
    log->state.purpose = slice_of(mem_dup(purpose.data, purpose.len), purpose.len);
    log->state.erasure = slice_of(mem_dup(erasure.data, erasure.len), erasure.len);
    mem_free((void *)(uintptr_t)old.purpose.data);
    mem_free((void *)(uintptr_t)old.erasure.data);
    clear_entries(store, log);
    mem_free(log->entries);
    mem_free(log->positions);
    log->entries = NULL;
    log->positions = NULL;
    log->capacity = 0;
    log->start_is_guessed = false;
}

static void truncate_entries(struct log_store *store, struct group_log *log, uint64_t from_index) {
    uint64_t keep = from_index - log->state.log_start_index - 1;
    if (keep == 0)
        clear_entries(store, log);
    else if (keep < log->count)
        log->count = (size_t)keep;
}

static void push_entry(struct log_store *store, struct group_log *log, struct raft_entry entry,
                       uint64_t position) {
    size_t capacity = log->capacity;
    MEM_GROW(log->entries, log->count, capacity);
    MEM_GROW(log->positions, log->count, log->capacity);
    log->entries[log->count] = entry;
    log->positions[log->count++] = position;
    if (log->count == 1) keep_order(store, log);
}

/* Forgets entries up to `index`, which becomes the log start. */
static void drop_entries(struct log_store *store, struct group_log *log, uint64_t index,
                         uint64_t term) {
    uint64_t drop = index - log->state.log_start_index;
    if (drop >= log->count) {
        log->count = 0;
    } else {
        log->count -= (size_t)drop;
        memmove(log->entries, log->entries + drop, log->count * sizeof *log->entries);
        memmove(log->positions, log->positions + drop, log->count * sizeof *log->positions);
    }
    log->state.log_start_index = index;
    log->state.log_start_term = term;
    if (drop > 0) keep_order(store, log);
}

/* The same, keeping the members that these entries have left the group with. */
static void move_log_start(struct log_store *store, struct group_log *log, uint64_t index,
                           uint64_t term) {
    struct group_state *state = &log->state;
    struct error error;
    uint64_t count = index - state->log_start_index;
    while (count > 0 && log->entries[count - 1].type != RAFT_ENTRY_CONFIGURATION)
        count--;
    if (count > 0 && log_store_read_change(store, state->group, state->log_start_index + count,
                                           &state->configuration, &error) != STATUS_OK) {
        env_fatal(store->env, "cannot compact the log: %s", error.message);
        return;
    }
    drop_entries(store, log, index, term);
}

/* ---- records --------------------------------------------------------------------------------- */

/* UINT64_MAX, never to be synced, if the log fails and the node ends. */
static uint64_t append_encoded(struct log_store *store, enum log_record type) {
    struct error error;
    uint64_t position = 0;
    if (wal_append(store->wal, (uint8_t)type, buf_slice(&store->scratch), &position, &error) !=
        STATUS_OK) {
        env_fatal(store->env, "cannot append to the log: %s", error.message);
        return UINT64_MAX;
    }
    return position;
}

static uint64_t append_record(struct log_store *store, enum log_record type,
                              const ProtobufCMessage *message) {
    buf_clear(&store->scratch);
    rpc_pack(&store->scratch, message);
    return append_encoded(store, type);
}

static uint64_t write_format(struct log_store *store) {
    LogFormat wire = LOG_FORMAT__INIT;
    wire.feature_level = store->format.level;
    return append_record(store, LOG_RECORD_FORMAT, &wire.base);
}

static uint64_t write_node(struct log_store *store) {
    buf_clear(&store->scratch);
    node_state_encode(&store->node, &store->scratch);
    return append_encoded(store, LOG_RECORD_NODE);
}

static void reserve_preamble(struct log_store *store, struct group_log *log) {
    store->preamble_bytes -= log->preamble_bytes;
    log->preamble_bytes =
        (log->state.standing == GROUP_ERASED ? ERASED_RECORD_BYTES : GROUP_RECORD_BYTES) +
        log->state.configuration.count * MEMBER_BYTES + log->state.purpose.len +
        log->state.erasure.len;
    store->preamble_bytes += log->preamble_bytes;
    wal_reserve_preamble(store->wal, store->preamble_bytes);
}

static uint64_t write_group(struct log_store *store, const struct group_state *state) {
    reserve_preamble(store, find_group(store, state->group));
    struct buf members = BUF_INIT;
    raft_configuration_encode(&state->configuration, &members);
    GroupState wire = GROUP_STATE__INIT;
    wire.group = state->group;
    wire.term = state->hard_state.term;
    wire.vote = state->hard_state.vote;
    wire.log_start_index = state->log_start_index;
    wire.log_start_term = state->log_start_term;
    wire.configuration = rpc_bytes(buf_slice(&members));
    wire.snapshot_index = state->snapshot_index;
    wire.snapshot_term = state->snapshot_term;
    wire.purpose = rpc_bytes(state->purpose);
    wire.parent = state->parent;
    wire.parent_index = state->parent_index;
    wire.erasure = rpc_bytes(state->erasure);
    wire.replica = state->replica;
    wire.standing = state->standing;
    wire.awaits_snapshot = state->awaits_snapshot;
    uint64_t position = append_record(store, LOG_RECORD_GROUP, &wire.base);
    buf_deinit(&members);
    return position;
}

/* A new segment opens with everything that the older ones would be needed for, entries aside. */
static void write_preamble(void *arg, struct wal *wal) {
    struct log_store *store = arg;
    (void)wal;
    struct buf scratch = store->scratch; /* in use by the record that caused the new segment */
    store->scratch = BUF_INIT;
    if (store->format.level > 0) write_format(store);
    if (store->node.node_id != 0 || store->node.instance_id != 0) write_node(store);
    for (size_t i = 0; i < store->group_count; i++)
        write_group(store, &store->groups[i]->state);
    buf_deinit(&store->scratch);
    store->scratch = scratch;
}

/* Valid until the next record is read; NULL: malformed. */
static const void *unpack(struct log_store *store, const ProtobufCMessageDescriptor *type,
                          struct slice payload) {
    arena_reset(&store->arena);
    return rpc_unpack(type, payload, &store->arena);
}

/* Likewise; the entry's payload stands behind it. */
static const LogEntry *unpack_entry(struct log_store *store, struct slice record,
                                    struct slice *payload) {
    arena_reset(&store->arena);
    return (const LogEntry *)rpc_unpack_head(&log_entry__descriptor, record, &store->arena,
                                             payload);
}

/* ---- replay ---------------------------------------------------------------------------------- */

static enum status replay_format(struct log_store *store, struct slice payload) {
    const LogFormat *wire = unpack(store, &log_format__descriptor, payload);
    if (wire == NULL || wire->feature_level < store->format.level) return STATUS_CORRUPT;
    store->format.level = store->format.previous_level = wire->feature_level;
    return STATUS_OK;
}

static enum status replay_node(struct log_store *store, struct slice payload) {
    if (node_state_decode(payload, &store->node) == STATUS_OK) {
        store->features.active_level = store->node.feature_level;
        return STATUS_OK;
    }
    const Format1NodeState *old = unpack(store, &format1_node_state__descriptor, payload);
    return old != NULL && old->hlc_bound != 0 ? STATUS_UNSUPPORTED : STATUS_CORRUPT;
}

/* The slices are borrowed from the record. */
static enum status decode_group(struct log_store *store, struct slice payload,
                                struct group_state *out) {
    const GroupState *wire = unpack(store, &group_state__descriptor, payload);
    if (wire == NULL || wire->standing > GROUP_ERASED) return STATUS_CORRUPT;
    if (wire->replica == 0) return STATUS_UNSUPPORTED;
    *out = (struct group_state){.group = wire->group,
                                .replica = wire->replica,
                                .standing = (enum group_standing)wire->standing,
                                .hard_state = {.term = wire->term, .vote = wire->vote},
                                .log_start_index = wire->log_start_index,
                                .log_start_term = wire->log_start_term,
                                .awaits_snapshot = wire->awaits_snapshot,
                                .snapshot_index = wire->snapshot_index,
                                .snapshot_term = wire->snapshot_term,
                                .purpose = rpc_slice(wire->purpose),
                                .parent = wire->parent,
                                .parent_index = wire->parent_index,
                                .erasure = rpc_slice(wire->erasure)};
    enum status status =
        raft_configuration_decode(rpc_slice(wire->configuration), &out->configuration);
    return status == STATUS_OK ? STATUS_OK : STATUS_CORRUPT;
}

static void replay_log_start(struct log_store *store, struct group_log *log,
                             const struct group_state *read) {
    struct group_state *state = &log->state;
    /* A snapshot's record makes the log empty even if older entries reach beyond it: they may
     * differ. */
    bool snapshot = read->snapshot_index > state->snapshot_index &&
                    read->snapshot_index == read->log_start_index;
    bool confirmed = log->start_is_guessed && read->log_start_index == state->log_start_index;
    if (snapshot) clear_entries(store, log);
    if (snapshot || confirmed) {
        state->log_start_index = read->log_start_index;
        state->log_start_term = read->log_start_term;
        log->start_is_guessed = false;
    } else if (read->log_start_index > state->log_start_index) {
        drop_entries(store, log, read->log_start_index, read->log_start_term);
        log->start_is_guessed = false;
    }
}

static enum status replay_group(struct log_store *store, struct slice payload) {
    struct group_state read;
    TRY(decode_group(store, payload, &read));
    struct group_log *log = find_group(store, read.group);
    if (log == NULL) log = add_group(store, read.group);
    struct group_state *state = &log->state;
    log->stated_index = read.log_start_index;
    log->stated_term = read.log_start_term;
    if (read.replica != state->replica || read.standing != GROUP_LIVE) {
        replace_state(store, log, &read);
        return STATUS_OK;
    }
    replay_log_start(store, log, &read);
    state->hard_state = read.hard_state;
    state->configuration = read.configuration;
    state->awaits_snapshot = read.awaits_snapshot;
    state->snapshot_index = read.snapshot_index;
    state->snapshot_term = read.snapshot_term;
    keep_purpose(log, read.purpose);
    return STATUS_OK;
}

static enum status replay_hard_state(struct log_store *store, struct slice payload) {
    const HardState *wire = unpack(store, &hard_state__descriptor, payload);
    struct group_log *log = wire == NULL ? NULL : find_group(store, wire->group);
    if (log == NULL) return STATUS_CORRUPT;
    log->state.hard_state = (struct raft_hard_state){.term = wire->term, .vote = wire->vote};
    return STATUS_OK;
}

/* The first segment kept may begin after entries that its preamble still counts: they are behind a
 * log start that a later record states. What is seen first may also be entries that were replaced
 * from further below: each entry replaces all from its index on, so a lower one moves the guess. */
static void replay_entry_at(struct log_store *store, struct group_log *log, const LogEntry *wire,
                            size_t payload_bytes, uint64_t position) {
    struct raft_entry entry = {
        .term = wire->term, .size_bytes = (uint32_t)payload_bytes, .type = (uint8_t)wire->type};
    bool below = wire->index <= log->state.log_start_index;
    if (below && !log->start_is_guessed) return;
    if (below || wire->index > last_index(log) + 1) {
        log->start_is_guessed = true;
        clear_entries(store, log);
        log->state.log_start_index = wire->index - 1;
        log->state.log_start_term = 0;
    }
    truncate_entries(store, log, wire->index);
    push_entry(store, log, entry, position);
}

static enum status replay_entry(struct log_store *store, struct slice record, uint64_t position) {
    struct slice payload;
    const LogEntry *wire = unpack_entry(store, record, &payload);
    struct group_log *log = wire == NULL ? NULL : find_group(store, wire->group);
    if (log == NULL || wire->index == 0 || wire->type > UINT8_MAX) return STATUS_CORRUPT;
    struct raft_configuration members;
    if (wire->type == RAFT_ENTRY_CONFIGURATION) TRY(log_change_decode(payload, &members, &payload));
    replay_entry_at(store, log, wire, payload.len, position);
    return STATUS_OK;
}

static enum status replay(void *arg, uint64_t position, uint8_t type, struct slice payload,
                          struct error *error) {
    struct log_store *store = arg;
    enum status status = STATUS_CORRUPT;
    switch (type) {
    case LOG_RECORD_FORMAT:
        status = replay_format(store, payload);
        TRY(feature_check_format(store->format.level, FEATURE_LEVEL_MAX, error));
        break;
    case LOG_RECORD_NODE:
        status = replay_node(store, payload);
        break;
    case LOG_RECORD_GROUP:
        status = replay_group(store, payload);
        break;
    case LOG_RECORD_HARD_STATE:
        status = replay_hard_state(store, payload);
        break;
    case LOG_RECORD_ENTRY:
        status = replay_entry(store, payload, position);
        break;
    default:
        break;
    }
    if (status == STATUS_OK) return STATUS_OK;
    if (status == STATUS_UNSUPPORTED)
        return error_set(
            error, status,
            "the data directory has format 1 (release 0.1): copy it to a new "
            "cluster with \"make migrate FROM=OLD_DIR DIR=NEW_DIR\"; see final/docs/upgrading.md");
    return error_set(error, status, "record of type %u at log position %" PRIu64 " is invalid",
                     type, position);
}

/* A guess that is left may have come down to a log start that was stated earlier: a new leader has
 * replaced all entries behind it. */
static enum status settle_guesses(struct log_store *store, struct error *error) {
    for (size_t i = 0; i < store->group_count; i++) {
        struct group_log *log = store->groups[i];
        if (!log->start_is_guessed) continue;
        if (log->state.log_start_index != log->stated_index)
            return error_set(error, STATUS_CORRUPT,
                             "group %" PRIu64 ": log entries before %" PRIu64 " are missing",
                             log->state.group, log->state.log_start_index + 1);
        log->state.log_start_term = log->stated_term;
        log->start_is_guessed = false;
    }
    return STATUS_OK;
}

/* ---- opening --------------------------------------------------------------------------------- */

/* Removing a segment must wait until the log start that allows it is durable. */
static void on_synced(void *arg, uint64_t synced) {
    struct log_store *store = arg;
    if (store->truncate_to != 0 && synced > store->truncate_after) {
        wal_truncate_before(store->wal, store->truncate_to);
        store->truncate_to = 0;
    }
    if (store->on_synced != NULL) store->on_synced(store->on_synced_arg, synced);
}

enum status log_store_open(struct env *env, const char *dir, uint64_t segment_bytes,
                           struct metrics *metrics, struct log_store **out, struct error *error) {
    struct log_store *store = MEM_NEW(struct log_store);
    store->env = env;
    arena_init(&store->arena, RECORD_MEMORY_BYTES);
    struct wal_options options = {
        .segment_bytes = (size_t)segment_bytes, .on_loop = true, .metrics = metrics};
    enum status status = wal_open(env, dir, &options, replay, store, &store->wal, error);
    if (status == STATUS_OK) status = settle_guesses(store, error);
    if (status != STATUS_OK) {
        log_store_close(store);
        return status;
    }
    for (size_t i = 0; i < store->group_count; i++)
        reserve_preamble(store, store->groups[i]);
    wal_set_segment_preamble(store->wal, write_preamble, store);
    wal_on_synced(store->wal, on_synced, store);
    *out = store;
    return STATUS_OK;
}

void log_store_close(struct log_store *store) {
    if (store == NULL) return;
    wal_close(store->wal);
    for (size_t i = 0; i < store->group_count; i++) {
        mem_free((void *)(uintptr_t)store->groups[i]->state.purpose.data);
        mem_free((void *)(uintptr_t)store->groups[i]->state.erasure.data);
        mem_free(store->groups[i]->entries);
        mem_free(store->groups[i]->positions);
        mem_free(store->groups[i]);
    }
    mem_free(store->groups);
    group_map_deinit(&store->by_id);
    buf_deinit(&store->scratch);
    arena_deinit(&store->arena);
    mem_free(store);
}

/* ---- reading --------------------------------------------------------------------------------- */

const struct node_state *log_store_node(const struct log_store *store) { return &store->node; }

const struct feature_gate *log_store_features(const struct log_store *store) {
    return &store->features;
}

uint32_t log_store_durable_format(const struct log_store *store) {
    const struct log_format *format = &store->format;
    return wal_synced(store->wal) > format->position ? format->level : format->previous_level;
}

size_t log_store_group_count(const struct log_store *store) { return store->group_count; }

uint64_t log_store_group_at(const struct log_store *store, size_t i) {
    return store->groups[i]->state.group;
}

const struct group_state *log_store_group(const struct log_store *store, uint64_t group) {
    const struct group_log *log = find_group(store, group);
    return log == NULL ? NULL : &log->state;
}

bool log_store_may_create(const struct log_store *store, uint64_t group, uint64_t replica) {
    const struct group_state *state = log_store_group(store, group);
    return !state || (state->standing == GROUP_ERASED && state->replica < replica);
}

const struct raft_entry *log_store_entries(const struct log_store *store, uint64_t group,
                                           size_t *count) {
    const struct group_log *log = find_group(store, group);
    *count = log == NULL ? 0 : log->count;
    return log == NULL ? NULL : log->entries;
}

enum status log_store_read(struct log_store *store, uint64_t group, uint64_t index, struct buf *out,
                           struct error *error) {
    const struct group_log *log = find_group(store, group);
    if (log == NULL || index <= log->state.log_start_index || index > last_index(log)) {
        return error_set(error, STATUS_NOT_FOUND, "group %" PRIu64 " has no entry %" PRIu64, group,
                         index);
    }
    uint64_t position = log->positions[index - log->state.log_start_index - 1];
    uint8_t type = 0;
    TRY(wal_read(store->wal, position, &type, &store->scratch, error));
    struct slice payload;
    const LogEntry *wire = unpack_entry(store, buf_slice(&store->scratch), &payload);
    if (type != LOG_RECORD_ENTRY || wire == NULL || wire->group != group || wire->index != index)
        return error_set(error, STATUS_CORRUPT,
                         "log position %" PRIu64 " should hold entry %" PRIu64, position, index);
    buf_append_slice(out, payload);
    return STATUS_OK;
}

enum status log_store_read_change(struct log_store *store, uint64_t group, uint64_t index,
                                  struct raft_configuration *out, struct error *error) {
    struct buf payload = BUF_INIT;
    struct slice rest;
    enum status status = log_store_read(store, group, index, &payload, error);
    if (status == STATUS_OK && log_change_decode(buf_slice(&payload), out, &rest) != STATUS_OK)
        status = error_set(error, STATUS_CORRUPT,
                           "group %" PRIu64 ": entry %" PRIu64 " names no members", group, index);
    buf_deinit(&payload);
    return status;
}

/* ---- writing --------------------------------------------------------------------------------- */

uint64_t log_store_set_node(struct log_store *store, const struct node_state *node) {
    log_store_raise_format(store, node->feature_level);
    store->features.active_level = node->feature_level;
    store->node = *node;
    return write_node(store);
}

void log_store_activate_level(struct log_store *store, uint32_t level) {
    struct node_state node = store->node;
    if (level <= node.feature_level) return;
    node.feature_level = level;
    log_store_set_node(store, &node);
}

void log_store_raise_format(struct log_store *store, uint32_t level) {
    if (level <= store->format.level) return;
    store->format.previous_level = log_store_durable_format(store);
    store->format.level = level;
    store->format.position = write_format(store);
}

uint64_t log_store_create_group(struct log_store *store, const struct group_state *state) {
    assert(state->replica > 0 && state->standing == GROUP_LIVE);
    assert(log_store_may_create(store, state->group, state->replica));
    struct group_log *log = find_group(store, state->group);
    if (log == NULL) log = add_group(store, state->group);
    replace_state(store, log, state);
    return write_group(store, &log->state);
}

uint64_t log_store_destroy_group(struct log_store *store, uint64_t group,
                                 const struct raft_configuration *members, struct slice erasure) {
    struct group_log *log = find_group(store, group);
    struct group_state tombstone = {.group = group,
                                    .replica = log->state.replica,
                                    .standing = GROUP_ERASING,
                                    .configuration = *members,
                                    .erasure = erasure};
    replace_state(store, log, &tombstone);
    return write_group(store, &log->state);
}

uint64_t log_store_note_erased(struct log_store *store, uint64_t group) {
    struct group_log *log = find_group(store, group);
    struct group_state tombstone = log->state;
    assert(tombstone.standing == GROUP_ERASING);
    tombstone.standing = GROUP_ERASED;
    tombstone.erasure = SLICE_EMPTY;
    replace_state(store, log, &tombstone);
    return write_group(store, &log->state);
}

uint64_t log_store_set_purpose(struct log_store *store, uint64_t group, struct slice purpose) {
    struct group_log *log = find_group(store, group);
    keep_purpose(log, purpose);
    return write_group(store, &log->state);
}

uint64_t log_store_set_hard_state(struct log_store *store, uint64_t group,
                                  struct raft_hard_state state) {
    struct group_log *log = find_group(store, group);
    log->state.hard_state = state;
    HardState wire = HARD_STATE__INIT;
    wire.group = group;
    wire.term = state.term;
    wire.vote = state.vote;
    return append_record(store, LOG_RECORD_HARD_STATE, &wire.base);
}

enum status log_store_append(struct log_store *store, uint64_t group, uint64_t index,
                             struct raft_entry entry, struct slice payload, uint64_t *position,
                             struct error *error) {
    struct group_log *log = find_group(store, group);
    assert(index > log->state.log_start_index && index <= last_index(log) + 1);
    LogEntry wire = LOG_ENTRY__INIT;
    wire.group = group;
    wire.index = index;
    wire.term = entry.term;
    wire.type = entry.type;
    buf_clear(&store->scratch);
    rpc_pack_head(&store->scratch, &wire.base);
    const struct slice parts[] = {buf_slice(&store->scratch), payload};
    TRY(wal_append_parts(store->wal, LOG_RECORD_ENTRY, parts, 2, position, error));
    truncate_entries(store, log, index);
    push_entry(store, log, entry, *position);
    return STATUS_OK;
}

uint64_t log_store_install_snapshot(struct log_store *store, uint64_t group, uint64_t index,
                                    uint64_t term, const struct raft_configuration *members) {
    struct group_log *log = find_group(store, group);
    clear_entries(store, log);
    log->state.configuration = *members;
    log->state.awaits_snapshot = false;
    log->state.log_start_index = index;
    log->state.log_start_term = term;
    log->state.snapshot_index = index;
    log->state.snapshot_term = term;
    return write_group(store, &log->state);
}

void log_store_compact(struct log_store *store, uint64_t group, uint64_t index, uint64_t term) {
    struct group_log *log = find_group(store, group);
    assert(index >= log->state.log_start_index && index <= last_index(log));
    if (index >= log->state.snapshot_index)
        log->state.snapshot_index = log->state.snapshot_term = 0;
    move_log_start(store, log, index, term);
    uint64_t position = write_group(store, &log->state);
    store->truncate_to = store->oldest ? store->oldest->positions[0] : position;
    store->truncate_after = position;
}

uint64_t log_store_last_before(const struct log_store *store, uint64_t group, uint64_t position) {
    const struct group_log *log = find_group(store, group);
    size_t low = 0, high = log->count; /* how many lie before it: between these two */
    while (low < high) {
        size_t middle = low + (high - low) / 2;
        if (log->positions[middle] < position)
            low = middle + 1;
        else
            high = middle;
    }
    return log->state.log_start_index + low;
}

/* ---- durability ------------------------------------------------------------------------------ */

enum status log_store_sync_blocking(struct log_store *store, struct error *error) {
    return wal_sync_blocking(store->wal, error);
}

void log_store_on_synced(struct log_store *store, void (*callback)(void *arg, uint64_t synced),
                         void *arg) {
    store->on_synced = callback;
    store->on_synced_arg = arg;
}

uint64_t log_store_synced(const struct log_store *store) { return wal_synced(store->wal); }

uint64_t log_store_end(const struct log_store *store) { return wal_end(store->wal); }

uint64_t log_store_sync_started_ns(const struct log_store *store) {
    return wal_sync_started_ns(store->wal);
}

uint64_t log_store_segment_start(const struct log_store *store, uint64_t position) {
    return wal_segment_start(store->wal, position);
}

enum status log_store_writable(const struct log_store *store) { return wal_writable(store->wal); }

enum status log_store_reserve_writable(const struct log_store *store, size_t size_bytes) {
    enum { MARGIN_BYTES = 1024 * 1024 }; /* for votes and no-ops, which are never refused */
    enum status status = wal_writable(store->wal);
    if (wal_segment_room(store->wal) > size_bytes + MARGIN_BYTES)
        return status == STATUS_NO_SPACE ? STATUS_OK : status;
    return size_bytes > MARGIN_BYTES ? STATUS_NO_SPACE : status; /* the next segment takes them */
}

uint64_t log_store_size_bytes(const struct log_store *store) {
    return wal_end(store->wal) - wal_start(store->wal);
}
