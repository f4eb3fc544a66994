/* range_rows.c - the directory as rows of the first range: RANGE_PUBLISH and RANGE_LOOKUP
 * (range_commands.h).
 *
 * A row is a descriptor under its first key. Like every copy outside the range itself it may be
 * old, so it is read without a barrier, and written without a transaction: the higher epoch wins.
 * (Bigtable's METADATA table: Chang and others, 2006, 5.1.) */
#include <inttypes.h>

#include "range_commands.h"
#include "ranges_internal.h"
#include "rpc.h"

static struct slice row_key(struct arena *arena, const char *name, struct slice start) {
    struct buf key = BUF_INIT;
    range_local_key(&key, RANGE_ID_FIRST, name);
    buf_append_slice(&key, start);
    struct slice copy = arena_dup_slice(arena, buf_slice(&key));
    buf_deinit(&key);
    return copy;
}

static struct span all_rows(struct arena *arena) {
    return span_range(STORE_SPACE_LOCAL, row_key(arena, RANGE_ROWS_START, SLICE_EMPTY),
                      row_key(arena, RANGE_ROWS_END, SLICE_EMPTY));
}

static struct engine_iterator *open_rows(const struct evaluation *evaluation) {
    struct span rows = all_rows(evaluation->arena);
    struct engine_iterator_options bounds = {.lower = rows.start,
                                             .upper = rows.end,
                                             .snapshot = evaluation->reader.snapshot,
                                             .flags =
                                                 evaluation->reader.no_wait ? ENGINE_NO_WAIT : 0};
    return engine_iterator_new(evaluation->reader.engine, &bounds);
}

static enum status decode_row(struct slice row, struct arena *arena, struct range_descriptor *out,
                              struct error *error) {
    if (range_descriptor_decode(arena_dup_slice(arena, row), arena, out, NULL) == STATUS_OK)
        return STATUS_OK;
    return error_set(error, STATUS_CORRUPT, "a row of the directory of ranges is malformed");
}

static enum status unpack_request(struct evaluation *evaluation,
                                  const ProtobufCMessageDescriptor *type, struct error *error) {
    const struct held_range *range = evaluation->command->context;
    if (range->seen.id != RANGE_ID_FIRST)
        return error_set(error, STATUS_INVALID, "range %" PRIu64 " does not hold the directory",
                         range->seen.id);
    if (evaluation->payload.len <= RANGE_PAGE_BYTES + 3 * RANGE_BORDER_BYTES_MAX)
        evaluation->decoded = rpc_unpack(type, evaluation->payload, evaluation->arena);
    if (evaluation->decoded) return STATUS_OK;
    return error_set(error, STATUS_INVALID, "malformed %s", evaluation->command->name);
}

/* ---- RANGE_PUBLISH -------------------------------------------------------------------------- */

/* An invented descriptor with a high epoch would misdirect every gateway for good. So only nodes
 * publish. */
enum status range_publish_declare(struct evaluation *evaluation, struct error *error) {
    if (!evaluation_is_for_node(evaluation))
        return error_set(error, STATUS_INVALID, "only the nodes of the cluster publish ranges");
    TRY(unpack_request(evaluation, &cairn__range_description__descriptor, error));
    const Cairn__RangeDescription *news = evaluation->decoded;
    if (news->n_ranges > RANGE_PAGE_ROWS)
        return error_set(error, STATUS_INVALID, "more than %d descriptors", RANGE_PAGE_ROWS);
    for (size_t i = 0; i < news->n_ranges; i++) {
        struct range_descriptor range;
        TRY(range_descriptor_from_wire(news->ranges[i], &range, error));
    }
    evaluation->stamps_nothing = true;
    declaration_add(evaluation, all_rows(evaluation->arena), SPAN_WRITE);
    return STATUS_OK;
}

/* Older ones that begin inside the range: it has absorbed them. */
static enum status delete_rows_within(struct evaluation *evaluation, struct engine_iterator *rows,
                                      struct slice key, const struct range_descriptor *range,
                                      struct error *error) {
    for (bool more = engine_iterator_seek(rows, key); more; more = engine_iterator_next(rows)) {
        struct range_descriptor old;
        if (slice_equal(engine_iterator_key(rows), key)) continue;
        TRY(decode_row(engine_iterator_value(rows), evaluation->arena, &old, error));
        if (!range_holds(range, old.start)) return STATUS_OK;
        if (old.epoch < range->epoch)
            write_batch_delete(evaluation->batch, engine_iterator_key(rows));
    }
    return engine_iterator_status(rows, error);
}

static enum status publish(struct evaluation *evaluation, struct engine_iterator *rows,
                           const Cairn__RangeDescriptor *wire, struct error *error) {
    struct range_descriptor range, old = {0};
    TRY(range_descriptor_from_wire(wire, &range, error));
    struct slice key = row_key(evaluation->arena, RANGE_ROWS_START, range.start);
    if (engine_iterator_seek_for_prev(rows, key))
        TRY(decode_row(engine_iterator_value(rows), evaluation->arena, &old, error));
    TRY(engine_iterator_status(rows, error));
    if (range_holds(&old, range.start) && old.epoch >= range.epoch) return STATUS_OK;
    TRY(delete_rows_within(evaluation, rows, key, &range, error));
    struct buf row = BUF_INIT;
    rpc_pack(&row, &wire->base);
    write_batch_put(evaluation->batch, key, buf_slice(&row));
    buf_deinit(&row);
    return STATUS_OK;
}

enum status range_publish_evaluate(struct evaluation *evaluation, struct error *error) {
    const Cairn__RangeDescription *news = evaluation->decoded;
    struct engine_iterator *rows = open_rows(evaluation);
    enum status status = STATUS_OK;
    evaluation->makes_room = true; /* others must find a range that has left a full disk */
    for (size_t i = 0; i < news->n_ranges && status == STATUS_OK; i++)
        status = publish(evaluation, rows, news->ranges[i], error);
    engine_iterator_free(rows);
    return status;
}

/* ---- RANGE_LOOKUP --------------------------------------------------------------------------- */

enum status range_lookup_declare(struct evaluation *evaluation, struct error *error) {
    return unpack_request(evaluation, &cairn__range_lookup__descriptor, error);
}

static enum status read_page(struct evaluation *evaluation, struct engine_iterator *rows,
                             struct error *error) {
    const Cairn__RangeLookup *lookup = evaluation->decoded;
    struct arena *arena = evaluation->arena;
    struct range_page page = {0};
    struct slice key = row_key(arena, RANGE_ROWS_START, rpc_slice(lookup->key));
    bool more = engine_iterator_seek_for_prev(rows, key);
    for (; more && !range_page_is_full(&page); more = engine_iterator_next(rows)) {
        struct range_descriptor range;
        TRY(decode_row(engine_iterator_value(rows), arena, &range, error));
        range_page_add(&page, &range, arena);
    }
    range_page_pack(&page, evaluation->reply);
    return engine_iterator_status(rows, error);
}

enum status range_lookup_evaluate(struct evaluation *evaluation, struct error *error) {
    struct engine_iterator *rows = open_rows(evaluation);
    enum status status = read_page(evaluation, rows, error);
    engine_iterator_free(rows);
    return status;
}
