/* replica_snapshot.c - a group's whole data to a follower that the log no longer reaches.
 *
 * Sender: walks an engine snapshot, one chunk under way per follower (replica_chunks.c). Receiver:
 * appends chunks to a staging file (replica_staging.c), each once, however often it comes; when the
 * last one is synced, the core is told. Installer: once the log says that the staged snapshot is
 * the state, its records go into the engine, one a turn; a crash in between repeats it from the
 * file.
 *
 * Staging file: records {length u32, checksum u64, write batch}, closed by a record of length 0.
 * The first begins by deleting the snapshot's spans, which may be wider than the group's here. It
 * has the first pairs, too: so the engine is never without those that say what the group is. */
#include <assert.h>
#include <inttypes.h>

#include "codec.h"
#include "mem.h"
#include "raft_message.pb-c.h"
#include "replica_internal.h"
#include "rpc.h"

enum {
    CHUNK_BYTES = 512 * 1024,
    RECORD_HEADER_BYTES = 12,
    SENDERS_MAX = 8, /* of all groups of a node: each costs the receiver's loop */
    INSTALLS_A_FLUSH = 16,
    RECORD_MAX_BYTES = 128 * 1024 * 1024,
    REINSTALL_TRIES = 100000 /* while the engine is busy with what it was given before */
};

#define FULL_PAUSE_NS (2 * NS_PER_S)

/* ---- sending --------------------------------------------------------------------------------- */

static void sender_free(struct snapshot_sender *sender) {
    for (struct snapshot_sender **at = &sender->replica->senders; *at != NULL; at = &(*at)->next) {
        if (*at != sender) continue;
        *at = sender->next;
        break;
    }
    sender->replica->set->snapshots_out--;
    env_timer_stop(&sender->pause);
    if (sender->delivery != NULL) replica_cancel_chunk(sender->delivery);
    engine_snapshot_release(sender->replica->set->options.engine, sender->snapshot);
    buf_deinit(&sender->resume_key);
    mem_free(sender);
}

/* The next pairs of the span into `batch`; true if these were the last. */
static bool fill_chunk(struct snapshot_sender *sender, struct write_batch *batch) {
    struct replica *replica = sender->replica;
    struct engine_iterator_options bounds = {.lower = buf_slice(&sender->resume_key),
                                             .upper = buf_slice(&sender->span->end),
                                             .snapshot = sender->snapshot};
    struct engine_iterator *it = engine_iterator_new(replica->set->options.engine, &bounds);
    bool more = engine_iterator_seek_first(it);
    while (more && batch->bytes.len < CHUNK_BYTES) {
        write_batch_put(batch, engine_iterator_key(it), engine_iterator_value(it));
        more = engine_iterator_next(it);
    }
    struct error error;
    if (more) {
        buf_clear(&sender->resume_key);
        buf_append_slice(&sender->resume_key, engine_iterator_key(it));
    } else if (engine_iterator_status(it, &error) != STATUS_OK) {
        env_fatal(replica->set->env, "the engine failed: %s", error.message);
    }
    engine_iterator_free(it);
    return !more;
}

static void begin_span(struct snapshot_sender *sender, const struct kept_span *span) {
    sender->span = span;
    buf_clear(&sender->resume_key);
    buf_append_slice(&sender->resume_key, buf_slice(&span->start));
}

/* The same, from one span to the next. */
static bool fill_from_all_spans(struct snapshot_sender *sender, struct write_batch *batch) {
    const struct replica *replica = sender->replica;
    while (fill_chunk(sender, batch)) {
        if (sender->span == &replica->data[replica->data_count - 1]) return true;
        begin_span(sender, sender->span + 1);
    }
    return false;
}

static void chunk_done(void *arg, enum status status);

