/* range_commands.c - see the header. */
#include "range_commands.h"

#include <assert.h>
#include <inttypes.h>

#include "codec.h"
#include "mem.h"
#include "ranges_internal.h"
#include "rpc.h"

/* So long all later writes may have to wait behind a split that waits for earlier ones. */
#define PATIENCE_NS (50 * NS_PER_MS)
/* A transaction that is undecided for so long may stay so: its gateway is gone, perhaps. */
#define STUCK_NS (100 * NS_PER_MS)

static const struct local_range *range_of(const struct evaluation *evaluation) {
    return &((const struct held_range *)evaluation->command->context)->seen;
}

struct slice range_own_key(struct evaluation *evaluation, uint64_t range, const char *name) {
    struct buf key = BUF_INIT;
    range_local_key(&key, range, name);
    struct slice copy = arena_dup_slice(evaluation->arena, buf_slice(&key));
    buf_deinit(&key);
    return copy;
}

static unsigned read_flags(const struct evaluation *evaluation) {
    return evaluation->reader.no_wait ? ENGINE_NO_WAIT : 0;
}

/* An id above those of all ranges on this node, including the ones that were never drawn. */
static uint64_t above_all_here(const struct evaluation *evaluation) {
    const struct ranges *ranges = ((const struct held_range *)evaluation->command->context)->ranges;
    uint64_t last = evaluation->rehearsal ? 0 : ranges->all[ranges->count - 1]->seen.id;
    return last < RANGE_ID_NEXT ? RANGE_ID_NEXT : last + 1;
}

/* ---- a moment of rest ----------------------------------------------------------------------- */

static enum status say_undecided(const struct evaluation *evaluation, struct error *error) {
    return error_set(error, STATUS_BUSY, "a transaction in range %" PRIu64 " is undecided",
                     range_of(evaluation)->id);
}

/* As if to write: also transactions that have only read here must be decided. */
enum status range_latch_everything(struct evaluation *evaluation, struct error *error) {
    const struct held_range *held = evaluation->command->context;
    const struct range_descriptor *range = held->seen.descriptor;
    const struct range_layout *layout = held->ranges->options.layout;
    struct arena *arena = evaluation->arena;
    if (store_undecided_ns(held->seen.store) > STUCK_NS + store_slack_ns(held->seen.store))
        return say_undecided(evaluation, error);
    evaluation->latch_patience_ns = PATIENCE_NS;
    struct slice start = arena_dup_slice(arena, range->start);
    struct slice end = arena_dup_slice(arena, range->end);
    for (size_t i = 0; i < RANGE_SPACES_MAX && layout->spaces[i] != 0; i++)
        declaration_add(evaluation, span_range(layout->spaces[i], start, end), SPAN_WRITE);
    struct slice own = range_own_key(evaluation, range->id, "");
    struct slice behind = range_own_key(evaluation, range->id + 1, "");
    declaration_add(evaluation, span_range(STORE_SPACE_LOCAL, own, behind), SPAN_WRITE);
    return STATUS_OK;
}

/* Invariant 1. */
enum status range_check_decided(const struct evaluation *evaluation, struct error *error) {
    if (store_status(range_of(evaluation)->store).undecided == 0) return STATUS_OK;
    return say_undecided(evaluation, error);
}

/* Invariant 3. */
enum status range_check_not_moving(const struct local_range *range, struct error *error) {
    for (size_t i = 0; i < range->descriptor->replica_count; i++)
        if (range->descriptor->replicas[i].learner)
            return error_set(error, STATUS_BUSY, "range %" PRIu64 " is being moved", range->id);
    return range_check_settled(range, error);
}

/* ---- RANGE_SPLIT: declaring ----------------------------------------------------------------- */

struct split_request {
    struct slice key;
    uint64_t new_id;
    bool pin;
    struct slice latched_end;
    struct range_descriptor range; /* at the last evaluation on the loop; keys in the arena */
};

