/* replica.c - the set of groups of a node: opening, proposals, reads, messages.
 *
 * Everything here only steps the core and marks the group as touched; what follows from it happens
 * at the end of the turn (replica_turn.c, replica_apply.c). */
#include "replica.h"

#include <assert.h>
#include <inttypes.h>

#include "mem.h"
#include "raft_wire.h"
#include "replica_internal.h"

enum {
    MIB = 1024 * 1024,
    FLUSH_LOG_BYTES_DEFAULT = 64 * MIB,
    KEEP_LOG_BYTES_DEFAULT = 256 * MIB,
    PROPOSAL_QUOTA_DEFAULT = 32 * MIB,
    SNAPSHOT_BYTES_PER_S_DEFAULT = 64 * MIB,
    WRITES_PER_TURN_DEFAULT = 1024,
    FEW_BYTES = 16
};
#define READING_SLICE_NS NS_PER_MS
#define REFUSAL_LOG_INTERVAL_NS (10 * NS_PER_S)

/* ---- stepping -------------------------------------------------------------------------------- */

void replica_touch(struct replica *replica) {
    if (replica->touched) return;
    replica->touched = true;
    replica->next_touched = replica->set->touched;
    replica->set->touched = replica;
}

enum status replica_step(struct replica *replica, struct raft_event *event,
                         const struct slice *payloads) {
    event->now_ns = env_now_ns(replica->set->env);
    event->vouched_ns = replica_vouched_ns(replica);
    enum status status = raft_step(replica->raft, event, &replica->update);
    replica_touch(replica);
    struct raft_range stored = raft_stored(replica->raft);
    bool append = event->type == RAFT_EVENT_MESSAGE && event->message->type == RAFT_MESSAGE_APPEND;
    uint64_t first = append ? event->message->first_index : stored.first;
    bool has_payloads =
        append || event->type == RAFT_EVENT_PROPOSE || event->type == RAFT_EVENT_CHANGE;
    for (uint64_t i = stored.first; i <= stored.last && status == STATUS_OK; i++) {
        /* What a leader stores by itself has none: its no-op, and the end of a joint consensus. */
        struct slice payload = has_payloads ? payloads[i - first] : SLICE_EMPTY;
        replica_keep_payload(replica, i, payload);
        replica_compression_note_stored(replica, payload);
    }
    /* Nothing more is applied, even if this turn does not come to the update. */
    if (replica->update.install.index != 0) replica->installing = true;
    return status;
}

static void on_timer(void *arg) {
    struct replica *replica = arg;
    if (replica_pace_defers_tick(replica)) return;
    struct raft_event tick = {.type = RAFT_EVENT_TICK};
    if (replica_step(replica, &tick, NULL) != STATUS_OK) assert(false);
}

struct slice replica_payload(struct replica *replica, uint64_t index, struct buf *scratch) {
    struct slice payload;
    if (payload_cache_get(&replica->cache, index, &payload))
        return replica_own_payload(replica, index, payload);
    struct error error;
    buf_clear(scratch);
    if (log_store_read(replica->set->options.log, replica->group, index, scratch, &error) !=
        STATUS_OK) {
        env_fatal(replica->set->env, "group %" PRIu64 ": %s", replica->group, error.message);
        return SLICE_EMPTY;
    }
    return replica_own_payload(replica, index, buf_slice(scratch));
}

/* ---- answers --------------------------------------------------------------------------------- */

static void give_answers(void *arg) {
    struct replica_set *set = arg;
    struct deferred_answer *answer = set->answers;
    set->answers = NULL;
    set->answers_tail = &set->answers;
    while (answer != NULL) {
        struct deferred_answer *next = answer->next;
        if (answer->proposal != NULL) answer->proposal->done(answer->proposal, answer->status, 0);
        if (answer->barrier != NULL) answer->barrier->done(answer->barrier, answer->status);
        mem_free(answer);
        answer = next;
    }
}

