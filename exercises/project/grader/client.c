/* client.c - blocking clients of the text protocol, and workers that run them concurrently. */
#include <stdio.h>

#include "co.h"
#include "grader.h"
#include "recorder.h"

enum { REPLY_BYTES_MAX = 1024 * 1024, RETRY_DELAY_MS = 20, WORKERS_MAX = 256 };

static unsigned default_timeout_ms = REPLY_TIMEOUT_MS;

void client_set_default_timeout(unsigned ms) { default_timeout_ms = ms; }

struct client *client_new(unsigned node) {
    static unsigned count;
    struct client *client = MEM_NEW(struct client);
    *client =
        (struct client){.id = ++count, .node = node, .timeout_ms = default_timeout_ms, .topic = ""};
    return client;
}

static void wake(void *arg) {
    struct client *client = arg;
    if (client->waiting) co_wake(client->waiting);
}

static void on_input(void *arg, struct stream *stream) {
    struct client *client = arg;
    struct slice input = stream_input(stream);
    if (!client->is_binary && input.len > 0 && memchr(input.data, 0, input.len))
        grader_fail(FAILURE_WRONG_REPLY, client->topic,
                    "Client %u got a reply with a NUL byte from node %u.", client->id,
                    client->node);
    buf_append_slice(&client->input, input);
    stream_consume(stream, input.len);
    if (client->input.len > REPLY_BYTES_MAX)
        grader_fail(FAILURE_WRONG_REPLY, client->topic, "Client %u got a reply of more than 1 MiB.",
                    client->id);
    wake(client);
}

static void on_close(void *arg, struct stream *stream, enum status reason) {
    (void)stream;
    (void)reason;
    struct client *client = arg;
    client->stream = NULL;
    wake(client);
}

void client_reconnect(struct client *client, unsigned node) {
    if (client->stream) stream_abort(client->stream);
    client->stream = NULL;
    client->node = node;
    buf_clear(&client->input);
}

void client_send_bytes(struct client *client, struct slice bytes) {
    static const struct stream_handler handler = {.on_input = on_input, .on_close = on_close};
    const struct node_address *address = cluster_address(client->node);
    if (!client->stream) {
        buf_clear(&client->input);
        client->stream = env_dial(cluster_client_env(), address->host, address->client_port,
                                  100 * NS_PER_MS, &handler, client);
        recorder_name_client(client->stream, client->id);
    }
    stream_write(client->stream, bytes);
}

void client_send(struct client *client, const char *bytes) {
    client_send_bytes(client, slice_of_string(bytes));
}

static const uint8_t *find_newline(const struct client *client) {
    return client->input.len > 0 ? memchr(client->input.data, '\n', client->input.len) : NULL;
}

static bool has_outcome(void *arg) {
    const struct client *client = arg;
    if (!client->stream) return true;
    return client->is_binary ? client->input.len >= client->awaited_bytes
                             : find_newline(client) != NULL;
}

static void await_outcome(struct client *client) {
    uint64_t timeout_ns = client->timeout_ms * NS_PER_MS;
    if (!co_self()) {
        cluster_run_until(has_outcome, client, timeout_ns);
        return;
    }
    struct env *env = cluster_client_env();
    struct env_timer timer;
    env_timer_init(&timer, wake, client);
    env_timer_start(env, &timer, env_deadline_ns(env, timeout_ns));
    client->waiting = co_self();
    while (!has_outcome(client) && env_timer_started(&timer))
        if (co_await() != STATUS_OK) break;
    client->waiting = NULL;
    env_timer_stop(&timer);
}

bool client_await_bytes(struct client *client, size_t count) {
    client->awaited_bytes = count;
    if (!has_outcome(client)) await_outcome(client);
    return client->input.len >= count;
}

const char *client_receive(struct client *client, const char *request) {
    uint64_t began_ms = cluster_now_ms();
    await_outcome(client);
    const uint8_t *newline = find_newline(client);
    const char *reply = NULL, *outcome;
    if (newline) {
        size_t len = (size_t)(newline - client->input.data);
        reply = mem_printf("%.*s", (int)len, (const char *)client->input.data);
        buf_consume(&client->input, len + 1);
        outcome = grader_quote(reply);
    } else {
        outcome = client->stream ? "timeout" : "connection refused or closed";
        client->was_refused = !client->stream && client->input.len == 0;
        if (client->input.len > 0) outcome = "a reply without a newline";
        client_reconnect(client, client->node);
    }
    if (!reply_is_unknown(reply)) storm_note_progress();
    const char *kind = reply_is_unknown(reply) ? "unknown" : "reply";
    trace_field("client", "%u", client->id);
    trace_field(reply ? "reply" : "failure", "%s", outcome);
    if (strncmp(request, "GET ", 4) == 0) trace_field("reads", "yes");
    trace_event(client->quiet ? "detail" : kind, client->node, client->topic,
                mem_printf("client %u, node %u: %s -> %s after %" PRIu64 " ms", client->id,
                           client->node, grader_quote(request), outcome,
                           cluster_now_ms() - began_ms));
    return reply;
}

/* The key of a request of the text protocol; "" if it has none. */
static const char *key_of(const char *request) {
    char verb[8], key[64];
    if (sscanf(request, "ONCE %*s %*s %7s %63[!-~]", verb, key) != 2 &&
        sscanf(request, "%7s %63[!-~]", verb, key) != 2)
        return "";
    return strlen(verb) == 3 && strstr("GET PUT DEL ADD", verb) ? mem_strdup(key) : "";
}

