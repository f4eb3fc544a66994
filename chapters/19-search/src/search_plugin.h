/* search_plugin.h - text search and inverted indexes, as a plug-in of the SQL layer. */
#ifndef CAIRN_SEARCH_PLUGIN_H
#define CAIRN_SEARCH_PLUGIN_H

#include "sql_plugin.h"

/* For sql_server_options.plugins. */
extern const struct sql_plugin search_plugin;

#endif
