/* overlap.c - requests on one key that arrive so close together that they share a batch. */
#include "load.h"

enum { CLIENTS_MAX = 40, BACKGROUND_WRITERS = 8 };

/* In a group, the node that the clients were using stays off. */
static void cut_power(unsigned node) {
    cluster_crash_all();
    for (unsigned each = 1; each <= cluster_size(); each++)
        cluster_slow_disk(each, 0);
    client_sleep(5);
    for (unsigned each = 1; each <= cluster_size(); each++)
        if (each != node || cluster_size() == 1) cluster_start(each);
}

static const char *new_key(void) {
    static unsigned count;
    return mem_printf("shared%u", ++count);
}

static struct client *new_client(unsigned node, const char *key) {
    struct client *client = client_new(node);
    client->topic = key;
    return client;
}

/* A request without its key. */
struct request {
    const char *verb, *argument;
};

/* The key holds 1 at first. Any reply to `write`, or the reply `proof` to `witness`, shows that the
 * write has taken effect. A GET must then give `result`. */
static const struct pair {
    struct request write, witness;
    const char *proof, *result;
} pairs[] = {{{"PUT", " new"}, {"GET", ""}, "VALUE new", "VALUE new"},
             {{"DEL", ""}, {"GET", ""}, "NONE", "NONE"},
             {{"ADD", " 1"}, {"GET", ""}, "VALUE 2", "VALUE 2"},
             {{"ADD", " 1"}, {"ADD", " 0"}, "VALUE 2", "VALUE 2"},
             {{"PUT", " new"}, {"ADD", " 0"}, "ERROR", "VALUE new"},
             {{"PUT", " new"}, {"PUT", " new"}, "OK", "VALUE new"},
             {{"DEL", ""}, {"DEL", ""}, "OK", "NONE"},
             {{"ONCE", " 1"}, {"ONCE", " 1"}, "VALUE 2", "VALUE 2"}};

static const char *with_key(struct request request, const char *key) {
    if (strcmp(request.verb, "ONCE") == 0) return mem_printf("ONCE %s 1 ADD %s 1", key, key);
    return mem_printf("%s %s%s", request.verb, key, request.argument);
}

static bool has_input(const struct client *client) { return client->input.len > 0; }

static bool any_has_input(void *arg) {
    struct client **clients = arg;
    return has_input(clients[0]) || has_input(clients[1]);
}

/* Returns the first reply that shows the write, as part of a sentence, or NULL. */
static const char *await_proof(struct client **clients, const char **requests, const char *proof) {
    cluster_run_until(any_has_input, clients, REPLY_TIMEOUT_MS * NS_PER_MS);
    if (has_input(clients[1]) && reply_matches(client_receive(clients[1], requests[1]), proof))
        return mem_printf("%s got %s", grader_quote(requests[1]), grader_quote(proof));
    if (reply_is_unknown(client_receive(clients[0], requests[0]))) return NULL;
    return "it was acknowledged";
}

static const struct timing {
    unsigned gap_us, slow_sync_ms;
} timings[] = {{0, 30}, {300, 30}, {1500, 600}, {5000, 30}};

/* Four seeds combine an idle and a busy node with a fast and a slow disk. */
static void interrupt_pair(const struct pair *pair, struct timing timing) {
    unsigned node = load_fastest_node();
    const char *key = new_key(), *get = mem_printf("GET %s", key);
    const char *requests[] = {with_key(pair->write, key), with_key(pair->witness, key)};
    struct client *clients[] = {new_client(node, key), new_client(node, key)};
    client_expect_retrying(clients[0], mem_printf("PUT %s 1", key), "OK");
    client_expect_retrying(clients[1], get, "VALUE 1");
    if (cluster_seed() % 2) {
        load_start((struct load){node, BACKGROUND_WRITERS, .pause_us = 4000});
        load_await(2 * BACKGROUND_WRITERS);
    }
    for (unsigned each = 1; each <= cluster_size() && cluster_seed() / 2 % 2; each++)
        cluster_slow_disk(each, timing.slow_sync_ms);

    client_send_request(clients[0], requests[0]);
    cluster_run_until(NULL, NULL, timing.gap_us * NS_PER_US);
    client_send_request(clients[1], requests[1]);
    const char *proof = await_proof(clients, requests, pair->proof);
    cut_power(node);
    workers_stop();

    const char *reply = client_retry(new_client(1, key), get);
    if (proof && !reply_matches(reply, pair->result))
        grader_fail_on_key(
            FAILURE_BAD_HISTORY, key,
            "A power cut undid a write that a reply had already shown. The write was %s, "
            "and %s. After the restart, %s got %s.",
            grader_quote(requests[0]), proof, grader_quote(get), grader_quote(reply));
    cluster_start_all();
}

void overlap_with_power_cuts(void) {
    for (size_t pair = 0; pair < ARRAY_LEN(pairs); pair++)
        for (size_t timing = 0; timing < ARRAY_LEN(timings); timing++)
            if (cluster_round()) interrupt_pair(&pairs[pair], timings[timing]);
}

