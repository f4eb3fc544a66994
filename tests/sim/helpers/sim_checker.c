/* sim_checker.c - see sim_checker.h. */
#include "sim_checker.h"

#include <stdio.h>

#include "harness.h"

static void note_finding(void *arg, const char *text) {
    struct checker *checker = arg;
    size_t len = strlen(checker->findings);
    snprintf(checker->findings + len, sizeof(checker->findings) - len, "%s\n", text);
}

static void run_checker(void *arg) {
    struct checker *checker = arg;
    checker->totals = cluster_check(&(struct check_options){.rpc = &checker->rpc,
                                                            .nodes = &checker->nodes,
                                                            .retry_ns = 30 * NS_PER_S,
                                                            .on_finding = note_finding,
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
