/* sql_job.c - jobs: slices, leases, and what becomes of a job that cannot be done. */
#include "sql_job.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "co_join.h"
#include "feature_level.h"
#include "mem.h"
#include "retry.h"
#include "rpc.h"
#include "sql_access.h"
#include "sql_bulk.h"
#include "sql_changes.h"
#include "sql_database.h"
#include "sql_job_row.h"
#include "sql_locked_rows.h"
#include "sql_path.h"
#include "sql_row_entries.h"
#include "sql_row_writer.h"
#include "sql_sorted_build.h"
#include "sql_task.h"
#include "txn_buffer.h"
#include "txn_locks.h"
#include "txn_reserve_internal.h"

enum { FIRST_ROWS = 256, ROWS_MAX = 1024, ATTEMPTS_MAX = 30, KEPT_MAX = 20 };
enum { STORED_SETTINGS_BYTES_MAX = 64 * 1024, SLICE_BYTES_MAX = 16 << 20 };
#define RENEWAL_INTERVAL_NS (1 * NS_PER_S)
#define SLICE_LIMIT_NS (10 * NS_PER_S)
#define UNDO_LOCK_TIMEOUT_NS (3 * NS_PER_S)
#define HURRIED_UNDO_LOCK_TIMEOUT_NS (100 * NS_PER_MS)
#define SHORTAGE_LIMIT_NS (10 * NS_PER_S) /* a flush or a compaction may bring space back */
#define PAUSE_MIN_NS (1 * NS_PER_MS)
#define PAUSE_MAX_NS (500 * NS_PER_MS)

static const struct sql_job_kind *find_kind(const struct sql_server *server, const char *name) {
    const struct sql_job_kinds *jobs = &server->upcalls->jobs;
    const struct sql_job_kind *const kinds[] = {jobs->create_index, jobs->alter_table,
                                                jobs->reindex};
    for (size_t i = 0; i < ARRAY_LEN(kinds); i++) {
        if (strcmp(kinds[i]->name, name) == 0) return kinds[i];
    }
    return NULL;
}

bool sql_job_builds(const struct sql_job_slice *slice, const struct sql_job_kind *kind,
                    const struct sql_index *index) {
    const struct sql_job_kinds *jobs = &slice->context->upcalls->jobs;
    if (kind == jobs->create_index) return index->id == slice->object_id;
    if (kind == jobs->reindex) return index->replaces != 0;
    return sql_index_is_new_unique(index);
}

/* ---- one transaction ------------------------------------------------------------------------- */

enum outcome { JOB_RUNNING, JOB_DONE, JOB_TAKEN_BACK, JOB_LOST /* to another node */ };

enum undo_mode {
    UNDO_PATIENT, /* waits some seconds for each lock, and then goes on without it */
    UNDO_HURRIED, /* the client must not wait, so the step fails unless the locks are free */
    UNDO_DEFERRED /* only records the failure; whoever adopts the job undoes it */
};

/* How far slices that only read have come beyond the job's row. */
struct unsaved_progress {
    bool is_set;
    uint32_t stored_pass; /* it applies while the row has these two values */
    uint64_t stored_rows;
    uint64_t rows;
    struct buf next, end;
};

/* A coroutine that renews the lease while a step waits. */
struct lease_keeper {
    struct co *co;               /* NULL: it is not running */
    struct sql_context *context; /* of the step */
    uint64_t run_entries;        /* the progress of a sorted run, which it saves */
    bool has_lost_job;           /* the job is finished, or in other hands */
};

/* A job in the hands of one coroutine. */
struct worker {
    struct sql_server *server;
    uint64_t id;
    bool adopted;               /* no client waits for it */
    struct sql_context *client; /* runs every step but the undo; may be NULL */
    uint64_t max_rows;
    bool has_read_rows;
    enum outcome outcome;
    struct sql_error why; /* it is to be taken back, or was; no SQLSTATE: it goes well */
    enum undo_mode undo_mode;
    /* A step's descriptors. Of no budget: a job that lacks memory is read to be taken back. */
    struct arena read;
    struct sql_bulk_sample *sample; /* of an index build; may be NULL */
    struct sql_sorted_build sorted;
    bool skips_commit; /* the current step has nothing that is worth saving */
    struct unsaved_progress unsaved;
    struct lease_keeper keeper;
    uint64_t renewal_due_ns;       /* of the lease */
    uint64_t shortage_deadline_ns; /* 0: the disk has refused no step since the last success */
};