/* The first one is small: the follower may have no use for the snapshot yet. */
static void send_next_chunk(struct snapshot_sender *sender) {
    struct replica *replica = sender->replica;
    struct write_batch batch, spans;
    struct buf members = BUF_INIT, bytes = BUF_INIT;
    SnapshotChunk wire = SNAPSHOT_CHUNK__INIT;
    write_batch_init(&batch);
    write_batch_init(&spans);
    if (sender->sequence == 1) replica_delete_data(replica, &batch);
    if (sender->sequence > 0) {
        sender->last_sent = fill_from_all_spans(sender, &batch);
    } else {
        raft_configuration_encode(raft_configuration_at(replica->raft, sender->index), &members);
        wire.configuration = rpc_bytes(buf_slice(&members));
        replica_delete_data(replica, &spans);
        wire.spans = rpc_bytes(write_batch_encoded(&spans));
        wire.purpose =
            rpc_bytes(log_store_group(replica->set->options.log, replica->group)->purpose);
    }
    wire.group = replica->group;
    wire.term = sender->term;
    wire.from = replica->set->options.node_id;
    wire.from_replica = replica->id;
    wire.to_replica = sender->to_replica;
    wire.transfer = sender->transfer;
    wire.index = sender->index;
    wire.index_term = sender->index_term;
    wire.sequence = sender->sequence++;
    wire.pairs = rpc_bytes(write_batch_encoded(&batch));
    wire.last = sender->last_sent;
    rpc_pack(&bytes, &wire.base);
    sender->delivery =
        replica_deliver_chunk(replica->set, sender->to, &bytes,
                              wire.sequence > 0 ? CHUNK_INSIST : CHUNK_ONCE, chunk_done, sender);
    buf_deinit(&members);
    write_batch_deinit(&spans);
    write_batch_deinit(&batch);
}

static void end_sending(struct snapshot_sender *sender, bool ok) {
    struct replica *replica = sender->replica;
    struct raft_event event = {.type = RAFT_EVENT_SNAPSHOT_SENT,
                               .node = sender->to,
                               .replica = sender->to_replica,
                               .index = sender->index,
                               .term = sender->index_term,
                               .ok = ok};
    sender_free(sender);
    if (ok) counter_add(replica->set->snapshots_sent, 1);
    if (replica_step(replica, &event, NULL) != STATUS_OK) assert(false);
}

static void pause_is_over(void *arg) { end_sending(arg, false); }

/* The core asks for the next try as soon as it hears of a failure. */
static void chunk_done(void *arg, enum status status) {
    struct snapshot_sender *sender = arg;
    const struct replica *replica = sender->replica;
    struct env *env = replica->set->env;
    sender->delivery = NULL;
    if (status == STATUS_OK && !sender->last_sent) {
        if (sender->sequence == 1)
            log_info(env_log(env), "replica",
                     "sending snapshot group=%" PRIu64 " to=%" PRIu64 " index=%" PRIu64,
                     replica->group, sender->to, sender->index);
        send_next_chunk(sender);
        return;
    }
    if (status == STATUS_BUSY)
        log_debug(env_log(env), "replica", "no snapshot now group=%" PRIu64 " to=%" PRIu64,
                  replica->group, sender->to);
    else if (status == STATUS_NOT_LEADER || status == STATUS_NOT_FOUND)
        log_info(env_log(env), "replica", "snapshot aborted group=%" PRIu64 " to=%" PRIu64 ": %s",
                 replica->group, sender->to,
                 status == STATUS_NOT_LEADER ? "there has been an election meanwhile"
                                             : "that node has restarted, or lost the replica");
    else if (status != STATUS_OK)
        log_warn(env_log(env), "replica",
                 "snapshot not sent group=%" PRIu64 " to=%" PRIu64 " status=%s", replica->group,
                 sender->to, status_name(status));
    if (status == STATUS_NO_SPACE)
        env_timer_start(env, &sender->pause, env_deadline_ns(env, FULL_PAUSE_NS));
    else
        end_sending(sender, status == STATUS_OK);
}

/* The replica on that node, if a snapshot of what is applied would name it as a member; else 0. */
static uint64_t recipient_on(const struct replica *replica, uint64_t node) {
    const struct raft_member *now = raft_configuration_find(replica_configuration(replica), node);
    const struct raft_member *then =
        raft_configuration_find(replica_applied_configuration(replica), node);
    return now && then && now->replica == then->replica ? now->replica : 0;
}

