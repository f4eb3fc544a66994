/* notify.h - LISTEN, UNLISTEN, NOTIFY and pg_notify, as a plug-in of the SQL layer.
 *
 * A transaction collects its commands in an outbox (notify_outbox.h), and its commit stores the
 * notifications along with its other writes (notify_store.h). On each node a relay reads them
 * (notify_relay.h) and offers them to the listening sessions (notify_listener.h).
 *
 *   METHOD_NOTIFY_WAKE   an empty one-way message: notifications were committed */
#ifndef CAIRN_NOTIFY_H
#define CAIRN_NOTIFY_H

#include "sql_plugin.h"

struct rpc_server;

enum { METHOD_NOTIFY_WAKE = 0x1801 }; /* never reused */

/* For sql_server_options.plugins. */
extern const struct sql_plugin notify_plugin;

/* Registers the handler for other nodes' wake-ups. Free `rpc` and `server` together, without
 * returning to the event loop in between. */
void notify_serve(struct sql_server *server, struct rpc_server *rpc);

#endif
