/* simulated_network.h - delays and partitions between processes on one machine, without privileges.
 *
 * A text file has a line for each pair of nodes, named by their ports in either order:
 *
 *   9001 9002 150     a round trip of 150 ms, at most SIMULATED_ROUND_TRIP_MAX_MS
 *   9001 9003 cut     nothing passes; what was sent arrives once the line is changed
 *
 * The last line for a pair counts. The node that opens a connection holds back its bytes in both
 * directions, so every node must use the file, and clients are unaffected. The file is read again
 * ten times a second; if it is then malformed, the previous rules stay. On the loop. */
#ifndef CAIRN_SIMULATED_NETWORK_H
#define CAIRN_SIMULATED_NETWORK_H

#include "env.h"

enum { SIMULATED_NETWORK_BYTES_MAX = 16 * 1024 };

struct simulated_network;

/* From now on env_dial follows the file's rules. `path` is borrowed. INVALID: a line is malformed,
 * and the message has its number. TOO_LARGE: the file exceeds SIMULATED_NETWORK_BYTES_MAX.
 * NOT_FOUND or IO: it cannot be read. */
enum status simulated_network_install(struct env *env, const char *path, uint16_t own_port,
                                      struct simulated_network **out,
                                      struct error *error) MUST_CHECK;
/* Call it after all streams have been closed. Accepts NULL. */
void simulated_network_remove(struct simulated_network *network);

#endif
