/* sql_catalog_probe.h - a cheap test for names that statements often look for and rarely find.
 *
 * The node remembers each answer until the catalog changes (sql_catalog_expiry.h). */
#ifndef CAIRN_SQL_CATALOG_PROBE_H
#define CAIRN_SQL_CATALOG_PROBE_H

#include "sql_context.h"

/* OK: the name may exist, so look it up. NOT_FOUND leaves `error` alone; the plan that is being
 * bound expires with that answer. Not for temporary schemas. May suspend. */
enum status sql_catalog_probe(struct sql_context *context, const char *schema, const char *name,
                              struct sql_error *error) MUST_CHECK;

#endif
