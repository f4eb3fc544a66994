/* load.c - keys with numbered values, and the clients that use them. */
#include "load.h"

#include <assert.h>

#include "co.h"

enum { CELLS_MAX = 64, PADDING_MAX = 60, LARGE_PADDING_MAX = 600 };
enum { RETRY_DELAY_MS = 5, IDLE_CLIENTS = 8, PROBES = 5 };
enum { SLACK_MS = 10, LONG_PAUSE_MS = 400, FAILOVER_LIMIT_MS = 1500, SETTLE_MS = 2000 };

struct cell {
    const char *key, *padding;
    bool adds;
    unsigned sent;         /* the number of the latest write */
    unsigned acknowledged; /* of the latest that a client has had its reply to */
    unsigned read;         /* the highest that a client has read */
    bool is_writing;       /* its own writer has had no reply to the latest write */
};

static struct {
    struct load settings;
    struct cell *cells[CELLS_MAX];
    unsigned cell_count, replies;
    bool is_held;
    struct waits {
        uint64_t count, total_ns;
    } reads, writes;
} load;

struct cell *cell_new(void) {
    static unsigned count;
    struct cell *cell = MEM_NEW(struct cell);
    cell->key = mem_printf("%c%u", (char)cluster_random('a', 'z'), ++count);
    unsigned padding_max = load.settings.has_large_values ? LARGE_PADDING_MAX : PADDING_MAX;
    cell->padding = grader_unique_value(cluster_random(0, padding_max));
    cell->adds = count % 4 == 0;
    return cell;
}

static const char *value_of(const struct cell *cell, unsigned number) {
    return mem_printf("%u%s", number, cell->adds ? "" : cell->padding);
}

static const char *reply_of(const struct cell *cell, unsigned number) {
    return number ? mem_printf("VALUE %s", value_of(cell, number)) : "NONE";
}

/* Only the writer's own copy of a request is sure to be the latest when it arrives. */
static bool send_write(struct client *client, struct cell *cell, bool is_copy) {
    unsigned number = cell->sent;
    const char *request =
        mem_printf("ONCE %s %u %s %s %s", cell->key, number, cell->adds ? "ADD" : "PUT", cell->key,
                   cell->adds ? "1" : value_of(cell, number));
    client->topic = cell->key;
    const char *reply = client_ask(client, request);
    if (reply_is_unknown(reply) || (is_copy && number != cell->sent)) return false;
    client_check(client, request, reply, cell->adds ? reply_of(cell, number) : "OK");
    cell->acknowledged = number;
    return true;
}

bool cell_write(struct client *client, struct cell *cell) {
    cell->sent += !cell->is_writing;
    cell->is_writing = true;
    cell->is_writing = !send_write(client, cell, false);
    return !cell->is_writing;
}

bool cell_read(struct client *client, struct cell *cell) {
    unsigned acknowledged = cell->acknowledged, read = cell->read;
    const char *request = mem_printf("GET %s", cell->key), *asked = cluster_time();
    client->topic = cell->key;
    const char *reply = client_ask(client, request);
    if (reply_is_unknown(reply)) return false;
    unsigned number = strncmp(reply, "VALUE ", 6) == 0 ? (unsigned)strtoul(reply + 6, NULL, 10) : 0;
    const char *fault = NULL;
    if (number > cell->sent || !reply_matches(reply, reply_of(cell, number)))
        fault = "a value that nobody has written";
    else if (number < acknowledged)
        fault = "an older value than one whose write was acknowledged";
    else if (number < read)
        fault = "an older value than one that a client had already read";
    if (fault)
        grader_fail_on_key(
            FAILURE_BAD_HISTORY, cell->key,
            "A read returned %s. At %s, client %u sent %s to node %u, and got %s. By then, "
            "clients knew of %s.",
            fault, asked, client->id, grader_quote(request), client->node, grader_quote(reply),
            grader_quote(reply_of(cell, read > acknowledged ? read : acknowledged)));
    if (number > cell->read) cell->read = number;
    return true;
}

