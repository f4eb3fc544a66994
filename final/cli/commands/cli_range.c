/* cli_range.c - `cairn range list`, `split KEY`, `merge LEFT RIGHT`, `transfer RANGE NODE` and
 * `move RANGE FROM TO`. */
#include <assert.h>
#include <inttypes.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>

#include "cairn_node.h"
#include "cli.h"
#include "cli_json.h"
#include "cli_key.h"
#include "cli_progress.h"
#include "cli_range_name.h"
#include "cli_survey.h"
#include "cli_table.h"
#include "cli_text.h"
#include "codec.h"
#include "mem.h"
#include "range_merge.h"
#include "range_names.h"
#include "range_service.h"
#include "store_quiesce.h"

#define SPLIT_TIMEOUT_NS (30 * NS_PER_S)
#define HEALTH_INTERVAL_NS (3 * NS_PER_S) /* longer than an election */
#define HAND_OVER_NS (200 * NS_PER_MS)
#define TAKE_OVER_NS NS_PER_S /* after an election timeout a leader gives up on its heir */
#define LOOK_INTERVAL_NS (10 * NS_PER_MS)
enum { LEADER_ROUNDS = 5, TRANSFER_ROUNDS = 3 };

/* Who is down, or does not lead, has less to say than the others. */
static int weight_of(enum status status) {
    if (status == STATUS_UNAVAILABLE) return 0;
    if (status == STATUS_NOT_FOUND) return 1;
    if (status == STATUS_NOT_LEADER) return 2;
    return status == STATUS_OK ? 4 : 3;
}

enum audience { FIRST_THAT_CAN, ALL_NODES, THE_HEIR /* of a transfer */ };

struct question {
    uint32_t method;
    enum audience audience;
    const ProtobufCMessage *message; /* NULL: none */
    uint64_t timeout_ns;
};

/* A node without a majority keeps a request until its deadline, so we check on a slow node.
 * NOT_LEADER: it cannot serve, though another node might. */
static enum status await_while_healthy(struct cli_connection *connection, struct cli_ask *ask,
                                       const struct cli_endpoint *node, struct error *error) {
    bool was_healthy = false;
    cli_progress_begin(ask->env, "waiting for the range's leader", NULL, NULL);
    while (!ask->answered) {
        cli_pause_until(ask->env, HEALTH_INTERVAL_NS, &ask->answered);
        if (ask->answered) break;
        was_healthy = cli_ask_health(connection, node, NULL) == STATUS_OK;
        if (!was_healthy) break;
    }
    cli_progress_end();
    if (!ask->answered)
        return error_set(error, STATUS_NOT_LEADER,
                         "gave up waiting for %s:%u: %s; is a majority of the nodes up?",
                         node->host, node->port, connection->error.message);
    if (was_healthy && ask->status == STATUS_DEADLINE)
        return error_set(error, STATUS_DEADLINE, "%s:%u did not finish in time", node->host,
                         node->port);
    /* A node that is well says UNAVAILABLE of another one. Nobody has a better reason to give,
     * and unlike BUSY, it is no reason to ask again. */
    if (ask->status == STATUS_UNAVAILABLE && rpc_client_connected(ask->client) &&
        cli_ask_health(connection, node, NULL) == STATUS_OK)
        return error_set(error, STATUS_CONFLICT, "%s", ask->error.message);
    return cli_ask_await(ask, error);
}

static uint64_t heir_of(const struct question *transfer) {
    return ((const Cairn__RangeTransfer *)transfer->message)->node_id;
}

/* A leader would hand its range over, and then wait in vain for a node that does not exist. And an
 * heir that is not on the list cannot be asked, which must not pass for its consent. */
static enum status check_target(const struct question *question, const struct cli_nodes *nodes,
                                struct error *error) {
    bool moves = question->method == METHOD_RANGE_MOVE;
    if (!moves && question->audience != THE_HEIR) return STATUS_OK;
    uint64_t id =
        moves ? ((const Cairn__RangeMove *)question->message)->add_node : heir_of(question);
    for (size_t i = 0; i < nodes->count; i++) {
        if (nodes->items[i].id != id) continue;
        if (!nodes->items[i].gateway) return STATUS_OK;
        return error_set(error, STATUS_INVALID,
                         "node %" PRIu64 " is a gateway node, and holds no replicas", id);
    }
    return error_set(error, STATUS_NOT_FOUND, "there is no node %" PRIu64 "; see cairn node list",
                     id);
}

