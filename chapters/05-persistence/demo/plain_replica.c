/* plain_replica.c - saves a Raft node's state in a write-ahead log, and recovers it. */
#include "plain_replica.h"

#include "mem.h"

/* Makes the update's hard state and entries durable, with one sync. */
enum status plain_replica_save(struct plain_replica *replica, const struct raft_update *update,
                               struct error *error) {
    struct raft_host *host = replica->host;
    if (update->hard_state_changed) {
        struct plain_record record = {.type = RECORD_HARD_STATE, .hard_state = update->hard_state};
        TRY(plain_record_append(replica->wal, &record, error));
    }
    for (uint64_t index = update->persist_first; index <= update->persist_last; index++) {
        struct plain_record record = {.type = RECORD_ENTRY,
                                      .index = index,
                                      .entry = plain_replica_entry(replica, index),
                                      .payload = host->get_payload(host, index)};
        TRY(plain_record_append(replica->wal, &record, error));
    }
    return wal_sync_blocking(replica->wal, error);
}

/* Adds one WAL record to the recovered state of the replica in `arg`. */
enum status plain_replica_replay(void *arg, uint64_t position, uint8_t type, struct slice bytes,
                                 struct error *error) {
    struct plain_replica *replica = arg;
    struct recovered_state *state = &replica->recovered;
    struct plain_record record;
    (void)position;
    TRY(plain_record_decode(type, bytes, &record, error));
    if (record.type == RECORD_HARD_STATE) {
        state->hard_state = record.hard_state;
        return STATUS_OK;
    }
    if (record.index > state->count + 1)
        return error_set(error, STATUS_CORRUPT, "the log has a gap after entry %zu", state->count);

    state->count = (size_t)record.index - 1; /* drops the entries that this one replaces */
    MEM_GROW(state->entries, state->count, state->capacity);
    state->entries[state->count++] = record.entry;
    replica->host->set_payload(replica->host, record.index, record.payload);
    return STATUS_OK;
}

/* Opens the WAL, and creates a core with the state that it holds. */
enum status plain_replica_open(struct plain_replica *replica, struct env *env, const char *dir,
                               struct raft_options options, struct error *error) {
    TRY(wal_open(env, dir, &plain_wal_options, plain_replica_replay, replica, &replica->wal,
                 error));
    options.hard_state = replica->recovered.hard_state;
    options.entries = replica->recovered.entries;
    options.entry_count = replica->recovered.count;
    return raft_new(&options, &replica->raft, error);
}

/* Carries out one update, and tells the core what has become durable and what is applied. */
enum status plain_replica_turn(struct plain_replica *replica, const struct raft_update *update,
                               struct error *error) {
    struct raft_host *host = replica->host;
    TRY(plain_replica_save(replica, update, error));
    if (update->persist_first <= update->persist_last) {
        struct raft_entry last = plain_replica_entry(replica, update->persist_last);
        struct raft_event persisted = {
            .type = RAFT_EVENT_PERSISTED, .index = update->persist_last, .term = last.term};
        host->step(host, persisted);
    }

    for (size_t i = 0; i < update->message_count; i++)
        host->send(host, &update->messages[i].message);

    while (replica->applied < update->commit) {
        replica->applied++;
        host->apply(host, replica->applied);
        struct raft_event applied = {.type = RAFT_EVENT_APPLIED, .index = replica->applied};
        host->step(host, applied);
    }
    return STATUS_OK;
}
