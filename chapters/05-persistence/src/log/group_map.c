/* group_map.c - the entries of group_map.h. The hash table is id_map.c. */
#include "group_map.h"

#include <assert.h>
#include <utlist.h>

#include "mem.h"

struct group_entry {
    struct id_node node;
    void *value;
    struct group_entry *prev, *next;
};

void group_map_deinit(struct group_map *map) {
    while (map->entries != NULL)
        group_map_remove(map, map->entries->node.id);
    id_map_deinit(&map->by_id);
}

void group_map_add(struct group_map *map, uint64_t group, void *value) {
    struct group_entry *entry = MEM_NEW(struct group_entry);
    *entry = (struct group_entry){.node.id = group, .value = value};
    bool is_new = id_map_put(&map->by_id, &entry->node);
    assert(is_new && value != NULL);
    DL_APPEND(map->entries, entry);
}

void group_map_remove(struct group_map *map, uint64_t group) {
    struct id_node *node = id_map_remove(&map->by_id, group);
    assert(node != NULL);
    struct group_entry *entry = CONTAINER_OF(node, struct group_entry, node);
    DL_DELETE(map->entries, entry);
    mem_free(entry);
}

void *group_map_find(const struct group_map *map, uint64_t group) {
    struct id_node *node = id_map_get(&map->by_id, group);
    return node != NULL ? CONTAINER_OF(node, struct group_entry, node)->value : NULL;
}