/* Appends the reply. For ALL_NODES, each node's reply is preceded by its length. */
static enum status ask_nodes(struct cli_connection *connection, const struct question *question,
                             struct buf *reply, struct error *best) {
    struct cli_request request = {.method = question->method,
                                  .timeout_ns = question->timeout_ns,
                                  .message = question->message};
    struct cli_nodes nodes = {0};
    struct arena arena;
    arena_init(&arena, 0);
    if (cli_find_nodes(connection, &arena, &nodes) == STATUS_OK) /* no node holds all */
        best->status = check_target(question, &nodes, best);
    else
        *best = connection->error;
    size_t count = best->status == STATUS_OK ? nodes.count : 0;
    for (size_t k = 0, asked = 0; k < count; k++) {
        struct cli_ask ask;
        struct error error;
        struct cli_endpoint node;
        if (nodes.items[k].gateway) continue;
        if (question->audience == THE_HEIR && nodes.items[k].id != heir_of(question)) continue;
        if (!cli_endpoint_parse(nodes.items[k].address, &node)) continue;
        cli_call_begin(connection, &node, &request, &ask);
        error.status = await_while_healthy(connection, &ask, &node, &error);
        if (asked++ == 0 || weight_of(error.status) > weight_of(best->status)) *best = error;
        if (question->audience == ALL_NODES) put_u32le(reply, (uint32_t)ask.reply.len);
        buf_append_slice(reply, buf_slice(&ask.reply));
        cli_asks_deinit(&ask, 1);
        bool is_final = weight_of(error.status) > weight_of(STATUS_NOT_LEADER);
        if (is_final && question->audience == FIRST_THAT_CAN) break;
    }
    arena_deinit(&arena);
    return best->status;
}

/* The range may be changing hands, perhaps to a node that we have asked already: a leader whose own
 * replica is to go hands over, and so does one that is called back to the clock's node. */
static enum status ask_leader(struct cli_connection *connection, const struct question *question,
                              struct buf *reply, struct error *error) {
    enum status status = ask_nodes(connection, question, reply, error);
    for (int round = 1; status == STATUS_NOT_LEADER && round < LEADER_ROUNDS; round++) {
        cli_pause(connection->env, HAND_OVER_NS);
        status = ask_nodes(connection, question, reply, error);
    }
    return status;
}

/* A merge fails if its range has no leader or changes it, and the next leader is busy until it has
 * aborted that merge. So the request is repeated for as long as an election can take. */
static enum status ask_to_merge(struct cli_connection *connection, const struct question *merge,
                                struct buf *reply, struct error *error) {
    enum status status = ask_nodes(connection, merge, reply, error);
    uint64_t give_up_ns = env_deadline_ns(connection->env, HEALTH_INTERVAL_NS);
    while ((status == STATUS_NOT_LEADER || status == STATUS_BUSY) &&
           env_now_ns(connection->env) < give_up_ns) {
        cli_pause(connection->env, HAND_OVER_NS);
        status = ask_nodes(connection, merge, reply, error);
    }
    return status;
}

/* A leader answers as soon as it begins to hand over, and stays if the heir does not take over.
 * So we put the same question to the heir, which agrees only once it leads. */
static enum status ask_to_transfer(struct cli_connection *connection,
                                   const struct question *transfer, struct buf *reply,
                                   struct error *error) {
    struct question to_heir = *transfer;
    to_heir.audience = THE_HEIR;
    const Cairn__RangeTransfer *message = (const Cairn__RangeTransfer *)transfer->message;
    uint64_t limit_ns = TAKE_OVER_NS + (message->force ? STORE_QUIESCE_LIMIT_NS : 0);
    for (int round = 0; round < TRANSFER_ROUNDS; round++) {
        TRY(ask_leader(connection, transfer, reply, error));
        uint64_t give_up_ns = env_now_ns(connection->env) + limit_ns;
        while (env_now_ns(connection->env) < give_up_ns) {
            if (ask_nodes(connection, &to_heir, reply, error) == STATUS_OK) return STATUS_OK;
            cli_pause(connection->env, LOOK_INTERVAL_NS);
        }
    }
    return error_set(error, STATUS_BUSY,
                     "node %" PRIu64
                     " has not taken over %s: it may be slow, or its disk full; see cairn status",
                     heir_of(transfer), cli_range_title(message->range).text);
}