static void wait_while_held(void) {
    while (load.is_held && co_self())
        client_sleep(RETRY_DELAY_MS);
}

void cell_retry(bool (*attempt)(struct client *client, struct cell *cell), struct client *client,
                struct cell *cell, unsigned limit_ms) {
    for (uint64_t since_ms = cluster_now_ms();;) {
        wait_while_held();
        bool is_answered = attempt(client, cell);
        if (limit_ms == 0 && since_ms < cluster_changed_ms()) since_ms = cluster_changed_ms();
        unsigned allowed_ms = limit_ms ? limit_ms : PROGRESS_TIMEOUT_MS;
        if (cluster_now_ms() - since_ms > allowed_ms)
            grader_fail_on_key(
                FAILURE_NO_PROGRESS, cell->key,
                "A request was not answered within %u ms. Client %u has tried to %s %s "
                "for %" PRIu64 " ms.",
                allowed_ms, client->id, attempt == cell_read ? "read" : "write", cell->key,
                cluster_now_ms() - since_ms);
        if (is_answered) return;
        client_reconnect(client, client->node % cluster_size() + 1);
        client_sleep(RETRY_DELAY_MS);
    }
}

/* Takes each node's best time, since its first request may have to find the leader. */
unsigned load_fastest_node(void) {
    struct client *client = client_new(1);
    struct cell *cell = cell_new();
    for (;;) {
        unsigned fastest = 0;
        uint64_t best_ns = UINT64_MAX;
        cell_retry(cell_write, client, cell, 0);
        for (unsigned node = 1; node <= cluster_size(); node++) {
            client_reconnect(client, node);
            for (unsigned i = 0; i < PROBES; i++) {
                uint64_t began_ns = cluster_now_ns();
                if (!cell_write(client, cell) || cluster_now_ns() - began_ns >= best_ns) continue;
                best_ns = cluster_now_ns() - began_ns;
                fastest = node;
            }
        }
        client_reconnect(client, 1);
        if (fastest) return fastest;
    }
}

static void pause_client(void) {
    uint64_t pause_ns = cluster_random(0, load.settings.pause_us) * NS_PER_US;
    if (co_sleep(cluster_client_env(), pause_ns) != STATUS_OK) abort();
}

static struct cell *any_cell(void) { return load.cells[cluster_random(0, load.cell_count - 1)]; }

/* `cell` is a writer's own key, and NULL for a reader. */
static void request_step(struct client *client, void *cell) {
    pause_client();
    uint64_t began_ns = cluster_now_ns();
    cell_retry(cell ? cell_write : cell_read, client, cell ? cell : any_cell(),
               load.settings.limit_ms);
    meter_request(began_ns);
    load.replies++;
    struct waits *waits = cell ? &load.writes : &load.reads;
    waits->count++;
    waits->total_ns += cluster_now_ns() - began_ns;
}

static void repeater_step(struct client *client, void *arg) {
    (void)arg;
    pause_client();
    wait_while_held();
    struct cell *cell = any_cell();
    if (cell->is_writing && !send_write(client, cell, true)) client_sleep(RETRY_DELAY_MS);
}

void load_start(struct load settings) {
    assert(settings.writers <= CELLS_MAX);
    load.settings = settings;
    while (load.cell_count < settings.writers)
        load.cells[load.cell_count++] = cell_new();
    for (unsigned i = 0; i < settings.writers + settings.readers; i++)
        workers_add(settings.node, request_step, i < settings.writers ? load.cells[i] : NULL);
    for (unsigned i = 0; i < settings.repeaters; i++)
        workers_add(settings.node, repeater_step, NULL);
}

static bool has_replies(void *goal) { return load.replies >= *(const unsigned *)goal; }

void load_await(unsigned replies) {
    unsigned goal = load.replies + replies;
    while (!cluster_run_until(has_replies, &goal, NS_PER_S)) {
    }
}

