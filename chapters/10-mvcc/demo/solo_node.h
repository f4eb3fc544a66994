/* solo_node.h - a node of one: engine, store and the commands on versions, for the prompts
 * of this chapter, of transactions and of SQL.
 *
 * What was answered is synced in the engine's own log, if it has one. Loop only. */
#ifndef CAIRN_SOLO_NODE_H
#define CAIRN_SOLO_NODE_H

#include "env.h"
#include "line_input.h"
#include "mvcc_commands.h"
#include "solo_replicator.h"

struct solo_node {
    struct env *env;
    struct engine *engine;
    struct metrics *metrics;
    struct ticket_clock *tickets;
    struct row_cache *row_cache;
    struct mvcc_store mvcc;
    struct solo_replicator *solo;
};

/* Opens the data and registers the commands; more may be registered before solo_node_lead. As
 * engine_open. */
enum status solo_node_open(struct solo_node *node, struct env *env, const char *engine,
                           const struct engine_options *options, struct error *error) MUST_CHECK;
void solo_node_lead(struct solo_node *node);
/* As store_free. */
void solo_node_close(struct solo_node *node);

/* Reads --data=DIR and --engine=KIND, the flags of every prompt on such a node; what is not given
 * stays as it is. False: another flag, and how the node is called was said on standard error. */
bool solo_node_flags(int argc, char **argv, const char **data, const char **engine) MUST_CHECK;

/* Makes a local clock count 1, 2, 3, so that its timestamps are easy to compare. */
extern const struct ticket_clock_ops counting_clock;

#endif
