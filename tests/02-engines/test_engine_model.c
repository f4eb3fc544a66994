/* test_engine_model.c - random operations on every kind of engine, against a sorted array. */
#include "engine.h"

#define LSM_STEP "5"
#include "engine_model.h"

/* write_buffer_bytes 0: the default, which this never fills. */
static void run_against_model(const char *kind, bool own_log, uint64_t seed,
                              size_t write_buffer_bytes) {
    TEST_LIMIT(60000);
    struct fixture f;
    setup_in(&f, kind, own_log, harness_memory_tmpdir());
    f.options.write_buffer_bytes = write_buffer_bytes;
    reopen(&f);
    compare_with_model(&f, &(struct model_options){.seed = seed});
    teardown(&f);
}

EVERY_ENGINE(3, random_operations_agree_with_the_model) { run_against_model(kind, false, 11, 0); }

EVERY_ENGINE(3, random_operations_agree_with_the_model_with_an_own_log) {
    run_against_model(kind, true, 12, 0);
}

TEST(LSM_STEP, 3, lsm_of_small_tables_agrees_with_the_model) {
    for (uint64_t seed = 1; seed <= 4; seed++)
        run_against_model("lsm", seed % 2 == 0, seed, 4096);
}
