/* cli_membership.h - calls to the node service (node_service.h): the members of a cluster, their
 * membership state, and the cluster's settings. Each of them resets the connection's arena. */
#ifndef CAIRN_CLI_MEMBERSHIP_H
#define CAIRN_CLI_MEMBERSHIP_H

#include "cli_connection.h"
#include "node_service.h"

#define CLI_MEMBERS_TIMEOUT_NS (10 * NS_PER_S)
#define CLI_MEMBERS_POLL_NS (500 * NS_PER_MS)

enum status cli_fetch_members(struct cli_connection *connection,
                              const Cairn__NodeSummaries **out) MUST_CHECK;
/* NULL: there is no such node. */
const Cairn__NodeSummary *cli_find_member(const Cairn__NodeSummaries *all, uint64_t node_id);
/* Does not check that a region exists. Prints the new value. */
enum status cli_change_setting(struct cli_connection *connection, const char *name,
                               const char *value) MUST_CHECK;

/* BUSY: without that node some group would have no quorum, because another node is in trouble.
 * Waits a few seconds for that to pass. */
enum status cli_await_spare(struct cli_connection *connection, uint64_t node_id) MUST_CHECK;
/* Whether every group keeps its quorum, even if the other drained nodes are stopped too. */
bool cli_can_be_stopped(struct cli_connection *connection, uint64_t node_id);
/* Sets a node's membership state, and waits until it is drained or removed. */
enum status cli_set_standing(struct cli_connection *connection, uint64_t node_id,
                             enum node_standing standing) MUST_CHECK;
enum status cli_await_standing(struct cli_connection *connection, uint64_t node_id,
                               enum node_standing wish, unsigned wait_s) MUST_CHECK;

/* Waits for a moment when the cluster can do without the node: all other replicas are up, unless
 * `force` is set. It needs no drain if it is drained already, or if no node could take over. */
enum status cli_await_all_up(struct cli_connection *connection, uint64_t node_id, unsigned wait_s,
                             bool force, bool *needs_drain) MUST_CHECK;

#endif
