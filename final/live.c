/* live.c - see live.h. */
#include "live.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "cli_answer.h"
#include "live_browser.h"
#include "mem.h"
#include "sim_cluster.h"

/* As between cities some hundred kilometres apart, so that messages can be seen on their way. */
#define LATENCY_MIN_NS (6 * NS_PER_MS)
#define LATENCY_MAX_NS (12 * NS_PER_MS)
#define CONNECT_TIMEOUT_NS (5 * NS_PER_S)
#define DIAL_PAUSE_NS (50 * NS_PER_MS)
#define FORMING_LIMIT_NS (60 * NS_PER_S)

enum { ENTRIES_SHOWN = 8, MESSAGES_SHOWN = 48, RUN_MAX_MS = 60000 };

struct live {
    struct sim_cluster cluster;
    uint64_t start_ns;
    uint64_t it; /* the node that the last fault named; 0: none */
    bool cut[LIVE_NODES + 1][LIVE_NODES + 1];
    struct buf log;
    struct live_browser browser;

    struct sql_client *client;
    uint64_t client_node; /* where it is connected to */
    struct buf sql;
    enum { QUIET, CONNECTING, ASKING } asking;
    uint64_t give_up_ns, dial_again_ns; /* while it is CONNECTING; 0: the dial is under way */
    struct cli_answer answer;
};

/* ---- the terminal ---------------------------------------------------------------------------- */

static void hang_up(struct live *live) {
    sql_client_close(live->client);
    live->client = NULL;
    live->client_node = 0;
    live->asking = QUIET;
}

static void ask(struct live *live) {
    cli_answer_begin(&live->answer, buf_slice(&live->sql));
    sql_client_ask(live->client, buf_slice(&live->sql), &cli_answer_handler, &live->answer);
    live->asking = ASKING;
}

static void dial(struct live *live) {
    struct sim *sim = live->cluster.sim;
    live->client = sql_client_dial(sim_env(sim, live->cluster.client_machine),
                                   sim_address(sim, live->client_node), SIM_CLUSTER_PORT, "reader",
                                   "cairn", CONNECT_TIMEOUT_NS);
    live->asking = CONNECTING;
    live->dial_again_ns = 0;
}

static void lose_client(struct live *live) {
    buf_printf(&live->answer.text, "node %" PRIu64 " does not answer any more: %s\n",
               live->client_node,
               live->asking == ASKING ? "whether the statement took effect is not known"
                                      : "nothing was asked");
    hang_up(live);
}

/* A node that has just been started has no SQL to offer until it has found the others. */
static void connect_again(struct live *live) {
    uint64_t now_ns = sim_now_ns(live->cluster.sim);
    if (live->dial_again_ns == 0) live->dial_again_ns = now_ns + DIAL_PAUSE_NS;
    if (now_ns >= live->give_up_ns) {
        lose_client(live);
    } else if (now_ns >= live->dial_again_ns) {
        sql_client_close(live->client);
        dial(live);
    }
}

/* After each event: takes the next step of asking, if it is due. */
static void look_at_client(struct live *live) {
    if (live->asking == QUIET) return;
    enum status status = sql_client_look(live->client, NULL);
    if (!sim_is_up(live->cluster.sim, live->client_node)) {
        lose_client(live);
    } else if (status == STATUS_OK && live->asking == CONNECTING) {
        ask(live);
    } else if (status == STATUS_OK) {
        live->asking = QUIET;
    } else if (status != STATUS_WOULD_BLOCK && live->asking == CONNECTING) {
        connect_again(live);
    } else if (status != STATUS_WOULD_BLOCK) {
        lose_client(live);
    }
}

static void start_asking(struct live *live, uint64_t node, const char *sql) {
    buf_clear(&live->sql);
    buf_append_string(&live->sql, sql);
    if (live->client_node == node && sql_client_look(live->client, NULL) == STATUS_OK) {
        ask(live);
        return;
    }
    hang_up(live);
    live->client_node = node;
    live->give_up_ns = sim_now_ns(live->cluster.sim) + CONNECT_TIMEOUT_NS;
    dial(live);
}

/* ---- time ------------------------------------------------------------------------------------ */

