/* cluster.c - the learner's nodes on simulated machines, and the faults that strike them. */
#include "challenge.h"
#include "env_sim_impl.h"
#include "heap.h"
#include "invariants.h"
#include "recorder.h"

enum power { POWER_ON, POWER_CUT_PENDING, POWER_OFF };

struct machine {
    struct node_config config;
    enum power power;
    uint64_t cut_at; /* the disk operation that a pending power cut interrupts */
};

static struct {
    struct sim *sim;
    uint64_t seed, client_machine, changed_ms;
    unsigned size;
    struct machine machines[PROJECT_NODES_MAX + 1];
    char *last_error;                                          /* logged by any node */
    bool is_cut[PROJECT_NODES_MAX + 1][PROJECT_NODES_MAX + 1]; /* by sender and receiver */
    const char *selected_rounds;
    unsigned round, starts;
    unsigned starting_node; /* 0 outside cluster_start */
    void (*watch_log)(unsigned node, const char *line);
} cluster;

struct sim *cluster_sim(void) { return cluster.sim; }
unsigned cluster_size(void) { return cluster.size; }
uint64_t cluster_seed(void) { return cluster.seed; }
uint64_t cluster_now_ns(void) { return sim_now_ns(cluster.sim); }
uint64_t cluster_now_us(void) { return cluster_now_ns() / NS_PER_US; }
uint64_t cluster_now_ms(void) { return cluster_now_ns() / NS_PER_MS; }
const char *cluster_time(void) { return mem_printf("%.3f s", (double)cluster_now_ms() / 1000); }
unsigned cluster_node_of(struct env *env) { return (unsigned)env_log(env)->node_id; }
uint64_t cluster_changed_ms(void) { return cluster.changed_ms; }
bool cluster_is_up(unsigned node) { return sim_is_up(cluster.sim, node); }
struct env *cluster_client_env(void) { return sim_env(cluster.sim, cluster.client_machine); }

const struct node_address *cluster_address(unsigned node) {
    return &cluster.machines[1].config.nodes[node];
}

unsigned cluster_random(unsigned low, unsigned high) {
    return (unsigned)prng_between(sim_prng(cluster.sim), low, high);
}

bool cluster_round(void) {
    const char *selected = cluster.selected_rounds;
    cluster.round++;
    if (selected && !strstr(selected, mem_printf(",%u,", cluster.round))) return false;
    trace_format("round", 0, "%u", cluster.round);
    return true;
}

void cluster_note_fault(const char *kind, unsigned node, const char *text) {
    invariants_trace_states();
    storm_note_progress();
    cluster.changed_ms = cluster_now_ms();
    trace_field("us", "%" PRIu64, cluster_now_us());
    trace_event(kind, node, "", text);
}

unsigned cluster_active_node(void) {
    unsigned active = cluster.starting_node;
    for (unsigned node = 1; node <= cluster.size && !active; node++)
        if (cluster.sim->machines[node]->in_turn) active = node;
    return active;
}

void cluster_trace_active_node(void) {
    unsigned active = cluster_active_node();
    if (cluster.starting_node) trace_field("start", "%u", cluster.starts);
    if (active) trace_field("node", "%u", active);
}

void cluster_watch_logs(void (*watch)(unsigned node, const char *line)) {
    cluster.watch_log = watch;
}

static void on_log(void *arg, struct slice line) {
    const struct machine *machine = arg;
    char *text = mem_printf("%.*s", (int)line.len - 1, (const char *)line.data);
    const char *message = text + strcspn(text, " ") + 1; /* after the timestamp */
    if (strncmp(message, "error", 5) == 0) cluster.last_error = mem_strdup(message);
    if (strstr(message, "env: fatal: ") && strstr(message, "the machine has crashed")) {
        trace_field("author", "grader");
        message = "info grader: a simulated power cut interrupts a disk operation; the node stops, "
                  "as it should";
    }
    trace_event("log", machine ? machine->config.id : 0, "", message);
    if (machine && cluster.watch_log) cluster.watch_log(machine->config.id, message);
    mem_free(text);
}

static bool cut_has_struck(unsigned node) {
    const struct machine *machine = &cluster.machines[node];
    struct env *env = sim_env(cluster.sim, node);
    return machine->power == POWER_CUT_PENDING && env &&
           env_fault_operations(env) > machine->cut_at;
}

/* All nodes have the same kind of env, so they share one table. */
static void watch_env(struct env *env) {
    static struct env_ops ops;
    if (!ops.dial) {
        ops = *env->ops;
        costs_watch(&ops);
        disks_watch(&ops);
        connections_watch(&ops);
    }
    env->ops = &ops;
}

