/* group_process.h - a group_node as a process of its own, and its client: flags, a log on the
 * standard error, an orderly end on SIGTERM. */
#ifndef CAIRN_GROUP_PROCESS_H
#define CAIRN_GROUP_PROCESS_H

#include "group_node.h"
#include "shell.h"

struct group_process {
    const struct group_machine *machine;
    /* For `node --client HOST:PORT,...`: a prompt at these nodes; returns the exit status. */
    int (*client)(struct rpc_context *context, const char *addresses);
    const char *commands; /* of the client, for the usage: "put get" */
};

/* What `main` returns: 0 after an orderly end, 1 if the node could not start, 2 for bad flags; or
 * what the client returned. */
int group_process_run(const struct group_process *process, int argc, char **argv);

/* For a layer's `serve` (shell.h): the same without a client. */
int group_process_serve(const struct group_machine *machine, int argc, char **argv);

extern const struct shell_layer persistence_layer;

/* The value if `argument` is NAME=value, else NULL. */
const char *flag_value(const char *argument, const char *name);

#endif
