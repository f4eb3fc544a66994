/* cli_launch.h - waits for nodes that this command has started. Failures are reported on standard
 * error. */
#ifndef CAIRN_CLI_LAUNCH_H
#define CAIRN_CLI_LAUNCH_H

#include "cli_connection.h"
#include "cli_process.h"

struct cli_launch {
    struct cli_connection *connection;
    struct cli_dir dir;
    unsigned wait_s;
    pid_t started[CLI_NODES_MAX + 1]; /* by node; 0: not started here */
};

struct cli_endpoint cli_launch_endpoint(const struct cli_launch *launch, unsigned node);
/* True when the nodes from `first` to `last` have answered a query before the time is up. */
bool cli_await_serving(const struct cli_launch *launch, unsigned first, unsigned last);
/* For a node that may be starting or stopping: waits up to ten seconds until it answers or ends. */
void cli_await_settled(const struct cli_launch *launch, unsigned node);
/* Asks the running nodes which nodes were removed from the cluster, and writes their nk.removed
 * files. Returns false if no majority answers within wait_s, or a file cannot be written. */
bool cli_record_removals(const struct cli_launch *launch);

#endif
