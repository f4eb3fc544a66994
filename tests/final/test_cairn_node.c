/* test_cairn_node.c - the order in which a node opens its parts and ends them. Each step says its
 * name in the log before it does anything, so a wrong one is stopped here, with the reason, before
 * it can touch freed memory. Any order that keeps the rules below will do. */
#include "harness.h"

#include <stdio.h>
#include <string.h>

#include "cairn_node_internal.h"
#include "env_impl.h"
#include "mem.h"
#include "sim_client.h"

/* `step` must wait for `first`. */
struct rule {
    const char *step, *first, *why;
};

/* And what is amiss if it is left out. */
struct step {
    const char *name, *without;
};

static const struct step opening[] = {
    {"open_peers", "it cannot reach the other nodes"},
    {"open_replicas", "it takes part in no Raft group"},
    {"create_first_groups", "a new cluster has no timestamp oracle and no range"},
    {"open_clock", "it has no timestamps"},
    {"open_ranges", "it holds no data"},
    {"open_gossip", "the other nodes consider it dead"},
    {"open_transactions", "it cannot read or write a key"},
    {"open_roster", "no node can join through it"},
    {"open_splits", "its ranges grow without end"},
    {"open_placement", "the replicas of a dead node are never replaced"},
    {"open_sql", "every client is told that the node is starting up"},
    {"attach_dashboard", "its dashboard stays empty"}};

static const struct rule opening_rules[] = {
    {"open_replicas", "open_peers", "replicas send their messages through the peers"},
    {"open_clock", "open_replicas", "the timestamp oracle is a Raft group, and needs a replica"},
    {"open_clock", "create_first_groups", "in a new cluster the log has no group to open yet"},
    {"open_ranges", "open_clock", "the ranges get the timestamps of their writes from the oracle"},
    {"open_gossip", "open_ranges", "gossip tells the others how large the ranges are"},
    {"open_transactions", "open_ranges", "the router hands commands to the ranges"},
    {"open_roster", "open_gossip", "the roster learns addresses from gossip"},
    {"open_roster", "open_transactions", "the roster reads the list of nodes through the router"},
    {"open_splits", "open_transactions", "a split is a command, and goes through the router"},
    {"open_placement", "open_roster", "the rebalancer asks the roster which nodes there are"},
    {"open_placement", "open_splits", "the rebalancer requests splits and merges"},
    {"open_sql", "open_transactions", "every statement runs in a transaction"},
    {"attach_dashboard", "open_roster", "the dashboard shows the roster's nodes"},
    {"attach_dashboard", "open_splits", "the dashboard lists the ranges through their service"}};

#define LEAKED "its memory is never freed"

static const struct step ending[] = {
    {"close_ranges", "the node's background work keeps running"},
    {"end_pages", "browsers stay connected to a node that is gone"},
    {"end_clients", "clients stay connected to a node that is gone"},
    {"end_sql", LEAKED},
    {"end_transactions", LEAKED},
    {"end_router", "its calls are never answered"},
    {"end_chores", LEAKED},
    {"end_network", "the other nodes stay connected to a node that is gone"},
    {"end_replicas", "their timers fire into freed memory"},
    {"end_ranges", "their commands are never answered"},
    {"end_placer", "its timer fires into freed memory"},
    {"end_clock", LEAKED},
    {"end_port", "the port stays taken"},
    {"close_files", "the engine and the log stay open"},
    {"unlock_directory", "no node can start on this directory while the process lives"},
    {"free_node", LEAKED}};

