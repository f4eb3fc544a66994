/* sitting.c - see sitting.h. What lives here: the passing of time, and the moves. */
#include "sitting.h"

#include <inttypes.h>
#include <stdarg.h>
#include <unistd.h>

#include "mem.h"

#define PATIENCE_NS (60 * NS_PER_S)
#define GLANCE_NS (50 * NS_PER_MS) /* so often clients look at their deadlines */

void sitting_fail(struct sitting *sitting, enum promise broken, uint64_t machine, uint64_t group,
                  const char *format, ...) {
    char says[1024];
    va_list values;
    va_start(values, format);
    vsnprintf(says, sizeof(says), format, values);
    va_end(values);
    film_tell(sitting, (struct shot){.kind = "broken", .word = "broken", .machine = machine}, "%s",
              says);
    film_end(sitting->film, sitting->script, broken, group, says);
    _exit((int)broken);
}

static bool is_node(const struct sitting *sitting, uint64_t machine) {
    return machine != sitting->chaos.cluster.client_machine;
}

static void tell_fault(struct sitting *sitting, const char *word, uint64_t machine,
                       const char *what) {
    film_tell(sitting, (struct shot){.kind = "fault", .word = word, .machine = machine},
              "node %d %s", film_node(machine), what);
}

/* ---- time ----------------------------------------------------------------------------------- */

static void keep_error(void *arg, struct slice line) {
    struct sitting *sitting = arg;
    snprintf(sitting->last_error, sizeof(sitting->last_error), "%.*s", (int)line.len - 1,
             (const char *)line.data);
}

static void notice_deaths(struct sitting *sitting) {
    for (uint64_t machine = 1; machine <= sitting->chaos.cluster.last_machine; machine++) {
        if (sitting->chaos.down[machine] || sim_is_up(sitting->sim, machine)) continue;
        const char *reason = strstr(sitting->last_error, "fatal: ");
        if (!sitting->bad_disk[machine])
            sitting_fail(sitting, PROMISE_RUNS, machine, 0, "node %d gives up: %s",
                         film_node(machine), reason ? reason + strlen("fatal: ") : "");
        sitting->chaos.down[machine] = true;
        watch_stopped(sitting, machine, false); /* it may have died before its turn was seen */
        tell_fault(sitting, "stops", machine, "stops, since its disk has failed");
    }
}

static bool after_event(void *arg) {
    notice_deaths(arg);
    watch_nodes(arg);
    return clients_have_news(arg);
}

/* Until a client has news, or `limit_ns` have passed. */
static void glance(struct sitting *sitting, uint64_t limit_ns) {
    bool news = sim_run_until(sitting->sim, after_event, sitting,
                              limit_ns < GLANCE_NS ? limit_ns : GLANCE_NS);
    (void)news;
    clients_advance(sitting);
}

static void let_pass(struct sitting *sitting, uint64_t duration_ns) {
    uint64_t end_ns = sim_now_ns(sitting->sim) + duration_ns;
    while (sim_now_ns(sitting->sim) < end_ns)
        glance(sitting, end_ns - sim_now_ns(sitting->sim));
}

static void await_busy(struct sitting *sitting, size_t most) {
    while (clients_busy(sitting) > most)
        glance(sitting, GLANCE_NS);
}

/* Asks one node after the other, for a minute. The answer stays with the first client. */
static const char *insist(struct sitting *sitting, const char *sql) {
    struct sim_client *client = &sitting->clients[0].client;
    uint64_t end_ns = sim_now_ns(sitting->sim) + PATIENCE_NS;
    for (uint64_t try = 0; sim_now_ns(sitting->sim) < end_ns; try++) {
        enum sim_outcome outcome;
        sim_client_start(client, 1 + try % NODES, sql, 5 * NS_PER_S);
        while ((outcome = sim_client_look(client)) == SIM_RUNNING)
            let_pass(sitting, NS_PER_MS);
        if (outcome == SIM_OK) return buf_string(&client->rows);
        let_pass(sitting, 100 * NS_PER_MS);
    }
    struct buf why = BUF_INIT;
    uint64_t group = watch_diagnose(sitting, &why);
    if (group == 0 && client->failed)
        buf_printf(&why, ": it fails with SQLSTATE %s", client->sqlstate);
    sitting_fail(sitting, PROMISE_ANSWERS, sitting->chaos.cluster.client_machine, group,
                 "for a minute without any fault the cluster cannot do \"%s\"%s", sql,
                 buf_string(&why));
}

/* ---- faults --------------------------------------------------------------------------------- */

