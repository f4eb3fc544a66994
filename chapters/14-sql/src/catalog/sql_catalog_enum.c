/* sql_catalog_enum.c - see sql_catalog_enum.h. */
#include "sql_catalog_enum.h"

static enum status find_qualified(struct sql_catalog_view *view, struct sql_enum_key key,
                                  const struct sql_enum **out, struct sql_error *error) {
    struct sql_catalog_pins *pins = view->pins;
    const struct sql_object *object;
    for (size_t i = pins && (key.schema || !key.name) ? pins->count : 0; i > 0; i--) {
        object = sql_catalog_pinned_at(pins, i - 1);
        const struct sql_enum *type = sql_object_type(object);
        *out = type ? sql_enum_search(type, 1, key) : NULL;
        if (!*out) *out = sql_copies_find_type(&object->copies, key);
        if (*out) return STATUS_OK;
    }
    if (!pins) view->pins = &view->used;
    struct sql_error why = {0};
    enum status status =
        key.name ? sql_catalog_view_find(view, key.schema, key.name, &object, &why)
                 : sql_catalog_view_find_object(view, sql_table_id(key.type), &object, &why);
    view->pins = pins;
    TRY(sql_catalog_skip_wrong_kind(status, &why, error));
    *out = sql_object_type(object);
    return *out && object->database_id == view->database_id ? STATUS_OK : STATUS_NOT_FOUND;
}

enum status sql_catalog_find_enum(struct sql_catalog_view *view, struct sql_enum_key key,
                                  const struct sql_enum **out, struct sql_error *error) {
    if (!key.name || key.schema || view->owner_path) return find_qualified(view, key, out, error);
    enum status status = STATUS_NOT_FOUND;
    for (size_t i = 0; view->path[i] && status == STATUS_NOT_FOUND; i++) {
        key.schema = view->path[i];
        status = find_qualified(view, key, out, error);
    }
    return status;
}