static bool is_undoing(const struct worker *worker) { return worker->why.sqlstate[0] != '\0'; }

static bool must_give_way(const struct worker *worker, const JobDescriptor *job) {
    bool elsewhere = job->node_id != worker->server->options.node_id;
    return worker->adopted && elsewhere && sql_job_is_leased(worker->server, job);
}

/* The lease only saves work, so a failure to renew it is ignored. If the job has been undone, this
 * cancels the step, which may be waiting for a lock. */
static void renew_lease(struct worker *worker) {
    struct lease_keeper *keeper = &worker->keeper;
    struct sql_task task;
    struct error ignored;
    JobDescriptor *job = NULL;
    struct env *env = worker->server->options.env;
    if (env_now_ns(env) < worker->renewal_due_ns) return;
    worker->renewal_due_ns = env_deadline_ns(env, RENEWAL_INTERVAL_NS);
    sql_task_begin(&task, worker->server, SQL_JOB_LEASE_NS, PRIORITY_NORMAL);
    enum status status =
        sql_job_read(task.txn, worker->id, TXN_FOR_UPDATE, &task.arena, &job, &ignored);
    keeper->has_lost_job = status == STATUS_NOT_FOUND ||
                           (status == STATUS_OK && (job->finished || must_give_way(worker, job)));
    if (status == STATUS_OK && sql_job_has_failed(job))
        cancel_token_cancel(&keeper->context->cancel);
    if (status == STATUS_OK && !keeper->has_lost_job) {
        job->run_entries = keeper->run_entries;
        status = sql_job_write(worker->server, task.txn, job, &ignored);
        if (status == STATUS_OK) status = txn_commit(task.txn, &ignored);
    }
    (void)sql_task_end(&task, status);
}

static void keep_lease(void *arg) {
    struct worker *worker = arg;
    while (!worker->keeper.has_lost_job && !co_cancelled(co_self()) &&
           co_sleep(worker->server->options.env, RENEWAL_INTERVAL_NS) == STATUS_OK)
        renew_lease(worker);
    worker->keeper.co = NULL;
}

static void start_keeper(struct worker *worker, struct sql_context *context) {
    struct co_pool *pool = worker->server->options.coroutines;
    worker->keeper = (struct lease_keeper){.context = context};
    if (pool != NULL && co_spawn(pool, keep_lease, worker, &worker->keeper.co) != STATUS_OK)
        worker->keeper.co = NULL;
}

static void stop_keeper(struct worker *worker) {
    if (worker->keeper.co == NULL) return;
    co_cancel(worker->keeper.co);
    co_join(worker->keeper.co);
}

/* BUSY ends the sorted run. */
static enum status report_progress(void *arg, uint64_t run_entries) {
    struct worker *worker = arg;
    worker->keeper.run_entries = run_entries;
    renew_lease(worker);
    return worker->keeper.has_lost_job ? STATUS_BUSY : STATUS_OK;
}

/* Begins the step's transaction, if it has none. */
static enum status load(struct worker *worker, struct sql_job_slice *slice, unsigned flags,
                        JobDescriptor **job, struct sql_error *error) {
    struct error lower = {.status = STATUS_NOT_FOUND};
    struct txn *txn = sql_transaction(slice->context);
    txn_isolate(txn, TXN_SERIALIZABLE);
    enum status status = sql_job_read(txn, worker->id, flags, &worker->read, job, &lower);
    return status == STATUS_OK ? STATUS_OK : sql_error_from(error, &lower);
}

struct visitor {
    sql_visit_rows visit;
    struct sql_job_slice *slice;
    struct sql_bulk_sample *sample;
    uint64_t position;
    const struct sql_job_kind *kind;
};

/* For an index that is not unique. TOO_LARGE: try fewer rows. */
static enum status put_entries(struct sql_context *context, struct sql_row_entries *entries,
                               uint32_t index, const struct sql_batch *rows,
                               struct sql_error *error) {
    for (uint32_t r = 0; r < rows->row_count; r++) {
        if (r > 0 && txn_buffer_bytes(context->txn) > SLICE_BYTES_MAX)
            return sql_error_from_status(error, STATUS_TOO_LARGE);
        TRY(sql_row_entries_make(entries, index, rows, r, error));
        for (uint32_t i = 0; i < entries->list.count; i++)
            TRY(sql_entry_write(context, context->txn, entries->list.keys[i], &entries->list.value,
                                error));
    }
    return STATUS_OK;
}

