/* test_engine_model.c - random operations on every kind of engine, against a sorted array. */
#include "engine.h"

#include "engine_model.h"
#include "engine_property.h"
#include "graded_seed.h"
#include "property.h"

/* write_buffer_bytes 0: the default, which this never fills. */
static void run_against_model(const char *kind, bool own_log, uint64_t seed,
                              size_t write_buffer_bytes) {
    TEST_LIMIT(60000);
    struct fixture f;
    setup_in(&f, kind, own_log, harness_memory_tmpdir());
    f.options.write_buffer_bytes = write_buffer_bytes;
    reopen(&f);
    compare_with_model(&f, &(struct model_options){.seed = graded_seed(seed)});
    teardown(&f);
}

RANDOM_TEST("interface", 3, mem_random_operations_agree_with_the_model) {
    run_against_model("mem", false, 11, 0);
}

RANDOM_TEST("interface", 3, mem_random_operations_agree_with_the_model_with_an_own_log) {
    run_against_model("mem", true, 12, 0);
}

RANDOM_TEST("compaction", 3, lsm_random_operations_agree_with_the_model) {
    run_against_model("lsm", false, 11, 0);
}

RANDOM_TEST("compaction", 3, lsm_random_operations_agree_with_the_model_with_an_own_log) {
    run_against_model("lsm", true, 12, 0);
}

RANDOM_TEST("copy-on-write", 3, btree_random_operations_agree_with_the_model) {
    run_against_model("btree", false, 11, 0);
}

RANDOM_TEST("copy-on-write", 3, btree_random_operations_agree_with_the_model_with_an_own_log) {
    run_against_model("btree", true, 12, 0);
}

RANDOM_TEST("rocksdb", 3, rocksdb_random_operations_agree_with_the_model) {
    run_against_model("rocksdb", false, 11, 0);
}

RANDOM_TEST("rocksdb", 3, rocksdb_random_operations_agree_with_the_model_with_an_own_log) {
    run_against_model("rocksdb", true, 12, 0);
}

RANDOM_TEST("compaction", 3, lsm_of_small_tables_agrees_with_the_model) {
    for (uint64_t seed = 1; seed <= 4; seed++)
        run_against_model("lsm", seed % 2 == 0, seed, 4096);
}

/* ---- short histories, whose failures are shrunk ---------------------------------------------- */

PROPERTY_TEST("interface", 3, mem_agrees_with_a_map_through_snapshots_flushes_and_crashes, 40) {
    check_engine_history("mem", false);
}

PROPERTY_TEST("manifest", 3, lsm_agrees_with_a_map_through_snapshots_flushes_and_crashes, 80) {
    check_engine_history("lsm", false);
}

PROPERTY_TEST("compaction", 3, lsm_agrees_with_a_map_through_compactions_and_crashes, 40) {
    check_engine_history("lsm", true);
}

PROPERTY_TEST("copy-on-write", 3, btree_agrees_with_a_map_through_snapshots_flushes_and_crashes,
              80) {
    check_engine_history("btree", false);
}

PROPERTY_TEST("rocksdb", 3, rocksdb_agrees_with_a_map_through_snapshots_and_flushes, 15) {
    check_engine_history("rocksdb", false);
}
