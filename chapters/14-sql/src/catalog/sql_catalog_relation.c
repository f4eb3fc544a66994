/* sql_catalog_relation.c - reads descriptors for callers that need a relation. */
#include "sql_catalog_codec.h"
#include "sql_catalog_internal.h"

enum status sql_catalog_read_kind(const struct sql_catalog_view *view, struct sql_catalog_name what,
                                  enum ast_relation_kind *out, struct sql_error *error) {
    *out = AST_INDEX;
    if (what.index_id != 0) return STATUS_OK;
    struct sql_catalog_view unvalidated = *view;
    struct sql_catalog_objects found = {0};
    struct arena arena = {0};
    unvalidated.loose = true;
    enum status status = sql_catalog_read_some(
        &unvalidated, (struct sql_catalog_ids){&what.table_id, 1}, &arena, &found, error);
    if (found.count > 0) *out = found.items[0]->kind;
    arena_deinit(&arena);
    return status == STATUS_OK && found.count == 0 ? STATUS_NOT_FOUND : status;
}

enum status sql_catalog_check_schema(struct sql_catalog_view *view, const char *schema,
                                     struct sql_error *error) {
    if (!schema || strncmp(schema, "pg_", 3) == 0 || strcmp(schema, "public") == 0 ||
        strcmp(schema, "information_schema") == 0)
        return STATUS_OK;
    enum status status =
        sql_catalog_read_name(view, "", schema, &(struct sql_catalog_name){0}, error);
    if (status != STATUS_NOT_FOUND) return status;
    return sql_error_set(error, "3F000", "schema \"%s\" does not exist", schema);
}

enum status sql_catalog_read_relation(struct sql_catalog_view *view,
                                      const struct ast_relation *name, bool missing_ok,
                                      const struct sql_table **out, struct sql_error *error) {
    const struct sql_object *object;
    enum status status = sql_catalog_view_read(view, name->schema, name->name, &object, error);
    if (status != STATUS_NOT_FOUND) TRY(status);
    *out = status == STATUS_OK ? sql_object_relation(object) : NULL;
    if (*out) return STATUS_OK;
    if (missing_ok) return STATUS_NOT_FOUND;
    TRY(sql_catalog_check_schema(view, name->schema, error));
    return sql_error_set(error, SQLSTATE_UNDEFINED_TABLE, "relation \"%s\" does not exist",
                         name->name);
}

enum status sql_catalog_read_index(struct sql_catalog_view *view, const char *schema,
                                   const char *name, struct sql_catalog_name *out,
                                   struct sql_error *error) {
    enum ast_relation_kind kind;
    TRY(sql_catalog_read_name(view, schema, name, out, error));
    TRY(sql_catalog_read_kind(view, *out, &kind, error));
    if (kind == AST_INDEX) return STATUS_OK;
    if (!sql_kind_is_found_as(kind, AST_INDEX)) return STATUS_NOT_FOUND;
    return sql_error_set(error, SQLSTATE_WRONG_OBJECT_TYPE, "\"%s\" is not an index", name);
}

enum status sql_catalog_skip_wrong_kind(enum status status, const struct sql_error *why,
                                        struct sql_error *error) {
    if (status == STATUS_OK || status == STATUS_NOT_FOUND) return status;
    if (strcmp(why->sqlstate, SQLSTATE_WRONG_OBJECT_TYPE) == 0) return STATUS_NOT_FOUND;
    if (error) *error = *why;
    return status;
}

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
