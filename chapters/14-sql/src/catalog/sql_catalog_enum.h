/* sql_catalog_enum.h - enum types and domains in the catalog.
 *
 * A type has a descriptor of kind AST_TYPE or AST_DOMAIN. Every descriptor that uses a type
 * holds a copy of the type's definition. So a descriptor is decoded without further reads, and the
 * table's fence covers its types: an INSERT still takes one round trip. ALTER TYPE stores these
 * descriptors again, in its transaction.
 *
 * On a coroutine; may suspend. */
#ifndef CAIRN_SQL_CATALOG_ENUM_H
#define CAIRN_SQL_CATALOG_ENUM_H

#include "sql_catalog_store.h"

/* Finds an enum type or a domain. A name without a schema is looked up along the search path. The
 * result lives as long as view->pins, or without pins as long as the transaction. Returns
 * NOT_FOUND, without setting `error`, if there is no such type. */
enum status sql_catalog_find_enum(struct sql_catalog_view *view, struct sql_enum_key key,
                                  const struct sql_enum **out, struct sql_error *error) MUST_CHECK;

#endif
