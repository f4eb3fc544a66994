/* swarm.c - rounds of faults that strike at the worst moment, for any workload.
 *
 * Each seed uses a random subset of the patterns and features below, because a fault that is always
 * present can hide what another would reveal (Groce et al., "Swarm Testing", 2012). A round draws
 * from a generator of its own and ends with everything repaired, so a failing run can be shrunk by
 * leaving rounds out. */
#include "invariants.h"
#include "moments.h"

enum { BURST_CLIENTS = 100, MOMENT_LIMIT_MS = 2500 };

static struct prng prng;
static unsigned group; /* that this round strikes */
static struct {
    bool restarts, bursts, resets, fills, idles;
} features;

static unsigned draw(unsigned low, unsigned high) {
    return (unsigned)prng_between(&prng, low, high);
}

static bool one_in(unsigned count) { return draw(1, count) == 1; }

/* A round trip, a few heartbeats and an election timeout are all likely. */
static void wait_up_to(unsigned limit_ms) { client_sleep(draw(0, limit_ms >> 2 * draw(0, 3))); }

static unsigned any_member(void) { return (group - 1) * GROUP_SIZE + draw(1, GROUP_SIZE); }

static unsigned next_member(unsigned node) {
    return (node - 1) / GROUP_SIZE * GROUP_SIZE + node % GROUP_SIZE + 1;
}

static unsigned any_peer(unsigned node) {
    return one_in(2) ? next_member(node) : next_member(next_member(node));
}

/* Large writes make nodes compact their logs, and need snapshots to catch up. */
static unsigned filler_writes;

static void filler_step(struct client *client, void *arg) {
    (void)arg;
    if (filler_writes == 0) {
        client_sleep(20);
        return;
    }
    client->topic = "filler";
    const char *request = mem_printf("PUT %c-filler %s", (char)('a' + filler_writes * 11 % 26),
                                     grader_unique_value(PROJECT_VALUE_MAX / 2));
    client->timeout_ms = 300;
    if (!reply_is_unknown(client_ask(client, client_once(client, request)))) {
        filler_writes -= filler_writes > 0;
        return;
    }
    client_reconnect(client, client->node % cluster_size() + 1);
    client_sleep(10);
}

static void start_filling(void) {
    if (features.fills) filler_writes = draw(50, 120) * cluster_size() / GROUP_SIZE;
}

static void fill(void) {
    start_filling();
    for (unsigned i = 0; i < 150 && filler_writes > 0; i++)
        client_sleep(20);
}

/* Gives a leader that cannot commit a log that is longer than any other, and than one batch. */
static void burst(unsigned node) {
    static struct client *clients[BURST_CLIENTS];
    const char *request = mem_printf("PUT burst %s", grader_unique_value(40));
    cluster_note_fault("fault", node,
                       mem_printf("%d clients each send a write to node %u", BURST_CLIENTS, node));
    for (unsigned i = 0; i < BURST_CLIENTS; i++) {
        if (!clients[i]) clients[i] = client_new(node);
        client_reconnect(clients[i], node);
        client_send(clients[i], mem_printf("%s\n", client_once(clients[i], request)));
    }
    client_sleep(30);
    for (unsigned i = 0; i < BURST_CLIENTS; i++)
        client_reconnect(clients[i], node);
}

static void write_without_waiting(unsigned node) {
    static struct client *client;
    if (!client) client = client_new(node);
    client_reconnect(client, node);
    client_send(client, mem_printf("%s\n", client_once(client, "PUT burst 1")));
}

/* Only the other two members of its group can talk to each other. */
static void exclude(unsigned node) {
    unsigned a = next_member(node), b = next_member(a);
    if (features.resets && one_in(2)) connections_reset(a, b);
    cluster_isolate_only(node);
}

static void restart(unsigned node) {
    cluster_crash(node);
    if (one_in(2)) wait_up_to(1000);
    cluster_start(node);
}