/* A node says why it refuses. What to type next is for the command line to say. */
static void advise(uint32_t method, enum status status) {
    if (status == STATUS_NOT_LEADER)
        fputs("cairn: no leader has answered; see cairn status, and try again\n", stderr);
    else if (status == STATUS_INVALID && method == METHOD_RANGE_MERGE)
        fputs("cairn: name two neighbours in the order of cairn range list; if their nodes differ, "
              "use cairn range move first\n",
              stderr);
}

/* 0 or, after saying why, 1. */
static int ask(struct cli_connection *connection, const struct question *question,
               struct buf *reply) {
    struct error error = {.message = ""};
    enum status status;
    if (question->method == METHOD_RANGE_MOVE)
        status = ask_leader(connection, question, reply, &error);
    else if (question->method == METHOD_RANGE_MERGE)
        status = ask_to_merge(connection, question, reply, &error);
    else if (question->method == METHOD_RANGE_TRANSFER)
        status = ask_to_transfer(connection, question, reply, &error);
    else
        status = ask_nodes(connection, question, reply, &error);
    const char *context = question->method == METHOD_RANGE_NAMES ? "cannot name the tables: " : "";
    if (status != STATUS_OK) fprintf(stderr, "cairn: %s%s\n", context, error.message);
    advise(question->method, status);
    return status == STATUS_OK ? 0 : 1;
}

/* ---- list ----------------------------------------------------------------------------------- */

static void add_key(struct cli_table *table, ProtobufCBinaryData key, bool is_clock) {
    struct buf text = BUF_INIT;
    if (is_clock) buf_append_byte(&text, '-'); /* it has no keys; a blank is no bound */
    if (key.len > 0) cli_key_print(rpc_slice(key), &text);
    cli_table_add(table, buf_slice(&text));
    buf_deinit(&text);
}

static int by_node(const void *a, const void *b) {
    uint64_t first = (*(Cairn__RangeReplica *const *)a)->node_id;
    uint64_t second = (*(Cairn__RangeReplica *const *)b)->node_id;
    return (first > second) - (first < second);
}

static void add_nodes(struct cli_table *table, const Cairn__RangeDescriptor *range) {
    struct buf text = BUF_INIT;
    for (size_t i = 0; i < range->n_replicas; i++)
        buf_printf(&text, "%s%" PRIu64, i > 0 ? "," : "", range->replicas[i]->node_id);
    cli_table_add(table, buf_slice(&text));
    buf_deinit(&text);
}

static void add_report(struct cli_table *table, const Cairn__RangeReport *report, uint64_t leader,
                       const Cairn__NamedSpans *names) {
    bool is_clock = report->range->id == CAIRN_CLOCK_GROUP;
    cli_table_printf(table, "%s", cli_range_name(report->range->id).text);
    add_key(table, report->range->start, is_clock);
    add_key(table, report->range->end, is_clock);
    if (leader != 0)
        cli_table_printf(table, "%" PRIu64, leader);
    else
        cli_table_printf(table, "-");
    cli_table_printf(table, "%zu", report->range->n_replicas);
    add_nodes(table, report->range);
    if (report->size_is_guess)
        cli_table_printf(table, "unknown");
    else
        cli_table_printf(table, "%.1f MiB", (double)report->size_bytes / (1024.0 * 1024.0));
    cli_table_printf(table, "%" PRIu64 "/s", report->commands_per_s);
    struct buf contents = BUF_INIT;
    if (is_clock)
        buf_append_string(&contents, "(timestamp oracle)");
    else
        range_names_print(names, rpc_slice(report->range->start), rpc_slice(report->range->end),
                          &contents);
    cli_table_add(table, contents.len > 0 ? buf_slice(&contents) : SLICE_LITERAL("-"));
    cli_table_printf(table, "%" PRIu64, report->range->id);
    buf_deinit(&contents);
}

