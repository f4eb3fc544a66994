/* leader_check.c - compares the prepared parts in the engine with the latches in memory. */
#include "leader_check.h"

#include "leader_internal.h"
#include "store_held.h"

#define BROKEN(...) error_set(error, STATUS_CORRUPT, __VA_ARGS__)

/* Of a part's reads, and of its writes. Each takes a search through all its latches. */
enum { CHECKED_KEYS_MAX = 64 };

static enum status check_latched(const struct latch_guard *guard, struct span span,
                                 enum span_access access, struct error *error) {
    for (size_t i = 0; i < guard->count; i++) {
        const struct latch *latch = &guard->latches[i];
        if ((latch->access == SPAN_WRITE || access == SPAN_READ) &&
            span_compare_start(&latch->span, &span) <= 0 &&
            span_compare_end(&latch->span, &span) >= 0 &&
            (latch->key_count == 0 ||
             (span.point && latches_overlap(latch, &(struct latch){.span = span}))))
            return STATUS_OK;
    }
    return BROKEN("a prepared transaction %s %s\"%.*s\", but the leader holds no latch that covers "
                  "this until the decision",
                  access == SPAN_WRITE ? "writes" : "has read", span.point ? "" : "the span from ",
                  (int)span.start.len, (const char *)span.start.data);
}

static enum status check_part(const struct store *store, struct leader_prepared prepared,
                              struct error *error) {
    const Cairn__TxnCommit *part = prepared.part;
    const struct latch_guard *guard = store_held_guard(store, leader_id_of_part(part));
    if (!guard) return BROKEN("the engine has a prepared part whose latches are not held");
    if (prepared.head->ticket <= part->commit_id->begin)
        return BROKEN("a prepared part is not stored with the timestamp of its vote");
    if (prepared.head->ticket > store_status(store).applied_timestamp)
        return BROKEN("a range has voted yes, but its store does not know that the vote's "
                      "timestamp is used");
    for (size_t i = 0; i < part->n_reads && i < CHECKED_KEYS_MAX; i++)
        TRY(check_latched(guard, leader_span_of(part->reads[i]), SPAN_READ, error));
    for (size_t i = 0; i < part->n_writes && i < CHECKED_KEYS_MAX; i++)
        TRY(check_latched(guard, span_point(STORE_SPACE_DATA, rpc_slice(part->writes[i]->key)),
                          part->writes[i]->skip ? SPAN_READ : SPAN_WRITE, error));
    return STATUS_OK;
}

enum status leader_check_invariants(const struct leader_commands *commands, struct error *error) {
    const struct store *store = commands->mvcc->store;
    if (!store_held_is_settled(store)) return STATUS_OK;
    struct arena arena;
    arena_init(&arena, 0);
    struct span span = leader_prepared_span(commands, (struct txn_id){0, 0}, &arena);
    struct engine_iterator_options bounds = {.lower = span.start, .upper = span.end};
    struct engine_iterator *it = engine_iterator_new(store_engine(store), &bounds);
    enum status status = STATUS_OK;
    size_t count = 0;
    for (bool more = engine_iterator_seek_first(it); more && status == STATUS_OK;
         more = engine_iterator_next(it), count++) {
        struct leader_prepared prepared = {0};
        status = leader_prepared_unpack(engine_iterator_value(it), &arena, &prepared, error);
        if (status == STATUS_OK) status = check_part(store, prepared, error);
    }
    if (status == STATUS_OK && engine_iterator_status(it, NULL) == STATUS_OK &&
        count != store_status(store).undecided)
        status = BROKEN("the leader holds latches for a transaction that has no prepared part in "
                        "the engine");
    engine_iterator_free(it);
    arena_deinit(&arena);
    return status;
}
