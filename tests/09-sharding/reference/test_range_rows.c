/* test_range_rows.c - the directory as rows of the first range: who writes them, who reads them. */
#include "harness.h"
#include "mem.h"
#include "range_commands.h"
#include "ranges_world.h"
#include "rpc.h"
#include "store.pb-c.h"

struct answer {
    bool is_in;
    enum status status;
    size_t rows;
    bool is_whole; /* each row begins where the last one ends, and the last has no end */
};

static void on_answer(struct kv_call *call, enum status status, struct slice reply,
                      const struct error *error) {
    struct answer *answer = call->arg;
    struct arena arena;
    (void)error;
    arena_init(&arena, 0);
    const Cairn__RangeDescription *page =
        (Cairn__RangeDescription *)rpc_unpack(&cairn__range_description__descriptor, reply, &arena);
    *answer = (struct answer){true, status, page->n_ranges, true};
    for (size_t i = 0; i < page->n_ranges; i++) {
        struct slice next =
            i + 1 < page->n_ranges ? rpc_slice(page->ranges[i + 1]->start) : SLICE_EMPTY;
        if (!slice_equal(rpc_slice(page->ranges[i]->end), next)) answer->is_whole = false;
    }
    arena_deinit(&arena);
}

static bool is_in(void *answer) { return ((struct answer *)answer)->is_in; }

static struct answer ask_as(const char *principal, struct world *world, uint64_t node,
                            uint32_t command, const ProtobufCMessage *message) {
    struct answer answer = {0};
    struct client *client = &world->clients[0];
    struct env *env = sim_env(world->sim, node);
    buf_clear(&client->payload);
    rpc_pack(&client->payload, message);
    client->node = node;
    client->call = (struct kv_call){.command = command,
                                    .payload = buf_slice(&client->payload),
                                    .idempotent = true,
                                    .request = request_init(env_deadline_ns(env, 3 * NS_PER_S)),
                                    .done = on_answer,
                                    .arg = &answer};
    client->call.request.principal = principal;
    env_post(env, &client->task);
    assert_true(sim_run_until(world->sim, is_in, &answer, 10 * NS_PER_S));
    return answer;
}

static struct answer ask_first_range(struct world *world, uint64_t node, uint32_t command,
                                     const ProtobufCMessage *message) {
    return ask_as(NULL, world, node, command, message);
}

static void expect_rows(struct world *world, uint64_t node, const char *from, size_t rows) {
    Cairn__RangeLookup lookup = CAIRN__RANGE_LOOKUP__INIT;
    lookup.key = rpc_bytes(slice_of_string(from));
    sim_run(world->sim, 5 * NS_PER_S);
    struct answer answer = ask_first_range(world, node, RANGE_LOOKUP, &lookup.base);
    assert_status(STATUS_OK, answer.status);
    assert_int_equal(rows, answer.rows);
    assert_true(answer.is_whole);
}

TEST("1", 0, the_directory_has_a_row_for_every_range_from_the_key_on) {
    struct world *world = MEM_NEW(struct world);
    world_open(world, 1, RANGES_MAX);
    expect_rows(world, 1, "", RANGES_MAX);
    expect_rows(world, 2, "55", 3);
    world_close(world);
}

TEST("1", 0, a_split_is_published_though_its_leader_dies_at_once) {
    struct world *world = MEM_NEW(struct world);
    uint64_t leader;
    world_open(world, 2, 1);
    expect_rows(world, 1, "", 1);
    assert_status(STATUS_OK, split_and_wait(world, 1, 30));
    (void)store_leads(ranges_find(ranges_of(world, 1), RANGE_ID_FIRST)->store, &leader);
    crash(world, leader);
    expect_rows(world, leader % NODES + 1, "", 2);
    world_close(world);
}

TEST("1", 0, a_range_that_was_absorbed_loses_its_row) {
    struct world *world = MEM_NEW(struct world);
    world_open(world, 1, RANGES_MAX);
    expect_rows(world, 1, "", RANGES_MAX);
    assert_status(STATUS_OK, merge_and_wait(world, RANGE_ID_NEXT, RANGE_ID_NEXT + 1));
    expect_rows(world, 1, "", RANGES_MAX - 1);
    world_close(world);
}

static const struct kv_ops *router_ops;
static uint32_t failing_command;

static void start_unless_failing(struct kv *kv, struct kv_call *call) {
    struct error error;
    if (call->command == failing_command)
        call->done(call, error_set(&error, STATUS_DEADLINE, "no answer"), SLICE_EMPTY, &error);
    else
        router_ops->start(kv, call);
}

TEST("1", 0, a_publication_that_has_failed_is_repeated) {
    struct world *world = MEM_NEW(struct world);
    world_open(world, 5, 1);
    expect_rows(world, 1, "", 1);
    router_ops = ranges_node_kv(node_of(world, 1))->ops;
    struct kv_ops ops = *router_ops;
    ops.start = start_unless_failing;
    failing_command = RANGE_PUBLISH;
    for (uint64_t node = 1; node <= NODES; node++)
        ranges_node_kv(node_of(world, node))->ops = &ops;
    assert_status(STATUS_OK, split_and_wait(world, 1, 30));
    expect_rows(world, 1, "", 1);
    ops = *router_ops;
    expect_rows(world, 1, "", 2);
    world_close(world);
}

static void on_called(void *arg, enum status status, struct slice reply,
                      const struct error *error) {
    (void)reply, (void)error;
    *(struct answer *)arg = (struct answer){.is_in = true, .status = status};
}

