/* range_changes.c - what a node does when one of its ranges has become another one: by a split, by
 * a merge, by a change of its members, or by a snapshot from after one of these that this node has
 * not seen.
 *
 * A split reaches every replica as an entry of the range's log. When that is applied, the engine
 * has both descriptors and both halves' own state. What is left to do is done here, in one step:
 * the old range lets go of the keys, and the new one gets a group, whose log begins where the old
 * one's is. On the node that proposed the split it leads from the first moment and takes over the
 * row locks, so that clients only see a range that answers "not here" once.
 *
 * After a crash the engine may be older than the log. So the log store keeps with the new group
 * where it came from. If the engine lacks its data, the range waits until its parent has applied
 * the split again. If it is the log that has lost the group, the engine's descriptor tells of it.
 *
 * A node that was away for too long gets a snapshot of the old range, and then, when its leader
 * finds out, one of the new range. Until the first is there, the old range here still holds the
 * keys of the second, which is told to wait. */
#include <inttypes.h>

#include "clock_group.h"
#include "codec.h"
#include "mem.h"
#include "ranges_internal.h"
#include "rpc.h"
#include "store_marks.h"

/* ---- the old range -------------------------------------------------------------------------- */

static bool has_lost_merge(const struct range_descriptor *told,
                           const struct range_descriptor *descriptor) {
    return descriptor->phase == RANGE_ABSORBING && range_reaches_further(told, descriptor);
}

/* The log store's descriptor goes with every snapshot, and tells the receiver which keys it is
 * about. An old one would name some that belong to another range by now. So would one from after a
 * merge that the engine has lost in a crash. */
static void tell_log(const struct ranges *ranges, const struct range_descriptor *descriptor) {
    const struct group_state *group = log_store_group(ranges->options.log, descriptor->id);
    struct range_descriptor told;
    struct arena arena;
    arena_init(&arena, 0);
    enum status status = range_descriptor_decode(group->purpose, &arena, &told, NULL);
    if (status != STATUS_OK || told.epoch < descriptor->epoch ||
        has_lost_merge(&told, descriptor)) {
        struct buf purpose = BUF_INIT;
        range_descriptor_encode(descriptor, &purpose);
        log_store_set_purpose(ranges->options.log, descriptor->id, buf_slice(&purpose));
        buf_deinit(&purpose);
    }
    arena_deinit(&arena);
}

static void take_borders(struct held_range *held) {
    struct range_spans spans;
    range_spans_init(&spans, held->seen.descriptor, held->ranges->options.layout);
    replica_set_data(held->seen.replica, spans.spans, spans.count);
    range_spans_deinit(&spans);
    held->size = (struct range_size){.churn = store_churn(held->seen.store)};
    store_marks_discard(store_marks(held->seen.store));
}

static void take_over_keys(const struct held_range *held) {
    const struct ranges_options *options = &held->ranges->options;
    struct error error;
    if (options->machine->widened &&
        options->machine->widened(held->seen.machine, &error) != STATUS_OK)
        env_fatal(options->env, "range %" PRIu64 " after a merge: %s", held->seen.id,
                  error.message);
    ranges_remove_absorbed(held->ranges);
}

void range_enter_phase(const struct held_range *range) {
    enum range_phase phase = range->seen.descriptor->phase;
    store_set_frozen(range->seen.store, phase == RANGE_FROZEN);
    if (phase == RANGE_ABSORBING || phase == RANGE_RELEASING)
        range_merger_notice(range->ranges->merger);
}

void range_take_descriptor(struct held_range *held, const struct range_descriptor *descriptor) {
    const struct ranges *ranges = held->ranges;
    struct local_range *range = &held->seen;
    const struct range_descriptor *old = range->descriptor;
    tell_log(ranges, descriptor);
    if (descriptor->epoch <= old->epoch) return;
    range_note_change(held);
    range->descriptor = range_descriptor_copy(descriptor);
    store_set_span(range->store, range->descriptor->start, range->descriptor->end);
    if (!slice_equal(descriptor->end, old->end)) take_borders(held);
    if (range_reaches_further(descriptor, old)) take_over_keys(held);
    range_enter_phase(held);
    range_directory_put(ranges->routes.directory, range->descriptor);
    range_enforce_verdicts(held);
    mem_free((void *)(uintptr_t)old);
}

static void on_restored(void *arg) {
    struct held_range *range = arg;
    const struct ranges *ranges = range->ranges;
    struct range_descriptor descriptor;
    struct arena arena;
    struct error error;
    arena_init(&arena, 0);
    range->size = (struct range_size){.churn = store_churn(range->seen.store)};
    if (range_read_descriptor(ranges, range->seen.id, &arena, &descriptor, &error) == STATUS_OK)
        range_take_descriptor(range, &descriptor);
    else
        env_fatal(ranges->options.env, "a snapshot does not say which range it is: %s",
                  error.message);
    arena_deinit(&arena);
}

/* ---- the new one ---------------------------------------------------------------------------- */

