/* challenge_fast_reads.c - cheap reads, and the ways in which a node comes to answer with old data.
 *
 * The faults use one key. Every node has readers of its own, and the writer avoids the old
 * leader. */
#include "load.h"

enum { CLIENTS = 16, PAUSE_US = 4000, LIMIT_MS = 250, LONE_LIMIT_US = 7000 };
enum { ATTEMPT_MS = 20, BACKLOG = 200, BUSY_READERS = 6 };

static struct load written_keys(void) {
    costs_charge(GROUP_COSTS);
    struct load load = {load_fastest_node(), CLIENTS, .pause_us = PAUSE_US, .limit_ms = LIMIT_MS};
    load_measure("write, 16 clients", load, 400);
    load.writers = 0;
    return load;
}

static void cheap_reads(void) {
    struct load load = written_keys();
    load.readers = CLIENTS;
    challenge_score(points_of(load_measure("GET, 16 clients", load, 4000)));
}

static void lone_reader(void) {
    struct load load = written_keys();
    load.readers = 1;
    load_require_prompt("GET, 1 client", load, LONE_LIMIT_US);
}

static void prompt_reads(void) {
    struct load load = written_keys();
    load.readers = CLIENTS;
    load_require_near_plain(load, 1);
    load.writers = 2;
    load_require_near_plain(load, 1);
    load_require_near_plain_in_outages(load);
}

/* Every node has read the old value of the key, and may remember it. */
static void read_after_each_kind_of_write(struct client *writer, struct client **readers) {
    static const char *const script[][3] = {{"GET kinds", "NONE", "NONE"},
                                            {"PUT kinds 1", "OK", "VALUE 1"},
                                            {"ADD kinds 1", "VALUE 2", "VALUE 2"},
                                            {"DEL kinds", "OK", "NONE"},
                                            {"ONCE kinds 1 ADD kinds 3", "VALUE 3", "VALUE 3"},
                                            {"ONCE kinds 2 PUT kinds 4", "OK", "VALUE 4"},
                                            {"ONCE kinds 3 DEL kinds", "OK", "NONE"}};
    for (size_t line = 0; line < ARRAY_LEN(script); line++) {
        writer->topic = "kinds";
        client_expect(writer, script[line][0], script[line][1]);
        for (unsigned i = 0; i < 3 * GROUP_SIZE; i++) {
            struct client *reader = readers[i % GROUP_SIZE];
            reader->topic = "kinds";
            const char *reply = client_ask(reader, "GET kinds");
            if (!reply_is_unknown(reply)) client_check(reader, "GET kinds", reply, script[line][2]);
        }
    }
}

/* A follower hears of a commit after the writer does. */
static void fresh_reads(void) {
    costs_charge(GROUP_COSTS);
    unsigned leader = load_fastest_node();
    struct cell *cell = cell_new();
    struct client *writer = client_new(leader), *readers[GROUP_SIZE];
    for (unsigned i = 0; i < GROUP_SIZE; i++)
        readers[i] = client_new(i + 1);
    read_after_each_kind_of_write(writer, readers);
    for (unsigned i = 0; i < 60; i++) {
        if (i == 30) cluster_slow_disk(leader % 3 + 1, 20);
        cell_retry(cell_write, writer, cell, 0);
        cell_read(readers[cluster_random(0, GROUP_SIZE - 1)], cell);
    }
    for (unsigned node = 1; node <= GROUP_SIZE; node++)
        load_start(
            (struct load){node, .writers = node == 1, .readers = CLIENTS / 2, .pause_us = 2000});
    load_await(3000);
}

static struct {
    struct cell *cell;
    unsigned leader, a, b; /* the leader at the start of the round, and its followers */
    struct client *client; /* stays connected to that leader */
    bool reads, writes;
    bool is_busy;     /* more clients read on that leader, and one writes another key there */
    unsigned written; /* by the worker */
} play;

static void reader_step(struct client *client, void *arg) {
    (void)arg;
    client->timeout_ms = ATTEMPT_MS;
    if (play.reads) cell_read(client, play.cell);
    client_sleep(cluster_random(1, 10));
}

