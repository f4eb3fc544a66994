/* test_sim_net_model.c - three machines under random partitions, against a count of the bytes that
 * each direction of a connection has let through. Machine 1 is connected to 2 and 3. */
#include <inttypes.h>

#include "env_sim_impl.h"
#include "property.h"
#include "sim_fixture.h"

enum { MACHINES = 3, PORT = 7, ENDS_MAX = 8, LATENCY_MAX_US = 500, TURN_US = 20, SETTLE_US = 5000 };

/* One end of a connection. The bytes of a direction count upwards from 0. */
struct end {
    struct stream *stream;
    uint8_t written, let_through, received;
    bool is_open;
};

struct peer {
    struct listener *listener;
    struct end ends[ENDS_MAX];
    size_t count;
};

static struct sim *sim;
static struct peer peers[MACHINES + 1];

static void on_open(void *arg, struct stream *stream) {
    (void)stream;
    ((struct end *)arg)->is_open = true;
}

static void on_input(void *arg, struct stream *stream) {
    struct end *end = arg;
    struct slice input = stream_input(stream);
    for (size_t i = 0; i < input.len; i++, end->received++)
        assert_holds(5, input.data[i] == end->received, "byte %d arrives in the place of byte %d",
                     input.data[i], end->received);
    stream_consume(stream, input.len);
}

static void on_close(void *arg, struct stream *stream, enum status reason) {
    struct end *end = arg;
    (void)stream, (void)reason;
    end->stream = NULL;
    end->is_open = false;
}

static const struct stream_handler handler = {
    .on_open = on_open, .on_input = on_input, .on_close = on_close};

static void on_accept(void *arg, struct stream *stream) {
    struct peer *peer = arg;
    assert_true(peer->count < ENDS_MAX);
    peer->ends[peer->count] = (struct end){.stream = stream, .is_open = true};
    stream_set_handler(stream, &handler, &peer->ends[peer->count++]);
}

static void *start_peer(struct env *env, const void *options, struct error *error) {
    struct peer *peer = &peers[(const struct peer *)options - peers];
    *peer = (struct peer){0};
    assert_ok(env_listen(env, "", PORT, on_accept, peer, &peer->listener, error), error);
    return peer;
}

static void end_peer(void *node) {
    struct peer *peer = node;
    for (size_t i = 0; i < peer->count; i++)
        if (peer->ends[i].stream) stream_abort(peer->ends[i].stream);
    listener_close(peer->listener);
}

static void run_us(uint64_t us) { sim_run(sim, us * NS_PER_US); }

static struct end *dial(uint64_t from, uint64_t to) {
    struct end *end = &peers[from].ends[peers[from].count++];
    end->stream = env_dial(sim_env(sim, from), sim_address(sim, to), PORT, NS_PER_S, &handler, end);
    return end;
}

/* The end on machine `at` of its connection with `other`. */
static struct end *end_of(uint64_t at, uint64_t other) {
    return &peers[at].ends[at == 1 ? other - 2 : 0];
}

static void connect_peers(uint64_t seed) {
    static const struct node_ops ops = {start_peer, end_peer, end_peer};
    sim = new_sim(seed);
    for (uint64_t id = 1; id <= MACHINES; id++)
        assert_ok(sim_start(sim, sim_add(sim, &ops, &peers[id]), NULL), NULL);
    dial(1, 2);
    dial(1, 3);
    run_us(SETTLE_US);
    expect(end_of(1, 2)->is_open && end_of(1, 3)->is_open, "a connection is never established");
}

static void send_byte(uint64_t from, uint64_t to) {
    struct end *end = end_of(from, to);
    note("%" PRIu64 " sends byte %d to %" PRIu64, from, end->written, to);
    stream_write(end->stream, slice_of(&end->written, 1));
    end->written++;
}

static void check_latency(void *arg, const struct sim_message *message) {
    (void)arg;
    assert_holds(5, message->arrives_ns <= sim->now_ns + LATENCY_MAX_US * NS_PER_US,
                 "a segment arrives later than its latency and its predecessor require");
    assert_holds(5, message->arrives_ns != 0 || sim->cut[message->from][message->to],
                 "a segment from %" PRIu64 " to %" PRIu64 " is held, although its link is up",
                 message->from, message->to);
    assert_holds(5,
                 message->arrives_ns == 0 ||
                     message->arrives_ns >= message->sent_ns + sim->options.latency_min_ns,
                 "a segment arrives sooner than any latency allows");
}

static void check_direction(uint64_t from, uint64_t to, bool has_settled) {
    struct end *sender = end_of(from, to), *receiver = end_of(to, from);
    if (!sim->cut[from][to]) sender->let_through = sender->written;
    assert_holds(5, receiver->is_open, "a connection has broken without a crash");
    assert_holds(5, receiver->received <= sender->let_through,
                 "a byte from %" PRIu64 " to %" PRIu64 " has crossed a partition", from, to);
    assert_holds(5, !has_settled || receiver->received == sender->let_through,
                 "%d bytes from %" PRIu64 " to %" PRIu64 " should have arrived, not %d",
                 sender->let_through, from, to, receiver->received);
}

static void check_network(uint64_t after_us) {
    run_us(after_us);
    sim_each_message(sim, check_latency, NULL);
    for (uint64_t other = 2; other <= MACHINES; other++) {
        check_direction(1, other, after_us == SETTLE_US);
        check_direction(other, 1, after_us == SETTLE_US);
    }
}

