/* store.h - the state machine together with the log of its commands. */
#ifndef PROJECT_STORE_H
#define PROJECT_STORE_H

#include "arena.h"
#include "node.h"

/* Sets node->store and recovers its state. */
enum status store_start(struct node *node, struct error *error) MUST_CHECK;
/* Logs and applies a command. Call it on a coroutine. The reply is valid as long as `arena`. */
const char *store_execute(struct store *store, struct arena *arena, const char *command);
#if STAGE >= 3

/* The replies of a store that did not execute the command, and of one that cannot tell. */
#define REPLY_NOT_LEADER "UNAVAILABLE not the leader"
#define REPLY_TIMEOUT "UNAVAILABLE timed out"
#endif

#endif