/* sql_backfill makes at most one entry for a row, so it cannot fill an inverted index. */
static enum status backfill_inverted(const struct visitor *visitor, const struct sql_batch *rows,
                                     struct sql_error *error) {
    const struct sql_job_slice *slice = visitor->slice;
    enum status status = STATUS_OK;
    for (uint32_t i = 1; i < slice->table->index_count && status == STATUS_OK; i++) {
        const struct sql_index *index = &slice->table->indexes[i];
        if (index->method != SQL_GIN || !sql_job_builds(slice, visitor->kind, index)) continue;
        struct sql_row_entries entries;
        sql_row_entries_init(&entries, slice->arena, slice->context->server, slice->table);
        status = put_entries(slice->context, &entries, i, rows, error);
        sql_row_entries_deinit(&entries);
    }
    return status;
}

static enum status sample_and_visit(void *arg, const struct sql_batch *rows,
                                    struct sql_error *error) {
    struct visitor *visitor = arg;
    sql_bulk_sample_add(visitor->sample, visitor->slice->table, rows, visitor->position);
    visitor->position += rows->row_count;
    TRY(backfill_inverted(visitor, rows, error));
    return visitor->visit(visitor->slice, rows, error);
}

/* A slice of a single row waits for its lock: so one that is written all the time has its turn
 * too. */
static enum status walk_on(struct worker *worker, struct sql_job_slice *slice, JobDescriptor *job,
                           struct sql_error *error) {
    struct sql_context *context = slice->context;
    struct sql_walk walk = {.table = slice->table};
    unsigned flags = worker->max_rows == 1 ? TXN_FOR_UPDATE : 0;
    size_t skipped_before = job->n_skipped;
    uint64_t storage_id = 0;
    uint32_t index_id;
    bool begun = row_key_read_prefix(rpc_slice(job->next), &storage_id, &index_id);
    if (begun && storage_id == sql_table_storage(slice->table)) { /* not truncated since */
        walk.rows = job->rows;
        buf_append_slice(&walk.next, rpc_slice(job->next));
        buf_append_slice(&walk.end, rpc_slice(job->end));
    }
    const struct sql_job_kind *kind = find_kind(worker->server, job->kind);
    if (kind == context->upcalls->jobs.create_index && !begun && worker->sample == NULL)
        worker->sample = sql_bulk_sample_new(worker->server, slice->table);
    struct visitor visitor = {kind->pass(slice->table, job->pass), slice, worker->sample, walk.rows,
                              kind};
    struct sql_locked_rows locked = {slice, job, sql_locked_rows_flags(slice, kind)};
    if (job->pass == 0 && locked.flags != 0) {
        flags = worker->max_rows == 1 ? locked.flags : TXN_LOOSE;
        walk.select = sql_locked_rows_select;
        walk.select_arg = &locked;
    }
    sql_bulk_use_batches(context->txn);
    enum status status = sql_walk_bound(&walk, context->txn, error);
    if (status == STATUS_OK && !begun)
        status = sql_sorted_build_estimate(&worker->sorted, slice, kind, error);
    bool sorts = sql_sorted_build_applies(&worker->sorted, slice, kind, job);
    if (status == STATUS_OK && sorts)
        status = sql_sorted_build_run(&worker->sorted, slice, kind, &walk, worker->sample, error);
    else if (status == STATUS_OK)
        status = sql_walk_rows(&walk, context->txn, flags, worker->max_rows, &context->memory,
                               sample_and_visit, &visitor, error);
    worker->skips_commit = !sorts && !walk.done && !txn_has_writes(context->txn) &&
                           job->n_skipped == skipped_before &&
                           env_now_ns(worker->server->options.env) < worker->renewal_due_ns;
    job->pass += walk.done;
    if (walk.done) buf_clear(&walk.next);
    job->rows = walk.rows;
    job->next = rpc_bytes(arena_dup_slice(slice->arena, buf_slice(&walk.next)));
    job->end = rpc_bytes(arena_dup_slice(slice->arena, buf_slice(&walk.end)));
    sql_walk_deinit(&walk);
    return status;
}

static enum status revisit_skipped(struct worker *worker, struct sql_job_slice *slice,
                                   JobDescriptor *job, struct sql_error *error) {
    const struct sql_job_kind *kind = find_kind(worker->server, job->kind);
    struct sql_locked_rows locked = {slice, job, sql_locked_rows_flags(slice, kind)};
    if (locked.flags == 0) locked.flags = TXN_FOR_UPDATE; /* the new parts have been dropped */
    return sql_locked_rows_revisit(&locked, worker->max_rows, kind->pass(slice->table, 0), slice,
                                   error);
}

