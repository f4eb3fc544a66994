/* test_replica_model.c - a follower of several groups, against a model of what it must have logged,
 * sent and applied. The test plays the leader, and decides when an iteration or a sync happens. */
#include <inttypes.h>
#include <string.h>

#include "codec.h"
#include "engine_impl.h"
#include "mem.h"
#include "property.h"
#include "raft_events.h"
#include "replica_bench.h"
#include "replica_internal.h"

enum {
    GROUPS = 3,
    OPERATIONS = 24,
    ENTRIES_MAX = 4096,
    TURN_ENTRIES = 1024,
    TURN_BYTES = 128 * 1024
};

struct group {
    struct replica *replica;
    uint64_t id, term, start, last, commit, durable, applied, flushed;
    uint64_t terms[ENTRIES_MAX]; /* of the entries from `start` on */
    bool was_truncated;
};

struct reply {
    uint64_t group, match_index;
};

static struct {
    struct replica_bench bench;
    struct group groups[GROUPS];
    size_t group_count;
    struct reply sent[4 * OPERATIONS];
    size_t sent_count;
    size_t turn_entries;
    bool turn_is_full;
} node;

static uint64_t term_at(const struct group *group, uint64_t index) {
    return group->terms[index - group->start];
}

static bool on_send(void *self, uint64_t to, struct slice bytes) {
    struct arena arena;
    struct raft_wire_message wire;
    (void)self, (void)to;
    arena_init(&arena, RAFT_WIRE_MEMORY_BYTES);
    assert_status(STATUS_OK, raft_wire_decode(bytes, &arena, &wire));
    record_raft_message(wire.group, &wire.message, false);
    if (node.sent_count < ARRAY_LEN(node.sent))
        node.sent[node.sent_count++] = (struct reply){wire.group, wire.message.match_index};
    arena_deinit(&arena);
    return true;
}

static enum status apply(void *self, const struct applied_entry *entry, struct write_batch *batch,
                         struct error *error) {
    struct group *group = self;
    (void)error;
    assert_holds(2, entry->index == group->applied + 1,
                 "entry %" PRIu64 " is applied after entry %" PRIu64, entry->index, group->applied);
    assert_holds(2, entry->index <= group->commit && entry->index <= group->durable,
                 "entry %" PRIu64 " is applied before it is %s", entry->index,
                 entry->index > group->commit ? "committed" : "durable in this node's log");
    assert_holds(0, ++node.turn_entries <= TURN_ENTRIES,
                 "an entry is added to a batch that is full: it has 1,024 entries");
    assert_holds(0, !node.turn_is_full,
                 "an entry is added to a batch that is full: it has more than 128 KiB");
    group->applied++;
    if (entry->payload.len > 0) write_batch_put(batch, SLICE_LITERAL("key"), entry->payload);
    node.turn_is_full = batch->bytes.len > TURN_BYTES;
    return STATUS_OK;
}

static void applied(void *self, uint64_t index) {
    const struct group *group = self;
    uint64_t applied_index_in_engine, applied_term_in_engine;
    event_log_local(1, "applies entries");
    node.turn_entries = node.turn_is_full = 0;
    assert_status(STATUS_OK, replica_read_applied(group->replica, false, &applied_index_in_engine,
                                                  &applied_term_in_engine, NULL));
    assert_model(2, index, applied_index_in_engine);
    assert_model(2, term_at(group, index), applied_term_in_engine);
}

static void on_leader(void *self, bool leads, uint64_t term) {
    (void)self, (void)leads, (void)term;
}

static const struct state_machine_ops machine = {
    .apply = apply, .applied = applied, .on_leader = on_leader};

/* A flush keeps no entry for followers. */
static void open_node(void) {
    static const struct raft_transport_ops transport = {.send = on_send};
    memset(&node, 0, sizeof(node));
    event_log_begin("node", 2, NULL);
    harness_memory_tmpdir();
    bench_open_faulty(&node.bench, (struct replica_set_options){.transport = &transport,
                                                                .flush_log_bytes = 16,
                                                                .writes_per_turn = ENTRIES_MAX});
    node.bench.is_forged = true;
}

