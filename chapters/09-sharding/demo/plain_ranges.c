/* plain_ranges.c - see the header. */
#include "plain_ranges.h"

#include "kv_router.h"
#include "mem.h"
#include "peers.h"
#include "plain_commands.h"
#include "range_merge.h"
#include "range_publisher.h"
#include "range_service.h"

struct plain_ranges {
    const struct group_node_parts *parts;
    struct ticket_clock *tickets;
    struct ranges *ranges;
    struct kv *kv; /* to their leaders, for cuts */
    struct range_service service;
    struct range_publisher *publisher;
    struct range_merger *merger;
};

const struct range_layout plain_layout = {
    .spaces = {STORE_SPACE_DATA}, .encode = buf_append_slice, .decode = buf_append_slice};

/* ---- a range -------------------------------------------------------------------------------- */

static void *open_store(void *arg, const struct range_descriptor *range) {
    const struct plain_ranges *plain = arg;
    struct store_options options = {.env = plain->parts->env,
                                    .engine = plain->parts->engine,
                                    .tickets = plain->tickets,
                                    .range = range->id,
                                    .start = range->start,
                                    .end = range->end,
                                    .metrics = plain->parts->metrics};
    struct store *store = store_new(&options);
    plain_commands_register(store);
    return store;
}

static struct store *itself(void *store) { return store; }
static void free_store(void *store) { store_free(store); }

static const struct range_machine machine = {
    .open = open_store, .store = itself, .free = free_store};

/* ---- all of them ---------------------------------------------------------------------------- */

static enum status open_ranges(struct plain_ranges *plain, struct error *error) {
    const struct group_node_parts *parts = plain->parts;
    uint64_t nodes[RAFT_MAX_VOTERS];
    for (size_t i = 0; i < parts->members->member_count; i++)
        nodes[i] = parts->members->members[i].node_id;
    TRY(ranges_create(parts->log, NULL, 0, nodes, parts->members->member_count, error));
    struct ranges_options options = {.env = parts->env,
                                     .log = parts->log,
                                     .engine = parts->engine,
                                     .replicas = parts->replicas,
                                     .layout = &plain_layout,
                                     .machine = &machine,
                                     .machine_arg = plain};
    return ranges_open(&options, &plain->ranges, error);
}

static struct rpc_client *client_of(void *arg, uint64_t node_id) {
    const struct plain_ranges *plain = arg;
    return peers_client(plain->parts->peers, node_id);
}

enum status plain_ranges_open(const struct group_node_parts *parts, struct ticket_clock *tickets,
                              struct plain_ranges **out, struct error *error) {
    struct plain_ranges *plain = *out = MEM_NEW(struct plain_ranges);
    plain->parts = parts;
    plain->tickets = tickets;
    TRY(open_ranges(plain, error));
    struct kv_ranges *routes = ranges_routes(plain->ranges);
    struct kv_router_options router = {.env = parts->env,
                                       .metrics = parts->metrics,
                                       .node_id = parts->node_id,
                                       .ranges = routes,
                                       .client = client_of,
                                       .client_arg = plain};
    plain->kv = kv_router_new(&router);
    plain->publisher = range_publisher_new(plain->ranges, plain->kv);
    plain->merger = range_merger_new(plain->ranges, plain->kv, parts->peers, parts->server);
    kv_server_register_ranges(parts->server, routes);
    plain->service = (struct range_service){.ranges = plain->ranges, .kv = plain->kv};
    range_service_register(&plain->service, parts->server);
    return STATUS_OK;
}

void plain_ranges_stop(struct plain_ranges *plain) {
    if (!plain) return;
    ranges_close(plain->ranges);
    if (plain->kv) kv_router_free(plain->kv);
    range_publisher_free(plain->publisher);
    range_merger_free(plain->merger);
}

void plain_ranges_free(struct plain_ranges *plain) {
    if (!plain) return;
    ranges_free(plain->ranges);
    mem_free(plain);
}
