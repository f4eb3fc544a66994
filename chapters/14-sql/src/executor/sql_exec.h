/* sql_exec.h - runs a plan: a tree of states that mirrors the read-only tree of sql_plan.h.
 *
 * Each operator has init, next, rescan and end, as in PostgreSQL's executor, but `next` gives a
 * batch of up to 1,024 rows (Graefe's Volcano, 1994, made vectorized by MonetDB/X100, 2005).
 *
 * Invariants
 *  1. A batch, and all it points to, is valid until the next call of next, rescan or close.
 *  2. Scans may suspend the coroutine, and so may all work that takes long, at the statement's
 *     pace. What a scan borrows from a page is held across that: the page's owner promises it.
 *  3. All memory comes from the statement's budget. Sorts and hash tables spill to disk before
 *     it is spent; all else ends with 53200 then.
 *  4. A batch that is given out has at least one selected row; only NULL means the end.
 *  5. A row that is not selected is never computed with, and never selected again.
 *  6. An operator asks its input for a batch only when it needs one.
 *
 * INSERT, UPDATE and DELETE nodes are not run here: whoever owns the transaction runs their input
 * and writes. Runs on a coroutine, or outside of one if storage does not suspend. */
#ifndef CAIRN_SQL_EXEC_H
#define CAIRN_SQL_EXEC_H

#include "sql_plan.h"
#include "sql_profile.h"
#include "sql_spans.h"
#include "sql_spill.h"

/* ---- the seam to storage -------------------------------------------------------------------- */

/* Rows as stored (row_codec.h), in the order asked for. */
struct sql_row_page {
    const struct slice *keys; /* whole keys, table and index included */
    const struct slice *values;
    uint32_t count;
};

/* A row that was to be locked. */
struct sql_locked_row {
    bool found; /* it is locked and still there; */
    struct slice value;
};

/* The first page of one span, read before its scan asks for it (sql_exec_prefetch.h). */
struct sql_prefetched {
    struct sql_row_page page;
    bool is_usable; /* otherwise the span was too large, or was not reached */
    bool has_more;  /* rows may follow the page */
    uint32_t cost;  /* rows and entries that were read for it */
    /* For the source: the keys that the page covers, and the snapshot. */
    struct slice start, end;
    uint64_t snapshot;
};

enum { SQL_PREFETCH_SPAN_ROWS = 128 }; /* at most; a larger span would gain nothing */

struct sql_prefetch_request {
    const struct sql_plan_scan *scan; /* takes no locks */
    const struct sql_span *spans;     /* distinct; they differ only in their prefixes */
    size_t span_count;
    uint64_t rows_wanted; /* of each span, as in scan_open */
    struct arena *arena;  /* for the rows */
    uint64_t bytes_max;   /* reading stops once the arena holds more */
};

