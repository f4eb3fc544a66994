/* sql_catalog_list.c - lists names and reads many descriptors at once, bypassing the cache. */
#include <stdlib.h>

#include "codec.h"
#include "mem.h"
#include "sql_catalog_codec.h"
#include "sql_catalog_internal.h"

#define TEMPORARY_PREFIX SLICE_LITERAL("pg_temp_")

/* What is done with one page of rows, whose keys begin with so many bytes. */
typedef enum status take_page(const struct txn_row *rows, size_t count, size_t prefix_len,
                              struct arena *arena, void *out, struct sql_error *error);

static unsigned read_flags(const struct sql_catalog_view *view, uint64_t kind) {
    if (kind == KEY_STATISTICS || view->loose) return TXN_LOOSE;
    return view->changed ? TXN_KEEP : 0;
}

static bool is_temporary(const char *schema, const char *name) {
    return slice_has_prefix(slice_of_string(schema[0] != '\0' ? schema : name), TEMPORARY_PREFIX);
}

/* `take` is told to skip `skipped` bytes of each key. */
static enum status scan_pages(struct sql_catalog_view *view, struct txn_scan scan, size_t skipped,
                              take_page *take, struct arena *arena, void *out,
                              struct sql_error *error) {
    struct error lower;
    struct txn_cursor *cursor = txn_scan_open(view->txn, &scan);
    const struct txn_row *rows;
    size_t count = 0;
    enum status status;
    do {
        status = txn_scan_next(cursor, &rows, &count, &lower);
        if (status != STATUS_OK)
            sql_error_from(error, &lower);
        else
            status = take(rows, count, skipped, arena, out, error);
    } while (status == STATUS_OK && count > 0);
    txn_scan_close(cursor);
    return status;
}

static enum status for_each_page(struct sql_catalog_view *view, uint64_t kind, take_page *take,
                                 struct arena *arena, void *out, struct sql_error *error) {
    struct txn_scan scan = {SQL_CATALOG_SPAN(kind), .flags = read_flags(view, kind)};
    return scan_pages(view, scan, SQL_CATALOG_PREFIX_BYTES, take, arena, out, error);
}

/* Schema and name are the key. */
static enum status take_names(const struct txn_row *rows, size_t count, size_t prefix_len,
                              struct arena *arena, void *out, struct sql_error *error) {
    struct sql_catalog_names *names = out;
    for (size_t i = 0; i < count; i++) {
        struct buf schema = BUF_INIT;
        struct buf name = BUF_INIT;
        struct reader key = reader_of(slice_from(rows[i].key, prefix_len));
        get_ordered_bytes(&key, &schema);
        get_ordered_bytes(&key, &name);
        ARENA_GROW(arena, names->items, names->count);
        names->items[names->count++] =
            (struct sql_catalog_listed){.schema = arena_string(arena, buf_slice(&schema)),
                                        .name = arena_string(arena, buf_slice(&name)),
                                        .what = catalog_decode_name(rows[i].value)};
        buf_deinit(&schema);
        buf_deinit(&name);
    }
    return sql_arena_check(arena, error);
}

static enum status take_tables(const struct txn_row *rows, size_t count, size_t prefix_len,
                               struct arena *arena, void *out, struct sql_error *error) {
    struct sql_catalog_objects *tables = out;
    (void)prefix_len;
    for (size_t i = 0; i < count; i++) {
        struct sql_object *object;
        if (slice_has_prefix(rows[i].key, SQL_CATALOG_PREFIX(KEY_STATISTICS))) {
            struct sql_table *analyzed = ARENA_NEW(arena, struct sql_table);
            TRY(catalog_decode_statistics(rows[i].value, arena, analyzed, error));
            object = &analyzed->object;
        } else {
            TRY(sql_object_decode(rows[i].value, arena, &object, error));
        }
        ARENA_GROW(arena, tables->items, tables->count);
        tables->items[tables->count++] = object;
    }
    return sql_arena_check(arena, error);
}

enum status sql_catalog_list(struct sql_catalog_view *view, struct arena *arena,
                             struct sql_catalog_names *out, struct sql_error *error) {
    return sql_catalog_list_some(view, NULL, 0, arena, out, error);
}

/* The keys that continue with `rest` after the database, and after `schema` unless it is NULL. */
static struct txn_scan name_span(const struct sql_catalog_view *view, const char *schema,
                                 struct slice rest, struct arena *arena) {
    struct buf key = BUF_INIT;
    catalog_put_names_prefix(&key, view->database_id);
    if (schema != NULL) put_ordered_bytes(&key, slice_of_string(schema));
    buf_append_slice(&key, rest);
    struct txn_scan scan = {.start = arena_dup_slice(arena, buf_slice(&key))};
    buf_clear(&key);
    if (put_prefix_end(&key, scan.start)) scan.end = arena_dup_slice(arena, buf_slice(&key));
    buf_deinit(&key);
    return scan;
}

