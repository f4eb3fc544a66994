/* test_kv_ranges.c - calls that ask the wrong range, and how they get to the right one. */
#include "harness.h"
#include "kv_router.h"
#include "port.h"
#include "store_fixture.h"

enum { CMD_TOO_WIDE = 105 };

/* Two ranges: 1 below "m", 2 from there on. What is known of the border is one byte. */
struct two_ranges {
    struct kv_ranges base;
    char border; /* 'z': not heard of yet */
    struct store *store;
    uint64_t served; /* the range that the store is for */
    uint64_t leaders[2];
};

static struct two_ranges *from_base(struct kv_ranges *base) { return (struct two_ranges *)base; }

static uint64_t range_of(const struct two_ranges *ranges, struct slice key) {
    return key.len > 0 && key.data[0] >= ranges->border ? 2 : 1;
}

static void find(struct kv_ranges *self, struct slice key, bool before, struct kv_route *out) {
    struct two_ranges *ranges = from_base(self);
    uint64_t range = range_of(ranges, key);
    (void)before;
    *out = (struct kv_route){.range.id = range,
                             .members = {1},
                             .member_count = 1,
                             .leader = &ranges->leaders[range - 1]};
}

static void learn(struct kv_ranges *self, struct slice description) {
    if (description.len == 1) from_base(self)->border = (char)description.data[0];
}

static enum status serve(struct kv_ranges *self, uint64_t range, struct slice key,
                         struct store **out) {
    const struct two_ranges *ranges = from_base(self);
    *out = ranges->store;
    if (range_of(ranges, key) != range) return STATUS_WRONG_RANGE;
    return ranges->served == range ? STATUS_OK : STATUS_NOT_LEADER;
}

static void describe(struct kv_ranges *self, struct slice key, struct buf *out) {
    (void)key;
    buf_append_byte(out, (uint8_t)from_base(self)->border);
}

static const struct kv_ranges_ops ops = {
    .find = find, .learn = learn, .serve = serve, .describe = describe};

/* ---- a server that knows, and a client that does not ----------------------------------------- */

struct scene {
    struct box box;
    struct command too_wide;
    struct two_ranges known, believed;
    struct rpc_context server_context, client_context;
    struct rpc_server *server;
    struct port *port;
    struct rpc_client *client;
    struct kv *kv;
    struct kv_call call;
    int answers;
    enum status status;
};

static struct rpc_client *client_of(void *arg, uint64_t node_id) {
    (void)node_id;
    return ((struct scene *)arg)->client;
}

static enum status declare_nothing(struct evaluation *evaluation, struct error *error) {
    (void)evaluation, (void)error;
    return STATUS_OK;
}

/* As a store will say that finds, under its latches, that a split has come first. */
static enum status find_border(struct evaluation *evaluation, struct error *error) {
    (void)evaluation;
    return error_set(error, STATUS_WRONG_RANGE, "it ends at m");
}

static void begin(struct scene *scene, uint64_t served) {
    *scene = (struct scene){.known = {.base.ops = &ops, .border = 'm', .served = served},
                            .believed = {.base.ops = &ops, .border = 'z'},
                            .too_wide = {.id = CMD_TOO_WIDE,
                                         .kind = COMMAND_WRITE,
                                         .name = "too wide",
                                         .declare = declare_nothing,
                                         .evaluate = find_border}};
    box_start(&scene->box, NULL, 0);
    struct env *env = scene->box.env;
    store_register(scene->box.store, &scene->too_wide);
    scene->known.store = scene->box.store;
    rpc_context_init(&scene->server_context, env, scene->box.metrics);
    rpc_context_init(&scene->client_context, env, scene->box.metrics);
    scene->server = rpc_server_new(&scene->server_context);
    kv_server_register_ranges(scene->server, &scene->known.base);
    struct port_options port_options = port_options_default();
    port_options.host = "127.0.0.1";
    struct error error;
    assert_ok(port_listen(env, &port_options, &scene->port, &error), &error);
    struct port_protocol protocol = rpc_server_protocol(scene->server);
    port_add(scene->port, &protocol);
    scene->client =
        rpc_client_new(&scene->client_context, "127.0.0.1", port_number(scene->port), NULL);
    struct kv_router_options options = {.env = env,
                                        .metrics = scene->box.metrics,
                                        .ranges = &scene->believed.base,
                                        .client = client_of,
                                        .client_arg = scene};
    scene->kv = kv_router_new(&options);
}

static void finish(struct scene *scene) {
    kv_router_free(scene->kv);
    rpc_client_free(scene->client);
    port_free(scene->port);
    box_turns(&scene->box, 2);
    rpc_server_free(scene->server);
    box_stop(&scene->box);
}

static void on_done(struct kv_call *call, enum status status, struct slice reply,
                    const struct error *error) {
    struct scene *scene = call->arg;
    (void)reply, (void)error;
    scene->answers++;
    scene->status = status;
}

static enum status ask_for(struct scene *scene, uint32_t command, const char *key,
                           uint64_t timeout_ns) {
    scene->answers = 0;
    scene->call = (struct kv_call){.command = command,
                                   .key = slice_of_string(key),
                                   .payload = SLICE_LITERAL("n=v"),
                                   .request = request_init(env_now_ns(scene->box.env) + timeout_ns),
                                   .done = on_done,
                                   .arg = scene};
    kv_start(scene->kv, &scene->call);
    while (scene->answers == 0)
        box_turns(&scene->box, 1);
    assert_int_equal(1, scene->answers);
    return scene->status;
}

TEST("8", 0, a_wrong_guess_is_answered_with_the_right_range_and_the_call_goes_there) {
    struct scene scene;
    begin(&scene, 2);
    assert_status(STATUS_OK, ask_for(&scene, CMD_APPEND, "n", 5 * NS_PER_S));
    assert_int_equal('m', scene.believed.border);
    assert_int_equal(1, scene.box.evaluations);
    finish(&scene);
}

TEST("8", 0, a_command_that_no_range_holds_all_of_is_given_back_to_be_cut) {
    struct scene scene;
    begin(&scene, 1);
    assert_status(STATUS_WRONG_RANGE, ask_for(&scene, CMD_TOO_WIDE, "a", 5 * NS_PER_S));
    assert_int_equal('m', scene.believed.border); /* by kv_locate the caller learns where */
    finish(&scene);
}

TEST("8", 2, a_node_without_the_range_sends_the_call_elsewhere_until_its_deadline) {
    struct scene scene;
    begin(&scene, 2);
    enum status status;
    do /* On a busy machine, the deadline can pass during an attempt instead of a pause. */
        status = ask_for(&scene, CMD_APPEND, "a", 100 * NS_PER_MS);
    while (status == STATUS_UNKNOWN_OUTCOME);
    assert_status(STATUS_DEADLINE, status);
    assert_int_equal(0, scene.box.evaluations);
    finish(&scene);
}
