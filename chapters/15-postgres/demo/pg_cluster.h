/* pg_cluster.h - a server of `make run CH=15`: the node of 14-sql, plus the PostgreSQL protocol on
 * the port that already serves RPC. psql can connect to any node. */
#ifndef CAIRN_PG_CLUSTER_H
#define CAIRN_PG_CLUSTER_H

#include "cluster_node.h"
#include "sql_shell.h"

extern const struct node_assembly pg_assembly;
extern const struct shell_layer postgres_layer;

#endif
