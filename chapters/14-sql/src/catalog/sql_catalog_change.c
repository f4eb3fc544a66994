/* sql_catalog_change.c - creates, changes and drops descriptors and their names. */
#include "codec.h"
#include "feature_level.h"
#include "mem.h"
#include "row_codec.h"
#include "sql_catalog_codec.h"
#include "sql_catalog_internal.h"
#include "sql_catalog_shadow.h"
#include "sql_dependents.h"
#include "sql_placement.h"
#include "txn_bulk.h"
#include "txn_fence.h"
#include "txn_locks.h"
#include "txn_marker.h"
#include "txn_reserve_internal.h"

/* Raises *last to the value of a counter. */
static enum status read_counter(struct txn *txn, struct slice key, unsigned flags, uint64_t *last,
                                struct sql_error *error) {
    struct buf value = BUF_INIT;
    struct error lower;
    enum status status = txn_get(txn, key, flags, &value, &lower);
    struct reader reader = reader_of(buf_slice(&value));
    uint64_t stored = status == STATUS_OK ? get_u64le(&reader) : 0;
    if (stored > *last) *last = stored;
    buf_deinit(&value);
    return status == STATUS_OK || status == STATUS_NOT_FOUND ? STATUS_OK
                                                             : sql_error_from(error, &lower);
}

static enum status increment_counter(struct txn *txn, bool of_storage, uint64_t *id,
                                     struct sql_error *error) {
    struct slice key = of_storage ? SQL_CATALOG_LAST_STORAGE_KEY : SQL_CATALOG_LAST_ID_KEY;
    uint8_t value[sizeof(*id)];
    struct error lower;
    *id = of_storage ? SQL_STORAGE_ID_MIN : SQL_RESERVED_ID_MAX;
    TRY(read_counter(txn, key, TXN_FOR_UPDATE, id, error));
    if (of_storage && *id == SQL_STORAGE_ID_MIN) /* older releases let the other one go beyond it */
        TRY(read_counter(txn, SQL_CATALOG_LAST_ID_KEY, TXN_FOR_UPDATE, id, error));
    if (*id >= (of_storage ? SQL_STORAGE_ID_LIMIT - 1 : SQL_CATALOG_ID_MAX)) {
        (void)sql_error_set(error, SQLSTATE_PROGRAM_LIMIT_EXCEEDED,
                            "the cluster has used up its object IDs");
        sql_error_hint(error, "Move the data to a new cluster with pg_dump.");
        return STATUS_INVALID;
    }
    store_u64le(value, ++*id);
    enum status status = txn_put(txn, key, slice_of(value, sizeof(value)), &lower);
    return status == STATUS_OK ? STATUS_OK : sql_error_from(error, &lower);
}

static enum status write_row(struct sql_catalog_view *view, struct slice key,
                             const struct buf *value, struct sql_error *error) {
    struct error lower;
    view->changed = true;
    view->generation++;
    enum status status = value != NULL ? txn_put(view->txn, key, buf_slice(value), &lower)
                                       : txn_delete(view->txn, key, &lower);
    return status == STATUS_OK ? STATUS_OK : sql_error_from(error, &lower);
}

enum status sql_catalog_write_name(struct sql_catalog_view *view, const char *schema,
                                   const char *name, const struct sql_catalog_name *what,
                                   struct sql_error *error) {
    struct buf key = BUF_INIT;
    struct buf value = BUF_INIT;
    TRY(catalog_note_change(view, schema, name, error));
    catalog_evict_name(view, schema, name);
    catalog_put_name_key(&key, view->database_id, schema, name);
    if (what != NULL) {
        put_varint(&value, what->table_id);
        put_varint(&value, what->index_id);
        if (what->index_id == 0) sql_new_names_add(view, schema, name);
    }
    enum status status = write_row(view, buf_slice(&key), what != NULL ? &value : NULL, error);
    buf_deinit(&key);
    buf_deinit(&value);
    return status;
}

/* object NULL: deletes the row. */
static enum status write_by_id(struct sql_catalog_view *view, uint64_t kind, uint64_t id,
                               const struct sql_object *object, struct sql_error *error) {
    struct buf value = BUF_INIT;
    if (object) sql_object_encode(object, &value);
    enum status status = write_row(view, SQL_CATALOG_KEY(kind, id), object ? &value : NULL, error);
    buf_deinit(&value);
    return status;
}

