/* sql_dependents.c - see sql_dependents.h. */
#include "sql_dependents.h"

#include <stdlib.h>

#include "feature_level.h"
#include "mem.h"
#include "sql_catalog_codec.h"
#include "sql_catalog_internal.h"
#include "sql_globals.h"
#include "txn_history.h"
#include "txn_marker.h"
#include "txn_rows.h"

/* The value of the state row. The numbers are stored. */
enum index_state {
    INDEX_ABSENT = 0,
    INDEX_BUILDING = 1,
    INDEX_BUILT = 2,   /* complete in every snapshot that has this value */
    INDEX_ORIGINAL = 3 /* complete in all snapshots, even earlier ones */
};

enum { PAIR_KEY_BYTES = SQL_CATALOG_KEY_BYTES + sizeof(uint64_t) };
enum { IDS_PER_SCAN = 256, OBJECTS_PER_COMMIT = 1000 };
enum { LEVELS_MAX = 32 }; /* of dependents; beyond it, one listing takes fewer round trips */

void sql_dependents_set_features(struct sql_catalog_cache *cache,
                                 const struct feature_gate *features) {
    cache->features = features;
}

static bool is_enabled(const struct sql_catalog_view *view) {
    return view->cache && feature_enabled(view->cache->features, FEATURE_LEVEL_10);
}

static enum status lower_error(struct sql_error *error, enum status status,
                               const struct error *lower) {
    return status == STATUS_OK ? status : sql_error_from(error, lower);
}

/* Leaves `value` empty if there is no such row. */
static enum status read_row(struct txn *txn, struct slice key, unsigned flags, struct arena *arena,
                            struct slice *value, struct sql_error *error) {
    struct txn_value found = {0};
    struct error lower;
    enum status status = txn_get_many(txn, &key, 1, flags, arena, &found, &lower);
    *value = found.found ? found.value : SLICE_EMPTY;
    return lower_error(error, status, &lower);
}

static enum status read_state(struct txn *txn, unsigned flags, enum index_state *out,
                              struct sql_error *error) {
    struct arena arena = {0};
    struct slice value;
    enum status status = read_row(txn, SQL_DEPENDENTS_STATE_KEY, flags, &arena, &value, error);
    *out = value.len > 0 ? (enum index_state)value.data[0] : INDEX_ABSENT;
    arena_deinit(&arena);
    return status;
}

static enum status write_state(struct txn *txn, enum index_state state, struct sql_error *error) {
    uint8_t value = (uint8_t)state;
    struct error lower;
    return lower_error(error, txn_put(txn, SQL_DEPENDENTS_STATE_KEY, slice_of(&value, 1), &lower),
                       &lower);
}

/* ---- writing --------------------------------------------------------------------------------- */

static enum status write_pair(struct txn *txn, uint64_t needed, uint64_t dependent, bool holds,
                              struct sql_error *error) {
    uint8_t bytes[PAIR_KEY_BYTES];
    struct slice key = slice_of(bytes, sizeof(bytes));
    struct error lower;
    if (needed == 0 || needed >= SQL_SYSTEM_TABLES) return STATUS_OK;
    (void)sql_catalog_key(bytes, KEY_NEEDED_BY, needed);
    store_u64be(bytes + SQL_CATALOG_KEY_BYTES, dependent);
    return lower_error(error, txn_set_derived(txn, key, holds, &lower), &lower);
}

static enum status write_listed_pairs(struct txn *txn, const struct sql_object *object,
                                      struct sql_dependencies needed, bool holds,
                                      struct sql_error *error) {
    for (size_t i = 0; i < needed.count; i++)
        TRY(write_pair(txn, needed.items[i].referenced.id, object->id, holds, error));
    if (!sql_object_type(object)) return STATUS_OK;
    return write_pair(txn, sql_dependents_types_id(object->database_id), object->id, holds, error);
}

static enum status write_pairs(struct txn *txn, const struct sql_object *object, bool holds,
                               struct sql_error *error) {
    struct arena arena = {0};
    struct sql_dependencies needed = {0};
    enum status status = sql_object_needs(&arena, object, &needed, error);
    if (status == STATUS_OK) status = write_listed_pairs(txn, object, needed, holds, error);
    arena_deinit(&arena);
    return status;
}

