/* wiring.c - the database after this chapter: the prompt plans statements, but cannot run them. */
#include <stdio.h>

#include "query_commands.h"
#include "txn_keys.h"
#include "value_commands.h"

static bool refuse_statement(const char *line) {
    if (line_is_txn_control(line) || !query_line_is_sql(line)) return false;
    puts("UNSUPPORTED: there are plans, but no rows yet; try plan STATEMENT");
    shell_txn_fail("SQL statements cannot run yet");
    return true;
}

const struct shell_layer query_layer = {
    .below = &values_layer,
    .title = "13: statements become plans, but no rows yet",
    .commands = query_commands, /* tokens, tree and plan */
    .intercept = refuse_statement,
};
