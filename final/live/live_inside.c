/* live_inside.c - what no client can see of a node, printed for the reader of a lesson: the
 * versions in its engine, the bytes of their keys, and its cache of ranges. */
#include <inttypes.h>

#include "cli_key.h"
#include "live_internal.h"
#include "mem.h"
#include "mvcc.h"
#include "row_codec.h"
#include "sql_catalog_store.h"

enum { VERSIONS_SHOWN = 40, COLUMN_SHOWN = 2 };

void live_print_time(uint64_t wall_ns, struct buf *out) {
    unsigned ms = (unsigned)(wall_ns / NS_PER_MS % (24 * 3600 * 1000));
    buf_printf(out, "%02u:%02u:%02u.%03u", ms / 3600000, ms / 60000 % 60, ms / 1000 % 60,
               ms % 1000);
}

void live_print_ticket(hlc_timestamp ticket, struct buf *out) {
    live_print_time(hlc_to_wall_ns(ticket), out);
    buf_printf(out, "+%u", (unsigned)(ticket & UINT16_MAX));
}

static void print_border(struct slice key, const char *if_none, struct buf *out) {
    if (key.len > 0)
        cli_key_print(key, out);
    else
        buf_append_string(out, if_none);
}

void live_print_span(const struct range_descriptor *range, struct buf *out) {
    buf_append_string(out, "from ");
    print_border(range->start, "the first", out);
    buf_append_string(out, range->end.len > 0 ? " to below " : " to ");
    print_border(range->end, "the last", out);
}

void live_print_directory(struct cairn_node *node, struct buf *out) {
    const struct range_routes *routes =
        CONTAINER_OF(ranges_routes(cairn_node_ranges(node)), struct range_routes, ranges);
    const struct range_entry *entry = NULL;
    while ((entry = range_directory_next(routes->directory, entry))) {
        buf_printf(out, "range %" PRIu64 ", epoch %" PRIu64 ": ", entry->range->id,
                   entry->range->epoch);
        live_print_span(entry->range, out);
        buf_append_byte(out, '\n');
    }
    buf_printf(out, "entries: %zu\n", range_directory_count(routes->directory));
}

/* ---- the engine ------------------------------------------------------------------------------ */

struct version {
    struct slice key, stored; /* `stored`: a byte that is 0 for a tombstone, then the row */
    hlc_timestamp ticket;
};

/* The versions of all tables' rows, in the engine's order. */
static void print_each(struct cairn_node *node, struct buf *out,
                       void (*print)(const struct version *version, struct buf *out)) {
    static const uint8_t end = STORE_SPACE_DATA + 1;
    struct buf start = BUF_INIT, key = BUF_INIT;
    size_t count = 0;
    mvcc_encode_prefix(&start, SQL_CATALOG_END);
    struct engine_iterator_options bounds = {.lower = buf_slice(&start),
                                             .upper = slice_of(&end, 1)};
    struct engine_iterator *it = engine_iterator_new(cairn_node_engine(node), &bounds);
    for (bool valid = engine_iterator_seek_first(it); valid; valid = engine_iterator_next(it)) {
        struct version version = {.stored = engine_iterator_value(it)};
        buf_clear(&key);
        if (!mvcc_decode(engine_iterator_key(it), &key, &version.ticket)) continue;
        version.key = buf_slice(&key);
        if (version.key.len <= ROW_KEY_PREFIX_BYTES || version.stored.len == 0) continue;
        if (count++ < VERSIONS_SHOWN) print(&version, out);
    }
    buf_printf(out, "versions: %zu\n", count);
    engine_iterator_free(it);
    buf_deinit(&start);
    buf_deinit(&key);
}

/* Without the catalog we do not know a row's types. We try its second column as an integer. */
static void print_row(struct slice value, struct buf *out) {
    static const uint32_t column = COLUMN_SHOWN;
    static const enum sql_type type = SQL_INT8;
    struct arena arena;
    struct row_decoder decoder;
    struct sql_batch batch;
    struct error error;
    arena_init(&arena, 0);
    row_decoder_init(&decoder, &arena, 0, NULL, 0, &column, &type, 1);
    sql_batch_init(&batch, &arena, &type, 1, 1);
    struct sql_datum number = {.is_null = true};
    if (row_decode(&decoder, SLICE_EMPTY, value, &batch, 0, &arena, &error) == STATUS_OK)
        number = sql_column_get(&batch.columns[0], 0);
    if (number.is_null)
        buf_append_string(out, "(a row)");
    else
        buf_printf(out, "%" PRId64, number.integer);
    arena_deinit(&arena);
}

static void print_version(const struct version *version, struct buf *out) {
    cli_key_print(version->key, out);
    buf_append_string(out, " @");
    live_print_ticket(version->ticket, out);
    buf_append_string(out, "  ");
    if (version->stored.data[0] == 0)
        buf_append_string(out, "(tombstone)");
    else
        print_row(slice_from(version->stored, 1), out);
    buf_append_byte(out, '\n');
}

static void print_key(const struct version *version, struct buf *out) {
    cli_key_print(version->key, out);
    buf_append_string(out, "\n ");
    for (size_t i = ROW_KEY_PREFIX_BYTES; i < version->key.len; i++)
        buf_printf(out, " %02x", version->key.data[i]);
    buf_append_byte(out, '\n');
}

void live_print_versions(struct cairn_node *node, struct buf *out) {
    print_each(node, out, print_version);
}

void live_print_keys(struct cairn_node *node, struct buf *out) { print_each(node, out, print_key); }