/* How scans read. All may suspend but scan_close; a status other than OK comes with `error`. */
struct sql_row_source {
    void *context;
    /* Begins to read the rows of the spans (ascending; descending if scan->reverse), as the scan's
     * for_write and points say. rows_wanted: a hint how many will be asked for; 0: all. Spans and
     * scan outlive the cursor. */
    enum status (*scan_open)(void *context, const struct sql_plan_scan *scan,
                             const struct sql_span *spans, size_t span_count, uint64_t rows_wanted,
                             void **cursor, struct sql_error *error);
    /* At most max_rows (1 .. SQL_BATCH_ROWS) rows; fewer do not mean the end, none does. A scan
     * with a locking clause locks no others. The page is valid until the next call or close. */
    enum status (*scan_next)(void *cursor, uint32_t max_rows, struct sql_row_page *page,
                             struct sql_error *error);
    void (*scan_close)(void *cursor);
    /* The same, but not of rows: the cursor gives as values what a program (sql_program.h) makes of
     * them where they are stored. TOO_LARGE: read the rows instead. After TOO_LARGE from scan_next
     * the cursor gives the rows that are left. If the scan is on_trial, it gives rows first, and
     * results after scan_next has returned WOULD_BLOCK. NULL: the rows are here. */
    enum status (*results_open)(void *context, const struct sql_plan_scan *scan,
                                const struct sql_span *spans, size_t span_count,
                                struct slice program, void **cursor, struct sql_error *error);
    /* After TOO_LARGE from scan_next: the cursor goes on with the results of another program. */
    void (*results_resume)(void *cursor, struct slice program);
    /* Fills `out`, which is zeroed and has an element for each span. The rows do not count as read
     * yet, so a failure that concerns only them leaves their spans unusable. May be NULL. */
    enum status (*prefetch)(void *context, const struct sql_prefetch_request *request,
                            struct sql_prefetched *out, struct sql_error *error);
    /* From now on the page counts as read, as if the scan had just fetched it. Unless *is_current,
     * it must be read again instead. */
    enum status (*use_prefetched)(void *context, const struct sql_plan_scan *scan,
                                  const struct sql_prefetched *prefetched, bool *is_current,
                                  struct sql_error *error);
    bool may_pause; /* the client may stop fetching after any row */
    /* The next rows that the client sends, their values in the arena; none at the end. */
    enum status (*receive)(void *context, struct arena *arena, struct sql_batch *batch,
                           struct sql_error *error);
    /* Locks rows in the order of their keys, and reads their latest versions into the arena, until
     * it has `wanted` of them: *tried keys have been dealt with. 55P03 if the plan says NOWAIT and
     * another transaction has one. */
    enum status (*lock)(void *context, const struct sql_plan_lock *lock, const struct slice *keys,
                        uint32_t count, uint64_t wanted, struct arena *arena,
                        struct sql_locked_row *rows, uint32_t *tried, struct sql_error *error);
    /* A locked row has changed and cannot be tested again. The statement will be restarted. */
    enum status (*restart)(void *context, struct sql_error *error);
    /* A row that SKIP LOCKED has locked has changed, and may now belong elsewhere in the order or
     * in the join. Returns an error if the isolation level forbids that. May be NULL. */
    enum status (*accept_changed)(void *context, struct sql_error *error);
};

/* ---- running -------------------------------------------------------------------------------- */

struct sql_exec;

struct sql_exec_options {
    const struct sql_plan *plan;         /* outlives the execution; no INSERT, UPDATE, DELETE */
    const struct sql_row_source *source; /* may be NULL if the plan has no scans */
    const struct sql_eval_context *eval; /* params and the like; its arena is not used */
    struct budget *memory;               /* of all operators, and their pace; may be NULL */
    struct sql_profile *profile;         /* receives what the operators do; may be NULL */
    struct sql_spill_space *spill;       /* NULL: nothing spills */
    uint64_t work_bytes;                 /* an operator spills beyond it; 0: the budget decides */
    bool row_by_row;                     /* batches of one row, for calls with side effects */
};

/* Makes the states. Reads nothing yet. Free with sql_exec_close, on error too is *out NULL. */
enum status sql_exec_open(const struct sql_exec_options *options, struct sql_exec **out,
                          struct sql_error *error) MUST_CHECK;
/* The next rows: *out has at least one selected row; NULL at the end. After the end or an error
 * only rescan and close may be called. */
enum status sql_exec_next(struct sql_exec *exec, struct sql_batch **out,
                          struct sql_error *error) MUST_CHECK;
/* Says that the caller may stop after this many further rows; 0: it reads them all. A batch may
 * still be larger, but no further rows are locked. It holds until the next call. */
void sql_exec_set_demand(struct sql_exec *exec, uint64_t rows);
/* Another plan takes the place of the one that runs; it reads the same shared queries. */
enum status sql_exec_turn_to(struct sql_exec *exec, const struct sql_plan *plan,
                             struct sql_error *error) MUST_CHECK;
/* Rows for those who read `query`, a statement that writes. */
enum status sql_exec_share(struct sql_exec *exec, const struct sql_shared *query,
                           const struct sql_batch *rows, struct sql_error *error) MUST_CHECK;
/* For expressions over the plan's rows that others evaluate: those of UPDATE. */
struct sql_subqueries *sql_exec_subqueries(struct sql_exec *exec);
/* From the beginning again, with the same parameters. */
enum status sql_exec_rescan(struct sql_exec *exec, struct sql_error *error) MUST_CHECK;
/* Closes cursors, frees everything. NULL is fine. Never suspends. */
void sql_exec_close(struct sql_exec *exec);

#endif
