/* fuzz_network_rules.h - the fuzz target for the files of --simulated-network. */
#ifndef CAIRN_FUZZ_NETWORK_RULES_H
#define CAIRN_FUZZ_NETWORK_RULES_H

#include "slice.h"

/* Aborts on a violation. Returns the number of the malformed line, or 0. */
unsigned fuzz_network_rules(struct slice input);

#endif
