/* sharding_prompt.c - a person looks at ranges, cuts, merges and moves them, and draws tickets, at
 * each node in turn.
 *
 * Keys are read and written by the prompt of 08-store. It finds their ranges as any client does:
 * it begins with the guess that there is one, and is corrected by whom it asks. */
#include "sharding_prompt.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <time.h>

#include "clock.pb-c.h"
#include "clock_node.h"
#include "cluster_commands.h"
#include "co.h"
#include "load_commands.h"
#include "mem.h"
#include "naive_ranges.h"
#include "plain_commands.h"
#include "plain_kv.pb-c.h"
#include "plain_prompt.h"
#include "range_commands.h"
#include "range_merge.h"
#include "range_routes.h"
#include "range_service.h"
#include "range_walk.h"

enum { PRINTED_BYTES = 256 };
#define START_PAUSE_NS (50 * NS_PER_MS)

static struct {
    struct range_routes routes; /* of shell_router */
    struct naive_ranges naive;  /* what `split` and `range` have shown */
    hlc_timestamp largest;      /* of all tickets so far */
} prompt;

const char *(*sharding_format_key)(struct slice key);

/* ---- asking a node -------------------------------------------------------------------------- */

static bool pause_before_retry(const struct request *request) {
    return co_sleep(shell.env, START_PAUSE_NS) == STATUS_OK &&
           env_now_ns(shell.env) < request->deadline_ns;
}

/* A node that has just started takes calls before it serves these, so it is asked again. The next
 * question goes to the next node. */
static enum status ask(uint32_t method, const ProtobufCMessage *message, struct slice *reply,
                       struct error *error) {
    struct request request = shell_request();
    enum status status;
    do {
        status = shell_call(method, message, RPC_IDEMPOTENT, reply, error);
    } while (status == STATUS_UNSUPPORTED && pause_before_retry(&request));
    rpc_pool_move_on(shell_client.pool, rpc_pool_pick(shell_client.pool));
    return status;
}

/* From node to node, until the leader has answered. It refuses with UNAVAILABLE, which `ask` would
 * take for a node that is down: it would go on, and tell the last failure in place of the leader's
 * reason. */
static enum status ask_leader(uint32_t method, const ProtobufCMessage *message,
                              struct error *error) {
    struct request request = shell_request();
    struct buf reply = BUF_INIT;
    int strangers = 0; /* answers of nodes that do not know the range */
    enum status status;
    bool again;
    do {
        struct rpc_client *client = rpc_pool_pick(shell_client.pool);
        status = rpc_call_co(client, method, shell_pack(message), &request, &reply, error);
        if (status == STATUS_UNAVAILABLE)
            again = !rpc_client_connected(client);
        else if (status == STATUS_NOT_FOUND)
            again = ++strangers < RAFT_MAX_VOTERS;
        else
            again = status == STATUS_UNSUPPORTED || retry_is_safe(status, true);
        rpc_pool_move_on(shell_client.pool, client);
    } while (again && pause_before_retry(&request));
    buf_deinit(&reply);
    return status;
}

/* ---- ranges --------------------------------------------------------------------------------- */

/* Range boundaries are shown as typed, except for the binary keys of SQL tables. */
static void print_boundary(const char *before, struct slice key) {
    char escaped[PRINTED_BYTES];
    if (key.data[0] == 0)
        key = slice_of_string(sharding_format_key ? sharding_format_key(key)
                                                  : slice_print(key, escaped, sizeof(escaped)));
    printf("%s%.*s", before, (int)key.len, (const char *)key.data);
}

static void print_span(struct slice start, struct slice end) {
    if (start.len > 0)
        print_boundary("from ", start);
    else
        fputs("from the first", stdout);
    if (end.len > 0)
        print_boundary(" to below ", end);
    else
        fputs(" to the last", stdout);
}

void range_print(const struct range_descriptor *range) {
    printf("range %" PRIu64 ": ", range->id);
    print_span(range->start, range->end);
}

static void print_replicas(const struct range_descriptor *range) {
    fputs(", on nodes", stdout);
    for (size_t i = 0; i < range->replica_count; i++)
        printf(" %" PRIu64 "%s", range->replicas[i].node_id,
               range->replicas[i].learner ? " (learns)" : "");
}

static void print_descriptor(const struct range_descriptor *range) {
    range_print(range);
    printf(", epoch %" PRIu64, range->epoch);
    print_replicas(range);
    putchar('\n');
}

static void print_leader(uint64_t leader) {
    if (leader != 0)
        printf(", led by node %" PRIu64 "\n", leader);
    else
        puts(", without a leader");
}

