/* one_group.h - the cluster of 04-raft, made durable by plain_replica.h.
 *
 * `make run CH=05 PLAIN=1` starts its prompt and its three servers. */
#ifndef CAIRN_ONE_GROUP_H
#define CAIRN_ONE_GROUP_H

#include "shell.h"

extern const struct shell_layer one_group_layer;

#endif
