/* node.c - this chapter's node: the SQL prompt of 14-sql, with text search and inverted indexes.
 *
 *   node --data=DIR --engine=mem|lsm|rocksdb */
#include "pg_cluster.h"
#include "search_plugin.h"
#include "sql_prompt.h"

static const struct shell_layer search_layer = {
    .below = &postgres_layer,
    .title = "19: text search and inverted indexes",
};

int main(int argc, char **argv) {
    struct sql_server_options options = {.plugins = {&search_plugin}};
    memcpy(sql_shell_plugins, options.plugins, sizeof(options.plugins));
    if (shell_is_requested(argc, argv)) return shell_main(&search_layer, argc, argv);
    return sql_prompt_main(options, "data/19-search", argc, argv);
}
