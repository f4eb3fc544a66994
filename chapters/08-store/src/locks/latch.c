/* latch.c - latches as an interval tree: a treap by start of span (Seidel and Aragon, "Randomized
 * Search Trees", 1996), each node augmented by the furthest end of its subtree (Cormen et al.,
 * 3rd ed., 14.3). It also knows whether anything in its subtree writes: what reads steps over the
 * rest, since every commit holds a read latch on one and the same key.
 *
 * No edges between guards are kept. A guard counts the conflicting pairs with latches that came
 * before its own; when one of these goes, the same search finds the pairs that end with it. */
#include "latch.h"

#include <assert.h>
#include <stddef.h>

#include "latch_list.h"
#include "latch_watch.h"

void latches_init(struct latches *latches) { *latches = (struct latches){NULL, 0, 0, 0}; }

/* ---- the treap ------------------------------------------------------------------------------ */

/* A bijection that scatters (splitmix64's finalizer): distinct sequences have distinct
 * priorities. */
static uint64_t scatter(uint64_t x) {
    x += UINT64_C(0x9e3779b97f4a7c15);
    x = (x ^ (x >> 30)) * UINT64_C(0xbf58476d1ce4e5b9);
    x = (x ^ (x >> 27)) * UINT64_C(0x94d049bb133111eb);
    return x ^ (x >> 31);
}

static int compare(const struct latch *a, const struct latch *b) {
    int order = span_compare_start(&a->span, &b->span);
    if (order != 0) return order;
    return (a->sequence > b->sequence) - (a->sequence < b->sequence);
}

static const struct latch *further(const struct latch *a, const struct latch *b) {
    return b != NULL && span_compare_end(&b->span, &a->span) > 0 ? b : a;
}

static bool writes_at_or_below(const struct latch *node) {
    return node->access == SPAN_WRITE || (node->left != NULL && node->left->any_writes) ||
           (node->right != NULL && node->right->any_writes);
}

static void refresh(struct latch *node) {
    node->furthest = node;
    if (node->left != NULL) node->furthest = further(node->furthest, node->left->furthest);
    if (node->right != NULL) node->furthest = further(node->furthest, node->right->furthest);
    node->any_writes = writes_at_or_below(node);
}

/* Splits into what is below `pivot` and the rest. */
static void split(struct latch *node, const struct latch *pivot, struct latch **below,
                  struct latch **above) {
    if (node == NULL) {
        *below = *above = NULL;
    } else if (compare(node, pivot) < 0) {
        split(node->right, pivot, &node->right, above);
        *below = node;
        refresh(node);
    } else {
        split(node->left, pivot, below, &node->left);
        *above = node;
        refresh(node);
    }
}

static struct latch *merge(struct latch *below, struct latch *above) {
    if (below == NULL) return above;
    if (above == NULL) return below;
    if (below->priority > above->priority) {
        below->right = merge(below->right, above);
        refresh(below);
        return below;
    }
    above->left = merge(below, above->left);
    refresh(above);
    return above;
}

/* On the way down each node learns of the new one below it, so nothing is left to do on the way
 * back. */
static void insert(struct latch **at, struct latch *latch) {
    while (*at != NULL && (*at)->priority > latch->priority) {
        struct latch *node = *at;
        node->furthest = further(node->furthest, latch);
        node->any_writes = node->any_writes || latch->access == SPAN_WRITE;
        at = compare(latch, node) < 0 ? &node->left : &node->right;
    }
    split(*at, latch, &latch->left, &latch->right);
    refresh(latch);
    *at = latch;
}

static struct latch *removed(struct latch *node, const struct latch *latch) {
    assert(node != NULL);
    if (node == latch) return merge(node->left, node->right);
    if (compare(latch, node) < 0)
        node->left = removed(node->left, latch);
    else
        node->right = removed(node->right, latch);
    if (node->furthest == latch)
        refresh(node);
    else
        node->any_writes = writes_at_or_below(node);
    return node;
}

/* ---- conflicts ------------------------------------------------------------------------------ */

bool latches_overlap(const struct latch *a, const struct latch *b) {
    if (!span_overlaps(&a->span, &b->span)) return false;
    return (a->key_count == 0 && b->key_count == 0) || latch_lists_overlap(a, b);
}

/* Whether the two may not be granted at the same time. */
static bool conflicts(const struct latch *a, const struct latch *b) {
    if (a->guard == b->guard) return false;
    if (a->access == SPAN_READ && b->access == SPAN_READ) return false;
    return latches_overlap(a, b);
}

/* True if nothing at or below the node can conflict: all is empty, ends before, or only reads,
 * too. */
static bool cannot_conflict(const struct latch *node, const struct latch *latch) {
    return node == NULL || (latch->access == SPAN_READ && !node->any_writes) ||
           span_is_before(&node->furthest->span, &latch->span);
}

static uint64_t older(uint64_t a, uint64_t b) { return b != 0 && (a == 0 || b < a) ? b : a; }