void load_hold(bool holds) { load.is_held = holds; }

void load_audit(void) {
    struct client *client = client_new(1);
    for (unsigned i = 0; i < load.cell_count; i++)
        cell_retry(cell_read, client, load.cells[i], 0);
    client_reconnect(client, 1);
}

struct cost load_measure(const char *label, struct load settings, unsigned replies) {
    load_start(settings);
    load_await(replies / 8);
    meter_start(label);
    load_await(replies);
    struct cost cost = meter_stop();
    workers_stop();
    return cost;
}

void load_require_prompt(const char *label, struct load settings, unsigned limit_us) {
    for (unsigned i = 0; i < IDLE_CLIENTS; i++)
        cell_retry(cell_read, client_new(settings.node), any_cell(), 0);
    struct cost cost = load_measure(label, settings, 100);
    if (cost.latency_mean_ns > limit_us * NS_PER_US)
        grader_fail(FAILURE_TOO_SLOW, TOPIC_NONE,
                    "A client that is alone waits too long. Its requests took %.2f ms on average, "
                    "and the limit is %g ms.",
                    (double)cost.latency_mean_ns / NS_PER_MS, limit_us / 1000.0);
}

static void check_waits(struct waits waits, const char *kind, unsigned limit_ms) {
    if (waits.total_ns <= waits.count * limit_ms * NS_PER_MS) return;
    grader_fail(FAILURE_TOO_SLOW, TOPIC_NONE,
                "Clients wait much longer than with the plain reference. With %u writing and %u "
                "reading, a %s took %.1f ms on average, and the limit is %u ms.",
                load.settings.writers, load.settings.readers, kind,
                (double)waits.total_ns / (double)waits.count / NS_PER_MS, limit_ms);
}

static void run_within_limit(struct load settings, unsigned sync_ms) {
    unsigned clients = settings.writers + settings.readers;
    load.reads = load.writes = (struct waits){0};
    load_start(settings);
    load_await(30 + 5 * clients);
    workers_stop();
    check_waits(load.writes, "write", SLACK_MS + clients * sync_ms);
    check_waits(load.reads, "read", SLACK_MS + clients * sync_ms);
}

void load_require_near_plain(struct load settings, unsigned sync_ms) {
    run_within_limit(settings, sync_ms);
    while (settings.writers + settings.readers > 2) {
        settings.writers = (settings.writers + 1) / 2;
        settings.readers = (settings.readers + 1) / 2;
        run_within_limit(settings, sync_ms);
    }
    settings.pause_us = LONG_PAUSE_MS * 1000;
    run_within_limit(settings, sync_ms);
}

static void require_failover(struct load settings, bool is_busy) {
    settings.node = load_fastest_node();
    settings.limit_ms = 0;
    if (is_busy) load_start(settings);
    client_sleep(is_busy ? 100 : SETTLE_MS);
    cluster_crash(settings.node);
    struct client *client = client_new(settings.node % GROUP_SIZE + 1);
    client->timeout_ms = 200;
    cell_retry(cell_write, client, cell_new(), FAILOVER_LIMIT_MS);
    workers_stop();
    cluster_start_all();
    client_sleep(SETTLE_MS);
}

/* A node that is off refuses connections, and one that is cut off is only silent. */
void load_require_near_plain_in_outages(struct load settings) {
    for (unsigned node = 1; node <= GROUP_SIZE; node++) {
        if (!cluster_round()) continue;
        (cluster_seed() % 2 ? cluster_crash : cluster_isolate)(node);
        client_sleep(SETTLE_MS);
        settings.node = load_fastest_node();
        load_require_near_plain(settings, 1);
        cluster_heal();
        cluster_start_all();
        client_sleep(SETTLE_MS);
    }
    for (unsigned is_busy = 0; is_busy < 2; is_busy++)
        if (cluster_round()) require_failover(settings, is_busy);
}
