/* test_plain_shards_router.c - shard_route against scripted nodes, and then with concurrent clients
 * on a whole cluster. */
#include "plain_shards.h"

#include "graded_seed.h"
#include "linearizable.h"
#include "plain_shards_fixture.h"

/* ---- scripted nodes ------------------------------------------------------------------------- */

struct scripted_node {
    enum status status;
    struct shard_reply reply;
    unsigned calls;
};

static struct scripted_node script[SHARD_NODES + 1];
static unsigned calls;
static struct test_client *const client = &cluster.clients[0];

static enum status send_to_script(struct shard_router *router, uint64_t node,
                                  const struct shard_command *command, struct shard_reply *reply,
                                  struct error *error) {
    (void)router, (void)command;
    assert_holds(0, node >= 1 && node <= SHARD_NODES, "there is no node %" PRIu64, node);
    assert_holds(0, ++calls <= SHARD_ATTEMPTS, "there are more than SHARD_ATTEMPTS attempts");
    if (calls <= 6) note("node %" PRIu64 " answers %s", node, status_name(script[node].status));
    script[node].calls++;
    *reply = script[node].reply;
    return error_set(error, script[node].status, "as scripted");
}

/* Without a range, the node has none or does not answer. */
static void answers(uint64_t node, enum status status, const struct range_descriptor *range,
                    uint64_t leader) {
    script[node] = (struct scripted_node){.status = status, .reply.leader = leader};
    if (range != NULL) script[node].reply.range = *range;
}

static void all_answer(enum status status) {
    for (uint64_t node = 1; node <= SHARD_NODES; node++)
        answers(node, status, NULL, 0);
}

static void is_led_by(const struct range_descriptor *range, uint64_t leader) {
    for (uint64_t node = 1; node <= SHARD_NODES; node++)
        answers(node, node == leader ? STATUS_OK : STATUS_NOT_LEADER, range, leader);
}

static void open_script(void) {
    cluster.sim = sim_new(&(struct sim_options){.seed = 1});
    cluster.env = sim_env(cluster.sim, sim_add(cluster.sim, NULL, NULL));
    cluster.coroutines = co_pool_new(cluster.env, 1);
    client->router =
        (struct shard_router){cluster.env, range_directory_new(), SHARD_NODES, send_to_script};
}

static void close_script(void) {
    range_directory_free(client->router.cache);
    co_pool_free(cluster.coroutines);
    sim_free(cluster.sim);
}

static enum status route(struct shard_command command) {
    static const char *const names[] = {"get", "put", "split at", "move"};
    note("route: %s %s", names[command.op], command.key.data);
    calls = 0;
    client_begin(client, 0, command);
    return client_wait(client);
}

static void assert_takes(unsigned most, struct shard_command command) {
    enum status status = route(command);
    assert_holds(0, status == STATUS_OK, "the command ends with %s after %u attempts",
                 status_name(status), calls);
    assert_holds(0, calls <= most, "the command should take at most %u attempts, but took %u", most,
                 calls);
}

#define KEY(text) {(const uint8_t *)(text), sizeof(text) - 1}
static const struct range_descriptor whole = {.id = 1, .epoch = 1};
static const struct range_descriptor left = {.id = 1, .end = KEY("m"), .epoch = 2};
static const struct range_descriptor right = {.id = 7, .start = KEY("m"), .epoch = 2};

EXHAUSTIVE_TEST("router.6", 0, the_router_follows_a_redirect_and_remembers_the_leader) {
    open_script();
    is_led_by(&whole, draw_u64(1, SHARD_NODES));
    assert_takes(2, put_of("pear", "1"));
    assert_takes(1, get_of("apple"));
    close_script();
}

EXHAUSTIVE_TEST("router.6", 0, the_router_remembers_the_leader_that_any_reply_names) {
    static const enum status statuses[] = {STATUS_NOT_FOUND, STATUS_INVALID, STATUS_BUSY,
                                           STATUS_UNKNOWN_OUTCOME};
    enum status status = draw_from(statuses);
    uint64_t leader = draw_u64(1, SHARD_NODES);
    open_script();
    all_answer(STATUS_WRONG_RANGE);
    answers(leader, status, &whole, leader);
    assert_status(status, route(get_of("pear")));
    assert_holds(0, calls - script[leader].calls < SHARD_NODES,
                 "a %s reply has named the leader, but later attempts went to other nodes",
                 status_name(status));
    answers(leader, STATUS_OK, &whole, leader);
    assert_takes(1, get_of("apple"));
    close_script();
}

