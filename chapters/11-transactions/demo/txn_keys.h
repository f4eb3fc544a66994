/* txn_keys.h - the shell's keys in transactions.
 *
 * The prompt is the gateway: it buffers a transaction's writes and coordinates its commit. An open
 * transaction therefore survives the death of a server. Outside `begin`, each read or write is a
 * transaction of its own. A conflict is reported, not retried. Each session can have one open
 * transaction. */
#ifndef CAIRN_TXN_KEYS_H
#define CAIRN_TXN_KEYS_H

#include "txn.h"
#include "txn_tap.h"
#include "versioned_keys.h"

enum { SHELL_SESSIONS_MAX = 8 };

struct shell_gateway {
    struct ticket_clock *timestamps; /* only remembers the largest one seen */
    struct txn_manager *txns;
    struct txn_tap tap; /* in front of the router; records the votes */
    size_t session;     /* the index of the current session */
};

extern struct shell_gateway shell_gateway;
extern const struct shell_layer txn_layer;
extern const struct prompt_store txn_keys;
extern const struct prompt_command transaction_commands[];

bool line_is_txn_control(const char *line); /* begin, commit or rollback, and nothing else */
bool line_writes_key(const char *line);     /* put, delete, cas or add */

/* These concern the transaction that `begin` has opened in the current session. */
bool shell_txn_is_open(void);
/* Ends the transaction, unless it has read or written keys or has failed. Returns true if no
 * transaction is open afterwards. */
bool shell_txn_drop_if_unused(void);
/* Makes the transaction's commit roll back and report `why`, which is copied. Does nothing if no
 * transaction is open. */
void shell_txn_fail(const char *why);
/* A layer's on_error: calls shell_txn_fail if the line may have been meant as a write. */
void shell_txn_on_error(const char *line, const struct error *error);

#endif
