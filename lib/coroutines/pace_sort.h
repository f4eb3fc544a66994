/* pace_sort.h - qsort for arrays whose length a client chose: it lets others run (budget.h). */
#ifndef CAIRN_PACE_SORT_H
#define CAIRN_PACE_SORT_H

#include "budget.h"

/* As qsort; `items` may be NULL if `count` is 0, and so may `pace`. May suspend the coroutine. If
 * the pace is stopped, the items are left in any order. */
void pace_sort(struct pace *pace, void *items, size_t count, size_t item_bytes,
               int (*compare)(const void *a, const void *b));

#endif