static enum status mark_needed(struct txn *txn, uint64_t id, struct sql_error *error) {
    struct error lower;
    enum status status = txn_put_marker(txn, SQL_CATALOG_KEY(KEY_DEPENDENTS, id), &lower);
    return status == STATUS_OK ? STATUS_OK : sql_error_from(error, &lower);
}

static bool is_temporary(const char *schema) { return strncmp(schema, "pg_temp_", 8) == 0; }

/* A temporary schema at version 1 has no dependents outside it, so dropping its objects needs no
 * search of the catalog. A session of any node that adds such a dependent raises the version. */
static enum status share_schema(struct sql_catalog_view *view, struct arena *arena,
                                const char *name, struct sql_error *error) {
    struct sql_catalog_name found;
    const struct sql_object *schema;
    view->shares_temporary = true;
    enum status status = sql_catalog_read_name(view, "", name, &found, error);
    if (status != STATUS_OK) return status == STATUS_NOT_FOUND ? STATUS_OK : status;
    TRY(sql_catalog_read_object(view->txn, found.table_id, arena, &schema, error));
    return schema->version > 1 ? STATUS_OK : sql_catalog_amend_object(view, schema, error);
}

/* For sql_catalog_watch and sql_dependents.h. A foreign key needs neither: it changes its parent's
 * descriptor. */
static enum status mark_dependencies(struct sql_catalog_view *view, struct arena *arena,
                                     struct sql_object *object, struct sql_error *error) {
    struct sql_dependencies needed;
    struct sql_catalog_view unvalidated = {
        .txn = view->txn, .database_id = view->database_id, .changed = true, .loose = true};
    TRY(sql_catalog_link(view, arena, object, &needed, error));
    TRY(sql_dependents_store(view, object, needed, error));
    for (size_t i = 0; i < needed.count; i++) {
        uint64_t id = needed.items[i].referenced.id;
        struct sql_catalog_ids ids = {.items = &id, .count = 1};
        struct sql_catalog_objects found = {0};
        TRY(mark_needed(view->txn, id, error));
        TRY(sql_catalog_read_some(&unvalidated, ids, arena, &found, error));
        const char *schema = found.count > 0 ? found.items[0]->schema : "";
        if (is_temporary(schema) && strcmp(schema, object->schema) != 0)
            TRY(share_schema(view, arena, schema, error));
    }
    return STATUS_OK;
}

static enum status watch_id(struct txn *txn, uint64_t kind, uint64_t id, struct sql_error *error) {
    struct error lower;
    enum status status =
        txn_watch_span(txn, SQL_CATALOG_KEY(kind, id), SQL_CATALOG_KEY(kind, id + 1), &lower);
    return status == STATUS_OK ? STATUS_OK : sql_error_from(error, &lower);
}

bool sql_catalog_was_written(const struct sql_catalog_view *view, uint64_t id,
                             txn_savepoint_id since) {
    return txn_has_written_since(view->txn, SQL_CATALOG_KEY(KEY_TABLE, id), since);
}

enum status sql_catalog_watch(struct sql_catalog_view *view, uint64_t id, struct sql_error *error) {
    TRY(watch_id(view->txn, KEY_TABLE, id, error));
    return watch_id(view->txn, KEY_DEPENDENTS, id, error);
}

/* Rules are bound without the catalog when a descriptor is read. One that fails then would make the
 * table, and every listing of the catalog, unreadable. */
static enum status check_readable(const struct sql_object *object, struct arena *arena,
                                  struct sql_error *error) {
    struct buf bytes = BUF_INIT;
    sql_object_encode(object, &bytes);
    enum status status =
        sql_object_decode(buf_slice(&bytes), arena, &(struct sql_object *){0}, error);
    buf_deinit(&bytes);
    if (status != STATUS_OK && error && strcmp(error->sqlstate, SQLSTATE_UNDEFINED_OBJECT) == 0)
        sql_error_hint(error,
                       "In checks, indexes and generated columns, write out each argument of "
                       "an enum type, with a cast.");
    return status;
}

static enum status write_object(struct sql_catalog_view *view, const struct sql_object *object,
                                struct sql_error *error) {
    const struct sql_table *table = sql_object_relation(object);
    if (table && sql_placement_is_special(table)) TRY(sql_placement_write(view->txn, table, error));
    struct arena arena;
    arena_init(&arena, 0);
    struct sql_object *complete = sql_object_dup(&arena, object);
    enum status status = mark_dependencies(view, &arena, complete, error);
    if (status == STATUS_OK) status = check_readable(complete, &arena, error);
    if (status == STATUS_OK) status = write_by_id(view, KEY_TABLE, object->id, complete, error);
    arena_deinit(&arena);
    return status;
}

