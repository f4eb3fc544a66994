/* node.c - this chapter's node: the SQL prompt of 14-sql, with this chapter's plug-ins.
 *
 *   node --data=DIR --engine=mem|lsm|rocksdb */
#include "notify.h"
#include "pg_cluster.h"
#include "routines.h"
#include "sql_prompt.h"

static const struct shell_layer functions_layer = {
    .below = &postgres_layer,
    .title = "18: stored functions, triggers and notifications",
};

int main(int argc, char **argv) {
    struct sql_server_options options = {.plugins = {&routines_plugin, &notify_plugin}};
    memcpy(sql_shell_plugins, options.plugins, sizeof(options.plugins));
    if (shell_is_requested(argc, argv)) return shell_main(&functions_layer, argc, argv);
    return sql_prompt_main(options, "data/18-functions", argc, argv);
}
