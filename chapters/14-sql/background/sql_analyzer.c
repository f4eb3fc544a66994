/* sql_analyzer.c - the coroutine that acts on the counts of changed rows (sql_changes.h). */
#include "sql_analyzer.h"

#include "mem.h"
#include "sql_analyze.h"
#include "sql_catalog_store.h"
#include "sql_changes.h"

enum { LOOKS_PER_WAIT = 6, REST_FACTOR = 9 };
enum { INTERVAL_FACTOR = 10 }; /* between two analyses of a table, times what the first one took */
#define SLICE_LIMIT_NS (10 * NS_PER_S)
#define POLL_MAX_NS (10 * NS_PER_S) /* also the delay of an ANALYZE on another node */

struct sql_analyzer {
    struct sql_server *server;
    struct co *co;
    struct sql_changes changes;
    struct request request; /* of the slice of work at hand, */
    uint64_t since_ns;      /* which began then */
    uint64_t refreshed_at;  /* progress() before the last refresh */
    struct counter *analyzed;
};

/* ---- one table ------------------------------------------------------------------------------- */

static void begin_slice(struct sql_analyzer *analyzer) {
    analyzer->since_ns = env_now_ns(analyzer->server->options.env);
    analyzer->request = request_init(analyzer->since_ns + SLICE_LIMIT_NS);
    analyzer->request.priority = PRIORITY_LOW;
}

static struct txn *begin_transaction(struct sql_analyzer *analyzer) {
    begin_slice(analyzer);
    return txn_begin(analyzer->server->options.txns, &analyzer->request);
}

static enum status rest_between_slices(void *arg) {
    struct sql_analyzer *analyzer = arg;
    struct env *env = analyzer->server->options.env;
    TRY(co_sleep(env, REST_FACTOR * (env_now_ns(env) - analyzer->since_ns)));
    begin_slice(analyzer);
    return STATUS_OK;
}

/* NOT_FOUND: the table was dropped meanwhile. CONFLICT: it was altered or truncated. */
static enum status publish(struct txn *txn, const struct sql_table *table, struct arena *arena,
                           struct sql_error *error) {
    struct sql_table now = {0};
    TRY(sql_catalog_read_uncached(txn, table->id, arena, &now, error));
    if (now.version != table->version) return STATUS_CONFLICT;
    TRY(sql_catalog_write_statistics(txn, table->id, table, error));
    return txn_commit(txn, NULL);
}

static enum status analyze_into(struct sql_analyzer *analyzer, uint64_t id, struct arena *arena) {
    struct sql_error error;
    struct sql_table table = {0};
    struct txn *txn = begin_transaction(analyzer);
    enum status status = sql_catalog_read_uncached(txn, id, arena, &table, &error);
    txn_free(txn);
    TRY(status);
    TRY(sql_analyze_rows(analyzer->server, &analyzer->request, &table, arena, &error));
    if (table.rows == 0) return STATUS_NOT_FOUND;
    txn = begin_transaction(analyzer);
    status = publish(txn, &table, arena, &error);
    txn_free(txn);
    return status;
}

/* After a failure the changes count again, and the table waits anew. */
static void analyze_changed(struct sql_analyzer *analyzer, struct sql_table_changes changes) {
    struct pace pace = {.ask = rest_between_slices, .arg = analyzer};
    struct budget memory;
    struct arena arena;
    struct env *env = analyzer->server->options.env;
    uint64_t began_ns = env_now_ns(env);
    budget_init(&memory, "analysis", 0, &analyzer->server->memory);
    memory.pace = &pace;
    arena_init_from(&arena, &memory);
    enum status status = analyze_into(analyzer, changes.table_id, &arena);
    arena_deinit(&arena);
    budget_deinit(&memory);
    if (status == STATUS_OK) {
        counter_add(analyzer->analyzed, 1);
        sql_changes_of(&analyzer->changes, changes.table_id)->not_before_ns =
            env_deadline_ns(env, INTERVAL_FACTOR * (env_now_ns(env) - began_ns));
    } else if (status != STATUS_NOT_FOUND) {
        sql_changes_add(&analyzer->changes, changes);
    }
}

/* ---- the coroutine --------------------------------------------------------------------------- */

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
    struct txn *txn = begin_transaction(analyzer);
    if (sql_catalog_refresh(analyzer->server->catalog, txn, &error) == STATUS_OK)
        analyzer->refreshed_at = now;
    txn_free(txn);
}

static void analyzer_run(void *arg) {
    struct sql_analyzer *analyzer = arg;
    struct sql_changes *changes = &analyzer->changes;
    struct env *env = analyzer->server->options.env;
    uint64_t wait_ns = analyzer->server->options.analyze_after_ns;
    uint64_t poll_ns = wait_ns / LOOKS_PER_WAIT;
    if (poll_ns > POLL_MAX_NS) poll_ns = POLL_MAX_NS;
    while (co_sleep(env, poll_ns) == STATUS_OK) {
        for (size_t i = changes->count; i-- > 0;) { /* sessions only append or overwrite */
            struct sql_table_changes table = changes->tables[i];
            if (table.rows == 0 || table.rows < table.enough_rows) continue;
            if (table.due_ns == 0) changes->tables[i].due_ns = env_deadline_ns(env, wait_ns);
            uint64_t now_ns = env_now_ns(env);
            if (now_ns < changes->tables[i].due_ns || now_ns < table.not_before_ns) continue;
            changes->tables[i] = changes->tables[--changes->count];
            analyze_changed(analyzer, table);
            if (co_cancelled(analyzer->co)) return;
        }
        refresh_cache(analyzer);
    }
}

void sql_analyzer_start(struct sql_server *server) {
    if (!server->options.coroutines || server->options.analyze_after_ns == 0) return;
    struct sql_analyzer *analyzer = MEM_NEW(struct sql_analyzer);
    analyzer->server = server;
    analyzer->analyzed =
        metrics_counter(server->options.metrics, "cairn_sql_analyzed_tables_total",
                        "Tables that this node analyzed because they had changed.");
    if (co_spawn(server->options.coroutines, analyzer_run, analyzer, &analyzer->co) != STATUS_OK) {
        mem_free(analyzer);
        return;
    }
    server->analyzer = analyzer;
    server->changes = &analyzer->changes;
}

void sql_analyzer_stop(struct sql_server *server) {
    if (!server->analyzer) return;
    co_finish(server->analyzer->co);
    mem_free(server->analyzer->changes.tables);
    mem_free(server->analyzer);
    server->analyzer = NULL;
    server->changes = NULL;
}
