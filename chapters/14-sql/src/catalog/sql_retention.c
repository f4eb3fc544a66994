/* sql_retention.c - two short-lived coroutines: one reads the holds, one writes this node's. */
#include "sql_retention.h"

#include <inttypes.h>
#include <stdio.h>

#include "cluster_time.h"
#include "mem.h"
#include "mvcc_collect.h"
#include "sql_context.h"
#include "sql_holds.h"
#include "txn_history.h"

#define CALL_TIMEOUT_NS (5 * NS_PER_S)
#define POLL_MAX_NS NS_PER_S
#define HOLD_TTL_NS (120 * NS_PER_S) /* how long the hold of a crashed node lasts */

struct sql_retention {
    const struct sql_server_options *options;

    struct co *reader; /* NULL: not running */
    hlc_timestamp limit;
    uint64_t limit_expires_ns;

    struct co *writer;
    hlc_timestamp published; /* HLC_MAX: no hold; 0: unknown after a failed write */
    uint64_t renew_ns;
    uint64_t fences_due_ns;
};

static struct txn *begin(const struct sql_server_options *options) {
    struct request request = request_init(env_deadline_ns(options->env, CALL_TIMEOUT_NS));
    return txn_begin(options->txns, &request);
}

static void run_reader(void *arg) {
    struct sql_retention *retention = arg;
    const struct sql_server_options *options = retention->options;
    struct txn *txn = begin(options);
    struct error error;
    enum status status = sql_holds_oldest(txn, &retention->limit, &error);
    if (status == STATUS_OK)
        retention->limit_expires_ns = env_deadline_ns(options->env, options->retention_ns / 8);
    if (status == STATUS_CORRUPT)
        log_error(env_log(options->env), "sql", "cannot collect garbage: %s", error.message);
    txn_free(txn);
}

hlc_timestamp sql_retention_limit(struct sql_server *server) {
    struct sql_retention *retention = server->retention;
    if (env_now_ns(server->options.env) < retention->limit_expires_ns) return retention->limit;
    task_start(server->options.tasks, run_reader, retention, &retention->reader);
    return 0;
}

static hlc_timestamp estimate_now(const struct sql_server_options *options) {
    return cluster_time_timestamp(options->tickets, options->env);
}

static void publish(struct sql_retention *retention, hlc_timestamp timestamp) {
    const struct sql_server_options *options = retention->options;
    char name[48];
    (void)snprintf(name, sizeof(name), "transactions/%" PRIu64, options->node_id);
    struct sql_hold hold = {.name = name,
                            .timestamp = timestamp,
                            .expiry = estimate_now(options) + hlc_from_wall(HOLD_TTL_NS)};
    struct txn *txn = begin(options);
    enum status status =
        timestamp == HLC_MAX ? sql_hold_delete(txn, name, NULL) : sql_hold_put(txn, &hold, NULL);
    if (status == STATUS_OK) status = txn_commit(txn, NULL);
    txn_free(txn);
    retention->published = status == STATUS_OK ? timestamp : 0;
    retention->renew_ns = env_deadline_ns(options->env, HOLD_TTL_NS / 4);
}

/* So that a writer's hold does not stay at its last use of a table that has not changed since. */
static void renew_fences(struct sql_retention *retention) {
    const struct sql_server_options *options = retention->options;
    uint64_t interval_ns = options->retention_ns / 16;
    if (env_now_ns(options->env) < retention->fences_due_ns) return;
    struct request request = request_init(env_deadline_ns(options->env, POLL_MAX_NS));
    txn_manager_renew_fences(options->txns, estimate_now(options) - hlc_from_wall(interval_ns),
                             &request);
    retention->fences_due_ns = env_deadline_ns(options->env, interval_ns);
}

/* Runs until no transaction is marked and the hold is gone. */
static void run_writer(void *arg) {
    struct sql_retention *retention = arg;
    const struct sql_server_options *options = retention->options;
    uint64_t poll_ns = options->retention_ns / 8;
    if (poll_ns > POLL_MAX_NS) poll_ns = POLL_MAX_NS;
    bool any = true;
    while ((any || retention->published != HLC_MAX) && task_sleep(options->env, poll_ns)) {
        renew_fences(retention);
        hlc_timestamp oldest =
            txn_manager_oldest_retained(options->txns, options->snapshot_hold_ns, &any);
        /* The retention period alone protects a young snapshot. */
        if (oldest > estimate_now(options) - hlc_from_wall(options->retention_ns / 4))
            oldest = HLC_MAX;
        bool must_renew = oldest != HLC_MAX && env_now_ns(options->env) >= retention->renew_ns;
        if (oldest == retention->published && !must_renew) continue;
        publish(retention, oldest);
        any = true; /* a transaction may have begun meanwhile */
    }
}

void sql_retention_keep(struct sql_server *server, struct txn *txn) {
    txn_retain(txn);
    task_start(server->options.tasks, run_writer, server->retention, &server->retention->writer);
}

void sql_retention_start(struct sql_server *server) {
    struct sql_server_options *options = &server->options;
    if (options->retention_ns == 0) options->retention_ns = DEFAULT_RETENTION_NS;
    if (options->snapshot_hold_ns == 0) options->snapshot_hold_ns = SNAPSHOT_HOLD_DEFAULT_NS;
    server->retention = TASKS_NEW(options->tasks, struct sql_retention, NULL);
    server->retention->options = options;
    server->retention->published = HLC_MAX;
}