static enum status describe(struct slice key, struct range_descriptor *range, struct error *error) {
    struct slice reply;
    TRY(shell_route(RANGE_DESCRIBE, key, NULL, RPC_IDEMPOTENT, &reply, error));
    return range_descriptor_decode(reply, &shell.arena, range, error);
}

unsigned sharding_find_leader(void) { return cluster_find_leader(); }

static void report_unfinished_moves(void) {
    cluster_settle(0);
    for (size_t i = 0; i < cluster_view.count; i++) {
        const struct raft_report *range = &cluster_view.groups[i].newest;
        if (range->learners != 0)
            printf("the move of range %" PRIu64 " to node %d is unfinished; repeat it once that "
                   "node is reachable\n",
                   range->group, __builtin_ctz(range->learners));
    }
}

static enum status run_range(void *arg, const struct slice *words, struct error *error) {
    struct range_descriptor range;
    (void)arg;
    TRY(describe(words[1], &range, error));
    print_descriptor(&range);
    naive_ranges_note(&prompt.naive, &range);
    return STATUS_OK;
}

static enum status run_cache(void *arg, const struct slice *words, struct error *error) {
    const struct range_directory *directory = prompt.routes.directory;
    (void)arg, (void)words, (void)error;
    for (const struct range_entry *entry = NULL; (entry = range_directory_next(directory, entry));)
        print_descriptor(entry->range);
    return STATUS_OK;
}

static int by_start(const void *a, const void *b) {
    const Cairn__RangeReport *first = *(Cairn__RangeReport *const *)a;
    const Cairn__RangeReport *second = *(Cairn__RangeReport *const *)b;
    return slice_compare(rpc_slice(first->range->start), rpc_slice(second->range->start));
}

/* One node's replicas. This leaves the client's cache as it is, which the lessons rely on. */
static enum status run_local_ranges(void *arg, const struct slice *words, struct error *error) {
    struct slice reply;
    (void)arg, (void)words;
    TRY(ask(METHOD_RANGE_LIST, NULL, &reply, error));
    const Cairn__RangeReports *reports =
        shell_unpack(&cairn__range_reports__descriptor, reply, error);
    if (reports == NULL) return STATUS_CORRUPT;
    qsort(reports->reports, reports->n_reports, sizeof(reports->reports[0]), by_start);
    for (size_t i = 0; i < reports->n_reports; i++) {
        struct range_descriptor range;
        TRY(range_descriptor_from_wire(reports->reports[i]->range, &range, error));
        range_print(&range);
        print_leader(reports->reports[i]->leader);
    }
    return STATUS_OK;
}

/* Asks each range's leader in turn, so the list is complete and current. */
static enum status run_ranges(void *arg, const struct slice *words, struct error *error) {
    struct range_descriptor range = {0};
    (void)arg, (void)words;
    do {
        TRY(describe(range.end, &range, error));
        range_print(&range);
        print_replicas(&range);
        print_leader(kv_locate(shell_router, range.start, false).leader);
    } while (range.end.len > 0);
    report_unfinished_moves();
    return STATUS_OK;
}

enum status sharding_split(struct slice key, struct error *error) {
    struct slice reply;
    Cairn__RangeSplit message = CAIRN__RANGE_SPLIT__INIT;
    message.key = rpc_bytes(key);
    message.pin = true;
    TRY(ask(METHOD_RANGE_CUT, &message.base, &reply, error));
    const Cairn__RangeDescription *halves =
        shell_unpack(&cairn__range_description__descriptor, reply, error);
    if (halves == NULL) return STATUS_CORRUPT;
    for (size_t i = 0; i < halves->n_ranges; i++) {
        struct range_descriptor range;
        TRY(range_descriptor_from_wire(halves->ranges[i], &range, error));
        print_descriptor(&range);
        naive_ranges_note(&prompt.naive, &range);
    }
    return STATUS_OK;
}

static enum status run_split(void *arg, const struct slice *words, struct error *error) {
    (void)arg;
    TRY(shell_check_pair(words[1], SLICE_EMPTY, error));
    return sharding_split(words[1], error);
}

static enum status parse_id(struct slice word, uint64_t *id, struct error *error) {
    int64_t number;
    if (!shell_parse_integer(word, &number) || number < 0)
        return error_set(error, STATUS_INVALID, "ranges and nodes are named by their numbers");
    *id = (uint64_t)number;
    return STATUS_OK;
}

