/* routines.h - functions, DO blocks and triggers, as a plug-in of the SQL layer. */
#ifndef CAIRN_ROUTINES_H
#define CAIRN_ROUTINES_H

#include "sql_plugin.h"

/* For sql_server_options.plugins. */
extern const struct sql_plugin routines_plugin;

#endif
