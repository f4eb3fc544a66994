/* or_set.h - version vectors, and a set that replicas update independently and merge later.
 *
 * This is the state-based observed-remove set without tombstones (Bieniusa and others, "An
 * Optimized Conflict-free Replicated Set", 2012), for a fixed number of replicas and items.
 * Every update has a unique name, its dot: the replica that made it, and that replica's count of
 * its own updates, from 1.
 *
 * Invariants
 *  1. A version vector describes exactly the updates that its copy has seen: for each replica,
 *     those numbered from 1 to its counter.
 *  2. An item is in the set if and only if the copy has seen an add of it that no remove seen by
 *     the copy had observed.
 *  3. Merging is commutative, associative and idempotent, so copies that have seen the same updates
 *     are equal.
 *
 * Plain data: a zeroed set is empty, and assignment copies one. */
#ifndef CAIRN_OR_SET_H
#define CAIRN_OR_SET_H

#include <stdint.h>

enum { OR_SET_REPLICAS = 3, OR_SET_ITEMS = 4 };

struct version_vector {
    uint32_t counters[OR_SET_REPLICAS];
};

enum version_order {
    VERSION_EQUAL,
    VERSION_BEFORE,    /* the second has seen all that the first has, and more */
    VERSION_AFTER,     /* the reverse */
    VERSION_CONCURRENT /* each has seen an update that the other has not */
};

struct or_set {
    struct version_vector seen;
    /* The counter of each replica's latest add of each item; 0 if there is none in effect. */
    uint32_t dots[OR_SET_ITEMS][OR_SET_REPLICAS];
};

enum or_set_operation { OR_SET_ADD, OR_SET_REMOVE };

enum version_order version_vector_compare(const struct version_vector *first,
                                          const struct version_vector *second);
/* Afterwards `into` covers the updates of both. */
void version_vector_merge(struct version_vector *into, const struct version_vector *from);

bool or_set_contains(const struct or_set *set, unsigned item);
/* Makes the next update of `replica`. Only that replica may call this, and only on its own copy. */
void or_set_update(struct or_set *set, unsigned replica, enum or_set_operation operation,
                   unsigned item);
/* Afterwards `into` reflects the updates of both. They may be any two copies, of any age. */
void or_set_merge(struct or_set *into, const struct or_set *from);

#endif
