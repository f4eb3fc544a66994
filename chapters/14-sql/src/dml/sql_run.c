/* sql_run.c - a plan under way: the executor, reading through the session's transaction.
 *
 * Rows come at most as many as a portal asks for; the rest of a batch waits here. */
#include "sql_run.h"

#include "mem.h"
#include "sql_ast_access.h"
#include "sql_exec.h"
#include "sql_filter.h"
#include "sql_locking_query.h"
#include "sql_row_store.h"
#include "sql_source.h"
#include "txn_filter.h"
#include "txn_locks.h"
#include "txn_snapshot.h"

struct sql_run {
    struct budget *memory;
    struct sql_source source;
    struct sql_row_source rows;
    struct sql_eval_context eval;
    size_t packed_bytes;           /* by track_filter */
    struct sql_prepared *prepared; /* a reference, which keeps a custom plan alive; or NULL */
    const struct bound_statement *bound;
    struct sql_locking_query locking;
    bool receives_rows;                /* it is a COPY FROM */
    txn_savepoint_id since;            /* the transaction's writes when it began */
    hlc_timestamp moment;              /* of its reads, while it is suspended */
    struct txn_lock_mark locked_until; /* after its last locking read */
    struct sql_exec *exec;             /* NULL: all rows are kept */
    struct arena arena;                /* of the kept rows */
    struct sql_row_store kept;
    uint32_t next_chunk;               /* of them */
    const struct sql_column **sources; /* for keep_batch */
    const struct sql_batch *pending;   /* read ahead but not copied; it follows the kept rows */
    const struct sql_batch *batch;     /* the last one of the executor; NULL: used up */
    uint32_t given;                    /* rows of its selection that were given out */
    struct sql_batch part;             /* what the caller sees */
    uint16_t *selected;                /* its rows; NULL until a batch is given in parts */
};

static void random_bytes(void *env, void *out, size_t len) { env_random_bytes(env, out, len); }

struct sql_eval_context sql_run_eval_context(const struct sql_context *context,
                                             const struct sql_execution_request *request,
                                             struct arena *arena) {
    uint32_t param_count = request->values == NULL ? 0 : request->prepared->build.param_count;
    return (struct sql_eval_context){.params = request->values,
                                     .param_count = param_count,
                                     .arena = arena,
                                     .version = "PostgreSQL 15.0 (Cairn)",
                                     .database = context->database,
                                     .user = context->identity.name,
                                     .clock = &context->clock,
                                     .random = random_bytes,
                                     .random_arg = context->server->options.env,
                                     .objects = &context->objects,
                                     .sequences = &context->sequences.functions};
}

static const struct sql_plan *below_gather(const struct sql_plan *plan) {
    return plan->kind == SQL_PLAN_GATHER ? plan->left : plan;
}

/* Is the target read by one scan for each arm of an OR? */
static bool has_arms(const struct sql_plan *plan) {
    if (!plan) return false;
    if (plan->kind != SQL_PLAN_APPEND) return has_arms(plan->left) || has_arms(plan->right);
    const struct sql_plan *arm = below_gather(plan->right);
    return arm->kind == SQL_PLAN_SCAN && arm->scan.for_write;
}

/* Filtering before locking never waits for a row that does not match. But where the scan is
 * validated, a change before the lock aborts the transaction, so it is better to wait. A statement
 * that can be retried unseen takes that risk once, unless it reads by key. */
static bool prefers_late_lock(const struct sql_source *source, const struct sql_plan *input) {
    const struct sql_context *context = source->context;
    enum txn_isolation isolation = txn_isolation_level(source->txn);
    /* A locking scan sees the latest version, which may belong to an arm that has been read. Only
     * SERIALIZABLE would notice. */
    if (isolation != TXN_SERIALIZABLE && has_arms(input)) return true;
    if (context->frame.keeps_reads) return false;
    /* A locking scan meets rows that are inserted meanwhile, which could restart it again. */
    if (isolation == TXN_READ_COMMITTED && context->retry.is_retry) return true;
    if (input->kind == SQL_PLAN_SCAN && !input->scan.filter && !input->scan.bounds.search)
        return false;
    if (isolation == TXN_READ_COMMITTED) return true;
    if (context->retry.is_retry || (input->kind == SQL_PLAN_SCAN && input->scan.points))
        return false;
    return isolation == TXN_SNAPSHOT || sql_is_alone(context, true);
}