static const struct rule ending_rules[] = {
    {"end_clients", "close_ranges",
     "a session that ends sends commands, and the ranges would start work that outlives its "
     "caller"},
    {"end_sql", "end_clients", "the clients' sessions still hold memory of the SQL server"},
    {"end_transactions", "end_sql", "the SQL server has transactions of its own in progress"},
    {"end_router", "end_transactions", "a transaction that ends rolls back through the router"},
    {"end_chores", "end_sql",
     "the SQL server still asks the roster whether the catalog has changed"},
    {"end_chores", "end_pages", "the dashboard still looks at the roster"},
    {"end_network", "end_router", "the router still has calls under way to the peers"},
    {"end_network", "end_chores", "the roster still listens to gossip"},
    {"end_replicas", "end_network", "the peers still report to them what became of a snapshot"},
    {"end_ranges", "end_replicas", "the replicas still hand them committed entries"},
    {"end_placer", "end_ranges",
     "the router, the peers and the ranges still have requests of it pending, and give these as "
     "they end"},
    {"end_clock", "end_ranges", "the ranges' commands still wait for its timestamps"},
    {"end_port", "end_network", "the RPC server still passes calls to the cluster bootstrap"},
    {"close_files", "end_clock",
     "the timestamp oracle still uses the engine, as do replicas and ranges"},
    {"close_files", "end_port", "what founds the cluster still writes to the log"},
    {"unlock_directory", "close_files", "a second node could open a log that this one has open"}};

/* What one node has done of a list of steps. */
struct witness {
    const struct step *steps;
    const struct rule *rules;
    size_t step_count, rule_count;
    uint32_t taken; /* a bit for each step */
};

static struct sim_cluster cluster;
static struct witness start, stop;

/* 0: it is none of this list. */
static uint32_t bit_of(const struct witness *witness, const char *name) {
    for (size_t i = 0; i < witness->step_count; i++)
        if (strcmp(witness->steps[i].name, name) == 0) return UINT32_C(1) << i;
    return 0;
}

static void see(struct witness *witness, const char *name) {
    if (witness->taken & bit_of(witness, name)) fail_msg("%s is called twice", name);
    for (size_t i = 0; i < witness->rule_count; i++) {
        const struct rule *rule = &witness->rules[i];
        if (strcmp(rule->step, name) == 0 && !(witness->taken & bit_of(witness, rule->first)))
            fail_msg("%s is called, and %s has not been:\n%s", name, rule->first, rule->why);
    }
    witness->taken |= bit_of(witness, name);
}

static void expect_all(const struct witness *witness, const char *when) {
    for (size_t i = 0; i < witness->step_count; i++)
        if (!(witness->taken >> i & 1))
            fail_msg("%s without %s:\n%s", when, witness->steps[i].name, witness->steps[i].without);
}

/* The last moment at which the node's own timer can be looked at. */
static void on_node_freed(void) {
    expect_all(&stop, "the node is freed");
    if (env_core_next_deadline_ns(sim_env(cluster.sim, 1)->core) != UINT64_MAX)
        fail_msg("the node is freed while a timer is still running, the shutdown's or that of a "
                 "part:\nit would fire into freed memory");
}

static void on_log_line(void *arg, struct slice line) {
    char text[256], name[32];
    (void)arg;
    snprintf(text, sizeof(text), "%.*s", (int)line.len, (const char *)line.data);
    const char *step = strstr(text, "node: next ") ? strstr(text, "step=") : NULL;
    if (!step || sscanf(step, "step=%31[a-z_]", name) != 1) return;
    see(&start, name);
    see(&stop, name);
    if (strcmp(name, "free_node") == 0) on_node_freed();
}

/* Of so many founders, only the first one is started. */
static void begin(uint64_t founders) {
    struct sim_options options = {.seed = 1, .log = {.level = LOG_DEBUG, .write = on_log_line}};
    start =
        (struct witness){opening, opening_rules, ARRAY_LEN(opening), ARRAY_LEN(opening_rules), 0};
    stop = (struct witness){ending, ending_rules, ARRAY_LEN(ending), ARRAY_LEN(ending_rules), 0};
    sim_cluster_prepare(&cluster, &options, founders);
    sim_cluster_restart(&cluster, 1);
    sim_run(cluster.sim, NS_PER_S);
}

