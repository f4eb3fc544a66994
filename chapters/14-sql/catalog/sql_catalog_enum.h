/* sql_catalog_enum.h - enum types and domains in the catalog.
 *
 * A type is a descriptor without rows (AST_TYPE, AST_DOMAIN). Each one that uses a type holds a
 * copy of its definition. So a descriptor is decoded without further reads, and the table's fence
 * covers its types: an INSERT still takes one round trip. ALTER TYPE stores these descriptors
 * again, in its transaction.
 *
 * On a coroutine; may suspend. */
#ifndef CAIRN_SQL_CATALOG_ENUM_H
#define CAIRN_SQL_CATALOG_ENUM_H

#include "sql_catalog_store.h"

/* A name without a schema is looked up along the search path. The result lives as long as
 * view->pins, or else the transaction. NOT_FOUND leaves `error` alone. */
enum status sql_catalog_find_enum(struct sql_catalog_view *view, struct sql_enum_key key,
                                  const struct sql_enum **out, struct sql_error *error) MUST_CHECK;

#endif
