/* cli_target.h - which nodes a command may use.
 *
 * A command tries the candidates of cli_endpoints.h. Several clusters may share a machine,
 * so it checks each port first, by the rule in options->reach. */
#ifndef CAIRN_CLI_TARGET_H
#define CAIRN_CLI_TARGET_H

#include "cli_ask.h"
#include "cli_endpoints.h"

/* For a command without --dir, before its first connection: unless a node of the default directory
 * is seen to run, that directory supplies only the port. */
void cli_target_borrow_port(struct cli_options *options);
/* Whether a port must be checked again for each connection, since its node may have changed. */
bool cli_target_checks_each_connection(const struct cli_options *options);
/* OK: the node at this port belongs to the cluster that was named. Otherwise UNAVAILABLE, with the
 * reason in `error`, which may be NULL. It may ask that node, and so take a few seconds. */
enum status cli_target_check(const struct cli_options *options, unsigned port,
                             struct error *error) MUST_CHECK;
/* UNAVAILABLE if --dir selects the cluster, and none of its nodes is running. */
enum status cli_target_check_any(const struct cli_options *options, struct error *error) MUST_CHECK;
/* For a command that uses one node: the first of a list that answers, or else the one named. */
enum status cli_target_choose(const struct cli_options *options, struct cli_endpoint *out,
                              struct error *error) MUST_CHECK;
/* The process has reached this cluster, so its other nodes are known by its ID from now on. */
void cli_target_remember(uint64_t cluster_id);
/* The same after a SQL connection to this port, which does not tell the ID. */
void cli_target_identify(const struct cli_options *options, unsigned port);
/* Marks the one of `nodes` that has this port. `node` has listed them, at `asked_port`. */
void cli_target_mark_silent(const struct cli_options *options, unsigned port,
                            const NodeStatus *node, unsigned asked_port, struct cli_nodes *nodes);
/* False, after a line on stderr, unless the cluster has the database that --data names. */
bool cli_target_has_database(const struct cli_options *options);

#endif