static bool look(void *arg) {
    look_at_client(arg);
    return false;
}

void live_run(struct live *live, uint64_t duration_ns) {
    (void)!sim_run_until(live->cluster.sim, look, live, duration_ns);
}

static bool has_leader(void *arg) {
    const struct live *live = arg;
    uint64_t leader = sim_cluster_leader(&live->cluster);
    return leader != 0 && raft_status(sim_cluster_raft(&live->cluster, leader)).leader_ready;
}

static void keep_line(void *arg, struct slice line) { buf_append_slice(arg, line); }

struct live *live_new(uint64_t seed) {
    struct live *live = MEM_NEW(struct live);
    struct sim_options options = {
        .seed = seed,
        .latency_min_ns = LATENCY_MIN_NS,
        .latency_max_ns = LATENCY_MAX_NS,
        .log = {.level = LOG_INFO, .write = keep_line, .write_arg = &live->log}};
    sim_cluster_prepare(&live->cluster, &options, LIVE_NODES);
    live->start_ns = sim_now_ns(live->cluster.sim);
    for (uint64_t id = 1; id <= LIVE_NODES; id++) {
        struct error error;
        if (sim_start(live->cluster.sim, id, &error) != STATUS_OK)
            buf_printf(&live->log, "node %" PRIu64 " cannot start: %s\n", id, error.message);
    }
    (void)!sim_run_until(live->cluster.sim, has_leader, live, FORMING_LIMIT_NS);
    return live;
}

void live_free(struct live *live) {
    if (!live) return;
    hang_up(live);
    live_browser_deinit(&live->browser);
    sim_cluster_stop(&live->cluster);
    cli_answer_deinit(&live->answer);
    buf_deinit(&live->sql);
    buf_deinit(&live->log);
    mem_free(live);
}

bool live_is_asking(const struct live *live) { return live->asking != QUIET; }

struct buf *live_answer(struct live *live) {
    return &live->answer.text;
}

struct buf *live_log(struct live *live) {
    return &live->log;
}

struct buf *live_document(struct live *live) {
    return &live->browser.document;
}

/* ---- commands -------------------------------------------------------------------------------- */

/* The next word, and the line moved behind it; empty at the end. */
static struct slice take_word(const char **line) {
    *line += strspn(*line, " \t");
    struct slice word = slice_of(*line, strcspn(*line, " \t"));
    *line += word.len;
    *line += strspn(*line, " \t");
    return word;
}

/* The first that runs and is not `except`; 0: there is none. */
static uint64_t running_but(const struct live *live, uint64_t except) {
    for (uint64_t id = 1; id <= LIVE_NODES; id++)
        if (id != except && sim_is_up(live->cluster.sim, id)) return id;
    return 0;
}

static enum status parse_node(const struct live *live, struct slice word, uint64_t *out,
                              struct error *error) {
    uint64_t leader = sim_cluster_leader(&live->cluster);
    *out = 0;
    if (word.len == 1 && word.data[0] >= '1' && word.data[0] <= '0' + LIVE_NODES)
        *out = (uint64_t)(word.data[0] - '0');
    else if (slice_equal(word, SLICE_LITERAL("leader")))
        *out = leader;
    else if (slice_equal(word, SLICE_LITERAL("follower")))
        *out = running_but(live, leader);
    else if (slice_equal(word, SLICE_LITERAL("it")))
        *out = live->it;
    else if (slice_equal(word, SLICE_LITERAL("other")))
        *out = running_but(live, live->it);
    else
        return error_set(error, STATUS_INVALID,
                         "which node? 1, 2, 3, leader, follower, it or other");
    if (*out == 0)
        return error_set(error, STATUS_INVALID, "there is no such node now: %.*s", (int)word.len,
                         (const char *)word.data);
    return STATUS_OK;
}

static enum status need_power(const struct live *live, uint64_t node, bool on,
                              struct error *error) {
    if (sim_is_up(live->cluster.sim, node) == on) return STATUS_OK;
    return error_set(error, STATUS_INVALID, "node %" PRIu64 " is %s", node,
                     on ? "off" : "on already");
}