void replica_set_answer(struct replica_set *set, struct proposal *proposal,
                        struct read_barrier *barrier, enum status status) {
    struct deferred_answer *answer = MEM_NEW(struct deferred_answer);
    *answer = (struct deferred_answer){.proposal = proposal, .barrier = barrier, .status = status};
    *set->answers_tail = answer;
    set->answers_tail = &answer->next;
    env_post(set->env, &set->answer_task);
}

/* ---- the replicator's side ------------------------------------------------------------------- */

static struct replica *from_base(struct replicator *base) {
    return CONTAINER_OF(base, struct replica, base);
}

/* NO_SPACE, BUSY: an entry of this size may not enter the log. The leader refuses early, and keeps
 * some room for what makes more. A follower takes what its leader took, as long as it can. A few
 * bytes, such as a counter's new value, always fit into the engine's memory: the clock needs
 * them for reads to go on. */
static enum status has_room(struct replica_set *set, size_t bytes, bool reserve) {
    struct engine *engine = set->options.engine;
    if (bytes <= FEW_BYTES) return log_store_reserve_writable(set->options.log, bytes);
    TRY(reserve ? engine_reserve_writable(engine) : engine_writable(engine));
    return log_store_writable(set->options.log);
}

/* OK, or why the proposal may not enter now. */
static enum status admit(const struct replica *replica, const struct proposal *proposal) {
    if (!replica->leads) return STATUS_NOT_LEADER;
    if (replica->set->engine_full) return STATUS_NO_SPACE;
    uint64_t quota = replica->set->options.proposal_quota_bytes;
    uint64_t under_way = replica->set->proposal_bytes;
    if (under_way > 0 && under_way + proposal->payload.len > quota) return STATUS_BUSY;
    return has_room(replica->set, proposal->payload.len, proposal->makes_room);
}

static void propose(struct replicator *base, struct proposal *proposal) {
    struct replica *replica = from_base(base);
    enum status status = admit(replica, proposal);
    if (status == STATUS_OK) {
        struct buf compressed = BUF_INIT;
        struct slice payload = replica_compress(replica->set, proposal, &compressed);
        struct raft_entry entry = {.size_bytes = (uint32_t)payload.len, .type = RAFT_ENTRY_NORMAL};
        struct raft_event event = {.type = RAFT_EVENT_PROPOSE,
                                   .propose = {.entries = &entry, .count = 1}};
        if (proposal->members)
            event = (struct raft_event){
                .type = RAFT_EVENT_CHANGE,
                .change = {.wanted = proposal->members, .size_bytes = entry.size_bytes}};
        status = replica_step(replica, &event, &payload);
        buf_deinit(&compressed);
    }
    if (status != STATUS_OK) {
        proposal->refusal = status;
        replica_set_answer(replica->set, proposal, NULL, status);
        return;
    }
    proposal->index = raft_stored(replica->raft).first;
    proposal->term = replica->leads_term;
    proposal->next = NULL;
    *replica->proposals_tail = proposal;
    replica->proposals_tail = &proposal->next;
    replica->proposal_bytes += proposal->payload.len;
    replica->set->proposal_bytes += proposal->payload.len;
    counter_add(replica->set->proposals, 1);
}

static void read_barrier(struct replicator *base, struct read_barrier *barrier) {
    struct replica *replica = from_base(base);
    barrier->id = ++replica->next_read_id;
    replica->barrier_ns = env_now_ns(replica->set->env);
    replica->set->reading_end_ns = 0;
    struct raft_event event = {.type = RAFT_EVENT_READ, .read_id = barrier->id};
    enum status status = replica->leads ? STATUS_OK : STATUS_NOT_LEADER;
    if (status == STATUS_OK && replica->set->engine_full) status = STATUS_NO_SPACE;
    if (status == STATUS_OK) status = replica_step(replica, &event, NULL);
    if (status != STATUS_OK) {
        replica_set_answer(replica->set, NULL, barrier, status);
        return;
    }
    barrier->next = replica->barriers;
    replica->barriers = barrier;
}

/* Now and then a read takes a barrier although we have a lease. Once for each heartbeat: that tells
 * Raft that the group is in use. And when the reads of a turn have gone on for a slice: so a caller
 * who reads key after key does not hold the loop. */
