/* test_sim_notify.c - listeners receive exactly the committed notifications, in commit order, under
 * crashes, partitions, splits, merges and moves.
 *
 * CAIRN_SEED=n replays one history; CAIRN_SEEDS=n runs that many. */
#include <stdio.h>
#include <stdlib.h>

#include "cairn_node_internal.h"
#include "chaos.h"
#include "harness.h"
#include "mem.h"
#include "mvcc.h"

enum { WRITERS = 4, FAULTS = 20 };
#define TIMEOUT_NS (3 * NS_PER_S)
#define STEP_NS (10 * NS_PER_MS)

static struct chaos chaos;
static struct sim_client admin, listeners[NODES + 1]; /* by node */

static int draw(size_t bound) { return (int)prng_below(sim_prng(chaos.cluster.sim), bound); }

static const char *text_of(struct buf *buf) {
    buf_append_byte(buf, 0);
    buf->len--;
    return (const char *)buf->data;
}

static void run(struct sim_client *client, uint64_t node, const char *sql) {
    if (sim_client_run(client, node, sql, 60 * NS_PER_S) != SIM_OK)
        fail_msg("%s: SQLSTATE %s", sql, client->sqlstate);
}

static void form(void) {
    sim_cluster_form(&chaos.cluster);
    sim_client_init(&admin, &chaos.cluster);
    for (int node = 1; node <= NODES; node++)
        sim_client_init(&listeners[node], &chaos.cluster);
}

static void form_calm(uint64_t retention_ns) {
    sim_cluster_prepare(&chaos.cluster, &(struct sim_options){.seed = 1}, NODES);
    for (int node = 1; node <= NODES; node++)
        chaos.cluster.options[node].retention_ns = retention_ns;
    form();
}

static void stop(void) {
    sim_client_deinit(&admin);
    for (int node = 1; node <= NODES; node++)
        sim_client_deinit(&listeners[node]);
    sim_cluster_stop(&chaos.cluster);
    memset(&chaos, 0, sizeof chaos);
}

/* ---- histories ------------------------------------------------------------------------------- */

/* Each commit takes the next number and announces it, so the numbers give the commit order. The
 * first statement announces before it conflicts, and is retried by the server. */
static const char *const writes[] = {
    "UPDATE counter SET n = n + 1 RETURNING pg_notify('c', n::text)",
    ("BEGIN; NOTIFY other, '0'; SAVEPOINT s; NOTIFY c, '0'; ROLLBACK TO s;"
     "UPDATE counter SET n = n + 1 RETURNING pg_notify('c', n::text); COMMIT"),
    "BEGIN; UPDATE counter SET n = n + 1 RETURNING pg_notify('c', '0'); ROLLBACK"};

/* Checks that the numbers are consecutive. Returns the last one, or 0. */
static long check_received(struct sim_client *listener) {
    long last = 0;
    char *end = NULL;
    for (const char *at = text_of(&listener->notifications); *at != '\0'; at = end + 1) {
        long number = strtol(at, &end, 10);
        if (number == 0 || (last != 0 && number != last + 1))
            fail_msg("a listener received %ld after %ld", number, last);
        last = number;
    }
    return last;
}

/* A listener whose connection broke starts anew. LISTEN is repeated meanwhile, which must be
 * harmless. */
static void tend_listener(uint64_t node, bool *busy) {
    struct sim_client *listener = &listeners[node];
    if (*busy) *busy = sim_client_look(listener) == SIM_RUNNING;
    if (*busy || (listener->stream != NULL && draw(20) != 0)) return;
    if (listener->stream == NULL) {
        (void)check_received(listener);
        buf_clear(&listener->notifications);
    }
    sim_client_start(listener, node, "UNLISTEN *; LISTEN c", 60 * NS_PER_S);
    *busy = true;
}

static void inflict_fault(void) {
    if (draw(2) == 0) chaos_fault(&chaos);
    if (draw(4) == 0) sim_cluster_split(&chaos.cluster, chaos_machine(&chaos), "/101");
    chaos_transfer(&chaos);
    chaos_merge(&chaos);
    chaos_move(&chaos);
    chaos_check_alive(&chaos);
}

static void play(void) {
    struct sim *sim = chaos.cluster.sim;
    struct sim_client writers[WRITERS];
    bool writing[WRITERS] = {false}, subscribing[NODES + 1] = {false};
    for (int i = 0; i < WRITERS; i++)
        sim_client_init(&writers[i], &chaos.cluster);
    for (int faults = 0; faults < FAULTS; sim_run(sim, STEP_NS)) {
        for (int i = 0; i < WRITERS; i++) {
            enum sim_outcome outcome = writing[i] ? sim_client_look(&writers[i]) : SIM_OK;
            if (outcome == SIM_RUNNING) continue;
            const char *sql = outcome == SIM_FAILED ? "ROLLBACK" : writes[draw(ARRAY_LEN(writes))];
            sim_client_start(&writers[i],
                             outcome == SIM_FAILED ? writers[i].node : chaos_machine(&chaos), sql,
                             TIMEOUT_NS);
            writing[i] = true;
        }
        for (uint64_t node = 1; node <= NODES; node++)
            tend_listener(node, &subscribing[node]);
        if (draw(50) != 0) continue;
        inflict_fault();
        faults++;
    }
    for (int i = 0; i < WRITERS; i++)
        sim_client_deinit(&writers[i]);
    sim_heal(sim);
    chaos_restart_all(&chaos);
    sim_run(sim, 15 * NS_PER_S);
}

