/* raft_majority.h - how far a majority has got (Figure 2, leaders, last rule). Pure. */
#ifndef CAIRN_RAFT_MAJORITY_H
#define CAIRN_RAFT_MAJORITY_H

#include <stddef.h>
#include <stdint.h>

/* The highest number that more than half of the values reach: 5 for 7, 5 and 2. There are from 1 to
 * RAFT_MAX_VOTERS values, in any order, and they may be as large as UINT64_MAX. */
uint64_t raft_majority_value(const uint64_t *values, size_t count);

#endif