static bool is_up_to_date(struct replicator *base) {
    const struct replica *replica = from_base(base);
    struct replica_set *set = replica->set;
    uint64_t now_ns = env_now_ns(set->env);
    if (!replica->leads || set->engine_full) return false;
    if (now_ns - replica->barrier_ns >= set->options.heartbeat_interval_ns) return false;
    if (set->reading_end_ns == 0) set->reading_end_ns = now_ns + READING_SLICE_NS;
    if (now_ns >= set->reading_end_ns) return false;
    return now_ns < raft_lease_end(replica->raft) &&
           raft_status(replica->raft).commit <= replica->applied;
}

static bool leads(struct replicator *base, uint64_t *leader) {
    struct replica *replica = from_base(base);
    if (leader != NULL) *leader = raft_status(replica->raft).leader;
    return replica->leads;
}

static uint64_t lease_end(struct replicator *base) {
    const struct replica *replica = from_base(base);
    return replica->leads ? raft_lease_end(replica->raft) : 0;
}

static bool hands_over(struct replicator *base) {
    return raft_status(from_base(base)->raft).heir != 0;
}

static bool is_readable(struct replicator *base) {
    const struct replica *replica = from_base(base);
    return replica_is_readable(replica) && replica->fate == REPLICA_MEMBER;
}

static uint64_t slack_ns(struct replicator *base) {
    return from_base(base)->set->extension.timeout_ms * NS_PER_MS;
}

static const struct replicator_ops replica_ops = {.propose = propose,
                                                  .read_barrier = read_barrier,
                                                  .is_up_to_date = is_up_to_date,
                                                  .leads = leads,
                                                  .lease_end = lease_end,
                                                  .hands_over = hands_over,
                                                  .is_readable = is_readable,
                                                  .slack_ns = slack_ns};

/* ---- messages -------------------------------------------------------------------------------- */

struct replica *replica_set_find(struct replica_set *set, uint64_t group) {
    return group_map_find(&set->by_group, group);
}

void replica_set_send(struct replica_set *set, uint64_t group, const struct raft_message *message) {
    buf_clear(&set->scratch);
    raft_wire_encode(group, message, NULL, NULL, &set->scratch);
    bool sent = set->options.transport->send(set->options.transport_arg, message->to,
                                             buf_slice(&set->scratch));
    counter_add(sent ? set->messages_out : set->messages_dropped, 1);
}

/* A new leader's empty entry brings none: with full disks, too, somebody must be able to lead, so
 * that reads are answered. */
static size_t largest_entry(const struct raft_message *message) {
    size_t bytes = 0;
    for (size_t i = 0; i < message->entry_count; i++)
        if (message->entries[i].size_bytes > bytes) bytes = message->entries[i].size_bytes;
    return bytes;
}

/* Nor can a new leader answer reads before the entries that it has inherited are committed. So a
 * follower with a full disk still takes those, if its log has the room. */
static bool takes_inherited_entries(const struct replica_set *set,
                                    const struct raft_message *message) {
    size_t bytes = 0;
    for (size_t i = 0; i < message->entry_count; i++) {
        const struct raft_entry *entry = &message->entries[i];
        if (entry->size_bytes > 0 && entry->term == message->term) return false;
        bytes += entry->size_bytes;
    }
    return message->first_index + message->entry_count - 1 > message->commit &&
           log_store_reserve_writable(set->options.log, bytes) == STATUS_OK;
}

/* Whether it fits in now: without room a follower must not accept entries, and once the log names a
 * snapshot there is no way back, so that it must be here. The leader will ask again. */
static bool can_take(struct replica *replica, const struct raft_message *message) {
    /* Of one for a later replica the core takes nothing but the news that this one is removed. */
    if (message->to_replica != 0 && message->to_replica != replica->id)
        return message->to_replica > replica->id;
    if (replica->awaits_snapshot && !replica_empty_may_hear(message)) return false;
    if (replica_stall_ignores(replica, message)) return false;
    if (replica_lag_refuses(replica, message)) return false;
    if (replica_links_ignores(replica, message)) return false;
    size_t bytes = largest_entry(message);
    if (bytes > 0 && has_room(replica->set, bytes, true) != STATUS_OK &&
        !takes_inherited_entries(replica->set, message))
        return false;
    if (message->type == RAFT_MESSAGE_TIMEOUT_NOW &&
        !replica_accepts_transfer(replica, message->from))
        return false;
    return message->type != RAFT_MESSAGE_SNAPSHOT ||
           message->log_index <= raft_status(replica->raft).commit ||
           (replica_snapshot_is_staged(replica, message->log_index) && !replica_needs_log(replica));
}