enum status sql_catalog_list_some(struct sql_catalog_view *view, const char *schema, uint64_t limit,
                                  struct arena *arena, struct sql_catalog_names *out,
                                  struct sql_error *error) {
    static const char *const parents[] = {"", NULL}; /* of temporary schemas, and their contents */
    size_t skipped = name_span(view, NULL, SLICE_EMPTY, arena).start.len;
    struct txn_scan rest = name_span(view, schema, SLICE_EMPTY, arena);
    rest.limit = limit;
    rest.flags = read_flags(view, KEY_NAME);
    *out = (struct sql_catalog_names){0};
    for (size_t i = 0; i < ARRAY_LEN(parents) && limit == 0 && !view->loose; i++) {
        struct txn_scan before = rest,
                        temporary = name_span(view, parents[i], TEMPORARY_PREFIX, arena);
        if (slice_compare(temporary.start, rest.start) < 0 ||
            slice_compare(temporary.end, rest.end) > 0)
            continue;
        before.end = temporary.start;
        temporary.flags = TXN_LOOSE;
        rest.start = temporary.end;
        TRY(scan_pages(view, before, skipped, take_names, arena, out, error));
        TRY(scan_pages(view, temporary, skipped, take_names, arena, out, error));
    }
    return scan_pages(view, rest, skipped, take_names, arena, out, error);
}

enum status sql_catalog_list_between(struct sql_catalog_view *view, const char *schema,
                                     const char *low, const char *high, uint64_t limit,
                                     struct arena *arena, struct sql_catalog_names *out,
                                     struct sql_error *error) {
    struct buf start = BUF_INIT, end = BUF_INIT;
    catalog_put_name_key(&start, view->database_id, schema, low);
    catalog_put_name_key(&end, view->database_id, schema, high);
    buf_append_byte(&end, 0);
    struct txn_scan scan = {.start = buf_slice(&start),
                            .end = buf_slice(&end),
                            .limit = limit,
                            .flags = view->loose || is_temporary(schema, low) ? TXN_LOOSE : 0};
    size_t skipped = name_span(view, NULL, SLICE_EMPTY, arena).start.len;
    enum status status = scan_pages(view, scan, skipped, take_names, arena, out, error);
    buf_deinit(&start);
    buf_deinit(&end);
    return status;
}

enum status sql_catalog_look_up(struct sql_catalog_view *view, const char *schema, const char *name,
                                struct sql_catalog_name *out, struct sql_error *error) {
    struct buf key = BUF_INIT, value = BUF_INIT;
    struct error lower;
    catalog_put_name_key(&key, view->database_id, schema, name);
    unsigned flags = view->loose || is_temporary(schema, name) ? TXN_LOOSE : 0;
    enum status status = txn_get(view->txn, buf_slice(&key), flags, &value, &lower);
    if (status == STATUS_OK)
        *out = catalog_decode_name(buf_slice(&value));
    else if (status != STATUS_NOT_FOUND)
        sql_error_from(error, &lower);
    buf_deinit(&key);
    buf_deinit(&value);
    return status;
}

static int compare_keys(const void *a, const void *b) {
    return slice_compare(*(const struct slice *)a, *(const struct slice *)b);
}

static const struct slice *sorted_keys(uint64_t kind, struct sql_catalog_ids ids,
                                       struct arena *arena) {
    struct slice *keys = ARENA_ARRAY(arena, struct slice, ids.count + 1);
    for (size_t i = 0; i < ids.count; i++)
        keys[i] = arena_dup_slice(arena, SQL_CATALOG_KEY(kind, ids.items[i]));
    qsort(keys, ids.count, sizeof(*keys), compare_keys);
    return keys;
}