void replica_snapshot_send(struct replica *replica, uint64_t to) {
    for (struct snapshot_sender *each = replica->senders; each != NULL; each = each->next) {
        if (each->to == to) return;
    }
    uint64_t recipient = recipient_on(replica, to);
    bool is_ahead_of_engine = replica->wakes_first && replica->set->batch_pending;
    if (recipient == 0 || replica->fate == REPLICA_DOOMED || is_ahead_of_engine ||
        replica_is_quarantined(replica, replica->set->options.node_id) ||
        replica->set->snapshots_out == SENDERS_MAX) { /* the core asks again after a heartbeat */
        struct raft_event event = {.type = RAFT_EVENT_SNAPSHOT_SENT, .node = to};
        if (replica_step(replica, &event, NULL) != STATUS_OK) assert(false);
        return;
    }
    replica->set->snapshots_out++;
    if (replica->senders == NULL) replica->sent_index = replica->applied;
    struct snapshot_sender *sender = MEM_NEW(struct snapshot_sender);
    env_timer_init(&sender->pause, pause_is_over, sender);
    sender->replica = replica;
    sender->to = to;
    sender->to_replica = recipient;
    sender->transfer = ++replica->set->transfers;
    sender->term = raft_status(replica->raft).term;
    sender->index = replica->applied;
    sender->index_term = replica->applied_term;
    sender->snapshot = engine_snapshot_new(replica->set->options.engine);
    begin_span(sender, &replica->data[0]);
    sender->next = replica->senders;
    replica->senders = sender;
    send_next_chunk(sender);
}

void replica_snapshot_abandon_sends(struct replica *replica) {
    while (replica->senders != NULL)
        sender_free(replica->senders);
}

void replica_snapshot_abandon_removed(struct replica *replica) {
    for (struct snapshot_sender *each = replica->senders, *next; each != NULL; each = next) {
        next = each->next;
        if (recipient_on(replica, each->to) != each->to_replica) end_sending(each, false);
    }
}

void replica_snapshot_begin_anew(struct replica *replica) {
    while (replica->senders != NULL)
        end_sending(replica->senders, false);
}

/* ---- receiving ------------------------------------------------------------------------------- */

/* What the core will be told when all chunks are here, with the last one's sender and term. */
static struct raft_message announcement_of(const struct replica *replica,
                                           const SnapshotChunk *chunk) {
    return (struct raft_message){.type = RAFT_MESSAGE_SNAPSHOT,
                                 .from = chunk->from,
                                 .to = replica->set->options.node_id,
                                 .from_replica = chunk->from_replica,
                                 .to_replica = replica->id,
                                 .term = chunk->term,
                                 .log_index = chunk->index,
                                 .log_term = chunk->index_term};
}

static enum status receiver_start(struct replica *replica, const SnapshotChunk *chunk,
                                  const struct raft_configuration *members, struct error *error) {
    struct snapshot_receiver *receiver = &replica->receiver;
    struct env *env = replica->set->env;
    replica_staging_abandon(replica);
    if (engine_reserve_writable(replica->set->options.engine) != STATUS_OK)
        return error_set(error, STATUS_NO_SPACE, "no room on the disk for a snapshot");
    replica->has_staged = true;
    TRY(env_dir_create(env, replica->set->options.snapshot_dir, error));
    replica_staged_path(replica, chunk->index, "part", receiver->path);
    TRY(env_file_open(env, receiver->path, FILE_READ_WRITE, &receiver->file, error));
    enum status status = file_truncate(receiver->file, 0, error);
    if (status != STATUS_OK) {
        replica_staging_close(replica);
        return status;
    }
    mem_free(receiver->members);
    receiver->members = mem_dup(members, sizeof(*members));
    receiver->announcement = announcement_of(replica, chunk);
    receiver->transfer = chunk->transfer;
    receiver->offset = receiver->synced_offset = 0;
    return STATUS_OK;
}

static enum status write_record(struct snapshot_receiver *receiver, struct slice batch,
                                struct error *error) {
    struct buf record = BUF_INIT;
    put_u32le(&record, (uint32_t)batch.len);
    put_u64le(&record, checksum64(batch, receiver->offset));
    buf_append_slice(&record, batch);
    enum status status = file_write_at(receiver->file, receiver->offset, buf_slice(&record), error);
    receiver->offset += record.len;
    buf_deinit(&record);
    return status;
}

/* Everything has arrived: the file gets its name, and the core decides whether it still wants the
 * snapshot. */
static enum status receiver_finish(struct replica *replica, struct error *error) {
    struct snapshot_receiver *receiver = &replica->receiver;
    struct env *env = replica->set->env;
    char path[STAGED_PATH_MAX];
    TRY(write_record(receiver, SLICE_EMPTY, error));
    TRY(file_sync(receiver->file, error));
    replica_staging_close(replica);
    replica_staged_path(replica, receiver->announcement.log_index, "snapshot", path);
    TRY(env_file_rename(env, receiver->path, path, error));
    TRY(env_dir_sync(env, replica->set->options.snapshot_dir, error));
    struct raft_event event = {.type = RAFT_EVENT_MESSAGE, .message = &receiver->announcement};
    return replica_step(replica, &event, NULL);
}

