/* sql_system_domains.c - the rows of information_schema.domains. */
#include "sql_system_internal.h"
#include "sql_typmod.h"

static void add_domain(struct system_rows *rows, const struct sql_domain *domain) {
    const struct sql_table_column *value = &domain->value;
    const struct sql_type_info *base = sql_type_info(value->type.type);
    struct sql_enum_key key = {.type = sql_type_enum(value->type.type)};
    const struct sql_enum *labels = sql_copies_find_type(&domain->object.copies, key);
    const char *database = rows->system->context->database;
    struct sql_collation_name name = sql_collation_name(value->collation);
    const char *collation = value->collation ? arena_strdup(&rows->system->arena, name.text) : NULL;
    bool array = sql_type_is_array(value->type.type);
    struct sql_modifiers modifiers = sql_modifiers_of(value->type);
    ROW(rows, text(database), text(domain->object.schema), text(domain->object.name),
        text(array    ? "ARRAY"
             : labels ? "USER-DEFINED"
                      : base->format_name),
        modifiers.characters, modifiers.octets, text(collation ? database : NULL),
        text(collation ? "pg_catalog" : NULL), text(collation), modifiers.precision,
        modifiers.radix, modifiers.scale, modifiers.second_digits,
        text(system_default_text(rows, &domain->object, value)), text(database),
        text(labels ? labels->schema : "pg_catalog"),
        text(labels ? arena_printf(&rows->system->arena, "%s%s", array ? "_" : "", labels->name)
                    : base->name));
}

void system_list_domains(struct system_rows *rows) {
    for (size_t i = 0; i < rows->system->type_count; i++)
        if (rows->system->types[i]->kind == AST_DOMAIN)
            add_domain(rows, sql_object_domain(rows->system->types[i]));
}