/* *oldest: the smallest rank met, or that these wait for. */
static size_t count_earlier(const struct latch *node, const struct latch *latch, uint64_t *oldest) {
    if (cannot_conflict(node, latch)) return 0;
    size_t count = count_earlier(node->left, latch, oldest);
    if (span_is_before(&latch->span, &node->span)) return count; /* as is everything to the right */
    if (node->sequence < latch->sequence && conflicts(node, latch)) {
        *oldest = older(older(*oldest, node->guard->rank), node->guard->oldest_ahead);
        count++;
    }
    return count + count_earlier(node->right, latch, oldest);
}

/* `latch` is gone: the latches at and below `node` that came later no longer wait for it. A guard
 * that has lost its last blocker is granted. */
static void unblock_later(struct latches *latches, struct latch *node, const struct latch *latch) {
    if (cannot_conflict(node, latch)) return;
    unblock_later(latches, node->left, latch);
    if (span_is_before(&latch->span, &node->span)) return;
    if (node->sequence > latch->sequence && conflicts(node, latch)) {
        struct latch_guard *guard = node->guard;
        assert(guard->blockers > 0);
        if (--guard->blockers == 0) {
            latches->waiting--;
            guard->granted(guard);
        }
    }
    unblock_later(latches, node->right, latch);
}

bool latches_acquire(struct latches *latches, struct latch_guard *guard) {
    assert(!guard->active);
    guard->active = true;
    guard->blockers = 0;
    guard->oldest_ahead = 0;
    for (size_t i = 0; i < guard->count; i++) {
        struct latch *latch = &guard->latches[i];
        latch->guard = guard;
        latch->sequence = latches->sequence++;
        latch->priority = scatter(latch->sequence);
        guard->blockers += count_earlier(latches->root, latch, &guard->oldest_ahead);
    }
    for (size_t i = 0; i < guard->count; i++) /* now, so that nobody has searched among them */
        insert(&latches->root, &guard->latches[i]);
    latches->count += guard->count;
    if (guard->blockers > 0) latches->waiting++;
    return guard->blockers == 0;
}

void latches_release(struct latches *latches, struct latch_guard *guard) {
    if (!guard->active) return;
    guard->active = false;
    if (guard->blockers > 0) latches->waiting--;
    guard->blockers = 0;
    for (size_t i = 0; i < guard->count; i++)
        latches->root = removed(latches->root, &guard->latches[i]);
    latches->count -= guard->count;
    for (size_t i = 0; i < guard->count && latches->waiting > 0; i++)
        unblock_later(latches, latches->root, &guard->latches[i]);
    latch_watches_look_again(latches, guard);
}

static struct latch *without_inactive(struct latch *node) {
    if (node == NULL) return NULL;
    node->left = without_inactive(node->left);
    node->right = without_inactive(node->right);
    if (!node->guard->active) return merge(node->left, node->right);
    refresh(node);
    return node;
}

void latches_release_many(struct latches *latches, struct latch_guard *const *guards,
                          size_t count) {
    for (size_t g = 0; g < count; g++) {
        assert(guards[g]->active && guards[g]->blockers == 0);
        guards[g]->active = false;
        latches->count -= guards[g]->count;
    }
    latches->root = without_inactive(latches->root);
    for (size_t g = 0; g < count; g++) {
        for (size_t i = 0; i < guards[g]->count && latches->waiting > 0; i++)
            unblock_later(latches, latches->root, &guards[g]->latches[i]);
        latch_watches_look_again(latches, guards[g]);
    }
}

void latches_hand_over(struct latch_guard *from, size_t kept, struct latch_guard *to) {
    assert(from->active && from->blockers == 0 && !to->active);
    to->latches = from->latches + kept;
    to->count = from->count - kept;
    for (size_t i = 0; i < to->count; i++)
        to->latches[i].guard = to;
    from->count = kept;
    to->active = true;
    to->blockers = 0;
    to->above = from->above;
    to->rank = from->rank;
    to->oldest_ahead = 0;
}

/* ---- checking ------------------------------------------------------------------------------- */

static size_t check_node(const struct latches *latches, const struct latch *node) {
    if (node == NULL) return 0;
    const struct latch *furthest = node;
    bool any_writes = node->access == SPAN_WRITE;
    if (node->left != NULL) {
        assert(compare(node->left, node) < 0 && node->left->priority < node->priority);
        furthest = further(furthest, node->left->furthest);
        any_writes = any_writes || node->left->any_writes;
    }
    if (node->right != NULL) {
        assert(compare(node, node->right) < 0 && node->right->priority < node->priority);
        furthest = further(furthest, node->right->furthest);
        any_writes = any_writes || node->right->any_writes;
    }
    assert(any_writes == node->any_writes);
    assert(span_compare_end(&furthest->span, &node->furthest->span) == 0);
    assert(node->guard->active);
    uint64_t oldest = 0;
    if (node->guard->blockers == 0) assert(count_earlier(latches->root, node, &oldest) == 0);
    return 1 + check_node(latches, node->left) + check_node(latches, node->right);
}

void latches_check_invariants(const struct latches *latches) {
    size_t count = check_node(latches, latches->root);
    assert(count == latches->count);
    (void)count;
}