static bool is_of_transfer(const struct snapshot_receiver *receiver, const SnapshotChunk *chunk) {
    return chunk->transfer == receiver->transfer &&
           chunk->index == receiver->announcement.log_index &&
           chunk->from == receiver->announcement.from && chunk->term == receiver->announcement.term;
}

/* OK, or why the replica has no use for this snapshot now. */
static enum status check_offer(struct replica *replica, const SnapshotChunk *chunk,
                               struct error *error) {
    const struct raft_message announcement = announcement_of(replica, chunk);
    if (!raft_credible(replica->raft, &announcement)) {
        replica_set_note_refusal(replica->set, &announcement);
        return error_set(error, STATUS_INVALID,
                         "no snapshot has term %" PRIu64 " and ends at %" PRIu64, chunk->term,
                         chunk->index);
    }
    if (chunk->term < raft_status(replica->raft).term) {
        return error_set(error, STATUS_NOT_LEADER,
                         "snapshot from a stale leader (term %" PRIu64 ")", chunk->term);
    }
    /* receiver_finish would block the loop. After NO_SPACE the leader pauses before it begins
     * again; after UNAVAILABLE it repeats the chunk for a while. */
    if (replica_set_sync_is_overdue(replica->set)) {
        return error_set(error, chunk->sequence == 0 ? STATUS_NO_SPACE : STATUS_UNAVAILABLE,
                         "the disk is stalled");
    }
    if (replica->installing) {
        return error_set(error, STATUS_BUSY, "another snapshot is being installed");
    }
    if (replica_needs_log(replica)) {
        return error_set(error, STATUS_BUSY, "the log is needed until the engine is flushed");
    }
    return STATUS_OK;
}

static enum status receive(struct replica *replica, const SnapshotChunk *chunk,
                           const struct raft_configuration *members, struct error *error) {
    struct snapshot_receiver *receiver = &replica->receiver;
    if (is_of_transfer(receiver, chunk) && chunk->sequence < receiver->next_sequence)
        return STATUS_OK; /* our answer was lost */
    TRY(check_offer(replica, chunk, error));
    if (chunk->sequence == 0) TRY(receiver_start(replica, chunk, members, error));
    if (receiver->file == NULL || !is_of_transfer(receiver, chunk))
        return error_set(error, STATUS_NOT_FOUND, "the first chunk of this snapshot is missing");
    if (chunk->sequence != receiver->next_sequence)
        return error_set(error, STATUS_INVALID, "snapshot chunk %" PRIu64 " out of order",
                         chunk->sequence);
    if (chunk->last && !replica_staging_is_settled(replica))
        return error_set(error, STATUS_BUSY, "the snapshot's file is being synced");
    struct slice pairs = rpc_slice(chunk->pairs);
    TRY(write_batch_validate(pairs, NULL, error));
    enum status status = pairs.len > 0 ? write_record(receiver, pairs, error) : STATUS_OK;
    if (status == STATUS_OK && chunk->last) status = receiver_finish(replica, error);
    if (status == STATUS_OK)
        receiver->next_sequence++;
    else
        replica_staging_abandon(replica);
    return status;
}

/* The replica that the chunk is for; a first chunk may make it. */
static enum status find_recipient(struct replica_set *set, const SnapshotChunk *chunk,
                                  const struct raft_configuration *members, struct replica **out,
                                  struct error *error) {
    struct group_state state = {.group = chunk->group,
                                .replica = chunk->to_replica,
                                .configuration = *members,
                                .awaits_snapshot = true,
                                .purpose = rpc_slice(chunk->purpose)};
    if (replica_set_find(set, chunk->group) == NULL)
        TRY(replica_admit_stranger(set, &state, error));
    *out = replica_set_find(set, chunk->group);
    if ((*out)->id == chunk->to_replica && (*out)->fate == REPLICA_MEMBER) return STATUS_OK;
    return error_set(error, (*out)->id < chunk->to_replica ? STATUS_BUSY : STATUS_NOT_FOUND,
                     "replica %" PRIu64 " of group %" PRIu64 " is not a member here",
                     chunk->to_replica, chunk->group);
}