static void add_unsaved_progress(const struct unsaved_progress *unsaved, JobDescriptor *job) {
    if (!unsaved->is_set || unsaved->stored_pass != job->pass || unsaved->stored_rows != job->rows)
        return;
    job->rows = unsaved->rows;
    job->next = rpc_bytes(buf_slice(&unsaved->next));
    job->end = rpc_bytes(buf_slice(&unsaved->end));
}

static void note_unsaved_progress(struct unsaved_progress *unsaved, const JobDescriptor *stored,
                                  const JobDescriptor *job) {
    unsaved->is_set = true;
    unsaved->stored_pass = stored->pass;
    unsaved->stored_rows = stored->rows;
    unsaved->rows = job->rows;
    buf_clear(&unsaved->next);
    buf_append_slice(&unsaved->next, rpc_slice(job->next));
    buf_clear(&unsaved->end);
    buf_append_slice(&unsaved->end, rpc_slice(job->end));
}

/* Makes a context of the worker's own act like the session that began the job. */
static enum status impersonate(struct sql_job_slice *slice, const JobDescriptor *job,
                               struct sql_error *error) {
    struct sql_context *context = slice->context;
    const char *schema = slice->table->object.schema;
    (void)snprintf(context->path.temporary, sizeof context->path.temporary, "%s",
                   sql_path_temporary_node(schema) != 0 ? schema : "");
    sql_path_changed(context, sql_setting(context, "search_path"));
    TRY(sql_database_enter_job(context, job->role, error));
    context->upcalls->settings.import(context, rpc_slice(job->settings));
    return context->upcalls->settings.set(context, "TimeZone", job->time_zone, error);
}

/* If no row needed a write, the reads are not validated: the rows may change meanwhile. The worker
 * remembers the progress, and a new transaction saves it when the lease is due for renewal. */
static enum status work(struct worker *worker, struct sql_job_slice *slice, JobDescriptor *job,
                        struct sql_error *error) {
    struct sql_context *context = slice->context;
    const JobDescriptor before = *job;
    if (worker->adopted) TRY(impersonate(slice, job, error));
    add_unsaved_progress(&worker->unsaved, job);
    worker->has_read_rows = true;
    /* It must not wait for one key while it holds the locks of many rows. */
    if (worker->max_rows > 1) txn_decline_commit_wait(context->txn);
    enum status status = sql_locked_rows_are_due(job) ? revisit_skipped(worker, slice, job, error)
                                                      : walk_on(worker, slice, job, error);
    /* The job would wait for itself. */
    if (status != STATUS_OK && error->cause == CAUSE_TABLE_BUSY &&
        error->object_id == job->table_id)
        return sql_error_set(error, "55006",
                             "a function cannot change table \"%s\" while it is being altered",
                             slice->table->object.name);
    TRY(status);
    if (txn_has_writes(context->txn)) return STATUS_OK;
    context->upcalls->transaction.rollback(context);
    if (worker->skips_commit) note_unsaved_progress(&worker->unsaved, &before, job);
    return STATUS_OK;
}

/* The first step. Its fence fails those that the wait has missed, such as a silent node's, so no
 * row that ignores the change can appear behind the walk. */
static enum status end_old_writers(struct sql_job_slice *slice, JobDescriptor *job,
                                   struct sql_error *error) {
    struct sql_context *context = slice->context;
    hlc_timestamp before_wait = txn_read_timestamp(context->txn);
    TRY(context->upcalls->lock.earlier_writers(context, job->table_id, error));
    sql_catalog_raise_fence(&context->catalog, slice->table, before_wait);
    job->has_old_writers = false;
    return STATUS_OK;
}

/* The last steps change descriptors, so they wait for other schema changes. */
static enum status lock_table(struct sql_job_slice *slice, struct sql_error *error) {
    return sql_lock_table(slice->context, slice->table, AST_LOCK_SHARE_UPDATE_EXCLUSIVE, error);
}

static enum status finish(struct worker *worker, struct sql_job_slice *slice, JobDescriptor *job,
                          struct sql_error *error) {
    struct sql_context *context = slice->context;
    TRY(lock_table(slice, error));
    job->finished = true;
    job->settings.len = 0;
    if (sql_bulk_sample_save(worker->sample, context, slice->table))
        sql_changes_note_analysis(context, slice->table);
    TRY(find_kind(worker->server, job->kind)->finish(slice, error));
    return context->upcalls->lock.fenced_writers(context, error);
}