/* Every other time it is the one that hurts most: the leader of some row. */
static uint64_t choose_victim(struct sitting *sitting) {
    uint64_t machine = chaos_machine(&sitting->chaos);
    int row = (int)prng_below(sitting->dice, 2 * (uint64_t)sitting->script->rows);
    uint64_t range = row < sitting->script->rows ? film_range_of(sitting, row) : 0;
    for (uint64_t each = 1; range != 0 && each <= MACHINES; each++) {
        const struct replica *replica = film_replica(sitting, each, range);
        if (replica && replica_raft_status(replica).role == RAFT_LEADER) machine = each;
    }
    return machine;
}

static void stop_machine(struct sitting *sitting, uint64_t machine, enum crash_loss loss) {
    sim_crash(sitting->sim, machine, loss);
    sitting->chaos.down[machine] = true;
    watch_stopped(sitting, machine, true);
}

/* A film about one group shows its logs before the power goes. */
static void tell_disks(struct sitting *sitting, uint64_t lane) {
    struct buf text = BUF_INIT;
    for (uint64_t machine = 1; sitting->focus != 0 && machine <= MACHINES; machine++) {
        const struct replica *replica = film_replica(sitting, machine, sitting->focus);
        if (replica)
            buf_printf(&text, "%sup to entry %" PRIu64 " on node %d", text.len > 0 ? ", " : "",
                       replica_raft_status(replica).persisted, film_node(machine));
    }
    if (text.len > 0)
        film_tell(sitting, (struct shot){.kind = "sync", .word = "on disk", .machine = lane},
                  "the log of %s counts as synced %s", film_group(sitting->focus),
                  buf_string(&text));
    buf_deinit(&text);
}

static void crash_one(struct sitting *sitting) {
    static const char *const told[] = {
        [LOSE_ALL_UNSYNCED] = "loses its power, and all that it has not synced",
        [LOSE_SOME] = "loses its power, and some of the sectors that it has not synced",
        [LOSE_NONE] = "is killed; its disk keeps all that it has written"};
    uint64_t machine = choose_victim(sitting);
    enum crash_loss loss = (enum crash_loss)prng_below(sitting->dice, ARRAY_LEN(told));
    if (sitting->chaos.down[machine]) return;
    tell_disks(sitting, machine);
    stop_machine(sitting, machine, loss);
    tell_fault(sitting, loss == LOSE_NONE ? "killed" : "power off", machine, told[loss]);
}

static void black_out(struct sitting *sitting) {
    enum crash_loss loss = prng_below(sitting->dice, 2) == 0 ? LOSE_SOME : LOSE_ALL_UNSYNCED;
    tell_disks(sitting, 1);
    for (uint64_t machine = 1; machine <= sitting->chaos.cluster.last_machine; machine++)
        if (is_node(sitting, machine)) stop_machine(sitting, machine, loss);
    film_tell(sitting, (struct shot){.kind = "fault", .word = "all off", .machine = 1},
              "all nodes lose their power, and %s that they have not synced",
              loss == LOSE_SOME ? "some of the sectors" : "all");
}

static void cut_off(struct sitting *sitting) {
    uint64_t machine = choose_victim(sitting), other = chaos_machine(&sitting->chaos);
    if (other != machine && prng_below(sitting->dice, 2) == 0) {
        struct shot shot = {.kind = "cut", .word = "cut", .machine = machine, .other = other};
        sim_cut(sitting->sim, machine, other, true);
        film_tell(sitting, shot, "node %d and node %d no longer hear each other",
                  film_node(machine), film_node(other));
    } else {
        for (other = 1; other <= sitting->chaos.cluster.last_machine; other++)
            if (other != machine && is_node(sitting, other))
                sim_cut(sitting->sim, machine, other, true);
        tell_fault(sitting, "cut off", machine, "is cut off from the other nodes");
    }
    sitting->chaos.cuts++;
}

static void jump_clock(struct sitting *sitting) {
    uint64_t machine = choose_victim(sitting);
    int64_t offset_ms = (int64_t)prng_below(sitting->dice, 360) - 180;
    sim_set_wall_offset(sitting->sim, machine, offset_ms * (int64_t)NS_PER_MS);
    tell_fault(sitting, "clock jumps", machine,
               offset_ms < 0 ? "has its clock set wrong: it lags"
                             : "has its clock set wrong: it is ahead");
}