static json_t *report_json(const Cairn__RangeReport *report, uint64_t leader,
                           const Cairn__NamedSpans *names) {
    const Cairn__RangeDescriptor *range = report->range;
    struct buf contents = BUF_INIT;
    json_t *nodes = json_array();
    for (size_t i = 0; i < range->n_replicas; i++)
        json_array_append_new(nodes, cli_json_id(range->replicas[i]->node_id));
    range_names_print(names, rpc_slice(range->start), rpc_slice(range->end), &contents);
    json_t *row = json_pack(
        "{sI so so so so so sI so}", "range", JSON_INT(range->id), "from",
        cli_json_key(rpc_slice(range->start)), "to", cli_json_key(rpc_slice(range->end)), "leader",
        cli_json_id(leader), "nodes", nodes, "size_bytes",
        cli_json_count(!report->size_is_guess, report->size_bytes), "commands_per_s",
        JSON_INT(report->commands_per_s), "contents", cli_json_slice(buf_slice(&contents)));
    buf_deinit(&contents);
    return row;
}

/* Of the reports on one range the newest comes first, and of these its leader's. */
static int by_start(const void *a, const void *b) {
    const Cairn__RangeReport *first = *(Cairn__RangeReport *const *)a;
    const Cairn__RangeReport *second = *(Cairn__RangeReport *const *)b;
    int order = slice_compare(rpc_slice(first->range->start), rpc_slice(second->range->start));
    if (order != 0) return order;
    if (first->range->epoch != second->range->epoch)
        return first->range->epoch > second->range->epoch ? -1 : 1;
    if (first->term != second->term) return first->term > second->term ? -1 : 1;
    return second->leads - first->leads;
}

/* The same range again, or one that it has absorbed. */
static bool is_outdated_by(const Cairn__RangeDescriptor *range,
                           const Cairn__RangeDescriptor *left) {
    return range->epoch <= left->epoch &&
           (left->end.len == 0 || slice_compare(rpc_slice(range->start), rpc_slice(left->end)) < 0);
}

/* Of the range of the first among these sorted reports; 0: none. A leader that sleeps does not
 * notice that its majority is gone, so we count who has told of the range. */
static uint64_t leader_of(Cairn__RangeReport *const *reports, size_t count) {
    const Cairn__RangeDescriptor *range = reports[0]->range;
    size_t told = 1;
    while (told < count && reports[told]->range->id == range->id)
        told++;
    return told > range->n_replicas / 2 ? reports[0]->leader : 0;
}

/* NULL: not available. The catalog is in the first range, so that one needs a leader. */
static const Cairn__NamedSpans *ask_for_names(struct cli_connection *connection,
                                              const Cairn__RangeReports *sorted,
                                              struct arena *arena) {
    struct question question = {METHOD_RANGE_NAMES, FIRST_THAT_CAN, NULL, CLI_ANSWER_TIMEOUT_NS};
    struct buf reply = BUF_INIT;
    const void *names = NULL;
    if (sorted->n_reports > 0 && leader_of(sorted->reports, sorted->n_reports) != 0 &&
        ask(connection, &question, &reply) == 0)
        names = rpc_unpack(&cairn__named_spans__descriptor, buf_slice(&reply), arena);
    buf_deinit(&reply);
    return names;
}

/* What all nodes have reported. Each list is sorted by_start. */
struct listing {
    Cairn__RangeReports ranges, clock;
};

static void collect(Cairn__RangeReports *list, Cairn__RangeReport *report, struct arena *arena) {
    if (report == NULL || report->range == NULL) return;
    Cairn__RangeDescriptor *range = report->range;
    /* Sorted, so that ranges on the same nodes look the same. */
    if (range->n_replicas > 1)
        qsort(range->replicas, range->n_replicas, sizeof(range->replicas[0]), by_node);
    ARENA_GROW(arena, list->reports, list->n_reports);
    list->reports[list->n_reports++] = report;
}

static void sort_reports(Cairn__RangeReports *list) {
    if (list->n_reports > 1)
        qsort(list->reports, list->n_reports, sizeof(list->reports[0]), by_start);
}

