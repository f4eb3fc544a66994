/* latch_list.h - one latch for a sorted list of keys.
 *
 * A latch for each row is the largest cost of a bulk write on the leader. A list is a single node
 * of the tree, whose span reaches from its first key to its last. It conflicts exactly as latches
 * on its keys would, so nobody waits for the keys in between. The price is that a search visits
 * every list whose span it meets, and not only those that conflict.
 *
 * Code that looks only at the span of a list sees too many keys, which is safe. Loop only. */
#ifndef CAIRN_LATCH_LIST_H
#define CAIRN_LATCH_LIST_H

#include "arena.h"
#include "latch.h"

struct env;
struct evaluation;

/* If there are many latches, replaces those on single keys by lists: one for each run of ascending
 * keys with the same access. Returns the new count. All must be of one space, and none acquired
 * yet. The lists are allocated in `arena`, and borrow the bytes of their keys. */
size_t latches_fold(const struct env *env, struct latch *latches, size_t count,
                    struct arena *arena);
/* declare: the same for the last `count` latches of the command. */
void declaration_fold(struct evaluation *evaluation, size_t count);
/* declare: latches these keys, which strictly ascend; as one list if they are many. The array and
 * the keys must live as long as the evaluation's arena. */
void declaration_add_keys(struct evaluation *evaluation, uint8_t space, const struct slice *keys,
                          size_t count, enum span_access access);

/* Whether two latches whose spans overlap share a key. At least one of them is a list. */
bool latch_lists_overlap(const struct latch *a, const struct latch *b);
/* Returns a copy of the latch's span, keys and access, which borrows only from `arena`. */
struct latch latch_copy(const struct latch *latch, struct arena *arena);

#endif