static enum status unless_refused(const struct worker *worker, enum status status) {
    bool gives_up_lock = status == STATUS_INVALID && worker->undo_mode == UNDO_PATIENT;
    return gives_up_lock || status == STATUS_NO_SPACE ? STATUS_OK : status;
}

/* An undo must end, so it goes on without a lock that it does not get. */
static enum status undo(struct worker *worker, struct sql_job_slice *slice, JobDescriptor *job,
                        struct sql_error *error) {
    struct sql_context *context = slice->context;
    job->settings.len = job->n_skipped = 0;
    job->sqlstate = arena_strdup(slice->arena, worker->why.sqlstate);
    job->message = arena_strdup(slice->arena, worker->why.message);
    job->detail = arena_strdup(slice->arena, worker->why.detail);
    if (worker->undo_mode == UNDO_DEFERRED) return STATUS_OK;
    context->lock_timeout_ns =
        worker->undo_mode == UNDO_HURRIED ? HURRIED_UNDO_LOCK_TIMEOUT_NS : UNDO_LOCK_TIMEOUT_NS;
    TRY(unless_refused(worker, lock_table(slice, error)));
    job->finished = true;
    TRY(find_kind(worker->server, job->kind)->undo(slice, error));
    return unless_refused(worker, context->upcalls->lock.fenced_writers(context, error));
}

static enum status advance(struct worker *worker, struct sql_job_slice *slice, JobDescriptor *job,
                           struct sql_error *error) {
    struct sql_context *context = slice->context;
    const struct sql_job_kind *kind = find_kind(worker->server, job->kind);
    slice->object_id = job->object_id;
    TRY(sql_catalog_view_read_id(&context->catalog, job->table_id, &slice->table, error));
    context->catalog.database_id = slice->table->object.database_id;
    context->catalog.locale = slice->table->object.locale;
    if (is_undoing(worker)) return undo(worker, slice, job, error);
    bool has_rows_left = job->n_skipped > 0 || kind->pass(slice->table, job->pass) != NULL;
    start_keeper(worker, context);
    enum status status = job->has_old_writers ? end_old_writers(slice, job, error)
                         : has_rows_left      ? work(worker, slice, job, error)
                                              : finish(worker, slice, job, error);
    stop_keeper(worker);
    return status;
}

/* A slice may have run stored code, so it commits as a client's transaction does. If a writer has
 * taken a key meanwhile, the next attempt finds out whether that is a duplicate. */
static enum status commit_slice(struct sql_context *context, struct sql_error *error) {
    enum status status = context->upcalls->transaction.commit(context, error);
    bool taken =
        status == STATUS_INVALID && strcmp(error->sqlstate, SQLSTATE_UNIQUE_VIOLATION) == 0;
    return taken ? sql_error_from_status(error, STATUS_CONFLICT) : status;
}

/* Locks the job's row, so that slices cannot starve CANCEL JOB. CONFLICT unless the job is where
 * the step found it; its lease may have been renewed. */
static enum status lock_job(struct worker *worker, struct sql_job_slice *slice,
                            const JobDescriptor *before, struct sql_error *error) {
    JobDescriptor *now = NULL;
    TRY(load(worker, slice, TXN_FOR_UPDATE, &now, error));
    bool overtaken = now->finished || now->pass != before->pass || now->rows != before->rows ||
                     now->has_old_writers != before->has_old_writers ||
                     now->n_skipped != before->n_skipped ||
                     sql_job_has_failed(now) != sql_job_has_failed(before);
    return overtaken ? sql_error_from_status(error, STATUS_CONFLICT) : STATUS_OK;
}

static void adopt_failure(struct worker *worker, const JobDescriptor *job) {
    (void)sql_error_set(&worker->why, job->sqlstate, "%s", job->message);
    if (strcmp(job->sqlstate, SQLSTATE_DISK_FULL) == 0) /* a job does not store the hint */
        (void)sql_error_from_status(&worker->why, STATUS_NO_SPACE);
    sql_error_detail(&worker->why, "%s", job->detail);
}

