/* sql_catalog_probe.h - a cheap test for names that statements often look for and rarely find.
 *
 * The node remembers each answer until the catalog changes (sql_catalog_expiry.h). */
#ifndef CAIRN_SQL_CATALOG_PROBE_H
#define CAIRN_SQL_CATALOG_PROBE_H

#include "sql_context.h"

/* Returns OK if a descriptor may have this name, and the caller must then look it up. Returns
 * NOT_FOUND, without setting `error`, if none has. In both cases the plan that is being bound
 * expires with the answer. Do not use it for temporary schemas. May suspend. */
enum status sql_catalog_probe(struct sql_context *context, const char *schema, const char *name,
                              struct sql_error *error) MUST_CHECK;
/* Probes all slots of a function (sql_overload.h), given the descriptor name of the first slot.
 * Sets a bit in *slots for each that may be occupied; bit 0 is slot 1. `fresh` reads the catalog
 * and replaces the node's cached answer. During a schema change (the view has a `definition`), the
 * first fresh probe of a name also renews its cached descriptors, and later probes repeat that
 * answer, so that all bindings choose among the same functions. */
enum status sql_catalog_probe_slots(struct sql_context *context, const char *schema,
                                    const char *name, bool fresh, uint32_t *slots,
                                    struct sql_error *error) MUST_CHECK;

#endif