/* Its log starts after entry `start`, which is applied. */
static struct group *add_group(uint64_t id, uint64_t start) {
    struct group *group = &node.groups[node.group_count++];
    struct group_state state = group_state_at_birth(id, 1, (uint64_t[]){1, 2, 3}, 3);
    struct write_batch batch;
    note("group %" PRIu64 " has applied and compacted the entries up to %" PRIu64, id, start);
    group->id = id;
    group->start = group->last = group->commit = state.log_start_index = start;
    group->durable = group->applied = group->flushed = start;
    group->term = state.hard_state.term = 1;
    group->terms[0] = state.log_start_term = start > 0;
    log_store_create_group(node.bench.log, &state);
    write_batch_init(&batch);
    replica_put_applied(id, start, group->terms[0], &batch);
    assert_status(STATUS_OK, engine_write(node.bench.engine, &batch, NULL));
    write_batch_deinit(&batch);
    group->replica = bench_group(&node.bench, id, 3, &machine, group);
    return group;
}

static void add_groups(void) {
    for (uint64_t id = 1, count = 1 + draw_below(GROUPS); id <= count; id++)
        add_group(id, draw_u64(0, UINT64_C(1) << 40));
}

static struct slice payload_of(uint64_t index, size_t size_bytes) {
    static uint8_t bytes[TURN_BYTES];
    memset(bytes, (uint8_t)index, size_bytes);
    return slice_of(bytes, size_bytes);
}

/* An APPEND with the next entry, or without one if `entry` is NULL. */
static void receive(struct group *group, const struct raft_entry *entry) {
    struct raft_message message = {.type = RAFT_MESSAGE_APPEND,
                                   .from = 2,
                                   .from_replica = 2,
                                   .to = 1,
                                   .term = group->term,
                                   .log_index = group->last,
                                   .log_term = term_at(group, group->last),
                                   .first_index = group->last + 1,
                                   .commit = group->commit,
                                   .entries = entry,
                                   .entry_count = entry != NULL};
    struct slice payload = payload_of(group->last + 1, entry ? entry->size_bytes : 0);
    struct buf bytes = BUF_INIT;
    raft_wire_encode(group->id, &message, entry, &payload, &bytes);
    record_raft_message(group->id, &message, false);
    replica_set_receive(node.bench.set, 2, buf_slice(&bytes));
    buf_deinit(&bytes);
    if (entry) group->terms[++group->last - group->start] = entry->term;
}

static void receive_entries(struct group *group, size_t count, uint32_t size_bytes) {
    struct raft_entry entry = {
        .term = group->term, .type = RAFT_ENTRY_NORMAL, .size_bytes = size_bytes};
    note("group %" PRIu64 " receives %zu entries of %u bytes after entry %" PRIu64
         ", in term %" PRIu64,
         group->id, count, size_bytes, group->last, group->term);
    if (count == 0) receive(group, NULL);
    for (size_t i = 0; i < count; i++)
        receive(group, &entry);
    replica_turn_raft(node.bench.set);
    record_replica(node.bench.set);
}

/* ---- what waits for a sync ------------------------------------------------------------------ */

struct completion {
    struct group *group;
    uint64_t position, last_index;
    size_t message_count;
};

static void report_sync(uint64_t synced) {
    note("replica_on_synced(set, %" PRIu64 ")", synced);
    node.sent_count = 0;
    event_log_local(1, "completes a sync");
    replica_on_synced(node.bench.set, synced);
    record_replica(node.bench.set);
}

/* Gives a completion the position and the number of messages that the lesson shows. */
static void expect_completion(struct persist_ticket *ticket, uint64_t position, size_t messages) {
    assert_holds(1, ticket != NULL, "persist wrote records, but returned 0");
    assert_in_range(messages, 0, ticket->message_count);
    ticket->position = position;
    ticket->message_count = messages;
}

RANDOM_TEST("durability", 1, the_completions_of_the_worked_trace_run_as_the_lesson_shows) {
    open_node();
    struct group *seven = add_group(7, 0), *nine = add_group(9, 3), *three = add_group(3, 7);
    struct replica_set *set = node.bench.set;
    receive_entries(seven, 1, 5); /* its acknowledgement stands in for the vote */
    expect_completion(set->tickets, 500, 1);
    receive_entries(nine, 2, 5);
    expect_completion(set->tickets->next, 600, 1);
    receive_entries(three, 1, 5);
    expect_completion(set->tickets->next->next, 680, 0);
    report_sync(500);
    assert_model(1, 0, node.sent_count);
    report_sync(680);
    assert_model(1, 2, node.sent_count);
    assert_model(1, 7, replica_raft_status(three->replica).persisted);
    report_sync(720);
    assert_model(1, 0, node.sent_count);
    assert_model(0, 8, replica_raft_status(three->replica).persisted);
    assert_null(set->tickets);
    bench_close(&node.bench);
}

