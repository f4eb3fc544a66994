/* cli_survey.h - asks any node for the members, then all members at once for their status.
 *
 * A node that does not run refuses the connection and costs no time; one that is silent costs
 * CLI_ANSWER_TIMEOUT_NS, however many there are. */
#ifndef CAIRN_CLI_SURVEY_H
#define CAIRN_CLI_SURVEY_H

#include "cli_connection.h"
#include "cli_groups.h"
#include "fault_tolerance.h"

/* What the members said; those that are down said nothing. */
struct cli_survey {
    struct cli_nodes cluster;  /* if its ID is 0, the rest is empty */
    const NodeStatus **status; /* in the order of the nodes */
    size_t storage_nodes, up, gateways, gateways_up;
    struct cli_groups groups;
    const struct census *census;
    struct arena arena; /* of all of the above */
    /* The rest is private. */
    struct env *env;
    struct cli_ask *asks; /* in the order of the nodes; the census uses their connections */
    struct range_census *taking;
};

/* Fills in *seen, which needs cli_survey_deinit even after a failure. */
enum status cli_survey_take(struct cli_connection *connection, struct cli_survey *seen) MUST_CHECK;
void cli_survey_deinit(struct cli_survey *seen);

/* Whether every group has a leader, and all its voters count towards "N more may fail". */
bool cli_groups_are_healthy(struct cli_connection *connection);
/* Returns OK if the node is ready for all requests, and sets *node_id unless that is NULL.
 * UNAVAILABLE: the node is not ready, and connection->error says why. Also fails as cli_call
 * does. */
enum status cli_ask_health(struct cli_connection *connection, const struct cli_endpoint *node,
                           uint64_t *node_id) MUST_CHECK;

#endif
