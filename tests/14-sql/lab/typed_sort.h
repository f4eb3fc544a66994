/* typed_sort.h - sorts of values for which C's comparison operators and memcmp are wrong. */
#ifndef CAIRN_TYPED_SORT_H
#define CAIRN_TYPED_SORT_H

#include <stdint.h>

/* Draws a type and a direction, and checks one sort. Unless `work_bytes` is 0, the rows are so wide
 * that they spill. Runs within on_coroutine. */
void check_typed_sort(uint64_t work_bytes, uint64_t wanted);

#endif
