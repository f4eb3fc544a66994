/* orders.h - tries every order of a short history, as a model for the checkers. */
#ifndef CAIRN_ORDERS_H
#define CAIRN_ORDERS_H

#include <stddef.h>

static inline void swap(size_t *order, size_t i, size_t j) {
    size_t kept = order[i];
    order[i] = order[j];
    order[j] = kept;
}

/* Whether `is_legal` accepts a permutation of `order` that leaves the first `fixed` in place. */
static inline bool has_order(size_t *order, size_t count, size_t fixed,
                             bool (*is_legal)(const void *history, const size_t *order,
                                              size_t count),
                             const void *history) {
    bool found = fixed == count && is_legal(history, order, count);
    for (size_t i = fixed; i < count && !found; i++) {
        swap(order, fixed, i);
        found = has_order(order, count, fixed + 1, is_legal, history);
        swap(order, fixed, i);
    }
    return found;
}

#endif
