/* sitting_watch.c - what the log, Raft and the ranges promise, held against all nodes after every
 * event. It asks the code under examination for nothing but its state. */
#include <inttypes.h>

#include "cli_key.h"
#include "mem.h"
#include "sitting.h"

/* What one machine has of a group, as last seen. */
struct sighting {
    uint64_t replica, durable, commit;
    bool crashed; /* since then */
    const struct range_descriptor *descriptor;
};

struct leadership {
    uint64_t term, machine;
};

struct committed {
    uint64_t term; /* of the entry; 0: nobody was seen to commit it */
    uint64_t by_machine, in_term;
};

struct group {
    struct sighting on[MACHINES + 1];
    struct leadership *leaders;
    size_t leader_count, leader_capacity;
    struct committed *entries; /* by index */
    size_t entry_count, entry_capacity;
};

struct watch {
    struct group *groups; /* by id */
    size_t group_count, group_capacity;
    struct range_descriptor **descriptors; /* all that any node has had, oldest first */
    size_t descriptor_count, descriptor_capacity;
};

/* One replica, at this moment. */
struct look {
    struct sitting *sitting;
    uint64_t machine, id;
    struct group *group;
    const struct replica *replica;
    struct raft_status status;
};

#define FAIL(look, promise, ...)                                                                   \
    sitting_fail((look)->sitting, (promise), (look)->machine, (look)->id, __VA_ARGS__)

struct watch *watch_new(void) {
    return MEM_NEW(struct watch);
}

static struct group *group_of(struct watch *watch, uint64_t id) {
    while (watch->group_count <= id) {
        MEM_GROW(watch->groups, watch->group_count, watch->group_capacity);
        watch->groups[watch->group_count++] = (struct group){0};
    }
    return &watch->groups[id];
}

void watch_stopped(struct sitting *sitting, uint64_t machine, bool keeps_disk) {
    for (size_t id = 0; id < sitting->watch->group_count; id++) {
        struct sighting *seen = &sitting->watch->groups[id].on[machine];
        seen->crashed = keeps_disk;
        seen->commit = 0;
    }
}

/* ---- the log -------------------------------------------------------------------------------- */

static void watch_disk(const struct look *look) {
    struct sighting *seen = &look->group->on[look->machine];
    if (seen->crashed && seen->replica == replica_id(look->replica) &&
        look->status.last_index < seen->durable)
        FAIL(look, PROMISE_DURABLE,
             "node %d had counted entry %" PRIu64 " of %s as on its disk, but after the crash its "
             "log ends at entry %" PRIu64,
             film_node(look->machine), seen->durable, film_group(look->id),
             look->status.last_index);
    seen->crashed = false;
    seen->replica = replica_id(look->replica);
    seen->durable = look->status.persisted;
}

/* ---- Raft ----------------------------------------------------------------------------------- */

static void check_leader_has(const struct look *look, uint64_t index) {
    const struct committed *committed = &look->group->entries[index];
    struct raft_entry entry;
    if (committed->term == 0 || committed->in_term > look->status.term) return;
    if (raft_entry_at(replica_raft(look->replica), index, &entry) && entry.term == committed->term)
        return;
    FAIL(look, PROMISE_COMMITTED_STAYS,
         "node %d leads %s in term %" PRIu64 " without entry %" PRIu64 " of term %" PRIu64
         ", which node %d had committed",
         film_node(look->machine), film_group(look->id), look->status.term, index, committed->term,
         film_node(committed->by_machine));
}

static void tell_leader(const struct look *look) {
    struct sitting *sitting = look->sitting;
    char word[32];
    if (look->id != (sitting->focus != 0 ? sitting->focus : film_range_of(sitting, 0))) return;
    snprintf(word, sizeof(word), "leads t%" PRIu64, look->status.term);
    film_tell(sitting, (struct shot){.kind = "elect", .word = word, .machine = look->machine},
              "node %d leads %s in term %" PRIu64, film_node(look->machine), film_group(look->id),
              look->status.term);
}

