/* leader_predicate.c - validates predicates (txn_predicate.h) against the rows that have changed.
 *
 * The ring of recent writes names those rows. If it does not reach back far enough, or names many,
 * the span is scanned on a lane. */
#include <stdlib.h>

#include "leader_filter.h"
#include "leader_internal.h"
#include "mvcc_digest.h"

enum { ROWS_ON_LOOP_MAX = 256 };

static bool is_well_formed(const Cairn__TxnPredicate *predicate, bool is_filter) {
    if (!predicate->span || predicate->span->point) return false;
    if (is_filter) return predicate->filter.len > 0 && predicate->n_fingerprints == 0;
    for (size_t i = 1; i < predicate->n_fingerprints; i++)
        if (predicate->fingerprints[i - 1] >= predicate->fingerprints[i]) return false;
    return predicate->filter.len == 0 && predicate->n_fingerprints > 0 &&
           predicate->n_since == predicate->n_fingerprints;
}

enum status leader_declare_predicates(struct evaluation *evaluation, const Cairn__TxnCommit *part,
                                      struct error *error) {
    for (size_t i = 0; i < part->n_predicates; i++) {
        const Cairn__TxnPredicate *predicate = part->predicates[i];
        if (!is_well_formed(predicate, part->predicates[0]->filter.len > 0))
            return error_set(error, STATUS_INVALID, "a malformed predicate");
        TRY(leader_check_span(predicate->span, error));
        declaration_add(evaluation, leader_span_of(predicate->span), SPAN_READ);
    }
    return STATUS_OK;
}

struct search {
    struct evaluation *evaluation;
    const Cairn__TxnPredicate *predicate;
    hlc_timestamp oldest; /* of the predicate's timestamps */
    struct leader_finding finding;
};

static int compare_fingerprints(const void *first, const void *second) {
    uint64_t a = *(const uint64_t *)first, b = *(const uint64_t *)second;
    return (a > b) - (a < b);
}

/* A row whose fingerprint cannot be computed counts as a match. */
static void test_row(struct search *search, struct slice key, struct slice value,
                     hlc_timestamp version) {
    const struct leader_commands *commands = search->evaluation->command->context;
    const struct mvcc_digester *digester = commands->mvcc->digester;
    const Cairn__TxnPredicate *predicate = search->predicate;
    uint64_t fingerprint;
    if (version <= search->oldest) return;
    if (digester && digester->fingerprint &&
        digester->fingerprint(rpc_slice(predicate->program), key, value, &fingerprint)) {
        const uint64_t *match =
            bsearch(&fingerprint, predicate->fingerprints, predicate->n_fingerprints,
                    sizeof fingerprint, compare_fingerprints);
        if (!match || version <= predicate->since[match - predicate->fingerprints]) return;
    }
    search->finding = (struct leader_finding){
        .changed = true, .key = arena_dup_slice(search->evaluation->arena, key)};
}

static enum status search_span(struct search *search, struct error *error) {
    struct span span = leader_span_of(search->predicate->span);
    struct mvcc_scan_options options = {.start = span.start, .end = span.end, .timestamp = HLC_MAX};
    struct mvcc_scan *scan = mvcc_scan_new(&search->evaluation->reader, &options);
    while (!search->finding.changed && mvcc_scan_next(scan))
        test_row(search, mvcc_scan_key(scan), mvcc_scan_value(scan), mvcc_scan_version(scan));
    enum status status = mvcc_scan_status(scan, error);
    mvcc_scan_free(scan);
    return status;
}

static enum status search_recent(struct search *search, struct error *error) {
    struct evaluation *evaluation = search->evaluation;
    struct leader_commands *commands = evaluation->command->context;
    struct span span = leader_span_of(search->predicate->span);
    struct slice *keys = NULL;
    size_t count = 0;
    recent_writes_enter_term(commands->recent, evaluation->term, evaluation->applied_timestamp);
    if (!recent_writes_list(commands->recent, &span, search->oldest, HLC_MAX, evaluation->arena,
                            &keys, &count) ||
        count > ROWS_ON_LOOP_MAX) {
        if (!evaluation->reader.no_wait) return search_span(search, error);
        evaluation->is_long = true;
        return STATUS_WOULD_BLOCK;
    }
    struct mvcc_points points;
    mvcc_points_init(&points, &evaluation->reader);
    enum status status = STATUS_OK;
    for (size_t i = 0; i < count && status == STATUS_OK && !search->finding.changed; i++) {
        struct mvcc_version version;
        status = mvcc_points_read(&points, keys[i], HLC_MAX, &version, error);
        if (status == STATUS_OK && version.found)
            test_row(search, keys[i], version.value, version.timestamp);
    }
    mvcc_points_deinit(&points);
    return status;
}

static enum status search_predicates(struct search *search, const Cairn__TxnCommit *part,
                                     struct error *error) {
    for (size_t p = 0; p < part->n_predicates && !search->finding.changed; p++) {
        const Cairn__TxnPredicate *predicate = search->predicate = part->predicates[p];
        search->oldest = HLC_MAX;
        for (size_t i = 0; i < predicate->n_since; i++)
            if (predicate->since[i] < search->oldest) search->oldest = predicate->since[i];
        TRY(search->evaluation->rehearsal ? search_span(search, error)
                                          : search_recent(search, error));
    }
    return STATUS_OK;
}

enum status leader_check_predicates(struct evaluation *evaluation, const Cairn__TxnCommit *part,
                                    Cairn__TxnCommitReply *reply, struct error *error) {
    struct search search = {.evaluation = evaluation};
    if (reply->outcome != CAIRN__TXN_OUTCOME__TXN_COMMITTED) return STATUS_OK;
    if (part->n_predicates > 0 && part->predicates[0]->filter.len > 0) {
        TRY(leader_filters_changed(evaluation, part->predicates, part->n_predicates,
                                   part->read_timestamp, HLC_MAX, &search.finding.changed,
                                   &search.finding.key, error));
    } else if (evaluation->rehearsal) {
        /* The finding about the reads is replaced by one that also covers the predicates. */
        evaluation->rehearsed = NULL;
        TRY(search_predicates(&search, part, error));
        evaluation->rehearsed =
            arena_dup(evaluation->arena, &search.finding, sizeof search.finding);
    } else if (evaluation->rehearsed) {
        search.finding = *(const struct leader_finding *)evaluation->rehearsed;
    } else {
        TRY(search_predicates(&search, part, error));
    }
    if (!search.finding.changed) return STATUS_OK;
    reply->outcome = CAIRN__TXN_OUTCOME__TXN_CONFLICT;
    reply->key = rpc_bytes(search.finding.key);
    return STATUS_OK;
}
