/* txn_fixture.c - building and driving the node of the transaction tests. */
#include "txn_fixture.h"

#include <stdio.h>
#include <stdlib.h>

#include "event_log.h"
#include "harness.h"
#include "leader_check.h"
#include "mem.h"
#include "range_kv.h"

#define RUN_LIMIT_NS (3600 * NS_PER_S)

static void open_range(struct node *node, struct node_range *range) {
    const struct node_options *options = &node->options;
    struct store_options store = {.env = node->env,
                                  .engine = node->engine,
                                  .tickets = node->tickets,
                                  .piggyback = &node->piggyback,
                                  .has_clock_alone = true,
                                  .range = range->id,
                                  .start = range->start,
                                  .end = range->end,
                                  .metrics = node->metrics,
                                  .lock_timeout_ns = options->lock_timeout_ns};
    mvcc_store_init(&range->mvcc, &store, options->remembered_writes);
    leader_commands_register(&range->commands, &range->mvcc, node->metrics);
    range->solo =
        solo_replicator_new(node->env, node->engine, &store_state_machine, range->mvcc.store);
    struct error error;
    assert_ok(store_attach(range->mvcc.store, solo_replicator_replicator(range->solo), &error),
              &error);
    range->kv = kv_local_new(range->mvcc.store);
    solo_replicator_pace(range->solo, options->pace);
}

static void set_borders(struct node *node, const char *const *borders) {
    node->range_count = 1;
    for (size_t i = 0; i + 1 < NODE_RANGES_MAX && borders[i] != NULL; i++) {
        node->ranges[i].end = slice_of_string(borders[i]);
        node->ranges[i + 1].start = node->ranges[i].end;
        node->range_count++;
    }
    for (size_t i = 0; i < node->range_count; i++) {
        node->ranges[i].id = i + 1;
        node->ranges[i].epoch = 1;
    }
}

static void serve(struct node *node, struct node_range *range) {
    if (!node->options.nobody_resolves)
        range->resolver = leader_resolver_new(node->env, &range->commands, node->kv);
    if (node->options.collects_records)
        range->collector = leader_collector_new(node->env, &range->commands, node->kv);
    solo_replicator_lead(range->solo);
}

struct node_range *node_open_range(struct node *node, const struct node_range *like) {
    assert_true(node->range_count < NODE_RANGES_EVER);
    struct node_range *range = &node->ranges[node->range_count];
    *range = (struct node_range){
        .id = like->id, .epoch = like->epoch, .start = like->start, .end = like->end};
    open_range(node, range);
    node->range_count++;
    serve(node, range);
    return range;
}

struct node_range *node_range_of(struct node *node, struct slice key) {
    for (size_t i = node->range_count; i > 0; i--) { /* the latest are the most likely */
        struct node_range *range = &node->ranges[i - 1];
        struct span span = span_range(0, range->start, range->end);
        if (!range->retired && span_contains(&span, key)) return range;
    }
    fail_msg("no range holds the key");
    return NULL;
}

static void open_env(struct node *node, const struct node_options *options) {
    if (options->on_real_machine) {
        struct log log;
        log_init_null(&log);
        node->env = env_uv_new(&log);
    } else {
        node->sim = sim_new(&(struct sim_options){.seed = options->seed});
        node->env = sim_env(node->sim, sim_add(node->sim, NULL, NULL));
    }
}

void node_start(struct node *node, const struct node_options *options) {
    struct node_options none = {0};
    if (options == NULL) options = &none;
    *node = (struct node){.options = *options};
    open_env(node, options);
    struct error error;
    struct engine_options engine_options = {.dir = options->on_real_machine ? harness_tmpdir()
                                                                            : "data",
                                            .prefix = &mvcc_engine_prefix,
                                            .would_block_percent = options->would_block_percent};
    assert_ok(engine_open(node->env, "mem", &engine_options, &node->engine, &error), &error);
    node->metrics = metrics_new();
    late_clock_init(&node->late, node->env, options->ticket_delay_max_ns);
    node->tickets =
        options->ticket_delay_max_ns > 0 ? &node->late.clock : ticket_local_new(node->env);
    set_borders(node, options->borders);
    event_log_begin("range", node->range_count, "gateway or resolver");
    for (size_t i = 0; i < node->range_count; i++)
        open_range(node, &node->ranges[i]);
    node->kv = range_kv_new(node, options->lost_percent);
    struct txn_manager_options txn_options = {.kv = node->kv,
                                              .env = node->env,
                                              .tickets = node->tickets,
                                              .metrics = node->metrics,
                                              .piece_bytes = options->piece_bytes,
                                              .heartbeat_interval_ns =
                                                  options->heartbeat_interval_ns};
    node->txns = txn_manager_new(&txn_options);
    node->pool = co_pool_new(node->env, 1024);
    for (size_t i = 0; i < node->range_count; i++)
        serve(node, &node->ranges[i]);
}

