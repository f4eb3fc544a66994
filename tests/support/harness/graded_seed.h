/* graded_seed.h - lets `make grade SEED=n` choose the inputs of a randomized test.
 *
 * Use it only where a correct solution passes with every seed. */
#ifndef CAIRN_GRADED_SEED_H
#define CAIRN_GRADED_SEED_H

#include <stdint.h>
#include <stdlib.h>

/* Returns the test's default seed plus $CAIRN_SEED_OFFSET, which the grader has validated. */
static inline uint64_t graded_seed(uint64_t seed) {
    const char *offset = getenv("CAIRN_SEED_OFFSET");
    return offset ? seed + strtoull(offset, NULL, 10) : seed;
}

#endif
