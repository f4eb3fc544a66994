/* test_sim_feed_regions.c - the round trips of a feed whose ranges are led in another region. */
#include <stdio.h>

#include "harness.h"
#include "region_world.h"

static size_t count_changes(struct region_world *world, const char *sql) {
    size_t lines = 0;
    assert_int_equal(SIM_OK,
                     sim_client_run(&world->client, world->machines[ASIA], sql, 60 * NS_PER_S));
    for (size_t i = 0; i < world->client.rows.len; i++)
        lines += world->client.rows.data[i] == '\n';
    return lines - 1;
}

TEST("1", 0, a_poll_of_a_hundred_ranges_takes_few_round_trips) {
    struct region_world *world = regions_prepare(1, REGIONS);
    regions_start(world);
    regions_expect(world, EU,
                   "CREATE TABLE a (id int PRIMARY KEY) WITH (hash_shards = 50); "
                   "CREATE TABLE b (id int PRIMARY KEY) WITH (hash_shards = 50)",
                   "");
    for (int seconds = 0; ranges_count(regions_node(world, ASIA)->ranges) < 100; seconds++) {
        assert_true(seconds < 300);
        sim_run(world->sim, NS_PER_S);
    }
    sim_run(world->sim, 10 * NS_PER_S);
    regions_expect(world, EU, "CREATE FEED f FOR a, b", "");
    regions_expect(world, EU,
                   "INSERT INTO a SELECT generate_series(1, 500); INSERT INTO b SELECT * FROM a",
                   "");
    assert_int_equal(123, count_changes(world, "READ FEED f WITH (max_rows = 123)"));

    uint64_t start_ns = sim_now_ns(world->sim);
    assert_int_equal(1000, count_changes(world, "READ FEED f"));
    int elapsed_ms = (int)((sim_now_ns(world->sim) - start_ns) / NS_PER_MS);
    printf("a poll of 100 ranges takes %d ms\n", elapsed_ms);
    assert_true(elapsed_ms < 12 * ROUND_TRIP_MS);
    regions_free(world);
}