/* persist has been given the last `count` entries, in one update. */
static void check_logged(const struct group *group, size_t count, uint32_t size_bytes) {
    struct log_store *log = node.bench.log;
    size_t entries_in_log;
    const struct raft_entry *entries = log_store_entries(log, group->id, &entries_in_log);
    assert_model(1, group->term, log_store_group(log, group->id)->hard_state.term);
    assert_model(1, group->last - group->start, entries_in_log);
    for (uint64_t index = group->last - count + 1; index <= group->last; index++) {
        struct buf logged_payload = BUF_INIT;
        assert_model(1, term_at(group, index), entries[index - group->start - 1].term);
        assert_status(STATUS_OK, log_store_read(log, group->id, index, &logged_payload, NULL));
        assert_slice_equal(payload_of(index, size_bytes), buf_slice(&logged_payload));
        buf_deinit(&logged_payload);
    }
}

/* One update: a new term, entries, both or neither. Returns whether it has made a completion. */
static bool draw_update(struct group *group, struct completion *out) {
    struct log_store *log = node.bench.log;
    struct persist_ticket **link = node.bench.set->tickets_tail;
    uint64_t end = log_store_end(log);
    size_t count = draw_below(4);
    uint32_t size_bytes = (uint32_t)draw_below(3);
    if (draw_chance(30)) {
        uint64_t replaced = count > 0 ? draw_u64(0, group->last - group->start) : 0;
        group->term++;
        group->last -= replaced;
        group->was_truncated |= replaced > 0;
    }
    bool writes = count > 0 || group->term != log_store_group(log, group->id)->hard_state.term;
    receive_entries(group, count, size_bytes);
    check_logged(group, count, size_bytes);
    assert_holds(0, writes || log_store_end(log) == end,
                 "persist wrote a record for an update without a new hard state or entries");
    assert_holds(1, !writes || *link != NULL, "persist wrote records, but returned 0");
    if (*link == NULL) return false;
    *out =
        (struct completion){group, (*link)->position, (*link)->last_index, (*link)->message_count};
    note("a completion waits at position %" PRIu64, out->position);
    assert_holds(1,
                 !writes ||
                     (out->position >= end && out->position < log_store_end(log) &&
                      log_store_last_before(log, group->id, out->position + 1) == group->last),
                 "persist returned %" PRIu64 ", which is not the position of its last record",
                 out->position);
    return true;
}

/* Returns how many of the completions have run. */
static size_t check_sync(const struct completion *pending, size_t count, uint64_t synced) {
    size_t ready = 0, messages = 0, waiting = 0;
    report_sync(synced);
    for (; ready < count && pending[ready].position < synced; ready++) {
        struct group *group = pending[ready].group;
        for (size_t i = 0; i < pending[ready].message_count; i++, messages++)
            assert_holds(1, messages < node.sent_count && node.sent[messages].group == group->id,
                         "message %zu of the completion at %" PRIu64 " was not sent, or not in "
                         "the order of the queue",
                         i + 1, pending[ready].position);
        if (pending[ready].last_index != 0) group->durable = pending[ready].last_index;
    }
    assert_holds(1, node.sent_count == messages,
                 "%zu messages were sent, but the completions below %" PRIu64 " hold %zu",
                 node.sent_count, synced, messages);
    struct persist_ticket **link = &node.bench.set->tickets;
    for (; *link != NULL; link = &(*link)->next)
        waiting++;
    assert_model(1, count - ready, waiting);
    assert_holds(0, link == node.bench.set->tickets_tail,
                 "tickets_tail does not point to the final link of the queue");
    for (const struct group *group = node.groups; group < node.groups + node.group_count; group++)
        if (!group->was_truncated || waiting == 0)
            assert_model(1, group->durable, replica_raft_status(group->replica).persisted);
    return ready;
}

