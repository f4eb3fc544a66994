/* sql_kinds.c - relations and schemas as catalog objects. */
#include "sql_kinds.h"

#include "sql_parts.h"

static void copy_relation(struct arena *arena, struct sql_object *copy) {
    struct sql_table *table = SQL_EDIT(struct sql_table, *sql_object_table(copy));
    *table = *sql_table_copy(arena, table);
}

#define RELATION(noun, letter)                                                                     \
    .name = noun, .class_oid = 1259, .undefined = "42P01", .duplicate = "42P07",                   \
    .relkind = letter, .size_bytes = sizeof(struct sql_table), .copy = copy_relation

const struct sql_kind sql_table_kind = {RELATION("table", "r"), .has_rows = true,
                                        .has_row_type = true, .is_lockable = true};
const struct sql_kind sql_materialized_view_kind = {RELATION("materialized view", "m"),
                                                    .has_rows = true, .has_row_type = true};
const struct sql_kind sql_view_kind = {RELATION("view", "v"), .has_row_type = true,
                                       .is_lockable = true};
const struct sql_kind sql_sequence_kind = {RELATION("sequence", "S"),
                                           .grant_target = AST_ON_SEQUENCE};
const struct sql_kind sql_index_kind = {RELATION("index", "i")};
const struct sql_kind sql_schema_kind = {.name = "schema",
                                         .class_oid = 2615,
                                         .undefined = "3F000",
                                         .duplicate = "42P06",
                                         .grant_target = AST_ON_SCHEMA,
                                         .size_bytes = sizeof(struct sql_schema)};
