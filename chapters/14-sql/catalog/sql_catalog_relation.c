/* sql_catalog_relation.c - reads descriptors for callers that need a relation. */
#include "sql_catalog_codec.h"
#include "sql_catalog_internal.h"

enum status sql_catalog_view_find_id(struct sql_catalog_view *view, uint64_t id,
                                     const struct sql_table **out, struct sql_error *error) {
    const struct sql_object *object;
    TRY(sql_catalog_view_find_object(view, id, &object, error));
    *out = sql_object_relation(object);
    return *out ? STATUS_OK : STATUS_NOT_FOUND;
}

enum status sql_catalog_view_read_id(struct sql_catalog_view *view, uint64_t id,
                                     const struct sql_table **out, struct sql_error *error) {
    const struct sql_object *object;
    TRY(sql_catalog_view_read_object(view, id, &object, error));
    *out = sql_object_relation(object);
    return *out ? STATUS_OK : STATUS_NOT_FOUND;
}

enum status sql_catalog_read_uncached(struct txn *txn, uint64_t id, struct arena *arena,
                                      struct sql_table *out, struct sql_error *error) {
    const struct sql_object *object;
    TRY(sql_catalog_read_object(txn, id, arena, &object, error));
    if (!sql_is_relation(object)) return STATUS_NOT_FOUND;
    *out = *sql_object_table(object);
    return STATUS_OK;
}

/* Its expressions need not bind: release 0.5 omitted the types and functions of a new index. */
enum status catalog_decode_statistics(struct slice bytes, struct arena *arena,
                                      struct sql_table *out, struct sql_error *error) {
    enum status status = sql_table_decode(bytes, arena, out, error);
    if (status != STATUS_INVALID && status != STATUS_UNSUPPORTED) return status;
    sql_error_clear(error);
    return STATUS_OK;
}