/* The leader's entries reach only one follower, or reach both but are never acknowledged. */
static void hinder(unsigned leader) {
    unsigned peer = any_peer(leader);
    if (one_in(2)) {
        cluster_cut_one_way(leader, peer);
    } else {
        cluster_cut_one_way(next_member(leader), leader);
        cluster_cut_one_way(next_member(next_member(leader)), leader);
    }
    if (features.bursts && !one_in(3)) burst(leader);
    wait_up_to(400);
}

/* Leaders lose their majority before they have finished, so that logs diverge. */
static void change_leaders(void) {
    for (unsigned steps = draw(2, 7); steps > 0; steps--) {
        unsigned leader = moments_leader(group);
        if (one_in(2)) hinder(leader);
        bool stops_all = one_in(3);
        if (stops_all)
            cluster_split((group - 1) * GROUP_SIZE + 1, GROUP_SIZE);
        else
            exclude(one_in(4) ? any_member() : leader);
        if (features.bursts && one_in(2)) burst(leader);
        if (stops_all) {
            client_sleep(draw(0, 1200));
            exclude(any_member());
        }
        struct trap trap = {one_in(4) ? MOMENT_VOTES : MOMENT_ELECTED, .group = group};
        trap.strike = one_in(3) ? cluster_mute : NULL;
        if (!moment_await(&trap, MOMENT_LIMIT_MS)) continue;
        if (!trap.strike && one_in(3))
            moment_await(&(struct trap){MOMENT_COMMITS, .group = group}, 200);
        else
            wait_up_to(800);
        if (features.restarts && one_in(5)) restart(one_in(2) ? trap.node : any_member());
    }
}

/* While old messages are held back, the cluster moves on. A restart of `to` would lose them. */
static void move_on(unsigned to) {
    if (one_in(2)) fill();
    if (features.restarts && one_in(3)) restart(any_peer(to));
    if (one_in(3)) {
        cluster_isolate(moments_leader(cluster_group_of(to)));
        client_sleep(draw(300, 1500));
        cluster_heal();
    }
    wait_up_to(3000);
}

/* Holding back both directions also delays the rejections that the lost messages cause. */
static void delay(unsigned from, unsigned to) {
    bool both = one_in(2), is_brief = one_in(3);
    /* Without the third member, nothing is committed until `to` has caught up. */
    if (cluster_group_of(from) == cluster_group_of(to) && one_in(3))
        cluster_isolate(next_member(to) == from ? next_member(from) : next_member(to));
    connections_stall(from, to);
    if (both) connections_stall(to, from);
    client_sleep(is_brief ? draw(1, 200) : draw(0, 1500 >> draw(0, 4)));
    connections_time_out(from, to);
    if (both) {
        client_sleep(draw(10, 200));
        connections_time_out(to, from);
    }
    if (is_brief)
        write_without_waiting(from);
    else
        move_on(to);
    /* The receiver has just answered something newer. */
    moment_await(&(struct trap){MOMENT_SENDS, .node = to, .skips = draw(0, 2)}, 200);
    if (both) {
        connections_release(to, from, !one_in(5));
        if (!is_brief) wait_up_to(200);
    }
    connections_release(from, to, !one_in(5));
    wait_up_to(500);
}

static void deliver_late(void) {
    bool crosses_groups = cluster_size() > GROUP_SIZE && !one_in(4);
    struct trap trap = {crosses_groups ? MOMENT_FORWARDS : MOMENT_SENDS, .group = group,
                        .skips = draw(0, 20)};
    if (!moment_await(&trap, MOMENT_LIMIT_MS)) return;
    if (one_in(3))
        delay(trap.peer, trap.node);
    else
        delay(trap.node, trap.peer);
}

