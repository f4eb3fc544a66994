/* observer.c - see observer.h. */
#include "observer.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "harness.h"

#define STEP_NS (10 * NS_PER_MS)
#define POLL_INTERVAL_NS (500 * NS_PER_MS)
#define POLL_TIMEOUT_NS (2 * NS_PER_S)
#define WRITE_PAUSE_NS (300 * NS_PER_MS)

/* ---- pages ---------------------------------------------------------------------------------- */

static void ignore(void *arg, struct stream *stream) { (void)arg, (void)stream; }

static void on_input(void *arg, struct stream *stream) {
    struct page_request *request = arg;
    buf_append_slice(&request->answer, stream_input(stream));
    stream_consume(stream, stream_input(stream).len);
}

static void on_close(void *arg, struct stream *stream, enum status reason) {
    (void)stream, (void)reason;
    ((struct page_request *)arg)->stream = NULL;
}

static void request_page(struct sim_cluster *cluster, uint64_t node, const char *path,
                         struct page_request *request) {
    static const struct stream_handler handler = {ignore, on_input, ignore, on_close};
    struct buf text = BUF_INIT;
    request->sent_ns = sim_now_ns(cluster->sim);
    request->stream =
        env_dial(sim_env(cluster->sim, cluster->client_machine), sim_address(cluster->sim, node),
                 SIM_CLUSTER_PORT, POLL_TIMEOUT_NS, &handler, request);
    buf_printf(&text, "GET %s HTTP/1.0\r\n\r\n", path);
    stream_write(request->stream, buf_slice(&text));
    buf_deinit(&text);
}

static long end_request(struct page_request *request, const char *name) {
    if (request->stream != NULL) stream_close(request->stream);
    request->stream = NULL;
    buf_append_byte(&request->answer, 0);
    const char *found = strstr((const char *)request->answer.data, name);
    long number = found != NULL ? strtol(found + strlen(name), NULL, 10) : -1;
    buf_deinit(&request->answer);
    request->answer = BUF_INIT;
    request->sent_ns = 0;
    return number;
}

static bool has_ended(void *request) { return ((struct page_request *)request)->stream == NULL; }

long observer_read(struct observer *observer, uint64_t node, const char *path, const char *name) {
    struct page_request request = {0};
    request_page(observer->cluster, node, path, &request);
    bool ended = sim_run_until(observer->cluster->sim, has_ended, &request, 5 * NS_PER_S);
    long number = end_request(&request, name);
    return ended ? number : -1;
}

static void poll_health(struct observer *observer, uint64_t node) {
    struct observed_node *seen = &observer->nodes[node];
    uint64_t now_ns = sim_now_ns(observer->cluster->sim);
    if (seen->poll.sent_ns == 0) {
        if (now_ns % POLL_INTERVAL_NS < STEP_NS)
            request_page(observer->cluster, node, "/health", &seen->poll);
    } else if (has_ended(&seen->poll) || now_ns - seen->poll.sent_ns >= POLL_TIMEOUT_NS) {
        bool is_ready = end_request(&seen->poll, "HTTP/1.1 ") == 200;
        ++*(is_ready ? &seen->view.ready : &seen->view.not_ready);
        *(is_ready ? &seen->view.last_ready_ns : &seen->view.last_not_ready_ns) = now_ns;
    }
}

/* ---- clients -------------------------------------------------------------------------------- */

/* Each node has its own row, so that no client waits for the lock of another. */
static void keep_writing(struct observer *observer, uint64_t node) {
    struct observed_node *seen = &observer->nodes[node];
    uint64_t now_ns = sim_now_ns(observer->cluster->sim);
    char sql[128];
    if (seen->started_ns == 0) {
        if (now_ns < seen->next_ns) return;
        snprintf(sql, sizeof(sql),
                 "UPDATE seen SET v = repeat('%" PRIu64 "', 400) WHERE id = %" PRIu64, now_ns,
                 node);
        sim_client_start(&seen->client, node, sql, 60 * NS_PER_S);
        seen->started_ns = now_ns;
    }
    enum sim_outcome outcome = sim_client_look(&seen->client);
    if (now_ns - seen->started_ns > seen->view.slowest_ns)
        seen->view.slowest_ns = now_ns - seen->started_ns;
    if (outcome == SIM_RUNNING) return;
    ++*(outcome == SIM_OK ? &seen->view.commits : &seen->view.failures);
    seen->started_ns = 0;
    seen->next_ns = now_ns + WRITE_PAUSE_NS;
}

/* ---- life ----------------------------------------------------------------------------------- */

void observer_run(struct observer *observer, uint64_t duration_ns, enum observation observation) {
    struct sim_cluster *cluster = observer->cluster;
    for (uint64_t ns = 0; ns < duration_ns; ns += STEP_NS) {
        for (uint64_t node = 1; node <= cluster->last_machine; node++) {
            if (node == cluster->client_machine) continue;
            poll_health(observer, node);
            if (observation == POLL_AND_WRITE) keep_writing(observer, node);
        }
        sim_run(cluster->sim, STEP_NS);
    }
}

void observer_deinit(struct observer *observer) {
    for (size_t node = 0; node <= SIM_CLUSTER_MACHINES_MAX; node++) {
        sim_client_deinit(&observer->nodes[node].client);
        end_request(&observer->nodes[node].poll, "");
    }
}

void observer_reset(struct observer *observer) {
    observer_deinit(observer);
    *observer = (struct observer){.cluster = observer->cluster};
    for (size_t node = 0; node <= SIM_CLUSTER_MACHINES_MAX; node++)
        sim_client_init(&observer->nodes[node].client, observer->cluster);
}

void observer_init(struct observer *observer, struct sim_cluster *cluster) {
    *observer = (struct observer){.cluster = cluster};
    observer_reset(observer);
    struct sim_client *client = &observer->nodes[0].client;
    sim_client_surely(client, "CREATE TABLE IF NOT EXISTS seen (id int PRIMARY KEY, v text)");
    sim_client_surely(client, "INSERT INTO seen SELECT generate_series(1, 8), repeat('x', 4000) "
                              "ON CONFLICT DO NOTHING");
}
