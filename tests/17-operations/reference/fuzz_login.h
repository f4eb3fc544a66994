/* fuzz_login.h - feeds bytes to every parser of a login. For seeded tests and for libFuzzer. */
#ifndef CAIRN_FUZZ_LOGIN_H
#define CAIRN_FUZZ_LOGIN_H

#include "scram_exchange.h"

enum { LOGIN_MESSAGES = 4 };

/* Runs a SCRAM exchange in which `forged` replaces message number `index`, if there is such a one.
 * Appends the genuine message to `original`. Returns whether both sides accept. */
bool fuzz_login_exchange(size_t index, struct slice forged, struct buf *original);
/* Aborts if a property is violated. */
int LLVMFuzzerTestOneInput(const uint8_t *data, size_t len);

#endif