static void watch_leader(const struct look *look) {
    struct group *group = look->group;
    for (size_t i = group->leader_count; i-- > 0;) {
        if (group->leaders[i].term != look->status.term) continue;
        if (group->leaders[i].machine == look->machine) return;
        FAIL(look, PROMISE_ONE_LEADER,
             "%s has two leaders in term %" PRIu64 ": node %d and node %d", film_group(look->id),
             look->status.term, film_node(group->leaders[i].machine), film_node(look->machine));
    }
    MEM_GROW(group->leaders, group->leader_count, group->leader_capacity);
    group->leaders[group->leader_count++] = (struct leadership){look->status.term, look->machine};
    for (uint64_t index = look->status.first_index; index < group->entry_count; index++)
        check_leader_has(look, index);
    tell_leader(look);
}

static void note_committed(const struct look *look, uint64_t index, uint64_t term) {
    struct group *group = look->group;
    while (group->entry_count <= index) {
        MEM_GROW(group->entries, group->entry_count, group->entry_capacity);
        group->entries[group->entry_count++] = (struct committed){0};
    }
    struct committed *committed = &group->entries[index];
    if (committed->term == 0)
        *committed = (struct committed){term, look->machine, look->status.term};
    if (committed->term != term)
        FAIL(look, PROMISE_COMMITTED_STAYS,
             "node %d commits entry %" PRIu64 " of term %" PRIu64 " in %s, where node %d had "
             "committed another one, of term %" PRIu64,
             film_node(look->machine), index, term, film_group(look->id),
             film_node(committed->by_machine), committed->term);
}

static void watch_commit(const struct look *look) {
    struct sighting *seen = &look->group->on[look->machine];
    struct raft_entry entry;
    for (; seen->commit < look->status.commit; seen->commit++)
        if (raft_entry_at(replica_raft(look->replica), seen->commit + 1, &entry))
            note_committed(look, seen->commit + 1, entry.term);
}

/* ---- ranges --------------------------------------------------------------------------------- */

static bool same_keys(const struct range_descriptor *a, const struct range_descriptor *b) {
    return slice_equal(a->start, b->start) && slice_equal(a->end, b->end);
}

static bool same_edition(const struct range_descriptor *a, const struct range_descriptor *b) {
    return a->id == b->id && a->epoch == b->epoch && same_keys(a, b);
}

static void put_border(struct slice key, const char *if_empty, struct buf *out) {
    struct buf text = BUF_INIT;
    cli_key_print(key, &text);
    const char *printed = buf_string(&text);
    if (strncmp(printed, TABLE_KEY, strlen(TABLE_KEY)) == 0)
        buf_printf(out, "list %c", printed[strlen(TABLE_KEY)]);
    else if (strcmp(printed, "/1") == 0)
        buf_append_string(out, "the first table");
    else
        buf_append_string(out, key.len > 0 ? printed : if_empty);
    buf_deinit(&text);
}

static const char *put_range(const struct range_descriptor *range, struct buf *out) {
    buf_printf(out, "range %" PRIu64 " (from ", range->id);
    put_border(range->start, "the first key", out);
    buf_append_string(out, " up to ");
    put_border(range->end, "the end", out);
    buf_printf(out, ", epoch %" PRIu64 ")", range->epoch);
    return buf_string(out);
}

static void check_epochs(const struct look *look, const struct range_descriptor *old,
                         const struct range_descriptor *range) {
    struct span a = span_range(0, old->start, old->end),
                b = span_range(0, range->start, range->end);
    struct buf before = BUF_INIT, now = BUF_INIT;
    if (old->epoch == range->epoch && span_overlaps(&a, &b))
        FAIL(look, PROMISE_EPOCHS, "node %d has %s, whose epoch is no higher than that of %s",
             film_node(look->machine), put_range(range, &now), put_range(old, &before));
}