static enum status must_maintain(const struct sql_catalog_view *view, bool *out,
                                 struct sql_error *error) {
    enum index_state state = INDEX_BUILDING;
    if (!is_enabled(view)) TRY(read_state(view->txn, TXN_KEEP, &state, error));
    *out = state != INDEX_ABSENT;
    return STATUS_OK;
}

static enum status delete_stored_pairs(struct txn *txn, uint64_t id, struct sql_error *error) {
    struct arena arena = {0};
    struct slice bytes;
    struct sql_object *stored = NULL;
    enum status status =
        read_row(txn, SQL_CATALOG_KEY(KEY_TABLE, id), TXN_LOOSE, &arena, &bytes, error);
    if (status == STATUS_OK && bytes.len > 0)
        status = sql_object_decode(bytes, &arena, &stored, error);
    if (status == STATUS_OK && stored) status = write_pairs(txn, stored, false, error);
    arena_deinit(&arena);
    return status;
}

enum status sql_dependents_start(const struct sql_catalog_view *view, struct txn *txn,
                                 struct sql_error *error) {
    return is_enabled(view) ? write_state(txn, INDEX_ORIGINAL, error) : STATUS_OK;
}

/* It writes all pairs, not only new ones, so that each version of a descriptor has its own. */
enum status sql_dependents_store(const struct sql_catalog_view *view,
                                 const struct sql_object *object, struct sql_dependencies needed,
                                 struct sql_error *error) {
    bool maintains;
    TRY(must_maintain(view, &maintains, error));
    if (!maintains) return STATUS_OK;
    if (object->version > 1) TRY(delete_stored_pairs(view->txn, object->id, error));
    return write_listed_pairs(view->txn, object, needed, true, error);
}

/* A pair that stays behind does no harm, so the state row is not needed. */
enum status sql_dependents_drop(const struct sql_catalog_view *view,
                                const struct sql_object *object, struct sql_error *error) {
    return is_enabled(view) ? write_pairs(view->txn, object, false, error) : STATUS_OK;
}

/* ---- building -------------------------------------------------------------------------------- */

/* A restore needs a cluster that has given out no ID, and stores descriptors without their pairs.
 * So the index is begun only where none can come later. NOT_FOUND otherwise. */
static enum status begin_build(struct txn *txn, struct arena *arena, enum index_state *state,
                               struct sql_error *error) {
    struct slice last_id, version;
    TRY(read_state(txn, 0, state, error));
    if (*state != INDEX_ABSENT) return STATUS_OK;
    TRY(read_row(txn, SQL_CATALOG_LAST_ID_KEY, TXN_LOOSE, arena, &last_id, error));
    TRY(read_row(txn, SQL_CATALOG_KEY(KEY_VERSION, 0), TXN_LOOSE, arena, &version, error));
    struct reader reader = reader_of(version);
    if (last_id.len == 0 || (version.len > 0 && get_ordered_u64(&reader) == SQL_GLOBALS_RESTORING))
        return STATUS_NOT_FOUND;
    *state = INDEX_BUILDING;
    TRY(write_state(txn, *state, error));
    return sql_catalog_commit_beside(txn, error);
}

/* The last commit marks the index as complete. */
static enum status add_pairs(struct txn *txn, struct sql_catalog_objects all, size_t first,
                             struct sql_error *error) {
    for (size_t i = first; i < all.count && i < first + OBJECTS_PER_COMMIT; i++)
        TRY(write_pairs(txn, all.items[i], true, error));
    if (first + OBJECTS_PER_COMMIT > all.count) TRY(write_state(txn, INDEX_BUILT, error));
    return sql_catalog_commit_beside(txn, error);
}

/* Several statements may build at once. No step conflicts with a schema change. */
static enum status build(const struct txn *beside, struct arena *arena, enum index_state *state,
                         struct sql_error *error) {
    struct sql_catalog_view view = {.txn = txn_begin_beside(beside), .loose = true};
    struct sql_catalog_objects all;
    enum status status = begin_build(view.txn, arena, state, error);
    txn_free(view.txn);
    if (status != STATUS_OK || *state != INDEX_BUILDING) return status;
    view.txn = txn_begin_beside(beside);
    status = sql_catalog_read_cluster(&view, arena, &all, error);
    txn_free(view.txn);
    for (size_t first = 0; status == STATUS_OK && first <= all.count; first += OBJECTS_PER_COMMIT) {
        struct txn *txn = txn_begin_beside(beside);
        status = add_pairs(txn, all, first, error);
        txn_free(txn);
    }
    return status;
}

