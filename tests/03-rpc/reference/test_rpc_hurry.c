/* test_rpc_hurry.c - a client that is told that its peer is back (rpc_client_hurry). */
#include "mem.h"
#include "rpc_fixture.h"

/* Hangs up on so many dials, and leaves the later ones without an answer. */
struct doorman {
    struct fixture fixture;
    struct listener *listener;
    struct rpc_client *client;
    size_t hang_ups, dials, awaited;
    struct stream *kept[8];
    size_t kept_count;
};

static void forget(void *place, struct stream *stream, enum status reason) {
    (void)stream, (void)reason;
    *(struct stream **)place = NULL;
}

static const struct stream_handler kept_handler = {.on_close = forget};

static void on_dial(void *arg, struct stream *stream) {
    struct doorman *doorman = arg;
    if (++doorman->dials <= doorman->hang_ups) {
        stream_abort(stream);
    } else {
        assert_true(doorman->kept_count < ARRAY_LEN(doorman->kept));
        stream_set_handler(stream, &kept_handler, &doorman->kept[doorman->kept_count]);
        doorman->kept[doorman->kept_count++] = stream;
    }
}

/* Left to itself the client gives up no dial, and its pauses grow to an hour. */
static void doorman_init(struct doorman *doorman, size_t hang_ups) {
    struct rpc_client_options options = rpc_client_options_default();
    struct error error;
    options.backoff_min_ns = NS_PER_MS;
    options.backoff_max_ns = options.dial_timeout_ns = 3600 * NS_PER_S;
    *doorman = (struct doorman){.hang_ups = hang_ups};
    fixture_init(&doorman->fixture);
    doorman->fixture.client_context.handshake_timeout_ns = options.dial_timeout_ns;
    assert_ok(env_listen(doorman->fixture.env, "127.0.0.1", 0, on_dial, doorman, &doorman->listener,
                         &error),
              &error);
    doorman->client = rpc_client_new(&doorman->fixture.client_context, "127.0.0.1",
                                     listener_port(doorman->listener), &options);
}

static void doorman_deinit(struct doorman *doorman) {
    rpc_client_free(doorman->client);
    for (size_t i = 0; i < doorman->kept_count; i++)
        if (doorman->kept[i]) stream_abort(doorman->kept[i]);
    listener_close(doorman->listener);
    fixture_deinit(&doorman->fixture);
}

static void hurry_for_a_moment(struct doorman *doorman) {
    rpc_client_hurry(doorman->client);
    fixture_run_for(&doorman->fixture, NS_PER_MS);
}

static bool was_dialled(void *arg) {
    const struct doorman *doorman = arg;
    return doorman->dials >= doorman->awaited;
}

static void await_dials(struct doorman *doorman, size_t count) {
    doorman->awaited = count;
    fixture_run(&doorman->fixture, was_dialled, doorman);
}

TEST("3", 0, pauses_of_a_client_that_is_hurried_do_not_grow) {
    struct doorman doorman;
    doorman_init(&doorman, SIZE_MAX);
    while (doorman.dials < 30) /* hours, if they did */
        hurry_for_a_moment(&doorman);
    doorman_deinit(&doorman);
}

TEST("3", 0, a_dial_without_an_answer_begins_anew_but_only_once) {
    struct doorman doorman;
    doorman_init(&doorman, 1);
    await_dials(&doorman, 2);
    rpc_client_hurry(doorman.client);
    await_dials(&doorman, 3);
    for (int i = 0; i < 20; i++)
        hurry_for_a_moment(&doorman);
    assert_int_equal(3, doorman.dials);
    doorman_deinit(&doorman);
}

/* Between two absences of the doorman the client is connected to the fixture's server. */
TEST("3", 0, a_dial_begins_anew_in_every_absence_of_the_peer) {
    struct doorman doorman;
    doorman_init(&doorman, 0);
    for (int absence = 0; absence < 2; absence++) {
        rpc_client_move(doorman.client, "127.0.0.1", doorman.fixture.port_number);
        fixture_connect(&doorman.fixture, doorman.client);
        rpc_client_move(doorman.client, "127.0.0.1", listener_port(doorman.listener));
        doorman.hang_ups = doorman.dials + 1;
        await_dials(&doorman, doorman.hang_ups + 1);
        rpc_client_hurry(doorman.client);
        await_dials(&doorman, doorman.hang_ups + 2);
    }
    doorman_deinit(&doorman);
}

TEST("3", 0, the_first_dial_is_left_alone) {
    struct doorman doorman;
    doorman_init(&doorman, 0);
    await_dials(&doorman, 1);
    for (int i = 0; i < 20; i++)
        hurry_for_a_moment(&doorman);
    assert_int_equal(1, doorman.dials);
    doorman_deinit(&doorman);
}
