/* test_sim_history.c - is a whole cluster strictly serializable, as SQL clients see it?
 *
 * Each row is a list. Transactions read some lists and append their own number to others, while
 * the table is split and merged, leaders change, machines join, replicas move, and all faults of
 * chaos.h happen. serializable.h judges. */
#include <stdio.h>
#include <stdlib.h>

#include "chaos.h"
#include "harness.h"
#include "mem.h"
#include "serializable.h"

enum { SEEDS = 20, GROWING_SEEDS = 8, CLIENTS = 5, TXNS = 250, STEPS_MAX = 6 };
#define TIMEOUT_NS (2 * NS_PER_S)

struct actor {
    struct sim_client client;
    struct history_txn *txn; /* NULL: it has none under way */
    uint64_t node;
    char steps[STEPS_MAX][96];
    int step, step_count;
};

struct world {
    struct chaos chaos;
    struct prng *prng;
    struct actor actors[CLIENTS];
    struct history_txn txns[TXNS];
    struct history history;
    uint64_t moment;
    int committed;
    bool grows;
    int move_odds; /* where replicas move all the time, few neighbours are on the same nodes */
};

static int pick(struct world *world, int below) {
    return (int)prng_below(world->prng, (uint64_t)below);
}

/* ---- what is asked -------------------------------------------------------------------------- */

#define ADD_STEP(actor, ...)                                                                       \
    snprintf((actor)->steps[(actor)->step_count++], sizeof((actor)->steps[0]), __VA_ARGS__)

static void add_read(struct world *world, struct actor *actor) {
    static const char *const forms[] = {
        "SELECT k, v FROM lists WHERE k = %d", "SELECT k, v FROM lists WHERE k IN (%d, %d)",
        "SELECT k, v FROM lists WHERE k BETWEEN %d AND %d",
        "SELECT k, v FROM lists WHERE k BETWEEN %d AND %d ORDER BY k DESC",
        "SELECT k, max(v) FROM lists WHERE k BETWEEN %d AND %d GROUP BY k"};
    int first = pick(world, HISTORY_KEYS), last = first + pick(world, 5);
    ADD_STEP(actor, forms[pick(world, ARRAY_LEN(forms))], first, last);
}

static void add_transaction(struct world *world, struct actor *actor) {
    int key = pick(world, HISTORY_KEYS);
    ADD_STEP(actor, "BEGIN");
    for (int reads = pick(world, 3); reads > 0; reads--)
        add_read(world, actor);
    for (int writes = 1 + pick(world, 2); writes > 0; writes--) {
        ADD_STEP(actor, "UPDATE lists SET v = v || ' %d' WHERE k = %d RETURNING k, v",
                 (int)(actor->txn - world->txns), key);
        actor->txn->appended[key] = true;
        key = (key + 1 + pick(world, HISTORY_KEYS - 1)) % HISTORY_KEYS;
    }
    ADD_STEP(actor, "COMMIT");
}

static void begin(struct world *world, struct actor *actor) {
    actor->node = chaos_machine(&world->chaos);
    /* One that is down, or has not joined yet, would refuse all transactions in no time. */
    if (!sim_cluster_ranges(&world->chaos.cluster, actor->node)) return;
    actor->txn = &world->txns[world->history.count++];
    actor->txn->began = ++world->moment;
    for (int key = 0; key < HISTORY_KEYS; key++)
        actor->txn->seen[key] = -1;
    actor->step = actor->step_count = 0;
    if (pick(world, 2) == 0)
        add_read(world, actor);
    else
        add_transaction(world, actor);
    sim_client_start(&actor->client, actor->node, actor->steps[0], TIMEOUT_NS);
}

/* ---- what is answered ----------------------------------------------------------------------- */

/* Takes one row such as "3| 17 20\n" off the text, and returns the length of its list. */
static int take_row(char **text, int *key, int list[HISTORY_LIST]) {
    int length = 0;
    *key = (int)strtol(*text, text, 10);
    for (++*text; **text != '\n';)
        list[length++] = (int)strtol(*text, text, 10);
    ++*text;
    return length;
}

static void note_rows(const struct world *world, struct actor *actor) {
    struct history_txn *txn = actor->txn;
    buf_append_byte(&actor->client.rows, 0);
    for (char *text = (char *)actor->client.rows.data; *text;) {
        int key, list[HISTORY_LIST];
        int length = take_row(&text, &key, list);
        if (length > 0 && list[length - 1] == txn - world->txns) length--; /* its own append */
        if (txn->seen[key] >= 0 && txn->seen[key] != length)
            fail_msg("a transaction saw list %d with %d and with %d numbers", key, txn->seen[key],
                     length);
        txn->seen[key] = length;
        txn->last_seen[key] = length > 0 ? list[length - 1] : -1;
    }
}

static void end(struct world *world, struct actor *actor, enum history_fate fate) {
    actor->txn->fate = fate;
    actor->txn->ended = ++world->moment;
    actor->txn = NULL;
    world->committed += fate == FATE_COMMITTED;
    if (fate == FATE_COMMITTED) return;
    sim_client_deinit(&actor->client); /* which rolls back */
    sim_client_init(&actor->client, &world->chaos.cluster);
}

static void advance(struct world *world, struct actor *actor) {
    enum sim_outcome outcome = sim_client_look(&actor->client);
    if (outcome == SIM_RUNNING) return;
    bool is_last = ++actor->step == actor->step_count;
    if (outcome != SIM_OK) {
        end(world, actor, outcome == SIM_UNKNOWN && is_last ? FATE_UNKNOWN : FATE_ABORTED);
        return;
    }
    note_rows(world, actor);
    if (is_last)
        end(world, actor, FATE_COMMITTED);
    else
        sim_client_start(&actor->client, actor->node, actor->steps[actor->step], TIMEOUT_NS);
}