static enum status check_border(const struct evaluation *evaluation, struct slice key,
                                struct error *error) {
    const struct local_range *range = range_of(evaluation);
    if (key.len == 0)
        return error_set(error, STATUS_INVALID, "a range cannot begin at the empty key");
    if (key.len > RANGE_BORDER_BYTES_MAX)
        return error_set(error, STATUS_INVALID, "a split key of %zu bytes; the limit is %d",
                         key.len, RANGE_BORDER_BYTES_MAX);
    const struct span *reserved = store_reserved_span(range->store, key);
    if (reserved != NULL && !slice_equal(key, reserved->start))
        return error_set(error, STATUS_INVALID, "a range cannot begin inside a reserved span");
    if (range_holds(range->descriptor, key)) return STATUS_OK;
    return error_set(error, STATUS_WRONG_RANGE, "range %" PRIu64 " does not hold this key",
                     range->id);
}

/* Small ids belong to other groups, such as the clock. A huge one would use up all that are
 * left. */
static enum status check_plausible(const struct evaluation *evaluation, uint64_t id,
                                   struct error *error) {
    if (id >= RANGE_ID_NEXT && id <= above_all_here(evaluation) + UINT32_MAX) return STATUS_OK;
    return error_set(error, STATUS_INVALID, "the id %" PRIu64 " was never allocated", id);
}

/* Two ranges that are split at once with one id would both find it unused. So only nodes split,
 * which draw theirs. */
static enum status split_declare(struct evaluation *evaluation, struct error *error) {
    if (!evaluation_is_for_node(evaluation))
        return error_set(error, STATUS_INVALID, "only the nodes of the cluster name new ranges");
    const Cairn__RangeSplit *message = (Cairn__RangeSplit *)rpc_unpack(
        &cairn__range_split__descriptor, evaluation->payload, evaluation->arena);
    if (!message) return error_set(error, STATUS_INVALID, "malformed split");
    TRY(check_plausible(evaluation, message->new_id, error));
    struct split_request *request = ARENA_NEW(evaluation->arena, struct split_request);
    request->key = rpc_slice(message->key);
    request->new_id = message->new_id;
    request->pin = message->pin;
    request->latched_end =
        arena_dup_slice(evaluation->arena, range_of(evaluation)->descriptor->end);
    evaluation->decoded = request;
    evaluation->stamps_nothing = true;
    TRY(check_border(evaluation, request->key, error));
    TRY(range_check_not_moving(range_of(evaluation), error));
    return range_latch_everything(evaluation, error);
}

/* ---- RANGE_SPLIT: evaluating ---------------------------------------------------------------- */

static void put_descriptor(struct evaluation *evaluation, const struct range_descriptor *range) {
    struct buf value = BUF_INIT;
    range_descriptor_encode(range, &value);
    write_batch_put(evaluation->batch, range_own_key(evaluation, range->id, RANGE_DESCRIPTOR_NAME),
                    buf_slice(&value));
    buf_deinit(&value);
}

/* What the layers above keep of the range holds for its new half, too. They need not know of it,
 * nor this chapter of them. */
static enum status copy_own_state(struct evaluation *evaluation, uint64_t from, uint64_t to,
                                  struct error *error) {
    struct engine_iterator_options bounds = {.lower = range_own_key(evaluation, from, ""),
                                             .upper =
                                                 range_own_key(evaluation, from, RANGE_ROWS_START),
                                             .snapshot = evaluation->reader.snapshot,
                                             .flags = read_flags(evaluation)};
    const struct slice not_inherited[] = {range_own_key(evaluation, from, RANGE_DESCRIPTOR_NAME),
                                          range_own_key(evaluation, from, RANGE_NEXT_ID_NAME)};
    struct engine_iterator *it = engine_iterator_new(evaluation->reader.engine, &bounds);
    struct buf key = BUF_INIT;
    bool more = engine_iterator_seek_first(it);
    for (; more && evaluation->batch->bytes.len < RANGE_OWN_STATE_BYTES_MAX;
         more = engine_iterator_next(it)) {
        struct slice old = engine_iterator_key(it);
        if (slice_equal(old, not_inherited[0]) || slice_equal(old, not_inherited[1])) continue;
        buf_clear(&key);
        range_local_key(&key, to, "");
        buf_append_slice(&key, slice_from(old, bounds.lower.len));
        write_batch_put(evaluation->batch, buf_slice(&key), engine_iterator_value(it));
    }
    enum status status = engine_iterator_status(it, error);
    if (more)
        status =
            error_set(error, STATUS_TOO_LARGE, "range %" PRIu64 " has too much metadata", from);
    engine_iterator_free(it);
    buf_deinit(&key);
    return status;
}