/* Advances the job, unless somebody else has finished it. */
static enum status step(struct worker *worker, struct sql_job_slice *slice,
                        struct sql_error *error) {
    struct sql_context *context = slice->context;
    struct error lower = {.status = STATUS_OK};
    JobDescriptor *job = NULL;
    TRY(load(worker, slice, is_undoing(worker) ? TXN_FOR_UPDATE : TXN_LOOSE, &job, error));
    if (sql_job_has_failed(job) && !job->finished && !is_undoing(worker)) {
        adopt_failure(worker, job); /* the next step undoes it */
        return STATUS_OK;
    }
    const JobDescriptor before = *job;
    job->run_entries = 0;
    worker->skips_commit = false;
    if (context != worker->client) {
        mem_free(context->user);
        context->request.principal = context->user = mem_strdup(job->user);
        txn_set_request(context->txn, &context->request);
    }
    context->upcalls->lock.job(context, job->table_id);
    if (must_give_way(worker, job)) {
        worker->outcome = JOB_LOST;
    } else if (!job->finished) {
        enum status status =
            sql_statement_confirm(context, advance(worker, slice, job, error), error);
        if (status != STATUS_NOT_FOUND) TRY(status);
        if (status == STATUS_OK && worker->skips_commit) return STATUS_OK;
        job->finished |= status == STATUS_NOT_FOUND; /* dropped meanwhile */
        TRY(lock_job(worker, slice, &before, error));
        if (sql_job_write(worker->server, context->txn, job, &lower) != STATUS_OK ||
            (is_undoing(worker) && txn_use_reserve(context->txn, &lower) != STATUS_OK))
            return sql_error_from(error, &lower);
        TRY(commit_slice(context, error));
        worker->unsaved.is_set = false;
        if (worker->has_read_rows) /* the first progress is saved at once */
            worker->renewal_due_ns =
                env_deadline_ns(worker->server->options.env, RENEWAL_INTERVAL_NS);
    }
    if (job->finished || worker->undo_mode == UNDO_DEFERRED)
        worker->outcome = sql_job_has_failed(job) ? JOB_TAKEN_BACK : JOB_DONE;
    if (worker->outcome == JOB_TAKEN_BACK) adopt_failure(worker, job);
    return STATUS_OK;
}

static enum status run_step_in(struct sql_context *context, struct worker *worker,
                               struct sql_error *error) {
    struct sql_catalog_pins pins = {0}, *outer_pins = context->catalog.pins;
    struct sql_definition_scope *outer_definition = context->catalog.definition;
    struct arena arena;
    struct sql_job_slice slice = {.context = context, .arena = &arena};
    arena_init_from(&arena, &context->memory);
    arena_init(&worker->read, 0);
    context->catalog.pins = &pins;
    context->catalog.definition = NULL;
    sql_statement_go_on(context);
    enum status status = step(worker, &slice, error);
    context->upcalls->transaction.rollback(context);
    context->catalog.pins = outer_pins;
    context->catalog.definition = outer_definition;
    sql_catalog_pins_release(&pins);
    arena_deinit(&worker->read);
    arena_deinit(&arena);
    return status;
}

/* In the client's session, so that its timeouts and its locks count. Nothing cancels an undo. */
static enum status run_step(struct worker *worker, struct sql_error *error) {
    if (worker->client && !is_undoing(worker)) return run_step_in(worker->client, worker, error);
    const struct sql_node_upcalls *node = &worker->server->upcalls->node;
    struct sql_context *context = node->open(worker->server);
    if (is_undoing(worker)) context->request.cancel = NULL;
    enum status status = run_step_in(context, worker, error);
    /* pg_cancel_backend of the step's session ends the job. */
    bool signaled = context->cancel.cancelled && worker->outcome == JOB_RUNNING;
    if (signaled) status = sql_error_from_status(error, STATUS_CANCELLED);
    status = node->close(context, status, error);
    return signaled && strcmp(error->sqlstate, SQLSTATE_QUERY_CANCELED) == 0 ? STATUS_INVALID
                                                                             : status;
}

/* ---- to the end ------------------------------------------------------------------------------ */

static enum status pause_after(struct worker *worker, unsigned attempts) {
    struct sql_server *server = worker->server;
    return co_sleep(server->options.env,
                    backoff_pause_ns(&server->prng, PAUSE_MIN_NS, PAUSE_MAX_NS, attempts));
}

static enum status leave_to_others(struct sql_error *error) {
    (void)sql_error_set(error, SQLSTATE_STATEMENT_COMPLETION_UNKNOWN,
                        "the outcome of the schema change is unknown");
    sql_error_hint(error, "SHOW JOBS tells what becomes of it.");
    return STATUS_UNKNOWN_OUTCOME;
}

