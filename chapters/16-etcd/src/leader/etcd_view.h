/* etcd_view.h - the stored rows, with an overlay of writes that are not yet proposed.
 *
 * The requests of a batch are evaluated in order on one view, so each sees those before it.
 *
 * Invariants
 *  1. A request that changes keys takes exactly one revision; any other takes none.
 *  2. A request that is rolled back leaves no trace.
 *  3. The state row is written last. A large batch is applied in portions, but readers read at the
 *     stored revision, so they see all of its versions or none.
 *
 * Runs on the loop or on a lane. Functions that read may return WOULD_BLOCK (also after too much
 * work for the loop), IO or CORRUPT. */
#ifndef CAIRN_ETCD_VIEW_H
#define CAIRN_ETCD_VIEW_H

#include "etcd_layout.h"
#include "memtable.h"
#include "mvcc.h"

/* A unit of work is a row or a KiB that was read. */
enum { ETCD_LOOP_WORK_MAX = 4096 };
/* A read with a larger response leaves the loop (etcd_read_budget.h). */
enum { ETCD_LOOP_RESPONSE_MAX = 128 * 1024 };

struct etcd_write;

struct etcd_view {
    struct arena arena;
    struct error *error;
    struct etcd_state stored; /* as in the engine */
    struct etcd_state state;  /* with the overlay; the revision advances at etcd_view_commit */
    size_t work;
    bool has_scanned;      /* more than single rows */
    bool stops_when_large; /* WOULD_BLOCK beyond ETCD_LOOP_RESPONSE_MAX */
    struct buf scratch;    /* for callers, to encode a value */

    /* The current request: */
    enum etcd_error failure;
    struct buf changes; /* its EVENTS row */
    uint64_t key_weight, response_bytes;
    bool grows; /* it stores a value or grants a lease */

    /* Private: */
    struct mvcc_points points;
    struct memtable *overlay; /* full key to the position of its newest write; NULL while empty */
    struct etcd_write *writes;
    size_t write_count, write_capacity, committed_count;
    struct etcd_state committed;
    struct buf key;
};

struct etcd_row {
    struct slice key, value; /* valid until the next read of the same kind */
    int64_t revision;
    bool found;
};

/* Reads the state. Close the view even if this fails. `error` receives all later messages too. */
enum status etcd_view_open(struct etcd_view *view, const struct store_reader *reader,
                           struct error *error) MUST_CHECK;
void etcd_view_close(struct etcd_view *view);

/* The revision that the current request sees, including its own changes. */
int64_t etcd_view_revision(const struct etcd_view *view);
/* Records why the request fails and returns INVALID. For ETCD_OK it returns OK. */
enum status etcd_fail(struct etcd_view *view, enum etcd_error failure) MUST_CHECK;
/* Reports a malformed or missing row and returns CORRUPT. */
enum status etcd_corrupt(struct etcd_view *view, const char *what) MUST_CHECK;

/* The row as of `revision`. */
enum status etcd_view_get(struct etcd_view *view, enum etcd_section section, struct slice key,
                          int64_t revision, struct etcd_row *out) MUST_CHECK;

/* A visitor returns this to end the scan successfully. */
#define ETCD_SCAN_STOP STATUS_CLOSED
typedef enum status (*etcd_row_visitor)(struct etcd_view *view, const struct etcd_row *row,
                                        void *arg);
/* Visits the rows that exist at `revision`, in key order. The visitor may read and purge. */
enum status etcd_view_scan(struct etcd_view *view, enum etcd_section section,
                           struct etcd_interval keys, int64_t revision, etcd_row_visitor visit,
                           void *arg) MUST_CHECK;

/* These copy their arguments. Deleting from KEYS writes a tombstone. */
void etcd_view_put(struct etcd_view *view, enum etcd_section section, struct slice key,
                   int64_t revision, struct slice value);
void etcd_view_delete(struct etcd_view *view, enum etcd_section section, struct slice key,
                      int64_t revision);
/* Physically removes a version that no reader needs. It stays visible in this view. */
void etcd_view_purge(struct etcd_view *view, enum etcd_section section, struct slice key,
                     int64_t revision);

/* Each ends the current request. */
void etcd_view_commit(struct etcd_view *view);
void etcd_view_rollback(struct etcd_view *view);
/* Appends the writes of all committed requests; nothing if they changed nothing. */
void etcd_view_flush(struct etcd_view *view, struct write_batch *batch);

#endif