void node_stop(struct node *node) {
    co_pool_free(node->pool);
    txn_manager_free(node->txns);
    for (size_t i = 0; i < node->range_count; i++)
        store_close(node->ranges[i].mvcc.store);
    if (node->sim != NULL) sim_run(node->sim, 100 * NS_PER_MS); /* the lanes settle */
    for (size_t i = 0; i < node->range_count; i++) {
        leader_resolver_free(node->ranges[i].resolver);
        leader_collector_free(node->ranges[i].collector);
        solo_replicator_free(node->ranges[i].solo);
    }
    for (size_t i = 0; i < node->range_count; i++)
        mvcc_store_deinit(&node->ranges[i].mvcc);
    for (size_t i = 0; i < node->range_count; i++)
        kv_local_free(node->ranges[i].kv);
    range_kv_free(node->kv);
    late_clock_stop(&node->late);
    if (node->tickets != &node->late.clock) ticket_local_free(node->tickets);
    engine_close(node->engine);
    metrics_free(node->metrics);
    if (node->sim != NULL)
        sim_free(node->sim);
    else
        env_uv_free(node->env);
}

void node_check(const struct node *node) {
    struct error error;
    for (size_t i = 0; i < node->range_count; i++) {
        const struct node_range *range = &node->ranges[i];
        if (!range->retired && leader_check_invariants(&range->commands, &error) != STATUS_OK)
            fail_msg("Range %d: %s.", (int)range->id, error.message);
    }
}

void node_lead(struct node *node) { solo_replicator_lead(node->ranges->solo); }

/* ---- coroutines ----------------------------------------------------------------------------- */

struct start {
    struct node *node;
    void (*body)(void *arg);
    void *arg;
};

static void run_body(void *arg) {
    struct start start = *(struct start *)arg;
    mem_free(arg);
    start.body(start.arg);
    start.node->running--;
}

void node_spawn(struct node *node, void (*body)(void *arg), void *arg) {
    struct start *start = mem_alloc(sizeof *start);
    *start = (struct start){node, body, arg};
    node->running++;
    assert_status(STATUS_OK, co_spawn(node->pool, run_body, start, NULL));
}

static bool all_have_returned(void *arg) { return ((const struct node *)arg)->running == 0; }

void node_run(struct node *node) {
    if (!sim_run_until(node->sim, all_have_returned, node, RUN_LIMIT_NS))
        fail_msg("%zu coroutines have not returned after an hour", node->running);
}

/* ---- transactions --------------------------------------------------------------------------- */

struct request node_request(struct node *node) {
    return request_init(env_now_ns(node->env) + 20 * NS_PER_S);
}

struct txn *node_begin(struct node *node) {
    struct request request = node_request(node);
    return txn_begin(node->txns, &request);
}

enum status get(struct txn *txn, const char *key, unsigned flags, char *out) {
    struct buf value = BUF_INIT;
    enum status status = txn_get(txn, slice_of_string(key), flags, &value, NULL);
    if (out != NULL) {
        if (status == STATUS_OK) memcpy(out, value.data, value.len);
        out[status == STATUS_OK ? value.len : 0] = '\0';
    }
    buf_deinit(&value);
    return status;
}

enum status put(struct txn *txn, const char *key, const char *value) {
    return txn_put(txn, slice_of_string(key), slice_of_string(value), NULL);
}

void put_alone(struct node *node, const char *key, const char *value) {
    struct txn *txn = node_begin(node);
    struct error error;
    assert_status(STATUS_OK, put(txn, key, value));
    assert_ok(txn_commit(txn, &error), &error);
    txn_free(txn);
}

const char *get_alone(struct node *node, const char *key, char *out) {
    struct txn *txn = node_begin(node);
    enum status status = get(txn, key, 0, out);
    assert_true(status == STATUS_OK || status == STATUS_NOT_FOUND);
    txn_free(txn);
    return out;
}

static void append_row(char *out, const struct txn_row *row) {
    size_t len = strlen(out);
    snprintf(out + len, SCAN_TEXT_MAX - len, "%.*s=%.*s ", (int)row->key.len,
             (const char *)row->key.data, (int)row->value.len, (const char *)row->value.data);
}

int to_int(const char *text) { return (int)strtol(text, NULL, 10); }

enum status scan(struct txn *txn, const struct txn_scan *options, char *out) {
    struct txn_cursor *cursor = txn_scan_open(txn, options);
    enum status status;
    size_t count = 0;
    *out = '\0';
    do {
        const struct txn_row *rows;
        status = txn_scan_next(cursor, &rows, &count, NULL);
        for (size_t i = 0; i < count; i++) {
            append_row(out, &rows[i]);
        }
    } while (status == STATUS_OK && count > 0);
    txn_scan_close(cursor);
    return status;
}