/* Decides whether the target's scan is validated by its filter, instead of its whole span.
 *
 * It then locks only the matches, or a cleanup would deadlock with the table's other writers. After
 * a lost conflict it locks all rows, so that none can start to match. */
static void choose_filter(struct sql_source *source, const struct sql_plan *input) {
    if (!txn_may_filter(source->txn) || !sql_filter_is_repeatable(input)) return;
    source->filtered = input;
    source->filter_flags = 0;
    if (!source->context->retry.is_retry) source->write_flags |= TXN_LOCK_MATCHES;
}

/* Gives the filter to the transaction before the first batch, and compares it before the others: a
 * trigger or a function may have changed a setting on which it depends. A batch may be a single
 * row, so that work has a limit. */
static void track_filter(struct sql_run *run) {
    enum { PACKED_BYTES_MAX = 4 * 1024 * 1024 };
    struct sql_source *source = &run->source;
    struct buf program = BUF_INIT;
    bool packs = run->packed_bytes < PACKED_BYTES_MAX &&
                 sql_filter_pack(source->filtered, run->eval, run->memory, &program);
    run->packed_bytes += program.len;
    if (packs && source->filter_flags == 0 && txn_may_filter(source->txn))
        source->filter_flags = txn_add_filter(source->txn, buf_slice(&program));
    struct slice known = txn_filter_program(source->txn, source->filter_flags);
    if (!packs || !slice_equal(buf_slice(&program), known)) {
        if (known.len > 0) txn_drop_filter(source->txn, source->filter_flags);
        source->filtered = NULL;
    }
    buf_deinit(&program);
}

/* Also tells the source how to lock and validate the rows that are to be written. */
static const struct sql_plan *reading_part(struct sql_run *run, const struct sql_plan *plan) {
    run->source.filtered = NULL;
    if (!sql_plan_writes(plan->kind)) return plan;
    struct sql_source *source = &run->source;
    const struct sql_plan *input = below_gather(plan->left);
    bool all_match = input->kind == SQL_PLAN_SCAN && !input->scan.filter && !input->scan.recheck;
    enum lock_mode mode = plan->kind == SQL_PLAN_DELETE ? LOCK_KEY_WRITE : LOCK_NO_KEY_UPDATE;
    source->write_flags = txn_lock_flags(mode) | (all_match ? 0 : TXN_TENTATIVE);
    source->locks_late = plan->write.late_lock && prefers_late_lock(source, input);
    source->has_scanned |= has_arms(input); /* a row whose key has changed may meet another arm */
    if (plan->kind != SQL_PLAN_INSERT) choose_filter(source, input);
    if (!source->locks_late) return plan->left;
    struct sql_plan *lock = arena_dup(&run->arena, plan->write.late_lock, sizeof(*lock));
    lock->left = plan->left; /* pushdown may have replaced it */
    return lock;
}

/* A transaction that cannot write needs no validation. */
static bool validates_reads(const struct sql_context *context,
                            const struct sql_execution_request *request) {
    const struct sql_prepared *prepared = request->prepared;
    bool only_reads = !sql_plan_writes(prepared->plan->kind) && prepared->bound->write_count == 0 &&
                      !prepared->bound->calls_volatile_routine;
    if (sql_modes_forbid_writes(context) || (only_reads && sql_is_alone(context, request->last)))
        return false;
    return txn_isolation_level(context->txn) != TXN_READ_COMMITTED || context->frame.keeps_reads;
}

/* Has the plan NOWAIT or SKIP LOCKED? A WITH query is visited once for each use, so the number of
 * nodes has a limit. Beyond it the answer is yes, which is always safe. */
static bool refuses_to_wait(const struct sql_plan *plan, int *nodes_left) {
    if (!plan) return false;
    if (--*nodes_left < 0 || (plan->kind == SQL_PLAN_LOCK && plan->lock.wait != AST_LOCK_WAIT))
        return true;
    if (plan->kind == SQL_PLAN_SHARED && !plan->shared.last_rows)
        return refuses_to_wait(plan->shared.query->first, nodes_left);
    return refuses_to_wait(plan->left, nodes_left) || refuses_to_wait(plan->right, nodes_left);
}

static bool never_queues(const struct sql_prepared *prepared) {
    int nodes_left = 1000;
    for (uint32_t i = 0; i < prepared->bound->subquery_count; i++)
        if (refuses_to_wait(prepared->bound->subqueries[i]->plan, &nodes_left)) return true;
    return refuses_to_wait(prepared->plan, &nodes_left);
}