void replica_set_note_refusal(struct replica_set *set, const struct raft_message *message) {
    uint64_t now_ns = env_now_ns(set->env);
    counter_add(set->messages_dropped, 1);
    set->refusals++;
    if (now_ns < set->refusal_log_due_ns) return;
    log_warn(env_log(set->env), "replica",
             "protocol violation by a member from=%" PRIu64 " type=%s term=%" PRIu64
             " index=%" PRIu64 " refused=%" PRIu64,
             message->from, raft_message_name(message->type), message->term, message->log_index,
             set->refusals);
    set->refusals = 0;
    set->refusal_log_due_ns = now_ns + REFUSAL_LOG_INTERVAL_NS;
}

void replica_set_receive(struct replica_set *set, uint64_t from, struct slice bytes) {
    struct raft_wire_message wire;
    arena_reset(&set->arena);
    counter_add(set->messages_in, 1);
    if (raft_wire_decode(bytes, &set->arena, &wire) != STATUS_OK) {
        struct raft_message unreadable = {.type = RAFT_MESSAGE_COUNT, .from = from};
        replica_set_note_refusal(set, &unreadable);
        return;
    }
    if (wire.message.from == from && replica_set_hear_node(set, &wire)) return;
    struct replica *replica = replica_set_find(set, wire.group);
    bool in_order = wire.message.from == from && wire.message.to == set->options.node_id;
    if (in_order && (replica == NULL || wire.message.to_replica < replica->id))
        replica_answer_for_tombstone(set, &wire);
    if (in_order && replica == NULL) replica_meet_stranger(set, &wire);
    if (replica == NULL || !in_order || !can_take(replica, &wire.message)) {
        counter_add(set->messages_dropped, 1);
        return;
    }
    if (replica_hear_empty_member(replica, &wire.message)) return;
    struct raft_event event = {.type = RAFT_EVENT_MESSAGE, .message = &wire.message};
    if (!raft_credible(replica->raft, &wire.message) ||
        replica_step(replica, &event, wire.payloads) != STATUS_OK)
        replica_set_note_refusal(set, &wire.message);
}

void replica_set_peer_connected(struct replica_set *set, uint64_t node_id, bool connected) {
    if (connected) return;
    for (struct replica *replica = set->replicas; replica != NULL; replica = replica->next) {
        if (replica->asleep || raft_status(replica->raft).role != RAFT_LEADER) continue;
        struct raft_event event = {.type = RAFT_EVENT_UNREACHABLE, .node = node_id};
        if (replica_step(replica, &event, NULL) != STATUS_OK) assert(false);
    }
}

/* ---- the set --------------------------------------------------------------------------------- */

static void flush_timer_fired(void *arg) {
    struct replica_set *set = arg;
    replica_set_write_unborn(set);
    replica_set_look_for_garbage(set);
    replica_set_maybe_flush(set);
    replica_lag_check(set);
    replica_set_give_way(set);
    replica_set_repeat_farewells(set);
    env_timer_start(set->env, &set->flush_timer, env_next_period_ns(set->env, NS_PER_S));
}

/* Its turn has an end like any other, and the lists say what is left to do. */
static void next_turn(void *arg) { (void)arg; }