EXHAUSTIVE_TEST("router.6", 0, the_router_asks_every_node_in_turn) {
    uint64_t leader = draw_u64(1, SHARD_NODES);
    open_script();
    all_answer(draw_bool() ? STATUS_UNAVAILABLE : STATUS_WRONG_RANGE);
    if (draw_bool()) is_led_by(&whole, 0); /* the followers know the range, but no leader */
    answers(leader, STATUS_OK, &whole, leader);
    assert_takes(SHARD_NODES, put_of("pear", "1"));
    close_script();
}

EXHAUSTIVE_TEST("router.6", 0, a_dead_leader_is_dropped_from_the_cache) {
    uint64_t dead = draw_u64(1, SHARD_NODES), next = (dead + draw_u64(0, 2)) % SHARD_NODES + 1;
    open_script();
    is_led_by(&whole, dead);
    assert_takes(2, get_of("pear"));
    note("node %" PRIu64 " dies, and node %" PRIu64 " takes over", dead, next);
    is_led_by(&whole, next);
    answers(dead, STATUS_UNAVAILABLE, NULL, 0);
    assert_takes(SHARD_NODES + 1, put_of("pear", "1"));
    assert_takes(1, get_of("pear"));
    close_script();
}

TEST("router.6", 0, each_half_of_a_split_has_its_own_leader_in_the_cache) {
    open_script();
    is_led_by(&whole, 2);
    assert_takes(2, get_of("pear"));
    note("the range is split at m");
    for (unsigned most = 3, round = 0; round < 2; round++, most = 1) {
        is_led_by(&right, 4);
        assert_takes(most, put_of("pear", "1"));
        is_led_by(&left, 2);
        assert_takes(most, put_of("apple", "1"));
    }
    close_script();
}

EXHAUSTIVE_TEST("router.6", 5, a_put_with_an_unknown_outcome_is_not_repeated) {
    static const enum status doubts[] = {STATUS_UNKNOWN_OUTCOME, STATUS_DEADLINE, STATUS_CLOSED};
    enum status doubt = draw_from(doubts);
    open_script();
    is_led_by(&whole, 2);
    assert_takes(2, get_of("pear"));
    is_led_by(&whole, 3);
    answers(2, doubt, NULL, 0);
    enum status status = route(put_of("pear", "1"));
    assert_holds(5, calls == 1, "the put was sent again after %s", status_name(doubt));
    assert_status(doubt, status);
    assert_holds(0, range_directory_find(client->router.cache, SLICE_EMPTY, false)->leader != 2,
                 "node 2 did not answer, but is still the leader in the cache");
    close_script();
}

EXHAUSTIVE_TEST("router.6", 5, other_commands_are_repeated_until_the_attempts_run_out) {
    static const enum status failures[] = {STATUS_BUSY,       STATUS_UNKNOWN_OUTCOME,
                                           STATUS_DEADLINE,   STATUS_WRONG_RANGE,
                                           STATUS_NOT_LEADER, STATUS_UNAVAILABLE};
    struct shard_command commands[] = {get_of("m"), split_of("m", 7), move_of("m", 1, 4)};
    enum status failure = draw_from(failures);
    open_script();
    all_answer(failure);
    assert_status(failure, route(draw_from(commands)));
    assert_holds(0, calls == SHARD_ATTEMPTS,
                 "after %s there were %u attempts instead of SHARD_ATTEMPTS; a get, a split and a "
                 "move are safe to repeat",
                 status_name(failure), calls);
    assert_holds(0, sim_now_ns(cluster.sim) >= SHARD_ATTEMPTS / 2 * SHARD_PAUSE_NS,
                 "after %s, the attempts should be SHARD_PAUSE_NS apart, or they cannot outlast an "
                 "election or a split",
                 status_name(failure));
    close_script();
}