/* In a transaction of its own: what was written under an id may stay for a while if the one that
 * wanted it ends without a commit. */
static enum status draw_id(struct sql_catalog_view *view, bool of_storage, bool uses_reserve,
                           uint64_t *id, struct sql_error *error) {
    uint8_t prefix[TABLE_PREFIX_BYTES];
    struct txn *txn = txn_begin_beside(view->txn);
    view->changed = true;
    enum status status = increment_counter(txn, of_storage, id, error);
    if (status == STATUS_OK && *id == SQL_RESERVED_ID_MAX + 1)
        status = sql_dependents_start(view, txn, error);
    if (status == STATUS_OK && uses_reserve) status = txn_use_reserve(txn, NULL);
    if (status == STATUS_OK) status = sql_catalog_commit_beside(txn, error);
    txn_free(txn);
    TRY(status);
    txn_own(view->txn, catalog_table_prefix(&(struct sql_table){.object.id = *id}.object, prefix));
    if (!of_storage) view->newest_id = *id;
    return STATUS_OK;
}

enum status sql_catalog_new_id(struct sql_catalog_view *view, uint64_t *id,
                               struct sql_error *error) {
    return draw_id(view, false, false, id, error);
}

enum status sql_catalog_new_storage_id(struct sql_catalog_view *view, uint64_t *id,
                                       struct sql_error *error) {
    return draw_id(view, true, false, id, error);
}

enum status sql_catalog_commit_beside(struct txn *txn, struct sql_error *error) {
    struct error lower;
    enum status status = txn_commit(txn, &lower);
    if (status == STATUS_OK || status == STATUS_EXISTS) return status;
    if (status == STATUS_UNKNOWN_OUTCOME) return sql_error_from_status(error, STATUS_CONFLICT);
    return sql_error_from(error, &lower);
}

enum status sql_catalog_create_object(struct sql_catalog_view *view, struct sql_object *object,
                                      struct sql_error *error) {
    if (object->id == 0) TRY(sql_catalog_new_id(view, &object->id, error));
    object->version = 1;
    object->database_id = view->database_id;
    object->locale = view->locale;
    struct sql_catalog_name name = {.table_id = object->id};
    TRY(sql_catalog_write_name(view, object->schema, object->name, &name, error));
    if (sql_is_relation(object))
        TRY(sql_catalog_name_indexes(view, sql_object_table(object), error));
    return write_object(view, object, error);
}

void sql_catalog_raise_fence(struct sql_catalog_view *view, const struct sql_table *table,
                             hlc_timestamp spares_since) {
    view->changed = true;
    catalog_raise_fence(view, &table->object, spares_since);
}

static void raise_and_note_fence(struct sql_catalog_view *view, const struct sql_object *object,
                                 bool spares_writers) {
    struct sql_fenced_tables *fenced = &view->fenced;
    struct sql_fenced_table table = {object->id, sql_object_storage(object)};
    catalog_raise_fence(view, object, spares_writers ? TXN_SPARES_ALL : 0);
    if (!sql_has_rows(object) || is_temporary(object->schema)) return;
    view->has_spared |= spares_writers;
    if (spares_writers) return;
    for (size_t i = 0; i < fenced->count; i++)
        if (fenced->items[i].storage_id == table.storage_id) return;
    MEM_GROW(fenced->items, fenced->count, fenced->capacity);
    fenced->items[fenced->count++] = table;
}

enum status sql_catalog_change_object(struct sql_catalog_view *view,
                                      const struct sql_object *object, enum sql_writers writers,
                                      struct sql_error *error) {
    raise_and_note_fence(view, object,
                         writers == SQL_SPARE_WRITERS &&
                             feature_enabled(view->features, FEATURE_LEVEL_9));
    return sql_catalog_amend_object(view, object, error);
}

enum status sql_catalog_amend_object(struct sql_catalog_view *view, const struct sql_object *object,
                                     struct sql_error *error) {
    struct arena arena = {0};
    TRY(catalog_note_change(view, object->schema, object->name, error));
    struct sql_object *changed = sql_object_dup(&arena, object);
    changed->version++;
    enum status status = write_object(view, changed, error);
    arena_deinit(&arena);
    return status;
}

enum status sql_catalog_drop_storage(struct sql_catalog_view *view, const struct sql_object *object,
                                     struct sql_error *error) {
    raise_and_note_fence(view, object, false);
    return sql_catalog_note_dropped(view, (struct sql_catalog_name){sql_object_storage(object), 0},
                                    error);
}

