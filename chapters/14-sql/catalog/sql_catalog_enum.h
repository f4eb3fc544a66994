/* sql_catalog_enum.h - enum types in the catalog.
 *
 * A type is a descriptor of kind AST_TYPE, without rows. Every descriptor that uses a type holds a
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
/* Sets table->enums, in `arena`, to the current definitions of the types that it uses. */
enum status sql_catalog_copy_enums(struct sql_catalog_view *view, struct arena *arena,
                                   struct sql_table *table, struct sql_error *error) MUST_CHECK;

/* Does the descriptor hold the definition of the type with this descriptor ID? */
bool sql_table_has_enum(const struct sql_table *table, uint64_t type_id);

/* Does a stored expression of the table, or NULL, name the type? */
enum status sql_text_names_enum(struct sql_catalog_view *view, struct arena *arena,
                                const struct sql_table *table, const char *text, enum sql_type type,
                                bool *names, struct sql_error *error) MUST_CHECK;

/* Is the column of this enum type or its array type, or generated from such a value? */
bool sql_column_needs_enum(const struct sql_table_column *column, enum sql_type type);

#endif
