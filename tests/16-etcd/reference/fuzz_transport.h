/* fuzz_transport.h - feeds arbitrary bytes to every parser of the transports, and aborts if one of
 * their properties does not hold. Used by test_transport_fuzz.c and by libFuzzer (make fuzz). */
#ifndef CAIRN_FUZZ_TRANSPORT_H
#define CAIRN_FUZZ_TRANSPORT_H

#include "slice.h"

/* Returns how many of the parsers accepted the input. */
unsigned fuzz_transport(struct slice input);
int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

#endif