static struct listing read_replies(struct slice replies, struct arena *arena) {
    struct listing all = {0};
    for (struct reader in = reader_of(replies); in.len > 0;) {
        struct slice reply = get_raw(&in, get_u32le(&in));
        const Cairn__RangeReports *page =
            (Cairn__RangeReports *)rpc_unpack(&cairn__range_reports__descriptor, reply, arena);
        if (page == NULL) continue;
        collect(&all.clock, page->clock, arena);
        for (size_t i = 0; i < page->n_reports; i++)
            collect(&all.ranges, page->reports[i], arena);
    }
    sort_reports(&all.ranges);
    sort_reports(&all.clock);
    return all;
}

static void print_listing(struct cli_connection *connection, struct listing all,
                          struct arena *arena, bool json) {
    static const char *const header[] = {"range", "from", "to",   "leader",   "replicas",
                                         "nodes", "size", "load", "contents", "id"};
    enum { LEADER_COLUMN = 3, CONTENTS_COLUMN = 8 };
    struct cli_table table;
    cli_table_init_named(&table, header, ARRAY_LEN(header));
    for (size_t i = 0; i < ARRAY_LEN(header); i++)
        table.right_aligned[i] = i == 0 || (i >= LEADER_COLUMN && i != CONTENTS_COLUMN);
    if (all.clock.n_reports > 0)
        add_report(&table, all.clock.reports[0], leader_of(all.clock.reports, all.clock.n_reports),
                   NULL);
    const Cairn__NamedSpans *names = ask_for_names(connection, &all.ranges, arena);
    const Cairn__RangeDescriptor *shown = NULL;
    json_t *rows = json_array();
    for (size_t i = 0; i < all.ranges.n_reports; i++) {
        const Cairn__RangeReport *report = all.ranges.reports[i];
        if (shown && is_outdated_by(report->range, shown)) continue;
        uint64_t leader = leader_of(all.ranges.reports + i, all.ranges.n_reports - i);
        add_report(&table, report, leader, names);
        json_array_append_new(rows, report_json(report, leader, names));
        shown = report->range;
    }
    cli_json_print_either(json, json_pack("{so}", "ranges", rows), &table);
}

int cli_range_list(struct cli_connection *connection, bool json) {
    struct buf replies = BUF_INIT;
    struct arena arena;
    arena_init(&arena, 0);
    struct question question = {METHOD_RANGE_LIST, ALL_NODES, NULL, CLI_ANSWER_TIMEOUT_NS};
    int exit_status = ask(connection, &question, &replies);
    if (exit_status == 0)
        print_listing(connection, read_replies(buf_slice(&replies), &arena), &arena, json);
    arena_deinit(&arena);
    buf_deinit(&replies);
    return exit_status;
}

/* ---- split ---------------------------------------------------------------------------------- */

static void print_new_range(struct slice reply, const char *key) {
    struct arena arena;
    arena_init(&arena, 0);
    const Cairn__RangeDescription *halves =
        (Cairn__RangeDescription *)rpc_unpack(&cairn__range_description__descriptor, reply, &arena);
    if (halves != NULL && halves->n_ranges > 0)
        printf("range %" PRIu64 " begins at %s%s\n", halves->ranges[halves->n_ranges - 1]->id, key,
               halves->n_ranges == 1 ? ", as before" : "");
    arena_deinit(&arena);
}

/* 0 or, after saying why, the exit status. A mistyped key must not leave the work half done. */
static int check_keys(const char *const *keys) {
    if (keys[0] == NULL) {
        fputs("cairn: range split needs a key\n", stderr);
        return 2;
    }
    for (size_t i = 0; keys[i] != NULL; i++) {
        struct buf key = BUF_INIT;
        struct error error;
        enum status status = cli_key_parse(keys[i], &key, &error);
        buf_deinit(&key);
        if (status == STATUS_OK) continue;
        if (i > 0) fprintf(stderr, "cairn: unexpected argument \"%s\"\n", keys[i]);
        fprintf(stderr, "cairn: %s\n", error.message);
        return 2;
    }
    return 0;
}

static int split_at(struct cli_connection *connection, const char *text) {
    struct buf key = BUF_INIT, reply = BUF_INIT;
    struct error error;
    if (cli_key_parse(text, &key, &error) != STATUS_OK) assert(false);
    Cairn__RangeSplit message = CAIRN__RANGE_SPLIT__INIT;
    message.key = rpc_bytes(buf_slice(&key));
    message.pin = true;
    struct question question = {METHOD_RANGE_CUT, FIRST_THAT_CAN, &message.base, SPLIT_TIMEOUT_NS};
    int exit_status = ask(connection, &question, &reply);
    if (exit_status == 0) print_new_range(buf_slice(&reply), text);
    buf_deinit(&key);
    buf_deinit(&reply);
    return exit_status;
}

