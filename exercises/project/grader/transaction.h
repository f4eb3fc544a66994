/* transaction.h - clients of stages 6 and 7, whose requests may wait for locks or be aborted. */
#ifndef PROJECT_TRANSACTION_H
#define PROJECT_TRANSACTION_H

#include "grader.h"

enum { TRANSACTION_TIMEOUT_MS = 10000 };

/* Gives all groups time to elect a leader, and returns a client of a random node. */
struct client *transaction_first_client(void);
/* Sends a request once. Returns NULL if the transaction has ended with ABORTED or an unknown
 * outcome. */
const char *transaction_ask(struct client *client, const char *request);
/* The same, but fails on any other reply than `expected`. */
bool transaction_expect(struct client *client, const char *request, const char *expected);
/* Returns "OK", "ABORTED" or "UNAVAILABLE". */
const char *transaction_commit(struct client *client);
/* Backs off before another attempt, or fails if attempts since `began_ms` have taken too long. */
void transaction_back_off(struct client *client, uint64_t began_ms, const char *goal);
/* Reads keys in one transaction, retrying until it commits. An absent key has the value "". */
void transaction_read(struct client *client, const char *const *keys, size_t count,
                      const char **values);
/* Gives the keys one value in one transaction, retrying until it commits. NULL deletes them. */
void transaction_write(struct client *client, const char *const *keys, size_t count,
                       const char *value);
/* A GET by transaction_ask: the value, "" or NULL. */
const char *transaction_get(struct client *client, const char *key);
/* Restarts or isolates a node, or restarts all of them, and repairs that within 3 seconds. */
void transaction_inject_fault(void);

/* stage_transactions.c */

/* Strikes the gateway of a client that has sent COMMIT. */
typedef void gateway_fault(struct client *client);
/* Runs transfers, and calls `fault` at a different point of each one's COMMIT. */
void scenario_interrupt_commits(gateway_fault *fault);

/* several_locks.c */

void scenario_several_locks(void);

/* stage_mixed.c */

/* Starts workers that increment counters, both with plain requests and in transactions. */
void counters_start(struct client *client);
/* Stops all workers and reads the counters once more. */
void counters_finish(struct client *client);
void scenario_mixed_writes(void);
void scenario_mixed_skew(void);
void scenario_mixed_restarts(void);
void scenario_mixed_faults(void);
void scenario_mixed_swarm(void);

#endif
