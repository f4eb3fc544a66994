/* txn_commands.h - prompt commands that each run as one transaction: put, get, delete, scan and
 * transfer. They print the same answers as the prompts of earlier chapters. */
#ifndef CAIRN_TXN_COMMANDS_H
#define CAIRN_TXN_COMMANDS_H

#include "txn.h"

/* Whether the words are a complete put, get or delete. */
bool txn_command_is_basic(const struct slice *words, size_t count);

/* On a coroutine, which it suspends. `count` is at least 1. Appends the answer to `out` once the
 * transaction has committed. INVALID: an unknown command or bad arguments. Otherwise fails as
 * txn_get and txn_commit do; a conflict is reported, not retried. */
enum status txn_command_run(struct txn_manager *txns, const struct request *request,
                            const struct slice *words, size_t count, struct buf *out,
                            struct error *error) MUST_CHECK;

/* Appends one line of usage for each command. */
void txn_commands_help(struct buf *out);

/* For a prompt's open transaction that has lost a write: sets `failure` to the error with which its
 * commit must be refused. An earlier failure is kept. */
void txn_command_failed(struct error *failure, const char *why);

#endif
