/* pace_sort.c - a merge sort whose shortest runs are sorted by qsort. */
#include "pace_sort.h"

#include <stdlib.h>
#include <string.h>

#include "mem.h"

enum { RUN_ITEMS = 2048, RUN_ITEMS_LOG2 = 11, STEPS_A_COMPARISON = 30 };

struct sort {
    struct pace *pace;
    size_t item_bytes;
    int (*compare)(const void *a, const void *b);
};

/* Merges the sorted runs [items, right) and [right, end) in place. */
static void merge(const struct sort *sort, uint8_t *items, uint8_t *right, const uint8_t *end) {
    size_t size = sort->item_bytes;
    if (sort->compare(right - size, right) <= 0) return;
    uint8_t *copy = mem_dup(items, (size_t)(right - items));
    const uint8_t *left_end = copy + (right - items);
    for (uint8_t *left = copy; left < left_end; items += size) {
        uint8_t **least = right < end && sort->compare(right, left) < 0 ? &right : &left;
        memcpy(items, *least, size);
        *least += size;
        pace_give_way(sort->pace, STEPS_A_COMPARISON);
    }
    mem_free(copy);
}

static void sort_part(const struct sort *sort, uint8_t *items, size_t count) {
    if (count <= RUN_ITEMS) {
        if (pace_step(sort->pace, count * RUN_ITEMS_LOG2 * STEPS_A_COMPARISON))
            qsort(items, count, sort->item_bytes, sort->compare);
        return;
    }
    uint8_t *right = items + count / 2 * sort->item_bytes;
    sort_part(sort, items, count / 2);
    sort_part(sort, right, count - count / 2);
    if (!pace_stopped(sort->pace)) merge(sort, items, right, items + count * sort->item_bytes);
}

void pace_sort(struct pace *pace, void *items, size_t count, size_t item_bytes,
               int (*compare)(const void *a, const void *b)) {
    if (count > 1) sort_part(&(struct sort){pace, item_bytes, compare}, items, count);
}