static void hide_later_writes(struct sql_run *run) { run->source.since = &run->since; }

static bool has_two_inputs(const struct sql_plan *plan) {
    return plan && (plan->right || plan->kind == SQL_PLAN_SHARED || has_two_inputs(plan->left));
}

static bool receives_rows(const struct sql_plan *plan) {
    return plan && (plan->kind == SQL_PLAN_RECEIVE || receives_rows(plan->left));
}

/* The row as the statement's scan sees it. */
static enum status read_original(struct sql_source *source, struct slice key, struct arena *arena,
                                 struct sql_locked_row *out, struct sql_error *error) {
    struct buf end = BUF_INIT;
    struct error lower = {.status = STATUS_OK};
    const struct txn_row *rows;
    size_t count = 0;
    buf_append_slice(&end, key);
    buf_append_byte(&end, 0);
    struct txn_scan scan = {.start = key, .end = buf_slice(&end), .savepoint = source->since};
    struct txn_cursor *cursor = txn_scan_open(source->txn, &scan);
    enum status status = txn_scan_next(cursor, &rows, &count, &lower);
    if (status == STATUS_OK && count > 0)
        *out = (struct sql_locked_row){true, arena_dup_slice(arena, rows[0].value)};
    txn_scan_close(cursor);
    buf_deinit(&end);
    return status == STATUS_OK ? STATUS_OK : sql_error_from(error, &lower);
}

/* The source drops a row that was written during the statement, as one that a join has found twice.
 * But a function may have written it, which is an error. The writer can tell the two apart. */
static enum status lock_interleaved(void *source, const struct sql_plan_lock *lock,
                                    const struct slice *keys, uint32_t count, uint64_t wanted,
                                    struct arena *arena, struct sql_locked_row *rows,
                                    uint32_t *tried, struct sql_error *error) {
    struct sql_run *run = CONTAINER_OF(source, struct sql_run, source);
    TRY(sql_source_rows(source).lock(source, lock, keys, count, wanted, arena, rows, tried, error));
    for (uint32_t i = 0; i < *tried && !lock->clause; i++)
        if (txn_has_written_since(run->source.txn, keys[i], run->since))
            TRY(read_original(source, keys[i], arena, &rows[i], error));
    return STATUS_OK;
}

/* A trigger must not fire for a row that an earlier one of the same batch has written. */
static bool meets_row_twice(const struct sql_plan *plan) {
    return sql_plan_writes(plan->kind) && plan->write.table->trigger_count > 0 &&
           (plan->write.repeats || (plan->write.conflict && plan->write.conflict->update));
}

/* A subquery, or a second input, may begin to read when its statement has written some rows; and
 * ON CONFLICT may change a row that an index is still to lead to. */
static bool may_meet_own_writes(const struct bound_statement *bound, const struct sql_plan *plan) {
    if (bound->write_count > 0) return true;
    if (!sql_plan_writes(plan->kind)) return false;
    return bound->subquery_count > 0 || has_two_inputs(plan) ||
           (plan->write.conflict && plan->write.conflict->update);
}

/* A statement needs UPDATE on a table that it does not write only to lock its rows. */
static enum ast_table_lock lock_for(const struct sql_prepared *prepared,
                                    const struct bound_access *access) {
    const struct sql_plan *plan = prepared->plan;
    bool written =
        sql_plan_writes(plan->kind) && plan->write.table->object.id == access->object->id;
    for (uint32_t i = 0; i < prepared->bound->write_count; i++)
        written |=
            prepared->bound->writes[i]->shared.first->write.table->object.id == access->object->id;
    if (written) return AST_LOCK_ROW_EXCLUSIVE;
    return access->privileges & SQL_PRIVILEGE_UPDATE ? AST_LOCK_ROW_SHARE : AST_LOCK_ACCESS_SHARE;
}

enum status sql_run_lock_tables(struct sql_context *context, const struct sql_prepared *prepared,
                                struct sql_error *error) {
    for (uint32_t i = 0; i < prepared->bound->access_count; i++) {
        const struct bound_access *access = &prepared->bound->accesses[i];
        const struct sql_table *table = sql_object_relation(access->object);
        if (table) TRY(sql_lock_table(context, table, lock_for(prepared, access), error));
    }
    return STATUS_OK;
}

