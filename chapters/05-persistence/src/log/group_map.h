/* group_map.h - from a group's id to what belongs to it, however many groups there are.
 *
 * An id_map that allocates its nodes, for values that embed none. Pure. */
#ifndef CAIRN_GROUP_MAP_H
#define CAIRN_GROUP_MAP_H

#include "id_map.h"

/* {0} is an empty map. */
struct group_map {
    struct id_map by_id;
    struct group_entry *entries;
};

void group_map_deinit(struct group_map *map);
/* The group must not be there yet. */
void group_map_add(struct group_map *map, uint64_t group, void *value);
/* The group must be there. */
void group_map_remove(struct group_map *map, uint64_t group);
/* NULL: no such group. */
void *group_map_find(const struct group_map *map, uint64_t group);

#endif
