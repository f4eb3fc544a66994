/* sql_analyzer.c - the coroutines that act on the counts of changed rows (sql_changes.h). */
#include "sql_analyzer.h"

#include "mem.h"
#include "sql_analyze.h"
#include "sql_catalog_store.h"
#include "sql_changes.h"

enum { LOOKS_PER_WAIT = 6, REST_FACTOR = 9 };
enum { INTERVAL_FACTOR = 10 }; /* between two analyses of a table, times what the first one took */
#define SLICE_LIMIT_NS (10 * NS_PER_S)
#define POLL_MAX_NS (10 * NS_PER_S) /* also the delay of an ANALYZE on another node */

/* A table is large if it may have so many rows, or if its analysis has taken so long. */
enum { LARGE_ROWS = 100000 };
#define SMALL_LIMIT_NS (3 * NS_PER_S)

/* Analyzes one table after the other. */
struct worker {
    struct sql_analyzer *analyzer;
    struct co *co; /* NULL: it is not running */
    bool takes_large;
    uint64_t began_ns;      /* with the table at hand */
    struct request request; /* of the slice of work at hand, */
    uint64_t since_ns;      /* which began then */
};

struct sql_analyzer {
    struct sql_server *server;
    struct worker small, large; /* the first always runs, and starts the second */
    struct sql_changes changes;
    uint64_t refreshed_at; /* progress() before the last refresh */
    struct counter *analyzed;
};

/* ---- one table ------------------------------------------------------------------------------- */

static void begin_slice(struct worker *worker) {
    worker->since_ns = env_now_ns(worker->analyzer->server->options.env);
    worker->request = request_init(worker->since_ns + SLICE_LIMIT_NS);
    worker->request.priority = PRIORITY_LOW;
}

static struct txn *begin_transaction(struct worker *worker) {
    begin_slice(worker);
    return txn_begin(worker->analyzer->server->options.txns, &worker->request);
}

static enum status rest_between_slices(void *arg) {
    struct worker *worker = arg;
    struct env *env = worker->analyzer->server->options.env;
    if (!worker->takes_large && env_now_ns(env) - worker->began_ns > SMALL_LIMIT_NS)
        return STATUS_DEADLINE;
    TRY(co_sleep(env, REST_FACTOR * (env_now_ns(env) - worker->since_ns)));
    begin_slice(worker);
    return STATUS_OK;
}

/* NOT_FOUND: the table was dropped meanwhile. CONFLICT: it was altered or truncated. */
static enum status publish(struct txn *txn, const struct sql_table *table, struct arena *arena,
                           struct sql_error *error) {
    struct sql_table now = {0};
    TRY(sql_catalog_read_uncached(txn, table->object.id, arena, &now, error));
    if (now.object.version != table->object.version) return STATUS_CONFLICT;
    TRY(sql_catalog_write_statistics(txn, table->object.id, table, error));
    return txn_commit(txn, NULL);
}

static enum status analyze_into(struct worker *worker, uint64_t id, struct arena *arena) {
    struct sql_error error;
    struct sql_table table = {0};
    struct txn *txn = begin_transaction(worker);
    enum status status = sql_catalog_read_uncached(txn, id, arena, &table, &error);
    txn_free(txn);
    TRY(status);
    TRY(sql_analyze_rows(worker->analyzer->server, &worker->request, &table, arena, &error));
    if (table.rows == 0) return STATUS_NOT_FOUND;
    txn = begin_transaction(worker);
    status = publish(txn, &table, arena, &error);
    txn_free(txn);
    return status;
}

/* The changes count until the statistics are stored. After a failure the table waits anew. */
static void analyze_changed(struct worker *worker, struct sql_table_changes changes) {
    struct sql_analyzer *analyzer = worker->analyzer;
    struct pace pace = {.ask = rest_between_slices, .arg = worker};
    struct budget memory;
    struct arena arena;
    struct env *env = analyzer->server->options.env;
    worker->began_ns = env_now_ns(env);
    budget_init(&memory, "analysis", 0, &analyzer->server->memory);
    memory.pace = &pace;
    arena_init_from(&arena, &memory);
    enum status status = analyze_into(worker, changes.table_id, &arena);
    arena_deinit(&arena);
    budget_deinit(&memory);
    struct sql_table_changes *table = sql_changes_of(&analyzer->changes, changes.table_id);
    table->is_being_analyzed = false;
    table->is_large = pace.status == STATUS_DEADLINE;
    if (!table->is_large) table->due_ns = 0;
    if (status == STATUS_OK || status == STATUS_NOT_FOUND)
        table->rows -= changes.rows < table->rows ? changes.rows : table->rows;
    if (status != STATUS_OK) return;
    counter_add(analyzer->analyzed, 1);
    table->not_before_ns =
        env_deadline_ns(env, INTERVAL_FACTOR * (env_now_ns(env) - worker->began_ns));
}

