/* sql_sorted_build.c - one run of a sorted build: scan, sort, and write in batches. */
#include "sql_sorted_build.h"

#include "retry.h"
#include "sql_async_commit.h"
#include "sql_catalog_store.h"
#include "sql_column_walk.h"
#include "sql_entry_merge.h"
#include "sql_entry_sort.h"
#include "sql_retention.h"
#include "sql_shards.h"
#include "txn_bulk.h"
#include "txn_locks.h"
#include "txn_rows.h"

enum { BATCH_BYTES = 1 << 20, COUNTED_BYTES_MAX = 16 << 20, SHRINK_FACTOR = 4, ATTEMPTS_MAX = 30 };
enum { SLICE_CONFLICTS_MAX = 3, SET_ASIDE_MAX = 64 };
enum { GROWN_BATCH_FACTOR = 5, GROWN_BATCH_BYTES = 2 << 20 };
#define PAUSE_MIN_NS (1 * NS_PER_MS)
#define PAUSE_MAX_NS (500 * NS_PER_MS)

struct batch {
    struct arena arena;
    struct sql_pair *entries;
    size_t count, bytes;
    struct txn *txn;
    struct sql_async_commit *commit; /* of `txn`; NULL: none is under way */
};

struct run {
    struct sql_sorted_build *build;
    struct sql_context *context;
    const struct sql_table *table;
    uint32_t *indexes; /* that are built, by number */
    uint32_t index_count;
    struct pace statement_pace; /* the context's own, which the run replaces */

    struct sql_entry_sort sort;
    struct sql_bulk_sample *sample;
    uint64_t first_row; /* rows before the run */
    uint64_t rows_read, entries_written;

    struct batch next;            /* that is being filled */
    struct batch previous, older; /* not empty while they commit */
    struct batch set_aside;       /* entries whose keys were locked, in any order */
    struct sql_write_traffic traffic;
    bool is_ending;   /* only the entries that were set aside are left */
    bool met_writers; /* a commit has failed, so further batches read their spans first */
};

static const struct sql_sorted_build_sizes *sizes_of(const struct sql_context *context) {
    static const struct sql_sorted_build_sizes defaults = {
        .unsorted_rows = 8192, .run_rows = 8 << 20, .batch_entries = 8192};
    const struct sql_sorted_build_sizes *chosen = context->server->options.sorted_build;
    return chosen != NULL ? chosen : &defaults;
}

/* ---- which jobs ------------------------------------------------------------------------------ */

/* Whether an ALTER TABLE job also has to fill or check the rows. */
static bool changes_rows(const struct sql_table *table) {
    for (uint32_t c = 0; c < table->column_count; c++)
        if (table->columns[c].state != SQL_PUBLIC || table->columns[c].becomes_not_null)
            return true;
    for (uint32_t i = 0; i < table->check_count; i++)
        if (table->checks[i].state != SQL_PUBLIC && !table->checks[i].not_valid) return true;
    return false;
}

/* The number of rows from which the job sorts, or 0 if it never does. */
static uint64_t rows_to_sort(const struct sql_job_slice *slice, const struct sql_job_kind *kind) {
    enum { TERMS_A_ROW = 32 }; /* a guess */
    uint64_t rows = 0, unsorted_rows = sizes_of(slice->context)->unsorted_rows;
    if (kind == slice->context->upcalls->jobs.alter_table && changes_rows(slice->table)) return 0;
    for (uint32_t i = 1; i < slice->table->index_count; i++) {
        const struct sql_index *index = &slice->table->indexes[i];
        if (!sql_job_builds(slice, kind, index)) continue;
        if (index->method == SQL_GIN) return (unsorted_rows + TERMS_A_ROW - 1) / TERMS_A_ROW;
        rows = unsorted_rows;
    }
    return rows;
}

bool sql_sorted_build_is_possible(const struct sql_job_slice *slice,
                                  const struct sql_job_kind *kind) {
    return rows_to_sort(slice, kind) > 0;
}