/* A node falls far behind, is disturbed while it catches up, and is then needed for a majority. */
static void fall_behind(void) {
    unsigned node = one_in(2) ? moments_leader(group) : any_member();
    cluster_isolate(node);
    for (unsigned bursts = features.bursts ? draw(0, 3) : 0; bursts > 0; bursts--)
        burst(node);
    if (features.restarts && one_in(3)) cluster_crash(node);
    client_sleep(draw(300, 1500));
    if (one_in(2)) fill();
    unsigned leader = moments_leader(group);
    if (leader == node) leader = any_peer(node);
    /* The leader's log may then be empty. */
    start_filling();
    if (features.fills) moment_await(&(struct trap){MOMENT_RENAMES, .node = leader}, 1500);
    filler_writes = 0;
    connections_reset(node, leader);
    cluster_start(node);
    cluster_heal();
    if (one_in(2)) start_filling();
    struct trap sent = {MOMENT_SENDS, .group = group, .peer = node, .skips = draw(0, 8)};
    if (features.restarts && one_in(3)) {
        moment_await(&(struct trap){one_in(2) ? MOMENT_RENAMES : MOMENT_SYNCS, .node = node}, 1500);
        wait_up_to(100);
        restart(node);
    } else if (moment_await(&sent, MOMENT_LIMIT_MS) && one_in(2)) {
        delay(sent.node, node);
    }
    wait_up_to(500);
    exclude(any_peer(node));
    client_sleep(draw(200, 1500));
}

static void cut_power_soon(unsigned node) { cluster_crash_after(node, draw(0, 5)); }

/* A node loses power just after it has promised something, often with only one other witness. */
static void cut_power(void) {
    static const enum moment moments[] = {
        MOMENT_SENDS_UNSYNCED, MOMENT_SENDS_UNSYNCED, MOMENT_VOTES,   MOMENT_VOTES,
        MOMENT_ELECTED,        MOMENT_COMMITS,        MOMENT_REPLIES, MOMENT_SYNCS,
        MOMENT_CREATES,        MOMENT_RENAMES,        MOMENT_RENAMES};
    struct trap trap = {moments[draw(0, ARRAY_LEN(moments) - 1)], .group = group,
                        .skips = draw(0, 2)};
    if (one_in(2)) start_filling();
    if (trap.moment == MOMENT_VOTES || trap.moment == MOMENT_ELECTED || one_in(2))
        exclude(one_in(3) ? any_member() : moments_leader(group));
    if (trap.moment == MOMENT_CREATES || one_in(5)) trap.strike = cut_power_soon;
    unsigned node = moment_await(&trap, 1500) ? trap.node : any_member();
    if (one_in(2)) client_sleep(draw(0, 12)); /* lets its message arrive, and be answered */
    cluster_crash(node);
    if (one_in(3)) cluster_crash_group(group);
    if (one_in(8)) cluster_crash_all();
    if (one_in(4)) cut_power_soon(node); /* during its recovery */
    cluster_start_all();
    exclude(any_peer(node));
    client_sleep(draw(100, 1200));
    restart(node);
}

static void strike(unsigned node, unsigned peer) {
    switch (draw(0, features.restarts ? 8 : 6)) {
    case 0:
        cluster_isolate(node);
        break;
    case 1:
        cluster_mute(node);
        break;
    case 2:
        cluster_cut_one_way(peer, node);
        break;
    case 3:
        cluster_cut(node, peer);
        break;
    case 4:
        cluster_pause(node, draw(100, 3000));
        break;
    case 5:
        connections_reset(node, peer);
        break;
    case 6:
        cluster_heal();
        break;
    default:
        restart(node);
    }
}

/* Any fault at any moment, for the cases that no pattern foresees. */
static void walk_randomly(void) {
    if (one_in(3)) start_filling();
    for (unsigned steps = draw(2, 10); steps > 0; steps--) {
        struct trap trap = {draw(0, features.restarts ? MOMENT_COUNT - 1 : MOMENT_COMMITS),
                            .group = group, .skips = draw(0, 3)};
        if (cluster_size() > GROUP_SIZE && one_in(2)) trap.moment = MOMENT_FORWARDS;
        unsigned node = moment_await(&trap, draw(50, 800)) ? trap.node : any_member();
        strike(node, trap.peer && trap.peer != node ? trap.peer : any_peer(node));
        wait_up_to(2000);
    }
}

/* Whatever state the faults have left them in, any two members must be able to serve. */
static void require_majority_to_serve(void) {
    static struct client *client;
    unsigned excluded = one_in(2) ? moments_leader(group) : any_member();
    cluster_isolate_only(excluded);
    if (!client) client = client_new(1);
    client_reconnect(client, next_member(excluded));
    client->topic = mem_printf("%c-probe", (char)draw('a', 'z'));
    client_expect_retrying(client, client_once(client, mem_printf("PUT %s 1", client->topic)),
                           "OK");
}

