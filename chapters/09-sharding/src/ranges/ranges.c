/* ranges.c - see the header. How they are born is in range_birth.c, what becomes of them in
 * range_changes.c, how they go in range_removal.c. */
#include <assert.h>
#include <inttypes.h>

#include "clock_group.h"
#include "mem.h"
#include "ranges_internal.h"

/* ---- descriptors ---------------------------------------------------------------------------- */

enum status range_read_descriptor(const struct ranges *ranges, uint64_t id, struct arena *arena,
                                  struct range_descriptor *out, struct error *error) {
    struct buf key = BUF_INIT, value = BUF_INIT;
    range_local_key(&key, id, RANGE_DESCRIPTOR_NAME);
    enum status status =
        engine_get(ranges->options.engine, NULL, buf_slice(&key), 0, &value, error);
    if (status == STATUS_OK) {
        struct slice bytes = arena_dup_slice(arena, buf_slice(&value));
        status = range_descriptor_decode(bytes, arena, out, error);
        if (status != STATUS_OK) {
            if (error) error->status = STATUS_CORRUPT;
            status = error_prefix(error, "range %" PRIu64, id);
        }
    }
    buf_deinit(&key);
    buf_deinit(&value);
    return status;
}

/* Of a group whose purpose is to hold a range: the truth, or what it was born with. */
static enum status load_descriptor(const struct ranges *ranges, const struct group_state *group,
                                   struct arena *arena, struct range_descriptor *out,
                                   struct error *error) {
    enum status status = range_read_descriptor(ranges, group->group, arena, out, error);
    if (status != STATUS_NOT_FOUND) return status;
    status = range_descriptor_decode(group->purpose, arena, out, error);
    return status == STATUS_OK ? STATUS_OK
                               : error_prefix(error, "range %" PRIu64 " in the log", group->group);
}

/* ---- opening -------------------------------------------------------------------------------- */

static enum status open_replica(const struct ranges *ranges, struct local_range *range,
                                struct error *error) {
    struct range_spans spans;
    range_spans_init(&spans, range->descriptor, ranges->options.layout);
    struct replica_options options = {.group = range->id,
                                      .data_start = spans.spans[0].start,
                                      .data_end = spans.spans[0].end,
                                      .more_data = &spans.spans[1],
                                      .more_count = spans.count - 1,
                                      .machine = &store_state_machine,
                                      .machine_arg = range->store,
                                      .takes_snapshot = range_takes_snapshot,
                                      .takes_snapshot_arg = range};
    enum status status = replica_open(ranges->options.replicas, &options, &range->replica, error);
    range_spans_deinit(&spans);
    return status;
}

static struct held_range *add_range(struct ranges *ranges,
                                    const struct range_descriptor *descriptor) {
    struct held_range *range = MEM_NEW(struct held_range);
    range->ranges = ranges;
    range->seen.id = descriptor->id;
    range->seen.descriptor = range_descriptor_copy(descriptor);
    MEM_GROW(ranges->all, ranges->count, ranges->capacity);
    size_t at = ranges->count++;
    for (; at > 0 && ranges->all[at - 1]->seen.id > descriptor->id; at--)
        ranges->all[at] = ranges->all[at - 1];
    ranges->all[at] = range;
    return range;
}

/* Opening the replica may have installed a snapshot, in which the range is another one. */
static enum status look_again(struct held_range *range, struct error *error) {
    struct range_descriptor descriptor;
    struct arena arena;
    arena_init(&arena, 0);
    enum status status =
        range_read_descriptor(range->ranges, range->seen.id, &arena, &descriptor, error);
    if (status == STATUS_OK) range_take_descriptor(range, &descriptor);
    arena_deinit(&arena);
    return status == STATUS_NOT_FOUND ? STATUS_OK : status;
}

enum status range_open(struct ranges *ranges, const struct range_descriptor *descriptor,
                       struct held_range **out, struct error *error) {
    const struct range_machine *machine = ranges->options.machine;
    struct held_range *held = *out = add_range(ranges, descriptor);
    struct local_range *range = &held->seen;
    range->machine = machine->open(ranges->options.machine_arg, range->descriptor);
    range->store = machine->store(range->machine);
    range_commands_register(held);
    node_commands_register(held);
    range_measure_register(held);
    range_verdicts_register(held);
    store_set_owner(range->store, &range_owner, held);
    range_enter_phase(held);
    TRY(open_replica(ranges, range, error));
    range_directory_put(ranges->routes.directory, range->descriptor);
    TRY(look_again(held, error));
    range_enforce_verdicts(held);
    TRY(store_attach(range->store, replica_replicator(range->replica), error));
    group_map_add(&ranges->by_id, range->id, held);
    range_note_change(held);
    if (ranges->is_open && ranges->options.on_born)
        ranges->options.on_born(ranges->options.watcher, range);
    return STATUS_OK;
}

static enum status open_group(struct ranges *ranges, const struct group_state *group,
                              struct error *error) {
    struct range_descriptor descriptor;
    struct held_range *range;
    struct arena arena;
    arena_init(&arena, 0);
    enum status status = load_descriptor(ranges, group, &arena, &descriptor, error);
    if (status == STATUS_OK) status = range_open(ranges, &descriptor, &range, error);
    arena_deinit(&arena);
    return status;
}

