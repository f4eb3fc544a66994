/* store_early.h - finds a moment at which no replica is ahead of the log (store_early.c).
 *
 * On the loop. */
#ifndef CAIRN_STORE_EARLY_H
#define CAIRN_STORE_EARLY_H

struct store;

/* While it is suspended, the store applies no batch early. No command waits because of that. */
void store_suspend_early(struct store *store, bool suspends);
/* For a leader: whether it or an earlier leader may have written versions that the entries applied
 * here do not contain. */
bool store_has_early_writes(const struct store *store);

#endif