/* Counts up to `limit` rows, and fewer if they are wide. */
static enum status count_rows(const struct sql_job_slice *slice, uint64_t limit, uint64_t *count,
                              struct error *error) {
    struct buf start = BUF_INIT, end = BUF_INIT;
    sql_index_span(slice->table, SQL_PRIMARY_INDEX_ID, &start, &end);
    struct txn_scan scan = {
        .start = buf_slice(&start), .end = buf_slice(&end), .limit = limit, .flags = TXN_LOOSE};
    struct txn_rows rows = txn_rows_open(slice->context->txn, scan);
    *count = 0;
    for (size_t bytes = 0; bytes < COUNTED_BYTES_MAX && txn_rows_next(&rows, error); ++*count)
        bytes += rows.row->value.len;
    enum status status = txn_rows_close(&rows);
    buf_deinit(&start);
    buf_deinit(&end);
    return status;
}

enum status sql_sorted_build_estimate(struct sql_sorted_build *build,
                                      const struct sql_job_slice *slice,
                                      const struct sql_job_kind *kind, struct sql_error *error) {
    uint64_t id = slice->table->object.id, least_rows = rows_to_sort(slice, kind), count = 0;
    struct sql_catalog_objects analyzed;
    struct error lower;
    if (least_rows == 0) return STATUS_OK;
    TRY(sql_catalog_read_analyzed(slice->context->txn, &(struct sql_catalog_ids){&id, 1},
                                  slice->arena, &analyzed, error));
    build->estimated_rows = analyzed.count > 0 ? sql_object_table(analyzed.items[0])->rows : 0;
    build->is_large = build->estimated_rows > (double)least_rows;
    if (build->is_large) return STATUS_OK;
    if (count_rows(slice, least_rows + 1, &count, &lower) != STATUS_OK)
        return sql_error_from(error, &lower);
    build->is_large = count > least_rows;
    return STATUS_OK;
}

bool sql_sorted_build_applies(const struct sql_sorted_build *build,
                              const struct sql_job_slice *slice, const struct sql_job_kind *kind,
                              const JobDescriptor *job) {
    uint64_t least_rows = job->pass == 0 ? rows_to_sort(slice, kind) : 0;
    bool pays =
        build->is_large || job->rows >= least_rows || build->conflicts >= SLICE_CONFLICTS_MAX;
    return least_rows > 0 && pays && (build->max_rows == 0 || build->max_rows >= least_rows);
}

/* ---- reading --------------------------------------------------------------------------------- */

static enum status add_rows(void *arg, const struct sql_batch *rows, struct sql_error *error) {
    struct run *run = arg;
    sql_bulk_sample_add(run->sample, run->table, rows, run->first_row + run->rows_read);
    run->rows_read += rows->row_count;
    for (uint32_t i = 0; i < run->index_count; i++)
        TRY(sql_entry_sort_add(&run->sort, run->indexes[i], rows, error));
    return pace_step(&run->context->pace, PACE_STEPS) ? STATUS_OK
                                                      : sql_pace_check(&run->context->pace, error);
}

/* A sample needs all columns. It is worth that unless the statistics already show a large table. */
static bool needs_whole_rows(const struct run *run) {
    return run->sample != NULL &&
           run->build->estimated_rows <= (double)sizes_of(run->context)->unsorted_rows;
}

/* A walk stops at the end of each hash shard. */
static enum status read_rows(struct run *run, struct sql_walk *walk, struct sql_error *error) {
    struct sql_context *context = run->context;
    uint64_t max_rows = sizes_of(context)->run_rows;
    if (max_rows < walk->rows) max_rows = walk->rows;
    if (run->build->max_rows != 0) max_rows = run->build->max_rows;
    do {
        TRY(sql_walk_bound(walk, context->txn, error));
        if (!needs_whole_rows(run)) {
            sql_bulk_sample_abandon(run->sample);
            TRY(sql_column_walk(walk, context, run->indexes, run->index_count,
                                max_rows - run->rows_read, add_rows, run, error));
            if (run->rows_read == max_rows) break;
        }
        TRY(sql_walk_rows(walk, context->txn, TXN_LOOSE, max_rows - run->rows_read,
                          &context->memory, add_rows, run, error));
    } while (!walk->done && run->rows_read < max_rows);
    return STATUS_OK;
}

