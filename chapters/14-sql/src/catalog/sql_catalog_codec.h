/* sql_catalog_codec.h - table descriptors as bytes (sql_catalog.proto). Pure. */
#ifndef CAIRN_SQL_CATALOG_CODEC_H
#define CAIRN_SQL_CATALOG_CODEC_H

#include "buf.h"
#include "sql_catalog.h"
#include "sql_error.h"

/* All that the object says, its ids too. */
void sql_object_encode(const struct sql_object *object, struct buf *out);
/* Everything lives in `arena`, the expressions of indexes and rules bound. CORRUPT. */
enum status sql_object_decode(struct slice bytes, struct arena *arena, struct sql_object **out,
                              struct sql_error *error) MUST_CHECK;

/* The same for a relation. */
void sql_table_encode(const struct sql_table *table, struct buf *out);
enum status sql_table_decode(struct slice bytes, struct arena *arena, struct sql_table *out,
                             struct sql_error *error) MUST_CHECK;

/* The default of a column with a sequence_id names each object by its OID, as in
 * 'OID'::regclass. Returns the ID of the next one in *text and advances past it, or 0 at the
 * end. */
uint64_t sql_default_next_relation(const char **text);

struct AclDescriptor;
/* NULL stands for the zero value of struct sql_acl. */
struct AclDescriptor *sql_acl_pack(const struct sql_acl *acl, struct arena *arena);
struct sql_acl sql_acl_unpack(const struct AclDescriptor *wire, struct arena *arena);

#endif
