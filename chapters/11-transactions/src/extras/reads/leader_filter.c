/* leader_filter.c - runs the filters of scans on the rows that are to be locked, or have changed.
 *
 * For a validation, the loop asks the ring of recent writes for the changed keys. If there are any,
 * a lane reads the old and the new version of each, once for all filters. If the ring does not
 * reach back far enough, the lane finds the keys by a scan. Any doubt is a conflict. */
#include "leader_filter.h"

#include "leader_internal.h"
#include "mvcc_digest.h"
#include "read_set.h"

enum {
    LOCKING_PACES = 5,      /* milliseconds of work (budget.h) for a page, on the loop */
    VALIDATION_PACES = 500, /* the same on a lane, while writers wait for the latch */
    READ_STEPS = 2000,      /* the work of reading one version */
    FEW_KEYS = 256,         /* more are work for the scan lane */
    BATCH_ROWS = 256,
    BATCH_BYTES = 1024 * 1024
};

static enum status count_down(void *paces_left) {
    return --*(int *)paces_left > 0 ? STATUS_OK : STATUS_DEADLINE;
}

static size_t run_filter(const struct evaluation *evaluation, ProtobufCBinaryData program,
                         Cairn__KvRow **rows, size_t count, struct pace *pace) {
    const struct leader_commands *commands = evaluation->command->context;
    const struct mvcc_digester *digester = commands->mvcc->digester;
    if (count == 0 || !digester || !digester->filter) return count;
    return digester->filter(rpc_slice(program), rows, count, pace);
}

Cairn__KvScanReply leader_rows_to_lock(struct evaluation *evaluation,
                                       const Cairn__TxnLockOptions *options,
                                       Cairn__KvScanReply page) {
    if (!options || options->filter.len == 0 || page.n_rows == 0) return page;
    struct pace pace = {.ask = count_down, .arg = &(int){LOCKING_PACES}};
    page.rows = arena_dup(&evaluation->scratch, page.rows, page.n_rows * sizeof(Cairn__KvRow *));
    page.n_rows = run_filter(evaluation, options->filter, page.rows, page.n_rows, &pace);
    return page;
}

/* ---- validation, on a lane ------------------------------------------------------------------- */

/* Goes from the loop to the lane and back, in evaluation->lent. */
struct validation {
    struct evaluation *evaluation;
    Cairn__TxnPredicate *const *predicates;
    size_t predicate_count;
    hlc_timestamp after, upto;
    struct slice *keys; /* that have changed; NULL: unknown */
    size_t key_count;
    bool has_passed;
    struct slice conflict; /* the key of a changed row that passes a filter; or empty */

    struct mvcc_points points;
    struct pace pace;
    int paces_left;
    struct arena arena;  /* of the batch */
    Cairn__KvRow *batch; /* NULL until a lane has begun */
    size_t batch_rows;
};

/* Empties the batch. CONFLICT if one of its rows passes a filter. */
static enum status test_batch(struct validation *validation) {
    for (size_t p = 0; p < validation->predicate_count; p++) {
        const Cairn__TxnPredicate *predicate = validation->predicates[p];
        struct span span = leader_span_of(predicate->span);
        Cairn__KvRow *rows[BATCH_ROWS];
        size_t count = 0;
        for (size_t i = 0; i < validation->batch_rows; i++)
            if (span_contains(&span, rpc_slice(validation->batch[i].key)))
                rows[count++] = &validation->batch[i];
        if (!run_filter(validation->evaluation, predicate->filter, rows, count, &validation->pace))
            continue;
        validation->conflict =
            arena_dup_slice(validation->evaluation->arena, rpc_slice(rows[0]->key));
        return STATUS_CONFLICT;
    }
    validation->batch_rows = 0;
    arena_reset(&validation->arena);
    return STATUS_OK;
}

static enum status add_version(struct validation *validation, struct slice key, hlc_timestamp at,
                               struct error *error) {
    struct arena *arena = &validation->arena;
    struct mvcc_version version;
    TRY(mvcc_points_read(&validation->points, key, at, &version, error));
    if (!pace_step(&validation->pace, READ_STEPS + version.value.len)) return STATUS_CONFLICT;
    if (!version.found) return STATUS_OK;
    validation->batch[validation->batch_rows++] =
        (Cairn__KvRow){.key = rpc_bytes(arena_dup_slice(arena, key)),
                       .value = rpc_bytes(arena_dup_slice(arena, version.value))};
    bool is_full = validation->batch_rows == BATCH_ROWS || arena->used_bytes >= BATCH_BYTES;
    return is_full ? test_batch(validation) : STATUS_OK;
}

/* Versions in between do not matter: the transaction neither saw them, nor takes effect there. */
static enum status add_changed_key(struct validation *validation, struct slice key,
                                   struct error *error) {
    TRY(add_version(validation, key, validation->upto, error));
    return add_version(validation, key, validation->after, error);
}

