/* live.c - the cluster of live.h, its time, and its commands. live_internal.h has the other
 * parts. */
#include <inttypes.h>
#include <string.h>

#include "cli_key.h"
#include "live_internal.h"
#include "mem.h"
#include "range_merge.h"
#include "range_service.h"
#include "scan.h"

/* As between cities some hundred kilometres apart, so that messages can be seen on their way. */
#define LATENCY_MIN_NS (6 * NS_PER_MS)
#define LATENCY_MAX_NS (12 * NS_PER_MS)
#define FORMING_LIMIT_NS (60 * NS_PER_S)
/* The simulator's day begins at midnight, where a clock that is behind would seem to be ahead. */
#define NOON_NS ((int64_t)(12 * 3600 * NS_PER_S))

enum { RUN_MAX_MS = 60000, ROUNDS_MAX = 10000, NUMBER_MAX = 100000000 };

/* ---- time ------------------------------------------------------------------------------------ */

bool live_is_asking(const struct live *live) {
    return (live->foreground && live->foreground->state != SESSION_QUIET) ||
           live->errand.state != ERRAND_NONE || live->terminal.expected.len > 0;
}

static bool look(void *arg) {
    struct live *live = arg;
    live_view_look(live);
    live_labels_look(live);
    for (size_t i = 0; i < LIVE_SESSIONS; i++)
        live_session_look(live, &live->sessions[i]);
    live_errand_look(live);
    live_terminal_look(live);
    return false;
}

static bool look_for_answer(void *arg) { return look(arg) || !live_is_asking(arg); }

void live_run(struct live *live, uint64_t duration_ns) {
    (void)!sim_run_until(live->cluster.sim, live_is_asking(live) ? look_for_answer : look, live,
                         duration_ns);
}

/* ---- beginning and end ----------------------------------------------------------------------- */

/* What the command `cluster` may say. All but nodes, zones and awake are flags of cairnd. */
struct plan {
    uint64_t nodes;     /* 0: the founders alone */
    struct slice zones; /* a letter for each node */
    uint64_t retention_s, range_load_per_s;
    bool leaders_apart, placed_by_hand, awake;
};

static bool has_leader(void *arg) {
    const struct live *live = arg;
    uint64_t leader = sim_cluster_leader(&live->cluster);
    return leader != 0 && raft_status(sim_cluster_raft(&live->cluster, leader)).leader_ready;
}

static void open_cluster(struct live *live, uint64_t seed, const struct plan *plan) {
    struct sim_options sim = {
        .seed = seed,
        .latency_min_ns = LATENCY_MIN_NS,
        .latency_max_ns = LATENCY_MAX_NS,
        .log = {.level = LOG_INFO, .write = live_terminal_log, .write_arg = &live->terminal}};
    *live = (struct live){.node_count = plan->nodes > LIVE_FOUNDERS ? plan->nodes : LIVE_FOUNDERS};
    sim_cluster_prepare(&live->cluster, &sim, LIVE_FOUNDERS);
    live->start_ns = live_now_ns(live);
    for (uint64_t id = 1; id <= live->node_count; id++) {
        if (id > LIVE_FOUNDERS) sim_cluster_add(&live->cluster);
        struct cairn_node_options *options = &live->cluster.options[live_machine(id)];
        struct error error;
        sim_set_wall_offset(live->cluster.sim, live_machine(id), NOON_NS);
        options->node_id = id;
        options->locality.zone[0] = id <= plan->zones.len ? (char)plan->zones.data[id - 1] : '\0';
        options->retention_ns = plan->retention_s * NS_PER_S;
        options->range_load_per_s = plan->range_load_per_s;
        options->leaders_apart = plan->leaders_apart;
        options->placed_by_hand = plan->placed_by_hand;
        options->awake = plan->awake;
        if (id <= LIVE_FOUNDERS && sim_start(live->cluster.sim, id, &error) != STATUS_OK)
            buf_printf(live_log(live), "node %" PRIu64 " cannot start: %s\n", id, error.message);
    }
    (void)!sim_run_until(live->cluster.sim, has_leader, live, FORMING_LIMIT_NS);
}