enum status replica_set_receive_chunk(struct replica_set *set, uint64_t from, struct slice bytes,
                                      uint64_t *next_sequence, struct error *error) {
    struct raft_configuration members;
    struct replica *replica;
    arena_reset(&set->arena);
    const SnapshotChunk *chunk =
        (const SnapshotChunk *)rpc_unpack(&snapshot_chunk__descriptor, bytes, &set->arena);
    if (chunk == NULL ||
        raft_configuration_decode(rpc_slice(chunk->configuration), &members) != STATUS_OK ||
        (chunk->sequence == 0) != (members.count > 0))
        return error_set(error, STATUS_INVALID, "malformed snapshot chunk");
    if (chunk->from != from || from == 0)
        return error_set(error, STATUS_INVALID, "only the leader may send a snapshot");
    *next_sequence = 0;
    TRY(find_recipient(set, chunk, &members, &replica, error));
    if (chunk->index == 0) return STATUS_OK; /* only an introduction */
    TRY(replica_check_keys(replica, rpc_slice(chunk->purpose), rpc_slice(chunk->spans), error));
    enum status status = receive(replica, chunk, &members, error);
    *next_sequence = replica->receiver.next_sequence;
    return status;
}

/* ---- installing ------------------------------------------------------------------------------ */

/* Reads the record at the installer's offset. An empty batch is the end. */
static enum status read_record(struct snapshot_installer *installer, struct buf *batch,
                               struct error *error) {
    uint8_t header[RECORD_HEADER_BYTES];
    size_t got = 0;
    TRY(file_read_at(installer->file, installer->offset, header, sizeof header, &got, error));
    uint32_t len = got == sizeof header ? load_u32le(header) : UINT32_MAX;
    bool intact = len <= RECORD_MAX_BYTES;
    buf_clear(batch);
    if (intact) {
        uint8_t *data = buf_extend(batch, len);
        TRY(file_read_at(installer->file, installer->offset + sizeof header, data, len, &got,
                         error));
        intact =
            got == len && checksum64(buf_slice(batch), installer->offset) == load_u64le(header + 4);
    }
    if (!intact) {
        return error_set(error, STATUS_CORRUPT, "staged snapshot %s is damaged at offset %" PRIu64,
                         file_path(installer->file), installer->offset);
    }
    installer->offset += sizeof header + len;
    return STATUS_OK;
}

/* Only the last one to arrive counts: of no other do we know the members. */
bool replica_snapshot_is_staged(const struct replica *replica, uint64_t index) {
    const struct snapshot_receiver *receiver = &replica->receiver;
    return receiver->file == NULL && receiver->next_sequence > 0 &&
           receiver->announcement.log_index == index;
}

static enum status installer_open(struct replica *replica, uint64_t index, uint64_t term,
                                  struct error *error) {
    char path[STAGED_PATH_MAX];
    replica_staged_path(replica, index, "snapshot", path);
    replica->installer = (struct snapshot_installer){.index = index, .term = term};
    replica->installing = true;
    return env_file_open(replica->set->env, path, FILE_READ, &replica->installer.file, error);
}

/* While records go in, the applied index is 0: a crash finds the engine older than the snapshot. */
static void begin_replacing(struct replica *replica, struct write_batch *batch) {
    replica_write_applied(replica, 0, 0, batch);
    for (size_t i = 0; i < replica->data_count; i++)
        write_batch_delete_range(batch, buf_slice(&replica->data[i].start),
                                 buf_slice(&replica->data[i].end));
}

/* One record of the file into the engine. `done` is set after the last. BUSY: call again later. */
static enum status install_record(struct replica *replica, bool *done, struct error *error) {
    struct snapshot_installer *installer = &replica->installer;
    uint64_t offset = installer->offset;
    struct buf record = BUF_INIT;
    struct write_batch batch;
    write_batch_init(&batch);
    if (offset == 0) begin_replacing(replica, &batch);
    enum status status = read_record(installer, &record, error);
    *done = status == STATUS_OK && record.len == 0;
    if (*done) replica_write_applied(replica, installer->index, installer->term, &batch);
    if (status == STATUS_OK) status = write_batch_append_encoded(&batch, buf_slice(&record), error);
    if (status == STATUS_OK) status = engine_write(replica->set->options.engine, &batch, error);
    if (status == STATUS_BUSY || status == STATUS_NO_SPACE) {
        installer->offset = offset;
        *done = false;
    }
    write_batch_deinit(&batch);
    buf_deinit(&record);
    return status;
}

