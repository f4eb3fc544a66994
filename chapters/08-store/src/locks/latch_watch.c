/* latch_watch.c - finding a write that a snapshot has to wait for. */
#include "latch_watch.h"

#include <assert.h>
#include <stddef.h>

/* Who still waits for latches draws its ticket after them, and so after this snapshot's. */
static bool may_come_below(const struct latch_guard *guard, uint64_t at) {
    return guard->blockers == 0 && guard->above < at;
}

static struct latch_guard *find_write(const struct latch *node, const struct span *span,
                                      uint64_t at) {
    if (node == NULL || !node->any_writes || span_is_before(&node->furthest->span, span))
        return NULL;
    struct latch_guard *found = find_write(node->left, span, at);
    if (found != NULL || span_is_before(span, &node->span)) return found;
    if (node->access == SPAN_WRITE && may_come_below(node->guard, at) &&
        latches_overlap(node, &(struct latch){.span = *span}))
        return node->guard;
    return find_write(node->right, span, at);
}

static void wait_for(struct latch_watch *watch, struct latch_guard *guard) {
    watch->next = guard->watches;
    if (watch->next != NULL) watch->next->link = &watch->next;
    guard->watches = watch;
    watch->link = &guard->watches;
}

bool latch_watch_begin(const struct latches *latches, struct latch_watch *watch) {
    assert(watch->link == NULL);
    for (size_t i = 0; i < watch->count; i++) {
        struct latch_guard *guard = find_write(latches->root, &watch->latches[i].span, watch->at);
        if (guard == NULL) continue;
        wait_for(watch, guard);
        return false;
    }
    return true;
}

void latch_watch_end(struct latch_watch *watch) {
    if (watch->link == NULL) return;
    *watch->link = watch->next;
    if (watch->next != NULL) watch->next->link = watch->link;
    watch->link = NULL;
}

bool latches_write_under_way(const struct latches *latches, const struct span *span) {
    return find_write(latches->root, span, UINT64_MAX) != NULL;
}

void latch_watches_look_again(const struct latches *latches, struct latch_guard *gone) {
    while (gone->watches != NULL) {
        struct latch_watch *watch = gone->watches;
        latch_watch_end(watch);
        if (latch_watch_begin(latches, watch)) watch->clear(watch);
    }
}
