/* naive_gossip.h - "no answer in a second: dead", the failure detector that everybody writes first.
 * It does not work, and the two lessons show how. Nothing else uses it.
 *
 * Three nodes in memory. Every two seconds node 1 pings node 3; the other pings would only make the
 * story longer. A message takes a millisecond.
 *
 *     slow A B MS      messages between A and B take so many milliseconds
 *     lose             the next ping is lost
 *     run S            S seconds pass
 *     look             what nodes 1 and 2 believe */
#ifndef CAIRN_NAIVE_GOSSIP_H
#define CAIRN_NAIVE_GOSSIP_H

#include "buf.h"

struct naive_gossip;

struct naive_gossip *naive_gossip_new(void);
void naive_gossip_free(struct naive_gossip *game);
/* Runs a command; appends what happened, in whole lines. */
void naive_gossip_run(struct naive_gossip *game, const char *command, struct buf *out);

#endif