/* ---- writing --------------------------------------------------------------------------------- */

static uint32_t index_of(const struct run *run, struct slice key) {
    uint32_t id = load_u32be(key.data + sizeof(uint64_t));
    uint32_t number = 0;
    while (run->table->indexes[number].id != id)
        number++;
    return number;
}

static bool is_final(enum status status) {
    return status == STATUS_INVALID || status == STATUS_OUTDATED || status == STATUS_CORRUPT ||
           status == STATUS_CANCELLED;
}

static struct sql_entry_batch describe(const struct run *run, const struct batch *batch) {
    return (struct sql_entry_batch){.table = run->table,
                                    .index = index_of(run, batch->entries[0].key),
                                    .snapshot = txn_read_timestamp(run->context->txn),
                                    .entries = batch->entries,
                                    .count = batch->count};
}

static void clear_batch(struct batch *batch) {
    batch->entries = NULL;
    batch->count = batch->bytes = 0;
    arena_reset(&batch->arena);
}

static void append_entry(struct batch *batch, struct sql_pair entry) {
    ARENA_GROW(&batch->arena, batch->entries, batch->count);
    batch->entries[batch->count++] = (struct sql_pair){arena_dup_slice(&batch->arena, entry.key),
                                                       arena_dup_slice(&batch->arena, entry.value)};
    batch->bytes += entry.key.len + entry.value.len;
}

/* In the slice's transaction, so that lock_timeout and deadlock detection apply. */
static enum status await_key(struct sql_context *context, struct slice key,
                             struct sql_error *error) {
    struct txn_lock_mark mark = txn_lock_mark(context->txn);
    struct buf value = BUF_INIT;
    struct error lower;
    sql_statement_go_on(context);
    enum status status = txn_get(
        context->txn, key, txn_lock_flags(LOCK_CHECK) | TXN_RESERVE | TXN_LOOSE, &value, &lower);
    buf_deinit(&value);
    sql_statement_go_on(context);
    if (status == STATUS_OK || status == STATUS_NOT_FOUND || status == STATUS_DEADLINE)
        status = txn_release_since(context->txn, mark, &lower);
    return status == STATUS_OK ? STATUS_OK : sql_error_from(error, &lower);
}

/* The entry at this position of the part has a locked key. Moves it out of the batch, or waits for
 * the key if too many entries are set aside. The part begins where the rest of the batch does. */
static enum status pass_locked(struct run *run, struct batch *batch, struct sql_entry_batch *part,
                               size_t locked, struct sql_error *error) {
    struct sql_pair *rest = batch->entries + (part->entries - batch->entries);
    if (run->set_aside.count == SET_ASIDE_MAX || run->is_ending)
        return await_key(run->context, rest[locked].key, error);
    append_entry(&run->set_aside, rest[locked]);
    memmove(rest + 1, rest, locked * sizeof(*rest));
    part->entries++;
    batch->count--;
    return STATUS_OK;
}

/* A key that caused a conflict is settled in the next attempt. If others keep changing, the batch
 * is written in smaller parts, which grow again as they commit. */
