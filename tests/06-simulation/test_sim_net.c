/* The simulated network: order, delay, cuts, resets; and whole histories with all of them. */
#include <string.h>

#include "buf.h"
#include "harness.h"
#include "mem.h"
#include "sim_fixture.h"

/* ---- streams -------------------------------------------------------------------------------- */

/* A node that sends back what it gets. */
struct echo {
    struct env *env;
    struct listener *listener;
    struct stream *streams[64];
    size_t count;
};

static void echo_input(void *arg, struct stream *stream) {
    (void)arg;
    struct slice input = stream_input(stream);
    stream_write(stream, input);
    stream_consume(stream, input.len);
}

static void echo_close(void *arg, struct stream *stream, enum status reason) {
    struct echo *echo = arg;
    (void)reason;
    for (size_t i = 0; i < echo->count; i++)
        if (echo->streams[i] == stream) echo->streams[i] = echo->streams[--echo->count];
}

static void echo_accept(void *arg, struct stream *stream) {
    static const struct stream_handler handler = {.on_input = echo_input, .on_close = echo_close};
    struct echo *echo = arg;
    echo->streams[echo->count++] = stream;
    stream_set_handler(stream, &handler, echo);
}

static void *echo_start(struct env *env, const void *options, struct error *error) {
    (void)options;
    struct echo *echo = MEM_NEW(struct echo);
    echo->env = env;
    if (env_listen(env, "", 7, echo_accept, echo, &echo->listener, error) == STATUS_OK) return echo;
    mem_free(echo);
    return NULL;
}

static void echo_end(void *node) {
    struct echo *echo = node;
    while (echo->count > 0) {
        struct stream *stream = echo->streams[--echo->count];
        stream_write(stream, SLICE_LITERAL("bye"));
        stream_close(stream);
    }
    listener_close(echo->listener);
    mem_free(echo);
}

static const struct node_ops echo_ops = {echo_start, echo_end, echo_end};

struct client {
    struct env *env;
    struct stream *stream;
    struct buf received;
    bool open, closed, slow;
    enum status reason;
};

static void client_open(void *arg, struct stream *stream) {
    (void)stream;
    ((struct client *)arg)->open = true;
}

static void client_input(void *arg, struct stream *stream) {
    struct client *client = arg;
    if (client->slow) return;
    struct slice input = stream_input(stream);
    buf_append_slice(&client->received, input);
    stream_consume(stream, input.len);
}

static void client_close(void *arg, struct stream *stream, enum status reason) {
    struct client *client = arg;
    (void)stream;
    client->closed = true;
    client->stream = NULL;
    client->reason = reason;
}

static const struct stream_handler client_handler = {
    .on_open = client_open, .on_input = client_input, .on_close = client_close};

struct scene {
    struct sim *sim;
    uint64_t server, machine;
    struct client client;
};

static void dial(struct scene *scene, uint16_t port) {
    struct client *client = &scene->client;
    client->env = sim_env(scene->sim, scene->machine);
    client->stream = env_dial(client->env, sim_address(scene->sim, scene->server), port,
                              2 * NS_PER_S, &client_handler, client);
}

static void set_scene(struct scene *scene, uint64_t seed) {
    *scene = (struct scene){.sim = new_sim(seed)};
    struct error error;
    scene->server = sim_add(scene->sim, &echo_ops, NULL);
    scene->machine = sim_add(scene->sim, NULL, NULL);
    assert_ok(sim_start(scene->sim, scene->server, &error), &error);
    dial(scene, 7);
    sim_run(scene->sim, 10 * NS_PER_MS);
    assert_true(scene->client.open);
}

static void leave(struct scene *scene) {
    stream_abort(scene->client.stream);
    buf_deinit(&scene->client.received);
    sim_free(scene->sim);
}

static void write_number(struct scene *scene, uint32_t number) {
    stream_write(scene->client.stream, slice_of(&number, sizeof(number)));
}

static void assert_numbers(struct scene *scene, uint32_t count) {
    assert_int_equal(count * sizeof(uint32_t), scene->client.received.len);
    for (uint32_t i = 0; i < count; i++) {
        uint32_t number;
        memcpy(&number, scene->client.received.data + i * sizeof(number), sizeof(number));
        assert_int_equal(i, number);
    }
}

