/* sql_cluster.h - a server of `make run CH=14`: the node of 11-transactions, plus a SQL server.
 *
 * The catalog and the rows are keys in the same ranges, so every node can run any statement. */
#ifndef CAIRN_SQL_CLUSTER_H
#define CAIRN_SQL_CLUSTER_H

#include "sql_session.h"
#include "txn_cluster.h"

struct sql_cluster_node {
    struct txn_cluster_node base;
    struct co_pool *coroutines; /* for statements, and for the sessions of a later chapter */
    struct sql_server *sql;
};

/* The `start` and `stop` of sql_assembly; `arg` is a struct sql_cluster_node. The caller's sessions
 * must be freed before the stop. */
enum status sql_cluster_start(void *arg, struct error *error) MUST_CHECK;
void sql_cluster_stop(void *arg);

extern const struct node_assembly sql_assembly;

#endif