static enum status write_batch(struct run *run, struct batch *batch, bool contended,
                               struct sql_error *error) {
    struct sql_context *context = run->context;
    struct sql_entry_batch part = describe(run, batch);
    part.contended = contended;
    for (unsigned failures = 0; batch->count > 0;) {
        if (!pace_step(&context->pace, PACE_STEPS)) return sql_pace_check(&context->pace, error);
        if (part.count > batch->count) part.count = batch->count;
        if (part.contended && part.count > sizes_of(context)->batch_entries)
            part.count = sizes_of(context)->batch_entries;
        size_t locked;
        enum status status = sql_entry_merge(context, &part, &locked, error);
        if (locked < part.count) {
            TRY(pass_locked(run, batch, &part, locked, error));
            continue;
        }
        if (status == STATUS_OK) {
            part.entries += part.count;
            batch->count -= part.count;
            run->entries_written += part.count;
            part.count *= 2;
            failures = 0;
            continue;
        }
        if (is_final(status) || failures == ATTEMPTS_MAX) return status;
        if (part.contended) part.count = (part.count + 1) / 2;
        part.contended = true;
        uint64_t pause_ns =
            backoff_pause_ns(&context->server->prng, PAUSE_MIN_NS, PAUSE_MAX_NS, failures++);
        status = co_sleep(context->server->options.env, pause_ns);
        if (status != STATUS_OK) return sql_error_from_status(error, status);
    }
    clear_batch(batch);
    return STATUS_OK;
}

/* Waits for the commit that is under way, if any. False: it has failed. */
static bool await_commit(struct batch *batch) {
    if (batch->commit == NULL) return true;
    struct sql_error ignored = {0};
    enum status status = sql_async_commit_finish(batch->commit, &ignored);
    batch->commit = NULL;
    txn_free(batch->txn);
    return status == STATUS_OK;
}

static enum status finish(struct run *run, struct batch *batch, struct sql_error *error) {
    if (!await_commit(batch)) {
        run->met_writers = true;
        return write_batch(run, batch, true, error);
    }
    run->entries_written += batch->count;
    clear_batch(batch);
    return STATUS_OK;
}

/* Prepares the next batch, and starts its commit once at most one other is under way. Any failure
 * is left to write_batch, which repeats the attempt. Only the first run is optimistic: later ones
 * would validate spans that are full of earlier entries, while writers wait for the latch. */
static enum status submit_next(struct run *run, struct sql_error *error) {
    struct sql_entry_batch whole = describe(run, &run->next);
    struct sql_error ignored = {0};
    struct txn *txn = NULL;
    bool alone = sql_async_commit_is_alone(run->context, &run->traffic);
    whole.optimistic = alone && run->first_row == 0 && !run->met_writers;
    bool prepared = sql_async_commit_has_room(run->context) &&
                    sql_entry_merge_prepare(run->context, &whole, &txn, &ignored) == STATUS_OK;
    enum status status = finish(run, &run->older, error);
    if (status == STATUS_OK && !alone) status = finish(run, &run->previous, error);
    if (status == STATUS_OK && prepared) {
        txn_set_request(txn, &run->context->request); /* the wait may have been long */
        run->next.commit = sql_async_commit_start(run->context, txn);
    }
    if (run->next.commit == NULL) {
        txn_free(txn);
        if (status == STATUS_OK) status = finish(run, &run->previous, error);
        return status == STATUS_OK ? write_batch(run, &run->next, false, error) : status;
    }
    struct batch empty = run->older;
    run->next.txn = txn;
    run->older = run->previous;
    run->previous = run->next;
    run->next = empty;
    return STATUS_OK;
}

static bool is_full(const struct run *run, const struct batch *batch) {
    size_t count_max = sizes_of(run->context)->batch_entries;
    if (batch->count < count_max && batch->bytes < BATCH_BYTES) return false;
    return batch->count >= GROWN_BATCH_FACTOR * count_max ||
           batch->bytes + batch->count * TXN_RUN_KEY_OVERHEAD_BYTES >= GROWN_BATCH_BYTES ||
           run->met_writers || !sql_async_commit_may_grow(run->context, &run->traffic);
}

/* Adds an entry to the batch, after submitting the batch if the entry does not belong in it. */
static enum status add_entry(struct run *run, struct sql_pair entry, struct sql_error *error) {
    struct batch *batch = &run->next;
    if (batch->count > 0) {
        struct slice last = batch->entries[batch->count - 1].key;
        if (slice_equal(last, entry.key))
            return sql_entry_duplicate_error(run->table, entry, error);
        if (is_full(run, batch) ||
            !slice_has_prefix(entry.key, slice_of(last.data, ROW_KEY_PREFIX_BYTES)))
            TRY(submit_next(run, error));
    }
    append_entry(batch, entry);
    return STATUS_OK;
}