/* `former`: the newest descriptor that the range had; NULL: it is new. */
static void tell_range(const struct look *look, const struct range_descriptor *former,
                       const struct range_descriptor *range) {
    struct shot shot = {.kind = "range", .word = "split", .machine = look->machine};
    struct buf text = BUF_INIT;
    const char *what = "is split off";
    if (!look->sitting->rolling) return;
    if (former && same_keys(former, range)) {
        if (former->replica_count <= range->replica_count) return;
        shot.word = "moved", what = "has moved a replica to another node";
    } else if (former) {
        if (former->end.len == 0) return; /* a split is told by its new half */
        if (range->end.len > 0 && slice_compare(range->end, former->end) < 0) return;
        shot.word = "merged", what = "has absorbed its neighbour";
    }
    film_tell(look->sitting, shot, "%s %s", put_range(range, &text), what);
    buf_deinit(&text);
}

static const struct range_descriptor *note_descriptor(const struct look *look,
                                                      const struct range_descriptor *range) {
    struct watch *watch = look->sitting->watch;
    const struct range_descriptor *former = NULL;
    for (size_t i = 0; i < watch->descriptor_count; i++) {
        const struct range_descriptor *old = watch->descriptors[i];
        if (same_edition(old, range)) return old;
        check_epochs(look, old, range);
        if (old->id == range->id) former = old;
    }
    tell_range(look, former, range);
    MEM_GROW(watch->descriptors, watch->descriptor_count, watch->descriptor_capacity);
    return watch->descriptors[watch->descriptor_count++] = range_descriptor_copy(range);
}

/* ---- all of it ------------------------------------------------------------------------------ */

/* `range` NULL: the clock's group. */
static void watch_replica(struct sitting *sitting, uint64_t machine,
                          const struct range_descriptor *range, const struct replica *replica) {
    uint64_t id = range ? range->id : RANGE_ID_CLOCK;
    struct look look = {.sitting = sitting,
                        .machine = machine,
                        .id = id,
                        .group = group_of(sitting->watch, id),
                        .replica = replica,
                        .status = replica_raft_status(replica)};
    struct sighting *seen = &look.group->on[machine];
    watch_disk(&look);
    if (range && !(seen->descriptor && same_edition(seen->descriptor, range)))
        seen->descriptor = note_descriptor(&look, range);
    if (look.status.role == RAFT_LEADER) watch_leader(&look);
    watch_commit(&look);
}

void watch_nodes(struct sitting *sitting) {
    const struct sim_cluster *cluster = &sitting->chaos.cluster;
    for (uint64_t machine = 1; machine <= cluster->last_machine; machine++) {
        const struct ranges *ranges = sim_cluster_ranges(cluster, machine);
        if (!ranges) continue;
        for (size_t i = 0; i < ranges_count(ranges); i++)
            watch_replica(sitting, machine, ranges_at(ranges, i)->descriptor,
                          ranges_at(ranges, i)->replica);
        const struct replica *clock = ranges_find_replica(ranges, RANGE_ID_CLOCK);
        if (clock) watch_replica(sitting, machine, NULL, clock);
    }
}

static bool diagnose_group(const struct sitting *sitting, uint64_t id, struct buf *out) {
    bool exists = false;
    for (uint64_t machine = 1; machine <= sitting->chaos.cluster.last_machine; machine++) {
        const struct replica *replica = film_replica(sitting, machine, id);
        if (!replica) continue;
        exists = true;
        struct raft_status status = replica_raft_status(replica);
        if (status.role != RAFT_LEADER) continue;
        const struct local_range *range =
            ranges_find(sim_cluster_ranges(&sitting->chaos.cluster, machine), id);
        if (!status.leader_ready)
            buf_printf(out, ": node %d leads %s, but has committed nothing in its term",
                       film_node(machine), film_group(id));
        else if (range && store_undecided_ns(range->store) > 10 * NS_PER_S)
            buf_printf(out,
                       ": a prepared transaction keeps its latches in %s, and is never decided",
                       film_group(id));
        else
            return false;
        return true;
    }
    if (exists) buf_printf(out, ": %s has no leader", film_group(id));
    return exists;
}

uint64_t watch_diagnose(const struct sitting *sitting, struct buf *out) {
    for (uint64_t id = 1; id < sitting->watch->group_count; id++)
        if (diagnose_group(sitting, id, out)) return id;
    return 0;
}
