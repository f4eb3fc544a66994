/* log_keys.h - the shell's keys on the replicated log of agree.h.
 *
 * A write appends an entry at the leader. A read fetches the whole log and replays it. */
#ifndef CAIRN_LOG_KEYS_H
#define CAIRN_LOG_KEYS_H

#include "shell.h"

extern const struct shell_layer raft_layer;
extern const struct prompt_store log_keys;

#endif
