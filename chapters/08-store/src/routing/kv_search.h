/* kv_search.h - a router's searches for the leaders of ranges that Raft tells it nothing of.
 *
 * All calls that wait for one range share one poll (leader_poll.h), however many they are. The
 * answers also say where the range is now, so that a search finds a range all of whose replicas
 * have moved. For kv_router.c alone. */
#ifndef CAIRN_KV_SEARCH_H
#define CAIRN_KV_SEARCH_H

#include "kv_router.h"

struct kv_searches {
    const struct kv_router_options *options; /* with `ranges` */
    struct kv_search *first;
};

/* Who has claimed to lead the range since the last round; 0: nobody. Keeps the search going for
 * another round, or begins one. `key` is in the range, as far as the router knows. */
uint64_t kv_search_leader(struct kv_searches *searches, uint64_t range, struct slice key);
/* The next round of those that were asked about since the last one. The others end. */
void kv_searches_go_on(struct kv_searches *searches);
void kv_searches_deinit(struct kv_searches *searches);

#endif
