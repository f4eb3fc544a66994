/* closed_core.c - the rules for closing timestamps and for choosing a replica. */
#include "closed_core.h"

/* Invariants 1 and 2. */
bool closing_may_publish(const struct closing_read *read, const struct replica_view *now) {
    if (!now->leads || now->term != read->view.term) return false;
    if (now->span_changes != read->view.span_changes) return false;
    return read->ticket > now->closed;
}

void closing_note_demand(struct closing_schedule *schedule, uint64_t now_ns) {
    schedule->demand_end_ns = now_ns + CLOSE_DEMAND_NS;
}

/* Invariant 3. */
enum closing_action closing_next_action(struct closing_schedule *schedule, bool leads,
                                        uint64_t now_ns) {
    if (!leads || now_ns >= schedule->demand_end_ns) return CLOSING_STOP;
    if (now_ns < schedule->next_round_ns) return CLOSING_WAIT;
    schedule->next_round_ns = now_ns + CLOSE_INTERVAL_NS;
    return CLOSING_BEGIN;
}

/* Invariant 4. */
uint64_t nearest_replica(const struct node_directory *directory, const struct node_record *self,
                         const uint64_t *members, size_t count) {
    uint64_t nearest = 0;
    enum locality_distance shortest = LOCALITY_OTHER_REGION;
    for (size_t i = 0; i < count; i++) {
        if (members[i] == self->id) return self->id;
        const struct node_entry *node = node_directory_find(directory, members[i]);
        if (node == NULL || node->health != NODE_ALIVE) continue;
        enum locality_distance distance =
            locality_distance(&self->locality, &node->record.locality);
        if (distance >= shortest) continue;
        shortest = distance;
        nearest = members[i];
    }
    return nearest;
}
