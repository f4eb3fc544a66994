/* store_takeover.h - the beginning of a leadership, when it is too much work for one turn.
 *
 * The `restore` of store_on_lead may return WOULD_BLOCK. It is called again in the next turn.
 * Until it returns OK the store does not lead: it answers NOT_LEADER, as it does between an
 * election and the first entry of the new term. */
#ifndef CAIRN_STORE_TAKEOVER_H
#define CAIRN_STORE_TAKEOVER_H

#include "store.h"

/* For `restore`, once it has called store_hold. Returns true if this call of `restore` continues an
 * earlier one, and then sets *last to the transaction that was last passed to store_hold. */
bool store_takeover_continues(const struct store *store, struct txn_id *last);

#endif