/* `cell` is the writer's own key, and NULL for a reader. */
static void busy_step(struct client *client, void *cell) {
    client->timeout_ms = ATTEMPT_MS;
    while (!play.is_busy || !play.reads)
        client_sleep(ATTEMPT_MS);
    if (client->node != play.leader) client_reconnect(client, play.leader);
    if (cell)
        cell_write(client, cell);
    else
        cell_read(client, play.cell);
    client_sleep(cluster_random(1, cell ? 10 : 4));
}

/* It gives up early, so that it writes as soon as there is a new leader, but not always. */
static void writer_step(struct client *client, void *arg) {
    (void)arg;
    client->timeout_ms = cluster_random(0, 30) ? ATTEMPT_MS : 10 * ATTEMPT_MS;
    if (play.writes) {
        client_reconnect(client, cluster_random(0, 1) ? play.a : play.b);
        play.written += cell_write(client, play.cell);
    }
    client_sleep(cluster_random(1, 5));
}

static void await_new_write(void) {
    play.writes = true;
    for (unsigned before = play.written; play.written == before; client_sleep(1))
        if (cluster_now_ms() > cluster_changed_ms() + PROGRESS_TIMEOUT_MS)
            grader_fail(FAILURE_NO_PROGRESS, "",
                        "Two nodes that can reach each other served no write for 30 s.");
}

static void depose(void) {
    cluster_isolate(play.leader);
    if (cluster_random(0, 1)) {
        cluster_note_fault("fault", play.leader,
                           mem_printf("the wall clock of node %u goes back a minute", play.leader));
        sim_set_wall_offset(cluster_sim(), play.leader, -60 * (int64_t)NS_PER_S);
    }
    await_new_write();
}

/* The read is waiting when the old leader wakes up. */
static void pause_leader(void) {
    cluster_isolate(play.leader);
    cluster_pause(play.leader, cluster_random(1000, 2000));
    play.reads = false;
    await_new_write();
    cell_read(play.client, play.cell);
}

static void restart_leader(void) {
    cluster_crash(play.leader);
    await_new_write();
    cluster_isolate(play.leader);
    cluster_start(play.leader);
}

/* The old leader logs a write that is never committed, while its lease is still valid. */
static void lose_write(void) {
    struct client *client = client_new(play.leader);
    client->timeout_ms = 2 * ATTEMPT_MS;
    play.reads = true;
    cluster_isolate(play.leader);
    cell_write(client, play.cell);
    client_sleep(1500);
}

static void cut_follower(void) {
    cluster_isolate(play.a);
    cell_retry(cell_write, play.client, play.cell, 0);
    cell_read(client_new(play.a), play.cell);
}

/* A read after the write must not share the answer to one that was forwarded before it. */
static void late_answer(void) {
    play.reads = true;
    connections_stall(play.leader, play.a);
    client_sleep(2 * ATTEMPT_MS);
    cell_retry(cell_write, play.client, play.cell, 0);
    client_sleep(2 * ATTEMPT_MS);
    connections_release(play.leader, play.a, true);
}

/* The same for the leader, and a round of heartbeats that began before the read. */
static void late_round(void) {
    play.reads = true;
    connections_stall(play.a, play.leader);
    connections_stall(play.b, play.leader);
    client_sleep(2 * ATTEMPT_MS);
    cluster_isolate(play.leader);
    await_new_write();
    client_sleep(2 * ATTEMPT_MS);
    connections_release(play.a, play.leader, true);
    connections_release(play.b, play.leader, true);
}

/* The followers lose the leader in turn. One grants the other's pre-vote, but that reply arrives
 * only after it has renewed the leader's lease. */