static enum status check_populated(const struct bound_statement *bound, struct sql_error *error) {
    for (uint32_t i = 0; i < bound->access_count; i++) {
        const struct sql_table *table = sql_object_relation(bound->accesses[i].object);
        if (!table || !table->unpopulated) continue;
        (void)sql_error_set(error, "55000", "materialized view \"%s\" has not been populated",
                            table->object.name);
        sql_error_hint(error, "Use the REFRESH MATERIALIZED VIEW command.");
        return STATUS_INVALID;
    }
    return STATUS_OK;
}

/* In PostgreSQL, the query of a plain refresh sees the view's old rows. Here they are gone. */
static enum status check_not_emptied(const struct sql_refreshing *refreshing,
                                     const struct bound_statement *bound, struct sql_error *error) {
    for (; refreshing; refreshing = refreshing->outer) {
        for (uint32_t i = 0; i < bound->access_count; i++) {
            const struct sql_object *object = bound->accesses[i].object;
            if (object->kind != AST_MATERIALIZED_VIEW || object->id != refreshing->emptied_id)
                continue;
            (void)sql_error_set(
                error, SQLSTATE_FEATURE_NOT_SUPPORTED,
                "reading materialized view \"%s\" in its own refresh is not supported",
                object->name);
            sql_error_hint(error, "Use REFRESH MATERIALIZED VIEW CONCURRENTLY.");
            return STATUS_INVALID;
        }
    }
    return STATUS_OK;
}

enum status sql_run_start(struct sql_context *context, const struct sql_execution_request *request,
                          struct sql_run **out, struct sql_error *error) {
    *out = NULL;
    TRY(sql_run_lock_tables(context, request->prepared, error));
    TRY(check_populated(request->prepared->bound, error));
    TRY(check_not_emptied(context->refreshing, request->prepared->bound, error));
    struct sql_run *run = sql_run_kept(request->memory, NULL, 0);
    run->prepared = request->prepared;
    run->prepared->references++;
    run->source = (struct sql_source){
        .context = context, .txn = sql_transaction(context), .memory = request->memory};
    run->source.validates_reads = validates_reads(context, request);
    run->source.may_pause = request->max_rows > 0;
    run->rows = sql_source_rows(&run->source);
    /* Ranges do not know the session's settings, and would convert floats to text exactly. */
    if (context->clock.rounds_floats) run->rows.results_open = NULL;
    const struct bound_statement *bound = request->prepared->bound;
    const struct sql_plan *first = request->prepared->plan;
    if (bound->write_count > 0) first = bound->writes[0]->shared.first;
    run->source.never_queues =
        txn_filters_meet(run->source.txn, SLICE_EMPTY) && never_queues(request->prepared);
    bool interleaved = bound->effects == SQL_EFFECTS_INTERLEAVED;
    run->bound = bound;
    sql_locking_query_begin(&run->locking, context, request->prepared);
    run->receives_rows = receives_rows(first);
    run->since = request->since ? *request->since : txn_savepoint(context->txn);
    if (interleaved || request->since || may_meet_own_writes(bound, first)) hide_later_writes(run);
    if (interleaved) run->rows.lock = lock_interleaved;
    run->eval = sql_run_eval_context(context, request, NULL);
    struct sql_exec_options options = {.plan = reading_part(run, first),
                                       .source = &run->rows,
                                       .eval = &run->eval,
                                       .memory = request->memory,
                                       .profile = request->profile,
                                       .work_bytes = context->work_bytes};
    options.row_by_row = bound->effects >= SQL_EFFECTS_ROW_BY_ROW ||
                         meets_row_twice(request->prepared->plan) ||
                         (bound->effects == SQL_EFFECTS_BATCHED && request->max_rows > 0 &&
                          !sql_plan_writes(first->kind));
    if (context->server->spill->dir) options.spill = context->server->spill;
    enum status status = sql_exec_open(&options, &run->exec, error);
    if (status != STATUS_OK) {
        sql_run_free(run);
        run = NULL;
    }
    *out = run;
    return status;
}

enum status sql_run_turn_to(struct sql_run *run, const struct sql_plan *plan,
                            struct sql_error *error) {
    run->batch = NULL;
    return sql_exec_turn_to(run->exec, reading_part(run, plan), error);
}

bool sql_run_locks_matches(const struct sql_run *run) {
    return (run->source.write_flags & TXN_LOCK_MATCHES) && !run->source.locks_late;
}

enum status sql_run_share(struct sql_run *run, const struct sql_shared *query,
                          struct sql_run *returned, struct sql_error *error) {
    const struct sql_batch *batch;
    for (;;) {
        TRY(sql_run_next(returned, 0, &batch, error));
        if (sql_batch_rows(batch) == 0) return STATUS_OK;
        TRY(sql_exec_share(run->exec, query, batch, error));
    }
}

