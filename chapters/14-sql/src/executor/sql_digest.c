/* sql_digest.c - a page's rows, read by the executor on the scan lane. */
#include "sql_digest.h"

#include "mem.h"
#include "sql_exec.h"
#include "sql_expect.h"
#include "sql_filter.h"
#include "sql_fingerprint.h"
#include "sql_program.h"
#include "sql_sampler.h"

enum {
    MEMORY_BYTES = 64 * 1024 * 1024,
    RESULT_BYTES = 1024 * 1024, /* then the page ends */
    RESULT_ROWS = 8 * 1024,     /* the same, of rows read, if there is a result: it may be enough */
    PAGE_PACES = 50,            /* the same, counted in milliseconds of work (budget.h) */
    LANE_PACES = 2000           /* then the gateway does the work, in slices */
};

/* The rows of a page as a source of rows. */
struct digest {
    struct mvcc_feed *feed;
    struct budget memory;
    struct pace pace;
    uint64_t paces;
    bool full;        /* the rest comes in the next page */
    bool wants_key;   /* else the keys of the pages are empty */
    bool wants_value; /* likewise */
    bool joins;       /* each page builds hash tables, so it should not end early */
    struct arena rows;
    struct slice keys[SQL_BATCH_ROWS], values[SQL_BATCH_ROWS];
    struct buf result;
    size_t result_bytes, rows_read;
};

/* Nobody waits for this thread, but others want to use it. */
static enum status on_pace(void *arg) {
    struct digest *digest = arg;
    if (mvcc_feed_is_cancelled(digest->feed)) return STATUS_CANCELLED;
    digest->full |= ++digest->paces >= PAGE_PACES;
    return digest->paces < LANE_PACES ? STATUS_OK : STATUS_DEADLINE;
}

/* Is a column that the scan gives out one of its table's key? (unpacked programs: by id) */
static bool reads_key(const struct sql_table *table) {
    for (uint32_t c = table->key_count; c < table->column_count; c++)
        for (uint32_t k = 0; k < table->key_count; k++)
            if (table->columns[c].id == table->columns[k].id) return true;
    return false;
}

static enum status rows_open(void *context, const struct sql_plan_scan *scan,
                             const struct sql_span *spans, size_t span_count, uint64_t rows_wanted,
                             void **cursor, struct sql_error *error) {
    struct digest *digest = context;
    (void)spans, (void)span_count, (void)rows_wanted, (void)error;
    /* The joins have built their tables by now. That must not end the page before its first row. */
    digest->paces = 0;
    digest->full = false;
    digest->wants_key = reads_key(scan->table);
    digest->wants_value = scan->table->column_count > scan->table->key_count;
    *cursor = digest;
    return STATUS_OK;
}

static enum status rows_next(void *cursor, uint32_t max_rows, struct sql_row_page *page,
                             struct sql_error *error) {
    struct digest *digest = cursor;
    struct slice key = SLICE_EMPTY, value;
    struct slice *wanted = digest->wants_key ? &key : NULL;
    bool are_stable = mvcc_feed_rows_are_stable(digest->feed);
    (void)error;
    arena_reset(&digest->rows);
    *page = (struct sql_row_page){digest->keys, digest->values, 0};
    while (page->count < max_rows && !digest->full &&
           mvcc_feed_next(digest->feed, wanted, &value)) {
        if (wanted != NULL)
            digest->keys[page->count] = are_stable ? key : arena_dup_slice(&digest->rows, key);
        if (digest->wants_value)
            digest->values[page->count] =
                are_stable ? value : arena_dup_slice(&digest->rows, value);
        page->count++;
    }
    digest->rows_read += page->count;
    return STATUS_OK;
}

static void rows_close(void *cursor) { (void)cursor; }

static void give(struct digest *digest) {
    mvcc_feed_give(digest->feed, buf_slice(&digest->result));
    digest->result_bytes += digest->result.len;
    digest->full |= digest->result_bytes >= RESULT_BYTES ||
                    (digest->rows_read >= RESULT_ROWS && !digest->joins);
    buf_clear(&digest->result);
}

static enum status run(struct digest *digest, const struct sql_plan *plan,
                       struct sql_error *error) {
    const struct sql_row_source source = {.context = digest,
                                          .scan_open = rows_open,
                                          .scan_next = rows_next,
                                          .scan_close = rows_close};
    const struct sql_exec_options options = {
        .plan = plan, .source = &source, .memory = &digest->memory};
    struct sql_exec *exec;
    struct sql_batch *batch = NULL;
    for (const struct sql_plan *node = plan; node; node = node->left)
        digest->joins |= node->right != NULL;
    TRY(sql_exec_open(&options, &exec, error));
    enum status status;
    while ((status = sql_exec_next(exec, &batch, error)) == STATUS_OK && batch != NULL) {
        if (!sql_result_pack(batch, MVCC_MAX_REPLY_BYTES - digest->result_bytes, &digest->result)) {
            status = STATUS_TOO_LARGE;
            break;
        }
        give(digest);
    }
    sql_exec_close(exec);
    return status;
}

static enum status digest_page(struct slice program, struct mvcc_feed *feed, struct error *error) {
    if (sql_sampler_digest(program, feed)) return STATUS_OK;
    struct digest *digest = MEM_NEW(struct digest);
    digest->feed = feed;
    digest->pace = (struct pace){.ask = on_pace, .arg = digest};
    budget_init(&digest->memory, "range", MEMORY_BYTES, NULL);
    digest->memory.pace = &digest->pace;
    arena_init_from(&digest->rows, &digest->memory);
    struct arena plans;
    arena_init_from(&plans, &digest->memory);
    struct expect_scope expectations;
    expect_scope_enter(&expectations, &digest->pace, NULL);
    const struct sql_plan *plan = sql_program_unpack(program, &plans);
    struct sql_error failure = {0};
    enum status status = STATUS_TOO_LARGE;
    if (plan != NULL) status = run(digest, plan, &failure);
    status = sql_expect_leave(&expectations, status, &failure);
    /* Who asks may have more memory left. */
    bool too_large = strcmp(failure.sqlstate, SQLSTATE_OUT_OF_MEMORY) == 0;
    if (status == STATUS_INVALID && !too_large) {
        sql_result_pack_error(&failure, &digest->result);
        give(digest);
        status = STATUS_OK;
    } else if (status != STATUS_OK) {
        status = error_set(error, STATUS_TOO_LARGE,
                           "the pushed-down plan exceeds its limits: %.200s", failure.message);
    }
    arena_deinit(&plans);
    arena_deinit(&digest->rows);
    budget_deinit(&digest->memory);
    buf_deinit(&digest->result);
    mem_free(digest);
    return status;
}

const struct mvcc_digester sql_digester = {
    .digest = digest_page, .fingerprint = sql_fingerprint_row, .filter = sql_filter_rows};
