/* memtable.c - a second solution of the lab: a sorted linked list, indexed by a treap.
 *
 * The list alone defines the contents. A search takes from the tree some node before its key, and
 * continues along the list. A rotation can hide a subtree from a concurrent reader, whose search is
 * then longer but still correct. */
#include "memtable.h"

#include <assert.h>
#include <stdatomic.h>

#include "mem.h"
#include "prng.h"

enum { LEFT, RIGHT };

typedef _Atomic(struct memtable_node *) link_t;

struct memtable_node {
    link_t next, child[2];
    struct slice key, value; /* their bytes follow the node */
    uint64_t priority;       /* at least that of its children */
    size_t subtree_count;
    struct memtable_node *next_retired;
};

struct memtable {
    struct memtable_options options;
    struct prng prng;
    link_t first, root;
    size_t bytes;
    struct memtable_node *retired, **retired_end; /* a queue */
    uint64_t retired_count, freed_count;          /* since the table was created */
};

struct memtable *memtable_new(const struct memtable_options *options) {
    struct memtable *table = MEM_NEW(struct memtable);
    if (options) table->options = *options;
    if (!table->options.compare) table->options.compare = slice_compare;
    prng_seed(&table->prng, table->options.seed);
    table->retired_end = &table->retired;
    return table;
}

static size_t node_bytes(struct slice key, struct slice value) {
    return sizeof(struct memtable_node) + key.len + value.len;
}

static struct memtable_node *node_new(struct memtable *table, struct slice key,
                                      struct slice value) {
    struct memtable_node *node = mem_zalloc(node_bytes(key, value));
    uint8_t *bytes = (uint8_t *)(node + 1);
    if (key.len > 0) memcpy(bytes, key.data, key.len);
    if (value.len > 0) memcpy(bytes + key.len, value.data, value.len);
    node->key = slice_of(bytes, key.len);
    node->value = slice_of(bytes + key.len, value.len);
    node->priority = prng_u64(&table->prng);
    node->subtree_count = 1;
    table->bytes += node_bytes(key, value);
    return node;
}

uint64_t memtable_mark(const struct memtable *table) { return table->retired_count; }

void memtable_reclaim(struct memtable *table, uint64_t oldest_mark) {
    for (; table->retired && table->freed_count < oldest_mark; table->freed_count++) {
        struct memtable_node *node = table->retired;
        table->retired = node->next_retired;
        table->bytes -= node_bytes(node->key, node->value);
        mem_free(node);
    }
    if (!table->retired) table->retired_end = &table->retired;
}

static void retire(struct memtable *table, struct memtable_node *node) {
    *table->retired_end = node;
    table->retired_end = &node->next_retired;
    table->retired_count++;
    if (!(table->options.flags & MEMTABLE_CONCURRENT)) memtable_reclaim(table, UINT64_MAX);
}

void memtable_clear(struct memtable *table) {
    table->root = NULL;
    while (table->first) {
        struct memtable_node *node = table->first;
        table->first = node->next;
        retire(table, node);
    }
    memtable_reclaim(table, UINT64_MAX);
}

void memtable_free(struct memtable *table) {
    if (!table) return;
    memtable_clear(table);
    mem_free(table);
}

/* ---- the index ------------------------------------------------------------------------------ */

static size_t count_of(const struct memtable_node *tree) { return tree ? tree->subtree_count : 0; }

/* Lifts a child. The order of the stores never creates a cycle. */
static void rotate(link_t *link, int side) {
    struct memtable_node *parent = *link, *child = parent->child[side];
    atomic_store(&parent->child[side], child->child[!side]);
    atomic_store(&child->child[!side], parent);
    atomic_store(link, child);
    child->subtree_count = parent->subtree_count;
    parent->subtree_count = 1 + count_of(parent->child[LEFT]) + count_of(parent->child[RIGHT]);
}

static void index_add(struct memtable *table, link_t *link, struct memtable_node *node) {
    struct memtable_node *at = *link;
    if (!at) {
        atomic_store(link, node);
        return;
    }
    int side = table->options.compare(at->key, node->key) < 0;
    at->subtree_count++;
    index_add(table, &at->child[side], node);
    if (node->priority > at->priority) rotate(link, side);
}

static void index_remove(struct memtable *table, struct memtable_node *node) {
    for (link_t *link = &table->root;;) {
        struct memtable_node *at = *link, *left = at->child[LEFT], *right = at->child[RIGHT];
        if (at != node) {
            at->subtree_count--;
            link = &at->child[table->options.compare(at->key, node->key) < 0];
        } else if (left && right) {
            rotate(link, right->priority > left->priority);
        } else {
            atomic_store(link, left ? left : right);
            return;
        }
    }
}

static size_t count_below(const struct memtable *table, struct slice key) {
    size_t count = 0;
    for (const struct memtable_node *at = table->root; at;) {
        int side = table->options.compare(at->key, key) < 0;
        if (side == RIGHT) count += 1 + count_of(at->child[LEFT]);
        at = at->child[side];
    }
    return count;
}

