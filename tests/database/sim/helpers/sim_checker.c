/* sim_checker.c - see sim_checker.h. */
#include "sim_checker.h"

#include <stdio.h>

#include "cli_key.h"
#include "harness.h"
#include "mvcc.h"

static void note_finding(void *arg, const char *text) {
    struct checker *checker = arg;
    size_t len = strlen(checker->findings);
    snprintf(checker->findings + len, sizeof(checker->findings) - len, "%s\n", text);
}

static void note_progress(void *arg, const struct check_totals *totals) {
    struct checker *checker = arg;
    size_t total = totals->indexes + totals->indexes_left;
    if (total > checker->announced_indexes) checker->announced_indexes = total;
}

static void run_checker(void *arg) {
    struct checker *checker = arg;
    checker->totals = cluster_check(&(struct check_options){.rpc = &checker->rpc,
                                                            .nodes = &checker->nodes,
                                                            .retry_ns = 30 * NS_PER_S,
                                                            .on_finding = note_finding,
                                                            .on_progress = note_progress,
                                                            .arg = checker});
    checker->done = true;
}

void start_check(struct checker *checker, const struct sim_cluster *cluster) {
    struct env *env = sim_env(cluster->sim, cluster->client_machine);
    *checker = (struct checker){.sim = cluster->sim,
                                .metrics = metrics_new(),
                                .pool = co_pool_new(env, 1),
                                .nodes.items = checker->items};
    for (uint64_t id = 1; id <= cluster->last_machine; id++)
        if (id != cluster->client_machine)
            checker->items[checker->nodes.count++] =
                (struct cli_node){.id = id, .address = cluster->addresses[id - 1]};
    rpc_context_init(&checker->rpc, env, checker->metrics);
    assert_status(STATUS_OK, co_spawn(checker->pool, run_checker, checker, NULL));
}

static bool is_set(void *flag) { return *(bool *)flag; }

void finish_check(struct checker *checker) {
    assert_true(sim_run_until(checker->sim, is_set, &checker->done, 300 * NS_PER_S));
    co_pool_free(checker->pool);
    metrics_free(checker->metrics);
}

void check_now(struct checker *checker, const struct sim_cluster *cluster) {
    start_check(checker, cluster);
    finish_check(checker);
}

void tamper(struct sim_cluster *cluster, uint64_t node, const char *key_text, enum tampering how) {
    struct engine *engine = cairn_node_engine(sim_node(cluster->sim, node));
    struct buf key = BUF_INIT, prefix = BUF_INIT, value = BUF_INIT;
    struct write_batch batch;
    assert_status(STATUS_OK, cli_key_parse(key_text, &key, NULL));
    mvcc_encode_prefix(&prefix, buf_slice(&key));
    struct engine_iterator *it = engine_iterator_new(engine, NULL);
    assert_true(engine_iterator_seek(it, buf_slice(&prefix)));
    assert_memory_equal(prefix.data, engine_iterator_key(it).data, prefix.len);
    buf_append_slice(&value, engine_iterator_value(it));
    value.data[value.len - 1] ^= 4;
    write_batch_init(&batch);
    if (how == REMOVE_VERSION)
        write_batch_delete(&batch, engine_iterator_key(it));
    else
        write_batch_put(&batch, engine_iterator_key(it), buf_slice(&value));
    engine_iterator_free(it);
    assert_status(STATUS_OK, engine_write(engine, &batch, NULL));
    write_batch_deinit(&batch);
    buf_deinit(&key);
    buf_deinit(&prefix);
    buf_deinit(&value);
}