static void installer_close(struct replica *replica) {
    file_close(replica->installer.file);
    replica->installer.file = NULL;
    replica->installing = false;
    replica->applied = replica->collected = replica->installer.index;
    replica->applied_term = replica->collected_term = replica->installer.term;
    counter_add(replica->set->snapshots_installed, 1);
}

void replica_snapshot_install_start(struct replica *replica, uint64_t index, uint64_t term) {
    struct error error;
    if (installer_open(replica, index, term, &error) != STATUS_OK) {
        env_fatal(replica->set->env, "group %" PRIu64 ": cannot open its snapshot: %s",
                  replica->group, error.message);
        return;
    }
    replica->next_installing = replica->set->installing;
    replica->set->installing = replica;
    env_timer_start(replica->set->env, &replica->set->install_timer, env_now_ns(replica->set->env));
}

static void installed(struct replica *replica) {
    installer_close(replica);
    /* Spans that are deleted in memory slow down every read. */
    replica->set->flush_wanted |= replica->set->snapshots_installed->value % INSTALLS_A_FLUSH == 0;
    if (replica->commit < replica->applied) replica->commit = replica->applied;
    struct raft_event event = {.type = RAFT_EVENT_SNAPSHOT_INSTALLED,
                               .index = replica->installer.index,
                               .term = replica->installer.term,
                               .configuration = replica->receiver.members};
    if (replica_step(replica, &event, NULL) != STATUS_OK) assert(false);
    replica->machine->restored(replica->machine_arg, replica->applied);
    log_info(env_log(replica->set->env), "replica",
             "snapshot installed group=%" PRIu64 " index=%" PRIu64, replica->group,
             replica->applied);
}

/* A batch that the engine has refused goes in first: it may hold older entries of the same
 * group. */
void replica_snapshot_install_step(void *arg) {
    struct replica_set *set = arg;
    bool busy = set->batch_pending;
    for (struct replica **at = &set->installing; *at != NULL;) {
        struct replica *replica = *at;
        struct error error;
        bool done = false;
        enum status status = STATUS_BUSY;
        if (!set->batch_pending) status = install_record(replica, &done, &error);
        bool refused = status == STATUS_BUSY || status == STATUS_NO_SPACE;
        busy = busy || refused;
        if (status != STATUS_OK && !refused) {
            env_fatal(set->env, "group %" PRIu64 ": %s", replica->group, error.message);
            return;
        }
        if (done) {
            *at = replica->next_installing;
            installed(replica);
        } else {
            at = &replica->next_installing;
        }
    }
    uint64_t pause_ns = busy ? 10 * NS_PER_MS : 0;
    if (set->installing != NULL)
        env_timer_start(set->env, &set->install_timer, env_now_ns(set->env) + pause_ns);
}

enum status replica_snapshot_reinstall(struct replica *replica, uint64_t index, uint64_t term,
                                       struct error *error) {
    TRY(installer_open(replica, index, term, error));
    bool done = false;
    for (int refusals = 0; !done;) {
        enum status status = install_record(replica, &done, error);
        refusals = status == STATUS_BUSY ? refusals + 1 : 0;
        /* The loop is not running, so a background flush may be unable to finish. */
        if (refusals == 1) status = engine_flush(replica->set->options.engine, error);
        bool again = status == STATUS_BUSY && refusals < REINSTALL_TRIES;
        if (status != STATUS_OK && !again) return status;
    }
    installer_close(replica);
    return STATUS_OK;
}

void replica_snapshot_deinit(struct replica *replica) {
    replica_snapshot_abandon_sends(replica);
    replica_staging_close(replica);
    mem_free(replica->receiver.members);
    if (replica->installer.file != NULL) file_close(replica->installer.file);
    replica->installer.file = NULL;
}

enum status replica_snapshot_visit(struct replica *replica, uint64_t index,
                                   enum status (*visit)(void *arg, struct slice batch,
                                                        struct error *error),
                                   void *arg, struct error *error) {
    struct snapshot_installer reader = {0};
    struct buf record = BUF_INIT;
    char path[STAGED_PATH_MAX];
    enum status status;
    replica_staged_path(replica, index, "snapshot", path);
    TRY(env_file_open(replica->set->env, path, FILE_READ, &reader.file, error));
    do {
        status = read_record(&reader, &record, error);
        if (status == STATUS_OK) status = visit(arg, buf_slice(&record), error);
    } while (status == STATUS_OK && record.len > 0);
    buf_deinit(&record);
    file_close(reader.file);
    return status;
}