PROPERTY_TEST("durability", 1, every_update_is_logged_and_completes_with_the_sync_that_covers_it,
              80) {
    struct completion pending[OPERATIONS];
    size_t first = 0, count = 0;
    open_node();
    add_groups();
    for (size_t i = 0; draw_more(i, OPERATIONS); i++) {
        count += draw_update(&node.groups[draw_below(node.group_count)], &pending[count]);
        if (first == count || !draw_chance(30)) continue;
        uint64_t position = pending[first + draw_below(count - first)].position;
        first += check_sync(pending + first, count - first, position + draw_below(2));
    }
    check_sync(pending + first, count - first, log_store_end(node.bench.log));
    bench_close(&node.bench);
}

/* ---- applying ------------------------------------------------------------------------------- */

/* A proposal or a read that waits for an entry. */
struct client {
    struct group *group;
    struct proposal proposal;
    struct read_barrier read;
    bool reads;
    uint64_t index;
    int completions;
};

static void complete(struct client *client, enum status status) {
    assert_status(STATUS_OK, status);
    assert_holds(0, client->index <= client->group->replica->applied,
                 "a client that waits for entry %" PRIu64 " is answered before it is applied",
                 client->index);
    client->completions++;
}

static void on_proposal(struct proposal *proposal, enum status status, uint64_t index) {
    assert_model(0, proposal->index, index);
    complete(proposal->arg, status);
}

static void on_read(struct read_barrier *read, enum status status) { complete(read->arg, status); }

static void add_client(struct client *client, struct group *group) {
    struct replica *replica = group->replica;
    uint64_t lowest = group->applied;
    *client = (struct client){.group = group, .reads = draw_bool()};
    for (struct proposal *each = replica->proposals; each && !client->reads; each = each->next)
        lowest = each->index;
    client->index = lowest + 1 + draw_below(3);
    note("a %s of group %" PRIu64 " waits for entry %" PRIu64, client->reads ? "read" : "proposal",
         group->id, client->index);
    if (client->reads) {
        client->read = (struct read_barrier){.done = on_read,
                                             .arg = client,
                                             .index = client->index,
                                             .next = replica->ready_barriers};
        replica->ready_barriers = &client->read;
        return;
    }
    client->proposal = (struct proposal){.payload = payload_of(0, draw_below(100)),
                                         .done = on_proposal,
                                         .arg = client,
                                         .index = client->index};
    *replica->proposals_tail = &client->proposal;
    replica->proposals_tail = &client->proposal.next;
    replica->proposal_bytes += client->proposal.payload.len;
    replica->set->proposal_bytes += client->proposal.payload.len;
}

static void check_clients(const struct client *clients, size_t count) {
    uint64_t bytes[GROUPS] = {0}, all_bytes = 0;
    for (const struct client *client = clients; client < clients + count; client++) {
        int expected = client->index <= client->group->applied;
        assert_holds(0, client->completions == expected,
                     "the entries up to %" PRIu64 " are applied, and the %s that waits for entry "
                     "%" PRIu64 " was completed %d times",
                     client->group->applied, client->reads ? "read" : "proposal", client->index,
                     client->completions);
        if (!expected) bytes[client->group - node.groups] += client->proposal.payload.len;
    }
    for (size_t g = 0; g < node.group_count; g++) {
        struct replica *replica = node.groups[g].replica;
        struct proposal **link = &replica->proposals;
        while (*link != NULL)
            link = &(*link)->next;
        assert_holds(0, link == replica->proposals_tail,
                     "proposals_tail does not point to the final link of the list");
        assert_model(0, bytes[g], replica->proposal_bytes);
        all_bytes += bytes[g];
    }
    assert_model(0, all_bytes, node.bench.set->proposal_bytes);
}

static void commit(struct group *group, uint64_t index) {
    note("group %" PRIu64 " learns that entry %" PRIu64 " is committed", group->id, index);
    group->commit = index;
    receive(group, NULL);
    replica_turn_raft(node.bench.set);
}

static void sync_log(void) {
    note("the log is synced");
    for (size_t g = 0; g < node.group_count; g++)
        node.groups[g].durable = node.groups[g].last;
    assert_status(STATUS_OK, log_store_sync_blocking(node.bench.log, NULL));
    replica_on_synced(node.bench.set, log_store_synced(node.bench.log));
    replica_turn_raft(node.bench.set);
}