static enum status do_sql(struct live *live, const char *rest, struct error *error) {
    uint64_t node;
    TRY(parse_node(live, take_word(&rest), &node, error));
    TRY(need_power(live, node, true, error));
    if (live->asking != QUIET)
        return error_set(error, STATUS_BUSY, "the terminal still waits for an answer");
    start_asking(live, node, rest);
    return STATUS_OK;
}

static enum status do_stop(struct live *live, const char *rest, struct error *error) {
    (void)rest, (void)error;
    if (live->asking != QUIET) hang_up(live);
    return STATUS_OK;
}

static enum status do_crash(struct live *live, const char *rest, struct error *error) {
    uint64_t node;
    TRY(parse_node(live, take_word(&rest), &node, error));
    TRY(need_power(live, node, true, error));
    sim_crash(live->cluster.sim, node, LOSE_ALL_UNSYNCED);
    live->it = node;
    return STATUS_OK;
}

static enum status do_start(struct live *live, const char *rest, struct error *error) {
    uint64_t node;
    TRY(parse_node(live, take_word(&rest), &node, error));
    TRY(need_power(live, node, false, error));
    live->it = node;
    return sim_start(live->cluster.sim, node, error);
}

static void set_cut(struct live *live, uint64_t a, uint64_t b, bool cut) {
    sim_cut(live->cluster.sim, a, b, cut);
    live->cut[a][b] = live->cut[b][a] = cut;
}

static enum status parse_link(const struct live *live, const char *rest, uint64_t *a, uint64_t *b,
                              struct error *error) {
    TRY(parse_node(live, take_word(&rest), a, error));
    *b = 0;
    if (*rest != '\0') TRY(parse_node(live, take_word(&rest), b, error));
    return *a == *b ? error_set(error, STATUS_INVALID, "a node always reaches itself") : STATUS_OK;
}

static enum status do_cut(struct live *live, const char *rest, struct error *error) {
    uint64_t node, peer;
    TRY(parse_link(live, rest, &node, &peer, error));
    for (uint64_t id = 1; id <= LIVE_NODES; id++)
        if (id == peer || (peer == 0 && id != node)) set_cut(live, node, id, true);
    live->it = node;
    return STATUS_OK;
}

static enum status do_heal(struct live *live, const char *rest, struct error *error) {
    uint64_t a, b;
    if (*rest != '\0') {
        TRY(parse_link(live, rest, &a, &b, error));
        if (b == 0) return error_set(error, STATUS_INVALID, "heal NODE NODE, or just heal");
        set_cut(live, a, b, false);
        return STATUS_OK;
    }
    sim_heal(live->cluster.sim);
    memset(live->cut, 0, sizeof(live->cut));
    return STATUS_OK;
}

static enum status do_watch(struct live *live, const char *rest, struct error *error) {
    struct sim *sim = live->cluster.sim;
    uint64_t node;
    TRY(parse_node(live, take_word(&rest), &node, error));
    TRY(need_power(live, node, true, error));
    live_browser_ask(&live->browser, sim_env(sim, live->cluster.client_machine),
                     sim_address(sim, node), SIM_CLUSTER_PORT);
    return STATUS_OK;
}

static enum status do_run(struct live *live, const char *rest, struct error *error) {
    char *end;
    unsigned long duration_ms = strtoul(rest, &end, 10);
    if (end == rest || *end != '\0' || duration_ms > RUN_MAX_MS)
        return error_set(error, STATUS_INVALID, "run MILLISECONDS, at most %d", RUN_MAX_MS);
    live_run(live, duration_ms * NS_PER_MS);
    return STATUS_OK;
}

enum status live_do(struct live *live, const char *line, struct error *error) {
    static const struct {
        const char *name;
        enum status (*run)(struct live *live, const char *rest, struct error *error);
    } commands[] = {{"sql", do_sql}, {"stop", do_stop}, {"crash", do_crash}, {"start", do_start},
                    {"cut", do_cut}, {"heal", do_heal}, {"run", do_run},     {"watch", do_watch}};
    struct slice name = take_word(&line);
    for (size_t i = 0; i < ARRAY_LEN(commands); i++)
        if (slice_equal(slice_of_string(commands[i].name), name))
            return commands[i].run(live, line, error);
    return error_set(error, STATUS_INVALID,
                     "there is no command \"%.*s\"; sql, crash, start, cut, heal, watch, run, stop",
                     (int)name.len, (const char *)name.data);
}