/* The highest id among the range and those that it has absorbed. */
static enum status read_last_id(struct evaluation *evaluation, uint64_t *out, struct error *error) {
    struct buf value = BUF_INIT;
    uint64_t id = range_of(evaluation)->id;
    enum status status = engine_get(evaluation->reader.engine, evaluation->reader.snapshot,
                                    range_own_key(evaluation, id, LAST_ID_NAME),
                                    read_flags(evaluation), &value, error);
    uint64_t noted = status == STATUS_OK && value.len == 8 ? load_u64le(value.data) : 0;
    *out = noted > id ? noted : id;
    buf_deinit(&value);
    return status == STATUS_NOT_FOUND ? STATUS_OK : status;
}

static void put_last_id(struct evaluation *evaluation, uint64_t id) {
    uint8_t value[8];
    store_u64le(value, id);
    write_batch_put(evaluation->batch, range_own_key(evaluation, id, LAST_ID_NAME),
                    slice_of(value, sizeof(value)));
}

/* An id is younger than that of the range that is split (ranges_open_groups). And no range has had
 * it: a node that keeps a tombstone under it would erase the new range's keys. A split that is
 * repeated after a merge has undone it brings such an id. CONFLICT: another one is to be drawn. */
static enum status check_new_id(struct evaluation *evaluation, uint64_t id, struct error *error) {
    const struct held_range *held = evaluation->command->context;
    uint64_t last;
    TRY(read_last_id(evaluation, &last, error));
    bool is_known = !evaluation->rehearsal && log_store_group(held->ranges->options.log, id);
    if (id > last && !is_known) return STATUS_OK;
    return error_set(error, STATUS_CONFLICT, "%" PRIu64 " is not the id of a new range", id);
}

static void describe(const struct range_descriptor *ranges, size_t count, struct arena *arena,
                     struct buf *out) {
    struct range_page page = {0};
    for (size_t i = 0; i < count; i++)
        range_page_add(&page, &ranges[i], arena);
    range_page_pack(&page, out);
}

void range_become(struct evaluation *evaluation, const struct range_descriptor *ranges,
                  size_t count) {
    for (size_t i = 0; i < count; i++)
        put_descriptor(evaluation, &ranges[i]);
    describe(ranges, count, evaluation->arena, evaluation->reply);
    evaluation_set_effect(evaluation,
                          arena_dup_slice(evaluation->arena, buf_slice(evaluation->reply)));
}

/* Everything is latched, and the key lies inside the range. Fills the batch with both halves. */
static enum status split_in_two(struct evaluation *evaluation, const struct split_request *request,
                                struct error *error) {
    struct range_descriptor halves[2] = {request->range, request->range};
    TRY(check_new_id(evaluation, request->new_id, error));
    halves[0].end = halves[1].start = request->key;
    halves[0].epoch = ++halves[1].epoch;
    halves[1].id = request->new_id;
    halves[1].pinned = request->pin;
    range_become(evaluation, halves, 2);
    TRY(copy_own_state(evaluation, halves[0].id, halves[1].id, error));
    put_last_id(evaluation, halves[1].id);
    replica_put_birth(halves[1].id, evaluation->batch);
    return STATUS_OK;
}

/* A merge may have come between the request and its latches, which then cover too little. */
static enum status check_all_latched(const struct evaluation *evaluation,
                                     const struct split_request *request, struct error *error) {
    const struct local_range *range = range_of(evaluation);
    if (slice_equal(range->descriptor->end, request->latched_end)) return STATUS_OK;
    return error_set(error, STATUS_BUSY, "range %" PRIu64 " has just changed", range->id);
}

static void pin_start(struct evaluation *evaluation, struct range_descriptor range) {
    range.pinned = true;
    range.epoch++;
    range_become(evaluation, &range, 1);
}