static enum status run_merge(void *arg, const struct slice *words, struct error *error) {
    Cairn__RangeMerge message = CAIRN__RANGE_MERGE__INIT;
    (void)arg;
    TRY(parse_id(words[1], &message.range, error));
    TRY(parse_id(words[2], &message.right, error));
    message.force = true;
    return shell_acknowledge(ask_leader(METHOD_RANGE_MERGE, &message.base, error));
}

static enum status run_move(void *arg, const struct slice *words, struct error *error) {
    Cairn__RangeMove message = CAIRN__RANGE_MOVE__INIT;
    (void)arg;
    TRY(parse_id(words[1], &message.range, error));
    TRY(parse_id(words[2], &message.remove_node, error));
    TRY(parse_id(words[3], &message.add_node, error));
    /* The range would wait for that node for ever. Only `make run` knows all the nodes. */
    unsigned nodes = shell.top.servers;
    if (nodes > 0 && (message.remove_node > nodes || message.add_node > nodes))
        return error_set(error, STATUS_INVALID, "expected a node from 1 to %u, or 0", nodes);
    return shell_acknowledge(ask_leader(METHOD_RANGE_MOVE, &message.base, error));
}

/* ---- Raft groups ---------------------------------------------------------------------------- */

void sharding_after_line(enum status status) {
    cluster_after_line(status);
    if (launcher_is_outage(status) || status == STATUS_BUSY) report_unfinished_moves();
}

static void print_group_name(uint64_t group) {
    if (group == CLOCK_GROUP)
        puts("timestamp oracle");
    else
        printf("range %" PRIu64 "\n", group);
}

static enum status run_status(void *arg, const struct slice *words, struct error *error) {
    TRY(launcher_status(arg, words, error));
    cluster_print_groups(print_group_name);
    return STATUS_OK;
}

enum status sharding_isolate_and_put(const struct prompt_store *keys, const struct slice *words,
                                     struct error *error) {
    struct range_descriptor range;
    TRY(describe(words[2], &range, error));
    return cluster_isolate_and_put(keys, range.id, words, error);
}

static enum status run_isolate_and_put(void *arg, const struct slice *words, struct error *error) {
    (void)arg;
    return sharding_isolate_and_put(&plain_keys, words, error);
}

/* ---- scans over borders --------------------------------------------------------------------- */

static void print_keys(const Cairn__PlainReply *reply) {
    for (size_t i = 0; i < reply->n_rows; i++)
        printf(" %.*s", (int)reply->rows[i]->key.len, (const char *)reply->rows[i]->key.data);
    puts(reply->more ? " ..." : reply->n_rows == 0 ? " (no keys)" : "");
}

/* A line with the keys of a piece that one range holds. */
static enum status scan_piece(void *arg, struct slice from, struct slice to, struct error *error) {
    Cairn__PlainRequest request = CAIRN__PLAIN_REQUEST__INIT;
    struct slice bytes;
    (void)arg;
    request.key = rpc_bytes(from);
    request.end = rpc_bytes(to);
    enum status status =
        shell_route(PLAIN_SCAN, from, &request.base, RPC_IDEMPOTENT, &bytes, error);
    const Cairn__PlainReply *reply = shell_unpack(&cairn__plain_reply__descriptor, bytes, error);
    if (!reply) status = STATUS_CORRUPT;
    print_span(from, to);
    putchar(':');
    if (status == STATUS_OK)
        print_keys(reply);
    else
        printf(" %s\n", status_name(status));
    return status;
}

static enum status run_naive(void *arg, const struct slice *words, struct error *error) {
    const struct naive_ranges *list = &prompt.naive;
    (void)words;
    for (size_t i = 0; i < list->count; i++)
        TRY(scan_piece(arg, list->ranges[i]->start, list->ranges[i]->end, error));
    return STATUS_OK;
}

static enum status run_walk(void *arg, const struct slice *words, struct error *error) {
    struct range_walk walk = {shell_router, words[1], words[2], scan_piece, arg, &shell.arena};
    if (walk.end.len > 0 && slice_compare(walk.start, walk.end) >= 0)
        return error_set(error, STATUS_INVALID, "START must be below END");
    return range_walk(&walk, error);
}

enum status sharding_scan(struct slice start, struct slice end, shell_span_function *scan,
                          void *arg, struct error *error) {
    return range_walk(&(struct range_walk){shell_router, start, end, scan, arg, &shell.arena},
                      error);
}

/* ---- tickets -------------------------------------------------------------------------------- */

/* The time of day in it, and the number among those of the same moment. */
static void print_ticket(hlc_timestamp ticket) {
    uint64_t wall_ns = hlc_to_wall_ns(ticket);
    time_t seconds = (time_t)(wall_ns / NS_PER_S);
    struct tm tm;
    char text[16];
    strftime(text, sizeof(text), "%H:%M:%S", gmtime_r(&seconds, &tm));
    printf("%s.%05u+%u", text, (unsigned)(wall_ns % NS_PER_S / 10000),
           (unsigned)(ticket & UINT16_MAX));
}

