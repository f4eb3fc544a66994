/* wiring.c - the database after this chapter: every server speaks PostgreSQL's protocol. */
#include <stdio.h>

#include "line_editor.h"
#include "pg_cluster.h"
#include "versioned_keys.h"

static void open_and_greet(void) {
    sql_shell_open();
    if (line_editor_is_interactive())
        printf("Connect from another terminal with \"psql -h 127.0.0.1 -p %u\".\n", shell.port);
}

static int serve(int argc, char **argv) { return versioned_serve(&pg_assembly, argc, argv); }

const struct shell_layer postgres_layer = {
    .below = &sql_layer,
    .title = "15: psql connects to any node's port",
    .serve = serve, /* a pg_server on the port that serves RPC */
    .open_client = open_and_greet,
};
