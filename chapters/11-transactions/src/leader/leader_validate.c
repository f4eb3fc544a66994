/* leader_validate.c - has anything that was read been written since?
 *
 * Backward validation (Haerder, "Observations on Optimistic Concurrency Control Schemes", 1984):
 * the reads of the one who commits against the writes of those who committed meanwhile. First
 * against the ring of recent writes; where it does not reach back, against the versions in the
 * engine. That may be a walk over the whole range, which is left to a lane. */
#include "leader_internal.h"
#include "occ.h"

struct span leader_span_of(const Cairn__TxnSpan *span) {
    if (span->point) return span_point(STORE_SPACE_DATA, rpc_slice(span->start));
    return span_range(STORE_SPACE_DATA, rpc_slice(span->start), rpc_slice(span->end));
}

enum status leader_check_span(const Cairn__TxnSpan *span, struct error *error) {
    if (span->start.len <= MVCC_MAX_KEY_BYTES + 1 && span->end.len <= MVCC_MAX_KEY_BYTES + 1)
        return STATUS_OK;
    return error_set(error, STATUS_TOO_LARGE, "the bound of a span is over %d bytes",
                     MVCC_MAX_KEY_BYTES);
}

/* So a validation passes each key once, and two commands have no more conflicts than latches. */
enum status leader_check_reads(Cairn__TxnSpan *const *reads, size_t count, struct error *error) {
    for (size_t i = 0; i < count; i++) {
        TRY(leader_check_span(reads[i], error));
        if (i == 0) continue;
        struct span last = leader_span_of(reads[i - 1]), span = leader_span_of(reads[i]);
        if (span_compare_start(&last, &span) >= 0 || !span_is_before(&last, &span))
            return error_set(error, STATUS_INVALID, "reads that overlap, or are out of order");
    }
    return STATUS_OK;
}

/* The ring belongs to the loop. */
static bool may_use_ring(const struct evaluation *evaluation) {
    return evaluation->reader.snapshot == NULL;
}

static enum recent_answer ask_ring(struct evaluation *evaluation, Cairn__TxnSpan *const *spans,
                                   size_t count, hlc_timestamp after, hlc_timestamp upto,
                                   struct slice *key) {
    struct leader_commands *commands = evaluation->command->context;
    struct span *plain = ARENA_ARRAY(evaluation->arena, struct span, count);
    for (size_t i = 0; i < count; i++) {
        plain[i] = leader_span_of(spans[i]);
    }
    recent_writes_enter_term(commands->recent, evaluation->term, evaluation->applied_timestamp);
    struct write_history history = write_history_begin(commands->recent, after, upto, count);
    if (occ_find_conflict(&history, plain, count, after, key)) return RECENT_CHANGED;
    return history.is_incomplete ? RECENT_UNKNOWN : RECENT_UNCHANGED;
}

/* *changed, which is false at first: one of the spans has a version in (after, upto]. Then `found`
 * is its key. */
static enum status search_versions(struct mvcc_points *points, Cairn__TxnSpan *const *spans,
                                   size_t count, hlc_timestamp after, hlc_timestamp upto,
                                   bool *changed, struct buf *found, struct error *error) {
    for (size_t i = 0; i < count && !*changed; i++) {
        struct span span = leader_span_of(spans[i]);
        TRY(mvcc_changed(points, &span, after, upto, changed, found, error));
    }
    return STATUS_OK;
}

static void leave_finding(struct evaluation *evaluation, bool changed, const struct slice *key) {
    struct leader_finding finding = {.changed = changed, .key = changed ? *key : SLICE_EMPTY};
    evaluation->rehearsed = arena_dup(evaluation->arena, &finding, sizeof(finding));
}

static bool take_finding(const struct evaluation *evaluation, bool *changed, struct slice *key) {
    const struct leader_finding *finding = evaluation->rehearsed;
    if (!finding) return false;
    *changed = finding->changed;
    *key = finding->key;
    return true;
}

static enum status versions_changed(struct evaluation *evaluation, Cairn__TxnSpan *const *spans,
                                    size_t count, hlc_timestamp after, hlc_timestamp upto,
                                    bool *changed, struct slice *key, struct error *error) {
    *changed = false;
    if (count == 0) return STATUS_OK;
    if (may_use_ring(evaluation)) {
        enum recent_answer answer = ask_ring(evaluation, spans, count, after, upto, key);
        struct leader_commands *commands = evaluation->command->context;
        if (answer != RECENT_UNKNOWN) counter_add(commands->validated_in_memory, 1);
        if (answer == RECENT_CHANGED) *key = arena_dup_slice(evaluation->arena, *key);
        *changed = answer == RECENT_CHANGED;
        if (answer != RECENT_UNKNOWN) return STATUS_OK;
    }
    if (!leader_may_look_up(evaluation, count)) return STATUS_WOULD_BLOCK;
    struct mvcc_points points;
    mvcc_points_init(&points, &evaluation->reader);
    struct buf found = BUF_INIT;
    const struct leader_commands *commands = evaluation->command->context;
    enum status status =
        mvcc_threshold_read(evaluation, &commands->mvcc->threshold, &points.threshold, error);
    if (status == STATUS_OK)
        status = search_versions(&points, spans, count, after, upto, changed, &found, error);
    if (*changed) *key = arena_dup_slice(evaluation->arena, buf_slice(&found));
    leader_note_lookups(evaluation, points.looks);
    if (status == STATUS_WOULD_BLOCK) evaluation->is_long = points.looks > MVCC_LOOKS_ON_LOOP_MAX;
    buf_deinit(&found);
    mvcc_points_deinit(&points);
    return status;
}

static enum status find_missing(struct evaluation *evaluation, Cairn__TxnSpan *const *spans,
                                size_t count, hlc_timestamp at, bool *missing, struct slice *key,
                                struct error *error) {
    struct mvcc_points points;
    mvcc_points_init(&points, &evaluation->reader);
    enum status status = STATUS_OK;
    for (size_t i = 0; i < count && status == STATUS_OK && !*missing; i++) {
        if (!spans[i]->exists) continue;
        struct mvcc_version version;
        status = mvcc_points_read(&points, rpc_slice(spans[i]->start), at, &version, error);
        *missing = status == STATUS_OK && !version.found;
        if (*missing) *key = rpc_slice(spans[i]->start);
    }
    mvcc_points_deinit(&points);
    return status;
}

enum status leader_spans_changed(struct evaluation *evaluation, Cairn__TxnSpan *const *spans,
                                 size_t count, hlc_timestamp after, hlc_timestamp upto,
                                 bool *changed, struct slice *key, struct error *error) {
    if (take_finding(evaluation, changed, key)) return STATUS_OK;
    Cairn__TxnSpan **versioned = ARENA_ARRAY(evaluation->arena, Cairn__TxnSpan *, count);
    size_t versioned_count = 0;
    for (size_t i = 0; i < count; i++)
        if (!spans[i]->exists) versioned[versioned_count++] = spans[i];
    TRY(versions_changed(evaluation, versioned, versioned_count, after, upto, changed, key, error));
    if (!*changed && versioned_count < count) {
        if (!leader_may_look_up(evaluation, count - versioned_count)) return STATUS_WOULD_BLOCK;
        leader_note_lookups(evaluation, count - versioned_count);
        TRY(find_missing(evaluation, spans, count, upto, changed, key, error));
    }
    if (evaluation->rehearsal) leave_finding(evaluation, *changed, key);
    return STATUS_OK;
}