static void finish(void) {
    sim_stop(cluster.sim, 1);
    expect_all(&stop, "cairn_node_stop returns");
    sim_cluster_stop(&cluster);
}

TEST("start-and-stop.1", 1, whoever_calls_ends_before_whoever_is_called) {
    begin(3);
    finish();
}

TEST("start-and-stop.2", 6, every_part_is_opened_after_those_that_it_is_given) {
    begin(1);
    expect_all(&start, "the node goes to work");
    env_log(sim_env(cluster.sim, 1))->level = LOG_INFO; /* its end is the next test's matter */
    sim_cluster_stop(&cluster);
}

TEST("start-and-stop.2", 1, a_node_that_has_served_leaves_no_timer_behind) {
    struct sim_client client;
    begin(1);
    expect_all(&start, "the node goes to work");
    sim_client_init(&client, &cluster);
    sim_client_surely(&client, "CREATE TABLE stones (id int PRIMARY KEY)");
    sim_client_deinit(&client);
    sim_run(cluster.sim, NS_PER_S); /* a connection that is closing has a timer of its own */
    finish();
}

static const char *failing_step;
static bool has_failed, has_ended;

static void forbid_steps_after_failure(void *arg, struct slice line) {
    char text[256];
    (void)arg;
    snprintf(text, sizeof(text), "%.*s", (int)line.len, (const char *)line.data);
    const char *step = strstr(text, "step=open_");
    if (step && has_failed)
        fail_msg("%s has failed, but the start continues with %s", failing_step, step);
    has_failed |= strstr(text, "step=") && strstr(text, failing_step);
    has_ended |= strstr(text, "fatal: ") != NULL;
}

static void break_first_groups(struct cairn_node *node) {
    static const struct slice descending[] = {{(const uint8_t *)"b", 1}, {(const uint8_t *)"a", 1}};
    node->options.borders = descending;
    node->options.border_count = ARRAY_LEN(descending);
}

static void break_clock(struct cairn_node *node) {
    struct write_batch batch;
    struct error error;
    write_batch_init(&batch);
    write_batch_put(&batch, CLOCK_GROUP_KEY, SLICE_LITERAL("\xff"));
    assert_ok(engine_write(node->engine, &batch, &error), &error);
    write_batch_deinit(&batch);
}

static void break_gossip(struct cairn_node *node) {
    static const char *malformed = "no port";
    node->options.join = &malformed;
    node->options.join_count = 1;
}

/* While node 1 waits for the other founder, it gets something that makes one step fail. */
static void expect_fatal(const char *step, void (*damage)(struct cairn_node *node)) {
    struct sim_options options = {.seed = 1,
                                  .log = {.level = LOG_DEBUG, .write = forbid_steps_after_failure}};
    failing_step = step;
    has_failed = has_ended = false;
    sim_cluster_prepare(&cluster, &options, 2);
    sim_cluster_restart(&cluster, 1);
    damage(sim_node(cluster.sim, 1));
    sim_cluster_restart(&cluster, 2);
    env_log(sim_env(cluster.sim, 2))->level = LOG_INFO;
    sim_run(cluster.sim, 2 * NS_PER_S);
    if (!has_ended) fail_msg("%s has failed, but the node did not call env_fatal", step);
    sim_cluster_stop(&cluster);
}

TEST("start-and-stop.2", 0, a_start_ends_at_the_first_step_that_fails) {
    expect_fatal("create_first_groups", break_first_groups);
    expect_fatal("open_clock", break_clock);
    expect_fatal("open_gossip", break_gossip);
}

static void ignore(void *arg) { (void)arg; }

TEST("start-and-stop.3", 2, a_node_stops_in_the_middle_of_its_shutdown) {
    begin(3);
    cairn_node_shutdown(sim_node(cluster.sim, 1), ignore, NULL);
    finish();
}
