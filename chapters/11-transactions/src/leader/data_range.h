/* data_range.h - what a range of the database is made of: versioned keys, transactions on them, and
 * who collects what is old. For ranges.h. */
#ifndef CAIRN_DATA_RANGE_H
#define CAIRN_DATA_RANGE_H

#include "commit_ages.h"
#include "leader_budget.h"
#include "ranges.h"

/* The machine's argument; outlives the ranges. */
struct data_range_parts {
    struct env *env;
    struct engine *engine;
    struct ticket_clock *tickets;
    bool has_clock_alone;            /* store.h */
    struct piggyback piggyback;      /* zeroed */
    _Atomic size_t lane_reply_bytes; /* zeroed */
    struct metrics *metrics;
    uint64_t retention_ns;                /* mvcc_collect.h; 0: the default */
    const struct mvcc_digester *digester; /* mvcc_digest.h; may be NULL */
    struct row_cache *row_cache;          /* row_cache.h; likewise */
    const struct feature_gate *features;  /* feature_level.h; likewise */
    /* Called with each new store, so that a higher layer can add commands. May be NULL. */
    void (*extend)(void *arg, struct store *store);
    void *extend_arg;
    hlc_timestamp (*hold_limit)(void *arg); /* mvcc_collect.h; may be NULL */
    void *hold_limit_arg;
    struct leader_budget budget;
    struct commit_ages ages;
    uint64_t next_gc_slice_ns; /* zeroed */
};

/* Once commands find their way: finishes what needs other ranges, too. The kv outlives the range's
 * `stop`. */
void data_range_serve(void *data_range, struct kv *kv);
/* As leader_check_invariants. */
enum status data_range_check_invariants(const void *data_range, struct error *error) MUST_CHECK;

extern const struct range_machine data_range_machine;
extern const struct range_layout data_range_layout;

#endif