static void close_cluster(struct live *live) {
    for (size_t i = 0; i < LIVE_SESSIONS; i++)
        live_session_deinit(&live->sessions[i]);
    live_errand_deinit(&live->errand);
    live_browser_deinit(&live->browser);
    sim_cluster_stop(&live->cluster);
    live_terminal_deinit(&live->terminal);
    buf_deinit(&live->facts);
    buf_deinit(&live->old_facts);
}

struct live *live_new(uint64_t seed) {
    struct live *live = MEM_NEW(struct live);
    open_cluster(live, seed, &(struct plan){0});
    return live;
}

void live_free(struct live *live) {
    if (!live) return;
    close_cluster(live);
    mem_free(live);
}

struct buf *live_answer(struct live *live) {
    return &live->terminal.text;
}

struct buf *live_log(struct live *live) {
    return &live->terminal.log;
}

struct buf *live_document(struct live *live) {
    return &live->browser.document;
}

/* ---- words ----------------------------------------------------------------------------------- */

/* The next word, and the line moved behind it; empty at the end. */
static struct slice take_word(const char **line) {
    *line += strspn(*line, " \t");
    struct slice word = slice_of(*line, strcspn(*line, " \t"));
    *line += word.len;
    *line += strspn(*line, " \t");
    return word;
}

static bool is_word(struct slice word, const char *text) {
    return slice_equal(word, slice_of_string(text));
}

/* What stands before the first `mark`, and `word` moved behind that. Without one: all of it. */
static struct slice take_until(struct slice *word, char mark) {
    struct slice before = slice_of(word->data, 0);
    while (word->len > 0 && !scan_take(word, (uint8_t)mark)) {
        *word = slice_from(*word, 1);
        before.len++;
    }
    return before;
}

static bool parse_number(struct slice word, uint64_t max, uint64_t *out) {
    *out = 0;
    for (size_t i = 0; i < word.len; i++) {
        if (!is_digit(word.data[i])) return false;
        *out = *out * 10 + (uint64_t)(word.data[i] - '0');
        if (*out > max) return false;
    }
    return word.len > 0;
}

/* The first that runs and is not `except`; 0: there is none. */
static uint64_t running_but(const struct live *live, uint64_t except) {
    for (uint64_t id = 1; id <= live->node_count; id++)
        if (id != except && live_node(live, id)) return id;
    return 0;
}

static enum status parse_node(const struct live *live, struct slice word, uint64_t *out,
                              struct error *error) {
    if (is_word(word, "leader"))
        *out = live_leader(live);
    else if (is_word(word, "follower"))
        *out = running_but(live, live_leader(live));
    else if (is_word(word, "it"))
        *out = live->it;
    else if (is_word(word, "other"))
        *out = running_but(live, live->it);
    else if (!parse_number(word, live->node_count, out))
        return error_set(error, STATUS_INVALID,
                         "which node? 1, 2, 3, %sleader, follower, it or other",
                         live->node_count > LIVE_FOUNDERS ? "4, " : "");
    if (*out == 0)
        return error_set(error, STATUS_INVALID, "there is no such node now: %.*s", (int)word.len,
                         (const char *)word.data);
    return STATUS_OK;
}

static enum status need_power(const struct live *live, uint64_t node, struct error *error) {
    if (live_node(live, node)) return STATUS_OK;
    return error_set(error, STATUS_INVALID, "node %" PRIu64 " is off", node);
}

static enum status parse_running(const struct live *live, struct slice word, uint64_t *out,
                                 struct error *error) {
    TRY(parse_node(live, word, out, error));
    return need_power(live, *out, error);
}

/* One that runs, and has opened its layers. */
static enum status parse_member(const struct live *live, struct slice word, uint64_t *out,
                                struct error *error) {
    TRY(parse_running(live, word, out, error));
    if (cairn_node_ranges(live_node(live, *out))) return STATUS_OK;
    return error_set(error, STATUS_INVALID, "node %" PRIu64 " is still starting", *out);
}

static enum status parse_range(struct slice word, uint64_t *out, struct error *error) {
    *out = RANGE_ID_CLOCK;
    if (is_word(word, "clock") || parse_number(word, NUMBER_MAX, out)) return STATUS_OK;
    return error_set(error, STATUS_INVALID, "which range? Its number, or clock");
}

/* ---- SQL ------------------------------------------------------------------------------------- */