/* ---- the coroutines -------------------------------------------------------------------------- */

/* Of the worker's tables, the one that has been due for longest; NULL: none is due. */
static struct sql_table_changes *find_due(const struct worker *worker) {
    const struct sql_server_options *options = &worker->analyzer->server->options;
    struct sql_changes *changes = &worker->analyzer->changes;
    struct sql_table_changes *first = NULL;
    uint64_t now_ns = env_now_ns(options->env);
    for (size_t i = 0; i < changes->count; i++) {
        struct sql_table_changes *table = &changes->tables[i];
        if (table->rows == 0 || table->rows < table->enough_rows || table->is_being_analyzed)
            continue;
        if (table->due_ns == 0) table->due_ns = now_ns + options->analyze_after_ns;
        bool is_large = table->is_large || sql_changes_rows_at_most(table) >= LARGE_ROWS;
        if (is_large == worker->takes_large && now_ns >= table->due_ns &&
            now_ns >= table->not_before_ns && (first == NULL || table->due_ns < first->due_ns))
            first = table;
    }
    return first;
}

/* Only those that are due now, so that it ends however often tables change. */
static void analyze_due(struct worker *worker) {
    uint64_t start_ns = env_now_ns(worker->analyzer->server->options.env);
    while (!co_cancelled(worker->co)) {
        struct sql_table_changes *table = find_due(worker);
        if (table == NULL || table->due_ns > start_ns) return;
        table->is_being_analyzed = true;
        analyze_changed(worker, *table);
    }
}

static void run_large(void *worker) { analyze_due(worker); }

/* Changes whenever there may be new statistics. */
static uint64_t progress(const struct sql_analyzer *analyzer) {
    const struct sql_server_options *options = &analyzer->server->options;
    uint64_t own = analyzer->analyzed->value;
    return options->catalog_progress
               ? own + options->catalog_progress(options->catalog_progress_arg)
               : own;
}

static void refresh_cache(struct sql_analyzer *analyzer) {
    struct sql_error error;
    uint64_t now = progress(analyzer);
    if (now == analyzer->refreshed_at) return;
    struct txn *txn = begin_transaction(&analyzer->small);
    if (sql_catalog_refresh(analyzer->server->catalog, txn, &error) == STATUS_OK)
        analyzer->refreshed_at = now;
    txn_free(txn);
}

static void analyzer_run(void *arg) {
    struct sql_analyzer *analyzer = arg;
    const struct sql_server_options *options = &analyzer->server->options;
    struct worker *large = &analyzer->large;
    uint64_t poll_ns = options->analyze_after_ns / LOOKS_PER_WAIT;
    if (poll_ns > POLL_MAX_NS) poll_ns = POLL_MAX_NS;
    while (task_sleep(options->env, poll_ns)) {
        if (large->co == NULL && find_due(large) != NULL)
            task_start(options->tasks, run_large, large, &large->co);
        analyze_due(&analyzer->small);
        if (co_cancelled(analyzer->small.co)) return;
        sql_changes_save(analyzer->server);
        refresh_cache(analyzer);
    }
}

void sql_analyzer_start(struct sql_server *server) {
    if (server->options.analyze_after_ns == 0) return;
    struct sql_analyzer *analyzer = MEM_NEW(struct sql_analyzer);
    analyzer->server = server;
    analyzer->small.analyzer = analyzer->large.analyzer = analyzer;
    analyzer->large.takes_large = true;
    analyzer->analyzed =
        metrics_counter(server->options.metrics, "cairn_sql_analyzed_tables_total",
                        "Tables that this node analyzed because they had changed.");
    task_start(server->options.tasks, analyzer_run, analyzer, &analyzer->small.co);
    server->analyzer = analyzer;
    server->changes = &analyzer->changes;
    sql_changes_load(server);
}

void sql_analyzer_stop(struct sql_server *server) {
    if (!server->analyzer) return;
    sql_changes_save(server);
    mem_free(server->analyzer->changes.tables);
    mem_free(server->analyzer);
    server->analyzer = NULL;
    server->changes = NULL;
}
