/* cli_check.c - `cairn check`: progress on stderr; findings, verdict and advice on stdout. */
#include <assert.h>
#include <inttypes.h>
#include <stdio.h>

#include "cli.h"
#include "cluster_check.h"
#include "co.h"

enum { EXIT_DIFFERENCE = 1, EXIT_INCOMPLETE = 3 };
#define PROGRESS_INTERVAL_NS (2 * NS_PER_S)

static const char *const advice[CHECK_FINDING_KINDS] = {
    [CHECK_NO_MAJORITY] = ("Replicas differ, and no majority agrees: keep every node, since it may "
                           "have the only good\n"
                           "copy. First start the nodes that are down, and check again. If there "
                           "is still no majority,\n"
                           "read \"Replicas differ\" in the runbook."),
    [CHECK_REPLICAS_DIFFER] =
        ("Replicas differ: once all nodes are up, replace each node that is in the minority, one "
         "at a\n"
         "time. Stop it, keep its directory, start it with an empty one and --join, then run\n"
         "cairn node remove with its old number."),
    [CHECK_REPLICA_DAMAGED] =
        ("A node is damaged: if its ranges have two good replicas elsewhere, replace it. Stop it,\n"
         "start it with an empty directory and --join, then run cairn node remove with its old\n"
         "number. Otherwise read \"A block is damaged\" in the runbook."),
    [CHECK_INDEX_DIFFERS] =
        ("An index differs from its table: repair any replicas first and check again. If it still\n"
         "differs, rebuild the index with REINDEX."),
    [CHECK_UNKNOWN_LABEL] =
        ("A value has a label that was renamed: UPDATE the table and set its enum columns to\n"
         "themselves, which stores the current labels."),
    [CHECK_INDEX_SKIPPED] = ("An indexed function may give another answer outside its index, and "
                             "queries then skip the\n"
                             "index. To rebuild it, drop it, write pg_catalog. before that call in "
                             "the function's body,\n"
                             "and create the index again."),
    [CHECK_INDEX_OUTDATED] = ("An index may have answers that a feature level has corrected. Until "
                              "you REINDEX it, queries\n"
                              "skip it, and a unique index compares the old answers."),
    [CHECK_UNCHECKED] = "The check is incomplete: see cairn status, then run it again."};

struct check_run {
    struct check_options options;
    struct check_totals totals;
    uint64_t progress_due_ns;
    bool done;
};

static double in_mib(uint64_t bytes) { return (double)bytes / (1024.0 * 1024.0); }

static void print_finding(void *arg, const char *text) {
    (void)arg;
    puts(text);
    (void)fflush(stdout);
}

static void print_progress(void *arg, const struct check_totals *totals) {
    struct check_run *run = arg;
    uint64_t now_ns = env_now_ns(run->options.rpc->env);
    if (now_ns < run->progress_due_ns) return;
    run->progress_due_ns = now_ns + PROGRESS_INTERVAL_NS;
    if (totals->ranges_left > 0)
        (void)fprintf(stderr, "checking range %zu of %zu (%.1f MiB read)\n", totals->ranges + 1,
                      totals->ranges + totals->ranges_left, in_mib(totals->size_bytes));
    else if (totals->indexes_left > 0)
        (void)fprintf(stderr, "checking index %zu of %zu (%" PRIu64 " rows and entries read)\n",
                      totals->indexes + 1, totals->indexes + totals->indexes_left,
                      totals->index_keys);
}

/* Returns the exit status. */
static int print_verdict(const struct check_totals *totals) {
    size_t findings = 0;
    printf("checked %zu range%s (%zu replicas, %.1f MiB) and %zu index%s (%" PRIu64
           " rows and entries)\n",
           totals->ranges, totals->ranges == 1 ? "" : "s", totals->replicas,
           in_mib(totals->size_bytes), totals->indexes, totals->indexes == 1 ? "" : "es",
           totals->index_keys);
    for (size_t kind = 0; kind < CHECK_FINDING_KINDS; kind++) {
        if (kind != CHECK_INDEX_SKIPPED && kind != CHECK_INDEX_OUTDATED)
            findings += totals->findings[kind];
        /* A node that is outvoted in one range may have the only good replica of another. */
        bool is_unsafe = kind == CHECK_REPLICAS_DIFFER && totals->findings[CHECK_NO_MAJORITY] > 0;
        if (totals->findings[kind] > 0 && !is_unsafe) printf("\n%s\n", advice[kind]);
    }
    if (findings > totals->findings[CHECK_UNCHECKED]) return EXIT_DIFFERENCE;
    if (findings > 0) return EXIT_INCOMPLETE;
    puts("no differences found");
    return 0;
}

static void run_on_coroutine(void *arg) {
    struct check_run *run = arg;
    run->totals = cluster_check(&run->options);
    run->done = true;
    env_stop(run->options.rpc->env);
}

static int run_check(struct rpc_context *rpc, const struct cli_nodes *nodes, unsigned wait_s) {
    struct check_run run = {.options = {.rpc = rpc,
                                        .nodes = nodes,
                                        .retry_ns = wait_s * NS_PER_S,
                                        .on_finding = print_finding,
                                        .on_progress = print_progress,
                                        .arg = &run}};
    struct co_pool *pool = co_pool_new(rpc->env, 1);
    if (co_spawn(pool, run_on_coroutine, &run, NULL) != STATUS_OK) assert(false);
    while (!run.done)
        env_run(rpc->env);
    co_pool_free(pool);
    return print_verdict(&run.totals);
}

int cli_check(struct cli_connection *connection, const struct cli_wait_options *options) {
    struct cli_nodes nodes = {0};
    enum status status = cli_find_nodes(connection, &connection->arena, &nodes);
    if (status == STATUS_OK && nodes.cluster_id == 0)
        status = error_set(&connection->error, STATUS_UNAVAILABLE, "the cluster is not formed yet");
    if (cli_report(connection, status) != 0) return EXIT_INCOMPLETE;
    return run_check(&connection->rpc, &nodes, options->wait_s);
}