static void *on_start(struct env *env, const void *options, struct error *error) {
    const struct node_config *config = options;
    struct machine *machine = &cluster.machines[config->id];
    heap_release(config->id); /* what its last crash has left */
    env_log(env)->write_arg = machine;
    watch_env(env);
    invariants_node_starts(config->id);
    enum status status = env_dir_create(env, config->dir, error);
    recovery_bisect(++cluster.starts, env, config); /* its attempts must not meet the power cut */
    if (machine->power == POWER_CUT_PENDING)
        env_fault_arm(env, FAULT_CRASH, machine->cut_at);
    else
        machine->power = POWER_ON;
    recorder_boot(config->id);
    cluster.starting_node = config->id;
    if (status == STATUS_OK) status = node_start(env, config, error);
    if (status != STATUS_OK)
        env_fatal(env, "node_start returned %s: %s", status_name(status), error->message);
    return machine;
}

/* A node that meets a pending power cut sees an I/O error and calls env_fatal. The simulator treats
 * that as the end of a process, so the unsynced data is torn here. */
static void on_exit_or_crash(void *arg) {
    struct machine *machine = arg;
    unsigned node = machine->config.id;
    connections_forget(node);
    if (machine->power == POWER_OFF) {
        recorder_check_writes(node);
        return;
    }
    if (!cut_has_struck(node)) {
        grader_blame("node", "%u", node);
        if (cluster.starting_node) grader_blame("start", "%u", cluster.starts);
        grader_fail(
            FAILURE_CRASH, cluster.size > 1 ? TOPIC_NONE : "",
            "Clients lost node %u, which stopped although its disk was working. Last logged: %s",
            node, cluster.last_error ? cluster.last_error : "no error");
    }
    env_fault_power_loss(sim_env(cluster.sim, node), LOSE_SOME);
    machine->power = POWER_OFF;
    cluster_note_fault("crash", node,
                       mem_printf("node %u loses power during a disk operation", node));
    disks_lose_power(node, LOSE_SOME);
    recorder_check_writes(node);
}

void cluster_create(unsigned node_count, uint64_t seed, const char *rounds) {
    static const struct node_ops ops = {on_start, on_exit_or_crash, on_exit_or_crash};
    struct sim_options options = {.seed = seed,
                                  .latency_max_ns = (seed % 2 ? 1 : 5) * NS_PER_MS,
                                  .log = {.level = LOG_DEBUG, .write = on_log}};
    struct node_config config = {
        .node_count = node_count, .group_size = node_count == 1 ? 1 : 3, .dir = "data"};
    cluster.sim = sim_new(&options);
    cluster.seed = seed;
    cluster.size = node_count;
    cluster.selected_rounds = rounds ? mem_printf(",%s,", rounds) : NULL;
    for (unsigned node = 1; node <= node_count; node++) {
        sim_add(cluster.sim, &ops, &cluster.machines[node].config);
        config.nodes[node] = (struct node_address){sim_address(cluster.sim, node), 7000, 7001};
    }
    for (config.id = 1; config.id <= node_count; config.id++)
        cluster.machines[config.id].config = config;
    cluster.client_machine = sim_add(cluster.sim, NULL, NULL);
    cluster_start_all();
}

void cluster_start(unsigned node) {
    struct error error = {0};
    /* A start fails only by a pending power cut; on_exit_or_crash reports any other cause. */
    while (!cluster_is_up(node)) {
        cluster_note_fault("start", node, mem_printf("node %u starts", node));
        if (sim_start(cluster.sim, node, &error) == STATUS_OK) sim_retransmit_to(cluster.sim, node);
        cluster.starting_node = 0;
    }
}

void cluster_start_all(void) {
    for (unsigned node = 1; node <= cluster.size; node++)
        cluster_start(node);
}

void cluster_crash(unsigned node) {
    if (!cluster_is_up(node)) return;
    const char *when = cut_has_struck(node) ? " during a disk operation" : "";
    cluster.machines[node].power = POWER_OFF;
    cluster_note_fault("crash", node, mem_printf("node %u loses power%s", node, when));
    enum crash_loss loss = cluster_random(0, 2) ? LOSE_SOME : LOSE_ALL_UNSYNCED;
    disks_lose_power(node, loss);
    sim_crash(cluster.sim, node, loss);
}

void cluster_crash_all(void) {
    for (unsigned node = 1; node <= cluster.size; node++)
        cluster_crash(node);
}

unsigned cluster_group_of(unsigned node) { return (node - 1) / GROUP_SIZE + 1; }

void cluster_crash_group(unsigned group) {
    for (unsigned node = 1; node <= cluster_size(); node++)
        if (cluster_group_of(node) == group) cluster_crash(node);
}

unsigned cluster_running_node(void) {
    for (;;) {
        unsigned node = cluster_random(1, cluster_size());
        if (cluster_is_up(node)) return node;
    }
}

void cluster_crash_after(unsigned node, unsigned operations) {
    struct machine *machine = &cluster.machines[node];
    machine->power = POWER_CUT_PENDING;
    machine->cut_at = operations;
    if (!cluster_is_up(node)) return;
    struct env *env = sim_env(cluster.sim, node);
    machine->cut_at += env_fault_operations(env);
    env_fault_arm(env, FAULT_CRASH, machine->cut_at);
}