/* NAME@NODE, or a NAME that has been given a node before, or a NODE for the terminal's own. */
static enum status parse_session(struct live *live, struct slice word,
                                 struct live_session **session, uint64_t *node,
                                 struct error *error) {
    struct slice place = word, name = take_until(&place, '@');
    if (name.len > 0 && place.len > 0) {
        TRY(parse_running(live, place, node, error));
        *session = live_session_named(live, name);
        if (*session) return STATUS_OK;
        return error_set(error, STATUS_INVALID, "too many sessions, or too long a name");
    }
    for (size_t i = 1; word.len > 0 && i < LIVE_SESSIONS; i++) {
        if (!is_word(word, live->sessions[i].name)) continue;
        *session = &live->sessions[i];
        *node = live->sessions[i].node;
        return need_power(live, *node, error);
    }
    *session = &live->sessions[0];
    return parse_running(live, word, node, error);
}

static enum status begin_statement(struct live *live, const char *rest,
                                   struct live_statement statement, struct error *error) {
    struct live_session *session = NULL;
    uint64_t node = 0;
    TRY(parse_session(live, take_word(&rest), &session, &node, error));
    statement.sql = scan_trim(slice_of_string(rest));
    statement.in_background = statement.sql.len > 0 && rest[statement.sql.len - 1] == '&';
    statement.sql.len -= statement.in_background;
    live_session_ask(live, session, node, &statement);
    live->foreground = statement.in_background ? NULL : session;
    return STATUS_OK;
}

static enum status do_sql(struct live *live, const char *rest, struct error *error) {
    return begin_statement(live, rest, (struct live_statement){0}, error);
}

static enum status do_pipe(struct live *live, const char *rest, struct error *error) {
    return begin_statement(live, rest, (struct live_statement){.is_pipeline = true}, error);
}

static enum status do_repeat(struct live *live, const char *rest, struct error *error) {
    struct live_statement statement = {0};
    if (!parse_number(take_word(&rest), ROUNDS_MAX, &statement.rounds))
        return error_set(error, STATUS_INVALID, "repeat COUNT WHO STATEMENT, at most %d times",
                         ROUNDS_MAX);
    return begin_statement(live, rest, statement, error);
}

/* ---- faults ---------------------------------------------------------------------------------- */

static enum status do_crash(struct live *live, const char *rest, struct error *error) {
    uint64_t node;
    TRY(parse_running(live, take_word(&rest), &node, error));
    sim_crash(live->cluster.sim, live_machine(node), LOSE_ALL_UNSYNCED);
    live->it = node;
    return STATUS_OK;
}

static enum status do_start(struct live *live, const char *rest, struct error *error) {
    uint64_t node;
    TRY(parse_node(live, take_word(&rest), &node, error));
    if (live_node(live, node))
        return error_set(error, STATUS_INVALID, "node %" PRIu64 " is on already", node);
    live->it = node;
    return sim_start(live->cluster.sim, live_machine(node), error);
}