static void register_metrics(struct replica_set *set, struct metrics *metrics) {
    set->proposals =
        metrics_counter(metrics, "cairn_raft_proposals_total", "Entries proposed here.");
    set->applied_entries = metrics_counter(metrics, "cairn_raft_applied_total", "Entries applied.");
    set->messages_out =
        metrics_counter(metrics, "cairn_raft_messages_sent_total", "Raft messages sent.");
    set->messages_in =
        metrics_counter(metrics, "cairn_raft_messages_received_total", "Raft messages received.");
    set->messages_dropped = metrics_counter(metrics, "cairn_raft_messages_dropped_total",
                                            "Raft messages not sent, or refused on arrival.");
    set->snapshots_sent =
        metrics_counter(metrics, "cairn_raft_snapshots_sent_total", "Snapshots sent in full.");
    set->snapshots_installed =
        metrics_counter(metrics, "cairn_raft_snapshots_installed_total", "Snapshots installed.");
    set->leader_changes = metrics_counter(metrics, "cairn_raft_leader_changes_total",
                                          "Times this node began to lead a group.");
}

struct replica_set *replica_set_new(const struct replica_set_options *options) {
    struct replica_set *set = MEM_NEW(struct replica_set);
    set->options = *options;
    set->env = options->env;
    set->started_ns = env_now_ns(set->env);
    if (set->options.flush_log_bytes == 0) set->options.flush_log_bytes = FLUSH_LOG_BYTES_DEFAULT;
    if (set->options.keep_log_bytes == 0) set->options.keep_log_bytes = KEEP_LOG_BYTES_DEFAULT;
    if (set->options.writes_per_turn == 0) set->options.writes_per_turn = WRITES_PER_TURN_DEFAULT;
    if (set->options.proposal_quota_bytes == 0)
        set->options.proposal_quota_bytes = PROPOSAL_QUOTA_DEFAULT;
    if (set->options.snapshot_bytes_per_s == 0)
        set->options.snapshot_bytes_per_s = SNAPSHOT_BYTES_PER_S_DEFAULT;
    if (set->options.heartbeat_interval_ns == 0)
        set->options.heartbeat_interval_ns = RAFT_HEARTBEAT_INTERVAL_NS;
    if (set->options.election_timeout_ns == 0)
        set->options.election_timeout_ns = RAFT_ELECTION_TIMEOUT_NS;
    set->tickets_tail = &set->tickets;
    set->answers_tail = &set->answers;
    set->due_end = &set->due;
    arena_init(&set->arena, RAFT_WIRE_MEMORY_BYTES);
    set->batch = MEM_NEW(struct write_batch);
    write_batch_init(set->batch);
    write_batch_init(&set->unborn);
    register_metrics(set, options->metrics);
    set->answer_task = (struct env_task){.callback = give_answers, .arg = set};
    set->again_task = (struct env_task){.callback = next_turn, .arg = set};
    set->removal_task = (struct env_task){.callback = replica_set_tell_removed, .arg = set};
    set->raft_hook =
        (struct env_turn_hook){.callback = replica_turn_raft, .arg = set, .order = TURN_RAFT};
    set->apply_hook =
        (struct env_turn_hook){.callback = replica_turn_apply, .arg = set, .order = TURN_APPLY};
    env_turn_hook_add(set->env, &set->raft_hook);
    env_turn_hook_add(set->env, &set->apply_hook);
    env_timer_init(&set->flush_timer, flush_timer_fired, set);
    env_timer_start(set->env, &set->flush_timer, env_now_ns(set->env) + NS_PER_S);
    env_timer_init(&set->retry_timer, next_turn, set);
    env_timer_init(&set->install_timer, replica_snapshot_install_step, set);
    replica_watch_init(set);
    replica_stall_init(set);
    replica_lag_init(set);
    log_store_on_synced(options->log, replica_on_synced, set);
    set->flushed_log_end = log_store_end(options->log);
    replica_set_redo_erasures(set);
    replica_set_sweep_staged(set);
    return set;
}

static void forget_data(struct replica *replica) {
    for (size_t i = 0; i < replica->data_count; i++) {
        buf_deinit(&replica->data[i].start);
        buf_deinit(&replica->data[i].end);
    }
    mem_free(replica->data);
}

/* Room for so many spans. */
static void renew_data(struct replica *replica, size_t count) {
    forget_data(replica);
    replica->data_count = count;
    replica->data = mem_zalloc(count * sizeof(*replica->data));
}

