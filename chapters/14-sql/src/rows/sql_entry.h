/* sql_entry.h - what a row puts into each index of its table (row_codec.h): a key and a value. Into
 * that of the primary key, the row itself.
 *
 * A row is an array of values, one for each column of the table's descriptor, hidden ones included,
 * of the columns' types. Pure. */
#ifndef CAIRN_SQL_ENTRY_H
#define CAIRN_SQL_ENTRY_H

#include "row_codec.h"
#include "sql_catalog.h"
#include "sql_expr.h"

struct sql_entry {
    bool present; /* false: a partial index that leaves the row out */
    bool unique;  /* no other row may have this key */
    struct buf key, value;
};

void sql_entry_deinit(struct sql_entry *entry);

/* Makes the entries of one table's rows. */
struct sql_entry_maker {
    const struct sql_table *table;
    struct index_shape *shapes; /* by index */
    struct sql_batch row;       /* for expressions: one row; no columns where there are none */
    struct arena scratch;       /* for their results */
};

/* arena: outlives the maker. */
void sql_entry_maker_init(struct sql_entry_maker *maker, struct arena *arena,
                          const struct sql_table *table);
void sql_entry_maker_deinit(struct sql_entry_maker *maker);
/* The entry in table->indexes[index]; `out` is overwritten. Fails as the index's expressions do. */
enum status sql_entry_make(struct sql_entry_maker *maker, uint32_t index,
                           const struct sql_datum *row, struct sql_entry *out,
                           struct sql_error *error) MUST_CHECK;

/* For reading entries, whose keys end with the row's (sql_source.h): `columns` are `count` indexes
 * into table->columns, each in the index or in the table's key. Lives in `arena`. */
void sql_entry_decoder_init(struct row_decoder *decoder, struct arena *arena,
                            const struct sql_table *table, const struct sql_index *index,
                            const uint32_t *columns, uint32_t count);

#endif