PROPERTY_TEST("faults", 5, partitions_hold_back_exactly_their_own_bytes_in_order, 150) {
    connect_peers(draw_u64(1, 1000));
    for (size_t i = 0; draw_more(i, 40); i++) {
        uint64_t other = 2 + draw_below(2), from = draw_bool() ? other : 1, to = 1 + other - from;
        if (draw_chance(30)) {
            bool cuts = !sim->cut[from][to];
            note("sim_cut_one_way(sim, %" PRIu64 ", %" PRIu64 ", %d)", from, to, cuts);
            sim_cut_one_way(sim, from, to, cuts);
        } else {
            send_byte(from, to);
        }
        check_network(draw_chance(10) ? SETTLE_US : TURN_US);
    }
    note("sim_heal(sim)");
    sim_heal(sim);
    check_network(SETTLE_US);
    sim_free(sim);
}

static void expect_quiet_network(void) {
    run_us(SETTLE_US);
    uint64_t segments = sim->segment_count;
    run_us(SETTLE_US);
    assert_holds(5, sim->segment_count == segments, "two ends exchange segments forever");
}

static void crash(uint64_t id, bool silent) {
    note("%" PRIu64 " crashes, %s", id, silent ? "silently" : "and is not silent");
    sim->machines[id]->silent = silent;
    sim_crash(sim, id, LOSE_NONE);
}

static void restart(uint64_t id) {
    note("%" PRIu64 " restarts", id);
    assert_ok(sim_start(sim, id, NULL), NULL);
}

EXHAUSTIVE_TEST("faults", 5, a_crash_of_either_side_breaks_its_connection_and_no_other) {
    uint64_t victim = 1 + draw_below(2), survivor = 3 - victim;
    bool silent = draw_bool(), is_cut = draw_bool(), both_crash = draw_bool();
    connect_peers(1);
    if (is_cut) note("a partition starts");
    sim_cut(sim, 1, 2, is_cut);
    crash(victim, silent);
    restart(victim);
    if (both_crash) crash(survivor, false);
    if (both_crash) restart(survivor);
    if (is_cut) note("the partition heals");
    sim_heal(sim);
    expect_quiet_network();
    if (!both_crash) {
        bool survivor_is_connected = end_of(survivor, victim)->is_open;
        assert_model(5, silent, survivor_is_connected);
        if (silent) send_byte(survivor, victim);
        expect_quiet_network();
        survivor_is_connected = end_of(survivor, victim)->is_open;
        assert_model(5, false, survivor_is_connected);
        if (victim == 2) assert_holds(5, end_of(1, 3)->is_open, "1 has lost its connection to 3");
    }
    sim_free(sim);
}

TEST("faults", 5, a_syn_in_a_partition_is_lost_and_not_held) {
    connect_peers(1);
    sim_cut(sim, 2, 3, true);
    struct end *end = dial(2, 3);
    run_us(SETTLE_US);
    sim_heal(sim);
    run_us(SETTLE_US);
    expect(!end->is_open, "a SYN that was sent during a partition has arrived after it healed");
    sim_free(sim);
}

TEST("faults", 5, a_syn_ack_for_an_earlier_boot_gets_a_reset) {
    connect_peers(1);
    dial(2, 3);
    run_us(TURN_US);
    crash(2, true);
    restart(2);
    expect_quiet_network();
    expect(peers[3].count == 2 && !peers[3].ends[1].is_open,
           "3 has accepted a connection of an earlier boot of 2, and its SYN_ACK got no RESET");
    sim_free(sim);
}

TEST("faults", 0, about_half_of_all_power_failures_are_silent) {
    int silent = 0;
    connect_peers(1);
    for (int i = 0; i < 400; i++) {
        sim_crash(sim, 2, LOSE_ALL_UNSYNCED);
        silent += sim->machines[2]->silent;
        assert_ok(sim_start(sim, 2, NULL), NULL);
    }
    if (silent < 150 || silent > 250) fail_msg("%d of 400 power failures were silent", silent);
    sim_free(sim);
}

/* ---- the worked trace ----------------------------------------------------------------------- */

static void set_latency_us(uint64_t us) {
    sim->options.latency_min_ns = sim->options.latency_max_ns = us * NS_PER_US;
}

struct arrivals {
    uint64_t expected_ns;
    int count;
};

static void count_arrival(void *arg, const struct sim_message *message) {
    struct arrivals *arrivals = arg;
    assert_model(5, arrivals->expected_ns, message->arrives_ns);
    arrivals->count++;
}

/* `expected_ns` 0: they are held. */
static void expect_arrivals(int segments, uint64_t expected_ns) {
    struct arrivals arrivals = {expected_ns, 0};
    sim_each_message(sim, count_arrival, &arrivals);
    assert_model(5, segments, arrivals.count);
}

RANDOM_TEST("faults", 5, the_segments_of_the_worked_trace_arrive_as_the_lesson_shows) {
    connect_peers(1);
    uint64_t start_ns = sim->now_ns;
    set_latency_us(300);
    send_byte(1, 2);
    run_us(10);
    set_latency_us(100);
    send_byte(1, 2);
    run_us(0);
    expect_arrivals(2, start_ns + 300 * NS_PER_US);
    run_us(390);
    sim_cut(sim, 1, 2, true);
    for (int i = 0; i < 2; i++) {
        send_byte(1, 2);
        run_us(250);
    }
    expect_arrivals(2, 0);
    set_latency_us(200);
    sim_heal(sim);
    expect_arrivals(2, start_ns + 1100 * NS_PER_US);
    set_latency_us(100);
    run_us(300);
    assert_model(5, 4, end_of(2, 1)->received);
    crash(2, true);
    run_us(100);
    send_byte(1, 2);
    run_us(0);
    expect_arrivals(1, start_ns + 1400 * NS_PER_US);
    expect_quiet_network();
    expect(end_of(1, 2)->is_open, "a machine that is off has reset a connection");
    sim_free(sim);
}