static void keep_span(struct kept_span *kept, struct slice start, struct slice end) {
    buf_append_slice(&kept->start, start);
    buf_append_slice(&kept->end, end);
}

static void keep_data(struct replica *replica, const struct replica_options *options) {
    renew_data(replica, 1 + options->more_count);
    keep_span(&replica->data[0], options->data_start, options->data_end);
    for (size_t i = 0; i < options->more_count; i++)
        keep_span(&replica->data[i + 1], options->more_data[i].start, options->more_data[i].end);
}

void replica_set_data(struct replica *replica, const struct data_span *spans, size_t count) {
    replica_snapshot_begin_anew(replica);
    renew_data(replica, count);
    for (size_t i = 0; i < count; i++)
        keep_span(&replica->data[i], spans[i].start, spans[i].end);
}

void replica_delete_data(const struct replica *replica, struct write_batch *batch) {
    for (size_t i = 0; i < replica->data_count; i++)
        write_batch_delete_range(batch, buf_slice(&replica->data[i].start),
                                 buf_slice(&replica->data[i].end));
}

void replica_free(struct replica *replica) {
    replica_snapshot_deinit(replica);
    replica_watch_forget(replica);
    env_timer_stop(&replica->timer);
    raft_free(replica->raft);
    raft_update_deinit(&replica->update);
    payload_cache_deinit(&replica->cache);
    forget_data(replica);
    mem_free(replica);
}

void replica_set_free(struct replica_set *set) {
    if (set == NULL) return;
    log_store_on_synced(set->options.log, NULL, NULL);
    env_turn_hook_remove(set->env, &set->raft_hook);
    env_turn_hook_remove(set->env, &set->apply_hook);
    env_unpost(set->env, &set->answer_task);
    env_unpost(set->env, &set->again_task);
    env_unpost(set->env, &set->removal_task);
    env_timer_stop(&set->flush_timer);
    env_timer_stop(&set->retry_timer);
    env_timer_stop(&set->install_timer);
    replica_set_drop_demolitions(set);
    for (struct replica *replica = set->replicas, *next; replica != NULL; replica = next) {
        next = replica->next;
        replica_free(replica);
    }
    for (struct persist_ticket *ticket = set->tickets, *next; ticket != NULL; ticket = next) {
        next = ticket->next;
        mem_free(ticket);
    }
    for (struct deferred_answer *answer = set->answers, *next; answer != NULL; answer = next) {
        next = answer->next;
        mem_free(answer);
    }
    replica_set_drop_deliveries(set);
    replica_set_drop_farewells(set);
    replica_watch_deinit(set);
    replica_stall_deinit(set);
    replica_lag_deinit(set);
    engine_warming_free(set->ingestion.warming);
    mem_free(set->flush);
    mem_free(set->erased);
    write_batch_deinit(&set->unborn);
    write_batch_deinit(set->batch);
    mem_free(set->batch);
    arena_deinit(&set->arena);
    buf_deinit(&set->scratch);
    group_map_deinit(&set->by_group);
    mem_free(set);
}

/* ---- opening a group ------------------------------------------------------------------------- */

/* The engine must hold everything that the log no longer does, and nothing that the log does not
 * know. */
static enum status check_engine(const struct replica *replica, const struct group_state *state,
                                size_t entries, struct error *error) {
    uint64_t last = state->log_start_index + entries;
    if (replica->applied >= state->log_start_index && replica->applied <= last) return STATUS_OK;
    return error_set(error, STATUS_CORRUPT,
                     "group %" PRIu64 ": the engine is at entry %" PRIu64
                     ", but the log holds %" PRIu64 " to %" PRIu64,
                     replica->group, replica->applied, state->log_start_index + 1, last);
}

