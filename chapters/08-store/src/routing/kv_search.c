/* kv_search.c - see the header. */
#include "kv_search.h"

#include "leader_poll.h"
#include "mem.h"
#include "store.pb-c.h"

struct kv_search {
    struct kv_search *next;
    uint64_t range;
    struct buf key; /* of the call that asked first since the last round */
    bool wanted;
    struct leader_poll poll;
};

static void learn_description(void *arg, struct slice description) {
    struct kv_ranges *ranges = arg;
    ranges->ops->learn(ranges, description);
}

static struct kv_search *begin_search(struct kv_searches *searches, uint64_t range) {
    const struct kv_router_options *options = searches->options;
    struct leader_poll_options poll = {.env = options->env,
                                       .method = METHOD_STORE_WHO_LEADS,
                                       .client = options->client,
                                       .other_node = options->other_node,
                                       .nodes_arg = options->client_arg,
                                       .on_description = learn_description,
                                       .arg = options->ranges};
    struct kv_search *search = MEM_NEW(struct kv_search);
    search->range = range;
    leader_poll_init(&search->poll, &poll);
    search->next = searches->first;
    return searches->first = search;
}

uint64_t kv_search_leader(struct kv_searches *searches, uint64_t range, struct slice key) {
    struct kv_search *search = searches->first;
    while (search && search->range != range)
        search = search->next;
    if (!search) search = begin_search(searches, range);
    if (!search->wanted) {
        buf_clear(&search->key);
        buf_append_slice(&search->key, key);
        search->wanted = true;
    }
    return search->poll.leader;
}

static void ask_round(const struct kv_router_options *options, struct kv_search *search) {
    Cairn__StoreExecute question = CAIRN__STORE_EXECUTE__INIT;
    struct buf payload = BUF_INIT;
    struct kv_route route;
    question.range = search->range;
    question.key = rpc_bytes(buf_slice(&search->key));
    rpc_pack(&payload, &question.base);
    options->ranges->ops->find(options->ranges, buf_slice(&search->key), false, &route);
    bool only_self = route.member_count == 1 && route.members[0] == options->node_id;
    leader_poll_ask(&search->poll, route.members, only_self ? 0 : route.member_count,
                    buf_slice(&payload));
    buf_deinit(&payload);
}

static void end_search(struct kv_search **at) {
    struct kv_search *search = *at;
    *at = search->next;
    leader_poll_deinit(&search->poll);
    buf_deinit(&search->key);
    mem_free(search);
}

void kv_searches_go_on(struct kv_searches *searches) {
    for (struct kv_search **at = &searches->first; *at;) {
        if ((*at)->wanted) {
            (*at)->wanted = false;
            ask_round(searches->options, *at);
            at = &(*at)->next;
        } else {
            end_search(at);
        }
    }
}

void kv_searches_deinit(struct kv_searches *searches) {
    while (searches->first)
        end_search(&searches->first);
}