static void late_pre_vote(void) {
    connections_stall(play.a, play.b);
    cluster_cut(play.leader, play.a);
    client_sleep(700);
    cluster_heal();
    client_sleep(150);
    connections_stall(play.b, play.a);
    cluster_cut(play.leader, play.b);
    client_sleep(400);
    connections_release(play.a, play.b, true);
    client_sleep(5);
    cluster_heal();
    client_sleep(150);
    cluster_cut(play.leader, play.a);
    client_sleep(700);
    cluster_isolate(play.leader);
    connections_release(play.b, play.a, true);
    client_sleep(10);
    await_new_write();
}

/* One follower has timed out long ago, and the other has only just heard from the leader. */
static void eager_rival(void) {
    cluster_isolate(play.a);
    client_sleep(cluster_random(600, 1200));
    if (cluster_random(0, 2)) {
        cluster_crash(play.b);
        cluster_start(play.b);
    }
    cluster_isolate_only(play.leader);
    await_new_write();
}

/* Replies to old heartbeats reach the leader while, or after, it is replaced. */
static void late_replies(void) {
    connections_stall(play.b, play.leader);
    client_sleep(50);
    moment_await(&(struct trap){MOMENT_SENDS, .node = play.a, .peer = play.leader}, 500);
    client_sleep(2);
    cluster_isolate(play.leader);
    play.writes = true;
    if (cluster_random(0, 2)) {
        client_sleep(cluster_random(100, 240));
    } else {
        await_new_write();
        client_sleep(2 * ATTEMPT_MS); /* a read that began after that write is waiting */
    }
    connections_release(play.b, play.leader, true);
    await_new_write();
}

/* The new leader does not know that its last entry is committed, and cannot commit one of its own
 * until a slow follower has caught up. */
static void lagging_voter(void) {
    play.reads = false;
    cluster_isolate(play.b);
    for (unsigned i = 0; i < BACKLOG; i++)
        cell_retry(cell_write, play.client, play.cell, 0);
    cluster_split(1, GROUP_SIZE);
    if (cluster_random(0, 1)) {
        cluster_crash(play.a);
        cluster_start(play.a);
    }
    play.reads = true;
    client_sleep(600);
    cluster_slow_disk(play.b, 20);
    cluster_isolate_only(play.leader);
    client_sleep(1000);
    cluster_slow_disk(play.b, 0);
}

/* The rival is the previous leader, and has had no request since. Any other node may forward its
 * next write to the leader that is cut off, and lose more time than a lease lasts. */
static bool choose_rival(void) {
    play.a = load_fastest_node();
    cluster_isolate(play.a);
    client_sleep(2000);
    cluster_heal();
    client_sleep(1000);
    play.leader = moments_leader(1);
    play.b = 6 - play.leader - play.a;
    struct client *client = client_new(play.leader);
    bool has_written = cell_write(client, play.cell); /* so that it too forwards nothing */
    client_reconnect(client, play.leader);
    client_sleep(200);
    return has_written && play.leader != play.a;
}

/* The rival wakes up, with its election timer expired, so long after the leader has been cut off.
 * If it then serves a write at once, the old leader gets a read. */
static bool rival_wins_after(unsigned delay_ms) {
    enum { ASLEEP_MS = 1500, ELECTION_MS = 6 };
    /* Each round begins at the same point between two heartbeats. */
    moment_await(&(struct trap){MOMENT_SENDS, .node = play.leader, .peer = play.b}, 500);
    client_sleep(5);
    cluster_cut(play.leader, play.a);
    cluster_pause(play.a, ASLEEP_MS + delay_ms);
    client_sleep(ASLEEP_MS - 100);
    play.reads = true;
    client_sleep(100);
    cluster_isolate(play.leader);
    client_sleep(delay_ms + ELECTION_MS);
    client_reconnect(play.client, play.a);
    for (unsigned attempt = 0; attempt < 2; attempt++) {
        if (!cell_write(play.client, play.cell)) continue;
        client_reconnect(play.client, play.leader);
        cell_read(play.client, play.cell);
        return true;
    }
    return false;
}

/* Searches for the earliest time at which the other follower votes: a lease must have ended by
 * then. Each round depends on those before it, so none can be left out. */