struct sql_run *sql_run_kept(struct budget *memory, const enum sql_type *types,
                             uint32_t column_count) {
    struct sql_run *run = budget_take(memory, sizeof *run);
    *run = (struct sql_run){.memory = memory};
    arena_init_from(&run->arena, memory);
    sql_row_store_init(&run->kept, &run->arena, types, column_count);
    return run;
}

void sql_run_keep(struct sql_run *run, const struct sql_column *const *columns, uint32_t row) {
    (void)sql_row_store_append(&run->kept, columns, run->kept.column_count, row);
}

/* Does it read rows that are not validated when the snapshot moves? COPY FROM reads none itself.
 * But a STABLE function reads in its caller's snapshot, and keeps_reads does not apply to it. */
static bool needs_pinned_snapshot(const struct sql_run *run) {
    const struct sql_statement_frame *frame = &run->source.context->frame;
    if (frame->loose_reads) return true;
    if (txn_isolation_level(run->source.txn) != TXN_READ_COMMITTED) return false;
    if (run->bound->effects == SQL_EFFECTS_INTERLEAVED) return true;
    return !frame->keeps_reads && !run->receives_rows;
}

/* The functions that it calls see the writes that it sees, also in a later FETCH. Their bodies are
 * no part of a definition that a schema change around the query is storing. */
static enum status execute(struct sql_run *run, uint64_t max_rows, const struct sql_batch **out,
                           struct sql_error *error) {
    struct sql_context *context = run->source.context;
    struct sql_running running = {context->running, run->bound, run->since};
    struct sql_batch *next = NULL;
    struct sql_definition_scope *definition = context->catalog.definition;
    if (needs_pinned_snapshot(run)) txn_snapshot_set_pinned(run->source.txn, true);
    context->catalog.definition = NULL;
    context->running = &running;
    if (run->source.filtered) track_filter(run);
    uint64_t requests = txn_lock_mark(run->source.txn).requests;
    sql_exec_set_demand(run->exec, run->source.may_pause ? max_rows : 0);
    sql_locking_query_enter(&run->locking);
    enum status status = sql_exec_next(run->exec, &next, error);
    status = sql_locking_query_leave(&run->locking, status, error);
    if (status == STATUS_OK && next == NULL) sql_locking_query_end(&run->locking);
    if (txn_lock_mark(run->source.txn).requests > requests)
        run->locked_until = txn_lock_mark(run->source.txn);
    context->running = running.outer;
    context->catalog.definition = definition;
    *out = status == STATUS_OK ? next : NULL;
    return status;
}

/* NULL at the end. The batch may have more than `max_rows`, but those are not locked. */
static enum status next_batch(struct sql_run *run, uint64_t max_rows, const struct sql_batch **out,
                              struct sql_error *error) {
    *out = run->next_chunk < run->kept.chunk_count ? run->kept.chunks[run->next_chunk++] : NULL;
    if (*out == NULL) {
        *out = run->pending;
        run->pending = NULL;
    }
    return *out || !run->exec ? STATUS_OK : execute(run, max_rows, out, error);
}

static void take_part(struct sql_run *run, uint64_t max_rows) {
    struct sql_selection whole = run->batch->selection;
    uint32_t count = whole.count - run->given;
    run->part = *run->batch;
    if (max_rows > 0 && count > max_rows) count = (uint32_t)max_rows;
    if (count == whole.count) { /* all of it, as it is */
        run->batch = NULL;
        return;
    }
    if (!run->selected) run->selected = ARENA_ARRAY(&run->arena, uint16_t, SQL_BATCH_ROWS);
    for (uint32_t i = 0; i < count; i++)
        run->selected[i] = (uint16_t)sql_selected(whole, run->given + i);
    run->part.selection = (struct sql_selection){run->selected, count};
    run->given += count;
    if (run->given == whole.count) run->batch = NULL;
}

enum status sql_run_look(struct sql_run *run, struct sql_error *error) {
    run->given = 0;
    return next_batch(run, 1, &run->batch, error);
}

