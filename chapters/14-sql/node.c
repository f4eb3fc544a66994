/* node.c - chapter 14's node: SQL on one machine, in one process, at a prompt.
 *
 *   node --data=DIR --engine=mem|lsm|rocksdb
 *
 * A statement ends with a semicolon at the end of a line; \q or the end of the input ends the node.
 * What was answered is durable: the engine's log is synced before the answer is shown. */
#include "sql_prompt.h"
#include "sql_shell.h"

int main(int argc, char **argv) {
    if (shell_is_requested(argc, argv)) return shell_main(&sql_layer, argc, argv);
    return sql_prompt_main((struct sql_server_options){0}, "data/14-sql", argc, argv);
}
