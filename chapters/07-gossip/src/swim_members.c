/* swim_members.c - who is let into the directory, who leaves it, and how some are drawn by lot. */
#include <string.h>

#include "swim_internal.h"

void swim_member_drop(struct swim *swim, struct swim_member *member) {
    swim_report(swim, member, NODE_FORGOTTEN);
    node_directory_remove(&swim->directory, member->entry.record.id);
    mem_free(member);
}

/* A directory that is full of invented nodes must not keep out a real one. Invented nodes never
 * speak, so the one that has been quiet for longest goes. */
static bool displace_somebody(struct swim *swim, uint64_t newcomer) {
    struct swim_member *quietest = NULL;
    for (size_t i = 0; i < swim->directory.count; i++) {
        struct swim_member *member = swim_member_at(swim, i);
        if (member && !member->seeded && (!quietest || member->heard_ns < quietest->heard_ns))
            quietest = member;
    }
    if (!quietest) return false;
    swim_tell(swim, SWIM_MAKES_ROOM, quietest->entry.record.id, newcomer);
    swim_member_drop(swim, quietest);
    return true;
}

struct swim_member *swim_member_add(struct swim *swim, const struct node_record *record,
                                    bool may_displace) {
    if (swim_is_forgotten(swim, record->id)) return NULL;
    if (swim->directory.count == NODE_DIRECTORY_MAX &&
        !(may_displace && displace_somebody(swim, record->id))) {
        swim_tell(swim, SWIM_HAS_NO_ROOM, record->id, 0);
        return NULL;
    }
    struct swim_member *member = MEM_NEW(struct swim_member);
    member->entry.record = *record;
    member->due_ns = member->retry_ns = SWIM_NEVER;
    node_directory_add(&swim->directory, &member->entry);
    return member;
}

void swim_meet(struct swim *swim, const struct swim_message *message) {
    for (size_t i = 0; i < message->news_count; i++) {
        const struct node_entry *entry = &message->news[i];
        if (node_directory_find(&swim->directory, entry->record.id)) continue;
        struct swim_member *member = swim_member_add(swim, &entry->record, i == 0);
        if (!member) continue;
        member->entry.incarnation = entry->incarnation;
        swim_report(swim, member, NODE_JOINED);
    }
}

void swim_seed(struct swim *swim, const struct node_record *record) {
    if (record->id == swim->self.record.id) return;
    struct swim_member *member = swim_member_find(swim, record->id);
    if (!member) {
        member = swim_member_add(swim, record, true);
        if (!member) return;
        swim_suspect(swim, member, swim->now_ns);
    }
    member->seeded = true;
    if (member->entry.health == NODE_DEAD) member->due_ns = SWIM_NEVER;
    if (member->entry.incarnation == 0)
        memcpy(member->entry.record.address, record->address, NODE_ADDRESS_MAX);
}

bool swim_is_forgotten(const struct swim *swim, uint64_t id) {
    for (size_t i = 0; i < swim->forgotten_count; i++) {
        if (swim->forgotten[i] == id) return true;
    }
    return false;
}

void swim_forget(struct swim *swim, uint64_t id) {
    if (id == swim->self.record.id || swim_is_forgotten(swim, id)) return;
    MEM_GROW(swim->forgotten, swim->forgotten_count, swim->forgotten_capacity);
    swim->forgotten[swim->forgotten_count++] = id;
    struct swim_member *member = swim_member_find(swim, id);
    if (member) swim_member_drop(swim, member);
}

size_t swim_count(const struct swim *swim, swim_filter fits) {
    size_t count = 0;
    for (size_t i = 0; i < swim->directory.count; i++) {
        const struct swim_member *member = swim_member_at(swim, i);
        count += member && fits(swim, member);
    }
    return count;
}

/* Reservoir sampling: the n-th that fits takes one of the seats with probability wanted / n. */
size_t swim_choose(struct swim *swim, swim_filter fits, struct swim_member **out, size_t wanted) {
    size_t seen = 0;
    for (size_t i = 0; i < swim->directory.count; i++) {
        struct swim_member *member = swim_member_at(swim, i);
        if (!member || !fits(swim, member)) continue;
        size_t seat = seen < wanted ? seen : (size_t)prng_below(&swim->prng, seen + 1);
        if (seat < wanted) out[seat] = member;
        seen++;
    }
    return seen < wanted ? seen : wanted;
}

unsigned swim_spread_periods(const struct swim *swim) {
    unsigned periods = 1;
    for (size_t reached = 2; reached < swim->directory.count; reached *= 2)
        periods++;
    return periods;
}
