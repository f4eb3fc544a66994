/* txn_lock_log.h - the gateway's log of the reads that cannot go into the read set: those whose
 * validation ends when their lock is released, or checks only that the key exists. */
#ifndef CAIRN_TXN_LOCK_LOG_H
#define CAIRN_TXN_LOCK_LOG_H

#include "kv.pb-c.h"
#include "lock_mode.h"
#include "read_set.h"
#include "span.h"
#include "txn.h"
#include "txn_firm_rows.h"

enum txn_validation { TXN_VALIDATE_NOTHING, TXN_VALIDATE_EXISTENCE, TXN_VALIDATE_VERSION };

struct txn_log_entry {
    struct span span; /* both bounds are in one allocation, at `start` */
    enum txn_validation validation;
    bool tentative;
};

struct txn_last_lock {
    struct buf row; /* the key and then the value; emptied whenever locks are released */
    size_t key_bytes;
    enum lock_mode mode;
    hlc_timestamp version;
};

struct txn_lock_log {
    bool enabled;
    uint64_t requests;    /* locking reads so far */
    size_t reserved;      /* keys counted by txn_may_reserve */
    hlc_timestamp newest; /* of the versions that the running statement has locked */
    struct txn_log_entry *entries;
    size_t count, capacity, key_bytes;
    struct slice contended; /* the key whose lock the last commit attempt must wait for; or empty */
    bool declines_wait;     /* txn_decline_commit_wait */
    struct txn_last_lock last;
    struct txn_firm_rows firm;
    struct txn_exclusions *exclusions; /* txn_predicate.c */
    size_t excluded;                   /* fingerprints in all of them */
    struct txn_filter *filters;        /* txn_filter.c */
    size_t filter_count;
    struct txn_candidates *candidates, *collecting; /* txn_candidates.c: a list, and one of it */
};

/* Both record a read in the log. If they return false, the caller must add the read to the read
 * set. */
bool txn_log_key(struct txn *txn, unsigned flags, struct slice key, bool found);
bool txn_log_page(struct txn *txn, unsigned flags, struct span span,
                  const Cairn__KvScanReply *page);
/* After a locking read, raises lock_log.newest to `version`. */
void txn_log_version(struct txn *txn, unsigned flags, hlc_timestamp version);
/* Whether a read with these flags of txn_get (txn.h) depends only on the key's existence, and not
 * on its version. */
bool txn_ignores_version(const struct txn *txn, unsigned flags);
void txn_log_free_entry(struct txn_lock_log *log, const struct txn_log_entry *entry);
void txn_log_truncate(struct txn_lock_log *log, size_t count);
/* A cache of the last locked row. txn_last_lock_note stores a row that a leader has returned.
 * txn_last_lock_read answers a repeated locking read from it, or returns false if the caller must
 * ask the leader. */
void txn_last_lock_note(struct txn *txn, unsigned flags, struct slice key,
                        const Cairn__KvValue *value);
bool txn_last_lock_read(struct txn *txn, unsigned flags, struct slice key, struct arena *arena,
                        struct txn_value *out);

#endif