static enum status keep_batch(struct sql_run *run, const struct sql_batch *batch,
                              struct sql_error *error) {
    uint32_t count = batch->column_count;
    if (run->sources == NULL) {
        enum sql_type *types = ARENA_ARRAY(&run->arena, enum sql_type, count + 1);
        run->sources = ARENA_ARRAY(&run->arena, const struct sql_column *, count + 1);
        for (uint32_t c = 0; c < count; c++)
            types[c] = batch->columns[c].type;
        sql_row_store_init(&run->kept, &run->arena, types, count);
    }
    for (uint32_t c = 0; c < count; c++)
        run->sources[c] = &batch->columns[c];
    for (uint32_t i = 0; i < sql_batch_rows(batch); i++)
        sql_run_keep(run, run->sources, sql_selected(batch->selection, i));
    return sql_arena_check(&run->arena, error);
}

/* Also closes the executor after its last batch. */
static enum status execute_or_close(struct sql_run *run, uint64_t max_rows,
                                    const struct sql_batch **out, struct sql_error *error) {
    TRY(execute(run, max_rows, out, error));
    if (*out != NULL) return STATUS_OK;
    sql_exec_close(run->exec);
    run->exec = NULL;
    return STATUS_OK;
}

enum status sql_run_keep_all(struct sql_run *run, struct sql_error *error) {
    for (;;) {
        const struct sql_batch *batch;
        TRY(execute_or_close(run, 0, &batch, error));
        if (batch == NULL) return STATUS_OK;
        TRY(keep_batch(run, batch, error));
    }
}

/* A copy can be far larger than the batch, whose rows may share one long value. */
static uint64_t copy_size_bytes(const struct sql_batch *batch) {
    uint64_t bytes = (uint64_t)sql_batch_rows(batch) * batch->column_count * sizeof(struct slice);
    for (uint32_t i = 0; i < sql_batch_rows(batch); i++)
        bytes += sql_batch_text_bytes(batch, sql_selected(batch->selection, i));
    return bytes;
}

enum status sql_run_read_ahead(struct sql_run *run, uint64_t max_rows, struct sql_error *error) {
    enum { READ_AHEAD_BYTES = 1 << 20, HEADROOM_FACTOR = 4 };
    for (uint64_t bytes = 0;;) {
        const struct sql_batch *batch;
        TRY(execute_or_close(run, max_rows - run->kept.row_count, &batch, error));
        if (batch == NULL) return STATUS_OK;
        uint64_t rows = run->kept.row_count + sql_batch_rows(batch);
        bytes += copy_size_bytes(batch);
        if (rows >= max_rows || (rows > 1 && bytes > READ_AHEAD_BYTES) ||
            budget_exceeded(run->memory, HEADROOM_FACTOR * bytes)) {
            run->pending = batch;
            return STATUS_OK;
        }
        TRY(keep_batch(run, batch, error));
    }
}

uint32_t sql_run_kept_rows(const struct sql_run *run) { return run->kept.row_count; }

void sql_run_seek(struct sql_run *run, uint32_t row) {
    bool inside = row < run->kept.row_count;
    run->next_chunk = inside ? row / SQL_BATCH_ROWS : run->kept.chunk_count;
    run->given = row % SQL_BATCH_ROWS;
    run->batch = inside ? run->kept.chunks[run->next_chunk++] : NULL;
}

enum status sql_run_next(struct sql_run *run, uint64_t max_rows, const struct sql_batch **batch,
                         struct sql_error *error) {
    run->part = (struct sql_batch){0};
    *batch = &run->part;
    if (run->batch == NULL) {
        TRY(next_batch(run, max_rows, &run->batch, error));
        if (run->batch == NULL) return STATUS_OK;
        run->given = 0;
    }
    take_part(run, max_rows);
    return STATUS_OK;
}

bool sql_run_is_kept(const struct sql_run *run) { return run->exec == NULL; }

struct sql_subqueries *sql_run_subqueries(struct sql_run *run) {
    return sql_exec_subqueries(run->exec);
}

void sql_run_suspend(struct sql_run *run) {
    if (!run->exec) return;
    run->moment = txn_read_timestamp(run->source.txn);
    hide_later_writes(run);
}

struct txn_lock_mark sql_run_locked_until(const struct sql_run *run) {
    return run->locked_until;
}

void sql_run_resume(struct sql_run *run) {
    if (run->exec != NULL) txn_read_at(run->source.txn, run->moment);
}

void sql_run_free(struct sql_run *run) {
    if (run == NULL) return;
    sql_exec_close(run->exec);
    sql_locking_query_end(&run->locking);
    sql_skip_locked_end(&run->source.skip_locked);
    if (run->prepared) sql_prepared_release(run->prepared);
    arena_deinit(&run->arena);
    budget_give(run->memory, run, sizeof *run);
}