static void lease_end(void) {
    costs_charge(GROUP_COSTS);
    play.cell = cell_new();
    play.client = client_new(1);
    play.client->timeout_ms = ATTEMPT_MS;
    unsigned delay_ms = 50, step_ms = 32;
    play.is_busy = cluster_seed() % 3 == 0;
    for (unsigned i = 0; i < BUSY_READERS; i++)
        workers_add(1, busy_step, NULL);
    for (unsigned round = 0; round < 30; round++) {
        if (!choose_rival()) continue;
        if (rival_wins_after(delay_ms)) {
            if (step_ms > 2) step_ms /= 2;
            if (delay_ms > step_ms) delay_ms -= step_ms;
        } else {
            delay_ms += step_ms;
        }
        play.reads = false;
        cluster_heal();
        client_sleep(1500);
    }
}

enum activity { IDLE, SOME_READS, BUSY, ACTIVITIES };

static void run_round(void (*fault)(void), enum activity activity, bool has_new_key) {
    play.leader = load_fastest_node();
    play.a = (play.leader + cluster_random(0, 1)) % 3 + 1;
    play.b = 6 - play.leader - play.a;
    client_reconnect(play.client, play.leader);
    cell_retry(cell_write, play.client, play.cell, 0);
    if (has_new_key) play.cell = cell_new(); /* its old value is NONE */
    play.reads = true;
    play.is_busy = activity == BUSY;
    client_sleep(cluster_random(50, 150));
    play.reads = activity != IDLE;
    fault();
    play.reads = true;
    client_sleep(100);
    play.reads = play.writes = false;
    sim_set_wall_offset(cluster_sim(), play.leader, 0);
    cluster_heal();
    client_sleep(1500);
}

/* Tries each fault of the list, which ends with NULL, with each activity. */
static void run_rounds(void (*const *faults)(void)) {
    costs_charge(GROUP_COSTS);
    play.cell = cell_new();
    play.client = client_new(1);
    workers_add(1, writer_step, NULL);
    for (unsigned node = 1; node <= GROUP_SIZE; node++)
        workers_add(node, reader_step, NULL);
    for (unsigned i = 0; i <= BUSY_READERS; i++)
        workers_add(1, busy_step, i == 0 ? cell_new() : NULL);
    for (; *faults; faults++)
        for (enum activity activity = IDLE; activity < ACTIVITIES; activity++)
            if (cluster_round()) run_round(*faults, activity, (cluster_seed() + activity) % 2);
}

static void stale_follower(void) {
    static void (*const faults[])(void) = {cut_follower, late_answer, NULL};
    run_rounds(faults);
}

static void deposed_leader(void) {
    static void (*const faults[])(void) = {depose,     pause_leader, restart_leader,
                                           lose_write, depose,       NULL};
    run_rounds(faults);
}

static void early_election(void) {
    static void (*const faults[])(void) = {eager_rival,  late_replies, late_round,    eager_rival,
                                           late_replies, late_replies, late_pre_vote, NULL};
    run_rounds(faults);
}

static void new_leader(void) {
    static void (*const faults[])(void) = {lagging_voter, NULL};
    run_rounds(faults);
}

static const struct scenario scenarios[] = {
    {"cheap-reads", 3, 3, cheap_reads, "16 clients read, and each reply comes within 250 ms"},
    {"lone-reader", 3, 1, lone_reader, "a client that reads alone waits 7 ms on average at most"},
    {"prompt-reads", 3, 2, prompt_reads, "nobody waits much longer than before, also in an outage"},
    {"fresh-reads", 3, 1, fresh_reads, "a read on any node sees the write before it"},
    {"stale-follower", 3, 2, stale_follower, "a follower that hears nothing returns no old value"},
    {"deposed-leader", 3, 2, deposed_leader, "a leader that was replaced returns no old value"},
    {"early-election", 3, 4, early_election, "an early rival or late replies cause no stale read"},
    {"lease-end", 3, 3, lease_end, "the earliest possible election causes no stale read"},
    {"new-leader", 3, 3, new_leader, "a leader that was just elected returns no old value"},
    {0}};

CHALLENGE("fast-reads", scenarios)