/* Below feature level 10, the node that adopts a job might overlook its failure, and complete
 * it. */
static bool must_hurry(const struct worker *worker) {
    const struct sql_context *client = worker->client;
    return client && (client->lock_timeout_ns > 0 || client->cancel.cancelled) &&
           feature_enabled(worker->server->options.features, FEATURE_LEVEL_10);
}

/* Returns `status`, whose reason is in `error`; or OK if it is too late, and the job is done. */
static enum status take_back(struct worker *worker, enum status status, struct sql_error *error) {
    struct sql_error failure = {0};
    worker->why = *error;
    worker->undo_mode = must_hurry(worker) ? UNDO_HURRIED : UNDO_PATIENT;
    worker->outcome = JOB_RUNNING;
    for (unsigned failures = 0; worker->outcome == JOB_RUNNING;) {
        if (run_step(worker, &failure) == STATUS_OK) continue;
        if (worker->undo_mode == UNDO_HURRIED && strcmp(failure.sqlstate, "55P03") == 0)
            worker->undo_mode = UNDO_DEFERRED;
        if (failures == ATTEMPTS_MAX || pause_after(worker, failures++) != STATUS_OK)
            return leave_to_others(error);
    }
    if (worker->undo_mode == UNDO_DEFERRED)
        worker->server->upcalls->node.wake_sweeper(worker->server);
    /* If CANCEL JOB came first, this failure may be only its consequence. */
    if (strcmp(worker->why.sqlstate, error->sqlstate) != 0 || worker->keeper.has_lost_job)
        *error = worker->why;
    return worker->outcome == JOB_DONE ? STATUS_OK : status;
}

/* Whether the disk has refused every step for so long that the job should be undone. */
static bool has_run_out_of_space(struct worker *worker, enum status status) {
    struct env *env = worker->server->options.env;
    if (status == STATUS_OK) worker->shortage_deadline_ns = 0;
    if (status != STATUS_NO_SPACE) return false;
    if (worker->shortage_deadline_ns == 0)
        worker->shortage_deadline_ns = env_deadline_ns(env, SHORTAGE_LIMIT_NS);
    return env_now_ns(env) >= worker->shortage_deadline_ns;
}

/* Rows that others write all the time are treated fewer at a time, in the end one by one. */
static enum status run_steps(struct worker *worker, struct sql_error *error) {
    unsigned failures = 0;
    while (worker->outcome == JOB_RUNNING) {
        enum status status = run_step(worker, error);
        if (worker->client != NULL && worker->client->cancel.cancelled)
            return take_back(worker, sql_error_from_status(error, STATUS_CANCELLED), error);
        bool too_large = status == STATUS_TOO_LARGE && worker->max_rows == 1;
        if (status == STATUS_INVALID || status == STATUS_UNSUPPORTED || too_large ||
            has_run_out_of_space(worker, status))
            return take_back(worker, STATUS_INVALID, error);
        /* An adopted job waits for the repair. A client's error must be final. */
        if (status == STATUS_CORRUPT)
            return worker->adopted ? status : take_back(worker, status, error);
        if (status == STATUS_NOT_FOUND) return leave_to_others(error); /* finished long ago */
        if (status == STATUS_OK) {
            failures = 0;
            if (worker->has_read_rows && worker->max_rows < ROWS_MAX) worker->max_rows *= 2;
        } else {
            worker->sorted.conflicts += status == STATUS_CONFLICT;
            if (worker->max_rows > 1) worker->max_rows /= 2;
            if (pause_after(worker, failures++) != STATUS_OK) return leave_to_others(error);
        }
    }
    if (worker->outcome == JOB_LOST) return STATUS_BUSY;
    *error = worker->why;
    return worker->outcome == JOB_DONE ? STATUS_OK : STATUS_INVALID;
}

/* `client` is NULL for a job that is adopted. */
static enum status run_to_end(struct sql_server *server, uint64_t id, struct sql_context *client,
                              struct sql_error *error) {
    struct worker worker = {.server = server,
                            .id = id,
                            .adopted = client == NULL,
                            .client = client,
                            .max_rows = FIRST_ROWS};
    worker.sorted = (struct sql_sorted_build){.report = report_progress, .arg = &worker};
    enum status status = run_steps(&worker, error);
    sql_bulk_sample_free(worker.sample);
    buf_deinit(&worker.unsaved.next);
    buf_deinit(&worker.unsaved.end);
    return status;
}

