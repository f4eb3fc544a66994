/* node.c - this chapter's node: the SQL prompt of 14-sql, with text search and inverted indexes.
 *
 *   node --data=DIR --engine=mem|lsm|rocksdb */
#include "search_plugin.h"
#include "sql_prompt.h"

int main(int argc, char **argv) {
    struct sql_server_options options = {.plugins = {&search_plugin}};
    return sql_prompt_main(options, "data/19-search", argc, argv);
}