static enum status write_set_aside(struct run *run, struct sql_error *error) {
    run->is_ending = true;
    for (size_t i = 0; i < run->set_aside.count; i++) {
        append_entry(&run->next, run->set_aside.entries[i]);
        TRY(write_batch(run, &run->next, true, error));
    }
    return STATUS_OK;
}

static enum status write_entries(struct run *run, struct sql_error *error) {
    for (;;) {
        const struct sql_pair *entry;
        TRY(sql_entry_sort_next(&run->sort, sql_table_storage(run->table), &entry, error));
        if (entry == NULL) break;
        TRY(add_entry(run, *entry, error));
    }
    TRY(finish(run, &run->older, error));
    TRY(finish(run, &run->previous, error));
    if (run->next.count > 0) TRY(write_batch(run, &run->next, false, error));
    return write_set_aside(run, error);
}

/* ---- a run ----------------------------------------------------------------------------------- */

/* The sorter may work for long, and its only way out is the pace. */
static enum status give_way_and_report(void *arg) {
    struct run *run = arg;
    TRY(run->statement_pace.ask(run->statement_pace.arg));
    double written =
        run->sort.count > 0 ? (double)run->entries_written / (double)run->sort.count : 0;
    return run->build->report(run->build->arg,
                              (uint64_t)((double)run->rows_read * (1 + written) / 2));
}

static enum status read_and_write(struct run *run, struct sql_walk *walk, struct sql_error *error) {
    enum status status = read_rows(run, walk, error);
    bool lost_snapshot = status == STATUS_CONFLICT;
    if (status == STATUS_OK) status = write_entries(run, error);
    lost_snapshot |= status == STATUS_OUTDATED;
    if (!lost_snapshot && !sql_entry_sort_lacks_room(status, error)) return status;
    run->build->max_rows = run->rows_read / SHRINK_FACTOR + 1;
    return sql_error_from_status(error, STATUS_CONFLICT);
}

enum status sql_sorted_build_run(struct sql_sorted_build *build, struct sql_job_slice *slice,
                                 const struct sql_job_kind *kind, struct sql_walk *walk,
                                 struct sql_bulk_sample *sample, struct sql_error *error) {
    struct sql_context *context = slice->context;
    struct run run = {.build = build,
                      .context = context,
                      .table = slice->table,
                      .indexes = ARENA_ARRAY(slice->arena, uint32_t, slice->table->index_count),
                      .statement_pace = context->pace,
                      .sample = sample,
                      .first_row = walk->rows};
    for (uint32_t i = 1; i < run.table->index_count; i++)
        if (sql_job_builds(slice, kind, &run.table->indexes[i])) run.indexes[run.index_count++] = i;
    struct budget memory;
    sql_statement_budget(context, &context->memory, &memory);
    sql_retention_keep(context->server, context->txn);
    context->pace = (struct pace){.ask = give_way_and_report, .arg = &run};
    arena_init_from(&run.next.arena, &memory);
    arena_init_from(&run.previous.arena, &memory);
    arena_init_from(&run.older.arena, &memory);
    arena_init_from(&run.set_aside.arena, &memory);
    sql_entry_sort_init(&run.sort, context, run.table, &memory);
    enum status status = read_and_write(&run, walk, error);
    (void)await_commit(&run.older); /* after a failure */
    (void)await_commit(&run.previous);
    sql_entry_sort_deinit(&run.sort);
    arena_deinit(&run.next.arena);
    arena_deinit(&run.previous.arena);
    arena_deinit(&run.older.arena);
    arena_deinit(&run.set_aside.arena);
    budget_deinit(&memory);
    context->pace = run.statement_pace;
    sql_statement_go_on(context);
    return status;
}