static struct group_state birth_of(uint64_t parent, uint64_t parent_index) {
    return (struct group_state){.hard_state.term = REPLICA_BIRTH_TERM,
                                .log_start_index = REPLICA_BIRTH_INDEX,
                                .log_start_term = REPLICA_BIRTH_TERM,
                                .parent = parent,
                                .parent_index = parent_index};
}

/* A replica may apply a split after it was removed, or long after its offspring came by a snapshot
 * and went again. */
static bool is_unwanted(const struct ranges *ranges, const struct range_descriptor *descriptor) {
    const struct group_state *group = log_store_group(ranges->options.log, descriptor->id);
    return group ? group->standing != GROUP_LIVE
                 : !range_own_replica(ranges->options.log, descriptor);
}

/* True if it is unwanted, and will be erased. */
static bool erase_if_unwanted(const struct ranges *ranges,
                              const struct range_descriptor *descriptor) {
    struct range_spans spans;
    if (!is_unwanted(ranges, descriptor)) return false;
    range_spans_init(&spans, descriptor, ranges->options.layout);
    replica_set_erase_unborn(ranges->options.replicas, descriptor->id, spans.spans, spans.count);
    range_spans_deinit(&spans);
    return true;
}

/* If the log knows the group, the split is applied again after a crash: then it is its turn. */
static enum status bear(const struct held_range *parent, const struct range_descriptor *descriptor,
                        const struct store_effect *split, struct error *error) {
    struct ranges *ranges = parent->ranges;
    struct held_range *range;
    if (ranges_find(ranges, descriptor->id)) return STATUS_OK;
    if (erase_if_unwanted(ranges, descriptor)) return STATUS_OK;
    if (log_store_group(ranges->options.log, descriptor->id))
        return ranges_open_groups(ranges, error);
    struct group_state birth = birth_of(parent->seen.id, split->index);
    range_create_group(ranges->options.log, descriptor, &birth);
    replica_note_offspring(parent->seen.replica, split->index);
    TRY(range_open(ranges, descriptor, &range, error));
    replica_begin(range->seen.replica, split->own);
    return STATUS_OK;
}

static void inherit_marks(const struct held_range *piece, const struct store_marks *whole) {
    struct range_spans spans;
    range_spans_init(&spans, piece->seen.descriptor, piece->ranges->options.layout);
    store_marks_take_span(store_marks(piece->seen.store), whole, spans.spans[1].start,
                          spans.spans[1].end);
    range_spans_deinit(&spans);
}

static enum status split_here(struct held_range *range, const struct store_effect *split,
                              const struct range_descriptor *left,
                              const struct range_descriptor *right, struct error *error) {
    log_info(env_log(range->ranges->options.env), "ranges",
             "split range=%" PRIu64 " new=%" PRIu64 " leads=%d", left->id, right->id, split->own);
    struct store_marks marks = *store_marks(range->seen.store);
    *store_marks(range->seen.store) = (struct store_marks){};
    bool is_new = log_store_group(range->ranges->options.log, right->id) == NULL;
    range_take_descriptor(range, left);
    enum status status = bear(range, right, split, error);
    struct held_range *child = group_map_find(&range->ranges->by_id, right->id);
    inherit_marks(range, &marks);
    if (child && is_new) inherit_marks(child, &marks);
    store_marks_discard(&marks);
    TRY(status);
    store_pass_locks(range->seen.store, child ? child->seen.store : NULL);
    if (split->own && child) range->size.state = child->size.state = SIZE_WANTED;
    return STATUS_OK;
}

/* ---- effects -------------------------------------------------------------------------------- */

/* The effect is what has become of the range: one descriptor, or two. */
static enum status carry_out(struct held_range *range, const struct store_effect *effect,
                             struct arena *arena, struct error *error) {
    struct range_descriptor now[2];
    const Cairn__RangeDescription *wire = (Cairn__RangeDescription *)rpc_unpack(
        &cairn__range_description__descriptor, effect->bytes, arena);
    if (!wire || wire->n_ranges == 0 || wire->n_ranges > ARRAY_LEN(now))
        return error_set(error, STATUS_CORRUPT, "a malformed change of the range");
    for (size_t i = 0; i < wire->n_ranges; i++)
        TRY(range_descriptor_from_wire(wire->ranges[i], &now[i], error));
    if (wire->n_ranges == 2) return split_here(range, effect, &now[0], &now[1], error);
    range_take_descriptor(range, &now[0]);
    return STATUS_OK;
}

static void on_effect(void *arg, const struct store_effect *effect) {
    struct held_range *range = arg;
    struct arena arena;
    struct error error;
    arena_init(&arena, 0);
    if (carry_out(range, effect, &arena, &error) != STATUS_OK)
        env_fatal(range->ranges->options.env, "range %" PRIu64 ", entry %" PRIu64 ": %s",
                  range->seen.id, effect->index, error.message);
    arena_deinit(&arena);
}

const struct store_owner range_owner = {.on_effect = on_effect,
                                        .on_restored = on_restored,
                                        .on_change = range_note_change,
                                        .on_load = range_note_load};

