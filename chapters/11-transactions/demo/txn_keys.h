/* txn_keys.h - the shell's keys in transactions.
 *
 * The prompt is the gateway: it buffers a transaction's writes and coordinates its commit. An open
 * transaction therefore survives the death of a server. Outside `begin`, each read or write is a
 * transaction of its own. A conflict is reported, not retried. */
#ifndef CAIRN_TXN_KEYS_H
#define CAIRN_TXN_KEYS_H

#include "txn.h"
#include "versioned_keys.h"

struct shell_gateway {
    struct ticket_clock *timestamps; /* only remembers the largest one seen */
    struct txn_manager *txns;
    struct txn *open; /* between `begin` and its end, otherwise NULL */
};

extern struct shell_gateway shell_gateway;
extern const struct shell_layer txn_layer;
extern const struct prompt_store txn_keys;
extern const struct prompt_command transaction_commands[];

#endif
