/* stage_rpc.c - stage 2: framing, concurrent connections and retries. */
#include "grader.h"

enum { CLIENTS = 50, PIPELINE_DEPTH = 100 };

static void add(void) {
    static const char *const script[][2] = {{"ADD n 5", "VALUE 5"},
                                            {"ADD n -7", "VALUE -2"},
                                            {"ADD n 1x", "ERROR"},
                                            {"GET n", "VALUE -2"},
                                            {"PUT n slate", "OK"},
                                            {"ADD n 1", "ERROR"},
                                            {"PUT n 9223372036854775806", "OK"},
                                            {"ADD n 2", "ERROR"},
                                            {"ADD n 1", "VALUE 9223372036854775807"},
                                            {"PUT n -9223372036854775807", "OK"},
                                            {"ADD n -2", "ERROR"},
                                            {"ADD n -1", "VALUE -9223372036854775808"},
                                            {"PUT n 12x", "OK"},
                                            {"ADD n 1", "ERROR"},
                                            {"GET n", "VALUE 12x"}};
    struct client *client = client_when_ready();
    for (size_t i = 0; i < ARRAY_LEN(script); i++)
        client_expect(client, script[i][0], script[i][1]);
}

static void expect_next(struct client *client, const char *request, const char *expected) {
    client_check(client, request, client_receive(client, request), expected);
}

static void framing(void) {
    struct client *client = client_when_ready(), *other = client_new(1);
    trace_event("note", 1, "", "client 1 sends \"PUT stone granite\" one byte at a time");
    for (const char *at = "PUT stone granite"; *at; at++) {
        client_send(client, mem_printf("%c", *at));
        client_sleep(10);
    }
    client_expect(other, "GET stone", "NONE");
    client_send(client, "\n");
    expect_next(client, "PUT stone granite", "OK");

    trace_event("note", 1, "",
                "client 2 sends \"PUT stone sla\" without a newline and disconnects");
    client_send(other, "PUT stone sla");
    client_sleep(20);
    client_reconnect(other, 1);
    client_sleep(20);
    client_expect(other, "GET stone", "VALUE granite");

    trace_event("note", 1, "", "client 1 sends 300 requests without waiting for replies");
    for (unsigned i = 1; i <= PIPELINE_DEPTH; i++)
        client_send(client, "ADD n 1\nFETCH n\nGET n\n");
    for (unsigned i = 1; i <= PIPELINE_DEPTH; i++) {
        expect_next(client, "ADD n 1", mem_printf("VALUE %u", i));
        expect_next(client, "FETCH n", "ERROR");
        expect_next(client, "GET n", mem_printf("VALUE %u", i));
    }

    const char *oversized = mem_printf("PUT stone %s", grader_unique_value(4 * PROJECT_LINE_MAX));
    const char *reply = client_ask(other, oversized);
    if (reply) client_check(other, oversized, reply, "ERROR");
    client_expect(client, "GET stone", "VALUE granite");
}

static void increment_step(struct client *client, void *arg) {
    unsigned *total = arg;
    const char *request = client_once(client, "ADD total 1");
    const char *reply = client_retry(client, request);
    if (strncmp(reply, "VALUE ", 6) != 0) client_check(client, request, reply, "VALUE <sum>");
    ++*total;
}

static void many_clients(void) {
    struct client *client = client_when_ready();
    unsigned total = 0;
    for (unsigned i = 0; i < CLIENTS; i++)
        client_expect(client_new(1), "GET total", "NONE");
    for (unsigned i = 0; i < CLIENTS; i++)
        workers_add(1, increment_step, &total);
    client_sleep(300);
    workers_stop();
    client_expect(client, "GET total", mem_printf("VALUE %u", total));
}

static void retries(void) {
    struct client *client = client_when_ready(), *other = client_new(1);
    client_expect(client, "ONCE ann 1 ADD n 1", "VALUE 1");
    client_expect(other, "ONCE bob 1 ADD n 10", "VALUE 11");
    client_reconnect(client, 1);
    client_expect(client, "ONCE ann 1 ADD n 1", "VALUE 1");
    client_expect(client, "ONCE ann 5 PUT n 20", "OK");
    client_expect(other, "ONCE bob 2 ADD n 10", "VALUE 30");
    client_expect(client, "ONCE ann 5 PUT n 20", "OK");
    client_ask(other, "ONCE ann 1 ADD n 1");
    client_expect(client, "GET n", "VALUE 30");
    client_expect(client, "ONCE cyd x ADD n 1", "ERROR");
    client_expect(client, "ONCE cyd 1x ADD n 1", "ERROR");
    client_expect(client, "ONCE cyd 0 ADD n 1", "ERROR");
    const char *long_name = grader_unique_value(PROJECT_KEY_MAX + 1);
    client_expect(client, mem_printf("ONCE %s 1 ADD n 1", long_name), "ERROR");
    client_expect(client, "ONCE ann 6 PUT word", "ERROR");
    client_expect(client, "ONCE ann 6 PUT word granite", "OK");
    client_expect(client, "ONCE ann 7 ADD word 1", "ERROR");
    client_expect(other, "DEL word", "OK");
    client_expect(client, "ONCE ann 7 ADD word 1", "ERROR");
    for (unsigned i = 1; i <= 20; i++) {
        const char *request = client_once(client, "ADD m 1");
        trace_event(
            "note", 1, "",
            mem_printf("client 2 sends %s and will not read the reply", grader_quote(request)));
        client_expect(other, "GET n", "VALUE 30");
        client_send(other, mem_printf("%s\n", request));
        client_sleep(cluster_random(0, 1));
        if (i % 2) client_reconnect(other, 1);
        client_expect_retrying(client, request, mem_printf("VALUE %u", i));
        client_reconnect(other, 1);
    }
    cluster_crash(1);
    cluster_start(1);
    client = client_when_ready();
    client_expect(client, "ONCE bob 2 ADD n 10", "VALUE 30");
    client_expect(client, "GET n", "VALUE 30");
}

static void crash_retries(void) {
    workload_start();
    for (unsigned round = 0; round < 25; round++) {
        cluster_crash_after(1, cluster_random(0, 30));
        client_sleep(cluster_random(50, 500));
        cluster_crash(1);
        cluster_start(1);
        workload_await_progress();
        client_sleep(cluster_random(0, REPLY_TIMEOUT_MS));
    }
    workload_finish();
}

const struct scenario rpc_scenarios[] = {
    {"add", 1, 1, add, "ADD returns the sum, or ERROR without changing the value"},
    {"framing", 1, 2, framing, "split and pipelined requests are answered in order"},
    {"many-clients", 1, 2, many_clients, "concurrent clients lose no increment"},
    {"retries", 1, 2, retries, "a retried request is applied once and gets its original reply"},
    {"crash-retries", 1, 6, crash_retries, "requests are applied once across power cuts"},
    {"number-limits", 1, 1, scenario_number_limits,
     "amounts and sequence numbers have all their 64 bits"},
    {0}};
