/* sql_catalog_expiry.h - invalidates cached catalog lookups that no schema version check covers.
 *
 * A fence (sql_catalog_store.h) protects a descriptor that a statement uses. It cannot protect the
 * absence of a name in an earlier schema of the search path, or a session's cached privileges. Such
 * a cached result carries the timestamp at which it was read, and is valid until the next change of
 * any name or descriptor. The node that makes a change records it when the transaction ends. For
 * the other nodes the transaction writes a marker (txn_marker.h), on which writers do not conflict.
 * A change in a temporary schema affects only its own session. */
#ifndef CAIRN_SQL_CATALOG_EXPIRY_H
#define CAIRN_SQL_CATALOG_EXPIRY_H

#include "sql_context.h"

/* Looks for other nodes' changes, unless the node has done so within `max_age_ns` and since the
 * last revocation. A commit that is under way counts as a change, and is not waited for. May
 * suspend. */
enum status sql_catalog_poll(struct sql_server *server, const struct request *request,
                             uint64_t max_age_ns, struct sql_error *error) MUST_CHECK;
/* Does the node know of no committed change after `read_at`? False for 0. Never suspends. */
bool sql_catalog_is_current(const struct sql_catalog_view *view, hlc_timestamp read_at);

#endif