static void spoil_disk(struct sitting *sitting) {
    static const char *const told[] = {[FAULT_NO_SPACE] = "has no room left on its disk",
                                       [FAULT_WRITE_ERROR] = "has a disk that will fail a write",
                                       [FAULT_SYNC_ERROR] = "has a disk that will fail a sync"};
    uint64_t machine = choose_victim(sitting);
    uint64_t kind = prng_between(sitting->dice, FAULT_NO_SPACE, FAULT_SYNC_ERROR);
    if (sitting->chaos.down[machine]) return;
    struct env *env = sim_env(sitting->sim, machine);
    env_fault_arm(env, (enum fault_kind)kind, env_fault_operations(env));
    sitting->bad_disk[machine] = true;
    tell_fault(sitting, "bad disk", machine, told[kind]);
}

/* Once only: no more can a range bear. */
static void lose_disk(struct sitting *sitting) {
    uint64_t machine = choose_victim(sitting);
    if (sitting->chaos.lost_disks++ > 0) return;
    stop_machine(sitting, machine, LOSE_NONE);
    watch_stopped(sitting, machine, false);
    sim_cluster_lose_data(&sitting->chaos.cluster, machine);
    tell_fault(sitting, "disk lost", machine, "dies, and will come back with an empty disk");
}

static void start_machine(struct sitting *sitting, uint64_t machine) {
    struct error error = {0};
    sitting->chaos.down[machine] = sitting->bad_disk[machine] = false;
    if (sim_start(sitting->sim, machine, &error) != STATUS_OK)
        sitting_fail(sitting, PROMISE_RUNS, machine, 0, "node %d does not start: %s",
                     film_node(machine), error.message);
}

static void mend(struct sitting *sitting) {
    struct buf done = BUF_INIT;
    uint64_t lane = 1;
    for (uint64_t machine = 1; machine <= sitting->chaos.cluster.last_machine; machine++) {
        if (!sitting->chaos.down[machine] && sitting->bad_disk[machine])
            env_fault_clear(sim_env(sitting->sim, machine));
        if (!sitting->chaos.down[machine]) continue;
        buf_printf(&done, "%snode %d starts", done.len > 0 ? ", " : "", film_node(machine));
        start_machine(sitting, lane = machine);
    }
    const char *word = done.len > 0 ? "starts" : "healed";
    if (sitting->chaos.cuts > 0)
        buf_printf(&done, "%sall links work again", done.len > 0 ? ", and " : "");
    sitting->chaos.cuts = 0;
    sim_heal(sitting->sim);
    if (done.len > 0)
        film_tell(sitting, (struct shot){.kind = "mend", .word = word, .machine = lane}, "%s",
                  buf_string(&done));
    buf_deinit(&done);
}

/* ---- the other moves ------------------------------------------------------------------------ */

static void begin_transaction(struct sitting *sitting) {
    while (!clients_begin(sitting))
        glance(sitting, GLANCE_NS);
}

static void step(struct sitting *sitting) {
    let_pass(sitting, prng_between(sitting->dice, NS_PER_MS / 4, 2 * NS_PER_MS));
}

static void await_answer(struct sitting *sitting) {
    if (clients_busy(sitting) > 0) await_busy(sitting, clients_busy(sitting) - 1);
}

static void await_quiet(struct sitting *sitting) { await_busy(sitting, 0); }

static void wait_a_while(struct sitting *sitting) {
    let_pass(sitting, prng_between(sitting->dice, 20, 1000) * NS_PER_MS);
}

static void split(struct sitting *sitting) {
    char key[32];
    int list = letter_of((int)prng_between(sitting->dice, 1, (uint64_t)sitting->script->rows - 1));
    uint64_t machine = chaos_machine(&sitting->chaos);
    if (!sim_cluster_ranges(&sitting->chaos.cluster, machine)) return;
    snprintf(key, sizeof(key), TABLE_KEY "%c'", list);
    film_tell(sitting, (struct shot){.kind = "ask", .word = "asks to split", .machine = machine},
              "node %d asks for a range that begins at list %c", film_node(machine), list);
    sim_cluster_split(&sitting->chaos.cluster, machine, key);
}

/* Few attempts meet the leader of a range that has a neighbour. */
static void merge(struct sitting *sitting) {
    for (int i = 0; i < 4; i++)
        chaos_merge(&sitting->chaos);
}

static void transfer(struct sitting *sitting) { chaos_transfer(&sitting->chaos); }
static void move_replica(struct sitting *sitting) { chaos_move(&sitting->chaos); }