/* One request, sent on two connections at once. */
struct twin {
    struct client *client, *copy;
    const char *request, *reply;
};

static struct twin send_twice(unsigned node, const char *key, const char *request) {
    struct twin twin = {new_client(node, key), new_client(node, key), .request = NULL};
    twin.request = mem_printf("ONCE twin%u 1 %s", twin.client->id, request);
    client_send_request(twin.client, twin.request);
    client_send_request(twin.copy, twin.request);
    return twin;
}

static void receive_twice(struct twin *twin) {
    twin->reply = client_receive(twin->client, twin->request);
    const char *second = client_receive(twin->copy, twin->request);
    if (reply_is_unknown(twin->reply)) {
        twin->reply = second;
    } else if (!reply_is_unknown(second) && strcmp(second, twin->reply) != 0) {
        grader_fail_on_key(
            FAILURE_BAD_HISTORY, twin->client->topic,
            "Two copies of a request with ONCE got different replies. %s got %s and %s.",
            grader_quote(twin->request), grader_quote(twin->reply), grader_quote(second));
    }
    if (reply_is_unknown(twin->reply))
        grader_fail_on_key(
            FAILURE_NO_PROGRESS, twin->client->topic,
            "A write was not served, although no node had failed. Two copies of %s were "
            "sent, while another client wrote and disconnected.",
            grader_quote(twin->request));
    client_reconnect(twin->client, 1);
    client_reconnect(twin->copy, 1);
}

/* Beside the twins, one client disconnects without its reply, and one pipelines its requests. */
static void write_together(unsigned node, struct twin *twins, unsigned count, const char *key,
                           bool adds) {
    static const struct {
        struct request request;
        const char *reply;
    } script[] = {{{"PUT", " 1"}, "OK"},     {{"GET", ""}, "VALUE 1"}, {{"ADD", " 1"}, "VALUE 2"},
                  {{"FETCH", ""}, "ERROR"},  {{"DEL", ""}, "OK"},      {{"GET", ""}, "NONE"},
                  {{"ADD", " 5"}, "VALUE 5"}};
    struct client *quitter = new_client(node, new_key());
    struct client *pipeliner = new_client(node, new_key());
    client_send_request(quitter, mem_printf("PUT %s 1", quitter->topic));
    for (size_t i = 0; i < ARRAY_LEN(script); i++)
        client_send_request(pipeliner, with_key(script[i].request, pipeliner->topic));
    for (unsigned i = 0; i < count; i++) {
        struct request request = {i % 3 == 2 ? "DEL" : "PUT",
                                  i % 3 == 2 ? "" : mem_printf(" %s", grader_unique_value(0))};
        twins[i] =
            send_twice(node, key, with_key(adds ? (struct request){"ADD", " 1"} : request, key));
    }
    client_sleep(1);
    client_reconnect(quitter, node);
    for (unsigned i = 0; i < count; i++)
        receive_twice(&twins[i]);
    for (size_t i = 0; i < ARRAY_LEN(script); i++) {
        const char *request = with_key(script[i].request, pipeliner->topic);
        client_check(pipeliner, request, client_receive(pipeliner, request), script[i].reply);
    }
}

static void expect_value(const char *key, const char *reply) {
    struct client *client = new_client(1, key);
    client_expect_retrying(client, mem_printf("GET %s", key), reply);
    client_reconnect(client, 1);
}

static void share_keys(unsigned count) {
    struct twin adds[CLIENTS_MAX], puts[CLIENTS_MAX];
    const char *counter = new_key(), *key = new_key();
    unsigned node = load_fastest_node();
    write_together(node, adds, count, counter, true);
    for (unsigned i = 0; i < count; i++)
        for (unsigned j = 0; j < i; j++)
            if (strcmp(adds[i].reply, adds[j].reply) == 0)
                grader_fail_on_key(
                    FAILURE_BAD_HISTORY, counter,
                    "Two increments of one counter got the same sum. Both %s and %s got %s.",
                    grader_quote(adds[i].request), grader_quote(adds[j].request),
                    grader_quote(adds[i].reply));
    write_together(node, puts, count, key, false);
    struct client *client = new_client(node, key);
    const char *last = client_retry(client, mem_printf("GET %s", key));

    /* Recovery must replay a batch in the same order, and remember every request in it. */
    cut_power(node);
    expect_value(key, last);
    client_reconnect(client, 1);
    client_expect_retrying(client, mem_printf("ONCE %s 1 PUT %s final", key, key), "OK");
    for (unsigned i = 0; i < count; i++) {
        client->topic = counter;
        client_expect_retrying(client, adds[i].request, adds[i].reply);
        client->topic = key;
        client_expect_retrying(client, puts[i].request, "OK");
    }
    expect_value(counter, mem_printf("VALUE %u", count));
    expect_value(key, "VALUE final");
    cluster_start_all();
}

void overlap_on_shared_keys(void) {
    static const unsigned counts[] = {1, 2, 5, 16, CLIENTS_MAX};
    for (size_t i = 0; i < ARRAY_LEN(counts); i++)
        if (cluster_round()) share_keys(counts[i]);
}
