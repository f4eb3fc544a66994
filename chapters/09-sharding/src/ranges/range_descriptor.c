/* range_descriptor.c - see the header. */
#include "range_descriptor.h"

#include "mem.h"
#include "rpc.h"

bool range_holds(const struct range_descriptor *range, struct slice key) {
    return slice_compare(range->start, key) <= 0 &&
           (range->end.len == 0 || slice_compare(key, range->end) < 0);
}

bool range_holds_before(const struct range_descriptor *range, struct slice key) {
    if (key.len == 0) return range->end.len == 0;
    return slice_compare(range->start, key) < 0 &&
           (range->end.len == 0 || slice_compare(key, range->end) <= 0);
}

bool range_overlaps(const struct range_descriptor *a, const struct range_descriptor *b) {
    return range_holds(a, b->start) || range_holds(b, a->start);
}

bool range_reaches_further(const struct range_descriptor *a, const struct range_descriptor *b) {
    return b->end.len > 0 && (a->end.len == 0 || slice_compare(a->end, b->end) > 0);
}

bool range_replaces(const struct range_descriptor *newer, const struct range_descriptor *older) {
    return newer->id != older->id && newer->epoch > older->epoch &&
           range_holds(newer, older->start);
}

const struct range_replica *range_replica_on(const struct range_descriptor *range,
                                             uint64_t node_id) {
    for (size_t i = 0; i < range->replica_count; i++)
        if (range->replicas[i].node_id == node_id) return &range->replicas[i];
    return NULL;
}

struct range_descriptor *range_descriptor_copy(const struct range_descriptor *range) {
    size_t start_len = range->start.len, end_len = range->end.len;
    struct range_descriptor *copy = mem_alloc(sizeof(*copy) + start_len + end_len);
    uint8_t *keys = (uint8_t *)(copy + 1);
    *copy = *range;
    if (start_len > 0) memcpy(keys, range->start.data, start_len);
    if (end_len > 0) memcpy(keys + start_len, range->end.data, end_len);
    copy->start = slice_of(keys, start_len);
    copy->end = slice_of(keys + start_len, end_len);
    return copy;
}

/* ---- on the wire ---------------------------------------------------------------------------- */

Cairn__RangeDescriptor *range_descriptor_to_wire(const struct range_descriptor *range,
                                                 struct arena *arena) {
    Cairn__RangeDescriptor *wire = ARENA_NEW(arena, Cairn__RangeDescriptor);
    cairn__range_descriptor__init(wire);
    wire->id = range->id;
    wire->start = rpc_bytes(range->start);
    wire->end = rpc_bytes(range->end);
    wire->epoch = range->epoch;
    wire->pinned = range->pinned;
    wire->phase = range->phase;
    wire->right_id = range->right_id;
    wire->right_epoch = range->right_epoch;
    wire->n_replicas = range->replica_count;
    wire->replicas = ARENA_ARRAY(arena, Cairn__RangeReplica *, range->replica_count);
    for (size_t i = 0; i < range->replica_count; i++) {
        wire->replicas[i] = ARENA_NEW(arena, Cairn__RangeReplica);
        cairn__range_replica__init(wire->replicas[i]);
        wire->replicas[i]->node_id = range->replicas[i].node_id;
        wire->replicas[i]->replica_id = range->replicas[i].replica_id;
        wire->replicas[i]->learner = range->replicas[i].learner;
        wire->replicas[i]->verdict = range->replicas[i].verdict;
    }
    return wire;
}

enum status range_descriptor_from_wire(const Cairn__RangeDescriptor *wire,
                                       struct range_descriptor *out, struct error *error) {
    struct slice start = rpc_slice(wire->start), end = rpc_slice(wire->end);
    if (wire->id == 0 || wire->n_replicas == 0 || wire->n_replicas > RAFT_MAX_VOTERS ||
        wire->phase > RANGE_FROZEN || (end.len > 0 && slice_compare(start, end) >= 0))
        return error_set(error, STATUS_INVALID, "invalid range descriptor");
    *out = (struct range_descriptor){.id = wire->id,
                                     .start = start,
                                     .end = end,
                                     .epoch = wire->epoch,
                                     .replica_count = wire->n_replicas,
                                     .pinned = wire->pinned,
                                     .phase = (enum range_phase)wire->phase,
                                     .right_id = wire->right_id,
                                     .right_epoch = wire->right_epoch};
    for (size_t i = 0; i < wire->n_replicas; i++)
        out->replicas[i] =
            (struct range_replica){.node_id = wire->replicas[i]->node_id,
                                   .replica_id = wire->replicas[i]->replica_id,
                                   .learner = wire->replicas[i]->learner,
                                   .verdict = (enum replica_verdict)wire->replicas[i]->verdict};
    return STATUS_OK;
}

void range_descriptor_encode(const struct range_descriptor *range, struct buf *out) {
    struct arena arena;
    arena_init(&arena, 0);
    rpc_pack(out, &range_descriptor_to_wire(range, &arena)->base);
    arena_deinit(&arena);
}

enum status range_descriptor_decode(struct slice bytes, struct arena *arena,
                                    struct range_descriptor *out, struct error *error) {
    const Cairn__RangeDescriptor *wire =
        (Cairn__RangeDescriptor *)rpc_unpack(&cairn__range_descriptor__descriptor, bytes, arena);
    if (!wire) return error_set(error, STATUS_INVALID, "malformed descriptor of a range");
    return range_descriptor_from_wire(wire, out, error);
}

/* ---- several --------------------------------------------------------------------------------- */

bool range_page_is_full(const struct range_page *page) {
    return page->count == RANGE_PAGE_ROWS || page->key_bytes >= RANGE_PAGE_BYTES;
}

void range_page_add(struct range_page *page, const struct range_descriptor *range,
                    struct arena *arena) {
    page->rows[page->count++] = range_descriptor_to_wire(range, arena);
    page->key_bytes += range->start.len + range->end.len;
}

void range_page_pack(struct range_page *page, struct buf *out) {
    Cairn__RangeDescription wire = CAIRN__RANGE_DESCRIPTION__INIT;
    wire.ranges = page->rows;
    wire.n_ranges = page->count;
    rpc_pack(out, &wire.base);
}
