/* raft_disk.c - the record format: an optional snapshot, the term, the vote, an index, and the
 * entries from that index on. These entries supersede those of earlier records, so a conflict in
 * the Raft log never truncates the file. Snapshot and log share the file and cannot disagree. */
#include "raft_disk.h"

enum { COMPACTION_MIN_BYTES = 32 * 1024 };
enum record_type { RECORD_UPDATE, RECORD_SNAPSHOT };

static void replay(void *arg, struct slice payload) {
    struct raft_log *log = arg;
    struct reader in = reader_of(payload);
    if (get_u8(&in) == RECORD_SNAPSHOT) {
        uint64_t index = get_varint(&in);
        uint64_t term = get_varint(&in);
        raft_log_compact(log, index, term, get_bytes(&in));
    }
    log->term = get_varint(&in);
    log->voted_for = (unsigned)get_varint(&in);
    uint64_t index = get_varint(&in);
    for (struct raft_entry entry; raft_log_decode(&in, &entry); index++)
        raft_log_put(log, index, entry);
}

enum status raft_disk_open(struct raft_disk *disk, struct node *node, struct raft_log *log,
                           struct error *error) {
    disk->log = log;
    return wal_open(&disk->wal, node->env, node->config->dir, replay, log, error);
}

static void encode_update(const struct raft_log *log, uint64_t first, struct buf *record) {
    put_varint(record, log->term);
    put_varint(record, log->voted_for);
    put_varint(record, first);
    raft_log_encode(log, first, raft_log_last(log), record);
}

void raft_disk_save(struct raft_disk *disk, uint64_t first) {
    struct buf record = BUF_INIT;
    put_u8(&record, RECORD_UPDATE);
    encode_update(disk->log, first, &record);
    wal_append(&disk->wal, buf_slice(&record));
    buf_deinit(&record);
}

/* Waiting until the entries outgrow the snapshot keeps the amortized cost of a write constant. */
bool raft_disk_needs_compaction(const struct raft_disk *disk) {
    return disk->wal.size_bytes > 2 * disk->log->snapshot.len + COMPACTION_MIN_BYTES;
}

void raft_disk_compact(struct raft_disk *disk, uint64_t index, uint64_t term,
                       struct slice snapshot) {
    raft_log_compact(disk->log, index, term, snapshot);
    struct buf record = BUF_INIT;
    put_u8(&record, RECORD_SNAPSHOT);
    put_varint(&record, index);
    put_varint(&record, term);
    put_bytes(&record, snapshot);
    encode_update(disk->log, index + 1, &record);
    wal_replace(&disk->wal, buf_slice(&record));
    buf_deinit(&record);
}
