/* test_network_rules.c - seeded files for --simulated-network, intact and damaged. */
#include "buf.h"
#include "fuzz_network_rules.h"
#include "harness.h"
#include "network_rules.h"
#include "prng.h"

enum { PORTS = 4 };

static void add_rule(struct prng *prng, struct buf *text, uint16_t model[PORTS][PORTS]) {
    static const char *const endings[] = {"\n", "\r\n", " \n\n\t"};
    unsigned a = (unsigned)prng_below(prng, PORTS), b = (unsigned)prng_below(prng, PORTS);
    uint16_t rule = (uint16_t)prng_below(prng, SIMULATED_ROUND_TRIP_MAX_MS + 1);
    bool is_cut = prng_below(prng, 4) == 0;
    model[a][b] = model[b][a] = is_cut ? NETWORK_CUT : rule;
    if (is_cut)
        buf_printf(text, "%u\t%u  cut", a, b);
    else
        buf_printf(text, "%u %u %u", a, b, rule);
    buf_append_string(text, endings[prng_below(prng, 3)]);
}

TEST("2", 0, the_last_rule_counts_and_a_stray_byte_is_reported_with_its_line) {
    static const uint8_t strays[] = {0, '-', '+', 'x', '.', 0xff};
    static struct network_rules rules;
    struct prng prng;
    prng_seed(&prng, 1);
    for (int round = 0; round < 1000; round++) {
        uint16_t model[PORTS][PORTS] = {{0}};
        struct buf text = BUF_INIT;
        for (int i = 0; i <= round % 20; i++)
            add_rule(&prng, &text, model);
        assert_int_equal(0, network_rules_parse(buf_slice(&text), 1, &rules));
        assert_memory_equal(model[1], rules.round_trip_ms, sizeof(model[1]));
        size_t at = prng_below(&prng, text.len), line = 1;
        for (size_t i = 0; i < at; i++)
            line += text.data[i] == '\n';
        text.data[at] = strays[prng_below(&prng, sizeof(strays))];
        assert_int_equal(line, fuzz_network_rules(buf_slice(&text)));
        buf_deinit(&text);
    }
}

TEST("2", 0, numbers_are_accepted_up_to_their_limits) {
    assert_int_equal(0, fuzz_network_rules(SLICE_LITERAL("1 65535 10000")));
    assert_int_equal(1, fuzz_network_rules(SLICE_LITERAL("1 65536 0")));
    assert_int_equal(1, fuzz_network_rules(SLICE_LITERAL("1 2 10001")));
    assert_int_equal(1, fuzz_network_rules(SLICE_LITERAL("1 2 4294967297")));
}
