/* txn_history.c - fixed read timestamps, and the gateway's side of MVCC_CHANGES. */
#include "txn_history.h"

#include <assert.h>

#include "cluster_time.h"
#include "mvcc_changes.h"
#include "rpc.h"
#include "txn_internal.h"

struct txn *txn_begin_at(struct txn_manager *manager, const struct request *request,
                         hlc_timestamp timestamp) {
    assert(timestamp != 0);
    struct txn *txn = txn_begin(manager, request);
    txn->read_timestamp = timestamp;
    txn->history.fixed = true;
    return txn;
}

bool txn_is_historical(const struct txn *txn) { return txn != NULL && txn->history.fixed; }

/* A more recent timestamp is unlikely to be closed, so asking a follower would only add a hop. */
bool txn_reads_from_followers(const struct txn *txn, uint32_t command) {
    const struct txn_manager_options *options = &txn->manager->options;
    return txn->history.fixed && (command == MVCC_GET || command == MVCC_SCAN) &&
           hlc_to_wall_ns(txn->read_timestamp) + NS_PER_S <=
               hlc_to_wall_ns(cluster_time_timestamp(options->tickets, options->env));
}

/* The cursor stores a key and no range, so splits and merges between pages do not affect it. */
static enum status read_changes(struct txn *txn, struct txn_changes *cursor, struct arena *arena,
                                const Cairn__KvChangesReply **out, struct error *error) {
    struct slice start = buf_slice(&cursor->start);
    struct slice boundary = kv_locate(txn->manager->options.kv, start, false).end;
    bool is_last =
        boundary.len == 0 || (cursor->end.len > 0 && slice_compare(cursor->end, boundary) <= 0);
    Cairn__KvChanges request = CAIRN__KV_CHANGES__INIT;
    request.start = rpc_bytes(start);
    request.end = rpc_bytes(is_last ? cursor->end : arena_dup_slice(arena, boundary));
    request.after = cursor->after;
    request.upto = txn->read_timestamp;
    request.resume_after = cursor->resume_after;
    request.limit = cursor->limit;
    request.snapshot = cursor->snapshot;
    ProtobufCMessage *reply = NULL;
    TRY(txn_call(txn, MVCC_CHANGES, start, &request.base, &cairn__kv_changes_reply__descriptor,
                 arena, &reply, error));
    const Cairn__KvChangesReply *page = *out = (const Cairn__KvChangesReply *)reply;
    buf_clear(&cursor->start);
    buf_append_slice(&cursor->start, rpc_slice(page->more ? page->resume_key : request.end));
    cursor->resume_after = page->resume_after;
    cursor->done = is_last && !page->more;
    return STATUS_OK;
}

enum status txn_changes_next(struct txn *txn, struct txn_changes *cursor, struct arena *arena,
                             const Cairn__KvChangesReply **page, struct error *error) {
    assert(txn->history.fixed && !cursor->done);
    TRY(txn_enter(txn, error));
    for (unsigned attempts = 0;;) {
        enum status status = read_changes(txn, cursor, arena, page, error);
        if (status != STATUS_WRONG_RANGE) return txn_leave(txn, status);
        status = txn_follow_borders(txn, &attempts, error);
        if (status != STATUS_OK) return txn_leave(txn, status);
    }
}
