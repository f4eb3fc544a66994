/* wiring.c - the database after this chapter: SQL on the transactions and ranges below. */
#include "query_commands.h"
#include "sql_cluster.h"
#include "sql_shell.h"
#include "versioned_keys.h"

static int serve(int argc, char **argv) { return versioned_serve(&sql_assembly, argc, argv); }

const struct shell_layer sql_layer = {
    .below = &query_layer,
    .title = "14: tables and rows",
    .commands = sql_shell_commands,
    .intercept = sql_shell_run, /* statements now run */
    .serve = serve,             /* the ranges filter and aggregate rows */
    .on_error = sql_shell_on_error,
    .open_client = sql_shell_open,
};
