/* sql_system_enums.c - pg_enum, and the names of enum types. */
#include <stdlib.h>

#include "mem.h"
#include "sql_lexer.h"
#include "sql_routine.h"
#include "sql_system_internal.h"

static int compare_type(const void *key, const void *item) {
    enum sql_type left = *(const enum sql_type *)key;
    enum sql_type right = sql_object_type(*(const struct sql_object *const *)item)->type;
    return (left > right) - (left < right);
}

const struct sql_object *system_find_type(const struct sql_system *system, uint32_t oid) {
    enum sql_type type;
    if (system->type_count == 0 || !sql_type_by_oid(oid, &type)) return NULL;
    type = sql_type_enum(type);
    const struct sql_object *const *found = bsearch(&type, system->types, system->type_count,
                                                    sizeof(struct sql_object *), compare_type);
    return found ? *found : NULL;
}

bool system_is_enum_visible(const struct sql_system *system, const struct sql_enum *type) {
    enum sql_type built_in;
    if (sql_type_by_name(slice_of_string(type->name), &built_in)) return false;
    for (const char *const *at = system->context->catalog.path; *at; at++) {
        struct sql_enum_key key = {.schema = *at, .name = type->name};
        if (strcmp(*at, type->schema) == 0) return true;
        for (size_t i = 0; i < system->type_count; i++) {
            if (sql_enum_search(sql_object_type(system->types[i]), 1, key)) return false;
        }
    }
    return false;
}

bool system_is_row_type_visible(const struct sql_system *system,
                                const struct system_relation *relation) {
    enum sql_type built_in;
    return !sql_type_by_name(slice_of_string(relation->name), &built_in) &&
           system_is_visible(system, relation->table->object.schema, relation->name);
}

const char *system_type_name(struct sql_system *system, uint32_t oid) {
    enum sql_type type;
    if (oid == SQL_VOID_OID) return "void";
    if (oid == SQL_TRIGGER_OID) return "trigger";
    if (oid == SQL_RECORD_OID) return "record";
    if (sql_type_is_pseudo(sql_routine_type(oid)))
        return sql_type_info(sql_routine_type(oid))->name;
    const struct system_relation *relation = system_find_row_type(system, oid);
    if (relation) {
        bool visible = system_is_row_type_visible(system, relation);
        const char *name = sql_quote_qualified(
            &system->arena, visible ? NULL : relation->table->object.schema, relation->name);
        return oid == system_row_type(relation) ? name : arena_printf(&system->arena, "%s[]", name);
    }
    if (!sql_type_by_oid(oid, &type)) return NULL;
    if (!sql_type_enum(type)) return sql_type_info(type)->format_name;
    const struct sql_object *found = system_find_type(system, oid);
    if (!found) return NULL;
    const char *schema =
        system_is_enum_visible(system, sql_object_type(found)) ? NULL : found->schema;
    const char *name = sql_quote_qualified(&system->arena, schema, found->name);
    return sql_type_is_enum(type) ? name : arena_printf(&system->arena, "%s[]", name);
}

/* Values do not refer to these OIDs, so the labels of each type are simply numbered. */
static void list_labels(struct system_rows *rows) {
    for (size_t t = 0; t < rows->system->type_count; t++) {
        const struct sql_enum *type = sql_object_type(rows->system->types[t]);
        for (uint32_t i = 0; i < type->count; i++)
            ROW(rows, number((uint32_t)(sql_table_id(type->type) * SQL_ENUM_LABELS_MAX + i)),
                number(sql_type_oid(type->type)), sql_datum_float(i + 1),
                sql_datum_text(SQL_NAME, sql_enum_label(type->values[i])));
    }
}

static const struct system_table tables[] = {
    {3501, "pg_enum", "oid oid, enumtypid, enumsortorder float4, enumlabel name", list_labels},
};

const struct system_schema system_enums = {"pg_catalog", tables, ARRAY_LEN(tables)};
