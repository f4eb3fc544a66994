/* leader_batch.c - checks of a sorted batch of writes, by span instead of by key. */
#include "leader_batch.h"

#include "leader_internal.h"
#include "mvcc_commands.h"
#include "rpc.h"
#include "threshold.h"

/* For fewer keys, point lookups with Bloom filters are cheaper than opening a scan. */
enum { BATCH_KEYS_MIN = 16 };

/* Sets *batch to a copy of `part` that has no reads, and only the writes of the batch at *position.
 * Advances *position, which starts at 0. False at the end. An ordinary commit is a single batch. */
static bool next_batch(const Cairn__TxnCommit *part, size_t *position, Cairn__TxnCommit *batch) {
    size_t first = *position;
    if (first == part->n_writes) return false;
    struct slice prefix = rpc_slice(part->writes[first]->key);
    if (prefix.len > part->batch_prefix_bytes) prefix.len = part->batch_prefix_bytes;
    while (*position < part->n_writes &&
           slice_has_prefix(rpc_slice(part->writes[*position]->key), prefix))
        (*position)++;
    *batch = *part;
    batch->n_reads = 0;
    batch->writes += first;
    batch->n_writes = *position - first;
    return true;
}

static const struct env *env_of(const struct evaluation *evaluation) {
    const struct leader_commands *commands = evaluation->command->context;
    return commands->mvcc->fences.env;
}

static bool is_bulk(const struct evaluation *evaluation, const Cairn__TxnCommit *batch) {
    size_t keys_min = threshold_value(env_of(evaluation), THRESHOLD_BATCH_KEYS, BATCH_KEYS_MIN);
    return batch->batch_prefix_bytes > 0 && batch->n_writes >= keys_min;
}

static struct span batch_span(const Cairn__TxnCommit *batch, struct arena *arena) {
    struct slice last = rpc_slice(batch->writes[batch->n_writes - 1]->key);
    return span_range(STORE_SPACE_DATA, rpc_slice(batch->writes[0]->key),
                      mvcc_resume_key(arena, false, last));
}

/* Sets *absent if it can show, with at most one seek, that none of the batch's must_be_absent keys
 * exists. */
static enum status prove_absent(struct evaluation *evaluation, const Cairn__TxnCommit *batch,
                                bool *absent, struct error *error) {
    *absent = true;
    for (size_t i = 0; i < batch->n_writes && *absent; i++)
        *absent = !batch->writes[i]->must_be_absent;
    if (*absent || !is_bulk(evaluation, batch)) return STATUS_OK;
    struct span span = batch_span(batch, evaluation->arena);
    struct mvcc_scan_options options = {
        .start = span.start, .end = span.end, .tombstones = true, .timestamp = HLC_MAX};
    struct mvcc_scan *scan = mvcc_scan_new(&evaluation->reader, &options);
    *absent = !mvcc_scan_step(scan);
    enum status status = *absent ? mvcc_scan_status(scan, error) : STATUS_OK;
    mvcc_scan_free(scan);
    if (!*absent && !evaluation->rehearsal)
        threshold_note(env_of(evaluation), THRESHOLD_BATCH_KEYS);
    return status;
}

/* A batch may have too many keys to look up on the loop. The latches keep a rehearsal's answer
 * true. It replaces the finding about the reads, which must have been that nothing has changed. */
enum status leader_check_by_batch(struct evaluation *evaluation, const Cairn__TxnCommit *part,
                                  leader_key_checker *check_absent, Cairn__TxnCommitReply *reply,
                                  struct error *error) {
    const struct leader_finding *earlier = evaluation->rehearsed;
    if (earlier != NULL && earlier->absence != NULL) {
        *reply = *earlier->absence;
        return STATUS_OK;
    }
    bool may_use_lane = part->batch_prefix_bytes > 0 && part->n_predicates == 0;
    Cairn__TxnCommit batch;
    for (size_t position = 0; reply->outcome == CAIRN__TXN_OUTCOME__TXN_COMMITTED &&
                              next_batch(part, &position, &batch);) {
        bool absent;
        TRY(prove_absent(evaluation, &batch, &absent, error));
        if (absent) continue;
        if (may_use_lane && is_bulk(evaluation, &batch)) {
            if (!leader_may_look_up(evaluation, batch.n_writes)) return STATUS_WOULD_BLOCK;
            leader_note_lookups(evaluation, batch.n_writes);
        }
        TRY(check_absent(evaluation, &batch, reply, error));
    }
    if (may_use_lane && evaluation->rehearsal) {
        struct leader_finding *finding = ARENA_NEW(evaluation->arena, struct leader_finding);
        finding->absence = arena_dup(evaluation->arena, reply, sizeof(*reply));
        evaluation->rehearsed = finding;
    }
    return STATUS_OK;
}

/* Searches the span of the remaining writes for its first changed key, until there is none. */
static enum status mark_superseded(struct mvcc_points *points, const Cairn__TxnCommit *part,
                                   struct span span, struct buf *key, struct error *error) {
    for (size_t at = 0; at < part->n_writes;) {
        bool changed;
        span.start = rpc_slice(part->writes[at]->key);
        TRY(mvcc_changed(points, &span, part->read_timestamp, HLC_MAX, &changed, key, error));
        if (!changed) break;
        for (; at < part->n_writes; at++) {
            int order = slice_compare(rpc_slice(part->writes[at]->key), buf_slice(key));
            if (order > 0) break;
            if (order == 0) part->writes[at]->skip = true;
        }
    }
    return STATUS_OK;
}

/* The latches keep the marks of a rehearsal true, so the loop does not search again. */
enum status leader_skip_superseded(struct evaluation *evaluation, const Cairn__TxnCommit *part,
                                   Cairn__TxnCommitReply *reply, struct error *error) {
    const struct leader_commands *commands = evaluation->command->context;
    if (part->n_reads > 0 || part->n_predicates > 0)
        return error_set(error, STATUS_INVALID, "a commit that keeps newer versions has reads");
    if (part->n_writes == 0 || evaluation->rehearsed != NULL) return STATUS_OK;
    hlc_timestamp threshold;
    TRY(mvcc_threshold_read(evaluation, &commands->mvcc->threshold, &threshold, error));
    if (part->read_timestamp < threshold) {
        reply->outcome = CAIRN__TXN_OUTCOME__TXN_CONFLICT;
        return STATUS_OK;
    }
    struct mvcc_points points;
    struct buf key = BUF_INIT;
    mvcc_points_init(&points, &evaluation->reader);
    enum status status =
        mark_superseded(&points, part, batch_span(part, evaluation->arena), &key, error);
    if (status == STATUS_OK && evaluation->rehearsal)
        evaluation->rehearsed = ARENA_NEW(evaluation->arena, struct leader_finding);
    if (status == STATUS_WOULD_BLOCK) evaluation->is_long = points.looks > MVCC_LOOKS_ON_LOOP_MAX;
    mvcc_points_deinit(&points);
    buf_deinit(&key);
    return status;
}
