/* replica_check.h - checks a replica against the invariants of replica.h, for tests and the
 * simulator. */
#ifndef CAIRN_REPLICA_CHECK_H
#define CAIRN_REPLICA_CHECK_H

#include "replica.h"

/* Compares the Raft core, the log store, the engine and the queues with each other. Call it between
 * turns of the loop, on a node that has not failed. It reads the engine and changes nothing.
 * CORRUPT: the message names the broken rule. */
enum status replica_check_invariants(const struct replica *replica, struct error *error) MUST_CHECK;

#endif
