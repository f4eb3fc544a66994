/* linearizable.h - judges what clients were told about one key.
 *
 * A history is linearizable if each operation can be given one moment between its call and its
 * answer, so that, done one after the other in the order of these moments, all of them return what
 * they did return (Herlihy and Wing, 1990). A history of many keys is linearizable if that of each
 * key is, so that keys are judged one by one.
 *
 * The search is Wing and Gong's ("Testing and Verifying Concurrent Objects", 1993): try every
 * operation that may be next, go back where it leads nowhere. It remembers where it has been, as
 * Lowe proposed ("Testing for Linearizability", 2017). The problem is NP-complete all the same, so
 * the search has a budget; when that is spent, the answer is neither yes nor no.
 *
 * Invariants
 *  1. YES: there is an order in which each operation happens between its call and its answer, and
 *     each read returns what was written last. NO: there is none.
 *  2. A write without an answer may happen at any time after its call, or never.
 *  3. A search that gives up says UNKNOWN, never YES or NO.
 *
 * Pure. Any thread. */
#ifndef CAIRN_LINEARIZABLE_H
#define CAIRN_LINEARIZABLE_H

#include <stddef.h>
#include <stdint.h>

enum { KEY_OPS_MAX = 64 };

/* No answer came: the operation may have taken effect at any time since, or not at all. */
#define KEY_OP_PENDING UINT64_MAX

struct key_op {
    bool writes;
    uint64_t value;           /* what was written, or read; 0: there is no such key */
    uint64_t began, answered; /* on one clock for all clients */
};

enum verdict { VERDICT_YES, VERDICT_NO, VERDICT_UNKNOWN };

/* The key does not exist at the beginning. UNKNOWN: more than `steps_max` steps, or than
 * KEY_OPS_MAX operations. Treat it as a failure: nothing has been shown. */
enum verdict linearizable(const struct key_op *ops, size_t count, uint64_t steps_max);

#endif
