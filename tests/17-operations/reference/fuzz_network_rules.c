/* fuzz_network_rules.c - both ends of a link must read a file alike, and within the limits. */
#include "fuzz_network_rules.h"

#include <stdlib.h>

#include "network_rules.h"

unsigned fuzz_network_rules(struct slice input) {
    static struct network_rules first, second;
    unsigned line = network_rules_parse(input, 1, &first);
    if (line != network_rules_parse(input, 2, &second)) abort();
    uint16_t rule = first.round_trip_ms[2];
    if (rule != second.round_trip_ms[1]) abort();
    if (rule > SIMULATED_ROUND_TRIP_MAX_MS && rule != NETWORK_CUT) abort();
    return line;
}

#ifdef CAIRN_LIBFUZZER
int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
    (void)fuzz_network_rules(slice_of(data, size));
    return 0;
}
#endif
