/* sql_system_domains.c - the rows of information_schema.domains. */
#include "sql_system_internal.h"

/* The standard's description of a type and its modifier. */
struct modifiers {
    struct sql_datum characters, octets, precision, radix, scale, second_digits;
};

static struct modifiers modifiers_of(struct sql_typed typed) {
    enum { TEXT_BYTES_MAX = 1 << 30, CHARACTER_BYTES_MAX = 4 };
    const struct sql_datum null = sql_datum_null(SQL_INT8);
    const struct sql_type_info *info = sql_type_info(typed.type);
    struct modifiers out = {null, null, null, null, null, null};
    enum sql_type type = typed.type;
    int32_t precision, scale;
    if (type == SQL_TEXT || type == SQL_VARCHAR || type == SQL_BPCHAR) {
        int64_t limit = sql_varchar_limit(typed.typmod);
        if (limit >= 0) out.characters = number(limit);
        out.octets = number(limit >= 0 ? limit * CHARACTER_BYTES_MAX : TEXT_BYTES_MAX);
    } else if (sql_type_is_bits(type) && typed.typmod > 0) {
        out.characters = number(typed.typmod);
    } else if (type == SQL_INT2 || type == SQL_INT4 || type == SQL_INT8) {
        out.precision = number((int64_t)info->length_bytes * 8);
        out.radix = number(2);
        out.scale = number(0);
    } else if (type == SQL_FLOAT4 || type == SQL_FLOAT8) {
        out.precision = number(type == SQL_FLOAT4 ? 24 : 53);
        out.radix = number(2);
    } else if (type == SQL_NUMERIC) {
        out.radix = number(10);
        if (!sql_numeric_limits(typed.typmod, &precision, &scale)) return out;
        out.precision = number(precision);
        out.scale = number(scale);
    } else if (info->category == 'D' || info->category == 'T') {
        int32_t digits = type == SQL_DATE ? 0 : typed.typmod & SQL_PRECISION_ANY;
        out.second_digits = number(digits == SQL_PRECISION_ANY ? SQL_SECOND_DIGITS : digits);
    }
    return out;
}

static void add_domain(struct system_rows *rows, const struct sql_domain *domain) {
    const struct sql_table_column *value = &domain->value;
    const struct sql_type_info *base = sql_type_info(value->type.type);
    struct sql_enum_key key = {.type = sql_type_enum(value->type.type)};
    const struct sql_enum *labels = sql_copies_find_type(&domain->object.copies, key);
    const char *database = rows->system->context->database;
    const char *collation = sql_collation_name(value->collation);
    bool array = sql_type_is_array(value->type.type);
    struct modifiers modifiers = modifiers_of(value->type);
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