static void run_history(uint64_t seed) {
    chaos_prepare(&chaos, seed);
    form();
    sim_client_surely(&admin, "CREATE TABLE IF NOT EXISTS counter (id int PRIMARY KEY, n int)");
    sim_client_surely(&admin, "INSERT INTO counter VALUES (1, 0) ON CONFLICT DO NOTHING");
    for (uint64_t node = 1; node <= NODES; node++)
        run(&listeners[node], node, "LISTEN c");
    play();
    for (uint64_t node = 1; node <= NODES; node++) {
        if (listeners[node].stream == NULL || /* its node has crashed */
            sim_client_run(&listeners[node], node, "SELECT 1", TIMEOUT_NS) != SIM_OK) {
            (void)check_received(&listeners[node]);
            buf_clear(&listeners[node].notifications);
        }
        run(&listeners[node], node, "LISTEN c");
    }
    sim_client_surely(&admin, writes[0]);
    sim_client_surely(&admin, "SELECT n FROM counter");
    long committed = strtol(text_of(&admin.rows), NULL, 10);
    sim_run(chaos.cluster.sim, 10 * NS_PER_S);
    /* Some seeds retain versions for less time than a read may take. That must end in an error. */
    uint64_t retention_ns = chaos.cluster.options[1].retention_ns;
    bool may_expire = retention_ns != 0 && retention_ns < NS_PER_S;
    for (uint64_t node = 1; node <= NODES; node++) {
        long last = check_received(&listeners[node]);
        if (may_expire && strcmp(listeners[node].sqlstate, "72000") == 0) continue;
        assert_int_equal(committed, last);
    }
    printf("%ld commits; %d crashes, %d cuts, %d transfers, %d merges\n", committed, chaos.crashes,
           chaos.cuts, chaos.transfers, chaos.merges);
    stop();
}

TEST("1", 0, listeners_receive_exactly_the_committed_notifications_in_commit_order) {
    TEST_LIMIT(3600000);
    for_each_seed(3, run_history);
}

/* ---- single cases ---------------------------------------------------------------------------- */

TEST("1", 0, an_idle_cluster_delivers_to_every_node_within_50_ms) {
    form_calm(0);
    for (uint64_t node = 1; node <= NODES; node++)
        run(&listeners[node], node, "LISTEN c");
    for (uint64_t sender = 1; sender <= NODES; sender++) {
        sim_run(chaos.cluster.sim, 5300 * NS_PER_MS);
        run(&admin, sender, "NOTIFY c, 'x'");
        sim_run(chaos.cluster.sim, 50 * NS_PER_MS);
        for (uint64_t node = 1; node <= NODES; node++)
            assert_int_equal(2 * sender, listeners[node].notifications.len);
    }
    stop();
}

TEST("1", 0, a_query_that_notifies_is_retried_and_sends_only_its_last_attempt) {
    form_calm(0);
    run(&admin, 1, "CREATE TABLE t (id int PRIMARY KEY, v text); INSERT INTO t VALUES (1, 'old')");
    run(&listeners[3], 3, "LISTEN c");
    sim_client_start(&listeners[3], 3, "SELECT v, pg_notify('c', v), pg_sleep(1) FROM t",
                     60 * NS_PER_S);
    sim_run(chaos.cluster.sim, 500 * NS_PER_MS);
    run(&admin, 1, "UPDATE t SET v = 'new'");
    sim_run(chaos.cluster.sim, 5 * NS_PER_S);
    assert_int_equal(SIM_OK, sim_client_look(&listeners[3]));
    assert_string_equal("new||\n", text_of(&listeners[3].rows));
    assert_string_equal("new\n", text_of(&listeners[3].notifications));
    stop();
}

static uint64_t raft_messages_during(uint64_t duration_ns) {
    uint64_t total = 0;
    for (int after = 0; after < 2; after++) {
        sim_run(chaos.cluster.sim, after ? duration_ns : 0);
        for (uint64_t node = 1; node <= NODES; node++) {
            struct metrics *metrics = cairn_node_metrics(sim_node(chaos.cluster.sim, node));
            uint64_t sent = metrics_counter(metrics, "cairn_raft_messages_sent_total", "")->value;
            total = after ? total + sent : total - sent;
        }
    }
    return total;
}

