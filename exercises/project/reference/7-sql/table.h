/* table.h - the catalog and the rows, stored as keys and values:
 *
 *   "table NAME"             the text of its CREATE TABLE statement
 *   "row NAME PRIMARY_KEY"   the row's values, each followed by a tab
 *
 * A client's own keys contain no spaces, so they cannot collide with these. Results are allocated
 * in `arena`. */
#ifndef PROJECT_TABLE_H
#define PROJECT_TABLE_H

#include "parser.h"
#include "txn.h"

struct row_set {
    struct value **rows;
    size_t count;
};

/* Returns EXISTS if the table's name is taken or a column's name is repeated. */
enum status table_create(struct txn *txn, struct arena *arena, const struct table *table,
                         const char *definition, struct error *error) MUST_CHECK;
/* Returns NOT_FOUND if there is no such table. */
enum status table_open(struct txn *txn, struct arena *arena, const char *name, struct table *out,
                       struct error *error) MUST_CHECK;
const char *table_row_key(struct arena *arena, const struct table *table, struct value primary_key);
const char *table_encode_row(struct arena *arena, const struct table *table,
                             const struct value *row);
/* Reads the row with this primary key, or all rows if it is NULL. */
struct row_set table_read(struct txn *txn, struct arena *arena, const struct table *table,
                          const struct value *primary_key);

#endif