TEST("faults", 5, a_stream_delivers_all_bytes_in_order) {
    struct scene scene;
    set_scene(&scene, 5);
    for (uint32_t i = 0; i < 2000; i++) {
        write_number(&scene, i);
        if (i % 7 == 0) sim_run(scene.sim, 100 * NS_PER_US);
    }
    sim_run(scene.sim, NS_PER_S);
    assert_numbers(&scene, 2000);
    leave(&scene);
}

TEST("faults", 5, a_reader_that_pauses_is_felt_by_its_writer_and_loses_nothing) {
    struct scene scene;
    set_scene(&scene, 5);
    scene.client.slow = true;
    enum { NUMBERS = 2000000 };
    for (uint32_t i = 0; i < NUMBERS; i++)
        write_number(&scene, i);
    sim_run(scene.sim, NS_PER_S);
    struct echo *echo = sim_node(scene.sim, scene.server);
    assert_true(stream_pending(echo->streams[0]) > 0);
    assert_true(stream_input(scene.client.stream).len < 1024 * 1024);
    scene.client.slow = false;
    client_input(&scene.client, scene.client.stream);
    sim_run(scene.sim, 60 * NS_PER_S);
    assert_numbers(&scene, NUMBERS);
    leave(&scene);
}

TEST("faults", 0, a_dial_to_a_port_where_nobody_listens_is_unavailable) {
    struct scene scene;
    set_scene(&scene, 5);
    stream_close(scene.client.stream);
    dial(&scene, 8);
    sim_run(scene.sim, 10 * NS_PER_MS);
    assert_true(scene.client.closed);
    assert_status(STATUS_UNAVAILABLE, scene.client.reason);
    leave(&scene);
}

TEST("faults", 0, a_dial_to_a_machine_that_is_off_times_out) {
    struct scene scene;
    set_scene(&scene, 5);
    stream_close(scene.client.stream);
    sim_crash(scene.sim, scene.server, LOSE_ALL_UNSYNCED);
    dial(&scene, 7);
    sim_run(scene.sim, 3 * NS_PER_S);
    assert_true(scene.client.closed);
    assert_status(STATUS_DEADLINE, scene.client.reason);
    leave(&scene);
}

TEST("faults", 0, an_orderly_close_delivers_what_was_written_first) {
    struct scene scene;
    set_scene(&scene, 5);
    sim_stop(scene.sim, scene.server);
    sim_run(scene.sim, 10 * NS_PER_MS);
    assert_true(scene.client.closed);
    assert_status(STATUS_CLOSED, scene.client.reason);
    assert_slice_equal(SLICE_LITERAL("bye"), buf_slice(&scene.client.received));
    leave(&scene);
}

TEST("faults", 5, a_crash_breaks_streams_at_once_or_when_the_other_side_next_sends) {
    int at_once = 0, later = 0;
    for (uint64_t seed = 1; seed <= 20; seed++) {
        struct scene scene;
        struct error error;
        set_scene(&scene, seed);
        sim_crash(scene.sim, scene.server, LOSE_ALL_UNSYNCED);
        sim_run(scene.sim, 10 * NS_PER_MS);
        if (scene.client.closed) {
            at_once++;
        } else {
            later++;
            assert_ok(sim_start(scene.sim, scene.server, &error), &error);
            write_number(&scene, 1);
            sim_run(scene.sim, 10 * NS_PER_MS);
            assert_true(scene.client.closed);
        }
        assert_status(STATUS_IO, scene.client.reason);
        leave(&scene);
    }
    assert_true(at_once > 0 && later > 0);
}

TEST("faults", 5, a_partition_delays_what_is_sent_until_it_heals) {
    struct scene scene;
    set_scene(&scene, 5);
    sim_cut(scene.sim, scene.server, scene.machine, true);
    for (uint32_t i = 0; i < 10; i++) {
        write_number(&scene, i);
        sim_run(scene.sim, 10 * NS_PER_MS);
    }
    assert_int_equal(0, scene.client.received.len);
    sim_heal(scene.sim);
    sim_run(scene.sim, 10 * NS_PER_MS);
    assert_numbers(&scene, 10);
    leave(&scene);
}