TEST("1", 0, the_cluster_is_quiet_again_when_the_last_listener_has_left) {
    form_calm(0);
    sim_run(chaos.cluster.sim, 65 * NS_PER_S);
    uint64_t heartbeats = raft_messages_during(10 * NS_PER_S);
    run(&listeners[1], 1, "LISTEN c");
    assert_true(raft_messages_during(10 * NS_PER_S) > heartbeats);
    run(&listeners[1], 1, "UNLISTEN c");
    sim_run(chaos.cluster.sim, 5 * NS_PER_S);
    assert_int_equal(heartbeats, raft_messages_during(10 * NS_PER_S));
    stop();
}

TEST("1", 0, polling_finds_a_notification_whose_wake_up_was_lost) {
    form_calm(0);
    run(&listeners[3], 3, "LISTEN c");
    sim_run(chaos.cluster.sim, 2 * NS_PER_S);
    sim_cut(chaos.cluster.sim, 2, 3, true);
    sim_run(chaos.cluster.sim, 30 * NS_PER_S);
    run(&admin, 2, "NOTIFY c, 'x'");
    sim_run(chaos.cluster.sim, 15 * NS_PER_S);
    assert_string_equal("x\n", text_of(&listeners[3].notifications));
    stop();
}

static void isolate(uint64_t node) {
    for (uint64_t other = 1; other <= NODES; other++)
        if (other != node) sim_cut(chaos.cluster.sim, node, other, true);
}

TEST("1", 0, a_node_that_was_cut_off_catches_up) {
    form_calm(0);
    run(&listeners[3], 3, "LISTEN c");
    isolate(3);
    sim_run(chaos.cluster.sim, 30 * NS_PER_S);
    run(&admin, 2, "NOTIFY c, 'first'");
    run(&admin, 1, "NOTIFY c, 'second'");
    sim_run(chaos.cluster.sim, 30 * NS_PER_S);
    assert_string_equal("", text_of(&listeners[3].notifications));
    sim_heal(chaos.cluster.sim);
    sim_run(chaos.cluster.sim, 15 * NS_PER_S);
    assert_string_equal("first\nsecond\n", text_of(&listeners[3].notifications));
    stop();
}

TEST("1", 0, a_listener_is_disconnected_if_its_notifications_were_collected) {
    form_calm(2 * NS_PER_S);
    run(&listeners[1], 1, "LISTEN c");
    run(&listeners[3], 3, "LISTEN c");
    isolate(3);
    sim_run(chaos.cluster.sim, 10 * NS_PER_S);
    run(&admin, 2, "NOTIFY c, 'lost'");
    sim_run(chaos.cluster.sim, 60 * NS_PER_S);
    sim_heal(chaos.cluster.sim);
    sim_run(chaos.cluster.sim, 15 * NS_PER_S);
    assert_string_equal("72000", listeners[3].sqlstate);
    assert_null(listeners[3].stream);
    assert_string_equal("lost\n", text_of(&listeners[1].notifications));
    assert_non_null(listeners[1].stream);
    stop();
}

TEST("1", 0, an_idle_listener_survives_a_retention_below_the_usual_poll_interval) {
    form_calm(300 * NS_PER_MS);
    run(&listeners[3], 3, "LISTEN c");
    run(&admin, 1, "CREATE TABLE t (id int PRIMARY KEY, n int); INSERT INTO t VALUES (1, 0)");
    for (int i = 0; i < 100; i++) {
        run(&admin, 1, "UPDATE t SET n = n + 1");
        sim_run(chaos.cluster.sim, 100 * NS_PER_MS);
    }
    assert_string_equal("", listeners[3].sqlstate);
    stop();
}

static bool stores_notifications(uint64_t node) {
    struct buf lower = BUF_INIT, upper = BUF_INIT;
    mvcc_encode_prefix(&lower, SLICE_LITERAL("\0\0\0\0\0\0\0\2"));
    mvcc_encode_prefix(&upper, SLICE_LITERAL("\0\0\0\0\0\0\0\3"));
    const struct cairn_node *running = sim_node(chaos.cluster.sim, node);
    struct engine_iterator *it = engine_iterator_new(
        running->engine,
        &(struct engine_iterator_options){.lower = buf_slice(&lower), .upper = buf_slice(&upper)});
    bool any = engine_iterator_seek_first(it);
    engine_iterator_free(it);
    buf_deinit(&lower);
    buf_deinit(&upper);
    return any;
}

TEST("1", 0, garbage_collection_removes_notifications) {
    form_calm(2 * NS_PER_S);
    run(&admin, 1, "NOTIFY c, 'x'");
    sim_run(chaos.cluster.sim, NS_PER_S);
    assert_true(stores_notifications(1));
    sim_run(chaos.cluster.sim, 60 * NS_PER_S);
    assert_false(stores_notifications(1));
    stop();
}
