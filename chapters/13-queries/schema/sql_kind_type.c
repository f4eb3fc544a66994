/* sql_kind_type.c - enum types (sql_enum.h) and domains (sql_domain.h) as catalog objects. */
#include "sql_parts.h"

static bool take_enum(struct arena *arena, struct sql_table *object) {
    (void)arena;
    if (object->copies.enum_count != 1) return false;
    object->type = &object->copies.enums[--object->copies.enum_count];
    return true;
}

/* The definition leads back to the descriptor, which the caller may move. */
static bool take_domain(struct arena *arena, struct sql_table *object) {
    if (object->copies.enum_count == 0) return false;
    object->type = object->copies.enums++;
    object->copies.enum_count--;
    SQL_EDIT(struct sql_enum, *object->type)->domain = arena_dup(arena, object, sizeof(*object));
    return true;
}

static void rename_type(struct arena *arena, struct sql_table *copy) {
    struct sql_enum *type = arena_dup(arena, copy->type, sizeof(*type));
    type->schema = copy->schema;
    type->name = copy->name;
    copy->type = type;
}

static void add_copy(struct arena *arena, const struct sql_enum *type, struct sql_copies *into) {
    if (sql_copies_find_type(into, (struct sql_enum_key){.type = type->type})) return;
    struct sql_enum *enums = (struct sql_enum *)(uintptr_t)into->enums;
    into->enums = ARENA_GROW(arena, enums, into->enum_count);
    enums[into->enum_count++] = *type;
}

/* A domain brings the enum types that it uses. */
static void embed(struct arena *arena, const struct sql_table *object, struct sql_copies *into) {
    add_copy(arena, object->type, into);
    for (uint32_t i = 0; i < object->copies.enum_count; i++)
        add_copy(arena, &object->copies.enums[i], into);
}

static void put_definition(struct arena *arena, struct sql_table *stored) {
    struct sql_copies all = {0};
    embed(arena, stored, &all);
    SQL_EDIT(struct sql_enum, all.enums[0])->domain = NULL; /* it is this descriptor */
    stored->copies = all;
}

#define TYPE                                                                                       \
    .name = "type", .class_oid = 1247, .undefined = "42704", .duplicate = "42710",                 \
    .put_definition = put_definition, .rename = rename_type, .embed = embed

const struct sql_kind sql_enum_kind = {TYPE, .rank = 3, .take_definition = take_enum};
const struct sql_kind sql_domain_kind = {TYPE, .rank = 2, .take_definition = take_domain};