/* As anybody who reaches the leader's port can. */
static enum status publish_from_outside(struct world *world, const Cairn__RangeDescription *news) {
    struct env *env = sim_env(world->sim, sim_add(world->sim, NULL, NULL));
    struct metrics *metrics = metrics_new();
    struct rpc_context rpc;
    struct answer answer = {0};
    struct buf payload = BUF_INIT;
    struct request request = request_init(env_deadline_ns(env, 3 * NS_PER_S));
    Cairn__StoreExecute head = CAIRN__STORE_EXECUTE__INIT;
    head.command = RANGE_PUBLISH;
    head.range = RANGE_ID_FIRST;
    rpc_pack_head(&payload, &head.base);
    rpc_pack(&payload, &news->base);
    rpc_context_init(&rpc, env, metrics);
    const char *host = sim_address(world->sim, leader_of(world, RANGE_ID_FIRST));
    struct rpc_client *client = rpc_client_new(&rpc, host, PORT, NULL);
    (void)rpc_call(client, METHOD_STORE_EXECUTE, buf_slice(&payload), &request, on_called, &answer);
    assert_true(sim_run_until(world->sim, is_in, &answer, 10 * NS_PER_S));
    rpc_client_free(client);
    metrics_free(metrics);
    buf_deinit(&payload);
    return answer.status;
}

TEST("1", 0, an_invented_descriptor_does_not_get_into_the_directory) {
    struct world *world = MEM_NEW(struct world);
    struct range_descriptor invented = range_guess(&(uint64_t){1}, 1);
    struct arena arena;
    arena_init(&arena, 0);
    invented.start = SLICE_LITERAL("m");
    invented.epoch = UINT64_MAX;
    Cairn__RangeDescriptor *forged = range_descriptor_to_wire(&invented, &arena);
    Cairn__RangeDescription news = CAIRN__RANGE_DESCRIPTION__INIT;
    news.ranges = &forged;
    news.n_ranges = 1;
    world_open(world, 3, 1);
    expect_rows(world, 1, "", 1);
    assert_status(STATUS_INVALID, publish_from_outside(world, &news));
    expect_rows(world, 1, "", 1);
    arena_deinit(&arena);
    world_close(world);
}

/* Node 1 forgets all ranges but the first, and reads in another. Returns how many it knows then. */
static size_t miss_once(struct world *world) {
    struct ranges *ranges = ranges_node_ranges(node_of(world, 1));
    struct range_routes *routes = CONTAINER_OF(ranges_routes(ranges), struct range_routes, ranges);
    range_directory_free(routes->directory);
    routes->directory = range_directory_new();
    range_directory_put(routes->directory, ranges_find(ranges, RANGE_ID_FIRST)->descriptor);
    assert_status(STATUS_OK, ask_and_wait(&world->clients[0], 1, 2, false));
    sim_run(world->sim, NS_PER_S);
    return range_directory_count(routes->directory);
}

TEST("1", 0, one_miss_fills_the_cache_with_a_page_of_rows) {
    struct world *world = MEM_NEW(struct world);
    world_open(world, 4, RANGES_MAX);
    expect_rows(world, 1, "", RANGES_MAX);
    assert_int_equal(RANGES_MAX, miss_once(world));
    world_close(world);
}

TEST("1", 0, the_directory_is_asked_again_after_a_lookup_has_failed) {
    struct world *world = MEM_NEW(struct world);
    world_open(world, 4, RANGES_MAX);
    expect_rows(world, 1, "", RANGES_MAX);
    struct kv *kv = ranges_node_kv(node_of(world, 1));
    router_ops = kv->ops;
    struct kv_ops ops = *router_ops;
    ops.start = start_unless_failing;
    failing_command = RANGE_LOOKUP;
    kv->ops = &ops;
    assert_true(miss_once(world) < RANGES_MAX);
    kv->ops = router_ops;
    assert_int_equal(RANGES_MAX, miss_once(world));
    world_close(world);
}

/* Group 2 is the clock, and after the largest id no other could be drawn. */
TEST("1", 0, a_split_with_an_id_that_cannot_have_been_drawn_is_refused) {
    static const uint64_t ids[] = {2, RANGE_ID_NEXT - 1, UINT64_MAX / 2, UINT64_MAX};
    struct world *world = MEM_NEW(struct world);
    Cairn__RangeSplit split = CAIRN__RANGE_SPLIT__INIT;
    split.key = rpc_bytes(SLICE_LITERAL("30"));
    world_open(world, 1, 1);
    for (size_t i = 0; i < ARRAY_LEN(ids); i++) {
        split.new_id = ids[i];
        assert_status(STATUS_INVALID,
                      ask_as(PRINCIPAL_NODE, world, 1, RANGE_SPLIT, &split.base).status);
    }
    assert_status(STATUS_OK, split_and_wait(world, 1, 30));
    world_close(world);
}

TEST("1", 0, a_client_does_not_choose_the_id_of_a_new_range) {
    struct world *world = MEM_NEW(struct world);
    Cairn__RangeSplit split = CAIRN__RANGE_SPLIT__INIT;
    split.key = rpc_bytes(SLICE_LITERAL("30"));
    split.new_id = 100;
    world_open(world, 1, 1);
    expect_rows(world, 1, "", 1);
    uint64_t leader = leader_of(world, RANGE_ID_FIRST); /* what a node passes on is a node's */
    assert_status(STATUS_INVALID, ask_first_range(world, leader, RANGE_SPLIT, &split.base).status);
    assert_status(STATUS_OK,
                  ask_as(PRINCIPAL_NODE, world, leader, RANGE_SPLIT, &split.base).status);
    world_close(world);
}
