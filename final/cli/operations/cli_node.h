/* cli_node.h - calls to the node service (node_service.h), shared by the commands for nodes,
 * regions and settings. A failure leaves its reason in `error`. */
#ifndef CAIRN_CLI_NODE_H
#define CAIRN_CLI_NODE_H

#include "cli.h"
#include "node_service.h"

struct talk {
    const struct cli_options *options;
    struct log log;
    struct metrics *metrics;
    struct rpc_context rpc;
    struct arena arena; /* of the last answer */
    struct error error;
};

void begin_talk(struct talk *talk, const struct cli_options *options);
/* Prints the error, if any, and returns the exit status. */
int end_talk(struct talk *talk, enum status status);

/* Each of these invalidates the previous answer. */
enum status ask_any(struct talk *talk, uint32_t method, struct slice payload,
                    struct slice *reply) MUST_CHECK;
enum status fetch_nodes(struct talk *talk, const Cairn__NodeSummaries **out) MUST_CHECK;
/* BUSY: without that node some group would have no quorum, because another node is in trouble.
 * Waits a few seconds for that to pass. --force skips the check. */
enum status await_spare(struct talk *talk, uint64_t node_id) MUST_CHECK;
/* Sets a node's membership state, and waits until it is drained or removed. */
enum status tell_wish(struct talk *talk, uint64_t node_id, enum node_standing standing) MUST_CHECK;
enum status await_wish(struct talk *talk, uint64_t node_id, enum node_standing wish) MUST_CHECK;

#endif