/* ---- the run -------------------------------------------------------------------------------- */

static void change_members(struct world *world) {
    if (pick(world, 100) == 0) chaos_join(&world->chaos);
    if (pick(world, world->move_odds) == 0) chaos_move(&world->chaos);
    if (pick(world, 5) == 0) chaos_merge(&world->chaos);
    if (pick(world, 3000) == 0) chaos_lose_disk(&world->chaos);
}

static void disturb(struct world *world) {
    if (world->grows) change_members(world);
    if (pick(world, 10) == 0) chaos_transfer(&world->chaos);
    if (pick(world, 100) == 0) {
        char key[32];
        snprintf(key, sizeof(key), "/101/1/%d", pick(world, HISTORY_KEYS));
        sim_cluster_split(&world->chaos.cluster, chaos_machine(&world->chaos), key);
    }
    if (pick(world, 300) == 0) {
        chaos_check_alive(&world->chaos);
        chaos_fault(&world->chaos);
    }
}

static void play(struct world *world) {
    for (bool busy = true; busy || world->history.count < TXNS;) {
        busy = false;
        for (struct actor *actor = world->actors; actor < world->actors + CLIENTS; actor++) {
            if (actor->txn) advance(world, actor);
            if (!actor->txn && world->history.count < TXNS && pick(world, 8) == 0)
                begin(world, actor);
            busy = busy || actor->txn;
        }
        disturb(world);
        sim_run(world->chaos.cluster.sim, prng_between(world->prng, NS_PER_MS / 4, 2 * NS_PER_MS));
    }
}

static void judge(struct world *world, struct sim_client *client) {
    sim_client_surely(client, "SELECT k, v FROM lists ORDER BY k");
    buf_append_byte(&client->rows, 0);
    char *text = (char *)client->rows.data;
    for (int row = 0, key; row < HISTORY_KEYS; row++) {
        assert_true(*text);
        world->history.lengths[row] = take_row(&text, &key, world->history.lists[row]);
        assert_int_equal(row, key);
    }
    const char *wrong = history_check(&world->history);
    if (wrong) fail_msg("%s", wrong);
    assert_true(world->committed > TXNS / 10);
}

static int histories_in_all, moves_in_all, merges_in_all;

static void run_world(uint64_t seed, bool grows) {
    struct world *world = MEM_NEW(struct world);
    world->grows = grows;
    world->move_odds = seed % 4 < 2 ? 3 : 100;
    struct sim_cluster *cluster = &world->chaos.cluster;
    struct sim_client *client = &world->actors[0].client;
    chaos_prepare(&world->chaos, seed);
    sim_cluster_form(cluster);
    world->prng = sim_prng(cluster->sim);
    world->history.txns = world->txns;
    for (int i = 0; i < CLIENTS; i++)
        sim_client_init(&world->actors[i].client, cluster);
    sim_client_set_up(client, "CREATE TABLE lists (k INT PRIMARY KEY, v TEXT)");
    sim_client_surely(client, "INSERT INTO lists SELECT k, '' FROM generate_series(0, 11) k");
    play(world);
    sim_heal(cluster->sim);
    chaos_restart_all(&world->chaos);
    judge(world, client);
    chaos_check_alive(&world->chaos);
    printf("%d committed, %d crashes, %d transfers, %d moves, %d merges, %d lost disks\n",
           world->committed, world->chaos.crashes, world->chaos.transfers, world->chaos.moves,
           world->chaos.merges, world->chaos.lost_disks);
    histories_in_all++;
    moves_in_all += world->chaos.moves;
    merges_in_all += world->chaos.merges;
    for (int i = 0; i < CLIENTS; i++)
        sim_client_deinit(&world->actors[i].client);
    sim_cluster_stop(cluster);
    mem_free(world);
}

static void run(uint64_t seed) { run_world(seed, false); }
static void run_growing(uint64_t seed) { run_world(seed, true); }

TEST("1", 0, sql_is_strictly_serializable_among_splits_transfers_and_faults) {
    TEST_LIMIT(600000);
    for_each_seed(SEEDS, run);
}

TEST("1", 0,
     sql_is_strictly_serializable_while_nodes_join_ranges_move_and_merge_and_a_disk_is_lost) {
    TEST_LIMIT(600000);
    for_each_seed(GROWING_SEEDS, run_growing);
    /* One history that is replayed may well have had neither. */
    if (histories_in_all > 1) assert_true(moves_in_all > 0 && merges_in_all > 0);
    if (histories_in_all > 1) run_growing(3164); /* a sound log was taken to lack entries */
}

/* A gateway dies in a commit of many pieces, and then no leader stays for half a second. */
TEST("1", 0, seeds_in_which_nobody_decided_an_abandoned_transaction_make_progress) {
    TEST_LIMIT(60000);
    run(4008);
    run(4977);
}

/* A read that had waited for a row lock needed no barrier, and then met a write. */
TEST("1", 0, the_seed_in_which_a_read_by_the_lease_stopped_its_node_passes) {
    TEST_LIMIT(60000);
    run_growing(30);
}

/* 38: a leader heard of a merge before it had applied it, and released the same locks for ever.
 * 871: a frozen replica that was long merged kept its node from voting in the range that
 * followed. */
TEST("1", 0, seeds_that_merges_have_failed_pass) {
    TEST_LIMIT(60000);
    run_growing(38);
    run_growing(871);
}