static enum status add_changes_in(struct validation *validation, struct span span,
                                  struct error *error) {
    if (span.point) return add_changed_key(validation, span.start, error);
    struct mvcc_scan_options options = {
        .start = span.start, .end = span.end, .tombstones = true, .timestamp = validation->upto};
    struct mvcc_scan *scan = mvcc_scan_new(&validation->evaluation->reader, &options);
    enum status status = STATUS_OK;
    while (status == STATUS_OK && mvcc_scan_next(scan))
        if (mvcc_scan_version(scan) > validation->after)
            status = add_changed_key(validation, mvcc_scan_key(scan), error);
    if (status == STATUS_OK) status = mvcc_scan_status(scan, error);
    mvcc_scan_free(scan);
    return status;
}

/* The changed keys, or else the spans in which to search for them; sorted and disjoint. */
static void list_candidates(const struct validation *validation, struct read_set *set) {
    *set = (struct read_set){.count = validation->keys ? validation->key_count
                                                       : validation->predicate_count};
    arena_init(&set->arena, 0);
    set->spans = ARENA_ARRAY(&set->arena, struct span, set->count);
    for (size_t i = 0; i < set->count; i++)
        set->spans[i] = validation->keys ? span_point(STORE_SPACE_DATA, validation->keys[i])
                                         : leader_span_of(validation->predicates[i]->span);
    read_set_compact(set);
}

static enum status validate(struct validation *validation, struct error *error) {
    struct evaluation *evaluation = validation->evaluation;
    const struct leader_commands *commands = evaluation->command->context;
    /* The old versions must not have been collected. */
    TRY(mvcc_check_moment(evaluation, commands->mvcc, validation->after, error));
    struct read_set candidates;
    list_candidates(validation, &candidates);
    validation->pace = (struct pace){.ask = count_down, .arg = &validation->paces_left};
    validation->batch = ARENA_ARRAY(evaluation->arena, Cairn__KvRow, BATCH_ROWS);
    arena_init(&validation->arena, 0);
    mvcc_points_init(&validation->points, &evaluation->reader);
    enum status status = STATUS_OK;
    for (size_t i = 0; i < candidates.count && status == STATUS_OK; i++)
        status = add_changes_in(validation, candidates.spans[i], error);
    if (status == STATUS_OK) status = test_batch(validation);
    mvcc_points_deinit(&validation->points);
    arena_deinit(&validation->arena);
    arena_deinit(&candidates.arena);
    validation->has_passed = status == STATUS_OK;
    return status == STATUS_CONFLICT ? STATUS_OK : status;
}

/* ---- validation, on the loop ----------------------------------------------------------------- */

/* OK if nothing has changed, else WOULD_BLOCK. */
static enum status ask_ring(struct validation *validation) {
    static const struct leader_finding reads_are_unchanged = {0};
    struct evaluation *evaluation = validation->evaluation;
    const struct leader_commands *commands = evaluation->command->context;
    struct span all = leader_span_of(validation->predicates[0]->span);
    for (size_t p = 1; p < validation->predicate_count; p++) {
        struct span span = leader_span_of(validation->predicates[p]->span);
        if (span_compare_start(&span, &all) < 0) all.start = span.start;
        if (span_compare_end(&span, &all) > 0) all.end = span.end;
    }
    recent_writes_enter_term(commands->recent, evaluation->term, evaluation->applied_timestamp);
    bool is_known =
        recent_writes_list(commands->recent, &all, validation->after, validation->upto,
                           evaluation->arena, &validation->keys, &validation->key_count);
    if (is_known && validation->key_count == 0) return STATUS_OK;
    evaluation->is_long = !is_known || validation->key_count > FEW_KEYS;
    evaluation->lent = arena_dup(evaluation->arena, validation, sizeof(*validation));
    evaluation->rehearsed = &reads_are_unchanged; /* or the lane would search the engine for them */
    return STATUS_WOULD_BLOCK;
}

enum status leader_filters_changed(struct evaluation *evaluation,
                                   Cairn__TxnPredicate *const *predicates, size_t count,
                                   hlc_timestamp after, hlc_timestamp upto, bool *changed,
                                   struct slice *key, struct error *error) {
    if (*changed || count == 0) return STATUS_OK;
    struct validation fresh = {.evaluation = evaluation,
                               .predicates = predicates,
                               .predicate_count = count,
                               .after = after,
                               .upto = upto,
                               .paces_left = VALIDATION_PACES};
    struct validation *validation = evaluation->lent ? evaluation->lent : &fresh;
    bool on_lane = evaluation->reader.snapshot != NULL;
    if (!evaluation->lent && !on_lane) return ask_ring(validation);
    /* A rehearsal for another reason returns to the loop, where the ring may save the scan. */
    if (!evaluation->lent && evaluation->rehearsal) return STATUS_OK;
    if (on_lane && !validation->batch) TRY(validate(validation, error));
    *changed = !validation->has_passed;
    *key = validation->conflict;
    return STATUS_OK;
}
