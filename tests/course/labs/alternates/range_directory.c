/* range_directory.c - a second solution of the lab: a treap ordered by start key. A put splits off
 * the subtree of overlapping entries, and joins the rest around either it or the new entry. */
#include "range_directory.h"

#include <assert.h>

#include "mem.h"
#include "prng.h"

struct node {
    struct range_entry entry;
    uint64_t priority; /* at least that of its children */
    struct node *left, *right;
};

struct range_directory {
    struct node *root;
    size_t count;
    struct prng prng;
};

struct range_directory *range_directory_new(void) {
    struct range_directory *directory = MEM_NEW(struct range_directory);
    prng_seed(&directory->prng, 1);
    return directory;
}

/* The leader of an entry with the id of `successor`, which may be NULL, passes on to it. */
static void evict(struct range_directory *directory, struct node *tree,
                  struct range_entry *successor) {
    if (!tree) return;
    evict(directory, tree->left, successor);
    evict(directory, tree->right, successor);
    if (successor && tree->entry.range->id == successor->range->id)
        successor->leader = tree->entry.leader;
    directory->count--;
    mem_free((void *)tree->entry.range);
    mem_free(tree);
}

void range_directory_free(struct range_directory *directory) {
    if (!directory) return;
    evict(directory, directory->root, NULL);
    mem_free(directory);
}

static bool ends_before(const struct range_descriptor *a, const struct range_descriptor *b) {
    return a->end.len > 0 && slice_compare(a->end, b->start) <= 0;
}

typedef bool (*relation)(const struct range_descriptor *a, const struct range_descriptor *b);

/* Removes and returns the leading entries for which `holds(entry, range)`. */
static struct node *split(struct node **tree, relation holds,
                          const struct range_descriptor *range) {
    struct node *root = *tree;
    if (!root) return NULL;
    if (!holds(root->entry.range, range)) return split(&root->left, holds, range);
    *tree = root->right;
    root->right = split(tree, holds, range);
    return root;
}

static struct node *join(struct node *low, struct node *high) {
    if (!low || !high) return low ? low : high;
    if (low->priority > high->priority) {
        low->right = join(low->right, high);
        return low;
    }
    high->left = join(low, high->left);
    return high;
}

static bool all_older(const struct node *tree, uint64_t epoch) {
    if (!tree) return true;
    if (tree->entry.range->epoch >= epoch) return false;
    return all_older(tree->left, epoch) && all_older(tree->right, epoch);
}

bool range_directory_put(struct range_directory *directory, const struct range_descriptor *range) {
    struct node *rest = directory->root;
    struct node *low = split(&rest, ends_before, range);
    struct node *middle = split(&rest, range_overlaps, range);
    bool is_newer = all_older(middle, range->epoch);
    if (is_newer) {
        struct node *node = MEM_NEW(struct node);
        node->entry.range = range_descriptor_copy(range);
        node->priority = prng_u64(&directory->prng);
        evict(directory, middle, &node->entry);
        directory->count++;
        middle = node;
    }
    directory->root = join(join(low, middle), rest);
    return is_newer;
}

struct range_entry *range_directory_next(const struct range_directory *directory,
                                         const struct range_entry *entry) {
    struct range_entry *found = NULL;
    for (struct node *at = directory->root; at;) {
        bool is_after = !entry || ends_before(entry->range, at->entry.range);
        if (is_after) found = &at->entry;
        at = is_after ? at->left : at->right;
    }
    return found;
}

size_t range_directory_count(const struct range_directory *directory) { return directory->count; }

struct range_entry *range_directory_below(const struct range_directory *directory, struct slice key,
                                          bool before) {
    struct range_entry *found = NULL;
    for (struct node *at = directory->root; at;) {
        int order = slice_compare(at->entry.range->start, key);
        bool is_below = before ? key.len == 0 || order < 0 : order <= 0;
        if (is_below) found = &at->entry;
        at = is_below ? at->right : at->left;
    }
    return found;
}

struct range_entry *range_directory_find(const struct range_directory *directory, struct slice key,
                                         bool before) {
    struct range_entry *entry = range_directory_below(directory, key, before);
    if (!entry) return NULL;
    bool holds = before ? range_holds_before(entry->range, key) : range_holds(entry->range, key);
    return holds ? entry : NULL;
}

void range_directory_check_invariants(const struct range_directory *directory) {
    const struct range_entry *entry = range_directory_next(directory, NULL);
    while (entry) {
        const struct range_entry *next = range_directory_next(directory, entry);
        assert(!next || !range_overlaps(entry->range, next->range));
        entry = next;
    }
}
