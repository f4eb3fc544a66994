/* sql_row_version.c - see the header. */
#include "sql_row_version.h"

struct sql_table *sql_table_with_version(struct arena *arena, const struct sql_table *table) {
    assert(!sql_table_has_version(table));
    struct sql_table *copy = arena_dup(arena, table, sizeof(*table));
    struct sql_table_column *columns =
        ARENA_ARRAY(arena, struct sql_table_column, table->column_count + 1);
    memcpy(columns, table->columns, table->column_count * sizeof(*columns));
    columns[copy->column_count++] = (struct sql_table_column){
        .id = ROW_VERSION_ID, .name = "row_version", .type = SQL_TYPED(SQL_INT8), .hidden = true};
    copy->columns = columns;
    return copy;
}
