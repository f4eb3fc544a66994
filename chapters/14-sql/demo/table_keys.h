/* table_keys.h - shows the keys and values of a table at the shell's prompt. */
#ifndef CAIRN_TABLE_KEYS_H
#define CAIRN_TABLE_KEYS_H

#include "sql_catalog.h"
#include "txn.h"

/* A key as in cli_key.h, in shell.arena. */
const char *table_keys_format(struct slice key);
/* Prints up to 1,000 rows and index entries, as bytes or decoded. Suspends; fails as a scan
 * does. */
enum status table_keys_print(const struct sql_table *table, bool decoded,
                             struct error *error) MUST_CHECK;

/* Reads a descriptor into the arena; `schema` may be NULL. NOT_FOUND leaves `error` alone.
 * Suspends. */
enum status table_keys_find_table(struct txn *txn, const char *schema, const char *name,
                                  struct arena *arena, struct sql_table *table,
                                  struct sql_error *error) MUST_CHECK;

#endif