/* On a lane the range itself must not be looked at: the loop may change it. */
static enum status split_evaluate(struct evaluation *evaluation, struct error *error) {
    struct split_request *request = evaluation->decoded;
    if (!evaluation->rehearsal) {
        const struct range_descriptor *range = range_of(evaluation)->descriptor;
        TRY(check_border(evaluation, request->key, error));
        TRY(range_check_not_moving(range_of(evaluation), error));
        TRY(range_check_decided(evaluation, error));
        TRY(check_all_latched(evaluation, request, error));
        request->range = *range;
        request->range.start = arena_dup_slice(evaluation->arena, range->start);
        request->range.end = arena_dup_slice(evaluation->arena, range->end);
    }
    if (!slice_equal(request->key, request->range.start))
        return split_in_two(evaluation, request, error);
    evaluation->needs_barrier = true; /* it has been done before: that is a read */
    if (request->pin && !request->range.pinned)
        pin_start(evaluation, request->range);
    else
        describe(&request->range, 1, evaluation->arena, evaluation->reply);
    return STATUS_OK;
}

/* ---- RANGE_NEW_ID --------------------------------------------------------------------------- */

static enum status new_id_declare(struct evaluation *evaluation, struct error *error) {
    uint64_t range = range_of(evaluation)->id;
    if (range != RANGE_ID_FIRST)
        return error_set(error, STATUS_INVALID, "range %" PRIu64 " does not allocate range IDs",
                         range);
    declaration_add(
        evaluation,
        span_point(STORE_SPACE_LOCAL, range_own_key(evaluation, range, RANGE_NEXT_ID_NAME)),
        SPAN_WRITE);
    return STATUS_OK;
}

static enum status new_id_evaluate(struct evaluation *evaluation, struct error *error) {
    struct slice key = range_own_key(evaluation, RANGE_ID_FIRST, RANGE_NEXT_ID_NAME);
    struct buf value = BUF_INIT;
    Cairn__RangeNewIdReply reply = CAIRN__RANGE_NEW_ID_REPLY__INIT;
    enum status status = engine_get(evaluation->reader.engine, evaluation->reader.snapshot, key,
                                    read_flags(evaluation), &value, error);
    reply.id = above_all_here(evaluation);
    if (status == STATUS_OK && value.len == 8 && load_u64be(value.data) > reply.id)
        reply.id = load_u64be(value.data);
    if (status == STATUS_OK && value.len != 8)
        status = error_set(error, STATUS_CORRUPT, "the next id of a range is malformed");
    buf_deinit(&value);
    if (status != STATUS_OK && status != STATUS_NOT_FOUND) return status;
    uint8_t next[8];
    store_u64be(next, reply.id + 1);
    write_batch_put(evaluation->batch, key, slice_of(next, sizeof(next)));
    rpc_pack(evaluation->reply, &reply.base);
    return STATUS_OK;
}

/* ---- the table ------------------------------------------------------------------------------ */

static const struct command commands[] = {
    {RANGE_SPLIT, COMMAND_WRITE, "range_split", NULL, split_declare, split_evaluate},
    {RANGE_NEW_ID, COMMAND_WRITE, "range_new_id", NULL, new_id_declare, new_id_evaluate},
    {RANGE_PUBLISH, COMMAND_WRITE, "range_publish", NULL, range_publish_declare,
     range_publish_evaluate},
    {RANGE_LOOKUP, COMMAND_READ, "range_lookup", NULL, range_lookup_declare, range_lookup_evaluate},
    {RANGE_SET_MEMBERS, COMMAND_WRITE, "range_set_members", NULL, range_members_declare,
     range_members_evaluate},
    {RANGE_DESCRIBE, COMMAND_READ, "range_describe", NULL, range_describe_declare,
     range_describe_evaluate},
    {RANGE_MERGE_STEP, COMMAND_WRITE, "range_merge_step", NULL, merge_step_declare,
     merge_step_evaluate}};

void range_commands_register(struct held_range *range) {
    static_assert(sizeof(commands) == sizeof(range->commands), "a place for each");
    for (size_t i = 0; i < ARRAY_LEN(commands); i++) {
        range->commands[i] = commands[i];
        range->commands[i].context = range;
        store_register(range->seen.store, &range->commands[i]);
    }
}