TEST("faults", 5, a_dial_across_a_partition_times_out) {
    struct scene scene;
    set_scene(&scene, 5);
    stream_close(scene.client.stream);
    sim_run(scene.sim, 10 * NS_PER_MS);
    sim_cut(scene.sim, scene.server, scene.machine, true);
    dial(&scene, 7);
    sim_run(scene.sim, 3 * NS_PER_S);
    assert_true(scene.client.closed);
    assert_status(STATUS_DEADLINE, scene.client.reason);
    leave(&scene);
}

struct sighting {
    size_t on_their_way, held;
    struct sim_message last;
};

static void see_message(void *arg, const struct sim_message *message) {
    struct sighting *sighting = arg;
    sighting->last = *message;
    if (message->arrives_ns)
        sighting->on_their_way++;
    else
        sighting->held++;
}

static struct sighting look_at_network(const struct scene *scene) {
    struct sighting sighting = {0};
    sim_each_message(scene->sim, see_message, &sighting);
    return sighting;
}

TEST("faults", 0, message_is_seen_until_it_arrives_and_as_held_behind_a_cut) {
    struct scene scene;
    set_scene(&scene, 5);
    write_number(&scene, 0);
    sim_run(scene.sim, 20 * NS_PER_US); /* the turn ends; the network takes 50 us at least */
    struct sighting seen = look_at_network(&scene);
    assert_int_equal(1, seen.on_their_way);
    assert_true(seen.last.from == scene.machine && seen.last.to == scene.server);
    assert_true(seen.last.arrives_ns > sim_now_ns(scene.sim));
    sim_run(scene.sim, 10 * NS_PER_MS);
    assert_int_equal(0, look_at_network(&scene).on_their_way);
    sim_cut(scene.sim, scene.server, scene.machine, true);
    write_number(&scene, 1);
    sim_run(scene.sim, 10 * NS_PER_MS);
    assert_int_equal(1, look_at_network(&scene).held);
    leave(&scene);
}

/* ---- a seed is one history ------------------------------------------------------------------ */

static uint64_t history(uint64_t seed, uint64_t *events) {
    struct scene scene;
    set_scene(&scene, seed);
    struct prng *prng = sim_prng(scene.sim);
    for (uint32_t i = 0; i < 300; i++) {
        struct error error;
        if (scene.client.stream) write_number(&scene, i);
        if (scene.client.closed) {
            scene.client.closed = false;
            dial(&scene, 7);
        }
        uint64_t fault = prng_below(prng, 40);
        if (fault == 0) sim_crash(scene.sim, scene.server, LOSE_SOME);
        if (fault == 1) sim_cut(scene.sim, scene.server, scene.machine, true);
        if (fault == 2) sim_heal(scene.sim);
        if (fault >= 35 && !sim_is_up(scene.sim, scene.server))
            assert_ok(sim_start(scene.sim, scene.server, &error), &error);
        sim_run(scene.sim, prng_between(prng, 1, 20 * NS_PER_MS));
    }
    uint64_t hash = sim_trace_hash(scene.sim);
    *events = sim_event_count(scene.sim);
    leave(&scene);
    return hash;
}

TEST("faults", 1, a_seed_is_one_history_with_all_its_faults) {
    uint64_t events[3];
    uint64_t first = history(7, &events[0]), second = history(7, &events[1]);
    uint64_t other = history(8, &events[2]);
    expect(events[0] > 100, "in a busy history hardly anything happens");
    assert_int_equal(events[0], events[1]);
    expect(first == second, "two runs of seed 7 end with different hashes");
    expect(first != other, "seed 7 and seed 8 end with the same hash");
}

static uint64_t hash_of_a_word(uint32_t word) {
    struct scene scene;
    set_scene(&scene, 7);
    write_number(&scene, word);
    sim_run(scene.sim, 10 * NS_PER_MS);
    uint64_t hash = sim_trace_hash(scene.sim);
    leave(&scene);
    return hash;
}

TEST("faults", 1, the_trace_tells_apart_which_bytes_were_sent) {
    uint64_t first = hash_of_a_word(1), again = hash_of_a_word(1), other = hash_of_a_word(2);
    expect(first == again, "two runs of seed 7 end with different hashes");
    expect(first != other, "the hash is the same whatever was sent");
}

TEST("faults", 7, many_histories_end_without_a_trace_of_crashed_nodes) {
    TEST_LIMIT(30000);
    for (uint64_t seed = 1; seed <= 50; seed++) {
        uint64_t events;
        history(seed, &events);
    }
}
