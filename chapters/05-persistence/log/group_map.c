/* group_map.c - the hash table of group_map.h. */
#include "group_map.h"

#include <assert.h>

#include "mem.h"

enum { FIRST_CAPACITY = 16 };

void group_map_deinit(struct group_map *map) {
    mem_free(map->slots);
    *map = (struct group_map){0};
}

/* Where the group is, or would go. Ids are mostly small and dense: a multiplication spreads
 * them. */
static struct group_slot *slot_of(const struct group_map *map, uint64_t group) {
    size_t at = (size_t)((group * UINT64_C(0x9e3779b97f4a7c15)) >> 32);
    for (;; at++) {
        struct group_slot *slot = &map->slots[at & (map->capacity - 1)];
        if (slot->value == NULL || slot->group == group) return slot;
    }
}

static void grow(struct group_map *map) {
    struct group_map larger = {.count = map->count,
                               .capacity = map->capacity ? map->capacity * 2 : FIRST_CAPACITY};
    larger.slots = mem_zalloc(larger.capacity * sizeof(*larger.slots));
    for (size_t i = 0; i < map->capacity; i++)
        if (map->slots[i].value != NULL) *slot_of(&larger, map->slots[i].group) = map->slots[i];
    mem_free(map->slots);
    *map = larger;
}

void group_map_add(struct group_map *map, uint64_t group, void *value) {
    if (2 * (map->count + 1) > map->capacity) grow(map);
    struct group_slot *slot = slot_of(map, group);
    assert(value != NULL && slot->value == NULL);
    *slot = (struct group_slot){group, value};
    map->count++;
}

/* Those behind it may have passed its slot on the way to theirs, so they are put in again. */
void group_map_remove(struct group_map *map, uint64_t group) {
    struct group_slot *slot = slot_of(map, group);
    size_t mask = map->capacity - 1;
    assert(slot->value != NULL);
    slot->value = NULL;
    map->count--;
    for (size_t at = (size_t)(slot - map->slots) + 1; map->slots[at & mask].value; at++) {
        struct group_slot moved = map->slots[at & mask];
        map->slots[at & mask].value = NULL;
        *slot_of(map, moved.group) = moved;
    }
}

void *group_map_find(const struct group_map *map, uint64_t group) {
    return map->capacity == 0 ? NULL : slot_of(map, group)->value;
}
