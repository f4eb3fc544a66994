/* range_routes.h - what a router and a server of commands ask about ranges (kv_ranges.h), answered
 * from a directory.
 *
 * A node has one, with its own stores behind it (ranges.h). A client that holds no data begins with
 * a single guess, that some range of some members has all keys, and learns from the answers. On the
 * loop. */
#ifndef CAIRN_RANGE_ROUTES_H
#define CAIRN_RANGE_ROUTES_H

#include "kv_ranges.h"
#include "range_directory.h"

/* Embedded in its owner. */
struct range_routes {
    struct kv_ranges ranges; /* for kv_router_options and kv_server_register_ranges */
    struct range_directory *directory;
    /* This node's store for a range; NULL: none. */
    struct store *(*store_of)(void *arg, uint64_t range);
    void *arg;
    /* The directory knew nothing of this key, or something old. May be NULL. */
    void (*on_miss)(void *arg, struct slice key);
    void *on_miss_arg;
    /* An answer has told of a newer descriptor. May be NULL. */
    void (*on_news)(void *arg, const struct range_descriptor *range);
    void *on_news_arg;
};

/* store_of NULL: there are no stores here. `guess`: the first entry; NULL: the owner puts some into
 * the directory before anybody asks. */
void range_routes_init(struct range_routes *routes,
                       struct store *(*store_of)(void *arg, uint64_t range), void *arg,
                       const struct range_descriptor *guess);
void range_routes_deinit(struct range_routes *routes);

/* All keys, in the first range, by an epoch that any news surpasses. */
struct range_descriptor range_guess(const uint64_t *nodes, size_t node_count);

#endif
