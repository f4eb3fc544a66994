/* txn_commands.h - prompt commands that each run as one transaction: put, get and delete.
 * They print the same answers as the prompts of earlier chapters. */
#ifndef CAIRN_TXN_COMMANDS_H
#define CAIRN_TXN_COMMANDS_H

#include "txn.h"

/* Whether the words are a complete put, get or delete. */
bool txn_command_is_basic(const struct slice *words, size_t count);

/* Runs a basic command on a coroutine, which it suspends. Appends the answer to `out` once the
 * transaction has committed. Fails as txn_get and txn_commit do; a conflict is not retried. */
enum status txn_command_run(struct txn_manager *txns, const struct request *request,
                            const struct slice *words, size_t count, struct buf *out,
                            struct error *error) MUST_CHECK;

/* For a prompt's open transaction that has lost a write: sets `failure` to the error with which its
 * commit must be refused. An earlier failure is kept. */
void txn_command_failed(struct error *failure, const char *why);

#endif