static enum status open_raft(struct replica *replica, struct error *error) {
    struct replica_set *set = replica->set;
    const struct group_state *state = log_store_group(set->options.log, replica->group);
    size_t entry_count;
    const struct raft_entry *entries =
        log_store_entries(set->options.log, replica->group, &entry_count);
    TRY(check_engine(replica, state, entry_count, error));
    struct prng prng;
    env_random(set->env, "raft", &prng);
    struct raft_options options = {
        .node_id = set->options.node_id,
        .replica_id = state->replica,
        .configuration = &state->configuration,
        .seed = prng_u64(&prng) + replica->group,
        .now_ns = env_now_ns(set->env),
        .heartbeat_interval_ns = set->options.heartbeat_interval_ns,
        .election_timeout_ns =
            set->options.election_timeout_ns - set->extension.timeout_ms * NS_PER_MS,
        .hard_state = state->hard_state,
        .log_start_index = state->log_start_index,
        .log_start_term = state->log_start_term,
        .entries = entries,
        .entry_count = entry_count,
        .applied_index = replica->applied,
        .leases = true,
        .sleep_after_ns = set->options.sleep_after_ns,
        .sleeps_early = !replica->wakes_first, /* the oracle uses its lease without telling Raft */
        .listener = set->options.listener,
        .listener_arg = set->options.listener_arg,
    };
    struct raft_change *changes;
    enum status status = replica_read_changes(replica, &changes, &options.change_count, error);
    options.changes = changes;
    if (status == STATUS_OK) status = raft_new(&options, &replica->raft, error);
    if (status == STATUS_OK) raft_extend_timeout(replica->raft, set->extension);
    mem_free(changes);
    return status;
}

enum status replica_open(struct replica_set *set, const struct replica_options *options,
                         struct replica **out, struct error *error) {
    const struct group_state *state = log_store_group(set->options.log, options->group);
    assert(state != NULL && state->standing == GROUP_LIVE);
    struct replica *replica = MEM_NEW(struct replica);
    replica->base.ops = &replica_ops;
    replica->set = set;
    replica->group = options->group;
    replica->id = state->replica;
    replica->awaits_snapshot = state->awaits_snapshot;
    replica->machine = options->machine;
    replica->machine_arg = options->machine_arg;
    replica->takes_snapshot = options->takes_snapshot;
    replica->takes_snapshot_arg = options->takes_snapshot_arg;
    replica->proposals_tail = &replica->proposals;
    replica->has_staged = true;
    replica->wakes_first = options->wakes_first;
    keep_data(replica, options);
    raft_update_init(&replica->update);
    payload_cache_init(&replica->cache, &set->cached_bytes);
    env_timer_init(&replica->timer, on_timer, replica);

    enum status status =
        replica_read_applied(replica, false, &replica->applied, &replica->applied_term, error);
    if (status == STATUS_OK && state->snapshot_index > replica->applied) {
        status =
            replica_snapshot_reinstall(replica, state->snapshot_index, state->snapshot_term, error);
    }
    if (status == STATUS_OK) status = open_raft(replica, error);
    if (status != STATUS_OK) {
        replica_free(replica);
        return status;
    }
    replica->commit = replica->collected = replica->applied;
    replica->collected_term = replica->applied_term;
    replica->next = set->replicas;
    set->replicas = replica;
    group_map_add(&set->by_group, replica->group, replica);
    replica_follow_members(replica);
    replica_watch_open(replica);
    replica_note_written(replica);
    replica_touch(replica);
    *out = replica;
    return STATUS_OK;
}

/* ---- looking --------------------------------------------------------------------------------- */

struct replicator *replica_replicator(struct replica *replica) {
    return &replica->base;
}

struct raft_status replica_raft_status(const struct replica *replica) {
    return raft_status(replica->raft);
}

size_t replica_progress(const struct replica *replica, struct raft_progress_view *out,
                        size_t capacity) {
    size_t count = raft_progress(replica->raft, out, capacity);
    /* A leader that was just elected or woken takes every follower for active, even a dead one. */
    bool watches = replica->set->options.sleep_after_ns > 0;
    for (size_t i = 0; watches && i < count && i < capacity; i++)
        out[i].active =
            (out[i].active || replica->asleep) && replica_set_hears(replica->set, out[i].node);
    return count;
}

bool replica_is_readable(const struct replica *replica) {
    return replica->applied > 0 && !replica->installing &&
           !replica_is_quarantined(replica, replica->set->options.node_id);
}

const struct raft *replica_raft(const struct replica *replica) { return replica->raft; }