EXHAUSTIVE_TEST("router.6", 0, a_final_answer_is_not_retried) {
    enum status answer = draw_bool() ? STATUS_INVALID : STATUS_NOT_FOUND;
    open_script();
    all_answer(answer);
    assert_status(answer, route(get_of("pear")));
    assert_int_equal(1, calls);
    close_script();
}

/* The coroutine is cancelled during its first attempt, so the pause after it fails. */
static enum status send_and_cancel(struct shard_router *router, uint64_t node,
                                   const struct shard_command *command, struct shard_reply *reply,
                                   struct error *error) {
    if (calls == 0) co_cancel(co_self());
    return send_to_script(router, node, command, reply, error);
}

TEST("router.6", 0, a_cancelled_router_makes_no_further_attempt) {
    open_script();
    client->router.send = send_and_cancel;
    all_answer(STATUS_BUSY);
    enum status status = route(get_of("pear"));
    assert_holds(0, calls == 1, "co_sleep has failed with CANCELLED, but %u more attempts followed",
                 calls - 1);
    assert_holds(0, status != STATUS_OK, "no node has served the command, but it ends with OK");
    close_script();
}

/* ---- concurrent clients --------------------------------------------------------------------- */

enum { KEY_COUNT = 12, WORKERS = SHARD_CLIENTS_MAX - 2, TICKS = 400 };
static char *const keys[KEY_COUNT] = {"a", "b", "c", "d", "e", "f", "g", "h", "i", "j", "k", "l"};

static struct {
    struct key_op ops[KEY_COUNT][KEY_OPS_MAX];
    size_t counts[KEY_COUNT];
    struct key_op *current[WORKERS]; /* NULL: none in progress */
    uint64_t moment, next_id;
    unsigned acknowledged[SHARD_MOVE + 1];
} history;

/* Now and then a reply is lost, which the client notices only after a while. */
static enum status send_and_lose(struct shard_router *router, uint64_t node,
                                 const struct shard_command *command, struct shard_reply *reply,
                                 struct error *error) {
    enum status status = cluster_send(router, node, command, reply, error);
    if (status != STATUS_OK || prng_below(sim_prng(cluster.sim), 12) != 0) return status;
    *reply = (struct shard_reply){0};
    TRY(co_sleep(router->env, 500 * NS_PER_MS));
    return error_set(error, STATUS_UNKNOWN_OUTCOME, "the reply was lost");
}

static void begin_access(size_t worker, size_t key, bool writes) {
    struct key_op *op = history.current[worker] = &history.ops[key][history.counts[key]++];
    struct shard_command command = get_of(keys[key]);
    history.moment++;
    *op = (struct key_op){writes, history.moment, history.moment, KEY_OP_PENDING};
    if (writes) command.op = SHARD_PUT, command.value = slice_of(&op->value, sizeof(op->value));
    client_begin(&cluster.clients[worker], 0, command);
}

static void end_access(size_t worker) {
    struct test_client *each = &cluster.clients[worker];
    struct key_op *op = history.current[worker];
    if (op == NULL || each->is_busy) return;
    history.current[worker] = NULL;
    if (each->status != STATUS_OK && each->status != STATUS_NOT_FOUND) {
        op->writes = true; /* a failed get becomes a write that nobody reads, and never happened */
        return;
    }
    op->answered = ++history.moment;
    history.acknowledged[each->command.op]++;
    if (op->writes) return;
    op->value = 0;
    if (each->status == STATUS_OK) memcpy(&op->value, each->reply.value.data, sizeof(op->value));
}

/* Splits a range, or moves it to the node that is no voter. */
static void change_a_range(struct prng *prng, struct test_client *admin, bool splits) {
    char *key = keys[prng_below(prng, KEY_COUNT)];
    uint64_t leader = cluster_leader(key), to = 1;
    if (admin->is_busy || leader == 0) return;
    if (admin->command.op >= SHARD_SPLIT && admin->status == STATUS_OK)
        history.acknowledged[admin->command.op]++;
    struct range_descriptor range = shard_describe(shard_at(leader, key));
    while (to < SHARD_NODES && range_replica_on(&range, to) &&
           !range_replica_on(&range, to)->learner)
        to++;
    uint64_t from = (to + prng_below(prng, SHARD_NODES - 1)) % SHARD_NODES + 1;
    client_begin(admin, 0, splits ? split_of(key, history.next_id++) : move_of(key, from, to));
}

