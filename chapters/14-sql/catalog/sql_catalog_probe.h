/* sql_catalog_probe.h - a cheap test for names that statements often look for and rarely find.
 *
 * The node remembers each answer until the catalog changes (sql_catalog_expiry.h). */
#ifndef CAIRN_SQL_CATALOG_PROBE_H
#define CAIRN_SQL_CATALOG_PROBE_H

#include "sql_context.h"

/* OK: a descriptor may have this name, so look it up. NOT_FOUND leaves `error` alone; the plan that
 * is being bound expires with either answer. Not for temporary schemas. May suspend. */
enum status sql_catalog_probe(struct sql_context *context, const char *schema, const char *name,
                              struct sql_error *error) MUST_CHECK;
/* The same for all slots of a function (sql_overload.h), given the name of the first. Bit 0 stands
 * for slot 1. `fresh` replaces the node's answer. While the view has a `definition`, the first
 * fresh answer for a name also renews its cached descriptors, and is then repeated, so that all
 * bindings of a schema change choose among the same functions. */
enum status sql_catalog_probe_slots(struct sql_context *context, const char *schema,
                                    const char *name, bool fresh, uint32_t *slots,
                                    struct sql_error *error) MUST_CHECK;

#endif