static void join(struct sitting *sitting) {
    if (sitting->chaos.joiners == JOINERS_MAX) return;
    chaos_join(&sitting->chaos);
    uint64_t machine = sitting->chaos.cluster.last_machine;
    film_tell(sitting, (struct shot){.kind = "join", .word = "joins", .machine = machine},
              "node %d is new, and joins the cluster", film_node(machine));
}

static void (*const moves[MOVE_KINDS])(struct sitting *sitting) = {
    [MOVE_TRANSACTION] = begin_transaction,
    [MOVE_STEP] = step,
    [MOVE_ANSWER] = await_answer,
    [MOVE_QUIET] = await_quiet,
    [MOVE_WAIT] = wait_a_while,
    [MOVE_SPLIT] = split,
    [MOVE_MERGE] = merge,
    [MOVE_TRANSFER] = transfer,
    [MOVE_JOIN] = join,
    [MOVE_REPLICA] = move_replica,
    [MOVE_CRASH] = crash_one,
    [MOVE_BLACKOUT] = black_out,
    [MOVE_CUT] = cut_off,
    [MOVE_CLOCK] = jump_clock,
    [MOVE_BAD_DISK] = spoil_disk,
    [MOVE_LOST_DISK] = lose_disk,
    [MOVE_MEND] = mend};

/* ---- a whole history ------------------------------------------------------------------------ */

static void set_up(struct sitting *sitting) {
    struct sim_cluster *cluster = &sitting->chaos.cluster;
    struct sim_options options = {.seed = sitting->script->seed};
    options.log = (struct log){.level = LOG_ERROR, .write = keep_error, .write_arg = sitting};
    if (sitting->script->seed == SEED_CALM)
        sim_cluster_prepare(cluster, &options, NODES);
    else
        chaos_prepare_with(&sitting->chaos, options);
    sitting->sim = cluster->sim;
    sitting->dice = sim_prng(cluster->sim);
    for (int i = 0; i < CLIENTS; i++)
        sim_client_init(&sitting->clients[i].client, cluster);
    for (uint64_t machine = 1; machine <= NODES; machine++)
        start_machine(sitting, machine);
    insist(sitting, "CREATE TABLE IF NOT EXISTS lists (k TEXT PRIMARY KEY, v TEXT)");
    char sql[128];
    snprintf(
        sql, sizeof(sql),
        "INSERT INTO lists SELECT chr(k), '' FROM generate_series(%d, %d) k ON CONFLICT DO NOTHING",
        letter_of(0), letter_of(sitting->script->rows - 1));
    if (!sitting->script->inserts) insist(sitting, sql);
    sitting->rolling = true;
    film_tell(
        sitting,
        (struct shot){.kind = "table", .word = "new table", .machine = cluster->client_machine},
        "a client has made a table for the lists a to %c, which lies in %s",
        letter_of(sitting->script->rows - 1), film_group(film_range_of(sitting, 0)));
}

static uint64_t count_in_all(const struct sitting *sitting, const char *metric) {
    uint64_t sum = 0;
    for (uint64_t machine = 1; machine <= NODES; machine++)
        sum +=
            metrics_counter(cairn_node_metrics(sim_node(sitting->sim, machine)), metric, "")->value;
    return sum;
}

void sitting_play(const struct script *script, uint64_t focus, FILE *film, FILE *cycle) {
    struct sitting *sitting = MEM_NEW(struct sitting);
    *sitting = (struct sitting){
        .script = script, .watch = watch_new(), .film = film, .cycle = cycle, .focus = focus};
    sitting->history.txns = sitting->txns;
    set_up(sitting);
    for (size_t i = 0; i < script->count; i++) {
        prng_seed(sitting->dice, script->moves[i].dice);
        if (script->moves[i].kind >= MOVE_SPLIT) sim_cluster_check(&sitting->chaos.cluster);
        moves[script->moves[i].kind](sitting);
    }
    await_quiet(sitting);
    mend(sitting);
    clients_judge(sitting, insist(sitting, "SELECT k, v FROM lists"));
    insist(sitting, "UPDATE lists SET v = v || ' '");
    sim_cluster_check(&sitting->chaos.cluster);
    char figures[64] = "";
    if (script->seed == SEED_CALM)
        snprintf(figures, sizeof(figures), "%" PRIu64 " syncs, %" PRIu64 " messages",
                 count_in_all(sitting, "cairn_wal_syncs_total"),
                 count_in_all(sitting, "cairn_raft_messages_sent_total"));
    film_end(film, script, PROMISE_KEPT, 0, figures);
    _exit(PROMISE_KEPT);
}
