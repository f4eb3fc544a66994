/* old_peers.h - keeps a node from raising its directory (feature_level.h) while its cluster still
 * runs a release that is too old for a rolling upgrade. The node could not talk to those peers, and
 * their binary could not open the raised directory again. */
#ifndef CAIRN_OLD_PEERS_H
#define CAIRN_OLD_PEERS_H

#include "cairn_node.h"

/* For cairn_node_options.before_raise. Dials the peers that the log and the flags name, and runs
 * the loop until each has answered or failed once. A peer that does not answer counts as stopped.
 * UNSUPPORTED: one is too old. INVALID: the certificates are unusable. */
enum status old_peers_check(const struct cairn_node *node, struct error *error) MUST_CHECK;

#endif