static void apply_all(void) {
    note("the node applies what it can");
    for (const struct group *group = node.groups; group < node.groups + node.group_count; group++) {
        uint64_t allowed = group->commit < group->durable ? group->commit : group->durable;
        for (size_t turn = 0; turn < GROUPS * ENTRIES_MAX && group->applied < allowed; turn++)
            bench_turn_apply(&node.bench);
        assert_model(2, allowed, group->replica->applied);
    }
}

static bool flush_has_ended(void *set) { return ((struct replica_set *)set)->flush == NULL; }

static void check_log_start(const struct group *group) {
    const struct group_state *state = log_store_group(node.bench.log, group->id);
    assert_model(3, group->flushed, state->log_start_index);
    assert_model(3, term_at(group, group->flushed), state->log_start_term);
    assert_model(3, group->flushed + 1, replica_raft_status(group->replica).first_index);
}

RANDOM_TEST("applying", 3, the_worked_trace_of_one_group_ends_as_the_lesson_shows) {
    open_node();
    struct group *group = add_group(1, 0);
    receive_entries(group, 4, 5);
    commit(group, 4);
    sync_log();
    apply_all();
    replica_set_ask_for_flush(node.bench.set);
    group->flushed = 4;
    receive_entries(group, 2, 5);
    commit(group, 6);
    bench_turn_apply(&node.bench);
    assert_model(2, 4, group->replica->applied);
    sync_log();
    apply_all();
    bench_until(&node.bench, flush_has_ended, node.bench.set);
    check_log_start(group);
    sync_log();
    note("crash and restart");
    bench_crash(&node.bench);
    group->replica = bench_group(&node.bench, 1, 3, &machine, group);
    check_log_start(group);
    assert_model(2, 4, group->replica->applied);
    assert_model(0, 4, replica_raft_status(group->replica).commit);
    assert_model(0, 6, replica_raft_status(group->replica).persisted);
    bench_close(&node.bench);
}

/* The engine's files hold what the model says. The key ends with the group's ID. */
static enum status read_flushed(struct engine *engine, struct slice key, struct buf *out,
                                struct error *error) {
    const struct group *group = &node.groups[key.data[key.len - 1] - 1];
    (void)engine, (void)error;
    put_u64le(out, group->flushed);
    put_u64le(out, term_at(group, group->flushed));
    return STATUS_OK;
}

static void flush(struct group *group) {
    sync_log();
    apply_all();
    bench_until(&node.bench, flush_has_ended, node.bench.set);
    group->flushed += draw_u64(0, group->applied - group->flushed);
    note("the engine flushes group %" PRIu64 " up to entry %" PRIu64, group->id, group->flushed);
    replica_set_ask_for_flush(node.bench.set);
    bench_until(&node.bench, flush_has_ended, node.bench.set);
    for (size_t g = 0; g < node.group_count; g++)
        check_log_start(&node.groups[g]);
}

static void draw_entries(struct group *group) {
    static const uint32_t sizes[] = {1, 0, 1, 5, TURN_BYTES / 2, TURN_BYTES};
    group->term += draw_below(2);
    if (draw_chance(5) && group->last - group->start < ENTRIES_MAX / 2)
        receive_entries(group, draw_u64(TURN_ENTRIES / 2, TURN_ENTRIES + 1), 0);
    else
        receive_entries(group, 1 + draw_below(3), draw_from(sizes));
    commit(group, group->last - draw_u64(0, group->last - group->commit));
}

PROPERTY_TEST("applying", 2, exactly_the_allowed_entries_are_applied_and_compacted, 50) {
    static struct engine_ops engine_ops;
    struct client clients[OPERATIONS];
    size_t client_count = 0;
    open_node();
    add_groups();
    engine_ops = *node.bench.engine->ops;
    engine_ops.persisted_get = read_flushed;
    node.bench.engine->ops = &engine_ops;
    for (size_t i = 0; draw_more(i, OPERATIONS); i++) {
        struct group *group = &node.groups[draw_below(node.group_count)];
        size_t choice = draw_below(12);
        if (choice < 4)
            draw_entries(group);
        else if (choice < 8)
            add_client(&clients[client_count++], group);
        else if (choice < 10)
            sync_log();
        else if (choice < 11)
            apply_all();
        else
            flush(group);
        check_clients(clients, client_count);
    }
    flush(&node.groups[0]);
    check_clients(clients, client_count);
    bench_close(&node.bench);
}
