/* test_solo_ranges.c - what the prompt of the chapter's node shows: transactions across a border,
 * and what becomes of them when their gateway dies. */
#include "co.h"
#include "env_sim.h"
#include "harness.h"
#include "range_cut.h"
#include "solo_ranges.h"
#include "txn.h"
#include "txn_tap.h"

struct world {
    struct sim *sim;
    struct env *env;
    struct solo_ranges node;
    struct co_pool *pool;
    struct co *co;
    struct txn_tap_story story;
    struct txn_tap gateway;
    struct txn_manager *txns; /* the gateway's */
    struct range_cut cut;
    void (*body)(struct world *world);
    bool cut_done, done;
};

static struct kv *no_tap(void *arg, uint64_t range, struct kv *all) {
    (void)arg, (void)range;
    return all;
}

static void open_node(struct world *world) {
    struct solo_ranges_options options = {.data = "data", .engine = "mem", .kv_of = no_tap};
    struct error error;
    assert_ok(solo_ranges_open(&world->node, world->env, &options, &error), &error);
    txn_tap_init(&world->gateway, "a", world->node.kv, &world->story);
    struct txn_manager_options txns = {.kv = &world->gateway.kv,
                                       .env = world->env,
                                       .tickets = world->node.tickets,
                                       .metrics = world->node.metrics};
    world->txns = txn_manager_new(&txns);
}

static void close_node(struct world *world) {
    solo_ranges_stop(&world->node);
    sim_run(world->sim, NS_PER_S); /* the lanes settle */
    txn_manager_free(world->txns);
    solo_ranges_close(&world->node);
    buf_deinit(&world->gateway.lines);
}

static void run_body(void *arg) {
    struct world *world = arg;
    struct error error;
    assert_ok(solo_ranges_await(&world->node, &error), &error);
    world->body(world);
    world->done = true;
}

static bool is_done(void *arg) { return ((const struct world *)arg)->done; }

static void run_on_node(struct world *world, void (*body)(struct world *world)) {
    world->body = body;
    world->done = false;
    assert_status(STATUS_OK, co_spawn(world->pool, run_body, world, &world->co));
    assert_true(sim_run_until(world->sim, is_done, world, 60 * NS_PER_S));
}

/* `later` is run after a restart; NULL: there is none. */
static void run(void (*body)(struct world *world), void (*later)(struct world *world)) {
    struct world world = {.sim = sim_new(&(struct sim_options){.seed = 1})};
    world.env = sim_env(world.sim, sim_add(world.sim, NULL, NULL));
    world.pool = co_pool_new(world.env, 4);
    open_node(&world);
    run_on_node(&world, body);
    close_node(&world);
    if (later) {
        open_node(&world);
        run_on_node(&world, later);
        close_node(&world);
    }
    co_pool_free(world.pool);
    sim_free(world.sim);
}

/* ---- what a person types -------------------------------------------------------------------- */

static void on_cut(struct range_cut *cut, enum status status, struct slice description,
                   const struct error *error) {
    struct world *world = cut->arg;
    (void)description;
    assert_ok(status, error);
    world->cut_done = true;
    co_wake(world->co);
}

static void split(struct world *world, const char *key) {
    struct request request = request_init(env_now_ns(world->env) + 10 * NS_PER_S);
    world->cut_done = false;
    world->cut = (struct range_cut){.done = on_cut, .arg = world};
    range_cut_start(&world->cut, world->node.kv, slice_of_string(key), &request);
    while (!world->cut_done)
        assert_status(STATUS_OK, co_await());
}

static struct txn *begin(struct world *world) {
    struct request request = request_init(env_now_ns(world->env) + 10 * NS_PER_S);
    return txn_begin(world->txns, &request);
}

static void put(struct txn *txn, const char *key, const char *value) {
    assert_status(STATUS_OK, txn_put(txn, slice_of_string(key), slice_of_string(value), NULL));
}

static void expect(struct world *world, const char *key, const char *value) {
    struct txn *txn = begin(world);
    struct buf found = BUF_INIT;
    enum status status = txn_get(txn, slice_of_string(key), 0, &found, NULL);
    assert_status(value ? STATUS_OK : STATUS_NOT_FOUND, status);
    if (value) assert_true(slice_equal(slice_of_string(value), buf_slice(&found)));
    buf_deinit(&found);
    txn_free(txn);
}

/* ---- borders -------------------------------------------------------------------------------- */

static void write_across(struct world *world) {
    struct txn *txn = begin(world);
    put(txn, "apple", "1");
    put(txn, "pear", "1");
    split(world, "m");
    assert_int_equal(2, ranges_count(world->node.ranges));
    assert_status(STATUS_OK, txn_commit(txn, NULL));
    txn_free(txn);
    expect(world, "apple", "1");
    expect(world, "pear", "1");
}
static void look_across(struct world *world) {
    assert_int_equal(2, ranges_count(world->node.ranges));
    expect(world, "apple", "1");
    expect(world, "pear", "1");
}

TEST("11", 0, a_transaction_writes_on_both_sides_of_a_border_that_came_after_it_began) {
    run(write_across, NULL);
}
TEST("11", 0, the_borders_and_what_lies_behind_them_are_there_after_a_restart) {
    run(write_across, look_across);
}

/* ---- the death of a gateway ------------------------------------------------------------------ */

static void commit_and_die(struct world *world, enum txn_tap_death death) {
    struct txn *txn = begin(world);
    put(txn, "apple", "1");
    put(txn, "pear", "1");
    txn_tap_die(&world->gateway, death, world->co);
    (void)!txn_commit(txn, NULL);
    assert_int_equal(TXN_TAP_DEAD, world->gateway.death);
    txn_free(txn);
    txn_tap_revive(&world->gateway);
    (void)!co_yield(); /* the cancellation, if it came too late */
}

static void die_undecided(struct world *world) {
    split(world, "m");
    commit_and_die(world, TXN_TAP_DIES_UNDECIDED);
    expect(world, "apple", "1");
    expect(world, "pear", "1");
}
static void die_halfway(struct world *world) {
    split(world, "m");
    commit_and_die(world, TXN_TAP_DIES_HALFWAY);
    expect(world, "apple", NULL);
    expect(world, "pear", NULL);
}

TEST("11", 0, what_all_ranges_have_prepared_is_committed_though_the_gateway_died) {
    run(die_undecided, NULL);
}
TEST("11", 0, what_one_range_has_not_heard_of_is_aborted_when_the_gateway_died) {
    run(die_halfway, NULL);
}
