/* sql_shell.h - SQL at the shell's prompt.
 *
 * The prompt is a gateway with a SQL session for each `session NAME`; the catalog and the rows are
 * keys in the servers' ranges. A transaction holds either SQL statements or key commands, never
 * both. */
#ifndef CAIRN_SQL_SHELL_H
#define CAIRN_SQL_SHELL_H

#include "shell.h"
#include "sql_server_options.h"

extern const struct shell_layer sql_layer;
extern const struct prompt_command sql_shell_commands[];

/* The plug-ins of the prompt and the servers. A later chapter sets them before shell_main. */
extern const struct sql_plugin *sql_shell_plugins[SQL_PLUGINS_MAX];
/* Adds sql_shell_plugins to a server's options, and with PLAIN=1 also plain_sql_plugin. */
void sql_shell_add_plugins(struct sql_server_options *options);

/* The open_client, intercept and on_error callbacks of a struct shell_layer. */
void sql_shell_open(void);
bool sql_shell_run(const char *line);
void sql_shell_on_error(const char *line, const struct error *error);

#endif
