/* test_cluster_settings.c - validation and encoding of the cluster-wide settings. */
#include "cluster_settings.h"
#include "harness.h"
#include "mem.h"
#include "prng.h"

TEST("4", 0, bad_values_are_refused_and_change_nothing) {
    static const char *const times[] = {"",    "1",   "249ms", "5001ms", "6s",
                                        "-1s", " 1s", "1.5s",  "1sx",    "18446744073709552s"};
    struct cluster_settings settings = cluster_settings_default();
    for (size_t i = 0; i < ARRAY_LEN(times); i++)
        assert_status(STATUS_INVALID,
                      cluster_settings_set(&settings, "election_timeout", times[i], NULL));
    assert_status(STATUS_INVALID, cluster_settings_set(&settings, "home_region", "a,b", NULL));
    assert_status(STATUS_INVALID, cluster_settings_set(&settings, "colour", "1s", NULL));
    assert_int_equal(0, settings.version);
    assert_int_equal(250, settings.election_timeout_ms);
}

TEST("4", 0, an_interval_is_stored_and_printed_as_it_was_given) {
    static const char *const good[] = {"1s", "1500ms", "90m", "1d", "30d", "off"};
    static const char *const bad[] = {"", "0s", "999ms", "31d", "4294967295ms", "1", "1.5h", "on"};
    struct cluster_settings settings = cluster_settings_default(), read;
    for (size_t i = 0; i < ARRAY_LEN(bad); i++)
        assert_status(STATUS_INVALID,
                      cluster_settings_set(&settings, "check_interval", bad[i], NULL));
    for (size_t i = 0; i < ARRAY_LEN(good); i++) {
        struct buf bytes = BUF_INIT, text = BUF_INIT;
        char *line = mem_printf("check_interval    %s\n", good[i]);
        assert_ok(cluster_settings_set(&settings, "check_interval", good[i], NULL), NULL);
        cluster_settings_encode(&settings, &bytes);
        assert_ok(cluster_settings_decode(buf_slice(&bytes), &read, NULL), NULL);
        cluster_settings_print(&read, &text);
        assert_memory_equal(line, text.data, strlen(line));
        mem_free(line);
        buf_deinit(&text);
        buf_deinit(&bytes);
    }
}

TEST("4", 0, settings_round_trip_and_damaged_ones_never_leave_their_limits) {
    struct cluster_settings settings = cluster_settings_default(), read;
    struct prng prng;
    prng_seed(&prng, 1);
    assert_ok(cluster_settings_set(&settings, "election_timeout", "2s", NULL), NULL);
    assert_ok(cluster_settings_set(&settings, "home_region", "eu-west.1", NULL), NULL);
    for (int i = 0; i < 2000; i++) {
        struct buf bytes = BUF_INIT;
        cluster_settings_encode(&settings, &bytes);
        assert_ok(cluster_settings_decode(buf_slice(&bytes), &read, NULL), NULL);
        assert_int_equal(2000, read.election_timeout_ms);
        assert_string_equal("eu-west.1", read.home_region);
        size_t at = prng_below(&prng, bytes.len);
        bytes.data[at] = (uint8_t)prng_u64(&prng);
        if (cluster_settings_decode(buf_slice(&bytes), &read, NULL) == STATUS_OK) {
            assert_in_range(read.election_timeout_ms, 250, 5000);
            assert_in_range(read.clock_bound_ms, 200, 5000);
        }
        buf_deinit(&bytes);
    }
}
