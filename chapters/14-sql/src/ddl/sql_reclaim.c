/* sql_reclaim.c - chooses a note, and deletes what it names by keys or by ranges. */
#include "sql_reclaim.h"

#include "cluster_time.h"
#include "co.h"
#include "mvcc_collect.h"
#include "row_codec.h"
#include "sql_catalog_store.h"
#include "sql_holds.h"
#include "txn_bulk.h"
#include "txn_reserve_internal.h"
#include "txn_rows.h"

enum { SLICE_ROWS = 1000, PAUSE_FACTOR = 9, ABANDONED_MS = 24 * 3600 * 1000 };
enum { NEVER_USED = 1 }; /* an unused_since below all tickets */
#define PAUSE_MAX_NS (1 * NS_PER_S)
#define STEP_LIMIT_NS (30 * NS_PER_S)

/* One transaction. */
struct step {
    struct sql_reclaim *reclaim;
    struct txn *txn;
    struct arena arena;
    bool disk_is_full;
    bool met_stamp;              /* some note awaits a range deletion */
    hlc_timestamp horizon;       /* no older snapshot has to be kept */
    hlc_timestamp oldest_writer; /* see find_oldest_writer; 0: not asked yet */
    struct sql_catalog_dropped note;
    struct buf start, end;
    uint64_t deleted, cleared; /* keys: in the transaction, and by a range deletion */
};

/* ---- choosing a note ------------------------------------------------------------------------- */

/* The garbage collector's rule, including its exception for a disk that is nearly full. */
static enum status find_horizon(struct step *step, struct error *error) {
    const struct sql_server_options *options = step->reclaim->options;
    uint64_t retention_ns = options->retention_ns;
    hlc_timestamp held = HLC_MAX;
    if (options->engine == NULL || engine_writable(options->engine) != STATUS_NO_SPACE) {
        /* In a transaction of its own, because holds advance all the time. */
        struct txn *txn = txn_begin_beside(step->txn);
        enum status status = sql_holds_oldest(txn, &held, error);
        txn_free(txn);
        TRY(status);
    } else if (retention_ns > SHORT_RETENTION_NS) {
        retention_ns = SHORT_RETENTION_NS;
    }
    hlc_timestamp now = txn_read_timestamp(step->txn), retention = hlc_from_wall(retention_ns);
    if (now > retention) step->horizon = now - retention < held ? now - retention : held;
    return STATUS_OK;
}

/* Of other nodes' transactions we know only that none takes a day. */
static bool is_abandoned(const struct step *step, const struct sql_catalog_dropped *load) {
    const struct sql_server_options *options = step->reclaim->options;
    if (load->node_id != options->node_id) {
        uint64_t age_ns = clock_steps_elapsed_ns(cluster_time_steps(options->tickets),
                                                 hlc_from_wall(load->since_ms * NS_PER_MS),
                                                 txn_read_timestamp(step->txn));
        return age_ns / NS_PER_MS > ABANDONED_MS;
    }
    struct buf key = BUF_INIT;
    row_key_prefix(&key, load->what.table_id, 0);
    bool live = txn_manager_owns(options->txns, buf_slice(&key));
    buf_deinit(&key);
    return !live;
}

/* Whether a transaction that began by this timestamp may still write the note's storage. */
static bool may_have_writer(struct step *step, const struct sql_catalog_dropped *note,
                            hlc_timestamp began_by) {
    const struct sql_reclaim *reclaim = step->reclaim;
    if (note->what.index_id == 0 || note->since_ms != 0 || !reclaim->find_oldest_writer)
        return false;
    if (step->oldest_writer == 0 &&
        reclaim->find_oldest_writer(reclaim->arg, &step->oldest_writer) != STATUS_OK)
        return true;
    return step->oldest_writer != HLC_MAX && step->oldest_writer <= began_by;
}

static bool is_due(void *arg, const struct sql_catalog_dropped *note) {
    struct step *step = arg;
    if (note->since_ms != 0) return is_abandoned(step, note);
    step->met_stamp |= note->unused_since != 0;
    return note->unused_since <= step->horizon &&
           (note->unused_since <= NEVER_USED || !may_have_writer(step, note, note->unused_since));
}

static enum status choose_note(struct step *step, struct error *error) {
    step->horizon = NEVER_USED;
    enum status status =
        sql_catalog_first_dropped(step->txn, is_due, step, &step->arena, &step->note, error);
    if (status != STATUS_BUSY || !step->met_stamp) return status;
    TRY(find_horizon(step, error));
    return sql_catalog_first_dropped(step->txn, is_due, step, &step->arena, &step->note, error);
}

/* ---- deleting -------------------------------------------------------------------------------- */

/* Resumes at last_swept, so as not to step over the tombstones of earlier slices. */
static enum status delete_keys(struct step *step, struct error *error) {
    struct slice *last = &step->note.last_swept;
    struct txn_scan scan = {.start = last->len > 0 ? *last : buf_slice(&step->start),
                            .end = buf_slice(&step->end),
                            .limit = SLICE_ROWS};
    struct txn_rows rows = txn_rows_open(step->txn, scan);
    for (; txn_rows_next(&rows, error); step->deleted++) {
        rows.status = txn_delete(step->txn, rows.row->key, error);
        if (rows.left == 1) *last = arena_dup_slice(&step->arena, rows.row->key);
    }
    return txn_rows_close(&rows);
}

