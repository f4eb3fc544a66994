/* sql_row_version.h - the version of a stored row (row_codec.h), as one more column of its table.
 *
 * No stored descriptor has this column. Code that needs the version makes a copy of the descriptor
 * that ends with it, and reads that copy like any other table. So the planner, the decoder and the
 * ranges treat the version as a column that no secondary index has.
 *
 * Writing a row through such a copy stores the version. Only a schema change may do that, so that
 * the row keeps its ctid. Pure. */
#ifndef CAIRN_SQL_ROW_VERSION_H
#define CAIRN_SQL_ROW_VERSION_H

#include "feature_level.h"
#include "row_codec.h"
#include "sql_catalog.h"

/* May ctid include the version, and may a row store it? Older nodes cannot compute it. */
static inline bool sql_row_versions_enabled(const struct feature_gate *features) {
    return feature_enabled(features, FEATURE_LEVEL_10);
}

/* Returns a copy of the table with a hidden last column for the version. `table` must not have one.
 * The copy and its columns are in `arena`; it borrows everything else. */
struct sql_table *sql_table_with_version(struct arena *arena, const struct sql_table *table);

static inline bool sql_table_has_version(const struct sql_table *table) {
    return table->columns[table->column_count - 1].id == ROW_VERSION_ID;
}

#endif
