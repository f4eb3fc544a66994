/* naive_leader.h - "whoever notices first leads": the election that everybody thinks of first. It
 * does not work, and lesson 4.1 shows how. Nothing else uses it.
 *
 * Three nodes in memory, to be played with as in raft_play.h:
 *
 *   timeout 1                  node 1 has heard from no leader for too long
 *   deliver / deliver 1->2     claims that are under way arrive
 *   drop / drop 1->2           they are lost
 *   look                       whom each node takes for the leader */
#ifndef CAIRN_NAIVE_LEADER_H
#define CAIRN_NAIVE_LEADER_H

#include "buf.h"

struct naive_cluster;

struct naive_cluster *naive_new(void);
void naive_free(struct naive_cluster *cluster);
/* Runs a command; appends what happened, in lines that begin with two spaces. */
void naive_run(struct naive_cluster *cluster, const char *command, struct buf *out);

#endif