int cli_range_split(struct cli_connection *connection, const struct cli_range_options *options) {
    int exit_status = check_keys(options->arguments);
    for (size_t i = 0; exit_status == 0 && options->arguments[i] != NULL; i++)
        exit_status = split_at(connection, options->arguments[i]);
    return exit_status;
}

/* ---- merge ---------------------------------------------------------------------------------- */

int cli_range_merge(struct cli_connection *connection, const struct cli_range_options *options) {
    unsigned long left, right;
    if (!cli_range_parse(options->arguments[0], &left) ||
        !cli_range_parse(options->arguments[1], &right)) {
        fputs("cairn: range merge takes two ranges: one and the one that follows it\n", stderr);
        return 2;
    }
    if (left == CAIRN_CLOCK_GROUP || right == CAIRN_CLOCK_GROUP) {
        fputs("cairn: the clock holds no keys, and cannot be merged\n", stderr);
        return 1;
    }
    if (right == CAIRN_TABLES_RANGE) { /* the first range is placed by rules of its own */
        fprintf(stderr,
                "cairn: range %lu begins where the catalog ends, and that boundary is fixed\n",
                right);
        return 1;
    }
    Cairn__RangeMerge message = CAIRN__RANGE_MERGE__INIT;
    message.range = left;
    message.right = right;
    message.force = true;
    struct question question = {METHOD_RANGE_MERGE, FIRST_THAT_CAN, &message.base,
                                SPLIT_TIMEOUT_NS};
    struct buf reply = BUF_INIT;
    int exit_status = ask(connection, &question, &reply);
    if (exit_status == 0)
        printf("range %lu holds the keys of range %lu, which is gone\n", left, right);
    buf_deinit(&reply);
    return exit_status;
}

/* ---- transfer -------------------------------------------------------------------------------- */

int cli_range_transfer(struct cli_connection *connection, const struct cli_range_options *options) {
    unsigned long range, node;
    if (!cli_range_parse(options->arguments[0], &range) ||
        !cli_parse_number(options->arguments[1], ULONG_MAX, &node)) {
        fputs("cairn: range transfer takes a range (its ID, system or clock) and a node's ID\n",
              stderr);
        return 2;
    }
    Cairn__RangeTransfer message = CAIRN__RANGE_TRANSFER__INIT;
    message.range = range;
    message.node_id = node;
    message.force = options->force;
    struct question question = {METHOD_RANGE_TRANSFER, FIRST_THAT_CAN, &message.base,
                                CLI_ANSWER_TIMEOUT_NS};
    struct buf reply = BUF_INIT;
    int exit_status = ask(connection, &question, &reply);
    if (exit_status == 0) printf("node %lu leads %s\n", node, cli_range_title(range).text);
    buf_deinit(&reply);
    return exit_status;
}

/* ---- move ------------------------------------------------------------------------------------ */

int cli_range_move(struct cli_connection *connection, const struct cli_range_options *options) {
    unsigned long range, from, to;
    if (!cli_range_parse(options->arguments[0], &range) ||
        !cli_parse_number(options->arguments[1], ULONG_MAX, &from) ||
        !cli_parse_number(options->arguments[2], ULONG_MAX, &to)) {
        fputs("cairn: range move takes a range (its ID, system or clock), its old node and its new "
              "one\n",
              stderr);
        return 2;
    }
    Cairn__RangeMove message = CAIRN__RANGE_MOVE__INIT;
    message.range = range;
    message.remove_node = from;
    message.add_node = to;
    struct question question = {METHOD_RANGE_MOVE, FIRST_THAT_CAN, &message.base,
                                options->wait_s * NS_PER_S};
    struct buf reply = BUF_INIT;
    int exit_status = ask(connection, &question, &reply);
    if (exit_status == 0)
        printf("%s has a replica on node %lu, and none on node %lu\n", cli_range_title(range).text,
               to, from);
    buf_deinit(&reply);
    return exit_status;
}