/* NOT_FOUND unless the snapshot has a complete index. A build that fails is left to the next
 * statement. */
static enum status require_index(const struct sql_catalog_view *view, struct budget *memory,
                                 struct sql_error *error) {
    enum index_state state;
    struct sql_error ignored = {0};
    struct arena arena;
    TRY(read_state(view->txn, TXN_LOOSE, &state, error));
    if (state == INDEX_BUILT || state == INDEX_ORIGINAL) return STATUS_OK;
    if (!is_enabled(view) || txn_is_historical(view->txn)) return STATUS_NOT_FOUND;
    arena_init_from(&arena, memory);
    enum status status = build(view->txn, &arena, &state, &ignored);
    arena_deinit(&arena);
    return status == STATUS_OK && state == INDEX_ORIGINAL ? STATUS_OK : STATUS_NOT_FOUND;
}

/* ---- reading --------------------------------------------------------------------------------- */

static void add_id(struct arena *arena, struct sql_catalog_ids *ids, uint64_t id) {
    ARENA_GROW(arena, ids->items, ids->count);
    ids->items[ids->count++] = id;
}

static int compare_ids(const void *a, const void *b) {
    uint64_t left = *(const uint64_t *)a, right = *(const uint64_t *)b;
    return (left > right) - (left < right);
}

/* Those of `ids` that the sorted list `known` does not have: sorted, and each once. */
static struct sql_catalog_ids new_ids(struct arena *arena, struct sql_catalog_ids ids,
                                      struct sql_catalog_ids known) {
    struct sql_catalog_ids out = {0};
    if (ids.count == 0) return out;
    uint64_t *sorted = arena_dup(arena, ids.items, ids.count * sizeof(*sorted));
    qsort(sorted, ids.count, sizeof(*sorted), compare_ids);
    for (size_t i = 0, k = 0; i < ids.count; i++) {
        while (k < known.count && known.items[k] < sorted[i])
            k++;
        bool is_known = k < known.count && known.items[k] == sorted[i];
        if (sorted[i] != 0 && !is_known && (i == 0 || sorted[i - 1] != sorted[i]))
            add_id(arena, &out, sorted[i]);
    }
    return out;
}

/* `ids` are sorted and distinct. A span begins behind its prefix, so no gap is empty. */
static enum status scan_pairs(const struct sql_catalog_view *view, const uint64_t *ids,
                              size_t count, struct arena *arena, struct sql_catalog_ids *out,
                              struct sql_error *error) {
    struct slice *bounds = ARENA_ARRAY(arena, struct slice, 2 * count);
    struct error lower;
    for (size_t i = 0; i < count; i++) {
        uint8_t *start = arena_zalloc(arena, PAIR_KEY_BYTES);
        (void)sql_catalog_key(start, KEY_NEEDED_BY, ids[i]);
        bounds[2 * i] = slice_of(start, PAIR_KEY_BYTES);
        bounds[2 * i + 1] = arena_dup_slice(arena, SQL_CATALOG_KEY(KEY_NEEDED_BY, ids[i] + 1));
    }
    struct txn_scan scan = {.start = bounds[0],
                            .end = bounds[2 * count - 1],
                            .flags = view->loose ? TXN_LOOSE : 0,
                            .gaps = bounds + 1,
                            .gap_count = count - 1};
    struct txn_rows rows = txn_rows_open(view->txn, scan);
    while (txn_rows_next(&rows, &lower))
        if (rows.row->key.len == PAIR_KEY_BYTES)
            add_id(arena, out, load_u64be(rows.row->key.data + SQL_CATALOG_KEY_BYTES));
    TRY(lower_error(error, txn_rows_close(&rows), &lower));
    return sql_arena_check(arena, error);
}

static enum status list_level(const struct sql_catalog_view *view, struct sql_catalog_ids sorted,
                              struct arena *arena, struct sql_catalog_ids *out,
                              struct sql_error *error) {
    for (size_t first = 0; first < sorted.count; first += IDS_PER_SCAN) {
        size_t count = sorted.count - first < IDS_PER_SCAN ? sorted.count - first : IDS_PER_SCAN;
        TRY(scan_pairs(view, sorted.items + first, count, arena, out, error));
    }
    return STATUS_OK;
}

