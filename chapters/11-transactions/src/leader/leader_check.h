/* leader_check.h - checks a range's prepared transactions, for tests and the simulator. */
#ifndef CAIRN_LEADER_CHECK_H
#define CAIRN_LEADER_CHECK_H

#include "leader_commands.h"

/* A leader holds latches for exactly the parts that its engine has as prepared. They cover what
 * each part reads and writes, and the store knows that each vote's timestamp is used. Checks
 * nothing on a follower, or while a command is in flight. CORRUPT: the message names the broken
 * rule. */
enum status leader_check_invariants(const struct leader_commands *commands,
                                    struct error *error) MUST_CHECK;

#endif
