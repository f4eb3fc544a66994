/* node.c - chapter 08's node: a replicated key-value server with compare-and-set.
 *
 *     node --node-id=1 --port=9801 --data=data/n1 \
 *          --join=127.0.0.1:9801,127.0.0.1:9802,127.0.0.1:9803
 *     node --client 127.0.0.1:9801,127.0.0.1:9802,127.0.0.1:9803
 *
 * `make node CH=08` starts three and a client. */
#include "group_process.h"
#include "plain_commands.h"
#include "plain_prompt.h"

int main(int argc, char **argv) {
    if (shell_is_requested(argc, argv)) return shell_main(&store_layer, argc, argv);
    static const struct group_process process = {.machine = &plain_store,
                                                 .client = plain_prompt_run,
                                                 .commands =
                                                     "get put delete cas add scan race cross"};
    return group_process_run(&process, argc, argv);
}