enum status sql_dependents_list(const struct sql_catalog_view *view, struct sql_catalog_ids ids,
                                struct arena *arena, struct sql_catalog_ids *out,
                                struct sql_error *error) {
    TRY(require_index(view, arena->budget, error));
    return list_level(view, new_ids(arena, ids, (struct sql_catalog_ids){0}), arena, out, error);
}

/* A search, level by level. */
struct search {
    struct sql_catalog_view *view;
    struct arena *arena;
    struct sql_catalog_ids known; /* sorted */
    struct sql_catalog_objects objects;
    struct sql_error *error;
};

/* Reads the descriptors that are not known yet, and leaves only their IDs in *ids. */
static enum status visit(struct search *search, struct sql_catalog_ids *ids) {
    *ids = new_ids(search->arena, *ids, search->known);
    if (ids->count == 0) return STATUS_OK;
    for (size_t i = 0; i < ids->count; i++)
        add_id(search->arena, &search->known, ids->items[i]);
    qsort(search->known.items, search->known.count, sizeof(uint64_t), compare_ids);
    return sql_catalog_read_some(search->view, *ids, search->arena, &search->objects,
                                 search->error);
}

static enum status add_contents(struct search *search, const char *schema,
                                struct sql_catalog_ids *out) {
    struct sql_catalog_names names;
    TRY(sql_catalog_list_some(search->view, schema, 0, search->arena, &names, search->error));
    for (size_t i = 0; i < names.count; i++)
        add_id(search->arena, out, names.items[i].what.table_id);
    return STATUS_OK;
}

/* Foreign keys and owners lead no further: a child or an owner loses nothing that others need. */
static enum status visit_neighbours(struct search *search) {
    struct sql_catalog_ids ids = {0};
    for (size_t i = 0; i < search->objects.count; i++) {
        const struct sql_table *table = sql_object_relation(search->objects.items[i]);
        for (uint32_t r = 0; table && r < table->referrer_count; r++)
            add_id(search->arena, &ids, table->referrers[r]);
        if (table) add_id(search->arena, &ids, table->owner_id);
    }
    return visit(search, &ids);
}

/* NOT_FOUND if there are too many levels. No schema depends on anything. */
static enum status visit_all(struct search *search, struct sql_catalog_ids level) {
    struct sql_catalog_ids next = {0};
    TRY(visit(search, &level));
    for (size_t i = 0; i < search->objects.count; i++)
        if (search->objects.items[i]->kind == AST_SCHEMA)
            TRY(add_contents(search, search->objects.items[i]->name, &next));
    for (size_t i = 0; i < level.count; i++)
        if (level.items[i] == SQL_PUBLIC_SCHEMA_ID) TRY(add_contents(search, "public", &next));
    for (int depth = 0; level.count > 0; depth++) {
        if (depth == LEVELS_MAX) return STATUS_NOT_FOUND;
        TRY(list_level(search->view, level, search->arena, &next, search->error));
        TRY(visit(search, &next));
        level = next;
        next = (struct sql_catalog_ids){0};
    }
    return visit_neighbours(search);
}

static enum status visit_direct(struct search *search, struct sql_catalog_ids ids) {
    struct sql_catalog_ids sorted = new_ids(search->arena, ids, search->known), all = {0};
    for (size_t i = 0; i < sorted.count; i++)
        add_id(search->arena, &all, sorted.items[i]);
    TRY(list_level(search->view, sorted, search->arena, &all, search->error));
    return visit(search, &all);
}

static int compare_objects(const void *a, const void *b) {
    return compare_ids(&(*(const struct sql_object *const *)a)->id,
                       &(*(const struct sql_object *const *)b)->id);
}

enum status sql_dependents_read(struct sql_catalog_view *view, struct sql_catalog_ids ids,
                                enum sql_reach reach, struct arena *arena,
                                struct sql_catalog_objects *out, struct sql_error *error) {
    struct search search = {.view = view, .arena = arena, .error = error};
    enum status status = require_index(view, arena->budget, error);
    if (status == STATUS_OK)
        status = (reach == SQL_REACH_ALL ? visit_all : visit_direct)(&search, ids);
    if (status == STATUS_NOT_FOUND) return sql_catalog_read_all(view, arena, out, error);
    *out = search.objects;
    if (out->count > 1) qsort(out->items, out->count, sizeof(struct sql_object *), compare_objects);
    return status;
}
