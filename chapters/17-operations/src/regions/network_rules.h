/* network_rules.h - parses the file of a simulated network (simulated_network.h). Pure. */
#ifndef CAIRN_NETWORK_RULES_H
#define CAIRN_NETWORK_RULES_H

#include "slice.h"

enum { SIMULATED_ROUND_TRIP_MAX_MS = 10000, NETWORK_CUT = UINT16_MAX };

/* The rules that concern one node. */
struct network_rules {
    uint16_t round_trip_ms[UINT16_MAX + 1]; /* or NETWORK_CUT; indexed by the peer's port */
};

/* Overwrites `out`. Returns 0, or the number of the first malformed line. */
unsigned network_rules_parse(struct slice text, uint16_t own_port, struct network_rules *out);

#endif