enum status catalog_storage_is_empty(struct sql_catalog_view *view, const struct sql_table *table,
                                     bool *empty, struct sql_error *error) {
    struct buf start = BUF_INIT, end = BUF_INIT;
    struct error lower;
    row_key_prefix(&start, sql_table_storage(table), 0);
    row_key_prefix(&end, sql_table_storage(table), UINT32_MAX);
    struct txn_scan scan = {.start = buf_slice(&start), .end = buf_slice(&end)};
    enum status status = txn_require_empty(view->txn, scan, empty, &lower);
    *empty = status == STATUS_OK && *empty && !txn_has_written(view->txn, scan.start, scan.end);
    buf_deinit(&start);
    buf_deinit(&end);
    return status == STATUS_OK ? STATUS_OK : sql_error_from(error, &lower);
}

/* Replacing empty storage frees nothing, and could be repeated until the reserve is used up. */
static enum status draw_replacement_id(struct sql_catalog_view *view, const struct sql_table *table,
                                       uint64_t *id, struct sql_error *error) {
    bool empty;
    enum status status = sql_catalog_new_storage_id(view, id, error);
    if (status != STATUS_NO_SPACE) return status;
    TRY(catalog_storage_is_empty(view, table, &empty, error));
    if (empty) return status;
    sql_error_clear(error);
    return draw_id(view, true, true, id, error);
}

enum status sql_catalog_new_storage(struct sql_catalog_view *view, const struct sql_table *table,
                                    struct sql_error *error) {
    struct sql_table changed = *table;
    changed.object.version++;
    changed.rows = 0;
    if (table->rows > 0)
        TRY(sql_catalog_write_statistics(view->txn, table->object.id, NULL, error));
    TRY(draw_replacement_id(view, table, &changed.storage_id, error));
    TRY(sql_catalog_drop_storage(view, &table->object, error));
    return write_object(view, &changed.object, error);
}

enum status sql_catalog_drop_object(struct sql_catalog_view *view, const struct sql_object *object,
                                    struct sql_error *error) {
    const struct sql_table *table = sql_object_relation(object);
    TRY(write_by_id(view, KEY_TABLE, object->id, NULL, error));
    TRY(sql_dependents_drop(view, object, error));
    if (table && sql_placement_is_special(table))
        TRY(sql_placement_write(view->txn, &(struct sql_table){.object.id = object->id}, error));
    TRY(sql_catalog_write_name(view, object->schema, object->name, NULL, error));
    if (table) TRY(sql_catalog_unname_indexes(view, table, error));
    TRY(sql_catalog_write_statistics(view->txn, object->id, NULL, error));
    return sql_catalog_drop_storage(view, object, error);
}

enum status sql_catalog_write_statistics(struct txn *txn, uint64_t id,
                                         const struct sql_table *analyzed,
                                         struct sql_error *error) {
    return write_by_id(&(struct sql_catalog_view){.txn = txn}, KEY_STATISTICS, id,
                       analyzed ? &analyzed->object : NULL, error);
}

bool sql_index_is_new_unique(const struct sql_index *index) {
    return index->constraint && index->state == SQL_WRITE_ONLY;
}

/* New foreign keys are the last ones. */
bool sql_table_has_new_reference(const struct sql_table *table) {
    uint32_t count = table->foreign_key_count;
    return count > 0 && table->foreign_keys[count - 1].state == SQL_WRITE_ONLY;
}

enum status sql_alter_refuse_busy(const struct sql_table *table, struct sql_error *error) {
    bool busy = sql_table_has_new_reference(table);
    for (uint32_t i = 0; i < table->column_count; i++)
        busy |= table->columns[i].state == SQL_WRITE_ONLY || table->columns[i].becomes_not_null;
    for (uint32_t i = 0; i < table->check_count; i++)
        busy |= table->checks[i].state == SQL_WRITE_ONLY;
    for (uint32_t i = 0; i < table->index_count; i++)
        busy |= sql_index_is_new_unique(&table->indexes[i]) || table->indexes[i].replaces != 0;
    if (!busy) return STATUS_OK;
    (void)sql_error_set(error, SQLSTATE_SERIALIZATION_FAILURE, "table \"%s\" is being altered",
                        table->object.name);
    sql_error_hint(error, "Try again when SHOW JOBS says that the change has ended.");
    sql_error_set_cause(error, CAUSE_TABLE_BUSY, table->object.id);
    return STATUS_CONFLICT;
}