/* Appends the descriptors that exist, unless `out` is NULL. */
static enum status read_many(struct sql_catalog_view *view, uint64_t kind,
                             struct sql_catalog_ids ids, struct arena *arena,
                             struct sql_catalog_objects *out, struct sql_error *error) {
    enum { BATCH = 128 };
    const struct slice *keys = sorted_keys(kind, ids, arena);
    enum status status = STATUS_OK;
    for (size_t first = 0; first < ids.count && status == STATUS_OK; first += BATCH) {
        size_t count = ids.count - first < BATCH ? ids.count - first : BATCH;
        struct arena scratch = {0};
        struct txn_value *values = ARENA_ARRAY(&scratch, struct txn_value, count);
        struct error lower;
        status = txn_get_many(view->txn, keys + first, count, read_flags(view, kind), &scratch,
                              values, &lower);
        if (status != STATUS_OK) sql_error_from(error, &lower);
        for (size_t i = 0; i < count && status == STATUS_OK; i++) {
            if (out && values[i].found)
                status = take_tables(&(struct txn_row){keys[first + i], values[i].value}, 1, 0,
                                     arena, out, error);
        }
        arena_deinit(&scratch);
    }
    return status;
}

enum status sql_catalog_read_analyzed(struct txn *txn, const struct sql_catalog_ids *only,
                                      struct arena *arena, struct sql_catalog_objects *out,
                                      struct sql_error *error) {
    struct sql_catalog_view view = {.txn = txn};
    *out = (struct sql_catalog_objects){0};
    if (only != NULL) return read_many(&view, KEY_STATISTICS, *only, arena, out, error);
    return for_each_page(&view, KEY_STATISTICS, take_tables, arena, out, error);
}

enum status sql_catalog_read_cluster(struct sql_catalog_view *view, struct arena *arena,
                                     struct sql_catalog_objects *out, struct sql_error *error) {
    *out = (struct sql_catalog_objects){0};
    return for_each_page(view, KEY_TABLE, take_tables, arena, out, error);
}

enum status sql_catalog_read_some(struct sql_catalog_view *view, struct sql_catalog_ids ids,
                                  struct arena *arena, struct sql_catalog_objects *out,
                                  struct sql_error *error) {
    struct sql_catalog_objects found = {0};
    TRY(read_many(view, KEY_TABLE, ids, arena, &found, error));
    for (size_t i = 0; i < found.count; i++) {
        if (found.items[i]->database_id != view->database_id) continue;
        if (!view->changed) catalog_forget_older(view->cache, found.items[i]);
        ARENA_GROW(arena, out->items, out->count);
        out->items[out->count++] = found.items[i];
    }
    return STATUS_OK;
}

/* Only its descriptor tells whether an object is temporary, so the others are read twice. */
enum status sql_catalog_read_listed(struct sql_catalog_view *view, struct sql_catalog_ids ids,
                                    struct arena *arena, struct sql_catalog_objects *out,
                                    struct sql_error *error) {
    if (view->loose) return sql_catalog_read_some(view, ids, arena, out, error);
    struct sql_catalog_ids permanent = {.items = ARENA_ARRAY(arena, uint64_t, ids.count + 1)};
    struct sql_catalog_view unvalidated = *view;
    size_t first = out->count;
    unvalidated.loose = true;
    TRY(sql_catalog_read_some(&unvalidated, ids, arena, out, error));
    for (size_t i = first; i < out->count; i++) {
        if (!is_temporary(out->items[i]->schema, out->items[i]->name))
            permanent.items[permanent.count++] = out->items[i]->id;
    }
    return read_many(view, KEY_TABLE, permanent, arena, NULL, error);
}

/* By way of the names, so that other databases cost nothing and cause no conflict. */
enum status sql_catalog_read_all(struct sql_catalog_view *view, struct arena *arena,
                                 struct sql_catalog_objects *out, struct sql_error *error) {
    return sql_catalog_read_schema(view, NULL, arena, out, error);
}

enum status sql_catalog_read_schema(struct sql_catalog_view *view, const char *schema,
                                    struct arena *arena, struct sql_catalog_objects *out,
                                    struct sql_error *error) {
    struct sql_catalog_names names;
    *out = (struct sql_catalog_objects){0};
    TRY(sql_catalog_list_some(view, schema, 0, arena, &names, error));
    struct sql_catalog_ids ids = {.items = ARENA_ARRAY(arena, uint64_t, names.count + 1)};
    bool is_mixed = false;
    for (size_t i = 0; i < names.count; i++) {
        is_mixed |= !schema && is_temporary(names.items[i].schema, names.items[i].name);
        if (names.items[i].what.index_id == 0)
            ids.items[ids.count++] = names.items[i].what.table_id;
    }
    TRY((is_mixed ? sql_catalog_read_listed : sql_catalog_read_some)(view, ids, arena, out, error));
    if (out->count == ids.count) return STATUS_OK;
    (void)sql_error_set(error, SQLSTATE_DATA_CORRUPTED, "a name in the catalog has no descriptor");
    return STATUS_CORRUPT;
}
