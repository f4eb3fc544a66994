/* sql_fingerprint.h - hashes of some columns of a row, for predicates (txn_predicate.h).
 *
 * The hash covers the key encoding of the values, so equal values have equal fingerprints if their
 * types are encoded alike. Gateway and leader must agree on it across releases. Pure. */
#ifndef CAIRN_SQL_FINGERPRINT_H
#define CAIRN_SQL_FINGERPRINT_H

#include "sql_catalog.h"

uint64_t sql_fingerprint(const struct sql_datum *values, uint32_t count);
/* Appends a program that selects these columns, given as indexes into table->columns. */
enum status sql_fingerprint_program(const struct sql_table *table, const uint32_t *columns,
                                    uint32_t count, struct arena *arena, struct buf *out,
                                    struct sql_error *error) MUST_CHECK;
/* The fingerprint of a stored row. False if the program or the row is malformed. */
bool sql_fingerprint_row(struct slice program, struct slice key, struct slice value, uint64_t *out);

#endif
