/* group_map.h - from a group's id to what belongs to it, however many groups there are.
 *
 * Open addressing with linear probing; at most half full, so that a look-up costs one or two steps.
 * Pure. Nobody walks it: order would depend on the hash. */
#ifndef CAIRN_GROUP_MAP_H
#define CAIRN_GROUP_MAP_H

#include <stddef.h>
#include <stdint.h>

struct group_slot {
    uint64_t group;
    void *value; /* NULL: free */
};

/* {0} is an empty map. */
struct group_map {
    struct group_slot *slots;
    size_t count, capacity; /* capacity: 0 or a power of two */
};

void group_map_deinit(struct group_map *map);
/* The group must not be there yet. */
void group_map_add(struct group_map *map, uint64_t group, void *value);
/* The group must be there. */
void group_map_remove(struct group_map *map, uint64_t group);
/* NULL: no such group. */
void *group_map_find(const struct group_map *map, uint64_t group);

#endif