/* ---- the state ------------------------------------------------------------------------------- */

static double ms_since_start(const struct live *live, uint64_t at_ns) {
    return ((double)at_ns - (double)live->start_ns) / (double)NS_PER_MS;
}

/* The last entries as [index, term, size in bytes]: stones on the pile. */
static void append_entries(const struct raft *raft, uint64_t last, struct buf *out) {
    struct raft_entry entry;
    const char *comma = "";
    uint64_t first = last > ENTRIES_SHOWN ? last - ENTRIES_SHOWN + 1 : 1;
    buf_append_string(out, ",\"entries\":[");
    for (uint64_t index = first; index <= last; index++) {
        if (!raft_entry_at(raft, index, &entry)) continue;
        buf_printf(out, "%s[%" PRIu64 ",%" PRIu64 ",%u]", comma, index, entry.term,
                   (unsigned)entry.size_bytes);
        comma = ",";
    }
    buf_append_byte(out, ']');
}

static void append_node(const struct live *live, uint64_t id, struct buf *out) {
    const struct raft *raft = sim_cluster_raft(&live->cluster, id);
    buf_printf(out, "{\"id\":%" PRIu64 ",\"up\":%s", id,
               sim_is_up(live->cluster.sim, id) ? "true" : "false");
    if (raft) {
        struct raft_status status = raft_status(raft);
        buf_printf(out,
                   ",\"role\":\"%s\",\"term\":%" PRIu64 ",\"vote\":%" PRIu64 ",\"leader\":%" PRIu64
                   ",\"commit\":%" PRIu64 ",\"applied\":%" PRIu64 ",\"last\":%" PRIu64,
                   raft_role_name(status.role), status.term, status.vote, status.leader,
                   status.commit, status.applied, status.last_index);
        append_entries(raft, status.last_index, out);
    }
    buf_append_byte(out, '}');
}

struct message_list {
    const struct live *live;
    struct buf *out;
    unsigned count;
};

/* [number, from, to, sent, arrives, bytes]; arrives -1: held behind a cut; node 0: the terminal. */
static void append_message(void *arg, const struct sim_message *message) {
    struct message_list *list = arg;
    uint64_t client = list->live->cluster.client_machine;
    if (list->count == MESSAGES_SHOWN) return;
    buf_printf(list->out, "%s[%" PRIu64 ",%" PRIu64 ",%" PRIu64 ",%.3f,%.3f,%zu]",
               list->count++ > 0 ? "," : "", message->number,
               message->from == client ? 0 : message->from, message->to == client ? 0 : message->to,
               ms_since_start(list->live, message->sent_ns),
               message->arrives_ns ? ms_since_start(list->live, message->arrives_ns) : -1.0,
               message->size_bytes);
}

void live_state(const struct live *live, struct buf *out) {
    const char *comma = "";
    buf_printf(out, "{\"ms\":%.3f,\"leader\":%" PRIu64 ",\"asking\":%s,\"connected\":%" PRIu64,
               ms_since_start(live, sim_now_ns(live->cluster.sim)),
               sim_cluster_leader(&live->cluster), live_is_asking(live) ? "true" : "false",
               live->client_node);
    buf_append_string(out, ",\"nodes\":[");
    for (uint64_t id = 1; id <= LIVE_NODES; id++) {
        if (id > 1) buf_append_byte(out, ',');
        append_node(live, id, out);
    }
    buf_append_string(out, "],\"cut\":[");
    for (uint64_t a = 1; a <= LIVE_NODES; a++)
        for (uint64_t b = a + 1; b <= LIVE_NODES; b++) {
            if (!live->cut[a][b]) continue;
            buf_printf(out, "%s[%" PRIu64 ",%" PRIu64 "]", comma, a, b);
            comma = ",";
        }
    buf_append_string(out, "],\"messages\":[");
    struct message_list list = {.live = live, .out = out};
    sim_each_message(live->cluster.sim, append_message, &list);
    buf_append_string(out, "]}");
}
