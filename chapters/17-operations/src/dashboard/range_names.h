/* range_names.h - names the tables and indexes in a range, for the dashboard and `cairn range
 * list`.
 *
 *   METHOD_RANGE_NAMES   nothing -> NamedSpans; BUSY: too many calls wait
 *
 * The catalog is read only on request. On the loop; nothing suspends. */
#ifndef CAIRN_RANGE_NAMES_H
#define CAIRN_RANGE_NAMES_H

#include "range_names.pb-c.h"
#include "rpc_server.h"

enum { METHOD_RANGE_NAMES = 0x1750 }; /* never reused */

struct range_names;
struct sql_server;

/* The result belongs to sql_server_options.tasks. The next three functions accept NULL. */
struct range_names *range_names_new(struct sql_server *sql, struct rpc_server *server);
/* Starts to read the catalog, unless it is unchanged or was just read. */
void range_names_refresh(struct range_names *names);
bool range_names_is_loading(const struct range_names *names);
/* The result of the last successful read, valid during this step of the loop; or NULL. */
const Cairn__NamedSpans *range_names_spans(const struct range_names *names);

/* Finds the spans that overlap [start, end): from *first up to, but excluding, the result. */
size_t range_names_find(const Cairn__NamedSpans *spans, struct slice start, struct slice end,
                        size_t *first);
/* Appends the first names in [start, end): "a@a_pkey, a@a_idx, b and 4 more". An empty `end` is no
 * bound. Appends nothing if `spans` is NULL. Pure. */
void range_names_print(const Cairn__NamedSpans *spans, struct slice start, struct slice end,
                       struct buf *out);

#endif