/* ---- after a start -------------------------------------------------------------------------- */

/* The next range, at or after `id`, whose own state the engine has, and the log no live
 * group; 0: none. */
static enum status find_lost(const struct ranges *ranges, uint64_t id, uint64_t *out,
                             struct error *error) {
    uint8_t key[STORE_LOCAL_KEY_BYTES], end = STORE_SPACE_LOCAL + 1;
    struct engine_iterator_options bounds = {.lower = store_local_key(id, 0, key),
                                             .upper = slice_of(&end, 1)};
    struct engine_iterator *it = engine_iterator_new(ranges->options.engine, &bounds);
    bool more = engine_iterator_seek_first(it);
    *out = 0;
    while (more) {
        uint64_t found = load_u64be(engine_iterator_key(it).data + 1);
        const struct group_state *group = log_store_group(ranges->options.log, found);
        if (!group || group->standing != GROUP_LIVE) {
            *out = found;
            break;
        }
        more = engine_iterator_seek(it, store_local_key(found + 1, 0, key));
    }
    enum status status = more ? STATUS_OK : engine_iterator_status(it, error);
    engine_iterator_free(it);
    return status;
}

/* The crash came between the split and the group's record: nothing was ever said in its name. */
static enum status bear_again(struct ranges *ranges, const struct range_descriptor *descriptor,
                              struct error *error) {
    struct held_range *range;
    struct group_state birth = birth_of(0, 0);
    if (erase_if_unwanted(ranges, descriptor)) return STATUS_OK;
    range_create_group(ranges->options.log, descriptor, &birth);
    TRY(range_open(ranges, descriptor, &range, error));
    replica_begin(range->seen.replica, false);
    return STATUS_OK;
}

static enum status recover_lost(struct ranges *ranges, uint64_t id, struct error *error) {
    struct range_descriptor descriptor;
    struct arena arena;
    arena_init(&arena, 0);
    enum status status = range_read_descriptor(ranges, id, &arena, &descriptor, error);
    if (status == STATUS_OK) status = bear_again(ranges, &descriptor, error);
    arena_deinit(&arena);
    return status == STATUS_NOT_FOUND ? STATUS_OK : status;
}

enum status ranges_find_lost(struct ranges *ranges, struct error *error) {
    for (uint64_t id = 1;; id++) {
        TRY(find_lost(ranges, id, &id, error));
        if (id == 0) return STATUS_OK;
        TRY(recover_lost(ranges, id, error));
    }
}

/* ---- by a snapshot -------------------------------------------------------------------------- */

static enum status check_place(const struct ranges *ranges,
                               const struct range_descriptor *descriptor, struct error *error) {
    if (ranges->some_wait)
        return error_set(error, STATUS_BUSY, "the node has not opened all of its ranges yet");
    for (size_t i = 0; i < ranges->count; i++)
        if (range_overlaps(ranges->all[i]->seen.descriptor, descriptor))
            return error_set(error, STATUS_BUSY, "range %" PRIu64 " still holds these keys here",
                             ranges->all[i]->seen.id);
    for (const struct held_range *range = ranges->erasing; range; range = range->next_erasing)
        if (range_overlaps(range->seen.descriptor, descriptor))
            return error_set(error, STATUS_BUSY, "range %" PRIu64 " is still being erased here",
                             range->seen.id);
    return STATUS_OK;
}

/* The ranges that are in the way of this one may be out of date. */
static void question_obstacles(struct ranges *ranges, const struct range_descriptor *descriptor) {
    ranges_remove_replaced(ranges, descriptor);
    if (ranges->routes.on_news) ranges->routes.on_news(ranges->routes.on_news_arg, descriptor);
}

enum status ranges_admit(void *arg, const struct group_state *state, struct error *error) {
    struct ranges *ranges = arg;
    uint64_t group = state->group;
    if (group == RANGE_ID_CLOCK && ranges->options.clock)
        return clock_group_admit(ranges->options.clock, state, error);
    if (state->purpose.len == 0)
        return error_set(error, STATUS_NOT_FOUND, "group %" PRIu64 " is not a range", group);
    struct range_descriptor descriptor;
    struct held_range *range;
    struct arena arena;
    arena_init(&arena, 0);
    enum status status = range_descriptor_decode(state->purpose, &arena, &descriptor, error);
    if (status == STATUS_OK && descriptor.id != group)
        status = error_set(error, STATUS_INVALID, "group %" PRIu64 " is another range", group);
    if (status == STATUS_OK) status = check_place(ranges, &descriptor, error);
    if (status == STATUS_BUSY) question_obstacles(ranges, &descriptor);
    if (status == STATUS_OK) {
        log_store_create_group(ranges->options.log, state);
        status = range_open(ranges, &descriptor, &range, error);
        if (status != STATUS_OK)
            env_fatal(ranges->options.env, "cannot open range %" PRIu64 ": %s", group,
                      error->message);
    }
    arena_deinit(&arena);
    return status;
}