static void assert_up_except(uint64_t down) {
    for (uint64_t node = 1; node <= SHARD_NODES; node++)
        assert_holds(0, node == down || sim_is_up(cluster.sim, node),
                     "node %" PRIu64 " has stopped with a fatal error", node);
}

/* At most one node is down. */
static void crash_or_restart(struct prng *prng, uint64_t *down) {
    assert_up_except(*down);
    if (*down != 0) cluster_start(*down);
    *down = *down != 0 ? 0 : prng_between(prng, 1, SHARD_NODES);
    if (*down != 0) cluster_crash(*down);
}

static void run_workload(uint64_t seed) {
    uint64_t down = 0;
    struct prng *prng = sim_prng(cluster.sim);
    for (size_t i = 0; i < SHARD_CLIENTS_MAX; i++)
        cluster.clients[i].router.send = send_and_lose;
    for (int tick = 0; tick < TICKS; tick++) {
        size_t busy_key = prng_below(prng, KEY_COUNT);
        if (tick % 20 == 0) change_a_range(prng, &cluster.clients[WORKERS], true);
        if (tick % 5 == 0) change_a_range(prng, &cluster.clients[WORKERS + 1], false);
        for (size_t worker = 0; worker < WORKERS; worker++) {
            size_t key = prng_below(prng, 2) ? busy_key : prng_below(prng, KEY_COUNT);
            end_access(worker);
            if (history.current[worker] == NULL && history.counts[key] < KEY_OPS_MAX - 1 &&
                (tick % 20 == 0 || prng_below(prng, 3) == 0))
                begin_access(worker, key, prng_below(prng, 2));
        }
        sim_run(cluster.sim, prng_between(prng, 1, tick % 2 ? 60000 : 3000) * NS_PER_MS / 1000);
        if (seed % 3 != 0 && prng_below(prng, 40) == 0) crash_or_restart(prng, &down);
    }
    if (down != 0) crash_or_restart(prng, &down);
    for (size_t i = 0; i < SHARD_CLIENTS_MAX; i++)
        client_wait(&cluster.clients[i]);
}

RANDOM_TEST("router.6", 0, concurrent_clients_see_one_history_through_splits_moves_and_crashes) {
    const char *wanted = getenv("CAIRN_SEEDS");
    uint64_t first = graded_seed(1), seeds = wanted ? strtoull(wanted, NULL, 10) : 6;
    TEST_LIMIT(60000);
    for (uint64_t seed = first; seed < first + seeds; seed++) {
        memset(&history, 0, sizeof(history));
        history.next_id = 2;
        harness_begin_case();
        note("%d clients, a splitter and a mover, with seed %" PRIu64, WORKERS, seed);
        cluster_open(seed);
        run_workload(seed);
        for (size_t worker = 0; worker < WORKERS; worker++)
            end_access(worker);
        sim_run(cluster.sim, 6 * NS_PER_S); /* until the dead connections have timed out */
        for (size_t key = 0; key < KEY_COUNT; key++) {
            begin_access(0, key, false);
            enum status status = client_wait(client);
            assert_holds(0, status == STATUS_OK || status == STATUS_NOT_FOUND,
                         "all nodes are up, but a get of \"%s\" ends with %s", keys[key],
                         status_name(status));
            end_access(0);
            assert_holds(
                0, linearizable(history.ops[key], history.counts[key], 10000000) == VERDICT_YES,
                "no single order of the puts and gets of \"%s\" explains their replies", keys[key]);
        }
        assert_up_except(0);
        printf("seed %" PRIu64 ": %u gets, %u puts, %u splits, %u moves\n", seed,
               history.acknowledged[SHARD_GET], history.acknowledged[SHARD_PUT],
               history.acknowledged[SHARD_SPLIT], history.acknowledged[SHARD_MOVE]);
        for (int op = SHARD_GET; seed % 3 == 0 && op <= SHARD_MOVE; op++)
            assert_holds(0, history.acknowledged[op] > 0,
                         "without any crash, some kind of command has never succeeded");
        cluster_close();
    }
}