static void set_cut(struct live *live, uint64_t a, uint64_t b, bool cut) {
    sim_cut(live->cluster.sim, live_machine(a), live_machine(b), cut);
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
    for (uint64_t id = 1; id <= live->node_count; id++)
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

static enum status do_skew(struct live *live, const char *rest, struct error *error) {
    uint64_t node, offset_ms;
    TRY(parse_running(live, take_word(&rest), &node, error));
    struct slice number = take_word(&rest);
    int64_t sign = scan_take(&number, '-') ? -1 : 1;
    if (!parse_number(number, NUMBER_MAX, &offset_ms))
        return error_set(error, STATUS_INVALID, "skew NODE MILLISECONDS");
    sim_set_wall_offset(live->cluster.sim, live_machine(node),
                        NOON_NS + sign * (int64_t)(offset_ms * NS_PER_MS));
    return STATUS_OK;
}

/* ---- ranges and tickets ---------------------------------------------------------------------- */

static enum status do_split(struct live *live, const char *rest, struct error *error) {
    struct buf key = BUF_INIT;
    enum status status = cli_key_parse(rest, &key, error);
    Cairn__RangeSplit message = CAIRN__RANGE_SPLIT__INIT;
    message.key = rpc_bytes(buf_slice(&key));
    message.pin = true;
    if (status == STATUS_OK) live_errand_call(live, METHOD_RANGE_CUT, &message.base);
    buf_deinit(&key);
    return status;
}

static enum status do_merge(struct live *live, const char *rest, struct error *error) {
    Cairn__RangeMerge message = CAIRN__RANGE_MERGE__INIT;
    TRY(parse_range(take_word(&rest), &message.range, error));
    TRY(parse_range(take_word(&rest), &message.right, error));
    if (message.right == CAIRN_TABLES_RANGE)
        return error_set(error, STATUS_INVALID, "the border at the end of the catalog stays");
    message.force = true;
    live_errand_call(live, METHOD_RANGE_MERGE, &message.base);
    return STATUS_OK;
}

static enum status do_move(struct live *live, const char *rest, struct error *error) {
    Cairn__RangeMove message = CAIRN__RANGE_MOVE__INIT;
    TRY(parse_range(take_word(&rest), &message.range, error));
    TRY(parse_node(live, take_word(&rest), &message.remove_node, error));
    TRY(parse_node(live, take_word(&rest), &message.add_node, error));
    live_errand_call(live, METHOD_RANGE_MOVE, &message.base);
    return STATUS_OK;
}

static enum status do_transfer(struct live *live, const char *rest, struct error *error) {
    Cairn__RangeTransfer message = CAIRN__RANGE_TRANSFER__INIT;
    TRY(parse_range(take_word(&rest), &message.range, error));
    TRY(parse_running(live, take_word(&rest), &message.node_id, error));
    live_errand_call(live, METHOD_RANGE_TRANSFER, &message.base);
    return STATUS_OK;
}

static enum status do_draw(struct live *live, const char *rest, struct error *error) {
    uint64_t node;
    TRY(parse_member(live, take_word(&rest), &node, error));
    live_errand_draw(live, node);
    return STATUS_OK;
}

/* ---- looking --------------------------------------------------------------------------------- */

static enum status do_show(struct live *live, const char *rest, struct error *error) {
    /* In the order of SHOW_*. */
    static const char *const views[] = {"ranges", "votes", "gossip", "messages", "raft", "routing"};
    for (unsigned i = 0; i < ARRAY_LEN(views); i++) {
        if (strcmp(rest, views[i]) != 0) continue;
        live->shown |= 1U << i;
        buf_clear(&live->facts); /* all of them are news */
        live_view_look(live);
        return STATUS_OK;
    }
    return error_set(error, STATUS_INVALID,
                     "show ranges, votes, gossip, messages, raft or routing");
}

static enum status do_votes(struct live *live, const char *rest, struct error *error) {
    (void)rest;
    if (!(live->shown & SHOW_VOTES))
        return error_set(error, STATUS_INVALID, "votes are recorded only after show votes");
    struct buf text = BUF_INIT;
    live_print_votes(live, &text);
    live_say(live, "", text.len > 0 ? buf_slice(&text) : SLICE_LITERAL("no votes"));
    buf_deinit(&text);
    return STATUS_OK;
}

static enum status look_inside(struct live *live, const char *rest,
                               void (*print)(struct cairn_node *node, struct buf *out),
                               struct error *error) {
    struct buf text = BUF_INIT;
    uint64_t node;
    TRY(parse_member(live, take_word(&rest), &node, error));
    print(live_node(live, node), &text);
    live_say(live, "", buf_slice(&text));
    buf_deinit(&text);
    return STATUS_OK;
}

static enum status do_versions(struct live *live, const char *rest, struct error *error) {
    return look_inside(live, rest, live_print_versions, error);
}

static enum status do_keys(struct live *live, const char *rest, struct error *error) {
    return look_inside(live, rest, live_print_keys, error);
}

static enum status do_cache(struct live *live, const char *rest, struct error *error) {
    return look_inside(live, rest, live_print_directory, error);
}

static enum status do_watch(struct live *live, const char *rest, struct error *error) {
    struct sim *sim = live->cluster.sim;
    uint64_t node;
    TRY(parse_running(live, take_word(&rest), &node, error));
    live_browser_ask(&live->browser, sim_env(sim, live->cluster.client_machine),
                     sim_address(sim, live_machine(node)), SIM_CLUSTER_PORT);
    return STATUS_OK;
}

/* ---- the scenario itself --------------------------------------------------------------------- */

static bool parse_flag(struct slice value, struct plan *plan) {
    struct slice name = take_until(&value, '=');
    if (is_word(name, "nodes")) return parse_number(value, LIVE_NODES_MAX, &plan->nodes);
    if (is_word(name, "retention")) return parse_number(value, NUMBER_MAX, &plan->retention_s);
    if (is_word(name, "range-load"))
        return parse_number(value, NUMBER_MAX, &plan->range_load_per_s);
    if (is_word(name, "leaders-apart")) return plan->leaders_apart = true;
    if (is_word(name, "placed-by-hand")) return plan->placed_by_hand = true;
    if (is_word(name, "awake")) return plan->awake = true;
    if (!is_word(name, "zones")) return false;
    plan->zones = value;
    for (size_t i = 0; i < value.len; i++)
        if (!is_letter(value.data[i])) return false;
    return true;
}

static enum status do_cluster(struct live *live, const char *rest, struct error *error) {
    uint64_t seed = live->cluster.seed;
    struct plan plan = {0};
    while (*rest != '\0')
        if (!parse_flag(take_word(&rest), &plan))
            return error_set(error, STATUS_INVALID,
                             "cluster nodes=4 zones=aabc retention=SECONDS range-load=COUNT "
                             "leaders-apart placed-by-hand awake, or some of these");
    close_cluster(live);
    open_cluster(live, seed, &plan);
    return STATUS_OK;
}

static enum status do_run(struct live *live, const char *rest, struct error *error) {
    uint64_t duration_ms;
    if (!parse_number(slice_of_string(rest), RUN_MAX_MS, &duration_ms))
        return error_set(error, STATUS_INVALID, "run MILLISECONDS, at most %d", RUN_MAX_MS);
    (void)!sim_run_until(live->cluster.sim, look, live, duration_ms * NS_PER_MS);
    return STATUS_OK;
}

static enum status do_expect(struct live *live, const char *rest, struct error *error) {
    (void)error;
    live_terminal_expect(live, rest);
    return STATUS_OK;
}

static enum status do_forbid(struct live *live, const char *rest, struct error *error) {
    if (*rest == '\0') return error_set(error, STATUS_INVALID, "!= TEXT");
    live_terminal_forbid(live, rest);
    return STATUS_OK;
}

static enum status do_caption(struct live *live, const char *rest, struct error *error) {
    (void)rest, (void)error;
    buf_clear(&live->terminal.forbidden);
    return STATUS_OK;
}

static enum status do_stop(struct live *live, const char *rest, struct error *error) {
    (void)rest, (void)error;
    if (live->foreground && live->foreground->state != SESSION_QUIET)
        live_session_hang_up(live->foreground);
    live_errand_stop(&live->errand);
    buf_clear(&live->terminal.expected);
    return STATUS_OK;
}

enum status live_do(struct live *live, const char *line, struct error *error) {
    static const struct {
        const char *name;
        enum status (*run)(struct live *live, const char *rest, struct error *error);
    } commands[] = {{"sql", do_sql},         {"pipe", do_pipe},   {"repeat", do_repeat},
                    {"crash", do_crash},     {"start", do_start}, {"cut", do_cut},
                    {"heal", do_heal},       {"skew", do_skew},   {"split", do_split},
                    {"merge", do_merge},     {"move", do_move},   {"transfer", do_transfer},
                    {"draw", do_draw},       {"show", do_show},   {"versions", do_versions},
                    {"keys", do_keys},       {"cache", do_cache}, {"watch", do_watch},
                    {"cluster", do_cluster}, {"run", do_run},     {"=", do_expect},
                    {"!=", do_forbid},       {"#", do_caption},   {"stop", do_stop},
                    {"votes", do_votes}};
    struct slice name = take_word(&line);
    /* An expectation is about what has been said since the command before it. The page watches at
     * moments of its own choosing. */
    bool is_command = !is_word(name, "=") && !is_word(name, "!=") && !is_word(name, "#") &&
                      !is_word(name, "watch");
    if (is_command && live->terminal.expected.len == 0) buf_clear(&live->terminal.heard);
    for (size_t i = 0; i < ARRAY_LEN(commands); i++)
        if (is_word(name, commands[i].name)) return commands[i].run(live, line, error);
    return error_set(error, STATUS_INVALID, "there is no command \"%.*s\"", (int)name.len,
                     (const char *)name.data);
}