size_t memtable_count(const struct memtable *table) { return count_of(table->root); }
size_t memtable_bytes(const struct memtable *table) { return table->bytes; }

size_t memtable_estimate_count(const struct memtable *table, struct slice start, struct slice end) {
    size_t low = count_below(table, start);
    size_t high = end.len > 0 ? count_below(table, end) : memtable_count(table);
    return high > low ? high - low : 0;
}

/* ---- the list ------------------------------------------------------------------------------- */

enum target { BEFORE_KEY, AFTER_KEY, AFTER_ALL };

/* Two neighbours in the list. Either may be NULL. */
struct gap {
    struct memtable_node *before, *after;
};

static bool precedes(const struct memtable *table, const struct memtable_node *node,
                     enum target target, struct slice key) {
    if (target == AFTER_ALL) return true;
    int order = table->options.compare(node->key, key);
    return target == AFTER_KEY ? order <= 0 : order < 0;
}

static struct gap find_gap(const struct memtable *table, enum target target, struct slice key) {
    struct gap gap = {0};
    for (struct memtable_node *at = table->root; at;) {
        int side = precedes(table, at, target, key);
        if (side == RIGHT) gap.before = at;
        at = at->child[side];
    }
    gap.after = gap.before ? gap.before->next : table->first;
    while (gap.after && precedes(table, gap.after, target, key))
        gap = (struct gap){gap.after, gap.after->next};
    return gap;
}

static bool has_key(const struct memtable *table, const struct memtable_node *node,
                    struct slice key) {
    return node && table->options.compare(node->key, key) == 0;
}

enum status memtable_put(struct memtable *table, struct slice key, struct slice value) {
    size_t limit = table->options.limit_bytes;
    if (limit > 0 && table->bytes + node_bytes(key, value) > limit) return STATUS_BUSY;
    struct gap gap = find_gap(table, BEFORE_KEY, key);
    struct memtable_node *old = has_key(table, gap.after, key) ? gap.after : NULL;
    struct memtable_node *node = node_new(table, key, value);
    link_t *link = gap.before ? &gap.before->next : &table->first;
    struct memtable_node *next = old ? old->next : gap.after;
    if (old) index_remove(table, old);
    atomic_store(&node->next, next);
    atomic_store(link, node);
    index_add(table, &table->root, node);
    if (old) retire(table, old);
    return STATUS_OK;
}

bool memtable_remove(struct memtable *table, struct slice key) {
    struct gap gap = find_gap(table, BEFORE_KEY, key);
    if (!has_key(table, gap.after, key)) return false;
    index_remove(table, gap.after);
    atomic_store(gap.before ? &gap.before->next : &table->first, gap.after->next);
    retire(table, gap.after);
    return true;
}

bool memtable_get(const struct memtable *table, struct slice key, struct slice *value) {
    const struct memtable_node *node = find_gap(table, BEFORE_KEY, key).after;
    if (!has_key(table, node, key)) return false;
    *value = node->value;
    return true;
}

void memtable_seek_first(struct memtable_iterator *it) { it->node = it->table->first; }

void memtable_seek_last(struct memtable_iterator *it) {
    it->node = find_gap(it->table, AFTER_ALL, SLICE_EMPTY).before;
}

void memtable_seek(struct memtable_iterator *it, struct slice key) {
    it->node = find_gap(it->table, BEFORE_KEY, key).after;
}

void memtable_seek_for_prev(struct memtable_iterator *it, struct slice key) {
    it->node = find_gap(it->table, AFTER_KEY, key).before;
}

void memtable_seek_before(struct memtable_iterator *it, struct slice key) {
    it->node = find_gap(it->table, BEFORE_KEY, key).before;
}

void memtable_next(struct memtable_iterator *it) { it->node = it->node->next; }

struct slice memtable_key(const struct memtable_iterator *it) { return it->node->key; }

struct slice memtable_value(const struct memtable_iterator *it) { return it->node->value; }

void memtable_scan(const struct memtable *table, struct slice start, struct slice end,
                   bool (*visit)(void *arg, struct slice key, struct slice value), void *arg) {
    enum target target = end.len > 0 ? BEFORE_KEY : AFTER_ALL;
    const struct memtable_node *at = find_gap(table, BEFORE_KEY, start).after;
    while (at && precedes(table, at, target, end) && visit(arg, at->key, at->value))
        at = at->next;
}

struct memtable_iterator memtable_iterator_of(const struct memtable *table) {
    return (struct memtable_iterator){table, NULL};
}

void memtable_prev(struct memtable_iterator *it) { memtable_seek_before(it, memtable_key(it)); }

void memtable_check_invariants(const struct memtable *table) {
    size_t count = 0;
    struct memtable_iterator it = memtable_iterator_of(table);
    for (memtable_seek_first(&it); memtable_valid(&it); memtable_next(&it))
        count++;
    assert(count == memtable_count(table));
}