/* Its data is not in the engine before its parent has come to the entry that it grew out of. Only
 * the replica that it grew out of counts, whose id it has inherited: if that one has gone, all that
 * it had applied was flushed. */
static bool waits_for_parent(const struct ranges *ranges, const struct group_state *group) {
    if (group->parent == 0) return false;
    const struct local_range *parent = ranges_find(ranges, group->parent);
    if (!parent || replica_id(parent->replica) != group->replica) return false;
    if (replica_raft_status(parent->replica).applied >= group->parent_index) return false;
    replica_note_offspring(parent->replica, group->parent_index);
    return true;
}

enum status ranges_open_groups(struct ranges *ranges, struct error *error) {
    const struct log_store *log = ranges->options.log;
    ranges->some_wait = false;
    for (size_t i = 0; i < log_store_group_count(log); i++) {
        const struct group_state *group = log_store_group(log, log_store_group_at(log, i));
        bool holds_range = group->purpose.len > 0;
        if (!holds_range || ranges_find(ranges, group->group)) continue;
        if (waits_for_parent(ranges, group)) ranges->some_wait = true;
        if (!ranges->some_wait) TRY(open_group(ranges, group, error));
    }
    ranges_remove_absorbed(ranges);
    return STATUS_OK;
}

static struct store *store_of(void *arg, uint64_t id) {
    const struct local_range *range = ranges_find(arg, id);
    return range ? range->store : NULL;
}

/* The router needs some entry to begin with. That the first range is here is as good a guess as
 * any: when it fails, the router asks around. */
static enum status begin_without_ranges(struct ranges *ranges, struct error *error) {
    const struct group_state *first = log_store_group(ranges->options.log, RANGE_ID_FIRST);
    if (first && first->standing == GROUP_LIVE && first->purpose.len == 0)
        return error_set(error, STATUS_UNSUPPORTED,
                         "the log knows of no range: this data is of an older version");
    struct range_descriptor guess = range_guess(&log_store_node(ranges->options.log)->node_id, 1);
    range_directory_put(ranges->routes.directory, &guess);
    return STATUS_OK;
}

enum status ranges_open(const struct ranges_options *options, struct ranges **out,
                        struct error *error) {
    struct ranges *ranges = *out = MEM_NEW(struct ranges);
    ranges->options = *options;
    range_routes_init(&ranges->routes, store_of, ranges, NULL);
    replica_set_on_stranger(options->replicas, ranges_admit, ranges);
    env_timer_init(&ranges->removal, ranges_look_for_removed, ranges);
    replica_set_on_removed(options->replicas, ranges_remove, ranges);
    TRY(ranges_open_groups(ranges, error));
    TRY(ranges_find_lost(ranges, error));
    ranges_remove_absorbed(ranges);
    ranges->is_open = true;
    return ranges->count > 0 ? STATUS_OK : begin_without_ranges(ranges, error);
}

/* ---- ending --------------------------------------------------------------------------------- */

void ranges_close(struct ranges *ranges) {
    if (!ranges) return;
    const struct range_machine *machine = ranges->options.machine;
    for (size_t i = 0; i < ranges->count; i++)
        store_close(ranges->all[i]->seen.store);
    for (size_t i = 0; machine->stop && i < ranges->count; i++)
        machine->stop(ranges->all[i]->seen.machine);
}

void range_free(struct held_range *range) {
    range->ranges->options.machine->free(range->seen.machine);
    range_leave_agendas(range);
    mem_free((void *)(uintptr_t)range->seen.descriptor);
    mem_free(range);
}

void ranges_free(struct ranges *ranges) {
    if (!ranges) return;
    assert(tasks_have_stopped(ranges->options.tasks));
    for (size_t i = 0; i < ranges->count; i++)
        range_free(ranges->all[i]);
    for (struct held_range *range = ranges->erasing, *next; range; range = next) {
        next = range->next_erasing;
        range_free(range);
    }
    ranges_end_moves(ranges);
    env_timer_stop(&ranges->removal);
    range_routes_deinit(&ranges->routes);
    group_map_deinit(&ranges->by_id);
    mem_free(ranges->all);
    mem_free(ranges);
}

/* ---- looking -------------------------------------------------------------------------------- */

struct kv_ranges *ranges_routes(struct ranges *ranges) {
    return &ranges->routes.ranges;
}

size_t ranges_count(const struct ranges *ranges) { return ranges->count; }

bool ranges_are_erasing(const struct ranges *ranges) { return ranges->erasing != NULL; }

const struct local_range *ranges_at(const struct ranges *ranges, size_t i) {
    return &ranges->all[i]->seen;
}

const struct local_range *ranges_find(const struct ranges *ranges, uint64_t id) {
    const struct held_range *range = group_map_find(&ranges->by_id, id);
    return range ? &range->seen : NULL;
}

const struct local_range *ranges_find_key(const struct ranges *ranges, struct slice key) {
    const struct range_entry *entry = range_directory_find(ranges->routes.directory, key, false);
    return entry ? ranges_find(ranges, entry->range->id) : NULL;
}

struct replica *ranges_find_replica(const struct ranges *ranges, uint64_t group) {
    if (group == RANGE_ID_CLOCK && ranges->options.clock) return ranges->options.clock->replica;
    const struct local_range *range = ranges_find(ranges, group);
    return range ? range->replica : NULL;
}
