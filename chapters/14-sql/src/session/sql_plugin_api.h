/* sql_plugin_api.h - the interface of the SQL layer for its plug-ins, 18-functions and 19-search.
 *
 * A plug-in fills in a struct sql_plugin, and reaches sessions, DDL and the system tables only
 * through this header. The session itself is opaque. Values, plans, the catalog and the other lower
 * modules have public headers of their own. Lint checks this, and that a plug-in includes no
 * internal header of another chapter, directly or indirectly. */
#ifndef CAIRN_SQL_PLUGIN_API_H
#define CAIRN_SQL_PLUGIN_API_H

#include "sql_plugin.h"

/* Adding statements. */
#include "sql_ddl_object.h"
#include "sql_grammar.h"
#include "sql_statement_table.h"

/* Running statements inside another. */
#include "sql_custom_plan.h"
#include "sql_modes.h"
#include "sql_prepare.h"
#include "sql_savepoint.h"
#include "sql_settings.h"

/* Adding an index method, rows of system tables, and triggers. */
#include "sql_inverted.h"
#include "sql_system_calls.h"
#include "sql_system_rows.h"
#include "sql_triggers.h"

#endif
