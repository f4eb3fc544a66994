/* test_flag_value.c - durations, sizes and hosts in flags. */
#include <assert.h>
#include <inttypes.h>
#include <stdckdint.h>
#include <stdio.h>

#include "cli_endpoints.h"
#include "flag_value.h"
#include "harness.h"
#include "mem.h"
#include "prng.h"
#include "rest_request.h"

enum { SEEDS = 20000 };

/* Of any magnitude. */
static uint64_t random_count(struct prng *prng) {
    uint64_t bits = prng_u64(prng);
    return bits >> prng_below(prng, 64);
}

TEST("2.1", 0, a_duration_is_exact_or_refused_and_a_ttl_keeps_its_meaning) {
    static const char *const units[] = {"", "ms", "s", "m", "h", "d", "x", "s ", ".5s", "S"};
    static const uint64_t unit_ms[ARRAY_LEN(units)] = {1000, 1, 1000, 60000, 3600000, 86400000};
    for (uint64_t seed = 1; seed <= SEEDS; seed++) {
        struct prng prng;
        prng_seed(&prng, seed);
        uint64_t count = random_count(&prng), unit = prng_below(&prng, ARRAY_LEN(units)), ms, got;
        char text[40];
        (void)snprintf(text, sizeof text, "%" PRIu64 "%s", count, units[unit]);
        bool is_valid = !ckd_mul(&ms, count, unit_ms[unit]) && unit_ms[unit] != 0 &&
                        ms % 1000 == 0 && ms / 1000 <= CLI_TTL_MAX_S;
        assert_int_equal(is_valid && unit != 0,
                         flag_parse_duration(text, 1000, false, CLI_TTL_MAX_S, &got));
        assert_int_equal(is_valid, flag_parse_duration(text, 1000, true, CLI_TTL_MAX_S, &got));
        if (is_valid) assert(got == ms / 1000);
        int64_t ttl_s;
        if (ttl_parse(slice_of_string(text), &ttl_s)) assert(is_valid && got == (uint64_t)ttl_s);
    }
}

TEST("2.1", 0, a_size_is_exact_or_refused) {
    static const char *const units[] = {"",   "B", "K",  "kB", "M",   "MiB", "g",
                                        "GB", "T", "iB", "Gi", "GBB", ".5G"};
    static const uint64_t bytes[ARRAY_LEN(units)] = {
        1, 1, 1024, 1024, 1 << 20, 1 << 20, 1 << 30, 1 << 30, UINT64_C(1) << 40};
    size_t expected, got;
    for (uint64_t seed = 1; seed <= SEEDS; seed++) {
        struct prng prng;
        prng_seed(&prng, seed);
        uint64_t count = random_count(&prng), unit = prng_below(&prng, ARRAY_LEN(units));
        char text[40];
        (void)snprintf(text, sizeof text, "%" PRIu64 "%s", count, units[unit]);
        bool is_valid = !ckd_mul(&expected, count, bytes[unit]) && expected > 0;
        assert_int_equal(is_valid, flag_parse_size(text, &got));
        if (is_valid) assert(got == expected);
    }
    static const char *const malformed[] = {"", "G", "-1", " 1", "+1", "18446744073709551616"};
    for (size_t i = 0; i < ARRAY_LEN(malformed); i++)
        assert(!flag_parse_size(malformed[i], &got));
}

TEST("2.1", 0, a_list_of_hosts_yields_exactly_its_items) {
    static const char *const hosts[][2] = {
        {"db1", "db1"}, {"127.0.0.1", "127.0.0.1"}, {"[::1]", "::1"}};
    for (uint64_t seed = 1; seed <= SEEDS; seed++) {
        struct prng prng;
        prng_seed(&prng, seed);
        struct buf text = BUF_INIT;
        const char *names[CLI_NODES_MAX + 1];
        unsigned ports[CLI_NODES_MAX + 1];
        size_t count = 1 + prng_below(&prng, CLI_NODES_MAX + 1);
        bool is_valid = count <= CLI_NODES_MAX;
        for (size_t i = 0; i < count; i++) {
            const char *const *host = hosts[prng_below(&prng, ARRAY_LEN(hosts))];
            bool has_port = count == 1 || prng_below(&prng, 2) == 0;
            names[i] = host[1];
            ports[i] = has_port ? (unsigned)prng_below(&prng, 70000) : 9001;
            is_valid &= ports[i] > 0 && ports[i] <= UINT16_MAX;
            buf_printf(&text, "%s%s", i > 0 ? "," : "", host[0]);
            if (has_port) buf_printf(&text, ":%u", ports[i]);
        }
        buf_append_byte(&text, 0);
        const char *list = (const char *)text.data;
        struct cli_endpoints nodes = {0};
        assert_int_equal(is_valid, cli_endpoints_are_valid(list));
        if (is_valid) cli_endpoints_expand(list, 9001, 3, &nodes);
        assert_int_equal(is_valid ? count : 0, nodes.count);
        for (size_t i = 0; i < nodes.count; i++)
            assert(strcmp(names[i], nodes.items[i].host) == 0 && ports[i] == nodes.items[i].port);
        buf_deinit(&text);
    }
}