/* The note of a load is always rewritten: if the load is still running, it then cannot commit. */
static enum status delete_or_stamp(struct step *step, struct error *error) {
    struct sql_catalog_dropped *note = &step->note;
    bool is_load = note->since_ms != 0;
    txn_savepoint_id start = txn_savepoint(step->txn);
    if (!may_have_writer(step, note, HLC_MAX)) {
        TRY(delete_keys(step, error));
        if (step->deleted < SLICE_ROWS)
            return sql_catalog_forget_dropped(step->txn, note->what, error);
    }
    note->since_ms = 0;
    txn_rollback_to(step->txn, start);
    step->deleted = 0;
    note->unused_since = is_load ? NEVER_USED : txn_read_timestamp(step->txn);
    if (step->disk_is_full) TRY(txn_use_reserve(step->txn, error));
    return sql_catalog_put_dropped(step->txn, note, error);
}

static enum status clear_next_range(struct step *step, struct error *error) {
    struct sql_reclaim *reclaim = step->reclaim;
    struct sql_catalog_name what = step->note.what;
    struct slice end = buf_slice(&step->end);
    if (what.table_id != reclaim->clearing.table_id ||
        what.index_id != reclaim->clearing.index_id) {
        reclaim->clearing = what;
        buf_swap(&reclaim->resume, &step->start);
    }
    TRY(txn_clear_next(step->txn, &reclaim->resume, end, step->note.unused_since, &step->cleared,
                       error));
    counter_add(reclaim->rows, step->cleared);
    counter_add(reclaim->ranges, step->cleared > 0);
    if (!slice_equal(buf_slice(&reclaim->resume), end)) return STATUS_OK;
    reclaim->clearing = (struct sql_catalog_name){0};
    return sql_catalog_forget_dropped(step->txn, what, error);
}

static enum status run_step(struct step *step, struct error *error) {
    TRY(choose_note(step, error));
    struct sql_catalog_name what = step->note.what;
    row_key_prefix(&step->start, what.table_id, what.index_id);
    row_key_prefix(&step->end, what.table_id, what.index_id == 0 ? UINT32_MAX : what.index_id + 1);
    TRY(step->note.unused_since != 0 ? clear_next_range(step, error)
                                     : delete_or_stamp(step, error));
    TRY(txn_commit(step->txn, error));
    counter_add(step->reclaim->rows, step->deleted);
    return STATUS_OK;
}

static enum status try_step(struct sql_reclaim *reclaim, bool disk_is_full, uint64_t *keys) {
    struct env *env = reclaim->options->env;
    struct request request = request_init(env_deadline_ns(env, STEP_LIMIT_NS));
    struct error error = {.status = STATUS_OK};
    request.priority = PRIORITY_LOW;
    request.principal = PRINCIPAL_NODE;
    struct step step = {.reclaim = reclaim,
                        .txn = txn_begin(reclaim->options->txns, &request),
                        .disk_is_full = disk_is_full};
    arena_init(&step.arena, 0);
    enum status status = run_step(&step, &error);
    *keys = step.deleted + step.cleared;
    buf_deinit(&step.start);
    buf_deinit(&step.end);
    arena_deinit(&step.arena);
    txn_free(step.txn);
    if (status == STATUS_CORRUPT || status == STATUS_INVALID)
        log_error(env_log(env), "sql", "cannot sweep: %s", error.message);
    return status;
}

/* ---- the interface --------------------------------------------------------------------------- */

enum status sql_reclaim_step(struct sql_reclaim *reclaim) {
    struct env *env = reclaim->options->env;
    uint64_t start_ns = env_now_ns(env), keys;
    enum status status = try_step(reclaim, false, &keys);
    if (status == STATUS_NO_SPACE) status = try_step(reclaim, true, &keys);
    if (status != STATUS_OK || keys < SLICE_ROWS) return status;
    /* This node may have no clients, but the work loads other nodes too. */
    uint64_t pause_ns = PAUSE_FACTOR * (env_now_ns(env) - start_ns);
    return co_sleep(env, pause_ns < PAUSE_MAX_NS ? pause_ns : PAUSE_MAX_NS);
}

void sql_reclaim_init(struct sql_reclaim *reclaim, const struct sql_server_options *options) {
    *reclaim = (struct sql_reclaim){.options = options};
    reclaim->rows = metrics_counter(options->metrics, "cairn_sql_swept_rows_total",
                                    "Rows of dropped tables deleted by this node.");
    reclaim->ranges = metrics_counter(options->metrics, "cairn_sql_swept_ranges_total",
                                      "Range deletions of dropped tables sent by this node.");
}

void sql_reclaim_deinit(struct sql_reclaim *reclaim) { buf_deinit(&reclaim->resume); }
