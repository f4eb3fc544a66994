/* sql_kind_type.c - enum types (sql_enum.h) and domains (sql_domain.h) as catalog objects. */
#include "sql_parts.h"

static struct sql_enum_type *editable_enum(struct sql_object *object) {
    return SQL_EDIT(struct sql_enum_type, *sql_object_enum(object));
}

static struct sql_domain *editable_domain(struct sql_object *object) {
    return SQL_EDIT(struct sql_domain, *sql_object_domain(object));
}

static bool take_enum(const struct sql_table *stored, struct sql_object *object) {
    (void)stored;
    if (object->copies.enum_count != 1) return false;
    editable_enum(object)->type = &object->copies.enums[--object->copies.enum_count];
    return true;
}

static bool take_domain(const struct sql_table *stored, struct sql_object *object) {
    struct sql_domain *domain = editable_domain(object);
    if (object->copies.enum_count == 0 || stored->column_count != 1) return false;
    domain->type = object->copies.enums++;
    object->copies.enum_count--;
    SQL_EDIT(struct sql_enum, *domain->type)->domain = domain;
    domain->value = stored->columns[0];
    domain->checks = stored->checks;
    domain->check_count = stored->check_count;
    return true;
}

static void copy_domain(struct arena *arena, struct sql_object *copy) {
    struct sql_domain *domain = editable_domain(copy);
    SQL_COPY(arena, domain->checks, domain->check_count);
}

static const struct sql_enum *renamed(struct arena *arena, const struct sql_object *copy) {
    struct sql_enum *type = arena_dup(arena, sql_object_type(copy), sizeof(*type));
    type->schema = copy->schema;
    type->name = copy->name;
    return type;
}

static void rename_enum(struct arena *arena, struct sql_object *copy) {
    editable_enum(copy)->type = renamed(arena, copy);
}

static void rename_domain(struct arena *arena, struct sql_object *copy) {
    editable_domain(copy)->type = renamed(arena, copy);
}

static void add_copy(struct arena *arena, const struct sql_enum *type, struct sql_copies *into) {
    if (sql_copies_find_type(into, (struct sql_enum_key){.type = type->type})) return;
    struct sql_enum *enums = (struct sql_enum *)(uintptr_t)into->enums;
    into->enums = ARENA_GROW(arena, enums, into->enum_count);
    enums[into->enum_count++] = *type;
}

/* A domain brings the enum types that it uses. */
static void embed(struct arena *arena, const struct sql_object *object, struct sql_copies *into) {
    add_copy(arena, sql_object_type(object), into);
    for (uint32_t i = 0; i < object->copies.enum_count; i++)
        add_copy(arena, &object->copies.enums[i], into);
}

static void put_definition(struct arena *arena, const struct sql_object *object,
                           struct sql_copies *stored) {
    struct sql_copies all = {0};
    embed(arena, object, &all);
    SQL_EDIT(struct sql_enum, all.enums[0])->domain = NULL; /* it is this descriptor */
    *stored = all;
}

#define TYPE                                                                                       \
    .name = "type", .class_oid = 1247, .undefined = "42704", .duplicate = "42710",                 \
    .put_definition = put_definition, .embed = embed

const struct sql_kind sql_enum_kind = {TYPE, .rank = 3, .size_bytes = sizeof(struct sql_enum_type),
                                       .take_definition = take_enum, .rename = rename_enum};
const struct sql_kind sql_domain_kind = {TYPE,
                                         .rank = 2,
                                         .size_bytes = sizeof(struct sql_domain),
                                         .take_definition = take_domain,
                                         .copy = copy_domain,
                                         .rename = rename_domain};