void client_trace_request(const struct client *client, const char *request) {
    const char *quoted = grader_quote(request);
    trace_field("client", "%u", client->id);
    trace_field("request", "%s", quoted);
    trace_event("send", client->node, client->topic,
                mem_printf("client %u sends %s to node %u", client->id, quoted, client->node));
}

void client_send_request(struct client *client, const char *request) {
    client_trace_request(client, request);
    client_send(client, request);
    client_send(client, "\n");
}

const char *client_ask(struct client *client, const char *request) {
    client_send_request(client, request);
    return client_receive(client, request);
}

const char *client_retry(struct client *client, const char *request) {
    uint64_t since_ms = cluster_now_ms();
    for (;;) {
        const char *reply = client_ask(client, request);
        if (!reply_is_unknown(reply)) return reply;
        if (since_ms < cluster_changed_ms()) since_ms = cluster_changed_ms();
        bool is_overdue = cluster_now_ms() - since_ms > PROGRESS_TIMEOUT_MS;
        if (is_overdue) grader_blame("keys", "%s", key_of(request));
        if (is_overdue && !reply && client->was_refused && cluster_size() == 1)
            grader_fail(FAILURE_NO_PROGRESS, client->topic,
                        "Client %u tried for %d s, and the node refused or closed its connections.",
                        client->id, PROGRESS_TIMEOUT_MS / 1000);
        if (is_overdue)
            grader_fail(
                FAILURE_NO_PROGRESS, client->topic,
                "Client %u retried %s for %d s, and no node served it. The last attempt got %s.",
                client->id, grader_quote(request), PROGRESS_TIMEOUT_MS / 1000, grader_quote(reply));
        client_reconnect(client, client->node % cluster_size() + 1);
        client_sleep(RETRY_DELAY_MS);
    }
}

const char *client_ask_patiently(struct client *client, const char *request) {
    uint64_t deadline_ms = cluster_now_ms() + PROGRESS_TIMEOUT_MS;
    for (;;) {
        const char *reply = client_ask(client, request);
        if (!reply_is_unknown(reply) || cluster_now_ms() > deadline_ms) return reply;
        client_sleep(200);
    }
}

const char *client_once(struct client *client, const char *request) {
    return mem_printf("ONCE c%u %u %s", client->id, ++client->sequence, request);
}

bool reply_matches(const char *reply, const char *expected) {
    size_t len = strlen(expected);
    if (!reply || strncmp(reply, expected, len) != 0) return false;
    bool has_message = strcmp(expected, "ERROR") == 0 || strcmp(expected, "UNAVAILABLE") == 0 ||
                       strcmp(expected, "ABORTED") == 0;
    return reply[len] == '\0' || (has_message && reply[len] == ' ');
}

bool reply_is_unknown(const char *reply) { return !reply || reply_matches(reply, "UNAVAILABLE"); }

void client_check(struct client *client, const char *request, const char *reply,
                  const char *expected) {
    if (reply_matches(reply, expected)) return;
    grader_blame("keys", "%s", key_of(request));
    grader_fail(reply_is_unknown(reply) ? FAILURE_NO_PROGRESS : FAILURE_WRONG_REPLY, client->topic,
                "Client %u sent %s to node %u and got %s; expected %s.", client->id,
                grader_quote(request), client->node, grader_quote(reply), grader_quote(expected));
}

void client_expect(struct client *client, const char *request, const char *expected) {
    client_check(client, request, client_ask(client, request), expected);
}

void client_expect_retrying(struct client *client, const char *request, const char *expected) {
    client_check(client, request, client_retry(client, request), expected);
}

struct client *client_when_ready(void) {
    struct client *client = client_new(1);
    client_expect_retrying(client, "GET unused", "NONE");
    return client;
}

void client_sleep(unsigned ms) {
    if (!co_self())
        cluster_run_until(NULL, NULL, ms * NS_PER_MS);
    else if (co_sleep(cluster_client_env(), ms * NS_PER_MS) != STATUS_OK)
        abort();
}

const char *grader_unique_value(unsigned len) {
    static unsigned count;
    struct buf value = BUF_INIT;
    buf_printf(&value, "v%u", ++count);
    while (value.len < len)
        buf_append_byte(&value, (uint8_t)cluster_random('a', 'z'));
    buf_append_byte(&value, 0);
    return (const char *)value.data;
}

struct worker {
    struct client *client;
    void (*step)(struct client *client, void *arg);
    void *arg;
};

static struct co_pool *workers;
static bool stopping;
static void (*only_step)(struct client *client, void *arg); /* if set, the other workers wait */

static void run_worker(void *arg) {
    struct worker *worker = arg;
    do {
        while (only_step && worker->step != only_step)
            client_sleep(50);
        worker->step(worker->client, worker->arg);
    } while (!stopping);
    client_reconnect(worker->client, 1);
}

void workers_add(unsigned node, void (*step)(struct client *client, void *arg), void *arg) {
    if (!workers) workers = co_pool_new(cluster_client_env(), WORKERS_MAX);
    struct worker worker = {client_new(node), step, arg};
    if (co_spawn(workers, run_worker, mem_dup(&worker, sizeof(worker)), NULL) != STATUS_OK) abort();
}

void workers_hold_except(void (*step)(struct client *client, void *arg)) { only_step = step; }

bool workers_running(void) { return workers && co_pool_live(workers) > 0; }

void workers_finish_step(void) { stopping = true; }

void workers_stop(void) {
    stopping = true;
    while (workers_running())
        client_sleep(10);
    stopping = false;
}