enum status sql_job_run(struct sql_context *context, const struct sql_job_kind *kind,
                        uint64_t table_id, uint32_t object_id, const char *what,
                        struct sql_error *error) {
    struct error lower;
    JobDescriptor job = JOB_DESCRIPTOR__INIT;
    job.id = (uint64_t)sql_rowid_next(context->server);
    job.kind = (char *)(uintptr_t)kind->name;
    job.what = (char *)(uintptr_t)what;
    job.table_id = table_id;
    job.object_id = object_id;
    job.has_old_writers = context->catalog.has_spared;
    job.user = context->identity.name;
    job.role = sql_roles_stored_owner(context);
    job.time_zone = (char *)(uintptr_t)sql_setting(context, "TimeZone");
    struct buf settings = BUF_INIT;
    if (kind == context->upcalls->jobs.alter_table)
        context->upcalls->settings.export(context, &settings);
    if (settings.len <= STORED_SETTINGS_BYTES_MAX) job.settings = rpc_bytes(buf_slice(&settings));
    enum status status = sql_job_write(context->server, context->txn, &job, &lower) == STATUS_OK
                             ? context->upcalls->transaction.commit(context, error)
                             : sql_error_from(error, &lower);
    if (status == STATUS_OK) status = run_to_end(context->server, job.id, context, error);
    buf_deinit(&settings);
    return status;
}

enum status sql_job_cancel(struct sql_context *context, uint64_t id, struct sql_error *error) {
    struct worker worker = {.server = context->server, .id = id};
    struct sql_task task;
    struct error lower;
    JobDescriptor *job = NULL;
    sql_task_begin(&task, context->server, SLICE_LIMIT_NS, PRIORITY_NORMAL);
    enum status status = sql_job_read(task.txn, id, 0, &task.arena, &job, &lower);
    uint32_t role = job != NULL && job->role != 0 ? job->role : SQL_ROLE_ADMINISTRATOR;
    if (sql_task_end(&task, status) == STATUS_NOT_FOUND)
        return sql_error_set(error, SQLSTATE_UNDEFINED_OBJECT, "job %" PRIu64 " does not exist",
                             id);
    if (status != STATUS_OK) return sql_error_from(error, &lower);
    TRY(sql_access_check_signal(context, role, error));
    sql_retry_note(&context->retry, SQL_EVENT_SIDE_EFFECT);
    (void)sql_error_set(error, SQLSTATE_QUERY_CANCELED, "canceling job due to user request");
    TRY(take_back(&worker, STATUS_OK, error));
    sql_error_clear(error);
    if (worker.outcome != JOB_DONE) return STATUS_OK;
    return sql_error_set(error, "55000", "job %" PRIu64 " has already completed", id);
}

/* ---- jobs that somebody has left ------------------------------------------------------------- */

/* The first that may be taken over; statuses as sql_job_adopt. Of the finished ones the newest are
 * kept. */
static enum status look(struct sql_server *server, struct txn *txn, struct arena *arena,
                        uint64_t *id, struct error *error) {
    JobDescriptor **jobs;
    size_t count;
    enum status none = STATUS_NOT_FOUND;
    TRY(sql_job_list(txn, arena, &jobs, &count, error));
    for (size_t i = 0; i < count; i++) {
        bool is_deferred_here =
            sql_job_has_failed(jobs[i]) && jobs[i]->node_id == server->options.node_id;
        bool is_free = is_deferred_here || !sql_job_is_leased(server, jobs[i]);
        if (!jobs[i]->finished && is_free && *id == 0) *id = jobs[i]->id;
        if (!jobs[i]->finished) none = STATUS_BUSY;
        if (!jobs[i]->finished || i + KEPT_MAX >= count) continue;
        TRY(txn_delete(txn, SQL_CATALOG_KEY(KEY_JOB, jobs[i]->id), error));
    }
    TRY(txn_commit(txn, error));
    return *id != 0 ? STATUS_OK : none;
}

enum status sql_job_adopt(struct sql_server *server) {
    struct sql_error why = {0};
    struct sql_task task;
    uint64_t id = 0;
    sql_task_begin(&task, server, SLICE_LIMIT_NS, PRIORITY_LOW);
    TRY(sql_task_end(&task, look(server, task.txn, &task.arena, &id, NULL)));
    return run_to_end(server, id, NULL, &why);
}
