/* gin_diff.c - a merge of two sorted lists that keeps what they do not share. */
#include "gin_diff.h"

static void append(struct gin_keys *keys, struct slice key) { keys->items[keys->count++] = key; }

void gin_diff(struct gin_keys before, struct gin_keys after, struct gin_keys *removed,
              struct gin_keys *added) {
    uint32_t b = 0, a = 0;
    while (b < before.count || a < after.count) {
        int order = a == after.count    ? -1
                    : b == before.count ? 1
                                        : slice_compare(before.items[b], after.items[a]);
        if (order < 0) append(removed, before.items[b]);
        if (order > 0) append(added, after.items[a]);
        if (order <= 0) b++;
        if (order >= 0) a++;
    }
}