static void print_tickets(unsigned long draws, const Cairn__ClockTried *reply) {
    bool later = reply->smallest > prompt.largest;
    prompt.largest = reply->largest;
    if (draws == 1) {
        print_ticket(reply->smallest);
    } else {
        printf("%lu timestamps from ", draws);
        print_ticket(reply->smallest);
        fputs(" to ", stdout);
        print_ticket(reply->largest);
    }
    printf("  by node %" PRIu64, reply->node_id);
    if (reply->messages == 0)
        fputs(", the oracle's leader", stdout);
    else
        printf(", %" PRIu64 " message%s to node %" PRIu64, reply->messages,
               reply->messages == 1 ? "" : "s", reply->leader);
    printf(", %.1f ms%s\n", (double)reply->duration_ns / (double)NS_PER_MS,
           later ? "" : "; NOT later than the last");
}

static enum status run_draw(void *arg, const struct slice *words, struct error *error) {
    Cairn__ClockTry message = CAIRN__CLOCK_TRY__INIT;
    struct slice bytes;
    int64_t draws = 1;
    (void)arg;
    if ((words[1].len > 0 && !shell_parse_integer(words[1], &draws)) || draws < 1 ||
        draws > CLOCK_TRY_MAX)
        return error_set(error, STATUS_INVALID, "from 1 to %d timestamps", CLOCK_TRY_MAX);
    message.draws = (uint32_t)draws;
    TRY(ask(METHOD_CLOCK_TRY, &message.base, &bytes, error));
    const Cairn__ClockTried *reply = shell_unpack(&cairn__clock_tried__descriptor, bytes, error);
    if (reply == NULL) return STATUS_CORRUPT;
    print_tickets(message.draws, reply);
    return STATUS_OK;
}

/* ---- its life ------------------------------------------------------------------------------- */

static const char split_usage[] = "split KEY            start a new range at the key";
static const char merge_usage[] = "merge LEFT RIGHT     merge two adjacent ranges";
static const char move_usage[] =
    "move RANGE FROM TO   move a replica; TO 0 only removes, FROM 0 only adds";

const struct prompt_command sharding_commands[] = {
    {"ranges", 1, 1, run_ranges,
     "ranges               list the ranges, their replicas and their leaders"},
    {"split", 2, 2, run_split, split_usage},
    {"merge", 3, 3, run_merge, merge_usage},
    {"move", 4, 4, run_move, move_usage},
    {"cache", 1, 1, run_cache, "cache                show this client's cached descriptors"},
    {"load", 2, 2, load_command_run,
     "load KIND            read the keys 000 to 999, such as in load skewed"},
    {"autosplit", 1, 1, load_command_autosplit,
     "autosplit            sample the last load, and split its busiest range"},
    {"status", 1, 1, run_status, NULL},
    {"isolate", 4, 4, run_isolate_and_put, NULL},
    {0},
};

static const struct prompt_command lesson_commands[] = {
    {"ranges", 1, 1, run_local_ranges, "ranges               list the ranges and their leaders"},
    {"range", 2, 2, run_range, "range KEY            fetch the descriptor from its leader"},
    {"cache", 1, 1, run_cache, "cache                show this client's cached descriptors"},
    {"walk", 1, 3, run_walk, "walk [START [END]]   scan across ranges"},
    {"naive", 1, 1, run_naive, "naive                scan each range shown so far"},
    {"split", 2, 2, run_split, split_usage},
    {"merge", 3, 3, run_merge, merge_usage},
    {"move", 4, 4, run_move, move_usage},
    {"draw", 1, 2, run_draw, "draw [N]             request N timestamps through the next node"},
    {0},
};

void sharding_open_router(void) {
    uint64_t nodes[RAFT_MAX_VOTERS];
    for (size_t i = 0; i < shell_client.count; i++)
        nodes[i] = i + 1;
    struct range_descriptor guess = range_guess(nodes, shell_client.count);
    range_routes_init(&prompt.routes, NULL, NULL, &guess);
    shell_router_open(&prompt.routes.ranges);
}

int sharding_prompt_run(struct rpc_context *context, const char *addresses) {
    struct plain_prompt_options options = {.prompt = "cluster> ",
                                           .commands = lesson_commands,
                                           .open_router = sharding_open_router,
                                           .names_ranges = true};
    return plain_prompt_run_with(context, addresses, &options);
}
