/* phi_accrual.h - how suspicious a silence is, given how long answers usually take.
 *
 * A fixed timeout is too short for a bad link or too long for a good one. After Hayashibara,
 * Defago, Yared and Katayama, "The Phi Accrual Failure Detector" (2004), suspicion is a number
 * instead:
 *
 *     phi = -log10(the probability that a living node keeps us waiting this long)
 *
 * so that whoever gives up at phi = 4 expects to be wrong once in 10,000 times. The paper takes the
 * times between heartbeats to be normally distributed. Ours are the times from a ping to its
 * answer, repetitions included. Every repetition is lost with the same probability, so their tail
 * is exponential, and the mean says all: P(longer than t) = e^(-t / mean). Pure. */
#ifndef CAIRN_PHI_ACCRUAL_H
#define CAIRN_PHI_ACCRUAL_H

#include <stdint.h>

struct phi_accrual {
    uint64_t mean_ns; /* a moving one: the last eight answers or so */
};

static inline void phi_accrual_observe(struct phi_accrual *link, uint64_t waited_ns) {
    link->mean_ns = (7 * link->mean_ns + waited_ns) / 8;
}

/* The silence at which suspicion reaches `phi`: phi * mean * ln 10. */
static inline uint64_t phi_accrual_patience_ns(const struct phi_accrual *link, unsigned phi) {
    return phi * link->mean_ns * 2303 / 1000;
}

#endif