/* Forces a few elections. Returns true as soon as the node has won one. */
static bool elect(unsigned node) {
    for (unsigned tries = 0; tries < 4; tries++) {
        cluster_isolate_only(moments_leader(group));
        if (!moment_await(&(struct trap){MOMENT_ELECTED, .group = group}, MOMENT_LIMIT_MS)) break;
        if (moments_leader(group) == node) return true;
        cluster_heal();
        client_sleep(200);
    }
    return false;
}

/* As in Figure 8 of the Raft paper, entries of an earlier term reach a majority and are overwritten
 * all the same. Their leader then leads again, and must not trust that acknowledgment. */
static void overwrite_acknowledged_entries(void) {
    unsigned first = moments_leader(group);
    cluster_isolate(first);
    burst(first);
    struct trap rival = {MOMENT_ELECTED, .group = group, .strike = cluster_mute};
    if (!moment_await(&rival, MOMENT_LIMIT_MS) || rival.node == first) return;
    unsigned voter =
        next_member(first) == rival.node ? next_member(rival.node) : next_member(first);
    connections_reset(first, voter);
    cluster_isolate_only(rival.node);
    if (!moment_await(&(struct trap){MOMENT_ELECTED, .node = first}, 2 * MOMENT_LIMIT_MS)) return;
    /* The voter rejects a message or two, and then acknowledges the first batch. */
    moment_await(&(struct trap){MOMENT_SENDS, .node = first, .peer = voter, .skips = one_in(4)},
                 200);
    bool is_late = one_in(2);
    if (is_late) connections_stall(voter, first);
    moment_await(&(struct trap){MOMENT_SENDS, .node = voter, .peer = first}, 200);
    cluster_cut_one_way(first, voter);
    client_sleep(20);
    if (is_late) connections_time_out(voter, first);
    connections_reset(rival.node, voter);
    cluster_isolate_only(first);
    client_sleep(1500);
    cluster_heal();
    client_sleep(300);
    if (elect(first)) {
        cluster_isolate(first);
        burst(first);
    }
    if (is_late) connections_release(voter, first, true);
    client_sleep(100);
}

void swarm_reelect(void) {
    if (!cluster_round()) return;
    prng_seed(&prng, cluster_seed());
    group = 1;
    workers_hold_except(filler_step); /* new entries would soon cover the overwritten ones */
    client_sleep(1000);
    overwrite_acknowledged_entries();
    workers_hold_except(NULL);
    cluster_heal();
    invariants_await_followers();
}

void swarm_run(unsigned rounds, bool restarts) {
    static void (*const patterns[])(void) = {change_leaders, deliver_late, fall_behind,
                                             walk_randomly, cut_power};
    unsigned pattern_count = ARRAY_LEN(patterns) - !restarts;
    prng_seed(&prng, cluster_seed() ^ UINT64_C(0x5741524d));
    unsigned enabled = draw(1, (1U << pattern_count) - 1);
    features.restarts = restarts && !one_in(4);
    features.fills = restarts && !one_in(3);
    features.bursts = one_in(2);
    features.resets = !one_in(3);
    features.idles = one_in(3);
    if (features.fills) workers_add(1, filler_step, NULL);
    for (unsigned round = 1; round <= rounds; round++) {
        if (!cluster_round()) continue;
        prng_seed(&prng, cluster_seed() * 1000 + round);
        group = draw(1, cluster_size() / GROUP_SIZE);
        unsigned pattern;
        do
            pattern = draw(0, pattern_count - 1);
        while (!(enabled >> pattern & 1));
        /* Steady traffic repairs some damage before it can show. */
        if (features.idles && !one_in(3)) workers_hold_except(filler_step);
        patterns[pattern]();
        workers_hold_except(NULL);
        filler_writes = 0;
        cluster_start_all();
        if (one_in(2)) require_majority_to_serve();
        cluster_heal();
        if (round % 4 == 0) invariants_await_followers();
        client_sleep(draw(0, 1000));
    }
    invariants_await_followers();
}
