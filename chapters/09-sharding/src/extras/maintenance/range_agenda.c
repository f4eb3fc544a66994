/* range_agenda.c - which ranges are worth a look, so that nobody has to look at all of them.
 *
 * Measuring and publishing are done about once a second. A walk over thousands of ranges misses the
 * processor's cache at every step, only to find that nothing has happened. So a range that changes
 * puts itself on the agenda of each of these chores, and it stays there only while the chore has
 * something left to do for it. In the same spirit, the node's load is a running total. */
#include "ranges_internal.h"

/* ---- agendas -------------------------------------------------------------------------------- */

void agenda_add(struct held_range *range, enum chore chore) {
    struct agenda *agenda = &range->ranges->agendas[chore];
    struct agenda_item *item = &range->items[chore];
    if (item->range) return;
    *item = (struct agenda_item){.range = range, .prev = agenda->last};
    *(agenda->last ? &agenda->last->next : &agenda->first) = item;
    agenda->last = item;
    agenda->count++;
}

static void agenda_remove(struct agenda *agenda, struct agenda_item *item) {
    if (!item->range) return;
    *(item->prev ? &item->prev->next : &agenda->first) = item->next;
    *(item->next ? &item->next->prev : &agenda->last) = item->prev;
    item->range = NULL;
    agenda->count--;
}

struct held_range *agenda_take(struct ranges *ranges, enum chore chore) {
    struct agenda *agenda = &ranges->agendas[chore];
    struct held_range *range = agenda->first->range;
    agenda_remove(agenda, agenda->first);
    ranges->visits++;
    return group_map_find(&ranges->by_id, range->seen.id) == range ? range : NULL;
}

void range_note_change(void *range) {
    for (enum chore chore = 0; chore < CHORE_COUNT; chore++)
        agenda_add(range, chore);
}

uint64_t ranges_visits(const struct ranges *ranges) { return ranges->visits; }

/* ---- load ----------------------------------------------------------------------------------- */

void range_note_load(void *arg, bool leads, uint64_t commands_per_s) {
    struct held_range *range = arg;
    struct ranges_load *total = &range->ranges->load;
    struct ranges_load now = {.leaders = leads, .commands_per_s = leads ? commands_per_s : 0};
    total->leaders += now.leaders - range->load.leaders;
    total->commands_per_s += now.commands_per_s - range->load.commands_per_s;
    range->load = now;
}

struct ranges_load ranges_load(const struct ranges *ranges) {
    return ranges->load;
}

void range_leave_agendas(struct held_range *range) {
    for (enum chore chore = 0; chore < CHORE_COUNT; chore++)
        agenda_remove(&range->ranges->agendas[chore], &range->items[chore]);
    range_note_load(range, false, 0);
}
