/* search_plugin.c - this plug-in's entry points, and its rows of the system catalogs. */
#include "search_plugin.h"

#include "gin.h"
#include "sql_plugin_api.h"
#include "sql_tsvector.h"

static void list_rows(struct system_rows *rows) {
    if (strcmp(rows->table->object.name, "pg_ts_config") != 0) return;
    for (size_t i = 0; i < SQL_CONFIGURATION_COUNT; i++)
        ROW(rows, number(sql_configurations[i].oid), text(sql_configurations[i].name));
}

const struct sql_plugin search_plugin = {.inverted = &gin_ops, .list_rows = list_rows};
