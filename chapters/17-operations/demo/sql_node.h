/* sql_node.h - a single SQL node in memory, for psql, with or without certificates. */
#ifndef CAIRN_SQL_NODE_H
#define CAIRN_SQL_NODE_H

/* Runs `node --sql [--port=P] [--certs=DIR]` until SIGINT or SIGTERM. Returns the exit status. */
int sql_node_run(int argc, char **argv);

#endif
