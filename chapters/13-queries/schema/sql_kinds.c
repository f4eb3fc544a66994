/* sql_kinds.c - the kinds of object that need no operations: relations and schemas. */
#include "sql_kinds.h"

#define RELATION(noun, letter)                                                                     \
    .name = noun, .class_oid = 1259, .undefined = "42P01", .duplicate = "42P07", .relkind = letter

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
                                         .grant_target = AST_ON_SCHEMA};