struct condition {
    bool (*done)(void *arg);
    void *arg;
};

static bool after_event(void *arg) {
    const struct condition *condition = arg;
    costs_after_event();
    applied_check_agreement();
    for (unsigned node = 1; node <= cluster.size; node++)
        if (cut_has_struck(node)) cluster_crash(node);
    return condition->done && condition->done(condition->arg);
}

bool cluster_run_until(bool (*done)(void *arg), void *arg, uint64_t limit_ns) {
    return sim_run_until(cluster.sim, after_event, &(struct condition){done, arg}, limit_ns);
}

void cluster_pause(unsigned node, unsigned ms) {
    if (!cluster_is_up(node)) return;
    cluster_note_fault("fault", node, mem_printf("node %u pauses for %u ms", node, ms));
    sim_pause(cluster.sim, node, ms * NS_PER_MS);
}

static void set_cut(unsigned from, unsigned to, bool is_cut) {
    if (from == to || cluster.is_cut[from][to] == is_cut) return;
    cluster.is_cut[from][to] = is_cut;
    sim_cut_one_way(cluster.sim, from, to, is_cut);
}

/* The film draws the links from the line "links", which lists all that are cut. */
static void note_links(const char *kind, unsigned node, const char *text) {
    struct buf links = BUF_INIT;
    for (unsigned from = 1; from <= cluster.size; from++)
        for (unsigned to = 1; to <= cluster.size; to++)
            if (cluster.is_cut[from][to])
                buf_printf(&links, "%s%u>%u", links.len ? " " : "", from, to);
    buf_append_byte(&links, 0);
    trace_event("links", 0, "", (const char *)links.data);
    buf_deinit(&links);
    cluster_note_fault(kind, node, text);
}

static void cut_both_ways(unsigned a, unsigned b) {
    set_cut(a, b, true);
    set_cut(b, a, true);
}

void cluster_cut(unsigned a, unsigned b) {
    cut_both_ways(a, b);
    note_links("cut", a, mem_printf("the link between node %u and node %u is cut", a, b));
}

void cluster_cut_one_way(unsigned from, unsigned to) {
    set_cut(from, to, true);
    note_links("cut", from,
               mem_printf("the link from node %u to node %u is cut, one way", from, to));
}

void cluster_mute(unsigned node) {
    for (unsigned other = 1; other <= cluster.size; other++)
        set_cut(node, other, true);
    note_links("cut", node,
               mem_printf("node %u can hear the other nodes, but not reach them", node));
}

void cluster_deafen(unsigned node) {
    for (unsigned other = 1; other <= cluster.size; other++)
        set_cut(other, node, true);
    note_links("cut", node,
               mem_printf("node %u can reach the other nodes, but not hear them", node));
}

void cluster_isolate(unsigned node) {
    for (unsigned other = 1; other <= cluster.size; other++)
        cut_both_ways(node, other);
    note_links("cut", node, mem_printf("node %u is cut off from the other nodes", node));
}

void cluster_isolate_only(unsigned node) {
    for (unsigned from = 1; from <= cluster.size; from++)
        for (unsigned to = 1; to <= cluster.size; to++)
            set_cut(from, to, from == node || to == node);
    note_links("cut", node, mem_printf("only node %u is cut off from the other nodes", node));
}

void cluster_split(unsigned first, unsigned count) {
    for (unsigned a = first; a < first + count; a++)
        for (unsigned b = first; b < a; b++)
            cut_both_ways(a, b);
    note_links("cut", first,
               mem_printf("the links among nodes %u to %u are cut", first, first + count - 1));
}

void cluster_heal(void) {
    memset(cluster.is_cut, 0, sizeof(cluster.is_cut));
    note_links("heal", 0, "all links work");
    sim_heal(cluster.sim);
}

struct disk_usage {
    struct env *env;
    const char *dir;
    uint64_t bytes;
};

static void add_entry_size(void *arg, const char *name) {
    struct disk_usage *parent = arg;
    const char *path = parent->dir ? mem_printf("%s/%s", parent->dir, name) : name;
    struct disk_usage entry = {parent->env, path, 0};
    struct error error;
    struct file *file;
    enum status status = env_file_open(entry.env, path, FILE_READ, &file, &error);
    if (status == STATUS_OK) {
        status = file_size(file, &entry.bytes, &error);
        file_close(file);
    } else {
        status = env_dir_list(entry.env, path, add_entry_size, &entry, &error);
    }
    if (status != STATUS_OK)
        grader_fail(FAILURE_CRASH, "", "Cannot measure %s: %s", path, error.message);
    parent->bytes += entry.bytes;
}

uint64_t cluster_disk_bytes(unsigned node) {
    return cluster_disk_bytes_through(sim_env(cluster.sim, node), node);
}

uint64_t cluster_disk_bytes_through(struct env *env, unsigned node) {
    struct disk_usage usage = {.env = env};
    add_entry_size(&usage, cluster.machines[node].config.dir);
    return usage.bytes;
}
