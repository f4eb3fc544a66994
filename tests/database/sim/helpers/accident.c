/* accident.c - see accident.h. */
#include "accident.h"

#include <inttypes.h>
#include <string.h>

#include "harness.h"

void accident_prepare(struct accident *scene, uint64_t seed) {
    TEST_LIMIT(600000);
    *scene = (struct accident){.cluster = &scene->chaos.cluster};
    chaos_prepare(&scene->chaos, seed);
    chaos_enable_guard(&scene->chaos);
    scene->sim = scene->cluster->sim;
    sim_client_init(&scene->client, scene->cluster);
}

void accident_form(struct accident *scene) {
    for (uint64_t node = 1; node <= NODES; node++)
        scene->cluster->options[node].retention_ns = 0;
    sim_cluster_form(scene->cluster);
    sim_client_surely(&scene->client, "CREATE TABLE t (v INT)");
    sim_run(scene->sim, NS_PER_S);
}

void accident_finish(struct accident *scene) {
    sim_client_deinit(&scene->client);
    sim_cluster_stop(scene->cluster);
}

void accident_insert(struct accident *scene) {
    sim_client_surely(&scene->client, "SELECT count(*) FROM t"); /* waits for the leaders */
    sim_client_surely(&scene->client, "INSERT INTO t VALUES (1)");
    sim_run(scene->sim, 2 * NS_PER_S);
}

void accident_expect(struct accident *scene, const char *rows, const char *sql) {
    sim_client_surely(&scene->client, sql);
    assert_slice_equal(slice_of_string(rows), buf_slice(&scene->client.rows));
}

void accident_run_faults(struct accident *scene, struct campaign *campaign, int faults) {
    enum { CHANGES_A_FAULT = 4 };
    for (int i = 0; i < faults * CHANGES_A_FAULT; i++) {
        if (i % CHANGES_A_FAULT == 0) chaos_fault(&scene->chaos);
        chaos_move(&scene->chaos);
        chaos_merge(&scene->chaos);
        campaign_run(campaign, prng_between(sim_prng(scene->sim), 1, 250) * NS_PER_MS, true);
        chaos_check_alive(&scene->chaos);
    }
}

void accident_expect_refusal(struct accident *scene, uint64_t machine, const char *words) {
    struct error error = {0};
    if (sim_start(scene->sim, machine, &error) == STATUS_OK)
        fail_msg("machine %" PRIu64 " starts, but should say \"%s\"", machine, words);
    if (!strstr(error.message, words)) fail_msg("\"%s\" lacks \"%s\"", error.message, words);
}

void accident_await_fenced(struct accident *scene, uint64_t machine, const char *words) {
    for (int i = 0; i < 100 && sim_is_up(scene->sim, machine); i++)
        sim_run(scene->sim, 100 * NS_PER_MS);
    if (sim_is_up(scene->sim, machine)) fail_msg("machine %" PRIu64 " keeps running", machine);
    accident_expect_refusal(scene, machine, words);
}

void accident_expect_fenced(struct accident *scene, uint64_t machine, const char *words) {
    sim_cluster_restart(scene->cluster, machine);
    accident_await_fenced(scene, machine, words);
}
